#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""clusportd in a container, which is its machine, and where no other process reaps what agents leave: test_container.py BUILD. Root."""

import glob
import os
import shutil
import signal
import subprocess
import tempfile

from commands import CliTest, CommandTest
from files import read, write
from harness import BUILD, CLUSPORT, LIMIT, main, until
from namespaces import need_namespaces
from service import Service


def children(pid):
    return [int(child) for child in read(f"/proc/{pid}/task/{pid}/children").split()]


class ContainerService(Service):
    prefix = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]

    def init(self):
        """Returns the container's first process."""
        return children(self.process.pid)[0]

    def end(self, how):
        os.kill(self.init(), how)
        return self.process.wait(LIMIT)


class Container(CommandTest):
    service_class = ContainerService

    def test_a_killed_daemon_is_no_zombie(self):
        """Its agent tests it by `kill -0`, which a zombie answers."""
        pid_file = self.service.folder + "/pid"
        self.resource("job", "ocf:heartbeat:anything", "binfile=/bin/sleep", "cmdline_options=1000", "pidfile=" + pid_file)
        self.done("resource", "set", "job", "--common", "LooksAlivePollInterval=200", "RestartDelay=0")
        self.done("resource", "online", "job", "--wait")
        since = str(self.revision())
        # The daemon's number outside the container is another one.
        outside = [child for child in children(self.service.init()) if self.number_inside(child) == read(pid_file).strip()]
        os.kill(outside[0], signal.SIGKILL)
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
            done = subprocess.run([*ContainerService.prefix, "sh", "-c", script, BUILD + "/agents/clusport/.attend", folder],
                                  env=os.environ | {"OCF_RESKEY_command_line": application}, timeout=LIMIT, check=False)
            self.assertEqual(done.returncode, 128 + signal.SIGKILL)

    @staticmethod
    def number_inside(pid):
        with open(f"/proc/{pid}/status", encoding="ascii") as f:
            return next(line.split()[-1] for line in f if line.startswith("NSpid:"))


class Lifecycle(CliTest):
    """Each test has a container of its own. The application writes when it has started, and when it was asked to stop."""

    def setUp(self):
        self.service = ContainerService()
        self.addCleanup(self.service.remove)

    def start_site(self):
        self.service.start()
        self.done("group", "create", "site")
        say = f">>{self.service.folder}/said echo"
        for name, *properties in (["job", f"CommandLine={say} job", "SuccessExitCodes=0"],
                                  ["app", f"CommandLine=trap '{say} stopped; exit' TERM; {say} started; sleep 1000 & wait"]):
            self.done("resource", "create", name, "--group", "site", "--type", "Generic Application", *properties)
        self.done("group", "online", "site", "--wait")
        self.await_words(2)

    def await_words(self, count):
        self.done("wait", "--for", "state=online", "group", "site", "--timeout", "30s")
        until(lambda: os.path.exists(f"{self.service.folder}/said") and len(self.said()) >= count)

    def said(self):
        return sorted(read(f"{self.service.folder}/said").split())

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
        write(glob.glob(self.service.state + ".agents/*")[0] + "/ip-address-1.started")
        self.service.start()
        self.await_words(4)
        self.assertEqual(self.said(), ["job", "job", "started", "started"])
        self.assert_no_failure()
        self.assertEqual(len(glob.glob(self.service.state + ".agents/*/ip-address-1.started")), 1)

    def test_an_application_saves_its_position_at_the_end(self):
        self.service.start()
        ready = self.service.folder + "/ready"
        save = f"{CLUSPORT} registry set App position"
        self.do("group create site", "registry create App")
        self.done("resource", "create", "app", "--group", "site", "--type", "Generic Application",
                  f"CommandLine=export CLUSPORT_SOCKET={self.service.socket}; "
                  f"trap '{save} last; exit' TERM; sleep 1000 & touch {ready}; wait")
        self.done("group", "online", "site", "--wait")
        until(lambda: os.path.exists(ready))
        self.service.stop()
        self.service.start()
        self.assertIn("last", self.done("registry", "get", "App", "position"))

    def test_init_program(self):
        """This is `docker run --init`."""
        if not shutil.which("tini"):
            self.skipTest("tini is not installed")
        self.service.prefix = [*ContainerService.prefix, "tini", "--"]
        self.start_site()
        self.service.end(signal.SIGTERM)
        self.assertEqual(self.said(), ["job", "started", "stopped"])

    def test_restart_of_the_service_alone_is_no_boot(self):
        # unshare 2.36 leaves SIGTERM ignored, and a shell cannot trap such a signal.
        self.service.prefix = [*ContainerService.prefix, "env", "--default-signal=TERM",
                               "sh", "-c", 'trap \'kill $!; wait $!\' TERM; for run in 1 2; do "$@" & wait $!; done', "sh"]
        self.start_site()
        os.kill(self.service.init(), signal.SIGTERM)
        until(lambda: self.service.read_log().count("ready socket=") == 2)
        self.await_words(2)
        self.assertEqual(self.said(), ["job", "started"])
        self.assert_no_failure()


if __name__ == "__main__":
    need_namespaces(*ContainerService.prefix[1:])
    main()
