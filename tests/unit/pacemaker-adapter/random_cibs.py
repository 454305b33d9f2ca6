#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Generates configurations and histories for test_states.py.

random_cibs.py write DIRECTORY             writes the configurations, for compare-states
random_cibs.py record PRINT_STATE COUNT    fills states.txt with the first COUNT configurations that crm_mon reads the same way

A configuration follows from its number alone."""

import pathlib
import random
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
STATES = HERE / "states.txt"
FEATURES = "3.16.1"


class Maker:
    """One configuration. Only random() gives the same numbers in each version of Python."""

    def __init__(self, number):
        self.numbers = random.Random(number)
        self.now = int(time.time())
        self.ids = 0
        self.states = {name: "" for name in ("node1", "node2", "node3")}

    def pick(self, *choices):
        return choices[int(self.numbers.random() * len(choices))]

    def one_in(self, n):
        return self.numbers.random() * n < 1

    def pairs(self, element, values):
        """A set of attributes, or nothing."""
        self.ids += 1
        inner = "".join(f'<nvpair id="v{self.ids}-{name}" name="{name}" value="{value}"/>' for name, value in values.items())
        return f'<{element} id="s{self.ids}">{inner}</{element}>' if values else ""

    def operation(self, call, task, result):
        interval = 10000 if task == "monitor" else 0
        expected = {"probe": 7}.get(task, 0)
        task = "monitor" if task == "probe" else task
        status = -1 if result == 193 else 0 if result in (0, 7, 8, 190) else 4
        self.ids += 1
        moves = ' migrate_source="node1" migrate_target="node2"' if task.startswith("migrate") else ""
        key = f"1:{call}:{expected}:u"
        shown = -1 if result == 193 else call
        return (f'<lrm_rsc_op id="o{self.ids}" operation="{task}" interval="{interval}" call-id="{shown}" rc-code="{result}" '
                f'op-status="{status}" transition-key="{key}" transition-magic="{status}:{result};{key}"{moves} '
                f'last-rc-change="{self.now - 1000 + 10 * call}"/>')

    def history(self, node, name, attributes, is_promotable=False, is_there=True):
        """What a node did with a resource."""
        steps = [("probe", self.pick(7, 7, 7, 0, 5) if self.one_in(4) else 7)]
        if is_there:
            steps += [("start", self.pick(0, 0, 0, 0, 0, 0, 1, 5, 6, 193))]
            if steps[-1][1] not in (0, 193) and self.one_in(2):
                steps += [("stop", 0)]
            if is_promotable and self.one_in(2):
                steps += [("promote", self.pick(0, 0, 0, 1, 193))]
            if self.one_in(2):
                steps += [("monitor", self.pick(0, 0, 7, 1, 8 if is_promotable else 0, 9 if is_promotable else 190))]
            if is_promotable and self.one_in(4):
                steps += [("demote", self.pick(0, 0, 1))]
            if self.one_in(3):
                steps += [("stop", self.pick(0, 0, 1, 5, 193))]
                if self.one_in(2):
                    steps += [(self.pick("start", "monitor"), self.pick(0, 0, 7, 1))]
        self.add_history(node, name, attributes, steps)

    def add_history(self, node, name, attributes, steps):
        pending = next((i for i, (_, result) in enumerate(steps) if result == 193), len(steps)) # the next one waits for it
        text = "".join(self.operation(10 + i, *step) for i, step in enumerate(steps[:pending + 1]))
        self.states[node] += f'<lrm_resource id="{name}" {attributes}>{text}</lrm_resource>'

    def primitive(self, name, agent="Dummy", meta=None):
        meta = dict(meta or {})
        for option, value, rarity in (("is-managed", "false", 10), ("maintenance", "true", 14), ("failure-timeout", "100s", 6),
                                      ("failure-timeout", "2000s", 8), ("multiple-active", "block", 3)):
            if self.one_in(rarity):
                meta[option] = value
        operations = ""
        for task, interval in ("monitor", "10s"), ("start", "0"), ("stop", "0"), ("promote", "0"), ("demote", "0"):
            if self.one_in(4):
                self.ids += 1
                choices = ("ignore", "block", "fence") if task == "stop" else ("ignore", "block", "stop", "standby", "fence", "restart")
                operations += f'<op id="op{self.ids}" name="{task}" interval="{interval}" on-fail="{self.pick(*choices)}"/>'
        return (f'<primitive id="{name}" class="ocf" provider="pacemaker" type="{agent}">{self.pairs("meta_attributes", meta)}'
                f"<operations>{operations}</operations></primitive>")

    def resources(self):
        dummy, stateful = ('class="ocf" provider="pacemaker" type="' + agent + '"' for agent in ("Dummy", "Stateful"))
        text = '<primitive id="fence" class="stonith" type="fence_xvm"/>' if self.one_in(2) else ""
        kind = self.pick("plain", "plain", "group", "clone", "promotable", "unique", "remote", "guest", "bundle", "orphan",
                         "migration", "migration", "anchored", "container")
        if kind == "plain":
            text += self.primitive("a")
            for node in ("node1", "node2"):
                if node == "node1" or self.one_in(3):
                    self.history(node, "a", dummy)
        elif kind == "group":
            text += f'<group id="g">{self.primitive("a")}{self.primitive("b")}</group>'
            for name in "a", "b":
                self.history("node1", name, dummy)
                if self.one_in(2):
                    self.history("node2", name, dummy)
        elif kind in ("clone", "promotable", "unique"):
            meta = {"promotable": "true"} if kind == "promotable" else {}
            if kind == "unique":
                meta.update({"globally-unique": "true", "clone-node-max": "2"})
            if self.one_in(3):
                meta["clone-max"] = self.pick(1, 2)
            inner = self.primitive("a", "Stateful" if meta.get("promotable") else "Dummy")
            text += f'<clone id="c">{self.pairs("meta_attributes", meta)}{inner}</clone>'
            for i, node in enumerate(("node1", "node2", "node3")):
                self.history(node, f"a:{i}" if kind == "unique" else "a", stateful if meta.get("promotable") else dummy,
                             "promotable" in meta, not self.one_in(4))
        elif kind == "remote":
            far = self.primitive("far", "remote")
            if self.one_in(2):
                far = far.replace("<operations>", self.pairs("instance_attributes", {"reconnect_interval": "60"}) + "<operations>")
            text += far + self.primitive("a")
            self.history("node1", "far", 'class="ocf" provider="pacemaker" type="remote"')
            self.states["far"] = ""
            self.history("far", "a", dummy)
        elif kind == "guest":
            text += self.primitive("vm", meta={"remote-node": "inside"}) + self.primitive("a")
            self.history("node1", "vm", dummy)
            self.history("node1", "inside", 'class="ocf" provider="pacemaker" type="remote"', is_there=not self.one_in(4))
            self.states["inside"] = ""
            self.history("inside", "a", dummy)
        elif kind == "bundle":
            text += ('<bundle id="q"><podman image="i" replicas="2"/><network ip-range-start="10.0.0.254"/>'
                     f'{self.primitive("a")}</bundle>')
            for i, address in enumerate(("10.0.0.254", "10.0.1.1")):
                node = f"node{i + 1}"
                self.history(node, f"q-podman-{i}", 'class="ocf" provider="heartbeat" type="podman"')
                self.history(node, f"q-ip-{address}", 'class="ocf" provider="heartbeat" type="IPaddr2"')
                self.history(node, f"q-{i}", 'class="ocf" provider="pacemaker" type="remote"')
                self.states[f"q-{i}"] = ""
                self.history(f"q-{i}", "a", dummy)
        elif kind == "migration":
            text += self.primitive("a")
            source = [("probe", 7), ("start", 0), ("migrate_to", self.pick(0, 0, 1, 193))]
            target = [("probe", 7), ("probe", 7), ("migrate_from", self.pick(0, 0, 1, 193))]
            if source[-1][1] == 0 and self.one_in(2):
                source += [("stop", self.pick(0, 0, 1))]
            self.add_history("node1", "a", dummy, source)
            self.add_history("node2", "a", dummy, target[:self.pick(0, 1, 2, 3, 3, 3)] + ([("monitor", 0)] if self.one_in(3) else []))
        elif kind == "anchored":
            text += ('<primitive id="web" class="ocf" provider="clusport" type="group"/>'
                     + self.primitive("a", meta={"clusapi-group": self.pick("web", "web", "b", "none")}) + self.primitive("b"))
            for name in "web", "a", "b":
                self.history("node1", name, dummy)
            if self.one_in(2):
                text += self.primitive("d")
                self.history("node1", "d", dummy)
        elif kind == "container":
            text += '<bundle id="q"><docker image="i" replicas="2"/></bundle>'
            self.history("node1", "q-docker-0", 'class="ocf" provider="heartbeat" type="docker"')
            self.history("node2", "q-docker-1", 'class="ocf" provider="heartbeat" type="docker"')
        else:
            text += self.primitive("a")
            self.history("node1", "a", dummy)
            self.history("node2", "gone", dummy)
        return text

    def node_state(self, name, history):
        if name[:4] != "node":
            inner = 'remote_node="true" in_ccm="true"'
        elif self.one_in(20):
            return ""
        else:
            ccm, crmd, join, expected = self.pick(
                *[("true", "online", "member", "member")] * 8, ("false", "offline", "down", "member"),
                ("false", "offline", "down", "down"), ("true", "offline", "down", "down"), ("true", "online", "pending", "member"),
                ("true", "offline", "down", "member"), ("true", "online", "banned", "member"))
            inner = f'in_ccm="{ccm}" crmd="{crmd}" join="{join}" expected="{expected}"'
        attributes = {name: value for name, value, rarity in
                      (("shutdown", self.now, 16), ("standby", "on", 16), ("maintenance", "true", 20), ("terminate", "true", 30), ("pingd", 100, 2),
                       ("fail-count-a#monitor_10000", 1, 3), ("last-failure-a#monitor_10000", self.now - 50, 3))
                      if self.one_in(rarity)}
        transient = self.pairs("instance_attributes", attributes)
        transient = f'<transient_attributes id="{name}">{transient}</transient_attributes>' if transient else ""
        return (f'<node_state id="{name[4:] if name[:4] == "node" else name}" uname="{name}" {inner}>{transient}'
                f'<lrm id="{name}"><lrm_resources>{history}</lrm_resources></lrm></node_state>')

    def constraints(self, resources):
        """Between "a" and "b", if both are there."""
        if 'id="b"' not in resources:
            return ""
        first, then = self.pick(("a", "b"), ("b", "a"))
        require = self.pick("true", "false")
        return "".join((
            f'<rsc_order id="c1" first="{first}" then="{then}" kind="{self.pick("Mandatory", "Mandatory", "Optional")}"/>'
            if self.one_in(2) else "",
            f'<rsc_colocation id="c2" rsc="{then}" with-rsc="{first}" score="{self.pick("INFINITY", "INFINITY", "-INFINITY", "10")}"/>'
            if self.one_in(2) else "",
            f'<rsc_order id="c3"><resource_set id="c4" require-all="{require}" sequential="false"><resource_ref id="a"/>'
            '<resource_ref id="b"/></resource_set><resource_set id="c5"><resource_ref id="d"/></resource_set></rsc_order>'
            if 'id="d"' in resources else ""))

    def make(self):
        options = {name: value for name, value, rarity in
                   (("stonith-enabled", "false", 2), ("startup-fencing", "false", 6), ("maintenance-mode", "true", 16), ("no-quorum-policy", "suicide", 8),
                    ("stop-orphan-resources", "false", 6)) if self.one_in(rarity)}
        sets = self.pairs("cluster_property_set", options)
        if self.one_in(4): # of two sets the one with the higher score counts, else the first
            other = self.pairs("cluster_property_set", {"stonith-enabled": self.pick("true", "false"), "startup-fencing": "false"})
            sets += other.replace(' id="', f' score="{self.pick(0, 0, 5)}" id="', 1)
        nodes = ""
        for i in 1, 2, 3:
            own = {name: "true" for name, rarity in (("standby", 16), ("maintenance", 16)) if self.one_in(rarity)}
            nodes += f'<node id="{i}" uname="node{i}">{self.pairs("instance_attributes", own)}</node>'
        resources = self.resources()
        status = "".join(self.node_state(name, history) for name, history in self.states.items())
        quorum = self.pick(*['have-quorum="1"'] * 4, 'have-quorum="0"', 'have-quorum="0" no-quorum-panic="1"',
                           'have-quorum="1" no-quorum-panic="1"')
        return (f'<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" {quorum}>'
                f"<configuration><crm_config>{sets}</crm_config><nodes>{nodes}</nodes><resources>{resources}</resources>"
                f"<constraints>{self.constraints(resources)}</constraints></configuration><status>{status}</status></cib>\n")


def write(folder, numbers):
    folder.mkdir(exist_ok=True)
    paths = [folder / f"{number:04}.xml" for number in numbers]
    for path in paths:
        path.write_text(Maker(int(path.stem)).make(), encoding="utf-8")
    return paths


def read_states(program, numbers):
    """Returns the state of each configuration in one line."""
    with tempfile.TemporaryDirectory() as scratch:
        paths = write(pathlib.Path(scratch), numbers)
        out = subprocess.run([program, FEATURES, *paths], stdout=subprocess.PIPE, text=True, check=True).stdout
    lines = {}
    for text in out.split("file\t")[1:]:
        path, *entries = text.splitlines()
        shown = []
        for entry in entries:
            kind, *fields = entry.split("\t")
            if kind == "resource":
                _, name, group, _, role, nodes, flags, pending, condition = fields
                fields = [name, group if group != name else "", role, nodes, flags, pending, condition]
            shown.append(" ".join([kind[0], *" ".join(fields).split()]))
        lines[int(pathlib.Path(path).stem)] = "; ".join(shown)
    return lines


def record(program, count):
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        write(folder / "cibs", range(1, 2 * count))
        (folder / "none").touch()
        out = subprocess.run([HERE / "compare-states", program, folder / "cibs", folder / "cache", folder / "none"],
                             stdout=subprocess.PIPE, text=True, check=False).stdout
        print(out)
    differ = {int(line[:4]) for line in out.splitlines() if line.endswith("NOT EXPECTED")}
    states = read_states(program, [number for number in range(1, 2 * count) if number not in differ][:count])
    STATES.write_text("".join(f"{number}: {state}\n" for number, state in states.items()), encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) == 3 and sys.argv[1] == "write":
        write(pathlib.Path(sys.argv[2]), range(1, 600))
    elif len(sys.argv) == 4 and sys.argv[1] == "record":
        record(sys.argv[2], int(sys.argv[3]))
    else:
        sys.exit(__doc__)
