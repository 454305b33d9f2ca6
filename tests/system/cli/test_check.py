#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What would happen: `clusport check`, risks in other commands, --dry-run and --safe, and the remedies."""

import json
import os
import re
import subprocess

from commands import CommandTest, open_url, outcome, run
from harness import BUILD, main, until
from scripted_adapter import PacemakerTest, fate, group, guid, resource

REASONS = [{"kind": "failures", "node": "node2", "text": "app failed twice", "time": "2020-12-03T23:30:00.000Z",
            "remedy": "clusport resource cleanup app"},
           {"kind": "constraint", "node": "node3", "text": "in \x1b[2Jstandby", "time": None, "remedy": None}]
FATES = [fate("db", "node2", "node3", would_stop=["web"]),
         fate("web", "node1", None, summary="app can run nowhere else", reasons=REASONS)]
WARNING = {"kind": "fencing", "node": None, "text": "fencing is off", "time": None, "remedy": "pcs stonith"}


def action(what, name, of, unasked, to=None):
    return {"action": what, "resource": name, "group": of, "from": "node1", "to": to, "unasked": unasked}


class Pacemaker(PacemakerTest):
    def setUp(self):
        super().setUp()
        os.environ["TZ"] = "Europe/Berlin"
        self.start(groups=[group("web"), group("db", owner="2", kind="group", settings={"kind": "group"}), group("idle", "Offline")],
                   resources=[resource("app", "web", fail_counts={"node2": "2", "node3": "INFINITY"}), resource("pg", "db", node="2"),
                              resource("off", "idle", "Offline", wanted=False)])

    def metrics(self, names=("clusport_forecast", "clusport_group_at")):
        url = self.spawn("serve", "--listen", "127.0.0.1:0").stdout.readline().strip()
        with open_url(url + "metrics") as response:
            return [line for line in response.read().decode().splitlines() if line.startswith(names)]

    def test_check_explains(self):
        self.forecast(groups=FATES, warnings=[WARNING])
        code, text, errors = outcome("check")
        self.assertEqual((code, errors), (3, ""))
        self.assertEqual(re.sub(r"warning: .* run clusportd.*\n", "", text).split("\n\n")[0], r"""GROUP  ON     IF THAT NODE FAILS
db     node2  moves to node3
web    node1  STAYS DOWN: app can run nowhere else
              node2: app failed twice on 2020-12-04    clusport resource cleanup app
              node3: in \u001b[2Jstandby
warning: fencing is off    pcs stonith
if node2 fails, groups on other nodes STOP too: web
1 of 2 groups would not survive the loss of its node""")
        for hint in "predicts placement", "Crashes of pg are only reported":
            self.assertIn(hint, text)
        self.assertNotIn("SingleNode", text)
        self.assertEqual([(g["name"], g["would_run_on"]) for g in self.json("check", "DB")["groups"]], [("db", "node3")])
        self.assertIn("if node2 fails, groups on other nodes STOP too: web\n", outcome("check", "web")[1])
        self.assertIn("group 'idle' has no node to lose", self.done("check", "idle"))
        self.assertIn("did you mean 'web'?", self.refused(1, "check", "wbe"))

    def test_no_recovery_is_advised_for_containers(self):
        self.report(groups=[group("db", owner="2", kind="bundle", settings={"kind": "bundle"})])
        self.forecast(groups=FATES)
        self.assertNotIn("WatchResources", outcome("check")[1])

    def test_a_live_migration_fails_only_a_strict_check(self):
        self.report(groups=[group("web", "Pending")],
                    resources=[resource("app", "web", "OnlinePending", migrating=True)])
        self.forecast(groups=[fate("web", "node2", "node3")])
        code, text, _ = outcome("check", "web")
        self.assertEqual(code, 0)
        self.assertIn("\nmigrating now: web;", text)
        self.assertEqual(outcome("check", "web", "--strict", "--wait", "--timeout", "1s")[0], 124)

    def test_a_risk_has_the_error_of_its_agent(self):
        self.report(resources=[resource("app", "web", private={"password": "swordfish"},
                                        failure="start on node2 failed: swordfish is wrong",
                                        failure_time=1607038200)])
        self.forecast(groups=[{**FATES[1], "reasons": [{**REASONS[0], "subject": "app"}]}])
        self.assertRegex(self.done("status"), r"twice\n +start on node2 failed: \*+ is wrong\n")

    def test_the_parts_of_a_warning_count_only_while_it_lasts(self):
        def texts():
            return [each["text"] for problem in self.json("status")["problems"]
                    if problem["key"] == "cluster:warning" for each in problem["conditions"]]
        self.report(detail="x; y", warnings=[{"subject": "x", "text": "x; y"}])
        until(lambda: texts() == ["x; y"], texts)
        self.report(detail="only; words")
        until(lambda: texts() == ["only; words"], texts)

    def test_a_group_that_is_down_fails_even_with_single_node(self):
        self.forecast(groups=[fate("db", "", None, outcome="down", summary="no instance of pg is promoted")])
        for value in 0, 1:
            self.report(groups=[group("db", owner="2", private={"SingleNode": str(value)})])
            self.forecast()
            code, text, _ = outcome("check")
            self.assertEqual(code, 3)
            self.assertIn("IS DOWN ALREADY: no instance of pg is promoted\n1 of 1 group is down already\n", text)
            self.assertIn("\ncritical: db is DOWN: no instance of pg is promoted\n", self.done("status"))

    def test_a_drain_may_stop_a_group_with_single_node(self):
        self.actions = [action("stop", "app", "web", True)]
        self.refused(1, *"node pause node1 --drain --safe".split())
        self.report(groups=[group("web", private={"SingleNode": "1"})],
                    nodes=[{"id": "1", "name": "node1", "state": "Paused", "drains_to": ""}])
        self.forecast()
        for line in "node pause node2 --drain --safe", "group offline db --safe":
            self.assertIn("--safe refuses", self.refused(1, *line.split()))
        drain = self.spawn(*"node pause node1 --drain --safe --wait".split(),
                           stderr=subprocess.PIPE)
        self.assertIn("still running there: app", drain.stderr.readline())
        self.report(groups=[group("web", "Offline", private={"SingleNode": "1"})],
                    resources=[resource("app", "web", "Offline")])
        self.forecast(groups=[fate("web", "", None, outcome="down", drained_node="node1")])
        self.assertEqual(drain.wait(), 0)
        self.assertIn("(SingleNode): web", drain.stderr.read())
        self.assertEqual((self.json("check")["groups"], self.health("web")), ([], "offline"))
        self.assertNotIn("DOWN", self.done("status"))
        self.report(groups=[group("web", "Offline")])
        self.forecast()
        self.assertEqual((outcome("check")[0], self.health("web")), (3, "down"))

    def test_old_data_fails_even_with_single_node(self):
        self.report(groups=[group("db", owner="2", private={"SingleNode": "1"})])
        self.forecast(groups=[fate("db", "node2", None, outcome="old-data", summary="pg would be promoted with old data on node3")])
        code, text, _ = outcome("check")
        self.assertEqual(code, 3)
        self.assertIn("LOSES DATA: pg would be promoted with old data on node3\n", text)

    def test_why_says_that_old_data_was_promoted(self):
        def promote(primary):
            self.report(groups=[group("pair", owner=primary, kind="clone")],
                        resources=[resource("disk@node" + node, "pair", node=node, instance=True,
                                            promotable=True, promoted=node == primary)
                                   for node in "12"])

        promote("1")
        replicas = {"disk": {"group": guid("pair"), "behind": {"node2": True}}}
        self.forecast(memory={"replicas": replicas})
        promote("2")
        until(lambda: "node1 → node2 with old data" in outcome("why", "pair")[1])

    def test_wait_ends_when_the_replicas_have_caught_up(self):
        self.forecast(groups=[], warnings=[{**WARNING, "kind": "replication"}])
        self.assertEqual((outcome("check")[0], outcome("check", "--wait", "--timeout", "0")[0]), (0, 124))
        waiting = self.spawn("check", "--wait", stderr=subprocess.PIPE)
        self.assertIn("waiting until the check passes", waiting.stderr.readline())
        self.forecast(groups=[], warnings=[WARNING])
        self.assertEqual(waiting.wait(), 0)

    def test_a_stop_by_design_is_no_problem(self):
        self.report(groups=[group("idle", "Offline")], resources=[resource("off", "idle", "Offline", detail="needs a ticket")])
        for state, ids, is_problem in ("current", [], True), ("current", [group("idle")["id"]], False), ("outdated", [group("idle")["id"]], False):
            self.forecast(state=state, groups=[], stopped_by_design=ids)
            self.assertEqual("resource 'off' is Offline: needs a ticket" in self.done("status"), is_problem, (state, ids))
        self.report(groups=[group("idle", "Offline", wanted=False)])
        self.assertNotIn("resource 'off' is Offline", self.done("status"))

    def health(self, name):
        """Returns the health of a group, on which all readers must agree."""
        health, = (g["health"] for g in self.json("status")["groups"] if g["name"] == name)
        self.assertEqual([g["health"] for g in json.loads(outcome("check", name, "--timeout", "0", "--format", "json")[1])["health"]], [health])
        return health

    def test_health_of_a_group(self):
        for state, more, health in (("Online", {}, "whole"), ("Online", {"degraded": True}, "degraded"), ("Failed", {}, "down"),
                                    ("OnlinePending", {}, "down"), ("Offline", {}, "down"), ("Offline", {"wanted": False}, "whole"),
                                    ("Failed", {"wanted": False}, "down")):
            self.report(resources=[resource("log", "web", state, **more)])
            self.forecast()
            self.assertEqual(self.health("web"), health, (state, more))
        self.assertEqual(self.health("idle"), "offline")
        self.report(resources=[resource("off", "idle", "Offline")])
        for state, ids, health in ("current", [], "down"), ("current", [group("idle")["id"]], "offline"), ("outdated", [group("idle")["id"]], "unknown"):
            self.forecast(state=state, stopped_by_design=ids)
            self.assertEqual((self.health("idle"), self.health("db")), (health, "whole"))
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["stale"])
        self.assertEqual(self.health("db"), "unknown")

    def test_a_note_is_no_problem(self):
        note = {"kind": "journal", "node": None, "text": "few nodes", "time": None, "remedy": None}
        self.forecast(groups=[], warnings=[], notes=[note])
        self.assertIn("note: few nodes\n", self.done("check", "--strict"))
        self.assertEqual(self.json("status")["problems"], [])

    def test_a_paused_node_is_a_cure_for_a_failed_group(self):
        paused = {"kind": "standby", "node": "node3", "text": "it is in standby", "time": None,
                  "remedy": "clusport node resume node3"}
        self.report(groups=[group("web", "Failed")], resources=[resource("app", "web", "Failed")])
        self.forecast(groups=[fate("web", "", None, outcome="down", summary="app does not run",
                                   reasons=[REASONS[0], paused])])
        self.assertEqual(self.json("status")["problems"][0]["advice"].splitlines(),
                         ["Repair the cause of the failure before the cleanup.",
                          REASONS[0]["remedy"], paused["remedy"]])

    def report_clone(self, state, first, second, promoted, **forecast):
        self.report(groups=[group("sql", state)],
                    resources=[resource(f"s@n{n}", "sql", each, str(n), instance=True, promotable=True, promoted=n == promoted,
                                        detail="it is stopped" * (each == "Offline")) for n, each in ((1, first), (2, second))])
        self.forecast(**{"groups": [], "complete_clones": [], "unpromoted_by_design": [], **forecast})

    def test_health_of_a_clone(self):
        ids, stuck = [group("sql")["id"]], [fate("sql", "", None, outcome="down", summary="log does not run")]
        for *states, forecast, health in (("Online", "Online", "Online", 1, {}, "whole"),
                                          ("PartialOnline", "Online", "Failed", 1, {"complete_clones": ids}, "degraded"),
                                          ("Online", "Online", "Offline", 1, {}, "degraded"),
                                          ("Online", "Online", "Offline", 1, {"complete_clones": ids}, "whole"),
                                          ("Online", "Online", "Online", 1, {"groups": stuck}, "down"),
                                          ("PartialOnline", "Failed", "Online", None, {}, "down"),
                                          ("PartialOnline", "Online", "Online", None, {}, "down"),
                                          ("PartialOnline", "Online", "Online", None, {"unpromoted_by_design": ids}, "whole"),
                                          ("Offline", "Offline", "Offline", None, {"complete_clones": ids}, "down")):
            with self.subTest((states, forecast)):
                self.report_clone(*states, **forecast)
                self.assertEqual(self.health("sql"), health)
                text = self.done("status", "sql")
                for shown in text, self.done("top", "-1"):
                    words = re.findall(r"sql is (degraded|DOWN|not online)", shown)
                    self.assertEqual([word == "degraded" for word in words], [health == "degraded"] * (health != "whole"))
                self.assertEqual("\n  resource " in text, health != "whole" and states[1:3] != ["Online"] * 2)
        self.assertIn('clusport_group_health{group="sql",health="down"} 1', self.metrics("clusport_group_health"))
        self.assertIn("\nDOWN NOW: sql;", outcome("check")[1])
        self.report_clone("PartialOnline", "Online", "Failed", 1)
        self.assertIn("\ndegraded now: sql;", self.done("check"))

    def bring_down(self, **cause):
        """Reports that the primary is being demoted, and returns when its incident has this cause."""
        self.report_clone("Online", "Online", "Online", 1)
        self.causes[group("sql")["id"]] = {"summary": "as arranged", **cause}
        self.report_clone("Pending", "OnlinePending", "Online", None, groups=[fate("sql", "remote", "node2"), fate("db", "remote", "node3")])
        until(lambda: "as arranged" in self.done("history", "sql"))

    def test_a_group_that_is_down_after_a_failure_fails_the_check(self):
        self.bring_down(cause="resource-failed", planned=False)
        code, text, _ = outcome("check")
        self.assertEqual(code, 3)
        self.assertIn("1 of 2 groups would survive the loss of its node\n1 of 2 groups is down already\nDOWN NOW: sql;", text)
        self.assertEqual((outcome("check", "--format", "json")[0], outcome("check", "db")[0]), (3, 0))

    def test_planned_work_fails_only_a_strict_check_until_something_fails(self):
        self.bring_down(cause="standby", planned=True)
        self.assertIn("\nDOWN NOW: sql;", self.done("check"))
        self.assertEqual(outcome("check", "--strict", "--timeout", "0")[0], 3)
        self.report_clone("PartialOnline", "Failed", "Online", 1)
        self.assertEqual(outcome("check")[0], 3)

    def test_a_failed_fence_device_is_left_to_the_forecast(self):
        self.report(groups=[group("power", "Failed")], resources=[resource("plug", "power", "Failed", agent="stonith:fence_dummy")])
        self.forecast()
        self.assertIn("\nDOWN NOW: power;", self.done("check"))

    def test_doubts_fail_only_a_strict_check(self):
        self.forecast(groups=[fate("db", "remote", "node3", outcome="unknown", promoted=True, summary="an agent decides")])
        self.assertIn("cannot tell: an agent decides\ncannot tell for 1 of 1 group\n", self.done("check"))
        self.assertEqual(outcome("check", "--strict")[0], 3)
        for warnings, code in ([WARNING], 3), ([], 0):
            self.forecast(groups=[fate("db", "remote", "node3", outcome="continues", summary="continues")], warnings=warnings)
            self.assertEqual((outcome("check")[0], outcome("check", "--strict")[0]), (0, code))

    def test_files_of_an_unreachable_node_are_not_taken_for_granted(self):
        self.forecast(groups=[fate("db", "remote", "node3")])
        self.assertIn("warning: node3: its files were not checked", self.done("check"))
        self.assertEqual(outcome("check", "--strict")[0], 3)
        self.assertEqual(self.json("check", "--timeout", "0")["warnings"], [])

    def test_which_deaths_are_only_reported(self):
        for selection, names in ("all", []), ("none", ["app", "pg"]), ("DB", ["app"]), ("app off", ["pg"]):
            self.done("cluster", "set", f"WatchResources={selection}")
            self.assertEqual(sorted(self.json("check")["only_reported"]), names, selection)
        self.forecast(groups=[fate("db", "remote", "node3", promoted=True)])
        self.assertNotIn("WatchResources", self.done("check"))

    def test_risks_in_other_commands(self):
        self.forecast(groups=FATES)
        self.assertIn("\nwarning: app can run nowhere else; web is at risk\n", self.done("status"))
        self.assertNotIn("at risk", self.done("status", "db"))
        self.assertEqual([(g["name"], g["risk"]) for g in self.json("status")["groups"] if g["at_risk"]], [("web", "app can run nowhere else")])
        self.assertIn("; web is at risk\n", self.done("top", "-1"))
        self.assertLessEqual({"clusport_forecast_current 1", 'clusport_group_at_risk{group="web"} 1', 'clusport_group_at_risk{group="db"} 0'},
                             set(self.metrics()))
        event, = self.history("--filter", "group.at-risk")
        self.assertEqual(event["name"], "web")
        self.assertIs(event["new"]["at_risk"], True)

    def test_one_cause_is_one_row_and_one_problem(self):
        names = [f"g{i}" for i in range(12)]
        self.report(groups=[group(name) for name in names], resources=[resource("r" + name, name) for name in names])
        shared = [fate(name, "remote", None, reasons=[{**REASONS[0], "group": "g0"}]) for name in names]
        self.forecast(groups=[*shared, fate("web", "remote", None, reasons=REASONS[1:])])
        code, text, _ = outcome("check", "--timeout", "0")
        self.assertEqual((code, re.findall(r"(\w+) +remote", text)), (3, ["g0", "web"]))
        self.assertIn("same cause: g1, g2, g3, g4, g5, g6, g7, g8 and 3 more\n", text)
        self.assertLessEqual({"clusport_problems 2", 'clusport_problem_group{key="group:g0",group="g11",effect="at-risk"} 1',
                              'clusport_problem{key="group:g0",kind="risk",severity="warning",lasting="warning",urgent="false"} 1'},
                             set(self.metrics("clusport_problem")))

    def test_a_dead_link(self):
        self.report(networks=[{"id": guid(f"n{k}"), "name": f"link {k}", "state": "Up"} for k in (0, 1)],
                    interfaces=[{"id": guid(f"i{k}"), "name": f"node2 - link {k}", "network": guid(f"n{k}"), "node": "2",
                                 "address": f"10.0.{k}.2", "state": state} for k, state in enumerate(["Up", "Unreachable"])])
        self.forecast()
        for command in "status", "check":
            self.assertIn("warning: Corosync's link 1 is down\n", self.done(command))

    def test_an_answer_that_is_not_current(self):
        self.forecast(groups=FATES)
        self.forecast(state="outdated", detail="the cluster is busy")
        code, text, errors = outcome("check", "--timeout", "10ms")
        self.assertEqual((code, text[:8]), (1, "OUTDATED"))
        self.assertIn("the failover forecast is outdated: ", errors)
        self.assertIn("web is at risk (last known)", self.done("status"))
        self.assertIn("web is at risk (last known)\n", self.done("top", "-1"))
        self.forecast(state="unknown", detail="no scheduler", groups=[])
        self.assertEqual(outcome("check"), (1, "", "clusport: check: the failover forecast is unknown: no scheduler\n"))
        self.assertIn("\ninfo: the failover forecast is unknown: no scheduler\n", self.done("status"))
        self.assertEqual(self.metrics(), ["clusport_forecast_current 0"])

    def test_no_remedy_is_offered_without_quorum(self):
        self.forecast(groups=FATES)
        self.assertIn("clusport resource cleanup app", outcome("check")[1])
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["stale"])
        text = outcome("check", "--timeout", "10ms")[1]
        self.assertIn("app failed twice", text)
        self.assertNotIn("clusport resource cleanup", text)

    def test_a_terminal_shows_progress(self):
        self.forecast(state="outdated", detail="node 3 of 16")
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        with subprocess.Popen([os.path.join(BUILD, "src/cli/clusport"), "check", "--timeout", "60s"], stdout=subprocess.DEVNULL,
                              stderr=terminal) as check:
            os.close(terminal)
            shown = b""
            while b"node 3 of 16" not in shown:
                shown += os.read(screen, 100)
            self.forecast(state="current", detail="", groups=FATES)
        self.assertEqual(check.returncode, 3)

    def test_previews_of_each_request(self):
        self.actions = [action("move", "app", "web", False, "node2"), action("stop", "pg", "db", True)]
        for line, command in (("group move web --node node2", "move"), ("group offline web", "offline"), ("group online idle", "online"),
                              ("resource offline app", "offline"), ("resource online off", "online"), ("resource restart app", "restart"),
                              ("resource delete off", "offline"), ("group delete web --recursive", "offline"), ("node pause node1 --drain", "pause")):
            with self.subTest(line):
                self.assertEqual(self.json(*line.split(), "--dry-run")["actions"], self.actions)
                self.assertEqual(self.previews[-1]["command"], command)
                self.assertIn("would also stop 'pg' of group 'db'; nothing was changed", self.refused(1, *line.split(), "--safe"))
        self.assertEqual(self.do("group move web --dry-run"), "WOULD  RESOURCE  GROUP  FROM   TO     NOTE\n"
                                                              "move   app       web    node1  node2\n"
                                                              "stop   pg        db     node1  -      NOT ASKED FOR\n")
        self.assertIn("did you mean '--dry-run'?", self.refused(2, "group", "delete", "web", "--dryrun"))
        self.assertEqual(self.requests, [])

    def test_a_change_is_previewed_as_it_is_sent(self):
        self.report(nodes=[{"id": "3", "name": "node3", "state": "Paused"}],
                    resources=[resource("ip", "web", parameters={"fake": "1"}),
                               resource("top", "web", depends=[guid("ip")])])
        self.done("wait", "--for", "state=paused", "node", "node3")
        self.actions = [action("restart", "pg", "db", True, "node1")]
        agent = self.json("resource", "show", "ip")["type"]
        for line in ("resource set ip --unchecked fake=2", "resource unset ip fake",
                     "resource set ip --common RestartThreshold=1",
                     f"resource create ip --group web --type {agent} --or-update --unchecked a=2",
                     "resource owners off 2", "resource move app --group idle",
                     "resource depend app ip", "resource depend app [ip]",
                     "resource undepend top ip", "resource fail app", "resource cleanup app",
                     "resource maintenance app on", "resource maintenance app off",
                     "group set web Priority=1000 SingleNode=1", "group owners web node2",
                     "node pause node1", "node resume node3", "node evict node2",
                     "cluster maintenance on", "cluster maintenance off",
                     f"registry delete Resources\\{guid('ip')}\\Parameters fake"):
            with self.subTest(line):
                words = line.split()
                self.requests.clear()
                self.assertEqual(self.json(*words, "--dry-run")["actions"], self.actions)
                self.assertIn("would also restart 'pg'", self.refused(1, *words, "--safe"))
                self.assertEqual(self.requests, [])
                self.previews.clear()
                code, _, errors = outcome(*words)
                self.assertEqual(code, 0, errors)
                self.assertIn("warning: this will also restart 'pg'", errors)
                self.assertEqual([{**each, "request": 0} for each in self.previews],
                                 [{**each, "request": 0} for each in self.requests])

    def test_registry_values_that_are_properties(self):
        self.actions = [action("restart", "app", "web", True, "node1")]
        key = f"Resources\\{guid('app')}"
        self.refused(1, "registry", "set", f"{key}\\Parameters", "fake", "2", "--safe")
        self.assertEqual(self.previews.pop()["parameters"], {"fake": "2"})
        self.refused(1, "registry", "set", key, "RestartThreshold", "1", "--type=dword", "--safe")
        self.assertEqual(self.previews.pop()["common"], {"RestartThreshold": "1"})
        self.assertEqual(self.json("registry", "set", key, "Own", "1", "--dry-run")["actions"], [])
        self.assertEqual(self.requests, [])
        self.done("registry", "set", "Shop", "option", "--dry-run")
        self.assertEqual(self.json("registry", "get", "Shop", "option")["value"], "--dry-run")

    def test_a_change_without_a_prediction(self):
        self.actions = None
        self.assertIn("cannot predict", self.refused(1, *"group owners web node2 --safe".split()))
        self.assertEqual(self.requests, [])
        self.assertIn("warning: cannot predict", run("group", "owners", "web", "node2").stderr)
        self.assertEqual(len(self.requests), 1)

    def test_a_drain_without_a_prediction(self):
        self.actions = None
        self.assertIn("cannot predict", self.refused(1, "node", "drain", "node1", "--safe"))
        self.assertEqual(self.requests, [])
        result = run("node", "drain", "node1")
        self.assertEqual((result.returncode, len(self.requests)), (0, 1))
        self.assertIn("warning: cannot predict whether this leaves something stopped", result.stderr)

    def test_only_safe_stops_a_request(self):
        harmful, harmless = [action("stop", "pg", "db", True)], [action("stop", "app", "web", False)]
        for self.actions, options, code, message in (
                (harmful, [], 0, "warning: this will also stop 'pg' of group 'db'"), (harmless, ["--safe"], 0, ""), (None, [], 0, ""),
                (None, ["--safe"], 1, "cannot predict what the request would do"), (None, ["--dry-run"], 1, "cannot predict")):
            self.requests.clear()
            result = run("group", "offline", "web", *options)
            self.assertEqual((result.returncode, len(self.requests), bool(result.stderr)), (code, 1 - code, bool(message)), result.stderr)
            self.assertIn(message, result.stderr)

    def test_cleared_and_kept_failures(self):
        self.reason = "a failure stays"
        self.rest_of_preview = {"cleanups": [{"resource": "off", "node": "node2"}], "warning": self.reason}
        self.assertEqual(outcome("resource", "online", "off", "--dry-run"),
                         (0, "nothing would start, stop or move\nwould clear the failures of 'off' on node2\n",
                          "clusport: resource: warning: a failure stays\n"))
        self.assertEqual(json.loads(run("group", "online", "idle", "--dry-run", "--format", "json").stdout),
                         {"version": 1, "actions": [], "changed": True, **self.rest_of_preview})
        self.report(nodes=[{"id": "2", "name": "node2", "state": "Paused"}])
        self.done("wait", "--for", "state=paused", "node", "node2")
        for line in "resource online off", "group online idle --safe", "resource restart app", "node resume node2":
            code, _, errors = outcome(*line.split())
            self.assertEqual((code, errors), (0, f"clusport: {line.split()[0]}: warning: a failure stays\n"))

    def test_remedies(self):
        self.assertIn("\nfail_counts: node2=2, node3=INFINITY\n", self.do("resource show app"))
        self.assertEqual(self.do("resource cleanup app", "cluster maintenance on", "cluster maintenance off --reason done"),
                         "app cleaned up\nthe cluster is in maintenance\nthe cluster is no longer in maintenance\n")
        self.assertEqual([(r["command"], r.get("on")) for r in self.requests], [("cleanup", None), ("maintenance", True), ("maintenance", False)])
        self.refused(2, "cluster", "maintenance", "yes")


