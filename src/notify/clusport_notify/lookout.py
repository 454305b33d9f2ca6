# SPDX-License-Identifier: MIT
"""Decides what a node says for itself while it cannot see the cluster, and remembers the orderly stops that it saw. It does no I/O,
and its times are monotonic."""

import math
from typing import Dict, List, NamedTuple, Optional, Set

from .flapping import Message, Series, limit_flapping
from .pacemaker import View
from .problems import Json, describe_trouble, is_shutting_down, is_up
from .text import duration, plain

GRACE_S = 20  # an election, or a fencing on two nodes, is usually over by then
STEADY_S = 4  # a change counts when it has lasted this long
STOPPED_S = 8  # a Pacemaker that has not answered for this long is not merely slow
STOP_S = 60  # an orderly stop explains what happens within this time
CRASHED_S = 45  # after a crash the other nodes get this time to join, from Pacemaker's start
LISTED = 20


class Sight(NamedTuple):
    began: float  # when the questions began, and when they were answered
    now: float
    status: Optional[Json]  # None if the service does not answer
    view: Optional[View] = None  # only needed without a current status
    is_orderly: Optional[bool] = None  # whether this node's daemons were stopped on purpose, or have failed; None if unknown
    has_recorded_stop: bool = False  # a node was shut down recently, perhaps too quickly for the status to show it

    def is_clear(self) -> bool:
        return self.status is not None and not self.status["stale"] and self.status["quorate"] is not False


class Blindness:
    """A time without a current status."""

    def __init__(self, began: float, is_start: bool) -> None:
        self.began = began
        self.is_start = is_start  # the cluster is starting, so missing nodes are expected
        self.is_excused = is_start
        self.view_seen_at = began
        self.follows_crash = False  # the node has not seen the cluster since it crashed
        self.running_since: Optional[float] = None  # when Pacemaker first answered
        self.losses_since: Optional[float] = None
        self.worse_since: Optional[float] = None
        self.clear_since: Optional[float] = None
        self.told: Optional[Set[str]] = None


