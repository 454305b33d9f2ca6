#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Lists the nodes of the groups tenant-* for Prometheus. Run on each node: controller.py FILE"""
import json, os, sys
import clusport

def write_targets(state: clusport.ClusterState) -> None:
    targets = [{"targets": [f"{group.owner}:9100"],
                "labels": {"group": group.name, "__meta_turn": str(state.turn)}}
               for group in state.groups if group.owner]
    with open(f"{sys.argv[1]}.{state.turn}", "w", encoding="utf-8") as file:
        json.dump(targets, file)
    os.replace(file.name, sys.argv[1])

clusport.reconcile(write_targets, groups="tenant-*", once_per_cluster="discovery", every=60)
