# SPDX-License-Identifier: MIT
"""Asks the questions of test_doors.py with the Python package. The arguments are as for door.c."""

import json
import sys

import clusport

WORDS = {5: "denied", 1223: "overtaken", 5038: "failed", 5007: "gone"}


def look(cluster, *groups):
    found = cluster.resources.select(groups=groups) if groups else cluster.resources.select([])
    reason = cluster.status().stale_reason
    assert all((each.stale, each.stale_reason) == (bool(reason), reason) for each in found)
    print(reason or "current", *(f"{each.name}={each.state}" for each in found))


def follow(cluster, group, since):
    for e in cluster.watch("resource.*", groups=group, since=int(since), timeout=0):
        print(json.dumps({"kind": e.kind, "name": e.name, "group": e.group, "selection": e.selection}))


def wait(cluster, goal, kind, name, seconds):
    thing = getattr(cluster, f"{kind}s")[name]
    if goal in ("online", "offline"):
        getattr(thing, goal)(wait=True, timeout=int(seconds))
    else:
        thing.wait(goal, int(seconds))
    print("reached")


try:
    with clusport.Cluster() as opened:
        ask = {"look": look, "follow": follow}.get(sys.argv[1])
        ask(opened, *sys.argv[2:]) if ask else wait(opened, *sys.argv[1:])
except clusport.Timeout as error:
    print("timeout", error, sep="\n")
except clusport.Error as error:
    print(WORDS.get(error.code, "error"), error, sep="\n")
