# SPDX-License-Identifier: MIT
"""What the person on call has: a pager, a chat, and a transcript of all that was done and said."""

import contextlib
import http.server
import json
import re
import threading
import time
from typing import Any

from alertmanager import Alertmanager
from files import read, write
from harness import BUILD, SOURCE

ADDRESS = "10.0.0.254"
TRANSCRIPT = f"{BUILD}/meson-logs/month.txt"
PROGRAM = r"(?:clusport|pcs|crm_\w+|cibadmin|stonith_admin) "
COMMAND = re.compile(rf"""(['"])({PROGRAM}.*?)\1|^(?:[\w ]+: +)?({PROGRAM}.*)$""", re.M)


def note(source: str, text: str) -> None:
    lines = text.strip().replace("\n", "\n" + " " * 19)
    with open(TRANSCRIPT, "a", encoding="utf-8") as file:
        file.write(f"{time.strftime('%T')} {source:9} {lines}\n")


def find_commands(text: str) -> list[str]:
    """Returns the commands that are quoted or have a line of their own, each once."""
    return list(dict.fromkeys(quoted or bare for _, quoted, bare in COMMAND.findall(text)))


class ShippedAlertmanager(Alertmanager):
    """Differs from the shipped configuration in its addresses, and sends changes sooner."""

    def __init__(self, folder: str, url: str) -> None:
        self.folder, self.address = folder, f"{ADDRESS}:0"
        text = read(f"{SOURCE}/packaging/monitoring/alertmanager.yml")
        text = re.sub("api_url: .*", f"api_url: {url}/chat", text)
        text = re.sub("group_interval: .*", "group_interval: 2s", text)
        write(f"{folder}/alertmanager.yml", f"global:\n  pagerduty_url: {url}/pager\n{text}")
        self.start()
        self.url = f"http://{self.address}"


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Desk"

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/pager":
            self.server.receive_page(body)
        elif self.path == "/chat":
            self.server.receive("chat", "{title}\n{text}".format(**body["attachments"][0]))
        else:
            self.server.receive("webhook", body["text"].strip("`\n"))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_: Any) -> None:
        pass


class Desk(http.server.ThreadingHTTPServer):
    """Stands in for PagerDuty and Slack behind Alertmanager, and for the notifier's webhook."""

    def __init__(self, folder: str, cleanups: contextlib.ExitStack) -> None:
        super().__init__((ADDRESS, 0), Handler)
        self.url = f"http://{ADDRESS}:{self.server_port}"
        self.messages: list[str] = []  # of all channels
        self.pages: list[str] = []  # the text that has opened each incident at the pager
        self.open_pages: dict[str, str] = {}  # the latest text of each open incident
        threading.Thread(target=self.serve_forever, daemon=True).start()
        cleanups.callback(self.server_close)
        cleanups.callback(self.shutdown)
        self.manager = ShippedAlertmanager(folder, self.url)
        cleanups.callback(self.manager.stop)

    def receive(self, source: str, text: str) -> None:
        if text.startswith("[resolved]"):  # the rest repeats the alarm
            note(source, text.splitlines()[0])
        else:
            note(source, text)
            self.messages.append(text)

    def receive_page(self, body: dict[str, Any]) -> None:
        key, summary = body["dedup_key"], body["payload"]["summary"]
        if body["event_action"] == "resolve":
            self.receive("pager", f"[resolved] {summary}")
            self.open_pages.pop(key, None)
            return
        details = body["payload"]["custom_details"]["firing"]
        text = "\n".join([summary, *re.findall(r"description = (.*?)\n - ", details, re.S)])
        if key in self.open_pages:
            self.receive("pager", f"[updated] {text}")
        else:
            self.receive("PAGE", text)
            self.pages.append(text)
        self.open_pages[key] = text

    def alarms(self) -> list[str]:
        firing = [each["annotations"]["summary"] for each in self.manager.firing()]
        return [*self.open_pages.values(), *firing]
