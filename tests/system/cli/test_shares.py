#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A File Share needs its clients, and older shares keep theirs."""

import json
import pathlib
from typing import Any

from commands import CliTest
from harness import SOURCE, main
from scripted_adapter import PacemakerTest, group, resource

AGENT = "ocf:clusport:file-share"
SHARE = "--group nfs --type 'File Share' Path=/none FileSystemId=1"


class Shares(CliTest):
    def clients(self, name: str) -> Any:
        values = self.show(name)["properties"]
        return values.get("Clients", values.get("clientspec"))


class Embedded(Shares):
    def setUp(self) -> None:
        self.service = self.new_service()

    def test_a_new_share_needs_its_clients(self) -> None:
        self.service.start()
        self.do("group create nfs")
        for name, *values in (("File Share", "Path=/none", "FileSystemId=1"),
                              (AGENT, "directory=/none", "fsid=1")):
            create = "resource", "create", "new", "--group", "nfs", "--type", name, *values
            self.assertRegex(self.refused(2, *create), "needs (Clients|clientspec)=")
            self.done(*create, "--unchecked")
            self.do("resource set new RestartAction=0")
            self.assertRegex(self.refused(3, "resource", "online", "new", "--wait"),
                             "Clients|clientspec")
            self.do("resource delete new")

    def test_an_older_script_runs_to_its_end(self) -> None:
        self.service.start()
        self.do("group create nfs")
        create = "resource", "create", "--or-update", "a", "--group", "nfs", "--type", "File Share"
        self.refused(2, *create, "Path=/none")
        result = self.service.run(*create, "Path=/none", "FileSystemId=1")
        self.assertEqual((result.returncode, self.clients("a")), (0, ""))
        self.assertIn("needs Clients=", result.stderr)

    def test_existing_shares_keep_their_clients(self) -> None:
        older = json.loads(pathlib.Path(SOURCE, "agents/types/file-share.json").read_text())
        clients, = (each for each in older["properties"] if each["name"] == "Clients")
        clients.update(required=False, default="*")
        pathlib.Path(self.service.folder, "share.json").write_text(json.dumps(older))
        self.service.start(options=["--types", self.service.folder])
        self.do("group create nfs", f"resource create usual {SHARE} --unchecked",
                f"resource create empty {SHARE} Clients= --unchecked",
                f"resource create named {SHARE} Clients=192.0.2.1",
                f"resource create bare --group nfs --type {AGENT} --unchecked")
        self.service.stop()
        self.service.start()
        self.do(f"resource create new {SHARE} --unchecked")
        self.service.restart()
        names = "usual", "empty", "named", "bare", "new"
        self.assertEqual([self.clients(name) for name in names], ["*", "*", "192.0.2.1", "*", ""])


class Pacemaker(PacemakerTest, Shares):
    def test_only_a_new_share_needs_its_clients(self) -> None:
        share = {"agent": AGENT, "type": "File Share", "state": "Offline", "wanted": False,
                 "parameters": {"directory": "/none", "fsid": "1"}}
        self.start(groups=[group("nfs", "Offline")],
                   resources=[resource("old", "nfs", **share),
                              resource("new", "nfs", parked=True, **share)])
        self.assertEqual([self.clients("old"), self.clients("new")], ["*", ""])
        self.assertIn("needs Clients=", self.refused(1, "resource", "online", "new"))
        self.do("resource online old")
        self.assertEqual([request["command"] for request in self.requests], ["online"])


if __name__ == "__main__":
    main()
