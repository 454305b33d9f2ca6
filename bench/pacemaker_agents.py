#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How soon a death on Pacemaker is reported and repaired: pacemaker_agents.py BUILD [--kills N] [RESOURCE...]. Root.

Three nodes (tools/lab) run the applications that are installed here, each with its stock agent, a monitor every hour, and
WatchResources=all. What they rely on is ended again and again: a process by kill(), an address and a mount by a system call. A
measure is the time from just before that call until `clusport watch` on another node prints the report, and until it prints
that the resource is online again. Then nginx gets a monitor every 10 seconds, and its outage is measured with and without ClusPort."""

import argparse
import json
import os
import re
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple
from xml.sax.saxutils import quoteattr

from applications import APPLICATIONS

HERE = os.path.dirname(os.path.realpath(__file__))
NODES = ["node1", "node2", "node3"]
LIMIT = 60
AGENTS = "/usr/lib/ocf/resource.d/heartbeat/"
ENDED = "process", "address", "mount", "unit"
POLLED_S = 10
POLLED_KILLS = 9


class Resource(NamedTuple):
    id: str
    application: str  # in on_node.py
    agent: str  # of the provider heartbeat; "" for the systemd unit with the resource's id
    group: str = ""  # a <group> of Pacemaker
    is_promotable: bool = False
    is_recovered: bool = True  # otherwise its crash is only reported


RESOURCES = {
    "PostgreSQL": Resource("postgresql", "PostgreSQL", "pgsql"),
    "MariaDB": Resource("mariadb", "MariaDB", "mysql"),
    "Redis": Resource("redis", "Redis", "redis"),
    "HAProxy": Resource("haproxy", "HAProxy", "anything", is_recovered=False),
    "IPaddr2": Resource("address", "address", "IPaddr2", "web"),
    "Filesystem": Resource("files", "files", "Filesystem", "web"),
    "nginx": Resource("nginx", "nginx", "nginx", "web"),
    "systemd unit": Resource("job", "unit", ""),
    "Redis, promoted": Resource("replicated", "replicated", "redis", is_promotable=True, is_recovered=False),
}


class Lab:
    def __init__(self, build: str, name: str) -> None:
        self.name = name
        self.build = build
        self.folder = "/tmp/clusport-lab-" + name

    def run(self, *arguments: str) -> str:
        result = subprocess.run([HERE + "/../tools/lab", "--name", self.name, *arguments], text=True, capture_output=True,
                                stdin=subprocess.DEVNULL, env={**os.environ, "BUILD": self.build,
                                                               "DBUS_SYSTEM_BUS_ADDRESS": "unix:path=/run/bus"})
        if result.returncode:
            raise RuntimeError(f"{' '.join(arguments)}: {result.stdout}{result.stderr}")
        return result.stdout

    def on_node(self, node: str, *arguments: str) -> Any:
        return json.loads(self.run(node, "python3", HERE + "/on_node.py", *arguments))

    def clusport(self, node: str, *arguments: str) -> "subprocess.Popen[str]":
        return subprocess.Popen([self.build + "/src/cli/clusport", *arguments], stdout=subprocess.PIPE, text=True,
                                env={**os.environ, "CLUSPORT_SOCKET": f"{self.folder}/{node}/clusport.sock"})

    def ask(self, *arguments: str) -> Any:
        with self.clusport("node1", *arguments, "--format", "json") as program:
            return json.loads(program.communicate()[0])


def quantile(values: Sequence[float], share: float) -> float:
    return sorted(values)[min(int(len(values) * share), len(values) - 1)]


def primitive(r: Resource, parameters: dict[str, str], interval: str) -> str:
    values = "".join(f'<nvpair id="{r.id}-{key}" name="{key}" value={quoteattr(value)}/>' for key, value in parameters.items())
    monitors = f'<op id="{r.id}-monitor" name="monitor" interval="{interval}" timeout="60s"/>'
    if r.is_promotable:
        monitors = (f'<op id="{r.id}-promoted" name="monitor" interval="{interval}" timeout="60s" role="Master"/>'
                    f'<op id="{r.id}-unpromoted" name="monitor" interval="61min" timeout="60s" role="Slave"/>')
    agent = f'class="ocf" provider="heartbeat" type="{r.agent}"' if r.agent else f'class="systemd" type="{r.id}"'
    return (f'<primitive id="{r.id}" {agent}><instance_attributes id="{r.id}-p">{values}'
            f'</instance_attributes><operations>{monitors}<op id="{r.id}-start" name="start" interval="0" timeout="120s"/>'
            f'<op id="{r.id}-stop" name="stop" interval="0" timeout="120s"/></operations></primitive>')


def configure(lab: Lab, resources: Sequence[Resource], interval: str = "1h") -> None:
    """Creates them as an administrator does."""
    xml: dict[str, str] = {}
    for r in resources:
        for node in NODES:
            parameters = lab.on_node(node, "prepare", r.application)
        xml[r.group or r.id] = xml.get(r.group or r.id, "") + primitive(r, parameters, interval)
        if r.is_promotable:
            xml[r.id] = (f'<clone id="{r.id}-clone"><meta_attributes id="{r.id}-m"><nvpair id="{r.id}-promotable" '
                         f'name="promotable" value="true"/><nvpair id="{r.id}-notify" name="notify" value="true"/></meta_attributes>{xml[r.id]}</clone>')
    for group in {r.group for r in resources if r.group}:
        xml[group] = f'<group id="{group}">{xml[group]}</group>'
    for text in xml.values():
        lab.run("node1", "cibadmin", "--create", "--scope", "resources", "--xml-text", text)
    lab.run("node1", "crm_resource", "--wait")
    lab.run("node1", "clusport", "cluster", "set", "WatchResources=all")


class Target(NamedTuple):
    node: str
    name: str  # name of the resource
    what: str
    place: str


def find(lab: Lab, r: Resource, before: str) -> Target:
    """Waits until the resource runs and its node watches what it relies on, which is another process than before."""
    end = time.monotonic() + LIMIT * 2
    while time.monotonic() < end:
        for node in NODES if r.is_promotable else [""]:
            name = f"{r.id}@{node}" if node else r.id
            shown = lab.ask("resource", "show", name)
            words = (shown.get("watched") or "").replace(",", "").split()
            if shown["state"] != "Online" or not words or words[0] not in ENDED or words[:2] == ["process", before]:
                continue
            if r.is_recovered and "recovered at once" not in shown["watched"]:
                continue
            if not r.is_promotable or "promoted" in shown["detail"].split("; "):
                return Target(shown["owner"], name, words[0], words[1])
        time.sleep(0.1)
    raise RuntimeError(f"{r.id} does not run, or nothing of it is watched")


def failures(lab: Lab, r: Resource) -> int:
    """Returns Pacemaker's count of the failures that ClusPort has told it of."""
    status = lab.run("node1", "cibadmin", "--query", "--scope", "status")
    return sum(int(count) for count in re.findall(rf'name="fail-count-{r.id}#asyncmon_0" value="(\d+)"', status))


