#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Requests on real Pacemaker nodes change only what was asked: test_requests.py BUILD [TEST...]."""

import os
import subprocess
from pathlib import Path

from files import write_script
from harness import CLUSPORT, LIMIT, until
from nodes import FOLDER, Nodes, lab, main, primitive

DUMMY = 'class="ocf" provider="pacemaker" type="Dummy"'
TEXTS = ["two\nlines\r", "a\tb", "value++", "value+=2", 'Müller & "Söhne" <x>', "bell\a", "#default", " \\n %41 '&<\" ü "]


class Requests(Nodes):
    nodes = ["node1", "node2"]

    def place(self, name):
        """Returns the node where Pacemaker runs the resource, once it has nothing left to do."""
        self.settle()
        return self.inside("node1", "crm_resource", "--resource", name, "--locate", "--quiet").strip()

    def is_set(self, name, *arguments):
        """Returns whether a property was set. A refusal must say that Pacemaker is the reason."""
        result = self.attempt("node1", "resource", "set", name, *arguments)
        if result.returncode:
            self.assertIn("Pacemaker", result.stderr)
        return result.returncode == 0

    def test_template_keeps_deciding(self):
        self.configure("resources", f'<template id="careful" {DUMMY}><operations>'
                       '<op id="check" name="monitor" interval="1h" timeout="300s" on-fail="block"/></operations></template>')
        self.create('<primitive id="db" template="careful"/>', "primitive")
        self.addCleanup(self.inside, "node1", "crm_resource", "--cleanup", "--resource", "db")
        self.wait(self.nodes, "state=online", "resource", "db")
        self.clusport("node1", "resource", "set", "db", "--common", "IsAlivePollInterval=1s")
        self.inside(self.place("db"), "rm", "/run/Dummy-db.state")
        self.first("node1", "resource/db", "blocked")

    def test_a_cleanup_does_not_restart_what_has_migrated(self):
        calls = Path(FOLDER, "guest-calls")
        os.mkdir(f"{FOLDER}/agents/guest")
        write_script(f"{FOLDER}/agents/guest/Dummy", 'echo "$1" >>/run/lab/guest-calls\n'
                     'exec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"')
        self.create(primitive("vm", "ocf:guest:Dummy", meta={"allow-migrate": "true"}), "primitive")
        self.wait(self.nodes, "state=online", "group", "vm")
        for migrations in 1, 2:  # after two, each node is a source and a target
            for _ in range(migrations):
                target = self.others(self.place("vm"))[0]
                self.clusport("node1", "group", "move", "vm", target, "--wait")
            self.assertIn("migrate_from", calls.read_text().split())
            # A stopped resource has no stickiness, and Pacemaker may decide anew between the stop and the start.
            self.configure("constraints", f'<rsc_location id="vm-returns" rsc="vm" node="{target}" score="100"/>')
            self.settle()
            self.clusport("node1", "resource", "fail", "vm")
            self.assertEqual(self.place("vm"), target)
            self.inside("node1", "cibadmin", "--delete", "--xml-text", '<rsc_location id="vm-returns"/>')
            self.settle()
            calls.write_text("")
            self.clusport("node1", "resource", "cleanup", "vm", "--safe")
            self.assertEqual(self.place("vm"), target)
            self.assertEqual(set(calls.read_text().split()) - {"meta-data"}, {"monitor"})

    def test_values_come_back_or_are_refused(self):
        self.dummy("texts")
        self.assertTrue(self.is_set("texts", "--unchecked", "Admin User=x"))
        self.assertEqual(self.show("texts")["properties"]["Admin User"], "x")
        for i, text in enumerate(TEXTS):
            with self.subTest(text):
                self.assertTrue(self.is_set("texts", "--common", f"{'dD'[i % 2]}escription={text}"))
                self.assertEqual(self.show("texts")["common"]["Description"], text)
                if self.is_set("texts", f"fake={text}"):
                    self.assertEqual(self.show("texts")["properties"]["fake"], text)
                    self.assertEqual(self.inside("node2", "sh", "-c", "crm_resource -r texts -g fake | od -An -v -tx1").split(),
                                     [f"{byte:02x}" for byte in (text + "\n").encode()])
        self.assertEqual(self.show("texts")["properties"]["fake"], TEXTS[-1])
        self.assertIn(self.place("texts"), self.nodes)

    def test_later_requests_overtake(self):
        # The agent holds its stop, so the earlier request cannot finish while the later one is still in its preview.
        hold = Path(FOLDER, "hold")
        os.mkdir(f"{FOLDER}/agents/held")
        write_script(f"{FOLDER}/agents/held/Dummy", 'while [ "$1" = stop ] && [ -e /run/lab/hold ]; do sleep 0.1; done\n'
                     'exec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"')
        self.create(primitive("slow", "ocf:held:Dummy").replace(
            "<operations>", '<operations><op id="slow-stop" name="stop" interval="0" timeout="5min"/>'), "primitive")
        self.addCleanup(hold.unlink, missing_ok=True)
        self.wait(self.nodes, "state=online", "group", "slow")

        def send(node, *arguments):
            return self.spawn([node], CLUSPORT, *arguments, "--wait", stderr=subprocess.STDOUT)

        def begin(*arguments):
            hold.touch()
            waiter = send("node1", *arguments)
            self.wait(["node2"], "state=pending", "group", "slow")
            return waiter

        home = self.place("slow")
        move = begin("group", "move", "slow", "--node", self.others(home)[0])
        back = send("node2", "group", "move", "slow", "--node", home)
        self.assertIn(f"overtaken by a later request to move it to {home}", move.communicate(timeout=LIMIT)[0])
        hold.unlink()
        said = back.communicate(timeout=LIMIT)[0]
        self.assertEqual((back.returncode, self.place("slow")), (0, home), said)

        # A request for offline waits for the restart's stop, so here it is the start that must not happen.
        restart = begin("resource", "restart", "slow")
        for node in self.nodes:
            self.configure("constraints", f'<rsc_location id="not-{node}" rsc-pattern="^slow$" node="{node}" score="-INFINITY"/>')
        offline = send("node2", "resource", "offline", "slow")
        hold.unlink()
        said = offline.communicate(timeout=LIMIT)[0]
        self.assertEqual(offline.returncode, 0, said)
        said = restart.communicate(timeout=LIMIT)[0]
        self.assertEqual((restart.returncode, "overtaken by a later request to take it offline" in said), (3, True), said)

    def test_paused_node_starts_nothing(self):
        self.configure("constraints", '<rsc_location id="likes" rsc-pattern="^p-" node="node2" score="100"/>')
        self.dummy("p-kept")
        self.clusport("node1", "node", "pause", "node2")
        self.addCleanup(self.clusport, "node1", "node", "resume", "node2")
        self.assertEqual(self.place(self.dummy("p-later")), "node1")
        self.clusport("node1", "resource", "restart", "p-kept")
        self.assertEqual(self.place("p-kept"), "node2")
        self.inside("node1", "crm_resource", "--resource", "p-kept", "--ban", "--node", "node2")
        self.leaves("p-kept", "node2")
        self.inside("node1", "crm_resource", "--resource", "p-kept", "--clear")
        self.assertEqual(self.place("p-kept"), "node1")

    def test_resume_ends_standby_after_failure(self):
        self.create(f'<primitive id="app" {DUMMY}><operations><op id="app-check" name="monitor" interval="1s" on-fail="standby"/>'
                    '</operations></primitive>', "primitive")
        self.wait(self.nodes, "state=online", "resource", "app")
        node = self.place("app")
        self.inside(node, "rm", "/run/Dummy-app.state")
        self.wait(self.nodes, "state=paused", "node", node)
        self.clusport("node1", "node", "resume", node)
        self.assertEqual(self.state("node1", "node", node), "Up")
        self.settle()
        self.assertNotIn("standby", self.inside("node1", "crm_mon", "--one-shot"))


