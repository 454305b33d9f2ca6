#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Resources are disturbed while the leader has a fault. The agents' own log is the truth: each interruption has an event and an
incident, and each event has an interruption. CLUSPORT_SEED and CLUSPORT_ROUNDS choose the times."""

import json
import os
import random

from files import read
from harness import LIMIT, until
from nodes import FOLDER, LAB, Nodes, lab, main, primitive

LOG = f"{FOLDER}/operations"
AGENT = "ocf:logged:Stateful"
SCRIPT = """#!/bin/sh
name=${OCF_RESOURCE_INSTANCE%:*} state=/run/logged-${OCF_RESOURCE_INSTANCE%:*}
case $1 in start | promote | reload-agent) echo "$name $1" >>@LOG@ ;; esac
case $1 in
meta-data) echo '<resource-agent name="Stateful"><version>1.1</version><parameters>
    <parameter name="level" reloadable="1"><content type="string"/></parameter></parameters>
    <actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7; exit "$(cat "$state")" ;;
esac
"""
# Each disturbance has a resource of its own: its command, and the operation that shows its end in the log.
DISTURBANCES = {
    "crashed": ("rm /run/logged-crashed", "start"),
    "restarted": ("crm_resource -r restarted --meta -p target-role -v Stopped; until [ ! -e /run/logged-restarted ]; do sleep 0.1; done; "
                  "crm_resource -r restarted --meta -p target-role -v Started", "start"),
    "switched": ("crm_resource -r roles --meta -p target-role -v Unpromoted; until grep -q 0 /run/logged-switched; do sleep 0.1; done; "
                 "crm_resource -r roles --meta -p target-role -v Started", "promote"),
    "reloaded": ("crm_resource -r reloaded -p level -v $(date +%s)", "reload-agent"),
    "refreshed": ("crm_resource -r refreshed --refresh", None),
}
SIGNALS = {"service frozen": ("STOP", "clusportd"), "adapter frozen": ("STOP", "clusport-pacema"),
           "service killed": ("KILL", "clusportd"), "adapter killed": ("KILL", "clusport-pacema"),
           "service restarted": ("TERM", "clusportd")}
FAULTS = [*SIGNALS, "power cut", "no majority"]


class Gaps(Nodes):
    may_throttle = False

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        os.mkdir(f"{FOLDER}/agents/logged")
        with open(f"{FOLDER}/agents/logged/Stateful", "w") as file:
            file.write(SCRIPT.replace("@LOG@", LOG))
        os.chmod(file.name, 0o755)
        open(LOG, "w").close()
        plain = "".join(primitive(name, AGENT, ['interval="1s"'], level=0) for name in DISTURBANCES if name != "switched")
        clone = ('<clone id="roles"><meta_attributes id="roles-meta"><nvpair id="roles-promotable" name="promotable" value="true"/>'
                 '<nvpair id="roles-max" name="clone-max" value="1"/></meta_attributes>' + primitive("switched", AGENT, []) + "</clone>")
        for node in cls.nodes:
            lab(node, "crm_attribute", "--node", node, "--name", "master-switched", "--update", "1", check=True)
        lab("node1", "cibadmin", "--modify", "--allow-create", "--scope", "resources", "--xml-text",
            f"<resources>{plain}{clone}</resources>", check=True)

    def is_at_rest(self):
        views = [self.status(node) for node in self.nodes]
        return all(not view["stale"] and [each["state"] for each in view["journals"]["nodes"]] == ["voter"] * 3 and
                   {each["state"] for each in view["groups"]} == {"Online"} and len(view["groups"]) >= len(DISTURBANCES)
                   for view in views) and views[0]["journals"]["leader"]

    def come_to_rest(self):
        """Returns the leader, once the journal has all that Pacemaker has done."""
        self.make_whole()
        self.settle()
        until(self.is_at_rest, "online groups and current states")
        self.clusport("node1", "check", "--wait", codes=(0, 1))
        return until(self.is_at_rest, "a leader")

    def strike(self, fault, leader):
        if fault == "power cut":
            lab("kill", leader, check=True)
        elif fault == "no majority":
            for node in leader, self.others(leader)[0]:
                self.inside(node, "pkill", "-KILL", "-x", "clusportd")
        else:
            signal, program = SIGNALS[fault]
            pid = self.inside(leader, "pgrep", "-ox", program).strip()
            self.inside(leader, "kill", "-" + signal, pid)
            return pid

    def count_operations(self, name, operation):
        return read(LOG).splitlines().count(f"{name} {operation}")

    def incidents(self):
        """Returns how often the history has each resource's group down."""
        found = json.loads(self.clusport("node1", "history", "--format", "json"))["incidents"]
        return {name: sum(each["count"] for each in found if each["group"] == ("roles" if name == "switched" else name))
                for name in DISTURBANCES}

    def play(self, fault, chance):
        leader = self.come_to_rest()
        hosts = {name: self.owner("node1", "roles" if name == "switched" else name) for name in DISTURBANCES}
        self.since, known = self.revision(), self.incidents()
        open(LOG, "w").close()
        delays = {name: chance.uniform(0, 3) for name in DISTURBANCES if fault != "power cut" or hosts[name] != leader}
        pid = self.strike(fault, leader)
        commands = [self.spawn([], *LAB, hosts[name], "sh", "-c", f"sleep {delay:.1f}; {DISTURBANCES[name][0]}")
                    for name, delay in delays.items()]
        for command in commands:
            command.wait(2 * LIMIT)
        until(lambda: all(self.count_operations(name, DISTURBANCES[name][1]) for name in delays if DISTURBANCES[name][1]),
              lambda: f"the end of all disturbances: {read(LOG)}")
        if pid:
            until(lambda: not self.inside(leader, "ps", "-o", "stat=", "-p", pid, check=False).strip("Z+sl\n "), "the end of that process")
        self.come_to_rest()
        return self.judge(fault, known)

    def judge(self, fault, known):
        """Returns the number of interruptions that were found afterwards."""
        text = self.clusport("node1", "watch", "--since", str(self.since), "--filter", "resource.state,resource.role",
                             "--timeout", "0", "--format", "json", codes=(124,))
        events = [json.loads(line) for line in text.splitlines()]
        belated = 0
        for name in DISTURBANCES:
            own = [each for each in events if each["name"].split("@")[0] == name]
            served = "Promoted" if name == "switched" else "Online"
            interruptions = [each for each in own if each["old"] == served != each["new"]]
            operations = self.count_operations(name, "promote" if name == "switched" else "start")
            story = f"{fault}, {name}: {operations} in the log, and {[(each['old'], each['new']) for each in own]}"
            self.assertLessEqual(len(interruptions), operations, story)
            self.assertEqual(bool(interruptions), bool(operations), story)
            if operations:
                until(lambda: self.incidents()[name] > known[name], "an incident: " + story)
            else:
                self.assertEqual(self.incidents()[name], known[name], story)
            for each in (each for each in interruptions if each.get("belated")):
                self.assertEqual(each["new"] == "Failed", name == "crashed", story)
                belated += 1
        print(f"{fault}: {belated} found afterwards", flush=True)
        return belated

    def test_without_majority(self):
        """The services stay away until all is over, so each interruption is found afterwards."""
        self.assertEqual(self.play("no majority", random.Random(1)), 3)

    def test_frozen_adapter(self):
        self.play("adapter frozen", random.Random(1))

    def test_each_fault(self):
        seed = int(os.environ.get("CLUSPORT_SEED", 1))
        for each in range(seed, seed + int(os.environ.get("CLUSPORT_ROUNDS", 1))):
            for fault in FAULTS:
                with self.subTest(fault=fault, seed=each):
                    self.play(fault, random.Random(f"{fault} {each}"))


if __name__ == "__main__":
    main()
