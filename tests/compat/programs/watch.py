#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Watches the groups of a cluster until one is deleted, by ctypes. On Windows the library is ctypes.WinDLL("clusapi")."""

import ctypes
import sys
from ctypes import byref, c_size_t, c_uint32, c_void_p, c_wchar_p

CLUSTER_CHANGE_GROUP_DELETED, CLUSTER_CHANGE_GROUP_ADDED = 0x2000, 0x4000
NAMES = {CLUSTER_CHANGE_GROUP_ADDED: "added", CLUSTER_CHANGE_GROUP_DELETED: "deleted"}
INVALID_HANDLE_VALUE, INFINITE = c_void_p(-1), 0xFFFFFFFF

clusapi = ctypes.CDLL("libclusapi.so.0", use_errno=True)
clusapi.OpenCluster.argtypes, clusapi.OpenCluster.restype = [c_wchar_p], c_void_p
clusapi.CloseCluster.argtypes = [c_void_p]
clusapi.CreateClusterNotifyPort.argtypes = [c_void_p, c_void_p, c_uint32, c_size_t]
clusapi.CreateClusterNotifyPort.restype = c_void_p
clusapi.GetClusterNotify.argtypes = [c_void_p, c_void_p, c_void_p, c_wchar_p, c_void_p, c_uint32]
clusapi.CloseClusterNotifyPort.argtypes = [c_void_p]

sys.stdout.reconfigure(encoding="utf-8", line_buffering=True)
cluster = clusapi.OpenCluster(None)
port = clusapi.CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, sum(NAMES), 17)
if not port:
    sys.exit(f"error {ctypes.get_errno()}")
print("waiting")
key, change, events = c_size_t(), c_uint32(), 0
while change.value != CLUSTER_CHANGE_GROUP_DELETED:
    name, length = ctypes.create_unicode_buffer(256), c_uint32(256)
    error = clusapi.GetClusterNotify(port, byref(key), byref(change), name, byref(length), INFINITE)
    if error:
        sys.exit(f"error {error}")
    print(f"{key.value} {NAMES[change.value]}: {name.value}")
    events += 1
print(f"{events} events")
clusapi.CloseClusterNotifyPort(port)
clusapi.CloseCluster(cluster)
