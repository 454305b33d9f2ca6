# SPDX-License-Identifier: MIT
"""The program that users write: a cache of the cluster that reads an object again only when an
event names it. It must know what a fresh enumeration shows, and what crm_mon does."""

import contextlib
import ctypes
import itertools
import re
import threading
from ctypes import byref, c_uint32, c_void_p
from typing import NamedTuple
from xml.etree import ElementTree

from callers import Refused, call, library
from files import read
from harness import SOURCE, until
from twins import (CONTROLS, FLAGS, GET_COMMON, GET_PRIVATE, GET_READ_ONLY, V2_TYPES, Engine,
                   read_properties, read_state, text_buffer)

KINDS = {kind.upper(): kind for kind in ("Node", "Group", "Resource", "Network", "NetInterface")}
GET_ID, INFINITE = 0x39, c_uint32(0xffffffff)
KEY_READ = 0x20019
PENDING_ROLES = {"Starting", "Stopping", "Promoting", "Demoting"}
GONE = {5006, 5007, 5012, 5013, 5042, 5045, 5047}
SILENT = set(re.findall(r"`(\w+)`", read(f"{SOURCE}/docs/COMPATIBILITY.md")
                        .split("### Values without an event")[1].split("\n#")[0]))


@contextlib.contextmanager
def opened(cluster, kind, name):
    handle = call(f"OpenCluster{kind}", cluster, name)
    try:
        yield handle
    finally:
        library[f"CloseCluster{kind}"](handle)


def read_id(cluster, kind, name):
    text = ctypes.create_unicode_buffer(256)
    with opened(cluster, kind, name) as handle:
        call(f"Cluster{kind}Control", handle, None, CONTROLS[kind] | GET_ID, None, 0, text,
             ctypes.sizeof(text), byref(c_uint32()))
    return text.value


def read_object(cluster, kind, name):
    """Returns the state with the node, and all other values. These name other objects by id."""
    values = {"name": name}
    with opened(cluster, kind, name) as handle:
        state, node, group = read_state(kind, handle)
        for code in GET_READ_ONLY, GET_COMMON, GET_PRIVATE:
            values.update({f"{code:x} {key}": value for key, value
                           in read_properties(kind, handle, code).items() if key not in SILENT})
        if network := values.get(f"{GET_READ_ONLY:x} Network"):
            values[f"{GET_READ_ONLY:x} Network"] = read_id(cluster, "Network", network)
        if group:
            expression = text_buffer()
            call("GetClusterResourceDependencyExpression", handle, *expression)
            values["group"] = read_id(cluster, "Group", group)
            values["providers"] = [read_id(cluster, kind, each)
                                   for each in re.findall(r"\[(.*?)\]", expression[0].value)]
    is_node_silent = "Pending" in state or (kind == "Resource" and state != "Online")
    return {"state": state, "node": "" if is_node_silent else node}, values


def read_parameters(key):
    """Returns the values of the subkey Parameters. A deleted resource has none."""
    parameters, values = c_void_p(), {}
    if library.ClusterRegOpenKey(key, "Parameters", KEY_READ, byref(parameters)) != 0:
        return values
    for index in itertools.count():
        name, data, size = text_buffer(), ctypes.create_string_buffer(65536), c_uint32(65536)
        if library.ClusterRegEnumValue(parameters, index, *name, None, data, byref(size)) != 0:
            break
        values[f"key {name[0].value}"] = data.raw[:size.value]
    library.ClusterRegCloseKey(parameters)
    return values


class Filter(ctypes.Structure):
    _fields_ = [("type", c_uint32), ("flags", ctypes.c_int64)]


