# SPDX-License-Identifier: MIT
"""Measures which lines of the product each test executes. A process that is killed writes no counts."""

import collections
import hashlib
import json
import os
import shutil
import struct
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from suite import ROOT, Suite, build_tree, is_product

# Processes that lose GCOV_PREFIX, such as agents, write their counts into the build. They get this name.
UNKNOWN_TEST = "(unknown test)"
# With this default ACL, new files are writable for all users, whatever the umask of the process is.
OPEN_ACL = struct.pack("<I" + "HHi" * 3, 2, 0x01, 7, -1, 0x04, 7, -1, 0x20, 7, -1)
GCDA_HEADER_SIZE = 32  # The header has the number of runs, so it differs between files with the same counts.


def digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def run_tests(suite: Suite, names: list[str]) -> None:
    """Runs tests. The directory counts/NAME of the build gets the counts, the output and the outcome of each."""
    def run_test(name: str) -> None:
        counts = suite.build / "counts" / name
        shutil.rmtree(counts, ignore_errors=True)
        counts.mkdir()
        outcome = suite.run(name, 4 * suite.tests[name]["timeout"], {
            "GCOV_PREFIX": str(counts), "GCOV_PREFIX_STRIP": str(len(suite.build.parts) - 1),
            "GCOV_ERROR_FILE": str(counts / "errors")})
        (counts / "output").write_text(outcome.output)
        (counts / "outcome.json").write_text(json.dumps({"result": outcome.result, "seconds": outcome.seconds}))
        print(f"{name}: {outcome.result} after {outcome.seconds} s", flush=True)

    (suite.build / "counts").mkdir(exist_ok=True)
    for directory in {suite.build / "counts", *(notes.parent for notes in suite.build.rglob("*.gcno"))}:
        os.setxattr(directory, "system.posix_acl_default", OPEN_ACL)
    with ThreadPoolExecutor(4 * (os.cpu_count() or 1)) as pool:
        list(pool.map(run_test, names))


class Reader:
    """Reads counts with gcov. Most files of counts are the same in many tests, and are read only once."""

    def __init__(self, build: Path) -> None:
        self.build = build
        commands = json.loads((build / "compile_commands.json").read_text())
        objects = [Path(command["output"]) for command in commands if is_product(self.source(command["file"]))]
        self.objects = [path for path in objects if (build / path).exists()]  # Some targets are not built by default.
        self.known: dict[tuple[Path, bytes], dict[str, set[int]]] = {}

    def source(self, path: str) -> str:
        return os.path.relpath(self.build / path, ROOT)

    def gcov(self, path: Path) -> dict[str, list[Any]]:
        """Returns the lines of each source file of the product in an object file."""
        done = subprocess.run(["gcov", "--json-format", "--stdout", path], cwd=self.build, check=True, capture_output=True)
        files = {self.source(file["file"]): file["lines"] for file in json.loads(done.stdout)["files"]}
        return {file: lines for file, lines in files.items() if is_product(file)}

    def executed_lines(self, counts: Path) -> dict[str, list[int]]:
        executed: dict[str, set[int]] = collections.defaultdict(set)
        for path in self.objects:
            data, notes = (counts / path).with_suffix(".gcda"), path.with_suffix(".gcno")
            if not data.exists():
                continue
            key = (path, data.read_bytes()[GCDA_HEADER_SIZE:])
            if key not in self.known:
                if not (counts / notes).exists():
                    (counts / notes).symlink_to(self.build / notes)
                self.known[key] = {file: {line["line_number"] for line in lines if line["count"]}
                                   for file, lines in self.gcov(data).items()}
            for file, numbers in self.known[key].items():
                executed[file] |= numbers
        return {file: sorted(numbers) for file, numbers in executed.items() if numbers}


def read_outcome(build: Path, name: str) -> dict[str, Any]:
    path = build / "counts" / name / "outcome.json"
    return dict(json.loads(path.read_text())) if path.exists() else {"result": "not run", "seconds": 0}


def summarize(suite: Suite) -> dict[str, Any]:
    """Returns the executed lines of each test, the lines of each file, and the uncovered lines of each function."""
    reader = Reader(suite.build)
    with ThreadPoolExecutor(2 * (os.cpu_count() or 1)) as pool:
        executed = pool.map(reader.executed_lines, [suite.build / "counts" / name for name in suite.tests])
    tests: dict[str, Any] = {name: {**read_outcome(suite.build, name), "lines": lines} for name, lines in zip(suite.tests, executed)}
    tests[UNKNOWN_TEST] = {"result": "passed", "seconds": 0, "lines": reader.executed_lines(suite.build)}
    functions: dict[str, dict[int, str]] = collections.defaultdict(dict)
    for path in reader.objects:
        for file, lines in reader.gcov(path).items():
            functions[file].update({line["line_number"]: line.get("function_name", "") for line in lines})
    files = {}
    uncovered_by_function: collections.Counter[str] = collections.Counter()
    for file, function_at in sorted(functions.items()):
        uncovered = set(function_at).difference(*(test["lines"].get(file, []) for test in tests.values()))
        files[file] = {"digest": digest(ROOT / file), "lines": sorted(function_at), "uncovered": sorted(uncovered)}
        uncovered_by_function.update(function_at[number] for number in uncovered)
    return {"tests": tests, "files": files, "uncovered_by_function": uncovered_by_function}


def measure(build: Path, resume: bool) -> dict[str, Any]:
    """Builds with coverage and runs all tests, or with `resume` only those that have not passed yet."""
    if not resume:
        build_tree(ROOT, build, ["-Ddebug=false", "-Db_coverage=true"])
        shutil.rmtree(build / "counts", ignore_errors=True)
        for path in build.rglob("*.gcda"):
            path.unlink()
    suite = Suite(build)
    run_tests(suite, [name for name in suite.tests if read_outcome(build, name)["result"] in ("not run", "failed", "timeout")])
    return summarize(suite)


def report(coverage: dict[str, Any], earlier: dict[str, Any] | None) -> None:
    for name, test in coverage["tests"].items():
        if test["result"] != "passed":
            print(f"cannot judge mutations: {name} ({test['result']})")
    if earlier:
        for function, count in coverage["uncovered_by_function"].items():
            before = earlier["uncovered_by_function"].get(function, 0)
            if count > before:
                print(f"{function}: {count} uncovered lines, {before} before")
    modules: dict[str, list[Any]] = collections.defaultdict(list)
    for file, figures in coverage["files"].items():
        modules["/".join(Path(file).parent.parts[:2])].append(figures)
    for module, files in [*modules.items(), ("all", list(coverage["files"].values()))]:
        total = sum(len(file["lines"]) for file in files)
        covered = total - sum(len(file["uncovered"]) for file in files)
        print(f"{module:24} {covered:6} of {total:6} lines {covered / max(total, 1):7.2%}")
