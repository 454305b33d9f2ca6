#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Incidents, reasons, forecasts and last known states in the Python package."""

import time
from datetime import datetime, timedelta, timezone

import clusport
from commands import CommandTest
from harness import LIMIT, main, until
from scripted_adapter import NODES, PacemakerTest, fate, group, guid, resource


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
            self.assertIn(clusport.GroupHealth("web", guid("web"), "whole"), cluster.check().health)
            self.forecast(state="outdated")
            self.assertFalse(cluster.check(timeout=0).ok)


class Records(PacemakerTest):
    def test_outages(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("page", "web", node="2")])
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss",
                "steps": [{"kind": "notice", "text": "Corosync noticed it", "ago_ms": 0, "duration_ms": 0}]}
        self.causes = {"2": lost, guid("web"): lost}
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.report_web("Offline", "2")
        with clusport.Cluster() as cluster:
            incident, = until(cluster.history)
            outage, = until(lambda: cluster.outages("node2"))
            self.assertEqual((outage.node, outage.cause, outage.ended, outage.affected), ("node2", "node-lost", None, (incident.id,)))
            self.assertIn("Corosync noticed it", [step.text for step in outage.steps])
            self.report(nodes=[NODES[1]])
            self.assertGreaterEqual(until(lambda: cluster.outages()[0].ended), outage.began)
            self.assertEqual(cluster.outages("node3") + cluster.outages(until=outage.began - timedelta(days=1)), [])

    def test_an_incident_that_gets_worse(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.causes[guid("web")] = {"cause": "standby", "planned": True, "summary": "node1 is in standby"}
        self.report_web("OfflinePending")
        with clusport.Cluster() as cluster:
            until(cluster.history)
            self.causes[guid("web")] = {"cause": "resource-failed", "planned": False, "summary": "page did not stop"}
            self.report_web("Failed", failure="stop on node1 timed out", failure_time=int(time.time()))
            until(lambda: len(cluster.history()) == 2)
            first, second = cluster.history()
        self.assertEqual((first.outcome, first.supersedes, second.supersedes), ("superseded", None, first.id))
        self.assertEqual(first.max_downtime_ms, self.json("history")["incidents"][0]["max_downtime_ms"])

    def test_gaps(self):
        self.start()
        with clusport.Cluster() as cluster:
            self.assertEqual(cluster.gaps(), [])
            self.send(report="quorum", quorate=False)
            gap, = until(cluster.gaps)
            self.assertEqual((gap.ended, gap.text, gap.reason, gap.node), (None, "this node has no quorum", "no-majority", None))
            self.assertEqual(cluster.gaps(until=gap.began - timedelta(days=1)), [])


class WithoutQuorum(PacemakerTest):
    def test_snapshot_waits(self):
        self.start(groups=[group("web")])
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["quorate"] is False)
        cluster = self.enterContext(clusport.Cluster())
        web = cluster.groups["web"]
        self.assertEqual(web.info.state, "Online")
        events = self.enterContext(cluster.watch("group.state", objects=[web], initial=True, timeout=0))
        with self.assertRaisesRegex(clusport.Error, "only the last known states"):
            list(events)

        revision = self.revision()
        self.report(groups=[{**group("web"), "owner": "2"}], quorate=False)
        until(lambda: self.revision() > revision)
        self.send(report="quorum", quorate=True)
        event = events.next(LIMIT)
        self.assertEqual((event.initial, event.node), (True, "node2"))


if __name__ == "__main__":
    main()
