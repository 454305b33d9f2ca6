#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What happened: `clusport history` and `clusport why`, --reason, and the events of incidents and fencing."""

import os
import pathlib
import re
import signal
import time
from datetime import datetime

from commands import USER, CliTest, CommandTest, run
from files import write_script
from harness import main, until
from scripted_adapter import NODES, PacemakerTest, fate, group, guid, resource


class OneMachine(CommandTest):
    def stop_with_reason(self, reason):
        """Takes the test's group online and offline. Returns the incident."""
        self.do(f"resource online {self.dummy(self.group + '-app')} --wait")
        self.done("group", "offline", self.group, "--wait", "--reason", reason)
        return until(lambda: [i for i in self.json("history", self.group)["incidents"] if i["ended"]])[0]

    def test_request(self):
        incident = self.stop_with_reason("kernel \x1b[2J update")
        self.assertEqual([incident[key] for key in ("cause", "planned", "by", "reason")], ["request", True, USER, "kernel \x1b[2J update"])
        why = re.escape(f'planned: {incident["summary"]} ("kernel \\u001b[2J update")')
        self.assertRegex(self.done("history", self.group),
                         rf"^ID +WHEN +GROUP +WHAT +DOWN +WHY\n{incident['id']} +\w+ \d\d [\d:]+  request +offline .*{why}\n1 incident, 0 unplanned, ")
        text = self.done("why")
        self.assertRegex(text, rf"^Group: request, offline \(incident {incident['id']}\)\nWhy:   {why}\n")
        self.assertIn("request-app stopped", text)
        self.assertNotIn("\x1b", text)
        for subject in "REQUEST", "request-app", str(incident["id"]):
            self.assertEqual(self.json("why", subject)["incident"], incident)

    def test_the_downtime_includes_a_time_without_the_service(self):
        """The last failure is the first poll's to find, after a probe that found all well."""
        for how, is_away in (signal.SIGKILL, True), (signal.SIGTERM, True), (signal.SIGTERM, False):
            app = self.scripted(f"{how.name}-{is_away}",
                                'case $1 in Online) touch "$0.up";; LooksAlive | IsAlive) test -e "$0.up" && touch "$0.seen";; esac')
            name = self.resources[-1]
            self.do(f"resource set {name} LooksAlivePollInterval=500", f"resource online {name} --wait")
            self.service.end(how)
            if not is_away:
                pathlib.Path(f"{app}.seen").unlink(missing_ok=True)
                self.service.start()
                until(lambda: os.path.exists(f"{app}.seen"))
            os.unlink(f"{app}.up")
            died = time.time()
            if is_away:
                self.service.start()
            incident, = until(lambda: [i for i in self.json("history", self.group)["incidents"] if i["ended"] and name in i["summary"]])
            ended = datetime.fromisoformat(incident["ended"].replace("Z", "+00:00")).timestamp()
            self.assertLessEqual(ended - incident["max_downtime_ms"] / 1000, died, incident)

    def test_the_downtime_includes_a_pause_of_the_service(self):
        app = self.resource(self.group + "-app", "Generic Application", "CommandLine=sleep 9999")
        self.do(f"resource online {app} --wait")
        pid = int(until(lambda: re.search(r"^watched: process (\d+)", self.done("resource", "show", app), re.M))[1])
        self.service.process.send_signal(signal.SIGSTOP)
        try:
            os.kill(pid, signal.SIGKILL)
            died = time.time()
            time.sleep(3.5)  # this is the pause
        finally:
            self.service.process.send_signal(signal.SIGCONT)
        incident, = until(lambda: [i for i in self.json("history", self.group)["incidents"] if i["ended"]])
        ended = datetime.fromisoformat(incident["ended"].replace("Z", "+00:00")).timestamp()
        self.assertLessEqual(ended - incident["max_downtime_ms"] / 1000, died, incident)
        self.assertEqual(incident["cause"], "resource-failed")
        self.assertIn("pause", [gap["reason"] for gap in self.json("history")["gaps"]])

    def test_quoted_time_is_unchanged(self):
        words, app = "certificate expired 2026-12-01 10:00:00 UTC", self.group + "-app"
        self.done("resource", "create", app, "--group", self.group, "--type", "Generic Application",
                  f"CommandLine=sh -c 'echo {words} >&2; exit 3'")
        self.done("resource", "set", app, "RestartAction=0")
        run("resource", "online", app, "--wait")
        for command in ["status"], ["resource", "show", app], ["why", self.group]:
            self.assertIn(words, run(*command, env=dict(os.environ, TZ="JST-9")).stdout, command)

    def test_times(self):
        began = self.stop_with_reason("")["began"]
        for options, count in (("--since", "365d"), 1), (("--until", began), 1), (("--until", "9999-01-01"), 1), (("--until", "1960-01-01"), 0):
            self.assertEqual(len(self.json("history", self.group, *options)["incidents"]), count, options)
        self.assertRegex(self.done("history", self.group, "--until", "1d"),
                         r"^times has no incidents in that time\nPeriod: from the first record until [\w-]+ [\d :]+\n$")
        printed = re.search(r"\n\d+ +(\w+ \d\d [\d:]+) ", self.done("history", self.group))[1]
        for options in ("--since", printed, "--until", printed), ("--since", printed[:6], "--until", printed[:6]), ("--since", "1w", "--until", "now"):
            self.assertIn("1 incident, ", self.done("history", self.group, *options))
        period = self.json("history", "--since", "2020-01-01 10:00Z", "--until", "2020-01-02 12:00+01:00")
        self.assertEqual((period["since"], period["until"]), ("2020-01-01T10:00:00.000Z", "2020-01-02T11:00:00.999Z"))
        for options, message in ((("--since", "soon"), "must be a time"), (("--since", "9999-01-01"), "in the future"),
                                 (("--since", "1d", "--until", "2d"), "is before"), (("a", "b"), "not understood"), (("",), "empty"),
                                 (("--until", "01-02-26"), "ambiguous"), (("--since", "1/2/2026"), "ambiguous")):
            self.assertIn(message, self.refused(2, "history", *options))

    def test_names(self):
        for command in "history", "why":
            self.assertEqual(self.done(command, self.group), "names has no incidents\n")
        self.assertIn("node1 has no outages", self.done("why", "node1"))
        self.assertIn("there is no incident 99999", self.refused(1, "why", "99999"))
        self.assertIn("there is no outage 1", self.refused(1, "why", "--outage", "1"))
        self.assertIn("must be a number", self.refused(2, "why", "--outage", "node1"))
        self.assertIn("at most 1,000", self.refused(2, "group", "offline", self.group, "--reason", "x" * 1001))
        self.stop_with_reason("the end")
        self.done("group", "delete", self.group, "--recursive")
        for command in "history", "why":
            self.assertIn("the end", self.done(command, self.group))
            self.assertIn("'nmaes', and the history has none; did you mean 'names'?", self.refused(1, command, "nmaes"))

    def test_a_group_that_has_never_started(self):
        self.done("resource", "create", "absent", "--group", self.group, "--type", "Generic Application", "CommandLine=/nonexistent",
                  "RestartAction=0")
        self.done("group", "online", self.group)
        self.assertIn("absent", until(lambda: self.json("why", self.group)["incident"])["summary"])

    def test_a_terminal_folds_repeated_attempts(self):
        """The fifth of six attempts has another exit code, and each error has another time and pid."""
        error = "cannot open the configuration, because the folder that should hold it is not mounted"
        self.scripted("my shop", f"""[ $1 = Online ] || exit 0
            echo >>"$0.tries"; n=$(($(wc -l <"$0.tries")))
            echo "10:00:0$n [471$n] pid=471$n {error}" >&2; exit $((n == 5 ? 2 : 1))""")
        self.done("resource", "set", "my shop", "--common", "RestartThreshold=5", "RestartDelay=10")
        self.do("cluster set PublishOutput=true")
        self.addCleanup(self.do, "cluster unset PublishOutput")
        self.done("group", "online", self.group)
        until(lambda: "failed too often" in self.done("why", self.group))
        piped = self.done("why", self.group)
        self.assertEqual(len(re.findall(rf"(?m)^\d.* {error}$", piped)), 6, piped)
        self.assertEqual(piped.count("my shop printed"), 6, piped)
        self.assertRegex(piped, rf"\nState of my shop: .*{error}.* online 'my shop'\n")

        lines = self.terminal_lines("why", self.group)
        self.assertLessEqual(max(map(len, lines)), 80, lines)
        self.assertRegex("\n".join(lines), r"clusport resource online 'my shop'\s+What to do: It keeps failing")
        times = re.findall(r"(?m)^(\S+) .* my shop did not start", piped.partition("STEP")[2])
        self.assertRegex(self.on_terminal("why", self.group),
                         rf"STEP {times[0]} [^(]*code 1: 10:00:01 \[4711\] pid=4711 {error} [^(]* "
                         rf"{times[1]} \(the 2 steps above, 3 more times, last at {times[3]}\) "
                         rf"{times[4]} [^(]*code 2: 10:00:05 \[4715\] pid=4715 {error} [^(]* "
                         rf"{times[5]} [^(]*Online gave\.\.\. \(as at {times[0]}\) "
                         r"(my shop printed [^(]*){2}\(2 more lines\) [^(]* State of ")

    def test_events(self):
        since = self.revision()
        incident = self.stop_with_reason("hooks")
        selection = "--filter", "incident.*"
        self.assertEqual([(e["kind"], e["new"]["planned"] is True) for e in self.history(*selection, since=since)],
                         [("incident.began", True), ("incident.ended", True)])
        self.assertRegex(self.history_text(*selection, since=since), rf"incident.began +events +[^{{]+ \[incident {incident['id']}\]")
        hook = "echo $CLUSPORT_INCIDENT_ID $CLUSPORT_INCIDENT_CAUSE $CLUSPORT_INCIDENT_PLANNED ${CLUSPORT_INCIDENT_DOWNTIME_MS-none}"
        self.assertEqual(self.history_text(*selection, "--exec", hook, since=since),
                         f"{incident['id']} request true none\n{incident['id']} request true {incident['downtime_ms']}\n")


