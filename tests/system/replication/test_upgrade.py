#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Three nodes are upgraded one after the other while programs write and watch: test_upgrade.py BUILD. The new version is
another clusportd, which knows a newer format of entries. The format is raised when all nodes can read it, and from then on the
old version is refused."""

from harness import main
from replicated import ClusterTest

OLD, NEW = "src/service/clusportd", "tests/system/replication/clusportd"


def replace(node, program):
    node.stop()
    node.program = program
    node.start()


class Upgrade(ClusterTest):
    def formats(self):
        return {node.journals()["format"] for node in self.nodes}

    def test_upgrade(self):
        self.start_all()
        self.start_load(self.nodes)
        for node in self.nodes:
            self.assertEqual(self.formats(), {1})
            replace(node, NEW)
            self.wait_until_well()
        self.assertEqual(self.formats(), {2})
        replace(self.nodes[0], OLD)
        self.nodes[0].await_away("newer version")
        replace(self.nodes[0], NEW)
        self.wait_until_well()
        self.finish_load()


if __name__ == "__main__":
    main()
