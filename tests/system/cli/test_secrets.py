#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Messages show no password, and a masked value is never stored, with both engines."""

import pathlib
import re

from commands import CliTest, CommandTest
from files import write_script
from harness import main, until
from scripted_adapter import PacemakerTest, group, resource

DUMMY, APPLICATION = "ocf:heartbeat:Dummy", "Generic Application"
ERROR = "no postgres://shop:Tr0ub4dor@db/orders?sslpassword=Tr0ub4dor at ssh://git@host/a"
SHOWN = "no postgres://***@db/orders?sslpassword=*** at ssh://git@host/a"


class Checks(CliTest):
    def check_messages(self, name: str, shown: str = SHOWN) -> None:
        until(lambda: shown in self.done("resource", "show", name, "--format", "json"))
        # Without syslog, the application's own log is among the service's lines.
        log = re.sub(r"(?m)^\w+\[\d+\]: .*", "", pathlib.Path(self.service.log.name).read_text())
        texts = [self.history_text("--format", "json"), self.done("history", "--format", "json"),
                 self.done("status", "--format", "json"), log]
        self.assertIn(shown, texts[0])
        self.assertEqual([text for text in texts if "ub4dor" in text], [])

    def check_refusals(self, name: str, of: str) -> None:
        """The resource has fake=user=a,password=Tr0ub4dor."""
        key = f"Resources\\{self.show(name)['id']}\\Parameters"
        for value in "user=a,password=***", "user=b,password=***,ro", "redis://***@db":
            for command in (("resource", "set", name, f"fake={value}"),
                            ("resource", "set", name, f"other={value}", "--unchecked"),
                            ("registry", "set", key, "fake", value),
                            ("resource", "create", "copy", "--group", of, "--type", DUMMY,
                             f"fake={value}"),
                            ("resource", "create", "copy", "--group", of, "--type",
                             "ocf:heartbeat:Delay", f"startdelay={value}", "--unchecked")):
                self.assertIn("give the real password", self.refused(1, *command))


