#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Disturbs groups on three real nodes in many ways, and checks the cause that the history gives for each: test_why.py BUILD
[TEST...]. Unrelated changes happen all the time. The class Short is for `make check-all`."""

import datetime
import json
import subprocess

from harness import until
from nodes import LAB, Nodes, lab, main, primitive

DUMMY = "ocf:pacemaker:Dummy"
FREE = {"resource-stickiness": 0}  # such a resource goes wherever the scores are highest
OFTEN = ('interval="1s"',)
# Changes an attribute and the configuration until its input ends.
NOISE = """exec 3<&0; (cat <&3 >/dev/null; kill $$) &
i=0; while :; do i=$((i + 1)); attrd_updater -n noise -U $i; crm_attribute -t rsc_defaults -n noise -v $i; sleep 0.7; done"""


def location(name, resource, node, score):
    return f'<rsc_location id="{name}" rsc="{resource}" node="{node}" score="{score}"/>'


def banning_rule(name, resource, *expressions):
    return (f'<rsc_location id="{name}" rsc="{resource}"><rule id="{name}-rule" score="-INFINITY">' +
            "".join(expressions) + "</rule></rsc_location>")


class Causes(Nodes):
    """node1 configures and answers, unless a test names another node."""

    has_newest_schema = True
    may_throttle = False  # the noise would cancel restarts that the tests wait for

    def setUp(self):
        super().setUp()
        self.known = {}  # group → id of its last incident that a test has checked
        self.addCleanup(self.clear_cluster)
        noise = subprocess.Popen([*LAB, "node1", "sh", "-c", NOISE], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(noise.communicate)

    def clear_cluster(self):
        self.make_whole()
        self.inside("node1", "sh", "-c", """
            crm_attribute -n stop-all-resources -v true; crm_resource --cleanup; crm_resource --wait
            cibadmin --replace --scope constraints --xml-text '<constraints/>'
            cibadmin --delete-all --force --xpath '//resources/*[@id!="fencing"]'
            crm_attribute -n stop-all-resources --delete""", check=False)

    def place(self, name, node, xml=None, **options):
        """Creates a resource that prefers a node, and waits until it runs there."""
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f"<configuration><resources>{xml or primitive(name, DUMMY, **options)}</resources>"
                    f"<constraints>{location(name + '-home', name, node, 100)}</constraints></configuration>")
        self.wait(["node1"], "state=online", "group", name)
        self.known[name] = max((each["id"] for each in self.history(name)), default=0)

    def tool(self, line):
        self.inside("node1", "sh", "-ec", line)

    def crash(self, name, node):
        self.inside(node, "rm", f"/run/Dummy-{name}.state")

    def history(self, name, node="node1"):
        return json.loads(self.clusport(node, "history", name, "--format", "json"))["incidents"]

    def expect(self, name, cause, pattern, node="node1"):
        """Waits for the group's next incident and for Pacemaker, checks the incident, and returns it."""
        incident = until(lambda: [each for each in self.history(name, node) if each["id"] > self.known[name]],
                         f"an incident of {name}")[0]
        self.inside(node, "crm_resource", "--wait")
        self.known[name] = incident["id"]
        self.assertEqual(incident["cause"], cause, incident)
        self.assertRegex(incident["summary"], pattern)
        if cause != "dependency":
            is_asked_for = cause in ("request", "standby", "configuration", "rebalance") or (cause == "time" and "expired" not in pattern)
            self.assertEqual(incident["planned"], is_asked_for or "now preferred" in pattern)
        return incident

    def ended(self, name, node="node1"):
        """Returns the incident that was checked last, when it has ended."""
        return until(lambda: [each for each in self.history(name, node) if each["id"] == self.known[name] and each["ended"]],
                     f"the end of the incident of {name}")[0]


