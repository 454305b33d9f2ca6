# SPDX-License-Identifier: MIT
"""A cluster of real services that replicate their journals. network.py stands in for Corosync, and replicated_adapter for
Pacemaker."""

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from files import write
from harness import BUILD, SOURCE, until
from network import Network
from service import DIES_WITH_TEST, Service

DISK = "24M"
# This is the environment of programs that use today's Python package.
ENVIRONMENT = {**os.environ, "LD_LIBRARY_PATH": f"{BUILD}/src/lib", "PYTHONPATH": f"{SOURCE}/python"}


class Broken(AssertionError):
    """The cluster has broken a promise."""


class Node(Service):
    types = ""

    def __init__(self, cluster, number):
        self.number, self.name = number, f"node{number}"
        super().__init__(f"{cluster.folder}/{self.name}", log=f"{cluster.folder}/log{number}")  # The log outlasts a full disk.
        self.variables.update(TEST_NETWORK=cluster.network_folder, TEST_NODE=str(number), TEST_NODES=str(cluster.count))
        os.mkdir(self.folder)
        if cluster.has_disks:
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK}", "node", self.folder], check=True)
        self.use_build(BUILD)

    def use_build(self, build):
        self.build, self.options = build, ["--feed-size", "256K", "--log-level", "debug"]
        self.use_adapter("replicated_adapter", "net-group.so")

    def start(self):
        """Starts the service unless it runs, and does not wait for it."""
        if self.is_running():
            return
        if self.process and self.process.returncode not in (0, -signal.SIGKILL, -signal.SIGTERM):
            raise Broken(f"{self.name} exited with {self.process.returncode}")
        self.launch(node=self.name)

    def stop(self):
        """Accepts any exit code: a service that has just started does not handle the signal yet."""
        self.end(signal.SIGTERM)

    def journals(self):
        """Returns the node's view of all journals, or None if it does not answer."""
        result = self.run("status", "--format", "json")
        return json.loads(result.stdout)["journals"] if result.returncode == 0 else None

    def away(self):
        """Returns why the node takes no part in the cluster, or an empty string."""
        return (self.journals() or {"away": ""})["away"]

    def await_away(self, reason=""):
        until(lambda: (away := self.away()) and reason in away, lambda: f"'{reason}' on {self.name}: {self.journals()}")

    def follow_advice(self, choice):
        """Runs the command that the status prints for `--join` or `--keep`."""
        printed = until(lambda: re.search(f"'clusport (recover {choice}[^']*)'", self.away()),
                        lambda: f"'{choice}' on {self.name}: {self.journals()}")
        result = self.run(*printed[1].split())
        if result.returncode != 0:
            raise Broken(f"{printed[0]} on {self.name}: {result.stderr}")

    def join(self):
        """Joins the leader of another history, in any release."""
        self.await_away("another history")
        until(lambda: self.run("recover", "--join", "--yes").returncode == 0)

    def set_value(self, value):
        """Returns whether the cluster has taken a change."""
        return self.run("registry", "set", "Test", "value", value).returncode == 0

    def get_value(self):
        return self.run("registry", "get", "Test", "value").stdout

    def dump(self):
        return subprocess.run([f"{BUILD}/tests/unit/journal/journal_dump", self.journal], check=True, capture_output=True).stdout


def check_programs(known):
    """Checks what registry_load.py prints at its end."""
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


class Cluster:
    """With `has_disks`, each node has a small file system of its own. That needs a mount namespace."""

    def __init__(self, count=3, has_disks=False):
        self.count, self.has_disks = count, has_disks
        self.folder = tempfile.mkdtemp(prefix="clusport-nodes-")
        self.network_folder = f"{self.folder}/network"
        os.mkdir(self.network_folder)
        self.network = Network(self.network_folder, count)
        self.nodes = [Node(self, i + 1) for i in range(count)]
        self.load = None

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        self.close(keep=error is not None)

    def close(self, keep):
        for node in self.nodes:
            node.kill()
            node.log.close()
        if self.load:
            self.load.kill()
            self.load.communicate()
        self.network.close()
        if keep:  # It takes a copy, because the disks go with this process.
            shutil.copytree(self.folder, f"{self.folder}-kept", symlinks=True,
                            ignore=shutil.ignore_patterns("filler", "network", "clusport.sock", "forwarded"))
            print(f"The nodes' logs and journals are in {self.folder}-kept", file=sys.stderr)
        if self.has_disks:
            subprocess.run(["umount", "--lazy", *(node.folder for node in self.nodes)], check=True)
        shutil.rmtree(self.folder)

    def start_all(self):
        for node in self.nodes:
            node.start()
        self.wait_until_well()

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

    def leave_survivor(self, value):
        """Of two nodes, makes node2 the only voter and wipes node1. Both are stopped then."""
        first, second = self.nodes
        self.start_all()
        first.stop()
        until(lambda: second.set_value(value))
        until(lambda: b"Test" in second.dump())
        second.stop()
        shutil.rmtree(first.state)

    def is_well(self):
        for node in self.nodes:
            if not node.is_running():
                raise Broken(f"{node.name} exited with {node.process.returncode}")
        return all(view and not view["away"] and len(view["nodes"]) == self.count and
                   all(n["state"] == "voter" and n["behind"] < 100 for n in view["nodes"])
                   for view in map(Node.journals, self.nodes))

    def wait_until_well(self):
        until(self.is_well, lambda: f"the votes of all nodes: {json.dumps([node.journals() for node in self.nodes])}")

    def are_equal(self):
        """Byte by byte, but for the oldest changes: a node whose disk was full has fewer of them."""
        dumps = [node.dump().splitlines() for node in self.nodes]
        first = max(next((int(line.split()[1]) for line in lines if line.startswith(b"change ")), 0) for lines in dumps)
        kept = {tuple(line for line in lines if not line.startswith(b"change ") or int(line.split()[1]) >= first)
                for lines in dumps}
        return len(kept) == 1

    def compare_journals(self):
        until(self.are_equal, "equal journals")

    def start_load(self, nodes, program=f"{SOURCE}/tests/support/registry_load.py", environment=ENVIRONMENT):
        """Starts programs that write and watch. They try the nodes in this order."""
        with open(f"{self.folder}/load", "wb") as log:
            self.load = subprocess.Popen([*DIES_WITH_TEST, sys.executable, program, "3", "3"],
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                                         env={**environment, "CLUSPORT_SOCKET": ":".join(node.socket for node in nodes)})
        if not self.load.stdout.readline():
            raise Broken("the programs do not begin")

    def finish_load(self):
        """Ends the programs, checks what they saw and the journals, and stops the nodes. Returns the number of writes."""
        print(file=self.load.stdin, flush=True)
        line = self.load.stdout.readline()
        if not line:
            raise Broken("the programs failed")
        write(f"{self.folder}/known", line)
        known = json.loads(line)
        self.compare_journals()
        check_programs(known)
        for node in self.nodes:
            node.stop()
        return sum(len(writer["done"]) for writer in known["written"])


class ClusterTest(unittest.TestCase, Cluster):
    """Each test has a new cluster of `count` nodes, which are not started yet."""

    count = 3

    def run(self, result=None):
        failed = len(result.errors) + len(result.failures)
        Cluster.__init__(self, self.count)
        try:
            super().run(result)
        finally:
            self.close(keep=len(result.errors) + len(result.failures) > failed)
