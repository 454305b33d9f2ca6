# SPDX-License-Identifier: MIT
"""Prometheus's real Alertmanager on loopback, and a receiver of its notifications."""

import http.server
import json
import re
import subprocess
import threading

from commands import open_url
from files import read, write
from harness import LIMIT, need, until


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(http.server.HTTPServer):
    """Accepts every POST."""

    def __init__(self, test):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url, self.bodies = f"http://127.0.0.1:{self.server_port}", []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class Alertmanager:
    def __init__(self, test, folder):
        need("prometheus-alertmanager")
        self.folder, self.address, self.receiver = folder, "127.0.0.1:0", Receiver(test)
        write(f"{folder}/alertmanager.yml", json.dumps({
            "global": {"resolve_timeout": "1s"},
            "route": {"receiver": "test", "group_by": ["..."], "group_wait": "0s", "group_interval": "200ms"},
            "receivers": [{"name": "test", "webhook_configs": [{"url": self.receiver.url}]}]}))
        test.addCleanup(self.stop)
        self.start()
        self.url = f"http://{self.address}"

    def start(self, *options):
        with open(f"{self.folder}/alertmanager.log", "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(["prometheus-alertmanager", f"--config.file={self.folder}/alertmanager.yml",
                                             f"--storage.path={self.folder}/alertmanager", f"--web.listen-address={self.address}",
                                             "--cluster.listen-address=", *options], stderr=log)
        self.address = until(lambda: re.search(r'"Listening on" address=(\S+)\n', read(log.name)), lambda: read(log.name))[1]

    def stop(self):
        self.process.terminate()
        self.process.wait(LIMIT)

    def firing(self):
        with open_url(f"{self.url}/api/v2/alerts") as answer:
            return json.load(answer)

    def notifications(self):
        return [f"{each['status']} {each['labels']['severity']} {each['labels']['problem']}"
                for body in self.receiver.bodies for each in json.loads(body)["alerts"]]

    def await_notifications(self, count):
        until(lambda: len(self.notifications()) >= count, self.notifications)
        return self.notifications()
