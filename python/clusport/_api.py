# SPDX-License-Identifier: MIT
"""The functions of libclusapi.so.0 that the package calls, as include/clusapi/ declares them."""

from __future__ import annotations

import ctypes
import logging
import functools
import sys
from collections.abc import Callable
from ctypes import POINTER, byref, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p, c_wchar_p
from typing import Any, Optional

from ._values import check_string

DWORD = c_uint32
INFINITE = 0xFFFFFFFF
NO_STATE = 0xFFFFFFFF

ERROR_INVALID_FUNCTION = 1
ERROR_FILE_NOT_FOUND = 2
ERROR_INVALID_HANDLE = 6
ERROR_INVALID_PARAMETER = 87
ERROR_MORE_DATA = 234
WAIT_TIMEOUT = 258
ERROR_NO_MORE_ITEMS = 259
ERROR_IO_PENDING = 997
RPC_S_SERVER_UNAVAILABLE = 1722
ERROR_RESOURCE_PROPERTIES_STORED = 5024
ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND = 5078
# The object does not exist, or was deleted while its handle was open.
GONE = {5006, 5007, 5012, 5013, 5042}

KEY_ALL_ACCESS = 0xF003F
KEY_READ = 0x20019

# Control codes for resources; those for groups are the same functions of another object.
GET_RO_COMMON, GET_COMMON, SET_COMMON, COMMON_FORMATS = 0x1000055, 0x1000059, 0x140005E, 0x1000065
GET_PRIVATE, SET_PRIVATE, PRIVATE_FORMATS = 0x1000081, 0x1400086, 0x100008D
GROUP_CODE = 0x2000000
TYPE_PRIVATE_FORMATS = 0x2000091
ACCEPT_DATA_LOSS = {"resource": 0x10FF005, "group": 0x30FF005, "node": 0x40FF005}

STATUS_BEING_CHECKED = 1 << 60
STATUS_RESTARTS = 1 << 62

SNAPSHOT_LAST_KNOWN = 2

INCIDENTS_STEPS = 1
INCIDENTS_NODES = 2


class Kind(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("object", c_char_p), ("flag", DWORD), ("object_type", DWORD),
                ("flag2", c_int64)]


class Filter(ctypes.Structure):
    _fields_ = [("size", DWORD), ("kinds", c_char_p), ("object", c_void_p), ("key", c_size_t)]


class Options(ctypes.Structure):
    _fields_ = [("size", DWORD), ("is_since", c_int), ("since", c_uint64), ("snapshot", c_int), ("history", c_char_p)]


class Position(ctypes.Structure):
    _fields_ = [("size", DWORD), ("revision", c_uint64), ("history", ctypes.c_char * 32)]


class IncidentFilter(ctypes.Structure):
    _fields_ = [("size", DWORD), ("flags", DWORD), ("name", c_wchar_p), ("id", c_uint64), ("since", c_int64),
                ("until", c_int64), ("newest", DWORD)]


class Value(ctypes.Structure):
    _fields_ = [("kind", DWORD), ("number", DWORD), ("data", c_void_p), ("size", DWORD)]


class Notification(ctypes.Structure):
    _fields_ = [
        ("size", DWORD), ("flag", DWORD), ("object_type", DWORD), ("flag2", c_int64), ("key", c_size_t),
        ("kind", c_char_p), ("object", c_char_p), ("revision", c_uint64), ("transaction", c_uint64),
        ("last", c_int), ("initial", c_int), ("time", c_int64), ("id", c_wchar_p), ("parent", c_wchar_p),
        ("node", c_wchar_p), ("name", c_wchar_p), ("type", c_wchar_p), ("old_state", DWORD), ("new_state", DWORD),
        ("old", Value), ("new", Value), ("actor_node", c_wchar_p), ("program", c_wchar_p), ("uid", DWORD),
        ("pid", DWORD), ("reason", c_char_p), ("lost_first", c_uint64), ("lost_last", c_uint64),
        ("lost_count", c_uint64), ("detail", c_wchar_p), ("history", c_char_p),
        ("failure_outcome", c_char_p), ("failure_operation", c_char_p), ("failure_node", c_wchar_p),
        ("failure_result", DWORD), ("failure_exit_code", DWORD), ("failure_signal", DWORD)]


