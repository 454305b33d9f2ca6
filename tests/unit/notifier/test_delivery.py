#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""When clusport-notify tries to deliver a message, and the forms of what it reads and writes."""

import ast
import glob
import sys
import tempfile
import unittest

from files import read
from harness import SOURCE, main

sys.dont_write_bytecode = True
sys.path.insert(0, f"{SOURCE}/src/notifier")
from clusport_notify import channels, settings, stored, text
from clusport_notify.attempt import Result
from clusport_notify.outbox import Letter, Message, Outbox


class Delivery(unittest.TestCase):
    def setUp(self):
        self.outbox, self.clock, self.attempts = Outbox(), 0, []

    def add(self, name):
        self.outbox.letters.append(Letter(name, Message([name], "critical"), self.clock, True))

    def wait(self, seconds, answer=lambda *_: Result()):
        """Returns the recipients and messages that were accepted."""
        accepted = []
        for self.clock in range(self.clock + 1, self.clock + 1 + seconds):
            for recipient in "ab":
                while letter := self.outbox.next_for(recipient, self.clock):
                    result = answer(recipient, letter.id)
                    self.attempts.append(recipient + letter.id)
                    accepted += [recipient + letter.id] * (not result.error)
                    self.outbox.note_result(letter.id, recipient, result, self.clock)
            self.outbox.prune(["a", "b"], self.clock)
        return " ".join(accepted)

    def test_no_refusal_holds_up_others(self):
        for name in "123":
            self.add(name)

        def refuse(recipient, name):
            return Result("no", True) if recipient == "b" or name == "1" else Result()
        self.assertEqual((self.wait(1, refuse), self.wait(3, refuse)), ("", "a2 a3"))
        self.assertIn("delayed", self.outbox.lines_of(self.outbox.letters[0], "a", self.clock)[-1])
        self.assertEqual(sorted(self.wait(60).split()), ["a1", "b1", "b2", "b3"])
        self.assertEqual(self.outbox.letters, [])

    def test_the_order_outlasts_an_outage(self):
        self.add("1")
        self.add("2")
        self.wait(100, lambda *_: Result("down"))
        self.assertEqual((self.outbox.can_deliver(["a", "b"], self.clock), self.outbox.should_hand_over(100, self.clock, self.clock)), (False, True))
        self.assertEqual(self.wait(8), "a1 a2 b1 b2")

    def test_letters_that_other_clocks_have_dated(self):
        self.outbox.replace_shared([Letter(name, Message([name], "critical"), at, True) for name, at in (("1", 0), ("2", -1e6))])
        self.outbox.prune(["a", "b"], self.clock)
        self.assertEqual(self.wait(1), "a1 a2 b1 b2")

    def test_retry_after(self):
        self.add("1")
        self.wait(1, lambda *_: Result("busy", False, 120))
        self.add("2")
        self.assertEqual((self.wait(119), self.outbox.should_hand_over(120, self.clock, self.clock)), ("", False))
        self.assertEqual(self.wait(1), "a1 a2 b1 b2")
        self.assertEqual([channels.parse_retry_after(each, 60) for each in ("7", "Thu, 01 Jan 1970 00:03:00 GMT", "", "-1", "soon")], [7, 120, 0, 0, 0])

    def test_a_closed_mailbox_does_not_fill_the_outbox(self):
        self.add("first")
        for number in range(150):
            self.add(str(number))
            self.wait(1, lambda recipient, name: Result("no", True) if recipient == "b" or name == "first" else Result())
        self.assertEqual((len(self.outbox.letters), self.outbox.letters[0].id), (100, "first"))


class Forms(unittest.TestCase):
    def test_durations(self):
        self.assertEqual([text.duration(ms) for ms in (0, 99, 100, 2149, 9950, 119499, 119500, 3599999, 180000000)],
                         ["0 s", "99 ms", "0.1 s", "2.1 s", "10 s", "119 s", "2 min 0 s", "1 h 0 min", "2 d 2 h"])

    def test_the_configuration_as_people_write_it(self):
        def parse(content, encoding="utf-8"):
            with tempfile.NamedTemporaryFile(buffering=0) as file:
                file.write(content.encode(encoding))
                return settings.read_settings(file.name, "mail")
        for content in ("MAIL=root,o'b+c@example.org\r\n", ' export MAIL = "root; o\'b+c@example.org" # the team\n#MAIL=x',
                        "MAIL=x\nMAIL=root o'b+c@example.org,\t# the team"):
            for encoding in "utf-8", "utf-8-sig", "utf-16":
                self.assertEqual(parse(content, encoding).recipients, ["root", "o'b+c@example.org"], (content, encoding))
        for value in "", " # nobody", "On Call <a@example.org>", "“a@example.org”", "mailto:a@example.org", "a@":
            with self.assertRaisesRegex(settings.BadSettings, "needs a line such as MAIL=", msg=value):
                parse("MAIL=" + value)
        self.assertEqual(len(parse("MAIL=root\nHEARTBEAT=yes\nRISKS=some").warnings), 2)

    def test_damaged_data_is_a_first_start(self):
        for data in b"", b"x", stored.encode(stored.Stored())[:-3]:
            self.assertIsNone(stored.decode(data))

    def test_the_syntax_is_that_of_python_3_6(self):
        for path in glob.glob(f"{SOURCE}/src/notifier/*/*.py"):
            ast.parse(read(path), path, feature_version=(3, 6))


if __name__ == "__main__":
    main()
