# SPDX-License-Identifier: MIT
"""All objects of a cluster, their control codes and their registry keys, by the public C interface."""

import ctypes
from ctypes import byref

from api import ERROR_NO_MORE_ITEMS, Handle, check, lib, opened

NAME_ROOM, DATA_ROOM = 17000, 1 << 21
ALL_ACCESS = 0xF003F

# The number in control codes and the type for ClusterOpenEnum; then what the functions are called after.
KINDS = {"resource": (1, 4, "Resource"), "type": (2, 2, "ResourceType"), "group": (3, 8, "Group"), "node": (4, 1, "Node"),
         "network": (5, 0x10, "Network"), "interface": (6, 0x20, "NetInterface"), "cluster": (7, None, ""),
         "set": (8, None, "GroupSet")}

room = ctypes.create_string_buffer(DATA_ROOM)  # for what any call gives


def enumerate_names(handle, function, *arguments):
    """Returns (type, name) of each entry of an enumeration."""
    found, size = [], ctypes.c_uint32()
    name = ctypes.create_unicode_buffer(NAME_ROOM)
    while True:
        size.value = NAME_ROOM
        kind = ctypes.c_uint32()
        code = function(handle, len(found), *([byref(kind)] if not arguments else []), name, byref(size))
        if code == ERROR_NO_MORE_ITEMS:
            return found
        check(code, function.__name__)
        found.append((kind.value, name.value))


class Object:
    def __init__(self, cluster, kind, name):
        self.number, _, self.family = KINDS[kind]
        self.kind, self.name, self.cluster = kind, name, cluster
        if kind == "cluster":
            self.handle = cluster
        elif kind == "type":
            self.handle = None
        else:
            self.handle = opened(getattr(lib, f"OpenCluster{self.family}")(cluster, name), f"opening the {kind} {name}")

    def control(self, function, data=b""):
        """Returns an error code and what a control code gave. `function` is a CLCTL_* number."""
        size = ctypes.c_uint32()
        target = (self.cluster, self.name) if self.kind == "type" else (self.handle,)
        code = getattr(lib, f"Cluster{self.family}Control")(*target, None, self.number << 24 | function, data, len(data), room,
                                                            DATA_ROOM, byref(size))
        return code, ctypes.string_at(room, size.value) if code == 0 else b""

    def members(self):
        """Returns what belongs to it, such as the resources of a group and its preferred owners."""
        if self.kind in ("cluster", "interface", "set"):
            return []
        target = (self.cluster, self.name) if self.kind == "type" else (self.handle,)
        return enumerate_names(getattr(lib, f"Cluster{self.family}OpenEnum")(*target, 7 if self.kind in ("resource", "node") else
                                                                             1 if self.kind == "network" else 3),
                               getattr(lib, f"Cluster{self.family}Enum"))


def all_objects(cluster):
    yield Object(cluster, "cluster", "")
    for kind, (_, number, _) in KINDS.items():
        if number:
            for _, name in enumerate_names(lib.ClusterOpenEnum(cluster, number), lib.ClusterEnum):
                yield Object(cluster, kind, name)
    for _, name in enumerate_names(lib.ClusterGroupSetOpenEnum(cluster), lib.ClusterGroupSetEnum, "no type"):
        yield Object(cluster, "set", name)


def open_key(key, path):
    handle = Handle()
    check(lib.ClusterRegOpenKey(key, path, ALL_ACCESS, byref(handle)), f"opening the key {path}")
    return handle


def all_keys(cluster):
    """Yields (path, handle) of every registry key, the root first."""
    yield from keys_below("", opened(lib.GetClusterKey(cluster, ALL_ACCESS), "GetClusterKey"))


def keys_below(path, key):
    yield path, key
    names, name, size = [], ctypes.create_unicode_buffer(NAME_ROOM), ctypes.c_uint32(NAME_ROOM)
    while lib.ClusterRegEnumKey(key, len(names), name, byref(size), None) == 0:
        names.append(name.value)
        size.value = NAME_ROOM
    for below in names:
        yield from keys_below(f"{path}\\{below}" if path else below, open_key(key, below))
    lib.ClusterRegCloseKey(key)


def values_of(key):
    """Returns {name: [type, data]} of a registry key."""
    values, name = {}, ctypes.create_unicode_buffer(NAME_ROOM)
    while True:
        length, kind, size = ctypes.c_uint32(NAME_ROOM), ctypes.c_uint32(), ctypes.c_uint32(DATA_ROOM)
        code = lib.ClusterRegEnumValue(key, len(values), name, byref(length), byref(kind), room, byref(size))
        if code == ERROR_NO_MORE_ITEMS:
            return values
        check(code, "ClusterRegEnumValue")
        values[name.value] = [kind.value, ctypes.string_at(room, size.value).hex()]
