# SPDX-License-Identifier: MIT
"""A state folder of the released version with all that it can hold: after an upgrade everything is there as it was."""

import json
import os
import shutil
import signal
import subprocess
import sys

from differences import find_differences
from harness import until
from service import Service

HERE = os.path.dirname(os.path.realpath(__file__))
LIMIT = 600
CHANGES, COMPARED = 50000, 25000
OPTIONS = "--keep-changes", "30000", "--feed-size", "1M", "--networks", "clus0"  # so that the oldest changes are lost
# Links of this check's own network namespace.
LINKS = "ip link add clus0 type veth peer name far0; ip link set clus0 up; ip link set far0 up; ip address add 192.0.2.1/24 dev clus0"
# Beside what fill.py makes: things that run, that failed, and a reader whose place the cluster keeps.
COMMANDS = """
group create running
resource create app --group running --type 'Generic Application' 'CommandLine=sleep 100000'
resource create wrong --group running --type 'Generic Script' ScriptFilepath=/usr/bin/false
resource online app --wait
resource online wrong --wait
watch --since 0 --once-per-cluster reader --filter group.added --count 3 --exec true
node pause node1
"""


def run_script(version, script, *arguments):
    result = subprocess.run([sys.executable, f"{HERE}/{script}", *arguments], stdout=subprocess.PIPE, check=True, text=True,
                            timeout=LIMIT, env=version.environment())
    return result.stdout


def read_events(version, last):
    """Returns the COMPARED events up to the revision `last`, and where the loss of older ones begins. Where that ends depends on
    the changes that a start of the service makes."""
    events = []
    with subprocess.Popen([version.path("src/cli/clusport"), "watch", "--since", "0", "--format", "json"], stdout=subprocess.PIPE,
                          text=True) as watch:
        for line in watch.stdout:
            events.append(json.loads(line))
            if events[-1].get("revision", 0) >= last:
                watch.kill()
                break
    return {"lost from": events[0].get("lost", {}).get("first"),
            "events": [event for event in events if event.get("revision", 0) > last - COMPARED]}


def is_being_checked(resource):
    flags = resource["read-only common"].get("StatusInformation")
    return flags and int.from_bytes(bytes.fromhex(flags[0][1]), "little") >> 60 & 1


def dump_if_checked(version):
    """Returns None while a resource has CLUSPORT_STATUS_BEING_CHECKED, as after a start."""
    dump = json.loads(run_script(version, "dump.py"))
    return None if any(is_being_checked(o) for name, o in dump["objects"].items() if name.startswith("resource ")) else dump


def read_everything(version, last):
    """Returns all that programs and commands of a version can read, with the events up to the revision `last`."""
    everything = until(lambda: dump_if_checked(version), "the first check", LIMIT)
    for words in "status", "group list", "resource list", "node list", "network list", "type list":
        everything[words] = json.loads(version.run(*words.split(), "--format", "json").stdout)
    everything["events"] = read_events(version, last)
    return everything


class StateFolder:
    """A filled one, which can be tried again and again."""

    def __init__(self, released):
        self.service = Service()
        self.kept = f"{self.service.folder}/kept"
        subprocess.run(LINKS, shell=True, check=True)
        self.use(released)
        run_script(released, "fill.py", str(CHANGES))
        for line in COMMANDS.strip().splitlines():
            subprocess.run(f"{released.path('src/cli/clusport')} {line}", shell=True, check=False, capture_output=True,
                           timeout=LIMIT)
        self.last = json.loads(released.run("status", "--format", "json").stdout)["revision"]

    def use(self, version):
        version.start(self.service, OPTIONS)

    def keep(self, how):
        """Ends the service and keeps the folder as it is then."""
        self.service.end(how)
        shutil.rmtree(self.kept, ignore_errors=True)
        shutil.copytree(self.service.state, self.kept, symlinks=True)

    def put_back(self):
        shutil.rmtree(self.service.state)
        shutil.copytree(self.kept, self.service.state, symlinks=True)

    def read(self, service, *readers):
        """Returns what each version reads from a service that starts on what was kept."""
        self.put_back()
        self.use(service)
        found = [read_everything(reader, self.last) for reader in readers]
        self.service.end(signal.SIGTERM)
        return found

    def remove(self, released):
        """Ends the service and its applications, whatever a later version has done to the folder."""
        self.service.kill()
        self.put_back()
        self.use(released)
        released.run("node", "resume", "node1")
        released.run("group", "offline", "running", "--wait", "--timeout", "60s")
        self.service.close()
        subprocess.run(["ip", "link", "delete", "clus0"], check=True)


def compare(folder, released, today, report):
    for how, title in (signal.SIGTERM, "stopped"), (signal.SIGKILL, "killed"):
        folder.keep(how)
        [first], [again] = folder.read(released, released), folder.read(released, released)
        readers = (released, today) if released.is_previous else (today,)
        for reader, new in zip(readers, folder.read(today, *readers)):
            for part in first:
                only_type = () if part == "events" else {"revision"}
                report.compared(f"{part} after the service was {title}, read by {reader.name}",
                                list(find_differences(first[part], again[part], new[part], only_type)))
        folder.put_back()  # a release need not read what a later version has written
        folder.use(released)


def check(released, today, report):
    report.begin(f"A state folder of {released.name}, with {CHANGES} changes and more")
    folder = StateFolder(released)
    try:
        compare(folder, released, today, report)
    finally:
        folder.remove(released)
