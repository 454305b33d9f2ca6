# SPDX-License-Identifier: MIT
"""The launcher of clusportd for Python tests. service.h is the one for C."""

import ctypes
import errno
import os
import shutil
import signal
import subprocess
import sys
import tempfile

from harness import BUILD, LIMIT, SOURCE, until

DIES_WITH_TEST = ["setpriv", "--pdeathsig", "KILL"]  # a prefix for commands
PR_SET_CHILD_SUBREAPER = 36


def try_to_remove(folder):
    """Returns whether it is gone. An application that exits removes and writes files meanwhile."""
    try:
        shutil.rmtree(folder)
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ENOTEMPTY):
            raise
    return not os.path.exists(folder)


class Service:
    """A clusportd with its state, socket and log in one directory. A test may change these attributes before each start."""

    prefix = []  # a command that runs clusportd
    build = BUILD
    program = "src/service/clusportd"  # below `build`
    types = f"{SOURCE}/agents/types"
    options = ()  # for every start; they override the usual ones

    def __init__(self, folder=None, log=None):
        """Without a directory, the service gets a new one, and becomes the service of all programs that the test starts."""
        self.folder = folder or tempfile.mkdtemp(prefix="clusport-test-")
        self.socket = f"{self.folder}/clusport.sock"
        self.state = f"{self.folder}/state"
        self.journal = f"{self.state}/clusport.db"
        self.log = open(log or f"{self.folder}/service.log", "ab")
        self.variables = {}  # changes of the environment; None removes a variable
        self.process = None
        if not folder:
            os.environ["CLUSPORT_SOCKET"] = self.socket

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @property
    def environment(self):
        """Returns the environment of the service and of its clients."""
        merged = {**os.environ, "CLUSPORT_SOCKET": self.socket, **self.variables}
        return {name: value for name, value in merged.items() if value is not None}

    def use_adapter(self, adapter, group_module):
        """Selects the engine for Pacemaker. Two files of tests/support stand in for Pacemaker's adapter and for Corosync."""
        self.options = ["--engine", "pacemaker", "--adapter", os.path.join(SOURCE, "tests/support", adapter),
                        "--corosync", f"{self.build}/tests/support/{group_module}", *self.options]

    def launch(self, cluster="testcluster", node="node1", options=()):
        """Starts the service without waiting for it."""
        self.process = subprocess.Popen(
            [*DIES_WITH_TEST, *self.prefix, f"{self.build}/{self.program}", "--state", self.state, "--socket", self.socket,
             "--cluster-name", cluster, "--node-name", node, "--types", self.types, "--networks", "",
             "--ocf-path", f"{self.build}/agents:/usr/lib/ocf/resource.d", *self.options, *options],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, env=self.environment)

    def start(self, cluster="testcluster", node="node1", options=()):
        """Starts the service, and returns when it answers."""
        self.launch(cluster, node, options)
        result = self.run("wait", "--for", "service", "--timeout", "30s")
        if result.returncode != 0:
            self.print_log()
            self.kill()
            raise RuntimeError(result.stderr)

    def run(self, *arguments, **options):
        """Runs the command line with this service."""
        return subprocess.run([f"{self.build}/src/cli/clusport", *arguments], capture_output=True, text=True, timeout=LIMIT,
                              env=self.environment, **options)

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def end(self, how):
        """Sends a signal, and returns the exit code."""
        self.process.send_signal(how)
        return self.process.wait(LIMIT)

    def stop(self):
        """Stops the service, which must exit cleanly."""
        if self.end(signal.SIGTERM) != 0:
            self.print_log()
            raise RuntimeError(f"clusportd exited with {self.process.returncode}")

    def kill(self):
        if self.is_running():
            self.process.kill()
            self.process.wait()

    def restart(self, how=signal.SIGKILL):
        self.end(how)
        self.start()

    def read_log(self):
        with open(self.log.name, encoding="utf-8", errors="replace") as log:
            return log.read()

    def print_log(self):
        sys.stderr.writelines(self.read_log().splitlines(True)[-50:])

    def remove(self):
        self.kill()
        self.log.close()
        until(lambda: try_to_remove(self.folder), f"the removal of {self.folder}")

    def close(self):
        """Stops the service if it runs, and removes its directory."""
        try:
            if self.is_running():
                self.stop()
        finally:
            self.remove()


def reap_orphans():
    """The test continues in a child. This process reaps what a killed service leaves, as the first process of a machine does,
    and that of a container may not: a server that ended would still answer `kill -0`, by which agents test it."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    child = os.fork()
    while child != 0:
        pid, status = os.wait()
        if pid == child:
            os._exit(0 if status == 0 else 1)
