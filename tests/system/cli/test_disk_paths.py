#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Resources that have their files on a disk, in `check`, requests and previews.
test_disk_paths.py BUILD"""

import json
import os
import re
import shlex
import shutil

from commands import DUMMY, CliTest, run, run_shell
from harness import SOURCE, main, until
from scripted_adapter import PacemakerTest, group, resource

BENEATH = "does not depend on it, and could write beneath it"
STRANDED = "'page' would stop, and not start again until the disk 'data' is online"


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
        notes = self.json("check")["warnings"]
        self.assertEqual([note["text"] for note in notes], [
            "the log has its Directory on the disk data, but does not depend on it",
            "app has its CurrentDirectory on the disk data, but does not depend on it",
            "share has its Path on the disk the log, but does not depend on it"])
        self.assertEqual(run("check", "--strict").returncode, 3)
        self.assertRegex(self.done("check"), r"warning: app .*\s+clusport resource depend app data")
        problem, = self.json("status")["problems"]
        self.assertEqual((problem["severity"], len(problem["conditions"])), ("warning", 3))
        for note in notes:
            result = run_shell("-c", note["remedy"])
            self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(self.json("check", "--strict")["notes"], [])
        self.assertEqual(self.json("status")["problems"], [])

    def test_intended_layouts_are_only_notes(self):
        self.do("resource depend 'the log' data", "group depend web db",
                f"resource create page --group web {DUMMY} fake=/srv/db/www",
                "resource create app --group db --type 'Generic Application' CommandLine=true "
                "CurrentDirectory=/srv/db IgnoreDiskPaths=true",
                f"resource create helper --group db {DUMMY} fake=/srv/db",
                "resource depend data helper")
        notes = self.json("check", "--strict")["notes"]
        self.assertEqual([note["text"].split()[0] for note in notes], ["page", "app", "helper"])
        self.assertEqual(self.json("check", "web")["notes"], notes[:1])
        self.assertEqual(self.json("status")["problems"], [])

    def begin_wait(self):
        """Creates "page", and lets it wait for the disk of another group."""
        self.do(f"resource create page --group web {DUMMY} fake=/srv/db/www")
        for option in "--dry-run", "--wait":
            result = run("group", "online", "web", option)
            self.assertIn("'page' does not start until the disk 'data' is online", result.stderr)
        self.assertIn("the disk 'data' is offline", result.stderr)
        self.assertNotEqual(result.returncode, 0)
        self.assertEqual(self.show("page")["state"], "OnlinePending")
        self.assertIn("it starts after the disk 'data', which holds its fake", run("status").stdout)

    def test_wait_ends_with_the_disk(self):
        self.begin_wait()
        self.do("group online db --wait")
        self.await_state("online", "page")

    def test_wait_for_an_offline_disk_is_no_start(self):
        self.begin_wait()
        status = self.json("status")
        self.assertEqual([each.get("blocked_by") for each in status["groups"] if each["name"] == "web"], ["db"])
        self.assertNotIn("starting or moving", run("status").stdout)

    def test_other_spellings_of_a_path_wait_too(self):
        for number, path in enumerate(("/srv//db", "/srv/./db/www", '\'"/srv/db/run" now\'')):
            self.do(f"resource create page{number} --group web {DUMMY} fake={path}")
            self.assertIn("it starts after the disk 'data'", run("resource", "online", f"page{number}", "--wait").stderr, path)

    def test_check_lists_a_quoted_path(self):
        self.do("resource create app --group web --type 'Generic Application' 'CommandLine=\"/srv/db/My App/run\" now'")
        self.assertIn("app has its CommandLine on the disk data", run("check").stdout)

    def test_no_remedy_hides_the_files_of_a_running_resource(self):
        self.begin_wait()
        self.do("group online web --wait --accept-data-loss")
        warning, = (w for w in json.loads(run("check", "--format", "json").stdout)["warnings"] if w["text"].startswith("page"))
        self.assertEqual((warning.get("remedy"), "would hide its files" in warning["text"]), (None, True))

    def test_wait_ends_with_the_property(self):
        self.begin_wait()
        self.do("resource set page IgnoreDiskPaths=true")
        self.await_state("online", "page")
        self.do("resource restart page --wait --safe", "resource unset page IgnoreDiskPaths")
        self.assertNotIn("needs a restart", self.do("resource show page"))
        self.refused(1, "resource", "restart", "page", "--safe")

    def test_override_ends_one_wait(self):
        self.begin_wait()
        self.do("group online web --wait --accept-data-loss")
        self.do("resource fail page")
        until(lambda: "it starts after the disk 'data'" in run("status").stdout)
        self.do("resource restart page --accept-data-loss")

    def test_restart_beneath_the_disk(self):
        self.begin_wait()
        self.do("group online web --wait --accept-data-loss", f"resource create base --group web {DUMMY}",
                "resource online base --wait", "resource depend page base")
        before = self.json("status")["revision"]
        for name in "page", "base":
            for options in [], ["--dry-run"]:
                self.assertIn(STRANDED, self.refused(1, "resource", "restart", name, *options))
        self.assertEqual(self.json("status")["revision"], before)
        self.assertRegex(self.do("resource restart page --dry-run --accept-data-loss"), "restart +page")
        for name in "page", "base":
            self.do(f"resource restart {name} --accept-data-loss")
            self.await_state("online", "page")
        self.assertIn(STRANDED, self.refused(1, "resource", "restart", "page"))

    def test_reconfiguration_is_judged_by_its_new_paths(self):
        def apply(path, *options):
            return run("apply", "--min-uptime", "0", *options, "-", input=(
                f"clusport group create web\nclusport group set web SingleNode=1\n"
                f"clusport resource create page --group web {DUMMY} fake={path}\n"
                "clusport group online web\n# end\n"))
        self.do(f"resource create page --group web {DUMMY} fake=/srv/www", "group online web --wait")
        for path in "/srv/db/a", "/srv/db/b":
            self.assertIn(STRANDED, apply(path).stderr)
            self.assertEqual(self.show("page")["state"], "Online")
            result = apply(path, "--accept-data-loss")
            self.assertEqual((result.returncode, self.show("page")["state"]), (0, "Online"), result.stderr)
        result = apply("/srv/www")
        self.assertEqual((result.returncode, self.show("page")["state"]), (0, "Online"), result.stderr)

    def test_remedy_of_a_waiting_resource(self):
        self.begin_wait()
        remedy, = (w["remedy"] for w in json.loads(run("check", "--format", "json").stdout)["warnings"]
                   if w["text"].startswith("page"))
        result = run_shell("-c", remedy)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.await_state("online", "page")

    def test_a_dependency_on_the_disk_decides_alone(self):
        self.do(f"resource create spare --group db {DUMMY}", f"resource create app --group db {DUMMY} fake=/srv/db/www",
                f"resource create front --group db {DUMMY} fake=/srv/db/www",
                "resource depend app '[data] or [spare]'", "resource depend front app",
                "resource online spare --wait", "resource online app --wait", "resource restart app", "resource fail app")
        self.await_state("online", "app")
        self.assertEqual(self.show("data")["state"], "Offline")
        self.assertEqual(re.findall(r"(\w+) has its fake on the disk data", run("check").stdout), ["front"])
        self.assertIn("it starts after the disk 'data'", run("resource", "online", "front", "--wait").stderr)
        self.assertEqual(self.show("front")["state"], "OnlinePending")

    def test_start_beneath_the_disk(self):
        self.do(f"resource create 'my app' --group db {DUMMY} fake=/srv/db/www")
        for line in "group online db", "group online db --dry-run", "resource online 'my app'":
            said = self.refused(1, *shlex.split(line))
            self.assertIn(BENEATH, said)
        self.assertEqual(self.show("data")["state"], "Offline")
        self.assertEqual(run_shell("-c", re.search("run '(.*)' first", said)[1]).returncode, 0)
        self.do("group online db --wait")

    def test_starts_that_pass(self):
        self.do(f"resource create app --group db {DUMMY} fake=/srv/db",
                "resource online app --wait --accept-data-loss")
        self.do("group online db --wait",  # the disks start, one on the other
                "resource offline app --wait", "resource online app --wait",
                "group offline db --wait")
        self.do("resource depend data app", "group online db --wait", "group offline db --wait",
                "resource undepend data app")
        self.assertIn(BENEATH, self.refused(1, "resource", "online", "app"))
        self.do("resource create spare --group db --type 'Physical Disk' Device=none "
                "Directory=/srv/db", "resource depend app spare", "resource online app --wait")

    def test_create_and_set_print_the_note(self):
        def warning(line):
            result = run(*shlex.split(line))
            self.assertEqual(result.returncode, 0, result.stderr)
            return result.stderr
        note = "app has its fake on the disk {0}, but does not depend on it: run " \
               "'clusport resource depend app {0}'"
        self.assertIn(note.format("data"),
                      warning(f"resource create app --group db {DUMMY} fake=/srv/db"))
        self.assertEqual(warning("resource set app fake=/srv/new/www"), "")
        self.assertIn(note.format("new"),
                      warning("resource create new --group db --type 'Physical Disk' "
                              "Device=none Directory=/srv/new"))
        self.assertIn(note.format("data"), warning("resource set app fake=/srv/db/www"))
        self.do("resource depend app data")
        self.assertEqual(warning("resource set app fake=/srv/db"), "")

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
        notes = json.loads(run("check", "--format", "json").stdout)
        self.assertEqual({note["text"].split()[0]: (field, bool(note["remedy"]))
                          for field in ("warnings", "notes") for note in notes[field]
                          if note["kind"] == "disk-dependency"},
                         {"free": ("warnings", True), "bound": ("notes", False),
                          "guest": ("notes", False)})
        self.assertIn("free has its fake on the disk disk-own", run("status").stdout)

    def test_only_an_online_with_a_remedy_is_refused(self):
        def members(of, wanted=False):
            state = {"state": "Offline", "node": None, "wanted": wanted}
            return [resource(f"{of}-d", of, **state, agent="ocf:clusport:physical-disk",
                             parameters={"device": "nfs:/", "directory": f"/srv/{of}"}),
                    resource(f"{of}-a", of, **state, parameters={"fake": f"/srv/{of}"})]
        self.start(groups=[group("own", "Offline"), group("moving", "Pending"),
                           group("pcs", "Offline", kind="group", settings={"kind": "group"})],
                   resources=members("own") + members("pcs") + members("moving", wanted=True))
        self.assertIn("'clusport resource depend own-a own-d'",
                      self.refused(1, "group", "online", "own"))
        self.assertEqual(self.requests, [])
        self.do("group online pcs", "group online moving", "group move own node2",
                "node pause node1 --drain", "resource cleanup own-a")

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
