#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Nothing grows while objects come and go: neither the service, `clusport serve`, hooks and programs that watch, nor the journal.
`make long-run` tries all commands for an hour (CLUSPORT_SECONDS), `make check-all` for a few seconds."""

import ctypes
import os
import re
import subprocess
import sys
import threading
import time

from commands import CliTest, open_url
from files import read
from harness import BUILD, CLUSPORT, main, until

IS_LONG = "CLUSPORT_LONG_RUN" in os.environ
SECONDS = float(os.environ.get("CLUSPORT_SECONDS", 3600 if IS_LONG else 0))
OBJECTS = 48 if IS_LONG else 480  # that come and go in a round
THREADS = 16
WARM_UP = 6  # rounds, until the journal and the buffers have their full size
MAX_GROWTH = 1_000_000 if IS_LONG else 100_000  # bytes of a process: the names of all objects would be more
PYTHON = """
import clusport
for event in clusport.watch("group.state,resource.state"):
    pass
"""
COMMANDS = """
group create churn
group set churn Priority=3000
group rename churn renamed
resource create r1 --group renamed --type ocf:heartbeat:Dummy
resource create r2 --group renamed --type ocf:heartbeat:Dummy
resource depend r2 r1
resource set r1 fake=some
group online renamed --wait
resource restart r2
resource maintenance r1 on
resource maintenance r1 off
resource show r1
resource list
resource owners r1 node1
status
top -1
ports
export
type list
type show ocf:heartbeat:Dummy
node list
node show node1
node pause node1
node resume node1
network list
registry set Software\\Test name value
registry list Software\\Test
registry delete Software\\Test
registry delete Software
wait --for state=online resource r1
watch --since 0 --count 5
group offline renamed --wait
resource undepend r2 r1
resource delete r1
resource delete r2
group delete renamed
version
"""


def memory(pid):
    return int(re.search(r"RssAnon:\s*(\d+)", read(f"/proc/{pid}/status"))[1]) * 1024


def descriptors(pid):
    return len(os.listdir(f"/proc/{pid}/fd"))


class Growth(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start(options=["--keep-changes", "2000", "--keep-bytes", "1M", "--feed-size", "1M"])

    def start(self, name, *command):
        self.processes[name] = self.spawn_program(*command, stdout=subprocess.DEVNULL, stderr=None)

    def start_all(self):
        self.processes = {"clusportd": self.service.process}
        self.start("watch", CLUSPORT, "watch")
        self.start("watch with a filter", CLUSPORT, "watch", "--filter", "group.added")
        self.start("hook", CLUSPORT, "watch", "--filter", "group.deleted", "--exec", ":", "--position",
                   os.path.join(self.service.folder, "position"))
        self.start("python", sys.executable, "-c", PYTHON)
        self.processes["serve"] = self.spawn("serve", "--listen", "127.0.0.1:0", stderr=None)
        self.url = self.processes["serve"].stdout.readline().strip()
        reader = open_url(self.url + "api/v1/events")
        self.addCleanup(reader.close)
        threading.Thread(target=self.drain, args=[reader], daemon=True).start()

    @staticmethod
    def drain(reader):
        try:
            while reader.read1(65536):
                pass
        except (OSError, ValueError, AttributeError):
            pass  # the test has closed it

    def let_objects_come_and_go(self, round_):
        lib = ctypes.CDLL(os.path.join(BUILD, "src/lib/libclusapi.so"))
        lib.OpenCluster.restype = lib.CreateClusterGroup.restype = ctypes.c_void_p
        cluster = ctypes.c_void_p(lib.OpenCluster(None))
        failures = []

        def churn(thread):
            for i in range(OBJECTS // THREADS):
                group = ctypes.c_void_p(lib.CreateClusterGroup(cluster, ctypes.c_wchar_p(f"passing {round_}-{thread}-{i}")))
                failures.append(not group.value or lib.DeleteClusterGroup(group) != 0)
                lib.CloseClusterGroup(group)

        threads = [threading.Thread(target=churn, args=[i]) for i in range(THREADS)]
        for each in threads:
            each.start()
        for each in threads:
            each.join()
        self.assertNotIn(True, failures)
        lib.CloseCluster(cluster)

    def use_all_commands(self):
        for line in COMMANDS.strip().splitlines():
            self.done(*line.split())
        backup = os.path.join(self.service.folder, "backup")
        os.makedirs(backup, exist_ok=True)
        self.done("backup", backup)
        for path in "metrics", "status":
            open_url(self.url + path).read()

    def measure(self):
        journal = sum(os.path.getsize(os.path.join(folder, name)) for folder, _, names in os.walk(self.service.state) for name in names)
        return journal, {name: (memory(p.pid), descriptors(p.pid)) for name, p in self.processes.items()}

    def wait_for_readers(self):
        """All ports are at the last change."""
        last = self.revision()
        until(lambda: all(port["position"] >= last for port in self.json("ports")["ports"] if port.get("position")))

    def test_nothing_grows(self):
        self.start_all()
        samples, end, round_ = [], time.monotonic() + SECONDS, 0
        while len(samples) < WARM_UP + 2 or time.monotonic() < end:
            self.let_objects_come_and_go(round_)
            if IS_LONG or not samples:
                self.use_all_commands()
            self.wait_for_readers()
            samples.append(self.measure())
            round_ += 1
            if IS_LONG and round_ % 50 == 1:
                print(round_, *samples[-1], flush=True)
        first, last = samples[max(len(samples) // 3, WARM_UP - 1)], samples[-1]
        print(f"{round_} rounds, {round_ * OBJECTS} groups; the journal: {first[0]} -> {last[0]} bytes")
        for name in self.processes:
            print(f"{name}: {first[1][name]} -> {last[1][name]}")
        self.assertLess(last[0], 1.5 * first[0])
        for name in self.processes:
            self.assertLess(last[1][name][0] - first[1][name][0], MAX_GROWTH, name)
            self.assertLessEqual(last[1][name][1], first[1][name][1] + 3, name)


if __name__ == "__main__":
    main()
