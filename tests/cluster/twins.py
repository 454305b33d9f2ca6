# SPDX-License-Identifier: MIT
"""Makes each call of the C API on both engines, and lists how the outcomes differ."""

import collections
import ctypes
import os
import re
import struct
import unittest.mock
from ctypes import byref, c_uint32, c_void_p

from callers import call, library
from files import read
from harness import SOURCE, until

INVALID_HANDLE, IO_PENDING, WAIT_TIMEOUT = 6, 997, 258
RESTARTS = 1 << 62
STATES = {
    "Group": {0: "Online", 1: "Offline", 2: "Failed", 3: "PartialOnline", 4: "Pending"},
    "Resource": {2: "Online", 3: "Offline", 4: "Failed", 129: "OnlinePending",
                 130: "OfflinePending"},
    "Node": {0: "Up", 1: "Down", 2: "Paused", 3: "Joining"},
}
LINK_STATES = {"Network": {0: "Unavailable", 1: "Down", 2: "Partitioned", 3: "Up"},
               "NetInterface": {0: "Unavailable", 1: "Failed", 2: "Unreachable", 3: "Up"}}
ENUMS = {"Node": 1, "Resource": 4, "Group": 8, "Network": 16, "NetInterface": 32}
CONTROLS = {"Resource": 1 << 24, "ResourceType": 2 << 24, "Group": 3 << 24, "Node": 4 << 24,
            "Network": 5 << 24, "NetInterface": 6 << 24, "": 7 << 24, "GroupSet": 8 << 24}
GET_READ_ONLY, GET_COMMON, GET_PRIVATE = 0x55, 0x59, 0x81
V2_TYPES = ["CLUSTER", "GROUP", "RESOURCE", "RESOURCE_TYPE", "NETINTERFACE", "NETWORK", "NODE",
            "REGISTRY", "QUORUM"]
FLAGS = {name: int(value, 16) for name, value in re.findall(
    r"CLUSTER_CHANGE_(\w+) = 0x(\w+)", read(f"{SOURCE}/include/clusapi/clusapi_notify.h"))}

# `aspect` says what was compared, and `name` of which object.
Difference = collections.namedtuple("Difference", "function aspect name embedded pacemaker")


def parse_properties(data):
    items, at = [], 4
    while at + 8 <= len(data):
        syntax, size = struct.unpack_from("<II", data, at)
        if syntax == 0:
            at += 4
            continue
        value = data[at + 8:at + 8 + size]
        is_text = syntax & 0xffff in (3, 4, 5)
        items.append(value.decode("utf-32-le").rstrip("\0") if is_text else
                     int.from_bytes(value, "little"))
        at += 8 + (size + 3) // 4 * 4
    return dict(zip(items[::2], items[1::2]))


def text_buffer():
    text = ctypes.create_unicode_buffer(1024)
    return text, byref(c_uint32(len(text)))


def read_state(kind, handle):
    """Returns the state, the owner, and a resource's group."""
    node, group = text_buffer(), text_buffer()
    number = library[f"GetCluster{kind}State"](handle, *node, *group)
    return {**STATES, **LINK_STATES}[kind].get(number, "Unknown"), node[0].value, group[0].value


def read_properties(kind, handle, code):
    data, size = ctypes.create_string_buffer(65536), c_uint32()
    call(f"Cluster{kind}Control", handle, None, CONTROLS[kind] | code, None, 0, data, len(data),
         byref(size))
    return parse_properties(data.raw[:size.value])


def wait_while_pending(kind, handle):
    """Returns the first state that is not pending, as Windows programs do."""
    def result():
        state = read_state(kind, handle)[0]
        return "Pending" not in state and state
    return until(result, "the end of a pending state")


