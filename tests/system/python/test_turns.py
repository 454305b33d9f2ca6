#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Of several copies of a controller one acts: in Python, and as a hook of `clusport watch`."""

import asyncio
import json
import logging
import os
import signal
import subprocess
import sys
import time

import clusport
from commands import CliTest, outcome
from files import read, write
from harness import LIMIT, main, until
from replicated import ClusterTest

KINDS = "group.added,group.deleted"
# It prints each event, and works on one that is named "slow" until its input ends.
COPY = """
import sys, clusport
for e in clusport.watch("group.added,registry.value,port.*", once_per_cluster=sys.argv[1], limit=1):
    print(e.turn, e.kind if e.kind.startswith("port.") else e.new if e.kind == "registry.value"
          else e.name, flush=True)
    if "slow" in (e.name, e.new):
        sys.stdin.read()
"""


def words(events):
    return [e.kind if e.kind.startswith("port.") else e.name + "*" * e.initial for e in events]


def take(events, count):
    return [events.next(LIMIT) for _ in range(count)]


class Copies(CliTest):
    def start_copy(self, name, **options):
        reading, writing = os.pipe()
        copy = self.spawn_program(sys.executable, "-c", COPY, name, stdin=reading, stderr=None,
                                  **options)
        os.close(reading)
        copy.hold = os.fdopen(writing)
        self.addCleanup(copy.hold.close)
        return copy

    def await_line(self, copy, word):
        """Returns the turn of the next event with this word. Only the port's own may come first."""
        while True:
            turn, got = copy.stdout.readline().split()
            if got == word:
                return int(turn)
            self.assertIn(got, ("port.stale", "port.current"))


class OneMachine(Copies):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.log = write(f"{self.service.folder}/calls")

    def add(self, *groups):
        self.do(*(f"group create {name}" for name in groups))

    def watch(self, kinds=KINDS, **options):
        events = clusport.watch(kinds, **{"once_per_cluster": "r", "groups": "g*", **options})
        self.addCleanup(events.close)
        return events

    def reader(self, name="r"):
        return next(each for each in self.json("status")["readers"] if each["name"] == name)

    def stuck(self):
        return [p for p in self.json("status")["problems"] if p["key"] == "cluster:reader-stuck"]


