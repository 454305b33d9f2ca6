# SPDX-License-Identifier: MIT
"""Sets up a ClusPort cluster of some size and shape, and etcd and Redis with the same content."""

import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.request
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import clusport
import interfaces_meter as meter
import scale
from pacemaker_agents import Lab


class Shape(NamedTuple):
    group_size: int = 4
    suffix: str = ""  # of each name
    properties: int = 1
    agent: str = "idle"

    def values(self) -> dict[str, str]:
        """Returns the private properties of each resource."""
        return {f"Value{i}": "sleep 999" for i in range(self.properties)}


SHAPES = {"usual": Shape(), "long-names": Shape(suffix="-Zürich" * 17), "one-group": Shape(group_size=1 << 30),
          "many-properties": Shape(properties=30), "pacemaker": Shape(group_size=1, properties=0)}


class Cluster:
    """Its resources r0, r1, ... are online. A subclass sets `socket` and `pids`, the processes whose time counts."""
    socket: str
    pids: list[int]
    fence_devices = 0

    def __init__(self, stack: ExitStack, build: str, size: int, shape: Shape) -> None:
        self.stack, self.build, self.size, self.shape = stack, build, size, shape
        self.folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="clusport-interfaces-"))

    def resource(self, number: int) -> str:
        return f"r{number}{self.shape.suffix}"

    def group(self, resource: int) -> str:
        return f"g{resource // self.shape.group_size}{self.shape.suffix}"

    def argv(self, *words: str) -> list[str]:
        return [f"{self.build}/src/cli/clusport", "--socket", self.socket, *words]

    def command(self, words: list[str], is_complete: meter.Check) -> meter.Measure:
        return meter.command(self.argv(*words), self.pids, is_complete)

    def python(self, work: str, expected: int) -> meter.Measure:
        return meter.expression(f"import clusport\nc = clusport.Cluster({self.socket!r})", work, expected, self.pids)

    def has_all_resources(self, output: str) -> bool:
        return len(set(re.findall(r"\br\d+\b", output))) == self.size

    def revision(self) -> int:
        return int(json.loads(subprocess.check_output(self.argv("status", "--format", "json")))["revision"])

    def start_web_server(self, stack: ExitStack) -> "tuple[str, subprocess.Popen[bytes]]":
        address = f"127.0.0.1:{meter.free_port()}"
        server = meter.start_server(stack, *self.argv("serve", "--listen", address))
        meter.until(lambda: meter.succeeds(*curl(f"http://{address}/metrics", "--fail")),
                    "clusport serve")
        return f"http://{address}", server

    def serve(self) -> None:
        self.url, self.server = self.start_web_server(self.stack)

    def http(self, path: str, is_complete: meter.Check) -> meter.Measure:
        return meter.command(curl(self.url + path), [*self.pids, self.server.pid], is_complete)


def curl(url: str, *options: str) -> list[str]:
    return ["curl", "--silent", "--no-buffer", "--noproxy", "*", *options, url]


