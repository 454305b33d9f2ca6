# SPDX-License-Identifier: MIT
"""Ports: the current objects at one revision, and the loops over events."""

from __future__ import annotations

import asyncio
import os
import select
import threading
import time
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import contextmanager
from ctypes import byref, c_int, c_uint64, c_void_p, sizeof
from typing import Optional

from . import _api
from . import _cluster, _objects  # for annotations only, which typing.get_type_hints() evaluates
from ._api import lib
from ._errors import Error, check_code
from ._events import CLUSTER_NAME_KEY, Event, to_event

# Events have the cluster, groups and nodes by name. The port itself delivers their new names, in order with all other events.
_NAMES_KEY = 1
_NAMES = b"cluster.rename,node.added,node.deleted,group.added,group.deleted,group.common-property"


def create_port(cluster: int, filters: Sequence[tuple[bytes, Optional[int], int]], options: _api.Options,
                what: str) -> int:
    array = (_api.Filter * len(filters))(*(_api.Filter(sizeof(_api.Filter), *f) for f in filters))
    port = c_void_p()
    code = lib.ClusportCreatePort(cluster, array, len(filters), byref(options), byref(port))
    if code == _api.ERROR_INVALID_PARAMETER:
        raise Error(what, code, "the filter matches no kind that clusport.kinds() has, or `since` lies ahead")
    check_code(code, what)
    return int(port.value or 0)


def snapshot(cluster: int, wanted: bytes, handle: Optional[int] = None) -> tuple[list[Event], dict[str, str]]:
    """Returns the current objects, all at one revision, and the names of all groups and nodes by their ids."""
    options = _api.Options(size=sizeof(_api.Options), snapshot=1)
    filters = [(b"cluster.*,node.*,group.*", None, _NAMES_KEY), (wanted, handle, 0)]
    port = create_port(cluster, filters, options, "cannot read the cluster")
    found, names = [], {}
    try:
        while True:
            _, n = _api.next_notification(port)
            if n is None or not n.contents.initial:
                lib.ClusportFreeNotification(n)
                break
            found.append(n)
            names[CLUSTER_NAME_KEY if n.contents.object == b"cluster" else n.contents.id] = n.contents.name
        return [to_event(n.contents, names) for n in found if n.contents.key != _NAMES_KEY], names
    finally:
        for n in found:
            lib.ClusportFreeNotification(n)
        lib.CloseClusterNotifyPort(port)


_STORED_STEP, _STORED_PATIENCE = 0.02, 30  # seconds: step and limit of the wait for events from the disk


