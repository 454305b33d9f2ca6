#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Random faults against the services of a cluster, all real but for Corosync (network.py) and Pacemaker (adapter), while
programs write and watch. Checked: what was acknowledged is there, each write is there once, watchers see each change once
and in order, and when all is well again, all nodes vote and have the same journal, byte by byte.

test_faults.py BUILD. CLUSPORT_SEED repeats one case, as far as time lets it; CLUSPORT_ROUNDS is their number."""

import contextlib
import os
import pathlib
import random
import shutil
import signal
import sqlite3
import tempfile
import time
import unittest

from damage import damage_at_random
from harness import BUILD, main, until
from namespaces import enter_namespaces, why_no_namespaces
from replicated import Cluster

HAS_DISKS = not why_no_namespaces("--mount")


def fill_disk(node):
    with open(f"{node.folder}/filler", "wb", buffering=0) as file, contextlib.suppress(OSError):
        while True:
            file.write(bytes(65536))


def empty_disk(node):
    pathlib.Path(node.folder, "filler").unlink(missing_ok=True)


def read_changes(node):
    """Returns the changes of the database file without its log, or None."""
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(sqlite3.connect(shutil.copy(node.journal, folder))) as journal:
        try:
            return journal.execute("SELECT revision, size, hex(record), checksum FROM change").fetchall()
        except sqlite3.Error:
            return None


class Case(Cluster):
    def __init__(self, seed, has_disks):
        self.random = random.Random(seed)
        super().__init__(self.random.choice([2, 3, 3, 3, 5]), has_disks)
        self.faults = 0
        self.copies = {}  # an earlier state of each node
        self.with_new_disk = None  # one node at a time: it has no vote until all is well
        for node in self.nodes:
            node.variables.update(TEST_CLOCK=f"{self.folder}/clock{node.number}",
                                  LD_PRELOAD=f"{BUILD}/tests/system/replication/stepped-clock.so {os.environ.get('LD_PRELOAD', '')}")

    def note(self, *what):
        with open(f"{self.folder}/faults", "a", encoding="utf-8") as notes:
            print(f"{time.monotonic():.3f}", *what, file=notes)

    # ---- faults ----

    def disturb(self):
        pick, node = self.random.random, self.random.choice(self.nodes)
        faults = [self.cut, self.cut, self.network.tell, self.network.tell, self.network.merge, self.network.merge,
                  self.kill, self.kill, self.kill, self.start, self.start, self.start, self.kill_all, self.stop, self.pause,
                  self.slow, self.hold, self.refuse, self.stop_corosync, self.replace_disk, self.fill_disk,
                  self.damage, self.step_clock]
        fault = self.random.choice(faults)
        self.faults += 1
        self.note(fault.__name__, node.number)
        if fault in (self.network.tell, self.network.merge, self.cut, self.kill_all):
            fault()
        else:
            fault(node)
        time.sleep(pick() ** 3 * 0.3)

    def cut(self):
        sides = [self.random.randrange(2) for _ in self.nodes]
        self.note("sides", *sides)
        self.network.cut(sides)

    def kill(self, node):
        node.kill()

    def start(self, node):
        node.start()

    def kill_all(self):
        late = self.random.choice(self.nodes)
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            if node is not late:
                node.start()

    def stop(self, node):
        node.process.send_signal(signal.SIGCONT)
        node.stop()

    def pause(self, node):
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(self.random.random() * 0.3)
        node.process.send_signal(signal.SIGCONT)

    def slow(self, node):
        self.network.slow(node.number, self.random.random() * 0.1)

    def hold(self, node):
        self.network.hold(node.number, self.random.random() * 0.3)

    def refuse(self, node):
        self.network.refuse(node.number, self.random.random() * 0.3)

    def stop_corosync(self, node):
        self.network.stop(node.number, self.random.random() * 0.5)

    def replace_disk(self, node):
        """Nothing is on it, or what was there some time ago."""
        if self.with_new_disk or self.count == 2:  # of two, the survivor alone may have the latest
            return
        self.with_new_disk = node
        node.kill()
        shutil.rmtree(node.state, ignore_errors=True)
        empty_disk(node)
        if node in self.copies and self.random.random() < 0.5:
            self.note("from a copy")
            shutil.copytree(self.copies[node], node.state)
        node.start()

    def damage(self, node):
        """It spares the old changes of a journal that is otherwise sound: their loss is reported, and watchers here expect all."""
        if self.with_new_disk or self.count == 2:
            return
        self.with_new_disk = node
        node.kill()
        empty_disk(node)
        path = node.journal + self.random.choice(["", "-wal"])
        if os.path.exists(path):
            sound, changes = pathlib.Path(path).read_bytes(), read_changes(node)
            self.note(damage_at_random(self.random, path))
            if read_changes(node) != changes and os.path.getsize(path) == len(sound):
                pathlib.Path(path).write_bytes(sound)
        node.start()

    def step_clock(self, node):
        clock = node.variables["TEST_CLOCK"]
        os.symlink(str(self.random.choice([-1, 1]) * self.random.choice([2, 3600, 400 * 86400])), clock + ".new")
        os.replace(clock + ".new", clock)

    def break_minority(self):
        """Some nodes stay dead, cut off or without space. The others are disturbed too, and must continue without them."""
        broken = self.random.sample(self.nodes, (self.count - 1) // 2)
        sound = [node for node in self.nodes if node not in broken]
        ways = {node: self.random.choice(["dead", "cut off", "full"]) for node in broken}
        self.note("minority", *(f"{node.number}: {way}" for node, way in ways.items()))
        for node, way in ways.items():
            {"dead": self.kill, "full": self.fill_disk}.get(way, self.step_clock)(node)
        self.network.cut([int(ways.get(node) == "cut off") for node in self.nodes])
        self.network.tell()
        for _ in range(3):
            node = self.random.choice(sound)
            self.random.choice([self.kill, self.stop, self.pause, self.hold, self.step_clock])(node)
            node.start()
            until(lambda: node.set_value("written"), lambda: f"the majority to continue: {node.journals()}")

    def keep_copy(self, node):
        node.kill()
        self.copies[node] = f"{self.folder}/copy{node.number}"
        shutil.rmtree(self.copies[node], ignore_errors=True)
        shutil.copytree(node.state, self.copies[node])
        node.start()

    def fill_disk(self, node):
        if self.has_disks and node is not self.with_new_disk:  # a service that cannot create its journal ends
            fill_disk(node)

    # ---- all is well again ----

    def heal(self):
        self.note("heal")
        for node in self.nodes:
            empty_disk(node)
            node.start()
        self.network.merge()
        self.wait_until_well()
        self.note("well")
        if self.with_new_disk:
            for aside in pathlib.Path(self.with_new_disk.state).glob("damaged-*"):  # the disk is small
                aside.unlink()
        self.with_new_disk = None

    # ---- all of it ----

    def run(self):
        """Returns the number of writes."""
        self.start_all()
        order = list(self.nodes)
        self.random.shuffle(order)
        self.start_load(order)
        for _ in range(3):
            self.keep_copy(self.random.choice(self.nodes))
            for _ in range(self.random.randrange(5, 40)):
                self.disturb()
            self.heal()
        if self.count > 2:
            self.break_minority()
            self.heal()
        return self.finish_load()


class Faults(unittest.TestCase):
    def test_random_faults(self):
        is_long = "CLUSPORT_LONG_RUN" in os.environ
        first = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if is_long else 1))
        rounds = int(os.environ.get("CLUSPORT_ROUNDS", 1 if "CLUSPORT_SEED" in os.environ else 1000 if is_long else 3))
        for seed in range(first, first + rounds):
            with self.subTest(seed=seed), Case(seed, HAS_DISKS) as case:
                writes = case.run()
                print(f"seed {seed}: {case.count} nodes, {case.faults} faults, {writes} writes, {case.network.messages} messages", flush=True)


if __name__ == "__main__":
    if HAS_DISKS:
        enter_namespaces("--mount")
    main()
