#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The first start of a cluster, node by node: test_first_start.py BUILD. One of three waits and says for whom; two begin
the history; the third gets it. A single node continues after `clusport recover`."""

from harness import main, until
from replicated import ClusterTest


class FirstStart(ClusterTest):
    def test_node_by_node(self):
        first, second, third = self.nodes
        first.start()
        first.await_away("node2 and node3")
        refused = first.run("registry", "set", "Test", "value", "data")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("node2 and node3", refused.stderr)
        second.start()
        until(lambda: first.set_value("data"))
        self.start_all()
        self.assertIn("data", third.get_value())
        self.compare_journals()

    def test_alone(self):
        first, _, third = self.nodes
        first.start()
        first.await_away()
        told = first.run("recover")
        self.assertIn("--yes", told.stdout + told.stderr)
        self.assertTrue(first.away())
        self.assertEqual(first.run("recover", "--yes").returncode, 0)
        until(lambda: first.set_value("alone"))
        self.start_all()
        self.assertIn("alone", third.get_value())


if __name__ == "__main__":
    main()
