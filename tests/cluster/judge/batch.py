# SPDX-License-Identifier: MIT
"""Plays plans, CLUSPORT_JOBS at a time, each in a process and a lab of its own."""

import collections
import concurrent.futures
import json
import os
import shutil
import subprocess
import sys
import threading
import time

from files import read, write
from harness import BUILD, CLUSPORT
from judge import reconstruction
from nodes import FOLDER

STAGGER = 10  # seconds between two starts, which need the most CPU time

Job = collections.namedtuple("Job", "name plan seed expected_cause", defaults=[None, None])


def folder_of(job):
    return f"{os.environ['CLUSPORT_KEEP']}/{job.name}" if "CLUSPORT_KEEP" in os.environ else f"{FOLDER}-{job.name}"


def play(job):
    """Returns the record. If the run broke off, that has only the plan and the error."""
    print(f"{job.name}: {job.plan}", file=sys.stderr)
    folder = folder_of(job)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    run = subprocess.run([sys.executable, "-m", "judge.run", BUILD, job.plan, folder], stderr=subprocess.PIPE, text=True,
                         env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)})
    record = {"error": f"the run broke off: {run.stderr}"} if run.returncode else json.loads(read(f"{folder}/record.json"))
    record.update(job._asdict())
    if not record["error"] and os.environ.get("CLUSPORT_RECONSTRUCT") != "no":
        record["reconstructions"] = reconstruction.reconstruct(CLUSPORT, f"{folder}/report", record["nodes"])
    write(f"{folder}/record.json", json.dumps(record))
    return record


def play_all(jobs, at_once=1):
    """Yields each job with its record, as they end."""
    turn, next_start = threading.Lock(), 0

    def play_in_turn(job):
        nonlocal next_start
        with turn:
            if is_over.wait(max(next_start - time.monotonic(), 0)):
                return None
            next_start = time.monotonic() + STAGGER
        return job, play(job)
    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("CLUSPORT_JOBS", at_once))) as pool:
        try:
            for each in concurrent.futures.as_completed([pool.submit(play_in_turn, job) for job in jobs]):
                yield each.result()
        finally:
            is_over.set()
