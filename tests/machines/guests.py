# SPDX-License-Identifier: MIT
"""QEMU guests and their wiring. The networks exist only in this program's namespace, and have no route out."""

import json
import os
import re
import shlex
import socket
import subprocess
import sys
import threading
import time

import disks
from files import read, shell, write
from harness import need, skip, until
from namespaces import enter_namespaces

NODES = ["node1", "node2"]
NETWORKS = ["clients", "corosync", "drbd"]  # 10.0.0.0/24, 10.0.1.0/24 and 10.0.2.0/24
HOST = "10.0.0.254"
SHELL_PORT, SERVICE_PORT = 2000, 2001
PATIENCE = 360  # seconds; it tells a hang from an emulated machine
# The second line spares the emulator work. With fixed addresses it translates a library once, and it is slow at string instructions.
KERNEL_OPTIONS = ("console=hvc0 loglevel=7 systemd.show_status=no no_timer_check tsc=reliable "
                  "norandmaps clearcpuid=rep_good init_on_alloc=0 mitigations=off audit=0 cryptomgr.notests")


def enter_network():
    """Starts this program over in namespaces of its own, so that no guest outlives it."""
    if os.geteuid() != 0:
        skip("only root can make the guests' disks and networks")
    need("qemu-system-x86_64", "mmdebstrap", "socat")
    if not os.path.isdir(disks.PACKAGES):
        sys.exit(f"{disks.PACKAGES} is missing; 'make deb' builds the packages")
    disks.fill_cache()
    enter_namespaces("--net", "--pid", "--mount-proc", "--kill-child")
    for index, network in enumerate(NETWORKS):
        shell(f"ip link add {network} address 52:54:00:00:0{index}:fe up type bridge")
        for tap in (f"{node}-{network}" for node in NODES):
            shell(f"ip tuntap add {tap} mode tap; ip link set {tap} master {network} up")
    shell(f"ip link set lo up; ip address add {HOST}/24 dev clients")


def connect(address, port):
    """Returns a connection that waits for a slow machine, but not for a dead one."""
    connection = socket.create_connection((address, port), timeout=2)
    connection.settimeout(PATIENCE)
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_USER_TIMEOUT, 10000):
        connection.setsockopt(socket.IPPROTO_TCP, option, value)
    return connection


def wait(condition, what):
    """Unlike until(), this leaves the guests time to work."""
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > end:
            raise TimeoutError(f"waited {PATIENCE} s in vain for {what}")
        time.sleep(2)
    return result


def read_console(path):
    """Returns the time and the text of each line."""
    return [(float(when), text) for when, text in re.findall(r"^([\d.]+) (.*)\n", read(path), re.M)]


