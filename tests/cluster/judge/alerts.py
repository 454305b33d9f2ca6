# SPDX-License-Identifier: MIT
"""Compares the messages that the person on call got, and the lists of problems, with the truth.
The history only adds to what must be said. No condition of a run lasts as long as QUIET."""

import math
import re

from judge.claims import about, is_alarm, mentions, read_messages, short_names, standing_alarm
from judge.presence import CLEAN_STOPS
from judge.spans import length, touches, unite, widen, within, without
from judge.truth import WORK
from judge.voices import (FRESH, PROMISED, PROMISED_WITHOUT_MAJORITY, deadline, delay_of_delivery, times_away, times_blind, times_of,
                          times_of_making, times_of_takeover, times_off)


def quote(case, message):
    return f'"{message.text.splitlines()[0]}" from {message.node} at {message.time - case.record["began"]:.1f}'


def since(time):
    return [(time, math.inf)]


def faults_of(record):
    return [step for step in record["steps"] if step["name"] not in (*WORK, "mute", "repair", "idle")]


def messages_per_fault(record):
    return math.ceil(len(record.get("messages", [])) / max(len(faults_of(record)), 1))


# ---- what may be said ----

def times_lost(truth, node):
    return unite(times_away(truth, node) + truth.times_given_up(node))


def times_called_down(truth, group, speaker=None):
    """Returns when no instance answered, but for those that were starting or stopping, or whose node the cluster had lost."""
    def times_of_service(node):
        doubts = [each["span"] for each in truth.operations if (each["group"], each["node"]) == (group, node) and each["action"] != "monitor"]
        is_killed = any(node in step["nodes"] for step in truth.kills(False))
        doubts += truth.doubts(group, node, False) + times_away(truth, node) * (node != speaker or is_killed)
        return without(truth.answered(group, node), doubts)
    return without([truth.run], [span for node in truth.nodes for span in times_of_service(node)])


def times_surely_off(truth, node):
    return [(each.span[1], min([each.back, *(time for time in truth.times_of_state(node, "PENDING") if time > each.span[1])]))
            for each in truth.departures if each.node == node]


def noticed_at(truth, time, group=None):
    """Returns when the cluster knows that something has stopped at this time."""
    is_hidden = any(truth.group_of(step["what"]) == group and touches(widen((time, time), 1), [(step["began"], step["done"])])
                    for step in truth.named("crash", "hang"))
    time += truth.blind_time(group) if is_hidden else 0
    return max([time, *(ended for began, ended in unite(times_of_takeover(truth)) if began - 1 <= time)])


def contradict_recovery(truth, message, claim):
    """Returns why good news is false, if it is. It may ignore a further fault that the cluster cannot have noticed yet."""
    if claim.kind == "group":
        down = times_called_down(truth, claim.name)
        up = [span for node in truth.nodes if claim.on in (None, node) for span in truth.answered(claim.name, node)]
    else:
        silent = times_of([step for step in truth.losses if step["name"] in ("cut", "pause")], claim.name)
        down, up = times_lost(truth, claim.name), without([truth.run], times_surely_off(truth, claim.name) + silent)
    if claim.is_doubtful or (claim.after and claim.after[0] == 0 and touches((0, message.time), [each.span for each in truth.blindnesses()])):
        down = [(0, 0), *down]  # it claims no outage
    if not touches((0, message.time), down):
        return "it had not been down"
    known = [(began - 1, noticed_at(truth, ended, claim.name)) for began, ended in up if began > down[0][0] or ended >= down[0][1]]
    # A server that crashes at the end of its promotion has never answered, but only its next monitor can tell.
    known += [(each["ended"], each["ended"] + truth.blind_time(claim.name)) for step in truth.named("crash", "hang") for node in step["nodes"]
              if truth.group_of(step["what"]) == claim.name and claim.on in (None, node)
              for each in truth.has_done("promote", claim.name, node, (step["began"], step["done"]))]
    if not within(known, times_of_making(truth, message)):
        return "it did not answer" + f" on {claim.on}" * bool(claim.on)
    if claim.kind == "group" and claim.after:
        outages = [ended - began for began, ended in truth.surely_down(claim.name) if ended <= message.time]
        tolerance = truth.slack((down[0][0], message.time)) + 1 + truth.timing.estimate * bool(truth.losses)
        if claim.after[0] > length(within(down, [(0, message.time)])) + tolerance or claim.after[1] < min(outages, default=0) - tolerance:
            return f"its outages took {', '.join(f'{each:.1f} s' for each in outages)}"
    return None


