# SPDX-License-Identifier: MIT
"""The webhook of the person on call, outside the nodes: receiver.py ADDRESS PORT DIRECTORY. It prints a line of JSON for each message.
While DIRECTORY has the file mute.NODE, it closes that node's connections without an answer."""

import http.server
import json
import os
import socketserver
import sys
import time


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        node = "node" + self.client_address[0].split(".")[-1]
        text = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"]
        if not os.path.exists(f"{sys.argv[3]}/mute.{node}"):
            print(json.dumps({"time": time.time(), "node": node, "text": text.strip("`\n")}), flush=True)
            self.send_response(200)
            self.end_headers()

    def log_message(self, *_):
        pass

    timeout = 2  # a node can lose its power during a request


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
