# SPDX-License-Identifier: MIT
"""Scenes for reports: the states that follow from a CIB, their course in time, and why resources do not run."""

import itertools
import re
import xml.etree.ElementTree as ET

from sketch import (NODE_STATES, NOW, RUNS, STOPPED, anchor, expression, location, member, operations, options, parent, primitive,
                    resource_set, ruled, ties, xml)

APP, DB = primitive("app"), primitive("db")
FAILED = "probe=7 start=0 monitor=7"
FENCING = "stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10"
ENDS = ",migrate_source=node2,migrate_target=node3"
PAST = xml("date_expression", "past", operation="lt", end="2001-01-01")
FUTURE = xml("date_expression", "future", operation="lt", end="2101-01-01")


def summarize(s, title, fields=("state", "node", "owner", "detail"), **parts):
    """Writes one line for a CIB: some fields of its resources, and its nodes unless they are up."""
    s.load("", **{"resources": APP, **parts})
    del s.lines[-2:]
    shown = [" ".join([name, *(f"({known[field]})" if field == "failure" else field if known[field] is True else str(known[field])
                               for field in fields
                               if field in known and (field != "failure" or known[field] != known.get("detail")))])
             for name, known in s.known.items()
             if name != "cluster" and "link" not in name and ("group" in fields or not name.startswith("group:"))
             and (name[:4] != "node" or known["state"] != "Up" or "detail" in known)]
    s.lines.append(f"{title}\n    " + (s.with_names(" | ".join(shown)) or "all nodes are up"))


def histories(s):
    """The states that follow from one resource's history, mostly on node2. A failure that differs from the detail is in brackets."""
    def check(history, meta="", on_fail=None, more=None, title="", **parts):
        ops = operations("app", *(dict(name=name, interval=interval, on_fail=on_fail) for name, interval in
                                  (("monitor", "10s"), ("stop", "0"), ("demote", "0")))) if on_fail else ""
        app = primitive("app", meta, ops)
        resources = parent("clone", "all", "promotable=true", app) if re.search("mote|(probe|monitor)=[89]|=191", history) else app
        summarize(s, " ".join(filter(None, [history, meta, on_fail and "on-fail=" + on_fail, more and f"and {more}", title])).replace(ENDS, ""),
                  ("state", "node", "detail", "degraded", "failure"),
                  **{"resources": resources, "history": {"app@2": history, **(more or {})}, **parts})

    for history in ("probe=p", "probe=2", "probe=1", "probe=6", "probe=1,op-status=7", "start=0 monitor=191,expected=8",
                    "start=0 monitor=0 notify=1 meta-data=1", "start=0 monitor=1,op-status=1", "start=0 stop=7,expected=7",
                    "start=1,op-status=2", "start=1,op-status=2,exit-reason=slow", "start=3 stop=0", "start=4 stop=0", "start=99 stop=0",
                    "start=0 asyncmon=1,exit-reason=Simulated_failure", "start=0 asyncmon=1", "reload=0", "monitor=0", "monitor=1",
                    "start=0 monitor=1 monitor=0,interval=5000", "start=0 monitor=1 probe=7", "start=0 monitor=1 start=0",
                    "start=0 stop=0,call-id=5", "stop=p,transition=1 start=0,transition=5", "start=0,transition=5 stop=p,transition=5",
                    "start=p,transition=7 stop=p,transition=6", "start=0,call-id=5,ago=1 stop=0,call-id=5,ago=9", "start=p monitor=p",
                    "start=0,transition-key=none", "start=7,transition-key=none", "migrate_from=p", "migrate_from=0", "migrate_to=p",
                    "start=0 monitor=1 migrate_from=0", "start=0 promote=p", "start=0 promote=0", "start=0 promote=1", "probe=8", "probe=9",
                    "start=0 monitor=8", "start=0 promote=0 monitor=0,expected=8", "start=0 monitor=190", "start=0 monitor=8,op-status=4",
                    "start=0,transition=5 stop=p,transition-key=1:2:0:other", "stop=p,transition=5,ago=1 start=p,transition=5,ago=2",
                    "start=0 promote=0 monitor=0", "start=0 monitor=1 monitor=0", "start=0 monitor=1 reload=0", "start=1 stop=0 probe=0",
                    "start=0 migrate_to=0,migrate_target=node9", "start=0 migrate_to=0,migrate_target=node2", "start=0 monitor=1 promote=0", "promote=0 demote=0",
                    "promote=0 demote=1", "promote=0 demote=p", "promote=0 monitor=1 demote=0", "promote=0 monitor=9,expected=8"):
        check(history)
    for on_fail in "ignore", "restart", "stop", "block", "nothing", "demote", "migrate", "standby", "fence", "restart-container", "other":
        check(FAILED + " start=0", on_fail=on_fail)
        check("start=0 stop=1", on_fail=on_fail)
    check("promote=0 monitor=1 demote=0", on_fail="demote")
    check("promote=0 monitor=0,expected=8", on_fail="demote")
    check("promote=0 demote=1", on_fail="block")
    check("start=0 monitor=5,op-status=7", on_fail="ignore")
    check("promote=0 monitor=1,expected=8", on_fail="ignore")
    check(FAILED + " stop=0", on_fail="stop")
    check(FAILED, "is-managed=false")
    check(FAILED, "target-role=Stopped")
    check("start=1 stop=0", "target-role=Stopped")
    check("start=1,ago=5 stop=0", more={"app@3": "start=0,ago=4 stop=0,ago=3"})
    check("start=1,ago=5 stop=0", more={"app@3": "start=0,ago=6 stop=0,ago=5"})
    check("start=1,ago=5 stop=0 start=0 stop=0")
    check("start=1,ago=5 stop=0", more={"app@3": "start=2,ago=9 stop=0", "app@1": "probe=0,ago=7 stop=0,ago=7"})
    for more in {"app@3": RUNS}, {"app@3": RUNS, "app@1": FAILED}:
        check(RUNS, more=more)
    check(RUNS, "multiple-active=block", more={"app@3": RUNS})
    for history in "start=p", "start=0 migrate_to=p", "start=0 monitor=1":
        check(history, title="on a lost node", cluster=FENCING, nodes={2: "lost"})
    check(RUNS, title="which is lost", more={"app@3": RUNS}, cluster=FENCING, nodes={3: "lost"})
    for code in 1, 2, 5, 6:
        check(f"start=0 stop={code}", title="without a fence device", cluster="stonith-enabled=true")
    check("start=0 stop=5", title="with fencing", cluster=FENCING)
    check(FAILED, on_fail="fence", title="with fencing", cluster=FENCING)
    for title, cluster in ("without quorum", ""), ("without quorum, which is ignored", " no-quorum-policy=ignore"):
        check("start=0 stop=5", title=title, cluster=FENCING + cluster, top={"have-quorum": "0"}, nodes={2: "lost"})
    check(FAILED, title="by op_defaults", op_defaults=options("meta_attributes", "o", "on-fail=block", xml(
        "rule", "r", xml("op_expression", "e", name="monitor", interval="10s"), xml("rsc_expression", "f", class_="ocf", type="Dummy"))))
    blocks = {"name": "monitor", "interval": "10s", "on_fail": "block"}
    for title, resources in (
            ("by its template", primitive("like", "", operations("like", blocks), tag="template") + primitive("app", agent="", template="like")),
            ("by a meta attribute", primitive("app", "", xml("operations", None, xml("op", "o", options("meta_attributes", "m", "on-fail=block"),
                                                                                       name="monitor", interval="10s")))),
            ("not by other operations", primitive("app", "", operations("app", blocks | {"interval": "5s"}, blocks | {"name": "status"}))),
            ("in a container", DB + primitive("app", "container=db", operations("app", blocks | {"on_fail": "restart-container"})))):
        check(FAILED, title=title, resources=resources)
    for wrong in (xml("op_expression", "e", name="start"), xml("op_expression", "e", name="monitor", interval="5s"),
                  xml("rsc_expression", "e", class_="lsb"), xml("rsc_expression", "e", provider="other"), xml("rsc_expression", "e", type="x")):
        check(FAILED, title="not by " + wrong, op_defaults=options("meta_attributes", "o", "on-fail=block", xml("rule", "r", wrong)))
    old = "start=0 monitor=7,ago=9000"
    for pairs in (f"fail-count-app=1 last-failure-app={NOW}", f"last-failure-app={NOW}", f"fail-count-apple=1 last-failure-apple={NOW}",
                  f"fail-count-app#a=1 fail-count-app#b=0 last-failure-app#a={NOW} last-failure-app#b=5",
                  f"fail-count-app#a=1 last-failure-app#a={NOW - 9000} last-failure-app#b={NOW - 9000}"):
        check(old, "failure-timeout=1h", title=pairs, transient={2: pairs})

    for source in "migrate_to=0,ago=9", "migrate_to=1,ago=9":
        for target in ("", "probe=p", "probe=7,ago=20", "probe=7,ago=5", "probe=7,ago=20 migrate_from=p,ago=8" + ENDS,
                       "migrate_from=0,ago=8" + ENDS, "migrate_from=0,ago=30,transition=1" + ENDS, "migrate_from=0,ago=30" + ENDS + " stop=0,ago=29",
                       "migrate_from=1,ago=8" + ENDS, "migrate_from=1,ago=8" + ENDS + " stop=0"):
            check(f"start=0,ago=50 {source}{ENDS}", more={"app@3": target})
    check(f"start=0 migrate_to=0{ENDS} stop=0", more={"app@3": "probe=7,ago=20"})
    check(f"start=0 migrate_to=1{ENDS} stop=0", more={"app@3": "probe=7,ago=20"})
    check(f"start=0 migrate_to=0{ENDS} start=0", more={"app@3": "probe=7,ago=20"})
    back = ",migrate_source=node3,migrate_target=node2"
    for result in "p", "0":
        check(f"start=0,ago=50 migrate_to=0,ago=40,migrate_source=node2,migrate_target=node1 stop=0,ago=39 migrate_from={result}{back}",
              more={"app@1": "stop=0,ago=20", "app@3": "migrate_to=0" + back})
    check(f"start=0 migrate_to=0{ENDS}", title="to a node that is off", nodes={3: "off"})
    check(f"start=0 migrate_to=0{ENDS} start=0", title="to a node that is off", nodes={3: "off"})


