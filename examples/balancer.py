#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Keeps HAProxy's backend "web" in FILE: the addresses of the resources web-* that are Online.
Usage: balancer.py FILE systemctl reload haproxy"""

import re
import subprocess
import sys
from pathlib import Path

import clusport

file, new, loaded = (Path(sys.argv[1] + suffix) for suffix in ("", ".new", ".loaded"))


def update_backend(state: clusport.ClusterState) -> None:
    addresses = {str(r.properties.get("Address") or r.properties.get("ip"))
                 for r in state.resources if r.state == "Online"}
    servers = [f"    server {a} {a}:80\n" for a in sorted(addresses)
               if re.fullmatch(r"[0-9a-fA-F:.]+", a)]
    text = "backend web\n" + "".join(servers)
    if loaded.exists() and loaded.read_text() == text:  # not every change needs a reload
        return
    loaded.unlink(missing_ok=True)
    new.write_text(text)
    new.replace(file)
    subprocess.run(sys.argv[2:], check=True, timeout=20)  # after an exception this is called again
    loaded.write_text(text)


clusport.reconcile(update_backend, objects="resource/web-*")
