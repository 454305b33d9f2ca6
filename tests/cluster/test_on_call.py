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
from files import write
from harness import CLUSPORT, until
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
        webhook.await_messages(2)

        # Messages keep their order, so a repetition would come before the message about this failure.
        self.make_whole()
        self.notify("node3")
        self.inside("node1", "crm_resource", "--fail", "--resource", "marker", "--node", "node1")
        until(lambda: any("marker" in text for text in webhook.messages), lambda: webhook.messages)
        # On a slow machine, a node can also say that it has lost sight of the cluster.
        began, ended, marker = [text for text in webhook.messages if re.search("incidents? of", text)][:3]
        until(lambda: any(re.search(r"node3 \(node\): .* recovered", text) for text in webhook.messages), lambda: webhook.messages)
        self.assertRegex(began, "incidents of 2 groups began: node3 was lost")
        self.assertRegex(ended, r"incidents of 2 groups ended after up to [\d.]+ (s|min) of downtime: node3 was lost")
        self.assertRegex(marker, "incident of marker began")
        self.assertEqual({each["group"] for each in self.served_incidents("node2") if each["cause"] == "node-lost"}, {"web", "db"})


class Minute(Short):
    outage_s = 60


if __name__ == "__main__":
    main()
