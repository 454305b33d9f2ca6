# SPDX-License-Identifier: MIT
"""Decides what to send for a cluster with a majority, from the problems now and what was told. It does no I/O.

Each group, node and risk with a problem has an entry, and the entries of one topic share their messages:
1. An alarm, when new entries have waited their time, or when those that were told have got worse.
2. An end, when all groups are over. A node that is still down then gets its own end later.
3. If only a part is over and nothing changes for QUIET, a message about the rest."""

from typing import Dict, List, NamedTuple, Optional, Tuple

from . import wording
from .cursor import Cursor, advance_cursor
from .flapping import Message, Series, limit_flapping
from .problems import GATHER_S, Check, Json, Problem, Survey, find_pauses, length_of

LONGEST_GATHER_S = 3  # further problems delay an alarm by at most this time


class Entry(NamedTuple):
    problem: Problem
    topic: str
    changed_at: float  # when it appeared, got worse or ended
    told: Optional[List[str]] = None  # the marks that were told; None before its first message
    series: str = ""

    def is_worse(self) -> bool:
        return self.told is not None and not self.problem.ending and not set(self.problem.marks) <= set(self.told)

    def has_news(self) -> bool:
        return self.told is None or self.is_worse()


Entries = Dict[str, Entry]


class Told(NamedTuple):
    cursor: Cursor = Cursor()
    entries: Entries = {}
    series: Dict[str, Series] = {}

    def is_settled(self) -> bool:
        """Returns whether no message is about to become due."""
        return not (any(each.has_news() and each.problem.wait_s is not None for each in self.entries.values()) or
                    any(select_ended(topic) for topic in group_by_topic(self.entries)))

    def shift(self, by_s: float) -> "Told":
        """Converts the times after the clock was set."""
        return Told(self.cursor._replace(recent={name: at + by_s for name, at in self.cursor.recent.items()}),
                    {key: each._replace(changed_at=each.changed_at + by_s) for key, each in self.entries.items()},
                    {key: each._replace(changed_at=each.changed_at + by_s) for key, each in self.series.items()})


def group_by_topic(entries: Entries) -> List[Entries]:
    topics: Dict[str, Entries] = {}
    for key, entry in entries.items():
        topics.setdefault(entry.topic, {})[key] = entry
    return list(topics.values())


def update_entry(key: str, old: Optional[Entry], problem: Problem, check: Check) -> Optional[Entry]:
    if problem.kind == "incident" and problem.record in check.inherited:
        return Entry(problem, problem.topic, check.now, problem.marks, f"{key} {problem.cause}")
    if not old or old.told is None:
        if problem.ending and not problem.is_event:
            return None
        is_same = old and (old.problem.wait_s is None) == (problem.wait_s is None)
        return Entry(problem, problem.topic, min(old.changed_at, check.now) if old and is_same else check.now)
    was_urgent = old.problem.wait_s is not None
    if was_urgent and problem.wait_s is None:  # it needs no second alarm when it is urgent again
        problem = problem._replace(wait_s=old.problem.wait_s)
    if problem.record and not old.problem.record and was_urgent:  # the record only explains what was told
        return old._replace(problem=problem, told=old.told + problem.marks)
    if problem.wait_s is not None and (not was_urgent or (problem.is_event and problem.record != old.problem.record)):
        return Entry(problem, problem.topic, check.now)
    new = old._replace(problem=problem)
    has_changed = bool(problem.ending) != bool(old.problem.ending) or (new.is_worse() and not old.is_worse())
    return new._replace(changed_at=check.now if has_changed else min(old.changed_at, check.now))


def select_alarm(topic: Entries, check: Check) -> Entries:
    """Returns the entries of the alarm that is due, if any."""
    news = {key: each for key, each in topic.items() if each.has_news()}
    ready = [each.changed_at + (each.problem.wait_s or 0) for each in news.values() if each.problem.wait_s is not None]
    if ready:
        return news if check.now >= min(max(ready), min(ready) + LONGEST_GATHER_S) else {}
    waited = {key: min(check.now - each.changed_at, check.started_ago_s) for key, each in news.items()}
    is_due = any(seconds >= check.quiet_s for seconds in waited.values())
    return {key: each for key, each in news.items() if is_due and waited[key] >= check.quiet_s / 2}


