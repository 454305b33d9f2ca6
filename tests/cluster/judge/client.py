# SPDX-License-Identifier: MIT
"""The clients of the judged site, outside the nodes: client.py GROUP=ADDRESS:PORT... They ask each group ten times a second.

Whenever the answers change, a line of JSON has the time of the request and who answered it. Another kind of line reports a time
in which this process got no CPU."""

import collections
import json
import socket
import sys
import time

PERIOD = 0.1
PATIENCE = 5  # periods; a later answer is none

targets = {group: (place.split(":")[0], int(place.split(":")[1])) for group, place in (each.split("=") for each in sys.argv[1:])}
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
waiting = collections.OrderedDict()  # time of the request → group → node → whether it is promoted
reported = None
while True:
    now = time.time()
    waiting[repr(now)] = {group: {} for group in targets}
    for group, target in targets.items():
        try:
            client.sendto(f"{now!r} {group}".encode(), target)
        except OSError:
            pass  # all nodes are off
    time.sleep(PERIOD)
    if time.time() - now > 2 * PERIOD:
        print(json.dumps({"stall": [now + PERIOD, time.time()]}), flush=True)
    try:
        while True:
            asked, group, node, is_promoted = client.recv(200).decode().split()
            if asked in waiting:
                waiting[asked][group][node] = is_promoted == "1"
    except BlockingIOError:
        pass
    if len(waiting) >= PATIENCE:
        asked, answers = waiting.popitem(last=False)
        if answers != reported:
            print(json.dumps({"time": float(asked), "answers": answers}), flush=True)
        reported = answers