class Short(Causes):
    def test_a_night_of_moves(self):
        self.tool("for n in 1 2 3; do attrd_updater -N node$n -n pingd -U 100; done")
        self.place("web", "node2", meta=FREE)
        self.configure("constraints", banning_rule(
            "needs-gateway", "web", '<expression id="no-gateway" attribute="pingd" operation="lt" value="1"/>'))
        self.tool("attrd_updater -N node2 -n pingd -U 0")
        self.expect("web", "attribute", "pingd of node2 .* from 100 to 0")
        self.tool("attrd_updater -N node2 -n pingd -U 100")
        self.expect("web", "attribute", "pingd of node2 .* 0 to 100, so node2 is now preferred")
        self.tool("crm_resource -r web --ban -N node2")
        self.expect("web", "configuration", "banned from node2 .*crm_resource.*cli-ban-web-on-node2")
        self.tool("crm_resource -r web --clear")
        self.expect("web", "configuration", "cli-ban-web-on-node2 was removed")

        self.place("db", "node2", monitors=OFTEN, meta={**FREE, "migration-threshold": 1, "failure-timeout": "1h"})
        self.configure("constraints", '<rsc_colocation id="together" rsc="web" with-rsc="db" score="INFINITY"/>')
        self.crash("db", "node2")
        self.expect("db", "resource-failed", "limit of 1 failure on node2")
        self.expect("web", "dependency", "db .*together")
        self.assertIn("db", self.clusport("node1", "why", "web"))

    def test_output_is_for_administrators(self):
        """Each fault is explained on every node, also where it did not happen."""
        bind = "python3 -Sc 'from socket import create_server as s; s((\"\", 81)), s((\"\", 81))'"
        faults = {
            "port": (f"{bind}; echo Tr0ub4dor; exit 3", "false", "3 (address already in use)"),
            "missing": ("/opt/Tr0ub4dor", "false", "127 (a program was not found)"),
            "check": ("sleep 1000", "! rm /run/check || { echo Tr0ub4dor; exit 22; }", "22"),
            "crash": ("until rm /run/crash; do sleep 1; done; echo Tr0ub4dor; exit 5", "", "5")}

        def start(name, line, check):
            self.own_group(f"{name}s", name, "Generic Application", f"CommandLine={line}",
                           f"CheckCommand={check}", "IsAlivePollInterval=2000")
            self.clusport("node1", "group", "online", f"{name}s")

        def await_line(node, *command):
            until(lambda: "Tr0ub4dor" in self.clusport(node, *command), f"{command} on {node}")

        for name, (line, check, _) in faults.items():
            start(name, line, check)
        for name in "check", "crash":
            self.wait(["node1"], "state=online", "group", f"{name}s")
            self.settle()
            self.inside(self.owner("node1", f"{name}s"), "touch", f"/run/{name}")
            await_line("node1", "why", name)
        for node in self.nodes:
            for name, (_, _, code) in faults.items():
                await_line(node, "why", name)
                await_line(node, "status", name)
                await_line(node, "resource", "show", name)
                self.assertIn(f"exit code {code}", json.dumps(self.history(name, node)))
            for command in ("status",), ("history",), ("watch", "--since", "0", "--timeout", "0"):
                self.assertNotIn("Tr0ub4dor",
                                 self.clusport(node, *command, "--format", "json", codes=(0, 124)))

        self.clusport("node1", "cluster", "set", "PublishOutput=true")
        self.addCleanup(self.clusport, "node1", "cluster", "unset", "PublishOutput")
        start("told", "echo no password=x1y2z3; exit 1", "false")
        until(lambda: "exit code 1: no password=***" in json.dumps(self.history("told", "node2")),
              "the published line")

    def test_a_lost_node_beside_a_ban(self):
        self.place("lost", "node3", meta={"resource-stickiness": 1000})
        self.place("banned", "node2")
        lab("kill", "node3", check=True)
        self.tool("crm_resource -r banned --ban -N node2")
        self.expect("lost", "node-lost", "node3 was lost")
        self.expect("banned", "configuration", "banned from node2")
        incident = self.ended("lost")
        self.assertLessEqual({"notice", "fence", "start"}, {step["kind"] for step in incident["steps"]})
        self.assertIn("no longer part of the cluster", json.dumps(self.first("node1", "node/node3", "node.fenced")))
        command = json.loads(self.clusport("node1", "why", "lost", "--logs", "--format", "json"))["evidence"]["files_command"]
        self.assertIn("targeting node3", lab("node1", "sh", "-c", command, capture_output=True).stdout)
        self.assertIn(f"why {incident['id']} --logs", self.clusport("node1", "why", "lost"))
        quoted = lab("node1", "clusport", "why", "lost", "--logs", capture_output=True).stdout
        self.assertRegex(quoted, r"/var/log/pacemaker/pacemaker.log:\d+\n.*targeting node3")
        self.assertIn("node3 has not reported yet", self.clusport("node1", "why", "node3"))
        self.make_whole()
        until(lambda: "node3 was still running (recorded by node3)" in self.clusport("node2", "why", "node3"), "the account of node3")
        for node in self.nodes:
            until(lambda node=node: self.history("lost", node) == self.history("lost"), f"the same history on {node}")