def times_of_claim(truth, message, claim):
    """Returns when a claim other than a recovery is true."""
    name = claim.name
    if claim.kind == "sight":
        if claim.state == "up":
            cuts = times_of([step for step in truth.losses if step["name"] == "cut" and len(truth.nodes) > 2], name)
            return without([truth.run], times_surely_off(truth, name) + [widen(span, -truth.timing.notice, 0) for span in cuts])
        waits = {step["began"]: min(truth.timing.membership, step["undoing"] - step["began"]) for step in truth.losses
                 if step["name"] != "kill" and not truth.named("kill")}  # nothing is lost yet while Corosync waits
        return [widen(span, -waits.get(span[0], PROMISED), 0) for span in times_blind(truth, name) if name == message.node]
    if claim.state == "flapping":
        times = [step["began"] for step in faults_of(truth.record)] + [each["time"] for each in truth.fencings]
        times += [each["began"] for each in truth.failed if each["group"] == name]
        return since(min(sorted(times)[2:], default=math.inf))
    if claim.state == "paused":
        pauses = times_of(truth.named("pause"), name) + [span for span in truth.record["stalls"] if length([span]) > FRESH]
        return since(min((began for began, _ in pauses), default=math.inf))
    if claim.kind == "node":  # a node that has kept running knows better than its peers
        return times_lost(truth, name) if name != message.node or truth.kills(False) else times_off(truth, name)
    if claim.state == "unharmed":
        return without([truth.run], [(noticed_at(truth, began, name), ended) for began, ended in truth.surely_down(name)])
    if claim.state == "offline":
        return times_of([step for step in truth.named("offline", "disable") if step["what"] == name], after=PROMISED)
    return times_called_down(truth, name, message.node)


def claims_are_true(case):
    truth, messages = case.truth, read_messages(case.record)
    for message in messages:
        reasons = {}
        for claim in (each for each in message.claims if each.kind != "problem"):
            if claim.name not in (truth.groups if claim.kind == "group" else truth.nodes):
                reasons[claim.name] = f"there is no such {claim.kind}"
            elif claim.state == "up" and claim.kind != "sight":
                reasons[claim.name] = reasons.get(claim.name) or contradict_recovery(truth, message, claim)
            elif not within(times_of_claim(truth, message, claim), times_of_making(truth, message)):
                reasons[claim.name] = "it could see the cluster, or Corosync was only waiting" if claim[:2] == ("sight", "down") else f"it was not {claim.state}"
        for group in truth.groups if not is_alarm(message.claims[0]) else []:
            alarm = standing_alarm(messages, "group", group, message.time)
            is_listed = about([message], "group", group) or re.search(f"^(Also wrong|Still wrong|Under way): .*{group}", message.text, re.M)
            if alarm and not is_listed and not without([(alarm.time, message.time)], truth.surely_down(group)):
                reasons[group] = "the good news hides that it is still down"
        yield from (f"{quote(case, message)} is wrong about {name}: {reason}" for name, reason in reasons.items() if reason)


def has_failed(truth, resource, action, node):
    return (any((each["resource"], each["action"], each["node"]) == (resource, action, node) for each in truth.failed) or
            any(step["what"] == resource and node in step["nodes"] for step in truth.named("crash", "hang")) or
            any(each["resource"] == resource for each in truth.record.get("lost_results", [])) or
            any(node in step["nodes"] for step in truth.losses + truth.named("pause")))


