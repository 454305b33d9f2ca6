# SPDX-License-Identifier: MIT
"""Derives what is wrong from the status. The history supplies the words, and what has come and gone since the last check. It does
no I/O."""

from typing import Any, Dict, FrozenSet, List, NamedTuple, Optional

from .cursor import Cursor, is_loss
from .flapping import LONGER_S
from .text import duration, name_some, plain, seconds_of

Json = Dict[str, Any]

GATHER_S = 2  # problems with one cause share a message even if they are this far apart
SETTLE_S = 4  # a bad state without a record waits this long for its incident, which may be planned
SAME_LOSS_S = 10  # nodes that go down within this time have one cause
CRASH_LOOP_S = 59  # a crash loop has ended when the service has not continued it for a minute
PAUSE_S = 6  # a busy machine or a snapshot can stall a node for less
STUCK = "nothing is starting it"
LASTING = f"this time it has not recovered within {LONGER_S} s"


class Problem(NamedTuple):
    kind: str  # incident, down, node or risk
    name: str
    cause: str
    topic: str  # problems with one topic share their messages; a topic without a space collects those without a known cause
    summary: str
    details: str
    wait_s: Optional[int]  # time before its message; None stands for QUIET
    record: int = 0  # id of the incident or outage
    is_event: bool = False  # it gets its messages even if it is already over
    is_repeat: bool = False  # a crash loop has continued an incident whose end was told
    marks: List[str] = []  # a new one means that it has got worse
    ending: Optional[str] = None  # how it has ended; None while it lasts
    downtime: List[int] = []  # in ms: what is known, and the upper bound if that is much more
    is_awaited: bool = False  # the node was missing when the cluster started
    earlier_ms: List[int] = [0, 0]  # the bounds of the downtime of the earlier incidents whose ends got no message


class Check(NamedTuple):
    """What a node with a majority knows at one time."""
    now: float
    status: Json
    history: Optional[Json]  # None if it cannot be read; its records have facts in place of their steps
    quiet_s: int
    reports_risks: bool = True
    stopped: FrozenSet[str] = frozenset()  # nodes that went down during an orderly stop
    awaited: FrozenSet[str] = frozenset()  # nodes that have not been up since a boot or an orderly stop of this node
    started_ago_s: float = float("inf")  # time since the cluster came back from that
    inherited: FrozenSet[int] = frozenset()  # incidents whose beginning a notifier of release 1.0 has reported

    def records(self, kind: str) -> List[Json]:
        return list((self.history or {}).get(kind, []))


def is_up(node: Json) -> bool:
    return node["state"] in ("Up", "Paused")


def is_shutting_down(node: Json) -> bool:
    return is_up(node) and "shutting down" in node["detail"]


def add_downtime(bounds: List[int], record: Json) -> List[int]:
    least = record["downtime_ms"] or 0
    return [bounds[0] + least, bounds[1] + max(record.get("max_downtime_ms") or 0, least)]


