#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs in a node, for installer.py: installer_on_node.py TOOL GROUPS FAILURES. Creates and starts the groups, and meanwhile lets so
many of the old resources fail, at even distances. Prints the seconds until all groups run, and those of each recovery."""

import json
import subprocess
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor

import clusport

AGENT = "ocf:pacemaker:Dummy"
LIMIT_S = 600


def create_by_clusport(cluster: clusport.Cluster, number: int) -> None:
    group = cluster.create_group(f"new{number}")
    cluster.create_resource(f"app{number}", group=group.name, type=AGENT)
    group.online()


def create_by_pcs(cluster: clusport.Cluster, number: int) -> None:
    subprocess.run(["pcs", "resource", "create", f"app{number}", AGENT, "--group", f"new{number}"], check=True,
                   stdout=subprocess.DEVNULL)


def measure_recovery(cluster: clusport.Cluster, name: str) -> float:
    resource = cluster.resources[name]
    command = ["crm_resource", "--fail", "--resource", name, "--node", str(resource.owner)]
    with cluster.watch("resource.state", objects=[resource], timeout=LIMIT_S) as events:
        began = time.monotonic()
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        next(event for event in events if event.new == "Online")
        return time.monotonic() - began


def main() -> None:
    create = {"ClusPort": create_by_clusport, "pcs": create_by_pcs}[sys.argv[1]]
    groups, failures = map(int, sys.argv[2:])
    failures_after = {groups * (i + 1) // (failures + 1) for i in range(failures)}
    recoveries: list[Future[float]] = []
    with clusport.Cluster() as cluster, ThreadPoolExecutor(failures + 1) as pool:
        began = time.monotonic()
        for number in range(groups):
            if number in failures_after:
                recoveries.append(pool.submit(measure_recovery, cluster, f"r{len(recoveries)}"))
            create(cluster, number)
        for number in range(groups):
            cluster.wait(f"app{number}", "Online", LIMIT_S)
        print(json.dumps([time.monotonic() - began, [recovery.result() for recovery in recoveries]]))


if __name__ == "__main__":
    main()
