#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs common commands at a usual size and at ten times that, and marks those whose cost grows faster than the size."""

import argparse
import ctypes
import os
import struct
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterator, NamedTuple

MAX_RATIO = 15
MAX_MEGABYTES = 50  # for the service with 3,000 resources
AGENT = '#!/bin/sh\nf=$HA_RSCTMP/$OCF_RESOURCE_INSTANCE\ncase $1 in start) echo >"$f" ;; stop) : >"$f" ;; monitor) [ -s "$f" ] || exit 7 ;; *) exit 3 ;; esac\n'
TYPE = '{"name": "Nop", "agent": "ocf:bench:nop", "looks_alive_ms": 0, "is_alive_ms": 0}'
LIBC = ctypes.CDLL(None)
CLUSCTL_GROUPSET_SET_COMMON_PROPERTIES, CLUSREG_SET_VALUE, REG_BINARY, KEY_ALL_ACCESS = 0x840005E, 1, 3, 0xF003F


class Handle(ctypes.c_void_p):
    """ctypes keeps a subclass as a pointer, and would turn c_void_p into an int."""


class Cost(NamedTuple):
    cpu_ms: float  # the service and the command together, without agents
    service_mb: float
    command_mb: float


class Cluster:
    """A new service, whose resources start no process. The API creates them, and the command line is measured."""

    def __init__(self, build: str, folder: str) -> None:
        self.build, self.folder = build, folder
        os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
        for path, text in ("bench/nop", AGENT), ("types/nop.json", TYPE):
            os.makedirs(os.path.dirname(f"{folder}/{path}"))
            with open(os.open(f"{folder}/{path}", os.O_WRONLY | os.O_CREAT, 0o755), "w") as file:
                file.write(text)
        self.api = ctypes.CDLL(f"{build}/src/lib/libclusapi.so.0")
        self.start()
        self.handle = self.create("OpenCluster", None)

    def start(self) -> Cost:
        with open(f"{self.folder}/log", "ab") as log:
            self.service = subprocess.Popen([f"{self.build}/src/service/clusportd", "--state", f"{self.folder}/state", "--socket",
                                             f"{self.folder}/socket", "--types", f"{self.folder}/types", "--ocf-path", self.folder,
                                             "--networks", ""], stdout=log, stderr=log)
        return self.run("wait --for service --timeout 60s")._replace(cpu_ms=self.cpu_ms())

    def stop(self) -> None:
        self.service.terminate()
        self.service.wait()

    def cpu_ms(self) -> float:
        clock = ctypes.c_int()
        LIBC.clock_getcpuclockid(self.service.pid, ctypes.byref(clock))
        return time.clock_gettime(clock.value) * 1000

    def megabytes(self) -> float:
        with open(f"/proc/{self.service.pid}/status") as status:
            return next(int(line.split()[1]) for line in status if line.startswith("VmHWM:")) * 1024 / 1e6

    def run(self, line: str, code: int = 0) -> Cost:
        before = self.cpu_ms()
        with tempfile.TemporaryFile("w+") as errors:
            command = subprocess.Popen([f"{self.build}/src/cli/clusport", *line.split()], stdout=subprocess.DEVNULL, stderr=errors)
            _, status, usage = os.wait4(command.pid, 0)
            command.returncode = os.waitstatus_to_exitcode(status)
            errors.seek(0)
            if command.returncode != code:
                sys.exit(f"clusport {line}: exit code {command.returncode}\n{errors.read()}")
        return Cost(self.cpu_ms() - before + (usage.ru_utime + usage.ru_stime) * 1000, self.megabytes(), usage.ru_maxrss * 1024 / 1e6)

    def create(self, function: str, *arguments: Any) -> Handle:
        call = getattr(self.api, function)
        call.restype = Handle
        handle: Handle = call(*arguments)
        if not handle:
            sys.exit(f"{function}: error {self.api.GetLastError()}")
        return handle

    def call(self, function: str, *arguments: Any) -> None:
        if error := getattr(self.api, function)(*arguments):
            sys.exit(f"{function}: error {error}")

    def group(self, name: str, *resources: str) -> Handle:
        group = self.create("CreateClusterGroup", self.handle, name)
        for resource in resources:
            self.resource(group, resource)
        return group

    def resource(self, group: Handle, name: str) -> Handle:
        return self.create("CreateClusterResource", group, name, "Nop", 0)

    def set_values(self, values: "list[tuple[str, bytes]]") -> None:
        batch = Handle()
        self.call("ClusterRegCreateBatch", self.key, ctypes.byref(batch))
        for name, data in values:
            self.call("ClusterRegBatchAddCommand", batch, CLUSREG_SET_VALUE, name, REG_BINARY, data, len(data))
        self.call("ClusterRegCloseBatch", batch, 1, None)

    def create_key(self) -> None:
        self.key = Handle()
        self.call("ClusterRegCreateKey", self.create("GetClusterKey", self.handle, KEY_ALL_ACCESS), "Key", 0, KEY_ALL_ACCESS, None,
                  ctypes.byref(self.key), None)


Costs = Iterator["tuple[str, Cost]"]


def run_common_commands(c: Cluster, *more: str) -> Costs:
    """The cluster has a group "last" with a resource "top", and a resource "base" that starts before it."""
    for line in ("group online last --wait", "status", "resource list", "group list", "resource show base", "export",
                 "watch --initial --timeout 0", "resource set base --common RestartDelay=600", "resource restart base"):
        yield line, c.run(line)
    c.run("wait --for online group last")
    c.stop()
    c.start()
    yield "(start of the service)", c.run("wait --for online group last")._replace(cpu_ms=c.cpu_ms())
    for line in "group offline last --wait", *more, "resource online top --wait", "group delete last --recursive":
        yield line, c.run(line)


