#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""clusport-notify: its messages arrive. unit/notifier has the rules for what it sends."""

import email
import email.policy
import glob
import os
import re
import signal
import subprocess
import sys
from resource import RLIM_INFINITY, RLIMIT_FSIZE, prlimit

from alertmanager import Alertmanager
from commands import DUMMY, CliTest, run
from files import read, write, write_script
from harness import LIMIT, SOURCE, main, until
from scripted_adapter import PacemakerTest, group, guid, resource
from webhook import NOTIFY, RETRY_AFTER_S, SECRET, Webhook, notify_environment

HOSTILE = "<!channel> @all ``` *b* [a](http://a.example) =?utf-8?q?=0ABcc:_x?= é\r\nBcc: x@example.org\n.\n"
RECORDED_GROUPS = ("over", "open", "unsent", "unseen")
# This runs a program whose clock is ahead by the seconds in a file.
WITH_CLOCK = """import pathlib, runpy, sys, time
real, ahead, sys.argv = time.time, pathlib.Path(sys.argv[1]), sys.argv[2:]
time.time = lambda: real() + int(ahead.read_text())
sys.path.insert(0, str(pathlib.Path(sys.argv[0]).parent))
runpy.run_path(sys.argv[0], run_name="__main__")"""


class Delivery(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.folder, self.webhook = self.service.folder, Webhook(self)
        self.config = write(f"{self.folder}/notify", f"# remark\nWEBHOOK='{self.webhook.url}'\nMAIL=a@example.org, b@example.org\n")
        write_script(f"{self.folder}/sendmail", f"""cd {self.folder}; [ "$3" != a@example.org ] || {{ echo 550 no such user >&2; exit 65; }}
                     [ -e tried ] || {{ touch tried; exit 75; }}
                     echo "$*" > arguments; cat > new; mv new mail$(ls | grep -c ^mail)""")
        write_script(f"{self.folder}/crm_mon", "exit 102")
        self.log = write(f"{self.folder}/notify.log")
        self.environment = notify_environment(os.environ, self.folder)

    def start_groups(self, *names):
        self.start(groups=[group(name, owner="2") for name in names], resources=[resource(f"{name}R", name, node="2") for name in names])

    def report_groups(self, names, state, node):
        self.report(groups=[group(name, state, node) for name in names],
                    resources=[resource(f"{name}R", name, state, node) for name in names])

    def change(self, names, state, node, **cause):
        """Returns when each group has its event."""
        count = len(self.history("--filter", "incident.*")) + len(names)
        self.causes = dict.fromkeys(map(guid, names), {"cause": "node-lost", "planned": False, "summary": "node2 was lost", **cause})
        self.report_groups(names, state, node)
        until(lambda: len(self.history("--filter", "incident.*")) == count)

    def notify(self, channel="webhook", program=(NOTIFY,)):
        """Returns when the notifier has checked the cluster once."""
        def count_ports():
            return sum("incident." in (port["kinds"] or "") for port in self.json("ports")["ports"])
        before = count_ports()
        with open(self.log, "a", encoding="utf-8") as log:
            process = self.spawn_program(*program, channel, "--config", self.config, env=self.environment, stderr=log)
        self.addCleanup(process.wait, LIMIT)
        self.addCleanup(process.terminate)
        until(lambda: count_ports() > before)
        return process

    def await_log(self, text):
        until(lambda: text in read(self.log), lambda: read(self.log))
        self.assertNotIn(SECRET, read(self.log))

    def await_text(self, text):
        return until(lambda: [each for each in self.webhook.messages if text in each], lambda: f"{text}: {self.webhook.messages}")[0]

    def attempt(self, *options, channel="webhook", **variables):
        result = subprocess.run([NOTIFY, channel, "--config", self.config, *options], stdin=subprocess.DEVNULL, capture_output=True,
                                text=True, timeout=LIMIT, env={**self.environment, **variables})
        self.assertNotIn(SECRET, result.stdout + result.stderr)
        return result.returncode, result.stderr

    def test_a_lost_node_makes_two_messages_although_the_receiver_is_down(self):
        names = [f"g{i}" for i in range(3)]
        self.start_groups("plan", "last", *names)
        first, second = self.notify(), self.notify()
        self.change(["plan"], "Offline", "2", cause="standby", planned=True)
        self.change(["plan"], "Online", "3")
        self.change(names, "Offline", "2", key="loss")
        self.await_log("chmod 600")
        self.await_log("cannot reach the webhook: Connection refused")
        self.change(names, "Online", "3")
        self.assertNotIn(SECRET, subprocess.run(["ps", "axeww"], capture_output=True, text=True, errors="replace", check=True).stdout)
        first.terminate()
        self.assertEqual(first.wait(LIMIT), 0)
        self.webhook.start()
        self.webhook.await_messages(2)
        self.change(["last"], "Offline", "2", summary=HOSTILE)
        began, ended, last = self.webhook.await_messages(3)
        self.assertRegex(began, r"^```\nCluster prod: g0, g1, g2 are DOWN: node2 was lost\n")
        self.assertRegex(ended, r"g0, g1, g2 run on node3 again after up to [\d.]+ m?s: node2 was lost\n")
        self.assertIn("last is DOWN: <\u200b!channel> @\u200ball ''' *b*", last)
        self.assertEqual((last.count("`"), last.count("\nBcc")), (6, 0))
        self.assertIsNone(second.poll())

    def test_a_refused_message_waits_alone(self):
        self.start_groups("web", "db")
        self.webhook.refuses = lambda text: "prod: web" in text
        self.webhook.start()
        self.notify()
        self.change(["web"], "Offline", "2")
        self.await_log("status 400: no database for /.../...")
        self.change(["db"], "Offline", "2", cause="attribute")
        self.await_text("prod: db is DOWN")
        self.webhook.refuses = lambda text: False
        self.await_text("prod: web is DOWN")

    def test_retry_after(self):
        self.start_groups("web")
        self.webhook.status = 429
        self.webhook.start()
        self.notify()
        self.change(["web"], "Offline", "2")
        self.await_log("status 429: no database")
        self.webhook.status = 200
        self.await_text("prod: web is DOWN")
        self.assertGreaterEqual(self.webhook.times[1] - self.webhook.times[0], RETRY_AFTER_S)

    def test_mail_with_a_closed_mailbox(self):
        self.start_groups("web")
        self.notify("mail")
        self.change(["web"], "Offline", "2", summary=HOSTILE)
        self.await_log("exit code 65")
        self.change(["web"], "Online", "3")
        until(lambda: len(glob.glob(f"{self.folder}/mail?")) == 2)
        self.await_log("exit code 65 for a@example.org: 550 no such user")
        self.assertEqual(read(f"{self.folder}/arguments"), "-oi -- b@example.org\n")
        for number, verb in enumerate(("is DOWN", r"runs on node3 again after [^:]+")):
            with open(f"{self.folder}/mail{number}", "rb") as file:
                mail = email.message_from_binary_file(file, policy=email.policy.default)
            self.assertEqual((mail["To"], mail["Bcc"], mail.defects), ("a@example.org, b@example.org", None, []))
            self.assertRegex(mail["Subject"], f"^Cluster prod: web {verb}: <!channel> .* é +Bcc: x")
            self.assertIn("Details: clusport why 1\n", mail.get_content())

    def test_apprise(self):
        self.start_groups("web")
        if subprocess.run(["/usr/bin/python3", "-c", "import apprise"], capture_output=True).returncode != 0:
            self.skipTest("Apprise is missing; tools/setup installs it")
        place = f"127.0.0.1:{self.webhook.server_port}"
        write(self.config, f"APPRISE=unknown://{SECRET} json://{place}/hooks/{SECRET} mmost://{place}/{SECRET}\n")
        self.webhook.start()
        self.notify("apprise")
        self.change(["web"], "Offline", "2", summary=HOSTILE)
        as_json, as_chat = sorted(self.webhook.await_messages(2), key=lambda text: text.count("`"))
        self.assertIn("prod: web is DOWN: <\u200b!channel> @\u200ball ``` *b*", as_json)
        self.assertRegex(as_chat, "(?s)^```\n[^`]*<\u200b!channel> @\u200ball[^`]*\n```$")
        self.await_log("Apprise does not accept the URL that begins with unknown://")

    def told(self, count):
        """Returns that many statements about groups, in short."""
        def subjects():
            return [each for text in self.webhook.messages
                    for each in set(re.findall(r"(?m)^(?:Cluster prod: |- )(?:incident of )?(\w+ (?:is DOWN|runs|began))", text))]
        until(lambda: len(subjects()) >= count, subjects)
        return sorted(subjects())

    def continue_from_release(self, version: str) -> None:
        """Starts a service and a notifier with the state that record_notifier.py has stored."""
        archive = f"{SOURCE}/tests/system/cli/notifier-{version}.tar.xz"
        subprocess.run(["tar", "--no-same-owner", "-xmf", archive, "-C", self.folder], check=True)
        self.start_groups(*RECORDED_GROUPS)
        self.webhook.start()
        self.notify()

    def test_it_continues_from_the_state_of_release_1_1(self):
        self.continue_from_release("1.1.0")
        self.assertEqual(self.told(4), ["open runs", "unseen runs", "unsent began", "unsent runs"])
        self.assertNotIn("node_record_ignored", self.service.read_log())

    def test_it_continues_from_the_state_of_release_1_2(self) -> None:
        self.continue_from_release("1.2.0")
        self.assertEqual(self.told(4),
                         ["open runs", "unseen runs", "unsent is DOWN", "unsent runs"])
        self.assertNotIn("node_record_ignored", self.service.read_log())

    def test_a_clock_that_is_set_neither_mutes_nor_repeats(self):
        self.start_groups("old", "plan", "web", "db")
        for state in "Offline", "Online":
            self.change(["old"], state, "2")
        self.change(["plan"], "Offline", "2", cause="standby", planned=True)
        self.webhook.start()
        clock = write(f"{self.folder}/clock", "-3600")
        self.notify(program=[sys.executable, "-Bc", WITH_CLOCK, clock, NOTIFY])
        for name, ahead_s in ("web", 200000), ("db", -420):
            os.rename(write(f"{clock}.new", str(ahead_s)), clock)
            for state in "Offline", "Online":
                self.change([name], state, "2")
            self.await_text(f"{name} runs")
        self.assertEqual(self.told(2), ["db runs", "web runs"])

    def test_the_test(self):
        self.start_groups("web")
        self.webhook.start()
        for self.webhook.status, code in (302, 1), (400, 1), (503, 1), (200, 0):
            self.assertEqual(self.attempt("--test")[0], code, self.webhook.status)
        proxy = f"http://127.0.0.1:{self.webhook.server_port}"
        unreachable = f"WEBHOOK={Webhook(self).url}\n"
        write(self.config, unreachable)
        self.assertIn("uses http_proxy of this shell", self.attempt("--test", http_proxy=proxy)[1])
        self.assertEqual(self.attempt("--test")[0], 1)
        write(self.config, f"{unreachable}http_proxy={proxy}\n")
        self.assertEqual(self.attempt("--test")[0], 0)
        for line in "", f"WEBHOOK=ftp://{SECRET}", f"WEBHOOK={self.webhook.url} x", f"WEBHOOK={self.webhook.url}\nQUIET=0":
            write(self.config, line)
            self.assertEqual(self.attempt()[0], 1, line)

    def test_alert_agents_learn_of_fencing(self):
        self.start_groups("web")
        for error in "No route to host", "":
            self.send(report="fenced", id="f" + error, node="node2", action="reboot", succeeded=not error, error=error, reason="it is gone",
                      executor="" if error else "node1", origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        hook = "echo $CRM_alert_kind $CRM_alert_node $CRM_alert_task $CRM_alert_rc ${CRM_alert_desc% (ref=*)}"
        self.assertEqual(run("watch", "--since", "0", "--filter", "node.fenced,node.fencing-failed", "--count", "2", "--exec", hook).stdout,
                         "fencing node2 st_notify_fence -201 Operation reboot of node2 by the cluster for pacemaker-controld@node3: No route to host\n"
                         "fencing node2 st_notify_fence 0 Operation reboot of node2 by node1 for pacemaker-controld@node3: OK\n")


class OneMachine(CliTest):
    def setUp(self):
        self.service, self.webhook = service, webhook = self.new_service(), Webhook(self)
        service.start()
        webhook.start()
        os.chmod(write(f"{service.folder}/notify", f"WEBHOOK={webhook.url}\nHEARTBEAT={webhook.url}/alive\n"), 0o600)
        write_script(f"{service.folder}/crm_mon", "exit 102")
        self.do("group create web", f"resource create page --group web {DUMMY} state={service.folder}/on", "group online web --wait")
        self.notifier = self.notify()
        until(lambda: webhook.visits[:1] == [f"/hooks/{SECRET}/alive"])

    def notify(self, channel="webhook"):
        folder = self.service.folder
        notifier = self.spawn_program(NOTIFY, channel, "--config", f"{folder}/notify", env=notify_environment(os.environ, folder), stderr=None)
        self.addCleanup(notifier.wait, LIMIT)
        self.addCleanup(notifier.terminate)
        return notifier

    def test_the_service_hangs_and_the_notifier_is_restarted(self):
        self.service.process.send_signal(signal.SIGSTOP)
        self.assertIn("cannot see the cluster: its cluster service does not answer", self.webhook.await_messages(1)[0])
        self.notifier.terminate()
        self.service.kill()
        self.notifier.wait(LIMIT)
        self.service.start()
        self.notify()
        until(lambda: any("sees the cluster again" in text for text in self.webhook.messages), lambda: self.webhook.messages)

    def test_a_journal_that_cannot_be_written_stops_the_heartbeat(self):
        pid, webhook = self.service.process.pid, self.webhook
        prlimit(pid, RLIMIT_FSIZE, (4096, RLIM_INFINITY))
        self.assertNotEqual(run("group", "create", "more").returncode, 0)
        self.assertIn("journal", webhook.await_messages(1)[0].splitlines()[1])
        # A notifier without any state would call the heartbeat as soon as it tells the problem.
        self.notifier.terminate()
        self.notifier.wait(LIMIT)
        os.remove(f"{self.service.socket}.lookout-webhook")
        webhook.visits.clear()
        self.notify()
        webhook.await_messages(2)
        self.assertEqual(webhook.visits, [])
        prlimit(pid, RLIMIT_FSIZE, (RLIM_INFINITY, RLIM_INFINITY))
        until(lambda: webhook.visits and "resolved: " in "".join(webhook.messages),
              lambda: webhook.messages)

    def test_it_sends_after_the_machine_has_got_another_name(self):
        self.do("resource fail page")
        self.webhook.await_messages(1)
        self.service.kill()
        self.notifier.terminate()
        self.notifier.wait(LIMIT)
        self.service.start(node="node2")
        self.notify()
        self.await_state("online", "page")
        self.do("resource set page --common RestartAction=0", "resource fail page")
        until(lambda: "web is DOWN" in "".join(self.webhook.messages[1:]),
              lambda: self.webhook.messages)

    def test_the_page_about_a_failed_disk_ends_although_it_was_not_recorded(self):
        service, manager = self.service, Alertmanager(self, self.service.folder)
        write(f"{service.folder}/notify", f"WEBHOOK={self.webhook.url}\nALERTMANAGER={manager.url}\n")
        notifier = self.notify("alertmanager")
        prlimit(service.process.pid, RLIMIT_FSIZE, (4096, RLIM_INFINITY))
        self.assertNotEqual(run("group", "create", "more").returncode, 0)
        self.assertEqual(manager.await_notifications(1), ["firing critical fault:node1"])
        notifier.kill()
        notifier.wait(LIMIT)
        for name in "alerts", "lookout-alertmanager":
            os.remove(f"{service.socket}.{name}")
        service.restart()
        self.notify("alertmanager")
        self.assertEqual(manager.await_notifications(2)[1:], ["resolved critical fault:node1"])
        self.assertEqual(manager.firing(), [])

    def test_it_survives_a_restore(self):
        service, webhook = self.service, self.webhook
        os.mkdir(f"{service.folder}/backup", 0o700)
        self.do(f"backup {service.folder}/backup", "resource fail page")
        webhook.await_messages(1)
        self.do(f"backup --restore {service.folder}/backup")
        self.await_state("online", "page")
        self.do("resource set page --common RestartAction=0", "resource fail page")
        last = self.json("history")["incidents"][-1]["id"]
        until(lambda: any(re.search(rf"(?s)web is DOWN: .*clusport why {last}\n", text) for text in webhook.messages[1:]), lambda: webhook.messages)


if __name__ == "__main__":
    main()
