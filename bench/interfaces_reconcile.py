# SPDX-License-Identifier: MIT
"""The rows of reconcilers: the cost and the delay of one change, many reconcilers, and idle ones."""

import functools
import json
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple, Optional

import interfaces_followers as followers
import interfaces_meter as meter
from interfaces_followers import Follower
from interfaces_rows import HALF, Peer, Row
from interfaces_sides import Peers, SingleMachine, curl

BURST_S = 0.2  # a reconciler waits this long for further changes
QUIET_S = 0.03  # clients and servers have finished with a state after this time
CHANGES = 9
CROWD, CROWD_ROUNDS, CROWD_CHANGES = 100, 5, 6
# An idle port calls the service every second, so a whole number of seconds has a fixed share.
CROWD_WINDOW_S = 2
IDLE_S = 10


class Side(NamedTuple):
    """The servers of one product, and how to change one of its resources."""
    pids: Sequence[int]
    write: Callable[[str], None]
    burst_s: float


class Change(NamedTuple):
    cost: float
    delay: float


def await_mark(follower: Follower, mark: str, online: int) -> followers.State:
    state = follower.next_state()
    if mark not in state.text or state.online != online:
        raise SystemExit(f"a state has {state.online} resources online, and not {online}, "
                         f"or lacks '{mark}'")
    follower.get_ready()
    return state


def make_change(side: Side, follower: Follower, online: int) -> Change:
    pids, mark = [*side.pids, *follower.pids], f"mark{time.time_ns()}"
    before, written = meter.cpu_seconds(pids), time.monotonic()
    side.write(mark)
    state = await_mark(follower, mark, online)
    time.sleep(QUIET_S)
    return Change(meter.cpu_seconds(pids) - before + state.seconds,
                  state.began - written - side.burst_s)


class Interface(NamedTuple):
    name: str
    peer_name: str
    has_common: bool  # its states have the common properties too
    start_peer: Callable[[ExitStack, Peers, str], Follower]


INTERFACES = [
    Interface("C", "python-etcd3, no parsing", False,
              functools.partial(followers.etcd3_loop, work=followers.PARSE_ONE)),
    Interface("Python", "python-etcd3", False,
              functools.partial(followers.etcd3_loop, work=followers.PARSE_ALL)),
    Interface("command", "etcdctl watch, get", True, followers.etcdctl_loop),
    Interface("HTTP", "etcd's HTTP watch, range", True, followers.GatewayLoop),
]


class Reconcilers:
    """Measures the reconcilers of one interface. They all see changes of the second resource."""

    def __init__(self, cluster: SingleMachine, peers: Peers, interface: Interface) -> None:
        self.cluster, self.peers, self.interface = cluster, peers, interface

    def write(self, mark: str) -> None:
        self.cluster.api.resources[self.cluster.resource(1)].set({"Value0": mark})

    def start(self, stack: ExitStack, groups: Sequence[Optional[str]],
              *options: str) -> tuple[Side, list[Follower]]:
        """Starts a reconciler for each group, where None stands for all, and takes its first
        state."""
        c, pids, name = self.cluster, list(self.cluster.pids), self.interface.name
        started: list[Follower]
        if name == "HTTP":  # a server of its own has no ports of earlier rows
            url, server = c.start_web_server(stack)
            pids.append(server.pid)
            started = [followers.WaitingRequests(stack, url, group) for group in groups]
        elif name == "command":
            started = [followers.Command(stack, c, group, *options) for group in groups]
        else:
            start = followers.c_reconciler if name == "C" else followers.python_reconciler
            started = [start(stack, c, group) for group in groups]
        for each in started:
            each.next_state()
            each.get_ready()
        meter.settle([*pids, *(pid for each in started for pid in each.pids)])
        return Side(pids, self.write, BURST_S), started

    def start_peer(self, stack: ExitStack) -> tuple[Side, Follower]:
        """Gives etcd what the states of this interface have, and starts its client."""
        c, peers, prefix = self.cluster, self.peers, f"/{self.interface.name}/"
        if self.interface.has_common:
            document = subprocess.check_output(curl(f"{c.url}/api/v1/objects?object=resource"))
            objects = json.loads(document)["objects"]
        else:
            objects = [json.loads(peers.describe(i, properties=c.shape.values()))
                       for i in range(c.size)]

        def store(*numbers: int) -> None:
            peers.fill_etcd([(f"{prefix}{i:06}", json.dumps(objects[i], separators=(",", ":")))
                             for i in numbers])

        def write(mark: str) -> None:
            objects[1]["properties"]["Value0"] = mark
            store(1)

        store(*range(c.size))
        follower = self.interface.start_peer(stack, peers, prefix)
        follower.next_state()
        meter.settle([*peers.etcd, *follower.pids])
        return Side(peers.etcd, write, 0), follower

    @functools.cached_property
    def best_changes(self) -> list[Change]:
        """Returns the least cost and delay of our side, and then those of the peer."""
        with ExitStack() as stack:
            side, (follower,) = self.start(stack, [None])
            sides = [(side, follower), self.start_peer(stack)]
            rounds = [[make_change(*each, self.cluster.size) for each in sides]
                      for _ in range(CHANGES)]
        return [Change(min(c.cost for c in changes), min(c.delay for c in changes))
                for changes in zip(*rounds)]

    def cost_among(self, count: int) -> float:
        """Returns what a change in one group adds to the time of the servers and of all clients."""
        c = self.cluster
        online = min(c.shape.group_size, c.size)
        with ExitStack() as stack:
            side, crowd = self.start(stack, [c.group(i * online) for i in range(count)])
            pids = [*side.pids, *(pid for each in crowd for pid in each.pids)]

            def cost_of_window(changes: int) -> float:
                end, seconds = time.monotonic() + CROWD_WINDOW_S, -meter.cpu_seconds(pids)
                for _ in range(changes):
                    side.write(mark := f"mark{time.time_ns()}")
                    seconds += await_mark(crowd[0], mark, online).seconds
                    time.sleep(QUIET_S)
                time.sleep(max(end - time.monotonic(), 0))
                return seconds + meter.cpu_seconds(pids)

            costs = [cost_of_window(CROWD_CHANGES) - cost_of_window(0) for _ in range(CROWD_ROUNDS)]
        return statistics.median(costs) / CROWD_CHANGES

    def idle_calls(self, *options: str) -> float:
        with ExitStack() as stack:
            self.start(stack, [None], *options)
            calls = count_idle_calls(self.cluster)
        return calls


