# SPDX-License-Identifier: MIT
"""What the notifier passes to the process of one attempt to deliver, and what it gets back."""

from typing import Any, Dict, List, NamedTuple

# A notifier that runs on after an upgrade starts the new program with these arguments, too.
ARGUMENTS = ["webhook", "--attempt"]


class Attempt(NamedTuple):
    channel: str
    recipient: str
    everybody: List[str] = []
    lines: List[str] = []
    severity: str = "test"  # an alarm is critical or warning, an ending ok, and other news info
    title: str = ""
    alerts: List[Dict[str, Any]] = []  # Alertmanager gets these in place of lines


class Result(NamedTuple):
    error: str = ""  # empty if the message was accepted
    is_refusal: bool = False  # the receiver works, and may accept other messages
    retry_after_s: float = 0
