#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""clusport.Lab with the embedded engine, and Resource.fail()."""

import os
import subprocess
import sys
import unittest
from contextlib import ExitStack
from unittest import mock

import clusport
from harness import BUILD, LIMIT, SOURCE, main, until

FORKS = """
import clusport, os, sys
with clusport.Lab():
    if os.fork() == 0:
        sys.exit()
    os.wait()
    clusport.Cluster().create_group("web")
    if os.fork() == 0:
        print(os.environ["CLUSPORT_SOCKET"], flush=True)
    sys.stdin.read()
"""


class Lab(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, BUILD=BUILD, PATH=f"{SOURCE}/src/lab:{os.environ['PATH']}", CLUSPORT_SOCKET="/nowhere"))

    def test_faults(self):
        with clusport.Lab() as lab:
            lab.cluster.create_group("web")
            page = lab.cluster.create_resource("page", group="web", type="ocf:heartbeat:Dummy")
            self.assertRaisesRegex(clusport.Error, "cannot fail resource 'page'", page.fail)
            with clusport.watch("resource.state", timeout=LIMIT) as events:
                for command in lab.pause, lab.resume, lab.kill, lab.start:
                    command("node1")
                page.online(wait=True, timeout=LIMIT)
                page.fail()
                self.assertIn("Failed", (event.new for event in events))
            self.assertRaisesRegex(clusport.Error, "failed: .*node7", lab.kill, "node7")
        self.assertFalse(os.path.exists(lab.environment["CLUSPORT_SOCKET"]))
        self.assertRaisesRegex(clusport.Error, "not running", lab.kill, "node1")

    def test_environment_selects_an_open_lab(self):
        os.environ["CLUSPORT_CLUSTER"] = "."
        before = dict(os.environ)
        with ExitStack() as stack:
            first = stack.enter_context(clusport.Lab())
            with clusport.Lab() as second:
                subprocess.run(["clusport", "group", "create", "first"], env=first.environment, check=True)
                self.assertIn("first", first.cluster.groups)
                stack.close()
                self.assertNotIn("CLUSPORT_CLUSTER", os.environ)
                clusport.Cluster().create_group("second")
                self.assertEqual({"first", "second"} & set(second.cluster.groups), {"second"})
        self.assertEqual(dict(os.environ), before)

    def test_commands_and_attachment(self):
        self.assertRaisesRegex(clusport.Error, "runs in no lab", clusport.Lab.attach().__enter__)
        with clusport.Lab() as lab:
            self.assertEqual(lab.run("node1", "sh", "-c", "echo out; echo noise >&2"), "out\n")
            self.assertRaisesRegex(clusport.Error, "status 7",
                                   lab.run, "node1", "sh", "-c", "exit 7")
            self.assertRaises(ValueError, lab.run, "down")
            self.assertRaisesRegex(clusport.Error, "--nodes", lab.connect, "127.0.0.1", 0)
            with clusport.Lab.attach() as attached:
                attached.kill("node1", wait=True)
            self.assertIn("killed by", lab.status())

    def test_failure_to_start(self):
        self.assertRaisesRegex(clusport.Error, "cannot start the lab: .*timing", clusport.Lab(3, timing="slow").__enter__)
        self.assertEqual(os.environ["CLUSPORT_SOCKET"], "/nowhere")
        os.environ["PATH"] = "/nowhere"
        self.assertRaisesRegex(clusport.Error, "install the package clusport-lab", clusport.Lab().__enter__)

    def test_children_neither_end_nor_keep_the_lab(self):
        with subprocess.Popen([sys.executable, "-c", FORKS], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
            folder = os.path.dirname(program.stdout.readline())
            self.assertTrue(os.path.exists(folder))
            program.kill()
            until(lambda: not os.path.exists(folder))


if __name__ == "__main__":
    main()
