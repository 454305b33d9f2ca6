#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""test_states.py PROGRAM TEST: reads the configurations of random_cibs.py with print_state or check_updates.

Pacemaker has confirmed the states in states.txt. After an intended change, `random_cibs.py record PRINT_STATE 260` asks it again."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

import random_cibs

PROGRAM = sys.argv.pop(1)


class RandomCibs(unittest.TestCase):
    def test_states_are_as_listed(self):
        lines = random_cibs.STATES.read_text(encoding="utf-8").splitlines()
        expected = {int(number): state for number, state in (line.split(": ", 1) for line in lines)}
        self.assertTrue(expected)
        found = random_cibs.read_states(PROGRAM, expected)
        for number, state in expected.items():
            self.assertEqual(found.get(number, "").split("; "), state.split("; "), f"configuration {number}")

    def test_updates_agree_with_a_whole_read(self):
        with tempfile.TemporaryDirectory() as scratch:
            subprocess.run([PROGRAM, *random_cibs.write(pathlib.Path(scratch), range(1, 200))], check=True)


if __name__ == "__main__":
    unittest.main()