def causes_name_the_right_node(case):
    """To a node that is cut off or has just started, all others look lost."""
    truth = case.truth
    for message in read_messages(case.record):
        before = (0, message.time)
        lost = {node for node in truth.nodes if touches(before, times_lost(truth, node))}
        if message.node in lost and about([message], "sight", message.node):
            continue
        struck = lost | {node for each in truth.events() if "quorum-lost" not in each.causes and touches(before, [each.span]) for node in each.nodes}
        struck |= {node for node in truth.nodes if touches(before, times_of(faults_of(case.record), node))}
        for cause in {claim.cause for claim in message.claims}:
            cause = re.sub(r" failed[^:]*, and is barred from this node[^:]*", "", cause)  # leaves "db: start on node1 failed"
            wrong = set(re.findall(r"node\d", cause)[:1]) - struck
            wrong |= set(re.findall(r"(node\d) (?:was lost|is lost|was fenced|lost)", cause)) - lost
            wrong |= {each[2] for each in re.findall(r"(\w+)(?:@\w+)?: (\w+) on (node\d) failed", cause) if not has_failed(truth, *each)}
            yield from (f"{quote(case, message)} blames {node}, to which that has not happened" for node in sorted(wrong))


def news_follows_a_fault(case):
    """Planned work and a tolerated blip send nothing, but work that follows an alarm takes over its messages. The failback to a node that
    was lost is no planned work, and neither is a loss of quorum that clean stops of some nodes have caused."""
    truth, messages = case.truth, read_messages(case.record)
    faults = [(each.span, each.groups) for each in truth.events() if each.is_planned is False or each.causes == {"quorum-lost"}]
    faults += [(span, truth.groups) for span in times_of(truth.kills(True))]
    faults = [((began, deadline(truth, since(ended))), groups) for (began, ended), groups in faults]
    for message in messages:
        touched = {group for span, groups in faults if span[0] <= message.time <= span[1] for group in groups}
        follows_alarm = any(is_alarm(claim) for each in messages if each.time < message.time for claim in each.claims)
        may_have_failback = any(claim[:2] == ("node", "up") for claim in message.claims)
        for claim in message.claims:
            is_ending = follows_alarm and (claim.state == "unharmed" or (claim.state == "up" and (claim.kind != "group" or may_have_failback)))
            if not ((claim.name in touched if claim.kind == "group" else touched) or claim.state == "paused" or is_ending or
                    standing_alarm(messages, claim.kind, claim.name, message.time)):
                yield f"no fault explains {quote(case, message)}"
                break


def messages_are_few(case):
    """A message may arrive twice only if its sender fails, or cannot record it."""
    truth, messages, faults = case.truth, read_messages(case.record), faults_of(case.record)
    for text in {each.text for each in messages}:
        copies = [each for each in messages if each.text == text]
        failures = [span for span in times_of_takeover(truth) if touches(span, [(each.time, each.time + FRESH) for each in copies[:-1]])]
        if len(copies) > 1 + min(len(failures), len(faults) - 1) and len(copies) > 1:
            yield f"{quote(case, copies[0])} came {len(copies)} times"
    names = [step["name"] for step in truth.steps if step["name"] not in ("repair", "idle")]
    if names in (["power"], ["fence"]) and len(truth.departures) == 1:
        back = times_surely_off(truth, truth.departures[0].node)[0][1]
        most = 2 + any(each.time > back for each in messages)
    elif names in (["crash"], ["hang"]) and not truth.departures:
        most = 2
    else:  # each node that cannot see the cluster speaks for itself
        most = 3 * max(len(faults), len(truth.departures)) + 3 * len({each.node for each in messages if about([each], "sight", each.node)})
    if len(messages) > most > 0:
        yield f"{len(messages)} messages came, where {most} are enough"


# ---- what must be said ----

def unplanned_troubles(truth):
    """Yields a group or node, whether it was down, a description, the earliest time for its message, and when the cluster has noticed."""
    def is_return(event):
        """A failback needs no alarm, and neither does the move after a cleanup."""
        is_cleanup = event.causes == {"attribute"} and event.is_planned is None
        return is_cleanup or event.causes == {"rebalance"}

    def is_work(time, group, or_return=False):
        work = [each for each in truth.events()
                if each.is_planned or (or_return and is_return(each))]
        return touches((time, time), [each.span for each in work if group in each.groups])
    for (began, ended), group, text, needs_incident in truth.failures():
        outages = [span for span in truth.surely_down(group) if touches(span, [(began, min(began + 1, ended))]) and not is_work(span[0], group)]
        if needs_incident:
            yield group, length(outages) > 1, text, began - truth.blind_time(group) - truth.timing.notice, ended
    for group in truth.groups:
        for began, ended in truth.surely_down(group):
            start = max(span[0] for span in truth.outages(group) if span[0] <= began)  # a pause may have hidden the first part
            noticed = max(noticed_at(truth, time, group) for time in (start, began))
            if ended > noticed + PROMISED / 2 and not is_work(began, group, or_return=True):
                yield group, True, f"{group} was down for {ended - began:.1f} s", began, noticed
    for each in truth.departures:
        is_seen = not any(touches((each.span[0], each.back), times_lost(truth, node)) for node in truth.nodes if node != each.node)
        if each.kind != "shutdown" and is_seen and not touches(each.span, times_of(truth.named("shutdown", "leave"), each.node)):
            began = min(span[0] for span in times_lost(truth, each.node) if touches(span, [each.span]))
            yield each.node, False, f"{each.node} had a {each.kind}", began, noticed_at(truth, each.span[1])


