# SPDX-License-Identifier: MIT
"""A temporary cluster for tests, which the program clusport-lab runs."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from typing import Literal, Optional

from ._cluster import Cluster
from ._errors import Error

_VARIABLES = ("CLUSPORT_LAB", "CLUSPORT_SOCKET", "CLUSPORT_CLUSTER", "PATH")
# The lab lasts as long as this command, which ends with its input. So it also ends when Python is killed.
_HOLD = "printf '%s\\n' " + " ".join(f'"${name}"' for name in _VARIABLES) + "; exec cat"

_processes: list[subprocess.Popen[bytes]] = []
_selections: list[dict[str, str]] = []  # the variables before the first lab, and then those of each open lab


def _release_in_child() -> None:
    """Closes the labs' input, with which a forked child would keep them running."""
    for process in _processes:
        if process.stdin:
            process.stdin.close()
    _processes.clear()


os.register_at_fork(after_in_child=_release_in_child)


def _stop(process: subprocess.Popen[bytes]) -> None:
    if process in _processes:  # a forked child leaves the lab to its parent
        process.__exit__(None, None, None)
        _processes.remove(process)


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


class Lab:
    """A temporary cluster for a `with` block; see clusport-lab(1). It also ends when the program is killed.

    nodes   the number of Pacemaker nodes, named "node1", "node2", ...; with None, the embedded engine runs as "node1"
    timing  how soon Pacemaker nodes notice and fence a lost one

    During the block os.environ selects the lab, so Cluster(), watch() and subprocesses reach it in place of a real cluster.
    If several labs are open, it selects the newest.
    """

    __module__ = "clusport"

    cluster: Cluster  #: the lab's cluster, which stays usable when a node is lost
    environment: dict[str, str]  #: the whole environment for a subprocess that uses this lab

    def __init__(self, nodes: Optional[int] = None, *, timing: Literal["fast", "default", "cloud"] = "fast") -> None:
        self._options = ([] if nodes is None else ["--nodes", str(nodes)]) + ([] if timing == "fast" else ["--timing", timing])
        self._cleanup: Optional[ExitStack] = None

    def __enter__(self) -> Lab:
        if self._cleanup:
            raise Error("the lab is already running")
        if not shutil.which("clusport-lab"):
            raise Error("cannot start the lab", 0, "clusport-lab is not in PATH; install the package clusport-lab")
        with ExitStack() as cleanup, tempfile.TemporaryFile("a+b") as messages:
            # In its own session the lab outlasts Ctrl-C, so the program can still use it while it cleans up.
            process = subprocess.Popen(["clusport-lab", "run", *self._options, "--", "sh", "-c", _HOLD], bufsize=0,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=messages, start_new_session=True)
            _processes.append(process)
            cleanup.callback(_stop, process)
            assert process.stdout
            variables = {name: os.fsdecode(process.stdout.readline()).removesuffix("\n") for name in _VARIABLES}
            messages.seek(0)
            if not variables["CLUSPORT_SOCKET"]:
                raise _failure("cannot start the lab", messages.read())
            print(messages.read().decode(errors="replace"), end="", file=sys.stderr)
            _select(variables)
            cleanup.callback(_deselect, variables)
            self.environment = {**os.environ, **{name: value for name, value in variables.items() if value}}
            self.cluster = cleanup.enter_context(Cluster(variables["CLUSPORT_SOCKET"]))
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        cleanup, self._cleanup = self._cleanup, None
        if cleanup:
            cleanup.close()

    def _run(self, *words: str) -> None:
        if not self._cleanup:
            raise Error("the lab is not running; use it in a `with` block")
        # A pipe would have no end while a daemon that the command has started holds it.
        with tempfile.TemporaryFile() as messages:
            if subprocess.call(["clusport-lab", *words], env=self.environment, stdin=subprocess.DEVNULL, stdout=messages, stderr=messages):
                messages.seek(0)
                raise _failure(f"'{' '.join(words)}' failed", messages.read())

    def kill(self, node: str) -> None:
        """Switches a node off at once. With the embedded engine, it kills the service."""
        self._run("kill", node)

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
