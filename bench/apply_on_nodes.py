#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The CPU time of `clusport apply` beside `crm configure load update`: apply_on_nodes.py BUILD.

It needs root. Three nodes (tools/lab) get stopped resources. The time of the tool counts, and that
of ClusPort and Pacemaker on all nodes, as cost.py finds it."""

import os
from pathlib import Path

from apply import BUILD, CLUSPORT, TYPE, describe_site, report
from pacemaker_agents import NODES, Lab
from scale import read_parts_at_rest

COUNT = 100
ROWS = ("new", 1.0), ("without drift", 0.5), ("each with a changed parameter", 1.0)
TIMED = 'TIMEFORMAT="%U %S"; { time "$@" &>/dev/null; } 2>&1'


def describe_primitives(value: str) -> str:
    return "".join(f"primitive r{i} {TYPE} params fake={value} meta target-role=Stopped\n"
                   for i in range(COUNT))


def measure_tool(is_ours: bool) -> list[float]:
    """Returns the seconds for each of the rows."""
    lab = Lab(BUILD, f"{os.environ.get('CLUSPORT_LAB', 'bench')}-{os.getpid()}")
    lab.run("up", str(len(NODES)), "--timing", "default")
    path = Path(lab.folder) / "site"
    tool = [CLUSPORT, "apply"] if is_ours else ["crm", "configure", "load", "update"]
    times = []
    try:
        for value in "1", "1", "2":
            path.write_text(describe_site(COUNT, COUNT, value) if is_ours
                            else describe_primitives(value))
            before = read_parts_at_rest(lab)
            client = lab.run("node1", "bash", "-c", TIMED, "-", *tool, str(path))
            services = read_parts_at_rest(lab) - before
            times.append(sum(map(float, client.split())) + sum(services.values()) / 1e6)
    finally:
        lab.run("down")
    return times


def main() -> None:
    for (row, share), ours, theirs in zip(ROWS, measure_tool(True), measure_tool(False)):
        report(f"{COUNT} resources on Pacemaker, {row}", ours, share * theirs,
               f" (crm takes {theirs:.2f} s)")


if __name__ == "__main__":
    main()
