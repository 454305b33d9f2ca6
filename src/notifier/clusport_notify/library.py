# SPDX-License-Identifier: MIT
"""Calls libclusapi for what the command line does not offer: holding a named reader, a binary value in the registry, and
incidents by their ids."""

import ctypes
import glob
import json
import os
import queue
import threading
from typing import Any, Callable, List, Optional, Tuple

SONAME = "libclusapi.so.0"
KEY = "ClusPort\\Notify"
LIMIT_S = 3
ERROR_FILE_NOT_FOUND, ERROR_SHARING_VIOLATION, ERROR_MORE_DATA, RPC_S_SERVER_UNAVAILABLE = 2, 32, 234, 1722
KEY_READ, KEY_ALL_ACCESS, REG_BINARY = 0x20019, 0xF003F, 3
LONGEST_VALUE = 1 << 20
USUAL_STATUS = 1 << 16


class CallFailed(Exception):
    def __init__(self, text: str, code: int = 0) -> None:
        super().__init__(text)
        self.code = code


class IncidentFilter(ctypes.Structure):
    """This is CLUSPORT_INCIDENT_FILTER."""
    _fields_ = [("size", ctypes.c_uint32), ("flags", ctypes.c_uint32), ("name", ctypes.c_void_p), ("id", ctypes.c_uint64),
                ("since", ctypes.c_int64), ("until", ctypes.c_int64), ("newest", ctypes.c_uint32)]


class ServiceInfo(ctypes.Structure):
    """This is CLUSPORT_SERVICE_INFO."""
    _fields_ = [("size", ctypes.c_uint32), ("pid", ctypes.c_uint32),
                ("version", ctypes.c_char * 32), ("cluster", ctypes.c_wchar * 64),
                ("node", ctypes.c_wchar * 64), ("revisions", ctypes.c_uint64 * 2),
                ("history", ctypes.c_char * 32)]


def load_library(clusport: str) -> ctypes.CDLL:
    """Prefers the library that was installed or built with `clusport`, because the loader does not search each prefix."""
    prefix = glob.escape(os.path.dirname(os.path.dirname(os.path.realpath(clusport))))
    for path in glob.glob(f"{prefix}/lib*/{SONAME}") + glob.glob(f"{prefix}/lib/*/{SONAME}"):
        try:
            return ctypes.CDLL(path)
        except OSError:
            pass  # it is for another architecture
    return ctypes.CDLL(SONAME)


def check(function: str, code: int) -> None:
    if code != 0:
        raise CallFailed(f"{function} failed with error {code}", code)


