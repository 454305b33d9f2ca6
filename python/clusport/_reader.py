# SPDX-License-Identifier: MIT
"""A watch of which one copy in the cluster acts. The library decides whose turn it is."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from time import monotonic
from typing import Any, Optional, Union

from . import _cluster  # for annotations only, which typing.get_type_hints() evaluates
from ._api import lib
from ._errors import Timeout, to_milliseconds
from ._events import Event
from ._position import Position
from ._values import check_string
from ._watch import Watch


class ReaderWatch(Watch):
    """An acknowledgement covers all that the port has delivered. So this watch fetches only what
    it returns next, and acknowledges only when it has returned everything."""

    def __init__(self, cluster: _cluster.Cluster, filter: str, selection: Any,
                 since: Union[Position, int, None], initial: bool, timeout: Optional[float],
                 name: str, limit: float) -> None:
        check_string(name)
        limit_ms = to_milliseconds(f"cannot watch '{filter}'", "limit", limit)
        self._options = {"reader": name.encode(), "limit": limit_ms}
        self._has_snapshots = initial
        # Only "port.current" shows that a turn has begun with an empty snapshot.
        self._hides_current = initial and not {"port.*", "port.current"} & {*filter.split(",")}
        self._turn = 0  # of the last fetched event
        self._owes_batch = False  # a turn has begun, and the program has got nothing of it
        self._is_within_snapshot = False
        super().__init__(cluster, filter, selection, since, initial, timeout)
        self._awaits_snapshot = self._starts_over_at_loss = False

    def _describe_port(self, filter: str) -> tuple[str, dict[str, Any]]:
        return filter + ",port.current" * self._hides_current, self._options

    def _read_position(self) -> Optional[Position]:
        self._port_position = None  # a standby has none
        return super()._read_position()

    def save(self) -> None:
        if not self._fetched and not self._closed:
            self._unsaved = None
            lib.ClusportAcknowledge(self._port)  # after a failure the library tries again

    def _save_handled(self) -> None:
        if self._unsaved is not None:  # the library itself stores a position that only skips
            self.save()

    def _take_quickly(self) -> None:
        return None

    def _add_fetched(self, events: list[Event], is_urgent: bool) -> None:
        last = events[-1]
        if last.turn not in (0, self._turn):
            # The new turn repeats the fetched events, or has a snapshot in their place.
            self._fetched = deque([event for event in self._fetched if not event.turn][:1])
            self._turn, self._owes_batch = last.turn, self._has_snapshots
            self._has_notice = last.kind.startswith("port.")
        if last.turn:
            self._is_within_snapshot = last.initial
        if last.kind == "port.current" and self._hides_current:
            self._unsaved, events = last, []
        super()._add_fetched(events, is_urgent)

    def _fetch_first(self, is_for_batch: bool) -> bool:
        while self._fetch() if is_for_batch else self._fetch(count=1):
            if self._fetched or (is_for_batch and self._owes_batch):
                return True
            self.save()
        return False

    def _take(self, count: int) -> list[Event]:
        events = super()._take(count)
        self._may_wait_first = False
        self._owes_batch = self._owes_batch and not any(event.turn for event in events)
        return events

    def _lacks_rest_of_snapshot(self) -> bool:
        return self._is_within_snapshot and bool(self._fetched) and not self._read_position()

    def _waits_for_burst(self) -> Iterator[float]:
        """The rest of a snapshot can be held up, or be replaced by that of a later turn."""
        yield from super()._waits_for_burst()
        end = None if self._timeout is None else monotonic() + self._timeout
        while not self._closed and self._lacks_rest_of_snapshot():
            self._check_process()
            if self._fetch():
                continue
            if end is not None and monotonic() >= end:
                return
            yield 1 if end is None else min(max(end - monotonic(), 0), 1)

    def _take_batch(self) -> Optional[list[Event]]:
        if self._owes_batch and not self._fetched and not self._closed:
            self._owes_batch = False
            return []
        if self._fetched and not self._lacks_rest_of_snapshot():
            return self._take(len(self._fetched)) or None
        self._check_end_of_loop()
        return None

    def _check_end_of_loop(self) -> None:
        if self._has_snapshots and not self._closed and not self._read_position():
            raise Timeout("cannot read the initial state", 0,
                          "another copy has the turn, or this node has only the last known states")
        self.save()
