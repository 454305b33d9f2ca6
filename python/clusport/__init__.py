# SPDX-License-Identifier: MIT
"""Watch a cluster and change it.

    import clusport

    for event in clusport.watch("resource.state"):
        print(event.name, event.old, "->", event.new)

    with clusport.Cluster() as cluster:
        cluster.groups["web"].online(wait=True, timeout=30)

Any thread may call any function. A failure raises clusport.Error with the reason. After fork() the child must open
the cluster again.
"""

from __future__ import annotations

import asyncio
import os
import select
import threading
import time as _time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from ctypes import byref, c_int, c_uint64, c_void_p, create_string_buffer, sizeof, string_at
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, ClassVar, Generic, Optional, TypeVar, Union

from . import _api, _values
from ._api import lib
from ._values import Value

__all__ = ["AsyncWatch", "Cluster", "Error", "Event", "Group", "Info", "Node", "NotFound", "Resource", "Status",
           "Timeout", "Value", "Watch", "kinds", "watch", "watch_async"]

_CHECK_AGAIN = 0.1  # seconds between reads of a state, because a check that confirms it makes no event


def _printable(text: str) -> str:
    """Escapes control characters, because names and messages come from others, and a terminal would obey them."""
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in text)


# ---- errors ----


class Error(OSError):
    """A call failed. `code` is the Win32 error code, `reason` the service's explanation."""

    def __init__(self, what: str, code: int = 0, reason: str = "") -> None:
        super().__init__(_printable(what + (f": {reason}" if reason else "") + (f" (error {code})" if code else "")))
        self.code = code
        self.reason = reason


class NotFound(Error, KeyError):
    """There is no such group, resource, node or value."""


class Timeout(Error, TimeoutError):
    """The timeout has expired."""


def _error(what: str, code: int) -> Error:
    kind = NotFound if code in _api.GONE or code == _api.ERROR_FILE_NOT_FOUND else Error
    return kind(what, code, _api.why(code))


def _check(code: int, what: str, *also_good: int) -> int:
    if code != 0 and code not in also_good:
        raise _error(what, code)
    return code


def _opened(handle: Optional[int], what: str) -> int:
    if not handle:
        raise _error(what, lib.GetLastError())
    return handle


# ---- events ----

_STATES: dict[str, dict[int, str]] = {
    "resource": {1: "Initializing", 2: "Online", 3: "Offline", 4: "Failed", 128: "Pending", 129: "OnlinePending",
                 130: "OfflinePending"},
    "group": {0: "Online", 1: "Offline", 2: "Failed", 3: "PartialOnline", 4: "Pending"},
    "node": {0: "Up", 1: "Down", 2: "Paused", 3: "Joining"},
    "network": {0: "Unavailable", 1: "Down", 2: "Partitioned", 3: "Up"},
    "netinterface": {0: "Unavailable", 1: "Failed", 2: "Unreachable", 3: "Up"},
}
_STATES["quorum"] = _STATES["resource"]

# The values of these kinds are ids of groups or nodes, which people know by name.
_WITH_IDS = {"node.group-gained", "node.group-lost", "group.owner-node", "group.preferred-owners",
             "resource.owner-group"}

Change = Union[None, Value, dict[str, Value]]


@dataclass(frozen=True)
class Event:
    """A change in the cluster; `clusport watch` and clusport-events(7) show the same.

    An event without a revision is about the reader itself. "port.lost" is the most important of them: the changes
    whose revisions are in `lost` were too old to be kept.
    """

    kind: str  #: "resource.state", ...: see kinds()
    name: str  #: the object's name after the change, or the path of a registry key
    id: str
    type: str  #: a resource's type
    group: str  #: the name of a resource's group
    node: str  #: the name of the node that hosts the object
    old: Change  #: a state like "Online", or the value that changed
    new: Change
    revision: int  #: the next watch can begin with since=revision; 0 if the event has none
    time: Optional[datetime]  #: UTC; None for an initial event
    reason: str  #: "request", "failure", "failover", "dependency", "admin" or "engine"
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    program: str  #: the program or remote user that requested the change
    initial: bool  #: the event is no change, but the state at the beginning of the watch
    lost: range  #: the revisions of lost changes

    def __str__(self) -> str:
        clock = self.time.astimezone().strftime("%H:%M:%S") if self.time else "-"
        change = " → ".join(str(value) for value in (self.old, self.new) if value not in (None, ""))
        if self.lost:
            change = f"changes {self.lost[0]} to {self.lost[-1]} were lost"
        text = " ".join(part for part in (clock, self.kind, self.name) if part) + (f": {change}" if change else "")
        return _printable(text + (f" ({self.detail})" if self.detail else ""))


