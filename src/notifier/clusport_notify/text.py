# SPDX-License-Identifier: MIT
"""Formats users' strings, times and durations."""

import calendar
import re
import time
from typing import List

LONGEST_TEXT = 500  # in characters, for a name or a cause
ZERO_WIDTH = "\N{ZERO WIDTH SPACE}"


def plain(text: str) -> str:
    """Returns a user's string as a part of one line."""
    return "".join(c if c.isprintable() else " " for c in text[:LONGEST_TEXT])


def without_mentions(text: str) -> str:
    return re.sub(r"(?<!\w)@", "@" + ZERO_WIDTH, text)


def code_block(text: str) -> str:
    """Returns a block of code, in which chat services know no markup."""
    return "```\n" + text.replace("`", "'") + "\n```"


def name_some(names: List[str], most: int = 5) -> str:
    return ", ".join(map(plain, names[:most])) + (f" and {len(names) - most} more" if len(names) > most else "")


def seconds_of(text: str) -> float:
    """Parses a time of the command line's JSON."""
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S")) + float("0" + text[19:-1])


def moment(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(seconds))


def duration(ms: int) -> str:
    """Returns the same text as `clusport` prints."""
    tenths, seconds = (ms + 50) // 100, (ms + 500) // 1000
    minutes, hours = seconds // 60, seconds // 3600
    if ms > 0 and tenths < 100:
        return f"{ms} ms" if ms < 100 else f"{tenths / 10:.1f} s"
    if minutes < 60:
        return f"{seconds} s" if seconds < 120 else f"{minutes} min {seconds % 60} s"
    return f"{hours} h {minutes % 60} min" if hours < 48 else f"{hours // 24} d {hours % 24} h"
