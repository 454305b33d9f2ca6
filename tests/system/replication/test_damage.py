#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Damaged journals in a cluster of real services."""

import glob
import json
import shutil
import sqlite3
import subprocess

from damage import try_flip_text
from files import read, write
from harness import CLUSPORT, main, until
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


class PortsDuringRepair(DamageTest):
    """The empty journal of a node under repair is no new history."""

    def start_watch(self, node, name, *options):
        """Returns a function that reads what the watch has printed so far."""
        path = f"{self.folder}/{name}.json"
        with open(path, "wb") as output:
            watch = subprocess.Popen(
                [CLUSPORT, "watch", "--filter", "registry.value,quorum.state", "--format", "json",
                 *options], stdout=output, env=node.environment)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        return lambda: [json.loads(line) for line in read(path).split("\n")[:-1]]

    def watch_empty_journal(self):
        """Leaves node3 alone with an empty journal, and the others stopped with one more change.
        Returns a watch that was open before, one with a position, and one with only a revision."""
        first, second, third = self.nodes
        self.start_all()
        self.store_value()
        position = f"{self.folder}/position"
        third.run("watch", "--position", position, "--timeout", "0")
        stored = read(position)
        watches = [self.start_watch(third, "open", "--position", write(position + "2", stored))]
        until(lambda: "registry.value" in third.run("ports").stdout)
        self.damage_value(third)
        until(lambda: first.set_value("away"))
        first.kill()
        second.kill()
        third.start()
        third.await_away()
        self.assertEqual(third.run("watch", "--position", position, "--timeout", "1s").returncode,
                         124)
        self.assertEqual(read(position), stored)
        watches += [self.start_watch(third, "new", "--position", position),
                    self.start_watch(third, "revision", "--since", stored.split()[0])]
        for watch in watches:
            until(lambda: "port.quorum-lost" in (event["kind"] for event in watch()))
        return watches

    def seen_until(self, watch, value):
        """Returns the values and the losses up to this value."""
        def seen():
            return [event.get("new") or event["kind"] for event in watch()
                    if event["kind"] in ("registry.value", "port.lost")]
        return until(lambda: value in seen() and seen(), lambda: f"'{value}' after {watch()}")

    def test_position_is_kept(self):
        watches = self.watch_empty_journal()
        self.start_all()
        until(lambda: self.nodes[0].set_value("back"))
        for watch in watches:
            self.assertEqual(self.seen_until(watch, "back"), ["away", "back"])

    def test_new_history_is_reported(self):
        watches = self.watch_empty_journal()
        third = self.nodes[2]
        until(lambda: third.run("recover", "--yes").returncode == 0)
        for watch in watches[:2]:
            self.seen_until(watch, "port.lost")
        until(lambda: third.set_value("new"))
        for watch in watches[:2]:
            self.assertEqual(self.seen_until(watch, "new"), ["port.lost", "new"])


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
