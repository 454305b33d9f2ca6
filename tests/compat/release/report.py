# SPDX-License-Identifier: MIT
"""Prints the results of the compatibility checks as they come."""

import os
import re
import textwrap

from harness import skip

HERE = os.path.dirname(os.path.realpath(__file__))


def parse_difference(line: str) -> str:
    match = re.match(r"difference (.+?) # ", line)
    if not match:
        raise ValueError(f"{HERE}/changed has an unexpected line: {line}")
    return match[1]


def read_changed(release: str) -> list[str]:
    """Returns the differences in the file `changed` of a release and of later releases."""
    with open(f"{HERE}/changed", encoding="utf-8") as file:
        _, *parts = re.split(r"^release (\w+)\n", file.read(), flags=re.M)
    releases, lists = parts[::2], parts[1::2]
    if release not in releases:
        raise LookupError(f"tests/compat/release/changed has no line 'release {release}'; add it above the other releases")
    lines = "".join(lists[:releases.index(release) + 1]).splitlines()
    return [parse_difference(line) for line in lines if line and not line.startswith("#")]


class Report:
    def __init__(self):
        self.release, self.corrected = "", []
        self.counts = {"passed": 0, "failed": 0, "skipped": 0}
        self.skips = []
        self.failures, self.title = [], ""

    def begin_release(self, name):
        self.release, self.corrected = name, read_changed(name)

    def begin(self, title):
        self.title = f"{self.release}: {title}"
        print(f"== {self.title}", flush=True)

    def count(self, result):
        """For a result that is on the screen already."""
        self.counts[result] += 1

    def passed(self, name):
        self.count("passed")
        print(f"  ok       {name}", flush=True)

    def failed(self, name: str, why: str) -> None:
        self.count("failed")
        text = f"  FAILED   {name}\n{textwrap.indent(why.strip(), ' ' * 13)}"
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
