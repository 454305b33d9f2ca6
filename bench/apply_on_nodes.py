#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport apply` beside `crm configure load update`: apply_on_nodes.py BUILD [RESOURCES...].

It needs root. Three nodes (tools/lab) get 100 stopped resources, and then 300, in groups with a
chain of five each. For crm these are Pacemaker's groups, which need no constraints. The CPU time of
the tool counts, and that of ClusPort and Pacemaker on all nodes until they are at rest, as cost.py
finds it. The duration is the tool's."""

import os
import sys
from pathlib import Path

from apply import BUILD, CLUSPORT, TYPE, describe_site, report
from pacemaker_agents import NODES, Lab
from scale import read_parts_at_rest

GROUP_SIZE = 5
# Each row has its parameter's value, and the shares of crm's CPU time and duration that we may take.
ROWS = ("new", "1", 1.0, 0.5), ("without drift", "1", 0.5, 0.5), ("each with a changed parameter", "2", 1.0, 1.0)
TIMED = 'TIMEFORMAT="%R %U %S"; { time "$@" &>/dev/null; } 2>&1'


def describe_chains(count: int, value: str) -> str:
    links = (f"clusport resource depend r{i} r{i - 1}\n" for i in range(count) if i % GROUP_SIZE)
    return describe_site(count, GROUP_SIZE, value).replace("# end\n", "".join([*links, "# end\n"]))


def describe_for_crm(count: int, value: str) -> str:
    primitives = (f"primitive r{i} {TYPE} params fake={value} meta target-role=Stopped\n" for i in range(count))
    groups = (f"group g{i} {' '.join(f'r{i * GROUP_SIZE + k}' for k in range(GROUP_SIZE))}\n"
              for i in range(count // GROUP_SIZE))
    return "".join([*primitives, *groups])


def measure_tool(is_ours: bool, count: int) -> list[tuple[float, float]]:
    """Returns the CPU time and the duration for each of the rows, in seconds."""
    lab = Lab(BUILD, f"{os.environ.get('CLUSPORT_LAB', 'bench')}-{os.getpid()}")
    lab.run("up", str(len(NODES)), "--timing", "default")
    path = Path(lab.folder) / "site"
    tool = [CLUSPORT, "apply", "--timeout", "900s"] if is_ours else ["crm", "configure", "load", "update"]
    times = []
    try:
        for _, value, _, _ in ROWS:
            path.write_text(describe_chains(count, value) if is_ours else describe_for_crm(count, value))
            before = read_parts_at_rest(lab)
            duration, *client = map(float, lab.run("node1", "bash", "-c", TIMED, "-", *tool, str(path)).split())
            services = read_parts_at_rest(lab) - before
            times.append((sum(client) + sum(services.values()) / 1e6, duration))
    finally:
        lab.run("down")
    return times


def main() -> None:
    for count in map(int, sys.argv[2:] or ["100", "300"]):
        for (row, _, *shares), ours, theirs in zip(ROWS, measure_tool(True, count), measure_tool(False, count)):
            for measure, share, own_s, other_s in zip(("CPU time", "duration"), shares, ours, theirs):
                report(f"{count} resources on Pacemaker, {row}, {measure}", own_s, share * other_s,
                       f" (crm takes {other_s:.2f} s)")


if __name__ == "__main__":
    main()
