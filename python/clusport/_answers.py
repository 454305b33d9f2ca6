# SPDX-License-Identifier: MIT
"""Incidents, outages, gaps and forecasts, built from the library's JSON replies."""

# Annotations are evaluated here, because typing.get_type_hints() would look their names up in
# `clusport`.
import json
from collections.abc import Callable
from ctypes import byref, c_void_p, sizeof, string_at
from dataclasses import dataclass, fields
from datetime import datetime, timezone
from typing import Any, Optional, TypeVar

from . import _api
from ._api import lib
from ._errors import check_code
from ._values import check_string

_LATEST_NS = 2**63 - 1

_T = TypeVar("_T")


@dataclass(frozen=True)
class Step:
    """A step of an incident."""

    __module__ = "clusport"  # pickles hold this name

    #: "request", "notice", "fence", "fail", "stop", "start", "promote", "demote", "wait", "gap" or
    #: "record"
    kind: str
    offset_ms: int  #: the time from the incident's beginning; negative only for the kind "record"
    duration_ms: int
    text: str
    resource: Optional[str] = None
    node: Optional[str] = None
    estimated: bool = False  #: the time was not measured
    migration: bool = False  #: this start ended a live migration
    # A step of the kind "fail" can have the fields of a Failure.
    outcome: Optional[str] = None
    operation: Optional[str] = None
    result: Optional[int] = None
    exit_code: Optional[int] = None
    signal: Optional[int] = None
    #: the resource for whose operation a step of the kind "wait" has waited
    awaited: Optional[str] = None
    ongoing: bool = False  #: that wait has not ended


@dataclass(frozen=True)
class Incident:
    """A period in which a group was not fully online, or changed its node.

    clusport-history(1) describes the fields."""

    __module__ = "clusport"

    id: int
    group: str
    group_id: str
    began: datetime  #: UTC
    ended: Optional[datetime]  #: None while it lasts
    duration_ms: int
    downtime_ms: int  #: what is known, from the first sign
    planned: bool
    cause: str  #: "request", "resource-failed", "node-lost", ...
    summary: str
    outcome: str  #: "ongoing", "moved", "restarted", ...; "superseded" is no recovery
    from_node: Optional[str]  #: "from" in JSON
    to_node: Optional[str]  #: "to" in JSON
    by: Optional[str]
    reason: Optional[str]
    count: int
    cause_id: int
    caused_by: Optional[int]
    has_gap: bool
    advice: Optional[str]
    steps_left_out: int
    steps: tuple[Step, ...]
    #: the most that the downtime can be; None in old stored incidents
    max_downtime_ms: Optional[int] = None
    #: the id of the incident that ended because this worse one began
    supersedes: Optional[int] = None
    estimated: bool = False  #: the downtime counts from the estimated silence of a lost node
    old_data: bool = False  #: a standby that was behind has been promoted
    migrated: bool = False  #: it was a live migration, and nothing else


@dataclass(frozen=True)
class Outage:
    """A period in which a node was down. clusport-history(1) describes the fields."""

    __module__ = "clusport"

    id: int  #: outages have ids of their own
    node: str
    began: datetime  #: UTC
    ended: Optional[datetime]  #: None while it lasts
    duration_ms: int
    downtime_ms: int
    planned: bool
    cause: str  #: "node-lost", "fenced", "standby", ...
    summary: str
    outcome: str  #: "ongoing", "recovered" or "deleted"
    by: Optional[str]
    reason: Optional[str]
    has_gap: bool
    advice: Optional[str]
    steps_left_out: int
    steps: tuple[Step, ...]
    max_downtime_ms: Optional[int] = None  #: None in old stored outages
    affected: Optional[tuple[int, ...]] = None  #: the ids of the incidents that it caused
    #: what the node's own record says: "awaited", "stopped", "cut-off", ...; None if none is
    #: expected
    account: Optional[str] = None


@dataclass(frozen=True)
class Gap:
    """A period without a record, in which groups may have been down."""

    __module__ = "clusport"

    began: Optional[datetime]  #: UTC; None if that is unknown
    ended: Optional[datetime]  #: None while this node does not know the present
    text: str  #: why there is no record
    reason: str = "unknown"  #: "no-majority", "pause", ...: see clusport-history(1)
    node: Optional[str] = None  #: the node that was paused


@dataclass(frozen=True)
class Obstacle:
    """A reason why a group would run nowhere, or a warning."""

    __module__ = "clusport"

    kind: str  #: "failures", "constraint", "standby", ...
    text: str
    node: Optional[str] = None
    time: Optional[datetime] = None  #: UTC
    remedy: Optional[str] = None  #: the command that removes it


@dataclass(frozen=True)
class GroupForecast:
    """What would happen to a running group after the loss of its node."""

    __module__ = "clusport"

    name: str
    id: str
    node: str  #: the node whose loss is assumed
    promoted: bool  #: the nodes are those of the promoted instance
    would_run_on: Optional[str]
    at_risk: bool  #: it would run with old data, or nowhere although it is not marked as SingleNode
    single_node: bool
    summary: str
    would_stop: tuple[str, ...]  #: groups on other nodes that the same loss would stop
    reasons: tuple[Obstacle, ...]
    #: "moves", "continues", "unknown", "old-data", "stays-down" or "down": see clusport-check(1)
    outcome: Optional[str] = None