class StartOrder(CliTest):
    def test_groups_that_wait_for_a_failed_one_belong_to_its_problem(self):
        service = self.new_service()
        service.start()
        script = write_script(f"{service.folder}/db", 'test "$1" != Online || test -e "$0.repaired"')
        self.do("group create db", "group create app", "group create web", "group depend app db", "group depend web app",
                "resource create app-1 --group app --type ocf:heartbeat:Dummy",
                "resource create web-1 --group web --type ocf:heartbeat:Dummy")
        self.done("resource", "create", "db-1", "--group", "db", "--type", "Generic Script", f"ScriptFilepath={script}")
        self.do("resource set db-1 RestartAction=0", "group online web")
        self.await_state("failed", "db-1")
        status = self.json("status")
        self.assertEqual({g["name"]: g["blocked_by"] for g in status["groups"] if "blocked_by" in g}, {"app": "db", "web": "db"})
        problem, = status["problems"]
        self.assertEqual((problem["name"], problem["severity"]), ("db", "critical"))
        self.assertEqual({each["name"] for each in problem["affects"] if each["type"] == "group" and each["down"]}, {"db", "app", "web"})
        self.assertIn(": 1 failed, 2 blocked\n", run("status").stdout)
        self.assertRegex(self.done("why", "web"), "Now: .*db")
        pathlib.Path(f"{script}.repaired").touch()
        self.do("group online db --wait")
        self.await_state("online", "web", "group")
        self.assertEqual(self.json("status")["problems"], [])

    def test_a_group_that_waits_for_a_failed_disk_belongs_to_its_problem(self):
        service = self.new_service()
        os.makedirs(f"{service.folder}/ocf/clusport", 0o755)
        write_script(f"{service.folder}/ocf/clusport/physical-disk", "case $1 in start) exit 1;; monitor) exit 7;; esac")
        service.options = ["--ocf-path", f"{service.folder}/ocf:/usr/lib/ocf/resource.d"]
        service.start()
        self.do("group create db", "group create web",
                "resource create data --group db --type 'Physical Disk' Device=none Directory=/srv/db RestartAction=0",
                "resource create page --group web --type ocf:heartbeat:Dummy fake=/srv/db/www", "group online db")
        self.await_state("failed", "data")
        self.do("group online web")
        problem = self.json("status")["problems"][0]
        self.assertEqual((problem["name"], {each["name"] for each in problem["affects"] if each["type"] == "group" and each["down"]}),
                         ("db", {"db", "web"}))


