# SPDX-License-Identifier: MIT
"""Loop devices in namespaces where an agent can reach no other disk, mount or process."""

import contextlib
import errno
import fcntl
import os
import stat
import struct
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

from harness import skip, until
from namespaces import enter_namespaces
from service import reap_orphans

LOOP_CONFIGURE, LOOP_CTL_GET_FREE = 0x4C0A, 0x4C82
READ_ONLY, AUTOCLEAR, PARTITIONED = 1, 4, 8


def isolate_disks() -> None:
    """Continues with a /dev that has no disks, and with temporary files in a /run of its own."""
    if not os.access("/dev/loop-control", os.W_OK) or not os.path.isdir("/sys/class/block"):
        skip("this needs root, sysfs and loop devices")
    enter_namespaces("--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
    reap_orphans()
    nodes = {name: os.stat(f"/dev/{name}")
             for name in ("null", "zero", "urandom", "tty", "loop-control")}
    if os.path.exists("/dev/fuse"):
        nodes["fuse"] = os.stat("/dev/fuse")
    for folder in "/dev", "/run":
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", folder], check=True)
    for name, node in nodes.items():
        os.mknod(f"/dev/{name}", node.st_mode, node.st_rdev)
    os.mkdir("/dev/shm")
    os.mkdir("/dev/pts")
    subprocess.run(["mount", "-t", "devpts", "none", "/dev/pts"], check=True)
    os.symlink("pts/ptmx", "/dev/ptmx")
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    tempfile.tempdir = "/run"


@contextlib.contextmanager
def hanging(path: str) -> Iterator[None]:
    """Covers a file with a FUSE mount that never answers. The test needs a mount namespace."""
    if not os.access("/dev/fuse", os.W_OK):
        raise unittest.SkipTest("this needs FUSE")
    with open("/dev/fuse", "r+b", buffering=0) as server:
        subprocess.run(["mount", "--internal-only", "--no-mtab", "-t", "fuse", "-o",
                        "fd=0,rootmode=100000,user_id=0,group_id=0", "none", path],
                       stdin=server, check=True)
        try:
            yield
        finally:
            server.close()
            subprocess.run(["umount", "--lazy", "--no-canonicalize", path], check=True)


class Loop:
    """A loop device that the kernel detaches after its last use, however the program ends."""

    def __init__(self, image: str, flags: int = 0) -> None:
        with open("/dev/loop-control", "rb") as control, open(image, "r+b") as file:
            configuration = struct.pack("I56xI240x", file.fileno(), flags | AUTOCLEAR)

            def take_free_device() -> bool:
                if self.attach(fcntl.ioctl(control, LOOP_CTL_GET_FREE), configuration):
                    return True
                self.close()
                return False
            until(take_free_device, "a free loop device")

    def attach(self, number: int, configuration: bytes) -> bool:
        """Returns False if another program has just taken the device."""
        self.path = f"/dev/loop{number}"
        with open(f"/sys/class/block/loop{number}/dev", encoding="ascii") as file:
            os.mknod(self.path, stat.S_IFBLK | 0o600, os.makedev(*map(int, file.read().split(":"))))
        self.fd = -1
        try:
            self.fd = os.open(self.path, os.O_RDWR)
            fcntl.ioctl(self.fd, LOOP_CONFIGURE, configuration)
        except OSError as error:
            if error.errno not in (errno.EBUSY, errno.ENXIO):
                raise
            return False
        # Some kernels refuse to mount a device that is open for writing.
        writer, self.fd = self.fd, os.open(self.path, os.O_RDONLY)
        os.close(writer)
        return True

    def close(self) -> None:
        os.unlink(self.path)
        if self.fd >= 0:
            os.close(self.fd)
