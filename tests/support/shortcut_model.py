# SPDX-License-Identifier: MIT
"""Runs tests/system/lib/shortcut_model.c, which compares the library's own answers with fresh reads."""

import itertools
import json
import os
import subprocess

from harness import BUILD

SEEDS = itertools.count(int(os.environ.get("CLUSPORT_SEED", "1")))  # also the names of a run's objects


def play(environment, rounds, has_shortcuts=True):
    """`environment` selects the service and the library. Returns the program's counts."""
    rounds = int(os.environ.get("CLUSPORT_ROUNDS", rounds))
    result = subprocess.run([f"{BUILD}/tests/system/lib/shortcut_model", str(next(SEEDS)), str(rounds)], env=environment,
                            capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise AssertionError(f"{environment['CLUSPORT_SOCKET']}: exit code {result.returncode}: {result.stderr}")
    counts = json.loads(result.stdout)
    if min(counts["compared"], counts["changes"]) < rounds / 4 or (counts["without_request"] > 0) != has_shortcuts:
        raise AssertionError(f"{environment['CLUSPORT_SOCKET']}: {rounds} rounds have other counts than expected: {counts}")
    return counts
