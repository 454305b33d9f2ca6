# SPDX-License-Identifier: MIT
"""Scenes for requests: what the adapter writes and runs, and when and how it answers."""

import xml.etree.ElementTree as ET

import sketch
from sketch import RUNS, STOPPED, anchor, expression, location, member, operations, options, parent, primitive, resource_set, ruled, ties, xml
from stage import CONFIG

DUMMY = "ocf:pacemaker:Dummy"
FAILED = "probe=7 start=0 monitor=7"
GUID = "00000000-0000-4000-8000-0000000000"
WEB = anchor("web") + member("web", "disk") + member("web", "site")
NATIVE = parent("group", "native", "", primitive("first"), primitive("second"))
CLONE = parent("clone", "copies", "", primitive("copy"))
FENCE_DEVICE = primitive("power", agent="stonith:fence_power")


def erase(s, resource, nodes=(1, 2)):
    """Does what Pacemaker does some time after `crm_resource --cleanup`."""
    counts = f"fail-count-{resource}#start_0= fail-count-{resource}#monitor_10000="
    s.change(f"the failures of {resource} are erased on " + " and ".join(f"node{node}" for node in nodes),
             history={f"{resource}@{node}": "" for node in nodes}, transient=dict.fromkeys(nodes, counts))


def running(**places):
    return {f"{name}@{node}": RUNS for name, node in places.items()}


def moved(source, target, *names, now=RUNS):
    return {f"{name}@{source}": RUNS + " stop=0" for name in names} | {f"{name}@{target}": now for name in names}


def load_web(s, title, resources="", constraints="", history=None, **parts):
    """The group "web" runs on node2 with its members "disk" and "site"."""
    s.shows_states = False
    s.load(title, resources=WEB + resources, constraints=ties("web", "disk", "site") + constraints,
           history=running(web=2, disk=2, site=2) | (history or {}), **parts)


def configuration(s):
    """Requests create, change and delete groups and resources."""
    load_web(s, "Creation", NATIVE + CLONE)
    s.ask("create-group", id=GUID + "01", name="db", common={"GroupType": "102"})
    s.ask("create-resource", id=GUID + "02", name="1st disk ä", group="group:db", agent="ocf:heartbeat:Filesystem", type="Disk",
          parameters={"device": "/dev/sdb"}, operations={"start": 1500, "monitor-interval": 0, "monitor": 3000})
    s.ask("create-resource", id=GUID + "03", name="Z_a-z.0 A9@[`{", group="group:native", agent="systemd:nginx")
    for number in 4, 5:
        s.ask("create-group", id=f"{GUID}0{number}", name="site")
    s.step("another node takes the id first")
    s.refusals = [lambda cib: sketch.child(sketch.child(cib[0], "tags"), "tag", "race")]
    s.ask("create-group", id=GUID + "06", name="race")
    s.refusals = [-6] * 5
    s.ask("create-group", id=GUID + "07", name="never")
    s.change("ClusPort's other agents are no anchors", edit=lambda cib: cib.find("configuration/resources").append(ET.fromstring(primitive("ip", agent="ocf:clusport:ip-address"))))
    s.ask("create-resource", id="x", name="x", group="group:ip", agent=DUMMY)
    for wrong in {"agent": ":a"}, {"agent": "a:"}, {"agent": "a"}, {"group": "group:copies"}, {"group": "disk"}, {"name": ""}, {"id": ""}:
        s.ask("create-resource", **{"id": "x", "name": "x", "group": "group:web", "agent": DUMMY, **wrong})

    night = options("instance_attributes", "night", "a=night", xml("rule", "dark", xml("date_expression", "d", operation="lt", end="2000-01-01")))
    load_web(s, "Settings", NATIVE + CLONE + primitive("ruled", "", night, xml("instance_attributes", id_ref="night")) + primitive(
        "twice", "", operations("twice", dict(name="monitor", interval="1s"), dict(name="monitor", interval="2s"))) + primitive(
        "split", "", options("instance_attributes", "more", "b=2"), xml("instance_attributes", "it's", xml("nvpair", "d4", name="d", value="4")),
        options("meta_attributes", "clusapi-hold-split", "critical=false"), parameters="a=1"),
        history=running(copy=1, left=1))
    s.ask("set", object="ruled", parameters={"a": "day", "b": "1", "absent": None})
    s.ask("set", object="ruled", parameters={"a": None, "b": "2"})
    s.ask("set", object="ruled", parameters={"b": 2})
    s.ask("set", object="split", parameters={"a": "3", "b": "4", "c": "5"}, meta={"critical": "true"})
    s.ask("set", object="split", parameters={"d": None})
    s.ask("set", object="disk", operations={"monitor-interval": 1000, "monitor": 4294967295, "stop": 0})
    s.ask("set", object="disk", operations={"monitor-interval": 0})
    for wrong in {"start": -1}, {"start": "1"}, {"start": 4294967296}, {"reload": 1}:
        s.ask("set", object="disk", operations=wrong)
    s.ask("set", object="twice", operations={"monitor": 1000})
    s.ask("set", object="group:native", operations={"start": 1000})
    s.ask("set", object="group:native", parameters={"a": "1"})
    s.ask("set", object="group:native", common={"Priority": "1"}, after={"Priority": 1}, apart=["group:web"])
    s.ask("set", object="group:web", common={"Priority": "1"}, after={"Priority": 1})
    for object_, action in ("first", "1"), ("first", "2"), ("first", None), ("disk", "1"):
        s.ask("set", object=object_, common={"RestartAction": action})
    for object_ in "nothing", "node1", "left":
        s.ask("set", object=object_, maintenance=True)
    s.ask("set", object="left", before={"RestartDelay": 1}, after={"RestartDelay": 1})
    for object_, name in ("disk", ""), ("copy@node1", "x"), ("group:copies", "all"), ("first", "one"):
        s.ask("rename", object=object_, name=name)

    load_web(s, "Policies", anchor("db") + anchor("mail") + NATIVE, xml("rsc_colocation", "own", rsc="db", with_rsc="web", score="-5"))
    s.ask("set", object="group:web", failback={"hours": "1-4", "stickiness": "0"})
    s.ask("set", object="group:web", meta={"resource-stickiness": "0"})
    s.ask("set", object="group:web", failback={"hours": "2-5", "stickiness": "1000"})
    s.ask("set", object="group:web", failback=None)
    s.ask("set", object="group:web", apart=["group:db", "group:mail", "group:native", "disk", "nothing"])
    s.ask("set", object="group:db", apart=["group:web", "group:mail"])
    s.ask("set", object="group:web", apart=["group:mail"])
    s.ask("set", object="group:db", apart=[])
    for group, node in ("group:native", "node1"), ("group:db", "node1"), ("group:web", "node2"), ("group:web", "node3"):
        s.ask("hold", group=group, node=node)
    s.ask("change-group", object="site", group="group:mail")
    s.ask("change-group", object="site", group="group:web")
    s.ask("hold", group="group:web")

    references = (location("ban", "first", "node1") + location("whole", "native", "node3") +
                  xml("rsc_order", "sets", resource_set("s1", "first", "lone"), resource_set("s2", "second")) +
                  xml("rsc_colocation", "beside", rsc="lone", with_rsc="second") + xml("rsc_order", "before", first="lone", then="disk"))
    load_web(s, "Deletion", NATIVE + CLONE + primitive("lone") + anchor("empty") + primitive("odd"),
             references + location("it's", "odd", "node1"), running(copy=1), tags=xml("tag", "tag", xml("obj_ref", "lone")))
    for name in "group:web", "group:native", "group:copies", "copy@node1", "odd", "group:empty", "second", "first", "lone", "disk":
        s.ask("delete", object=name)

    load_web(s, "Destruction", NATIVE + anchor("db") + member("db", "data"))
    s.ask("destroy", group="group:native", objects=[])
    s.ask("destroy", group="group:web", objects=["disk", "site"])
    s.ask("cancel", group="group:web")
    s.change("one resource stops, the other is stopping", history={"site@2": RUNS + " stop=0", "disk@2": RUNS + " stop=p"})
    s.change("it has stopped", history={"disk@2": RUNS + " stop=0"})
    s.change("a resource of the other group runs", history=running(db=1, data=1))
    s.ask("destroy", group="group:db", objects=["data"])
    s.change("the administrator deletes it", resources=anchor("db"), history={"data@1": RUNS + " stop=0"})