def outages_are_heard(case):
    """Each unplanned trouble is named in time, unless its alarm is standing. "Cannot see" serves only while no node can, and a group
    that is still down afterwards must be named then."""
    truth, messages = case.truth, read_messages(case.record)
    for name, was_down, text, earliest, noticed in unplanned_troubles(truth) if "messages" in case.record else []:
        names = [name, *truth.groups.get(name, {}).get("resources", [])]
        told = [each for each, _ in about(messages, "group", name)] if was_down else [each for each in messages if mentions(each, *names)]
        told_at = min((each.time for each in told if each.time >= earliest), default=math.inf)
        if any(standing_alarm(told, *subject, earliest) for subject in [("group", name), ("node", name)] + [("problem", "")] * (not was_down)):
            continue
        due_with_sight = deadline(truth, since(noticed))
        due = min(due_with_sight, deadline(truth, since(noticed), False))
        blind = [node for node in truth.nodes if standing_alarm(messages, "sight", node, earliest) or
                 any(is_alarm(claim) and earliest <= each.time <= due for each, claim in about(messages, "sight", node))]
        if blind and all(touches((noticed, noticed + PROMISED), times_blind(truth, node)) for node in truth.nodes):
            due = due_with_sight if was_down else math.inf
        if told_at > due:
            yield f"{text}, but no message said so from {case.show((earliest, due))}"


def may_be_clean_stop(truth, outage):
    """The cluster may have missed a shutdown, and it fences a node that is late after one."""
    if outage.get("account") not in (None, "awaited", "none", "missing"):
        return False
    if outage["cause"] == "unknown" and outage["has_gap"]:
        return True
    stops = [step for step in truth.named(*CLEAN_STOPS) if outage["host"] in step["nodes"]]
    spans = [(step["began"], truth.back(outage["host"], step["undoing"])) for step in stops]
    return touches(outage["span"], spans)


def unplanned_records(case):
    """Yields each incident and outage that needs a message, with the names that stand for it. A
    clone that has only lost an instance with a node is covered by that node's outage."""
    for outage in case.outages:
        if not outage["planned"] and not may_be_clean_stop(case.truth, outage):
            yield outage, [outage["host"]]
    failbacks = {each["cause_id"] for each in case.incidents
                 if each["cause"] in ("rebalance", "time")}
    of_nodes = {number for each in case.outages for number in each.get("affected", [])}
    for incident in case.incidents:
        if incident["planned"] or incident["cause_id"] in failbacks:
            continue
        if incident["most"] > 0 or incident["id"] not in of_nodes:
            resources = case.truth.groups.get(incident["group"], {}).get("resources", [])
            yield incident, [incident["group"], *resources]


def records_are_named(case):
    """Each unplanned incident and outage is named in a message, unless its alarm is standing. This
    has no deadline, so it also holds for what is short, or happens while no node can speak."""
    if "messages" not in case.record:
        return
    messages = read_messages(case.record)
    for record, names in unplanned_records(case):
        began = case.with_gaps(record["span"])[0]
        naming = [each for each in messages if mentions(each, *names)]
        subjects = [("group", names[0]), ("problem", "")]
        if "host" in record:
            subjects = [("node", names[0])]
        if any(standing_alarm(naming, *subject, began) for subject in subjects):
            continue
        if not any(each.time >= began for each in naming):
            yield f"no message names {names[0]} for {record['name']}, {case.show(record['span'])}"


