# SPDX-License-Identifier: MIT
"""A symptom is a part of a problem that is news in itself: a condition, a failed resource or a
group at risk. Its mark identifies it in what was told, and the status has its words."""

from typing import Dict, List, NamedTuple

from .item import Item, Json, Problem
from .text import plain

URGENT, WAITING = "fault ", "condition "  # the marks of conditions begin with one of these
RESOURCE, FAILED = "resource ", " failed"  # a group has "resource NAME", a problem "NAME failed"


class Symptom(NamedTuple):
    text: str
    severity: str = "warning"
    resource: str = ""  # the one that has failed


def rate(listed: Json) -> str:
    """Returns the severity with which a problem or a condition is told."""
    return str(listed["severity"] if listed["urgent"] else listed["lasting"])


def to_problem(listed: Json) -> Problem:
    problem = Problem(*(listed.get(field, "") for field in Problem._fields))
    return problem._replace(severity=rate(listed))


def is_condition(mark: str) -> bool:
    return mark.startswith((URGENT, WAITING))


def mark_condition(condition: Json) -> str:
    prefix = URGENT if condition["urgent"] else WAITING
    return f"{prefix}{condition['id']}"


def mark_effect(effect: Json) -> str:
    return f"{effect['name']} {effect['effect']}"


def is_told_by_incident(listed: Json, condition: Json) -> bool:
    """The failures of a crash loop are told as outages, and then as flapping."""
    return bool(condition["id"].startswith("crash-loop:") and listed["incidents"])


def adds_nothing_to_incidents(listed: Json) -> bool:
    conditions = listed.get("conditions", [])
    return bool(conditions) and not listed["affects"] and all(
        is_told_by_incident(listed, each) for each in conditions)


def mark_conditions(listed: Json, reports_risks: bool) -> List[str]:
    conditions = [each for each in listed.get("conditions", [])
                  if rate(each) != "info" and not is_told_by_incident(listed, each)]
    return [mark_condition(each) for each in conditions if reports_risks or not each["risk_only"]]


def describe_failure(resource: str) -> Symptom:
    return Symptom(f"{resource} has failed", resource=resource)


def find_listed(item: Item, problems: List[Json]) -> Json:
    return next((each for each in problems if each["key"] == item.problem.key), {})


def find_forecast(item: Item, problems: List[Json]) -> List[str]:
    """Returns the lines that explain a risk. They would distract from an outage."""
    if item.kind != "problem":
        return []
    lines = find_listed(item, problems).get("forecast", "").splitlines()
    return [f"At the next failure: {plain(line)}" for line in lines]


def find_symptoms(item: Item, problems: List[Json]) -> Dict[str, Symptom]:
    """Returns the item's symptoms by mark, as far as the status still lists them."""
    listed = find_listed(item, problems)
    found = {}
    for mark in item.marks:
        if mark.startswith(RESOURCE):
            found[mark] = describe_failure(mark[len(RESOURCE):])
        elif mark.endswith(FAILED) and item.problem.key.startswith(("group:", "node:")):
            found[mark] = describe_failure(mark[:-len(FAILED)])
    for effect in listed.get("affects", []):
        found.setdefault(mark_effect(effect), Symptom(effect["text"]))
    for condition in listed.get("conditions", []):
        found[mark_condition(condition)] = Symptom(condition["text"], rate(condition))
    return {mark: found[mark] for mark in item.marks if mark in found}
