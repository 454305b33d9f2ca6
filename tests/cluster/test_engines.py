#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Both engines keep one contract: test_engines.py BUILD [TEST...].

Each call goes to the embedded engine and to Pacemaker. Its result, the state after it, the final
states and properties, and the events of both kinds of port must be equal, or differ as a row of
the table in docs/COMPATIBILITY.md says. The caches of listener.py must be true after each call.
CLUSPORT_SEED is the first sequence of installer.py, and CLUSPORT_ROUNDS their number."""

import os
import re
import struct
import sys
import tempfile
import unittest.mock
from ctypes import (POINTER, Structure, byref, c_char_p, c_uint32, c_uint64, c_void_p, c_wchar_p,
                    sizeof)

import installer
from callers import DONE, Refused, property_list
from clusport._api import Change, Parameters
from differences import ROWS, find_row
from files import read
from gated import AGENT, Gate, install_agent
from harness import BUILD, SOURCE
from listener import Listener
from nodes import FOLDER, Nodes, main, primitive
from service import Service
from twins import CONTROLS, Twin, Twins

SET_COMMON, SET_PRIVATE, SET_MAINTENANCE = 0x40005e, 0x400086, 0x4001e6
KEY_ALL_ACCESS, REG_DWORD = 0xf003f, 4
TYPE_GROUP, TYPE_RESOURCE = 2, 3
CHANGE_ONLINE, CHANGE_OFFLINE, CHANGE_DELETE = 14, 15, 18
NOT_FOUND, CANCELLED, RESOURCE_NOT_FOUND = 1168, 1223, 5007
DRY_RUN, SAFE, AS_COMMON, ONLY_DECLARED = 1, 2, 1, 2
# The embedded engine gets a machine of its own, like that of a node.
MACHINE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
           "sh", "-ec", """mount -t tmpfs run /run; mkdir /run/resource-agents
           ip link add eth0 type veth peer name switch; ip address add 10.0.0.1/24 dev eth0
           for link in lo switch eth0; do ip link set $link up; done; "$@" & wait""", "-"]


class NewObject(Structure):
    _fields_ = [("name", c_wchar_p), ("group", c_wchar_p), ("type", c_wchar_p),
                ("common", c_char_p), ("common_size", c_uint32),
                ("private", c_char_p), ("private_size", c_uint32), ("dependencies", c_wchar_p),
                ("owners", POINTER(c_wchar_p)), ("owner_count", c_uint32)]


def number_list(name, value):
    text = (name + "\0").encode("utf-32-le")
    data = (struct.pack("<III", 1, 0x40003, len(text)) + text +
            struct.pack("<5I", 0x10002, 4, value, 0, 0))
    return data, len(data)


def changing_functions():
    """Returns the library's functions, except those whose names say that they only read, wait, or serve a listener."""
    table = read(f"{SOURCE}/src/lib/functions.def")
    names = re.findall(r"^(?!NOT_BUILT)[A-Z_]+\((?!windows|notification)\w+, (\w+)", table, re.M)
    reading = ("Get|Open|Enum|Query|Read|Notif|Port|Describe|Preview|Check|Find|Sync|Version|"
               "Reason|Wait|Acknowledge|FinishState|Listener|^CanResource|^Close|CloseKey")
    return {name for name in names if not re.search(reading, name)}


