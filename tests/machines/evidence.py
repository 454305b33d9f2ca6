# SPDX-License-Identifier: MIT
"""Makes the judge's record from the files of a run. All times of the truth are the host's, so a guest's clock may step."""

import dataclasses
import json
import re

from files import read
from guests import NODES, read_console
from judge.timing import Timing
from observers import read_lines

# These are the values of the files in guest/.
GROUPS = {"db": {"resources": ["files", "address", "postgres"], "interval": 20, "is_promotable": False},
          "drbd-clone": {"resources": ["drbd"], "interval": 30, "is_promotable": True}}
TIMING = Timing("machines", token=10, membership=22, fencing=30, election=10, monitor=20, monitor_timeout=40, timeout=90)


class Consoles:
    def __init__(self, folder):
        self.lines = sorted((when, node, index, text) for node in NODES for index, (when, text) in enumerate(read_console(f"{folder}/{node}.console")))

    def logged(self, pattern):
        """Returns the time, the node and the groups of each such line."""
        return [(when, node, *match.groups("")) for when, node, _, text in self.lines if (match := re.search(pattern, text))]

    def operations(self):
        """Leaves out the monitors that found all well, or were cancelled."""
        found, running = [], {}
        for when, node, pid, name, action, code in self.logged(r"operation (\d+) (\w+) (\w+)(?: (\d+))?"):
            if code:
                running[node, pid].update(ended=when, code=int(code))
            else:
                running[node, pid] = {"began": when, "node": node, "resource": name, "action": action, "ended": None, "code": None}
                found.append(running[node, pid])
        return [each for each in found if not (each["action"] == "monitor" and each["code"] in (0, 8, None))]

    def fencings(self):
        """SBD resets a living node at once, and confirms any fencing only after msgwait. Both times count."""
        found = [(when, target, by) for when, node, target, by in self.logged(r"Peer (node\d) was terminated \(reboot\) by (node\d).*: OK") if node == by]
        found += self.logged(r"Received command reset from (node\d)")
        return [{"time": when, "node": node, "by": by, "is_done": True, "reboots": False} for when, node, by in sorted(found)]

    def memberships(self):
        return [{"time": when, "node": node, "joined": [f"node{each}" for each in joined.split()], "left": [f"node{each}" for each in left.split()]}
                for when, node, joined, left in self.logged(r"was formed\. Members(?: joined:((?: \d+)+))?(?: left:((?: \d+)+))?")]

    def controller_states(self):
        return [{"time": when, "node": node, "state": state or "STOPPING"}
                for when, node, state in self.logged(r"State transition \w+ -> S_(\w+)|controld.*Disconnected from the executor")]

    def answers(self, commits):
        """The client knows who serves the database. The kernel says which role DRBD has."""
        changes = [(each["time"], "db", node, False if node == each["node"] else None) for each in commits for node in NODES]
        for pattern, role in ((r"role\( Secondary -> Primary", True), (r"role\( Primary -> Secondary| disk\( Attaching ->", False),
                              (r" disk\( \w+ -> Diskless|Kernel panic|^the machine is", None)):
            changes += [(when, "drbd-clone", node, role) for when, node in self.logged(pattern)]
        lines = [{"time": 0, "answers": dict.fromkeys(GROUPS, {})}]
        for when, group, node, role in sorted(changes, key=lambda each: each[0]):
            last = lines[-1]["answers"]
            if last[group].get(node) != role:
                roles = {name: each for name, each in {**last[group], node: role}.items() if each is not None}
                lines.append({"time": when, "answers": {**last, group: roles}})
        return lines


def read_record(folder):
    run, consoles, commits = json.loads(read(f"{folder}/run.json")), Consoles(folder), read_lines(f"{folder}/commits")
    return {**run, "site": "two", "nodes": NODES, "groups": GROUPS, "error": None, "stalls": [], "has_deadlines": False, "reason": "patching",
            "timing": dataclasses.asdict(TIMING),
            "operations": consoles.operations(), "fencings": consoles.fencings(), "memberships": consoles.memberships(),
            "controller_states": consoles.controller_states(), "commits": commits, "throttlings": consoles.logged("sched: RT throttling activated"),
            "answers": [each for each in consoles.answers(commits) if each["time"] < run["ended"]],
            "messages": read_lines(f"{folder}/messages"), "loop": read(f"{folder}/loop"),
            "events": {node: read_lines(f"{folder}/{node}.events") for node in NODES}}
