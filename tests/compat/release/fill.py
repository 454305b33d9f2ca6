# SPDX-License-Identifier: MIT
"""Fills a cluster with all that a state folder can hold: fill.py CHANGES. Objects of every type with properties of every format,
names in many scripts, and values of every type in each registry key. CHANGES older ones come first."""

import ctypes
import struct
import sys

from api import Handle, check, lib, opened
from objects import ALL_ACCESS, all_keys, all_objects, open_key
from property_list import DWORD, MULTI_SZ, SZ, decode, encode, wide

NAMES = ["Größe", "Ελλάδα", "Кластер", "مجموعة", "קבוצה", "समूह", "กลุ่ม", "群组", "クラスタ", "클러스터", "ıİß", "e\u0301 é", "smile 😀",
         "it's a \"disk\" $HOME `x`", "x" * 200]
TYPES = ["File Share", "Generic Application", "Generic Script", "Generic Service", "IP Address", "Network Name",
         "Physical Disk", "ocf:heartbeat:Dummy", "Own Type"]
SET_COMMON, GET_COMMON, SET_PRIVATE = 0x40005E, 0x59, 0x400086
BATCH = 1000
SET_VALUE, CREATE_KEY = 1, 2
REG_DWORD = 4


def make_changes(cluster, count):
    root = lib.GetClusterKey(cluster, ALL_ACCESS)
    for first in range(0, count, BATCH):
        batch = Handle()
        check(lib.ClusterRegCreateBatch(root, ctypes.byref(batch)), "ClusterRegCreateBatch")
        check(lib.ClusterRegBatchAddCommand(batch, CREATE_KEY, "Load", 0, None, 0), "CLUSREG_CREATE_KEY")
        for number in range(first, first + BATCH):
            check(lib.ClusterRegBatchAddCommand(batch, SET_VALUE, f"v{number % 100}", REG_DWORD, struct.pack("<I", number), 4),
                  "CLUSREG_SET_VALUE")
        check(lib.ClusterRegCloseBatch(batch, 1, None), "ClusterRegCloseBatch")


def make_objects(cluster):
    check(lib.CreateClusterResourceType(cluster, "Own Type", "A type of our own", "ocf:heartbeat:Dummy", 1000, 2000),
          "CreateClusterResourceType")
    earlier = earlier_set = None
    for number, name in enumerate(NAMES):
        group = opened(lib.CreateClusterGroup(cluster, name), f"the group {name}")
        resources = [opened(lib.CreateClusterResource(group, f"{name} {i}", TYPES[(number + i) % len(TYPES)], 0), name)
                     for i in range(3 if number % 5 == 0 else 1)]
        if len(resources) > 1:
            check(lib.AddClusterResourceDependency(resources[1], resources[0]), "AddClusterResourceDependency")
            check(lib.SetClusterResourceDependencyExpression(resources[2], f"([{name} 0]) or ([{name} 1])"), "an expression")
        if number % 3:
            continue
        groups = opened(lib.CreateClusterGroupSet(cluster, f"set {name}"), "CreateClusterGroupSet")
        check(lib.ClusterAddGroupToGroupSet(groups, group), "ClusterAddGroupToGroupSet")
        if number == 3:
            check(lib.AddClusterGroupDependency(group, earlier), "AddClusterGroupDependency")
        if number == 6:
            check(lib.AddClusterGroupSetDependency(groups, earlier_set), "AddClusterGroupSetDependency")
            check(lib.AddClusterGroupToGroupSetDependency(group, earlier_set), "AddClusterGroupToGroupSetDependency")
        earlier, earlier_set = group, groups


def another(form, data):
    """Returns another value for a common property, or None."""
    if form == DWORD:
        number, = struct.unpack("<I", data)
        return struct.pack("<I", number + 1 if number < 0xFFFFFFFF else 1)
    return {SZ: wide("текст ü"), MULTI_SZ: wide("a b\0ü\0")}.get(form)


def set_properties(o):
    """Sets each common property that can have another value, and a private one of each format."""
    for name, [[form, data], *_] in decode(o.control(GET_COMMON)[1]).items():
        value = another(form, data)
        if value is not None and name != "PersistentState":  # it would start the group
            o.control(SET_COMMON, encode({name: (form, value)}))
    private = {1: b"\0\1\2", 2: struct.pack("<I", 7), 3: wide("текст"), 4: wide("%HOME%"), 5: wide("a\0b c\0"), 6: bytes(range(8)),
               7: struct.pack("<i", -7), 8: wide("/root"), 10: struct.pack("<q", -7), 11: struct.pack("<H", 7), 12: bytes(8)}
    for form, data in private.items():
        o.control(SET_PRIVATE, encode({f"Own{form}": (form, data)}))


def fill_key(key):
    """The service refuses values that a key cannot have, and that is no failure."""
    values = {0: b"", 1: wide("текст"), 2: wide("%HOME%"), 3: bytes(range(256)), 4: struct.pack("<I", 7), 5: struct.pack(">I", 7),
              7: wide("a\0b c\0"), 11: struct.pack("<Q", 1 << 40), 1000: b"\xff"}
    for kind, data in values.items():
        lib.ClusterRegSetValue(key, f"Значение {kind}", kind, data, len(data))
    below = Handle()
    if lib.ClusterRegCreateKey(key, "Own\\Ключ", 0, ALL_ACCESS, None, ctypes.byref(below), None) == 0:
        lib.ClusterRegSetValue(below, "", 1, wide("x"), len(wide("x")))
        descriptor = struct.pack("<BBHIIII", 1, 0, 0x8004, 0, 0, 0, 20) + struct.pack("<BBHHH", 2, 0, 8, 0, 0)
        lib.ClusterRegSetKeySecurity(below, 4, descriptor)


def main():
    cluster = opened(lib.OpenCluster(None), "OpenCluster")
    make_changes(cluster, int(sys.argv[1]))
    make_objects(cluster)
    for o in list(all_objects(cluster)):
        set_properties(o)
    root = lib.GetClusterKey(cluster, ALL_ACCESS)
    for path in [path for path, _ in all_keys(cluster)]:
        fill_key(open_key(root, path))


main()
