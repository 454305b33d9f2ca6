# SPDX-License-Identifier: MIT
"""Compares the history in a record with the truth. Each assertion is a function that yields its complaints."""

import re

from judge import alerts, outages
from judge.accounts import accounts_fit
from judge.case import Case, node_of
from judge.reconstruction import as_record, disclaimed_time, pauses, unknown_times
from judge.spans import length, touches, unite, widen, within, without

LONGEST_STALL = 2  # seconds; the tolerances grow with shorter ones


def outages_are_told(case):
    """Each outage that the cluster can have noticed lies in an incident of its own, or in a gap."""
    for group in case.truth.groups:
        told = [case.reach(each) for each in case.of(group)] + case.gaps + ([] if case.is_live else pauses(case))
        for outage in case.truth.outages(group):
            # How much of its first seconds an incident must own up to is a matter of the bounds.
            noticed = outage[0] + case.truth.blind_time(group)
            if case.is_live:
                noticed = min(noticed, min(within([outage], told), default=outage)[0])
            untold = without(within([(noticed, outage[1])], case.truth.surely_down(group)), told)
            if length(untold) > case.truth.slack(outage):
                yield f"{group} was down from {case.show(outage)}; nothing is told of {', '.join(map(case.show, untold))}"
            # An incident in which the group has served for longer than any recovery takes is about something else. Only a crash
            # loop continues it.
            before = (outage[0] - max(case.truth.timing.notice, case.truth.timing.transition), outage[0] - 0.1)
            busy = case.truth.maybe_down(group, has_accounts=False) + case.gaps
            busy += [span for node in case.truth.nodes for span in case.truth.times_given_up(node)]
            if length(within([outage], case.truth.surely_down(group))) > 1 and not touches(before, busy):
                for each in case.of(group):
                    if each["span"][0] < before[0] and each["span"][1] > outage[1] - 1 and each.get("count", 1) == 1:
                        yield f"#{each['id']} swallows the later outage of {group} from {case.show(outage)}"


def stops_are_told(case):
    """The stop of an instance that served lies in an incident or a gap, even if the rest of its clone served on. The others do not
    see what a lost node does."""
    truth = case.truth
    for group in truth.groups:
        told = [case.reach(each) for each in case.of(group)] + case.gaps
        for stop in truth.has_done("stop", group, None, truth.run):
            node, span = stop["node"], stop["span"]
            if touches(widen(span, 0.3), truth.answered(group, node, in_any_role=True)) and not touches(span, told + truth.absences(node)):
                yield f"{stop['resource']} was stopped on {node} from {case.show(span)}, but {group} has no incident then"


def nothing_is_invented(case):
    """Each start, stop, promotion, demotion, fencing and move that is told has happened, and is told once."""
    truth, used = case.truth, []
    for incident in case.incidents:
        # A new leader may learn of an operation late, so only the incident's time counts, and not the step's.
        group, span = incident["group"], widen(case.reach(incident), case.truth.timing.notice if incident["has_gap"] else 0, 0)
        for step in incident["steps"]:
            node, resource = node_of(step["node"]), re.split("[@:]", step["resource"] or "")[0]
            if step["kind"] in ("start", "stop", "promote", "demote"):
                done = [each for each in truth.has_done(step["kind"], group, node, span)
                        if resource in ("", each["resource"]) and each not in used]
                used += done[:1]
                if not done:
                    yield f"#{incident['id']} tells a {step['kind']} on {node} that the agent has not done: {step['text']}"
            elif step["kind"] == "fence" and not any(each["node"] == node for each in truth.fencings):
                yield f"#{incident['id']} tells a fencing that nobody asked for: {step['text']}"
        outcome, origin, target = incident["outcome"], node_of(incident["from"]), node_of(incident["to"])
        actions = {"moved": ["start"], "promoted": ["promote"], "restarted": ["start", "promote"]}.get(outcome)
        if actions and not any(truth.has_done(action, group, target, span) for action in actions):
            yield f"#{incident['id']} has the outcome {outcome}, but the agent has done no {' or '.join(actions)} on {target or 'any node'}"
        if outcome in ("moved", "promoted") and origin and (
                origin == target or not truth.has_done(actions[0], group, origin, (0, span[1]))):
            yield f"#{incident['id']} has the outcome {outcome}, but the group did not come from {origin}"


