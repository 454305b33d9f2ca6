#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The metrics of incidents, downtime and fencing, and scrapes of a hung service."""

import concurrent.futures
import json
import os
import re
import signal
import subprocess
import time
import urllib.request

from commands import CliTest, CommandTest, open_url
from harness import LIMIT, SOURCE, main, until
from scripted_adapter import NODES, PacemakerTest, group, guid, resource


class Target:
    """A `clusport serve` that has begun to count. Each scrape checks that no counter falls."""

    def __init__(self, test):
        self.test, self.last = test, {}
        self.process = test.spawn("serve", "--listen", "127.0.0.1:0", stderr=None)
        self.url = self.process.stdout.readline().strip() + "metrics"
        until(lambda: [port["pid"] for port in test.json("ports")["ports"]].count(self.process.pid) >= 2)  # events and outages

    def scrape(self, timeout=None):
        headers = {"X-Prometheus-Scrape-Timeout-Seconds": timeout} if timeout else {}
        with open_url(urllib.request.Request(self.url, headers=headers)) as response:
            samples = {name: float(value) for name, value in re.findall(r"^(\w.*) (\S+)$", response.read().decode(), re.M)}
        for name, value in samples.items():
            if "_total" in name:
                self.test.assertGreaterEqual(value, self.last.get(name, 0), name)
        self.last = samples
        return samples

    def await_events(self, kind, count):
        """Returns a scrape that began after this many events."""
        until(lambda: self.scrape()[f'clusport_events_total{{kind="{kind}"}}'] >= count)
        return self.scrape()


def of_group(metric, name, planned="false"):
    return f'clusport_group_{metric}{{group="{name}",planned="{planned}"}}'


def counted_causes(samples):
    return {name.partition("{")[2][:-1]: value for name, value in samples.items() if name.startswith("clusport_incidents_total") and value}


class OneMachine(CommandTest):
    def test_counters_exist_before_the_first_incident(self):
        samples = Target(self).scrape()
        for metric in "incidents_total", "downtime_seconds_total", "max_downtime_seconds_total", "in_incident":
            self.assertEqual([samples[of_group(metric, self.group, planned)] for planned in ("false", "true")], [0, 0])
        with open(f"{SOURCE}/docs/man/clusport-history.1.md") as page:
            section = page.read().partition("\n## CAUSES")[2].partition("\n## ")[0]
        self.assertEqual(set(re.findall(r'cause="([^"]*)"', " ".join(samples))), set(re.findall(r"^- `(\S+)`\\$", section, re.M)))

    def test_planned(self):
        target = Target(self)
        self.do(f"resource online {self.dummy('app')} --wait", "group offline planned --wait")
        samples = target.await_events("incident.ended", 1)
        self.assertEqual(counted_causes(samples), {'cause="request",planned="true"': 1})
        self.assertEqual([samples[of_group("incidents_total", "planned", planned)] for planned in ("false", "true")], [0, 1])
        self.done("group", "rename", "planned", "renamed")
        self.group = "renamed"
        self.assertEqual(target.scrape()[of_group("incidents_total", "renamed", "true")], 0)

    def test_hung_service(self):
        target = Target(self)
        self.service.process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(self.service.process.pid, os.WUNTRACED)
            for _ in range(20):  # the scrapes share one thread that waits for the service
                self.assertEqual(target.scrape("0.1")["clusport_up"], 0)
            self.assertLess(len(os.listdir(f"/proc/{target.process.pid}/task")), 20)
        finally:
            self.service.process.send_signal(signal.SIGCONT)
        for timeout in "60", "soon", "-1", "nan", "1e999":
            self.assertEqual(target.scrape(timeout)["clusport_up"], 1, timeout)


