# SPDX-License-Identifier: MIT
"""Prints the results of the compatibility checks as they come."""

import os
import re
import textwrap

from harness import skip

HERE = os.path.dirname(os.path.realpath(__file__))


def parse_names(text: str) -> set[str]:
    return {line.split(" # ")[0].strip() for line in text.splitlines() if not line.startswith("#")}


def read_changed(release):
    """Returns the names in the file `changed` of a release, and those of later releases."""
    with open(f"{HERE}/changed", encoding="utf-8") as file:
        _, *parts = re.split(r"^release (\w+)\n", file.read(), flags=re.M)
    releases, lists = parts[::2], parts[1::2]
    if release not in releases:
        raise LookupError(f"tests/compat/release/changed has no line 'release {release}'; add it above the other releases")
    index = releases.index(release)
    return parse_names(lists[index]), parse_names("".join(lists[:index]))


class Report:
    def __init__(self):
        self.release, self.changed, self.corrected = "", set(), []
        self.counts = {"passed": 0, "changed": 0, "failed": 0, "skipped": 0}
        self.skips = []
        self.unused = set()  # the release's own names in `changed` that have not failed so far
        self.failures, self.title = [], ""

    def begin_release(self, name):
        own, later = read_changed(name)
        self.release, self.changed, self.unused = name, own | later, own
        self.corrected = [line.removeprefix("difference ") for line in self.changed if line.startswith("difference ")]

    def begin(self, title):
        self.title = f"{self.release}: {title}"
        print(f"== {self.title}", flush=True)

    def count(self, result):
        """For a result that is on the screen already."""
        self.counts[result] += 1

    def passed(self, name):
        self.count("passed")
        print(f"  ok       {name}", flush=True)

    def failed(self, name, why, cases=()):
        """cases: those of a test that failed, if they are known."""
        cases = [f"{name} {case}" for case in cases] or [re.sub(r"^\d+: ", "", name)]
        self.unused -= set(cases)
        if self.changed.issuperset(cases):
            self.count("changed")
            print(f"  changed  {name}: on purpose, see tests/compat/release/changed", flush=True)
            return
        self.count("failed")
        unlisted = ", ".join(sorted(set(cases) - self.changed))
        text = f"  FAILED   {name}\n{textwrap.indent(why.strip(), ' ' * 13)}\n           not in tests/compat/release/changed: {unlisted}"
        self.failures.append(f"{self.title}\n{text}")
        print(text, flush=True)

    def skipped(self, name, why):
        """Notes something that could not be checked here. The run then does not pass."""
        self.count("skipped")
        self.skips.append(f"{name}: {why}")
        print(f"  skipped  {name}: {why}", flush=True)

    def compared(self, name, differences):
        """One result for several texts, each of which says what is no longer as it was."""
        differences = [text for text in differences if not any(part in text for part in self.corrected)]
        if differences:
            self.failed(name, "\n".join(differences[:20]))
        else:
            self.passed(name)

    def check_listed_cases(self, tests: set[str]) -> None:
        """Fails if `changed` lists a case of these tests in vain, which could hide a break."""
        stale = sorted(name for name in self.unused if name.partition(" ")[0] in tests)
        if stale and not self.skips:
            self.failed("stale lines", "\n".join(f"{name} did not fail" for name in stale))

    def end(self):
        """Prints the failures again and the sum. Returns the exit code, or exits as skipped."""
        if self.failures:
            print("== Failures", *self.failures, sep="\n")
        print(", ".join(f"{count} {result}" for result, count in self.counts.items()))
        if self.failures:
            return 1
        if self.skips:
            skip("; ".join(dict.fromkeys(self.skips)))
        return 0 if self.counts["passed"] else 1
