#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""`check` and `status` ask the nodes for their clocks and disks. test_survey.py BUILD"""

import json
import os
import subprocess

from files import write
from harness import BUILD, main, until
from namespaces import enter_namespaces
from replicated import ClusterTest
from scripted_adapter import fate

enter_namespaces("--mount")


class Survey(ClusterTest):
    def start(self, agent="fence_dummy", **parameters):
        """Gives each node its own clock and its own /etc/default."""
        more = {"groups": [{"id": "g", "name": "g", "state": "Online", "owner": "1", "wanted": True}],
                "resources": [{"id": "f", "name": "fence", "group": "g", "agent": f"stonith:{agent}", "state": "Online", "node": "1",
                               "wanted": True, "parameters": parameters}]}
        for node in self.nodes:
            os.mkdir(f"{node.folder}/default")
            node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/default && exec "$@"', f"{node.folder}/default"]
            node.variables.update(TEST_STATE=", " + json.dumps(more)[1:-1], TEST_CLOCK=f"{node.folder}/clock",
                                  LD_PRELOAD=f"{BUILD}/tests/system/replication/stepped-clock.so {os.environ.get('LD_PRELOAD', '')}")
        self.start_all()

    def configure(self, text):
        write(f"{self.nodes[1].folder}/default/sbd", text)

    def warnings(self):
        result = self.nodes[0].run("check", "--strict", "--format", "json")
        if result.returncode == 1:
            return None
        found = sorted(f"{each['node']}: {each['text'].split(';')[0]}" for each in json.loads(result.stdout)["warnings"])
        self.assertEqual(result.returncode, 3 if found else 0)
        return found

    def expect(self, *expected):
        until(lambda: self.warnings() == sorted(expected), lambda: f"{expected}, and not {self.warnings()}")

    def create_disk(self, name):
        write(f"{self.folder}/{name}", "SBD_SBD_".ljust(8192, "\0"))
        result = subprocess.run(["losetup", "--find", "--show", f"{self.folder}/{name}"], capture_output=True, text=True, check=False)
        if result.returncode != 0:
            self.skipTest("there are no loop devices")
        self.addCleanup(subprocess.run, ["losetup", "--detach", result.stdout.strip()], check=True)
        return result.stdout.strip()

    def conditions(self):
        problems = json.loads(self.nodes[0].run("status", "--format", "json").stdout)["problems"]
        return {each["id"] for problem in problems for each in problem["conditions"]}

    def expect_conditions(self, *expected):
        until(lambda: self.conditions() == set(expected),
              lambda: f"{expected}, and not {self.conditions()}")

    def test_the_status_needs_no_check(self):
        self.start("external/sbd", sbd_device="/no/a")
        lost = [f"sbd-device:{node.name}:/no/a" for node in self.nodes]
        self.expect_conditions(*lost)
        self.nodes[2].kill()  # silence is no repair
        until(lambda: "not checked" in str(self.warnings()))
        self.expect_conditions(*lost, "sbd-unchecked:node3:", "journal-absent:node3:")

    def test_full_disk_of_another_node(self):
        state = self.nodes[1].state
        os.makedirs(state, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m,mode=700", "none", state], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", state], check=True)
        self.start()
        with self.assertRaises(OSError):
            write(f"{state}/filler", "x" * (16 << 20))
        self.expect(f"node2: the disk with the journal in {state} is full")
        self.expect_conditions("journal-full:node2:")
        os.remove(f"{state}/filler")
        self.expect()
        self.expect_conditions()

    def test_clocks(self):
        self.start()
        os.symlink("-4", f"{self.nodes[1].folder}/clock")
        self.expect()
        os.symlink("3", f"{self.nodes[2].folder}/clock")
        self.expect("node2: its clock is 7 s behind that of node3")

    def test_forms_of_the_configuration(self):
        self.start()
        for text, paths in (('#SBD_DEVICE="/no/a"\nSBD_DEVICES=/no/b\nSBD_WATCHDOG_DEV=/no/c\nSBD_DEVICE=""\n', ""),
                            ('SBD_DEVICE="/no/a;/no/b; /no/c;"\r\n', "abc"),
                            ("", ""),
                            ("SBD_DEVICE=/no/a\n\n  export SBD_DEVICE='/no/b' # it's new", "b"),
                            ('SBD_DEVICE = "/no/a;\\\n/no/c"', "ac"),
                            ('SBD_OPTS="-w /no/c -d  /no/a -d/no/b -d"\nSBD_DEVICE=/no/a\n', "ab")):
            self.configure(text)
            self.expect(*(f"node2: cannot read the SBD device /no/{path}: No such file or directory" for path in paths))

    def test_only_block_devices_are_opened(self):
        self.start("external/sbd", sbd_device="/dev/zero;")
        self.expect(*(f"{node.name}: cannot read the SBD device /dev/zero: it is not a block device" for node in self.nodes))

    def test_lost_disk(self):
        first, second = self.create_disk("first"), self.create_disk("second")
        self.start("fence_sbd", devices=f"{first}, {second}")
        with open(second, "rb") as cached:  # The page cache lasts while the device is open.
            cached.read()
            self.expect()
            write(f"{self.folder}/second", "\0" * 8192)
            self.expect(*(f"{node.name}: cannot read the SBD device {second}: it has no SBD header" for node in self.nodes))
        os.truncate(f"{self.folder}/second", 0)
        subprocess.run(["losetup", "--set-capacity", second], check=True)
        self.expect(*(f"{node.name}: cannot read the SBD device {second}: Input/output error" for node in self.nodes))

    def test_node_that_cannot_be_asked(self):
        self.start("external/sbd")
        self.expect()
        self.nodes[2].kill()
        self.expect("node3: its SBD devices were not checked: it does not run clusportd")

    def test_missing_service_is_named(self):
        for node in self.nodes:
            node.variables["TEST_FATES"] = json.dumps(fate("g", "node1", "node2", id="g"))
        self.start()
        self.nodes[2].kill()
        until(lambda: "; clusportd is missing on node3" in self.nodes[0].run("check").stdout)


class FourNodes(ClusterTest):
    count = 4

    def test_half_that_would_continue_gets_no_warning(self):
        group = {"id": "g", "name": "g", "state": "Online", "owner": "1", "wanted": True}
        for node in self.nodes:
            node.variables.update(TEST_FATES=json.dumps(fate("g", "node1", "node2", id="g")),
                                  TEST_STATE=f', "groups": [{json.dumps(group)}]')
        self.start_all()
        self.network.cut([0, 0, 0, 1])
        self.network.tell()
        until(lambda: all(node.set_value("three") for node in self.nodes[:3]))
        shown = until(lambda: (done := self.nodes[1].run("check")).returncode == 0 and done.stdout)
        self.assertNotIn("too few nodes", shown)
        self.nodes[0].stop()
        until(lambda: self.nodes[1].set_value("two"))


if __name__ == "__main__":
    main()
