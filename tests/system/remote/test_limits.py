#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Strangers, clients that misbehave, a directory that hangs, and many connections. CLUSPORT_LONG_RUN=1 makes these 10,000,
and waits until a client that does not read is given up."""

import contextlib
import ctypes
import json
import os
import random
import resource
import select
import socket
import struct
import subprocess

import realm
from case import ADMITTED, FOLLOW_JOURNAL, GET_CLUSTER_NAME, READ_JOURNAL, RemoteTest, create_group, descriptors, read_fragment
from client import BIND, UNAVAILABLE
from harness import main, until

realm.enter()
IS_LONG = bool(os.environ.get("CLUSPORT_LONG_RUN"))
MAX_FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (MAX_FILES, MAX_FILES))
FEW_FILES = "prlimit", "--nofile=104"  # leaves room for 20 connections, of which 10 may be strangers


def resident_kib(process):
    with open(f"/proc/{process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS"))


class Limits(RemoteTest):
    def test_half_a_message(self):
        node = self.add_remote("--login-timeout", "2")
        before = descriptors(node)
        silent, half, unfinished, mapped = self.connect(node), self.connect(node), self.connect(node), self.connect(node, port=135)
        admitted, refused, closing = self.connect(node).log_in(), self.connect(node, user="carol", is_own=False).log_in(), self.connect(node)
        self.refusal(closing.bind, b"no token")
        half.send(half.leg(BIND, half.first_token())[:100])
        unfinished.bind()
        for c in silent, half, unfinished, mapped, refused:
            self.assert_closed(c)
        until(lambda: descriptors(node) == before + 2, "the end of all strangers")
        self.assert_works(admitted)
        self.assertEqual(node.log().count("login_timed_out client=127.0.0.1 seconds=2"), 3)

        request = self.admin.request(GET_CLUSTER_NAME)
        self.admin.send(request[:30])
        self.assert_works(self.connect().log_in())
        self.admin.send(request[30:])
        self.admin.answer()

    def test_megabyte_of_garbage(self):
        garbage = random.Random(1).randbytes(1 << 20)
        for c in self.connect(), self.connect(port=135), self.connect().log_in():
            with contextlib.suppress(ConnectionError):
                c.send(garbage)
            self.assert_closed(c)
        self.assertEqual(self.node.log().count("not DCE/RPC"), 3)

    def test_big_endian_client(self):
        c = self.connect()
        c.send(struct.pack(">BBBBIHHI", 5, 0, BIND, 3, 0, 16, 0, 1))
        self.refusal(c.receive)
        self.node.wait_for_log("little-endian")

    def test_strangers_cannot_fill_the_log(self):
        node = self.add_remote()
        for _ in range(100):
            c = self.connect(node)
            self.refusal(c.bind, b"no token")
            c.close()
        self.assertEqual(node.log().count("cause=bad_token"), 30)
        self.assertEqual(node.log().count("log_limited event=login_failed"), 1)
        self.realm.admin(f"addprinc -randkey {realm.SERVICE}/elsewhere")
        self.refusal(self.connect(node, host="elsewhere").bind)
        self.assertIn("cause=unknown_service_name", node.log())

    def test_flood_displaces_only_its_own_connections(self):
        node = self.add_remote("--login-timeout", "600", prefix=FEW_FILES)
        slow = self.connect(node, source="127.0.0.9")
        last_leg = slow.bind()
        flood = [self.connect(node, source="127.0.0.66") for _ in range(100)]
        for c in flood[:-9]:
            self.assert_closed(c)
        node.wait_for_log("too_many_logins dropped=127.0.0.66 limit=10")
        self.assertEqual(select.select([c.socket for c in flood[-9:]], [], [], 0)[0], [])
        slow.send(last_leg)
        self.assert_works(slow.finish_login())
        self.assert_works(self.connect(node, source="127.0.0.66").log_in())

    def test_last_connection_can_still_read_the_keytab(self):
        node = self.add_remote(prefix=FEW_FILES)
        clients = [self.connect(node).log_in() for _ in range(20)]
        self.assert_closed(self.connect(node))
        node.wait_for_log("too_many_connections .*limit=20 .*LimitNOFILE")
        clients.pop().close()

        def finds_room():
            with contextlib.suppress(EOFError, ConnectionError):
                return self.connect(node).log_in()

        for c in until(finds_room, "room for a connection"), *clients:
            self.assert_works(c)
        self.assertNotIn("keytab", node.log())

    def test_client_that_stops_reading(self):
        """It asks for far more than the sockets hold. clusport-remote stops reading it, and loses nothing."""
        for i in range(20):
            create_group(self.admin, f"{i} " + "long" * 50)
        c = self.connect(most=65528).log_in()
        whole_journal = READ_JOURNAL, struct.pack("<qI", 1, 1 << 20), 1
        expected = c.call(*whole_journal)
        padded = READ_JOURNAL, whole_journal[1] + bytes(20000), 1
        count = 0
        while select.select([], [c.socket], [], 5 if IS_LONG else 0.5)[1]:
            c.send(c.request(*padded))
            count += 1
            self.assertLess(count * len(expected), 64 << 20, "clusport-remote buffers without a limit")
        self.assert_works(self.admin)
        if IS_LONG:
            self.node.wait_for_log("client_lost .*stopped reading", limit=200)
            return
        for _ in range(count):
            self.assertEqual(c.answer()[:len(expected)], expected)

    def test_service_that_stops_reading(self):
        node, service = self.add_scripted_service()
        c = self.connect(node, most=65528)
        end, _, _ = self.accept_login(service, c)
        end.sendall(ADMITTED)
        c.finish_login().socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 18)
        count = 0
        while select.select([], [c.socket], [], 0.2)[1]:
            c.send(c.request(GET_CLUSTER_NAME, bytes(20000)))
            count += 1
            self.assertLess(count, 2000, "clusport-remote buffers without a limit")
        self.assertEqual([len(read_fragment(end)) for _ in range(count)], [20024] * count)

    def test_client_leaves_while_the_service_does_not_accept(self):
        node, service = self.add_scripted_service(backlog=0)
        with socket.socket(socket.AF_UNIX) as first:
            first.connect(node.socket)
        c = self.connect(node)
        last, before = c.bind(), descriptors(node)
        c.send(last)
        until(lambda: descriptors(node) > before, "the lookup")
        c.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        c.close()
        self.refusal(self.connect(node).bind, b"no token")  # the reset has arrived before this
        for _ in range(2):
            with service.accept()[0] as end:
                self.assertEqual(end.recv(1), b"")

    def test_no_descriptor_is_left(self):
        """The listener pauses, and accepts the client when there is room again."""
        node = self.add_remote(prefix=("prlimit", "--nofile=80:104"))
        self.assertIn("max_connections=20\n", node.log())

        def limit_files(count):
            subprocess.run(["prlimit", f"--pid={node.remote.pid}", f"--nofile={count}:"], user=realm.FORWARDER, group=realm.FORWARDER, check=True)

        limit_files(3)
        c = self.connect(node)
        node.wait_for_log("accept_failed .*open files")
        limit_files(104)
        self.assert_works(c.log_in())

    def test_the_kernel_gives_up_a_silent_client(self):
        """Only the long run waits for it. This test reads the settings of the socket."""
        node = self.add_remote()
        before = set(os.listdir(f"/proc/{node.remote.pid}/fd"))
        c = self.connect(node)
        self.refusal(c.bind, b"no token")
        number, = set(os.listdir(f"/proc/{node.remote.pid}/fd")) - before
        process, pidfd_getfd = os.pidfd_open(node.remote.pid), 438
        self.addCleanup(os.close, process)
        copy = ctypes.CDLL(None).syscall(pidfd_getfd, process, int(number), 0)
        if copy < 0:
            self.skipTest("this machine does not let the test copy a descriptor of its child")
        with socket.socket(fileno=copy) as theirs:
            options = socket.TCP_NODELAY, socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_USER_TIMEOUT
            self.assertEqual([theirs.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE), *(theirs.getsockopt(socket.IPPROTO_TCP, o) for o in options)],
                             [1, 1, 60, 10, 90000])

    def test_directory_that_hangs(self):
        """A pipe without a writer stands in for the directory: whoever looks up a group waits in open()."""
        node = self.add_remote("--login-timeout", "2")
        pipe = self.realm.path("directory")
        os.mkfifo(pipe, 0o644)
        subprocess.run(["mount", "--no-canonicalize", "--bind", pipe, "/etc/group"], check=True)
        try:
            c = self.connect(node, user="bob")
            c.send(c.bind())
            self.assert_works(self.admin)
            self.node.clusport("group", "create", "meanwhile")
            refusal = self.refusal(c.finish_login)
        finally:
            subprocess.run(["umount", "--no-canonicalize", "--lazy", "/etc/group"], check=True)
            os.close(os.open(pipe, os.O_RDWR))
        self.assertEqual(refusal.code, UNAVAILABLE)
        self.assertIn("directory service", refusal.text)
        node.wait_for_log("service_unavailable .*bob@CLUSTER.TEST.*directory service")
        self.assert_works(self.connect(user="bob").log_in())

    def test_many_connections_wait_for_one_event(self):
        """A process needs two open files for each connection, so a low limit on files makes two processes necessary."""
        count = 10000 if IS_LONG else 300
        if MAX_FILES < count + 1000:
            self.skipTest(f"only {MAX_FILES} files may be open")
        nodes = [self.add_remote(number=n) for n in ((2,) if MAX_FILES > 2 * count + 100 else (2, 3))]
        revision = json.loads(self.node.clusport("status", "--format", "json"))["revision"]
        before, clients = sum(resident_kib(node.remote) for node in nodes), []
        while len(clients) < count:  # a hundred log in at the same time
            batch = [self.connect(nodes[i % len(nodes)]) for i in range(100)]
            for c in batch:
                c.send_bind()
            for c in batch:
                c.send(c.read_bind_ack())
            clients += [c.finish_login() for c in batch]
        for c in clients:
            c.send(c.request(FOLLOW_JOURNAL, struct.pack("<qIII", revision + 1, 1 << 16, 60000, 1), 1))
        create_group(self.admin, "for all")
        for c in clients:
            self.assertIn(b"for all", c.answer())
        each_kib = (sum(resident_kib(node.remote) for node in nodes) - before) / count
        print(f"{count} connections to {len(nodes)} of clusport-remote, with {each_kib:.1f} KiB for each")


if __name__ == "__main__":
    main()