def _change(kind: str, object_type: str, state: int, value: Any, names: Mapping[str, str]) -> Change:
    states = _STATES.get(object_type, {})
    if state != _api.NO_STATE:
        return states.get(state, "Unknown")
    data = string_at(value.data, value.size) if value.size else b""
    if value.kind == 1:  # the state of an object that was added or deleted; a group's has no meaning here
        return states.get(value.number, None if object_type == "group" else value.number)
    if value.kind == 2:
        text = _values.text(data)
        return names.get(text, text) if kind in _WITH_IDS else text
    if value.kind == 3:
        texts = _values.texts(data)
        return [names.get(text, text) for text in texts] if kind in _WITH_IDS else texts
    if value.kind == 4:
        return _values.read_properties(data)
    if value.kind == 5:
        return _values.read_registry(value.number, data)
    return data if value.kind == 6 else None


def _to_event(n: Any, names: Mapping[str, str]) -> Event:
    kind, object_type = n.kind.decode(), n.object.decode()
    is_change = bool(n.revision) and not n.initial
    return Event(
        kind=kind, name=n.name, id=n.id, type=n.type,
        group=names.get(n.parent, "") if object_type == "resource" else "",
        node=names.get(n.node, "") if object_type in ("resource", "group") else "",
        old=_change(kind, object_type, n.old_state, n.old, names),
        new=_change(kind, object_type, n.new_state, n.new, names),
        revision=n.revision, time=datetime.fromtimestamp(n.time / 1e9, timezone.utc) if is_change else None,
        reason=n.reason.decode(), detail=n.detail, program=n.program, initial=bool(n.initial),
        lost=range(n.lost_first, n.lost_last + 1) if n.lost_count else range(0))


def kinds() -> list[str]:
    """Returns the kinds of changes that a filter can name."""
    names: list[str] = []
    kind = _api.Kind()
    while lib.ClusportEnumKinds(len(names), byref(kind)) == 0:
        names.append(kind.name.decode())
    return names


# Events have groups and nodes by name. The port itself delivers their new names, in order with all other events.
_NAMES_KEY = 1
_NAMES = b"node.added,node.deleted,group.added,group.deleted,group.common-property"


def _create_port(cluster: int, filters: Sequence[tuple[bytes, Optional[int], int]], options: _api.Options,
                 what: str) -> int:
    array = (_api.Filter * len(filters))(*(_api.Filter(sizeof(_api.Filter), *f) for f in filters))
    port = c_void_p()
    code = lib.ClusportCreatePort(cluster, array, len(filters), byref(options), byref(port))
    if code == _api.ERROR_INVALID_PARAMETER:
        raise Error(what, code, "the filter matches no kind that clusport.kinds() has, or `since` lies ahead")
    _check(code, what)
    return int(port.value or 0)


def _snapshot(cluster: int, wanted: bytes, handle: Optional[int] = None) -> tuple[list[Event], dict[str, str]]:
    """Returns the current objects, all at one revision, and the names of all groups and nodes by their ids."""
    options = _api.Options(size=sizeof(_api.Options), snapshot=1)
    filters = [(b"node.*,group.*", None, _NAMES_KEY), (wanted, handle, 0)]
    port = _create_port(cluster, filters, options, "cannot read the cluster")
    found, names = [], {}
    try:
        while True:
            _, n = _api.next_notification(port)
            if n is None or not n.contents.initial:
                lib.ClusportFreeNotification(n)
                break
            found.append(n)
            names[n.contents.id] = n.contents.name
        return [_to_event(n.contents, names) for n in found if n.contents.key != _NAMES_KEY], names
    finally:
        for n in found:
            lib.ClusportFreeNotification(n)
        lib.CloseClusterNotifyPort(port)


_STORED_STEP, _STORED_PATIENCE = 0.02, 30  # seconds: step and limit of the wait for events from the disk


