# SPDX-License-Identifier: MIT
"""A node brings another journal to a running cluster, and one side has the previous release.
There is at most one leader, and each choice ends the conflict."""

import itertools

from harness import until
from replicated import Broken, Cluster


def meet(cluster, newcomers_version, clusters_version):
    """Returns the newcomer and a running node."""
    newcomer, *others = cluster.nodes[::-1] if cluster.count == 2 else cluster.nodes
    for node in cluster.nodes:
        node.use_build((newcomers_version if node is newcomer else clusters_version).build)
    if cluster.count == 2:
        cluster.leave_survivor("older")
        cluster.run_alone(others[0], "younger")
    else:
        cluster.run_alone(newcomer, "older")
    for node in others:
        node.start()
    for node in others:
        until(lambda: node.name in node.run("node", "list").stdout)
        until(lambda: (view := node.journals()) and view["leader"] and not view["away"])
    newcomer.start()
    return newcomer, others[0]


def find_leaders(cluster):
    return [node for node in cluster.nodes if until(node.journals)["leader"] == node.name]


def play(count, is_newcomer_released, choice, released, today):
    with Cluster(count) as cluster:
        versions = (released, today) if is_newcomer_released else (today, released)
        newcomer, running = meet(cluster, *versions)
        newcomer.await_away("recover --join")
        leaders = find_leaders(cluster)
        if len(leaders) > 1 or newcomer in leaders:
            raise Broken(f"these lead: {[node.name for node in leaders]}")
        newcomer.follow_advice(choice)
        if choice == "--keep":
            for node in set(cluster.nodes) - {newcomer}:
                node.join()
        cluster.wait_until_well()
        cluster.compare_journals()
        if ("older" in running.get_value()) != (choice == "--keep"):
            raise Broken("the cluster has the journal that was not chosen")
        return leaders[0].name if leaders else "no node"


def check(released, today, report):
    report.begin(f"Journals conflict beside {released.name}")
    cases = itertools.product((2, 3), (True, False), ("--join", "--keep"))
    for count, is_released, choice in cases:
        leader = play(count, is_released, choice, released, today)
        report.passed(f"{count} nodes, newcomer of {(released if is_released else today).name}: "
                      f"{leader} leads until {choice}")
