#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The service sends only the objects that a filter asks for, and so too the registry."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import threading
import uuid
from collections.abc import Callable

from commands import CliTest, open_url
from harness import LIMIT, main

VALUES, VALUE = 4, "x" * 100_000
REGISTRY_BYTES = VALUES * 2 * len(VALUE)
MANY_FILTERS = """from ctypes import POINTER, byref, sizeof, string_at
from clusport import _api, _watch
cluster, events = clusport.Cluster(), POINTER(_api.Events)()
filters = [(b"resource.role", None, 0)] * 100 + [(b"group.owner-node", None, 0)]
as_json = _api.Options(size=sizeof(_api.Options), snapshot=1, format=1)
_api.lib.ClusportGetEvents(_watch.create_port(cluster._handle, filters, as_json, ""), 0, 9, byref(events))
print(string_at(events.contents.data, events.contents.data_size).decode(), end="")"""


class Relay:
    """Stands between programs and the service, and counts the bytes of the answers."""

    def __init__(self, service: str) -> None:
        self.path = service + ".relay"
        self.answers: list[int] = []
        self.listener = socket.create_server(self.path, family=socket.AF_UNIX)
        threading.Thread(target=self.accept, args=(service,), daemon=True).start()

    def accept(self, service: str) -> None:
        while True:
            near, far = self.listener.accept()[0], socket.socket(socket.AF_UNIX)
            far.connect(service)
            threading.Thread(target=self.copy, args=(near, far, False), daemon=True).start()
            threading.Thread(target=self.copy, args=(far, near, True), daemon=True).start()

    def copy(self, source: socket.socket, target: socket.socket, is_answer: bool) -> None:
        with source, contextlib.suppress(OSError):
            while True:
                data, descriptors, _, _ = socket.recv_fds(source, 65536, 1)
                if not data:
                    return target.shutdown(socket.SHUT_WR)
                if is_answer:
                    self.answers.append(len(data))
                sent = socket.send_fds(target, [data], descriptors)
                target.sendall(data[sent:])
                for descriptor in descriptors:
                    os.close(descriptor)


class BusyRelay(Relay):
    """Is like a slow link to a busy cluster: a change comes before each request arrives. No descriptor gets through."""

    def __init__(self, service: str, change: Callable[[], object]) -> None:
        self.change = change
        super().__init__(service)

    def copy(self, source: socket.socket, target: socket.socket, is_answer: bool) -> None:
        with source, contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not is_answer:
                    self.change()
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class SlowLink(CliTest):
    def test_a_call_without_time_gets_the_whole_snapshot(self) -> None:
        service = self.new_service()
        service.start()
        self.do("group create web", "resource create app --group web --type ocf:heartbeat:Dummy")
        far = BusyRelay(service.socket, lambda: service.run("registry", "set", "Key", "value", str(uuid.uuid4()))).path
        for options in "--filter group.state", "--filter cluster.*,resource.state", "--filter resource.state --group web":
            command = "watch", "--initial", "--timeout", "0", *options.split()
            with self.subTest(options):
                self.assertEqual(*([(event["kind"], event["name"]) for event in self.lines(*way, *command)]
                                   for way in ((), ("--socket", far))))
        code = f"import clusport; print(*(e.name for e in clusport.watch('resource.state', initial=True, timeout=0, socket={far!r})))"
        self.assertEqual(subprocess.check_output([sys.executable, "-c", code], text=True, timeout=LIMIT), "app\n")


class Snapshots(CliTest):
    def setUp(self) -> None:
        self.service = self.new_service()
        self.service.start()
        for i in range(VALUES):
            self.done("registry", "set", "Large", f"value{i}", VALUE)
        self.done("group", "create", "web")
        self.relay = Relay(self.service.socket)
        os.environ["CLUSPORT_SOCKET"] = self.relay.path

    def registries_sent(self) -> int:
        self.assertTrue(self.relay.answers)
        count = sum(self.relay.answers) // REGISTRY_BYTES
        self.relay.answers.clear()
        return count

    def initial(self, *options: str) -> list[dict]:
        lines = self.done("watch", "--initial", "--timeout", "0", "--format", "json", *options).splitlines()
        return [json.loads(line) for line in lines]

    def python(self, code: str) -> str:
        return subprocess.run([sys.executable, "-c", "import clusport\n" + code], check=True, text=True,
                              stdout=subprocess.PIPE, timeout=LIMIT).stdout

    def test_commands(self) -> None:
        for command in "status", "top -1", "watch --since 0 --filter group.added --count 2", \
                "watch --initial --filter group.* --timeout 0":
            with self.subTest(command):
                self.assertIn("web", self.do(command))
                self.assertEqual(self.registries_sent(), 0)

    def test_serve(self) -> None:
        address = self.spawn("serve", "--listen", "127.0.0.1:0").stdout.readline().strip().rstrip("/")
        for path in "/api/v1/status", "/metrics", "/api/v1/events?initial=1&filter=group.*":
            with self.subTest(path), open_url(address + path) as answer:
                self.assertTrue(any(b'"web"' in line for line in answer))
                self.assertEqual(self.registries_sent(), 0)

    def test_python(self) -> None:
        self.assertIn("web", self.python("print(clusport.Cluster().status())"))
        self.assertEqual(self.registries_sent(), 0)

    def test_filter_of_only_the_port(self) -> None:
        self.assertEqual(self.python("print(next(clusport.watch('port.*', initial=True)).kind)"), "port.current\n")
        self.assertEqual(self.registries_sent(), 0)

    def test_filters_that_ask_for_the_registry(self) -> None:
        for options in (), ("--filter", "registry.value"), ("--filter", "group.*,registry.*"):
            with self.subTest(options):
                self.assertEqual(sum(event["kind"] == "registry.value" and VALUE in json.dumps(event)
                                     for event in self.initial(*options)), VALUES)
                self.assertEqual(self.registries_sent(), 1)

    def test_more_filters_than_the_service_takes(self) -> None:
        wanted = self.initial("--filter", "group.owner-node")
        self.assertEqual((self.parse(self.python(MANY_FILTERS)), len(wanted)), (wanted, 2))

    def test_a_selection_costs_what_it_selects(self) -> None:
        self.do("group create db", "resource create pg --group db --type 'Generic Application' CommandLine=true")
        selections = [("--object", "resource/pg"), ("--object", "resource/p*"), ("--group", "db"),
                      ("--object", f"resource/{self.show('pg')['id']}"), ("--type", "Generic Application")]

        def measure() -> list[int]:
            sizes = []
            for selection in selections:
                self.relay.answers.clear()
                events = self.initial("--filter", "resource.state,resource.common-property", *selection)
                self.assertEqual([(event["group"], event["name"]) for event in events], [("db", "pg")] * 2)
                sizes.append(sum(self.relay.answers))
            return sizes

        before = measure()
        self.do(*(f"resource create other{i} --group web --type 'Generic Script' ScriptFilepath=/bin/true" for i in range(20)))
        self.assertEqual(measure(), before)


if __name__ == "__main__":
    main()
