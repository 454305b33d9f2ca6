# SPDX-License-Identifier: MIT
"""Decides what a node says for itself while it cannot see the cluster, and remembers the orderly stops that it saw. It does no I/O.
`now` as a parameter is the time of day, and all other times are monotonic."""

import math
import shlex
from typing import Dict, Iterator, List, NamedTuple, Optional, Set

from .decide import Entry, Told, decide
from .item import LOSS, STEADY_S, Item, Json, Problem, is_up, lacks_states
from .outbox import Message
from .pacemaker import NO_DC, View, with_ordered_fencing
from .survey import Check, Survey, explain_problem
from .symptoms import to_problem
from .text import plain
from .wording import Context

GRACE_S = 20  # a node may be blind for this long after Corosync has stopped waiting, as during an election
STOPPED_S = 8  # a Pacemaker that has not answered for this long is not merely slow
STOP_S = 60  # an orderly stop explains what happens within this time after it was last seen
CRASHED_S = 45  # after a crash the other nodes get this time and a new membership to join, from Pacemaker's start


class Sight(NamedTuple):
    began: float  # when the questions began, and when they were answered
    now: float
    status: Optional[Json]  # None if the service does not answer
    view: Optional[View] = None  # only needed without a current status
    is_orderly: Optional[bool] = None  # whether this node's daemons were stopped on purpose, or have failed; None if unknown
    own_node: str = ""  # this node's name in the cluster; only needed with a stale status

    def is_clear(self) -> bool:
        status = self.status
        return status is not None and not lacks_states(status) and status["quorate"] is not False

    def is_supervised(self) -> bool:
        return bool((self.status or {}).get("supervised", True))

    def explain(self) -> Json:
        """Returns the problem that says why the status is stale, if there is one."""
        if not self.status or not lacks_states(self.status):
            return {}
        return next(iter(self.status["problems"]), {})

    def find_failed_journal(self) -> str:
        """Returns the words for a disk that keeps this node from following the cluster, or ""."""
        for problem in (self.status or {}).get("problems", []):
            for condition in problem.get("conditions", []):
                if condition["kind"] == "journal-write":
                    return str(condition["text"])
        return ""

    def find_ordered_fencings(self) -> Dict[str, str]:
        """Returns the last known reason for each awaited fencing of a node that was not lost."""
        unfenced = self.view.unfenced if self.view else []
        return {each["name"]: each["why"] for each in (self.status or {}).get("problems", [])
                if each.get("fencing") == "ordered" and each["name"] in unfenced}

    def is_corosync_waiting(self) -> bool:
        return not (self.status or {}).get("corosync_wait", {"overdue": True})["overdue"]

    def joining_s(self) -> float:
        """Returns how long a node that has started may take to find the others."""
        membership_ms = (self.status or {}).get("timing", {}).get("membership_ms", 0)
        return float(CRASHED_S + membership_ms / 1000)

    def has_left_others(self) -> bool:
        """Returns whether this node was stopped in order while another went on. All journals have
        the stops in the same order, so this is never true of the last node."""
        status = self.status or {}
        journals = status.get("journals") or {}
        has_corosync = any(each["state"] != "absent" for each in journals.get("nodes", []))
        if "nodes" not in journals or has_corosync or self.view:
            return False
        # A remote node, whose id is its name, cannot go on alone.
        up = [each for each in status["nodes"] if is_up(each) and each["id"].isdigit()]
        stopping = {each["name"] for each in up if each.get("stopping")}
        if self.own_node in stopping:
            has_left = not journals.get("follows_crash")
        else:
            has_left = any(each["name"] == self.own_node and each["kind"] == "node-down" and
                           each["outage"] for each in status["problems"])
        return has_left and len(up) > len(stopping)


def with_current_words(item: Item, status: Json) -> Item:
    """Once the node sees the cluster again, its blindness no longer explains a group."""
    item = item._replace(is_hidden=False,
                         marks=[mark for mark in item.marks if not mark.startswith(LOSS)])
    for listed in status["problems"] if item.kind == "group" else []:
        if any(each["name"] == item.name and each["down"] for each in listed["affects"]):
            now = explain_problem(listed)
            words = item.problem._replace(cause=now.cause, why=now.why, advice=now.advice)
            return item._replace(problem=words)
    return item


