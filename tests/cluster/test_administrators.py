#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Ordinary administration does no harm: test_administrators.py BUILD [TEST...].

This is the cluster of test_installers.py, with its variables, and with pcs and crmsh."""

import os
import shlex
import subprocess
import tempfile
import xml.etree.ElementTree as ET
from functools import partial

from administrator import DISK, Administrator
from callers import call
from harness import SOURCE, need, until
from nodes import Nodes, lab, main
from test_installers import DUMMY, FILESYSTEM, Applications


class Administrators(Applications):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Otherwise Pacemaker spreads the members of a group as soon as it is dissolved.
        lab("node1", "crm_attribute", "--type=rsc_defaults", "--name=resource-stickiness",
            "--update=100", check=True)

    def administer(self, command, node="node1"):
        result = lab(node, "env", "HOME=/run", *shlex.split(command), capture_output=True)
        self.assertEqual(result.returncode, 0, f"{command}: {result.stdout}{result.stderr}")
        return result.stdout

    def share_disk(self):
        """The nodes share a kernel, so each gets its own device. That goes after its last use."""
        image = self.enterContext(tempfile.TemporaryDirectory()) + "/image"
        subprocess.run(["mkfs.ext4", "-q", image, "4M"], check=True)
        for node in self.nodes:
            device = subprocess.check_output(["losetup", "-f", "--show", image], text=True).strip()
            self.addCleanup(os.close, os.open(device, os.O_RDONLY))
            subprocess.run(["losetup", "--detach", device], check=True)
            self.inside(node, "ln", "-s", device, DISK)

    def test_sequences(self):
        self.share_disk()
        self.play_sequences(partial(Administrator, self))

    def test_deletion_probes_nothing(self):
        pcs, crm = "pcs resource", "crm configure"
        for group, tool in ("own", pcs), ("app", pcs), ("app", crm):
            parent = call("OpenClusterGroup", self.cluster, group)
            call("CreateClusterResource", parent, "half.done", FILESYSTEM, 0)
            self.administer(f"{tool} delete half.done")
            until(lambda: b"half.done" not in ET.tostring(self.configuration()), "the last ban")
            self.settle()
            self.assertEqual(self.new_results(), [])

    def regroup_and_start(self, *commands):
        extra = self.add("plain", "extra", DUMMY)
        for command in commands:
            self.administer(command)
        self.expect_no_harm()
        call("OnlineClusterResource", extra)
        until(lambda: self.members_of("plain") == ["mail", "extra"], "the new member")
        self.expect_no_harm()

    def test_regrouping_with_crm(self):
        self.regroup_and_start("crm configure delete plain", "crm configure group plain mail")

    def test_regrouping_with_pcs(self):
        self.regroup_and_start("pcs resource ungroup plain", "pcs resource group add plain mail")

    def test_ban_that_crm_has_moved_is_named(self):
        self.add("plain", "extra", DUMMY)
        self.administer("crm configure delete plain")
        self.administer("crm configure group plain mail extra")
        remedy = "crm configure delete clusapi-new-extra"
        until(lambda: remedy in self.clusport("node2", "status"), "the remedy")
        self.administer(remedy)
        self.wait(self.nodes, "state=online", "resource", "mail")

    def test_tools_see_the_running_cluster(self):
        """crmsh 5 takes the CIB's file instead if systemctl says that Pacemaker is inactive."""
        self.administer("crm resource meta queue set note from-crm")
        self.assertIn("note=from-crm", self.administer("pcs config"))
        shown = self.administer("sh -c 'crm configure show 2>&1'")
        self.assertIn("note=from-crm", shown)
        self.assertNotIn("not running", shown)

    def test_crm_reads_a_description_with_backslashes(self):
        for text in "C:\\", 'in "C:\\" only':
            self.clusport("node1", "resource", "set", "queue", f"Description={text}")
            self.assertIn("primitive queue", self.administer("crm configure show"))
            self.assertIn(text, self.clusport("node1", "resource", "show", "queue"))


class Removal(Nodes):
    nodes = ("node1",)

    def refusal(self, *variables):
        result = lab("node1", "env", *variables, f"{SOURCE}/packaging/check-removal",
                     capture_output=True)
        self.assertEqual(result.returncode, 1 if result.stderr else 0, result.stderr)
        return result.stderr

    def set_meta(self, name, value):
        self.inside("node1", "crm_resource", "--resource=web", "--meta", "--set-parameter", name,
                    "--parameter-value", value)
        self.settle()

    def test_removal(self):
        self.create('<primitive id="broken" class="ocf" provider="none" type="x"/>', "primitive")
        self.assertEqual(self.refusal(), "")
        self.clusport("node1", "group", "create", "web")
        self.assertIn("\n  web\n", self.refusal())
        self.assertEqual(self.refusal("CLUSPORT_FORCE_REMOVAL=1"), "")

        self.stop_daemon("node1", "pacemakerd")
        self.assertIn("\n  web\n", self.refusal())
        self.inside("node1", "mv", "/etc/corosync/corosync.conf", "/run")  # as after an eviction
        self.assertEqual(self.refusal(), "")
        self.inside("node1", "mv", "/run/corosync.conf", "/etc/corosync")
        lab("start", "node1", check=True)
        self.settle()

        self.set_meta("is-managed", "false")
        self.set_meta("target-role", "Stopped")
        self.assertIn("\n  web\n", self.refusal())
        self.set_meta("is-managed", "true")
        self.assertEqual(self.refusal(), "")
        self.set_meta("target-role", "Started")
        self.clusport("node1", "group", "delete", "web", "--recursive")
        self.settle()
        self.assertEqual(self.refusal(), "")


if __name__ == "__main__":
    need("pcs", "crm")
    main()
