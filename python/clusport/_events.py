# SPDX-License-Identifier: MIT
"""Events. Each is a row of a table that the library has written."""

# Annotations are evaluated here, because typing.get_type_hints(Event) would look their names up in `clusport`.
import json
from collections import defaultdict, deque
from collections.abc import Callable
from ctypes import byref
from dataclasses import MISSING, dataclass, field, fields
from datetime import datetime, timezone
from itertools import repeat
from typing import TYPE_CHECKING, Any, Literal, Optional, Union

from . import _api
from ._api import lib
from ._errors import printable
from ._position import Position
from ._values import Value
from ._words import Kind

# The values of these kinds are facts for programs, which the event's detail describes for people.
_REPORTS = {"group.at-risk", "incident.began", "incident.ended", "node.fenced", "node.fencing-failed"}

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


@dataclass(frozen=True)
class Event:
    """A change in the cluster; `clusport watch` and clusport-events(7) show the same.

    An event without a revision is about the reader itself. "port.lost" is the most important of them: the changes
    whose revisions are in `lost` are no longer stored. If `lost` is empty, the cluster's state was replaced, as by a restore.
    Read the state again after either.

    The filter "port.*" adds "port.current" and "port.stale", which say whether the events so far
    show the cluster's present state. The reason for "port.stale" is in `new`.
    """

    __module__ = "clusport"  # pickles hold this name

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
    reason: str  #: "request", "failure", "failover", "dependency", "admin" or "engine"; a restart is "failover" too
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    program: str  #: the program or remote user that requested the change
    initial: bool  #: the event is no change, but the state at the beginning of the watch
    lost: range  #: the revisions of lost changes
    uid: Optional[int] = None  #: the local user who requested the change; None for other changes
    cluster: str = ""  #: the name of the cluster
    failure: Optional[Failure] = None  #: for a resource that is Failed now, unless that is unknown
    selection: Literal["", "entered", "left"] = ""  #: a rename or move has taken the object into the selection, or out of it
    turn: int = 0  #: grows with each takeover of `once_per_cluster`; 0 for "port.stale"
    belated: bool = False  #: an interruption that was found afterwards; the events of the present state follow

    # The fields are properties that read this row: see _define_field().
    __slots__ = "_table", "_row", "__weakref__"
    if TYPE_CHECKING:
        _table: Any = field(init=False)
        _row: int = field(init=False)

    def __getstate__(self) -> dict[str, Any]:
        return {each.name: getattr(self, each.name) for each in fields(self)}

    def __setstate__(self, state: dict[str, Any]) -> None:
        defaults = {each.name: each.default for each in fields(self) if each.default is not MISSING}
        for name, value in {**defaults, **state}.items():
            object.__setattr__(self, name, value)

    if not TYPE_CHECKING:
        __dict__ = property(__getstate__)  # for vars()

    def __str__(self) -> str:
        clock = self.time.astimezone().strftime("%H:%M:%S") if self.time else "-"
        change = " → ".join(str(value) for value in (self.old, self.new) if value not in (None, ""))
        if self.kind in _REPORTS:
            change = ""
        if self.lost:
            change = f"changes {self.lost[0]} to {self.lost[-1]} were lost"
        elif self.kind == "port.lost":
            change = "the cluster's state was replaced"
        text = " ".join(part for part in (clock, self.kind, self.name) if part) + (f": {change}" if change else "")
        text += f" ({self.detail})" if self.detail else ""
        return printable(text + (f" [{self.selection}]" if self.selection else ""))


_set_table, _set_row = vars(Event)["_table"].__set__, vars(Event)["_row"].__set__
_COLUMNS = {each.name: index for index, each in enumerate(fields(Event))}  # the library has this order


def _define_field(name: str) -> None:
    def get(event: Event) -> Any:
        return event._table[name][event._row]

    def initialize(event: Event, value: Any) -> None:
        """Serves the constructor, whose event has a table of its own."""
        if not hasattr(event, "_table"):
            _set_table(event, defaultdict(lambda: [None]))
            _set_row(event, 0)
        event._table[name][event._row] = value

    setattr(Event, name, property(get, initialize, doc=f"The event's {name}."))


for _name in _COLUMNS:
    _define_field(_name)

_BYTES_KEY = '{"\\u0000":'
_parse = json.JSONDecoder().raw_decode
_parse_with_bytes = json.JSONDecoder(object_hook=lambda o: bytes.fromhex(o["\0"]) if "\0" in o else o).raw_decode
_CONVERSIONS: dict[str, Callable[[Any], Any]] = {
    "time": lambda ns: None if ns is None else datetime.fromtimestamp(ns / 1e9, timezone.utc),
    "lost": lambda ends: range(ends[0], ends[1] + 1) if ends else range(0),
    "failure": lambda facts: facts and Failure(**{each.name: facts.get(each.name) for each in fields(Failure)}),
}


class Table(dict[str, list[Any]]):
    """The events of one call to the library, as a column for each field. A column is parsed when
    it is first used, because all of them would cost several times as much as the call."""

    __slots__ = "_lines", "_count", "end", "is_notice"

    def __init__(self, data: bytes, count: int, end: Optional[Position]) -> None:
        self._lines, self._count = data.split(b"\n"), count
        self.end = end  # the position after the last event
        self.is_notice = data.startswith(b'["port.')

    def __missing__(self, name: str) -> list[Any]:
        line = self._lines[_COLUMNS["time" if name == "time_ns" else name]].decode()
        cells = (_parse_with_bytes if _BYTES_KEY in line else _parse)(line)[0]
        return self.setdefault(name, list(map(_CONVERSIONS[name], cells)) if name in _CONVERSIONS else cells)

    def events(self) -> list[Event]:
        """The loops are those of map(), which are faster than Python's but slow to start."""
        create: Callable[[Any], Event] = object.__new__
        if self._count == 1:
            event = create(Event)
            _set_table(event, self)
            _set_row(event, 0)
            return [event]
        events = list(map(create, repeat(Event, self._count)))
        deque(map(_set_table, events, repeat(self)), maxlen=0)
        deque(map(_set_row, events, range(self._count)), maxlen=0)
        return events


def position_after(event: Event) -> Optional[Position]:
    """A table has only initial events, only changes, or one notice about the port."""
    table: Table = event._table
    if event._row == table._count - 1:
        return table.end
    return None if event.initial or not table.end else Position(event.revision, table.end.history, table["time_ns"][event._row])


def kinds() -> list[str]:
    """Returns the kinds of changes that a filter can name."""
    names: list[str] = []
    kind = _api.Kind()
    while lib.ClusportEnumKinds(len(names), byref(kind)) == 0:
        names.append(kind.name.decode())
    return names
