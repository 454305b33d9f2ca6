# SPDX-License-Identifier: MIT
"""The rows of the measure: what a user does, and what that is compared with."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple, Optional

import interfaces_meter as meter
from interfaces_meter import has_matches
from interfaces_sides import Cluster, Peers, SingleMachine, curl, encode

HALF, CONSTANT, LINEAR = 0.5, 0.15, 1.3  # the last two are limits for the cost of one resource, at ten times the size
JSON_EVENT = r'^\{"revision":.*\}$'
XREAD = """
def read(last='0'):
    while got := r.xread({'e': last}, count=1000):
        for last, event in got[0][1]:
            yield event"""


class Peer(NamedTuple):
    name: str
    measure: meter.Measure


class Row(NamedTuple):
    name: str
    measure: meter.Measure
    peer: Optional[Peer]  # without one, the row is compared with itself at the smallest size
    target: float
    is_count: bool = False  # the figures are numbers, and not seconds


def ranged_read(c: Cluster, peers: Peers, prefix: str) -> Peer:
    argv = [*peers.etcdctl, "get", "--prefix", prefix]
    return Peer("etcdctl get --prefix", meter.command(argv, peers.etcd, c.has_all_resources))


def rows_of_many_properties(c: Cluster, peers: Peers) -> Iterator[Row]:
    """The peer of `export` holds the properties too. `status` shows none, and nor does its peer."""
    peers.fill_etcd([(f"/p/{c.resource(i)}", peers.describe(i, properties=c.shape.values()))
                     for i in range(c.size)])
    meter.settle(peers.etcd)
    for name, prefix in ("export", "/p/"), ("status", "/r/"):
        yield Row(f"{name}, {c.shape.properties} properties each",
                  c.command([name], c.has_all_resources), ranged_read(c, peers, prefix), HALF)


def rows_of_all_objects(c: Cluster, peers: Peers) -> Iterator[Row]:
    etcd = ranged_read(c, peers, "/r/")
    if isinstance(c, SingleMachine):  # an export leaves out what Pacemaker's tools have configured
        yield Row("export", c.command(["export"], c.has_all_resources), etcd, HALF)
    for words in ["resource", "list"], ["resource", "list", "--format", "json"], ["status"], ["status", "--format", "json"]:
        yield Row(" ".join(words), c.command(words, c.has_all_resources), etcd, HALF)
    # On Pacemaker these also ask the other nodes.
    target = HALF if isinstance(c, SingleMachine) else 2 * HALF
    yield Row("check", c.command(["check"], bool), etcd, target)
    yield Row("top -1", c.command(["top", "-1"], bool), etcd, 2 * HALF)
    yield Row("HTTP: /metrics", c.http("/metrics", c.has_all_resources), etcd, target)
    online = c.size + c.fence_devices
    yield Row("Python: status()", c.python("sum(r.state == 'Online' for r in c.status().resources)", online),
              Peer("redis-py hgetall", meter.expression(
                  peers.redis_py, "sum(json.loads(v)['state'] == 'Online' for v in r.hgetall('r').values())", c.size, peers.redis)), HALF)
    yield Row("Python: each .state", c.python("[r.state for r in c.resources.values()].count('Online')", online), None, LINEAR)


def rows_of_one_object(c: Cluster, peers: Peers) -> Iterator[Row]:
    name, is_online = c.resource(1), (lambda output: "Online" in output)
    yield Row("resource show", c.command(["resource", "show", name], is_online),
              Peer("redis-cli hget", meter.command([*peers.redis_cli, "hget", "r", name], peers.redis, is_online)), HALF)
    yield Row("Python: one .state", c.python(f"[c.resources[{name!r}].state for _ in range(20)].count('Online')", 20), None, CONSTANT)
    yield Row("watch --initial of one", c.command(["watch", "--initial", "--timeout", "0", "--filter", "resource.state", "--object",
                                                   f"resource/{name}"], is_online), None, CONSTANT)
    if c.shape.group_size < c.size:
        yield Row("resource list --group", c.command(["resource", "list", "--group", c.group(1)], is_online), None, CONSTANT)
        if not c.shape.suffix:
            yield Row("HTTP: a group's /online", meter.command(curl(f"{c.url}/api/v1/groups/{c.group(1)}/online", "--include"),
                                                               [*c.pids, c.server.pid], lambda output: output.startswith("HTTP/1.1 ")),
                      None, CONSTANT)


def rows_of_events(c: Cluster, peers: Peers, count: int) -> Iterator[Row]:
    def watch(count: int, *words: str) -> list[str]:
        return ["watch", "--since", "0", "--count", str(count), *words]

    def xrange(*options: str) -> Peer:
        return Peer(" ".join(("redis-cli", *options, "xrange")),
                    meter.command([*peers.redis_cli, *options, "xrange", "e", "-", "+"], peers.redis, has_matches("revision", count)))

    yield Row("watch", c.command(watch(count), has_matches(r"^\d\d:\d\d:\d\d +\d+ ", count)), xrange(), HALF)
    yield Row("watch --format json", c.command(watch(count, "--format", "json"), has_matches(JSON_EVENT, count)), xrange("--json"), HALF)
    yield Row("watch --batch", c.command(watch(count, "--batch", "--exec", "cat"), has_matches(JSON_EVENT, count)), xrange("--json"), HALF)
    yield Row("watch --group", c.command(["watch", "--since", "0", "--timeout", "0", "--group", c.group(1)], bool), xrange(), HALF)

    piped, few = Path(c.folder, "piped"), min(count, c.size)
    tee = f"exec tee {piped}"
    yield Row("watch --pipe", c.command(watch(few, "--pipe", tee), lambda _: has_matches(JSON_EVENT, few)(piped.read_text())),
              Peer("a bare exchange", meter.command([f"{c.build}/bench/interfaces-exchange", str(few), tee], [],
                                                    lambda _: piped.read_text().count("\n") == few)), 2)

    request = json.dumps({"create_request": {"key": encode("/e/"), "range_end": encode("/e0"), "start_revision": 1}})
    yield Row("HTTP: /api/v1/events", c.http(f"/api/v1/events?since={c.revision() - count}&follow=0",
                                             lambda output: output.count('"transaction":') >= count),
              Peer("etcd's HTTP watch", meter.command(curl(f"{peers.url}/v3/watch", "--data", request), peers.etcd,
                                                      has_matches('"kv"', count), (b'"kv"', count))), HALF)

    xread = Peer("redis-py xread", meter.expression(peers.redis_py + XREAD, "len([(e['kind'], e['name'], e['new']) for e in read()])",
                                                    count, peers.redis))
    for name, events in ("watch", "c.watch(since=0)"), ("batches()", "itertools.chain.from_iterable(c.watch(since=0, timeout=0).batches())"):
        yield Row(f"Python: {name}", c.python(f"len([(e.kind, e.name, e.new) for e in itertools.islice({events}, {count})])", count),
                  xread, HALF)
