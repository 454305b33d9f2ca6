#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The program in docs/man/clusapi.7 compiles as it is printed and does what the page says, and so does examples/physical_disk.c."""

import contextlib
import os
import re
import signal

from commands import CommandTest
from files import compile_example, read
from harness import BUILD, LIMIT, SOURCE, main

FILESYSTEM = "ocf:heartbeat:Filesystem"


def example():
    """Returns the page's text between its marks, without roff's own lines and escapes."""
    body = read(f"{SOURCE}/docs/man/clusapi.7").split('.\\" example-begin\n')[1].split('.\\" example-end\n')[0]
    text = "".join(line for line in body.splitlines(True) if not line.startswith("."))
    return re.sub(r"\\(e|-|&)", lambda m: {"e": "\\", "-": "-", "&": ""}[m[1]], text)


class Examples(CommandTest):
    def test_manual_page(self):
        """The page promises each event, and the state of its resource. The program writes to a terminal, so line by line."""
        terminal, output = os.openpty()
        program = self.spawn_program(compile_example(example(), f"{self.service.folder}/program"), stdout=output, stderr=None)
        os.close(output)
        with open(terminal, encoding="utf-8") as lines:
            self.assertEqual(next(lines), "waiting\n")
            self.dummy("r")
            self.assertEqual([next(lines), next(lines)], ["event 0x400, key 7: r\n", "state 3\n"])
            self.done("resource", "online", "r")
            self.assertEqual(next(lines), "event 0x100, key 7: r\n")
            self.assertIn(next(lines), ("state 129\n", "state 2\n"))  # it may have gone on meanwhile
            # It closed its cluster: what happened before the close comes before it, and then it ends.
            rest = []
            with contextlib.suppress(OSError):  # a terminal says so when its last writer is gone
                rest.extend(lines)
        self.assertIn(rest, ([], ["event 0x100, key 7: r\n"]))
        self.assertEqual(program.wait(LIMIT), 0)

    def test_physical_disk(self):
        program = self.spawn_program(f"{BUILD}/examples/physical_disk", stderr=None)
        self.assertEqual(program.stdout.readline(), "waiting for new resources\n")
        self.dummy("no disk")
        self.resource("d", "Physical Disk", "--unchecked")
        self.assertEqual(program.stdout.readline(), "d is a disk, and is brought online\n")
        self.await_state("failed", "d")  # it has no device

    def test_filesystem_that_is_added_before_a_crash(self):
        self.done("cluster", "set", "ShowPhysicalDisks=true")
        program = self.spawn_program(f"{BUILD}/examples/physical_disk", stderr=None)
        self.assertEqual(program.stdout.readline(), "waiting for new resources\n")
        for name in "first", "second":
            program.send_signal(signal.SIGSTOP)  # here the device is set after the creation
            self.resource(name + " share", FILESYSTEM, "--unchecked", "device=server.invalid:/data", "fstype=nfs")
            self.resource(name, FILESYSTEM, "--unchecked", "device=/dev/none")
            self.service.restart()
            program.send_signal(signal.SIGCONT)
            self.assertEqual(program.stdout.readline(), f"{name} is a disk, and is brought online\n")
        self.assertEqual(self.show("first")["type"], "Physical Disk")
        self.done("resource", "set", "first", "run_fsck=no")
        self.assertNotIn("Physical Disk", self.done("export", self.group))
        self.refused(2, "cluster", "set", "ShowPhysicalDisks=maybe")
        self.done("cluster", "unset", "ShowPhysicalDisks")
        self.assertEqual(self.show("first")["type"], FILESYSTEM)


if __name__ == "__main__":
    main()