def clusters(s):
    """The states of nodes, and of resources of all kinds."""
    for fencing in "", FENCING:
        for state in (*NODE_STATES.values(), None, {"crmd": "online"}, {**NODE_STATES["up"], "join": "banned"}, {**NODE_STATES["up"], "join": "odd"},
                      {**NODE_STATES["up"], "crmd": "offline"}, {**NODE_STATES["up"], "in_ccm": "0"}, {**NODE_STATES["up"], "join": "down"},
                      {"in_ccm": "1600000000", "crmd": "1600000000", "expected": "member"}, {"in_ccm": "false", "crmd": "online"}):
            summarize(s, f"{'with' if fencing else 'without'} fencing: {state}", cluster=fencing, nodes={2: state}, resources="")
        for in_ccm, crmd, expected in itertools.product(("true", "false"), ("online", "offline"), ("member", "down")):
            for attributes in "", "shutdown=5":
                shown = []
                for joins in ("member", "pending"), ("banned", "down"):
                    s.load("", cluster=fencing, transient={2: attributes, 3: attributes},
                           nodes={node: {"in_ccm": in_ccm, "crmd": crmd, "expected": expected, "join": join} for node, join in zip((2, 3), joins)})
                    del s.lines[-2:]
                    shown += [f"{join}: {' '.join(filter(None, map(s.known[node].get, ('state', 'detail'))))}" for node, join in zip(("node2", "node3"), joins)]
                s.lines.append(f"in_ccm={in_ccm} crmd={crmd} expected={expected} {attributes}".strip() + "\n    " + " | ".join(shown))
        for pairs in "shutdown=5", "shutdown=0", "terminate=yes", "maintenance=y":
            summarize(s, f"{'with' if fencing else 'without'} fencing: {pairs}", cluster=fencing, transient={2: pairs}, history={"app@2": RUNS})
        for meta in "", "is-managed=false":
            summarize(s, f"{'with' if fencing else 'without'} fencing: off with a resource {meta}", cluster=fencing, nodes={2: "off"},
                      resources=primitive("app", meta), history={"app@2": RUNS})
    summarize(s, "the newer name of the option wins", cluster="fencing-enabled=true", nodes={2: "lost"})
    summarize(s, "a state is found by the node's name", edit=lambda cib: cib.find("status/node_state").set("id", "old"))
    summarize(s, "no fencing at startup", cluster=FENCING + " startup-fencing=false", nodes={2: None})
    for policy in "suicide", "fence", "stop":
        summarize(s, f"no quorum: {policy}", cluster=f"{FENCING} no-quorum-policy={policy}", nodes={3: "off"},
                  top={"have-quorum": "0", "no-quorum-panic": "1"})
    for title, parts in (("without fencing", {"cluster": "no-quorum-policy=fence", "top": {"have-quorum": "0", "no-quorum-panic": "1"}}),
                         ("that never had it", {"cluster": FENCING + " no-quorum-policy=fence", "top": {"have-quorum": "0"}}),
                         ("that has it again", {"cluster": FENCING + " no-quorum-policy=fence", "top": {"no-quorum-panic": "1"}})):
        summarize(s, "no suicide for the quorum of a cluster " + title, resources="", **parts)
    summarize(s, "orphans stay by the old option", cluster="stop-orphan-resources=false", history={"left@2": RUNS})
    summarize(s, "orphans stay", cluster="stop-removed-resources=false", history={"left@2": RUNS, "gone@2": STOPPED})
    for policy, granted, role in ("fence", "false", None), ("freeze", "false", None), ("freeze", "true", None), ("stop", "false", None), \
            ("freeze", "false", "Master"):
        summarize(s, f"ticket: {policy}, granted {granted}, role {role}", resources=parent("group", "g", "", APP, primitive("idle")) + DB,
                  history={"app@2": RUNS, "db@3": RUNS}, tickets=xml("ticket_state", "x", granted="true") + xml("ticket_state", "t", granted=granted),
                  constraints=xml("rsc_ticket", "c", rsc="g", ticket="t", loss_policy=policy, rsc_role=role))
    summarize(s, "ticket of a set", resources=parent("clone", "all", "promotable=true", APP), history={"app@2": "probe=8", "app@3": RUNS},
              constraints=xml("rsc_ticket", "c", resource_set("s", "all", role="Promoted"), ticket="t", loss_policy="freeze"))
    summarize(s, "a group is blocked as a whole", history={"app@1": RUNS, "app@2": RUNS, "db@1": RUNS, "lone@1": RUNS},
              resources=parent("group", "g", "multiple-active=block", APP, DB) + primitive("lone"))

    summarize(s, "a lone resource is blocked alone", history={"app@1": RUNS, "app@2": RUNS, "db@1": RUNS},
              resources=primitive("app", "multiple-active=block") + DB)

    with_groups = ("state", "node", "owner", "detail", "agent", "kind", "group")
    everywhere = {f"app@{node}": RUNS for node in (1, 2, 3)}
    for meta in ("clone-max=2", "clone-max=2 requires=quorum", "clone-max=2 requires=nothing", "requires=quorum", "promotable=true",
                 "promotable=true promoted-max=0", "promotable=true master-max=0", "promotable=true target-role=Slave",
                 "promotable=true target-role=Unpromoted", "globally-unique=true", "clone-node-max=2"):
        summarize(s, "clone: " + meta, ("state", "detail", "group"), resources=parent("clone", "all", meta, APP), cluster=FENCING,
                  history=everywhere if "max=2" in meta or "requires" in meta else {"app:1@2": RUNS},
                  nodes={1: "lost" if "requires" in meta else "up"})
    for meta, agent in ("clone-node-max=2", "ocf:a:b"), ("clone-node-max=1", "ocf:a:b"), ("globally-unique=true", "lsb:a"), \
            ("globally-unique=true", "stonith:a"), ("clone-node-max=2 globally-unique=false", "ocf:a:b"):
        summarize(s, f"Pacemaker 3, clone of {agent}: {meta}", resources=parent("clone", "all", meta + " clone-max=1", primitive("app", agent=agent)),
                  top={"crm_feature_set": "3.20.0"}, history={"app:0@2": RUNS})
    summarize(s, "a cloned group, by its old name", with_groups, resources=parent("master", "all", "", parent("group", "g", "", APP, DB)),
              history={"app@2": RUNS, "app@3": "probe=8", "db@3": "start=1 stop=0", "app:x@2": RUNS, "app:@2": RUNS})

    remote = primitive("far", agent="ocf:pacemaker:remote")
    for history in STOPPED, "start=p", RUNS, FAILED, "start=1", "probe=1", "start=0 stop=1", FAILED + " stop=0":
        summarize(s, "remote node: " + history, resources=remote + APP, cluster=FENCING, history={"far@2": history, "app@far": RUNS})
    for title, connection in (("reconnects later", primitive("far", agent="ocf:pacemaker:remote", parameters="reconnect_interval=60")),
                              ("is unmanaged", primitive("far", "is-managed=false", agent="ocf:pacemaker:remote")),
                              ("is to stop", primitive("far", "target-role=Stopped", agent="ocf:pacemaker:remote")), ("was deleted", "")):
        for history in RUNS, FAILED + " start=0":
            summarize(s, f"remote node that {title}: {history}", resources=connection + APP, cluster=FENCING,
                      history={"far@2 ocf:pacemaker:remote": history, "app@far": RUNS})
    for source, target in ("migrate_to=p", ""), ("migrate_to=0", ""), ("migrate_to=0", " migrate_from=p"), ("migrate_to=0", " migrate_from=0"):
        summarize(s, f"remote node whose connection migrates: {source}{target}", resources=remote + APP, cluster=FENCING,
                  history={"far@2": f"{RUNS} {source}{ENDS}", "far@3": STOPPED + (target and target + ENDS), "app@far": RUNS})
    summarize(s, "remote node without a state", resources=remote, cluster=FENCING)
    summarize(s, "remote node without fencing", resources=remote + APP, history={"far@2": FAILED, "app@far": RUNS})
    summarize(s, "remote node in standby", resources=remote, history={"far@2": RUNS}, transient={"far": "standby=on shutdown=5"})
    summarize(s, "remote nodes behind each other", resources=primitive("next", agent="ocf:pacemaker:remote") + remote + APP,
              history={"far@2": RUNS, "next@far": RUNS, "app@next": RUNS})
    summarize(s, "other agents", resources=primitive("a", agent="ocf:other:remote") + primitive("b", agent="x:pacemaker:remote") +
              primitive("c", agent="ocf:other:group") + primitive("d", agent="ocf:clusport:ip-address"), edit=lambda cib: cib.find("configuration/nodes").extend(
                  [ET.Element("node", id="p", type="ping"), ET.Element("node", id="old", type="remote"), ET.Element("node", id="2")]))
    guest = {"vm@2": RUNS, "guest@2": RUNS, "app@guest": RUNS}
    for title, more, state in (("runs", {}, "up"), ("has a failed resource", {"app@guest": FAILED}, "up"), ("has failed", {"vm@2": FAILED}, "up"),
                               ("has a failed stop", {"app@guest": "start=0 stop=1"}, "up"), ("has stopped", {"vm@2": STOPPED}, "up"),
                               ("has lost its connection", {"guest@2": FAILED}, "up"), ("is on a lost node", {}, "lost")):
        summarize(s, "a guest " + title, resources=primitive("vm", "remote-node=guest") + APP, history=guest | more, cluster=FENCING, nodes={2: state})
    summarize(s, "a guest in standby", resources=primitive("vm", "remote-node=guest"), history={"vm@2": RUNS, "guest@2": RUNS}, attributes={"guest": "standby=on"},
              edit=lambda cib: cib.find(".//node[@id='guest']").set("type", "remote"))
    summarize(s, "a guest without a state", resources=primitive("vm", "remote-node=guest"), cluster=FENCING)
    summarize(s, "a remote node without a state is not fenced at startup", resources=remote, cluster=FENCING + " startup-fencing=false")
    summarize(s, "a remote node without a state or fencing", resources=remote)
    summarize(s, "a resource in a container", resources=DB + primitive("app", "container=db"), history={"db@2": RUNS, "app@2": "start=0 stop=1"})
    summarize(s, "a clone in a container", resources=DB + parent("clone", "all", "container=db", APP), history={"db@2": RUNS})
    inside = {"box-docker-0@2": RUNS, "box-0@2": RUNS, "app@box-0": "probe=8", "app:0@box-0": RUNS}
    for container, inner in (({"replicas": 2}, ""), ({"replicas": 0}, ""), ({"masters": 2}, APP), ({"promoted_max": 1}, APP), ({}, APP),
                             ({"replicas_per_host": 2}, APP)):
        summarize(s, f"bundle: {container}", with_groups, history=inside if inner else {"box-docker-1@3": RUNS},
                  resources=xml("bundle", "box", xml("docker", **container), inner))
    summarize(s, "a bundle on a lost node", history=inside | {"app:0@box-0": ""}, resources=xml("bundle", "box", xml("docker"), APP),
              cluster=FENCING, nodes={2: "lost"})
    for technology in "rkt", "unknown":
        summarize(s, f"a promotable bundle of {technology}", with_groups,
                  resources=parent("bundle", "box", "promotable=true", xml(technology), APP),
                  history={f"box-{'rkt' if technology == 'rkt' else 'docker'}-0@2": RUNS, "box-0@2": RUNS, "app@box-0": RUNS})
    for first, second in ("10.0.0.254", "10.0.1.1"), ("10.0.255.254", "10.1.0.1"), ("10.0.0.253", "10.0.0.254"), ("fe::ff", "fe::100"), ("x", "x+1"):
        summarize(s, f"the addresses of a bundle are hidden: {first}", history={f"box-ip-{second}@2": RUNS},
                  resources=xml("bundle", "box", xml("podman", replicas=2), xml("network", ip_range_start=first)))


