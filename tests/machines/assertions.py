#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Judges runs on virtual machines by their evidence: assertions.py FOLDER... To the assertions of tests/cluster/judge it adds that no
commit is lost, and no event is missed."""

import re
import sys

from evidence import read_record
from harness import skip
from judge import verdict
from judge.case import Case
from judge.presence import HEARTBEAT, Blindness
from judge.report import describe_run
from judge.truth import Truth

LOOP_FLAGS = "(?:RESOURCE|GROUP)_(?:ADDED|DELETED|STATE|PROPERTY)"  # the filter of examples/watch.c


class StockTruth(Truth):
    """The judge's own agent serves from the very end of its start to the very beginning of its stop. Stock agents do not."""

    def doubts(self, group, node, has_accounts):
        return super().doubts(group, node, has_accounts) + [
            each["span"] for each in self.operations if (each["group"], each["node"]) == (group, node) and
            each["action"] in ("start", "stop", "promote", "demote")]

    def blindnesses(self):
        """Corosync has real-time priority, and can hold a guest's only CPU for seconds while a node joins. The kernel logs that.
        The gaps of release 1.1.0 have no reason."""
        return super().blindnesses() + [Blindness((when - HEARTBEAT, when + HEARTBEAT), {"pause", "unknown"}, [node])
                                        for when, node in self.record["throttlings"]]

    def follows_kill(self, shutdown, node):
        return any(step.get("fault") == "starve" and node in step["nodes"] for step in self.named("crash"))

    def slack(self, span):
        """A result takes seconds to get from an agent into the CIB, and a client needs seconds to connect."""
        return 5


def commits_are_kept(case):
    confirmed = {each["number"] for each in case.record["commits"] if each["node"] and each["time"] < case.record["ended"]}
    if lost := confirmed - set(case.record["stored"]):
        yield f"{len(lost)} of {len(confirmed)} confirmed commits are gone, the first of which is {min(lost)}"


def journals_are_whole(case):
    last = case.record["loop_ended"][0]
    journals = [[each for each in events if 0 < (each.get("revision") or 0) <= last] for events in case.record["events"].values()]
    if [each["revision"] for each in journals[0]] != list(range(1, last + 1)):
        yield f"the journal does not have each revision up to {last} once"
    if journals[0] != journals[1]:
        yield "the nodes have different journals"


def starts_are_events(case):
    """The journal has a state Online for each start of a part of the database."""
    events = [each for each in case.record["events"]["node1"] if each["kind"] == "resource.state" and each["new"] == "Online" and
              each["revision"] > case.record["loop_began"][0]]
    rest = iter((each["name"], each["owner"]) for each in events)
    for start in case.truth.has_done("start", "db", None, case.truth.run):
        if (start["resource"], start["node"]) not in rest:
            yield f"the start of {start['resource']} on {start['node']} ({case.show(start['span'])}) is no event"


def loop_has_each_event(case):
    """The loop has begun between two revisions, and so it has ended."""
    record = case.record
    got = re.findall(rf'^({LOOP_FLAGS}) key=1 name="(.*)"', record["loop"], re.M)
    stored = [(each["revision"], (flag[0], each["name"])) for each in record["events"]["node1"] if (flag := re.search(LOOP_FLAGS, each["v1"] or ""))]
    possible = [[event for revision, event in stored if first < revision <= last]
                for first in range(record["loop_began"][0], record["loop_began"][1] + 1)
                for last in range(record["loop_ended"][0], record["loop_ended"][1] + 1)]
    if got not in possible:
        yield f"the {len(got)} events of the example's loop are not the {len(possible[0])} of the journal"
    if "HANDLE_CLOSE" not in record["loop"]:
        yield "the example's loop has ended early"


ASSERTIONS = {**verdict.ASSERTIONS, "lost commit": [commits_are_kept], "missed event": [journals_are_whole, starts_are_events, loop_has_each_event]}


def report(folder):
    """Returns the complaints with the truth and the history, or an empty text."""
    record = read_record(folder)
    case = Case(record, StockTruth(record))
    wrong = [f"  WRONG ({kind}): {text}" for kind, text in verdict.complaints(case, ASSERTIONS)]
    return "\n".join([folder, *wrong, *describe_run(case)]) if wrong else ""


if __name__ == "__main__":
    if not sys.argv[1:]:
        skip("no run was named")
    sys.exit("\n".join(filter(None, map(report, sys.argv[1:]))) or 0)
