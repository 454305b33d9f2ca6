#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Damaged journals, with real services as in test_faults.py: test_damage.py BUILD."""

import glob
import shutil
import sqlite3
import sys

from damage import try_flip_text
from test_faults import Broken, Case, run
from test_first_start import clusport, wait_for


class DamagedJournals(Case):
    """A damaged node takes the cluster's journal. Damaged nodes begin nothing by themselves, and pass nothing on."""
    def store_value(self):
        """Equal journals are not enough: they are equal too while no node has applied the change."""
        clusport(self.nodes[0], "registry", "set", "Test", "Precious", "kept")
        wait_for("all have the value", lambda: all(b"Precious" in node.dump() for node in self.nodes))
        self.compare_journals()

    def damage_value(self, node):
        """Damages both files. After a checkpoint the log may have the value only in old pages, or in commits after the last
        sync, and their loss is no damage."""
        node.kill()
        if not sum(try_flip_text(node.journal + ending, "Precious") for ending in ("", "-wal")):
            raise Broken(f"node {node.number} does not have the value")

    def wait_for_reason(self, node, reason):
        answer = None

        def has_reason():
            nonlocal answer
            answer = node.journals()
            return answer and reason in answer["away"]

        try:
            wait_for(reason, has_reason)
        except Broken as error:
            raise Broken(f"{error}; node {node.number} last answered {answer}, exit code {node.process.poll()}") from None

    def expect_value(self, node, copies):
        self.wait_until_well()
        self.compare_journals()
        if clusport(node, "registry", "get", "Test", "Precious").stdout.split()[-1:] != ["kept"]:
            raise Broken("the value is lost")
        if len(glob.glob(f"{node.state}/damaged-*.db")) != copies:
            raise Broken(f"node {node.number} has not set its journal aside")

    def run(self):
        first, second, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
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
                self.wait_for_reason(node, "waits for node1, because the cluster's journal is there")
        first.start()
        self.wait_for_reason(first, "former journal")
        clusport(first, "recover", "--yes")
        self.expect_value(second, 1)

        for node in self.nodes:
            self.damage_value(node)
        for node in self.nodes:
            node.start()
        self.wait_for_reason(first, "the journals of all nodes were damaged")
        wait_for("one begins", lambda: clusport(first, "recover", "--yes").returncode == 0)
        self.wait_until_well()
        wait_for("it takes changes", lambda: clusport(first, "registry", "set", "Test", "value", "new").returncode == 0)
        self.compare_journals()
        return 1


class DamagedLeader(DamagedJournals):
    """The leader's journal is damaged while it runs. It notices when another node needs a copy."""
    def run(self):
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        self.store_value()
        new = self.nodes[-1]
        for node in self.nodes:
            node.kill()
        shutil.rmtree(new.state)
        for node in self.nodes[:-1]:
            node.start()
        for node in self.nodes[:-1]:  # each node that joins causes an election
            wait_for("it takes changes", lambda: clusport(node, "registry", "set", "Other", "value", "new").returncode == 0)
        leader = self.nodes[int(self.nodes[1].journals()["leader"][-1]) - 1]
        with sqlite3.connect(leader.journal, timeout=60) as journal:
            journal.execute("UPDATE object SET json = replace(json, 'Precious', 'Worthless')")
        journal.close()
        new.start()
        self.expect_value(leader, 1)
        return 1


if __name__ == "__main__":
    sys.exit(0 if run(DamagedJournals(1, False, count=3)) and run(DamagedLeader(2, False, count=5)) else 1)
