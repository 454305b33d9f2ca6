# SPDX-License-Identifier: MIT
"""A temporary cluster for tests, which the program clusport-lab runs."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from typing import IO, Literal, Optional, Union

from ._cluster import Cluster
from ._errors import Error

_VARIABLES = ("CLUSPORT_LAB", "CLUSPORT_SOCKET", "CLUSPORT_CLUSTER", "PATH")
# The lab lasts as long as this command, which ends with its input. So it also ends when Python is killed.
_HOLD = "printf '%s\\n' " + " ".join(f'"${name}"' for name in _VARIABLES) + "; exec cat"
# A socket stays in the network where it was created. This program sends one to its caller.
_SEND_SOCKET = """
import socket
created = socket.socket()
socket.send_fds(socket.socket(fileno=0), [b"."], [created.fileno()])
"""

_processes: list[subprocess.Popen[bytes]] = []
_selections: list[dict[str, str]] = []  # the variables before the first lab, and then those of each open lab


def _release_in_child() -> None:
    """Closes the labs' input, with which a forked child would keep them running."""
    for process in _processes:
        if process.stdin:
            process.stdin.close()
    _processes.clear()


os.register_at_fork(after_in_child=_release_in_child)


def _relay(messages: IO[bytes]) -> None:
    print(_take(messages).decode(errors="replace"), end="", file=sys.stderr)


def _take(file: IO[bytes]) -> bytes:
    """Returns the content of a file, and empties it."""
    file.seek(0)
    content = file.read()
    file.seek(0)
    file.truncate()
    return content


def _stop(process: subprocess.Popen[bytes], messages: IO[bytes]) -> None:
    if process in _processes:  # a forked child leaves the lab to its parent
        process.__exit__(None, None, None)
        _processes.remove(process)
        _relay(messages)


def _export(variables: dict[str, str]) -> None:
    for name, value in variables.items():
        if value:
            os.environ[name] = value
        else:
            os.environ.pop(name, None)


def _select(variables: dict[str, str]) -> None:
    if len(_selections) <= 1:
        _selections[:] = [{name: os.environ.get(name, "") for name in _VARIABLES}]
    _selections.append(variables)
    _export(variables)


def _deselect(variables: dict[str, str]) -> None:
    """Selects the newest remaining lab, because labs may end in any order."""
    _selections.remove(variables)
    _export(_selections[-1])


def _failure(what: str, message: bytes) -> Error:
    return Error(what, 0, " ".join(message.decode(errors="replace").split()))


def _start_lab(options: list[str], cleanup: ExitStack) -> dict[str, str]:
    """Starts and selects a lab, and returns its variables."""
    messages = cleanup.enter_context(tempfile.TemporaryFile(buffering=0))
    # In its own session the lab outlasts Ctrl-C, so the program can use it while it cleans up.
    process = subprocess.Popen(["clusport-lab", "run", *options, "--", "sh", "-c", _HOLD],
                               bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=messages, start_new_session=True)
    _processes.append(process)
    cleanup.callback(_stop, process, messages)
    assert process.stdout
    try:
        variables = {name: os.fsdecode(process.stdout.readline()).removesuffix("\n")
                     for name in _VARIABLES}
    except BaseException:
        process.terminate()  # a lab that is still starting does not read its input
        raise
    if not variables["CLUSPORT_SOCKET"]:
        raise _failure("cannot start the lab", _take(messages))
    _relay(messages)
    _select(variables)
    cleanup.callback(_deselect, variables)
    return variables


def _find_lab() -> dict[str, str]:
    """Returns the variables of the selected lab. A test must never get a real cluster instead."""
    variables = {name: os.environ.get(name, "") for name in _VARIABLES}
    folder = f"/tmp/clusport-lab-{variables['CLUSPORT_LAB']}/"
    if not variables["CLUSPORT_SOCKET"].startswith(folder):
        raise Error("this program runs in no lab; start it with 'clusport-lab run'")
    return variables


