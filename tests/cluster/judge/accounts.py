# SPDX-License-Identifier: MIT
"""Compares what the nodes have told of themselves with the faults that were injected. No account at all is never wrong."""

import collections
import datetime
import re

from judge.presence import HEARTBEAT, OURS
from judge.spans import touches, widen

NO_REASON = (None, "awaited", "none", "missing")
OWN_ACCOUNT = {"power": "stopped", "pause": "paused", "cut": "cut-off", "unplug": "no-carrier", "segfault": "corosync-ended",
               "fill-disk": "disk-full", "starve": "out-of-memory", "freeze": "corosync-hung"}


def fault_of(step):
    return step.get("fault", step["name"])


def own_account(step):
    if fault_of(step) == "kill" and step["what"] not in OURS:
        return "corosync-ended" if step["what"] == "corosync" else "pacemaker-ended"
    return None if step["name"] == "crash" else OWN_ACCOUNT.get(fault_of(step))


def fitting_accounts(case, outage):
    truth, node, began = case.truth, outage["host"], outage["span"][0]
    earliest = min([began, *(gap[0] for gap in case.gaps if touches(gap, [(began - 1, began + 1)]))])
    found = set()
    for step in truth.steps:
        if not touches((step["began"], step["undone"] + truth.timing.aftermath), [(earliest, began + truth.timing.notice)]):
            continue
        if node in step["nodes"]:
            found.add(own_account(step))
            # A pause that lasts until the fencing looks like a loss of power, and so does any end of a node without its service.
            if step["name"] == "pause" or step["what"] in OURS:
                found.add("stopped")
            if step["name"] == "pause" and step["undoing"] - step["done"] < HEARTBEAT:  # too short to see; it wakes up alone
                found.add("cut-off")
            if fault_of(step) == "starve" and "killed" not in outage["summary"]:  # an older kernel does not tell the signal
                found.add("corosync-ended")
        elif step["name"] == "cut" and len(truth.nodes) == 2:
            found.add("cut-off")
    # A fencing can end a node in a gap, or one that has just rejoined, without being a step of its outage.
    fenced = (earliest - truth.timing.notice if outage["has_gap"] else began - truth.timing.membership, began + 2)
    if any(each["node"] == node and each["is_done"] and fenced[0] < each["time"] < fenced[1] for each in truth.fencings):
        found.add("stopped")
    if any(last - first > 1 and touches((first, last), [widen((began, began), 5)]) for first, last in case.record["stalls"]):
        found |= {"paused", "corosync-hung"}
    return found - {None}


def times_of_stops(truth, node):
    return ([(step["began"], step["done"]) for step in truth.named("power", "pause", "shutdown", "kill") if node in step["nodes"]] +
            [(each["time"] - 1, each["time"] + 1) for each in truth.fencings if each["node"] == node and each["is_done"]])


def tells_lack_of_memory(incident):
    return any("lack of memory" in step["text"] for step in incident["steps"])


def accounts_fit(case):
    """An account is that of a fault on its node, a stop lies between the times that are told, and so does a lack of memory."""
    for outage in case.outages:
        if outage.get("account") in NO_REASON:
            continue
        fitting = fitting_accounts(case, outage)
        if outage["account"] not in fitting:
            yield f"outage {outage['id']} has the account {outage['account']}; possible are: {', '.join(sorted(fitting)) or 'none'}"
        between = [datetime.datetime.strptime(each.replace("UTC", "+0000"), "%Y-%m-%d %H:%M:%S %z").timestamp()
                   for each in re.findall(r"\S+ \S+ (?:UTC|[+-]\d{4})", outage["summary"])]
        if between and not touches(tuple(between), times_of_stops(case.truth, outage["host"])):
            yield f"outage {outage['id']} has the wrong time, {case.show(between)}: {outage['summary']}"
    for incident in case.incidents:
        if tells_lack_of_memory(incident) and not any(fault_of(step) == "starve" for step in case.truth.steps):
            yield f"#{incident['id']} tells a lack of memory that was not injected"


def count_own_accounts(cases):
    """Returns for each fault how often it has got its own account, and how often it could have. Only runs with one fault on one node count,
    and only if its node had an outage: the other of two nodes can lose the race for the fencing."""
    counts = collections.defaultdict(lambda: [0, 0])
    for case in cases:
        faults = [step for step in case.truth.steps if step["name"] not in ("fail-fencing", "repair")]
        if len(faults) != 1 or len(faults[0]["nodes"]) != 1 or case.record["error"]:
            continue
        step = faults[0]
        told = [each.get("account") == own_account(step) for each in case.outages if each["host"] in step["nodes"] and own_account(step)]
        if (fault_of(step), step["name"]) == ("starve", "crash"):
            told = [any("lack of memory" in each["summary"] for each in case.incidents)]
        if told:
            count = counts[" ".join(filter(None, [fault_of(step), step["what"]]))]
            count[0] += told[0]
            count[1] += 1
    return dict(sorted(counts.items()))
