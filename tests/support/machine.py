# SPDX-License-Identifier: MIT
"""A machine that boots and shuts down: a real systemd in namespaces of the test's own. It sees /usr, /etc, /var, /srv and
/opt as they are, and what it writes there is gone with it. Nothing of this machine's systemd is touched."""

import os
import subprocess
import sys
import uuid

from files import read, write
from harness import LIMIT, until
from namespaces import enter_namespaces

SCRATCH = "/run"  # a file system of this test's own, once enter() has returned
UNITS = f"{SCRATCH}/units"
BUS = f"unix:path={SCRATCH}/bus"
TARGETS = {name: "[Unit]\nDefaultDependencies=no\n" for name in (
    "default.target", "basic.target", "network-online.target", "remote-fs.target", "multi-user.target")}
# systemd joins the bus when both are there.
BUS_SOCKET = f"[Unit]\nDefaultDependencies=no\n[Socket]\nListenStream={SCRATCH}/bus\n"
BUS_SERVICE = """[Unit]
DefaultDependencies=no
Requires=dbus.socket
[Service]
ExecStart=dbus-daemon --session --address=systemd: --nofork --nopidfile --systemd-activation
"""


def enter():
    """The test continues in namespaces, or is skipped."""
    enter_namespaces("--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
    os.environ.pop("PYTHONPATH", None)  # Programs of the machine must find only an installed Python package.
    enter_own_cgroup()
    mount("--make-rprivate", "/")
    mount("-t", "tmpfs", "run", SCRATCH)
    for folder in "/usr", "/etc", "/var", "/srv", "/opt":
        keep_changes(folder)
    prepare()


def enter_own_cgroup() -> None:
    """systemd manages the cgroups below its own. Tests that run at once would otherwise remove each
    other's, because their units have the same names. The next run uses the empty cgroup again."""
    mounts = subprocess.run(["findmnt", "--noheadings", "--types", "cgroup2", "--output", "TARGET"],
                            capture_output=True, text=True, check=False).stdout.split()
    parent = mounts[0] + read("/proc/self/cgroup").split("0::")[-1].strip() if mounts else ""
    if os.access(parent, os.W_OK):
        own = f"{parent}/clusport-{os.path.basename(sys.argv[0])}"
        os.makedirs(own, exist_ok=True)
        write(f"{own}/cgroup.procs", "0")


def prepare():
    """For Machine.boot() where namespaces and a file system in SCRATCH are there already."""
    os.makedirs(f"{SCRATCH}/systemd/system")
    os.makedirs(UNITS)
    for name, text in {**TARGETS, "dbus.socket": BUS_SOCKET, "dbus.service": BUS_SERVICE}.items():
        write_unit(name, text)
    os.environ.update(XDG_RUNTIME_DIR=SCRATCH, HOME=SCRATCH, DBUS_SESSION_BUS_ADDRESS=BUS, DBUS_SYSTEM_BUS_ADDRESS=BUS,
                      SYSTEMD_UNIT_PATH=f"{SCRATCH}/systemd/system:{UNITS}:/usr/lib/systemd/user")


def mount(*arguments):
    subprocess.run(["mount", *arguments], check=True)


def keep_changes(folder):
    """Hides from other processes what the test writes to a folder."""
    upper, work = (f"{SCRATCH}/{kind}{folder}" for kind in ("upper", "work"))
    os.makedirs(upper)
    os.makedirs(work)
    mount("-t", "overlay", "-o", f"lowerdir={folder},upperdir={upper},workdir={work}", "overlay", folder)


def write_unit(name, text):
    path = f"{UNITS}/{name}"
    os.makedirs(os.path.dirname(path), exist_ok=True)
    write(path, text)


def use_system_names():
    """For scripts that know nothing of this: `systemctl` speaks with the test's systemd."""
    with open("/usr/local/bin/systemctl", "w") as file:
        file.write('#!/bin/bash\nexec /usr/bin/systemctl --user "${@/#--system/--user}"\n')
    os.chmod("/usr/local/bin/systemctl", 0o755)
    os.environ["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def systemctl(*arguments):
    return subprocess.run(["systemctl", "--user", *arguments], capture_output=True, text=True, timeout=LIMIT)


def is_systemd_on_bus() -> bool:
    """The bus cannot be of Type=notify, because dbus-daemon 1.12 does not report that it is ready."""
    return subprocess.run(["busctl", f"--address={BUS}", "call", "org.freedesktop.DBus", "/", "org.freedesktop.DBus",
                           "GetNameOwner", "s", "org.freedesktop.systemd1"],
                          capture_output=True, timeout=LIMIT, check=False).returncode == 0


class Machine:
    def boot(self):
        # The kernel's name for this boot, as all programs in here read it.
        mount("--bind", write(f"{SCRATCH}/boot_id", f"{uuid.uuid4()}\n"), "/proc/sys/kernel/random/boot_id")
        with open(f"{SCRATCH}/log", "ab") as log:
            self.systemd = subprocess.Popen(["/lib/systemd/systemd", "--user", "--log-target=console"],
                                            stdout=log, stderr=log)
        try:
            until(lambda: systemctl("is-system-running").stdout.strip() == "running", "systemd")
        except TimeoutError:
            self.print_log()
            raise
        self.start("dbus")
        until(is_systemd_on_bus, "systemd on the bus")

    def start(self, unit):
        if systemctl("start", unit).returncode != 0:
            self.print_log()
            raise RuntimeError(systemctl("status", unit).stdout)

    def shut_down(self):
        systemctl("start", "--job-mode=replace-irreversibly", "exit.target")
        self.systemd.wait(LIMIT)

    @staticmethod
    def print_log():
        with open(f"{SCRATCH}/log", errors="replace") as log:
            sys.stderr.write("".join(log.readlines()[-50:]))


if __name__ == "__main__":  # in a node of tools/lab, which has namespaces of its own
    prepare()
    Machine().boot()
