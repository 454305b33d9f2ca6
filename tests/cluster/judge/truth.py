# SPDX-License-Identifier: MIT
"""Derives what really happened from the logs of the clients, the agent, the fence device and the steps. It reads no history."""

import collections
import itertools

from judge.presence import CLEAN_STOPS, HEARTBEAT, TAKEOVER, Presence
from judge.spans import length, touches, unite, widen, within, without
from judge.timing import Timing

OOM_POLICY = 5  # a shutdown so soon after a kill on its node passes for systemd's answer to a lack of memory: clusport-failures(7)
# The causes that planned work may have, and those of its undoing.
WORK = {"move": {"request"}, "restart": {"request"}, "offline": {"request"}, "drain": {"standby", "request", "rebalance"},
        "standby": {"standby", "rebalance"}, "ban": {"configuration"}, "switch-over": {"configuration"},
        "disable": {"configuration"}, "shutdown": {"standby", "rebalance"}, "leave": {"standby", "rebalance"}}

# Something that can begin an incident of these groups with one of these causes during `span`. `is_planned` is None if both are right.
Event = collections.namedtuple("Event", "span groups causes is_planned nodes")
# Something that Pacemaker had to recover a group from, and learned of during `span`. A clone that serves on without a lost
# node needs no incident of its own: the node has an outage.
Failure = collections.namedtuple("Failure", "span group text needs_incident", defaults=[True])


