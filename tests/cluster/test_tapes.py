#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Today's engine tells the truth about runs on real nodes: test_tapes.py BUILD. It needs no nodes; judge/tapes.py says how it works.

It plays the runs in judged_runs.tar.xz, or those in CLUSPORT_KEEP, which may also be the folder of one run. The archive has record.json
and */engine-inputs of each.

The history of a run in the archive must also equal its text in tape/accepted. `--accept` after
BUILD writes those texts, unless the judge complains."""

import difflib
import glob
import os
import sys
import tempfile
import unittest

from files import read, shell, write
from harness import BUILD, SOURCE, NoVerdict, main
from judge import outages, report, tapes, transcript, verdict

ACCEPTED = f"{SOURCE}/tests/cluster/tape/accepted"


class Tapes(unittest.TestCase):
    must_accept = False

    def find_runs(self, kept: str) -> list[str]:
        paths = glob.glob(f"{kept}/**/{tapes.NAME}", recursive=True)
        self.assertTrue(paths, f"{kept} has no tapes")
        return sorted({os.path.dirname(os.path.dirname(path)) for path in paths})

    def judge(self, run: str) -> dict:
        """Returns the record with today's history."""
        record, unanswered = tapes.play(BUILD, run)
        for _, reason in verdict.reasons_against_verdict(record):
            raise NoVerdict(reason)
        if any(verdict.complaints(verdict.Case(record), verdict.OF_HISTORY)):
            hints = [f"The tapes have no answer to {each}" for each in unanswered]
            self.fail("\n".join([report.describe(record), *hints]))
        self.assertEqual(list(outages.upper_bounds_cover_departures(verdict.Case(record))), [])
        return record

    def compare(self, path: str, text: str) -> None:
        if self.must_accept:
            write(path, text)
        accepted = read(path) if os.path.exists(path) else ""
        if text != accepted:
            lines = difflib.unified_diff(accepted.splitlines(), text.splitlines(), path, "today",
                                         lineterm="")
            self.fail("\n".join(["", *lines, "If the new history is right, --accept writes it."]))

    def test_histories_are_true(self):
        if kept := os.environ.get("CLUSPORT_KEEP"):
            for run in self.find_runs(kept):
                with self.subTest(os.path.basename(run)):
                    self.judge(run)
            return
        kept = self.enterContext(tempfile.TemporaryDirectory())
        archive = f"{SOURCE}/tests/cluster/judged_runs.tar.xz"
        shell(f"{sys.executable} -m tarfile --extract {archive} {kept}")
        runs = {f"{ACCEPTED}/{os.path.basename(run)}.txt": run for run in self.find_runs(kept)}
        for path, run in runs.items():
            with self.subTest(os.path.basename(run)):
                self.compare(path, transcript.of_record(self.judge(run)))
        self.assertFalse(set(glob.glob(f"{ACCEPTED}/*.txt")) - set(runs), "these have no tapes")


if __name__ == "__main__":
    if "--accept" in sys.argv:
        sys.argv.remove("--accept")
        Tapes.must_accept = True
    main()