def settings(s):
    """Reports show the configuration."""
    choice = xml("rsc_order", "any", resource_set("s1", "a", "lone", "b", require_all="false"), resource_set("s2", "site"))
    s.load("A group with an anchor", True, history={"web@2": RUNS, "a@2": RUNS},
           resources=anchor("web", "clusapi-id=0000000A-0000-4000-8000-000000000001 clusapi-name=Shop clusapi-held=2 clusapi-Priority=1") +
           "".join(member("web", name, "target-role=Stopped" * (name == "b")) for name in ("a", "b", "c", "site")) +
           member("a", "lone", "clusapi-id=wrong clusapi-name=Lone maintenance=true") + anchor("empty"),
           constraints=ties("web", "a", "b", "c", "site") + choice + xml("rsc_order", "clusapi-dep", first="c", then="site") +
           xml("rsc_order", "clusapi-any", resource_set("s3", "b", "c", require_all="false"), resource_set("s4", "site")) +
           xml("rsc_order", "clusapi-all", resource_set("s5", "a", "b"), resource_set("s6", "c")) +
           xml("rsc_order", "clusapi-self", first="a", then="a") + location("likes", "web", "node2", "1000") +
           "".join(location(f"clusapi-prefer-{node}", "web", node, score) for node, score in (("node1", 450), ("node3", 900))))
    s.step("the ids are " + s.ids["group:Shop"].upper() + " and " + s.ids["Lone"].upper())
    s.load("Constraints", True, resources=APP + DB + parent("group", "g", "priority=1", primitive("one"), primitive("two")) +
           parent("group", "h", "", primitive("three")) + parent("clone", "all", "clusapi-name=All", primitive("copy", "clusapi-name=Copy")),
           history={"app@2": RUNS, "db@2": RUNS, "copy@2": RUNS}, constraints="".join([
               location("l1", "app", "node1"), location("l2", "app", "node3", None), location("l3", "app", "node3", "-5"),
               location("l4", "all", "node1", role="Promoted"), ruled("l5", "all", expression("#id", "eq", "3"), role="Master"),
               ruled("l6", "db", expression("#uname", "ne", "NODE2")), ruled("l7", "db", expression("rack", "eq", "1")),
               ruled("l8", "db", xml("rule", "inner", PAST)), ruled("l10", "db", xml("rule", "nested", expression("rack", "eq", "2"))),
               xml("rsc_location", "l11", xml("rule", "l11-rule", expression("#id", "eq", "2"), score=7), rsc="all", role="Promoted"),
               location("clusapi-move-node2.db", "db", "node2"),
               ruled("l9", "g", expression("#uname", "eq", "node1"), expression("#id", "eq", "2"), score="5", boolean_op="or"),
               xml("rsc_colocation", "c1", rsc="one", with_rsc="all", with_rsc_role="Promoted"),
               xml("rsc_colocation", "c2", rsc="one", with_rsc="db", score="-5"), xml("rsc_colocation", "c3", rsc="one", with_rsc="app", score="5"),
               xml("rsc_order", "o1", first="app", then="two"),
               xml("rsc_order", "o2", first="all", first_action="promote", then="two"), xml("rsc_ticket", "t", rsc="h", ticket="site"),
               xml("rsc_other", "x", rsc="h"), xml("rsc_order", "o3", resource_set("s", "three", "copy"))]))
    template = primitive("like", "migration-threshold=5", operations("like", dict(name="start", timeout="PT1H1M1S"), dict(name="monitor", interval="P1W1D")),
                         parameters="a=template b=template", agent="ocf:heartbeat:IPaddr2", tag="template")
    s.load("Templates and sets", True, rsc_defaults=options("meta_attributes", "d", "failure-timeout=2min migration-threshold=9"), resources=template + "".join([
        primitive("app", "", operations("app", dict(name="start", interval="0")), parameters="a=own", agent="", template="like"),
        primitive("scored", "migration-threshold=2", options("meta_attributes", "high", "migration-threshold=3", score="5"),
                  options("meta_attributes", "same", "migration-threshold=4", score="5"),
                  options("meta_attributes", "over", "migration-threshold=7", xml("rule", "r", PAST), score="9"),
                  options("meta_attributes", "soon", "note=shown", xml("rule", "q", FUTURE))),
        primitive("borrows", "", xml("meta_attributes", id_ref="high")), primitive("never", "migration-threshold=0 failure-timeout=500ms"),
        primitive("renames", "", xml("meta_attributes", "n", xml("nvpair", id_ref="high-migration-threshold", name="failure-timeout"))),
        primitive("ancient", "", xml("meta_attributes", "old", options("attributes", "older", "migration-threshold=6"))),
        primitive("held", "", options("meta_attributes", "clusapi-hold-held", "critical=false"),
                  options("meta_attributes", "clusapi-failback-held", "resource-stickiness=0"))]))
    for operation, value, type_ in ("eq", "1.10", None), ("eq", "1.1", "number"), ("eq", "1.1", None), ("ne", "1.10", None), ("lt", "1.9", None), \
            ("lt", "1.9", "version"), ("gte", "1.10.0", "version"), ("lte", "1", "integer"), ("gt", "1", None), ("lt", "x", None), \
            ("defined", None, None), ("not_defined", None, None):
        summarize(s, f"a parameter for nodes whose attribute 1.10 is {operation} {value} as {type_}", ("parameters.a",), history={"app@2": RUNS},
                  attributes={2: "v=1.10"}, resources=primitive("app", "", options("instance_attributes", "p", "a=set", xml(
                      "rule", "r", expression("v", operation, value, type=type_)))))
    for timeout in "P1Y", "P1M", " 2 h", "1hr", "3000us", "2msec", "1.5sec", "5x", "-5", "PT", "P5":
        summarize(s, f"timeout='{timeout}'", ("common.PendingTimeout",), resources=primitive("app", "", operations("app", dict(name="start", timeout=timeout))))
    s.load("Nodes and the cluster", True, attributes={1: "rack=1 site=a standby=on clusapi-drain-target=2", 2: "clusapi-closed=true #health-a=red"},
           transient={1: "rack=2 master-x=1 probe_complete=1 #health-b=green other=red", 3: "standby=on"},
           cluster="dc-version=2 last-lrm-refresh=5 batch-limit=3 stop-all-resources=true maintenance-mode=on stonith-enabled=",
           edit=lambda cib: cib.find("configuration/crm_config").extend(ET.fromstring(xml("all", None,
               options("cluster_property_set", "old", "old=1", xml("rule", "r", PAST)), options("cluster_property_set", "more", "batch-limit=4 more=1")))))
    s.change("a watchdog without a timeout", cluster="stop-all-resources= maintenance-mode= have-watchdog=true stonith-watchdog-timeout=0")
    s.change("with an automatic one", cluster="fencing-watchdog-timeout=-1")
    s.change("without a watchdog", cluster="have-watchdog=false")
    s.change("the first options win", edit=lambda cib: cib.find("configuration/crm_config").append(
        ET.fromstring(options("cluster_property_set", "cib-bootstrap-options", "stonith-enabled=false"))), cluster="stonith-enabled=true")


