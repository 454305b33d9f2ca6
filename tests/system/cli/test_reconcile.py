#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport reconcile`, and the examples that reconcile in shell and in C."""

import json
import os
import signal

from commands import DUMMY, CliTest, outcome
from files import read, write, write_script
from harness import BUILD, LIMIT, SOURCE, main, until
from scripted_adapter import PacemakerTest, group, resource

WEB = "reconcile", "--group", "web*"


def next_state(process):
    """Returns the objects of the next line by their names."""
    return {each["name"]: each for each in json.loads(process.stdout.readline())["objects"]}


def await_message(process, text):
    return next(line for line in process.stderr if text in line)


class OneMachine(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.build = os.environ.get("CLUSPORT_RELEASED", BUILD)
        self.service.start()
        self.down = write(f"{self.service.folder}/down")

    def add_web(self):
        self.do("group create web", f"resource create web-1 --group web {DUMMY} fake=a password=hunter2 --unchecked")

    def test_a_single_read(self):
        self.add_web()
        text = self.done(*WEB, "--count", "1")
        state = json.loads(text)
        self.assertEqual((text.count("\n"), state["revision"], state["stale"]), (1, self.revision(), False))
        self.assertEqual([(each["object"], each["name"], each["state"], each["owner"]) for each in state["objects"]],
                         [("group", "web", "Offline", "node1"), ("resource", "web-1", "Offline", "node1")])
        self.assertEqual(state["objects"][1]["properties"], {"fake": "a", "password": ""})

    def test_only_a_difference_is_printed(self):
        process = self.spawn(*WEB)
        self.assertEqual(next_state(process), {})
        self.assertIn("matches nothing", process.stderr.readline())
        self.done("group", "create", "web")
        self.assertEqual(list(next_state(process)), ["web"])
        self.done("group", "create", "other")
        self.service.kill()
        await_message(process, "the present state is unknown: disconnected")
        self.service.start()
        await_message(process, "the present state is known")
        self.done("group", "rename", "other", "web2")
        self.assertEqual(list(next_state(process)), ["web", "web2"])
        process.stdout.close()
        self.assertEqual(process.wait(LIMIT), -signal.SIGPIPE)

    def test_a_failure_is_retried_with_the_newest_state(self):
        self.add_web()
        for failure, limit, message in (("exit 7", "1min", "ends with exit code 7"), ("kill -KILL $$", "1min", "ends with signal 9"),
                                        ("trap 'exit 0' TERM; sleep 600", "2s", "takes longer than 2.0 s")):
            process = self.spawn(*WEB, "--count", "1", "--limit", limit, "--exec", f"grep '{message}' || {{ {failure}; }}")
            self.assertIn(f"{message} at revision", await_message(process, "retrying"))
            self.done("resource", "set", "web-1", f"fake={message}")
            self.assertEqual(next_state(process)["web-1"]["properties"]["fake"], message)
            self.assertEqual(process.wait(LIMIT), 0)

    def test_every_repeats_the_call(self):
        self.assertEqual(self.done(*WEB, "--every", "10ms", "--count", "3", "--exec", 'echo "$CLUSPORT_REVISION,$CLUSPORT_TURN"'),
                         f"{self.revision()},\n" * 3)
        self.assertEqual(outcome(*WEB, "--timeout", "100ms")[0], 124)

    def test_a_stop_lets_the_command_finish_and_ends_the_turn(self):
        self.add_web()
        command = f'echo "$CLUSPORT_TURN"; while [ -e {self.down} ]; do sleep 0.02; done; echo finished'
        first = self.spawn(*WEB, "--once-per-cluster", "dns", "--exec", command)
        turn = int(first.stdout.readline())
        second = self.spawn(*WEB, "--once-per-cluster", "dns", "--exec", command)
        await_message(second, "standing by for the turn of 'dns'")
        first.terminate()
        os.unlink(self.down)
        self.assertEqual((first.stdout.readline(), first.wait(LIMIT)), ("finished\n", -signal.SIGTERM))
        self.assertGreater(int(second.stdout.readline()), turn)
        await_message(second, "this copy has the turn of 'dns'")

    def test_mistakes(self):
        for arguments, message in ((["--count", "0"], "--count must be"), (["--every", "0"], "--every must be"),
                                   (["--limit", "0"], "--limit must be"), (["--exec", " "], "--exec needs a command"),
                                   (["--object", "registry"], "does not have the registry"), (["--object", "nod"], "nod")):
            self.assertIn(message, self.refused(2, "reconcile", *arguments))
        self.assertIn("cannot claim the name", self.refused(1, "reconcile", "--once-per-cluster", ""))
        code, _, errors = outcome("reconcile", "--exec", "/no/such/program")
        self.assertEqual((code, "'/no/such/program' cannot be run" in errors), (1, True), errors)

    def test_the_shell_example_repeats_a_reload_that_hangs(self):
        folder = self.service.folder
        self.do("group create web", *(f"resource create web-{i} --group web {DUMMY} ip=192.0.2.{i} --unchecked" for i in (1, 2)),
                "group online web --wait")
        active = write(f"{folder}/active")
        reload = write_script(f"{folder}/reload", f"if rm {self.down} 2>/dev/null; then sleep 600; fi; cp {folder}/backend {active}")
        self.spawn("reconcile", "--object", "resource/web-*", "--limit", "3s",
                   "--exec", f"{SOURCE}/examples/balancer.sh {folder}/backend {reload}")
        until(lambda: not os.path.exists(self.down), "the first reload")
        until(lambda: read(active).count("server") == 2, lambda: read(active))
        self.done("resource", "offline", "web-1", "--wait")
        until(lambda: read(active) == "backend web\n    server 192.0.2.2 192.0.2.2:80\n", lambda: read(active))


class Pacemaker(PacemakerTest):
    def test_no_call_with_last_known_states(self):
        self.start(groups=[group("web"), group("new")], resources=[resource("page", "web"), resource("disk", "new")])
        self.report(resources=[resource("disk", "new", "Offline", "", unprobed_on={"1": True})])
        until(lambda: "yet to probe" in self.done("resource", "show", "disk"))
        known, unknown = self.spawn(*WEB), self.spawn("reconcile", "--group", "new")
        self.assertEqual(next_state(known)["page"]["state"], "Online")
        await_message(unknown, "the present state is unknown: checking")
        self.report(resources=[resource("disk", "new")])
        self.assertEqual(next_state(unknown)["disk"]["state"], "Online")

        self.report(quorate=False)
        await_message(known, "the present state is unknown: no-quorum")
        self.assertEqual(outcome(*WEB, "--count", "1", "--timeout", "1s")[:2], (124, ""))
        self.report_web("Online", "2")
        self.assertEqual(next_state(known)["page"]["owner"], "node2")

    def test_the_c_example(self):
        def address(state):
            return resource("address", "web", state, agent="ocf:heartbeat:IPaddr2", type="IP Address", parameters={"ip": "192.0.2.1"})
        self.start(groups=[group("web")], resources=[address("Online")])
        folder = f"{self.service.folder}/later"
        first = self.spawn_program(f"{BUILD}/examples/reconcile", f"{folder}/hosts")
        self.assertIn("cannot write", first.stderr.readline())
        os.mkdir(folder)
        until(lambda: os.path.exists(f"{folder}/hosts"))
        turn, *hosts = read(f"{folder}/hosts").splitlines()
        self.assertEqual(hosts, ["192.0.2.1 web"])
        self.spawn_program(f"{BUILD}/examples/reconcile", f"{folder}/hosts")
        first.terminate()
        self.assertEqual(first.wait(LIMIT), 0)
        until(lambda: read(f"{folder}/hosts").splitlines()[0] != turn, "the takeover")
        self.report(resources=[address("Offline")])
        until(lambda: read(f"{folder}/hosts").splitlines()[1:] == [], "a file without the address")


if __name__ == "__main__":
    main()