def alarms_are_ended(case):
    """An ending may wait for the other groups, that of a node for the failback, and that of a flapping subject for QUIET."""
    truth, messages = case.truth, read_messages(case.record)
    unrest = [span for group in truth.groups for span in times_called_down(truth, group)]
    unrest += [widen(each["span"], truth.timing.reaction, 0) for each in truth.operations]
    absences = [widen(span, 0, truth.timing.transition) for node in truth.nodes for span in times_lost(truth, node) + times_blind(truth, node)]
    is_healed = all(problem["kind"] == "crash-loop"  # that outlasts the repair by a minute, and delays no all-clear
                    for each in case.record.get("statuses", []) if each["moment"] == "repaired" and each["status"]
                    for problem in each["status"].get("problems", []))
    for kind, name in sorted({(claim.kind, claim.name) for each in messages for claim in each.claims}):
        for alarm in [each for each, claim in about(messages, kind, name) if is_alarm(claim)]:
            is_own = about([alarm], "sight", alarm.node)  # only that node knows of its alarm
            calm = without(since(alarm.time), unrest + absences * bool(kind != "group" or is_own))
            due = deadline(truth, calm if kind != "problem" else since(max(truth.run[1], alarm.time)) * is_healed)
            later = [(each, claim) for each in messages for claim in each.claims
                     if alarm.time <= each.time <= due and (kind == "problem" or (claim.kind, claim.name) == (kind, name))]
            if due < math.inf and not any("This is flapping" in each.text or (each != alarm and not is_alarm(claim)) for each, claim in later):
                yield f"{quote(case, alarm)} got no all-clear for {name or 'its problem'} from {case.show((alarm.time, due))}"
                break


def are_complete(case):
    assertions = outages_are_heard, records_are_named, alarms_are_ended
    return not any(any(assertion(case)) for assertion in assertions)


def patience(truth):
    """Returns how long after a run a message can still be in time."""
    return PROMISED_WITHOUT_MAJORITY + delay_of_delivery(truth) + truth.timing.transition


# ---- the list of problems ----

def contradict_list(truth, node, span, status):
    problems = status["problems"]
    if status["stale"] or "corosync_wait" in status:
        may_wait = "corosync_wait" in status or truth.losses or truth.departures or truth.named("kill", "pause")
        if not touches(span, times_blind(truth, node) + times_of_takeover(truth) * bool(may_wait)):
            yield "has no current status"
        if not any(each["key"].startswith("cluster:") for each in problems):
            yield "cannot see the cluster, and lists no problem for that"
        return
    down = {each["name"] for problem in problems for each in problem["affects"] if each["type"] == "group" and each["down"]}
    kinds = {short_names(each["key"]): each["kind"] for each in problems}
    for group in truth.groups:
        if group in down and not touches(span, times_called_down(truth, group, node)):
            yield f"lists {group} as down, which answers"
        if group not in down and not without([span], truth.surely_down(group)):
            yield f"does not list {group} as down"
    for other in truth.nodes:
        if kinds.get(f"node:{other}") in ("node-lost", "node-down") and not touches(span, times_lost(truth, other)):
            yield f"lists {other} as down, which is a member"
        if f"node:{other}" not in kinds and not without([span], [(noticed_at(truth, off), on) for off, on in times_surely_off(truth, other)]):
            yield f"does not list {other}, which is off"
    if not down and not any(touches(span, times_lost(truth, other)) for other in truth.nodes):
        yield from (f"calls this critical while all groups answer: {each['summary']}" for each in problems if each["severity"] == "critical")


def problems_agree_with_clients(case):
    for each in case.record.get("statuses", []):
        node, span = each["node"], (each["time"] - 1, min(each["time"] + FRESH, case.truth.run[1]))
        found = (contradict_list(case.truth, node, span, each["status"]) if each["status"] else
                 ["has no status"] * (not touches(span, times_blind(case.truth, node))))
        yield from (f"at {each['time'] - case.record['began']:.1f}, {node} {text}" for text in found)


ASSERTIONS = {"untold": [outages_are_heard, records_are_named],
              "false message": [claims_are_true, causes_name_the_right_node],
              "false alarm": [news_follows_a_fault], "no all-clear": [alarms_are_ended], "flood": [messages_are_few],
              "problem list": [problems_agree_with_clients]}
