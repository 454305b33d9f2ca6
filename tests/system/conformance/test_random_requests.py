#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""On one machine, previews agree with requests: tests/support/random_requests.py."""

import contextlib
import os

from commands import CliTest
from harness import BUILD, main, until
from random_requests import AGENT, RandomRequests, Request, tag_of, write_agent

DISK = "ocf:heartbeat:Filesystem --unchecked tag={} device=/dev/clusport-none directory=/nonexistent/data fstype=ext4"


class Embedded(RandomRequests, CliTest):
    # Seed 821 stops one alternative of a failed resource.
    seeds = range(1, 1001) if "CLUSPORT_LONG_RUN" in os.environ else [*range(1, 21), 821]
    steps = 7
    set_restarts = False
    expected_in_tally = "starts and stops", "refusals for a disk"

    def setUp(self):
        service = self.new_service()
        self.states = service.folder
        agents, log = f"{service.folder}/agents", f"{service.folder}/agents.log"
        for name in "test/Logged", "heartbeat/Filesystem":
            write_agent(agents, name, AGENT.format(states=self.states, log=log))
        service.start(options=["--ocf-path", f"{agents}:{BUILD}/agents"])
        self.prepare(log, service.environment)

    def settle(self):
        """No state shows the stop that cleans up after a failure."""
        self.await_states()
        failed = [tag_of(each.name) for each in self.cluster.status().resources if each.state == "Failed"]
        until(lambda: not any(os.path.exists(f"{self.states}/running-{tag}") for tag in failed), f"the stop of {failed}")

    @contextlib.contextmanager
    def hazard_of(self, seed):
        """One machine has no replicas. Here a resource of another group holds the disk."""
        self.has_rival = seed % 3 == 0

        def begin():
            if not self.has_rival:
                return "no hazard"
            self.command("resource offline data --wait")
            self.command("group create rival")
            self.command("resource create holder --group rival --type " + DISK.format("holder"))
            self.command("group online rival --wait")
            return "data is stopped, and the group rival has started its disk"
        try:
            yield DISK.format("data") * self.has_rival, begin
        finally:
            self.attempt_command("group delete rival --recursive")

    def draw_other_request(self, chance):
        if not self.has_rival or chance.random() > 0.25:
            return None
        verb = chance.choice(["online", "offline"])
        return Request(f"group {verb} rival", getattr(self.cluster.groups["rival"], verb))


if __name__ == "__main__":
    main()
