# SPDX-License-Identifier: MIT
"""Remembers how far the history has been read. Only ids and the order count, because a clock can be set. It does no I/O."""

import math
from typing import Any, Dict, List, NamedTuple, Optional

from .text import seconds_of

Json = Dict[str, Any]

KINDS = ("incidents", "outages")
RECENT_S = 300  # a record that has ended can still change, or explain another one


class Cursor(NamedTuple):
    incident: int = 0  # the last unplanned records that earlier checks have seen
    outage: int = 0
    counts: Dict[str, int] = {}  # of the recent incidents, because a crash loop continues one that has ended
    pause: float = 0  # the end of the last gap, which serves as its id
    newest: Dict[str, int] = {}  # the last id of each kind; empty in the state of release 1.1
    recent: Dict[str, float] = {}  # when a check first saw each open or recent record as it is now, by name_version()

    def unchanged_s(self, kind: str, record: Json, now: float) -> float:
        is_new = (record["id"] > self.newest.get(kind, 0) or not record["ended"] or
                  (kind == "incidents" and str(record["id"]) in self.counts) or name_version(kind, {**record, "ended": None}) in self.recent)
        return max(now - self.recent.get(name_version(kind, record), now if is_new else -math.inf), 0)

    def recent_ids(self, kind: str) -> List[int]:
        ids = [name.split()[1] for name in self.recent if name.startswith(kind)]
        return [int(each) for each in ids + list(self.counts) * (kind == "incidents")]

    def new_gaps(self, gaps: List[Json]) -> List[Json]:
        new: List[Json] = []
        for gap in reversed([each for each in gaps if each["ended"]]):
            if seconds_of(gap["ended"]) == self.pause:
                break
            new.insert(0, gap)
        return new


def name_version(kind: str, record: Json) -> str:
    return f"{kind} {record['id']} {record['count'] if record['ended'] else 'open'}"


def is_loss(outage: Json) -> bool:
    """An outage with an unknown cause proves nothing: the record may only have missed a shutdown."""
    return bool(outage["was_fenced"] or not (outage["planned"] or outage["cause"] == "unknown"))


def advance_cursor(cursor: Cursor, history: Optional[Json], now: float) -> Cursor:
    if history is None:
        return cursor
    names = [name_version(kind, each) for kind in KINDS for each in history[kind]
             if not each["ended"] or cursor.unchanged_s(kind, each, now) < RECENT_S]
    recent = {name: min(cursor.recent.get(name, now), now) for name in names}
    incidents, gaps = [each for each in history["incidents"] if not each["planned"]], cursor.new_gaps(history.get("gaps", []))
    return Cursor(max([cursor.incident] + [each["id"] for each in incidents]),
                  max([cursor.outage] + [each["id"] for each in history["outages"] if is_loss(each)]),
                  {str(each["id"]): each["count"] for each in incidents if name_version("incidents", each) in recent},
                  seconds_of(gaps[-1]["ended"]) if gaps else cursor.pause,
                  {kind: max([cursor.newest.get(kind, 0)] + [each["id"] for each in history[kind]]) for kind in KINDS}, recent)
