# SPDX-License-Identifier: MIT
"""Scenes for the adapter's connections: to the CIB, Corosync, the fencer, the executor and the service."""

import os
import subprocess

from sketch import RUNS, STOPPED, anchor, expression, member, operations, options, parent, primitive, ties, xml
from stage import ADDRESSES, CONFIG, QUORUM, STATISTICS

APP = primitive("app", parameters="port=80")
FAILED = "probe=7 start=0 monitor=7"


def start(s):
    """The adapter starts before the cluster, and Pacemaker comes and goes."""
    s.tell("report")
    s.ask("create-group", id="g", name="web")
    s.wait(250)
    s.change("Pacemaker starts without Corosync", resources=APP, history={"app@2": RUNS})
    s.is_up["cib"] = True
    s.query_code = "hold"
    s.wait(249)
    s.wait(1)
    s.tell("report")
    s.release()
    s.step("Corosync starts, its quorum service last")
    s.is_up["corosync"] = QUORUM
    s.wait(250)
    s.is_up["corosync"] = True
    s.wait(250)
    s.step(f"the ids are {s.ids['app']}, {s.ids['group:app']}, {s.ids['link 0']} and {s.ids['node2 - link 0']}")
    s.wait(1000)
    s.tell("report")
    s.step("Pacemaker ends")
    s.lose("cib")
    s.ask("online", objects=["app"])
    s.wait(250)
    s.step("Pacemaker ends again before it has answered")
    s.lose("cib")
    s.release()
    s.step("the configuration is too large")
    s.query_code = -62
    s.wait(250)
    s.wait(250)
    s.ask("online", objects=["app"])
    s.tell("report")
    s.query_code = "hold"
    s.wait(250)
    s.step("Pacemaker ends, and the answer of that connection comes during the next query")
    s.lose("cib")
    s.wait(250)
    s.send(**s.held.pop(0))
    s.held.clear()
    s.lose("cib")
    s.query_code = 0
    s.change("the resource moves meanwhile", history={"app@2": RUNS + " stop=0", "app@3": RUNS})
    s.wait(250)
    s.step("Pacemaker ends")
    s.lose("cib")


start.options = {"is_up": False}


def late(s):
    """Each part of the cluster may be missing or refuse a call. The adapter tries again."""
    for option in "--help", "--protocol=3":
        usage = subprocess.run([s.process.args[0], option], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                               env=os.environ | {"TEST_CALLS": "0", "TEST_EVENTS": "0"})
        s.step(f"{option} gives the status {usage.returncode} and '{usage.stdout.splitlines()[0]}'")
    s.change("Pacemaker starts", resources=APP, history={"app@1": RUNS}, cluster="cluster-name=old", top={"have-quorum": "0"})
    s.is_up["cib"] = True
    for name, code in ("cib_subscribe", -22), ("cib_query", -107), ("cib_query", 0):
        s.step(f"{name} returns {code}")
        s.call_codes[name] = code
        s.wait(250)
    s.wait(250)
    s.lose_process("app")
    s.tell("mark", node="node2", mark=1)
    s.step("Corosync starts, without a name for the cluster; this node is the last in its list")
    del s.maps[CONFIG]["totem.cluster_name"]
    s.maps[CONFIG] |= {"nodelist.local_node_pos": None, "nodelist.node.0.nodeid": 3, "nodelist.node.2.nodeid": None,
                       "nodelist.node.0.name": "node3", "nodelist.node.2.name": "node1"}
    for is_up, keys in (True, {}), (True, {"nodelist.local_node_pos": 2}), (STATISTICS, {"nodelist.node.2.nodeid": 1}), (CONFIG, {}), (True, {}):
        s.is_up["corosync"] = is_up
        s.maps[CONFIG] |= keys
        s.wait(250)
    s.step("the fencer and the executor start")
    s.is_up |= {"fencer": True, "executor": True}
    s.wait(1000)
    s.wait(500)
    s.shows_states = False
    for code in -13, 0:
        s.step(f"libcib returns {code} at once")
        s.call_codes["cib_modify"] = code
        s.ask("rename", object="app", name="x")
    s.ask("rename", object="app", name="x")


late.options = {"is_up": False}


def protocol_1(s):
    """A service that gives no option gets its properties in "meta", and sends meta attributes itself."""
    s.tell("report")
    s.ask("cleanup", object="app")
    s.release()
    s.change("a resource is created", resources=primitive("app", "clusapi-type=Service clusapi-Description=shop"))
    s.ask("set", object="app", meta={"clusapi-RestartThreshold": "1", "migration-threshold": "2"}, operations={"start": 5000})


