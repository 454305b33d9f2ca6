# SPDX-License-Identifier: MIT
"""Limits the messages of a series, such as the failures of one group. It does no I/O."""

from typing import Dict, List, NamedTuple, Optional, Tuple

from .text import duration

MESSAGES_IN_A_ROW = 5
LONGER_S = 30  # trouble that lasts this much longer than any that was told is worse


class Message(NamedTuple):
    series: str
    lines: List[str]  # the first is the subject
    is_alarm: bool
    facts: List[str] = []  # what it says is wrong; a fact that its series has not told is worse news
    lasts: bool = False  # that is so until the next message of the series


class Series(NamedTuple):
    sent: int
    changed_at: float
    is_muted: bool
    held: Optional[Message]  # the newest message that was not sent
    facts: List[str] = []  # those of the messages that were sent
    longest_s: float = 0  # the longest time from an alarm to good news that was sent


def add_note(message: Message, note: str) -> Message:
    return message._replace(lines=message.lines + [note])


def limit_flapping(before: Dict[str, Series], due: List[Message], now: float, quiet_s: int) -> Tuple[Dict[str, Series], List[Message]]:
    """Returns the new state and the messages to send. Only an alarm that repeats earlier ones mutes a series, so the last word is never
    a false "all is well". Worse news ends the muting."""
    after, messages, quiet = {}, [], duration(quiet_s * 1000)
    for name, series in before.items():
        held, unchanged_s = series.held, now - series.changed_at
        if unchanged_s >= quiet_s:
            note = f"Nothing has changed for {quiet}. `clusport history` has the changes that got no message."
            messages += [add_note(held, note)] if held else []
        elif held and held.lasts and unchanged_s >= series.longest_s + LONGER_S:
            after[name] = series._replace(is_muted=False, held=None)
            messages.append(add_note(held, f"This was held back as flapping, but has lasted for another {duration(int(unchanged_s) * 1000)}."))
        else:
            after[name] = series._replace(changed_at=min(series.changed_at, now))
    for message in due:
        series = after.get(message.series, Series(0, now, False, None))
        is_worse = not set(message.facts) <= set(series.facts)
        if series.is_muted and not is_worse:
            after[message.series] = series._replace(changed_at=now, held=message)
            continue
        mutes = message.is_alarm and not is_worse and series.sent + 1 >= MESSAGES_IN_A_ROW
        after[message.series] = Series(series.sent + 1, now, mutes, None, sorted({*series.facts, *message.facts}),
                                       max(series.longest_s, 0 if message.is_alarm else now - series.changed_at))
        note = f"This is flapping. The next message follows when it gets worse, or has not changed for {quiet}."
        messages.append(add_note(message, note) if mutes else message)
    return after, messages
