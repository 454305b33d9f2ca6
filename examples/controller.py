#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Keeps a shared file for Prometheus' file_sd_configs exact: the node of each group "tenant-*".
Start it on several nodes, and one copy acts: controller.py FILE"""
import json
import os
import sys

import clusport

groups: dict[str, clusport.Event] = {}
turn, is_current = 0, False
for batch in clusport.watch("group.*,port.*", groups="tenant-*", initial=True,
                            once_per_cluster="discovery").batches():
    for event in batch:
        if event.turn > turn:  # a takeover, with its snapshot
            groups, turn = {}, event.turn
        if event.kind.startswith("port."):
            is_current = event.kind == "port.current"
        elif event.kind == "group.deleted" or event.selection == "left":
            groups.pop(event.id, None)
        else:
            groups[event.id] = event
    if is_current:
        with open(f"{sys.argv[1]}.{turn}", "w", encoding="utf-8") as file:
            json.dump([{"targets": [f"{group.node}:9100"],
                        "labels": {"group": group.name, "__meta_turn": str(turn)}}
                       for group in groups.values() if group.node], file)
        os.replace(file.name, sys.argv[1])