def courses(s):
    """States that depend on what was reported before, and on the time."""
    s.load("A failure expires, a ban ends, and a node joins for too long", cluster=FENCING + " node-pending-timeout=9",
           resources=primitive("app", "failure-timeout=5"), history={"app@2": FAILED}, nodes={3: {"in_ccm": str(NOW), "crmd": "0"}},
           constraints=ruled("ban", "app", expression("#id", "eq", "1"), xml("date_expression", "d", operation="lt", end="2023-11-14 22:13:27Z")))
    for ms in 2999, 1, 1749, 2, 1998, 2, 1998, 2:
        s.wait(ms)

    group = parent("group", "g", "", APP, DB)
    s.load("A group starts and stops", resources=group + primitive("other"), history={"app@2": STOPPED, "db@2": STOPPED, "other@3": RUNS})
    s.change("the first resource starts", history={"app@2": "start=p"})
    s.change("it runs", history={"app@2": RUNS})
    s.change("something else changes", history={"other@3": FAILED})
    s.wait(2999)
    s.wait(1)
    s.change("the second starts", history={"db@2": "start=p"})
    s.change("and fails", history={"db@2": "start=1 stop=0"})
    s.change("it runs", history={"db@2": RUNS})
    s.change("the group is switched off", resources=parent("group", "g", "target-role=Stopped", APP, DB) + primitive("other"))
    s.change("one stops", history={"db@2": RUNS + " stop=p"})
    s.change("it has stopped", history={"db@2": RUNS + " stop=0"})
    s.change("both have", history={"app@2": RUNS + " stop=0"})
    s.change("the group is deleted, and the other resource still runs", resources="")

    s.load("A node is lost", resources=group + parent("clone", "all", "", primitive("copy")) + primitive("idle", "target-role=Stopped") +
           primitive("free", "is-managed=false"), history={f"{name}@2": RUNS for name in ("app", "db", "copy", "idle", "free")} | {"copy@3": RUNS})
    s.change("node2 is off", nodes={2: "off"})
    s.tell("report")
    s.change("the group starts on node3", history={"app@3": "start=p"})
    s.wait(9999)
    s.wait(1)
    s.tell("report")
    s.change("it runs", history={"app@3": RUNS, "db@3": RUNS})
    s.change("Pacemaker cleans up", history={"app@3": "", "db@3": "probe=p", "copy@3": ""})
    s.change("one is probed", history={"app@3": "probe=0"})
    s.wait(59999)
    s.wait(1)
    s.change("the clone is deleted", resources=group)

    s.load("Pacemaker restarts only what it manages", resources=APP, history={"app@2": RUNS}, cluster="stonith-enabled=true")
    s.change("the resource fails", history={"app@2": "start=0 monitor=1"})
    s.change("it is unmanaged", resources=primitive("app", "is-managed=false"))
    s.wait(2000)
    s.change("and managed again, which starts the time anew", resources=APP)
    s.wait(2999)
    s.change("Pacemaker ends on its node", nodes={2: "idle"}, history={"app@2": STOPPED})
    s.membership(1, 3)
    s.membership(1, 2, 3)

    s.load("A clone is lost with a node that awaits fencing", resources=parent("clone", "all", "globally-unique=true clone-max=2", APP),
           history={"app:0@2": RUNS, "app:1@3": RUNS}, cluster=FENCING)
    s.change("node2 is lost", nodes={2: "lost"})
    s.change("and fenced", nodes={2: "off"}, history={"app:0@2": ""})
    s.wait(10000)

    once = primitive("app", "migration-threshold=2")
    count = "fail-count-app#monitor_10000=1 fail-count-app#start_0=1"
    s.load("Too many failures", resources=once, history={"app@1": FAILED + " stop=0"}, transient={1: count})
    s.change("node2 is banned", constraints=location("ban", "app", "node2") + location("other", "db", "node3"))
    s.change("node3 is in standby", attributes={3: "standby=on"})
    s.wait(3000)
    s.change("node3 is off instead", attributes={3: "standby="}, nodes={3: "off"})
    s.change("node3 is up", nodes={3: "up"})
    s.membership(1, 2)
    s.membership(1, 2, 3)
    s.change("it has failed there too", transient={3: count})
    s.change("it is switched off", resources=primitive("app", "migration-threshold=2 target-role=Stopped"))
    s.load("A member fails too often where its group is", history={"web@2": RUNS, "app@2": FAILED + " stop=0", "db@2": RUNS},
           resources=anchor("web") + member("web", "app", "migration-threshold=2 critical=false") + member("web", "db"), transient={1: count})
    s.change("on the group's node", transient={2: count})
    s.change("the other member stops", history={"db@2": RUNS + " stop=0"})
    s.load("A reason that lies in another group", resources=APP + DB, constraints=xml("rsc_order", "o", first="db", then="app"),
           history={"db@2": STOPPED, "app@2": STOPPED})
    s.change("the other resource starts", history={"db@2": RUNS})
    s.load("Instances stop", resources=parent("clone", "all", "promotable=true", APP), history={"app@2": "probe=8", "app@3": RUNS})
    s.change("one is banned", constraints=location("ban", "all", "node2"), history={"app@2": "probe=8 demote=0 stop=0"})
    s.wait(3000)
    s.change("clone-max is 1", resources=parent("clone", "all", "promotable=true clone-max=1", APP))
    s.change("clone-max is 2", resources=parent("clone", "all", "promotable=true clone-max=2", APP), constraints="")
    s.change("its resource is stopped", resources=parent("clone", "all", "clone-max=1", primitive("app", "target-role=Stopped")))
    s.change("the clone is stopped", resources=parent("clone", "all", "target-role=Stopped clone-max=1", APP))
    s.load("A failed instance is cleaned up", resources=parent("clone", "all", "", APP), history={"app@2": "start=1 stop=0", "app@3": RUNS},
           transient={2: "fail-count-app#start_0=INFINITY"})
    s.wait(3000)
    s.change("its failure is erased, and the history of the other one", history={"app@2": "", "app@3": ""},
             transient={2: "fail-count-app#start_0="})


