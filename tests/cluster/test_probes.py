#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A slow probe puts only its own resource in doubt: test_probes.py BUILD [TEST...]."""

import json
import time

from gated import AGENT, Gate, install_agent
from harness import until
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


if __name__ == "__main__":
    main()
