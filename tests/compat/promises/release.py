# SPDX-License-Identifier: MIT
"""The tests of stored data and `record` share this: a service of any release, and the description of its cluster by `clusport`."""

import json
import os
import shlex
import shutil
import tarfile
import tempfile

from harness import until
from service import Service

HERE = os.path.dirname(os.path.realpath(__file__))
# Sentences for people may change, as may the wording of an export, which test_data.py runs. The rest is of the moment,
# of the machine or of the program that asks.
OF_THE_MOMENT = {"detail", "description", "StatusDescription", "warning", "export",
                 "pid", "time", "since", "uptime", "last_check", "program", "revision", "first_revision", "last_revision",
                 "head_revision", "first_kept", "state_sequence", "ports", "version", "commit", "LastCheck",
                 "oldest_library"}


# These commands run in a cluster before it is stored. A release that lacks one of them leaves it out.
SESSION = r"""
group create web
group create later
group create gone
group delete gone
group depend later web
group set web Priority=3000 "Description=two words"
group owners web node1
resource create disk --group web --type ocf:heartbeat:Dummy fake=one
resource create server --group web --type "Generic Application" "CommandLine=sleep 100000"
resource create address --group web --type "IP Address" Address=192.0.2.80 SubnetMask=24
resource depend server disk
resource depend server address
resource set server --common RestartThreshold=7 PendingTimeout=40000
resource owners server node1
resource create other --group later --type ocf:heartbeat:Dummy
resource online disk --wait
resource offline disk --wait
registry create Software\Program
registry set Software\Program text "a b"
registry set Software\Program number 7 --type dword
registry set Software\Program long 1099511627776 --type qword
registry create Software\Program\Deep\Deeper
registry set Nodes\Program\Sub text "in Nodes"
registry set ResourceTypes\Program text "in ResourceTypes"
registry set Networks\Program text "in Networks"
registry set NetworkInterfaces\Program text "in NetworkInterfaces"
registry set Nodes own "of the folder"
registry set Nodes\1 own "beside an object"
registry set Nodes\1 NodeName "in place of a property"
registry set Nodes\1\Parameters own "in place of a private property"
registry set Nodes\1\Parameters\Sub own "below Parameters"
registry set "ResourceTypes\Generic Application" Name "in place of a property"
"""


def hold_session(service, session=SESSION):
    """Returns what the release does not know, or refuses."""
    refused = []
    for line in session.strip().splitlines():
        code, _, error = service.outcome(*shlex.split(line.replace("\\", "\\\\")))
        if code != 0:
            refused.append(f"{line}: {error.splitlines()[0]}")
    return refused


class StoredService(Service):
    """A service that works on a folder, which has "state" and, for its resource types, "types"."""

    options = "--networks", "lo", "--feed-size", "64K"

    def __init__(self, folder=None):
        super().__init__(folder)
        self.types = f"{self.folder}/types"
        self.variables.update(LD_PRELOAD=None, CLUSPORT_HISTORY=None)  # The recorder would miss the beginning of a stored history.

    def start_node(self):
        """On a node of a Pacemaker cluster, whose other parts the test stands in for: its journal has entries."""
        self.variables["TEST_NODES"] = "1"
        self.use_adapter("replicated_adapter", "lone-group.so")
        self.start()
        until(lambda: self.run("registry", "create", "Program").returncode == 0, lambda: "a leader:\n" + self.read_log())

    def outcome(self, *arguments):
        result = self.run(*arguments)
        return result.returncode, result.stdout, result.stderr

    def say(self, *arguments):
        """Returns the JSON that a command prints, or None if it fails."""
        code, output, _ = self.outcome(*arguments, "--format", "json")
        return json.loads(output) if code == 0 else None


def registry(service, key=""):
    """All keys below one and their values, each with its path. `show` says what groups and resources have."""
    found = {}
    for entry in (service.say("registry", "list", key) or {"entries": []})["entries"]:
        path = f"{key}\\{entry['name']}" if key else entry["name"]
        if entry["kind"] == "key":
            found[path] = "key"
            if path not in ("Groups", "Resources"):
                found.update(registry(service, path))
        else:
            found[f"{path}="] = [entry["type"], entry["value"]]
    return found


def describe(service):
    """All that the cluster has, as its commands say it."""
    said = {"registry": registry(service), "cluster": service.say("cluster", "show")}
    for family, plural in ("group", "groups"), ("resource", "resources"), ("node", "nodes"), ("type", "types"), ("network", "networks"):
        said[family] = {}
        for entry in service.say(family, "list")[plural]:
            said[family][entry["name"]] = service.say(family, "show", entry["name"])
    code, output, _ = service.outcome("watch", "--since", "0", "--timeout", "0", "--format", "json")
    said["events"] = [json.loads(line) for line in output.splitlines()] if code == 124 else None
    code, output, _ = service.outcome("history", "--since", "2000-01-01", "--format", "json")
    if code == 0:
        said["incidents"] = json.loads(output)["incidents"]
    said["export"] = service.outcome("export")[1].splitlines()
    return said


def missing(old, new, path=""):
    """Yields a line for each part of `old` that is missing or different in `new`: an old program would miss it."""
    if isinstance(new, bytes):  # a handle
        new = new[4:].hex()
    if path == "JournalStatus/status":  # a text of JSON, which may get new fields too
        old, new = json.loads(old), json.loads(new)
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            if name.split("\\")[-1].rstrip("=") not in OF_THE_MOMENT:
                yield from missing(value, new[name], f"{path}/{name}") if name in new else [f"{path}/{name} is gone"]
    elif isinstance(old, list) and isinstance(new, list):
        left = list(new)
        for value in old:
            same = next((other for other in left if not any(missing(value, other))), None)
            if same is None:
                yield f"{path}: {json.dumps(value)} is gone"
            else:
                left.remove(same)
    elif type(old) is not type(new) or old != new:
        yield f"{path} was {json.dumps(old)} and is {json.dumps(new)}"


def pack(path, folder, *names):
    with tarfile.open(path, "w:xz") as archive:
        for name in names:
            archive.add(os.path.join(folder, name), name, filter=lambda entry: None if entry.name.endswith("-shm") else entry)


def copy(folder, *names):
    """A new folder with the same content."""
    target = tempfile.mkdtemp(prefix="clusport-promise-")
    for name in names:
        shutil.copytree(os.path.join(folder, name), os.path.join(target, name))
    return target


def unpack(path):
    folder = tempfile.mkdtemp(prefix="clusport-promise-")
    with tarfile.open(path) as archive:
        # A stored state has an absolute link, which Python refuses by default since 3.14.
        archive.extraction_filter = getattr(tarfile, "tar_filter", None)
        archive.extractall(folder)
    return folder