class Lookout:
    def __init__(self, host: str, has_booted: bool) -> None:
        self.host, self.cluster, self.has_pacemaker = plain(host), "", False
        self.is_starting = has_booted  # until the first current status after a boot or an orderly stop
        self.started_at = self.stop_seen_at = -math.inf
        self.up: Set[str] = set()
        self.up_at: Dict[str, float] = {}  # when each node was last seen up; empty before the first current status
        self.stopped: Set[str] = set()
        self.awaited: Set[str] = set()
        self.blindness: Optional[Blindness] = None
        self.series: Dict[str, Series] = {}

    def follow_nodes(self, sight: Sight, nodes: List[Json]) -> None:
        up = {node["name"] for node in nodes if is_up(node)}
        down = {node["name"] for node in nodes} - up
        if self.is_starting:
            self.is_starting, self.started_at, self.awaited = False, sight.now, down
        self.stopped = (self.stopped | (self.up if sight.now - self.stop_seen_at < STOP_S else set())) & down
        self.awaited, self.up = self.awaited & down, up
        self.up_at.update(dict.fromkeys(up, sight.now))

    def has_recent_stop(self, open_outages: List[Json], now: float) -> bool:
        recent = [each for each in open_outages if now - self.up_at.get(each["node"], now - each["duration_ms"] / 1000) < STOP_S]
        return bool(recent) and all(each["planned"] for each in recent)

    def subject(self, text: str) -> str:
        return f"Cluster {self.cluster}: {text}" if self.cluster else f"Cluster of {self.host}: {text}"

    def describe(self, sight: Sight, blindness: Blindness) -> List[str]:
        journals = (sight.status or {}).get("journals") or {}
        lack = ("its cluster service does not answer" if not sight.status else
                "ClusPort has no leader there" if journals.get("lacks_only_leader") else "it has no quorum")
        view = sight.view or View(troubles=["Pacemaker does not answer there"] * self.has_pacemaker)
        facts = view.losses + view.troubles
        lines = [self.subject(f"{self.host} cannot see the cluster: {'; '.join(facts[:3]) or lack}"),
                 f"For {duration(int(sight.now - blindness.began) * 1000)}, {lack}. {self.host} speaks only for itself."]
        lines += [f"{self.host} has booted after a crash, a loss of power or a fencing."] * blindness.follows_crash
        if sight.view and not facts:
            lines.append("Resources may be down: its Pacemaker may not have noticed a loss yet.")
        elif sight.view:
            shown = facts + view.notes
            lines.append("Its Pacemaker shows: " + "; ".join(shown[:LISTED]) + (f"; and {len(shown) - LISTED} more" * (len(shown) > LISTED)))
        lines += [plain(journals["away"])] if journals.get("away") else []
        return lines + [f"Details, on {self.host}: clusport status" + "; crm_mon -1" * self.has_pacemaker]

    def is_due(self, sight: Sight, b: Blindness, quiet_s: int) -> bool:
        if sight.now - b.began < GRACE_S:  # a peer's stop does not explain why this node's service is gone
            b.is_excused |= bool(sight.is_orderly or (sight.status and b.began - self.stop_seen_at < STOP_S))
        b.view_seen_at = sight.now if sight.view else b.view_seen_at
        b.is_start |= b.is_excused and sight.now - b.view_seen_at > STOPPED_S
        has_losses = sight.is_orderly is False or bool(sight.view and sight.view.losses and not b.is_start)
        b.losses_since = None if not has_losses else sight.began if b.losses_since is None else b.losses_since
        self.is_starting = b.is_excused and not has_losses
        b.follows_crash |= not self.up_at and bool(((sight.status or {}).get("journals") or {}).get("follows_crash"))
        if sight.view and b.running_since is None:
            b.running_since = sight.began
        if b.follows_crash and b.running_since is not None and sight.now - b.running_since >= CRASHED_S:
            return True
        return (sight.now - b.began >= (max(quiet_s, GRACE_S) if b.is_excused else GRACE_S) or
                (b.losses_since is not None and sight.now - b.losses_since >= GRACE_S))

    def decide_blind(self, sight: Sight, quiet_s: int) -> Optional[Message]:
        b = self.blindness = self.blindness or Blindness(sight.began, self.is_starting)
        b.clear_since = None
        facts = set(sight.view.losses + sight.view.troubles if sight.view else [])
        if b.told is None:
            if not self.is_due(sight, b, quiet_s):
                return None
        else:
            b.worse_since = None if facts <= b.told else sight.now if b.worse_since is None else b.worse_since
            if b.worse_since is None or sight.now - b.worse_since < STEADY_S:
                return None
        b.told, b.worse_since = facts | (b.told or set()), None
        return Message("sight", self.describe(sight, b), True, sorted(facts), True)

    def decide_clear(self, sight: Sight, status: Json) -> Optional[Message]:
        self.follow_nodes(sight, status["nodes"])
        b = self.blindness
        if not b:
            return None
        b.clear_since = sight.now if b.clear_since is None else b.clear_since
        if sight.now - b.clear_since < STEADY_S:
            return None
        self.blindness = None
        subject = self.subject(f"{self.host} sees the cluster again after {duration(int(b.clear_since - b.began) * 1000)}")
        return None if b.told is None else Message("sight", [subject, *describe_trouble(status), "Details: clusport history"], False)

    def decide(self, sight: Sight, quiet_s: int) -> List[Message]:
        if sight.status:
            self.cluster = plain(sight.status["cluster"])
        self.has_pacemaker |= sight.view is not None or "forecast" in (sight.status or {})
        if sight.is_orderly or sight.has_recorded_stop or (sight.status and any(map(is_shutting_down, sight.status["nodes"]))):
            self.stop_seen_at = sight.now
        message = self.decide_clear(sight, sight.status) if sight.status and sight.is_clear() else self.decide_blind(sight, quiet_s)
        self.series, messages = limit_flapping(self.series, [message] if message else [], sight.now, quiet_s)
        return messages
