# SPDX-License-Identifier: MIT
"""Asks the questions of test_doors.py with the Python package. The arguments are as for door.c."""

import sys

import clusport

WORDS = {5: "denied", 1223: "overtaken", 5038: "failed", 5007: "gone"}


def look(cluster, group):
    found = cluster.resources.select(groups=group)
    reason = cluster.status().stale_reason
    assert all((each.stale, each.stale_reason) == (bool(reason), reason) for each in found)
    print(reason or "current", *(f"{each.name}={each.state}" for each in found))


def wait(cluster, goal, kind, name, seconds):
    thing = getattr(cluster, f"{kind}s")[name]
    if goal in ("online", "offline"):
        getattr(thing, goal)(wait=True, timeout=int(seconds))
    else:
        thing.wait(goal, int(seconds))
    print("reached")


try:
    with clusport.Cluster() as opened:
        look(opened, sys.argv[2]) if sys.argv[1] == "look" else wait(opened, *sys.argv[1:])
except clusport.Timeout as error:
    print("timeout", error, sep="\n")
except clusport.Error as error:
    print(WORDS.get(error.code, "error"), error, sep="\n")
