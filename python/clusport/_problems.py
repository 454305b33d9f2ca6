# SPDX-License-Identifier: MIT
"""The problems of a cluster. The program clusport derives them, so all readers have one list."""

# Annotations are evaluated here, as in _answers.
import json
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Optional

from ._answers import from_json, parse_time
from ._errors import Error


@dataclass(frozen=True)
class Condition:
    """One thing that is wrong now. clusport-status(1) lists the kinds."""

    __module__ = "clusport"  # pickles hold this name

    id: str
    kind: str
    subject: str
    node: Optional[str]
    since: Optional[datetime]
    severity: str
    text: str
    remedy: str


@dataclass(frozen=True)
class Affected:
    """A group, resource or interface that a problem affects."""

    __module__ = "clusport"

    type: str
    name: str
    effect: str  #: "down", "degraded", "at-risk", "failed", ...
    down: bool
    text: str


@dataclass(frozen=True)
class Problem:
    """One root cause with all its effects. clusport-status(1) describes the fields."""

    __module__ = "clusport"

    key: str
    kind: str
    name: str
    severity: str  #: "critical", "warning" or "info"
    lasting: str  #: the severity if it persists
    urgent: bool
    risk_only: bool
    stale: bool
    since: Optional[datetime]
    summary: str
    cause: str
    why: str
    advice: str
    outage: Optional[int]
    incidents: tuple[int, ...]
    affects: tuple[Affected, ...]
    conditions: tuple[Condition, ...]
    forecast: str = ""
    fencing: Optional[str] = None


def _condition(given: dict[str, Any]) -> Condition:
    return from_json(Condition, given, since=parse_time(given["since"]))


def _problem(given: dict[str, Any]) -> Problem:
    affects = tuple(from_json(Affected, each) for each in given["affects"])
    conditions = tuple(map(_condition, given.get("conditions", ())))
    return from_json(Problem, given, since=parse_time(given["since"]), affects=affects,
                     incidents=tuple(given["incidents"]), conditions=conditions)


def read_problems(options: Sequence[str]) -> tuple[Problem, ...]:
    """`options` select the cluster."""
    what = "cannot read the problems"
    try:
        result = subprocess.run(["clusport", *options, "status", "--format", "json"],
                                stdin=subprocess.DEVNULL, capture_output=True, check=False)
    except OSError as error:
        reason = f"cannot run clusport ({error.strerror}); install the package clusport-cli"
        raise Error(what, 0, reason) from None
    if not result.stdout:
        raise Error(what, 0, result.stderr.decode(errors="replace").strip())
    return tuple(map(_problem, json.loads(result.stdout)["problems"]))