class Embedded(CommandTest, Checks):
    def fail_with(self, name: str, words: str) -> None:
        self.do("cluster set PublishOutput=true")
        path = write_script(f"{self.service.folder}/{name}", f"echo '{words}' >&2; exit 1")
        self.resource(name, APPLICATION, f"CommandLine={path}", "RestartAction=0")
        self.service.run("resource", "online", name)

    def test_last_words(self) -> None:
        self.fail_with("app", ERROR)
        self.check_messages("app")

    def test_a_long_line_is_not_split_in_its_password(self) -> None:
        self.fail_with("long", "x " * 500 + ERROR)
        self.check_messages("long", SHOWN.removeprefix("no "))

    def test_a_long_line_is_not_split_before_a_quoted_password(self) -> None:
        self.fail_with("quoted", "x " * 502 + 'password="Tr0ub4dorTr0ub4dor" refused')
        self.check_messages("quoted", "password=*** refused")

    def test_a_password_that_is_longer_than_a_line(self) -> None:
        self.fail_with("token", "postgres://shop:" + "Tr0ub4dor" * 300 + "@db refused")
        self.check_messages("token", "postgres://***")

    def test_colors_do_not_hide_a_password(self) -> None:
        words = "\x1b[1;31mno\x1b[0m \x1b[3mpassword\x1b[0m\x1b[2m=\x1b[0mTr0ub4dor for db"
        self.fail_with("colored", words)
        self.check_messages("colored", "no password=*** for db")
        path = write_script(f"{self.service.folder}/script",
                            f"[ $1 != stop ] || exit 0; echo '{words}' >&2; exit 1")
        self.resource("script", "Generic Script", f"ScriptFilepath={path}", "RestartAction=0")
        self.service.run("resource", "online", "script")
        self.check_messages("script", "no password=*** for db")

    def test_the_reason_of_a_request(self) -> None:
        self.done("resource", "online", self.dummy("asked"), "--wait", "--reason", ERROR)
        self.assertNotIn("Tr0ub4dor", self.history_text("--format", "json"))

    def test_masked_values_are_refused(self) -> None:
        self.resource("data", DUMMY, "fake=user=a,password=Tr0ub4dor")
        before = self.revision()
        self.check_refusals("data", self.group)
        self.assertIn("real password",
                      self.refused(1, "resource", "set", "data", "fake=password=***", "--dry-run"))
        self.assertEqual(self.revision(), before)
        self.do("resource set data fake=password=ab")
        self.refused(1, "resource", "set", "data", "fake=password=**")

    def test_a_description_keeps_its_password(self) -> None:
        self.do(f"group set {self.group} Description=password=***",
                f"group set {self.group} Description=password=Tr0ub4dor")
        self.refused(1, "group", "set", self.group, "Description=password=***")

    def test_an_export_keeps_the_stars_of_a_description(self) -> None:
        described = "Description=log in at https://***@shop"
        self.done("group", "set", self.group, described)
        self.assertIn(f"'{described}'", self.done("export", self.group))

    def test_stars_that_are_meant(self) -> None:
        name = self.dummy("stars")
        for value in ("proxy --bypass=*", "sed s,://[^@]*@,://***@,", "log --mask-token='***'",
                      "sed 's/password=[^ ]*/password=***/'"):
            self.done("resource", "set", name, f"fake={value}")
            self.assertIn(value, self.show(name)["properties"].values())

    def test_stars_in_a_command_need_quotes(self) -> None:
        name = self.resource("starred", APPLICATION, "CommandLine=true")
        self.assertIn("put stars that you mean in quotes",
                      self.refused(1, "resource", "set", name, "CommandLine=true --password=***"))
        self.done("resource", "set", name, "CommandLine=true --password='***'")

    def test_stars_in_a_secret_property_are_the_users_own(self) -> None:
        name = self.resource("masker", APPLICATION, "CommandLine=true", "Environment=A=1")
        for value in "MASK_TOKEN=***", "MASK_TOKEN=*** B=2":
            self.done("resource", "set", name, f"Environment={value}")
            self.assertIn("MASK_TOKEN=***", self.done("export", self.group))

    def test_only_a_whole_list_cannot_empty_a_secret(self) -> None:
        name = self.resource("login", DUMMY, "fake=a", "password=Tr0ub4dor", "--unchecked")
        whole = "fake=b", "password=", "--unchecked"
        self.assertIn("would erase a secret", self.refused(1, "resource", "set", name, *whole))
        self.do("resource set login password= --unchecked")
        self.assertNotIn("Tr0ub4dor", self.done("resource", "show", name))

    def test_a_readers_list_without_one_secret_cannot_empty_the_others(self) -> None:
        hidden = {"CommandLine": "sleep 9", "CheckCommand": "true", "Environment": "A=1"}
        name = self.resource("copied", APPLICATION, *map("=".join, hidden.items()))
        stored = self.show(name)["properties"]
        visible = [f"{key}={value}" for key, value in stored.items() if key not in hidden]
        for key in hidden:
            self.assertIn(f"{key} is empty, as readers get it",
                          self.refused(1, "resource", "set", name, *visible, f"{key}="))
        self.done("resource", "set", name, *visible)
        self.assertEqual(self.show(name)["properties"], stored)
        self.done("resource", "set", name, *visible, "CommandLine=sleep 9", "CheckCommand=")  # an administrator's list
        self.assertEqual(self.show(name)["properties"], {**stored, "CheckCommand": ""})


class Pacemaker(PacemakerTest, Checks):
    def setUp(self) -> None:
        super().setUp()
        self.start(groups=[group("web")], resources=[
            resource("page", "web", parameters={"fake": "user=a,password=Tr0ub4dor"})])

    def test_exit_reason(self) -> None:
        self.report_web("Failed", detail=ERROR)
        self.check_messages("page")

    def test_masked_values_are_refused(self) -> None:
        self.check_refusals("page", "web")
        self.assertEqual(self.requests, [])


if __name__ == "__main__":
    main()