def updates(s):
    """Most patches concern one resource or node, and only that is read again. The reports must not show the difference."""
    standby = operations("db", dict(name="monitor", interval="10s", on_fail="standby"))
    s.load("One resource", history={f"{name}@{node}": RUNS if node == 2 else STOPPED for name in ("web", "app", "db", "ip") for node in (2, 3)},
           resources=anchor("web") + member("web", "app", "failure-timeout=60") + member("web", "db", "", standby) + member("web", "ip"),
           constraints=xml("rsc_order", "any", resource_set("s1", "db", "ip", require_all="false"), resource_set("s2", "app")))
    s.change("it fails", history={"app@2": FAILED})
    s.wait(59749)
    s.wait(2)
    s.change("a failure is counted", transient={2: "fail-count-app=0"})
    s.change("its time is noted", transient={2: f"last-failure-app={NOW + 60}"})
    s.change("the count grows", transient={2: "fail-count-app=1"})
    s.change("the time changes", transient={2: f"last-failure-app={NOW}"})
    s.change("the anchor stops", history={"web@2": RUNS + " stop=0"})
    s.change("it starts on another node", history={"web@3": RUNS})
    s.change("two change at once", history={"app@2": RUNS + " stop=0", "ip@2": RUNS + " stop=p"})
    s.change("a resource is found on a second node", history={"db@3": "probe=0"})
    s.change("it stops there", history={"db@3": "probe=0 stop=0"})
    s.change("its failure puts the node into standby", history={"db@2": FAILED})
    s.change("the failure is cleaned up", history={"db@2": RUNS})
    s.change("a history is erased", history={"ip@2": ""})
    s.change("and written again", history={"ip@2": RUNS})

    s.load("Attributes of a node", cluster=FENCING, history={"app@2": RUNS}, resources=APP, transient={2: "load=1"})
    for name in "maintenance", "shutdown", "terminate":
        for value in "1", "0":
            s.change(f"{name}={value}", transient={2: f"{name}={value}"})
    s.change("the quorum is lost", top={"have-quorum": "0"}, history={"app@2": RUNS + " stop=0"})

    guest = {"vm@2": RUNS, "guest@2": RUNS, "app@guest": RUNS, "far@3": RUNS, "db@far": RUNS, "left@2": RUNS}
    s.load("Resources on which others depend", history=guest,
           resources=primitive("vm", "remote-node=guest") + primitive("far", agent="ocf:pacemaker:remote") + APP + DB)
    for place in "left@2", "vm@2", "far@3":
        s.change(place + " stops", history={place: RUNS + " stop=0"})

    names = ["x" * 255, "x" * 256, "x" * 257]
    s.load("Long ids", resources="".join(primitive(name, f"clusapi-name=r{len(name)}") for name in names),
           history={name + "@2": STOPPED for name in names})
    s.shows_states = False
    for name in names:
        s.change("", history={name + "@2": RUNS})
        s.step(" ".join(s.known[f"r{len(each)}"]["state"] for each in names))
    s.shows_states = True

    copies = [primitive("app"), primitive("db")]
    s.load("What is deleted is gone", history={f"{name}@2": RUNS for name in ("app", "db", "web")},
           resources=parent("master", "all", "", parent("group", "g", "", *copies)) + anchor("web") + member("web", "copy", "clusapi-name=backup@node2"))
    s.change("an instance stops", history={"db@2": RUNS + " stop=0"})
    s.change("it is deleted, and a resource that only has the name of an instance",
             resources=parent("master", "all", "", parent("group", "g", "", copies[0])) + anchor("web"))


