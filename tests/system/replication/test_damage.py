#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Damaged journals in a cluster of real services."""

import glob
import shutil
import sqlite3

from damage import try_flip_text
from harness import main, until
from replicated import Broken, ClusterTest


class DamageTest(ClusterTest):
    def store_value(self):
        """Equal journals are not enough: they are equal too while no node has applied the change."""
        self.nodes[0].run("registry", "set", "Test", "Precious", "kept")
        until(lambda: all(b"Precious" in node.dump() for node in self.nodes), "the value on all nodes")
        self.compare_journals()

    def damage_value(self, node):
        """Damages both files. After a checkpoint the log may have the value only in old pages, or in commits after the last
        sync, and their loss is no damage."""
        node.kill()
        if not sum(try_flip_text(node.journal + ending, "Precious") for ending in ("", "-wal")):
            raise Broken(f"node {node.number} does not have the value")

    def expect_value(self, node, copies):
        self.wait_until_well()
        self.compare_journals()
        if node.run("registry", "get", "Test", "Precious").stdout.split()[-1:] != ["kept"]:
            raise Broken("the value is lost")
        if len(glob.glob(f"{node.state}/damaged-*.db")) != copies:
            raise Broken(f"node {node.number} has not set its journal aside")


class DamagedJournals(DamageTest):
    """A damaged node takes the cluster's journal. Damaged nodes begin nothing by themselves, and pass nothing on."""
    def test_damaged_journals(self):
        first, second, third = self.nodes
        self.start_all()
        self.store_value()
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
            for node in second, third:
                node.await_away("waits for node1, because the cluster's journal is there")
        first.start()
        first.await_away("former journal")
        first.run("recover", "--yes")
        self.expect_value(second, 1)

        for node in self.nodes:
            self.damage_value(node)
        for node in self.nodes:
            node.start()
        first.await_away("the journals of all nodes were damaged")
        until(lambda: first.run("recover", "--yes").returncode == 0)
        self.wait_until_well()
        until(lambda: first.run("registry", "set", "Test", "value", "new").returncode == 0)
        self.compare_journals()


class DamagedLeader(DamageTest):
    """The leader's journal is damaged while it runs. It notices when another node needs a copy."""
    count = 5

    def test_damaged_leader(self):
        self.start_all()
        self.store_value()
        new = self.nodes[-1]
        for node in self.nodes:
            node.kill()
        shutil.rmtree(new.state)
        for node in self.nodes[:-1]:
            node.start()
        for node in self.nodes[:-1]:  # each node that joins causes an election
            until(lambda: node.run("registry", "set", "Other", "value", "new").returncode == 0)
        leader = self.nodes[int(self.nodes[1].journals()["leader"][-1]) - 1]
        with sqlite3.connect(leader.journal, timeout=60) as journal:
            journal.execute("UPDATE object SET json = replace(json, 'Precious', 'Worthless')")
        journal.close()
        new.start()
        self.expect_value(leader, 1)


if __name__ == "__main__":
    main()
