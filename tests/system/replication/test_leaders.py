#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Checks a leader and a program while no node leads or another history begins: test_leaders.py BUILD"""

import subprocess
import sys

from test_faults import DIES_WITH_TEST, ENVIRONMENT, Broken, Case, run
from test_first_start import clusport, wait_for

# Claims a reader, says with what result, and holds it until its input ends.
CLAIM = """
import ctypes, sys, clusport
revision = ctypes.c_uint64()
with clusport.Cluster() as cluster:
    print(clusport._api.lib.ClusportClaimReader(ctypes.c_void_p(cluster._handle), "reader", ctypes.c_uint64(0),
                                                ctypes.byref(revision)), flush=True)
    sys.stdin.read()
"""


def away(node):
    return (node.journals() or {"away": ""})["away"]


class Recovered(Case):
    """Two of three lead already when the third comes, which the administrator let continue alone: its history counts."""

    def run(self):
        first, second, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        self.network.cut([0, 1, 1])
        self.network.tell()
        wait_for("one of three waits", lambda: away(first))
        if clusport(first, "recover", "--yes").returncode != 0:
            raise Broken("it does not continue alone")
        wait_for("it continues", lambda: clusport(first, "registry", "set", "Test", "value", "alone").returncode == 0)
        self.network.slow(1, 1)  # the others decide without it
        self.network.merge()
        for node in second, third:
            wait_for("the others give way", lambda node=node: "another history" in away(node))
        if clusport(second, "recover", "--yes").returncode == 0:
            raise Broken("a journal that was given up takes the place of the cluster's")
        for node in second, third:
            if clusport(node, "recover", "--join", "--yes").returncode != 0:
                raise Broken("it cannot join")
        self.wait_until_well()
        if "alone" not in clusport(third, "registry", "get", "Test", "value").stdout:
            raise Broken("the others have not joined its history")
        return 1


class Reader(Case):
    """A program ends while nobody leads: what it had claimed is free afterwards."""

    def claim(self, node):
        program = subprocess.Popen([*DIES_WITH_TEST, sys.executable, "-c", CLAIM], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   text=True, env={**ENVIRONMENT, "CLUSPORT_SOCKET": node.socket})
        result = program.stdout.readline().strip()
        if result != "0":
            program.communicate()
        return program if result == "0" else None

    def run(self):
        first, _, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        holder = self.claim(third)
        if not holder or self.claim(first):
            raise Broken("a reader is not claimed by one program")
        self.network.cut([0, 1, 2])
        self.network.tell()
        wait_for("nobody leads", lambda: away(third))
        holder.communicate()
        self.heal()
        self.wait_until_well()
        claimed = []
        wait_for("the reader is free", lambda: claimed.append(self.claim(first)) or claimed[-1])
        claimed[-1].communicate()
        return 1


if __name__ == "__main__":
    sys.exit(0 if run(Recovered(1, False, count=3)) and run(Reader(2, False, count=3)) else 1)
