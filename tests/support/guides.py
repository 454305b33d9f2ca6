# SPDX-License-Identifier: MIT
"""Follows a section of a guide: runs its commands, and compares their output with the printed one."""

import re

from files import read
from harness import SOURCE
from transcripts import check_output, steps_of

CLUSTER_NAME = re.compile(r"(?m)^Cluster [\w-]+(?=[:,])")


def blocks_in(page, title, languages):
    """Returns the language and the text of each such code block between this heading and the next one."""
    section = re.split(rf"(?m)^##+ {re.escape(title)}\n", read(f"{SOURCE}/docs/{page}"))[1].split("\n##")[0]
    blocks = re.findall(rf"(?ms)^```({languages})\n(.*?)^```", section)
    if not blocks:
        raise AssertionError(f"'{title}' in {page} has no block of {languages}")
    return blocks


def follow_console(block, run):
    """Checks each command of a `console` block. run(script) returns the result of a shell."""
    status = 0
    for command, printed in steps_of(block):
        result = run(f"exec 2>&1; (exit {status}); {command}")  # for `echo $?`
        status = result.returncode
        output = re.sub(r"(?m)^clusport: still waiting: .*\n", "", result.stdout)  # only on a busy machine
        check_output(CLUSTER_NAME.sub("Cluster", printed), CLUSTER_NAME.sub("Cluster", output))
        if status != 0 and not printed:
            raise AssertionError(f"{command} exited with {status}")


def follow(page, title, run):
    for _, block in blocks_in(page, title, "console"):
        follow_console(block, run)
