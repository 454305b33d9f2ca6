#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The guides' commands that need Pacemaker have the printed output: test_guides.py BUILD."""

import shutil

import guides
from harness import NoVerdict, until
from nodes import Nodes, lab, main, primitive

DUMMY = "ocf:heartbeat:Dummy"
OWNERS = {"fencing": "node1", "db": "node2", "web": "node3"}


class Guides(Nodes):
    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        if not shutil.which("pcs"):
            raise NoVerdict("pcs is not installed: tools/setup cluster")
        super().setUpClass()

    def follow(self, page, title):
        with self.subTest(title):
            guides.follow(page, title, lambda script: lab("node1", "sh", "-c", f"cd /run; {script}", capture_output=True))

    def ban(self, *nodes):
        for node in nodes:
            self.inside("node1", "crm_resource", "--ban", "--resource", "db", "--node", node)
        self.settle()

    def await_status(self, text):
        until(lambda: text in self.clusport("node1", "status"), lambda: self.clusport("node1", "status"))

    def test_guides(self):
        resources = f'{primitive("db", DUMMY)}<group id="web">{primitive("app", DUMMY)}{primitive("proxy", DUMMY)}</group>'
        places = "".join(f'<rsc_location id="{name}-place" rsc="{name}" node="{node}" score="100"/>' for name, node in OWNERS.items())
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f"<configuration><resources>{resources}</resources><constraints>{places}</constraints></configuration>")
        self.settle()
        for group in OWNERS:
            self.wait(["node1"], "state=online", "group", group)
        for title in "Read the status", "Check that failover would work", "Preview a request":
            self.follow("PACEMAKER.md", title)
        self.follow("GIT.md", "Review a change made with pcs")

        self.ban("node1", "node3")
        self.await_status("db is at risk")
        self.follow("PACEMAKER.md", "Find what prevents a failover")
        self.ban("node2")
        self.wait(["node1"], "state=offline", "resource", "db")
        self.await_status("to do: pcs constraint delete cli-ban-db-on-node2")
        self.follow("TROUBLESHOOTING.md", "Pacemaker has no node for the group")
        self.inside("node1", "crm_resource", "--clear", "--resource", "db")
        self.wait(["node1"], "state=online", "group", "db")
        self.follow("PACEMAKER.md", "Explain an outage")

        for node in "node2", "node3":
            self.stop_daemon(node, "clusportd")
        self.await_status("start clusportd on node2 and node3")
        self.follow("TROUBLESHOOTING.md", "The states are stale")


if __name__ == "__main__":
    main()
