#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A hook or reconciler that has kept failing for a minute is a warning in `status`. The test spends that minute waiting."""

import os
import re

from harness import CLUSPORT, main, until
from test_failing_hooks import ADDED, Watches


class Warnings(Watches):
    def failing(self):
        problems = [each for each in self.json("status")["problems"] if each["key"] == "cluster:listener-failing"]
        self.assertLessEqual({each["severity"] for each in problems}, {"warning"})
        return set(re.findall(r"the listener '(.*?)' keeps failing", str(problems)))

    def test_a_minute_of_failures_is_a_warning(self):
        self.add("a", "b")

        def start(*options, hook=self.sender):
            return self.spawn(*ADDED, *options, "--exec", hook)
        recovers, exits = start(*self.since, *self.places[0]), start(*self.since, "--once-per-cluster", "exits", hook="exit 75")
        start(*self.since, *self.places[1], hook="exit 1")
        start("--initial", "--once-per-cluster", "snapshot", hook='[ "$CLUSPORT_NAME" != b ]')
        unnamed = start(*self.since, hook="exit 75")
        self.spawn("reconcile", "--group", "a", "--exec", f"[ ! -e {self.down} ]")
        logging = [unnamed, recovers]
        if os.getuid() == 0:  # the capability only lets the user run a build in a private home
            logging.append(self.spawn_program("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--inh-caps=+dac_override",
                                              "--ambient-caps=+dac_override", CLUSPORT, *ADDED, *self.since, "--position",
                                              self.position + "-of-reader", "--exec", "exit 1"))
        for watch in logging:
            self.assertIn("retrying", watch.stderr.readline())
        for watch in logging[1:]:
            self.assertIn("has kept failing for a minute", next(line for line in watch.stderr if "still ends" not in line))
        names = {os.path.realpath(self.position), "exits", "jobs", "snapshot", "reconcile --group a"}
        until(lambda: self.failing() == names)
        self.assertIn("when you restart that program", str(self.json("status")["problems"]))
        self.service.restart()
        until(lambda: self.failing() == names)

        os.unlink(self.down)
        exits.kill()
        start(*self.places[1], hook="true")
        until(lambda: self.failing() == {"snapshot"}, "the end of the warnings", 90)
        self.assertEqual(recovers.stdout.readline(), "a\n")


if __name__ == "__main__":
    main()