class Watcher(threading.Thread):
    """A program on a node that waits for the report of a death, and then until the resource is online again."""

    def __init__(self, lab: Lab, node: str, name: str) -> None:
        super().__init__()
        self.program = lab.clusport(node, "watch", "--initial", "--object", "resource/" + name, "--timeout", f"{LIMIT}s",
                                    "--format", "json")
        self.is_reported = threading.Event()
        self.read_until(lambda new: new == "Online")
        self.start()

    def read_until(self, is_it: Callable[[str], bool]) -> float:
        assert self.program.stdout
        for line in self.program.stdout:
            if is_it(str(json.loads(line).get("new"))):
                return time.monotonic() * 1000
        return float("inf")

    def run(self) -> None:
        self.reported = self.read_until(lambda new: "is gone" in new)
        self.is_reported.set()
        self.online = self.read_until(lambda new: new == "Online")
        self.program.kill()
        self.program.wait()


def end_again_and_again(lab: Lab, r: Resource, kills: int) -> tuple[list[float], list[float]]:
    """Returns the milliseconds until each report, and until the resource was online again."""
    reports, recoveries, place = [], [], ""
    for _ in range(kills):
        lab.run("node1", "crm_resource", "--wait")
        node, name, what, place = find(lab, r, place)
        watcher = Watcher(lab, next(n for n in NODES if n != node), name)
        start = lab.on_node(node, "end", what, place)
        watcher.is_reported.wait()
        if not r.is_recovered:
            lab.run(node, "crm_resource", "--fail", "--resource", r.id, "--node", node)
        watcher.join()
        reports.append(watcher.reported - start)
        recoveries.append(watcher.online - start)
    find(lab, r, place)
    return reports, recoveries


