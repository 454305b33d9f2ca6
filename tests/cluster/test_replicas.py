#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""With real databases and their stock agents, no advice loses a commit: test_replicas.py BUILD [TEST...]."""

import glob
import json
import os
import re
import subprocess
import tempfile

from files import read
from harness import CLUSPORT, SOURCE, NoVerdict, until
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


class PostgreSQL(Pair):
    def sql(self, node, statement):
        return self.inside(node, "psql", "-U", "postgres", "-h", "127.0.0.1", "-p", self.port, "-Atc", statement)

    def commit(self, node):
        self.sql(node, "CREATE TABLE IF NOT EXISTS commits (); INSERT INTO commits DEFAULT VALUES")

    def count(self, node):
        return int(self.sql(node, "SELECT count(*) FROM commits"))

    def admit_standby(self, method):
        self.inside("node1", "sed", "-i", f"$s/[a-z]*$/{method}/", "/run/apps/PostgreSQL/data/pg_hba.conf")
        self.sql("node1", "SELECT pg_reload_conf(); SELECT pg_terminate_backend(pid) FROM pg_stat_replication")

    def test_standby_is_disconnected(self):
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
        said = self.start_pair("ocf:heartbeat:pgsql", rep_mode="async", node_list="node1 node2", restore_command="false",
                               master_ip="10.0.0.1", tmpdir="/run/apps/PostgreSQL/tmp", xlog_check_count=1, **parameters)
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


class Redis(Pair):
    def redis(self, node, *command):
        return self.inside(node, "redis-cli", "-p", "8103", *command)

    def commit(self, node):
        self.assertEqual(int(self.redis(node, "incr", "commits")), self.commits + 1)

    def count(self, node):
        return int(self.redis(node, "get", "commits"))

    def test_replica_is_disconnected(self):
        self.need("/usr/bin/redis-server")
        for node in self.nodes:
            parameters = self.prepare(node, "replicated")
        self.assertIn("replication is not checked for db", self.start_pair("ocf:heartbeat:redis", **parameters))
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


class SecondFault(Pair):
    def test_primary_fails_while_its_replica_is_patched(self):
        self.need("/usr/bin/redis-server")
        for node in self.nodes:
            parameters = self.prepare(node, "replicated")
        self.start_pair("ocf:heartbeat:redis", **parameters)
        status, patched = self.patch("node2", " ".join(LAB) + " kill node1; until clusport check | grep -q 'DOWN ALREADY'; do sleep 1; done")
        self.assertEqual((status, patched), (1, ["node2"]))
        self.follow_advice()
        self.assertEqual((self.state("node2", "node", "node2"), self.primary()), ("Paused", None))

        self.assertIn("node1: the last primary ran there", self.attempt("node2", "check").stdout)
        self.clusport("node2", "group", "offline", "pair")
        self.clusport("node2", "node", "resume", "node2")
        self.assertIn("the last primary would not run", self.refused("node2", "group", "online", "pair", "--safe"))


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
        self.clusport("node2", "node", "resume", "node2")
        until(lambda: "with old data" in self.clusport("node2", "why", "pair"), "the incident")
        until(lambda: re.search("critical: .*old data", self.clusport("node2", "status")),
              "the problem")


if __name__ == "__main__":
    main()
