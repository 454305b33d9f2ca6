# SPDX-License-Identifier: MIT
"""Reads incidents and outages by their ids. Each function can raise CallFailed."""

import json
from typing import List

from .cursor import KINDS, Cursor
from .decide import Told
from .item import Json
from .library import IncidentFilter, Library
from .text import seconds_of

WITH_STEPS, OF_NODES = 1, 2
END_OF_TIME_NS = 2 ** 63 - 1
OVERLAP_S = 300  # release 1.1 read this far back before each check


def summarize_steps(record: Json) -> Json:
    """Replaces the steps while the history is parsed, because they would take most of the memory."""
    if "steps" in record:
        steps = record.pop("steps")
        record["failed"] = sorted({step["resource"] for step in steps if step["kind"] == "fail" and step["resource"]})
        failures = [step["text"] for step in steps if step["kind"] == "fail"]
        record["last_failure"] = failures[-1] if failures else ""
        record["was_fenced"] = any(step["kind"] == "fence" for step in steps)
    return record


def search(library: Library, kind: str, **limits: int) -> Json:
    text = library.read_incidents(IncidentFilter(flags=WITH_STEPS | OF_NODES * (kind == "outages"), **limits))
    return dict(json.loads(text.decode(errors="replace"), object_hook=summarize_steps))


def read_open(library: Library, kind: str) -> List[Json]:
    return list(search(library, kind, since=END_OF_TIME_NS)["incidents"])


def read_last_id(library: Library, kind: str, **limits: int) -> int:
    return max([0] + [int(each["id"]) for each in search(library, kind, newest=1, **limits)["incidents"]])


def read_history(library: Library, told: Told) -> Json:
    """Returns the records that are open, new, recent or part of an item, and all gaps."""
    history = {}
    for kind in KINDS:
        wanted = {int(number) for each in told.items().values() if (each.kind == "node") == (kind == "outages") for number in each.records}
        wanted.update(int(name.split()[1]) for name in told.cursor.faults if name.startswith(kind))
        found = {each["id"]: each for each in read_open(library, kind)}
        last, count = told.cursor.newest[kind], len(wanted) + 1
        while True:
            answer = search(library, kind, newest=count)
            if len(answer["incidents"]) < count or answer["incidents"][0]["id"] <= last + 1:
                break
            count += answer["incidents"][0]["id"] - last
        found.update({each["id"]: each for each in answer["incidents"] if each["id"] > last or each["id"] in wanted})
        for missing in wanted - found.keys():
            found.update({each["id"]: each for each in search(library, kind, id=missing)["incidents"]})
        history[kind], history["gaps"] = [found[each] for each in sorted(found)], answer["gaps"]
    return history


def read_gap_ends(library: Library) -> List[float]:
    return [0.0] + [seconds_of(each["ended"]) for each in search(library, "incidents", newest=1)["gaps"] if each["ended"]]


def complete_cursor(library: Library, cursor: Cursor) -> Cursor:
    """Release 1.1 has stored no id of a kind until it saw such a record, so only the time of its last check says which are old."""
    past = max(cursor.read_until - OVERLAP_S, 1)
    return Cursor({kind: cursor.newest.get(kind) or read_last_id(library, kind, until=int(past * 1e9)) for kind in KINDS},
                  cursor.gap or [each for each in read_gap_ends(library) if each < past][-1], cursor.faults)
