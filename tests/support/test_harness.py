#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A test program passes only if it has judged something: test_harness.py BUILD"""

import subprocess
import sys
import unittest

from harness import BUILD, LIMIT, SKIPPED, main

PROGRAM = """
import unittest
from harness import NoVerdict, main

class Cases(unittest.TestCase):
    def passes(self): pass
    def fails(self): self.fail()
    def breaks(self): raise OSError
    def skips(self): self.skipTest("no IPv6")
    def starves(self): raise NoVerdict("no\\nCPU")

    def play(self, *parts):
        for part in parts:
            with self.subTest():
                part()

    def part_skips(self): self.play(self.skips, self.passes)
    def part_starves(self): self.play(self.starves, self.passes)
    def part_fails(self): self.play(self.starves, self.fails)

class Unprepared(Cases):
    @classmethod
    def setUpClass(cls): raise NoVerdict("no server")

main()
"""


class ExitCodes(unittest.TestCase):
    def expect(self, cases: str, status: int, last_line: str) -> None:
        done = subprocess.run([sys.executable, "-c", PROGRAM, BUILD, *cases.split()],
                              capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertEqual((done.returncode, done.stderr.splitlines()[-1]), (status, last_line))

    def test_optional_cases_may_be_skipped(self) -> None:
        self.expect("Cases.passes Cases.skips", 0, "OK (skipped=1)")
        self.expect("Cases.part_skips", 0, "OK (skipped=1)")

    def test_nothing_has_passed(self) -> None:
        self.expect("Cases.skips Cases.skips", SKIPPED, "skipped: no IPv6")
        self.expect("-k nothing", SKIPPED, "skipped: no case was selected")

    def test_one_case_has_no_verdict(self) -> None:
        self.expect("Cases.starves Cases.passes", SKIPPED, "skipped: no CPU")
        self.expect("Cases.part_starves", SKIPPED, "skipped: no CPU")
        self.expect("Unprepared.passes Cases.passes", SKIPPED, "skipped: no server")

    def test_a_failure_prevails(self) -> None:
        self.expect("Cases.starves Cases.breaks", 1, "FAILED (errors=1, skipped=1)")
        self.expect("Cases.part_fails", 1, "FAILED (failures=1, skipped=1)")


if __name__ == "__main__":
    main()