class Watch(Iterator[Event]):
    """The events that watch() returns. After a loop has left, another one can continue."""

    def __init__(self, cluster: Cluster, filter: str, objects: Sequence[_Object], since: Optional[int], initial: bool,
                 timeout: Optional[float]) -> None:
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
            self._port = _create_port(cluster._handle, filters, options, f"cannot watch '{filter}'")
        finally:
            for o, handle in zip(own, handles):
                o._close(handle)
        self._head = c_uint64()  # 0 once all events that were stored at the beginning are delivered
        if since is not None:
            lib.ClusportGetRevision(cluster._handle, byref(self._head))
        self._patience = _time.monotonic() + _STORED_PATIENCE
        self._wake_reader, self._wake_writer = os.pipe()
        self._epoll = select.epoll()
        self._names = _snapshot(cluster._handle, b"cluster.*")[1]
        fd = c_int()
        _check(lib.ClusportGetFd(self._port, byref(fd)), "cannot watch")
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
                _check(code, "cannot continue watching", _api.WAIT_TIMEOUT)
                return None
            try:
                if n.contents.kind in (b"group.deleted", b"node.deleted"):
                    self._names.pop(n.contents.id, None)
                elif n.contents.id and n.contents.object in (b"group", b"node"):
                    self._names[n.contents.id] = n.contents.name
                if n.contents.key != _NAMES_KEY or not n.contents.revision:
                    return _to_event(n.contents, self._names)
            finally:
                lib.ClusportFreeNotification(n)

    def _is_behind(self) -> bool:
        """Returns whether stored events are still to come. A timeout must not skip them."""
        now = _api.Position(size=sizeof(_api.Position))
        if self._head.value and (lib.ClusportGetPosition(self._port, byref(now)) != 0 or
                                 now.revision >= self._head.value or _time.monotonic() > self._patience):
            self._head.value = 0
        return self._head.value > 0

    def next(self, timeout: Optional[float] = None) -> Optional[Event]:
        """Returns the next event, or None after `timeout` seconds or after close(). Stored events never time out."""
        end = None if timeout is None else _time.monotonic() + timeout
        with self._reading():
            while not self._closed:
                event = self._take()
                left = None if end is None else end - _time.monotonic()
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


def watch(filter: str = "*", *, objects: Sequence[_Object] = (), since: Optional[int] = None, initial: bool = False,
          timeout: Optional[float] = None, socket: Optional[str] = None, cluster: Optional[str] = None) -> Watch:
    """Returns every change from now on, in order, also across restarts of the service.

    filter   kinds with commas between them: "resource.state", "group.*"; see kinds()
    objects  only the changes of these objects, like [cluster.groups["web"]]
    since    begin with the change after this revision, like the last event's of an earlier run
    initial  begin with the current state of all objects, as events whose `initial` is true
    timeout  seconds without an event after which the loop ends; with None it never does
    socket   the service's socket; the default is CLUSPORT_SOCKET, or the usual one
    cluster  the name of a cluster or node, also on another machine; the default is CLUSPORT_CLUSTER

    Without a connection, as after the end of a Kerberos ticket, it waits silently, and misses nothing. To notice that,
    use Cluster.watch(), and call Cluster.status() when Watch.next() times out: it raises Error with the reason.
    """
    with Cluster(socket, name=cluster) as opened:
        return opened.watch(filter, objects=objects, since=since, initial=initial, timeout=timeout)


def watch_async(filter: str = "*", *, objects: Sequence[_Object] = (), since: Optional[int] = None,
                initial: bool = False, timeout: Optional[float] = None, socket: Optional[str] = None,
                cluster: Optional[str] = None) -> AsyncWatch:
    """Works like watch(), for `async for`. The call itself blocks until the service has answered."""
    return AsyncWatch(watch(filter, objects=objects, since=since, initial=initial, timeout=timeout, socket=socket,
                            cluster=cluster))


# ---- the cluster and its objects ----


@dataclass(frozen=True)
class Info:
    """The state of a group, resource or node."""

    name: str
    id: str
    state: str  #: "Online", "Offline", "Failed", ...; a node's is "Up", "Down", "Paused" or "Joining"
    owner: str  #: the node that hosts the object; "" for a node
    group: str  #: the name of a resource's group
    type: str  #: a resource's type
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    stale: bool = False  #: this node has no quorum, and the state is the last known one


def _to_info(event: Event, stale: bool) -> Info:
    return Info(name=event.name, id=event.id, state=str(event.new), owner=event.node, group=event.group,
                type=event.type, detail=event.detail, stale=stale)


