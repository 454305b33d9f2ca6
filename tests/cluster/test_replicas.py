#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""With real databases and their stock agents, no advice loses a commit: test_replicas.py BUILD [TEST...]."""

import glob
import json
import os
import re
import subprocess
import tempfile

from files import read, write
from harness import CLUSPORT, LIMIT, SOURCE, NoVerdict, until
from nodes import LAB, Nodes, lab, main, primitive

MONITORS = 'interval="3s" role="Promoted"', 'interval="4s" role="Unpromoted"'


class Pair(Nodes):
    """node1 has the primary. A subclass has the client: commit(node) and count(node)."""

    nodes = ["node1", "node2"]
    has_newest_schema = True
    may_throttle = False
    commits = 0

    def need(self, program):
        if not glob.glob(program):
            raise NoVerdict(f"{program} is not installed: tools/setup cluster")

    def prepare(self, node, name):
        return json.loads(self.inside(node, "python3", SOURCE + "/bench/on_node.py", "prepare", name))

    def start_pair(self, agent, **parameters):
        self.inside("node1", "crm_resource", "--resource", "fencing", "--set-parameter", "pcmk_delay_max", "--parameter-value", "2")
        self.clusport("node1", "node", "pause", "node2", "--drain", "--wait")
        self.configure("resources", '<clone id="pair"><meta_attributes id="roles">' + "".join(
            f'<nvpair id="{name}" name="{name}" value="1"/>' for name in ("promotable", "notify", "promoted-max")) +
            "</meta_attributes>" + primitive("db", agent, MONITORS, **parameters) + "</clone>")
        until(lambda: self.primary() == "node1", "the promotion")
        self.clusport("node1", "node", "resume", "node2")
        return self.clusport("node1", "check", "--wait", "--timeout", "1m")

    def primary(self):
        found = re.search(r"(node\d) (Promoted|Master)", self.inside("node2", "crm_resource", "--locate", "-r", "pair", check=False))
        return found and found[1]

    def write(self):
        for _ in range(3):
            self.commit(self.primary())
            self.commits += 1

    def patch(self, nodes, own_step=":"):
        """Runs the manual's script for these nodes. Returns its exit status, and the nodes that it has patched."""
        script = re.search(r"## Patch node by node.*?```sh\n(.*?)```", read(SOURCE + "/docs/PACEMAKER.md"), re.S)[1]
        own = f'patch_and_restart() {{ echo "patched $1"; {own_step}; }}\nconfirm_replication() {{ :; }}\n'
        done = subprocess.run(["sh", "-c", own + script.replace("node1 node2 node3", nodes)], stdout=subprocess.PIPE, text=True, timeout=240,
                              env={**self.environment("node2"), "PATH": os.path.dirname(CLUSPORT) + ":" + os.environ["PATH"]})
        return done.returncode, re.findall(r"^patched (.*)", done.stdout, re.M)

    def switch_under_writes(self, writes, own_step=":"):
        """Drains the primary ten times. On its node, the command `writes` keeps increasing a
        counter, and prints each value that the database confirms."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        # Clients follow the primary. Redis also accepts writes early in a replica's start.
        is_primary = 'crm_resource --locate -r pair 2>&1 | grep -Eq "$0 (Promoted|Master)"'
        loop = (f"while [ -e {folder}/$0 ]; do "
                f"if {is_primary}; then {writes} >>{folder}/$0.log 2>&1; else sleep 0.5; fi; done")
        for node in self.nodes:
            write(f"{folder}/{node}")
        writers = [self.spawn([node], *LAB, node, "sh", "-c", loop, node) for node in self.nodes]
        for _ in range(5):
            self.assertEqual(self.primary(), "node1")
            self.assertEqual(self.patch("node1 node2", own_step), (0, self.nodes))
        values = []
        for node, writer in zip(self.nodes, writers):
            os.unlink(f"{folder}/{node}")
            writer.wait(LIMIT)
            own = [int(each) for each in re.findall(r"^\d+$", read(f"{folder}/{node}.log"), re.M)]
            self.assertGreater(len(own), 50, node)
            values += own
        print(f"{len(values)} writes were confirmed", flush=True)
        self.assertEqual(len(set(values)), len(values), "a lost write gives its value to another")
        self.assertGreaterEqual(self.count(self.primary()), max(values))

    def follow_advice(self):
        """Runs each command that `check` prints, and asks for the database in the usual ways."""
        answer = until(lambda: (done := self.attempt("node2", "check", "--format", "json")).returncode == 3 and done.stdout, "a risk")
        for group in json.loads(answer)["groups"]:
            for remedy in filter(None, (reason["remedy"] for reason in group["reasons"])):
                self.inside("node2", "sh", "-c", remedy)
        self.attempt("node2", "group", "online", "pair")
        self.inside("node2", "crm_resource", "--wait")

    def expect_protection(self):
        self.assertIn("--safe refuses", self.refused("node2", "node", "pause", "node1", "--drain", "--safe"))
        self.assertEqual(self.patch("node1 node2"), (3, []))
        self.clusport("node2", "check", "--wait", "--timeout", "1s", codes=(124,))
        self.follow_advice()
        self.assertEqual((self.primary(), self.count("node1")), ("node1", self.commits))


class PostgreSQLPair(Pair):
    def sql(self, node, statement):
        return self.inside(node, "psql", "-U", "postgres", "-h", "127.0.0.1", "-p", self.port, "-Atc", statement)

    def commit(self, node):
        self.sql(node, "CREATE TABLE IF NOT EXISTS commits (); INSERT INTO commits DEFAULT VALUES")

    def count(self, node):
        return int(self.sql(node, "SELECT count(*) FROM commits"))

    def admit_standby(self, method):
        self.inside("node1", "sed", "-i", f"$s/[a-z]*$/{method}/", "/run/apps/PostgreSQL/data/pg_hba.conf")
        self.sql("node1", "SELECT pg_reload_conf(); SELECT pg_terminate_backend(pid) FROM pg_stat_replication")

    def start_postgresql(self, **replication):
        self.need("/usr/lib/postgresql/*/bin/initdb")
        shared = self.enterContext(tempfile.TemporaryDirectory())
        parameters = self.prepare("node1", "PostgreSQL")
        del parameters["pghost"]  # the standby must reach it
        self.port = str(parameters["pgport"])
        self.inside("node1", "sh", "-c", """cd /run/apps/PostgreSQL/data; echo "listen_addresses = '*'" >>postgresql.conf
                    echo 'host replication all 10.0.0.0/24 trust' >>pg_hba.conf; cp -a /run/apps $0""", shared)
        self.inside("node2", "cp", "-a", shared + "/apps", "/run")
        for node in self.nodes:  # crm_attribute of Pacemaker 2.1.5 takes "-INFINITY" for options.
            self.inside(node, "sh", "-c", "sed '/CAN_NOT_PROMOTE=/s/INFINITY/1000000/' $0 >/run/pgsql; chmod +x /run/pgsql; "
                        "mount --bind /run/pgsql $0", "/usr/lib/ocf/resource.d/heartbeat/pgsql")
        return self.start_pair("ocf:heartbeat:pgsql", node_list="node1 node2", xlog_check_count=1,
                               restore_command="false", tmpdir="/run/apps/PostgreSQL/tmp",
                               **replication, **parameters)


class SynchronousPostgreSQL(PostgreSQLPair):
    def test_drains_under_writes(self):
        # The standby finds the primary at either address.
        self.start_postgresql(rep_mode="sync", master_ip="10.0.0.1,10.0.0.2",
                              primary_conninfo_opt="target_session_attrs=primary")
        self.commit("node1")
        insert = "INSERT INTO commits DEFAULT VALUES RETURNING (SELECT count(*) + 1 FROM commits)"
        self.switch_under_writes(
            f"yes '{insert}; SELECT pg_sleep(0.05);' | head -n 40 | "
            f"psql -U postgres -h 127.0.0.1 -p {self.port} -Atq -v ON_ERROR_STOP=1",
            " ".join(LAB) + ' "$1" rm /run/apps/PostgreSQL/tmp/PGSQL.lock')


class PostgreSQL(PostgreSQLPair):
    def test_standby_is_disconnected(self):
        said = self.start_postgresql(rep_mode="async", master_ip="10.0.0.1")
        self.assertNotIn("not checked", said)
        self.write()

        self.admit_standby("reject")
        until(lambda: "it is not streaming" in self.attempt("node2", "check").stdout, "the risk")
        self.write()
        self.assertLess(self.count("node2"), self.commits)
        self.expect_protection()

        self.admit_standby("trust")
        self.clusport("node2", "check", "--wait", "--timeout", "1m")
        self.clusport("node2", "node", "pause", "node1", "--drain", "--safe", "--wait")
        self.assertEqual((self.primary(), self.count("node2")), ("node2", self.commits))


class RedisPair(Pair):
    def redis(self, node, *command):
        return self.inside(node, "redis-cli", "-p", "8103", *command)

    def commit(self, node):
        self.assertEqual(int(self.redis(node, "incr", "commits")), self.commits + 1)

    def count(self, node):
        return int(self.redis(node, "get", "commits"))

    def start_redis(self, **more):
        self.need("/usr/bin/redis-server")
        for node in self.nodes:
            parameters = self.prepare(node, "replicated")
        return self.start_pair("ocf:heartbeat:redis", **parameters, **more)


class BusyRedis(RedisPair):
    def test_drains_under_writes(self):
        # Otherwise a client raises a replica's score, and Pacemaker switches over by itself.
        self.start_redis(wait_last_known_master="true")
        self.switch_under_writes("redis-cli -p 8103 -r 100 -i 0.02 incr commits")


class LateRedis(RedisPair):
    def test_drain_waits_for_a_resumed_replica(self):
        self.start_redis()
        self.clusport("node1", "node", "drain", "node2", "--wait")
        self.write()
        # The replica follows a mount, whose start lasts until the test ends it.
        agent = "/usr/lib/ocf/resource.d/pacemaker/Dummy"
        self.inside("node2", "sh", "-c",
                    "sed '1a [ $1 != start ] || until [ -e /run/mounted ]; do sleep 0.2; done' $0 "
                    ">/run/agent; chmod +x /run/agent; mount --bind /run/agent $0", agent)
        mount = primitive("mount", "ocf:pacemaker:Dummy")
        self.configure("resources", f'<clone id="mounts">{mount}</clone>')
        self.configure("constraints",
                       '<rsc_order id="order" first="mounts" then="pair" kind="Optional"/>')
        self.settle()
        self.clusport("node1", "node", "resume", "node2")
        self.assertIn("'db@node2' could be promoted with old data (it has yet to start",
                      self.refused("node1", "node", "drain", "node1"))
        self.inside("node2", "touch", "/run/mounted")
        self.settle()
        self.clusport("node1", "node", "drain", "node1", "--wait")
        self.assertEqual((self.primary(), self.count("node2")), ("node2", self.commits))


class Redis(RedisPair):
    def test_replica_is_disconnected(self):
        self.assertIn("replication is not checked for db", self.start_redis())
        self.write()
        self.assertEqual(self.patch("node1 node2"), (0, ["node1", "node2"]))

        # The agent looks at the connection only during a start.
        self.redis("node1", "acl", "setuser", "default", "-psync", "-sync")
        self.redis("node1", "client", "kill", "type", "replica")
        self.write()
        self.assertIn("replication is not checked", self.attempt("node2", "node", "pause", "node1", "--drain", "--dry-run").stderr)
        self.redis("node2", "shutdown", "save")
        until(lambda: "it has yet to start" in self.attempt("node2", "check").stdout, "the start")
        self.assertIn("--safe refuses", self.refused("node2", "node", "pause", "node1", "--drain", "--safe"))
        until(lambda: "db failed to start" in self.attempt("node2", "check").stdout, "its failure")
        self.expect_protection()

        lab("kill", "node1", check=True)
        until(lambda: "DOWN ALREADY" in self.attempt("node2", "check").stdout, "the outage")
        self.follow_advice()
        self.assertIsNone(self.primary())


class SecondFault(RedisPair):
    def test_primary_fails_while_its_replica_is_patched(self):
        self.start_redis()
        status, patched = self.patch("node2", " ".join(LAB) + " kill node1; until clusport check | grep -q 'DOWN ALREADY'; do sleep 1; done")
        self.assertEqual((status, patched), (1, ["node2"]))
        self.follow_advice()
        self.assertEqual((self.state("node2", "node", "node2"), self.primary()), ("Paused", None))

        self.assertIn("node1: the last primary ran there", self.attempt("node2", "check").stdout)
        self.assertRegex(self.refused("node2", "node", "resume", "node2"),
                         "last primary on node1 .* 'clusport group offline pair'")
        self.clusport("node2", "group", "offline", "pair")
        self.clusport("node2", "node", "resume", "node2")
        self.assertIn("the last primary would not run", self.refused("node2", "group", "online", "pair", "--safe"))
        self.assertIn("last primary on node1", self.refused("node2", "group", "online", "pair"))


class Refusal(Pair):
    def test_old_data_is_promoted_only_if_the_loss_is_accepted(self):
        agents = "/usr/lib/ocf/resource.d/"
        for node in self.nodes:  # only the agent's name matters here
            self.inside(node, "mount", "--bind", agents + "pacemaker/Stateful",
                        agents + "heartbeat/pgsql")
        self.start_pair("ocf:heartbeat:pgsql")
        self.inside("node1", "crm_attribute", "-N", "node2", "-n", "db-data-status",
                    "-v", "DISCONNECT")
        until(lambda: "it is not streaming" in self.attempt("node2", "check").stdout, "the risk")
        for node in self.nodes:  # only one of them leads
            self.assertIn("'db@node2' would be promoted with old data",
                          self.refused(node, "node", "drain", "node1"))
        self.assertEqual((self.primary(), self.state("node2", "node", "node1")), ("node1", "Up"))
        self.clusport("node2", "node", "drain", "node1", "--accept-data-loss", "--wait")
        self.assertEqual(self.primary(), "node2")


class OldData(Pair):
    def test_paused_replica_is_promoted(self):
        agents = "/usr/lib/ocf/resource.d/"
        for node in self.nodes:  # only the agent's name matters here
            self.inside(node, "mount", "--bind", agents + "pacemaker/Stateful",
                        agents + "heartbeat/redis")
        self.start_pair("ocf:heartbeat:redis")
        self.assertEqual(self.patch("node1 node2"), (0, ["node1", "node2"]))
        self.assertNotIn("old data", self.clusport("node2", "history"))

        self.clusport("node1", "node", "pause", "node2", "--drain", "--wait")
        lab("kill", "node1", check=True)
        until(lambda: "DOWN ALREADY" in self.attempt("node2", "check").stdout, "the outage")
        self.clusport("node2", "node", "resume", "node2", "--accept-data-loss")
        until(lambda: "with old data" in self.clusport("node2", "why", "pair"), "the incident")
        until(lambda: re.search("critical: .*old data", self.clusport("node2", "status")),
              "the problem")


if __name__ == "__main__":
    main()
