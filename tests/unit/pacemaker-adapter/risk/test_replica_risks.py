#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Forecasts for made-up CIBs with replicas that may be behind: test_replica_risks.py BUILD."""

import unittest

import harness
from forecasts import APP, ForecastTest, PAUSED_3, TWO, WITNESS_3, assess, database, device, forecast, pair, reasons


class Replicas(ForecastTest):
    def test_agents_that_decide_after_the_loss(self):
        streaming = 'transient(2,3 master-db=-INFINITY) permanent(2 db-data-status="STREAMING|ASYNC")'
        self.outcomes([(sketch, {"all": outcome, "ip": outcome}) for sketch, outcome in (
            (database("heartbeat:mariadb"), "unknown"),
            (database("heartbeat:mariadb") + "constraints(location(a all node2 role=Promoted) location(b all node3))", "stays-down"),
            (database("heartbeat:mariadb") + "options(stonith-enabled=true) " + device(pcmk_host_list="node2"), "stays-down"),
            (database("heartbeat:pgsql", "rep_mode=async") + streaming, "unknown"),
            (database("heartbeat:pgsql", "rep_mode=sync") + streaming, "stays-down"),
            (database("heartbeat:pgsql", "rep_mode=async") + "permanent(2,3 db-data-status=DISCONNECT)", "stays-down"),
            (database("linbit:drbd") + "transient(2 master-db=10000)", "moves"),
            (database("linbit:drbd", "remove_master_score_if_peer_primary=true"), "unknown"),
            (database("linbit:drbd") + "transient(2 master-db=10)", "stays-down"),
            (database("linbit:drbd") + "transient(2 master-db=5)", "old-data"))])
        self.outcomes([(APP + "resources(primitive(flag agent=ocf:pacemaker:attribute parameters(name=ready))) transient(1 ready=1) "
                        "flag@1(runs agent=ocf:pacemaker:attribute) constraints(ruled(needs app expression(ready ne 1)))",
                        {"app": "unknown", "flag": "moves"})])

    def test_standbys_that_do_not_follow_their_primary(self):
        drbd, pgsql, paf, mysql = "linbit:drbd", "heartbeat:pgsql", "heartbeat:pgsqlms", "heartbeat:mysql"
        own = 'adjust_master_score="1 2 30 40"'
        hana = pair("suse:SAPHana", 100, "SID=PRD") + "permanent(1 hana_prd_site=A) permanent(2 hana_prd_site=B) "
        for sketch, outcome in (
                (pair(drbd, 10000), "moves"), (pair(drbd, 9999), "moves"), (pair(drbd, 1000), "old-data"), (pair(drbd, 10), "stays-down"),
                (pair(drbd, 40, own), "moves"), (pair(drbd, 30, own), "old-data"), (pair(drbd, 1000, "adjust_master_score=7"), "old-data"),
                (pair(drbd, 9, 'adjust_master_score="0 1 9 9"'), "unchecked"),
                (pair(drbd, 1000).replace("promotable=true", "promotable=true clone-max=3"), "old-data"),
                (pair(drbd, 1000).replace("promotable=true", "promotable=true clone-max=3").replace(TWO, "db@3() permanent(3 standby=on)"), "unchecked"),
                (pair(drbd, 1000).replace(TWO, PAUSED_3), "unchecked"),
                (pair(drbd, 1000).replace(TWO, WITNESS_3), "old-data"),
                (database(drbd) + "transient(2,3 master-db=10000)", "unchecked"),
                (pair(drbd, 10000) + "transient(1 master-db=10)", "stays-down"),
                (pair(pgsql, 100) + 'permanent(2 db-data-status="STREAMING|SYNC")', "moves"),
                (pair(pgsql, 100) + "permanent(2 db-data-status=DISCONNECT)", "old-data"),
                (pair(paf, 1000), "moves"), (pair(paf, -1000), "stays-down"),
                (pair(paf, -1000) + "constraints(location(l all node2 score=2000 role=Promoted))", "old-data"),
                (pair(paf, 1000) + f"db@2(probe=7 agent=ocf:{paf})", "old-data"),
                (pair(mysql, 1) + "transient(1 master-db=2) transient(2 readable=1)", "unchecked"),
                (pair(mysql, 1) + "transient(1 master-db=3601) transient(2 readable=1)", "moves"),
                (pair(mysql, 1) + "transient(1 master-db=3601) transient(2 readable=0)",
                 "old-data"),
                (pair(mysql, 1, level=10) + "transient(2 readable=0)", "old-data"),
                (pair(mysql, 1, "reader_attribute=ok", 10) + "transient(2 ok=1)", "moves"),
                (hana + "options(hana_prd_site_srHook_B=SOK hana_prd_site_srHook_C=SFAIL)", "moves"),
                (hana + "options(hana_prd_site_srHook_B=SFAIL) transient(2 hana_prd_sync_state=SOK)", "stays-down"),
                (hana + "options(hana_prd_site_srHook_B=SWAIT) transient(2 hana_prd_sync_state=SOK)", "moves"),
                (hana + "options(hana_prd_site_srHook_B=SOK hana_prd_site_srPoll_B=SFAIL)",
                 "old-data"),
                (hana + "options(hana_prd_site_srHook_B=SOK) "
                 "transient(2 hana_prd_sync_state=SFAIL)", "old-data"),
                (hana + "options(hana_prd_glob_srHook=SFAIL)", "stays-down"),
                (pair("heartbeat:redis", 1), "unchecked"), (pair("site:own", 1), "unchecked"), (pair("pacemaker:Stateful", 1), "moves"),
                (pair("heartbeat:redis", 1) + "db@2(probe=7 start=p agent=ocf:heartbeat:redis)", "old-data")):
            with self.subTest(sketch):
                groups = forecast(sketch)
                kinds = {each["kind"] for each in groups["all"]["reasons"]} - {"promotion"}
                self.assertEqual(kinds, {"moves": set(), "unchecked": {"replication-unchecked"}}.get(outcome, {"replication"}))
                expected = ("moves", True) if outcome in ("moves", "unchecked") else (outcome, False)
                self.assertEqual([(each["outcome"], bool(each["would_run_on"])) for each in groups.values()], [expected] * 2)

    def test_a_second_standby_that_is_behind_is_a_warning(self):
        answer = assess(database("heartbeat:pgsqlms") + "transient(2 master-db=-1000) transient(3 master-db=1000)")
        self.assertEqual([each["would_run_on"] for each in answer["groups"]], ["node3"] * 2)
        self.assertEqual([each["node"] for each in answer["warnings"] if each["kind"] == "replication"], ["node2"])

    def test_a_doubtful_sign_of_broken_replication_is_a_warning(self):
        mysql = pair("heartbeat:mysql", 1) + "transient(1 master-db=2) "
        # Without a monitor, the primary of an old agent keeps the score of its promotion.
        unwatched = mysql.replace("9s role=Promoted", "9s") + "transient(1 master-db=3601) "
        pgsql = pair("heartbeat:pgsql", 100) + 'permanent(2 db-data-status="STREAMING|SYNC") '
        for sketch in (mysql + "transient(2 readable=0)", unwatched + "transient(2 readable=0)",
                       pgsql + "transient(2 db-receiver-status=ERROR)"):
            with self.subTest(sketch):
                answer = assess(sketch)
                self.assertEqual([each["outcome"] for each in answer["groups"]], ["moves"] * 2)
                self.assertIn(("replication", "node2"),
                              [(each["kind"], each["node"]) for each in answer["warnings"]])

    def test_sql_server_needs_a_majority_of_its_replicas(self):
        three = database("mssql:ag") + "transient(2 master-db=10) transient(3 master-db=-INFINITY) "
        self.outcomes([(three, {"all": "moves", "ip": "moves"})])
        for third in TWO, PAUSED_3, WITNESS_3:
            with self.subTest(third):
                groups = forecast(three + third)
                self.assertEqual([each["outcome"] for each in groups.values()], ["stays-down"] * 2)
                self.assertEqual(reasons(groups["all"])[0],
                                 "db needs 2 replicas for a majority, but would have only 1")

    def test_galera_needs_a_majority_of_those_that_have_joined(self):
        galera, garbd = "agent=ocf:heartbeat:galera", "agent=ocf:heartbeat:garbd"
        three = (f"resources(clone(all promotable=true promoted-max=3 primitive(db {galera} "
                 "parameters(two_node_mode=false)))) transient(1,2,3 master-db=100) "
                 f"db@1,2,3(probe=7 start=0 promote=0 {galera}) ")
        with_mode = three.replace("mode=false", "mode=true")
        arbitrator = f"resources(primitive(vote {garbd})) vote@3(runs {garbd}) "
        self.outcomes([(three, {"all": "continues"}),
                       (three + TWO, {"all": "stays-down"}),
                       (with_mode + TWO, {"all": "continues"}),
                       (with_mode + PAUSED_3, {"all": "stays-down"}),
                       (three + WITNESS_3 + arbitrator, {"all": "continues", "vote": "moves"})])

    def test_no_command_opens_a_node_to_old_data(self):
        ban, paused = "constraints(location(cli-ban-all all node2 role=Promoted))", "db@2() permanent(2 standby=on) "
        for sketch, *remedies in ((pair("linbit:drbd", 10000) + ban, "pcs constraint delete cli-ban-all"),
                                  (pair("linbit:drbd", 1000) + ban,),
                                  (pair("heartbeat:redis", 1) + paused, "clusport node resume node2"),
                                  (pair("heartbeat:redis", 1) + paused + "db,ip@1() node(1 off)",)):
            for group in forecast(sketch).values():
                with self.subTest(sketch, group=group["name"]):
                    self.assertEqual([each["remedy"] for each in group["reasons"] if each["remedy"]], remedies)