class Engine:
    """One cluster, with a port of each version for all events."""

    def __init__(self, environment):
        with unittest.mock.patch.dict(os.environ, environment):
            self.cluster = call("OpenCluster", None)
        filters = b"".join(struct.pack("<IxxxxQ", number, FLAGS[f"{name}_ALL_V2"])
                           for number, name in enumerate(V2_TYPES, 1))
        new = c_void_p(-1)
        self.port = call("CreateClusterNotifyPort", new, self.cluster, c_uint32(FLAGS["ALL"]), None)
        self.port_v2 = call("CreateClusterNotifyPortV2", new, self.cluster, filters,
                            len(V2_TYPES), None)

    def close_ports(self):
        library.CloseClusterNotifyPort(self.port)
        library.CloseClusterNotifyPort(self.port_v2)

    def close(self):
        self.close_ports()
        library.CloseCluster(self.cluster)

    def names(self, kind):
        library.ClusterOpenEnum.restype = c_void_p
        entries, names = c_void_p(library.ClusterOpenEnum(self.cluster, ENUMS[kind])), []
        for index in range(library.ClusterGetEnumCount(entries)):
            name = text_buffer()
            call("ClusterEnum", entries, index, byref(c_uint32()), *name)
            names.append(name[0].value)
        library.ClusterCloseEnum(entries)
        return names

    def read_objects(self):
        """Returns the values of all groups and resources, by aspect and name."""
        values = {}
        for kind in "Group", "Resource":
            for name in self.names(kind):
                handle = call(f"OpenCluster{kind}", self.cluster, name)
                own = dict(zip(("state", "owner", "group"), read_state(kind, handle)))
                if kind == "Resource":
                    expression = text_buffer()
                    call("GetClusterResourceDependencyExpression", handle, *expression)
                    own["dependencies"] = expression[0].value
                    status = read_properties(kind, handle, GET_READ_ONLY)["StatusInformation"]
                    has_changed = read_state(kind, handle)[0] != own["state"]
                    own["restarts"] = bool(status & RESTARTS) or has_changed
                own.update(read_properties(kind, handle, GET_COMMON))
                own.update(read_properties(kind, handle, GET_PRIVATE))
                library[f"CloseCluster{kind}"](handle)
                values.update({(f"{kind} {key}", name): value for key, value in own.items()})
        return values

    def read_at_rest(self):
        def at_rest():
            values = self.read_objects()
            for (aspect, _), value in values.items():
                if aspect.endswith(" state") and "Pending" in value:
                    return None
                if aspect == "Resource restarts" and value:
                    return None
            return values
        return until(at_rest, "a cluster at rest")

    def take_events(self):
        """Returns lists by flag and name. Events of version 2 have their states, and the names of
        their properties. Each other event is a dot."""
        events = collections.defaultdict(list)
        while event := self.take_event() or self.take_event_v2():
            flag, name, values = event
            events[flag, re.sub(r"[-0-9a-f]{36}", "ID", name)] += values
        return events

    def take_event(self, wait_ms=0):
        flag, name = c_uint32(), text_buffer()
        code = library.GetClusterNotify(self.port, byref(c_void_p()), byref(flag), *name, wait_ms)
        if code in (WAIT_TIMEOUT, INVALID_HANDLE):
            return None
        assert code == 0, code
        names = [each for each in FLAGS if FLAGS[each] == flag.value and not each.endswith("V2")]
        return names[0], name[0].value, ["."]

    def take_event_v2(self, wait_ms=0):
        which, name = ctypes.create_string_buffer(16), text_buffer()
        data, size = ctypes.create_string_buffer(65536), c_uint32(65536)
        code = library.GetClusterNotifyV2(self.port_v2, byref(c_void_p()), which, data, byref(size),
                                          *text_buffer(), *text_buffer(), *name, *text_buffer(),
                                          wait_ms)
        if code in (WAIT_TIMEOUT, INVALID_HANDLE):
            return None
        assert code == 0, code
        number, bit = struct.unpack("<IxxxxQ", which.raw)
        kind = V2_TYPES[number - 1]
        flag = next(each for each in FLAGS
                    if FLAGS[each] == bit and re.fullmatch(f"{kind}_.*_V2", each))
        if flag.endswith("STATE_V2") and kind.title() in STATES:
            return flag, name[0].value, [STATES[kind.title()][struct.unpack_from("<I", data)[0]]]
        if flag.endswith("PROPERTY_V2"):
            return flag, name[0].value, sorted(parse_properties(data.raw[:size.value]))
        return flag, name[0].value, ["."]


