# SPDX-License-Identifier: MIT
"""Three nodes of a cluster are upgraded one after the other while programs write and watch. The services are real; Corosync and
Pacemaker are stand-ins."""

from replicated import Cluster


def upgrade(released, today, programs):
    """Returns the number of writes."""
    with Cluster() as cluster:
        for node in cluster.nodes:
            node.use_build(released.build)
        cluster.start_all()
        cluster.start_load(cluster.nodes, programs.source_path("tests/support/registry_load.py"), programs.environment())
        for node in cluster.nodes:
            node.stop()
            node.use_build(today.build)
            cluster.start_all()
        return cluster.finish_load()


def check(released, today, report):
    report.begin(f"Three nodes of {released.name} become today's one after the other")
    for programs in released, today:
        report.passed(f"programs with the library of {programs.name}, {upgrade(released, today, programs)} writes")
