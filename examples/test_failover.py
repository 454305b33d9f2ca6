# SPDX-License-Identifier: MIT
"""Kills the node of a group on a temporary cluster, and checks the events: python3 -m pytest test_failover.py"""

import clusport


def test_group_survives_its_node() -> None:
    with clusport.Lab(nodes=3) as lab:
        web = lab.cluster.create_group("web")
        lab.cluster.create_resource("page", group="web", type="ocf:heartbeat:Dummy")
        web.online(wait=True, timeout=60)
        lost = web.owner

        # Each any() reads up to the event that it looks for, or gives up after 60 seconds without one.
        with lab.cluster.watch("node.state,group.state", timeout=60) as events:
            lab.kill(lost, wait=True)
            assert any(e.kind == "node.state" and e.name == lost and e.new == "Down" for e in events)
            assert any(e.name == "web" and e.new == "Online" and e.node != lost for e in events)
