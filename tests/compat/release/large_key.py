# SPDX-License-Identifier: MIT
"""A cluster splits a large registry key into rows, but not beside a node of 1.7.0, whose follower
would mix up the values. Each node lists the same values in the same order throughout."""

import json

from harness import until
from replicated import Broken, Cluster, Node
from version import Version

PART_ROW = b"\nrow 10 "


class LargeKey:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.round = cluster, 0
        self.values: dict[str, str] = {}

    def change(self, *arguments: str) -> None:
        result = self.cluster.nodes[1].run("registry", *arguments)
        if result.returncode != 0:
            raise Broken(result.stderr)

    def set(self, name: str) -> None:
        self.values[name] = str(self.round) * 4000
        self.change("set", "Large", name, self.values[name])

    def read(self, node: Node) -> list[tuple[str, str]]:
        listed = json.loads(node.run("registry", "list", "Large", "--format", "json").stdout)
        return [(entry["name"], entry["value"]) for entry in listed["entries"]]

    def expect(self, is_split: bool) -> None:
        """Adds values, changes one in the middle, and deletes one, which may move the others."""
        self.round += 1
        for i in range(10):
            self.set(f"{9 - i}-{self.round}")
        self.set(list(self.values)[5])
        self.change("delete", "Large", name := list(self.values)[1])
        del self.values[name]
        for node in self.cluster.nodes:
            until(lambda: self.read(node) == list(self.values.items()), f"the key on {node.name}")
            until(lambda: (PART_ROW in node.dump()) == is_split, f"its rows on {node.name}")


def restart(cluster: Cluster, *versions: Version) -> None:
    """Makes node1 the leader: of two equal journals, that of the lower node id wins."""
    cluster.compare_journals()

    def attempt() -> bool:
        for node, version in zip(cluster.nodes, versions):
            node.stop()
            node.use_build(version.build)
        for node in cluster.nodes[:2]:
            node.start()
        until(lambda: (view := cluster.nodes[0].journals()) and view["leader"])
        cluster.start_all()
        return cluster.nodes[0].journals()["leader"] == "node1"
    until(attempt, "the lead of node1")


def check(released, today, report):
    report.begin(f"A large registry key beside {released.name}")
    with Cluster() as cluster:
        key = LargeKey(cluster)
        cluster.start_all()
        key.expect(is_split=True)
        for title, versions in (("a released leader", (released, today, today)),
                                ("no released node", (today, today, today)),
                                ("a released follower", (today, today, released))):
            restart(cluster, *versions)
            key.expect(is_split=released not in versions)
            report.passed(title)
        cluster.compare_journals()
