# SPDX-License-Identifier: MIT
"""The loops over events."""

from __future__ import annotations

import asyncio
import os
import select
import threading
import weakref
from collections import deque
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import contextmanager
from ctypes import POINTER, byref, c_int, c_uint64, c_void_p, sizeof, string_at
from itertools import repeat, starmap
from time import monotonic
from typing import Any, Optional, Union

from . import _api
from . import _cluster  # for annotations only, which typing.get_type_hints() evaluates
from ._api import lib
from ._errors import Error, Timeout, check_code
from ._events import Event, Table, position_after
from ._position import FilePath, Position, PositionFile, identify
from ._selection import WRONG_SELECTION
from ._values import check_string


def create_port(cluster: int, filters: Sequence[tuple[Any, ...]], options: _api.Options,
                what: str) -> int:
    array = (_api.Filter * len(filters))(*(_api.Filter(sizeof(_api.Filter), *f) for f in filters))
    port = c_void_p()
    code = lib.ClusportCreatePort(cluster, array, len(filters), byref(options), byref(port))
    if code == _api.ERROR_INVALID_PARAMETER:  # a port that asks for less shows which argument is wrong
        if options.is_since and options.snapshot:
            reason = "`since` and `initial` exclude each other"
        elif options.is_since:
            lib.CloseClusterNotifyPort(create_port(cluster, filters, _api.Options(size=options.size), what))
            reason = f"the position or `since` lies ahead: this cluster has not reached revision {options.since}"
        elif any(each.selection for each in array):
            lib.CloseClusterNotifyPort(create_port(cluster, [f[:3] for f in filters], _api.Options(size=options.size), what))
            reason = WRONG_SELECTION
        else:
            reason = "the filter matches no kind that clusport.kinds() has"
        raise Error(what, code, reason)
    check_code(code, what)
    return int(port.value or 0)


_STORED_STEP, _STORED_PATIENCE = 0.02, 30  # seconds: step and limit of the wait for events from the disk
_SAVE_STEP = 1  # seconds between two updates of a position file while no event matches
_BURST_PAUSE, _LONGEST_BURST = 0.2, 2  # seconds, as for `clusport watch --batch`
_LARGEST_BURST = 50000  # events
_FETCH_COUNT = 500  # an event that the program keeps holds on to the others of its call
_QUICK_TIME = 0.005  # seconds for which fetched events are returned without a look at the port
_LONGEST_WAIT = 86400  # seconds; poll() takes no more than 24 days

_Answer = POINTER(_api.Events)
_new_tuple: Any = tuple.__new__  # Position() costs as much as a call to the library
_watches: weakref.WeakSet[Watch] = weakref.WeakSet()


def _disown_watches_in_child() -> None:
    for watch in list(_watches):
        watch._disown()


os.register_at_fork(after_in_child=_disown_watches_in_child)