protocol_1.options = {"arguments": (), "query_code": "hold"}


def patches(s):
    """Changes of the CIB arrive as patches, and requests as lines."""
    s.load("Patches", resources=APP + primitive("db"), history={"app@2": RUNS, "db@2": STOPPED})
    s.change("Pacemaker refuses a change", code=-203, history={"app@2": FAILED})
    s.change("a burst begins", is_burst=True, history={"db@2": "probe=7 start=p"})
    s.change("and ends", history={"db@2": RUNS})
    s.step("the last patch comes again")
    s.queue.append(s.last_patch)
    s.settle()
    s.change("a patch is lost", is_sent=False, history={"db@2": RUNS + " stop=0"})
    s.change("the next one arrives", transient={2: "load=5"})
    s.change("an attribute changes", transient={2: "load=6"})
    s.change("another is added", transient={2: "#health-disk=yellow"})
    s.change("a node goes into standby", transient={2: "standby=on"})
    s.change("and returns", transient={2: "standby=off"})
    s.change("a patch is lost", is_sent=False, transient={2: "load=7"})
    s.is_up["cib"] = False
    s.change("Pacemaker no longer answers", transient={2: "load=8"})
    s.is_up["cib"] = True
    s.wait(250)
    for client in "crm_attribute", "pacemaker-attrd", "crmd", "":
        s.change(f"'{client}' changes the configuration", client=client, attributes={3: f"by=-{client}"})
    s.change("the administrator changes the configuration", is_burst=True, attributes={3: "by=admin"})
    s.change("and Pacemaker responds", client="crmd", history={"db@2": RUNS})
    s.change("the CIB loses quorum, which Corosync still has", edit=lambda cib: cib.set("have-quorum", "0"))
    s.change("a patch is lost", is_sent=False, client="pcs", attributes={3: "by=pcs"})
    s.change("the author of the lost one is in the CIB", transient={2: "load=9"})
    s.change("only admin_epoch grows", resources=APP + primitive("db", "clusapi-name=Data"), top={"admin_epoch": "1"})

    s.load("A slow service", resources=APP + primitive("db"), history={"app@2": STOPPED, "db@2": STOPPED})
    s.step("the service stops reading")
    s.send("output", "blocked")
    s.change("this report waits", history={"app@2": "probe=7 start=p"})
    s.change("no other is made meanwhile", history={"app@2": RUNS, "db@2": "probe=7 start=p"})
    s.change("however much changes", history={"db@2": RUNS})
    s.step("the service reads again")
    s.send("output", "free")
    s.step("the service stops reading, and asks")
    s.send("output", "blocked")
    s.change("this report waits", transient={2: "load=1", 3: "standby=on"})
    s.tell("report")
    s.change("a request must see this change", history={"db@2": RUNS + " stop=0"})
    s.ask("fail", object="db")
    s.send("output", "free")
    s.step("the answer follows the report, also if Pacemaker sends both at once")
    s.is_hasty = True
    s.ask("rename", object="db", name="data")
    s.is_hasty = False

    s.load("Lines", resources=APP)
    s.shows_states = False
    s.step("two requests arrive in three parts")
    line = '{"request": %d, "command": "rename", "object": "%s", "name": "%s"}\n'
    text = line % (0, s.ids["app"], "one") + line % (0, s.ids["app"], "two")
    for part in text[:20], text[20:-5], text[-5:]:
        s.write_line(part)
    for wrong in "no JSON", '{"command": "online"}', '{"command": "mark"}', '{"command": "lost"}':
        s.step(wrong)
        s.write_line(wrong + "\n")
    s.ask("dance")
    s.step("a request is longer than one read")
    s.write_line(" " * 100000 + line % (s.request_number, s.ids["app"], "three"))
    s.change("a request arrives directly after a patch", is_burst=True, cluster="maintenance-mode=true")
    s.ask("offline", objects=["app"])