class OneMachine(CommandTest):
    def test_check(self):
        self.do(f"resource online {self.dummy('app')} --wait")
        code, text, _ = outcome("check")
        self.assertEqual(code, 3)
        self.assertIn("there is no other node", text)
        self.assertNotIn("risk", self.do("status", "status --format json", "top -1").lower())
        self.refused(2, "group", "set", self.group, "SingleNode=yes")
        self.do(f"group set {self.group} Priority=1000 SingleNode=1")
        self.assertIn("stays down, as intended", self.done("check"))
        self.assertIn("SingleNode=1", self.done("export", self.group))
        self.do(f"group set {self.group} SingleNode=0")
        self.assertIs(json.loads(run("check", "--format", "json").stdout)["groups"][0]["at_risk"], True)
        self.refused(1, "cluster", "maintenance", "on")

    def test_a_failed_group_fails_the_check(self):
        self.done("resource", "create", "absent", "--group", self.group, "--type", "Generic Application", "CommandLine=/nonexistent",
                  "RestartAction=0")
        self.assertEqual([g["health"] for g in self.json("status", self.group)["groups"]], ["offline"])
        self.done("group", "online", self.group)
        code, text, _ = outcome("check", self.group)
        self.assertEqual((code, f"\nDOWN NOW: {self.group};" in text), (3, True))
        self.done("group", "delete", self.group, "--recursive")

    def test_dry_run(self):
        self.do(f"resource depend {self.dummy('top')} {self.dummy('base')}", "resource online top --wait")
        self.resources.reverse()
        before = self.revision()
        self.assertEqual(sorted((a["action"], a["resource"]) for a in self.json("resource", "offline", "base", "--dry-run")["actions"]),
                         [("stop", "base"), ("stop", "top")])
        self.assertEqual(self.do("resource online base --dry-run"), "nothing would start, stop or move\n")
        self.assertIn("an online resource cannot be deleted", run("resource", "delete", "top", "--dry-run").stderr)
        self.assertIn("needs --recursive", run("group", "delete", self.group, "--dry-run").stderr)
        for line in ("resource set base RestartDelay=1s", "resource unset base RestartDelay",
                     "resource depend top base --or-update", "resource undepend top base",
                     "resource cleanup base", "resource maintenance base on",
                     "resource move base --group 'Cluster Group'", "resource owners base node1",
                     f"resource create new --group {self.group} --type ocf:heartbeat:Dummy",
                     f"group owners {self.group} node1", "node pause node1", "registry set a b c"):
            self.assertEqual(self.do(f"{line} --dry-run"), "nothing would start, stop or move\n")
        for line in "resource depend base top", "node evict node1", "cluster maintenance on":
            self.assertIn("would be refused", self.refused(1, *line.split(), "--dry-run"))
        self.assertIn("did you mean", self.refused(2, "resource", "unset", "top", "a", "--dryrun"))
        self.assertEqual(self.revision(), before)


if __name__ == "__main__":
    main()
