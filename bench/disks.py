#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures the CPU time of a disk's start and poll, with the service's share: disks.py BUILD."""

import ctypes
import glob
import os
import resource
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "tests/support"))

from harness import CLUSPORT
from loops import Loop, isolate_disks
from namespaces import why_no_namespaces
from service import Service

ROUNDS = {20: 3, 200: 1}  # by the number of disks
POLLS = 2  # for each disk and round
IN_CLOSE_WRITE = 8
INTERVAL_MS_PER_DISK = {"Physical Disk": 50, "ocf:heartbeat:Filesystem": 100}
TARGETS = {"start / mount": 8, "poll / findmnt": 2}


def measure_commands(commands: list[list[str]]) -> float:
    """Returns the CPU seconds of one command."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    for command in commands:
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return float(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) / len(commands)


def measure_bare(disks: dict[str, str]) -> tuple[float, float]:
    mount = measure_commands([["mount", device, folder] for device, folder in disks.items()])
    findmnt = measure_commands([["findmnt", folder] for folder in disks.values()] * POLLS)
    subprocess.run(["umount", *disks.values()], check=True)
    return mount, findmnt


def read_cpu_seconds(service: Service) -> float:
    """Includes the agents that have exited. The kernel reports their time only in ticks."""
    assert service.process
    pid = service.process.pid
    ticks = Path(f"/proc/{pid}/stat").read_text().split()[15:17]
    threads = glob.glob(f"/proc/{pid}/task/*/schedstat")
    own_ns = sum(int(Path(each).read_text().split()[0]) for each in threads)
    return own_ns / 1e9 + sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def measure_polls(service: Service, least: int) -> float:
    """Returns the CPU seconds of one poll. A busy service skips polls, so this counts them by the
    files that receive their output."""
    libc = ctypes.CDLL(None)
    outputs = os.path.dirname(glob.glob(f"{service.state}/**/*-start", recursive=True)[0])
    with open(libc.inotify_init(), "rb", buffering=0) as events:
        libc.inotify_add_watch(events.fileno(), outputs.encode(), IN_CLOSE_WRITE)
        before = read_cpu_seconds(service)
        count = 0
        while count < least:
            count += events.read(65536).count(b"-monitor\0")
        time.sleep(0.2)  # an agent's time counts only after the service has reaped it
        return (read_cpu_seconds(service) - before) / count


def measure_type(name: str, disks: dict[str, str]) -> tuple[float, float]:
    """Returns the CPU seconds of one start and of one poll."""
    interval_ms = INTERVAL_MS_PER_DISK[name] * len(disks)
    with Service() as service:
        service.start()
        service.run("group", "create", "g", check=True)
        for i, (device, folder) in enumerate(disks.items()):
            service.run("resource", "create", f"d{i}", "--group", "g", "--type", name,
                        f"device={device}", f"directory={folder}", "fstype=ext4",
                        f"LooksAlivePollInterval={interval_ms}", "IsAlivePollInterval=3600000",
                        check=True)
        before = read_cpu_seconds(service)
        subprocess.run([CLUSPORT, "group", "online", "g", "--wait"], check=True,
                       capture_output=True)
        start = (read_cpu_seconds(service) - before) / len(disks)
        poll = measure_polls(service, POLLS * len(disks))
        subprocess.run([CLUSPORT, "group", "offline", "g", "--wait"], check=True,
                       capture_output=True)
    return start, poll


def compare(name: str, disks: dict[str, str]) -> None:
    rounds = [(measure_bare(disks), measure_type(name, disks)) for _ in range(ROUNDS[len(disks)])]
    for i, (what, target) in enumerate(TARGETS.items()):
        ratio = statistics.median(agent[i] / bare[i] for bare, agent in rounds)
        cpu_ms = statistics.median(agent[i] for _, agent in rounds) * 1000
        line = f"disks: {len(disks)} of {name}: {what} {ratio:.1f} ({cpu_ms:.1f} ms)"
        if name == "Physical Disk":
            line += f"; target {target}: {'reached' if ratio <= target else 'missed'}"
        print(line, flush=True)


def main() -> None:
    if why_no_namespaces("--mount") or not os.access("/dev/loop-control", os.W_OK):
        print("disks: not measured: this needs root and loop devices")
        return
    isolate_disks()
    disks: dict[str, str] = {}
    for count in ROUNDS:
        for i in range(len(disks), count):
            folder = f"/run/disk{i}"
            os.mkdir(folder)
            subprocess.run(["mkfs.ext4", "-q", f"{folder}.img", "8M"], check=True,
                           stdout=subprocess.DEVNULL)
            disks[Loop(f"{folder}.img").path] = folder
        for name in INTERVAL_MS_PER_DISK:
            compare(name, disks)


if __name__ == "__main__":
    main()
