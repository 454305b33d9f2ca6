#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Incidents, reasons and forecasts in the Python package."""

from datetime import datetime, timedelta, timezone

import clusport
from commands import CommandTest
from harness import LIMIT, main
from scripted_adapter import PacemakerTest, fate, group, guid, resource


class History(CommandTest):
    def test_incidents(self):
        self.dummy("app")
        with clusport.Cluster() as cluster, cluster.watch("incident.ended", timeout=LIMIT) as events:
            own = cluster.groups[self.group]
            own.online(wait=True)
            with cluster.reason("update"):
                with cluster.reason("inner"):
                    pass
                own.offline(wait=True)
            event = next(events)
            own.online(wait=True)
            own.offline(wait=True)
            next(events)

            first, second = cluster.history(self.group)
            self.assertIs(event.new["planned"], True)
            self.assertEqual((first.id, first.cause, first.from_node, first.reason, second.reason), (event.new["id"], "request", "node1", "update", None))
            self.assertEqual(first.began.isoformat(timespec="milliseconds").replace("+00:00", "Z"), self.json("history")["incidents"][0]["began"])
            self.assertIn(("stop", "app"), [(step.kind, step.resource) for step in first.steps])
            self.assertEqual(cluster.history(until=first.began - timedelta(days=1)), [])
            self.assertEqual(cluster.history(since=second.began + timedelta(days=1)), [])
            self.assertEqual(cluster.history("other"), [])
            with self.assertRaises(clusport.Error), cluster.reason("x" * 1001):
                pass


class Check(PacemakerTest):
    def test_forecast(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        reason = {"kind": "failures", "node": "node2", "text": "it failed", "time": "2020-12-03T08:00:00Z", "remedy": "clean", "later": 1}
        with clusport.Cluster() as cluster:
            self.forecast(groups=[fate("web", "node1", None, summary="nowhere", reasons=[reason])])
            obstacle = clusport.Obstacle("failures", "it failed", "node2", datetime(2020, 12, 3, 8, tzinfo=timezone.utc), "clean")
            self.assertEqual(cluster.check().groups,
                             (clusport.GroupForecast("web", guid("web"), "node1", False, None, True, False, "nowhere", (), (obstacle,)),))
            self.assertFalse(cluster.check().ok)
            self.forecast(groups=[fate("web", "node1", "node2")])
            self.assertTrue(cluster.check().ok)
            self.forecast(state="outdated")
            self.assertFalse(cluster.check(timeout=0).ok)


if __name__ == "__main__":
    main()
