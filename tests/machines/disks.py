# SPDX-License-Identifier: MIT
"""The disks of the guests, and the folders of a run. Debian and the packages of the last release stay in the user's cache."""

import os
import shutil
import subprocess
import tempfile

from files import read
from harness import BUILD, SOURCE

CACHE = f"{os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache')}/clusport/machines"
BASE = f"{CACHE}/base"
RELEASE = next(line for line in read(f"{SOURCE}/tests/compat/release/released").splitlines() if not line.startswith("#"))
OLD_PACKAGES = f"{CACHE}/{RELEASE}"
PACKAGES = os.path.abspath(os.environ.get("CLUSPORT_PACKAGES", f"{SOURCE}/build-deb"))
KEEP = os.path.abspath(os.environ.get("CLUSPORT_KEEP", f"{BUILD}/machines"))
NODE_PACKAGES = "{clusport,clusport-cli,clusport-pacemaker,clusport-replay,libclusapi0}_*.deb"
IMAGE = ["unshare", "--mount", f"{SOURCE}/tests/machines/image"]


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} failed:\n{done.stdout[-3000:]}")


def fill_cache():
    """This is the only step that needs the network."""
    subprocess.run([*IMAGE, "base", BASE], check=True)
    if not os.path.isdir(OLD_PACKAGES):
        print(f"Building the packages of the release {RELEASE[:7]}: minutes, but only once", flush=True)
        with scratch_folder() as clone:
            run("git", "clone", "--shared", "--no-checkout", SOURCE, clone)
            run("git", "-C", clone, "checkout", RELEASE)
            run(f"{clone}/tools/deb", f"{clone}/build-deb")
            os.rename(f"{clone}/build-deb", OLD_PACKAGES)


def make_disks(folder, nodes, site="classic", packages=()):
    run("truncate", "--size", "4M", f"{folder}/sbd")
    first = f"{folder}/{nodes[0]}.root"
    run(*IMAGE, "node", BASE, first, site, *packages)
    for node in nodes[1:]:
        run("cp", first, f"{folder}/{node}.root")
    for node in nodes:
        run("cp", f"{BASE}/data", f"{folder}/{node}.data")


def evidence_folder(name):
    """Returns it empty."""
    folder = f"{KEEP}/{name}"
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    return folder


def scratch_folder():
    return tempfile.TemporaryDirectory(dir=CACHE, prefix="scratch-")