def measure_layers(c: Cluster, widths: "list[int]") -> Costs:
    """Each resource depends on all of the layer below. The API allows 200 providers."""
    group = c.group("last")
    below = [c.resource(group, "base")]
    for layer, width in enumerate([*widths, 1]):
        first = {len(widths) - 1: "near", len(widths): "top"}.get(layer, f"r{layer}")
        resources = [c.resource(group, f"r{layer}-{i}" if i else first) for i in range(width)]
        for resource in resources:
            for provider in below[:200]:
                c.call("AddClusterResourceDependency", resource, provider)
        below = resources
    yield from run_common_commands(c, "resource undepend top near", "resource depend top near")


def measure_group_chain(c: Cluster, count: int) -> Costs:
    """Each group has three resources, and starts after the one before."""
    groups = [c.group(f"g{i}", f"a{i}" if i else "base", f"b{i}", f"c{i}") for i in range(count // 3 - 1)]
    groups.append(c.group("last", "top", "a", "b"))
    for earlier, later in zip(groups, groups[1:]):
        c.call("AddClusterGroupDependency", later, earlier)
    yield from run_common_commands(c)


def measure_sets(c: Cluster, count: int) -> Costs:
    """One set of groups starts after the other, without a delay."""
    name = "StartupDelay\0".encode("utf-32-le")
    no_delay = struct.pack("<III", 1, 0x40003, len(name)) + name + struct.pack("<IIII", 0x10002, 4, 0, 0)
    sets = [c.create("CreateClusterGroupSet", c.handle, name) for name in ("first", "second")]
    for each in sets:
        c.call("ClusterGroupSetControl", each, None, CLUSCTL_GROUPSET_SET_COMMON_PROPERTIES, no_delay, len(no_delay), None, 0, None)
    c.call("AddClusterGroupSetDependency", sets[1], sets[0])
    for i in range(count):
        c.call("ClusterAddGroupToGroupSet", sets[2 * i // count], c.group(f"g{i}", f"r{i}" if i else "base"))
    c.call("AddClusterGroupToGroupSetDependency", c.group("last", "top"), sets[1])
    yield from run_common_commands(c)


def measure_journal(c: Cluster, count: int) -> Costs:
    c.create_key()
    for first in range(0, count, 2000):
        c.set_values([(f"v{i % 100}", i.to_bytes(4, "little")) for i in range(first, first + 2000)])
    time.sleep(2)  # --since counts whole seconds, and is to find no event
    yield "watch --since TIME", c.run("watch --since " + time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()) + " --timeout 0", 124)
    yield "status", c.run("status")


def measure_key(c: Cluster, megabytes: int) -> Costs:
    c.create_key()
    for i in range(megabytes):
        c.set_values([(f"v{i}", os.urandom(1 << 20))])
    for line in "registry set Key small 1", "registry get Key small", "registry delete Key small":
        yield line, c.run(line)


# Each shape has its unit and its usual size.
SHAPES: "dict[str, tuple[str, int, Callable[[Cluster, int], Costs]]]" = {
    "chain": ("resources", 10, lambda c, count: measure_layers(c, [1] * (count - 2))),
    "tiers": ("resources", 27, lambda c, count: measure_layers(c, [3] * (count // 3))),
    "wide": ("resources", 300, lambda c, count: measure_layers(c, [count - 2])),
    "groups": ("resources", 300, measure_group_chain),
    "sets": ("groups", 200, measure_sets),
    "journal": ("changes", 100000, measure_journal),
    "key": ("MiB", 3, measure_key),
}


def measure(build: str, shape: str, size: int) -> "dict[str, Cost]":
    with tempfile.TemporaryDirectory(prefix="clusport-growth-") as folder:
        cluster = Cluster(build, folder)
        try:
            return dict(SHAPES[shape][2](cluster, size))
        finally:
            cluster.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("shapes", nargs="*", metavar="shape", help=", ".join(SHAPES))
    options = parser.parse_args()
    if unknown := set(options.shapes) - set(SHAPES):
        parser.error(f"there is no shape '{unknown.pop()}'")
    marked = 0
    for shape in options.shapes or SHAPES:
        unit, size, _ = SHAPES[shape]
        # Short runs vary most, so the usual size gets the median of three.
        *runs, large = (measure(os.path.abspath(options.build), shape, each) for each in (size, size, size, 10 * size))
        usual = {line: sorted(run[line] for run in runs)[1] for line in large}
        print(f"\n{f'{shape}: {size:,} and {10 * size:,} {unit}':48}{'CPU time, ms':>17}{'ratio':>7}{'memory':>8}{'MB':>4}")
        for line, cost in large.items():
            cpu, *memory = (b / a for a, b in zip(usual[line], cost))
            is_marked = max(cpu, *memory) > MAX_RATIO
            marked += is_marked
            print(f"  {line:46}{usual[line].cpu_ms:8.1f}{cost.cpu_ms:9.1f}{cpu:7.1f}{max(memory):8.1f}{cost.service_mb:4.0f}"
                  + "  GROWS TOO FAST" * is_marked)
        most = max(cost.service_mb for cost in large.values())
        is_marked = unit in ("resources", "groups") and most > MAX_MEGABYTES
        marked += is_marked
        print(f"  the service needed at most {most:.0f} MB{f'  MORE THAN {MAX_MEGABYTES} MB' * is_marked}", flush=True)
    print(f"\n{marked} marked")


if __name__ == "__main__":
    main()
