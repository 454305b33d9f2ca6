#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The stop of a Physical Disk: test_disk_stop.py BUILD. Root."""

import contextlib
import os
import signal
import subprocess

from disk_case import FAILED, OK, PRIVATE, SLAVE, DiskTest, is_mounted
from files import read, shell, write
from harness import LIMIT, main, until
from loops import Loop, isolate_disks
from namespaces import why_no_namespaces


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


if __name__ == "__main__":
    isolate_disks()
    main()