def corosync(s):
    """Corosync reports links, members and quorum."""
    link = "stats.knet.node%d.link%d.connected"
    s.load("Links", resources=APP, history={"app@2": RUNS})
    for node in 2, 3:
        s.set_key(STATISTICS, link % (node, 0), 1)
    for node, value in (2, 0), (3, 0), (2, 1):
        s.set_key(STATISTICS, link % (node, 0), value)
    s.maps[STATISTICS][link % (2, 0)] = 0
    for value in 5, 6, None:  # other statistics change all the time, and must not make the adapter read the links
        s.set_key(STATISTICS, "stats.knet.node2.link0.latency_ave", value)
    s.maps[STATISTICS][link % (2, 0)] = 1
    s.set_key(STATISTICS, link % (3, 0), None)
    s.set_key(STATISTICS, link % (3, 0), 0)
    s.set_key(STATISTICS, link % (3, 0), 1)
    s.set_key(CONFIG, "nodelist.node.1.ring1_addr", "10.1.0.3")
    s.set_key(CONFIG, "nodelist.node.1.ring1_addr", "10.1.0.2")
    s.set_key(STATISTICS, link % (2, 1), 0)
    s.set_key(STATISTICS, link % (2, 1), 1)
    s.maps[CONFIG]["nodelist.node.1.name"] = "second"
    s.set_key(CONFIG, "totem.token", 3000)  # other keys must not make the adapter read the links either
    s.set_key(STATISTICS, "stats.ipcs.connected", 1)
    s.set_key(CONFIG, "nodelist.node.1.name", "other")
    s.addresses = ["192.0.2.77", "127.0.0.9"]
    s.set_key(CONFIG, "nodelist.node.0.ring2_addr", "own.example.org")
    s.addresses = ["10.1.7.9", "fd00:1:2:3::9", "127.0.0.1"]
    s.set_key(CONFIG, "nodelist.node.0.ring7_addr", "127.0.0.1")
    s.is_up["corosync"] = ADDRESSES
    s.set_key(CONFIG, "nodelist.node.0.ring7_addr", None)
    s.is_up["corosync"] = True
    s.addresses = ["192.0.2.77", "127.0.0.9"]
    s.set_key(CONFIG, "nodelist.node.1.name", None)
    s.set_key(CONFIG, "nodelist.node.2.nodeid", None)
    s.set_key(CONFIG, "nodelist.node.2.nodeid", 3)

    s.load("Members", resources=APP, history={"app@2": RUNS})
    s.membership(1, 3)
    s.membership(1)
    s.ask("offline", objects=["app"])
    s.membership(1, 2, 3)
    for handle in QUORUM, CONFIG:
        s.step("Corosync ends")
        s.is_up["corosync"] = False
        s.send("corosync", "lost", handle=handle)
        s.wait(250)
        s.step("and returns")
        s.is_up["corosync"] = True
        s.wait(250)
        s.maps[CONFIG] = {key: value for key, value in s.maps[CONFIG].items() if "ring1" not in key and "ring2" not in key}
    s.set_key(STATISTICS, link % (2, 0), 0)
    s.step("the statistics end first")
    s.send("corosync", "lost", handle=STATISTICS)
    s.wait(249)
    s.wait(1)

    s.load("A node that returns has its old history", resources=APP, history={"app@2": RUNS, "app@3": STOPPED})
    for how, parts in ("changes", {"history": {"app@2": "probe=0"}}), ("is created", {"history": {"app@2": RUNS}}):
        s.membership(1, 3)
        s.change("Pacemaker loses it", nodes={2: "off"})
        s.membership(1, 2, 3)
        s.change("it joins", nodes={2: "up"}, edit=lambda cib, how=how: how == "is created" and erase_history(cib, 2))
        s.change("an attribute is no news", transient={2: "load=" + how[0]})
        s.change("its history " + how, **parts)


def erase_history(cib, node):
    state = cib.find(f"status/node_state[@id='{node}']")
    state.remove(state.find("lrm"))


