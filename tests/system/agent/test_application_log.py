#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks that each line of a Generic Application reaches the log, or is counted as lost. The test has a /dev and a /run of its own:
test_application_log.py BUILD [TEST...]. Root."""

import os
import pty
import re
import signal
import socket
import subprocess

from commands import CommandTest
from files import read, write
from harness import BUILD, LIMIT, main, until
from namespaces import enter_namespaces
from service import reap_orphans

PREPARE = """for folder in /run /var/log /dev; do mount -t tmpfs none $folder; done
mknod -m 666 /dev/null c 1 3; mknod -m 666 /dev/urandom c 1 9
mkdir -p /dev/shm /dev/pts /run/systemd/journal /run/log/journal; mount -t devpts none /dev/pts; ln -s pts/ptmx /dev/ptmx"""
WAIT = "--wait", "--timeout", f"{LIMIT}s"
LINES = 15000  # more than the queue holds


def numbers(text):
    return [int(number) for number in re.findall(r"\bline (\d+)\.", text)]


def read_until(fd, end):
    data = b""
    while end.encode() not in data:
        data += os.read(fd, 1 << 16)
    return data.decode()


class ApplicationLog(CommandTest):
    def create(self, command, *properties):
        self.resource(self.group, "Generic Application", "CommandLine=" + command, "CurrentDirectory=" + self.service.folder, *properties)

    def log_to(self, file):
        """Restarts the service with another standard error."""
        self.service.end(signal.SIGTERM)
        usual, self.service.log = self.service.log, file
        self.service.start()
        self.service.log = usual

    def start_journald(self):
        os.symlink("/run/systemd/journal/dev-log", "/dev/log")
        self.addCleanup(os.unlink, "/dev/log")
        self.spawn_program("/lib/systemd/systemd-journald", stderr=subprocess.DEVNULL)
        until(lambda: subprocess.run(["logger", "--socket-errors=on", "ready"], stderr=subprocess.DEVNULL, check=False).returncode == 0)

    def journal(self):
        return subprocess.run(["journalctl", "-q", "-o", "cat", "-t", self.group], capture_output=True, text=True, check=False).stdout

    def test_journald(self):
        self.start_journald()
        self.create("seq -f 'line %g.' 3000", "WaitForExit=1")
        self.done("resource", "online", self.group, *WAIT)
        until(lambda: "line 3000." in self.journal())
        self.assertEqual(numbers(self.journal()), list(range(1, 3001)))

    def test_hung_log(self):
        """The job ends, and so does its stop."""
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as log:
            log.bind("/dev/log")
            self.addCleanup(os.unlink, "/dev/log")
            self.create("seq -f 'line %g.' 50000", "WaitForExit=1")
            self.done("resource", "online", self.group, *WAIT)
            self.done("resource", "offline", self.group, *WAIT)
            log.settimeout(LIMIT)
            got = []
            while not (lost := re.search(r": (\d+) lines of output lost", line := log.recv(2000).decode())):
                got += numbers(line)
        self.assertEqual(got, list(range(1, 50001 - int(lost[1]))))

    def test_log_daemon_with_a_stream(self):
        with socket.socket(socket.AF_UNIX) as log:
            log.bind("/dev/log")
            self.addCleanup(os.unlink, "/dev/log")
            log.listen()
            self.create(f"seq -f 'line %g.' {LINES}", "SuccessExitCodes=0")
            self.done("resource", "online", self.group)
            with log.accept()[0] as stream:
                self.assertEqual(numbers(read_until(stream.fileno(), f"line {LINES}.\0")), list(range(1, LINES + 1)))

    def test_output_of_the_service(self):
        self.create(f"seq -f 'line %g.' {LINES}", "SuccessExitCodes=0")
        for kind, (reader, writer) in (("pipe", os.pipe()), ("terminal", pty.openpty()),
                                       ("socket", [end.detach() for end in socket.socketpair()])):
            with self.subTest(kind):
                self.log_to(writer)
                self.done("resource", "online", self.group)
                self.assertEqual(numbers(read_until(reader, f"line {LINES}.")), list(range(1, LINES + 1)))
                self.log_to(self.service.log)
                self.done("resource", "offline", self.group, *WAIT)

    def test_file_of_pacemaker(self):
        folder = self.service.folder
        write(folder + "/pacemaker.log")
        subprocess.run([BUILD + "/agents/clusport/.attend", folder + "/pid", folder + "/end"], check=True,
                       env=os.environ | {"OCF_RESKEY_command_line": "echo line 1.", "PCMK_logfile": folder + "/pacemaker.log"})
        self.assertEqual(numbers(read(folder + "/pacemaker.log")), [1])
        self.assertRegex(read(folder + "/pacemaker.log"),
                         rf"^\w+ +\d+ [\d:]{{8}} {os.uname().nodename} application\[")

    def test_file_of_a_service_that_restarts(self):
        """The file is not opened for appending. The last line is long, comes from a child, and has no line end."""
        folder = self.service.folder
        os.mkfifo(folder + "/go")
        self.create("read x <go; seq -f 'line %g.' 100; touch printed; read x <go; (sleep 0.1; printf 'ü%.0s' $(seq 3000)) &",
                    "SuccessExitCodes=0")
        self.done("resource", "online", self.group, *WAIT)
        self.service.end(signal.SIGTERM)
        write(folder + "/go")
        until(lambda: os.path.exists(folder + "/printed"))
        self.service.log.close()
        self.service.log = open(self.service.log.name, "wb")
        self.service.start()
        write(folder + "/go")
        until(lambda: self.service.read_log().count("ü") == 3000)
        self.done("resource", "offline", self.group, *WAIT)
        self.service.restart(signal.SIGTERM)
        self.assertEqual(numbers(self.service.read_log()), list(range(1, 101)))


if __name__ == "__main__":
    enter_namespaces("--pid", "--fork", "--kill-child", "--mount-proc", "--net")
    subprocess.run(["sh", "-ec", PREPARE], check=True)
    reap_orphans()
    main()
