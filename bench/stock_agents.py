#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How soon the death of a common application is noticed, whose agent is not ours: stock_agents.py BUILD [--kills N]
[APPLICATION...]. Root. Everything runs in namespaces of its own.

Each application is killed again and again. A measure is the time from just before kill() until the agent's monitor is
started (the kernel opens its file), and until `clusport watch` prints the event `Failed`. The service polls once an hour.
The reference is a process that waits for nothing but the end of the other, with a pidfd."""

import argparse
import ctypes
import json
import os
import select
import signal
import subprocess
import time
from collections.abc import Sequence

import machine
from harness import until

machine.enter()
from applications import APPLICATIONS
from commands import CLUSPORT, LIMIT, Service, reap_orphans, run

LIBC = ctypes.CDLL(None)
AGENTS = "/usr/lib/ocf/resource.d/heartbeat/"
IN_OPEN = 0x20
POLLED_MS = 5000  # half of the interval, on average


def done(*arguments: str) -> str:
    result = run(*arguments)
    if result.returncode != 0:
        raise RuntimeError(f"clusport {' '.join(arguments)}: {result.stderr}")
    return str(result.stdout)


def quantile(values: Sequence[float], share: float) -> float:
    return sorted(values)[min(int(len(values) * share), len(values) - 1)]


class Application:
    def __init__(self, name: str) -> None:
        agent, _, prepare = APPLICATIONS[name]
        folder = "/run/apps/" + name.replace(" ", "")
        os.makedirs(folder)
        parameters = prepare(folder)
        self.name = name
        self.agent = AGENTS + agent
        done("resource", "create", name, "--group", "g", "--type", "ocf:heartbeat:" + agent,
             *(f"{key}={value}" for key, value in parameters.items()))
        done("resource", "set", name, "--common", "LooksAlivePollInterval=1h", "IsAlivePollInterval=1h", "RestartDelay=0",
             "RestartThreshold=1000000")
        done("resource", "online", name, "--wait", "--timeout", f"{LIMIT}s")

        self.events = subprocess.Popen([CLUSPORT, "watch", "--initial", "--object", "resource/" + name, "--filter",
                                        "resource.state", "--format", "json"], stdout=subprocess.PIPE, bufsize=0)
        self.await_state("Online")

    def await_state(self, state: str) -> None:
        assert self.events.stdout
        limit, seen = time.monotonic() + LIMIT, ""
        while seen != state:
            if not select.select([self.events.stdout], [], [], max(limit - time.monotonic(), 0))[0]:
                raise RuntimeError(f"not {state} within {LIMIT} s")
            seen = json.loads(self.events.stdout.readline())["new"]

    def find_process(self, before: int) -> int:
        """Returns the process that the service watches, which is another one than before."""
        def watched() -> int | None:
            words = (json.loads(done("resource", "show", self.name, "--format", "json"))["watched"] or "").split()
            return int(words[1]) if "process" in words and words[1] != str(before) else None
        return int(until(watched, "a watched process"))

    def kill_once(self, pid: int) -> tuple[float, float, float]:
        """Returns the milliseconds until a pidfd, the monitor and the event tell of it."""
        assert self.events.stdout
        opened = LIBC.inotify_init1(os.O_CLOEXEC)
        LIBC.inotify_add_watch(opened, self.agent.encode(), IN_OPEN)
        process = os.pidfd_open(pid)
        sources = [process, opened, self.events.stdout.fileno()]
        seen: dict[int, float] = {}
        start = time.monotonic()
        if os.getpgid(pid) == pid:  # workers that live on would keep the port
            os.killpg(pid, signal.SIGKILL)
        else:
            os.kill(pid, signal.SIGKILL)
        while len(seen) < len(sources):
            ready, _, _ = select.select([fd for fd in sources if fd not in seen], [], [], LIMIT)
            now = time.monotonic()
            if not ready:
                raise RuntimeError("its end was not noticed")
            seen.update((fd, (now - start) * 1000) for fd in ready)
        os.close(process)
        os.close(opened)
        self.await_state("Failed")
        self.await_state("Online")
        return seen[sources[0]], seen[sources[1]], seen[sources[2]]

    def end(self) -> None:
        self.events.kill()
        self.events.wait()
        done("resource", "offline", self.name, "--wait", "--timeout", f"{LIMIT}s")


def measure(name: str, kills: int) -> None:
    application, pid, times = Application(name), 0, []
    for _ in range(kills):
        pid = application.find_process(pid)
        time.sleep(0.1)  # until the machine is quiet again after the start
        times.append(application.kill_once(pid))
    application.end()
    pidfd, monitor, event = ([quantile(column, share) for share in (0.5, 0.99)] for column in zip(*times))
    print(f"{name:12} {pidfd[0]:6.1f} {monitor[0]:9.1f} {monitor[1]:6.1f} {event[0]:9.1f} {event[1]:6.1f}"
          f"   {POLLED_MS / monitor[0]:6.0f} x", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("applications", nargs="*", default=list(APPLICATIONS), metavar="APPLICATION")
    parser.add_argument("--kills", type=int, default=20)
    options = parser.parse_intermixed_args()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    os.chmod("/run", 0o755)  # servers run as users of their own
    service = Service()
    service.start()
    done("group", "create", "g")
    print(f"ms; load {os.getloadavg()[0]:.0f}\n{'':12} {'pidfd':>6} {'monitor':>9} {'p99':>6} {'event':>9} {'p99':>6}"
          "   a monitor each 10 s takes", flush=True)
    try:
        for name in options.applications:
            if not os.path.exists(APPLICATIONS[name].program):
                print(f"{name:12} is not installed")
                continue
            try:
                measure(name, options.kills)
            except RuntimeError as error:
                print(f"{name:12} {error}", flush=True)
    finally:
        print(f"load {os.getloadavg()[0]:.0f}")
        service.end(signal.SIGTERM)
        service.remove()


reap_orphans()
main()
