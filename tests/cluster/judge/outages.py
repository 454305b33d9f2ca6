# SPDX-License-Identifier: MIT
"""Compares the outages of nodes and the gaps in a history with the truth."""

import re
from collections.abc import Iterator

from judge.case import Case, node_of
from judge.presence import HEARTBEAT, TAKEOVER
from judge.spans import length, touches, unite, widen, within, without


def outages_for(case, departure):
    return [each for each in case.outages if each["host"] == departure.node and
            touches(case.with_gaps(each["span"]), [(departure.span[0], departure.back)])]


def departures_are_outages(case):
    """Each loss of power, fencing and shutdown is an outage of its node, however soon that is back, and even in a gap."""
    for departure in case.truth.departures:
        told = [case.with_gaps(each["span"]) for each in outages_for(case, departure)]
        what = f"the {departure.kind} of {departure.node} ({case.show((departure.span[0], departure.back))})"
        if not told:
            yield f"{what} is no outage"
        elif min(told)[0] > departure.span[1] + case.truth.timing.estimate:
            yield f"{what} is an outage only from {case.show(min(told))}"


def departures_are_within_bounds(case):
    """Files may have only a gap for a departure. Otherwise it is an outage whose upper bound covers it, unless they begin without
    that node."""
    began = max(case.record["began"], case.span_of(case.history["reconstructed"])[0])
    for departure in (each for each in case.truth.departures if each.span[1] > began):
        if any(first < began and departure.span[0] < last for first, last in case.truth.times_away(departure.node)):
            continue
        span = (departure.span[1], departure.back)
        told = [(each["span"][1] - each.get("max_downtime_ms", each["downtime_ms"]) / 1000, each["span"][1])
                for each in case.outages if each["host"] == departure.node]
        if length(untold := without([span], told + case.gaps)) > case.truth.slack(span) + 1:
            yield f"the {departure.kind} of {departure.node} ({case.show(span)}) is in no outage from {', '.join(map(case.show, untold))}"


def upper_bounds_cover_departures(case: Case) -> Iterator[str]:
    """A gap does not excuse an outage whose upper bound is too low."""
    for departure in case.truth.departures:
        span, told = (departure.span[1], departure.back), outages_for(case, departure)
        most = sum(each["max_downtime_ms"] for each in told) / 1000
        if told and most < length([span]) - case.truth.slack(span):
            yield (f"{told[0]['name']} lasts at most {most:.1f} s, despite the {departure.kind} "
                   f"of {departure.node} ({case.show(span)})")


def fencings_have_their_times(case):
    """The switch has acted during the step that tells of it, and for the node that this names."""
    for outage in case.outages:
        for step in (each for each in outage["steps"] if each["kind"] == "fence" and "was fenced" in each["text"]):
            began = outage["span"][0] + step["offset_ms"] / 1000
            span, executors = (began, began + step["duration_ms"] / 1000), re.findall(r"fenced by (node\d)", step["text"])
            lag = case.truth.timing.notice if executors else 1  # the fencer's record waits for Corosync
            if not any(each["node"] == outage["host"] and executors in ([], [each["by"]]) and
                       touches(widen(case.with_gaps(span), 2), [(each["time"], each["time"] + lag)]) for each in case.truth.fencings):
                yield f"{outage['name']} tells a fencing from {case.show(span)}, when there was none: {step['text']}"


def expulsions_are_outages(case):
    """A cut or a pause for which Corosync has dropped a node is an outage or a gap, even if that returns unfenced."""
    for step in case.truth.named("cut", "pause"):
        span, struck = (step["began"], step["undone"]), case.truth.struck(step)
        is_dropped = any(set(each["left"]) & set(step["nodes"]) and span[0] < each["time"] < span[1] for each in case.record.get("memberships", []))
        if is_dropped and not touches(widen(span, 0, TAKEOVER), case.gaps) and not touches(
                span, [case.with_gaps(each["span"]) for each in case.outages if each["host"] in struck]):
            yield f"the {step['name']} of {' and '.join(step['nodes'])} ({case.show(span)}) is no outage"


def outages_have_happened(case):
    """A node has an outage only while it is away or waits for its fencing, or while nobody can tell."""
    truth = case.truth
    for outage in case.outages:
        away = truth.times_away(outage["host"]) + truth.times_given_up(outage["host"])
        possible = [widen(span, truth.timing.estimate, TAKEOVER) for span in away + case.gaps]
        rest = without([outage["span"]], possible)
        # Files date a return only within the bounds.
        if rest and (case.is_live or rest == [outage["span"]] or
                     outage["downtime_ms"] / 1000 > length(within([outage["span"]], unite(possible)))):
            yield f"{outage['name']} includes {case.show(rest[0])}, when {outage['host']} was a member"
        elif not outage["ended"]:
            yield f"{outage['name']} has not ended, though {outage['host']} is back"


def losses_are_unplanned(case):
    for departure in case.truth.departures:
        told = outages_for(case, departure)
        if departure.kind != "shutdown" and told and all(each["planned"] for each in told):
            yield f"{told[0]['name']} is planned, despite the {departure.kind} of {departure.node} ({case.show(departure.span)})"


def orders_are_known(case):
    """A fencing or a shutdown has its cause even in a gap, unless a killed ClusPort could not record it."""
    killed = [(step["began"], step["undone"] + TAKEOVER) for step in case.truth.kills(True)]
    for departure in case.truth.departures:
        told = outages_for(case, departure)
        if departure.kind != "power loss" and {each["cause"] for each in told} == {"unknown"} and not touches(departure.span, killed):
            yield f"{told[0]['name']} has no cause, though it is the {departure.kind} of {departure.node}"


def gaps_were_injected(case):
    """Each gap has a reason that was injected, and is no longer than that explains."""
    blindnesses = case.truth.blindnesses()
    for gap in case.history["gaps"]:
        span, reason, node = case.span_of(gap), gap.get("reason"), node_of(gap.get("node"))
        if span[1] < case.record["began"]:
            continue
        fitting = [each.span for each in blindnesses if reason in (None, *each.reasons) and node in (None, *each.nodes)]
        if rest := without([span], fitting):
            yield f"nothing explains {case.show(rest[0])} of the gap from {case.show(span)}: {gap['text']}"


def freezes_are_told(case):
    """A pause that clients have felt lies in an incident or a gap, even if Corosync has tolerated it."""
    for step in case.truth.named("pause"):
        for group in case.truth.groups:
            felt = within(case.truth.outages(group), [(step["done"], step["undoing"])])
            untold = without(felt, [case.reach(each) for each in case.of(group)] + case.gaps + case.truth.offline_on_request(group))
            if length(untold) > HEARTBEAT:
                yield f"{group} was frozen with {step['nodes'][0]}; nothing is told of {', '.join(map(case.show, untold))}"
