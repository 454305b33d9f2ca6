#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Random faults against the services of a cluster, all real but for Corosync (network.py) and Pacemaker (adapter), while
programs write and watch. Checked: what was acknowledged is there, each write is there once, watchers see each change once
and in order, and when all is well again, all nodes vote and have the same journal, byte by byte.

test_faults.py BUILD. CLUSPORT_SEED repeats one case, as far as time lets it; CLUSPORT_ROUNDS is their number."""

import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time

from damage import damage_at_random
from namespaces import enter_namespaces, why_no_namespaces
from network import Network

BUILD, SOURCE = os.path.abspath(sys.argv[1]), os.path.realpath(os.path.dirname(__file__) + "/../../..")
LIMIT = 60  # seconds until all is well again
DISK = "24M"
DIES_WITH_TEST = ["setpriv", "--pdeathsig", "KILL"]
ENVIRONMENT = {**os.environ, "LD_LIBRARY_PATH": os.path.join(BUILD, "src/lib"), "PYTHONPATH": os.path.join(SOURCE, "python")}


class Broken(Exception):
    pass


class Node:
    def __init__(self, case, number):
        self.number, self.count = number, case.count
        self.folder = os.path.join(case.folder, f"node{number}")
        self.state = os.path.join(self.folder, "state")
        self.socket = os.path.join(self.folder, "socket")
        self.journal = os.path.join(self.state, "clusport.db")
        self.log = os.path.join(case.folder, f"log{number}")
        self.clock = os.path.join(case.folder, f"clock{number}")
        self.copy = None
        self.process = None
        self.program = os.path.join(BUILD, "src/service/clusportd")
        self.group_module = os.path.join(BUILD, "tests/support/net-group.so")
        self.environment = {**ENVIRONMENT, "TEST_NETWORK": case.network_folder, "TEST_NODE": str(number),
                            "TEST_NODES": str(case.count), "TEST_CLOCK": self.clock}
        os.mkdir(self.folder)
        if case.has_disks:
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK}", "node", self.folder], check=True)

    def start(self):
        if self.process and self.process.poll() is None:
            return
        if self.process and self.process.returncode not in (0, -signal.SIGKILL, -signal.SIGTERM):
            raise Broken(f"node {self.number} ended with {self.process.returncode}")
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*DIES_WITH_TEST, self.program, "--state", self.state, "--socket", self.socket,
                 "--node-name", f"node{self.number}", "--types", "", "--networks", "", "--engine", "pacemaker",
                 "--adapter", f"{SOURCE}/tests/support/replicated_adapter", "--feed-size", "256K",
                 "--corosync", self.group_module, "--log-level", "debug"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.process.terminate()
        try:
            self.process.wait(LIMIT)
        except subprocess.TimeoutExpired:
            raise Broken(f"node {self.number} does not end")

    def signal(self, number):
        if self.process.poll() is None:
            self.process.send_signal(number)

    def fill_disk(self):
        with open(os.path.join(self.folder, "filler"), "wb", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(65536))
            except OSError:
                pass

    def empty_disk(self):
        try:
            os.unlink(os.path.join(self.folder, "filler"))
        except FileNotFoundError:
            pass

    def read_changes(self):
        """Returns the changes of the database file without its log, or None."""
        with tempfile.TemporaryDirectory() as folder:
            journal = sqlite3.connect(shutil.copy(self.journal, folder))
            try:
                return journal.execute("SELECT revision, size, hex(record), checksum FROM change").fetchall()
            except sqlite3.Error:
                return None
            finally:
                journal.close()

    def journals(self):
        """Returns the node's view of all journals, or None if it does not answer."""
        result = subprocess.run([os.path.join(BUILD, "src/cli/clusport"), "status", "--format", "json"], timeout=LIMIT,
                                capture_output=True, text=True, env={**ENVIRONMENT, "CLUSPORT_SOCKET": self.socket})
        return json.loads(result.stdout)["journals"] if result.returncode == 0 else None

    def dump(self):
        return subprocess.run([os.path.join(BUILD, "tests/unit/journal/journal_dump"), self.journal], check=True,
                              capture_output=True).stdout


