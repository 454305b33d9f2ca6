#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""One cause pages once, and Alertmanager and a silence outlast the loss of nodes:
test_paging.py BUILD. Each node's clusport-notify runs outside, with its socket."""

import os
import signal
import subprocess
import time

from alertmanager import Alertmanager
from files import write, write_script
from harness import LIMIT, until
from nodes import FOLDER, LAB, Nodes, lab, main, primitive
from webhook import NOTIFY, Webhook, notify_environment

HOST = os.uname().nodename
# While /run/lab/slow exists, a start takes long enough for a page.
AGENT = """
if [ "$1" = start ]; then
    [ ! -e /run/broken ] || exit "$(cat /run/broken)"
    [ ! -e /run/lab/slow ] || sleep 10
fi
exec "${OCF_ROOT:-/usr/lib/ocf}/resource.d/pacemaker/Dummy" "$@"
"""


def pages(manager):
    return [each.replace(" critical", "") for each in manager.notifications()
            if " critical " in each]


def await_pages(manager, count):
    until(lambda: len(pages(manager)) >= count, manager.notifications, limit=2 * LIMIT)
    return pages(manager)


class Notifiers(Nodes):
    lab_options = ("--timing", "default")
    has_newest_schema, may_throttle = True, False

    def notify(self, node, channel, url, settings=""):
        config = write(f"{FOLDER}/{node}/notify", f"{channel.upper()}={url}\n{settings}")
        os.chmod(config, 0o600)
        write_script(f"{FOLDER}/{node}/crm_mon", f'PATH="{os.environ["PATH"]}" exec {" ".join(LAB)} {node} crm_mon "$@"')
        notifier = self.spawn([node], NOTIFY, channel, "--config", config, start_new_session=True,
                              env=notify_environment(self.environment(node), f"{FOLDER}/{node}"))
        until(lambda: "incident.began" in self.clusport(node, "ports"))
        return notifier

    def place(self, name, node, agent="ocf:pacemaker:Dummy"):
        resource = primitive(name, agent, ['interval="2s"'], state=f"/run/{name}")
        home = f'<rsc_location id="{name}-home" rsc="{name}" node="{node}" score="100"/>'
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration",
                    "--xml-text", f"<configuration><resources>{resource}</resources>"
                    f"<constraints>{home}</constraints></configuration>")
        self.wait(self.nodes, "state=online", "group", name)


class FailedFencing(Notifiers):
    def lose_node(self, problem, later_problem):
        manager = Alertmanager(self, FOLDER)
        for name, node in ("db", "node2"), ("web", "node2"), ("mail", "node1"):
            self.place(name, node)
        self.notify("node1", "alertmanager", manager.url)
        lab("fencing", "fail", check=True)
        lab("kill", "node2", check=True)
        await_pages(manager, 1)
        until(lambda: any(each["annotations"]["summary"].startswith("db") and
                          "web are DOWN" in each["annotations"]["summary"] and
                          "--confirm node2" in each["annotations"]["description"]
                          for each in manager.firing()), manager.firing)
        self.inside("node1", "rm", "/run/mail")
        until(lambda: f"firing {later_problem}" in pages(manager), manager.notifications)
        self.inside("node1", "stonith_admin", "--confirm", "node2")
        until(lambda: {each["labels"]["severity"] for each in manager.firing()} == {"warning"},
              manager.firing)
        self.assertEqual({each.split()[1] for each in pages(manager)}, {problem, later_problem})


class LostOfTwo(FailedFencing):
    nodes = ["node1", "node2"]

    def test_it_is_one_incident_and_a_crash_another(self):
        self.lose_node(f"node:node2@{HOST}", f"group:mail@{HOST}")


class LostOfThree(FailedFencing):
    def test_it_is_one_incident_and_a_crash_another(self):
        self.lose_node("node:node2", "group:mail")


class PlannedWork(Notifiers):
    nodes = ["node1", "node2"]

    def test_a_cleanup_pages_only_if_the_start_fails(self):
        manager = Alertmanager(self, FOLDER)
        os.makedirs(f"{FOLDER}/agents/test", exist_ok=True)
        write_script(f"{FOLDER}/agents/test/app", AGENT)
        self.place("app", "node1", "ocf:test:app")
        self.notify("node1", "alertmanager", manager.url)
        self.addCleanup(os.remove, write(f"{FOLDER}/slow"))
        outage = ["firing group:app", "resolved group:app"]
        self.inside("node1", "sh", "-c", "echo 1 >/run/broken; rm /run/app")
        self.assertEqual(await_pages(manager, 2), outage)
        self.inside("node1", "sh", "-c", "echo 5 >/run/broken; crm_resource --cleanup")
        self.assertEqual(await_pages(manager, 4), 2 * outage)
        self.inside("node1", "sh", "-c", "rm /run/broken; crm_resource --cleanup")
        self.leaves("app", "node2")
        self.assertRegex(self.clusport("node1", "why", "app"), "planned: .* was cleared")
        self.assertEqual(pages(manager), 2 * outage)

    def test_a_stopped_node_pages_only_if_it_cannot_rejoin(self):
        manager = Alertmanager(self, FOLDER)
        notifier = self.notify("node2", "alertmanager", manager.url, "QUIET=20\n")
        until(lambda: os.path.exists(f"{FOLDER}/node2/clusport.sock.node") or HOST == "node2")
        notifier.terminate()
        notifier.wait(LIMIT)
        for daemon in "pacemakerd", "corosync":
            self.stop_daemon("node2", daemon)
        self.spawn(["node2"], *notifier.args,  # it has not seen the stop, as after a reboot
                   env=notify_environment(self.environment("node2"), f"{FOLDER}/node2"))
        until(lambda: "firing warning sight" in manager.notifications(), manager.notifications)
        self.assertEqual(pages(manager), [])
        lab("kill", "node1", check=True)
        lab("on", "node2", check=True)
        self.assertEqual(await_pages(manager, 1), ["firing sight"])


class Paging(Notifiers):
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
