#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How long an installer takes, and how long it holds up a recovery, beside pcs: installer.py BUILD [RESOURCES...]. Root.

Three nodes (tools/lab) run 9 resources, and then 99. A program creates and starts 30 groups, call after call, or a loop of
`pcs resource create` does. Each gets new nodes for an undisturbed run, and for one in which nine of the old resources fail."""

import json
import os
import sys
from statistics import median

from pacemaker_agents import HERE, NODES, Lab
from scale import prepare

GROUPS, FAILURES = 30, 9
TOOLS = "ClusPort", "pcs"


def install(count: int, tool: str, failures: int) -> tuple[float, list[float]]:
    """Returns the seconds until all groups run, and those of each recovery."""
    lab = Lab(os.path.realpath(sys.argv[1]), f"bench-{os.getpid()}")
    lab.run("up", str(len(NODES)), "--timing", "default")
    try:
        prepare(lab, count)
        lab.run("node1", "crm_resource", "--wait")
        duration, recoveries = json.loads(lab.run("node1", "env", f"LD_LIBRARY_PATH={lab.build}/src/lib", f"PYTHONPATH={HERE}/../python",
                                                  HERE + "/installer_on_node.py", tool, str(GROUPS), str(failures)))
        return duration, recoveries
    finally:
        lab.run("down")


def main() -> None:
    for count in map(int, sys.argv[2:] or (9, 99)):
        print(f"== {count} resources", flush=True)
        ours, theirs = (install(count, tool, 0)[0] for tool in TOOLS)
        print(f"{GROUPS} groups: time / that of pcs {ours / theirs:.2f} ({ours:.1f} s and {theirs:.1f} s)", flush=True)
        for tool in TOOLS:
            duration, recoveries = install(count, tool, FAILURES)
            print(f"recovery beside {tool}: median {median(recoveries):.2f} s, longest {max(recoveries):.2f} s; "
                  f"the groups took {duration:.1f} s", flush=True)


if __name__ == "__main__":
    main()
