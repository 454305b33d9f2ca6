# SPDX-License-Identifier: MIT
"""The loop: it checks the cluster, lets the lookout and the sender decide, and delivers their messages."""

import contextlib
import os
import threading
import time
import traceback
from typing import Optional

from . import commands, history, machine
from .courier import Attempt, Courier
from .flapping import Message
from .library import CallFailed
from .log import complain, complain_once
from .lookout import Lookout, Sight
from .outbox import Outbox
from .problems import Check, is_up
from .sender import Sender, make_letters
from .settings import BadSettings, Settings, read_settings, select_proxies

IDLE_S = 3  # time between two checks without events
BUSY_S = 0.5  # the same while a message may become due
AFTER_EVENT_S = 5  # states that have no event, such as a free reader, often follow one
SHORTEST_PAUSE_S = 0.1
HEARTBEAT_S = 60
HOOK_S = 30
SMALLEST_STEP_S = 1


class Notifier:
    def __init__(self, program: str, clusport: str, channel: str, path: str, settings: Settings,
                 hook_position: Optional[int] = None) -> None:
        self.clusport, self.channel, self.path, self.settings = clusport, channel, path, settings
        self.wake = threading.Event()
        self.must_stop = False
        self.outbox = Outbox()
        self.events, self.courier = commands.Events(clusport, self.wake), Courier(program, self.wake)
        self.lookout = Lookout(os.uname().nodename, machine.seconds_since_boot() < settings.quiet_s)
        self.sender = Sender(clusport, channel, self.outbox, hook_position)
        self.is_clear = False
        self.failed_at: Optional[float] = None
        self.check_began = self.check_ended = self.heartbeat_at = 0.0
        self.clock_offset = time.time() - time.monotonic()

    def now(self) -> float:
        """Returns the time of day, which jumps only in follow_clock()."""
        return time.monotonic() + self.clock_offset

    def follow_clock(self) -> None:
        """Moves all remembered times with a clock that was set, so that no wait gets longer or shorter."""
        step_s = time.time() - self.now()
        if abs(step_s) >= SMALLEST_STEP_S:
            self.clock_offset += step_s
            self.sender.told = self.sender.told.shift(step_s)
            self.outbox.shift(step_s)

    def reread_settings(self) -> None:
        try:
            self.settings = read_settings(self.path, self.channel)
            complain_once("settings", "; ".join(self.settings.warnings))
        except BadSettings as error:
            complain_once("settings", f"{error}; the previous settings stay")

    def look(self) -> Sight:
        began, status = time.monotonic(), commands.read_status(self.clusport)
        sight = Sight(began, time.monotonic(), status)
        if status and sight.is_clear() and not any(node["name"] in self.lookout.up and not is_up(node) for node in status["nodes"]):
            return sight
        view = None if sight.is_clear() else commands.read_view()
        is_orderly = machine.has_stopped_orderly(status is not None, self.lookout.has_pacemaker)
        outages = []
        if status and not self.lookout.blindness:
            with contextlib.suppress(CallFailed):
                outages = history.read_open(self.sender.library, "outages")
        return Sight(began, time.monotonic(), status, view, is_orderly, self.lookout.has_recent_stop(outages, began))

    def check(self) -> None:
        self.check_began, last_event = time.monotonic(), self.events.last_incident
        self.reread_settings()
        sight, lookout, settings = self.look(), self.lookout, self.settings
        self.is_clear = sight.is_clear()
        self.outbox.letters += make_letters(lookout.decide(sight, settings.quiet_s), False, self.now())
        if sight.status and self.is_clear:
            check = Check(self.now(), sight.status, None, settings.quiet_s, settings.reports_risks, frozenset(lookout.stopped),
                          frozenset(lookout.awaited), sight.now - lookout.started_at)
            try:
                self.sender.check(check, last_event)
                self.failed_at = None if time.monotonic() - (self.failed_at or 0) > settings.quiet_s else self.failed_at
            except Exception:  # a restart would fail in the same way, and silently
                self.report_own_failure()
        else:
            self.sender.failing_since = None  # no claim can succeed now
        self.check_ended = time.monotonic()

    def report_own_failure(self) -> None:
        complain_once("failure", traceback.format_exc())
        if self.failed_at is None:
            subject = self.lookout.subject(f"clusport-notify fails on {self.lookout.host}, so messages may be missing")
            self.outbox.letters += make_letters([Message("failure", [subject, "Its log has the details."], True)], False, self.now())
        self.failed_at = time.monotonic()

    def next_check(self) -> float:
        """Returns its monotonic time. A large cluster leaves at least half of the time between two checks."""
        shortest_s = min(max(self.check_ended - self.check_began, SHORTEST_PAUSE_S), 1)
        if self.events.last_at >= self.check_began:
            return self.check_ended + shortest_s
        blindness = self.lookout.blindness
        is_busy = (self.check_ended - self.events.last_at < AFTER_EVENT_S or
                   (self.sender.held_since is not None and self.is_clear and not self.sender.told.is_settled()))
        return self.check_ended + (1 if blindness else max(BUSY_S, shortest_s) if is_busy else IDLE_S)

    def collect_results(self) -> None:
        results = self.courier.collect()
        for letter_id, attempt, result in results:
            complain_once(attempt.recipient, result.error)
            if letter_id:
                self.outbox.note_result(letter_id, attempt.recipient, result, time.monotonic())
        for letter in self.outbox.prune(self.settings.recipients, self.now()):
            complain(f"gave up on a message: {letter.message.lines[0]}")
        if results and self.is_clear:
            self.sender.store()

    def start_attempts(self) -> None:
        recipients, now, clock = self.settings.recipients, self.now(), time.monotonic()
        proxies = {**select_proxies(dict(os.environ)), **self.settings.proxies}
        held_since = self.sender.held_since if self.is_clear and self.sender.hook_position is None else None
        if held_since is not None and not self.courier.running and self.outbox.should_hand_over(clock - held_since, now, clock):
            self.sender.hand_over()
        for recipient in recipients:
            letter = None if recipient in self.courier.running else self.outbox.next_for(recipient, clock)
            if letter:
                self.courier.start(letter.id, Attempt(self.channel, recipient, recipients, self.outbox.lines_of(letter, recipient, now),
                                                      letter.message.is_alarm), proxies)
        url = self.settings.heartbeat
        if (url and held_since is not None and self.sender.held_since and clock >= self.heartbeat_at and url not in self.courier.running and
                self.failed_at is None and self.outbox.can_deliver(recipients, now)):
            self.heartbeat_at = clock + HEARTBEAT_S
            self.courier.start("", Attempt("heartbeat", url), proxies)

    def step(self) -> None:
        self.wake.clear()
        self.follow_clock()
        if time.monotonic() >= self.next_check():
            self.check()
        self.collect_results()
        self.start_attempts()
        self.wake.wait(min(max(self.next_check() - time.monotonic(), 0), BUSY_S))

    def finish(self) -> None:
        """Lets the current attempts finish, because their messages would otherwise arrive twice."""
        self.events.stop()
        self.courier.wait()
        self.collect_results()

    def run(self) -> None:
        while not self.must_stop:
            if self.is_clear:
                self.events.keep_running()
            self.step()
        self.finish()

    def run_as_hook(self) -> bool:
        """Sends what is due, and returns whether nothing is left."""
        def is_done() -> bool:
            return self.sender.held_since is not None and self.sender.told.is_settled() and not self.outbox.letters
        end = time.monotonic() + HOOK_S
        while not (is_done() or self.must_stop) and time.monotonic() < end:
            self.step()
        self.finish()
        return is_done()
