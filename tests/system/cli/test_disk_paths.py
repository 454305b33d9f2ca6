#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Resources that have their files on a disk, in `check` and previews. test_disk_paths.py BUILD"""

import json
import os
import shutil

from commands import DUMMY, CliTest, run, run_shell
from harness import SOURCE, main
from scripted_adapter import PacemakerTest, group, resource


class SingleMachine(CliTest):
    def setUp(self):
        service = self.new_service()
        os.makedirs(f"{service.folder}/ocf/clusport", 0o755)
        shutil.copy(f"{SOURCE}/src/lab/physical-disk", f"{service.folder}/ocf/clusport")
        service.options = ["--ocf-path", f"{service.folder}/ocf:/usr/lib/ocf/resource.d"]
        service.start()
        self.do("group create db", "group create web", "group set db SingleNode=1",
                "group set web SingleNode=1")
        for name, folder in ("data", "/srv/db/"), ("'the log'", "/srv/db/log"):
            self.do(f"resource create {name} --group db --type 'Physical Disk' Device=none "
                    f"Directory={folder}")

    def test_notes_and_their_remedies(self):
        self.do("resource create app --group db --type 'Generic Application' CommandLine=true "
                "CurrentDirectory=/srv/db",
                "resource create share --group web --type 'File Share' FileSystemId=1 "
                "Clients=192.0.2.1 Path=/srv/db/log/old",
                f"resource create beside --group db {DUMMY} fake=/srv/db2")
        notes = self.json("check", "--strict")["notes"]
        self.assertEqual([note["text"] for note in notes], [
            "the log has its Directory on the disk data, but does not depend on it",
            "app has its CurrentDirectory on the disk data, but does not depend on it",
            "share has its Path on the disk the log, but does not depend on it"])
        self.assertEqual(self.json("check", "web")["notes"], notes[2:])
        self.assertRegex(self.done("check"), r"note: app .*\s+clusport resource depend app data")
        for note in notes:
            result = run_shell("-c", note["remedy"])
            self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(self.json("check")["notes"], [])

    def test_disk_under_another_group(self):
        self.do(f"resource create page --group web {DUMMY} fake=/srv/db/www",
                "group online db --wait", "group offline db --safe --dry-run",
                "group online web --wait", "resource offline 'the log' --safe --wait")
        loss = "also take the disk 'data' from under 'page' of group 'web'"
        for line in "group offline db", "resource offline data", "resource restart data":
            self.assertIn(loss, self.refused(1, *line.split(), "--safe"))
        self.assertIn("LOSES ITS DISK", self.do("group offline db --dry-run"))
        self.assertIn(loss, run("group", "offline", "db", "--wait").stderr)
        self.assertEqual(self.show("data")["state"], "Offline")


class Pacemaker(PacemakerTest):
    def test_a_group_of_pcs_gets_no_remedy(self):
        kinds = {"own": "clusport", "lone": "primitive", "pcs": "group"}
        self.start(groups=[group(name, kind=kind, settings={} if name == "own" else {"kind": kind})
                           for name, kind in kinds.items()],
                   resources=[resource(f"disk-{name}", name, agent="ocf:clusport:physical-disk",
                                       parameters={"directory": f"/srv/{name}"})
                              for name in ("own", "pcs")] +
                             [resource(name, of, parameters={"fake": f"/srv/{disk}"})
                              for name, of, disk in (("free", "lone", "own"), ("bound", "pcs", "own"),
                                                     ("guest", "own", "pcs"))])
        self.forecast()
        notes = json.loads(run("check", "--format", "json").stdout)["notes"]
        self.assertEqual({note["text"].split()[0]: bool(note["remedy"]) for note in notes
                          if note["kind"] == "disk-dependency"},
                         {"free": True, "bound": False, "guest": False})

    def test_only_what_stays_on_the_node_loses_the_disk(self):
        user = {"parameters": {"fake": "/srv/www"}}
        self.start(groups=[group("db"), group("web"), group("away", owner="2")],
                   resources=[resource("data", "db", agent="ocf:heartbeat:Filesystem",
                                       parameters={"device": "nfs:/", "directory": "/srv"}),
                              resource("page", "web", **user),
                              resource("far", "away", node="2", **user)])
        move = {"action": "move", "from": "node1", "to": "node2", "unasked": False}
        self.actions = [{**move, "resource": "data", "group": "db"}]
        self.assertEqual(self.json("group", "move", "db", "--dry-run")["actions"][1:],
                         [{"action": "stop", "resource": "page", "group": "web", "from": "node1",
                           "to": None, "unasked": True, "disk": "data"}])
        self.actions.append({**move, "resource": "page", "group": "web"})
        self.do("group move db --dry-run --safe")
        self.assertEqual(self.json("check")["notes"], [])  # constraints may join these groups


if __name__ == "__main__":
    main()
