#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Every subcommand but `watch` and `wait`, in text and JSON, against a real service with real agents."""

import json
import os
import pty
import re
import signal
import subprocess
import tempfile
import urllib.error
from pathlib import Path

from commands import DUMMY, USER, CommandTest, open_url, run, run_shell
from files import read, write
from harness import CLUSPORT, LIMIT, SOURCE, main, until


class CommandLine(CommandTest):
    def test_mistakes_are_explained(self):
        for arguments, wanted in {
                ("group", "depends"): "there is no 'depends'; there are: list, show, create,",
                ("group",): "missing action; choose one of: list, show,",
                ("group", "depend", "web"): "EARLIER-GROUP is missing\nUsage: clusport group depend GROUP EARLIER-GROUP [--or-update]\n",
                ("node", "show"): "NODE is missing",
                ("group", "list", "web"): "'web' is not understood",
                ("network", "show", "Cluster", "Network"): "names with blanks need quotes",
                ("status", "web", "shop"): "'shop' is not understood",
                ("watch", "--object", "reso/x"): "--object is TYPE",
                ("status", "--no-such"): "'--no-such' is not understood",
                ("group", "stop", "web", "--timeout", "soon"): "Usage: clusport group offline GROUP [--wait]",
                ("resource", "create", "disk", "--group", "web"): "--type is missing",
                ("node", "pause", "node1", "--to", "node1"): "--to needs --drain",
                ("node", "pause", "node1", "--wait"): "--wait needs --drain",
        }.items():
            self.assertIn(wanted, self.refused(2, *arguments))
        for command, name in (("group", "nothing"), ("resource", "nothing"), ("node", "nothing"), ("network", "eth0")):
            self.assertIn(f"Try 'clusport {command} list'.", self.refused(1, command, "show", name))

    def test_each_refusal_says_why(self):
        lower, upper = self.dummy("lower"), self.dummy("upper")
        self.done("group", "create", "apart")
        self.addCleanup(self.done, "group", "delete", "apart", "--recursive")
        self.done("resource", "create", "distant", "--group", "apart", "--type", "ocf:heartbeat:Dummy")
        self.done("resource", "depend", upper, lower)
        for arguments, wanted in {
                ("group", "create", "apart"): "there is already an object of this kind with the name 'apart'",
                ("group", "delete", self.group): f"still has: lower, upper; to delete them too: clusport group delete "
                                                 f"'{self.group}' --recursive",
                ("resource", "delete", lower): "these depend on 'lower': upper",
                ("resource", "depend", lower, "distant"): "clusport resource move 'lower' --group 'apart'",
                ("resource", "set", lower, "--common", "Class=1"): "'Class' cannot be set",
                ("resource", "set", lower, "--common", "RestartAction=9"): "'RestartAction' does not take this value",
                ("resource", "set", lower, "--common", "Color=red"): "no property 'Color'; resource 'lower' has the properties",
        }.items():
            self.assertIn(wanted, self.refused(1, *arguments))
        self.done("resource", "undepend", upper, lower)
        self.done("resource", "online", upper, "--wait")
        self.assertIn("depend on online", self.refused(1, "resource", "depend", upper, lower))
        self.assertIn("clusport resource offline 'upper' --wait", self.refused(1, "resource", "delete", upper))

    def test_a_refusal_names_a_few(self):
        for name in "abcdefgh":
            self.dummy(name)
        self.assertIn("still has: a, b, c, d, e, f, g, h; to", self.refused(1, "group", "delete", self.group))
        self.dummy("i")
        self.assertIn("still has: a, b, c, d, e, f, g, h, ...; to", self.refused(1, "group", "delete", self.group))

    def test_an_event_of_many_dependents_names_the_new_one(self):
        base = self.dummy("base")
        for name in "abcdefghij":
            self.done("resource", "depend", self.dummy(name), base)
        self.assertIn("h and 1 more → j, a, b, c, d, e, f, g and 2 more",
                      self.history_text("--filter", "resource.dependents"))

    def test_a_problem_says_its_cause_once(self):
        self.scripted("broken", "[ $1 != Online ]")
        self.done("resource", "set", "broken", "--common", "RestartAction=0")
        self.refused(3, "group", "online", self.group, "--wait")
        text = self.done("status", self.group)
        self.assertEqual(text.count("Online gave exit code 1"), 1, text)
        self.assertIn("resource 'broken' is Failed; it will not restart automatically", text)
        self.assertRegex(text, r"\nbroken +Failed .* see above\n")

    def test_a_pending_group_is_waited_for(self):
        """Each action of the script waits until its file is there."""
        script = self.scripted("slow", "case $1 in Online | Offline) until [ -e $0.$1 ]; do sleep 0.1; done ;; esac")
        for action in ("Online", "Offline"):
            self.done("resource", action.lower(), "slow")
            self.assertIn(f"'slow' is {action}Pending; to wait for it: clusport wait --for state={action.lower()} resource 'slow'",
                          self.refused(1, "group", "online", self.group))
            write(f"{script}.{action}")
            self.await_state(action.lower(), "slow")

    def test_limits_of_values(self):
        name = self.dummy("limited")
        for value, stored in {"0": 0, "4294967294": 4294967294, "4294967295": 4294967295, "-1": 4294967295}.items():
            self.done("resource", "set", name, "--common", f"RestartDelay={value}")
            self.assertEqual(self.show(name)["common"]["RestartDelay"], stored)
        for value in ("4294967296", "-4294967296", "1x", "--1", ""):
            self.assertIn("does not fit", self.refused(2, "resource", "set", name, "--common", f"RestartDelay={value}"))
        self.done("resource", "set", name, "--unchecked", "größe_日本語=b", "fake=a")
        self.assertEqual(self.show(name)["properties"]["größe_日本語"], "b")
        self.assertIn("'FAKE' is given twice", self.refused(2, "resource", "set", name, "fake=a", "FAKE=b"))

    def test_columns(self):
        self.done("registry", "create", "Columns")
        self.addCleanup(self.done, "registry", "delete", "Columns")
        for name, value in {"a long name": "text", "b": ""}.items():
            self.done("registry", "set", "Columns", name, value)
        self.assertEqual(self.done("registry", "list", "Columns"),
                         "NAME         TYPE  VALUE\n"
                         "a long name  sz    text\n"
                         "b            sz\n")

    def test_version(self):
        self.assertRegex(self.done("version"), r"\d+\.\d+\.\d+")
        versions = self.json("version")
        commit = subprocess.run([os.path.join(SOURCE, "tools/commit")], capture_output=True, text=True).stdout.strip()
        for name in "clusport", "library", "service":
            self.assertRegex(versions[name], r"^\d+\.\d+\.\d+")
            self.assertRegex(versions[name + "_commit"], f"^{commit.removesuffix('-changed')}(-changed)?$")
        for name in "oldest_library", "oldest_service":
            self.assertRegex(versions[name], r"^\d+\.\d+\.\d+")

    def test_recover_one_node(self):
        for options in ((), ("--yes",), ("--join", "--yes")):
            said = self.refused(1, "recover", *options)
            self.assertIn("nothing was done: this cluster has one node", said)
        self.refused(2, "recover", "--now")

    def test_a_backup_replaces_no_other_file(self):
        with tempfile.TemporaryDirectory() as folder:
            self.done("backup", folder)
            file = Path(folder, "clusport.db")
            for content in b"my notes\n", file.read_bytes().replace(b"meta", b"mine"):
                file.write_bytes(content)
                self.assertIn("exists and is not a backup", self.refused(1, "backup", folder))
                self.assertEqual(file.read_bytes(), content)

    def test_backup(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(self.done("backup", os.path.relpath(folder)), f"{folder}/clusport.db saved\n")
            self.assertEqual(os.listdir(folder), ["clusport.db"])
            os.chmod(folder, 0o777)
            self.assertIn("others could", self.refused(1, "backup", folder))
        said = self.refused(1, "backup", folder)
        self.assertIn("there is no folder", said)
        self.assertIn(f"Try 'install -d -m 700 {folder}'.", said)
        self.assertIn("there is no folder '/", self.refused(1, "backup", "create"))
        self.assertIn("is not a folder", self.refused(1, "backup", "--restore", __file__))
        self.refused(2, "backup")
        self.refused(2, "backup", "")
        self.refused(2, "backup", folder, "--force")

    def test_status(self):
        self.dummy("status-r")
        text = self.done("status")
        for word in ("testcluster", "node1", "status-r", self.group):
            self.assertIn(word, text)
        status = self.json("status")
        self.assertEqual(status["cluster"], "testcluster")
        self.assertFalse(status["stale"])
        self.assertIs(status["quorate"], True)
        self.assertIn("with quorum", text)
        self.assertGreater(status["revision"], 0)
        self.assertIn("node1", [n["name"] for n in status["nodes"]])
        self.assertIn("status-r", [r["name"] for r in status["resources"]])
        self.assertEqual(status["journals"], {"nodes": [], "leader": "", "away": ""})
        self.assertNotIn("JOURNAL", text)
        part = self.json("status", self.group)
        self.assertEqual([r["name"] for r in part["groups"] + part["resources"]], [self.group, "status-r"])
        self.assertEqual(part["nodes"], [])
        self.refused(1, "status", "no such thing")
        self.assertEqual(self.json("status", "")["resources"], status["resources"])

    def test_long_names(self):
        group, resource = "g" * 256, "r" * 256
        self.done("group", "create", group)
        self.addCleanup(self.done, "group", "delete", group, "--recursive")
        self.done("resource", "create", resource, "--group", group, "--type", "ocf:heartbeat:Dummy")
        self.assertEqual(self.show(resource)["group"], group)
        self.assertEqual(self.show(group, "group")["resources"], [resource])
        self.assertIn(resource, [r["name"] for r in self.json("resource", "list")["resources"]])

    def test_group(self):
        self.assertIn(self.group, self.done("group", "list"))
        groups = {g["name"]: g for g in self.json("group", "list")["groups"]}
        self.assertEqual(groups[self.group]["state"], "Offline")
        self.assertEqual(groups[self.group]["owner"], "node1")
        self.refused(1, "group", "create", self.group.upper())
        self.refused(1, "group", "show", "no such group")
        self.done("group", "rename", self.group, "renamed")
        self.assertEqual(self.show("RENAMED", "group")["name"], "renamed")
        self.done("group", "rename", "renamed", self.group)
        self.dummy("group-r")
        self.done("group", "online", self.group, "--wait", "--timeout", "30s")
        self.assertEqual(self.show(self.group, "group")["state"], "Online")
        self.refused(1, "group", "delete", self.group)
        self.refused(1, "group", "move", self.group)
        self.done("group", "offline", self.group, "--wait", "--timeout", "30s")
        self.assertIn("state: Offline", self.done("group", "show", self.group))

    def test_group_order(self):
        self.done("group", "create", "earlier")
        self.done("group", "depend", self.group, "earlier")
        self.assertEqual(self.show(self.group, "group")["starts_after"], ["earlier"])
        self.assertIn("itself", self.refused(1, "group", "depend", "earlier", self.group))
        self.done("group", "undepend", self.group, "earlier")
        self.assertEqual(self.show(self.group, "group")["starts_after"], [])
        self.refused(2, "group", "depend", self.group)
        self.done("group", "delete", "earlier")

    def test_group_properties_and_owners(self):
        self.done("group", "set", self.group, "Priority=3000", "AntiAffinityClassNames='big disks' web")
        self.done("group", "owners", self.group, "node1")
        shown = self.show(self.group, "group")
        self.assertEqual(shown["common"]["Priority"], 3000)
        self.assertEqual(shown["common"]["AntiAffinityClassNames"], ["big disks", "web"])
        self.assertEqual(shown["preferred_owners"], ["node1"])
        self.assertIn("no property 'Color'", self.refused(1, "group", "set", self.group, "Color=red"))
        self.refused(2, "group", "set", self.group, "Priority=high")
        self.refused(1, "group", "owners", self.group, "node1", "node9")

    def test_possible_owners(self):
        name = self.dummy("owned")
        self.done("resource", "owners", name, "NODE1")
        self.assertEqual(self.show(name)["possible_owners"], ["node1"])
        self.assertIn("There is no such node", self.refused(1, "resource", "owners", name, "node9"))

    def test_an_application_is_left_alone_in_maintenance(self):
        """An upgrade of its package stops and starts it. A failure is noticed when the maintenance ends."""
        state = self.service.folder + "/upgraded.state"
        self.resource("upgraded", "ocf:heartbeat:Dummy", "state=" + state)
        self.done("resource", "set", "upgraded", "--common", "LooksAlivePollInterval=200", "RestartDelay=0")
        self.refused(2, "resource", "maintenance", "upgraded", "maybe")
        self.done("resource", "online", "upgraded", "--wait")
        self.done("resource", "maintenance", "upgraded", "on")
        since = str(self.revision())
        os.unlink(state)
        missed = run("watch", "--since", since, "--object", "resource/upgraded", "--count", "1", "--timeout", "1s")
        self.assertEqual(missed.returncode, 124, missed.stdout)
        self.done("resource", "maintenance", "upgraded", "off")
        seen = self.lines("watch", "--since", since, "--object", "resource/upgraded", "--filter", "resource.state", "--count",
                          "3", "--timeout", f"{LIMIT}s")
        self.assertEqual([event["new"] for event in seen], ["Failed", "OnlinePending", "Online"])

    def test_resource(self):
        name = self.dummy("resource-r")
        self.assertIn(name, self.done("resource", "list"))
        shown = self.show(name)
        self.assertEqual(shown["state"], "Offline")
        self.assertEqual(shown["type"], "ocf:heartbeat:Dummy")
        self.assertEqual(shown["group"], self.group)
        self.done("resource", "set", name, "fake=value one")
        self.assertEqual(self.show(name)["properties"]["fake"], "value one")
        self.done("resource", "set", name, "--common", "RestartDelay=250")
        self.assertEqual(self.show(name)["common"]["RestartDelay"], 250)
        self.refused(2, "resource", "set", name, "--common", "RestartDelay=soon")
        self.refused(2, "resource", "set", name, "=x")
        self.done("resource", "online", name, "--wait", "--timeout", "30s")
        self.assertIn("state: Online", self.done("resource", "show", name))
        self.refused(1, "resource", "delete", name)
        self.done("resource", "fail", name)
        self.await_state("online", name)
        self.done("resource", "offline", name, "--wait", "--timeout", "30s")
        self.done("resource", "rename", name, "resource-s")
        self.done("resource", "rename", "resource-s", name)
        self.refused(1, "resource", "create", "x", "--group", self.group, "--type", "No Such Type")
        self.refused(2, "resource", "create", "x")

    def test_secrets_come_from_standard_input(self):
        self.resources.append("safe")
        run(*f"resource create safe --group {self.group} {DUMMY} --unchecked --secret password fake=1".split(), input="a b=c\nmore", check=True)
        self.assertEqual(self.show("safe")["properties"], {"password": "a b=c", "fake": "1"})
        for wrong in (["--secret"], ["--secret", "password"], ["--secret", "password=x"]):
            result = run("resource", "set", "safe", *wrong, input="")
            self.assertEqual(result.returncode, 2)
            self.assertIn("standard input", result.stderr)

    def test_types_say_what_they_take(self):
        self.assertIn("A systemd unit", self.done("type", "list"))
        shown = self.done("type", "show", "physical disk")
        self.assertRegex(shown, r"Device +required +a path, LABEL=")
        self.assertRegex(shown, r"FSType +ext4 ")
        agent = {p["name"]: p for p in self.json("type", "show", "ocf:heartbeat:Filesystem")["properties"]}
        self.assertTrue(agent["device"]["required"])
        self.assertEqual(agent["run_fsck"]["default"], "auto")
        self.refused(1, "type", "show", "ocf:heartbeat:none")

        create = ("resource", "create", "typed", "--group", self.group, "--type", "Physical Disk", "Directory=/srv")
        self.assertIn("it has Device, Directory, FSType, Options", self.refused(2, *create, "Devcie=/dev/sdb"))
        self.assertIn("needs Device=VALUE (a path,", self.refused(2, *create))
        self.refused(1, "resource", "show", "typed")
        self.resources.append("typed")
        self.done(*create, "Device=/dev/sdb", "FSType=xfs")
        self.done("resource", "set", "typed", "--unchecked", "Owner=us")
        self.done("resource", "set", "typed", "--common", "RestartDelay=5")
        self.done("resource", "unset", "typed", "FSType", "Owner")
        self.done("resource", "unset", "typed", "--common", "RestartDelay")
        after = self.show("typed")
        self.assertEqual(after["properties"], {"Device": "/dev/sdb", "Directory": "/srv", "FSType": "ext4", "Options": "",
                                               "EndProcesses": "true", "IgnoreWriters": ""})
        self.assertNotEqual(after["common"]["RestartDelay"], 5)
        self.done("resource", "unset", "typed", "Device")
        self.assertIn("Device is not set; to set it: clusport resource set 'typed' Device=VALUE",
                      self.refused(3, "resource", "online", "typed", "--wait"))

    def test_a_restart_goes_on_without_its_command(self):
        self.resource("slow", "ocf:pacemaker:Dummy", "op_sleep=0.3")
        self.done("resource", "online", "slow", "--wait")
        since = str(self.revision())
        with subprocess.Popen([CLUSPORT, "resource", "restart", "slow"]) as restart:
            self.done("watch", "--since", since, "--filter", "resource.state", "--object", "resource/slow", "--count", "1")
            restart.send_signal(signal.SIGINT)
        self.await_state("online", "slow")

    def test_what_could_not_be_stopped_is_deleted_by_force(self):
        self.scripted("stuck", "case $1 in Offline | Terminate) exit 1 ;; esac")
        self.done("resource", "online", "stuck", "--wait")
        self.refused(3, "resource", "offline", "stuck", "--wait")
        self.assertIn("'stuck' may still run", self.refused(1, "resource", "delete", "stuck"))
        self.assertIn("resource 'stuck' failed", self.refused(3, "group", "delete", self.group, "--recursive"))
        self.done("resource", "delete", "stuck", "--force")
        self.refused(1, "resource", "show", "stuck")

    def test_both_reasons_when_the_stop_after_a_failure_fails(self):
        self.scripted("broken", "exit 1")
        self.refused(3, "resource", "online", "broken", "--wait")
        shown = self.done("resource", "show", "broken")
        self.assertIn("it did not start: Online gave exit code 1; then it did not stop: Terminate gave exit code 1", shown)
        self.done("resource", "delete", "broken", "--force")

    def test_export_makes_the_group_again(self):
        self.dummy("it's a \"disk\"")
        self.dummy("app")
        self.done("resource", "set", "app", "fake=a  b $HOME")
        self.done("resource", "set", "app", "--common", "RestartThreshold=7", "Description=x y")
        self.done("resource", "depend", "app", "it's a \"disk\"")
        self.done("group", "create", "later")
        self.addCleanup(self.done, "group", "delete", "later")
        self.done("group", "depend", "later", self.group)
        self.assertIn(f"clusport group depend --or-update 'later' '{self.group}'\n", self.done("export"))
        self.done("group", "create", "--", "-odd")
        self.addCleanup(self.done, "group", "delete", "--", "-odd")
        self.done("group", "depend", "--", "later", "-odd")
        self.assertIn("clusport group depend --or-update -- 'later' '-odd'\n", self.done("export"))
        self.assertIn(f"left out of 'later': it starts after '{self.group}'", run("export", "later").stderr)
        self.done("group", "set", self.group, "Priority=3000", "AntiAffinityClassNames='big disks' \"it's\" web")
        commands = self.done("export", self.group)
        self.assertNotIn("PersistentState", commands)  # else the group starts halfway through
        self.assertNotIn("group depend", commands)
        for name in reversed(self.resources):
            self.done("resource", "delete", name)
        self.done("group", "delete", self.group)
        run_shell(input=commands, check=True)
        self.assertEqual(self.done("export", self.group), commands)
        app = self.show("app")
        self.assertEqual(self.show(self.group, "group")["common"]["AntiAffinityClassNames"],
                         ["big disks", "it's", "web"])
        self.assertEqual(app["properties"]["fake"], "a  b $HOME")
        self.assertEqual(app["common"]["RestartThreshold"], 7)
        self.assertEqual(app["depends_on"], ["it's a \"disk\""])

    def test_drained_node(self):
        """The groups stay on the only node, and the command does not claim that they have left."""
        name = self.dummy("stays")
        self.done("resource", "online", name, "--wait")
        self.addCleanup(run, "node", "resume", "node1")
        self.assertEqual(self.json("node", "pause", "node1", "--drain")["running"], [name])
        self.done("node", "resume", "node1")
        self.assertIn("the cluster has no other node", self.refused(3, "node", "pause", "node1", "--drain", "--wait"))

    def test_node(self):
        self.assertIn("node1", self.done("node", "list"))
        self.assertEqual(self.json("node", "list")["nodes"][0]["state"], "Up")
        self.done("node", "pause", "node1")
        self.assertEqual(self.show("1", "node")["name"], "node1")
        self.assertIn("paused: node1; `clusport node resume NODE`", self.refused(1, "group", "online", self.group))
        self.assertEqual(self.show("node1", "node")["state"], "Paused")
        self.done("node", "resume", "node1")
        self.assertIn("state: Up", self.done("node", "show", "node1"))
        self.refused(1, "node", "resume", "node1")
        self.refused(1, "node", "show", "node9")

    def test_network(self):
        self.assertIn("KIND", self.done("network", "list"))
        self.assertIsInstance(self.json("network", "list")["networks"], list)
        self.refused(1, "network", "show", "no such network")

    def test_registry(self):
        key = "Software\\Test"
        self.done("registry", "create", key)
        self.done("registry", "set", key, "text", "häus")
        self.done("registry", "set", key, "number", "42", "--type", "dword")
        self.assertEqual(self.json("registry", "get", key, "text")["value"], "häus")
        self.assertEqual(self.json("registry", "get", key, "number")["value"], 42)
        self.assertIn("häus", self.done("registry", "list", key))
        names = [e["name"] for e in self.json("registry", "list", key)["entries"]]
        self.assertEqual(sorted(names), ["number", "text"])
        self.done("registry", "set", key, "n" * 16383, "1")
        self.assertIn("n" * 16383, [e["name"] for e in self.json("registry", "list", key)["entries"]])
        self.done("registry", "delete", key, "n" * 16383)
        self.done("registry", "delete", key, "text")
        self.refused(1, "registry", "get", key, "text")
        self.refused(2, "registry", "set", key, "n", "many", "--type", "dword")
        self.refused(2, "registry", "set", key, "n", "1", "2", "3")
        self.assertIn("it has subkeys", self.refused(1, "registry", "delete", "Software"))
        self.done("registry", "delete", key)
        self.refused(1, "registry", "list", key)

    def test_an_event_tells_all(self):
        self.dummy("makes its type known")
        since = self.revision()
        self.done("registry", "set", "Told", "v", "1")
        self.done("registry", "set", "Told", "v", "2")
        name = self.dummy("told")
        self.done("resource", "set", name, "fake=a")
        self.done("resource", "set", name, "fake=b")
        lines = self.history_text(since=since).splitlines()
        self.assertEqual([re.sub("^[0-9:]+ +[0-9]+ ", "", line).replace(f" (request by {USER})", "").split(None, 2)
                          for line in lines],
                         [["registry.name", "Told", "Told"], ["registry.value", "Told\\v", "1"],
                          ["registry.value", "Told\\v", "1 → 2"], ["resource.added", name, "Offline"],
                          ["group.resource-gained", self.group, name], ["resource.private-property", name, "fake: a"],
                          ["resource.private-property", name, "fake: a → b"]])
        events = self.history(since=since)
        self.assertEqual([e["revision"] for e in events], list(range(since + 1, since + 8)))
        self.assertEqual([e["last"] for e in events], [True, True, True, False, True, True, True])
        for e in events:
            self.assertEqual(e["transaction"], e["revision"] - (e["kind"] == "group.resource-gained"))
            self.assertRegex(e["time"], r"^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z$")
            self.assertEqual([e["actor"].get(key) for key in ("node", "reason", "program", "uid")],
                             ["node1", "request", "clusport", os.getuid()])
        keys = "v1", "name", "id", "value_name", "parent", "node", "group", "owner", "type", "old", "new"
        group, resource = events[4]["id"], events[3]["id"]
        self.assertEqual([events[2].get(key) for key in keys],
                         ["REGISTRY_VALUE", "Told", "Told", "v", None, None, None, None, None, "1", "2"])
        self.assertEqual([events[6].get(key) for key in keys],
                         ["RESOURCE_PROPERTY", name, resource, None, group, "1", self.group, "node1",
                          "ocf:heartbeat:Dummy", {"fake": "a"}, {"fake": "b"}])
        for wanted in name, resource.upper():
            self.assertEqual([e["revision"] - since for e in self.history("--object", "resource/" + wanted, since=since)], [4, 6, 7])
        self.done("registry", "delete", "Told")

    def completions(self, *words):
        script = """
            source /usr/share/bash-completion/bash_completion
            source "$1"; shift
            COMP_LINE="$*"; COMP_POINT=${#COMP_LINE}; COMP_WORDS=()
            for word; do # as bash does it, each colon is a word
                while [[ $word == *:* ]]; do COMP_WORDS+=(${word%%:*} :); word=${word#*:}; done
                COMP_WORDS+=("$word")
            done
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _clusport; printf '%s\\n' "${COMPREPLY[@]}" """
        result = run_shell("-c", script, "bash", f"{SOURCE}/src/cli/clusport.bash", "clusport", *words, shell="bash")
        return result.stdout.split("\n")[:-1]

    def test_completion(self):
        commands = [c for c in self.completions("") if c]
        self.assertEqual(sorted(commands), sorted(line.split()[0] for line in self.done("--help").split("Commands:")[1]
                                                  .split("Options:")[0].strip().splitlines()))
        self.assertEqual(self.completions("wa"), ["watch", "wait"])
        self.assertIn(self.group, self.completions("group", "delete", self.group[:3]))
        self.assertEqual(self.completions("watch", "--filter", "resource.s"), ["resource.state"])
        self.assertIn("Physical\\ Disk", self.completions("resource", "create", "x", "--type", "P"))
        self.assertIn("heartbeat:Dummy", self.completions("type", "show", "ocf:"))  # bash replaces the text after a colon
        self.assertEqual(self.completions("resource", "create", "x", "--type", "ocf:heartbeat:Dum"), ["Dummy"])
        self.assertEqual(self.completions("resource", "create", "x", "--type", "Physical\\ Disk", "Dev"), ["Device="])
        self.assertEqual(self.completions("resource", "set", self.dummy("complete me"), "st"), ["state="])
        self.assertEqual(self.completions("resource", "set", "complete\\ me", "--common", "Pend"), ["PendingTimeout="])
        self.assertEqual(self.completions("resource", "unset", "complete\\ me", "Pend"), ["PendingTimeout"])
        self.assertEqual(self.completions("resource", "create", "x", "--type", "Physical\\ Disk", "Pend"), ["PendingTimeout="])
        self.assertEqual(self.completions("group", "set", self.group, "Prio"), ["Priority="])
        self.resource("shown", "ocf:heartbeat:Filesystem", "--unchecked", "device=/dev/none")
        self.assertEqual(self.completions("resource", "set", "shown", "dev"), ["device="])

    def test_control_characters(self):
        evil = "\x1b]0;owned\x07\x9b31m\x7f'\r"
        shown = r"\u001b]0;owned\u0007\u009b31m\u007f'\u000d"
        name = self.dummy("control")
        revision = self.revision()
        self.done("resource", "set", name, "state=/run/" + evil)
        program = os.path.join(self.service.folder, "e\x1b[7mvil")
        os.symlink(CLUSPORT, program)
        watcher = self.spawn_program(program, "watch", "--filter", "node.state")
        self.await_port(watcher)
        outputs = {
            "show": self.done("resource", "show", name),
            "json": self.done("resource", "show", name, "--format", "json"),
            "export": self.done("export", self.group),
            "ports": self.done("ports"),
            "watch": self.history_text(since=revision),
            "error": self.refused(1, "group", "show", evil),
        }
        watcher.terminate()
        watcher.wait(LIMIT)
        for output in outputs.values():
            self.assertNotRegex(output, "[\x00-\x09\x0b-\x1f\x7f-\x9f]")
        for which in ("show", "error"):
            self.assertIn(shown, outputs[which])
        self.assertIn(r"e\u001b[7mvil", outputs["ports"])
        self.assertEqual(json.loads(outputs["json"])["properties"]["state"], "/run/" + evil)
        again = outputs["export"].replace("\\\n", "").replace("clusport resource create", "printf %s").splitlines()
        whole = subprocess.run(["sh"], input="\n".join(line for line in again if line.startswith("printf")), text=True,
                               capture_output=True, timeout=LIMIT).stdout
        self.assertIn("state=/run/" + evil.replace("\r", "\n"), whole)

    def test_what_moves_along_is_named(self):
        self.done("group", "create", "other")
        for name in "below", "above":
            self.dummy(name)
        self.done("resource", "depend", "above", "below")
        self.assertIn("below, above moved", self.done("resource", "move", "below", "--group", "other"))
        self.assertEqual(self.show("above")["group"], "other")
        self.done("resource", "move", "below", "--group", self.group)
        self.done("group", "delete", "other")

    def test_what_a_start_waits_for(self):
        script = self.scripted("first", "case $1 in Online) read line <$0.go; : >$0.runs;; Offline | Terminate) rm -f $0.runs;;\n"
                                        "*) test -e $0.runs;; esac")
        os.mkfifo(f"{script}.go")
        self.done("resource", "depend", self.dummy("second"), "first")
        said = self.refused(124, "group", "online", self.group, "--wait", "--timeout", "1s")
        self.assertIn("resource 'first' is OnlinePending: its start has not ended yet", said)
        self.assertIn("resource 'second' is OnlinePending: waits until 'first' is online", said)
        write(f"{script}.go", "\n")
        self.await_state("online", self.group, "group")

    def test_events_are_documented(self):
        """Real events have the fields of their kind's sample, except those that only some events have."""
        section = read(f"{SOURCE}/docs/man/clusport-events.7.md").split("\n## FIELDS")[1].split("\n## ")[0]
        fields = set(re.findall(r"`(\w+)`", "".join(re.findall(r"(?m)^- .*", section))))
        samples = {sample["kind"]: sample for sample in self.parse(read(f"{SOURCE}/docs/man/event-samples.jsonl"))}
        self.assertLessEqual(set().union(*samples.values()), fields)
        since = self.revision()
        name = self.dummy("documented")
        self.done("resource", "online", name, "--wait")
        self.done("resource", "set", name, "state=/tmp/x")
        self.done("resource", "offline", name, "--wait")
        events = self.history()
        self.assertGreater(len(events), 20)
        for event in events:
            self.assertLessEqual(set(event), fields)
            differing = set(event) ^ set(samples[event["kind"]])
            if event["revision"] > since:
                self.assertLessEqual(differing, {"old", "new", "detail", "failure"}, event)

    def test_commands_that_run_for_long_end_cleanly(self):
        """Other programs test them in detail, but only this one runs under the sanitizers, which report through the exit code."""
        serve = self.spawn("serve", "--listen", "127.0.0.1:0", "--listen", self.service.folder + "/web")
        url = serve.stdout.readline().strip()
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        top = self.spawn("top", stdin=slave, stdout=slave)
        os.close(slave)
        since = str(self.revision())
        with open_url(url + "api/v1/events") as events:
            self.done("resource", "online", self.dummy("long"), "--wait")
            until(lambda: b'"new":"Online"' in events.readline())
            for path in "metrics", "status":
                with open_url(url + path) as page:
                    self.assertIn(b'"long"', page.read())
            self.assertRaises(urllib.error.HTTPError, open_url, url + "api/v1/events?filter=none")
            serve.terminate()
            self.assertEqual((serve.communicate(timeout=LIMIT)[1], serve.returncode), ("", 0))
        until(lambda: b"Online" in os.read(master, 65536))
        os.write(master, b"q")
        with self.assertRaises(OSError):  # the terminal has no program left
            while os.read(master, 65536):
                pass
        self.assertEqual((top.stderr.read(), top.wait(LIMIT)), ("", 0))
        for options in ("--exec", "exit 3", "--retry", "0", "--once-per-cluster", "long"), ("--pipe", "cat", "--position", self.service.folder + "/long"):
            self.done("watch", "--since", since, "--count", "5", "--filter", "resource.*", "--filter", "group.*", *options)

    def test_no_service(self):
        environment = dict(os.environ, CLUSPORT_SOCKET="/nonexistent/socket")
        result = run("group", "list", env=environment)
        self.assertEqual(result.returncode, 1)
        self.assertIn("/nonexistent/socket", result.stderr)
        elsewhere = run("status", env=environment)
        self.assertEqual((elsewhere.returncode, elsewhere.stdout), (1, ""), "the usual folder may be another cluster's")
        stale = run("status", "--state", self.service.state, "--format", "json", env=environment)
        self.assertEqual(stale.returncode, 1, "a stale answer is not a good one")
        status = json.loads(stale.stdout)
        self.assertTrue(status["stale"])
        self.assertIsNone(status["quorate"])
        self.assertIn("node1", [n["name"] for n in status["nodes"]])

    def test_output_that_is_lost_is_an_error(self):
        for arguments in ["status"], ["group", "list"], ["--format", "json", "status"]:
            with open("/dev/full", "w") as full:
                result = subprocess.run([CLUSPORT, *arguments], stdout=full, stderr=subprocess.PIPE, text=True)
            self.assertEqual(result.returncode, 1)
            self.assertIn("could not be written", result.stderr)


if __name__ == "__main__":
    main()