class OldData(unittest.TestCase):
    """Plays the states of two DRBD nodes, of which node1 is the first primary."""

    DRBD = "agent=ocf:linbit:drbd"
    CONNECTED, DISCONNECTED = pair("linbit:drbd", 10000), pair("linbit:drbd", 1000)
    DEMOTED = CONNECTED + f"db@1(probe=7 start=0 {DRBD}) ip@1() "
    SWITCHED = DEMOTED + f"db@2(probe=7 start=0 promote=0 {DRBD}) "
    LOST = DISCONNECTED + "node(1 lost) "
    FAILED_OVER = SWITCHED + "db@1() node(1 off) "
    memory = None

    def play(self, *sketches):
        """Returns the nodes with old data in the last state."""
        for sketch in sketches:
            answer = assess(sketch, memory=self.memory)
            self.memory = answer["memory"]
        return [each["node"] for each in answer["warnings"] if each["kind"] == "old-data-promoted"]

    def age(self, seconds):
        self.memory["replicas"]["db"]["old_data"]["time"] -= seconds

    def test_the_warning_lasts_until_the_former_primary_replicates(self):
        self.assertEqual(self.play(self.DISCONNECTED, self.LOST, self.FAILED_OVER), ["node2"])
        self.age(3600)
        self.assertEqual(self.play(self.SWITCHED + "transient(1 master-db=1000)"), ["node2"])
        self.assertEqual(self.play(self.SWITCHED), [])

    def test_the_warning_lasts_for_a_while_and_not_for_ever(self):
        self.assertEqual(self.play(self.DISCONNECTED, self.SWITCHED, self.SWITCHED), ["node2"])
        self.age(86400)
        self.assertEqual(self.play(self.FAILED_OVER), [])

    def test_the_loss_of_the_primary_leaves_no_standby_behind(self):
        self.assertEqual(self.play(self.DISCONNECTED, self.CONNECTED, self.LOST, self.FAILED_OVER),
                         [])

    def test_a_resync_without_a_primary_counts(self):
        self.assertEqual(self.play(self.DISCONNECTED, self.DEMOTED, self.SWITCHED), [])


if __name__ == "__main__":
    harness.need("crm_simulate")
    harness.main()