def count_idle_calls(c: SingleMachine) -> float:
    """Returns how often the service's main thread wakes up, which it does once for each call."""
    def count_wakeups() -> int:
        status = Path(f"/proc/{c.service.pid}/status").read_text()
        return int(re.findall(r"^voluntary_ctxt_switches:\s*(\d+)", status, re.MULTILINE)[0])

    def find_last_write() -> int:
        return max(file.stat().st_mtime_ns for file in Path(c.folder, "state").glob("*-wal"))

    time.sleep(2)  # a new port acknowledges its first state
    wakeups, last_write = count_wakeups(), find_last_write()
    time.sleep(IDLE_S)
    if find_last_write() != last_write:
        raise SystemExit("the service has written to its journal, although all are idle")
    return count_wakeups() - wakeups


def count_calls_of_port(c: SingleMachine, *options: str) -> float:
    with ExitStack() as stack:
        port = Follower(stack)
        port.spawn(c.argv("watch", "--filter", "port.*", "--exec", "cat", *options))
        port.read_through(b"port.current")
        calls = count_idle_calls(c)
    return calls


def rows_of_interface(r: Reconcilers, idle_port: Peer) -> Iterator[Row]:
    name, peer = f"reconcile, {r.interface.name}:", r.interface.peer_name
    yield Row(f"{name} a change", lambda: r.best_changes[0].cost,
              Peer(peer, lambda: r.best_changes[1].cost), HALF)
    yield Row(f"{name} its delay", lambda: r.best_changes[0].delay,
              Peer(peer, lambda: r.best_changes[1].delay), HALF)
    if r.cluster.size >= CROWD * r.cluster.shape.group_size and not r.cluster.shape.suffix:
        yield Row(f"{name} one of {CROWD}", functools.cache(lambda: r.cost_among(CROWD)),
                  Peer("the only one", functools.cache(lambda: r.cost_among(1))), 3)
    yield Row(f"{name} idle, calls", functools.cache(r.idle_calls), idle_port, 1, is_count=True)


def rows_of_reconcilers(c: SingleMachine, peers: Peers) -> Iterator[Row]:
    def idle_port(*options: str) -> Peer:
        return Peer("a current port", functools.cache(lambda: count_calls_of_port(c, *options)))

    plain_port = idle_port()
    for interface in INTERFACES:
        reconcilers = Reconcilers(c, peers, interface)
        yield from rows_of_interface(reconcilers, plain_port)
        if interface.name == "command":
            yield Row("reconcile, command: idle and named, calls",
                      functools.cache(lambda: reconcilers.idle_calls("--once-per-cluster", "a")),
                      idle_port("--once-per-cluster", "b"), 1, is_count=True)
