# SPDX-License-Identifier: MIT
"""A machine with a fresh Debian from tools/bare, and its systemd as process 1. Unlike the one in
machine.py, it runs Debian's own units and containers, and sees no file of this machine."""

import os
import platform
import subprocess
import tempfile
import uuid

from files import read, shell, write
from harness import BUILD, LIMIT, SOURCE, skip, until

SUITE = platform.freedesktop_os_release().get("VERSION_CODENAME", "")  # BUILD needs its libraries.
CACHE = f"{os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache')}/clusport"
KEPT = f"{CACHE}/{SUITE}-machine"
PREPARED = f"{KEPT}/prepared"

# systemd leaves the kernel's settings alone if /sys and /proc/sys are read-only.
INIT = """
cd root
hostname node1
mount -t proc proc proc
mount --bind proc/sys/net proc/sys/net
mount --rbind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount --bind -o ro ../boot_id proc/sys/kernel/random/boot_id
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount --bind ../devices dev
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
mount --bind ../var-lib-containers var/lib/containers
mount -t tmpfs -o mode=755 run run
pivot_root . .
umount --lazy .
cd /
mount --make-rshared /
exec env -i container=other /usr/bin/setpriv --bounding-set -sys_time,-sys_module,-sys_rawio \\
    /lib/systemd/systemd --unit=multi-user.target
"""
# The overlay of podman cannot lie on that of the root, so its directory is a mount of its own.
DIRECTORIES = """
mkdir upper work root devices devices/pts var-lib-containers
for node in null:3 zero:5 full:7 random:8 urandom:9; do
    mknod -m 666 devices/${node%:*} c 1 ${node#*:}
done
mknod -m 666 devices/tty c 5 0
ln -s pts/ptmx devices/ptmx
"""
SETTINGS = """
mkdir -p /var/lib/containers /var/log/journal
echo node1 >/etc/hostname
printf '127.0.0.1 localhost\\n127.0.1.1 node1\\n' >/etc/hosts
: >/etc/resolv.conf
systemctl --quiet mask timers.target getty.target
ldconfig
SYSTEMD_LOG_LEVEL=warning systemd-sysusers
"""


def prepare(download: str, install: str) -> None:
    """Makes the system that each machine begins with, or updates it. Both are shell scripts. The
    second has no network, so no package meets a server of this machine."""
    def bare(*arguments):
        subprocess.run([f"{SOURCE}/tools/bare", "--keep", KEPT, *arguments], check=True)

    if os.path.exists(PREPARED):
        os.unlink(PREPARED)
    # The system's clone stays at the commit of its first run. It builds nothing, so any compiler will do.
    bare(SUITE, "env", "CC=cc", "sh", "-c", read(f"{SOURCE}/tools/setup"), "tools/setup", "program")
    bare(SUITE, "sh", "-ec", download)
    bare("--offline", SUITE, "sh", "-ec", install)
    write(PREPARED)


def own_cgroup() -> str:
    mounts = shell("findmnt --noheadings --types cgroup2 --output TARGET || true").split()
    if not mounts or not os.access(mounts[0], os.W_OK):
        skip("this test needs a writable cgroup2")
    return mounts[0] + read("/proc/self/cgroup").split("0::")[-1].strip()


class DebianMachine:
    """It has ClusPort from BUILD, and a loopback interface only. Its files last until close().
    The test needs a mount namespace."""

    def __init__(self) -> None:
        self.directory = tempfile.mkdtemp()
        self.root = f"{self.directory}/root"
        self.cgroup = f"{own_cgroup()}/clusport-{uuid.uuid4()}"
        self.unshare = None
        shell(f"""mount -t tmpfs -o mode=755 machine {self.directory}; cd {self.directory}
            {DIRECTORIES}
            mount -t overlay overlay root \\
                -o lowerdir={KEPT}/upper:{CACHE}/{SUITE},upperdir=upper,workdir=work
            DESTDIR=root {SOURCE}/tools/install {BUILD}""")
        subprocess.run(["chroot", self.root, "sh", "-ec", SETTINGS], check=True)

    def add_device(self, path: str) -> None:
        shell(f"cp --archive {path} {self.directory}/devices")

    def in_cgroup(self, name: str, *command: str) -> list[str]:
        return ["sh", "-ec", 'mkdir -p "$0"; echo $$ >"$0/cgroup.procs"; exec "$@"',
                f"{self.cgroup}/{name}", *command]

    def boot(self) -> None:
        write(f"{self.directory}/boot_id", f"{uuid.uuid4()}\n")
        self.unshare = subprocess.Popen(
            self.in_cgroup("", "unshare", "--mount", "--pid", "--net", "--ipc", "--uts", "--cgroup",
                           "--fork", "--kill-child", "sh", "-ec", INIT),
            cwd=self.directory, stdin=subprocess.DEVNULL)
        children = f"/proc/{self.unshare.pid}/task/{self.unshare.pid}/children"
        until(lambda: os.path.exists(f"{self.cgroup}/init.scope"), "systemd")
        self.init = read(children).strip()
        until(lambda: self.run("systemctl is-system-running").stdout in ("running\n", "degraded\n"),
              lambda: "the boot:\n" + self.run("systemctl list-jobs").stdout)

    def run(self, script: str, limit: int = LIMIT) -> subprocess.CompletedProcess:
        """Runs a script as root, which ends at its first error. The output includes the errors."""
        return subprocess.run(
            self.in_cgroup("login", "nsenter", "--target", self.init, "--all", "--root", "--wd",
                           "env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
                           "HOME=/root", "LANG=C.UTF-8", "sh", "-ec", script),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=limit)

    def journal(self, *options: str) -> str:
        """Works also after a shutdown."""
        return subprocess.run(["chroot", self.root, "journalctl", "--directory=/var/log/journal",
                               *options], capture_output=True, text=True, check=True).stdout

    def shut_down(self) -> None:
        self.run("systemctl --no-block start --job-mode=replace-irreversibly poweroff.target")
        self.unshare.wait(LIMIT)
        self.cut_power()

    def cut_power(self) -> None:
        if not self.unshare:
            return
        self.unshare.kill()
        self.unshare.wait()
        self.unshare = None
        until(lambda: "populated 0" in read(f"{self.cgroup}/cgroup.events"), "the last process")
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)

    def close(self) -> None:
        self.cut_power()
        shell(f"umount --recursive {self.directory}")
        os.rmdir(self.directory)
