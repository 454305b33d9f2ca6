# SPDX-License-Identifier: MIT
"""Speaks for the whole cluster while this node has a majority and holds the channel's reader, and keeps what was told in the
registry. The readers are those of release 1.0, so that only one notifier of either release sends."""

import contextlib
import time
import uuid
from typing import FrozenSet, List, Optional

from . import commands, history
from .cursor import Cursor
from .decide import Told, decide
from .flapping import Message
from .library import CallFailed, Library
from .log import complain_once
from .outbox import Letter, Outbox
from .problems import Check, Json
from .stored import Stored, decode, encode

UNCLAIMED_S = 15  # if no node can claim the reader for this long, each sends
PAUSE_S = 4  # the other nodes get this time to take over


def make_letters(messages: List[Message], is_shared: bool, now: float) -> List[Letter]:
    return [Letter(uuid.uuid4().hex[:12], message, now, is_shared) for message in messages]


class Sender:
    def __init__(self, clusport: str, channel: str, outbox: Outbox, hook_position: Optional[int]) -> None:
        """With `hook_position` this process is the hook of a watch that holds the reader."""
        self.clusport, self.channel, self.outbox, self.hook_position = clusport, channel, outbox, hook_position
        self.library = Library(clusport)
        self.readers = [f"clusport-notify-{channel}-{when}" for when in ("now", "late")]
        self.held_since: Optional[float] = None
        self.failing_since: Optional[float] = None
        self.paused_until = 0.0
        self.told, self.checked_at, self.position = Told(), time.time(), 0
        self.saved_position = 0
        self.written: Optional[Stored] = None
        self.own_data: List[bytes] = []  # what the registry holds, unless another node or a restore has changed it

    def read_history(self) -> Optional[Json]:
        try:
            if not self.told.cursor.newest:
                self.told = self.told._replace(cursor=history.complete_cursor(self.library, self.told.cursor, self.checked_at))
            records = history.read_history(self.library, self.told)
        except CallFailed as error:
            complain_once("history", f"cannot read the history: {error}")
            return None
        complain_once("history", "")
        return records

    # ---- taking over ----

    def resign(self) -> None:
        self.held_since, self.failing_since, self.own_data, self.written = None, None, [], None
        self.outbox.replace_shared([])

    def hand_over(self) -> None:
        if self.written and self.written.letters == self.outbox.shared():
            with contextlib.suppress(CallFailed):
                for reader in reversed(self.readers):
                    self.library.release(reader)
            self.paused_until = time.monotonic() + PAUSE_S
            self.resign()

    def start_from_position(self, position: int, check: Check) -> FrozenSet[int]:
        """Continues after the last event that a notifier of release 1.0 has handled, or else at the present. Returns
        the incidents of which only the end is left to report."""
        last, outage = history.read_last_id(self.library, "incidents"), history.read_last_id(self.library, "outages")
        unfinished = history.read_open(self.library, "incidents")
        events = commands.read_incident_events(self.clusport, position) if position else None
        begun = [event["new"]["id"] for event in events or [] if event["kind"] == "incident.began" and event["new"]["count"] == 1]
        unfinished += [event["new"] for event in events or [] if event["kind"] == "incident.ended"]
        last = min(begun) - 1 if begun else last
        # A crash loop can continue one of the last incidents.
        followed = history.search(self.library, "incidents", newest=len(check.status["groups"]) + 1)["incidents"]
        cursor = Cursor(counts={str(each["id"]): each["count"] for each in unfinished + followed})
        self.told = Told(history.place_cursor(cursor, last, outage, history.read_gap_ends(self.library)[-1]),
                         {key: each for key, each in self.told.entries.items() if each.problem.kind != "incident"})
        self.position = position or check.status["revision"]
        return frozenset(each["id"] for each in unfinished if each["id"] <= last and events is not None)

    def load(self, position: int, check: Check) -> FrozenSet[int]:
        data = self.library.read(self.channel)
        if data not in self.own_data:
            self.own_data, self.written, self.saved_position = [data], decode(data), position
            self.told, letters, self.checked_at, self.position = self.written or Stored(Told(), [], check.now, 0)
            self.outbox.replace_shared([each._replace(created_at=min(each.created_at, check.now)) for each in letters])
        is_first = not self.written and not self.told.cursor.newest
        has_moved = position > self.position and self.hook_position is None
        return self.start_from_position(position, check) if is_first or has_moved else frozenset()

    def claim(self, check: Check) -> Optional[FrozenSet[int]]:
        """Returns None if this node does not send, and otherwise the inherited incidents."""
        clock = time.monotonic()
        inherited: FrozenSet[int] = frozenset()
        if clock < self.paused_until:
            return None
        try:
            position = self.library.claim(self.readers[0]) if self.hook_position is None else self.hook_position
            if position is None:
                self.resign()
                return None
            inherited = self.load(position, check)
            self.failing_since = None
            complain_once("claim", "")
        except CallFailed as error:
            self.failing_since = self.failing_since or clock
            if clock - self.failing_since < UNCLAIMED_S:
                return None
            complain_once("claim", f"cannot agree with the other nodes, so messages may arrive twice: {error}")
            if not self.own_data:
                with contextlib.suppress(CallFailed):
                    self.load(0, check)
        self.held_since = self.held_since or clock
        return inherited

    # ---- sending ----

    def check(self, check: Check, last_event: int) -> None:
        """`last_event` is the revision of an incident's event that was seen before the status was read."""
        inherited = self.claim(check)
        if inherited is None:
            return
        records = self.read_history()
        self.told, messages = decide(self.told, check._replace(history=records, inherited=inherited))
        self.outbox.letters += make_letters(messages, True, check.now)
        if records is not None:
            self.checked_at = check.now
            if self.told.is_settled() and last_event <= check.status["revision"]:
                self.position = max(self.position, last_event)
        self.store()

    def store(self) -> None:
        if self.held_since is None or self.failing_since:
            return
        stored, old = Stored(self.told, self.outbox.shared(), self.checked_at, self.position), self.written
        try:
            if not old or stored._replace(checked_at=old.checked_at) != old:
                data = encode(stored)
                self.own_data = self.own_data[-10:] + [data]  # a write that fails may still take effect
                self.library.write(self.channel, data)
                self.own_data, self.written = [data], stored
            # At position 0, release 1.0 would report the whole history.
            if self.position > self.saved_position and not (stored.letters and self.saved_position) and self.hook_position is None:
                for reader in self.readers:
                    if self.library.claim(reader) is not None:
                        self.library.save(reader, self.position)
                self.saved_position = self.position
            complain_once("store", "")
        except CallFailed as error:
            complain_once("store", f"cannot record the sent messages in the cluster, so another node may repeat them: {error}")
