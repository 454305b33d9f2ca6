# SPDX-License-Identifier: MIT
"""The functions of libclusapi.so.0 that the package calls, as include/clusapi/ declares them."""

from __future__ import annotations

import ctypes
import logging
import functools
import sys
from collections.abc import Callable
from ctypes import POINTER, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p, c_wchar_p
from typing import Any

from ._values import check_string

DWORD = c_uint32
INFINITE = 0xFFFFFFFF

ERROR_FILE_NOT_FOUND = 2
ERROR_INVALID_HANDLE = 6
ERROR_INVALID_DATA = 13
ERROR_INVALID_PARAMETER = 87
ERROR_MORE_DATA = 234
WAIT_TIMEOUT = 258
ERROR_NO_MORE_ITEMS = 259
ERROR_IO_PENDING = 997
ERROR_KEY_DELETED = 1018
ERROR_NOT_FOUND = 1168
RPC_S_SERVER_UNAVAILABLE = 1722
ERROR_RESOURCE_ONLINE = 5019
ERROR_RESOURCE_PROPERTIES_STORED = 5024
ERROR_CLUSTER_INCOMPATIBLE_VERSIONS = 5075
ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND = 5078
ERROR_CLUSTER_RESOURCE_LOCKED_STATUS = 5960
# The object does not exist, or was deleted while its handle was open.
GONE = {5006, 5007, 5012, 5013, 5042}

KEY_ALL_ACCESS = 0xF003F
KEY_READ = 0x20019

# Control codes for resources; those for groups are the same functions of another object.
COMMON_FORMATS, PRIVATE_FORMATS = 0x1000065, 0x100008D
GROUP_CODE = 0x2000000
TYPE_PRIVATE_FORMATS = 0x2000091
ACCEPT_DATA_LOSS = {"resource": 0x10FF005, "group": 0x30FF005, "node": 0x40FF005}

GOAL_ONLINE, GOAL_OFFLINE, GOAL_STATE = 1, 2, 3
REQUEST_MOVE, REQUEST_DRAIN = 3, 6
CHANGE_PROPERTIES, CHANGE_ADD_DEPENDENCY, CHANGE_FAIL = 1, 3, 10
CHANGE_PAUSE, CHANGE_RESUME, CHANGE_DRAIN = 11, 12, 19
CHANGE_ONLINE, CHANGE_OFFLINE, CHANGE_MOVE, CHANGE_DELETE = 14, 15, 16, 18
DRY_RUN, SAFE = 1, 2
SET_COMMON, SET_ONLY_DECLARED = 1, 2

FORMAT_COLUMNS = 4

INCIDENTS_STEPS = 1
INCIDENTS_NODES = 2


class Kind(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("object", c_char_p), ("flag", DWORD), ("object_type", DWORD),
                ("flag2", c_int64)]


class Selection(ctypes.Structure):
    _fields_ = [("size", DWORD), ("objects", POINTER(c_char_p)), ("groups", POINTER(c_char_p)),
                ("types", POINTER(c_char_p))]


class Filter(ctypes.Structure):
    _fields_ = [("size", DWORD), ("kinds", c_char_p), ("object", c_void_p), ("key", c_size_t),
                ("selection", POINTER(Selection))]


class Query(ctypes.Structure):
    _fields_ = [("size", DWORD), ("types", DWORD), ("name", c_char_p), ("selection", POINTER(Selection)),
                ("parts", POINTER(DWORD)), ("part_count", DWORD)]


class Objects(ctypes.Structure):
    _fields_ = [("size", DWORD), ("quorate", c_int), ("revision", c_uint64), ("count", DWORD), ("counts", DWORD * 15),
                ("parts", POINTER(c_char_p)), ("texts", c_void_p), ("texts_size", c_size_t),
                ("stale", ctypes.c_char * 32), ("history", ctypes.c_char * 32),
                ("digest", ctypes.c_char * 40), ("turn", c_uint64)]


class StateOptions(ctypes.Structure):
    _fields_ = [("size", DWORD), ("flags", DWORD), ("reader", c_char_p), ("name", c_char_p),
                ("limit", DWORD), ("every", DWORD), ("pause", DWORD), ("retry", DWORD)]


class Progress(ctypes.Structure):
    _fields_ = [("size", DWORD), ("status", DWORD), ("context", c_void_p), ("milliseconds", DWORD),
                ("port", c_void_p)]


OnProgress = ctypes.CFUNCTYPE(c_int, POINTER(Progress))


class Wait(ctypes.Structure):
    _fields_ = [("size", DWORD), ("type", DWORD), ("name", c_char_p), ("goal", DWORD),
                ("state", c_char_p), ("on_progress", OnProgress), ("context", c_void_p)]


