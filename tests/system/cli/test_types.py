#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Files of resource types with mistakes in them: what is secret stays so, and each mistake is named."""

import json
import os
import signal
import subprocess

from commands import CliTest
from harness import CLUSPORT, main, until

PIN = "4711-0815"
MARKS = {  # each with the message that it causes
    '"secret": true': None,
    '"secret": "true"': '"secret" must be true or false, without quotes; until then it counts as true',
    '"secret": 1': '"secret" must be true or false, without quotes; until then it counts as true',
    '"Secret": true': '"Secret" is unknown; write "secret"',
    '"secert": "yes"': '"secert" is unknown; write "secret"',
}


def web(mark, name="Web"):
    return ('{\n"name": "%s",\n"agent": "ocf:heartbeat:Dummy",\n"properties": [\n'
            '  {"name": "Door", "format": "sz", "parameter": "state",\n   %s}]}\n' % (name, mark))


class TypeFiles(CliTest):
    def setUp(self):
        self.service = self.new_service()
        os.chmod(self.service.folder, 0o755)
        self.types = os.path.join(self.service.folder, "types")
        os.mkdir(self.types)

    def write(self, name, text, encoding="utf-8"):
        with open(os.path.join(self.types, name), "w", encoding=encoding) as file:
            file.write(text)

    def start(self):
        self.service.start(options=("--types", self.types, "--read-group", "nogroup"))
        self.done("group", "create", "g")

    def test_files_as_people_save_them(self):
        """Line ends of Windows, tabs, comments, a comma too many, words in another letter case, and numbers in quotes."""
        text = ('// made by hand\n{"name": "Web%d", "Agent": "ocf:heartbeat:Dummy", "pending_timeout_ms": "5000",\n'
                '\t"looks_alive_ms": 250.0, "properties": [{"name": "Door", "format": " SZ", "parameter": "state",},],}\n')
        for i, change in enumerate((str, lambda t: t.replace("\n", "\r\n"), lambda t: "\ufeff" + t, lambda t: t.replace("\n", "\r"))):
            self.write(f"{i}.json", change(text % i))
        self.start()
        for i in range(4):
            definition = self.json("type", "show", f"Web{i}")
            self.assertEqual((definition["agent"], definition["pending_timeout_ms"], definition["looks_alive_ms"]),
                             ("ocf:heartbeat:Dummy", 5000, 250))
            self.assertEqual(definition["properties"][0]["format"], "sz")
            self.assertTrue(any('write "sz"' in mistake for mistake in definition["mistakes"]), definition)

    def test_the_names_of_files(self):
        """The suffix may have any case. The log names each other file, because it may be meant as a type."""
        for file, name, timeout in (("web.JSON", "Web", 1000), ("db.Json", "Db", 1000), ("both.JSON", "Both", 2000),
                                    ("both.json", "Both", 1000), ("mail.json.txt", "Mail", 1000), ("news", "News", 1000)):
            self.write(file, json.dumps({"name": name, "agent": "ocf:heartbeat:Dummy", "pending_timeout_ms": timeout}))
        self.start()
        for name in "Web", "Db", "Both":
            self.assertEqual(self.json("type", "show", name)["pending_timeout_ms"], 1000)
        for file, name in ("mail.json.txt", "Mail"), ("news", "News"):
            self.assertIn("the log says", self.service.run("type", "show", name).stderr)
            self.assertRegex(self.service.read_log(), f"{file}.? reason=.the name does not end in .json")

    def test_a_fixed_parameter_overrides_no_value_in_silence(self):
        def define(**fields):
            self.write("share.json", json.dumps({"name": "Share", "agent": "ocf:heartbeat:Dummy", **fields, "properties": [
                {"name": "Clients", "format": "sz", "parameter": "fake", **({} if fields else {"default": "*"})},
                {"name": "Note", "format": "sz"}]}))

        def problems():
            return [each["cause"] for each in json.loads(self.service.run("status", "--format", "json").stdout)["problems"]]

        define()
        self.start()
        self.do("resource create payroll --group g --type Share Clients=192.0.2.7", "resource create public --group g --type Share")
        define(parameters={"fake": "*"})
        self.service.process.send_signal(signal.SIGHUP)
        ignored = "has no effect, because the type 'Share' fixes the parameter fake to another value"
        self.assertEqual(until(problems), [f"Clients of payroll {ignored}"])

        key = f"Resources\\{self.show('public')['id']}\\Parameters"
        for command in (("resource", "set", "public", "Clients=192.0.2.8"), ("resource", "set", "public", "Clients=192.0.2.8", "--dry-run"),
                        ("resource", "create", "new", "--group", "g", "--type", "Share", "Clients=192.0.2.8"),
                        ("registry", "set", key, "Clients", "192.0.2.8")):
            self.assertIn(f"Clients {ignored}", self.refused(1, *command))
        self.do("resource set payroll Clients=192.0.2.7 Note=kept", "resource online payroll --wait")
        self.done("resource", "set", "public", "Clients=*")
        self.do("resource set public Clients=")

        define()
        self.service.process.send_signal(signal.SIGHUP)
        until(lambda: not [cause for cause in problems() if ignored in cause])
        self.do("resource set public Clients=192.0.2.8")

    def test_any_mark_makes_a_secret(self):
        for i, mark in enumerate(MARKS):
            self.write(f"{i}.json", web(mark, f"Web{i}"))
        self.start()
        for i, (mark, mistake) in enumerate(MARKS.items()):
            self.done("resource", "create", f"r{i}", "--group", "g", "--type", f"Web{i}", f"Door={PIN}")
            shown = self.done("type", "show", f"Web{i}")
            if mistake is None:
                self.assertNotIn("To correct", shown)
                continue
            self.assertIn(f"{self.types}/{i}.json:6: {mistake}", shown)
            self.assertIn(json.dumps(mistake), self.service.read_log())
        self.assertIn(PIN, self.done("resource", "show", "r0"))  # an administrator sees it
        self.assertNotIn(PIN, self.history_text())
        if os.geteuid() != 0:
            self.skipTest("only root can ask as another user")
        find_program = ["--inh-caps=+dac_override", "--ambient-caps=+dac_override"]  # also in root's home
        for i in range(len(MARKS)):
            reader = subprocess.run(["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", *find_program,
                                     CLUSPORT, "resource", "show", f"r{i}"], capture_output=True, text=True, check=True,
                                    env={"CLUSPORT_SOCKET": self.service.socket})  # it cannot write to a recorder's folder
            self.assertIn("Door", reader.stdout)
            self.assertNotIn(PIN, reader.stdout)

    def test_events_from_before_hide_it_too(self):
        self.write("web.json", web('"secret": false'))
        self.start()
        self.done("resource", "create", "r", "--group", "g", "--type", "Web", f"Door={PIN}")
        self.assertIn(PIN, self.history_text())
        self.write("web.json", web('"secret": "on"'))
        self.service.process.send_signal(signal.SIGHUP)
        until(lambda: "Door: (secret)" in self.history_text())
        self.assertNotIn(PIN, self.history_text())

    def test_a_setting_can_count_at_once(self):
        self.write("web.json", web('"at_once": true'))
        self.write("plain.json", web('"at_once": false', "Plain"))
        self.start()
        places = [os.path.join(self.service.folder, name) for name in ("before", "after")]
        for name, kind in ("now", "Web"), ("later", "Plain"):
            self.done("resource", "create", name, "--group", "g", "--type", kind, f"Door={places[0]}-{name}")
            self.done("resource", "set", name, "--common", "LooksAlivePollInterval=300", "IsAlivePollInterval=600")
            self.done("resource", "online", name, "--wait")
            said = self.done("resource", "set", name, f"Door={places[1]}-{name}")
            self.assertEqual("at its next start" in said, name == "later")
        until(lambda: os.path.exists(places[1] + "-now"))  # its agent looks there, finds nothing, and starts it again
        self.assertFalse(os.path.exists(places[1] + "-later"))
        self.done("group", "offline", "g", "--wait", "--timeout", "30s")

    def test_what_is_accepted_can_be_read(self):
        for name, count, words in ("Large", 4096, 30), ("Long", 4096, 60), ("Many", 4097, 1):
            properties = [{"name": f"P{i}", "format": "sz", "description": words * "word "}
                          for i in range(count)]
            self.write(f"{name}.json", json.dumps(
                {"name": name, "agent": "ocf:heartbeat:Dummy", "properties": properties}))
        self.start()
        self.assertEqual(len(self.json("type", "show", "Large")["properties"]), 4096)
        self.done("resource", "create", "r", "--group", "g", "--type", "Large", "P4095=x")
        for name, said in ("Long", "the file is larger than 1 MiB"), ("Many", "a type has at most"):
            self.assertIn(f'{name}.json" reason="{said}', self.service.read_log())
            self.assertIn("the log says what is wrong", self.refused(1, "type", "show", name))

    def test_mistakes_are_named(self):
        self.write("e\x1b[7m.json", '{"name": "E", "Agent": "ocf:heartbeat:Dummy"}')
        self.write("a.json", '\ufeff{"name": "A",\n"agent": "ocf:heartbeat:Dummy",\n"class": "User", "colour": "red"}')
        self.write("b.json", '{"name": "B", "agent": "ocf:heartbeat:Dummy"}', "utf-16-le")
        self.write("f.json", '{"name": "F", "agent": "ocf:heartbeat:Dummy"}', "utf-16")
        self.write("c.json", '{"name": "C", "agent": "ocf:heartbeat:Dummy", "looks_alive_ms":\n "5"}')
        self.write("d.json", '\ufeff{"name": "D", "agent": "ocf:heartbeat:Dummy"}')
        self.start()
        for said in ('a.json" line=3 reason="\\"class\\" has no \\"User\\"; write \\"user\\""', "the names are name, display_name",
                     'b.json" line=1 reason="it is not text; save it as UTF-8"',
                     'c.json" line=1 reason="\\"looks_alive_ms\\" must be a whole number without quotes"'):
            self.assertIn(said, self.service.read_log())
        self.assertNotRegex(self.service.read_log(), r"[df]\.json")
        self.assertIn(f"\n  {self.types}/e\\u001b[7m.json:1: ", self.done("type", "show", "E"))
        self.assertIn("heartbeat:Dummy", self.done("type", "show", "D"))


if __name__ == "__main__":
    main()
