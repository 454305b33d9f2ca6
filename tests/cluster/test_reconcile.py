#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport reconcile` keeps a receiver right on three nodes: test_reconcile.py BUILD [TEST...].

A copy runs on each node, and so loses its power and its network with it. With CLUSPORT_LONG_RUN the receiver fails for two
minutes, which also shows the warning in `status`."""

import http.server
import itertools
import json
import os
import socketserver
import subprocess
import threading
import time

from harness import until
from nodes import FOLDER, Nodes, lab, main

IS_LONG = "CLUSPORT_LONG_RUN" in os.environ
PUT = ('curl -fsS -m 20 --unix-socket /run/lab/receiver -X PUT -H "Turn: $CLUSPORT_TURN" -H "Node: $(hostname)" '
       '--data-binary @- http://localhost/')


def summarize(text):
    return {each["name"]: (each["state"], each["owner"], each["properties"]) for each in json.loads(text)["objects"]}


class Request(http.server.BaseHTTPRequestHandler):
    def do_PUT(self):
        receiver = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        receiver.turns.append(int(self.headers["Turn"]))
        if receiver.is_down:
            receiver.refusals += 1
        else:
            receiver.data, receiver.node = summarize(body), self.headers["Node"]
        self.send_response(500 if receiver.is_down else 204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(socketserver.UnixStreamServer):
    """No cut affects its socket, and it refuses no turn. So it would get any call of a copy that should not act."""

    def __init__(self):
        super().__init__(f"{FOLDER}/receiver", Request)
        self.data, self.node, self.turns, self.is_down, self.refusals = None, None, [], False, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Reconcile(Nodes):
    may_throttle = False
    has_newest_schema = True

    def start_copy(self, node, *options):
        lab(node, "setsid", "-f", "sh", "-c", 'echo $$ >/run/reconcile.pid; exec "$@" 2>>/var/log/reconcile.log', "-",
            "clusport", "reconcile", "--group", "web", "--once-per-cluster", "cmdb", "--limit", "10s", *options, "--exec", PUT,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)

    def relabel(self, node):
        self.label = str(next(self.labels))
        until(lambda: self.attempt(node, "group", "set", "web", f"label={self.label}", "--unchecked").returncode == 0, "a leader")

    def expect_right(self, node):
        def is_right():
            present = summarize(self.clusport(node, "reconcile", "--group", "web", "--count", "1"))
            return self.receiver.data == present and present["web"][0] == "Online" and present["web"][2]["label"] == self.label
        until(is_right, lambda: f"the state with the label {self.label}, not {self.receiver.data}", limit=120)
        self.assertEqual(self.receiver.turns, sorted(self.receiver.turns))

    def strike(self, fault, node):
        other = self.others(node)[0]
        was_active, turn = self.receiver.node == node, self.receiver.turns[-1]
        lab("fencing", "fail" if fault == "cut" else "works", check=True)  # a node that is cut off lives on
        lab(fault, node, check=True)
        self.wait([other], "state=down", "node", node)
        if was_active:
            until(lambda: self.receiver.turns[-1] > turn, "the takeover", limit=120)
        lab("fencing", "works", check=True)
        self.relabel(other)
        self.expect_right(other)
        self.assertNotEqual(self.receiver.node, node)
        until(lambda: lab(node, "true", capture_output=True).returncode != 0, f"the end of {node}")
        self.make_whole()
        self.start_copy(node)

    def leader(self):
        return until(lambda: self.status("node1")["journals"]["leader"], "a leader")

    def has_warning(self):
        return "the listener 'cmdb' keeps failing" in str(self.status(self.receiver.node)["problems"])

    def fail_for_a_while(self):
        self.receiver.is_down, began = True, time.monotonic()
        self.relabel("node1")
        until(lambda: self.receiver.refusals >= 2, "a retry")
        self.relabel("node1")
        if IS_LONG:
            until(self.has_warning, "the warning", limit=120)
            until(lambda: time.monotonic() > began + 120, limit=130)
        self.receiver.is_down = False
        self.expect_right("node1")
        until(lambda: not self.has_warning(), "the end of the warning")

    def test_the_receiver_stays_right(self):
        self.receiver, self.labels = Receiver(), itertools.count()
        self.addCleanup(self.receiver.server_close)
        self.addCleanup(self.receiver.shutdown)
        self.own_group("web", "app", "ocf:pacemaker:Dummy")
        self.clusport("node1", "group", "online", "web", "--wait")
        self.relabel("node1")
        self.start_copy(self.others(self.leader())[0])
        self.expect_right("node1")
        for node in self.others(self.receiver.node):
            self.start_copy(node)

        self.strike("kill", self.receiver.node)
        self.strike("kill", self.leader())
        self.strike("cut", self.receiver.node)
        self.fail_for_a_while()

        # Until now no repetition could hide a missing call.
        for node in self.nodes:
            self.inside(node, "sh", "-c", "kill $(cat /run/reconcile.pid)")
            self.start_copy(node, "--every", "1s")
        count = len(self.receiver.turns)
        until(lambda: self.receiver.turns[count:].count(self.receiver.turns[-1]) >= 2, "a second call in one turn")
        self.receiver.data = None
        self.expect_right("node1")


if __name__ == "__main__":
    main()
