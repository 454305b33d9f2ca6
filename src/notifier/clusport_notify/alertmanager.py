# SPDX-License-Identifier: MIT
"""Keeps Prometheus's Alertmanager up to date with the alarms.

Alertmanager knows an alert by its labels, and notifies only of a new one. It resolves an alert at
its end, so that is distant while an alarm stands. It forgets all alerts when it restarts, so they
are repeated, and so are their ends."""

import json
import os
import time
import zlib
from typing import Dict, List, Optional, Set

from . import node_state
from .alarms import BLINDNESS, Alarm
from .attempt import Attempt, Result
from .item import LOSS, Json
from .library import CallFailed, Library
from .log import complain_once
from .symptoms import URGENT, is_condition

# An alert is named by its severity, its key and perhaps a mark. It has "endsAt" once it is over.
# "covers" lists the outages and symptoms that it stands for; release 1.2 has not stored that.
Alerts = Dict[str, Json]

NAME = "alerts"
SIGHT = "critical sight"
DISTANT_S = 365 * 86400
REPEAT_S, RETRY_S = 60, 4
REPEAT_END_S, KEEP_END_S = 15, 300
DEFAULT_CLUSTER_NAME = "cluster"
JOURNAL_FAULTS = ("journal-write", "journal-full")


def timestamp(ahead_s: int = 0) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + ahead_s))


def has_long_ended(alert: Json) -> bool:
    return "endsAt" in alert and alert["endsAt"] < timestamp(-KEEP_END_S)


def select_firing(alerts: Alerts) -> Alerts:
    return {name: each for name, each in alerts.items() if "endsAt" not in each}


def is_blindness(name: str, alert: Json) -> bool:
    return name == SIGHT or BLINDNESS in alert.get("covers", [])


def list_host_names(node: str) -> Set[str]:
    """Only a node knows its host name, but that usually has the same form as ours."""
    _, dot, domain = os.uname().nodename.partition(".")
    return {node, node.partition(".")[0] + dot + domain}


def label_cluster(status: Json) -> str:
    """Single machines with the default name would otherwise resolve each other's alerts."""
    is_unnamed = status["cluster"] == DEFAULT_CLUSTER_NAME and len(status["nodes"]) == 1
    return str(status["nodes"][0]["name"] if is_unnamed else status["cluster"])


def end_unknown_page(summary: str, **labels: str) -> Json:
    """Returns the end of a page that may have been sent. It is dated back so that it is not
    repeated, because a node may send the same page again."""
    past = timestamp(-KEEP_END_S - 1)
    return {"labels": {"alertname": "ClusPort", "severity": "critical", **labels},
            "annotations": {"summary": summary}, "startsAt": past, "endsAt": past}


def end_blindness(node: str, status: Json) -> Alerts:
    """Returns ends for the pages that a node may have sent before it was fenced."""
    others = [each["name"] for each in status["nodes"] if each["name"] != node]
    return {f"critical {key} of {host}": end_unknown_page(
                f"{node} was fenced", cluster=status["cluster"], node=host, problem=key)
            for host in list_host_names(node)
            for key in ["sight", *(f"{LOSS}{other}@{host}" for other in others)]}


def end_disk_pages(node: str, cluster: str) -> List[Json]:
    """Returns ends for the pages about this node's disk, which that disk could not record."""
    host, summary = os.uname().nodename, f"the journal of {node} can be written"
    symptoms: List[Json] = [{}]
    symptoms += [{"symptom": f"{URGENT}{kind}:{node}:"} for kind in JOURNAL_FAULTS]
    # The sender pages until the service gives up the journal, and the lookout afterwards.
    speakers: List[Json] = [{}, {"node": host}]
    ends = [end_unknown_page(summary, cluster=cluster, problem=f"fault:{node}", **speaker, **each)
            for speaker in speakers for each in symptoms]
    # If the service could not start, the lookout has not learnt the cluster's name.
    return ends + [end_unknown_page(summary, cluster=name, node=host, problem="sight")
                   for name in (cluster, "")]


def has_journal_fault(node: str, status: Json) -> bool:
    return any(each["kind"] in JOURNAL_FAULTS and each["node"] == node
               for problem in status["problems"] for each in problem.get("conditions", []))


def name_alert(alarm: Alarm) -> str:
    return f"{alarm.problem.severity} {alarm.problem.key}"


def name_subject(alarm: Alarm) -> str:
    """Returns the alarm's element of "covers", or an empty string if it needs none."""
    if is_condition(alarm.mark):
        return alarm.mark
    if alarm.mark:
        return f"{alarm.problem.key} {alarm.mark}"
    return alarm.outage


