#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What the library answers by itself equals a fresh read, on Pacemaker: test_shortcuts.py BUILD."""

import shortcut_model
from nodes import NODES, Nodes, main


class Shortcuts(Nodes):
    nodes = NODES[:2]  # one leads, and one follows
    may_throttle = False

    def test_random_changes(self):
        for node in self.nodes:
            print(node, shortcut_model.play(self.environment(node), 150))


if __name__ == "__main__":
    main()
