# SPDX-License-Identifier: MIT
"""Mutes the cluster's messages for a time. The registry has the silence, src/cli/status/silence.c puts it into the status, and each node
keeps a copy of its end for the times without a status."""

import getpass
import json
import math
import os
import re
import time
from typing import Optional

from . import commands, node_state
from .item import Json, lacks_states
from .library import RPC_S_SERVER_UNAVAILABLE, CallFailed, Library
from .settings import BadSettings
from .text import moment, plain, seconds_of

NAME = "silence"
# These are the units of `clusport`; tests/unit/cli/durations.txt has samples for both programs.
UNITS_S = {name: seconds for names, seconds in (
    ("ms msec msecs millisecond milliseconds", 0.001), ("s sec secs second seconds", 1),
    ("m min mins minute minutes", 60), ("h hr hrs hour hours", 3600), ("d day days", 86400),
    ("w week weeks", 604800)) for name in names.split()}
LONGEST_S = 7 * 86400
FURTHEST_S = LONGEST_S + 3600  # a later end comes from a wrong clock, and mutes nothing
ERROR_ACCESS_DENIED = 5


def is_on(status: Optional[Json], is_clear: bool) -> bool:
    """In the copy, `shared` is the end that the cluster has. `until` differs from it after a command without a majority."""
    copy = old = {"shared": 0.0, "until": 0.0, **node_state.load(NAME)}
    if status:
        until = seconds_of(status["silence"]["until"]) if status.get("silence") else 0
        if is_clear or until != (old["shared"] if old["shared"] > time.time() else 0):
            copy = {"shared": until, "until": until}
    if copy != old:
        node_state.save(NAME, copy)
    return bool(0 < copy["until"] - time.time() <= FURTHEST_S)


def parse_length(text: str) -> int:
    """Returns the seconds of a time with units. "1,500" is refused, because it may also mean 1500."""
    part = r"([0-9]+(?:\.[0-9]+|,(?![0-9]{3}(?![0-9]))[0-9]+)?)\s*([a-z]+)\s*"
    text = text.strip().lower()
    parts = re.findall(part, text) if re.fullmatch(f"(?:{part})+", text) else []
    seconds = sum(float(number.replace(",", ".")) * UNITS_S.get(unit, math.nan) for number, unit in parts)
    if not 1 <= seconds <= LONGEST_S:
        raise BadSettings("silence needs a time of at most 7 days, such as 30m, 2h or 1d, or else 'off'")
    return round(seconds)


def change(clusport: str, length: str, reason: str) -> str:
    """Begins, replaces or ends the silence. Returns the answer for the user."""
    until = 0 if length == "off" else int(time.time()) + parse_length(length)
    state = f"silenced until {moment(until)}" if until else "no longer silenced"
    try:
        user = os.environ.get("SUDO_USER") or getpass.getuser()
    except (KeyError, OSError):
        user = f"uid {os.getuid()}"
    value = {"until": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(until)), "by": plain(user), "reason": plain(reason)}
    try:
        Library(clusport).write(NAME, json.dumps(value).encode())
        return f"The cluster's messages are {state}."
    except CallFailed as error:
        if error.code == ERROR_ACCESS_DENIED:
            raise BadSettings("a silence needs permission to change the cluster") from None
        status = None if error.code == RPC_S_SERVER_UNAVAILABLE else commands.read_status(clusport)
        if status and not lacks_states(status):
            raise BadSettings(f"the cluster has not confirmed the change: {error}; check 'clusport status', and try again") from None
    is_on(status, False)  # a notifier must not take the cluster's older silence for news
    if not node_state.save(NAME, {**node_state.load(NAME), "until": until}):
        raise BadSettings("this node cannot see the cluster, so only root can change its silence")
    return f"This node cannot see the cluster. Only its own messages are {state}, and only until it sees the cluster again."
