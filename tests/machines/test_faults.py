#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Faults that need a kernel, a clock, a watchdog or a disk, each on two new virtual machines: test_faults.py BUILD [-k NAME]...
The evidence stays in BUILD/machines/NAME, or below CLUSPORT_KEEP. `--list` prints the cases."""

import contextlib
import time
import unittest

import assertions
import disks
import harness
import patching
import snapshot
from classic import Site
from guests import enter_network, wait

POSTMASTER = "$(head -n 1 /srv/data/pg/postmaster.pid)"


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        snapshot.prepare()

    @contextlib.contextmanager
    def cluster(self, version="today"):
        """Yields the site, its primary and its standby. Afterwards it must recover, and the run is judged."""
        folder = disks.evidence_folder(self.id().rpartition(".test_")[2])
        with Site(folder) as site:
            site.start(version)
            primary = site.await_commits()
            yield site, primary, next(guest for guest in site.guests if guest is not primary)
            site.finish()
        if report := assertions.report(folder):
            self.fail(report)

    def expect_failover(self, site, lost, survivor):
        site.await_message(f"{lost.name} was lost")
        self.assertIs(site.await_commits(), survivor)
        site.await_message(f"db.* on {survivor.name} again")
        site.follow_advice(survivor)

    def expect_protection(self, site, primary, reason):
        """The standby lacks commits, so nothing that we advise may promote it."""
        site.await_answer(primary, "check", reason)
        self.assertEqual(site.type(primary, "clusport check")[0], 3)
        self.assertIn("--safe refuses", site.type(primary, f"clusport node pause {primary.name} --drain --safe --wait")[1])
        self.assertEqual(patching.follow_manual(site, lambda guest: self.fail(f"the manual restarts {guest.name}")), 3)
        site.follow_advice(primary)
        self.assertIs(site.await_commits(), primary)

    def test_killed_application(self):
        with self.cluster() as (site, primary, _):
            with site.step("crash", primary, what="postgres"):
                primary.run(f"kill -KILL {POSTMASTER}")
            site.await_message("db.* again")
            self.assertIn("is gone", site.type(primary, "clusport why db")[1])
            site.follow_advice(primary)

    def test_lack_of_memory(self):
        """The application is a process of pacemaker.service, so systemd stops that, and starts it again."""
        with self.cluster() as (site, primary, standby):
            with site.step("crash", primary, what="postgres", fault="starve") as kill:
                primary.run(f"echo 1000 >/proc/{POSTMASTER}/oom_score_adj; echo f >/proc/sysrq-trigger")
            with site.step("leave", primary, began=kill["began"]) as stop:
                wait(lambda: primary.has_logged("pacemaker.service: Failed with result 'oom-kill'", kill["began"]), "systemd to stop Pacemaker")
            with site.undoing(stop):
                site.await_message("db.* again")
            self.assertIn("lack of memory", site.type(standby, "clusport why db")[1])
            self.assertEqual({each["planned"] for each in site.ask(standby, "history")["incidents"]}, {False})
            site.follow_advice(standby)

    def test_panic(self):
        with self.cluster() as (site, primary, standby):
            with site.step("power", primary) as panic:
                primary.attempt("echo c >/proc/sysrq-trigger", limit=1)
            primary.await_reset()  # by its watchdog
            self.expect_failover(site, primary, standby)
            with site.undoing(panic):
                primary.switch_on()
                primary.await_shell()

    def test_power_loss_of_one(self):
        with self.cluster() as (site, primary, standby):
            with site.step("power", primary) as loss:
                primary.switch_off()
            site.await_answer(standby, "status", "Corosync")
            site.follow_advice(standby)
            self.expect_failover(site, primary, standby)
            with site.undoing(loss):
                primary.switch_on()
                primary.await_shell()

    def test_power_loss_of_both(self):
        """The node that returns first lacks the last commits."""
        with self.cluster() as (site, primary, standby):
            with site.step("power", standby) as first:
                standby.switch_off()
            site.await_commits()
            with site.step("power", primary) as second:
                primary.switch_off()
            with site.undoing(first):
                standby.switch_on()
                standby.await_shell()
            site.await_message(f"{standby.name} cannot see the cluster")
            site.follow_advice(standby)
            with site.undoing(second):
                primary.switch_on()
                primary.await_shell()

    def test_pulled_cable(self):
        with self.cluster() as (site, primary, standby):
            self.assertEqual(primary.name, "node1", "only that node loses the race for the fencing")
            with site.step("cut", primary, fault="unplug") as cut:
                primary.set_cable("corosync", False)
            primary.await_reset()
            self.expect_failover(site, primary, standby)
            with site.undoing(cut):
                primary.switch_on()
                primary.await_shell()
            site.await_health()
            site.await_answer(standby, f"why {primary.name}", "eth1 had no carrier")

    def test_split_brain(self):
        """DRBD's link is cut, somebody writes to the standby, and its resync takes a while."""
        with self.cluster() as (site, primary, standby):
            standby.set_cable("drbd", False)
            self.expect_protection(site, primary, "disconnected")

            since = time.time()
            wait(lambda: standby.has_logged("drbd monitor 0", since), "the time between two monitors")
            standby.run("drbdsetup primary 0; dd if=/dev/zero of=/dev/drbd0 bs=1M count=1 oflag=direct; drbdsetup secondary 0")
            standby.set_cable("drbd", True)
            wait(lambda: any(guest.has_logged("Split-Brain detected", since) for guest in site.guests), "the split brain")
            since = time.time()
            wait(lambda: standby.has_logged("drbd monitor 0", since), "the next monitor")
            self.expect_protection(site, primary, "split brain")

            for guest in site.guests:
                guest.run("grep -q StandAlone /proc/drbd || drbdadm disconnect data")
            primary.run("drbdadm pause-sync data; drbdadm connect data")
            standby.run("drbdadm connect --discard-my-data data")
            self.expect_protection(site, primary, "resync")

            primary.run("drbdadm resume-sync data")
            with site.step("drain", primary) as drain:
                status, output = site.type(primary, "clusport check --strict --wait --timeout 5m; "
                                           f"clusport node pause {primary.name} --drain --safe --wait --reason patching")
            self.assertEqual(status, 0, output)
            self.assertIs(site.await_commits(), standby)
            with site.undoing(drain):
                primary.run(f"clusport node resume {primary.name}")

    def test_lost_sbd_disk(self):
        """The standby could not fence the primary, and SBD would reset it when that leaves."""
        with self.cluster() as (site, primary, standby):
            standby.run("echo offline >/sys/block/sda/device/state")
            for guest in site.guests:
                status, output = site.type(guest, "clusport check --strict")
                self.assertRegex(output, f"{standby.name}.*cannot read the SBD device /dev/sda")
                self.assertEqual(status, 3)
            self.assertEqual(patching.follow_manual(site, lambda guest: self.fail(f"the manual restarts {guest.name}")), 3)
            site.follow_advice(primary)
            standby.run("echo running >/sys/block/sda/device/state")
            self.assertEqual(site.type(primary, "clusport check --strict --wait --timeout 2m")[0], 0)

    def test_clock_step(self):
        """Pacemaker overlooks a failure that is dated before the start. Only our advice brings the application back."""
        with self.cluster() as (site, primary, standby):
            # The step must cross the monitor's first result, which is as old as the frozen cluster.
            since = time.time()
            primary.run(f"crm_resource --refresh --force --resource postgres --node {primary.name}")
            wait(lambda: primary.has_logged("Result of monitor operation for postgres", since), "a new monitor")
            site.await_health()
            primary.run("date --set '-7 minutes'")
            self.assertRegex(site.type(standby, "clusport check")[1], rf"{primary.name}.*its clock is 4\d\d s behind")
            with site.step("crash", primary, what="postgres") as crash:
                primary.run(f"kill -KILL {POSTMASTER}")
            site.await_message("db is DOWN")
            with site.undoing(crash):
                self.assertIn("crm_resource --refresh", " ".join(site.follow_advice(standby)))
            site.await_message("db.* again")
            primary.run("date --set '+7 minutes'")

    def test_boot_before_fencing_ends(self):
        """The node hears of its own fencing, and stops its cluster. Our advice starts that again. If it hears late, Pacemaker fences it
        once more before the failover."""
        with self.cluster() as (site, primary, standby):
            with site.step("power", primary) as loss:
                primary.switch_off()
            wait(lambda: "reset" in standby.run("sbd -d /dev/sda list"), "the poison pill")
            # An emulated boot takes longer than msgwait, so the sender of the pill is held up.
            sender = standby.run("pgrep -f '^sbd .*message'").replace("\n", " ")
            standby.run(f"kill -STOP {sender}")
            with site.step("early-boot", primary):
                primary.switch_on()
            wait(lambda: primary.has_logged("S_STARTING -> S_PENDING", loss["began"]), "Pacemaker to start")
            standby.run(f"kill -CONT {sender}")
            wait(lambda: primary.has_logged("We were allegedly just fenced", loss["began"]), "the node to hear of its fencing")
            self.expect_failover(site, primary, standby)
            if primary.is_on():
                site.await_message(f"{primary.name} cannot see the cluster")
                with site.undoing(loss):
                    site.follow_advice(primary)
            else:
                with site.undoing(loss):
                    primary.switch_on()
                    primary.await_shell()
        self.assertLessEqual(len(site.observers.messages()), 3 + 2, "three tell of a lost node, and two of its stopped cluster")

    def test_patching(self):
        """The nodes begin with the last release."""
        with self.cluster("released") as (site, *guests):
            old = guests[0].run("clusportd --version")
            self.assertEqual(patching.follow_manual(site, lambda guest: patching.upgrade_and_reboot(site, guest)), 0)
            self.assertNotIn(old, [guest.run("clusportd --version") for guest in guests])


if __name__ == "__main__":
    harness.list_if_asked(harness.names_of(Faults))
    enter_network()
    harness.main()
