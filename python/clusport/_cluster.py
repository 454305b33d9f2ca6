# SPDX-License-Identifier: MIT
"""The cluster: its status, its objects, its registry, and the start of a watch."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import NoReturn, Optional, Union

from . import _api, _reading, _reconcile, _registry, _values
from ._answers import Forecast, Gap, Incident, Outage, read_forecast, read_gaps, read_incidents, read_outages
from ._api import lib
from ._errors import Error, check_code, check_handle
from ._objects import GivenObjects, Group, Node, Resource, _Objects, name_objects
from ._position import FilePath, Position
from ._problems import Problem, read_problems
from ._reader import ReaderWatch
from ._reading import INFO, Info, read
from ._reconcile import Handler, StatePort
from ._requests import Effects, Request
from ._selection import Names, select
from ._types import warn_of_unknown_properties
from ._values import Value
from ._watch import AsyncWatch, Watch


@dataclass(frozen=True)
class Status:
    """The cluster at one revision."""

    __module__ = "clusport"  # pickles hold this name

    cluster: str  #: the cluster's name
    revision: int  #: revision of the last change; watch(initial=True) joins the state with later changes
    quorate: bool
    nodes: tuple[Info, ...]
    groups: tuple[Info, ...]
    resources: tuple[Info, ...]
    #: why the states may be only the last known ones, as in the event "port.stale", or ""
    stale_reason = ""

    @cached_property
    def problems(self) -> tuple[Problem, ...]:
        """What is wrong, the worst first. The first use runs `clusport status`, so the list is of
        that time. It raises Error if the program is missing or fails."""
        if "_options" not in vars(self):
            raise AttributeError("only a result of Cluster.status() has problems")
        return read_problems(vars(self)["_options"])


_environment = threading.Lock()


def _renew_lock_in_child() -> None:
    """Replaces the lock, because a thread that the child lacks may hold it."""
    global _environment
    _environment = threading.Lock()


os.register_at_fork(after_in_child=_renew_lock_in_child)


class Cluster:
    """A cluster: the one with this name, the one whose service has this socket, or else the one of this machine.

    A name reaches other machines too, with the user's Kerberos ticket. CLUSPORT_CLUSTER is the default name.
    """

    def __init__(self, socket: Optional[str] = None, *, name: Optional[str] = None) -> None:
        self._handle = 0
        self._reason: Optional[str] = None
        self._writer = _registry.Writer()
        if name and socket is not None:
            raise ValueError("give the name of a cluster or a socket, not both")
        _values.check_string(socket or "")
        if socket is None:
            name = name or os.environ.get("CLUSPORT_CLUSTER")
        if name:
            self._options = ("--cluster", name)  # they select this cluster for `clusport`
            self._handle = check_handle(lib.OpenCluster(name), f"cannot open the cluster '{name}'")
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
                self._options = ("--socket", place)
                self._handle = check_handle(lib.OpenCluster("."), f"cannot open the cluster at {place}")
            finally:
                if socket is not None and before is None:
                    del os.environ["CLUSPORT_SOCKET"]
                elif socket is not None and before is not None:
                    os.environ["CLUSPORT_SOCKET"] = before

    def close(self) -> None:
        """Closes the cluster. Its objects become unusable, but a Watch continues."""
        handle, self._handle = self._handle, 0
        if handle:
            self._writer.close()
            lib.CloseCluster(handle)

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        if getattr(self, "_handle", 0):
            self.close()

    def status(self) -> Status:
        """Returns the state of all nodes, groups and resources, and the problems."""
        answer = read(self._handle, ["cluster", "node", "group", "resource"], INFO)
        # The cluster comes first. Its name alone does not justify a whole column.
        name = answer.objects.parts[0].decode() if answer.of_kind("cluster", Info) else ""
        status = Status(cluster=name, revision=answer.objects.revision,
                        quorate=bool(answer.objects.quorate), nodes=answer.of_kind("node", Info),
                        groups=answer.of_kind("group", Info),
                        resources=answer.of_kind("resource", Info))
        # As fields these would change astuple() and ==.
        vars(status).update(_options=self._options, stale_reason=answer.stale)
        return status

    def check(self, timeout: float = 10) -> Forecast:
        """Predicts where each running group would run after the loss of its node. It waits up to `timeout` seconds for a current
        answer; Forecast.state says whether it is one."""
        return read_forecast(self._handle, timeout)

    def history(self, name: Optional[str] = None, *, since: Optional[datetime] = None,
                until: Optional[datetime] = None) -> list[Incident]:
        """Returns the incidents, oldest first: all, or those of a group, resource or node, even a deleted one."""
        return read_incidents(self._handle, name, since, until)

    def outages(self, node: Optional[str] = None, *, since: Optional[datetime] = None,
                until: Optional[datetime] = None) -> list[Outage]:
        """Returns the outages of all nodes or of one, oldest first."""
        return read_outages(self._handle, node, since, until)

    def gaps(self, *, since: Optional[datetime] = None, until: Optional[datetime] = None) -> list[Gap]:
        """Returns the periods without a record, oldest first. A lack of incidents says nothing about them."""
        return read_gaps(self._handle, since, until)

    @contextmanager
    def reason(self, text: str) -> Iterator[None]:
        """Records a reason in the history for the requests in a `with` block. It applies to all requests of
        this process to this cluster during the block, including those of other threads."""
        before = self._reason
        check_code(lib.ClusportSetRequestReason(self._handle, text), "cannot set the reason")
        self._reason = text
        try:
            yield
        finally:
            self._reason = before
            lib.ClusportSetRequestReason(self._handle, before)

    @property
    def groups(self) -> _Objects[Group]:
        """All groups by name. A missing one raises NotFound, which is a KeyError."""
        return _Objects(self, Group)

    @property
    def resources(self) -> _Objects[Resource]:
        """All resources by name."""
        return _Objects(self, Resource)

    @property
    def nodes(self) -> _Objects[Node]:
        """All nodes by name."""
        return _Objects(self, Node)

    def create_group(self, name: str) -> Group:
        """Creates an empty group."""
        lib.CloseClusterGroup(check_handle(lib.CreateClusterGroup(self._handle, name), f"cannot create group '{name}'"))
        return Group(self, name)

    def create_resource(self, name: str, *, group: str, type: str,
                        properties: Mapping[str, Optional[Value]] = {}) -> Resource:
        """Creates an offline resource and its private properties in one transaction. `clusport type list` shows the types,
        `clusport type show` their properties. A property that the type does not know causes a
        UserWarning."""
        warn_of_unknown_properties(self._handle, type, properties)
        Group(self, group)._create(name, type, properties)
        return Resource(self, name)

    def reconfigure(self, changes: Mapping[str, Mapping[str, Optional[Value]]], *,
                    wait: bool = False, timeout: Optional[float] = None, dry_run: bool = False,
                    safe: bool = False) -> Effects:
        """Changes private properties of several resources, all or none: {"app": {"Port": 80}}.
        None restores a default. On both engines, each running resource that needs it restarts once
        with its dependents, and failed ones get a new try. With `wait` it returns when all wanted
        resources of their groups run. It raises Error if one will not, or Timeout."""
        parts = (_api.Parameters * len(changes))()
        for part, (name, properties) in zip(parts, changes.items()):
            resource = Resource(self, name)
            type, = resource._read(_reading.REAL_TYPE)["real_type"]
            warn_of_unknown_properties(self._handle, type, properties, lambda: resource.properties)
            data = resource._encode(properties, _api.PRIVATE_FORMATS)
            part.resource, part.list, part.list_size = name.encode(), data, len(data)
        request = Request("cannot reconfigure", "reconfigure", dry_run, safe)
        arguments = self._handle, parts, len(parts)
        effects = request.finish(request.call(lambda: lib.ClusportReconfigure(*arguments),
                                              lib.ClusportReconfigureEx, *arguments))
        if not wait or dry_run:
            return effects
        start = time.monotonic()
        for group in sorted({Resource(self, name).group for name in changes}):
            for resource in Group(self, group).resources:
                left = None if timeout is None else max(start + timeout - time.monotonic(), 0)
                if resource.common["PersistentState"]:
                    resource._wait(_api.GOAL_ONLINE, "Online", left)
        return effects

    def wait(self, name: str, state: str, timeout: Optional[float] = None) -> None:
        """Waits until the object with that name is or has been in that state. The name is looked up as a resource, a group, then a node."""
        first: tuple[Mapping[str, Union[Resource, Group]], ...] = self.resources, self.groups
        for objects in first:
            if name in objects:
                return objects[name].wait(state, timeout)
        return self.nodes[name].wait(state, timeout)

    def watch(self, filter: str = "*", *, objects: GivenObjects = None, groups: Names = None, types: Names = None,
              since: Union[Position, int, None] = None, initial: bool = False, timeout: Optional[float] = None,
              position: Optional[FilePath] = None, once_per_cluster: Optional[str] = None,
              limit: float = 60) -> Watch:
        """Works like clusport.watch()."""
        selection = select(name_objects(self, objects), groups, types)
        if once_per_cluster is None:
            return Watch(self, filter, selection, since, initial, timeout, position)
        if position is not None:
            raise Error(f"cannot watch '{filter}'", _api.ERROR_INVALID_PARAMETER,
                        "`position` and `once_per_cluster` exclude each other")
        return ReaderWatch(self, filter, selection, since, initial, timeout, once_per_cluster,
                           limit)

    # ---- registry: keys and values that every node shares ----

    @contextmanager
    def _key(self, path: str, create: bool = False) -> Iterator[int]:
        key = _registry.open_key(self._handle, path, create)
        try:
            yield key
        finally:
            lib.ClusterRegCloseKey(key)

    def get_value(self, key: str, name: str) -> Value:
        """Returns a value of the cluster's registry, or raises NotFound. Keys are paths like "Software\\\\Mine"."""
        with self._key(key) as handle:
            return _registry.read_value(handle, name)

    def set_value(self, key: str, name: str, value: Value) -> None:
        """Sets a value of the registry, and creates its key if necessary."""
        self._writer.write(self._handle, key, name, value)


