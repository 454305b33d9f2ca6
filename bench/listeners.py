#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures an event with many named listeners, on one machine: listeners.py BUILD [LISTENERS [NAMES]].

Each listener is a `clusport watch --once-per-cluster` with a name of its own. The CPU time is theirs and the service's,
without that of their hooks. The last measure is a hook that fails, and is retried."""

import glob
import json
import os
import re
import resource
import select
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median

from cost import read_cpu_us

BUILD = os.path.realpath(sys.argv[1])
CLUSPORT = f"{BUILD}/src/cli/clusport"
MANY = int(sys.argv[2]) if len(sys.argv) > 2 else 300
NAMES = int(sys.argv[3]) if len(sys.argv) > 3 else 1000
FEW, MAX_RATIO = MANY // 10, 13
EVENTS = 9
BACKLOGS = 1000, 10000
LIMIT_S = 120

Process = subprocess.Popen[bytes]


def ask(*arguments: str) -> str:
    return subprocess.check_output([CLUSPORT, *arguments], text=True)


@contextmanager
def running(*command: str) -> Iterator[Process]:
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as process:
        try:
            yield process
        finally:
            process.terminate()


def sum_field(pattern: str, field: str) -> int:
    return sum(int(re.findall(rf"^{field}:\s*(\d+)", Path(path).read_text(), re.M)[0]) for path in glob.glob(pattern))


def await_idle_readers(count: int) -> None:
    """Waits until so many listeners have their turns, and have stored their positions."""
    deadline = time.monotonic() + LIMIT_S
    while True:
        readers = re.findall(r'"state":\s*"held".*?"wait_ms":\s*(\d+)', ask("reader", "list", "--format", "json"), re.S)
        if readers.count("0") == count:
            return
        if time.monotonic() > deadline:
            raise SystemExit(f"only {readers.count('0')} of {count} listeners are at rest")
        time.sleep(0.02)


def deliver_event(listeners: list[Process]) -> None:
    ask("registry", "set", "", "number", str(time.monotonic_ns()))
    for each in listeners:
        assert each.stdout
        if not select.select([each.stdout], [], [], LIMIT_S)[0] or not each.stdout.read(4096):
            raise SystemExit("a listener has not got its event")
    await_idle_readers(len(listeners))


@contextmanager
def listening(count: int) -> Iterator[list[Process]]:
    with ExitStack() as stack:
        yield [stack.enter_context(running(CLUSPORT, "watch", "--filter", "registry.value", "--exec", "echo",
                                           "--once-per-cluster", f"listener{i}")) for i in range(count)]


def measure_event_ms(service: Process, count: int) -> float:
    with listening(count) as listeners:
        await_idle_readers(count)
        times = []
        for _ in range(EVENTS):
            before = sum(read_cpu_us(each.pid, False) for each in [service, *listeners])
            deliver_event(listeners)
            times.append(sum(read_cpu_us(each.pid, False) for each in [service, *listeners]) - before)
        return median(times) / 1000


def measure_one_listener(service: Process) -> tuple[float, float]:
    """Returns the KiB that the service writes for an event, and the wake-ups of an idle program beyond its own looks."""
    with running(CLUSPORT, "watch", "--filter", "node.state") as idle, listening(1) as listeners:
        await_idle_readers(1)
        deliver_event(listeners)

        def read_counts() -> tuple[int, int, float]:
            return (sum_field(f"/proc/{service.pid}/io", "wchar"),
                    sum_field(f"/proc/{idle.pid}/task/*/status", "voluntary_ctxt_switches"), time.monotonic())
        before = read_counts()
        for _ in range(EVENTS):
            deliver_event(listeners)
        written, wakes, seconds = (now - then for now, then in zip(read_counts(), before))
    return written / 1024 / EVENTS, max(wakes - 2 * int(seconds + 1), 0) / EVENTS


def measure_retry_ms(service: Process, folder: str, backlog: int) -> float:
    """Returns the CPU time of a hook's second and third attempt, on average, while so many events wait."""
    position = Path(folder, f"position{backlog}")
    position.write_text(str(json.loads(ask("status", "--format", "json"))["revision"]))
    subprocess.run([CLUSPORT, "apply", "-"], check=True, text=True, stdout=subprocess.DEVNULL,
                   input="".join(f"clusport group create g{backlog}-{i}\n" for i in range(backlog)) + "# end\n")
    with running(CLUSPORT, "watch", "--position", str(position), "--exec", "echo; exit 75") as watch:
        assert watch.stdout
        times = []
        for _ in range(4):  # the first attempt also starts to read the backlog
            watch.stdout.readline()
            times.append(read_cpu_us(service.pid, False) + read_cpu_us(watch.pid, False))
    return (times[3] - times[1]) / 2000


def main() -> None:
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with tempfile.TemporaryDirectory(prefix="clusport-bench-") as folder:
        os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
        with running(f"{BUILD}/src/service/clusportd", "--state", f"{folder}/state", "--socket", f"{folder}/socket",
                     "--types", "", "--networks", "") as service:
            ask("wait", "--for", "service", "--timeout", "60s")
            alone_kib, wakes = measure_one_listener(service)
            print(f"listeners: an idle program beside a busy one: {wakes:.1f} wake-ups for each event", flush=True)
            few, many = measure_event_ms(service, FEW), measure_event_ms(service, MANY)
            print(f"listeners: one event for {FEW}: {few:.1f} ms; for {MANY}: {many:.1f} ms; ratio {many / few:.1f}; "
                  f"target {MAX_RATIO}: {'reached' if many / few <= MAX_RATIO else 'missed'}", flush=True)
            for i in range(MANY, NAMES):
                subprocess.run([CLUSPORT, "watch", "--filter", "node.state", "--once-per-cluster", f"listener{i}", "--initial",
                                "--count", "1", "--exec", "true"], check=True, stdout=subprocess.DEVNULL)
            print(f"listeners: an event writes {alone_kib:.0f} KiB with one name, and {measure_one_listener(service)[0]:.0f} KiB "
                  f"with {NAMES}")
            for backlog in BACKLOGS:
                print(f"listeners: a failed attempt before {backlog} events: {measure_retry_ms(service, folder, backlog):.1f} ms")


if __name__ == "__main__":
    main()