class Truth(Presence):
    def __init__(self, record):
        super().__init__(record, Timing.of_record(record))
        self.groups = record["groups"]
        self.operations = [{**each, "group": self.group_of(each["resource"]), "span": self.span_of(each)}
                           for each in record["operations"] if each["action"] != "notify"]
        self.failed = [each for each in self.operations if self.has_failed(each)]
        self.known_events = [*self.events_of_work(), *self.events_of_resources(), *self.events_of_nodes()]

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
        """Returns the outages without the time offline on request, and without what no monitor can have reported: a pause until Corosync
        gives up, and the first seconds of a crash or hang if the resource was stopped for another reason, or lost its node, before
        Pacemaker acted on it."""
        hidden = [(step["began"], min(step["undone"], step["done"] + self.timing.membership)) for step in self.named("pause")
                  if not any(each["node"] in step["nodes"] and each["is_done"] for each in self.fencings_during(step))]
        for step in self.named("crash", "hang"):
            if self.group_of(step["what"]) == group and not any(
                    each["resource"] == step["what"] and each["node"] in step["nodes"] and each["action"] == "monitor" and
                    touches(each["span"], [(step["began"], step["done"] + self.blind_time(group))]) and self.was_acted_on(each)
                    for each in self.failed):
                stops = [span[1] for node in step["nodes"] for span, _ in self.stops_of(node)]
                stops += [each["began"] for node in step["nodes"] for each in self.has_done("stop", group, node, self.run)]
                hidden.append((step["began"], min([step["done"] + self.blind_time(group), *(each for each in stops if each > step["done"])])))
        return without(self.outages(group), hidden + self.offline_on_request(group))

    def maybe_down(self, group, has_accounts=True):
        """Returns the outages, and the time in which only instances answered that count as down."""
        return without([self.run], [span for node in self.nodes
                                    for span in without(self.answered(group, node), self.doubts(group, node, has_accounts))])

    def doubts(self, group, node, has_accounts):
        """Returns when an instance counts as down even if it answers: from a failed operation to its stop, and on a lost node
        as far as that has no record of its own which shows that it kept running."""
        found = [(each["began"], stop["began"]) for each in self.failed if (each["group"], each["node"]) == (group, node) and
                 (stop := self.next_stop(each)) and not touches((each["began"], stop["began"]), [span for span, _ in self.stops_of(node)])]
        for began, ended in self.times_given_up(node):
            is_recorded = has_accounts and not any(node in step["nodes"] and touches((step["began"], step["undone"]), [(began, ended)])
                                                   for step in self.kills(True))
            found.append((max(began, ended - HEARTBEAT) if is_recorded else began, ended))
        return found

    def times_given_up(self, node):
        """Returns the times from the reason for a node's fencing until the node has stopped."""
        found = []
        for attempt in (each for each in self.fencings if each["node"] == node):
            reasons = [step["began"] for step in self.losses + self.named("fence") if attempt in self.fencings_during(step)]
            began = min(reasons, default=attempt["time"] - self.timing.fencing - self.timing.notice)
            found.append((began, next((span[1] for span, _ in self.stops_of(node) if span[1] >= began), self.run[1])))
        return found

    def uncertainties(self, group, gaps):
        """Returns the times in which nobody in the cluster can know whether a group serves. Only these widen the bounds."""
        timing, blind = self.timing, self.blind_time(group)
        found = [(each["span"][1] - blind, each["span"][1]) for each in self.failed if each["group"] == group and each["action"] in ("monitor", "probe")]
        found += [widen((step["began"], step["done"]), 0, blind) for step in self.named("crash", "hang") if self.group_of(step["what"]) == group]
        found += [widen((each.span[1], each.span[1]), timing.estimate / 2) for each in self.departures if each.kind != "shutdown"]
        found += [span for node in self.nodes for span in self.times_given_up(node)]
        found += gaps + [(ended, each["span"][1]) for _, ended in gaps for each in self.operations
                         if (each["group"], each["action"]) == (group, "probe") and 0 < each["began"] - ended < timing.election + timing.notice]
        # As after a gap, what runs on a node that returns without a fencing is known only after its probes.
        return found + [(step["began"] - timing.token, self.recovery(step, node) + timing.transition) for step in self.losses
                        for node in self.struck(step) if step["name"] != "power" or step["undoing"] < step["done"] + timing.membership]

    # ---- what the cluster did ----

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
            return any(each["node"] == operation["node"] and 0 < each["time"] - ended < self.timing.fencing + self.timing.notice
                       for each in self.fencings)
        stop = self.next_stop(operation)
        return bool(stop) and -0.1 < stop["began"] - ended < self.timing.notice

    def absences(self, node):
        """Returns when a node may have been unable to report to the others. Of two nodes, either can be the one that a cut leaves out."""
        return [(step["began"], step["undone"] + self.timing.notice) for step in self.losses
                if node in step["nodes"] or (step["name"] == "cut" and len(self.nodes) == 2 and
                                             any(each["node"] == node and each["is_done"] for each in self.fencings_during(step)))]

    def has_done(self, action, group, node, span):
        return [each for each in self.operations if (each["action"], each["group"], each["code"]) == (action, group, 0) and
                node in (None, each["node"]) and touches(each["span"], [span])]

    def times_without_quorum(self):
        """Returns when some node may have lacked quorum. Two nodes without a quorum device lack it only after a start."""
        return unite([(step["began"], step["undone"] + self.timing.notice) for step in self.losses if step["name"] in ("cut", "pause")] +
                     self.times_without_majority())

    def times_without_majority(self):
        """Returns when no node may have had quorum."""
        away = [[widen(span, 0, self.timing.notice) for span in self.times_away(node)] for node in self.nodes]
        return unite(span for pair in itertools.combinations(away, 2) for span in within(*pair))

    def outages_without_substitute(self, group, time):
        """Leaves out an outage of a clone that a start has ended before a node's loss at that time could be noticed."""
        outages = without(self.outages(group), self.offline_on_request(group))
        is_plain_clone = group.endswith("-clone") and not self.groups[group]["is_promotable"]
        starts = [each["span"][1] for each in self.has_done("start", group, None, (time, time + 1)) if is_plain_clone]
        return [outage for outage in outages if not any(abs(outage[1] - ended) < 0.5 for ended in starts)]

    def since_first_failure(self, operation):
        """A monitor goes on failing until the stop, but Pacemaker hears only of the first time."""
        stop = operation["action"] == "monitor" and self.next_stop(operation)
        same = [each for each in self.failed if stop and each["action"] == "monitor" and
                each["code"] == operation["code"] and self.next_stop(each) is stop]
        return min(each["began"] for each in [operation, *same]), operation["span"][1]

    def failures(self):
        delay = self.timing.notice if self.losses or self.named("cut", "pause") else 2
        found = [Failure(widen(self.since_first_failure(each), 0, delay), each["group"],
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
        return self.known_events

    def event(self, began, ended, causes, is_planned, group=None, nodes=None):
        """Pacemaker acts with its next transition, unless it has to wait for a node."""
        timing = self.timing
        waits = self.times_of_trouble() + [(step["began"], step["undone"]) for step in self.named("cut", "pause", "fence")]
        waits += [span for node in self.nodes for span in self.times_given_up(node)]
        ended += timing.aftermath if touches((began, ended + timing.transition), waits) else timing.transition
        return Event((began, ended), {self.group_of(group)} if group else set(self.groups), causes, is_planned, set(nodes or self.nodes))

    def events_of_absence(self, node, began, back, causes, is_planned):
        """A node's absence causes incidents until it is back, and its return from then on."""
        yield Event((began, back), set(self.groups), causes, is_planned, {node})
        yield self.event(min(self.back(node, began), back), back, {"rebalance"}, is_planned, nodes=[node])

    def follows_kill(self, shutdown, node):
        watched = [step for step in self.named("crash") if step["what"] in ("app", "db")]
        return any(node in kill["nodes"] and touches((kill["began"], kill["done"] + OOM_POLICY), [widen((shutdown["began"],) * 2, 0, 1)])
                   for kill in watched + self.kills(False))

    def events_of_work(self):
        for step in self.named(*WORK):
            name, nodes = step["name"], None if step["name"] == "move" else step["nodes"]
            group = {"move": "web", "ban": "web", "switch-over": "db-clone"}.get(name) or step["what"]
            if name in CLEAN_STOPS:
                for node in nodes:
                    for is_planned in {True, not self.follows_kill(step, node)}:
                        yield from self.events_of_absence(node, step["began"], self.back(node, step["undoing"]), {"standby"}, is_planned)
                continue
            yield self.event(step["began"], step["undone"], WORK[name] - {"rebalance"}, True, group, nodes)
            if step["undoing"]:
                yield self.event(step["undoing"], step["undone"], WORK[name], True, group, nodes)
                for repair in self.named("repair"):  # it undoes the work once more, which a node may have brought back
                    yield self.event(repair["began"], repair["undone"], WORK[name] | {"configuration"}, None, group, nodes)

    def events_of_resources(self):
        for step in self.named("crash", "hang"):
            yield self.event(step["began"], step["undone"], {"resource-failed"}, False, step["what"], step["nodes"])
        for each in self.record.get("lost_results", []):
            yield self.event(each["time"], each["time"] + self.timing.timeout, {"resource-failed"}, False, each["resource"])
        for each in self.failed:
            yield self.event(*each["span"], {"resource-failed"}, False, each["group"], [each["node"]])
            if each["action"] == "stop":  # Pacemaker gives the node up at once, even if the power fails before the fencing
                yield self.event(*each["span"], {"fenced"}, False, nodes=[each["node"]])
            for repair in self.named("repair"):  # it clears the failure
                yield self.event(repair["began"], repair["undone"], {"attribute"}, None, each["group"])

    def events_of_nodes(self):
        for step in self.losses:
            # If all are cut off, only two nodes can go on. The others lose their quorum, and no node.
            is_split = step["name"] == "cut" and len(step["nodes"]) > 2
            for node in self.losers(step):
                yield from self.events_of_absence(node, step["began"], self.recovery(step, node), set() if is_split else {"node-lost"}, False)
        for step in self.kills(False):  # the node loses its promotion score, and its monitors fail with the daemon that runs them
            if step["what"] == "pacemaker-execd":
                yield self.event(step["began"], step["undone"], {"resource-failed"}, False, nodes=step["nodes"])
            yield from (self.event(step["began"], step["undone"], {"attribute"}, False, group, step["nodes"])
                        for group, about in self.groups.items() if about["is_promotable"])
        for each in self.fencings:
            node, time = each["node"], each["time"]
            is_silent = any(node in self.losers(step) and step["began"] < time < step["undoing"] for step in self.losses if step["name"] != "kill")
            is_asked_for = any(node in step["nodes"] and each in self.fencings_during(step) for step in self.named("fence"))
            causes = {"fenced"} if is_asked_for or not self.losses else {"node-lost"} if is_silent else {"node-lost", "fenced"}
            yield from self.events_of_absence(node, time - self.timing.fencing - self.timing.notice, self.back(node, time + 1), causes, False)
        # An administrator who stops the majority has planned the rest too, or has not.
        stops = self.named(*CLEAN_STOPS)
        if self.fencings or self.losses or all(step["nodes"] != self.nodes for step in stops):
            yield from (Event(span, set(self.groups), {"quorum-lost"}, None if stops else False, set(self.nodes))
                        for span in self.times_without_majority())

    def planned_outages(self, group):
        """Returns the outages that planned work alone has caused, from their beginning to their end, while ClusPort ran."""
        events = [each for each in self.events() if group in each.groups]
        trouble = [each.span for each in events if not each.is_planned]
        trouble += [(step["began"], step["undone"] + TAKEOVER) for step in self.kills(True) + self.named("pause")]
        work = [each.span for each in events if each.is_planned]
        return [outage for outage in self.outages(group) if touches(outage, work) and not touches(outage, trouble) and
                any(self.has_done(action, group, None, widen((outage[0], outage[0]), 0.3)) for action in ("stop", "demote"))]
