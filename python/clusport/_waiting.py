# SPDX-License-Identifier: MIT
"""Calls ClusportWait(), and spends its pauses in Python, where signals and greenlets are served."""

from __future__ import annotations

import math
import select
from collections.abc import Generator
from ctypes import byref, c_int, sizeof
from typing import Any, Optional

from . import _api
from ._api import lib
from ._reading import TYPES
from ._values import check_string


def _pause(raised: list[BaseException]) -> Generator[bool, Any, None]:
    """ctypes drops an exception of a callback. A function could get that of a signal before its
    first statement, but a generator resumes within its `try`."""
    try:
        while True:
            progress, fd, poller = (yield True).contents, c_int(), select.poll()
            if lib.ClusportGetFd(progress.port, byref(fd)) == 0:
                poller.register(fd.value, select.POLLIN)
                poller.poll(progress.milliseconds)
    except GeneratorExit:
        return
    except BaseException as error:
        raised.append(error)
    yield False


def wait(cluster: int, kind: str, name: str, goal: int, state: str,
         timeout: Optional[float]) -> int:
    """Returns the library's code."""
    raised: list[BaseException] = []
    pauses = _pause(raised)
    next(pauses)
    asked = _api.Wait(sizeof(_api.Wait), TYPES[kind], check_string(name).encode(), goal,
                      state.encode(), _api.OnProgress(pauses.send))
    limit = _api.INFINITE if timeout is None else min(max(timeout, 0) * 1000, _api.INFINITE)
    code = lib.ClusportWait(cluster, byref(asked), math.ceil(limit))
    if raised:
        raise raised[0]
    return int(code)
