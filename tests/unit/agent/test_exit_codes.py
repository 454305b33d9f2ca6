#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The exit codes of our agents, which decide what Pacemaker does: after 2 to 5 it tries another node, after 6 none. So what can
differ between machines never gives 6: test_exit_codes.py BUILD. Root."""

import os
import subprocess
import sys
import tempfile
import unittest

from commands import BUILD
from namespaces import SKIPPED, why_no_namespaces

GENERIC, PERMISSION, INSTALLED, CONFIGURED = 1, 4, 5, 6
MACHINE = ["unshare", "--net", "--mount", "sh", "-c"]


class ExitCodes(unittest.TestCase):
    def start(self, agent, prepare=":", **parameters):
        """Returns the exit code of its start on a machine without network interfaces, and what it says."""
        with tempfile.TemporaryDirectory(prefix="clusport-agent-") as folder:
            values = {f"OCF_RESKEY_{name}": value.format(folder=folder) for name, value in parameters.items()}
            result = subprocess.run([*MACHINE, f"{prepare}; {BUILD}/agents/clusport/{agent} start"], cwd=folder,
                                    env={**os.environ, "HA_RSCTMP": folder + "/tmp", **values},
                                    stderr=subprocess.PIPE, text=True, check=False, timeout=30)
        return result.returncode, result.stderr

    def test_a_shortened_reason_has_no_part_of_a_password(self):
        url = "postgres://shop:Tr0ub4dor-Tr0ub4dor@db/orders"
        for before, after in (8, 40), (12, 40), (40, 18), (40, 22):
            line = f"{'a ' * before}{url}{' b' * after} refused"
            prepare = f"printf '#!/bin/sh\\necho {line}\\nexit 1\\n' >script; chmod +x script"
            for agent, parameters in (("generic-script", {"script": "{folder}/script"}),
                                      ("generic-application", {"command_line": "{folder}/script",
                                                               "check_command": "false"})):
                reason = self.start(agent, prepare, **parameters)[1].split("ocf-exit-reason:")[-1]
                self.assertRegex(reason, r"^exit code 1: a a .*\.\.\..* b refused$")
                self.assertNotRegex(reason.replace(url, ""), "Tr0|4dor")

    def test_a_shortened_reason_keeps_the_colon_before_the_programs_line(self):
        for end, words in (("exit 127", "with exit code 127"),
                           ("kill -SEGV $$", "by signal 11 (Segmentation fault)"),
                           ("kill -XFSZ $$", "by signal 25 (File size limit exceeded)")):
            said = self.start("generic-application", "ulimit -c 0", command_line="sleep 60",
                              check_command=f"echo {'a ' * 70}refused; {end}",
                              CRM_meta_timeout="3000")[1]
            reason = said.split("ocf-exit-reason:")[-1]
            self.assertIn(f"CheckCommand failed {words}: ", reason)
            self.assertRegex(reason, r"\.\.\..* a refused$")

    def test_other_machines_may_have_it(self):
        for code, said, agent, parameters in (
                (INSTALLED, "no network interface none0", "ip-address", {"ip": "127.1.2.3", "nic": "none0"}),
                (INSTALLED, "no directory", "generic-application", {"command_line": "true", "directory": "{folder}/none"}),
                (PERMISSION, "no user", "generic-application", {"command_line": "true", "user": "nobody-here"}),
                (INSTALLED, "no script", "generic-script", {"script": "{folder}/none"}),
                (INSTALLED, "no disk", "physical-disk", {"device": "LABEL=none-here", "directory": "{folder}", "fstype": "ext4"})):
            with self.subTest(agent, **parameters):
                got, text = self.start(agent, **parameters)
                self.assertIn(said, text)
                self.assertEqual(got, code, text)

    def test_something_is_mounted_below_the_folder(self):
        got, text = self.start("physical-disk", "mkdir -p disk/below; truncate -s 1M image; mount -t tmpfs none disk/below",
                               device="{folder}/image", directory="{folder}/disk", fstype="ext4", options="loop")
        self.assertIn("mounted below", text)
        self.assertEqual(got, GENERIC, text)

    def test_no_machine_can_start_it(self):
        for agent, parameters in (("ip-address", {"ip": "10.0.0"}), ("network-name", {"name": "a b"}),
                                  ("generic-application", {"command_line": ""}), ("generic-script", {"script": ""})):
            with self.subTest(agent):
                self.assertEqual(self.start(agent, **parameters)[0], CONFIGURED)


if __name__ == "__main__":
    reason = why_no_namespaces("--net", "--mount")
    if reason:
        print(f"skipped: this test needs a machine of its own: {reason}")
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2)
