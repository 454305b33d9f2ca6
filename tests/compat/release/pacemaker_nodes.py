# SPDX-License-Identifier: MIT
"""Three real Pacemaker nodes (tools/lab) are upgraded one after the other while programs write and watch, and a resource runs
on them."""

import json
import os
import shutil
import subprocess
import sys
import tempfile

from harness import until
from replicated import Broken, check_programs
from service import DIES_WITH_TEST

NODES = "node1", "node2", "node3"
# tools/lab takes these parts from a build folder.
PARTS = ("agents", "src/cli/clusport", "src/service/clusportd", "src/pacemaker-adapter/clusport-pacemaker",
         "src/replication/clusport-corosync.so")


class Lab:
    def __init__(self, today):
        self.name, self.today = f"release-{os.urandom(4).hex()}", today
        self.folder = f"/tmp/clusport-lab-{self.name}"
        self.builds = tempfile.mkdtemp(prefix="clusport-builds-")

    def link_build(self, version):
        """Returns a folder with links to a version's parts in today's layout. A running service finds the adapter of a later
        version only if that has the same path."""
        folder = f"{self.builds}/{version.name}"
        if not os.path.exists(folder):
            for part in PARTS:
                os.makedirs(os.path.dirname(f"{folder}/{part}"), exist_ok=True)
                os.symlink(version.path(part), f"{folder}/{part}")
        return folder

    def run(self, *arguments, version=None):
        environment = {**os.environ, "CLUSPORT_LAB_TOKEN": "3000", **({"BUILD": self.link_build(version)} if version else {})}
        result = subprocess.run([f"{self.today.source}/tools/lab", "--name", self.name, *arguments], stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, check=False, timeout=300, env=environment)
        if result.returncode != 0:
            raise Broken(f"tools/lab {' '.join(arguments)}: {result.stdout}{result.stderr}")

    def clusport(self, version, node, *arguments):
        environment = {**os.environ, "CLUSPORT_SOCKET": f"{self.folder}/{node}/clusport.sock"}
        return version.run(*arguments, "--format", "json", env=environment)

    def is_equal(self):
        """Returns whether all nodes vote, and have the same journal, byte by byte."""
        status = json.loads(self.clusport(self.today, "node1", "status").stdout)["journals"]
        dumps = {subprocess.run([self.today.path("tests/unit/journal/journal_dump"), f"{self.folder}/{node}/clusport/clusport.db"],
                                check=True, capture_output=True).stdout for node in NODES}
        return [node["state"] for node in status["nodes"]] == ["voter"] * 3 and len(dumps) == 1


def replace_adapters(lab, released, today):
    """A service that has not been restarted after the upgrade of its packages starts today's adapter when its own one ends."""
    for node in NODES:
        lab.run("start", node, version=today)
        lab.run(node, "sh", "-c", "old=$(pgrep -x clusport-pacema); kill $old; "
                "until new=$(pgrep -x clusport-pacema) && [ $new != $old ]; do sleep 0.1; done")
    until(lambda: lab.clusport(released, "node1", "resource", "set", "page", "--common", "RestartThreshold=7").returncode == 0,
          "a change by the released service through today's adapter")
    shown = json.loads(lab.clusport(released, "node1", "resource", "show", "page").stdout)
    if shown["common"]["RestartThreshold"] != 7:
        raise Broken(f"today's adapter reports other properties to the released service: {shown}")


def upgrade(lab, released, today):
    """Returns the number of writes."""
    lab.run("up", "3", version=released)
    for line in "group create web", "resource create page --group web --type ocf:heartbeat:Dummy", "group online web --wait":
        result = lab.clusport(released, "node1", *line.split())
        if result.returncode != 0:
            raise Broken(f"clusport {line}: {result.stderr}")
    replace_adapters(lab, released, today)
    sockets = ":".join(f"{lab.folder}/{node}/clusport.sock" for node in NODES)
    with subprocess.Popen([*DIES_WITH_TEST, sys.executable, released.source_path("tests/support/registry_load.py"), "3", "3"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          env={**released.environment(), "CLUSPORT_SOCKET": sockets}) as load:
        load.stdout.readline()
        for node in NODES:
            lab.run(node, "sh", "-c", "pkill -x clusportd; while pgrep -x clusportd; do sleep 0.1; done")
            lab.run("start", node, version=today)
        print(file=load.stdin, flush=True)
        known = json.loads(load.stdout.readline())
    check_programs(known)
    until(lab.is_equal, "three voters with the same journal")
    state = json.loads(lab.clusport(released, "node3", "resource", "show", "page").stdout)["state"]
    if state != "Online":
        raise Broken(f"the resource is {state}")
    return sum(len(writer["done"]) for writer in known["written"])


def upgrade_under_requests(lab, released, today):
    """This test has a lab of its own."""
    result = subprocess.run([f"{today.source}/tests/cluster/test_once.py", today.build, "Upgrade"], capture_output=True, text=True,
                            check=False, env={**os.environ, "CLUSPORT_RELEASED": lab.link_build(released)})
    if result.returncode != 0:
        raise Broken(result.stderr)


def check(released, today, report):
    report.begin(f"Three Pacemaker nodes of {released.name} become today's one after the other")
    if not shutil.which("pacemakerd"):
        report.skipped("Pacemaker nodes", "Pacemaker is not installed; 'tools/setup pacemaker' installs it")
        return
    lab = Lab(today)
    try:
        report.passed(f"Pacemaker nodes, {upgrade(lab, released, today)} writes")
        upgrade_under_requests(lab, released, today)
        report.passed("Pacemaker nodes, each kind of request")
    except (Broken, TimeoutError) as error:
        shutil.copytree(lab.folder, f"{lab.folder}-kept", symlinks=True, ignore=lambda folder, names: [
            name for name in names if not os.path.isfile(f"{folder}/{name}") and not os.path.isdir(f"{folder}/{name}")])
        report.failed("Pacemaker nodes", f"{error}\nsee {lab.folder}-kept")
    finally:
        lab.run("down")
        shutil.rmtree(lab.builds)