def dependencies(s):
    """Requests tie resources and groups to each other and to nodes."""
    load_web(s, "Dependencies", member("web", "ip") + member("web", "alone") + anchor("db") + member("db", "data") + NATIVE +
             primitive("lone"), ties("web", "ip", "alone") + ties("db", "data") + xml("rsc_order", "foreign", first="data", then="site"))
    for pair in ("site", "disk"), ("site", "disk"), ("site", "site"), ("site", "data"), ("second", "first"), ("lone", "site"), ("site", "x"):
        s.ask("depend", object=pair[0], on=pair[1])
    s.ask("undepend", object="disk", on="site")
    s.ask("undepend", object="site", on="disk")
    for on in ["disk", "ip"], ["ip"], [["disk", "ip"]], [["ip", "alone"], "disk"], ["data"], [["disk", "x"]], ["group:web"]:
        s.ask("depend-only", object="site", on=on)
    s.ask("depend-only", object="first", on=[])
    s.ask("depend-only", object="ip", on=[])
    s.ask("change-group", object="ip", group="group:db")
    s.ask("change-group", object="ip", group="group:db")
    s.ask("depend-only", object="site", on=[["disk", "ip"]])
    s.ask("change-group", object="alone", group="group:web")
    s.ask("change-group", object="lone", group="group:web")
    s.ask("change-group", object="first", group="group:web")
    s.ask("change-group", object="lone", group="group:native")
    s.ask("delete", object="ip")
    s.ask("delete", object="site")

    twice = "".join(xml("rsc_order", id_, first=first, then=then)
                    for id_, first, then in (("a", "disk", "site"), ("b", "site", "disk"), ("c", "disk", "site"), ("d", "disk", "lone")))
    load_web(s, "Across groups of Pacemaker", NATIVE + parent("group", "more", "", primitive("third")) + primitive("lone"), twice)
    for command in "depend", "undepend":
        for pair in ("first", "third"), ("first", "lone"), ("lone", "first"), ("first", "site"), ("first", "second"):
            s.ask(command, object=pair[0], on=pair[1])
    s.ask("undepend", object="site", on="disk")

    load_web(s, "A dependent takes its provider along", member("web", "ip") + member("web", "name") + anchor("db"),
             ties("web", "ip", "name") + xml("rsc_order", "a", first="disk", then="site") + xml("rsc_order", "b", first="ip", then="name"))
    s.ask("change-group", object="site", group="group:db")
    s.ask("offline", objects=[], groups=["disk", "nothing"])

    load_web(s, "Other constraints take nothing along", member("web", "ip") + primitive("lone") + primitive("free") + anchor("db"),
             location("first", "site", "node1", "1") + xml("rsc_order", "a", first="lone", then="site") + xml("rsc_order", "b", first="lone", then="free") +
             xml("rsc_order", "all", resource_set("s1", "disk", "ip"), resource_set("s2", "site")) +
             xml("rsc_colocation", "c", rsc="ip", with_rsc="lone", score="5") + xml("rsc_colocation", "d", rsc="free", with_rsc="web", score="5"))
    s.ask("depend", object="lone", on="free")
    s.ask("depend", object="site", on="lone")
    for name in "site", "ip", "lone":
        s.ask("change-group", object=name, group="group:db")

    load_web(s, "A resource without a group comes alone", primitive("lone") + anchor("db"),
             xml("rsc_order", "any", resource_set("s1", "disk", "lone", require_all="false"), resource_set("s2", "site")))
    s.ask("change-group", object="lone", group="group:db")

    load_web(s, "Start order", anchor("db") + member("db", "data") + anchor("mail") + NATIVE,
             xml("rsc_order", "foreign", resource_set("f1", "db", "data"), resource_set("f2", "web", "disk", "site")))
    first = {"first": ["group:db"], "then": ["group:web"]}
    s.ask("start-order", orders=[first, {"first": ["nothing"], "then": ["group:mail"]}, {"first": ["group:mail"], "then": ["disk"]}])
    s.ask("start-order", orders=[first, {"first": ["group:mail"], "then": ["group:native"]}])
    s.ask("start-order", orders=[{"first": ["group:db"], "then": ["group:mail"]}, {"first": ["group:mail"], "then": ["group:native"]}])
    s.ask("delete", object="data")
    s.ask("delete", object="group:db")
    s.ask("start-order", orders=[{"first": ["group:mail", "group:native"], "then": ["group:web"]}])
    s.ask("delete", object="group:mail")
    s.ask("start-order", orders=[])

    load_web(s, "Owners", anchor("db") + NATIVE,
             location("likes", "web", "node1", "5") + location("clusapi-prefer-db-node1", "db", "node1", "900") +
             location("whole", "native", "node3") + location("other", "site", "node3") + location("mild", "disk", "node3", "-5") +
             ruled("ruled", "disk", expression("#uname", "eq", "node3")))
    for nodes in ["node3", "node1", "node2"], ["node1", "node3"], ["disk"], ["9"], []:
        s.ask("prefer", object="group:web", nodes=nodes)
    for command, object_, node in ("exclude", "disk", "node1"), ("exclude", "disk", "node3"), ("allow", "disk", "node3"), \
            ("allow", "first", "node3"), ("exclude", "disk", "9"), ("allow", "group:web", "node1"):
        s.ask(command, object=object_, node=node)


