# SPDX-License-Identifier: MIT
"""Reads many objects, or one, in one call."""

# Annotations are evaluated here, as in _answers.
from collections.abc import Iterator, Sequence
from ctypes import POINTER, byref, sizeof, string_at
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Optional

from . import _api, _values
from ._api import lib
from ._errors import Error, check_code
from ._selection import WRONG_SELECTION
from ._values import Value
from ._words import State

TYPES = {"cluster": 1, "group": 2, "resource": 3, "node": 7}  # CLUSTER_OBJECT_TYPE

# These are values of CLUSPORT_PART. A part that is a list ends with an empty text.
NAME, ID, REAL_TYPE, TO_ONLINE = 1, 2, 8, 14
COMMON, PRIVATE = 35, 37
INFO = (1, 2, 3, 4, 5, 6, 7)  # in the order of Info's fields


@dataclass(frozen=True)
class Info:
    """The state of a group, resource or node."""

    __module__ = "clusport"  # pickles hold this name

    name: str
    id: str
    state: State  #: "Online", "Offline", "Failed", ...; a node's is "Up", "Down", "Paused" or "Joining"
    owner: str  #: the node that hosts the object; "" for a node
    group: str  #: the name of a resource's group
    type: str  #: a resource's type
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    stale: bool = False  #: the state may be only the last known one
    #: why, as in the event "port.stale". It is no field, so tuples and comparisons lack it
    stale_reason = ""


@dataclass(frozen=True)
class Selected(Info):
    """The state of an object, and its private properties at the same revision."""

    __module__ = "clusport"

    properties: dict[str, Value] = field(default_factory=dict, hash=False)


class _Unfrozen:
    """An object becomes an Info when it has its fields."""


class Answer(NamedTuple):
    texts: list[str]  # the parts of each object in turn
    counts: dict[str, int]
    revision: int
    quorate: bool
    stale: str  # the reason

    def infos(self) -> list[Info]:
        """Converts the parts INFO. A frozen class's constructor would cost more than all the rest."""
        found, stale = [], bool(self.stale)
        for name, id, state, owner, group, type, detail in zip(*[iter(self.texts)] * len(INFO)):
            info: Any = _Unfrozen()
            info.name, info.id, info.state = name, id, state
            info.owner, info.group, info.type = owner, group, type
            info.detail, info.stale = detail, stale
            if stale:
                info.stale_reason = self.stale
            info.__class__ = Info
            found.append(info)
        return found

    def selected(self) -> list[Selected]:
        """Converts the parts INFO and PRIVATE."""
        texts: Iterator[Any] = iter(self.texts)
        found = [Selected(*parts, stale=bool(self.stale),  # type: ignore[misc]
                          properties=_values.read_listed_properties(texts))
                 for parts in zip(*[texts] * len(INFO))]
        for each in found if self.stale else ():
            vars(each)["stale_reason"] = self.stale
        return found


def read(cluster: int, kinds: Sequence[str], parts: Sequence[int], name: Optional[str] = None,
         selection: Any = None) -> Answer:
    """Returns the objects at one revision: the cluster, nodes, groups, and then resources."""
    query = _api.Query(sizeof(_api.Query), sum(1 << TYPES[kind] for kind in kinds),
                       None if name is None else _values.check_string(name).encode(), selection,
                       (_api.DWORD * len(parts))(*parts), len(parts))
    pointer = POINTER(_api.Objects)()
    code = lib.ClusportReadObjects(cluster, byref(query), byref(pointer))
    if code == _api.ERROR_INVALID_PARAMETER and selection:
        raise Error("cannot read the cluster", code, WRONG_SELECTION)
    check_code(code, "cannot read the cluster")
    try:
        found = pointer.contents
        texts = string_at(found.texts, found.texts_size).decode().split("\0")
        texts.pop()
        return Answer(texts, {kind: found.counts[TYPES[kind]] for kind in kinds}, found.revision,
                      bool(found.quorate), found.stale.decode())
    finally:
        lib.LocalFree(pointer)
