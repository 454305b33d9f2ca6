#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Three nodes are upgraded one after the other while programs write and watch: test_upgrade.py BUILD. The new version is
another clusportd, which knows a newer format of entries. The format is raised when all nodes can read it, and from then on the
old version is refused."""

import json
import os
import sys
import time

from test_faults import BUILD, LIMIT, Broken, Case, run

OLD, NEW = (os.path.join(BUILD, path) for path in ("src/service/clusportd", "tests/system/replication/clusportd"))


class Upgrade(Case):
    def expect_format(self, number):
        formats = {node.journals()["format"] for node in self.nodes}
        if formats != {number}:
            raise Broken(f"the format is {formats}, not {number}")

    def replace(self, node, program):
        node.stop()
        node.program = program
        node.start()

    def wait_until_refused(self, node):
        """It stays out, and says why."""
        end = time.monotonic() + LIMIT
        while "newer version" not in (node.journals() or {"away": ""})["away"]:
            if time.monotonic() > end:
                raise Broken(f"the old version is not refused: {json.dumps(node.journals())}")
            time.sleep(0.1)

    def run(self):
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        self.start_load()
        for node in self.nodes:
            self.expect_format(1)
            self.replace(node, NEW)
            self.wait_until_well()
        self.expect_format(2)
        self.replace(self.nodes[0], OLD)
        self.wait_until_refused(self.nodes[0])
        self.replace(self.nodes[0], NEW)
        self.wait_until_well()
        return self.finish()


if __name__ == "__main__":
    sys.exit(0 if run(Upgrade(1, False, count=3)) else 1)
