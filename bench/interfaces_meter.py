# SPDX-License-Identifier: MIT
"""Measures the CPU time that a client and its servers take for one complete answer."""

import json
import os
import re
import signal
import socket
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from typing import Optional

PYTHON = "/usr/bin/python3"  # it has Debian's redis-py
LIMIT_S = 600
LIVE_EVENTS = 150  # in one run

Measure = Callable[[], float]  # one run, in seconds
Check = Callable[[str], bool]


def cpu_seconds(pids: Sequence[int]) -> float:
    """The number of a process's clock is that of clock_getcpuclockid(3)."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def settle(pids: Sequence[int]) -> None:
    """Waits until servers have done what the last request left behind."""
    for _ in range(LIMIT_S):
        before = cpu_seconds(pids)
        time.sleep(0.3)
        if cpu_seconds(pids) - before < 0.005:
            return


def until(is_ready: Callable[[], bool], what: str) -> None:
    end = time.monotonic() + LIMIT_S
    while not is_ready():
        if time.monotonic() > end:
            raise SystemExit(f"waited in vain for {what}")
        time.sleep(0.1)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def succeeds(*argv: str) -> bool:
    return subprocess.run(argv, capture_output=True).returncode == 0


def start_server(stack: ExitStack, *argv: str) -> "subprocess.Popen[bytes]":
    server = stack.enter_context(subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    stack.callback(server.kill)
    return server


def run(argv: Sequence[str], pids: Sequence[int], end_after: Optional[tuple[bytes, int]] = None) -> tuple[float, str]:
    """Returns the seconds and the output. A client that would go on is ended when it has printed a word so many times."""
    before, chunks, seen = cpu_seconds(pids), [b""], 0
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
        assert client.stdout
        while chunk := os.read(client.stdout.fileno(), 1 << 20):
            if end_after:
                word, count = end_after
                seen += (chunks[-1][1 - len(word):] + chunk).count(word)
                if seen >= count:
                    os.kill(client.pid, signal.SIGTERM)  # terminate() could reap it
            chunks.append(chunk)
        _, client.returncode, usage = os.wait4(client.pid, 0)
    return usage.ru_utime + usage.ru_stime + cpu_seconds(pids) - before, b"".join(chunks).decode()


def command(argv: Sequence[str], pids: Sequence[int], is_complete: Check, end_after: Optional[tuple[bytes, int]] = None) -> Measure:
    def measure() -> float:
        seconds, output = run(argv, pids, end_after)
        if not is_complete(output):
            raise SystemExit(f"{' '.join(argv)}: the answer is incomplete:\n{output[-500:]}")
        return seconds
    return measure


def run_to_success(argv: Sequence[str], pids: Sequence[int]) -> float:
    """Returns the seconds of a command whose exit code is its answer."""
    before = cpu_seconds(pids)
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as client:
        _, client.returncode, usage = os.wait4(client.pid, 0)
    if client.returncode != 0:
        raise SystemExit(f"{' '.join(argv)} has failed")
    return float(usage.ru_utime + usage.ru_stime) + cpu_seconds(pids) - before


def deliveries(reader: Sequence[str], ready: bytes, pids: Sequence[int],
               write: Callable[[str, bool], None],
               shown: Callable[[str], bytes] = str.encode) -> Measure:
    """Measures what a waiting reader adds to a write, in itself and in the servers, times 1,000.
    The next write comes when the reader has printed what `shown` returns, and all are idle again.
    Each is compared with a following one that is not watched, as the machine's speed varies."""
    def median_cost(pids: Sequence[int], await_word: Callable[[bytes], None]) -> float:
        def cost(is_watched: bool) -> float:
            before, mark = cpu_seconds(pids), f"mark{time.time_ns()}"
            write(mark, is_watched)
            if is_watched:
                await_word(shown(mark))
            time.sleep(0.002)
            return cpu_seconds(pids) - before
        return statistics.median(cost(True) - cost(False) for _ in range(LIVE_EVENTS))

    def measure() -> float:
        alone = median_cost(pids, lambda _: None)
        with subprocess.Popen(reader, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
            def await_word(word: bytes) -> None:
                assert client.stdout
                output = b""
                while word not in output:
                    if not (chunk := os.read(client.stdout.fileno(), 1 << 16)):
                        raise SystemExit(f"{' '.join(reader)} has ended before {word!r}")
                    output += chunk
            try:
                await_word(ready)
                return 1000 * (median_cost([*pids, client.pid], await_word) - alone)
            finally:
                client.kill()
    return measure


def expression(setup: str, work: str, expected: int, pids: Sequence[int]) -> Measure:
    """Measures a Python expression, without the interpreter's start and the setup."""
    program = f"""import itertools, json, time
{setup}
def cpu(): return time.process_time() + sum(time.clock_gettime(~pid << 3 | 2) for pid in {list(pids)})
began = cpu()
answer = {work}
print(json.dumps([cpu() - began, answer]))"""

    def measure() -> float:
        seconds, answer = json.loads(subprocess.check_output([PYTHON, "-c", program]))
        if answer != expected:
            raise SystemExit(f"{work}: {answer}, and not {expected}")
        return float(seconds)
    return measure


def has_matches(pattern: str, count: int) -> Check:
    return lambda output: len(re.findall(pattern, output, re.MULTILINE)) == count


def least_in_turns(*sides: Measure) -> list[float]:
    """Returns each side's cheapest run. There are at least three, and up to forty if they are short."""
    rounds: list[list[float]] = []
    while len(rounds) < 3 or (len(rounds) < 40 and sum(sum(costs) for costs in rounds) < 1):
        rounds.append([side() for side in sides])
    return [min(runs) for runs in zip(*rounds)]
