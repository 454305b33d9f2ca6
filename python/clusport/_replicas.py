# SPDX-License-Identifier: MIT
"""Waits for a replica that holds up a move or a drain."""

from __future__ import annotations

import time
from typing import Optional

from . import _api
from ._answers import ask_for_json
from ._api import lib
from ._errors import Error

_CATCH_UP = 60.0  # seconds that a wait without a timeout gives a replica
_PREVIEW_AGAIN = 1.0  # seconds between previews; no event says that a replica has caught up


def _is_replica_awaited(request: int, handle: int, node: Optional[int]) -> bool:
    """Any other error of the preview is left to the request itself."""
    try:
        return "awaited" in ask_for_json("", lib.ClusportPreviewRequest, handle, request, node)
    except Error as error:
        return error.code == _api.ERROR_CLUSTER_RESOURCE_LOCKED_STATUS


def await_replicas(request: int, handle: int, node: Optional[int],
                   timeout: Optional[float]) -> None:
    """Returns when no replica that can catch up holds up the request, or the time has expired."""
    end = time.monotonic() + (_CATCH_UP if timeout is None else timeout)
    while _is_replica_awaited(request, handle, node) and (left := end - time.monotonic()) > 0:
        time.sleep(min(left, _PREVIEW_AGAIN))
