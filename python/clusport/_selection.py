# SPDX-License-Identifier: MIT
"""Selections, in the form that the library takes."""

from __future__ import annotations

from collections.abc import Iterable
from ctypes import Array, c_char_p, pointer, sizeof
from typing import Any, Optional, Union

from . import _api
from ._values import check_string

Names = Union[str, Iterable[str], None]

WRONG_SELECTION = ('an object is "TYPE" or "TYPE/NAME", as in "node" or "resource/web-*"; '
                   "a selection may have 1 MB, and its patterns 16 KB")


def _array(names: Names) -> Optional[Array[c_char_p]]:
    if names is None:
        return None
    texts = [check_string(name).encode() for name in ([names] if isinstance(names, str) else names)]
    return (c_char_p * (len(texts) + 1))(*texts)


def select(objects: Names = None, groups: Names = None, types: Names = None) -> Any:
    """Returns a pointer to a CLUSPORT_SELECTION, or None for all objects."""
    if objects is None and groups is None and types is None:
        return None
    return pointer(_api.Selection(sizeof(_api.Selection), _array(objects), _array(groups), _array(types)))
