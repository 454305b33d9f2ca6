# SPDX-License-Identifier: MIT
"""Builds and changes the CIB of a cluster of three nodes, from the notation that scenarios/README.md describes."""

import os
import re
import xml.etree.ElementTree as ET

from notation import Call, parse_step

NOW = 1700000000  # the adapter's clock starts here: Tuesday, 2023-11-14 22:13:20 UTC
# Pacemaker 3 converts an older schema in each run, which takes five times as long.
SCHEMA = "pacemaker-4.0" if os.path.exists("/usr/share/pacemaker/pacemaker-4.0.rng") else "pacemaker-3.7"
NODE_STATES = {
    "up": {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"},
    "off": {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "down"},
    "lost": {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "member"},
    "joining": {"in_ccm": "true", "crmd": "online", "join": "pending", "expected": "member"},
    "idle": {"in_ccm": "true", "crmd": "offline", "join": "down", "expected": "down"},
}
HISTORIES = {"runs": "probe=7 start=0 monitor=0", "stopped": "probe=7", "failed": "probe=7 start=0 monitor=7"}
ABBREVIATIONS = {
    "shop": "resources($web) constraints(ties(web disk site)) web,disk,site@2(runs)",
    "web": "anchor(web) member(web disk) member(web site)",
    "native": "group(native first second)",
    "copies": "clone(copies copy)",
    "power": "primitive(power agent=stonith:fence_power)",
    "far": "primitive(far agent=ocf:pacemaker:remote)",
    "guest": "primitive(vm remote-node=guest)",
    "server": "primitive(app parameters(port=80))",
    "monitored": "primitive(app operations(op(name=monitor interval=10s)))",
    "disabled": "primitive(app target-role=Stopped)",
    "promotable": "clone(all promotable=true app)",
    "failed_start": "transient(2 fail-count-app#start_0=INFINITY) app@2(start=1,ago=60 stop=0)",
    "fencing": "options(stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10)",
    "2to3": "migrate_source=node2,migrate_target=node3",
    "past": "date_expression(past operation=lt end=2001-01-01)",
    "future": "date_expression(future operation=lt end=2101-01-01)",
}
SECTIONS = ("resources", "constraints", "tags", "rsc_defaults", "op_defaults", "tickets")
SETS = ("meta_attributes", "instance_attributes", "utilization", "cluster_property_set", "attributes")
REFERENCES = {"resource_set": "resource_ref", "tag": "obj_ref"}
EMPTY_CIB = """<cib have-quorum="1" epoch="1" admin_epoch="0" num_updates="0" crm_feature_set="3.16.2"><configuration>\
<crm_config><cluster_property_set id="options"/></crm_config>\
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>\
<resources/><constraints/></configuration><status/></cib>"""


def expand_abbreviations(text):
    return re.sub(r"\$(\w+)", lambda name: expand_abbreviations(ABBREVIATIONS[name[1]]), text)


# ---- elements of the configuration ----

def element(tag, id_, attributes=None, children=()):
    """Leaves out attributes that are None or "null"."""
    attributes = {"id": id_, **(attributes or {})}
    result = ET.Element(tag, {name: value for name, value in attributes.items() if value not in (None, "null")})
    result.extend(children)
    return result


def make_set(tag, id_, pairs, children=()):
    own = {name: pairs.pop(name) for name in ("score", "id-ref") if name in pairs}
    nvpairs = [element("nvpair", f"{id_}-{name}", {"name": name, "value": value}) for name, value in pairs.items()]
    return element(tag, id_, own, [*children, *nvpairs])


def make_resource(tag, id_, pairs, children=()):
    """All pairs but `agent` and `template` are meta attributes."""
    attributes = {}
    if tag in ("primitive", "template"):
        agent = pairs.pop("agent", "ocf:pacemaker:Dummy").split(":")
        if agent != [""]:
            attributes = {"class": agent[0], "provider": agent[1] if len(agent) > 2 else None, "type": agent[-1]}
        attributes["template"] = pairs.pop("template", None)
    meta = [make_set("meta_attributes", id_ + "-m", pairs)] if pairs else []
    return element(tag, id_, attributes, [*meta, *children])


def make_children(tag, items, owner):
    """A word among the items is a reference or a resource. `owner` is the nearest id above them."""
    children = []
    for value in (value for key, value in items if key is None):
        if isinstance(value, Call):
            children += make_elements(value, owner, len(children))
        else:
            children.append(element(REFERENCES[tag], value) if tag in REFERENCES else make_resource("primitive", value, {}))
    return children


def make_elements(call, owner, position):
    pairs = call.pairs
    match call.name, call.words:
        case "anchor", [id_]:
            own = {"agent": "ocf:clusport:group", "clusapi-type": "group", "resource-stickiness": "1000"}
            return [make_resource("primitive", id_, own | pairs)]
        case "member", [group, id_]:
            return [make_resource("primitive", id_, {"clusapi-group": group} | pairs, make_children("", call.items[2:], id_))]
        case "parameters", []:
            return [make_set("instance_attributes", owner + "-p", pairs)]
        case "op", []:
            return [element("op", f"{owner}-op{position}", pairs)]
        case "on-fail", [policy]:
            return [element("operations", None, {}, [
                element("op", f"{owner}-op{i}", {"name": name, "interval": interval, "on-fail": policy})
                for i, (name, interval) in enumerate((("monitor", "10s"), ("stop", "0"), ("demote", "0")))])]
        case "ties", [group, *members]:
            return [tie for each in members for tie in (
                element("rsc_colocation", "clusapi-with-" + each, {"rsc": each, "with-rsc": group, "score": "INFINITY"}),
                element("rsc_order", "clusapi-after-" + each, {"first": group, "then": each}))]
        case "location", [id_, resource, node]:
            return [element("rsc_location", id_, {"rsc": resource, "node": node, "score": "-INFINITY"} | pairs)]
        case "ruled", [id_, resource]:
            rule = element("rule", id_ + "-rule", {"score": "-INFINITY"} | pairs, make_children("rule", call.items[2:], id_))
            return [element("rsc_location", id_, {"rsc": resource}, [rule])]
        case "expression", [attribute, operation, *value]:
            own = dict(zip(("attribute", "operation", "value"), (attribute, operation, *value)))
            return [element("expression", f"e-{attribute}-{operation}", own | pairs)]
    id_ = call.words[0] if call.words else None
    children = make_children(call.name, call.items[1:] if id_ else call.items, id_ or owner)
    if call.name in SETS:
        return [make_set(call.name, id_, pairs, children)]
    if call.name in ("primitive", "template", "group", "clone", "master", "bundle"):
        return [make_resource(call.name, id_, pairs, children)]
    return [element(call.name, id_, pairs, children)]


# ---- nodes and histories ----

def child(parent, tag, id_=None):
    found = parent.find(tag if id_ is None else f"{tag}[@id='{id_}']")
    return found if found is not None else ET.SubElement(parent, tag, {} if id_ is None else {"id": id_})


def node_state(root, node):
    """`node` is the number of a member, or the name of a remote node."""
    state = child(root.find("status"), "node_state", node)
    state.set("uname", f"node{node}" if node.isdigit() else node)
    return state


def set_node(root, pairs, node, kind=None):
    """Removes the node's state if neither a kind nor attributes are given."""
    state = node_state(root, node)
    state.attrib = {"id": node, "uname": state.get("uname"), **(NODE_STATES[kind] if kind else {}), **pairs}
    if not kind and not pairs:
        root.find("status").remove(state)


def set_pairs(parent, pairs):
    """An empty value removes a pair."""
    for name, value in pairs.items():
        pair = child(parent, "nvpair", f"{parent.get('id')}-{name.replace('#', '.')}")
        pair.attrib.update(name=name, value=value)
        if not value:
            parent.remove(pair)


def history_entry(resource, number, text):
    """Reads OPERATION=RESULT[,NAME=VALUE]...: the result "p" is pending, and the names are attributes, `ago` or `expected`."""
    (task, result), *more = (pair.split("=") for pair in text.split(","))
    more = {name: value if name == "id" else value.replace("_", " ") for name, value in more}
    expected, transition = more.pop("expected", 7 if task == "probe" else 0), more.pop("transition", number)
    attributes = {"id": f"{resource}_{number}", "operation": "monitor" if task == "probe" else task,
                  "interval": 10000 if task == "monitor" else 0, "call-id": -1 if result == "p" else 10 + number,
                  "rc-code": 193 if result == "p" else result, "op-status": -1 if result == "p" else 0,
                  "transition-key": f"1:{transition}:{expected}:u", "last-rc-change": NOW - int(more.pop("ago", 0)), **more}
    return ET.Element("lrm_rsc_op", {name: str(value) for name, value in attributes.items()})


def set_history(root, resource, node, items):
    """Erases the history if there are no operations."""
    agent = dict(items).get("agent", "ocf:pacemaker:Dummy")
    text = " ".join(f"{key}={value}" if key else HISTORIES[value] for key, value in items if key != "agent")
    resources = child(child(node_state(root, node), "lrm", node), "lrm_resources")
    history = child(resources, "lrm_resource", resource)
    history.attrib.update(zip(("class", "provider", "type"), agent.split(":")))
    history[:] = [history_entry(resource, number, each) for number, each in enumerate(text.split())]
    if not text:
        resources.remove(history)


# ---- the whole CIB ----

def apply_part(root, part):
    match part.name, part.words:
        case "options", []:
            set_pairs(root.find("configuration/crm_config/cluster_property_set"), part.pairs)
        case "node", [nodes, *kind]:
            for node in nodes.split(","):
                set_node(root, part.pairs, node, *kind)
        case "permanent", [nodes]:
            for node in nodes.split(","):
                parent = child(root.find("configuration/nodes"), "node", node)
                set_pairs(child(parent, "instance_attributes", f"nodes-{node}"), part.pairs)
        case "transient", [nodes]:
            for node in nodes.split(","):
                parent = child(node_state(root, node), "transient_attributes", node)
                set_pairs(child(parent, "instance_attributes", f"status-{node}"), part.pairs)
        case "top", []:
            root.attrib = {name: value for name, value in {**root.attrib, **part.pairs}.items() if value}
        case "set", [path]:
            root.find(".//" + path).attrib.update(part.pairs)
        case "append", [path, *_]:
            root.find(".//" + path).extend(make_children("", part.items[1:], None))
        case "remove", [path]:
            for parent in root.findall(f".//{path}/.."):
                parent[:] = [each for each in parent if each not in root.findall(".//" + path)]
        case _:
            assert "@" in part.name, f"{part.name}() is no part of a CIB"
            resources, nodes = (names.split(",") for names in part.name.split("@"))
            for resource in resources:
                for node in nodes:
                    set_history(root, resource, node, part.items)


def change(root, parts):
    """The first part that names a section replaces its content, and later ones add to it."""
    replaced = set()
    for part in parts:
        if part.name in SECTIONS:
            section = child(root.find("status" if part.name == "tickets" else "configuration"), part.name)
            section[:] = [*(section if part.name in replaced else []), *make_children(part.name, part.items, None)]
            replaced.add(part.name)
        else:
            apply_part(root, part)
    return root


def make_cib(parts=()):
    usual = parse_step("cib options(cluster-name=shop stonith-enabled=false) node(1,2,3 up)").calls
    return change(ET.fromstring(EMPTY_CIB), [*usual, *parts])