class Cache:
    """Has each object's state and other values, by its kind and id. It reads a resource's key again
    only for an event of the registry, for which `register` gets the key."""

    def __init__(self, engine, register=lambda key: None):
        self.engine, self.register = engine, register
        self.objects, self.keys, self.parameters = {}, {}, {}
        self.read_all()

    def close(self):
        for key in self.keys.values():
            library.ClusterRegCloseKey(key)

    def read_all(self):
        self.objects = {}
        for kind in KINDS.values():
            for name in self.engine.names(kind):
                self.read_one(kind, name, has_new_state=True)
        self.parameters = {id_: read_parameters(key) for id_, key in self.keys.items()}

    def follow_key(self, id_, name):
        library.GetClusterResourceKey.restype = c_void_p
        with opened(self.engine.cluster, "Resource", name) as handle:
            key = c_void_p(library.GetClusterResourceKey(handle, KEY_READ))
        if key:
            self.keys[id_] = key
            self.register(key)
            self.parameters[id_] = read_parameters(key)

    def read_one(self, kind, name, has_new_state):
        try:
            key = kind, read_id(self.engine.cluster, kind, name)
            state, values = read_object(self.engine.cluster, kind, name)
            if kind == "Resource" and key[1] not in self.keys:
                self.follow_key(key[1], name)
        except Refused as refusal:
            if refusal.args[0] not in GONE:
                print(f"cannot read {name}: {refusal}")
            return
        if not has_new_state and key in self.objects:
            state = self.objects[key][0]
        self.objects = {**self.objects, key: (state, values)}

    def take_event(self, flag, name):
        if re.search("RECONNECT|LOST_NOTIFICATIONS", flag):
            self.read_all()
            return
        kind, what = flag.removesuffix("_V2").split("_", 1)
        if what.endswith("_ADDED"):  # version 2 reports this for the parent
            kind, what = what.rsplit("_", 1)
        if kind == "REGISTRY" and what == "VALUE":
            for id_ in filter(lambda id_: id_ in name, self.keys):
                self.parameters[id_] = read_parameters(self.keys[id_])
        kind = KINDS.get(kind)
        if not kind or what.startswith("TYPE_"):
            return
        if what == "DELETED":
            self.objects = {key: each for key, each in self.objects.items()
                            if (key[0], each[1]["name"]) != (kind, name)}
        else:
            self.read_one(kind, name, has_new_state=what in ("STATE", "ADDED"))

    def list_values(self):
        return {(*key, values["name"], aspect, str(value))
                for key, (state, values) in self.objects.items()
                for aspect, value in {**state, **values, **self.parameters.get(key[1], {})}.items()}

    def list_places(self):
        """Returns the states in the form of list_places_by_crm_mon()."""
        places = set()
        for (kind, _), (state, values) in self.objects.items():
            name = values.get(f"{GET_PRIVATE:x} Pacemaker.id", values["name"])
            if kind == "Node":
                places.add((name, state["state"] in ("Up", "Paused")))
            elif kind == "Resource" and state["state"] not in ("Offline", "Failed"):
                places.add((name, state["node"]))
        return places

    def list_owners(self):
        """Returns the owner of each group that is online, by its id in Pacemaker."""
        return {values.get(f"{GET_PRIVATE:x} Pacemaker.id", values["name"]): state["node"]
                for (kind, _), (state, values) in self.objects.items()
                if (kind, state["state"]) == ("Group", "Online")}


class Replica(NamedTuple):
    name: str  # also that of its guest node
    resource: str
    state: str
    host: str


def read_replicas(status: ElementTree.Element) -> list[Replica]:
    """Returns the replicas of bundles with a resource inside, each as the sum of its parts."""
    replicas = []
    failed_starts = {each.get("op_key") for each in status.iterfind("failures/failure")}
    for bundle in status.iterfind("resources/bundle"):
        for parts in bundle.iterfind("replica"):
            inner, container, _ = parts.findall("resource")[-3:]
            pending = {each.get("role") for each in parts} & PENDING_ROLES
            if pending:
                state = "OfflinePending" if "Stopping" in pending else "OnlinePending"
            elif any(each.get("failed") == "true" for each in parts):
                state = "Failed"
            elif inner.get("active") == "true":
                state = "Online"
            elif container.get("active") == "true" and container.get("target_role") == "Stopped":
                state = "OfflinePending"  # Pacemaker stops one container after the other
            else:
                state = "Failed" if f"{container.get('id')}_start_0" in failed_starts else "Offline"
            host = "".join(node.attrib["name"] for node in container.iter("node"))
            replicas.append(Replica(f"{bundle.get('id')}-{parts.get('id')}", inner.attrib["id"],
                                    state, host))
    return replicas