def measure(lab: Lab, title: str, kills: int) -> None:
    r = RESOURCES[title]
    reports, recoveries = end_again_and_again(lab, r, kills)
    recovered = (f"{quantile(recoveries, 0.5):8.0f} {quantile(recoveries, 0.99):8.0f} {failures(lab, r):6} for {kills}"
                 if r.is_recovered else "only reported")
    print(f"{title:16} {quantile(reports, 0.5):8.1f} {quantile(reports, 0.99):8.1f} {os.getloadavg()[0]:5.0f}  {recovered}", flush=True)


def measure_outages(lab: Lab, node: str, title: str) -> float:
    """Kills nginx at moments that are spread over its monitor's interval. Returns the median time until it answers."""
    outages = []
    for i in range(POLLED_KILLS):
        lab.run("node1", "crm_resource", "--wait")
        time.sleep(POLLED_S * (i + 0.5) / POLLED_KILLS)
        outages.append(lab.on_node(node, "outage", lab.run(node, "cat", "/run/apps/nginx/nginx.pid").strip()))
    print(f"nginx answers again {title}: {quantile(outages, 0.5):.0f} ms, at most {max(outages):.0f}", flush=True)
    return quantile(outages, 0.5)


def compare_outages(lab: Lab) -> None:
    node = find(lab, RESOURCES["nginx"], "").node
    lab.run("node1", "cibadmin", "--modify", "--xml-text", f'<op id="nginx-monitor" interval="{POLLED_S}s"/>')
    lab.run("node1", "crm_attribute", "--type", "rsc_defaults", "--name", "resource-stickiness", "--update", "100")
    ours = measure_outages(lab, node, "with immediate recovery")
    for each in NODES:
        lab.run(each, "sh", "-c", "pid=$(pgrep -x clusportd); kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.1; done")
    polled = measure_outages(lab, node, f"with only a monitor every {POLLED_S} s")
    print(f"ratio: {polled / ours:.1f}; the target is 10")


def is_installed(r: Resource) -> bool:
    program = APPLICATIONS["Redis" if r.is_promotable else r.application].program if r.application in APPLICATIONS else AGENTS + r.agent
    return os.path.exists(program)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("resources", nargs="*", default=list(RESOURCES), metavar="RESOURCE", help=", ".join(RESOURCES))
    parser.add_argument("--kills", type=int, default=20)
    options = parser.parse_intermixed_args()
    lab = Lab(os.path.realpath(options.build), f"bench-{os.getpid()}")
    lab.run("up", str(len(NODES)))
    try:
        found = [title for title in options.resources if is_installed(RESOURCES[title])]
        configure(lab, [RESOURCES[title] for title in found])
        print(f"{'ms':16} {'report':>8} {'p99':>8} {'load':>5}  {'online':>8} {'p99':>8}   fail count", flush=True)
        for title in found:
            measure(lab, title, options.kills)
        if "nginx" in found:
            compare_outages(lab)
    finally:
        lab.run("down")


if __name__ == "__main__":
    main()
