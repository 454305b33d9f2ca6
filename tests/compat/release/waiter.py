# SPDX-License-Identifier: MIT
"""A program that waits for events: waiter.py WAY. It prints "ready", then the name of each new group until one is "end".
WAY is one of the calls for it: version1, version2, notification, or loop, which polls the port's descriptor."""

import ctypes
import select
import sys

from api import INFINITE, WAIT_TIMEOUT, Filter, Handle, check, kind, lib, opened

ROOM = 1000


def wait_version1(cluster):
    port = opened(lib.CreateClusterNotifyPort(Handle(-1), cluster, kind("group.added").flag, 7), "CreateClusterNotifyPort")
    key, flag, name = ctypes.c_size_t(), ctypes.c_uint32(), ctypes.create_unicode_buffer(ROOM)
    yield None
    while True:
        size = ctypes.c_uint32(ROOM)
        check(lib.GetClusterNotify(port, ctypes.byref(key), ctypes.byref(flag), name, ctypes.byref(size), INFINITE),
              "GetClusterNotify")
        yield name.value


def wait_version2(cluster):
    added = kind("group.added")
    filters = (Filter * 1)(Filter(added.object_type, added.flag2))
    port = opened(lib.CreateClusterNotifyPortV2(Handle(-1), cluster, filters, 1, ctypes.c_size_t(7)),
                  "CreateClusterNotifyPortV2")
    key, what, name = ctypes.c_size_t(), Filter(), ctypes.create_unicode_buffer(ROOM)
    yield None
    while True:
        size = ctypes.c_uint32(ROOM)
        check(lib.GetClusterNotifyV2(port, ctypes.byref(key), ctypes.byref(what), None, None, None, None, None, None, name,
                                     ctypes.byref(size), None, None, INFINITE), "GetClusterNotifyV2")
        yield name.value


def wait_notification(cluster):
    port = opened(lib.CreateClusterNotifyPort(Handle(-1), cluster, kind("group.added").flag, 7), "CreateClusterNotifyPort")
    yield None
    while True:
        yield next_name(port, INFINITE)


def wait_loop(cluster):
    port = opened(lib.CreateClusterNotifyPort(Handle(-1), cluster, kind("group.added").flag, 7), "CreateClusterNotifyPort")
    fd = ctypes.c_int()
    check(lib.ClusportGetFd(port, ctypes.byref(fd)), "ClusportGetFd")
    poll = select.poll()
    poll.register(fd.value, select.POLLIN)
    yield None
    while True:
        poll.poll()
        name = next_name(port, 0)
        if name is not None:
            yield name


class Notification(ctypes.Structure):
    """The beginning of CLUSPORT_NOTIFICATION."""
    _fields_ = [("size", ctypes.c_uint32), ("flag", ctypes.c_uint32), ("object_type", ctypes.c_uint32),
                ("flag2", ctypes.c_int64), ("key", ctypes.c_size_t), ("kind", ctypes.c_char_p), ("object", ctypes.c_char_p),
                ("revision", ctypes.c_uint64), ("transaction", ctypes.c_uint64), ("last", ctypes.c_int),
                ("initial", ctypes.c_int), ("time", ctypes.c_int64), ("id", ctypes.c_wchar_p), ("parent", ctypes.c_wchar_p),
                ("node", ctypes.c_wchar_p), ("name", ctypes.c_wchar_p)]


def next_name(port, milliseconds):
    found = ctypes.POINTER(Notification)()
    code = lib.ClusportGetNotification(port, milliseconds, ctypes.byref(found))
    if code == WAIT_TIMEOUT:  # an event for another port woke the descriptor
        return None
    check(code, "ClusportGetNotification")
    name = found.contents.name
    lib.ClusportFreeNotification(found)
    return name


def main():
    ways = {"version1": wait_version1, "version2": wait_version2, "notification": wait_notification, "loop": wait_loop}
    for name in ways[sys.argv[1]](opened(lib.OpenCluster(None), "OpenCluster")):
        print(name or "ready", flush=True)
        if name == "end":
            return


main()
