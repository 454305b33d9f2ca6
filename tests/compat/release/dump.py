# SPDX-License-Identifier: MIT
"""Prints all that the C interface reads of a cluster as JSON: objects, answers to control codes, and the registry."""

import ctypes
import json

import property_list
from api import ERROR_INVALID_FUNCTION, lib, opened
from objects import all_keys, all_objects, values_of

PROPERTIES = {"read-only common": 0x55, "common": 0x59, "read-only private": 0x7D, "private": 0x81}
CODES = {"characteristics": 0x05, "flags": 0x09, "class": 0x0D, "required dependencies": 0x11, "name": 0x29, "type": 0x2D,
         "node": 0x31, "network": 0x35, "id": 0x39, "checkpoints": 0xA9, "network name": 0x169, "maintenance": 0x1E1,
         "groups": 0x2D71, "provider groups": 0x2D75, "provider sets": 0x2D79, "groups before": 0x2D7D, "sets before": 0x2D81}


def read_properties(data):
    """Returns a dict, so that a later version can have more properties."""
    return {name: [[form, value.hex()] for form, value in values] for name, values in property_list.decode(data).items()}


def describe(o):
    described = {"members": [name for _, name in o.members()]}
    for name, function in PROPERTIES.items():
        described[name] = read_properties(o.control(function)[1])
    for name, function in CODES.items():
        code, data = o.control(function)
        if code != ERROR_INVALID_FUNCTION:  # a later version may know it
            described[name] = data.hex() if code == 0 else f"error {code}"
    return described


def key_security(key):
    data, size = ctypes.create_string_buffer(65536), ctypes.c_uint32(65536)
    code = lib.ClusterRegGetKeySecurity(key, 0xF, data, ctypes.byref(size))
    return data.raw[:size.value].hex() if code == 0 else f"error {code}"


def main():
    cluster = opened(lib.OpenCluster(None), "OpenCluster")
    objects = {f"{o.kind} {o.name}": describe(o) for o in all_objects(cluster)}
    keys = {path: {"values": values_of(key), "security": key_security(key)} for path, key in all_keys(cluster)}
    print(json.dumps({"objects": objects, "registry": keys}))


main()
