#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A single machine whose journal is damaged: test_damage.py BUILD. CLUSPORT_SEED repeats a case, CLUSPORT_ROUNDS is their number."""

import json
import os
import pathlib
import random
import shutil
import signal
import sqlite3
import subprocess

from commands import CliTest, run
from damage import damage_at_random, flip_text
from harness import CLUSPORTD, LIMIT, main, until
from service import reap_orphans


class Damage(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.journal = self.service.journal
        self.done("group", "create", "g")
        self.done("resource", "create", "app", "--group", "g", "--type", "Generic Application", "CommandLine=sleep 4711",
                  "Description=runs sleep 4711")  # Changes have no command line.
        self.done("resource", "create", "user", "--group", "g", "--type", "Generic Application", "CommandLine=sleep 4713")
        self.done("resource", "depend", "user", "app")
        for i in range(5):
            self.done("group", "create", f"later{i}")

    def stop_without_log(self):
        self.service.stop()
        journal = sqlite3.connect(self.journal)
        journal.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        journal.close()

    def try_start(self):
        """Returns None if the service runs, or why it does not."""
        self.service.log.truncate(0)
        self.service.launch()
        until(lambda: not self.service.is_running() or "ready socket=" in self.service.read_log())
        self.assertIn(self.service.process.poll(), (None, 1))
        return None if self.service.is_running() else self.service.read_log()

    def recover(self):
        return subprocess.run([CLUSPORTD, "--state", self.service.state, "--recover"], capture_output=True, text=True, timeout=LIMIT)

    def names(self, kind):
        return {each["name"] for each in self.json(kind, "list")[kind + "s"]}

    def test_a_changed_object_is_named_and_given_up(self):
        self.done("resource", "create", "other", "--group", "later0", "--type", "Generic Application",
                  f"CommandLine=echo $$ >{self.service.folder}/pid; exec sleep 4715")
        self.done("resource", "online", "other", "--wait")
        pid_file = pathlib.Path(f"{self.service.folder}/pid")
        pid = int(until(lambda: pid_file.exists() and pid_file.read_text()))
        self.assertIn("the service is running", self.recover().stderr)
        self.stop_without_log()
        self.assertIn("is not damaged", self.recover().stdout)
        flip_text(self.journal, "sleep 4711")
        self.assertRegex(self.try_start(), r"is damaged: the resource 'app' .*clusportd --recover --state .*backup --restore")
        self.assertRegex(self.recover().stdout, r"discarded: the resource 'app' .*\ndiscarded: the resource user .*\nkept: ")
        self.assertIsNone(self.try_start())
        self.assertEqual(self.names("resource"), {"other"})
        self.assertIn("lost", self.history()[0]["kind"])
        self.await_state("online", "other")
        self.assertEqual(int(pid_file.read_text()), pid)
        os.kill(pid, 0)
        self.done("resource", "offline", "other", "--wait")
        self.assertEqual(len(list(pathlib.Path(self.service.state).glob("damaged-*.db"))), 1)

    def test_a_log_that_has_lost_acknowledged_changes(self):
        position, backup = f"{self.service.folder}/position", f"{self.service.folder}/backup"
        os.mkdir(backup, 0o700)
        self.done("backup", backup)
        run("watch", "--position", position, "--timeout", "0")
        revision = self.revision()
        self.service.end(signal.SIGKILL)
        flip_text(self.journal + "-wal", "later2")
        for _ in range(2):
            self.assertRegex(self.try_start(), rf"acknowledged changes are missing: it ends at revision \d+, and had reached {revision}\b")
        self.assertEqual(self.recover().returncode, 0)
        self.assertIsNone(self.try_start())
        self.assertEqual(self.names("group"), {"Cluster Group", "g", "later0", "later1"})
        self.assertIn("lost", self.lines("watch", "--position", position, "--count", "1", "--timeout", "30s")[0]["kind"])
        self.done("backup", "--restore", backup)
        self.assertIn("later4", self.names("group"))
        self.service.end(signal.SIGKILL)
        self.assertIsNone(self.try_start())

    def test_the_log_does_not_matter_after_a_clean_stop(self):
        self.service.stop()
        flip_text(self.journal + "-wal", "later2")
        self.assertIsNone(self.try_start())
        self.assertIn("later4", self.names("group"))

    def test_a_recovery_replaces_the_root_of_the_registry(self):
        self.stop_without_log()
        flip_text(self.journal, "ClusterInstanceID")
        self.assertEqual(self.recover().returncode, 0)
        self.assertIsNone(self.try_start())
        self.assertEqual(self.names("resource"), {"app", "user"})

    def test_a_recovery_that_cuts_a_transaction(self):
        self.done("resource", "create", "cut", "--group", "g", "--type", "ocf:heartbeat:Dummy")
        self.assertFalse(self.history()[-2]["last"])
        kept = self.revision() - 1
        self.service.kill()
        journal = sqlite3.connect(self.journal)
        with journal:
            journal.execute("UPDATE change SET checksum = 1 WHERE revision > ?", [kept])
        journal.close()
        self.assertEqual(self.recover().returncode, 0)
        self.service.start()
        for start in ("--initial",), ("--since", str(kept - 1)), ("--since", str(kept)):
            watch = self.spawn("watch", "--filter", "port.*", "--count", "1", "--format", "json", *start)
            self.assertIn("port.current", watch.stdout.readline(), start)

    def test_an_old_change_is_reported_as_lost(self):
        self.done("group", "delete", "later2")
        self.done("group", "create", "last")
        before = self.history()
        self.stop_without_log()
        flip_text(self.journal, "later2")
        self.assertIsNone(self.try_start())
        after = self.history()
        self.assertEqual([e for e in after if "lost" not in e["kind"] and e["revision"] <= before[-1]["revision"]],
                         [e for e in before if "later2" not in json.dumps(e)])
        self.assertEqual(sum("lost" in e["kind"] for e in after), 2)

    def test_a_damaged_backup_is_refused_before_anything_stops(self):
        backup = f"{self.service.folder}/backup"
        os.mkdir(backup, 0o700)
        self.done("group", "delete", "later2")
        self.done("resource", "online", "app", "--wait")
        self.addCleanup(run, "resource", "offline", "app", "--wait")
        revision = self.revision()
        for damage, said in ((lambda path: flip_text(path, "sleep 4711"), "the resource 'app'"), (lambda path: flip_text(path, "later2"), "change"),
                             (lambda path: os.truncate(path, 10000), "SQLite"), (lambda path: os.truncate(path, 0), "SQLite")):
            self.done("backup", backup)
            damage(f"{backup}/clusport.db")
            self.assertIn(f"the backup is damaged: {said}", self.refused(1, "backup", "--restore", backup))
        self.assertEqual(self.revision(), revision)

    def test_random_damage(self):
        """The service has all that was stored, or refuses to start. Then it starts after a recovery, with nothing that was not stored."""
        self.stop_without_log()
        self.assertIsNone(self.try_start())
        self.done("group", "create", "in the log")
        wanted, groups, events = self.done("export"), self.names("group"), self.history()
        self.service.end(signal.SIGKILL)
        sound = shutil.copytree(self.service.state, f"{self.service.folder}/sound")
        first = int(os.environ.get("CLUSPORT_SEED", 1))
        rounds = int(os.environ.get("CLUSPORT_ROUNDS", 1 if "CLUSPORT_SEED" in os.environ else 3000 if "CLUSPORT_LONG_RUN" in os.environ else 15))
        for seed in range(first, first + rounds):
            generator = random.Random(seed)
            shutil.rmtree(self.service.state)
            shutil.copytree(sound, self.service.state)
            with self.subTest(seed=seed, damage=damage_at_random(generator, self.journal + generator.choice(["", "", "-wal"]))):
                if refusal := self.try_start():
                    self.assertIn("clusportd --recover", refusal)
                    self.assertEqual(self.recover().returncode, 0)
                    self.assertIsNone(self.try_start())
                    self.assertLessEqual(self.names("group"), groups)
                else:
                    self.assertEqual(self.done("export"), wanted)
                    got = [e for e in self.history() if "lost" in e["kind"] or e["revision"] <= events[-1]["revision"]]
                    stored = [e for e in got if "lost" not in e["kind"]]
                    self.assertLessEqual({(e["revision"], e["kind"], e["name"], e["time"]) for e in stored},
                                         {(e["revision"], e["kind"], e["name"], e["time"]) for e in events})
                    self.assertEqual(len(stored) < len(events), len(stored) < len(got))
            self.service.end(signal.SIGKILL)


if __name__ == "__main__":
    reap_orphans()
    main()
