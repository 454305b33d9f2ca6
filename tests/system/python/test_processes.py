#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A watch in programs that fork, and under gevent."""

import importlib.util
import subprocess
import sys
import textwrap
import unittest

import clusport
from commands import CommandTest
from harness import LIMIT, main

PRELUDE = """
import asyncio, os, select, sys, threading, clusport
FILE = sys.argv[1]

def change():
    with clusport.Cluster() as cluster:
        cluster.set_value("Test", "value", os.urandom(8))

def await_child():
    assert os.wait()[1] == 0
"""


class Processes(CommandTest):
    def start(self, program, first=""):
        self.file = f"{self.service.folder}/{self.group}"
        return self.spawn_program(sys.executable, "-u", "-W", "ignore::DeprecationWarning", "-c",
                                  first + PRELUDE + textwrap.dedent(program), self.file, stdin=subprocess.PIPE)

    def passes(self, program, first=""):
        process = self.start(program, first)
        self.assertEqual((process.communicate(timeout=LIMIT)[1], process.returncode), ("", 0))

    def test_a_child_neither_wakes_its_parent_nor_saves_for_it(self):
        self.passes("""
            with clusport.watch("registry.value", position=FILE) as events:
                change()
                next(events)
                saved = open(FILE).read()
                if os.fork() == 0:
                    events.save()
                    try:
                        events.next(0)
                    except clusport.Error as error:
                        assert "parent process" in error.reason
                        try:
                            clusport.watch(position=FILE)
                        except clusport.Error as error:
                            sys.exit("another watch" not in str(error))
                    sys.exit(1)
                await_child()
                assert open(FILE).read() == saved
                assert not events.next(0) and not select.select(events._awaited, [], [], 0)[0]
                change()
                assert events.next()
            """)

    def test_reused_descriptors_are_left_alone(self):
        self.passes("""
            events = clusport.watch("node.deleted", position=FILE)
            numbers = *events._pipe, *events._port_fd, events._file._fd
            for fd in numbers:
                os.dup2(2, fd)
            if os.fork():
                await_child()
            events.close()
            assert all(os.path.sameopenfile(2, fd) for fd in numbers)
            """)

    def test_a_child_does_not_keep_the_lock_of_its_dead_parent(self):
        parent = self.start("""
            events = clusport.watch("node.deleted", position=FILE)
            threading.Thread(target=events.next).start()
            if os.fork() == 0:
                print("forked")
                sys.stdin.read()
            """)
        self.assertEqual(parent.stdout.readline(), "forked\n")
        parent.kill()
        parent.wait(LIMIT)
        clusport.watch(position=self.file).close()
        self.assertEqual(parent.communicate(timeout=LIMIT), ("", ""))

    def test_a_child_cancels_the_task_that_waits(self):
        self.passes("""
            events, loop = clusport.watch_async("registry.value"), asyncio.new_event_loop()
            task = loop.create_task(events.__anext__())
            while not events._events._reader.locked():
                loop.run_until_complete(asyncio.sleep(0))
            if os.fork() == 0:
                task.cancel()
                loop.run_until_complete(asyncio.wait([task]))
                os._exit(0)
            await_child()
            change()
            assert loop.run_until_complete(task)
            """)

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "gevent is not installed")
    def test_gevent(self):
        for first in "", "import clusport\n":
            self.passes("""
                events = clusport.watch("registry.value")
                assert events.next(0.01) is None
                for wake in change, events.close:
                    reader = gevent.spawn(events.next)
                    gevent.idle()  # this returns only if the reader lets other greenlets run
                    if (child := os.fork()) == 0:
                        gevent.get_hub().exception_stream = None
                        reader.join()
                        sys.exit("parent process" not in reader.exception.reason)
                    assert os.waitpid(child, 0)[1] == 0
                    wake()
                    assert bool(reader.get()) == (wake is change)
                """, first + "import gevent.monkey; gevent.monkey.patch_all(ssl=False)")


if __name__ == "__main__":
    main()