@dataclass(frozen=True)
class Status:
    """The cluster at one revision."""

    cluster: str  #: the cluster's name
    revision: int  #: watch(since=revision) continues from here
    quorate: bool
    nodes: tuple[Info, ...]
    groups: tuple[Info, ...]
    resources: tuple[Info, ...]


class _Object:
    """A group, resource or node by its name or id. Each attribute asks the service."""

    _kind: ClassVar[str]

    def __init__(self, cluster: Cluster, name: str) -> None:
        self._cluster = cluster
        self.name = name
        with self._opened():
            pass

    def __repr__(self) -> str:
        return f"<{self._kind} {self.name!r}>"

    def _open(self) -> int:
        opened = getattr(lib, f"OpenCluster{self._kind.capitalize()}")(self._cluster._handle, self.name)
        return _opened(opened, f"cannot open {self._kind} '{self.name}'")

    def _close(self, handle: int) -> None:
        getattr(lib, f"CloseCluster{self._kind.capitalize()}")(handle)

    @contextmanager
    def _opened(self) -> Iterator[int]:
        handle = self._open()
        try:
            yield handle
        finally:
            self._close(handle)

    @property
    def info(self) -> Info:
        """The state and its details, all at one revision."""
        was_lost = not self._cluster._has_quorum()  # the quorum may be regained meanwhile
        with self._opened() as handle:
            found = _snapshot(self._cluster._handle, f"{self._kind}.*".encode(), handle)[0]
        if not found:
            raise NotFound(f"{self._kind} '{self.name}' no longer exists")
        return _to_info(found[0], was_lost or not self._cluster._has_quorum())

    @property
    def state(self) -> str:
        """The state, like "Online"; see Info."""
        return self.info.state

    @property
    def detail(self) -> str:
        """The cause of the state, and what happens next."""
        return self.info.detail

    def wait(self, state: str, timeout: Optional[float] = None) -> None:
        """Waits until the object is in that state, or was during the wait. Raises Timeout after `timeout` seconds. A state
        that is only the last known one does not count."""
        states = _STATES[self._kind].values()
        if state not in states:
            raise ValueError(f"a {self._kind} has no state {state!r}; it has {', '.join(states)}")
        self._wait(lambda now, _: now == state, state, timeout, failure_ends=False)

    def _members(self) -> list[Resource]:
        """Returns the resources that determine the object's state."""
        return []

    def _wait(self, is_reached: Callable[[str, str], bool], what: str, timeout: Optional[float],
              failure_ends: bool = True) -> None:
        """Waits until is_reached(state, owner). Failed ends the wait only if the cluster does not restart the object."""
        end = None if timeout is None else _time.monotonic() + timeout
        with self._cluster.watch(f"{self._kind}.*", objects=[self]) as events:
            while True:
                now, status, is_settled = self.info, 0, False
                reached = not now.stale and is_reached(now.state, now.owner)
                failed = not now.stale and failure_ends and now.state == "Failed"
                if reached or failed:
                    for resource in self._members():
                        status |= resource._status_information()
                    is_settled = not status & _api.STATUS_BEING_CHECKED
                if is_settled and reached:
                    return
                if is_settled and not status & _api.STATUS_RESTARTS:
                    raise Error(f"{self._kind} '{self.name}' failed", 0, self._why())
                left = None if end is None else end - _time.monotonic()
                if left is not None and left <= 0:
                    known = "last known as" if now.stale else "is"
                    raise Timeout(f"{self._kind} '{self.name}' {known} {now.state}, not {what} in time", 0, self._why())
                must_poll = reached or failed or now.stale
                event = events.next(min(_CHECK_AGAIN, left or _CHECK_AGAIN) if must_poll else left)
                if event and event.kind.endswith(".state") and is_reached(str(event.new), event.node):
                    return

    def _why(self) -> str:
        return "; ".join(f"{r.name}: {r.detail}" for r in self._members() if r.detail)


class Node(_Object):
    """A machine of the cluster."""

    _kind = "node"

    def pause(self, drain: bool = False) -> None:
        """Keeps new groups off the node. Its own groups stay, or move to other nodes with `drain`."""
        with self._opened() as handle:
            _check(lib.PauseClusterNodeEx(handle, drain, 0, None), f"cannot pause node '{self.name}'", _api.ERROR_IO_PENDING)

    def resume(self) -> None:
        """Ends pause()."""
        with self._opened() as handle:
            _check(lib.ResumeClusterNode(handle), f"cannot resume node '{self.name}'")


