# SPDX-License-Identifier: MIT
"""Runs `clusport serve`, and reads its answers."""

import http.client
import json
import resource
import signal
import socket
import urllib.parse

from harness import LIMIT


class Gateway:
    """Without options it listens at a free port. `context` is the ssl.SSLContext of its requests, if it has TLS."""

    def __init__(self, test, *options, env=None, max_files=None, stderr=None, context=None):
        listen = options or ("--listen", "127.0.0.1:0")
        limit = max_files and (lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files)))
        self.process = test.spawn("serve", *listen, stderr=stderr, env=env, preexec_fn=limit)
        self.url = self.process.stdout.readline().strip()
        self.port = urllib.parse.urlsplit(self.url).port
        self.context = context

    def open(self, path, method="GET", **headers):
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, timeout=LIMIT, context=self.context) if self.context
                      else http.client.HTTPConnection("127.0.0.1", self.port, timeout=LIMIT))
        try:
            connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
            return connection.getresponse()
        except OSError:
            connection.close()
            raise

    def get(self, path, **headers):
        with self.open(path, **headers) as response:
            return response.status, response.read().decode()

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), LIMIT)

    def status_of(self, head):
        """Sends the head of a request as it is, and returns the status of the answer."""
        with self.connect() as connection, connection.makefile("rb") as answer:
            connection.sendall(head.encode() + b"\r\n\r\n")
            return int(answer.readline().split()[1])

    def metrics(self):
        """{'name{labels}': value}"""
        lines = self.get("/metrics")[1].splitlines()
        return {line.rpartition(" ")[0]: float(line.rpartition(" ")[2]) for line in lines if line[0] != "#"}

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(10)


def next_event(stream):
    """(id, type, data) of the next one that has data."""
    fields = {}
    while True:
        line = stream.readline().decode()
        if not line:
            raise EOFError("the stream ended")
        if line == "\n":
            if "data" in fields:
                return fields.get("id"), fields.get("event"), json.loads(fields["data"])
            fields = {}
        elif line[0] != ":":
            name, _, value = line.rstrip("\n").partition(": ")
            fields[name] = value