def find_homes(firing: Alerts, alarms: List[Alarm]) -> Dict[str, str]:
    """Returns the names of the alerts that keep their subjects, by subject. A group keeps its page
    even if its root changes, unless that page would swallow a new outage."""
    homes = {subject: name for name, each in firing.items() for subject in each.get("covers", [])}
    down = [each for each in alarms if each.outage and each.may_fire]
    needed = {name_alert(each) for each in down if each.outage not in homes}
    for alarm in down:
        home = homes.get(alarm.outage, "")
        if home in needed or home.startswith("warning"):
            homes.pop(alarm.outage)
    return homes


def annotate(alarm: Alarm) -> Json:
    problem = alarm.problem
    return {"summary": problem.summary, "current_severity": problem.severity,
            "description": "\n".join(filter(None, [problem.why, problem.advice]))}


def follow_alarms(old: Alerts, alarms: List[Alarm], common_labels: Json) -> Alerts:
    """Fires an alert for each alarm that has none, and ends those without an alarm."""
    firing = select_firing(old)
    homes = find_homes(firing, alarms)
    alerts: Alerts = {}
    for alarm in alarms:
        name, subject = name_alert(alarm), name_subject(alarm)
        labels = {"alertname": "ClusPort", **common_labels, "problem": alarm.problem.key,
                  "severity": alarm.problem.severity}
        if subject in homes:
            name = homes[subject]
        elif alarm.mark and "covers" in firing.get(name, {}):
            name += f" {alarm.mark}"
            labels["symptom"] = alarm.mark
        if name not in firing and not alarm.may_fire:
            continue
        if name not in alerts:
            before = firing.get(name, {"labels": labels, "startsAt": timestamp()})
            alerts[name] = {**before, "covers": []}
            if alarm.may_fire:
                alerts[name]["annotations"] = annotate(alarm)
        if subject and (alarm.may_fire or subject in homes):
            alerts[name]["covers"] = sorted({*alerts[name]["covers"], subject})
    for name, alert in old.items():
        alerts.setdefault(name, {"endsAt": max(timestamp(), alert["startsAt"]), **alert})
    return alerts


def outline(alerts: Alerts) -> Json:
    """Leaves out the words, because their changes are not worth a write."""
    return {name: (each.get("endsAt"), each.get("covers")) for name, each in alerts.items()}


def encode(alerts: List[Json]) -> bytes:
    """If our clock is ahead, Alertmanager prefers the distant end to the real one. An alert without
    a duration erases the former."""
    posted = []
    for each in alerts:
        alert = {field: value for field, value in each.items() if field != "covers"}
        if "endsAt" in alert:
            posted.append({**alert, "endsAt": alert["startsAt"]})
        posted.append({"endsAt": timestamp(DISTANT_S), **alert})
    return json.dumps(posted).encode()