def refusals(s):
    """Requests name objects that do not exist, are of another kind, or are no longer configured."""
    load_web(s, "Wrong objects", history=running(left=1))
    right = {"object": "site", "on": "disk", "group": "group:web", "node": "node1"}
    wrong = {"object": ("nothing", "node2", "left"), "on": ("group:web", "left"), "group": ("nothing", "site", "group:left"),
             "node": ("9", "site")}
    for line in ("delete object", "destroy group", "rename object", "create-resource group", "depend object on", "undepend object on",
                 "depend-only object", "change-group object group", "exclude object node", "allow object node", "hold group",
                 "move group node", "cancel group", "pause node", "resume node", "evict node"):
        command, *fields = line.split()
        more = {"rename": {"name": "x"}, "create-resource": {"id": "x", "name": "x", "agent": DUMMY}}.get(command, {})
        for field in fields:
            for value in wrong[field]:
                s.ask(command, **{name: right[name] for name in fields} | {field: value}, **more)


def switching(s):
    """Requests start, stop and fail resources."""
    load_web(s, "Members", constraints=ruled("clusapi-new-site", "site", expression("#uname", "defined")) +
             ruled("clusapi-new-disk", "disk", expression("#uname", "defined")))
    s.ask("online", objects=["disk"], groups=["group:web"])
    s.ask("set", object="site", meta={"a": "b"})
    s.ask("offline", objects=["disk", "site"], groups=["group:web"])
    s.change("they stop, and the administrator stops the anchor", history=moved(2, 1, "web", "disk", "site", now=STOPPED),
             edit=lambda cib: sketch.set_pairs(cib.find(".//*[@id='web-m']"), "target-role=Stopped"))
    s.ask("offline", objects=["disk"], groups=["group:web"])
    s.ask("online", objects=["disk"])
    s.change("resources are stopped by default", rsc_defaults=options("meta_attributes", "defaults", "target-role=Stopped"))
    s.ask("online", objects=["site"])
    s.ask("online", objects=["group:web"])
    s.ask("online", objects=["nothing"])

    stopped = parent("group", "native", "target-role=Stopped", primitive("first", "target-role=Stopped"), primitive("second"), primitive("third"))
    s.load("A <group>", resources=stopped + primitive("lone"))
    s.ask("offline", objects=["third"])
    s.ask("online", objects=["first"])
    s.ask("online", objects=["first", "second", "third"])
    s.ask("online", objects=["first"])
    s.change("two of them start", history=running(first=1, second=1))
    s.ask("online", objects=[], groups=["group:native"])
    s.ask("offline", objects=["first", "second", "lone"], groups=["group:native"])
    s.change("they stop", history=moved(1, 2, "first", "second", now=STOPPED))
    s.ask("offline", objects=[], groups=["group:native"])

    bundle = xml("bundle", "box", xml("podman", image="i"))
    s.load("Clones, bundles and orphans", resources=CLONE + bundle, history={"copy@1": RUNS, "copy@2": FAILED, "left@1": RUNS})
    s.ask("offline", objects=["copy@node1"])
    s.ask("offline", objects=["copy@node1", "copy@node2"])
    s.change("both fail", history={"copy@1": FAILED})
    s.ask("online", objects=["nothing"], groups=["group:copies"])
    s.wait(3000)
    s.ask("online", objects=[], groups=["group:copies"])
    erase(s, "copy")
    s.ask("offline", objects=["box-podman-0"])
    s.ask("offline", objects=["left"])

    app = primitive("app", "", operations("app", dict(name="monitor", interval="10s")))
    for title, parts in (("the cluster", {"cluster": "maintenance-mode=true"}), ("its node", {"attributes": {2: "maintenance=true"}}),
                         ("its group", {"resources": parent("group", "g", "maintenance=true", app)}),
                         ("the resource", {"resources": primitive("app", "is-managed=false")})):
        s.load(f"Pacemaker leaves {title} alone", **{"resources": app, "history": running(app=2), **parts})
        s.ask("offline", objects=["app"], groups=["group:g"])

    s.load("Failures", resources=app + NATIVE, history=running(app=2, first=3))
    s.ask("fail", object="app")
    s.ask("fail", object="second")
    s.ask("cleanup", object="group:native")
    s.ask("cleanup", object="first")
    s.tools_end_with(1, "no such resource\nsecond line\n")
    s.ask("fail", object="app")
    s.tools_end_with(0, "Warning: ignored\n")
    s.change("it fails, and Pacemaker may restart it", history={"app@2": FAILED})
    s.ask("online", objects=["app"])
    s.ask("fail", object="app")
    s.change("Pacemaker stops it", history={"app@2": FAILED + " stop=p"})
    s.change("and starts it", history={"app@2": FAILED + " stop=0 start=p"})
    s.change("it fails again, and stays stopped", history={"app@2": FAILED + " stop=0"})
    s.ask("online", objects=["app"])
    s.wait(2999)
    s.wait(1)
    erase(s, "app")
    s.ask("offline", objects=["app"])
    s.refusals = [-12]
    for _ in range(2):
        s.change("its stop has failed", history={"app@2": RUNS + " stop=1"})
        s.ask("online", objects=["app"])
        erase(s, "app")

    off = primitive("app", "target-role=Stopped")
    failed = {"history": {"app@2": "start=1,ago=60 stop=0"}, "transient": {2: "fail-count-app#start_0=INFINITY"}}
    no_history, no_count = {"history": {"app@2": ""}}, {"transient": {2: "fail-count-app#start_0="}}
    s.load("The history is erased first", resources=off, **failed)
    s.ask("online", objects=["app"])
    s.change("the history is erased", **no_history)
    s.change("the count is erased", **no_count)
    s.wait(10000)
    s.load("The count is erased first", resources=off, **failed)
    s.ask("online", objects=["app"])
    s.change("the count is erased", **no_count)
    s.change("the history is erased", **no_history)
    s.load("Only a count is left", resources=off, transient=failed["transient"])
    s.ask("online", objects=["app"])
    s.change("the count is erased", **no_count)
    s.load("The failure is not erased", resources=off, **failed)
    s.ask("online", objects=["app"])
    s.wait(5000)
    s.change("another resource is created", resources=off + NATIVE)
    s.wait(4999)
    s.wait(1)
    s.load("A new failure takes the place of the erased one", resources=app, **failed)
    s.wait(3000)
    s.ask("online", objects=["app"])
    s.change("it fails again", history={"app@2": "start=1 stop=0"})
    s.load("No cleanup reaches a node that is down", resources=off, **failed)
    s.ask("online", objects=["app"])
    s.change("the node leaves", nodes={2: "off"})
    s.load("Only nodes that are online and have a failure are asked", resources=off, nodes={2: "idle"},
           history={"app@1": "probe=5", "app@3": "probe=0 stop=0", **failed["history"]},
           transient={3: "fail-count-apple#start_0=1 fail-count-app#start_0=0", **failed["transient"]})
    s.ask("online", objects=["app"])
    s.load("A clone starts on a node before the next one is cleaned up", resources=CLONE, nodes={3: "idle"},
           history={f"copy@{node}": "start=1 stop=0" for node in (1, 2, 3)},
           transient=dict.fromkeys((1, 2), "fail-count-copy#start_0=INFINITY"))
    s.wait(3000)
    s.meanwhile = [{"history": {"copy@1": "probe=7 start=p"}, "transient": {1: "fail-count-copy#start_0="}}]
    s.ask("online", objects=[], groups=["group:copies"])
    erase(s, "copy", nodes=[2])
    s.load("It is deleted meanwhile", resources=app, **failed)
    s.wait(3000)
    s.ask("online", objects=["app"])
    s.change("it is deleted", resources="", **no_history, **no_count)
    s.load("Switches of one resource keep their order", resources=off + NATIVE, **failed)
    s.ask("online", objects=["app"])
    s.ask("offline", objects=["app"])
    s.ask("offline", objects=["second"])
    s.ask("rename", object="app", name="app")
    erase(s, "app")
    s.load("A restart does not undo a later switch", resources=app, history=running(app=2))
    s.ask("restart", objects=["app"])
    s.ask("offline", objects=["app"])
    s.change("it stops", history={"app@2": RUNS + " stop=0"})
    s.load("Switches of one group keep their order", resources=CLONE, history={"copy@2": "start=1 stop=0"},
           transient={2: "fail-count-copy#start_0=INFINITY"})
    s.wait(3000)
    s.ask("online", objects=[], groups=["group:copies"])
    s.ask("offline", objects=[], groups=["group:copies"])
    erase(s, "copy", nodes=[2])
    s.load("Pacemaker ends before the failure is erased", resources=off, **failed)
    s.ask("online", objects=["app"])
    s.ask("offline", objects=["app"])
    s.lose("cib")
    s.wait(250)

    counts = {node: "fail-count-app#monitor_10000=1 fail-count-first#monitor_10000=1 fail-count-copy#start_0=1" for node in (1, 2)}
    s.load("Failures on several nodes", resources=app + NATIVE + CLONE, transient=counts,
           history={f"{name}@{node}": FAILED + " stop=0" for name in ("app", "first") for node in (1, 2)} | {"copy@1": "start=1 stop=0"})
    s.wait(3000)
    s.ask("online", objects=["app", "nothing"])
    s.ask("online", objects=["app"])
    erase(s, "app", nodes=[1])
    erase(s, "app", nodes=[2])
    s.wait(3000)
    s.ask("online", objects=["first", "second"], groups=["group:native"])
    erase(s, "first")
    s.ask("online", objects=["copy@node1"], groups=["group:copies"])
    erase(s, "copy")
    s.change("it has failed again, and runs elsewhere", transient=counts,
             history={"app@1": FAILED + " stop=0", "app@2": FAILED + " stop=0", **running(app=3)})
    s.ask("online", objects=["app"])
    s.change("one node is cleaned up", history={"app@3": ""}, transient={1: "fail-count-app#monitor_10000="})
    s.wait(3000)
    s.ask("online", objects=["app"])
    erase(s, "app")

    s.load("Two resources with failures on several nodes", resources=app + NATIVE, transient=counts,
           history={f"{name}@{node}": FAILED + " stop=0" for name in ("app", "first") for node in (1, 2)})
    s.wait(3000)
    s.ask("online", objects=["app", "first"])
    erase(s, "app")
    erase(s, "first")
    s.change("one has failed again, and is switched off", resources=off + NATIVE, transient=counts)
    s.ask("online", objects=["app"])
    erase(s, "app")

    s.load("A cleanup waits only for its own resource", resources=app + NATIVE,
           history={"app@2": FAILED, "first@3": "start=1 stop=0 start=p", "second@3": STOPPED})
    s.ask("cleanup", object="group:native")
    s.ask("cleanup", object="app")
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)

    inner = parent("clone", "copies", "target-role=Stopped", parent("group", "both", "target-role=Stopped", primitive("copy", "target-role=Stopped")))
    s.load("Nested roles", resources=inner + xml("bundle", "box", xml("podman"), xml("network", ip_range_start="10.0.0.1"), app))
    s.ask("online", objects=[], groups=["group:copies"])
    s.ask("offline", objects=["box-0"])

    s.load("Only the group is marked as stopped, so that other tools can start it", history=running(first=1),
           resources=parent("group", "native", "target-role=Started", primitive("first", "target-role=Started"),
                            primitive("second", "target-role=Stopped")))
    s.ask("offline", objects=["first", "second"], groups=["group:native"])

    s.load("A role that says Started stays", history=running(left=1), rsc_defaults=options("meta_attributes", "defaults", "target-role=Started"),
           resources=parent("group", "native", "target-role=Started", primitive("first"), primitive("second")) +
           anchor("web", "target-role=Started") + member("web", "site", "target-role=Stopped") +
           xml("master", "old", primitive("copy")) + parent("group", "down", "target-role=Stopped", primitive("a"), primitive("b")))
    s.ask("online", objects=["first", "site", "a"])
    s.ask("delete", object="group:old")
    s.ask("online", objects=["nothing"], groups=["group:old"])

    s.load("Restarts", resources=app, history=running(app=2))
    s.ask("restart", objects=["app"])
    s.change("it is stopping", history={"app@2": RUNS + " stop=p"})
    s.change("it has stopped", history={"app@2": RUNS + " stop=0"})
    s.change("it runs", history=running(app=2))
    s.ask("restart", objects=["app"])
    s.change("its stop fails", history={"app@2": RUNS + " stop=1"})
    s.change("it runs", history=running(app=2))
    s.ask("restart", objects=["app"])
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)

    s.load("Pacemaker refuses writes", resources=primitive("app", "a=1"))
    for code in -107, -13, -1, -202, -203, -12, -6:
        s.refusals = [code]
        s.ask("rename", object="app", name="x")
    s.refusals = [0, -12]
    s.ask("set", object="app", meta={"a": None, "b": "2"})
    s.step("the two writes of one request stay together")
    s.refusals = ["hold"]
    s.ask("set", object="app", meta={"a": None, "c": "3"})
    s.ask("set", object="app", meta={"d": "4"})
    s.release()
    s.refusals = ["hold"]
    s.ask("set", object="app", meta={"e": "5"})
    s.ask("set", object="app", meta={"f": "6"})
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)
    s.release()
    s.ask("set", object="app", meta={"f": "6"})
    s.refusals = ["hold", "hold"]
    s.ask("set", object="app", meta={"g": "7"})
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)
    s.ask("set", object="app", meta={"h": "8"})
    s.step("the answer of the broken connection is not that of this write")
    s.send(**s.held.pop(0))
    s.release()


