#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`make install` and `make uninstall` with several PREFIXes, on a machine of this test's own with a real systemd: everything
is found where it is, and nothing stays behind. test_prefixes.py BUILD"""

import glob
import os
import re
import subprocess
import unittest

import machine
from files import code_blocks, read, write
from harness import BUILD, LIMIT, SOURCE, main

AGENTS = "/usr/lib/ocf/resource.d/clusport"
PLACES = ["/usr/local", "/opt", "/usr/lib/ocf", "/run/.config/systemd", "/etc/systemd/system-generators"]
FOUND = r"""
cc /run/program.c -o /run/program $(pkg-config --cflags --libs clusapi)
[[ $(CLUSPORT_SOCKET=/nowhere /run/program 2>&1) = *'does clusportd run'* ]]
cd /
/usr/bin/python3 -c 'import clusport; print(clusport.__file__)' | grep ^$PREFIX/
man --where clusport-watch | grep ^$PREFIX/
crm_resource --show-metadata ocf:clusport:group | grep 'resource-agent name'
realpath -e {/etc,/usr/local/lib}/systemd/system-generators/* >/run/generators || true
grep -x $PREFIX/lib/systemd/system-generators/clusport-generator /run/generators
getent group clusport-admin clusport-read
clusport-notify --help | grep WEBHOOK
systemctl enable --now clusportd clusport-hook@none clusport-notify@webhook
clusport wait --for service --timeout 30s
clusport version | grep library
readlink /proc/$(systemctl show --property=MainPID --value clusportd)/exe | grep ^$PREFIX/
"""


def shell(script, **environment):
    """Runs a script and returns its output, including errors."""
    result = subprocess.run(["bash", "-ex", "-o", "pipefail", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            text=True, timeout=LIMIT * 5, env={**os.environ, **environment})
    if result.returncode != 0:
        raise RuntimeError(result.stdout)
    return result.stdout


def make(target):
    return shell(f"make --no-print-directory -C {SOURCE} BUILD={BUILD} {target}")


def installed():
    return sorted(os.path.join(folder, name) for place in PLACES for folder, folders, files in os.walk(place)
                  for name in folders + files)


class Units(unittest.TestCase):
    def test_variables_have_defaults(self):
        """Since version 254, systemd warns at each start of a command with an unset variable."""
        units = "".join(map(read, glob.glob(f"{SOURCE}/packaging/*.service.in")))
        variables = re.findall(r"^ExecStart=.*\$(\w+)", units, re.M)
        self.assertIn("CLUSPORTD_OPTIONS", variables)
        for variable in variables:
            self.assertIn(f"\nEnvironment={variable}=\n", units)


class Prefixes(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        machine.keep_changes(BUILD)  # The test changes the options of the build.
        os.environ.pop("LD_PRELOAD", None)  # A build without tests has no recorder.
        shell(f"meson configure {BUILD} -Dtests=false")
        shell(f"rm -rf {AGENTS}")  # This machine may have an installation.
        write("/run/program.c", code_blocks("README.md", "c")[0])
        machine.use_system_names()
        # The systemd of a real machine searches the first folder automatically, and keeps its links in /etc.
        os.environ["SYSTEMD_UNIT_PATH"] += ":/usr/local/lib/systemd/system:/run/.config/systemd/user"
        os.makedirs("/run/.config/systemd/user")
        os.makedirs("/etc/systemd/system-generators", exist_ok=True)
        shell("rm -f /usr/lib/systemd/system-generators/clusport-generator")
        cls.machine = machine.Machine()
        cls.machine.boot()

    @classmethod
    def tearDownClass(cls):
        cls.machine.shut_down()

    def install(self, prefix):
        """Installs, and returns the advice that `make install` prints at its end."""
        return make(f"install PREFIX={prefix}").split(f"\nClusPort is installed in {prefix}\n")[1]

    def check_beside_other_agents(self, prefix):
        """A restart might start the other installation's service, so the advice must be to remove that one."""
        shell(f"mv {AGENTS} /run/link; mkdir {AGENTS}")
        advice = self.install(prefix)
        shell(f"rmdir {AGENTS}; mv /run/link {AGENTS}")
        self.assertRegex(advice, rf"(?s)Another installation is in /usr\. .*'make uninstall PREFIX=/usr' .*'make install PREFIX={prefix}'")
        self.assertIn("systemctl enable --now clusportd", advice)
        self.assertNotIn("restart", advice)

    def check_beside_another_service(self, prefix):
        """A restart would not start this installation if the unit is another one's, as after installing in a home folder."""
        shell(f"cp {prefix}/lib/systemd/system/clusportd.service {machine.UNITS}")
        advice = self.install(prefix)
        shell(f"systemctl is-active clusportd; rm {machine.UNITS}/clusportd.service; systemctl daemon-reload")
        self.assertNotIn("restart", advice)

    def check_and_uninstall(self, prefix, before, variables=""):
        shell(variables + FOUND, PREFIX=prefix)
        self.assertIn("systemctl restart clusportd", self.install(prefix))
        self.check_beside_other_agents(prefix)
        self.check_beside_another_service(prefix)
        self.assertIn("\n/var/lib/clusport\n", make("uninstall"))
        self.assertEqual(set(installed()) ^ set(before), set())
        self.assertEqual(subprocess.run(["pgrep", "-x", "clusportd"]).returncode, 1)

    def test_usr_local(self):
        before = installed()
        make("install PREFIX=/usr/local DESTDIR=/run/package")
        self.assertTrue(os.path.exists("/run/package/usr/local/bin/clusport"))
        self.assertEqual(installed(), before)
        self.assertEqual(self.install("/usr/local"), "")
        self.check_and_uninstall("/usr/local", before)

    def test_folder_of_its_own(self):
        before = installed()
        variables = re.fullmatch(r"Shells find it after: (export .*\n)", self.install("/opt/clusport"))[1]
        self.check_and_uninstall("/opt/clusport", before, variables)


if __name__ == "__main__":
    machine.enter()
    main()
