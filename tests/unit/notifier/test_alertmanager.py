#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The alerts that Alertmanager gets, and a node's copy of the silence. system/cli/test_notify_channels.py has the real programs."""

import os
import sys
import tempfile
import time
import unittest
from unittest import mock

from harness import SOURCE, main

sys.path.insert(0, f"{SOURCE}/src/notifier")
from clusport_notify import alertmanager, silence
from clusport_notify.alarms import BLINDNESS, Alarm
from clusport_notify.attempt import Result
from clusport_notify.item import Problem
from clusport_notify.library import CallFailed
from clusport_notify.settings import BadSettings


class Registry(dict):
    is_full = False

    def read(self, name):
        return self.get(name, b"")

    def write(self, name, data):
        if self.is_full:
            raise CallFailed("the disk is full")
        self[name] = data


class Node(unittest.TestCase):
    def setUp(self):
        os.environ["CLUSPORT_SOCKET"] = self.enterContext(tempfile.TemporaryDirectory()) + "/socket"
        self.clock = self.enterContext(mock.patch("time.time", return_value=time.time()))
        self.registry = Registry()
        self.feed = alertmanager.Feed(self.registry)

    def post(self, is_sender=True, is_silenced=False, failing="", after_s=400, **severities):
        """Returns what the first of two Alertmanagers gets."""
        self.clock.return_value += after_s
        problems = [Alarm(Problem(key, severity, "", "")) for key, severity in severities.items()]
        self.feed.update({"cluster": "prod"}, problems if is_sender else None, [] if is_sender else problems, is_sender, is_silenced)
        self.feed.due_at.clear()
        attempts = self.feed.due(["first", "second"])
        for attempt in attempts:
            self.feed.note_result(attempt, Result("no answer" * (attempt.recipient in failing)))
        self.assertEqual(self.feed.due(["first", "second"]), [])
        return sorted("{problem} {severity}".format(**each["labels"]) + " ended" * ("endsAt" in each)
                      for attempt in attempts[:1] for each in attempt.alerts)

    def test_an_end_is_repeated_for_five_minutes(self):
        self.post(a="critical")
        self.assertEqual([self.post(after_s=70) for _ in range(6)],
                         [["a critical ended"]] * 5 + [[]])

    def test_the_alerts_of_release_1_2_do_not_fire_again(self):
        old = {"warning a": {"labels": {}, "startsAt": "then"}}
        problem = Problem("a", "warning", "", "")
        new = alertmanager.follow_alarms(old, [Alarm(problem), Alarm(problem, mark="b failed")], {})
        self.assertEqual([each["startsAt"] for each in new.values()], ["then"])

    def test_the_sender_does_not_repeat_the_page_of_its_lookout(self):
        own, shared = ([Alarm(Problem(key, "critical", "", ""), outage="db")]
                       for key in ("group:db", "node:node1"))
        self.feed.update({"cluster": "prod"}, shared, own, True, False)
        self.assertEqual([*self.feed.own, *self.feed.shared], ["critical group:db"])

    def test_each_recipient_gets_an_end_however_late(self):
        self.post(a="warning")
        self.assertEqual([self.post(failing=each) for each in ("first", "first", "", "")], [["a warning ended"]] * 3 + [[]])
        self.post(a="warning")
        self.assertEqual([self.post(failing="second") for _ in range(3)], [["a warning ended"], [], []])
        self.assertEqual(self.feed.failing_s(), 0)
        self.post(failing="first second")
        self.assertGreater(self.feed.failing_s(), 0)

    def test_a_former_sender_fires_nothing_again(self):
        self.post(a="critical")
        self.assertEqual(self.post(is_sender=False), [])
        former, self.feed = self.feed, alertmanager.Feed(self.registry)
        self.assertEqual([self.post(), self.post()], [["a critical ended"], []])
        self.feed = former
        self.assertEqual(self.post(), [])

    def test_neither_a_restore_nor_a_full_disk_loses_an_end(self):
        self.post(a="critical")
        self.registry.clear()
        self.registry.is_full = True
        self.assertEqual(self.post(b="warning"), ["a critical ended", "b warning"])
        self.assertEqual(self.post(), ["b warning ended"])

    def test_single_machines_with_the_default_name_have_different_alerts(self):
        alarms = [Alarm(Problem("group:web", "critical", "", ""))]
        for name, nodes, label in (("cluster", "a", "a"), ("prod", "a", "prod"),
                                   ("cluster", "ab", "cluster")):
            feed = alertmanager.Feed(Registry())
            status = {"cluster": name, "nodes": [{"name": each} for each in nodes], "problems": []}
            feed.update(status, alarms, [], True, False)
            feed.end_earlier_pages("a", status)
            alerts = feed.due(["first"])[0].alerts
            self.assertEqual({each["labels"]["cluster"] for each in alerts} - {""}, {label})

    def test_a_silence_changes_no_alert(self):
        self.post(a="critical")
        self.assertEqual(self.post(is_silenced=True, b="critical"), ["a critical"])

    def test_only_sight_ends_the_alert_of_a_blind_node(self):
        self.post(is_sender=False, sight="critical")
        self.feed = alertmanager.Feed(self.registry)
        self.assertEqual(self.post(is_sender=False), ["sight critical"])
        self.assertEqual(self.post(), ["sight critical ended"])

    def test_only_sight_ends_the_page_for_a_lost_peer(self):
        alarm = Alarm(Problem("node:a@b", "critical", "", ""), outage=BLINDNESS)
        self.feed.update(None, None, [alarm], False, False)
        self.feed = alertmanager.Feed(self.registry)
        self.assertEqual(self.post(is_sender=False), ["node:a@b critical"])
        self.assertEqual(self.post(), ["node:a@b critical ended"])

    def test_the_pages_of_a_fenced_node_are_ended_once(self):
        alarms = [Alarm(Problem(key, "critical", "", "")) for key in ("sight", "node:a@b")]
        status = {"cluster": "prod", "nodes": [{"name": "a"}, {"name": "b"}]}
        self.enterContext(mock.patch("os.uname", return_value=mock.Mock(nodename="b")))
        self.feed.update(status, None, alarms, False, False)
        pages, self.feed.own = [each["labels"] for each in self.feed.own.values()], {}
        self.post()
        self.feed.end_pages_of([{"id": 1, "node": "b"}], status)
        self.assertEqual([each["labels"] for each in self.feed.shared.values()], pages)
        self.assertEqual(self.post(after_s=1), ["node:a@b critical ended", "sight critical ended"])
        self.feed.end_pages_of([{"id": 1, "node": "b"}], status)
        self.assertEqual(self.post(after_s=1), [])

    def test_the_pages_about_the_own_disk_are_ended_once_it_works(self):
        def post_ends(*faults, is_current=True, failing=""):
            conditions = [{"kind": kind, "node": node} for kind, node in faults]
            status = {"cluster": "prod", "problems": [{"conditions": conditions}]}
            self.feed.end_earlier_pages("a", status if is_current else None)
            return set(self.post(failing=failing))
        ends = {"fault:a critical ended", "sight critical ended"}
        self.assertEqual(post_ends(is_current=False), set())
        self.assertEqual(post_ends(("journal-full", "a")), set())
        self.assertEqual(post_ends(failing="first second"), ends)
        self.assertEqual(post_ends(("journal-write", "a")), set())
        self.assertEqual(post_ends(("journal-write", "b")), ends)
        self.assertEqual([post_ends(), post_ends(is_current=False), post_ends()], [set()] * 3)

    def test_a_host_name_may_differ_by_its_domain(self):
        for own, node, host in ("a.example", "b", "b.example"), ("a", "b.example", "b"):
            with mock.patch("os.uname", return_value=mock.Mock(nodename=own)):
                ends = alertmanager.end_blindness(node, {"cluster": "prod", "nodes": []})
            self.assertCountEqual([each["labels"]["node"] for each in ends.values()], [node, host])

    def test_a_boot_repeats_a_page_only_when_it_is_due_again(self):
        alarm = Alarm(Problem("sight", "critical", "", ""), outage=BLINDNESS)
        self.feed.update(None, None, [alarm], False, False)
        self.feed = alertmanager.Feed(self.registry, has_booted=True)
        self.assertEqual(self.post(is_sender=False), [])
        self.feed.update(None, None, [alarm], False, False)
        self.assertEqual(self.post(is_sender=False), ["sight critical"])
        self.feed = alertmanager.Feed(self.registry, has_booted=True)
        self.assertEqual(self.post(), ["sight critical ended"])

    def test_the_copy_of_a_silence_expires(self):
        status = {"silence": {"until": "1970-02-01T00:00:00.000Z"}}
        for day, seen, is_on in (30, status, True), (30, None, True), (31, None, False), (1, None, False), (30, {"stale": True}, False):
            with mock.patch("time.time", return_value=day * 86400):
                self.assertEqual(silence.is_on(seen, False), is_on, (day, seen))


class Length(unittest.TestCase):
    def test_silence_reads_durations_as_the_command_line_does(self):
        with open(f"{SOURCE}/tests/unit/cli/durations.txt", encoding="utf-8") as samples:
            for seconds, text in (line.rstrip("\n").split(" ", 1) for line in samples):
                with self.subTest(text):
                    if int(seconds):
                        self.assertEqual(silence.parse_length(text), int(seconds))
                    else:
                        self.assertRaises(BadSettings, silence.parse_length, text)


if __name__ == "__main__":
    main()
