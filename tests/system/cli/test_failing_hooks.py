#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A hook with a position is retried after a failure, and a watch says when it stands by."""

import os
import re
import signal
import subprocess

from commands import CliTest, outcome
from files import read, write
from harness import CLUSPORT, LIMIT, main, until

ADDED = "watch", "--filter", "group.added"
NAME = 'echo "$CLUSPORT_NAME"'


class Watches(CliTest):
    def setUp(self):
        self.service = self.new_service()
        os.chmod(self.service.folder, 0o755)
        self.service.options = ["--read-group", "nogroup"]
        self.service.start()
        self.log, self.down = write(f"{self.service.folder}/log"), write(f"{self.service.folder}/down")
        self.position = f"{self.service.folder}/position"
        self.places = ("--position", self.position), ("--once-per-cluster", "jobs")
        self.since = "--since", str(self.revision())
        self.sender = f"[ ! -e {self.down} ] || exit 7; {NAME}"

    def add(self, *groups):
        self.do(*(f"group create {name}" for name in groups))

    def reader(self):
        return next(iter(self.json("status").get("readers", [])), {})


class Retries(Watches):
    def test_a_receiver_that_comes_back_gets_all_events(self):
        self.add("a", "b")
        watches = [self.spawn(*ADDED, *self.since, *place, "--count", "2", "--exec", self.sender) for place in self.places]
        for watch in watches:
            self.assertRegex(watch.stderr.readline(), r"exit code 7 at group.added a .* retrying for up to [45] min.*'exit 0'")
        os.unlink(self.down)
        for watch in watches:
            self.assertEqual((watch.communicate(timeout=LIMIT)[0], watch.returncode), ("a\nb\n", 0))

    def test_a_timeout_or_a_signal_is_a_failure(self):
        self.add("a", "b")
        for name, failure in ("a", "exec sleep 600"), ("b", "kill -KILL $$"):
            write(self.down)
            code, output, errors = outcome(*ADDED, *self.since, *self.places[0], "--count", "1", "--limit", "3s", "--exec",
                                           f"if rm {self.down} 2>/dev/null; then {failure}; fi; {NAME}")
            self.assertEqual((code, output, "'exit 0'" in errors), (0, name + "\n", False), errors)

    def test_a_stop_does_not_wait_for_a_retry_that_hangs(self):
        self.add("a")
        watch = self.spawn(*ADDED, *self.since, *self.places[0], "--limit", "3s", "--exec", f"{NAME} >>{self.log}; exec sleep 600")
        until(lambda: read(self.log) == "a\na\n", "the second attempt")
        watch.terminate()
        self.assertEqual(watch.communicate(timeout=LIMIT)[1].count("takes longer than"), 1)
        self.assertEqual(outcome(*ADDED, *self.places[0], "--count", "1", "--exec", NAME)[:2], (0, "a\n"))

    def test_a_forgotten_reader_keeps_the_event_that_it_retries(self):
        self.add("a", "b")
        watch = self.spawn(*ADDED, *self.since, *self.places[1], "--count", "2", "--exec", self.sender)
        self.assertIn("retrying", watch.stderr.readline())
        until(lambda: outcome("reader", "forget", "jobs")[0] == 0, "a moment between two attempts")
        os.unlink(self.down)
        self.assertEqual(watch.communicate(timeout=LIMIT)[0], "a\nb\n")

    def test_events_behind_a_long_retry_get_their_own_time(self):
        """a succeeds in its third attempt, when the time of --retry is over for b. Then b fails once."""
        self.add("a", "b")
        hook = f'{NAME} >>{self.log}; case $(wc -l <{self.log}) in 1 | 2) exit 75 ;; 4) exit 7 ;; esac; {NAME}'
        self.assertEqual(outcome(*ADDED, *self.since, *self.places[0], "--count", "2", "--retry", "3s", "--exec", hook)[:2], (0, "a\nb\n"))

    def test_some_failures_are_not_retried(self):
        self.add("a")
        alert = dict(os.environ, CRM_alert_recipient="")
        for i, (options, hook, environment) in enumerate((((), "exit 127", None), ((), "exit 126", None), ((), "exit 1", alert),
                                                          (("--retry", "0"), "exit 1", None), (None, "exit 1", None))):
            place = ("--position", f"{self.position}{i}", *options) if options is not None else ()
            code, _, errors = outcome(*ADDED, *self.since, *place, "--count", "1", "--exec", hook, env=environment)
            self.assertEqual((code, errors.count("ended with"), "retrying" in errors, "--since" in errors),
                             (0, 1, False, bool(place) and not environment), errors)

    def test_a_backlog_shares_its_time_and_can_be_replayed(self):
        self.add("a", "b", "c")
        for place in self.places:
            write(self.log)
            code, _, errors = outcome(*ADDED, *self.since, *place, "--count", "3", "--retry", "1500ms", "--exec",
                                      f"{NAME} >>{self.log}; exit 7")
            calls = read(self.log).split()
            self.assertEqual((code, calls[0], calls.count("b"), calls.count("c")), (0, "a", 1, 1), errors)
            replayed = [self.done(*ADDED, "--since", since, "--count", "1", "--exec", NAME)
                        for since in re.findall(r"gave up.* --since (\d+)", errors)]
            self.assertEqual(replayed, ["a\n", "b\n", "c\n"], errors)

    def test_a_batch_can_be_replayed(self):
        self.add("a", "b", "c")
        errors = outcome(*ADDED, *self.since, *self.places[0], "--batch", "--count", "3",
                         "--retry", "100ms", "--exec", "exit 7")[2]
        self.add("d")
        advised = re.findall(r"replays it with (--since \d+ --count \d+)\n", errors)
        replayed = [self.done(*ADDED, *options.split(), "--exec", NAME) for options in advised]
        self.assertEqual("".join(replayed), "a\nb\nc\n", errors)

    def test_a_batch_that_is_given_up_takes_no_later_event_along(self):
        self.add("a")
        watch = self.spawn(*ADDED, *self.since, *self.places[1], "--batch", "--retry", "4s", "--exec",
                           f"""! grep -q '"name":"a"' && {NAME}""")
        watch.stderr.readline()
        self.add("b")
        self.assertEqual(watch.stdout.readline(), "b\n")

    def test_the_timeout_waits_only_for_an_earlier_event(self):
        self.add("a")
        self.refused(124, *ADDED, *self.since, *self.places[0], "--timeout", "0", "--exec",
                     f"! rm {self.down} 2>/dev/null && {NAME} >>{self.log}")
        self.assertEqual(read(self.log), "a\n")
        self.add("b")  # its hook causes the later event
        self.assertIn("at group.added c", self.refused(124, *ADDED, *self.places[0], "--timeout", "3s", "--exec",
                                                       f'[ "$CLUSPORT_NAME" = b ] && {CLUSPORT} group create c'))
        self.assertEqual(self.done(*ADDED, *self.places[0], "--count", "1", "--exec", NAME), "c\n")

    def test_a_stop_skips_nothing(self):
        """The first stop comes during a delay, and the second during the last attempt."""
        self.add("a")
        for place in self.places:
            watch = self.spawn(*ADDED, *self.since, *place, "--exec", self.sender)
            self.assertIn("retrying", watch.stderr.readline())
            watch.terminate()
            self.assertEqual(watch.wait(LIMIT), -signal.SIGTERM)
            code, _, errors = outcome(*ADDED, *place, "--retry", "1ms", "--exec", "sleep 0.01; kill $PPID; exit 7")
            self.assertEqual(code, -signal.SIGTERM, errors)
            self.assertEqual(self.done(*ADDED, *place, "--count", "1", "--exec", NAME), "a\n")


