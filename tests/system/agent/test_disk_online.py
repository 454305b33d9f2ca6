#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The checks of a Physical Disk that is online: test_disk_online.py BUILD. Root."""

import fcntl
import json
import os
import struct

from disk_case import (DEGRADED, FAILED, NOTE, OK, PRIVATE, SHUTDOWN, SLAVE, STOPPED, DiskTest,
                       is_mounted)
from files import read, shell, write
from harness import main, until
from loops import READ_ONLY, isolate_disks
from service import Service


class Online(DiskTest):
    def test_device_is_lost(self):
        device = self.online()
        shell(f"sync -f data; truncate -s 0 image; losetup --set-capacity {device}")
        self.expect("poll", FAILED, f"cannot read {device}")
        self.expect_stop()

    def shut_down(self, fstype):
        self.online(fstype)
        user = self.program("cd data")
        with open("data/file", "wb") as file:
            fcntl.ioctl(file, SHUTDOWN, struct.pack("I", 2))
        self.expect("poll", FAILED, "Input/output error")
        self.expect_stop(ended=[user])

    def test_ext4_shuts_down(self):
        self.shut_down("ext4")

    def test_xfs_shuts_down(self):
        self.shut_down("xfs")

    def test_write_protection(self):
        self.new_disk(flags=READ_ONLY)
        self.expect("start", FAILED, "add ro to Options")
        self.assertFalse(is_mounted("data"))
        self.expect("start", options="ro")
        self.expect("poll", options="ro", level=20)

    def test_hidden_mount(self):
        self.online()
        shell("mount -t tmpfs none data")
        self.expect("poll", FAILED, "another mount hides")
        self.expect_stop()

    def test_another_disk_takes_its_place(self):
        other = self.new_disk(image="second")
        self.online()
        self.expect("poll", FAILED, "Device is now", device=other)
        shell(f"umount data; mount {other} data")
        for _ in "with details", "without":
            self.expect("poll", STOPPED)
            self.expect("start", FAILED, "did not mount it")
            self.expect("stop")
            self.assertTrue(is_mounted("data"))
            write(NOTE)

    def test_frozen_disk(self):
        self.online()
        self.freeze()
        self.expect("poll", level=10)
        slow = self.begin("poll", level=20)
        until(lambda: f" {slow.pid} " in read("/proc/locks"))
        shell("fsfreeze --unfreeze data")
        self.finish(slow)
        self.assertEqual(read(f"data/.Filesystem_status/data_{os.uname().nodename}"), "data\n")

    def test_hung_checks_do_not_pile_up(self):
        self.online()
        self.freeze()

        def count_after_timeout():
            self.expect("poll", FAILED, "does not answer", level=20, CRM_meta_timeout=100)
            return shell("ps -e -o comm").split().count("physical-disk")

        until(count_after_timeout)
        self.assertEqual([count_after_timeout(), count_after_timeout()], [1, 1])
        self.expect_stop()


