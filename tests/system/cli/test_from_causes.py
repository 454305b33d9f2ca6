#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The scheduler's answers for `--from` depend neither on masked passwords nor on the number of CPUs."""

import os
import re
import select
import shutil
import signal
import tempfile

from commands import CliTest, run
from files import read, write, write_script
from harness import LIMIT, main, need, until
from scheduler_inputs import Series


class SeriesTest(CliTest):
    def setUp(self):
        os.environ["PATH"] += ":/usr/sbin"
        need("crm_simulate")
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="from-"))
        self.series = Series(f"{self.folder}/node1/pengine",
                             {"app": {"password": "s3cret", "port": "1"}, "fence": {"passwd_script": "/bin/pw"}, "web": {}})

    def causes(self):
        return [f"{each['group']}: {each['summary']}" for each in self.json("history", "--from", self.series.folder)["incidents"]]


class Migrations(SeriesTest):
    def test_a_live_migration_ends_with_its_last_operation(self):
        for is_live in True, True, True, False:  # the third returns to a node with a history
            self.series.move_by_ban("app", is_live)
        *live, cold = self.json("history", "--from", self.series.folder)["incidents"]
        self.assertEqual([each.get("migrated") for each in (*live, cold)], [True, True, True, None])
        self.assertLess(max(each["duration_ms"] for each in live), 5000)


class Masks(SeriesTest):
    def mask(self, mask, step=1):
        for number in range(1, self.series.number + 1, step):
            path = f"{self.series.folder}/pe-input-{number}"
            write(path, re.sub(r'(name="passw[^"]*" value=")[^"]*', rf"\1{mask}", read(path)))

    def test_the_causes_are_the_same(self):
        s = self.series
        for resource, name, value in ("app", "port", "2"), ("app", "port", "1"), ("web", "passwordfile", "/etc/pw"):
            s.parameters[resource][name] = value
            s.save()
            s.start(resource, s.places[resource])
        s.move_by_ban("app")
        plain = self.causes()
        self.assertEqual([each.split(" by ")[0] for each in plain],
                         ["app: parameter port of app was changed", "app: parameter port of app was changed",
                          "web: parameter passwordfile of web was added", "app: banned from node1"])
        for mask, step in ("****", 2), ("******", 1), ("*REMOVED BY SUPPORTCONFIG*", 2):
            self.mask(mask, step)
            self.assertEqual(self.causes(), plain, mask)

    def test_failures_still_count(self):
        s = self.series
        for node in 1, 2:
            s.record("app", node, "monitor", 10000, 7)
            s.attributes[node] = {"fail-count-app#monitor_10000": "1", "last-failure-app#monitor_10000": str(s.time)}
            s.save()
            s.start("app", node + 1)
        s.save()
        def answers():
            return [run(command, "--from", s.folder).stdout for command in ("check", "status")]
        plain = answers()
        self.assertRegex(plain[0], "(?s)app.*fail")
        self.mask("****")
        self.assertEqual(answers(), plain)


class Advice(SeriesTest):
    def test_a_ban_by_an_unknown_program(self):
        self.series.move_by_ban("web")
        self.assertIn("stays until 'crm_resource --clear --resource web' removes it, unless", self.done("why", "--from", self.series.folder))


class ErasedStops(SeriesTest):
    def test_the_last_stop_of_a_shutdown_ends_after_the_second_of_its_decision(self):
        s = self.series
        s.constraints = "".join(
            f'<rsc_location id="not-{node}" rsc="web" node="{node}" score="-INFINITY"/>'
            for node in ("node1", "node2"))
        s.save()
        s.attributes[3] = {"shutdown": str(s.time)}
        s.save()
        s.attributes[3] = {}
        for resource in s.parameters:  # The node is back.
            del s.records[resource, 3]
        s.save()
        [incident] = self.json("history", "--from", s.folder)["incidents"]
        [stop] = incident["steps"]
        self.assertEqual((stop["text"], stop["estimated"]), ("web stopped", True))
        self.assertAlmostEqual(stop["offset_ms"] + stop["duration_ms"], 1000, delta=10)


class Workers(SeriesTest):
    def setUp(self):
        if len(os.sched_getaffinity(0)) < 2:
            self.skipTest("workers need a second CPU")
        super().setUp()
        for _ in range(12):
            self.series.move_by_ban("web")
        self.line = "history", "--from", self.series.folder, "--format", "json"
        self.seen = f"{self.folder}/seen"
        write(self.seen)

    def in_workers(self, command):
        """Returns an environment in which the scheduler of a worker first runs the command. The main process leads the process group."""
        write_script(f"{self.folder}/crm_simulate",
                     f'[ "$(cut -d" " -f5 /proc/$$/stat)" = $PPID ] || {{ echo $PPID $$ >>{self.seen}; {command}; }}\n'
                     f'exec {shutil.which("crm_simulate")} "$@"')
        return {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}

    def test_the_history_is_that_of_one_cpu_even_if_they_die(self):
        alone = run(*self.line, preexec_fn=lambda: os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])).stdout
        self.assertIn("banned from", alone)
        for command in ":", "kill -KILL $PPID":
            write(self.seen)
            self.assertEqual(run(*self.line, env=self.in_workers(command)).stdout, alone)
            self.assertTrue(read(self.seen))

    def test_their_answers_are_used(self):
        self.assertIn("the scheduler gave no answer", run(*self.line, env=self.in_workers("exit 1")).stdout)

    def test_they_go_with_the_command(self):
        cli = self.spawn(*self.line, env=self.in_workers("kill -STOP $PPID $$"), preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        ends = [os.pidfd_open(int(pid)) for pid in until(lambda: read(self.seen).split())]
        cli.send_signal(signal.SIGINT)
        for fd in ends:
            self.addCleanup(os.close, fd)
            self.assertTrue(select.select([fd], [], [], LIMIT)[0])


if __name__ == "__main__":
    main()
