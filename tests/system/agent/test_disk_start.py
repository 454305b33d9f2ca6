#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The parameters and the start of a Physical Disk: test_disk_start.py BUILD. Root."""

import os
import shutil
from xml.etree import ElementTree

from disk_case import (CONFIGURED, FAILED, INSTALLED, NOTE, PRIVATE, STOPPED, DiskTest, is_free,
                       is_mounted)
from files import read, shell, write, write_script
from harness import main, until
from loops import READ_ONLY, hanging, isolate_disks
from service import Service


class Parameters(DiskTest):
    def test_what_cannot_run_is_stopped(self):
        os.symlink("ring", "ring")
        wrong = [{"device": each} for each in ("", "LABEL=", 'UUID="', "-U", "/", "x" * 5000)]
        wrong += [{"directory": each, "fstype": "none"}
                  for each in ("", "/", "/dev/null/a", "a\nb", "/x" * 3000, f"{self.folder}/ring")]
        wrong += [{}, {"options": '",,=', "fstype": "y" * 99, "CRM_meta_timeout": "-", "level": 3}]
        self.parameters["device"] = "/dev/missing"
        for parameters in wrong:
            for has_note in False, True:
                with self.subTest(str(parameters)[:80], has_note=has_note):
                    if has_note:
                        write(NOTE)
                    self.expect("probe", STOPPED, **parameters)
                    self.expect("stop", **parameters)

    def test_validation(self):
        self.expect("validate-all", CONFIGURED, "Device is not set")
        self.parameters["device"] = "/dev/missing"
        self.expect("validate-all", CONFIGURED, "Directory is not set", directory="")
        self.expect("validate-all", CONFIGURED, "another mount", options="remount,ro")
        self.expect("validate-all")
        self.expect("start", INSTALLED, "no device /dev/missing")
        required = ElementTree.fromstring(self.expect("meta-data")).findall(".//*[@required='1']")
        self.assertEqual([each.get("name") for each in required], ["device", "directory"])

    def test_names_of_a_disk(self):
        device = self.new_disk()
        uuid = shell(f"blkid -p -o value -s UUID {device}").strip()
        os.symlink(device, "link")
        os.symlink("other/../data", "way")
        for name in (f"UUID={uuid}", f'LABEL="{self.label}"', f"-U {uuid}", f"-L{self.label}",
                     f"--uuid={uuid}", f"{self.folder}/link"):
            with self.subTest(name):
                for action in "start", "start", "probe":
                    self.expect(action, device=name, directory=f"{self.folder}//way/", fstype="")
                self.assertTrue(is_mounted("data"))
                self.expect_stop(device="", directory="")

    def test_image(self):
        self.new_disk()  # mount(8) reuses this loop device, and finds no other in our /dev
        for action in "start", "poll":
            self.expect(action, device=f"{self.folder}/image", options="loop")
        self.expect_stop(ended=[self.program("cd data", PRIVATE)])

    def test_overlay(self):
        self.parameters.update(device="none", fstype="overlay",
                               options=f"lowerdir={self.folder}/bin:{self.folder}/other")
        if "overlay" not in read("/proc/filesystems"):
            self.skipTest("this machine lacks overlay")
        self.expect("start")
        self.expect("poll", level=20)
        self.expect_stop(ended=[self.program("cd data")], spared=[self.program("cd other")])

    def test_clones(self):
        self.new_disk()
        self.expect("start", CONFIGURED, "clone", CRM_meta_clone_max=2, options="ro")
        self.expect("start", CRM_meta_clone_max=2, force_clones="true")

    def test_fsck(self):
        self.new_disk()
        write_script("bin/fsck", "exit 4")
        self.expect("start", FAILED, "run fsck by hand", run_fsck="force")
        self.expect("start", FAILED, "run fsck by hand", fstype="")
        self.expect("start")

    def test_empty_notes_of_earlier_releases(self):
        device = self.new_disk()
        for name, options in (device, "rw"), (f"LABEL={self.label}", "ro"), ("LABEL=former", "rw"):
            with self.subTest(name):
                shell(f"mkdir -p data; mount -o {options} {device} data")
                self.expect("probe", STOPPED, device=name)
                write(NOTE)
                self.expect("probe", device=name)
                self.expect("poll", device=name)
                write(NOTE)
                self.expect_stop(device=name)


