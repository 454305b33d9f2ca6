#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Only the embedded engine is ordered after remote-fs.target: the real units and their generator, below a real systemd."""

import os
import re
import shutil
import subprocess
import tempfile

import machine
from commands import CliTest
from files import read, write
from harness import BUILD, CLUSPORTD, SOURCE, main
from test_machine import MIRROR_SOCKET, ON_PACEMAKER, boot, write_hook_unit

GENERATOR = f"{SOURCE}/packaging/clusport-generator"
DEFAULT, SYSCONFIG = "/etc/default/clusportd", "/etc/sysconfig/clusportd"
UNITS = "clusportd.service", "clusport-hook@any.service"
EMBEDDED = f"[Service]\nExecStart=\nExecStart={CLUSPORTD} --types {SOURCE}/agents/types --networks ''\n"
NFS = "[Unit]\nBefore=remote-fs.target\n[Service]\nExecStart=sleep infinity\n"
# As ocf:heartbeat:nfsserver does, its stop awaits that of a unit of NFS.
PACEMAKER = """[Service]
ExecStart=sleep infinity
ExecStop=sh -c 'timeout 30 /usr/bin/systemctl --user stop nfs && touch /srv/stopped'
"""


class EngineOrder(CliTest):
    @classmethod
    def setUpClass(cls):
        os.makedirs("/run/generators")
        os.makedirs("/etc/sysconfig", exist_ok=True)
        os.symlink(GENERATOR, "/run/generators/clusport-generator")
        os.environ["SYSTEMD_GENERATOR_PATH"] = "/run/generators"
        os.environ["SYSTEMD_UNIT_PATH"] += ":/run/systemd/generator"
        machine.use_system_names()
        unit = read(f"{BUILD}/packaging/clusportd.service")
        machine.write_unit("clusportd.service", re.sub(r"/\S+/clusport-generator", GENERATOR, unit))
        machine.write_unit("clusportd.socket", read(f"{BUILD}/packaging/clusportd.socket"))
        write_hook_unit()
        machine.write_unit("remote-fs.target.d/ends.conf", "[Unit]\nConflicts=shutdown.target\n")  # as the real one
        machine.write_unit("nfs.service", NFS)
        machine.write_unit("pacemaker.service", PACEMAKER)

    def setUp(self):
        shutil.rmtree("/run/clusport", ignore_errors=True)  # as a boot does
        write(DEFAULT, "")
        write(SYSCONFIG, "")

    def choose_engine(self, service, socket=""):
        machine.write_unit("clusportd.service.d/engine.conf", service)
        machine.write_unit("clusportd.socket.d/engine.conf", socket)

    def assert_ordered(self, is_ordered):
        for unit in UNITS:
            earlier = machine.systemctl("show", "--value", "--property=After", unit).stdout.split()
            self.assertIn("network-online.target", earlier)
            self.assertEqual("remote-fs.target" in earlier, is_ordered, unit)

    def test_the_options_decide_at_a_boot(self):
        for default, sysconfig, is_ordered in (
                ("", "", True),
                ('CLUSPORTD_OPTIONS="--engine pacemaker"', "", False),
                ("", "CLUSPORTD_OPTIONS=--engine=pacemaker\r", False),
                ("CLUSPORTD_OPTIONS='--log-level debug --eng \\\n  pacemaker'", "", False),
                (' # CLUSPORTD_OPTIONS="--engine pacemaker"', "", True),
                ('CLUSPORTD_OPTIONS="--cluster-name pacemaker"', "", True),
                ('CLUSPORTD_OPTIONS="--engine pacemaker"', 'CLUSPORTD_OPTIONS="--engine embedded"', True)):
            with self.subTest(default=default, sysconfig=sysconfig), tempfile.TemporaryDirectory() as output:
                write(DEFAULT, default + "\n")
                write(SYSCONFIG, sysconfig + "\n")
                subprocess.run([GENERATOR, output, output, output], check=True)
                for unit in "clusportd.service", "clusport-hook@.service":
                    drop_in = read(f"{output}/{unit}.d/10-clusport-engine.conf")
                    self.assertEqual("\nAfter=remote-fs.target\n" in drop_in, is_ordered)

    def test_the_embedded_engine_is_ordered_whatever_was_assumed(self):
        self.choose_engine(EMBEDDED)
        write(DEFAULT, 'CLUSPORTD_OPTIONS="--engine pacemaker"\n')
        m = boot("dbus")
        self.addCleanup(m.shut_down)
        self.assert_ordered(False)
        m.start("clusportd")
        self.assert_ordered(True)

    def test_pacemaker_can_stop_nfs_at_a_shutdown(self):
        """The generator cannot see this engine, because a drop-in chooses it."""
        self.choose_engine(ON_PACEMAKER, MIRROR_SOCKET)
        m = boot("dbus")
        try:
            self.assert_ordered(True)
            for unit in "nfs", "remote-fs.target", "pacemaker", *UNITS:
                m.start(unit)
            self.assert_ordered(False)
        finally:
            m.shut_down()
        self.assertTrue(os.path.exists("/srv/stopped"))


if __name__ == "__main__":
    machine.enter()
    main()
