#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The cluster's setting that says which resources are watched: test_watching.py BUILD."""

import sys
import unittest

from commands import LIMIT, CommandTest


class Watching(CommandTest):
    def application(self, name):
        self.done("resource", "create", name, "--group", self.group, "--type", "Generic Application", "CommandLine=sleep 1000")
        self.resources.append(name)
        self.done("resource", "online", name, "--wait", "--timeout", f"{LIMIT}s")

    def watched(self):
        return [name for name in self.resources if self.json("resource", "show", name)["watched"].startswith("process ")]

    def test_names(self):
        self.application("web server")
        self.application("database")
        self.assertEqual(self.watched(), ["web server", "database"])
        for value, expected in {"none": [], "all": ["web server", "database"], "database": ["database"], '"Web Server"': ["web server"],
                                "names": ["web server", "database"], "": ["web server", "database"]}.items():
            self.done("cluster", "set", "WatchResources=" + value)
            self.assertEqual(self.watched(), expected, value)
        self.assertIn("databse", self.refused(1, "cluster", "set", "WatchResources=databse"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
