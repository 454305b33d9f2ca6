#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Each assertion of the judge accepts a true history and refuses a false one, on a made-up run without nodes."""

import datetime
import json
import unittest
from unittest import mock

import test_incidents
from harness import NoVerdict, main
from judge import plans, report
from judge.accounts import accounts_fit
from judge.case import Case
from judge.verdict import judge

NODES = ["node1", "node2"]


def told(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).isoformat()


def step(name, what, node, time):
    return {"name": name, "what": what, "nodes": [node], "began": time, "done": time, "has_worked": True, "undoing": time, "undone": time}


def operation(action, node, began, ended, code=0):
    return {"action": action, "resource": "app", "node": node, "began": began, "ended": ended, "code": code}


def incident(number, began, ended, origin, target, **fields):
    steps = [{"kind": kind, "node": node, "resource": "app", "text": kind} for kind, node in (("stop", origin), ("start", target))]
    return {"id": number, "group": "web", "began": told(began), "ended": told(ended), "downtime_ms": (ended - began) * 1000, "summary": "",
            "has_gap": False, "from": origin, "to": target, "outcome": "restarted" if origin == target else "moved", "steps": steps, **fields}


class Verdict(unittest.TestCase):
    """The application hangs at 10 s and is restarted. At 100 s its node is put in standby."""

    def setUp(self):
        self.hang = incident(1, 15, 25, "node1", "node1", cause="resource-failed", planned=False, max_downtime_ms=15000)
        self.standby = incident(2, 100, 104, "node1", "node2", cause="standby", planned=True)
        self.history = {"incidents": [self.hang, self.standby], "gaps": []}
        serving = [(0, ["node1"]), (10, []), (25, ["node1"]), (100, []), (104, ["node2"])]
        self.record = {
            "nodes": NODES, "groups": {"web": {"resources": ["app"], "interval": 2, "is_promotable": False}},
            "began": 0, "ended": 200, "error": None, "fencings": [], "stalls": [],
            "steps": [step("hang", "app", "node1", 10), step("standby", None, "node1", 100)],
            "operations": [operation("start", "node1", -9, -8), operation("monitor", "node1", 12, None, None),
                           operation("stop", "node1", 15, 20), operation("start", "node1", 20, 25),
                           operation("stop", "node1", 100, 102), operation("start", "node2", 102, 104)],
            "answers": [{"time": time, "answers": {"web": dict.fromkeys(nodes, False)}} for time, nodes in serving],
            "histories": dict.fromkeys(NODES, self.history)}

    def assert_fails(self, *names):
        self.assertEqual({name for name, _ in judge(self.record)}, set(names), judge(self.record))

    def test_the_truth_passes(self):
        self.assert_fails()

    def test_accounts(self):
        self.record["steps"].append({**step("cut", None, "node1", 150), "fault": "unplug"})
        self.record["steps"].append(step("power", None, "node2", 180))
        unplugged = {"id": 1, "node": "node1", "began": told(150), "ended": told(160), "has_gap": False, "summary": ""}
        off = {**unplugged, "id": 2, "node": "node2", "began": told(180), "ended": None, "account": "stopped"}
        self.history["outages"] = [unplugged, off]
        for account, second, count in ("no-carrier", 0, 0), ("none", 0, 0), ("cut-off", 0, 1), ("stopped", 0, 1), ("no-carrier", 5, 1):
            unplugged["account"] = account
            off["summary"] = f"it stopped running between 1970-01-01 00:03:0{second} UTC and 1970-01-01 00:03:09 UTC"
            self.assertEqual(len(list(accounts_fit(Case(self.record)))), count, account)

    def test_an_outage_is_missing(self):
        self.history["incidents"].remove(self.hang)
        self.assert_fails("missed outage", "failure called planned")
        self.history["gaps"].append({"began": told(12), "ended": told(30), "text": ""})
        self.assert_fails("gap")
        self.record["steps"].append({**step("kill", "clusportd", "node1", 12), "undone": 28})
        self.assert_fails()

    def test_an_old_incident_swallows_an_outage(self):
        self.record["began"] = -5
        self.record["answers"][0]["time"] = -5
        self.hang["began"] = told(-4)
        self.assertIn("swallows", str(judge(self.record)))

    def test_a_step_is_told_twice(self):
        self.hang["steps"] *= 2
        self.assert_fails("invented")

    def test_a_move_is_invented(self):
        self.hang.update(outcome="moved", to="node2")
        self.assert_fails("invented")

    def test_planned_work_is_called_a_failure(self):
        self.standby.update(planned=False, cause="unknown")
        self.assert_fails("work called unplanned", "unknown cause")

    def test_planned_work_fails(self):
        self.record["operations"][-2]["code"] = 1
        self.record["fencings"].append({"time": 102.5, "by": "node2", "node": "node1", "is_done": True})
        self.standby["steps"].pop(0)
        self.assert_fails("failure called planned", "missed outage")

    def test_the_cause_was_not_injected(self):
        self.hang["cause"] = "node-lost"
        self.assert_fails("wrong cause")
        self.hang["cause"] = "unknown"
        self.assert_fails("unknown cause")

    def test_the_upper_bound_is_too_low(self):
        del self.hang["max_downtime_ms"]
        self.assert_fails("bound off")

    def test_the_lower_bound_is_too_high(self):
        self.standby["downtime_ms"] = 5500
        self.assert_fails("bound off")

    def test_a_group_that_is_offline_on_request_needs_no_incident(self):
        self.record["steps"][1] = {**step("offline", "web", None, 100), "undoing": 150, "undone": 150}
        self.record["operations"][-1].update(began=150, ended=152)
        self.record["answers"][-1]["time"] = 152
        self.standby.update(cause="request", outcome="offline", by="root", reason=None, steps=[])
        self.assert_fails()

    def test_a_starved_run_has_no_verdict(self):
        self.hang["cause"] = "node-lost"
        for key in "stalls", "corosync_stalls":
            for seconds, kind in (3, "starved"), (1, "wrong cause"):
                self.record[key] = [[150, 150 + seconds]]
                self.assert_fails(kind)

    def test_a_fencing_during_the_set_up_is_excused_only_by_an_earlier_stall(self):
        fenced = self.record["began"] - 30
        self.record["fencings"] = [{"time": fenced, "node": "node1"}]
        self.record["corosync_stalls"] = [[fenced + 5, fenced + 8]]
        self.assert_fails("lab")
        self.record["corosync_stalls"] = [[fenced - 8, fenced - 5]]
        self.assert_fails("starved")

    def test_a_starved_run_does_not_pass(self):
        self.record.update(plan="two: idle", stalls=[[150, 153]])
        with (mock.patch("judge.batch.play", return_value=self.record),
              self.assertRaisesRegex(NoVerdict, "power_fails: the site got no CPU")):
            test_incidents.Scenarios("test_power_fails").debug()
        with (mock.patch("sys.argv", ["report", "--brief", "record.json"]),
              mock.patch("builtins.open", mock.mock_open(read_data=json.dumps(self.record))),
              self.assertRaisesRegex(SystemExit, "^77$")):
            report.main()

    def test_a_freeze_that_corosync_tolerates(self):
        self.record["memberships"] = []
        self.record["steps"].append({**step("pause", None, "node2", 150), "undoing": 170, "undone": 170})
        self.record["answers"] += [{"time": 150, "answers": {"web": {}}}, {**self.record["answers"][-1], "time": 170}]
        self.assert_fails("missed outage")
        gap = {"began": told(150), "ended": told(170), "text": "", "reason": "pause", "node": "node2"}
        for change in {}, {"node": "node1"}, {"reason": "no-majority"}, {"ended": told(190)}:
            self.history["gaps"] = [gap | change]
            self.assert_fails(*["gap"] * bool(change))

    def test_a_shutdown_is_unplanned_only_right_after_a_kill_on_its_node(self):
        self.record["steps"][1]["name"] = "shutdown"
        self.standby["planned"] = False
        for node, time, is_right in ("node1", 97, True), ("node2", 97, False), ("node1", 92, False), ("node1", 103, False):
            self.record["steps"][2:] = [step("crash", "app", node, time)]
            self.assertEqual("wrong cause" not in dict(judge(self.record)), is_right, (node, time))

    def test_a_node_tells_another_history(self):
        self.record["histories"]["node2"] = {**self.history, "incidents": [self.hang]}
        self.assert_fails("nodes disagree")


class Plans(unittest.TestCase):
    def test_a_seed_gives_one_plan_that_can_be_read(self):
        for seed in range(300):
            self.assertEqual(plans.Plan(plans.draw(seed)).text, plans.draw(seed))

    def test_which_plans_race(self):
        for racing, repeatable in [
            ("two: crash app web; +1 power web", "two: crash app web; +9 power web"),
            ("two timing=cloud: power web; +9 crash db primary",
             "two timing=cloud: pause web for 5; +9 crash db primary"),
            ("two: pause web for 2", "two: pause web for 9"),
            ("two: cut web", "two fencing-delay=5: cut web"),
            ("two: kill pacemaker-based web", "two: fail-start app web; restart app"),
        ]:
            self.assertTrue(plans.is_racing(racing), racing)
            self.assertFalse(plans.is_racing(repeatable), repeatable)


if __name__ == "__main__":
    main()
