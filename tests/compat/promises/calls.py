# SPDX-License-Identifier: MIT
"""A program that uses the library of a release, so that `record` can note what the library sends: calls.py LIBRARY. It
calls what leads to each operation of the wire interface. Its results do not matter here."""

import ctypes
import sys

lib = ctypes.CDLL(sys.argv[1])
ALL, READ, KEY_ALL = 0x10000000, 0x80000000, 0xF003F
DWORD = 4
RESOURCE_STATE = 0x100


def value(argument):
    kind = {str: ctypes.c_wchar_p, bytes: ctypes.c_char_p}.get(type(argument))
    return kind(argument) if kind else ctypes.c_uint64(argument) if isinstance(argument, int) else argument


def call(name, *arguments):
    function = getattr(lib, name, None)
    if function is None:  # only a later release has the function
        return 0
    function.restype = ctypes.c_uint64
    return function(*(value(argument) for argument in arguments))


def room(size=1000):
    """A buffer for a text and its size."""
    return ctypes.create_unicode_buffer(size), ctypes.byref(ctypes.c_uint32(size))


def out():
    return ctypes.byref(ctypes.c_uint64())


def control(function, target, *codes):
    for code in codes:
        call(function, target, 0, code, 0, 0, ctypes.create_string_buffer(65536), 65536, out())


def control_with(function, target, code, data):
    call(function, target, 0, code, data, len(data), 0, 0, out())


def each(name, handle, *arguments):
    """An enumeration, opened and closed."""
    call(f"{name[1]}", call(name[0], handle, *arguments))


def and_wait(cluster, changes, name, *arguments):
    """Waits until resources have changed their states so many times: by the feed, so that each run asks the same."""
    port = call("CreateClusterNotifyPort", -1, cluster, RESOURCE_STATE, 1)
    call(name, *arguments)
    for _ in range(changes):
        call("GetClusterNotify", port, out(), out(), *room(), 30000)
    call("CloseClusterNotifyPort", port)


def text_property(name, text):
    """A property list of one text."""
    def part(syntax, data):
        return syntax.to_bytes(4, "little") + len(data).to_bytes(4, "little") + data + bytes(-len(data) % 4)
    wide = [(word + "\0").encode("utf-32-le") for word in (name, text)]
    return (1).to_bytes(4, "little") + part(0x40003, wide[0]) + part(0x10003, wide[1]) + bytes(4)


