# SPDX-License-Identifier: MIT
"""Makes edited copies of released tests, as the file `edits` says."""

import os
import re
import shutil
from typing import NamedTuple

from files import read, write
from release import Release, git, read_released

HERE = os.path.dirname(os.path.realpath(__file__))


class Edit(NamedTuple):
    path: str
    old: str
    new: str


def read_edits() -> list[Edit]:
    edits = []
    path = old = ""
    for line in read(f"{HERE}/edits").splitlines():
        if line.startswith("tests/") and not old:
            path = line
        elif line.startswith("- ") and not old:
            old = line[2:]
        elif line.startswith("+ ") and old:
            edits.append(Edit(path, old, line[2:]))
            old = ""
        elif line and not line.startswith("#"):
            raise ValueError(f"{HERE}/edits has an unexpected line: {line}")
    return edits


def apply_edit(edit: Edit, text: str) -> str:
    start = "^" if edit.old.startswith(" ") else ""
    return re.sub(start + re.escape(edit.old), lambda _: edit.new, text, flags=re.M)


def is_stale(edit: Edit) -> bool:
    """Returns whether the edit changes no release."""
    texts = (git("show", f"{commit}:{edit.path}", capture_output=True, text=True).stdout
             for commit in read_released())
    return all(apply_edit(edit, text) == text for text in texts)


def edit_tests(released: Release, folder: str) -> list[tuple[str, str]]:
    """Returns pairs of an edited copy in the folder, and the file in whose place it comes."""
    copies = {}
    for edit in read_edits():
        original = f"{released.source}/{edit.path}"
        if not os.path.exists(original):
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
