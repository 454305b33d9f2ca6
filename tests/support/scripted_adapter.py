# SPDX-License-Identifier: MIT
"""A real service with the engine for Pacemaker. The test takes the place of the adapter (src/pacemaker-adapter/README.md)."""

import json
import os
import signal
import threading

from commands import BUILD, SOURCE, CommandTest, Service

NODES = [{"id": str(n), "name": f"node{n}", "state": "Up"} for n in (1, 2, 3)]


def guid(name):
    return "%08x-0000-4000-8000-000000000000" % int.from_bytes(name.encode()[-4:], "big")


def group(name, state="Online", owner="1", **more):
    return {"id": guid(name), "name": name, "state": state, "owner": owner, "wanted": True, "kind": "clusport", **more}


def resource(name, of, state="Online", node="1", **more):
    return {"id": guid(name), "name": name, "group": guid(of), "agent": "ocf:heartbeat:Dummy", "state": state, "node": node,
            "wanted": True, **more}


class PacemakerTest(CommandTest):
    """self.effects maps a command to a function that reports what the request changes. It may return an error code."""
    has_own_service = False

    def setUp(self):
        self.service = Service()
        self.addCleanup(self.service.remove)
        self.requests, self.effects, self.pipes = [], {}, []
        for name in "TEST_REPORTS", "TEST_COMMANDS":
            os.environ[name] = os.path.join(self.service.folder, name)
            os.mkfifo(os.environ[name])
            self.pipes.append(os.open(os.environ[name], os.O_RDWR))
            self.addCleanup(os.close, self.pipes[-1])

    def tearDown(self):
        self.assertEqual(self.service.end(signal.SIGTERM), 0)
        os.write(self.pipes[1], b"null\n")
        self.adapter.join()

    def start(self, **objects):
        self.first = {"whole": True, "nodes": NODES, **objects}
        self.adapter = threading.Thread(target=self.answer_requests, daemon=True)
        self.adapter.start()
        self.report(**self.first)
        self.service.start(options=("--engine", "pacemaker", "--adapter", f"{SOURCE}/tests/support/socket_adapter",
                                    "--corosync", os.path.abspath(f"{BUILD}/tests/support/lone-group.so")))
        self.done("wait", "--for", "exists", "node", "node2", "--timeout", "30s")

    def send(self, **report):
        os.write(self.pipes[0], json.dumps(report).encode() + b"\n")

    def report(self, **changes):
        self.send(**{"report": "state", "cluster": "prod", "cluster_id": guid("prod"), "local": "1", "quorate": True, **changes})

    def answer_requests(self):
        with open(self.pipes[1], encoding="utf-8", closefd=False) as lines:
            while request := json.loads(lines.readline()):
                if request["command"] == "report":
                    self.report(**self.first)
                if "request" in request:
                    self.requests.append(request)
                    code = self.effects.get(request["command"], lambda _: 0)(request)
                    self.send(report="answer", request=request["request"], code=code or 0, reason="")
