#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Runs the quick tests, or those that are named, on Debian's kernel: test_kernel.py BUILD [NAME...]. The guest reads the build and this
machine's programs, and keeps its changes to itself. Its console stays in BUILD/machines/kernel, or below CLUSPORT_KEEP."""

import os
import shlex
import sys

import disks
from files import shell
from guests import Guest, enter_network
from harness import BUILD, SOURCE

LIMIT = 4 * 3600
# Each folder of the host covers this one in the guest. The modules come last, because they lie in /usr.
FOLDERS = {**{each: each for each in ("/usr", "/etc/alternatives", SOURCE, BUILD)}, f"{disks.BASE}/kernel/lib/modules": "/lib/modules"}


def main():
    names = sys.argv[2:] or shell(f"{SOURCE}/tools/list-tests {BUILD} quick").split()
    cpus = len(os.sched_getaffinity(0))
    shares = {f"share{index}": path for index, path in enumerate(FOLDERS)}
    with disks.scratch_folder() as scratch:
        disks.make_disks(scratch, ["node1"])
        guest = Guest("node1", disks.evidence_folder("kernel"), scratch, shares, "systemd.unit=wiring.service", cpus, "4G")
        guest.switch_on()
        guest.await_shell()
        guest.run("rm /etc/default/sbd")  # The tests' services would take it for that of their cluster.
        for share in shares:
            guest.mount(share, f"/mnt/{share}/lower")
        guest.run(f"insmod /mnt/{list(shares)[-1]}/lower/*/kernel/fs/overlayfs/overlay.ko")
        for share, path in shares.items():
            guest.run(f"cd /mnt/{share}; mkdir -p upper work {FOLDERS[path]}; "
                      f"mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work,metacopy=on overlay {FOLDERS[path]}")
        print(f"Running {len(names)} tests on Linux {guest.run('uname -r').strip()}; {guest.console} shows the progress", flush=True)
        status, output = guest.attempt(f"set -o pipefail; cd {SOURCE}; HOME=/root LANG=C.UTF-8 tools/run-tests {BUILD} --no-rebuild "
                                       f"--num-processes {cpus + 1} --timeout-multiplier 20 {shlex.join(names)} | tee /dev/hvc0", LIMIT)
        guest.switch_off()
    print(output, end="")
    return status != 0


if __name__ == "__main__":
    enter_network()
    sys.exit(main())
