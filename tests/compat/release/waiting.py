# SPDX-License-Identifier: MIT
"""Programs that wait while their service is upgraded under load. Each gets every event, and none twice."""

import json
import os
import signal
import subprocess
import sys
import threading

from harness import LIMIT, until
from service import DIES_WITH_TEST

HERE = os.path.dirname(os.path.realpath(__file__))
WAYS = "version1", "version2", "notification", "loop"
GROUPS = 60  # groups to create before the upgrade, and after it


class Waiter:
    """A program with the library of one version. Through a forwarded socket it gets its events over the connection."""

    def __init__(self, version, way, socket):
        self.name = f"{way} with the library of {version.name}" + (", through a forwarded socket" if socket else "")
        environment = version.environment()
        if socket:
            environment["CLUSPORT_SOCKET"] = socket
        self.process = subprocess.Popen([*DIES_WITH_TEST, sys.executable, f"{HERE}/waiter.py", way], stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, text=True, env=environment)
        if self.process.stdout.readline() != "ready\n":
            raise RuntimeError(f"{self.name}: {self.process.communicate()[1]}")

    def difference(self, made):
        """Returns what it got in place of the groups that were made, or an empty text."""
        try:
            output, errors = self.process.communicate(timeout=LIMIT)
        except subprocess.TimeoutExpired:
            self.process.kill()
            output, errors = self.process.communicate()
            errors += f"it still waited after {LIMIT} s\n"
        got = output.splitlines()
        if got == made and self.process.returncode == 0:
            return ""
        at = next((i for i, (a, b) in enumerate(zip(got, made)) if a != b), min(len(got), len(made)))
        return f"{errors}event {at + 1} of {len(made)} should be {made[at:at + 1]}, and it got {got[at:at + 3]} of {len(got)}"


def write(version, is_over, made):
    """Makes groups as quickly as it can, also while there is no service."""
    number = 0
    while not is_over.is_set():
        number += 1
        if version.run("group", "create", f"g{number}").returncode == 0:
            made.append(number)


def upgrade(released, today, how):
    """Returns the waiters, and the groups that were made."""
    service = released.new_service()
    forwarded = f"{service.folder}/forwarded"
    waiters, is_over, made = [], threading.Event(), []
    with subprocess.Popen([f"{today.source}/tests/support/forward", forwarded, service.socket], stdout=subprocess.PIPE) as forward:
        forward.stdout.readline()
        try:
            waiters = [Waiter(version, way, socket) for version in (released, today) for way in WAYS for socket in (None, forwarded)]
            writer = threading.Thread(target=write, args=(released, is_over, made))
            writer.start()
            until(lambda: len(made) >= GROUPS)
            service.end(how)
            today.start(service)
            before = len(made)
            until(lambda: len(made) >= before + GROUPS)
            is_over.set()
            writer.join()
            today.run("group", "create", "end")
            events = today.run("watch", "--since", "0", "--filter", "group.added", "--timeout", "0", "--format", "json")
            names = [json.loads(line)["name"] for line in events.stdout.splitlines()]
            first = names.index("g1")
            return {waiter.name: waiter.difference(names[first:]) for waiter in waiters}
        finally:
            is_over.set()
            forward.kill()
            service.close()


def check(released, today, report):
    for how, title in (signal.SIGTERM, "stopped"), (signal.SIGKILL, "killed"):
        report.begin(f"Programs that wait while the service of {released.name} is {title} and today's starts")
        for name, difference in upgrade(released, today, how).items():
            report.compared(name, [difference] if difference else [])
