#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares the CPU time of the command line, Python and HTTP with that of etcd's and Redis's own clients, at two sizes."""

import argparse
import os
import re
from collections.abc import Iterator
from contextlib import ExitStack

import interfaces_meter as meter
from interfaces_live import rows_of_live_events, rows_of_writes
from interfaces_rows import LINEAR, Row, rows_of_all_objects, rows_of_events, rows_of_one_object
from interfaces_sides import SHAPES, Cluster, Pacemaker, Peers, Shape, SingleMachine

EVENTS_PER_RESOURCE = 10


def make_rows(stack: ExitStack, build: str, size: int, shape_name: str) -> Iterator[Row]:
    """Sets up all sides. A row is measured before the next one is made."""
    cluster: Cluster
    if shape_name == "pacemaker":
        cluster = Pacemaker(stack, build, size, SHAPES[shape_name])
    else:
        cluster = SingleMachine(stack, build, size, SHAPES[shape_name])
        # A resource that fails again would use up its restarts. The failures also make most of the events.
        failures = min(cluster.fail_each_fourth(first) for first in (2, 3))
        yield Row("a failure of each fourth", lambda: failures, None, LINEAR)
    count = min(size * EVENTS_PER_RESOURCE, cluster.revision())
    peers = Peers(cluster, count)
    cluster.serve()
    yield from rows_of_all_objects(cluster, peers)
    yield from rows_of_one_object(cluster, peers)
    yield from rows_of_events(cluster, peers, count)
    if isinstance(cluster, SingleMachine):  # the peers write on one machine too
        yield from rows_of_live_events(cluster, peers)
        yield from rows_of_writes(cluster, peers)
    if shape_name == "usual":
        daemons = SingleMachine(stack, build, size // 10, Shape(agent="daemon"))
        yield Row("the start beside a tenth as many daemons", daemons.restart, None, LINEAR)
        wide = SingleMachine(stack, build, size, SHAPES["many-properties"])
        wide.serve()
        for row in rows_of_all_objects(wide, peers):
            if row.name in ("export", "status"):
                yield row._replace(name=f"{row.name}, 30 properties each")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--sizes", type=int, nargs="+", default=[1000, 10000], help="numbers of resources")
    parser.add_argument("--shape", choices=SHAPES, default="usual")
    parser.add_argument("--only", default="", help="a regular expression for the names of rows")
    arguments = parser.parse_args()
    build = os.path.realpath(arguments.build)
    os.environ.update(ETCDCTL_API="3", LC_ALL="C.UTF-8")

    first_costs: dict[str, float] = {}  # of one resource, at the smallest size
    for size in sorted(arguments.sizes):
        print(f"== {size:,} resources, {arguments.shape}\n{'':42}{'ms':>9}  {'compared with':26}{'ms':>9}{'ratio':>7}{'target':>7}")
        with ExitStack() as stack:
            for row in make_rows(stack, build, size, arguments.shape):
                if not re.search(arguments.only, row.name):
                    continue
                ours, *theirs = meter.least_in_turns(row.measure, *([row.peer.measure] if row.peer else []))
                line = f"{row.name:42}{ours * 1000:9.1f}"
                if row.peer or row.name in first_costs:
                    name, other = (row.peer.name, theirs[0]) if row.peer else ("linear growth", first_costs[row.name] * size)
                    line += f"  {name:26}{other * 1000:9.1f}{ours / other:7.2f}{row.target:7.2f}" + "  MISSED" * (ours / other > row.target)
                first_costs.setdefault(row.name, ours / size)
                print(line, flush=True)


if __name__ == "__main__":
    main()
