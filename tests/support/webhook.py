# SPDX-License-Identifier: MIT
"""A receiver for the webhook of clusport-notify."""

import http.server
import json
import os
import threading
import time

from harness import CLUSPORT, SOURCE, until

NOTIFY = f"{SOURCE}/src/notifier/clusport-notify"
SECRET = "s3cret-key"
RETRY_AFTER_S = 3


def notify_environment(environment, *folders):
    """Returns an environment in which clusport-notify finds the build's clusport, uses no proxy, and is no unit."""
    kept = {name: value for name, value in environment.items() if not name.lower().endswith("_proxy") and name != "INVOCATION_ID"}
    return {**kept, "PATH": ":".join([*folders, os.path.dirname(CLUSPORT), environment["PATH"]])}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body, status = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), self.server.status
        assert self.path.endswith(f"/hooks/{SECRET}") and self.headers["Content-Type"] == "application/json"
        text = body.get("text") or body["message"]  # the second is of Apprise's json://
        status = 400 if self.server.refuses(text) else status
        self.server.times.append(time.monotonic())
        (self.server.messages if status == 200 else self.server.refused).append(text)
        self.send_response(status)
        self.send_header("Location", self.path)
        if status == 429:
            self.send_header("Retry-After", str(RETRY_AFTER_S))
        self.end_headers()
        self.wfile.write(b"" if status == 200 else f"no database for {self.path}".encode())

    def do_GET(self):
        self.server.visits.append(self.path)
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class Webhook(http.server.HTTPServer):
    """Has a port on loopback, which refuses connections until start()."""

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.server_bind()
        self.test, self.status, self.messages, self.refused = test, 200, [], []
        self.visits, self.times, self.refuses = [], [], lambda text: False
        self.url = f"http://127.0.0.1:{self.server_port}/hooks/{SECRET}"
        test.addCleanup(self.server_close)

    def start(self):
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        self.test.addCleanup(self.shutdown)

    def await_messages(self, count):
        until(lambda: len(self.messages) >= count, lambda: f"{count} messages: {self.messages}")
        return self.messages
