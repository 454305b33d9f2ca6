#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Programs at a cluster that a test disturbs: registry_load.py WRITERS WATCHERS. Each writer counts up a value of the registry,
each watcher notes what it is told. Ends with its input, and then says what they know, as JSON."""

import json
import sys
import threading
import time

import clusport
from clusport import _api, _values

REST = 0.002  # seconds between two writes, so that there is time for faults
PATIENCE = 60  # seconds for which a writer may go on after the end
KEY = "Faults"


def write(number, is_over, ret):
    """Ends with a write that succeeds. ret: what was acknowledged, and the last number that was tried."""
    name = f"writer{number}"
    with clusport.Cluster() as cluster, cluster._key(KEY) as key:
        code = None
        while code != 0 or not is_over.is_set():
            ret["tried"] += 1
            kind, data = _values.write_registry(f"{number} {ret['tried']}")
            code = _api.lib.ClusterRegSetValue(key, name, kind, data, len(data))
            if code == 0:
                ret["done"].append(ret["tried"])
                ret["times"].append((ret["tried"], time.monotonic()))
            else:
                ret["errors"][code] = ret["errors"].get(code, 0) + 1
            time.sleep(REST if code == 0 else 10 * REST)


def watch(events, ret):
    for event in events:
        ret.append([event.revision, event.kind, event.name, event.new if isinstance(event.new, str) else str(event.new)])
        if event.new == "end":
            return


def main():
    writers, watchers = int(sys.argv[1]), int(sys.argv[2])
    is_over = threading.Event()
    written = [{"tried": 0, "done": [], "times": [], "errors": {}} for _ in range(writers)]
    seen = [[] for _ in range(watchers)]
    with clusport.Cluster() as cluster:
        cluster.set_value(KEY, "begin", "begin")
        since = cluster.status().revision
    ports = [clusport.watch("registry.value", since=since) for _ in seen]
    threads = [threading.Thread(target=write, args=(i, is_over, w), daemon=True) for i, w in enumerate(written)]
    watching = [threading.Thread(target=watch, args=p, daemon=True) for p in zip(ports, seen)]
    for thread in threads + watching:
        thread.start()
    print(json.dumps(since), flush=True)
    sys.stdin.readline()
    is_over.set()
    for thread in threads:
        thread.join(PATIENCE)
        if thread.is_alive():
            sys.exit(f"a writer no longer succeeds: {[w['errors'] for w in written]}")
    with clusport.Cluster() as cluster:
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                cluster.set_value(KEY, "end", "end")
                break
            except clusport.Error:  # a disk that was full is not known to have room yet
                if time.monotonic() > deadline:
                    raise
                time.sleep(10 * REST)
    late = []
    watching.append(threading.Thread(target=watch, daemon=True,
                                     args=(clusport.watch("registry.value", since=since), late)))
    watching[-1].start()
    for thread in watching:
        thread.join(30)
    print(json.dumps({"written": written, "seen": seen, "late": late}), flush=True)


main()
