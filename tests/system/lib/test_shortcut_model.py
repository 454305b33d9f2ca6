#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""What the library answers by itself equals a fresh read, on the embedded engine: test_shortcut_model.py BUILD."""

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
