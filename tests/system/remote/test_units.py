#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The installed units below a real systemd: a keytab and the socket are all that is needed, and the sandbox lets it work."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import unittest

import machine
import realm
from case import GET_CLUSTER_NAME, status_of
from client import Client, Refused
from files import read
from harness import BUILD, LIMIT, main, need

need("/lib/systemd/systemd", "dbus-daemon")
machine.enter()
realm.enter()
KEYTAB = "/etc/clusport/remote.keytab"


class Units(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        """Installs the program and its units. Only this test sees that."""
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        for unit in "clusport-remote.service", "clusport-remote.socket", "clusport-remote-mapper.socket":
            machine.write_unit(unit, re.sub(r"ExecStart=\S+", "ExecStart=/usr/sbin/clusport-remote", read(f"{BUILD}/packaging/{unit}")))
        shutil.copy(f"{BUILD}/src/remote/clusport-remote", "/usr/sbin")
        shutil.copy(cls.realm.path("krb5.conf"), "/etc")
        for folder in "/etc/clusport", "/run/clusport":
            os.makedirs(folder, exist_ok=True)
        cls.node = realm.Node(cls.realm, BUILD)
        cls.node.socket = "/run/clusport/clusport.sock"
        cls.node.start_service()
        machine.write_unit("clusport-remote.service.d/test.conf",
                           f"[Service]\nUnsetEnvironment=KRB5_CONFIG\nStandardError=append:{cls.node.folder}/remote.log\n")
        cls.machine = machine.Machine()
        cls.machine.boot()
        cls.addClassCleanup(cls.machine.shut_down)
        os.chmod("/run/systemd/notify", 0o777)  # as the systemd of a machine has it

    def setUp(self):
        self.copy_keytab()
        self.addCleanup(machine.systemctl, "stop", "clusport-remote.socket", "clusport-remote-mapper.socket")

    def copy_keytab(self):
        """The file belongs to root alone, as the tools of Kerberos leave it."""
        subprocess.run(["install", "-m", "600", self.realm.keytab, KEYTAB], check=True)

    def log_in(self):
        client = Client(self.node)
        self.addCleanup(client.close)
        self.assertEqual(status_of(client.log_in().call(GET_CLUSTER_NAME)), 0)
        return client

    def test_keytab_and_socket_are_enough(self):
        self.machine.start("clusport-remote.socket")
        before = self.log_in()
        with socket.create_connection((self.node.address, 135), LIMIT) as mapper:
            mapper.sendall(bytes(16))
            self.assertEqual(mapper.recv(1), b"")

        pid = machine.systemctl("show", "--value", "--property=MainPID", "clusport-remote").stdout.strip()
        status = dict(re.findall(r"(\w+):\s*(\S*)", read(f"/proc/{pid}/status")))
        self.assertEqual([status[name] for name in ("Uid", "CapBnd", "NoNewPrivs", "Seccomp")], [str(realm.FORWARDER), "0" * 16, "1", "2"])

        self.copy_keytab()
        self.assertRaises(Refused, self.log_in)
        self.assertEqual(machine.systemctl("reload", "clusport-remote").returncode, 0)
        self.log_in()
        self.assertEqual(status_of(before.call(GET_CLUSTER_NAME)), 0)

    def test_ipv4_works_where_ipv6_sockets_exclude_it(self):
        setting = pathlib.Path("/proc/sys/net/ipv6/bindv6only")  # of the test's own network
        if not setting.exists():
            self.skipTest("this machine has no IPv6")
        setting.write_text("1")
        self.addCleanup(setting.write_text, "0")
        self.machine.start("clusport-remote.socket")
        self.log_in()
        self.assertTrue(realm.is_listening((self.node.address, 135)))

    def test_another_program_has_port_135(self):
        with socket.create_server(("0.0.0.0", 135)):
            self.machine.start("clusport-remote.socket")
            self.log_in()
        self.node.wait_for_log("mapper_unavailable .*another program has port 135")


if __name__ == "__main__":
    main()
