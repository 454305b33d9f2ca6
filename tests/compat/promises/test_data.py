#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Today's service works with what each release stored, and says of it what the release said. It answers what the library of the
previous release sent: test_data.py BUILD."""

import base64
import glob
import json
import os
import re
import shutil
import subprocess
import unittest

from files import read
from harness import BUILD, main
from release import HERE, StoredService, describe, missing, registry, unpack
from wire import open_feed, play

RELEASES = sorted(os.path.basename(path).removesuffix(".tar.xz") for path in glob.glob(os.path.join(HERE, "*.tar.xz")))
PREVIOUS = max((name for name in RELEASES if re.fullmatch(r"[\d.]+", name)),
               key=lambda name: [int(number) for number in name.split(".")])
PROMISE = """
Today's version has lost something of what release {} stored, said or sent. Programs, scripts and administrators rely on it:
docs/PROMISES.md, "Later releases". Correct the code; the stored files never change.
"""
# Where a release was wrong, and what is right now. A line here is a break for whoever relied on it: say it in CHANGELOG.md.
CORRECTED = [
    r"DefaultOwner=?\b.*4294967295",  # 0.2.0 knew no last owner of a group
    r"in place of a property",  # shown under another name: test_own_keys
    r"\bMetric\b.*\b0 (and )?is\b",  # the default is 100, as documented
]
# Keys of programs in places that 0.2.0 left to them.
OWN_KEYS = {
    r"Nodes\Program\Sub\text=": "in Nodes",
    r"ResourceTypes\Program\text=": "in ResourceTypes",
    r"Networks\Program\text=": "in Networks",
    r"NetworkInterfaces\Program\text=": "in NetworkInterfaces",
    r"Nodes\own=": "of the folder",
    r"Nodes\1\own=": "beside an object",
    r"Nodes\1\Parameters\own=": "in place of a private property",
    r"Nodes\1\NodeName=": "node1",
    r"Nodes\1\NodeName (program)=": "in place of a property",
    r"Nodes\1\Parameters\Sub\own=": "below Parameters",
    r"ResourceTypes\Generic Application\Name (program)=": "in place of a property",
}


def is_corrected(line):
    return any(re.search(pattern, line) for pattern in CORRECTED)


class Data(unittest.TestCase):
    def start(self, name):
        service = StoredService(unpack(os.path.join(HERE, name + ".tar.xz")))
        self.addCleanup(service.remove)
        service.start_node() if name.endswith("-node") else service.start()
        return service

    def expect_nothing(self, name, lost):
        lost = [line for line in lost if not is_corrected(line)]
        if lost:
            self.fail(PROMISE.format(name) + "\n".join(lost[:40]))

    def test_state(self):
        for name in RELEASES:
            with self.subTest(name):
                service = self.start(name)
                self.expect_nothing(name, missing(self.read_said(service), describe(service)))
                service.stop()

    def test_calls(self):
        service = self.start(PREVIOUS)
        recorded = json.loads(read(os.path.join(service.folder, "calls.json")))
        calls = [(connection, interface, number, [base64.b64decode(request) for request in requests],
                  base64.b64decode(answer)) for connection, interface, number, requests, answer in recorded]
        self.read_feed(PREVIOUS, service, calls)
        self.expect_nothing(PREVIOUS, [
            line for lost in play(service.socket, calls, is_corrected) for line in lost])
        service.stop()

    def read_feed(self, name, service, calls):
        """The ring has the changes that the journal has, also when it has begun anew, and where the library looks for them."""
        feed = open_feed(service.socket, calls)
        for round_ in range(4):
            for i in range(8):
                service.outcome("registry", "set", "Feed", "value", f"{round_}{i}" * 500)
            changes = {change["revision"]: change["name"] for change in feed.next_changes()}
            last = service.say("status")["revision"]
            events = service.outcome("watch", "--since", str(last - 8), "--count", "8", "--timeout", "30s", "--format", "json")[1].splitlines()
            events = {event["revision"]: event["name"] for event in map(json.loads, events)}
            self.assertEqual(len(events), 8)
            self.assertEqual({revision: changes.get(revision) for revision in events}, events, PROMISE.format(name))

    def test_files(self):
        """Users keep these files beside the state: a position, a backup, an exported configuration."""
        for name in RELEASES:
            service = self.start(name)
            path = os.path.join(service.folder, "backup")
            if not os.path.exists(path):
                continue
            with self.subTest(name):
                position = os.path.join(service.folder, "position")
                last = int(read(position).split()[0])
                output = service.outcome("watch", "--position", position, "--exec", "echo $CLUSPORT_REVISION", "--count", "1")[1]
                self.assertEqual(int(output), last + 1)
                said = self.read_said(service)

                other = StoredService()
                self.addCleanup(other.remove)
                os.rename(os.path.join(service.folder, "types"), os.path.join(other.folder, "types"))
                other.start()
                script = subprocess.run(["sh", "-e"], input="\n".join(said["export"]), capture_output=True, text=True, env={
                    **other.environment, "PATH": os.path.join(BUILD, "src/cli") + ":" + os.environ["PATH"]})
                self.assertEqual(script.returncode, 0, PROMISE.format(name) + script.stderr)
                self.expect_nothing(name, missing(*(
                    [line for line in each.outcome("export")[1].splitlines() if not line.startswith(("# clusport", "# end"))]
                    for each in (service, other))))

                code, _, error = other.outcome("backup", "--restore", path)
                self.assertEqual(code, 0, PROMISE.format(name) + error)
                self.assertEqual(other.say("resource", "show", "server")["id"], said["resource"]["server"]["id"])
                self.expect_nothing(name, missing(said, describe(other)))

    def test_skipped_revisions_in_a_journal(self) -> None:
        for name in "1.2.0", "1.2.0-node":
            with self.subTest(name):
                service = self.start(name)
                self.expect_events_around_gap(name, service)

    def test_skipped_revisions_in_a_backup(self) -> None:
        service = StoredService(unpack(os.path.join(HERE, "1.2.0.tar.xz")))
        self.addCleanup(service.remove)
        shutil.rmtree(service.state)
        service.start()
        code, _, error = service.outcome("backup", "--restore", f"{service.folder}/backup")
        self.assertEqual(code, 0, PROMISE.format("1.2.0") + error)
        self.expect_events_around_gap("1.2.0", service)

    def expect_events_around_gap(self, name: str, service: StoredService) -> None:
        """Checks the log too, because a gap that is taken for damage looks the same to readers."""
        stored = [(each.get("revision"), each.get("lost"))
                  for each in self.read_said(service)["events"]]
        gaps = [lost for _, lost in stored[1:-1] if lost]
        self.assertEqual(len(gaps), 1)
        output = service.outcome("watch", "--since", "0", "--timeout", "0", "--format", "json")[1]
        found = [(each.get("revision"), each.get("lost"))
                 for each in map(json.loads, output.splitlines())]
        self.assertEqual(found[:len(stored)], stored, PROMISE.format(name))
        service.stop()
        self.assertNotIn("damaged", service.read_log(), PROMISE.format(name))

    def test_record_of_a_node(self):
        """A record that the service cannot read would begin anew, with the time of this start."""
        service = StoredService(unpack(os.path.join(HERE, "1.1.0-node.tar.xz")))
        self.addCleanup(service.remove)

        def newest():
            slots = filter(None, read(os.path.join(service.folder, "state/node-record")).split("\0"))
            return max((json.loads(slot[16:]) for slot in slots), key=lambda record: record["serial"])
        stored = newest()
        service.start_node()
        service.stop()
        self.assertNotEqual(newest()["run"], stored["run"])
        self.assertEqual([abs(fact[1] - stored["facts"][0][1]) < 1000 for fact in newest()["facts"] if fact[0] == "no-record"], [True])

    def read_said(self, service):
        """Events get their command lines empty now. The resources still have them."""
        with open(os.path.join(service.folder, "said.json")) as file:
            said = json.load(file)
        for event in said["events"]:
            for values in event.get("old"), event.get("new"):
                if isinstance(values, dict) and "CommandLine" in values:
                    values["CommandLine"] = ""
        return said

    def test_own_keys(self):
        """Programs read, change and delete the keys that they made with 0.2.0, also after an upgrade that had hidden them."""
        for name in "0.2.0", "0.2.0-d2f6a1e":
            with self.subTest(name):
                service = self.start(name)
                keys = registry(service)
                self.assertEqual({path: keys.get(path, [None, None])[1] for path in OWN_KEYS}, OWN_KEYS)
                for key in r"Nodes\Program\Sub", r"Nodes\1\Parameters\Sub", "Networks", r"ResourceTypes\Program":
                    self.change_value(service, key)
                if name == "0.2.0":  # later the program may have set a private property of that name
                    self.change_value(service, r"Nodes\1\Parameters")
                self.assertEqual(service.outcome("registry", "delete", r"Nodes\Program\Sub")[0], 0)
                self.assertEqual(service.outcome("registry", "create", r"Nodes\Another")[0], 0)
                service.stop()

    def change_value(self, service, key):
        for arguments in ("set", key, "own", "new"), ("get", key, "own"), ("delete", key, "own"):
            code, output, error = service.outcome("registry", *arguments)
            self.assertEqual(code, 0, f"{arguments}: {error}")
            if arguments[0] == "get":
                self.assertIn("new", output)
        self.assertNotEqual(service.outcome("registry", "get", key, "own")[0], 0)


if __name__ == "__main__":
    main()
