#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A program on another machine continues on the next node: test_nodes.py BUILD [TEST...]

The three services are real, and have the stand-ins for Corosync and Pacemaker of tests/replication."""

import os
import signal
import subprocess
import sys
import unittest
from unittest import mock

from programs import BUILD, SOURCE, address_of, assert_no_gap, clusport, events_until, realm

from network import Network


class Nodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        os.mkdir(cls.realm.path("network"))
        network = Network(cls.realm.path("network"), 3)
        cls.addClassCleanup(network.close)
        os.environ.update(TEST_NETWORK=cls.realm.path("network"), TEST_NODES="3")
        options = ["--engine", "pacemaker", "--adapter", f"{SOURCE}/tests/replication/adapter",
                   "--corosync", f"{BUILD}/tests/support/net-group.so"]
        cls.nodes = [realm.Node(cls.realm, BUILD, number, service_options=options) for number in (1, 2, 3)]
        for node in cls.nodes:
            cls.addClassCleanup(cls.kill, node)

    def setUp(self):
        """Starts the nodes that do not run. A service waits for a majority before it answers."""
        stopped = [node for node in self.nodes if not node.service]
        for node in stopped:
            with mock.patch.dict(os.environ, TEST_NODE=node.name[-1]), mock.patch.object(node, "clusport"):
                node.start_service()
        for node in self.nodes:
            realm.wait_until(lambda: self.knows_all_nodes(node), f"the cluster on {node.name}")
            if not node.remote:
                node.start_remote()

    @staticmethod
    def knows_all_nodes(node):
        try:
            return node.clusport("status", "--format", "json").count('"voter"') == 3
        except RuntimeError:
            return False

    @staticmethod
    def kill(node):
        node.stop_remote(signal.SIGKILL)
        node.stop_service(signal.SIGKILL)

    def node_of(self, cluster):
        return next(node for node in self.nodes if address_of(cluster) == f"{node.address}:{realm.PORT}")

    def continues(self, name, lose):
        """The name has only the address of the first node."""
        with clusport.Cluster(name=name) as cluster, cluster.watch() as watch:
            cluster.set_value("Nodes", "step", f"before {self.id()}")
            events = events_until(watch, lambda event: event.new == f"before {self.id()}")
            self.assertIs(self.node_of(cluster), self.nodes[0])
            lose(self.nodes[0])
            with clusport.Cluster(self.nodes[1].socket) as writer:
                for value in *range(20), "last":
                    writer.set_value("Nodes", "step", value)
            events += events_until(watch, lambda event: event.new == "last")
            assert_no_gap(events, events[0].revision - 1)
            self.assertIsNot(self.node_of(cluster), self.nodes[0])
            cluster.set_value("Nodes", "step", "after")
            self.assertEqual(watch.next(0).new, "after")

    def test_opened_by_the_name_of_the_cluster(self):
        """All nodes prove that name, so the program needs no KDC for the next one."""
        def lose(node):
            self.realm.kdc.send_signal(signal.SIGSTOP)
            self.addCleanup(self.realm.kdc.send_signal, signal.SIGCONT)
            self.kill(node)

        self.continues("testcluster.cluster.test", lose)

    def test_opened_by_the_name_of_a_node(self):
        self.continues("node1.cluster.test", lambda node: node.stop_service(signal.SIGKILL))
        tickets = subprocess.run(["klist"], capture_output=True, text=True, check=True).stdout
        self.assertRegex(tickets, realm.SERVICE + "/node[23].cluster.test")

    def test_a_node_falls_silent(self):
        def lose(node):
            subprocess.run("ip rule add priority 1 lookup local && ip rule delete priority 0", shell=True, check=True)
            for address, port in ("to", "dport"), ("from", "sport"):  # a node sends events without being asked
                rule = [address, node.address, "ipproto", "tcp", port, str(realm.PORT), "priority", "0", "blackhole"]
                subprocess.run(["ip", "rule", "add", *rule], check=True)
                self.addCleanup(subprocess.run, ["ip", "rule", "delete", *rule], check=True)

        self.continues("testcluster", lose)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
