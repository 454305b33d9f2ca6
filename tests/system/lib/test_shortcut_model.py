#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The library's own answers equal fresh reads on one machine: test_shortcut_model.py BUILD."""

import unittest

import shortcut_model
from harness import main
from service import Service


class Embedded(unittest.TestCase):
    def test_random_changes(self):
        with Service() as service:
            service.start()
            print(shortcut_model.play(service.environment, 1000))


if __name__ == "__main__":
    main()
