#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures how long an alert of clusport-notify takes alone and behind planned stops, and the notifier's peak memory."""

import argparse
import http.server
import json
import os
import queue
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

MAX_RATIO, MAX_MB = 2, 50
STOPS, ROUNDS = 1000, 3
NOTIFY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../src/notifier/clusport-notify")
OUTPUT = threading.Lock()  # two threads report
arrivals: "queue.Queue[tuple[float, str]]" = queue.Queue()


def send(**report: Any) -> None:
    with OUTPUT:
        print(json.dumps(report), flush=True)


def describe(names: "list[str]", state: str, is_wanted: bool) -> "dict[str, Any]":
    common = {"state": state, "wanted": is_wanted}
    return {"groups": [{"id": name, "name": name, "owner": "1", **common} for name in names],
            "resources": [{"id": f"{name}-r", "name": f"{name}-r", "group": name, "agent": "ocf:heartbeat:Dummy", "node": "1", **common}
                          for name in names]}


def follow_orders(folder: str) -> None:
    """Each line of the pipe has the number of planned stops before the failure of "web"."""
    with open(f"{folder}/orders") as orders:
        for number in range(int(orders.readline())):
            send(report="state", **describe([f"g{number}"], "Offline", False))
        send(report="state", **describe(["web"], "Failed", True))


def play_adapter(folder: str) -> None:
    everything = {"report": "state", "whole": True, "cluster": "bench", "cluster_id": "bench", "local": "1", "quorate": True,
                  "nodes": [{"id": "1", "name": "node1", "state": "Up"}], **describe(["web", *(f"g{i}" for i in range(STOPS))], "Online", True)}
    send(**everything)
    threading.Thread(target=follow_orders, args=[folder], daemon=True).start()
    for command in map(json.loads, sys.stdin):
        if command["command"] == "report":
            send(**everything)
        elif command["command"] == "lead":
            send(report="forecast", state="current", groups=[], warnings=[])
        elif command["command"] == "why":
            is_planned = command.get("group") != "web"
            send(report="cause", question=command["question"], planned=is_planned, summary="it was stopped" if is_planned else "it failed",
                 cause="configuration" if is_planned else "resource-failed")


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        arrivals.put((time.monotonic(), json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"]))
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


def await_output(command: "list[str]", text: bytes) -> bytes:
    for _ in range(600):
        if text in (output := subprocess.run(command, capture_output=True).stdout):
            return output
        time.sleep(0.1)
    sys.exit(f"{' '.join(command)} does not show {text!r}")


def time_alert(clusport: str, folder: str, stops: int) -> "tuple[float, float]":
    """Returns the seconds from the first report until the alert, and the peak memory of the notifier's largest process in MB."""
    await_output([clusport, "status", "web"], b"Online")
    with subprocess.Popen([NOTIFY, "webhook", "--config", f"{folder}/notify"],
                          env={**os.environ, "PATH": f"{os.path.dirname(clusport)}:{os.environ['PATH']}"}) as notifier:
        try:
            await_output([clusport, "ports"], b"incident.began")
            began = time.monotonic()
            with open(f"{folder}/orders", "w") as orders:
                print(stops, file=orders)
            arrived, text = arrivals.get(timeout=300)
            if ": web " not in text or f"clusport why {stops + 1}" not in text:
                sys.exit(f"the first message is wrong: {text}")
        finally:
            notifier.terminate()
        return arrived - began, os.wait4(notifier.pid, 0)[2].ru_maxrss / 1000


def measure(build: str, port: int, stops: int) -> "tuple[float, float]":
    with tempfile.TemporaryDirectory(prefix="clusport-alerts-") as folder:
        os.environ["CLUSPORT_SOCKET"] = f"{folder}/socket"
        os.mkfifo(f"{folder}/orders")
        files = {"adapter": f"#!{sys.executable}\nimport runpy\nrunpy.run_path({os.path.abspath(__file__)!r})['play_adapter']({folder!r})\n",
                 "notify": f"WEBHOOK=http://127.0.0.1:{port}/\nno_proxy=*\n"}
        for name, text in files.items():
            with open(os.open(f"{folder}/{name}", os.O_WRONLY | os.O_CREAT, 0o700), "w") as file:
                file.write(text)
        with subprocess.Popen([f"{build}/src/service/clusportd", "--state", f"{folder}/state", "--socket", f"{folder}/socket",
                               "--types", "", "--node-name", "node1", "--engine", "pacemaker", "--adapter", f"{folder}/adapter",
                               "--corosync", f"{build}/tests/support/lone-group.so", "--log-level", "error"]) as service:
            try:
                return time_alert(f"{build}/src/cli/clusport", folder, stops)
            finally:
                service.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    build = os.path.abspath(parser.parse_args().build)
    server = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    rounds = [[measure(build, server.server_port, stops) for stops in (0, STOPS)] for _ in range(ROUNDS)]
    alone, behind = (statistics.median(seconds for seconds, _ in side) for side in zip(*rounds))
    peak = max(megabytes for each in rounds for _, megabytes in each)
    print(f"an alert alone: {alone:.1f} s; behind {STOPS:,} planned stops: {behind:.1f} s; ratio {behind / alone:.1f}" +
          "  TOO SLOW" * (behind > MAX_RATIO * alone))
    print(f"peak memory of the notifier's largest process: {peak:.0f} MB" + "  TOO MUCH" * (peak > MAX_MB))


if __name__ == "__main__":
    main()