class Long(Causes):
    def test_requests(self):
        self.own_group("shop", "till", DUMMY)
        self.clusport("node1", "group", "online", "shop", "--wait")
        self.known["shop"] = max((each["id"] for each in self.history("shop")), default=0)
        self.clusport("node1", "group", "move", "shop", "--node", self.others(self.owner("node1", "shop"))[0])
        self.expect("shop", "request", "moved")
        self.clusport("node1", "resource", "restart", "till")
        self.expect("shop", "request", "restarted")
        owner = self.owner("node1", "shop")
        self.clusport("node1", "node", "pause", owner, "--drain")
        self.addCleanup(self.clusport, "node1", "node", "resume", owner)
        self.expect("shop", "standby", owner)
        self.clusport("node1", "group", "offline", "shop")
        self.expect("shop", "request", "offline")

    def test_configuration(self):
        self.place("app", "node2", state="/run/old-secret")
        self.place("other", "node3")
        self.tool("crm_resource -r app -p state -v /run/new-secret")
        self.assertNotIn("secret", json.dumps(self.expect("app", "configuration", "parameter state of app")))
        self.tool("""cibadmin -Q -o constraints |
                     sed '/app-home/s/node2/node1/; /other-home/s/"100"/"200"/' | cibadmin -R -o constraints -p""")
        self.expect("app", "configuration", "constraint app-home was changed")
        self.tool("crm_resource -r app --meta -p target-role -v Stopped")
        self.expect("app", "configuration", "app was stopped.*target-role=Stopped")
        self.tool("crm_attribute -n stop-all-resources -v true")
        self.expect("other", "configuration", "option stop-all-resources")

    def test_time(self):
        self.place("leader", "node2", monitors=OFTEN, meta={**FREE, "migration-threshold": 1, "failure-timeout": "8s"})
        self.place("follower", "node2", meta=FREE)
        self.configure("constraints", '<rsc_colocation id="along" rsc="follower" with-rsc="leader" score="INFINITY"/>')
        self.crash("leader", "node2")
        self.expect("leader", "resource-failed", "leader")
        self.expect("follower", "dependency", "leader")
        self.expect("leader", "time", "failure of leader on node2 expired")
        self.expect("follower", "dependency", "leader .*expired")

        self.place("timed", "node3", meta=FREE)
        self.tool("crm_resource -r timed --ban -N node3 --lifetime PT6S")
        self.expect("timed", "configuration", "cli-ban-timed-on-node3")
        self.expect("timed", "time", "lifetime of constraint cli-ban-timed-on-node3")
        soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=6)
        self.configure("constraints", banning_rule(
            "closing", "timed", f'<date_expression id="late" operation="gt" start="{soon:%Y-%m-%d %H:%M:%SZ}"/>'))
        self.expect("timed", "time", "constraint closing")

    def test_promotion_and_health(self):
        self.place("sql", "node2", '<clone id="sql"><meta_attributes id="sql-meta">'
                   '<nvpair id="sql-promotable" name="promotable" value="true"/></meta_attributes>' +
                   primitive("engine", "ocf:pacemaker:Stateful", monitors=()) + "</clone>")
        self.settle()
        primary = self.owner("node1", "sql")
        self.place("address", primary)
        self.configure("constraints", '<rsc_colocation id="with-primary" rsc="address" with-rsc="sql" with-rsc-role="Master" '
                       'score="INFINITY"/>')
        self.known["sql"] = max((each["id"] for each in self.history("sql")), default=0)
        # A score that rises would count as the effect of its node's return from an earlier test.
        self.tool(f"attrd_updater -N {primary} -n master-engine -U -1000")
        self.expect("sql", "attribute", f"master-engine of {primary} .* to -1000")
        self.expect("address", "dependency", "sql .*with-primary")

        self.place("frail", "node3")
        self.set_option("node1", "node-health-strategy", "migrate-on-red")
        self.addCleanup(self.tool, "attrd_updater -N node3 -n '#health-disk' -D")
        self.tool("attrd_updater -N node3 -n '#health-disk' -U red")
        self.expect("frail", "attribute", "#health-disk of node3 .* to red")

    def test_order_and_cleanup(self):
        self.place("base", "node2", monitors=OFTEN)
        self.place("top", "node3")
        self.configure("constraints", '<rsc_order id="base-first" first="base" then="top"/>')
        self.crash("base", "node2")
        self.expect("base", "resource-failed", "base")
        self.expect("top", "dependency", "base .*base-first")
        self.tool("crm_resource -r base --cleanup; crm_resource -r top --ban -N node3")
        self.expect("top", "configuration", "banned from node3")

    def test_a_cleanup_finds_a_dead_resource(self):
        self.place("quiet", "node2", monitors=('interval="1h"',))
        self.place("needy", "node3")
        self.configure("constraints", '<rsc_order id="quiet-first" first="quiet" then="needy"/>')
        self.crash("quiet", "node2")
        self.tool("crm_resource -r quiet --refresh & crm_resource -r needy --meta -p priority -v 3; wait")
        self.expect("quiet", "resource-failed", "found stopped on node2")
        self.expect("needy", "dependency", "quiet .*quiet-first.*found stopped")

    def test_a_death_in_maintenance_mode(self):
        self.place("kept", "node2", monitors=('interval="1h"',))
        self.place("after", "node3")
        self.configure("constraints", '<rsc_order id="kept-first" first="kept" then="after"/>')
        self.addCleanup(self.tool, "crm_attribute -n maintenance-mode --delete")
        self.tool("crm_attribute -n maintenance-mode -v true; crm_resource --wait")
        self.crash("kept", "node2")
        self.tool("crm_resource -r kept --refresh")
        self.expect("kept", "resource-failed", "found stopped on node2")
        self.tool("crm_attribute -n maintenance-mode -v false")
        self.assertFalse(self.expect("after", "dependency", "kept .*kept-first")["planned"])

    def test_on_fail_standby(self):
        self.place("fragile", "node2", monitors=('interval="1s" on-fail="standby"',))
        self.place("neighbour", "node2")
        self.crash("fragile", "node2")
        self.expect("fragile", "resource-failed", "on-fail=standby")
        self.expect("neighbour", "resource-failed", "fragile.*on-fail=standby")

    def test_fencing_of_live_nodes(self):
        self.place("culprit", "node2", monitors=('interval="1s" on-fail="fence"',), meta={"resource-stickiness": 1000})
        self.place("victim", "node2", meta={"resource-stickiness": 1000})
        self.place("target", "node3", meta={"resource-stickiness": 1000})
        self.crash("culprit", "node2")
        self.expect("culprit", "resource-failed", "decided to fence node2")
        self.expect("victim", "fenced", "decided to fence node2 because monitor of culprit failed")
        self.assertIn("culprit failed there", json.dumps(self.first("node1", "node/node2", "node.fenced")))
        self.make_whole()
        self.tool("stonith_admin --fence node3")
        self.expect("target", "fenced", "stonith_admin asked to fence node3")
        self.make_whole()
        self.assertIn("stonith_admin", self.clusport("node3", "why", "node3"))

    def test_failed_stop(self):
        self.place("stuck", "node2", primitive("stuck", DUMMY, op_sleep=2).replace(
            "</operations>", '<op id="stuck-stop" name="stop" interval="0" timeout="1s"/></operations>'))
        self.place("bystander", "node2", meta={"resource-stickiness": 1000})
        self.tool("crm_resource -r stuck --meta -p target-role -v Stopped")
        self.expect("stuck", "configuration", "target-role")
        self.expect("bystander", "fenced", "decided to fence node2 because stop of stuck failed")

    def test_quorum(self):
        self.place("alone", "node1")
        self.stop_daemon("node3", "pacemakerd")
        lab("kill", "node3", check=True)
        self.stop_daemon("node2", "pacemakerd")
        lab("kill", "node2", check=True)
        until(lambda: "NOT running" in lab("node1", "crm_resource", "-r", "alone", "--locate", stdout=subprocess.PIPE,
                                           stderr=subprocess.STDOUT).stdout, "the stop of alone")
        self.make_whole()
        # The other two were off, so only node1 has seen the stop. If one of them leads first, it knows of the shutdowns.
        incident = until(lambda: self.history("alone"), "an incident of alone")[0]
        if incident["cause"] == "standby":
            self.assertTrue(self.expect("alone", "standby", "the majority of the nodes was shut down")["has_gap"], incident)
        else:
            self.expect("alone", "quorum-lost", "quorum")

    def test_the_leader_is_cut_off_during_an_incident(self):
        leader = self.status("node1")["journals"]["leader"]
        survivor = self.others(leader)[0]
        # The loss of another node would supersede its incident only within seconds of the stop.
        self.place("homeless", leader, meta={"resource-stickiness": 1000})
        self.place("beside", leader, meta={"resource-stickiness": 1000})
        self.configure("constraints", banning_rule(
            "nowhere", "homeless", '<expression id="anywhere" attribute="#uname" operation="defined"/>'))
        began = self.expect("homeless", "configuration", "constraint nowhere was added")
        lab("cut", leader, check=True)
        self.expect("beside", "node-lost", f"{leader} was lost", survivor)
        self.inside(survivor, "cibadmin", "--delete", "--xml-text", '<rsc_location id="nowhere"/>')
        ended = self.ended("homeless", survivor)
        self.assertEqual((ended["began"], ended["summary"]), (began["began"], began["summary"]))
        self.wait([survivor], "state=online", "group", "homeless")
        self.make_whole()

        def past(node):
            """If the noise has gone on in the minority, its configuration wins, and bans the group again."""
            return [each for each in self.history("homeless", node) if each["ended"]]
        until(lambda: past(leader) == past(survivor), f"the same history on {leader}")
        self.assertEqual(past(leader)[0], ended)
        self.assertEqual((ended["outcome"], past(leader)[1]["supersedes"]), ("superseded", ended["id"]))


if __name__ == "__main__":
    main()
