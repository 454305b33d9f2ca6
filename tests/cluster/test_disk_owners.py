#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""One file system has one owner on real nodes. test_disk_owners.py BUILD"""

import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import nodes
from nodes import Nodes


class Owners(Nodes):
    nodes = ("node1", "node2")
    may_throttle = False

    def attach(self, image):
        """Returns a new device. The kernel detaches it after its last use."""
        device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        self.addCleanup(os.close, os.open(device, os.O_RDONLY))
        subprocess.run(["losetup", "--detach", device], check=True)
        return device

    def create_file_system(self, image):
        subprocess.run(["mkfs.ext4", "-q", image, "4M"], check=True)
        return self.attach(image)

    def test_second_owner(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        device = self.create_file_system(f"{folder.name}/first")
        spare = self.create_file_system(f"{folder.name}/second")
        # The nodes share a kernel. With one device, a stop would wait for the other node's mount.
        other_path = self.attach(f"{folder.name}/first")
        for node, disk, given in zip(self.nodes, "ab", (device, other_path)):
            self.own_group(f"g{disk}", disk, "Physical Disk", f"Device={given}",
                           f"Directory={folder.name}/{disk}")
            self.settle()
            self.clusport(node, "group", "move", f"g{disk}", "--node", node, "--wait")

        def start(node, disk):
            return self.attempt(node, "resource", "online", disk, "--wait").returncode
        with ThreadPoolExecutor() as threads:
            codes = list(threads.map(start, self.nodes, "ab"))
        self.assertEqual(sorted(codes), [0, 1])
        first, second = "ab" if codes[0] == 0 else "ba"
        self.assertIn(f"belongs to '{first}'", self.refused("node2", "resource", "online", second))

        self.inside("node1", "crm_resource", "--resource", second, "--meta", "--set-parameter",
                    "target-role", "--parameter-value", "Started")
        self.wait(self.nodes, "state=online", "resource", second)
        self.assertIn("MOUNTED TWICE", self.clusport("node1", "check", codes=(3,)))

        self.clusport("node1", "resource", "offline", first, "--wait")
        self.clusport("node1", "resource", "set", first, f"Device={spare}")
        self.assertEqual(start("node1", first), 0)
        self.assertIn(f"belongs to '{second}'",
                      self.refused("node1", "resource", "set", first, f"Device={device}"))
        self.clusport("node1", "resource", "offline", second, "--wait")
        self.clusport("node1", "resource", "set", first, f"Device={device}")
        self.settle()

        self.refused("node1", "resource", "online", second, "--dry-run")
        self.configure("constraints", f'<rsc_colocation id="together" rsc="g{second}" '
                                      f'with-rsc="{first}" score="INFINITY"/>')
        self.settle()
        self.clusport("node1", "resource", "online", second, "--dry-run")


if __name__ == "__main__":
    nodes.main()
