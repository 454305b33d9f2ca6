#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Makes the picture that README.md shows: page_picture.py BUILD

A real service lives through a scripted day, in which libfaketime sets its clock. The picture is BUILD/page.png.
`pngquant --nofs --force -o docs/page.png BUILD/page.png` makes it small."""

import glob
import os

from harness import BUILD, main, need
from scripted_adapter import NODES, fate, group, guid, resource
from test_page import ClusterInBrowser

GROUPS = {"database": {"disk": "Filesystem", "postgres": "pgsql"}, "mail": {"postfix": "postfix"},
          "reports": {"cron": "anything"}, "web": {"address": "IPaddr2", "nginx": "nginx"}}


class Picture(ClusterInBrowser):
    def go_back(self, minutes):
        with open(f"{self.clock}.new", "w", encoding="ascii") as file:
            file.write(f"-{minutes * 60}\n")
        os.rename(f"{self.clock}.new", self.clock)

    def objects(self, name, state, node, **more):
        return {"groups": [group(name, "Pending" if "Pending" in state else state, node, **more)],
                "resources": [resource(each, name, state, node, agent=f"ocf:heartbeat:{agent}", **more) for each, agent in GROUPS[name].items()]}

    def change(self, name, *states, node, **more):
        for state in states:
            self.report(**self.objects(name, state, node, **more))
            self.forecast()

    def live_a_day(self):
        self.clock = f"{self.service.folder}/clock"
        self.service.variables = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME_NO_CACHE": "1",
                                  "FAKETIME_TIMESTAMP_FILE": self.clock, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        self.go_back(30 * 60)
        first = [self.objects(name, "Online", node) for name, node in zip(GROUPS, "2312")]
        self.start(**{part: [each for objects in first for each in objects[part]] for part in ("groups", "resources")})

        self.go_back(19 * 60)
        self.causes[guid("reports")] = {"cause": "configuration", "planned": True, "by": "anna", "summary": "disabled by anna with pcs"}
        self.change("reports", "Offline", node="1", wanted=False)
        self.wait_for_incident(1)
        self.go_back(13 * 60)
        self.change("reports", "Online", node="1")

        self.go_back(8 * 60)
        self.causes[guid("mail")] = {"cause": "resource-failed", "planned": False, "summary": "postfix was killed", "began_ago_ms": 2300}
        self.change("mail", "Failed", "OnlinePending", "Online", node="3")
        self.wait_for_incident(2)

        self.go_back(95)
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss", "began_ago_ms": 14000,
                "steps": [{"kind": "notice", "text": "Corosync noticed the loss", "ago_ms": 14000, "duration_ms": 3600, "estimated": True}]}
        self.causes = dict.fromkeys(["2", guid("web"), guid("database")], lost)
        self.report(nodes=[{**NODES[1], "state": "Down", "detail": "it stopped answering, and was fenced"}])
        for name in "database", "web":
            self.change(name, "OfflinePending", node="2")
        self.wait_for_incident(4)
        self.send(report="fenced", id="f1", node="node2", action="reboot", succeeded=True, error="", reason="it is no longer a member",
                  executor="node1", origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=9800)
        for name, node in ("database", "3"), ("web", "1"):
            self.change(name, "Offline", "OnlinePending", "Online", node=node)
        self.forecast(groups=[fate("web", "node1", None, summary="nginx can run nowhere else", reasons=[
            {"kind": "down", "node": "node2", "text": "it is down"},
            {"kind": "failures", "node": "node3", "text": "nginx failed twice", "remedy": "clusport resource cleanup nginx"}])])
        self.go_back(0)

    def test_picture(self):
        self.live_a_day()
        self.open()
        self.browser.wait_for_text("problem-list", "Affects")
        self.browser.resize(1200, self.browser.run("document.body.scrollHeight") - 40)
        self.browser.picture(f"{BUILD}/page.png")


if __name__ == "__main__":
    need("faketime")
    main()
