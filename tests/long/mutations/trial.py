# SPDX-License-Identifier: MIT
"""Applies mutations to a clone of the last commit, and finds the test that kills each one."""

import bisect
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from generate import Mutation
from line_coverage import UNKNOWN_TEST
from suite import PRODUCT, ROOT, Suite, build_tree


def clone_last_commit(clone: Path) -> None:
    """Also removes the mutation that an interrupted run has left."""
    if not (clone / ".git").exists():
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, clone], check=True)
    subprocess.run(["git", "-C", clone, "fetch", "--quiet", "origin", "HEAD"], check=True)
    subprocess.run(["git", "-C", clone, "checkout", "--quiet", "--force", "--detach", "FETCH_HEAD"], check=True)


def find_tests(coverage: dict[str, Any], mutation: Mutation) -> dict[str, float]:
    """Returns the passing tests that execute the mutated line, with their seconds, the cheapest first."""
    file = coverage["files"].get(mutation.file)
    if not file:
        return {}
    # Some continuation lines have no count of their own.
    line = file["lines"][max(bisect.bisect_right(file["lines"], mutation.line) - 1, 0)]
    tests = {name: test for name, test in coverage["tests"].items() if test["result"] == "passed"}
    names = [name for name, test in tests.items() if line in test["lines"].get(mutation.file, [])]
    if names == [UNKNOWN_TEST]:
        directory = os.path.dirname(mutation.file)
        names = [name for name, test in tests.items() if directory in map(os.path.dirname, test["lines"])]
    return {name: tests[name]["seconds"] for name in sorted(names, key=lambda name: float(tests[name]["seconds"]))
            if name != UNKNOWN_TEST}


class Trial:
    """A built clone with at most one mutation."""

    def __init__(self, clone: Path) -> None:
        build_tree(clone, clone / "build", ["-Dwerror=true"])
        self.clone = clone
        self.suite = Suite(clone / "build")
        # Tests do not declare all programs of the product that they start.
        self.product = {key for key, target in self.suite.targets.items() if target["type"] not in ("run", "alias")
                        and os.path.relpath(target["defined_in"], clone).startswith(PRODUCT)}
        self.mutation: Mutation | None = None
        self.original = ""
        self.passing: set[str] = set()  # tests that have passed without a mutation

    def build(self, mutation: Mutation | None, test: str | None = None) -> bool:
        """Replaces the mutation, and builds the product and a test. Returns whether the compiler accepts it."""
        if mutation != self.mutation:
            if self.mutation:
                (self.clone / self.mutation.file).write_text(self.original)
            if mutation:
                self.original = (self.clone / mutation.file).read_text()
                (self.clone / mutation.file).write_text(mutation.apply(self.original))
            self.mutation = mutation
        targets = self.product | set(self.suite.tests[test]["depends"] if test else [])
        files = [os.path.relpath(self.suite.targets[key]["filename"][0], self.suite.build) for key in targets]
        return subprocess.run(["ninja", "-C", self.suite.build, f"-j{os.cpu_count()}", *files], check=False, capture_output=True,
                              env={**os.environ, "CCACHE_READONLY": "1"}).returncode == 0

    def run(self, mutation: Mutation | None, test: str, seconds: float) -> str:
        """Runs a test that usually takes `seconds`. It counts as hung after a multiple of that."""
        return self.suite.run(test, 10 + 3 * seconds, {}).result if self.build(mutation, test) else "not built"

    def kills(self, mutation: Mutation, test: str, seconds: float) -> bool:
        """Returns whether the test fails twice with the mutation, and passes without it."""
        if not all(self.run(mutation, test, seconds) in ("failed", "timeout") for _ in range(2)):
            return False
        if test not in self.passing and self.run(None, test, seconds) == "passed":
            self.passing.add(test)
        return test in self.passing

    def judge(self, mutation: Mutation, tests: dict[str, float], cap: float) -> tuple[str, str | None]:
        """Runs tests until one kills the mutation, or would exceed `cap` seconds. Returns the result and the killer."""
        deadline = time.monotonic() + cap
        for number, (test, seconds) in enumerate(tests.items()):
            if number > 0 and time.monotonic() + seconds > deadline:
                return "out of time", None
            if self.kills(mutation, test, seconds):
                return "killed", test
        return "survived" if tests else "not executed", None
