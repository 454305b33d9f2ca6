# SPDX-License-Identifier: MIT
"""Encodes what the sending node keeps in the cluster's registry."""

import json
import zlib
from typing import Any, List, NamedTuple, Optional

from .cursor import Cursor
from .decide import Entry, Told
from .flapping import Message, Series
from .outbox import Letter
from .problems import Problem

# The fields are stored by their positions, so each change of these tuples needs a new version. The value is one zlib stream for each
# version, the oldest first. Release 1.1 reads only the first, so it can take over.
VERSION = 2
FIELDS_OF_VERSION_1 = {Cursor: 4, Series: 4, Message: 3}


class Stored(NamedTuple):
    told: Told
    letters: List[Letter]
    checked_at: float  # the history was read up to this time
    position: int  # revision up to which a notifier of release 1.0 need not report events


def to_version_1(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: to_version_1(each) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_version_1(each) for each in value[:FIELDS_OF_VERSION_1.get(type(value))]]
    return value


def encode(stored: Stored) -> bytes:
    return b"".join(zlib.compress(json.dumps(each, sort_keys=True, separators=(",", ":")).encode())
                    for each in ([1, *to_version_1(stored)], [VERSION, *stored]))


def decode_series(fields: List[Any]) -> Series:
    series = Series(*fields)
    return series._replace(held=series.held and Message(*series.held))


def decode(data: bytes) -> Optional[Stored]:
    """Returns None for data that is missing, damaged, or of another version."""
    try:
        stream = zlib.decompressobj()
        stream.decompress(data)
        data = stream.unused_data or data
        version, (cursor, entries, series), letters, checked_at, position = json.loads(zlib.decompress(data).decode())
        told = Told(Cursor(*cursor), {key: Entry(*each)._replace(problem=Problem(*each[0])) for key, each in entries.items()},
                    {key: decode_series(each) for key, each in series.items()})
        stored = Stored(told, [Letter(*each)._replace(message=Message(*each[1])) for each in letters], checked_at, position)
    except (zlib.error, ValueError, TypeError, LookupError, AttributeError):
        return None
    return stored if version in (1, VERSION) else None