class Library:
    """The calls run in a thread, because a hung service would block them. Each raises CallFailed if it fails or takes too long."""

    def __init__(self, clusport: str) -> None:
        self.api = load_library(clusport)
        self.api.OpenCluster.restype = self.api.GetClusterKey.restype = ctypes.c_void_p
        self.cluster = ctypes.c_void_p()
        self.thread: Optional[threading.Thread] = None

    def call(self, function: Callable[[], Any]) -> Any:
        answers: "queue.Queue[Any]" = queue.Queue()

        def run() -> None:
            try:
                self.cluster = self.cluster if self.cluster else ctypes.c_void_p(self.api.OpenCluster(None))
                check("OpenCluster", 0 if self.cluster else self.api.GetLastError())
                answers.put(function())
            except CallFailed as error:
                answers.put(error)
                if error.code == RPC_S_SERVER_UNAVAILABLE and self.cluster:  # a new handle connects sooner than the old one retries
                    self.api.CloseCluster(self.cluster)
                    self.cluster = ctypes.c_void_p()
        if self.thread and self.thread.is_alive():
            raise CallFailed("the service does not answer")
        self.thread = threading.Thread(target=run, daemon=True)
        self.thread.start()
        self.thread.join(LIMIT_S)
        answer = CallFailed("the service does not answer") if answers.empty() else answers.get()
        if isinstance(answer, CallFailed):
            raise answer
        return answer

    def read_node_name(self) -> str:
        def run() -> str:
            info = ServiceInfo(ctypes.sizeof(ServiceInfo))
            code = self.api.ClusportGetServiceInfo(self.cluster, ctypes.byref(info))
            check("ClusportGetServiceInfo", code)
            return str(info.node)
        return str(self.call(run))

    def read_conditions(self) -> List[Tuple[str, str]]:
        """Returns the kinds and subjects of the service's own conditions. They have no event,
        because the journal may be what has failed."""
        def run() -> bytes:
            size, code = ctypes.c_uint32(USUAL_STATUS), ERROR_MORE_DATA
            while code == ERROR_MORE_DATA:  # it lists all named readers
                text = ctypes.create_string_buffer(size.value)
                code = self.api.ClusportGetJournalStatus(self.cluster, text, ctypes.byref(size))
            check("ClusportGetJournalStatus", code)
            return text.value
        conditions = json.loads(self.call(run).decode(errors="replace")).get("conditions", [])
        return [(each["kind"], each.get("subject")) for each in conditions]

    def has_quorum(self) -> bool:
        """This only reads the service's memory, so it does not show that the service answers."""
        def run() -> bool:
            is_quorate = ctypes.c_int()
            check("ClusportGetQuorum", self.api.ClusportGetQuorum(self.cluster, ctypes.byref(is_quorate)))
            return bool(is_quorate)
        return bool(self.call(run))

    def claim(self, reader: str) -> Optional[int]:
        """Returns the reader's position, which is 0 for a new one, or None if another program holds it."""
        def run() -> Optional[int]:
            position = ctypes.c_uint64()
            code = self.api.ClusportClaimReader(self.cluster, reader, ctypes.c_uint64(0), ctypes.byref(position))
            check("ClusportClaimReader", 0 if code == ERROR_SHARING_VIOLATION else code)
            return None if code else position.value
        answer: Optional[int] = self.call(run)
        return answer

    def save(self, reader: str, position: int) -> None:
        self.call(lambda: check("ClusportSaveReader", self.api.ClusportSaveReader(self.cluster, reader, ctypes.c_uint64(position))))

    def release(self, reader: str) -> None:
        self.call(lambda: self.api.ClusportEndReader(self.cluster, reader, 0))

    def read_incidents(self, wanted: IncidentFilter) -> bytes:
        def run() -> bytes:
            text, wanted.size = ctypes.c_char_p(), ctypes.sizeof(wanted)
            check("ClusportGetIncidents", self.api.ClusportGetIncidents(self.cluster, ctypes.byref(wanted), ctypes.byref(text)))
            answer = text.value or b""
            self.api.LocalFree(text)
            return answer
        return bytes(self.call(run))

    def open_key(self, creates: bool) -> Tuple[int, ctypes.c_void_p]:
        access, key = KEY_ALL_ACCESS if creates else KEY_READ, ctypes.c_void_p()
        root = ctypes.c_void_p(self.api.GetClusterKey(self.cluster, access))
        check("GetClusterKey", 0 if root else self.api.GetLastError())
        code = (self.api.ClusterRegCreateKey(root, KEY, 0, access, None, ctypes.byref(key), None) if creates else
                self.api.ClusterRegOpenKey(root, KEY, access, ctypes.byref(key)))
        self.api.ClusterRegCloseKey(root)
        return code, key

    def read(self, name: str) -> bytes:
        """Returns no bytes if the value does not exist."""
        def run() -> bytes:
            code, key = self.open_key(False)
            data, size = ctypes.create_string_buffer(LONGEST_VALUE), ctypes.c_uint32(LONGEST_VALUE)
            if code == 0:
                code = self.api.ClusterRegQueryValue(key, name, None, data, ctypes.byref(size))
                self.api.ClusterRegCloseKey(key)
            check("reading the registry", 0 if code == ERROR_FILE_NOT_FOUND else code)
            return b"" if code else ctypes.string_at(data, size.value)
        return bytes(self.call(run))

    def write(self, name: str, data: bytes) -> None:
        def run() -> None:
            code, key = self.open_key(True)
            if code == 0:
                code = self.api.ClusterRegSetValue(key, name, REG_BINARY, data, len(data))
                self.api.ClusterRegCloseKey(key)
            check("writing the registry", code)
        self.call(run)
