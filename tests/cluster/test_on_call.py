#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The person on call learns of a lost node, although the webhook's receiver is down: test_on_call.py BUILD [TEST...]. The
class Short is for CI.

The nodes have no network but their own. So each node's clusport-notify runs outside, with that node's socket."""

import json
import os
import re
import signal
import subprocess
import time

from commands import open_url
from files import read, write, write_script
from harness import CLUSPORT, LIMIT, until
from nodes import FOLDER, Nodes, lab, main, primitive
from webhook import NOTIFY, Webhook, notify_environment


class Short(Nodes):
    has_newest_schema = True
    outage_s = 0  # the receiver stays down this long after the loss of power, and at least until the groups are back

    def notify(self, node):
        return self.spawn([node], NOTIFY, "webhook", "--config", f"{FOLDER}/notify", start_new_session=True,
                          env=notify_environment(self.environment(node)))

    def place(self, name, node):
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f"<configuration><resources>{primitive(name, 'ocf:pacemaker:Dummy', meta={'resource-stickiness': 1000})}</resources>"
                    f'<constraints><rsc_location id="{name}-home" rsc="{name}" node="{node}" score="100"/></constraints></configuration>')
        self.wait(self.nodes, "state=online", "group", name)

    def served_incidents(self, node):
        server = self.spawn([node], CLUSPORT, "serve", "--listen", "127.0.0.1:0", stderr=subprocess.STDOUT)
        address = re.search(r"http://[\d.:]+", server.stdout.readline())[0]
        with open_url(f"{address}/api/v1/incidents") as answer:
            return json.load(answer)["incidents"]

    def test_the_sending_node_loses_its_power(self):
        webhook = Webhook(self)
        os.chmod(write(f"{FOLDER}/notify", f"WEBHOOK={webhook.url}\n"), 0o600)
        for name, node in ("web", "node3"), ("db", "node3"), ("marker", "node1"):
            self.place(name, node)
        sender = self.notify("node3")
        until(lambda: "incident.began" in self.clusport("node3", "ports"))
        for node in "node1", "node2":
            self.notify(node)

        back_at = time.monotonic() + self.outage_s
        lab("kill", "node3", check=True)
        os.killpg(sender.pid, signal.SIGKILL)
        until(lambda: len(self.events("node1", "group", "incident.ended")) == 2)
        time.sleep(max(back_at - time.monotonic(), 0))
        webhook.start()
        until(lambda: any("db, web run" in text for text in webhook.messages), lambda: webhook.messages)

        # Messages keep their order, so a repetition would come before the message about this failure.
        self.make_whole()
        self.notify("node3")
        self.inside("node1", "crm_resource", "--fail", "--resource", "marker", "--node", "node1")
        until(lambda: any("marker" in text for text in webhook.messages), lambda: webhook.messages)
        until(lambda: any("node3 is back" in text for text in webhook.messages), lambda: webhook.messages)
        # A quick failover is over before it is told.
        subjects = re.findall(r"Cluster \S+: ((?:db|web).*\n)", "".join(webhook.messages))
        self.assertRegex("".join(subjects), r"^(.* DOWN: node3 was lost.*\n)?db, web run .*again after up to .*: node3 was lost.*\n$")
        self.assertEqual({each["group"] for each in self.served_incidents("node2") if each["cause"] == "node-lost"}, {"web", "db"})


class Minute(Short):
    outage_s = 60


class TwoNodes(Nodes):
    nodes = ["node1", "node2"]

    def notify(self, node):
        """Runs the notifier inside the node, where it sees the boot and Pacemaker. Returns the file with its mails."""
        mails = write(f"{FOLDER}/mails")
        write_script(f"{FOLDER}/sendmail", f"cat >>{mails}")
        self.inside(node, "sh", "-c", f"PATH={FOLDER}:$PATH setsid {NOTIFY} mail --config {write(f'{FOLDER}/notify', 'MAIL=root')} "
                    ">/var/log/notify 2>&1 &")
        return mails

    def test_both_crash_and_one_boots(self):
        lab("kill", *self.nodes, check=True)
        lab("on", "node1", check=True)
        mails = self.notify("node1")
        until(lambda: "node1 has booted after a crash" in read(mails), lambda: read(mails), limit=45 + LIMIT)

    def test_systemd_stops_pacemaker_after_a_kill(self):
        """Two signals stand in for the kernel and systemd. Each node has its turn, so that one of them leads."""
        self.create(primitive("app", "ocf:clusport:generic-application", command_line="sleep 100000"), "primitive")
        for _ in self.nodes:
            node = self.ends_up("app")
            other, = self.others(node)
            mails = self.notify(other)
            pid = until(lambda: re.match(r"process (\d+)", self.show("app")["watched"] or ""))[1]
            until(lambda: "incident.began" in self.clusport(other, "ports"))
            self.inside(node, "sh", "-c", f"kill -KILL {pid}; kill $(pgrep -x pacemakerd)")
            self.leaves("app", node, [other])
            summary = f"app: process {pid} is gone.*Pacemaker on {node} was stopped, probably by systemd"
            until(lambda: re.search("app (is DOWN|runs on .*): " + summary, read(mails)), lambda: read(mails))
            until(lambda: any(re.match(summary, each["summary"]) and not each["planned"]
                              for each in json.loads(self.clusport(other, "history", "--format", "json"))["outages"]))
            until(lambda: not self.inside(node, "pgrep", "-x", "pacemakerd", check=False))
            self.make_whole()


if __name__ == "__main__":
    main()
