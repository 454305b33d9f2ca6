# SPDX-License-Identifier: MIT
"""Compares the messages that the person on call got with the truth. It reads no history. No run lasts as long as QUIET."""

import math
import re

from judge.spans import touches, unite, within, without
from judge.truth import CLEAN_STOPS, NOTICE, WORK

PROMISED, PROMISED_WITHOUT_MAJORITY = 10, 30  # seconds since the cluster has noticed
HANDOVER = 20  # a node that cannot reach the receiver lets another one try within this time
GOOD_NEWS = re.compile(r"ended after|ended:|no longer|sees the cluster again")


def is_alarm(message):
    return not GOOD_NEWS.search(message["text"].split("\n")[0])


def names_group(message, group):
    return re.search(f"^{group}[ :]", message["text"], re.M)


def is_about_sight(message):
    return re.match(".*(cannot see|could see|sees) the cluster", message["text"])


def is_alarm_standing(messages, group, time):
    return any(map(is_alarm, [each for each in messages if each["time"] < time and names_group(each, group)][-1:]))


def times_off(truth, node):
    """Returns when a node was off or stopped, until it had joined the cluster."""
    def joined_after(time):
        return min((each["began"] for each in truth.operations if each["node"] == node and each["began"] > time), default=math.inf)
    spans = [(step["began"], joined_after(step["undoing"])) for step in truth.named("power", *CLEAN_STOPS) if node in step["nodes"]]
    return spans + [(each["time"], joined_after(each["time"])) for each in truth.fencings if each["is_done"] and each["node"] == node]


def times_without_voice(truth, node):
    """Returns when a node was off, did not reach the receiver, or was right to wait: after a boot or an orderly stop, until it had
    joined the cluster together with a majority of the nodes."""
    off = {each: times_off(truth, each) for each in truth.nodes}
    others = [spans for each, spans in off.items() if each != node]
    alone = others[0] if len(others) == 1 else within(*others)
    spans = off[node] + [(own[1], span[1]) for own in off[node] for span in unite(alone) if span[0] <= own[1] < span[1]]
    spans += [(step["began"], step["undone"]) for step in truth.named("mute", "pause") if node in step["nodes"]]
    stops = [(step["began"], step["undone"]) for step in truth.named(*CLEAN_STOPS)]
    losses = [(step["began"], step["undone"]) for step in truth.named("power", "cut")]
    return spans + [span for span in truth.times_without_quorum() if touches(span, stops) and not touches(span, losses)]


def deadline(truth, noticed):
    """Returns when some node has had the promised time for a message."""
    upheavals = [(step["began"], step["undone"] + NOTICE) for step in truth.named("power", "cut", "pause", "kill", *CLEAN_STOPS)]
    upheavals += [(each["time"] - NOTICE, each["time"] + NOTICE) for each in truth.fencings]
    seconds = PROMISED_WITHOUT_MAJORITY if touches((noticed, noticed + PROMISED), upheavals) else PROMISED
    seconds += HANDOVER * sum(len(step["nodes"]) for step in truth.named("mute") if step["nodes"] != truth.nodes)
    seconds += 8 * bool(truth.named("mute"))  # the longest delay between two attempts
    due = min((began + seconds for node in truth.nodes for began, ended in without([(noticed, math.inf)], times_without_voice(truth, node))
               if ended - began >= seconds), default=math.inf)
    return due + truth.slack((noticed, due))


def unplanned_outages(truth):
    """Yields a group, a description, the earliest time for its message, and the time by which the cluster has noticed."""
    for failure in truth.failures():
        if failure.needs_incident:
            yield failure.group, failure.text, failure.span[0] - truth.blind_time(failure.group) - NOTICE, failure.span[1]
    for group in truth.groups:
        work = [each.span for each in truth.events() if each.is_planned and group in each.groups]
        for began, ended in unite(truth.surely_down(group)):
            if ended - began > truth.blind_time(group) + 1 and not touches((began, began), work):
                yield group, f"{group} was down for {ended - began:.1f} s", began, began + NOTICE


def outages_are_heard(case):
    """Each unplanned outage gets an alarm in time, unless one is standing. That names the group, or says that a node cannot tell."""
    if "messages" not in case.record:
        return
    for group, text, earliest, noticed in unplanned_outages(case.truth):
        due = deadline(case.truth, noticed)
        for is_relevant in (lambda each: names_group(each, group)), is_about_sight:
            messages = [each for each in case.record["messages"] if is_relevant(each) and each["time"] <= due]
            standing = [each for each in messages if each["time"] < earliest and "is over" not in each["text"]][-1:]
            if any(map(is_alarm, standing + [each for each in messages if each["time"] >= earliest])):
                break
        else:
            yield f"{text}, but no alarm came from {case.show((earliest, due))}"


def planned_work_is_silent(case):
    """Each alarm follows a fault, and the groups of its incidents are those that a fault can have touched. The failback to a node that
    was lost is no planned work, and neither is a loss of quorum that clean stops of some nodes have caused."""
    truth = case.truth
    # Pacemaker can take a while to give up, and the message can wait for the receiver.
    delay = PROMISED_WITHOUT_MAJORITY + sum(step["undone"] - step["began"] for step in truth.named("mute"))
    faults = [(each.span, each.groups) for each in truth.events()
              if each.is_planned is False or each.causes in ({"rebalance"}, {"quorum-lost"})]
    faults += [((step["began"], step["undone"] + NOTICE), set(truth.groups)) for step in truth.kills(True)]
    for message in filter(is_alarm, case.record.get("messages", [])):
        touched = {group for span, groups in faults if span[0] <= message["time"] <= span[1] + delay for group in groups}
        # Planned work that follows a reported failure takes over its messages.
        touched |= {group for group in truth.groups if is_alarm_standing(case.record["messages"], group, message["time"])}
        if not touched or any(names_group(message, group) for group in set(truth.groups) - touched):
            yield f"no fault explains the message at {message['time'] - case.record['began']:.1f}: {message['text'].splitlines()[0]}"


def messages_per_fault(record):
    faults = [step for step in record["steps"] if step["name"] not in (*WORK, "mute", "repair")]
    return math.ceil(len(record.get("messages", [])) / max(len(faults), 1))