class _Configured(_Object):
    """An object with an owner and properties: a group or a resource."""

    _code: ClassVar[int] = 0  # the difference between its control codes and a resource's

    @property
    def owner(self) -> str:
        """The node that hosts the object."""
        return self.info.owner

    def _control(self, handle: int, code: int, data: bytes = b"") -> bytes:
        control = getattr(lib, f"Cluster{self._kind.capitalize()}Control")
        size = _api.DWORD(4096)
        while True:
            answer = create_string_buffer(size.value)
            result = control(handle, None, code + self._code, data or None, len(data), answer, size.value, byref(size))
            if result != _api.ERROR_MORE_DATA:
                _check(result, f"properties of {self._kind} '{self.name}'", _api.ERROR_RESOURCE_PROPERTIES_STORED)
                return answer.raw[:size.value]

    def _get(self, code: int) -> dict[str, Value]:
        with self._opened() as handle:
            return _values.read_properties(self._control(handle, code))

    def _set(self, properties: Mapping[str, Optional[Value]], formats: int, code: int) -> None:
        with self._opened() as handle:
            known = _values.read_formats(self._control(handle, formats))
            self._control(handle, code, _values.write_properties(properties, known))

    @property
    def properties(self) -> dict[str, Value]:
        """The current private properties. set() changes them."""
        return self._get(_api.GET_PRIVATE)

    @property
    def common(self) -> dict[str, Value]:
        """The properties that every group or resource has, like "RestartDelay". set_common() changes them."""
        return self._get(_api.GET_COMMON)

    def set(self, properties: Mapping[str, Optional[Value]]) -> None:
        """Changes private properties, all or none. None sets the default. A running resource gets them at its next start."""
        self._set(properties, _api.PRIVATE_FORMATS, _api.SET_PRIVATE)

    def set_common(self, properties: Mapping[str, Optional[Value]]) -> None:
        """Changes common properties, as set() does."""
        self._set(properties, _api.COMMON_FORMATS, _api.SET_COMMON)

    def _request(self, call: Callable[[int], int], verb: str, state: str, wait: bool, timeout: Optional[float]) -> None:
        with self._opened() as handle:
            _check(call(handle), f"cannot {verb} {self._kind} '{self.name}'", _api.ERROR_IO_PENDING)
        if wait:
            self._wait(lambda now, _: now == state, state, timeout)


class Group(_Configured):
    """Resources that are on one node together."""

    _kind = "group"
    _code = _api.GROUP_CODE

    @property
    def resources(self) -> list[Resource]:
        """The resources in the group."""
        name = self.info.name
        found, _ = _snapshot(self._cluster._handle, b"resource.*")
        return [Resource(self._cluster, e.name) for e in found if e.group == name]

    def _members(self) -> list[Resource]:
        return self.resources

    def online(self, *, wait: bool = False, timeout: Optional[float] = None) -> None:
        """Starts the resources. With `wait` it returns when they run, and raises Error if one fails, or Timeout."""
        if wait and not self.resources:
            raise Error(f"group '{self.name}' has no resources, so it cannot be online; create_resource() makes one")
        self._request(lambda handle: int(lib.OnlineClusterGroup(handle, None)), "start", "Online", wait, timeout)

    def offline(self, *, wait: bool = False, timeout: Optional[float] = None) -> None:
        """Stops the resources."""
        self._request(lib.OfflineClusterGroup, "stop", "Offline", wait, timeout)

    def move(self, node: Optional[str] = None, *, wait: bool = False, timeout: Optional[float] = None) -> None:
        """Moves the group to that node, or to one of the cluster's choice. Online resources come online there."""
        before = self.info
        target = Node(self._cluster, node) if node else None
        with self._opened() as handle:
            destination = target._open() if target else None
            try:
                code = lib.MoveClusterGroup(handle, destination)
                _check(code, f"cannot move group '{self.name}'", _api.ERROR_IO_PENDING)
            finally:
                if target and destination:
                    target._close(destination)
        if wait and code == _api.ERROR_IO_PENDING:
            name = target.info.name if target else ""
            self._wait(lambda state, owner: state == before.state and (owner == name if name else owner != before.owner),
                       f"on {name or 'another node'}", timeout)

    def delete(self) -> None:
        """Deletes the group, which must be empty."""
        with self._opened() as handle:
            _check(lib.DeleteClusterGroup(handle), f"cannot delete group '{self.name}'")


