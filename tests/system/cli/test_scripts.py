#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Scripts and cron jobs can rely on two things: all stored events are printed, and an exported script runs again."""

import ctypes
import os
import re
import subprocess
import sys

from commands import DUMMY, CliTest, run, run_shell
from files import read, write
from harness import BUILD, LIMIT, main

BIG = "x" * 12000
VALUES = 12  # more than the smallest ring has room for


# As `clusport export` of d2f6a1e wrote it.
EXPORTED_BY_THE_RELEASE = """\
set -e
clusport group create 'web'
clusport group set 'web' 'AutoFailbackType=0' 'FailoverPeriod=6' 'Priority=4000' 'GroupStartDelay=0'
clusport resource create 'gr\u00f6\u00dfer' --group 'web' --type 'ocf:heartbeat:Dummy'
clusport resource set 'gr\u00f6\u00dfer' --common 'DeadlockTimeout=300000' 'IsAlivePollInterval=5' 'PendingTimeout=180000'
clusport group create 'web '
clusport group set 'web ' 'AutoFailbackType=0' 'FailoverPeriod=6' 'Priority=1000' 'GroupStartDelay=0'
clusport resource create 'gro\u0308\u00dfer' --group 'web ' --type 'ocf:heartbeat:Dummy'
clusport resource set 'gro\u0308\u00dfer' --common 'DeadlockTimeout=300000' 'PendingTimeout=180000'
"""


class Stored(CliTest):
    """Events that only the journal has."""

    def setUp(self):
        self.service = self.new_service()
        self.service.start(options=("--feed-size", "64K"))
        for i in range(VALUES):
            self.done("registry", "set", "", f"n{i}", BIG)

    @staticmethod
    def python(program):
        return subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, text=True, check=True, timeout=LIMIT,
                              env=dict(os.environ, LD_LIBRARY_PATH=os.path.join(BUILD, "src/lib"))).stdout

    def test_no_wait_still_prints_all(self):
        for options in ((), ("--filter", "registry.value")):
            self.assertEqual(self.history_text(*options, since=3).count(BIG), VALUES)

    def test_python_gets_all_without_a_wait(self):
        program = "import clusport; print(sum(1 for _ in clusport.watch('registry.value', since=3, timeout=0)))"
        self.assertEqual(int(self.python(program)), VALUES)

    def test_a_position_moves_without_a_wait(self):
        position = os.path.join(self.service.folder, "position")
        write(position, "3\n")
        self.assertEqual(run("watch", "--position", position, "--timeout", "0", "--filter", "node.state").stdout, "")
        self.assertGreater(int(read(position).split()[0]), VALUES)
        self.assertEqual(run("watch", "--position", position, "--timeout", "0").stdout, "")

    def test_position_files_as_people_write_them(self):
        position = os.path.join(self.service.folder, "position")
        watch = "watch", "--position", position, "--since", "1", "--count", "1"
        os.symlink("state/shared", position)
        self.assertEqual([self.json(*watch)["revision"] for _ in range(2)], [2, 3])
        for content in (b"5", b"5\r\n", b"\xef\xbb\xbf5\n", b"     5\n", b"5\t\n", b"5 # where the mail hook stopped\n",
                        b"5 is where the mail hook stopped\n", b"# " + b"mail " * 20 + b"\n\n5\n", "5\r\n".encode("utf-16")):
            with open(position, "wb") as file:
                file.write(content)
            self.assertEqual([self.json(*watch)["revision"] for _ in range(2)], [6, 7], content)
        os.truncate(position, 0)
        result = run(*watch)
        self.assertEqual((result.returncode, "is empty, so this is a first start" in result.stderr), (0, True))

    def test_replayed_events_name_deleted_groups(self):
        program = ("import clusport; c = clusport.Cluster(); groups = [c.create_group(f'job{i}') for i in range(120)]\n"
                   "for r in [c.create_resource(g.name, group=g.name, type='Network Name') for g in groups]: r.delete()\n"
                   "for g in groups: g.delete()")
        self.python(program)
        events = self.history()
        self.assertEqual([event.get("group") for event in events if event["kind"] == "resource.deleted"], [f"job{i}" for i in range(120)])


