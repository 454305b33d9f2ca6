#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What ClusPort costs a node on which nothing fails, beside Pacemaker: cost.py BUILD. Root; it needs perf, and six minutes.

Three nodes (tools/lab) each run a notifier. ClusPort is the service, the adapter and the notifier with all their children.
Pacemaker is its seven daemons, without Corosync and without the agents."""

import ctypes
import json
import os
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

from pacemaker_agents import HERE, NODES, Lab

PARTS = {"clusportd": "service", "clusport-pacema": "adapter", "clusport-notify": "notifier"}  # the kernel shortens names
NOTIFIER = HERE + "/../src/notifier/clusport-notify"
SYNCS = "syscalls:sys_enter_fsync,syscalls:sys_enter_fdatasync"
AFTERMATH_S = 65  # the node's record is written more often for a minute after an event
MEASURE_S, CHANGE_S = 60, 10
QUICK_START = [("crm_config", "load-threshold", "10000%"), ("crm_config", "node-action-limit", "10"),
               ("op_defaults", "record-pending", "false")]
# It starts no other program, so that 200 resources are cheap.
AGENT = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.state
case $1 in
start) echo >"$state" ;;
stop) : >"$state" ;;
monitor) [ -s "$state" ] || exit 7 ;;
meta-data) echo '<resource-agent name="idle"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
esac
"""


def read_stat(pid: int) -> list[str]:
    """Returns the name of a process, and the fields that follow it."""
    name, _, rest = Path(f"/proc/{pid}/stat").read_text().partition("(")[2].rpartition(")")
    return [name, *rest.split()]


def find_part(pid: int) -> str:
    """Returns the part to which a process belongs, or "". Only ours include their children."""
    name, _, parent, *_ = read_stat(pid)
    if name in PARTS or name.startswith("pacemaker"):
        return PARTS.get(name, "Pacemaker")
    return find_part(int(parent)).replace("Pacemaker", "") if parent != "0" else ""


def read_cpu_us(pid: int, with_children: bool) -> int:
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise ProcessLookupError
    ticks = sum(map(int, read_stat(pid)[14:16])) if with_children else 0
    return time.clock_gettime_ns(clock.value) // 1000 + ticks * 1000000 // os.sysconf("SC_CLK_TCK")


def read_parts() -> Counter[str]:
    """Returns the microseconds of CPU time that each part has used so far."""
    used: Counter[str] = Counter()
    try:
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            if part := find_part(pid):
                used[part] += read_cpu_us(pid, part != "Pacemaker")
    except OSError:
        return read_parts()  # the time of a process that has just ended is now its parent's
    return used


def measure_in_node() -> None:
    pids = [subprocess.check_output(["pgrep", "--oldest", "--exact", name], text=True).strip() for name in PARTS]
    before = read_parts()
    counts = subprocess.check_output(["perf", "stat", "--log-fd", "1", "-x", ",", "-e", SYNCS, "-p", ",".join(pids),
                                      "sleep", str(MEASURE_S)], text=True)
    used = read_parts()
    used.subtract(before)
    print(json.dumps({**used, "syncs": sum(int(line.split(",")[0]) for line in counts.splitlines())}))


def set_attribute(lab: Lab, lifetime: str) -> None:
    lab.run("node1", "crm_attribute", "--node", "node1", "--lifetime", lifetime, "--name", f"lpa_{lifetime}_lpt",
            "--update", str(int(time.time())))


def measure(lab: Lab, title: str, lifetime: str = "") -> None:
    dc = lab.run("node1", "crmadmin", "--dc_lookup").split()[-1]
    with ThreadPoolExecutor(len(NODES)) as pool:
        results = [pool.submit(lab.run, node, HERE + "/cost.py", "--in-node") for node in NODES]
        due = time.monotonic() + CHANGE_S / 2
        while lifetime and wait(results, max(due - time.monotonic(), 0)).not_done:
            set_attribute(lab, lifetime)
            due += CHANGE_S
    nodes = {node: json.loads(result.result()) for node, result in zip(NODES, results)}
    print(f"== {title}")
    for node, used in nodes.items():
        ours = sum(used[part] for part in PARTS.values())
        times = ", ".join(f"{part} {used[part] / 1000:.0f}" for part in (*PARTS.values(), "Pacemaker"))
        print(f"{node}: CPU / its Pacemaker's {ours / used['Pacemaker']:.2f}, / the DC's {ours / nodes[dc]['Pacemaker']:.2f}; "
              f"per minute: {used['syncs']} syncs; ms of {times}", flush=True)


def prepare(lab: Lab) -> None:
    agent, settings = Path(lab.folder, "agents/clusport/idle"), Path(lab.folder, "notify")
    agent.write_text(AGENT)
    agent.chmod(0o755)
    settings.write_text("WEBHOOK=http://127.0.0.1:9/\nno_proxy=*\n")  # there is nothing to tell
    settings.chmod(0o600)
    for section, name, value in QUICK_START:
        lab.run("node1", "crm_attribute", "--type", section, "--name", name, "--update", value)
    for lifetime in "reboot", "forever":
        set_attribute(lab, lifetime)
    for node in NODES:
        lab.run(node, "sh", "-c", 'setsid -f "$0" webhook --config "$1" >>/var/log/notify 2>&1', NOTIFIER, str(settings))


def add_resources(lab: Lab, numbers: range) -> None:
    lab.run("node1", "cibadmin", "--create", "--scope", "resources", "--xml-text", "<resources>" + "".join(
        f'<primitive id="r{i}" class="ocf" provider="clusport" type="idle"><operations>'
        f'<op id="m{i}" name="monitor" interval="{10 if i < 10 else 60}s" timeout="60s"/></operations></primitive>'
        for i in numbers) + "</resources>")
    for condition in "exists", "state=online":
        lab.run("node1", "clusport", "wait", "--for", condition, "resource", f"r{numbers[-1]}", "--timeout", "600s")
    lab.run("node1", "crm_resource", "--wait")
    time.sleep(AFTERMATH_S)


def main() -> None:
    lab = Lab(os.path.realpath(sys.argv[1]), f"bench-{os.getpid()}")
    lab.run("up", str(len(NODES)), "--timing", "default")
    try:
        prepare(lab)
        add_resources(lab, range(10))
        measure(lab, "idle, 10 resources")
        add_resources(lab, range(10, 200))
        measure(lab, f"200 resources; a permanent node attribute changes every {CHANGE_S} s, as SAP HANA's does", "forever")
        measure(lab, "the same with a transient attribute", "reboot")
    finally:
        lab.run("down")


if __name__ == "__main__":
    if sys.argv[1] == "--in-node":
        measure_in_node()
    else:
        main()