def reasons(s):
    """Why the resource "app" does not run. Unless a case says otherwise, node1 and node3 are off."""
    def check(title, **parts):
        s.load("", **{"resources": APP + DB, "nodes": {1: "off", 3: "off"}, **parts})
        detail = s.known["app"].get("detail", "").replace("node1 and node3 are down; ", "")
        s.lines[-2:] = [f"{title}\n    {detail or 'no reason'}"]

    def check_constraints(*constraints, **parts):
        check("".join(constraints), constraints="".join(constraints), **parts)

    for operation in "eq", "ne", "lt", "lte", "gt", "gte":
        for value in "9", "10", "11":
            check(f"ban if size, which is 10, {operation} {value}", attributes={2: "size=99"}, transient={2: "size=10"},
                  constraints=ruled("ban", "app", expression("size", operation, value)))
    for each in (expression("size", "lt", "9", type="string"), expression("size", "eq", "10.0"), expression("size", "eq", "10.0", type="number"),
                 expression("size", "defined"), expression("size", "not_defined"), expression("x", "defined"), expression("x", "not_defined"),
                 expression("x", "ne", "1"), expression("x", "eq", "1"), expression("size", "ne"), expression("#id", "eq", "2"), PAST, FUTURE):
        check("ban if " + each, attributes={2: "size=10"}, constraints=ruled("ban", "app", each))
    here = expression("#uname", "eq", "node2")
    for constraints in ([location("a", "app", "node2", -5), location("b", "app", "node2", 5)],
                        [location("a", "app", "node2", -5), location("b", "app", "node2", -9), location("c", "app", "node2", -7)],
                        [location("a", "app", "node2"), location("b", "app", "node2", "+INFINITY")], [location("a", "db", "node2")],
                        [location("a", "app", "node2", role="Master")], [ruled("a", "app", here, role="Promoted")],
                        [location("clusapi-not-app", "app", "node2")], [location("clusapi-new-app", "app", "node2")],
                        [location("clusapi-move-node2.app", "app", "node2")], [ruled("a", "app", here, score=None, score_attribute="weight")],
                        [xml("rsc_location", "a", xml("rule", "r", here, score=-5), xml("rule", "q", FUTURE, score=3), rsc="app")],
                        [location("a", None, "node2", rsc_pattern="!^a")], [location("a", None, "node2", rsc_pattern="!^d")],
                        [location("a", None, "node2", rsc_pattern="^d")], [location("a", None, "node2", rsc_pattern="(")],
                        [xml("rsc_location", "a", resource_set("s", "app", "db"), resource_set("t", "db"), node="node2", score=-1)],
                        [location("a", "ours", "node2")], [location("a", "theirs", "node2")]):
        check_constraints(*constraints, attributes={2: "weight=-3"},
                          tags=xml("tag", "ours", xml("obj_ref", "db"), xml("obj_ref", "app")) + xml("tag", "theirs", xml("obj_ref", "db")))
    check("its group is banned", resources=parent("group", "g", "", APP), constraints=location("a", "g", "node2"))
    check("its anchor is banned", resources=anchor("web") + member("web", "app"), constraints=location("a", "web", "node2"))
    check("its group runs on node2", resources=anchor("web") + member("web", "app"), constraints=ties("web", "app") + location("a", "app", "node2"),
          history={"web@2": RUNS}, nodes={})
    check("its provider does not run", resources=parent("group", "g", "", DB, APP), constraints=location("a", "g", "node2"))
    for score in None, 0, -1:
        check(f"asymmetric, score {score}", cluster="symmetric-cluster=false", constraints=location("a", "app", "node2" if score is not None else "node1", score or 0))
    for pairs in "standby=on", "clusapi-closed=true", "maintenance=on", "shutdown=5":
        check(pairs, transient={2: pairs})
    check("the nodes of a bundle do not count", transient={2: "standby=on"}, resources=APP + xml("bundle", "box", xml("podman"), DB))
    check("all nodes join", nodes=dict.fromkeys((1, 2, 3), "joining"), cluster=FENCING)
    for strategy in "only-green", "migrate-on-red", "none":
        for pairs in "#health-a=red", "#health-a=yellow", "#health-a=green other=red":
            check(f"{strategy}: {pairs}", cluster="node-health-strategy=" + strategy, attributes={2: pairs})
    for pairs in "fail-count-app#a=1", "fail-count-app#a=1 fail-count-app=1", "fail-count-apple=2 fail-count-db=2 last-failure-app=2":
        check("at most 2: " + pairs, resources=primitive("app", "migration-threshold=2"), transient={2: pairs})
    check("a group that runs elsewhere is in the way of a part", nodes={3: "off"}, history={"db@1": RUNS, "db@2": RUNS},
          constraints=xml("rsc_colocation", "c", rsc="app", with_rsc="db", score="-INFINITY"))
    check("not critical", resources=primitive("app", "migration-threshold=2 critical=false"), transient={2: "fail-count-app=2"})
    for history in ({"app@2": "start=1 stop=0"}, {"app@2": "probe=2"}, {"app@2": "probe=5,exit-reason=no_binary"}, {"app@3": "probe=6"},
                    {"app@3": "probe=5"}, {"apple@2": "probe=5", "db@2": "probe=5"}, {"app:1@2": "probe=5"}):
        check(str(history), history=history)
    for runs in True, False:
        for attributes in ({"score": "-INFINITY"}, {"score": "-5"}, {"score": None}, {"score": "5"}, {"rsc": "db", "with_rsc": "app", "score": "-INFINITY"},
                           {"rsc": "db", "with_rsc": "app"}, {"rsc": "db", "with_rsc": "other", "score": "-INFINITY"},
                           {"rsc_role": "Promoted"}, {"with_rsc": None}, {"rsc": None}, {"with_rsc_role": "Master", "score": "-INFINITY"}):
            check(f"db runs: {runs}; colocation {attributes}", history={"db@2": RUNS if runs else STOPPED},
                  constraints=xml("rsc_colocation", "c", **{"rsc": "app", "with_rsc": "db", "score": "INFINITY", **attributes}))
    check("its partner runs where it is banned", nodes={}, history={"db@2": RUNS},
          constraints=xml("rsc_colocation", "c", rsc="app", with_rsc="db", score="INFINITY") + location("ban", "app", "node2"))
    check("its partner is in its group", resources=anchor("web") + member("web", "app") + member("web", "db"),
          constraints=ties("web", "app") + xml("rsc_colocation", "c", rsc="app", with_rsc="db", score="INFINITY"))
    for attributes in ({}, {"kind": "Optional"}, {"kind": "Mandatory", "score": 0}, {"score": 0}, {"score": 1}, {"first_action": "start"},
                       {"first_action": "stop"}, {"first": "app", "then": "db"}):
        check_constraints(xml("rsc_order", "o", **{"first": "db", "then": "app", **attributes}), history={"left@2": RUNS})
    for strategy, size in ("default", 9), ("balanced", 3), ("balanced", 4):
        check(f"{strategy}: it needs {size} of 10, and others use 7", cluster="placement-strategy=" + strategy,
              resources=primitive("app", "", options("utilization", "u", f"ram={size}")) + primitive("db", "", options("utilization", "v", "ram=5")) +
              primitive("like", "", options("utilization", "w", "ram=2"), tag="template") + primitive("one", template="like") + primitive("idle", template="like"),
              history={"db@2": RUNS, "one@2": RUNS}, edit=lambda cib: cib.find("configuration/nodes")[1].append(ET.fromstring(options("utilization", "n", "ram=10"))))
    for attributes in {"ticket": "absent"}, {"ticket": "granted"}, {"ticket": "resting"}, {"rsc": "db"}, {"rsc_role": "Master"}:
        check_constraints(xml("rsc_ticket", "c", **{"rsc": "app", "ticket": "absent", **attributes}),
                          tickets=xml("ticket_state", "granted", granted="true") + xml("ticket_state", "resting", granted="true", standby="true"))
    check("stop-all-resources", cluster="stop-all-resources=true")
    check("no quorum", top={"have-quorum": "0"})
    check("no quorum, which is ignored", top={"have-quorum": "0"}, cluster="no-quorum-policy=ignore")
    check("node1 is lost", cluster=FENCING, nodes={1: "lost"})
    check("node1 is lost, and it is the fence device", cluster=FENCING, nodes={1: "lost"}, resources=primitive("app", agent="stonith:a"))
    check("node1 is unclean without fencing", nodes={1: {**NODE_STATES["up"], "crmd": "offline"}})
    for meta in "target-role=Stopped", "is-managed=false":
        check(meta, resources=primitive("app", meta), transient={2: "standby=on"})


SCENES = [histories, clusters, settings, courses, updates, reasons]
