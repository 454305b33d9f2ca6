#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Which alerts clusport-notify begins and resolves at the pager."""

from unittest import mock

from harness import main
from scripted_cluster import Cluster
from surroundings import QUIET, condition

from clusport_notify.sender import Sender
from clusport_notify.survey import Check
from clusport_notify.wording import Context


class Pages(Cluster):
    PAGE, END = "+critical group:web", "-critical group:web"

    def test_a_standing_warning_outlasts_the_pages(self):
        def warn():
            self.set("web", "whole", at_risk=True)
            self.problem("group:web", "web is banned", "web", effect="at-risk", urgent=False)
        warn()
        self.assert_alerts("+warning group:web", within=QUIET + 9)
        for _ in range(2):
            incident = self.begin("web")
            self.assert_alerts(self.PAGE)
            self.end(incident)
            self.wait(1)  # the forecast lags behind
            warn()
            self.assert_alerts(self.END)

    def test_a_lost_node_remains_as_a_warning(self):
        outage, incidents = self.lose("node2", "web", "db")
        self.assert_alerts("+critical node:node2")
        self.end(incidents[0])
        self.assert_alerts()
        self.end(incidents[1])
        self.assert_alerts("-critical node:node2", "+warning node:node2")
        self.end(outage)
        self.assert_alerts("-warning node:node2", within=20)

    def test_a_failed_fencing_belongs_to_the_incident_of_its_node(self):
        page = "critical node:node2"
        for groups, alert in ([], page), (["db", "mail"], f"{page} fencing"):
            self.setUp()
            self.lose("node2", *groups)
            self.assert_alerts(f"+{page}" if groups else "+warning node:node2")
            self.problems["node:node2"].update(fencing="failed", severity="critical", advice="cure")
            self.assert_alerts(f"+{alert}")
            self.assertEqual(self.pager.alerts[alert]["labels"]["problem"], "node:node2")
            self.assertEqual(self.pager.alerts[page]["annotations"]["description"], "cure")
            self.begin("web")
            self.problems["node:node2"]["severity"] = "critical"
            self.assert_alerts(self.PAGE)
            self.lose("node3", "shop")
            self.problems["node:node2"]["severity"] = "critical"
            self.assert_alerts("+critical node:node3")
            del self.problems["node:node2"]["fencing"]
            self.assert_alerts(f"-{alert}")

    def test_a_page_does_not_wait_for_the_message(self):
        web, _ = self.begin("web"), self.begin("db")
        self.assert_alerts(self.PAGE, "+critical group:db")
        self.end(web)
        self.assert_alerts(self.END)
        for more in [], ["+warning flapping:web"]:
            web = self.begin("web")
            self.assert_alerts(self.PAGE)
            self.end(web)
            self.assert_alerts(self.END, *more)

    def test_an_outage_keeps_its_page_until_another_needs_that(self):
        db, _ = self.begin("db"), self.begin("web")
        self.problem("group:db", "its disk failed", "db", "web")
        self.assert_alerts("+critical group:db")
        self.end(db)
        self.problem("group:web", "app did not start", "web")
        self.assert_alerts()
        self.begin("db")
        self.assert_alerts(self.PAGE)

    def flap(self, length_s):
        for more in [], [], ["+warning flapping:web"]:
            incident = self.begin("web")
            self.assert_alerts(self.PAGE, *more, within=length_s)
            self.end(incident)
            self.assert_alerts(self.END)
        for _ in range(5):
            incident = self.begin("web")
            self.assert_alerts()
            self.end(incident)
            self.assert_alerts()

    def test_flapping_replaces_the_fourth_page(self):
        self.flap(9)
        self.assert_alerts("-warning flapping:web", within=QUIET)
        self.begin("web")
        self.assert_alerts(self.PAGE)

    def test_a_fencing_during_a_standby_is_no_flapping(self):
        self.flap(9)
        standby = self.begin("web", planned=True, cause="standby")
        self.problem("node:node2", "node2 is paused", "web", urgent=False)
        self.assert_alerts()
        self.end(standby)
        incident = self.begin("web", supersedes=standby["id"])
        self.lose("node2", cause="fenced")
        self.assert_alerts(self.PAGE, "+warning node:node2")
        self.end(incident)
        self.assert_alerts(self.END, within=30)
        self.begin("web")
        self.assert_alerts()

    def test_an_outage_that_lasts_pages_despite_flapping(self):
        for length_s in 9, 200:
            self.setUp()
            self.flap(length_s)
            self.begin("web")
            self.assert_alerts(self.PAGE, within=32)