class Engines(Nodes):
    nodes = ["node1", "node2"]
    may_throttle = False
    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        install_agent()
        cls.service = Service(tempfile.mkdtemp(prefix="clusport-test-"))
        cls.addClassCleanup(cls.service.remove)
        cls.service.prefix = MACHINE
        agents = f"{FOLDER}/agents:{BUILD}/agents:/usr/lib/ocf/resource.d"
        cls.service.start(options=["--networks", "eth0", "--ocf-path", agents])

    def setUp(self):
        super().setUp()
        self.create_chain()
        self.rows, self.unlisted = set(), []
        embedded, pacemaker = self.service.environment, self.environment("node1")
        listeners = [Listener(embedded), Listener(pacemaker, lambda: self.crm_mon("node1"))]
        self.twins = Twins([embedded, pacemaker], self.settle_if_changed, self.judge, listeners)
        self.addCleanup(self.twins.close)
        self.call, self.cluster = self.twins.call, self.twins.cluster
        self.node = self.twins.open("Node", "node1")
        self.log_size = 0

    def create_chain(self):
        """The group "plain" is one of pcs on Pacemaker."""
        if self.state("node1", "group", "plain"):
            return
        self.configure("resources", f'<group id="plain">{primitive("mail", AGENT)}</group>')
        for command in ("group create plain", f"resource create mail --group plain --type {AGENT}",
                        "group online plain --wait"):
            self.service.run(*command.split(), check=True)
        self.wait(["node1"], "state=online", "group", "plain")

    def settle_if_changed(self):
        """Pacemaker logs each change of its configuration."""
        log = f"{FOLDER}/node1/log/pacemaker/pacemaker.log"
        if os.path.getsize(log) != self.log_size:
            self.settle()
            self.log_size = os.path.getsize(log)

    def judge(self, differences, seen):
        for each in differences:
            row = find_row(each, seen)
            if row:
                self.rows.add(row)
            else:
                self.unlisted.append(str(tuple(each)))

    def expect_only_listed_differences(self):
        if self.unlisted:
            self.fail("the table lacks these differences:\n" + "\n".join(self.unlisted))

    def group(self, name):
        return self.call("CreateClusterGroup", self.cluster, name)

    def resource(self, group, name, kind=AGENT):
        return self.call("CreateClusterResource", group, name, kind, 0)

    def control(self, handle, code, data):
        kind = handle.kind or ""
        self.call(f"Cluster{kind}Control", handle, None, CONTROLS[kind] | code, *data,
                  None, 0, None)

    def set(self, handle, code, **values):
        for name, value in values.items():
            make_list = number_list if isinstance(value, int) else property_list
            self.control(handle, code, make_list(name, value))

    # ---- the fixed sequences ----

    def play_groups(self):
        call = self.call
        group = self.group("shop")
        self.group("SHOP")
        other = call("CreateClusterGroupEx", self.cluster, "other", struct.pack("<II", 1, 100))
        call("SetClusterGroupName", other, "shop")
        call("SetClusterGroupName", other, "new name")
        call("OnlineClusterGroup", other, None)
        call("OfflineClusterGroup", other)
        self.set(group, SET_COMMON, Description="the shop", FailoverThreshold=5)
        self.set(group, SET_PRIVATE, Vendor="us")
        call("SetClusterGroupNodeList", group, 1, self.node.map(byref))
        disk, app = self.resource(group, "disk"), self.resource(group, "app")
        call("AddClusterResourceDependency", app, disk)
        call("OnlineClusterGroup", group, self.node)
        call("OnlineClusterGroupEx", group, None, 0, None, 0)
        call("DeleteClusterGroup", group)
        call("MoveClusterGroup", group, self.node)
        call("CancelClusterGroupOperation", group, 0)
        call("ChangeClusterResourceGroup", disk, group)
        call("ChangeClusterResourceGroup", disk, other)
        call("OfflineClusterGroupEx", other, 0, None, 0)
        call("ChangeClusterResourceGroupEx", app, group, c_uint64(0))
        call("DeleteClusterGroup", other)
        call("OnlineClusterGroup", other, None)
        call("OnlineClusterGroup", group, None)
        call("MoveClusterGroupEx", group, None, 0, None, 0)
        call("DestroyClusterGroup", group)

    def play_resources(self):
        call = self.call
        group = self.group("web")
        call("MoveClusterGroup", group, self.node)
        lower, upper = self.resource(group, "lower"), self.resource(group, "upper")
        self.resource(group, "LOWER")
        self.resource(group, "unknown", "No Such Type")
        call("ClusportCreateResource", group, "spare", AGENT, *number_list("RestartThreshold", 7),
             *property_list("fake", "x"))
        call("SetClusterResourceName", lower, "upper")
        call("SetClusterResourceName", lower, "Lower One")
        call("RemoveClusterResourceDependency", upper, lower)
        call("SetClusterResourceDependencyExpression", upper, "[Lower One] or [spare]")
        call("SetClusterResourceDependencyExpression", upper, "")
        call("ClusportForceDeleteResource", self.twins.open("Resource", "spare"))
        call("AddClusterResourceDependency", upper, lower)
        call("AddClusterResourceDependency", upper, lower)
        call("AddClusterResourceDependency", lower, upper)
        call("DeleteClusterResource", lower)
        call("AddClusterResourceNode", upper, self.node)
        call("RemoveClusterResourceNode", upper, self.node)
        call("AddClusterResourceNode", upper, self.node)
        call("FailClusterResource", upper)
        call("RestartClusterResource", upper, 0)
        call("OfflineClusterResource", upper)
        call("OnlineClusterResource", lower)
        call("OnlineClusterResourceEx", upper, 0, None, 0)
        call("OnlineClusterResource", upper)
        call("DeleteClusterResource", upper)
        call("RemoveClusterResourceNode", upper, self.node)
        self.set(upper, SET_COMMON, Description="on top", PendingTimeout=40000)
        self.set(upper, SET_PRIVATE, fake="y")
        for is_on in 1, 0:
            self.control(upper, SET_MAINTENANCE, (struct.pack("<I", is_on), 4))
        call("RestartClusterResource", lower, 0)
        call("OfflineClusterResourceEx", lower, 0, None, 0)
        call("RemoveClusterResourceDependency", upper, lower)
        call("DeleteClusterResource", upper)
        call("OnlineClusterResource", upper)
        call("DestroyClusterGroup", group)

    def play_whole_requests(self):
        """These functions do in one call what takes several of Windows."""
        def expect(code, *arguments):
            self.call(*arguments)
            self.assertIn(self.twins.code, DONE if code is None else [code], self.twins.reason)

        def create(code, *objects):
            expect(code, "ClusportCreateObjects", self.cluster,
                   (NewObject * len(objects))(*objects), len(objects))

        def request(code, handle, kind, flags=0):
            expect(code, "ClusportRequest", handle, byref(Change(sizeof(Change), kind)), flags, None)

        def set_by_name(code, kind, name, flags, *value):
            expect(code, "ClusportSetProperties", self.cluster, kind, name, flags,
                   *property_list(*value))

        front = NewObject("front", "whole", AGENT, dependencies="[back]")
        create(RESOURCE_NOT_FOUND, NewObject("whole"), front)
        create(None, NewObject("whole"), front,
               NewObject("back", "whole", AGENT, None, 0, *property_list("fake", "a")))
        group = self.twins.open("Group", "whole")
        self.call("MoveClusterGroup", group, self.node)
        set_by_name(None, TYPE_GROUP, b"whole", AS_COMMON, "Description", "at once")
        set_by_name(None, TYPE_RESOURCE, b"front", AS_COMMON, "RestartThreshold", "5")
        set_by_name(None, TYPE_RESOURCE, b"front", ONLY_DECLARED, "fake", "b")
        set_by_name(NOT_FOUND, TYPE_RESOURCE, b"front", ONLY_DECLARED, "fakee", "b")
        change = byref(Parameters(b"back", *property_list("fake", "c")))
        for flags in DRY_RUN, 0:
            expect(None, "ClusportReconfigureEx", self.cluster, change, 1, flags, None)
        for flags in DRY_RUN, SAFE:
            request(None, group, CHANGE_ONLINE, flags)
        back = self.twins.open("Resource", "back")
        request(CANCELLED, back, CHANGE_OFFLINE, SAFE)
        request(None, back, CHANGE_OFFLINE)
        request(None, group, CHANGE_DELETE)

    def play_failures(self):
        call = self.call
        group = self.group("frail")
        base, app = self.resource(group, "base"), self.resource(group, "top")
        self.set(app, SET_PRIVATE, fake="top")
        call("AddClusterResourceDependency", app, base)
        call("OnlineClusterGroup", group, self.node)
        call("FailClusterResource", app)
        call("ClusportCleanUpResource", app)
        self.set(app, SET_COMMON, RestartAction=0)
        call("FailClusterResource", app)
        call("RestartClusterResource", app, 0)
        call("OfflineClusterGroup", group)
        with Gate("top", "fails"):
            call("OnlineClusterGroup", group, None)
        call("OfflineClusterResource", app)
        incomplete = self.resource(group, "incomplete", "Generic Application")
        self.set(incomplete, SET_COMMON, RestartAction=0)
        call("OnlineClusterResource", incomplete)
        call("OfflineClusterResource", incomplete)
        call("DestroyClusterGroup", group)

    def play_calls_while_pending(self):
        call = self.call
        group = self.group("busy")
        slow = self.resource(group, "slow")
        self.set(slow, SET_PRIVATE, fake="slow")
        with Gate("slow", "start") as gate:
            call("OnlineClusterGroup", group, self.node, waits=False)
            gate.await_arrivals(2)
            call("OnlineClusterResource", slow, waits=False)
            call("RestartClusterResource", slow, 0, waits=False)
            call("OnlineClusterGroup", group, None, waits=False)
            call("OfflineClusterResource", slow, waits=False)
        call("OfflineClusterGroup", group)
        call("DestroyClusterGroup", group)

    def play_start_order(self):
        call = self.call
        first, then = self.group("first"), self.group("then")
        self.resource(first, "early")
        self.resource(then, "late")
        call("AddClusterGroupDependency", then, first)
        call("AddClusterGroupDependency", first, then)
        call("OnlineClusterGroup", then, None)
        call("RemoveClusterGroupDependency", then, first)
        call("SetGroupDependencyExpression", then, "")
        one, two = (call("CreateClusterGroupSet", self.cluster, name) for name in ("one", "two"))
        self.set(one, SET_COMMON, StartupDelay=0)
        call("ClusterAddGroupToGroupSet", one, first)
        call("AddClusterGroupToGroupSetDependency", then, one)
        call("RemoveClusterGroupToGroupSetDependency", then, one)
        call("AddClusterGroupSetDependency", two, one)
        call("SetClusterGroupSetDependencyExpression", one, "[two]")
        call("RemoveClusterGroupSetDependency", two, one)
        call("ClusterRemoveGroupFromGroupSet", first)
        for each in one, two:
            call("DeleteClusterGroupSet", each)
        for each in then, first:
            call("DestroyClusterGroup", each)

    def play_group_of_pcs(self):
        call = self.call
        group, mail = self.twins.open("Group", "plain"), self.twins.open("Resource", "mail")
        second = self.resource(group, "plain-2")
        call("AddClusterResourceDependency", second, mail)
        third = self.resource(group, "plain-3")
        call("AddClusterResourceDependency", third, mail)
        call("SetClusterResourceDependencyExpression", third, "[plain-2]")
        call("OnlineClusterResource", third)
        call("OfflineClusterResource", second)
        call("RemoveClusterResourceDependency", third, second)
        call("DeleteClusterResource", third)
        call("DeleteClusterResource", second)

    def play_nodes(self):
        call = self.call
        group = self.group("kept")
        member = self.resource(group, "member")
        call("MoveClusterGroup", group, self.node)
        self.set(self.node, SET_COMMON, Description="first")
        call("ResumeClusterNode", self.node)
        call("PauseClusterNode", self.node)
        call("OnlineClusterResource", member)
        call("OnlineClusterGroup", group, self.node)
        call("ResumeClusterNode", self.node)
        call("DestroyClusterGroup", group)
        call("PauseClusterNodeEx", self.node, True, 0, None)
        call("ResumeClusterNodeEx", self.node, 0, 0)
        call("EvictClusterNode", self.node)
        call("EvictClusterNodeEx", self.node, 0, None)

    def play_registry(self):
        call = self.call
        root = call("GetClusterKey", self.cluster, KEY_ALL_ACCESS)
        key, batch = Twin(c_void_p(), c_void_p()), Twin(c_void_p(), c_void_p())
        call("ClusterRegCreateKey", root, "Vendor", 0, KEY_ALL_ACCESS, None, key.map(byref), None)
        call("ClusterRegSetValue", key, "Count", REG_DWORD, bytes(4), 4)
        call("ClusterRegSetKeySecurity", key, 4, struct.pack("<BBH4I", 1, 0, 0x8004, 0, 0, 0, 0))
        for close, flags in ("ClusterRegCloseBatch", 1), ("ClusterRegCloseBatchEx", 0):
            call("ClusterRegCreateBatch", key, batch.map(byref))
            call("ClusterRegBatchAddCommand", batch, 1, close, REG_DWORD, bytes(4), 4)
            call(close, batch, flags, None)
        call("ClusterRegDeleteValue", key, "Count")
        call("ClusterRegDeleteKey", root, "Vendor")
        call("ClusterRegDeleteKey", root, "Vendor")

    def play_cluster(self):
        call = self.call
        call("OpenClusterGroup", self.cluster, "Cluster Group")
        call("SetClusterName", self.cluster, "renamed")
        self.set(self.cluster, SET_COMMON, Description="ours")
        call("CreateClusterResourceType", self.cluster, "Own", "Our own", AGENT, 5000, 60000)
        call("ClusterResourceTypeControl", self.cluster, "Own", None,
             CONTROLS["ResourceType"] | SET_COMMON, *property_list("Description", "ours"),
             None, 0, None)
        call("DeleteClusterResourceType", self.cluster, "Own")
        call("DeleteClusterResourceType", self.cluster, AGENT)
        engines = self.twins.engines
        network = self.twins.open("Network", Twin(*(each.names("Network")[0] for each in engines)))
        call("SetClusterNetworkName", network, "Public")
        self.set(network, SET_COMMON, Description="for clients")
        interface = self.twins.open("NetInterface", Twin("node1 - eth0", "node1 - link 0"))
        self.set(interface, SET_COMMON, Description="left")
        call("BackupClusterDatabase", self.cluster,
             Twin(f"{self.service.folder}/backup", "/run/backup"))
        for is_on in True, False:
            call("ClusportSetMaintenanceMode", self.cluster, is_on)
        call("ClusportReconfigure", self.cluster, None, 0)
        witness = self.resource(self.group("quorum"), "witness", "Physical Disk")
        call("SetClusterQuorumResource", witness, None, 0)

    def test_fixed_sequences(self):
        for name in dir(self):
            if name.startswith("play_"):
                with self.subTest(name):
                    getattr(self, name)()
        # These two replace the history, and are refused while the service is in working order.
        untried = {"RestoreClusterDatabase", "ClusportRecover"}
        self.assertEqual(changing_functions() - self.twins.called, untried)
        self.expect_only_listed_differences()
        self.assertEqual(self.rows | {"short operation"}, set(ROWS), "a row is no longer true")

    # ---- the sequences of the test for harm ----

    def call_or_raise(self, name, *arguments):
        handle = self.call(name, *arguments)
        if self.twins.code not in DONE:
            raise Refused(self.twins.code, self.twins.reason)
        return handle

    def test_seeded_sequences(self):
        own = installer.Group("own", is_chain=False)
        groups = [own, own, installer.Group("plain", is_chain=True)]
        self.addCleanup(self.call, "DestroyClusterGroup", self.group("own"))
        first = int(os.environ.get("CLUSPORT_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", 1))):
            program = PortableInstaller(self.cluster, groups, seed,
                                        lambda _, has_states: self.assertTrue(has_states()))
            try:
                with unittest.mock.patch("installer.call", self.call_or_raise):
                    program.play(20)
            finally:
                print(f"CLUSPORT_SEED={seed}:", "; ".join(program.story), file=sys.stderr)
        self.expect_only_listed_differences()


class PortableInstaller(installer.Installer):
    """After two of the listed differences the engines would go separate ways. So it starts nothing
    that is incomplete, and states the dependencies that a group of pcs implies."""

    def create(self, _=None):
        super().create()
        new = self.resources[-1]
        if new.group.is_chain:
            before = (new.providers[0].handle if new.providers else
                      installer.call("OpenClusterResource", self.cluster, "mail"))
            installer.call("AddClusterResourceDependency", new.handle, before)

    def start(self, resource):
        for each in self.resources:
            if each in resource.with_providers():
                self.complete(each)
        super().start(resource)

    def start_group(self, resource):
        for each in self.resources:
            if each.group is resource.group:
                self.complete(each)
        super().start_group(resource)


if __name__ == "__main__":
    main()
