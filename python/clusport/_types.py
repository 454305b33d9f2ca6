# SPDX-License-Identifier: MIT
"""Compares the names of private properties with those that a resource type knows."""

from __future__ import annotations

import difflib
import functools
import json
import re
import warnings
from collections.abc import Callable, Mapping
from ctypes import byref, create_string_buffer
from typing import Any, Optional

from . import _api
from ._api import lib
from ._values import Value

ACCOUNT = re.compile(r"(run.?as.?)?(use?r.?(name|id)?|uid)|run.?as|(user.?)?account(.?name)?",
                     re.IGNORECASE)
APPLICATION_AGENT = "ocf:clusport:generic-application"


@functools.lru_cache(maxsize=8)  # parsing costs more than the question, and few types exist
def _parse(definition: bytes) -> Mapping[str, Any]:
    return dict(json.loads(definition))


def _describe(cluster: int, type: str) -> Mapping[str, Any]:
    """Returns the type's definition, or {} after an error, which the change itself will report."""
    size, code = _api.DWORD(8192), _api.ERROR_MORE_DATA
    while code == _api.ERROR_MORE_DATA:
        answer = create_string_buffer(size.value)
        code = lib.ClusportDescribeType(cluster, type, answer, byref(size))
    return {} if code else _parse(answer.value)


def _is_meant_for_account(name: str) -> bool:
    """A longer name, such as ClusterName or DbUserName, is no slip of the pen for UserName."""
    is_similar = difflib.get_close_matches(name.lower(), ["username"], cutoff=0.8)
    return bool(ACCOUNT.fullmatch(name) or (is_similar and len(name) <= len("username") + 1))


def _refuse_wrong_account(type: str, account: str, name: str,
                          properties: Mapping[str, Optional[Value]],
                          present: Mapping[str, Value]) -> None:
    """Raises ValueError if `name` is new, and the property `account` stays without a value."""
    before = {key.lower(): value for key, value in present.items()}
    after: dict[str, Optional[Value]] = dict(before)
    after.update((key.lower(), value) for key, value in properties.items())
    is_set = name.lower() != account.lower() and after.get(account.lower())
    if not is_set and not before.get(name.lower()):
        raise ValueError(f"type {type!r} has no property {name!r}, so the application would run as "
                         f"the service's user, usually root; set {account!r}")


def warn_of_unknown_properties(cluster: int, type: str, properties: Mapping[str, Optional[Value]],
                               read_present: Callable[[], Mapping[str, Value]] = dict,
                               stacklevel: int = 3) -> None:
    """Warns the program. It is no error, because programs may keep their own properties, and
    agents read more than they declare. Only a name in place of UserName raises ValueError."""
    names = [name for name, value in properties.items()
             if value is not None and not name.lower().startswith("pacemaker.")]
    definition = _describe(cluster, type) if names else {}
    if "properties" not in definition:  # the type does not say which ones it takes
        return
    known = {each["name"].lower(): each["name"] for each in definition["properties"]}
    ignores_case = definition["name"] != definition.get("agent")  # a bare agent gets names as given
    account = known.get("username" if ignores_case else "user")
    if not ignores_case and definition["name"] != APPLICATION_AGENT:
        account = None
    for name in names:
        if name in known.values() or (ignores_case and name.lower() in known):
            continue
        if account and _is_meant_for_account(name):
            _refuse_wrong_account(type, account, name, properties, read_present())
        similar = difflib.get_close_matches(name.lower(), list(known), n=1)
        advice = "`clusport type show` lists its properties"
        if similar:
            advice = f"did you mean {known[similar[0]]!r}?"
        warnings.warn(f"type {type!r} has no property {name!r}; {advice}", stacklevel=stacklevel)
