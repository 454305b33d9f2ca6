# SPDX-License-Identifier: MIT
"""Reads many objects, or one, in one call."""

# Annotations are evaluated here, as in _answers.
from collections.abc import Callable, Sequence
from ctypes import POINTER, byref, c_char, c_size_t, cast, sizeof
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Optional, TypeVar

from . import _api, _values
from ._api import lib
from ._errors import Error, check_code
from ._events import make_failure
from ._rows import Row, column, make_rows, with_columns
from ._selection import WRONG_SELECTION
from ._values import Value, read_listed_properties
from ._words import State

TYPES = {"cluster": 1, "node": 7, "group": 2, "resource": 3}  # CLUSTER_OBJECT_TYPE; answers' order

# These are values of CLUSPORT_PART.
NAME, REAL_TYPE, TO_ONLINE, ROLE = 1, 8, 14, 18
COMMON, PRIVATE, FAILURE = 35, 37, 42
INFO = (1, 2, 3, 4, 5, 6, 7)
_PARTS = {"name": NAME, "id": 2, "state": 3, "owner": 4, "group": 5, "type": 6, "detail": 7,
          "real_type": REAL_TYPE, "to_online": TO_ONLINE, "role": ROLE,
          "common": COMMON, "properties": PRIVATE, "failure": FAILURE}  # by the column's name
_LISTS = (COMMON, PRIVATE, FAILURE)


@with_columns
@dataclass(frozen=True)
class Info(Row):
    """The state of a group, resource or node."""

    __module__ = "clusport"  # pickles hold this name
    __slots__ = ()

    name: str
    id: str
    #: "Online", "Offline", "Failed", ...; a node's is "Up", "Down", "Paused" or "Joining"
    state: State
    owner: str  #: the node that hosts the object; "" for a node
    group: str  #: the name of a resource's group
    type: str  #: a resource's type
    detail: str  #: a sentence on the cause of the state and on what happens next, or ""
    stale: bool = False  #: the state may be only the last known one

    if TYPE_CHECKING:
        @property
        def stale_reason(self) -> str: ...
    else:
        #: why, as in the event "port.stale". It is no field, so tuples and comparisons lack it
        stale_reason = column("stale_reason")

    def __getstate__(self) -> dict[str, Any]:
        state = super().__getstate__()
        return {**state, "stale_reason": self.stale_reason} if self.stale_reason else state


@with_columns
@dataclass(frozen=True)
class Selected(Info):
    """The state of an object, and its private properties at the same revision."""

    __module__ = "clusport"
    __slots__ = ()

    properties: dict[str, Value] = field(default_factory=dict, hash=False)


_I = TypeVar("_I", bound=Info)


class _Block:
    """Owns an answer of the library. Its strings are read where they are."""

    __slots__ = "_pointer", "_free", "objects", "_width"

    def __init__(self, pointer: Any, width: int) -> None:
        self._pointer = pointer
        self._free = lib.LocalFree  # at the interpreter's exit, `lib` may be gone first
        self.objects = pointer.contents
        self._width = width  # the number of parts of an object

    def __del__(self) -> None:
        self._free(self._pointer)

    def read_strings(self, place: int) -> list[str]:
        """Returns one part of each object. Decoding them together saves a call for each."""
        count = self.objects.count
        strings = self.objects.parts[place:count * self._width:self._width]
        return b"\0".join(strings).decode().split("\0") if count else []

    def list_reader(self, place: int) -> Callable[[int], bytes]:
        """Returns a function that gives a row's part that is a list. It ends where the next part
        begins. The function keeps the block alive."""
        addresses: Any = cast(self.objects.parts, POINTER(c_size_t))
        texts: Any = cast(self.objects.texts, POINTER(c_char))
        base, size = self.objects.texts, self.objects.texts_size
        last = self.objects.count * self._width - 1

        def read_list(row: int) -> bytes:
            at = row * self._width + place
            end = size if at == last else addresses[at + 1] - base
            listed: bytes = texts[addresses[at] - base:end]
            return listed

        return read_list


class _ListColumn(dict[int, object]):
    """A column of property lists. Each is converted when it is first used."""

    __slots__ = "_read", "_is_failure"

    def __init__(self, block: _Block, place: int, part: int) -> None:
        self._read, self._is_failure = block.list_reader(place), part == FAILURE

    def __missing__(self, row: int) -> object:
        properties = read_listed_properties(self._read(row))
        return self.setdefault(row, make_failure(properties) if self._is_failure else properties)


class Answer(dict[str, Any]):
    """The objects of one call to the library, as a column for each name of _PARTS. A column is
    converted when it is first used, and has None for a part that was not asked for."""

    __slots__ = "_block", "_parts", "objects", "count", "stale"

    def __init__(self, pointer: Any, parts: Sequence[int]) -> None:
        self._block = _Block(pointer, len(parts))
        self._parts = parts
        self.objects: _api.Objects = self._block.objects
        self.count: int = self.objects.count
        self.stale: str = self.objects.stale.decode()  # the reason

    def __missing__(self, name: str) -> Any:
        cells: Any
        if name == "stale":
            cells = [bool(self.stale)] * self.count
        elif name == "stale_reason":
            cells = [self.stale] * self.count
        elif (part := _PARTS[name]) not in self._parts:
            cells = [None] * self.count
        elif part in _LISTS:
            cells = _ListColumn(self._block, self._parts.index(part), part)
        else:
            cells = self._block.read_strings(self._parts.index(part))
        return self.setdefault(name, cells)

    def infos(self) -> list[Info]:
        """Returns all objects. The answer must have the parts INFO."""
        return make_rows(Info, self, 0, self.count)

    def selected(self) -> list[Selected]:
        """Returns all objects. The answer must have the parts INFO and PRIVATE."""
        return make_rows(Selected, self, 0, self.count)

    def of_kind(self, kind: str, row_class: type[_I]) -> tuple[_I, ...]:
        """Returns the objects of one key of TYPES."""
        counts = [self.objects.counts[number] for number in TYPES.values()]
        place = list(TYPES).index(kind)
        return tuple(make_rows(row_class, self, sum(counts[:place]), counts[place]))


def make_query(kinds: Sequence[str], parts: Sequence[int], name: Optional[str],
               selection: Any) -> _api.Query:
    types = sum(1 << TYPES[kind] for kind in kinds)
    encoded = None if name is None else _values.check_string(name).encode()
    return _api.Query(sizeof(_api.Query), types, encoded, selection,
                      (_api.DWORD * len(parts))(*parts), len(parts))


def read(cluster: int, kinds: Sequence[str], parts: Sequence[int], name: Optional[str] = None,
         selection: Any = None) -> Answer:
    """Returns the objects at one revision: the cluster, nodes, groups, and then resources."""
    query, pointer = make_query(kinds, parts, name, selection), POINTER(_api.Objects)()
    code = lib.ClusportReadObjects(cluster, byref(query), byref(pointer))
    if code == _api.ERROR_INVALID_PARAMETER and selection:
        raise Error("cannot read the cluster", code, WRONG_SELECTION)
    check_code(code, "cannot read the cluster")
    return Answer(pointer, parts)
