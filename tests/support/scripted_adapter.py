# SPDX-License-Identifier: MIT
"""A real service with the engine for Pacemaker. The test takes the place of the adapter (src/pacemaker-adapter/README.md)."""

import json
import os
import threading

from commands import CliTest

NODES = [{"id": str(n), "name": f"node{n}", "state": "Up"} for n in (1, 2, 3)]


def guid(name):
    return "%08x-0000-4000-8000-000000000000" % int.from_bytes(name.encode()[-4:], "big")


def group(name, state="Online", owner="1", **more):
    return {"id": guid(name), "name": name, "state": state, "owner": owner, "wanted": True, "kind": "clusport", **more}


def resource(name, of, state="Online", node="1", **more):
    return {"id": guid(name), "name": name, "group": guid(of), "agent": "ocf:heartbeat:Dummy", "state": state, "node": node,
            "wanted": True, **more}


class PacemakerTest(CliTest):
    """self.effects maps a command to a function that reports what the request changes. It may return an error code."""

    def setUp(self):
        self.service = self.new_service()
        self.service.use_adapter("socket_adapter", "lone-group.so")
        self.requests, self.effects, self.pipes = [], {}, []
        for name in "TEST_REPORTS", "TEST_COMMANDS":
            os.environ[name] = os.path.join(self.service.folder, name)
            os.mkfifo(os.environ[name])
            self.pipes.append(os.open(os.environ[name], os.O_RDWR))
            self.addCleanup(os.close, self.pipes[-1])

    def tearDown(self):
        self.service.stop()
        os.write(self.pipes[1], b"null\n")
        self.adapter.join()

    def start(self, **objects):
        self.first = {"whole": True, "nodes": NODES, **objects}
        self.adapter = threading.Thread(target=self.answer_requests, daemon=True)
        self.adapter.start()
        self.report(**self.first)
        self.service.start()
        self.done("wait", "--for", "exists", "node", "node2", "--timeout", "30s")

    def send(self, **report):
        os.write(self.pipes[0], json.dumps(report).encode() + b"\n")

    def report(self, **changes):
        self.send(**{"report": "state", "cluster": "prod", "cluster_id": guid("prod"), "local": "1", "quorate": True, **changes})

    def report_web(self, state, node="1", group_state=None, **more):
        """Reports the group "web" with its resource "page"."""
        self.report(groups=[group("web", group_state or ("Pending" if "Pending" in state else state), node)],
                    resources=[resource("page", "web", state, node, **more)])

    def answer_requests(self):
        with open(self.pipes[1], encoding="utf-8", closefd=False) as lines:
            while request := json.loads(lines.readline()):
                if request["command"] == "report":
                    self.report(**self.first)
                if "request" in request:
                    self.requests.append(request)
                    code = self.effects.get(request["command"], lambda _: 0)(request)
                    self.send(report="answer", request=request["request"], code=code or 0, reason="")
