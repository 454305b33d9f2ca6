#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The CPU time of `clusport apply` and the service on one machine: apply.py BUILD."""

import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from cost import read_cpu_us
from pacemaker_agents import HERE

BUILD = os.path.realpath(sys.argv[1])
CLUSPORT = f"{BUILD}/src/cli/clusport"
ON_ONE_MACHINE = 3000
IN_SCOPE, MAX_RATIO = 1000, 15
# Each row has the stem of its names, the value in its command lines, and its share of the files.
SCOPE_ROWS = (("new", "first", "1", 1.0), ("without drift", "first", "1", 1.0), ("all changed", "first", "2", 1.0),
              ("all renamed", "second", "2", 1.0), ("half deleted", "second", "2", 0.5))
TYPE = "ocf:heartbeat:Dummy"


def describe_site(count: int, group_size: int, value: str) -> str:
    groups = (f"clusport group create g{i}\n" for i in range(count // group_size))
    resources = (f"clusport resource create r{i} --group g{i // group_size} --type {TYPE} "
                 f"fake={value}\n" for i in range(count))
    return "".join([*groups, *resources, "# end\n"])


def measure_client(command: list[str], read_services_s: Callable[[], float]) -> float:
    """Returns the seconds of CPU time of the command and the services together."""
    def read_children_s() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime
    services = read_services_s()
    before = read_children_s()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return read_children_s() - before + read_services_s() - services


def report(row: str, seconds: float, target_s: float, whose: str = "") -> None:
    print(f"apply: {row}: {seconds:.2f} s; target {target_s:.2f} s{whose}: "
          f"{'reached' if seconds <= target_s else 'missed'}", flush=True)


@contextmanager
def running_service(folder: Path) -> Iterator[Callable[[], float]]:
    """Yields a function that returns the service's seconds of CPU time."""
    os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
    with subprocess.Popen([f"{BUILD}/src/service/clusportd", "--state", f"{folder}/state",
                           "--socket", f"{folder}/socket", "--types", f"{HERE}/../agents/types"],
                          stderr=subprocess.DEVNULL) as service:
        try:
            subprocess.run([CLUSPORT, "wait", "--for", "service", "--timeout", "60s"], check=True,
                           stdout=subprocess.DEVNULL)
            yield lambda: read_cpu_us(service.pid, True) / 1e6
        finally:
            service.terminate()


def measure_one_machine(folder: Path) -> None:
    (folder / "site").write_text(describe_site(ON_ONE_MACHINE, 4, "1"))
    with running_service(folder) as read_service_s:
        for row, target_s in ("new", 5), ("without drift", 0.3):
            report(f"{ON_ONE_MACHINE} resources on one machine, {row}",
                   measure_client([CLUSPORT, "apply", f"{folder}/site"], read_service_s), target_s)


def measure_scope(folder: Path, count: int) -> dict[str, float]:
    """Returns the seconds of each run with a directory that has a file for each group."""
    def describe_group(i: int, name: str, value: str) -> str:
        return (f"clusport group create shop-{name}{i}\nclusport group rename shop-first{i} shop-{name}{i}\n"
                f"clusport resource create {name}{i} --group shop-{name}{i} --type 'Generic Application' "
                f"'CommandLine=sleep {value}'\nclusport resource rename first{i} {name}{i}\n# end\n")
    times = {}
    with running_service(folder) as read_service_s:
        for row, name, value, share in SCOPE_ROWS:
            site = folder / row
            site.mkdir()
            for i in range(int(count * share)):
                (site / f"{i}.sh").write_text(describe_group(i, name, value))
            times[row] = measure_client([CLUSPORT, "apply", "--prune", "--scope", "shop-*", str(site)], read_service_s)
    return times


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="clusport-bench-") as folder:
        measure_one_machine(Path(folder))
        few, many = (measure_scope(Path(tempfile.mkdtemp(dir=folder)), count) for count in (IN_SCOPE // 10, IN_SCOPE))
    for row, seconds in many.items():
        report(f"{IN_SCOPE} files with --scope, {row}", seconds, MAX_RATIO * few[row], f" (a tenth takes {few[row]:.2f} s)")


if __name__ == "__main__":
    main()
