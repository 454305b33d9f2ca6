# SPDX-License-Identifier: MIT
"""Keeps what a node must still know after a reboot, even if its service does not answer."""

import contextlib
import json
import os
import stat
import tempfile
from typing import Any, Dict

from .log import complain_once
from .machine import DEFAULT_SOCKET

DIRECTORY = "/var/lib/clusport-notify"
unsaved: Dict[str, Dict[str, Any]] = {}


def path_of(name: str) -> str:
    """Each cluster that this machine can reach has its own files."""
    socket = (os.environ.get("CLUSPORT_SOCKET") or DEFAULT_SOCKET).split(":")[0]
    name += os.environ.get("CLUSPORT_CLUSTER", "").replace("/", "_")
    return f"{DIRECTORY}/{name}" if socket == DEFAULT_SOCKET else os.path.abspath(f"{socket}.{name}")


def restrict_access(file: int, path: str) -> None:
    """Keeps the file from other users. Whoever may write the directory can be a notifier, and needs
    what root has saved."""
    directory = os.stat(os.path.dirname(path))
    with contextlib.suppress(OSError):
        os.fchown(file, directory.st_uid if os.geteuid() == 0 else -1, directory.st_gid)
    is_shared = directory.st_mode & stat.S_IWGRP and os.fstat(file).st_gid == directory.st_gid
    os.fchmod(file, 0o640 if is_shared else 0o600)


def load(name: str) -> Dict[str, Any]:
    if name in unsaved:
        return unsaved[name]
    try:
        with open(path_of(name), encoding="utf-8") as file:
            found = os.fstat(file.fileno())
            # An older release has saved it. A link might lead to a file that is not ours.
            if found.st_mode & stat.S_IROTH and found.st_nlink == 1 and \
                    os.path.samestat(found, os.lstat(file.name)):
                with contextlib.suppress(OSError):
                    restrict_access(file.fileno(), file.name)
            return dict(json.load(file))
    except (OSError, ValueError, TypeError):
        return {}


def save(name: str, value: Dict[str, Any]) -> bool:
    """Returns False if only this process has the value."""
    path, unsaved[name] = path_of(name), value
    try:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with tempfile.TemporaryDirectory(dir=os.path.dirname(path)) as directory, open(f"{directory}/new", "w", encoding="utf-8") as file:
            restrict_access(file.fileno(), path)
            print(json.dumps(value), file=file, flush=True)
            os.fsync(file.fileno())
            os.rename(file.name, path)
        parent = os.open(os.path.dirname(path), os.O_RDONLY)
        os.fsync(parent)  # the node may be fenced at any moment
        os.close(parent)
        del unsaved[name]
    except OSError as error:
        complain_once(path, f"cannot write {path}: {error.strerror}")
    return name not in unsaved