class Pacemaker(PacemakerTest):
    def report_groups(self, names, state, node):
        self.report(groups=[group(name, state, node) for name in names], resources=[resource(f"{name}-r", name, state, node) for name in names])

    def test_a_lost_node(self):
        names = "w1", "d2"
        self.start(groups=[group(name, owner="2") for name in names], resources=[resource(f"{name}-r", name, node="2") for name in names])
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss", "began_ago_ms": 9000,
                "advice": "Start node2.",
                "steps": [{"kind": "notice", "text": "Corosync noticed it", "ago_ms": 9000, "duration_ms": 3000, "estimated": True}]}
        self.causes = dict.fromkeys(["2", *map(guid, names)], lost)
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.report_groups(names, "Offline", "2")
        until(lambda: len(self.history("--filter", "incident.began")) == 2)
        self.assertRegex(self.done("why", "w1"), r"ONGOING.*\n.*\n.* so far\n")
        self.send(report="fenced", id="f1", node="node2", action="reboot", succeeded=True, error="", reason="it is gone", executor="node1",
                  origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        self.report_groups(names, "Online", "3")
        until(lambda: len(self.history("--filter", "incident.ended")) == 2)

        self.assertRegex(self.done("history", "node2"), r"(.* node2 → node3 .* node2 was lost\n){2}2 incidents, 2 unplanned, down: \w\d [^,]+, \w\d ")
        self.assertRegex(self.done("why", "w1"), r"(?s)3\.0 s +Corosync noticed it \(estimated\)\n[^\n]* s +waited for the cluster to \w+ .*"
                                                 r"by the same cause:\n[^\n]*\n\d+ +d2 +node2 → node3 [^\n]*\n\nAdvice at that time: Start node2.\n$")
        self.assertRegex(self.done("why", "node2"), r"(?s)^Node:  node2, STILL DOWN \(outage 1\)\nWhy:   node2 was lost\n.*Affected groups:")
        history = self.json("history")
        self.assertEqual([(o["node"], o["affected"]) for o in history["outages"]], [("node2", [i["id"] for i in history["incidents"]])])
        self.assertEqual(sorted(i["group"] for i in self.json("why", "node2")["related"]), sorted(names))
        self.assertEqual(run("watch", "--since", "0", "--filter", "node.fenced", "--count", "1", "--exec",
                             "echo $CLUSPORT_NAME $CLUSPORT_FENCING_ACTION $CLUSPORT_FENCING_REASON").stdout, "node2 reboot it is gone\n")

    def take_node2_down(self, cause, summary, **more):
        """Returns when the outage is recorded."""
        count = len(self.json("history")["outages"])
        self.causes["2"] = {"cause": cause, "planned": cause == "standby", "summary": summary, "node": "2", "key": summary, **more}
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        until(lambda: len(self.json("history")["outages"]) > count)

    def bring_node2_back(self):
        self.report(nodes=[NODES[1]])
        until(lambda: all(outage["ended"] for outage in self.json("history")["outages"]))

    def test_a_terminal_keeps_commands_on_one_line(self):
        commands = ("'pcs resource ban 'my web' node2'", "`clusport check --timeout 60s`",
                    "crm_resource --cleanup --resource 'a; b' --node node1;",
                    "journalctl -u " + "long-" * 14 + "name --since today")
        advice = "{0} Run {1}, {0} or {2} {0} then: {3} {0} its log: {4}".format("and so on " * 5 + "until", *commands)
        self.start(groups=[group("web")], resources=[resource("web-r", "web")])
        self.causes = {guid("web"): {"cause": "resource-failed", "planned": False, "summary": "it broke", "advice": advice}}
        self.report_groups(["web"], "Offline", "1")
        self.report_groups(["web"], "Online", "2")
        until(lambda: f"\nAdvice at that time: {advice}\n" in self.done("why", "web"))
        self.assertIn(advice, self.on_terminal("why", "web"))
        lines = self.terminal_lines("why", "web")
        for command in commands:
            self.assertIn(command, "\n".join(lines))
        self.assertEqual([line.strip() for line in lines if len(line) > 80], [commands[-1]])

    def test_outages_of_a_passive_node(self):
        self.start()
        self.take_node2_down("node-lost", "node2 was lost")
        self.bring_node2_back()
        self.take_node2_down("standby", "node2 was shut down")
        self.assertRegex(self.done("history"), r"^no incidents\n\nOUTAGE .*\n1 .* node2 +back again .* 0 +node2 was lost\n"
                                               r"2 .* node2 +ONGOING .* planned: node2 was shut down\n2 node outages")
        self.assertIn("node2 was lost", self.done("history", "node2"))
        self.assertEqual(self.json("history", "node3")["outages"], [])
        self.assertIn("lists the outages", self.done("why"))
        self.assertIn("node2 was shut down", self.done("why", "node2"))
        self.assertIn("node2 was lost", self.done("why", "--outage", "1"))
        self.report(gone=["2"])
        until(lambda: "node2, removed" in self.done("why", "--outage", "2"))
        self.assertRegex(self.done("history"), r"\n2 .* node2 +removed ")

    def test_a_shutdown_affects_the_groups_that_left_for_it(self):
        """Both groups leave node2 a while before its shutdown, but one of them because of an earlier loss."""
        causes = {"lost": "node-lost", "left": "standby"}
        self.start(groups=[group(name, owner="2") for name in causes], resources=[resource(f"r{name[:3]}", name, node="2") for name in causes])
        for count, (name, cause) in enumerate(causes.items(), 1):
            self.causes[guid(name)] = {"cause": cause, "planned": cause == "standby", "summary": cause, "node": "2", "key": cause}
            for state, node in ("Offline", "2"), ("Online", "3"):
                self.report(groups=[group(name, state, node)], resources=[resource(f"r{name[:3]}", name, state, node)])
            until(lambda: len(self.history("--filter", "incident.ended")) == count)
        until(lambda: not self.json("history", "--since", "2s")["incidents"])
        self.take_node2_down("standby", "node2 was shut down")
        self.assertEqual([i["group"] for i in self.json("why", "node2")["related"]], ["left"])

    def test_what_keeps_a_group_down(self):
        self.start(groups=[group("web"), group("db")], resources=[resource("page", "web"), resource("data", "db")])
        self.report_web("Offline")
        until(lambda: self.history("--filter", "incident.began"))
        ban = {"kind": "constraint", "text": "page was banned", "node": "node2", "remedy": "pcs resource clear page"}
        self.forecast(groups=[fate("web", "1", None, outcome="down", summary="page can run nowhere", reasons=[ban]), fate("db", "1", "2")])
        for subject in (), ("web",), ("page",), ("1",):
            self.assertRegex(self.done("why", *subject), r"(?s)\nNow: +web is down: page can run nowhere\n.*page was banned.*pcs resource clear page\n$")
        self.assertEqual([each["name"] for each in self.json("why", "web")["down"]], ["web"])
        self.assertEqual(self.done("why", "db"), "db has no incidents\n")
        self.forecast(state="unknown", detail="the scheduler failed", groups=[])
        self.assertRegex(self.done("why", "web"), r"(?s)Now: .*uncertain.*scheduler")

    def test_planned_work_that_fails(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.causes[guid("web")] = {"cause": "standby", "planned": True, "summary": "node1 is in standby"}
        self.report_web("OfflinePending")
        until(lambda: self.history("--filter", "incident.began"))
        self.causes[guid("web")] = {"cause": "resource-failed", "planned": False, "summary": "page did not stop"}
        self.report_web("Failed", failure="stop on node1 timed out", failure_time=int(time.time()))
        until(lambda: len(self.history("--filter", "incident.began")) == 2)
        self.assertRegex(self.done("history"), r"\n1 .* superseded .* planned: node1 is in standby\n2 .* ONGOING .* \(supersedes 1\)\n")
        self.assertIn("\nThen:  it got worse, in incident 2: page did not stop\n", self.done("why", "1"))
        self.assertIn("\nAfter: this superseded incident 1: planned: node1 is in standby\n", self.done("why", "web"))
        self.assertIn("[incident 2, supersedes 1]", self.history_text("--filter", "incident.began"))
        hook = "echo $CLUSPORT_INCIDENT_ID ${CLUSPORT_INCIDENT_OUTCOME--} ${CLUSPORT_INCIDENT_SUPERSEDES--} ${CLUSPORT_INCIDENT_MAX_DOWNTIME_MS--}"
        self.assertEqual(self.history_text("--filter", "incident.*", "--exec", hook),
                         f"1 - - -\n1 superseded - {self.json('why', '1')['incident']['max_downtime_ms']}\n2 - 1 -\n")

    def problem(self):
        self.forecast()
        return self.json("status")["problems"][0]

    def fail_web(self, failure, number, **more):
        self.causes[guid("web")] = {"cause": "resource-failed", "resource": guid("page")}
        self.report_web("Failed", detail=failure, failure=failure,
                        failure_time=int(time.time()) + number, **more)
        until(lambda: failure in (self.json("why")["incident"] or {}).get("last_failure", ""))

    def test_an_outage_includes_the_work_that_it_supersedes(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.causes[guid("web")] = {"cause": "standby", "planned": True, "began_ago_ms": 9000}
        self.report_web("OfflinePending")
        work = until(lambda: self.json("why")["incident"])
        self.fail_web("busy", 1)
        until(lambda: self.json("why")["incident"]["supersedes"])
        self.assertEqual(self.problem()["since"], work["began"])
        self.assertRegex(self.done("why"), r"\nTotal: [\d.]+ s.* down in both, from ")

    def test_the_status_has_the_latest_error_and_the_history_the_first(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.fail_web("no configuration", 1)
        self.report_web("OnlinePending")
        self.fail_web("Aborted. Port in use", 2)
        self.assertEqual(self.problem()["summary"], "web is DOWN: page: Aborted. Port in use")
        text = self.done("why")
        self.assertIn("\nWhy:   page: no configuration\n", text)
        self.assertIn("\nState of page: Aborted. Port in use\n\nWhat to do: When the reason", text)

    def test_a_recovery_that_is_held_up_names_the_operation(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.fail_web("crash", 1, restarts=True)
        self.fail_web("crash", 1, restarts=True, held_up={"by": "the start of slow on node2", "resource": "slow", "since": int(time.time())})
        until(lambda: self.problem()["advice"])
        self.assertRegex(self.problem()["advice"], "^Wait for the operation of slow, ")
        self.report_web("Online")
        until(lambda: self.json("why")["incident"]["ended"])
        step, = [each for each in self.json("why")["incident"]["steps"] if each["kind"] == "wait"]
        self.assertEqual((step["awaited"], step.get("ongoing")), ("slow", None))
        self.assertIn("page waited for the start of slow on node2\n", self.done("why"))

    def test_a_recovery_gets_no_advice_until_it_goes_round_in_circles(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        for number in 1, 2, 3:
            self.fail_web(f"crash {number}", number, restarts=True)
            self.assertEqual(self.problem()["advice"], "")
            self.report_web("OnlinePending")
        self.fail_web("crash 4", 4, restarts=True)
        self.assertIn("It keeps failing", self.problem()["advice"])
        self.report_web("OnlinePending", "2")
        self.assertEqual(self.problem()["advice"], "")

    def test_a_failed_fencing_needs_no_phrase(self):
        self.start()
        self.causes["2"] = {"cause": "node-lost", "summary": "node2 was lost", "node": "2"}
        self.report(nodes=[{**NODES[1], "state": "Down", "fencing": "failed"}])
        until(lambda: self.json("why", "node2")["incident"])
        self.assertEqual(self.problem()["fencing"], "pending")  # that attempt is an older one
        self.send(report="fenced", id="f1", node="node2", action="reboot", succeeded=False,
                  error="no answer", ago_ms=0, duration_ms=0)
        self.assertEqual(self.problem()["fencing"], "failed")

    def test_no_cleanup_is_advised_on_a_node_that_is_down(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("page", "web", node="2")])
        self.causes[guid("web")] = {"cause": "resource-failed", "summary": "page failed", "advice": "Clean up on node2."}
        self.report_web("Offline", "2")
        until(lambda: self.history("--filter", "incident.began"))
        self.assertEqual(self.json("why", "web")["incident"]["remedy"], "Clean up on node2.")
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        until(lambda: self.json("why", "web")["incident"]["remedy"] == "")

    def test_the_advice_to_resume_ends_with_the_standby(self):
        advice = "node1 takes no groups until 'clusport node resume node1'."
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.causes[guid("web")] = {"cause": "standby", "planned": True, "summary": "node1 is in standby", "node": "1", "advice": advice}
        self.report(nodes=[{**NODES[0], "state": "Paused"}])
        self.report_web("Offline")
        until(lambda: self.history("--filter", "incident.began"))
        self.report_web("Online", "2")
        until(lambda: self.history("--filter", "incident.ended"))
        paused, = self.json("history")["incidents"]
        self.assertEqual(paused["advice"], advice)
        self.assertIn(advice, self.done("why"))
        self.report(nodes=[NODES[0]])
        self.forecast()
        self.assertEqual(self.json("history")["incidents"], [{**paused, "advice": None}])
        self.assertNotIn("resume", self.done("why"))

    def report_clone(self, state, first, second, promoted=1):
        self.report(groups=[group("sql", state)],
                    resources=[resource(f"s@n{n}", "sql", each, str(n), instance=True, promotable=True, promoted=n == promoted)
                               for n, each in ((1, first), (2, second))])
        self.forecast()

    def test_a_clone_that_serves_is_not_down(self):
        self.start()
        self.report_clone("Online", "Online", "Online")
        self.causes[guid("sql")] = {"cause": "resource-failed", "planned": False, "summary": "the replica failed"}
        self.report_clone("PartialOnline", "Online", "Failed")
        until(lambda: self.history("--filter", "incident.began"))
        text = self.done("why", "sql")
        self.assertRegex(text, r"^Group: sql, DEGRADED .*\n.*\nWhen: .* so far, without downtime\n")
        self.assertNotIn("group offline", text)
        self.assertNotIn("resource cleanup", text)
        self.assertIn("make sure that a primary really runs", text)
        self.assertIn("'clusport group online sql'", text)
        for command in ("history",), ("top", "-1"):
            self.assertRegex(self.done(*command), r" sql +DEGRADED ")
        self.report_clone("Failed", "Failed", "Failed", None)
        until(lambda: len(self.history("--filter", "incident.began")) == 2)
        self.assertRegex(self.done("why", "sql"), r"^Group: sql, ONGOING")

    def test_a_replica_that_keeps_failing_does_not_stop_its_clone(self):
        self.start()
        self.report_clone("Online", "Online", "Online")
        self.causes[guid("sql")] = {"cause": "resource-failed", "planned": False, "summary": "the replica failed", "resource": guid("s@n2")}
        for count in 1, 2:
            failure = {"failure": f"crash {count}", "failure_time": int(time.time()) + count}
            for state, of_group in ("Failed", "PartialOnline"), ("OnlinePending", "Pending"):
                self.report(groups=[group("sql", of_group)],
                            resources=[resource("s@n2", "sql", state, "2", instance=True, promotable=True, restarts=True, **failure)])
            until(lambda: (self.json("why", "sql")["incident"] or {}).get("count") == count)
        self.forecast()
        self.assertRegex(self.done("why", "sql"), r"\nState of s@n2: ")
        self.assertNotIn("group offline", self.done("why", "sql"))

    def test_the_advice_is_that_of_status(self):
        self.start()
        self.report_clone("Online", "Online", "Online")
        self.causes[guid("sql")] = {"cause": "resource-failed", "summary": "the replica failed"}
        self.report_clone("PartialOnline", "Online", "Failed")
        until(lambda: self.json("why", "sql")["incident"])
        self.forecast()
        problems = {each["key"]: each for each in self.json("status")["problems"]}
        advice = self.done("why", "sql").split("\nWhat to do: ")[1]
        self.assertEqual(advice.split(), problems["group:sql"]["advice"].split())

    def test_without_quorum(self):
        self.start(groups=[group("web"), group("db")], resources=[resource("page", "web"), resource("data", "db")])
        self.report_web("Offline")
        until(lambda: self.history("--filter", "incident.began"))
        self.send(report="quorum", quorate=False)
        gap, = until(lambda: self.json("history")["gaps"])
        self.assertIsNone(gap["ended"])
        incident, = self.json("history")["incidents"]
        self.assertGreaterEqual(gap["began"], incident["began"])
        self.assertTrue(incident["has_gap"])
        self.assertEqual(self.json("why", "db")["gaps"], [gap])
        for command in ("history",), ("history", "db"), ("why",), ("why", "db"), ("why", "node2"):
            text = self.done(*command)
            self.assertRegex(text, r"^NOTHING IS KNOWN since \w+ \d\d [\d:]+: this node has no quorum")
            self.assertNotRegex(text, r"(?m)no incidents$|so far")
        self.assertEqual(self.json("history", "--until", "1d")["gaps"], [])
        self.send(report="quorum", quorate=True)
        until(lambda: all(gap["ended"] for gap in self.json("history")["gaps"]))


if __name__ == "__main__":
    main()
