#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""An ordinary month on call for two nodes: test_month.py BUILD [-k day_07]...

Each day has planned work or a fault, and inherits the cluster from the day before. Planned work
never pages, a brief outage may, and a lasting one pages once. After a repair, the printed advice
must restore the cluster. BUILD/meson-logs/month.txt is the transcript."""

from harness import until
from month.shop import STARTED, Shop
from nodes import FOLDER, main

ONCE, AT_MOST_ONCE = (1, 1), (0, 1)
SLOW_S = "10"  # an unplanned outage of this length would page
PLANNED = r"\bplanned"


class Month(Shop):
    def reboot(self, node: str) -> None:
        self.shut_down(node)
        self.operate("start", node)

    def await_failure(self, resource: str) -> None:
        """Waits until Pacemaker has a failed operation of this resource."""
        until(lambda: f'<failure op_key="{resource}_' in self.crm_mon("node1"), "the failure")

    def test_day_01_passive_node_is_patched(self) -> None:
        self.pcs(f"node standby {self.passive}")
        self.enter("pcs cluster stop", self.passive)
        with self.hours_later():
            self.expect_message(f"{self.passive} cannot see the cluster")
        self.reboot(self.passive)
        self.pcs(f"node unstandby {self.passive}")
        self.end_day()

    def test_day_02_active_node_is_patched(self) -> None:
        self.arrange("takes.httpd.start", SLOW_S)
        self.pcs(f"node standby {self.active}")
        self.await_host("httpd", self.passive)
        self.expect_why("web", PLANNED, f"{self.active}.*(standby|paused)")
        self.enter("pcs cluster stop", self.active)
        self.reboot(self.active)
        self.pcs(f"node unstandby {self.active}")
        self.end_day()

    def test_day_03_server_crashes(self) -> None:
        self.end_process("httpd", self.active)
        self.await_host("httpd", self.active)
        self.expect_message(r"web .* after .*\d m?s", "httpd.*not running")
        self.follow_advice()
        self.end_day(AT_MOST_ONCE)

    def test_day_04_monitor_times_out(self) -> None:
        self.arrange("waits.fs.monitor", node=self.active)
        self.await_failure("fs")
        self.remove("waits")
        self.expect_message("web .* after", "fs", "monitor.*timed out")
        self.follow_advice()
        self.end_day(AT_MOST_ONCE)

    def test_day_05_old_failures_are_cleaned_up(self) -> None:
        self.pcs(f"constraint location add home web {self.active} INFINITY")
        self.arrange("fails.httpd.start", "port 80 is taken", self.active)
        self.end_process("httpd", self.active)
        self.await_host("httpd", self.passive)
        with self.hours_later():
            self.expect_message("firing.*web is at risk", "port 80 is taken", "cleanup")
        self.expect_pages(*AT_MOST_ONCE)
        self.remove("fails")
        self.arrange("takes.httpd.start", SLOW_S)
        self.pcs("resource cleanup")
        self.await_host("httpd", self.active)
        self.expect_why("web", PLANNED, "fail count of httpd.*cleared")
        self.pcs("constraint delete home")
        self.since = self.revision()
        self.pcs("resource refresh")
        self.end_day()
        self.expect_no_incident()

    def test_day_06_active_node_reboots(self) -> None:
        self.arrange("takes.httpd.start", SLOW_S)
        self.reboot(self.active)
        self.await_host("httpd", self.passive)
        self.expect_why("web", PLANNED, f"{self.active}.*shut")
        self.end_day()
        self.expect("lost" not in "".join(self.desk.messages), "no message about a loss")

    def test_day_07_primary_crashes_and_stays_locked(self) -> None:
        self.arrange("fails.db.start", "The data may be stale. Remove db.lock", self.primary)
        self.arrange("takes.db.promote", SLOW_S)
        self.end_process("db", self.primary)
        self.await_host("db-ip", self.replica)
        with self.hours_later():
            self.expect_message(f"db.* on {self.replica}.* after")
            self.expect_message(self.primary, "Remove db.lock", "group online")
        self.remove("fails")
        self.follow_advice()
        self.end_day(AT_MOST_ONCE)

    def test_day_08_server_is_restarted_in_maintenance(self) -> None:
        self.pcs("property set maintenance-mode=true")
        self.end_process("httpd", self.active)
        with self.hours_later():
            self.expect_message("maintenance")
        self.arrange("state.httpd", STARTED, self.active)
        self.pcs("resource refresh httpd")
        self.pcs("property set maintenance-mode=false")
        self.end_day()

    def test_day_09_cluster_is_restarted_in_maintenance(self) -> None:
        self.pcs("property set maintenance-mode=true")
        for node in self.nodes:
            self.enter("pcs cluster stop --force", node)
        self.assertTrue(self.is_serving())
        self.operate("start", *self.nodes)
        self.settle()
        self.pcs("property set maintenance-mode=false")
        self.end_day()
        self.expect_no_incident()

    def test_day_10_active_node_loses_power(self) -> None:
        self.arrange("waits.httpd.start")
        self.operate("kill", self.active)
        self.expect_page(f"{self.active} was lost")
        self.remove("waits")
        self.await_host("httpd", self.passive)
        self.expect_message(f"web.* on {self.passive}.* after")
        self.expect_why("web", f"{self.active} was lost", "fenced")
        with self.hours_later():
            self.expect_message(self.active, "at risk")
            self.expect(self.soon(lambda: not self.desk.open_pages), "that the page resolves")
        self.follow_advice()
        self.operate("start", self.active)
        self.expect_message(f"{self.active} is back")
        self.end_day(ONCE)

    def test_day_11_ban_is_forgotten(self) -> None:
        self.arrange("takes.httpd.start", SLOW_S)
        self.pcs("resource move-with-constraint web")
        self.await_host("httpd", self.passive)
        with self.hours_later():
            self.expect_message(f"cli-ban-web-on-{self.active}", "clear|delete")
        self.follow_advice()
        self.end_day()

    def test_day_12_move_fails_on_its_target(self) -> None:
        self.arrange("fails.httpd.start", "mod_ssl.so is missing", self.passive)
        self.pcs(f"resource move-with-constraint web {self.passive}")
        self.await_failure("httpd")
        self.await_host("httpd", self.active)
        with self.hours_later():
            self.expect_message("firing", self.passive, "mod_ssl.so is missing", "cleanup")
        self.remove("fails")
        self.follow_advice()
        self.pcs("resource clear web")
        self.end_day(AT_MOST_ONCE)

    def test_day_13_primary_is_switched_over(self) -> None:
        self.arrange("takes.db.promote", SLOW_S)
        self.pcs(f"resource move-with-constraint db-clone {self.replica} --promoted")
        self.await_host("db-ip", self.replica)
        self.expect_why("db-clone", PLANNED, self.replica)
        self.pcs("resource clear db-clone")
        self.end_day()

    def test_day_14_server_starts_nowhere(self) -> None:
        self.arrange("fails.httpd.start", "syntax error in httpd.conf")
        self.arrange("waits.fs.start", node=self.passive)
        self.end_process("httpd", self.active)
        self.expect_page("web is DOWN", "syntax error in httpd.conf")
        self.expect_message("web is DOWN")
        self.remove("waits")
        self.expect_message("web is still DOWN", "Next: .*cleanup")
        self.settle()
        self.expect_why("web", "syntax error in httpd.conf", "cleanup")
        self.remove("fails")
        self.follow_advice()
        self.end_day(ONCE)

    def test_day_15_resources_come_and_go(self) -> None:
        self.arrange("takes.cron.start", SLOW_S)
        self.pcs("resource create cron ocf:shop:app --group web",
                 "resource create cache ocf:shop:app clone")
        self.await_host("cron", self.active)
        self.await_host("cache", "node1 node2")
        self.pcs("resource delete cron", "resource delete cache")
        self.end_day()
        self.expect(not self.desk.messages, "no message")

    def test_day_16_stop_fails_in_standby(self) -> None:
        self.arrange("fails.fs.stop", "/srv is busy", self.active)
        self.arrange("waits.bmc.answer")
        self.enter(f"pcs node standby {self.active}", self.passive)
        self.expect_page("web", "fs.*stop|stop.*fs")
        self.remove("waits")
        self.await_host("httpd", self.passive)
        self.expect_message("fence", "fs.*stop|stop.*fs", "/srv is busy")
        self.expect_why("web", "fence", "/srv is busy")
        self.remove("fails")
        self.follow_advice()
        self.operate("start", self.active)
        self.pcs(f"node unstandby {self.active}")
        self.end_day(ONCE)

    def test_day_17_slow_server_is_reconfigured(self) -> None:
        self.arrange("takes.httpd.start", SLOW_S)
        self.pcs("resource update httpd options=-v")
        self.expect_why("web", PLANNED, "parameter options of httpd")
        self.pcs("resource restart httpd")
        self.end_day()

    def test_day_18_node_stalls(self) -> None:
        self.operate("pause", self.active)
        self.await_host("httpd", self.passive)
        self.expect_message(f"{self.active} was lost", "fenced")
        self.follow_advice()
        self.operate("start", self.active)
        self.end_day(AT_MOST_ONCE)

    def test_day_19_unmanaged_server_is_upgraded(self) -> None:
        self.pcs("resource unmanage httpd")
        self.end_process("httpd", self.active)
        until(lambda: "web is kept stopped" in str(self.problems("node1")), "the warning")
        with self.hours_later():
            self.expect_message("web is kept stopped", "httpd is unmanaged")
            self.enter("clusport status")
        self.arrange("state.httpd", STARTED, self.active)
        self.pcs("resource cleanup httpd")
        self.pcs("resource manage httpd")
        self.end_day()

    def test_day_20_fence_device_refuses_its_password(self) -> None:
        self.arrange("fails.bmc.login", "the password is wrong")
        self.await_failure("bmc")
        self.settle()
        with self.hours_later():
            self.expect_message("bmc", "fenc", "cleanup")
        self.remove("fails")
        self.follow_advice()
        self.end_day(AT_MOST_ONCE)

    def test_day_21_lost_node_cannot_be_fenced(self) -> None:
        self.operate("fencing", "fail")
        self.operate("kill", self.active)
        self.expect_page("web", f"stonith_admin --confirm {self.active}")
        with self.hours_later():
            self.enter("clusport why web", check=False)
        self.follow_advice(unless="--reboot")
        self.await_host("httpd", self.passive)
        self.operate("fencing", "works")
        self.operate("start", self.active)
        self.expect_message(f"{self.active} is back")
        with self.hours_later():
            self.expect_message(f"last fencing of {self.active} failed", "clears this warning")
        self.follow_advice(unless="--reboot|--confirm")
        self.end_day(ONCE)

    def test_day_22_everything_is_switched_off(self) -> None:
        self.pcs("resource disable web db-ip db-clone")
        for node in self.nodes:
            self.enter("pcs cluster stop --force", node)
        for node in self.nodes:
            self.shut_down(node)
        self.operate("start", *self.nodes)
        self.arrange("takes.httpd.start", SLOW_S)
        self.pcs("resource enable web db-ip db-clone")
        self.end_day()

    def test_day_23_address_keeps_vanishing(self) -> None:
        for node in self.active, self.active, self.passive:
            self.end_process("ip", self.active)
            self.await_host("ip", node)
            self.settle()
        with self.hours_later():
            self.expect_message(f"web.* on {self.passive}")
            self.expect_message("3 times", self.active, "cleanup")
        self.follow_advice()
        self.end_day(pages=(0, 3))

    def test_day_24_disk_of_primary_is_full(self) -> None:
        # This is the last day, because the small disk would not survive a reboot.
        state = f"{FOLDER}/{self.primary}/clusport"
        self.stop_daemon(self.primary, "clusportd")
        self.enter(f"cd {state} && mount -t tmpfs -o size=128m disk {state} && cp -a . {state}",
                   self.primary)
        self.operate("start", self.primary)
        until(lambda: not self.leftovers(), self.leftovers)
        self.enter(f"! head -c 128M /dev/zero >{state}/filler", self.primary)
        self.arrange("fails.db.start", "No space left on device", self.primary)
        self.arrange("waits.db.promote")
        self.end_process("db", self.primary)
        self.expect_page("db.* DOWN")
        self.remove("waits")
        self.await_host("db-ip", self.replica)
        with self.hours_later():
            self.expect_message(f"db.* on {self.replica}.* after")
            self.expect_message(self.primary, "No space left on device", "group online")
        self.enter(f"rm {state}/filler", self.primary)
        self.remove("fails")
        self.follow_advice()
        self.end_day(ONCE)


if __name__ == "__main__":
    main()
