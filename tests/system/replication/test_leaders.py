#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Checks a leader and a program while no node leads or another history begins: test_leaders.py BUILD"""

import json
import subprocess
import sys

from harness import LIMIT, main, until
from replicated import ENVIRONMENT, ClusterTest
from service import DIES_WITH_TEST

# Claims a reader, says with what result, and holds it until its input ends.
CLAIM = """
import ctypes, sys, clusport
revision = ctypes.c_uint64()
with clusport.Cluster() as cluster:
    print(clusport._api.lib.ClusportClaimReader(ctypes.c_void_p(cluster._handle), "reader", ctypes.c_uint64(0),
                                                ctypes.byref(revision)), flush=True)
    sys.stdin.read()
"""
# Opens a group, and moves it when its input ends. Prints the result.
MOVE = """
import sys, clusport
lib = clusport._api.lib
with clusport.Cluster() as cluster:
    group = lib.OpenClusterGroup(cluster._handle, sys.argv[1])
    print(bool(group), flush=True)
    sys.stdin.read()
    print(lib.MoveClusterGroup(group, None))
"""
ERROR_IO_PENDING, ERROR_TIMEOUT = 997, 1460


class Leaders(ClusterTest):
    def test_a_recovered_history_counts(self):
        """Two of three lead already when the third comes, which the administrator let continue alone."""
        first, second, third = self.nodes
        self.start_all()
        self.network.cut([0, 1, 1])
        self.network.tell()
        first.await_away()
        self.assertEqual(first.run("recover", "--yes").returncode, 0)
        until(lambda: first.set_value("alone"))
        self.network.slow(1, 1)  # the others decide without it
        self.network.merge()
        for node in second, third:
            node.await_away("another history")
        self.assertNotEqual(second.run("recover", "--yes").returncode, 0, "a journal that was given up replaces the cluster's")
        for node in second, third:
            self.assertEqual(node.run("recover", "--join", "--yes").returncode, 0)
        self.wait_until_well()
        self.assertIn("alone", third.get_value())

    @staticmethod
    def claim(node):
        """Returns the program that holds the reader, or None if another one does."""
        program = subprocess.Popen([*DIES_WITH_TEST, sys.executable, "-c", CLAIM], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   text=True, env={**ENVIRONMENT, "CLUSPORT_SOCKET": node.socket})
        if program.stdout.readline() == "0\n":
            return program
        program.communicate()
        return None

    def test_a_reader_is_free_if_its_program_exits_without_a_leader(self):
        first, _, third = self.nodes
        self.start_all()
        holder = self.claim(third)
        self.assertTrue(holder)
        self.assertIsNone(self.claim(first))
        self.network.cut([0, 1, 2])
        self.network.tell()
        third.await_away()
        holder.communicate()
        self.network.merge()
        self.wait_until_well()
        until(lambda: self.claim(first)).communicate()

    def prepare_moves(self, group):
        """Returns a program for each node, which is about to move the group."""
        programs = [subprocess.Popen([*DIES_WITH_TEST, sys.executable, "-c", MOVE, group], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     text=True, env={**ENVIRONMENT, "CLUSPORT_SOCKET": node.socket, "CLUSPORT_CALL_TIMEOUT": "4"})
                    for node in self.nodes]
        self.assertEqual([program.stdout.readline() for program in programs], ["True\n"] * self.count)
        return programs

    @staticmethod
    def run_moves(programs):
        for program in programs:
            program.stdin.close()
        results = []
        for program in programs:
            with program:
                program.wait(LIMIT)
                results.append(int(program.stdout.read()))
        return results

    def test_only_a_move_that_has_begun_on_a_majority_is_pending(self):
        groups = [{"id": name, "name": name, "state": "Online", "owner": "1", "wanted": True} for name in ("slow", "ignored")]
        for node in self.nodes:
            node.variables.update(TEST_STATE=f', "groups": {json.dumps(groups)}', TEST_BEGINS="slow")
        self.start_all()
        for node in self.nodes:
            until(lambda: "ignored" in node.run("group", "list").stdout)
        self.assertEqual(self.run_moves(self.prepare_moves("slow") + self.prepare_moves("ignored")),
                         [ERROR_IO_PENDING] * 3 + [ERROR_TIMEOUT] * 3)
        programs = self.prepare_moves("slow")
        self.network.cut([0, 1, 2])  # the leader has not noticed, and its adapter begins the move
        self.assertEqual(self.run_moves(programs), [ERROR_TIMEOUT] * 3)


if __name__ == "__main__":
    main()
