# SPDX-License-Identifier: MIT
"""The command line `clusport` in tests, and a service of a test's own. The program's first argument is the build folder."""

import ctypes
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

BUILD, SOURCE = sys.argv[1], os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
CLUSPORT = os.path.join(BUILD, "src/cli/clusport")
CLUSPORTD = os.path.join(BUILD, "src/service/clusportd")
LIMIT = 60
PR_SET_CHILD_SUBREAPER = 36


def ignore_missing(_function, _path, error):
    """For rmtree: an application that ends removes its own files meanwhile."""
    if not isinstance(error[1], FileNotFoundError):
        raise error[1]


class Service:
    prefix = []  # a command that runs clusportd
    build, source = BUILD, SOURCE  # whose program and types it is started with

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="clusport-cli-")
        self.socket = os.path.join(self.folder, "clusport.sock")
        self.state = os.path.join(self.folder, "state")
        self.log = open(os.path.join(self.folder, "log"), "ab")
        self.process = None
        os.environ["CLUSPORT_SOCKET"] = self.socket

    def start(self, cluster="testcluster", node="node1", options=()):
        self.process = subprocess.Popen(
            [*self.prefix, os.path.join(self.build, "src/service/clusportd"), "--state", self.state,
             "--socket", self.socket, "--cluster-name", cluster, "--node-name", node, "--types", os.path.join(self.source, "agents/types"),
             "--networks", "", "--ocf-path", os.path.join(self.build, "agents") + ":/usr/lib/ocf/resource.d", *options],
            stdout=self.log, stderr=self.log)
        result = run("wait", "--for", "service", "--timeout", "30s")
        if result.returncode != 0:
            self.print_log()
            self.end(signal.SIGKILL)
            raise RuntimeError(result.stderr)

    def end(self, how):
        self.process.send_signal(how)
        self.process.wait(LIMIT)
        return self.process.returncode

    def print_log(self):
        with open(self.log.name, errors="replace") as log:
            sys.stderr.write("".join(log.readlines()[-50:]))

    def remove(self):
        self.log.close()
        shutil.rmtree(self.folder, onerror=ignore_missing)


def reap_orphans():
    """The test continues in a child. This process reaps what a killed service leaves, as the first process of a machine does,
    and that of a container may not: a server that ended would still answer `kill -0`, by which agents test it."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    child = os.fork()
    while child != 0:
        pid, status = os.wait()
        if pid == child:
            os._exit(0 if status == 0 else 1)


def run(*arguments, **options):
    return subprocess.run([CLUSPORT, *arguments], capture_output=True, text=True, timeout=LIMIT, **options)


class CommandTest(unittest.TestCase):
    """Each test has a group of its own, self.group."""

    has_own_service = True  # else the one at CLUSPORT_SOCKET

    @classmethod
    def setUpClass(cls):
        if cls.has_own_service:
            cls.service = Service()
            cls.service.start()

    @classmethod
    def tearDownClass(cls):
        if not cls.has_own_service:
            return
        code = cls.service.end(signal.SIGTERM)
        if code != 0:
            cls.service.print_log()
        cls.service.remove()
        if code != 0:
            raise RuntimeError(f"clusportd ended with {code}")

    def setUp(self):
        self.group = re.sub(r"^test_", "", self._testMethodName)
        self.done("group", "create", self.group)
        self.resources = []

    def tearDown(self):
        for name in reversed(self.resources):
            run("resource", "offline", name, "--wait", "--timeout", "30s")
            run("resource", "delete", name)
        run("group", "delete", self.group)

    def dummy(self, name):
        self.done("resource", "create", name, "--group", self.group, "--type", "ocf:heartbeat:Dummy")
        self.resources.append(name)
        return name

    def done(self, *arguments):
        result = run(*arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def json(self, *arguments):
        return json.loads(self.done(*arguments, "--format", "json"))

    def lines(self, *arguments):
        return self.parse(self.done(*arguments, "--format", "json"))

    def history(self, *selection):
        """Returns the events so far."""
        result = run("watch", "--since", "0", "--timeout", "0", "--format", "json", *selection)
        self.assertEqual(result.returncode, 124, result.stderr)
        return self.parse(result.stdout)

    @staticmethod
    def parse(lines):
        return [json.loads(line) for line in lines.splitlines()]

    def refused(self, code, *arguments):
        result = run(*arguments)
        self.assertEqual(result.returncode, code, f"{arguments}: {result.stdout}{result.stderr}")
        self.assertTrue(result.stderr.startswith(("clusport", '{"error"')), result.stderr)
        return result.stderr
