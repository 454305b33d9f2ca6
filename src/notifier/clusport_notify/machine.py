# SPDX-License-Identifier: MIT
"""Asks this machine whether it has just booted, and how its cluster daemons have stopped."""

import os
from typing import Dict, List, Optional

from .commands import find_program, read_output

DEFAULT_SOCKET = "/run/clusport/clusport.sock"
UNITS = ("clusportd", "pacemaker", "corosync")


def seconds_since_boot() -> float:
    """Returns the age of the first process, because a container has its host's uptime."""
    try:
        with open("/proc/1/stat", "rb") as file:
            started_s = int(file.read().rsplit(b")", 1)[1].split()[19]) / os.sysconf("SC_CLK_TCK")
    except OSError:
        started_s = 0
    with open("/proc/uptime", "rb") as file:
        return float(file.read().split()[0]) - started_s


def show_units(units: List[str], properties: str) -> List[Dict[str, str]]:
    """Returns nothing without systemd."""
    systemctl = find_program("systemctl") if os.path.isdir("/run/systemd/system") else None
    output = read_output([systemctl, "show", f"--property={properties}", *units], 2) if systemctl else None
    return [{line.partition("=")[0]: line.partition("=")[2] for line in block.splitlines()}
            for block in (output or b"").decode(errors="replace").split("\n\n") if block]


def has_stopped_orderly(does_service_answer: bool, has_pacemaker: bool) -> Optional[bool]:
    """Returns True if a daemon was stopped on purpose, False if one has failed, and otherwise None."""
    # The units say nothing about daemons that were started by hand, as they are if this program was.
    units = show_units(list(UNITS[:3 if has_pacemaker else 1]), "LoadState,ActiveState,Result") if "INVOCATION_ID" in os.environ else []
    units = [unit for unit in units if unit.get("LoadState") == "loaded"]
    if any(unit.get("Result") != "success" for unit in units):
        return False
    if any(unit.get("ActiveState") in ("inactive", "deactivating") for unit in units):
        return True
    # The service removes its own socket when it exits cleanly.
    socket = os.environ.get("CLUSPORT_SOCKET") or DEFAULT_SOCKET
    return True if not does_service_answer and "CLUSPORT_CLUSTER" not in os.environ and not os.path.exists(socket) else None
