# SPDX-License-Identifier: MIT
"""The public C interface of the library that LD_LIBRARY_PATH selects, for programs of these checks. Unlike the Python
package it needs no list of functions, and so it is the same with every version."""

import ctypes

INFINITE = 0xFFFFFFFF
ERROR_INVALID_FUNCTION, WAIT_TIMEOUT, ERROR_NO_MORE_ITEMS = 1, 258, 259


class Handle(ctypes.c_void_p):
    """A result of this type stays whole when it is an argument of another call."""


class Kind(ctypes.Structure):
    _fields_ = [("name", ctypes.c_char_p), ("object", ctypes.c_char_p), ("flag", ctypes.c_uint32),
                ("object_type", ctypes.c_uint32), ("flag2", ctypes.c_int64)]


class Filter(ctypes.Structure):
    """NOTIFY_FILTER_AND_TYPE"""
    _fields_ = [("object_type", ctypes.c_uint32), ("flags", ctypes.c_int64)]


lib = ctypes.CDLL("libclusapi.so.0")
for _name in ("OpenCluster", "OpenClusterNode", "OpenClusterGroup", "OpenClusterResource", "OpenClusterNetwork",
              "OpenClusterNetInterface", "OpenClusterGroupSet", "CreateClusterGroup", "CreateClusterResource",
              "CreateClusterGroupSet", "CreateClusterNotifyPort", "CreateClusterNotifyPortV2", "GetClusterKey",
              "ClusterOpenEnum", "ClusterGroupOpenEnum", "ClusterResourceOpenEnum", "ClusterNodeOpenEnum",
              "ClusterNetworkOpenEnum", "ClusterResourceTypeOpenEnum", "ClusterGroupSetOpenEnum"):
    getattr(lib, _name).restype = Handle


class Failed(Exception):
    pass


def check(code, what):
    if code != 0:
        raise Failed(f"{what}: error {code}")


def opened(handle, what):
    if not handle:
        raise Failed(f"{what}: error {lib.GetLastError()}")
    return handle


def kind(name):
    """Returns the flags that the API has for a kind of event, such as "group.added"."""
    found, index = Kind(), 0
    while lib.ClusportEnumKinds(index, ctypes.byref(found)) == 0:
        if found.name == name.encode():
            return found
        index += 1
    raise Failed(f"there is no kind {name}")
