# SPDX-License-Identifier: MIT
"""Limits the messages of a series, such as the failures of one group. It does no I/O."""

from typing import Dict, List, NamedTuple, Optional, Tuple

from .text import duration

MESSAGES_IN_A_ROW = 5


class Message(NamedTuple):
    series: str
    lines: List[str]  # the first is the subject
    is_alarm: bool


class Series(NamedTuple):
    sent: int
    changed_at: float
    is_muted: bool
    held: Optional[Message]  # the newest message that was not sent


def limit_flapping(before: Dict[str, Series], due: List[Message], now: float, quiet_s: int) -> Tuple[Dict[str, Series], List[Message]]:
    """Returns the new state and the messages to send. Only an alarm mutes a series, so the last word is never a false "all is well"."""
    after, messages, quiet = {}, [], duration(quiet_s * 1000)
    for name, series in before.items():
        if now - series.changed_at < quiet_s:
            after[name] = series._replace(changed_at=min(series.changed_at, now))
        elif series.held:
            note = f"Nothing has changed for {quiet}. `clusport history` has the changes that got no message."
            messages.append(series.held._replace(lines=series.held.lines + [note]))
    for message in due:
        series = after.get(message.series, Series(0, now, False, None))
        if series.is_muted:
            after[message.series] = series._replace(changed_at=now, held=message)
            continue
        mutes = message.is_alarm and series.sent + 1 >= MESSAGES_IN_A_ROW
        after[message.series] = Series(series.sent + 1, now, mutes, None)
        note = f"This is flapping. The next message follows when it has not changed for {quiet}."
        messages.append(message._replace(lines=message.lines + [note] * mutes))
    return after, messages
