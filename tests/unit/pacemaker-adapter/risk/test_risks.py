#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Forecasts for made-up CIBs, with the real scheduler: test_risks.py BUILD. ../scenarios/README.md has the notation.

tests/cluster/test_check.py compares forecasts with what real nodes do. These are the cases that it has no nodes for."""

import os
import shutil
import tempfile
from unittest import mock

import harness
from files import write_script
from forecasts import (APP, BUNDLE, CIBADMIN, CRM, DATABASE, FAR, FENCED, ForecastTest, GUEST, NO_PARAMETERS, ONLY_2, PCS,
                       PROMOTED, REPLICAS, STATEFUL, TWO, assess, device, forecast, levels, reasons)


class Risks(ForecastTest):
    def test_only_a_plain_recovery_needs_no_second_run(self):
        def count_runs(sketch):
            with tempfile.TemporaryDirectory() as folder:
                write_script(f"{folder}/crm_simulate", f'echo >>{folder}/runs; exec {shutil.which("crm_simulate")} "$@"')
                with mock.patch.dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}"):
                    self.assertEqual(forecast(sketch)["app"]["would_run_on"], "node2")
                return os.path.getsize(f"{folder}/runs")
        tied = APP + ONLY_2 + "resources(ip) ip@1(runs) constraints(location(home app node1 score=100) rsc_colocation(c rsc=ip with-rsc=app score=%s)) "
        self.assertEqual(count_runs(tied % "INFINITY"), 3)
        self.assertEqual(count_runs(tied % "100"), 4)
        self.assertEqual(count_runs(tied % "INFINITY" + "options(placement-strategy=utilization)"), 4)

    def test_long_chain_names_its_first_links_and_its_root(self):
        names = [f"r{i}" for i in range(40)]
        orders = " ".join(f"rsc_order(o{b} first={a} then={b})" for a, b in zip(names, names[1:]))
        bans = " ".join(f"location(no{name} {name} node3)" for name in names)
        found = reasons(forecast(f"resources({' '.join(names)}) constraints({orders} {bans}) "
                                 "r0@1,2(probe=5)")["r39"])
        self.assertEqual(found[0], "r39 must start after r38, which would not run")
        self.assertEqual(found[10], "further resources that it needs would not run either")
        self.assertEqual([each.split(" failed")[0] for each in found[11:13]],
                         ["node1 | r0", "node2 | r0"])
        self.assertEqual(found[33:], ["node3 | further resources that it needs are kept off the "
                                      "node too"])

    def test_overlooked_failure_of_a_standby(self):
        warnings = assess(PROMOTED + f"app@2(start=0,ago=60 monitor=0,ago=59 monitor=7,ago=400,call-id=11 {STATEFUL})")["warnings"]
        self.assertEqual([each["node"] for each in warnings if each["kind"] == "failures"], ["node2"])

    def test_deleted_anchor(self):
        def warnings(sketch):
            return [each for each in assess(sketch)["warnings"] if each["kind"] == "group-deleted"]
        members = "member(web disk) member(web site)"
        warning, = warnings(f"resources({members}) web@1(runs stop=0 agent=ocf:clusport:group)")
        self.assertTrue(warning["text"].endswith("on one node: disk, site"), warning)
        self.assertIn("'clusport group create web'", warning["remedy"])
        for sound in (f"resources(anchor(web) {members}) constraints(ties(web disk site))",
                      f"resources(anchor(renamed) {members}) constraints(ties(renamed disk site))",
                      f"resources(group(native {members}))"):
            self.assertEqual(warnings(sound), [])

    def test_deleted_colocation(self):
        def warnings(constraints, node=1):
            sketch = ("resources(anchor(web) member(web disk) member(web site)) "
                      f"constraints(ties(web disk) {constraints}) disk@1(runs) site@{node}(runs) "
                      "web@1(runs agent=ocf:clusport:group)")
            return [each for each in assess(sketch)["warnings"] if each["kind"] == "untied"]
        untied, = warnings("")
        self.assertIn("nothing keeps it on the node of its group web", untied["text"])
        self.assertIn('rsc="site" with-rsc="web" score="INFINITY"', untied["remedy"])
        split, = warnings("", node=2)
        self.assertIn("site runs on node2, and its group web on node1", split["text"])
        for sound in ("ties(web site)", "rsc_colocation(own rsc=site with-rsc=disk score=INFINITY)",
                      "rsc_colocation(own score=INFINITY resource_set(s resource_ref(disk) "
                      "resource_ref(site)))"):
            self.assertEqual(warnings(sound), [])

    def test_barred_nodes_are_notes(self):
        record = "id=app_last_failure_0"
        missing, cleanup = f"app@2(probe=5,{record}) ", " | clusport resource cleanup app"
        barred = "node2 | app failed, and is barred from this node: "
        stopped = f"app@2(start=1,{record} stop=0%s) transient(2 fail-count-app#start_0=INFINITY) "
        crashes = "resources(primitive(app migration-threshold=3)) app@1(runs) transient(2 fail-count-app#monitor_10000=%d) app@2(probe=7) "
        for sketch, *expected in [
            (APP + missing, barred + "monitor on node2 failed: not installed (exit code 5)" + cleanup),
            (APP + stopped % "", barred + "start on node2 failed: error (exit code 1)" + cleanup),
            (crashes % 3, "node2 | app failed 3 times, and is barred from this node" + cleanup),
            (crashes % 2,),
            (APP + missing + "constraints(location(no2 app node2))",),
            (APP + missing + "resources(db) db@1(runs) constraints(location(no2 db node2) "
             "rsc_colocation(c rsc=app with-rsc=db score=INFINITY))",),
            ("resources(primitive(app target-role=Stopped)) " + missing,),
            ("resources(clone(all app)) app@1,3(runs) " + missing,
             barred + "monitor on node2 failed: not installed (exit code 5) | crm_resource --cleanup --resource app --node node2"),
            (PROMOTED + stopped % f" {STATEFUL}", barred + "start on node2 failed: error (exit code 1)"),
        ]:
            with self.subTest(sketch):
                self.assertEqual(reasons({"reasons": assess(sketch).get("notes", [])}), expected)

    def test_a_barred_node_calls_no_crash_simulated(self):
        """Immediate recovery leaves the same record as crm_resource --fail."""
        notes = assess("resources(primitive(app migration-threshold=3)) app@1(runs) transient(2 fail-count-app#asyncmon_0=3) "
                       "app@2(asyncmon=1,id=app_last_failure_0 stop=0) "
                       """set("lrm_rsc_op[@operation='asyncmon']" exit-reason="Simulated failure")""")["notes"]
        self.assertEqual([each["text"] for each in notes], ["app failed 3 times, and is barred from this node"])

    def test_each_obstacle_of_a_node_is_named(self):
        self.check([
            (APP + ONLY_2, "node2"),
            (APP + ONLY_2 + "constraints(location(a app node2) location(b app node2)) permanent(2 standby=on) node(3 off)", None,
             "node2 | the node is paused (standby) | clusport node resume node2",
             "node2 | app was banned by the constraint a",
             "node2 | app was banned by the constraint b",
             "node3 | the node is down", "node3 | app was banned by the constraint no3"),
            (APP + ONLY_2 + "constraints(ruled(old app $past))", "node2"),
            (APP + "constraints(ruled(night app $future))", None,
             *(f"node{n} | app is banned by the rule of night (until 2101-01-01)" for n in (2, 3))),
            (APP + "constraints(rsc_location(gw rsc=app rule(r score=-INFINITY expression(e attribute=ping operation=lt value=1)))) "
             "transient(1 ping=1) transient(2,3 ping=0)", None,
             *(f"node{n} | app is banned by the rule of gw (ping is 0)" for n in (2, 3))),
            (APP + ONLY_2 + "transient(2 standby=on)", None,
             "node2 | the node is paused (standby) | crm_attribute --node node2 --name standby --lifetime reboot --delete",
             "node3 | app was banned by the constraint no3"),
            (APP + "constraints(rsc_ticket(t rsc=app ticket=site))", None,
             "app: needs the ticket 'site', which is not granted to this cluster"),
            (APP + ONLY_2 + "options(shutdown-lock=true) $fencing", "node2"),
        ])

    def test_a_limit_to_certain_nodes_has_no_remedy(self):
        only_1 = APP + TWO + "constraints(location(home app node1 score=100 %s)) "
        self.check([
            (only_1 % "" + "options(symmetric-cluster=false)", None,
             "node2 | no constraint allows app there (symmetric-cluster=false)"),
            (only_1 % "resource-discovery=exclusive", None,
             "node2 | app is limited to other nodes by the exclusive constraint home")])

    def test_a_node_in_maintenance_keeps_its_groups(self):
        group = forecast(APP + "permanent(1 maintenance=true) $fencing")["app"]
        self.assertEqual((group["would_run_on"], group["reasons"][0]["kind"]), (None, "maintenance"))

    def test_no_remedy_fences_or_needs_an_absent_node(self):
        """Each CIB has its remedy while node2 is up."""
        for sketch, command in (
                ("resources(app) app@2(runs) permanent(2 maintenance=true)", "--name maintenance"),
                ("resources(primitive(app is-managed=false)) app@2(runs)", "is-managed"),
                (APP + "options(maintenance-mode=true)", "maintenance off"),
                (APP + ONLY_2 + "constraints(location(clusapi-paused-2 app node2))", "node resume"),
                (APP + ONLY_2 + "app@2(probe=5)", "cleanup")):
            with self.subTest(sketch):
                self.assertIn(command, str(reasons(forecast(sketch + " $fencing")["app"])))
                self.assertNotIn(command, str(reasons(forecast(sketch + " $fencing node(2 off)")["app"])))

    def test_maintenance_hides_no_other_obstacle(self):
        held = "node2 | node2 is in maintenance | crm_attribute --node node2 --name maintenance --delete"
        no3, closed = "node3 | app was banned by the constraint no3", "permanent(2 maintenance=true) "
        self.check([
            (APP + ONLY_2 + "permanent(2 maintenance=true standby=on)", None,
             "node2 | the node is paused (standby) | clusport node resume node2", held, no3),
            (APP + ONLY_2 + closed + "constraints(location(a app node2))", None, held, "node2 | app was banned by the constraint a", no3),
            (APP + ONLY_2 + closed + "resources(db) db@2(runs) constraints(rsc_colocation(apart rsc=app with-rsc=db score=-INFINITY))", None,
             held, "node2 | app must not run with db (constraint apart)", no3)])
        self.check([(PROMOTED + closed + "constraints(location(no3 all node3))", None, held,
                     "node2 | the agent of app does not offer this instance for promotion (master-app); its data may be old",
                     "node3 | all was banned by the constraint no3")], name="all")

    def test_a_simulated_start_is_not_repeated(self):
        """A restart would stop the second member, and the unmanaged resource would keep the first from following."""
        self.check([('resources(group(web primitive(ip parameters(z="<1>" a=2)) app) primitive(late is-managed=false)) ip,app@1(runs) late@2(runs) '
                     "constraints(rsc_order(o first=ip then=late) location(no3 web node3)) $fencing", "node2")], name="web")

    def test_commands_fit_the_installed_editor(self):
        for editor, remedy in ((PCS, "pcs constraint delete cli-ban-app"), (CRM, "crm configure delete cli-ban-app"),
                               (CIBADMIN, """cibadmin --delete --scope constraints --xml-text '<rsc_location id="cli-ban-app"/>'""")):
            group = forecast(APP + "constraints(location(cli-ban-app app node2) location(no3 app node3))", editor=editor)["app"]
            self.assertEqual(group["reasons"][0]["remedy"], remedy)

    def test_no_command_removes_a_safeguard(self):
        self.check([(PROMOTED + 'transient(2,3 master-app=5) constraints(ruled(drbd-fence-by-handler-r0 all role=Promoted '
                     'expression(e attribute="#uname" operation=ne value=node1)))', None,
                     *(f"node{n} | all is banned by the rule of drbd-fence-by-handler-r0 (the data there is outdated: repair the "
                       "replication, and DRBD lifts the ban after the resync)" for n in (2, 3)))], name="all")
        self.check([(APP + "resources(clone(all priority=9 db)) db@2,3(runs) constraints(location(no all node1) "
                     "rsc_colocation(apart rsc=app with-rsc=all score=-INFINITY))", None,
                     *(f"node{n} | app must not run with all (constraint apart)" for n in (2, 3)))])

    def test_no_command_cleans_up_a_replica(self):
        """With its primary gone, a replica that is cleaned up is promoted with whatever data it has."""
        primary = f"db@1(probe=7 start=0 promote=0 {STATEFUL}) transient(1 master-db=10) "
        failed = "transient(2,3 fail-count-db#start_0=INFINITY) "

        def clone(more="migration-threshold=2", around="{}"):
            return f"resources(clone(all promotable=true {around.format(f'primitive(db {STATEFUL} {more})')})) "
        for sketch in (clone() + primary + failed, clone() + failed + "node(1 off)", clone(around="group(both {})") + failed + "node(1 off)",
                       clone() + primary + "transient(2,3 fail-count-db#monitor_10000=2)",
                       clone() + primary + f"db@2,3(probe=5 {STATEFUL})",
                       clone("on-fail(standby)") + primary + f"db@2,3(failed {STATEFUL})"):
            with self.subTest(sketch):
                told = "\n".join(reasons(forecast(sketch)["all"]))
                self.assertRegex(told, r"node2 \| repair db; its data may be old.* make sure that a primary really runs")
                self.assertNotRegex(told, "--cleanup|resource cleanup")

    def test_a_reason_names_the_resource_whose_last_failure_explains_it(self):
        failed = "app@2(start=1 stop=0) transient(2,3 fail-count-app#start_0=INFINITY)"
        found = forecast(APP + failed)["app"]["reasons"]
        self.assertEqual([each.get("subject") for each in found], ["app", None])

    def test_other_failures_keep_their_command(self):
        self.check([("resources(clone(all app)) app@1(runs) transient(2,3 fail-count-app#start_0=INFINITY)", None,
                     *(f"node{n} | app failed to start | crm_resource --cleanup --resource app --node node{n}" for n in (2, 3)))], name="all")
        group = forecast(APP + ONLY_2 + "constraints(location(no2 app node2)) resources(primitive(log on-fail(standby))) log@2(failed)")["app"]
        self.assertIn("node2 | the node is in standby, because log failed | crm_resource --cleanup --resource log --node node2", reasons(group))

    def test_failures_count_until_they_expire(self):
        failed = "app@1(runs) transient(2,3 fail-count-app#monitor_10000=2 last-failure-app#monitor_10000=1700000000) "
        self.check([(failed + "resources(primitive(app migration-threshold=2))", None,
                     *(f"node{n} | app failed twice | clusport resource cleanup app" for n in (2, 3))),
                    (failed + "resources(primitive(app migration-threshold=2 failure-timeout=60))" + " " + ONLY_2, "node2")])

    def test_quorum(self):
        two = APP + "node(3 off) "
        self.check([(two, None, "quorum needs 2 votes, but only 1 would be left", "node3 | the node is down"),
                    (two + "options(no-quorum-policy=freeze)", None, "quorum needs 2 votes, but only 1 would be left", "node3 | the node is down"),
                    (two + "options(no-quorum-policy=ignore)", "node2")], members=(1, 2))

    def test_fence_devices(self):
        none, broken = "no fence device is configured for node1", "no working fence device is left for node1"
        self.check([
            (FENCED + device(pcmk_host_list="node2,NODE1"), "node2"),
            (FENCED + device(pcmk_host_map="node2:1;node1:2,3"), "node2"),
            (FENCED + device(pcmk_host_map="node2:node1;node10:2"), None, none),
            (FENCED + device(pcmk_host_list="node2", pcmk_host_check="none"), "node2"),
            (FENCED + device(pcmk_host_list="node2") + "$fencing", "node2"),
            (FENCED + device(pcmk_host_list="node2") + "rsc_defaults(meta_attributes(d requires=quorum))", "node2"),
            (FENCED + device(meta="target-role=Stopped is-managed=false"), None, broken, "the fence device power is disabled"),
            (FENCED + device(meta="target-role=Stopped"), None, broken, "the fence device power is disabled | clusport resource online power"),
            (FENCED + device() + "transient(2,3 fail-count-power#start_0=INFINITY)", None, broken,
             *(f"node{n} | power failed to start | clusport resource cleanup power" for n in (2, 3))),
            (FENCED + device() + levels("target=node1 devices=power,gone"), None, broken,
             "fencing level 1 of node1 needs gone, which cannot fence it"),
            (FENCED + device() + levels("target-pattern=node.* devices=gone", "target-pattern=node.* devices=power"), "node2"),
        ])
        self.assertIn("no other node is left to fence node1", reasons(forecast(FENCED + device() + "node(2,3 off)")["app"]))

    def test_the_fencer_knows_the_hosts_of_a_device_without_a_list(self):
        def judge(sketch, answer):
            found = assess(FENCED + sketch, answers={"power": answer})
            group, = found["groups"]
            return group["outcome"], [each["text"] for each in group["reasons"]], [each.get("hint", False) for each in found["warnings"]]
        refused = ["no working fence device is left for node1", "the fence device power does not report node1 as one of its hosts"]
        unknown = "it is unknown which nodes the fence device power can fence: it has not listed them"
        listed = device("plug", pcmk_host_list="node1,node2,node3")
        for sketch, answer, *expected in [
            (device(), ["vm2", "NODE1", "node2", "node3"], "moves", [], []),
            (device(), ["vm1", "node2", "node3"], "stays-down", refused, []),
            (device(pcmk_host_map="node1:vm1", pcmk_host_check="dynamic-list"), ["vm1", "node2", "node3"], "moves", [], []),
            (device(pcmk_host_check="none"), None, "moves", [], []),
            (device() + listed, [], "moves", [], []),
            (device() + listed, None, "moves", [], []),
            (device(), None, "unknown", [unknown], [True]),
            (device() + listed + levels("target=node1 devices=plug,power"), None, "unknown", [unknown], [True]),
        ]:
            with self.subTest(sketch, answer=answer):
                self.assertEqual(list(judge(sketch, answer)), expected)

    def test_fencing_that_cannot_work(self):
        broken, kdump = "no working fence device is left for node1", device("dump", agent="fence_kdump")
        sbd, timeout = "options(have-watchdog=true) ", "options(stonith-watchdog-timeout=10) "
        diskless = "SBD without a disk resets the last of two nodes too; add a quorum device or a shared disk"
        self.check([
            (FENCED + kdump, None, broken, "the fence device dump succeeds only after a kernel crash"),
            (FENCED + kdump + device() + levels("target=node1 devices=dump", "target=node1 devices=power"), "node2"),
            (FENCED + device(agent="external/ipmi", hostname="node2"), None, "no fence device is configured for node1"),
            (FENCED + device(agent="external/ipmi", hostname="node1"), "node2"),
            (FENCED + sbd, None, broken, "SBD runs, but its watchdog fences only with stonith-watchdog-timeout"),
            (FENCED + sbd + device("watchdog", agent="fence_watchdog"), None, broken,
             "the fence device watchdog needs SBD and stonith-watchdog-timeout"),
            (FENCED + sbd + timeout + device(agent="fence_watchdog", pcmk_host_list="node2"), "node2"),
            (FENCED + sbd + timeout + device(agent="fence_watchdog") + levels("target=node1 devices=power"), None, broken,
             "the fence device power is ignored, because its id is not 'watchdog'",
             "fencing level 1 of node1 needs power, which cannot fence it"),
            (FENCED + sbd + device(agent="fence_sbd"), "node2"),
            (FENCED + sbd + timeout, "node2"),
            (TWO + FENCED + sbd + timeout, None, diskless),
            (TWO + FENCED + sbd + timeout + device(), None, diskless),
            (TWO + FENCED + sbd + timeout + device(agent="fence_sbd"), "node2"),
        ])

    def test_a_fence_race_is_a_warning(self):
        for sketch, can_race in (
                (TWO + device(), True), (TWO + device(pcmk_delay_base=5), True), (device(), False), (TWO + device(pcmk_delay_max=9), False),
                (TWO + device(pcmk_delay_base="node1:5"), False), (TWO + device(agent="fence_scsi"), False),
                (TWO + device() + "options(priority-fencing-delay=9)", True),
                (TWO + device() + "options(priority-fencing-delay=9) rsc_defaults(meta_attributes(d priority=1))", False),
                (TWO + device("one", pcmk_host_list="node1", delay=5) + device("two", pcmk_host_list="node2"), False)):
            self.assertEqual(["each other" in each["text"] for each in assess(FENCED + sketch)["warnings"]], [True] * can_race, sketch)

    def test_fencing_by_the_disks_stops_the_events_of_two_nodes(self):
        scsi = ["fence_scsi"]
        for sketch, isolating, has_note in ((TWO + FENCED, scsi, True), (TWO + FENCED, [], False), (FENCED, scsi, False), (TWO + APP, scsi, False)):
            forecast = assess(sketch + device(agent="fence_scsi"), isolating=isolating)
            self.assertEqual(["no events" in each["text"] for each in forecast.get("notes", [])], [True] * has_note, sketch)
            self.assertNotIn("no events", str(forecast["warnings"]))

    def test_unfencing_is_no_fencing(self):
        self.check([(FENCED + device(meta="provides=unfencing"), "node2")])

    def test_a_node_is_unfenced_only_once(self):
        """A second unfencing would restart the clone, and that waits in a circle with the stop of ip."""
        self.outcomes([(TWO + "options(stonith-enabled=true) " + device(meta="provides=unfencing") +
                        f"resources(clone(all app) ip) app,ip@1(start=0,op-digest={NO_PARAMETERS}) transient(1 #node-unfenced=1) "
                        "constraints(rsc_colocation(c rsc=ip with-rsc=all score=INFINITY) location(home ip node1 score=100) "
                        "rsc_order(o first=all then=ip then-action=stop kind=Optional symmetrical=false))", {"all": "moves", "ip": "moves"})])

    def test_a_stuck_first_transition_counts(self):
        """The move of db waits for a stop that never comes, and app waits for db."""
        sketch = (FENCED + device(meta="provides=unfencing") + "transient(1,3 #node-unfenced=1) "
                  "resources(group(web db primitive(late is-managed=%s))) db,late@1(runs) permanent(1 standby=on) "
                  "constraints(rsc_order(o first=db then=app)) app@1()")
        self.assertEqual(forecast(sketch % "false")["app"]["outcome"], "down")
        self.assertNotIn("app", forecast(sketch % "true"))

    def test_a_history_with_only_a_pending_start(self):
        self.check([(APP + ONLY_2 + "resources(slow) slow@2(start=p)", "node2")])

    def test_the_scheduler_writes_no_copy_of_the_cib(self):
        with tempfile.TemporaryDirectory() as shadows, mock.patch.dict(os.environ, CIB_shadow_dir=shadows):
            os.utime(shadows, (0, 0))
            self.check([(APP + ONLY_2, "node2")])
            self.assertEqual(os.stat(shadows).st_mtime, 0)

    def test_remote_and_guest_nodes(self):
        self.check([(FAR, "node2"), (FAR + "$fencing", "node2"), (GUEST, "guest"), (GUEST + "$fencing", "guest")])
        stuck = forecast(GUEST + "constraints(location(v2 vm node2)) $fencing")["app"]
        self.assertEqual((stuck["node"], stuck["would_run_on"]), ("node1", None))
        self.assertIn("node2 | vm was banned by the constraint v2", reasons(stuck))

    def test_what_only_the_loss_brings_is_not_told_as_present(self) -> None:
        def find_reasons(sketch: str) -> list[tuple[str, str, str]]:
            return [(each["kind"], each["node"], each["text"]) for each in forecast(sketch)["app"]["reasons"]]
        pinned = GUEST + "constraints(location(v2 vm node2)) $fencing "
        ping = "transient(guest ping=1) constraints(ruled(gw app expression(e attribute=ping operation=not_defined))) "
        spare = (APP + "resources($far) node(far remote_node=true) far@1(runs agent=ocf:pacemaker:remote) $fencing "
                 "constraints(location(no2 app node2) location(no3 app node3) location(f2 far node2) location(f3 far node3))")
        full = (APP + TWO + "options(placement-strategy=utilization) "
                """append("primitive[@id='app']" utilization(u cpu=1)) append("nodes/node[@id='1']" utilization(n cpu=1))""")
        for sketch, expected in (
                (pinned, ("lost-too", "guest", "the node would be lost too")),
                (spare, ("lost-too", "far", "the node would be lost too")),
                (pinned + ping, ("constraint", "guest", "app would be banned by the rule of gw (ping would be unset)")),
                (APP + TWO + """top(dc-uuid=1) constraints(ruled(dc app expression(e attribute="#is_dc" operation=eq value=true)))"""
                 " app@1() app@2(runs) top(dc-uuid=2)", ("constraint", "node1", "app would be banned by the rule of dc")),
                (FAR + "constraints(rsc_order(o first=far then=app))", ("constraint", "node2", "the connection to far would fail")),
                (full, ("capacity", "node2", "too little cpu would be left for app"))):
            with self.subTest(sketch):
                found = find_reasons(sketch)
                self.assertIn(expected, found)
                self.assertNotRegex(str(found), "down|simulated")
        alone = PROMOTED.replace("promotable=true", "promotable=true clone-max=1") + "app@2,3() constraints(location(no3 all node3))"
        self.assertIn("node2 | the agent of app would not offer this instance", reasons(forecast(alone)["all"])[0])

    def test_a_remote_node_that_is_down_takes_nothing(self):
        """The scheduler assumes that the next attempt to connect succeeds."""
        spare = APP + "resources($far) node(far remote_node=true) $fencing "
        only = spare + "constraints(location(no2 app node2) location(no3 app node3)) "
        self.check([(only + "far@2(runs agent=ocf:pacemaker:remote)", "far"),
                    (spare + ONLY_2 + "constraints(location(best app far score=5))", "node2")])
        for connection in "probe=7", "probe=7 start=193,op-status=-1,call-id=-1":
            group = forecast(only + f"far@2({connection} agent=ocf:pacemaker:remote)")["app"]
            self.assertIsNone(group["would_run_on"])
            self.assertEqual([each for each in reasons(group) if "far" in each],
                             ["far | the node is down"])

    def test_a_remote_node_stays_while_its_connection_moves(self):
        moving = FAR.replace("far@1(runs", "far@1(start=193,op-status=-1,call-id=-1")
        moving += "resources(db) db@2(runs) constraints(location(best db far score=5))"
        self.check([(moving, "far")], name="db")

    def test_a_remote_node_whose_connection_was_removed(self):
        self.check([(FAR.replace("$far ", "").replace("location(no1 app node1)", "location(to2 app node2 score=1)") +
                     "append(nodes node(far uname=far type=remote))", "node2")])

    def test_bundles(self):
        self.check([(BUNDLE + "$fencing", "node2"),
                    (BUNDLE + "constraints(location(no2 box node2)) $fencing", None,
                     *(f"node{n} | box was banned by the constraint no{n}" for n in (2, 3)))], name="box")

    def test_a_container_that_has_failed_rules_out_its_node(self) -> None:
        failed = ("box-podman-0@2(start=1 stop=0 agent=ocf:heartbeat:podman) $fencing "
                  "transient(2 fail-count-box-podman-0#start_0=INFINITY)")
        plain = ("resources(bundle(box podman(image=i))) constraints(location(no3 box node3)) "
                 "box-podman-0@1(runs agent=ocf:heartbeat:podman) ")
        self.check([(bundle + failed, None,
                     "node2 | box-podman-0 failed to start | "
                     "crm_resource --cleanup --resource box-podman-0 --node node2",
                     "node3 | box was banned by the constraint no3")
                    for bundle in (BUNDLE, plain)], name="box")

    def test_each_replica_that_has_failed_inside_has_its_command(self) -> None:
        sketch = ("resources(bundle(box podman(image=i replicas=2 %s) network(control-port=3121) app)) "
                  "options(symmetric-cluster=false) constraints(location(a box node1 score=1) location(b box node2 score=1)) ")
        for i in 0, 1:
            sketch += (f"node(box-{i} remote_node=true) box-podman-{i}@{i + 1}(runs agent=ocf:heartbeat:podman) "
                       f"box-{i}@{i + 1}(runs agent=ocf:pacemaker:remote) app@box-{i}(start=1 stop=0) "
                       f"transient(box-{i} fail-count-app#start_0=INFINITY) ")
        cleanups = [f"crm_resource --cleanup --resource app --node box-{i}" for i in (0, 1)]
        for more, remedies in ("", cleanups), ("promoted-max=1", [None, None]):
            with self.subTest(more):
                self.assertEqual([each["remedy"] for each in assess(sketch % more)["notes"]], remedies)

    def test_promotion(self):
        self.check([(PROMOTED + "transient(3 master-app=5)", "node3"),
                    (PROMOTED + "transient(3 master-app=5) constraints(location(no all node3 role=Promoted))", None,
                     "node2 | the agent of app does not offer this instance for promotion (master-app); its data may be old",
                     "node3 | all was banned by the constraint no")], name="all")

    def test_clones(self):
        two = "resources(clone(all app)) app@1,2(runs) "
        self.outcomes([
            (two + "resources($power) power@1(runs agent=stonith:fence_power)", {"all": "continues"}),
            (two + "options(stonith-enabled=true) " + device(pcmk_host_list="node1"), {"all": "stays-down"}),
            ("resources(clone(all clone-max=1 app)) app@1(runs)", {"all": "moves"}),
            ("resources(clone(all app)) app@1(runs) transient(2,3 fail-count-app#start_0=INFINITY)", {"all": "stays-down"})])
        self.outcomes([(two + f"node(3 off) options(no-quorum-policy={policy})", {"all": outcome})
                       for policy, outcome in (("stop", "stays-down"), ("freeze", "stays-down"), ("ignore", "continues"))], members=(1, 2))

    def test_the_loss_of_a_node_without_groups(self):
        group = forecast(FAR + "constraints(location(f2 far node2) location(f3 far node3) location(a2 app node2))")["app"]
        self.assertEqual((group["node"], group["outcome"]), ("far", "stays-down"))  # its own node comes first
        group = forecast(APP + "constraints(location(home app node1 score=1))", members=(2, 3))["app"]  # node1 has no vote
        self.assertEqual((group["node"], group["summary"]), ("node2", "the cluster would lose its quorum"))
        warning, = assess(FENCED + device(pcmk_host_list="node1 node2"))["warnings"]
        self.assertEqual(warning["text"], "no fence device is configured for node3")

    def test_groups_that_are_down(self):
        failed = " transient(1,2,3 fail-count-app#start_0=INFINITY) "
        self.outcomes([
            ("resources(app)" + failed, {"app": "down"}),
            ("resources(clone(all app))" + failed, {"all": "down"}),
            ("resources(group(web ip app)) ip@1(runs)" + failed, {"web": "down"}),
            ("resources(group(web app primitive(log target-role=Stopped)))" + failed, {"web": "down"}),
            ("resources(app) transient(1,2 fail-count-app#start_0=INFINITY) permanent(3 maintenance=true)", {"app": "down"}),
            ("resources(app) constraints(ruled(cli-ban-app app $future))", {"app": "down"}),
            (DATABASE + REPLICAS, {"all": "down", "ip": "down"})])
        self.assertIn("node2 | the agent of db does not offer this instance for promotion (master-db); its data may be old",
                      reasons(forecast(DATABASE + REPLICAS)["all"]))

    def test_groups_that_are_starting_or_stopped_by_design(self):
        off = "primitive(db target-role=Stopped)"
        self.outcomes([(sketch, {}) for sketch in (
            "resources(app)", DATABASE, f"resources(group(web {off} app))", "resources(clone(all clone-max=0 app))",
            f"resources({off} app) constraints(rsc_order(o first=db then=app))", "resources(app) constraints(rsc_ticket(t rsc=app ticket=site))",
            "resources(app) constraints(ruled(night app $future))", f"resources({off}) options(maintenance-mode=true)",
            f"resources({off}) options(stop-all-resources=true)", "resources(primitive(app is-managed=false target-role=Stopped))",
            "resources(app) constraints(ruled(night app $future)) permanent(1,2,3 maintenance=true)")])
        self.outcomes([(DATABASE + REPLICAS + more, {"all": "continues"}) for more in (
            "transient(2 master-db=5)", "constraints(rsc_ticket(t rsc=all rsc-role=Promoted ticket=site))")])

    def test_what_pacemaker_may_not_start_is_down(self):
        for sketch, reason in (
                ("resources(app) options(stop-all-resources=true)", "stop-all-resources is set | crm_attribute"),
                ("resources(clone(all app)) options(stop-all-resources=true)", "stop-all-resources is set | crm_attribute"),
                ("resources(app) options(maintenance-mode=true)", "the cluster is in maintenance mode"),
                ("resources(app) permanent(1 maintenance=true) permanent(2,3 standby=on)", "node1 is in maintenance"),
                ("resources(primitive(app is-managed=false))", "app is unmanaged | crm_resource"),
                ("resources(clone(all is-managed=false app))", "is unmanaged | crm_resource --resource all"),
                ("resources(group(web ip primitive(app maintenance=true))) ip@1(runs)", "app is in maintenance | crm_resource"),
                ("resources(app primitive(db is-managed=false)) constraints(rsc_order(o first=db then=app))", "db is unmanaged")):
            with self.subTest(sketch):
                answer = assess(sketch)
                self.assertEqual({group["outcome"] for group in answer["groups"]}, {"down"})
                self.assertIn(reason, "\n".join(reasons(answer["groups"][0])))
                self.assertEqual(answer["stopped_by_design"], [group["id"] for group in answer["groups"]])
        self.outcomes([(DATABASE + REPLICAS + "transient(2 master-db=5) options(maintenance-mode=true)", {"all": "down", "ip": "down"}),
                       ("resources(app) permanent(1,2,3 standby=on)", {"app": "down"}),
                       ("resources(app) permanent(1 maintenance=true)", {})])

    def test_which_stops_are_by_design(self):
        ticket = "constraints(rsc_ticket(t rsc=app ticket=site))"
        for sketch, count in (("resources(app) " + ticket, 1), ("resources(group(web ip app)) ip@1(runs) " + ticket, 1), ("resources(app)", 0),
                              (APP, 0), ("resources(group(web ip app)) transient(1,2,3 fail-count-ip#start_0=INFINITY) " + ticket, 0)):
            self.assertEqual(len(assess(sketch)["stopped_by_design"]), count, sketch)

    def test_a_disabled_dependency_excuses_a_stop_while_it_still_runs(self):
        order, colocation = "rsc_order(o first=all then=app)", "rsc_colocation(c rsc=app with-rsc=all score=INFINITY)"
        disabled = "resources(clone(all target-role=Stopped disk) app) disk@1,2,3(runs) "
        for more in (f"constraints({order})", f"constraints({colocation})", f"constraints({order} {colocation})",
                     "resources(db) db@1(runs) constraints(rsc_order(o first=all then=db) rsc_order(p first=db then=app))"):
            with self.subTest(more):
                answer = assess(disabled + more)
                self.assertNotIn("app", [group["name"] for group in answer["groups"]])
                self.assertEqual(len(answer["stopped_by_design"]), 1)
        # This db keeps running, so the failures are all that stops app.
        self.assertEqual(forecast(disabled + f"resources(db) db@1(start=0,op-digest={NO_PARAMETERS}) "
                                  "transient(1,2,3 fail-count-app#start_0=INFINITY) constraints("
                                  "location(home db node1 score=100) rsc_order(o first=all then=db symmetrical=false) "
                                  "rsc_order(p first=db then=app))")["app"]["outcome"], "down")

    def test_a_clone_that_runs_lacks_no_capacity(self):
        """Orders in a circle keep app stopped, which no obstacle explains."""
        group = forecast("resources(clone(all disk) app ip) disk@1,2,3(runs) constraints(rsc_colocation(c rsc=app with-rsc=all score=INFINITY) "
                         "rsc_order(o first=ip then=app first-action=stop then-action=start) rsc_order(p first=app then=ip then-action=stop) "
                         "location(no ip node1)) ip@1(runs)")["app"]
        self.assertEqual(group["outcome"], "down")
        self.assertNotIn("clone-node-max", str(reasons(group)))

    def test_a_group_that_only_waits_for_its_drained_node(self):
        two = "resources(app) " + ONLY_2
        pinned = two + "constraints(location(no1 app node1)) "
        drained = "permanent(2 standby=on) "
        failed = "transient({} fail-count-app#start_0=INFINITY)"
        for sketch, node in ((pinned + drained, "node2"),
                             (pinned + drained + "node(2 off)", "node2"),
                             (pinned + "node(2 off) permanent(1 standby=on)", None),
                             (pinned + drained + failed.format(2), None),
                             (two + drained + failed.format(1), None),
                             (two + drained + "node(1 off)", None)):
            with self.subTest(sketch):
                group = forecast(sketch)["app"]
                self.assertEqual((group["outcome"], group.get("drained_node")), ("down", node))

    def test_a_withdrawn_ticket_is_no_design(self):
        needs = " constraints(rsc_ticket(t rsc=app ticket=site)) tickets(ticket_state(site %s))"
        lost = "granted=false last-granted=5"
        second = (" constraints(rsc_ticket(t rsc=app ticket=site) rsc_ticket(u rsc=app ticket=far))"
                  f" tickets(ticket_state(site granted=true standby=true) ticket_state(far {lost}))")
        for sketch, remedy in ((needs % lost, None), (needs % f"{lost} standby=true", None), (second, None),
                               (needs % "granted=true standby=true", "crm_ticket --ticket site --activate")):
            group = forecast("resources(app)" + sketch)["app"]
            reason = group["reasons"][0]
            self.assertEqual((group["outcome"], reason["kind"], reason.get("remedy") or None), ("down", "ticket", remedy), sketch)
        self.outcomes([("resources(app)" + needs % "granted=false", {}),
                       ("resources(primitive(app target-role=Stopped))" + needs % "granted=false last-granted=5", {})])

    def test_a_reason_names_the_group_with_the_obstacle(self):
        group = forecast("resources(disk app) constraints(rsc_order(o first=disk then=app)) transient(1,2,3 fail-count-disk#start_0=INFINITY)")["app"]
        self.assertEqual([each.get("group") for each in group["reasons"]], [None, "disk", "disk", "disk"])

    def test_bad_health_is_a_warning_even_if_it_is_tolerated(self):
        warnings = assess(APP + "transient(2 #health-disk=red) transient(3 #health-disk=green)")["warnings"]
        self.assertEqual([each["node"] for each in warnings if each["kind"] == "health"], ["node2"])

    def test_each_health_attribute_has_its_own_warning(self):
        warnings = assess(APP + "transient(2 #health-cpu=yellow #health-disk=red)")["warnings"]
        self.assertEqual([each["subject"] for each in warnings if each["kind"] == "health"],
                         ["#health-cpu is yellow", "#health-disk is red"])

    def test_what_a_clone_lacks_by_design(self):
        ticket = "constraints(rsc_ticket(t rsc=all rsc-role=Promoted ticket=site))"
        for sketch, *counts in ((DATABASE + REPLICAS + ticket, 1, 0), (DATABASE + REPLICAS, 0, 0), (PROMOTED, 0, 0),
                                ("resources(clone(all clone-max=2 app)) app@1,2(runs)", 0, 1),
                                ("resources(clone(all clone-max=2 app)) app@1(runs)", 0, 0),
                                ("resources(clone(all clone-max=2 group(both ip app))) ip@1,2(runs) app@1(runs)", 0, 0)):
            answer = assess(sketch)
            self.assertEqual([len(answer[key]) for key in ("unpromoted_by_design", "complete_clones")], counts, sketch)

    def test_only_the_first_child_of_a_clone_counts(self):
        self.outcomes([("top(validate-with=none) resources(clone(all app group(ignored ip))) app@1,2,3(runs)", {"all": "continues"})])

    def test_a_date_that_does_not_decide_is_no_design(self):
        self.outcomes([("resources(app) constraints(rsc_location(ban rsc=app rule(r score=-INFINITY boolean-op=or "
                        "expression(e attribute=ping operation=not_defined) date_expression(d operation=lt end=2020-01-01))))",
                        {"app": "down"})])

    def test_another_failover_does_not_excuse_a_stop(self):
        self.outcomes([("resources(app pin late) app,pin@1(runs) late@2(runs) rsc_defaults(meta_attributes(m resource-stickiness=9)) "
                        "constraints(location(no2 pin node2) location(no3 pin node3) rsc_order(o first=pin then=late))",
                        {"app": "moves", "pin": "stays-down", "late": "stays-down"})])


if __name__ == "__main__":
    harness.need("crm_simulate")
    harness.main()
