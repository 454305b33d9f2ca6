#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The service refuses to promote old data, whichever client asks, unless that accepts the loss."""

from ctypes import CDLL, c_void_p

import clusport
from commands import outcome
from harness import BUILD, main, until
from scripted_adapter import ERROR_CAN_NOT_COMPLETE, PacemakerTest, group, resource

ERROR_CLUSTER_RESOURCE_LOCKED_STATUS = 5960
IGNORE_RESOURCE_STATUS, QUEUE_ENABLED = 1, 4
PROMOTION = {"action": "promote", "resource": "db2", "group": "pair", "from": None, "to": "node2",
             "unasked": True, "old_data": "it lags"}
REFUSAL = ("'db2' would be promoted with old data (it lags); wait until it has caught up, or "
           "repeat the request with --accept-data-loss")
LAG = {"resource": "db2", "old_data": "it lags"}
DEMOTION = {"action": "demote", "resource": "db1", "group": "pair", "from": "node1", "to": None,
            "unasked": False, "old_successor": {**LAG, "lagging_node": "node2"}}
START = {**PROMOTION, "action": "start", "last_primary": "node1"}
RELOCATIONS = "node drain node1", "node evict node1", "group move web", "group move web node2"
REPAIRS = "resource cleanup app", "group online idle", "cluster maintenance off"


