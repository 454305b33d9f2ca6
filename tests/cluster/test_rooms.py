#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Events while Corosync's quorum is not a majority of the nodes: test_rooms.py BUILD [TEST...]."""

import json
import re
import shutil

from harness import CLUSPORT, NoVerdict, until
from nodes import Nodes, lab, main, primitive

ROOMS = ["node1", "node2"], ["node3", "node4"]


class Site(Nodes):
    may_throttle = False

    def away(self, node):
        return self.status(node)["journals"]["away"]

    def await_votes(self):
        def states():
            return {each["state"] for node in self.nodes
                    for each in self.status(node)["journals"]["nodes"]}
        until(lambda: states() == {"voter"}, "a vote for each node")

    def add_application(self, name, node):
        self.create(primitive(name, "ocf:pacemaker:Dummy", meta={"resource-stickiness": 100}),
                    "primitive")
        self.wait(self.nodes, "state=online", "group", name)
        if self.owner("node1", name) != node:
            self.clusport("node1", "group", "move", name, "--node", node, "--wait")

    def await_note(self, text):
        def notes():
            return json.loads(self.attempt("node1", "check", "--format", "json").stdout)["notes"]
        until(lambda: any(text in note["text"] for note in notes()), f"the note '{text}'")


class TwoRooms(Site):
    nodes = ROOMS[0] + ROOMS[1]
    lab_options = "--qdevice", "--timing", "default"

    @classmethod
    def setUpClass(cls):
        if not shutil.which("corosync-qnetd") or not shutil.which("corosync-qdevice"):
            raise NoVerdict("corosync-qnetd or corosync-qdevice is missing; "
                            "'tools/setup cluster' installs them")
        super().setUpClass()

    def test_each_room_is_lost_in_turn(self):
        self.add_application("db", "node1")
        self.await_note("until 3 are up")
        since = str(self.revision())
        command = "watch", "--since", since, "--object", "group/db", "--format", "json"
        watch = self.spawn(self.nodes, CLUSPORT, *command, "--timeout", "600s")
        events = (event for event in map(json.loads, watch.stdout) if event.get("name") == "db")
        seen = []

        def read_until(kind, field, values):
            for event in events:
                seen.append(event)
                if event["kind"] == kind and event.get(field) in values:
                    return
            self.fail(f"the watch has ended after {seen}")

        for lost, left in ROOMS, ROOMS[::-1]:
            self.await_votes()
            lab("kill", *lost, check=True)
            read_until("group.owner-node", "owner", left)
            self.wait(left, "state=online", "group", "db")
            self.clusport(left[1], "registry", "set", "Site", "Room", left[0])
            lab("start", *lost, check=True)
        self.await_votes()
        self.clusport("node4", "group", "offline", "db")
        read_until("group.state", "new", ["Offline"])
        stored = self.clusport("node4", *command, "--count", str(len(seen)))
        self.assertEqual(seen, [json.loads(line) for line in stored.splitlines()])


class UnequalVotes(Site):
    lab_options = "--timing", "default"

    def test_leader_has_no_quorum(self):
        # The healed cluster has two DCs for a moment. A late write of node1, which wanted to fence the
        # others, can then mark one of them as expected down, and it is pending until it joins again.
        self.addCleanup(lab, "kill", *self.nodes, check=True)
        self.add_application("db", "node2")
        self.inside("node1", "corosync-quorumtool", "-v", "3", "-n", "1")
        self.await_note("1 of 3 nodes can have quorum")
        lab("fencing", "fail", check=True)
        lab("cut", "node1", check=True)
        until(lambda: self.away("node1").startswith("Pacemaker works"), "the reason on node1")
        until(lambda: re.search('<resource id="db".* role="Stopped"', self.crm_mon("node2")),
              "the stop without quorum")
        self.assertIn("no quorum", self.refused("node2", "group", "offline", "db"))
        self.assertIn(self.status("node2")["journals"]["leader"], self.others("node1"))
        self.assertEqual(self.state("node2", "resource", "db"), "Online")
        lab("heal", check=True)
        self.await_votes()
        until(lambda: not self.status("node2")["stale"], "the quorum")
        self.configure("resources", primitive("later", "ocf:pacemaker:Dummy"))
        self.wait(self.nodes, "exists", "resource", "later")


if __name__ == "__main__":
    main()
