# SPDX-License-Identifier: MIT
"""Sends a request, with or without `dry_run` and `safe`. The service judges it."""

# Annotations are evaluated here, as in _answers.
import json
from collections.abc import Callable
from ctypes import byref, c_void_p, pointer, sizeof, string_at
from dataclasses import dataclass
from typing import Any, Optional

from . import _api
from ._answers import from_json
from ._api import lib
from ._errors import Error, check_code, printable


@dataclass(frozen=True)
class Effect:
    """One thing that a request does to a resource. str() gives a line for people."""

    __module__ = "clusport"  # pickles hold this name

    action: str  #: "start", "stop", "move", "restart", "promote" or "demote"
    resource: str
    group: str
    from_node: Optional[str] = None  #: "from" in JSON
    to_node: Optional[str] = None  #: "to" in JSON
    unasked: bool = False  #: it is a side effect, for which `safe` refuses the request
    old_data: Optional[str] = None  #: why the replica that it promotes or starts is behind
    disk: Optional[str] = None  #: the disk of another group, whose files the resource would lose

    def __str__(self) -> str:
        if self.from_node and self.to_node and self.from_node != self.to_node:
            place = f" from {self.from_node} to {self.to_node}"
        else:
            node = self.to_node or self.from_node
            place = f" on {node}" if node else ""
        return printable(f"{self.action} {self.resource}{place}")


Effects = Optional[tuple[Effect, ...]]  # None for a request without `dry_run` and `safe`


class Request:
    """`what` begins the message of an error, and `name` that of a warning."""

    def __init__(self, what: str, name: str, dry_run: bool, safe: bool) -> None:
        self._what, self._name = what, name
        self._flags = (_api.DRY_RUN if dry_run else 0) | (_api.SAFE if safe else 0)
        self._effects: Effects = None

    def call(self, plain: Callable[[], Any], flagged: Callable[..., int],
             *arguments: object) -> int:
        """Returns the code of plain(), or with a flag that of flagged(*arguments, flags, effects).
        The plain function also works beside a service of the previous release."""
        if not self._flags:
            return int(plain())
        answer = c_void_p()
        try:
            code = flagged(*arguments, self._flags, byref(answer))
            actions = json.loads(string_at(answer))["actions"] if answer else None
        finally:
            lib.LocalFree(answer)
        self._effects = None if actions is None else tuple(
            from_json(Effect, each, from_node=each.get("from"), to_node=each.get("to"))
            for each in actions)
        return code

    def send(self, plain: Callable[[], Any], handle: int, kind: int, other: Optional[int] = None,
             common: bytes = b"", private: bytes = b"") -> int:
        """Works like call(), for a change of one object. `other` is a provider or a destination."""
        change = _api.Change(size=sizeof(_api.Change), kind=kind,
                             common=common or None, common_size=len(common),
                             private=private or None, private_size=len(private))
        if other:
            change.others, change.other_count = pointer(c_void_p(other)), 1
        return self.call(plain, lib.ClusportRequest, handle, byref(change))

    def finish(self, code: int) -> Effects:
        """Raises a refusal, logs a warning, and returns the effects."""
        try:
            check_code(code, self._what, _api.ERROR_IO_PENDING,
                       _api.ERROR_RESOURCE_PROPERTIES_STORED)
        except Error as error:
            error.effects = self._effects
            raise
        _api.log_warning(self._name)
        return self._effects
