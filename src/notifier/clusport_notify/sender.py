# SPDX-License-Identifier: MIT
"""Speaks for the whole cluster while this node has a majority and holds the channel's reader, and keeps what was told in the
registry."""

import contextlib
import time
from typing import Dict, List, Optional, Tuple

from . import history
from .cursor import Cursor, count_faults, name_record
from .decide import Entry, Told, decide
from .item import Json
from .library import CallFailed, Library
from .log import complain_once
from .lookout import STOP_S
from .outbox import Message, Outbox
from .stored import Stored, decode, encode
from .survey import Check, Survey
from .wording import Context

UNCLAIMED_S = 15  # if no node can claim the reader for this long, each sends
TAKEOVER_S = 4  # the other nodes get this time to take over


class Sender:
    def __init__(self, clusport: str, channel: str, outbox: Outbox) -> None:
        self.channel, self.outbox = channel, outbox
        self.library = Library(clusport)
        self.reader = f"clusport-notify-{channel}-now"
        self.held_since: Optional[float] = None
        self.failing_since: Optional[float] = None
        self.paused_until = 0.0
        self.told = Told()
        self.position = self.saved_position = 0
        self.records: Optional[Json] = None
        self.written: Optional[Stored] = None
        self.own_data: List[bytes] = []  # what the registry holds, unless another node or a restore has changed it

    def read_history(self) -> Optional[Json]:
        try:
            cursor = self.told.cursor if self.told.cursor.newest else Cursor(read_until=time.time())
            if cursor.read_until:
                self.told = self.told._replace(cursor=history.complete_cursor(self.library, cursor))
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
                self.library.release(self.reader)
            self.paused_until = time.monotonic() + TAKEOVER_S
            self.resign()

    def start_at_present(self, position: int, check: Check) -> None:
        last, outage = history.read_last_id(self.library, "incidents"), history.read_last_id(self.library, "outages")
        unfinished = history.read_open(self.library, "incidents")
        # A crash loop can continue one of the last incidents.
        followed = history.search(self.library, "incidents", newest=len(check.status["groups"]) + 1)["incidents"]
        faults = {name_record(each): count_faults(each) for each in unfinished + followed if each["id"] <= last}
        entries = {key: each for key, each in self.told.entries.items() if each.item.kind != "group"}
        self.told = Told(Cursor({"incidents": last, "outages": outage}, history.read_gap_ends(self.library)[-1], faults), entries)
        self.position = position or check.status["revision"]

    def load(self, position: int, check: Check) -> None:
        data = self.library.read(self.channel)
        if data not in self.own_data:
            self.own_data, self.written, self.saved_position = [data], decode(data), position
            self.told, letters, self.position = self.written or Stored()
            self.outbox.replace_shared([each._replace(created_at=min(each.created_at, check.now)) for each in letters])
        if not (self.written or self.told.cursor.newest):
            self.start_at_present(position, check)

    def can_take_over(self) -> bool:
        return self.held_since is None and time.monotonic() >= self.paused_until and self.library.claim(self.reader) is not None

    def claim(self, check: Check) -> bool:
        """Returns whether this node sends."""
        clock = time.monotonic()
        if clock < self.paused_until:
            return False
        try:
            position = self.library.claim(self.reader)
            if position is None:
                self.resign()
                return False
            self.load(position, check)
            self.failing_since = None
            complain_once("claim", "")
        except CallFailed as error:
            self.failing_since = self.failing_since or clock
            if clock - self.failing_since < UNCLAIMED_S:
                return False
            complain_once("claim", f"cannot agree with the other nodes, so messages may arrive twice: {error}")
            if not self.own_data:
                with contextlib.suppress(CallFailed):
                    self.load(0, check)
        self.held_since = self.held_since or clock
        return True

    # ---- sending ----

    def consider(self, check: Check, context: Context) -> Tuple[Told, List[Message]]:
        self.records = self.read_history()
        check = check._replace(history=self.records)
        items = Survey(check, self.told.cursor, self.told.items()).find_items()
        # A node that takes over later than this has joined a cluster that went on without it.
        is_cold_start = check.now - check.started_at < STOP_S
        told = self.told.restart_waits(check.started_at) if is_cold_start else self.told
        told = told._replace(cursor=check.advance(told.cursor))
        return decide(told, items, check.now, context)

    def is_idle(self, check: Check, context: Context) -> bool:
        """Returns whether there is nothing to send or store. That needs no claim, which would cost each node a sync."""
        with contextlib.suppress(CallFailed):
            return (self.written == Stored(self.told, [], self.position) and not self.failing_since and
                    self.library.read(self.channel) in self.own_data and self.consider(check, context) == (self.told, []))
        return False

    def check(self, check: Check, context: Context, last_event: int, adopted: Dict[str, Entry]) -> bool:
        """Returns whether this node sends, and so ends the `adopted` alarms. `last_event` is the revision of an incident's event that
        was seen before the status was read."""
        last_event = last_event if last_event <= check.status["revision"] else 0
        if adopted or (last_event > self.position and self.told.is_settled()) or not self.is_idle(check, context):
            if not self.claim(check):
                return False
            self.told = self.told.adopt(adopted)
            self.told, messages = self.consider(check, context)
            self.outbox.post(messages * (self.channel != "alertmanager"), True, check.now)
            if self.records is not None and self.told.is_settled():
                self.position = max(self.position, last_event)
            self.store()
        return True

    def store(self) -> None:
        if self.held_since is None or self.failing_since:
            return
        stored = Stored(self.told, self.outbox.shared(), self.position)
        try:
            if stored != self.written:
                data = encode(stored)
                self.own_data = self.own_data[-10:] + [data]  # a write that fails may still take effect
                self.library.write(self.channel, data)
                self.own_data, self.written = [data], stored
            if self.position > self.saved_position and not (stored.letters and self.saved_position):
                if self.library.claim(self.reader) is not None:
                    self.library.save(self.reader, self.position)
                self.saved_position = self.position
            complain_once("store", "")
        except CallFailed as error:
            complain_once("store", f"cannot record the sent messages in the cluster, so another node may repeat them: {error}")
