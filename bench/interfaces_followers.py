# SPDX-License-Identifier: MIT
"""Programs that get all selected objects again after each change: reconcilers in the four
interfaces, and etcd's clients, which follow a watch with a ranged read."""

import base64
import json
import os
import re
import subprocess
import time
from collections.abc import Sequence
from contextlib import ExitStack
from typing import NamedTuple, Optional

import interfaces_meter as meter
from interfaces_sides import Cluster, Peers, curl, encode

# A handler prints when it began, how many resources are online, and the last mark.
HANDLER = """import json, os, time
def report(began, online, marks):
    os.write(1, f'{began} {online} {"".join(marks)}\\n'.encode())
"""
PYTHON_RECONCILER = """import clusport
def handle(state):
    report(time.monotonic(), sum(r.state == 'Online' for r in state.resources),
           [v for r in state.resources if (v := r.properties['Value0']).startswith('mark')])
clusport.reconcile(handle, objects='resource', groups={group!r})"""
ETCD_LOOP = """{connect}
import itertools
changes, _ = e.watch_prefix({prefix!r})
for _ in itertools.chain([None], changes):
    pairs = e.get_prefix_response({prefix!r}).kvs
    began = time.monotonic()
    {work}"""
PARSE_ALL = """resources = [json.loads(pair.value) for pair in pairs]
    report(began, sum(r['state'] == 'Online' for r in resources),
           [v for r in resources if (v := r['properties']['Value0']).startswith('mark')])"""
# This is the least that a client can do. The changed resource has the second key.
PARSE_ONE = "report(began, len(pairs), [json.loads(pairs[1].value)['properties']['Value0']])"


class State(NamedTuple):
    began: float  # when the handler had it, by time.monotonic()
    online: int
    text: str  # has the mark
    seconds: float = 0  # CPU time of the processes that have ended to deliver it


def count_online(document: str) -> int:
    return len(re.findall(r'"state": ?"Online"', document))


class Follower:
    """Its first state comes without a change. `pids` are its lasting processes."""

    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.pids: list[int] = []

    def spawn(self, argv: Sequence[str]) -> None:
        self.process = self.stack.enter_context(
            subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE))
        self.stack.callback(self.process.kill)
        self.pids.append(self.process.pid)

    def read_through(self, word: bytes) -> bytes:
        """Reads the output until its last piece has the word."""
        assert self.process.stdout
        pieces = [b""]
        while word not in pieces[-1]:
            pieces.append(os.read(self.process.stdout.fileno(), 1 << 20))
            if not pieces[-1]:
                raise SystemExit(f"{self.process.args!r} has ended")
        return b"".join(pieces)

    def next_state(self) -> State:
        raise NotImplementedError

    def get_ready(self) -> None:
        """Does what precedes the wait for the next state."""


class Handler(Follower):
    """A program with a handler that prints a summary."""

    def __init__(self, stack: ExitStack, argv: Sequence[str]) -> None:
        super().__init__(stack)
        self.spawn(argv)

    def next_state(self) -> State:
        began, online, mark = self.read_through(b"\n").decode().split(" ", 2)
        return State(float(began), int(online), mark)


def c_reconciler(stack: ExitStack, c: Cluster, group: Optional[str]) -> Follower:
    return Handler(stack, ["env", f"CLUSPORT_SOCKET={c.socket}",
                           f"{c.build}/bench/interfaces-reconciler", *([group] if group else [])])


def python_reconciler(stack: ExitStack, c: Cluster, group: Optional[str]) -> Follower:
    return Handler(stack, ["env", f"CLUSPORT_SOCKET={c.socket}", meter.PYTHON, "-c",
                           HANDLER + PYTHON_RECONCILER.format(group=group)])


def etcd3_loop(stack: ExitStack, peers: Peers, prefix: str, work: str) -> Follower:
    program = HANDLER + ETCD_LOOP.format(connect=peers.etcd3, prefix=prefix, work=work)
    return Handler(stack, [meter.PYTHON, "-c", program])


class Command(Follower):
    def __init__(self, stack: ExitStack, c: Cluster, group: Optional[str], *options: str) -> None:
        super().__init__(stack)
        selection = ["--object", "resource", *(["--group", group] if group else [])]
        self.spawn(c.argv("reconcile", *selection, *options))

    def next_state(self) -> State:
        line = self.read_through(b"\n")
        return State(time.monotonic(), count_online(line.decode()), line.decode())


class WaitingRequests(Follower):
    """Runs one curl for each state. The caller counts the time of the web server."""

    def __init__(self, stack: ExitStack, url: str, group: Optional[str]) -> None:
        super().__init__(stack)
        self.url = f"{url}/api/v1/objects?object=resource&wait=3600"
        self.url += f"&group={group}" if group else ""
        self.tag = '""'
        self.get_ready()

    def get_ready(self) -> None:
        self.spawn(curl(self.url, "--include", "--header", f"If-None-Match: {self.tag}"))
        self.pids.clear()

    def next_state(self) -> State:
        answer = self.read_through(b"]}\n")
        began = time.monotonic()
        _, self.process.returncode, usage = os.wait4(self.process.pid, 0)
        head, _, document = answer.decode().partition("\r\n\r\n")
        self.tag = re.findall(r"^ETag: (.*)\r", head + "\r", re.MULTILINE)[0]
        return State(began, count_online(document), document, usage.ru_utime + usage.ru_stime)


class WatchAndRead(Follower):
    """Runs a command for the ranged read whenever the watch has printed a change."""

    def __init__(self, stack: ExitStack, watch: Sequence[str], word: bytes,
                 read: Sequence[str]) -> None:
        super().__init__(stack)
        self.spawn(watch)
        self.word, self.read, self.is_first = word, read, True

    def decode(self, output: str) -> str:
        return output

    def next_state(self) -> State:
        if not self.is_first:
            self.read_through(self.word)
        self.is_first = False
        seconds, output = meter.run(self.read, [])
        began, document = time.monotonic(), self.decode(output)
        return State(began, count_online(document), document, seconds)


def etcdctl_loop(stack: ExitStack, peers: Peers, prefix: str) -> Follower:
    # The watch begins at the next revision, even if its start takes longer than the first read.
    return WatchAndRead(
        stack, [*peers.etcdctl, "watch", "--prefix", prefix, "--rev", str(peers.revision() + 1)],
        b"}\n", [*peers.etcdctl, "get", "--prefix", prefix])


class GatewayLoop(WatchAndRead):
    def __init__(self, stack: ExitStack, peers: Peers, prefix: str) -> None:
        keys = {"key": encode(prefix), "range_end": encode(prefix[:-1] + "0")}
        watch = curl(f"{peers.url}/v3/watch", "--data", json.dumps({"create_request": keys}))
        read = curl(f"{peers.url}/v3/kv/range", "--data", json.dumps(keys))
        super().__init__(stack, watch, b"\n", read)
        self.read_through(b"\n")

    def decode(self, output: str) -> str:
        return b"".join(base64.b64decode(p["value"]) for p in json.loads(output)["kvs"]).decode()