class Replicas(Nodes):
    """The agent first runs the commands in the lab's file NAME.OPERATION."""

    nodes = ["node1", "node2"]
    has_newest_schema = True
    may_throttle = False

    def setUp(self):
        super().setUp()
        os.makedirs(f"{FOLDER}/agents/hooked", exist_ok=True)
        for agent in "Dummy", "Stateful":
            write_script(f"{FOLDER}/agents/hooked/{agent}", 'hook=/run/lab/${OCF_RESOURCE_INSTANCE%:*}.$1\n[ ! -e "$hook" ] || . "$hook"\n'
                         f'[ "$1" = notify ] || exec /usr/lib/ocf/resource.d/pacemaker/{agent} "$@"')

    def hook(self, name, commands):
        path = Path(FOLDER, name)
        path.write_text(commands)
        self.addCleanup(path.unlink, missing_ok=True)
        return path

    def primary(self, name):
        self.settle()
        lines = self.inside("node1", "crm_resource", "--resource", name + "-clone", "--locate").splitlines()
        return next((line.split()[-2] for line in lines if line.endswith(("Promoted", "Master"))), None)

    def database(self, name):
        """Returns the nodes of the primary and of the replica."""
        options = "".join(f'<nvpair id="{name}-{each}" name="{each}" value="true"/>' for each in ("promotable", "notify"))
        self.create(f'<clone id="{name}-clone"><meta_attributes id="{name}-options">{options}</meta_attributes>' +
                    primitive(name, "ocf:hooked:Stateful", ('interval="1s" role="Promoted"', 'interval="2s"')) + "</clone>", "clone")
        primary = until(lambda: self.primary(name))
        return primary, self.others(primary)[0]

    def test_slow_move_arrives(self):
        _, target = self.database("disk")
        self.create(primitive("web", "ocf:hooked:Dummy", meta={"resource-stickiness": 1000, "target-role": "Stopped"}), "primitive")
        for tag, rest in (("rsc_colocation", 'rsc="web" with-rsc="disk-clone" with-rsc-role="Promoted" score="INFINITY"'),
                          ("rsc_order", 'first="disk-clone" first-action="promote" then="web" then-action="start"')):
            self.configure("constraints", f'<{tag} id="{tag}" {rest}/>')
            self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", f'<{tag} id="{tag}"/>')
        self.wait(self.nodes, "exists", "group", "web")
        self.clusport("node1", "group", "online", "web", "--wait")
        for name, value in ("timeout", "5min"), ("record-pending", "false"):
            self.inside("node1", "crm_attribute", "--type", "op_defaults", "--name", name, "--update", value)
        self.settle()
        # Each delay is longer than the adapter's interval, and their sum than the library's limit for a call.
        self.set_option("node1", "transition-delay", "12s")
        self.hook("disk.notify", '[ "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation" != post-demote ] || sleep 25')
        self.hook("web.start", "sleep 25")
        self.clusport("node1", "group", "move", "web", "--node", target, "--wait", limit=300)
        self.assertEqual((self.owner("node1", "web"), self.primary("disk")), (target, target))

    def test_move_home_overtakes_a_delayed_move(self):
        self.create(primitive("idle", "ocf:pacemaker:Dummy"), "primitive")
        home = self.ends_up("idle")
        self.set_option("node1", "transition-delay", "20s")
        move = self.spawn(["node1"], CLUSPORT, "group", "move", "idle", "--wait", stderr=subprocess.STDOUT)
        until(lambda: "clusapi-move" in self.inside("node1", "cibadmin", "--query", "--scope", "constraints"))
        self.clusport("node2", "group", "move", "idle", "--node", home, "--wait")
        self.assertIn("overtaken", move.communicate(timeout=LIMIT)[0])
        self.settle()
        self.assertEqual(self.ends_up("idle"), home)

    def test_online_promotes_only_the_last_primary(self):
        primary, replica = self.database("db")
        broken = self.hook("db.start", "exit 1")
        for node in replica, primary:
            self.inside(node, "sh", "-c", "rm /run/Stateful-db*.state")
            until(lambda: f"{node}=INFINITY" in self.clusport("node1", "resource", "show", f"db@{node}"))
            self.settle()
        broken.unlink()
        kept = f"warning: the failure of db on {replica} is not cleared"
        preview = self.clusport(replica, "group", "online", "db-clone", "--dry-run")
        self.assertEqual([line for line in preview.splitlines() if "clear" in line], [f"would clear the failures of 'db' on {primary}"])
        self.assertIn(kept, self.attempt(replica, "group", "online", "db-clone").stderr)
        self.assertEqual(until(lambda: self.primary("db")), primary)

        lab("kill", "--wait", primary, check=True)  # Until the fencing, requests are refused.
        self.addCleanup(self.make_whole)
        until(lambda: "DOWN ALREADY" in self.attempt(replica, "check").stdout)
        for request in ("resource", "online", f"db@{replica}"), ("group", "online", "db-clone", "--safe"):
            self.assertIn(kept, self.attempt(replica, *request).stderr)
        self.assertIn("INFINITY", self.inside(replica, "crm_failcount", "--query", "--resource", "db", "--node", replica))
        self.clusport(replica, "resource", "cleanup", f"db@{replica}")
        self.wait([replica], "state=online", "resource", f"db@{replica}")


if __name__ == "__main__":
    main()
