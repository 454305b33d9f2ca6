#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What clusport-notify decides to send, and when it tries to deliver it. The cluster and the clock are made up."""

import ast
import datetime
import glob
import itertools
import sys
import tempfile
import unittest
import zlib

from files import read
from harness import SOURCE, main

sys.dont_write_bytecode = True
sys.path.insert(0, f"{SOURCE}/src/notify")
from clusport_notify import channels, settings, stored, text
from clusport_notify.decide import Told, decide
from clusport_notify.flapping import Message, Series
from clusport_notify.lookout import Lookout, Sight
from clusport_notify.outbox import Letter, Outbox, Result
from clusport_notify.pacemaker import parse_view
from clusport_notify.problems import Check

QUIET = 600
START = 1.8e9


def timestamp(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.000Z")


class Cluster(unittest.TestCase):
    """What was told goes through its stored form at each check, as if another node took over each time."""

    def setUp(self):
        self.now, self.told, self.context, self.texts = START, Told(), {}, []
        self.nodes = {name: {"name": name, "state": "Up", "detail": ""} for name in ("node1", "node2", "node3")}
        self.groups, self.failed, self.history = {}, {}, {"incidents": [], "outages": []}
        self.forecast, self.has_history = "current", True
        self.set("web", "whole")

    def set(self, name, health, **more):
        self.groups[name] = {"name": name, "id": name, "state": "Online" if health == "whole" else "Pending", "health": health,
                             "detail": "", "at_risk": False, **more}

    def record(self, kind, **facts):
        number = len(self.history[kind]) + 1
        self.history[kind].append({"id": number, "cause_id": number, "began": timestamp(self.now), "ended": None, "planned": False, "count": 1,
                                   "downtime_ms": 2000, "outcome": "ongoing", "failed": [], "was_fenced": False,
                                   "began_unseen": False, **facts})
        return self.history[kind][-1]

    def begin(self, name, **facts):
        self.set(name, "down")
        return self.record("incidents", **{"group": name, "group_id": name, "cause": "resource-failed", "summary": "app failed", **facts})

    def lose(self, node, *groups, **facts):
        self.nodes[node]["state"] = "Down"
        facts = {"cause": "node-lost", "summary": f"{node} was lost", **facts}
        incidents = [self.begin(name, **facts) for name in groups]
        return self.record("outages", node=node, affected=[each["id"] for each in incidents], **facts), incidents

    def end(self, *records, **facts):
        for record in records:
            record.update({"ended": timestamp(self.now), "outcome": "moved", **facts})
            if "node" in record:
                self.nodes[record["node"]]["state"] = "Up"
            else:
                self.set(record["group"], "whole")

    def wait(self, seconds):
        """Returns the subjects of the messages in that time."""
        sent, end = [], self.now + seconds
        while self.now < end:
            status = {"cluster": "prod", "nodes": list(self.nodes.values()), "groups": list(self.groups.values()),
                      **({"forecast": {"state": self.forecast}} if self.forecast else {}),
                      "resources": [{"name": name, "group": group, "state": "Failed", "detail": ""} for name, group in self.failed.items()]}
            told, messages = decide(self.told, Check(self.now, status, self.history if self.has_history else None, QUIET, **self.context))
            self.told = stored.decode(stored.encode(stored.Stored(told, [], 0, 0))).told
            self.texts += ["\n".join(each.lines) for each in messages]
            sent += [each.lines[0].removeprefix("Cluster prod: ") for each in messages]
            self.now = min(self.now + (60 if told.is_settled() else 1), end)
        return sent

    def assert_silent(self, seconds=3 * QUIET):
        self.assertEqual(self.wait(seconds), [])


class Failures(Cluster):
    def test_a_failover_has_two_messages_and_the_node_one_more(self):
        outage, incidents = self.lose("node3", "web", "db")
        self.assertEqual(self.wait(9), ["incidents of 2 groups began: node3 was lost"])
        self.assertRegex(self.texts[0], r"\nnode3 \(node\): .*\nweb \(incident 1\): .*\ndb \(incident 2\)")
        self.end(*incidents)
        self.set("web", "whole", at_risk=True, risk="no other node")
        self.assertEqual(self.wait(3 * QUIET), ["incidents of 2 groups ended after up to 2.0 s of downtime: node3 was lost"])
        self.assertIn("node3 (node): still down", self.texts[1])
        self.end(outage, outcome="recovered")
        self.set("web", "whole")
        self.assertEqual(self.wait(3 * QUIET), ["node3 is no longer down: down for 2.0 s, recovered"])
        self.assertEqual(self.told.entries, {})

    def test_the_return_of_a_node_has_its_account(self):
        for account, addition in ("cut-off", "; node2 was lost: it was cut off"), ("awaited", ""):
            self.setUp()
            outage, _ = self.lose("node2")
            self.assertEqual(self.wait(9), ["node2 is down: node2 was lost"])
            self.end(outage, outcome="recovered", account=account, summary="node2 was lost: it was cut off")
            self.assertEqual(self.wait(9), [f"node2 is no longer down: down for 2.0 s, recovered{addition}"])

    def test_nodes_that_ran_nothing(self):
        self.lose("node2")
        self.lose("node3")
        self.assertEqual(self.wait(9), ["node2, node3 are down: node2 was lost"])

    def test_what_has_come_and_gone_between_two_checks(self):
        self.end(self.begin("web"), downtime_ms=1200, max_downtime_ms=26000)
        self.assertEqual(self.wait(9), ["incident of web began: app failed", "incident of web ended after 1.2 s to 26 s of downtime: app failed"])
        self.assertIn("(the exact time is unknown)", self.texts[1])
        self.assert_silent()

    def test_a_further_resource_fails_and_then_nothing_starts_it(self):
        self.begin("web", failed=["app"])
        self.failed = {"app": "web"}
        self.assertEqual(len(self.wait(60)), 1)
        self.failed["disk"] = "web"
        self.assertEqual(self.wait(9), ["incident of web got worse: app failed"])
        self.assertIn("disk has failed", self.texts[-1])
        self.failed = {}
        self.set("web", "down", down="it can run nowhere")
        self.assertEqual(len(self.wait(9)), 1)
        self.assertIn("nothing is starting it: it can run nowhere", self.texts[-1])
        self.assert_silent()

    def test_the_alarm_needs_no_incident_and_no_history(self):
        self.has_history = False
        self.set("web", "down", state="Failed")
        self.failed = {"app": "web"}
        self.nodes["node2"]["state"] = "Down"
        self.assertEqual(self.wait(9), ["web is down: app has failed", "node2 is down: node2 is down"])
        self.has_history = True
        incident = self.begin("web")
        self.assert_silent(60)
        self.end(incident)
        self.failed = {}
        self.assertEqual(self.wait(9), ["incident of web ended after 2.0 s of downtime: app failed"])

    def test_a_wrong_cause_costs_no_alarm(self):
        self.begin("web", planned=True, cause="request")
        self.failed = {"app": "web"}
        self.assertEqual(self.wait(9), ["web is down: app has failed"])

    def test_what_is_unknown_is_not_over(self):
        self.set("web", "down", down="it can run nowhere")
        self.assertEqual(self.wait(9), ["web is down: nothing is starting it: it can run nowhere"])
        self.set("web", "unknown")
        self.forecast = "outdated"
        self.assert_silent()
        self.set("web", "down", down="it can run nowhere")
        self.forecast = "current"
        self.assert_silent()
        del self.groups["web"]
        self.assertEqual(self.wait(9), ["web is no longer down: now offline"])

    def test_a_superseded_incident_is_no_recovery(self):
        for first, second in ({}, {}), ({}, {"planned": True}), ({"planned": True}, {}):
            self.setUp()
            earlier = self.begin("db", **first)
            self.assertEqual(len(self.wait(50)), 0 if first else 1)
            self.end(earlier, outcome="superseded")
            later = self.begin("db", supersedes=1, summary="worse", **second)
            self.assertEqual(self.wait(40), ["incident of db began: worse"])
            self.assertIn("supersedes incident 1", self.texts[-1])
            self.end(later)
            self.assertEqual(self.wait(QUIET * 2), ["incident of db ended after 4.0 s of downtime: worse"])

    def test_a_long_pause_of_the_leader_is_told_once(self):
        self.history["gaps"] = [{"began": timestamp(START - began), "ended": timestamp(START - ended), "text": text} for began, ended, text in
                                [(90, 60, "no majority"), (50, 46, "node1 was paused"), (11, 0, "node2 was paused")]]
        self.assertEqual(self.wait(3 * QUIET), ["nobody could see the cluster for 11 s: node2 was paused"])

    def test_a_long_list_begins_with_the_groups_that_stay_down(self):
        _, incidents = self.lose("node2", *(f"g{i}" for i in range(50)))
        self.assertEqual(len(self.wait(9)), 1)
        self.end(*incidents[:49])
        self.assert_silent(QUIET - 10)
        self.assertEqual(self.wait(120), ["incident of g49 still open: node2 was lost"])
        self.assertRegex(self.texts[-1], r"\nnode2 .*\ng49 .* UTC\ng0 .* moved\n(.*\n){17}and 31 more\nDetails: clusport why 50$")
        self.end(incidents[49])
        self.assertEqual(self.wait(9), ["incident of g49 ended after 2.0 s of downtime: node2 was lost"])

    def test_unknown_causes_share_a_message(self):
        for i in range(50):
            self.begin(f"g{i}", cause="unknown")
        self.assertEqual(len(self.wait(QUIET)), 1)

    def test_what_is_found_after_a_gap_shares_its_messages(self):
        lost, incidents = self.lose("node1", "db", began_unseen=True)
        own, more = self.lose("node2", "web", cause="unknown", began_unseen=True)
        more.append(self.begin("mail", cause="quorum-lost", began_unseen=True))
        self.end(lost, own)
        self.assertEqual(self.wait(9), ["incidents of 3 groups began: node1 was lost"])
        self.end(*incidents, *more)
        self.assertEqual(len(self.wait(QUIET)), 1)

    def test_all_nodes_boot_after_a_power_cut(self):
        self.lose("node1", "web")
        self.lose("node2")
        self.lose("node3")
        self.assertEqual(len(self.wait(9)), 1)
        self.set("web", "down", down="app does not run")
        self.assert_silent(20)
        self.end(*self.history["outages"])
        self.assertEqual(self.wait(9), ["incident of web got worse: node1 was lost"])

    def test_flapping_groups_and_nodes(self):
        for disturb in lambda: [self.begin("web")], lambda: [self.lose("node2")[0]]:
            self.setUp()
            for _ in range(12):
                records = disturb()
                self.wait(10)
                self.end(*records)
                self.wait(100)
            self.assertEqual(["flapping" in each for each in self.texts], [False] * 4 + [True])
            self.begin("db")
            self.assertEqual(len(self.wait(9)), 1)
            disturb()
            self.assertRegex("|".join(self.wait(3 * QUIET)), "^(incident of web began|node2 is down): [^|]*$")

    def flap(self, disturb):
        for _ in range(4):
            records = disturb()
            self.wait(10)
            self.end(*records)
            self.wait(10)
        self.assertIn("This is flapping", self.texts[-1])

    def test_flapping_holds_back_nothing_worse(self):
        def fail_replica():
            incident = self.begin("db", downtime_ms=0)
            self.set("db", "degraded")
            return [incident]

        def lose(*groups):
            outage, incidents = self.lose("node2", *groups)
            return [outage, *incidents]
        for disturb, worsen in ((lambda: [self.begin("web", failed=["app"])], lambda: [self.begin("web", failed=["disk"])]),
                                (fail_replica, lambda: [self.begin("db")]), (lambda: lose("db"), lambda: lose("db", "web"))):
            self.setUp()
            self.flap(disturb)
            records = worsen()
            self.assertRegex("|".join(self.wait(9)), "^incident.* began")
            self.assertNotIn("flapping", self.texts[-1])
            self.end(*records)
            self.assertRegex("|".join(self.wait(9)), "^incident.* ended")

    def test_a_flapping_group_stays_down(self):
        self.flap(lambda: [self.begin("web")])
        self.begin("web")
        self.assertEqual(self.wait(50) + self.wait(1), ["incident of web began: app failed"])
        self.assert_silent()

    def test_a_pause_after_the_clock_was_set_back(self):
        for ended in START, START - 3600:
            self.history.setdefault("gaps", []).append({"began": timestamp(ended - 9), "ended": timestamp(ended), "text": "node2 was paused"})
            self.assertEqual(len(self.wait(QUIET)), 1)

    def test_a_crash_loop_on_a_leader_with_another_clock(self):
        for skew in -3600, 3600:
            self.setUp()
            incident = self.begin("web")
            for incident["count"] in range(1, 9):
                self.end(incident, ended=timestamp(self.now + skew))
                self.wait(10)
            self.assertEqual((len(self.texts), len(self.wait(70))), (3, 1))

    def test_a_crash_loop_ends_after_a_quiet_minute(self):
        incident = self.begin("web")
        for incident["count"] in range(1, 20):
            self.end(incident)
            self.wait(10)
        self.wait(70)
        self.assertEqual([each.split("web ")[1][:11] for each in self.texts], ["began: app ", "ended after", "began again", "ended after"])

    def crash_repeatedly(self):
        """Returns the incident, which the last crash has opened again."""
        incident = self.begin("web", failed=["app"])
        for incident["count"] in range(1, 9):
            self.wait(5)
            self.end(incident)
            self.wait(10)
            incident.update(ended=None, outcome="ongoing")
            self.set("web", "down")
        self.assertEqual(len(self.texts), 3)
        return incident

    def test_a_crash_loop_stops_recovering(self):
        for forecast, health, failed in itertools.product(("current", None), ("down", "degraded"), ({"app": "web"}, {})):
            self.setUp()
            self.forecast = forecast
            incident = self.crash_repeatedly()
            self.set("web", health)
            self.failed = failed
            self.assert_silent(30)
            self.assertEqual(self.wait(5), ["incident of web got worse: app failed"])
            self.assertIn("it has not recovered", self.texts[-1])
            self.assert_silent()
            self.failed = {}
            self.end(incident)
            self.assertRegex(*self.wait(QUIET), "^incident of web ended")

    def test_a_slow_restart_in_a_crash_loop_fails(self):
        self.crash_repeatedly()
        self.assertEqual(len(self.wait(90)), 1)
        self.failed = {"app": "web"}
        self.assertEqual(self.wait(9), ["incident of web got worse: app failed"])

    def test_an_end_that_the_next_incident_overtakes_keeps_its_downtime(self):
        first = self.begin("web")
        self.wait(10)
        self.end(first, downtime_ms=10000)
        self.end(self.begin("web"))
        self.end(self.begin("web"))
        self.assertEqual(self.wait(9)[1:], ["incident of web ended after 14 s of downtime: app failed"])
        self.assertIn("14 s including earlier incidents", self.texts[-1])
        self.end(self.begin("web"))
        self.assertEqual(self.wait(9)[1:], ["incident of web ended after 2.0 s of downtime: app failed"])

    def test_failed_starts_are_no_crash_loop(self):
        incident = self.begin("web", count=2)
        self.assertEqual(self.wait(9), ["incident of web began: app failed"])
        incident["count"] = 5
        self.assert_silent(60)
        self.end(incident)
        self.groups["web"]["health"] = "degraded"
        self.assertEqual(len(self.wait(9)), 1)
        self.assertIn("moved; still degraded", self.texts[-1])

    def test_the_clock_is_set_back(self):
        self.begin("web")
        self.wait(1)
        self.now -= 3600
        self.assertEqual(len(self.wait(9)), 1)


class PlannedWork(Cluster):
    def test_it_ends_well(self):
        outage, incidents = self.lose("node2", "web", planned=True, cause="standby")
        self.set("web", "down", down="it can run nowhere")
        self.set("fencing", "down", down="it can run nowhere")
        self.assert_silent(QUIET - 30)
        self.end(outage, *incidents)
        self.set("fencing", "whole")
        self.assert_silent()

    def test_it_keeps_a_group_down(self):
        outage, incidents = self.lose("node2", "web", planned=True, cause="standby", summary="node2 was shut down")
        self.assert_silent(QUIET - 1)
        self.assertEqual(self.wait(QUIET), ["web is still down after 10 min 0 s: planned: node2 was shut down"])
        self.end(outage, *incidents)
        self.assertEqual(self.wait(QUIET), ["web is no longer down: down for 2.0 s, moved"])

    def test_a_fence_device_shares_the_messages_of_the_work(self):
        incident = self.begin("web", planned=True, cause="standby", summary="node2 was drained")
        self.set("fencing", "down")
        self.assertEqual(self.wait(2 * QUIET), ["2 groups are still down after 10 min 0 s: planned: node2 was drained"])
        self.set("fencing", "whole")
        self.assert_silent(30)
        self.end(incident)
        self.assertEqual(self.wait(QUIET), ["2 groups are no longer down: down for 2.0 s, moved"])

    def test_a_node_is_fenced_during_its_shutdown(self):
        outage, _ = self.lose("node2", planned=True, cause="standby")
        self.assert_silent(30)
        outage["was_fenced"] = True
        self.assertRegex(*self.wait(9), "^node2 is down: .*, but had to be fenced$")

    def test_a_boot(self):
        self.context = {"awaited": frozenset(["node2", "node3"])}
        early, late = self.lose("node2")[0], self.lose("node3")[0]
        self.assert_silent(100)
        self.end(early)
        self.context = {"awaited": frozenset(["node3"])}
        self.assertEqual(self.wait(QUIET), ["node3 is still down after 10 min 0 s: node3 was lost"])
        self.end(late)
        self.assertEqual(len(self.wait(QUIET)), 1)

    def test_a_node_is_fenced_because_it_boots_late(self):
        outage, _ = self.lose("node3", planned=True, cause="standby")
        self.assert_silent(30)
        self.context = {"awaited": frozenset(["node3"])}
        outage["was_fenced"] = True
        self.assert_silent(30)
        self.context, self.nodes["node3"]["state"] = {}, "Up"
        self.assert_silent(30)
        self.end(outage)
        self.assert_silent(30)
        self.lose("node3")
        self.assertEqual(self.wait(9), ["node3 is down: node3 was lost"])

    def test_risks(self):
        self.set("web", "whole", at_risk=True, risk="node2 has no score")
        self.nodes["node2"]["state"] = "Paused"
        self.assert_silent()
        self.nodes["node2"]["state"] = "Up"
        self.context = {"reports_risks": False}
        self.assert_silent()
        self.context = {}
        self.assert_silent(QUIET - 1)
        self.assertEqual(self.wait(QUIET), ["web is at risk: node2 has no score"])
        self.set("web", "whole", at_risk=None)
        self.assert_silent()
        self.set("web", "whole")
        self.assertEqual(self.wait(9), ["web is no longer at risk: it would survive the loss of its node"])


def view(node1='online="false" unclean="true"', fencing="true", quorum="true", role="Unpromoted", dc="true"):
    return parse_view(f"""<pacemaker-result><summary><current_dc present="{dc}" with_quorum="{quorum}"/>
        <cluster_options stonith-enabled="{fencing}"/></summary><nodes><node name="node1" {node1}/><node name="node2" online="true"/></nodes>
        <resources><resource id="fence" resource_agent="stonith:x"/><resource id="off" target_role="Stopped"/>
        <clone id="db" multi_state="true"><resource id="db" role="Promoted"><node name="node1"/></resource>
        <resource id="db" role="{role}"><node name="node2"/></resource></clone></resources>
        <fence_history><fence_event target="node1" status="failed"/></fence_history></pacemaker-result>""".encode())


class OwnView(unittest.TestCase):
    def setUp(self):
        self.now, self.lookout = 0, Lookout("node2", False)
        self.wait(5)

    def wait(self, seconds, is_stale=False, detail="", answers=True, follows_crash=False, **more):
        status = {"cluster": "prod", "stale": is_stale, "quorate": not is_stale, "forecast": {}, "groups": [],
                  "nodes": [{"name": "node1", "state": "Up", "detail": detail}], "journals": {"follows_crash": follows_crash}}
        sent = []
        for self.now in range(self.now + 1, self.now + 1 + seconds):
            sent += self.lookout.decide(Sight(self.now, self.now, status if answers else None, **more), QUIET)
        self.text = "\n".join(line for each in sent for line in each.lines)
        return [each.lines[0].removeprefix("Cluster prod: node2 ") for each in sent]

    def test_fencing_fails(self):
        self.assertEqual(self.wait(15, True, view=view()) + self.wait(10), [])
        self.assertEqual(self.wait(25, True, view=view()), ["cannot see the cluster: node1 is lost and its fencing fails; db has no primary"])
        self.assertEqual(self.wait(QUIET, True, view=view()), [])
        self.assertEqual(self.wait(QUIET), ["sees the cluster again after 10 min 25 s"])

    def test_both_may_be_primary(self):
        shown = view('online="false" expected_up="true"', fencing="false", role="Promoted")
        self.assertEqual(shown, (["node1 is lost, and may still run its resources because fencing is disabled"], [],
                                     ["db has its primary on node2"]))
        self.assertIsNone(parse_view(b'<pacemaker-result><status code="102"/></pacemaker-result>'))

    def test_it_gets_worse(self):
        self.assertEqual(self.wait(25, answers=False, view=view('online="true"')), ["cannot see the cluster: its cluster service does not answer"])
        self.assertEqual(len(self.wait(QUIET, answers=False, view=view())), 1)

    def test_glimpses_do_not_restart_the_time(self):
        self.assertEqual(len(self.wait(15, True) + self.wait(2) + self.wait(10, True)), 1)

    def test_orderly_stops_and_boots_wait(self):
        clean = view('online="false"', quorum="false")
        for before, during in (({"detail": "shutting down"}, {"view": clean}), ({}, {"has_recorded_stop": True}),
                               ({}, {"answers": False, "is_orderly": True}), (None, {"view": view()})):
            self.setUp()
            if before is None:
                self.lookout = Lookout("node2", True)
            else:
                self.wait(1, **before)
            self.assertEqual(self.wait(QUIET - 1, True, **during), [], during)
            self.assertEqual(len(self.wait(5, True, **during)), 1, during)

    def test_an_orderly_stop_excuses_no_second_fault(self):
        for fault in {"view": view()}, {"is_orderly": False}, {"answers": False}:
            self.setUp()
            self.wait(1, detail="shutting down")
            self.assertEqual(len(self.wait(25, True, **fault)), 1, fault)

    def test_the_dc_is_lost_after_an_orderly_stop(self):
        self.wait(1, detail="shutting down")
        self.assertEqual(len(self.wait(3, True, view=view(dc="false")) + self.wait(25, True, view=view())), 1)

    def test_nodes_look_lost_while_the_cluster_starts(self):
        self.wait(1, detail="shutting down")
        self.assertEqual(self.wait(60, True) + self.wait(20, True, view=view(dc="false")) + self.wait(60, True, view=view()) + self.wait(60), [])

    def test_blips_do_not_silence_an_outage(self):
        outdated = view('online="true"')
        for _ in range(3):
            self.wait(60)
            self.assertEqual(len(self.wait(25, True, view=outdated)), 1)
            self.assertIn("Resources may be down", self.text)
        self.assertIn("This is flapping", self.text)
        self.assertEqual(self.wait(9, True, view=view()), ["cannot see the cluster: node1 is lost and its fencing fails; db has no primary"])
        self.assertEqual(len(self.wait(9)), 1)

    def test_after_a_crash_the_wait_begins_with_pacemaker(self):
        self.lookout = Lookout("node2", True)
        self.assertEqual(self.wait(300, True, follows_crash=True, is_orderly=True), [])
        alone = {"follows_crash": True, "view": view(quorum="false")}
        self.assertEqual((len(self.wait(45, True, **alone)), len(self.wait(1, True, **alone))), (0, 1))
        self.assertIn("node2 has booted after a crash", self.text)
        self.assertEqual(len(self.wait(9, detail="shutting down")), 1)
        self.assertEqual(self.wait(QUIET - 1, True, follows_crash=True, view=view('online="false"', quorum="false")), [])

    def test_flapping(self):
        self.assertEqual(len([each for _ in range(10) for each in self.wait(30, True) + self.wait(30)]), 5)
        self.assertRegex(*self.wait(QUIET), "^sees")


class Delivery(unittest.TestCase):
    def setUp(self):
        self.outbox, self.clock, self.attempts = Outbox(), 0, []

    def add(self, name, series=None):
        self.outbox.letters.append(Letter(name, Message(series or name, [name], True), self.clock, True))

    def wait(self, seconds, answer=lambda *_: Result()):
        """Returns the recipients and messages that were accepted."""
        accepted = []
        for self.clock in range(self.clock + 1, self.clock + 1 + seconds):
            for recipient in "ab":
                while letter := self.outbox.next_for(recipient, self.clock):
                    result = answer(recipient, letter.id)
                    self.attempts.append(recipient + letter.id)
                    accepted += [recipient + letter.id] * (not result.error)
                    self.outbox.note_result(letter.id, recipient, result, self.clock)
            self.outbox.prune(["a", "b"], self.clock)
        return " ".join(accepted)

    def test_no_refusal_holds_up_others(self):
        for name, series in ("1", "web"), ("2", "web"), ("3", "db"):
            self.add(name, series)

        def refuse(recipient, name):
            return Result("no", True) if recipient == "b" or name == "1" else Result()
        self.assertEqual((self.wait(1, refuse), self.wait(9, refuse)), ("a3", "a2"))
        self.assertIn("delayed", self.outbox.lines_of(self.outbox.letters[0], "a", self.clock)[-1])
        self.assertEqual(sorted(self.wait(60).split()), ["a1", "b1", "b2", "b3"])
        self.assertEqual(self.outbox.letters, [])

    def test_the_order_outlasts_an_outage(self):
        self.add("1")
        self.add("2")
        self.wait(100, lambda *_: Result("down"))
        self.assertEqual((self.outbox.can_deliver(["a", "b"], self.clock), self.outbox.should_hand_over(100, self.clock, self.clock)), (False, True))
        self.assertEqual(self.wait(8), "a1 a2 b1 b2")

    def test_letters_that_other_clocks_have_dated(self):
        self.outbox.replace_shared([Letter(name, Message("web", [name], True), at, True) for name, at in (("1", 0), ("2", -1e6))])
        self.outbox.prune(["a", "b"], self.clock)
        self.assertEqual(self.wait(1), "a1 a2 b1 b2")

    def test_retry_after(self):
        self.add("1")
        self.wait(1, lambda *_: Result("busy", False, 120))
        self.add("2")
        self.assertEqual((self.wait(119), self.outbox.should_hand_over(120, self.clock, self.clock)), ("", False))
        self.assertEqual(self.wait(1), "a1 a2 b1 b2")
        self.assertEqual([channels.parse_retry_after(each, 60) for each in ("7", "Thu, 01 Jan 1970 00:03:00 GMT", "", "-1", "soon")], [7, 120, 0, 0, 0])

    def test_a_closed_mailbox_does_not_fill_the_outbox(self):
        self.add("first")
        for number in range(150):
            self.add(str(number))
            self.wait(1, lambda recipient, name: Result("no", True) if recipient == "b" or name == "first" else Result())
        self.assertEqual((len(self.outbox.letters), self.outbox.letters[0].id), (100, "first"))


class Forms(unittest.TestCase):
    def test_durations(self):
        self.assertEqual([text.duration(ms) for ms in (0, 99, 100, 2149, 9950, 119499, 119500, 3599999, 180000000)],
                         ["0 s", "99 ms", "0.1 s", "2.1 s", "10 s", "119 s", "2 min 0 s", "1 h 0 min", "2 d 2 h"])

    def test_the_configuration_as_people_write_it(self):
        def parse(content, encoding="utf-8"):
            with tempfile.NamedTemporaryFile(buffering=0) as file:
                file.write(content.encode(encoding))
                return settings.read_settings(file.name, "mail")
        for content in ("MAIL=root,o'b+c@example.org\r\n", ' export MAIL = "root; o\'b+c@example.org" # the team\n#MAIL=x',
                        "MAIL=x\nMAIL=root o'b+c@example.org,\t# the team"):
            for encoding in "utf-8", "utf-8-sig", "utf-16":
                self.assertEqual(parse(content, encoding).recipients, ["root", "o'b+c@example.org"], (content, encoding))
        for value in "", " # nobody", "On Call <a@example.org>", "“a@example.org”", "mailto:a@example.org", "a@":
            with self.assertRaisesRegex(settings.BadSettings, "needs a line such as MAIL=", msg=value):
                parse("MAIL=" + value)
        self.assertEqual(len(parse("MAIL=root\nHEARTBEAT=yes\nRISKS=some").warnings), 2)

    def test_damaged_data_is_a_first_start(self):
        for data in b"", b"x", stored.encode(stored.Stored(Told(), [], 0, 0))[:-3]:
            self.assertIsNone(stored.decode(data))

    def test_release_1_1_finds_its_form(self):
        message = Message("s", ["text"], True, ["fact"], True)
        state = stored.Stored(Told(series={"s": Series(5, 1, True, message, ["fact"], 9)}), [Letter("id", message, 2, True)], 3, 4)
        self.assertEqual(stored.decode(stored.encode(state)), state)
        self.assertEqual(zlib.decompress(stored.encode(state)),
                         b'[1,[[0,0,{},0],{},{"s":[5,1,true,["s",["text"],true]]}],[["id",["s",["text"],true],2,true,[]]],3,4]')

    def test_the_syntax_is_that_of_python_3_6(self):
        for path in glob.glob(f"{SOURCE}/src/notify/*/*.py"):
            ast.parse(read(path), path, feature_version=(3, 6))


if __name__ == "__main__":
    main()
