# SPDX-License-Identifier: MIT
"""Property lists and registry values as Python values, and back."""

from __future__ import annotations

import functools
import itertools
import struct
from collections.abc import Iterator, Mapping
from typing import Optional, Union

Value = Union[str, int, bytes, list[str]]
Properties = Mapping[str, Optional[Value]]  # None stands for the default

_NAME, _TEXT, _END = 0x40003, 0x10003, 0
_SIZES = {0x2: "I", 0x7: "i", 0x6: "Q", 0xA: "q", 0xB: "H"}  # the numbers of CLUSPROP_FORMAT_*
_TEXTS, _LIST = (0x3, 0x4, 0x8), 0x5
_REG_SZ, _REG_EXPAND_SZ, _REG_BINARY, _REG_DWORD, _REG_MULTI_SZ, _REG_QWORD = 1, 2, 3, 4, 7, 11


def check_string(text: str) -> str:
    """Returns the string, unless it has a NUL: the library would silently ignore the rest."""
    if "\0" in text:
        raise ValueError("a string must not contain a NUL character")
    return text


def wide(text: str) -> bytes:
    """Returns a WCHAR string with its NUL."""
    return (check_string(text) + "\0").encode("utf-32-le")


def text(data: bytes) -> str:
    return data[:len(data) // 4 * 4].decode("utf-32-le", "replace").split("\0")[0]


def texts(data: bytes) -> list[str]:
    whole = data[:len(data) // 4 * 4].decode("utf-32-le", "replace")
    return list(itertools.takewhile(bool, whole.split("\0")))


def _entries(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yields the syntax and data of each entry. An end mark has no data."""
    at = 4
    while at + 4 <= len(data):
        syntax, = struct.unpack_from("<I", data, at)
        at += 4
        if syntax == _END:
            yield syntax, b""
            continue
        length, = struct.unpack_from("<I", data, at)
        yield syntax, data[at + 4:at + 4 + length]
        at += 4 + (length + 3) // 4 * 4


def _from_entry(syntax: int, data: bytes) -> Value:
    form = syntax & 0xFFFF
    if form in _TEXTS:
        return text(data)
    if form == _LIST:
        return texts(data)
    if form in _SIZES and len(data) >= struct.calcsize(_SIZES[form]):
        number: int = struct.unpack_from("<" + _SIZES[form], data)[0]
        return number
    return data


def read_properties(data: bytes) -> dict[str, Value]:
    properties: dict[str, Value] = {}
    name: Optional[str] = None
    for syntax, value in _entries(data):
        if syntax == _NAME:
            name = text(value)
        elif name is not None and syntax != _END:
            properties[name] = _from_entry(syntax, value)
            name = None
    return properties


@functools.lru_cache(maxsize=1024)  # the objects of a type have the same properties
def _read_heading(entry: str) -> tuple[int, str]:
    number, _, name = entry.partition(":")
    return int(number), name


def read_listed_properties(listed: bytes) -> dict[str, Value]:
    """Reads one list of properties, as ClusportReadObjects() writes it. An empty text ends it."""
    properties: dict[str, Value] = {}
    for entry in listed.decode().split("\0"):
        if not entry:
            break
        if entry[0] != "=":
            form, name = _read_heading(entry)
            if form == _LIST:
                items: list[str] = []
                properties[name] = items
        elif form in _TEXTS:
            properties[name] = entry[1:]
        elif form == _LIST:
            items.append(entry[1:])
        else:
            properties[name] = int(entry[1:]) if form in _SIZES else bytes.fromhex(entry[1:])
    return properties


@functools.lru_cache(maxsize=8)  # parsing costs as much as a change, and few lists exist
def read_formats(data: bytes) -> Mapping[str, int]:
    """Returns the format of each property, by its name in lower case."""
    formats = {}
    for name, value in read_properties(data).items():
        if isinstance(value, int):
            formats[name.lower()] = value
        elif isinstance(value, bytes) and len(value) >= 2:
            formats[name.lower()] = int.from_bytes(value[:2], "little")
    return formats


def _entry(syntax: int, data: bytes) -> bytes:
    return struct.pack("<II", syntax, len(data)) + data + bytes(-len(data) % 4)


def _wide_value(name: str, value: str) -> bytes:
    """Works like wide(). An error names the property, but not its value, which may be a secret."""
    try:
        return wide(value)
    except UnicodeEncodeError as error:
        error.reason += f" in property {name!r}"
        raise
    except ValueError as error:
        raise ValueError(f"property {name!r}: {error}") from None


def _to_entry(name: str, value: Optional[Value], form: Optional[int]) -> bytes:
    if value is None:  # an empty string sets the default
        return _entry(_TEXT, b"")
    if form is None:  # the service knows no format, and the agent takes a string
        form = _LIST if isinstance(value, list) else 0x3
    try:
        if form in _SIZES and not isinstance(value, (list, bytes)):
            return _entry(0x10000 | form, struct.pack("<" + _SIZES[form], int(value)))
    except (ValueError, struct.error):
        raise ValueError(f"property {name!r} is a number of {struct.calcsize(_SIZES[form])} bytes, not {value!r}") \
            from None
    if form == _LIST and isinstance(value, list):
        return _entry(0x10000 | form, b"".join(_wide_value(name, each) for each in [*value, ""]))
    if form in _TEXTS and not isinstance(value, (list, bytes)):
        return _entry(0x10000 | form, _wide_value(name, str(value)))
    raise ValueError(f"property {name!r} does not take {value!r}")


def write_properties(properties: Mapping[str, Optional[Value]], formats: Mapping[str, int]) -> bytes:
    entries = [_entry(_NAME, wide(name)) + _to_entry(name, value, formats.get(name.lower())) + struct.pack("<I", _END)
               for name, value in properties.items()]
    return struct.pack("<I", len(entries)) + b"".join(entries)


def read_registry(kind: int, data: bytes) -> Value:
    if kind in (_REG_SZ, _REG_EXPAND_SZ):
        return text(data)
    if kind == _REG_MULTI_SZ:
        return texts(data)
    if (kind, len(data)) in ((_REG_DWORD, 4), (_REG_QWORD, 8)):
        return int.from_bytes(data, "little")
    return data


def write_registry(value: Value) -> tuple[int, bytes]:
    if isinstance(value, str):
        return _REG_SZ, wide(value)
    if isinstance(value, list):
        return _REG_MULTI_SZ, b"".join(map(wide, value)) + wide("")
    if isinstance(value, bytes):
        return _REG_BINARY, value
    return (_REG_DWORD, value.to_bytes(4, "little")) if value < 1 << 32 else (_REG_QWORD, value.to_bytes(8, "little"))