class Start(DiskTest):
    def test_simultaneous_starts_hide_nothing(self):
        self.parameters.update(device="none", fstype="tmpfs")
        os.mkfifo("gate")
        write_script("bin/mount", f'rm "$0"; cat {self.folder}/gate; exec /bin/mount "$@"')
        outer = self.begin("start")
        with open("gate", "wb"):
            self.expect("start", instance="unrelated", directory=f"{self.folder}/data2")
            inner = self.begin("start", instance="log", directory=f"{self.folder}/data/log")
            until(lambda: any("->" in line and f" {inner.pid} " in line
                              for line in read("/proc/locks").splitlines()))
        self.finish(outer)
        self.finish(inner)
        self.assertTrue(os.path.ismount("data/log"))

    def test_mount_by_hand_ends_the_attempts(self):
        device = self.new_disk()
        for folder in "data", "other":
            shell(f"mkdir -p {folder}; mount {device} {folder}")
            self.expect("start", CONFIGURED, "mounted already")
            self.expect("start", CONFIGURED, "mounted already", options="ro")
            self.expect("start", FAILED, "mounted already", CRM_meta_clone_max=2, force_clones=1)
            shell(f"mount -o remount,ro {folder}")
            self.expect("start", FAILED, "mounted already", options="ro")
            self.expect("stop")
            shell(f"umount {folder}")

    def test_label_beside_a_hung_device(self):
        shell("truncate -s 1M silent")
        self.new_disk()
        with hanging(self.attach("silent")):
            self.expect("start", device=f"LABEL={self.label}")

    def test_device_by_id(self):
        os.makedirs("/dev/disk/by-id")
        self.addCleanup(shutil.rmtree, "/dev/disk")
        os.symlink(self.new_disk(), "/dev/disk/by-id/wwn-1")
        self.expect("start", device='ID="wwn-1"')
        self.expect("poll", device="ID=wwn-1")
        self.expect_stop()

    def test_mount_below(self):
        self.new_disk()
        shell("mkdir -p data/.log; mount -t tmpfs none data/.log")
        self.expect("start", FAILED, "mounted below")
        self.expect_stop()
        self.assertTrue(os.path.ismount("data/.log"))

    def copies(self, count):
        self.parameters["device"] = f"LABEL={self.label}"
        return [self.attach(shutil.copy("image", f"copy{i}")) for i in range(count)]

    def test_copy(self):
        devices = [self.new_disk(), *self.copies(1)]
        uuid = shell(f"blkid -p -o value -s UUID {devices[0]}").strip()
        for name in f"LABEL={self.label}", f"UUID={uuid}", f"/dev/disk/by-uuid/{uuid}":
            said = self.expect("start", INSTALLED, "several disks have", device=name)
            self.assertLessEqual(set(devices), set(said.replace(";", " ").split()))

    def test_udev_knows_only_the_copy(self):
        origin, copy = map(os.path.basename, [self.new_disk(), *self.copies(1)])
        os.makedirs("/run/udev/data")
        self.addCleanup(shutil.rmtree, "/run/udev")
        write_script("bin/lsblk", f"""case $* in *FSTYPE*) none=' ' type='ext4 ' ;; esac
                                      echo "{origin} $none"; echo {copy} "$type"{self.label}""")
        self.expect("start", INSTALLED, f"/dev/{origin} /dev/{copy}", device=f"LABEL={self.label}")

    def test_copy_appears_later(self):
        device = self.new_disk()
        self.expect("start", device=f"LABEL={self.label}")
        self.copies(1)
        self.expect("poll")
        self.expect_stop()
        self.assertTrue(is_free(device))

    def expect_choice(self, device, stacks, real=None):
        """Imitates device-mapper in sysfs, because many kernels for tests lack it."""
        for upper, lowers in stacks.items():
            for lower in lowers:
                os.makedirs(f"sys{upper}/slaves/{os.path.basename(lower)}")
        if real:
            shell(f"mkdir -p sys{real}/dm; echo vg-data-real >sys{real}/dm/name")
        shell("mount --bind sys/dev /sys/class/block")
        self.addCleanup(shell, "umount /sys/class/block")
        self.expect("start")
        self.assertEqual(os.stat("data").st_dev, os.stat(device).st_rdev)

    def test_multipath(self):
        first, mapped, second = self.new_disk(), *self.copies(2)
        self.expect_choice(mapped, {mapped: [first, second]})

    def test_snapshot_of_lvm(self):
        snapshot, origin, real = self.new_disk(), *self.copies(2)
        self.expect_choice(origin, {origin: [real], snapshot: [real, "cow"]}, real)

    def test_members_of_btrfs(self):
        self.need("btrfs")
        shell("truncate -s 120M one two")
        members = [self.attach("one"), self.attach("two")]
        shell(f"mkfs.btrfs -q -L {self.label} {' '.join(members)}")
        self.parameters.update(fstype="btrfs", options="device=" + ",device=".join(members))
        for self.parameters["device"] in f"LABEL={self.label}", *members:
            self.expect("start")
            self.expect("start", CONFIGURED, "mounted already", instance="second",
                        directory=f"{self.folder}/other")
            write(NOTE)
            self.expect("poll")
            self.expect_stop()
            self.assertTrue(all(map(is_free, members)))


