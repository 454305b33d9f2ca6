#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The programs and commands of docs/PROGRAMMING.md run as they are printed, and have the printed output.

A block of code whose first line names a file is saved under that name. A command whose output ends with ^C is a listener,
which keeps running while the section's `sh` block runs in "the second terminal"."""

import os
import re
import socket
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import clusport
from files import read, write, write_script
from harness import BUILD, SOURCE, main, until
from transcripts import check_output, steps_of

SECTIONS = dict(part.split("\n", 1) for part in read(f"{SOURCE}/docs/PROGRAMMING.md").split("\n## ")[1:])
CTRL_C = "^C\n"


def blocks_of(title, language):
    return re.findall(rf"(?ms)^```(?:{language})\n(.*?)^```", SECTIONS[title])


def steps_in(title):
    """Saves the section's programs, and returns its commands with their output."""
    for program in blocks_of(title, "python|c"):
        write(program.split()[1], program)
    return [step for block in blocks_of(title, "console") for step in steps_of(block)]


def is_output(printed, output):
    try:
        check_output(printed, output)
    except AssertionError:
        return False
    return True


class GuideTest(unittest.TestCase):
    def setUp(self):
        self.addCleanup(os.chdir, os.getcwd())
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="clusport-guide-"))
        os.chdir(folder)
        write_script("clusport-lab", f'BUILD={BUILD} exec {SOURCE}/tools/lab "$@"')
        write_script("python3", f'exec {sys.executable} "$@"')
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{folder}:{BUILD}/src/cli:{os.environ['PATH']}", no_proxy="*",
                                          PKG_CONFIG_PATH=f"{BUILD}/meson-uninstalled"))

    def shell(self, lines):
        result = subprocess.run(["bash", "-ec", lines], capture_output=True, text=True, timeout=500)
        self.assertEqual(result.returncode, 0, f"{lines}\n{result.stdout}{result.stderr}")
        return result.stdout


class Listener:
    """A command that runs until Ctrl-C."""

    def __init__(self, test, command, printed):
        self.printed = printed.removesuffix(CTRL_C)
        self.output = test.enterContext(tempfile.NamedTemporaryFile())
        self.process = test.enterContext(subprocess.Popen(["bash", "-c", f"exec {command}"], stdout=self.output))
        test.addCleanup(self.process.kill)
        self.test = test

    def await_start(self, text):
        """Returns when the listener has its port, and has printed the text."""
        until(lambda: re.search(rf"(?m)^{self.process.pid} ", self.test.shell("clusport ports")))
        until(lambda: text in read(self.output.name))

    def finish(self):
        try:
            until(lambda: is_output(self.printed, read(self.output.name)))
        finally:
            self.process.terminate()
            self.process.wait()
            check_output(self.printed, read(self.output.name))


class OneMachine(GuideTest):
    def follow(self, title, start="\n", port="12587"):
        """Runs a section. The second terminal acts when the listener has printed the text `start`."""
        for command, printed in steps_in(title):
            if printed.endswith(CTRL_C):
                listener = Listener(self, command, printed)
                listener.await_start(start)
                self.shell(*blocks_of(title, "sh"))
                listener.finish()
            else:
                check_output(printed, self.shell(command.replace("12587", port)))

    def serve(self):
        """Starts the web server, and returns its TCP port."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        server = self.enterContext(subprocess.Popen(["clusport", "serve", "--listen", f"127.0.0.1:{port}"], stdout=subprocess.DEVNULL))
        self.addCleanup(server.terminate)
        until(lambda: subprocess.run(["curl", "-sfo", os.devnull, f"http://127.0.0.1:{port}/api/v1/objects"]).returncode == 0)
        return str(port)

    def test_from_top_to_bottom(self):
        self.enterContext(clusport.Lab())
        self.shell(*blocks_of("Start a cluster to try it on", "sh"))
        self.follow("Reconcile")
        self.follow("Read events", start="")
        self.follow("Select objects")
        self.follow("Resume after a restart", port=self.serve())
        self.follow("Know whether you are current", start="port.current")
        self.shell("clusport-lab start node1; clusport wait --for state=online group web")

        copies = []
        for step in steps_in("Run one active copy"):
            copies.append(Listener(self, *step))
            copies[-1].await_start("\n")
        self.assertEqual(len(copies), 2)
        for copy in copies:
            copy.finish()
        self.follow("Use epoll in C", start="active")


class Pacemaker(GuideTest):
    def test_failover(self):
        steps_in("Run one active copy")
        (command, printed), = steps_in("Test a failover")
        check_output(printed, self.shell(command))


if __name__ == "__main__":
    main()
