#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A program resumes without a silent gap: position files, and what a restore does to revisions."""

import asyncio
import errno
import os
import pathlib
import shutil
import threading
import unittest.mock

import clusport
from commands import DUMMY, CliTest, run
from harness import LIMIT, main, until
from replicated import ClusterTest


def names(events):
    return [event.name if event.revision else event.kind for event in events if event.name != "Cluster Group"]


def stored(**options):
    """Returns the names of the groups that were added, and the losses."""
    with clusport.watch("group.added", timeout=0, **options) as events:
        return names(events)


class OneMachine(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.file = pathlib.Path(self.service.folder, "position")
        self.backup = f"{self.service.folder}/backup"
        os.mkdir(self.backup, 0o700)

    def add(self, *groups):
        self.do(*(f"group create {name}" for name in groups))

    def resume(self, **options):
        return stored(position=self.file, **options)

    def resume_by_command(self):
        done = run("watch", "--filter", "group.added", "--position", self.file, "--timeout", "0", "--format", "json")
        return [event["name"] for event in self.parse(done.stdout)] if done.returncode == 124 else done.stderr


class Positions(OneMachine):
    def test_python_and_the_command_line_take_turns(self):
        clusport.watch(position=self.file).close()
        self.add("a")
        self.assertEqual(self.resume_by_command(), ["a"])
        self.add("b")
        self.assertEqual(self.resume(initial=True), ["b"])
        self.assertEqual((self.resume_by_command(), self.resume(since=0)), ([], []))
        with clusport.watch(position=self.file):
            self.assertIn("another clusport uses", self.resume_by_command())
            self.assertRaisesRegex(clusport.Error, "another watch uses", self.resume)

    def test_both_read_the_same_handwritten_files(self):
        n = self.revision()
        self.add("a")
        for data in (f"{n}".encode(), f"# {80 * 'x'}\n\n +0{n} by hand\r\n".encode(), f"{n:#x}#".encode("utf-8-sig"),
                     f"{n}\r\n".encode("utf-16"), f"{n} {17 * 'a'}".encode(),
                     f"{n}\nset by hand\nafter the outage\n".encode(),
                     f"{n} set by hand\nafter the outage\n".encode(),
                     f"{n} by hand\n2027-01-02 after the outage\n".encode(),
                     f"{n}\n2 Jan 2027, by hand\n02.01.2027\n".encode(),
                     f"{n} by hand\n# 2 hooks\n\n".encode(),
                     f"# {80 * 'x'}\r\n{n}\r\n".encode("utf-16"),
                     f"{n:<20}\nrest of a comment\n1\n".encode()):
            for resume in self.resume, self.resume_by_command:
                self.file.write_bytes(data)
                self.assertEqual((resume(), resume()), (["a"], []), data)
        for data in b"\n", b"-1", b"1_0", b"\0" * 53, b"\xff", b"%d" % 2**64, b"%d" % (n + 1000):
            self.file.write_bytes(data)
            self.assertRaisesRegex(clusport.Error, "holds no position|lies ahead", self.resume)
            self.assertRegex(self.resume_by_command(), "holds no position|has not reached")
            self.assertEqual(self.file.read_bytes(), data)

    def test_other_files_that_begin_with_a_number_stay(self):
        self.add("a")
        for data in (b"1 group.added a\n2 group.added b\n", b"1\n2\n", b"1\n/srv/db\n5432\n",
                     b"1 failed:\n  no disk\n2 started\n", b"2027-01-02 started\n", b"1 a\n2\n",
                     b"1 \0\1\2", b"1 " * 3000, b"1 # a\n2 # b\n", "1\r\n2\r\n".encode("utf-16")):
            self.file.write_bytes(data)
            self.assertRaisesRegex(clusport.Error, "other data too", self.resume)
            self.assertIn("other data too", self.resume_by_command())
            self.assertEqual(self.file.read_bytes(), data)

    def test_an_event_comes_again_until_it_is_handled(self):
        self.add("a", "b")
        with clusport.Cluster() as cluster:
            for expected, saves in ("a", False), ("a", True), ("b", True):
                with cluster.watch("group.added", objects=[cluster.groups["a"], cluster.groups["b"]], since=0,
                                   position=self.file) as events:
                    self.assertEqual(events.next(LIMIT).name, expected)
                    if saves:
                        events.save()
        self.assertEqual(self.resume(), [])

    def test_an_interrupted_snapshot_starts_over(self):
        self.add("a", "b", "c")
        with clusport.watch("group.added", initial=True, position=self.file) as events:
            self.assertEqual(names([next(events), next(events)]), ["a"])
            self.assertIsNone(events.position)
            events.save()
        with self.assertNoLogs("clusport"):
            self.assertEqual(self.resume(initial=True), ["a", "b", "c"])
        self.assertEqual(self.resume(initial=True), [])
        self.file.write_text("")
        self.assertNotIn("is empty", run("watch", "--initial", "--position", self.file, "--timeout", "0").stderr)
        self.file.write_text("")
        with self.assertLogs("clusport"):
            self.resume()

    def test_a_current_picture_starts_over_after_a_loss(self):
        def by_python():
            with clusport.watch("cluster.*,port.*", position=self.file, initial=True, timeout=0) as events:
                return ["state" if event.initial else event.kind for event in events]

        def by_command():
            done = run("watch", "--filter", "cluster.*,port.*", "--position", self.file, "--initial", "--timeout", "0", "--format", "json")
            return ["state" if event["initial"] else event["kind"] for event in self.parse(done.stdout)]
        for watch in by_python, by_command:
            self.file.write_text("1 0123456789abcdef\n")
            self.assertEqual([watch() for _ in range(3)], [["port.stale", "port.lost"], ["state", "port.current"], ["port.current"]])

    def test_a_program_that_leaves_at_a_loss_recovers(self):
        def follow(initial, fails=False):
            with clusport.watch("cluster.*,port.*", position=self.file, initial=initial) as events:
                for event in events:
                    if fails and event.kind == "port.lost":
                        raise InterruptedError
                    if event.initial or event.kind in ("port.lost", "port.current"):
                        return "state" if event.initial else event.kind
        self.file.write_text("1 0123456789abcdef\n")
        self.assertEqual([follow(True), follow(True)], ["port.lost", "state"])
        self.file.write_text("1 0123456789abcdef\n")
        self.assertRaises(InterruptedError, follow, False, fails=True)
        self.assertEqual([follow(False), follow(False)], ["port.lost", "port.current"])

    def test_only_the_position_of_a_handled_event_must_be_saved(self):
        full = unittest.mock.patch("os.pwrite", side_effect=OSError(errno.ENOSPC, "full"))
        with clusport.watch("group.added", position=self.file) as events, full:
            self.done("registry", "create", "skipped")
            self.assertEqual([events.next(0), events.next(0)], [None, None])
            self.add("a")
            self.assertEqual(events.next(LIMIT).name, "a")
            self.assertRaises(OSError, events.next, 0)
        self.assertEqual(self.resume(), ["a"])

    def test_each_wrong_start_has_its_own_message(self):
        for options, said in (({"since": -1}, "not a revision"), ({"since": 2**64}, "not a revision"), ({"since": 999}, "reached revision 999"),
                              ({"since": 0, "initial": True}, "exclude each other"), ({"since": 0, "filter": "none"}, "matches no kind")):
            self.assertRaisesRegex(clusport.Error, said, clusport.watch, **options)

    def test_it_advances_while_nothing_matches(self):
        async def drain(events):
            return [event async for event in events]

        for watch, loop in (clusport.watch, list), (clusport.watch_async, lambda events: asyncio.run(drain(events))):
            events = watch("node.deleted", position=self.file)
            self.addCleanup(events.close)
            reader = threading.Thread(target=loop, args=[events])
            reader.start()
            self.done("registry", "create", watch.__name__)
            last = self.revision()
            until(lambda: int(self.file.read_text().split()[0]) >= last)
            events.close()
            reader.join(LIMIT)

    def test_it_knows_its_history(self):
        with clusport.watch(position=self.file) as events:
            position = events.position
        self.add("old")
        self.assertEqual(stored(since=list(position)), ["old"])
        self.service.stop()
        shutil.rmtree(self.service.state)
        self.service.start()
        self.add("a", "b")
        self.assertEqual(stored(since=position), ["port.lost"])
        with clusport.watch(position=self.file) as events:  # this run does not handle the loss
            self.assertIn("state was replaced", str(next(events)))
        self.assertEqual(self.resume(), ["port.lost"])
        self.add("c")
        self.assertEqual(self.resume(), ["c"])


class Rollback(OneMachine):
    """The state directory is put back from files, and new changes overtake the lost ones."""

    def setUp(self):
        super().setUp()
        self.far = f"{self.service.folder}/far"
        self.forwarder = self.forward(self.far, self.service)

    def keep_files(self):
        self.service.stop()
        shutil.copytree(self.service.state, self.backup, dirs_exist_ok=True)
        self.service.start()

    def roll_back(self):
        self.service.stop()
        shutil.rmtree(self.service.state)
        shutil.copytree(self.backup, self.service.state)
        self.service.start()
        self.add(*(f"new{i}" for i in range(5)))

    def test_each_position_after_the_copy_shows_the_loss(self):
        with clusport.watch() as events:
            kept = events.position
        self.keep_files()
        lost = []
        for socket in self.service.socket, self.far:
            with clusport.watch("group.added", socket=socket) as events, clusport.watch("node.added", socket=socket) as idle:
                self.add(f"old{len(lost)}")
                self.assertTrue(events.next(LIMIT))
                lost.append(events.position)
                until(lambda: not idle.next(0) and idle.position.revision == self.revision())
                lost.append(idle.position)
            for initial in False, True:
                with clusport.watch("group.added", socket=socket, initial=initial, timeout=0) as events:
                    list(events)
                    lost.append(events.position)
        with clusport.watch(since=lost[0], timeout=0) as events:
            lost += [events.position for _ in events]
        for position in lost:
            self.assertNotIn("port.lost", stored(since=position, socket=self.far))
        self.roll_back()
        self.assertGreater(self.revision(), max(lost).revision)
        for socket in self.service.socket, self.far:
            self.assertEqual(stored(since=kept, socket=socket), [f"new{i}" for i in range(5)])
            for position in lost:
                self.assertEqual(stored(since=clusport.Position(*position, position.time_ns), socket=socket), ["port.lost"], position)

    def test_python_and_the_command_line_share_the_check(self):
        self.keep_files()
        self.add("old")
        files = []
        for resume in self.resume, self.resume_by_command:
            self.file.unlink(missing_ok=True)
            resume()
            files.append(self.file.read_text())
        self.assertEqual(*files)
        self.roll_back()
        revision, history, *check = files[0].split()
        for resume in self.resume, self.resume_by_command:
            self.file.write_text(files[0])
            self.assertEqual((len(resume()), resume()), (1, []))
            # One is of release 1.9. In the other, somebody has edited the revision.
            for text in f"{revision:<20} {history:<31}\n", files[0].replace(revision, str(int(revision) - 1), 1):
                self.file.write_text(text)
                self.assertEqual(resume()[-2:], ["new3", "new4"])
        self.file.write_text(files[0])
        self.assertIn("port.lost", run("watch", "--position", self.file, "--timeout", "0", "--format", "json").stdout)

    def test_a_watch_that_was_cut_off_meanwhile(self):
        self.keep_files()
        self.add("old")
        with clusport.watch("group.added", socket=self.far) as events:
            self.forwarder.kill()
            self.forwarder.wait()
            self.roll_back()
            os.unlink(self.far)
            self.forward(self.far, self.service)
            while events.next(LIMIT).kind != "port.lost":
                pass
            self.add("last")
            self.assertEqual(next(event.name for event in events if event.revision), "last")

    def test_a_named_reader_goes_back_too_and_misses_nothing(self):
        self.assertEqual(stored(once_per_cluster="r"), [])
        self.keep_files()
        self.add("old")
        self.assertEqual(stored(once_per_cluster="r"), ["old"])
        self.roll_back()
        self.assertEqual(stored(once_per_cluster="r"), [f"new{i}" for i in range(5)])


class Restore(OneMachine):
    def test_each_replaced_revision_shows_the_loss(self):
        with clusport.watch() as events:
            before_backup = events.position
        self.do("group create kept", f"resource create r --group kept {DUMMY}", "group online kept --wait", f"backup {self.backup}")
        first = self.revision()
        self.add("old")
        self.resume()
        with clusport.watch() as events:
            self.done("backup", "--restore", self.backup)
            last = max([first, *iter(lambda: events.next(LIMIT).revision, 0)])  # the stop of `r` has revisions too
        self.do("group create new", "group offline kept --wait")
        self.assertEqual((self.resume(), self.resume()), (["port.lost", "new"], []))
        self.assertEqual(stored(since=before_backup), ["port.lost", "new"])
        for revision in range(first, last + 1):
            self.assertEqual(stored(since=revision), ["port.lost", "new"], revision)

    def test_a_running_watch_gets_the_changes_since(self):
        self.do("group create kept", f"backup {self.backup}")
        with clusport.watch("group.added") as events:
            self.do(f"backup --restore {self.backup}", "group create new")
            while events.next(LIMIT).kind != "port.lost":
                pass
            self.add("last")
            self.assertEqual(next(event.name for event in events if event.revision), "new")

    def test_a_later_recovery_repeats_nothing(self):
        self.do(f"backup {self.backup}", f"backup --restore {self.backup}", "group create seen")
        self.assertEqual(stored(since=clusport.Position(self.revision(), 16 * "a")), ["port.lost"])

    def test_skipped_revisions_are_no_damage(self):
        for name in "ab":
            self.do(f"group create {name}", f"backup {self.backup}", "group create gone", f"backup --restore {self.backup}")
        self.add("c")
        self.service.stop()
        self.service.launch(options=["--recover"])
        self.assertEqual(self.service.process.wait(LIMIT), 0)
        self.service.start()
        self.assertEqual(stored(since=0), ["a", "port.lost", "b", "port.lost", "c"])
        self.assertIn("is not damaged", self.service.read_log())
        self.assertNotIn("change_damaged", self.service.read_log())


class SeveralNodes(ClusterTest):
    def test_all_nodes_continue_above_the_replaced_state(self):
        def do(node, *arguments):
            done = node.run(*arguments)
            self.assertEqual(done.returncode, 0, done.stderr)

        self.start_all()
        restorer, *others = self.nodes
        os.mkdir(backup := f"{self.folder}/backup", 0o700)
        do(restorer, "registry", "create", "Test")
        do(restorer, "backup", backup)
        until(lambda: restorer.set_value("old"))
        with clusport.Cluster(restorer.socket) as cluster:
            saved = cluster.status().revision
            with cluster.watch() as events:
                position = events.position
        do(restorer, "backup", "--restore", "--force", backup)
        for node in others:
            node.await_away("another history")
            node.run("recover", "--join", "--yes")
        self.wait_until_well()
        until(lambda: restorer.set_value("new"))
        until(lambda: len({node.dump() for node in self.nodes}) == 1, "equal journals, with the changes of the backup")
        for node in self.nodes:
            for since in saved, position:
                with clusport.watch("registry.value", since=since, socket=node.socket) as events:
                    self.assertEqual((events.next(LIMIT).kind, events.next(LIMIT).new), ("port.lost", "new"))
            self.assertNotIn("change_damaged", node.read_log())


if __name__ == "__main__":
    main()
