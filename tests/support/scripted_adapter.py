# SPDX-License-Identifier: MIT
"""A real service with the engine for Pacemaker. The test takes the place of the adapter (src/pacemaker-adapter/README.md)."""

import json
import os
import threading

from commands import CliTest

ERROR_CAN_NOT_COMPLETE = 1003
LATER = object()  # an effect returns this to leave its request without an answer
NODES = [{"id": str(n), "name": f"node{n}", "state": "Up"} for n in (1, 2, 3)]


def guid(name):
    return "%08x-0000-4000-8000-000000000000" % int.from_bytes(name.encode()[-4:], "big")


def group(name, state="Online", owner="1", **more):
    return {"id": guid(name), "name": name, "state": state, "owner": owner, "wanted": True, "kind": "clusport", **more}


def resource(name, of, state="Online", node="1", **more):
    return {"id": guid(name), "name": name, "group": guid(of), "agent": "ocf:heartbeat:Dummy", "state": state, "node": node,
            "wanted": True, **more}


def fate(name, node, would_run_on, **more):
    """Returns a group's entry in a forecast."""
    return {"id": guid(name), "node": node, "promoted": False, "would_run_on": would_run_on, "summary": "", "would_stop": [],
            "reasons": [], **more}


class PacemakerTest(CliTest):
    """self.effects maps a command to a function that reports what the request changes. It may return an error code, or LATER.

    Questions are not in self.requests. self.actions answers a preview of self.previews, or is None if the scheduler fails.
    self.causes has the answer to `why` for the id of a group or node. Without a forecast() the test has the empty one."""

    def setUp(self):
        self.service = self.new_service()
        self.service.use_adapter("socket_adapter", "lone-group.so")
        self.requests, self.effects, self.pipes = [], {}, []
        self.previews, self.actions, self.causes, self.awaiting = [], [], {}, []
        self.idle_questions = []  # the numbers of `await-idle`
        self.reason, self.rest_of_preview = "", {}  # the answers to requests and previews include these
        self.last_forecast = {"report": "forecast", "state": "current", "detail": "", "groups": [], "warnings": []}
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

    def begin_slowly(self, request):
        """The effect of a request that begins, and does not end."""
        self.send(report="intent", request=request["request"], intent={"step": str(request["request"])})
        return LATER

    def forecast(self, **fields):
        """Changes the forecast, and returns when the service has it."""
        self.last_forecast = {**self.last_forecast, **fields}
        self.send(**self.last_forecast)
        self.done("cluster", "maintenance", "off")  # the service reads its answer after the report

    def answer_preview(self, request):
        self.previews += [request["of"], *request.get("with", [])]
        result = {"actions": self.actions, **self.rest_of_preview}
        answer = {"code": ERROR_CAN_NOT_COMPLETE} if self.actions is None else {"code": 0, "result": result}
        self.send(report="answer", request=request["request"], reason="", **answer)

    def answer_why(self, question):
        unknown = {"cause": "unknown", "planned": False, "summary": "the cause is unknown"}
        self.send(report="cause", question=question["question"], **self.causes.get(question.get("group") or question["node"], unknown))

    def answer_requests(self):
        with open(self.pipes[1], encoding="utf-8", closefd=False) as lines:
            while request := json.loads(lines.readline()):
                if request["command"] == "report":
                    self.report(**self.first)
                elif request["command"] == "lead":
                    self.send(**self.last_forecast)
                elif request["command"] == "await-forecast":
                    self.awaiting.append(request["request"])
                elif request["command"] == "await-idle":
                    self.idle_questions.append(request["question"])
                elif request["command"] == "preview":
                    self.answer_preview(request)
                elif request["command"] == "why":
                    self.answer_why(request)
                elif "request" in request:
                    self.requests.append(request)
                    code = self.effects.get(request["command"], lambda _: 0)(request)
                    if code is not LATER:
                        self.send(report="answer", request=request["request"], code=code or 0, reason=self.reason)
                while self.awaiting and self.last_forecast["state"] != "outdated":
                    self.send(report="answer", request=self.awaiting.pop(), code=0, reason="")
