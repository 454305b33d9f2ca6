# SPDX-License-Identifier: MIT
"""Edits released tests, as the file `edits` says."""

import fcntl
import os
import re
import shutil
from typing import NamedTuple

from files import read, write
from release import Release, git, run_logged

HERE = os.path.dirname(os.path.realpath(__file__))


class Edit(NamedTuple):
    path: str
    old: str
    new: str


def read_edits() -> list[Edit]:
    edits = []
    paths: list[str] = []
    old: list[str] = []
    for line in read(f"{HERE}/edits").splitlines():
        if line.startswith("tests/") and not old:
            paths = line.split()
        elif line.startswith("- "):
            old.append(line[2:])
        elif line.startswith("+ ") and old:
            new = [*old[:-1], line[2:]]
            edits += [Edit(path, "\n".join(old), "\n".join(new)) for path in paths]
            old = []
        elif line and not line.startswith("#"):
            raise ValueError(f"{HERE}/edits has an unexpected line: {line}")
    return edits


def apply_edit(edit: Edit, text: str) -> str:
    start = "^" if edit.old.startswith(" ") else ""
    return re.sub(start + re.escape(edit.old), lambda _: edit.new, text, flags=re.M)


def read_original(commit: str, path: str) -> str:
    """Returns an empty text if the release has no such file."""
    return git("show", f"{commit}:{path}", capture_output=True, text=True).stdout


def is_stale(released: Release, edit: Edit) -> bool:
    text = read_original(released.commit, edit.path)
    return apply_edit(edit, text) == text


def edit_programs(released: Release) -> None:
    """Edits the tests in C in the release's folder, and compiles them with its own headers."""
    edits = [edit for edit in read_edits() if edit.path.endswith(".c")]
    record = f"{released.folder}/edited"  # An edit that is withdrawn must be undone.
    with open(f"{released.folder}/lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        paths = {edit.path for edit in edits}
        paths.update(read(record).split() if os.path.exists(record) else [])
        write(record, "\n".join(paths))
        for path in paths:
            text = read_original(released.commit, path)
            for edit in edits:
                if edit.path == path:
                    text = apply_edit(edit, text)
            if text and text != read(f"{released.source}/{path}"):
                write(f"{released.source}/{path}", text)
        run_logged(f"{released.folder}/log", "ninja", "-C", released.build)


def edit_tests(released: Release, folder: str) -> list[tuple[str, str]]:
    """Returns pairs of an edited copy in the folder, and the file in whose place it comes."""
    copies = {}
    for edit in read_edits():
        original = f"{released.source}/{edit.path}"
        if edit.path.endswith(".c") or not os.path.exists(original):
            continue
        if original not in copies:
            copies[original] = shutil.copy(original, f"{folder}/{edit.path.replace('/', '-')}")
        write(copies[original], apply_edit(edit, read(copies[original])))
    return [(copy, original) for original, copy in copies.items()]


def edit_harness(released: Release, folder: str) -> tuple[str, str]:
    """Returns a harness that accepts any wording, and the file in whose place it comes."""
    original = released.source_path("tests/support/harness.py")
    text = read(original) + read(f"{HERE}/released_case.py")
    return write(f"{folder}/harness.py", text), original
