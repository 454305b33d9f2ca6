# SPDX-License-Identifier: MIT
"""Puts problems into words. A message is a list of lines, of which the first is the subject."""

from typing import List

from .problems import Json, Problem, length_of
from .text import duration, name_some, plain

LISTED = 20


def describe_problem(problem: Problem, shows_end: bool) -> str:
    label = " (node)" if problem.kind == "node" else f" (incident {problem.record})" if problem.record else ""
    if not (shows_end and problem.ending):
        return f"{plain(problem.name)}{label}: {problem.details}"
    return f"{plain(problem.name)}{label}: " + (f"{problem.details}, " if problem.record else "") + problem.ending


def select_subjects(problems: List[Problem]) -> List[Problem]:
    """Returns the problems of the most important kind. Those with a record come first, because it explains them."""
    kind = min((each.kind for each in problems), key=["incident", "down", "node", "risk"].index)
    return sorted((each for each in problems if each.kind == kind), key=lambda each: (not each.record, each.record, each.name))


def name_subjects(subjects: List[Problem]) -> str:
    first, count = subjects[0], len(subjects)
    if first.kind == "incident":
        return f"incident of {plain(first.name)}" if count == 1 else f"incidents of {count} groups"
    names = name_some([each.name for each in subjects]) if count == 1 or first.kind == "node" else f"{count} groups"
    return f"{names} {'is' if count == 1 else 'are'}"


def compose(cluster: str, subjects: List[Problem], verb: str, listed: List[Problem], shows_ends: bool) -> List[str]:
    first = subjects[0]
    listed = sorted(listed, key=lambda each: (each.kind != "node", shows_ends and bool(each.ending), each.kind != first.kind, each.record))
    lines = [f"Cluster {plain(cluster)}: {name_subjects(subjects)} {verb}: {first.summary}"]
    lines += [describe_problem(each, shows_ends) for each in listed[:LISTED]]
    lines += [f"and {len(listed) - LISTED} more"] * (len(listed) > LISTED)
    command = ("check" if first.kind == "risk" else "status" if not first.record else
               f"why --outage {first.record}" if first.kind == "node" else f"why {first.record}")
    return lines + [f"Details: clusport {command}"]


def describe_alarm(cluster: str, problems: List[Problem], is_worse: bool, quiet_s: int) -> List[str]:
    """The ends that are already known get the next message."""
    subjects = select_subjects(problems)
    first = subjects[0]
    if first.kind == "incident":
        verb = "got worse" if is_worse else "began again" if first.is_repeat else "began"
    elif first.kind == "risk":
        verb = "at risk"
    else:
        verb = f"still down after {duration(quiet_s * 1000)}" if first.wait_s is None else "still down" if is_worse else "down"
    return compose(cluster, subjects, verb, problems, False)


def describe_end(cluster: str, ended: List[Problem], lasting: List[Problem]) -> List[str]:
    subjects = select_subjects(ended)
    first = subjects[0]
    if first.kind != "incident":
        verb = "no longer at risk" if first.kind == "risk" else "no longer down"
        subjects[0] = first._replace(summary=first.ending or "")
    elif not all(each.downtime for each in subjects):
        verb = "ended"
    elif len(subjects) == 1:
        verb = f"ended after {' to '.join(map(duration, first.downtime))} of downtime"
    else:
        verb = f"ended after up to {duration(max(each.downtime[-1] for each in subjects))} of downtime"
    return compose(cluster, subjects, verb, ended + [each._replace(details=f"still down, {each.details}") for each in lasting], True)


def describe_rest(cluster: str, problems: List[Problem]) -> List[str]:
    """Describes a topic of which only a part is over."""
    subjects = select_subjects([each for each in problems if not each.ending])
    verb = {"incident": "still open", "risk": "still at risk"}.get(subjects[0].kind, "still down")
    return compose(cluster, subjects, verb, problems, True)


def describe_pause(cluster: str, gap: Json) -> List[str]:
    length = duration(length_of(gap) * 1000)
    return [f"Cluster {plain(cluster)}: nobody could see the cluster for {length}: {plain(gap['text'])}",
            f"That began {gap['began'][:19].replace('T', ' ')} UTC, and is over. Groups may have been down meanwhile.",
            "Details: clusport history"]
