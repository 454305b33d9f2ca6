#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The history and the alerts are true when several things go wrong: test_incidents.py BUILD [TEST...]. judge/ says how that is decided.

Seeds plays CLUSPORT_ROUNDS drawn plans, from CLUSPORT_SEED on, or the one in CLUSPORT_PLAN. Scenarios has the plans that once failed.
Accounts plays as many plans with one fault, which the node itself should name.
A failure keeps its record and the nodes' logs. With CLUSPORT_KEEP, a directory, they are kept there, and so are all other records."""

import contextlib
import json
import os
import random
import shutil
import sys
import unittest

from files import write
from harness import CLUSPORT, until
from judge import accounts, alerts, plans, reconstruction, report, steps, verdict
from judge.site import Site
from nodes import FOLDER, main

# The judge accepts the cause `unknown`, so each scenario also names a cause that its history must have.
SCENARIOS = {
    "standby_and_failback": ("rebalance", "two: standby web for 4"),
    "stop_times_out_in_standby": ("standby", "three: hang-stop app web; standby web"),
    "start_fails_after_offline": ("resource-failed", "two: fail-start app all; offline web for 3"),
    "start_fails_in_restart": ("resource-failed", "two: fail-start app web; restart app"),
    "primary_is_lost_beside_broken_replica": (
        "node-lost", "three: fail-start db replica; crash db replica; +15 switch-over primary for 6; +16 power primary"),
    "no_replica_is_promoted": ("node-lost", "two: fail-promote db replica for 12; power primary"),
    "each_node_is_lost": ("node-lost", "three: power node1 for 6; +20 power node2 for 6; +20 power node3 for 6"),
    "node_reboots_within_token_timeout": (None, "three: power leader for 0.1"),
    "power_fails": ("node-lost", "two: power all for 10"),
    "switch_fails": ("quorum-lost", "three: cut all for 15"),
    "applications_hang": ("resource-failed", "two: hang app web; hang db primary"),
    "hung_application_is_killed": ("resource-failed", "two: hang app web; +3 crash app web"),
    "primary_hangs_before_gap": ("node-lost", "three db=node3: power node2 for 9; +1.5 fail-stop app web; crash app web; +1.5 hang db primary"),
    "primary_fails_in_gap": (None, "three db=node1: hang db primary; +3 kill clusportd all for 1"),
    "old_node_is_lost_in_move": (None, "two failback=no: move web; +1 power web for 8"),
    "node_returns_with_newer_configuration": ("node-lost", "qdevice db=node1: disable web for 7; +3 cut all for 12"),
    "node_replaces_configuration": ("configuration", "qdevice web=node2 db=node2: cut all for 6; +1.5 switch-over primary for 4"),
    "primary_is_lost_without_configuration": (None, "two web=node2 db=node1: kill pacemaker-based web for 1; +0.5 power primary for 6"),
    "majority_stops_cleanly": ("standby", "three web=node2 db=node2: shutdown web for 4; +0.2 leave dc for 10"),
    "primary_is_killed": ("resource-failed", "two: crash db primary"),
    "controller_is_killed": (None, "three: kill pacemaker-controld web"),
    "node_reboots": ("standby", "qdevice: shutdown web for 5"),
    "power_fails_in_shutdown": ("node-lost", "qdevice db=node1: shutdown primary for 13; +0.5 power primary for 6"),
    "node_leaves_and_returns": ("rebalance", "two: leave web for 5"),
    "nodes_are_shut_down_in_turn": ("standby", "three web=node3 db=node3: shutdown node1 for 16; +7 shutdown node2 for 9; +8 shutdown node3 for 1"),
    "all_nodes_reboot": ("standby", "two: shutdown all for 10"),
    "cluster_is_stopped": (None, "three: leave all for 25"),
    "node_is_lost_after_shutdown": (None, "three: shutdown node1 for 65; +15 power dc for 50"),
    "fencing_fails_on_two_nodes": ("node-lost", "two: fail-fencing for 45; power primary for 50"),
    "last_node_is_paused": ("node-lost", "qdevice db=node1: power primary for 7; +2 pause replica for 8"),
    "paused_node_returns_unfenced": (None, "qdevice db=node2: fail-fencing for 16; pause primary for 12"),
    "only_one_node_reaches_receiver": ("resource-failed", "two: mute node1 for 40; crash app web"),
    "only_other_node_reaches_receiver": ("resource-failed", "two: mute node2 for 40; crash app web"),
}


