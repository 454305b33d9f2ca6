# SPDX-License-Identifier: MIT
"""The exceptions, and the checks of the library's results that raise them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Optional

from . import _api
from ._api import lib

if TYPE_CHECKING:
    from ._requests import Effects

_LONGEST_PERIOD = 24 * 86400  # seconds


def printable(text: str) -> str:
    """Escapes control characters, because names and messages come from others, and a terminal would obey them."""
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in text)


class Error(OSError):
    """A call failed. `code` is the Win32 error code, `reason` the service's explanation.

    If a request with `dry_run` or `safe` is refused, `effects` has what it would have done, as far
    as that is known. Otherwise it is None."""

    __module__ = "clusport"  # tracebacks show the name that a program can catch

    def __init__(self, what: str, code: int = 0, reason: str = "") -> None:
        super().__init__(printable(what + (f": {reason}" if reason else "") + (f" (error {code})" if code else "")))
        self.code = code
        self.reason = reason
        self.effects: Effects = None


class NotFound(Error, KeyError):
    """There is no such group, resource, node or value."""

    __module__ = "clusport"


class Timeout(Error, TimeoutError):
    """The timeout has expired."""

    __module__ = "clusport"


def to_milliseconds(what: str, argument: str, seconds: float) -> int:
    """Converts a period for an option of a port, where 0 would stand for the default."""
    if not 0 < seconds <= _LONGEST_PERIOD:
        raise Error(what, _api.ERROR_INVALID_PARAMETER,
                    f"`{argument}` must be more than 0 seconds and at most 24 days")
    return max(round(seconds * 1000), 1)


def _error(what: str, code: int) -> Error:
    kind = NotFound if code in _api.GONE or code == _api.ERROR_FILE_NOT_FOUND else Error
    return kind(what, code, _api.why(code))


def check_code(code: int, what: str, *also_good: int) -> int:
    if code != 0 and code not in also_good:
        raise _error(what, code)
    return code


def check_handle(handle: Optional[int], what: str) -> int:
    if not handle:
        raise _error(what, lib.GetLastError())
    return handle
