#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The history and the alerts are true when several things go wrong: test_incidents.py BUILD [TEST...]. judge/ says how that is decided.

These classes decide a release, and `test_incidents.py --list` prints their cases, slow ones first:

  Scenarios, SlowScenarios  the plans that once failed, if their course is repeatable
  FixedSeeds                the first drawn plans with such a course, and one with each fault

These search for new failures:

  RacingScenarios           the plans that once failed, if judge.plans.is_racing() holds
  Seeds                     CLUSPORT_ROUNDS drawn plans from CLUSPORT_SEED on, or the lines of
                            CLUSPORT_PLAN: plans, or names of scenarios
  Accounts                  counts how often a node names the one fault of a plan

These variables apply too:

  CLUSPORT_TIMING=cloud    fast, default or cloud for the plans of Seeds; otherwise the seed decides
  CLUSPORT_JOBS=8          so many runs at once
  CLUSPORT_KEEP=DIRECTORY  keeps the record, the files and the logs of each run there; otherwise only a failure keeps them
  CLUSPORT_RECONSTRUCT=no  leaves out the histories from Pacemaker's files"""

import os
import random
import shutil
import sys
import unittest

from harness import NoVerdict, list_if_asked, names_of
from judge import accounts, batch, plans, report, verdict
from judge.batch import Job
from nodes import main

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
    # Within 10 s of a new membership, such as the first one, the cause of a lost controller is unknown.
    "controller_is_killed": (None, "three: +10 kill pacemaker-controld web"),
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
    "clone_serves_through_shutdown": (None, "two web=node2 db=node1: mute node1 for 24; power web for 12; "
                                            "+0.2 kill pacemaker-controld primary for 1; +3 shutdown all for 5"),
    "fenced_node_is_quickly_back": ("fenced", "three failback=no: fence web"),
    "node_rejoins_and_hears_of_its_fencing": (None, "three: late-fencing; fence node3"),
}
SLOW_SCENARIOS = {
    "harmless_blip": (None, "two timing=cloud: cut node1 for 15; idle for 50"),
    "tolerated_pauses": (None, "two timing=cloud: pause follower for 20; +40 pause leader for 20; +40 cut node1 for 20"),
    "node_is_lost_in_cloud": ("node-lost", "two timing=cloud web=node2 failback=no: power primary for 130"),
    "cut_off_node_serves_until_fenced": ("node-lost", "two timing=cloud fencing-delay=30 failback=no: cut node1 for 130"),
    "node_is_lost_after_blips": ("node-lost", "two timing=cloud web=node2 failback=no: cut node1 for 20; +60 cut node1 for 20; "
                                              "+60 fail-fencing for 180; power node2 for 185"),
    "node_reboots_within_long_token": ("node-lost", "three timing=cloud: power web for 10"),
    "fenced_dc_is_quickly_back": (None, "three timing=default: fence dc"),
    "slow_failback": ("rebalance", "three timing=default db.start=75 app.stop=65: leave web for 5"),
    "move_waits_for_notifications": ("request", "two timing=default db.notify=12 failback=no: switch-over primary for 30; +2 move web"),
    "hang_between_rare_monitors": ("resource-failed", "two timing=default monitor=60: hang app web"),
}
FIXED_SEEDS = [seed for seed in range(1, 100) if not plans.is_racing(plans.draw(seed))][:12]
# This is the first fast, repeatable plan that needs no quorum device and names no elected node.
QUICK_SEED = 71


def scenario_job(name):
    cause, plan = (SCENARIOS | SLOW_SCENARIOS)[name]
    return Job(name, plan, expected_cause=cause)


def seed_job(seed: int, timing: str | None = None) -> Job:
    return Job(f"seed-{seed}", plans.draw(seed, timing), seed)


def fault_job(seed: int) -> Job:
    return Job(f"fault-{seed}", plans.draw_fault(seed))


class Judged(unittest.TestCase):
    records = []

    @classmethod
    def add_case(cls, job: Job) -> None:
        setattr(cls, f"test_{job.name.replace('-', '_')}", lambda self: self.play([job]))

    def play(self, jobs, at_once=1):
        if any(job.plan.startswith("qdevice") for job in jobs) and not shutil.which("corosync-qnetd"):
            raise NoVerdict("corosync-qnetd is missing; 'tools/setup cluster' installs it")
        for job, record in batch.play_all(jobs, at_once):
            self.records.append(record)
            with self.subTest(job.name):
                complaints = dict(verdict.judge(record))
                if "starved" in complaints:
                    raise NoVerdict(f"{job.name}: {complaints['starved']}")
                if complaints:
                    print(report.describe(record), file=sys.stderr)
                    self.fail(f"{report.describe_complaints(record)}\nThe record and the nodes' logs are in {batch.folder_of(job)}")
                if "CLUSPORT_KEEP" not in os.environ:
                    shutil.rmtree(batch.folder_of(job))


class Scenarios(Judged):
    pass


class SlowScenarios(Judged):
    pass


class RacingScenarios(Judged):
    pass


class FixedSeeds(Judged):
    pass


for scenario in map(scenario_job, SCENARIOS | SLOW_SCENARIOS):
    if plans.is_racing(scenario.plan):
        RacingScenarios.add_case(scenario)
    elif scenario.name in SLOW_SCENARIOS:
        SlowScenarios.add_case(scenario)
    else:
        Scenarios.add_case(scenario)
for drawn in *map(seed_job, FIXED_SEEDS), *map(fault_job, range(len(plans.FAULTS))):
    FixedSeeds.add_case(drawn)


class Seeds(Judged):
    def test_plans(self):
        if "CLUSPORT_PLAN" in os.environ:
            self.play([Job(f"plan-{os.getpid()}-{i}", line) if ":" in line else scenario_job(line)
                       for i, line in enumerate(os.environ["CLUSPORT_PLAN"].splitlines())])
            return
        is_long = "CLUSPORT_LONG_RUN" in os.environ
        usual = random.randrange(1 << 32) if is_long else QUICK_SEED
        first = int(os.environ.get("CLUSPORT_SEED", usual))
        seeds = range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", 75 if is_long else 1)))
        self.play([seed_job(seed, os.environ.get("CLUSPORT_TIMING")) for seed in seeds], at_once=4)
        found, known = report.count_reconstructed_causes(report.with_verdict(self.records))
        if known >= 100:
            self.assertGreaterEqual(found, 0.9 * known, "the files must give nine in ten of the known causes")


class Accounts(Judged):
    def test_faults(self):
        first, earlier = int(os.environ.get("CLUSPORT_SEED", 0)), len(self.records)
        rounds = int(os.environ.get("CLUSPORT_ROUNDS", len(plans.FAULTS)))
        self.play([fault_job(seed) for seed in range(first, first + rounds)])
        cases = map(verdict.Case, report.with_verdict(self.records[earlier:]))
        for fault, (own, tries) in accounts.count_own_accounts(cases).items():
            self.assertLessEqual(tries - own, max(tries // 10, 1), f"{fault} has got its own account in {own} of {tries} tries")


def tearDownModule():
    print(report.tally(Judged.records), file=sys.stderr)


if __name__ == "__main__":
    list_if_asked([*names_of(SlowScenarios), *names_of(FixedSeeds), *names_of(Scenarios)])
    main()
