#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The first start of a cluster, node by node: test_first_start.py BUILD. One of three waits and says for whom; two begin
the history; the third gets it. A single node continues after `clusport recover`."""

import os
import subprocess
import sys
import time

from test_faults import BUILD, ENVIRONMENT, LIMIT, Broken, Case, run


def clusport(node, *arguments):
    return subprocess.run([os.path.join(BUILD, "src/cli/clusport"), *arguments], timeout=LIMIT, capture_output=True,
                          text=True, env={**ENVIRONMENT, "CLUSPORT_SOCKET": node.socket})


def wait_for(what, condition):
    end = time.monotonic() + LIMIT
    while not condition():
        if time.monotonic() > end:
            raise Broken(f"not in time: {what}")
        time.sleep(0.05)


class FirstStart(Case):
    def run(self):
        first, second, third = self.nodes
        first.start()
        wait_for("it waits", lambda: "node2 and node3" in (first.journals() or {"away": ""})["away"])
        refused = clusport(first, "registry", "set", "Test", "value", "data")
        if refused.returncode == 0 or "node2 and node3" not in refused.stderr:
            raise Broken(f"a change without a cluster: {refused}")
        second.start()
        wait_for("two begin", lambda: clusport(first, "registry", "set", "Test", "value", "data").returncode == 0)
        third.start()
        self.wait_until_well()
        if "data" not in clusport(third, "registry", "get", "Test", "value").stdout:
            raise Broken("the third node has not everything")
        self.compare_journals()
        return 1


class Alone(Case):
    def run(self):
        first = self.nodes[0]
        first.start()
        wait_for("it waits", lambda: (first.journals() or {"away": ""})["away"])
        told = clusport(first, "recover")
        if "--yes" not in told.stdout + told.stderr or not first.journals()["away"]:
            raise Broken(f"what it would do was not said: {told}")
        if clusport(first, "recover", "--yes").returncode != 0:
            raise Broken("it does not begin alone")
        wait_for("it continues", lambda: clusport(first, "registry", "set", "Test", "value", "alone").returncode == 0)
        for node in self.nodes[1:]:
            node.start()
        self.wait_until_well()
        if "alone" not in clusport(self.nodes[2], "registry", "get", "Test", "value").stdout:
            raise Broken("the others have not joined its history")
        return 1


if __name__ == "__main__":
    sys.exit(0 if run(FirstStart(1, False, count=3)) and run(Alone(2, False, count=3)) else 1)
