#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks what people learn of an application: why it failed, what it printed, and that a job is done. The machine of this service
has no log daemon, no systemd, and a network of its own: test_reasons.py BUILD. Root."""

import os
import re
import subprocess
import sys

from commands import CommandTest
from files import read, write_script
from harness import main, until
from namespaces import need_namespaces
from service import Service

NAMESPACES = ["--net", "--mount"]
# A file that is no socket stands for a missing daemon. Without these folders there is no systemd.
PREPARE = ("ip link set lo up && { [ ! -e /dev/log ] || mount --bind /etc/hostname /dev/log; } || exit\n"
           "for folder in /run/systemd /run/dbus; do [ ! -d $folder ] || mount -t tmpfs none $folder || exit; done\n"
           "exec \"$@\"")


class BareService(Service):
    prefix = ["unshare", *NAMESPACES, "sh", "-c", PREPARE, "sh"]


class Reasons(CommandTest):
    service_class = BareService

    def create(self, name, kind, *properties):
        self.resource(name, kind, *properties)
        self.done("resource", "set", name, "--common", "RestartAction=0", "LooksAlivePollInterval=200")

    def run_on_machine(self, *command):
        subprocess.run(["nsenter", "--target", str(self.service.process.pid), "--net", "--mount", *command], check=True)

    def note(self, name, wanted):
        """Waits for a note that has these words."""
        until(lambda: wanted in self.history_text("--object", f"resource/{name}"))
        return self.done("status", name)

    def failed_start(self, name: str) -> str:
        """Returns the reason, and after a bar the line for administrators."""
        reason = self.refused(3, "resource", "online", name, "--wait").splitlines()[0]
        return f"{reason} | {self.show(name).get('output', '')}"

    def test_a_trace_is_no_reason(self):
        # On a busy machine Python itself would start too slowly to end "at once".
        trace = os.path.join(self.service.folder, "trace")
        with open(trace, "w", encoding="ascii") as file:
            subprocess.run([sys.executable, "-c", 'def f(): raise ValueError("no port")\nf()'], stderr=file, check=False)
        self.create("broken", "Generic Application", f"CommandLine=sh -c 'cat {trace} >&2; exit 1'")
        self.assertRegex(self.failed_start("broken"), r"ended immediately with exit code 1; .* \| ValueError: no port$")
        script = write_script(f"{self.service.folder}/script", "[ $1 != Online ] || { echo 'no port' >&2; exit 4; }")
        self.create("script", "Generic Script", f"ScriptFilepath={script}")
        self.assertRegex(self.failed_start("script"), r"Online gave exit code 4; .* \| no port$")
        # The service may be starting the old file, which is busy then.
        os.replace(write_script(script + ".new", "[ $1 != Online ] || { echo 'waiting for the database'; exec sleep 100; }"), script)
        self.done("resource", "set", "script", "--common", "PendingTimeout=1s")
        self.assertRegex(self.failed_start("script"), r"start did not finish within 1000 ms; .* \| waiting for the database$")

    def test_output_without_a_log_daemon(self):
        """Its language is that of its Environment."""
        self.create("printer", "Generic Application", "CommandLine=sh -c 'echo $LANG $LC_ALL. Büro; exec sleep 1000'",
                    "Environment=LANG=de_DE.UTF-8", "StopSignal=sigint")
        self.done("resource", "online", "printer", "--wait")
        self.assertRegex(self.service.read_log(), r"(?m)^printer\[\d+\]: de_DE.UTF-8 . Büro$")
        self.assertIn("the log of clusportd", self.done("type", "show", "Generic Application"))

    def test_logs_of_a_single_machine(self):
        self.create("Web Shop", "Generic Application", "CommandLine=sleep 1000")
        self.done("resource", "online", "Web Shop", "--wait")
        self.done("resource", "fail", "Web Shop")
        text = self.done("why", "Web Shop", "--logs")
        self.assertNotRegex(text, "(?i)pacemaker|corosync")
        grep = re.search(r"journalctl .*? \| (grep .*)", text)[1]
        wanted = "host Web Shop[7]: no port\nhost Web-Shop-2[7]: no port\n"
        self.assertEqual(subprocess.check_output(grep, shell=True, text=True,
                                                 input=wanted + "host Web[8]: ready\n"), wanted)

    def test_units_without_systemd(self):
        self.create("unit", "systemd:nginx")
        # A package can have made the folder by which systemd is known.
        self.assertRegex(self.refused(3, "resource", "online", "unit", "--wait"), "systemd (is not running on this machine|does not answer)")
        self.done("resource", "offline", "unit", "--wait", "--timeout", "30s")

    def test_a_job_may_end(self):
        runs = os.path.join(self.service.folder, "runs")
        self.create("job", "Generic Application", f"CommandLine=sh -c 'echo >>{runs}; sleep 0.5; echo 5 lines'", "SuccessExitCodes=3, 0")
        self.done("resource", "online", "job", "--wait")
        self.assertRegex(self.note("job", "done its work"),
                         r"(?s)job printed: 5 lines\n.*job +Online .* it has done its work and ended with exit code 0\n")
        self.done("resource", "offline", "job", "--wait")
        self.assertNotIn("done its work", self.done("status", "job"))
        self.assertEqual(read(runs), "\n")
        self.done("resource", "set", "job", "CommandLine=true")
        self.done("resource", "online", "job", "--wait")
        self.done("resource", "offline", "job", "--wait")
        self.done("resource", "set", "job", "CommandLine=false")
        self.assertIn("exit code 1", self.refused(3, "resource", "online", "job", "--wait"))

    def test_silent_agents(self):
        """The reason names what the agents checked."""
        for name, kind, properties, mistake in (
                ("a", "ocf:heartbeat:IPaddr2", ["ip=127.1.2.3", "nic=lo", "cidr_netmask=99"], "Invalid netmask specification [99]"),
                ("b", "ocf:heartbeat:IPaddr2", ["ip=10.1.2.3"], "no interface of this machine has a network for 10.1.2.3"),
                ("c", "IP Address", ["Address=10.1.2.4"], "no network of this machine includes 10.1.2.4"),
                ("d", "IP Address", ["Address=127.1.2.3", "Device=none0"], "no network interface none0")):
            self.create(name, kind, *properties)
            self.assertIn(mistake, self.failed_start(name))
        self.create("address", "ocf:heartbeat:IPaddr2", "ip=127.1.2.3", "nic=lo", "cidr_netmask=32")
        folder = os.path.join(self.service.folder, "mounted")
        os.mkdir(folder)
        self.create("disk", "ocf:heartbeat:Filesystem", "device=tmpfs", f"directory={folder}", "fstype=tmpfs")
        for name in "address", "disk":
            self.done("resource", "online", name, "--wait")
        self.run_on_machine("ip", "address", "del", "127.1.2.3/32", "dev", "lo")
        self.run_on_machine("umount", folder)
        self.assertIn("this machine does not have the address 127.1.2.3", self.note("address", "Failed"))
        self.assertIn(f"{folder} is not mounted", self.note("disk", "Failed"))

    def test_agent_that_cannot_be_run(self):
        agents = f"{self.service.folder}/agents"
        os.makedirs(f"{agents}/own")
        agent = write_script(f"{agents}/own/a", 'case $1 in start) touch "$0.on" ;; stop) rm -f "$0.on" ;; monitor) [ -e "$0.on" ] || exit 7 ;; esac')
        self.service.stop()
        self.service.start(options=["--ocf-path", agents])
        self.addCleanup(self.service.restart)
        self.create("a", "ocf:own:a", "--unchecked")
        self.done("resource", "online", "a", "--wait")
        self.service.stop()
        os.rename(agent, agent + ".away")
        self.service.start(options=["--ocf-path", agents])
        until(lambda: "cannot be checked: the agent ocf:own:a is not installed" in self.done("resource", "show", "a"))
        self.done("resource", "offline", "a")
        until(lambda: "cannot be stopped: the agent ocf:own:a is not installed" in self.done("resource", "show", "a"))
        os.chmod(agent + ".away", 0o644)
        os.rename(agent + ".away", agent)
        until(lambda: f"cannot be stopped: {agent} is not executable" in self.done("resource", "show", "a"))
        os.chmod(agent, 0o755)
        self.await_state("offline", "a")
        self.assertFalse(os.path.exists(agent + ".on"))

        os.rename(agent, agent + ".away")
        self.done("resource", "set", "a", "--common", "RestartAction=1")
        self.done("resource", "online", "a")
        second_start = until(lambda: re.search(r'cannot be started: [^"]*last failure[^"]*',
                                               self.done("resource", "show", "a", "--format", "json")))
        self.assertEqual(second_start[0].count("is not installed"), 1)
        os.rename(agent + ".away", agent)
        self.done("resource", "offline", "a", "--wait")


if __name__ == "__main__":
    need_namespaces(*NAMESPACES)
    main()
