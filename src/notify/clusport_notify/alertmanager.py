# SPDX-License-Identifier: MIT
"""Keeps Prometheus's Alertmanager up to date with the problems.

Alertmanager knows an alert by its labels, so these never change. It resolves an alert at its end, so that is distant until the
problem is over. It forgets all alerts when it restarts, so they are repeated, and stored here until it has their ends."""

import json
import os
import time
import zlib
from typing import Dict, List, Optional

from . import node_state
from .courier import Attempt
from .item import Json
from .library import CallFailed, Library
from .log import complain_once
from .outbox import Result

Alerts = Dict[str, Json]  # by severity and key; only those that are over have "endsAt"

NAME = "alerts"
DISTANT_S = 365 * 86400
REPEAT_S, RETRY_S = 60, 4


def timestamp(ahead_s: int = 0) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + ahead_s))


def follow_problems(old: Alerts, problems: List[Json], labels: Json, is_complete: bool) -> Alerts:
    """A problem keeps its alert until it is over. A warning that becomes critical gets a second one, because only labels route."""
    alerts = {name: {"endsAt": max(timestamp(), each["startsAt"]), **each} if is_complete else each for name, each in old.items()}
    for problem in problems:
        key = problem["key"]
        firing = {each for each in ("warning", "critical") if f"{each} {key}" in old and "endsAt" not in old[f"{each} {key}"]}
        words = {"summary": problem["summary"], "current_severity": problem["severity"],
                 "description": "\n".join(filter(None, [problem.get("why"), problem.get("advice")]))}
        for severity in firing | {"critical"} if problem["severity"] == "critical" else firing or {"warning"}:
            new = {"labels": {"alertname": "ClusPort", **labels, "problem": key, "severity": severity}, "startsAt": timestamp()}
            alerts[f"{severity} {key}"] = {**(old[f"{severity} {key}"] if severity in firing else new), "annotations": words}
    return alerts


def outline(alerts: Alerts) -> Json:
    """Leaves out the words, because their changes are not worth a write."""
    return {name: each.get("endsAt") for name, each in alerts.items()}


def encode(alerts: List[Json]) -> bytes:
    """If our clock is ahead, Alertmanager prefers the distant end to the real one. An alert without a duration erases the former."""
    return json.dumps([{**each, "endsAt": end} for each in alerts
                       for end in ([each["startsAt"], each["endsAt"]] if "endsAt" in each else [timestamp(DISTANT_S)])]).encode()


class Feed:
    def __init__(self, library: Library) -> None:
        self.library, self.cluster, self.is_sender = library, "", False
        self.own: Alerts = node_state.load(NAME)
        self.shared: Alerts = {}
        self.serial = 0  # it counts the changes of `shared`, so that neither a restore nor a failed write undoes any
        self.accepted: Dict[str, List[Json]] = {}  # these three are by recipient
        self.due_at: Dict[str, float] = {}
        self.failing_since: Dict[str, float] = {}

    def without_delivered_ends(self, alerts: Alerts) -> Alerts:
        return {name: each for name, each in alerts.items()
                if not ("endsAt" in each and self.accepted and all(each in accepted for accepted in self.accepted.values()))}

    def update_shared(self, problems: List[Json], is_complete: bool) -> None:
        try:
            serial, stored = json.loads(zlib.decompress(self.library.read(NAME)).decode())
        except CallFailed:
            serial, stored = None, {}
        except (zlib.error, ValueError, TypeError):
            serial, stored = 0, {}
        if serial and serial > self.serial:
            self.serial, self.shared = serial, stored
        self.shared = follow_problems(self.without_delivered_ends(self.shared), problems, {"cluster": self.cluster}, is_complete)
        if serial is not None and outline(self.shared) != outline(stored):
            try:
                self.library.write(NAME, zlib.compress(json.dumps([self.serial + 1, self.shared]).encode()))
                self.serial += 1
            except CallFailed as error:
                complain_once(NAME, f"cannot record the alerts in the cluster, so another node cannot resolve them: {error}")

    def update(self, status: Optional[Json], shared: Optional[List[Json]], own: List[Json], is_clear: bool, is_silenced: bool) -> None:
        """`shared` is None unless this node sends for the cluster. During a silence the alerts stay as they are."""
        self.cluster, self.is_sender = status["cluster"] if status else self.cluster, shared is not None
        if shared is not None:
            self.update_shared([] if is_silenced else shared, not is_silenced)
        old, labels = self.own, {"cluster": self.cluster, "node": os.uname().nodename}
        self.own = follow_problems(self.without_delivered_ends(old), [] if is_silenced else own, labels, is_clear and not is_silenced)
        if outline(self.own) != outline(old):
            node_state.save(NAME, self.own)

    def due(self, recipients: List[str]) -> List[Attempt]:
        """The sender posts even an empty list, because its heartbeat says that alerts would arrive."""
        alerts = [*self.own.values(), *(self.shared.values() if self.is_sender else [])]
        self.accepted = {recipient: [each for each in self.accepted.get(recipient, []) if each in alerts] for recipient in recipients}
        return [Attempt("alertmanager", recipient, alerts=[each for each in alerts if "endsAt" not in each or each not in accepted])
                for recipient, accepted in self.accepted.items() if (alerts or self.is_sender) and
                (time.monotonic() >= self.due_at.get(recipient, 0) or
                 (recipient not in self.failing_since and any(each not in accepted for each in alerts)))]

    def note_result(self, attempt: Attempt, result: Result) -> None:
        self.due_at[attempt.recipient] = time.monotonic() + (RETRY_S if result.error else REPEAT_S)
        if result.error:
            self.failing_since.setdefault(attempt.recipient, time.monotonic())
        else:
            self.failing_since.pop(attempt.recipient, None)
            self.accepted[attempt.recipient] = attempt.alerts + [each for each in self.accepted.get(attempt.recipient, []) if "endsAt" in each]

    def failing_s(self) -> float:
        """Returns for how long no Alertmanager has accepted the alerts."""
        clock = time.monotonic()
        return min((clock - self.failing_since.get(each, clock) for each in self.accepted), default=0)
