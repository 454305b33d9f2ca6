# SPDX-License-Identifier: MIT
"""Makes calls with odd values, by the library and the Python package that the environment selects. Prints a line of JSON for each
one: its name, its error code and its effect."""

import ctypes
import json
import struct

import clusport
import property_list
from api import lib

GROUP, RESOURCE, CLUSTER = 3, 1, 7
GET_COMMON, SET_COMMON, VALIDATE_COMMON = 0x59, 0x40005e, 0x61
NUMBERS = {
    CLUSTER: {"ClusterLogSize": [0, 1, 7], "CrossSubnetThreshold": [1, 2], "SameSubnetThreshold": [1, 2], "PlumbAllCrossSubnetRoutes": [3],
              "ResourceDllDeadlockPeriod": [0, 179], "RootMemoryReserved": [0, 63], "RouteHistoryLength": [41], "S2DCacheDesiredState": [3]},
    GROUP: {"Priority": [0, 1, 3001, 4999], "DefaultOwner": [0, 513, 0xfffffffe], "FailoverThreshold": [0, 0xffffffff], "FailoverPeriod": [0, 1193]},
    RESOURCE: {"IsAlivePollInterval": [0, 1, 9], "LooksAlivePollInterval": [0, 1, 9], "RestartPeriod": [0, 1], "RestartDelay": [0, 0xffffffff],
               "RestartThreshold": [0, 0xffffffff], "RetryPeriodOnFailure": [0, 1]},
}


def say(name, code, effect=None):
    print(json.dumps([name, code, effect]))


def control_numbers(kind, function, handle):
    def control(code, data=None):
        output, size = ctypes.create_string_buffer(65536), ctypes.c_uint32()
        error = function(handle, None, kind << 24 | code, data, len(data or b""), output, len(output), ctypes.byref(size))
        return error, output.raw[:size.value]

    for name, values in NUMBERS[kind].items():
        for value in values:
            data = property_list.encode({name: (property_list.DWORD, struct.pack("<I", value))})
            say(f"validate {name}={value}", control(VALIDATE_COMMON, data)[0])
            say(f"set {name}={value}", control(SET_COMMON, data)[0], property_list.decode(control(GET_COMMON)[1])[name][0][1].hex())


def attempt(name, call, read):
    try:
        call()
        say(name, 0, read())
    except clusport.Error as error:
        say(name, 1, str(error))


def main():
    cluster = clusport.Cluster()
    group = cluster.create_group("g")
    resource = cluster.create_resource("r", group="g", type="IP Address", properties={"Address": "192.0.2.1"})
    handle = lib.OpenCluster(None)
    control_numbers(CLUSTER, lib.ClusterControl, handle)
    control_numbers(GROUP, lib.ClusterGroupControl, lib.OpenClusterGroup(handle, "g"))
    control_numbers(RESOURCE, lib.ClusterResourceControl, lib.OpenClusterResource(handle, "r"))
    for target, kind in (group, GROUP), (resource, RESOURCE):
        for name, values in NUMBERS[kind].items():
            for value in values:
                attempt(f"set_common {name}={value}", lambda: target.set_common({name: value}), lambda: target.common[name])
    for name, value in ("Address", "192.0.2.1/"), ("Address", "2001:DB8::1/64"), ("SubnetMask", "24 "), ("SubnetMask", "255.255.000.000"):
        attempt(f"set {name}={value}", lambda: resource.set({name: value}), lambda: resource.properties[name])
    for name in "g ", " g", "g\u200b", "--g", "a:b", "x" * 256:
        attempt(f"create_group {name}", lambda: cluster.create_group(name), lambda: cluster.groups[name].state)
    for value in "", "--verbose", 0, 2**32, 2**64 - 1, [], ["a", "b c"]:
        attempt(f"set_value {value}", lambda: cluster.set_value("Shop", "", value), lambda: cluster.get_value("Shop", ""))


if __name__ == "__main__":
    main()
