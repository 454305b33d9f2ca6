# SPDX-License-Identifier: MIT
"""Compares the history in a record with the truth. Each assertion is a function that yields its complaints."""

import datetime
import re

from judge.accounts import accounts_fit
from judge.alerts import outages_are_heard, planned_work_is_silent
from judge.reconstruction import as_record, disclaimed_time, pauses, unknown_times
from judge.spans import length, touches, unite, widen, within, without
from judge.truth import Truth


def seconds(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def node_of(name):
    return name and name.split("-")[0]


class Case:
    """The truth, and what the first node that answered has told about the time of the run."""

    def __init__(self, record):
        self.record, self.truth = record, Truth(record)
        self.history = next((each for each in record["histories"].values() if each), {"incidents": [], "gaps": []})
        self.gaps = unite(self.span_of(each) for each in self.history["gaps"])
        self.incidents = [{**each, "span": self.span_of(each), "least": (each["downtime_ms"] or 0) / 1000,
                           "most": (each.get("max_downtime_ms", each["downtime_ms"]) or 0) / 1000}
                          for each in self.history["incidents"] if self.span_of(each)[1] > record["began"]]

    def span_of(self, told):
        return seconds(told["began"]), seconds(told["ended"]) if told["ended"] else self.record["ended"]

    def meanings(self, incident):
        """Returns the causes that an incident's can stand for. The files of Pacemaker 3 do not name the program that has changed the
        configuration, so there a request is such a change."""
        is_open = "reconstructed" in self.history and incident["cause"] == "configuration"
        return {incident["cause"], *["request"] * is_open}

    def of(self, group):
        return [each for each in self.incidents if each["group"] == group]

    @staticmethod
    def own_time(incident):
        """Returns the time of an incident, with what its upper bound adds."""
        return widen(incident["span"], incident["most"] - incident["least"], 0)

    def reach(self, incident):
        """Returns the time that an incident can speak of: its own, and the gaps beside it."""
        span = self.own_time(incident)
        span = widen(span, self.truth.slack(span))
        return unite([span, *(gap for gap in self.gaps if touches(gap, [span]))])[0]

    def show(self, span):
        return f"{span[0] - self.record['began']:.1f} to {span[1] - self.record['began']:.1f}"


def outages_are_told(case):
    """Each outage that outlasted a monitor's interval and timeout lies in an incident of its own, or in a gap."""
    for group in case.truth.groups:
        blind = case.truth.blind_time(group)
        told = [case.reach(each) for each in case.of(group)] + case.gaps + case.truth.offline_on_request(group)
        told += pauses(case) if "reconstructed" in case.history else []
        for outage in case.truth.outages(group):
            # How much of its first seconds an incident must own up to is a matter of the bounds.
            untold = without([(outage[0] + blind, outage[1])], told)
            if length(untold) > case.truth.slack(outage):
                yield f"{group} was down from {case.show(outage)}; nothing is told of {', '.join(map(case.show, untold))}"
            # An incident in which the group has served for longer than any recovery takes is about something else. Only a crash
            # loop continues it.
            before = (outage[0] - case.truth.timing.notice, outage[0] - 0.1)
            if length(within([outage], case.truth.surely_down(group))) > 1 and not touches(before, case.truth.maybe_down(group) + case.gaps):
                for each in case.of(group):
                    if each["span"][0] < before[0] and each["span"][1] > outage[1] - 1 and each.get("count", 1) == 1:
                        yield f"#{each['id']} swallows the later outage of {group} from {case.show(outage)}"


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
        if touches(span, case.gaps):
            continue
        if failure.needs_incident and not touches(span, [case.own_time(each) for each in case.of(failure.group) if not each["planned"]]):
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


def causes_were_injected(case):
    """The cause, and the node that it blames, were injected, or the cause is unknown."""
    truth, expected = case.truth, case.record.get("expected_cause")
    if expected and all(each["cause"] != expected for each in case.incidents):
        yield f"no incident has the cause {expected}"
    for incident in case.incidents:
        began, cause = incident["span"][0], incident["cause"]
        # The beginning may be an estimate, or the beginning of a gap.
        latest = max([began + truth.blind_time(incident["group"]), *(gap[1] for gap in case.gaps if touches(gap, [(began - 1, began + 1)]))])
        earliest = min([began, *(gap[0] for gap in case.gaps if touches(gap, [(began - 1, began + 1)]))])
        # A group that has not recovered can begin an incident long after the cause, when it supersedes another.
        if any(abs(each["span"][1] - began) < 1 for each in case.of(incident["group"]) if each is not incident):
            earliest = case.record["began"]
        events = [each for each in truth.events() if incident["group"] in each.groups and touches(each.span, [(earliest, latest)])]
        fitting = [each for each in events if cause == "unknown" or case.meanings(incident) & set(each.causes)]
        blamed = set(re.findall(r"node\d", incident["summary"] or ""))
        if not fitting:
            yield f"#{incident['id']} has the cause {cause}; possible are: {', '.join(sorted({c for e in events for c in e.causes})) or 'none'}"
        elif cause in ("node-lost", "fenced") and blamed and not any(blamed & each.nodes for each in fitting):
            yield f"#{incident['id']} blames a node that was not lost: {incident['summary']}"
        elif cause != "unknown" and not any(each.is_planned in (None, incident["planned"]) for each in fitting):
            yield f"#{incident['id']} has planned={incident['planned']}, which does not fit what has caused it: {incident['summary']}"


def downtime_is_within_bounds(case):
    """The clients' downtime lies within the bounds, and no second is counted twice. Incidents and outages that touch each other are
    compared as a whole, because the rules say where one incident ends and the next begins, and clients cannot."""
    truth = case.truth
    for group in truth.groups:
        incidents, outages = case.of(group), truth.outages(group)
        for episode in unite([widen(each, 0.5) for each in outages + [each["span"] for each in incidents]]):
            told = [each for each in incidents if touches(each["span"], [episode])]
            surely, maybe = (within(spans, [episode]) for spans in (truth.surely_down(group), truth.maybe_down(group)))
            surely = without(surely, disclaimed_time(case, group))
            least, most = (sum(each[bound] for each in told) for bound in ("least", "most"))
            slack = truth.slack(episode) + max(len(maybe), len(surely), 1) - 1  # a second for each outage
            names = " and ".join(f"#{each['id']}" for each in told)
            if least > length(maybe) + slack:
                yield f"{names}: {group} is said to be down for at least {least:.1f} s, but was for at most {length(maybe):.1f} s"
            # Files can end between a hang and its discovery. The outage then lies in their gap, and in no incident.
            is_unseen = ("reconstructed" in case.history and touches(episode, case.gaps) and
                         not any(each["has_gap"] for each in told))
            if told and most < length(surely) - slack and not is_unseen:
                yield f"{names}: {group} is said to be down for at most {most:.1f} s, but was for at least {length(surely):.1f} s"
        for each in incidents:
            if not each["ended"] and not any(gap[1] > case.record["ended"] for gap in case.gaps):
                yield f"#{each['id']} has not ended, though {group} is whole"
            if each["least"] > each["most"]:
                yield f"#{each['id']} has a lower bound above its upper bound"
            for other in incidents:
                twice = within([each["span"]], [other["span"]])
                if each["id"] < other["id"] and each["least"] and other["least"] and length(within(twice, outages)) > 1:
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
        for assertion in outages_are_told, nothing_is_invented, failures_are_unplanned, causes_were_injected, downtime_is_within_bounds:
            for complaint in assertion(reconstructed_case(case.record, name)):
                yield f"from the files of {name}: {complaint}"


ASSERTIONS = {"told": outages_are_told, "invented": nothing_is_invented, "unplanned": failures_are_unplanned,
              "planned": planned_work_is_planned, "cause": causes_were_injected, "bounds": downtime_is_within_bounds, "agree": nodes_agree,
              "heard": outages_are_heard, "silent": planned_work_is_silent, "files": files_tell_nothing_wrong, "account": accounts_fit}


def judge(record):
    """Returns the complaints, each with the name of its assertion. A run whose site did not recover has no verdict but "lab"."""
    if record["error"]:
        return [("lab", record["error"])]
    case = Case(record)
    return [(name, complaint) for name, assertion in ASSERTIONS.items() for complaint in assertion(case)]
