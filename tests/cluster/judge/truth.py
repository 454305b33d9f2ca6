# SPDX-License-Identifier: MIT
"""Derives what really happened from the logs of the clients, the agent, the fence device and the steps. It reads no history."""

import collections

from judge.spans import length, touches, unite, widen, within, without
from judge.timing import Timing

NOTICE = 12  # Timing.notice of a fast site
OURS = ("clusportd", "clusport-pacemaker")
CLEAN_STOPS = ("shutdown", "leave")
# The causes that planned work may have, and those of its undoing.
WORK = {"move": {"request"}, "restart": {"request"}, "offline": {"request"}, "drain": {"standby", "request", "rebalance"},
        "standby": {"standby", "rebalance"}, "ban": {"configuration"}, "switch-over": {"configuration"},
        "disable": {"configuration"}, "shutdown": {"standby", "rebalance"}, "leave": {"standby", "rebalance"}}

# Something that can begin an incident of these groups with one of these causes during `span`. `is_planned` is None if both are right.
Event = collections.namedtuple("Event", "span groups causes is_planned nodes")
# Something that Pacemaker had to recover a group from, and learned of during `span`. A clone that serves on without a lost
# node needs no incident of its own: the node has an outage.
Failure = collections.namedtuple("Failure", "span group text needs_incident", defaults=[True])