def downtime_bounds(problem: Problem, record: Json) -> List[int]:
    least, most = add_downtime(problem.earlier_ms, record)
    return [least, most] if most - least > max(least // 4, 1000) else [least]


def describe_beginning(record: Json) -> str:
    details = f"began {record['began'][:19].replace('T', ' ')} UTC" + (f" on {plain(record['from'])}" if record.get("from") else "")
    details += f", {record['count']} failures" if record["count"] > 1 else ""
    return details + (f", supersedes incident {record['supersedes']}" if record.get("supersedes") else "")


def end_with_record(problem: Problem, record: Json) -> Problem:
    bounds = downtime_bounds(problem, record)
    doubt = " (the exact time is unknown)" if len(bounds) > 1 or record.get("has_gap") else ""
    scope = " including earlier incidents" if any(problem.earlier_ms) and not record.get("supersedes") else ""
    ending = f"down for {' to '.join(map(duration, bounds))}{scope}{doubt}, {record['outcome']}"
    ending += f", now on {plain(record['to'])}" if record.get("to") else ""
    if record.get("account") not in (None, "awaited", "none", "missing"):  # the alarm did not have it
        ending += f"; {plain(record['summary'])}"
    return problem._replace(ending=ending, downtime=bounds)


def length_of(gap: Json) -> int:
    return int(seconds_of(gap["ended"]) - seconds_of(gap["began"]))


def find_pauses(cursor: Cursor, check: Check) -> List[Json]:
    """Returns the new gaps in which the leading node was paused. Its notifier was too, so nobody has said that it cannot see."""
    return [each for each in cursor.new_gaps(check.records("gaps")) if "was paused" in each["text"] and length_of(each) >= PAUSE_S]


class Survey:
    """Finds the problems of one check. `known` has those of the previous one, by key."""

    def __init__(self, check: Check, cursor: Cursor, known: Dict[str, Problem]) -> None:
        self.check, self.cursor, self.known, self.status = check, cursor, known, check.status
        self.has_forecast = self.status.get("forecast", {}).get("state") == "current"
        self.is_any_pending = any(group["state"] == "Pending" for group in self.status["groups"])
        self.incidents: Dict[str, List[Json]] = {}
        for incident in sorted(check.records("incidents"), key=lambda each: int(each["id"])):
            self.incidents.setdefault(incident["group_id"], []).append(incident)
        self.failed: Dict[str, List[Json]] = {}
        for resource in self.status["resources"]:
            if resource["state"] == "Failed":
                self.failed.setdefault(resource["group"], []).append(resource)
        self.outages = sorted(check.records("outages"), key=lambda each: int(each["id"]))
        self.outage_topics: Dict[int, str] = {}
        self.cause_topics: Dict[int, str] = {}
        self.gap_ends = {seconds_of(each["began"]) for each in self.outages + check.records("incidents") if each["began_unseen"]}
        self.assign_topics()
        ongoing = [each for each in check.records("incidents") if each["planned"] and not each["ended"]]
        self.planned_topic = self.topic_of(ongoing[-1]) if ongoing else "waiting"  # for what has no incident, such as a fence device

    def topic_of_gap(self, record: Json) -> Optional[str]:
        """What is found after a time without a record most likely has one cause, but the history cannot link it."""
        if record["planned"] or not record["began_unseen"]:
            return None
        return f"gap {min(each for each in self.gap_ends if seconds_of(record['began']) - each < SAME_LOSS_S)}"

    def assign_topics(self) -> None:
        causes = {each["id"]: each["cause_id"] for each in self.check.records("incidents")}
        first = None
        for outage in self.outages:
            if not (first and is_loss(first) == is_loss(outage) and
                    abs(seconds_of(outage["began"]) - seconds_of(first["began"])) < SAME_LOSS_S):
                first = outage
            topic = self.outage_topics[outage["id"]] = self.topic_of_gap(outage) or f"outage {first['id']}"
            for cause in (causes[each] for each in outage.get("affected", []) if each in causes):
                self.cause_topics.setdefault(cause, topic)

    def topic_of(self, incident: Json) -> str:
        own = incident["cause"] if incident["cause"] in ("unknown", "quorum-lost") else f"cause {incident['cause_id']}"
        return self.cause_topics.get(incident["cause_id"]) or self.topic_of_gap(incident) or own

    # ---- nodes ----

    def examine_node(self, node: Json, known: Optional[Problem]) -> Optional[Problem]:
        name, record = node["name"], known.record if known else 0
        outages = [each for each in self.outages if each["node"] == name and
                   (not each["ended"] or each["id"] == record or (is_loss(each) and each["id"] > self.cursor.outage))]
        if not outages:
            if is_up(node):
                return known and known._replace(ending=known.ending or "up again")
            if known and known.record and not known.ending:
                return known
            return Problem("node", name, "down", "node", f"{plain(name)} is down", plain(node["detail"]) or "down",
                           None if name in self.check.stopped | self.check.awaited else SETTLE_S + GATHER_S)
        outage = ([each for each in outages if is_loss(each)] or outages)[-1]
        if outage["ended"] and not outages[-1]["ended"]:
            outage = {**outage, "ended": None}
        # Pacemaker fences a node that is late for a start. That is no news, not even when the node is back.
        is_awaited = name in self.check.awaited or bool(known and known.is_awaited and record == outage["id"])
        is_event = is_loss(outage) and (not is_awaited or bool(known and known.is_event))
        is_excused = outage["planned"] or is_awaited or name in self.check.stopped
        details = describe_beginning(outage) + (f", {plain(node['detail'])}" if node["detail"] and not is_up(node) else "")
        summary = plain(outage["summary"] or f"{name} is down") + ", but had to be fenced" * (outage["planned"] and outage["was_fenced"])
        problem = Problem("node", name, outage["cause"], self.outage_topics[outage["id"]], summary,
                          details, None if is_excused and not is_event else SETTLE_S, outage["id"], is_event, is_awaited=is_awaited)
        return end_with_record(problem, outage) if outage["ended"] and is_up(node) else problem

    # ---- groups ----

    def has_continued(self, incident: Json) -> bool:
        return bool(incident["count"] > self.cursor.counts.get(str(incident["id"]), incident["count"]))

    def find_unplanned(self, group: Json, known: Optional[Problem]) -> Optional[Json]:
        """Returns the last incident that needs messages: an unplanned one, or one that supersedes such an incident."""
        found: Optional[Json] = None
        for each in self.incidents.get(group["id"], []):
            is_news = each["id"] > self.cursor.incident or not each["ended"] or each["id"] in self.check.inherited or self.has_continued(each)
            if ((is_news and not each["planned"]) or (known and known.is_event and each["id"] == known.record) or
                    (found and each.get("supersedes") == found["id"])):
                found = each
        return found

    def is_stuck(self, group: Json) -> bool:
        if "forecast" in self.status:
            return self.has_forecast and "down" in group
        return group["health"] == "down" and not self.is_any_pending and group["name"] not in self.failed

    def describe_state(self, group: Json) -> List[str]:
        notes = [f"{plain(each['name'])} has failed" + (f": {plain(each['detail'])}" if each["detail"] else "")
                 for each in self.failed.get(group["name"], [])[:3]]
        return notes + [STUCK + (f": {plain(group['down'])}" if group.get("down") else "")] * self.is_stuck(group)

    def marks_of(self, group: Json) -> List[str]:
        """It is no news that nothing starts a group whose resource has failed, or while no node is up, as after a boot."""
        is_stuck = self.is_stuck(group) and any(map(is_up, self.status["nodes"]))
        return [f"resource {each['name']}" for each in self.failed.get(group["name"], [])] or [STUCK] * is_stuck

    def sum_earlier(self, incident: Json, known: Optional[Problem]) -> List[int]:
        """Returns the downtime of the incidents that this one has superseded, or has followed before their ends were told. The history
        has only the recent ones, so the sum is remembered."""
        if known and known.record == incident["id"]:
            return known.earlier_ms
        bounds, wanted = [0, 0], {incident.get("supersedes"), known.record if known and known.is_event else None}
        for each in reversed(self.incidents[incident["group_id"]]):
            if each["id"] in wanted or (self.cursor.incident < each["id"] < incident["id"] and not each["planned"]):
                bounds = add_downtime(bounds, each)
                if known and known.record == each["id"]:
                    return [own + earlier for own, earlier in zip(bounds, known.earlier_ms)]
                wanted.add(each.get("supersedes"))
        return bounds

    def is_lasting(self, group: Json, incident: Json, is_down: bool) -> bool:
        """Each recovery restarts the time, because it ends the group's last incident."""
        last = self.incidents[group["id"]][-1]
        return (is_down or not incident["ended"]) and self.cursor.unchanged_s("incidents", last, self.check.now) >= LONGER_S

    def follow_incident(self, group: Json, incident: Json, known: Optional[Problem], is_down: bool) -> Problem:
        marks = {*self.marks_of(group), *(f"resource {name}" for name in incident["failed"])}
        is_repeat = known.is_repeat if known and known.record == incident["id"] else self.has_continued(incident)
        problem = Problem("incident", group["name"], incident["cause"], self.topic_of(incident),
                          plain(incident["summary"] or "the cause is unknown"), describe_beginning(incident), GATHER_S, incident["id"],
                          True, is_repeat, sorted(marks), earlier_ms=self.sum_earlier(incident, known))
        may_continue = (incident["ended"] and is_repeat and incident["outcome"] not in ("offline", "deleted") and
                        self.cursor.unchanged_s("incidents", incident, self.check.now) < CRASH_LOOP_S)
        is_replaced = incident["outcome"] == "superseded" and group["health"] not in ("whole", "offline")
        if incident["ended"] and not (is_down or may_continue or is_replaced):
            ended = end_with_record(problem, incident)
            return ended._replace(ending=f"{ended.ending}; still degraded") if group["health"] == "degraded" else ended
        notes = self.describe_state(group)
        if is_repeat and self.is_lasting(group, incident, is_down):  # what was told as coming and going is news again when it stays
            marks.update(f"lasting {each}" for each in ["incident", *self.marks_of(group)])
            notes.insert(0, LASTING)
        return problem._replace(details="; ".join([problem.details, *notes]), marks=sorted(marks))

    def is_work_under_way(self) -> bool:
        """Fence devices have no incidents, and those of other groups wait for their causes."""
        return (self.check.started_ago_s < self.check.quiet_s or bool(self.check.stopped) or
                any(node["state"] == "Paused" or is_shutting_down(node) for node in self.status["nodes"]) or
                any(each["planned"] and not each["ended"] for each in self.outages))

    def follow_state(self, group: Json, planned: Optional[Json]) -> Problem:
        notes, marks = self.describe_state(group), self.marks_of(group)
        has_failed = group["state"] == "Failed" or group["name"] in self.failed
        if planned and not has_failed:
            return Problem("down", group["name"], "planned", self.topic_of(planned), f"planned: {plain(planned['summary'] or '')}",
                           "; ".join([describe_beginning(planned), *notes]), None, planned["id"])
        is_urgent = has_failed or (self.is_stuck(group) and not self.is_work_under_way())
        details = "; ".join(notes) or (f"its state is {group['state']}" + (f": {plain(group['detail'])}" if group["detail"] else ""))
        summary = notes[0] if notes else "the cluster cannot tell whether it runs" if group["health"] == "unknown" else details
        losses = [each for each in self.outages if is_loss(each) and self.cursor.unchanged_s("outages", each, self.check.now) < 60]
        topic = self.planned_topic if not is_urgent else self.outage_topics[losses[-1]["id"]] if losses else "down"
        return Problem("down", group["name"], "state", topic, summary, details, SETTLE_S if is_urgent else None,
                       marks=marks if is_urgent else [])

    def examine_group(self, group: Json, known: Optional[Problem]) -> Optional[Problem]:
        is_down = group["health"] == "down" or group["state"] == "Failed" and group["health"] == "unknown"
        unplanned, incidents = self.find_unplanned(group, known), self.incidents.get(group["id"], [])
        if unplanned:
            return self.follow_incident(group, unplanned, known, is_down)
        if known and known.is_event and (is_down or self.check.history is None) and not known.ending:
            return known if group["health"] not in ("whole", "offline") else known._replace(ending=f"now {group['health']}")
        if is_down or (group["health"] == "unknown" and group["state"] != "Online"):
            return self.follow_state(group, next((each for each in incidents if not each["ended"]), None))
        if not known or known.ending or group["health"] == "unknown":
            return known
        ended = next((each for each in incidents if each["id"] == known.record and each["ended"]), None)
        return end_with_record(known, ended) if ended else known._replace(ending=f"now {group['health']}")

    def examine_risk(self, group: Json, known: Optional[Problem], is_told: bool, has_problem: bool) -> Optional[Problem]:
        """A risk is expected while a node is away or the group is in trouble, and those have their own messages."""
        is_expected = has_problem or any(node["state"] != "Up" or is_shutting_down(node) for node in self.status["nodes"])
        if not self.check.reports_risks or (is_expected and not is_told):
            return None
        if group["state"] != "deleted" and (not self.has_forecast or group.get("at_risk") is None or has_problem):
            return known
        if not group.get("at_risk"):
            return known and known._replace(ending="it would survive the loss of its node" if group["health"] != "offline" else "now offline")
        reason = plain(group.get("risk") or "it could run nowhere else")
        return Problem("risk", group["name"], "risk", "risk", reason, f"would not survive the loss of its node: {reason}", None)

    def list_groups(self) -> List[Json]:
        """Includes the groups that are deleted, but still need a message."""
        names = {key.split(" ", 1)[1]: problem.name for key, problem in self.known.items() if problem.kind != "node"}
        names.update({group_id: incidents[-1]["group"] for group_id, incidents in self.incidents.items()})
        groups = {group_id: {"id": group_id, "name": name, "state": "deleted", "health": "offline"} for group_id, name in names.items()}
        return list({**groups, **{group["id"]: group for group in self.status["groups"]}}.values())

    def find_problems(self, told: FrozenSet[str]) -> Dict[str, Problem]:
        """Returns the problems that last, and those of `known` or the history that are over."""
        found: Dict[str, Optional[Problem]] = {key: problem._replace(ending="no longer in the cluster")
                                               for key, problem in self.known.items() if problem.kind == "node"}
        for node in self.status["nodes"]:
            key = f"node {node['name']}"
            found[key] = self.examine_node(node, self.known.get(key))
        for group in self.list_groups():
            key, risk = f"group {group['id']}", f"risk {group['id']}"
            problem = found[key] = self.examine_group(group, self.known.get(key))
            found[risk] = self.examine_risk(group, self.known.get(risk), risk in told, bool(problem and not problem.ending))
        return {key: problem for key, problem in found.items() if problem}


def describe_trouble(status: Json) -> List[str]:
    """Returns what is not well now, for a message whose good news must not pass for more than it is."""
    lists = (("Nodes that are down", [node["name"] for node in status["nodes"] if not is_up(node)]),
             ("Groups that are down", [group["name"] for group in status["groups"] if group["health"] == "down"]))
    return [f"{title}: {name_some(names)}" for title, names in lists if names]
