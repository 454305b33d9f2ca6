#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What a move and a standby cost ClusPort, beside Pacemaker, and how soon their events come: scale.py BUILD [RESOURCES...]. Root.

Three nodes (tools/lab) run 30 resources, and then 300. Each is a group of its own, and has a preferred node. cost.py says whose
CPU time counts."""

import json
import os
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from cost import AGENT, QUICK_START, read_parts
from pacemaker_agents import HERE, NODES, Lab

LIMIT = "900s"
QUIET_S, QUIET_US = 1.5, 30000
RESULTS = {"Offline": "stop", "Online": "start"}

Times = dict[str, float]  # the key of an operation, such as "r1_start_0" → seconds of the monotonic clock


def print_parts_at_rest() -> None:
    """Runs in a node. Forecasts and the search for causes go on after the last event."""
    while True:
        before = read_parts()
        time.sleep(QUIET_S)
        used = read_parts()
        is_simulating = subprocess.run(["pgrep", "clusport-check|crm_simulate"], stdout=subprocess.DEVNULL).returncode == 0
        if not is_simulating and sum((used - before).values()) < QUIET_US:
            print(json.dumps(used))
            return


def read_parts_at_rest(lab: Lab) -> Counter[str]:
    with ThreadPoolExecutor(len(NODES)) as pool:
        return sum(pool.map(lambda node: Counter(json.loads(lab.run(node, HERE + "/scale.py", "--in-node"))), NODES), Counter())


def describe_probe(resource: str, call: int) -> str:
    key = f"{call}:0:7:00000000-0000-0000-0000-000000000000"
    return (f'<lrm_resource id="{resource}" class="ocf" provider="clusport" type="idle"><lrm_rsc_op id="{resource}_last_0" '
            f'operation_key="{resource}_monitor_0" operation="monitor" transition-key="{key}" transition-magic="0:7;{key}" '
            f'call-id="0" rc-code="7" op-status="0" interval="0" last-rc-change="{int(time.time())}" exec-time="0" '
            'queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>')


def add_resources(lab: Lab, count: int) -> None:
    """They come with the results of their probes, which would take longer than all the rest."""
    names = [f"r{i}" for i in range(count)]
    resources = "".join(f'<primitive id="{r}" class="ocf" provider="clusport" type="idle"><operations>'
                        f'<op id="{r}-monitor" name="monitor" interval="1h" timeout="600s"/></operations></primitive>' for r in names)
    constraints = "".join(f'<rsc_location id="{r}-home" rsc="{r}" node="{NODES[i % len(NODES)]}" score="10"/>'
                          for i, r in enumerate(names))
    probes = "".join(describe_probe(r, i) for i, r in enumerate(names))
    states = "".join(f'<node_state id="{i}"><lrm id="{i}"><lrm_resources>{probes}</lrm_resources></lrm></node_state>'
                     for i in range(1, len(NODES) + 1))
    file = Path(lab.folder, "resources.xml")
    file.write_text(f"<cib><configuration><resources>{resources}</resources><constraints>{constraints}</constraints>"
                    f"</configuration><status>{states}</status></cib>")
    with follow_events(lab, "node1", count):
        lab.run("node1", "cibadmin", "--modify", "--xml-file", str(file))


def prepare(lab: Lab, count: int) -> None:
    agent = Path(lab.folder, "agents/clusport/idle")
    agent.write_text(AGENT)
    agent.chmod(0o755)
    for section, name, value in (*QUICK_START, ("rsc_defaults", "resource-stickiness", "100"), ("op_defaults", "timeout", "600s")):
        lab.run("node1", "crm_attribute", "--type", section, "--name", name, "--update", value)
    add_resources(lab, count)
    lab.run("node1", "crm_attribute", "--type", "op_defaults", "--name", "record-pending", "--delete")


@contextmanager
def follow_events(lab: Lab, node: str, starts: int) -> Iterator[Times]:
    """Notes when a program on the node learns of stops and starts. The block ends after that many starts."""
    times: Times = {}
    program = lab.clusport(node, "watch", "--initial", "--filter", "resource.state", "--filter", "node.state",
                           "--timeout", LIMIT, "--format", "json")

    def read() -> None:
        left = starts
        for line in program.stdout or ():
            at, event = time.monotonic(), json.loads(line)
            if event["time"] and event["kind"] == "resource.state" and event["new"] in RESULTS:
                times[f"{event['name']}_{RESULTS[event['new']]}_0"] = at
                left -= event["new"] == "Online"
                if left == 0:
                    return

    with program:
        assert program.stdout
        program.stdout.readline()
        reader = threading.Thread(target=read)
        reader.start()
        try:
            yield times
            reader.join()
        finally:
            program.kill()
            reader.join()
    if sum(key.endswith("_start_0") for key in times) < starts:
        raise RuntimeError(f"fewer than {starts} resources have started")


@contextmanager
def follow_cib(lab: Lab, node: str) -> Iterator[Times]:
    """Notes when the CIB of the node announces stops and starts. The times are there after the block."""
    times: Times = {}
    with subprocess.Popen([HERE + "/../tools/lab", "--name", lab.name, node, lab.build + "/bench/cib_results"], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={**os.environ, "BUILD": lab.build}) as program:
        assert program.stdout
        if not program.stdout.readline():
            raise RuntimeError("cib_results does not run")
        yield times
        for line in program.communicate()[0].splitlines():
            at, key = line.split()
            times.setdefault(key, int(at) / 1e6)


def find_leader(lab: Lab) -> str:
    return str(lab.ask("status")["journals"]["leader"])


def measure(lab: Lab, title: str, starts: int, *command: str) -> None:
    """Events come from the leader's CIB, which can have a result sooner or later than that of another node."""
    leader = find_leader(lab)
    before = read_parts_at_rest(lab)
    with follow_cib(lab, leader) as changes:
        with follow_events(lab, leader, starts) as events:
            lab.run("node1", *command)
        used = read_parts_at_rest(lab) - before
    if find_leader(lab) != leader:
        raise RuntimeError(f"{leader} no longer leads, so the clock ran on the wrong node")
    ours = used["service"] + used["adapter"]
    delays = [(events[key] - at) * 1000 for key, at in changes.items() if key in events]
    if len(delays) != 2 * starts:
        raise RuntimeError(f"{len(delays)} stops and starts have events, not {2 * starts}; is the machine too busy for Pacemaker?")
    print(f"{title}: CPU time / Pacemaker's {ours / used['Pacemaker']:.2f} "
          f"(ms of {', '.join(f'{part} {used[part] / 1000:.0f}' for part in ('service', 'adapter', 'Pacemaker'))}); "
          f"from the CIB of {leader} to the event: median {median(delays):.0f} ms, longest {max(delays):.0f} ms; "
          f"load {os.getloadavg()[0]:.1f}", flush=True)


def main() -> None:
    for count in map(int, sys.argv[2:] or (30, 300)):
        lab = Lab(os.path.realpath(sys.argv[1]), f"bench-{os.getpid()}")
        lab.run("up", str(len(NODES)), "--timing", "default")
        try:
            prepare(lab, count)
            print(f"== {count} resources", flush=True)
            measure(lab, "move", 1, "clusport", "group", "move", "r0", "node2")
            measure(lab, "standby", count // len(NODES), "crm_standby", "--node", "node3", "--update", "on")
        finally:
            lab.run("down")


if __name__ == "__main__":
    if sys.argv[1] == "--in-node":
        print_parts_at_rest()
    else:
        main()
