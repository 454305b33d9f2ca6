# SPDX-License-Identifier: MIT
"""Runs the manual's script for patching, on the host."""

import re
import subprocess
import time

from classic import install
from files import read
from guests import NODES, wait
from harness import SOURCE

# The script hands its own step to the test, and waits for the answer.
OWN_STEPS = 'confirm_replication() { :; }\npatch_and_restart() { read -r _; }\n'


def follow_manual(site, patch_and_restart):
    """Returns the script's exit status. Its trace tells what it is doing."""
    script = re.search(r"## Patch node by node.*?```sh\n(.*?)```", read(f"{SOURCE}/docs/PACEMAKER.md"), re.S)[1]
    script = OWN_STEPS + script.replace("node1 node2 node3", " ".join(NODES))
    with open(f"{site.folder}/terminal", "a", buffering=1, encoding="utf-8") as terminal, subprocess.Popen(
            ["timeout", "20m", "sh", "-xc", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            env=site.observers.environment()) as shell:
        for line in shell.stdout:
            terminal.write(f"{time.time():.1f} {line}")
            if line.startswith("+ clusport node pause"):
                began = time.time()
            elif line.startswith("+ patch_and_restart"):
                guest = site.guests[NODES.index(line.split()[-1])]
                with site.step("drain", guest, began=began) as drain:
                    patch_and_restart(guest)
                with site.undoing(drain):
                    print(file=shell.stdin, flush=True)
    return shell.returncode


def upgrade_and_reboot(site, guest):
    with site.step("kill", guest, what="clusportd"):  # The upgrade restarts it.
        install(guest, "today")
    with site.step("shutdown", guest) as shutdown:
        guest.attempt("systemctl reboot")
        guest.await_reset()
    with site.undoing(shutdown):
        guest.switch_on()
        wait(lambda: guest.attempt("systemctl is-active pacemaker")[0] == 0, f"Pacemaker on {guest.name}")
