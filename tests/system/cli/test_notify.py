#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""clusport-notify: which events get a message, and that it arrives at a webhook and by mail."""

import email
import email.policy
import glob
import os
import re
import runpy
import subprocess
import tempfile
import unittest

from commands import run
from files import read, write, write_script
from harness import LIMIT, main, until
from scripted_adapter import PacemakerTest, group, guid, resource
from webhook import NOTIFY, SECRET, Webhook, notify_environment

HOSTILE = "<!channel> @all ``` *b* [a](http://a.example) =?utf-8?q?=0ABcc:_x?= é\r\nBcc: x@example.org\n.\n"


class Rules(unittest.TestCase):
    """An event is "+" for a beginning or "-" for an end, a group, and a time in seconds."""

    program = runpy.run_path(NOTIFY)

    def messages(self, text, cause_id=None, causes=()):
        """Returns the events that get a message at once, and those that get one after the quiet time."""
        events, ids = [], {}
        for revision, word in enumerate(text.split(), 1):
            if word[0] == "+":
                ids[word[1]] = revision
            facts = {"id": ids[word[1]], "cause_id": cause_id or ids[word[1]], "planned": word[1] == "p",
                     "cause": "node-lost" if word in causes else "resource-failed"}
            events.append({"revision": revision, "kind": "incident.began" if word[0] == "+" else "incident.ended", "id": word[1],
                           "at": 1e9 + int(word[2:]), "new": facts})
        verdicts = [(word, self.program["judge"](revision, events, 600)) for revision, word in enumerate(text.split(), 1)]
        return (" ".join(word for word, v in verdicts if v and v.number),
                " ".join(word for word, v in verdicts if v and not v.number and v.is_last))

    def test_flapping(self):
        hours = " ".join(f"+a{t} -a{t + 5}" for t in range(0, 7201, 120))
        five = "+a0 -a5 +a120 -a125 +a240"
        for more, at_once, late in (("", "", "-a7205"), (" +a7300", "", "+a7300"), (" +a7300 -a9000", " -a9000", "+a7300"),
                                    (" +a7805 -a7810", " +a7805 -a7810", "-a7205"), (" +b7210 -b7215", " +b7210 -b7215", "-a7205")):
            self.assertEqual(self.messages(hours + more), (five + at_once, late), more)
        self.assertEqual(self.messages(hours + " +a7300 -a7340", causes=["+a7300"]), (five + " +a7300 -a7340", "-a7205"))

    def test_one_cause(self):
        for events, expected in (("+a0 +b0 +c9 -b20 -a30 -c40", ("+a0 -c40", "")), ("+a0 -a0 +b1 -b1", ("+a0 -b1", "")),
                                 ("+a0 +b0 -b20", ("+a0", "-b20")), ("+a0 +b0 -b20 -a9000", ("+a0 -a9000", "-b20")),
                                 ("+p0 -p5", ("", ""))):
            self.assertEqual(self.messages(events, cause_id=1), expected, events)

    def test_a_long_list_begins_with_the_groups_that_are_down(self):
        facts = {"began": "2026-12-24T18:00:00.000Z", "count": 1, "summary": "node2 was lost", "downtime_ms": 180000, "outcome": "moved"}
        state = [{"kind": "incident.began" if i == 49 else "incident.ended", "name": f"g{i}", "new": {**facts, "id": i}} for i in range(50)]
        lines = self.program["describe_episode"]("prod", state, "still open")
        self.assertEqual(lines[:3] + lines[21:], [
            "Cluster prod: incident of g49 still open: node2 was lost", "g49 (incident 49): began 2026-12-24 18:00:00 UTC",
            "g0 (incident 0): began 2026-12-24 18:00:00 UTC, down for 3 min 0 s, moved", "and 30 more groups", "Details: clusport why 49"])

    def texts(self, *changes):
        """A change has a time, a group, the id of an incident and more facts; an end has an outcome. Returns all messages."""
        events = [{"revision": revision, "at": 1e9 + at, "kind": "incident.ended" if "outcome" in facts else "incident.began", "id": name,
                   "name": name, "cluster": "prod",
                   "new": {"id": number, "cause_id": number, "planned": False, "cause": "node-lost", "summary": f"cause {number}", "count": 1,
                           "began": "2026-12-24T18:00:00.000Z", "downtime_ms": 2000, **facts}}
                  for revision, (at, name, number, facts) in enumerate(changes, 1)]
        texts = []
        for event in events:
            verdict = self.program["judge"](event["revision"], events, 600)
            if verdict and (verdict.number or verdict.is_last):
                texts.append("\n".join(self.program["message_at_once" if verdict.number else "message_after_quiet"](event, verdict, 600)))
        return [text for text in texts if text]

    def test_a_superseded_incident_is_no_recovery(self):
        for first, second in ({}, {}), ({}, {"cause_id": 1}), ({}, {"planned": True}), ({"planned": True}, {}):
            texts = self.texts((0, "db", 1, first), (50, "db", 1, {**first, "outcome": "superseded"}), (50, "db", 2, {**second, "supersedes": 1}),
                               (90, "db", 2, {**second, "supersedes": 1, "outcome": "promoted"}))
            self.assertEqual([re.search("incident of db (began|ended)", text)[1] for text in texts],
                             ["began", "ended"] if first else ["began", "began", "ended"], (first, second))
            self.assertRegex(texts[-2], "began: cause 2\n.*supersedes incident 1")
            self.assertIn("promoted", texts[-1])

    def test_groups_of_one_cause_of_which_one_gets_worse(self):
        began = (0, "web", 1, {}), (0, "db", 2, {"cause_id": 1})
        for moved_at, superseded_at in (10, 20), (20, 10):
            ends = (moved_at, "web", 1, {"outcome": "moved"}), (superseded_at, "db", 2, {"outcome": "superseded"})
            _, last = self.texts(*began, *sorted(ends))
            self.assertRegex(last, r"^Cluster prod: incident of web ended .*\ndb .*NOT recovered")
        self.assertEqual(len(self.texts(*began, (10, "web", 1, {"outcome": "superseded"}), (20, "db", 2, {"outcome": "superseded"}))), 1)

    def test_an_uncertain_downtime(self):
        def end(**bounds):
            return self.texts((0, "db", 1, {}), (30, "db", 1, {"outcome": "restarted", **bounds}))[1]
        self.assertRegex(end(downtime_ms=1200, max_downtime_ms=26000), r"after 1.2 s to 26 s of downtime.*\n.*1.2 s to 26 s \(the exact time is unknown\)")
        for bounds in {"max_downtime_ms": 50000}, {}:
            self.assertIn("down for 40 s, restarted", end(downtime_ms=40000, **bounds))
        self.assertEqual([self.program["duration"](ms) for ms in (0, 99, 100, 2149, 9950, 119499, 119500, 3599999, 180000000)],
                         ["0 s", "99 ms", "0.1 s", "2.1 s", "10 s", "119 s", "2 min 0 s", "1 h 0 min", "2 d 2 h"])

    def test_the_configuration_as_people_write_it(self):
        def recipients(text, encoding="utf-8"):
            with tempfile.NamedTemporaryFile(buffering=0) as file:
                file.write(text.encode(encoding))
                return self.program["split_recipients"](self.program["read_settings"](file.name, "mail").receiver)
        for text in ("MAIL=root,o'b+c@example.org\r\n", ' export MAIL = "root; o\'b+c@example.org" # the team\n#MAIL=x',
                     "MAIL=x\nMAIL=root o'b+c@example.org,\t# the team"):
            for encoding in "utf-8", "utf-8-sig", "utf-16":
                self.assertEqual(recipients(text, encoding), ["root", "o'b+c@example.org"], (text, encoding))
        for value in "", " # nobody", "On Call <a@example.org>", "“a@example.org”", "mailto:a@example.org", "a@":
            with self.assertRaisesRegex(self.program["Failure"], "needs a line such as MAIL=", msg=value):
                recipients("MAIL=" + value)


