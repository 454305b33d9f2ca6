# SPDX-License-Identifier: MIT
"""Says which files a check reads, and so which changes expire its result. A check reads every file,
unless a rule here says otherwise. When in doubt, add no rule."""

import fnmatch
import pathlib
from typing import Callable

from attempts import Check

PACKAGES = "deb.* rpm.* machines.*"
NODES = "cluster* release.* machines.*"
# The rules hold only for checks that run one known program. The others run tests by the hundred,
# or borrow from many folders.
NARROW = f"{PACKAGES} {NODES} servers.*"
BROAD = "*.configurations *.advice *.installed-lab"
TEST_PROGRAMS = "tests/*/test_*.py tests/*/test_*.c"
# These are files, and the narrow checks that read them. The first line that fits counts.
READERS = {
    "*meson.build tests/compat/release/released": "*",
    "README.md CHANGELOG.md": PACKAGES,
    "docs/COMPATIBILITY.md docs/PACEMAKER.md": "cluster* machines.*",
    "docs/GIT.md docs/TROUBLESHOOTING.md": "cluster*",
    "docs/FIRST-STEPS.md": "servers.*",
    "*.md": "",
    "docs/man/clusport-serve.1.md": f"{PACKAGES} release.* servers.*",
    "docs/man/*": f"{PACKAGES} release.*",
    "tests/compat/release/*": "release.*",
    "tests/cluster/month/*": "*.month",
    "tests/cluster/*": NODES,
    "tests/install/packages/*": PACKAGES,
    "tests/machines/*": "machines.*",
    "tests/unit/*/scenarios/* tests/fuzz/* tests/long/*": "",
    "tests/slow tests/costly tests/distribution": "",
    ".ci/* tools/check tools/lint tools/list-tests tools/run-tests": "",
}


def fits(name: str, patterns: str) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns.split())


def reads(check: Check, path: str, is_named_elsewhere: Callable[[str], bool]) -> bool:
    if not fits(check.name, NARROW) or fits(check.name, BROAD):
        return True
    if fits(path, TEST_PROGRAMS):
        if pathlib.PurePath(path).stem in check.command:
            return True
        if not is_named_elsewhere(path):
            return False
    return next((fits(check.name, readers) for files, readers in READERS.items()
                 if fits(path, files)), True)
