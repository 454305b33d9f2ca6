#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A program on another machine continues on the next node: test_nodes.py BUILD [TEST...]

The three services are real, and have the stand-ins for Corosync and Pacemaker of tests/support."""

import os
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from harness import BUILD, SOURCE, main, until
from network import Network
from remote_program import address_of, assert_no_gap, clusport, events_until, realm


class Nodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        os.mkdir(cls.realm.path("network"))
        cls.network = Network(cls.realm.path("network"), 3)
        cls.addClassCleanup(cls.network.close)
        os.environ.update(TEST_NETWORK=cls.realm.path("network"), TEST_NODES="3")
        options = ["--engine", "pacemaker", "--adapter", f"{SOURCE}/tests/support/replicated_adapter",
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
            until(lambda: self.knows_all_nodes(node), f"the cluster on {node.name}")
            self.wait_for_status(int(node.name[-1]), "with quorum")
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

    def cut(self, *sides):
        self.network.cut(sides)
        self.network.tell()
        self.addCleanup(self.network.merge)

    def wait_for_status(self, number, words):
        until(lambda: words in self.nodes[number - 1].clusport("status"), f"'{words}' on node{number}")

    def ways(self):
        """Returns the arguments of Cluster() for the name and for the sockets. Both lead to the first node."""
        return {"name": "testcluster.cluster.test"}, {"socket": ":".join(node.socket for node in self.nodes)}

    def watch_each_way(self):
        clusters = [clusport.Cluster(**way) for way in self.ways()]
        watches = [cluster.watch() for cluster in clusters]
        for each in *clusters, *watches:
            self.addCleanup(each.close)
        return clusters, watches

    def assert_follows_majority(self, clusters, watches, since):
        with clusport.Cluster(self.nodes[1].socket) as majority:
            until(lambda: majority.status().quorate, "the majority")
            majority.set_value("Nodes", "step", self.id())
        for watch in watches:
            assert_no_gap(events_until(watch, lambda event: event.new == self.id()), since)
        for cluster in clusters:
            cluster.set_value("Nodes", "step", "after")

    @staticmethod
    def see_loss_of_quorum(watches):
        """The ports wait at the same time, because a port does not report a loss that has already ended."""
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda watch: events_until(watch, lambda event: event.kind == "port.quorum-lost"), watches))

    def test_a_port_is_current_again_on_the_next_node(self):
        watches = [self.enterContext(clusport.Cluster(**way)).watch("port.*") for way in self.ways()]
        for watch in watches:
            self.addCleanup(watch.close)
            self.assertEqual(watch.next(0).kind, "port.current")
        self.cut(1, 0, 0)
        with ThreadPoolExecutor() as threads:
            for events in threads.map(lambda watch: events_until(watch, lambda event: event.kind == "port.current"), watches):
                self.assertEqual([(event.kind, event.new) for event in events], [("port.stale", "no-quorum"), ("port.current", None)])

    def test_a_port_leaves_a_node_without_quorum(self):
        clusters, watches = self.watch_each_way()
        since = clusters[0].status().revision
        self.cut(1, 0, 0)
        self.see_loss_of_quorum(watches)
        self.assert_follows_majority(clusters, watches, since)
        self.wait_for_status(1, "waits for node2 and node3")
        status = self.nodes[0].clusport("status")
        self.assertNotIn("clusport recover", status)
        self.assertIn("clusport-recover", status)

    def test_a_port_stays_until_another_node_is_better(self):
        clusters, watches = self.watch_each_way()
        since = clusters[0].status().revision
        self.cut(0, 1, 2)
        self.see_loss_of_quorum(watches)
        self.assertIsNone(watches[0].next(8))  # a search has failed by now
        self.assertIs(self.node_of(clusters[0]), self.nodes[0])
        self.assertEqual([cluster.status().quorate for cluster in clusters], [False, False])
        self.network.cut([0, 1, 1])
        self.network.tell()
        self.assert_follows_majority(clusters, watches, since)

    def test_a_program_without_ports_leaves_it_too(self):
        for way in self.ways():
            with self.subTest(way), clusport.Cluster(**way) as cluster:
                self.cut(1, 0, 0)
                self.wait_for_status(1, "WITHOUT A CLUSPORT LEADER")
                until(lambda: cluster.status().quorate, "a node with quorum")
                cluster.set_value("Nodes", "step", "without ports")
            self.network.merge()
            self.wait_for_status(1, "with quorum")

    def test_a_new_program_learns_of_the_majority(self):
        self.cut(1, 0, 0)
        self.wait_for_status(1, "WITHOUT A CLUSPORT LEADER")
        self.wait_for_status(2, "with quorum")
        with clusport.Cluster(name="node1.cluster.test") as cluster:
            cluster.set_value("Nodes", "step", "new")

    def test_a_port_leaves_a_service_that_hangs(self):
        with mock.patch.dict(os.environ, CLUSPORT_CALL_TIMEOUT="3"):
            clusters, watches = self.watch_each_way()
        since = clusters[0].status().revision
        self.addCleanup(self.kill, self.nodes[0])
        self.nodes[0].service.send_signal(signal.SIGSTOP)
        self.cut(1, 0, 0)
        self.assert_follows_majority(clusters, watches, since)

    def test_a_new_program_passes_a_service_that_hangs(self):
        """A call may take an hour here, so the test would time out if the first socket got that long."""
        with mock.patch.dict(os.environ, CLUSPORT_CALL_TIMEOUT="1"), clusport.Cluster(self.nodes[0].socket) as first:
            first.set_value("Nodes", "step", "before")
            self.addCleanup(self.kill, self.nodes[0])
            self.nodes[0].service.send_signal(signal.SIGSTOP)
            self.assertRaisesRegex(clusport.Error, "may have been carried out", first.create_group, "late")
        with mock.patch.dict(os.environ, CLUSPORT_CALL_TIMEOUT="3600"), clusport.Cluster(**self.ways()[1]) as cluster:
            self.assertEqual(len(cluster.status().nodes), 3)

    def test_the_address_that_has_worked_comes_first(self):
        """The error is about the first address that was tried. The nodes have named all of theirs."""
        with clusport.Cluster(name="testcluster.cluster.test") as cluster:
            for node in self.nodes:
                node.stop_remote()
            self.assertRaisesRegex(clusport.Error, f"at {self.nodes[0].address}:", cluster.status)


if __name__ == "__main__":
    main()
