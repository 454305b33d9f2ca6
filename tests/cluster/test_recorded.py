#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`--from` tells nothing wrong about runs of test_incidents.py that it once got wrong: test_recorded.py BUILD. It needs no nodes.

recorded_runs.tar.xz has a folder for each run, as CLUSPORT_KEEP leaves it, with the scheduler's inputs unpacked. The
folder by_hand has only inputs."""

import glob
import json
import os
import re
import sys
import tempfile
import unittest
from unittest import mock

from files import read, shell, write
from harness import CLUSPORT, SOURCE, main, need
from judge import reconstruction, report, verdict

INCOMPLETE = ("by_hand", "return_in_hole", "crash_with_controller", "three_are_shut_down_in_turn")
IN_GAPS = ("power_fails_in_shutdown", "two_losses_prolong_the_wait")  # no file shows their causes


class Recorded(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["PATH"] += ":/usr/sbin"
        need("crm_simulate")

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        shell(f"{sys.executable} -m tarfile --extract {SOURCE}/tests/cluster/recorded_runs.tar.xz {self.folder}")

    def inputs(self, run):
        return sorted(glob.glob(f"{self.folder}/{run}/report/*/pengine/*"), key=os.path.getmtime)

    def judged(self, run, name="all"):
        """Returns the record. Under another name than "all", its files may be incomplete."""
        record = json.loads(read(f"{self.folder}/{run}/record.json"))
        found = reconstruction.reconstruct(CLUSPORT, f"{self.folder}/{run}/report", record["nodes"] if name == "all" else [])
        record["reconstructions"] = found if name == "all" else {name: found["all"]}
        self.assertEqual(list(verdict.files_tell_nothing_wrong(verdict.Case(record))), [], record["plan"])
        return record

    def told(self, run):
        return [(each["group"], each["cause"], each["outcome"]) for each in self.judged(run)["reconstructions"]["all"]["incidents"]]

    def rewrite(self, path, change):
        before = os.stat(path)
        write(path, change(read(path)))
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))

    def test_all_runs(self):
        found, known = report.count_reconstructed_causes([self.judged(run) for run in os.listdir(self.folder) if run not in INCOMPLETE + IN_GAPS])
        self.assertGreaterEqual(found, 0.9 * known)
        self.assertGreater(known, 30)

    def test_faults_in_gaps(self):
        for run in IN_GAPS:
            self.judged(run)

    def test_reboot_between_two_files(self):
        self.assertEqual(self.told("reboot_between_files")[-1], ("web", "rebalance", "moved"))

    def test_each_missing_input_is_a_gap(self):
        for path in self.inputs("node_reboots")[-4:-1]:
            os.rename(path, f"{self.folder}/aside")
            self.assertRegex(self.judged("node_reboots", "some")["reconstructions"]["some"]["gaps"][0]["text"], "missing.*crm_report")
            os.rename(f"{self.folder}/aside", path)

    def test_the_loss_and_return_of_a_node_in_holes(self):
        """The only file that shows the loss has no neighbour by number."""
        os.remove(*glob.glob(f"{self.folder}/pause_and_fencing/report/*/pengine/pe-warn-*"))
        self.assertEqual(len(self.judged("pause_and_fencing", "some")["reconstructions"]["some"]["gaps"]), 1)
        history = self.judged("return_in_hole", "some")["reconstructions"]["some"]
        self.assertEqual([each["group"] for each in history["incidents"] if not each["ended"]], [])

    def test_the_first_input_shows_its_cause(self):
        """The other node is the DC after the failure, and its first input has that."""
        for path in glob.glob(f"{self.folder}/failure_in_shutdown/report/node1/pengine/*"):
            os.remove(path)
        incident, = self.judged("failure_in_shutdown", "some")["reconstructions"]["some"]["incidents"]
        self.assertEqual((incident["group"], incident["cause"], incident["has_gap"]), ("web", "resource-failed", True))

    def test_a_failure_that_was_over_before_the_first_input(self):
        def add_success(failure):
            success = failure[0].replace("last_failure_0", "monitor_2000").replace('rc-code="7"', 'rc-code="0"').replace('"0:7;', '"0:0;')
            return failure[0] + re.sub(r'(?<=last-rc-change=")\d+', lambda time: str(int(time[0]) + 1), success)
        for path in glob.glob(f"{self.folder}/failure_in_shutdown/report/node1/pengine/*"):
            os.remove(path)
        for path in self.inputs("failure_in_shutdown"):
            self.rewrite(path, lambda text: re.sub('<lrm_rsc_op id="address_last_failure_0"[^>]*>', add_success, text))
        self.assertEqual([each for each in self.history("failure_in_shutdown")["incidents"] if each["cause"] == "resource-failed"], [])

    def test_a_start_without_a_stop_is_not_due_to_another_group(self):
        """The controller is back before the scheduler runs, so no file shows its crash."""
        self.assertEqual(self.told("crash_with_controller"), [("web", "unknown", "restarted")])

    def test_a_reboot_that_replaces_all_histories(self):
        """The node of web had booted before a token of 30 s was over. Clients waited 64.5 s."""
        history = reconstruction.reconstruct(CLUSPORT, f"{SOURCE}/tests/cluster/quick_reboot.tar.xz", [])["all"]
        self.assertGreater(max(each["max_downtime_ms"] for each in history["incidents"] if each["group"] == "web"), 64500)

    def test_a_clock_that_differs(self):
        run = "node_is_lost_after_shutdown"
        right = self.told(run)

        def later(match):
            return f'{match[1]}="{int(match[2]) + 30}"'

        def shift_operations(text):
            return re.sub('<node_state [^>]*uname="node2.*?</node_state>', lambda node: re.sub(r'(last-rc-change)="(\d+)"', later, node[0]),
                          text, flags=re.S)
        for path in self.inputs(run) + glob.glob(f"{self.folder}/{run}/report/*/cib.xml"):
            self.rewrite(path, shift_operations)
        for path in glob.glob(f"{self.folder}/{run}/report/node2/pengine/*"):
            self.rewrite(path, lambda text: re.sub(r'(execution-date)="(\d+)"', later, text))
        self.assertEqual(self.told(run), right)

    def history(self, run):
        return reconstruction.reconstruct(CLUSPORT, f"{self.folder}/{run}", [])["all"]

    def test_a_clock_that_is_set_back(self):
        """All clocks go back by seven minutes, between two of the shutdowns."""
        def shift(match):
            return f'{match[1]}="{int(match[2]) - 420 * (int(match[2]) > moment)}"'

        def outline():
            history = self.history(run)
            return [(each["summary"], each["outcome"], round(each["downtime_ms"], -2)) for each in history["incidents"]], len(history["gaps"])
        run = "three_are_shut_down_in_turn"
        right, moment = outline(), self.judged(run, "some")["began"] + 7
        for path in self.inputs(run) + glob.glob(f"{self.folder}/{run}/report/*/cib.xml"):
            self.rewrite(path, lambda text: re.sub(r'(execution-date|last-rc-change)="(\d+)"', shift, text))
        self.assertEqual(outline(), right)

    def test_each_shutdown_is_an_outage(self):
        history = self.history("three_are_shut_down_in_turn")
        self.assertEqual([each["summary"] for each in history["outages"]], [f"node{k}-hb.example.com was shut down" for k in (1, 2, 3)])
        self.assertEqual({each["planned"] for each in history["incidents"]}, {True})

    def fencings(self, run, text):
        write(f"{self.folder}/{run}/report/pcs_stonith_history_show", re.sub(r"node\d", r"\g<0>-hb.example.com", text))
        return [(each["cause"], step["text"].replace("-hb.example.com", "")) for each in self.judged(run)["reconstructions"]["all"]["outages"]
                for step in each["steps"] if step["kind"] == "fence"]

    @mock.patch.dict(os.environ, TZ="CET-1")
    def test_the_forms_of_the_fencing_history(self):
        """The node is back before the next input, so nothing else shows its fencing."""
        detailed = "reboot of node3 successful: delegate=node1, client=stonith_admin.157, origin=node2,"
        for text in (f"{detailed} completed='2026-12-31 12:13:16 +05:30'\n{detailed} completed='2026-12-31 06:43:17.123456Z'",
                     f"* {detailed}\n    last-successful='Thu Dec 31 07:43:16 2026'",
                     "  * reboot of node3 by node1 for stonith_admin.157@node2 last successful at 2026-12-31 06:43:16Z"):
            self.assertEqual(self.fencings("fencing_on_request", text), [("fenced", "node3 was fenced by node1: requested by stonith_admin on node2")])
        for text in (f"{detailed} completed='2026-13-45 06:43:16Z'", f"{detailed} completed='2025-12-31 06:43:16Z'", detailed * 1000,
                     f"{detailed} completed='2026-12-31 06:43:16Z'".replace("reboot", "unfencing")):
            self.assertEqual(self.fencings("fencing_on_request", text), [])

    def test_a_fencing_that_fails_at_first(self):
        entry = "reboot of node1 {}: delegate=node2, client=pacemaker-controld.60, origin=node2, completed='2026-12-31 {}Z'\n"
        self.assertEqual(self.fencings("slow_fencing", entry.format("successful", "06:45:29") + entry.format("failed (No route)", "06:44:02")),
                         [("node-lost", "node1 could not be fenced: No route"),
                          ("node-lost", "node1 was fenced by node2: requested by pacemaker-controld on node2")])

    def test_a_fencing_in_a_gap(self):
        for path in glob.glob(f"{self.folder}/fencing_on_request/report/node2/pengine/pe-input-[01]"):
            os.remove(path)
        text = "reboot of node3 by node1 for stonith_admin.157@node2 successful at 2026-12-31 06:43:16Z"
        self.assertEqual(self.fencings("fencing_on_request", text), [("fenced", "node3 was fenced by node1: requested by stonith_admin on node2")])

    def test_a_refresh_that_finds_nothing_running(self):
        for path in glob.glob(f"{self.folder}/by_hand/**/pe-*", recursive=True):
            self.rewrite(path, lambda text: re.sub(r'(operation_key="[^"]*_monitor_0"[^>]* rc-code=)"[08]"', r'\1"7"', text))
        self.assertNotIn("Pacemaker was restarted", str(self.history("by_hand")["gaps"]))

    def test_work_by_hand(self):
        """In this order: mnt is killed in maintenance mode, which lasts 8 s; del is deleted, and old renamed; all is refreshed; after
        a hole, a promoted instance is reloaded."""
        history = reconstruction.reconstruct(CLUSPORT, f"{self.folder}/by_hand", [])["all"]
        told = [each for each in history["incidents"] if not each["has_gap"] and each["group"] != "bad"]
        self.assertEqual([(each["group"], each["cause"]) for each in told],
                         [("mnt", "resource-failed"), ("del", "configuration"), ("old", "configuration")])
        self.assertGreater(told[0]["max_downtime_ms"], 8000)
        self.assertEqual(len(history["gaps"]), 1)


if __name__ == "__main__":
    main()
