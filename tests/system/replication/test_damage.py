#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Damaged journals, with real services as in test_faults.py: test_damage.py BUILD."""

import glob
import shutil
import sqlite3

from damage import flip_text
from harness import main, until
from replicated import Broken, ClusterTest, Node

clusport = Node.run


class DamageTest(ClusterTest):
    def damage_value(self, node):
        node.kill()
        flip_text(node.journal + "-wal", "Precious")

    def expect_value(self, node, copies):
        self.wait_until_well()
        self.compare_journals()
        if clusport(node, "registry", "get", "Test", "Precious").stdout.split()[-1:] != ["kept"]:
            raise Broken("the value is lost")
        if len(glob.glob(f"{node.state}/damaged-*.db")) != copies:
            raise Broken(f"node {node.number} has not set its journal aside")


class DamagedJournals(DamageTest):
    """A damaged node takes the cluster's journal. Damaged nodes begin nothing by themselves, and pass nothing on."""
    def test_damaged_journals(self):
        first, second, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        clusport(first, "registry", "set", "Test", "Precious", "kept")
        self.compare_journals()
        self.damage_value(third)
        third.start()
        self.expect_value(third, 1)

        first.kill()
        for node in second, third:
            self.damage_value(node)
        for _ in range(2):  # they know it after a restart too
            for node in second, third:
                node.kill()
                node.start()
            second.await_away("waits for node1")
        first.start()
        first.await_away("former journal")
        clusport(first, "recover", "--yes")
        self.expect_value(second, 1)

        for node in self.nodes:
            self.damage_value(node)
        for node in self.nodes:
            node.start()
        first.await_away("the journals of all nodes were damaged")
        until(lambda: clusport(first, "recover", "--yes").returncode == 0, "one begins")
        self.wait_until_well()
        until(lambda: clusport(first, "registry", "set", "Test", "value", "new").returncode == 0, "it takes changes")
        self.compare_journals()


class DamagedLeader(DamageTest):
    """The leader's journal is damaged while it runs. It notices when another node needs a copy."""
    count = 5

    def test_damaged_leader(self):
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        clusport(self.nodes[0], "registry", "set", "Test", "Precious", "kept")
        self.compare_journals()
        new = self.nodes[-1]
        for node in self.nodes:
            node.kill()
        shutil.rmtree(new.state)
        for node in self.nodes[:-1]:
            node.start()
        until(lambda: (self.nodes[1].journals() or {"leader": ""})["leader"], "a node leads")
        leader = self.nodes[int(self.nodes[1].journals()["leader"][-1]) - 1]
        with sqlite3.connect(leader.journal, timeout=60) as journal:
            journal.execute("UPDATE object SET json = replace(json, 'Precious', 'Worthless')")
        journal.close()
        new.start()
        self.expect_value(leader, 1)


if __name__ == "__main__":
    main()
