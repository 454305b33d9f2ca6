# SPDX-License-Identifier: MIT
"""Calls a handler with the states of a state port. The library decides when a state is due: after a
change, a failure, a takeover or a period."""

# Annotations are evaluated here, as in _answers.
import asyncio
import inspect
import logging
import select
from collections.abc import Callable
from ctypes import POINTER, byref, c_int, c_void_p, sizeof
from dataclasses import dataclass, field
from typing import Any, NoReturn, Optional

from . import _api, _reading
from ._api import lib
from ._errors import Error, check_code, to_milliseconds
from ._events import Failure
from ._reading import Answer, Selected
from ._rows import with_columns
from ._selection import WRONG_SELECTION
from ._values import Value, check_string

_WHAT = "cannot reconcile"
_KINDS = ["node", "group", "resource"]


@with_columns
@dataclass(frozen=True)
class ObjectState(Selected):
    """A group, resource or node in a ClusterState. Its properties have no secrets and no command
    lines, even for an administrator."""

    __module__ = "clusport"  # pickles hold this name
    __slots__ = ()

    role: str = ""  #: "Promoted" or "Unpromoted" in a promotable clone
    failure: Optional[Failure] = None  #: for a resource that is Failed, unless that is unknown
    #: the common properties, such as "Description"; None unless reconcile() has `common=True`
    common: Optional[dict[str, Value]] = field(default=None, hash=False)


@dataclass(frozen=True)
class ClusterState:
    """A handler of reconcile() gets this: the selected objects at one revision."""

    __module__ = "clusport"

    nodes: tuple[ObjectState, ...]
    groups: tuple[ObjectState, ...]
    resources: tuple[ObjectState, ...]
    revision: int
    #: a fencing token, which grows with each takeover of `once_per_cluster`; otherwise 0
    turn: int


Handler = Callable[[ClusterState], object]


class StatePort:
    def __init__(self, cluster: int, selection: Any, common: bool, reader: Optional[str],
                 every: Optional[float], limit: float) -> None:
        self._parts = [*_reading.INFO, _reading.ROLE, _reading.FAILURE, _reading.PRIVATE]
        if common:
            self._parts.append(_reading.COMMON)
        query = _reading.make_query(_KINDS, self._parts, None, selection)
        options = _api.StateOptions(size=sizeof(_api.StateOptions))
        options.reader = None if reader is None else check_string(reader).encode()
        options.limit = to_milliseconds(_WHAT, "limit", limit)
        options.every = 0 if every is None else to_milliseconds(_WHAT, "every", every)
        self._port = c_void_p()
        code = lib.ClusportCreateStatePort(cluster, byref(query), byref(options), byref(self._port))
        if code == _api.ERROR_INVALID_PARAMETER and selection and not lib.ClusportGetReason():
            raise Error(_WHAT, code, WRONG_SELECTION)
        check_code(code, _WHAT)
        _api.log_warning("reconcile")

    def close(self) -> None:
        lib.CloseClusterNotifyPort(self._port)

    def fileno(self) -> int:
        """Returns the descriptor that is readable when a state is due."""
        fd = c_int()
        check_code(lib.ClusportGetFd(self._port, byref(fd)), _WHAT)
        return fd.value

    def take(self) -> Optional[ClusterState]:
        pointer = POINTER(_api.Objects)()
        code = lib.ClusportGetState(self._port, 0, byref(pointer))
        if check_code(code, _WHAT, _api.WAIT_TIMEOUT):
            return None
        answer = Answer(pointer, self._parts)
        return ClusterState(nodes=answer.of_kind("node", ObjectState),
                            groups=answer.of_kind("group", ObjectState),
                            resources=answer.of_kind("resource", ObjectState),
                            revision=answer.objects.revision, turn=answer.objects.turn)

    def finish(self, error: Optional[BaseException] = None) -> None:
        """The status shows only the exception's type, because its message may have a secret."""
        if error is not None:
            logging.getLogger("clusport").error(
                "reconcile: the handler has failed, and will be called again", exc_info=error)
        failure = None if error is None else f"exception {type(error).__name__}".encode()
        check_code(lib.ClusportFinishState(self._port, failure), _WHAT)


def check_handler(handler: object) -> None:
    """Without this check, the TypeError of each call would be logged and retried forever."""
    if not callable(handler):
        raise TypeError(f"the handler must be callable, not {handler!r}")
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError("the handler has a `yield`, so a call would not run it")


def check_objects(objects: Optional[list[str]]) -> None:
    """Without this check, a handler would conclude that no such object exists."""
    for each in objects or ():
        if each.partition("/")[0] not in _KINDS:
            raise Error(_WHAT, _api.ERROR_INVALID_PARAMETER,
                        'a state has only nodes, groups and resources, so an object is "TYPE" or '
                        f'"TYPE/NAME" with "node", "group" or "resource", not {each!r}')


def _refuse_awaitable(result: object) -> None:
    """Without this check, an `async def` would count as handled although it never runs."""
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result):
        raise TypeError("the handler is asynchronous; use `await clusport.reconcile_async(...)`")


def run(port: StatePort, handler: Handler) -> NoReturn:
    """Waits here and not in the library, so that signals and greenlets are served."""
    while True:
        poll = select.poll()
        poll.register(port.fileno(), select.POLLIN)
        poll.poll()
        if (state := port.take()) is None:
            continue
        try:
            result = handler(state)
        except Exception as error:
            port.finish(error)
        else:
            _refuse_awaitable(result)
            port.finish()


async def _await_readable(fd: int) -> None:
    loop, ready = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(fd, ready.set)
    try:
        await ready.wait()
    finally:
        loop.remove_reader(fd)


def _is_task_cancelled() -> bool:
    """Python tells that from 3.11 on."""
    return bool(getattr(asyncio.current_task(), "cancelling", lambda: True)())


async def run_async(port: StatePort, handler: Handler) -> NoReturn:
    while True:
        await _await_readable(port.fileno())
        if (state := port.take()) is None:
            continue
        try:
            result = handler(state)
            if inspect.isawaitable(result):
                await result
        except asyncio.CancelledError as error:
            if _is_task_cancelled():
                raise
            port.finish(error)  # the handler has awaited something that was cancelled
        except Exception as error:
            port.finish(error)
        else:
            port.finish()
