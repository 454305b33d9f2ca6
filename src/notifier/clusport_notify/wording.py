# SPDX-License-Identifier: MIT
"""Puts items into words. The first line of a message says what is true now, and the cause and the next step follow."""

import re
from typing import List, NamedTuple, Tuple

from .item import MIGRATED, STUCK, Item, Json
from .outbox import Message
from .symptoms import Symptom, adds_nothing_to_incidents, find_forecast, find_symptoms, is_condition
from .text import duration, moment, name_some, plain, seconds_of

LISTED = 20
AFTER_CHANGE = {"cluster:forecast", "cluster:health-unknown"}
# These are the words for one name and for several, by kind and ending. The first that applies heads the message.
PHRASES = [("group", "", "is {still}DOWN", "are {still}DOWN"),
           ("sight", "", "cannot see the cluster", "cannot see the cluster"),
           ("group", "flapping", "keeps failing", "keep failing"),
           ("group", "offline", "is now offline", "are now offline"),
           ("group", "over", "runs{on} again{after}", "run{on} again{after}"),
           ("node", "", "is {still}down", "are {still}down"),
           ("problem", "", "", ""),
           ("node", "over", "is back{after}", "are back{after}"),
           ("node", "offline", "was removed", "were removed"),
           ("failback", "over", "runs{on} again{after}", "run{on} again{after}"),
           ("sight", "over", "sees the cluster again{after}", "see the cluster again{after}"),
           ("group", "unproven", "runs{on}, and may have been down{during}", "run{on}, and may have been down{during}"),
           ("migration", "flapping", "keeps migrating", "keep migrating"),
           ("migration", "over", "migrated live{to}{took}", "migrated live{to}{took}"),
           ("fault", "over", "kept running", "kept running"),
           ("pause", "over", "was paused{during}", "were paused{during}"),
           ("problem", "over", "", "")]


class Context(NamedTuple):
    cluster: str
    quiet_s: int
    is_silenced: bool = False
    problems: List[Json] = []  # those of the current status


class Part(NamedTuple):
    item: Item
    is_news: bool
    was_told: bool
    is_flapping: bool
    new_marks: List[str]

    def rank(self) -> int:
        """Returns its place in PHRASES."""
        states, ending = [each[:2] for each in PHRASES], "flapping" if self.is_flapping and self.item.ending else self.item.ending
        ending = "over" if ending == "unproven" and self.was_told else ending
        kind = "migration" if MIGRATED in self.item.marks else self.item.kind
        return states.index((kind, ending) if (kind, ending) in states else ("group", ending))

    def order(self) -> Tuple[bool, bool, int, bool, str]:
        """News comes first, and no recovery comes before a critical condition."""
        item = self.item
        is_old = not (self.is_news or item.is_down())
        is_grave = not item.ending and (item.kind in ("group", "sight") or "critical" in item.marks)
        return is_old, not is_grave, self.rank(), not self.is_news, item.name


