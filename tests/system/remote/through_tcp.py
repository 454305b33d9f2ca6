#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs test programs of the library so that they reach their services by TCP and Kerberos:

    through_tcp.py BUILD PROGRAM... [--long PROGRAM...]

The programs after --long run only with CLUSPORT_LONG_RUN=1, each in its short form.
tests/support/service.c starts a clusport-remote beside each service, and makes OpenCluster(NULL) open that."""

import os
import subprocess
import sys

import realm
from harness import BUILD

realm.enter()
programs = sys.argv[2:]
if "--long" in programs:
    split = programs.index("--long")
    programs = programs[:split] + (programs[split + 1:] if os.environ.pop("CLUSPORT_LONG_RUN", "") else [])
with realm.Realm():
    os.environ.update(CLUSPORT_TEST_TCP="1",
                      CLUSPORT_KERBEROS_MODULE=f"{BUILD}/src/kerberos/clusport-kerberos.so")
    failed = [program for program in programs if subprocess.run([os.path.abspath(program)]).returncode != 0]
sys.exit(f"failed through TCP: {' '.join(failed)}" if failed else 0)
