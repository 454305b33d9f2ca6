#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What the checker concludes about a commit that never returned, because its service was killed, and about one that was cut."""

import sys
import unittest

sys.dont_write_bytecode = True
from checker.log import DONE, HEAD, HEAD_SIZE, Commit, Log, decode  # noqa: E402


def record(revision):
    return decode(HEAD.pack(HEAD_SIZE, 1, 1, 1, revision, revision, *[0] * 18).ljust(HEAD_SIZE, b"\0"))


def commit(*revisions, applied=0, cut=False, result=DONE, replaced=False):
    c = Commit()
    c.records, c.applied, c.cut, c.result, c.tail = [record(r) for r in revisions], applied, cut, result, bool(revisions)
    c.drop, c.incarnation, c.history, c.replaced, c.copied, c.where = 0, 0, 1, replaced, None, "here"
    return c


def complaints(*commits):
    log = Log("state", "socket")
    for time, c in enumerate(commits):
        c.begin = c.end = time
        log.commits.append(c)
    log.build()
    return [what for _, _, what in log.complaints]


class Interrupted(unittest.TestCase):
    GAP = ["revisions 3 to 3 are given to no change"]

    def test_a_commit_that_applies_older_entries_does_not_decide(self):
        for following in 3, 4:
            self.assertEqual(complaints(commit(1, 2), commit(3, result=None), commit(applied=2), commit(following)), [])
        self.assertEqual(complaints(commit(1, 2), commit(applied=2), commit(4)), self.GAP)

    def test_what_it_applied_is_not_cut(self):
        for records in (), (4,):
            for rewritten in (3, 4), (4,):
                self.assertEqual(complaints(commit(1, 2, 3), commit(applied=2), commit(*records, applied=3, result=None),
                                            commit(*rewritten, cut=True)), [])
        self.assertEqual(complaints(commit(1, 2, 3), commit(applied=2), commit(4, cut=True)), self.GAP)

    def test_what_it_applied_is_not_cut_by_a_commit_without_entries(self):
        for applied, expected in (3, []), (2, self.GAP):
            self.assertEqual(complaints(commit(1, 2, 3), commit(applied=2), commit(applied=applied, result=None), commit(cut=True),
                                        commit(4)), expected)


class Replaced(unittest.TestCase):
    def test_first_entries_of_new_journal_can_be_cut(self):
        for applied in 2, 3:
            def after_old_journal(*commits):
                return complaints(commit(1, 2, 3), commit(applied=applied), *commits)
            self.assertEqual(after_old_journal(commit(1, replaced=True), commit(1, 2, cut=True)), [])
            self.assertEqual(after_old_journal(commit(1, 2, replaced=True), commit(applied=1), commit(2, cut=True)), [])
            self.assertIn("revision 1 was committed", *after_old_journal(commit(1, replaced=True), commit(applied=1), commit(1, cut=True)))


if __name__ == "__main__":
    unittest.main()
