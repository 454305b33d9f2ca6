#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Alertmanager and a silence outlast the loss of nodes: test_paging.py BUILD. Each node's clusport-notify runs outside, with its socket."""

import os
import signal
import subprocess
import time

from alertmanager import Alertmanager
from files import write, write_script
from harness import LIMIT, until
from nodes import FOLDER, LAB, Nodes, lab, main, primitive
from webhook import NOTIFY, Webhook, notify_environment


class Paging(Nodes):
    has_newest_schema, may_throttle = True, False

    def notify(self, node, channel, url):
        os.chmod(config := write(f"{FOLDER}/{node}/notify", f"{channel.upper()}={url}\n"), 0o600)
        write_script(f"{FOLDER}/{node}/crm_mon", f'PATH="{os.environ["PATH"]}" exec {" ".join(LAB)} {node} crm_mon "$@"')
        notifier = self.spawn([node], NOTIFY, channel, "--config", config, start_new_session=True,
                              env=notify_environment(self.environment(node), f"{FOLDER}/{node}"))
        until(lambda: "incident.began" in self.clusport(node, "ports"))
        return notifier

    def silence(self, node, *arguments):
        subprocess.run([NOTIFY, "silence", *arguments], check=True, timeout=LIMIT, env=notify_environment(self.environment(node)))

    def test_another_node_resolves_the_alert_of_a_dead_sender(self):
        manager = Alertmanager(self, FOLDER)
        sender, *_ = [self.notify(node, "alertmanager", manager.url) for node in reversed(self.nodes)]
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f"<configuration><resources>{primitive('db', 'ocf:pacemaker:Dummy', meta={'migration-threshold': 1})}</resources><constraints>" +
                    "".join(f'<rsc_location id="not-{node}" rsc="db" node="{node}" score="-INFINITY"/>' for node in self.nodes[1:]) +
                    "</constraints></configuration>")
        self.wait(self.nodes, "state=online", "group", "db")
        self.inside("node1", "crm_resource", "--fail", "--resource", "db", "--node", "node1")
        manager.await_notifications(1)
        os.killpg(sender.pid, signal.SIGKILL)
        lab("kill", "node3", check=True)
        manager.await_notifications(2)
        self.inside("node1", "crm_resource", "--cleanup")
        manager.await_notifications(3)
        self.make_whole()
        self.assertEqual(manager.await_notifications(4), ["firing critical group:db", "firing warning node:node3",
                                                          "resolved critical group:db", "resolved warning node:node3"])

    def test_a_silence_holds_without_a_majority(self):
        webhook = Webhook(self)
        webhook.start()
        self.notify("node1", "webhook", webhook.url)
        end = time.monotonic() + 49
        self.silence("node2", "50s", "--reason", "new switches")
        for node in "node2", "node3":
            lab("kill", node, check=True)
        until(lambda: self.status("node1")["stale"])
        self.assertEqual(self.status("node1")["silence"]["reason"], "new switches")
        until(lambda: webhook.messages, limit=50 + LIMIT)
        self.assertIn("cannot see the cluster", webhook.messages[0])
        self.assertGreater(webhook.times[0], end)


if __name__ == "__main__":
    main()