class Guest:
    """A reset switches it off, so that the test decides when it boots again. Its console goes to a file in `folder`, with the host's
    time. `scratch` has its disks, and `shares` maps a name to a folder of the host that it may read."""

    def __init__(self, name, folder, scratch, shares, kernel_options="", cpus=1, memory="1G"):
        self.name, self.address = name, f"10.0.0.{name[-1]}"
        self.console, self.monitor = write(f"{folder}/{name}.console"), f"{scratch}/{name}.qmp"
        self.process = self.reader = None
        self.command = ["qemu-system-x86_64", "-accel", "tcg", "-nodefaults", "-display", "none", "-no-reboot", "-m", memory, "-smp", str(cpus),
                        "-kernel", f"{disks.BASE}/vmlinux", "-initrd", f"{disks.BASE}/initrd",
                        "-append", f"{KERNEL_OPTIONS} systemd.hostname={name} {kernel_options}",
                        "-qmp", f"unix:{self.monitor},server=on,wait=off", "-device", "i6300esb", "-device", "virtio-rng",
                        "-device", "virtio-serial", "-chardev", "stdio,id=console", "-device", "virtconsole,chardev=console",
                        "-drive", f"if=none,id=sbd,format=raw,cache=unsafe,file={scratch}/sbd,file.locking=off",
                        "-device", "virtio-scsi", "-device", "scsi-hd,drive=sbd,share-rw=on"]
        for disk in "root", "data":
            self.command += ["-drive", f"if=virtio,format=raw,cache=unsafe,file={scratch}/{name}.{disk}"]
        for index, network in enumerate(NETWORKS):
            self.command += ["-netdev", f"tap,id={network},ifname={name}-{network},script=no,downscript=no",
                             "-device", f"virtio-net,netdev={network},romfile=,mac=52:54:00:00:0{index}:0{name[-1]}"]
        for tag, path in shares.items():
            self.command += ["-virtfs", f"local,path={path},mount_tag={tag},readonly=on,security_model=none,multidevs=remap"]

    def log(self, text):
        with open(self.console, "a", encoding="utf-8") as file:
            file.write(f"{time.time():.3f} {text}\n")

    def copy_console(self):
        with self.process:
            for line in filter(str.strip, self.process.stdout):
                self.log(line.strip())
        self.log("the machine is off" if self.process.returncode else "the machine is reset")

    def has_logged(self, pattern, since):
        return any(when > since and re.search(pattern, text) for when, text in read_console(self.console))

    def is_on(self):
        return bool(self.reader) and self.reader.is_alive()

    def switch_on(self, *options):
        if not self.is_on():
            self.log("the machine is on")
            # The kernel shares the CPUs between sessions, so each guest gets its own.
            self.process = subprocess.Popen([*self.command, *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                            errors="replace", start_new_session=True)
            self.reader = threading.Thread(target=self.copy_console, daemon=True)
            self.reader.start()

    def switch_off(self):
        if self.is_on():
            self.process.kill()
            self.reader.join()

    def await_reset(self):
        until(lambda: not self.is_on(), f"the reset of {self.name}", PATIENCE)

    def await_shell(self):
        until(lambda: not self.is_on() or self.attempt(":")[0] == 0, f"the boot of {self.name}", PATIENCE)

    def control(self, command, **arguments):
        """Returns QEMU's answer to a command of QMP."""
        with socket.socket(socket.AF_UNIX) as monitor, monitor.makefile() as replies:
            until(lambda: monitor.connect_ex(self.monitor) == 0, f"QEMU; see {self.console}")
            for request in {"execute": "qmp_capabilities"}, {"execute": command, "arguments": arguments}:
                monitor.sendall(json.dumps(request).encode())
                reply = next(each for each in map(json.loads, replies) if each.keys() & {"return", "error"})
                if "error" in reply:
                    raise RuntimeError(reply)
            return reply["return"]

    def set_cable(self, network, is_plugged):
        self.control("set_link", name=network, up=is_plugged)

    def plug_disk(self, name, image, wwn):
        """Attaches a SCSI disk, also for later boots."""
        drive = {"driver": "file", "node-name": name, "filename": image, "locking": "off",
                 "cache": {"no-flush": True}}
        device = {"driver": "scsi-hd", "id": name, "drive": name, "wwn": wwn}
        self.control("blockdev-add", **drive)
        self.control("device_add", **device)
        self.command += ["-blockdev", json.dumps(drive), "-device", json.dumps(device)]

    def pull_disk(self, name):
        """Detaches a disk without warning, until the next boot."""
        self.control("device_del", id=name)

    def attempt(self, script, limit=PATIENCE):
        """Returns the exit status and the output. The status is None if the guest does not answer."""
        try:
            with connect(self.address, SHELL_PORT) as connection, connection.makefile(errors="replace") as replies:
                connection.settimeout(limit)
                connection.sendall(f"(set -e; eval {shlex.quote(script)}) </dev/null 2>&1; echo \" $?\"; exit\n".encode())
                output, _, status = replies.read().rpartition(" ")
                return int(status), output
        except (OSError, ValueError) as error:
            return None, str(error)

    def run(self, script):
        status, output = self.attempt(script)
        if status != 0:
            raise RuntimeError(f"'{script}' on {self.name} has the status {status}: {output}")
        return output

    def mount(self, share, path):
        self.run(f"mkdir -p {path}; mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 {share} {path}")
