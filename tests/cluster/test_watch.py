#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Crashes are reported at once, and selected resources are recovered at once: test_watch.py BUILD [TEST...].

Most monitors have an interval of an hour, so ClusPort has found whatever failure is seen. test_harmless.py compares
Pacemaker's actions with and without ClusPort."""

import os
import random
import json
import re
import time

from harness import LIMIT, SOURCE, until
from nodes import NODES, Nodes, lab, main, primitive

UNCHECKED = r" is gone( \((killed by SIG[A-Z]+|exited with status \d+)\))?, and Pacemaker has not checked it yet"  # if the kernel tells how
SYSTEMCTL = "env", "XDG_RUNTIME_DIR=/run", "DBUS_SESSION_BUS_ADDRESS=unix:path=/run/bus", "systemctl", "--user"
IS_LONG = "CLUSPORT_LONG_RUN" in os.environ
PLANNED_WORK_S = 1800 if IS_LONG else 0  # at least one round of it
os.environ["DBUS_SYSTEM_BUS_ADDRESS"] = "unix:path=/run/bus"  # the bus of each node's systemd, if it has one

# Administrators do this without telling the cluster. Each step waits until it has taken effect.
PLANNED_WORK = """set -e
cd /run/apps/nginx
pid=$(cat nginx.pid)
kill -HUP $pid
mv nginx.log nginx.log.1
kill -USR1 $pid
until [ -e nginx.log ]; do sleep 0.1; done
kill -USR2 $pid
next=$pid
until [ -n "$next" ] && [ $next != $pid ]; do sleep 0.1; next=$(cat nginx.pid 2>/dev/null || true); done
kill -QUIT $pid
export XDG_RUNTIME_DIR=/run DBUS_SESSION_BUS_ADDRESS=unix:path=/run/bus
systemctl --user reload job
systemctl --user restart job
"""
# They do this in maintenance, slowly enough for the watch to notice.
UPGRADE = """set -e
cd /run/apps/nginx
pid=$(cat nginx.pid)
kill -QUIT $pid
while kill -0 $pid 2>/dev/null; do sleep 0.1; done
sleep 1.5
/usr/sbin/nginx -c $PWD/nginx.conf
"""
CABLE_AND_SCRIPT = """ip link add near up type veth peer name far
ip link set far up
echo '#!/bin/sh
case $1 in Online) rm -f /run/sick ;; IsAlive) [ ! -e /run/sick ] ;; esac' >/run/script
chmod +x /run/script
"""


def application_xml(name, **options):
    return primitive(name, "ocf:clusport:generic-application", command_line="sleep 100000", **options)


