# SPDX-License-Identifier: MIT
"""Events. Each is a row of a table that the library has written."""

# Annotations are evaluated here, because typing.get_type_hints(Event) would look their names up in
# `clusport`.
import json
from collections.abc import Callable, Mapping
from ctypes import byref
from dataclasses import dataclass, fields
from datetime import datetime, timezone
from typing import Any, Literal, Optional, Union

from . import _api
from ._api import lib
from ._errors import printable
from ._position import Position
from ._rows import Row, make_rows, with_columns
from ._values import Value
from ._words import Kind

# The values of these kinds are facts for programs, which the event's detail describes for people.
_REPORTS = {"group.at-risk", "incident.began", "incident.ended", "node.fenced",
            "node.fencing-failed"}

Change = Union[None, Value, dict[str, Value]]


@dataclass(frozen=True)
class Failure:
    """The facts of a failure, as clusport-events(7) describes them. Unknown ones are None."""

    __module__ = "clusport"  # pickles hold this name

    outcome: str  #: "failed", "timed-out", "not-run" or "simulated"
    operation: Optional[str] = None  #: "start", "stop", "monitor", "promote", ...
    node: Optional[str] = None  #: the name of the node where it ran
    result: Optional[int] = None  #: the agent's exit code
    exit_code: Optional[int] = None  #: the application's exit code
    signal: Optional[int] = None  #: the signal that has ended the application


def make_failure(facts: Optional[Mapping[str, Any]]) -> Optional[Failure]:
    if not facts:
        return None
    known: dict[str, Any] = {each.name: facts.get(each.name) for each in fields(Failure)}
    return Failure(**known)


@with_columns
@dataclass(frozen=True)
class Event(Row):
    """A change in the cluster; `clusport watch` and clusport-events(7) show the same.

    An event without a revision is about the watch itself. "port.lost" is the most important of
    them: the changes whose revisions are in `lost` are no longer stored. If `lost` is empty, the
    cluster's state was replaced, as by a restore. Read the state again after either.

    The filter "port.*" adds "port.current" and "port.stale", which say whether the events so far
    show the cluster's present state. The reason for "port.stale" is in `new`.
    """

    __module__ = "clusport"
    __slots__ = ()

    kind: Kind  #: "resource.state", ...: see kinds()
    name: str  #: the object's name after the change, or the path of a registry key
    id: str
    type: str  #: a resource's type
    group: str  #: the name of a resource's group
    node: str  #: the name of the node that hosts the object
    old: Change  #: a state like "Online", or the value that changed
    new: Change
    revision: int  #: 0 if the event has none; to resume a watch, use a position
    time: Optional[datetime]  #: UTC; None for an initial event
    #: "request", "failure", "failover", "dependency", "admin" or "engine"; a restart is "failover"
    reason: str
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    program: str  #: the program or remote user that requested the change
    initial: bool  #: the event is no change, but the state at the beginning of the watch
    lost: range  #: the revisions of lost changes
    uid: Optional[int] = None  #: the local user who requested the change; None for other changes
    cluster: str = ""  #: the name of the cluster
    failure: Optional[Failure] = None  #: for a resource that is Failed now, unless that is unknown
    #: a rename or move has taken the object into the selection, or out of it
    selection: Literal["", "entered", "left"] = ""
    turn: int = 0  #: grows with each takeover of `once_per_cluster`; 0 for "port.stale"
    #: an interruption that was found afterwards; the events of the present state follow
    belated: bool = False

    def _describe_change(self) -> str:
        if self.lost:
            return f"changes {self.lost[0]} to {self.lost[-1]} were lost"
        if self.kind == "port.lost":
            return "the cluster's state was replaced"
        if self.kind in _REPORTS:
            return ""
        return " → ".join(str(value) for value in (self.old, self.new) if value not in (None, ""))

    def __str__(self) -> str:
        clock = self.time.astimezone().strftime("%H:%M:%S") if self.time else "-"
        text = " ".join(part for part in (clock, self.kind, self.name) if part)
        if change := self._describe_change():
            text += f": {change}"
        if self.detail:
            text += f" ({self.detail})"
        if self.selection:
            text += f" [{self.selection}]"
        return printable(text)


def _to_time(nanoseconds: Optional[int]) -> Optional[datetime]:
    if nanoseconds is None:
        return None
    return datetime.fromtimestamp(nanoseconds / 1e9, timezone.utc)


def _to_range(ends: Optional[list[int]]) -> range:
    return range(ends[0], ends[1] + 1) if ends else range(0)


def _to_bytes(value: dict[str, Any]) -> object:
    """The library writes bytes as an object whose only key is a NUL."""
    return bytes.fromhex(value["\0"]) if "\0" in value else value


# The library writes a line of JSON for each field, in this order.
_LINES = {each.name: index for index, each in enumerate(fields(Event))}
_LINES["time_ns"] = _LINES["time"]
_CONVERSIONS: dict[str, Callable[[Any], Any]] = {
    "time": _to_time, "lost": _to_range, "failure": make_failure}
_BYTES_KEY = '{"\\u0000":'
_parse = json.JSONDecoder().raw_decode
_parse_with_bytes = json.JSONDecoder(object_hook=_to_bytes).raw_decode


class Table(dict[str, list[Any]]):
    """The events of one call to the library, as a column for each field. A column is parsed when
    it is first used, because all of them would cost several times as much as the call."""

    __slots__ = "_lines", "_count", "end", "is_notice"

    def __init__(self, data: bytes, count: int, end: Optional[Position]) -> None:
        self._lines = data.split(b"\n")
        self._count = count
        self.end = end  # the position after the last event
        self.is_notice = data.startswith(b'["port.')

    def __missing__(self, name: str) -> list[Any]:
        line = self._lines[_LINES[name]].decode()
        parse = _parse_with_bytes if _BYTES_KEY in line else _parse
        cells = parse(line)[0]
        if name in _CONVERSIONS:
            cells = list(map(_CONVERSIONS[name], cells))
        return self.setdefault(name, cells)

    def events(self) -> list[Event]:
        return make_rows(Event, self, 0, self._count)


def position_after(event: Event) -> Optional[Position]:
    """A table has only initial events, only changes, or one notice about the port."""
    table: Table = event._table
    if event._row == table._count - 1:
        return table.end
    if event.initial or not table.end:
        return None
    return Position(event.revision, table.end.history, table["time_ns"][event._row])


def kinds() -> list[str]:
    """Returns the kinds of changes that a filter can name."""
    names: list[str] = []
    kind = _api.Kind()
    while lib.ClusportEnumKinds(len(names), byref(kind)) == 0:
        names.append(kind.name.decode())
    return names
