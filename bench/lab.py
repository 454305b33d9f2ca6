#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Measures how soon `clusport-lab run` starts its command: lab.py BUILD."""

import os
import statistics
import subprocess
import sys
import time

LAB = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../tools/lab")
ROUNDS = 5
FORMS: list[tuple[str, list[str], int]] = [("one embedded node", [], 1), ("three Pacemaker nodes", ["--nodes", "3"], 10)]


def measure_start(options: list[str]) -> float:
    began = time.time()
    done = subprocess.run([LAB, "run", *options, "--", "date", "+%s.%N"], capture_output=True, text=True, check=True,
                          env={**os.environ, "BUILD": sys.argv[1]})
    return float(done.stdout) - began


def main() -> None:
    for name, options, target_s in FORMS:
        try:
            times = [measure_start(options) for _ in range(ROUNDS)]
        except subprocess.CalledProcessError as error:
            print(f"lab: {name}: not measured: {error.stderr.strip()}")
            continue
        median = statistics.median(times)
        print(f"lab: {name}: ready after {median:.2f} s, at most {max(times):.2f} s; "
              f"target {target_s} s: {'reached' if median <= target_s else 'missed'}")


if __name__ == "__main__":
    main()
