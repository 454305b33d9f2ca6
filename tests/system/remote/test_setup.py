#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Mistakes in keys, tickets, clocks, ports and options: the log and the client are told, and other clients go on."""

import contextlib
import fcntl
import os
import shutil
import signal
import socket
import struct
import subprocess

import realm
from case import RemoteTest
from client import CMRP, KERBEROS, NDR32, REQUEST, SPNEGO, pdu
from files import read
from harness import BUILD, LIMIT, SOURCE, main, until

realm.enter()


class Setup(RemoteTest):
    def assert_login_fails(self, node, cause, advice, **options):
        for kind in KERBEROS, SPNEGO:
            self.assertIn(advice, self.refusal(self.connect(node, kind=kind, **options).bind).text)
        node.wait_for_log(f"login_failed client=127.0.0.1 cause={cause} error=.*{advice}")

    def export_keys(self, keytab, *arguments):
        """Replaces the file, as an administrator does who copies a new one to the node."""
        new = keytab + ".new"
        self.realm.admin(f"ktadd -k {new} " + " ".join(arguments))
        os.chown(new, realm.FORWARDER, 0)
        os.rename(new, keytab)

    def test_keytab_is_missing_then_wrong_then_right(self):
        keytab = self.realm.path("late.keytab")
        node = self.add_remote("--keytab", keytab)
        node.wait_for_log("keytab_unusable .*No such file.*put the keys of MSServerClusterMgmtAPI/HOST there")
        for content, owner, message in (b"", 0, "Permission denied.*systemctl reload"), (b"text\n", realm.FORWARDER, "klist -k"):
            with open(keytab, "wb") as file:
                file.write(content)
            os.chown(keytab, owner, 0)
            os.chmod(keytab, 0o600)
            self.assertIn("no usable keytab", self.refusal(self.connect(node).bind).text)
            node.wait_for_log("keytab_unusable .*" + message)
        others = "host/node2", realm.SERVICE + "2/node2", realm.SERVICE[:-1] + "X/node2", realm.SERVICE
        self.realm.admin(*("addprinc -randkey " + name for name in others))
        self.export_keys(keytab, *others)
        node.remote.send_signal(signal.SIGHUP)
        node.wait_for_log("keytab_lacks_service")
        self.export_keys(keytab, "-norandkey", others[0], f"{realm.SERVICE}/{node.host}", others[1])
        node.remote.send_signal(signal.SIGHUP)
        self.assert_works(self.connect(node).log_in())
        self.assertEqual(node.log().count("keytab_lacks_service"), 1)

    def test_replaced_keytab(self):
        keytab = shutil.copy(self.realm.keytab, self.realm.path("replaced.keytab"))
        os.chown(keytab, realm.FORWARDER, 0)
        node = self.add_remote("--keytab", keytab, number=3)
        name = f"{realm.SERVICE}/{node.host}"
        before = self.connect(node).log_in()
        self.realm.admin("cpw -randkey " + name)
        self.assert_login_fails(node, "old_keytab", "export the key again", user="bob")
        self.export_keys(keytab, "-norandkey", name)
        self.assert_works(self.connect(node, user="bob").log_in())
        self.assert_login_fails(node, "old_ticket", "kinit")
        self.assert_works(before)

    def test_keytab_becomes_unusable(self):
        """The file is to blame, not the client."""
        keytab = shutil.copy(self.realm.keytab, self.realm.path("spoiled.keytab"))
        os.chown(keytab, realm.FORWARDER, 0)
        node = self.add_remote("--keytab", keytab)
        self.assert_works(self.connect(node).log_in())
        for content in b"", b"text\n":
            with open(keytab, "wb") as file:
                file.write(content)
            self.assertIn("no usable keytab", self.refusal(self.connect(node).bind).text)
        node.wait_for_log("keytab_unusable .*klist -k")

    def test_key_that_differs(self):
        name = f"{realm.SERVICE}/node4"
        self.realm.admin("delprinc -force " + name, "addprinc -randkey " + name)
        self.assert_login_fails(self.node, "wrong_key", "differs", host="node4")

    def test_wrong_name(self):
        self.realm.admin(f"addprinc -randkey {realm.SERVICE}/elsewhere")
        self.assert_login_fails(self.node, "unknown_service_name", "no key for the name", host="elsewhere")
        self.node.wait_for_log("login_failed .*MSServerClusterMgmtAPI/elsewhere@CLUSTER.TEST")

    def test_clocks_apart(self):
        """A cache says how far the client's clock is from the KDC's, and Kerberos adds that to the time."""
        path = self.realm.kinit("alice", "-S", f"{realm.SERVICE}/{self.node.host}", name="early").removeprefix("FILE:")
        with open(path, "r+b") as cache:
            self.assertEqual(cache.read(8), bytes.fromhex("0504000c00010008"))
            cache.write(struct.pack(">i", 3600))
        self.assert_login_fails(self.node, "clocks_apart", "synchronize", user="early")

    def test_ticket_ends(self):
        """A ticket is valid for as much longer as the clocks may differ."""
        node = self.add_remote(environment={"KRB5_CONFIG": self.realm.write("strict.conf", self.realm.configuration("clockskew = 2"))})
        self.realm.kinit("alice", "-l", "3s", "-S", f"{realm.SERVICE}/{node.host}", name="short")
        token = self.connect(node, user="short").first_token()
        c = self.connect(node, user="short").log_in()
        self.assert_works(c)
        self.assert_closed(c)
        node.wait_for_log("ticket_ended .*alice@CLUSTER.TEST")

        def is_refused_as_expired():
            with contextlib.closing(self.connect(node)) as late:
                return "expired" in self.refusal(late.bind, token).text

        until(is_refused_as_expired, "the end of the ticket")
        node.wait_for_log("cause=ticket_expired")

    def test_ports_that_are_taken(self):
        with socket.create_server(("127.0.0.2", realm.PORT)):
            with self.assertRaisesRegex(RuntimeError, "port_unavailable port=12588 .*already in use.*--port"):
                self.add_remote()
        with socket.create_server(("127.0.0.2", 135)):
            node = self.add_remote()
        node.wait_for_log("mapper_unavailable port=135 .*already in use")
        self.assert_works(self.connect(node).log_in())

    def mapped_endpoint(self, node, port):
        """Returns the address and the port that the endpoint mapper names."""
        floors = b"\x0d" + CMRP[:18], b"\x0d" + NDR32[:18], b"\x0b", b"\x07"
        tower = b"\4\0" + b"".join(struct.pack("<H", len(left)) + left + bytes(2) for left in floors)
        c = self.connect(node, port=port)
        c.send(pdu(REQUEST, struct.pack("<IHH4I", 0, 0, 3, 0, 1, len(tower), len(tower)) + tower + bytes(-len(tower) % 4 + 20) + b"\1\0\0\0"))
        named, address = struct.unpack_from(">H5x4s", c.answer(), 112)
        return socket.inet_ntoa(address), named

    def test_all_addresses_and_other_ports(self):
        node = self.add_node(2)
        node.remote = node.spawn("remote.log", [node.program, "--keytab", self.realm.keytab, "--port", "7001", "--mapper-port", "7002",
                                                "--socket", node.socket])
        node.wait_for_log("ready version=.* port=7001 ")
        self.assertIn("runs_as_root", node.log())
        self.assertEqual(self.mapped_endpoint(node, 7002), ("127.0.0.2", 7001))
        for node.address in "127.0.0.3", *(["::1"] if os.path.exists("/proc/net/if_inet6") else []):
            self.refusal(self.connect(node, port=7001, source=node.address).bind, b"no token")
            self.assertIn(f"login_failed client={node.address} ", node.log())
        process = node.remote
        node.stop_remote(signal.SIGINT)
        self.assertEqual((process.returncode, node.log().splitlines()[-1]), (0, "stopping signal=2"))
        node = self.add_remote("--mapper-port", "0", number=3)
        self.assertEqual(subprocess.run(["ss", "-Hltn", "src", node.address], capture_output=True, text=True, check=True).stdout.count("\n"), 1)
        self.assertNotRegex(node.log(), "runs_as_root|mapper")

    def test_sockets_from_systemd(self):
        def start(names, *sockets):
            environment = f"LISTEN_PID=$$ LISTEN_FDS={len(sockets)} LISTEN_FDNAMES={names}"
            copies = [fcntl.fcntl(s, fcntl.F_DUPFD, 10) for s in sockets]
            moves = " ".join(f"{3 + i}<&{copy}" for i, copy in enumerate(copies))
            node.remote = node.spawn("remote.log", ["bash", "-c", f'{environment} exec "$@" {moves}', "bash", node.program,
                                                    "--keytab", self.realm.keytab, "--socket", node.socket], pass_fds=copies)
            for copy in copies:
                os.close(copy)
            return node.remote

        node = self.add_node(2)
        mapper, first, second = (self.enterContext(socket.create_server((node.address, port))) for port in (7003, 7004, 7005))
        for names, *sockets in ("mapper", mapper), ("a:b:c", first, self.enterContext(socket.socket()), second):
            self.assertEqual(start(names, *sockets).wait(LIMIT), 1)
        self.assertEqual(node.log().count("systemd must pass listening TCP sockets"), 2)
        start("mapper:a:b", mapper, first, second)
        self.assertEqual(self.mapped_endpoint(node, 7003), (node.address, 7004))
        self.connect(node, port=7005).bind()
        self.assertNotIn("mapper_unavailable", node.log())

    def test_a_program_says_why_it_has_no_ticket(self):
        def configuration(old, new):
            return {"KRB5_CONFIG": self.realm.write("changed.conf", self.realm.configuration().replace(old, new))}

        def assert_said(text, name=self.node.host, **environment):
            result = subprocess.run([f"{BUILD}/src/cli/clusport", "--cluster", name, "status"], capture_output=True, text=True,
                                    timeout=LIMIT, env={**common, **environment})
            self.assertRegex(result.stderr, text)

        common = dict(os.environ, CLUSPORT_KERBEROS_MODULE=f"{BUILD}/src/kerberos/clusport-kerberos.so",
                      CLUSPORT_SOCKET="/nonexistent", CLUSPORT_CLUSTERS_FILE=self.realm.write("clusters", "locked node1\nunknown node1\n"),
                      KRB5CCNAME=self.realm.kinit("alice", name="fresh"), KRB5_CLIENT_KTNAME="")
        assert_said("you have no Kerberos ticket; get one", KRB5CCNAME="MEMORY:".ljust(511, "x"))
        assert_said(r"MEMORY:x+\.\.\. is too long \(error 5\)", KRB5CCNAME="MEMORY:".ljust(512, "x"))
        assert_said("keytab MEMORY:none of KRB5_CLIENT_KTNAME gives none", KRB5CCNAME="MEMORY:x", KRB5_CLIENT_KTNAME="MEMORY:none")
        assert_said(f"does not know the service {realm.SERVICE}/unknown;", "unknown", KRB5_CLIENT_KTNAME="MEMORY:none")
        assert_said(r"no KDC answers .*\(error 1722\)", **configuration("kdc = 127.0.0.1", ""))
        assert_said(r"\(error 5\)", **configuration(f".{realm.DOMAIN} = {realm.REALM}", f".{realm.DOMAIN} = OTHER.TEST"))
        self.realm.admin(f"addprinc -randkey -expire yesterday {realm.SERVICE}/locked")
        assert_said(f"there is no Kerberos ticket for {realm.SERVICE}/locked: .*expired", "locked")

    def test_options(self):
        def run(*arguments):
            result = subprocess.run([self.node.program, *arguments], capture_output=True, text=True, timeout=LIMIT)
            return result.returncode, result.stdout + result.stderr

        version = read(f"{SOURCE}/VERSION").strip()
        for arguments, status, text in ((["--help"], 0, "any program as root"), (["--version"], 0, f"clusport-remote {version}"),
                                        (["--port", "70000"], 2, "from 1 to 65535"), (["--login-timeout", "-1"], 2, "must be a number"),
                                        (["--log-level", "loud"], 2, "must be error"), (["--sign"], 2, "--help"), (["start"], 2, "unexpected"),
                                        (["--socket", "x" * 200], 2, "at most 107"), (["--address", "node1"], 1, "must be an IP address")):
            code, said = run(*arguments)
            self.assertEqual((code, text in said), (status, True), arguments)
        limits = {"--port": "0 1 65535 65536", "--mapper-port": "+0 0 65535 65536", "--login-timeout": "0 1 600 601",
                  "--socket": " ".join("x" * length for length in (109, 1, 107, 108)), "--log-level": "Loud error debug 1"}
        for option, values in limits.items():
            below, least, most, above = values.split()
            self.assertEqual([run(*arguments, "-h")[0] for arguments in ((option, least, option, most), (option, below), (option, above))], [0, 2, 2])
        self.assertEqual(run("--port", "1x", "-h")[0], 2)


if __name__ == "__main__":
    main()
