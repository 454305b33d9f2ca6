# SPDX-License-Identifier: MIT
"""Events, built from the library's notifications."""

# Annotations are evaluated here, because typing.get_type_hints(Event) would look their names up in `clusport`.
from collections.abc import Mapping
from ctypes import byref, string_at
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Optional, Union

from . import _api, _values
from ._api import lib
from ._errors import printable
from ._values import Value
from ._words import Kind

STATES: dict[str, dict[int, str]] = {
    "resource": {1: "Initializing", 2: "Online", 3: "Offline", 4: "Failed", 128: "Pending", 129: "OnlinePending",
                 130: "OfflinePending"},
    "group": {0: "Online", 1: "Offline", 2: "Failed", 3: "PartialOnline", 4: "Pending"},
    "node": {0: "Up", 1: "Down", 2: "Paused", 3: "Joining"},
    "network": {0: "Unavailable", 1: "Down", 2: "Partitioned", 3: "Up"},
    "netinterface": {0: "Unavailable", 1: "Failed", 2: "Unreachable", 3: "Up"},
}
STATES["quorum"] = STATES["resource"]

# The values of these kinds are ids of groups or nodes, which people know by name.
_WITH_IDS = {"node.group-gained", "node.group-lost", "group.owner-node", "group.preferred-owners",
             "resource.owner-group"}

# The values of these kinds are facts for programs, which the event's detail describes for people.
_REPORTS = {"group.at-risk", "incident.began", "incident.ended", "node.fenced", "node.fencing-failed"}
_BOOLEANS = {"at_risk", "migrated", "planned"}  # a property list has no booleans

_UNKNOWN = 0xFFFFFFFF

CLUSTER_NAME_KEY = "(cluster)"  # has the cluster's own name among the names by id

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
        return printable(text + (f" ({self.detail})" if self.detail else ""))


def _change(kind: str, object_type: str, state: int, value: Any, names: Mapping[str, str]) -> Change:
    states = STATES.get(object_type, {})
    if state != _api.NO_STATE:
        return states.get(state, "Unknown")
    data = string_at(value.data, value.size) if value.size else b""
    if value.kind == 1:  # the state of an object that was added or deleted; a group's has no meaning here
        return states.get(value.number, None if object_type == "group" else value.number)
    if value.kind == 2:
        text = _values.text(data)
        return names.get(text, text) if kind in _WITH_IDS else text
    if value.kind == 3:
        texts = _values.texts(data)
        return [names.get(text, text) for text in texts] if kind in _WITH_IDS else texts
    if value.kind == 4:
        return {name: bool(each) if kind in _REPORTS and name in _BOOLEANS else each
                for name, each in _values.read_properties(data).items()}
    if value.kind == 5:
        return _values.read_registry(value.number, data)
    return data if value.kind == 6 else None


def _number_if_known(number: int) -> Optional[int]:
    return None if number == _UNKNOWN else number


def _failure(n: Any, names: Mapping[str, str]) -> Optional[Failure]:
    is_older_library = n.size <= _api.Notification.failure_signal.offset
    if is_older_library or not n.failure_outcome:
        return None
    return Failure(
        outcome=n.failure_outcome.decode(),
        operation=n.failure_operation.decode() or None,
        node=names.get(n.failure_node),
        result=_number_if_known(n.failure_result),
        exit_code=_number_if_known(n.failure_exit_code),
        signal=_number_if_known(n.failure_signal))


def to_event(n: Any, names: Mapping[str, str]) -> Event:
    kind, object_type = n.kind.decode(), n.object.decode()
    is_change = bool(n.revision) and not n.initial
    # A client outside the service's pid namespace has a uid, but neither a pid nor a program.
    is_by_user = n.program != "clusportd" if n.pid else not n.program and n.reason == b"request"
    return Event(
        kind=kind, name=n.name, id=n.id, type=n.type,
        group=names.get(n.parent, "") if object_type == "resource" else "",
        node=names.get(n.node, "") if object_type in ("resource", "group") else "",
        old=_change(kind, object_type, n.old_state, n.old, names),
        new=_change(kind, object_type, n.new_state, n.new, names),
        revision=n.revision, time=datetime.fromtimestamp(n.time / 1e9, timezone.utc) if is_change else None,
        reason=n.reason.decode(), detail=n.detail, program=n.program, initial=bool(n.initial),
        lost=range(n.lost_first, n.lost_last + 1) if n.lost_count else range(0),
        uid=n.uid if is_by_user else None, cluster=names.get(CLUSTER_NAME_KEY, ""),
        failure=_failure(n, names))


def kinds() -> list[str]:
    """Returns the kinds of changes that a filter can name."""
    names: list[str] = []
    kind = _api.Kind()
    while lib.ClusportEnumKinds(len(names), byref(kind)) == 0:
        names.append(kind.name.decode())
    return names
