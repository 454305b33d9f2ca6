#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The group of services on real Corosync nodes, without Pacemaker: test_corosync_group.py MODULE MEMBER.

Each node is a process in namespaces of its own, with a link to a switch. All that a test starts ends with it."""

import os
import queue
import subprocess
import sys
import tempfile
import threading
import unittest

from namespaces import enter_namespaces

LIMIT = 30
COUNT = 3

# A link that comes back carries nothing until knet has probed its MTU. A probe that is interrupted waits for the
# next interval, which is 30 s by default.
CONFIGURATION = """totem {
    version: 2
    cluster_name: test
    transport: knet
    crypto_cipher: none
    crypto_hash: none
    token: 1000
    knet_pmtud_interval: 2
}
system {
    move_to_root_cgroup: no
}
logging {
    to_syslog: no
    to_stderr: yes
}
quorum {
    provider: corosync_votequorum
}
nodelist {
%s}
"""

# Says its process id as the test sees it, then keeps the namespaces.
NODE = """read -r pid _ </proc/self/stat
mount -t proc proc /proc && mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /dev/shm &&
mount --bind "$1" /etc/corosync && mount -t tmpfs tmpfs /var/lib/corosync && mount -t tmpfs tmpfs /var/log &&
mkdir -p /run/lock /var/log/corosync && echo "$pid" && exec sleep infinity"""


def run(*command):
    subprocess.run(command, check=True, timeout=LIMIT)


class Member:
    """A process that is in the group, and what it says."""

    def __init__(self, node):
        self.process = node.start(MEMBER, MODULE, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.lines = queue.Queue()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        with self.process.stdout as output:
            for line in output:
                self.lines.put(line.rstrip("\n"))

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def wait(self, line):
        """All lines up to that one."""
        lines = []
        while not lines or lines[-1] != line:
            try:
                lines.append(self.lines.get(timeout=LIMIT))
            except queue.Empty:
                raise AssertionError(f"'{line}' does not come; there was {lines[-10:]}") from None
        return lines

    def wait_for_all(self, *lines):
        """Waits for these lines in any order, and returns all up to the last one."""
        seen = []
        for line in lines:
            seen += [] if line in seen else self.wait(line)
        return seen

    def end(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()


class Node:
    def __init__(self, number, configuration):
        self.link = f"node{number}"
        self.init = subprocess.Popen(
            ["unshare", "--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--kill-child", "bash", "-c", NODE,
             "node", configuration], stdout=subprocess.PIPE, text=True)
        self.pid = self.init.stdout.readline().strip()
        run("ip", "link", "add", self.link, "type", "veth", "peer", "name", "eth0", "netns", self.pid)
        run("ip", "link", "set", self.link, "master", "lan", "up")
        for command in "link set lo up", f"address add 10.0.0.{number}/24 dev eth0", "link set eth0 up":
            run("nsenter", "--target", self.pid, "--net", "ip", *command.split())
        self.start_corosync()

    def start(self, *command, **options):
        return subprocess.Popen(["nsenter", "--target", self.pid, "--all", "setpriv", "--pdeathsig", "KILL", *command],
                                **options)

    def start_corosync(self):
        self.corosync = self.start("corosync", "-f", stderr=subprocess.DEVNULL)

    def end_corosync(self):
        run("nsenter", "--target", self.pid, "--all", "pkill", "-KILL", "-x", "corosync")
        self.corosync.wait()


class Group(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        run("ip", "link", "add", "lan", "type", "bridge")
        run("ip", "link", "set", "lan", "up")
        cls.folder = tempfile.TemporaryDirectory()
        with open(os.path.join(cls.folder.name, "corosync.conf"), "w", encoding="utf-8") as file:
            file.write(CONFIGURATION % "".join(
                f"    node {{\n        nodeid: {i}\n        name: web{i}\n        ring0_addr: 10.0.0.{i}\n    }}\n"
                for i in range(1, COUNT + 1)))
        cls.nodes = [Node(i, cls.folder.name) for i in range(1, COUNT + 1)]

    @classmethod
    def tearDownClass(cls):
        for node in cls.nodes:
            node.init.kill()
            node.init.wait()
        cls.folder.cleanup()

    def start(self, node):
        member = Member(node)
        self.addCleanup(member.end)
        return member

    def start_all(self):
        """Members on all nodes, which have seen each other."""
        members = [self.start(self.nodes[0])]
        members[0].wait("ring 1 2 3")
        for number in 2, 3:
            members.append(self.start(self.nodes[number - 1]))
            present = " ".join(str(i) for i in range(1, number + 1))
            for member in members[:-1]:
                member.wait(f"members {present} ended")
            self.assertEqual(members[-1].wait_for_all(f"members {present} ended", "ring 1 2 3")[0], f"self {number}")
        return members

    def test_all_get_the_same_messages_in_the_same_order(self):
        members = self.start_all()
        for member in members:
            member.tell("many 5000")
        received = []
        for member in members:
            lines = []
            while len(lines) < 15000:
                line = member.lines.get(timeout=LIMIT)
                if line.startswith("message "):  # a busy Corosync may report the same members or ring again
                    lines.append(line)
            received.append(lines)
        self.assertEqual(received[0], received[1])
        self.assertEqual(received[0], received[2])
        for node in "1", "2", "3":
            own = [line.split()[2] for line in received[0] if line.split()[1] == node]
            self.assertEqual(own, [str(i) for i in range(5000)])

    def test_a_message_has_a_largest_size(self):
        members = self.start_all()
        members[0].tell("big 1000000")
        members[0].wait("sent 0")
        for member in members:
            if member is not members[0]:
                member.wait("big 1 1000000 whole")
        members[0].tell("big 1000001")
        members[0].wait("sent -90")

    def test_names_come_from_the_configuration(self):
        member = self.start(self.nodes[1])
        member.tell("configured")
        member.wait("configured 1=web1 2=web2 3=web3")

    def test_a_member_leaves_and_another_dies(self):
        members = self.start_all()
        members[2].tell("leave")
        members[0].wait("members 1 2 ended 3")
        members[1].end()
        members[0].wait("members 1 ended 2")
        self.start(self.nodes[1])
        members[0].wait("members 1 2 ended")

    def test_a_node_is_cut_off_and_comes_back(self):
        members = self.start_all()
        run("ip", "link", "set", "node3", "down")
        self.assertEqual(members[0].wait("ring 1 2"), ["members 1 2 ended", "ring 1 2"])
        self.assertEqual(members[2].wait("ring 3"), ["members 3 ended", "ring 3"])
        run("ip", "link", "set", "node3", "up")
        self.assertEqual(members[0].wait("ring 1 2 3"), ["members 1 2 3 ended", "ring 1 2 3"])
        self.assertEqual(members[2].wait("ring 1 2 3"), ["members 1 2 3 ended", "ring 1 2 3"])

    def test_corosync_ends_and_starts(self):
        members = self.start_all()
        self.nodes[1].end_corosync()
        members[1].wait("lost")
        members[0].wait("members 1 3 ended")
        self.nodes[1].start_corosync()
        members[0].wait("members 1 2 3 ended")
        members[1].wait("ring 1 2 3")


if __name__ == "__main__":
    enter_namespaces("--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
    MODULE, MEMBER = map(os.path.abspath, sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
