# SPDX-License-Identifier: MIT
"""The truth about nodes: when they left the cluster and came back, and when ClusPort could not watch it."""

import collections
import itertools

from judge.spans import touches, unite, widen

OURS = ("clusportd", "clusport-pacemaker")
CLEAN_STOPS = ("shutdown", "leave")
TAKEOVER = 15  # ClusPort promises to have a leader again after so many seconds
HEARTBEAT, IDLE_HEARTBEAT = 4, 12  # a node's own record tells its end this closely: after a sign of trouble, and without one

# A member has stopped during `span`, and was a member again at `back`. The kind is "power loss", "fencing" or "shutdown".
Departure = collections.namedtuple("Departure", "span node kind back")
# A time that may be a gap, with one of these reasons.
Blindness = collections.namedtuple("Blindness", "span reasons nodes")


class Presence:
    def __init__(self, record, timing):
        self.record, self.timing = record, timing
        self.nodes, self.fencings, self.run = record["nodes"], record["fencings"], (record["began"], record["ended"])
        # A step that found nothing to harm excuses nothing. Any other that failed may have acted all the same.
        self.steps = [step for step in record["steps"] if step["has_worked"] or step["name"] not in ("crash", "hang")]
        # The steps for which Pacemaker may have lost a node.
        self.losses = [step for step in self.named("power", "cut", "pause") if not self.is_tolerated(step)] + self.kills(False)
        self.departures = [each for node in self.nodes for each in self.departures_of(node)]

    def named(self, *names):
        return [step for step in self.steps if step["name"] in names]

    def kills(self, are_ours):
        return [step for step in self.named("kill") if (step["what"] in OURS) == are_ours]

    def is_tolerated(self, step):
        """Returns whether a step is a cut or a pause after which Corosync has kept all its members."""
        return step["name"] in ("cut", "pause") and "memberships" in self.record and not any(
            each["left"] and step["began"] < each["time"] < step["undone"] + self.timing.membership for each in self.record["memberships"])

    def struck(self, step):
        """Returns the nodes that a step can take out of the cluster. Each of two nodes loses the other in a cut or a pause."""
        return self.nodes if step["name"] in ("cut", "pause") and len(self.nodes) == 2 else step["nodes"]

    def losers(self, step):
        """Of two nodes that have lost each other, the history is that of the one that has won the race for the fencing. The
        files of a single node can be those of either."""
        fenced = [each["node"] for each in self.fencings_during(step) if each["is_done"]]
        is_race = step["name"] in ("cut", "pause") and len(self.nodes) == 2
        return fenced if fenced and is_race and not self.record.get("is_one_sided") else self.struck(step)

    def fencings_during(self, step):
        return [each for each in self.fencings if step["began"] <= each["time"] <= step["undone"] + self.timing.aftermath]

    def times_of_state(self, node, *states):
        return [each["time"] for each in self.record.get("controller_states", []) if each["node"] == node and each["state"] in states]

    def back(self, node, time):
        """Returns when a node has next joined a DC, has become one, or was probed."""
        probes = [each["began"] for each in self.record["operations"] if (each["node"], each["action"]) == (node, "probe")]
        return min((each for each in self.times_of_state(node, "NOT_DC", "POLICY_ENGINE") + probes if each > time), default=self.run[1])

    def stops_of(self, node):
        """Returns the span and the kind of all that has ended Pacemaker on a node."""
        found = [((step["began"], step["done"]), "power loss") for step in self.named("power") if node in step["nodes"]]
        found += [((each["time"], each["time"] + 1), "fencing") for each in self.fencings if each["is_done"] and each["node"] == node]
        found += [((time, time), "shutdown") for time in self.times_of_state(node, "STOPPING")
                  if any(node in step["nodes"] and step["began"] < time < step["done"] for step in self.named(*CLEAN_STOPS))]
        return sorted(found)

    def departures_of(self, node):
        back = 0
        for span, kind in self.stops_of(node):
            if span[0] > back:
                back = self.back(node, span[1])
                yield Departure(span, node, kind, back)

    def recovery(self, step, node):
        """Returns when a node is a member again after a step. One that was never expelled does not join, unless its controller has ended."""
        ended = [self.back(node, time) for time in self.times_of_state(node, "TERMINATE")
                 if step["name"] == "kill" and step["began"] < time < step["undone"]]
        fenced = [self.back(node, each["time"] + 1) for each in self.fencings_during(step) if each["node"] == node and each["is_done"]]
        return max([min(self.back(node, step["undone"]), step["undone"] + self.timing.aftermath + self.timing.election), *fenced, *ended])

    def reunion(self, node, time):
        """Returns when a node first has company from that time on. One that boots during a cut is its own DC."""
        others = set()
        for each in (each for each in self.record.get("memberships", []) if each["node"] == node):
            if others and each["time"] > time:
                break
            others = set() if node in each["joined"] else others.difference(each["left"]).union(each["joined"])
            time = max(time, each["time"])
        return time

    def times_away(self, node, while_leaving=True):
        """Returns when a node may have been no full member."""
        steps = self.losses + self.named(*CLEAN_STOPS) * while_leaving
        return unite([(each.span[0], self.reunion(node, each.back)) for each in self.departures if each.node == node] +
                     [(step["began"], self.recovery(step, node)) for step in steps if node in self.struck(step)])

    def times_of_trouble(self):
        """Returns when Pacemaker may have been occupied with a node that has left."""
        return unite(widen(span, 0, self.timing.notice) for node in self.nodes for span in self.times_away(node))

    def blindnesses(self):
        """The loss of one node is none, because the others see it. A gap begins with the last sign of life, and ends with a leader."""
        anything = {"no-majority", "no-service", "no-pacemaker", "no-leader", "unknown"}
        found = [Blindness(widen((step["began"], step["undone"]), HEARTBEAT), {"pause"}, step["nodes"]) for step in self.named("pause")]
        found += [Blindness(widen(span, HEARTBEAT), {"pause"}, self.nodes) for span in self.record["stalls"] if span[1] - span[0] > 1]
        away = [(node, span) for node in self.nodes for span in self.times_away(node, while_leaving=False)]
        if len(self.nodes) == 2:  # the survivor leads only after the fencing, and a long wait for that is listed
            found += [Blindness(widen(span, IDLE_HEARTBEAT, TAKEOVER), {"no-leader"}, self.nodes) for _, span in away]
        killed = [(node, (step["began"], step["undone"] + 1)) for step in self.kills(True) for node in step["nodes"]]
        spans = [span for _, span in killed] + [(step["began"], self.recovery(step, node)) for step in self.kills(False) for node in step["nodes"]]
        for (one, first), (other, second) in itertools.permutations(away + killed, 2):
            if one != other and first[0] <= second[0] <= first[1] + TAKEOVER:
                # What a node has seen of the first loss is written only after the fencing, and so can be lost with that node.
                is_written = any(kind != "power loss" and first[0] <= span[0] < second[0] - TAKEOVER for span, kind in self.stops_of(one))
                # Of three nodes, the first that returns makes a majority again. Two may have to wait for each other.
                ended = max(second[0] + 1, (max if len(self.nodes) == 2 else min)(first[1], second[1]))
                spans.append((second[0] if is_written else first[0], ended))
        for span in unite(spans):
            have_all_stopped = all(touches(span, [each for each, _ in self.stops_of(node)] +
                                           [(each.span[0], each.back) for each in self.departures if each.node == node]) for node in self.nodes)
            found.append(Blindness(widen(span, IDLE_HEARTBEAT, TAKEOVER), anything | {"power-loss"} if have_all_stopped else anything, self.nodes))
        return found
