# SPDX-License-Identifier: MIT
"""The basis of every Python test: paths, the time limit, waiting and skipping. A test runs as `test_NAME.py BUILD [TEST...]`."""

import os
import re
import shutil
import subprocess
import sys
import time
import unittest

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
BUILD = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else f"{SOURCE}/build")
CLUSPORT = f"{BUILD}/src/cli/clusport"
CLUSPORTD = f"{BUILD}/src/service/clusportd"
LIMIT = 60  # seconds; it tells a hang from a slow machine
SKIPPED = 77  # meson's exit code for a skipped test


def until(condition, what="the condition", limit=LIMIT):
    """Returns the condition's first true result, or raises TimeoutError. `what` is a string for that error, or a function that
    returns one."""
    began = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - began
        if waited > limit:
            raise TimeoutError(f"waited {limit} s in vain for {what() if callable(what) else what}")
        time.sleep(min(0.01 + waited / 20, 0.1))  # Many conditions start a program, so a long wait asks less often.
    return result


def skip(reason):
    """Skips the whole test program."""
    print(f"skipped: {reason}")
    sys.exit(SKIPPED)


def need(*programs):
    """Skips the whole test program unless all of these programs are installed."""
    for program in programs:
        if not shutil.which(program):
            skip(f"this test needs {program}; tools/setup installs it")


def version_of(program):
    """Returns the numbers of a program's version, or () if it is not installed."""
    if not shutil.which(program):
        return ()
    said = subprocess.check_output([program, "--version"], text=True)
    return tuple(map(int, re.search(r"\d+(\.\d+)+", said)[0].split(".")))


def compilers():
    """Returns the variables with which Meson finds the compilers that `make` uses."""
    return {name: subprocess.check_output([f"{SOURCE}/tools/compiler", language], text=True).strip()
            for name, language in (("CC", "c"), ("CXX", "c++"))}


class NoVerdict(Exception):
    """A case could not judge the product. Unlike a skip, this keeps its program from passing."""


class Result(unittest.TextTestResult):
    """Shows NoVerdict as a skip, and notes whether anything has passed."""

    def startTestRun(self):
        self.has_passes = False
        self.unjudged = []

    def addSuccess(self, test):
        self.has_passes = True
        super().addSuccess(test)

    def addError(self, test, err):
        if isinstance(err[1], NoVerdict):
            self.unjudged.append(str(err[1]))
            self.addSkip(test, str(err[1]))
        else:
            super().addError(test, err)

    def addSubTest(self, test, subtest, err):
        if not err:
            self.has_passes = True
        elif isinstance(err[1], NoVerdict):
            self.addError(subtest, err)
        else:
            super().addSubTest(test, subtest, err)

    def reasons_against_pass(self) -> list[str]:
        if self.has_passes or self.unjudged:
            return self.unjudged
        return [reason for _, reason in self.skipped] or ["no case was selected"]


class Runner(unittest.TextTestRunner):
    resultclass = Result


def names_of(cases: type[unittest.TestCase]) -> list[str]:
    """Returns the names by which the command line selects each case of a class."""
    return [f"{cases.__name__}.{name}" for name in unittest.TestLoader().getTestCaseNames(cases)]


def list_if_asked(names: list[str]) -> None:
    """Prints the names and exits, if the program runs as `test_NAME.py --list`."""
    if sys.argv[1:] == ["--list"]:
        print(*names, sep="\n")
        sys.exit(0)


def record_python_package() -> None:
    """Puts the recorder between the package `clusport` and the library, if the test has imported
    it. ctypes asks the library itself for a function, and so passes by what is preloaded."""
    api = sys.modules.get("clusport._api")
    if not api:
        return
    program = api.ctypes.CDLL(None)
    if hasattr(program, "recorder_begin"):
        api.ctypes.CDLL(api.lib._name, os.RTLD_GLOBAL)
        program.recorder_begin()
        from unittest import mock  # most tests do not need this slow import
        with mock.patch("ctypes.CDLL", return_value=program):
            vars(api.lib).update(vars(api._load()))


def main():
    """Runs the tests that the command line names after the build directory, or all. Exits with 1
    after a failure, and otherwise with SKIPPED if a case has no verdict or none has passed."""
    record_python_package()
    result = unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2, testRunner=Runner,
                           exit=False).result
    if not result.wasSuccessful():
        sys.exit(1)
    if reasons := result.reasons_against_pass():
        # The reason must be the last line, so it follows unittest's summary on the same stream.
        sys.stdout.flush()
        print("skipped:", *"; ".join(dict.fromkeys(reasons)).split(), file=sys.stderr)
        sys.exit(SKIPPED)
    sys.exit(0)
