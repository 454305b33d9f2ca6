# SPDX-License-Identifier: MIT
"""Writes to standard error."""

import os
import select
from typing import Dict

last_lines: Dict[str, str] = {}


def complain(text: str) -> None:
    """Drops the line if nobody reads the log, because messages would wait for it."""
    try:
        if select.select([], [2], [], 0)[1]:
            os.write(2, f"clusport-notify: {text}\n".encode(errors="replace"))
    except OSError:
        pass


def complain_once(subject: str, text: str) -> None:
    """Logs a lasting trouble when it changes. An empty text says that it is over."""
    if text and last_lines.get(subject) != text:
        complain(text)
    last_lines[subject] = text
