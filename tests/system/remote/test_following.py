#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs on other machines get events without asking for each: test_following.py BUILD [TEST...]"""

import collections
import concurrent.futures
import ctypes
import os
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from unittest import mock

from case import FOLLOW_JOURNAL, GET_CLUSTER_NAME, descriptors
from client import LAST, Client
from harness import BUILD, LIMIT, SOURCE, main, until
from remote_program import clusport, lib, realm

ANOTHER_ANSWER = 8
FEED_HEAD = 32
SHARED_WAIT_MS, SHARED_BYTES = 20000, 32 << 10
WAIT_TIMEOUT, INVALID_HANDLE, INFINITE = 258, 6, 0xFFFFFFFF

Answer = collections.namedtuple("Answer", "revisions is_last quorate")


def setUpModule():
    global NODE, WRITER
    with open("/proc/sys/net/ipv4/tcp_wmem", "w") as sizes:  # only this network's; small buffers are soon full
        sizes.write("4096 16384 65536")
    own_realm = realm.Realm()
    unittest.addModuleCleanup(own_realm.close)
    NODE = realm.Node(own_realm, BUILD).start()
    WRITER = clusport.Cluster(NODE.socket)
    unittest.addModuleCleanup(WRITER.close)
    change()


def change(size=0):
    """Makes one change, and returns its revision."""
    WRITER.set_value("Following", "value", os.urandom(size) if size else str(time.monotonic_ns()))
    return WRITER.status().revision


class Follower(Client):
    def ask(self, first=None, max_bytes=256 << 10, max_wait=SHARED_WAIT_MS, quorate=1):
        first = first or WRITER.status().revision + 1
        self.send(self.request(FOLLOW_JOURNAL, struct.pack("<qIII", first, max_bytes, max_wait, quorate), context=1))

    def wait_for_events(self, **options):
        """Returns when the node has taken the call, because it takes calls in order."""
        self.ask(**options)
        self.followed_call = self.call_id
        self.call(FEED_HEAD, context=1)
        assert self.answered_call == self.call_id

    def next_answer(self):
        stub, flags = b"", 0
        while not flags & LAST:
            _, flags, body, _ = self.receive()
            stub += body[8:]
        quorate, size = struct.unpack_from("<I12xI", stub)
        assert stub[-4:] == bytes(4)
        revisions, at = [], 28
        while at < 28 + size:
            record_size, revision = struct.unpack_from("<I4xQ", stub, at)
            revisions.append(revision)
            at += record_size
        return Answer(revisions, not flags & ANOTHER_ANSWER, quorate)

    def share(self, **options):
        """The first calls go to the service, while clusport-remote begins its own."""
        def is_shared():
            self.wait_for_events(**options)
            change()
            return not self.next_answer().is_last

        until(is_shared, "a call with several answers")
        return self


