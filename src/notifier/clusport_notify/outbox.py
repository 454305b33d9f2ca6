# SPDX-License-Identifier: MIT
"""Keeps messages until each recipient has them, and decides which attempt comes next. It does no I/O."""

import hashlib
import heapq
import uuid
from typing import Dict, List, NamedTuple, Optional, Tuple

from .attempt import Result
from .text import moment

KEPT_S = 24 * 3600
MOST_LETTERS = 100
UNREACHABLE_DELAY_S = 8  # the longest delays between two attempts
REFUSED_DELAY_S = 60
LONGEST_RETRY_AFTER_S = 3600
ORDERED_REFUSALS = 3  # after this many, later messages no longer wait for one
LATE_S = 60
HANDOVER_S = 10


class Message(NamedTuple):
    lines: List[str]
    severity: str  # critical, warning, info, or ok for the end of an alarm
    title: str = ""


class Letter(NamedTuple):
    id: str
    message: Message
    created_at: float
    is_shared: bool  # it is stored in the cluster, so another node can deliver it
    done: List[str] = []  # the tags of the recipients that have it


class Failures(NamedTuple):
    number: int = 0
    since: float = 0
    retry_at: float = 0


def tag_of(recipient: str) -> str:
    """Returns a name for a recipient that reveals no secret."""
    return hashlib.sha256(recipient.encode()).hexdigest()[:8]


class Outbox:
    """`now` is the time of day, and `clock` is monotonic."""

    def __init__(self) -> None:
        self.letters: List[Letter] = []
        self.refusals: Dict[Tuple[str, str], Failures] = {}  # by letter and recipient
        self.outages: Dict[str, Failures] = {}  # by recipient
        self.asked_to_wait_until = 0.0
        self.delivered: List[Tuple[str, str]] = []  # the stored letters may not know of the latest deliveries

    def post(self, messages: List[Message], is_shared: bool, now: float) -> None:
        self.letters += [Letter(uuid.uuid4().hex[:12], message, now, is_shared) for message in messages]

    def shared(self) -> List[Letter]:
        return [letter for letter in self.letters if letter.is_shared]

    def replace_shared(self, letters: List[Letter]) -> None:
        merged = [each._replace(done=sorted({*each.done, *(tag for number, tag in self.delivered if number == each.id)})) for each in letters]
        # Each list keeps its order, whichever clocks have dated it.
        self.letters = list(heapq.merge(merged, [each for each in self.letters if not each.is_shared], key=lambda each: each.created_at))

    def shift(self, by_s: float) -> None:
        """Converts the times after the clock was set."""
        self.letters = [each._replace(created_at=each.created_at + by_s) for each in self.letters]

    def prune(self, recipients: List[str], now: float) -> List[Letter]:
        """Removes what is delivered. Returns the letters that are given up, preferably those that somebody has got."""
        tags = set(map(tag_of, recipients))
        waiting = [letter for letter in self.letters if not tags <= set(letter.done)]
        refused = {letter_id for letter_id, _ in self.refusals}  # a letter from a node with another clock gets an attempt at least
        dropped = [letter for letter in waiting if now - letter.created_at > KEPT_S and (self.outages or letter.id in refused)]
        dropped = dropped or sorted(waiting, key=lambda letter: not letter.done)[:max(len(waiting) - MOST_LETTERS, 0)]
        self.letters = [letter for letter in waiting if letter not in dropped]
        ids = {letter.id for letter in self.letters}
        self.refusals = {key: value for key, value in self.refusals.items() if key[0] in ids}
        self.outages = {key: value for key, value in self.outages.items() if key in recipients and self.waiting_for(key)}
        return dropped

    def waiting_for(self, recipient: str) -> List[Letter]:
        tag = tag_of(recipient)
        return [letter for letter in self.letters if tag not in letter.done]

    def next_for(self, recipient: str, clock: float) -> Optional[Letter]:
        """Returns the letter to try now. Those that the receiver has refused less often come first."""
        if clock < self.outages.get(recipient, Failures()).retry_at:
            return None
        due = []
        for letter in self.waiting_for(recipient):
            refusals = self.refusals.get((letter.id, recipient), Failures())
            if clock >= refusals.retry_at:
                due.append((refusals.number, letter))
            if refusals.number < ORDERED_REFUSALS:
                break
        return min(due, key=lambda each: each[0])[1] if due else None

    def lines_of(self, letter: Letter, recipient: str, now: float) -> List[str]:
        is_overtaken = self.refusals.get((letter.id, recipient), Failures()).number >= ORDERED_REFUSALS
        note = f"This message is delayed. It describes the state at {moment(letter.created_at)}."
        return letter.message.lines + [note] * (is_overtaken or now - letter.created_at > LATE_S)

    def note_result(self, letter_id: str, recipient: str, result: Result, clock: float) -> None:
        def count(before: Optional[Failures], longest_s: int) -> Failures:
            number = before.number if before else 0
            return Failures(number + 1, before.since if before else clock, clock + min(2 ** min(number, 10), longest_s))
        outage = self.outages.pop(recipient, None)
        if not result.error:
            tag = tag_of(recipient)
            self.refusals.pop((letter_id, recipient), None)
            self.delivered = self.delivered[-10 * MOST_LETTERS:] + [(letter_id, tag)]
            self.letters = [each._replace(done=sorted({*each.done, tag})) if each.id == letter_id else each for each in self.letters]
        elif result.retry_after_s > 0:
            self.asked_to_wait_until = clock + min(result.retry_after_s, LONGEST_RETRY_AFTER_S)
            self.outages[recipient] = Failures(0, self.asked_to_wait_until, self.asked_to_wait_until)
        elif result.is_refusal:
            self.refusals[letter_id, recipient] = count(self.refusals.get((letter_id, recipient)), REFUSED_DELAY_S)
        else:
            self.outages[recipient] = count(outage, UNREACHABLE_DELAY_S)

    def can_deliver(self, recipients: List[str], now: float) -> bool:
        """Returns whether some recipient has no overdue message."""
        return any(all(now - letter.created_at < HANDOVER_S for letter in self.waiting_for(each)) for each in recipients)

    def should_hand_over(self, held_s: float, now: float, clock: float) -> bool:
        """Returns whether another node should try, because this one may be the one that cannot reach the receiver. The older a
        letter is, the less likely that is."""
        if clock < self.asked_to_wait_until:
            return False
        for letter in self.shared():
            failures = [each for (number, _), each in self.refusals.items() if number == letter.id and not letter.done]
            failures += [each for recipient, each in self.outages.items() if tag_of(recipient) not in letter.done]
            patience_s = max(HANDOVER_S, (now - letter.created_at) / 4)
            if any(min(clock - each.since, held_s) >= patience_s for each in failures):
                return True
        return False
