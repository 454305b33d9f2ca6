#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport apply` on real Pacemaker nodes."""

import os
import re

from applying import GROUP, ONLINE, Applying, Commits, depend
from files import write
from harness import need, until
from nodes import FOLDER, NODES, Nodes, lab, main


class OnNodes(Applying, Nodes):
    nodes = NODES
    may_throttle = False

    def setUp(self):
        super().setUp()
        os.makedirs(f"{FOLDER}/apply", exist_ok=True)
        self.prepare(f"{FOLDER}/apply", self.environment("node2"))


class TypicalCommits(Commits, OnNodes):
    nodes = NODES
    seeds = [2]
    kills = [3, 14]
    restarts_provider_in_maintenance = True
    restarts_with_alternatives = False


class OnlyOnPacemaker(OnNodes):
    def epoch(self):
        return int(re.search(r' epoch="(\d+)"', self.inside("node1", "cibadmin", "--query", "--no-children"))[1])

    def test_one_write_and_drift_by_other_tools(self):
        def site(n):
            return [GROUP, self.app("db", n, "IsAlivePollInterval=60s"), self.app("server", n, "UserName="),
                    depend("server", "db"), "clusport group owners web node3", "clusport resource owners db node3 node2"]
        self.change([*site(1), ONLINE], ["db 1", "server 1"])
        self.assertEqual(self.field("group", "web", "owner"), "node3")
        before = self.epoch()
        self.change(site(2), ["db 2", "server 2"])
        self.apply(0, site(2))
        self.assertEqual(self.epoch(), before + 1)
        self.inside("node1", "crm_resource", "--resource", "server", "--meta", "--set-parameter", "failure-timeout", "--parameter-value", "77s")
        until(lambda: self.field("resource", "server", "common")["RestartPeriod"] == 77000)
        self.change(site(2), [])

    def pcs(self, *words):
        self.inside("node1", "pcs", *words)
        self.settle()

    def await_drift(self, lines):
        until(lambda: self.attempt_command("apply", "--dry-run", "-", input="\n".join([*lines, "# end\n"])).returncode == 3)
        return self.apply(3, lines, "--dry-run")

    def test_what_other_tools_have_set_is_named_and_stays(self):
        lines = [GROUP, self.app("server"), "clusport group owners web node1", "clusport resource owners --any server"]
        self.apply(0, [*lines, ONLINE])
        self.assertEqual(self.apply(0, lines, "--dry-run"), "nothing differs\n")
        self.pcs("resource", "ban", "server", "node3")
        self.pcs("resource", "update", "server", "op", "monitor", "interval=60s", "on-fail=block")
        until(lambda: len(self.plan(0, lines, "--dry-run")["other_tools"]) >= 2)
        before = self.epoch()
        self.assertRegex(self.apply(0, lines), "not on node3.*\n.*on-fail=block.*\nnothing else differs")
        self.assertEqual(self.epoch(), before)

    def test_a_restart_that_pacemaker_holds_up_is_a_difference(self):
        gate = f"{self.folder}/gate"
        self.apply(0, [GROUP, self.app("server"), ONLINE])
        self.take_starts()
        self.addCleanup(self.apply, 0, ["clusport group delete slow --recursive"], "--prune")
        self.addCleanup(write, gate, "")
        self.spawn_apply(["clusport group create slow", "clusport group online slow",
                          self.app("late", 1, f"'CheckCommand=test -e {gate}'", "slow")])
        until(self.take_starts)
        self.command("resource", "set", "server", f"CommandLine={self.program} server 2")
        lines = [GROUP, self.app("server", 2)]
        self.assertIn("running with earlier properties: server", self.apply(3, lines, "--dry-run"))
        write(gate, "")
        self.apply(0, lines)
        self.assertEqual(self.take_starts(), ["server 2"])

    def test_an_offline_resource_moves_to_a_group_on_another_node(self):
        def site(group):
            return [GROUP, "clusport group create other", "clusport group owners web node1", "clusport group owners other node2",
                    ONLINE, "clusport group online other", self.app("a"), self.app("b", group="other"), self.app("worker", group=group)]
        self.addCleanup(self.apply, 0, ["clusport group delete other --recursive"], "--prune")
        self.apply(0, site("web"))
        self.assertIn("resource move", self.apply(1, site("other")))
        self.assertIn("offline first", self.attempt_command("resource", "move", "worker", "--group", "other").stderr)
        self.command("resource", "offline", "worker", "--wait")
        self.command("resource", "move", "worker", "--group", "other")
        self.change(site("other"), ["worker 1"])
        self.assertEqual([self.field("group", name, "owner") for name in ("web", "other")], ["node1", "node2"])

    def test_a_member_without_its_colocation_is_brought_back(self):
        lines = [GROUP, self.app("db"), self.app("server"), depend("server", "db")]
        self.apply(0, [*lines, ONLINE])
        home = self.field("group", "web", "owner")
        self.pcs("constraint", "location", "server", "prefers", f"{self.others(home)[0]}=10")
        self.assertRegex(self.apply(0, lines, "--dry-run"), "^left alone: constraint of resource 'server'.*\nnothing else differs\n$")
        self.pcs("constraint", "delete", "clusapi-with-server")
        self.assertRegex(self.await_drift(lines), "restore .*: colocation with its group")
        self.assertIn("would move 'server'", self.apply(1, lines, "--safe"))
        self.change(lines, ["server 1"])
        self.assertIn(home, self.inside("node1", "crm_resource", "--locate", "--resource", "server"))
        self.assertIn("location-server", self.inside("node1", "cibadmin", "--query", "--scope", "constraints"))

    def test_what_pcs_takes_away_is_restored(self):
        lines = [GROUP, "clusport group set web Priority=3000", self.app("db"), self.app("server"), depend("server", "db")]
        self.apply(0, [*lines, ONLINE])
        self.pcs("constraint", "delete", "clusapi-after-db")
        self.pcs("resource", "op", "delete", "server-stop")
        self.pcs("resource", "op", "delete", "db-monitor")
        self.inside("node1", "cibadmin", "--modify", "--xml-text", '<rsc_order id="clusapi-dep-server-db" kind="Optional"/>')
        self.pcs("resource", "meta", "web", "priority=", "resource-stickiness=")
        said = self.await_drift(lines)
        for part in "order after its group", "order after a provider, stop operation", "IsAlivePollInterval", "priority, resource-stickiness":
            self.assertIn(part, said)
        self.change(lines, [], "--safe")

    def test_what_apply_leaves_to_the_administrator_is_named(self):
        lines = [GROUP, self.app("server")]
        self.apply(0, [*lines, ONLINE])
        self.pcs("resource", "unmanage", "server")
        self.assertRegex(self.await_drift(lines), "not managed.*: server; .* unset Pacemaker.is-managed")
        self.command("resource", "unset", "server", "Pacemaker.is-managed")
        self.apply(0, lines, "--dry-run")
        self.pcs("resource", "disable", "web")
        until(lambda: self.field("resource", "server", "state") == "Offline")
        self.assertRegex(self.await_drift(lines), "not running: server; .* group online")
        self.command("group", "online", "web", "--wait")
        self.apply(0, lines, "--dry-run")
        self.pcs("resource", "delete", "web", "--force")
        until(lambda: self.attempt_command("group", "show", "web").returncode)
        self.assertIn("says how to restore it", self.apply(1, lines))
        self.command("group", "create", "web")
        self.apply(0, lines)

    def test_a_resource_that_pacemaker_is_still_removing(self):
        lines = [GROUP, self.app("server")]
        self.apply(0, [*lines, ONLINE])
        self.pcs("property", "set", "stop-orphan-resources=false")
        try:
            for xpath in "//rsc_colocation[@rsc='server']", "//rsc_order[@then='server']", "//primitive[@id='server']":
                self.inside("node1", "cibadmin", "--delete", "--xpath", xpath)
            self.wait(["node2"], "exists", "group", "server")
            self.assertIn("Pacemaker has yet to stop it", self.apply(1, lines))
        finally:
            self.pcs("property", "set", "stop-orphan-resources=")

    def test_the_plan_of_a_revert_has_all_that_follows(self):
        def site(version):
            return [GROUP, self.app("address"), self.app("db", version), self.app("server"), depend("server", "db")]
        self.apply(0, [*site(1), ONLINE])
        with self.subTest("a restart by an administrator's constraint"):
            other = ["clusport group create --or-update other", self.app("theirs", group="other")]
            self.apply(0, [*other, "clusport group online other"])
            self.pcs("constraint", "order", "db", "then", "theirs")
            self.assertIn("restart 'theirs'", self.apply(3, [*site(2), *other], "--dry-run"))
            self.apply(0, ["clusport group delete other --recursive"], "--prune")
        self.apply(3, site("broken"))
        self.settle()
        home = self.field("group", "web", "owner")
        self.assertEqual([(a["action"], a["resource"]) for a in self.plan(3, site(1), "--dry-run")["actions"]],
                         [("start", "db"), ("start", "server")])
        self.pcs("constraint", "location", "db", "prefers", self.others(home)[0])
        self.assertEqual((self.field("group", "web", "owner"), self.field("resource", "address", "state")), (home, "Online"))
        self.assertIn("would move 'address'", self.apply(1, site(1), "--safe"))
        self.apply(0, site(1))
        self.assertEqual(self.field("group", "web", "owner"), self.others(home)[0])

    def test_the_plan_has_a_move_and_a_deferred_restart(self):
        lines = [GROUP, self.app("server")]
        self.apply(0, [*lines, ONLINE])
        other = self.others(self.field("group", "web", "owner"))[0]
        self.assertIn("would move 'server'", self.apply(1, [*lines, self.app("new"), f"clusport resource owners new {other}"], "--safe"))
        self.command("resource", "maintenance", "server", "on")
        self.addCleanup(self.command, "resource", "maintenance", "server", "off")
        self.take_starts()
        self.assertRegex(self.apply(0, [GROUP, self.app("server", 2)]), "warning: .* old properties.*: server")
        self.assertEqual(self.take_starts(), [])

    def test_a_start_in_maintenance_mode_is_refused_first(self):
        self.apply(0, [GROUP, self.app("server"), ONLINE])
        self.command("cluster", "maintenance", "on")
        self.addCleanup(self.command, "cluster", "maintenance", "off")
        before = self.epoch()
        self.assertIn("maintenance off", self.apply(1, [GROUP, self.app("server", 2), self.app("new")]))
        self.assertEqual(self.epoch(), before)

    def test_what_pacemaker_cannot_store_changes_nothing(self):
        self.apply(0, [GROUP, self.app("server")])
        before = self.epoch()
        self.assertIn("#default", self.apply(1, [GROUP, self.app("new"), self.app("server", more="UserName='#default'")]))
        self.dummy("theirs")
        self.wait(["node2"], "exists", "group", "theirs")
        self.assertIn("own tools", self.apply(1, [GROUP, self.app("new"), "clusport group create theirs"]))
        self.assertEqual((self.field("group", "web", "resources"), self.epoch() - before), (["server"], 1))

    def test_without_a_majority_nothing_counts_as_equal(self):
        self.apply(0, [GROUP])
        self.addCleanup(self.make_whole)
        lab("fencing", "fail", check=True)
        lab("cut", "node2", check=True)
        for options in [], ["--dry-run"]:
            self.assertNotIn("nothing differs", self.apply(1, [GROUP], *options))


if __name__ == "__main__":
    need("pcs")
    main()
