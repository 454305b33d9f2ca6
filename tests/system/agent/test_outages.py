#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Addresses and disks through an outage of what they need, with the stock agents: test_outages.py BUILD. Root."""

import contextlib
import fcntl
import glob
import os
import re
import signal
import subprocess
import tempfile

from commands import CommandTest
from files import read, shell
from harness import CLUSPORTD, main, until
from namespaces import enter_namespaces


class Outages(CommandTest):
    def setUp(self):
        super().setUp()
        shell("ip link add eth0 type veth peer name switch && ip link set switch up")
        self.addCleanup(shell, "ip link delete eth0")
        self.connect()

    @staticmethod
    def connect():
        shell("ip link set eth0 up && ip address add 192.0.2.10/24 dev eth0")

    def create(self, name, kind, *properties):
        """Only the watch finds a failure of this resource, and only the return of its prerequisite restarts it."""
        self.resource(name, kind, *properties)
        self.done("resource", "set", name, "--common", "RestartDelay=1h", "LooksAlivePollInterval=1h", "IsAlivePollInterval=1h")

    def await_failure(self, name):
        self.await_state("failed", name)
        return self.show(name)["detail"]

    def what_runs(self):
        return shell(f"{CLUSPORTD} --state {self.service.state} --what-runs").strip()

    def states(self, name):
        events = self.history("--object", f"resource/{name}", "--filter", "resource.state")
        return [event["new"] for event in events]

    def test_cable(self):
        self.create("own", "IP Address", "Address=192.0.2.80")
        self.create("stock", "ocf:heartbeat:IPaddr2", "ip=192.0.2.81", "nic=eth0", "cidr_netmask=24")
        self.create("server", "Generic Application", "CommandLine=sleep 1000")
        self.done("resource", "depend", "server", "own")
        self.done("group", "online", self.group, "--wait")
        shell("ip link set switch down")
        for name in "own", "stock":
            self.assertIn("the network interface eth0 has no carrier", self.await_failure(name))
        self.await_state("offline", "server")
        shell("ip link set switch up")
        for name in self.resources:
            self.await_state("online", name)

    def test_address_that_ignores_its_link(self):
        self.create("direct", "IP Address", "Address=192.0.2.85", "CheckLink=False")
        self.create("witness", "IP Address", "Address=192.0.2.86")
        self.done("group", "online", self.group, "--wait")
        shell("ip link set switch down")
        self.await_failure("witness")
        self.done("resource", "restart", "direct", "--wait")
        self.assertNotIn("Failed", self.states("direct"))

    def test_start_without_carrier(self):
        self.create("early", "IP Address", "Address=192.0.2.82")
        self.done("resource", "set", "early", "--common", "RestartAction=0")
        self.create("witness", "IP Address", "Address=192.0.2.83")
        shell("ip link set switch down; while ip link show eth0 | grep -q 'state UP'; do :; done")
        self.done("group", "online", self.group)
        for name in self.resources:
            self.assertIn("it did not start: the network interface eth0 has no carrier", self.await_failure(name))
        shell("ip link set switch up")
        self.await_state("online", "witness")
        self.assertEqual(self.states("early"), ["OnlinePending", "Failed"])

    def test_connection_restarts(self):
        self.create("address", "IP Address", "Address=192.0.2.84", "SubnetMask=24")
        self.create("elsewhere", "IP Address", "Address=198.51.100.1")
        self.create("crash", "Generic Application", "CommandLine=false")
        self.done("group", "online", self.group)
        self.await_state("online", "address")
        shell("ip address flush dev eth0 && ip link set eth0 down")
        for name in self.resources:
            self.await_failure(name)
        self.connect()
        self.await_state("online", "address")
        for name in "elsewhere", "crash":
            self.assertEqual(self.states(name), ["OnlinePending", "Failed"], name)

    def create_missing_disk(self):
        """Returns the image that the resource "disk" needs."""
        folder, label = tempfile.mkdtemp(dir=self.service.folder), f"late{os.urandom(4).hex()}"
        if subprocess.run(["losetup", "--find"], capture_output=True, check=False).returncode != 0:
            self.skipTest("there are no loop devices")
        shell(f"truncate -s 16M {folder}/disk && mkfs.ext4 -q -L {label} {folder}/disk && mkdir {folder}/data")
        self.create("disk", "Physical Disk", f"Device=LABEL={label}", f"Directory={folder}/data")
        return f"{folder}/disk"

    def attach(self, image):
        self.addCleanup(self.detach, image)
        shell(f"losetup --find {image}")

    @staticmethod
    def detach(image):
        shell(f"losetup -n -O NAME --associated {image} | xargs -r losetup --detach")

    @contextlib.contextmanager
    def service_is_paused(self):
        self.service.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.service.process.send_signal(signal.SIGCONT)

    def test_disk_appears_after_a_restart_of_the_service(self):
        image = self.create_missing_disk()
        self.done("resource", "online", "disk")
        self.await_failure("disk")
        self.service.restart()
        self.attach(image)
        self.await_state("online", "disk")

    def test_disk_appears_while_another_leaves(self):
        image = self.create_missing_disk()
        shell(f"truncate --reference {image} {image}.other")
        self.attach(f"{image}.other")
        self.done("resource", "online", "disk")
        self.assertIn("no disk has LABEL=", self.await_failure("disk"))
        with self.service_is_paused():
            self.detach(f"{image}.other")
            self.attach(image)
        self.await_state("online", "disk")

    def test_disk_appears_between_the_search_and_the_failure(self):
        image = self.create_missing_disk()
        scratch, = glob.glob(f"{self.service.state}.agents/*/")
        with open(f"{scratch}/physical-disk.lock", "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)  # the agent waits for it before its search
            self.done("resource", "online", "disk")
            waiter = rf"-> .* (\d+) \w+:\w+:{os.fstat(lock.fileno()).st_ino} "
            agent = until(lambda: re.search(waiter, read("/proc/locks")), "the agent")[1]
            with self.service_is_paused():
                fcntl.lockf(lock, fcntl.LOCK_UN)
                until(lambda: "zombie" in read(f"/proc/{agent}/status"), "the end of the agent")
                self.attach(image)
        self.await_state("online", "disk")
        self.assertIn("Failed", self.states("disk"))

    def test_mount_behind_a_link(self):
        folder = os.path.realpath(self.service.folder)
        os.makedirs(f"{folder}/real/cache")
        os.symlink("real", f"{folder}/link")
        self.create("linked", "ocf:heartbeat:Filesystem", "device=cache", f"directory={folder}/link/cache", "fstype=tmpfs")
        self.done("resource", "online", "linked", "--wait")
        self.assertIn(f"mount {folder}/real/cache", self.show("linked")["watched"])
        shell(f"umount {folder}/real/cache")
        self.await_state("failed", "linked")

    def test_what_runs_can_be_ended_by_hand(self):
        folder = f"{self.service.folder}/it's here"
        os.mkdir(folder)
        self.create("ip", "IP Address", "Address=192.0.2.85", "SubnetMask=24")
        self.create("files", "ocf:heartbeat:Filesystem", "device=files", f"directory={folder}", "fstype=tmpfs")
        self.create("job", "Generic Application", "CommandLine=true", "SuccessExitCodes=0")
        self.create("app", "Generic Application", "CommandLine=sleep 1000; true", "StopSignal=sigint")
        self.dummy("opaque")
        self.done("resource", "depend", "app", "ip")
        self.assertEqual(self.what_runs(), "")
        self.done("group", "online", self.group, "--wait")
        listed = until(lambda: "# job " not in (now := self.what_runs()) and now, "the end of the job")
        names = re.findall(r"# (\w+) \(", listed)
        self.assertCountEqual(names, ["ip", "files", "app", "opaque"])
        self.assertLess(names.index("app"), names.index("ip"))
        shell(listed.split("\n", 1)[1])
        for name in "ip", "files":
            self.await_state("failed", name)
        self.assertEqual(shell("ip address show to 192.0.2.85"), "")


if __name__ == "__main__":
    enter_namespaces("--net", "--mount")
    main()
