# SPDX-License-Identifier: MIT
"""The running cluster without ClusPort, frozen in the cache. Each fault begins with a copy of it, which saves minutes."""

import glob
import hashlib
import os
import re
import shutil

import disks
from files import read, shell, write
from guests import NODES, PATIENCE, Guest, read_console, wait
from harness import SOURCE, until

FOLDER = f"{disks.CACHE}/snapshot"


def make_guests(folder, scratch):
    return [Guest(node, folder, scratch, {"today": disks.PACKAGES, "released": disks.OLD_PACKAGES}) for node in NODES]


def fingerprint():
    here = f"{SOURCE}/tests/machines"
    sources = [f"{here}/image", f"{here}/guests.py", __file__, *sorted(glob.glob(f"{here}/guest/*"))]
    return hashlib.sha256("".join([shell("qemu-system-x86_64 --version"), *map(read, sources)]).encode()).hexdigest()


def prepare():
    if os.path.exists(f"{FOLDER}/{fingerprint()}"):
        return
    print(f"Starting the cluster in {FOLDER}: minutes, but only once", flush=True)
    shutil.rmtree(FOLDER, ignore_errors=True)
    os.makedirs(f"{FOLDER}/disks")
    disks.make_disks(f"{FOLDER}/disks", NODES)
    guests = make_guests(FOLDER, f"{FOLDER}/disks")
    for guest in guests:
        guest.switch_on()
    for operation in "drbd start", "postgres monitor":
        wait(lambda: guests[0].has_logged(f"{operation} 0", 0), f"the first {operation} on node1")
    guests[0].run("crm_resource --wait")
    for guest in guests:
        guest.run("sync")
    for guest in guests:
        guest.control("stop")  # That stops its clocks too.
    for guest in guests:
        guest.control("migrate", uri=f"exec:cat >'{FOLDER}/{guest.name}.memory'")
        wait(lambda: guest.control("query-migrate")["status"] == "completed", f"the memory of {guest.name}")
        guest.switch_off()
    write(f"{FOLDER}/{fingerprint()}")


def resume(guests, scratch):
    disks.run("cp", "--recursive", f"{FOLDER}/disks/.", scratch)
    for guest in guests:
        guest.switch_on("-S", "-incoming", f"exec:cat '{FOLDER}/{guest.name}.memory'")
        # The truth includes how the resources were started.
        write(guest.console, "".join(f"{when} {text}\n" for when, text in read_console(f"{FOLDER}/{guest.name}.console")[:-1]))
    until(lambda: all(guest.control("query-status")["status"] == "paused" for guest in guests), "the guests' memory", PATIENCE)
    for guest in guests:
        guest.control("cont")
    for guest in guests:
        guest.await_shell()
        set_clock(guest)


def set_clock(guest):
    """A command is too slow to carry the time, but the console shows how far the clock is behind."""
    guest.run("for i in 1 2 3; do echo clock $EPOCHREALTIME >/dev/hvc0; done; echo clock read >/dev/hvc0")
    until(lambda: guest.has_logged("clock read", 0), "the guest's time")
    behind = min(when - float(text[6:]) for when, text in read_console(guest.console) if re.fullmatch(r"clock [\d.]+", text))
    guest.run(f"date --set '{behind:+.3f} seconds'")
