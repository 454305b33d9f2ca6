#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport apply` on real Pacemaker nodes."""

import os
import re

from applying import GROUP, ONLINE, Commits, depend
from harness import until
from nodes import FOLDER, NODES, Nodes, lab, main


class Apply(Commits, Nodes):
    nodes = NODES
    seeds = [2]
    kills = [3, 14]
    may_throttle = False

    def setUp(self):
        super().setUp()
        os.makedirs(f"{FOLDER}/apply", exist_ok=True)
        self.prepare(f"{FOLDER}/apply", self.environment("node2"))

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

    def test_the_plan_has_a_move_and_a_deferred_restart(self):
        lines = [GROUP, self.app("server")]
        self.apply(0, [*lines, ONLINE])
        other = self.others(self.field("group", "web", "owner"))[0]
        self.assertIn("would move 'server'", self.apply(1, [*lines, self.app("new"), f"clusport resource owners new {other}"], "--safe"))
        self.command("resource", "maintenance", "server", "on")
        self.addCleanup(self.command, "resource", "maintenance", "server", "off")
        self.take_starts()
        self.assertRegex(self.apply(0, [GROUP, self.app("server", 2)]), "warning: .* old properties .*: server")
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
    main()
