# SPDX-License-Identifier: MIT
"""Compares the answers of `clusport serve` to browsers, Prometheus and other programs: addresses, types, events and metrics."""

import json
import re
import select
import subprocess
import urllib.error
import urllib.request

from differences import TIMING, find_differences
from harness import LIMIT

ADDRESSES = "", "status", "api/v1/events?since=0&filter=group.added,resource.state", "metrics", "nothing"
COMMANDS = """
group create web
resource create page --group web --type ocf:heartbeat:Dummy
resource online page --wait
"""


def read_events(stream):
    """Returns the fields and the data of the first three server-sent events."""
    events, fields = [], {}
    while len(events) < 3:
        line = stream.readline().decode()
        if line == "\n" and "data" in fields:
            events.append({**fields, "data": json.loads(fields["data"])})
        if line == "\n":
            fields = {}
        elif not line.startswith(":"):
            name, _, value = line.rstrip("\n").partition(": ")
            fields[name] = value
    return events


def read_metrics(text):
    """Returns the type of each metric, and the labels of its series."""
    labels = {name: dict.fromkeys(re.findall(r'(\w+)="', given), "a label")
              for name, given in re.findall(r"^(\w+)(\{.*\})? \S+$", text, re.M)}
    return {"types": dict(re.findall(r"^# TYPE (\w+) (\w+)", text, re.M)), "labels": labels}


def read_address(url):
    try:
        with urllib.request.urlopen(url, timeout=LIMIT) as response:
            kind = response.headers["Content-Type"]
            if kind == "text/event-stream":
                content = read_events(response)
            else:
                content = response.read().decode()
                content = json.loads(content) if "json" in kind else read_metrics(content) if "metrics" in url else "a page"
            return {"status": response.status, "type": kind, "content": content}
    except urllib.error.HTTPError as error:
        return {"status": error.code}


def read_web(service_version, tool_version):
    service = service_version.new_service()
    with subprocess.Popen([tool_version.path("src/cli/clusport"), "serve", "--listen", "127.0.0.1:0"], stdout=subprocess.PIPE,
                          text=True) as serve:
        try:
            if not select.select([serve.stdout], [], [], LIMIT)[0]:
                return dict.fromkeys((f"/{address}" for address in ADDRESSES), "no answer")
            url = serve.stdout.readline().strip()
            for line in COMMANDS.strip().splitlines():
                service_version.run(*line.split())
            return {f"/{address}": read_address(url + address) for address in ADDRESSES}
        finally:
            serve.terminate()
            service.close()


def check(released, today, report):
    first, again = (read_web(released, released) for _ in range(2))
    for service, tool in (released, today), (today, released), (today, today):
        report.begin(f"`clusport serve` of {tool.name} with the service of {service.name}")
        new = read_web(service, tool)
        for address, result in first.items():
            report.compared(address, list(find_differences(result, again[address], new[address], TIMING)))
