#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What `clusport preview` and the forecast of `clusport check` cost: forecast.py BUILD [--previews]. Root; it takes some minutes.

For the forecast, one node runs only Pacemaker's CIB manager, which holds the CIB of a made-up cluster. An adapter follows it."""

import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from cost import QUICK_START, read_parts

KEY = "00000000-0000-0000-0000-000000000000"
DIGESTS = {0: "f2317cad3d54cec5d7d7aa7d0bf35cf8", 10000: "4811cef7f7f94e3a35a70be7916cb2fd"}  # of no parameters
CHANGES = 15


def operation(resource: int, name: str, result: int, interval: int = 0) -> str:
    return (f'<lrm_rsc_op id="r{resource}_{interval}" operation_key="r{resource}_{name}_{interval}" operation="{name}" '
            f'transition-key="1:1:{result}:{KEY}" call-id="{1 + interval}" rc-code="{result}" op-status="0" '
            f'interval="{interval}" op-digest="{DIGESTS[interval]}"/>')


def node_state(node: int, nodes: int, resources: int) -> str:
    histories = "".join(
        f'<lrm_resource id="r{r}" class="ocf" provider="pacemaker" type="Dummy">' +
        (operation(r, "start", 0) + operation(r, "monitor", 0, 10000) if r % nodes == node - 1 else operation(r, "monitor", 7)) +
        "</lrm_resource>" for r in range(resources))
    return (f'<node_state id="{node}" uname="node{node}" in_ccm="true" crmd="online" join="member" expected="member">'
            f'<transient_attributes id="{node}"><instance_attributes id="s{node}"><nvpair id="a{node}" name="a" value="0"/>'
            f'</instance_attributes></transient_attributes><lrm id="{node}"><lrm_resources>{histories}</lrm_resources></lrm></node_state>')


def make_cib(nodes: int, resources: int) -> str:
    numbers = range(1, nodes + 1)
    return (f'<cib validate-with="pacemaker-3.0" admin_epoch="{resources}" epoch="1" num_updates="0" have-quorum="1"><configuration>'
            '<crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/>'
            '<nvpair id="q" name="no-quorum-policy" value="ignore"/></cluster_property_set>'  # Corosync has only node1
            "</crm_config><nodes>" + "".join(f'<node id="{n}" uname="node{n}"/>' for n in numbers) + "</nodes><resources>" +
            "".join(f'<primitive id="r{r}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
                    f'<op id="m{r}" name="monitor" interval="10s"/></operations></primitive>' for r in range(resources)) +
            '</resources><constraints/><rsc_defaults><meta_attributes id="d"><nvpair id="k" name="resource-stickiness" value="1"/>'
            "</meta_attributes></rsc_defaults></configuration><status>" +
            "".join(node_state(n, nodes, resources) for n in numbers) + "</status></cib>")