def watch(filter: str = "*", *, objects: GivenObjects = None, groups: Names = None, types: Names = None,
          since: Union[Position, int, None] = None, initial: bool = False, timeout: Optional[float] = None,
          socket: Optional[str] = None, cluster: Optional[str] = None,
          position: Optional[FilePath] = None, once_per_cluster: Optional[str] = None,
          limit: float = 60) -> Watch:
    """Returns every change from now on, in order, even across restarts of the service.

    filter   comma-separated kinds: "resource.state", "group.*"; see kinds()
    objects  only the changes of these objects: "node", "resource/web-*", or cluster.groups["web"], which is followed
             when it is renamed. An empty list selects nothing
    groups   only the changes of these groups and their resources: "shop", "shop-*"
    types    only the changes of these resource types and their resources: "IP Address"
    position a file in which the watch keeps its position, as `clusport watch --position` does. The next run continues
             there, and ignores `since` and `initial`. An event counts as handled when the program asks for the next
             one or calls Watch.save(), so each is delivered at least once
    once_per_cluster
             a name: of all watches in the cluster that have it, one gets events, and the others
             stand by. The cluster keeps the position, so `since` only places a new name. With
             `initial` each takeover begins with the present instead. See Event.turn
    limit    with `once_per_cluster`, the seconds that an event or batch may take. A successor waits
             for that work, but for at most 60 seconds, and `clusport status` reports a longer one
    since    begin with the change after this Position, or after a bare revision, which does not know its history
    initial  begin with the present, as events whose `initial` is true: each object once for a pattern that includes its
             "added" or "state", and the value for any other kind. While that is unknown, as without quorum, nothing
             comes, and `timeout` raises Timeout
    timeout  seconds without an event after which the loop ends; with None it never does
    socket   the service's socket; the default is CLUSPORT_SOCKET, or the standard socket
    cluster  the name of a cluster or node, local or remote; the default is CLUSPORT_CLUSTER

    `objects`, `groups` and `types` each take one entry or a list. An object must match an entry of each that is given.
    Only "*" is special, and case is ignored. If nothing matches at present, the logger "clusport" gets a warning.

    Without a connection, as after a Kerberos ticket has expired, it waits silently, and misses nothing. To notice that,
    use Cluster.watch(), and call Cluster.status() when Watch.next() times out: it raises Error with the reason.
    """
    with Cluster(socket, name=cluster) as opened:
        return opened.watch(filter, objects=objects, groups=groups, types=types, since=since, initial=initial,
                            timeout=timeout, position=position, once_per_cluster=once_per_cluster,
                            limit=limit)