def main():
    cluster = call("OpenCluster", 0)
    call("OpenClusterEx", 0, ALL, out())
    call("GetClusterInformation", cluster, *room(), 0)
    version = (ctypes.c_uint32 * 200)(540)
    call("GetClusterInformation", cluster, *room(), version)
    call("GetNodeClusterState", 0, out())
    call("ClusportGetRelease", cluster, (ctypes.c_uint32 * 33)(132))
    call("GetClusterQuorumResource", cluster, *room(), *room(), out())
    call("SetClusterName", cluster, "testcluster")
    each(("ClusterOpenEnum", "ClusterCloseEnum"), cluster, 0x3F)
    each(("ClusterOpenEnumEx", "ClusterCloseEnumEx"), cluster, 0x3F, 0)
    each(("ClusterGroupOpenEnumEx", "ClusterGroupCloseEnumEx"), cluster, 0, 0, 0, 0, 0)
    each(("ClusterResourceOpenEnumEx", "ClusterResourceCloseEnumEx"), cluster, 0, 0, 0, 0, 0)
    control("ClusterControl", cluster, 0x7000055, 0x7000059, 0x7000065, 0x7000081, 0x700008D, 0x700003D)

    node = call("OpenClusterNode", cluster, "node1")
    call("OpenClusterNodeEx", cluster, "node1", READ, out())
    call("OpenClusterNodeById", cluster, 1)
    call("GetClusterNodeState", node)
    call("GetClusterNodeId", node, *room())
    each(("ClusterNodeOpenEnum", "ClusterNodeCloseEnum"), node, 7)
    each(("ClusterNodeOpenEnumEx", "ClusterNodeCloseEnumEx"), node, 7, 0)
    control("ClusterNodeControl", node, 0x4000055, 0x4000059, 0x4000065, 0x4000081, 0x4000039)
    control_with("ClusterNodeControl", node, 0x440005E, text_property("Description", "set"))
    call("PauseClusterNode", node)
    call("ResumeClusterNode", node)
    call("PauseClusterNodeEx", node, 0, 0, 0)
    call("ResumeClusterNodeEx", node, 0, 0)
    call("PauseClusterNodeEx", node, 1, 0, node)
    call("EvictClusterNode", node)

    group, web = call("CreateClusterGroup", cluster, "made"), call("OpenClusterGroup", cluster, "web")
    call("CreateClusterGroupEx", cluster, "made too", 0)
    call("OpenClusterGroupEx", cluster, "web", READ, out())
    call("GetClusterGroupState", web, *room())
    call("SetClusterGroupName", group, "renamed")
    call("SetClusterGroupNodeList", group, 1, (ctypes.c_uint64 * 1)(node))
    each(("ClusterGroupOpenEnum", "ClusterGroupCloseEnum"), web, 3)
    control("ClusterGroupControl", web, 0x3000055, 0x3000059, 0x3000065, 0x3000081, 0x3000009, 0x3000029, 0x3000039)
    control_with("ClusterGroupControl", group, 0x340005E, text_property("Description", "set"))
    control_with("ClusterGroupControl", group, 0x3400086, text_property("Own", "set"))

    resource = call("CreateClusterResource", group, "new", "ocf:heartbeat:Dummy", 0)
    second = call("CreateClusterResource", group, "second", "ocf:heartbeat:Dummy", 0)
    server = call("OpenClusterResource", cluster, "server")
    call("OpenClusterResourceEx", cluster, "server", READ, out())
    call("GetClusterResourceState", server, *room(), *room())
    call("SetClusterResourceName", resource, "first")
    call("AddClusterResourceDependency", second, resource)
    call("CanResourceBeDependent", resource, second)
    call("GetClusterResourceDependencyExpression", second, *room())
    call("RemoveClusterResourceDependency", second, resource)
    call("SetClusterResourceDependencyExpression", second, "[first]")
    call("SetClusterResourceDependencyExpression", second, "")
    call("RemoveClusterResourceNode", second, node)
    call("AddClusterResourceNode", second, node)
    call("GetClusterResourceNetworkName", server, *room())
    call("ClusportDescribeWatch", server, *room())
    each(("ClusterResourceOpenEnum", "ClusterResourceCloseEnum"), server, 7)
    control("ClusterResourceControl", server, 0x1000055, 0x1000059, 0x1000065, 0x1000081, 0x100008D, 0x1000009, 0x100000D,
            0x1000029, 0x100002D, 0x1000039, 0x1000091)
    control_with("ClusterResourceControl", resource, 0x140005E, text_property("Description", "set"))
    control_with("ClusterResourceControl", resource, 0x1400086, text_property("fake", "set"))
    call("SetClusterQuorumResource", server, 0, 0)
    and_wait(cluster, 2, "OnlineClusterResource", resource)
    call("GetClusterResourceState", resource, *room(), *room())
    call("MoveClusterGroup", group, 0)
    call("MoveClusterGroup", group, node)
    call("MoveClusterGroupEx", group, 0, 0, 0, 0)
    call("MoveClusterGroupEx", group, node, 0, 0, 0)
    call("CancelClusterGroupOperation", group, 0)
    and_wait(cluster, 2, "OfflineClusterResource", resource)
    call("GetClusterResourceState", resource, *room(), *room())
    and_wait(cluster, 2, "OnlineClusterResourceEx", resource, 0, 0, 0)
    call("GetClusterResourceState", resource, *room(), *room())
    and_wait(cluster, 2, "OfflineClusterResourceEx", resource, 0, 0, 0)
    call("GetClusterResourceState", resource, *room(), *room())
    for online, offline in ((("OnlineClusterGroup", 0), ("OfflineClusterGroup",)),
                            (("OnlineClusterGroupEx", 0, 0, 0, 0), ("OfflineClusterGroupEx", 0, 0, 0))):
        for name, *arguments in online, offline:
            and_wait(cluster, 4, name, group, *arguments)
            call("GetClusterGroupState", group, *room())
            call("GetClusterResourceState", resource, *room(), *room())
            call("GetClusterResourceState", second, *room(), *room())
    call("FailClusterResource", second)
    and_wait(cluster, 2, "OnlineClusterResource", resource)
    call("GetClusterResourceState", resource, *room(), *room())
    and_wait(cluster, 4, "RestartClusterResource", resource, 0)
    call("GetClusterResourceState", resource, *room(), *room())
    and_wait(cluster, 3, "FailClusterResource", resource)
    call("GetClusterResourceState", resource, *room(), *room())
    and_wait(cluster, 2, "OfflineClusterResource", resource)
    call("GetClusterResourceState", resource, *room(), *room())
    call("ChangeClusterResourceGroup", second, web)
    call("ChangeClusterResourceGroupEx", second, group, 0)
    call("ClusportForceDeleteResource", second)
    call("DeleteClusterResource", resource)

    call("CreateClusterResourceType", cluster, "Made", "Made by a program", "ocf:heartbeat:Dummy", 5000, 60000)
    each(("ClusterResourceTypeOpenEnum", "ClusterResourceTypeCloseEnum"), cluster, "Made", 3)
    for code in 0x2000055, 0x2000059, 0x2000065, 0x2000081, 0x2000009:
        call("ClusterResourceTypeControl", cluster, "Generic Application", 0, code, 0, 0, ctypes.create_string_buffer(65536), 65536, out())
    call("ClusportDescribeType", cluster, "Made", *room(60000))
    call("DeleteClusterResourceType", cluster, "Made")

    network = call("OpenClusterNetwork", cluster, "Cluster Network 1")
    call("OpenClusterNetworkEx", cluster, "Cluster Network 1", READ, out())
    call("GetClusterNetworkState", network)
    call("GetClusterNetworkId", network, *room())
    call("SetClusterNetworkName", network, "Cluster Network 1")
    each(("ClusterNetworkOpenEnum", "ClusterNetworkCloseEnum"), network, 1)
    control("ClusterNetworkControl", network, 0x5000055, 0x5000059, 0x5000065, 0x5000081)
    interface = call("OpenClusterNetInterface", cluster, "node1 - lo")
    call("OpenClusterNetInterfaceEx", cluster, "node1 - lo", READ, out())
    call("GetClusterNetInterface", cluster, "node1", "Cluster Network 1", *room())
    call("GetClusterNetInterfaceState", interface)
    control("ClusterNetInterfaceControl", interface, 0x6000055, 0x6000059, 0x6000065, 0x6000081)
    call("CloseClusterNetInterface", interface)
    call("CloseClusterNetwork", network)

    first, later = call("CreateClusterGroupSet", cluster, "first set"), call("CreateClusterGroupSet", cluster, "later set")
    call("OpenClusterGroupSet", cluster, "first set")
    call("ClusterAddGroupToGroupSet", first, group)
    call("AddClusterGroupSetDependency", later, first)
    call("RemoveClusterGroupSetDependency", later, first)
    call("SetClusterGroupSetDependencyExpression", later, "[first set]")
    call("SetClusterGroupSetDependencyExpression", later, "")
    each(("ClusterGroupSetOpenEnum", "ClusterGroupSetCloseEnum"), cluster)
    control("ClusterGroupSetControl", first, 0x8000059, 0x8000009)
    call("ClusterRemoveGroupFromGroupSet", group)
    call("DeleteClusterGroupSet", first)
    call("DestroyClusterGroup", group)
    call("DeleteClusterGroup", call("OpenClusterGroup", cluster, "made too"))

    root, key = call("GetClusterKey", cluster, KEY_ALL), ctypes.c_uint64()
    call("ClusterRegCreateKey", root, "Recorded\\Sub", 0, KEY_ALL, 0, ctypes.byref(key), out())
    call("ClusterRegOpenKey", root, "Software\\Program", KEY_ALL, ctypes.byref(key))
    call("ClusterRegEnumKey", key, 0, *room(), 0)
    call("ClusterRegEnumValue", key, 0, *room(), out(), ctypes.create_string_buffer(1000), ctypes.byref(ctypes.c_uint32(1000)))
    call("ClusterRegQueryValue", key, "number", out(), ctypes.create_string_buffer(1000), ctypes.byref(ctypes.c_uint32(1000)))
    call("ClusterRegQueryInfoKey", key, out(), out(), out(), out(), out(), out(), 0)
    call("ClusterRegSetValue", key, "set", 4, b"\7\0\0\0", DWORD)
    call("ClusterRegDeleteValue", key, "set")
    call("ClusterRegGetKeySecurity", key, 4, ctypes.create_string_buffer(1000), ctypes.byref(ctypes.c_uint32(1000)))
    call("ClusterRegSetKeySecurity", key, 1, bytes([1, 0, 0, 128, 20] + 15 * [0] + [1, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0]))
    call("ClusterRegDeleteKey", root, "Recorded\\Sub")
    batch = ctypes.c_uint64()
    call("ClusterRegCreateBatch", key, ctypes.byref(batch))
    call("ClusterRegBatchAddCommand", batch, 1, "in a batch", 4, b"\7\0\0\0", DWORD)
    call("ClusterRegCloseBatch", batch, 1, out())
    call("ClusterRegCreateReadBatch", key, ctypes.byref(batch))
    call("ClusterRegReadBatchAddCommand", batch, 0, "in a batch")
    call("ClusterRegCloseReadBatch", batch, out())
    call("ClusterRegSyncDatabase", cluster, 0)

    call("ClusportGetRevision", cluster, out())
    call("ClusportSync", cluster, out())
    call("ClusportGetJournalStatus", cluster, ctypes.create_string_buffer(1000), ctypes.byref(ctypes.c_uint32(1000)))
    call("ClusportGetServiceInfo", cluster, (ctypes.c_uint32 * 400)(1600))
    call("ClusportListPorts", cluster, out(), out())
    call("ClusportClaimReader", cluster, "recorded", 1, out())
    call("ClusportSaveReader", cluster, "recorded", 2)
    call("ClusportEndReader", cluster, "recorded", 1)
    call("ClusportRecover", cluster, 0, out())
    call("BackupClusterDatabase", cluster, "relative")
    call("RestoreClusterDatabase", "relative", 0, 0)
    for i in range(40):  # until the first change has left the feed
        call("ClusterRegSetValue", key, "long", 3, bytes([i]) * 2000, 2000)
    # A port that begins in the past reads the journal, one with a snapshot the objects.
    for options in (24, 1, 1, 0, 0, 0), (24, 0, 0, 0, 1, 0):
        port = ctypes.c_uint64()
        call("ClusportCreatePort", cluster, 0, 0, (ctypes.c_uint32 * 6)(*options), ctypes.byref(port))
        call("ClusportGetNotification", port, 1000, out())
        call("CloseClusterNotifyPort", port)
    call("CloseCluster", cluster)


main()
