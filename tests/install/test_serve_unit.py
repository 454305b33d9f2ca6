#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The unit clusport-serve works in its sandbox, with TLS and passwords as its manual page sets them
up: tests/install/test_serve_unit.py BUILD
Only a system's own systemd has dynamic users, so this needs `test_servers.py --prepare`."""

import json
import os
import re
import unittest

import debian_machine
from files import read, shell, write_script
from harness import LIMIT, SOURCE, main, need, skip, until
from namespaces import enter_namespaces

KEYS = "/etc/clusport-serve"
CURL = "curl --silent --show-error --fail --cacert /root/server.crt"
URL = "https://localhost:12587"


def commands_of_manual() -> str:
    manual = read(f"{SOURCE}/docs/man/clusport-serve.1.md")
    commands, = re.findall(r"^groupadd .*?(?=^```)", manual, re.S | re.M)
    return str(commands)


class ServeUnit(unittest.TestCase):
    def setUp(self) -> None:
        self.machine = debian_machine.DebianMachine()
        self.addCleanup(self.machine.close)
        self.make_certificate()
        # The machine has no htpasswd, which would also ask for the password.
        line = shell("htpasswd -nbB prometheus secret").strip()
        write_script(f"{self.machine.root}/usr/local/bin/htpasswd", f"echo '{line}' >\"$2\"")
        self.machine.boot()
        self.done("systemctl start clusportd; clusport group create shop")
        self.done("cd /root\n" + commands_of_manual())

    def make_certificate(self) -> None:
        shell(f"cd {self.machine.root}/root; openssl req -x509 -newkey ec -nodes "
              "-pkeyopt ec_paramgen_curve:P-256 -subj /CN=localhost "
              "-addext subjectAltName=DNS:localhost -keyout server.key -out server.crt 2>&1")

    def journal(self) -> str:
        return str(self.machine.run("journalctl --unit clusport-serve").stdout)

    def done(self, script: str) -> str:
        result = self.machine.run(script)
        self.assertEqual(result.returncode, 0, f"{script}\n{result.stdout}")
        return str(result.stdout)

    def get(self, path: str) -> str:
        """Waits until the server answers."""
        command = f"{CURL} --user prometheus:secret {URL}{path}"
        until(lambda: self.machine.run(command).returncode == 0,
              lambda: self.machine.run(command).stdout + self.journal())
        return self.done(command)

    def main_pid(self) -> str:
        return self.done("systemctl show --value --property=MainPID clusport-serve").strip()

    def test_key_that_only_its_group_can_read(self) -> None:
        self.assertEqual(self.done(f"stat --format '%a %U %G' {KEYS}/server.key"),
                         "640 root clusport-keys\n")
        groups = json.loads(self.get("/status"))["groups"]
        self.assertIn("shop", [group["name"] for group in groups])
        self.assertIn('group="shop"', self.get("/metrics"))
        self.assertIn("<html", self.get("/"))
        self.assertIn("401", self.machine.run(f"{CURL} {URL}/status").stdout)
        self.done(f"{CURL} --user prometheus:secret --no-buffer --max-time {LIMIT} "
                  f"'{URL}/api/v1/events?since=0' | grep --quiet shop")

        pid = self.main_pid()
        status = dict(re.findall(r"(\w+):\s*(\S*)", self.done(f"cat /proc/{pid}/status")))
        self.assertNotEqual(status["Uid"], "0")
        self.assertEqual([status[name] for name in ("CapBnd", "NoNewPrivs", "Seccomp")],
                         ["0" * 16, "1", "2"])
        self.assertRegex(self.done(f"readlink /proc/{pid}/exe"), "/clusport/clusport-serve$")

        self.make_certificate()  # From now on curl trusts only the new one.
        self.done(f"cd /root; install -m 640 server.crt server.key {KEYS}")
        self.done("systemctl restart clusportd")
        self.assertIn("shop", self.get("/status"))
        self.assertEqual(self.main_pid(), pid)

        self.done("systemctl stop clusport-serve")
        self.assertEqual(self.done("systemctl show --property=Result clusport-serve"),
                         "Result=success\n")
        self.done(f"chgrp root {KEYS}/server.key; systemctl start clusport-serve")
        until(lambda: re.search("server.key.*Permission denied", self.journal()), self.journal)


if __name__ == "__main__":
    need("openssl", "htpasswd")
    if not os.path.exists(debian_machine.PREPARED):
        skip("this test needs the system that `tests/install/test_servers.py --prepare` makes")
    debian_machine.own_cgroup()
    enter_namespaces("--mount")
    main()
