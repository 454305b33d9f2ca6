#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport watch --batch` runs its hook once for a burst."""

import itertools
import os
import signal

from commands import CommandTest, outcome
from files import read, write
from harness import LIMIT, main, until

# Prints the number of the events, and the variables.
COUNT = 'echo "$(wc -l) $CLUSPORT_KIND $CLUSPORT_NAME"'


class Batches(CommandTest):
    def add_groups(self, count: int) -> tuple[str, ...]:
        """Creates groups with the test's name and a number, and returns the start of a watch for them."""
        since = str(self.revision())
        for i in range(count):
            self.done("group", "create", f"{self.group}{i}")
        return "watch", "--since", since, "--filter", "group.added"

    def test_stored(self) -> None:
        watch = *self.add_groups(5), "--timeout", "0"  # no pause of a busy machine ends its batch
        self.assertEqual(outcome(*watch, "--batch", "--exec", COUNT), (124, "5 group.added stored4\n", ""))
        self.assertEqual(self.done(*watch, "--count", "3", "--batch", "--exec", COUNT), "3 group.added stored2\n")
        self.assertEqual(self.parse(self.done(*watch, "--count", "5", "--batch", "--exec", "cat")), self.lines(*watch, "--count", "5"))
        for hook in [], ["--pipe", "cat"]:
            self.assertIn("--batch needs --exec", self.refused(2, "watch", "--batch", *hook))

    def test_a_stream_without_pauses_holds_no_batch_back(self) -> None:
        ran = f"{self.service.folder}/ran"
        self.await_port(self.spawn("watch", "--filter", "registry.value", "--batch", "--exec", f"touch {ran}"))
        for number in itertools.takewhile(lambda _: not os.path.exists(ran), range(100 * LIMIT)):
            self.done("registry", "set", "", "busy", str(number))
        self.assertTrue(os.path.exists(ran))

    def test_a_batch_is_bounded_and_need_not_be_read(self) -> None:
        since = str(self.revision())
        for number in range(20):  # each event has 1.2 MB as JSON
            self.done("registry", "set", "", "long", "\1" * 100000 + str(number))
        code, sizes, _ = outcome("watch", "--since", since, "--filter", "registry.value", "--count", "20", "--batch",
                                 "--exec", "stat -Lc %s /dev/stdin")
        self.assertEqual((code, sum(map(int, sizes.split())) >> 20, max(map(int, sizes.split())) < 18 << 20), (0, 22, True))

    def test_snapshot(self) -> None:
        self.add_groups(3)
        watch = "watch", "--initial", "--batch", "--exec", COUNT, "--filter", "group.state", "--object"
        for limit in ("--timeout", "0"), ("--count", "1"):
            self.assertEqual(self.done(*watch, "group/snapshot*", *limit), "4 group.added snapshot2\n")
        position = f"{self.service.folder}/empty"
        empty = *watch, "group/none", "--timeout", "0", "--position", position
        self.assertEqual(outcome(*empty, env={**os.environ, "CLUSPORT_NAME": "outer"})[:2], (0, "0  \n"))
        self.assertEqual(outcome(*empty)[:2], (124, ""))
        self.assertEqual(outcome(*watch[:-2], "group.deleted,resource.deleted", "--timeout", "0")[:2], (0, ""))

    def test_position(self) -> None:
        for count, place in (2, ("--position", f"{self.service.folder}/position")), (3, ("--once-per-cluster", "batches")):
            self.group += "-"
            watch = *self.add_groups(count), *place, "--count", str(count), "--batch", "--exec"
            first = self.spawn(*watch, "exit 75")
            self.assertIn("; retrying", first.stderr.readline())
            first.terminate()
            self.assertEqual(first.wait(LIMIT), -signal.SIGTERM)
            self.assertEqual(outcome(*watch, "kill -KILL $PPID")[0], -signal.SIGKILL)
            self.assertEqual(len(self.done(*watch, "cat").splitlines()), count)
            self.assertEqual(outcome(*watch, "cat", "--timeout", "0")[:2], (124, ""))

    def test_retry(self) -> None:
        log = write(f"{self.service.folder}/log-of-retries")
        code, _, errors = outcome(*self.add_groups(3), "--timeout", "0", "--batch", "--retry", "0", "--exec", "exit 75")
        self.assertEqual(code, 124)
        self.assertIn("exit code 75 at the batch that ends with group.added retry2 (revision", errors)
        self.group += "-"
        self.done(*self.add_groups(2), "--count", "2", "--batch", "--exec", f"{COUNT} >>{log}; [ $(wc -l <{log}) -gt 1 ] || exit 75")
        first, second, *_ = read(log).splitlines()
        self.assertEqual(first, second)

    def test_notices_are_in_the_variables(self) -> None:
        watch = "watch", "--initial", "--filter", "group.state,port.*", "--object", f"group/{self.group}", "--batch", "--exec", COUNT
        position = f"{self.service.folder}/notices"
        process = self.spawn(*watch, "--position", position)
        until(lambda: "port.current" in process.stdout.readline())
        self.service.kill()
        self.assertEqual(process.stdout.readline(), "1 port.stale testcluster\n")
        self.service.start()
        self.assertEqual(process.stdout.readline(), "1 port.current testcluster\n")
        process.terminate()
        process.wait(LIMIT)
        write(position, "1 0123456789abcdef\n")
        code, output, _ = outcome(*watch, "--position", position)
        self.assertEqual((code, output.split()[1::3], read(position)), (1, ["port.stale", "port.lost"], ""))


if __name__ == "__main__":
    main()