class Resource(_Configured):
    """A thing that the cluster keeps running: a service, a disk, an address, ..."""

    _kind = "resource"

    @property
    def type(self) -> str:
        """The name of the type, like "IP Address"."""
        return self.info.type

    @property
    def group(self) -> str:
        """The name of the resource's group."""
        return self.info.group

    def _members(self) -> list[Resource]:
        return [self]

    def _status_information(self) -> int:
        status = self._get(_api.GET_RO_COMMON).get("StatusInformation", 0)
        return status if isinstance(status, int) else 0

    def online(self, *, wait: bool = False, timeout: Optional[float] = None) -> None:
        """Starts the resource, after those it depends on. With `wait` it returns when the resource runs, and raises
        Error if it fails, or Timeout."""
        self._request(lib.OnlineClusterResource, "start", "Online", wait, timeout)

    def offline(self, *, wait: bool = False, timeout: Optional[float] = None) -> None:
        """Stops the resource, after those that depend on it."""
        self._request(lib.OfflineClusterResource, "stop", "Offline", wait, timeout)

    def depend_on(self, other: Resource) -> None:
        """Lets the resource run only while `other` does. Both must be in the same group."""
        with self._opened() as handle, other._opened() as provider:
            _check(lib.AddClusterResourceDependency(handle, provider),
                   f"resource '{self.name}' cannot depend on '{other.name}'")

    def delete(self) -> None:
        """Deletes the resource, which must be offline or failed."""
        with self._opened() as handle:
            _check(lib.DeleteClusterResource(handle), f"cannot delete resource '{self.name}'")


_T = TypeVar("_T", bound=_Object)


class _Objects(Mapping[str, _T], Generic[_T]):
    """Objects by name, as the cluster has them now."""

    def __init__(self, cluster: Cluster, kind: type[_T]) -> None:
        self._cluster, self._type = cluster, kind

    def __getitem__(self, name: str) -> _T:
        return self._type(self._cluster, name)

    def __iter__(self) -> Iterator[str]:
        return iter([e.name for e in _snapshot(self._cluster._handle, f"{self._type._kind}.*".encode())[0]])

    def __len__(self) -> int:
        return len(list(iter(self)))


_environment = threading.Lock()


