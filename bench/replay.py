#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares the time of `history --from` on quiet inputs of the scheduler with that of bzcat, and with ten times as many.
Then compares it, on inputs full of incidents, with its time on one CPU and with that of the scheduler."""

import argparse
import bz2
import concurrent.futures
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../tests/support"))
from scheduler_inputs import Series

MAX_RATIO, MAX_MB, GROWTH = 2, 100, 10
MAX_SHARE = 0.75  # of the time on one CPU
NODES, RESOURCES = (1, 2, 3), 11  # these make 27 KB
BEGAN = 1_780_000_000
EMPTY_DIGEST, MONITOR_DIGEST = "f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd"  # of no parameters


def operation(resource: int, node: int, name: str, interval: int, call: int, code: int) -> str:
    key = f"{resource * 3 + call}:1:{code}:6f1b2c3d-0000-4000-8000-000000000001"
    return (f'<lrm_rsc_op id="app{resource}_{f"monitor_{interval}" if interval else "last_0"}" '
            f'operation_key="app{resource}_{name}_{interval}" operation="{name}" crm-debug-origin="do_update_resource" '
            f'crm_feature_set="3.16.2" transition-key="{key}" transition-magic="0:{code};{key}" exit-reason="" on_node="node{node}" '
            f'call-id="{resource * 3 + call}" rc-code="{code}" op-status="0" interval="{interval}" last-rc-change="{BEGAN - 600}" '
            f'exec-time="12" queue-time="0" op-digest="{MONITOR_DIGEST if interval else EMPTY_DIGEST}"/>')


def node_state(node: int, load: int) -> str:
    histories = "".join(
        f'<lrm_resource id="app{i}" type="Dummy" class="ocf" provider="heartbeat">'
        + (operation(i, node, "start", 0, 2, 0) + operation(i, node, "monitor", 10000, 3, 0) if NODES[i % len(NODES)] == node
           else operation(i, node, "monitor", 0, 1, 7)) + "</lrm_resource>\n" for i in range(RESOURCES))
    return (f'<node_state id="{node}" uname="node{node}" in_ccm="true" crmd="online" join="member" expected="member">'
            f'<transient_attributes id="{node}"><instance_attributes id="status-{node}">'
            f'<nvpair id="status-{node}-load" name="load" value="{load}"/></instance_attributes></transient_attributes>'
            f'<lrm id="{node}"><lrm_resources>\n{histories}</lrm_resources></lrm></node_state>\n')


def quiet_input(number: int) -> bytes:
    """Each differs from the last in an attribute of the first node."""
    nodes = "".join(f'<node id="{node}" uname="node{node}"/>' for node in NODES)
    resources = "".join(f'<primitive id="app{i}" class="ocf" provider="heartbeat" type="Dummy"><operations>'
                        f'<op id="app{i}-monitor" name="monitor" interval="10s"/></operations></primitive>\n' for i in range(RESOURCES))
    return (f'<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.0" admin_epoch="0" epoch="20" num_updates="{100 + number}" '
            f'have-quorum="1" dc-uuid="1" execution-date="{BEGAN + 60 * number}"><configuration><crm_config>'
            '<cluster_property_set id="options"><nvpair id="name" name="cluster-name" value="bench"/>'
            '<nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>\n'
            f'<nodes>{nodes}</nodes><resources>\n{resources}</resources><constraints/></configuration><status>\n'
            + "".join(node_state(node, number if node == NODES[0] else 0) for node in NODES) + "</status></cib>\n").encode()


def write_inputs(folder: str, numbers: range) -> None:
    def write_input(number: int) -> None:
        with open(f"{folder}/pe-input-{number}.bz2", "wb") as file:
            file.write(bz2.compress(quiet_input(number)))
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for _ in pool.map(write_input, numbers):
            pass


def time_bzcat(folder: str) -> float:
    began = time.perf_counter()
    subprocess.run(["find", folder, "-type", "f", "-exec", "bzcat", "{}", "+"], stdout=subprocess.DEVNULL, check=True)
    return time.perf_counter() - began


def time_history(build: str, folder: str, count: int) -> "tuple[float, float]":
    """Returns the seconds, and the megabytes of the largest process."""
    began = time.perf_counter()
    with subprocess.Popen([f"{build}/src/cli/clusport", "history", "--from", folder, "--format", "json"], stdout=subprocess.PIPE) as cli:
        assert cli.stdout
        output = cli.stdout.read()
        usage = os.wait4(cli.pid, 0)[2]
    seconds = time.perf_counter() - began
    history = json.loads(output or "{}")
    if history.get("reconstructed", {}).get("inputs") != count or history["incidents"] or history["gaps"]:
        sys.exit(f"these inputs are quiet and whole, but the history is {output[:1000]!r}")
    return seconds, usage.ru_maxrss / 1024


def measure(build: str, folder: str, count: int, rounds: int) -> "tuple[float, float, float]":
    results = [(time_bzcat(folder), *time_history(build, folder, count)) for _ in range(rounds)]
    bzcat, history, memory = (statistics.median(values) for values in zip(*results))
    print(f"  {count:8,}{bzcat:9.1f}{history:11.1f}{history / bzcat:7.1f}{memory:6.0f}", end="")
    return bzcat, history, memory


def time_causes(build: str, folder: str, count: int, cpus: "set[int]") -> "tuple[float, float, float, bytes]":
    """Returns the seconds of waiting and of CPU, the megabytes of the largest process, and the history."""
    began = time.perf_counter()
    with subprocess.Popen([f"{build}/src/cli/clusport", "history", "--from", folder, "--format", "json"], stdout=subprocess.PIPE,
                          preexec_fn=lambda: os.sched_setaffinity(0, cpus)) as cli:
        assert cli.stdout
        output = cli.stdout.read()
        usage = os.wait4(cli.pid, 0)[2]
    seconds = time.perf_counter() - began
    if sum("banned from" in each["summary"] for each in json.loads(output or "{}").get("incidents", [])) != count:
        sys.exit(f"these inputs have {count} bans, but the history is {output[:1000]!r}")
    return seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, output


def time_scheduler(program: str, path: str, scratch: str) -> float:
    began = time.perf_counter()
    subprocess.run([program, "--run", "--xml-file", path, "--save-output", f"{scratch}/output"], capture_output=True, check=True)
    return time.perf_counter() - began


def measure_incidents(build: str, earlier: "str | None", count: int) -> None:
    program = shutil.which("crm_simulate", path=f"{os.environ['PATH']}:/usr/sbin")
    if not program:
        print("Incidents are NOT MEASURED without crm_simulate; `tools/setup replay` installs it")
        return
    with tempfile.TemporaryDirectory(prefix="clusport-replay-") as scratch:
        series = Series(f"{scratch}/node1/pengine", {f"app{i}": {} for i in range(RESOURCES)})
        for number in range(count):
            series.move_by_ban(f"app{number % RESOURCES}")
        last, cpus = f"{series.folder}/pe-input-{series.number}", os.sched_getaffinity(0)
        reference = series.number * statistics.median(time_scheduler(program, last, scratch) for _ in range(11))
        rows = {"all CPUs": time_causes(build, series.folder, count, cpus), "one CPU": time_causes(build, series.folder, count, {min(cpus)})}
        if earlier:
            rows["the earlier build"] = time_causes(earlier, series.folder, count, cpus)
    wait = rows["all CPUs"][0]
    print(f"{count:,} incidents in {series.number:,} inputs, {len(cpus)} CPUs\n  {'':28}{'s':>7}{'all CPUs / this':>17}{'CPU s':>7}{'MB':>6}")
    for name, (seconds, cpu, memory, _) in rows.items():
        print(f"  {name:28}{seconds:7.1f}{wait / seconds:17.2f}{cpu:7.1f}{memory:6.0f}" + "  TOO LARGE" * (memory > MAX_MB)
              + "  TOO SLOW" * (name == "one CPU" and len(cpus) > 1 and wait > MAX_SHARE * seconds))
    print(f"  {'crm_simulate for each input':28}{reference:7.1f}{wait / reference:17.2f}", flush=True)
    if rows["all CPUs"][3] != rows["one CPU"][3]:
        sys.exit("the history depends on the number of CPUs")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--inputs", type=int, default=4000, help="the number of quiet inputs; 0 leaves them out")
    parser.add_argument("--incidents", type=int, default=652, help="0 leaves them out")
    parser.add_argument("--earlier", metavar="BUILD", help="let this build explain the incidents too")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--small", action="store_true", help="leave out the larger size")
    options = parser.parse_args()
    build, count = os.path.abspath(options.build), options.inputs
    if options.incidents:
        measure_incidents(build, options.earlier, options.incidents)
    if not count:
        return
    print(f"Quiet inputs of {len(quiet_input(0)) / 1000:.0f} KB\n  {'inputs':>8}{'bzcat s':>9}{'history s':>11}{'ratio':>7}{'MB':>6}")
    with tempfile.TemporaryDirectory(prefix="clusport-replay-") as scratch:
        os.makedirs(folder := f"{scratch}/node1/pengine")
        write_inputs(folder, range(count))
        bzcat, small, memory = measure(build, folder, count, options.rounds)
        print("  TOO SLOW" * (small > MAX_RATIO * bzcat) + "  TOO LARGE" * (memory > MAX_MB), flush=True)
        if not options.small:
            write_inputs(folder, range(count, GROWTH * count))
            large = measure(build, folder, GROWTH * count, 1)[1]
            print(f"  {large / small:.1f} times as long" + "  TOO SLOW" * (large > GROWTH * small))


if __name__ == "__main__":
    main()
