#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""`clusport check` asks the nodes for their clocks and their SBD devices. test_survey.py BUILD"""

import json
import os
import subprocess

from files import write
from harness import BUILD, main, until
from namespaces import enter_namespaces
from replicated import ClusterTest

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


if __name__ == "__main__":
    main()
