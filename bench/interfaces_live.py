# SPDX-License-Identifier: MIT
"""The rows that change the cluster: single writes, and the delivery of single events."""

import http.client
import itertools
import json
import socket
from collections.abc import Iterator
from contextlib import closing

import clusport
import interfaces_meter as meter
from interfaces_rows import HALF, Peer, Row
from interfaces_sides import Cluster, Peers, curl, encode

WRITES = 100
PYTHON_READER = "import os\n{setup}\nfor e in events():\n os.write(1, {text}.encode() + b'\\n')"
WATCH = """import clusport
def events():
    watch = clusport.watch('resource.common-property', socket={socket!r})
    os.write(1, b'ready')
    return watch"""
XREAD = """
def events():
    last = r.xrevrange('live', count=1)[0][0]
    os.write(1, b'ready')
    while True:
        for last, event in r.xread({'live': last}, block=0)[0][1]:
            yield event"""


def rows_of_live_events(c: Cluster, peers: Peers) -> Iterator[Row]:
    api = c.stack.enter_context(clusport.Cluster(c.socket))
    resource, group = api.resources[c.resource(1)], api.groups[c.group(1)]
    redis = c.stack.enter_context(socket.socket(socket.AF_UNIX))
    redis.connect(peers.redis_cli[-1])
    address = peers.url.removeprefix("http://")
    etcd = c.stack.enter_context(closing(http.client.HTTPConnection(address)))

    def describe(mark: str, is_watched: bool) -> None:
        (resource if is_watched else group).set_common({"Description": mark})

    def add(mark: str, is_watched: bool) -> None:
        fields = itertools.chain.from_iterable({**peers.event, "new": mark}.items())
        words = ["XADD", "live" if is_watched else "other", "*", *fields]
        redis.sendall(" ".join(words).encode() + b"\r\n")
        redis.recv(4096)

    def put(mark: str, is_watched: bool) -> None:
        key, value = "/l" if is_watched else "/o", json.dumps({**peers.event, "new": mark})
        etcd.request("POST", "/v3/kv/put", json.dumps({"key": encode(key), "value": encode(value)}))
        etcd.getresponse().read()

    def python(setup: str, text: str) -> list[str]:
        return [meter.PYTHON, "-c", PYTHON_READER.format(setup=setup, text=text)]

    add("first", True)
    ours = python(WATCH.format(socket=c.socket), "f'{e.kind} {e.name} {e.new}'")
    theirs = python(peers.redis_py + XREAD, """f'{e["kind"]} {e["name"]} {e["new"]}'""")
    yield Row("Python: 1,000 times a live event",
              meter.deliveries(ours, b"ready", c.pids, describe),
              Peer("redis-py xread", meter.deliveries(theirs, b"ready", peers.redis, add)), HALF)

    ours = curl(f"{c.url}/api/v1/events?filter=resource.common-property")
    request = json.dumps({"create_request": {"key": encode("/l")}})
    theirs = curl(f"{peers.url}/v3/watch", "--data", request)
    yield Row("HTTP: 1,000 times a live event",
              meter.deliveries(ours, b"caught-up", [*c.pids, c.server.pid], describe),
              Peer("etcd's HTTP watch", meter.deliveries(theirs, b"created", peers.etcd, put,
                                                         shown=lambda _: b'"kv"')), HALF)


def rows_of_writes(c: Cluster, peers: Peers) -> Iterator[Row]:
    """Each write has a new value, and each side replies after its sync."""
    numbers, name = itertools.count(), c.resource(1)

    def command(argv: list[str], pids: list[int], prefix: str = "") -> meter.Measure:
        return lambda: meter.run_to_success([*argv, f"{prefix}value{next(numbers)}"], pids)

    def repeated(call: str) -> str:
        return f"len([{call} for v in map(str, range(time.time_ns(), 1 << 63)[:{WRITES}])])"

    etcdctl = Peer("etcdctl put", command([*peers.etcdctl, "put", "/w"], peers.etcd))
    yield Row("registry set", command(c.argv("registry", "set", "Bench", "Value"), c.pids),
              etcdctl, HALF)
    yield Row("resource set", command(c.argv("resource", "set", name), c.pids, "Description="),
              etcdctl, HALF)

    etcd3 = Peer("python-etcd3 put",
                 meter.expression(peers.etcd3, repeated("e.put('/w', v)"), WRITES, peers.etcd))
    calls = {"set_value()": "c.set_value('Bench', 'Value', v)",
             "set_common()": f"c.resources[{name!r}].set_common({{'Description': v}})",
             "set()": f"c.resources[{name!r}].set({{'Value0': v}})"}
    for row, call in calls.items():
        yield Row(f"Python: {WRITES} times {row}", c.python(repeated(call), WRITES), etcd3, HALF)
