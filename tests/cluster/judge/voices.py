# SPDX-License-Identifier: MIT
"""The truth about the notifiers: when each could see the cluster and speak, and so when a message is due."""

import math

from judge.presence import CLEAN_STOPS, TAKEOVER
from judge.spans import touches, unite, widen, within, without

PROMISED, PROMISED_WITHOUT_MAJORITY = 10, 30  # seconds since the cluster has noticed
HANDOVER = 20  # a node that cannot reach the receiver lets another one try within this time
RETRY = 8  # the longest delay between two attempts
FRESH = 3  # a message arrives so soon after the check that has made it


def times_of(steps, node=None, after=0):
    return [(step["began"], step["undone"] + after) for step in steps if node is None or node in step["nodes"]]


def times_off(truth, node):
    """Returns when a node was off or stopped, until it had joined the cluster."""
    return ([(each.span[0], each.back) for each in truth.departures if each.node == node] +
            [(step["began"], truth.back(node, step["undoing"])) for step in truth.named(*CLEAN_STOPS) if node in step["nodes"]])


def times_away(truth, node):
    """A fencing can boot a node before its power step is undone, so only the departure tells that end."""
    return unite(times_off(truth, node) + [(step["began"], truth.recovery(step, node)) for step in truth.losses
                                           if node in truth.struck(step) and step["name"] != "power"])


def times_alone(truth, node, times_gone):
    others = [times_gone(each) for each in truth.nodes if each != node]
    return unite(others[0]) if len(others) == 1 else within(*others)


def times_blind(truth, node):
    """Returns when a node may have had no current status. Of three nodes, the loss of one blinds only that one. Of two, it blinds the
    other until the fencing, or for longer if that one has been away too."""
    def times_gone(each):
        return times_away(truth, each) + times_of(truth.kills(True), each, 1)
    own, alone = times_gone(node), times_alone(truth, node, times_gone)
    if len(truth.nodes) == 2:
        proofs = [each["time"] for each in truth.fencings if each["is_done"] and each["node"] != node]
        proofs += [each.span[1] for each in truth.departures if each.kind == "shutdown" and each.node != node]
        alone = [span if touches(span, own) else (span[0], min([span[1], *(time for time in proofs if time > span[0])])) for span in alone]
    return unite(widen(span, 0, TAKEOVER) for span in own + alone)


def times_of_takeover(truth):
    """Returns when Corosync may have been waiting, or the leader or the sender may have changed. A link takes up to a token
    timeout to come up again."""
    timing, spans = truth.timing, []
    for step in truth.named("power", "cut", "pause") + truth.kills(False):
        spans.append((step["began"], step["undone"] + timing.token if truth.is_tolerated(step) else step["done"] + timing.notice))
    # The timers of a paused node stand still, so it notices a loss that much later.
    spans += [(step["began"], step["undone"] + timing.notice) for step in truth.named("pause") if step["has_worked"] and
              any(each != step and touches((each["began"], each["done"] + timing.membership), times_of([step])) for each in truth.losses)]
    spans += [widen(each.span, 0, timing.notice) for each in truth.departures if each.kind == "fencing" and
              not touches(each.span, [(step["done"] + timing.membership, step["undoing"]) for step in truth.named("cut", "pause")])]
    return spans + [(step["began"], step["done"] + TAKEOVER) for step in truth.named("kill", *CLEAN_STOPS)]


def times_without_voice(truth, node):
    """Returns when a node was off, did not reach the receiver, or was right to wait: for Corosync, and after a boot or an orderly stop
    until it had joined the cluster together with a majority of the nodes."""
    off = times_off(truth, node)
    spans = off + [(own[1], span[1]) for own in off for span in times_alone(truth, node, lambda each: times_off(truth, each))
                   if span[0] <= own[1] < span[1]]
    stops, losses = times_of(truth.named(*CLEAN_STOPS)), times_of(truth.losses)
    spans += [span for span in truth.times_without_quorum() if touches(span, stops) and not touches(span, losses)]
    return spans + times_of(truth.named("mute", "pause"), node) + times_of_takeover(truth)


def delay_of_delivery(truth):
    mutes = truth.named("mute")
    return RETRY * bool(mutes) + HANDOVER * sum(len(step["nodes"]) for step in mutes if step["nodes"] != truth.nodes)


def deadline(truth, spans, needs_sight=True):
    """Returns when some node has had the promised time for a message, without a break and within these spans. Emulated machines are
    too slow for that promise, and have time until the end of the run."""
    seconds = (PROMISED if needs_sight else PROMISED_WITHOUT_MAJORITY) + delay_of_delivery(truth)
    earliest = 0 if truth.record.get("has_deadlines", True) else truth.run[1]
    return min((max(due, earliest) for node in truth.nodes
                for began, ended in without(spans, times_without_voice(truth, node) + times_blind(truth, node) * needs_sight)
                if (due := began + seconds + truth.slack((began, began + seconds))) <= ended), default=math.inf)


def times_of_making(truth, message):
    """Returns when a message can have been made: just now, while the receiver was out of reach, or just before its sender failed."""
    time = min(message.time, truth.run[1])
    spans = [(time, time)] + [(began, time) for began, ended in times_of(truth.named("mute"))
                              if began < time < deadline(truth, [(ended, math.inf)])]
    spans += [(began, began) for began, _ in times_of_takeover(truth) if began < time < deadline(truth, [(began, math.inf)])]
    return [widen(span, FRESH + truth.slack(widen(span, FRESH, 0)), 0) for span in spans]
