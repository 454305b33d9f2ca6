# SPDX-License-Identifier: MIT
"""A cluster is upgraded, uses today's features, goes back to the previous release as
docs/INSTALL.md says, and is upgraded again. Its applications keep their processes, and its
listeners get each event once. This runs on one machine, and on three Pacemaker nodes."""

import contextlib
import json
import os
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from typing import NamedTuple

from files import write
from harness import until
from pacemaker_nodes import NODES, Lab
from replicated import Broken
from rolling_upgrade import compare_listeners, listen
from version import Version

# {sleep} and one more digit is the command line of exactly one process on this machine.
BEFORE = """
clusport group create shop
clusport resource create old-name --group shop --type 'Generic Application' 'CommandLine={sleep}1'
clusport group online shop
# end
"""
# The application `front` restarts if a release takes CheckLink for a change of its address.
AFTER = """
clusport group create shop
clusport resource rename old-name server
clusport resource create server --group shop --type 'Generic Application' 'CommandLine={sleep}1'
clusport group online shop
clusport group create web
clusport resource create address --group web --type 'IP Address' \\
    Address=192.0.2.7 SubnetMask=32 Device=lo CheckLink=false
clusport resource create front --group web --type 'Generic Application' 'CommandLine={sleep}2'
clusport resource depend front address
clusport resource create crasher --group web --type ocf:heartbeat:Dummy
clusport group online web
clusport group create storage
clusport resource create disk --group storage --type 'Physical Disk' \\
    Device=LABEL=none Directory=/srv/none IgnoreWriters=true
# end
"""


class Node(NamedTuple):
    name: str
    folder: str
    environment: dict[str, str]


class Machine:
    """Has the embedded engine."""

    def __init__(self, released: Version):
        self.service = released.new_service()
        self.nodes = [Node("node1", self.service.folder, self.service.environment)]

    def install(self, _: Node, version: Version) -> None:
        self.service.stop()
        version.start(self.service)

    def close(self) -> None:
        if self.service.is_running():
            for group in "shop", "web":
                self.service.run("group", "offline", group, "--wait")
        self.service.close()


class PacemakerNodes:
    def __init__(self, released: Version, today: Version):
        self.lab = Lab(today)
        folders = {name: f"{self.lab.folder}/{name}" for name in NODES}
        self.nodes = [
            Node(name, folder, {**os.environ, "CLUSPORT_SOCKET": f"{folder}/clusport.sock"})
            for name, folder in folders.items()]
        try:
            self.lab.run("up", "3", version=released)
            for node in self.nodes:  # The lab has started them with today's types.
                self.install(node, released)
        except BaseException:
            self.close()
            raise

    def install(self, node: Node, version: Version) -> None:
        """The nodes of a lab share their agents and types, which so change with the first node."""
        agents = f"{self.lab.folder}/agents/clusport"
        links = {f"{agents}/{name}": version.path(f"agents/clusport/{name}")
                 for name in os.listdir(agents)}
        for link, target in {**links, f"{self.lab.folder}/types": version.types()}.items():
            os.symlink(target, f"{self.lab.folder}/link")
            os.replace(f"{self.lab.folder}/link", link)
        self.lab.run(node.name, "sh", "-c",
                     "pid=$(pgrep -x clusportd); kill $pid; while kill -0 $pid; do sleep 0.1; done")
        self.lab.run("start", node.name, version=version)

    def close(self) -> None:
        self.lab.run("down")
        shutil.rmtree(self.lab.builds)


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Broken(f"{what}: expected {wanted!r}, found {found!r}")


