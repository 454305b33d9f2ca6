#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Nodes bring other journals into a cluster of real services: test_newcomers.py BUILD"""

import glob
import os
import shutil

from harness import main, until
from replicated import ClusterTest


class NewcomerTest(ClusterTest):
    def run_alone(self, node, value=None):
        """Gives the node the journal of a cluster of one."""
        node.variables["TEST_NODES"] = "1"
        node.start()
        until(lambda: node.name in node.run("node", "list").stdout)
        if value:
            until(lambda: node.set_value(value))
        until(lambda: (b"Test" if value else node.name.encode()) in node.dump())  # it is applied
        node.stop()
        node.variables["TEST_NODES"] = str(self.count)

    def expect_joins(self, nodes, value):
        """Only these nodes are told to join, and then all have the value."""
        for node in nodes:
            node.await_away("recover --join")
            self.assertRegex(node.away(), r"node's: \d+ revisions, 2.*other: \d+ revisions, 2")
        for node in set(self.nodes) - set(nodes):
            self.assertNotIn("--join", node.away())
        for node in nodes:
            until(lambda: node.run("recover", "--join", "--yes").returncode == 0)
        self.wait_until_well()
        self.compare_journals()
        for node in self.nodes:
            self.assertIn(value, node.get_value())


class ThreeNodes(NewcomerTest):
    def test_reinstalled_node_and_the_way_back(self):
        first, *others = self.nodes
        self.start_all()
        until(lambda: first.set_value("precious"))
        for node in self.nodes:
            node.stop()
        shutil.rmtree(first.state)
        self.run_alone(first, "stock")
        for node in self.nodes:
            node.start()
        self.expect_joins([first], "precious")

        os.mkdir(backup := f"{self.folder}/backup", 0o700)
        aside, = glob.glob(f"{first.state}/set-aside-*.db")
        shutil.copy(aside, f"{backup}/clusport.db")
        done = first.run("backup", "--restore", "--force", backup)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.expect_joins(others, "stock")

    def test_new_nodes_start_before_the_only_old_one(self):
        first, *others = self.nodes
        self.run_alone(first, "precious")
        for node in others:
            node.start()
        for node in others:
            until(lambda: "node3" in node.run("node", "list").stdout)
        first.start()
        self.expect_joins(others, "precious")

    def test_older_journal_meets_a_young_cluster_with_a_registry(self):
        first, *others = self.nodes
        self.run_alone(first, "stock")
        for node in others:
            node.start()
        until(lambda: others[0].set_value("precious"))
        first.start()
        self.expect_joins([first], "precious")

    def test_unused_journal_meets_a_young_cluster(self):
        first, *others = self.nodes
        self.run_alone(first)
        for node in others:
            node.start()
        for node in others:
            until(lambda: "node3" in node.run("node", "list").stdout)
        first.start()
        first.await_away("recover --join")
        until(lambda: others[0].set_value("precious"))
        self.expect_joins([first], "precious")

    def test_reinstalled_majority_starts_before_the_survivor(self):
        *others, third = self.nodes
        self.start_all()
        until(lambda: third.set_value("precious"))
        until(lambda: b"Test" in third.dump())
        for node in self.nodes:
            node.stop()
        for node in others:
            shutil.rmtree(node.state)
            node.start()
        for node in others:
            until(lambda: "node3" in node.run("node", "list").stdout)
        third.start()
        others[0].await_away("waits for node3")
        third.await_away("clusport recover")
        self.assertNotIn("--join", third.away())
        until(lambda: third.run("recover", "--yes").returncode == 0)
        self.expect_joins(others, "precious")

    def test_copy_of_a_recovered_journal(self):
        first = self.nodes[0]
        self.start_all()
        until(lambda: first.set_value("precious"))
        for node in self.nodes:
            node.stop()
        first.start()
        until(lambda: first.run("recover", "--yes").returncode == 0)
        until(lambda: first.set_value("staging"))
        first.stop()
        os.rename(first.state, staging := f"{first.state}.staging")
        shutil.copytree(staging, first.state)
        for node in self.nodes:
            node.start()
        self.expect_joins([first], "precious")

    def test_majority_is_rolled_back(self):
        *others, third = self.nodes
        self.start_all()
        for node in others:
            node.stop()
            shutil.copytree(node.state, f"{node.state}.snapshot")
        self.start_all()
        until(lambda: third.set_value("forgotten"))
        until(lambda: b"Test" in third.dump())
        for node in self.nodes:
            node.stop()
        for node in others:
            # Like a disk image, this keeps the inodes, and so the journal's vote.
            shutil.copytree(f"{node.state}.snapshot", node.state, dirs_exist_ok=True)
            node.start()
        for number in range(5):
            until(lambda: others[0].set_value(f"after {number}"))
        third.start()
        self.expect_joins([third], "after 4")
        for node in others:
            self.assertNotIn("replication_interrupted", node.read_log())


class TwoNodes(NewcomerTest):
    count = 2

    def test_node_is_rolled_back_and_starts_first(self):
        first, second = self.nodes
        self.start_all()
        second.stop()
        until(lambda: first.set_value("alone"))
        first.stop()
        shutil.copytree(first.state, snapshot := f"{first.state}.snapshot")
        self.start_all()
        for number in range(20):
            until(lambda: second.set_value(f"precious {number}"))
        for node in self.nodes:
            node.stop()
        shutil.copytree(snapshot, first.state, dirs_exist_ok=True)
        first.start()
        until(lambda: first.set_value("past"))
        second.start()
        self.expect_joins([first], "precious 19")


if __name__ == "__main__":
    main()