class Python(OneMachine):
    def test_a_standby_continues_after_the_last_acknowledgement(self):
        first, second = self.watch(), self.watch(KINDS + ",port.*", once_per_cluster="R")
        self.add("g1", "g2", "g3")
        got = take(first, 2)
        self.assertEqual(words(got), ["g1", "g2"])
        stale = second.next(LIMIT)
        self.assertEqual((stale.kind, stale.new, stale.turn), ("port.stale", "standby", 0))
        self.assertEqual((second.next(0), second.position), (None, None))
        self.assertEqual(self.reader(), {
            "name": "r", "state": "held", "node": "node1", "pid": os.getpid(), "turn": got[0].turn,
            "revision": got[1].revision - 1, "wait_ms": 75000})
        self.assertRegex(self.done("status"), rf"\nr +held +node1 +{os.getpid()}\n")
        first.close()
        later = take(second, 3)
        self.assertEqual(words(later), ["g2", "g3", "port.current"])
        self.assertGreater(min(e.turn for e in later), got[0].turn)
        second.save()
        self.assertEqual(self.reader()["wait_ms"], 15000)
        second.close()
        self.assertEqual(self.reader()["state"], "free")
        self.assertEqual(words(self.watch(since=0, timeout=0)), [])

    def test_each_turn_has_a_snapshot_even_an_empty_one(self):
        first, second = (self.watch(initial=True) for _ in range(2))
        batches = first.batches()
        self.assertEqual(next(batches), [])
        self.add("g1")
        self.assertEqual(words(next(batches)), ["g1"])
        with self.watch(initial=True, timeout=0) as third:
            self.assertRaisesRegex(clusport.Timeout, "another copy has the turn", list, third)
        self.do("group create g2", "group delete g1", "group create g3")
        first.close()
        self.assertEqual(words(next(second.batches())), ["g2*", "g3*"])

    def test_a_turn_survives_the_service(self):
        self.add("g1")
        first, second = self.watch(KINDS + ",port.*", initial=True), self.watch(initial=True)
        before = take(first, 2)
        self.assertEqual(words(before), ["g1*", "port.current"])
        self.service.kill()
        self.assertEqual(words(take(first, 1)), ["port.stale"])
        self.service.start()
        self.add("g2")
        after = [e for e in take(first, 2) if e.kind == "group.added"]
        self.assertEqual((words(after), after[0].turn), (["g2"], before[0].turn))
        self.assertIsNone(second.next(0))

    def test_a_port_is_current_again_after_a_loss(self):
        self.watch(timeout=0).close()
        self.add("g1", "g2", "g3")
        self.service.stop()
        self.service.start(options=("--keep-changes", "1"))
        self.add("g4")
        self.service.restart(signal.SIGTERM)
        events = self.watch("port.*")
        self.assertEqual(words(take(events, 3)), ["port.stale", "port.lost", "port.current"])

    def test_a_restore_begins_a_turn_with_a_snapshot(self):
        os.mkdir(backup := f"{self.service.folder}/backup", 0o700)
        self.add("g1")
        self.done("backup", backup)
        self.add("g2")
        events = self.watch(KINDS + ",port.*", initial=True)
        before = take(events, 3)
        self.done("backup", "--restore", backup)
        after = []
        while not after or after[-1].kind != "port.current":
            after += take(events, 1)
        self.assertEqual(words(after[:1] + after[-2:]), ["port.stale", "g1*", "port.current"])
        self.assertGreater(after[-2].turn, before[0].turn)

    def test_only_the_exit_of_a_local_program_is_proof(self):
        first = self.start_copy("r")
        turn = self.await_line(first, "port.current")
        self.add("slow")
        self.await_line(first, "slow")
        self.service.kill()
        first.kill()
        first.wait()
        self.service.start()
        self.forward(path := f"{self.service.folder}/forwarded", self.service)
        far = self.start_copy("r", env=dict(os.environ, CLUSPORT_SOCKET=path))
        began = time.monotonic()
        self.assertGreater(self.await_line(far, "slow"), turn)
        self.assertLess(time.monotonic() - began, 16, "it has waited for the reservation")
        far.kill()
        until(lambda: self.reader()["state"] == "reserved")
        self.assertIsNone(self.watch(groups=None).next(0))

    def test_async(self):
        async def follow():
            async with clusport.watch_async(KINDS, groups="g*", once_per_cluster="r", since=0,
                                            timeout=0) as events:
                return [event async for event in events]
        self.add("g1", "g2")
        self.assertEqual(words(asyncio.run(follow())), ["g1", "g2"])
        self.assertEqual(asyncio.run(follow()), [])

    def test_wrong_arguments(self):
        for options, text in (({"position": self.log}, "exclude each other"),
                              ({"limit": 0}, "`limit` must be"),
                              ({"since": 1 << 40}, "has not reached"),
                              ({"once_per_cluster": ""}, "name")):
            with self.assertRaisesRegex(clusport.Error, text):
                self.watch(**options)
        self.assertNotIn("readers", self.json("status"))
        with clusport.watch() as plain:
            self.assertEqual(clusport._api.lib.ClusportAcknowledge(plain._port), 87)
        self.assertEqual(clusport._api.lib.ClusportAcknowledge(0), 6)