class Watch(Nodes):
    """Applications that are killed, moved, and left alone."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for node in NODES:
            for name in "unit", "files", "nginx":
                lab(node, "python3", SOURCE + "/bench/on_node.py", "prepare", name, check=True, capture_output=True)
            lab(node, "sh", "-c", "echo ExecReload=true >>/run/units/job.service", check=True)

    def select(self, names="all"):
        self.clusport("node1", "cluster", "set", "WatchResources=" + names)
        self.addCleanup(self.clusport, "node1", "cluster", "unset", "WatchResources")

    def application(self, name, **options):
        """Its group has the same name."""
        self.create(application_xml(name, **options), "primitive")
        self.watched(name)
        return name

    def nginx(self):
        return primitive("web", "ocf:heartbeat:nginx", configfile="/run/apps/nginx/nginx.conf")

    def shown_with(self, name, field, pattern):
        """Waits until a field of `resource show` matches. Returns the resource's node and the match."""
        def match():
            self.wait(NODES, "state=online", "resource", name)
            shown = self.show(name)
            found = re.search(pattern, shown[field] or "")
            return found and (shown["owner"], found)
        return until(match, lambda: f"'{pattern}' in {self.show(name)}")

    def watched(self, name, outcome="(recovered at once|WatchResources)"):
        """Waits until the service watches the application's process. Returns its node and the process id there."""
        node, found = self.shown_with(name, "watched", rf"^process (\d+) \(.*{outcome}")
        return node, int(found[1])

    def failures(self, name):
        """Returns Pacemaker's fail count."""
        state = self.inside("node1", "cibadmin", "--query", "--scope", "status")
        return sum(int(count) for count in re.findall(rf'name="fail-count-{name}#[^"]*" value="(\d+)"', state))

    def assert_recovered(self, name, shown_as=None):
        """The resource has failed once since self.since, and runs again. Pacemaker 2.1.5 may count that twice."""
        failed = self.first("node2", "resource/" + (shown_as or name), '"new":"Failed"')
        self.since = failed["revision"]
        self.first("node1", "resource/" + (shown_as or name), '"new":"Online"')
        self.settle()
        self.assertEqual(self.states("node1", "resource/" + (shown_as or name)).count("Online"), 1)
        self.assertIn(self.failures(name), (1, 2))
        return failed["detail"]

    def notes(self, name):
        """Returns the notes about losses that a program has received."""
        events = self.events("node1", "resource/" + name, "resource.common-property")
        return [note for note in (event["new"].get("ResourceSpecificStatus", "") for event in events) if "is gone" in note]

    def kill(self, name, **expected):
        node, pid = self.watched(name, **expected)
        self.inside(node, "kill", "-KILL", str(pid))
        return node, pid

    def test_own_groups_are_recovered_and_others_reported(self):
        self.own_group("own", "killed", "Generic Application", "CommandLine=sleep 100000")
        self.clusport("node1", "resource", "online", "killed", "--wait")
        node, pid = self.kill(self.application("foreign"), outcome="only reported: .*WatchResources")
        self.first(self.others(node)[0], "resource/foreign", re.compile(f"process {pid}" + UNCHECKED))
        _, pid = self.kill("killed", outcome="recovered at once")
        self.assertRegex(self.assert_recovered("killed"), f"process {pid} is gone .*signal 9")
        self.assertNotEqual(self.watched("killed", outcome="")[1], pid)
        incident = json.loads(self.clusport("node1", "why", "own", "--format", "json"))["incident"]
        step, = (each for each in incident["steps"] if each["kind"] == "fail")
        self.assertEqual((step["operation"], step["outcome"], step["signal"]), ("monitor", "failed", 9))
        self.shown_with("killed", "detail", f"^(?!.*not checked).*process {pid} is gone .*signal 9")
        self.assertIn("foreign is DOWN: foreign has failed", self.clusport("node1", "top", "-1"))
        stored = self.attempt("node1", "check", "--timeout", "0", "--format", "json")  # the warning needs no current forecast
        self.assertIn("foreign may be down already: process", stored.stdout)
        self.assertEqual((self.state("node3", "resource", "foreign"), self.failures("foreign")), ("Online", 0))

    def test_crash_that_could_move_a_group_waits_for_the_monitor(self):
        """An administrator may be about to start the program again by hand."""
        self.own_group("limited", "last", "Generic Application", "CommandLine=sleep 100000")
        self.clusport("node1", "resource", "set", "last", "--common", "IsAlivePollInterval=3600000")
        self.clusport("node1", "resource", "online", "last", "--wait")
        node, _ = self.watched("last", outcome="recovered at once")
        self.inside(node, "attrd_updater", "--name", "fail-count-last#monitor_3600000", "--update", "3")
        self.kill("last", outcome="only reported: one more failure could move it")
        self.shown_with("last", "detail", "is gone.*left to the monitor, because one more failure")
        until(lambda: "limited is DOWN" in self.attempt("node1", "status").stdout)
        self.assertRegex(self.clusport("node1", "why", "limited"), "Now: .*DOWN")
        self.settle()
        self.assertEqual((self.show("last")["owner"], self.failures("last")), (node, 3))
        self.clusport("node1", "resource", "fail", "last")
        until(lambda: self.show("last")["owner"] != node and self.show("last")["state"] == "Online", lambda: self.show("last"))

    def test_what_only_monitors_find(self):
        """An address loses its carrier, and only the IsAlive of a script notices a fault."""
        for node in NODES:
            self.inside(node, "sh", "-ec", CABLE_AND_SCRIPT)
        often = "IsAlivePollInterval=1000"
        self.own_group("polled", "vip", "IP Address", "Address=192.0.2.7/24", "Device=near", often)
        self.clusport("node1", "resource", "create", "script", "--group", "polled", "--type",
                      "Generic Script", "ScriptFilepath=/run/script", often)
        self.clusport("node1", "group", "online", "polled", "--wait")
        node = self.show("vip")["owner"]
        self.inside(node, "touch", "/run/sick")
        self.first("node1", "resource/script", "IsAlive gave exit code 1")
        for observer in self.nodes:
            self.assertEqual(self.first(observer, "resource/script", '"failure":')["failure"],
                             {"operation": "monitor", "outcome": "failed", "node": node, "result": 1, "exit_code": 1})
        self.inside(node, "ip", "link", "set", "far", "down")
        self.first("node1", "resource/vip", "the network interface near has no carrier")
        until(lambda: self.show("vip")["owner"] != node and self.show("vip")["state"] == "Online", lambda: self.show("vip"))

        # The switch restarts. Each node is then barred for RestartPeriod.
        for each in NODES:
            self.inside(each, "ip", "link", "set", "far", "down")
        until(lambda: len(re.findall(r'name="fail-count-vip#start_0" value="INFINITY"',
                                     self.inside("node1", "cibadmin", "--query", "--scope", "status"))) == len(NODES))
        status = json.loads(self.attempt("node1", "status", "--format", "json").stdout)
        self.assertEqual([each["severity"] for each in status["problems"] if each["name"] == "polled"], ["critical"])
        for each in NODES:
            self.inside(each, "ip", "link", "set", "far", "up")
        until(lambda: self.show("vip")["state"] == "Online" and self.failures("vip") == 0, lambda: self.show("vip"))

    def test_unit_that_runs_without_the_cluster(self):
        self.create(primitive("stray", "systemd:job", meta={"target-role": "Stopped"}), "primitive")
        self.settle()
        self.inside("node2", *SYSTEMCTL, "start", "job")
        until(lambda: "stray is Offline, but job.service runs without the cluster" in self.clusport("node1", "status"))
        self.clusport("node1", "resource", "offline", "stray", "--wait")
        self.assertEqual(self.inside("node2", *SYSTEMCTL, "show", "--value", "--property=ActiveState", "job").strip(), "inactive")
        self.assertNotIn("without the cluster", self.clusport("node1", "status"))

    def test_note_goes_when_it_is_back(self):
        self.create('<group id="site">' + primitive("address", "ocf:heartbeat:IPaddr2", ip="10.0.0.100", cidr_netmask=24) +
                    primitive("files", "ocf:heartbeat:Filesystem", device="/run/apps/files", directory="/run/apps/files/mounted",
                              fstype="none", options="bind") + primitive("job", "systemd:job") + self.nginx() + "</group>", "group")
        node, pid = self.watched("web")
        nginx = "nginx", "-c", "/run/apps/nginx/nginx.conf"
        for name, what, end, begin in (
                ("address", "address 10.0.0.100", *(("ip", "address", verb, "10.0.0.100/24", "dev", "eth0") for verb in ("delete", "add"))),
                ("files", "mount /run/apps/files/mounted", ("umount", "/run/apps/files/mounted"),
                 ("mount", "--bind", "/run/apps/files", "/run/apps/files/mounted")),
                ("job", "unit job.service", (*SYSTEMCTL, "stop", "job"), (*SYSTEMCTL, "start", "job")),
                ("web", f"process {pid}", (*nginx, "-s", "stop"), nginx)):
            self.inside(node, *end)
            self.first(self.others(node)[0], "resource/" + name, re.compile(what + UNCHECKED))
            self.inside(node, *begin)
            self.shown_with(name, "detail", "^$")
            self.assertRegex("\n".join(self.notes(name)), f"^{what}{UNCHECKED}$")
            self.assertEqual(self.failures(name), 0)

        self.select("site")
        for name, end in (("job", (*SYSTEMCTL, "kill", "--signal=KILL", "job")), ("files", ("umount", "/run/apps/files/mounted")),
                          ("address", ("ip", "address", "delete", "10.0.0.100/24", "dev", "eth0"))):
            node, _ = self.shown_with(name, "watched", "recovered at once")
            self.since = self.revision()
            self.inside(node, *end)
            self.assertIn("is gone", self.assert_recovered(name))
        self.assertEqual((self.failures("web"), self.notes("web")), (0, []))

    def test_note_goes_when_the_monitor_has_run(self):
        self.create(primitive("well", "ocf:clusport:generic-application", monitors=['interval="2s"'],
                              command_line="sh -c 'until [ -e /run/finish ]; do sleep 0.1; done'", success_exit_codes=0), "primitive")
        node, pid = self.watched("well", "every 5 seconds")
        self.inside(node, "touch", "/run/finish")
        self.first("node1", "resource/well", re.compile(f"process {pid}" + UNCHECKED))
        self.shown_with("well", "detail", "^$")
        self.assertEqual(self.failures("well"), 0)

    def test_note_outlasts_the_leader_but_not_its_own_service(self):
        leader = self.status("node1")["journals"]["leader"]
        node, observer = self.others(leader)
        self.application("noted")
        self.clusport("node1", "group", "move", "noted", "--node", node, "--wait")
        _, pid = self.kill("noted")
        self.first(observer, "resource/noted", re.compile(f"process {pid}" + UNCHECKED))
        for ended, expected in (leader, "is gone"), (node, "^$"):
            self.stop_daemon(ended, "clusportd")
            self.clusport(observer, "cluster", "set", "--common", "Description=" + ended)  # returns when there is a leader
            shown = next(r for r in self.status(observer)["resources"] if r["name"] == "noted")
            self.assertRegex(shown["detail"], expected)
            lab("start", ended, check=True)
        self.shown_with("noted", "detail", f"process {pid}" + UNCHECKED)

    def test_instance_of_a_clone(self):
        self.select()
        self.create('<clone id="copies">' + application_xml("copy") + "</clone>", "clone")
        other = self.watched("copy@node1")
        self.kill("copy@node2", outcome="recovered at once")
        self.assert_recovered("copy", "copy@node2")
        self.assertEqual(self.watched("copy@node1"), other)

    def test_death_while_its_group_starts(self):
        self.select()
        self.create('<group id="slow">' + application_xml("first") + primitive("second", "ocf:pacemaker:Dummy", monitors=[], op_sleep=4) +
                    "</group>", "group")
        self.watched("first")
        self.assertNotEqual(self.state("node1", "resource", "second"), "Online")
        self.kill("first")
        self.assert_recovered("first")

    def test_pacemaker_restarts(self):
        self.select()
        name = self.application("restarted")
        node, pid = self.watched(name)
        self.stop_daemon(node, "pacemakerd")
        lab("start", node, check=True)
        self.settle()
        self.clusport("node1", "group", "move", name, "--node", node, "--wait")
        self.assertNotEqual(self.watched(name), (node, pid))
        self.assertEqual(self.notes(name), [])
        self.kill(name)
        self.assert_recovered(name)

    def test_none_is_silent(self):
        silent = self.application("silent")
        node, pid = self.watched(silent)
        self.select("none")
        self.assertIn("nothing", self.show(silent, "node3")["watched"])
        self.inside(node, "kill", "-KILL", str(pid))
        self.clusport("node1", "resource", "restart", silent, "--timeout", f"{LIMIT}s")
        self.assertEqual((self.notes(silent), self.failures(silent)), ([], 0))

    def test_some_deaths_are_only_reported(self):
        self.select()
        self.create(application_xml("unmonitored", monitors=[]), "primitive")
        self.application("unmanaged")
        self.inside("node1", "crm_resource", "--resource", "unmanaged", "--meta", "--set-parameter", "is-managed",
                    "--parameter-value", "false")
        for name, outcome in ("unmonitored", "no recurring monitor"), ("unmanaged", "unmanaged"):
            _, pid = self.kill(name, outcome="only reported: .*" + outcome)
            self.first("node1", "resource/" + name, re.compile(f"process {pid}" + UNCHECKED))
        urgent = {each["name"]: each["urgent"] for each in self.status("node1")["problems"]}
        self.assertEqual((urgent["unmonitored"], urgent["unmanaged"]), (True, False))
        self.inside("node1", "crm_resource", "--resource", "unmanaged", "--meta", "--delete-parameter", "is-managed")
        self.kill(self.application("managed"))
        self.assert_recovered("managed")
        self.assertEqual((self.failures("unmonitored"), self.failures("unmanaged")), (0, 0))

    def test_planned_work(self):
        """Reloads, log rotations, a new binary and restarts by systemd are not crashes. An upgrade in maintenance is no failure."""
        self.select()
        self.create('<group id="planned">' + primitive("job", "systemd:job") + self.nginx() + "</group>", "group")
        node, _ = self.watched("web")
        end = time.monotonic() + PLANNED_WORK_S
        while True:
            self.since = self.revision()
            self.inside(node, "sh", "-c", PLANNED_WORK)
            self.clusport("node2", "resource", "maintenance", "web", "on")
            self.assertEqual(self.notes("web") + self.notes("job"), [])
            self.inside(node, "sh", "-c", UPGRADE)
            self.clusport("node3", "resource", "maintenance", "web", "off")
            self.wait(["node1"], "state=online", "group", "planned")
            self.assertEqual(self.watched("web")[0], node)
            if time.monotonic() > end:
                break
        self.assertEqual((self.failures("web"), self.failures("job")), (0, 0))
        self.inside(node, "kill", "-KILL", "--", f"-{self.watched('web')[1]}")  # the watch is still awake
        self.assert_recovered("web")

    def test_stops_by_pacemaker_are_no_deaths(self):
        self.select()
        self.create('<group id="moving">' + primitive("block", "ocf:pacemaker:Dummy", ip="10.0.0.100") +
                    primitive("address", "ocf:heartbeat:IPaddr2", ip="10.0.0.100", cidr_netmask=24) +
                    application_xml("unmonitored", monitors=[]) + application_xml("monitored") + "</group>", "group")
        dice = random.Random(None if IS_LONG else 1)
        for _ in range(300 if IS_LONG else 10):
            here = self.watched("monitored")[0]
            self.clusport("node1", "group", "move", "moving", "--node", dice.choice(self.others(here)),
                          "--wait", "--timeout", f"{LIMIT}s")
        for name in "block", "address", "unmonitored", "monitored":
            self.assertEqual((self.notes(name), self.failures(name)), ([], 0), name)


if __name__ == "__main__":
    main()
