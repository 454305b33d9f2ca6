#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""examples/owner.c knows on real nodes whether its group runs there, or that it cannot tell: test_owner.py BUILD [TEST...]."""

from harness import BUILD, CLUSPORT, until
from nodes import Nodes, lab, main

HERE, ELSEWHERE = "online here", "not online here"


class Owner(Nodes):
    may_throttle = False

    def setUp(self):
        super().setUp()
        self.own_group("web", "app", "ocf:pacemaker:Dummy")
        self.clusport("node1", "group", "online", "web", "--wait")
        self.move_to("node1")
        self.programs = {node: self.spawn([node], f"{BUILD}/examples/owner", "web") for node in self.nodes}
        self.expect(node1=HERE, node2=ELSEWHERE, node3=ELSEWHERE)

    def move_to(self, node):
        if self.owner("node1", "web") != node:
            self.clusport(node, "group", "move", "web", "--node", node, "--wait")
        self.wait(self.nodes, "state=online", "group", "web")

    def expect(self, **answers):
        """Checks the next line of these nodes' programs, so any needless line fails too."""
        for node, answer in answers.items():
            self.assertEqual(self.programs[node].stdout.readline(), f"web: {answer}\n", node)

    def signal_service(self, node, name):
        self.inside(node, "sh", "-c", f"kill -{name} $(pgrep -ox clusportd)")

    def move_with_pacemaker(self, node):
        self.inside(node, "crm_resource", "--resource", "app", "--move", "--node", node)
        self.inside(node, "crm_resource", "--wait")
        self.inside(node, "crm_resource", "--resource", "app", "--clear")

    def test_a_move_and_a_cut(self):
        self.move_to("node2")
        self.expect(node1=ELSEWHERE, node2=HERE)
        lab("fencing", "fail", check=True)  # the node lives to tell
        lab("cut", "node2", check=True)
        self.expect(node2="unknown: no-quorum")
        lab("fencing", "works", check=True)
        self.leaves("web", "node2", ["node1", "node3"])
        self.expect(**{self.owner("node1", "web"): HERE})
        self.make_whole()
        self.expect(node2=ELSEWHERE)

    def test_a_killed_and_a_frozen_service(self):
        """The group leaves meanwhile, and the program never takes its last state for the present one.
        The leader's service is the first, and the election is no reason for the others."""
        first = until(lambda: self.status("node1")["journals"]["leader"], "a leader")
        if first != "node1":
            self.move_to(first)
            self.expect(node1=ELSEWHERE, **{first: HERE})
        second = self.others(first)[0]
        self.signal_service(first, "KILL")
        self.expect(**{first: "unknown: disconnected"})
        self.move_with_pacemaker(second)
        self.expect(**{second: HERE})
        self.make_whole()
        self.expect(**{first: ELSEWHERE})

        if self.status(second)["journals"]["leader"] == second:  # its silence would be one for all nodes
            self.move_to(first)
            self.expect(**{second: ELSEWHERE, first: HERE})
            first, second = second, first
        self.signal_service(second, "STOP")
        self.expect(**{second: "unknown: no-answer"})
        self.move_with_pacemaker(first)
        self.expect(**{first: HERE})
        late = self.spawn([second], CLUSPORT, "watch", "--initial", "--filter", "group.state",
                          "--object", "group/web", "--count", "1", "--exec", "echo $CLUSPORT_OWNER")
        # The service may have been killed for hanging.
        self.inside(second, "sh", "-c", "kill -CONT $(pgrep -ox clusportd)", check=False)
        self.make_whole()
        self.expect(**{second: ELSEWHERE})
        self.assertNotEqual(late.stdout.read(), f"{second}\n")


if __name__ == "__main__":
    main()
