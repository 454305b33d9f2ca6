# SPDX-License-Identifier: MIT
"""Encodes what the sending node keeps in the cluster's registry."""

import json
import zlib
from typing import Any, List, NamedTuple, Optional

from .decide import Entry, Told
from .flapping import Message, Series
from .outbox import Letter
from .problems import Cursor, Problem

VERSION = 1  # the fields are stored by their positions, so each change of these tuples needs a new version


class Stored(NamedTuple):
    told: Told
    letters: List[Letter]
    checked_at: float  # the history was read up to this time
    position: int  # revision up to which a notifier of release 1.0 need not report events


def encode(stored: Stored) -> bytes:
    return zlib.compress(json.dumps([VERSION, *stored], sort_keys=True, separators=(",", ":")).encode())


def decode_series(fields: List[Any]) -> Series:
    series = Series(*fields)
    return series._replace(held=series.held and Message(*series.held))


def decode(data: bytes) -> Optional[Stored]:
    """Returns None for data that is missing, damaged, or of another version."""
    try:
        version, (cursor, entries, series), letters, checked_at, position = json.loads(zlib.decompress(data).decode())
        told = Told(Cursor(*cursor), {key: Entry(*each)._replace(problem=Problem(*each[0])) for key, each in entries.items()},
                    {key: decode_series(each) for key, each in series.items()})
        stored = Stored(told, [Letter(*each)._replace(message=Message(*each[1])) for each in letters], checked_at, position)
    except (zlib.error, ValueError, TypeError, LookupError, AttributeError):
        return None
    return stored if version == VERSION else None
