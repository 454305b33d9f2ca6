# SPDX-License-Identifier: MIT
"""Compares the names of private properties with those that a resource type knows."""

from __future__ import annotations

import difflib
import json
import warnings
from collections.abc import Mapping
from ctypes import byref, create_string_buffer
from typing import Any, Optional

from . import _api
from ._api import lib
from ._values import Value


def _describe(cluster: int, type: str) -> dict[str, Any]:
    """Returns the type's definition, or {} after an error, which the change itself will report."""
    size, code = _api.DWORD(8192), _api.ERROR_MORE_DATA
    while code == _api.ERROR_MORE_DATA:
        answer = create_string_buffer(size.value)
        code = lib.ClusportDescribeType(cluster, type, answer, byref(size))
    return {} if code else dict(json.loads(answer.value))


def warn_of_unknown_properties(cluster: int, type: str,
                               properties: Mapping[str, Optional[Value]]) -> None:
    """Warns the caller's caller. It is no error, because programs may keep their own properties."""
    names = [name for name, value in properties.items()
             if value is not None and not name.lower().startswith("pacemaker.")]
    definition = _describe(cluster, type) if names else {}
    if "properties" not in definition:  # the type does not say which ones it takes
        return
    known = {each["name"].lower(): each["name"] for each in definition["properties"]}
    ignores_case = definition["name"] != definition.get("agent")  # a bare agent gets names as given
    for name in names:
        if name in known.values() or (ignores_case and name.lower() in known):
            continue
        similar = difflib.get_close_matches(name.lower(), list(known), n=1)
        advice = "`clusport type show` lists its properties"
        if similar:
            advice = f"did you mean {known[similar[0]]!r}?"
        warnings.warn(f"type {type!r} has no property {name!r}; {advice}", stacklevel=3)
