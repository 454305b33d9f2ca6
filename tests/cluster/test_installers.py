#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""No call does harm that it was not asked for: test_installers.py BUILD [TEST...].

Programs change three nodes with fencing, beside applications that they do not know. Pacemaker's
logs say what has stopped. CLUSPORT_SEED is the first sequence, and CLUSPORT_ROUNDS their number."""

import ctypes
import os
import re
import struct
import subprocess
import sys
import unittest.mock
import xml.etree.ElementTree as ET

from callers import SET_PRIVATE_PROPERTIES, Refused, call, library
from files import read
from harness import BUILD, until
from installer import OFFLINE, ONLINE, Group, Installer, set_text, state_of
from nodes import FOLDER, Nodes, lab, main, primitive

DUMMY, FILESYSTEM = "ocf:heartbeat:Dummy", "ocf:heartbeat:Filesystem"
GET_PRIVATE_PROPERTIES = 0x01000081
OWN = Group("own", is_chain=False)  # it is chosen twice as often, because only it has links
GROUPS = [OWN, OWN, Group("plain", is_chain=True), Group("app", is_chain=True, followers=("web",))]
APPLICATIONS = f"""<configuration><resources>
  <group id="app">
    {primitive("data", FILESYSTEM, device="tmpfs", fstype="tmpfs", directory="/run/data", Old="1")}
    {primitive("server", DUMMY)}
  </group>
  <group id="plain">{primitive("mail", DUMMY)}</group>
  {primitive("web", DUMMY)}
</resources><constraints>
  <rsc_colocation id="web-with-app" rsc="web" with-rsc="app" score="INFINITY"/>
  <rsc_order id="web-after-app" first="app" then="web"/>
  <rsc_location id="witness" rsc="app" resource-discovery="never">
    <rule id="witness-rule" score="-INFINITY">
      <expression id="witness-node" attribute="#uname" operation="eq" value="node3"/>
    </rule>
  </rsc_location>
