# SPDX-License-Identifier: MIT
"""Reads the table of the engines' differences in docs/COMPATIBILITY.md. Each row has a function
here, which says whether a Difference of twins.py is of that kind. `seen` has all that each engine
has shown after the call."""

import re

from files import read
from harness import SOURCE

NOT_SUPPORTED, NOT_IMPLEMENTED, IO_PENDING = 50, 120, 997
NO_HOST, GROUP_NOT_FOUND, INVALID_STATE, PROPERTIES_STORED = 5005, 5013, 5023, 5024
STATE_EVENTS = ("GROUP_STATE_V2", "RESOURCE_STATE_V2")
STATE_AFTER = "state after the call"


def results(seen):
    return tuple(each["result", ""] for each in seen)


def is_within(part, whole):
    """Returns whether one list of events is the other one with some left out."""
    rest = iter(whole or [])
    return all(each in rest for each in part or [])


def without_pending(states):
    return [each for each in states or [] if "Pending" not in each]


def is_detour(d):
    """Returns whether the engines differ on their way. The final states are another aspect."""
    return d.aspect in STATE_EVENTS


def is_placement(d, seen):
    if d.aspect == "GROUP_STATE_V2" and ("GROUP_OWNER_NODE_V2", d.name) in seen[1]:
        return (d.embedded, d.pacemaker) == (None, ["Offline"])
    if d.aspect in ("Group owner", "Group DefaultOwner", "Resource owner"):
        return not d.function.startswith("CreateClusterGroup") and bool(d.pacemaker)
    return d.aspect in ("GROUP_OWNER_NODE_V2", "NODE_GROUP_GAINED_V2", "NODE_GROUP_LOST_V2")


def is_move_or_restart(d, seen):
    if d.function.startswith("MoveClusterGroup") and results(seen) == (NO_HOST, 0):
        return d.aspect == "result" or is_detour(d)
    if d.function == "RestartClusterResource":
        return d.aspect == "GROUP_STATE_V2"
    if d.aspect == "NODE_COMMON_PROPERTY_V2":
        return not d.embedded and set(d.pacemaker) == {"NodeDrainStatus"}
    if d.function == "PauseClusterNodeEx" and d.aspect == "result":
        return results(seen) == (0, IO_PENDING)
    return d.function == "PauseClusterNodeEx" and is_detour(d)


def has_only_providers(d, seen):
    if d.aspect == "GROUP_STATE_V2":
        states = tuple(each.get(("Group state", d.name)) for each in seen)
        return states == ("Offline", "PartialOnline")
    return (d.embedded, d.pacemaker) == ("Offline", "PartialOnline")


def is_skipped_pending(d, _seen):
    if d.aspect == "result":
        return (d.embedded, d.pacemaker) == (IO_PENDING, 0)
    return (is_detour(d) and is_within(d.pacemaker, d.embedded) and
            without_pending(d.embedded) == without_pending(d.pacemaker))


def is_recovery(d, seen):
    if d.aspect == STATE_AFTER:
        return d.function == "FailClusterResource"
    if not is_detour(d):
        return False
    has_failure = seen[0]["failed before", ""] or "Failed" in (d.embedded or [])
    return has_failure and is_within(without_pending(d.embedded), d.pacemaker)


def is_incomplete_start(d, seen):
    if d.function == "OnlineClusterResource" and results(seen) == (IO_PENDING, INVALID_STATE):
        return seen[0][STATE_AFTER, ""] == "Failed"
    return is_detour(d) and d.pacemaker is None and "incomplete" in seen[0]["failed before", ""]


def is_changed_parameter(d, seen):
    return results(seen) == (PROPERTIES_STORED, 0) and (
        d.aspect in ("result", STATE_AFTER) or is_detour(d))


def is_call_while_pending(d, seen):
    if d.aspect == STATE_AFTER and d.function.startswith("Offline"):
        return (d.embedded, d.pacemaker) == ("OfflinePending", "OnlinePending")
    if d.embedded == ["OnlinePending", "OfflinePending", "Offline"]:
        return d.pacemaker == ["OnlinePending", "Online", "OfflinePending", "Offline"]
    return d.aspect == "result" and results(seen) == (INVALID_STATE, IO_PENDING)


def is_wish_of_group(d, _seen):
    return d.aspect == "Group PersistentState"


def is_order_of_pcs(d, seen):
    if d.aspect == "result":
        return d.function == "RemoveClusterResourceDependency" and d.pacemaker == NOT_SUPPORTED
    aspects = ("Resource dependencies", "RESOURCE_DEPENDENCIES_V2", "RESOURCE_DEPENDENTS_V2")
    return d.aspect in aspects and seen[1]["groups", ""].get(d.name) == "plain"


def is_setting_or_note(d, _seen):
    def others(names):
        return [each for each in names or []
                if not re.match(r"Pacemaker\.|ResourceSpecificStatus|StatusDescription", each)]
    if d.aspect.endswith("PROPERTY_V2"):
        return others(d.embedded) == others(d.pacemaker)
    return " Pacemaker." in d.aspect


def is_name_of_network(d, _seen):
    return d.aspect.startswith("NETINTERFACE_") and d.name in ("node1 - eth0", "node1 - link 0")


def is_core_group(d, _seen):
    return d.function == "OpenClusterGroup" and (d.embedded, d.pacemaker) == (0, GROUP_NOT_FOUND)


def is_for_one_engine(d, seen):
    if d.function == "SetClusterQuorumResource":
        return results(seen) == (0, NOT_IMPLEMENTED)
    return d.function == "ClusportSetMaintenanceMode" and results(seen) == (NOT_SUPPORTED, 0)


RULES = {
    "owner": is_placement,
    "move, drain and restart": is_move_or_restart,
    "only providers run": has_only_providers,
    "short operation": is_skipped_pending,
    "start without a required property": is_incomplete_start,
    "failure": is_recovery,
    "private property of a running resource": is_changed_parameter,
    "call for a pending object": is_call_while_pending,
    "`PersistentState` of a group": is_wish_of_group,
    "dependencies in a group of pcs": is_order_of_pcs,
    "settings and notes": is_setting_or_note,
    "core group": is_core_group,
    "names of networks": is_name_of_network,
    "quorum resource, maintenance mode": is_for_one_engine,
}
TABLE = read(f"{SOURCE}/docs/COMPATIBILITY.md").split("## The two engines")[1].split("\n## ")[0]
ROWS = re.findall(r"^\| (.*?) \|", TABLE, re.M)[2:]


def find_row(difference, seen):
    """Returns the row that lists the difference, or None. An event of version 1 has no content, so
    it may differ where those of version 2 do."""
    row = next((each for each in ROWS if RULES[each](difference, seen)), None)
    if row or not re.fullmatch("[A-Z]+_(STATE|PROPERTY)", difference.aspect):
        return row
    kind, what = difference.aspect.split("_")
    flags = ["STATE"] if what == "STATE" else ["COMMON_PROPERTY", "PRIVATE_PROPERTY", "DEPENDENCIES"]
    for flag in flags:
        aspect = f"{kind}_{flag}_V2"
        embedded, pacemaker = (each.get((aspect, difference.name)) for each in seen)
        if embedded != pacemaker:
            return find_row(
                difference._replace(aspect=aspect, embedded=embedded, pacemaker=pacemaker), seen)
    return None