class SingleMachine(Cluster):
    def __init__(self, stack: ExitStack, build: str, size: int, shape: Shape) -> None:
        super().__init__(stack, build, size, shape)
        self.socket = f"{self.folder}/socket"
        self.install_agent()
        self.start()
        self.api = stack.enter_context(clusport.Cluster(self.socket))
        groups: list[clusport.Group] = []
        previous = None
        for number in range(size):
            if number % shape.group_size == 0:
                groups.append(self.api.create_group(self.group(number)))
            resource = self.api.create_resource(self.resource(number), group=self.group(number), type="Bench",
                                                properties=shape.values())
            if previous and number % 4 == 1:
                resource.depend_on(previous)
            previous = resource
        with self.api.watch("resource.state") as events:
            for group in groups:
                group.online()
            self.await_starts(events, size)

    def install_agent(self) -> None:
        for name in "ocf/bench", "types", "marks":
            os.makedirs(f"{self.folder}/{name}")
        shutil.copy(f"{self.build}/bench/interfaces-agent", f"{self.folder}/ocf/bench/{self.shape.agent}")
        Path(self.folder, "pid").write_text(f"{os.getpid()}\n")
        os.mkfifo(f"{self.folder}/alive")
        self.stack.callback(os.close, os.open(f"{self.folder}/alive", os.O_RDWR))
        Path(self.folder, "types/bench.json").write_text(json.dumps({
            "name": "Bench", "agent": f"ocf:bench:{self.shape.agent}", "looks_alive_ms": 3600000, "is_alive_ms": 3600000,
            "properties": [{"name": f"Value{i}", "format": "sz", "parameter": f"value{i}"} for i in range(self.shape.properties)]}))

    def start(self) -> None:
        self.service = meter.start_server(self.stack, f"{self.build}/src/service/clusportd", "--state", f"{self.folder}/state",
                                          "--socket", self.socket, "--types", f"{self.folder}/types", "--ocf-path",
                                          f"{self.folder}/ocf", "--networks", "", "--log-level", "warning")
        self.pids = [self.service.pid]
        subprocess.run(self.argv("wait", "--for", "service", "--timeout", f"{meter.LIMIT_S}s"), stdout=subprocess.DEVNULL, check=True)

    def await_starts(self, events: clusport.Watch, count: int) -> None:
        while count > 0:
            event = events.next(meter.LIMIT_S)
            if not event:
                raise SystemExit(f"{count} resources have not started")
            count -= event.new == "Online" and event.old != "Online"
        meter.settle(self.pids)

    def fail_each_fourth(self, first: int) -> float:
        """Returns the service's seconds until all are online again."""
        resources = [self.api.resources[self.resource(number)] for number in range(first, self.size, 4)]
        before = meter.cpu_seconds(self.pids)
        with self.api.watch("resource.state") as events:
            for resource in resources:
                resource.fail()
            self.await_starts(events, len(resources))
        return meter.cpu_seconds(self.pids) - before

    def restart(self) -> float:
        """Returns the service's seconds from its start until it has found the processes."""
        self.service.kill()
        self.service.wait()
        self.start()
        meter.settle(self.pids)
        seconds = meter.cpu_seconds(self.pids)
        for number in range(0, self.size, max(self.size // 10, 1)):
            shown = subprocess.check_output(self.argv("resource", "show", self.resource(number), "--format", "json"))
            if not json.loads(shown)["watched"].startswith("process "):
                raise SystemExit(f"the service has not found the process of {self.resource(number)}")
        return seconds


class Pacemaker(Cluster):
    """Three nodes. Each resource is a group of its own, and the time is that of all their services and adapters."""
    fence_devices = 1

    def __init__(self, stack: ExitStack, build: str, size: int, shape: Shape) -> None:
        super().__init__(stack, build, size, shape)
        lab = Lab(build, f"bench-{os.getpid()}-{size}")
        stack.callback(lab.run, "down")
        lab.run("up", "3", "--timing", "default")
        scale.prepare(lab, size)
        scale.read_parts_at_rest(lab)
        self.socket = f"{lab.folder}/node1/clusport.sock"
        services = subprocess.check_output(["pgrep", "--full", f"clusportd .*{lab.folder}/"], text=True).split()
        adapters = subprocess.check_output(["pgrep", "--parent", ",".join(services)], text=True).split()
        self.pids = [int(pid) for pid in services + adapters]

    def group(self, resource: int) -> str:
        return self.resource(resource)


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Peers:
    """etcd and Redis, with a JSON value of seven fields for each resource, and twelve fields for each event."""

    def __init__(self, cluster: Cluster, event_count: int) -> None:
        self.cluster, self.event_count = cluster, event_count
        folder, size = cluster.folder, cluster.size
        self.url, peer_url = (f"http://127.0.0.1:{meter.free_port()}" for _ in range(2))
        self.etcd = [meter.start_server(cluster.stack, "etcd", "--data-dir", f"{folder}/etcd", "--listen-client-urls", self.url,
                                        "--advertise-client-urls", self.url, "--listen-peer-urls", peer_url,
                                        "--initial-advertise-peer-urls", peer_url, "--initial-cluster", f"default={peer_url}").pid]
        self.redis = [meter.start_server(cluster.stack, "redis-server", "--port", "0", "--unixsocket", f"{folder}/redis", "--save", "").pid]
        self.etcdctl = ["etcdctl", "--endpoints", self.url]
        self.etcd3 = (f"import etcd3\ne = etcd3.client('127.0.0.1', {self.url.rpartition(':')[2]}, "
                      "grpc_options=[('grpc.enable_http_proxy', 0), "
                      "('grpc.max_receive_message_length', -1)])\ne.status()")
        self.redis_cli = ["redis-cli", "-s", f"{folder}/redis"]
        self.redis_py = f"import redis, hiredis\nr = redis.Redis(unix_socket_path='{folder}/redis', decode_responses=True)\nr.ping()"
        meter.until(lambda: meter.succeeds(*self.redis_cli, "ping") and meter.succeeds(*curl(f"{self.url}/health", "--fail")), "the peers")

        objects = {cluster.resource(i): self.describe(i) for i in range(size)}
        events = [{"revision": i + 1, "time": "2027-01-05T06:00:00.123456789Z", "kind": "resource.state", **self.identify(i % size),
                   "old": "OnlinePending", "new": "Online", "reason": "request", "program": "python3"} for i in range(event_count)]
        self.event = {name: str(value) for name, value in events[0].items()}
        self.fill_etcd([(f"/r/{name}", value) for name, value in objects.items()] +
                       [(f"/e/{i:09}", json.dumps(event, ensure_ascii=False)) for i, event in enumerate(events)])
        self.fill_redis([["HSET", "r", name, value] for name, value in objects.items()] +
                        [["XADD", "e", "*", *(str(part) for field in event.items() for part in field)] for event in events])
        meter.settle(self.etcd)

    def identify(self, number: int) -> dict[str, object]:
        return {"name": self.cluster.resource(number),
                "id": f"{number:08x}-5f2c-4b7e-9a31-0c6d8e4f7a21", "owner": "node1",
                "group": self.cluster.group(number), "type": "Bench"}

    def describe(self, number: int, **more: object) -> str:
        """Returns the value of a resource."""
        return json.dumps({**self.identify(number), "state": "Online", "detail": "", **more},
                          ensure_ascii=False)

    def revision(self) -> int:
        answer = subprocess.check_output([*self.etcdctl, "get", "/", "--write-out", "json"])
        return int(json.loads(answer)["header"]["revision"])

    def fill_etcd(self, pairs: list[tuple[str, str]]) -> None:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for first in range(0, len(pairs), 100):
            puts = [{"request_put": {"key": encode(key), "value": encode(value)}} for key, value in pairs[first:first + 100]]
            opener.open(f"{self.url}/v3/kv/txn", json.dumps({"success": puts}).encode()).read()

    def fill_redis(self, commands: list[list[str]]) -> None:
        text = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words) for words in commands)
        subprocess.run([*self.redis_cli, "--pipe"], input=text.encode(), stdout=subprocess.DEVNULL, check=True)
