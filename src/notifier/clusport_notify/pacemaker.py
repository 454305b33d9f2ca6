# SPDX-License-Identifier: MIT
"""Reads what this node's own Pacemaker shows, from the XML of crm_mon. It does no I/O."""

from typing import Dict, List, NamedTuple, Optional
from xml.etree import ElementTree

from .text import name_some, plain


class View(NamedTuple):
    losses: List[str] = []  # sentences about what no orderly stop explains
    troubles: List[str] = []  # sentences about other things that are not well
    notes: List[str] = []
    serves: Dict[str, bool] = {}  # by group, unless in doubt; empty without quorum, because other nodes may have taken over
    unfenced: List[str] = []  # the machines whose fencing Pacemaker awaits; empty without quorum


NO_DC = View(troubles=["Pacemaker has no DC"])


def is_true(element: ElementTree.Element, name: str) -> bool:
    return element.get(name) == "true"


def describe_loss(node: str, has_fencing_failed: bool) -> str:
    return f"{node} is lost and {'its fencing fails' if has_fencing_failed else 'not fenced yet'}"


def with_ordered_fencing(view: View, node: str) -> View:
    """Once its device has switched a node off, crm_mon shows it like one that was lost."""
    words = {describe_loss(node, False): f"{node} must be fenced",
             describe_loss(node, True): f"{node} must be fenced and its fencing fails"}
    return view._replace(losses=[words.get(each, each) for each in view.losses])


def describe_nodes(root: ElementTree.Element, view: View) -> List[Optional[str]]:
    """Returns the nodes whose resources may be those from before a reboot, because they are back before their fencing."""
    options = root.find("summary/cluster_options")
    is_unfenced = options is not None and "false" in (options.get("stonith-enabled"), options.get("fencing-enabled"))
    events = sorted(root.iterfind("fence_history/fence_event"), key=lambda event: event.get("completed", ""))
    outcomes = {event.get("target"): event.get("status") for event in events}  # a later success outdates a failure
    for node in root.iterfind("nodes/node"):
        name = plain(node.get("name", ""))
        if is_true(node, "unclean"):
            view.losses.append(describe_loss(name, outcomes.get(node.get("name")) == "failed"))
        elif not is_true(node, "online") and is_unfenced and is_true(node, "expected_up"):
            view.losses.append(f"{name} is lost, and may still run its resources because fencing is disabled")
        elif not is_true(node, "online"):
            view.notes.append(f"{name} is offline")
    return [*(name for name, outcome in outcomes.items() if outcome == "failed"),
            *(event.get("target") for event in events if event.get("status") == "pending"),
            *(node.get("name") for node in root.iterfind("nodes/node[@pending='true']"))]


def describe_resource(top: ElementTree.Element, healthy: List[str], view: View) -> None:
    """What runs on a lost node does not count as running."""
    name, members = plain(top.get("id", "")), list(top.iter("resource"))
    if is_true(top, "disabled") or not members or members[0].get("resource_agent", "").startswith("stonith:"):
        return
    wanted = [each for each in members if each.get("target_role") != "Stopped" and not is_true(each, "orphaned")]
    hosts = [[node.get("name", "") for node in each.iterfind("node") if node.get("name") in healthy and not is_true(each, "failed")]
             for each in wanted]
    primaries = sorted({node for each, nodes in zip(wanted, hosts) if each.get("role") in ("Promoted", "Master") for node in nodes})
    failed = [each.get("id", "") for each in wanted if is_true(each, "failed") and not is_true(each, "failure_ignored")]
    if failed:
        view.losses.append(f"{name_some(failed)} has failed")
    count = len(view.troubles)
    if wanted and not (all(hosts) if top.tag in ("group", "resource") else any(hosts)):
        view.troubles.append(f"{name} is down")
    elif wanted and is_true(top, "multi_state") and not primaries:
        view.troubles.append(f"{name} has no primary")
    elif primaries:
        view.notes.append(f"{name} has its primary on {name_some(primaries)}")
    view.serves.update({name: len(view.troubles) == count} if wanted else {})


def parse_view(xml: bytes) -> Optional[View]:
    """Returns None unless Pacemaker has answered."""
    try:
        root = ElementTree.fromstring(xml)
    except ElementTree.ParseError:
        return None
    dc = root.find("summary/current_dc")
    if dc is None:
        return None
    if not is_true(dc, "present"):
        return NO_DC  # before an election, all nodes look lost
    view = View([], [] if is_true(dc, "with_quorum") else ["Pacemaker has no quorum"], [], {})
    doubtful, proven = describe_nodes(root, view), View([], [], [], {})
    healthy = [node.get("name", "") for node in root.iterfind("nodes/node") if is_true(node, "online") and not is_true(node, "unclean")]
    for top in root.iterfind("resources/*"):
        describe_resource(top, healthy, view)
        describe_resource(top, [name for name in healthy if name not in doubtful], proven)
    if not is_true(dc, "with_quorum"):
        return view._replace(serves={})
    unfenced = [plain(node.get("name", "")) for node in root.iterfind("nodes/node[@unclean='true']")
                if not node.get("id_as_resource")]  # a guest ends with its resource
    return view._replace(serves=dict(view.serves.items() & proven.serves.items()),
                         unfenced=sorted(unfenced))