class Judged(unittest.TestCase):
    records = []

    @staticmethod
    def await_alarms(site, record):
        """The time for an alarm can outlast the run."""
        def are_heard():
            record["messages"] = site.messages()
            return not any(alerts.outages_are_heard(verdict.Case(record)))
        with contextlib.suppress(TimeoutError):
            until(are_heard, limit=alerts.PROMISED_WITHOUT_MAJORITY)

    def play(self, name, text, seed=None, cause=None):
        """Each plan gets new nodes. They cost no more than a thorough repair, and no incident continues one of the previous plan."""
        print(f"{name}: {text}", file=sys.stderr)
        site = Site(plans.Plan(text))
        if site.plan.site == "qdevice" and not shutil.which("corosync-qnetd"):
            self.skipTest("corosync-qnetd is missing; 'tools/setup cluster' installs it")
        kept = f"{os.environ['CLUSPORT_KEEP']}/{name}" if "CLUSPORT_KEEP" in os.environ else f"{FOLDER}-{name}"
        try:
            site.start()
            record = {"seed": seed, "expected_cause": cause, **steps.play(site)}
            self.await_alarms(site, record)
            files = site.collect_report()
            record["reconstructions"] = reconstruction.reconstruct(CLUSPORT, files, site.nodes)
            self.records.append(record)
            complaints = verdict.judge(record)
            if complaints or "CLUSPORT_KEEP" in os.environ:
                os.makedirs(kept, exist_ok=True)
                write(f"{kept}/record.json", json.dumps(record))
                shutil.copytree(files, f"{kept}/report", dirs_exist_ok=True)
            if complaints:
                site.keep_logs(kept)
                print(report.describe(record), file=sys.stderr)
                self.fail(f"{report.describe_complaints(record)}\nThe record and the nodes' logs are in {kept}")
        finally:
            site.stop()


class Scenarios(Judged):
    pass


for scenario in SCENARIOS:
    setattr(Scenarios, f"test_{scenario}", lambda self, name=scenario: self.play(name, SCENARIOS[name][1], cause=SCENARIOS[name][0]))


class Seeds(Judged):
    def test_plans(self):
        if "CLUSPORT_PLAN" in os.environ:
            self.play(f"plan-{os.getpid()}", os.environ["CLUSPORT_PLAN"])
            return
        is_long = "CLUSPORT_LONG_RUN" in os.environ
        first = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if is_long else 3))
        for seed in range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", 75 if is_long else 1))):
            with self.subTest(seed=seed):
                self.play(f"seed-{seed}", plans.draw(seed), seed)
        found, known = report.count_reconstructed_causes(self.records)
        if known >= 100:
            self.assertGreaterEqual(found, 0.9 * known, "the files must give nine in ten of the known causes")


class Accounts(Judged):
    def test_faults(self):
        first, earlier = int(os.environ.get("CLUSPORT_SEED", 0)), len(self.records)
        rounds = int(os.environ.get("CLUSPORT_ROUNDS", len(plans.FAULTS)))
        for seed in range(first, first + rounds):
            with self.subTest(seed=seed):
                self.play(f"fault-{seed}", plans.draw_fault(seed))
        for fault, (own, tries) in accounts.count_own_accounts(map(verdict.Case, self.records[earlier:])).items():
            self.assertLessEqual(tries - own, max(tries // 10, 1), f"{fault} has got its own account in {own} of {tries} tries")


def tearDownModule():
    print(report.tally(Judged.records), file=sys.stderr)


if __name__ == "__main__":
    main()
