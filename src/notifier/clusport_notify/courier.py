# SPDX-License-Identifier: MIT
"""Runs the attempts to deliver, side by side. Each has a process, which can be killed whatever it waits for."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import threading
from typing import Dict, List, Tuple

from .attempt import ARGUMENTS, Attempt, Result
from .settings import PROXY_VARIABLES

ATTEMPT_S = 60


def run_attempt(program: str, attempt: Attempt, proxies: Dict[str, str]) -> Result:
    """The recipient is a secret, so it is passed on standard input."""
    environment = {**{key: value for key, value in os.environ.items() if key.lower() not in PROXY_VARIABLES}, **proxies}
    try:
        process = subprocess.Popen([sys.executable, program, *ARGUMENTS], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   env=environment, start_new_session=True)
    except (OSError, ValueError) as error:
        return Result(f"cannot start a process: {error}")
    with process:
        try:
            return Result(*json.loads(process.communicate(json.dumps(attempt).encode(), ATTEMPT_S)[0].decode()))
        except subprocess.TimeoutExpired:
            with contextlib.suppress(OSError):
                os.killpg(process.pid, signal.SIGKILL)
            return Result(f"there was no answer within {ATTEMPT_S} s")
        except ValueError:
            return Result(f"the attempt ended with exit code {process.returncode}", True)


class Courier:
    def __init__(self, program: str, finished: threading.Event) -> None:
        self.program, self.finished = program, finished
        self.running: Dict[str, threading.Thread] = {}  # by recipient
        self.results: List[Tuple[str, Attempt, Result]] = []

    def start(self, letter_id: str, attempt: Attempt, proxies: Dict[str, str]) -> None:
        def run() -> None:
            self.results.append((letter_id, attempt, run_attempt(self.program, attempt, proxies)))
            self.finished.set()
        self.running[attempt.recipient] = threading.Thread(target=run, daemon=True)
        self.running[attempt.recipient].start()

    def collect(self) -> List[Tuple[str, Attempt, Result]]:
        results = [self.results.pop(0) for _ in range(len(self.results))]
        for _, attempt, _ in results:
            del self.running[attempt.recipient]
        return results

    def wait(self) -> None:
        for thread in self.running.values():
            thread.join()
