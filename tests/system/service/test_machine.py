#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The machine shuts down and boots, with the real unit file below a real systemd."""

import json
import os
import signal
import subprocess

import machine
from commands import CliTest, run
from files import read, write, write_script
from harness import BUILD, CLUSPORT, CLUSPORTD, SOURCE, main, until
from webhook import NOTIFY, Webhook

OVERRIDE = f"""[Service]
ExecStart=
ExecStart={CLUSPORTD} --types {SOURCE}/agents/types --ocf-path {BUILD}/agents:/usr/lib/ocf/resource.d --networks ''
TimeoutStopSec=2
WatchdogSec=2
TimeoutAbortSec=1
"""
# Its stop takes longer than systemd would wait for the service if that did not ask for more time.
SLOW = """[Service]
ExecStart=sleep infinity
ExecStop=sleep 4
"""
CLIENT = """[Unit]
After=clusportd.service
[Service]
ExecStart=sleep infinity
"""
# This stand-in for Pacemaker stops slowly too, and then notes whether the service still answers.
PACEMAKER = f"""[Service]
ExecStart=sleep infinity
Environment=CLUSPORT_SOCKET=/run/mirror.sock
ExecStop=sh -c 'sleep 3; {CLUSPORT} node list && touch /srv/answered'
"""
# The history checker tells journals apart by their sockets.
MIRROR_SOCKET = "[Socket]\nListenStream=\nListenStream=/run/mirror.sock\n"
ON_PACEMAKER = f"""[Service]
ExecStart=
ExecStart={CLUSPORTD} --state /srv/mirror --socket /run/mirror.sock --types {SOURCE}/agents/types --engine pacemaker \\
    --adapter {SOURCE}/tests/support/single_node_adapter --corosync {BUILD}/tests/support/lone-group.so
"""
# This service neither gets ready nor stops.
HUNG = """[Service]
ExecStart=
ExecStart=env --ignore-signal=TERM sleep infinity
TimeoutSec=infinity
WatchdogSec=0
"""


def boot(unit):
    m = machine.Machine()
    m.boot()
    m.start(unit)
    return m


