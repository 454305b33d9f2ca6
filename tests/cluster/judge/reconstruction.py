# SPDX-License-Identifier: MIT
"""Judges the histories that `--from` reconstructs from Pacemaker's files, by the same truth and assertions as the live one."""

import glob
import json
import os
import subprocess

from judge.spans import touches, widen


def reconstruct(clusport, report, nodes):
    """Returns the history from the files of all nodes, and that from the files of each node that has scheduler inputs."""
    folders = {"all": report, **{node: f"{report}/{node}" for node in nodes if glob.glob(f"{report}/{node}/pengine/pe-*")}}
    if len(folders) == 2 and not os.environ.get("CLUSPORT_LONG_RUN"):  # the one writer's inputs are those of all nodes
        folders = {"all": report}
    return {name: json.loads(subprocess.run([clusport, "history", "--format", "json", "--from", folder], stdout=subprocess.PIPE,
                                            check=True, timeout=300).stdout) for name, folder in folders.items()}


def as_record(record, name):
    """Returns a record with that history in place of the live ones. What lies outside of the period of its files is a gap."""
    history = record["reconstructions"][name]
    outside = [{"began": "1970-01-01T00:00:00Z", "ended": history["reconstructed"]["began"]},
               {"began": history["reconstructed"]["ended"], "ended": None}]
    gaps = history["gaps"] + outside * (name != "all")
    return {**record, "expected_cause": None, "histories": {name: {**history, "gaps": gaps}}}


def count_found_causes(live, reconstructed):
    """Returns how many of the causes that the live history knows the reconstruction has too, and how many there are."""
    known = [each for each in live.incidents if each["cause"] != "unknown"]
    return sum(any(other["cause"] == each["cause"] and touches(widen(each["span"], 2), [reconstructed.reach(other)])
                   for other in reconstructed.of(each["group"])) for each in known), len(known)
