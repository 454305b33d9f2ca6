# SPDX-License-Identifier: MIT
"""A made-up cluster and clock, for the tests of what clusport-notify decides to send."""

import datetime
import sys
import unittest

from harness import SOURCE

sys.dont_write_bytecode = True
sys.path.insert(0, f"{SOURCE}/src/notifier")
from clusport_notify.decide import Told, decide
from clusport_notify.survey import Check, Survey
from clusport_notify.wording import Context
from surroundings import QUIET, Pager, through_storage

START = 1.8e9


def timestamp(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.000Z")


class Cluster(unittest.TestCase):
    """What was told goes through its stored form at each check, as if another node took over each time."""

    def setUp(self):
        self.now, self.told, self.context, self.texts = START, Told(), {}, []
        self.nodes = {name: {"name": name, "state": "Up"} for name in ("node1", "node2", "node3")}
        self.groups, self.failed, self.problems, self.history = {}, {}, {}, {"incidents": [], "outages": [], "gaps": []}
        self.has_history, self.is_silenced, self.forecast = True, False, "current"
        self.pager = Pager()
        self.set("web", "whole")

    def set(self, name, health, **more):
        self.groups[name] = {"name": name, "state": "Online" if health == "whole" else "Pending", "health": health, "at_risk": False,
                             "owner": "node1", **more}

    def problem(self, key, cause, *groups, effect="down", **fields):
        """Lists a problem. Its groups leave all others."""
        self.unlist(groups)
        severity = "critical" if groups and effect == "down" else "warning"
        self.problems[key] = {"key": key, "name": key.split(":")[1], "kind": "", "severity": severity, "lasting": severity, "urgent": True,
                              "risk_only": False, "since": None, "summary": cause, "cause": cause, "why": "", "advice": "", "incidents": [],
                              "affects": [{"type": "group", "name": each, "down": effect == "down",
                                           "effect": effect, "text": f"{each} is {effect}"}
                                          for each in groups], **fields}

    def unlist(self, groups):
        for key, problem in list(self.problems.items()):
            problem["affects"] = [each for each in problem["affects"] if each["name"] not in groups]
            if not problem["affects"]:
                problem["severity"] = problem["lasting"] = "warning"
                if self.nodes.get(problem["name"], {}).get("state") != "Down":
                    del self.problems[key]

    def record(self, kind, **facts):
        self.history[kind].append({"id": len(self.history[kind]) + 1, "began": timestamp(self.now), "ended": None, "planned": False,
                                   "cause_id": len(self.history[kind]) + 1, "count": 1, "downtime_ms": 2000, "failed": [], "was_fenced": False, **facts})
        return self.history[kind][-1]

    def begin(self, name, **facts):
        self.set(name, "down")
        incident = self.record("incidents", **{"group": name, "cause": "resource-failed", "summary": "app failed", **facts})
        self.problem(f"group:{name}", incident["summary"], name, incidents=[incident["id"]],
                     urgent=not incident["planned"] and incident["cause"] != "rebalance")
        return incident

    def lose(self, node, *groups, **facts):
        self.nodes[node]["state"] = "Down"
        facts = {"cause": "node-lost", "summary": f"{node} was lost", "from": node, **facts}
        incidents = [self.begin(name, **facts) for name in groups]
        self.problem(f"node:{node}", facts["summary"], *groups, incidents=[each["id"] for each in incidents], urgent=not facts.get("planned"),
                     advice="start it")
        return self.record("outages", node=node, **facts), incidents

    def end(self, *records, **facts):
        for record in records:
            record.update({"ended": timestamp(self.now), **facts})
            if "node" in record:
                self.nodes[record["node"]]["state"] = "Up"
            else:
                self.set(record["group"], "whole")
            self.unlist([record.get("group")])

    def wait(self, seconds):
        """Returns the severities and first lines of the messages in that time."""
        sent, end = [], self.now + seconds
        while self.now < end:
            status = {"nodes": list(self.nodes.values()), "groups": list(self.groups.values()), "problems": list(self.problems.values()),
                      "forecast": {"state": self.forecast}, "maintenance": "cluster:maintenance" in self.problems,
                      "resources": [{"name": name, "group": group, "state": "Failed"} for name, group in self.failed.items()]}
            check = Check(self.now, status, self.history if self.has_history else None, **self.context)
            items = Survey(check, self.told.cursor, self.told.items()).find_items()
            context = Context("prod", QUIET, self.is_silenced, status["problems"])
            told = self.told.restart_waits(check.started_at)
            told = told._replace(cursor=check.advance(told.cursor))
            told, messages = decide(told, items, self.now, context)
            self.pager.follow(told, self.now, context)
            self.told = through_storage(told)
            self.texts += ["\n".join(each.lines) for each in messages]
            sent += [each.lines[0].replace("Cluster prod", each.severity) for each in messages]
            self.now = min(max(told.due_at(QUIET), self.now + 1), self.now + 100, end)
        return sent

    def assert_sent(self, *expected, within=9):
        self.assertEqual(self.wait(within), list(expected))

    def assert_alerts(self, *expected, within=9):
        """Checks each second, because a page can begin or end without a message."""
        for _ in range(within):
            self.wait(1)
        self.assertCountEqual(self.pager.take(), expected)

    def assert_silent(self, seconds=3 * QUIET):
        self.assert_sent(within=seconds)
