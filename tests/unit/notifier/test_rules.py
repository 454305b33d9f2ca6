#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What clusport-notify decides to send. The cluster and the clock are made up."""

import json
import sys
import zlib

from harness import SOURCE, main

sys.dont_write_bytecode = True
sys.path.insert(0, f"{SOURCE}/src/notifier")
import test_lookout
from clusport_notify import stored
from clusport_notify.text import moment, seconds_of
from scripted_cluster import START, Cluster, timestamp
from surroundings import QUIET


class Failures(Cluster):
    def test_a_slow_failover_has_two_messages_and_the_failback_one_more(self):
        outage, incidents = self.lose("node3", "web", "db")
        self.assert_sent("critical: db, web are DOWN: node3 was lost")
        self.assertRegex(self.texts[0], "\nNext: start it\n- db is DOWN\n- web is DOWN\n- node3 is down\nDetails: clusport why 2$")
        self.end(incidents[0])
        self.assert_silent(300)
        self.end(incidents[1], downtime_ms=41000)
        self.assert_sent("ok: db, web run on node1 again after up to 41 s: node3 was lost", within=3 * QUIET)
        self.assertIn("- node3 is still down", self.texts[1])
        self.assertEqual(self.pager.firing(), {"warning node:node3"})
        self.end(outage, summary="node3 was cut off")
        self.assert_silent(5)
        failback = self.begin("db", cause="rebalance", summary="node3 came back")
        self.assert_silent(200)
        self.end(failback)
        self.assert_sent("ok: node3 is back after 2.0 s: node3 was cut off", within=3 * QUIET)
        self.assertIn("- db runs on node1 again after 2.0 s: node3 came back", self.texts[2])
        self.assertEqual(self.told.entries, {})

    def test_the_problem_of_a_crash_loop_repeats_no_news(self):
        incident = self.begin("web", count=2)
        self.assert_sent("critical: web is DOWN: app failed")
        self.end(incident)
        rating = {"severity": "warning", "lasting": "warning", "urgent": False, "risk_only": False}
        self.problem("group:web", "web keeps failing", incidents=[1], **rating,
                     conditions=[{"id": "crash-loop::web", "text": "web keeps failing", **rating}])
        self.assertEqual([each[:7] for each in self.wait(3 * QUIET)], ["ok: web"])

    def test_a_renamed_group_keeps_its_incident(self):
        incident = self.begin("web", group_id="g")
        del self.groups["web"], self.problems["group:web"]
        self.set("shop", "down", id="g")
        self.problem("group:shop", "app failed", "shop", incidents=[1])
        self.assert_sent("critical: shop is DOWN: app failed")
        incident["ended"] = timestamp(self.now)
        self.set("shop", "whole", id="g")
        self.unlist(["shop"])
        self.assert_sent("ok: shop runs on node1 again after 2.0 s: app failed", within=3 * QUIET)

    def test_further_news_does_not_delay_the_return_of_a_node(self):
        outage, _ = self.lose("node3")
        self.assert_sent("warning: node3 is down: node3 was lost")
        self.problem("cluster:disk", "a disk is full")
        self.assert_sent("warning: a disk is full")
        self.end(outage)
        self.problem("cluster:disk", "a disk is full")
        self.assert_silent(10)
        del self.problems["cluster:disk"]
        self.assert_sent("ok: node3 is back after 2.0 s: node3 was lost", within=1)
        self.assertIn("resolved: a disk is full", self.texts[-1])

    def test_a_failed_fencing_is_told_until_it_has_worked(self):
        for groups in [], ["web"]:
            self.setUp()
            self.lose("node3", *groups)
            self.wait(9)
            self.problems["node:node3"].update(fencing="failed", severity="critical", advice="switch it off")
            self.assert_sent("critical: the fencing of node3 has FAILED")
            self.assertIn("Next: switch it off", self.texts[-1])
            self.problem("cluster:fencing", "the last fencing of node3 failed", urgent=False, risk_only=True)
            self.assert_silent()
            del self.problems["cluster:fencing"]
            self.problems["node:node3"]["fencing"] = "pending"
            self.assert_silent()
            del self.problems["node:node3"]["fencing"]
            self.assert_sent("ok: resolved: the fencing of node3 has FAILED")

    def test_a_node_that_awaits_its_fencing_is_not_called_down(self):
        outage, _ = self.lose("node3", summary="node3 must be fenced")
        self.problems["node:node3"]["fencing"] = "ordered"
        self.assert_sent("warning: node3 may still be running: node3 must be fenced")
        self.end(outage, summary="node3 was fenced")
        self.assert_sent("ok: node3 is back after 2.0 s: node3 was fenced", within=QUIET)

    def test_a_quick_failover_warns_of_the_node(self):
        self.end(*self.lose("node3", "web")[1])
        self.assert_sent("warning: web runs on node1 again after 2.0 s: node3 was lost", within=3 * QUIET)

    def test_the_node_is_back_before_its_groups(self):
        outage, incidents = self.lose("node3", "web", "db")
        self.wait(9)
        self.end(outage)
        for name in "web", "db":
            self.problem(f"group:{name}", "it is starting", name)
        for incident in incidents:
            self.assert_silent(60)
            self.end(incident)
        self.assert_sent("ok: db, web run on node1 again after up to 2.0 s: node3 was lost", within=3 * QUIET)
        self.assertIn("- node3 is back", self.texts[-1])

    def test_a_quick_failback_is_not_the_cause(self):
        self.end(self.begin("web"))
        self.wait(1)
        failback = self.begin("web", cause="rebalance", summary="node1 came back")
        self.wait(1)
        self.end(failback)
        self.assert_sent("info: web runs on node1 again after 4.0 s: app failed")

    def begin_migration(self):
        self.set("web", "whole", state="Pending", migrating=True)
        return self.record("incidents", group="web", cause="health", summary="node2 is unhealthy", downtime_ms=0)

    def end_migration(self, incident):
        self.end(incident, outcome="moved", migrated=True, duration_ms=16000, max_downtime_ms=17000)

    def test_a_live_migration_is_told_when_it_is_over(self):
        incident = self.begin_migration()
        self.assert_silent(3 * QUIET)
        self.assertEqual(self.pager.firing(), set())
        self.end_migration(incident)
        self.assert_sent("info: web migrated live to node1 in 16 s: node2 is unhealthy")

    def test_an_older_leader_does_not_mark_a_live_migration(self):
        self.end(self.begin_migration(), outcome="moved", max_downtime_ms=17000)
        self.assert_sent("info: web runs on node1 again after up to 17 s: node2 is unhealthy")

    def test_a_live_migration_does_not_hide_a_failure_after_it(self):
        self.end_migration(self.begin_migration())
        self.wait(1)
        self.end(self.begin("web"))
        self.assertRegex(self.wait(60)[0], "^info: web runs on node1 again after 2.0 s: app failed")

    def test_repeated_live_migrations_are_no_failures(self):
        sent = []
        for _ in range(3):
            self.end_migration(self.begin_migration())
            sent += self.wait(20)
        self.assertEqual(sent[-1], "warning: web keeps migrating: node2 is unhealthy")

    def test_a_live_migration_fails(self):
        incident = self.begin_migration()
        self.assert_silent(60)
        self.set("web", "down")
        self.problem("group:web", "app did not migrate", "web", incidents=[incident["id"]])
        self.assert_sent("critical: web is DOWN: app did not migrate")

    def test_a_failback_fails(self):
        self.begin("web", cause="rebalance")
        self.assert_silent(60)
        self.problem("group:web", "app did not start", "web")
        self.assert_sent("critical: web is DOWN: app did not start")

    def test_nodes_that_ran_nothing(self):
        self.lose("node2")
        self.lose("node3")
        self.assert_sent("warning: node2, node3 are down")
        self.assertIn("- node2 is down: node2 was lost\n- node3 is down: node3 was lost", self.texts[0])

    def test_a_group_and_its_dependent_have_one_cause(self):
        incidents = self.begin("web"), self.begin("ip", cause="dependency", summary="it needs web")
        self.problem("group:web", "app failed", "web", "ip", incidents=[1, 2])
        self.assert_sent("critical: ip, web are DOWN: app failed")
        self.end(*incidents)
        self.assert_sent("ok: ip, web run on node1 again after up to 2.0 s: app failed")

    def test_what_has_come_and_gone_is_no_alarm(self):
        self.end(self.begin("web"), downtime_ms=0, max_downtime_ms=26000)
        self.assert_sent("info: web runs on node1 again after up to 26 s: app failed")
        self.end(self.begin("cache"), downtime_ms=0, max_downtime_ms=98000, outcome="recovered")
        self.assert_sent("info: cache runs on node1, and may have been down for up to 98 s: app failed")
        self.end(self.begin("db"), downtime_ms=0)
        self.assert_sent("info: db kept running: app failed")
        self.end(self.lose("node2")[0])
        self.assert_sent("info: node2 is back after 2.0 s: node2 was lost")
        self.assert_silent()

    def test_a_replica_takes_over_and_the_old_primary_stays_failed(self):
        incident = self.begin("db")
        self.wait(9)
        self.set("db", "degraded", owner="node2")
        self.problem("group:db", "db failed on node1", "db", effect="degraded", incidents=[1])
        self.assert_sent("warning: db runs on node2 again after 2.0 s: app failed")
        incident["count"] += 1
        self.assert_silent()
        self.end(incident)
        self.assert_sent("ok: resolved: db failed on node1")

    def test_a_replica_is_back_before_its_problem_is_told(self):
        incident = self.record("incidents", group="web", cause="resource-failed", summary="a replica failed", downtime_ms=0)
        self.problem("group:web", "a replica failed", "web", effect="degraded", incidents=[1])
        self.assert_silent(3)
        self.end(incident)
        self.assert_sent("info: web kept running: a replica failed")

    def test_an_open_incident_without_downtime_proves_no_outage(self):
        self.record("incidents", group="web", cause="resource-failed", summary="a replica failed", downtime_ms=0)
        self.set("web", "unknown")
        self.wait(0.5)
        self.set("web", "degraded")
        self.assert_sent("info: web runs on node1, and may have been down: a replica failed")

    def test_the_history_is_ahead_of_the_status(self):
        incident = self.record("incidents", group="web", cause="resource-failed", summary="app failed", downtime_ms=0)
        self.wait(0.5)
        self.problem("group:web", "app failed", "web")
        self.wait(0.5)
        self.end(incident, downtime_ms=900)
        self.assert_sent("info: web runs on node1 again after 0.9 s: app failed")
        self.assertNotIn("kept running", self.texts[0])

    def test_it_gets_worse(self):
        self.lose("node2", "web")
        self.wait(60)
        self.set("web", "down", down="it can run nowhere")
        self.forecast = "outdated"
        self.assert_silent(60)
        self.forecast = "current"
        self.assert_sent("critical: web is still DOWN: node2 was lost")
        self.assertIn("Nothing is starting web.", self.texts[-1])
        self.failed["disk"] = "web"
        self.problem("group:web", "disk failed", "web")
        self.assert_sent("critical: web is still DOWN: disk failed")
        self.assert_silent()

    def test_the_advice_follows_when_pacemaker_gives_up(self):
        self.begin("web")
        self.assert_alerts("+critical group:web")
        self.set("web", "down", down="it can run nowhere")
        self.problems["group:web"]["advice"] = "clean it up"
        self.assert_sent("critical: web is still DOWN: app failed")
        self.assertIn("\nNothing is starting web.\nNext: clean it up\n", self.texts[-1])
        for self.forecast in "outdated", "current":
            self.assert_silent()
        self.assert_alerts()

    def test_maintenance_ends_no_alarm(self):
        incident = self.begin("web")
        self.assert_sent("critical: web is DOWN: app failed")
        self.set("web", "down", down="it can run nowhere")
        self.assert_silent()
        self.problems = {}
        self.set("web", "offline", down="it is not managed")
        self.assert_silent()
        self.problem("cluster:maintenance", "maintenance mode", urgent=False)
        self.set("web", "offline", stopped_by_design=True)
        self.assert_silent(60)
        self.end(incident, estimated=True, cause="unknown")
        self.assert_sent("ok: web runs on node1 again after up to 2.0 s: the cause is unknown")

    def test_a_stop_by_hand_pages_only_if_it_outlasts_the_maintenance(self):
        self.begin("web", planned=True)
        self.assert_silent(2)
        self.set("web", "whole", down="it is not managed", stopped_by_design=True)
        self.problem("group:web", "web is kept stopped", "web", effect="stopped", urgent=False)
        self.assert_sent("warning: web is kept stopped", within=3 * QUIET)
        self.assertEqual(self.pager.firing(), {"warning group:web"})
        self.set("web", "down", down="it can run nowhere")
        self.problem("group:web", "it can run nowhere", "web", urgent=False)
        self.wait(2 * QUIET)
        self.assertIn("critical group:web", self.pager.firing())

    def test_a_dependent_follows_a_failback_silently(self):
        vip = self.begin("vip", cause="dependency")
        self.problems["group:vip"]["urgent"] = False
        self.assert_silent(30)
        self.end(vip, self.begin("db", cause="rebalance", cause_id=1), self.begin("web", cause="dependency", cause_id=1))
        self.assert_silent()

    def test_the_alarm_needs_no_history(self):
        self.has_history = False
        incident = self.begin("web")
        self.assert_sent("critical: web is DOWN: app failed")
        self.has_history = True
        self.assert_silent(60)
        self.end(incident)
        self.assert_sent("ok: web runs on node1 again after 2.0 s: app failed")

    def test_what_is_unknown_is_not_over(self):
        self.begin("web")
        self.wait(9)
        self.set("web", "unknown")
        self.problems = {}
        self.assert_silent()
        del self.groups["web"]
        self.assert_sent("ok: web is now offline: app failed")

    def test_an_ending_names_the_groups_that_stay_stopped(self):
        self.begin("web")
        self.wait(9)
        self.set("web", "offline")
        self.problem("cluster:stopped", "web is kept stopped", "web", effect="stopped", kind="stopped", urgent=False, lasting="info")
        self.assert_sent("ok: web is now offline: app failed")
        self.assertIn("Also wrong: web is kept stopped", self.texts[-1])

    def test_a_superseded_incident_is_no_recovery(self):
        for first, second in ({}, {}), ({}, {"planned": True}), ({"planned": True}, {}):
            self.setUp()
            earlier = self.begin("db", **first)
            sent = self.wait(50)
            self.end(earlier)
            later = self.begin("db", supersedes=1, **second)
            self.assertEqual(sent + self.wait(40), ["critical: db is DOWN: app failed"])
            self.end(later)
            self.assertRegex(*self.wait(QUIET * 2), "^ok: db runs on node1 again after 4.0 s")

    def test_the_downtime_includes_planned_work_that_went_wrong(self):
        for planned_ms, expected in (6000, "8.0 s"), (3600_000, "2.0 s"):  # or it served in between
            self.setUp()
            work = self.record("incidents", group="db", cause="standby", planned=True)
            self.assertEqual(self.wait(6), [])
            self.end(work, outcome="superseded", downtime_ms=6000, duration_ms=planned_ms)
            failure = self.begin("db", supersedes=1)
            self.end(failure)
            self.assertRegex(*self.wait(QUIET * 2), f"db runs on node1 again after {expected}: app")
            first = work if planned_ms == 6000 else failure
            self.assertIn(f"Began: {moment(seconds_of(first['began']))}", self.texts[-1])

    def test_a_failover_names_the_error_of_the_restart(self):
        self.end(self.begin("db"), count=2, last_failure="no space")
        self.assertRegex(*self.wait(9), r": app failed \(2 failures in all; the last: no space\)$")

    def test_good_news_does_not_overtake_an_alarm(self):
        self.end(self.begin("web"))
        self.wait(2)
        self.set("db", "down")
        self.problem("group:db", "its disk failed", "db")
        self.assert_sent("critical: db is DOWN: its disk failed")

    def test_good_news_names_what_is_still_wrong(self):
        self.begin("db", summary="its disk failed")
        self.wait(9)
        self.set("mail", "down")
        self.problem("cluster:pending", "it is starting", "mail", urgent=False, severity="info")
        self.problem("cluster:forecast", "the forecast is outdated", urgent=False, severity="info")
        self.end(self.begin("web"))
        self.wait(9)
        self.assertIn("Also wrong: its disk failed\nAlso wrong: it is starting", self.texts[1])
        self.assertNotIn("forecast", self.texts[1])

    def test_a_long_pause_is_told_once_whatever_the_clock_does(self):
        for now in START, START - 3600:
            self.history["gaps"] += [{"began": timestamp(now - began), "ended": timestamp(now - ended), "text": "", "reason": reason, "node": "node2"}
                                     for began, ended, reason in [(90, 79, "pause"), (50, 46, "pause"), (30, 0, "no-majority")]]
            self.assertRegex(*self.wait(QUIET), "^info: node2 was paused for 11 s")

    def test_a_long_list_begins_with_the_groups_that_stay_down(self):
        _, incidents = self.lose("node2", *(f"g{i:02}" for i in range(50)))
        self.assert_sent("critical: g00, g01, g02, g03, g04 and 45 more are DOWN: node2 was lost")
        self.end(*incidents[:49])
        self.assert_silent(QUIET - 10)
        self.assert_sent("critical: g49 is still DOWN: node2 was lost", within=QUIET)
        self.assertRegex(self.texts[-1], r"\n- g49 is still DOWN\n(- g.. runs .*\n){19}and 31 more\nDetails: clusport why 50$")
        self.end(incidents[49])
        self.assert_sent("ok: g49 runs on node1 again after 2.0 s: node2 was lost")

    def test_groups_that_were_told_together_end_together(self):
        incidents = [self.begin(f"g{i}", cause="unknown") for i in range(5)]
        for incident in incidents:
            self.wait(9)
            self.end(incident)
        self.wait(9)
        self.assertEqual(len(self.texts), 2)

    def flap(self, disturb, length_s=10):
        for _ in range(12):
            records = disturb()
            self.wait(length_s)
            self.end(*records)
            self.wait(100)
        self.assertEqual(["flapping" in each for each in self.texts], [False] * 4 + [True])

    def test_flapping_ends_when_it_is_quiet(self):
        for disturb, length_s in (lambda: [self.begin("web")], 10), (lambda: [self.begin("web")], 90), (lambda: [self.lose("node2")[0]], 10):
            self.setUp()
            self.flap(disturb, length_s)
            self.assertRegex(*self.wait(3 * QUIET), "^ok: (web runs|node2 is back)")

    def test_flapping_holds_back_nothing_worse(self):
        for worsen in (lambda: [self.begin("web", failed=["disk"])], lambda: [self.begin("db")], lambda: self.lose("node2", "web")[1]):
            self.setUp()
            self.flap(lambda: [self.begin("web", failed=["app"])])
            records = worsen()
            self.assertRegex(*self.wait(9), "^critical: .* DOWN")
            self.end(*records)
            self.assertRegex(*self.wait(9), "^ok: .* runs")

    def test_a_crash_loop_stops_recovering(self):
        incident = self.begin("web", failed=["app"])
        for incident["count"] in range(1, 200):
            self.end(incident, ended=timestamp(self.now - 3600))
            self.wait(1 if incident["count"] < 20 else 10)
        self.assertEqual([each.split("web ")[1][:13] for each in self.texts], ["runs on node1"] * 2 + ["keeps failing"])
        for seconds, expected in (10, []), (35, ["critical: web is still DOWN: app failed"]):
            incident.update(ended=None, count=incident["count"] + 1)
            self.set("web", "down")
            self.problem("group:web", "app failed", "web")
            self.assert_sent(*expected, within=seconds)
            self.end(incident)
            self.assertEqual(len(self.wait(9)), len(expected))

    def test_the_clock_is_set_back(self):
        self.begin("web")
        self.wait(1)
        self.now -= 3600
        self.assert_sent("critical: web is DOWN: app failed")

    def test_one_message_follows_a_silence(self):
        before = self.begin("web")
        self.wait(9)
        self.is_silenced = True
        self.end(before, self.begin("brief"))
        after = self.begin("db")
        self.assert_silent()
        self.is_silenced = False
        self.assert_sent("critical: db is DOWN: app failed", within=QUIET)
        self.assertRegex(self.texts[-1], "The silence is over.\n- db is DOWN\n- web runs .*\nDetails")
        self.end(after)
        self.wait(9)
        for self.is_silenced in True, False:
            self.assert_sent(*["info: the silence is over"] * (not self.is_silenced))

    def test_the_sender_ends_the_alarm_of_its_lookout(self):
        """On two nodes the survivor has no majority until the fencing is done."""
        for start_s in 0, 90:
            self.setUp()
            own = test_lookout.OwnView()
            own.setUp()
            sent = own.wait(60, True, view=test_lookout.view())
            self.assertEqual(len(sent + own.wait(1, health="down")), 1)
            self.now = own.now
            self.told = self.told.adopt(own.lookout.select_for_sender())
            _, incidents = self.lose("node3", "db")
            self.assert_silent(start_s)
            self.end(*incidents)
            self.assertRegex(*self.wait(3 * QUIET), "db runs on node1 again after 2.0 s: node3 was lost")
            self.assertIn("- node3 is down\n- node2 sees the cluster again after 60 s", self.texts[-1])

    def test_the_alarms_of_release_1_1_get_their_endings(self):
        def entry(kind, name):
            return [[kind, name, "c", "t", "words", "details", None, 0, False, False, [], None, [], False, [0, 0]], "t", START, [], "s"]
        entries = {"node node2": entry("node", "node2"), "risk 1": entry("risk", "web"), "group 1": entry("down", "web")}
        state = stored.decode(zlib.compress(json.dumps([1, [[0, 0, {}, 0], entries, {"s": [5, 1, True, ["s", ["held"], False]]}],
                                                        [["id", ["s", ["unsent"], True], 2, True, ["tag"]]], 3, 4]).encode()))
        self.assertEqual([(each.message[:2], each.done) for each in state.letters], [((["unsent"], "critical"), ["tag"]), ((["held"], "ok"), [])])
        self.told = state.told
        self.wait(60)
        self.assertRegex("".join(self.texts), "(?s)(?=.*web runs)(?=.*node2 is back)(?=.*resolved: web is at risk)")


