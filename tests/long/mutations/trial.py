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
    # The version string says whether the tree has changes. If it always has, a mutation does not relink all programs.
    with open(clone / ".gitignore", "a") as file:
        file.write("\n")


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
        names = [name for name, test in tests.items() if any(os.path.dirname(path) == directory for path in test["lines"])]
    return {name: tests[name]["seconds"] for name in sorted(names, key=lambda name: float(tests[name]["seconds"]))
            if name != UNKNOWN_TEST}


class Trial:
    """A clone with at most one mutation. After the first build, it builds only what a test needs."""

    def __init__(self, clone: Path) -> None:
        build_tree(clone, clone / "build", ["-Dwerror=true"])
        self.clone = clone
        self.suite = Suite(clone / "build")
        self.product = {key for key, target in self.suite.targets.items() if target["type"] not in ("run", "alias")
                        and os.path.relpath(target["defined_in"], clone).startswith(PRODUCT)}
        self.mutation: Mutation | None = None
        self.original = ""
        self.built: set[str] = set()  # files that are up to date
        self.passing: set[str] = set()  # tests that have passed without a mutation

    def apply(self, mutation: Mutation | None) -> None:
        if mutation == self.mutation:
            return
        if self.mutation:
            (self.clone / self.mutation.file).write_text(self.original)
        if mutation:
            self.original = (self.clone / mutation.file).read_text()
            (self.clone / mutation.file).write_text(mutation.apply(self.original))
        self.mutation = mutation
        self.built.clear()

    def build(self, files: set[str]) -> bool:
        if not files <= self.built:
            done = subprocess.run(["ninja", "-C", self.suite.build, f"-j{os.cpu_count()}", *files], check=False,
                                  capture_output=True, env={**os.environ, "CCACHE_READONLY": "1"})
            if done.returncode != 0:
                return False
            self.built |= files
        return True

    def compiles(self, mutation: Mutation) -> bool:
        self.apply(mutation)
        return self.build({f"../{mutation.file}^"})  # To ninja this is the first object file of the source.

    def run(self, mutation: Mutation | None, name: str, seconds: float) -> str:
        """Builds and runs a test that usually takes `seconds`. It counts as hung after a multiple of that."""
        self.apply(mutation)
        test = self.suite.tests[name]
        # Tests do not declare all programs of the product that they start. Unit tests start no service.
        targets = set(test["depends"]) | (set() if "clusport:unit" in test["suite"] else self.product)
        if not self.build({os.path.relpath(self.suite.targets[key]["filename"][0], self.suite.build) for key in targets}):
            return "not built"
        return self.suite.run(name, 10 + 3 * seconds, {}).result

    def kills(self, mutation: Mutation, test: str, seconds: float) -> bool:
        """Returns whether the test fails twice with the mutation, and passes without it."""
        if not all(self.run(mutation, test, seconds) in ("failed", "timeout") for _ in range(2)):
            return False
        if test not in self.passing and self.run(None, test, seconds) == "passed":
            self.passing.add(test)
        if test not in self.passing:
            print(f"{test} fails without a mutation too, so it cannot judge this one")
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