def moves(s):
    """Requests move groups."""
    on = {node: running(web=node, disk=node, site=node) for node in (1, 2, 3)}
    load_web(s, "A move", primitive("other"), history=running(other=3))
    s.ask("move", group="group:web", node="node2")
    s.ask("move", group="group:web", node="9")
    s.foresee(on[3], on[3])
    s.ask("move", group="group:web", node="node3")
    s.change("the anchor arrives first", history=moved(2, 3, "web"))
    s.change("one member runs, the other is starting", history=moved(2, 3, "disk") | moved(2, 3, "site", now="start=p"))
    s.wait(10000)
    s.change("both run", history=on[3])
    s.foresee(on[1], on[1])
    s.ask("move", group="group:web", node="")
    s.change("all have stopped", history=moved(3, 1, "web", "disk", "site", now=STOPPED))
    s.change("all but one run", history=running(web=1, disk=1))
    s.wait(9999)
    s.wait(1)
    s.ask("move", group="group:web", node="node3")
    s.wait(10000)
    s.ask("move", group="group:web", node="node3")
    s.change("old failures do not count", history={"site@3": "start=1,ago=900 stop=0", "other@3": "start=1,ago=-900 stop=0"})
    s.wait(10000)
    s.ask("move", group="group:web", node="node3")
    s.change("a start fails there", history={"disk@3": "start=1,ago=-900,exit-reason=no_disk stop=0"})
    s.wait(10000)

    load_web(s, "Moves that end early", primitive("other"), history=running(other=3))
    s.ask("cancel", group="group:web")
    s.ask("move", group="group:other", node="node1")
    s.ask("move", group="group:web", node="node1")
    s.ask("move", group="group:web", node="node3")
    s.ask("cancel", group="group:web")
    s.change("the administrator deletes the other group", resources=WEB, history={"other@3": ""})
    s.ask("move", group="group:web", node="node3")
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)
    moving = "".join(location(f"clusapi-move-{node}.{group}", group, "node1", "INFINITY")
                     for node, group in (("node2", "web"), ("node3", "disk"), ("node", "site"), ("node11", "site")))
    s.change("other nodes move groups", constraints=moving + location("own", "web", "node1", "1"))
    s.ask("cancel", group="group:web")
    s.change("node3 joins again", nodes={3: "joining"}, cluster="stonith-enabled=true")
    s.refusals = [-13]
    s.change("node3 is off", nodes={3: "off"})
    s.change("something else changes", transient={1: "load=1"})

    for title, constraints, target, forecasts in (
            ("it prefers its node", location("a", "web", "node2", "5") + location("b", "web", "node2", "1") +
             location("c", "web", "node3", "5") + location("d", "other", "node3", "9"), "node3", (on[3], on[2])),
            ("it follows a partner", xml("rsc_colocation", "c", rsc="web", with_rsc="other", score="5"), "node3", (on[3], on[1])),
            ("a partner follows it", xml("rsc_colocation", "c", rsc="other", with_rsc="web", score="5"), "", (on[3], on[2])),
            ("nothing keeps it", xml("rsc_colocation", "c", rsc="other", with_rsc="power", score="5"), "node3", (on[3], on[2])),
            ("it would stop", "", "", ({},)), ("it would stay", "", "", (on[2],)), ("it would go elsewhere", "", "node3", (on[1],)),
            ("another resource is in the way", xml("rsc_colocation", "c", rsc="disk", with_rsc="other", score="-INFINITY"), "node3", (on[2],)),
            ("its partner stays away", xml("rsc_colocation", "c", rsc="web", with_rsc="other", score="INFINITY"), "node1", (on[2],))):
        load_web(s, "A forecast says that " + title, primitive("other"), constraints, running(other=3))
        s.foresee(*forecasts)
        s.ask("move", group="group:web", node=target)

    failures = {3: "fail-count-site#monitor_10000=2"}
    def site(meta, *more):
        return anchor("web") + member("web", "disk") + member("web", "site", meta, *more)
    for title, target, parts in (
            ("is down", "node3", {"nodes": {3: "off"}}), ("is in standby", "node3", {"attributes": {3: "standby=on"}}),
            ("is shutting down", "node3", {"transient": {3: "shutdown=5"}}),
            ("is closed", "node3", {"attributes": {3: "clusapi-closed=true"}}),
            ("is in maintenance", "node3", {"attributes": {3: "maintenance=on"}}),
            ("is ill", "node3", {"transient": {3: "#health-cpu=red"}, "cluster": "node-health-strategy=migrate-on-red"}),
            ("is banned for the anchor", "node3", {"constraints": location("ban", "web", "node3")}),
            ("is banned for a stopped member", "node3", {"constraints": location("ban", "site", "node3"), "history": {"site@2": STOPPED}}),
            ("may not own a stopped member", "node3", {"constraints": location("clusapi-not-x", "site", "node3"), "history": {"site@2": STOPPED}}),
            ("is not chosen", "node3", {"cluster": "symmetric-cluster=false"}),
            ("has failures", "node3", {"resources": site("migration-threshold=2"), "transient": failures}),
            ("has failures of a stopped member", "node3",
             {"resources": site("migration-threshold=2"), "transient": failures, "history": {"site@2": STOPPED}}),
            ("lacks the agent", "node3", {"history": {"site@3": "probe=5"}}),
            ("lacks an agent that is not critical", "node3", {"resources": site("critical=false"), "history": {"site@3": "probe=5"}}),
            ("has no room", "node3", {"resources": site("", options("utilization", "u", "cpu=1")), "cluster": "placement-strategy=minimal"}),
            ("is one of two, and down", "", {"nodes": {3: "off"}}), ("is the other of two, and down", "", {"nodes": {1: "off"}}),
            ("is down everywhere", "", {"nodes": {1: "off", 3: "off"}}),
            ("is fine, but a member is unmanaged", "node3", {"resources": site("is-managed=false")})):
        s.load("The target " + title, **{"resources": WEB, **parts, "history": on[2] | parts.get("history", {})})
        s.foresee(on[2])
        s.ask("move", group="group:web", node=target)
        (s.folder / "forecast.0").unlink(missing_ok=True)

    load_web(s, "The group arrives as the time ends")
    s.ask("move", group="group:web", node="node3")
    s.change("all but one are there", history=moved(2, 3, "web", "disk") | {"site@3": STOPPED})
    s.change("the last one follows", history=moved(2, 3, "site"), ms=10000)

    load_web(s, "Its node is not fenced yet", FENCE_DEVICE, cluster="stonith-enabled=true", nodes={2: "lost"})
    s.ask("move", group="group:web", node="node3")
    s.wait(10000)

    load_web(s, "A failure in the second of the request counts")
    s.ask("move", group="group:web", node="node3")
    s.change("the anchor fails there", history={"web@3": f"start=1,ago={-(s.elapsed_ms // 1000)} stop=0"})
    s.wait(10000)

    def leave_one_node(cib):
        cib.find("configuration/nodes")[:] = cib.findall("configuration/nodes/node[@id='2']")
    s.load("The only other node is inside a bundle", resources=WEB + xml("bundle", "box", xml("podman"), primitive("app")), edit=leave_one_node,
           history=on[2] | {"box-podman-0@2": RUNS, "box-0@2": RUNS, "app@box-0": RUNS})
    s.ask("move", group="group:web", node="")
    s.ask("pause", node="node2", drain=True)

    load_web(s, "Abandoned moves are removed one at a time", edit=lambda cib: cib.find("configuration/nodes")[2].set("uname", "node3.example.org"))
    s.refusals = ["hold"]
    s.change("node3 is off", nodes={3: "off"}, constraints=location("clusapi-move-node3.a", "web", "node1") + location("clusapi-move-node3.b", "web", "node1"))
    s.change("something else changes", transient={1: "load=1"})
    s.release()

    s.load("Other groups", resources=CLONE + NATIVE + primitive("idle"), history=running(copy=1, first=2) | {"second@2": FAILED})
    for group in "group:copies", "group:idle", "group:native":
        s.ask("move", group=group, node="node3")
    s.change("the resource that ran arrives", history=moved(2, 3, "first") | {"second@2": FAILED + " stop=0"})