def describe_downtime(items: List[Item]) -> str:
    if not all(any(each.downtime) for each in items):
        return ""
    least, most = (max(each.downtime[i] for each in items) for i in (0, 1))
    if len(items) > 1 or not least:
        return f"up to {duration(most)}"
    return duration(least) + f" to {duration(most)}" * (most - least > max(least // 4, 1000))


def describe_state(parts: List[Part]) -> str:
    """The parts have the same rank."""
    items, first = [each.item for each in parts], parts[0].item
    if first.kind == "problem":
        return "resolved: " * bool(first.ending) + plain(first.problem.summary)
    time, phrase = describe_downtime(items), PHRASES[parts[0].rank()][2 if len(parts) == 1 else 3]
    if first.kind == "node" and not first.ending and all(each.problem.fencing in ("ordered", "failed") for each in items):
        phrase = "may still be running"
    node = plain(first.node) if all(each.node == first.node for each in items) else ""
    took = duration(first.downtime[1]) if len(items) == 1 and time else time
    return name_some([each.name for each in items]) + " " + phrase.format(
        still="still " * all(each.was_told for each in parts), during=time and f" for {time}", after=time and f" after {time}",
        on=node and f" on {node}", to=node and f" to {node}", took=took and f" in {took}")


def describe_cause(item: Item) -> str:
    if item.kind == "problem" or item.problem.cause in ("", f"{item.name} is down"):
        return ""
    return f": {plain(item.problem.cause)}"


def describe_common_cause(items: List[Item]) -> str:
    """A group speaks for its dependents. Other words that differ may still mean one cause."""
    roots = {each.problem.key for each in items}
    speakers = [each for each in items if roots == {f"group:{each.name}"}] or items
    causes = set(map(describe_cause, speakers))
    return causes.pop() if len(causes) == 1 else ""


def find_severity(parts: List[Part]) -> str:
    alarms = {"warning" if each.item.ending else each.item.problem.severity for each in parts
              if each.is_flapping or each.item.is_down() or (each.is_news and not each.item.ending)}
    return "critical" if "critical" in alarms else "warning" if alarms else "ok" if any(each.was_told for each in parts) else "info"


def name_command(item: Item) -> str:
    if item.records:
        return f"clusport why {'--outage ' * (item.kind == 'node')}{max(map(int, item.records))}"
    return "clusport history" if item.ending else "clusport status"


def find_new_symptoms(part: Part, context: Context) -> List[Symptom]:
    """The first message about a lost node or a risk already covers its resources and groups."""
    new = []
    for mark, symptom in find_symptoms(part.item, context.problems).items():
        if mark not in part.new_marks:
            continue
        if symptom.resource:
            is_wanted = part.item.problem.key.startswith("group:")
        else:
            is_wanted = is_condition(mark) and not part.item.ending
        if is_wanted or (part.was_told and not part.item.ending):
            new.append(symptom)
    return new


def is_named(symptom: Symptom, text: str) -> bool:
    name = re.escape(plain(symptom.resource or symptom.text))
    return bool(re.search(rf"(?<![\w-]){name}(?![\w-])", text))


def name_new_symptoms(lines: List[str], parts: List[Part], context: Context) -> List[str]:
    """Adds the symptoms that the words of their root leave out. The first line is a mail's subject,
    so it says what is new about a problem that was told before."""
    first, *rest = lines
    if parts[0].was_told and not parts[0].item.ending:
        for symptom in find_new_symptoms(parts[0], context)[:1]:
            if not is_named(symptom, parts[0].item.problem.cause):
                first += f"; now also: {plain(symptom.text)}"
    added: List[str] = []
    for part in parts:
        for symptom in find_new_symptoms(part, context):
            said = "\n".join([first, part.item.problem.cause, *rest, *added])
            if len(added) < LISTED and not is_named(symptom, said):
                added.append(f"Also: {plain(symptom.text)}")
    return [first, *rest, *added]


def describe_other(listed: Json) -> str:
    label = "Under way" if listed["kind"] == "planned" else "Also wrong"
    return f"{label}: {plain(listed['summary'])}"


def compose(parts: List[Part], follows_silence: bool, context: Context) -> Message:
    keys = {each.item.problem.key for each in parts if not each.item.ending}
    # Good news must not pass for more than it is. But the change that it tells has always just outdated the forecast.
    others = [describe_other(each) for each in context.problems if each["key"] not in keys | AFTER_CHANGE and
              (each["lasting"] != "info" or each["kind"] == "stopped") and not each["risk_only"] and
              not adds_nothing_to_incidents(each)]
    if not parts:
        title = "the silence is over"
        return Message([f"Cluster {context.cluster}: {title}", *others[:LISTED], "Details: clusport status"], "info", title)
    parts = sorted(parts, key=Part.order)
    first, heads = parts[0].item, [each for each in parts if each.rank() == parts[0].rank()]
    title, cause = describe_state(heads), describe_common_cause([each.item for each in heads])
    lasting = [each.item for each in parts if not each.item.ending]
    lines = [f"Cluster {context.cluster}: {title}{cause}"]
    lines += ([f"Still wrong: {plain(each.problem.summary)}" for each in lasting[:1]] if first.ending else
              [f"Why: {plain(line)}" for line in first.problem.why.splitlines()])
    lines = name_new_symptoms(lines, parts, context)
    if not first.ending:
        lines += find_forecast(first, context.problems)
    stuck = [each.name for each in lasting if STUCK in each.marks]
    lines += [f"Nothing is starting {name_some(stuck)}."] * bool(stuck)
    lines += [f"Next: {plain(line)}" for each in lasting[:1] for line in each.problem.advice.splitlines()]
    lines += [f"Began: {moment(seconds_of(first.problem.since))}"] if first.problem.since else []
    if any(each.is_flapping for each in parts):
        lines.append(f"This is flapping. The next message follows when it gets worse, or has not changed for {duration(context.quiet_s * 1000)}.")
    lines += ["The silence is over."] * follows_silence
    for each in parts[:LISTED] if len(parts) > 1 else []:
        lines.append(f"- {describe_state([each])}" + describe_cause(each.item) * (describe_cause(each.item) != cause and (each.is_news or each in heads)))
    lines += [f"and {len(parts) - LISTED} more"] * (len(parts) > LISTED)
    return Message([*lines, *others[:LISTED], f"Details: {name_command(first)}"], find_severity(parts), title)
