#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Another resource or a program has the device: test_disk_rivals.py BUILD. Root."""

import os
import socket
import stat
from unittest import mock

from disk_case import CONFIGURED, FAILED, NOTE, STOPPED, DiskTest, is_mounted
from files import read, shell, write, write_script
from harness import main, until
from loops import PARTITIONED, isolate_disks


class Handover(DiskTest):
    """The resource "data" is unmounted by hand, and "heir" mounts its disk."""

    def hand_over(self, directory, has_details=True, **heir):
        heir.update(instance="heir", directory=f"{self.folder}/{directory}")
        self.expect("start")
        shell("umount data")
        if not has_details:
            write(NOTE)
        self.expect("start", **heir)
        user = self.program(f"cd {directory}")
        for action in "probe", "poll":
            self.expect(action, STOPPED)
        self.expect("stop")
        self.expect("poll", STOPPED)  # without its note too
        self.expect("stop")
        self.expect("poll", **heir)
        self.assertIsNone(user.poll())
        self.expect_stop(ended=[user], **heir)

    def test_disk(self):
        self.new_disk()
        for directory in "other", "data":
            for has_details in True, False:
                with self.subTest(directory, has_details=has_details):
                    self.hand_over(directory, has_details, device=f"LABEL={self.label}")

    def test_btrfs(self):
        self.new_disk("btrfs")
        self.hand_over("other")

    def test_mount_without_a_device(self):
        self.parameters.update(device="none", fstype="tmpfs")
        self.hand_over("data")

    def test_former_owner_removes_only_its_own_mount(self):
        device = self.online()
        heir = {"instance": "heir", "directory": f"{self.folder}/other"}
        shell("umount data")
        self.expect("start", **heir)
        shell(f"mount {device} data")
        user = self.program("cd other")
        self.expect("stop")
        self.assertEqual([is_mounted("data"), is_mounted("other")], [False, True])
        self.expect_stop(ended=[user], **heir)

    def test_nobody_is_told_to_unmount_the_disk_of_a_resource(self):
        self.online()
        said = self.expect("start", CONFIGURED, "or by another resource", instance="heir",
                           directory=f"{self.folder}/other")
        self.assertNotIn("unmount", said)

    def test_note_without_its_mount_takes_nothing(self):
        device = self.online()
        shell("umount data")
        self.expect("start", instance="heir", directory=f"{self.folder}/other")
        shell(f"umount other; mount {device} data")
        self.expect("poll")
        self.expect_stop()


