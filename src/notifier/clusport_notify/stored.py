# SPDX-License-Identifier: MIT
"""Encodes what was told: the sender keeps that in the cluster's registry, and the lookout on its node."""

import json
import zlib
from typing import Any, List, NamedTuple, Optional

from .cursor import Cursor
from .decide import Entry, Series, Told
from .item import Item, Problem
from .outbox import Letter, Message

# The fields are stored by their positions, so each change of these tuples needs a new version. A notifier that does not know the
# version starts at the present.
VERSION = 2


class Stored(NamedTuple):
    told: Told = Told()
    letters: List[Letter] = []
    position: int = 0  # a notifier of release 1.7 starts over if the reader's position is higher


def convert_entry(problem: List[Any], topic: str, changed_at: float, told: Optional[List[str]], _: str) -> Entry:
    kind, name, cause, _, summary, details, wait_s, record, is_event, _, marks = problem[:11]
    words = Problem(f"{'node' if kind == 'node' else 'group'}:{name}", "warning", f"{name} is at risk" if kind == "risk" else summary,
                    summary, details)
    if kind == "risk":
        return Entry(Item("problem", words.key, words, None, groups={name: "at-risk"}), changed_at, None if told is None else [f"{name} at-risk"])
    return Entry(Item("node" if kind == "node" else "group", name, words, wait_s, marks, {}, {str(record): 1} if record else {},
                      cause if is_event else ""), changed_at, told, topic)


def convert_version_1(told: List[Any], letters: List[Any], checked_at: float, position: int) -> Stored:
    """Release 1.1 has held back the last message of what was flapping."""
    (incident, outage, counts, gap), entries, series = told
    cursor = Cursor({"incidents": incident, "outages": outage}, gap, {f"incidents {key}": each for key, each in counts.items()}, {}, checked_at)
    letters = letters + [[name, held, changed_at, True] for name, (_, changed_at, _, held) in series.items() if held]
    return Stored(Told(cursor, {each.item.key(): each for each in (convert_entry(*fields) for fields in entries.values())}),
                  [Letter(number, Message(lines, "critical" if is_alarm else "ok"), *rest)
                   for number, (_, lines, is_alarm), *rest in letters], position)


def from_json(value: Any) -> Optional[Stored]:
    """Returns None for a value that is damaged, or of an unknown version."""
    try:
        if value[0] != VERSION:
            return convert_version_1(*value[1:]) if value[0] == 1 else None
        _, (cursor, entries, series, is_silenced), letters, position = value
        entries = {key: Entry(Item(*item)._replace(problem=Problem(*item[2])), *rest) for key, (item, *rest) in entries.items()}
        return Stored(Told(Cursor(*cursor), entries, {key: Series(*each) for key, each in series.items()}, is_silenced),
                      [Letter(number, Message(*message), *rest) for number, message, *rest in letters], position)
    except (ValueError, TypeError, LookupError, AttributeError):
        return None


def encode(stored: Stored) -> bytes:
    return zlib.compress(json.dumps([VERSION, *stored], sort_keys=True, separators=(",", ":")).encode())


def decode(data: bytes) -> Optional[Stored]:
    try:
        return from_json(json.loads(zlib.decompress(data).decode()))
    except (zlib.error, ValueError):
        return None
