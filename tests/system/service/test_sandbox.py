#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The unit of clusportd has the sandbox that docs/SECURITY.md describes: test_sandbox.py BUILD.

test_machine.py runs agents in it, under a real systemd."""

import re
import unittest

from files import read
from harness import BUILD, SOURCE, main

UNIT, PAGE = read(f"{BUILD}/packaging/clusportd.service"), read(f"{SOURCE}/docs/SECURITY.md")
SETTINGS = dict(re.findall(r"^(\w+)=(.*)$", UNIT, re.M))


class Sandbox(unittest.TestCase):
    def test_forbids_what_no_agent_needs(self):
        self.assertEqual(SETTINGS["SystemCallFilter"], "~@obsolete @raw-io")
        self.assertRegex(SETTINGS["RestrictAddressFamilies"], "^~(?!.*AF_(INET|UNIX|NETLINK|PACKET))")

    def test_leaves_out_what_agents_need(self):
        table = PAGE.split("| not used | because |")[1].split("\n\n")[0]
        unused = set(re.findall(r"`([A-Z]\w+)`", table))
        self.assertIn("PrivateTmp", unused)
        self.assertEqual(unused & SETTINGS.keys(), set())


if __name__ == "__main__":
    main()
