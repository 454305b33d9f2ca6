# SPDX-License-Identifier: MIT
"""Reads the cluster with `clusport`, and this node's Pacemaker with `crm_mon`. No call waits longer than its limit."""

import json
import os
import shutil
import subprocess
import threading
import time
from typing import List, Optional

from .item import Json
from .log import complain_once
from .pacemaker import View, parse_view

LIMIT_S = 5
# Attributes of nodes are left out, because some agents change them all the time.
WAKING_KINDS = ("incident.*,group.*,resource.*,quorum.*,cluster.common-property,node.state,node.deleted,node.fenced,node.fencing-failed,"
                "netinterface.state,registry.value")


def find_program(name: str) -> Optional[str]:
    return shutil.which(name, path=os.environ.get("PATH", os.defpath) + ":/usr/sbin:/usr/lib")


def find_clusport(program: str) -> Optional[str]:
    beside = os.path.join(os.path.dirname(program), "clusport")
    return beside if os.path.isfile(beside) else find_program("clusport")


def read_output(command: List[str], limit_s: float = LIMIT_S) -> Optional[bytes]:
    """Returns None if the command fails."""
    subject = " ".join([os.path.basename(command[0]), command[1]])
    try:
        result = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=limit_s)
        reason = result.stderr.decode(errors="replace").strip().split("\n")[0] or f"exit code {result.returncode}"
        error = "" if result.returncode == 0 else reason
    except subprocess.TimeoutExpired:
        error = f"no answer within {limit_s} s"
    except OSError as failure:
        error = str(failure)
    complain_once(subject, error and f"'{subject}' failed: {error}")
    return None if error else result.stdout


def parse_json(text: Optional[bytes]) -> Optional[Json]:
    try:
        return dict(json.loads((text or b"").decode(errors="replace")))
    except ValueError:
        return None


def read_status(clusport: str) -> Optional[Json]:
    """Without the service the command would open its database, which may be in the middle of an upgrade or a recovery."""
    return parse_json(read_output([clusport, "status", "--format", "json", "--state", os.devnull]))


def read_view() -> Optional[View]:
    crm_mon = find_program("crm_mon")
    is_local = "CLUSPORT_CLUSTER" not in os.environ
    output = read_output([crm_mon, "--output-as=xml", "--inactive"], 3) if crm_mon and is_local else None
    return parse_view(output) if output else None


class Events:
    """Sets `changed` at each event. Events only say when to look."""

    def __init__(self, clusport: str, changed: threading.Event) -> None:
        self.clusport, self.changed = clusport, changed
        self.watch: Optional["subprocess.Popen[bytes]"] = None
        self.last_incident = 0  # revision of the last event of an incident
        self.last_at = 0.0  # monotonic time of the last event

    def read(self, watch: "subprocess.Popen[bytes]") -> None:
        assert watch.stdout
        with watch.stdout:
            for line in watch.stdout:
                if b'"registry.value"' in line and b"Notify" not in line:  # only a silence matters
                    continue
                event = (parse_json(line) if b'"incident.' in line or b'"port.lost"' in line else None) or {}
                if event.get("kind", "").startswith(("incident.", "port.lost")):
                    self.last_incident = event.get("revision") or 0
                self.last_at = time.monotonic()
                self.changed.set()

    def keep_running(self) -> None:
        if self.watch and self.watch.poll() is None:
            return
        try:
            self.watch = subprocess.Popen([self.clusport, "watch", "--filter", WAKING_KINDS, "--format", "json"],
                                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        except OSError:
            return
        finally:
            self.last_at = time.monotonic()  # events may have been missed
        threading.Thread(target=self.read, args=[self.watch], daemon=True).start()

    def stop(self) -> None:
        if self.watch:
            self.watch.kill()
            self.watch.wait()
