# SPDX-License-Identifier: MIT
"""Short notations for the CIB of a cluster of three nodes. In the names of attributes, _ stands for -."""

import xml.etree.ElementTree as ET

NOW = 1700000000  # the adapter's clock starts here: Tuesday, 2023-11-14 22:13:20 UTC
RUNS = "probe=7 start=0 monitor=0"
STOPPED = "probe=7"
NODE_STATES = {
    "up": {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"},
    "off": {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "down"},
    "lost": {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "member"},
    "joining": {"in_ccm": "true", "crmd": "online", "join": "pending", "expected": "member"},
    "idle": {"in_ccm": "true", "crmd": "offline", "join": "down", "expected": "down"},
}


def xml(tag, id_=None, *children, **attributes):
    pairs = {"id": id_, **{name.rstrip("_").replace("_", "-"): value for name, value in attributes.items()}}
    words = "".join(f' {name}="{value}"' for name, value in pairs.items() if value is not None)
    return f"<{tag}{words}>{''.join(children)}</{tag}>"


def options(tag, id_, pairs, *more, **attributes):
    """`pairs` is a text such as "a=1 b=2"."""
    items = [pair.split("=", 1) for pair in pairs.split()]
    return xml(tag, id_, *more, *(xml("nvpair", f"{id_}-{name}", name=name, value=value) for name, value in items),
               **attributes) if items else ""


def primitive(id_, meta="", *more, parameters="", agent="ocf:pacemaker:Dummy", **attributes):
    parts = agent.split(":")
    kind = {"class_": parts[0], "provider": parts[1] if len(parts) > 2 else None, "type": parts[-1]} if agent else {}
    return xml(attributes.pop("tag", "primitive"), id_, options("meta_attributes", id_ + "-m", meta),
               options("instance_attributes", id_ + "-p", parameters), *more, **kind, **attributes)


def parent(tag, id_, meta, *children):
    return xml(tag, id_, options("meta_attributes", id_ + "-m", meta), *children)


def anchor(id_, meta=""):
    return primitive(id_, "clusapi-type=group resource-stickiness=1000 " + meta, agent="ocf:clusport:group")


def member(group, id_, meta="", *more):
    return primitive(id_, f"clusapi-group={group} {meta}", *more)


def ties(group, *members):
    return "".join(xml("rsc_colocation", "clusapi-with-" + each, rsc=each, with_rsc=group, score="INFINITY") +
                   xml("rsc_order", "clusapi-after-" + each, first=group, then=each) for each in members)


def operations(id_, *all_):
    return xml("operations", None, *(xml("op", f"{id_}-op{i}", **each) for i, each in enumerate(all_)))


def location(id_, resource, node, score="-INFINITY", **attributes):
    return xml("rsc_location", id_, rsc=resource, node=node, score=score, **attributes)


def ruled(id_, resource, *expressions, score="-INFINITY", **attributes):
    return xml("rsc_location", id_, xml("rule", id_ + "-rule", *expressions, score=score, **attributes), rsc=resource)


def expression(attribute, operation, value=None, **attributes):
    return xml("expression", f"e-{attribute}-{operation}", attribute=attribute, operation=operation, value=value, **attributes)


def resource_set(id_, *members, **attributes):
    return xml("resource_set", id_, *(xml("resource_ref", each) for each in members), **attributes)


def corosync_conf():
    keys = {"totem.cluster_name": "shop", "nodelist.local_node_pos": 0}
    for i in range(3):
        keys |= {f"nodelist.node.{i}.nodeid": i + 1, f"nodelist.node.{i}.name": f"node{i + 1}",
                 f"nodelist.node.{i}.ring0_addr": f"127.0.0.{i + 1}"}
    return keys


def cib():
    root = ET.fromstring(xml(
        "cib", None,
        xml("configuration", None, xml("crm_config", None, xml("cluster_property_set", "options")),
            xml("nodes", None, *(xml("node", i, uname=f"node{i}") for i in (1, 2, 3))), xml("resources"), xml("constraints")),
        xml("status"), have_quorum="1", epoch="1"))
    root.attrib.update(admin_epoch="0", num_updates="0", crm_feature_set="3.16.2")
    change(root, nodes=dict.fromkeys((1, 2, 3), "up"), cluster="cluster-name=shop stonith-enabled=false")
    return root


def child(element, tag, id_=None):
    found = element.find(tag if id_ is None else f"{tag}[@id='{id_}']")
    return found if found is not None else ET.SubElement(element, tag, {} if id_ is None else {"id": str(id_)})


def node_state(root, node):
    """`node` is the number of a member, or the name of a remote node."""
    state = child(root.find("status"), "node_state", node)
    state.set("uname", f"node{node}" if str(node).isdigit() else node)
    return state


def set_pairs(element, pairs):
    """An empty value removes a pair."""
    for name, value in (pair.split("=", 1) for pair in pairs.split()):
        pair = child(element, "nvpair", f"{element.get('id')}-{name.replace('#', '.')}")
        pair.attrib.update(name=name, value=value)
        if not value:
            element.remove(pair)


def history_entry(resource, number, text):
    """Reads OPERATION=RESULT[,NAME=VALUE]...: the result "p" is pending, and the names are attributes, `ago` or `expected`."""
    (task, result), *more = (pair.split("=") for pair in text.split(","))
    more = {name: value.replace("_", " ") for name, value in more}
    expected, transition = more.pop("expected", 7 if task == "probe" else 0), more.pop("transition", number)
    attributes = {"id": f"{resource}_{number}", "operation": "monitor" if task == "probe" else task,
                  "interval": 10000 if task == "monitor" else 0, "call-id": -1 if result == "p" else 10 + number,
                  "rc-code": 193 if result == "p" else result, "op-status": -1 if result == "p" else 0,
                  "transition-key": f"1:{transition}:{expected}:u", "last-rc-change": NOW - int(more.pop("ago", 0)), **more}
    return ET.Element("lrm_rsc_op", {name: str(value) for name, value in attributes.items()})


def set_history(root, place, text):
    """`place` is "RESOURCE@NODE" or "RESOURCE@NODE AGENT". An empty text erases the history."""
    place, _, agent = place.partition(" ")
    resource, node = place.split("@")
    resources = child(child(node_state(root, node), "lrm", node), "lrm_resources")
    history = child(resources, "lrm_resource", resource)
    history.attrib.update(zip(("class", "provider", "type"), (agent or "ocf:pacemaker:Dummy").split(":")))
    history[:] = [history_entry(resource, number, each) for number, each in enumerate(text.split())]
    if not text:
        resources.remove(history)


def change(root, nodes=None, history=None, cluster="", attributes=None, transient=None, top=None, edit=None, **sections):
    """Changes a CIB. `sections` replace those of the configuration, or "tickets"; `top` has attributes of <cib>."""
    configuration = root.find("configuration")
    for name, text in sections.items():
        child(root.find("status") if name == "tickets" else configuration, name)[:] = ET.fromstring(f"<all>{text}</all>")
    set_pairs(configuration.find("crm_config/cluster_property_set"), cluster)
    for node, state in (nodes or {}).items():
        element = node_state(root, node)
        element.attrib = {"id": str(node), "uname": element.get("uname"), **NODE_STATES.get(str(state), state or {})}
        if state is None:
            root.find("status").remove(element)
    for node, pairs in (attributes or {}).items():
        set_pairs(child(child(configuration.find("nodes"), "node", node), "instance_attributes", f"nodes-{node}"), pairs)
    for node, pairs in (transient or {}).items():
        set_pairs(child(child(node_state(root, node), "transient_attributes", node), "instance_attributes", f"status-{node}"), pairs)
    for place, text in (history or {}).items():
        set_history(root, place, text)
    root.attrib.update(top or {})
    if edit:
        edit(root)
