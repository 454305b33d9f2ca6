#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The command line accepts numbers, times, options and names in the forms that people type, and explains their mistakes."""

import datetime
import json
import os
import subprocess

from commands import CommandTest, run, run_shell
from harness import CLUSPORT, main


class Input(CommandTest):
    def common(self, name, value):
        self.done("resource", "set", "typed", "--common", f"{name}={value}")
        return self.show("typed")["common"][name]

    def warning(self, *arguments):
        result = run(*arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stderr

    def test_times_have_units(self):
        self.dummy("typed")
        for value, ms in {"2500": 2500, "60s": 60000, "60 s": 60000, "5m": 300000, "1 min": 60000, "0,5m": 30000, "1.5s": 1500,
                          "1h 30m": 5400000, "2 Hours": 7200000, "010": 10, "0x10": 16, "+0x10": 16, "1e3": 1000}.items():
            self.assertEqual(self.common("PendingTimeout", value), ms, value)
        for value in "1,500s", "soon", "5x", "5m 3", "0.5ms", "inf", "50d", "s", "":
            self.assertIn("does not fit", self.refused(2, "resource", "set", "typed", "--common", f"PendingTimeout={value}"))
        result = run("resource", "set", "typed", "--common", "PendingTimeout=60")
        self.assertIn("PendingTimeout=60 is 60 ms; for seconds: PendingTimeout=60s", result.stderr)
        self.assertIn("PendingTimeout: 60 ms\n", self.done("resource", "show", "typed"))
        self.common("PendingTimeout", "3m")
        self.assertIn("PendingTimeout: 180000 ms (3 min)\n", self.done("resource", "show", "typed"))
        for value, hours in {"2d": 48, "3h": 3, "08": 8}.items():
            self.done("group", "set", self.group, f"FailoverPeriod={value}")
            self.assertEqual(self.show(self.group, "group")["common"]["FailoverPeriod"], hours)
        self.assertIn("steps of 1 h", self.refused(2, "group", "set", self.group, "FailoverPeriod=90m"))
        self.done("group", "set", self.group, "FailbackWindowStart=22:00")
        self.assertEqual(self.show(self.group, "group")["common"]["FailbackWindowStart"], 22)
        self.assertIn("'1,500' is not a duration", self.refused(2, "wait", "--for", "service", "--timeout", "1,500"))

    def test_large_numbers_have_no_sign(self):
        self.done("registry", "set", "", "large", "18446744073709551615", "--type", "qword")
        self.addCleanup(self.done, "registry", "delete", "", "large")
        self.assertIn("value: 18446744073709551615\n", self.done("registry", "get", "", "large"))
        self.assertRegex(self.done("registry", "list"), "large +qword +18446744073709551615\n")
        shown = self.json("registry", "get", "", "large")
        self.assertEqual((shown["value"], shown["value_digits"]), (-1, "18446744073709551615"))
        self.assertEqual(self.history("--filter", "registry.value")[-1]["new_digits"], "18446744073709551615")
        self.assertIn(" 18446744073709551615 ", self.history_text())

    def test_mistakes_get_a_suggestion(self):
        self.dummy("typed")
        for arguments, meant in {
                ("gruop", "list"): "group",
                ("resource", "crate", "x"): "create",
                ("group", "remove", "x"): "delete",
                ("group", "online", self.group, "--wiat"): "--wait",
                ("resource", "create", "x", "--gruop=y", "--type", "z"): "--group",
                ("watch", "--filtr", "x"): "--filter",
                ("status", "--hots", "x"): "--host",
                ("--formt", "json", "status"): "--format",
                ("wait", "--for", "state=onlin", "resource", "typed"): "Online",
                ("watch", "--filter", "state"): "resource.state",
                ("watch", "--filter", "group"): "group.*",
                ("resource", "set", "typed", "stat=5"): "state",
        }.items():
            self.assertIn(f"did you mean '{meant}'?", self.refused(2, *arguments))
        self.assertIn("did you mean 'PendingTimeout'?",
                      self.refused(1, "resource", "set", "typed", "--common", "PendingTimout=5"))
        self.assertIn("did you mean 'RestartDelay'?",
                      self.refused(1, "resource", "unset", "typed", "--common", "RestartDely"))
        self.assertIn("did you mean 'Priority'?", self.refused(1, "group", "set", self.group, "Prioriy=5"))
        self.assertIn("did you mean 'AddEvictDelay'?", self.refused(1, "cluster", "set", "--common", "AddEvictDely=5"))
        self.assertNotIn("did you mean", self.refused(2, "frobnicate"))
        self.assertIn("did you mean 'typed'?", self.refused(1, "resource", "show", "tpyed"))
        self.assertIn("clusport group create web", self.refused(2, "create", "group", "web"))
        create = ("resource", "create", "x", "--group", self.group, "--type")
        for kind, meant in {"IP": "IP Address", "physical disc": "Physical Disk", "nginx": "ocf:heartbeat:nginx", "ocf:heartbeat:ngnix": "ocf:heartbeat:nginx"}.items():
            self.assertIn(f"did you mean '{meant}'?", self.refused(1, *create, kind))
        self.assertIn("a property must be NAME=VALUE, not '10.0.0.1'", self.refused(2, *create, "IP Address", "10.0.0.1"))

    def test_habits_of_other_tools(self):
        self.dummy("typed")
        self.done("resource", "restart", "typed", "--wait", "--timeout", "30s")
        self.done("wait", "--for", "online", "resource", "typed")
        self.assertIn('"cluster"', self.done("status", "--format", "JSON"))
        self.done("cluster", "set", "--common", "QuarantineDuration=3h", "ShutdownTimeoutInMinutes=1h")
        self.assertEqual(self.json("cluster", "show")["common"]["ShutdownTimeoutInMinutes"], 60)
        self.assertIn("QuarantineDuration: 10800 s (3 h)\n", self.done("cluster", "show"))

    def test_a_second_request_waits_for_the_first(self):
        self.resource("slow", "ocf:pacemaker:Dummy", "op_sleep=0.5")
        for kind, name in ("resource", "slow"), ("group", self.group):
            self.done(kind, "online", name)
            self.done(kind, "online", name, "--wait")
            self.done(kind, "offline", name)
            self.done(kind, "offline", name, "--wait")

    def test_two_dashes_end_the_options(self):
        """This holds for every command, also where a command has options of its own."""
        name = "--odd"
        self.done("group", "create", "--", name)
        self.done("resource", "create", "--group=--odd", "--type=ocf:heartbeat:Dummy", "--", "--r", "fake=1")
        for arguments in (("resource", "set", "--common", "--", "--r", "RestartDelay=5"), ("resource", "unset", "--", "--r", "fake"),
                          ("resource", "online", "--wait", "--", "--r"), ("wait", "--for", "state=online", "--", "resource", "--r"),
                          ("resource", "fail", "--", "--r"), ("resource", "--", "show", "--r"), ("top", "-1", "--"),
                          ("status", "--", "--r"), ("group", "offline", "--wait", "--", name),
                          ("watch", "--since", "0", "--count", "1", "--"), ("export", "--", name), ("node", "pause", "--", "node1"),
                          ("node", "resume", "--", "node1"), ("resource", "move", "--group", self.group, "--", "--r"),
                          ("registry", "set", "--", "", "--v", "--data"), ("registry", "delete", "--", "", "--v"),
                          ("resource", "delete", "--", "--r"), ("group", "delete", "--recursive", "--", name)):
            self.done(*arguments)
        self.done("registry", "set", "", "n", "--text")  # three arguments need no "--"
        self.assertIn("KEY, VALUE or DATA is missing", self.refused(2, "registry", "set", "--", "key", "value"))

    def test_data_and_names_may_begin_with_dashes(self):
        for data in "--verbose", "--cluster=shop", "--type", "--":
            for more in (), ("--type", "expand-sz"):
                self.done("registry", "set", "Shop", "Arguments", data, *more)
                self.assertEqual(self.json("registry", "get", "Shop", "Arguments")["value"], data)
        self.done("resource", "rename", self.dummy("dashed"), "--", "--odd")
        self.done("resource", "set", "--odd", "--unchecked", "--x=1")
        self.done("resource", "unset", "--odd", "--x")
        self.done("resource", "rename", "--odd", "dashed")
        self.assertEqual(self.show("dashed")["properties"], {})
        self.assertIn("did you mean '--common'", self.refused(2, "resource", "unset", "dashed", "--comon", "Description"))
        self.assertIn("nothing changes", self.warning("resource", "set", "dashed", "--common"))

    def test_a_refusal_names_the_limit(self):
        change = "resource", "set", self.dummy("limited")
        for arguments, said in (((*change, "--unchecked", *(f"p{i}=1" for i in range(4097))), r"4096 private properties.*\(error 1816\)"),
                                ((*change, "--unchecked", *(f"p{i}={'x' * 100000}" for i in range(6))), r"1 MiB.*\(error 1816\)"),
                                ((*change, "--common", "RestartAction=9"), "'RestartAction' .* from 0 to 2"),
                                (("cluster", "set", "--common", "SameSubnetThreshold=121"), "'SameSubnetThreshold' .* from 1 to 120"),
                                (("group", "create", "x" * 257), "at most 256 characters"),
                                (("group", "create", "a\tb"), "control character"),
                                (("registry", "create", "x" * 256), "1 to 255 characters")):
            self.assertRegex(self.refused(1, *arguments), said)

    def test_names_that_look_alike(self):
        self.done("group", "create", "büro")
        for name in "büro ", "bu\u0308ro", "B\u00dcRO\u200b", "  büro", "bür\u043e":
            self.assertIn("looks like 'büro'", self.warning("group", "create", name))
            self.done("group", "delete", name)
        self.assertEqual(self.warning("group", "rename", "büro", "BÜRO  "), "")  # it may look like itself
        self.done("group", "rename", "BÜRO  ", "büro")
        self.assertEqual(self.warning("group", "create", "büro ", "--force"), "")
        self.dummy("a-b")
        self.assertIn("looks like 'a-b'", self.warning("resource", "create", "a–b", "--group", self.group, "--type", "ocf:heartbeat:Dummy"))
        self.done("resource", "delete", "a–b")
        self.dummy("a b")
        self.assertNotIn("--force", self.done("export", self.group))
        self.assertIn("looks like 'a b'", self.warning("resource", "rename", "a-b", "a \u00a0b"))
        self.assertEqual(self.warning("resource", "rename", "a \u00a0b", "a  b", "--force"), "")
        self.assertEqual(self.done("export", self.group).count("Dummy' --force"), 2)
        self.done("resource", "rename", "a  b", "a-b")
        self.resources.append("a–b")
        self.done("resource", "create", "a–b", "--group", self.group, "--type", "ocf:heartbeat:Dummy", "--force")
        commands = self.done("export", "büro", "büro ")
        self.assertEqual(commands.count("group create --or-update --force"), 2)
        for name in "büro", "büro ":
            self.done("group", "delete", name)
        self.run_script(commands, "utf-8")
        self.assertEqual(self.done("export", "büro", "büro "), commands)
        for name in "büro", "büro ":
            self.done("group", "delete", name)

    def run_script(self, text, encoding):
        path = os.path.join(self.service.folder, "export.sh")
        with open(path, "w", encoding=encoding, newline="") as script:
            script.write(text)
        run_shell(path, check=True)

    def test_exported_scripts_as_editors_save_them(self):
        self.dummy("page")
        self.done("resource", "set", "page", "--common", "Description=two\nlines\r\n")
        commands = self.done("export", self.group)
        windows = commands.replace("\n", "\r\n")
        for text in commands, commands.rstrip():
            for encoding in "utf-8", "utf-8-sig":
                self.done("group", "delete", self.group, "--recursive")
                self.run_script(text, encoding)
                self.assertEqual(self.done("export", self.group), commands)
        self.done("group", "delete", self.group, "--recursive")
        before, path = self.revision(), os.path.join(self.service.folder, "windows.sh")
        for encoding in "utf-8", "utf-8-sig":
            with open(path, "w", encoding=encoding, newline="") as script:
                script.write(windows)
            for shell in "sh", "bash":
                result = run_shell(path, shell=shell)
                self.assertEqual((result.returncode, self.revision()), (2, before))
                self.assertIn("`clusport apply FILE`", result.stderr)
        self.done("apply", path)
        self.assertEqual(self.done("export", self.group), commands)

    def test_text_that_is_not_utf8(self):
        latin1 = os.fsdecode(b"B\xfcro")
        create = ("resource", "create", "half", "--group", self.group, "--type", "ocf:heartbeat:Dummy")
        for arguments in ("group", "create", latin1), ("export", latin1), (*create, "fake=" + latin1):
            self.assertIn("save the file as UTF-8", self.refused(2, *arguments))
        self.refused(1, "resource", "show", "half")
        self.assertEqual(json.loads(self.refused(2, "--format", "json", latin1))["error"], "there is no command 'B?ro'")

    def test_a_secret_from_a_file_of_windows(self):
        self.dummy("typed")
        subprocess.run([CLUSPORT, "resource", "set", "typed", "--secret", "fake"], input=b"a\rb\r\n", check=True)
        self.assertEqual(self.show("typed")["properties"]["fake"], "a\rb")

    def test_errors_are_json(self):
        for code, arguments in ((1, ("group", "show", "none")), (2, ("group", "show")), (2, ("nothing",)), (2, ("--socket",)),
                                (2, ("resource", "online", "--tiemout", "5")), (2, ("status", "--format", "xml")),
                                (1, ("status", "--socket", "/nonexistent/socket", "--state", "/nonexistent")),
                                (3, ("wait", "--for", "state=online", "resource", "none")),
                                (124, ("wait", "--for", "exists", "resource", "none", "--timeout", "10ms"))):
            result = run("--format", "json", *arguments)
            self.assertEqual(result.returncode, code, arguments)
            if "xml" in arguments:
                continue
            for line in result.stderr.splitlines():
                self.assertIsInstance(json.loads(line)["error"], str)
            self.assertTrue(result.stderr, arguments)
        error = json.loads(run("group", "show", "none", "--format=json").stderr)
        self.assertEqual((error["command"], error["code"], error["hint"]), ("group", 5013, "Try 'clusport group list'."))

    def test_events_since_a_time(self):
        self.done("group", "create", "brief")
        self.done("group", "delete", "brief")
        zone = dict(os.environ, TZ="Europe/Berlin")
        now = datetime.datetime.now(datetime.timezone.utc)
        for since in ("today", "yesterday", "yesterday 18:00", "1h ago", "2 min ago ", "90min", f"{now - datetime.timedelta(minutes=1):%Y-%m-%dT%H:%M:%S.5Z}",
                      f"{now - datetime.timedelta(days=3):%Y-%m-%d}", f"{now - datetime.timedelta(days=3):%A} 18:30:01"):
            if since == "today" and now.hour in (22, 23):
                continue  # midnight may have been a moment ago
            result = run("watch", "--since", since, "--timeout", "0", "--filter", "group.deleted", env=zone)
            self.assertIn("brief", result.stdout, (since, result.stderr))
        for since in "some day", "2026-02-30", "25:00", "1.5", "":
            self.assertIn("--since must be a revision, or a time", self.refused(2, "watch", "--since", since))
        self.assertIn("ambiguous", self.refused(2, "watch", "--since", "01/02/2026"))
        self.assertIn("in the future", self.refused(2, "watch", "--since", f"{now + datetime.timedelta(days=2):%Y-%m-%d}"))


if __name__ == "__main__":
    main()
