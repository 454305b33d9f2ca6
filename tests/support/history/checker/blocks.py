# SPDX-License-Identifier: MIT
"""Turns a block of ClusportGetEvents() into what ClusportGetNotification() would have said of each
event. No format has the key. Any other field that a format lacks is None."""

import datetime
import json
from typing import Any

JSON, COLUMNS = 1, 4  # CLUSPORT_FORMAT_*
COLUMN_PLACES = {"kind": 0, "name": 1, "id": 2, "type": 3, "revision": 8, "time": 9, "initial": 13,
                 "lost": 14}

Event = dict[str, Any]


def nanoseconds(text: str) -> int:
    whole, fraction = text.removesuffix("Z").split(".")
    seconds = int(datetime.datetime.fromisoformat(whole + "+00:00").timestamp())
    return seconds * 10**9 + int(fraction.ljust(9, "0"))


def of_json(line: Event) -> Event:
    event = {name: line.get(name, "") for name in ("kind", "name", "id", "node", "type")}
    event.update({name: line.get(name, 0) for name in ("revision", "transaction", "last", "initial")})
    event["parent"] = line.get("parent", line.get("value_name", ""))
    event["time"] = nanoseconds(line["time"]) if line.get("time") else 0
    event.update({"lost_" + name: number for name, number in line.get("lost", {}).items()})
    return event


def of_row(row: tuple[Any, ...]) -> Event:
    event = {name: row[place] for name, place in COLUMN_PLACES.items()}
    event.update(parent=None, node=None, transaction=None, last=None)
    if lost := event.pop("lost"):
        event.update(lost_first=lost[0], lost_last=lost[1], lost_count=lost[1] - lost[0] + 1)
    return event


def events_of(form: int, block: bytes, count: int) -> list[Event]:
    """Raises ValueError or LookupError if the block is not `count` events of that format."""
    lines = [json.loads(line) for line in block.split(b"\n")[:-1]]
    sizes = {len(lines)} if form == JSON else {len(column) for column in lines}
    if sizes != {count} or count == 0:
        raise ValueError("it has %s" % sorted(sizes))
    return list(map(of_json, lines) if form == JSON else map(of_row, zip(*lines)))
