#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""These tests check the syntax of files for `clusport apply`, and the messages for mistakes. Nothing is started."""

import os
import subprocess

from applying import GROUP, Applying
from commands import DUMMY, CliTest, outcome, run_shell
from files import write
from harness import CLUSPORT, LIMIT, main

OBEYED = "# apply obeys this comment"
SECRET = "hunter2"
APP = "clusport resource create --or-update app --group web --type 'Generic Application'"
# The capability only lets the reader run a build in a private home.
AS_READER = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups",
             "--inh-caps=+dac_override", "--ambient-caps=+dac_override")


class Machine(Applying, CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start(options=["--read-group", "nogroup"] if os.getuid() == 0 else [])
        self.prepare(self.service.folder, self.service.environment)

    def value(self, name="Environment"):
        return self.show("app")["properties"][name]


class Syntax(Machine):
    def test_a_comment_ends_with_its_line(self):
        self.apply(0, [GROUP, self.app("app")])
        for verb, end in ("offline", "#"), ("unset", OBEYED):
            lines = [GROUP, f"# clusport resource {verb} 'bob's' {end}", self.app("app") + "# it's new"]
            self.assertIn("input:2: the closing quote is missing", self.apply(2, lines, "--prune"))
        self.apply(0, [GROUP, "# it's \\", self.app("app"), f"# clusport resource unset '--' {OBEYED}"], "--prune", "--dry-run")

    def test_the_end_line_needs_no_line_feed(self):
        self.apply(0, [GROUP])
        self.apply(0, self.done("export").replace(" of cluster 'testcluster'\n", ""), "--dry-run")

    def test_options_of_a_shell(self):
        for line in "set -euo pipefail", "set -e -o pipefail -x", "set -o errexit -o nounset":
            self.apply(0, [line, GROUP])
        for line in "set", "set -o", "set -n", "set -eo noexec", "set -e pipefail", "set +e", "set -":
            self.assertIn("declares nothing", self.apply(2, [line, GROUP]))

    def test_mistakes_in_continued_commands(self):
        for message, *lines in (
                (":4: Generic Application has no property 'Stop'", "  Stop=1"),
                (":4: property 2 of this command", f"  {SECRET}"),
                (":3: remove the \\ at the end", "clusport group online web"),
                (":4: remove the blanks after", "  StopSignal=INT \\ ", "  UserName=x"),
                (":5: this line declares nothing; if it continues", "# StopSignal=INT \\", f"  Environment=A={SECRET}")):
            said = self.apply(2, [GROUP, APP + " \\", "  CommandLine=true \\", *lines])
            self.assertIn(message, said)
            self.assertNotIn(SECRET, said)

    def test_a_last_backslash_hides_no_comment(self):
        self.apply(0, [GROUP, f"{APP} CommandLine=true Environment=A=1"])
        start = f"{GROUP}\n{APP} CommandLine=true \\\n"
        remark = f"# clusport resource unset 'app' 'Environment' {OBEYED}"
        self.assertIn("cluster 'other'", self.apply(1, f"{GROUP}\n{APP} CommandLine=false \\\n# end of cluster 'other'\n"))
        self.apply(0, [start + remark])
        self.assertEqual(self.value(), [])

    def test_renames_that_cannot_be_meant(self):
        rename = "clusport resource rename"
        for message, *lines in (
                ("'app' is renamed here, and created at standard input:2", f"{rename} app new"),
                ("no line creates the resource 'ap'", f"{rename} old ap"),
                ("no line creates the resource", f"{rename} a b", f"{rename} b a"),
                ("no line creates the group 'app'", "clusport group rename old app"),
                ("another new name at standard input:3", f"{rename} old app", f"{rename} old other"),
                ("NEW-NAME is missing", f"{rename} old")):
            self.assertIn(message, self.apply(2, [GROUP, self.app("app"), *lines]))
        self.apply(0, [GROUP, self.app("app"), *(f"{rename} {names}" for names in ("a b", "b app", "a b", "APP app"))])


class Directories(Machine):
    def test_the_scripts_of_a_directory_are_read(self):
        site = f"{self.folder}/site"
        os.makedirs(f"{site}/old")
        for name in "README.md", ".#web.sh", "web.sh~", "old/web.sh":
            write(f"{site}/{name}", "rubbish\n")
        self.assertRegex(self.refused(2, "apply", site), "site has no \\*.sh file\n.*no line creates")
        write(f"{site}/app.sh", f"{self.app('app')}\n# end\n")
        self.assertIn("site/app.sh:1: no line creates the group 'web'", self.refused(2, "apply", site + "/"))
        write(f"{site}/web.sh", f"{GROUP}\n# end\n")
        self.done("apply", site)
        self.assertEqual(self.show("web", "group")["resources"], ["app"])
        os.symlink("nowhere", f"{site}/db.sh")
        self.assertIn("cannot read " + site + "/db.sh", self.refused(1, "apply", site))


class Secrets(Machine):
    def test_a_disabled_line_removes_no_secret(self):
        self.apply(0, [GROUP, self.app("app", more="Environment=A=1")])
        for end in "", " #", " # later":
            self.assertIn("kept: Environment", self.apply(0, [GROUP, self.app("app"), f"# clusport resource unset 'app' 'Environment'{end}"]))

    def test_an_export_takes_back_a_new_secret(self):
        self.apply(0, [GROUP, self.app("app")])
        script = self.done("export")
        self.do(f"resource set app Environment=A={SECRET}")
        self.assertEqual(run_shell(input=script).returncode, 0)
        self.assertIn("kept: Environment", self.apply(0, [GROUP, self.app("app")]))
        self.assertEqual(self.value(), [f"A={SECRET}"])
        other = write(f"{self.folder}/secrets.sh", "clusport resource set app environment=A=2\n# end\n")
        self.apply(0, script, other)
        self.apply(0, script.replace("# end", "clusport resource set app Environment=A=2\n# end\n# end"), "--dry-run")
        self.assertEqual(self.value(), ["A=2"])
        self.apply(0, script)
        self.assertEqual(self.done("export"), script)
        without = [line for line in script.splitlines() if line.startswith(("#", "clusport group"))]
        self.apply(0, without, "--prune")
        self.assertEqual(self.show("web", "group")["resources"], [])

    def test_commands_take_a_secret_from_a_file(self):
        path = write(f"{self.folder}/a=b", f"A={SECRET}\n'B=2 3'\n")
        self.do("group create web", f"{APP[9:]} --secret-file Environment={path} --secret-file=CommandLine={path}")
        self.assertEqual(self.value(), [f"A={SECRET}", "B=2 3"])
        for data, value in (b"a", "a"), (b"a\r\nb\r\n", "a\nb"), (b" a\n\n", " a\n"), (b"\xef\xbb\xbfa\r\n", "a"), ("\u00e4\r\n".encode("utf-16"), "\u00e4"):
            with open(path, "wb") as file:
                file.write(data)
            self.do(f"resource set app --unchecked --secret-file password={path}")
            self.assertEqual(self.value("password"), value)
        before = self.revision()
        with open(path, "wb") as file:
            file.write(b"\xe4" + SECRET.encode())
        for code, message, *words in (
                (2, "read-only users can see 'UserName'", "UserName=/nonexistent"),
                (2, "read-only users can see 'Environment'", "Environment=/nonexistent", "--common"),
                (2, "needs PROPERTY=PATH", "Environment"),
                (2, "not a text in UTF-8", f"Environment={path}"),
                (2, "/dev/null is empty", "Environment=/dev/null"),
                (1, "cannot read /nonexistent", "Environment=/nonexistent"),
                (1, "more than 1 MiB", "Environment=/dev/zero")):
            said = self.refused(code, "resource", "set", "app", "--secret-file", *words)
            self.assertIn(message, said)
            said += self.apply(code, [GROUP, self.app("app"), "clusport resource set app --secret-file " + " ".join(words)])
            self.assertEqual((said.count(message), SECRET in said), (2, False), said)
        self.assertEqual(self.revision(), before)

    def test_apply_follows_a_secret_file(self):
        path = f"{self.folder}/secret"
        lines = [GROUP, self.app("app", more=f"--secret-file Environment={path}")]
        for value in f"A={SECRET}", f"B={SECRET}":
            write(path, value + "\n")
            said = self.apply(3, lines, "--dry-run", "--format", "json") + self.apply(0, lines)
            self.assertNotIn(SECRET, said)
            self.assertEqual(self.value(), [value])
            self.assertEqual(self.apply(0, lines, "--dry-run"), "nothing differs\n")
        file = write(f"{self.folder}/web.sh", "\n".join([*lines, "# end"]).replace(path, "/dev/stdin"))
        self.assertEqual(outcome("apply", file, input="C=once\n")[0], 0)
        self.assertEqual(self.value(), ["C=once"])

    def test_a_readers_dry_run_opens_no_secret_file(self):
        if os.getuid() != 0:
            self.skipTest("only root can act as another user")

        def review(*lines):
            result = subprocess.run([*AS_READER, CLUSPORT, "apply", "--dry-run", "-"], capture_output=True, text=True,
                                    input="\n".join([GROUP, *lines, "# end"]), timeout=LIMIT)
            return result.returncode, result.stdout + result.stderr
        line = f"{APP} --secret-file CommandLine=/nonexistent"
        self.assertEqual(review(line)[0], 3)
        self.assertEqual(review(f"clusport resource create a --group web {DUMMY} --secret-file fake=/nonexistent")[0], 2)
        self.apply(0, [GROUP, self.app("app")])
        code, said = review(line)
        self.assertEqual((code, "not compared: CommandLine" in said), (0, True), said)


if __name__ == "__main__":
    main()
