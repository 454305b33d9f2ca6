#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""clusportd in a container, which is its machine, and where no other process reaps what agents leave: test_container.py BUILD. Root."""

import glob
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import commands
from commands import LIMIT, CommandTest
from namespaces import SKIPPED, why_no_namespaces


class ContainerService(commands.Service):
    prefix = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]

    def end(self, how):
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as children:
            os.kill(int(children.read()), how)
        self.process.wait(LIMIT)
        return self.process.returncode


class Container(CommandTest):
    @classmethod
    def setUpClass(cls):
        cls.service = ContainerService()
        cls.service.start()

    def test_a_killed_daemon_is_no_zombie(self):
        """Its agent tests it by `kill -0`, which a zombie answers."""
        pid_file = self.service.folder + "/pid"
        self.done("resource", "create", "job", "--group", self.group, "--type", "ocf:heartbeat:anything",
                  "binfile=/bin/sleep", "cmdline_options=1000", "pidfile=" + pid_file)
        self.resources.append("job")
        self.done("resource", "set", "job", "--common", "LooksAlivePollInterval=200", "RestartDelay=0")
        self.done("resource", "online", "job", "--wait")
        since = str(self.json("status")["revision"])
        with open(pid_file, encoding="ascii") as f:
            inside = f.read().strip()
        # The daemon's number outside the container is another one.
        with open(f"/proc/{self.service.process.pid}/task/{self.service.process.pid}/children", encoding="ascii") as f:
            init = f.read().strip()
        with open(f"/proc/{init}/task/{init}/children", encoding="ascii") as f:
            outside = [child for child in f.read().split() if self.number_inside(child) == inside]
        os.kill(int(outside[0]), signal.SIGKILL)
        seen = self.lines("watch", "--since", since, "--object", "resource/job", "--filter", "resource.state", "--count", "3",
                          "--timeout", f"{LIMIT}s")
        self.assertEqual([event["new"] for event in seen], ["Failed", "OnlinePending", "Online"])
        self.done("resource", "offline", "job", "--wait")

    def test_killed_application_starts_nothing_more(self):
        """A process starts another one while they are killed one after the other, and that gets a number which was passed already."""
        with tempfile.TemporaryDirectory() as folder:
            application = ("echo 300 >/proc/sys/kernel/ns_last_pid; for i in $(seq 1000); do sleep 600 & done; "
                           f"echo 200 >/proc/sys/kernel/ns_last_pid; echo >{folder}/ready; while :; do sleep 600; done")
            script = ('echo 4000 >/proc/sys/kernel/ns_last_pid; "$0" "$1/pid" "$1/end" & '
                      'while [ ! -e "$1/ready" ]; do sleep 0.05; done; kill -USR1 $!; wait $!')
            done = subprocess.run([*ContainerService.prefix, "sh", "-c", script, commands.BUILD + "/agents/clusport/.attend", folder],
                                  env=os.environ | {"OCF_RESKEY_command_line": application}, timeout=LIMIT, check=False)
            self.assertEqual(done.returncode, 128 + signal.SIGKILL)

    @staticmethod
    def number_inside(pid):
        with open(f"/proc/{pid}/status", encoding="ascii") as f:
            return next(line.split()[-1] for line in f if line.startswith("NSpid:"))


class Lifecycle(CommandTest):
    """Each test has a container of its own. The application writes when it has started, and when it was asked to stop."""

    has_own_service = False

    def setUp(self):
        self.service = ContainerService()
        self.addCleanup(self.service.remove)
        self.addCleanup(lambda: self.service.process.kill() or self.service.process.wait())

    def tearDown(self):
        pass

    def start_site(self):
        self.service.start()
        self.done("group", "create", "site")
        write = f">>{self.service.folder}/said echo"
        for name, *properties in (["job", f"CommandLine={write} job", "SuccessExitCodes=0"],
                                  ["app", f"CommandLine=trap '{write} stopped; exit' TERM; {write} started; sleep 1000 & wait"]):
            self.done("resource", "create", name, "--group", "site", "--type", "Generic Application", *properties)
        self.done("group", "online", "site", "--wait")
        self.await_words(2)

    def await_words(self, count):
        self.done("wait", "--for", "state=online", "group", "site", "--timeout", "30s")
        subprocess.run(f"until [ $(wc -l <{self.service.folder}/said) -ge {count} ]; do :; done", shell=True, timeout=LIMIT, check=True)

    def said(self):
        with open(f"{self.service.folder}/said", encoding="ascii") as file:
            return sorted(file.read().split())

    def assert_no_failure(self):
        events = self.history("--filter", "resource.state")
        self.assertNotIn("Failed", [event["new"] for event in events])

    def test_stop_is_a_shutdown_and_start_is_a_boot(self):
        self.start_site()
        self.assertEqual(self.service.end(signal.SIGTERM), 0)
        self.assertEqual(self.said(), ["job", "started", "stopped"])
        self.service.start()
        self.await_words(5)
        self.assertEqual(self.service.end(signal.SIGINT), 0)
        self.assertEqual(self.said(), ["job", "job", "started", "started", "stopped", "stopped"])

    def test_start_after_a_kill_is_a_boot(self):
        self.start_site()
        self.service.end(signal.SIGKILL)
        with open(glob.glob(self.service.state + ".agents/*")[0] + "/ip-address-1.started", "w", encoding="ascii"):
            pass
        self.service.start()
        self.await_words(4)
        self.assertEqual(self.said(), ["job", "job", "started", "started"])
        self.assert_no_failure()
        self.assertEqual(len(glob.glob(self.service.state + ".agents/*/ip-address-1.started")), 1)

    def test_init_program(self):
        """This is `docker run --init`."""
        if not shutil.which("tini"):
            self.service.start()
            self.skipTest("tini is not installed")
        self.service.prefix = [*ContainerService.prefix, "tini", "--"]
        self.start_site()
        self.service.end(signal.SIGTERM)
        self.assertEqual(self.said(), ["job", "started", "stopped"])

    def test_restart_of_the_service_alone_is_no_boot(self):
        self.service.prefix = [*ContainerService.prefix, "sh", "-c", 'trap \'kill $!; wait $!\' TERM; for run in 1 2; do "$@" & wait $!; done', "sh"]
        self.start_site()
        with open(f"/proc/{self.service.process.pid}/task/{self.service.process.pid}/children", encoding="ascii") as children:
            os.kill(int(children.read()), signal.SIGTERM)
        subprocess.run(f"until [ $(grep -c 'ready socket=' {self.service.log.name}) = 2 ]; do :; done", shell=True, timeout=LIMIT, check=True)
        self.await_words(2)
        self.assertEqual(self.said(), ["job", "started"])
        self.assert_no_failure()


if __name__ == "__main__":
    reason = why_no_namespaces(*ContainerService.prefix[1:])
    if reason:
        print(f"skipped: this test needs a container: {reason}")
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2)
