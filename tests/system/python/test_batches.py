#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Events that a watch has fetched and the program has not got yet: batches, and their positions."""

import asyncio
import itertools
import pathlib
import threading
from unittest import mock

import clusport
from commands import CliTest
from harness import LIMIT, main


def values(events):
    return [event.new if event.revision else event.kind for event in events]


class Batches(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.file = pathlib.Path(self.service.folder, "position")
        self.cluster = clusport.Cluster()
        self.addCleanup(self.cluster.close)
        self.beginning = self.cluster.status().revision

    def change(self, *numbers):
        for number in numbers:
            self.cluster.set_value("", "n", number)

    def watch(self, filter="registry.value", **options):
        events = self.cluster.watch(filter, **options)
        self.addCleanup(events.close)
        return events

    def test_a_batch_comes_again_until_it_is_handled(self):
        self.watch(position=self.file).close()
        self.change(1, 2, 3)
        for _ in range(2):
            with self.watch(position=self.file) as events:
                batch = next(events.batches())
                self.assertEqual((values(batch), events.position.revision), ([1, 2, 3], batch[-1].revision))
        with self.watch(position=self.file, timeout=0) as events:
            batches = events.batches()
            self.assertEqual(values(next(batches)), [1, 2, 3])
            self.change(4, 5)
            self.assertEqual(values(next(batches)), [4, 5])
        for expected in [[4, 5]], []:
            with self.watch(position=self.file, timeout=0) as events:
                self.assertEqual([values(batch) for batch in events.batches()], expected)

    def test_a_stream_without_pauses_comes_in_batches(self):
        def write():
            for number in itertools.takewhile(lambda _: not has_ended.wait(0.005), itertools.count()):
                self.change(number)

        has_ended, batches = threading.Event(), self.watch().batches()
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(has_ended.set)
        with mock.patch.multiple("clusport._watch", _BURST_PAUSE=10 * LIMIT, _LONGEST_BURST=0.1):
            seen = values(next(batches) + next(batches))
        self.assertEqual(seen, list(range(len(seen))))

    def test_a_cancelled_task_loses_no_event(self):
        async def scenario():
            async with clusport.watch_async("registry.value", position=self.file) as events:
                self.assertIsNone(await events.next(0.01))
                before, batches = (events.position, self.file.read_text()), events.batches()
                self.change(1, 2, 3)
                with mock.patch.multiple("clusport._watch", _BURST_PAUSE=LIMIT, _LONGEST_BURST=LIMIT):
                    with self.assertRaises(asyncio.TimeoutError):
                        await asyncio.wait_for(batches.__anext__(), 0.05)
                events.save()
                self.assertEqual((events.position, self.file.read_text()), before)
                first = await events.next(0)
                self.assertEqual((first.new, events.position.revision), (1, first.revision))
                self.assertEqual(values(await batches.__anext__()), [2, 3])
                events.close()
                self.assertEqual([batch async for batch in batches], [])

        asyncio.run(scenario())

    def test_the_position_is_behind_the_last_event_that_the_program_has_got(self):
        self.change(1, 2, 3)
        events = self.watch(since=self.beginning)
        for number in 1, 2, 3:
            event = next(events)
            self.assertEqual((event.new, events.position.revision), (number, event.revision))
            self.assertEqual(values(self.watch(since=events.position, timeout=0)), list(range(number + 1, 4)))

    def test_a_closed_watch_returns_no_fetched_event(self):
        self.change(1, 2, 3)
        events = self.watch(since=self.beginning)
        first = next(events)
        events.close()
        self.assertEqual((list(events), events.position.revision), ([], first.revision))

    def test_a_timeout_right_after_an_event_passes_the_skipped_changes(self):
        events = self.watch()
        for number, timeout in enumerate((0, 0.01, -1)):
            self.change(number)
            self.assertEqual(values([next(events)]), [number])
            self.cluster.create_group(f"skipped{number}")
            self.assertIsNone(events.next(timeout))
            self.assertEqual(events.position.revision, self.cluster.status().revision)

    def test_a_loop_goes_on_if_another_thread_takes_its_event(self):
        def fetch(only_urgent=False):
            has_fetched = real(only_urgent)
            if has_fetched and not stolen:
                stolen.append(events._take_quickly())
                self.change(3)
            return has_fetched

        events = self.watch()
        real, stolen = events._fetch, []
        with mock.patch("clusport._watch._QUICK_TIME", 10 * LIMIT):
            self.change(1)
            next(events)
            self.change(2)
            with mock.patch.object(events, "_fetch", fetch):
                self.assertEqual(values([next(events), *stolen]), [3, 2])

    def test_a_loop_continues_after_ctrl_c_without_a_gap(self):
        self.change(1, 2, 3)
        events = self.watch(since=self.beginning, timeout=0)
        with mock.patch("clusport._watch.Table", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, next, events)
        self.assertEqual(values(events), [1, 2, 3])

    def test_stale_comes_ahead_of_fetched_events(self):
        events, other = self.watch("registry.value,port.*"), self.watch("port.*")
        self.assertEqual(values([next(events), next(other)]), ["port.current"] * 2)
        self.change(1, 2, 3)
        first = next(events)
        self.service.kill()
        self.assertEqual(values([other.next(LIMIT), next(events)]), ["port.stale"] * 2)
        self.assertEqual(events.position.revision, first.revision)
        self.assertEqual(values(iter(lambda: events.next(0), None)), [2, 3])

    def test_a_snapshot_is_one_batch(self):
        for name in "abc":
            self.cluster.create_group(f"web-{name}")
        with mock.patch.multiple("clusport._watch", _FETCH_COUNT=1, _LONGEST_BURST=0):
            batch = next(self.watch("group.*", groups="web-*", initial=True).batches())
        self.assertEqual([event.name for event in batch], ["web-a", "web-b", "web-c"])

    def test_an_empty_snapshot_is_a_batch_until_it_is_handled(self):
        with self.watch("resource.*", initial=True, position=self.file) as events:
            self.assertEqual(next(events.batches()), [])
        for expected in [[]], []:
            with self.watch("resource.*", initial=True, position=self.file, timeout=0) as events:
                self.assertEqual(list(events.batches()), expected)

    def test_a_notice_ends_a_batch(self):
        batches = self.watch("registry.value,port.*").batches()
        with mock.patch.multiple("clusport._watch", _BURST_PAUSE=100 * LIMIT, _LONGEST_BURST=100 * LIMIT):
            self.assertEqual(values(next(batches)), ["port.current"])
            self.service.kill()
            self.assertEqual(values(next(batches)), ["port.stale"])


if __name__ == "__main__":
    main()