def nodes(s):
    """Requests pause, resume and evict nodes."""
    remote = primitive("far", agent="ocf:pacemaker:remote")
    load_web(s, "A closed node", primitive("app") + primitive("idle") + CLONE + FENCE_DEVICE + remote,
             location("ban", "idle", "node3"), running(app=3, power=1, far=1, left=1) | {"copy@1": RUNS, "copy@3": RUNS})
    s.ask("pause", node="node3", drain=False)
    s.refusals = [-13]
    s.change("a group leaves it, and an instance stops", history={"copy@3": RUNS + " stop=0"} | moved(3, 2, "app"))
    s.refusals = [lambda cib: cib.find(".//*[@id='ban']").set("score", "-5")]
    s.change("the configuration changes before the next write", transient={1: "load=1"})
    s.change("the other instance is probed again", edit=lambda cib: [
        each.remove(old) for each in cib.iter("lrm_resources") for old in each.findall("*[@id='copy']")])
    s.ask("pause", node="node1", drain=False)
    s.ask("resume", node="node3")
    s.ask("resume", node="node3")
    s.ask("pause", node="far", drain=True)
    s.ask("pause", node="far", drain=True)
    s.ask("resume", node="far")
    s.change("a standby until the next restart", transient={3: "standby=on"})
    s.ask("resume", node="node3")

    load_web(s, "A drain", NATIVE + CLONE + primitive("other"), history=running(first=2, copy=2, other=1))
    s.ask("pause", node="node2", drain=True, to="9")
    s.ask("pause", node="node2", drain=True, to="node3")
    s.change("one group has arrived", history=moved(2, 3, "web", "disk", "site"))
    s.change("the other has stopped", history=moved(2, 1, "first", now=STOPPED))
    s.change("and starts on another node", history={"first@1": "start=p"})
    s.change("it runs", history=running(first=1))
    s.ask("pause", node="node2", drain=True, to="node1")
    s.ask("resume", node="node2")
    s.ask("pause", node="node3", drain=True, to="node2")
    s.change("only the anchor has arrived", history=moved(3, 2, "web"))
    s.wait(10000)

    s.load("A connection to a remote node needs no other node", resources=remote, history=running(far=2), nodes={1: "off", 3: "off"},
           transient={"far": "standby=on"})
    s.ask("pause", node="node2", drain=True)

    s.load("No drain of an unmanaged resource", resources=primitive("app", "is-managed=false"), history=running(app=2))
    s.ask("pause", node="node2", drain=True)
    s.ask("pause", node="node1", drain=True)
    fencing = {"cluster": "stonith-enabled=true"}
    for parts in ({"attributes": {3: "standby=on"}}, {"attributes": {3: "clusapi-closed=true"}}, {"attributes": {3: "maintenance=on"}},
                  {"transient": {3: "shutdown=5"}}, {"nodes": {1: "off", 3: "joining"}, **fencing}, {"nodes": {1: "off", 3: "lost"}, **fencing}):
        s.load(f"No drain without another node: {parts}", resources=FENCE_DEVICE + primitive("app"), history=running(app=2, power=2),
               **{"nodes": {1: "off"}, **parts})
        s.ask("pause", node="node2", drain=True)
    s.load("A drain of nothing", resources=FENCE_DEVICE + primitive("app"), history=running(power=2), nodes={1: "off", 3: "off"})
    s.ask("pause", node="node2", drain=True)

    s.load("Evictions that are refused", resources=remote + FENCE_DEVICE, history=running(far=1), **fencing)
    s.ask("evict", node="far")
    s.membership(1, 2)
    s.ask("evict", node="node3")
    s.ask("evict", node="node2")
    s.change("Pacemaker knows of the loss", nodes={3: "lost"})
    s.ask("evict", node="node3")
    s.change("node3 is fenced", nodes={3: "off"})
    s.ask("evict", node="node2")
    s.tools_end_with(1, "Warning: one\nError: not authenticated\nmore\n")
    s.ask("evict", node="node3")
    s.tools_end_with(1, "Traceback")
    s.ask("evict", node="node3")

    s.load("Evictions", resources=remote + primitive("app"), history=running(app=1), nodes={3: "off"})
    s.tools_end_with(0, "Warning: node3 is not reachable\nfine\nWarning: run 'pcs cluster destroy' there\n")
    s.ask("restart", objects=["app"])
    s.ask("evict", node="node3")
    s.ask("evict", node="node3")
    s.change("the resource stops", history={"app@1": RUNS + " stop=0"})
    s.set_key(CONFIG, "nodelist.node.2.nodeid", None)
    s.tools_end_with(0)
    s.ask("evict", node="node2")
    s.step("Pacemaker ends")
    s.lose("cib")
    s.wait(250)
    s.ask("evict", node="node2")
    s.set_key(CONFIG, "nodelist.node.1.nodeid", None)
    (s.folder / "pcs").unlink()
    s.ask("evict", node="node1")

    s.load("The first write of a request causes one that no request waits for", resources=primitive("app", "old=1"), history={"app@1": RUNS})
    s.ask("pause", node="node1", drain=False)
    s.change("it has stopped", history={"app@1": RUNS + " stop=0"})
    s.is_hasty = True
    s.ask("set", object="app", meta={"target-role": "Stopped", "old": None})
    s.is_hasty = False