class Truth:
    def __init__(self, record):
        self.record, self.timing = record, Timing.of_record(record)
        self.groups, self.nodes, self.fencings = record["groups"], record["nodes"], record["fencings"]
        self.run = (record["began"], record["ended"])
        # A step that found nothing to harm excuses nothing. Any other that failed may have acted all the same.
        self.steps = [step for step in record["steps"] if step["has_worked"] or step["name"] not in ("crash", "hang")]
        self.operations = [{**each, "group": self.group_of(each["resource"]), "span": self.span_of(each)}
                           for each in record["operations"] if each["action"] != "notify"]
        self.failed = [each for each in self.operations if self.has_failed(each)]

    def group_of(self, name):
        return next(group for group, about in self.groups.items() if name in (group, *about["resources"]))

    def span_of(self, operation):
        timeout = self.timing.monitor_timeout if operation["action"] == "monitor" else self.timing.timeout
        return operation["began"], operation["ended"] or operation["began"] + timeout

    def has_failed(self, operation):
        """An operation that its node's pause has made late may have timed out, whatever the agent returns."""
        good = {"monitor": (0, 8), "probe": (0, 7, 8)}.get(operation["action"], (0,))
        return operation["code"] not in good or (operation["action"] == "monitor" and
                                                 length([operation["span"]]) > self.timing.monitor_timeout - 0.5)

    def named(self, *names):
        return [step for step in self.steps if step["name"] in names]

    def kills(self, are_ours):
        return [step for step in self.named("kill") if (step["what"] in OURS) == are_ours]

    def blind_time(self, group):
        """Returns how long a fault can last before a monitor reports it."""
        return self.groups[group]["interval"] + self.timing.monitor_timeout

    def slack(self, span):
        """Returns by how much clients and Pacemaker may differ about a span: a second, and the time without CPU in it."""
        return 1 + length(within(self.record["stalls"], [widen(span, 1)]))

    # ---- what the clients saw ----

    def answered(self, group, node, in_any_role=False):
        lines = self.record["answers"]
        needs_promotion = self.groups[group]["is_promotable"] and not in_any_role
        return unite((line["time"], ended) for line, ended in zip(lines, [each["time"] for each in lines[1:]] + [self.run[1]])
                     if node in line["answers"][group] and (line["answers"][group][node] or not needs_promotion))

    def outages(self, group):
        return without([self.run], [span for node in self.nodes for span in self.answered(group, node)])

    def offline_on_request(self, group):
        """Returns when a group was offline as requested, until it served again or its start failed. That needs no incident. It may
        be part of one, because the two requests can be a restart."""
        found = []
        for step in self.named("offline", "disable"):
            for outage in self.outages(group):
                if step["what"] == group and touches(outage, [(step["began"], step["undone"])]):
                    failures = [each["span"][1] for each in self.failed if each["group"] == group and
                                each["action"] in ("start", "promote") and each["began"] > step["undoing"]]
                    found.append((max(step["began"], outage[0]), min([outage[1], *failures])))
        return found

    def surely_down(self, group):
        """Returns the outages without the time offline on request, and without what no monitor can have reported: a short pause of a
        node, and the first seconds of a crash or hang if the resource was stopped for another reason, or lost its node, before
        Pacemaker acted on it."""
        hidden = [(step["began"], min(step["undone"], step["began"] + self.blind_time(group))) for step in self.named("pause")
                  if not self.fencings_during(step)]
        for step in self.named("crash", "hang"):
            if self.group_of(step["what"]) == group and not any(
                    each["resource"] == step["what"] and each["node"] in step["nodes"] and each["action"] == "monitor" and
                    touches(each["span"], [(step["began"], step["done"] + self.blind_time(group))]) and self.was_acted_on(each)
                    for each in self.failed):
                hidden.append((step["began"], step["done"] + self.blind_time(group)))
        return without(self.outages(group), hidden + self.offline_on_request(group))

    def maybe_down(self, group):
        """Returns the outages, and the time in which only a node answered that the cluster had to give up. Nobody inside can know
        that such a node still serves."""
        return without([self.run], [span for node in self.nodes
                                    for span in without(self.answered(group, node), self.doubts(group, node))])

    def doubts(self, group, node):
        attempts = [each for each in self.fencings if each["node"] == node]
        found = []
        for attempt in attempts:
            reasons = [step["began"] for step in self.named("cut", "pause") + self.kills(False) if attempt in self.fencings_during(step)]
            end = next((each["time"] for each in attempts if each["is_done"] and each["time"] >= attempt["time"]), self.run[1])
            found.append((min(reasons, default=attempt["time"] - self.timing.fencing - self.timing.notice), end))
        for each in self.failed:  # the server may have been slow only, or the agent's result is lost
            if (each["group"], each["node"]) == (group, node) and (stop := self.next_stop(each)):
                found.append((each["began"], stop["began"]))
        return found

    # ---- what the cluster did ----

    def fencings_during(self, step):
        return [each for each in self.fencings if step["began"] <= each["time"] <= step["undone"] + self.timing.aftermath]

    def next_stop(self, operation):
        return next((each for each in self.operations if each["action"] in ("stop", "demote") and each["began"] > operation["began"] and
                     (each["resource"], each["node"]) == (operation["resource"], operation["node"])), None)

    def was_acted_on(self, operation):
        """Returns whether Pacemaker has learned of a failed operation: it stopped the resource, or fenced the node for its stop.
        It cancels a monitor when it stops the resource for another reason, so the stop must follow the end."""
        ended = operation["span"][1]
        if touches(widen(operation["span"], 0, 1), self.absences(operation["node"])):
            return False
        if operation["action"] == "stop":
            return any(each["node"] == operation["node"] and 0 < each["time"] - ended < self.timing.notice for each in self.fencings)
        stop = self.next_stop(operation)
        return bool(stop) and -0.1 < stop["began"] - ended < self.timing.notice

    def absences(self, node):
        """Returns when a node may have been unable to report to the others. Of two nodes, either can be the one that a cut leaves out."""
        return [(step["began"], step["undone"] + self.timing.notice) for step in self.named("power", "cut", "pause") + self.kills(False)
                if node in step["nodes"] or (step["name"] == "cut" and len(self.nodes) == 2 and
                                             any(each["node"] == node and each["is_done"] for each in self.fencings_during(step)))]

    def has_done(self, action, group, node, span):
        return [each for each in self.operations if (each["action"], each["group"], each["code"]) == (action, group, 0) and
                node in (None, each["node"]) and touches(each["span"], [span])]

    def times_without_quorum(self):
        """Returns when some node may have lacked quorum. Two nodes without a quorum device lack it only after a start."""
        away = collections.defaultdict(list)
        for step in self.named("power", "cut", "pause", *CLEAN_STOPS) + self.kills(False):
            for node in step["nodes"]:
                away[node].append((step["began"], step["undone"] + self.timing.notice))
        for each in self.fencings:
            away[each["node"]].append((each["time"] - self.timing.fencing - self.timing.notice, self.run[1]))
        return unite([(step["began"], step["undone"] + self.timing.notice) for step in self.named("cut", "pause")] +
                     [span for one in away for other in away if one < other for span in within(away[one], away[other])])

    def outages_without_substitute(self, group, time):
        """Leaves out an outage of a clone that a start has ended before a node's loss at that time could be noticed."""
        outages = without(self.outages(group), self.offline_on_request(group))
        is_plain_clone = group.endswith("-clone") and not self.groups[group]["is_promotable"]
        starts = [each["span"][1] for each in self.has_done("start", group, None, (time, time + 1)) if is_plain_clone]
        return [outage for outage in outages if not any(abs(outage[1] - ended) < 0.5 for ended in starts)]

    def failures(self):
        found = [Failure(widen(each["span"], 0, self.timing.notice if self.kills(False) or self.named("power", "cut", "pause") else 2), each["group"],
                         f"the {each['action']} of {each['resource']} on {each['node']} failed")
                 for each in self.failed if each["action"] != "probe" and self.was_acted_on(each) and
                 (each["action"] != "monitor" or each["code"] not in (0, 8))]
        losses = [((step["began"], step["done"] + self.timing.notice), step["done"], node) for step in self.named("power") for node in step["nodes"]]
        losses += [((each["time"] - 0.5, each["time"] + 2), each["time"], each["node"]) for each in self.fencings if each["is_done"]]
        for span, lost, node in losses:
            found += [Failure(span, group, f"{node} was lost while it served {group}",
                              touches((span[0], lost + 1), self.outages_without_substitute(group, span[0])))
                      for group in self.groups if touches((span[0] - 0.2, span[0]), self.answered(group, node)) and
                      not self.has_done("stop", group, node, widen(span, 0.2, -2))]
        return found

    # ---- what can have caused an incident ----

    def events(self):
        everything, found = set(self.groups), []

        def add(began, ended, causes, is_planned, groups=everything, nodes=()):
            found.append(Event((began, ended + self.timing.aftermath), groups, causes, is_planned, set(nodes)))
        for step in self.steps:
            name, began, undone = step["name"], step["began"], step["undone"]
            if name in WORK:
                group = {"move": "web", "ban": "web", "switch-over": "db-clone"}.get(name) or step["what"]
                add(began, undone, WORK[name], True, {self.group_of(group)} if group else everything)
            elif name in ("crash", "hang"):
                add(began, undone, {"resource-failed"}, False, {self.group_of(step["what"])})
            elif name in ("power", "pause") or (name == "cut" and (step["nodes"] != self.nodes or self.record["site"] == "two")):
                # Each of two nodes loses the other in a cut. Without a quorum device, cutting off both is the same as cutting off one.
                add(began, undone, {"node-lost"}, False, nodes=self.nodes if name == "cut" and len(self.nodes) == 2 else step["nodes"])
            elif step in self.kills(False):
                # Operations that were under way fail, and the node loses its attributes, with the promotion score.
                add(began, undone, {"node-lost", "resource-failed", "attribute"}, False, nodes=step["nodes"])
            elif name == "repair":  # it clears failures, and repeats the undoing of planned work
                add(began, undone, {"rebalance", "configuration", "attribute"}.union(*(WORK[each["name"]] for each in self.named(*WORK))), None)
            # A shutdown right after a kill on its node passes for systemd's answer to a lack of memory.
            if name in CLEAN_STOPS and any(abs(began - each["began"]) < self.timing.notice for each in self.named("crash") + self.kills(False)):
                add(began, undone, WORK[name], False, nodes=step["nodes"])
            if name in ("power", "cut", "pause") or step in self.kills(False):
                add(step["undoing"], undone, {"rebalance"}, None)
        for each in self.failed:
            add(*each["span"], {"resource-failed"}, False, {each["group"]})
            if each["action"] == "stop":  # Pacemaker gives the node up at once, even if the power fails before the fencing
                add(*each["span"], {"fenced"}, False, nodes=[each["node"]])
        for each in self.record.get("lost_results", []):
            add(each["time"], each["time"], {"resource-failed"}, False, {self.group_of(each["resource"])})
        for each in self.fencings:
            is_off = any(each["node"] in step["nodes"] and step["began"] < each["time"] < step["undoing"] for step in self.named("power"))
            add(each["time"] - self.timing.fencing - self.timing.notice, each["time"], {"node-lost"} if is_off else {"node-lost", "fenced"}, False, nodes=[each["node"]])
            add(each["time"], self.run[1], {"rebalance"}, None)
        for span in self.times_without_quorum():
            # An administrator who stops the majority has planned the rest too, or has not.
            is_all_clean = not self.fencings and not self.named("power", "cut", "pause") and not self.kills(False)
            if not (is_all_clean and any(step["nodes"] == self.nodes for step in self.named(*CLEAN_STOPS))):
                add(*span, {"quorum-lost"}, None if self.named(*CLEAN_STOPS) else False)
        return found

    def planned_outages(self, group):
        """Returns the outages that planned work alone has caused, from their beginning to their end, while ClusPort ran."""
        # A resource's failure is over sooner than a node's: each further failed operation is an event of its own.
        trouble = [widen(each.span, 0, self.blind_time(group) - self.timing.aftermath) if each.causes == {"resource-failed"} else each.span
                   for each in self.events() if group in each.groups and (each.is_planned is False or "quorum-lost" in each.causes)]
        trouble += [(step["began"], step["undone"] + self.timing.notice) for step in self.kills(True)]
        # The failback to a node that was fenced is no planned work, whichever step has switched it on.
        trouble += [(step["undoing"] or step["began"], step["undone"] + self.timing.aftermath) for step in self.named("repair", *CLEAN_STOPS)
                    if any(each["is_done"] and each["node"] in step["nodes"] and each["time"] < step["undone"] for each in self.fencings)]
        # Neither is the failback after a cleanup.
        trouble += [(step["began"], step["undone"] + self.timing.aftermath) for step in self.named("repair")
                    if any((each["group"], each["action"]) == (group, "start") for each in self.failed)]
        work = [each.span for each in self.events() if each.is_planned and group in each.groups]
        return [outage for outage in self.outages(group) if touches(outage, work) and not touches(outage, trouble) and
                any(self.has_done(action, group, None, widen((outage[0], outage[0]), 0.3)) for action in ("stop", "demote"))]
