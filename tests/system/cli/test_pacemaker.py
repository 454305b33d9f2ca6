#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The commands that need several nodes or Pacemaker: moves, drains, quorum, clones and networks."""

import json
import os
import re
import time

from commands import USER, CliTest, open_url, outcome, run, run_shell
from harness import LIMIT, main, until
from network import Network
from scripted_adapter import LATER, NODES, PacemakerTest, fate, group, guid, resource

WEB = {"groups": [group("web")], "resources": [resource("page", "web")]}
CLONE = group("dbs", kind="clone", settings={"kind": "clone"})
ERROR_IO_PENDING, ERROR_INVALID_STATE, ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP = 997, 5023, 5896
ERROR_DEPENDENCY_ALREADY_EXISTS = 5003


class Pacemaker(PacemakerTest):
    def get(self, path):
        url = self.spawn("serve", "--listen", "127.0.0.1:0").stdout.readline().strip()
        return open_url(url + path)

    def metrics(self):
        with self.get("metrics") as response:
            return response.read().decode().splitlines()

    def begin_drain(self, *options):
        self.effects["pause"] = lambda _: self.report(nodes=[{**NODES[0], "state": "Paused", "drains_to": ""}])
        drain = self.spawn("node", "pause", "node1", "--drain", "--wait", *options)
        until(lambda: self.requests)
        return drain

    def test_a_drain_waits_until_the_groups_run_elsewhere(self):
        self.start(groups=[group("web"), group("idle", "Offline"), group("far", "Pending", "2")],
                   resources=[resource("page", "web"), resource("stop", "idle", "Offline"), resource("slow", "far", "OnlinePending", "2"),
                              resource("fence", "idle", agent="stonith:fence_dummy")])
        drain = self.begin_drain("--to", "node2")
        self.assertEqual((self.requests[0]["drain"], self.requests[0]["to"]), (True, "2"))
        self.assertEqual(drain.stderr.readline(), "clusport: still running there: page\n")
        self.report_web("Online", "2")
        self.assertEqual((drain.communicate(timeout=LIMIT), drain.returncode), (("node1 drained\n", ""), 0))

    def test_waits_for_many_resources_name_a_few(self):
        disks = [resource(f"d{n:03}", "web", "OnlinePending") for n in range(199)]
        self.start(groups=[group("web", "Pending")],
                   resources=[*disks, resource("last", "web", "Failed")])
        wait = "wait", "--for", "state=online", "group", "web", "--timeout"
        waiter = self.spawn(*wait, f"{LIMIT}s")
        lines = self.refused(124, *wait, "10ms").splitlines()
        self.assertEqual(lines[9:], ["clusport: wait: and 191 more; see `clusport status`"])
        self.assertEqual(outcome(*wait, "10ms", "--format", "json")[2].count("OnlinePending"), 199)
        self.assertEqual(len(set(re.findall(r"\bd\d{3}\b", self.done("status")))), 199)
        self.assertRegex(self.begin_drain().stderr.readline(), r"there: .{46} and 191 more$")
        self.assertRegex(waiter.stderr.readline(),
                         "^clusport: still waiting: resource 'last' failed.{,200}; and 198 more")

    def test_a_drain_counts_the_groups_that_it_has_lost(self):
        def objects(state):
            return {"groups": [group(f"g{n}", state) for n in range(20)],
                    "resources": [resource(f"r{n}", f"g{n}", state) for n in range(20)]}

        self.start(**objects("Online"))
        drain = self.begin_drain()
        self.report(**objects("Failed"))
        errors = drain.communicate(timeout=LIMIT)[1]
        self.assertEqual((errors.count("may still run"), errors.count("runs nowhere")), (8, 8))
        self.assertRegex(errors, "(?s)20 resources have failed there.*20 groups run nowhere")

    def test_a_drain_that_does_not_end_in_time(self):
        self.start(**WEB)
        def leave(_):
            self.report(nodes=[{**NODES[0], "state": "Paused", "drains_to": ""}])
            self.report_web("OnlinePending", "2")
        self.effects["pause"] = leave
        code, _, errors = outcome("node", "pause", "node1", "--drain", "--wait", "--timeout", "10ms", "--format", "json")
        self.assertEqual((code, json.loads(errors)["error"]), (124, "'node1' is not drained in time; not yet running elsewhere: web"))

    def test_a_drained_group_that_runs_nowhere(self):
        self.start(**WEB)
        drain = self.begin_drain()
        self.report_web("Failed", "2", detail="no disk")
        _, errors = drain.communicate(timeout=LIMIT)
        self.assertEqual(drain.returncode, 3)
        self.assertIn("group 'web' has left 'node1' and runs nowhere\nclusport: node: resource 'page' failed: no disk\n", errors)

    def test_a_drain_waits_for_a_stopped_group_that_pacemaker_will_start(self):
        self.start(groups=[group("web"), group("power")], resources=[resource("page", "web"), resource("plug", "power", agent="stonith:fence_dummy")])
        drain = self.begin_drain()
        self.report(groups=[group("power", "Offline")], resources=[resource("plug", "power", "Offline", agent="stonith:fence_dummy")])
        self.report_web("Offline")
        self.assertIn("clusport: not yet running elsewhere: web\n", iter(drain.stderr.readline, ""))
        self.report_web("Online", "2")
        self.assertEqual((drain.communicate(timeout=LIMIT)[0], drain.returncode), ("node1 drained\n", 0))

    def test_a_drain_does_not_wait_for_a_group_that_is_to_stay_stopped(self):
        self.start(**WEB)
        drain = self.begin_drain()
        self.forecast(state="outdated")
        self.report_web("Offline")
        self.assertIn("clusport: not yet running elsewhere: web\n", iter(drain.stderr.readline, ""))
        self.forecast(state="current", stopped_by_design=[group("web")["id"]])
        self.assertIn("group 'web' has left 'node1' and runs nowhere", drain.communicate(timeout=LIMIT)[1])
        self.assertEqual(drain.returncode, 3)

    def test_a_drain_that_ends_with_a_fencing(self):
        self.start(**WEB)
        drain = self.begin_drain()
        self.assertEqual(drain.stderr.readline(), "clusport: still running there: page\n")
        self.report(nodes=[{**NODES[0], "state": "Down"}])
        self.report_web("Online", "2")
        output, errors = drain.communicate(timeout=LIMIT)
        self.assertEqual((drain.returncode, output), (3, ""))
        self.assertIn("'node1' went down during the drain", errors)

    def begin_drain_of_primary(self):
        self.start(groups=[CLONE], resources=[self.replica(1, "Online", True), self.replica(2, "Online")])
        self.forecast(groups=[])
        drain = self.begin_drain()
        self.assertEqual(drain.stderr.readline(), "clusport: still running there: db@n1\n")
        return drain

    def replica(self, node, state, promoted=False):
        return resource(f"db@n{node}", "dbs", state, str(node), instance=True, promotable=True, promoted=promoted)

    def test_a_drain_in_which_a_demotion_fails(self):
        drain = self.begin_drain_of_primary()
        self.report(groups=[{**CLONE, "state": "PartialOnline", "owner": "2"}], resources=[self.replica(1, "Failed"), self.replica(2, "Online", True)])
        output, errors = drain.communicate(timeout=LIMIT)
        self.assertEqual((drain.returncode, output), (3, ""))
        self.assertIn("resource 'db@n1' has failed on 'node1' and may still run there", errors)

    def test_a_drain_after_which_nothing_is_promoted(self):
        drain = self.begin_drain_of_primary()
        self.report(groups=[{**CLONE, "state": "PartialOnline", "owner": "2"}], resources=[self.replica(1, "Offline")])
        self.assertIn("clusport: not yet running elsewhere: dbs\n", iter(drain.stderr.readline, ""))
        self.forecast(groups=[fate("dbs", "", None, outcome="down", summary="no instance of db is promoted")])
        output, errors = drain.communicate(timeout=LIMIT)
        self.assertEqual((drain.returncode, output), (3, ""))
        self.assertIn("group 'dbs' has left 'node1' and runs nowhere", errors)

    def test_which_states_a_drain_waits_for(self):
        self.start(groups=[group("a", "PartialOnline"), group("b", "Pending"), group("c", "Failed")],
                   resources=[resource("on", "a"), resource("up", "b", "OnlinePending"), resource("down", "b", "OfflinePending"),
                              resource("bad", "c", "Failed")])
        self.assertEqual(self.json("node", "pause", "node1", "--drain"), {"done": "paused", "name": "node1", "running": ["on", "up", "down"]})
        self.requests.clear()
        drain = self.begin_drain("--format", "json")
        self.report(groups=[group("a", "Offline", "2"), group("b", "Offline", "2")],
                    resources=[resource("on", "a", "Offline", "2", detail="no room"), resource("down", "b", "Offline", "2", wanted=False),
                               resource("up", "b", "Offline", "2", detail="last failure at noon")])
        self.forecast(groups=[fate(name, "", None, outcome="down") for name in "ab"])
        errors = [line["error"] for line in self.parse(drain.communicate(timeout=LIMIT)[1]) if "error" in line]
        self.assertEqual((drain.returncode, errors), (3, ["group 'a' has left 'node1' and runs nowhere", "resource 'on' is Offline: no room",
                                                          "group 'b' has left 'node1' and runs nowhere"]))

    def test_a_failed_earlier_group_ends_no_wait(self):
        """Pacemaker starts the later group all the same."""
        self.start(groups=[group("base", "Failed"), group("web", "Offline")],
                   resources=[resource("db", "base", "Failed"), resource("page", "web", "Offline")])
        self.done("group", "depend", "web", "base")
        self.refused(124, "group", "online", "web", "--wait", "--timeout", "2s")

    def test_results_of_waits(self):
        self.start(**WEB)
        self.effects["offline"] = lambda _: self.report_web("OfflinePending", "1", detail="it saves its data")
        self.assertIn("resource 'page' is OfflinePending: it saves its data\n", self.refused(124, "group", "offline", "web", "--wait", "--timeout", "10ms"))
        self.effects["offline"] = lambda _: self.report_web("Offline", "1", detail="ended 2 programs")
        self.assertEqual(outcome("group", "offline", "web", "--wait"),
                         (0, "web Offline\n", "clusport: group: resource 'page' is Offline: ended 2 programs\n"))
        self.assertEqual(self.json("wait", "--for", "offline", "group", "web"), {"type": "group", "name": "web", "state": "Offline"})
        self.effects["online"] = lambda _: self.report_web("Failed", "1", detail="no disk", restarts=True)
        self.assertEqual(outcome("group", "online", "web", "--wait", "--timeout", "10ms"),
                         (124, "", "clusport: group: group 'web': not Online in time\nclusport: group: resource 'page' failed: no disk\n"))
        self.effects["online"] = lambda _: self.report(groups=[group("web", "Failed")], resources=[resource("page", "web", "Offline")])
        self.assertEqual(outcome("group", "online", "web", "--wait"), (3, "", "clusport: group: group 'web' failed\n"))
        self.effects["online"] = self.effects["move"] = lambda request: self.report_web("Online", "2")
        self.requests.clear()
        self.done("group", "online", "web", "--node", "node2", "--wait")
        self.assertEqual(self.requests[0].get("node"), "2")
        self.effects = {"restart": lambda _: self.report_web("OnlinePending", "2")}
        self.assertEqual(outcome("resource", "restart", "page", "--timeout", "10ms")[0], 124)

    def test_requests_that_others_overtake(self):
        self.start(groups=[group("far", "Online", "3"), {**CLONE, "state": "Offline"}], resources=[resource("away", "far", node="3")])
        cases = {"group move far --node node2": (3, "has moved it to 'node3'"), "group online far --node node2": (3, "has moved it to 'node3'"),
                 "group online dbs --timeout 2500ms": (124, "not Online in time")}
        self.report(resources=[resource("db@node1", "dbs", "Offline", "", wanted=False, instance=True)])
        self.done("wait", "--for", "exists", "resource", "db@node1")
        for waiter, (code, text) in [(self.spawn(*line.split(), "--wait"), result) for line, result in cases.items()]:
            self.assertIn(text, waiter.communicate(timeout=LIMIT)[1])
            self.assertEqual(waiter.returncode, code, text)

    def test_a_resume_overtakes_a_drain(self):
        self.start(**WEB)
        drain = self.begin_drain()
        self.await_port(drain)
        self.report(nodes=[NODES[0]])
        self.assertIn("overtaken by a later request to resume it", drain.communicate(timeout=LIMIT)[1])
        self.assertEqual(drain.returncode, 3)

    def test_refusals_of_pacemaker(self):
        self.start(groups=[group("web"), group("pods", kind="bundle", settings={"kind": "bundle"})], resources=WEB["resources"])
        self.assertIn("pcs resource delete 'pods'", self.refused(1, "group", "delete", "pods", "--recursive"))
        for command in "prefer", "exclude", "offline", "delete":
            self.effects[command] = lambda _: 50
        for line, said in {"group owners web node2": "cannot set the owners of 'web'", "resource owners page node1": "cannot set the possible",
                           "group delete web --recursive": "cannot take group 'web' offline"}.items():
            self.assertIn(said, self.refused(1, *line.split()))
        self.assertEqual([request["command"] for request in self.requests], ["prefer", "exclude", "offline"])
        self.effects["offline"] = lambda _: self.report_web("Offline", "1")
        self.assertRegex(self.refused(1, "group", "delete", "web", "--recursive"), r"cannot delete all resources.*\(error 50\)")
        self.effects["delete"] = lambda _: self.report(gone=[guid("web"), guid("page")])
        self.assertEqual(outcome("group", "delete", "web", "--recursive"), (0, "web deleted\n", ""))

    def begin_deletion_beside_a_late_start(self):
        """The start of "gate" shows only when its dependent is deleted. Returns when the command waits."""
        def delete(request):
            if request["object"] == guid("page"):
                self.report(gone=[request["object"]], groups=[group("web", "Pending", wanted=False)],
                            resources=[resource("gate", "web", "OnlinePending", wanted=False)])
            else:
                self.report(gone=[request["object"]])

        self.effects["delete"] = delete
        self.start(groups=[group("web", "Offline", wanted=False), group("keep", "Offline", wanted=False)],
                   resources=[resource("gate", "web", "Offline", wanted=False),
                              resource("page", "web", "Offline", wanted=False, depends=[guid("gate")]),
                              resource("rest", "web", "Offline", wanted=False)])
        deletion = self.spawn("group", "delete", "web", "--recursive")
        self.assertRegex(deletion.stderr.readline(), "still waiting: .*'gate'")
        return deletion

    def test_a_deletion_outlasts_a_late_start(self):
        deletion = self.begin_deletion_beside_a_late_start()
        self.report(groups=[group("web", "Offline", wanted=False)],
                    resources=[resource("gate", "web", "Offline", wanted=False)])
        self.assertEqual((deletion.communicate(timeout=LIMIT)[0], deletion.returncode), ("web deleted\n", 0))
        self.assertEqual([request["object"] for request in self.requests if request["command"] == "delete"],
                         [guid(name) for name in ("page", "gate", "rest", "web")])

    def test_a_deletion_spares_what_has_left_the_group(self):
        deletion = self.begin_deletion_beside_a_late_start()
        self.report(groups=[group("web", "Offline", wanted=False)],
                    resources=[resource("gate", "keep", "Offline", wanted=False)])
        self.assertEqual((deletion.communicate(timeout=LIMIT)[0], deletion.returncode), ("web deleted\n", 0))
        self.assertEqual(json.loads(self.done("group", "show", "keep", "--format", "json"))["resources"], ["gate"])

    def test_a_start_overtakes_a_deletion(self):
        deletion = self.begin_deletion_beside_a_late_start()
        self.report(groups=[group("web", "PartialOnline")], resources=[resource("gate", "web")])
        self.assertIn("overtaken by a later request to bring it online", deletion.communicate(timeout=LIMIT)[1])
        self.assertEqual(deletion.returncode, 3)
        self.assertEqual(json.loads(self.done("group", "show", "web", "--format", "json"))["resources"], ["gate", "rest"])

    def test_owners_and_an_export(self):
        """A resource always has a possible owner, and an export keeps an unusual value."""
        self.start(groups=[group("web", common={"Priority": "4000"})], resources=[resource("page", "web", "Offline", excluded=["2", "3"])])
        code, script, notes = outcome("export", "web")
        self.assertEqual((code, "'Priority=4000'" in script, notes), (0, True, ""))
        self.effects["allow"] = lambda _: self.report_web("Offline", "1", excluded=["3"])
        self.done("resource", "owners", "page", "node2")
        self.assertEqual([(request["command"], request["node"]) for request in self.requests], [("allow", "2"), ("exclude", "1")])

    def test_an_alternative_is_removed_by_a_new_choice(self):
        a, b, c, d = map(guid, "abcd")
        self.start(groups=[group("web")], resources=[*(resource(name, "web") for name in "abcd"),
                                                     resource("page", "web", depends=[[a, b, c], d])])
        for provider in "acd":
            self.done("resource", "undepend", "page", provider)
        self.assertEqual([(request["command"], request["on"]) for request in self.requests],
                         [("depend-only", [[b, c], d]), ("depend-only", [[a, b], d]), ("undepend", d)])

    def test_an_export_runs_again(self):
        page = resource("page", "web", parameters={"fake": "a"}, depends=[guid("disk")], common={"RestartThreshold": "3", "RestartDelay": "7"})
        self.start(groups=[group("web"), CLONE], resources=[resource("disk", "web"), page])
        script = self.done("export", "web")
        self.assertNotIn("RestartThreshold", script)
        self.effects["depend"] = lambda _: ERROR_DEPENDENCY_ALREADY_EXISTS
        run_shell(input=script.replace("fake=a", "fake=b"), check=True)
        self.assertEqual([request["parameters"] for request in self.requests if request.get("parameters")], [{"fake": "b"}])
        self.assertNotIn("create", " ".join(request["command"] for request in self.requests))
        self.assertIn("exists as a clone", self.refused(1, "group", "create", "dbs", "--or-update"))

    def test_origins_of_events(self):
        self.start(**WEB)
        since = str(self.revision())

        def report(state, reason, **more):
            self.report(resources=[resource("page", "web", state)], reason=reason, **more)
        adapter = {"node": "node1", "program": "clusport"}
        self.effects["offline"] = lambda _: report("Offline", "request", actor=adapter)
        self.done("resource", "offline", "page")
        report("OnlinePending", "request", actor=adapter)  # no client waits for it
        report("Online", "admin", actor={"node": "node2", "program": "cibadmin"})
        report("Offline", "failover")
        self.assertEqual(re.findall(r"\((.*)\)", self.done("watch", "--since", since, "--filter", "resource.state", "--count", "4")),
                         [f"request by {USER}", "request by clusport", "admin by cibadmin", "failover"])

    def test_the_status_begins_with_the_problems(self):
        self.start(nodes=[*NODES[:2], {**NODES[2], "state": "Down"}], groups=[group("web"), group("odd", "Failed")],
                   resources=[resource("page", "web", detail="promoted"), resource("weak", "web", degraded=True, detail="slow"),
                              resource("idle", "web", "Offline", wanted=False, detail="ended 2 programs"),
                              resource("late", "web", "Offline", detail="no room"), resource("bad", "web", "Failed", detail="no disk")])
        self.forecast()
        self.assertEqual(self.done("status").split("at revision")[0].splitlines(), [
            "Cluster prod: 1 failed, 2 offline, 2 online", "critical: web is DOWN: bad has failed", "  resource 'bad' is Failed: no disk",
            "  resource 'weak' is Online: slow", "  resource 'late' is Offline: no room", "critical: odd is DOWN: nothing is starting it",
            "warning: node3 is down"])
        self.report(resources=[resource("last", "web", "Offline", detail="no turn")])  # a problem names only three
        text = until(lambda: "\nlast " in (text := self.done("status")) and text)
        self.assertEqual([text.count(note) for note in ("no disk", "slow", "no room", "no turn", "promoted", "ended 2 programs", "see above")],
                         [1, 1, 1, 1, 1, 1, 3], text)
        self.assertRegex(text, r"\nbad +Failed .* see above\n")
        self.assertIn("no disk", [row["detail"] for row in self.json("status")["resources"]])
        self.report(groups=[group(f"g{i}", "Failed") for i in range(9)])
        self.assertIn("\nand 2 more\nat revision", until(lambda: "g8" in (text := self.done("status")) and text))

    def test_the_status_tells_an_error_once(self):
        self.start(**WEB)
        for node in "12":
            failure = f"start on node{node} failed: no disk; really none"
            self.report_web("Failed", node, detail=f"failed too often on node{node}; {failure}", failure=failure, failure_time=int(time.time()))
        until(lambda: self.json("history")["incidents"])
        text = until(lambda: "often on node2" in (text := self.done("status")) and text)
        self.assertEqual(text.count("no disk; really none"), 1, text)
        self.assertIn("start on node1 failed with the error in the first line\n", text)
        self.assertIn("  resource 'page' is Failed: failed too often on node2\n", text)

    def test_a_finished_live_migration_is_no_outage(self):
        self.start(**WEB)
        self.report(groups=[group("web", "Pending")],
                    resources=[resource("page", "web", "OnlinePending", migrating=True)])
        until(lambda: re.search(r"migrating live for (0\.[2-9]|[1-9][.\d]*) s", outcome("why", "web")[1]))
        self.report(groups=[group("web", owner="2")], resources=[resource("page", "web", node="2")],
                    operations=[{"id": 1, "kind": "start", "resource": guid("page"), "node": "2",
                                 "ago_ms": 0, "duration_ms": 1, "migration": True}])
        why = until(lambda: "migrated" in (text := self.done("why", "web")) and text)
        self.assertRegex(why, r"(?s)web, migrated live: node1 → node2 .*, migrated live in \d.*"
                              r"live migration of page\n.*page was migrated to node2")
        self.assertNotRegex(why, "down|waited")
        self.assertRegex(self.done("history"), r"(?s)node1 → node2 +no \(took \d.*, 0 s down")
        incident, = json.loads(self.done("history", "--format", "json"))["incidents"]
        self.assertIs(incident["migrated"], True)
        self.assertGreaterEqual(incident["max_downtime_ms"], incident["duration_ms"])

    def test_a_live_migration_is_no_outage(self):
        def report(**members):
            self.report(groups=[group("web", "Pending")], resources=[resource("page", "web", "OnlinePending", **members)])

        self.start(**WEB)
        report(migrating=True, detail="migrating live to node2")
        status = until(lambda: "migrating" in (text := self.done("status")) and text)
        self.assertEqual(status.splitlines()[0], "Cluster prod: 1 migrating")
        until(lambda: self.json("history")["incidents"])
        why = self.done("why", "web")
        self.assertRegex(why, r"web, migrating .*\n.*\n.*migrating live for ")
        self.assertNotRegex(status + why + self.done("top", "-1"), "DOWN|down for|starting|ONGOING")
        self.assertIn('clusport_group_health{group="web",health="whole"} 1', self.metrics())
        report(migrating=False)  # the target is lost
        until(lambda: "web is DOWN" in self.done("status"))

    def test_failures_and_restarts_are_counted(self):
        self.start(**WEB)
        serve = self.spawn("serve", "--listen", "127.0.0.1:0")
        url = serve.stdout.readline().strip()
        self.await_port(serve)

        def counters(events):
            def read():
                with open_url(url + "metrics") as response:
                    return response.read().decode()

            until(lambda: f'clusport_events_total{{kind="resource.state"}} {events}\n' in read())
            text = read()
            self.assertNotIn("clusport_resource_last_check_timestamp_seconds{", text)
            return [int(re.search(rf'_{name}_total{{resource="page",group="web"}} (\d+)', text)[1]) for name in ("failures", "restarts")]

        for state, detail in ("Failed", "a"), ("Failed", "b"), ("Offline", ""):
            self.report_web(state, "1", detail=detail)
        self.assertEqual(counters(2), [1, 0])
        self.report_web("OnlinePending", "1")
        self.assertEqual(counters(3), [1, 1])
        for state in "Online", "Failed":
            self.report_web(state, "1")
        self.assertEqual(counters(5), [2, 1])
        self.report(gone=[guid("page")])
        self.report_web("Offline", "1")
        self.report_web("Online", "1")
        self.assertEqual(counters(6), [0, 0])

    def test_nodes(self):
        self.start(**WEB)
        self.assertEqual(outcome("node", "pause", "node1", "--drain"), (0, "node1 paused\n", "clusport: still running there: page\n"))
        self.assertEqual(outcome("node", "pause", "node2", "--drain"), (0, "node2 paused\n", ""))
        self.assertEqual(outcome("node", "pause", "node2", "--drain", "--wait"), (0, "node2 drained\n", ""))
        self.assertEqual(self.done("node", "pause", "node3"), "node3 paused\n")
        self.assertEqual([(r["node"], r["drain"]) for r in self.requests], [("1", True), ("2", True), ("2", True), ("3", False)])
        self.assertIn("cannot open node 'node9'", self.refused(1, "node", "pause", "node1", "--drain", "--to", "node9"))
        self.assertIn("not 'node1' itself", self.refused(2, "node", "pause", "node1", "--drain", "--to", "node1"))
        self.assertEqual(len(self.requests), 4)
        self.assertEqual(outcome("node", "evict", "node3"), (0, "node3 evicted\n", ""))
        self.effects["evict"] = self.effects["pause"] = lambda _: ERROR_INVALID_STATE
        self.assertIn("cannot evict 'node3'", self.refused(1, "node", "evict", "node3"))
        for options in (), ("--drain",):
            self.assertIn("cannot pause 'node3'", self.refused(1, "node", "pause", "node3", *options))
        self.effects["evict"] = lambda _: 54321  # a later release may have codes without a text here
        self.assertIn("error 54321", self.refused(1, "node", "evict", "node3"))
        self.effects["evict"] = lambda _: ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP
        code, text, errors = outcome("node", "evict", "node3")
        self.assertEqual((code, text), (0, "node3 evicted\n"))
        self.assertIn("was not cleaned up", errors)

    def test_short_forms_of_move_and_drain(self):
        self.start(**WEB)
        self.assertIn("cannot open node 'node9'", self.refused(1, "group", "move", "web", "node9"))
        for line in "move web node2 node3", "move web node3 --node node2", "offline web node3":
            self.assertIn("'node3'", self.refused(2, "group", *line.split()))
        self.do("group move web node2 --dry-run", "node drain node1 --dry-run")
        self.assertEqual(self.requests, [])
        self.effects["move"] = lambda _: self.report_web("Online", "2")
        self.do("group move web node2 --wait", "node drain node2 --to node3")
        move, drain = self.requests
        self.assertEqual((move["command"], move["node"]), ("move", "2"))
        self.assertEqual((drain["node"], drain["drain"], drain["to"]), ("2", True, "3"))
        self.assertIn("itself", self.refused(2, "node", "drain", "node2", "--to", "NODE2"))

    def test_a_move_to_the_owner_is_not_called_one(self):
        self.start(**WEB)
        self.effects["move"] = lambda _: self.report_web("Online", "2")
        for said in "web moved\n", "web is on node2, as before\n":
            self.assertEqual(self.done("group", "move", "web", "node2", "--wait"), said)

    def test_moves_and_owners(self):
        self.start(**WEB)
        self.effects["move"] = lambda _: self.report_web("Online", "2")
        self.assertEqual(outcome("group", "move", "web", "--node", "node2", "--wait"), (0, "web moved\n", ""))
        self.assertIn("cannot open node 'node9'", self.refused(1, "group", "move", "web", "--node", "node9"))
        self.assertEqual(self.done("group", "owners", "web", "node3", "node1"), "web prefers node3, node1\n")
        self.assertEqual(self.done("resource", "owners", "page", "NODE1", "node2"), "page can run on NODE1, node2\n")
        self.assertEqual([(r["command"], r.get("node") or r["nodes"][:2]) for r in self.requests],
                         [("move", "2"), ("prefer", ["3", "1"]), ("exclude", "3")])
        self.effects["move"] = lambda _: self.report_web("Failed", "3", detail="no disk")
        self.assertEqual(outcome("group", "move", "web", "--wait"), (3, "", "clusport: group: resource 'page' failed: no disk\n"))
        self.effects["move"] = lambda _: self.report_web("Failed", "2", "PartialOnline", detail="no disk")
        self.assertEqual(outcome("group", "move", "web", "--wait"), (0, "web moved\n", "clusport: group: resource 'page' failed: no disk\n"))
        self.assertEqual(outcome("group", "move", "web"), (0, "web moved\n", ""))
        self.effects["move"] = self.effects["pause"] = lambda _: ERROR_IO_PENDING
        self.assertEqual(self.done("group", "move", "web") + self.done("node", "pause", "node3", "--drain"), "web is moving\nnode3 paused\n")

    def test_moves_that_outlast_the_call(self):
        """Only the move of "idle" does not begin. That of "slow" is stopping it, and the others wait for a busy Pacemaker."""
        names = "web", "db", "mail", "idle", "slow"
        self.start(groups=[group(name, "Pending" if name == "slow" else "Online") for name in names],
                   resources=[resource(name[0], name, "OfflinePending" if name == "slow" else "Online") for name in names])
        self.effects["move"] = lambda request: LATER if request["group"] == guid("idle") else self.begin_slowly(request)
        cases = {"move web node2": (0, "web is moving"), "move web --format json": (0, '"pending"'),
                 "move web node3 --wait": (124, "has not finished in time"), "move idle node2": (1, "did not answer in time"),
                 "move idle node2 --wait": (124, "has not finished in time"), "online db --node node2": (0, "db is going online"),
                 "online mail --node node2 --wait": (124, "has not finished in time"),
                 "online slow --node node2 --wait --timeout 3s": (124, "not Online in time")}
        environment = dict(os.environ, CLUSPORT_CALL_TIMEOUT="4")
        for command, (code, text) in [(self.spawn("group", *line.split(), env=environment), result) for line, result in cases.items()]:
            self.assertIn(text, "".join(command.communicate(timeout=LIMIT)), command.args)
            self.assertEqual(command.returncode, code, command.args)
        self.assertEqual([r["command"] for r in self.requests].count("online"), 3)
        for request in self.requests:  # the service survives answers for which no caller waits
            self.send(report="answer", request=request["request"], code=0, reason="")
        self.done("cluster", "maintenance", "off")

    def test_a_request_is_repeated_while_the_resource_is_pending(self):
        self.start(**WEB)
        self.effects["online"] = lambda _: self.report_web("Online", "1") if len(self.requests) > 3 else ERROR_INVALID_STATE
        for state, code, count in ("OnlinePending", 0, 4), ("OfflinePending", 0, 4), ("Offline", 1, 2):
            self.requests.clear()
            self.report_web(state, "1")
            self.done("wait", "--for", state, "resource", "page")
            self.assertEqual((outcome("resource", "online", "page", "--wait")[0], len(self.requests)), (code, count), state)

    def test_what_pacemakers_tools_have_configured(self):
        self.start(groups=[group("web", settings={"priority": "5", "id": "web"}), CLONE],
                   resources=[resource("page", "web", settings={"target-role": "Started"}),
                              resource("db@node2", "dbs", node="2", instance=True, promoted=True, detail="promoted"),
                              resource("db@node3", "dbs", node="3", instance=True, detail="promoted soon")],
                   settings={"maintenance-mode": "true"}, detail="fencing is off")
        self.assertIn("pcs resource delete 'dbs'", self.refused(1, "group", "delete", "dbs", "--recursive"))
        self.assertEqual(self.requests, [])
        self.done("group", "depend", "web", "dbs")
        code, script, notes = outcome("export")
        self.assertEqual((code, notes.replace("clusport: export: left out", "").splitlines()),
                         (0, [": 'dbs' was configured by Pacemaker's tools; see cibadmin --query", " of 'web': Pacemaker.priority=5",
                              " of 'page': Pacemaker.target-role=Started", " of 'web': it starts after 'dbs'"]))
        self.assertNotRegex(script, "dbs|Pacemaker|unchecked")
        self.refused(1, "export", "dbs")
        self.assertIs(self.json("status")["maintenance"], True)
        self.assertIn("\nwarning: fencing is off\n", self.done("status"))
        self.assertIn("\nwarning: fencing is off\n", self.done("top", "-1"))
        metrics = self.metrics()
        self.assertEqual([line for line in metrics if line.startswith("clusport_resource_promoted")],
                         ['clusport_resource_promoted{resource="db@node2",group="dbs",node="node2"} 1'])
        self.assertLessEqual({"clusport_maintenance 1", "clusport_quorate 1", "clusport_stale 0"}, set(metrics))

    def test_no_text_of_the_cluster_controls_the_terminal(self):
        """Names cannot have ASCII's control characters, but those that change the direction of the text."""
        evil, odd = "<\x1b[2J\x9b\r\n>", "\u202e"
        shown, web, page = r"<\u001b[2J\u009b\u000d\u000a>", "w" + odd, "p" + odd
        self.start(cluster="c" + odd, detail="cluster" + evil, nodes=[*NODES[:2], {**NODES[2], "name": "n" + odd, "state": "Down", "detail": "node" + evil}],
                   groups=[group(web, "Failed", detail="group" + evil)],
                   resources=[resource(page, web, "Failed", detail="resource" + evil, settings={"key" + odd: evil})])
        self.done("cluster", "set", "WatchResources=" + page)
        status = self.done("status")
        for part in (r"Cluster c\u202e: 1 failed", f"\nwarning: cluster{shown}\n", "these resources: p\\u202e\n", f"  node{shown}\n", f"  group{shown}\n",
                     f": resource{shown}\n"):
            self.assertIn(part, status)
        for command, code in ((("status",), 0), (("top", "-1"), 0), (("watch", "--since", "0", "--timeout", "0"), 124), (("export",), 0),
                              (("resource", "show", page), 0), (("group", "owners", web, "n" + odd), 0), (("group", "move", web, "--wait"), 3)):
            for form in ("text", "json") if command[0] in ("status", "watch", "resource") else ("text",):
                result, *texts = outcome(*command, "--format", form)
                self.assertEqual(result, code, texts)
                self.assertRegex("".join(texts), r"\\u202e|\\342\\200\\256", command)
                self.assertNotRegex("".join(texts), "[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]|\n>", command)

    def test_without_quorum(self):
        self.start(**WEB)
        self.assertNotIn("?", self.done("status"))
        with self.get("api/v1/events") as stream:
            self.send(report="quorum", quorate=False)
            until(lambda: stream.readline() == b"event: quorum-lost\n")
        until(lambda: self.json("status")["quorate"] is False)
        self.assertIs(self.json("status")["stale"], True)
        self.assertRegex(self.done("status"), r"^Cluster prod: 1 online \(last known\); WITHOUT QUORUM.*\n"
                                              r"critical: this node has no quorum.*\n  since .*\nat revision \d+\n"
                                              r"States with a '\?' .*\naway: Corosync(?s:.*)\nnode1  Up\?\n(?s:.*)\npage +Online\? ")
        self.assertRegex(self.done("top", "-1"), r"^cluster prod: WITHOUT QUORUM(?s:.*)\n  page +Online\? ")
        metrics = self.metrics()
        self.assertLessEqual({"clusport_up 1", "clusport_quorate 0", "clusport_stale 1", "clusport_maintenance 0"}, set(metrics))
        self.assertFalse([line for line in metrics if "_state" in line and not line.startswith("#") and "kind=" not in line])
        wait = "wait", "--for", "state=online", "group", "web"
        self.assertIn("this node has no quorum", self.refused(124, *wait, "--timeout", "10ms"))
        waiter = self.spawn(*wait)
        self.await_port(waiter)
        self.send(report="quorum", quorate=True)
        self.assertEqual(waiter.wait(LIMIT), 0)

    def test_leader_that_is_cut_off_keeps_the_last_states(self):
        self.start(**WEB)
        since = str(self.json("status")["revision"])
        self.report(quorate=False, cut_off=True)
        self.send(report="state", groups=[group("web", "Offline")],
                  resources=[resource("page", "web", "Offline")])
        self.first["resources"] = [resource("page", "web", "Failed")]
        self.report()
        event = self.json("watch", "--since", since, "--filter", "resource.state", "--count", "1")
        self.assertEqual((event["old"], event["new"]), ("Online", "Failed"))

    def test_networks(self):
        self.start(networks=[{"id": guid("net"), "name": "lan", "state": "Partitioned", "subnet": "10.0.0.0/24"}],
                   interfaces=[{"id": guid("if"), "name": "eth", "network": guid("net"), "node": "1", "address": "10.0.0.1",
                                "state": "Unreachable"}], **WEB)
        self.forecast()
        self.assertEqual(self.done("network", "list"), "KIND       NAME  STATE\nnetwork    lan   Partitioned\ninterface  eth   Unreachable\n")
        self.assertIn("; 'lan' is a network: see `clusport network show ", self.refused(1, "node", "show", "lan"))
        network, interface = self.json("network", "show", "LAN"), self.json("network", "show", "eth")
        self.assertEqual((network["name"], network["id"], network["common"]["IPv4PrefixLengths"]), ("lan", guid("net"), ["24"]))
        self.assertEqual((interface["kind"], interface["common"]["Address"]), ("interface", "10.0.0.1"))
        self.assertEqual((network["common"]["Description"], interface["common"]["Description"]), ("", ""))
        self.assertEqual([row["name"] for row in self.json("status", "lan")["networks"]], ["lan"])
        self.assertEqual(self.done("status", "lan").split("\n\n")[1:], ["INTERFACE  STATE        NETWORK\neth        Unreachable  lan\n"])
        self.assertEqual(self.json("status")["networks"][0]["state"], "Partitioned")
        self.assertEqual([row["name"] for rows in self.json("status", "NODE1").values() if isinstance(rows, list) for row in rows],
                         ["node1", "web", "page"])

    def test_a_lost_node(self):
        self.start(**WEB)
        since = str(self.revision())
        self.report(nodes=[{**NODES[2], "state": "Down", "detail": "not yet fenced"}])
        self.done("wait", "--for", "state=down", "node", "node3")
        until(lambda: self.done("top", "-1").splitlines()[1] == "warning: node3 was lost")
        self.assertIn("\nNODE   STATE  NOTE\nnode3  Down   not yet fenced\n", self.done("status", "node3"))
        self.report(groups=[group("a", "Failed", detail="no node"), group("b", "PartialOnline")],
                    resources=[resource("one", "b", "Failed"), resource("two", "b")])
        self.done("wait", "--for", "exists", "resource", "two")
        lines = self.done("top", "-1").splitlines()
        self.assertEqual(lines[1:3], ["critical: b is DOWN: one has failed", "critical: a is DOWN: no node"])
        self.assertEqual([line.split()[0] for line in lines[10:17]], "a no b one two web page".split())
        self.assertIn("\nGROUP  STATE   OWNER  NOTE\na      Failed  node1  see above\n", self.done("status", "a"))
        for state in "Joining", "Up":
            self.report(nodes=[{**NODES[2], "state": state}])
            self.done("wait", "--for", state, "node", "node3")
        alerts = run("watch", "--since", since, "--filter", "node.state", "--count", "3", "--exec",
                     'echo "$CRM_alert_kind $CRM_alert_node $CRM_alert_nodeid $CRM_alert_desc"').stdout
        self.assertEqual(alerts.splitlines(), ["node node3 3 lost", "   ", "node node3 3 member"])


