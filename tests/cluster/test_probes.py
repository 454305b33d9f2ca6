#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A slow probe puts only its own resource in doubt: test_probes.py BUILD [TEST...]."""

import json
import time

from gated import AGENT, Gate, install_agent
from harness import CLUSPORT, LIMIT, until
from nodes import Nodes, lab, main, primitive


class Probes(Nodes):
    nodes = ["node1", "node2"]
    may_throttle = False

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        install_agent()

    def await_detail(self, name: str, text: str) -> None:
        for node in self.nodes:
            until(lambda: text in self.show(name, node)["detail"], f"'{text}' of {name} on {node}")

    def test_pacemaker_restarts(self) -> None:
        """Two unmanaged resources outlive Pacemaker, and one of them dies before its probe."""
        for name in "lives", "dies":
            self.create(primitive(name, AGENT), "primitive")
        self.create(primitive("web", AGENT, ['interval="1s"']), "primitive")
        for name in "lives", "dies", "web":
            self.wait(self.nodes, "state=online", "resource", name)
        for name in "lives", "dies":
            self.inside("node1", "crm_resource", "--resource", name, "--meta",
                        "--set-parameter", "is-managed", "--parameter-value", "false")
            self.await_detail(name, "unmanaged")
        host = self.owner("node1", "dies")
        self.since = self.revision()
        for node in self.nodes:
            self.stop_daemon(node, "pacemakerd")
        self.inside(host, "rm", "/run/gated-dies")
        died = time.monotonic()

        with Gate("lives", "monitor"), Gate("dies", "monitor"):
            lab("on", *self.nodes, check=True)
            self.await_detail("dies", "yet to probe")
            until(lambda: "last known" not in self.show("web")["detail"], "the probe of web")
            self.wait(self.nodes, "state=online", "resource", "web")
            self.inside(self.owner("node1", "web"), "rm", "/run/gated-web")
            self.wait(self.nodes, "state=failed", "resource", "web")
            self.clusport("node2", "group", "create", "other")
            self.assertEqual(self.state("node1", "resource", "dies"), "Online")
            down_ms = (time.monotonic() - died) * 1000

        self.wait(self.nodes, "state=offline", "resource", "dies")
        until(lambda: "last known" not in self.show("lives")["detail"], "the probe of lives")
        self.assertEqual(self.states("node1", "resource/lives"), [])
        self.first("node1", "group/dies", "incident.began")
        history = json.loads(self.clusport("node1", "history", "dies", "--format", "json"))
        self.assertGreaterEqual(history["incidents"][-1]["max_downtime_ms"], down_ms, history)

    def test_requests_for_unprobed_resources(self) -> None:
        """They run, but a refresh has erased that, and no new adapter knows their last state."""
        names = "stopped", "restarted"
        for name in names:
            self.create(primitive(name, AGENT), "primitive")
            self.wait(self.nodes, "state=online", "resource", name)
        self.settle()
        host = self.owner("node1", "restarted")
        self.inside(host, "sh", "-c", "echo first >/run/gated-restarted")

        with Gate("stopped", "monitor") as one, Gate("restarted", "monitor") as other:
            self.inside("node1", "crm_resource", "--refresh")
            one.await_arrivals(2)
            other.await_arrivals(2)
            for node in self.nodes:
                self.stop_daemon(node, "clusportd")
            lab("on", *self.nodes, check=True)
            until(lambda: all(self.attempt(node, "status").returncode == 0 for node in self.nodes))
            self.await_detail("restarted", "yet to probe")
            self.since = self.revision()
            self.assertIn("cannot tell yet: stopped", self.clusport("node1", "check", "stopped"))
            self.assertIn("yet to probe", self.refused("node1", "group", "move", "stopped"))
            restart = self.spawn(["node1"], CLUSPORT, "resource", "restart", "restarted")
            until(lambda: 'target-role" value="stopped' in self.inside("node1", "cibadmin", "-Q"))
            self.clusport("node1", "group", "offline", "stopped")
            # The service asks several times meanwhile whether Pacemaker still has work for it.
            self.clusport("node1", "wait", "--for", "state=online", "resource", "stopped",
                          "--timeout", "12s", codes=(124,))

        self.assertEqual(restart.wait(LIMIT), 0)
        self.wait(self.nodes, "state=online", "resource", "restarted")
        self.assertEqual(self.inside(host, "cat", "/run/gated-restarted", check=False), "")
        self.wait(self.nodes, "state=offline", "resource", "stopped")
        self.assertEqual(self.states("node1", "resource/stopped"), ["OfflinePending", "Offline"])
        self.first("node1", "group/stopped", "incident.began")
        self.assertIn("taken offline by", self.clusport("node1", "history", "stopped"))


if __name__ == "__main__":
    main()