class Hooks(OneMachine):
    def once(self, *arguments):
        return "watch", "--once-per-cluster", "r", "--group", "g*", "--filter", KINDS, *arguments

    def test_a_name_is_listed_until_it_is_forgotten(self):
        hook = self.once("--timeout", "0", "--exec", "echo $CLUSPORT_NAME")
        self.assertEqual(self.json("reader", "list")["readers"], [])
        self.assertIn("there is no reader 'r'", self.refused(1, "reader", "forget", "r"))
        with self.watch():
            self.assertRegex(self.do("reader list"), rf"\nr +held +node1 +{os.getpid()} ")
            self.assertIn("is read on node 'node1'", self.refused(1, "reader", "forget", "r"))
        self.watch(once_per_cluster="other").close()
        self.add("g1")
        reader = self.reader()
        self.assertEqual(self.json("reader", "list")["readers"][0], {**reader, "state": "free", "lag": self.revision() - reader["revision"]})
        self.do("reader forget R")
        self.service.restart()
        self.assertEqual([each["name"] for each in self.json("reader", "list")["readers"]], ["other"])
        self.assertEqual(outcome(*hook), (124, "", ""))

    def test_each_turn_begins_with_the_state(self):
        hook = self.once("--initial", "--batch", "--timeout", "0", "--exec",
                         'echo $CLUSPORT_TURN $(grep -c "\\"turn\\":$CLUSPORT_TURN,")')
        empty = self.done(*hook).split()
        self.add("g1", "g2")
        full = self.done(*hook).split()
        self.assertEqual((empty[1:], full[1:]), (["0"], ["2"]))
        self.assertGreater(int(full[0]), int(empty[0]))
        self.watch()
        self.assertEqual(outcome(*hook)[:2], (124, ""))

    def test_a_restart_neither_ends_nor_repeats_a_call(self):
        hold = write(f"{self.service.folder}/hold")
        hook = self.once("--since", "0", "--exec", f"""echo begin $CLUSPORT_NAME >>{self.log}
            while [ -e {hold} ]; do sleep 0.1; done; echo end $CLUSPORT_NAME >>{self.log}""")
        watches = [self.spawn(*hook) for _ in range(2)]
        self.add("g1")
        until(lambda: read(self.log))
        turn = self.reader()["turn"]
        self.service.restart()
        self.add("g2")
        for watch in watches:
            self.await_port(watch)
        until(lambda: self.reader()["state"] == "held")
        os.unlink(hold)
        until(lambda: "end g2" in read(self.log))
        self.assertEqual(read(self.log).splitlines(), ["begin g1", "end g1", "begin g2", "end g2"])
        self.assertEqual(self.reader()["turn"], turn)

    def test_a_retry_outlasts_the_service(self):
        hold = write(f"{self.service.folder}/hold")
        self.add("g1")
        watch = self.spawn(*self.once("--since", "0", "--exec", f"""[ -e {hold} ] || exec echo done
            echo begin; while [ -e {hold} ]; do sleep 0.1; done; exit 75"""))
        self.assertEqual(watch.stdout.readline(), "begin\n")
        self.service.stop()
        os.unlink(hold)
        until(lambda: "retrying" in watch.stderr.readline())
        with self.assertRaises(subprocess.TimeoutExpired):  # a call gives up after 5 seconds
            watch.wait(8)
        self.service.start()
        until(lambda: self.reader()["wait_ms"] == 0, "the end of the closed port's reservation", 40)
        self.assertEqual(watch.stdout.readline(), "done\n")

    def test_a_snapshot_with_hopeless_events_ends(self):
        self.add("g1", "g2", "g3")
        watch = self.spawn(*self.once("--initial", "--retry", "1s", "--exec",
                                      '[ $CLUSPORT_NAME != g3 ] && exit 75; echo $CLUSPORT_NAME'))
        self.assertEqual(watch.stdout.readline(), "g3\n")

    def fail_after_a_snapshot(self, gate, *options):
        """Returns a watch whose hook has failed at g2, and does so while the gate exists."""
        self.add("g1")
        watch = self.spawn(*self.once("--initial", *options, "--exec",
                                      f"[ ! -e {gate} ] || exit 7; echo $CLUSPORT_KIND $CLUSPORT_NAME"))
        self.assertEqual(watch.stdout.readline(), "group.added g1\n")
        write(gate)
        self.add("g2")
        until(lambda: "retrying" in watch.stderr.readline())
        return watch

    def test_no_snapshot_replaces_the_events_behind_a_failure(self):
        gate = f"{self.service.folder}/gate"
        watch = self.fail_after_a_snapshot(gate)
        turn = self.reader()["turn"]
        self.do("group delete g1")
        self.service.restart()
        self.spawn(*self.once("--initial", "--exec", "true"))
        os.unlink(gate)
        self.add("g3")
        until(lambda: self.reader()["state"] == "held")
        self.assertEqual(self.reader()["turn"], turn)
        self.assertEqual([watch.stdout.readline() for _ in range(3)],
                         ["group.added g2\n", "group.deleted g1\n", "group.added g3\n"])

    def test_a_watch_that_was_replaced_does_not_retry(self):
        gate = f"{self.service.folder}/gate"
        watch = self.fail_after_a_snapshot(gate, "--limit", "3s")
        watch.send_signal(signal.SIGSTOP)
        successor = self.spawn(*self.once("--initial", "--batch", "--exec", "echo"))
        successor.stdout.readline()
        self.do("group delete g2")
        os.unlink(gate)
        watch.send_signal(signal.SIGCONT)
        successor.terminate()
        self.assertEqual(watch.stdout.readline(), "group.added g1\n")

    def test_a_hook_that_asks_for_a_retry_passes_its_snapshot_on(self):
        self.add("g1")
        first = self.spawn(*self.once("--initial", "--exec", "exit 75"))
        until(lambda: "retrying" in first.stderr.readline())
        self.assertEqual(self.done(*self.once("--initial", "--count", "1", "--exec", "echo $CLUSPORT_NAME")), "g1\n")

    def test_a_pipe_gets_three_attempts_in_three_turns(self):
        self.add("g1")
        hook = self.once("--since", "0", "--pipe", f"head -1 >>{self.log}")
        self.assertIn("did not confirm", self.refused(1, *hook))
        events = self.parse(read(self.log))
        self.assertEqual([e["name"] for e in events], ["g1"] * 3)
        self.assertEqual(len({e["turn"] for e in events}), 3)