def fencer(s):
    """The fencer reports fencings, some of which prove that a node is off."""
    s.agents = {"fence_power": "<action name='on' automatic='1'/><action name='reboot'/>",
                "fence_plain": "<action name='on'/><action name='off' automatic='1'/>",
                "fence_scsi": "<action name='on' automatic='1'/><action name='off'/>"}
    power = primitive("power", agent="stonith:fence_power")
    s.load("Outcomes", resources=power, cluster="stonith-enabled=true")
    s.change("node2 is lost", nodes={2: "lost"})
    s.fence("node2", "on")
    s.fence("node2", code=-19)
    s.fence("node2", code=-19)
    for code in -61, -62, -13:
        s.fence("node2", code=code)
    s.fence("node2")
    s.fence("node2", code=-19)
    s.fence("node2", by="a human")
    s.fence("node2", by=None, origin=None)
    s.fence(None)
    s.fence("node2", action=None)

    s.load("Proofs", resources=power + primitive("plain", agent="stonith:fence_plain") + APP)
    s.shows_states = False
    for state in ["running"], None, ["done", "running", "done"], ["done", "failed"]:
        s.fencings["node3"] = state
        s.step(f"the fencings of node3 are: {state}")
        s.tell("mark", node="node3", mark=1)
        s.wait(500)
    s.tell("mark", node="9", mark=2)
    s.fence("node2")
    s.fence("node3", code=-19)
    s.fence("node3", "on")
    s.fence("node3", action=None)
    s.fence(None)
    s.fence("NODE3", "off")
    s.fence("node3")
    s.wait(500)
    s.tell("mark", node="node3", mark=3)
    s.membership(1, 2)
    s.step("an older service asks for a fencing")
    s.tell("fence", node="node3")
    s.wait(20000)
    s.step("the fencer ends")
    s.is_up["fencer"] = False
    s.lose("fencer")
    s.wait(1000)
    s.is_up["fencer"] = True
    s.wait(1000)
    s.wait(500)
    s.fence("node3")
    s.step("the fencer ends again")
    s.lose("fencer")
    s.wait(1000)
    s.wait(500)
    for agent in "fence_scsi", "fence_missing":
        s.change(f"a clone of {agent} is added", resources=power + parent("clone", "all", "", primitive("cut", agent="stonith:" + agent)))
        s.tell("mark", node="node3", mark=5)
        s.wait(500)
        s.fence("node3")
        s.fence("node3", by="a human")

    s.load("Several nodes", resources=power)
    s.membership(1)
    s.step("a mark replaces one that has not taken effect")
    s.write_line("".join('{"command": "mark", "node": "2", "mark": %d}\n' % mark for mark in (6, 7)))
    s.fence("node2")
    s.wait(500)
    s.tell("mark", node="node3", mark=8)
    s.wait(500)
    s.step("without the CIB the devices are unknown")
    s.lose("cib")
    s.fence("node3")
    s.wait(250)
    s.fence("node3")


def monitors(s):
    """The adapter says what runs on this node, and whether it would be recovered at once."""
    s.shows_states, s.shows_watch = False, True
    s.load("What runs here", True, resources=APP + primitive("db") + primitive("idle") + primitive("bare"),
           history={"app@1": RUNS, "db@2": RUNS, "left@1": RUNS, "idle@1": STOPPED, "bare@1": "probe=0"})
    s.change("it is restarted", history={"app@1": "probe=7 start=0,transition=7,exec-time=2500 monitor=0,transition=8"})
    s.change("its monitor is replaced", history={"app@1": "probe=7 start=0,transition=7 monitor=0,transition=9,call-id=19"})
    s.change("another operation replaces its start", history={"app@1": "probe=7 probe=0 monitor=0,transition=9,call-id=19"})
    s.change("it stops", history={"app@1": RUNS + " stop=p"})
    s.change("a lost patch starts it", is_sent=False, history={"app@1": RUNS})
    s.change("a patch for another node", transient={2: "load=1"})
    s.change("it fails", history={"app@1": FAILED})
    s.change("the history of the node is erased", edit=lambda cib: erase_history(cib, 1))

    def monitor(name, *children, **more):
        return xml("operations", name + "-ops", xml("op", name + "-op", *children, name="monitor", interval="10s", **more))
    rule = xml("rule", "rule", expression("#uname", "eq", "node1"))
    kinds = {
        "restart": primitive("restart", "", monitor("restart", on_fail="restart")),
        "block": primitive("block", "", monitor("block", on_fail="block")),
        "meta": primitive("meta", "", monitor("meta", options("meta_attributes", "of-op", "on-fail=fence"))),
        "referring": primitive("referring", "", xml("operations", id_ref="block-ops")),
        "heir": primitive("careful", "", monitor("careful", on_fail="block"), tag="template") + primitive("heir", agent="", template="careful"),
        "rebel": primitive("rebel", "", monitor("rebel"), agent="", template="careful"),
        "stop": primitive("stop", "", operations("stop", dict(name="stop", interval="0", on_fail="block"))),
        "deep": primitive("deep", "", monitor("deep", options("instance_attributes", "level", "OCF_CHECK_LEVEL=10"))),
        "special": primitive("special", "", monitor("special", options("instance_attributes", "other", "port=81"))),
        "ruled": parent("group", "around", "", options("instance_attributes", "here", "ip=::1", rule), primitive("ruled")),
        "secret": primitive("secret", parameters="password=lrm://"),
        "unit": primitive("unit", agent="systemd:nginx"),
        "script": primitive("script", agent="lsb:nginx"),
        "guest": primitive("guest", "remote-node=guest1"),
        "unmanaged": primitive("unmanaged", "is-managed=false"),
        "own": anchor("shop") + member("shop", "own"),
        "one": parent("clone", "a", "", primitive("one")),
        "db": parent("clone", "p", "promotable=true", primitive("db")),
        "many:1": parent("clone", "u", "globally-unique=true clone-max=2", primitive("many"))}
    s.load("Kinds of resources", True, resources="".join(kinds.values()) + APP, constraints=ties("shop", "own"),
           history={name + "@1": RUNS for name in kinds} | {"app@1": "probe=7 start=0 monitor=0,interval=4999"})
    s.load("Defaults", resources=APP, history={"app@1": RUNS})
    for operation in "monitor", "start", None:
        applies = [xml("rule", "r", xml("op_expression", "e", name=operation))] if operation else []
        s.change(f"on-fail=block for {operation or 'all'}", op_defaults=options("meta_attributes", "d", "on-fail=block", *applies))