class Watch(Iterator[Event]):
    """The events that watch() returns. After one loop exits, another can continue."""

    def __init__(self, cluster: _cluster.Cluster, filter: str, selection: Any,
                 since: Union[Position, int, None], initial: bool, timeout: Optional[float],
                 position: Optional[FilePath] = None) -> None:
        self._port = 0
        self._pid = os.getpid()
        self._closed = False
        self._timeout = timeout
        self._reader = threading.Lock()
        self._files = threading.RLock()  # the pipe and the position file stay open while a thread writes to them
        self._pipe: tuple[int, ...] = ()  # close() wakes the reader with it
        self._port_fd: tuple[int, ...] = ()  # a copy, because the library closes its own in a forked child
        self._identities: dict[int, object] = {}  # of these descriptors
        self._file: Optional[PositionFile] = None
        self._answer, self._asked = _Answer(), 0  # it outlasts an interrupted _fetch()
        self._fetched: deque[Event] = deque()  # the program has not got these yet
        self._first_fetch = self._last_fetch = 0.0  # when the first and the last of them came
        self._awaits_snapshot = False  # the program has not got all of it, even if it is empty
        self._has_notice = False  # one of them is about the port
        self._quick_until = 0.0
        self._may_wait_first = False  # the position is known without another call to the port
        self._port_position: Optional[Position] = None  # it is behind the fetched events
        self._position: Optional[Position] = None  # the program's, unless it has got an event since
        self._got: Optional[Event] = None  # the last such event
        self._unsaved: Optional[Event] = None  # the returned event, until it counts as handled
        self._asks_for_currency = "port." in filter
        # A watch that resumed after a loss would become current without the lost changes.
        self._starts_over_at_loss = initial and self._asks_for_currency
        self._must_start_over = False
        _watches.add(self)
        try:
            self._pipe = os.pipe()
            if position is not None:
                self._file = PositionFile(position)
                if saved := self._file.claim(initial):
                    since, initial = saved, False
            self._open(cluster, filter, selection, since, initial)
            self._awaits_snapshot = initial
            self._position = self._read_position()
            self._save_handled()
        except BaseException:
            self.close()
            raise

    def _describe_port(self, filter: str) -> tuple[str, dict[str, Any]]:
        """Returns the port's kinds, and its further options."""
        return filter, {}

    def _open(self, cluster: _cluster.Cluster, filter: str, selection: Any,
              since: Union[Position, int, None], initial: bool) -> None:
        revision, history = since if isinstance(since, (tuple, list)) else (since or 0, "")  # JSON makes a Position a list
        time_ns = since.time_ns if isinstance(since, Position) else 0
        if not 0 <= revision < 1 << 64:
            raise Error(f"cannot watch '{filter}'", _api.ERROR_INVALID_PARAMETER, f"{revision} is not a revision")
        check_string(filter)
        check_string(history)
        kinds, further = self._describe_port(filter)
        options = _api.Options(size=sizeof(_api.Options), is_since=since is not None, since=revision, snapshot=bool(initial),
                               history=history.encode(), since_time=time_ns, format=_api.FORMAT_COLUMNS, **further)
        self._port = create_port(cluster._handle, [(kinds.encode(), None, 0, selection)], options,
                                 f"cannot watch '{filter}'")
        _api.log_warning(f"watch '{filter}'")
        self._head = c_uint64()  # 0 once all events that were stored at the beginning are delivered
        if since is not None or options.reader:
            lib.ClusportGetRevision(cluster._handle, byref(self._head))
        self._patience = monotonic() + _STORED_PATIENCE
        fd = c_int()
        check_code(lib.ClusportGetFd(self._port, byref(fd)), "cannot watch")
        self._port_fd = (os.dup(fd.value),)
        self._identities = {own_fd: identify(own_fd) for own_fd in self._pipe + self._port_fd}
        self._awaited = (*self._port_fd, self._pipe[0])

    @property
    def position(self) -> Optional[Position]:
        """The position after all events that were returned. It also advances when next() times out. It is None until the
        initial events are over, because a watch that continued there would miss the rest of them.
        With `initial` and the filter "port.*" it is None after "port.lost" too, so that the next
        watch begins with a snapshot."""
        got = self._got
        return None if self._must_start_over else position_after(got) if got else self._position

    def _read_position(self) -> Optional[Position]:
        now = _api.Position(size=sizeof(_api.Position))
        if lib.ClusportGetPosition(self._port, byref(now)) == 0:
            self._port_position = Position(now.revision, now.history.decode(), now.time)
        return self._port_position

    def save(self) -> None:
        """Records that the last event is handled, in the position file or for `once_per_cluster`.
        Call it before you leave a loop early, or the next run gets that event again. It does
        nothing after close()."""
        with self._files:
            if self._file and self._must_start_over:
                self._file.clear()
            elif self._file and not self._awaits_snapshot:
                self._file.save(self.position, only_skips=self._unsaved is None)
            self._unsaved = None

    def _save_handled(self) -> None:
        if self._file:
            self.save()
        self._unsaved = None

    def close(self) -> None:
        """Ends all loops over the events, also in other threads. It may be called from anywhere, and repeatedly."""
        if self._pid != os.getpid():  # a fork() in C runs none of Python's hooks
            self._disown()
        with self._files:
            self._forget_closed_descriptors()
            was_closed, self._closed = self._closed, True
            self._fetched.clear()
            if self._pipe and not was_closed:
                os.write(self._pipe[1], b"x")
        self._release()

    def _forget_closed_descriptors(self) -> None:
        """Leaves all alone if the program has closed one, because an eventfd has no identity of its own."""
        if any(identify(fd) != identity for fd, identity in self._identities.items()):
            self._pipe = self._port_fd = ()

    def _close_files(self) -> None:
        with self._files:
            descriptors, file = self._pipe + self._port_fd, self._file
            self._pipe, self._port_fd, self._file = (), (), None
            self._fetched.clear()
            for fd in descriptors:
                os.close(fd)
            if file:
                file.close()

    def _disown(self) -> None:
        """Drops a forked child's share of the watch. Threads that the child lacks may hold the locks."""
        self._forget_closed_descriptors()
        has_reader = self._port_fd and self._reader.locked()
        self._reader, self._files = threading.Lock(), threading.RLock()
        self._port = 0
        try:
            # A greenlet that waits lives on in the child, and gevent aborts at a closed descriptor. It gets an ended pipe.
            if has_reader:
                ended = os.pipe()
                for fd in self._awaited:
                    os.dup2(ended[0], fd, inheritable=False)
                self._pipe, self._port_fd = (self._pipe[1], *ended), ()
        finally:
            self._close_files()

    def _release(self) -> None:
        """Releases the port, unless a reader still uses it: that reader then releases it."""
        if self._pipe and self._reader.acquire(blocking=False):
            try:
                port, self._port = self._port, 0
                if port:
                    lib.CloseClusterNotifyPort(port)
                    lib.LocalFree(self._answer)
                self._close_files()
            finally:
                self._reader.release()

    @contextmanager
    def _reading_at_once(self) -> Iterator[None]:
        reader = self._reader  # a fork replaces it
        if not reader.acquire(blocking=False):
            if not self._closed:  # otherwise close() holds the lock for a moment
                raise RuntimeError("another task or thread waits for these events")
            yield
            return
        try:
            yield
        finally:
            reader.release()
            if self._closed:
                self._release()

    def _fetch(self, only_urgent: bool = False, count: int = _FETCH_COUNT) -> bool:
        """Returns whether the port had events. An urgent notice comes ahead of unread events, and
        so of the fetched ones. After an exception such as KeyboardInterrupt, the next call
        continues with the same answer, because the port no longer has its events."""
        answer = self._answer
        if not answer:
            self._asked = 0 if only_urgent else count
            code = lib.ClusportGetEvents(self._port, 0, self._asked, answer)
            if code and check_code(code, "cannot continue watching", _api.WAIT_TIMEOUT):
                return False
        found = answer[0]
        if history := found.history:
            self._port_position = position = _new_tuple(Position, (found.revision, history.decode()))
            position.time_ns = found.time
        table = Table(string_at(found.data, found.data_size), found.count,
                      self._port_position if self._asked else self.position)
        self._last_fetch = monotonic()
        if not self._fetched:
            self._first_fetch, self._has_notice = self._last_fetch, False
        self._has_notice |= table.is_notice
        self._add_fetched(table.events(), not self._asked)
        lib.LocalFree(answer)
        return True

    def _add_fetched(self, events: list[Event], is_urgent: bool) -> None:
        """Takes the events, and marks the answer as used up."""
        add = self._fetched.extendleft if is_urgent else self._fetched.extend
        self._answer = _Answer()
        add(events)

    def _fetch_first(self, is_for_batch: bool) -> bool:
        """Fetches while nothing is fetched. Returns whether the program can have something."""
        return self._fetch()

    def _take(self, count: int) -> list[Event]:
        """Hands fetched events to the program."""
        events: list[Event] = []
        try:
            if count == 1 and not self._closed:
                events.append(self._fetched.popleft())
            elif not self._closed:
                events.extend(starmap(self._fetched.popleft, repeat((), count)))
        except IndexError:  # another thread has taken the rest
            pass
        if events:
            self._got = self._unsaved = events[-1]
        if self._starts_over_at_loss and any(event.kind == "port.lost" for event in events):
            self._must_start_over = True
            self.save()  # the program may leave its loop without it
        if self._awaits_snapshot and self.position:
            self._awaits_snapshot = False
        if not (self._file or self._asks_for_currency or self._awaits_snapshot):  # these need work for each event
            self._quick_until = monotonic() + _QUICK_TIME
            self._may_wait_first = not self._has_notice
        return events

    def _take_quickly(self) -> Optional[Event]:
        """Hands one more event to a program that has just got one, without a lock or a call."""
        if self._fetched and monotonic() < self._quick_until:
            try:
                self._got = event = self._fetched.popleft()
                return event
            except IndexError:
                pass
        return None

    def _check_process(self) -> None:
        if self._pid != os.getpid():
            raise Error("cannot continue watching", _api.ERROR_INVALID_HANDLE,
                        "the watch belongs to the parent process; open a new one after fork()")

    def _is_behind(self) -> bool:
        """Returns whether stored events are still to come. A timeout must not skip them."""
        now = _api.Position(size=sizeof(_api.Position))
        if self._head.value and (lib.ClusportGetPosition(self._port, byref(now)) != 0 or
                                 now.revision >= self._head.value or monotonic() > self._patience):
            self._head.value = 0
        return self._head.value > 0

    def _waits_for_event(self, timeout: Optional[float], taken: Optional[list[Event]]) -> Iterator[float]:
        """Yields the longest times to wait for the port, until it has added an event to `taken`,
        or none comes. Without that list it ends when a batch can begin. All events that the program
        has got count as handled."""
        end = None if timeout is None else monotonic() + timeout
        while not self._closed:
            self._check_process()
            self._save_handled()
            waits_first, self._may_wait_first = self._may_wait_first, False
            if self._fetched:
                self._fetch(only_urgent=True)
            elif waits_first and (timeout is None or timeout > 0):
                # The last call has most likely emptied the port. If not, this ends at once.
                yield min(timeout or _LONGEST_WAIT, _LONGEST_WAIT)
                continue
            if self._fetched or self._fetch_first(taken is None):
                if taken is not None:
                    taken += self._take(1)
                if taken == []:  # another thread has taken it quickly
                    continue
                return
            self._position, self._got = self._read_position(), None
            if self._position and self._awaits_snapshot:
                if taken is None:  # the snapshot is empty
                    return
                self._awaits_snapshot = False
            self._save_handled()
            left = _LONGEST_WAIT if end is None else end - monotonic()
            if left <= 0 and not self._is_behind():
                return
            yield min(left, _SAVE_STEP if self._file else _LONGEST_WAIT) if left > 0 else _STORED_STEP

    def _waits_for_burst(self) -> Iterator[float]:
        """Yields such times until a whole burst is fetched."""
        yield from self._waits_for_event(self._timeout, None)
        while self._fetched and not self._closed:
            self._check_process()
            while not self._port_position and self._fetch():  # a snapshot is not split
                pass
            has_more = not self._has_notice and self._fetch()
            left = min(self._last_fetch + _BURST_PAUSE, self._first_fetch + _LONGEST_BURST) - monotonic()
            if left <= 0 or self._has_notice or len(self._fetched) >= _LARGEST_BURST:
                return
            yield 0 if has_more else left

    def _take_batch(self) -> Optional[list[Event]]:
        """Returns None at the end of the loop."""
        has_snapshot = self._awaits_snapshot and self._port_position is not None
        batch = self._take(len(self._fetched))
        if batch or (has_snapshot and not self._closed):
            return batch
        self._check_end_of_loop()
        return None

    def _wait(self, times: Iterator[float]) -> None:
        """The wait is here and not in the library, so that Python handles signals at once. gevent
        has a cooperative poll(), which belongs to one thread, and no epoll()."""
        try:
            with self._reader:
                for seconds in times:
                    poll = select.poll()
                    for fd in self._awaited:
                        poll.register(fd, select.POLLIN)
                    poll.poll(seconds * 1000)
        finally:
            if self._closed:
                self._release()

    def next(self, timeout: Optional[float] = None) -> Optional[Event]:
        """Returns the next event, or None after `timeout` seconds or after close(). Stored events never time out."""
        if event := self._take_quickly():
            return event
        taken: list[Event] = []
        self._wait(self._waits_for_event(timeout, taken))
        return taken[0] if taken else None

    def batches(self) -> Iterator[list[Event]]:
        """Returns the events as lists, one for each burst. A burst ends after 0.2 seconds without
        an event, at the latest 2 seconds after its first one, and with an event "port.*". The
        initial events are in one batch, which is empty if there are none. A batch counts as handled
        when the program asks for the next one or calls save()."""
        def waits_for_batch(taken: list[Optional[list[Event]]]) -> Iterator[float]:
            yield from self._waits_for_burst()
            taken.append(self._take_batch())

        def next_batch() -> Optional[list[Event]]:
            taken: list[Optional[list[Event]]] = []
            self._wait(waits_for_batch(taken))
            return taken[0]

        return iter(next_batch, None)

    def _check_end_of_loop(self) -> None:
        """A loop that ended before its initial events would look like an empty cluster."""
        if self.position is None and not self._must_start_over and not self._closed:
            raise Timeout("cannot read the initial state", 0,
                          "this node has only the last known states; 'clusport status' says why")

    def __next__(self) -> Event:
        event = self._take_quickly() or self.next(self._timeout)
        if event is None:
            self._check_end_of_loop()
            raise StopIteration
        return event

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, error: object = None, *_: object) -> None:
        # Only a new watch becomes current after a loss, so a program handles it by leaving.
        last = self._unsaved if self._asks_for_currency and error is None else None
        try:
            if last and last.kind == "port.lost" and self._pid == os.getpid():
                self.save()
        finally:
            self.close()

    def __del__(self) -> None:
        if getattr(self, "_port", 0):
            self.close()