class Cluster:
    """A cluster: the one with this name, the one whose service has this socket, or else the one of this machine.

    A name reaches other machines too, with the user's Kerberos ticket. CLUSPORT_CLUSTER is the default name.
    """

    def __init__(self, socket: Optional[str] = None, *, name: Optional[str] = None) -> None:
        self._handle = 0
        if name and socket is not None:
            raise ValueError("give the name of a cluster or a socket, not both")
        if socket is None:
            name = name or os.environ.get("CLUSPORT_CLUSTER")
        if name:
            self._handle = _opened(lib.OpenCluster(name), f"cannot open the cluster '{name}'")
            return
        if socket and os.sep not in socket and ":" not in socket and not os.path.exists(socket):
            raise Error(f"cannot open the cluster at {socket}", _api.RPC_S_SERVER_UNAVAILABLE,
                        f"there is no such socket; for a cluster's name write Cluster(name={socket!r})")
        with _environment:  # the library reads the variable when it opens the cluster
            before = os.environ.get("CLUSPORT_SOCKET")
            if socket is not None:
                os.environ["CLUSPORT_SOCKET"] = socket
            try:
                place = socket or before or "/run/clusport/clusport.sock"
                self._handle = _opened(lib.OpenCluster("."), f"cannot open the cluster at {place}")
            finally:
                if socket is not None and before is None:
                    del os.environ["CLUSPORT_SOCKET"]
                elif socket is not None and before is not None:
                    os.environ["CLUSPORT_SOCKET"] = before

    def close(self) -> None:
        """Closes the cluster. Its objects become unusable, but a Watch continues."""
        handle, self._handle = self._handle, 0
        if handle:
            lib.CloseCluster(handle)

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        if getattr(self, "_handle", 0):
            self.close()

    def _has_quorum(self) -> bool:
        quorate = c_int()
        _check(lib.ClusportGetQuorum(self._handle, byref(quorate)), "cannot read the cluster")
        return bool(quorate.value)

    def status(self) -> Status:
        """Returns the state of all nodes, groups and resources."""
        was_quorate, revision = self._has_quorum(), c_uint64()
        found, _ = _snapshot(self._handle, b"cluster.*,node.*,group.*,resource.*")
        quorate = self._has_quorum()
        _check(lib.ClusportGetRevision(self._handle, byref(revision)), "cannot read the cluster")

        def infos(kind: str) -> tuple[Info, ...]:
            return tuple(_to_info(e, not (was_quorate and quorate)) for e in found if e.kind.startswith(kind + "."))

        return Status(cluster=next((e.name for e in found if e.kind.startswith("cluster.")), ""),
                      revision=found[0].revision if found else revision.value, quorate=quorate,
                      nodes=infos("node"), groups=infos("group"), resources=infos("resource"))

    @property
    def groups(self) -> Mapping[str, Group]:
        """All groups by name. A missing one raises NotFound, which is a KeyError."""
        return _Objects(self, Group)

    @property
    def resources(self) -> Mapping[str, Resource]:
        """All resources by name."""
        return _Objects(self, Resource)

    @property
    def nodes(self) -> Mapping[str, Node]:
        """All nodes by name."""
        return _Objects(self, Node)

    def create_group(self, name: str) -> Group:
        """Creates an empty group."""
        lib.CloseClusterGroup(_opened(lib.CreateClusterGroup(self._handle, name), f"cannot create group '{name}'"))
        return Group(self, name)

    def create_resource(self, name: str, *, group: str, type: str,
                        properties: Mapping[str, Optional[Value]] = {}) -> Resource:
        """Creates an offline resource. `clusport type list` shows the types, `clusport type show` their properties."""
        with Group(self, group)._opened() as handle:
            created = lib.CreateClusterResource(handle, name, type, 0)
            lib.CloseClusterResource(_opened(created, f"cannot create resource '{name}'"))
        resource = Resource(self, name)
        try:
            if properties:
                resource.set(properties)
        except BaseException:
            resource.delete()  # so that no incomplete resource remains
            raise
        return resource

    def wait(self, name: str, state: str, timeout: Optional[float] = None) -> None:
        """Waits until the object with that name is in that state, or was. It looks for a resource, a group, then a node."""
        for objects in (self.resources, self.groups):
            if name in objects:
                return objects[name].wait(state, timeout)
        return self.nodes[name].wait(state, timeout)

    def watch(self, filter: str = "*", *, objects: Sequence[_Object] = (), since: Optional[int] = None,
              initial: bool = False, timeout: Optional[float] = None) -> Watch:
        """Works like clusport.watch()."""
        return Watch(self, filter, objects, since, initial, timeout)

    # ---- registry: keys and values that every node shares ----

    @contextmanager
    def _key(self, path: str, create: bool = False) -> Iterator[int]:
        what = f"cannot open the registry key '{path}'"
        root = _opened(lib.GetClusterKey(self._handle, _api.KEY_ALL_ACCESS if create else _api.KEY_READ), what)
        key = c_void_p()
        try:
            if create:
                code = lib.ClusterRegCreateKey(root, path, 0, _api.KEY_ALL_ACCESS, None, byref(key), None)
            else:
                code = lib.ClusterRegOpenKey(root, path, _api.KEY_READ, byref(key))
            _check(code, what)
        finally:
            lib.ClusterRegCloseKey(root)
        try:
            yield int(key.value or 0)
        finally:
            lib.ClusterRegCloseKey(key)

    def get_value(self, key: str, name: str) -> Value:
        """Returns a value of the cluster's registry, or raises NotFound. Keys are paths like "Software\\\\Mine"."""
        kind, size = _api.DWORD(), _api.DWORD(4096)
        with self._key(key) as handle:
            while True:
                data = create_string_buffer(size.value)
                code = lib.ClusterRegQueryValue(handle, name, byref(kind), data, byref(size))
                if code != _api.ERROR_MORE_DATA:
                    _check(code, f"cannot read the value '{name}'")
                    return _values.read_registry(kind.value, data.raw[:size.value])

    def set_value(self, key: str, name: str, value: Value) -> None:
        """Sets a value of the registry, and creates its key if necessary."""
        kind, data = _values.write_registry(value)
        with self._key(key, create=True) as handle:
            _check(lib.ClusterRegSetValue(handle, name, kind, data, len(data)), f"cannot set the value '{name}'")
