#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Random changes beside state ports whose handlers fail at random: test_state_model.py BUILD [TEST...].

At each quiet moment the last handled state of each port equals a fresh read. A port reads only after some changes
(src/lib/notify/alarm.c), so there is one for each kind of selection, and for each part that shows another object.
CLUSPORT_SEED and CLUSPORT_ROUNDS choose the changes. With CLUSPORT_RELEASED, the service is that of this build."""

import ctypes
import itertools
import os
import random
import signal
import sys
import threading
from ctypes import POINTER, Structure, byref, c_char, c_char_p, c_size_t, c_uint32, c_uint64, c_void_p

from commands import DUMMY, CliTest, run
from harness import BUILD, LIMIT, main, until
from scripted_adapter import NODES, PacemakerTest, group, guid, resource

IS_LONG = "CLUSPORT_LONG_RUN" in os.environ
SEED = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if IS_LONG else 1))
ROUNDS = int(os.environ.get("CLUSPORT_ROUNDS", 2000 if IS_LONG else 150))

GROUPS, RESOURCES, ALL_TYPES = 1 << 2, 1 << 3, 0xfe
DETAIL, RESOURCE_NAMES, PROVIDERS, EXPRESSION = 7, 32, 33, 12
# name, id, state, owner, group, type, real type, parent, node, role, common, private, owners, excluded nodes, failure
PARTS = [1, 2, 3, 4, 5, 6, 8, 16, 17, 18, 35, 37, 40, 41, 42]
QUERIES = [
    (ALL_TYPES, [*PARTS, DETAIL, RESOURCE_NAMES, PROVIDERS, EXPRESSION], {}),
    (GROUPS, [*PARTS, RESOURCE_NAMES], {}),
    (RESOURCES, PARTS, {}),
    (ALL_TYPES, [*PARTS, DETAIL, RESOURCE_NAMES], {"groups": ["web-*"]}),
    (RESOURCES, PARTS, {"groups": ["web-*"]}),
    (ALL_TYPES, PARTS, {"groups": ["web-0"]}),
    (ALL_TYPES, PARTS, {"objects": ["resource/web-*"]}),
    (ALL_TYPES, [1, PROVIDERS, EXPRESSION], {"objects": ["resource/web-*"]}),
    (ALL_TYPES, [*PARTS, RESOURCE_NAMES], {"objects": ["group/web-*"]}),
    (ALL_TYPES, PARTS, {"objects": ["node", "cluster"]}),
    (ALL_TYPES, PARTS, {"types": ["ocf:heartbeat:*"]}),
    (ALL_TYPES, PARTS, {"objects": ["resource/other-*"], "groups": ["web-*"], "types": ["*:Dummy"]}),
]


class Selection(Structure):
    _fields_ = [("size", c_uint32), *((name, POINTER(c_char_p)) for name in ("objects", "groups", "types"))]


class Query(Structure):
    _fields_ = [("size", c_uint32), ("types", c_uint32), ("name", c_char_p), ("selection", POINTER(Selection)),
                ("parts", POINTER(c_uint32)), ("part_count", c_uint32)]


class Options(Structure):
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("reader", c_char_p), ("name", c_char_p),
                *((name, c_uint32) for name in ("limit_ms", "every_ms", "pause_ms", "retry_ms"))]


class State(Structure):
    _fields_ = [("size", c_uint32), ("is_quorate", c_uint32), ("revision", c_uint64), ("counts", c_uint32 * 16),
                ("parts", c_void_p), ("texts", c_void_p), ("texts_size", c_size_t), ("stale", c_char * 32),
                ("history", c_char * 32), ("digest", c_char * 40), ("turn", c_uint64)]


library = ctypes.CDLL(f"{BUILD}/src/lib/libclusapi.so")
library.OpenCluster.restype = c_void_p


def take(pointer):
    """Returns the strings of a state, and a copy of its struct."""
    state = State.from_buffer_copy(pointer.contents)
    texts = ctypes.string_at(state.texts, state.texts_size).decode().split("\0")
    library.LocalFree(pointer)
    return texts, state


class Reconciler(threading.Thread):
    """Keeps self.outside equal to the state of one query."""

    def __init__(self, cluster, number, gate):
        super().__init__(daemon=True)
        types, parts, self.words = QUERIES[number]
        lists = {name: (c_char_p * (len(items) + 1))(*map(str.encode, items)) for name, items in self.words.items()}
        selection = ctypes.pointer(Selection(ctypes.sizeof(Selection), **lists)) if lists else None
        self.query = Query(ctypes.sizeof(Query), types, None, selection, (c_uint32 * len(parts))(*parts), len(parts))
        options = Options(ctypes.sizeof(Options), reader=b"model%d" % number if number % 3 == 0 else None, pause_ms=2, retry_ms=1)
        self.cluster, self.gate, self.luck, self.port = cluster, gate, random.Random(SEED + number), c_void_p()
        self.outside, self.calls, self.repeats, self.mistakes = None, 0, 0, []
        assert library.ClusportCreateStatePort(cluster, byref(self.query), byref(options), byref(self.port)) == 0
        self.start()

    def run(self):
        pointer, last = POINTER(State)(), State()
        while library.ClusportGetState(self.port, c_uint32(-1), byref(pointer)) == 0:
            texts, state = take(pointer)
            if state.stale or (state.history == last.history and (state.revision < last.revision or state.turn < last.turn)):
                self.mistakes.append((state.stale, state.revision, last.revision, state.turn, last.turn))
            self.calls, self.repeats, last = self.calls + 1, self.repeats + (texts == self.outside), state
            self.outside = "half written"
            self.gate.wait()
            fails = self.luck.random() < 0.3
            if not fails:
                self.outside = texts
            library.ClusportFinishState(self.port, b"the receiver is down" if fails else None)

    def read(self):
        """Returns the strings of the present state, or None if it is unknown."""
        pointer = POINTER(State)()
        if library.ClusportReadState(self.cluster, byref(self.query), byref(pointer)) != 0:
            return None
        texts, state = take(pointer)
        return None if state.stale else texts

    def is_right(self):
        return self.outside is not None and self.outside == self.read()

    def describe_difference(self):
        pairs = itertools.zip_longest(self.outside or [], self.read() or [])
        return f"{self.words} with the types {self.query.types:#x}: {[pair for pair in pairs if pair[0] != pair[1]][:5]}"

    def close(self):
        library.CloseClusterNotifyPort(self.port)
        self.join(LIMIT)


class Model:
    def start_reconcilers(self):
        print(f"CLUSPORT_SEED={SEED}", file=sys.stderr)
        self.dice, self.serial, self.gate = random.Random(SEED), itertools.count(1), threading.Event()
        self.gate.set()
        cluster = c_void_p(library.OpenCluster(None))
        self.addCleanup(library.CloseCluster, cluster)
        self.reconcilers = [Reconciler(cluster, number, self.gate) for number in range(len(QUERIES))]
        for each in self.reconcilers:
            self.addCleanup(each.close)
        self.addCleanup(self.gate.set)
        self.check("the start")

    def new_name(self):
        return f"{self.dice.choice(['web', 'other'])}-{next(self.serial)}"

    def check(self, step):
        for each in self.reconcilers:
            until(each.is_right, lambda: f"the state after {step}, of {each.describe_difference()}")
            self.assertEqual(each.mistakes, [])

    def play(self, rounds):
        """Most rounds have one change, so that no later one repairs what a port has missed."""
        for _ in range(rounds):
            self.check([self.change() for _ in range(self.dice.choice([1, 1, 1, 4]))])

    def check_needless_calls(self):
        self.assertEqual([each.repeats for each in self.reconcilers], [0] * len(QUERIES))


class OneMachine(Model, CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.build = os.environ.get("CLUSPORT_RELEASED", BUILD)
        self.service.start()
        self.do("group create web-0", f"resource create web-a --group web-0 {DUMMY}", f"resource create other-a --group web-0 {DUMMY}")
        self.start_reconcilers()

    def change(self):
        """The service refuses some of these, such as the deletion of a resource that runs."""
        status, pick = self.json("status"), self.dice.choice
        groups, resources = ([each["name"] for each in status[kind] if "-" in each["name"]] for kind in ("groups", "resources"))
        if len(groups) < 3:
            steps = [f"group create {self.new_name()}"]
        elif len(resources) < 6:
            steps = [f"resource create {self.new_name()} --group {pick(groups)} {DUMMY}"]
        else:
            g, r, new, number = pick(groups), pick(resources), self.new_name(), next(self.serial)
            steps = [f"group rename {g} {new}", f"group rename {g} web-0", f"group set {g} label={number} --unchecked",
                     f"group set {g} Description={number}", f"group online {g} --wait", f"group offline {g} --wait",
                     f"group delete {g} --recursive", f"group owners {g} {status['nodes'][0]['name']}",
                     f"resource rename {r} {new}", f"resource set {r} fake={number}", f"resource set {r} RestartThreshold=0",
                     f"resource move {r} --group {g}", f"resource depend {r} {pick(resources)}", f"resource delete {r}",
                     f"resource online {r} --wait", f"resource offline {r} --wait", f"resource fail {r}",
                     f"resource owners {r} {pick(['--any', status['nodes'][0]['name']])}", f"cluster set Description={number}"]
        step = pick(steps)
        result = run(*step.split())
        self.assertIn(result.returncode, [0] if " set " in step else [0, 1, 3], result.stderr)
        return step

    def test_random_changes(self):
        self.play(ROUNDS)
        self.check_needless_calls()

    def test_lost_events_and_a_new_name_of_the_node(self):
        self.play(20)
        self.gate.clear()
        self.done("group", "create", "web-held")
        self.done("resource", "create", "web-held", "--group", "web-held", *DUMMY.split())
        until(lambda: self.reconcilers[6].outside == "half written", "a handler at work")
        for node in "node1", "renamed":
            self.service.stop()
            self.service.start(node=node, options=("--keep-changes", "1"))
            for _ in range(5):
                self.change()
        self.gate.set()
        self.check("the loss")
        self.assertIn("renamed", self.reconcilers[6].outside)
        self.service.end(signal.SIGKILL)
        self.service.start(node="renamed")
        self.play(20)

    def test_a_restored_backup(self):
        os.mkdir(backup := f"{self.service.folder}/backup", 0o700)
        self.play(15)
        self.done("backup", backup)
        self.play(15)
        calls = [each.calls for each in self.reconcilers]
        self.done("backup", "--restore", backup)
        self.check("the restore")
        until(lambda: all(each.calls > before for each, before in zip(self.reconcilers, calls)), "a call of each handler")
        self.play(15)


class Pacemaker(Model, PacemakerTest):
    def change(self):
        pick = self.dice.choice
        node, g, r = pick(self.nodes), pick(self.groups), pick(self.resources)
        what, changes = pick([
            (node, {"name": f"node-{next(self.serial)}"}), (self.nodes[2], {"state": pick(["Up", "Paused"])}),
            (g, {"name": self.new_name()}), (g, {"owner": pick("12")}), (g, {"state": pick(["Online", "Offline"])}),
            (g, {"private": {"label": f"3:{next(self.serial)}"}}), (r, {"name": self.new_name()}), (r, {"group": g["id"]}),
            (r, {"state": "Online", "node": pick("12")}), (r, {"state": pick(["Offline", "Failed"]), "node": ""}),
            (r, {"promoted": not r.get("promoted")}), (r, {"parameters": {"fake": str(next(self.serial))}})])
        what.update(changes)
        self.report(nodes=self.nodes, groups=self.groups, resources=self.resources)
        self.done("cluster", "maintenance", "off")  # the service reads its answer after the report
        return what["id"], changes

    def test_random_reports(self):
        self.nodes = [dict(each) for each in NODES]
        self.groups = [group(name, id=guid(f"g{name}{i}")) for i, name in enumerate(["web-0", "web-a", "other-a"])]
        self.resources = [{**resource(f"{name}-{i}r", ""), "id": guid(f"{name[0]}{i}r"), "group": each["id"]}
                          for i, each in enumerate(self.groups) for name in ("web", "other")]
        self.service.build = os.environ.get("CLUSPORT_RELEASED", BUILD)
        self.start(groups=self.groups, resources=self.resources)
        self.start_reconcilers()
        self.play(ROUNDS)
        self.check_needless_calls()


if __name__ == "__main__":
    main()
