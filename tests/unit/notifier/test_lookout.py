#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What a node says for itself while it cannot see the cluster. The cluster and the clock are
made up."""

import os
import sys
import unittest

from harness import SOURCE, main

sys.dont_write_bytecode = True
sys.path.insert(0, f"{SOURCE}/src/notifier")
from clusport_notify.lookout import Lookout, Sight
from clusport_notify.pacemaker import parse_view
from surroundings import QUIET, Pager, condition, through_storage


def view(node1='online="false" unclean="true"', fencing="true", quorum="true", role="Unpromoted", dc="true", fenced_at="07:00", awaited="node1"):
    return parse_view(f"""<pacemaker-result><summary><current_dc present="{dc}" with_quorum="{quorum}"/>
        <cluster_options stonith-enabled="{fencing}"/></summary><nodes><node name="node1" {node1}/><node name="node2" online="true"/></nodes>
        <resources><resource id="fence" resource_agent="stonith:x"/><resource id="off" target_role="Stopped"/>
        <clone id="db" multi_state="true"><resource id="db" role="Promoted"><node name="node1"/></resource>
        <resource id="db" role="{role}"><node name="node2"/></resource></clone></resources>
        <fence_history><fence_event target="node1" status="failed" completed="08:00"/><fence_event target="{awaited}" status="pending"/>
        <fence_event target="node1" status="success" completed="{fenced_at}"/></fence_history></pacemaker-result>""".encode())


class Node(unittest.TestCase):
    PAGE = f"critical group:db@{os.uname().nodename}"
    LOSS = f"critical node:node1@{os.uname().nodename}"

    def setUp(self):
        self.now, self.lookout = 0, Lookout("node2", False)
        self.pager, self.fields = Pager(), {}
        self.wait(5)

    def wait(self, seconds, is_stale=False, is_stopping=False, answers=True, follows_crash=False, health="whole", overdue=None, problems=(), **more):
        status = {"cluster": "prod", "stale": is_stale, "quorate": not is_stale, "forecast": {}, "resources": [], "problems": problems,
                  "groups": [{"name": "db", "health": health}], "nodes": [{"name": "node1", "state": "Up", "stopping": is_stopping}],
                  "journals": {"follows_crash": follows_crash}, "timing": {"membership_ms": 66000},
                  **({} if overdue is None else {"corosync_wait": {"overdue": overdue}})}
        status.update(self.fields)
        sent = []
        for self.now in range(self.now + 1, self.now + 1 + seconds):
            sight = Sight(self.now, self.now, status if answers else None, **more)
            context = self.lookout.make_context(sight, QUIET, False)
            sent += self.lookout.decide(sight, self.now, context)
            self.pager.follow(self.lookout.told, self.now, context)
        self.text = "\n".join(line for each in sent for line in each.lines)
        return [each.lines[0].removeprefix("Cluster prod: ").removeprefix("node2 ") for each in sent]


class OwnView(Node):
    def test_fencing_fails(self):
        self.assertEqual(self.wait(15, True, view=view()) + self.wait(10), [])
        self.assertEqual(self.wait(25, True, view=view()), ["db is DOWN: node1 is lost and its fencing fails"])
        self.assertEqual(self.wait(QUIET, True, view=view()), [])
        self.assertRegex(*self.wait(QUIET), "^db runs again$")
        self.assertIn("node2 sees the cluster again after 10 min 25 s", self.text)

    def test_a_group_that_stays_down_is_no_blindness(self):
        for seconds, pages in (1, set()), (9, {self.LOSS}):
            self.setUp()
            self.wait(25, True, view=view(quorum="false"))
            self.wait(seconds, True, view=view())
            self.assertEqual(self.pager.firing(), {"critical sight", *pages})
            self.wait(9, health="down")
            self.assertEqual(self.pager.firing(), pages)

    def test_each_outage_pages_without_a_leader(self):
        down, up = view('online="false"'), view('online="false"', role="Promoted")
        self.wait(25, True, view=up)
        self.assertEqual(self.pager.take(), ["+critical sight"])
        for _ in range(2):
            self.assertEqual(self.wait(9, True, view=down), ["db is DOWN"])
            self.assertEqual(self.wait(9, True, view=up), ["db runs again"])
            self.assertEqual(self.pager.take(), ["+" + self.PAGE, "-" + self.PAGE])

    def test_the_survivor_repeats_the_advice_of_the_status(self):
        problem = {"outage": None, "why": "node1 was fenced", "advice": "confirm it",
                   "conditions": [condition("fenced-peer")]}
        self.assertEqual(len(self.wait(25, True) + self.wait(9, True, problems=[problem])), 2)
        self.assertIn("\nWhy: node1 was fenced\nNext: confirm it\n", self.text)

    def test_a_node_with_a_failed_stop_is_not_called_lost(self):
        ordered = {"outage": None, "name": "node1", "fencing": "ordered", "why": "a stop failed"}
        sent = self.wait(25, True, view=view(fenced_at="09:00"),
                         problems=[{"outage": None}, ordered])
        self.assertEqual(sent, ["db is DOWN: node1 must be fenced"])
        self.assertIn("\nWhy: node1: a stop failed\n", self.text)
        self.assertEqual(self.pager.firing(), {self.LOSS})

    def test_what_was_kept_stopped_does_not_page(self):
        self.wait(1, health="offline")
        self.wait(60, True, view=view('online="false"'))
        self.assertEqual(self.pager.take(), ["+critical sight"])

    def test_the_headline_names_what_is_newly_down(self):
        self.wait(1, health="down")
        shown = view(quorum="false")
        shown.troubles.append("web is down")
        self.assertRegex(*self.wait(25, True, view=shown), "no quorum; web is down$")
        self.assertIn("db has no primary", self.text)

    def test_a_fencing_has_worked_since_its_failure(self):
        self.assertEqual(view(fenced_at="09:00").losses, ["node1 is lost and not fenced yet"])

    def test_a_node_that_is_back_before_its_fencing_brings_no_all_clear(self):
        back, fenced = 'online="true"', {"fenced_at": "09:00", "awaited": ""}
        self.assertRegex(*self.wait(25, True, view=view()), "^db is DOWN")
        for shown in view(back, fenced_at="09:00"), view(back, awaited=""), view(back + ' pending="true"', **fenced):
            self.assertEqual(self.wait(30, True, view=shown), [])
        self.assertEqual(self.wait(9, True, view=view(back, **fenced)), ["db runs again"])

    def test_a_minority_does_not_speak_for_the_groups(self):
        self.assertRegex(*self.wait(25, True, view=view(quorum="false")), "^cannot see the cluster")

    def test_corosync_may_wait_until_that_is_overdue(self):
        self.assertEqual(self.wait(66, True, overdue=False) + self.wait(15, True) + self.wait(9), [])
        self.assertEqual(self.wait(71, True, overdue=False), [])
        self.assertRegex(*self.wait(25, True, overdue=True), "^cannot see the cluster")

    def test_the_ending_outlasts_a_reboot(self):
        self.assertEqual(len(self.wait(25, True)), 1)
        told, self.lookout = through_storage(self.lookout.told), Lookout("node2", True)
        self.lookout.told = told
        self.assertEqual((self.wait(60, True), self.wait(9)), ([], ["sees the cluster again"]))

    def test_both_may_be_primary(self):
        shown = view('online="false" expected_up="true"', fencing="false", role="Promoted")
        self.assertEqual(shown, (["node1 is lost, and may still run its resources because fencing is disabled"], [],
                                     ["db has its primary on node2"], {"db": True}, []))
        self.assertIsNone(parse_view(b'<pacemaker-result><status code="102"/></pacemaker-result>'))

    def test_it_gets_worse(self):
        self.assertEqual(self.wait(25, answers=False, view=view('online="true"')), ["cannot see the cluster: its cluster service does not answer"])
        self.assertEqual(self.wait(30, answers=False, view=view(dc="false")), [])
        self.assertEqual(len(self.wait(QUIET, answers=False, view=view())), 1)

    def test_glimpses_do_not_restart_the_time(self):
        self.assertEqual(len(self.wait(15, True) + self.wait(2) + self.wait(10, True)), 1)

    def test_orderly_stops_and_boots_wait(self):
        clean = view('online="false"', quorum="false")
        for before, during in (({"is_stopping": True}, {"view": clean}), ({}, {"problems": [{"name": "node1", "kind": "node-down", "outage": 1}]}),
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
            self.wait(1, is_stopping=True)
            self.assertEqual(len(self.wait(25, True, **fault)), 1, fault)

    def test_the_dc_is_lost_after_an_orderly_stop(self):
        self.wait(1, is_stopping=True)
        self.assertEqual(len(self.wait(3, True, view=view(dc="false")) + self.wait(25, True, view=view())), 1)

    def test_nodes_look_lost_while_the_cluster_starts(self):
        self.wait(1, is_stopping=True)
        self.assertEqual(self.wait(60, True) + self.wait(20, True, view=view(dc="false")) + self.wait(60, True, view=view()) + self.wait(60), [])

    def test_blips_do_not_silence_an_outage(self):
        outdated = view('online="true"')
        for _ in range(3):
            self.wait(60)
            self.assertEqual(len(self.wait(25, True, view=outdated)), 1)
            self.assertIn("Resources may be down", self.text)
        self.assertIn("This is flapping", self.text)
        self.assertEqual(self.wait(9, True, view=view()), ["db is DOWN: node1 is lost and its fencing fails"])
        self.assertEqual(len(self.wait(9)), 1)

    def test_after_a_crash_the_wait_begins_with_pacemaker(self):
        self.lookout = Lookout("node2", True)
        self.assertEqual(self.wait(300, True, follows_crash=True, is_orderly=True), [])
        alone = {"follows_crash": True, "view": view(quorum="false")}
        self.assertEqual((len(self.wait(45 + 66, True, **alone)), len(self.wait(1, True, **alone))), (0, 1))
        self.assertIn("node2 has booted after a crash", self.text)
        self.assertEqual(len(self.wait(9, is_stopping=True)), 1)
        self.assertEqual(self.wait(QUIET - 1, True, follows_crash=True, view=view('online="false"', quorum="false")), [])

    def test_flapping(self):
        self.assertEqual(len([each for _ in range(10) for each in self.wait(30, True) + self.wait(30)]), 5)
        self.assertRegex(*self.wait(QUIET), "^sees")


class LostPeer(Node):
    GROUPS = "db", "mail", "web"

    def show(self, seconds, *down, is_fenced=False):
        self.fields = {"groups": [{"name": name, "health": "whole"} for name in self.GROUPS]}
        shown = view('online="false"') if is_fenced else view()
        serves = {name: name not in down for name in self.GROUPS}
        self.wait(seconds, True, view=shown._replace(serves=serves))
        return self.pager.take()

    def test_one_page_has_the_groups_and_the_cure(self):
        self.assertEqual(self.show(QUIET, "mail", "web"), ["+" + self.LOSS])
        words = self.pager.alerts[self.LOSS]["annotations"]
        self.assertEqual(words["summary"],
                         "mail, web are DOWN: node1 is lost and its fencing fails")
        self.assertRegex(words["description"], "\nIf .* only then .*--confirm node1'.$")
        self.assertEqual(self.show(9, "mail", "web", is_fenced=True), [])
        self.fields["groups"][2]["health"] = "down"
        self.wait(30)
        self.assertEqual(self.pager.take(), [])
        self.fields["groups"][2]["health"] = "whole"
        self.wait(9)
        self.assertEqual(self.pager.take(), ["-" + self.LOSS])

    def test_a_later_outage_pages(self):
        def restart():
            told, self.lookout = through_storage(self.lookout.told), Lookout("node2", False)
            self.lookout.told = told
        for lost in [], ["web"]:
            for interruption in lambda: None, lambda: self.wait(9, True), restart:
                self.setUp()
                self.assertEqual(self.show(25, *lost), ["+" + self.LOSS])
                interruption()
                self.assertEqual(self.show(30, "db", *lost), ["+" + self.PAGE])
                self.assertEqual(self.show(9, *lost), ["-" + self.PAGE])

    def test_a_group_fails_after_its_takeover(self):
        self.show(25, "db", "web")
        self.assertEqual(self.show(9, "web", is_fenced=True), [])
        self.assertEqual(self.show(9, "db", "web", is_fenced=True), ["+" + self.PAGE])

    def test_the_page_of_a_group_that_stays_down_swallows_no_blindness(self):
        for shown, page in (None, "critical sight"), (view(), self.PAGE):
            self.setUp()
            self.wait(25, True, view=view())
            self.wait(60, health="down")
            self.assertEqual(self.pager.take(), ["+" + self.LOSS])
            self.wait(25, True, view=shown)
            self.assertEqual(self.pager.take(), ["+" + page])

    def test_a_node_that_stays_blind_pages_for_a_second_loss(self):
        self.show(25, "db")
        self.assertEqual(self.show(60, is_fenced=True), [])
        self.assertEqual(self.show(9, "db"), ["+critical sight"])

    def test_neither_a_minority_nor_a_guest_gets_a_confirmation(self):
        for shown in view(quorum="false"), view('unclean="true" id_as_resource="vm"'):
            self.setUp()
            self.assertEqual(len(self.wait(25, True, view=shown)), 1)
            self.assertNotIn("--confirm", self.text)


class StoppedNode(Node):
    def stop(self, own="Down", other="Up", kind="node-down", journal="absent", **journals):
        """Sets the last known status. A remote node is up, but cannot go on alone."""
        states = {"node1": other, "node2": own, "remote": "Up"}
        members = [{"name": "node1", "state": "absent"}, {"name": "node2", "state": journal}]
        self.fields = {
            "nodes": [{"name": name, "state": "Down" if state == "Down" else "Up", "stopping": state == "shutting down",
                       "id": name.removeprefix("node")} for name, state in states.items()],
            "journals": {"nodes": members, **journals},
            "problems": [{"name": "node2", "kind": kind, "outage": 1}] * (own == "Down")}

    def stay(self, seconds, **more):
        self.wait(seconds, True, own_node="node2", **more)
        return self.pager.take()

    def rest(self, **how):
        self.setUp()
        self.stop(**how)
        self.assertEqual(self.stay(QUIET - 1), [])
        self.assertEqual(self.stay(9), ["+warning sight"])

    def test_it_stays_a_warning_until_it_has_joined(self):
        for own in "Down", "shutting down":
            self.rest(own=own)
            self.assertNotIn("Next:", self.text)
            self.assertEqual(self.stay(QUIET, answers=False, is_orderly=True), [])
            told, self.lookout = through_storage(self.lookout.told), Lookout("node2", True)
            self.lookout.told = told
            self.stop(own, nodes=[])  # the service has not seen Corosync since the boot
            self.assertEqual(self.stay(QUIET + 9), [])
            self.stop(own, journal="voter")
            self.assertEqual(self.stay(100, view=view(quorum="false")), [])
            self.fields = {}
            self.assertRegex(*self.wait(9), "^sees the cluster again")
            self.assertEqual(self.pager.take(), ["-warning sight"])

    def test_other_stops_page(self):
        for how in ({"other": "Down"}, {"other": "shutting down"}, {"own": "Up"},
                    {"kind": "node-lost"}, {"own": "shutting down", "follows_crash": True},
                    {"journal": "voter"}):
            self.setUp()
            self.stop(**how)
            self.assertEqual(self.stay(QUIET + 9), ["+critical sight"], how)

    def test_it_starts_and_finds_nobody(self):
        self.rest()
        self.stop(journal="voter")
        self.assertEqual(self.stay(45 + 66 + 5), ["+critical sight"])
        self.assertIn("it has no quorum", self.text)
        self.stop()
        self.assertEqual(self.stay(QUIET + 9), [])

    def test_a_daemon_fails_meanwhile(self):
        for seconds, fault in (9, {"is_orderly": False}), (45 + 66 + 5, {"answers": False}):
            self.rest()
            self.assertEqual(self.stay(seconds, **fault), ["+critical sight"])


if __name__ == "__main__":
    main()
