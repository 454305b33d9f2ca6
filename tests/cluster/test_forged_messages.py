#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The judge accepts true messages and lists of problems, and notices each forgery: test_forged_messages.py BUILD. It needs no nodes.

told_runs.tar.xz has records of test_incidents.py, without their histories."""

import json
import re
import tarfile
import unittest

from harness import SOURCE, main
from judge import alerts
from judge.case import Case
from judge.verdict import complaints

RECOVERY = r" runs?( on \S+)? again"


def message(time, words, node="node1"):
    return {"time": time, "node": node, "text": f"Cluster lab: {words}\nDetails: clusport status"}


def rewritten(case, pattern, replacement):
    """Yields the messages with one first line changed."""
    messages = case.record["messages"]
    for i, each in enumerate(messages):
        first, rest = each["text"].split("\n", 1)
        if re.search(pattern, first):
            yield [*messages[:i], {**each, "text": f"{re.sub(pattern, replacement, first)}\n{rest}"}, *messages[i + 1:]]


def matching(case, pattern):
    return [each for each in case.record["messages"] if re.search(pattern, each["text"])]


def long_outages(case):
    """Yields a group, and a time at which the cluster has long known that it is down."""
    for group in case.truth.groups:
        for began, ended in case.truth.surely_down(group):
            if ended > began + case.truth.timing.notice + 10:
                yield group, ended - 2


class Forgeries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tarfile.open(f"{SOURCE}/tests/cluster/told_runs.tar.xz", "r|xz") as archive:
            cls.cases = [Case(json.load(archive.extractfile(each))) for each in archive if each.isfile()]

    def assert_noticed(self, kind, forge, plans="", field="messages"):
        forged = [Case({**case.record, field: value}, case.truth) for case in self.cases if re.search(plans, case.record["plan"])
                  for value in forge(case) if value != case.record[field]]
        self.assertTrue(forged, "no record has such a thing")
        for case in forged:
            self.assertTrue(any(complaints(case, {kind: alerts.ASSERTIONS[kind]})), (case.record["plan"], case.record[field]))

    def assert_addition_is_noticed(self, kind, add, plans=""):
        self.assert_noticed(kind, lambda case: ([*case.record["messages"], each] for each in add(case)), plans)

    def test_the_true_ones_pass(self):
        self.assertEqual([(case.record["plan"], each) for case in self.cases for each in complaints(case, alerts.ASSERTIONS)], [])

    def test_the_wrong_node(self):
        for pattern in r"(?<= on node)\d(?=\S* again)", r"(?<=: node)\d(?=\S* (was lost|is back|is down|cannot see))", r"(?<=monitor on node)\d":
            self.assert_noticed("false message", lambda case: rewritten(case, pattern, lambda match: str(int(match[0]) % len(case.truth.nodes) + 1)))

    def test_copies(self):
        self.assert_noticed("flood", lambda case: [case.record["messages"] * 50])
        self.assert_addition_is_noticed("flood", lambda case: [{**each, "time": each["time"] + 1} for each in case.record["messages"]], ": [^;]*$")

    def test_a_third_message_for_a_plain_failover(self):
        self.assert_addition_is_noticed("flood", lambda case: [{**each, "text": each["text"].replace("DOWN", "still DOWN")}
                                                               for each in matching(case, "DOWN")], ": power [^;]*$")

    def test_a_false_all_clear(self):
        for words in "{} runs again", "{} kept running", "{} is now offline", "resolved: a node was lost":
            self.assert_addition_is_noticed("false message", lambda case: [
                message(time, words.format(group)) for group, time in long_outages(case) if any(each["time"] < time for each in matching(case, "DOWN"))])
        self.assert_addition_is_noticed("false message", lambda case: [message(step["undoing"], f"{step['nodes'][0]} is back")
                                                                       for step in case.truth.named("power")], "^three")

    def test_a_missing_or_late_all_clear(self):
        for alarm, ending in ("DOWN", RECOVERY), ("is down", "is back"), ("cannot see", "sees the cluster again"):
            for delays in [], [300]:
                self.assert_noticed("no all-clear", lambda case: [[
                    {**each, "time": each["time"] + delay} for each in case.record["messages"]
                    for delay in (delays if re.search(ending, each["text"]) else [0])]] * bool(matching(case, alarm)))

    def test_a_false_alarm(self):
        for words in "web is DOWN", "node2 is down", "node1 cannot see the cluster", "web runs again", "a link is dead":
            for plans in ": standby", "cloud: cut":
                self.assert_addition_is_noticed("false alarm", lambda case: [message(case.truth.steps[0]["undone"], words)], plans)

    def test_an_alarm_after_clean_stops_needs_a_loss_of_quorum(self):
        record = next(case.record for case in self.cases if ": standby" in case.record["plan"])
        stops = [{**record["steps"][0], "name": "leave", "nodes": [node]} for node in ("node1", "node2")]
        record = {**record, "nodes": ["node1", "node2", "node3"], "messages": [message(stops[0]["undone"], "web is DOWN", "node3")]}
        self.assertEqual([any(alerts.news_follows_a_fault(Case({**record, "steps": stops[:count]}))) for count in (1, 2)], [True, False])

    def test_a_first_line_that_the_clients_contradict(self):
        self.assert_addition_is_noticed("false message", lambda case: [message(case.record["ended"], "cache-clone is DOWN")])
        self.assert_noticed("false message", lambda case: rewritten(case, r"(runs on \S+ again) after [^:]*", r"\1 after 30 min 0 s"))
        self.assert_noticed("false message", lambda case: rewritten(case, r"(on \S+ again) after [^:]* min[^:]*", r"\1 after 1.4 s"))

    def test_dropped_and_late_alarms(self):
        self.assert_noticed("untold", lambda case: [[]] * bool(matching(case, f"DOWN|{RECOVERY}")))
        self.assert_noticed("untold", lambda case: [[{**each, "time": each["time"] + 30} for each in case.record["messages"]]], "^three.*: power|crash")

    def test_each_unplanned_record_needs_a_message(self):
        """In two of the kept runs, a notifier of release 1.2 has hidden the crash of a node."""
        with tarfile.open(f"{SOURCE}/tests/cluster/judged_runs.tar.xz", "r|xz") as archive:
            cases = {each.name.split("/")[0]: Case(json.load(archive.extractfile(each)))
                     for each in archive if each.name.endswith("/record.json")}
        self.assertEqual({name for name in cases if any(alerts.records_are_named(cases[name]))},
                         {"seed-840024-pacemaker3", "seed-840030"})
        for name, case in cases.items():
            has_fault = not all(each["planned"] for each in case.incidents + case.outages)
            silent = Case({**case.record, "messages": []}, case.truth)
            self.assertEqual(any(alerts.records_are_named(silent)), has_fault, name)

    def test_cannot_see_is_no_excuse(self):
        def replace(case):
            return [[message(each["time"], f"{each['node']} cannot see the cluster", each["node"]) for each in case.record["messages"]]]
        for kind in "untold", "false message":
            self.assert_noticed(kind, replace, "^three.*: power|crash")

    def test_a_false_list_of_problems(self):
        def listing(problems, is_chosen):
            return lambda case: [[{**each, "status": {**each["status"], "problems": problems}}] for each in case.record["statuses"] if is_chosen(each)]
        problem = {"key": "group:web", "kind": "down", "severity": "warning", "summary": "", "affects": []}
        for fields in {"affects": [{"type": "group", "name": "web", "down": True}]}, {"key": "node:node2", "kind": "node-lost"}, {"severity": "critical"}:
            self.assert_noticed("problem list", listing([{**problem, **fields}], lambda each: each["moment"] == "repaired"), field="statuses")
        for text in '"down": true', '"node-lost"':
            self.assert_noticed("problem list", listing([], lambda each: text in json.dumps(each["status"])), field="statuses")


if __name__ == "__main__":
    main()