class Export(CliTest):
    """The export of one service creates the same objects on another."""

    @staticmethod
    def after_a_set(group):
        """Makes the group start after a set, and returns the notes of its export."""
        library = ctypes.CDLL(os.path.join(BUILD, "src/lib/libclusapi.so.0"))
        for name in ("OpenCluster", "CreateClusterGroupSet", "OpenClusterGroup"):
            getattr(library, name).restype = ctypes.c_void_p
        cluster = ctypes.c_void_p(library.OpenCluster(None))
        bases = ctypes.c_void_p(library.CreateClusterGroupSet(cluster, "bases"))
        opened = ctypes.c_void_p(library.OpenClusterGroup(cluster, group))
        result = library.AddClusterGroupToGroupSetDependency(opened, bases)
        if result != 0:
            raise OSError(result)
        return run("export", group).stderr

    def test_an_export_runs_again(self):
        self.new_service().start()
        for group in ("--format", "web", "-"):
            self.done("group", "create", "--", group)
        self.done("group", "depend", "--", "--format", "web")
        dummy = "--type=ocf:heartbeat:Dummy"
        for name in ("ip1", "ip2", "ip3", "app", "proxy"):
            self.done("resource", "create", name, "--group", "web", "--type", dummy[7:])
        self.done("resource", "depend", "app", "[ip3] and ([ip1] or [ip2])")
        self.done("resource", "depend", "proxy", "app")
        self.done("resource", "create", "--group=--format", dummy, "--", "--socket", "fake=a b")
        self.done("resource", "create", "--group=-", "--type=Network Name", "--unchecked", "--", "-r", "Odd=1", "--odd=2")
        self.assertIn("([ip1] or [ip2])", self.show("app")["depends_on_expression"])
        self.assertNotIn("depends_on_expression", self.show("ip1"))
        script = self.done("export")
        self.assertIn(" '--odd=2' \\\n    'Odd=1'", script)
        self.new_service().start()
        run_shell(input=script, check=True)
        self.assertEqual(self.done("export"), script)
        self.assertIn("left out of 'web': it starts after the set of groups 'bases'", self.after_a_set("web"))
        self.assertIn("group create --or-update -- '-'", self.done("export", "--", "-"))

    def test_properties_that_resemble_options(self):
        self.new_service().start()
        self.done("group", "create", "web")
        create = "resource create app --group web --type ocf:heartbeat:Dummy --unchecked".split()
        for typo in "--safe=1", "--dry-run=yes", "--dryrun=1":
            self.refused(2, *create, typo)
        self.done(*create, "--size=1", "--save=2", "--dry=3")  # as 1.2.0 exported them
        self.done(*"resource set app --unchecked -- --safe=4 --type=5 --reason=6".split())
        script = self.done("export")
        self.new_service().start()
        run_shell(input=script, check=True)
        self.refused(2, "resource", "unset", "app", "--size", "--saef")
        self.done("resource", "unset", "app", "--size")
        self.assertEqual(set(self.show("app")["properties"]),
                         {"--save", "--dry", "--safe", "--type", "--reason"})

    def test_a_name_that_no_command_can_set_is_left_out(self):
        self.new_service().start()
        self.do("group create web", f"resource create app --group web {DUMMY} fake=kept")
        key = f"Resources\\{self.show('app')['id']}\\Parameters"
        for name in "fake=x", "=y":
            self.done("registry", "set", key, name, "1")
        export = run("export")
        self.assertIn("left out of 'app': fake=x, which has '=' in its name", export.stderr)
        self.new_service().start()
        run_shell(input=export.stdout, check=True)
        self.assertEqual(self.show("app")["properties"], {"fake": "kept"})

    def shop(self):
        self.new_service().start()
        self.do("group create db", "group create web", "group set web Priority=3000", "group depend web db",
                f"resource create disk --group web {DUMMY} fake=dummy",
                "resource create app --group web --type 'Generic Application' 'CommandLine=sleep 1000' CurrentDirectory= IsAlivePollInterval=2s",
                "resource depend app disk")
        return self.done("export")

    def test_only_what_differs_from_the_defaults(self):
        self.assertEqual([line for line in self.shop().splitlines() if line[0] != "#"], r"""
set -e # a shell stops at the first error
clusport group create --or-update 'db'
clusport group create --or-update 'web'
clusport group set 'web' \
    'Priority=3000'
clusport resource create --or-update 'app' --group 'web' --type 'Generic Application' \
    'CommandLine=sleep 1000' \
    'CurrentDirectory='
clusport resource set --common 'app' \
    'IsAlivePollInterval=2000'
clusport resource create --or-update 'disk' --group 'web' --type 'ocf:heartbeat:Dummy' \
    'fake=dummy'
clusport resource depend --or-update 'app' 'disk'
clusport group depend --or-update 'web' 'db'
""".strip().splitlines())
        self.assertRegex(run("export").stderr, r"\A.*warning: .*commands.*: CommandLine of 'app'; .*\n\Z")
        self.assertEqual(run("export", "db").stderr, "")
        self.done("resource", "set", "app", "Environment=KEY=hunter2")
        self.done("resource", "create", "mail", "--group", "Cluster Group", "--type", "Network Name", "--unchecked", "Password=hunter2")
        result = run("export")
        for text in result.stdout.splitlines()[1], result.stderr:
            self.assertIn("contains secrets: Password of 'mail', Environment of 'app'", text)
            self.assertNotIn("hunter2", text)
        self.done("resource", "set", "app", "CommandLine=login --password=hunter2")
        self.assertRegex(run("export").stderr, "contains secrets: .*CommandLine of 'app'")

    def test_what_a_script_would_lose_is_named(self):
        script = self.shop() + "clusport resource set app CurrentDirectory=/tmp\r\n"
        self.assertIn("warning: the last argument ends with a carriage return", run_shell(input=script).stderr)
        self.after_a_set("db")
        self.assertIn("left out: the set of groups 'bases'", run("export").stderr)

    def test_a_run_that_broke_off_is_repeated(self):
        script = self.shop()
        lines = re.findall(r"(?:.*\\\n)*.*\n", script)
        for count in range(lines.index("#\n") + 1, len(lines) + 1):
            for group in "web", "db":
                self.done("group", "delete", group, "--recursive")
            for text in "".join(lines[:count]), script:
                result = run_shell(input=text)
                self.assertEqual((result.returncode, result.stderr), (0, ""))
            self.assertEqual(self.done("export"), script)

    def test_a_second_run_resets_nothing(self):
        script = self.shop()
        self.done("resource", "set", "app", "StopSignal=INT", "RestartThreshold=9", "Environment=A=1")
        by_hand = self.done("export")
        self.assertRegex(run_shell(input=script.replace("sleep 1000", "sleep 1001")).stdout, r"\napp updated\napp set\ndisk unchanged\n")
        self.assertEqual(self.done("export"), by_hand.replace("sleep 1000", "sleep 1001"))
        update = "resource", "create", "app", "--or-update", "StopSignal=HUP"
        self.assertIn("exists in group 'web', not in 'db'", self.refused(1, *update, "--group", "db", "--type", "Generic Application"))
        self.assertIn("exists with the type 'Generic Application'", self.refused(1, *update, "--group", "web", "--type", "Network Name"))
        self.assertEqual(self.show("app")["properties"]["StopSignal"], "INT")
        self.assertEqual(self.done(*update, "--group", "WEB", "--type", "generic application"), "app updated\n")

    def test_what_the_release_exported_runs_as_before(self):
        """It has names that look alike, and values outside Microsoft's ranges."""
        self.new_service().start()
        done = run_shell(input="#!/bin/sh\n" + EXPORTED_BY_THE_RELEASE)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("'web ' looks like 'web'", done.stderr)
        self.assertEqual(self.show("web", "group")["common"]["Priority"], 4000)
        self.assertEqual(self.show("gr\u00f6\u00dfer")["common"]["IsAlivePollInterval"], 5)
        self.assertIn("'Priority=4000'", self.done("export"))


if __name__ == "__main__":
    main()
