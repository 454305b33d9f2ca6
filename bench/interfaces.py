#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares the CPU time of the command line, Python and HTTP with that of etcd's and Redis's own clients, at two sizes."""

import argparse
import os
import re
from collections.abc import Iterator
from contextlib import ExitStack
from functools import cached_property

import interfaces_meter as meter
from interfaces_live import rows_of_live_events, rows_of_writes
from interfaces_reconcile import rows_of_reconcilers
from interfaces_rows import (LINEAR, Row, rows_of_all_objects, rows_of_events,
                             rows_of_many_properties, rows_of_one_object)
from interfaces_sides import SHAPES, Cluster, Pacemaker, Peers, Shape, SingleMachine

EVENTS_PER_RESOURCE = 10


class Bench:
    """The rows at one size, in parts. A part sets up only what it needs, and a row is measured
    before the next one is made."""

    def __init__(self, stack: ExitStack, build: str, size: int, shape_name: str) -> None:
        self.stack, self.build, self.size, self.shape_name = stack, build, size, shape_name

    def single_machine(self, size: int, shape: Shape) -> SingleMachine:
        return SingleMachine(self.stack, self.build, size, shape)

    @cached_property
    def cluster(self) -> Cluster:
        cluster: Cluster
        if self.shape_name == "pacemaker":
            cluster = Pacemaker(self.stack, self.build, self.size, SHAPES[self.shape_name])
        else:
            cluster = machine = self.single_machine(self.size, SHAPES[self.shape_name])
            # A resource that fails again would use up its restarts. The failures also make most of
            # the events.
            self.failure_seconds = min(machine.fail_each_fourth(first) for first in (2, 3))
        cluster.serve()
        return cluster

    @cached_property
    def peers(self) -> Peers:
        return Peers(self.cluster, min(self.size * EVENTS_PER_RESOURCE, self.cluster.revision()))

    def reads(self) -> Iterator[Row]:
        if isinstance(self.cluster, SingleMachine):
            yield Row("a failure of each fourth", lambda: self.failure_seconds, None, LINEAR)
        yield from rows_of_all_objects(self.cluster, self.peers)
        yield from rows_of_one_object(self.cluster, self.peers)
        yield from rows_of_events(self.cluster, self.peers, self.peers.event_count)

    def changes(self) -> Iterator[Row]:
        if isinstance(self.cluster, SingleMachine):  # the peers write on one machine too
            yield from rows_of_live_events(self.cluster, self.peers)
            yield from rows_of_writes(self.cluster, self.peers)

    def reconcile(self) -> Iterator[Row]:
        if isinstance(self.cluster, SingleMachine):
            yield from rows_of_reconcilers(self.cluster, self.peers)

    def daemons(self) -> Iterator[Row]:
        if self.shape_name == "usual":
            cluster = self.single_machine(self.size // 10, Shape(agent="daemon"))
            yield Row("the start beside a tenth as many daemons", cluster.restart, None, LINEAR)

    def properties(self) -> Iterator[Row]:
        if self.shape_name == "usual":
            cluster = self.single_machine(self.size, SHAPES["many-properties"])
            yield from rows_of_many_properties(cluster, Peers(cluster, self.size))


PARTS = ["reads", "changes", "reconcile", "daemons", "properties"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--sizes", type=int, nargs="+", default=[1000, 10000], help="numbers of resources")
    parser.add_argument("--shape", choices=SHAPES, default="usual")
    parser.add_argument("--parts", choices=PARTS, nargs="+", default=PARTS)
    parser.add_argument("--only", default="", help="a regular expression for the names of rows")
    arguments = parser.parse_args()
    build = os.path.realpath(arguments.build)
    os.environ.update(ETCDCTL_API="3", LC_ALL="C.UTF-8")

    first_costs: dict[str, float] = {}  # of one resource, at the smallest size
    for size in sorted(arguments.sizes):
        print(f"== {size:,} resources, {arguments.shape}\n{'':42}{'ms':>9}  {'compared with':26}{'ms':>9}{'ratio':>7}{'target':>7}")
        with ExitStack() as stack:
            bench = Bench(stack, build, size, arguments.shape)
            for row in (row for part in arguments.parts for row in getattr(bench, part)()):
                if not re.search(arguments.only, row.name):
                    continue
                ours, *theirs = meter.least_in_turns(row.measure, *([row.peer.measure] if row.peer else []))
                scale = 1 if row.is_count else 1000
                line = f"{row.name:42}{ours * scale:9.1f}"
                if row.peer or row.name in first_costs:
                    name, other = (row.peer.name, theirs[0]) if row.peer else ("linear growth", first_costs[row.name] * size)
                    line += f"  {name:26}{other * scale:9.1f}{ours / other:7.2f}{row.target:7.2f}"
                    # A count over a time can have one more at its edge.
                    line += "  MISSED" * ((ours - row.is_count) / other > row.target)
                first_costs.setdefault(row.name, ours / size)
                print(line, flush=True)


if __name__ == "__main__":
    main()
