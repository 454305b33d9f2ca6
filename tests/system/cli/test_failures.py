#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A failure has fields, which events, hooks, alert agents, the HTTP stream and an incident's steps share."""

import json
import os

from commands import DUMMY, CliTest
from files import write, write_script
from gateway import Gateway, next_event
from harness import main, until
from scripted_adapter import NODES, PacemakerTest, group, resource

FACTS = "operation", "outcome", "result", "exit_code", "signal"
HOOK = "echo " + ",".join(f"$CLUSPORT_FAILURE_{name.upper()}" for name in ("node", *FACTS))
ALERT = "echo $CRM_alert_task $CRM_alert_node $CRM_alert_rc $CRM_alert_status"
MISLEADING = "echo 'stop on db7 timed out; it ended with exit code 9 (exit code 5)' >&2"


class Failures(CliTest):
    def initial(self, name):
        return self.lines("watch", "--initial", "--timeout", "0", "--object", f"resource/{name}")[0].get("failure")

    def check(self, name, alert, **facts):
        """The resource has failed once."""
        self.await_state("failed", name)
        selection = "--filter", "resource.state", "--object", f"resource/{name}"
        events = self.history(*selection)
        self.assertEqual([event["failure"] for event in events if "failure" in event], [facts])
        failed, = (event for event in events if event["new"] == "Failed")
        self.assertEqual((failed["failure"], self.initial(name)), (facts, facts))
        only = "watch", "--since", str(failed["revision"] - 1), "--count", "1", *selection
        self.assertEqual(self.done(*only, "--exec", f"{HOOK}; {ALERT}").splitlines(),
                         [",".join(str(facts.get(key, "")) for key in ("node", *FACTS)), alert])
        return failed

    def check_stream(self, failed):
        with Gateway(self).open(f"/api/v1/events?since={failed['revision'] - 1}&filter=resource.state") as stream:
            self.assertEqual(until(lambda: next_event(stream)[2].get("failure")), failed["failure"])


class OneMachine(Failures):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.end = f"{self.service.folder}/end"

    def start(self, name, kind, *properties):
        self.done("group", "create", name)
        self.done("resource", "create", name, "--group", name, "--type", kind, "RestartAction=0", *properties)
        self.done("group", "online", name)

    def check(self, name, alert, **facts):
        failed = super().check(name, alert, node="node1", **facts)
        step, = until(lambda: [each for incident in self.json("history", name)["incidents"] for each in incident["steps"] if each["kind"] == "fail"])
        self.assertEqual({key: step[key] for key in FACTS if key in step}, facts)
        return failed

    def test_how_an_application_has_ended(self):
        ends = {"exits": "exit 3", "quits": "exit 0", "crashes": "ulimit -c 0; kill -SEGV $$"}
        for name, end in ends.items():
            self.start(name, "Generic Application", f"CommandLine=until [ -e {self.end} ]; do sleep 0.1; done; {MISLEADING}; {end}")
        for name in ends:
            self.await_state("online", name)
        write(self.end)
        found = {"operation": "monitor", "outcome": "failed", "result": 7}
        self.check_stream(self.check("exits", "monitor node1 3 4", **found, exit_code=3))
        self.check("quits", "monitor node1 7 4", **found, exit_code=0)
        self.check("crashes", "monitor node1 1 4", **found, signal=11)

    def test_failed_starts(self):
        script = write_script(f"{self.service.folder}/script", f"[ $1 != Online ] || {{ {MISLEADING}; exit 4; }}")
        slow = write_script(f"{self.service.folder}/slow", f"[ $1 != Online ] || {{ {MISLEADING}; sleep 1000; }}")
        self.start("job", "Generic Application", f"CommandLine={MISLEADING}; exit 2", "WaitForExit=1")
        self.start("script", "Generic Script", f"ScriptFilepath={script}")
        self.start("nowhere", "Generic Application", "CommandLine=true", "CurrentDirectory=/no/such/directory")
        self.start("slow", "Generic Script", f"ScriptFilepath={slow}", "PendingTimeout=3000")
        self.check("job", "start node1 2 4", operation="start", outcome="failed", result=1, exit_code=2)
        self.check("script", "start node1 4 4", operation="start", outcome="failed", result=1, exit_code=4)
        self.check("nowhere", "start node1 5 4", operation="start", outcome="failed", result=5)
        self.check("slow", "start node1 1 2", operation="start", outcome="timed-out")

    def test_an_agent_that_answers_has_run(self):
        script = write_script(f"{self.service.folder}/script", "exit 0")
        self.start("app", "Generic Script", f"ScriptFilepath={script}", "PendingTimeout=2000")
        self.await_state("online", "app")
        os.remove(script)
        self.done("resource", "offline", "app")
        self.check("app", "stop node1 5 4", operation="stop", outcome="failed", result=5)

    def test_the_facts_outlast_a_restart_and_go_with_the_state(self):
        self.do("group create app", f"resource create app --group app {DUMMY} RestartAction=0", "group online app --wait", "resource fail app")
        self.check("app", "monitor node1 1 4", outcome="simulated")
        self.service.restart()
        self.assertEqual(self.initial("app"), {"outcome": "simulated", "node": "node1"})
        self.do("resource online app --wait")
        self.assertIsNone(self.initial("app"))


class Pacemaker(Failures, PacemakerTest):
    def fail_on(self, name, shown_on, text, **facts):
        self.report(resources=[resource(name, "web", "Failed", shown_on, detail=text, failure=text, failure_time=1000,
                                        **({"failure_facts": facts} if facts else {}))])

    def test_the_node_of_the_failure_is_not_always_that_of_the_resource(self):
        names = "moved", "stays", "left", "twice"
        self.start(nodes=[*NODES, {"id": "far", "name": "far", "state": "Up"}], groups=[group("web")],
                   resources=[resource(name, "web") for name in names])
        facts = {"operation": "promote", "outcome": "failed", "result": 7, "signal": 9}
        self.fail_on("moved", "1", "promote on node3 failed", node="3", **facts)
        self.check_stream(self.check("moved", "promote node3 7 4", node="node3", **facts))
        self.fail_on("stays", "far", "promote on far failed", node="far", **facts)
        self.check("stays", "promote far 7 4", node="far", **facts)
        self.fail_on("left", "1", "promote on far failed", node="far", **facts)
        self.check("left", "promote far 7 4", **facts)
        self.fail_on("twice", "1", "active on node1 and node2")
        self.await_state("failed", "twice")
        self.assertNotIn('"failure":', json.dumps(self.history("--object", "resource/twice")))


if __name__ == "__main__":
    main()
