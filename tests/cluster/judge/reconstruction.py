# SPDX-License-Identifier: MIT
"""Gets the histories that `--from` reconstructs from Pacemaker's files, and prepares them for the assertions of the live one."""

import glob
import json
import subprocess

from judge.spans import touches, widen


def reconstruct(clusport, report, nodes):
    """Returns the history from the files of all nodes, and if several have been the DC, that from the files of each."""
    writers = [node for node in nodes if glob.glob(f"{report}/{node}/pengine/pe-*")]
    folders = {"all": report, **{node: f"{report}/{node}" for node in writers if len(writers) > 1}}
    return {name: json.loads(subprocess.run([clusport, "history", "--format", "json", "--from", folder], stdout=subprocess.PIPE,
                                            check=True, timeout=300).stdout) for name, folder in folders.items()}


def as_record(record, name):
    """Returns a record with that history in place of the live ones."""
    return {**record, "expected_cause": None, "is_one_sided": name != "all", "histories": {name: record["reconstructions"][name]}}


def unknown_times(case):
    """Returns what a history from one node's files says that it does not know: the time before and after them, and until the groups
    were online."""
    source = case.history["reconstructed"]
    began, ended = case.span_of(source)
    online = [case.span_of({"began": source["began"], "ended": until})[1] for until in source["not_online"].values()]
    return [(0, max([began, *online])), (ended, case.record["ended"] + 1)]


def disclaimed_time(case, group):
    """Returns the time before the files, if the history says that the group was not online when they begin. Nothing bounds that, nor
    the pause of a node that Pacemaker has not tried to fence for it."""
    source = case.history.get("reconstructed")
    if not source:
        return []
    unnoticed = [(step["began"], step["undone"]) for step in case.truth.named("pause")
                 if not any(each["node"] in step["nodes"] for each in case.truth.fencings_during(step))]
    return unnoticed + [(0, case.span_of(source)[0])] * (group in source["not_online"])


def pauses(case):
    """Returns when a node was paused. That leaves no trace in the files, unless Pacemaker notices it."""
    return [(step["began"], step["undone"]) for step in case.truth.named("pause")]


def count_found_causes(live, reconstructed):
    """Returns how many of the causes that the live history knows the reconstruction has too, and how many there are."""
    known = [each for each in live.incidents if each["cause"] != "unknown"]
    return sum(any(each["cause"] in reconstructed.meanings(other) and touches(widen(each["span"], 2), [reconstructed.reach(other)])
                   for other in reconstructed.of(each["group"])) for each in known), len(known)
