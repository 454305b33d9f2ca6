#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""An event of a named listener costs other programs and other names nothing, and a change in one
group costs the reconcilers of other groups nothing."""

import glob
import re
import time

import clusport
from commands import CliTest
from files import read
from harness import LIMIT, main

EVENTS = 60


def sum_field(pattern, field):
    return sum(int(re.search(rf"^{field}:\s*(\d+)", read(path), re.M)[1]) for path in glob.glob(pattern))


class Cost(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()

    def listen(self):
        events = clusport.watch("registry.value", once_per_cluster="busy")
        self.addCleanup(events.close)
        return events

    def handle_events(self, events):
        for i in range(EVENTS):
            self.done("registry", "set", "", "number", str(time.monotonic_ns() + i))
            self.assertEqual(events.next(LIMIT).kind, "registry.value")
            events.save()

    def assert_wakes_nobody(self, work):
        idle = self.spawn("watch", "--filter", "node.state")
        self.await_port(idle)
        self.assert_sleeps(idle, work)

    def assert_sleeps(self, idle, work):
        began, before = time.monotonic(), sum_field(f"/proc/{idle.pid}/task/*/status", "voluntary_ctxt_switches")
        work()
        wakes = sum_field(f"/proc/{idle.pid}/task/*/status", "voluntary_ctxt_switches") - before
        self.assertLess(wakes - 2 * (time.monotonic() - began), EVENTS / 4)  # its threads look every second

    def test_a_thread_that_waits_for_its_event_wakes_no_other_program(self):
        events = self.listen()
        self.assert_wakes_nobody(lambda: self.handle_events(events))

    def test_a_hook_wakes_no_other_program(self):
        hook = self.spawn("watch", "--filter", "registry.value", "--once-per-cluster", "busy", "--exec", "echo called")
        self.await_port(hook)

        def work():
            for i in range(EVENTS):
                self.done("registry", "set", "", "number", str(i))
                while hook.stdout.readline() not in ("called\n", ""):
                    pass
            self.assertIsNone(hook.poll())
        self.assert_wakes_nobody(work)

    def test_a_change_wakes_no_reconciler_of_another_group(self):
        """Groups share the 32 bits of a futex by their random ids, so each change is in another group."""
        busy = [f"busy-{i}" for i in range(EVENTS)]
        for name in "quiet", *busy:
            self.done("group", "create", name)
        idle = self.spawn("reconcile", "--group", "quiet")
        self.assertIn("quiet", idle.stdout.readline())

        def work():
            for name in busy:
                self.done("group", "set", name, "Description=new")
        self.assert_sleeps(idle, work)
        self.done("group", "set", "quiet", "--unchecked", "Weight=heavy")
        self.assertIn("heavy", idle.stdout.readline())

    def count_written_bytes(self, events):
        before = sum_field(f"/proc/{self.service.process.pid}/io", "wchar")
        self.handle_events(events)
        return sum_field(f"/proc/{self.service.process.pid}/io", "wchar") - before

    def test_the_disk_does_not_get_the_other_names(self):
        events = self.listen()
        alone = self.count_written_bytes(events)
        for i in range(200):  # together they have about 200 KB
            clusport.watch("node.state", once_per_cluster=f"{i}" + "€" * 250).close()
        self.assertLess(self.count_written_bytes(events), 2 * alone)


if __name__ == "__main__":
    main()