def losses(s):
    """The service says that something is gone."""
    s.shows_states, s.shows_watch = False, True

    def load(title, history=RUNS, resources=APP):
        s.load(title, resources=resources, history={"app@1": history})
        s.is_quiet = True
        s.change("", history={"app@1": ""})
        s.change("", history={"app@1": history})
        s.is_quiet = False

    load("Reports")
    s.lose_process("app", recover=False)
    s.tell("back", instance="app")
    s.wait(11000)
    s.lose_process("app", recover=False)
    s.wait(10999)
    s.wait(1)
    s.tell("lost", instance="app", stay=0, what="outdated", recover=True)
    s.lose_process("unknown")
    s.tell("check", resource="app")

    load("Recoveries")
    for status, reason in (7, None), (7, "killed &lt;9&gt;"), (0, None), (1, "odd"), (5, None):
        s.step(f"the check ends with {status}")
        s.check_ends_with(status, reason)
        s.lose_process("app")
    s.check_ends_with(7)
    s.tools_end_with(102)
    s.lose_process("app")
    s.tools_end_with(0)
    load("systemd has confirmed the loss of a unit", resources=primitive("app", agent="systemd:nginx"))
    s.lose_process("app")

    for title, change in (("maintenance begins", {"cluster": "maintenance-mode=true"}), ("the monitor fails", {"history": {"app@1": FAILED}}),
                          ("it is to stop", {"resources": primitive("app", "target-role=Stopped")}),
                          ("a reload begins", {"history": {"app@1": RUNS + " reload=p"}}),
                          ("the node shuts down", {"transient": {1: "shutdown=1"}})):
        load("During the check " + title)
        s.meanwhile = [change]
        s.lose_process("app")
    s.change("a recovery is not made up for", transient={1: "shutdown="})
    s.membership(1)
    s.lose_process("app")
    s.membership(1, 2, 3)

    load("Pacemaker stops it")
    s.execute("app", 0, status=1)
    s.lose_process("app")
    s.wait(20000)
    s.change("the stop is recorded", history={"app@1": RUNS + " stop=p"})
    load("Its monitor is only cancelled")
    s.execute("app", 0, status=1)
    s.lose_process("app")
    s.change("maintenance begins", cluster="maintenance-mode=true", history={"app@1": "probe=7 start=0"})
    s.wait(20000)
    s.change("and ends", cluster="maintenance-mode=", history={"app@1": RUNS})
    load("Without a monitor only the CIB announces a stop", history="probe=7 start=0")
    s.lose_process("app")
    s.wait(499)
    s.wait(1)

    load("The executor has a failure that Pacemaker ignores")
    s.lose_process("app", recover=False)
    s.execute("app", 7, interval=0)
    s.execute("app", 7)
    s.lose_process("app")
    for code in 0, 8, 190, 191:
        s.execute("app", 0, status=2)
        s.execute("app", code)
    s.step("the executor ends")
    s.is_up["executor"] = False
    s.lose("executor")
    s.lose_process("app")
    s.wait(1000)
    s.is_up["executor"] = True
    s.wait(1000)
    s.lose_process("app")


SCENES = [start, late, protocol_1, patches, corosync, fencer, monitors, losses]
