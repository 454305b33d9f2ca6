#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A disk is mounted on one node, and a program on another asks about it: real services, without Corosync (network.py) and
Pacemaker (adapter). test_calls.py BUILD"""

import ctypes
import json
import os
import signal
import sqlite3
import subprocess
import threading
import time

from commands import run
from harness import BUILD, CLUSPORT, main, until
from namespaces import enter_namespaces
from replicated import ClusterTest

GET_DISK_INFO, IS_PATH_VALID, PARTITION = 0x01000191, 0x01000199, 0x00080001
GET_NODE_PROPERTIES, GET_LOCK_OWNER = 0x04000055, 0x070002b9
PATH_NOT_FOUND, TIMEOUT, NOT_ENOUGH_QUOTA, RESOURCE_NOT_ONLINE, HOST_NODE_NOT_AVAILABLE = 3, 1460, 1816, 5004, 5005

os.environ["LD_LIBRARY_PATH"] = os.path.join(BUILD, "src/lib")
enter_namespaces("--mount")


class Calls(ClusterTest):
    def setUp(self):
        os.chmod(self.folder, 0o755)  # others may try to connect
        self.disk = os.path.join(self.folder, "disk")
        os.mkdir(self.disk)
        more = {"groups": [{"id": "g", "name": "g", "state": "Online", "owner": "2", "wanted": True}],
                "resources": [{"id": "d", "name": "data", "group": "g", "agent": "ocf:heartbeat:Filesystem",
                               "state": "Online", "node": "2",
                               "parameters": {"device": "none", "directory": self.disk}}]}
        # Only node 2 has the disk, and a firmware that says what machine it is. Only node 3 has agents.
        self.nodes[1].prefix = ["unshare", "--mount", "sh", "-c",
                                'mount -t tmpfs -o size=1M data "$0" && mkdir "$0/made" && mount -t tmpfs class /sys/class && '
                                'mkdir -p /sys/class/dmi/id && echo "Example Machines" >/sys/class/dmi/id/sys_vendor && exec "$@"', self.disk]
        for node in self.nodes:
            node.variables["TEST_STATE"] = ", " + json.dumps(more)[1:-1]
            node.options += ["--read-group", "nogroup", "--ocf-path", "/usr/lib/ocf/resource.d" if node.number == 3 else "/nowhere"]
            node.start()
        for node in self.nodes:
            for wanted in "service", "exists resource data", "state=online resource data":
                node.run("wait", "--for", *wanted.split(), check=True)
        os.environ["CLUSPORT_SOCKET"] = self.nodes[0].socket
        import clusport  # it loads the library
        self.lib = clusport._api.lib
        self.cluster = self.lib.OpenCluster(None)
        self.addCleanup(self.lib.CloseCluster, self.cluster)
        self.resource = self.lib.OpenClusterResource(self.cluster, "data")
        self.assertTrue(self.resource)

    def ask(self, code, text="", node=None):
        """The error code and the answer."""
        data = ctypes.create_unicode_buffer(text) if text else None
        out, size = ctypes.create_string_buffer(8192), ctypes.c_uint32()
        host = self.lib.OpenClusterNode(self.cluster, node) if node else None
        error = self.lib.ClusterResourceControl(self.resource, host, code, data, ctypes.sizeof(data) if data else 0, out,
                                                len(out), ctypes.byref(size))
        return error, out.raw[:size.value]

    def ask_later(self, answers):
        thread = threading.Thread(target=lambda: answers.append((self.ask(GET_DISK_INFO)[0], time.monotonic())))
        thread.start()
        return thread

    def test_answer_comes_from_the_node_that_has_it(self):
        error, info = self.ask(GET_DISK_INFO)
        self.assertEqual(error, 0)
        self.assertIn(self.disk.encode("utf-32-le"), info)
        self.assertIn("tmpfs".encode("utf-32-le"), info)
        self.assertEqual(self.ask(IS_PATH_VALID, self.disk + "/made")[0], 0)
        self.assertEqual(self.ask(IS_PATH_VALID, self.disk + "/other")[0], PATH_NOT_FOUND)
        self.assertEqual(self.ask(GET_DISK_INFO, node="node2"), (0, info))
        for other in "node1", "node3":
            self.assertEqual(self.ask(GET_DISK_INFO, node=other)[0], RESOURCE_NOT_ONLINE)

    def test_what_other_nodes_are(self):
        out, size = ctypes.create_string_buffer(8192), ctypes.c_uint32()
        for function in self.lib.ClusterNodeControl, self.lib.ClusterControl:
            function.argtypes = self.lib.ClusterGroupControl.argtypes
        vendor = "Example Machines".encode("utf-32-le")
        nodes = [self.lib.OpenClusterNode(self.cluster, f"node{i}") for i in (1, 2)]

        def has_vendor():
            self.assertEqual(self.lib.ClusterNodeControl(nodes[1], None, GET_NODE_PROPERTIES, None, 0, out, len(out),
                                                         ctypes.byref(size)), 0)
            return vendor in out.raw
        until(has_vendor, "the vendor of node2")
        self.assertEqual(self.lib.ClusterNodeControl(nodes[0], None, GET_NODE_PROPERTIES, None, 0, out, len(out),
                                                     ctypes.byref(size)), 0)
        self.assertNotIn(vendor, out.raw[:size.value])
        self.assertEqual(self.lib.ClusterControl(self.cluster, None, GET_LOCK_OWNER, None, 0, out, len(out),
                                                 ctypes.byref(size)), 0)
        leader = self.nodes[0].journals()["leader"]
        self.assertEqual(out.raw[4:size.value].decode("utf-32-le"), leader + "\0")

    def test_agent_that_another_node_has(self):
        self.assertIn("fake", run("type", "show", "ocf:heartbeat:Dummy").stdout)
        self.assertNotEqual(run("type", "show", "ocf:heartbeat:NoSuchAgent").returncode, 0)

    def attack(self, what, number):
        """By a user who may only read."""
        program = os.path.join(self.folder, "attacker")
        if not os.path.exists(program):
            subprocess.run(["install", os.path.join(BUILD, "tests/system/attack/attacker"), program], check=True)
        return subprocess.Popen(["setpriv", "--reuid", "65532", "--regid", "65534", "--clear-groups", program, what,
                                 self.nodes[number - 1].socket], stdout=subprocess.PIPE, text=True)

    def test_reader_leaves_questions_to_root(self):
        self.nodes[2].process.send_signal(signal.SIGSTOP)
        with self.attack("questions", 1) as attacker:
            self.assertEqual(int(attacker.stdout.readline()), NOT_ENOUGH_QUOTA)
            self.assertEqual(self.ask(GET_DISK_INFO)[0], 0)
            attacker.kill()

    def test_reads_that_wait_for_the_cluster_share_a_commit(self):
        """At least one of the nodes does not lead, and has to ask."""
        before = self.network.messages
        attackers = [self.attack("syncs", number) for number in (1, 2)]
        calls = [int(attacker.communicate()[0]) for attacker in attackers]
        self.assertLess(self.network.messages - before, min(calls))

    def test_answers_are_forgotten_while_an_older_request_waits(self):
        """Pacemaker's stand-in never says what became of a command. Each new entry has the answers that are kept."""
        with subprocess.Popen([CLUSPORT, "resource", "offline", "data"]) as waits:
            for count in range(40):
                self.assertTrue(self.nodes[0].set_value(str(count)))
            self.assertIsNone(waits.poll())
            with sqlite3.connect(f"file:{self.nodes[0].journal}?mode=ro", uri=True) as journal:
                rows = [json.loads(row) for row, in journal.execute("SELECT json FROM object WHERE type = 100")]
            self.assertTrue(rows)
            self.assertLess(max(len(row["answers"]) for row in rows), 5)
            waits.kill()

    def test_node_that_does_not_answer(self):
        """One that hangs has some seconds; when it is gone, that is the answer at once."""
        self.nodes[1].process.send_signal(signal.SIGSTOP)
        self.assertEqual(self.ask(GET_DISK_INFO)[0], TIMEOUT)
        sent, answers = self.network.messages, []
        threads = [self.ask_later(answers) for _ in range(5)]
        until(lambda: self.network.messages >= sent + len(threads))  # all are asked
        killed = time.monotonic()
        self.nodes[1].process.kill()
        for thread in threads:
            thread.join()
        self.assertEqual([error for error, _ in answers], [HOST_NODE_NOT_AVAILABLE] * len(threads))
        self.assertLess(max(at for _, at in answers) - killed, 5)
        self.assertEqual(self.ask(GET_DISK_INFO)[0], HOST_NODE_NOT_AVAILABLE)


if __name__ == "__main__":
    main()