class Parameters(ctypes.Structure):
    _fields_ = [("resource", c_char_p), ("list", c_char_p), ("list_size", DWORD)]


class Change(ctypes.Structure):
    _fields_ = [("size", DWORD), ("kind", DWORD), ("others", POINTER(c_void_p)),
                ("other_count", DWORD), ("expression", c_wchar_p), ("common", c_char_p),
                ("private", c_char_p), ("common_size", DWORD), ("private_size", DWORD)]


class Options(ctypes.Structure):
    _fields_ = [("size", DWORD), ("is_since", c_int), ("since", c_uint64), ("snapshot", c_int), ("history", c_char_p),
                ("format", DWORD), ("reader", c_char_p), ("limit", DWORD), ("since_time", c_int64)]


class Position(ctypes.Structure):
    _fields_ = [("size", DWORD), ("revision", c_uint64), ("history", ctypes.c_char * 32), ("time", c_int64)]


class IncidentFilter(ctypes.Structure):
    _fields_ = [("size", DWORD), ("flags", DWORD), ("name", c_wchar_p), ("id", c_uint64), ("since", c_int64),
                ("until", c_int64), ("newest", DWORD)]


class Events(ctypes.Structure):
    _fields_ = [("size", DWORD), ("count", DWORD), ("data", c_void_p), ("data_size", DWORD), ("revision", c_uint64),
                ("history", ctypes.c_char * 32), ("time", c_int64)]


_text = (c_wchar_p, POINTER(DWORD))  # a buffer and its size in characters
_control = (c_void_p, c_void_p, DWORD, c_void_p, DWORD, c_void_p, DWORD, POINTER(DWORD))
_FUNCTIONS: dict[str, tuple[Any, ...]] = {  # the result, then the arguments
    "ClusportGetReason": (c_char_p,),
    "ClusportEnumKinds": (DWORD, DWORD, POINTER(Kind)),
    "ClusportCreatePort": (DWORD, c_void_p, POINTER(Filter), DWORD, POINTER(Options), POINTER(c_void_p)),
    "ClusportGetFd": (DWORD, c_void_p, POINTER(c_int)),
    "ClusportGetEvents": (DWORD, c_void_p, DWORD, DWORD, POINTER(POINTER(Events))),
    "ClusportReadObjects": (DWORD, c_void_p, POINTER(Query), POINTER(POINTER(Objects))),
    "ClusportCreateStatePort": (DWORD, c_void_p, POINTER(Query), POINTER(StateOptions),
                                POINTER(c_void_p)),
    "ClusportGetState": (DWORD, c_void_p, DWORD, POINTER(POINTER(Objects))),
    "ClusportFinishState": (DWORD, c_void_p, c_char_p),
    "ClusportWait": (DWORD, c_void_p, POINTER(Wait), DWORD),
    "ClusportGetRevision": (DWORD, c_void_p, POINTER(c_uint64)),
    "ClusportAcknowledge": (DWORD, c_size_t),
    "ClusportGetPosition": (DWORD, c_size_t, POINTER(Position)),
    "ClusportGetForecast": (DWORD, c_void_p, DWORD, POINTER(c_void_p)),
    "ClusportGetIncidents": (DWORD, c_void_p, POINTER(IncidentFilter), POINTER(c_void_p)),
    "ClusportPreviewRequest": (DWORD, c_void_p, DWORD, c_void_p, POINTER(c_void_p)),
    "ClusportRequest": (DWORD, c_void_p, POINTER(Change), DWORD, POINTER(c_void_p)),
    "ClusportReconfigureEx": (DWORD, c_void_p, POINTER(Parameters), DWORD, DWORD,
                              POINTER(c_void_p)),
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
    "SetClusterGroupName": (DWORD, c_void_p, c_wchar_p),
    "OnlineClusterGroup": (DWORD, c_void_p, c_void_p),
    "OfflineClusterGroup": (DWORD, c_void_p),
    "MoveClusterGroup": (DWORD, c_void_p, c_void_p),
    "ClusterGroupControl": (DWORD, *_control),
    "ClusportCreateResource": (DWORD, c_void_p, c_wchar_p, c_wchar_p, c_void_p, DWORD, c_void_p, DWORD),
    "ClusportSetProperties": (DWORD, c_void_p, DWORD, c_char_p, DWORD, c_char_p, DWORD),
    "ClusportReconfigure": (DWORD, c_void_p, POINTER(Parameters), DWORD),
    "ClusterResourceTypeControl": (DWORD, c_void_p, c_wchar_p, *_control[1:]),
    "DeleteClusterResource": (DWORD, c_void_p),
    "SetClusterResourceName": (DWORD, c_void_p, c_wchar_p),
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
            if isinstance(argument, str) and "\0" in argument:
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