def failures_are_unplanned(case):
    """Nothing that failed is called planned."""
    truth = case.truth
    for failure in truth.failures():
        span = widen(failure.span, truth.slack(failure.span))
        if touches(span, case.gaps):  # it may be missing, but an outage that began with it is no planned work
            down = [outage for outage in truth.outages(failure.group) if case.is_live and abs(outage[0] - failure.span[0]) < 2]
            told = [each for each in case.of(failure.group) if touches(each["span"], down)]
            if failure.needs_incident and told and all(each["planned"] for each in told):
                yield f"{told[0]['name']} is planned, though {failure.text} ({case.show(failure.span)})"
            continue
        unplanned = [case.own_time(each) for each in case.of(failure.group) if not each["planned"]]
        if failure.needs_incident and not touches(widen(span, 0, truth.timing.token), unplanned):
            yield f"{failure.text} ({case.show(failure.span)}), but {failure.group} has no unplanned incident then"
        for each in case.of(failure.group):
            if each["planned"] and each["span"][0] < span[0] and span[1] < each["span"][1]:
                yield f"#{each['id']} stays planned, though {failure.text} ({case.show(failure.span)})"
    for each in case.incidents:
        if each["planned"] and each["cause"] in ("resource-failed", "node-lost", "fenced"):
            yield f"#{each['id']} is planned, with the cause {each['cause']}"


def planned_work_is_planned(case):
    """Planned work that went well is called planned."""
    truth = case.truth
    for group in truth.groups:
        planned = [each["span"] for each in case.of(group) if each["planned"]]
        for outage in truth.planned_outages(group):
            rest = without([outage], planned + case.gaps + truth.offline_on_request(group))
            if not touches(widen(outage, 1), planned) or length(rest) > truth.slack(outage):
                yield f"planned work kept {group} down from {case.show(outage)}, which planned incidents do not cover"
    for each in case.incidents:  # a new leader does not know the request
        if each["cause"] == "request" and not touches(case.beginning(each), truth.times_of_trouble() + [b.span for b in truth.blindnesses()]):
            if each["by"] != "root" or each["reason"] != case.record.get("reason"):
                yield f"{each['name']} has lost the user or the reason of its request: {each['by']}, {each['reason']}"


def misfits(case, told, events):
    """Yields what is wrong with the cause of an incident or outage, which one of these events has brought about."""
    name, cause = told["name"], told["cause"]
    fitting = [each for each in events if cause == "unknown" or case.meanings(told) & each.causes]
    named = re.findall(r"node\d", told["summary"] or "")[:1]
    on_node = [each for each in fitting if each.nodes.issuperset(named)]
    if not fitting:
        yield f"{name} has the cause {cause}; possible are: {', '.join(sorted({c for e in events for c in e.causes})) or 'none'}"
    elif not on_node:
        yield f"{name} names the wrong node: {told['summary']}"
    elif (cause != "unknown" or told["planned"]) and not any(each.is_planned in (None, told["planned"]) for each in on_node):
        yield f"{name} has planned={told['planned']}, which does not fit what has caused it: {told['summary']}"


def causes_were_injected(case):
    """The cause of each incident, and the node that it names, were injected, or the cause is unknown."""
    expected = case.record.get("expected_cause")
    if expected and all(each["cause"] != expected for each in case.incidents):
        yield f"no incident has the cause {expected}"
    for incident in case.incidents:
        earliest, latest = case.beginning(incident)
        if incident["cause"] == "rebalance" and not any(case.truth.has_done(action, incident["group"], None, (earliest, latest))
                                                        for action in ("stop", "demote")):
            yield f"{incident['name']} is a failback, but began with no stop or demotion"
        # What has happened in a gap shows only after the probes. The clients have known it since their outage began.
        if incident["has_gap"]:
            earliest = min([earliest, *(began for began, ended in case.truth.outages(incident["group"]) if began < incident["span"][0] < ended)])
        # A group that has not recovered can begin an incident long after the cause, when it supersedes another.
        if any(abs(each["span"][1] - incident["span"][0]) < 1 for each in case.of(incident["group"]) if each is not incident):
            earliest = case.record["began"]
        yield from misfits(case, incident, [each for each in case.truth.events()
                                            if incident["group"] in each.groups and touches(each.span, [(earliest, latest)])])