class AsyncWatch(AsyncIterator[Event]):
    """The events that watch_async() returns."""

    def __init__(self, events: Watch) -> None:
        self._events = events

    @property
    def position(self) -> Optional[Position]:
        """Works like Watch.position."""
        return self._events.position

    def save(self) -> None:
        """Works like Watch.save()."""
        self._events.save()

    def close(self) -> None:
        """Ends the loop over the events. Any thread may call it."""
        self._events.close()

    async def _wait(self, times: Iterator[float]) -> None:
        loop, events = asyncio.get_running_loop(), self._events
        for seconds in times:
            ready = asyncio.Event()
            timer = loop.call_later(seconds, ready.set)
            try:
                for fd in events._awaited:
                    loop.add_reader(fd, ready.set)
                await ready.wait()
            finally:
                timer.cancel()
                if events._pid == os.getpid():  # a forked child shares the loop's epoll set with its parent
                    for fd in events._awaited:
                        loop.remove_reader(fd)

    async def next(self, timeout: Optional[float] = None) -> Optional[Event]:
        """Works like Watch.next(). A task that is cancelled here loses no event."""
        if event := self._events._take_quickly():
            return event
        await asyncio.sleep(0)  # other tasks have their turn, however many events there are
        taken: list[Event] = []
        with self._events._reading_at_once():
            await self._wait(self._events._waits_for_event(timeout, taken))
        return taken[0] if taken else None

    def batches(self) -> AsyncIterator[list[Event]]:
        """Works like Watch.batches(). A task that is cancelled here loses no event."""
        return _AsyncBatches(self)

    async def __anext__(self) -> Event:
        event = await self.next(self._events._timeout)
        if event is None:
            self._events._check_end_of_loop()
            raise StopAsyncIteration
        return event

    async def __aenter__(self) -> AsyncWatch:
        return self

    async def __aexit__(self, *error: object) -> None:
        self._events.__exit__(*error)


class _AsyncBatches(AsyncIterator[list[Event]]):
    """It is no generator, because a cancelled task would end that."""

    def __init__(self, watch: AsyncWatch) -> None:
        self._watch = watch

    async def __anext__(self) -> list[Event]:
        events = self._watch._events
        await asyncio.sleep(0)
        with events._reading_at_once():
            await self._watch._wait(events._waits_for_burst())
            batch = events._take_batch()
        if batch is None:
            raise StopAsyncIteration
        return batch
