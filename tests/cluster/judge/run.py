# SPDX-License-Identifier: MIT
"""Plays one plan on new nodes, and leaves the record, Pacemaker's files and the logs in a folder: python3 -m judge.run BUILD PLAN FOLDER.

New nodes cost no more than a thorough repair, and no incident continues one of the previous plan."""

import json
import os
import shutil
import signal
import sys

from files import write
from judge import alerts, plans, steps, verdict
from judge.site import Site


def await_alarms(site, record):
    """The time for an alarm or its ending can outlast the run."""
    def are_heard():
        record["messages"] = site.messages()
        return alerts.are_complete(verdict.Case(record))
    site.comes_true(are_heard, alerts.patience(verdict.Case(record).truth), period=2)


def main():
    text, folder = sys.argv[2:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    site = Site(plans.Plan(text))
    try:
        site.start()
        record = steps.play(site)
        await_alarms(site, record)
        os.makedirs(folder, exist_ok=True)
        write(f"{folder}/record.json", json.dumps(record))
        site.keep_logs(folder)
        shutil.copytree(site.collect_report(), f"{folder}/report")
    finally:
        site.stop()


if __name__ == "__main__":
    main()
