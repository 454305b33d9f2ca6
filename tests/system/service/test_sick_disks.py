#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The machine's own service on a disk that is full, frozen, dead, or loses its power:
test_sick_disks.py BUILD. Root."""

import fcntl
import glob
import json
import os
import signal
import sqlite3
import struct
import subprocess
import sys
import time
import uuid
from datetime import datetime

from commands import CliTest
from files import read, shell, write, write_script
from harness import CLUSPORTD, LIMIT, main, need, until
from namespaces import enter_namespaces
from service import reap_orphans

DISK = "/var/lib"  # only this test's mount namespace has its disk there
OWN_STATE, OWN_SOCKET = f"{DISK}/clusport", "/run/clusport/clusport.sock"
BOOT_ID = "/proc/sys/kernel/random/boot_id"
FREEZE, THAW, SHUT_DOWN = 0xC0045877, 0xC0045878, 0x8004587D
DROP_UNSYNCED = 2
MEBIBYTE = 1 << 20
# The daemon inherits the output of its agent. It writes a mebibyte for each line that it reads.
CHATTY = """cd "${0%/*}"
case $1 in
Online)
    while read -r _; do yes chatter | head -c 1M || exit; echo >>written; done <>go &
    echo $! >pid ;;
Offline | Terminate) kill "$(cat pid)" ;;
*) kill -0 "$(cat pid)" ;;
esac"""
# Python's own second watch would wait for the disk, because it reads the names.
TWO_PORTS = """import clusport, ctypes, os, threading
from clusport import _api, _watch
cluster = clusport.Cluster()
first = cluster.watch("port.*")
print(first.next().kind, flush=True)
input()
threading.Thread(target=cluster.set_value, args=("Key", "value", 1)).start()
first.next(1)
options = _api.Options(size=ctypes.sizeof(_api.Options))
_watch.create_port(cluster._handle, [(b"port.*", None, 0)], options, "")
print(first.next(4), flush=True)
os._exit(0)"""


def processes(*pattern: str) -> list[int]:
    """Leaves out zombies."""
    found = subprocess.run(["pgrep", "--runstates", "DRS", *pattern], capture_output=True)
    return [int(pid) for pid in found.stdout.split()]


def limiters() -> list[int]:
    return processes("-x", "limit-output")


def applications() -> list[int]:
    return processes("-xf", "sleep 9001")


class Machine(CliTest):
    """Each test has a boot, a small /run, and a disk for the state."""

    def setUp(self) -> None:
        self.service = self.new_service()
        self.service.state = OWN_STATE
        self.folder = self.service.folder
        self.image = f"{self.folder}/ext4.img"
        shell(f"mkfs.ext4 -q -b 4096 {self.image} 64M")
        self.mount_disk(self.image)
        self.power_on()
        self.addCleanup(self.power_off)

    def mount_disk(self, image: str) -> None:
        if subprocess.run(["mount", "-o", "loop", image, DISK]).returncode != 0:
            self.skipTest(f"{image} cannot be mounted here")
        self.addCleanup(shell, f"umount --lazy {DISK}")

    def power_on(self) -> None:
        boot_id = write(f"{self.folder}/boot_id", f"{uuid.uuid4()}\n")
        shell(f"mount --bind {boot_id} {BOOT_ID}; mount -t tmpfs -o mode=755,size=8M run /run")

    def power_off(self) -> None:
        self.service.kill()
        for pid in processes("-f", r"\.attend|^sleep 9001|/chatty"):
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        until(lambda: not applications() and not limiters())
        shell(f"umount --lazy /run {BOOT_ID}")

    def control_disk(self, request: int, flags: int = 0) -> None:
        backing = shell(f"losetup -nO BACK-FILE $(findmnt -no SOURCE {DISK} | tail -n 1)")
        self.assertEqual(os.path.dirname(backing), self.folder)
        fd = os.open(DISK, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, request, struct.pack("I", flags))
        finally:
            os.close(fd)

    def run_resource(self, kind: str, *properties: str) -> None:
        self.done("group", "create", "shop")
        self.done("resource", "create", "app", "--group", "shop", "--type", kind, *properties)
        self.done("group", "online", "shop", "--wait")

    def run_application(self, *properties: str) -> list[int]:
        self.run_resource("Generic Application", "CommandLine=sleep 9001", *properties)
        return until(applications)

    def agents_directory(self) -> str:
        """Returns HA_RSCTMP of the agent that has started the application."""
        parent = int(shell(f"ps -o ppid= {until(applications)[0]}"))
        variables = read(f"/proc/{parent}/environ").split("\0")
        return dict(each.split("=", 1) for each in variables if each)["HA_RSCTMP"]

    def restart_and_expect(self, application: list[int]) -> None:
        self.service.restart(signal.SIGTERM)
        until(lambda: self.show("app")["watched"])
        self.assertEqual(applications(), application)


class AgentsDirectory(Machine):
    def test_applications_start_after_a_boot_on_a_full_disk(self) -> None:
        self.service.start()
        self.run_application()
        self.service.stop()
        self.power_off()
        shell(f"""cd {DISK}; rm -r clusport.agents; for size in 1M 4k; do
            dd if=/dev/zero of=filler bs=$size oflag=append conv=notrunc || sync -f .; done""")
        self.power_on()
        self.service.start()
        self.await_state("online", "app")
        application = until(applications)
        os.unlink(f"{DISK}/filler")
        self.restart_and_expect(application)
        link, = glob.glob(f"{self.service.state}.agents/*")
        self.assertEqual(os.readlink(link), self.agents_directory())
        self.assertIn("kill", shell(f"{CLUSPORTD} --state {self.service.state} --what-runs"))

    def test_checks_go_on_while_the_disk_is_frozen(self) -> None:
        """No other test has the default socket: the history checker tells journals apart by it."""
        self.service.state = f"{DISK}/another"
        self.service.socket = os.environ["CLUSPORT_SOCKET"] = OWN_SOCKET
        checks = write(f"{self.folder}/checks")
        self.service.start()
        application = self.run_application(f"CheckCommand=echo >>{checks}")
        self.done("resource", "set", "app", "--common", "LooksAlivePollInterval=100")
        self.control_disk(FREEZE)
        self.addCleanup(self.control_disk, THAW)
        write(checks)
        until(lambda: len(read(checks)) >= 5, "five checks")
        self.assertEqual(applications(), application)

    def test_running_resources_keep_their_directory_until_the_next_boot(self) -> None:
        """Without a tmpfs in /run, the service has it where release 1.5.0 had it."""
        shell("mount -t ramfs run /run")
        self.service.start()
        application = self.run_application()
        shell("umount --lazy /run")
        self.restart_and_expect(application)
        self.do("group offline shop --wait", "group online shop --wait")
        self.assertEqual(os.path.dirname(self.agents_directory()), f"{self.service.state}.agents")
        self.power_off()
        self.power_on()
        self.service.start()
        self.await_state("online", "app")
        self.assertEqual(os.path.dirname(self.agents_directory()), "/run/clusport-agents")
        until(lambda: len(glob.glob(f"{self.service.state}.agents/*")) == 1)

    def test_a_private_service_keeps_it_beside_its_state(self) -> None:
        self.service.state = f"{DISK}/private"
        self.expect_directory_on_disk()

    def test_the_command_of_a_container_keeps_it_on_its_volume(self) -> None:
        self.service.prefix = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]
        self.expect_directory_on_disk()

    def test_a_container_on_the_network_of_its_host_keeps_it_on_its_volume(self) -> None:
        """Its addresses outlive it, so their notes have to as well."""
        shell("mount -t tmpfs core /proc/sys/net/core")
        self.addCleanup(shell, "umount /proc/sys/net/core")
        write("/proc/sys/net/core/netdev_max_backlog")
        self.expect_directory_on_disk()

    def expect_directory_on_disk(self) -> None:
        self.service.start()
        self.run_application()
        self.assertEqual(os.path.dirname(self.agents_directory()), f"{self.service.state}.agents")
        self.assertEqual(limiters(), [])


class ChattyDaemon(Machine):
    def setUp(self) -> None:
        super().setUp()
        os.mkfifo(f"{self.folder}/go")
        self.service.start()
        script = write_script(f"{self.folder}/chatty", CHATTY)
        self.run_resource("Generic Script", f"ScriptFilepath={script}")

    def chatter(self) -> None:
        """Lets the daemon write more than /run holds."""
        output, = glob.glob("/run/clusport-agents/*/agent-output/*-start")
        for _ in range(10):
            written = write(f"{self.folder}/written")
            write(f"{self.folder}/go", "\n")
            until(lambda: read(written), "the daemon's output")
            until(lambda: os.stat(output).st_blocks * 512 <= MEBIBYTE, "freed space")

    def test_the_end_of_its_output_stays_whole(self) -> None:
        self.service.stop()
        self.chatter()
        output, = glob.glob("/run/clusport-agents/*/agent-output/*-start")
        self.assertEqual(read(output)[-MEBIBYTE // 4:].count("chatter\n"), MEBIBYTE // 32)

    def test_its_output_is_limited_without_the_service(self) -> None:
        self.service.kill()
        self.chatter()
        os.kill(int(read(f"{self.folder}/pid")), signal.SIGKILL)
        until(lambda: not limiters(), "the limiter's exit")

    def test_the_next_service_replaces_the_limiter(self) -> None:
        former = limiters()
        self.service.restart(signal.SIGTERM)
        until(lambda: len(limiters()) == 1 and limiters() != former)
        self.service.stop()
        self.chatter()

    def test_a_killed_limiter_is_replaced(self) -> None:
        former, = limiters()
        until(lambda: int(shell(f"ps -o etimes= {former}")) >= 2, "a limiter that has come up")
        os.kill(former, signal.SIGKILL)
        until(lambda: limiters() not in ([], [former]))
        self.service.stop()
        self.chatter()


class Journal(Machine):
    def expect_failed_disk(self, words: str) -> None:
        problem, = self.json("status")["problems"]
        self.assertEqual((problem["kind"], problem["severity"]), ("journal-write", "critical"))
        self.assertIn(words, json.dumps(problem))

    def test_an_idle_service_reports_a_disk_that_has_become_read_only(self) -> None:
        self.service.start()
        self.assertEqual(self.json("status")["problems"], [])
        shell(f"mount -o remount,errors=remount-ro,abort {DISK}")
        self.expect_failed_disk("read-only")

    def test_an_idle_service_reports_a_file_system_that_has_shut_down(self) -> None:
        image = f"{self.folder}/xfs.img"
        shell(f"truncate -s 300M {image}; mkfs.xfs -q {image}")
        self.mount_disk(image)
        self.service.start()
        self.control_disk(SHUT_DOWN, DROP_UNSYNCED)
        self.expect_failed_disk("cannot be written")

    def test_ports_are_stale_while_a_change_waits_for_a_frozen_disk(self) -> None:
        self.service.start()
        application, = self.run_application()
        self.done("resource", "set", "app", "--common", "RestartAction=0")
        self.forward(f"{self.folder}/forwarded", self.service)
        hook = "--filter", "resource.state,port.*", "--exec", "echo $CLUSPORT_KIND $CLUSPORT_NEW"
        watches = [self.spawn("--socket", socket, "watch", *hook)
                   for socket in (self.service.socket, f"{self.folder}/forwarded")]

        def expect(line: str) -> None:
            self.assertEqual([watch.stdout.readline().strip() for watch in watches], 2 * [line])
        expect("port.current")
        self.control_disk(FREEZE)
        try:
            os.kill(application, signal.SIGKILL)
            expect("port.stale journal-stalled")
        finally:
            self.control_disk(THAW)
        expect("resource.state Failed")
        expect("port.current")

    def test_a_short_stall_makes_no_port_stale_when_another_is_created(self) -> None:
        self.service.start()
        program = self.spawn_program(sys.executable, "-c", TWO_PORTS, stdin=subprocess.PIPE)
        self.assertEqual(program.stdout.readline(), "port.current\n")
        self.control_disk(FREEZE)
        self.addCleanup(self.control_disk, THAW)
        self.assertEqual(program.communicate("\n", LIMIT), ("None\n", ""))

    def test_a_recovery_survives_a_power_cut(self) -> None:
        self.service.start()
        self.done("group", "create", "shop")
        self.service.stop()
        with sqlite3.connect(f"{self.service.state}/clusport.db") as journal:
            journal.execute("UPDATE meta SET value = value + 1 WHERE key = 'history'")
        journal.close()
        shell(f"sync -f {DISK}; {CLUSPORTD} --state {self.service.state} --recover")
        self.control_disk(SHUT_DOWN, DROP_UNSYNCED)
        self.power_off()
        shell(f"umount {DISK}; mount -o loop {self.image} {DISK}")
        self.power_on()
        self.service.start()
        self.done("group", "show", "shop")
        self.assertEqual(len(glob.glob(f"{self.service.state}/damaged-*.db")), 1)

    def test_a_gap_begins_when_the_machine_was_last_watched(self) -> None:
        """The service would write this record only after a minute."""
        self.service.start()
        self.done("group", "create", "shop")
        began_ms = int(time.time() * 1000) + 100
        watched_ms = began_ms + 6000  # the service allows this long for noticing a failure
        record = json.dumps({"boot_ms": 0, "serial": 1, "run": 1, "next_ms": 0, "earlier": 0,
                             "alive_ms": watched_ms, "revision": self.revision(), "facts": []})
        self.power_off()
        checksum = 0xcbf29ce484222325
        for byte in record.encode():
            checksum = (checksum ^ byte) * 0x100000001b3 % (1 << 64)
        write(f"{self.service.state}/node-record", f"{checksum:016x}{record}".ljust(4096, "\0") * 2)
        until(lambda: time.time() * 1000 > watched_ms + 100, "the time of the record")
        self.power_on()
        self.service.start()
        gap, = self.json("history")["gaps"]
        self.assertEqual(gap["reason"], "no-service")
        began = datetime.strptime(gap["began"], "%Y-%m-%dT%H:%M:%S.%f%z")
        self.assertEqual(round(began.timestamp() * 1000), began_ms)


if __name__ == "__main__":
    need("mkfs.ext4", "mkfs.xfs")
    enter_namespaces("--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "--net")
    reap_orphans()
    main()
