#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Today's engine tells the truth about runs on real nodes: test_tapes.py BUILD. It needs no nodes; judge/tapes.py says how it works.

It plays the runs in judged_runs.tar.xz, or those in CLUSPORT_KEEP, which may also be the folder of one run. The archive has record.json
and */engine-inputs of each."""

import glob
import os
import sys
import tempfile
import unittest

from files import shell
from harness import BUILD, SOURCE, main
from judge import report, tapes, verdict


class Tapes(unittest.TestCase):
    def test_histories_are_true(self):
        kept = os.environ.get("CLUSPORT_KEEP")
        if not kept:
            kept = self.enterContext(tempfile.TemporaryDirectory())
            shell(f"{sys.executable} -m tarfile --extract {SOURCE}/tests/cluster/judged_runs.tar.xz {kept}")
        runs = sorted({os.path.dirname(os.path.dirname(path)) for path in glob.glob(f"{kept}/**/{tapes.NAME}", recursive=True)})
        self.assertTrue(runs, f"{kept} has no tapes")
        for run in runs:
            with self.subTest(os.path.basename(run)):
                record, unanswered = tapes.play(BUILD, run)
                for _, reason in verdict.reasons_against_verdict(record):
                    self.skipTest(reason)
                if any(verdict.complaints(verdict.Case(record), verdict.OF_HISTORY)):
                    self.fail("\n".join([report.describe(record), *(f"The tapes have no answer to {each}" for each in unanswered)]))


if __name__ == "__main__":
    main()
