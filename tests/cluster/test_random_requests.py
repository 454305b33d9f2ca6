#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""On Pacemaker, previews agree with requests: tests/support/random_requests.py. A third of the seeds have a disk that a
process holds, and a third have a replica that lags."""

import contextlib
import os
import shutil
import tempfile

from harness import BUILD, until
from nodes import FOLDER, main, primitive
from random_requests import AGENT, RandomRequests, Request, write_agent
from test_disk_owners import SharedDisks

LOG, HELD = f"{FOLDER}/agents.log", f"{FOLDER}/held"
DISK = f"""case $1 in
start) echo start data >>{LOG}; [ ! -e {HELD} ] || echo harm data >>{LOG} ;;
stop) ! grep -q ' /run/data ' /proc/mounts || echo stop data >>{LOG} ;;
esac
exec "$0.real" "$@"
"""
# This stands in for DRBD's agent, and has its scores. A replica lags on a node that has the file /run/behind.
REPLICA = f"""score() {{ if [ -e /run/behind ]; then s=1000; else s=10000; fi; crm_attribute --promotion -v $s; }}
case $1 in
meta-data) echo '<resource-agent name="drbd"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) echo start db >>{LOG}; : >/run/db; score ;;
stop) [ ! -e /run/db ] || echo stop db >>{LOG}; rm -f /run/db /run/db.primary; crm_attribute --promotion -D; true ;;
promote) [ ! -e /run/behind ] || echo harm db >>{LOG}; : >/run/db.primary ;;
demote) rm -f /run/db.primary ;;
monitor) [ -e /run/db ] || exit 7; [ ! -e /run/db.primary ] || exit 8 ;;
*) exit 3 ;;
esac"""
MONITORS = 'interval="1h" role="Promoted"', 'interval="2h" role="Unpromoted"'


class Pacemaker(RandomRequests, SharedDisks):
    nodes = ("node1", "node2")
    has_newest_schema = True
    seeds = range(1, 4)
    steps = 6
    set_restarts = True
    expected_in_tally = "starts and stops", "refusals for a disk", "refusals for old data"

    @classmethod
    def setUpClass(cls):
        agents = cls.enterClassContext(tempfile.TemporaryDirectory())
        write_agent(agents, "test/Logged", AGENT.format(states="/run", log=LOG))
        write_agent(agents, "linbit/drbd", REPLICA)
        write_agent(agents, "clusport/physical-disk", DISK)
        shutil.copy(f"{BUILD}/agents/clusport/physical-disk", f"{agents}/clusport/physical-disk.real")
        cls.lab_options = "--agents", agents
        super().setUpClass()

    def setUp(self):
        super().setUp()
        self.device = self.share_disk("data")
        self.prepare(LOG, self.environment("node2"))

    def settle(self):
        self.await_states()
        SharedDisks.settle(self)
        self.await_states()

    @contextlib.contextmanager
    def hazard_of(self, seed):
        self.provocation = None
        self.hazard = (self.no_hazard, self.held_disk, self.lagging_replica)[seed % 3]
        try:
            with self.hazard() as drawn:
                yield drawn
        finally:
            for node in self.nodes:
                self.attempt_command(f"node resume {node}")

    @contextlib.contextmanager
    def no_hazard(self):
        yield "", lambda: "no hazard"

    @contextlib.contextmanager
    def held_disk(self):
        with contextlib.ExitStack() as stack:
            def begin():
                node = self.owner("node2", "web")
                stack.callback(self.hold(node, self.device, "os.O_RDWR"))
                os.close(os.open(HELD, os.O_CREAT))
                stack.callback(os.unlink, HELD)
                self.provocation = Request("resource restart data")
                return f"a process on {node} has the disk open for writing"
            yield f"'Physical Disk' Device={self.device} Directory=/run/data", begin

    @contextlib.contextmanager
    def lagging_replica(self):
        def begin():
            self.configure("resources", '<clone id="pair"><meta_attributes id="roles"><nvpair id="promotable" name="promotable" '
                           f'value="1"/></meta_attributes>{primitive("db", "ocf:linbit:drbd", MONITORS)}</clone>')
            primary = until(lambda: next((node for node in self.nodes if self.inside(node, "ls", "/run/db.primary", check=False)), None))
            self.settle()
            standby = next(node for node in self.nodes if node != primary)
            self.inside(standby, "sh", "-c", ": >/run/behind; crm_attribute --lifetime reboot --name master-db --update 1000")
            until(lambda: "old data" in self.attempt_command(f"node drain {primary} --dry-run").stderr, "the lag")
            self.attempt_command("check")  # it waits for the forecast, which records the lag
            self.provocation = Request(f"node drain {primary}")
            return f"{primary} has the primary, and the replica on {standby} lags"
        try:
            yield "", begin
        finally:
            self.attempt_command("group offline pair --wait")
            self.inside("node1", "crm_resource", "--resource", "pair", "--delete", "--resource-type", "clone", "--force", check=False)
            for node in self.nodes:
                self.inside(node, "rm", "-f", "/run/behind")

    def draw_other_request(self, chance):
        if chance.random() > (0.7 if self.hazard == self.lagging_replica else 0.25):
            return None
        node = self.cluster.nodes[chance.choice(self.nodes)]
        if node.state == "Paused":
            return Request(f"node resume {node.name}", node.resume)
        return chance.choice([Request(f"group move web {node.name}", lambda **how: self.cluster.groups["web"].move(node.name, **how)),
                              *[Request(f"node drain {node.name}", lambda **how: node.pause(True, **how))] * 2])


if __name__ == "__main__":
    main()
