# SPDX-License-Identifier: MIT
"""Positions, and their files. src/cli/watch/position.c reads and writes the same files."""

import codecs
import fcntl
import logging
import os
import re
from typing import NamedTuple, Optional, Union

from ._errors import Error

FilePath = Union[str, "os.PathLike[str]"]

_MAX_READ = 4096  # comments may come before the position
_LINE = re.compile(rb"\+?(?:0[xX]([0-9a-fA-F]+)|([0-9]+))(?:[ \t]+([0-9a-f]{16}))?([ \t].*)?")
_CHECK = re.compile(rb"[ \t]+([0-9]+)[ \t]+([0-9]+)(?:[ \t].*)?")  # a revision, and the time of its change
_SAVED_LINE = re.compile(rb"[0-9][0-9a-f ]* {8}\n")  # each release has padded its line
_ERROR_INVALID_DATA, _ERROR_SHARING_VIOLATION = 13, 32


class _Place(NamedTuple):
    revision: int
    history: str


class Position(_Place):
    """A place among the cluster's changes. Store its three attributes, and continue with
    watch(since=Position(revision, history, time_ns)). As a tuple it has only the first two.

    revision  all changes up to it are delivered, or did not match
    history   the history in which the revision counts; a restore or a new cluster begins another one
    time_ns   the time of that change, or 0. With it a watch notices that the cluster was rolled back,
              even if new changes have reached the revision again
    """

    time_ns = 0

    def __new__(cls, revision: int, history: str, time_ns: int = 0) -> "Position":
        self = tuple.__new__(cls, (revision, history))
        self.time_ns = time_ns
        return self


Position.__module__ = "clusport"  # pickles hold this name


def _parse(data: bytes) -> Optional[Position]:
    """Reads a revision, and perhaps a history and a check. A comment without '#' may follow, in that line and
    below it. A list has more lines with only a number, and a log has more lines like its first."""
    saved = _SAVED_LINE.match(data)
    if saved:  # after it comes the rest of what it has overwritten
        data = saved[0]
    if len(data) >= _MAX_READ:
        return None
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))  # PowerShell writes it
    data = data.decode("utf-16" if is_utf16 else "utf-8-sig", "replace").encode()
    lines = (line.partition(b"#")[0].strip() for line in data.splitlines())
    found = _LINE.fullmatch(next(filter(None, lines), b""))
    if not found or b"\0" in data:
        return None
    if any(found[4] or not later[4] for later in map(_LINE.fullmatch, lines) if later):
        return None
    revision = int(found[1], 16) if found[1] else int(found[2])
    check = _CHECK.fullmatch(found[4] or b"") if found[3] else None
    time_ns = int(check[2]) if check and int(check[1]) == revision and int(check[2]) < 1 << 63 else 0
    return Position(revision, (found[3] or b"").decode(), time_ns) if revision < 1 << 64 else None


def identify(fd: int) -> Optional[tuple[int, int]]:
    """Tells a descriptor from a later one with its number: a program that becomes a daemon closes all, and opens others."""
    try:
        status = os.fstat(fd)
    except OSError:
        return None
    return status.st_dev, status.st_ino


class PositionFile:
    """One line that is written in place. After a power cut it may be an older one: events are then repeated, but none is skipped."""

    def __init__(self, path: FilePath) -> None:
        self._path = os.path.realpath(path)
        self._has_existed = os.path.exists(path)
        self._fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o644)
        self._identity = identify(self._fd)
        self._owner = os.getpid()
        self._saved: Optional[Position] = None

    def claim(self, initial: bool) -> Optional[Position]:
        """Locks the file. Returns its position, or None at the first start."""
        try:
            fcntl.flock(self._fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Error(f"another watch uses '{self._path}'", _ERROR_SHARING_VIOLATION) from None
        data = os.pread(self._fd, _MAX_READ, 0)
        self._saved = _parse(data)
        if data and not self._saved:
            raise Error(f"'{self._path}' holds no position, or other data too", _ERROR_INVALID_DATA,
                        "specify a file that is new, or has only the revision of the last handled "
                        "event")
        if not data and self._has_existed and not initial:  # an interrupted snapshot leaves it empty, and starts over
            logging.getLogger("clusport").warning(
                "%r is empty, so this is a first start; if a saved position was lost, events since then may be skipped", self._path)
        return self._saved

    def save(self, position: Optional[Position], only_skips: bool) -> None:
        """A position that only skips events merely shortens the next start, so a failure to save it
        has no effect, unless the file has no position yet."""
        if position is None or (self._saved and position == self._saved and position.time_ns in (0, self._saved.time_ns)):
            return
        try:
            self._write(position)
        except (OSError, Error):
            if not only_skips or not self._saved:
                raise

    def _write(self, position: Position) -> None:
        check = f"{position.revision} {position.time_ns}" if position.history and position.time_ns > 0 else ""
        line = f"{position.revision:<20} {position.history:<16} {check:<48}\n".encode()
        if os.pwrite(self._fd, line, 0) != len(line):
            raise Error(f"cannot write the whole position to '{self._path}'")
        if not self._saved:  # if a power cut lost the new file, the next start would skip events
            os.fsync(self._fd)
            folder = os.open(os.path.dirname(self._path), os.O_RDONLY)
            try:
                os.fsync(folder)
            finally:
                os.close(folder)
        self._saved = position

    def clear(self) -> None:
        """Makes the next start a first one."""
        if self._saved:
            os.ftruncate(self._fd, 0)
            self._saved = None

    def close(self) -> None:
        if identify(self._fd) != self._identity:
            return
        if self._owner == os.getpid():  # a child that was just forked still shares the lock
            fcntl.flock(self._fd, fcntl.LOCK_UN)
        os.close(self._fd)
