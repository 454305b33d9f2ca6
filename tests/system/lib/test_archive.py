#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Stored incidents outlive their changes, and come in pages: test_archive.py BUILD"""

import os
import sqlite3
import subprocess

from commands import DUMMY, CliTest
from damage import flip_text
from harness import CLUSPORTD, LIMIT, main, until
from scripted_adapter import PacemakerTest, group, guid, resource


class Kept(CliTest):
    def start_with_incident(self, *options):
        self.service = self.new_service()
        self.service.options = options
        self.service.start()
        self.do("group create web", f"resource create app --group web {DUMMY}")
        self.add_incident()
        self.first = self.incidents()
        self.assertEqual([(i["id"], i["outcome"]) for i in self.first], [(1, "offline")])

    def add_incident(self):
        self.do("group online web --wait", "group offline web --wait")

    def incidents(self):
        return self.json("history")["incidents"]

    def assert_continues(self):
        self.assertEqual(self.incidents(), self.first)
        self.add_incident()
        self.assertEqual([i["id"] for i in self.incidents()], [1, 2])

    def test_without_their_changes(self):
        self.start_with_incident("--keep-changes", "5")
        for i in range(20):
            self.done("registry", "set", "Key", "value", str(i))
        self.service.restart()
        self.assertNotIn("incident.", self.history_text())
        self.assert_continues()

    def test_in_a_backup(self):
        self.start_with_incident()
        folder = f"{self.service.folder}/backup"
        os.mkdir(folder, 0o700)
        self.done("backup", folder)
        self.add_incident()
        self.done("backup", "--restore", folder)
        self.assert_continues()

    def test_a_restore_is_planned(self):
        self.start_with_incident()
        folder = f"{self.service.folder}/backup"
        os.mkdir(folder, 0o700)
        self.do("group online web --wait", f"backup {folder}", f"backup --restore {folder}", "wait --for state=online group web")
        self.assertEqual([(i["cause"], i["planned"], i["summary"], i["outcome"]) for i in self.incidents()[1:]],
                         [("request", True, "a backup was restored", "restarted")])

    def test_after_damage(self):
        self.start_with_incident()
        self.done("group", "create", "to-be-damaged")
        self.service.stop()
        journal = sqlite3.connect(self.service.journal)
        journal.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        journal.close()
        flip_text(self.service.journal, "to-be-damaged")
        result = subprocess.run([CLUSPORTD, "--state", self.service.state, "--recover"], capture_output=True, text=True, timeout=LIMIT)
        self.assertIn("discarded", result.stdout)
        self.service.start()
        self.assert_continues()


class Pages(PacemakerTest):
    def test_a_long_history_is_whole(self):
        """A page has 1,000 incidents, and fewer if they are as long as those of the first groups."""
        names = [f"g{i:03x}" for i in range(1200)]
        self.start()
        self.causes = {guid(name): {"cause": "time", "summary": "x" * 3000} for name in names[:190]}
        for name in names:
            for state in "Online", "Offline":
                self.report(groups=[group(name, state)], resources=[resource(f"r{name[1:]}", name, state)])
        until(lambda: self.json("history", names[-1])["incidents"] if self.service.run("history", names[-1]).returncode == 0 else None)
        self.assertEqual([(i["id"], i["group"]) for i in self.json("history")["incidents"]], list(enumerate(names, 1)))


class Discarded(PacemakerTest):
    def set_state(self, name, state):
        self.report(groups=[group(name, state)], resources=[resource(f"{name}0", name, state)])

    def wait_for_incident(self, number):
        until(lambda: self.service.run("why", str(number)).returncode == 0)

    def test_noise_hides_no_outage(self):
        self.start()
        noise = [f"g{i:03}" for i in range(500)]
        self.causes = {guid(name): {"cause": "time"} for name in ["db", "ml", *noise]}
        for name in "db", "ml":
            self.set_state(name, "Online")
            self.set_state(name, "Offline")
        self.wait_for_incident(2)
        self.set_state("db", "Online")
        for last in range(502, 10502, 500):
            for state in "Online", "Offline":
                self.report(groups=[group(name, state) for name in noise],
                            resources=[resource(f"r{name[1:]}", name, state) for name in noise])
            self.wait_for_incident(last)

        self.assertEqual(self.json("why", "ml")["incident"]["id"], 2)
        for command in "history", "why":
            self.assertIn("discarded", self.done(command, "db"))
            gap = self.json(command, "db")["gaps"][0]
            self.assertEqual((gap["began"], gap["reason"]), (None, "discarded"))
        self.assertIn("discarded", self.refused(1, "why", "1"))
        self.assertEqual(gap["ended"], self.json("why", "1002")["incident"]["began"])
        self.set_state("ml", "Online")
        until(lambda: self.json("why", "ml")["incident"]["ended"])


if __name__ == "__main__":
    main()
