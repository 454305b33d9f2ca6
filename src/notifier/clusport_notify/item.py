# SPDX-License-Identifier: MIT
"""An item is what a message can be about. A group that is down is an item of its own, because it can pass from one problem to another."""

from typing import Any, Dict, List, NamedTuple, Optional

Json = Dict[str, Any]

GATHER_S = 2  # what has one cause shares a message even if it is this far apart
STEADY_S = 4  # a state that no incident confirms counts when it has lasted this long
STUCK = "nothing is starting it"
MIGRATED = "migrated live"  # marks an ended group item whose incidents were all live migrations
LOSS = "node:"  # with names, this marks the items of a lookout that share the page for those nodes


def lacks_states(status: Json) -> bool:
    """Returns whether the node cannot tell what runs. With the other reasons its problems hold."""
    is_partial = status.get("stale_reason") in ("checking", "journal-stalled", "behind")
    return bool(status["stale"]) and not is_partial


class Problem(NamedTuple):
    """These are fields of a problem in the status, or made up for what that does not list."""
    key: str
    severity: str
    summary: str
    cause: str
    why: str = ""
    advice: str = ""
    since: Optional[str] = None
    fencing: str = ""  # while a node needs it: "pending", "failed", or "ordered" for one that was not lost


class Item(NamedTuple):
    kind: str  # group or node (it is down), fault (of a group that kept running), failback, sight, pause, or any other problem
    name: str
    problem: Problem
    wait_s: Optional[float]  # time before its message; None stands for QUIET
    marks: List[str] = []  # a new one means that it has got worse
    groups: Dict[str, str] = {}  # the effects of a problem, by group
    records: Dict[str, int] = {}  # the number of failures in each of its incidents or outages, by id
    cause: str = ""  # that of its last unplanned record; with one it is told even if it is already over
    ending: str = ""  # "over", "offline", or "unproven" for a group that was not seen to stop; empty while it lasts
    # The bounds in ms, once it has ended. With MIGRATED the second is the migrations' duration.
    downtime: List[int] = []
    node: str = ""  # where a group runs again
    is_hidden: bool = False  # it is unknown whether this is still true, so it gets no message

    def key(self) -> str:
        return f"{self.kind} {self.name}"

    def is_down(self) -> bool:
        return self.kind == "group" and not self.ending

    def find_loss(self) -> str:
        return next((mark for mark in self.marks if mark.startswith(LOSS)), "")

    def can_page(self) -> bool:
        """A lost node pages only through its groups, or its failed fencing."""
        return self.kind == "group" or (self.kind != "node" and self.problem.severity == "critical")

    def end(self, ending: str = "over") -> "Item":
        return self._replace(ending=ending, wait_s=GATHER_S, is_hidden=False)


def is_up(node: Json) -> bool:
    return node["state"] in ("Up", "Paused")