class Crashes(Cluster):
    """The sender has just booted, and node1 was down when it first saw the cluster."""

    def reboot(self, own_node, **facts):
        self.context = {"awaited": frozenset(["node1"]), "own_node": own_node}
        outage, _ = self.lose("node1", **facts)
        self.assert_silent(2)
        self.end(outage)
        self.context = {}
        return outage

    def test_a_sender_does_not_excuse_itself(self):
        for cause in "node-lost", "fenced", "unknown":
            self.setUp()
            self.reboot("node1", cause=cause, has_gap=False)
            self.assertRegex(*self.wait(3 * QUIET), "^info: node1 is back")

    def test_a_late_node_turns_out_to_have_crashed(self):
        for cause in "node-lost", "unknown":
            self.setUp()
            outage = self.reboot("node2", cause=cause, has_gap=True, account="awaited")
            self.assert_silent(20)
            outage["account"] = "stopped"
            self.assertRegex(*self.wait(3 * QUIET), "^info: node1 is back")


class PlannedWork(Cluster):
    def test_it_ends_well(self):
        outage, incidents = self.lose("node2", "web", planned=True, cause="standby")
        self.assert_silent(QUIET - 30)
        self.end(outage, *incidents)
        self.problem("node:node3", "node3 is paused", urgent=False, severity="info", lasting="info")
        self.assert_silent()

    def test_it_keeps_a_group_down(self):
        outage, incidents = self.lose("node2", "web", planned=True, cause="standby", summary="node2 was shut down")
        self.assert_silent(QUIET - 1)
        self.assert_sent("critical: web is DOWN: node2 was shut down")
        self.end(outage, *incidents)
        self.assert_sent("ok: web runs on node1 again after 2.0 s: node2 was shut down", within=2 * QUIET)

    def test_a_node_is_fenced_during_its_shutdown(self):
        outage, incidents = self.lose("node2", "web", planned=True, cause="standby")
        self.assert_silent(30)
        outage["was_fenced"] = True
        self.end(*incidents, was_fenced=True)
        self.assert_sent("warning: web runs on node1 again after 2.0 s: node2 was lost")
        self.assertIn("- node2 is down", self.texts[0])

    def test_nodes_are_fenced_because_they_boot_late(self):
        self.context = {"awaited": frozenset(["node2", "node3"])}
        early, late = self.lose("node2")[0], self.lose("node3")[0]
        self.assert_silent(100)
        self.end(early)
        self.context = {"awaited": frozenset(["node3"])}
        self.assert_sent("warning: node3 is down: node3 was lost", within=QUIET)
        self.end(late)
        self.assertEqual(len(self.wait(QUIET)), 1)

    def test_a_risk_that_has_changed_its_root_is_told_once(self):
        self.set("web", "whole", at_risk=True)
        for key, cause in ("node:node2", "node2 is paused"), ("group:web", "web is banned"):
            self.problem(key, cause, "web", effect="at-risk", urgent=False)
            self.assert_silent(QUIET - 9)
        self.assert_sent("warning: web is banned", within=QUIET)

    def test_a_link_is_not_repaired_by_the_loss_of_its_node(self):
        self.problem("link:1", "link 1 is down", urgent=False)
        self.assert_sent("warning: link 1 is down", within=2 * QUIET)
        outage, _ = self.lose("node2")
        self.wait(QUIET)
        self.assertNotIn("resolved", "".join(self.texts))
        self.end(outage)
        self.assertIn("ok: resolved: link 1 is down", self.wait(60))

    def test_a_root_and_its_risk_end_separately(self):
        for key, at_risk, lasting, ending in ("cluster:fencing", True, "group:web", "its cause"), ("node:node2", False, "node:node2", "the risk to web"):
            self.setUp()
            self.problem(key, "its cause", "web", effect="at-risk", urgent=False)
            self.wait(2 * QUIET)
            self.problems = {}
            self.problem(lasting, "it lasts", urgent=False, lasting="info")
            self.set("web", "whole", at_risk=at_risk)
            self.assert_sent(f"ok: resolved: {ending}")

    def test_a_risk_ends_with_a_planned_move(self):
        self.problem("group:web", "a ban", "web", effect="at-risk", urgent=False, risk_only=True)
        self.assert_sent("warning: a ban", within=2 * QUIET)
        self.problems["group:web"].update(stale=True, summary="a ban (last known)")
        self.assert_silent(2)
        self.unlist(["web"])
        self.problem("group:db", "db moves", kind="planned", urgent=False)
        self.assert_sent("ok: resolved: a ban")
        self.assertIn("\nUnder way: db moves\n", self.texts[-1])

    def test_a_risk_waits_for_a_current_forecast(self):
        self.problem("group:web", "web is at risk", "web", effect="at-risk", urgent=False, risk_only=True, stale=True)
        self.assert_silent()
        self.problems["group:web"]["stale"] = False
        self.assert_sent("warning: web is at risk")

    def test_risks(self):
        self.set("web", "whole", at_risk=True)
        self.problem("group:web", "web is at risk", "web", effect="at-risk", urgent=False, risk_only=True)
        self.context = {"reports_risks": False}
        self.assert_silent()
        self.context = {}
        self.assert_silent(QUIET - 1)
        self.assert_sent("warning: web is at risk")
        self.problems = {}
        for health, at_risk in ("whole", None), ("whole", True), ("down", False):
            self.set("web", health, at_risk=at_risk)
            self.assert_silent()
        self.set("web", "whole")
        self.assert_sent("ok: resolved: web is at risk")


if __name__ == "__main__":
    main()
