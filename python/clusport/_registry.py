# SPDX-License-Identifier: MIT
"""Reads and writes values of the cluster's registry."""

from __future__ import annotations

from ctypes import byref, c_void_p, create_string_buffer

from . import _api, _values
from ._api import lib
from ._errors import check_code, check_handle
from ._values import Value

_KEPT_KEYS = 32
# After these errors nothing is written. The key was deleted, or the cluster is closed.
_KEY_IS_GONE = (_api.ERROR_KEY_DELETED, _api.ERROR_FILE_NOT_FOUND, _api.ERROR_INVALID_HANDLE)


def open_key(cluster: int, path: str, create: bool) -> int:
    what = f"cannot open the registry key '{path}'"
    access = _api.KEY_ALL_ACCESS if create else _api.KEY_READ
    root, key = check_handle(lib.GetClusterKey(cluster, access), what), c_void_p()
    try:
        if create:
            code = lib.ClusterRegCreateKey(root, path, 0, access, None, byref(key), None)
        else:
            code = lib.ClusterRegOpenKey(root, path, access, byref(key))
        check_code(code, what)
    finally:
        lib.ClusterRegCloseKey(root)
    return int(key.value or 0)


def read_value(key: int, name: str) -> Value:
    kind, size, code = _api.DWORD(), _api.DWORD(4096), _api.ERROR_MORE_DATA
    while code == _api.ERROR_MORE_DATA:
        data = create_string_buffer(size.value)
        code = lib.ClusterRegQueryValue(key, name, byref(kind), data, byref(size))
    check_code(code, f"cannot read the value '{name}'")
    return _values.read_registry(kind.value, data.raw[:size.value])


class Writer:
    """Keeps the keys of the last writes open, so that a further write takes one round trip and not
    five. It needs no lock: a thread removes a key from the dict while it uses that key."""

    def __init__(self) -> None:
        self._keys: dict[str, int] = {}  # by path, the least recently used one first

    def _keep(self, path: str, key: int) -> None:
        if self._keys.setdefault(path, key) != key:
            lib.ClusterRegCloseKey(key)
        if len(self._keys) > _KEPT_KEYS:
            self._close_keys(list(self._keys)[:1])

    def _close_keys(self, paths: list[str]) -> None:
        for path in paths:
            if key := self._keys.pop(path, 0):
                lib.ClusterRegCloseKey(key)

    def close(self) -> None:
        self._close_keys(list(self._keys))

    def write(self, cluster: int, path: str, name: str, value: Value) -> None:
        _values.check_string(name)  # before the key is created
        kind, data = _values.write_registry(value)
        key = self._keys.pop(path, 0)
        code = lib.ClusterRegSetValue(key, name, kind, data, len(data)) if key else None
        if code is None or code in _KEY_IS_GONE:
            if key:
                lib.ClusterRegCloseKey(key)
            key = open_key(cluster, path, create=True)
            code = lib.ClusterRegSetValue(key, name, kind, data, len(data))
        try:
            check_code(code, f"cannot set the value '{name}'")
        finally:
            self._keep(path, key)