class Feed:
    def __init__(self, library: Library, has_booted: bool = False) -> None:
        self.library, self.cluster, self.is_sender = library, "", False
        # Another node may have ended the page from before the boot. A repetition would page anew.
        self.repeats_blindness = not has_booted
        self.fenced: Set[int] = set()  # the outages for whose nodes the pages were ended
        self.own: Alerts = node_state.load(NAME)
        self.shared: Alerts = {}
        self.disk_ends: List[Json] = []  # see end_earlier_pages()
        self.has_ended_earlier_pages = False
        self.serial = 0  # it counts the changes of `shared`, so that no restore undoes any
        self.accepted: Dict[str, List[Json]] = {}  # these three are by recipient
        self.due_at: Dict[str, float] = {}
        self.failing_since: Dict[str, float] = {}

    def is_delivered(self, alert: Json) -> bool:
        return bool(self.accepted) and all(alert in each for each in self.accepted.values())

    def without_old_ends(self, alerts: Alerts) -> Alerts:
        return {name: each for name, each in alerts.items()
                if not (has_long_ended(each) and self.is_delivered(each))}

    def find_own_subjects(self) -> Set[str]:
        return {subject for each in select_firing(self.own).values()
                for subject in each.get("covers", [])}

    def update_own(self, alarms: List[Alarm], is_clear: bool) -> None:
        old, labels = self.own, {"cluster": self.cluster, "node": os.uname().nodename}
        self.own = follow_alarms(self.without_old_ends(old), alarms, labels)
        for name, alert in select_firing(old).items():
            if is_blindness(name, alert) and "endsAt" in self.own[name] and not is_clear:
                self.own[name] = alert  # a crash has come before the lookout's state was saved
        self.repeats_blindness |= any(each.may_fire and each.outage == BLINDNESS for each in alarms)
        if outline(self.own) != outline(old):
            node_state.save(NAME, self.own)

    def update_shared(self, alarms: List[Alarm], is_silenced: bool) -> None:
        try:
            serial, stored = json.loads(zlib.decompress(self.library.read(NAME)).decode())
        except CallFailed:
            serial, stored = None, {}
        except (zlib.error, ValueError, TypeError):
            serial, stored = 0, {}
        if serial and serial > self.serial:
            self.serial, self.shared = serial, stored
        self.shared = self.without_old_ends(self.shared)
        if not is_silenced:
            paged = self.find_own_subjects()  # this node has paged for them while it had no leader
            alarms = [each._replace(may_fire=False) if each.outage in paged else each
                      for each in alarms]
            self.shared = follow_alarms(self.shared, alarms, {"cluster": self.cluster})
        if serial is not None and outline(self.shared) != outline(stored):
            data = zlib.compress(json.dumps([self.serial + 1, self.shared]).encode())
            try:
                self.library.write(NAME, data)
                self.serial += 1
            except CallFailed as error:
                complain_once(NAME, "cannot record the alerts in the cluster, so another node "
                                    f"cannot resolve them: {error}")

    def update(self, status: Optional[Json], shared: Optional[List[Alarm]], own: List[Alarm],
               is_clear: bool, is_silenced: bool) -> None:
        """`shared` is None unless this node sends for the cluster. During a silence the alerts stay
        as they are."""
        self.cluster = label_cluster(status) if status else self.cluster
        self.is_sender = shared is not None
        if not is_silenced:
            self.update_own(own, is_clear)
        if shared is not None:
            self.update_shared(shared, is_silenced)

    def end_pages_of(self, fenced: List[Json], status: Json) -> None:
        """`fenced` has the outages of the nodes that are fenced, and so cannot end their pages."""
        for outage in fenced:
            if outage["id"] not in self.fenced:
                self.fenced.add(outage["id"])
                self.shared.update(end_blindness(outage["node"], status))

    def end_earlier_pages(self, node: str, status: Optional[Json]) -> None:
        """Ends, once, the pages that an earlier run has sent about this node's disk. `status` is
        None unless it is current. A fault withdraws the ends that have not arrived yet."""
        if self.disk_ends and all(map(self.is_delivered, self.disk_ends)):
            self.has_ended_earlier_pages = True
        if self.has_ended_earlier_pages or not status or has_journal_fault(node, status):
            self.disk_ends = []
        elif not self.disk_ends:
            known = [each["labels"] for each in (*self.own.values(), *self.shared.values())]
            self.disk_ends = [each for each in end_disk_pages(node, label_cluster(status))
                              if each["labels"] not in known]

    def due(self, recipients: List[str]) -> List[Attempt]:
        """The sender posts even an empty list: its heartbeat says that alerts would arrive."""
        alerts = [each for name, each in self.own.items()
                  if self.repeats_blindness or "endsAt" in each or not is_blindness(name, each)]
        if self.is_sender:
            alerts += self.shared.values()
        alerts += self.disk_ends
        self.accepted = {name: [each for each in self.accepted.get(name, []) if each in alerts]
                         for name in recipients}
        attempts = []
        for recipient, accepted in self.accepted.items():
            is_due = time.monotonic() >= self.due_at.get(recipient, 0)
            if recipient not in self.failing_since:
                is_due |= any(each not in accepted for each in alerts)
            wanted = [each for each in alerts if not (has_long_ended(each) and each in accepted)]
            if is_due and (wanted or self.is_sender):
                attempts.append(Attempt("alertmanager", recipient, alerts=wanted))
        return attempts

    def note_result(self, attempt: Attempt, result: Result) -> None:
        recipient, clock = attempt.recipient, time.monotonic()
        if result.error:
            self.due_at[recipient] = clock + RETRY_S
            self.failing_since.setdefault(recipient, clock)
            return
        has_end = any("endsAt" in each for each in attempt.alerts)
        self.due_at[recipient] = clock + (REPEAT_END_S if has_end else REPEAT_S)
        self.failing_since.pop(recipient, None)
        old_ends = [each for each in self.accepted.get(recipient, []) if has_long_ended(each)]
        self.accepted[recipient] = attempt.alerts + old_ends

    def failing_s(self) -> float:
        """Returns for how long no Alertmanager has accepted the alerts."""
        clock = time.monotonic()
        return min((clock - self.failing_since.get(each, clock) for each in self.accepted),
                   default=0)