class Absent(CliTest):
    """One of three nodes runs."""

    def setUp(self):
        service = self.new_service()
        self.addCleanup(Network(service.folder, 3).close)
        service.variables.update(TEST_NETWORK=service.folder, TEST_NODE="1", TEST_NODES="3")
        service.use_adapter("replicated_adapter", "net-group.so")
        service.start()
        self.addCleanup(service.stop)

    def test_status_and_recovery(self):
        until(lambda: "node2 and node3" in self.json("status")["journals"]["away"])
        journals = self.json("status")["journals"]
        self.assertEqual("{away_cause}; {away_remedy}".format(**journals), journals["away"])
        self.assertRegex(self.done("status"), r"\naway: .*node2 and node3.*\n\nJOURNAL +STATE +BEHIND\n(?s:.*)node3 +absent")
        code, loss, errors = outcome("recover")
        self.assertEqual((code, errors), (1, "clusport: recover: nothing was done; add --yes to proceed\n"))
        code, text, _ = outcome("recover", "--format", "json")
        self.assertEqual((code, json.loads(text)), (1, {"done": False, "loss": loss[:-1]}))
        self.assertIn("nothing was done: ", self.refused(1, "recover", "--join", "--yes"))
        self.assertIs(self.json("recover", "--yes")["done"], True)
        until(lambda: run("registry", "create", "alone").returncode == 0)
        self.assertNotIn("away:", self.done("status"))


if __name__ == "__main__":
    main()