class Lab:
    """A temporary cluster for a `with` block; see clusport-lab(1). It also ends when the program is killed.

    nodes      the number of Pacemaker nodes, named "node1", "node2", ...; with None, the embedded
               engine runs as "node1"
    timing     how soon Pacemaker nodes notice and fence a lost one
    agents     a directory with your OCF agents, in which acme/worker is "ocf:acme:worker"
    keep_logs  a directory that gets the logs at the end, for `clusport why --logs --from`

    During the block os.environ selects the lab, so Cluster(), watch() and subprocesses reach it in place of a real cluster.
    If several labs are open, it selects the newest.
    """

    __module__ = "clusport"

    cluster: Cluster  #: the lab's cluster, which stays usable when a node is lost
    environment: dict[str, str]  #: the whole environment for a subprocess that uses this lab

    def __init__(self, nodes: Optional[int] = None, *,
                 timing: Literal["fast", "default", "cloud"] = "fast",
                 agents: Union[str, os.PathLike[str], None] = None,
                 keep_logs: Union[str, os.PathLike[str], None] = None) -> None:
        self._options = ([] if nodes is None else ["--nodes", str(nodes)]) + ([] if timing == "fast" else ["--timing", timing])
        if agents is not None:
            self._options += ["--agents", os.fspath(agents)]
        if keep_logs is not None:
            self._options += ["--keep-logs", os.fspath(keep_logs)]
        self._is_attached = False
        self._cleanup: Optional[ExitStack] = None

    @classmethod
    def attach(cls) -> Lab:
        """Returns the lab in which this program runs, for a `with` block that leaves it running.

        Every client library reaches the nodes' addresses in a program that is started like this:

            clusport-lab run --nodes 3 -- clusport-lab outside python3 -m pytest
        """
        lab = cls()
        lab._is_attached = True
        return lab

    def __enter__(self) -> Lab:
        if self._cleanup:
            raise Error("the lab is already running")
        if not shutil.which("clusport-lab"):
            raise Error("cannot start the lab", 0, "clusport-lab is not in PATH; install the package clusport-lab")
        with ExitStack() as cleanup:
            variables = _find_lab() if self._is_attached else _start_lab(self._options, cleanup)
            self.environment = {**os.environ, **{name: value for name, value in variables.items() if value}}
            self.cluster = cleanup.enter_context(Cluster(variables["CLUSPORT_SOCKET"]))
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        cleanup, self._cleanup = self._cleanup, None
        if cleanup:
            cleanup.close()

    def _run(self, *words: str, stdin: int = subprocess.DEVNULL, what: str = "") -> str:
        if not self._cleanup:
            raise Error("the lab is not running; use it in a `with` block")
        # A pipe would have no end while a daemon that the command has started holds it.
        with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as messages:
            code = subprocess.call(["clusport-lab", *words], env=self.environment, stdin=stdin,
                                   stdout=output, stderr=messages)
            if code:
                said = _take(output) + _take(messages) or b"exit status %d" % code
                raise _failure(what or f"'{' '.join(words)}' failed", said)
            return _take(output).decode(errors="replace")

    def run(self, where: str, *command: str) -> str:
        """Runs a command in a node, or "outside" on the nodes' network, and returns its output.

        Raises Error if the command fails.
        """
        if where != "outside" and not where.startswith("node"):
            raise ValueError(f"{where!r} is neither a node nor 'outside'")
        return self._run(where, *command)

    def connect(self, address: str, port: int, timeout: Optional[float] = 5) -> socket.socket:
        """Returns a TCP connection to an IPv4 address of the nodes' network, 10.0.0.0/24.

        Like socket.create_connection(), it raises OSError, and the socket keeps the timeout.
        """
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self._run("outside", sys.executable, "-ISc", _SEND_SOCKET, stdin=theirs.fileno(),
                      what="cannot reach the nodes' network")
            _, descriptors, _, _ = socket.recv_fds(ours, 1, 1)
        with ExitStack() as cleanup:
            connection = cleanup.enter_context(socket.socket(fileno=descriptors[0]))
            connection.set_inheritable(False)
            connection.settimeout(timeout)
            connection.connect((address, port))
            cleanup.pop_all()
        return connection

    def status(self) -> str:
        """Returns a text that shows the nodes, why any is off, and the cluster's state."""
        return self._run("status")

    def kill(self, node: str, *, wait: bool = False) -> None:
        """Switches a node off at once. With the embedded engine, it kills the service.

        The node's groups stay "Online" until the cluster notices the loss. With `wait`, the call
        returns only after that, so that a wait for "Online" is a wait for the failover.
        """
        options = ["--wait"] if wait else []
        self._run("kill", *options, node)

    def start(self, node: str) -> None:
        """Starts a node, and waits until it is a member again."""
        self._run("start", node)

    def pause(self, node: str) -> None:
        """Freezes a node like a paused virtual machine. Node.pause() is the cluster's own, orderly operation."""
        self._run("pause", node)

    def resume(self, node: str) -> None:
        """Lets a frozen node continue."""
        self._run("resume", node)

    def cut(self, *nodes: str) -> None:
        """Cuts the network between these nodes and all others."""
        self._run("cut", *nodes)

    def heal(self) -> None:
        """Ends all cuts."""
        self._run("heal")

    def fencing(self, mode: Literal["works", "fail", "hang", "late"]) -> None:
        """Makes fencing work, fail, give no answer, or report its success late."""
        self._run("fencing", mode)