class OldData(PacemakerTest):
    lag, is_unprobed = None, False

    def setUp(self) -> None:
        super().setUp()
        self.start(groups=[group("web"), group("pair"), group("idle", "Offline", wanted=False)],
                   resources=[resource("app", "web"),
                              resource("off", "idle", "Offline", wanted=False),
                              resource("db1", "pair", promotable=True, promoted=True),
                              resource("db2", "pair", node="2", promotable=True)])
        self.actions = [PROMOTION]
        self.cluster = self.enterContext(clusport.Cluster())

    def expect(self, is_sent: bool, *lines: str, refusal: str = REFUSAL) -> str:
        """Checks whether each command reaches Pacemaker. Returns the errors of the last one."""
        for line in lines:
            self.requests.clear()
            code, _, errors = outcome(*line.split())
            self.assertEqual((code, bool(self.requests), refusal in errors),
                             (int(not is_sent), is_sent, not is_sent), f"{line}: {errors}")
            self.assertNotIn("--safe", errors)
        return errors

    def test_commands(self) -> None:
        lines = (*RELOCATIONS, *REPAIRS, "node pause node1", "group owners web node2",
                 "resource owners off node2", "resource set app fake=1")
        self.expect(False, *lines)
        errors = self.expect(True, *(line + " --accept-data-loss" for line in lines))
        self.assertIn("warning: 'db2' may lack the latest writes: it lags", errors)
        self.expect(True, "node drain node1 --safe --accept-data-loss")
        self.assertIn("OLD DATA", outcome("node", "drain", "node1", "--dry-run")[1])

    def test_replica_that_could_follow_holds_up_a_demotion(self) -> None:
        self.actions = [DEMOTION]
        self.expect(False, *RELOCATIONS, refusal="'db2' could be promoted with old data (it lags)")
        errors = self.expect(True, "node drain node1 --safe --accept-data-loss")
        self.assertIn("warning: 'db2' may lack the latest writes: it lags", errors)
        self.assertRegex(outcome("node", "drain", "node1", "--dry-run")[1],
                         "demote .* OLD DATA")
        self.assertIn("while 'db2' has old data",
                      self.refused(1, "node", "drain", "node1", "--dry-run", "--safe"))

    def test_refusal_names_a_way_without_the_override(self) -> None:
        sound = {"action": "promote", "resource": "db3", "group": "pair", "to": "node3"}
        self.actions = [DEMOTION]
        self.expect(False, "node drain node1", refusal="caught up, or ban it from promotion, or")
        self.actions = [DEMOTION, sound]
        self.expect(False, "node drain node1", refusal="first run 'clusport node drain node2'")
        spare = {**LAG, "spare_node": "node2"}
        for self.actions in ([{**PROMOTION, **spare}],
                             [{**DEMOTION, "old_successor": spare}, sound, {**START, **spare}]):
            errors = self.expect(False, "node drain node1", "node drain node1 --wait",
                                 refusal="first run 'clusport node pause node2'")
            self.assertEqual(errors.count("may lack the latest writes"), 1)

    def test_refusal_advises_no_wait_while_a_peer_is_missing(self) -> None:
        hidden = {**LAG, "lagging_node": "node2", "lacks_peer": True}
        for self.actions in [{**PROMOTION, **hidden}], [{**DEMOTION, "old_successor": hidden}]:
            errors = self.expect(False, "node drain node1", refusal="run 'drbdadm status'")
            self.assertIn("UpToDate and Connected, repeat the request with --accept-data", errors)
            self.assertNotIn("caught up", errors)

    def answer_preview(self, request: dict) -> None:
        """The replica catches up after `self.lag` previews. One without its probe gets an error."""
        if self.lag == 0:
            self.actions, self.rest_of_preview = [], {}
        elif self.lag is not None:
            self.lag -= 1
            self.actions, self.rest_of_preview = [DEMOTION], {"awaited": LAG}
            if self.is_unprobed and not request.get("seeks_old_data"):
                return self.send(report="answer", request=request["request"], reason="it lags",
                                 code=ERROR_CLUSTER_RESOURCE_LOCKED_STATUS)
        super().answer_preview(request)

    def test_wait_begins_with_the_replica(self) -> None:
        # An error of the adapter ends each wait as soon as the request has passed the guard.
        self.effects = dict.fromkeys(("move", "pause"), lambda _: ERROR_CAN_NOT_COMPLETE)
        for self.is_unprobed in False, True:
            for line in "node drain node1 --safe", "group move web node2":
                self.requests.clear()
                self.lag = 1
                _, _, errors = outcome(*line.split(), "--wait")
                self.assertRegex(errors, "waiting.*it lags")
                self.assertEqual((len(self.requests), "old data" in errors), (1, False), errors)
            self.requests.clear()
            self.lag = 2  # the first preview is the guard's
            self.assertRaises(clusport.Error, self.cluster.groups["web"].move, wait=True)
            self.assertEqual((len(self.requests), self.lag), (1, 0))

    def test_wait_for_a_replica_ends_with_the_refusal(self) -> None:
        self.lag, refusal = 1000, "could be promoted with old data"
        self.assertIn("waiting for 'db2': it lags",
                      self.expect(False, "node drain node1 --wait --timeout 100ms", refusal=refusal))
        self.assertRaisesRegex(clusport.Error, refusal, self.cluster.groups["web"].move, wait=True,
                               timeout=0.1)
        self.assertNotIn("waiting", self.expect(False, "node drain node1", refusal=refusal))
        self.effects["pause"] = lambda _: ERROR_CAN_NOT_COMPLETE
        for option in "--accept-data-loss", "--dry-run":
            self.assertNotIn("waiting", outcome("node", "drain", "node1", "--wait", option)[2])

    def test_recorded_lag_holds_up_a_start_without_the_last_primary(self) -> None:
        self.report(resources=[resource("db1", "pair", "Failed", promotable=True)])
        until(lambda: self.cluster.resources["db1"].state == "Failed")
        self.actions = [START]
        self.expect(True, *REPAIRS)
        self.actions = []
        self.forecast(memory={"replicas": {"db": {"primary": "node1", "behind": {"node2": True}}}})
        self.actions = [START]
        refusal = "on node1 first, or repeat the request with --accept-data-loss"
        self.assertIn("first run 'clusport group offline pair'",
                      self.expect(False, *REPAIRS, refusal=refusal))
        self.assertNotIn("offline", self.expect(False, "group online idle", refusal=refusal))
        self.expect(True, "group offline web", *(line + " --accept-data-loss" for line in REPAIRS))
        for action in {**START, "unasked": False}, PROMOTION:  # Pacemaker fails over
            self.actions = [action]
            self.expect(True, *REPAIRS, *RELOCATIONS)

    def test_stops_and_failures_are_not_held_up(self) -> None:
        self.expect(True, "group offline web", "resource fail db1")

    def test_only_a_promotion_that_the_request_causes_counts(self) -> None:
        for difference in {"unasked": False}, {"action": "start"}:
            self.actions = [{**PROMOTION, **difference}]
            self.expect(True, *RELOCATIONS)

    def test_failed_replica_can_be_repaired(self) -> None:
        self.report(resources=[resource("db2", "pair", "Failed", "2", promotable=True)])
        until(lambda: self.cluster.resources["db2"].state == "Failed")
        self.expect(True, *REPAIRS, "resource cleanup db2")
        self.expect(False, *RELOCATIONS)

    def test_request_without_preview_proceeds(self) -> None:
        self.actions = None
        for line in RELOCATIONS:
            self.assertIn("cannot predict whether this promotes", self.expect(True, line))
        with self.assertLogs("clusport") as logs:
            self.cluster.nodes["node1"].pause(drain=True)
        self.assertIn("cannot predict whether this promotes", logs.output[0])

    def test_cluster_without_primary_needs_no_preview(self) -> None:
        self.report(resources=[resource("db1", "pair", "Failed", promotable=True)])
        until(lambda: self.cluster.resources["db1"].state == "Failed")
        self.cluster.groups["web"].move()
        self.assertEqual((self.previews, len(self.requests)), ([], 1))

    def test_relocation_is_judged_during_a_switchover(self) -> None:
        self.report(resources=[resource("db1", "pair", "Offline", promotable=True)])
        until(lambda: self.cluster.resources["db1"].state == "Offline")
        self.expect(False, *RELOCATIONS)
        self.expect(True, *REPAIRS)

    def test_acceptance_is_for_one_object_and_program_until_it_ends(self) -> None:
        node, web = self.cluster.nodes["node1"], self.cluster.groups["web"]
        with web.accept_data_loss():
            web.move()
            self.assertEqual((self.previews, len(self.requests)), ([], 1))
            self.assertRaisesRegex(clusport.Error, "old data", node.pause, drain=True)
            self.expect(False, "group move web")
        self.assertRaisesRegex(clusport.Error, "old data", web.move)
        with node.accept_data_loss():
            node.pause(drain=True)
        self.assertEqual([each["command"] for each in self.requests], ["pause"])

    def test_a_dry_run_has_the_requests_refusal(self) -> None:
        node = self.cluster.nodes["node1"]
        with self.assertRaisesRegex(clusport.Error, "old data") as refused:
            node.pause(drain=True, dry_run=True)
        self.assertEqual(refused.exception.code, ERROR_CLUSTER_RESOURCE_LOCKED_STATUS)
        self.assertEqual([(e.action, e.to_node, e.old_data) for e in refused.exception.effects],
                         [("promote", "node2", "it lags")])
        with node.accept_data_loss():
            self.assertEqual(node.pause(drain=True, dry_run=True), refused.exception.effects)
        self.assertEqual(self.requests, [])

    def test_flag_of_windows(self) -> None:
        api = CDLL(f"{BUILD}/src/lib/libclusapi.so")
        with self.cluster.groups["web"]._opened() as web, \
                self.cluster.nodes["node2"]._opened() as node:
            for call, target in ((api.MoveClusterGroupEx, None), (api.MoveClusterGroupEx, node),
                                 (api.OnlineClusterGroupEx, node)):
                codes = [call(c_void_p(web), c_void_p(target), flags, None, 0)
                         for flags in (0, QUEUE_ENABLED, IGNORE_RESOURCE_STATUS)]
                self.assertEqual(codes, [ERROR_CLUSTER_RESOURCE_LOCKED_STATUS] * 2 + [0])


if __name__ == "__main__":
    main()