def lost_nodes_had_the_group(case):
    """The loss of any node can hold up what is under way, or cause a gap. But it begins an incident only for the groups of that node."""
    truth = case.truth
    for each in case.incidents:
        if each["cause"] in ("node-lost", "fenced") and not each["has_gap"] and not each.get("supersedes"):
            group, span = each["group"], widen(case.beginning(each), truth.blind_time(each["group"]) + truth.timing.aftermath, 0)
            for node in re.findall(r"node\d", each["summary"])[:1]:
                work = [done["span"] for done in truth.operations if (done["group"], done["node"]) == (group, node) and done["action"] != "probe"]
                if not touches(span, truth.answered(group, node, in_any_role=True) + work):
                    yield f"{each['name']} blames a node that {group} was not on: {each['summary']}"


def outages_have_their_causes(case):
    for outage in case.outages:
        yield from misfits(case, outage, [
            each._replace(causes=causes, nodes={outage["host"]}) for each in case.truth.events()
            if (causes := each.causes & {"node-lost", "fenced", "standby", "quorum-lost"}) and outage["host"] in each.nodes and
            touches(each.span, [case.beginning(outage)])])


def causes_are_known(case):
    """A cause is unknown only if ClusPort has missed something, and most of a run's are known."""
    everything = case.incidents + case.outages
    unknown = [each for each in everything if each["cause"] == "unknown"]
    for each in unknown:
        if not case.may_be_unseen(each):
            yield f"{each['name']} has no cause, though nothing was missed then: {each['summary']}"
    if len(unknown) > max(len(everything) / 2, 1):
        yield f"{len(unknown)} of {len(everything)} causes are unknown"


def bounds_are_close(case):
    """The bounds differ by no more than the time in which nobody could know."""
    for each in case.incidents:
        reach = case.reach(each)
        unknowable = length(span for span in case.truth.uncertainties(each["group"], case.gaps) if touches(span, [reach]))
        if each["most"] - each["least"] > unknowable + case.truth.slack(reach):
            yield f"{each['name']} has the bounds {each['least']:.1f} to {each['most']:.1f} s, but only {unknowable:.1f} s were uncertain"


def downtime_is_within_bounds(case):
    """The clients' downtime lies within the bounds, and no second is counted twice. Incidents and outages that touch each other are
    compared as a whole, because the rules say where one incident ends and the next begins, and clients cannot."""
    truth = case.truth
    for group in truth.groups:
        incidents, down = case.of(group), truth.outages(group)
        for episode in unite([widen(each, 0.5) for each in down + [each["span"] for each in incidents]]):
            told = [each for each in incidents if touches(each["span"], [episode])]
            surely, maybe = (within(spans, [episode]) for spans in (truth.surely_down(group), truth.maybe_down(group, case.is_live)))
            surely = without(surely, disclaimed_time(case, group))
            least, most = (sum(each[bound] for each in told) for bound in ("least", "most"))
            slack = truth.slack(episode) + max(len(maybe), len(surely), 1) - 1  # a second for each outage
            names = " and ".join(f"#{each['id']}" for each in told)
            if least > length(maybe) + slack:
                yield f"{names}: {group} is said to be down for at least {least:.1f} s, but was for at most {length(maybe):.1f} s"
            # Files can end between a hang and its discovery. The outage then lies in their gap, and in no incident.
            is_unseen = not case.is_live and touches(episode, case.gaps) and not any(each["has_gap"] for each in told)
            if told and most < length(surely) - slack and not is_unseen:
                yield f"{names}: {group} is said to be down for at most {most:.1f} s, but was for at least {length(surely):.1f} s"
        for each in incidents:
            if not each["ended"] and not any(gap[1] > case.record["ended"] for gap in case.gaps):
                yield f"#{each['id']} has not ended, though {group} is whole"
            if each["least"] > each["most"]:
                yield f"#{each['id']} has a lower bound above its upper bound"
            for other in incidents:
                twice = within([each["span"]], [other["span"]])
                if each["id"] < other["id"] and each["least"] and other["least"] and length(within(twice, down)) > 1:
                    yield f"#{each['id']} and #{other['id']} both count the time from {case.show(twice[0])}"


