# SPDX-License-Identifier: MIT
"""Derives from what was told which alarms stand in Alertmanager.

A message about a recovery may wait for other news. A page may not, because the next outage pages
only if the previous page has ended."""

import os
from typing import Iterator, List, NamedTuple

from .decide import PAGES, Entry, Series, Told
from .item import GATHER_S, STEADY_S, Item, Problem
from .symptoms import find_forecast, find_symptoms, is_condition
from .text import duration, name_some
from .wording import Context

LASTING_S = 30  # an outage of this length pages even if its group is flapping
BLINDNESS = "sight:"  # no group of Pacemaker has such a name


class Alarm(NamedTuple):
    problem: Problem  # its key and its severity select the alert
    may_fire: bool = True  # otherwise the alarm only keeps an alert that is already firing
    outage: str = ""  # the group that is down, or BLINDNESS
    mark: str = ""  # set if the alarm is about one symptom of the problem


def may_page(entry: Entry, series: Series, now: float, quiet_s: int) -> bool:
    """An entry that was told can outlast its outage, and then stands for the next one too."""
    item, lasted_s = entry.item, now - entry.changed_at
    if entry.told is None or item.ending or item.is_hidden:
        return False
    if "critical" in item.marks and "critical" not in entry.told:
        return False
    if item.kind == "group" and item.wait_s is None:
        return lasted_s >= quiet_s / 2  # no message about planned work comes sooner
    if series.is_flapping():
        return lasted_s >= LASTING_S
    return not entry.is_flapping or lasted_s >= GATHER_S


def comes_with_lost_node(entry: Entry, told: Told) -> bool:
    """A failed stop has the same root as the crashes before it, but its fencing is no flapping."""
    return entry.item.problem.key.startswith("group:") and any(
        each.item.kind == "node" and each.item.cause and not each.item.ending and
        abs(each.changed_at - entry.changed_at) < LASTING_S for each in told.entries.values())


def name_flapping(entry: Entry) -> str:
    """A node in standby can become the root of a group whose resources have flapped."""
    item = entry.item
    if item.cause == "resource-failed" and item.problem.key.startswith("node:"):
        return item.name
    return entry.series_of_pages().rpartition("\n")[2]


def find_flapping_alarms(told: Told, quiet_s: int) -> Iterator[Alarm]:
    why = (f"A further outage pages only if it lasts {LASTING_S} s. This alert ends after "
           f"{duration(quiet_s * 1000)} without one.")
    names = {key.rpartition("\n")[2] for key, series in told.series.items()
             if key.startswith(PAGES) and series.is_flapping()}
    # A crash loop can be too quick for any page.
    names.update(name_flapping(each) for each in told.entries.values()
                 if each.is_flapping and each.item.can_page())
    for name in sorted(names):
        summary = f"{name} is flapping"
        yield Alarm(Problem(f"flapping:{name}", "warning", summary, "", why, "clusport history"))


def set_apart(problem: Problem) -> Problem:
    """Gives a critical condition a key of its own. A pager has one incident for each key, so one
    that stays open would swallow the next outage of that group or node."""
    root, _, name = problem.key.partition(":")
    if problem.severity == "critical" and root in ("group", "node"):
        return problem._replace(key=f"fault:{name}")
    return problem


def make_own_page(item: Item, told: Told) -> Alarm:
    """Its key names this node, which alone can end the page, and may be fenced before that."""
    problem, loss, host = item.problem, item.find_loss(), os.uname().nodename
    if item.kind == "sight":
        return Alarm(problem._replace(key=f"{loss}@{host}") if loss else problem, outage=BLINDNESS)
    key, names = f"group:{item.name}", [item.name]
    if loss:
        key, names = loss, sorted(each.name for each in told.items().values()
                                  if each.is_down() and each.find_loss() == loss)
    summary = (f"{name_some(names)} {'are' if len(names) > 1 else 'is'} DOWN: "
               f"{problem.cause or 'Pacemaker does not run it'}")
    return Alarm(problem._replace(key=f"{key}@{host}", summary=summary), outage=item.name)


def make_page(item: Item, told: Told) -> Alarm:
    root, _, name = item.problem.key.partition(":")
    if root == "sight":
        return make_own_page(item, told)
    if item.kind == "group":
        return Alarm(item.problem, outage=item.name)
    if root == "fencing":  # it is news, but of the same incident as the node's groups
        return Alarm(item.problem._replace(key=f"node:{name}"), mark="fencing")
    return Alarm(set_apart(item.problem))


def find_outage_alarms(entry: Entry, told: Told, now: float, quiet_s: int) -> Iterator[Alarm]:
    item, series = entry.item, told.series.get(entry.series_of_pages(), Series())
    if series.is_flapping() and comes_with_lost_node(entry, told):
        series = Series()
    steady_s = STEADY_S if item.kind == "sight" else GATHER_S
    has_ended = bool(item.ending) and now - entry.changed_at >= steady_s
    if not has_ended:
        yield make_page(item, told)._replace(may_fire=may_page(entry, series, now, quiet_s))
        yield Alarm(item.problem._replace(severity="warning"), may_fire=False)


def find_symptom_alarms(entry: Entry, context: Context) -> Iterator[Alarm]:
    """A symptom keeps its alert for as long as it counts as told, so that it fires only when it is
    news. The failed resources of a group that is down belong to its page."""
    item = entry.item
    if item.ending and item.can_page():
        return
    symptoms = {} if item.ending else find_symptoms(item, context.problems)
    told = entry.told or []
    for mark in sorted({*told, *symptoms}):
        if item.kind != "problem" and not is_condition(mark):
            continue
        if mark in symptoms:
            symptom = symptoms[mark]
            problem = item.problem._replace(severity=symptom.severity, summary=symptom.text)
            yield Alarm(set_apart(problem), mark in told and not entry.is_flapping, mark=mark)
        else:
            yield Alarm(set_apart(item.problem), may_fire=False, mark=mark)


def find_alarms(told: Told, now: float, context: Context) -> List[Alarm]:
    """The alarms come in the order in which their words should be preferred."""
    lasting = [each for each in told.entries.values() if not each.item.ending]
    lasting.sort(key=lambda each: not each.item.is_down())
    ended = [each for each in told.entries.values() if each.item.ending and each.told is not None]
    outages: List[Alarm] = []
    warnings: List[Alarm] = []
    for entry in lasting + ended:
        item = entry.item
        if item.can_page():
            outages += find_outage_alarms(entry, told, now, context.quiet_s)
        else:
            # A lost node is a warning once the page for its groups has ended.
            may_fire = entry.told is not None and item.problem.severity != "critical"
            why = item.problem.why.splitlines() + find_forecast(item, context.problems)
            problem = item.problem._replace(severity="warning", why="\n".join(why))
            warnings.append(Alarm(problem, may_fire))
    symptoms = [alarm for each in lasting + ended for alarm in find_symptom_alarms(each, context)]
    return warnings + outages + symptoms + list(find_flapping_alarms(told, context.quiet_s))
