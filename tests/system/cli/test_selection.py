#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""--object, --group and --type of `clusport watch`."""

import json

from commands import DUMMY, SOURCE, CliTest, outcome, run_shell
from harness import main

NOTHING = "clusport: watch: the selection matches nothing at present\n"


class Selection(CliTest):
    def setUp(self) -> None:
        self.new_service().start()
        self.do("group create web", "group create db", f"resource create web-1 --group web {DUMMY}",
                "resource create 'web-[2]' --group web --type 'Generic Script' --unchecked", f"resource create pg --group db {DUMMY}")

    def test_the_same_objects_in_a_snapshot_and_when_they_are_gone(self) -> None:
        wanted = {"--group WEB": "web-1 web-[2]", "--group d* --group x": "pg", "--type ocf:*": "pg web-1",
                  "--object resource/*-[2]": "web-[2]", "--group web --type ocf:heartbeat:Dummy": "web-1",
                  "--object resource/" + self.show("pg")["id"]: "pg"}
        for words, names in wanted.items():
            seen = self.lines("watch", "--initial", "--timeout", "0", "--filter", "resource.state", *words.split())
            self.assertEqual(sorted(event["name"] for event in seen), names.split(), words)
        since = self.revision()
        self.do("resource delete web-1", "resource delete 'web-[2]'", "resource delete pg", "group delete web", "group delete db")
        for words, names in wanted.items():
            seen = self.history("--filter", "resource.deleted", *words.split(), since=since)
            self.assertEqual(sorted(event["name"] for event in seen), names.split(), words)

    def test_a_group_has_its_own_events_and_a_type_too(self) -> None:
        self.assertEqual({event["kind"] for event in self.history("--group", "db")},
                         {"group.added", "resource.added", "group.resource-gained"})
        self.assertEqual({event["kind"] for event in self.history("--type", "Generic Script")},
                         {"resource-type.added", "resource.added"})

    def test_a_selection_without_a_match_says_so_and_goes_on(self) -> None:
        for words in "--object group/web", "--object resource/wbe-1", "--group wbe", "--type Dumy":
            self.assertEqual(outcome("watch", "--filter", "resource.state", "--timeout", "0", *words.split()), (124, "", NOTHING))
        for words in "--group web", "--object node", "--object quorum", "--object registry/":
            self.assertEqual(outcome("watch", "--timeout", "0", *words.split()), (124, "", ""), words)
        watch = self.spawn("watch", "--format", "json", "--filter", "resource.added", "--group", "ne*")
        self.assertIn("matches nothing", watch.stderr.readline())
        self.do(f"resource create other --group db {DUMMY}", "group create new", f"resource create late --group new {DUMMY}")
        self.assertEqual(json.loads(watch.stdout.readline())["name"], "late")

    def test_entering_and_leaving(self) -> None:
        since = self.revision()
        self.do("resource rename web-1 app", "resource move pg --group web", "group rename web shop", "resource move app --group db")
        for words, wanted in {
                "--object resource/web-*": [("resource.common-property", "app", "left")],
                "--group web": [("resource.owner-group", "pg", "entered"), ("group.common-property", "shop", "left")],
                "--group " + self.lines("watch", "--initial", "--timeout", "0", "--group", "shop")[0]["id"]: [("resource.owner-group", "pg", "entered"), ("resource.owner-group", "app", "left")],
                "--group shop": [("group.common-property", "shop", "entered"), ("resource.owner-group", "app", "left")]}.items():
            seen = self.history("--filter", "resource.state", *words.split(), since=since)
            self.assertEqual([(event["kind"], event["name"], event["selection"]) for event in seen], wanted, words)
            self.assertEqual(self.history("--filter", "resource.deleted", *words.split(), since=since), [])

    def test_completion(self) -> None:
        script = """_init_completion() { words=(clusport watch "$option" "$word"); cword=3; prev=$option; cur=$word; }
                    __ltrim_colon_completions() { :; }
                    . "$0"; option=$1 word=$2; _clusport; echo "${COMPREPLY[*]}" """
        for words, wanted in {"--object res": "resource resource-type", "--object resource/p": "resource/pg", "--group w": "web"}.items():
            self.assertEqual(run_shell("-c", script, f"{SOURCE}/src/cli/clusport.bash", *words.split(), shell="bash").stdout, wanted + "\n")


if __name__ == "__main__":
    main()
