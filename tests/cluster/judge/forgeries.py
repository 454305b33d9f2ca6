# SPDX-License-Identifier: MIT
"""Falsifies the history of a run in small ways, to find out what the verdict notices. Each function yields false histories."""

import datetime
import re

from judge.accounts import NO_REASON, OWN_ACCOUNT
from judge.case import Case
from judge.presence import CLEAN_STOPS
from judge.spans import touches, widen
from judge.verdict import OF_HISTORY, complaints

CAUSES = ["request", "resource-failed", "node-lost", "fenced", "standby", "quorum-lost", "configuration", "attribute", "time", "dependency",
          "rebalance"]
MEASURABLE = 3  # seconds; half of a shorter downtime is within what clients and Pacemaker may differ by


def replaced(case, told, *substitutes):
    key = "incidents" if "group" in told else "outages"
    return {**case.history, key: [new for each in case.history[key] for new in (substitutes if each["id"] == told["id"] else [each])]}


def changed(case, told, **fields):
    return replaced(case, told, {**told, **fields})


def with_next_node(case, text):
    return re.sub(r"node(\d)", lambda match: f"node{int(match[1]) % len(case.truth.nodes) + 1}", text)


def period(*span):
    return {key: datetime.datetime.fromtimestamp(time, datetime.timezone.utc).isoformat() for key, time in zip(("began", "ended"), span)}


def wrong_account(case):
    return (changed(case, each, account=other) for each in case.outages if each.get("account") not in NO_REASON
            for other in OWN_ACCOUNT.values() if other != each["account"])


def wrong_target(case):
    return (changed(case, each, to=with_next_node(case, each["to"])) for each in case.incidents if each["to"])


def scaled(case, factor):
    """Bounds that differ by that factor can be true after it too."""
    return (changed(case, each, downtime_ms=each["least"] * factor * 1000, max_downtime_ms=each["most"] * factor * 1000)
            for each in case.incidents if 2 * each["least"] - each["most"] > MEASURABLE)


def bounds_halved(case):
    return scaled(case, 0.5)


def bounds_doubled(case):
    return scaled(case, 2)


def bounds_of_a_day(case):
    return (changed(case, each, downtime_ms=0, max_downtime_ms=86_400_000) for each in case.incidents)


def planned_flipped(case):
    return (changed(case, each, planned=not each["planned"]) for each in case.incidents + case.outages)


def known(case):
    return [each for each in case.incidents + case.outages if each["cause"] != "unknown"]


def another_cause(case):
    return (changed(case, each, cause=other) for each in known(case) for other in CAUSES if other != each["cause"])


def cause_unknown(case):
    """One unknown cause at a gap is nothing false."""
    return (changed(case, each, cause="unknown") for each in known(case) if not touches(widen(each["span"][:1] * 2, 1), case.gaps))


def all_causes_unknown(case):
    if known(case):
        yield {**case.history, **{key: [{**each, "cause": "unknown"} for each in case.history[key]] for key in ("incidents", "outages")}}


def incident_dropped(case):
    """A clone that only served on without a lost node needs no incident."""
    return (replaced(case, each) for each in case.incidents
            if each["least"] or any(step["kind"] in ("stop", "demote", "fail") for step in each["steps"]))


def outage_dropped(case):
    return (replaced(case, each) for each in case.outages)


def wrong_node_in_summary(case):
    """If all nodes were stopped together, an incident is right to name any."""
    together = [(step["began"], step["undone"]) for step in case.truth.named("power", *CLEAN_STOPS) if step["nodes"] == case.truth.nodes]
    return (changed(case, each, summary=other) for each in known(case) if "node" in each or not touches(case.beginning(each), together)
            if (other := with_next_node(case, each["summary"])) != each["summary"])


def one_gap_for_all(case):
    yield {"incidents": [], "outages": [], "gaps": [{**period(*case.truth.run), "text": "no majority"}]}


def gap_longer_by_a_minute(case):
    for gap in case.history["gaps"]:
        began, ended = case.span_of(gap)
        for span in [(began - 60, ended), (began, ended + 60)] * (ended > case.record["began"]):
            yield {**case.history, "gaps": [{**gap, **period(*span)} if each is gap else each for each in case.history["gaps"]]}


KINDS = [wrong_account, wrong_target, bounds_halved, bounds_doubled, bounds_of_a_day, planned_flipped, another_cause, cause_unknown,
         all_causes_unknown, incident_dropped, outage_dropped, wrong_node_in_summary, one_gap_for_all, gap_longer_by_a_minute]


def is_refused(case, history):
    """No other node contradicts the history, and no scenario expects a cause."""
    return any(complaints(Case({**case.record, "expected_cause": None, "histories": {"node1": history}}, case.truth), OF_HISTORY))
