#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Two groups of a single machine want one disk: test_disk_groups.py BUILD. Root."""

import glob
import itertools
import os
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from disk_case import DiskTest, is_free, is_mounted
from files import shell
from harness import main, until
from loops import isolate_disks
from service import Service

DISK, STOCK = "Physical Disk", "ocf:heartbeat:Filesystem"
PAIRS = (DISK, STOCK), (STOCK, DISK), (STOCK, STOCK)


class Groups(DiskTest):
    """The stock agent leaves no note, so the service keeps the two resources apart."""

    def setUp(self) -> None:
        if not os.path.exists("/usr/lib/ocf/resource.d/heartbeat/Filesystem"):
            self.skipTest("this machine lacks resource-agents")
        super().setUp()
        self.device = self.new_disk()
        self.service = Service()
        self.addCleanup(self.service.close)
        self.service.start()

    def ask(self, command: str, *more: str) -> None:
        result = self.service.run(*command.split(), *more)
        self.assertEqual(result.returncode, 0, result.stderr)

    def add(self, name: str, type_: str, device: str, directory: str) -> None:
        self.ask(f"group create g-{name}")
        self.addCleanup(self.service.run, "group", "offline", f"g-{name}", "--wait")
        self.ask(f"resource create {name} --group g-{name} device={device} fstype=ext4 "
                 f"directory={self.folder}/{directory} --type", type_)

    def expect_refusal(self, command: str, owner: str) -> None:
        result = self.service.run(*command.split())
        self.assertNotEqual(result.returncode, 0)
        self.assertIn(f"would unmount both; take '{owner}' offline first", result.stderr)

    def second_disk(self) -> str:
        self.label += "2"
        return str(self.new_disk(image="second"))

    def test_heir_starts_only_after_the_former_owner_is_offline(self) -> None:
        for i, (types, directory) in enumerate(itertools.product(PAIRS, ("data", "other"))):
            old, new = f"old{i}", f"new{i}"
            self.add(old, types[0], self.device, "data")
            self.add(new, types[1], f"/dev/../{self.device}", directory)
            self.ask(f"group online g-{old} --wait")
            self.expect_refusal(f"resource online {new}", old)
            self.ask(f"resource maintenance {old} on")
            shell("umount data")
            self.expect_refusal(f"group online g-{new}", old)
            self.assertTrue(is_free(self.device))
            self.ask(f"group offline g-{old} --wait")
            self.ask(f"group online g-{new} --wait")
            self.expect_refusal(f"group online g-{old}", new)
            self.assertTrue(is_mounted(directory))
            self.ask(f"group offline g-{new} --wait")

    def test_override_lets_a_second_mount_through(self) -> None:
        self.add("old", STOCK, self.device, "data")
        self.add("new", STOCK, self.device, "other")
        self.ask("group online g-old --wait")
        self.expect_refusal("group online g-new", "old")
        self.ask("group online g-new --wait --accept-data-loss")
        self.assertTrue(is_mounted("data") and is_mounted("other"))

    def test_names_of_one_disk(self) -> None:
        names = self.device, f"LABEL={self.label}"
        for i, (old, new) in enumerate(itertools.product(names, names)):
            self.add(f"old{i}", DISK, old, "data")
            self.add(f"new{i}", STOCK, new, "other")
            self.ask(f"group online g-old{i} --wait")
            self.expect_refusal(f"group online g-new{i}", f"old{i}")
            self.ask(f"group offline g-old{i} --wait")

    def test_hung_disk_of_another_group_is_not_read(self) -> None:
        if not os.access("/dev/fuse", os.W_OK) or not shutil.which("bindfs"):
            self.skipTest("this needs FUSE and bindfs")
        shell("mkdir path storage; mkfs.ext4 -q -L far storage/image 4M")
        carrier = self.enterContext(subprocess.Popen(["bindfs", "-f", "storage", "path"]))
        self.addCleanup(carrier.kill)
        until(lambda: os.path.ismount("path"), "the path to the storage")
        hung = self.attach("path/image")
        shell(f"losetup --direct-io=on {hung}; blockdev --flushbufs {hung}")
        for name, device in ("path", hung), ("label", "LABEL=far"):
            self.add(name, STOCK, device, name + "-data")
        self.add("new", STOCK, self.device, "data")
        carrier.send_signal(signal.SIGSTOP)
        self.addCleanup(carrier.send_signal, signal.SIGCONT)
        self.ask("group online g-new --wait")
        files = glob.glob(f"/proc/{self.service.process.pid}/fd/*")
        self.assertNotIn(hung, map(os.path.realpath, files))  # a read would still hang

    def test_override_reaches_the_agent(self) -> None:
        def begin_writer() -> subprocess.Popen[bytes]:
            return self.python(f"import os; os.open('{self.device}', os.O_WRONLY)")

        def expect_failure(name: str, pid: int) -> None:
            result = self.service.run("group", "online", f"g-{name}", "--wait")
            self.assertIn(f"({pid}) has the device open for writing", result.stderr)
            self.assertFalse(is_mounted("data"))
            self.ask(f"group offline g-{name} --wait")
        for name, device in ("path", self.device), ("label", f"LABEL={self.label}"):
            self.add(name, DISK, device, "data")
            self.ask(f"resource set {name} --common RestartAction=0")  # each attempt waits
            writers = [begin_writer()]
            self.ask(f"group online g-{name} --dry-run --accept-data-loss")
            expect_failure(name, writers[0].pid)
            self.ask(f"group online g-{name} --wait --accept-data-loss")
            self.assertTrue(is_mounted("data"))
            self.ask(f"group offline g-{name} --wait")
            writers.append(begin_writer())  # nobody has accepted this one
            expect_failure(name, writers[1].pid)
            for writer in writers:
                writer.communicate(b"\n")

    def test_one_of_two_simultaneous_requests_is_refused(self) -> None:
        self.add("old", DISK, self.device, "data")
        self.add("new", STOCK, self.device, "other")
        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda g: self.service.run("group", "online", g, "--wait"),
                                    ("g-old", "g-new")))
        self.assertEqual(sum("would unmount both" in each.stderr for each in results), 1)
        self.assertNotEqual(is_mounted("data"), is_mounted("other"))

    def test_other_disk_needs_another_directory(self) -> None:
        self.add("old", STOCK, self.device, "data")
        self.add("new", STOCK, self.second_disk(), "data/")
        self.ask("group online g-old --wait")
        self.expect_refusal("group online g-new", "old")
        self.ask(f"resource set new directory={self.folder}/other")
        self.ask("group online g-new --wait")
        self.expect_refusal(f"resource set new directory={self.folder}/data", "old")
        self.expect_refusal(f"resource set new device={self.device}", "old")
        self.ask("resource restart new --wait")
        self.assertTrue(is_mounted("data") and is_mounted("other"))

    def test_one_group_may_mount_its_disk_twice(self) -> None:
        self.add("old", DISK, self.device, "data")
        self.add("new", STOCK, self.device, "other")
        self.ask("resource move new --group g-old")
        self.ask("resource depend new [old]")
        self.ask("group online g-old --wait")
        self.assertTrue(is_mounted("data") and is_mounted("other"))


if __name__ == "__main__":
    isolate_disks()
    main()