class Sharing(unittest.TestCase):
    def connect(self, **options):
        follower = Follower(NODE, **{"most": 65528, **options}).log_in()
        self.addCleanup(follower.close)
        return follower

    def test_one_call_gets_each_change(self):
        followers = [self.connect().share()]
        for _ in range(140):  # more than one round of the loop serves
            followers.append(self.connect(user="bob"))
            followers[-1].wait_for_events()
        for _ in range(2):
            revision = change()
            for follower in followers:
                self.assertEqual(follower.next_answer(), ([revision], False, 1))
                self.assertEqual((follower.answered_call, follower.rest), (follower.followed_call, b""))
            followers.pop(0).close()  # the shared call was made in the name of this user

    def test_other_calls_go_to_the_service(self):
        self.connect().share()
        for options in {"max_wait": SHARED_WAIT_MS - 1}, {"max_bytes": SHARED_BYTES - 1}, {"most": 65520}:
            with self.subTest(options):
                follower = self.connect(most=options.pop("most", 65528))
                follower.wait_for_events(**options)
                revision = change()
                self.assertEqual(follower.next_answer(), ([revision], True, 1))
        follower = self.connect()
        follower.ask(first=revision)
        self.assertEqual(follower.next_answer(), ([revision], True, 1))
        follower.ask(quorate=0)
        self.assertEqual(follower.next_answer(), ([], True, 1))
        follower.wait_for_events(first=revision + 2)
        change()
        change()
        while not (answer := follower.next_answer()).revisions:
            self.assertTrue(answer.is_last)
            follower.ask(first=revision + 2)
        self.assertEqual(answer, ([revision + 2], True, 1))

    def test_a_second_call_of_a_client_does_not_replace_the_first(self):
        follower = self.connect().share()
        first = follower.followed_call
        follower.wait_for_events()
        revision = change()
        answers = {(follower.next_answer().is_last, follower.answered_call) for _ in range(2)}
        self.assertEqual(answers, {(False, first), (True, follower.followed_call)})
        self.assertEqual((change(), follower.next_answer()), (revision + 1, ([revision + 1], False, 1)))

    def test_a_call_gets_no_more_than_its_bytes(self):
        other, follower = self.connect().share(), self.connect()
        follower.wait_for_events(max_bytes=SHARED_BYTES + 2500)
        ends = []
        for _ in range(2):
            revision = change(1200)
            self.assertEqual(other.next_answer().revisions, [revision])
            ends.append(follower.next_answer().is_last)
        self.assertEqual(ends, [False, True])
        change()
        other.next_answer()
        follower.call(GET_CLUSTER_NAME)
        self.assertEqual(follower.answered_call, follower.call_id)

    def test_a_client_that_does_not_read_gets_a_last_answer(self):
        other, follower = self.connect().share(), self.connect()
        follower.wait_for_events(max_bytes=0xFFFFFFFF)
        for _ in range(40):
            change(SHARED_BYTES // 2 - 1000)  # a change has the old value and the new one
            if other.next_answer().is_last:
                other.wait_for_events()
        answers = [follower.next_answer()]
        while not answers[-1].is_last:
            answers.append(follower.next_answer())
            self.assertLess(len(answers), 40)
        self.assertTrue(len(answers) > 1 and all(answer.revisions for answer in answers), answers)

    def test_a_large_change_comes_from_the_service(self):
        follower = self.connect()
        for size in SHARED_BYTES, 4 * SHARED_BYTES:  # one fragment, and several
            follower.share()
            revision = change(size)
            self.assertEqual(follower.next_answer(), ([], True, 1))
            follower.ask(first=revision)
            self.assertEqual(follower.next_answer(), ([revision], True, 1))

    def test_the_end_of_the_service_ends_the_call(self):
        follower = self.connect().share()
        NODE.stop_service(signal.SIGKILL)
        self.addCleanup(NODE.start_service)
        with self.assertRaises((EOFError, ConnectionError)):
            self.assertEqual(follower.next_answer(), ([], True, 1))
            follower.next_answer()

    def test_the_shared_call_ends_after_the_last_client(self):
        NODE.stop_remote()
        NODE.start_remote()
        idle = descriptors(NODE)
        self.connect().share().close()
        until(lambda: change() and descriptors(NODE) == idle, "the end of the shared connection")


class Notification(ctypes.Structure):
    _fields_ = [("earlier_members", ctypes.c_byte * 48), ("revision", ctypes.c_uint64)]


class Port:
    """A port on which the calling thread itself waits. The package's Watch has a thread of the library wait."""

    def __init__(self, cluster, kinds=b"registry.value"):
        self.handle = clusport._watch.create_port(cluster._handle, [(kinds, None, 0)], clusport._api.Options(size=ctypes.sizeof(clusport._api.Options)), "")

    def get(self, milliseconds=LIMIT * 1000):
        """Returns a revision, or the error code made negative."""
        pointer = ctypes.POINTER(Notification)()
        code = lib.ClusportGetNotification(ctypes.c_void_p(self.handle), milliseconds, ctypes.byref(pointer))
        if code != 0:
            return -code
        revision = pointer.contents.revision
        lib.ClusportFreeNotification(pointer)
        return revision

    def close(self):
        lib.CloseClusterNotifyPort(self.handle)


def status_of_thread(thread):
    with open(f"/proc/self/task/{thread}/status") as file:
        return dict(line.split(":\t", 1) for line in file if ":\t" in line)


def wake_ups(thread):
    return int(status_of_thread(thread)["voluntary_ctxt_switches"])


class Waiting(unittest.TestCase):
    """Where a thread must be woken, the tests wait for less than the ten seconds after which it would look by itself."""

    SOON = 8

    def setUp(self):
        self.follower = Follower(NODE, most=65528).log_in()
        self.addCleanup(self.follower.close)
        self.follower.share()
        self.cluster = clusport.Cluster(name="testcluster")
        self.addCleanup(self.cluster.close)
        threads = set(os.listdir("/proc/self/task"))
        self.port = self.create_port()
        self.session_thread, = set(os.listdir("/proc/self/task")) - threads
        self.pool = concurrent.futures.ThreadPoolExecutor(3)
        self.addCleanup(self.pool.shutdown, wait=False)
        until(lambda: self.wake_ups_for_an_event() == 0, "an event that only its receiver notices")

    def create_port(self, *kinds):
        port = Port(self.cluster, *kinds)
        self.addCleanup(port.close)
        return port

    def begin_to_wait(self, port, milliseconds=INFINITE):
        """Returns when a thread sleeps in the library."""
        thread = concurrent.futures.Future()
        result = self.pool.submit(lambda: thread.set_result(threading.get_native_id()) or port.get(milliseconds))
        seen = collections.deque(maxlen=3)

        def sleeps():
            seen.append(wake_ups(thread.result()) if status_of_thread(thread.result())["State"][0] == "S" else None)
            return seen[0] is not None and seen.count(seen[0]) == 3

        until(sleeps, "a waiting thread")
        return result

    def wake_ups_for_an_event(self):
        result = self.begin_to_wait(self.port)
        before = wake_ups(self.session_thread)
        self.assertEqual(change(), result.result(self.SOON))
        return wake_ups(self.session_thread) - before

    def changes_that_have_arrived(self, count):
        revisions = [change() for _ in range(count)]
        while revisions[-1] not in self.follower.next_answer().revisions:
            pass
        self.follower.call(FEED_HEAD, context=1)  # the round that has served both is over
        return revisions

    def test_an_event_wakes_one_thread(self):
        self.assertLess(sum(self.wake_ups_for_an_event() for _ in range(10)), 5)

    def test_a_call_without_a_wait_finds_what_has_arrived(self):
        """Now and then the session's thread has taken over, and publishes a moment later."""
        found_at_once = 0
        for _ in range(10):
            self.wake_ups_for_an_event()
            revisions = self.changes_that_have_arrived(3)
            found = list(iter(lambda: self.port.get(0), -WAIT_TIMEOUT))
            found_at_once += found == revisions
            self.assertEqual(found + [self.port.get() for _ in revisions[len(found):]], revisions)
        self.assertGreater(found_at_once, 5)

    def test_a_wait_lasts_as_long_as_it_should(self):
        began = time.monotonic()
        self.assertEqual(self.port.get(150), -WAIT_TIMEOUT)
        self.assertTrue(0.15 <= time.monotonic() - began < self.SOON)

    def test_other_events_do_not_prolong_a_wait(self):
        result = self.begin_to_wait(self.create_port(b"group.added"), 300)
        until(lambda: change() and result.done(), "the timeout")
        self.assertEqual(result.result(), -WAIT_TIMEOUT)

    def test_closing_ends_the_wait(self):
        result = self.begin_to_wait(self.port)
        self.pool.submit(self.port.close).result(self.SOON)
        self.assertEqual(result.result(self.SOON), -INVALID_HANDLE)
        self.pool.submit(self.cluster.close).result(self.SOON)

    def test_closing_after_an_event_ends_the_session(self):
        self.pool.submit(lambda: (self.port.close(), self.cluster.close())).result(self.SOON)
        until(lambda: self.session_thread not in os.listdir("/proc/self/task"), "the end of the session's thread")

    def test_calls_are_answered_while_a_thread_waits(self):
        for number in range(10):
            result = self.begin_to_wait(self.port)
            self.pool.submit(self.cluster.set_value, "Following", "own", f"{time.time()} {number}").result(self.SOON)
            self.assertEqual(result.result(self.SOON), WRITER.status().revision)

    def test_a_second_thread_is_woken_after_the_first_has_left(self):
        groups = self.create_port(b"group.added")
        for number in range(3):
            self.wake_ups_for_an_event()
            first, second = self.begin_to_wait(self.port), self.begin_to_wait(groups)
            self.assertEqual(change(), first.result(self.SOON))
            before = WRITER.status().revision
            WRITER.create_group(f"second {number}")
            self.assertGreater(second.result(self.SOON), before)
            while self.port.get(100) > 0:
                pass

    def test_events_before_the_end_of_the_service_are_delivered(self):
        revision, = self.changes_that_have_arrived(1)
        NODE.stop_service(signal.SIGKILL)
        self.addCleanup(NODE.start_service)
        self.assertRaises((EOFError, ConnectionError), lambda: [self.follower.next_answer() for _ in range(2)])
        self.assertEqual(self.port.get(self.SOON * 1000), revision)

    def test_a_waiting_port_leaves_a_hung_service(self):
        with mock.patch.dict(os.environ, CLUSPORT_CALL_TIMEOUT="1"):
            self.cluster = clusport.Cluster(name="testcluster")
        self.addCleanup(self.cluster.close)
        result = self.begin_to_wait(self.create_port())
        NODE.service.send_signal(signal.SIGSTOP)
        try:
            before = connected_ports()
            until(lambda: before - connected_ports(), "the end of the connection")
        finally:
            NODE.service.send_signal(signal.SIGCONT)
        self.assertEqual(change(), result.result(LIMIT))

    def test_a_daemon_closes_all_descriptors(self):
        with subprocess.Popen([sys.executable, "-c", DAEMON], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as daemon:
            self.addCleanup(daemon.kill)

            def has_ended_after_change():
                change()
                return daemon.poll() is not None
            until(has_ended_after_change, "the end of the daemon")
            self.assertEqual((daemon.stdout.read(), daemon.returncode), ("untouched\n", 0))


class Transactions(unittest.TestCase):
    """An answer to a program has 256 KiB at most, and its copy of the feed 1 MiB."""

    SET_VALUE, REG_BINARY = 1, 3

    def commit(self, count, size):
        """Sets new values in one transaction, and returns the revisions of its changes."""
        batch, before = ctypes.c_void_p(), WRITER.status().revision
        with WRITER._key("Following", create=True) as key:
            self.assertEqual(lib.ClusterRegCreateBatch(ctypes.c_void_p(key), ctypes.byref(batch)), 0)
            for number in range(count):
                self.assertEqual(lib.ClusterRegBatchAddCommand(batch, self.SET_VALUE, f"{before}.{number}", self.REG_BINARY, bytes(size), size), 0)
            self.assertEqual(lib.ClusterRegCloseBatch(batch, 1, None), 0)
        return list(range(before + 1, before + 1 + count))

    def ports(self):
        """Yields a port on a cluster that is opened by name, and one behind a forwarded socket."""
        path = f"{self.enterContext(tempfile.TemporaryDirectory())}/forwarded"
        forwarder = self.enterContext(subprocess.Popen([f"{SOURCE}/tests/support/forward", path, NODE.socket], stdout=subprocess.PIPE))
        self.addCleanup(forwarder.kill)
        self.assertEqual(forwarder.stdout.readline(), b"ready\n")
        for cluster in (clusport.Cluster(name="testcluster"), clusport.Cluster(path)):
            self.addCleanup(cluster.close)
            port = Port(cluster)
            self.addCleanup(port.close)
            yield port

    def test_the_rest_is_there_with_the_first_change(self):
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        for port in self.ports():
            for _ in range(10):
                read = pool.submit(lambda: [port.get(), *iter(lambda: port.get(0), -WAIT_TIMEOUT)])
                revisions = self.commit(4, 150_000)
                self.assertEqual(read.result(), revisions)

    def test_one_that_is_larger_than_the_copy_comes_completely(self):
        for port in self.ports():
            revisions = [*self.commit(60, 50_000), *self.commit(3, 700_000), change()]
            self.assertEqual([port.get() for _ in revisions], revisions)


def connected_ports():
    """Returns the local ends of this network's connections to the node."""
    with open("/proc/net/tcp") as table:
        return {line.split()[1] for line in table if f":{realm.PORT:04X} 01 " in line}


# The numbers of the library's descriptors become readable pipes of the program, which the library must leave alone.
DAEMON = """
import ctypes, os, clusport
from clusport import _api
cluster = clusport.Cluster(name="testcluster")
port = clusport._watch.create_port(cluster._handle, [(b"registry.value", None, 0)], _api.Options(size=ctypes.sizeof(_api.Options)), "")
def receive(count):
    for _ in range(count):
        assert clusport._api.lib.ClusportGetNotification(ctypes.c_void_p(port), 30000, ctypes.byref(ctypes.c_void_p())) == 0
receive(5)
os.closerange(3, 100)
pipes = [os.pipe() for _ in range(10)]
for _, writer in pipes:
    os.write(writer, b"mine")
receive(5)
print("untouched" if all(os.read(reader, 100) == b"mine" for reader, _ in pipes) else "used", flush=True)
os._exit(0)
"""

if __name__ == "__main__":
    main()