def nodes_agree(case):
    """All nodes tell the same. The times of what has not ended count up, and the bounds complain of that."""
    def settled(history):
        return history and {key: [each for each in value if each.get("ended", True)] for key, value in history.items()
                            if key in ("incidents", "outages", "gaps")}
    for node, history in case.record["histories"].items():
        if not history:
            yield f"{node} tells no history"
        elif settled(history) != settled(case.history):
            yield f"{node} tells another history than the first node"


def reconstructed_case(record, name):
    case = Case(as_record(record, name))
    if name != "all":
        case.gaps = unite(case.gaps + unknown_times(case))
    return case


def files_tell_nothing_wrong(case):
    """A history from Pacemaker's files may not know a cause, and so that work was planned. All else holds for it too."""
    for name in case.record.get("reconstructions", {}):
        for assertion in OF_FILES:
            for complaint in assertion(reconstructed_case(case.record, name)):
                yield f"from the files of {name}: {complaint}"


OF_FILES = [outages_are_told, nothing_is_invented, failures_are_unplanned, causes_were_injected, downtime_is_within_bounds,
            outages.departures_are_within_bounds, outages.outages_have_happened, outages.fencings_have_their_times]
OF_HISTORY = {"missed outage": [outages_are_told, stops_are_told, outages.departures_are_outages, outages.expulsions_are_outages,
                                outages.freezes_are_told],
              "wrong cause": [causes_were_injected, lost_nodes_had_the_group, outages_have_their_causes, accounts_fit],
              "failure called planned": [failures_are_unplanned, outages.losses_are_unplanned],
              "work called unplanned": [planned_work_is_planned],
              "bound off": [downtime_is_within_bounds],
              "wide bounds": [bounds_are_close],
              "unknown cause": [causes_are_known, outages.orders_are_known],
              "invented": [nothing_is_invented, outages.outages_have_happened],
              "gap": [outages.gaps_were_injected],
              "nodes disagree": [nodes_agree]}
ASSERTIONS = {**OF_HISTORY, **alerts.ASSERTIONS, "files": [files_tell_nothing_wrong]}


def complaints(case, assertions):
    return ((kind, text) for kind, functions in assertions.items() for assertion in functions for text in assertion(case))


def explain_early_fencing(record):
    """A fencing during the set-up spoils the site. It may be our fault unless Corosync stalled."""
    for fencing in record["fencings"]:
        if fencing["time"] >= record["began"]:
            continue
        text = f"{fencing['node']} was fenced before the plan began"
        if any(began < fencing["time"] for began, _ in record.get("corosync_stalls", [])):
            return [("starved", f"{text}, after Corosync got no CPU; lower CLUSPORT_JOBS")]
        return [("lab", text)]
    return []


def reasons_against_verdict(record):
    """A run proves nothing if its site did not recover, or if the clients or a Corosync that nobody had paused got no CPU."""
    if record["error"]:
        return [("lab", record["error"])]
    run = [(record["began"], record["ended"])]
    paused = [(step["began"], step["undone"]) for step in record["steps"] if step["name"] == "pause" or step["what"] == "corosync"]
    stalls = within(record["stalls"] + [span for span in record.get("corosync_stalls", []) if not touches(span, paused)], run)
    longest = max((ended - began for began, ended in stalls), default=0)
    if longest > LONGEST_STALL or length(stalls) > length(run) / 5:
        return [("starved", f"the site got no CPU for {length(stalls):.1f} s, and for {longest:.1f} s at once; lower CLUSPORT_JOBS")]
    return explain_early_fencing(record)


def judge(record):
    """Returns the complaints, each with its kind."""
    return reasons_against_verdict(record) or list(complaints(Case(record), ASSERTIONS))
