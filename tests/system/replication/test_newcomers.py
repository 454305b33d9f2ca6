#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Nodes bring other journals into a cluster of real services: test_newcomers.py BUILD"""

import glob
import json
import os
import shutil

from harness import main, until
from replicated import ClusterTest


class NewcomerTest(ClusterTest):
    def start_new_cluster(self, nodes):
        for node in nodes:
            node.start()
        for node in nodes:
            until(lambda: "node3" in node.run("node", "list").stdout)

    def expect_keeps(self, node, value):
        node.follow_advice("--keep")
        others = [other for other in self.nodes if other is not node]
        for other in others:
            other.await_away("another history")
            self.assertNotIn("--keep", other.away())
        self.expect_joins(others, value)

    def expect_joins(self, nodes, value):
        """Only these nodes are told to join, and then all have the value."""
        for node in nodes:
            node.await_away("recover --join")
            self.assertRegex(node.away(), r"node's: \d+ revisions, 2.*other: \d+ revisions, 2")
        for node in set(self.nodes) - set(nodes):
            self.assertNotIn("--join", node.away())
        for node in nodes:
            node.follow_advice("--join")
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

    def test_only_a_new_cluster_begins_to_show_physical_disks(self):
        def settings():
            return [json.loads(node.run("cluster", "show", "--format", "json").stdout)["properties"]
                    for node in self.nodes]

        self.start_all()
        self.assertEqual(settings(), [{"ShowPhysicalDisks": "true"}] * 3)
        self.nodes[0].run("cluster", "unset", "ShowPhysicalDisks", check=True)  # as in release 1.7
        self.compare_journals()
        for node in self.nodes:
            node.stop()
        shutil.rmtree(self.nodes[0].state)
        self.start_all()
        self.assertEqual(settings(), [{}] * 3)

    def test_new_nodes_start_before_the_only_old_one(self):
        first, *others = self.nodes
        self.run_alone(first, "precious")
        self.start_new_cluster(others)
        first.start()
        self.expect_keeps(first, "precious")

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
        self.start_new_cluster(others)
        first.start()
        first.await_away("recover --join")
        until(lambda: others[0].set_value("precious"))
        self.expect_joins([first], "precious")

    def reinstall_majority(self):
        """Returns the survivor, which has met the running cluster."""
        *others, third = self.nodes
        self.start_all()
        until(lambda: third.set_value("precious"))
        until(lambda: b"Test" in third.dump())
        for node in self.nodes:
            node.stop()
        for node in others:
            shutil.rmtree(node.state)
        self.start_new_cluster(others)
        third.start()
        third.await_away("another history")
        until(lambda: others[0].set_value("running"))
        return third

    def test_survivor_of_a_reinstallation_keeps_its_journal(self):
        survivor = self.reinstall_majority()
        until(lambda: "node3: its journal and the leader's have diverged" in self.nodes[0].run("status").stdout)
        self.expect_keeps(survivor, "precious")

    def test_node_joins_while_the_members_change(self):
        first, second, third = self.nodes
        self.reinstall_majority()
        self.network.slow(3, 1)  # the others are admitted before they know its journal
        third.follow_advice("--keep")
        until(lambda: until(second.journals)["leader"] == third.name)
        self.network.slow(3, 2)
        first.stop()
        self.assertIn("sets its journal aside", second.run("recover", "--join", "--yes").stdout)

    def test_reused_node_joins_a_young_cluster(self):
        self.expect_joins([self.reinstall_majority()], "running")

    def test_journal_is_kept_while_the_other_is_absent(self):
        third = self.reinstall_majority()
        self.network.cut([0, 0, 1])
        self.network.tell()
        third.await_away("is absent now")
        self.assertIn("splits the cluster", third.run("recover", "--keep").stdout)
        third.follow_advice("--keep")
        until(lambda: third.set_value("kept"))
        self.network.merge()
        self.expect_joins(self.nodes[:2], "kept")

    def meet_without_leader(self):
        """Leaves node2 and node3 with different journals, each without its majority."""
        self.reinstall_majority()
        until(lambda: b"Test" in self.nodes[1].dump())
        self.nodes[0].stop()
        for node in self.nodes[1:]:
            node.await_away("neither has a leader")
        return self.nodes

    def test_no_leader_and_the_loser_keeps(self):
        first, second, third = self.meet_without_leader()
        third.follow_advice("--keep")
        second.await_away("another history")
        first.start()
        self.expect_joins([first, second], "precious")

    def test_no_leader_and_the_winner_keeps(self):
        first, second, third = self.meet_without_leader()
        second.follow_advice("--keep")
        third.await_away("another history")
        first.start()
        self.expect_joins([first, third], "running")

    def test_no_leader_and_the_loser_joins(self):
        first, second, third = self.meet_without_leader()
        third.follow_advice("--join")
        third.await_away("takes the journal of node2")
        self.assertEqual(second.run("recover", "--join", "--yes").returncode, 1)
        first.start()
        self.expect_joins([], "running")

    def test_no_leader_and_the_winner_joins(self):
        first, second, third = self.meet_without_leader()
        second.follow_advice("--join")
        second.await_away("takes the journal of node3")
        third.await_away("node2's former journal")
        self.assertEqual(third.run("recover", "--yes").returncode, 0)
        until(lambda: "precious" in second.get_value())
        first.start()
        self.expect_joins([first], "precious")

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
        third.await_away("have diverged")
        # The log also tells it to a node that has been waiting already.
        for node in self.nodes:
            node.stop()
        third.start()
        third.await_away("this node waits for")
        known = third.read_log().count("have diverged")
        for node in others:
            node.start()
        until(lambda: third.read_log().count("have diverged") > known)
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
        second.await_away("the journals of node2 (this node) and node1 have diverged")
        self.assertRegex(second.away(), "a later date does not mean a more complete.*--keep.*--join")
        self.expect_keeps(second, "precious 19")

    def test_leftover_has_only_the_keys_of_a_notifier(self):
        first, second = self.nodes
        self.leave_survivor("precious")
        self.run_alone(first)
        first.start()
        until(lambda: first.run("registry", "set", "ClusPort\\Notify", "mail", "1").returncode == 0)
        second.start()
        first.await_away("0 registry keys")
        self.expect_joins([first], "precious")


if __name__ == "__main__":
    main()