class Life(CliTest):
    def assert_active(self, unit):
        self.assertEqual(machine.systemctl("is-active", unit).stdout.strip(), "active")

    @classmethod
    def setUpClass(cls):
        for unit in "clusportd.service", "clusportd.socket":
            machine.write_unit(unit, read(f"{BUILD}/packaging/{unit}"))
        machine.write_unit("clusportd.service.d/test.conf", OVERRIDE)
        machine.write_unit("slow.service", SLOW)
        machine.write_unit("client.service", CLIENT)

    def run_unit(self, group, unit):
        """On a machine that has booted: a resource for the unit, above another one."""
        m = boot("clusportd")
        below = "below " + unit
        self.done("group", "create", group)
        self.done("resource", "create", unit, "--group", group, "--type", "Generic Service", "ServiceName=" + unit)
        self.done("resource", "create", below, "--group", group, "--type", "ocf:heartbeat:Dummy")
        self.done("resource", "depend", unit, below)
        self.done("group", "online", group, "--wait")
        return m

    def test_a_unit_that_wants_the_service_first(self):
        """systemd stops it before the service, which still takes the rest offline in order."""
        m = self.run_unit("h", "client")
        m.shut_down()
        m = boot("clusportd")
        events = self.history("--filter", "resource.state", "--filter", "node.state")
        states = [(e["name"], e["new"]) for e in events if e["new"] in ("Down", "Offline")]
        self.assertEqual([name for name, _ in states[-2:]], ["below client", os.uname().nodename])
        self.done("wait", "--for", "state=online", "group", "h", "--timeout", "20s")
        self.done("group", "delete", "h", "--recursive")
        m.shut_down()

    def test_agent_with_units_that_cannot_run(self):
        """Pacemaker fences the node after a failed stop."""
        machine.write_unit("empty.service", "[Service]\n")
        m = boot("dbus.socket")
        self.addCleanup(m.shut_down)
        for unit in "none", "empty", "getty@", "getty@.service", "@", "a b", ".service", "x" * 300:
            for action, code in ("monitor", 7), ("stop", 0):
                result = subprocess.run([f"{BUILD}/agents/clusport/generic-service", action],
                                        env={**os.environ, "OCF_RESKEY_unit": unit},
                                        capture_output=True, text=True, check=False)
                with self.subTest(unit, action=action):
                    self.assertEqual(result.returncode, code, result.stderr)

    def service(self, what):
        return machine.systemctl("show", "--value", "--property", what, "clusportd").stdout.strip()

    def test_stop_where_nothing_has_started_the_bus(self):
        """The service asks on the bus whether the machine shuts down, and systemd starts no bus before that stop has ended."""
        m = boot("dbus.socket")
        self.assertEqual(machine.systemctl("stop", "dbus.service").returncode, 0)
        m.start("clusportd")
        machine.systemctl("stop", "clusportd")
        result = self.service("Result")
        m.shut_down()
        self.assertEqual(result, "success")

    def test_unit(self):
        """The first program starts the service, and only an administrator ends it."""
        m = boot("clusportd.socket")
        self.assertEqual(self.service("ActiveState"), "inactive")
        self.done("group", "create", "u")
        self.done("resource", "create", "app", "--group", "u", "--type", "Generic Application", "CommandLine=sleep 100003")
        self.done("group", "online", "u", "--wait")

        def running():
            return subprocess.run(["pgrep", "-fx", "sleep 100003"], capture_output=True, check=True).stdout
        application = running()
        pid = int(self.service("MainPID"))
        self.assertEqual(os.readlink(f"/proc/{pid}/ns/mnt"), os.readlink("/proc/self/ns/mnt"),
                         "nobody else would see a disk that the cluster mounts")

        directory = os.open("/run/clusport", os.O_PATH)  # as a container's mount holds it

        # It hangs, and systemd starts another one.
        os.kill(pid, signal.SIGSTOP)
        self.done("wait", "--for", "service", "--timeout", "30s")
        self.assertNotEqual(int(self.service("MainPID")), pid)
        self.await_state("online", "app")
        self.assertEqual(running(), application)

        # Who waits for it does not start it.
        watch = self.spawn("watch", stdout=subprocess.DEVNULL)
        self.await_port(watch)
        self.assertEqual(machine.systemctl("stop", "clusportd").returncode, 0)
        self.assertIn("does not answer", watch.stderr.readline())
        self.assertNotEqual(run("group", "list").returncode, 0)
        self.assertEqual(self.service("ActiveState"), "inactive")
        m.start("clusportd")
        self.done("--socket", f"/proc/{os.getpid()}/fd/{directory}/clusport.sock", "group", "delete", "u", "--recursive")
        self.assertEqual(os.fstat(directory).st_mode & 0o777, 0o755)
        os.close(directory)
        m.shut_down()

    def test_quick_failures(self):
        """However often it fails, the service and its socket come back."""
        m = boot("clusportd")
        for _ in range(6):
            pid = int(self.service("MainPID"))
            os.kill(pid, signal.SIGKILL)
            while int(self.service("MainPID")) in (0, pid):
                self.assertNotEqual(self.service("ActiveState"), "failed")
            self.done("wait", "--for", "service", "--timeout", "30s")
        self.assertEqual(machine.systemctl("is-active", "clusportd.socket").stdout.strip(), "active")
        m.shut_down()

    def test_a_hook_ends_its_event(self):
        """Also when its unit is restarted meanwhile: no event is lost, and none is cut off."""
        machine.write_unit("clusport-hook@.service", read(f"{BUILD}/packaging/clusport-hook@.service").replace("/usr/bin/clusport ", CLUSPORT + " "))
        os.makedirs("/etc/clusport/hooks", exist_ok=True)
        go, seen = "/srv/go", "/srv/seen"
        os.mkfifo(go)
        write_script("/etc/clusport/hooks/slow", "[ $CLUSPORT_KIND = group.added ] || exit 0\n"
                     f"echo begin $CLUSPORT_NAME >>{seen}\nread line <{go}\necho end $CLUSPORT_NAME >>{seen}")
        m = boot("clusportd")
        m.start("clusport-hook@slow")
        until(lambda: "clusport" in run("ports", "--format", "json").stdout)
        for name in "one", "two":
            self.done("group", "create", name)
            with open(go, "w") as file:  # opens when the hook reads
                if name == "one":
                    machine.systemctl("restart", "--no-block", "clusport-hook@slow")
                    until(lambda: machine.systemctl("is-active", "clusport-hook@slow").stdout.strip() == "deactivating")
                file.write("\n")
        m.shut_down()
        self.assertEqual(read(seen).splitlines(), ["begin one", "end one", "begin two", "end two"])

    def test_one_line_and_one_command_for_a_webhook(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        webhook = Webhook(self)
        webhook.start()
        unit = read(f"{BUILD}/packaging/clusport-notify@.service").replace("/usr/bin/clusport-notify", NOTIFY)
        machine.write_unit("clusport-notify@.service", f"{unit}[Service]\nEnvironment=PATH={os.path.dirname(CLUSPORT)} no_proxy=*\n")
        write("/etc/default/clusport-notify", f"WEBHOOK={webhook.url}\n")
        m = boot("clusportd")
        m.start("clusport-notify@webhook")
        until(lambda: "incident.began" in run("ports").stdout)
        self.do("group create paged", "resource create pager --group paged --type ocf:heartbeat:Dummy", "group online paged --wait",
                "resource fail pager")
        until(lambda: any("paged runs on" in text for text in webhook.messages), lambda: webhook.messages)
        self.done("group", "delete", "paged", "--recursive")
        m.shut_down()

    def add_pacemaker(self, unit, override):
        for name, text in (("pacemaker.service", unit), ("clusportd.service.d/with-pacemaker.conf", override),
                           ("clusportd.socket.d/with-pacemaker.conf", MIRROR_SOCKET)):
            machine.write_unit(name, text)
            self.addCleanup(os.remove, f"{machine.UNITS}/{name}")

    def test_the_service_outlasts_pacemaker(self):
        self.add_pacemaker(PACEMAKER, ON_PACEMAKER)
        m = boot("clusportd")
        m.start("pacemaker")
        m.shut_down()
        self.assertTrue(os.path.exists("/srv/answered"))

    def test_pacemaker_does_not_wait_for_a_hung_service(self):
        self.add_pacemaker("[Service]\nExecStart=sleep infinity\n", HUNG)
        m = boot("dbus")
        for verb, states in ("start", ["activating", "active"]), ("stop", ["deactivating", "inactive"]):
            machine.systemctl(verb, "--no-block", "clusportd", "pacemaker")
            until(lambda: machine.systemctl("is-active", "clusportd", "pacemaker").stdout.split() == states, f"Pacemaker's {verb}")
        machine.systemctl("kill", "--signal=KILL", "clusportd")
        m.shut_down()

    def test_life(self):
        m = self.run_unit("g", "slow")
        self.done("resource", "create", "idle", "--group", "g", "--type", "ocf:heartbeat:Dummy")
        self.done("resource", "online", "idle", "--wait")
        self.done("resource", "offline", "idle", "--wait")

        # A restart of the service is no reason to stop anything.
        self.assertEqual(machine.systemctl("restart", "clusportd").returncode, 0)
        self.assert_active("slow")
        self.done("wait", "--for", "state=online", "resource", "slow", "--timeout", "10s")

        watch = self.spawn("watch", "--since", str(self.revision()), "--filter", "resource.state", "--format", "json")
        m.shut_down()
        events = [json.loads(watch.stdout.readline()) for _ in range(4)]
        self.assertEqual([(e["name"], e["new"]) for e in events],
                         [("slow", "OfflinePending"), ("below slow", "OfflinePending"),
                          ("slow", "Offline"), ("below slow", "Offline")])

        m = boot("clusportd")
        self.done("wait", "--for", "state=online", "resource", "slow", "--timeout", "10s")
        self.assert_active("slow")
        self.assertIn("Offline", self.done("resource", "show", "idle"), "nobody wanted it online")
        m.shut_down()


if __name__ == "__main__":
    machine.enter()
    main()
