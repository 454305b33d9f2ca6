#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The lists of resources, groups and nodes select by name, group, type and state."""

import shlex

from commands import DUMMY, CliTest, CommandTest, outcome
from harness import main, until
from scripted_adapter import PacemakerTest, group, resource


class Lists(CliTest):
    def listed(self, line: str) -> list[str]:
        kind, *words = shlex.split(line)
        names = [row["name"] for row in self.json(kind, "list", *words)[f"{kind}s"]]
        rows = self.done(kind, "list", *words).splitlines()[1:]
        self.assertEqual([row.split("  ")[0] for row in rows], names, line)
        return names


class Embedded(CommandTest, Lists):
    def test_selections(self) -> None:
        self.do("group create good", "group create bad", f"resource create web-1 --group good {DUMMY}",
                "resource create web-2 --group bad --type 'Generic Application' 'CommandLine=sleep 1000' RestartAction=0",
                f"resource create disk[1] --group good {DUMMY}", "resource online web-1 --wait",
                "resource online web-2 --wait", "resource fail web-2", "wait --for state=failed resource web-2")
        for line, names in {"resource": ["web-1", "web-2", "disk[1]"],
                            "resource --state failed": ["web-2"],
                            "resource --state=Offline,ONLINE": ["web-1", "disk[1]"],
                            "resource --state failed --state offline": ["web-2", "disk[1]"],
                            "resource --object resource/WEB-*": ["web-1", "web-2"],
                            "resource --object resource/disk[1] --object resource/*2": ["web-2", "disk[1]"],
                            "resource --object resource/web-* --group good": ["web-1"],
                            "resource --type Generic*": ["web-2"],
                            "resource --group good --state failed": [],
                            "group --state failed": ["bad"],
                            "group --group go*": ["good"],
                            "node --state up": ["node1"],
                            "node --state down": []}.items():
            self.assertEqual(self.listed(line), names, line)
        for kind in "resource", "group", "node":
            rows = self.json(kind, "list")[f"{kind}s"]
            self.assertEqual(self.listed(f"{kind} --object {kind}/{rows[-1]['id']}"), [rows[-1]["name"]])
        self.assertIn("no resource matches", outcome("resource", "list", "--group", "goood")[2])

    def test_words_that_would_select_nothing_are_refused(self) -> None:
        self.assertIn("Online, Offline, Failed", self.refused(2, "resource", "list", "--state", "faild"))
        for line in ("resource list --state=", "node list --state failed", "node list --group g", "group list --type t",
                     "group list --object resource", "network list --state up", "type list --state failed",
                     "history --state failed", "watch --timeout 0 --state failed", "--state failed group list",
                     "group offline 'Cluster Group' --state failed"):
            self.refused(2, *shlex.split(line))


class WithoutQuorum(PacemakerTest, Lists):
    def test_no_state_is_known(self) -> None:
        self.start(groups=[group("web")])
        self.assertEqual(self.listed("group --group web --state online"), ["web"])
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["quorate"] is False)
        self.assertEqual(self.json("group", "list", "--group", "web")["groups"][0]["state"], "Unknown")
        self.assertIn("no quorum", self.refused(1, "group", "list", "--state", "failed"))

    def test_show_knows_no_more_than_a_list(self) -> None:
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.assertEqual(self.json("resource", "show", "page")["state"], "Online")
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["quorate"] is False)
        for kind in "resource", "group", "node":
            row = self.json(kind, "list")[f"{kind}s"][0]
            shown = self.json(kind, "show", row["name"])
            self.assertEqual((shown["state"], shown.get("owner", "")), ("Unknown", ""), kind)


if __name__ == "__main__":
    main()