@dataclass(frozen=True)
class GroupHealth:
    """How a group is doing now."""

    __module__ = "clusport"

    name: str
    id: str
    health: str  #: "whole", "degraded", "down", "offline" or "unknown": see clusport-status(1)
    #: on a single machine, the failed group, or the group of the offline disk, that it waits for
    blocked_by: Optional[str] = None


@dataclass(frozen=True)
class Forecast:
    """The answer of Cluster.check(). It predicts placement, not whether a start would succeed."""

    __module__ = "clusport"

    state: str  #: "current", "outdated" or "unknown"
    detail: str  #: why it is not current
    single_machine: bool
    groups: tuple[GroupForecast, ...]
    warnings: tuple[Obstacle, ...]
    health: tuple[GroupHealth, ...] = ()  #: all groups

    @property
    def ok(self) -> bool:
        """Whether the answer is current, and no group is at risk or down."""
        if self.single_machine and any(group.health == "down" for group in self.health):
            return False  # there `groups` has only those that run
        if any(group.at_risk or group.outcome == "down" for group in self.groups):
            return False
        return self.state == "current"


def ask_for_json(what: str, function: Callable[..., int], *arguments: object) -> Any:
    """Calls a function of the library whose last parameter receives JSON."""
    answer = c_void_p()
    check_code(function(*arguments, byref(answer)), what)
    try:
        return json.loads(string_at(answer))
    finally:
        lib.LocalFree(answer)


def from_json(kind: type[_T], given: dict[str, Any], **converted: Any) -> _T:
    """Creates an object of a dataclass, without the fields that a later release has added."""
    dataclass: Any = kind
    names = {field.name for field in fields(dataclass)}
    arguments = {name: value for name, value in given.items() if name in names}
    return kind(**{**arguments, **converted})


def parse_time(text: Optional[str]) -> Optional[datetime]:
    if not text:
        return None
    seconds, _, fraction = text.rstrip("Z").partition(".")
    microsecond = int(fraction[:6].ljust(6, "0"))
    return datetime.fromisoformat(seconds).replace(microsecond=microsecond, tzinfo=timezone.utc)


def _nanoseconds(limit: Optional[datetime]) -> int:
    """Returns a limit for the filter, where 0 means none."""
    if not limit:
        return 0
    nanoseconds = round(limit.timestamp() * 1e6) * 1000
    return min(max(nanoseconds, 1), _LATEST_NS)


def _period(given: dict[str, Any]) -> dict[str, Any]:
    return {"began": parse_time(given["began"]), "ended": parse_time(given["ended"])}


def _steps(given: dict[str, Any]) -> tuple[Step, ...]:
    return tuple(from_json(Step, step) for step in given["steps"])


def _incident(given: dict[str, Any]) -> Incident:
    return from_json(Incident, given, **_period(given), steps=_steps(given),
                     from_node=given["from"], to_node=given["to"])


def _outage(given: dict[str, Any]) -> Outage:
    affected = tuple(given["affected"]) if "affected" in given else None
    return from_json(Outage, given, **_period(given), steps=_steps(given), affected=affected)


def _obstacles(given: list[dict[str, Any]]) -> tuple[Obstacle, ...]:
    return tuple(from_json(Obstacle, each, time=parse_time(each.get("time"))) for each in given)


def _group_forecast(given: dict[str, Any]) -> GroupForecast:
    return from_json(GroupForecast, given, would_stop=tuple(given["would_stop"]),
                     reasons=_obstacles(given["reasons"]))


def _ask_history(cluster: int, flags: int, name: Optional[str], since: Optional[datetime],
                 until: Optional[datetime]) -> Any:
    check_string(name or "")
    wanted = _api.IncidentFilter(size=sizeof(_api.IncidentFilter), flags=flags, name=name,
                                 since=_nanoseconds(since), until=_nanoseconds(until))
    return ask_for_json("cannot read the history", lib.ClusportGetIncidents, cluster, byref(wanted))


def read_incidents(cluster: int, name: Optional[str], since: Optional[datetime],
                   until: Optional[datetime]) -> list[Incident]:
    answer = _ask_history(cluster, _api.INCIDENTS_STEPS, name, since, until)
    return [_incident(each) for each in answer["incidents"]]


def read_outages(cluster: int, name: Optional[str], since: Optional[datetime],
                 until: Optional[datetime]) -> list[Outage]:
    answer = _ask_history(cluster, _api.INCIDENTS_STEPS | _api.INCIDENTS_NODES, name, since, until)
    return [_outage(each) for each in answer["incidents"]]


def read_gaps(cluster: int, since: Optional[datetime], until: Optional[datetime]) -> list[Gap]:
    """Every answer has the gaps. That with the outages is the shorter one."""
    answer = _ask_history(cluster, _api.INCIDENTS_NODES, None, since, until)
    return [from_json(Gap, each, **_period(each)) for each in answer["gaps"]]


def read_forecast(cluster: int, timeout: float) -> Forecast:
    milliseconds = int(min(max(timeout * 1000, 0), _api.INFINITE))
    answer = ask_for_json("cannot get the failover forecast", lib.ClusportGetForecast, cluster,
                          milliseconds)
    groups = tuple(map(_group_forecast, answer["groups"]))
    health = tuple(from_json(GroupHealth, each) for each in answer.get("health", ()))
    return from_json(Forecast, answer, groups=groups, health=health,
                     warnings=_obstacles(answer["warnings"]))