class Watch(Iterator[Event]):
    """The events that watch() returns. After one loop exits, another can continue."""

    def __init__(self, cluster: _cluster.Cluster, filter: str, objects: Sequence[_objects._Object], since: Optional[int],
                 initial: bool, timeout: Optional[float]) -> None:
        self._port = 0
        self._closed = False
        self._timeout = timeout
        self._reader = threading.Lock()
        self._waking = threading.RLock()  # the pipe stays open while close() writes to it
        options = _api.Options(size=sizeof(_api.Options), is_since=since is not None, since=since or 0,
                               snapshot=initial)
        own = [type(o)(cluster, o.name) for o in objects]  # a port takes handles of its own cluster only
        handles = [o._open() for o in own]
        filters: list[tuple[bytes, Optional[int], int]] = [(_NAMES, None, _NAMES_KEY)]
        filters += [(filter.encode(), handle, 0) for handle in handles]
        if not objects:
            filters.append((filter.encode(), None, 0))
        try:
            self._port = create_port(cluster._handle, filters, options, f"cannot watch '{filter}'")
        finally:
            for o, handle in zip(own, handles):
                o._close(handle)
        self._head = c_uint64()  # 0 once all events that were stored at the beginning are delivered
        if since is not None:
            lib.ClusportGetRevision(cluster._handle, byref(self._head))
        self._patience = time.monotonic() + _STORED_PATIENCE
        self._wake_reader, self._wake_writer = os.pipe()
        self._epoll = select.epoll()
        self._names = snapshot(cluster._handle, b"cluster.*")[1]
        fd = c_int()
        check_code(lib.ClusportGetFd(self._port, byref(fd)), "cannot watch")
        self._epoll.register(fd.value, select.EPOLLIN)
        self._epoll.register(self._wake_reader, select.EPOLLIN)

    def close(self) -> None:
        """Ends all loops over the events, also in other threads. It may be called from anywhere, and repeatedly."""
        with self._waking:
            if not self._closed and self._port:
                self._closed = True
                os.write(self._wake_writer, b"x")
        self._release()

    def _release(self) -> None:
        """Releases the port, unless a reader still uses it: that reader then releases it."""
        if self._port and self._reader.acquire(blocking=False):
            port, self._port = self._port, 0
            if port:
                self._epoll.close()
                lib.CloseClusterNotifyPort(port)
                with self._waking:
                    os.close(self._wake_reader)
                    os.close(self._wake_writer)
            self._reader.release()

    @contextmanager
    def _reading(self, blocking: bool = True) -> Iterator[None]:
        if not self._reader.acquire(blocking):
            if not self._closed:  # otherwise close() holds the lock for a moment
                raise RuntimeError("another task or thread waits for these events")
            yield
            return
        try:
            yield
        finally:
            self._reader.release()
            if self._closed:
                self._release()

    def _take(self) -> Optional[Event]:
        """Returns the next event, if there is one."""
        while True:
            code, n = _api.next_notification(self._port)
            if n is None:
                check_code(code, "cannot continue watching", _api.WAIT_TIMEOUT)
                return None
            try:
                if n.contents.kind in (b"group.deleted", b"node.deleted"):
                    self._names.pop(n.contents.id, None)
                elif n.contents.kind == b"cluster.rename":
                    self._names[CLUSTER_NAME_KEY] = n.contents.name
                elif n.contents.id and n.contents.object in (b"group", b"node"):
                    self._names[n.contents.id] = n.contents.name
                if n.contents.key != _NAMES_KEY or not n.contents.revision:
                    return to_event(n.contents, self._names)
            finally:
                lib.ClusportFreeNotification(n)

    def _is_behind(self) -> bool:
        """Returns whether stored events are still to come. A timeout must not skip them."""
        now = _api.Position(size=sizeof(_api.Position))
        if self._head.value and (lib.ClusportGetPosition(self._port, byref(now)) != 0 or
                                 now.revision >= self._head.value or time.monotonic() > self._patience):
            self._head.value = 0
        return self._head.value > 0

    def next(self, timeout: Optional[float] = None) -> Optional[Event]:
        """Returns the next event, or None after `timeout` seconds or after close(). Stored events never time out."""
        end = None if timeout is None else time.monotonic() + timeout
        with self._reading():
            while not self._closed:
                event = self._take()
                left = None if end is None else end - time.monotonic()
                if event:
                    return event
                if left is not None and left <= 0:
                    if not self._is_behind():
                        return None
                    left = _STORED_STEP
                self._epoll.poll(left)  # waits here and not in the library, so that Python handles signals at once
        return None

    def __next__(self) -> Event:
        event = self.next(self._timeout)
        if event is None:
            raise StopIteration
        return event

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        if getattr(self, "_port", 0):
            self.close()


class AsyncWatch(AsyncIterator[Event]):
    """The events that watch_async() returns."""

    def __init__(self, events: Watch) -> None:
        self._events = events

    def close(self) -> None:
        """Ends the loop over the events. Any thread may call it."""
        self._events.close()

    async def __anext__(self) -> Event:
        loop, events = asyncio.get_running_loop(), self._events
        await asyncio.sleep(0)  # other tasks have their turn, however many events there are
        with events._reading(blocking=False):
            while not events._closed:
                event = events._take()
                if event:
                    return event
                ready = asyncio.Event()
                loop.add_reader(events._epoll.fileno(), ready.set)
                try:
                    await asyncio.wait_for(ready.wait(), events._timeout)
                except asyncio.TimeoutError:
                    if not events._is_behind():
                        break
                    await asyncio.sleep(_STORED_STEP)
                finally:
                    loop.remove_reader(events._epoll.fileno())
        raise StopAsyncIteration

    async def __aenter__(self) -> AsyncWatch:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()
