#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""No client takes last known states for present ones: neither in a snapshot, nor on a port that is
current. service/test_sick_disks.py has the disk that hangs."""

import json
import os
import resource
import signal
import subprocess

from commands import CliTest, outcome
from files import write, write_script
from gateway import Gateway, next_event
from harness import LIMIT, main, until
from replicated import ClusterTest
from scripted_adapter import PacemakerTest, group
from scripted_adapter import resource as reported_resource

CURRENCY = "watch", "--filter", "resource.state,port.*", "--format", "json"
INITIAL = "watch", "--initial", "--filter", "group.state", "--object", "group/web"
MAY_BE_LOST = "a node may just have been lost"


def next_change(watch: "subprocess.Popen[str]") -> tuple[str, str]:
    assert watch.stdout
    event = json.loads(watch.stdout.readline())
    return event["kind"], event.get("new") or ""


class WithoutQuorum(PacemakerTest):
    """The group moves to node2 while quorum is lost."""

    def setUp(self) -> None:
        super().setUp()
        self.start(groups=[group("web")])
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["quorate"] is False)

    def regain_quorum(self) -> None:
        revision = self.revision()
        self.report(groups=[{**group("web"), "owner": "2"}], quorate=False)
        until(lambda: self.revision() > revision)
        self.send(report="quorum", quorate=True)

    def test_the_command_line_waits(self) -> None:
        self.assertEqual(outcome(*INITIAL, "--timeout", "0")[:2], (124, ""))
        self.assertEqual(outcome(*INITIAL, "--timeout", "10ms", "--exec", "echo")[:2], (124, ""))
        forwarded = f"{self.service.folder}/forwarded"
        self.forward(forwarded, self.service)
        first = *INITIAL, "--count", "1"
        hook = self.spawn(*first, "--exec", "echo $CLUSPORT_OWNER")
        printer = self.spawn("--socket", forwarded, *first, "--format", "json")
        for watch in hook, printer:
            self.assertIn("no quorum; waiting for it", watch.stderr.readline())
        self.regain_quorum()
        self.assertEqual((hook.stdout.read(), hook.wait(LIMIT)), ("node2\n", 0))
        event = json.loads(printer.stdout.read())
        self.assertEqual((event["initial"], event["owner"]), (True, "node2"))

    def test_the_registry_is_only_the_last_known(self) -> None:
        code, _, errors = outcome("registry", "list")
        self.assertEqual((code, "only the last known values" in errors), (0, True))

    def test_a_stream_waits(self) -> None:
        gateway = Gateway(self)
        with gateway.open("/api/v1/events?initial=1&follow=0&object=group/web") as stream:
            self.assertEqual(next_event(stream)[1], "begin")
            self.assertEqual(stream.readline(), b": still here\n")
            self.assertIn("web", gateway.get("/api/v1/status")[1])
            self.regain_quorum()
            self.assertEqual(next_event(stream)[2]["owner"], "node2")
            self.assertEqual(next_event(stream)[1], "caught-up")


class WithoutPacemaker(PacemakerTest):
    def test_ports_are_stale_until_pacemaker_answers_again(self) -> None:
        self.start(groups=[group("web")], resources=[reported_resource("page", "web")])
        watch = self.spawn(*CURRENCY)
        self.assertEqual(next_change(watch), ("port.current", ""))
        self.send(report="unavailable", detail="Pacemaker does not answer on this node")
        self.assertEqual(next_change(watch), ("port.stale", "checking"))
        self.report(**self.first)
        self.assertEqual(next_change(watch), ("port.current", ""))


class OneMachine(CliTest):
    def setUp(self) -> None:
        self.service = self.new_service()
        self.service.start()
        self.running, self.gate = f"{self.service.folder}/running", f"{self.service.folder}/gate"
        script = write_script(f"{self.service.folder}/app", f"""case $1 in
            Online) touch {self.running} ;;
            LooksAlive | IsAlive) flock {self.gate} test -e {self.running} ;;
            esac""")
        self.do("group create web",
                f"resource create app --group web --type 'Generic Script' ScriptFilepath={script}",
                "resource set app --common RestartAction=0", "group online web --wait")

    def watch_until_current(self, *options: str) -> "subprocess.Popen[str]":
        watch = self.spawn(*options, *CURRENCY)
        self.assertEqual(next_change(watch), ("port.current", ""))
        return watch

    def limit_files(self, size: int) -> None:
        limits = size, resource.RLIM_INFINITY
        resource.prlimit(self.service.process.pid, resource.RLIMIT_FSIZE, limits)

    def test_ports_are_stale_until_a_failed_journal_works_again(self) -> None:
        forwarded = f"{self.service.folder}/forwarded"
        self.forward(forwarded, self.service)
        watches = [self.watch_until_current(), self.watch_until_current("--socket", forwarded)]
        self.limit_files(1)
        os.unlink(self.running)
        self.refused(1, "group", "create", "db")
        watches.append(self.spawn(*CURRENCY))
        for watch in watches:
            self.assertEqual(next_change(watch), ("port.stale", "journal-failed"))
        self.assertEqual(outcome(*INITIAL, "--timeout", "0")[:2], (124, ""))
        self.limit_files(resource.RLIM_INFINITY)
        for watch in watches:
            self.assertEqual(next_change(watch), ("resource.state", "Failed"))
            self.assertEqual(next_change(watch), ("port.current", ""))

    def test_ports_are_stale_until_a_restarted_service_has_checked(self) -> None:
        self.service.kill()
        os.unlink(self.running)
        holder = self.spawn_program("flock", write(self.gate), "sh", "-c", "echo; cat",
                                    stdin=subprocess.PIPE)
        holder.stdout.readline()
        self.service.start()
        watch = self.spawn(*CURRENCY)
        self.assertEqual(next_change(watch), ("port.stale", "checking"))
        holder.stdin.close()
        while (change := next_change(watch))[0] != "port.current":
            state = change[1]
        self.assertEqual(state, "Failed")


class SeveralNodes(ClusterTest, CliTest):
    def watch_follower(self) -> "subprocess.Popen[str]":
        self.start_all()
        leader = self.nodes[0].journals()["leader"]
        self.leader = next(node for node in self.nodes if node.name == leader)
        self.follower = next(node for node in self.nodes if node.name != leader)
        watch = self.spawn(*CURRENCY, env=self.follower.environment)
        until(lambda: next_change(watch)[0] == "port.current")
        return watch

    def test_a_port_is_stale_while_corosync_waits_for_long(self) -> None:
        watch = self.watch_follower()
        self.network.hold(self.follower.number, 15)
        self.assertEqual(next_change(watch), ("port.stale", "corosync-waits"))
        self.assertEqual(next_change(watch), ("port.current", ""))

    def watch_replicas(self, **variables: str) -> "subprocess.Popen[str]":
        """The guard's preview has actions, so another replica lags."""
        state = {"groups": [group("pair")],
                 "resources": [reported_resource("db1", "pair", promotable=True, promoted=True),
                               reported_resource("db3", "pair", node="3", promotable=True)]}
        promotion = {"action": "promote", "resource": "db3", "to": "node3"}
        for node in self.nodes:
            node.variables.update(TEST_STATE=", " + json.dumps(state)[1:-1], TEST_GRANTS="1",
                                  TEST_ACTIONS=json.dumps(promotion), **variables)
        return self.watch_follower()

    def drain_during_and_after_a_wait(self, watch: "subprocess.Popen[str]") -> None:
        self.network.hold(self.follower.number, 15)
        self.assertEqual(next_change(watch), ("port.stale", "corosync-waits"))
        self.assertIn(MAY_BE_LOST, self.follower.run("node", "drain", "node1").stderr)
        self.assertEqual(next_change(watch), ("port.current", ""))
        self.assertEqual(self.follower.run("node", "drain", "node1").returncode, 0)

    def test_no_replica_is_chosen_while_corosync_waits(self) -> None:
        self.drain_during_and_after_a_wait(self.watch_replicas())

    def test_no_replica_is_chosen_without_a_preview_while_corosync_waits(self) -> None:
        self.drain_during_and_after_a_wait(self.watch_replicas(TEST_FAILS="preview"))

    def test_no_replica_is_chosen_on_a_node_that_corosync_has_lost(self) -> None:
        self.watch_replicas()
        self.nodes[2].stop()
        until(lambda: self.nodes[0].set_value("without its service"))
        self.assertEqual(self.nodes[0].run("node", "drain", "node1").returncode, 0)
        self.network.stop(3, 9999)
        until(lambda: self.nodes[0].set_value("without its Corosync"))
        self.assertIn(MAY_BE_LOST, self.nodes[0].run("node", "drain", "node1").stderr)

    def test_a_service_that_was_frozen_gives_no_old_snapshot(self) -> None:
        watch = self.watch_follower()
        self.follower.process.send_signal(signal.SIGSTOP)
        self.assertEqual(next_change(watch), ("port.stale", "no-answer"))
        self.network.hold(self.follower.number, 2)
        self.assertTrue(self.leader.set_value("newest"))
        self.follower.process.send_signal(signal.SIGCONT)
        late = self.spawn("watch", "--initial", "--filter", "registry.value", "--format", "json",
                          env=self.follower.environment)
        events = map(json.loads, late.stdout)
        self.assertTrue(next(each for each in events if each["name"] == "Test").get("initial"))


if __name__ == "__main__":
    main()
