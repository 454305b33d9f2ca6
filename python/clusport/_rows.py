# SPDX-License-Identifier: MIT
"""Frozen dataclasses whose objects are rows of a table.

The library answers with thousands of events or objects at once, and most programs read few of their
fields. So a table has a column for each field, which it converts at the first use, and an object
holds only its table and its row. For programs it is an ordinary frozen dataclass."""

from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import MISSING, fields
from itertools import repeat
from typing import TYPE_CHECKING, Any, TypeVar


class Row:
    __slots__ = "_table", "_row", "__weakref__"
    if TYPE_CHECKING:
        _table: Any
        _row: int

    def __getstate__(self: Any) -> dict[str, Any]:
        return {each.name: getattr(self, each.name) for each in fields(self)}

    def __setstate__(self: Any, state: dict[str, Any]) -> None:
        defaults = {each.name: each.default for each in fields(self) if each.default is not MISSING}
        for name, value in {**defaults, **state}.items():
            object.__setattr__(self, name, value)

    if not TYPE_CHECKING:
        __dict__ = property(lambda self: self.__getstate__())  # for vars()


_R = TypeVar("_R", bound=Row)
_create: Callable[[Any], Any] = object.__new__
_set_table = vars(Row)["_table"].__set__
_set_row = vars(Row)["_row"].__set__


def column(name: str) -> Any:
    """Returns the property that reads an object's cell. The cell is "" until it is initialized."""
    def get(self: Row) -> Any:
        return self._table[name][self._row]

    def initialize(self: Row, value: Any) -> None:
        """Serves the constructor, whose object has a table of its own."""
        if not hasattr(self, "_table"):
            _set_table(self, defaultdict(lambda: [""]))
            _set_row(self, 0)
        self._table[name][self._row] = value

    return property(get, initialize, doc=f"The {name}.")


def with_columns(kind: type[_R]) -> type[_R]:
    """Decorates a dataclass: each of its fields reads the column of the same name."""
    dataclass: Any = kind
    for each in fields(dataclass):
        setattr(kind, each.name, column(each.name))
    return kind


def make_rows(kind: type[_R], table: Any, first: int, count: int) -> list[_R]:
    """The loops are those of map(), which are faster than Python's but slow to start."""
    if count == 1:
        row = _create(kind)
        _set_table(row, table)
        _set_row(row, first)
        return [row]
    rows = list(map(_create, repeat(kind, count)))
    deque(map(_set_table, rows, repeat(table)), maxlen=0)
    deque(map(_set_row, rows, range(first, first + count)), maxlen=0)
    return rows
