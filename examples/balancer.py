#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Keeps HAProxy's backend "web" in FILE: the addresses of the resources web-* that are Online.
Usage: balancer.py FILE systemctl reload haproxy"""

import re
import subprocess
import sys
import time
from pathlib import Path

import clusport

WEB = "resource/web-*"
RELOAD_LIMIT_S = 20


def read_backend(cluster: clusport.Cluster) -> str:
    while True:  # while the present states are unknown, the file stays as it is
        try:
            resources = cluster.resources.select(WEB)
            if not any(r.stale for r in resources):
                break
        except clusport.Error as error:
            print(error, file=sys.stderr)
        time.sleep(1)
    addresses = {str(r.properties.get("Address") or r.properties.get("ip")) for r in resources if r.state == "Online"}
    return "backend web\n" + "".join(f"    server {a} {a}:80\n" for a in sorted(addresses) if re.fullmatch(r"[0-9a-fA-F:.]+", a))


file, new, loaded = (Path(sys.argv[1] + suffix) for suffix in ("", ".new", ".loaded"))
with clusport.Cluster() as cluster:
    for _ in cluster.watch("resource.*", objects=WEB, initial=True).batches():
        while (text := read_backend(cluster)) != (loaded.read_text() if loaded.exists() else None):
            loaded.unlink(missing_ok=True)
            new.write_text(text)
            new.replace(file)
            try:
                subprocess.run(sys.argv[2:], check=True, timeout=RELOAD_LIMIT_S)
                loaded.write_text(text)
            except subprocess.SubprocessError as error:  # a reload that fails or hangs is repeated
                print(error, file=sys.stderr)
                time.sleep(1)
