#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Each request takes effect once while services and adapters are killed, hang and restart: test_once.py BUILD [TEST...].

In each round all programs of callers.py make requests, and one fault strikes. CLUSPORT_SEED chooses the faults, and CLUSPORT_ROUNDS is
their number. With CLUSPORT_RELEASED, the build of a release, the nodes begin with that and are upgraded under the same load."""

import collections
import concurrent.futures
import contextlib
import json
import os
import random
import subprocess
import sys
import threading
import time
import unittest
import xml.etree.ElementTree as ET

import callers
from callers import AGENT, Caller, Named
from files import read, write_script
from harness import BUILD, until
from nodes import FOLDER, Nodes, lab, main, primitive

SERVICE, ADAPTER, CIB_MANAGER = "clusportd", "clusport-pacema", "pacemaker-based"  # the kernel shortens names
RECORDING_AGENT = """/usr/lib/ocf/resource.d/pacemaker/Dummy "$@" || exit
case $1 in start | stop) echo "$1 $(hostname)" >>"/run/lab/record-$OCF_RESOURCE_INSTANCE" ;; esac"""


class UnderLoad(Nodes):
    lab_options = ("--untidy",)
    has_newest_schema = True

    def setUp(self):
        super().setUp()
        self.witness = "node1"  # the fault of this round spares it
        os.mkdir(f"{FOLDER}/agents/recorded")
        write_script(f"{FOLDER}/agents/recorded/Dummy", RECORDING_AGENT)
        self.configure("constraints",
                       f'<rsc_location id="groups" rsc-pattern="^(left|right)" node="{self.name_of("node1")}" score="INFINITY"/>')
        self.add_callers()

    def add_callers(self, suffix=""):
        restarted, switched, failed, moved = (self.add_application(name + suffix) for name in ("restarted", "switched", "failed", "moved"))
        spare = Named("Node", self.name_of("node3"))
        courses = [callers.configuring(self, suffix, spare), callers.restarting(self, restarted, "node1"),
                   callers.switching(self, switched, "node1"), callers.moving(self, moved, "node1", "node2"),
                   callers.failing(self, failed, "node1"), callers.pausing(self, spare), callers.maintaining(self)]
        self.callers = [Caller(course, self.environment(*(self.nodes * 2)[i % 3:i % 3 + 3])) for i, course in enumerate(courses)]
        for caller in self.callers:
            self.addCleanup(caller.close)

    def add_application(self, name):
        """It starts on node1, and stays where it is moved."""
        self.configure("constraints", f'<rsc_location id="{name}-home" rsc-pattern="^{name}$" node="{self.name_of("node1")}" score="1"/>')
        self.configure("resources", primitive(name, AGENT, meta={"resource-stickiness": 100}))
        self.wait(self.nodes, "state=online", "resource", name)
        return name

    # ---- the truth ----

    def cib(self):
        return ET.fromstring(self.inside(self.witness, "cibadmin", "--query"))

    @staticmethod
    def record(name):
        return read(f"{FOLDER}/record-{name}").splitlines()

    def await_state(self, name):
        """A resource that is still starting is not restarted, so a program first waits for what the agent has done."""
        state = "online" if self.record(name)[-1].startswith("start") else "offline"
        until(lambda: self.attempt(self.witness, "wait", "--for", f"state={state}", "resource", name, "--timeout", "1s").returncode == 0,
              f"{name} to be {state}")

    def shown(self):
        return json.loads(self.attempt(self.witness, "status", "--format", "json").stdout or "{}")

    def await_owners(self, *groups):
        """A resource changes its group only if both groups are on one node, or one is new. A new
        group is on the node that was asked, which is not node1 after its caller has failed over."""
        cib = self.cib()

        def has_arrived(group):
            marks = cib.findall(
                f".//primitive[@id='{group['name']}']//nvpair[@name='clusapi-created-on']")
            return group["owner"] in [self.name_of("node1"), *(each.get("value") for each in marks)]

        def have_all_arrived():
            shown = [each for each in self.shown().get("groups", []) if each["name"] in groups]
            return len(shown) == len(groups) and all(map(has_arrived, shown))

        until(have_all_arrived, f"the owners of {groups}")

    def leader(self):
        return self.node_of(self.shown().get("journals", {}).get("leader") or None)

    def tally(self):
        return sum((caller.tally.copy() for caller in self.callers), collections.Counter())

    # ---- rounds ----

    def await_answers(self, count=3):
        goal = self.tally().total() + count
        until(lambda: self.tally().total() >= goal or all(job.done() for job in self.jobs), "more answers", limit=150)

    @contextlib.contextmanager
    def load(self, active):
        is_over = threading.Event()

        def work(caller):
            while not is_over.is_set() and caller.take_step():
                pass
        with concurrent.futures.ThreadPoolExecutor(len(active)) as pool:
            self.jobs = [pool.submit(work, caller) for caller in active]
            try:
                yield
            finally:
                is_over.set()
        for job in self.jobs:
            job.result()
        until(lambda: not any(row.startswith(b"row 101 request") for journal in self.journals() for row in journal), "the end of all requests")
        until(lambda: not any("clusapi-move" in each.get("id") for each in self.cib().iter("rsc_location")), "the end of all moves")
        self.settle()
        for caller in active:
            caller.resolve()


class Faults(UnderLoad):
    def signal(self, node, name, program):
        self.inside(node, "pkill", f"-{name}", "--oldest", "--exact", program, check=name != "CONT")  # a stopped one may be killed

    def kill_service(self, node):
        self.signal(node, "KILL", SERVICE)

    def stop_service(self, node):
        self.stop_daemon(node, SERVICE)

    def kill_adapter(self, node):
        self.signal(node, "KILL", ADAPTER)

    def hang_service(self, node):
        self.signal(node, "STOP", SERVICE)
        until(lambda: not self.inside(node, "pgrep", "--exact", SERVICE, check=False), "the end of the service")

    def pause_service(self, node):
        """An election takes place without the service, which then continues where it was."""
        self.signal(node, "STOP", SERVICE)
        other = self.others(node, self.witness)[0]
        self.kill_service(other)
        lab("start", other, check=True, capture_output=True)
        self.signal(node, "CONT", SERVICE)

    def hang_adapter(self, node):
        pid = self.inside(node, "pgrep", "--oldest", "--exact", ADAPTER).strip()
        self.inside(node, "kill", "-STOP", pid)
        until(lambda: lab(node, "test", "-d", f"/proc/{pid}").returncode, "the end of the adapter")

    def delay_write(self, node):
        """A write of the old leader reaches the CIB after the next one has taken over."""
        self.signal(node, "STOP", CIB_MANAGER)
        time.sleep(1)  # the length of the fault
        self.kill_service(node)
        until(lambda: self.leader() not in (node, None), "another leader")
        self.signal(node, "CONT", CIB_MANAGER)

    def strike(self, dice, fault, disk):
        """Plays one round, and returns whether an administrator has added the disk in it."""
        leader = until(self.leader, "a leader")
        node = dice.choice([leader] * 4 + self.others(leader))
        self.witness = self.others(node)[0]
        *usual, maintainer = self.callers  # maintenance mode would make Pacemaker ignore the others
        active = [maintainer] if dice.random() < 0.05 else usual
        print(f"{time.strftime('%T')} {fault.__name__} on {node}{', the leader' * (node == leader)}", file=sys.stderr)
        with self.load(active):
            self.await_answers(dice.randint(1, 8))
            if active is usual:
                self.configure("resources", primitive(disk, "ocf:heartbeat:Filesystem", meta={"target-role": "Stopped"},
                                                      device=f"LABEL={disk}", directory=f"/run/{disk}", fstype="ext4"))
            fault(node)
            self.await_answers()
            lab("start", node, check=True, capture_output=True)
        if not maintainer.step.after:
            self.assertTrue(maintainer.take_step(), maintainer.doubt)
        return active is usual

    def test_requests_act_once(self):
        is_long = "CLUSPORT_LONG_RUN" in os.environ
        seed = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if is_long else 1))
        print(f"CLUSPORT_SEED={seed}", file=sys.stderr)
        dice = random.Random(seed)
        faults = [self.kill_service, self.delay_write, self.kill_adapter, self.stop_service, self.pause_service, self.hang_service,
                  self.hang_adapter]
        rounds = int(os.environ.get("CLUSPORT_ROUNDS", 100 if is_long else 4))
        self.configure("constraints", '<rsc_location id="no-disks" rsc-pattern="^added" resource-discovery="never"><rule id="nowhere" '
                       'score="-INFINITY"><expression id="any" attribute="#uname" operation="defined"/></rule></rsc_location>')
        loop = self.spawn(self.nodes, f"{BUILD}/examples/physical_disk", stderr=subprocess.DEVNULL)
        self.assertEqual(loop.stdout.readline(), "waiting for new resources\n")
        for round_ in range(rounds):
            disk = f"added{round_}"
            if self.strike(dice, faults[round_] if round_ < len(faults) else dice.choice(faults), disk):
                self.assertEqual(loop.stdout.readline(), f"{disk} is a disk, and is brought online\n")
                until(lambda: self.cib().find(f".//nvpair[@id='{disk}-target-role']") is None, f"the role of {disk}")
                self.inside("node1", "cibadmin", "--delete", "--xpath", f"//primitive[@id='{disk}']")
        loop.terminate()
        self.assertEqual(loop.stdout.read(), "")
        for (function, outcome), count in sorted(self.tally().items()):
            print(f"{count:5} {function}: {outcome}", file=sys.stderr)


@unittest.skipUnless("CLUSPORT_RELEASED" in os.environ, "CLUSPORT_RELEASED names no build of a release")
class Upgrade(UnderLoad):
    lab_build = os.environ.get("CLUSPORT_RELEASED")

    def test_rolling_upgrade(self):
        for node in self.nodes:
            self.witness = self.others(node)[0]
            with self.load(self.callers[:-1]):
                self.await_answers(10)
                self.stop_daemon(node, SERVICE)
                lab("start", node, check=True)
            self.attempt(node, "node", "resume", self.name_of("node3"))
            self.add_callers(node)
            with self.load(self.callers[:-1]):
                self.await_answers(60)
            self.assertEqual({outcome for _, outcome in self.tally()}, {"success"})


if __name__ == "__main__":
    main()