def check_programs(known):
    """known: what load.py says at its end."""
    history = known["late"]
    if not history or history[-1][3] != "end":
        raise Broken("the history cannot be read to its end")
    if any(a[0] >= b[0] for a, b in itertools.pairwise(history)):
        raise Broken("revisions are out of order")
    for i, seen in enumerate(known["seen"]):
        if seen != history:
            at = next((k for k, (a, b) in enumerate(zip(seen, history)) if a != b), min(len(seen), len(history)))
            raise Broken(f"watcher {i} saw {seen[at:at + 3]} in place of {history[at:at + 3]}")
    for i, writer in enumerate(known["written"]):
        there = [int(value.split()[1]) for *_, value in history if value.startswith(f"{i} ")]
        if len(set(there)) != len(there):
            raise Broken(f"writer {i}: done twice: {sorted(n for n in set(there) if there.count(n) > 1)}")
        if set(writer["done"]) - set(there):
            raise Broken(f"writer {i}: lost: {sorted(set(writer['done']) - set(there))}")
        done = set(writer["done"])
        if [n for n in there if n in done] != writer["done"]:
            raise Broken(f"writer {i}: out of order")


class Case:
    load_program, load_environment = os.path.join(SOURCE, "tests/support/registry_load.py"), ENVIRONMENT

    def __init__(self, seed, has_disks, count=None):
        self.seed, self.random = seed, random.Random(seed)
        self.count = count or self.random.choice([2, 3, 3, 3, 5])
        self.has_disks = has_disks
        self.folder = tempfile.mkdtemp(prefix="clusport-faults-")
        self.network_folder = os.path.join(self.folder, "network")
        os.mkdir(self.network_folder)
        self.network = Network(self.network_folder, self.count)
        self.nodes = [Node(self, i + 1) for i in range(self.count)]
        self.load = None
        self.faults = 0
        self.with_new_disk = None  # one node at a time: it has no vote until all is well
        self.notes = open(os.path.join(self.folder, "faults"), "w")

    def note(self, *what):
        print(f"{time.monotonic():.3f}", *what, file=self.notes, flush=True)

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
        node.signal(signal.SIGCONT)
        node.stop()

    def pause(self, node):
        node.signal(signal.SIGSTOP)
        time.sleep(self.random.random() * 0.3)
        node.signal(signal.SIGCONT)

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
        node.empty_disk()
        if node.copy and self.random.random() < 0.5:
            self.note("from a copy")
            shutil.copytree(node.copy, node.state)
        node.start()

    def damage(self, node):
        """It spares the old changes of a journal that is otherwise sound: their loss is reported, and watchers here expect all."""
        if self.with_new_disk or self.count == 2:
            return
        self.with_new_disk = node
        node.kill()
        node.empty_disk()
        path = node.journal + self.random.choice(["", "-wal"])
        if os.path.exists(path):
            sound, changes = pathlib.Path(path).read_bytes(), node.read_changes()
            self.note(damage_at_random(self.random, path))
            if node.read_changes() != changes and os.path.getsize(path) == len(sound):
                pathlib.Path(path).write_bytes(sound)
        node.start()

    def step_clock(self, node):
        os.symlink(str(self.random.choice([-1, 1]) * self.random.choice([2, 3600, 400 * 86400])), node.clock + ".new")
        os.replace(node.clock + ".new", node.clock)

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
            end = time.monotonic() + LIMIT
            while subprocess.run([os.path.join(BUILD, "src/cli/clusport"), "--socket", node.socket, "registry", "set", "Minority",
                                  "value", "written"], capture_output=True, timeout=LIMIT, env=ENVIRONMENT).returncode != 0:
                if time.monotonic() > end:
                    raise Broken(f"the majority does not continue: {node.journals()}")
                time.sleep(0.1)

    def keep_copy(self, node):
        node.kill()
        node.copy = os.path.join(self.folder, f"copy{node.number}")
        shutil.rmtree(node.copy, ignore_errors=True)
        shutil.copytree(node.state, node.copy)
        node.start()

    def fill_disk(self, node):
        if self.has_disks and node is not self.with_new_disk:  # a service that cannot create its journal ends
            node.fill_disk()

    # ---- all is well again ----

    def heal(self):
        self.note("heal")
        for node in self.nodes:
            node.empty_disk()
            node.start()
        self.network.merge()

    def wait_until_well(self):
        end = time.monotonic() + LIMIT
        while True:
            status = [node.journals() for node in self.nodes]
            if all(s and not s["away"] and len(s["nodes"]) == self.count and
                   all(n["state"] == "voter" and n["behind"] < 100 for n in s["nodes"]) for s in status):
                break
            for node in self.nodes:
                if node.process.poll() is not None:
                    raise Broken(f"node {node.number} ended with {node.process.returncode}")
            if time.monotonic() > end:
                raise Broken(f"not all is well after {LIMIT} s: {json.dumps(status)}")
            time.sleep(0.1)
        self.note("well")
        if self.with_new_disk:
            for aside in pathlib.Path(self.with_new_disk.state).glob("damaged-*"):  # the disk is small
                aside.unlink()
        self.with_new_disk = None

    def are_equal(self):
        """Byte by byte, but for the oldest changes: a node whose disk was full has fewer of them."""
        dumps = [node.dump().splitlines() for node in self.nodes]
        first = max(next((int(line.split()[1]) for line in lines if line.startswith(b"change ")), 0) for lines in dumps)
        kept = {tuple(line for line in lines if not line.startswith(b"change ") or int(line.split()[1]) >= first)
                for lines in dumps}
        return len(kept) == 1

    def compare_journals(self):
        end = time.monotonic() + LIMIT
        while not self.are_equal():
            if time.monotonic() > end:
                raise Broken("the journals differ")
            time.sleep(0.1)

    # ---- programs ----

    def start_load(self):
        sockets = [node.socket for node in self.nodes]
        self.random.shuffle(sockets)
        with open(os.path.join(self.folder, "load"), "wb") as log:
            self.load = subprocess.Popen([*DIES_WITH_TEST, sys.executable, self.load_program, "3", "3"],
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                                         env={**self.load_environment, "CLUSPORT_SOCKET": ":".join(sockets)})
        if not self.load.stdout.readline():
            raise Broken("the programs do not begin")

    def end_load(self):
        self.load.stdin.write("\n")
        self.load.stdin.flush()
        line = self.load.stdout.readline()
        if not line:
            raise Broken("the programs failed")
        return json.loads(line)

    def check(self, known):
        with open(os.path.join(self.folder, "known"), "w") as file:
            json.dump(known, file)
        check_programs(known)

    # ---- all of it ----

    def finish(self):
        """The number of writes, when everything is as it should be."""
        known = self.end_load()
        self.compare_journals()
        self.check(known)
        for node in self.nodes:
            node.stop()
        return sum(len(w["done"]) for w in known["written"])

    def run(self):
        for node in self.nodes:
            node.environment["LD_PRELOAD"] = f"{BUILD}/tests/system/replication/stepped-clock.so {os.environ.get('LD_PRELOAD', '')}"
            node.start()
        self.wait_until_well()
        self.start_load()
        for _ in range(3):
            self.keep_copy(self.random.choice(self.nodes))
            for _ in range(self.random.randrange(5, 40)):
                self.disturb()
            self.heal()
            self.wait_until_well()
        if self.count > 2:
            self.break_minority()
            self.heal()
            self.wait_until_well()
        return self.finish()

    def end(self, keep):
        for node in self.nodes:
            node.kill()
        if self.load:
            self.load.kill()
            self.load.communicate()
        self.network.close()
        self.notes.close()
        if keep:  # the disks go with this process
            shutil.copytree(self.folder, self.folder + "-kept", symlinks=True, ignore=lambda folder, names: {
                n for n in names if n in ("filler", "network", "socket")})
        for node in self.nodes:
            if self.has_disks:
                subprocess.run(["umount", "--lazy", node.folder], check=True)
        shutil.rmtree(self.folder)


def run(case):
    is_good = False
    try:
        written = case.run()
        is_good = True
        print(f"seed {case.seed}: {case.count} nodes, {case.faults} faults, {written} writes, {case.network.messages} messages",
              flush=True)
    except Broken as error:
        print(f"ERROR: seed {case.seed}, {case.count} nodes: {error}; see {case.folder}-kept", flush=True)
    finally:
        case.end(not is_good)
    return is_good


def main():
    has_disks = not why_no_namespaces("--mount")
    if has_disks:
        enter_namespaces("--mount")
    is_long = "CLUSPORT_LONG_RUN" in os.environ
    seed = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if is_long else 1))
    rounds = int(os.environ.get("CLUSPORT_ROUNDS", 1 if "CLUSPORT_SEED" in os.environ else 1000 if is_long else 3))
    sys.exit(0 if all([run(Case(seed + i, has_disks)) for i in range(rounds)]) else 1)


if __name__ == "__main__":
    main()