class Pacemaker(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.causes[guid("web")] = {"cause": "resource-failed", "planned": False, "summary": "page failed", "resource": guid("page")}
        self.start(groups=[group("web")], resources=[resource("page", "web")])

    def incident(self):
        return self.json("history")["incidents"][-1]

    def fail_page(self, target):
        """Returns when the downtime has risen during the incident."""
        downtime = of_group("downtime_seconds_total", "web")
        before = target.scrape()[downtime]
        self.report_web("Failed")
        until(lambda: target.scrape()[downtime] > before + 0.05)
        self.assertEqual(target.last[of_group("in_incident", "web")], 1)

    def start_page(self, operation):
        """Only a start proves the downtime: without one, its minimum can fall to 0 at the end."""
        self.report(groups=[group("web")], resources=[resource("page", "web")],
                    operations=[{"id": operation, "kind": "start", "resource": guid("page"), "node": "1",
                                 "ago_ms": 0, "duration_ms": 1}])

    def test_a_crash_loop_counts_once(self):
        target = Target(self)
        for operation in 1, 2, 3:
            self.fail_page(target)
            self.start_page(operation)
            until(lambda: self.incident()["ended"])
        self.assertEqual(self.incident()["id"], 1)
        self.causes[guid("web")] = {"cause": "standby", "planned": True, "summary": "node1 is in standby"}
        self.report_web("Offline")  # another incident ends the loop at once
        samples = target.await_events("incident.began", 3)
        self.assertEqual(counted_causes(samples), {'cause="resource-failed",planned="false"': 1, 'cause="standby",planned="true"': 1})
        self.assertEqual([samples[of_group(metric, "web")] for metric in ("incidents_total", "in_incident")], [1, 0])
        loop = self.json("history")["incidents"][0]
        self.assertEqual([samples[of_group(metric, "web")] for metric in ("downtime_seconds_total", "max_downtime_seconds_total")],
                         [loop["downtime_ms"] / 1000, loop.get("max_downtime_ms", loop["downtime_ms"]) / 1000])

    def test_a_new_process_counts_only_further_downtime(self):
        first, downtime = Target(self), of_group("downtime_seconds_total", "web")
        self.fail_page(first)
        second = Target(self)
        self.start_page(1)
        samples = second.await_events("incident.ended", 1)
        self.assertEqual(samples[of_group("incidents_total", "web")], 0)
        self.assertLessEqual(samples[downtime], round(self.incident()["downtime_ms"] / 1000 - first.last[downtime], 3))

    def test_a_deleted_group_counts_once(self):
        target = Target(self)
        self.fail_page(target)
        self.report(whole=True, nodes=self.first["nodes"], groups=[], resources=[])
        samples = target.await_events("incident.ended", 1)
        self.assertEqual((list(counted_causes(samples).values()), [name for name in samples if 'group="web"' in name]), ([1], []))

    def test_no_counter_falls_when_its_object_is_deleted_during_a_scrape(self):
        def scrape_until_deleted():
            deadline = time.monotonic() + LIMIT  # until() would pause between the scrapes
            while of_group("incidents_total", "web") in target.scrape():
                self.assertLess(time.monotonic(), deadline, "the group has kept its counter")

        target = Target(self)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for count in range(1, 21):
                self.report_web("Failed")
                target.await_events("incident.began", count)
                scrapes = pool.submit(scrape_until_deleted)
                self.report(whole=True, nodes=self.first["nodes"], groups=[], resources=[])
                scrapes.result()
                target.await_events("group.deleted", count)
                self.report(**self.first)

    def test_a_lost_node_and_a_stopped_one(self):
        def lost():
            samples = target.scrape()
            return [samples[f'clusport_node_lost{{node="{node["name"]}"}}'] for node in NODES]

        target = Target(self)
        self.causes["2"] = {"cause": "node-lost", "planned": False, "summary": "node2 was lost"}
        self.causes["3"] = {"cause": "standby", "planned": True, "summary": "node3 was shut down"}
        self.assertEqual(lost(), [0, 0, 0])
        self.report(nodes=[{**node, "state": "Down"} for node in NODES[1:]])
        until(lambda: len(self.json("history")["outages"]) == 2)
        self.assertEqual(lost(), [0, 1, 0])
        self.report(nodes=NODES)
        until(lambda: lost() == [0, 0, 0])
        self.report(quorate=False)
        until(lambda: target.scrape()["clusport_stale"])
        self.assertEqual([name for name in target.last if name.startswith("clusport_node_lost")], [])

    def test_fencing(self):
        target = Target(self)
        for number, succeeded in enumerate([False, False, True]):
            self.send(report="fenced", id=f"f{number}", node="node2", action="reboot", succeeded=succeeded, error="", reason="",
                      executor="node1", origin="node1", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        samples = target.await_events("node.fenced", 1)
        self.assertEqual([samples[f'clusport_node_{metric}_total{{node="{node}"}}'] for metric in ("fencings", "fencing_failures")
                          for node in ("node1", "node2")], [0, 1, 0, 2])


class Dashboard(CliTest):
    def test_queries_are_valid(self):
        with open(f"{SOURCE}/packaging/monitoring/clusport-dashboard.json") as file:
            queries = [target["expr"].replace("$__range", "6h") for panel in json.load(file)["panels"] for target in panel["targets"]]
        rules = {"groups": [{"name": "dashboard", "rules": [{"record": f"query{i}", "expr": query} for i, query in enumerate(queries)]}]}
        check = subprocess.run(["promtool", "check", "rules", "/dev/stdin"], input=json.dumps(rules), capture_output=True, text=True, timeout=LIMIT)
        self.assertIn(f"SUCCESS: {len(queries)} rules found", check.stdout, check.stderr)


if __name__ == "__main__":
    main()
