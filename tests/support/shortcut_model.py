# SPDX-License-Identifier: MIT
"""Runs tests/system/lib/shortcut_model.c: the library's own answers must equal fresh reads."""

import itertools
import json
import os
import subprocess

from harness import BUILD

SEEDS = itertools.count(int(os.environ.get("CLUSPORT_SEED", "1")))  # they also name the objects


def play(environment, rounds, has_shortcuts=True):
    """`environment` selects the service and the library. Returns the program's counts."""
    rounds = int(os.environ.get("CLUSPORT_ROUNDS", rounds))
    socket = environment["CLUSPORT_SOCKET"]
    command = [f"{BUILD}/tests/system/lib/shortcut_model", str(next(SEEDS)), str(rounds)]
    result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise AssertionError(f"{socket}: exit code {result.returncode}: {result.stderr}")
    counts = json.loads(result.stdout)
    if (min(counts["compared"], counts["changes"]) < rounds / 4
            or (counts["without_request"] > 0) != has_shortcuts):
        raise AssertionError(f"{socket}: unexpected counts after {rounds} rounds: {counts}")
    return counts
