#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Real Ansible runs examples/ansible.yml: it applies a file, logs no password, and changes nothing in check mode."""

import os
import shutil
import subprocess
import tempfile

from commands import DUMMY, CliTest
from files import write
from harness import CLUSPORT, LIMIT, SOURCE, main, need

IMPORT = "import_tasks: ansible.yml"


def play(task=IMPORT, *keywords):
    return "- {" + ", ".join(("hosts: all", "gather_facts: false", *keywords, f"tasks: [{{{task}}}]")) + "}\n"


class Ansible(CliTest):
    def setUp(self):
        self.new_service().start()
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        shutil.copy(f"{SOURCE}/examples/ansible.yml", self.folder)
        self.do("group create web", "resource create app --group web --type 'Generic Application' "
                "'CommandLine=shop -p Tr0ub4dor {{ 1 }}' Environment=KEY=Tr0ub4dor")
        self.script = self.done("export", "web")
        write(f"{self.folder}/web.sh", self.script)
        self.do(f"resource create extra --group web {DUMMY}")

    def run_playbook(self, text, *options, code=0):
        """With -vvv Ansible prints the arguments that it would write to the system log."""
        environment = {**os.environ, "PATH": f"{os.path.dirname(CLUSPORT)}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8",
                       "ANSIBLE_HOME": self.folder, "ANSIBLE_REMOTE_TEMP": f"{self.folder}/remote",
                       "ANSIBLE_NO_TARGET_SYSLOG": "1", "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3"}
        result = subprocess.run(["ansible-playbook", "-vvv", "--diff", "--connection=local", "--inventory=localhost,", *options,
                                 write(f"{self.folder}/play.yml", text)], env=environment, text=True, timeout=5 * LIMIT,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, code, result.stdout)
        self.assertNotIn("Tr0ub4dor", result.stdout)
        return result.stdout

    def test_only_the_first_run_changes_the_cluster(self):
        self.do("resource delete app")
        self.assertRegex(self.run_playbook(play() + play()), r"ok=4 +changed=1 ")
        self.assertEqual(self.done("export", "web"), self.script)

    def test_check_mode_changes_nothing(self):
        before = self.done("export", "web")
        by_keywords = (play(IMPORT, "check_mode: true"), play(f"{IMPORT}, check_mode: true"),
                       play(f"block: [{{{IMPORT}}}], check_mode: true"),
                       play("include_tasks: {file: ansible.yml, apply: {check_mode: true}}"))
        for plays, options in ((play(),), ["--check"]), (by_keywords, []):
            said = self.run_playbook("".join(plays), *options)
            self.assertIn(f" changed={len(plays)} ", said)
            self.assertIn("extra", said)
            self.assertEqual(self.done("export", "web"), before)

    def test_a_bad_file_fails_with_its_reason(self):
        write(f"{self.folder}/web.sh", self.script.split("# end")[0])
        for options in [], ["--check"]:
            self.assertIn("# end", self.run_playbook(play(), *options, code=2))


if __name__ == "__main__":
    need("ansible-playbook")
    main()