class Beneath(DiskTest):
    """A namespace with a bind at "other" stands for a container with that volume."""

    def setUp(self):
        super().setUp()
        self.new_disk()
        shell("mkdir -p data/a data2")

    def expect_beneath(self, container, name=None):
        name = name or f"sh (process {container.pid})"
        self.expect("poll", DEGRADED, f"container {name} sees the directory beneath")

    def test_container_started_without_the_disk(self):
        for volume in "data", "data/a", ".":
            with self.subTest(volume):
                container = self.program(f"mount --rbind {volume} other", PRIVATE)
                for action in "start", "start":
                    self.expect(action)
                self.expect_beneath(container)
                container.communicate(b"\n")
                self.expect("poll")
                self.expect_stop()

    def test_container_loses_the_disk_through_a_parent(self):
        self.expect("start")
        container = self.program("mount --rbind . other", PRIVATE)
        self.expect("poll")
        self.expect_stop(spared=[container])
        self.expect("start")
        self.expect_beneath(container)

    def test_volume_has_another_mount_above_the_disk(self):
        shell("mkdir srv; mount -t tmpfs none srv; mkdir srv/data")
        self.parameters["directory"] = f"{self.folder}/srv/data"
        self.program(":", PRIVATE)  # it has only inherited that mount
        container = self.program("mount --rbind . other", PRIVATE)
        self.expect("start")
        self.expect_beneath(container)

    def test_read_only_view_of_a_parent(self):
        self.program("mount --rbind -o ro . other", PRIVATE)
        self.expect("start")
        self.expect("poll")

    def test_read_only_view_has_another_mount_above_the_disk(self):
        shell("mkdir srv; mount -t tmpfs none srv; mkdir srv/data")
        self.parameters["directory"] = f"{self.folder}/srv/data"
        self.program("mount --rbind -o ro . other", PRIVATE)  # the mount within stays writable
        self.expect("start")
        self.expect("poll")

    def test_other_read_only_volumes_are_reported(self):
        shell("mkdir other/inner")
        for mounts in ("mount --bind -o ro data other", "mount --bind -o ro data/a other",
                       "mount --bind -o ro other other; mount --bind . other/inner"):
            with self.subTest(mounts):
                container = self.program(mounts, PRIVATE)
                self.expect("start")
                self.expect_beneath(container)
                container.communicate(b"\n")
                self.expect_stop()

    def test_namespaces_that_miss_nothing(self):
        shell("mount --bind data/a bin")
        self.program(":", PRIVATE)  # it has only inherited that bind
        self.program("mount --bind data2 other", PRIVATE)
        self.program("mount --rbind . other; mount -t tmpfs none other/data", PRIVATE)
        for volume in ". other", "data other", "data/a data/a":  # the disk propagates to these
            self.program(f"mount --rbind {volume}", SLAVE)
        self.expect("start")
        self.program("mount --bind data other", PRIVATE)
        self.expect("poll")

    def test_directory_that_is_bound_onto_itself(self):
        self.parameters.update(device=f"{self.folder}/data", fstype="none", options="bind")
        self.program("mount --bind data other", PRIVATE)
        self.expect("start")
        self.expect("poll")

    def test_name_from_podman(self):
        write("monitor", "printf conmon >/proc/self/comm\n"
                         f"{' '.join(PRIVATE)} sh -ec 'mount --bind data other; echo; read _'; :")
        container = self.spawn("sh", "monitor", "-c", "4711", "-n", "shop\n", "--exit-dir", "/")
        self.expect("start")
        self.expect_beneath(container, "shop?")

    def test_name_from_docker(self):
        shell("mkdir -p docker/containers/4711; touch docker/containers/4711/hostname name")
        path = write("docker/containers/4711/config.v2.json",
                     '{"ID":"4711","Name":"/shop","MountPoints":{"/a":{"RW":true,"Name":"a"}}}')
        container = self.program("mount --bind docker/containers/4711/hostname name\n"
                                 "mount --bind data other", PRIVATE)
        self.expect("start")
        self.expect_beneath(container, "shop")
        os.remove(path)
        os.mkfifo(path)  # a search that hangs must not fail the disk
        self.expect("poll", OK, "not checked", CRM_meta_timeout=4000)

    def test_many_containers_are_counted(self):
        for _ in range(5):
            self.program("mount --bind data other", PRIVATE)
        self.expect("start")
        self.expect("poll", DEGRADED, ") and 2 more see")

    def test_status_has_the_problem(self):
        service = Service()
        self.addCleanup(service.close)
        service.start()

        def ask(command, *more):
            return service.run(*command.split(), *more, check=True).stdout

        def problems():
            return str(json.loads(ask("status --format json"))["problems"])
        container = self.program("mount --bind data other", PRIVATE)
        ask("group create g")
        self.addCleanup(ask, "group offline g --wait")
        ask(f"resource create data --group g Device={self.parameters['device']} "
            f"Directory={self.folder}/data LooksAlivePollInterval=100 --type", "Physical Disk")
        ask("group online g --wait")
        until(lambda: f"container sh (process {container.pid})" in problems())
        container.communicate(b"\n")
        until(lambda: problems() == "[]")


if __name__ == "__main__":
    isolate_disks()
    main()