class Upgrade(DiskTest):
    def test_check_notes_a_disk_that_would_not_start_again(self):
        service = Service()
        self.addCleanup(service.close)
        service.start()

        def ask(command, *more):
            return service.run(*command.split(), *more, check=True).stdout
        ask("group create g")
        ask("group set g SingleNode=1")
        self.addCleanup(ask, "group offline g --wait")
        for name, flags in ("data", READ_ONLY), ("other", 0):
            ask(f"resource create {name} --group g Device={self.new_disk('ext4', name[0], flags)} "
                f"Options=ro Directory={self.folder}/{name} --type", "Physical Disk")
        ask("group online g --wait")
        self.assertNotIn("write-protected", ask("check"))
        for name in "data", "other":
            ask(f"resource unset {name} Options")
        self.assertIn("data would not start again", ask("check --strict"))
        self.assertNotIn("other would", ask("check"))


class NestedDisks(DiskTest):
    def setUp(self):
        super().setUp()
        self.service = Service()
        self.addCleanup(self.service.close)
        self.service.start()
        self.ask("group create g")
        # An agent that is still starting would write into the folder while that is removed.
        self.addCleanup(self.ask, "group offline g --wait")
        for name, path in ("log", "data/log"), ("data", "/data/"), ("first", "data2"):
            self.ask(f"resource create {name} --group g Device=none FSType=tmpfs RestartAction=0 "
                     f"Directory={self.folder}/{path} --type", "Physical Disk")

    def ask(self, command, *more):
        result = self.service.run(*command.split(), *more)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_outer_disk_starts_first(self):
        self.ask("resource depend data [first]")
        self.ask("group online g --wait")
        self.assertTrue(os.path.ismount("data") and os.path.ismount("data/log"))
        self.ask("group offline g --wait")
        self.ask("resource online log --wait")
        self.assertFalse(is_mounted("data"))

    def test_failed_outer_disk_ends_the_wait(self):
        self.ask("resource set data Options=wrong")
        self.ask("group online g")
        until(lambda: is_mounted("data/log"))

    def test_opposite_dependency_is_no_deadlock(self):
        self.ask("resource depend data [log]")
        self.ask("group online g")
        until(lambda: is_mounted("data/log"))


if __name__ == "__main__":
    isolate_disks()
    main()
