# SPDX-License-Identifier: MIT
"""Property lists, as control codes take and give them."""

import struct

NAME, VALUE, END = 0x40003, 0x10000, 0
DWORD, SZ, MULTI_SZ = 2, 3, 5


def wide(text):
    return f"{text}\0".encode("utf-32-le")


def encode(properties):
    """Makes a list of {name: (format, data)}."""
    data = struct.pack("<I", len(properties))
    for name, (form, value) in properties.items():
        for syntax, part in (NAME, wide(name)), (VALUE | form, value):
            data += struct.pack("<II", syntax, len(part)) + part + bytes(-len(part) % 4)
        data += struct.pack("<I", END)
    return data


def decode(data):
    """Returns {name: [[format, data], ...]}."""
    properties, name, at = {}, None, 4
    while at + 4 <= len(data):
        syntax, = struct.unpack_from("<I", data, at)
        at += 4
        if syntax == END:
            continue
        size, = struct.unpack_from("<I", data, at)
        value = data[at + 4:at + 4 + size]
        at += 4 + (size + 3) // 4 * 4
        if syntax == NAME:
            name = value.decode("utf-32-le").rstrip("\0")
            properties[name] = []
        else:
            properties[name].append([syntax & 0xFFFF, value])
    return properties
