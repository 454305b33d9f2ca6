# SPDX-License-Identifier: MIT
"""Three nodes of a cluster are upgraded one after the other while programs write and watch. The
services are real; Corosync and Pacemaker are stand-ins."""

import contextlib
import json
import subprocess
from collections.abc import Iterator

from files import read
from harness import until
from replicated import Broken, Cluster, Node
from service import DIES_WITH_TEST
from version import Version


@contextlib.contextmanager
def listen(released: Version, node: Node) -> Iterator[str]:
    """Yields the file to which a released program, on this node only, writes all events."""
    path = f"{node.folder}/events"
    command = [released.path("src/cli/clusport"), "watch", "--since", "0", "--format", "json"]
    with open(path, "wb") as file, subprocess.Popen([*DIES_WITH_TEST, *command], stdout=file,
                                                    env=node.environment) as watch:
        try:
            yield path
        finally:
            watch.kill()


def read_changes(path: str, last: int) -> list[dict]:
    """Leaves out what only that node tells, such as a reconnection, and an incomplete line."""
    events = map(json.loads, read(path).split("\n")[:-1])
    return [event for event in events if 0 < event.get("revision", 0) <= last]


def compare_listeners(paths: list[str], last: int) -> None:
    until(lambda: all(read_changes(path, last)[-1]["revision"] == last for path in paths),
          f"revision {last} at each listener")
    first, *others = (read_changes(path, last) for path in paths)
    if [event["revision"] for event in first] != list(range(1, last + 1)):
        raise Broken(f"{paths[0]} does not have each revision once")
    if any(events != first for events in others):
        raise Broken(f"the events differ: {paths}")


def read_revision(node: Node) -> int:
    return json.loads(node.run("status", "--format", "json").stdout)["revision"]


def await_writes(node: Node) -> int:
    wanted = read_revision(node) + 50
    until(lambda: read_revision(node) >= wanted, f"writes on {node.name}")
    return wanted


def upgrade(released: Version, today: Version, programs: Version) -> int:
    """Returns the number of writes."""
    with Cluster() as cluster, contextlib.ExitStack() as listeners:
        for node in cluster.nodes:
            node.use_build(released.build)
        cluster.start_all()
        paths = [listeners.enter_context(listen(released, node)) for node in cluster.nodes]
        cluster.start_load(cluster.nodes, programs.source_path("tests/support/registry_load.py"),
                           programs.environment())
        for node in cluster.nodes:
            await_writes(node)
            node.stop()
            node.use_build(today.build)
            cluster.start_all()
        compare_listeners(paths, await_writes(cluster.nodes[0]))
        return cluster.finish_load()


def check(released, today, report):
    report.begin(f"Three nodes of {released.name} become today's one after the other")
    for programs in released, today:
        writes = upgrade(released, today, programs)
        report.passed(f"programs with the library of {programs.name}, {writes} writes")
