#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs write and watch while nodes and services die: test_histories.py BUILD. tests/support/history/run records what the
programs and the nodes' services do, and its checker says whether it was right; the test itself only looks for the end."""

import glob
import os
import shutil
import subprocess

from harness import CLUSPORT
from nodes import FOLDER, NODES, Nodes, lab, main

HISTORY = os.environ.get("CLUSPORT_HISTORY")


class Histories(Nodes):
    @classmethod
    def tearDownClass(cls):
        """The checker compares the journals, too."""
        for node in NODES:
            lab("kill", node, check=True)
            for journal in glob.glob(f"{FOLDER}/{node}/clusport/clusport.db*") if HISTORY else ():
                if journal.endswith((".db", "-wal")):
                    shutil.copy(journal, f"{HISTORY}/{node}{os.path.basename(journal)[len('clusport'):]}")
        super().tearDownClass()

    def watch(self, *nodes):
        return self.spawn(nodes, CLUSPORT, "watch", "--filter", "registry.value", "--format", "json")

    def write(self, name, first, last):
        """No value twice: so a request that is carried out twice shows."""
        script = 'for i in $(seq "$3" "$4"); do "$1" registry set Test "$2" "$i"; done'
        return subprocess.Popen(["sh", "-c", script, "sh", CLUSPORT, name, str(first), str(last)], env=self.environment(*NODES),
                                stdout=subprocess.DEVNULL)

    def test_writers_and_watchers(self):
        watcher = self.watch(*NODES)
        for node in NODES:
            self.watch(node)
        for node in NODES:  # one of them leads
            writers = [self.write(f"{node}-{i}", 1, 20) for i in range(2)]
            self.inside(node, "pkill", "-KILL", "-x", "clusportd")
            for writer in writers:
                writer.wait()
            lab("start", node, check=True)
        writer = self.write("lost", 1, 20)
        lab("kill", "node1", check=True)
        writer.wait()
        lab("start", "node1", check=True)
        self.clusport("node1", "registry", "set", "Test", "last", "the end")
        self.assertTrue(any("the end" in line for line in watcher.stdout))
        if HISTORY:
            self.assertGreater(len(glob.glob(HISTORY + "/clusportd-*.records")), len(NODES))


if __name__ == "__main__":
    main()
