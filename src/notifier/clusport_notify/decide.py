# SPDX-License-Identifier: MIT
"""Decides when to send, by comparing the items with what was told. It does no I/O.

1. An item has news when it is new, has got worse or has ended. That is due when it has waited its time.
2. All that is due at about the same time shares one message.
3. While groups are being recovered, other news of their cause waits for them, unless a further group is down.
4. The alarm of a flapping item stands until that has been quiet."""

import math
from typing import Dict, List, NamedTuple, Optional, Set, Tuple

from . import wording
from .cursor import Cursor
from .item import STEADY_S, STUCK, Item
from .outbox import Message
from .symptoms import URGENT, WAITING, is_condition

LONGEST_GATHER_S = 3  # further news delays a message by at most this time
FLAPPING_AT = 3
PAGES = "pages of "
LONGER_S = 30  # a flapping item has got worse when it lasts this much longer than before


class Entry(NamedTuple):
    item: Item
    changed_at: float  # when it appeared, got worse or ended
    told: Optional[List[str]] = None  # the marks that were told; None before its first message
    topic: str = ""  # the items of one alarm have the same: the key of one of their problems
    is_flapping: bool = False

    def new_marks(self) -> List[str]:
        """That nothing starts a group is news if a takeover from its node was expected, or if
        there is something to do: no advice is given while Pacemaker still tries."""
        known = set(self.told or [])
        if not (self.item.problem.key.startswith("node:") or self.item.problem.advice):
            known.add(STUCK)
        return [mark for mark in self.item.marks if mark not in known]

    def is_worse(self) -> bool:
        return not self.item.ending and (self.told is None or bool(self.new_marks()))

    def has_urgent_condition(self) -> bool:
        return self.is_worse() and any(mark.startswith(URGENT) for mark in self.new_marks())

    def wait_s(self) -> Optional[float]:
        """A new condition waits according to its own urgency, not to that of its problem."""
        if self.item.wait_s is None and self.has_urgent_condition():
            return STEADY_S
        if self.told is not None and self.is_worse():
            if all(mark.startswith(WAITING) for mark in self.new_marks()):
                return None
        return self.item.wait_s

    def waits_for_groups(self) -> bool:
        """Returns whether its news can wait until the groups of its cause are recovered."""
        if self.item.ending:
            return True
        if self.item.kind in ("group", "sight"):
            return False
        return not self.has_urgent_condition()

    def topics(self) -> Set[str]:
        return {self.topic or self.item.problem.key, self.item.problem.key}

    def series(self) -> str:
        return f"{self.item.key()} {self.item.cause}"

    def series_of_pages(self) -> str:
        """Pages are counted apart from messages, because neither implies the other. The last line
        is the name of what flaps: the root, unless that is unknown."""
        item = self.item
        root, _, name = item.problem.key.partition(":")
        return f"{PAGES}{item.key()}\n{name if root in ('group', 'node') else item.name}"


class Series(NamedTuple):
    """Counts how often an item was told for one kind of cause or one condition, or has paged."""
    number: int = 0
    changed_at: float = 0
    longest_s: float = 0

    def is_flapping(self) -> bool:
        return self.number >= FLAPPING_AT


class Told(NamedTuple):
    cursor: Cursor = Cursor()
    entries: Dict[str, Entry] = {}
    series: Dict[str, Series] = {}
    is_silenced: bool = False

    def items(self) -> Dict[str, Item]:
        return {key: each.item for key, each in self.entries.items()}

    def is_settled(self) -> bool:
        """Returns whether all faults of the history are told."""
        return not any(each.item.cause and (each.told is None or each.item.ending) and not each.is_flapping for each in self.entries.values())

    def adopt(self, alarms: Dict[str, Entry]) -> "Told":
        """Takes over the alarms of a lookout. An item that is known here keeps its records."""
        return self._replace(entries={**self.entries, **{key: each._replace(item=self.entries.get(key, each).item) for key, each in alarms.items()}})

    def shift(self, by_s: float) -> "Told":
        """Converts the times after the clock was set."""
        return Told(self.cursor._replace(ended_at={name: at + by_s for name, at in self.cursor.ended_at.items()}),
                    {key: each._replace(changed_at=each.changed_at + by_s) for key, each in self.entries.items()},
                    {key: each._replace(changed_at=each.changed_at + by_s) for key, each in self.series.items()}, self.is_silenced)

    def restart_waits(self, at: float) -> "Told":
        """What a shutdown has stopped gets all of QUIET to start, however long that lasted."""
        waiting = {key: each._replace(changed_at=max(each.changed_at, at))
                   for key, each in self.entries.items()
                   if each.told is None and each.item.wait_s is None}
        return self._replace(entries={**self.entries, **waiting})

    def schedule(self, quiet_s: int) -> Dict[str, float]:
        """Returns when the news of each item is due."""
        recovering = {topic for each in self.entries.values() for topic in each.topics()
                      if each.item.is_down() and each.told is not None and STUCK not in each.item.marks and not each.is_flapping}
        due = {}
        for key, entry in self.entries.items():
            item, wait_s = entry.item, entry.wait_s()
            if wait_s is None:
                wait_s = quiet_s
            if item.is_hidden or item.kind == "failback" or not (item.ending or entry.is_worse() or entry.is_flapping):
                continue
            if entry.is_flapping and not entry.is_worse():
                wait_s = quiet_s if item.ending else min(self.series.get(entry.series(), Series()).longest_s + LONGER_S, quiet_s)
            elif entry.topics() & recovering and entry.waits_for_groups():
                wait_s = quiet_s
            elif item.ending and entry.told is None:
                wait_s = min(wait_s, STEADY_S)
            due[key] = entry.changed_at + wait_s
        return due

    def due_at(self, quiet_s: int) -> float:
        """Returns the time of the next message, unless something changes. The return of a node has
        used up its time by waiting for a failback, so further news does not delay it."""
        schedule = self.schedule(quiet_s)
        if not schedule or self.is_silenced:
            return math.inf
        latest = min(schedule.values()) + LONGEST_GATHER_S
        for key, at in schedule.items():
            entry = self.entries[key]
            if entry.item.kind == "node" and entry.item.ending and entry.told is not None:
                latest = min(latest, at)
        return max(at for at in schedule.values() if at <= latest)


