#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The cluster's setting that says which resources are watched: test_watching.py BUILD."""

from commands import CommandTest
from harness import LIMIT, main


class Watching(CommandTest):
    def application(self, name):
        self.resource(name, "Generic Application", "CommandLine=sleep 1000")
        self.done("resource", "online", name, "--wait", "--timeout", f"{LIMIT}s")

    def watched(self):
        return [name for name in self.resources if self.show(name)["watched"].startswith("process ")]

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
    main()