class ColdStarts(Cluster):
    def boot_after_shutdown(self):
        incident = self.begin("web", planned=True, cause="standby")
        self.assert_silent(9)
        self.now += 2 * QUIET
        self.context = {"is_starting": True, "started_at": self.now}
        return incident

    def test_the_time_without_power_does_not_count(self):
        incident = self.boot_after_shutdown()
        self.assert_silent(QUIET - 9)
        self.end(incident)
        self.assert_silent()
        self.assert_alerts()

    def test_a_group_that_does_not_come_up_pages(self):
        self.boot_after_shutdown()
        self.assert_alerts("+critical group:web", within=QUIET + 9)

    def test_a_failed_start_pages_at_once(self):
        incident = self.boot_after_shutdown()
        self.assert_alerts()
        self.end(incident)
        self.begin("web", supersedes=incident["id"])
        self.assert_alerts("+critical group:web")

    def test_a_node_that_takes_over_long_after_its_boot_delays_nothing(self):
        self.boot_after_shutdown()
        status = {"nodes": list(self.nodes.values()), "groups": list(self.groups.values()),
                  "problems": list(self.problems.values()), "resources": []}
        with mock.patch("clusport_notify.sender.Library"):
            sender = Sender("clusport", "webhook", mock.Mock())
        sender.told, sender.read_history = self.told, lambda: self.history
        for after_s, expected in (9, []), (90, ["critical"]):
            check = Check(self.now + after_s, status, **self.context)
            _, messages = sender.consider(check, Context("prod", QUIET, False, []))
            self.assertEqual([each.severity for each in messages], expected)


class Symptoms(Cluster):
    def test_a_new_condition_is_news_under_any_problem(self):
        for begin in (lambda: self.problem("node:node2", "it is ill", urgent=False),
                      lambda: self.problem("node:node2", "it is ill"),
                      lambda: self.lose("node2"), lambda: self.lose("node2", "web")):
            self.setUp()
            begin()
            problem = self.problems["node:node2"]
            for _ in range(2):
                problem["conditions"] = [condition("cpu")]
                self.wait(2 * QUIET)
                self.assertIn("cpu is bad", self.texts[0])
                self.pager.take()
                problem["conditions"].append(condition("disk"))
                self.assert_silent(QUIET - 9)
                self.assertRegex(*self.wait(20), "now also: disk is bad$")
                self.assert_alerts("+warning node:node2 condition disk")
                problem["conditions"][1]["text"] = "other words"
                self.assert_silent()

    def test_a_condition_that_comes_and_goes_is_no_flood(self):
        self.problem("node:node2", "it is ill")
        for conditions in [[], [condition("disk", urgent=True)]] * 10:
            self.problems["node:node2"]["conditions"] = conditions
            self.wait(10)
        self.assertEqual(len(self.texts), 1 + 3)

    def test_muted_conditions(self):
        self.context = {"reports_risks": False}
        self.problem("node:node2", "it is ill")
        self.wait(9)
        self.problems["node:node2"]["conditions"] = [condition("risk", risk_only=True),
                                                     condition("hint", "info")]
        self.assert_silent()

    def test_old_data_pages_after_the_failover(self):
        _, incidents = self.lose("node2", "db")
        self.assert_alerts("+critical node:node2")
        self.end(*incidents)
        self.problem("group:db", "db has old data", severity="critical",
                     conditions=[condition("data", "critical", urgent=True)])
        self.assert_alerts("-critical node:node2", "+warning node:node2", "+critical fault:db")
        self.assertRegex(self.texts[-1], "^Cluster prod: db has old data")
        standing, incident = self.problems["group:db"].copy(), self.begin("db")
        self.problems["group:db"]["conditions"] = standing["conditions"]
        self.assert_alerts("+critical group:db")
        self.end(incident)
        self.problems["group:db"] = standing
        self.assert_alerts("-critical group:db")
        self.assertNotIn("resolved", "".join(self.texts))

    def test_the_state_of_a_waiting_resource_is_no_why(self):
        self.begin("web")
        self.problems["group:web"]["kind"] = "failure"
        self.problems["group:web"]["affects"].append(
            {"type": "resource", "name": "address", "effect": "note", "text": "it is pending"})
        self.wait(9)
        self.assertNotIn("Why", self.texts[0])

    def test_a_second_failure_is_named(self):
        for effect in "down", "degraded":
            self.setUp()
            incident = self.begin("db", summary="exporter failed", failed=["exporter"],
                                  downtime_ms=0)
            self.set("db", effect)
            self.problem("group:db", "exporter failed", "db", effect=effect, incidents=[1])
            self.wait(60)
            self.assertNotIn("has failed", self.texts[0])
            incident.update(count=2, failed=["exporter", "database"])
            self.assertRegex(*self.wait(9), "exporter failed; now also: database has failed$")


if __name__ == "__main__":
    main()
