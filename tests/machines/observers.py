# SPDX-License-Identifier: MIT
"""The programs that watch the cluster from the host: the client, the receiver of messages, and the example's loop. Each writes a file."""

import contextlib
import json
import os
import signal
import subprocess
import sys

from files import read
from guests import HOST, PATIENCE, SERVICE_PORT
from harness import BUILD, CLUSPORT, SOURCE, until


def read_lines(path):
    return [json.loads(line) for line in read(path).split("\n")[:-1]]


class Observers:
    def __init__(self, folder, scratch, guests):
        self.folder, self.processes = folder, {}
        self.sockets = {guest.name: f"{scratch}/{guest.name}.sock" for guest in guests}
        for guest in guests:
            self.start(f"{guest.name}.forward", "socat", f"UNIX-LISTEN:{self.sockets[guest.name]},fork",
                       f"TCP:{guest.address}:{SERVICE_PORT},nodelay,connect-timeout=2,keepalive,keepidle=5,keepintvl=5,keepcnt=2")
        self.start("messages", sys.executable, f"{SOURCE}/tests/cluster/judge/receiver.py", HOST, "8080", scratch)
        self.start("commits", sys.executable, f"{SOURCE}/tests/machines/client.py")

    def environment(self, node=None):
        """Lets programs reach this node, or any."""
        return {**os.environ, "CLUSPORT_SOCKET": self.sockets[node] if node else ":".join(self.sockets.values()), "TZ": "UTC",
                "PATH": f"{os.path.dirname(CLUSPORT)}:{os.environ['PATH']}"}

    def start(self, name, *command):
        with open(f"{self.folder}/{name}", "wb") as output, open(f"{self.folder}/observers.log", "ab") as errors:
            self.processes[name] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=errors, env=self.environment(),
                                                    process_group=0)

    def start_loop(self):
        self.start("loop", f"{BUILD}/examples/watch")
        until(lambda: "watching" in read(f"{self.folder}/loop"), "the example's loop")

    def end_loop(self):
        """The loop reads all that has happened before it ends."""
        self.processes["loop"].communicate(timeout=PATIENCE)

    def stop(self):
        for process in self.processes.values():
            with process, contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)

    def commits(self):
        return read_lines(f"{self.folder}/commits")

    def messages(self):
        return read_lines(f"{self.folder}/messages")