class Administrator:
    """Works with the command of the version that was installed last."""

    def __init__(self, cluster: Machine | PacemakerNodes, version: Version, folder: str):
        self.cluster, self.version, self.folder = cluster, version, folder
        self.node = cluster.nodes[0]
        self.sleep = f"sleep 1{int.from_bytes(os.urandom(3), 'big'):08}"
        self.processes: list[str] = []
        self.marks: list[str] = []
        self.heard: dict[str, list[str]] = {f"--position {folder}/position": [],
                                            "--once-per-cluster tickets": []}

    def run(self, line: str) -> str:
        result = self.version.run(*shlex.split(line), env=self.node.environment)
        if result.returncode != 0:
            raise Broken(f"clusport {line} of {self.version.name}: {result.stdout}{result.stderr}")
        return result.stdout

    def read(self, line: str) -> dict:
        return json.loads(self.run(f"{line} --format json"))

    def apply(self, text: str, options: str) -> str:
        path = write(f"{self.folder}/cluster.sh", text.format(sleep=self.sleep))
        return self.run(f"apply {options} {path}")

    def find_processes(self) -> list[str]:
        return subprocess.run(["pgrep", "-xf", f"{self.sleep}[12]"], capture_output=True,
                              text=True, check=False).stdout.split()

    def note_processes(self, count: int) -> None:
        earlier = self.processes
        until(lambda: len(self.find_processes()) == count, f"{count} applications")
        self.processes = self.find_processes()
        expect("the applications that have ended", set(earlier) - set(self.processes), set())

    def add_mark(self) -> None:
        self.marks.append(f"mark-{len(self.marks)}")
        self.run(f"group create {self.marks[-1]}")

    def run_hooks(self) -> None:
        """A hook that had lost its position would begin again at --since."""
        for option, heard in self.heard.items():
            heard += self.run(f"watch {option} --since 0 --filter group.added --group 'mark-*' "
                              f"--count {len(self.marks) - len(heard)} --timeout 60s "
                              "--exec 'echo $CLUSPORT_NAME'").split()
            expect(f"the events of the hook with {option}", heard, self.marks)

    def install(self, version: Version) -> None:
        """Changes each node. The hooks have one event from before that, and one from after it."""
        for node in self.cluster.nodes:
            self.add_mark()
            self.cluster.install(node, version)
            self.node, self.version = node, version
            self.run(f"wait --for state=up node {node.name} --timeout 60s")
            self.run("wait --for state=online group shop --timeout 60s")
            versions = self.read("version")
            expect("the service", versions["service_commit"], versions["clusport_commit"])
            self.add_mark()
            self.run_hooks()
            expect(f"the applications after {node.name} got {version.name}",
                   self.find_processes(), self.processes)

    def reconcile(self) -> int:
        """Returns the fencing token."""
        return int(self.run("reconcile --group shop --once-per-cluster dns --count 1 "
                            "--timeout 60s --exec 'echo $CLUSPORT_TURN'"))

    def list_incidents(self) -> list[int]:
        return [incident["id"] for incident in self.read("history web")["incidents"]]

    def cause_incident(self) -> None:
        before = self.list_incidents()
        self.run("resource fail crasher")
        until(lambda: self.list_incidents() != before, "an incident")
        until(lambda: all(i["ended"] for i in self.read("history web")["incidents"]), "its end")
        self.run("wait --for state=online group web --timeout 60s")


def go_back_and_forth(admin: Administrator, released: Version, today: Version) -> None:
    admin.apply(BEFORE, "--timeout 100s")
    admin.note_processes(1)
    admin.add_mark()
    admin.run_hooks()

    admin.install(today)
    admin.apply(AFTER, "--min-uptime 0 --timeout 100s")
    admin.note_processes(2)
    admin.cause_incident()
    incidents, turn = admin.list_incidents(), admin.reconcile()
    exported = write(f"{admin.folder}/exported.sh", admin.run("export shop"))

    admin.install(released)
    expect("the incidents after going back", admin.list_incidents(), incidents)
    admin.run(f"apply --dry-run {exported}")
    # The previous release writes the objects that have the new properties.
    for name in "address", "disk":
        admin.run(f"resource set {name} --common Description=changed")
        admin.run(f"resource unset {name} --common Description")
    admin.run("resource set disk Directory=/srv/other")
    admin.run("resource set disk Directory=/srv/none")

    admin.install(today)
    expect("the incidents after the second upgrade", admin.list_incidents(), incidents)
    expect("the plan", admin.apply(AFTER, "--dry-run").splitlines()[-1], "nothing differs")
    if (later := admin.reconcile()) <= turn:
        raise Broken(f"the fencing token went from {turn} to {later}")


@contextlib.contextmanager
def administer(cluster: Machine | PacemakerNodes, released: Version) -> Iterator[Administrator]:
    """On each node a released program listens all the time, and must get each change once."""
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.close)
        admin = Administrator(cluster, released, stack.enter_context(tempfile.TemporaryDirectory()))
        paths = [stack.enter_context(listen(released, node)) for node in cluster.nodes]
        yield admin
        compare_listeners(paths, admin.read("status")["revision"])


def check(released, today, report):
    report.begin(f"An upgrade is taken back to {released.name}, and repeated")
    with administer(Machine(released), released) as admin:
        go_back_and_forth(admin, released, today)
    report.passed("one machine")
    if not shutil.which("pacemakerd"):
        report.skipped("Pacemaker nodes",
                       "Pacemaker is not installed; 'tools/setup pacemaker' installs it")
        return
    with administer(PacemakerNodes(released, today), released) as admin:
        go_back_and_forth(admin, released, today)
    report.passed("three Pacemaker nodes")