class Turns(Watches):
    def test_a_stop_ends_the_turn_of_a_remote_watch(self):
        self.add("a", "b")
        forwarded = f"{self.service.folder}/forwarded"
        self.forward(forwarded, self.service)
        remote = "--socket", forwarded, *ADDED, *self.places[1]
        working = self.spawn(*remote, *self.since, "--exec", f"{NAME}; kill $PPID")
        self.assertEqual((working.communicate(timeout=LIMIT)[0], working.returncode), ("a\n", -signal.SIGTERM))
        self.assertEqual(self.reader()["state"], "free")
        for number in signal.SIGTERM, signal.SIGINT:
            idle = self.spawn(*remote, "--initial", "--batch", "--exec", "echo", preexec_fn=lambda: signal.signal(number, signal.SIG_DFL))
            idle.stdout.readline()
            until(lambda: self.reader()["wait_ms"] == 15000)
            idle.send_signal(number)
            self.assertEqual((idle.communicate(timeout=LIMIT)[1], idle.returncode, self.reader()["state"]), ("", -number, "free"))

    def test_an_ignored_signal_ends_no_turn(self):
        self.add("a", "b")
        watch = self.spawn_program("nohup", CLUSPORT, *ADDED, *self.since, *self.places[1], "--count", "2", "--exec",
                                   f"{NAME}; kill -HUP $PPID", stdin=subprocess.DEVNULL)
        self.assertEqual((watch.communicate(timeout=LIMIT), watch.returncode), (("a\nb\n", ""), 0))

    def noted(self, *arguments):
        """Returns the outcome of a command whose errors go to systemd's journal."""
        with open(self.log, "w", encoding="ascii") as journal:
            file = os.fstat(journal.fileno())
            watch = self.spawn(*arguments, stderr=journal, env=dict(os.environ, JOURNAL_STREAM=f"{file.st_dev}:{file.st_ino}"))
        output = watch.communicate(timeout=LIMIT)[0]
        return watch.returncode, output, read(self.log)

    def test_a_standby_names_the_holder_once(self):
        self.add("a")
        holder = self.spawn(*ADDED, *self.since, *self.places[1], "--exec", NAME)
        self.assertEqual(holder.stdout.readline(), "a\n")
        said = f"clusport: watch: standing by: process {holder.pid} on node1 has the turn of --once-per-cluster 'jobs'\n"
        for options in ("--timeout", "0"), ("--initial", "--timeout", "1500ms"):
            self.assertEqual(self.noted(*ADDED, *self.places[1], *options, "--exec", NAME), (124, "", said))
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.spawn(*ADDED, *self.places[1], "--timeout", "0", "--exec", NAME, stderr=terminal)
        os.close(terminal)
        self.assertIn(b"standing by", os.read(screen, 4096))
        holder.terminate()
        self.assertEqual(holder.communicate(timeout=LIMIT), ("", ""))

    def test_a_stored_position_overrides_since_with_a_note(self):
        self.add("a", "b", "c")
        for place in self.places:
            watch = *ADDED, *self.since, *place, "--count", "1", "--exec", NAME
            self.assertEqual(outcome(*watch), (0, "a\n", ""))
            self.assertEqual(outcome(*watch), (0, "b\n", ""))  # cron would mail a note
            code, output, errors = self.noted(*watch)
            self.assertEqual((code, output), (0, "c\n"))
            self.assertRegex(errors, rf"^clusport: watch: --since is ignored, because '{place[1]}' has a stored position; continuing after revision \d+\n$")


if __name__ == "__main__":
    main()