class Adapter:
    def __init__(self) -> None:
        self.process = subprocess.Popen(["clusport-pacemaker"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.forecast: dict[str, Any] = {}
        self.changes = 0
        self.hear("state")

    def tell(self, **command: Any) -> None:
        print(json.dumps(command), file=self.process.stdin, flush=True)

    def hear(self, kind: str) -> None:
        for line in self.process.stdout or ():
            report = json.loads(line)
            if report["report"] == "forecast":
                self.forecast = report
            if report["report"] == kind:
                return

    def time_reports(self) -> float:
        """Returns the median time from the change of an attribute, which no rule reads, to its report."""
        times = []
        for _ in range(CHANGES):
            self.changes += 1
            began = time.monotonic()
            with subprocess.Popen(["cibadmin", "--modify", "--scope", "status", "--xml-text", f'<nvpair id="a1" value="{self.changes}"/>']):
                self.hear("state")
                times.append(time.monotonic() - began)
        return statistics.median(times)

    def workers_cpu(self) -> float:
        with open(f"/proc/{self.process.pid}/stat", encoding="ascii") as stat:
            return sum(map(int, stat.read().split()[15:17])) / os.sysconf("SC_CLK_TCK")


def time_bare_scheduler(nodes: int, resources: int) -> float:
    """Returns the time that crm_simulate needs to plan the loss of each node."""
    with tempfile.NamedTemporaryFile("w") as cib, tempfile.NamedTemporaryFile() as output:
        print(make_cib(nodes, resources), file=cib, flush=True)
        began = time.monotonic()
        for node in range(1, nodes + 1):
            subprocess.run(["crm_simulate", "--run", "--quiet", "--xml-file", cib.name, "--save-output", output.name,
                            "--node-fail", f"node{node}"], capture_output=True, check=True)
        return time.monotonic() - began


def measure(nodes: int, resources: int) -> None:
    subprocess.run(["cibadmin", "--replace", "--xml-pipe"], input=make_cib(nodes, resources), text=True, check=True)
    adapter = Adapter()
    alone = adapter.time_reports()
    began = time.monotonic()
    adapter.tell(command="lead", leads=True)
    adapter.tell(command="await-forecast", request=1)
    adapter.hear("answer")
    took = time.monotonic() - began
    moved = sum(group["would_run_on"] is not None for group in adapter.forecast["groups"])
    adapter.tell(command="await-forecast", request=2)  # the worker is reaped by the time of this answer
    adapter.hear("answer")
    print(f"{resources} resources on {nodes} nodes: current after {took:.1f} s, at {adapter.workers_cpu() / took:.0%} of one core; "
          f"{moved} groups would move")
    print(f"  time while a request waits / bare runs of the scheduler: {took / time_bare_scheduler(nodes, resources):.2f}")
    if nodes > 3:  # a small forecast ends too soon
        adapter.tell(command="lead", leads=True)
        adapter.tell(command="await-forecast", request=3)
        beside = adapter.time_reports()
        print(f"  time to a report while the forecast is computed / without: {beside / alone:.2f} ({alone * 1000:.0f} ms)")
    adapter.process.communicate()


def measure_in_node() -> None:
    os.environ["PCMK_ipc_buffer"] = str(16 << 20)
    subprocess.run(["sh", "-c", "for name in clusportd pacemakerd; do pid=$(pgrep -x $name); kill $pid; "
                    "while kill -0 $pid 2>/dev/null; do sleep 0.1; done; done"], check=True)
    with subprocess.Popen(["/usr/lib/pacemaker/pacemaker-based"], user="hacluster", group="haclient") as manager:
        try:
            while subprocess.run(["cibadmin", "--query"], capture_output=True, check=False).returncode:
                time.sleep(0.1)
            measure(3, 100)
            measure(16, 1000)
        finally:
            manager.kill()


def count_runs_of_moves(lab: list[str], build: str) -> None:
    """Counts the runs that simulate a transition. Forecasts and causes only plan one."""
    with tempfile.TemporaryDirectory() as folder:
        runs, wrapper = Path(folder, "runs"), Path(folder, "crm_simulate")
        wrapper.write_text(f'#!/bin/sh\necho "$*" >>{runs}\nexec {shutil.which("crm_simulate")} "$@"\n')
        wrapper.chmod(0o755)

        def run(*arguments: str) -> None:
            subprocess.run([*lab, *arguments], check=True, stdout=subprocess.DEVNULL,
                           env={**os.environ, "BUILD": build, "PATH": f"{folder}:{os.environ['PATH']}"})
        run("up", "2")
        try:
            run("node1", "clusport", "group", "create", "app")
            for node in "node1", "node2":  # One of them leads.
                run(node, "crm_resource", "--wait")
                runs.write_text("")
                run(node, "clusport", "group", "move", "app")
                print(f"runs of the scheduler for a move requested on {node}: {runs.read_text().count('--simulate')}", flush=True)
        finally:
            run("down")


def measure_cpu_s(*command: str) -> float:
    """Returns the least CPU time of three runs, with that of this node's services and of their children."""
    def read_cpu_s() -> float:
        return sum(os.times()[2:4]) + sum(read_parts().values()) / 1e6
    times = []
    for _ in range(3):
        before = read_cpu_s()
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        times.append(read_cpu_s() - before)
    return min(times)


def measure_previews_in_node() -> None:
    for section, name, value in QUICK_START:
        subprocess.run(["crm_attribute", "--type", section, "--name", name, "--update", value], check=True)
    for numbers in range(30), range(30, 300):
        subprocess.run(["cibadmin", "--create", "--scope", "resources", "--xml-pipe"], text=True, check=True, input="<resources>" + "".join(
            f'<primitive id="r{r}" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m{r}">'
            f'<nvpair id="t{r}" name="target-role" value="Stopped"/></meta_attributes></primitive>' for r in numbers) + "</resources>")
        subprocess.run(["crm_resource", "--wait"], check=True)
        subprocess.run(["clusport", "check"], check=False, stdout=subprocess.DEVNULL)  # it waits for the forecast
        cib = subprocess.check_output(["cibadmin", "--query"], text=True)
        for count in 1, numbers.stop:
            with tempfile.NamedTemporaryFile("w") as file:
                print(cib.replace('value="Stopped"', 'value="Started"', count), file=file, flush=True)
                ours = measure_cpu_s("clusport", "preview", file.name)
                bare = measure_cpu_s("crm_simulate", "--run", "--xml-file", file.name)
            print(f"a preview that starts {count} of {numbers.stop} resources: {ours:.2f} s; crm_simulate: {bare:.2f} s", flush=True)


def run_in_new_lab(lab: list[str], nodes: int, option: str) -> None:
    subprocess.run([*lab, "up", str(nodes)], check=True, env={**os.environ, "BUILD": os.path.realpath(sys.argv[1])}, stdout=subprocess.DEVNULL)
    try:
        subprocess.run([*lab, "node1", os.path.realpath(__file__), option], check=True)
    finally:
        subprocess.run([*lab, "down"], check=True)


def main() -> None:
    own = os.path.realpath(__file__)
    lab = [os.path.join(os.path.dirname(own), "../tools/lab"), "--name", f"bench-{os.getpid()}"]
    run_in_new_lab(lab, 2, "--previews-in-node")
    if "--previews" not in sys.argv:
        count_runs_of_moves(lab, os.path.realpath(sys.argv[1]))
        run_in_new_lab(lab, 1, "--in-node")


if sys.argv[1] == "--in-node":
    measure_in_node()
elif sys.argv[1] == "--previews-in-node":
    measure_previews_in_node()
else:
    main()