def select_ended(topic: Entries) -> Entries:
    """Returns the entries of the next end, if any."""
    told = {key: each for key, each in topic.items() if each.told is not None}
    if any(not each.problem.ending and each.problem.kind != "node" for each in told.values()):
        return {}
    return {key: each for key, each in told.items() if each.problem.ending}


def list_problems(entries: Entries) -> List[Problem]:
    return [each.problem for each in entries.values()]


def list_facts(entries: Entries, check: Check) -> List[str]:
    """A clone can have an incident without being down."""
    down = {f"group {group['id']}" for group in check.status["groups"] if group["health"] == "down"}
    return [f"{key} {fact}" for key, each in entries.items()
            for fact in ["", *each.problem.marks] + ["down"] * (key in down or any(each.problem.downtime[:1]))]


def tell_pause(gap: Json, check: Check) -> Message:
    """A pause is worse than earlier ones if it reaches the next power of two."""
    facts = [f"{2 ** power} s" for power in range(length_of(gap).bit_length())]
    return Message("pause", wording.describe_pause(check.status["cluster"], gap), True, facts)


def decide_topic(topic: Entries, check: Check) -> Tuple[Entries, Optional[Message]]:
    cluster, told = check.status["cluster"], {key: each for key, each in topic.items() if each.told is not None}
    series = min([each.series for each in told.values()] or [f"{key} {each.problem.cause}" for key, each in topic.items()])
    alarm = select_alarm(topic, check)
    if alarm:
        marked = {key: each._replace(topic=each.topic if " " in each.topic else f"{each.topic} {check.now}", changed_at=check.now,
                                     told=sorted({*(each.told or []), *each.problem.marks}), series=series) for key, each in alarm.items()}
        # The message about its groups has named the node.
        if any(each.problem.kind == "incident" for each in told.values()) and all(each.problem.kind == "node" for each in alarm.values()):
            return {**topic, **marked}, None
        lines = wording.describe_alarm(cluster, list_problems(alarm), all(key in told for key in alarm), check.quiet_s)
        return {**topic, **marked}, Message(series, lines, True, list_facts(alarm, check), True)
    if not told or any(each.has_news() and each.problem.wait_s is not None for each in topic.values()):
        return topic, None
    unchanged_s, ended = check.now - max(each.changed_at for each in told.values()), select_ended(topic)
    rest = {key: each for key, each in topic.items() if key not in told or not each.problem.ending}
    if ended and unchanged_s >= GATHER_S:
        lasting = [each.problem for key, each in told.items() if key not in ended]
        return rest, Message(series, wording.describe_end(cluster, list_problems(ended), lasting), False, lasts=bool(lasting))
    if not ended and len(rest) < len(topic) and unchanged_s >= check.quiet_s:
        return rest, Message(series, wording.describe_rest(cluster, list_problems(told)), True, lasts=True)
    return topic, None


def decide(before: Told, check: Check) -> Tuple[Told, List[Message]]:
    """Returns the messages that are due, and what has been told with them."""
    survey = Survey(check, before.cursor, {key: each.problem for key, each in before.entries.items()})
    problems = survey.find_problems(frozenset(key for key, each in before.entries.items() if each.told is not None))
    updated = {key: update_entry(key, before.entries.get(key), problem, check) for key, problem in problems.items()}
    entries: Entries = {}
    due = [tell_pause(each, check) for each in find_pauses(before.cursor, check)]
    for topic in group_by_topic({key: entry for key, entry in updated.items() if entry}):
        rest, message = decide_topic(topic, check)
        entries.update(rest)
        due += [message] if message else []
    series, messages = limit_flapping(before.series, due, check.now, check.quiet_s)
    return Told(advance_cursor(before.cursor, check.history, check.now), entries, series), messages