def advise_on_fencing(view: View) -> str:
    return "\n".join(f"If the fencing does not succeed, switch {name} off, and only then run "
                     f"'stonith_admin --confirm {shlex.quote(name)}'." for name in view.unfenced)


class Blindness:
    """A time without a current status."""

    def __init__(self, began: float, is_start: bool) -> None:
        self.began = self.seen_at = began
        self.waited_s = 0.0  # the part of it in which Corosync was waiting
        self.is_start = is_start  # the cluster is starting, so missing nodes are expected
        self.is_excused = is_start
        self.view_seen_at = began
        self.follows_crash = False  # the node has not seen the cluster since it crashed
        self.running_since: Optional[float] = None  # when Pacemaker first answered
        self.losses_since: Optional[float] = None
        self.clear_since: Optional[float] = None
        self.rests_until = -math.inf  # it has left the others, and needs no sight
        self.is_due = False


class Lookout:
    def __init__(self, host: str, has_booted: bool) -> None:
        self.host, self.cluster, self.has_pacemaker = plain(host), f"of {plain(host)}", False
        self.is_starting = has_booted  # until the first current status after a boot or an orderly stop
        self.started_at = self.stop_seen_at = -math.inf
        self.up: Set[str] = set()
        self.up_at: Dict[str, float] = {}  # when each node was last seen up; empty before the first current status
        self.stopped: Set[str] = set()
        self.awaited: Set[str] = set()
        self.blindness: Optional[Blindness] = None
        self.groups: Set[str] = set()
        self.idle_groups: Set[str] = set()  # those that did not serve in the last current status
        self.kept_stopped: Set[str] = set()  # those of them that were not meant to
        self.told = Told()

    def follow_nodes(self, sight: Sight, nodes: List[Json]) -> None:
        up = {node["name"] for node in nodes if is_up(node)}
        down = {node["name"] for node in nodes} - up
        if self.is_starting:
            self.is_starting, self.started_at, self.awaited = False, sight.now, down
        self.stopped = (self.stopped | (self.up if sight.now - self.stop_seen_at < STOP_S else set())) & down
        self.up_at.update(dict.fromkeys(up | self.up, sight.now))
        self.awaited, self.up = self.awaited & down, up

    def sees_stop(self, status: Json, sight: Sight) -> bool:
        """A node can shut down between two checks. While no node is up, the problems call none lost."""
        recent = [each for each in status["problems"] if each["outage"] and
                  (each["name"] in self.up or (not sight.is_clear() and sight.now - self.up_at.get(each["name"], -math.inf) < STOP_S))]
        return (any(is_up(each) and each.get("stopping") for each in status["nodes"]) or
                (not self.blindness and any(map(is_up, status["nodes"])) and {each["kind"] for each in recent} == {"node-down"}))

    def describe(self, sight: Sight, view: View, blindness: Blindness) -> Problem:
        journals, facts = (sight.status or {}).get("journals") or {}, view.losses + view.troubles
        facts.sort(key=lambda fact: fact not in view.losses and fact.split()[0] in self.idle_groups)  # what is new comes first
        lack = ("its cluster service does not answer" if not sight.status else
                "ClusPort has no leader there" if journals.get("lacks_only_leader") else "it has no quorum")
        why = [f"{self.host} speaks only for itself, because {lack}."]
        why += [f"{self.host} has booted after a crash, a loss of power or a fencing."] * blindness.follows_crash
        disk = sight.find_failed_journal()
        if sight.view and (facts or not disk):
            why.append("Its Pacemaker shows: " + "; ".join(facts + view.notes) if facts else
                       "Resources may be down: its Pacemaker may not have noticed a loss yet.")
        listed = sight.explain()
        lines = [f"{node}: {text}" for node, text in sight.find_ordered_fencings().items() if text]
        lines += [" ".join(why), *listed.get("why", "").splitlines()]
        tools = "check clusportd and run crm_mon -1" if self.has_pacemaker else "check clusportd"
        advice = advise_on_fencing(view) or listed.get("advice") or f"on {self.host}, {tools}"
        cause = "; ".join(facts[:3]) or disk or lack
        summary = f"{self.host} cannot see the cluster: {cause}"
        return Problem("sight", "critical", summary, cause, "\n".join(lines), advice)

    def is_due(self, sight: Sight, b: Blindness, quiet_s: int) -> bool:
        if sight.now - b.began - b.waited_s < GRACE_S:  # a peer's stop does not explain why this node's service is gone
            b.is_excused |= bool(sight.is_orderly or (sight.status and b.began - self.stop_seen_at < STOP_S))
        b.view_seen_at = sight.now if sight.view else b.view_seen_at
        b.is_start |= b.is_excused and sight.now - b.view_seen_at > STOPPED_S
        has_losses = sight.is_orderly is False or bool(sight.view and sight.view.losses and not b.is_start)
        b.losses_since = None if not has_losses else sight.began if b.losses_since is None else b.losses_since
        self.is_starting = b.is_excused and not has_losses
        b.follows_crash |= not self.up_at and bool(((sight.status or {}).get("journals") or {}).get("follows_crash"))
        if sight.view and b.running_since is None:
            b.running_since = sight.began
        running_s = 0 if b.running_since is None else sight.now - b.running_since
        if b.follows_crash and running_s >= sight.joining_s():
            return True
        return (sight.now - b.began - b.waited_s >= (max(quiet_s, GRACE_S) if b.is_excused else GRACE_S) or
                (b.losses_since is not None and sight.now - b.losses_since >= GRACE_S))

    def follow_rest(self, sight: Sight, b: Blindness) -> bool:
        """Returns whether the node has left the cluster to the others, or is about to rejoin. A
        stop does not end a page."""
        known = self.told.items().get(f"sight {self.host}")
        if sight.is_orderly is False or (known and known.can_page() and not known.ending):
            return False
        is_resting = sight.now < b.rests_until
        if sight.has_left_others() or (is_resting and not sight.status and sight.is_orderly):
            b.rests_until, b.is_excused = sight.now + sight.joining_s(), True
        return sight.now < b.rests_until

    def describe_rest(self) -> Problem:
        cause = "its cluster software was stopped"
        why = f"Other nodes went on. {self.host} would not notice their loss."
        summary = f"{self.host} cannot see the cluster: {cause}"
        return Problem("sight", "warning", summary, cause, why)

    def find_groups(self, view: View, sight_item: Item) -> Iterator[Item]:
        """Yields the groups as Pacemaker shows them, which it does only while it has quorum."""
        advice = [f"on {self.host}, crm_mon -1 shows what has failed"]
        advice += [f"for ClusPort itself: {each}" for each in sight_item.problem.advice.splitlines()]
        problem = sight_item.problem._replace(cause="; ".join(view.losses[:3]),
                                              advice=advise_on_fencing(view) or "\n".join(advice))
        if view.serves:  # a disabled group is missing there, and counts once it is enabled
            self.kept_stopped.intersection_update(view.serves)
        for name, serves in view.serves.items():
            if self.groups and name not in self.groups:
                continue
            group = Item("group", name, problem, sight_item.wait_s)
            if serves:
                self.kept_stopped.discard(name)
                yield group.end()
            elif name not in self.kept_stopped:
                yield group

    def mark_loss(self, items: List[Item], view: View) -> Iterator[Item]:
        """What is new when the loss of a node is told shares one page. What came earlier or comes
        later may have another cause, which that page must not swallow."""
        standing = {key: each.item.find_loss() for key, each in self.told.entries.items()
                    if each.told is not None and not each.item.ending}
        loss = LOSS + ",".join(view.unfenced)
        for item in items:
            mark = standing.get(item.key(), "" if loss in standing.values() else loss)
            if view.unfenced:
                is_marked = mark == loss
            else:  # a Pacemaker that shows nothing does not end a loss
                is_marked = bool(standing.get(item.key())) and not view.serves
            yield item._replace(marks=[*item.marks, mark]) if is_marked else item

    def survey_blind(self, sight: Sight, quiet_s: int) -> List[Item]:
        b = self.blindness = self.blindness or Blindness(sight.began, self.is_starting)
        b.waited_s += (sight.now - b.seen_at) * sight.is_corosync_waiting()
        b.clear_since, b.seen_at, was_due = None, sight.now, b.is_due
        items = {key: each._replace(is_hidden=True) for key, each in self.told.items().items()}
        is_resting = self.follow_rest(sight, b)
        b.is_due = b.is_due or (not sight.is_corosync_waiting() and self.is_due(sight, b, quiet_s))
        if not sight.is_supervised():  # no election or boot explains that, so it does not wait
            problem = to_problem(sight.explain())
            item = Item("problem", problem.key, problem, 0)
            items[item.key()] = item
        elif b.is_due and is_resting:
            item = Item("sight", self.host, self.describe_rest(), 0)
            items[item.key()] = item
        elif b.is_due:
            view = sight.view or View(troubles=["Pacemaker does not answer there"] * self.has_pacemaker)
            marks = ["critical", *(each["id"] for each in sight.explain().get("conditions", []))]
            if sight.view not in (None, NO_DC):
                marks += view.losses + view.troubles
            for node in sight.find_ordered_fencings():
                view = with_ordered_fencing(view, node)
            wait_s = STEADY_S if was_due else 0
            item = Item("sight", self.host, self.describe(sight, view, b), wait_s, marks)
            found = self.mark_loss([item, *self.find_groups(view, item)], view)
            items.update({each.key(): each for each in found})
        return list(items.values())

    def survey_clear(self, sight: Sight, status: Json) -> List[Item]:
        self.follow_nodes(sight, status["nodes"])
        self.idle_groups = {each["name"] for each in status["groups"] if each["health"] in ("down", "offline")}
        self.kept_stopped = {each["name"] for each in status["groups"]
                             if each["health"] == "offline"}
        b, length_ms = self.blindness, 0
        if b:
            b.clear_since = sight.now if b.clear_since is None else b.clear_since
            self.blindness = b if sight.now - b.clear_since < STEADY_S else None
            length_ms = int(b.clear_since - b.began) * 1000 * b.is_due
        survey = Survey(Check(0, status), self.told.cursor, {})
        return [survey.follow(with_current_words(each, status), False) if each.kind != "sight" else
                each.end()._replace(wait_s=STEADY_S, downtime=each.downtime or [length_ms] * 2, problem=each.problem._replace(cause=""))
                for each in (entry.item for entry in self.told.entries.values() if entry.told is not None)]  # the sender tells the rest

    def select_for_sender(self) -> Dict[str, Entry]:
        """Returns the alarms that the sender can end together with its own news."""
        return {key: each for key, each in self.told.entries.items()
                if each.told is not None and each.item.kind != "problem" and not each.is_flapping}

    def forget(self, alarms: Dict[str, Entry]) -> None:
        self.told = self.told._replace(entries={key: each for key, each in self.told.entries.items() if key not in alarms})

    def make_context(self, sight: Sight, quiet_s: int, is_silenced: bool) -> Context:
        self.cluster = plain(sight.status["cluster"]) if sight.status else self.cluster
        return Context(self.cluster, quiet_s, is_silenced, sight.status["problems"] if sight.status and sight.is_clear() else [])

    def decide(self, sight: Sight, now: float, context: Context, has_failed: bool = False) -> List[Message]:
        status = sight.status or {"nodes": [], "groups": [], "problems": []}
        self.groups = {each["name"] for each in status["groups"]} or self.groups
        self.has_pacemaker |= sight.view is not None or "forecast" in status
        if sight.is_orderly or self.sees_stop(status, sight):
            self.stop_seen_at = sight.now
        items = self.survey_clear(sight, status) if sight.is_clear() else self.survey_blind(sight, context.quiet_s)
        text = f"clusport-notify fails on {self.host}, so messages may be missing"
        items += [Item("problem", "failure", Problem("failure", "critical", text, text, advice="read its log"), 0)] * has_failed
        had_entries = bool(self.told.entries)  # otherwise only the sender says that a silence is over
        self.told, messages = decide(self.told._replace(is_silenced=self.told.is_silenced and had_entries), items, now, context)
        return messages
