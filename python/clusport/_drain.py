# SPDX-License-Identifier: MIT
"""Waits until the groups of a drained node run elsewhere."""

from __future__ import annotations

import time
from typing import Optional

from . import _cluster  # for annotations only
from ._errors import Error, Timeout
from ._reading import Info

_ACTIVE = ("Online", "OnlinePending", "OfflinePending")
_CHECK_AGAIN = 0.2  # seconds between reads; no event says that the cluster has settled


def _listed(names: list[str]) -> str:
    return ", ".join(repr(name) for name in names)


class Drain:
    """Create it before the request, so that it knows what ran on the node."""

    def __init__(self, cluster: _cluster.Cluster, node: str) -> None:
        self._cluster, self._node = cluster, node
        running = [r for r in self._hosted(cluster.status()) if r.state in _ACTIVE]
        self._resource_ids = {r.id for r in running}
        self._groups = {r.group for r in running}

    def _hosted(self, status: _cluster.Status) -> list[Info]:
        """A fence device runs on no node: a node only monitors it."""
        return [r for r in status.resources
                if r.owner == self._node and not r.type.startswith("stonith:")]

    def _error(self, reason: str) -> Error:
        return Error(f"node '{self._node}' is not drained", 0, reason)

    def _is_bound_to_node(self, group: str) -> bool:
        """Such a group stops on purpose until its node is resumed."""
        properties = self._cluster.groups[group].properties
        return any(name.lower() == "singlenode" and str(value).lower() in ("1", "true", "yes")
                   for name, value in properties.items())

    def _check_arrivals(self, status: _cluster.Status) -> str:
        """Works like _check(), for the groups that have left. A group is Offline between two
        operations of a move, so it counts as lost only when the cluster has settled."""
        groups = [g for g in status.groups if g.name in self._groups]
        if pending := [g.name for g in groups if g.state == "Pending"]:
            return f"{_listed(pending)} is not yet running elsewhere"
        forecast = self._cluster.check(0)
        down = {each.id for each in forecast.health if each.health == "down"}
        missing = [g.name for g in groups if g.state in ("Offline", "Failed") or g.id in down]
        missing = [name for name in missing if not self._is_bound_to_node(name)]
        if not missing:
            return ""
        has_settled = forecast.single_machine or (forecast.state == "current" and
                                                  not forecast.detail)
        if has_settled and self._cluster.status().revision == status.revision:
            raise self._error(f"{_listed(missing)} has left it and runs nowhere")
        return f"{_listed(missing)} is not yet running elsewhere"

    def _check(self) -> str:
        """Returns what the drain still waits for, or "". Raises Error if it has failed."""
        status = self._cluster.status()
        if status.stale_reason not in ("", "checking"):
            return f"only the last states are known ({status.stale_reason})"
        state = next((node.state for node in status.nodes if node.name == self._node), "Down")
        if state == "Down":
            raise self._error("it went down, so its resources may not have stopped cleanly")
        hosted = self._hosted(status)
        failed = [r.name for r in hosted if r.state == "Failed" and r.id in self._resource_ids]
        if running := [r.name for r in hosted if r.state in _ACTIVE]:
            awaited = f"{_listed(running)} is still running there"
        elif failed:
            raise self._error(f"{_listed(failed)} has failed and may still run there")
        else:
            awaited = self._check_arrivals(status)
        if awaited and state == "Up":
            raise self._error("a later request has resumed it")
        return awaited

    def wait(self, timeout: Optional[float]) -> None:
        end = time.monotonic() + (float("inf") if timeout is None else timeout)
        with self._cluster.watch("node.state,group.state,resource.state") as events:
            while awaited := self._check():
                left = end - time.monotonic()
                if left <= 0:
                    raise Timeout(f"node '{self._node}' is not drained in time", 0, awaited)
                event = events.next(min(left, _CHECK_AGAIN))
                while event:  # one read serves all events that have come
                    event = events.next(0)
