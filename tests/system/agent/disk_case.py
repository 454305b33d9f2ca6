# SPDX-License-Identifier: MIT
"""The base class for tests of the agent of a Physical Disk, on loop devices. They need root."""

import glob
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from files import read, shell
from harness import BUILD, LIMIT
from loops import Loop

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
