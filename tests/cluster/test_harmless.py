#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""ClusPort changes nothing that Pacemaker does, until it is asked to: test_harmless.py BUILD [TEST...].

Each situation runs on three clusters of two nodes at once: without ClusPort, with ClusPort as installed, and with
WatchResources=all. Pacemaker's actions, fail counts and alerts are compared. The long form includes the minute afterwards."""

import glob
import json
import os
import re
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import LIMIT, SOURCE, NoVerdict, until
from nodes import NAME, lab, main, primitive

AFTERWARDS_S = 60 if "CLUSPORT_LONG_RUN" in os.environ else 0
NODES = "node1", "node2"
ALERT = """#!/bin/sh
[ "$CRM_alert_status" != 1 ] || CRM_alert_rc=cancelled # Pacemaker repeats the monitor's last result
echo "$CRM_alert_kind $CRM_alert_node $CRM_alert_rsc $CRM_alert_task $CRM_alert_rc" >>/var/log/alerts
"""
END = "pid=$(pgrep -x $0) || exit 0; kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.1; done"
AWAIT_END_OF_MONITOR = """runs() { pgrep -P "$(pgrep -x pacemaker-execd)" -f ' monitor$' >/dev/null; }
until runs; do sleep 0.01; done; while runs; do sleep 0.01; done
"""
NGINX = "nginx", "-c", "/run/apps/nginx/nginx.conf"
APPLICATION = "ocf:clusport:generic-application"