class FrozenService(OneMachine):
    def freeze_during_a_call(self, kinds=KINDS):
        """Returns a watch whose call outlasts a renewal of its turn, which gets no answer."""
        self.add("g1", "g2")
        self.addCleanup(self.service.process.send_signal, signal.SIGCONT)
        watch = self.spawn("watch", "--once-per-cluster", "r", "--since", "0", "--group", "g*",
                           "--filter", kinds, "--exec", f"""[ $CLUSPORT_KIND = group.added ] ||
            exec echo $CLUSPORT_KIND
            echo begin; kill -STOP {self.service.process.pid}; sleep 2; echo end""")
        until(lambda: watch.stdout.readline() == "begin\n")
        return watch

    def stop_and_see_it_wait(self):
        watch = self.freeze_during_a_call()
        watch.terminate()
        self.assertEqual(watch.stdout.readline(), "end\n")
        with self.assertRaises(subprocess.TimeoutExpired):  # an acknowledgement waits 3 seconds
            watch.wait(5)
        return watch

    def test_a_stop_waits_until_the_position_is_stored(self):
        watch = self.stop_and_see_it_wait()
        self.service.process.send_signal(signal.SIGCONT)
        self.assertEqual(watch.wait(LIMIT), -signal.SIGTERM)
        self.assertEqual(words(take(self.watch(), 1)), ["g2"])

    def test_a_stop_does_not_wait_for_a_service_that_is_gone(self):
        watch = self.stop_and_see_it_wait()
        self.service.kill()
        self.assertEqual(watch.wait(LIMIT), -signal.SIGTERM)

    def test_a_hook_still_hears_that_it_is_stale(self):
        watch = self.freeze_during_a_call(KINDS + ",port.stale")
        self.assertEqual([watch.stdout.readline() for _ in range(2)], ["end\n", "port.stale\n"])


class HungHolders(OneMachine):
    def test_a_frozen_one_is_replaced_and_a_stuck_one_is_shown(self):
        """Both take long, so they run at once."""
        frozen, stuck = self.start_copy("frozen"), self.start_copy("stuck")
        turn = self.await_line(frozen, "port.current")
        self.await_line(stuck, "port.current")
        successor, standby = self.start_copy("frozen"), self.start_copy("stuck")
        successor.hold.close()
        frozen.send_signal(signal.SIGSTOP)
        self.assertEqual(self.stuck(), [])
        self.add("slow", "next")
        stuck_turn = self.await_line(stuck, "slow")
        self.assertRegex(json.dumps(until(self.stuck)), rf"node1.*'stuck'.*process {stuck.pid} ")

        self.assertGreater(self.await_line(successor, "slow"), turn)
        frozen.send_signal(signal.SIGCONT)
        self.assertEqual(frozen.stdout.readline(), "0 port.stale\n")
        stuck.hold.close()
        self.assertEqual(self.await_line(stuck, "next"), stuck_turn)
        until(lambda: not self.stuck())
        for copy, rest in (frozen, ""), (standby, "0 port.stale\n"):
            copy.kill()
            self.assertEqual(copy.stdout.read(), rest)


class SeveralNodes(ClusterTest, Copies):
    def test_the_successor_of_a_cut_holder_waits(self):
        def readers():
            return json.loads(second.run("status", "--format", "json").stdout)["readers"]
        first, second, _ = self.nodes
        self.start_all()
        second.set_value("created")
        holder = self.start_copy("r", env=dict(os.environ, CLUSPORT_SOCKET=first.socket))
        turn = self.await_line(holder, "port.current")
        successor = self.start_copy("r", env=dict(os.environ, CLUSPORT_SOCKET=second.socket))
        successor.hold.close()
        until(lambda: second.set_value("slow"))
        self.await_line(holder, "slow")
        until(lambda: f"process {holder.pid} " in second.run("status", "--format", "json").stdout,
              "another node's report of the stuck holder")
        self.network.cut([0, 1, 1])
        self.network.tell()
        began = time.monotonic()
        until(lambda: readers()[0]["state"] == "reserved")
        self.assertEqual((readers()[0]["node"], readers()[0]["pid"]), ("node1", holder.pid))
        self.assertGreater(self.await_line(successor, "slow"), turn)
        self.assertGreaterEqual(time.monotonic() - began, 15)
        self.network.merge()
        self.wait_until_well()
        holder.hold.close()
        self.assertEqual(holder.stdout.readline(), "0 port.stale\n")
        until(lambda: second.set_value("later"))
        self.await_line(successor, "later")
        holder.kill()
        self.assertEqual(holder.stdout.read(), "")


if __name__ == "__main__":
    logging.getLogger("clusport").setLevel(logging.ERROR)  # selections begin empty
    main()
