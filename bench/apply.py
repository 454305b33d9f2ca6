#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The CPU time of `clusport apply` and the service on one machine: apply.py BUILD."""

import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from cost import read_cpu_us
from pacemaker_agents import HERE

BUILD = os.path.realpath(sys.argv[1])
CLUSPORT = f"{BUILD}/src/cli/clusport"
ON_ONE_MACHINE = 3000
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


def measure_one_machine(folder: Path) -> None:
    os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
    (folder / "site").write_text(describe_site(ON_ONE_MACHINE, 4, "1"))
    with subprocess.Popen([f"{BUILD}/src/service/clusportd", "--state", f"{folder}/state",
                           "--socket", f"{folder}/socket", "--types", f"{HERE}/../agents/types"],
                          stderr=subprocess.DEVNULL) as service:
        try:
            subprocess.run([CLUSPORT, "wait", "--for", "service", "--timeout", "60s"], check=True,
                           stdout=subprocess.DEVNULL)
            for row, target_s in ("new", 5), ("without drift", 0.3):
                report(f"{ON_ONE_MACHINE} resources on one machine, {row}",
                       measure_client([CLUSPORT, "apply", f"{folder}/site"],
                                      lambda: read_cpu_us(service.pid, True) / 1e6), target_s)
        finally:
            service.terminate()


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="clusport-bench-") as folder:
        measure_one_machine(Path(folder))


if __name__ == "__main__":
    main()
