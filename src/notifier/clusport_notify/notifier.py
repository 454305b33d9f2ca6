# SPDX-License-Identifier: MIT
"""The loop: it checks the cluster, lets the lookout and the sender decide, and delivers their messages."""

import contextlib
import os
import threading
import time
import traceback
from typing import List, Optional, Tuple

from . import alertmanager, commands, machine, node_state, silence, stored
from .alarms import find_alarms
from .attempt import Attempt
from .courier import Courier
from .item import STEADY_S, Json, is_up
from .library import CallFailed
from .log import complain, complain_once
from .lookout import Lookout, Sight
from .outbox import HANDOVER_S, Outbox
from .sender import Sender
from .settings import BadSettings, Settings, read_settings, select_proxies
from .survey import Check, find_fenced

PULSE_S = 3  # time between two questions whether the service answers
BUSY_S = 1
SHORTEST_PAUSE_S = 0.2
HEARTBEAT_S = 60
CONDITIONS_S = 60  # the sender checks at least so often, because conditions have no event
SMALLEST_STEP_S = 1


class Notifier:
    def __init__(self, program: str, clusport: str, channel: str, path: str, settings: Settings) -> None:
        self.clusport, self.channel, self.path, self.settings = clusport, channel, path, settings
        self.proxies = select_proxies(dict(os.environ))
        self.wake = threading.Event()
        self.must_stop = False
        self.settings_stamp = 0.0
        self.outbox = Outbox()
        self.events, self.courier = commands.Events(clusport, self.wake), Courier(program, self.wake)
        has_booted = machine.seconds_since_boot() < settings.quiet_s
        self.lookout = Lookout(os.uname().nodename, has_booted)
        self.own_node = str(node_state.load("node").get("name", self.lookout.host))
        self.sender = Sender(clusport, channel, self.outbox)
        self.feed = alertmanager.Feed(self.sender.library, has_booted) if channel == "alertmanager" else None
        self.kept = stored.from_json(node_state.load(f"lookout-{channel}").get("state")) or stored.Stored()
        self.lookout.told, self.outbox.letters = self.kept.told, list(self.kept.letters)
        self.is_clear = self.is_silenced = False
        self.conditions: List[Tuple[str, str]] = []  # the service's, at the last pulse
        self.failed_at: Optional[float] = None
        self.check_began = self.check_ended = self.check_at = self.pulse_at = self.heartbeat_at = 0.0
        self.clock_offset = time.time() - time.monotonic()

    def now(self) -> float:
        """Returns the time of day, which jumps only in follow_clock()."""
        return time.monotonic() + self.clock_offset

    def follow_clock(self) -> None:
        """Moves all remembered times with a clock that was set, so that no wait gets longer or shorter."""
        step_s = time.time() - self.now()
        if abs(step_s) >= SMALLEST_STEP_S:
            self.clock_offset += step_s
            self.sender.told, self.lookout.told = self.sender.told.shift(step_s), self.lookout.told.shift(step_s)
            self.outbox.shift(step_s)

    def stamp_settings(self) -> float:
        with contextlib.suppress(OSError):
            return os.stat(self.path).st_ctime
        return 0

    def reread_settings(self) -> None:
        self.settings_stamp = self.stamp_settings()
        try:
            self.settings = read_settings(self.path, self.channel)
            complain_once("settings", "; ".join(self.settings.warnings))
        except BadSettings as error:
            complain_once("settings", f"{error}; the previous settings stay")

    def look(self, began: float) -> Sight:
        status = commands.read_status(self.clusport)
        sight = Sight(began, time.monotonic(), status)
        if status and sight.is_clear() and not any(node["name"] in self.lookout.up and not is_up(node) for node in status["nodes"]):
            return sight
        view = None if sight.is_clear() or sight.is_corosync_waiting() else commands.read_view()
        is_orderly = machine.has_stopped_orderly(status is not None, self.lookout.has_pacemaker)
        return Sight(began, time.monotonic(), status, view, is_orderly, self.own_node)

    def learn_own_node(self, status: Json) -> None:
        """After a boot the service knows this node's name in the cluster only from Corosync."""
        with contextlib.suppress(CallFailed):
            before, self.own_node = self.own_node, self.sender.library.read_node_name()
            if self.own_node != before and status.get("journals"):
                node_state.save("node", {"name": self.own_node})

    def check(self, began: float) -> None:
        self.check_began, last_event = began, self.events.last_incident
        self.reread_settings()
        sight, lookout, settings, is_sender = self.look(began), self.lookout, self.settings, False
        was_clear, self.is_clear = self.is_clear, sight.is_clear()
        self.is_silenced = silence.is_on(sight.status, self.is_clear)
        context = lookout.make_context(sight, settings.quiet_s, self.is_silenced)
        messages = lookout.decide(sight, self.now(), context, self.failed_at is not None)
        self.outbox.post([] if self.feed else messages, False, self.now())
        if sight.status and self.is_clear:
            if lookout.awaited or not was_clear:
                self.learn_own_node(sight.status)
            check = Check(self.now(), sight.status, None, settings.reports_risks, frozenset(lookout.stopped), frozenset(lookout.awaited),
                          sight.now - lookout.started_at < settings.quiet_s, self.own_node,
                          lookout.started_at + self.clock_offset)
            alarms = {} if self.feed else lookout.select_for_sender()
            try:
                is_sender = self.sender.check(check, context, last_event, alarms)
                lookout.forget(alarms if is_sender else {})
                self.failed_at = None if time.monotonic() - (self.failed_at or 0) > settings.quiet_s else self.failed_at
            except Exception:  # a restart would fail in the same way, and silently
                complain_once("failure", traceback.format_exc())
                self.failed_at = time.monotonic()
        else:
            self.sender.failing_since = None  # no claim can succeed now
        if self.feed:
            shared = find_alarms(self.sender.told, self.now(), context) if is_sender else None
            own = find_alarms(lookout.told, self.now(), context)
            self.feed.update(sight.status, shared, own, self.is_clear, self.is_silenced)
            if sight.status and is_sender and not self.is_silenced:
                self.feed.end_pages_of(find_fenced(sight.status, self.sender.records), sight.status)
            may_end = self.is_clear and not self.is_silenced
            self.feed.end_earlier_pages(self.own_node, sight.status if may_end else None)
        self.check_ended = time.monotonic()
        self.check_at = self.check_ended + self.choose_pause(is_sender)

    def choose_pause(self, is_sender: bool) -> float:
        """Returns the time until the next check if no event comes. States that have no event, such as a forecast, mostly follow
        one, so the pauses grow with its age."""
        lookout, quiet_s = self.lookout, self.settings.quiet_s
        if lookout.blindness or lookout.stop_seen_at >= self.check_began or self.sender.failing_since or self.failed_at:
            return BUSY_S
        told = [lookout.told] + [self.sender.told] * is_sender
        pauses = [each.due_at(quiet_s) - self.now() for each in told] + [quiet_s / 2]
        for entry in (entry for each in told for entry in each.entries.values()):
            has_just_changed = self.now() - entry.changed_at < 2 * STEADY_S  # its page may end
            if entry.item.is_down() or has_just_changed:
                pauses.append(PULSE_S)
        if is_sender:
            pauses.append(max(2 * (self.check_ended - self.events.last_at), BUSY_S))
            pauses.append(CONDITIONS_S)
        return min(pauses)

    def next_check(self) -> float:
        """Returns its monotonic time. A large cluster leaves at least half of the time between two checks."""
        earliest = self.check_ended + min(max(self.check_ended - self.check_began, SHORTEST_PAUSE_S), BUSY_S)
        return earliest if self.events.last_at >= self.check_began else max(self.check_at, earliest)

    def is_unchanged(self) -> bool:
        """Checks what sends no event, without starting a process."""
        self.pulse_at = time.monotonic() + PULSE_S
        with contextlib.suppress(CallFailed):
            before, self.conditions = self.conditions, self.sender.library.read_conditions()
            if self.conditions != before:
                return False
            return (self.sender.library.has_quorum() and not self.sender.can_take_over() and
                    (not self.is_silenced or silence.is_on(None, False)) and self.stamp_settings() == self.settings_stamp)
        return False

    def keep_own_state(self) -> None:
        """Lets the lookout's alarms get their endings after a restart."""
        state = stored.Stored(self.lookout.told, [each for each in self.outbox.letters if not each.is_shared])
        if state != self.kept:
            self.kept = state
            node_state.save(f"lookout-{self.channel}", {"state": [stored.VERSION, *state]})

    def collect_results(self) -> None:
        results = self.courier.collect()
        for letter_id, attempt, result in results:
            complain_once(attempt.recipient, result.error)
            if letter_id:
                self.outbox.note_result(letter_id, attempt.recipient, result, time.monotonic())
            elif self.feed and attempt.channel == self.channel:
                self.feed.note_result(attempt, result)
        for letter in self.outbox.prune(self.settings.recipients, self.now()):
            complain(f"gave up on a message: {letter.message.lines[0]}")
        if results and self.is_clear:
            self.sender.store()
        self.keep_own_state()

    def can_alert(self) -> bool:
        """Returns whether a failure would be noticed and told now, as the heartbeat claims."""
        if not self.sender.held_since or self.failed_at is not None:
            return False
        if self.feed and self.feed.failing_s():
            return False
        return self.is_silenced or self.outbox.can_deliver(self.settings.recipients, self.now())

    def start_attempts(self) -> None:
        recipients, now, clock = self.settings.recipients, self.now(), time.monotonic()
        proxies = {**self.proxies, **self.settings.proxies}
        held_since = self.sender.held_since if self.is_clear else None
        failing_s = self.feed.failing_s() if self.feed else 0
        if held_since is not None and not self.courier.running and not self.is_silenced and (
                self.outbox.should_hand_over(clock - held_since, now, clock) or min(failing_s, clock - held_since) >= HANDOVER_S):
            self.sender.hand_over()
            self.check_at = clock
        for attempt in self.feed.due(recipients) if self.feed else []:
            if attempt.recipient not in self.courier.running:
                self.courier.start("", attempt, proxies)
        for recipient in recipients:
            letter = None if recipient in self.courier.running or self.is_silenced else self.outbox.next_for(recipient, clock)
            if letter:
                self.courier.start(letter.id, Attempt(self.channel, recipient, recipients, self.outbox.lines_of(letter, recipient, now),
                                                      letter.message.severity, letter.message.title), proxies)
        url = self.settings.heartbeat
        is_due = url and clock >= self.heartbeat_at and url not in self.courier.running
        if is_due and held_since is not None and self.can_alert():
            self.heartbeat_at = clock + HEARTBEAT_S
            self.courier.start("", Attempt("heartbeat", url), proxies)

    def step(self) -> None:
        self.wake.clear()
        self.follow_clock()
        clock = time.monotonic()
        if clock >= self.next_check() or (self.is_clear and clock >= self.pulse_at and not self.is_unchanged()):
            self.check(clock)
            self.pulse_at = time.monotonic() + PULSE_S
        if self.is_clear:
            self.events.keep_running()
        self.collect_results()
        self.start_attempts()
        self.wake.wait(min(min(self.next_check(), self.pulse_at) - time.monotonic(), BUSY_S if self.outbox.letters else PULSE_S))

    def stop(self) -> None:
        """This runs in a signal handler, which may have interrupted a holder of the event's lock."""
        self.must_stop = True
        threading.Thread(target=self.wake.set).start()

    def finish(self) -> None:
        """Lets the current attempts finish, because their messages would otherwise arrive twice."""
        self.events.stop()
        self.courier.wait()
        self.collect_results()

    def run(self) -> None:
        while not self.must_stop:
            self.step()
        self.finish()
