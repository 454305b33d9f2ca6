#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The packages on a machine of this test's own, with dpkg or rpm and a real systemd: test_packages.py OLD NEW (folders)."""

import glob
import json
import os
import re
import subprocess
import sys
import unittest

import machine

machine.enter()
OLD, NEW = sys.argv[1:3]
SOURCE = os.path.realpath(os.path.dirname(__file__) + "/../../..")
LIMIT = 120
IS_RPM = bool(glob.glob(f"{NEW}/*.rpm"))


def shell(script):
    """Runs a script and returns its output."""
    result = subprocess.run(["bash", "-e", "-c", script], capture_output=True, text=True, timeout=LIMIT)
    if result.returncode != 0:
        raise RuntimeError(f"{script}\n{result.stdout}{result.stderr}")
    return result.stdout


def package_files(folder):
    files = glob.glob(f"{folder}/*.deb") + glob.glob(f"{folder}/*.rpm")
    return [file for file in files if not re.search(r"-dbgsym|-debuginfo|-debugsource|\.src\.rpm$", file)]


def install(folder):
    # The database of rpm is empty on Debian, so it cannot check dependencies.
    return shell(("rpm --upgrade --nodeps " if IS_RPM else "dpkg --install ") + " ".join(package_files(folder)))


def remove(folder):
    query = "rpm --query --queryformat '%{NAME} ' --package" if IS_RPM else "dpkg-deb --show --showformat '${Package} '"
    names = "".join(shell(f"{query} {file}") for file in package_files(folder))
    return shell(("rpm --erase " if IS_RPM else "dpkg --remove ") + names)


def use_folders_of_rhel():
    with open("/etc/ld.so.conf.d/lib64.conf", "w", encoding="utf-8") as file:
        file.write("/usr/lib64\n")
    os.environ.update(PKG_CONFIG_PATH="/usr/lib64/pkgconfig", PYTHONPATH="/usr/lib/python{}.{}/site-packages".format(*sys.version_info))


class Packages(unittest.TestCase):
    def compile_example(self):
        with open(f"{SOURCE}/README.md", encoding="utf-8") as file:
            program = re.search(r"```c\n(.*?)```", file.read(), re.S).group(1)
        with open("/srv/program.c", "w", encoding="utf-8") as file:
            file.write(program)
        shell("cc /srv/program.c -o /srv/program $(pkg-config --cflags --libs clusapi)")

    def test_life(self):
        machine.use_system_names()
        if os.path.exists("/usr/sbin/policy-rc.d"): # This file forbids services in containers.
            os.unlink("/usr/sbin/policy-rc.d")
        for unit in "clusportd.service", "clusportd.socket", "clusport-hook@.service":
            os.symlink(f"/lib/systemd/system/{unit}", f"{machine.UNITS}/{unit}")
        if IS_RPM:
            use_folders_of_rhel()
        install(OLD)
        self.compile_example()
        m = machine.Machine()
        m.boot()
        shell("systemctl start clusportd; clusport group create g; "
              "clusport resource create app --group g --type 'Generic Application' CommandLine='sleep infinity'; "
              "clusport group online g --wait")
        pid = shell("pgrep -x sleep")
        service = shell("systemctl show --property=MainPID --value clusportd")
        watch = subprocess.Popen(["clusport", "watch", "--since", "0", "--format", "json"],
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        example = subprocess.Popen(["/srv/program"], stdout=subprocess.PIPE, text=True)
        self.addCleanup(example.stdout.close)
        self.addCleanup(example.wait)
        self.addCleanup(example.kill)
        shell("until clusport ports | grep -q program; do :; done")

        install(NEW)
        self.assertNotEqual(shell("systemctl show --property=MainPID --value clusportd"), service, "not restarted")
        self.assertEqual(shell("pgrep -x sleep"), pid, "the upgrade restarted the application")
        shell("""/usr/bin/python3 -c 'import clusport; assert clusport.Cluster().groups["g"].state == "Online"'""")
        shell("clusport resource create after --group g --type ocf:heartbeat:Dummy; clusport resource online after --wait")
        last = json.loads(shell("clusport status --format json"))["revision"]
        seen = []
        while not seen or seen[-1] < last:
            event = json.loads(watch.stdout.readline())
            if "revision" in event:
                seen.append(event["revision"])
        self.assertEqual(seen, list(range(1, last + 1)))
        self.assertEqual(example.stdout.readline(), "after changed its state (key 7)\n")

        link = "/etc/systemd/system/multi-user.target.wants/clusport-hook@page.service"
        os.makedirs(os.path.dirname(link), exist_ok=True)
        os.symlink("/lib/systemd/system/clusport-hook@.service", link)
        stop = re.search(r"^ +(kill .*) # app ", remove(NEW), re.M).group(1)
        self.assertEqual(shell("pgrep -x sleep"), pid, "the removal stopped the application")
        shell(f"{stop}; while pgrep -x sleep; do :; done")
        self.assertTrue(os.path.exists("/var/lib/clusport/clusport.db"), "removing loses no data")
        self.assertEqual(shell("pgrep -x clusportd || true"), "")
        if not IS_RPM:
            shell("dpkg --purge clusport")
            self.assertFalse(glob.glob("/var/lib/clusport*"))
        self.assertFalse(os.path.lexists(link))
        m.shut_down()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
