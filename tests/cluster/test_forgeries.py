#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The judge notices nine in ten of each kind of false history: test_forgeries.py BUILD. It needs no nodes.

It falsifies the records in judged_runs.tar.xz, or those in CLUSPORT_KEEP, as far as their histories are true."""

import glob
import json
import os
import random
import sys
import tarfile
import unittest

from files import read
from harness import SOURCE, main
from judge import forgeries
from judge.case import Case
from judge.verdict import reasons_against_verdict

SAMPLE = int(os.environ.get("CLUSPORT_ROUNDS", 300))  # of each kind


def records():
    if "CLUSPORT_KEEP" in os.environ:
        return [json.loads(read(path)) for path in sorted(glob.glob(f"{os.environ['CLUSPORT_KEEP']}/*/record.json"))]
    with tarfile.open(f"{SOURCE}/tests/cluster/judged_runs.tar.xz", "r|xz") as archive:
        return [json.load(archive.extractfile(each)) for each in archive if each.name.endswith("/record.json")]


class Forgeries(unittest.TestCase):
    def test_each_kind_is_noticed(self):
        cases = [Case(record) for record in records() if not reasons_against_verdict(record)]
        cases = [case for case in cases if not forgeries.is_refused(case, case.history)]
        for kind in forgeries.KINDS:
            with self.subTest(kind.__name__):
                forged = [(case, history) for case in cases for history in kind(case)]
                forged = random.Random(0).sample(forged, min(len(forged), SAMPLE))
                missed = [case.record["plan"] for case, history in forged if not forgeries.is_refused(case, history)]
                print(f"{kind.__name__}: {len(forged) - len(missed)} of {len(forged)}", file=sys.stderr)
                self.assertGreaterEqual(len(forged), 10, "too few of the records are true and have such a thing")
                self.assertLessEqual(len(missed), len(forged) / 10, "\n".join(["unnoticed in:", *sorted(set(missed))]))


if __name__ == "__main__":
    main()