def add_circumstances(seen, before, after):
    """Adds what differences.py needs beside the values that are compared."""
    both = {**before, **after}
    seen["failed before", ""] = [name for (_, name), value in before.items() if value == "Failed"]
    seen["groups", ""] = {name: value for (aspect, name), value in both.items()
                          if aspect == "Resource group"}
    seen.update({key: value for key, value in after.items() if key[0] == "Group state"})


def is_of_the_lab(difference):
    """Only Pacemaker has a fence device, and links that a busy machine interrupts."""
    return difference.name == "fencing" or re.match("NET[A-Z]+_STATE", difference.aspect)


class Twin:
    """An argument that has one value for each engine. By itself it is Pacemaker's."""

    def __init__(self, embedded, pacemaker, kind=None):
        self.values, self.kind = (embedded, pacemaker), kind
        self._as_parameter_ = pacemaker

    def map(self, function):
        return Twin(*map(function, self.values))


class Twins:
    """`settle` waits until Pacemaker has nothing to do. `judge` gets the differences of a call.
    The `listeners` check themselves after each."""

    def __init__(self, environments, settle, judge, listeners):
        self.engines = [Engine(each) for each in environments]
        self.cluster = Twin(*(engine.cluster for engine in self.engines))
        self.settle, self.judge, self.listeners = settle, judge, listeners
        self.objects = [engine.read_at_rest() for engine in self.engines]
        self.called = set()
        self.code = self.reason = None  # Pacemaker's last answer

    def close(self):
        for each in *self.listeners, *self.engines:
            each.close()

    def open(self, kind, name):
        names = name.values if isinstance(name, Twin) else (name, name)
        return Twin(*(call(f"OpenCluster{kind}", engine.cluster, each)
                      for engine, each in zip(self.engines, names)), kind)

    def call_one(self, side, name, arguments, waits):
        """Returns the handle, if any, and what the caller sees."""
        function = library[name]
        has_handle = re.fullmatch(r"CreateCluster(Group.*|Resource)|Open.*|Get.*Key", name)
        function.restype = c_void_p if has_handle else c_uint32
        values = [each.values[side] if isinstance(each, Twin) else each for each in arguments]
        result = self.code = function(*values)
        if has_handle:
            self.code = 0 if result else library.GetLastError()
        self.reason = library.ClusportGetReason()
        seen = {("result", ""): self.code}
        kind = getattr(arguments[0], "kind", None)
        if kind in STATES and self.code == IO_PENDING and waits:
            seen["state after the call", ""] = wait_while_pending(kind, values[0])
        elif kind in STATES:
            seen["state after the call", ""] = read_state(kind, values[0])[0]
        return c_void_p(result), seen

    def call(self, name, *arguments, waits=True):
        """Without `waits` the clusters are left at work, and a later call compares the rest."""
        self.called.add(name)
        handles, seen = zip(*(self.call_one(side, name, arguments, waits) for side in (0, 1)))
        before = self.objects
        if waits:
            self.add_outcomes(seen)
        keys = sorted({*seen[0], *seen[1]})
        pairs = [Difference(name, *key, seen[0].get(key), seen[1].get(key)) for key in keys]
        differences = [each for each in pairs if each.embedded != each.pacemaker]
        for own, old, new in zip(seen, before, self.objects):
            add_circumstances(own, old, new)
        self.judge([each for each in differences if not is_of_the_lab(each)], seen)
        return Twin(*handles, re.sub("^(Create|Open)Cluster|Ex$", "", name))

    def add_outcomes(self, seen):
        """Adds the events, and each value that has changed with either engine."""
        self.engines[1].read_at_rest()
        self.settle()
        before, self.objects = self.objects, [engine.read_at_rest() for engine in self.engines]
        changed = {key for old, new in zip(before, self.objects)
                   for key, _ in old.items() ^ new.items()}
        for own, engine, objects in zip(seen, self.engines, self.objects):
            own.update({key: objects.get(key) for key in changed})
            own.update(engine.take_events())
        for listener in self.listeners:
            listener.check()