</constraints></configuration>"""


class Applications(Nodes):
    may_throttle = False
    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lab("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration",
            "--xml-text", APPLICATIONS, check=True)
        for command in ("group create own", f"resource create queue --group own --type {DUMMY}",
                        "group online own --wait"):
            lab("node1", "clusport", *command.split(), check=True, stdout=subprocess.DEVNULL)

    def setUp(self):
        super().setUp()
        self.wait(self.nodes, "state=online", "resource", "web")
        with unittest.mock.patch.dict(os.environ, self.environment("node2")):
            self.cluster = call("OpenCluster", None)
        self.addCleanup(library.CloseCluster, self.cluster)
        self.log_sizes = dict.fromkeys(self.nodes, 0)
        self.settle()
        self.new_results()

    def new_results(self):
        """Returns the operation, resource and result of each probe and stop since the last call."""
        results = []
        for node in self.nodes:
            with open(f"{FOLDER}/{node}/log/pacemaker/pacemaker.log", "rb") as log:
                log.seek(self.log_sizes[node])
                text = log.read().decode(errors="replace")
                self.log_sizes[node] = log.tell()
            pattern = r"Result of (probe|stop) operation for (\S+) on \S+: ([A-Za-z ]*[A-Za-z])"
            results += re.findall(pattern, text)
        return results

    def expect_no_harm(self, may_stop=()):
        """Returns what has stopped."""
        self.settle()
        self.assertNotRegex(read(f"{FOLDER}/log"), r": (off|reboot) node", "a node was fenced")
        results = self.new_results()
        failures = [each for each in results if each[2].lower() not in ("ok", "not running")]
        self.assertEqual(failures, [])
        stopped = {resource for operation, resource, _ in results if operation == "stop"}
        self.assertEqual(stopped - set(may_stop), set(), "these have stopped unasked")
        return stopped

    def add(self, group, name, kind):
        parent = call("OpenClusterGroup", self.cluster, group)
        resource = call("CreateClusterResource", parent, name, kind, 0)

        def remove():
            self.clusport("node2", "resource", "offline", name, "--wait")
            call("DeleteClusterResource", resource)
        self.addCleanup(remove)
        return resource

    def configuration(self):
        return ET.fromstring(self.inside("node1", "cibadmin", "--query", "--scope=configuration"))

    def members_of(self, group):
        members = self.configuration().findall(f".//group[@id='{group}']/primitive")
        return [each.get("id") for each in members]

    def play_sequences(self, create_installer):
        def pause(installer, has_states):
            self.expect_no_harm(installer.may_stop)
            if not has_states():
                until(has_states, lambda: "other states than " + self.clusport("node2", "status"))
                self.expect_no_harm(installer.may_stop)

        first = int(os.environ.get("CLUSPORT_SEED", 1))
        rounds = 100 if "CLUSPORT_LONG_RUN" in os.environ else 3
        for seed in range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", rounds))):
            installer = create_installer(self.cluster, GROUPS, seed, pause)
            try:
                installer.play(20)
            finally:
                print(f"CLUSPORT_SEED={seed}:", "; ".join(installer.story), file=sys.stderr)
            self.wait(["node2"], "state=online", "resource", "web")


class Installers(Applications):
    def test_sequences(self):
        self.play_sequences(Installer)

    def test_loop_gets_disk_that_is_added_in_two_steps(self):
        loop = self.spawn(self.nodes, f"{BUILD}/examples/physical_disk")
        self.assertEqual(loop.stdout.readline(), "waiting for new resources\n")
        disk = self.add("app", "archive", "Physical Disk")
        self.expect_no_harm()
        self.assertEqual(self.members_of("app"), ["data", "server"])
        self.assertEqual(self.show("archive", "node2")["group"], "app")
        for name, value in ("FSType", "tmpfs"), ("Device", "tmpfs"), ("Directory", "/run/archive"):
            set_text(disk, name, value)
        self.assertEqual(loop.stdout.readline(), "archive is a disk, and is brought online\n")
        until(lambda: self.members_of("app") == ["data", "server", "archive"], "the new member")
        self.expect_no_harm()
        self.inside(self.owner("node1", "app"), "mountpoint", "/run/archive")
        witness_log = read(f"{FOLDER}/node3/log/pacemaker/pacemaker.log")
        self.assertFalse("probe operation for archive on node3" in witness_log)
        self.assertNotIn(b"clusapi-join", ET.tostring(self.configuration()))
        self.assertEqual(self.events("node2", "group/app", "group.resource-lost"), [])

    def test_new_resource_leaves_its_twin_alone(self):
        """A probe would find the application's directory mounted, and a stop would follow."""
        twin = self.add("own", "twin", FILESYSTEM)
        for name, value in ("fstype", "tmpfs"), ("device", "tmpfs"), ("directory", "/run/data"):
            set_text(twin, name, value)
        self.expect_no_harm()
        self.inside(self.owner("node1", "app"), "mountpoint", "/run/data")

    def test_nested_disks_start_from_the_outside_in(self):
        for name, directory in ("outer", "/run/nest"), ("inner", "/run/nest/logs"):
            disk = self.add("own", name, "Physical Disk")
            for pair in ("FSType", "tmpfs"), ("Device", "tmpfs"), ("Directory", directory):
                set_text(disk, *pair)
        self.clusport("node2", "group", "online", "own", "--wait")
        log = read(f"{FOLDER}/{self.owner('node2', 'own')}/log/pacemaker/pacemaker.log")
        self.assertLess(log.index("Result of start operation for outer"),
                        log.index("Requesting local execution of start operation for inner"))
        self.clusport("node2", "resource", "depend", "inner", "outer")
        self.inside("node1", "crm_resource", "--resource=outer", "--meta",
                    "--set-parameter=target-role", "--parameter-value=Stopped")
        self.clusport("node2", "wait", "--for", "Offline", "resource", "inner")
        self.expect_no_harm(may_stop=["inner", "outer"])

    def test_value_that_fails_a_probe(self):
        address = self.add("plain", "address", "ocf:heartbeat:IPv6addr")
        with self.assertRaisesRegex(Refused, "needs ipv6addr=VALUE"):
            call("OnlineClusterResource", address)
        set_text(address, "ipv6addr", "nonsense")
        with self.assertRaisesRegex(Refused, "has values that ocf:heartbeat:IPv6addr rejects"):
            call("OnlineClusterResource", address)
        self.expect_no_harm()

    def test_other_tool_completes_and_enables(self):
        def configure(name, value, *options):
            self.inside("node1", "crm_resource", "--resource=link", "--set-parameter", name,
                        "--parameter-value", value, *options)

        link = self.add("plain", "link", "ocf:heartbeat:symlink")
        configure("target-role", "Started", "--meta")
        configure("link", "/run/link")
        self.expect_no_harm()
        self.assertEqual(state_of(link), OFFLINE)
        self.assertIn("once its properties are complete", self.clusport("node2", "status"))
        configure("target", "/etc")
        until(lambda: state_of(link) == ONLINE, "the start")
        self.expect_no_harm()

    def test_notes_restart_nothing_and_keep_their_formats(self):
        def entry(name, format_, value):
            text = (name + "\0").encode("utf-32-le")
            return (struct.pack("<II", 0x40003, len(text)) + text +
                    struct.pack("<II", 0x10000 | format_, len(value)) + value)

        def write(data):
            call("ClusterResourceControl", disk, None, SET_PRIVATE_PROPERTIES, data, len(data),
                 None, 0, None)

        def store(*entries):
            """Writes the entries, and then the whole list as it comes back."""
            write(struct.pack("<I", len(entries)) + bytes(4).join(entries) + bytes(8))
            data, size = ctypes.create_string_buffer(65536), ctypes.c_uint32()
            call("ClusterResourceControl", disk, None, GET_PRIVATE_PROPERTIES, None, 0, data,
                 len(data), ctypes.byref(size))
            for each in entries:
                self.assertIn(each, data.raw)
            write(data.raw[:size.value])

        disk = call("OpenClusterResource", self.cluster, "data")
        call("SetClusterResourceName", disk, "Disk 1")  # now its list has Pacemaker.id
        self.addCleanup(call, "SetClusterResourceName", disk, "data")
        store(entry("Key", 1, b"\1\2\3\4"), entry("Count", 2, struct.pack("<I", 7)),
              entry("LastBackup", 3, "today\0".encode("utf-32-le")),
              entry("Home", 4, "%HOME%\0".encode("utf-32-le")),
              entry("Tapes", 5, "a b\0c\0\0".encode("utf-32-le")),
              entry("Offset", 7, struct.pack("<i", -5)), entry("When", 12, struct.pack("<Q", 9)))
        self.expect_no_harm()
        store(entry("Old", 2, struct.pack("<I", 2)), entry("fast_stop", 2, bytes(4)))
        restarted = {"data", "server", "web"}
        self.assertEqual(self.expect_no_harm(restarted), restarted)
        pairs = self.configuration().findall(".//primitive[@id='data']/instance_attributes/nvpair")
        self.assertEqual({pair.get("name"): pair.get("value") for pair in pairs},
                         {"device": "tmpfs", "fstype": "tmpfs", "directory": "/run/data",
                          "Old": "2", "fast_stop": "0"})


if __name__ == "__main__":
    main()