def update_entry(old: Entry, item: Item, now: float) -> Entry:
    if old.is_flapping and item.cause != old.item.cause:
        return Entry(item, now, old.told if item.ending else None)
    if item.is_hidden:  # its end is not to be told in words that were only passing
        item = item._replace(problem=old.item.problem)
    new = old._replace(item=item)
    has_changed = (bool(item.ending) != bool(old.item.ending) or (item.wait_s is None) != (old.item.wait_s is None) or
                   (new.is_worse() and not old.is_worse()) or (old.is_flapping and item.ending and item.records != old.item.records))
    is_waiting = old.told is None and item.cause and old.item.wait_s is not None  # no crash loop may put its first message off
    return new._replace(changed_at=now if has_changed and not is_waiting else min(old.changed_at, now))


def forget_ended_conditions(entry: Entry, series: Dict[str, Series]) -> Entry:
    """A condition that comes back is news again, unless it is flapping."""
    if entry.told is None or entry.item.ending or entry.item.is_hidden:
        return entry
    ended = [mark for mark in entry.told if is_condition(mark) and mark not in entry.item.marks]
    forgotten = [mark for mark in ended if not series.get(mark, Series()).is_flapping()]
    return entry._replace(told=[mark for mark in entry.told if mark not in forgotten])


def update_told(told: Told, items: List[Item], now: float, quiet_s: int) -> Told:
    entries, series = {}, {name: each for name, each in told.series.items() if abs(now - each.changed_at) < quiet_s}
    for item in items:
        old = told.entries.get(item.key(), Entry(item, now))
        if item.ending and old.told is None and (told.is_silenced or not item.cause):
            continue
        entries[item.key()] = forget_ended_conditions(update_entry(old, item, now), series)
        has_ended = item.ending and not old.item.ending
        if has_ended and old.told is not None and old.item.can_page():
            pages = series.get(old.series_of_pages(), Series())
            series[old.series_of_pages()] = Series(pages.number + 1, now)
        if has_ended and old.series() in series:
            number, _, longest_s = series[old.series()]
            series[old.series()] = Series(number, now, max(longest_s, now - old.changed_at))
    return told._replace(entries=entries, series=series)


def select_news(told: Told, now: float, quiet_s: int) -> Set[str]:
    """Returns the items that are due, and those that would otherwise get a message of their own soon."""
    schedule, entries = told.schedule(quiet_s), told.entries
    due = {key for key, at in schedule.items() if at <= now + STEADY_S}
    topics = {topic for key in due for topic in entries[key].topics()}
    has_waited = any(entries[key].wait_s() is None for key in due)
    for key, at in schedule.items():
        item, wait_s = entries[key].item, entries[key].wait_s()
        if entries[key].topics() & topics and (item.ending or wait_s is not None):
            due |= set() if item.ending and entries[key].is_flapping else {key}
        elif has_waited and wait_s is None and not item.ending and at <= now + quiet_s / 2:
            due.add(key)
    has_return = any(entries[key].item.kind == "node" and entries[key].item.ending for key in due)
    return due | {key for key, each in entries.items() if has_return and each.item.kind == "failback" and each.item.ending}


def mark_as_told(told: Told, news: Set[str], now: float) -> Told:
    entries, series = dict(told.entries), dict(told.series)
    topic = min((entries[key].topic or entries[key].item.problem.key for key in news), default="")
    for key in news:
        entry, is_flapping = entries.pop(key), False
        if entry.told is None and entry.item.kind != "failback":
            before = series.get(entry.series(), Series())
            series[entry.series()] = Series(before.number + 1, now, before.longest_s)
            is_flapping = series[entry.series()].is_flapping()
        for mark in filter(is_condition, entry.new_marks()):
            series[mark] = Series(told.series.get(mark, Series()).number + 1, now)
        if is_flapping or not entry.item.ending:
            entries[key] = entry._replace(told=sorted({*(entry.told or []), *entry.item.marks}), topic=topic, is_flapping=is_flapping)
    return told._replace(entries=entries, series=series)


def decide(before: Told, items: List[Item], now: float, context: wording.Context) -> Tuple[Told, List[Message]]:
    """Returns the message that is due, if any, and what has been told with it."""
    told = update_told(before, items, now, context.quiet_s)._replace(is_silenced=context.is_silenced)
    follows_silence = before.is_silenced and not told.is_silenced
    if now < told.due_at(context.quiet_s) and not follows_silence:
        return told, []
    news, entries = select_news(told, now, context.quiet_s), {key: each for key, each in told.entries.items() if not each.item.is_hidden}
    if follows_silence:
        news |= {key for key, each in entries.items() if each.told is not None or each.item.wait_s is not None}
    after, topics = mark_as_told(told, news, now), {topic for key in news for topic in entries[key].topics()}
    parts = []
    for key, entry in entries.items():
        was_told = entry.told is not None
        if key in news:
            is_flapping = key in after.entries and after.entries[key].is_flapping
            parts.append(wording.Part(entry.item, True, was_told, is_flapping, entry.new_marks()))
        elif was_told and not entry.item.ending and entry.topics() & topics:
            parts.append(wording.Part(entry.item, False, True, False, []))
    return after, [wording.compose(parts, follows_silence, context)]
