# SPDX-License-Identifier: MIT
"""Guests with udev and pluggable disks: one with the embedded engine, or two with Pacemaker."""

import concurrent.futures
import contextlib
import json
import socketserver
import threading
import zlib

import disks
from files import shell, write
from guests import HOST, Guest, wait
from harness import BUILD

SHARES = {"today": disks.PACKAGES, "released": disks.OLD_PACKAGES, "examples": f"{BUILD}/examples",
          "modules": f"{disks.BASE}/kernel/lib/modules"}


class PowerSwitch(socketserver.TCPServer):
    """Serves guest/fence_host, and lists the nodes that it has fenced."""
    allow_reuse_address = True

    def __init__(self, guests):
        super().__init__((HOST, 2002), None)
        self.guests = {guest.name: guest for guest in guests}
        self.fenced = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        with request.makefile() as lines:
            name = lines.readline().strip()
        self.guests[name].switch_off()
        self.fenced.append(name)
        request.sendall(b"off\n")


def ask(guest, question):
    return json.loads(guest.run(f"clusport {question} --format json"))


def boot(guest):
    guest.switch_on()
    guest.await_shell()
    guest.mount("modules", "/lib/modules")
    guest.run("udevadm trigger --subsystem-match block")  # All devices would take too long.


def await_health(guest):
    """Repeats the check, which gives up if the service restarts during a slow boot."""
    script = "clusport wait --for service --timeout 5m; clusport check --wait --timeout 5m"
    wait(lambda: guest.attempt(script)[0] == 0, f"a good check on {guest.name}")


class StorageSite(contextlib.ExitStack):
    def __init__(self, name, nodes):
        super().__init__()
        self.folder = disks.evidence_folder(name)
        self.scratch = self.enter_context(disks.scratch_folder())
        self.guests = [Guest(node, self.folder, self.scratch, SHARES) for node in nodes]
        self.power_switch = self.enter_context(PowerSwitch(self.guests))
        self.callback(self.power_switch.shutdown)
        for guest in self.guests:
            self.callback(guest.switch_off)
        self.callback(self.keep_last_words)

    def on_each_guest(self, function):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(function, self.guests))

    def start(self, version):
        """The version is "today" or "released"."""
        nodes = [guest.name for guest in self.guests]
        packages = shell(f"ls '{SHARES[version]}'/{disks.NODE_PACKAGES}").splitlines()
        disks.make_disks(self.scratch, nodes, "pair" if len(nodes) > 1 else "single", packages)
        self.on_each_guest(boot)
        self.on_each_guest(await_health)

    def keep_last_words(self):
        for guest in filter(Guest.is_on, self.guests):
            _, state = guest.attempt("set +e; clusport status; clusport history; findmnt; lsblk -f")
            write(f"{self.folder}/{guest.name}.last", state)

    def image(self, name):
        return f"{self.scratch}/{name}.disk"

    def add_disk(self, name, paths=1):
        """Plugs a disk into all guests, and returns udev's link to it. It is empty unless its
        image exists. QEMU names its paths NAME0, NAME1 and so on."""
        disks.run("truncate", "--size", "320M", self.image(name))  # XFS needs 300 MB.
        wwn = 0x5000000000000000 + zlib.crc32(name.encode())
        link = f"/dev/disk/by-id/wwn-{wwn:#x}"
        for guest in self.guests:
            for path in range(paths):
                guest.plug_disk(f"{name}{path}", self.image(name), wwn)
            wait(lambda: guest.run("lsblk -So WWN").count(f"{wwn:#x}") == paths, f"the disk {name}")
            guest.run("udevadm settle")
        return link
