#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares what a gigabyte of logs adds to `why --logs` with the time of unpacking it. Times are those of the CPU."""

import argparse
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time

MAX_RATIO, MAX_MB = 2, 20
REPORT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../tests/system/cli/report.tar.bz2")
FAILED = 1_798_542_014  # the first incident of that report
SECONDS, BURST = 7 * 86400, 20
SUFFIXES = {"gzip": "gz", "xz": "xz"}
WANTED = "anything(server)[7]: ERROR: out of memory"
NOISE = ("pacemaker-based     [55] (cib_process_request) \tinfo: Completed cib_modify operation for section status: OK (rc=0, "
         "origin=node1/crmd/{}, version=0.20.{})",
         "pacemaker-attrd     [59] (update_attr_on_host) \tnotice: Setting load[node1]: {} -> {} | from node1 with no write delay",
         "anything(server)[{}]: INFO: RA ==== end action monitor with rc=0 ({} ms) ====",
         "kernel: [{}.0] dropped: IN=eth0 OUT= SRC=10.0.0.9 DST=10.0.0.1 LEN=60 TTL=64 PROTO=TCP SPT={} DPT=23",
         "systemd[1]: Started Session {} of user u{}.")


def write_log(path: str, size: int) -> None:
    """Writes a week of lines, with the incident in its middle."""
    generator, written = random.Random(1), 0
    lines = [generator.choice(NOISE).format(generator.getrandbits(20), generator.getrandbits(16)) for _ in range(20_000)]
    with open(path, "w") as file:
        for second in range(0, SECONDS, 30):
            now = FAILED - SECONDS // 2 + second
            head = time.strftime("%b %d %T node1", time.gmtime(now))
            if now == FAILED:
                file.write(f"{head} {WANTED}\n")
            while written < size * second // SECONDS:
                first = generator.randrange(len(lines) - BURST)
                written += file.write(f"{head} " + f"\n{head} ".join(lines[first:first + BURST]) + "\n")
    os.utime(path, (now, now))


def measure(rounds: int, wanted: str, *command: str) -> "tuple[float, float]":
    """Returns the seconds, and the megabytes of the largest process."""
    usages = []
    for _ in range(rounds):
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env={**os.environ, "TZ": "UTC"}) as process:
            assert process.stdout
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0 or wanted not in output:
            sys.exit(f"{command} has failed, or lacks {wanted!r}: {output}")
        usages.append(usage)
    return statistics.median(each.ru_utime + each.ru_stime for each in usages), max(each.ru_maxrss for each in usages) / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--packer", action="append", choices=SUFFIXES)
    options = parser.parse_args()
    why = f"{options.build}/src/cli/clusport", "why", "1", "--logs", "--from", REPORT
    base_seconds, base_mb = measure(options.rounds, "Input:", *why)
    print(f"{options.megabytes} MB of logs\n  {'packed by':10}{'unpacking s':>12}{'added s':>9}{'ratio':>7}{'added MB':>10}")
    with tempfile.TemporaryDirectory(prefix="clusport-logs-", dir=options.build) as scratch:
        write_log(f"{scratch}/messages", options.megabytes * 10**6)
        for packer in options.packer or SUFFIXES:
            archive = f"{scratch}/logs.tar.{SUFFIXES[packer]}"
            subprocess.run(["tar", "-C", scratch, "-I", f"{packer} -1", "-cf", archive, "messages"], check=True)
            unpacking = measure(options.rounds, "", packer, "--test", archive)[0]
            seconds, mb = measure(options.rounds, WANTED, *why, "--from", archive)
            seconds, mb = seconds - base_seconds, mb - base_mb
            print(f"  {packer:10}{unpacking:12.1f}{seconds:9.1f}{seconds / unpacking:7.1f}{mb:10.1f}"
                  + "  TOO SLOW" * (seconds > MAX_RATIO * unpacking) + "  TOO LARGE" * (mb > MAX_MB), flush=True)


if __name__ == "__main__":
    main()
