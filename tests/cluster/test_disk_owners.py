#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A shared file system and its one owner, on real nodes. test_disk_owners.py BUILD"""

import os
import signal
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import nodes
from callers import Refused, call, library
from harness import NoVerdict, until
from nodes import Nodes


class SharedDisks(Nodes):
    may_throttle = False

    def attach(self, image):
        """Returns a new device. The kernel detaches it after its last use."""
        device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        self.addCleanup(os.close, os.open(device, os.O_RDONLY))
        subprocess.run(["losetup", "--detach", device], check=True)
        return device

    def create_file_system(self, image):
        subprocess.run(["mkfs.ext4", "-q", image, "4M"], check=True)
        return self.attach(image)

    def new_folder(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return folder.name

    def share_disk(self, name, folders=None):
        """Returns a path at which node1 and node2 each have a device for one new file system."""
        first, second = (f"{each}/image" for each in folders or [self.new_folder()] * 2)
        for node, device in zip(self.nodes, (self.create_file_system(first), self.attach(second))):
            self.inside(node, "sh", "-ec", f"ln -s {device} /run/{name}.dev; mkdir /run/{name}")
        return f"/run/{name}.dev"

    def hosts(self, directory):
        return [node for node in self.nodes
                if f" {directory} " in self.inside(node, "cat", "/proc/mounts")]

    def hold(self, node, device, flags, before="true"):
        """Starts a process that opens the device, and returns a function that ends it."""
        program = (f"import os, signal; os.system('{before}'); os.open('{device}', {flags}); "
                   "open('/run/holder', 'w').write(str(os.getpid())); signal.pause()")
        self.inside(node, "sh", "-c", 'python3 -c "$0" >/dev/null 2>&1 &', program)
        until(lambda: self.inside(node, "sh", "-c", "cat /run/holder 2>/dev/null || :"), "the open")

        def release():
            self.inside(node, "sh", "-c", "p=$(cat /run/holder) || exit 0; rm /run/holder; "
                        "kill $p; while [ -e /proc/$p/fd/0 ]; do :; done")
        self.addCleanup(release)
        return release

    def clean_up_by_api(self, name):
        with mock.patch.dict(os.environ, self.environment("node1")):
            cluster = call("OpenCluster", None)
        self.addCleanup(library.CloseCluster, cluster)
        resource = call("OpenClusterResource", cluster, name)
        self.addCleanup(library.CloseClusterResource, resource)
        call("ClusportCleanUpResource", resource)


class Owners(SharedDisks):
    nodes = ("node1", "node2")

    def test_storage_pauses_and_then_dies(self):
        if not os.access("/dev/fuse", os.W_OK):
            raise NoVerdict("this needs FUSE")
        path, storage = self.new_folder(), self.new_folder()  # only node1 uses that path
        carrier = self.spawn([], "bindfs", "-f", storage, path)
        until(lambda: os.path.ismount(path), "the path to the storage")
        self.addCleanup(subprocess.run, ["umount", "--lazy", path], check=True)
        device = self.share_disk("san", (path, storage))
        self.inside("node1", "losetup", "--direct-io=on", device)  # a cache would hide the death
        self.own_group("app", "san", "Physical Disk", f"Device={device}", "Directory=/run/san")
        self.addCleanup(carrier.kill)
        self.clusport("node1", "resource", "set", "san", "--common", "IsAlivePollInterval=1s")
        self.clusport("node1", "group", "online", "app", "--node", "node1", "--wait")
        self.settle()
        self.since = self.revision()

        carrier.send_signal(signal.SIGSTOP)
        time.sleep(32)  # the length of the pause
        carrier.send_signal(signal.SIGCONT)
        self.settle()
        self.assertEqual(self.states("node2", "resource/san"), [])

        carrier.kill()
        until(lambda: self.owner("node2", "app") == "node2", "the failover")
        self.wait(self.nodes, "state=online", "resource", "san")
        self.assertEqual(self.hosts("/run/san"), ["node2"])

    def test_mount_by_hand(self):
        device = self.share_disk("files")
        self.own_group("web", "files", "Physical Disk", f"Device={device}", "Directory=/run/files")
        self.settle()
        self.clusport("node1", "group", "move", "web", "--node", "node1", "--wait")
        self.inside("node1", "mount", device, "/run/files")
        reason = "node1 has mounted it outside the cluster"
        self.assertIn(reason, self.refused("node2", "group", "online", "web"))

        self.inside("node1", "crm_resource", "--resource", "files", "--meta", "--set-parameter",
                    "target-role", "--parameter-value", "Started")
        self.wait(self.nodes, "state=failed", "resource", "files")
        self.settle()
        self.assertEqual(self.hosts("/run/files"), ["node1"])
        for line in ("resource restart files", "resource cleanup files",
                     "group move web --node node2"):
            self.assertIn(reason, self.refused("node2", *line.split()))

        self.inside("node1", "umount", "/run/files")
        self.clusport("node2", "group", "online", "web", "--wait")
        self.clusport("node2", "group", "move", "web", "--node", "node2", "--wait")
        self.assertNotIn("TWICE", self.clusport("node1", "check", codes=(0, 3)))
        self.inside("node1", "mount", "-o", "ro,noload", device, "/run/files")
        self.assertIn("MOUNTED TWICE", self.clusport("node1", "check", codes=(3,)))
        self.assertIn("MOUNTED TWICE", self.attempt("node1", "status").stdout)
        for line in "group move web --node node1", "resource restart files":
            self.assertIn(reason, self.refused("node2", *line.split()))
        for line in ("group move web --node node2", "resource maintenance files on",
                     "resource maintenance files off"):
            self.clusport("node2", *line.split())  # none of these mounts anything
        self.inside("node1", "umount", "/run/files")

    def test_check_after_an_unmount_by_hand(self):
        device = self.share_disk("checked")
        self.own_group("fsck", "checked", "Physical Disk", f"Device={device}", "Directory=/run/checked")
        self.clusport("node1", "group", "online", "fsck", "--node", "node1", "--wait")
        self.settle()
        release = self.hold("node1", device, "os.O_RDWR | os.O_EXCL", "umount /run/checked")
        until(lambda: "holds the device exclusively" in self.attempt("node2", "status").stdout,
              "the failed start")
        self.settle()
        self.assertEqual(self.hosts("/run/checked"), [])
        self.assertIn("holds the device exclusively on node1",
                      self.refused("node2", "resource", "cleanup", "checked"))
        release()
        self.clusport("node2", "group", "online", "fsck", "--wait")
        self.assertEqual(len(self.hosts("/run/checked")), 1)

    def test_check_after_the_restarts_are_used_up(self):
        device = self.share_disk("worn")
        self.own_group("gworn", "worn", "Physical Disk", f"Device={device}", "Directory=/run/worn")
        # Only the monitor reports a failure that moves the group.
        self.clusport("node1", "resource", "set", "worn", "--common", "IsAlivePollInterval=2s")
        self.clusport("node1", "group", "online", "gworn", "--node", "node1", "--wait")
        for name, value in ("last-failure", int(time.time())), ("fail-count", 3):
            self.inside("node1", "attrd_updater", "-n", f"{name}-worn#monitor_2000",
                        "-U", str(value))
        self.settle()
        self.hold("node1", device, "os.O_RDWR | os.O_EXCL", "umount /run/worn")
        reason = "holds the device exclusively on node1"
        until(lambda: reason in self.attempt("node2", "status").stdout, "the failed start on node2")
        self.settle()
        self.assertEqual(self.hosts("/run/worn"), [])
        self.clusport("node2", "group", "online", "gworn", "--node", "node2", "--wait",
                      "--accept-data-loss")
        self.assertEqual(self.hosts("/run/worn"), ["node2"])

    def test_writer_on_the_last_owner(self):
        device = self.share_disk("dd")
        self.own_group("gdd", "dd", "Physical Disk", f"Device={device}", "Directory=/run/dd")
        self.clusport("node1", "group", "online", "gdd", "--node", "node1", "--wait")
        self.clusport("node1", "group", "offline", "gdd", "--wait")
        self.clusport("node1", "group", "move", "gdd", "--node", "node2", "--wait")
        self.hold("node1", device, "os.O_WRONLY")
        reason = "has the device open for writing on node1"
        self.assertIn(reason, self.refused("node2", "group", "online", "gdd"))
        self.clusport("node2", "group", "online", "gdd", "--dry-run", "--accept-data-loss")
        self.inside("node1", "crm_resource", "--resource", "dd", "--meta", "--set-parameter",
                    "target-role", "--parameter-value", "Started")
        until(lambda: reason in self.attempt("node2", "status").stdout, "the failed start")
        self.settle()
        self.assertEqual(self.hosts("/run/dd"), [])

        service = self.inside("node1", "pgrep", "-x", "clusportd").strip()
        self.inside("node1", "kill", "-STOP", service)
        try:
            self.inside("node2", "crm_resource", "--cleanup", "--resource", "dd")
            until(lambda: self.hosts("/run/dd") == ["node2"], "the start beside a silent node")
        finally:
            self.inside("node1", "kill", "-CONT", service)
        self.wait(self.nodes, "state=online", "resource", "dd")
        self.clusport("node2", "group", "move", "gdd", "--node", "node1", "--wait",
                      "--accept-data-loss")
        self.assertEqual(self.hosts("/run/dd"), ["node1"])

    def online_disk(self, name):
        """Returns the device of a disk that is online on node1, in the group "g" + name."""
        device = self.share_disk(name)
        self.own_group(f"g{name}", name, "Physical Disk", f"Device={device}",
                       f"Directory=/run/{name}")
        self.clusport("node1", "group", "online", f"g{name}", "--node", "node1", "--wait")
        self.addCleanup(self.attempt, "node1", "node", "resume", "node1")
        self.settle()
        return device

    def test_writer_beside_the_mount(self):
        self.hold("node1", self.online_disk("busy"), "os.O_RDWR")
        pid = self.inside("node1", "cat", "/run/holder")
        self.since = self.revision()
        for line in ("node drain node1", "group move gbusy --node node2", "resource restart busy"):
            for options in [], ["--dry-run"]:
                self.assertIn(f"({pid}) has the device open for writing on node1",
                              self.refused("node2", *line.split(), *options))
        self.clusport("node2", "group", "move", "gbusy", "--node", "node1", "--wait")
        self.settle()
        self.assertEqual(self.states("node2", "resource/busy"), [])
        self.clusport("node2", "node", "drain", "node1", "--wait", "--accept-data-loss")
        self.assertEqual(self.hosts("/run/busy"), ["node2"])

    def test_server_on_each_node(self):
        device = self.online_disk("served")
        for node in "node1", "node2":
            self.hold(node, device, "os.O_RDWR")
        self.assertIn("IgnoreWriters=true", self.refused("node2", "node", "drain", "node1"))
        self.clusport("node2", "resource", "set", "served", "IgnoreWriters=true")
        self.settle()
        self.assertEqual(self.hosts("/run/served"), ["node1"])
        self.clusport("node2", "node", "drain", "node1", "--wait")
        self.assertEqual(self.hosts("/run/served"), ["node2"])
        self.assertNotIn("open for writing", self.attempt("node2", "check").stdout)

    def test_drain_ends_the_writers_of_the_group(self):
        """One is a member, and the other works on the disk."""
        device = self.online_disk("raw")
        self.clusport("node1", "resource", "create", "member", "--group", "graw",
                      "--type", "Generic Application", "CommandLine=/bin/sh -c "
                      f"'exec 7<>{device}; touch /run/opened; exec sleep infinity'")
        self.clusport("node1", "resource", "depend", "member", "raw")
        self.clusport("node1", "group", "online", "graw", "--wait")
        self.inside("node1", "sh", "-c", f"exec 7<>{device}; cd /run/raw; "
                    "sleep infinity >/dev/null 2>&1 &")
        until(lambda: "opened" in self.inside("node1", "ls", "/run"), "the open")
        self.clusport("node2", "node", "drain", "node1", "--wait")
        self.assertEqual(self.hosts("/run/raw"), ["node2"])

    def test_holder_on_the_standby_is_no_mount(self):
        device = self.online_disk("far")
        for flags, words in (("os.O_RDWR", "has the device open for writing"),
                             ("os.O_RDWR | os.O_EXCL", "holds the device exclusively")):
            release = self.hold("node2", device, flags)
            result = self.attempt("node1", "check", "--format", "json")
            self.assertEqual("mounted-twice" in result.stdout, "O_EXCL" in flags)
            self.assertIn(f"{words} on node2; a write", result.stdout)
            self.assertNotIn("MOUNTED TWICE", result.stdout)
            self.assertIn(f"{words} on node2", self.refused("node1", "node", "drain", "node1"))
            release()
        self.assertEqual(self.hosts("/run/far"), ["node1"])

    def test_name_is_not_the_id_in_pacemaker(self):
        """Another resource has taken over the disk's former name."""
        device = self.share_disk("first")
        self.own_group("named", "first", "Physical Disk", f"Device={device}",
                       "Directory=/run/first")
        self.clusport("node1", "resource", "rename", "first", "Cluster Disk 1")
        self.own_group("heir", "first", "ocf:pacemaker:Dummy")
        self.clusport("node1", "group", "online", "named", "--node", "node1", "--wait")
        self.hold("node1", device, "os.O_WRONLY")
        self.addCleanup(self.inside, "node1", "crm_standby", "--node", "node1", "--delete")
        self.inside("node1", "crm_standby", "--node", "node1", "--update", "on")
        until(lambda: "has the device open" in self.attempt("node2", "status").stdout,
              "the failed start")
        self.settle()
        self.assertEqual(self.hosts("/run/first"), [])
        self.assertIn("has the device open for writing on node1",
                      self.attempt("node2", "status").stdout)

    def test_override_for_another_group_accepts_no_writer(self):
        device = self.share_disk("idle")
        self.own_group("gidle", "idle", "Physical Disk", f"Device={device}", "Directory=/run/idle")
        self.dummy("stranger")
        self.clusport("node1", "resource", "owners", "idle", "node1")
        self.clusport("node1", "group", "online", "gidle", "--wait")
        self.clusport("node1", "node", "pause", "node1", "--drain")
        self.wait(self.nodes, "state=offline", "resource", "idle")
        self.hold("node1", device, "os.O_WRONLY")
        self.clusport("node1", "group", "online", "stranger", "--wait", "--accept-data-loss")
        self.inside("node1", "crm_standby", "--node", "node1", "--delete")
        until(lambda: "has the device open for writing" in self.attempt("node1", "status").stdout,
              "the failed start")
        self.assertEqual(self.hosts("/run/idle"), [])

    def test_application_beneath_its_disk(self):
        device = self.share_disk("base")
        self.own_group("shop", "base", "Physical Disk", f"Device={device}", "Directory=/run/base")
        remedy = "clusport resource depend till base"
        self.assertIn(remedy, self.attempt(
            "node2", "resource", "create", "till", "--group", "shop",
            "--type", "Generic Application", "CommandLine=/bin/sleep infinity",
            "CurrentDirectory=/run/base").stderr)
        self.assertIn(remedy, self.refused("node2", "group", "online", "shop"))
        self.clusport("node2", "resource", "online", "base", "--wait")
        self.clusport("node2", "group", "online", "shop", "--wait")
        for node in self.nodes:
            self.clusport("node2", "group", "move", "shop", "--node", node, "--wait")
        self.clusport("node2", "resource", "offline", "base", "--wait")
        self.clusport("node2", "resource", "restart", "till")
        self.clusport("node2", "group", "offline", "shop", "--wait")
        self.clusport("node2", *remedy.split()[1:])
        self.clusport("node2", "group", "online", "shop", "--wait")

    def test_mount_by_hand_during_maintenance(self):
        device = self.share_disk("held")
        self.own_group("kept", "held", "Physical Disk", f"Device={device}", "Directory=/run/held")
        self.clusport("node1", "group", "online", "kept", "--node", "node1", "--wait")

        def refused_until_unmounted(line):
            self.inside("node2", "mount", device, "/run/held")
            self.assertIn("outside the cluster", self.refused("node1", *line.split()))
            self.inside("node2", "umount", "/run/held")
        for command in "resource maintenance held", "cluster maintenance":
            self.clusport("node1", *command.split(), "on")
            self.settle()
            self.inside("node1", "umount", "/run/held")
            refused_until_unmounted(f"{command} off")
            self.inside("node1", "mount", device, "/run/held")
            self.clusport("node1", *command.split(), "off")
        self.clusport("node1", "resource", "owners", "held", "node1")
        self.clusport("node1", "node", "pause", "node1", "--drain")
        self.wait(self.nodes, "state=offline", "resource", "held")
        refused_until_unmounted("node resume node1")
        self.clusport("node1", "node", "resume", "node1")

    def test_failed_disk_keeps_its_own_mount(self):
        self.own_group("db", "data", "Physical Disk", f"Device={self.share_disk('data')}",
                       "Directory=/run/data")
        self.clusport("node1", "group", "online", "db", "--wait")
        self.inside("node1", "crm_resource", "--resource", "data", "--meta", "--set-parameter",
                    "is-managed", "--parameter-value", "false")
        self.inside("node1", "crm_resource", "--resource", "data", "--fail", "--node",
                    *self.hosts("/run/data"))
        self.wait(self.nodes, "state=failed", "resource", "data")
        self.clusport("node1", "resource", "cleanup", "data")
        self.inside("node1", "crm_resource", "--resource", "data", "--meta", "--delete-parameter",
                    "is-managed")
        self.settle()

    def test_new_filesystem_adopts_its_mount(self):
        device = self.share_disk("live")
        self.inside("node2", "mount", device, "/run/live")
        self.own_group("old", "live", "ocf:heartbeat:Filesystem", f"device={device}",
                       "directory=/run/live", "fstype=ext4")
        self.settle()
        self.clusport("node1", "group", "move", "old", "--node", "node1", "--wait")
        self.clusport("node2", "group", "online", "old", "--wait")
        self.settle()
        self.assertEqual(len(self.hosts("/run/live")), 1)

    def stopped_filesystem(self, name):
        """Returns the device of a Filesystem in the group "g" + name, which last ran on node1."""
        device = self.share_disk(name)
        self.own_group(f"g{name}", name, "ocf:heartbeat:Filesystem", f"device={device}",
                       f"directory=/run/{name}", "fstype=ext4")
        self.clusport("node1", "resource", "create", f"{name}-app", "--group", f"g{name}",
                      "--type", "ocf:pacemaker:Dummy")
        self.clusport("node1", "group", "online", f"g{name}", "--node", "node1", "--wait")
        self.clusport("node1", "group", "offline", f"g{name}", "--wait")
        return device

    def test_start_adopts_a_mount_on_its_node(self):
        device = self.stopped_filesystem("fs")
        self.inside("node2", "mount", device, "/run/fs")
        online, there = ("group", "online", "gfs", "--wait"), ("--node", "node2")
        self.assertIn("outside the cluster", self.refused("node1", "resource", "online", "fs"))
        self.clusport("node1", *online, *there, "--safe")
        self.assertEqual(self.hosts("/run/fs"), ["node2"])

        self.clusport("node1", "group", "offline", "gfs", "--wait")
        self.inside("node2", "mount", device, "/run/fs")
        self.clusport("node2", *online)
        self.assertEqual(self.hosts("/run/fs"), ["node2"])

    def test_start_after_its_provider_keeps_the_mount(self):
        device = self.stopped_filesystem("late")
        self.clusport("node1", "resource", "depend", "late", "late-app")
        self.inside("node1", "mount", device, "/run/late")
        online = "group", "online", "glate", "--wait"
        self.assertIn("outside the cluster", self.refused("node1", *online, "--node", "node2"))
        self.clusport("node2", *online, "--node", "node1")
        self.assertEqual(self.hosts("/run/late"), ["node1"])

    def test_start_that_a_disk_waits_for(self):
        device = self.stopped_filesystem("after")
        self.dummy("first")
        self.clusport("node1", "group", "offline", "first", "--wait")
        self.inside("node1", "cibadmin", "--create", "--scope", "constraints", "--xml-text",
                    '<rsc_order id="first-then-disk" first="first" then="after"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", '<rsc_order id="first-then-disk"/>')
        self.clusport("node1", "group", "online", "gafter", "--node", "node1")
        self.settle()
        self.inside("node2", "sh", "-c", f"mkdir -p /run/hand && mount {device} /run/hand")
        self.assertIn("outside the cluster", self.refused("node1", "group", "online", "first"))
        self.dummy("unrelated")
        self.clusport("node1", "resource", "offline", "unrelated", "--wait")
        self.clusport("node1", "resource", "online", "unrelated", "--wait")
        self.inside("node2", "umount", "/run/hand")
        self.clusport("node1", "group", "online", "first", "--wait")
        self.wait(self.nodes, "state=online", "resource", "after")

    def test_retry_of_a_failed_provider(self):
        device = self.share_disk("lun")
        self.own_group("san", "lun", "Physical Disk", f"Device={device}", "Directory=/run/lun")
        self.clusport("node1", "resource", "create", "login", "--group", "san",
                      "--type", "Generic Application", "CommandLine=/run/no-login")
        self.clusport("node1", "resource", "depend", "lun", "login")
        self.clusport("node1", "group", "online", "san")
        self.wait(self.nodes, "state=failed", "resource", "login")
        self.settle()
        self.inside("node2", "mount", device, "/run/lun")
        repair = "resource", "set", "login", "CommandLine=/bin/sleep infinity"
        for line in ("resource", "cleanup", "login"), repair:
            self.assertIn("node2 has mounted it outside", self.refused("node1", *line))
        self.inside("node2", "umount", "/run/lun")
        self.clusport("node1", *repair)  # this alone starts the disk
        until(lambda: self.state("node1", "resource", "lun") == "Online", "the start")

    def test_retry_beside_a_rescue(self):
        """The disk waits for "gate", because of a constraint that is no dependency."""
        device = self.share_disk("saved")
        self.own_group("rescue", "saved", "Physical Disk", f"Device={device}", "Directory=/run/saved")
        self.clusport("node1", "resource", "create", "mate", "--group", "rescue",
                      "--type", "ocf:pacemaker:Dummy")
        self.own_group("gates", "gate", "Generic Application", "CommandLine=/run/no-gate")
        self.configure("constraints", '<rsc_order id="gated" first="gate" then="saved"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text",
                        '<rsc_order id="gated"/>')
        self.clusport("node1", "group", "online", "gates")
        self.clusport("node1", "group", "online", "rescue", "--node", "node1")
        self.wait(self.nodes, "state=failed", "resource", "gate")
        self.wait(self.nodes, "state=online", "resource", "mate")
        self.settle()
        self.inside("node2", "mount", device, "/run/saved")
        self.addCleanup(self.inside, "node2", "umount", "/run/saved", check=False)

        self.clusport("node1", "resource", "fail", "mate")
        self.settle()
        self.clean_up_by_api("mate")
        self.settle()
        self.assertNotIn("fail-count-mate", self.inside("node1", "cibadmin", "--query"))
        self.assertRaisesRegex(Refused, "node2 has mounted it outside", self.clean_up_by_api, "gate")
        repair = "resource", "set", "gate", "CommandLine=/bin/sleep infinity"
        self.assertIn("node2 has mounted it outside", self.refused("node1", *repair))
        self.settle()
        self.assertEqual(self.hosts("/run/saved"), ["node2"])

        self.inside("node2", "umount", "/run/saved")
        self.clusport("node1", *repair)
        self.wait(self.nodes, "state=online", "resource", "saved")

    def test_retry_beside_a_disk_that_has_failed_for_a_mount_by_hand(self):
        device = self.share_disk("stuck")
        self.own_group("gstuck", "stuck", "Physical Disk", f"Device={device}", "Directory=/run/stuck")
        self.clusport("node1", "resource", "create", "base", "--group", "gstuck",
                      "--type", "ocf:pacemaker:Dummy")
        self.clusport("node1", "resource", "depend", "stuck", "base")
        self.clusport("node1", "group", "online", "gstuck", "--node", "node1", "--wait")
        self.clusport("node1", "resource", "offline", "stuck", "--wait")
        self.inside("node1", "mount", device, "/run/stuck")
        self.addCleanup(self.inside, "node1", "umount", "/run/stuck")
        self.inside("node1", "crm_resource", "--resource", "stuck", "--meta", "--set-parameter",
                    "target-role", "--parameter-value", "Started")
        self.wait(self.nodes, "state=failed", "resource", "stuck")
        self.settle()
        self.clean_up_by_api("base")
        self.assertRaisesRegex(Refused, "node1 has mounted it outside", self.clean_up_by_api, "stuck")
        self.settle()
        self.assertEqual(self.hosts("/run/stuck"), ["node1"])

    def test_retry_of_a_resource_that_a_disk_must_run_with(self):
        device = self.share_disk("glued")
        self.own_group("gglued", "glued", "Physical Disk", f"Device={device}", "Directory=/run/glued")
        self.create(nodes.primitive("root", "ocf:heartbeat:Dummy", state="/run/no/state"), "primitive")
        self.configure("constraints",
                       '<rsc_colocation id="glue" rsc="gglued" with-rsc="root" score="INFINITY"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text",
                        '<rsc_colocation id="glue"/>')
        self.wait(self.nodes, "state=failed", "resource", "root")
        self.settle()
        self.clusport("node1", "group", "online", "gglued")
        self.settle()
        self.inside("node2", "mount", device, "/run/glued")
        self.addCleanup(self.inside, "node2", "umount", "/run/glued", check=False)
        repair = "resource", "set", "root", "state=/run/root.state"
        self.assertRaisesRegex(Refused, "node2 has mounted it outside", self.clean_up_by_api, "root")
        self.assertIn("node2 has mounted it outside", self.refused("node1", *repair))
        self.inside("node2", "umount", "/run/glued")
        self.clusport("node1", *repair)
        self.wait(self.nodes, "state=online", "resource", "glued")

    def test_cleanup_in_a_native_group_retries_its_disk(self):
        device = self.share_disk("row")
        self.inside("node1", "mount", device, "/run/row")
        self.addCleanup(self.inside, "node1", "umount", "/run/row")
        head = nodes.primitive("head", "ocf:pacemaker:Dummy")
        disk = nodes.primitive("row", "ocf:clusport:physical-disk", device=device, directory="/run/row")
        self.clusport("node1", "node", "pause", "node2", "--drain")
        self.create(f'<group id="native">{head}{disk}</group>', "group")
        self.wait(self.nodes, "state=failed", "resource", "row")
        self.inside("node1", "crm_standby", "--node", "node2", "--delete")
        self.settle()
        self.assertRaisesRegex(Refused, "node1 has mounted it outside", self.clean_up_by_api, "head")
        self.settle()
        self.assertEqual(self.hosts("/run/row"), ["node1"])

    def test_retry_on_the_node_of_a_mount_by_hand(self):
        """The disk is still pending there, but the mount cannot be its own."""
        device = self.share_disk("near")
        self.own_group("gnear", "near", "Physical Disk", f"Device={device}", "Directory=/run/near")
        self.clusport("node1", "resource", "create", "path", "--group", "gnear",
                      "--type", "Generic Application", "CommandLine=/run/no-path")
        self.clusport("node1", "resource", "depend", "near", "path")
        self.configure("constraints", '<rsc_location id="far" rsc="gnear" node="node1" score="-INFINITY"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text",
                        '<rsc_location id="far"/>')
        self.clusport("node1", "group", "online", "gnear")
        self.wait(self.nodes, "state=failed", "resource", "path")
        self.settle()
        self.inside("node2", "mount", device, "/run/near")
        self.addCleanup(self.inside, "node2", "umount", "/run/near")
        self.assertIn("node2 has mounted it outside",
                      self.refused("node1", "resource", "cleanup", "path"))

    def test_retry_of_a_provider_in_another_group(self):
        device = self.share_disk("tied")
        self.own_group("store", "tied", "Physical Disk", f"Device={device}", "Directory=/run/tied")
        self.addCleanup(self.inside, "node2", "umount", "/run/tied", check=False)
        for name in "session", "other":  # each start fails without the folder
            xml = nodes.primitive(name, "ocf:heartbeat:Dummy", state=f"/run/{name}/state")
            if name == "session":
                self.create(f'<clone id="sessions">{xml}</clone>', "clone")
            else:
                self.create(xml, "primitive")
        self.configure("constraints", '<rsc_order id="tie" first="sessions" then="tied"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text",
                        '<rsc_order id="tie"/>')
        self.clusport("node1", "group", "online", "store", "--node", "node1")
        self.settle()
        for name in "session@node1", "other":
            self.wait(self.nodes, "state=failed", "resource", name)
        for node in self.nodes:
            self.inside(node, "mkdir", "/run/session", "/run/other")
        self.inside("node2", "mount", device, "/run/tied")
        cleanup = "resource", "cleanup", "session@node1"
        self.assertIn("node2 has mounted it outside", self.refused("node1", *cleanup))
        self.clusport("node1", "resource", "cleanup", "other")
        self.settle()
        self.assertEqual(self.hosts("/run/tied"), ["node2"])
        self.inside("node2", "umount", "/run/tied")
        self.clusport("node1", *cleanup)
        self.wait(self.nodes, "state=online", "resource", "tied")

    def test_mount_in_another_namespace_is_not_adopted(self):
        device = self.stopped_filesystem("boxed")
        self.inside("node1", "setsid", "-f", "unshare", "--mount", "sh", "-c",
                    f"exec >/dev/null 2>&1; mount {device} /run/boxed && echo $$ >/run/boxed.pid && exec sleep infinity")
        self.addCleanup(self.inside, "node1", "sh", "-c", "kill $(cat /run/boxed.pid)")
        until(lambda: self.inside("node1", "sh", "-c", "cat /run/boxed.pid 2>/dev/null || :"), "the mount")
        self.assertIn("outside the cluster", self.refused("node1", "group", "online", "gboxed", "--node", "node1"))

    def test_start_after_failures_finds_the_mount(self):
        device = self.stopped_filesystem("bad")
        for line in "group online gbad", "resource cleanup bad":
            for node in self.nodes:
                self.inside(node, "mv", device, f"{device}.away")
            self.clusport("node1", "group", "move", "gbad", "node1", "--wait")
            self.clusport("node1", "group", "online", "gbad")
            self.settle()
            self.wait(self.nodes, "state=failed", "resource", "bad")
            for node in self.nodes:
                self.inside(node, "mv", f"{device}.away", device)
            self.inside("node1", "mount", device, "/run/bad")
            self.clusport("node2", *line.split())
            until(lambda: self.state("node2", "resource", "bad") == "Online", "the start")
            self.settle()
            self.assertEqual(len(self.hosts("/run/bad")), 1)
            self.clusport("node1", "group", "offline", "gbad", "--wait")

    def test_second_owner(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        device = self.create_file_system(f"{folder.name}/first")
        spare = self.create_file_system(f"{folder.name}/second")
        # The nodes share a kernel. With one device, a stop would wait for the other node's mount.
        other_path = self.attach(f"{folder.name}/first")
        for node, disk, given in zip(self.nodes, "ab", (device, other_path)):
            self.own_group(f"g{disk}", disk, "Physical Disk", f"Device={given}",
                           f"Directory={folder.name}/{disk}")
            self.settle()
            self.clusport(node, "group", "move", f"g{disk}", "--node", node, "--wait")

        def start(node, disk):
            return self.attempt(node, "resource", "online", disk, "--wait").returncode
        with ThreadPoolExecutor() as threads:
            codes = list(threads.map(start, self.nodes, "ab"))
        self.assertEqual(sorted(codes), [0, 1])
        first, second = "ab" if codes[0] == 0 else "ba"
        self.assertIn(f"belongs to '{first}'", self.refused("node2", "resource", "online", second))

        self.inside("node1", "crm_resource", "--resource", second, "--meta", "--set-parameter",
                    "target-role", "--parameter-value", "Started")
        self.wait(self.nodes, "state=online", "resource", second)
        self.assertIn("MOUNTED TWICE", self.clusport("node1", "check", codes=(3,)))

        self.clusport("node1", "resource", "offline", first, "--wait")
        self.clusport("node1", "resource", "set", first, f"Device={spare}")
        self.assertEqual(start("node1", first), 0)
        self.assertIn(f"belongs to '{second}'",
                      self.refused("node1", "resource", "set", first, f"Device={device}"))
        self.clusport("node1", "resource", "offline", second, "--wait")
        self.clusport("node1", "resource", "set", first, f"Device={device}")
        self.settle()

        self.refused("node1", "resource", "online", second, "--dry-run")
        self.configure("constraints", f'<rsc_colocation id="together" rsc="g{second}" '
                                      f'with-rsc="{first}" score="INFINITY"/>')
        self.settle()
        self.clusport("node1", "resource", "online", second, "--dry-run")


class NodeDown(SharedDisks):
    def test_drain_beside_a_silent_node(self):
        self.own_group("gcalm", "calm", "Physical Disk", f"Device={self.share_disk('calm')}",
                       "Directory=/run/calm")
        self.clusport("node1", "resource", "owners", "calm", "node1", "node2")
        self.clusport("node1", "group", "online", "gcalm", "--node", "node1", "--wait")
        self.addCleanup(self.attempt, "node1", "node", "resume", "node1")
        service = self.inside("node3", "pgrep", "-x", "clusportd").strip()
        self.inside("node3", "kill", "-STOP", service)
        # The adapter kills a service that hangs for long.
        self.addCleanup(self.inside, "node3", "kill", "-CONT", service, check=False)
        # The preview waits for node3. The request does not, but still hears the other nodes.
        release = self.hold("node1", "/run/calm.dev", "os.O_RDWR")
        self.assertIn("open for writing", self.refused("node1", "node", "drain", "node1"))
        release()
        self.clusport("node1", "node", "drain", "node1", "--wait")
        self.assertEqual(self.hosts("/run/calm"), ["node2"])

    def test_failover_beside_a_holder_on_a_third_node(self):
        image = f"{self.new_folder()}/image"
        devices = self.create_file_system(image), self.attach(image), self.attach(image)
        for node, device in zip(self.nodes, devices):
            self.inside(node, "ln", "-s", device, "/run/past.dev")
        self.own_group("gpast", "past", "Physical Disk", "Device=/run/past.dev",
                       "Directory=/run/past")
        self.clusport("node1", "resource", "owners", "past", "node1", "node3")
        self.clusport("node1", "group", "online", "gpast", "--node", "node3", "--wait")
        self.hold("node2", "/run/past.dev", "os.O_RDWR | os.O_EXCL")
        self.addCleanup(self.make_whole)
        nodes.lab("kill", "--wait", "node3", check=True)
        until(lambda: " /run/past " in self.inside("node1", "cat", "/proc/mounts"), "the failover")

    def test_retry_beside_a_rescue(self):
        """A cleanup then goes from node to node, so the disk need not start where its mount is."""
        device = self.share_disk("left")
        self.own_group("gleft", "left", "ocf:heartbeat:Filesystem", f"device={device}",
                       "directory=/run/left", "fstype=ext4")
        self.clusport("node1", "resource", "create", "mate", "--group", "gleft",
                      "--type", "ocf:pacemaker:Dummy")
        self.clusport("node1", "resource", "create", "gate", "--group", "gleft",
                      "--type", "Generic Application", "CommandLine=/run/no-gate")
        self.clusport("node1", "resource", "depend", "left", "gate")
        self.addCleanup(self.make_whole)
        nodes.lab("kill", "--wait", "node3", check=True)
        self.wait(self.nodes[:2], "state=down", "node", "node3")
        self.clusport("node1", "group", "move", "gleft", "--node", "node1", "--wait")
        self.clusport("node1", "group", "online", "gleft")
        until(lambda: "fail-count-gate" in self.inside(
            "node1", "cibadmin", "--query", "--xpath", "//node_state[@uname='node2']"), "two tries")
        self.inside("node2", "mount", device, "/run/left")
        self.addCleanup(self.inside, "node2", "umount", "/run/left")
        self.wait(self.nodes[:2], "state=failed", "resource", "gate")
        # For some seconds the disk is still pending on node2, but the mount is not its own.
        self.assertRaisesRegex(Refused, "node2 has mounted it outside", self.clean_up_by_api, "gate")
        self.settle()
        self.clean_up_by_api("mate")
        self.assertRaisesRegex(Refused, "node2 has mounted it outside", self.clean_up_by_api, "gate")
        self.settle()
        self.assertIn(" /run/left ", self.inside("node2", "cat", "/proc/mounts"))
        self.assertNotIn(" /run/left ", self.inside("node1", "cat", "/proc/mounts"))


if __name__ == "__main__":
    nodes.main()