def list_places_by_crm_mon(status):
    """Returns each node with whether it is online, and each sound resource with its node."""
    replicas = {each.name: each for each in read_replicas(status)}
    places = {(each.get("name"), each.get("online") == "true") for each in status.find("nodes")
              if each.get("name") not in replicas}
    places |= {(each.resource, each.host if each.state == "Online" else "")
               for each in replicas.values() if each.state not in ("Offline", "Failed")}
    parts = status.findall("resources/bundle/replica/resource")
    for each in status.find("resources").iter("resource"):
        is_hidden = re.search("clusport:group|pacemaker:remote", each.get("resource_agent"))
        if each.get("failed") == "false" and not is_hidden and each not in parts:
            places |= {(each.get("id"), node.get("name")) for node in each.iter("node")}
    return places


def list_wrong_owners(owners, status):
    """An owner runs the group's primary, or else any part of it."""
    wrong, hosts = [], {each.name: each.host for each in read_replicas(status)}
    for each in status.find("resources"):
        nodes = each.findall(".//resource[@role='Promoted']/node") or each.iter("node")
        names = [hosts.get(node.get("name"), node.get("name")) for node in nodes]
        if owners.get(each.get("id")) not in [None, *names]:
            wrong.append(("owner", each.get("id"), owners[each.get("id")]))
    return wrong


class Listener:
    """Keeps a cache for each version of port. `run_crm_mon` returns that tool's XML."""

    def __init__(self, environment, run_crm_mon=None):
        self.engine, self.run_crm_mon = Engine(environment), run_crm_mon
        self.caches = [Cache(self.engine, self.register), Cache(self.engine, self.register_v2)]
        takers = self.engine.take_event, self.engine.take_event_v2
        self.threads = [threading.Thread(target=self.listen, args=each, daemon=True)
                        for each in zip(self.caches, takers)]
        for thread in self.threads:
            thread.start()

    def register(self, key):
        flags = FLAGS["REGISTRY_VALUE"] | FLAGS["REGISTRY_SUBTREE"]
        call("RegisterClusterNotify", self.engine.port, flags, key, None)

    def register_v2(self, key):
        flags = FLAGS["REGISTRY_VALUE_V2"] | FLAGS["REGISTRY_SUBTREE_V2"]
        call("RegisterClusterNotifyV2", self.engine.port_v2,
             Filter(V2_TYPES.index("REGISTRY") + 1, flags), key, None)

    @staticmethod
    def listen(cache, take):
        while event := take(INFINITE):
            cache.take_event(*event[:2])

    def close(self):
        self.engine.close_ports()
        for thread in self.threads:
            thread.join()
        library.CloseCluster(self.engine.cluster)

    def list_errors(self):
        fresh = Cache(self.engine)
        fresh.close()
        errors = [(f"version {version}", *each) for version, cache in enumerate(self.caches, 1)
                  for each in sorted(cache.list_values() ^ fresh.list_values())]
        if not fresh.objects or any(each[-1] == "Unknown" for each in fresh.list_values()):
            return ["the node does not answer"]
        if errors or not self.run_crm_mon:
            return errors
        status = ElementTree.fromstring(self.run_crm_mon())
        return [*(fresh.list_places() ^ list_places_by_crm_mon(status)),
                *list_wrong_owners(fresh.list_owners(), status)]

    def check(self):
        until(lambda: not self.list_errors(), lambda: f"true caches: {self.list_errors()}")