class Held(DiskTest):
    """A program opens the device exclusively, as fsck does, or for writing, as dd does."""

    def hold(self, device, flags="os.O_RDWR | os.O_EXCL"):
        return self.python(f"import os; os.open('{device}', {flags})")

    def check_after_unmount(self, fstype):
        device = self.online(fstype)
        shell("umount data")
        holder = self.hold(device)
        self.hold(device, "os.O_RDONLY")
        reason = f"({holder.pid}) holds the device"
        self.expect("poll", STOPPED)
        self.expect("stop")
        self.expect("start", CONFIGURED, reason)
        self.expect("stop")
        self.assertIsNone(holder.poll())
        holder.communicate(b"\n")
        self.expect("start")
        self.expect_stop()

    def test_check_ends_the_attempts(self):
        self.check_after_unmount("ext4")

    def test_type_that_sysfs_need_not_show(self):
        self.check_after_unmount("ext2")

    def test_writer_holds_the_device(self):
        writer = self.hold(self.new_disk(), "os.O_WRONLY")
        self.expect("start", CONFIGURED, f"({writer.pid}) has the device open for writing")
        self.assertFalse(is_mounted("data"))
        writer.communicate(b"\n")
        self.expect("start")
        self.expect_stop()

    def test_ignored_writer(self):
        device = self.new_disk()
        writer = self.hold(device, "os.O_RDWR")
        self.expect("start", ignore_writers="true")
        self.expect_stop(spared=[writer])
        self.hold(device)
        self.expect("start", CONFIGURED, "holds the device exclusively", ignore_writers="true")

    def test_server_of_the_device_is_no_holder(self):
        """As for qemu-nbd, sysfs names a thread of the server."""
        device = self.new_disk()
        entry = os.path.basename(device)
        number = read(f"/sys/class/block/{entry}/dev").strip()
        shell(f"mkdir numbers {entry}; ln -s {self.folder}/{entry} numbers/{number}\n"
              "mount --bind numbers /sys/dev/block")
        self.addCleanup(shell, "umount /sys/dev/block")
        server = self.python(
            f"import os, threading; os.open('{device}', os.O_RDWR)\n"
            "thread = threading.Thread(target=threading.Event().wait, daemon=True); thread.start()\n"
            f"with open('{entry}/pid', 'w') as file: print(thread.native_id, file=file)")
        self.expect("start")
        self.expect_stop(spared=[server])
        writer = self.hold(device, "os.O_WRONLY")
        self.expect("start", CONFIGURED, f"({writer.pid}) has the device open for writing")

    def test_partition_editor_holds_no_partition(self):
        shell("truncate -s 8M image")
        disk = self.attach("image", PARTITIONED)
        shell(f"addpart {disk} 1 2048 8192")
        number = read(f"/sys/class/block/{os.path.basename(disk)}p1/dev").split(":")
        os.mknod(f"{disk}p1", stat.S_IFBLK | 0o600, os.makedev(*map(int, number)))
        self.addCleanup(os.unlink, f"{disk}p1")
        shell(f"mkfs.ext4 -q {disk}p1")
        self.parameters.update(device=f"{disk}p1", fstype="ext4")
        editor = self.hold(disk, "os.O_RDWR")
        self.expect("start")
        self.expect_stop(spared=[editor])
        holder = self.hold(disk)
        editor.communicate(b"\n")
        self.expect("start", CONFIGURED, f"({holder.pid}) holds the device exclusively")

    def test_start_needs_no_answer_about_the_last_owner(self):
        self.new_disk()
        with socket.socket(socket.AF_UNIX) as mute:
            mute.bind("mute")
            mute.listen()
            for name in "missing", "mute":
                with mock.patch.dict(os.environ, CLUSPORT_SOCKET=f"{self.folder}/{name}"):
                    self.expect("start", said="gave no answer", CRM_meta_on_node_uuid=1)
                self.expect_stop()

    def test_check_begins_just_before_the_mount(self):
        device = self.new_disk()
        os.mkfifo("gate")
        write_script("bin/mount", f'cat {self.folder}/gate; exec /bin/mount "$@"')
        start = self.begin("start")
        with open("gate", "wb"):
            holder = self.hold(device)
        self.finish(start, CONFIGURED, f"({holder.pid}) holds")

    def test_short_claim_is_awaited(self):
        holder = self.hold(self.new_disk())
        start = self.begin("start")
        until(lambda: start.poll() is not None or "poll" in read(f"/proc/{start.pid}/wchan"))
        holder.communicate(b"\n")
        self.finish(start)

    def test_other_failures_leave_other_nodes_their_turn(self):
        device = self.new_disk()
        self.hold(device, "os.O_RDONLY")
        self.expect("start", FAILED, "cannot mount", options="wrong")
        holder = self.hold(device)
        self.expect("start", FAILED, f"({holder.pid}) holds", CRM_meta_clone_max=2, force_clones=1)
        # This imitates a claim by multipath, because many kernels for tests lack device-mapper.
        holders = f"/sys/class/block/{os.path.basename(device)}/holders"
        shell(f"mkdir -p holders/dm-0; mount --bind holders {holders}")
        self.addCleanup(shell, f"umount {holders}")
        self.expect("start", FAILED, "cannot mount")


if __name__ == "__main__":
    isolate_disks()
    main()
