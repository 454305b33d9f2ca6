#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""An export depends only on the configuration, has all of it, and says whether it is complete."""

import os

from commands import DUMMY, CliTest, outcome, run_shell
from configurations import Configuration, check_exports
from harness import main

END = "\n# end of cluster 'testcluster'\n"


class Export(CliTest):
    def setUp(self):
        self.new_service().start()

    def run_script(self, text):
        result = run_shell(input=text)
        self.assertEqual(result.returncode, 0, text + result.stderr)

    def test_random_configurations(self):
        first = int(os.environ.get("CLUSPORT_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", 4))):
            with self.subTest(CLUSPORT_SEED=seed):
                self.new_service().start()
                check_exports(self, Configuration(seed, ["node1"], most=9), self.done, self.run_script)

    def test_a_groups_own_properties(self):
        self.do("group create web")
        bare = self.done("export")
        self.assertIn("--unchecked sets", self.refused(1, "group", "set", "web", "team=blue"))
        self.do("group set web --unchecked team=red Priority=own", "group set web Team=blue Priority=1000 singlenode=1")
        self.assertIn("clusport group set 'web' \\\n    'Priority=1000' \\\n    'SingleNode=1'\n"
                      "clusport group set --unchecked 'web' \\\n    'Priority=own' \\\n    'team=blue'\n", self.done("export"))
        self.assertIn("did you mean 'Priority'?", self.refused(1, "group", "unset", "web", "team", "Prioriy"))
        self.assertEqual(self.show("web", "group")["properties"]["team"], "blue")
        self.assertEqual([self.json("group", "unset", "web", "Priority")["changed"] for _ in range(2)], [True, False])
        self.do("group unset web team SingleNode", "group unset web --unchecked Priority")
        self.assertEqual(self.done("export"), bare)

    def test_owners_and_wanted_states_are_comments(self):
        self.do("group create web", "group create db", *(f"resource create {name} --group web {DUMMY}" for name in "ab"),
                "group owners web node1", "group online web --wait", "resource offline b --wait")
        script = self.done("export")
        self.assertEqual([line for line in script.splitlines() if line.startswith("# clusport")], [f"# clusport {line} #" for line in (
            "group owners 'web' 'node1'", "group offline 'db'", "group online 'web'", "resource offline 'b'")])
        self.do("resource set a RestartAction=0", "resource fail a")
        self.await_state("Failed", "a")
        self.do("resource unset a RestartAction")
        self.assertEqual(self.done("export"), script)
        self.do("group offline web --wait")
        self.new_service().start()
        self.run_script(script)
        self.assertEqual(self.show("web", "group")["state"], "Offline")
        self.run_script(script.replace("\n# clusport", "\nclusport"))
        self.assertEqual(self.done("export"), script)
        self.do("group offline web --wait")
        for arguments in ["web"], ["web", "--any", "node1"]:
            self.assertIn("--any", self.refused(2, "group", "owners", *arguments))

    def test_only_a_complete_export_has_the_end_line(self):
        self.assertTrue(self.done("export").endswith(END))
        self.do("group create web", "group create db")
        self.assertTrue(self.done("export", "web").endswith(END))
        self.assertEqual(self.done("export", "WEB", self.show_id("db"), "web"), self.done("export"))
        code, script, _ = outcome("export", "web", "none")
        self.assertEqual((code, "'web'" in script, "# end" in script), (1, True, False))
        self.new_service().start(cluster="cluster", node="laptop")
        self.assertTrue(self.done("export").endswith("\n# end of cluster 'cluster' with node 'laptop'\n"))

    def show_id(self, group):
        return next(event["id"] for event in self.history("--filter", "group.added") if event["name"] == group)


if __name__ == "__main__":
    main()