def interruptions(s):
    """A patch ends the state just before a program ends or a timer fires. The request continues with the new state."""
    there = running(web=3, disk=3, site=3)
    renamed = [{"attributes": {1: f"rack={number}"}} for number in range(3)]
    load_web(s, "Forecasts", primitive("other"), history=running(other=3))
    s.foresee(there, there)
    s.meanwhile = renamed[:2]
    s.ask("move", group="group:web", node="node3")
    s.change("a patch comes as the move is given up", ms=10000, **renamed[2])
    s.wait(10000)
    s.foresee(running(other=1))
    s.meanwhile = [{"resources": WEB, "history": {"other@3": ""}}]
    s.ask("move", group="group:other", node="node1")

    load_web(s, "Forecasts that fail")
    s.foresee(running(web=2))
    s.tools_end_with(1)
    s.ask("move", group="group:web", node="node3")
    s.tools_end_with(0)
    (s.folder / "forecast.0").write_text("<status")
    s.ask("move", group="group:web", node="node1")
    (s.folder / "crm_simulate").unlink()
    s.ask("move", group="group:web", node="node3")
    s.ask("cancel", group="group:web")

    s.load("Cleanups", resources=NATIVE, history={"first@2": "start=1 stop=0", "second@2": "start=1 stop=0"})
    s.wait(3000)
    s.meanwhile = [renamed[0], {"history": running(first=2, second=2), **renamed[1]}]
    s.ask("online", objects=["first", "second"], groups=["group:native"])


def strangers(s):
    """Each request may name an object that was deleted a moment ago, or that has no element of its own."""
    fields = {"create-resource": ["group"], "delete": ["object"], "destroy": ["group"], "rename": ["object"], "move": ["group", "node"],
              "cancel": ["group"], "fail": ["object"], "depend": ["object", "on"], "undepend": ["object", "on"], "depend-only": ["object"],
              "change-group": ["object", "group"], "prefer": ["object"], "allow": ["object", "node"], "exclude": ["object", "node"],
              "hold": ["group"], "pause": ["node", "to"], "resume": ["node"], "evict": ["node"], "cleanup": ["object"]}
    usual = {"object": "disk", "on": "site", "group": "group:web", "node": "node1", "to": "node3"}
    orphans = {"object": "left", "on": "left", "group": "group:left"}
    load_web(s, "Refusals", history=running(left=1))
    for command, names in fields.items():
        for name in names:
            orphan = "group:left" if command == "prefer" else None if command in ("fail", "cleanup") else orphans.get(name)
            for wrong in filter(None, ("gone", orphan)):
                s.ask(command, **{each: wrong if each == name else usual[each] for each in names}, name="x")


SCENES = [configuration, dependencies, refusals, switching, moves, nodes, interruptions, strangers]