def watch_async(filter: str = "*", *, objects: GivenObjects = None, groups: Names = None, types: Names = None,
                since: Union[Position, int, None] = None, initial: bool = False, timeout: Optional[float] = None,
                socket: Optional[str] = None, cluster: Optional[str] = None,
                position: Optional[FilePath] = None, once_per_cluster: Optional[str] = None,
                limit: float = 60) -> AsyncWatch:
    """Works like watch(), for `async for`. The call itself blocks until the service has answered.
    With `once_per_cluster`, so do the two commits of an event or batch, for at most 3 seconds each.
    """
    return AsyncWatch(watch(filter, objects=objects, groups=groups, types=types, since=since, initial=initial,
                            timeout=timeout, socket=socket, cluster=cluster, position=position,
                            once_per_cluster=once_per_cluster, limit=limit))


def reconcile(handler: Handler, *, objects: GivenObjects = None, groups: Names = None,
              types: Names = None, common: bool = False, once_per_cluster: Optional[str] = None,
              every: Optional[float] = None, limit: float = 60, socket: Optional[str] = None,
              cluster: Optional[str] = None) -> NoReturn:
    """Keeps something outside equal to the cluster, by calling handler(state) with a ClusterState.

    The first call comes at once, even if nothing is selected. Another one comes whenever the
    selected objects differ from the last state that the handler has handled. A burst of changes
    gives one call. There is no call while the node has only the last known states.

    An exception in the handler goes to the logger "clusport". The handler is then called again with
    the newest state, after 1 second at first and after 30 at most. When it has kept failing for a
    minute, `clusport status` has a warning. The function never returns: Ctrl-C ends the loop, and
    so does sys.exit() in the handler.

    objects, groups, types, socket, cluster
             as for watch(), but `objects` takes only nodes, groups and resources. `groups` and
             `types` select no nodes
    common   also read the common properties, so that their changes cause a call too
    once_per_cluster
             a name: of all programs in the cluster that have it, one is called, and the others
             stand by. See ClusterState.turn
    every    seconds after which the handler is called again without a change. That repairs a
             receiver that has lost its data
    limit    with `once_per_cluster`, the seconds that a call may take, as for watch(). A longer
             call is not interrupted. Without `once_per_cluster` nothing reports a call that
             hangs, so give each request in the handler a timeout
    """
    _reconcile.check_handler(handler)
    with Cluster(socket, name=cluster) as opened:
        named = name_objects(opened, objects)
        _reconcile.check_objects(named)
        selection = select(named, groups, types)
        port = StatePort(opened._handle, selection, common, once_per_cluster, every, limit)
    with closing(port):
        _reconcile.run(port, handler)


async def reconcile_async(handler: Handler, *, objects: GivenObjects = None, groups: Names = None,
                          types: Names = None, common: bool = False,
                          once_per_cluster: Optional[str] = None, every: Optional[float] = None,
                          limit: float = 60, socket: Optional[str] = None,
                          cluster: Optional[str] = None) -> NoReturn:
    """Works like reconcile(), for a handler that may be an `async def`. Cancel the task to end it.
    Its start and its end block the event loop until the service has answered."""
    _reconcile.check_handler(handler)
    with Cluster(socket, name=cluster) as opened:
        named = name_objects(opened, objects)
        _reconcile.check_objects(named)
        selection = select(named, groups, types)
        port = StatePort(opened._handle, selection, common, once_per_cluster, every, limit)
    with closing(port):
        await _reconcile.run_async(port, handler)
