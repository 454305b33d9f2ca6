#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport serve` as browsers, Prometheus and web servers use it."""

import http.client
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import time

from commands import CommandTest
from files import read, write
from gateway import Gateway, next_event
from handles import Handles
from harness import LIMIT, SOURCE, main, until


class UnixConnection(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost", timeout=LIMIT)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


class Serve(CommandTest):
    def changes(self, stream, count):
        """Returns the ids and the data of the next events of the cluster."""
        messages = iter(lambda: next_event(stream), None)
        changes = ((position, event) for position, kind, event in messages if not kind)
        return list(itertools.islice(changes, count))

    def read_until(self, stream, first, last):
        """Checks that the stream has these revisions, and returns the id of the last one."""
        changes = self.changes(stream, last - first + 1)
        self.assertEqual([(int(position.partition("@")[0]), event["revision"])
                          for position, event in changes], [(n, n) for n in range(first, last + 1)])
        return changes[-1][0]

    def await_metric(self, gateway, name, value):
        """Events reach the gateway as they reach any program. One more event, and the count may be there."""
        for _ in range(1000):
            found = gateway.metrics().get(name)
            if found == value:
                return
            self.assertLess(found or 0, value, name)  # it does not go back
            self.done("group", "create", "next")
            self.done("group", "delete", "next")
        self.fail(f"{name} is {found}, not {value}")

    def test_status_is_that_of_the_command_line(self):
        self.dummy("status-r")
        status, text = Gateway(self).get("/status")
        self.assertEqual((status, json.loads(text)), (200, self.json("status")))

    def test_only_the_server_loads_the_libraries_of_the_web(self):
        server, watch = Gateway(self).process, self.spawn("watch")
        self.await_port(server)
        self.await_port(watch)
        self.assertEqual({port["program"] for port in self.json("ports")["ports"]}, {"clusport"})
        self.assertNotRegex(read(f"/proc/{watch.pid}/maps"), "libmicrohttpd|libgnutls")

    def test_requests_close_their_handles(self):
        handles = Handles(self)
        gateway = Gateway(self, env=handles.env)
        self.await_port(gateway.process)
        opened, kept = handles.count()
        for path, status in ("/status", 200), ("/metrics", 200), ("/api/v1/events?since=1@0", 410):
            self.assertEqual(gateway.get(path)[0], status)
        self.assertEqual(handles.count(), (opened + 3, kept))
        until(lambda: [port["pid"] for port in self.json("ports")["ports"]].count(gateway.process.pid) == 2)  # events and outages

    def test_events_go_on_where_they_ended(self):
        gateway = Gateway(self)
        first = self.revision()
        with gateway.open("/api/v1/events") as stream:
            self.assertEqual(stream.getheader("Content-Type"), "text/event-stream")
            self.done("group", "create", "a")
            last = self.revision()
            position = self.read_until(stream, first + 1, last)
        self.done("group", "delete", "a")
        with gateway.open("/api/v1/events", Last_Event_ID=position) as stream:
            self.done("group", "create", "b")
            middle = self.revision()
            self.read_until(stream, last + 1, middle)
            self.service.restart()
            self.done("group", "delete", "b")
            self.read_until(stream, middle + 1, self.revision())
        with gateway.open(f"/api/v1/events?since={first}&filter=group.deleted") as stream:
            self.assertEqual(next_event(stream)[1], "begin")
            self.assertEqual([next_event(stream)[2]["name"] for _ in range(2)], ["a", "b"])
        with gateway.open("/api/v1/events?filter=group.added,resource.added") as stream:
            self.done("group", "create", "new")
            self.done("resource", "create", "inside", "--group", "new", "--type", "ocf:heartbeat:Dummy")
            added = self.changes(stream, 2)[-1][1]
            self.assertEqual((added["group"], added["owner"]), ("new", "node1"))
        self.done("group", "delete", "new", "--recursive")

    def test_the_cluster_is_made_anew(self):
        """Its revisions begin again, and no reader may wait for the old ones."""
        gateway = Gateway(self)
        self.done("group", "create", "old")
        with gateway.open("/api/v1/events") as stream:
            history = next_event(stream)[2]["history"]
            self.service.end(signal.SIGKILL)
            os.rename(f"{self.service.folder}/state", f"{self.service.folder}/old")
            self.service.start()
            with self.assertRaises(EOFError):
                while True:
                    next_event(stream)
        with gateway.open("/api/v1/events") as stream:
            self.assertNotEqual(next_event(stream)[2]["history"], history)
            self.done("group", "create", "new")
            self.assertEqual(self.changes(stream, 1)[0][1]["name"], "new")
        counter = 'clusport_events_total{kind="group.added"}'
        before = gateway.metrics()[counter]
        for _ in range(1000):
            self.done("group", "create", "next")
            self.done("group", "delete", "next")
            if gateway.metrics()[counter] > before:
                return
        self.fail("events of the new cluster are not counted")

    def test_metrics(self):
        gateway, name = Gateway(self), self.dummy('a "quoted" \\ name')
        labels = '{resource="a \\"quoted\\" \\\\ name",group="metrics"'
        self.done("resource", "online", name, "--wait")
        self.assertEqual(gateway.metrics()[f'clusport_resource_state{labels},state="Online"}}'], 1)
        self.assertEqual(gateway.metrics()['clusport_group_owner{group="metrics",node="node1"}'], 1)
        failed_at = time.time()
        self.done("resource", "fail", name)
        self.await_state("online", name)
        self.await_metric(gateway, f"clusport_resource_failures_total{labels}}}", 1)
        self.await_metric(gateway, f"clusport_resource_restarts_total{labels}}}", 1)
        before = gateway.metrics()
        checked_at = before[f"clusport_resource_last_check_timestamp_seconds{labels}}}"]
        self.assertLessEqual(failed_at - 0.001, checked_at)  # the metric has whole milliseconds
        self.assertLessEqual(checked_at, time.time())
        buckets = [value for metric, value in before.items() if metric.startswith("clusport_delivery_delay_seconds_bucket")]
        self.assertEqual(buckets, sorted(buckets))  # each contains those before it
        self.assertEqual(buckets[-1], before["clusport_delivery_delay_seconds_count"])
        self.assertGreater(buckets[-1], 0)
        self.assertTrue(0 < before["clusport_delivery_delay_seconds_sum"] < buckets[-1] * LIMIT)
        self.assertGreater(buckets[-2], 0)  # some took less than 10 s
        self.done("resource", "offline", name, "--wait")
        after = gateway.metrics()
        self.assertEqual(after[f'clusport_resource_state{labels},state="Online"}}'], 0)
        self.assertEqual({m for m in before if labels in m} - after.keys(), set())

        for accept in ("text/plain", "application/openmetrics-text; version=1.0.0"):
            _, text = gateway.get("/metrics", Accept=accept)
            self.assertEqual(text.endswith("\n# EOF\n"), "openmetrics" in accept)
            if accept == "text/plain":
                check = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
                self.assertEqual((check.returncode, check.stdout + check.stderr), (0, ""))

    def test_a_delay_is_measured(self):
        """The gateway is stopped for a time that this test knows."""
        gateway = Gateway(self)
        self.await_port(gateway.process)
        gateway.process.send_signal(signal.SIGSTOP)
        os.waitpid(gateway.process.pid, os.WUNTRACED)
        began = time.time()
        self.done("registry", "create", "delayed")
        time.sleep(0.101)
        gateway.process.send_signal(signal.SIGCONT)
        until(lambda: gateway.metrics()["clusport_delivery_delay_seconds_count"] == 1)
        metrics = gateway.metrics()
        delay = metrics["clusport_delivery_delay_seconds_sum"]
        self.assertTrue(0.1 < delay < time.time() - began, delay)
        self.assertEqual([value for metric, value in metrics.items() if "_bucket" in metric], [0, 0, 0, 0, delay <= 1, delay <= 10, 1])

    def test_each_metric_of_the_alerts_the_dashboard_and_the_manual_exists(self):
        self.dummy("named")
        _, text = Gateway(self).get("/metrics")
        known = set(re.findall(r"^# TYPE (\w+)", text, re.M))
        for file in ("packaging/monitoring/clusport.rules.yml", "packaging/monitoring/clusport-dashboard.json", "docs/man/clusport-serve.1.md"):
            with open(os.path.join(SOURCE, file)) as content:
                named = set(re.findall(r"\bclusport_\w+", content.read()))
            self.assertTrue(named)
            self.assertEqual({re.sub("_bucket$", "", metric) for metric in named} - known, set(), file)
        self.assertEqual(known - named, set(), "the manual has every metric")

    def test_without_a_service(self):
        gateway = Gateway(self)
        self.service.end(signal.SIGTERM)
        try:
            self.assertEqual(gateway.metrics()["clusport_up"], 0)
            status, text = gateway.get("/status")
            self.assertEqual(status, 503)
            self.assertTrue(json.loads(text)["error"])
            self.assertEqual(gateway.get("/api/v1/events")[0], 503)
        finally:
            self.service.start()
        self.assertEqual(gateway.metrics()["clusport_up"], 1)

    def test_refuses(self):
        gateway = Gateway(self)
        with gateway.open("/status", "POST") as response:
            self.assertEqual((response.status, response.getheader("Allow")), (405, "GET, HEAD"))
        for host, status in {"evil.example": 403, "localhost.evil.example": 403, "1.evil.example:80": 403,
                             "localhos": 403, "localhosx": 403, "LocalHost:1": 200, "127.0.0.1": 200, "[::1]:80": 200}.items():
            self.assertEqual(gateway.get("/status", Host=host)[0], status, host)
        for path, status in {"/none": 404, "/api/v1/events?since=x": 400, "/api/v1/events?filter=no.such": 400}.items():
            self.assertEqual(gateway.get(path)[0], status, path)
        status, text = gateway.get("/events")
        self.assertEqual((status, "/api/v1/events" in text), (404, True))
        self.assertIn("cannot listen", self.refused(1, "serve", "--listen", f"127.0.0.1:{gateway.port}"))
        other = http.client.HTTPConnection(Gateway(self, "--listen", "127.1.2.3:0").url.split("/")[2], timeout=LIMIT)
        other.request("GET", "/status", headers={"Host": "evil.example"})
        with other.getresponse() as response:
            self.assertEqual(response.status, 403)
        self.assertIn("ADDRESS:PORT", self.refused(1, "serve", "--listen", "80"))
        with socket.create_connection(("127.0.0.1", gateway.port), LIMIT) as old, old.makefile("rb") as answer:
            old.sendall(b"GET /status HTTP/1.0\r\n\r\n")
            self.assertIn(b" 200 ", answer.read()[:20])
        self.assertEqual(gateway.end(), 0)
        self.assertEqual(Gateway(self, "--listen", f"127.0.0.1:{gateway.port}").url, gateway.url)  # closed connections still have the port

    def test_unix_socket(self):
        path = os.path.join(self.service.folder, "web")
        for _ in range(2):  # the second finds what the first left
            gateway = Gateway(self, "--listen", path)
            self.assertEqual(os.stat(path).st_mode & 0o777, 0o660)
            connection = UnixConnection(path)
            connection.request("GET", "/status", headers={"Host": "cluster.example"})
            with connection.getresponse() as response:
                self.assertEqual(json.load(response)["cluster"], "testcluster")
            self.assertIn("another program", self.refused(1, "serve", "--listen", path))
            gateway.process.kill()
            gateway.process.wait()
        gateway = Gateway(self, "--listen", path)
        self.assertEqual(gateway.end(), 0)
        self.assertFalse(os.path.exists(path))
        gateway = Gateway(self, "--listen", path)
        os.rename(write(path + ".txt", "mine"), path)
        self.assertEqual((gateway.end(), os.path.isfile(path)), (0, True))

    def test_page_and_headers(self):
        gateway = Gateway(self)
        with gateway.open("/") as response:
            self.assertRegex(response.read().decode(), r"(?s)^<!DOCTYPE html>.*<script.*</html>\n$")
            self.assertEqual([response.getheader(name) for name in ("Content-Type", "Cache-Control", "X-Content-Type-Options", "Allow")],
                             ["text/html; charset=utf-8", "no-store", "nosniff", None])
            self.assertIn("default-src 'none'", response.getheader("Content-Security-Policy"))
            self.assertEqual((response.getheader("Cross-Origin-Resource-Policy"), response.getheader("Connection")), ("same-origin", "close"))
        for path, kind in {"/status": "application/json", "/none": "application/json", "/metrics": "text/plain; version=0.0.4; charset=utf-8"}.items():
            with gateway.open(path) as response:
                self.assertEqual(response.getheader("Content-Type"), kind)
        with gateway.open("/status", "HEAD") as response:
            self.assertEqual(response.status, 200)
        with gateway.open("/metrics", Accept="application/openmetrics-text") as response:
            self.assertIn("openmetrics-text", response.getheader("Content-Type"))
            self.assertRegex(response.read().decode(), r"# TYPE clusport_up gauge\n(?s:.*)# TYPE clusport_events counter\n")

    def test_places_to_listen(self):
        folder = self.service.folder + "/"
        longest, file = folder.ljust(107, "s"), self.service.log.name
        places = [longest, *["127.0.0.1:0"] * 7]
        serve = self.spawn("serve", "--format", "json", *(f"--listen={place}" for place in places))
        urls = [json.loads(serve.stdout.readline())["url"] for _ in places]
        self.assertEqual((urls[0], len(set(urls))), ("unix:" + longest, 8))
        serve.send_signal(signal.SIGINT)
        self.assertEqual(serve.wait(LIMIT), 0)
        for place, said in {longest + "s": "too long", file: "in use", ":80": "ADDRESS:PORT", "127.0.0.1:65536": "ADDRESS:PORT",
                            "127.0.0.1:http": "ADDRESS:PORT"}.items():
            self.assertIn(said, self.refused(1, "serve", "--listen", longest, "--listen", place))
            self.assertEqual((os.path.exists(longest), os.path.isfile(file)), (False, True))

    def test_ipv6(self):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        port = re.fullmatch(r"http://\[::1\]:(\d+)/", Gateway(self, "--listen", "[::1]:0").url)[1]
        for host, status in {"localhost": 200, "evil.example": 403}.items():
            connection = http.client.HTTPConnection("::1", int(port), timeout=LIMIT)
            connection.request("GET", "/status", headers={"Host": host})
            with connection.getresponse() as response:
                self.assertEqual(response.status, status)

    def test_readers_are_limited_and_get_a_heartbeat(self):
        gateway = Gateway(self, max_files=490)  # room for 100 readers
        silent = socket.create_connection(("127.0.0.1", gateway.port), LIMIT)
        self.addCleanup(silent.close)
        streams = [gateway.open("/api/v1/events?filter=quorum.state") for _ in range(100)]
        self.assertEqual({stream.status for stream in streams}, {200})
        self.assertEqual(gateway.get("/api/v1/events")[0], 503)
        streams.pop().close()
        until(lambda: gateway.get("/api/v1/events?filter=no.such")[0] == 400)  # a refused reader takes no place
        self.assertEqual(gateway.get("/api/v1/events?filter=no.such")[0], 400)
        for stream in streams[1:]:
            stream.close()
        self.dummy("skipped")
        position = b"id: %d@" % self.revision()
        with streams[0] as stream:
            until(lambda: len(self.json("ports")["ports"]) <= 3)
            until(lambda: stream.readline() == b": still here\n")
            until(lambda: stream.readline().startswith(position))
            self.assertEqual(silent.recv(1), b"")
        self.assertEqual(gateway.end(), 0)

    def test_a_long_event(self):
        with Gateway(self).open("/api/v1/events") as stream:
            self.assertEqual(next_event(stream)[1], "begin")
            self.done("registry", "set", "", "long", "\t" * 12000)
            self.assertEqual(self.changes(stream, 1)[0][1]["new"], "\t" * 12000)

    def test_metrics_of_groups_and_ports(self):
        watch = self.spawn("watch", "--filter", "group.state")
        self.await_port(watch)
        gateway, name = Gateway(self), self.dummy("counted")
        wanted = f'clusport_group_wanted_online{{group="{self.group}"}}'
        before = gateway.metrics()
        self.assertEqual((before[wanted], before['clusport_node_state{node="node1",state="Up"}'],
                          before['clusport_events_total{kind="quorum.state"}'], before["clusport_revision"]),
                         (0, 1, 0, self.revision()))
        self.done("group", "online", self.group, "--wait")
        until(lambda: "→ Online" in watch.stdout.readline())
        after = gateway.metrics()
        self.assertEqual((after[wanted], after[f'clusport_group_state{{group="{self.group}",state="Online"}}']), (1, 1))
        self.assertEqual(sum(metric.startswith(f'clusport_resource_state{{resource="{name}"') for metric in after), 7)
        ports = {metric: value for metric, value in after.items() if metric.startswith("clusport_port_")}
        self.assertEqual({re.search(r'pid="(\d+)"', metric)[1] for metric in ports}, {str(watch.pid)})
        self.assertEqual([sum(v for m, v in ports.items() if word in m) for word in ("delivered", "lost")], [2, 0])
        self.assertEqual(re.findall(r'le="([^"]*)"', " ".join(after)), ["0.0001", "0.001", "0.01", "0.1", "1.0", "10.0", "+Inf"])
        watch.send_signal(signal.SIGSTOP)
        os.waitpid(watch.pid, os.WUNTRACED)
        self.done("group", "offline", self.group, "--wait")
        lag = next(port["lag"] for port in self.json("ports")["ports"] if port["kinds"] == "group.state")
        self.assertIn(lag, [value for metric, value in gateway.metrics().items() if metric.startswith("clusport_port_lag") and value > 2])

    def test_ends_at_once_with_an_open_stream(self):
        gateway = Gateway(self)
        with gateway.open("/api/v1/events") as stream:
            self.done("group", "create", "c")
            self.assertEqual(self.changes(stream, 1)[0][1]["name"], "c")
            self.assertEqual(gateway.end(), 0)
        self.done("group", "delete", "c")


if __name__ == "__main__":
    main()