class Side:
    """One of the three clusters. Things happen on `home`, which is not the DC; `away` is the other node."""

    def __init__(self, title):
        self.title, self.name = title, f"{NAME}-{title}"
        self.folder = "/tmp/clusport-lab-" + self.name
        self.home, self.away = NODES
        self.marks = {}

    def lab(self, *arguments, check=True):
        result = lab(*arguments, name=self.name, capture_output=True)
        assert not check or result.returncode == 0, f"{self.title}: {arguments}: {result.stdout}{result.stderr}"
        return result.stdout

    def ask(self, *command, **options):
        return self.lab(self.away, *command, **options)

    def until(self, condition, what):
        return until(condition, f"{what} ({self.title})", 2 * LIMIT)

    def settle(self):
        self.ask("crm_resource", "--wait", "--timeout", f"{LIMIT}s")

    def add(self, sections):
        self.ask("cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                 f"<configuration>{sections}</configuration>")

    def up(self):
        self.lab("up", "2")
        self.ask("cibadmin", "--upgrade", "--force", check=False)  # on-fail=demote needs a newer schema
        with open(self.folder + "/alert", "w", encoding="ascii") as file:
            file.write(ALERT)
        os.chmod(file.name, 0o755)
        self.add('<alerts><alert id="alert" path="/run/alert"/></alerts>')
        if self.title == "all":
            self.ask("clusport", "cluster", "set", "WatchResources=all")

    def reset(self):
        """Returns to two nodes that run only the fence device."""
        self.lab("heal")
        self.lab("start", *NODES)
        for node in NODES:
            self.lab(node, "sh", "-c", "cp /run/lab/alert /run; touch /var/log/alerts; chmod 666 /var/log/alerts; "
                     f"[ -e /run/apps ] || python3 {SOURCE}/bench/on_node.py prepare nginx")
            if self.title == "without":
                self.lab(node, "sh", "-c", END, "clusportd")
        self.ask("crm_attribute", "--name", "stop-all-resources", "--update", "true")  # an orphan would stop without its parameters
        self.ask("crm_attribute", "--name", "maintenance-mode", "--delete")
        self.ask("crm_resource", "--cleanup")
        self.settle()
        self.ask("cibadmin", "--replace", "--scope", "constraints", "--xml-text", "<constraints/>")
        self.ask("cibadmin", "--delete-all", "--force", "--xpath", "/cib/configuration/resources/*[@id!='fencing']", check=False)
        self.ask("crm_attribute", "--name", "stop-all-resources", "--delete")
        self.away = self.until(lambda: re.search(r'<current_dc [^>]* name="(\w+)"', self.ask("crm_mon", "--output-as=xml")), "a DC")[1]
        self.home = next(node for node in NODES if node != self.away)
        self.add(f'<constraints><rsc_location id="pin" rsc="fencing" node="{self.away}" score="INFINITY"/></constraints>')
        self.settle()

    def create(self, xml):
        """Starts a resource at home."""
        name = re.search('id="([^"]*)"', xml)[1]
        self.add(f'<resources>{xml}</resources><constraints><rsc_location id="{name}-home" rsc="{name}" node="{self.home}" '
                 'score="100"/></constraints>')
        self.settle()

    def interval_beside_recovery(self):
        """Returns a monitor's interval. On a slow machine a frequent one would come before the immediate recovery."""
        return "1h" if self.title == "all" else "10s"

    def promoted(self, name):
        found = re.search(r"(node\d) (Promoted|Master)", self.ask("crm_resource", "--locate", "--resource", name))
        return found and found[1]

    # ---- ClusPort's view, which shows that it had the chance to do harm ----

    def await_field(self, name, field, text):
        if self.title != "without":
            self.until(lambda: text in (json.loads(self.ask("clusport", "resource", "show", name, "--format", "json", check=False)
                                                   or "{}").get(field) or ""), f"'{text}' in {field} of {name}")

    def kill(self, name, pid_file, between_monitors=False):
        """A database's monitor that is under way ends with the code 1, and the next one with 7."""
        self.await_field(name, "watched", "process")
        since = self.title != "without" and json.loads(self.ask("clusport", "status", "--format", "json"))["revision"]
        self.lab(self.home, "sh", "-c", AWAIT_END_OF_MONITOR * between_monitors + f"read pid _ <{pid_file}; kill -KILL $pid")
        if since:
            self.until(lambda: "is gone" in self.ask("clusport", "watch", "--since", str(since), "--timeout", "0", "--object",
                                                     "resource/" + name, "--format", "json", check=False), "the report")

    def kill_application(self, name):
        self.kill(name, f"/run/resource-agents/generic-application-{name}.pid")

    def start_decoys(self):
        """Starts a process on each node that the watch takes for a resource's own, although the resource does not need it."""
        for node in NODES:
            self.lab(node, "sh", "-c", "setsid sleep 100000 </dev/null >/dev/null 2>&1 & echo $! >/run/decoy.pid")
        return {"decoy_pid": "/run/decoy.pid"}

    # ---- what Pacemaker does ----

    def read(self, log):
        lines = []
        for node in NODES:
            with open(f"{self.folder}/{node}/log/{log}", encoding="utf-8", errors="replace") as file:
                lines += file.readlines()[self.marks.get((node, log), 0):]
        return [line.strip().replace(self.home, "home").replace(self.away, "away") for line in lines]

    def begin(self):
        """Begins the record. Alerts come after the operations that they are about."""
        self.settle()
        self.until(lambda: not any(self.lab(node, "pgrep", "-x", "alert", check=False) for node in NODES), "the alerts")
        for node in NODES:
            for log in "alerts", "pacemaker/pacemaker.log":
                with open(f"{self.folder}/{node}/log/{log}", "rb") as file:
                    self.marks[node, log] = len(file.readlines())

    def await_alert(self, pattern):
        self.until(lambda: any(re.search(pattern, line) for line in self.read("alerts")), "an alert " + pattern)

    def await_failure(self, name):
        self.await_alert(rf"resource home {name} (monitor|asyncmon) [17]")

    def record(self):
        self.settle()
        time.sleep(AFTERWARDS_S)  # the time under observation
        self.until(lambda: not any(self.lab(node, "pgrep", "-x", "alert", check=False) for node in NODES), "the alerts")
        log = "\n".join(self.read("pacemaker/pacemaker.log"))
        counts = re.findall(r'name="fail-count-([^"]*)" value="(\w+)"', self.ask("cibadmin", "--query", "--scope", "status"))
        return {"actions": sorted(re.findall(r"Initiating (?!notify)\w+ operation (\S+) (?:locally )?on (\w+)", log)),
                "fail counts": sorted(counts),
                "alerts": sorted(line for line in self.read("alerts") if " notify " not in line),
                "trouble": re.findall(r"Duplicate recurring|did not send|timed out", log)}


def as_failed_monitor(record, interval_ms):
    """Removes the differences that docs/FAILURES.md states: the operation's name and exit code, and a second count. An hourly
    monitor counts as one with this interval."""
    return record | {"actions": [(name.replace("_3600000", f"_{interval_ms}"), node) for name, node in record["actions"]],
                     "alerts": sorted(line.replace("asyncmon 1", "monitor 7") for line in record["alerts"]),
                     "fail counts": [(name.replace("asyncmon_0", f"monitor_{interval_ms}"), "1" if count == "2" else count)
                                     for name, count in record["fail counts"]]}


class Comparison(unittest.TestCase):
    maxDiff = None

    @classmethod
    def on_each_side(cls, function):
        with ThreadPoolExecutor() as threads:
            return list(threads.map(function, cls.sides))

    @classmethod
    def setUpClass(cls):
        cls.sides = [Side(title) for title in ("without", "installed", "all")]
        cls.addClassCleanup(cls.on_each_side, lambda side: side.lab("down"))
        cls.on_each_side(Side.up)

    def compare(self, situation, recovered_before_ms=None, must_recover=True):
        """Returns the record without ClusPort. With `recovered_before_ms`, a monitor's interval, "all" recovers at once."""
        self.on_each_side(Side.reset)
        without, installed, all_ = self.on_each_side(lambda side: {"outcome": situation(side), **side.record()})
        self.assertEqual(installed, without)
        self.assertEqual(as_failed_monitor(all_, recovered_before_ms) if recovered_before_ms else all_, without)
        self.assertEqual(without["trouble"], [])
        if recovered_before_ms and must_recover:
            self.assertIn("asyncmon", str(all_["fail counts"]))
        return without

    def death(self, on_fail, **expected):
        def situation(side):
            interval = side.interval_beside_recovery() if "recovered_before_ms" in expected else "10s"
            side.create(primitive("app", APPLICATION, [f'interval="{interval}" on-fail="{on_fail}"'], command_line="sleep 100000"))
            side.begin()
            side.kill_application("app")
            side.await_alert("fencing home") if on_fail == "fence" else side.await_failure("app")
        return self.compare(situation, **expected)

    def restart_by_hand(self, monitor, meta):
        def situation(side):
            side.create(primitive("web", "ocf:heartbeat:nginx", ['interval="1h" ' + monitor], meta, configfile=NGINX[2]))
            side.await_field("web", "watched", "process")
            side.begin()
            side.lab(side.home, *NGINX, "-s", "stop")
            side.await_field("web", "detail", "is gone")
            time.sleep(3)  # the administrator's work
            side.lab(side.home, *NGINX)
            side.await_field("web", "watched", "process")
            return [bool(side.lab(node, "pgrep", "-x", "nginx", check=False)) for node in (side.home, side.away)]
        self.assertEqual(self.compare(situation), {"outcome": [True, False], "actions": [], "fail counts": [], "alerts": [],
                                                   "trouble": []})


class Short(Comparison):
    """These run in `make check-all`."""

    def test_on_fail_restart(self):
        self.assertIn(("app_start_0", "home"), self.death("restart", recovered_before_ms=10000)["actions"])

    def test_on_fail_block(self):
        self.assertEqual(self.death("block")["fail counts"], [("app#monitor_10000", "1")])

    def test_restart_by_hand(self):
        self.restart_by_hand("", {"migration-threshold": 1})

    def test_false_alarm_then_maintenance(self):
        def situation(side):
            side.create(primitive("app", "ocf:pacemaker:Dummy", **side.start_decoys()))
            side.begin()
            side.kill("app", "/run/decoy.pid")
            if side.title == "all":  # the agent has refuted the loss when the note is gone
                side.until(lambda: "is gone" not in side.ask("clusport", "status"), "the check")
            for value in "true", "false":
                side.ask("crm_attribute", "--name", "maintenance-mode", "--update", value)
                side.settle()
        self.assertEqual(self.compare(situation)["actions"].count(("app_monitor_3600000", "home")), 2)  # its end, and its return


class Long(Comparison):
    def test_on_fail_stop(self):
        self.assertEqual(self.death("stop")["actions"], [("app_stop_0", "home")])

    def test_on_fail_ignore(self):
        self.assertEqual(self.death("ignore")["actions"], [])

    def test_on_fail_standby(self):
        self.assertIn(("app_start_0", "away"), self.death("standby")["actions"])

    def test_on_fail_fence(self):
        self.assertIn(("app_start_0", "away"), self.death("fence")["actions"])

    def test_restart_by_hand_with_fencing(self):
        self.restart_by_hand('on-fail="fence"', {})

    def test_death_in_the_middle_of_a_group(self):
        def situation(side):
            monitor = f'interval="{side.interval_beside_recovery()}"'
            side.create('<group id="three">' + "".join(primitive(name, APPLICATION, [monitor], {"migration-threshold": 1},
                                                                 command_line="sleep 100000") for name in "abc") + "</group>")
            side.begin()
            side.kill_application("b")
            side.await_alert("resource away c start 0")
        self.compare(situation, recovered_before_ms=10000)

    def test_adapter_ends_between_the_steps(self):
        """The check of Dummy takes `op_sleep` seconds. The next adapter may recover the resource, or leave it to the monitor."""
        def situation(side):
            side.create(primitive("app", "ocf:pacemaker:Dummy", ['interval="30s"'], op_sleep=3, **side.start_decoys()))
            side.begin()
            side.lab(side.home, "rm", "/run/Dummy-app.state")
            side.kill("app", "/run/decoy.pid")
            if side.title == "all":
                side.until(lambda: side.lab(side.home, "pgrep", "-f", "crm_resource --force-check", check=False), "the check")
                side.lab(side.home, "sh", "-c", "kill -KILL $(pgrep -f '^[^ ]*/clusport-pacemaker --protocol')")
            side.await_failure("app")
        self.compare(situation, recovered_before_ms=30000, must_recover=False)

    def test_node_is_taken_out_for_repairs(self):
        """Pacemaker is stopped there, so it has no reason to fence the node when its network goes."""
        def situation(side):
            side.begin()
            side.lab(side.home, "sh", "-c", END, "pacemakerd")
            side.lab("cut", side.home)
            time.sleep(20)  # the repair
            return f"{side.home} runs" in side.lab("status", check=False)  # crm_mon may fail there
        self.assertTrue(self.compare(situation)["outcome"])

    # ---- promotable clones ----

    @staticmethod
    def promotable(side, agent, on_fail, **parameters):
        """Promotes a resource at home. It is named like its agent, because scores outlast a resource."""
        name = agent.split(":")[-1]
        monitors = f'interval="5s" role="Promoted" on-fail="{on_fail}"', 'interval="6s" role="Unpromoted"'
        side.add('<resources><clone id="db-clone"><meta_attributes id="roles"><nvpair id="promotable" name="promotable" value="true"/>'
                 '<nvpair id="notify" name="notify" value="true"/><nvpair id="promoted-max" name="promoted-max" value="1"/>'
                 "</meta_attributes>" + primitive(name, agent, monitors, {"migration-threshold": 1}, **parameters) + "</clone></resources>"
                 f'<constraints><rsc_location id="first" rsc="db-clone" node="{side.away}" score="-INFINITY" role="Promoted"/>'
                 f'<rsc_location id="home" rsc="db-clone" node="{side.home}" score="100" role="Promoted"/></constraints>')
        side.until(lambda: side.promoted("db-clone") == side.home, "the promotion")

    @staticmethod
    def await_replica(side, name):
        """Waits until the other instance may be promoted."""
        side.until(lambda: re.search("value=[1-9]", side.ask("crm_attribute", "--promotion=" + name, "--query", check=False)),
                   "the replica's score")
        side.ask("cibadmin", "--delete", "--xml-text", '<rsc_location id="first"/>')
        side.begin()
        assert side.promoted("db-clone") == side.home, f"{side.title}: the role has moved before the situation"

    def redis(self, side, on_fail="restart", **more):
        # The agent would prefer the node that an earlier test has promoted.
        side.ask("crm_attribute", "--name", "redis_REPL_INFO", "--set-name", "redis_replication", "--delete")
        for node in NODES:
            parameters = json.loads(side.lab(node, "sh", "-c", "umount -q /etc/hosts /etc/resolv.conf; rm -rf /run/apps/replicated; "
                                             f"python3 {SOURCE}/bench/on_node.py prepare replicated"))
        self.promotable(side, "ocf:heartbeat:redis", on_fail, **more, **parameters)
        side.until(lambda: "link_status:up" in side.ask("redis-cli", "-p", "8103", "info", "replication", check=False), "the replica")
        self.await_replica(side, "redis")

    def need(self, program):
        if not glob.glob(program):
            raise NoVerdict(f"{program} is not installed: tools/setup cluster")

    def test_promoted_redis_dies(self):
        def situation(side):
            self.redis(side, "demote")
            side.kill(f"redis@{side.home}", "/run/apps/replicated/redis-server.pid", between_monitors=True)
            side.until(lambda: side.promoted("db-clone") == side.away, "the other promotion")
        self.need("/usr/bin/redis-server")
        self.assertIn(("redis_promote_0", "away"), self.compare(situation)["actions"])

    def test_false_alarm_then_change_of_role(self):
        def situation(side):
            self.redis(side, **side.start_decoys())
            side.kill(f"redis@{side.home}", "/run/decoy.pid")
            side.ask("crm_resource", "--ban", "--promoted", "--resource", "db-clone", "--node", side.home)
            side.until(lambda: side.promoted("db-clone") == side.away, "the other promotion")
        self.need("/usr/bin/redis-server")
        self.assertEqual(self.compare(situation)["fail counts"], [])

    def test_promoted_postgresql_dies(self):
        def situation(side):
            shared = self.enterContext(tempfile.TemporaryDirectory())
            parameters = json.loads(side.lab(side.home, "python3", SOURCE + "/bench/on_node.py", "prepare", "PostgreSQL"))
            del parameters["pghost"]  # the replica must reach it
            side.lab(side.home, "sh", "-c", """cd /run/apps/PostgreSQL/data; echo "listen_addresses = '*'" >>postgresql.conf
                     echo 'host replication all 10.0.0.0/24 trust' >>pg_hba.conf; cp -a /run/apps/PostgreSQL $0""", shared)
            side.ask("cp", "-a", shared + "/PostgreSQL", "/run/apps")
            # crm_attribute of Pacemaker 2.1.5 takes "-INFINITY" for options.
            side.ask("sh", "-c", "mkdir -p /run/lab/agents/fixed; cd /run/lab/agents/fixed; sed '/CAN_NOT_PROMOTE=/s/INFINITY/1000000/' "
                     "/usr/lib/ocf/resource.d/heartbeat/pgsql >pgsql; chmod +x pgsql")
            self.promotable(side, "ocf:fixed:pgsql", "restart", rep_mode="async", node_list="node1 node2", restore_command="false",
                            master_ip="10.0.0." + side.home[-1], tmpdir="/run/apps/PostgreSQL/tmp", **parameters)
            self.await_replica(side, "pgsql")
            side.kill(f"pgsql@{side.home}", "/run/apps/PostgreSQL/data/postmaster.pid", between_monitors=True)
            side.until(lambda: side.promoted("db-clone") == side.away, "the other promotion")
        self.need("/usr/lib/postgresql/*/bin/initdb")
        self.assertIn(("pgsql_promote_0", "away"), self.compare(situation)["actions"])


if __name__ == "__main__":
    main()
