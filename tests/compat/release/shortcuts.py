# SPDX-License-Identifier: MIT
"""What the library answers by itself equals a fresh read, with each mix of versions."""

import os
import shutil

import shortcut_model
from harness import until
from pacemaker_nodes import Lab
from version import Version

NODES = "node1", "node2"


def play(library: Version, socket: str, rounds: int, has_shortcuts: bool) -> None:
    shortcut_model.play({**library.environment(), "CLUSPORT_SOCKET": socket}, rounds, has_shortcuts)


def restart_service(lab: Lab, node: str, version: Version) -> None:
    """The other node leads afterwards."""
    lab.run(node, "sh", "-c",
            "pid=$(pgrep -x clusportd); kill $pid; while kill -0 $pid; do sleep 0.1; done")
    lab.run("start", node, version=version)
    change = "registry", "set", "Test", "node", node
    for each in NODES:
        until(lambda: lab.clusport(version, each, *change).returncode == 0,
              f"a change through {each}")


def check(released, today, report):
    report.begin(f"Open, ask and close give no stale answer beside {released.name}")
    has_shortcuts = os.path.exists(f"{released.source}/src/lib/shortcut.c")
    for library, version in (released, today), (today, released):
        with version.new_service() as service:
            play(library, service.socket, 500, has_shortcuts)
        report.passed(f"the library of {library.name} with the service of {version.name}")
    if not shutil.which("pacemakerd"):
        report.skipped("Pacemaker nodes",
                       "Pacemaker is not installed; 'tools/setup pacemaker' installs it")
        return
    lab = Lab(today)
    try:
        lab.run("up", "2", version=released)
        versions = dict(zip(NODES, (today, released)))
        for follower, version in versions.items():
            restart_service(lab, follower, version)
            for node in NODES:
                for library in today, released:
                    play(library, f"{lab.folder}/{node}/clusport.sock", 100,
                         has_shortcuts or library is versions[node] is today)
            report.passed(f"Pacemaker nodes, while that of {version.name} follows")
    finally:
        lab.run("down")
        shutil.rmtree(lab.builds)