class Delivery(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.folder, self.webhook = self.service.folder, Webhook(self)
        self.config = write(f"{self.folder}/notify", f"# remark\nWEBHOOK='{self.webhook.url}'\nMAIL=a@example.org, b@example.org\n")
        write_script(f"{self.folder}/sendmail", f"""cd {self.folder}; [ -e tried ] || {{ touch tried; exit 75; }}
                     echo "$*" > arguments; cat > new; mv new mail$(ls | grep -c ^mail)""")
        self.environment = notify_environment(os.environ, self.folder)

    def start_groups(self, *names):
        self.start(groups=[group(name, owner="2") for name in names], resources=[resource(f"{name}R", name, node="2") for name in names])

    def report_groups(self, names, state, node):
        self.report(groups=[group(name, state, node) for name in names],
                    resources=[resource(f"{name}R", name, state, node) for name in names])

    def change(self, names, state, node, **cause):
        """Returns when each group has its event."""
        count = len(self.history("--filter", "incident.*")) + len(names)
        self.causes = dict.fromkeys(map(guid, names), {"cause": "node-lost", "planned": False, "summary": "node2 was lost", **cause})
        self.report_groups(names, state, node)
        until(lambda: len(self.history("--filter", "incident.*")) == count)

    def notify(self, channel):
        process = self.spawn_program(NOTIFY, channel, "--config", self.config, env=self.environment)
        self.addCleanup(process.wait, LIMIT)
        self.addCleanup(process.terminate)
        until(lambda: sum("incident." in (port["kinds"] or "") for port in self.json("ports")["ports"]) == 2)
        return process

    def test_a_lost_node_makes_two_messages_although_the_receiver_is_down(self):
        names = [f"g{i}" for i in range(3)]
        self.start_groups("plan", "last", *names)
        first, second = self.notify("webhook"), self.notify("webhook")
        self.change(["plan"], "Offline", "2", cause="standby", planned=True)
        self.change(["plan"], "Online", "3")
        self.change(names, "Offline", "2", key="loss")
        self.change(names, "Online", "3")
        self.assertIn("chmod 600", first.stderr.readline())
        until(lambda: "cannot reach the webhook: Connection refused" in first.stderr.readline())
        self.assertNotIn(SECRET, subprocess.run(["ps", "axeww"], capture_output=True, text=True, errors="replace", check=True).stdout)
        first.terminate()
        self.assertEqual((SECRET in first.communicate(timeout=LIMIT)[1], first.returncode), (False, 0))
        self.webhook.start()
        self.change(["last"], "Offline", "2", summary=HOSTILE)
        began, ended, last = self.webhook.await_messages(3)
        self.assertRegex(began, r"^```\nCluster prod: incidents of 3 groups began: node2 was lost\n(g\d .* UTC on node2\n){3}Details")
        self.assertRegex(ended, r"3 groups ended after up to [\d.]+ m?s of downtime: node2 was lost\ng\d+ .* down for [\d.]+ m?s, moved, now on node3\n")
        self.assertIn("incident of last began: &lt;!channel&gt; @\u200ball ''' *b*", last)
        self.assertEqual((last.count("`"), last.count("\n")), (6, 4))
        self.assertIsNone(second.poll())

    def test_a_group_that_stays_down_gets_the_last_word(self):
        write(self.config, f"WEBHOOK={self.webhook.url}\nQUIET=1\n")
        self.start_groups("web", "db")
        self.webhook.start()
        self.notify("webhook")
        self.change(["web", "db"], "Offline", "2", key="loss")
        self.change(["web"], "Online", "3")
        until(lambda: any("incident of db still open: node2 was lost" in text for text in self.webhook.messages))

    def test_mail(self):
        self.start_groups("web")
        self.notify("mail")
        self.change(["web"], "Offline", "2", summary=HOSTILE)
        self.change(["web"], "Online", "3")
        until(lambda: len(glob.glob(f"{self.folder}/mail?")) == 2)
        self.assertEqual(read(f"{self.folder}/arguments"), "-oi -- a@example.org b@example.org\n")
        for number, verb in enumerate(("began", r"ended after [\d.]+ m?s of downtime")):
            with open(f"{self.folder}/mail{number}", "rb") as file:
                mail = email.message_from_binary_file(file, policy=email.policy.default)
            self.assertEqual((mail["To"], mail["Bcc"], mail.defects), ("a@example.org, b@example.org", None, []))
            self.assertRegex(mail["Subject"], f"^Cluster prod: incident of web {verb}: <!channel> .* é +Bcc: x")
            self.assertIn("Details: clusport why 1\n", mail.get_content())

    def test_failures(self):
        self.start_groups("web")
        self.webhook.start()

        def attempt(*options, channel="webhook"):
            result = subprocess.run([NOTIFY, channel, "--config", self.config, *options], input='{"kind": "port.lost"}',
                                    capture_output=True, text=True, timeout=LIMIT, env=self.environment)
            self.assertNotIn(SECRET, result.stdout + result.stderr)
            return result.returncode
        for self.webhook.status, code in (200, 0), (302, 75), (400, 1), (404, 75), (429, 75), (503, 75):
            self.assertEqual((attempt("--event", "now"), attempt("--test")), (code, min(code, 1)), self.webhook.status)
        for status, code in (65, 1), (67, 1), (69, 75):
            write_script(f"{self.folder}/sendmail", f"exit {status}")
            self.assertEqual(attempt("--event", "now", channel="mail"), code, status)
        for line in "", f"WEBHOOK=ftp://{SECRET}", f"WEBHOOK={self.webhook.url} x", f"WEBHOOK={self.webhook.url}\nQUIET=0":
            write(self.config, line)
            self.assertEqual((attempt("--event", "now"), attempt()), (75, 1), line)

    def test_alert_agents_learn_of_fencing(self):
        self.start_groups("web")
        for error in "No route to host", "":
            self.send(report="fenced", id="f" + error, node="node2", action="reboot", succeeded=not error, error=error, reason="it is gone",
                      executor="" if error else "node1", origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        hook = "echo $CRM_alert_kind $CRM_alert_node $CRM_alert_task $CRM_alert_rc ${CRM_alert_desc% (ref=*)}"
        self.assertEqual(run("watch", "--since", "0", "--filter", "node.fenced,node.fencing-failed", "--count", "2", "--exec", hook).stdout,
                         "fencing node2 st_notify_fence -201 Operation reboot of node2 by the cluster for pacemaker-controld@node3: No route to host\n"
                         "fencing node2 st_notify_fence 0 Operation reboot of node2 by node1 for pacemaker-controld@node3: OK\n")


if __name__ == "__main__":
    main()