_text = (c_wchar_p, POINTER(DWORD))  # a buffer and its size in characters
_control = (c_void_p, c_void_p, DWORD, c_void_p, DWORD, c_void_p, DWORD, POINTER(DWORD))
_FUNCTIONS: dict[str, tuple[Any, ...]] = {  # the result, then the arguments
    "ClusportGetReason": (c_char_p,),
    "ClusportEnumKinds": (DWORD, DWORD, POINTER(Kind)),
    "ClusportCreatePort": (DWORD, c_void_p, POINTER(Filter), DWORD, POINTER(Options), POINTER(c_void_p)),
    "ClusportGetFd": (DWORD, c_void_p, POINTER(c_int)),
    "ClusportGetNotification": (DWORD, c_void_p, DWORD, POINTER(POINTER(Notification))),
    "ClusportFreeNotification": (None, POINTER(Notification)),
    "ClusportGetQuorum": (DWORD, c_void_p, POINTER(c_int)),
    "ClusportGetRevision": (DWORD, c_void_p, POINTER(c_uint64)),
    "ClusportGetPosition": (DWORD, c_size_t, POINTER(Position)),
    "ClusportGetForecast": (DWORD, c_void_p, DWORD, POINTER(c_void_p)),
    "ClusportGetIncidents": (DWORD, c_void_p, POINTER(IncidentFilter), POINTER(c_void_p)),
    "ClusportDescribeType": (DWORD, c_void_p, c_wchar_p, c_char_p, POINTER(DWORD)),
    "ClusportSetRequestReason": (DWORD, c_void_p, c_wchar_p),
    "LocalFree": (c_void_p, c_void_p),
    "CloseClusterNotifyPort": (c_int, c_void_p),
    "GetLastError": (DWORD,),
    "FormatMessageW": (DWORD, DWORD, c_void_p, DWORD, DWORD, c_wchar_p, DWORD, c_void_p),
    "OpenCluster": (c_void_p, c_wchar_p),
    "CloseCluster": (c_int, c_void_p),
    "OpenClusterNode": (c_void_p, c_void_p, c_wchar_p),
    "OpenClusterGroup": (c_void_p, c_void_p, c_wchar_p),
    "OpenClusterResource": (c_void_p, c_void_p, c_wchar_p),
    "CloseClusterNode": (c_int, c_void_p),
    "CloseClusterGroup": (c_int, c_void_p),
    "CloseClusterResource": (c_int, c_void_p),
    "PauseClusterNodeEx": (DWORD, c_void_p, c_int, DWORD, c_void_p),
    "ResumeClusterNode": (DWORD, c_void_p),
    "ClusterNodeControl": (DWORD, *_control),
    "CreateClusterGroup": (c_void_p, c_void_p, c_wchar_p),
    "DeleteClusterGroup": (DWORD, c_void_p),
    "OnlineClusterGroup": (DWORD, c_void_p, c_void_p),
    "OfflineClusterGroup": (DWORD, c_void_p),
    "MoveClusterGroup": (DWORD, c_void_p, c_void_p),
    "ClusterGroupControl": (DWORD, *_control),
    "ClusportCreateResource": (DWORD, c_void_p, c_wchar_p, c_wchar_p, c_void_p, DWORD, c_void_p, DWORD),
    "ClusterResourceTypeControl": (DWORD, c_void_p, c_wchar_p, *_control[1:]),
    "DeleteClusterResource": (DWORD, c_void_p),
    "OnlineClusterResource": (DWORD, c_void_p),
    "OfflineClusterResource": (DWORD, c_void_p),
    "FailClusterResource": (DWORD, c_void_p),
    "AddClusterResourceDependency": (DWORD, c_void_p, c_void_p),
    "ClusterResourceControl": (DWORD, *_control),
    "GetClusterKey": (c_void_p, c_void_p, DWORD),
    "ClusterRegCreateKey": (DWORD, c_void_p, c_wchar_p, DWORD, DWORD, c_void_p, POINTER(c_void_p), POINTER(DWORD)),
    "ClusterRegOpenKey": (DWORD, c_void_p, c_wchar_p, DWORD, POINTER(c_void_p)),
    "ClusterRegCloseKey": (DWORD, c_void_p),
    "ClusterRegSetValue": (DWORD, c_void_p, c_wchar_p, DWORD, c_char_p, DWORD),
    "ClusterRegQueryValue": (DWORD, c_void_p, c_wchar_p, POINTER(DWORD), c_char_p, POINTER(DWORD)),
    "ClusterRegDeleteValue": (DWORD, c_void_p, c_wchar_p),
}


def _with_checked_strings(function: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(function, assigned=("__name__", "restype", "argtypes"))
    def call(*arguments: object) -> Any:
        for argument in arguments:
            if isinstance(argument, str):
                check_string(argument)
        return function(*arguments)
    return call


def _load() -> ctypes.CDLL:
    """Returns the library with its functions declared."""
    if sys.byteorder != "little" or sys.maxsize < 1 << 32:
        raise ImportError("ClusPort needs a 64-bit Python on a little-endian system, such as x86-64, arm64 or ppc64le")
    try:
        library = ctypes.CDLL("libclusapi.so.0")
        for name, (result, *arguments) in _FUNCTIONS.items():
            function = getattr(library, name)
            function.restype, function.argtypes = result, arguments
            if c_wchar_p in arguments:
                setattr(library, name, _with_checked_strings(function))
    except (OSError, AttributeError) as error:  # there is no library, or an old one without one of the functions
        raise ImportError(f"{error}. Install the library of the same ClusPort as this package: the package libclusapi0 "
                          "(libclusapi on Red Hat's systems), or `sudo make install` in the source. "
                          "LD_LIBRARY_PATH can name its directory") from None
    return library


lib = _load()


def why(code: int) -> str:
    """Returns the reason why this thread's last call failed, or else the message for the error code."""
    reason = lib.ClusportGetReason().decode()
    if reason:
        return str(reason)
    text = ctypes.create_unicode_buffer(512)
    from_system, ignore_inserts = 0x1000, 0x200
    lib.FormatMessageW(from_system | ignore_inserts, None, code, 0, text, len(text), None)
    return text.value.strip() or "unknown error"


def log_warning(name: str) -> None:
    """Logs the service's warning about this thread's last call, which has succeeded."""
    warning = lib.ClusportGetReason().decode()
    if warning:
        logging.getLogger("clusport").warning("%s: %s", name, warning)


def next_notification(port: int) -> tuple[int, Optional[Any]]:
    """Returns an error code and a pointer, without waiting."""
    pointer = POINTER(Notification)()
    code = lib.ClusportGetNotification(port, 0, byref(pointer))
    return code, pointer if code == 0 else None
