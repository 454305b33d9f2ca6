#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The agent of a Physical Disk, on loop devices: test_disk.py BUILD. Root."""

import contextlib
import fcntl
import glob
import json
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from files import read, shell, write, write_script
from harness import BUILD, LIMIT, main, until
from loops import READ_ONLY, Loop, hanging, isolate_disks
from namespaces import why_no_namespaces
from service import Service

AGENT = os.path.abspath(f"{BUILD}/agents/clusport/physical-disk")
OK, FAILED, INSTALLED, CONFIGURED, STOPPED, DEGRADED = 0, 1, 5, 6, 7, 190
SHUTDOWN = 0x4004587D if os.uname().machine.startswith("ppc") else 0x8004587D
MEGABYTES = {"xfs": 300, "btrfs": 120}
PRIVATE = "unshare", "--mount", "--propagation", "private"
SLAVE = "unshare", "--mount", "--propagation", "slave"
NOTE = "notes/physical-disk-data.started"


def is_free(device):
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
    except OSError:
        return False
    return True


def is_mounted(folder):
    return f" {os.path.abspath(folder)} " in read("/proc/self/mountinfo")


class DiskTest(unittest.TestCase):
    """Each test runs in a file system of its own, which is shared as under systemd."""

    def setUp(self):
        self.folder = tempfile.mkdtemp()
        shell(f"mount -t tmpfs -o mode=755 --make-shared none {self.folder}")
        self.addCleanup(shell, f"umount --lazy {self.folder}")
        os.chdir(self.folder)
        self.addCleanup(os.chdir, "/")
        shell("mkdir notes bin other")
        self.label = os.path.basename(self.folder)
        self.parameters = {"directory": f"{self.folder}/data", "CRM_meta_timeout": LIMIT * 500}

    def attach(self, image, flags=0):
        loop = Loop(image, flags)
        self.addCleanup(loop.close)
        return loop.path

    def need(self, fstype):
        if not shutil.which(f"mkfs.{fstype}") or fstype not in read("/proc/filesystems").split():
            self.skipTest(f"this machine lacks {fstype}")

    def new_disk(self, fstype="ext4", image="image", flags=0):
        """Makes it the resource's disk, and returns its device."""
        self.need(fstype)
        shell(f"truncate -s {MEGABYTES.get(fstype, 8)}M {image}\n"
              f"mkfs.{fstype} -q -L {self.label} {image}")
        self.parameters.update(device=self.attach(image, flags), fstype=fstype)
        return self.parameters["device"]

    def online(self, fstype="ext4"):
        device = self.new_disk(fstype)
        self.expect("start")
        return device

    def begin(self, action, instance="data", level=0, **parameters):
        if action == "poll":
            parameters["CRM_meta_interval"] = 5000
        if action in ("poll", "probe"):
            action = "monitor"
        variables = {f"OCF_RESKEY_{name}": str(value)
                     for name, value in {**self.parameters, **parameters}.items()}
        variables.update(HA_RSCTMP=f"{self.folder}/notes", OCF_RESOURCE_INSTANCE=instance,
                         OCF_CHECK_LEVEL=str(level), PATH=f"{self.folder}/bin")
        return subprocess.Popen([AGENT, action], env={**os.environ, **variables}, cwd="/",
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def finish(self, agent, code=OK, said=""):
        output = agent.communicate(timeout=LIMIT)[0]
        self.assertEqual(agent.returncode, code, output)
        self.assertIn(said, output)
        return output

    def expect(self, action, code=OK, said="", **parameters):
        return self.finish(self.begin(action, **parameters), code, said)

    def spawn(self, *command):
        """Returns a process that has printed a line, and then waits for its input."""
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        self.assertTrue(process.stdout.readline(), command)
        return process

    def program(self, script, prefix=()):
        return self.spawn(*prefix, "sh", "-ec", f"{script}; echo; read _")

    def python(self, code):
        return self.spawn(sys.executable, "-Suc", f"{code}\nprint(); input()")

    def expect_stop(self, ended=(), spared=(), **parameters):
        said = self.expect("stop", **parameters)
        self.assertFalse(is_mounted("data"))
        if self.parameters["device"].startswith("/dev/loop"):
            self.assertTrue(is_free(self.parameters["device"]))
        for process in ended:
            self.assertIn(f"({process.pid})", said)
            self.assertLess(process.wait(LIMIT), 0)
        for process in spared:
            self.assertNotIn(f"({process.pid})", said)
            self.assertIsNone(process.poll())
        instance = parameters.get("instance", "data")
        self.assertEqual(glob.glob(f"notes/physical-disk-{instance}.started*"), [])

    def freeze(self):
        shell("fsfreeze --freeze data")
        self.addCleanup(subprocess.run, ["fsfreeze", "--unfreeze", "data"], capture_output=True)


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


class Offline(DiskTest):
    def stop_under_container(self, fstype):
        self.online(fstype)
        writer = self.program("mount --bind data other; umount data; exec 3>other/log", PRIVATE)
        self.expect("stop", FAILED, f"sh ({writer.pid})", force_unmount="false")
        self.expect("poll")
        self.expect_stop(ended=[writer], spared=[self.program(":", PRIVATE)])

    def test_container_writes(self):
        self.stop_under_container("ext4")

    def test_container_writes_to_btrfs(self):
        self.stop_under_container("btrfs")

    def test_idle_namespaces(self):
        device = self.online()
        self.expect_stop(force_unmount="false", spared=[
            self.program(":", SLAVE),
            self.program("mkdir data/a; mount --bind data/a data/a", SLAVE),
            self.program("mount --bind data data; mount -t tmpfs none data/a", PRIVATE),
            self.program("mount --rbind . other", PRIVATE),
            self.program(f"mount -t tmpfs none {self.folder}", PRIVATE),
            self.program(f"exec 3<{device}")])

    def test_idle_container_has_a_volume(self):
        self.online()
        shell("mkdir data/a")
        containers = [
            self.program("mount --bind data other", SLAVE),
            self.program("mount --bind data/a other; umount data", PRIVATE),
            # The path is spelt like ours, but lies in the container's own tree.
            self.program("mount -t tmpfs none $PWD; mkdir $PWD/data\n"
                         "mount --no-canonicalize --bind data $PWD/data", PRIVATE)]
        containers.append(self.program(":", ("nsenter", "-m", f"-t{containers[0].pid}")))
        said = self.expect("stop", FAILED, force_unmount="false")
        for each in containers:
            self.assertIn(f"({each.pid})", said)
        self.assertTrue(os.path.isdir(f"/proc/{containers[0].pid}/cwd/other/a"))
        self.expect("poll")
        self.expect_stop(ended=containers, spared=[self.program("mount --rbind . other", PRIVATE)])

    def test_copies_of_our_mounts_are_no_volumes(self):
        self.online()
        shell("mkdir data/a; mount --bind data/a other")
        copies = [self.program(":", PRIVATE), self.program(":", SLAVE)]
        shell("umount data")
        self.expect_stop(spared=copies, force_unmount="false")

    def test_copy_of_a_stopped_bind_is_no_volume(self):
        self.online()
        os.mkdir("data/a")
        bind = {"instance": "bind", "device": f"{self.folder}/data/a", "fstype": "none",
                "directory": f"{self.folder}/other", "options": "bind"}
        self.expect("start", **bind)
        heir = self.program(":", PRIVATE)
        self.expect("stop", **bind)
        self.expect_stop(spared=[heir], force_unmount="false")

    def test_namespace_of_a_daemon_is_no_container(self):
        self.online()
        daemon = self.program("printf corosync >/proc/self/comm; mount --bind data other", PRIVATE)
        self.expect_stop(spared=[daemon, self.program(":", ("nsenter", "-m", f"-t{daemon.pid}"))])

    def sandbox(self):
        """Returns an idle process whose inherited mounts cannot be unmounted."""
        if reason := why_no_namespaces("--map-root-user", "--mount"):
            self.skipTest(reason)
        return self.program(":", (*PRIVATE, "--map-root-user"))

    def test_holder_of_a_locked_copy(self):
        self.online()
        freed = self.sandbox()
        shell("mount --bind data other")
        self.expect_stop(ended=[self.sandbox()], spared=[freed, self.program(":", PRIVATE)])

    def test_holder_stays_if_its_end_is_forbidden_or_useless(self):
        self.online()
        shell("mount --bind data other")
        holder = self.sandbox()
        with contextlib.closing(Loop(write("other/inner", "x" * 4096))):
            self.expect("stop", FAILED, "a loop device", CRM_meta_timeout=700)
        self.expect("stop", FAILED, f"namespace of process {holder.pid}", force_unmount="false",
                    CRM_meta_timeout=700)
        self.assertIsNone(holder.poll())

    def test_overlay_of_a_container(self):
        if "overlay" not in read("/proc/filesystems"):
            self.skipTest("this machine lacks overlay")
        self.online()
        shell("mkdir data/a data2")
        overlay = "mount -t overlay -o lowerdir=$PWD/bin:$PWD/{} none other"
        self.expect_stop(ended=[self.program(overlay.format("data/a"), PRIVATE)],
                         spared=[self.program(overlay.format("data2"), PRIVATE)])

    def test_idle_user_namespace(self):
        shell("mkdir -m 750 data; chown 7:8 data; echo kept >data/below")
        self.online()
        self.expect_stop(spared=[self.sandbox()])
        self.assertEqual(shell("stat -c '%a %u %g' data*; cat data/below"), "750 7 8\nkept\n")

    def test_kinds_of_use(self):
        self.online()
        shell("cp /bin/sh data; cp $(ldd /bin/mount | grep -o '/.*libblkid[^ ]*') data/lib.so")
        self.expect_stop(ended=[
            self.spawn("data/sh", "-c", "echo; read _"),
            self.python("import ctypes; ctypes.CDLL('data/lib.so')"),
            self.python("import os; os.chroot('data')"),
            self.python("import socket; s = socket.socket(socket.AF_UNIX); s.bind('data/socket')")])

    def test_many_users_are_counted(self):
        self.online()
        users = [self.program("cd data") for _ in range(20)]
        said = self.expect("stop", OK, ") and 12 more")
        for user in users:
            self.assertIn(f"({user.pid})", said)
            self.assertLess(user.wait(LIMIT), 0)

    def test_user_ignores_the_first_signal(self):
        self.online()
        user = self.program("trap '' TERM; cd data")
        self.expect_stop(ended=[user], CRM_meta_timeout=2000)
        self.assertEqual(user.returncode, -signal.SIGKILL)

    def login(self, command, typed):
        """Returns a shell on a terminal, once the typed line has created data/ready."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        words = f"env --default-signal setsid --ctty {command}".split()  # undoes nohup(1)
        process = subprocess.Popen(words, cwd="data",
                                   env={"PATH": os.environ["PATH"], "HOME": self.folder},
                                   stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        os.write(keyboard, f"{typed}\n".encode())
        until(lambda: os.path.exists("data/ready"))
        os.unlink("data/ready")
        return process

    def test_idle_shells_go_while_a_job_shuts_down(self):
        self.online()
        os.mkfifo("gate")
        write("job", "trap 'read _ <../gate; : >../saved; exit' TERM; : >ready; read _")
        busy = self.login("bash --norc", "sh ../job")
        idle = [self.login(each, ": >ready") for each in ("bash --norc", "sh")]
        deaf = self.login("sh", "trap '' HUP; : >ready")
        stop = self.begin("stop", CRM_meta_timeout=LIMIT * 4000)
        self.assertEqual([each.wait(LIMIT) for each in (*idle, deaf)],
                         [-signal.SIGHUP, -signal.SIGHUP, -signal.SIGKILL])
        self.assertIsNone(busy.poll())
        write("gate", "\n")
        self.finish(stop, OK, f"bash ({busy.pid})")
        self.assertTrue(os.path.exists("saved"))

    def test_suspended_user_shuts_down(self):
        self.online()
        user = self.program("trap 'exit 9' TERM; cd data")
        until(lambda: ") S " in read(f"/proc/{user.pid}/stat"))
        user.send_signal(signal.SIGSTOP)
        until(lambda: ") T " in read(f"/proc/{user.pid}/stat"))
        self.expect_stop()
        self.assertEqual(user.wait(LIMIT), 9)

    def test_daemons_of_the_cluster(self):
        self.online()
        daemon = self.program("printf clusportd >/proc/self/comm; cd data")
        self.expect("stop", FAILED, f"clusportd ({daemon.pid})", CRM_meta_timeout=200)
        self.assertIsNone(daemon.poll())

    def test_other_file_system_below(self):
        self.online()
        shell("mkdir data/in other/sub; mount -t tmpfs none other/sub; mount --rbind other data/in")
        self.expect_stop(ended=[self.program("cd data/in")],
                         spared=[self.program("cd other"), self.program("cd other/sub", SLAVE)])
        self.assertTrue(is_mounted("other/sub"))

    def test_bind_mount(self):
        shell(f"mount {self.new_disk()} other")
        self.parameters.update(device=f"{self.folder}/other", fstype="none", options="bind,ro")
        self.expect("start")
        self.assertEqual([os.access(each, os.W_OK) for each in ("data", "other")], [False, True])
        self.expect_stop(ended=[self.program("cd data", SLAVE)],
                         spared=[self.program("cd other"), self.program("cd other", SLAVE)])
        self.assertTrue(is_mounted("other"))

    def test_bind_mount_of_a_deleted_directory(self):
        self.parameters.update(device=f"{self.folder}/other", fstype="none", options="bind")
        self.expect("start")
        shell("rmdir other; mkdir other")
        self.expect("monitor", FAILED, "has been deleted")
        self.expect_stop()

    def test_lazy_unmount(self):
        self.online()
        writer = self.program("exec 3>data/log; umount --lazy data")
        self.expect("probe", FAILED, "still mounted")
        self.expect("stop", FAILED, force_unmount="false")
        self.expect_stop(ended=[writer])

    def test_kernel_uses_it(self):
        self.online()
        self.attach(write("data/inner", "x" * 4096))
        self.expect("stop", FAILED, "a loop device", CRM_meta_timeout=200)
        shell("umount --lazy data")
        self.expect("stop", FAILED, "still in use", CRM_meta_timeout=200)

    def test_device_has_become_another_disk(self):
        device = self.new_disk()
        self.parameters["device"] = f"LABEL={self.label}"
        self.expect("start")
        shell(f"umount data; mkfs.ext4 -qF {device}; mount {device} other")
        self.expect_stop(spared=[self.program("cd other")])
        self.assertTrue(is_mounted("other"))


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

    def test_note_without_its_mount_takes_nothing(self):
        device = self.online()
        shell("umount data")
        self.expect("start", instance="heir", directory=f"{self.folder}/other")
        shell(f"umount other; mount {device} data")
        self.expect("poll")
        self.expect_stop()


class Held(DiskTest):
    """A program opens the device exclusively, as fsck does."""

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
