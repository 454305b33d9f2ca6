#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The packages on a machine of this test's own, with apt or rpm and a real systemd: test_packages.py OLD NEW [CASE].
OLD and NEW are folders. A machine serves for one case."""

import glob
import json
import os
import re
import shutil
import sys
import unittest

import machine
from commands import CliTest
from files import code_blocks, read, shell, write
from harness import LIMIT, SOURCE, until
from webhook import Webhook

OLD, NEW = map(os.path.abspath, sys.argv[1:3])  # apt takes a relative path for the name of a package.
IS_RPM = bool(glob.glob(f"{NEW}/*.rpm"))
CIB = """<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes/><resources>
  <primitive id="web" class="ocf" provider="clusport" type="group"/>
</resources><constraints/></configuration><status/></cib>"""


def package_files(folder):
    files = glob.glob(f"{folder}/*.deb") + glob.glob(f"{folder}/*.rpm")
    return [file for file in files if not re.search(r"-dbgsym|-debuginfo|-debugsource|\.src\.rpm$", file)]


def install(folder):
    # The database of rpm is empty on Debian, so it cannot check dependencies.
    command = ("rpm --upgrade --replacepkgs --oldpackage --nodeps" if IS_RPM else
               "apt-get install --reinstall --allow-downgrades --yes --no-install-recommends --no-remove")
    return shell(f"{command} {' '.join(package_files(folder))}", 5 * LIMIT)


def package_names(folder):
    query = "rpm --query --queryformat '%{NAME} ' --package" if IS_RPM else "dpkg-deb --show --showformat '${Package} '"
    return "".join(shell(f"{query} {file}") for file in package_files(folder))


def remove(folder):
    names = package_names(folder)
    return shell(("rpm --erase " if IS_RPM else "dpkg --remove ") + names, 2 * LIMIT)


def use_folders_of_rhel():
    write("/etc/ld.so.conf.d/lib64.conf", "/usr/lib64\n")
    os.environ.update(PKG_CONFIG_PATH="/usr/lib64/pkgconfig", PYTHONPATH="/usr/lib/python{}.{}/site-packages".format(*sys.version_info))


class Packages(CliTest):
    def compile_example(self):
        write("/srv/program.c", code_blocks("README.md", "c")[0])
        shell("cc /srv/program.c -o /srv/program $(pkg-config --cflags --libs clusapi)")

    def refuse_removal(self):
        """Makes this a stopped node of a cluster with a group, for a while."""
        if not shutil.which("crm_mon"):
            print("not tried without Pacemaker: a refused removal", file=sys.stderr)
            return
        write("/etc/corosync/corosync.conf", "")
        cib = write("/var/lib/pacemaker/cib/cib.xml", CIB)
        names = package_names(NEW)
        erase = "rpm --erase" if IS_RPM else "apt-get remove --yes"
        self.assertIn("\n  web\n", shell(f"! {erase} {names} 2>&1", 2 * LIMIT))
        shell("systemctl is-active clusportd && clusport resource restart after --wait")
        if IS_RPM:
            shell("rpm --query clusport-pacemaker")
        else:
            states = shell("dpkg-query --show --showformat '${db:Status-Abbrev}' " + names)
            self.assertEqual(states.split(), ["ii"] * len(names.split()))
            shell(f"{erase} clusport-lab")
        shell(f"CLUSPORT_FORCE_REMOVAL=1 {erase} clusport-pacemaker")
        install(NEW)
        os.unlink(cib)

    def boot_old_packages(self):
        """Returns the machine, with an application that runs and a value in the registry."""
        machine.use_system_names()
        if os.path.exists("/usr/sbin/policy-rc.d"): # This file forbids services in containers.
            os.unlink("/usr/sbin/policy-rc.d")
        for unit in "clusportd.service", "clusportd.socket", "clusport-hook@.service", "clusport-notify@.service":
            os.symlink(f"/lib/systemd/system/{unit}", f"{machine.UNITS}/{unit}")
        if IS_RPM:
            use_folders_of_rhel()
        install(OLD)
        m = machine.Machine()
        m.boot()
        shell("systemctl start clusportd; clusport group create g; "
              "clusport resource create app --group g --type 'Generic Application' CommandLine='sleep infinity'; "
              "clusport group online g --wait; clusport registry create Shop; clusport registry set Shop Owner 'from before'")
        return m

    def check_data(self):
        versions = json.loads(shell("clusport version --format json"))
        self.assertEqual({versions[part] for part in ("clusport", "library", "service")}, {read(f"{SOURCE}/VERSION").strip()})
        self.assertIn("from before", shell("clusport registry get Shop Owner"))
        shell("""/usr/bin/python3 -c 'import clusport; assert clusport.Cluster().groups["g"].state == "Online"'""")

    def test_data(self):
        m = self.boot_old_packages()
        install(NEW)
        self.check_data()
        m.shut_down()

    def test_going_back(self):
        """Follows "Going back" in docs/INSTALL.md. tests/compat/release/going_back.py uses more features."""
        m = self.boot_old_packages()
        pid = shell("pgrep -x sleep")
        watch = self.spawn_program("clusport", "watch", "--since", "0", "--format", "json")
        hook = ("clusport watch --once-per-cluster tickets --since 0 --filter group.added --group 'mark-*' "
                "--count 1 --exec 'echo $CLUSPORT_NAME'")
        commits = []
        for number, folder in enumerate((NEW, OLD, NEW)):
            shell(f"clusport group create mark-{number}")
            install(folder)
            self.assertEqual(shell(hook), f"mark-{number}\n")
            self.assertEqual(shell("pgrep -x sleep"), pid, "the application was restarted")
            commits.append(json.loads(shell("clusport version --format json"))["service_commit"])
            if folder == NEW:
                shell("clusport reconcile --group g --once-per-cluster dns --count 1 --exec true")
        self.assertNotIn(commits[1], (commits[0], commits[2]), "the old service did not run")
        self.check_data()
        last = json.loads(shell("clusport status --format json"))["revision"]
        self.assertEqual(self.read_revisions(watch, last), list(range(1, last + 1)))
        m.shut_down()

    def test_life(self):
        m = self.boot_old_packages()
        self.compile_example()
        pid = shell("pgrep -x sleep")
        service = shell("systemctl show --property=MainPID --value clusportd")
        watch = self.spawn_program("clusport", "watch", "--since", "0", "--format", "json")
        example = self.spawn_program("/srv/program", stderr=None)
        shell("until clusport ports | grep -q program; do :; done")
        shell("ip link set lo up")
        webhook = Webhook(self)
        webhook.start()
        write("/etc/default/clusport-notify", f"WEBHOOK={webhook.url}\n")
        shell("systemctl start clusport-notify@webhook")
        notifier = shell("until pgrep -of 'bin/[c]lusport-notify webhook'; do :; done")

        install(NEW)
        self.assertNotEqual(shell("systemctl show --property=MainPID --value clusportd"), service, "not restarted")
        shell("systemctl is-active clusportd.socket")
        self.assertEqual(shell("pgrep -x sleep"), pid, "the upgrade restarted the application")
        self.check_data()
        shell("clusport resource create after --group g --type ocf:heartbeat:Dummy; clusport resource online after --wait")
        last = json.loads(shell("clusport status --format json"))["revision"]
        self.assertEqual(self.read_revisions(watch, last), list(range(1, last + 1)))
        shell("clusport group create storage; "
              "clusport resource create data --group storage --type 'Physical Disk' Device=LABEL=data Directory=/srv/data")
        self.assertEqual(example.stdout.readline(), "new Physical Disk: data\n")
        shell("clusport group delete storage --recursive")

        self.assertFalse(os.path.exists(f"/proc/{notifier.strip()}"), "the notifier was not restarted")
        shell("systemctl is-active clusport-notify@webhook")
        shell("until clusport ports | grep -q group.at-risk; do :; done; clusport resource fail after")
        until(lambda: any(": g " in text for text in webhook.messages), lambda: webhook.messages)

        self.refuse_removal()
        link = "/etc/systemd/system/multi-user.target.wants/clusport-hook@page.service"
        os.makedirs(os.path.dirname(link), exist_ok=True)
        os.symlink("/lib/systemd/system/clusport-hook@.service", link)
        stop = re.search(r"^ +(kill .*) # app ", remove(NEW), re.M).group(1)
        self.assertEqual(shell("pgrep -x sleep"), pid, "the removal stopped the application")
        shell(f"{stop}; while pgrep -x sleep; do :; done")
        self.assertTrue(os.path.exists("/var/lib/clusport/clusport.db"), "removing loses no data")
        self.assertEqual(shell("pgrep -x clusportd || pgrep -f 'bin/[c]lusport-notify' || true"), "")
        self.assertFalse(os.path.exists("/usr/share/clusport"))
        if not IS_RPM:
            shell("dpkg --purge clusport")
            self.assertFalse(glob.glob("/var/lib/clusport*"))
        self.assertFalse(os.path.lexists(link))
        m.shut_down()


if __name__ == "__main__":
    machine.enter()
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], defaultTest="Packages.test_life", verbosity=2)
