# SPDX-License-Identifier: MIT
"""Remembers how far the history has been read. Only ids and the order count, because a clock can be set. It does no I/O."""

from typing import Dict, List, NamedTuple

from .item import Json
from .text import seconds_of

KINDS = ("incidents", "outages")
RECENT_S = 300  # a record is read for this long after its end, because a crash loop can continue it
EXCUSED = -1  # replaces the faults of an outage that is no news unless its node admits a fault


def proves_fault(outage: Json) -> bool:
    """Returns whether the node's own record shows a fault. That arrives when the node is back."""
    return outage.get("account") not in (None, "awaited", "none", "missing")


def count_faults(record: Json) -> int:
    """An outage whose beginning was not seen proves nothing: it may have been a shutdown."""
    is_excused = record["planned"]
    if "group" not in record and record["cause"] == "unknown" and not proves_fault(record):
        is_excused |= record["has_gap"]
    return 0 if is_excused and not record["was_fenced"] else int(record["count"])


def name_record(record: Json) -> str:
    return f"{'incidents' if 'group' in record else 'outages'} {record['id']}"


class Cursor(NamedTuple):
    newest: Dict[str, int] = {}  # the last id of each kind
    gap: float = 0  # the end of the last gap, which serves as its id
    faults: Dict[str, int] = {}  # those of the open and the recent records, by name_record()
    ended_at: Dict[str, float] = {}  # when a check first saw the end of each recent record
    read_until: float = 0  # a time stands in for the ids that are not known yet

    def is_new(self, record: Json) -> bool:
        return bool(record["id"] > self.newest.get("incidents" if "group" in record else "outages", 0))

    def has_news(self, record: Json) -> bool:
        if self.faults.get(name_record(record)) == EXCUSED:
            return proves_fault(record)
        return count_faults(record) > self.faults.get(name_record(record), 0 if self.is_new(record) else count_faults(record))

    def new_gaps(self, gaps: List[Json]) -> List[Json]:
        new: List[Json] = []
        for gap in reversed([each for each in gaps if each["ended"]]):
            if seconds_of(gap["ended"]) == self.gap:
                break
            new.insert(0, gap)
        return new

    def count_seen_faults(self, record: Json, excused: List[Json]) -> int:
        if self.has_news(record):
            is_excused = record in excused
        else:
            is_excused = self.faults.get(name_record(record)) == EXCUSED
        return EXCUSED if is_excused else count_faults(record)

    def advance(self, history: Json, now: float, excused: List[Json]) -> "Cursor":
        faults, ended_at, gaps = {}, {}, self.new_gaps(history["gaps"])
        for record in history["incidents"] + history["outages"]:
            name = name_record(record)
            since = now if self.has_news(record) else min(self.ended_at.get(name, now), now)
            if not record["ended"]:
                faults[name] = self.count_seen_faults(record, excused)
            elif (name in self.faults or self.is_new(record)) and now - since < RECENT_S:
                faults[name], ended_at[name] = self.count_seen_faults(record, excused), since
        return Cursor({kind: max([self.newest.get(kind, 0)] + [each["id"] for each in history[kind]]) for kind in KINDS},
                      seconds_of(gaps[-1]["ended"]) if gaps else self.gap, faults, ended_at)
