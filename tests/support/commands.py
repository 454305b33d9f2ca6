# SPDX-License-Identifier: MIT
"""Tests that use the command line `clusport`."""

import contextlib
import json
import os
import pwd
import re
import shlex
import subprocess
import unittest
import urllib.request

from files import write_script
from harness import BUILD, CLUSPORT, CLUSPORTD, LIMIT, SOURCE, until
from service import Service, reap_orphans

__all__ = ["BUILD", "CLUSPORT", "CLUSPORTD", "DUMMY", "LIMIT", "SOURCE", "USER", "CliTest", "CommandTest", "Service", "open_url",
           "outcome", "reap_orphans", "run", "run_shell"]

USER = pwd.getpwuid(os.getuid()).pw_name
DUMMY = "--type ocf:heartbeat:Dummy"


def run(*arguments, **options):
    return subprocess.run([CLUSPORT, *arguments], capture_output=True, text=True, timeout=LIMIT, **options)


def outcome(*arguments, **options):
    """Returns the exit code, the output and the errors of a command."""
    result = run(*arguments, **options)
    return result.returncode, result.stdout, result.stderr


def run_shell(*arguments, shell="sh", **options):
    """Runs a shell that has `clusport` on its PATH."""
    return subprocess.run([shell, *arguments], capture_output=True, text=True, timeout=LIMIT,
                          env={**os.environ, "PATH": f"{BUILD}/src/cli:{os.environ['PATH']}"}, **options)


def open_url(url):
    """Asks `clusport serve` directly, whatever proxy the environment names."""
    return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=LIMIT)


class CliTest(unittest.TestCase):
    """Runs commands with the service at CLUSPORT_SOCKET, and checks their exit codes."""

    def new_service(self):
        """Returns a service that is not started yet, and that is removed with the test."""
        service = Service()
        self.addCleanup(service.close)
        return service

    def done(self, *arguments):
        """Returns the output of a command that must succeed."""
        result = run(*arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def do(self, *lines):
        """Runs done() for each line, which has the quotes of a shell. Returns all output."""
        return "".join(self.done(*shlex.split(line)) for line in lines)

    def refused(self, code, *arguments):
        """Returns the errors of a command that must fail with this exit code."""
        result = run(*arguments)
        self.assertEqual(result.returncode, code, f"{arguments}: {result.stdout}{result.stderr}")
        self.assertTrue(result.stderr.startswith(("clusport", '{"error"')), result.stderr)
        return result.stderr

    def json(self, *arguments):
        return json.loads(self.done(*arguments, "--format", "json"))

    def lines(self, *arguments):
        return self.parse(self.done(*arguments, "--format", "json"))

    @staticmethod
    def parse(lines):
        return [json.loads(line) for line in lines.splitlines()]

    def show(self, name, kind="resource"):
        return self.json(kind, "show", name)

    def revision(self):
        return self.json("status")["revision"]

    def history_text(self, *selection, since=0):
        """Returns what `clusport watch` prints of the events so far."""
        result = run("watch", "--since", str(since), "--timeout", "0", *selection)
        self.assertEqual(result.returncode, 124, result.stderr)
        return result.stdout

    def history(self, *selection, since=0):
        """Returns the events so far."""
        return self.parse(self.history_text("--format", "json", *selection, since=since))

    def await_state(self, state, name, kind="resource"):
        self.done("wait", "--for", f"state={state}", kind, name, "--timeout", f"{LIMIT - 5}s")

    def spawn_program(self, *command, **options):
        """Starts a program with pipes for its output and its errors, and kills it with the test."""
        process = subprocess.Popen(command, **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, **options})
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def spawn(self, *arguments, **options):
        return self.spawn_program(CLUSPORT, *arguments, **options)

    def terminal_lines(self, *arguments: str) -> list[str]:
        """Returns the lines that a command prints on a terminal, which counts as 80 columns wide."""
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.spawn(*arguments, stdout=slave)
        os.close(slave)
        output = b""
        with contextlib.suppress(OSError):  # the terminal has no program left
            while piece := os.read(master, 65536):
                output += piece
        return output.decode().splitlines()

    def on_terminal(self, *arguments: str) -> str:
        """Returns the words that a command prints on a terminal, joined by single spaces."""
        return " ".join(" ".join(self.terminal_lines(*arguments)).split())

    def await_port(self, process):
        """Returns when the process has a notification port."""
        until(lambda: any(port["pid"] == process.pid for port in self.json("ports")["ports"]))

    def read_revisions(self, watch, last):
        """Returns the revisions that a `clusport watch --format json` prints, up to this one."""
        seen = []
        while not seen or seen[-1] < last:
            event = json.loads(watch.stdout.readline())
            if "revision" in event:
                seen.append(event["revision"])
        return seen

    def forward(self, path, service):
        """Forwards a socket at `path` to a service, as `ssh -L` does. Returns the forwarding process."""
        process = self.spawn_program(f"{SOURCE}/tests/support/forward", path, service.socket, stderr=None)
        self.assertEqual(process.stdout.readline(), "ready\n")
        return process


class CommandTest(CliTest):
    """The tests of a class share self.service. Each has a group of its own, self.group, whose self.resources go with it."""

    has_own_service = True  # else the one at CLUSPORT_SOCKET
    service_class = Service

    @classmethod
    def setUpClass(cls):
        if cls.has_own_service:
            cls.service = cls.service_class()
            cls.addClassCleanup(cls.service.remove)
            cls.service.start()

    @classmethod
    def tearDownClass(cls):
        if cls.has_own_service:
            cls.service.stop()

    def setUp(self):
        self.group = re.sub(r"^test_", "", self._testMethodName)
        self.done("group", "create", self.group)
        self.resources = []

    def tearDown(self):
        for name in reversed(self.resources):
            run("resource", "offline", name, "--wait", "--timeout", "30s")
            run("resource", "delete", name)
        run("group", "delete", self.group)

    def resource(self, name, kind, *properties):
        """Creates a resource in the test's group, and returns its name."""
        self.done("resource", "create", name, "--group", self.group, "--type", kind, *properties)
        self.resources.append(name)
        return name

    def dummy(self, name):
        return self.resource(name, "ocf:heartbeat:Dummy")

    def scripted(self, name, body):
        """Creates a Generic Script, and returns the path of its file. In the body that path is $0, and the action is $1."""
        path = write_script(f"{self.service.folder}/{self.group}-{name}", body)
        self.resource(name, "Generic Script", f"ScriptFilepath={path}")
        return path
