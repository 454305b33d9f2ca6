#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Each condition reaches the status, the metrics and a message. test_conditions.py BUILD"""

import os
import re
import resource

from commands import CliTest, open_url, outcome
from files import read, write, write_script
from harness import SOURCE, main, until
from scripted_adapter import PacemakerTest
from webhook import NOTIFY, Webhook, notify_environment

TABLE = read(f"{SOURCE}/src/cli/problems/conditions.def")
WEIGHTS = dict(re.findall(r'CONDITION\("(.*?)",\s+\S+\s+WEIGHT_(\w+)', TABLE))


def start_notifier(test):
    """Returns its webhook, as soon as it sends."""
    folder, webhook = test.service.folder, Webhook(test)
    webhook.start()
    write_script(f"{folder}/crm_mon", "exit 102")
    config = write(f"{folder}/notify", f"WEBHOOK={webhook.url}\nHEARTBEAT={webhook.url}\nQUIET=2\n")
    os.chmod(config, 0o600)
    test.spawn_program(NOTIFY, "webhook", "--config", config,
                       env=notify_environment(os.environ, folder), stderr=None)
    until(lambda: webhook.visits)
    return webhook


def await_message(webhook, text):
    until(lambda: any(text in message for message in webhook.messages),
          lambda: f"'{text}' in {webhook.messages}")


class Table(PacemakerTest):
    def report_conditions(self, kinds):
        self.forecast(warnings=[{"kind": kind, "subject": "s", "node": "node2", "group": "web",
                                 "text": f"trouble with {kind} here"} for kind in kinds])

    def test_each_kind(self):
        self.assertEqual(len(WEIGHTS), TABLE.count("CONDITION("))
        weights = {**WEIGHTS, "later-kind": "WEAKNESS"}
        manual = read(f"{SOURCE}/docs/man/clusport-status.1.md")
        for kind in WEIGHTS:
            self.assertTrue(f"`{kind}`" in manual, f"the manual lacks {kind}")

        self.start()
        url = self.spawn("serve", "--listen", "127.0.0.1:0").stdout.readline().strip()
        for kind in weights:
            self.report_conditions([kind])
            self.assertIn(f"trouble with {kind} here", self.done("status"))
        self.report_conditions([])

        webhook = start_notifier(self)
        self.report_conditions(weights)
        with open_url(url + "metrics") as response:
            metrics = response.read().decode()
        for kind, weight in weights.items():
            self.assertRegex(metrics, f'clusport_condition{{.*,kind="{kind}",node="node2"')
            if weight != "NOTE":
                await_message(webhook, f"trouble with {kind} here")
        for kind, weight in weights.items():
            if weight == "NOTE":
                self.assertNotIn(f"trouble with {kind} here", "".join(webhook.messages))


class OneMachine(CliTest):
    def limit_files(self, size):
        limits = size, resource.RLIM_INFINITY
        resource.prlimit(self.service.process.pid, resource.RLIMIT_FSIZE, limits)

    def test_a_failed_write_ends_the_supervision(self):
        self.service = self.new_service()
        self.service.start()
        self.do("group create web")
        webhook = start_notifier(self)
        self.limit_files(4096)
        self.refused(1, "group", "create", "db")
        await_message(webhook, "no application is monitored or restarted")
        status = self.json("status", "web")
        self.assertEqual((status["supervised"], status["stale"]), (False, True))
        self.assertEqual([(each["kind"], each["severity"]) for each in status["problems"]],
                         [("journal-write", "critical")])
        self.assertEqual(outcome("check")[0], 1)
        for command in ["why", "web"], ["group", "show", "web"]:
            self.assertIn("states are the last known ones", outcome(*command)[2])
        self.limit_files(resource.RLIM_INFINITY)
        until(lambda: not self.json("status", "web")["problems"])


if __name__ == "__main__":
    main()
