#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Fills a service's history with incidents of 50 steps, and compares the times of `why` and `history` with that of `status`."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

MAX_RATIO = 2
KEPT, OF_WEB = 10000, 100
RESOURCES, REPORTED_STEPS = 17, 16  # each resource stops and starts, which makes 50 steps in all
ROUNDS = 31
LINES = ("status", "why", "why web", "why 1", "history web", "history web --format json")
OUTPUT = threading.Lock()  # two threads report


def send(**report: Any) -> None:
    with OUTPUT:
        print(json.dumps(report), flush=True)


def describe(group: str, state: str) -> "dict[str, Any]":
    common = {"state": state, "wanted": True}
    return {"groups": [{"id": group, "name": group, "owner": "1", **common}],
            "resources": [{"id": f"{group}{i}", "name": f"{group}{i}", "group": group, "agent": "ocf:heartbeat:Dummy", "node": "1",
                           **common} for i in range(RESOURCES)]}


def report_cluster() -> None:
    web, db = describe("web", "Online"), describe("db", "Online")
    send(report="state", whole=True, cluster="bench", cluster_id="bench", local="1", quorate=True,
         nodes=[{"id": "1", "name": "node1", "state": "Up"}], **{kind: web[kind] + db[kind] for kind in web})


def report_incidents() -> None:
    """The incidents of "web" are spread over the whole history. The service numbers its questions from 1."""
    steps = [{"kind": "wait", "text": f"it waited for the {i}th time"} for i in range(REPORTED_STEPS)]
    for i in range(KEPT):
        group = "db" if i % (KEPT // OF_WEB) else "web"
        send(report="state", **describe(group, "Offline"))
        send(report="cause", question=i + 1, cause="time", summary="a rule has stopped it", steps=steps)
        send(report="state", **describe(group, "Online"))


def play_adapter() -> None:
    report_cluster()
    for line in sys.stdin:
        command = json.loads(line)
        if command["command"] == "report":
            report_cluster()
        elif command["command"] == "lead":
            send(report="forecast", state="current", groups=[], warnings=[])
            threading.Thread(target=report_incidents, daemon=True).start()


def time_command(build: str, line: str) -> float:
    began = time.perf_counter()
    subprocess.run([f"{build}/src/cli/clusport", *line.split()], stdout=subprocess.DEVNULL, check=True)
    return (time.perf_counter() - began) * 1000


def await_full_history(build: str, service: "subprocess.Popen[bytes]") -> None:
    while service.poll() is None:
        time.sleep(1)
        last = subprocess.run([f"{build}/src/cli/clusport", "why", str(KEPT), "--format", "json"], capture_output=True)
        if last.returncode == 0 and (incident := json.loads(last.stdout)["incident"])["ended"]:
            print(f"{KEPT:,} incidents of {len(incident['steps'])} steps; {OF_WEB} are those of web")
            return
    sys.exit("the service has exited")


def measure(build: str) -> None:
    rounds = [[time_command(build, line) for line in LINES] for _ in range(ROUNDS)]
    medians = [statistics.median(times) for times in zip(*rounds)]
    print(f"  {'':30}{'ms':>7}{'ratio':>7}")
    for line, ms in zip(LINES, medians):
        print(f"  {line:30}{ms:7.1f}{ms / medians[0]:7.1f}" + "  TOO SLOW" * (ms > MAX_RATIO * medians[0]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    build = os.path.abspath(parser.parse_args().build)
    with tempfile.TemporaryDirectory(prefix="clusport-incidents-") as folder:
        os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
        with open(os.open(f"{folder}/adapter", os.O_WRONLY | os.O_CREAT, 0o755), "w") as adapter:
            adapter.write(f"#!{sys.executable}\nimport runpy\nrunpy.run_path({os.path.abspath(__file__)!r})['play_adapter']()\n")
        with subprocess.Popen([f"{build}/src/service/clusportd", "--state", f"{folder}/state", "--socket", f"{folder}/socket",
                               "--types", "", "--node-name", "node1", "--engine", "pacemaker", "--adapter", f"{folder}/adapter",
                               "--corosync", f"{build}/tests/support/lone-group.so", "--log-level", "warning"]) as service:
            try:
                await_full_history(build, service)
                measure(build)
            finally:
                service.terminate()


if __name__ == "__main__":
    main()
