#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""clusport-notify: messages fit their receivers, Alertmanager follows the problems, and a silence mutes both."""

import email
import email.policy
import grp
import http.server
import json
import os
import re
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse

from alertmanager import Alertmanager, Receiver
from files import read, write, write_script
from harness import LIMIT, SOURCE, main, need, until
from scripted_adapter import NODES, PacemakerTest, fate, group, guid, resource
from webhook import NOTIFY, RETRY_AFTER_S, Webhook, notify_environment

SUBJECT = "Cluster prod: 200 groups are DOWN: node2 was lost"
BIG = [SUBJECT, *(f"- <größe&{number}> is DOWN: @{'語' * 80}" for number in range(200)), "Details: clusport why 7"]
PASSWORD_HASH = "$2b$04$NVtwYoLXhTxjWRuPf8Wj4.usC7soLzP.jaTKBmNnsCysC2I7FqFli"  # of "p@ss word"
# This runs a program whose requests all go to one URL, because Apprise knows the addresses of its services.
REDIRECTED = """import os, requests, runpy, sys
real, mock, sys.argv = requests.Session.request, sys.argv[1], sys.argv[2:]
requests.Session.request = lambda self, method, url, **options: real(self, method, mock, **options)
sys.path.insert(0, os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")"""
# This runs a program, and prints for each request how long it would wait for the answer.
TELLS_TIME_LIMITS = """import os, requests, runpy, sys
real, sys.argv = requests.Session.send, sys.argv[1:]
requests.Session.send = lambda *given, **options: print(options["timeout"][1]) or real(*given, **options)
sys.path.insert(0, os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")"""


def try_to_deliver(*attempt, program=(), folders=()):
    output = subprocess.run([*program, NOTIFY, "webhook", "--attempt"], input=json.dumps(attempt), stdout=subprocess.PIPE, text=True,
                            check=True, timeout=LIMIT, env=notify_environment(os.environ, *folders)).stdout
    return json.loads(output)


def deliver(*attempt, **options):
    error, *_ = try_to_deliver(*attempt, **options)
    assert not error, error


class MailHandler(socketserver.StreamRequestHandler):
    """Answers one command, or the "text" of a mail, with the server's code."""

    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.lower() == b"data\r\n":
                self.wfile.write(b"354 go on\r\n")
                line = b"text" + b"".join(iter(self.rfile.readline, b".\r\n"))
            code = self.server.code if re.match(self.server.command, line.lower(), re.S) else 250
            self.wfile.write(b"%d said\r\n" % code)


class BusyTopicHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = self.path.encode() + self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(429 if b"busy" in request else 200)
        self.end_headers()


def utc(ahead_s):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + ahead_s))


class Receivers(unittest.TestCase):
    def setUp(self):
        self.receiver = Receiver(self)

    def apprise(self, url, severity="critical", title="200 groups are DOWN"):
        need("apprise")
        deliver("apprise", url, [], BIG, severity, title, program=["/usr/bin/python3", "-Bc", REDIRECTED, self.receiver.url])
        return self.receiver.bodies and self.receiver.bodies.pop()

    def assert_fits(self, text, most):
        self.assertTrue(most / 2 < len(text.encode()) <= most, text)
        self.assertRegex(text, f"(?s)^(```\n)?{SUBJECT}\n.*\\.\\.\\.\n{BIG[-1]}(?(1)\n```)$")

    def test_a_pager_gets_only_alarms(self):
        for severity, level in ("critical", "critical"), ("warning", "warning"), ("test", "info"):
            payload = json.loads(self.apprise("pagerduty://key@api", severity))["payload"]
            self.assert_fits(payload["summary"], 1024)
            self.assertEqual(payload["severity"], level)
        self.assertFalse(self.apprise("pagerduty://key@api", "ok") or self.apprise("opsgenie://key", "info"))

    def test_each_alarm_is_an_incident_of_its_own_at_splunk(self):
        need("apprise")
        if subprocess.run(["/usr/bin/python3", "-Bc", "import apprise.plugins.splunk"],
                          capture_output=True).returncode != 0:
            self.skipTest("Splunk On-Call needs Apprise 1.9")
        first, second = (json.loads(self.apprise("splunk://route@key/prod")) for _ in range(2))
        self.assertEqual(first["message_type"], "CRITICAL")
        self.assertRegex(first["entity_id"], "^prod/.")
        self.assertNotEqual(first["entity_id"], second["entity_id"])
        self.assertFalse(self.apprise("splunk://route@key/prod", "ok"))

    def judge(self, channel, url):
        """Returns whether a failed attempt counts as a refusal, and the time to wait."""
        error, *verdict = try_to_deliver(channel, url, [], [SUBJECT], program=["/usr/bin/python3", "-B"])
        self.assertTrue(error)
        return verdict

    def test_an_outage_is_no_refusal_which_later_messages_could_overtake(self):
        need("apprise")
        webhook = Webhook(self)
        urls = {"webhook": webhook.url, "apprise": webhook.url.replace("http", "json", 1)}
        for channel, url in urls.items():
            self.assertEqual(self.judge(channel, url), [False, 0], channel)
        webhook.start()
        for webhook.status, verdict in (503, [False, 0]), (429, [False, RETRY_AFTER_S]), (400, [True, 0]):
            for channel, url in urls.items():
                self.assertEqual(self.judge(channel, url), verdict, (channel, webhook.status))

    def test_a_busy_mail_server_behind_apprise_has_not_refused(self):
        need("apprise")
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), MailHandler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        url = f"mailto://127.0.0.1:{server.server_address[1]}?from=a@example.org&to=b@example.org"
        for server.command, server.code, is_refusal in ((b"mail", 451, False), (b"mail", 552, True),
                                                        (b"rcpt", 550, True), (b"rcpt", 452, True)):
            self.assertEqual(self.judge("apprise", url), [is_refusal, 0])
        server.command, server.code = b"text.*full@", 452
        self.assertEqual(self.judge("apprise", url + ",full@example.org"), [True, 0])

    def test_slow_targets_of_apprise_leave_time_for_the_last(self):
        need("apprise")
        url = self.receiver.url.replace("http", "ntfy", 1) + "/a/b/c?mode=private"
        *limits, _ = subprocess.run(
            ["/usr/bin/python3", "-Bc", TELLS_TIME_LIMITS, NOTIFY, "webhook", "--attempt"], check=True,
            input=json.dumps(["apprise", url, [], [SUBJECT]]), stdout=subprocess.PIPE, text=True,
            timeout=LIMIT, env=notify_environment(os.environ)).stdout.splitlines()
        self.assertEqual(list(map(float, limits)), [15, 4, 4])

    def test_one_busy_target_of_apprise_does_not_hold_up_the_others(self):
        need("apprise")
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), BusyTopicHandler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        for topics, is_refusal in ("busy", False), ("busy/free", True), ("free/busy", True):
            url = f"ntfy://127.0.0.1:{server.server_address[1]}/{topics}?mode=private"
            self.assertEqual(self.judge("apprise", url), [is_refusal, 0], topics)

    def test_short_messages_and_chats(self):
        self.assert_fits(urllib.parse.parse_qs(self.apprise(f"twilio://AC{'a' * 32}:{'b' * 32}@15555550100/15555550101"))["Body"][0], 160)
        content = json.loads(self.apprise(f"discord://{'1' * 24}/{'t' * 64}"))["content"]
        title, text = content.split("\r\n")
        self.assertEqual(title, "200 groups are DOWN")
        self.assert_fits(text, 2000 - len(title) - 2)

    def test_a_title_has_no_markup(self):
        body = json.loads(self.apprise("json://127.0.0.1", "ok", "<!here> @all *b* _my_db_ runs again"))
        self.assertEqual((body["title"], body["type"]), ("here all b my_db runs again", "success"))

    def test_webhooks(self):
        for path, most in (("/hook?to=/slack", 4000), ("/api/webhooks/1/key/slack", 2000),
                           ("/api/webhooks/1/key/slack?thread_id=2", 2000)):
            deliver("webhook", self.receiver.url + path, [], BIG, "critical")
            body = json.loads(self.receiver.bodies.pop())
            self.assertEqual(list(body), ["text"])
            self.assert_fits(body["text"], most)

    def test_slack_gets_entities_and_mattermost_none(self):
        for path, text in (("/services/T/B/key", "&lt;!here&gt; a &amp;&amp; b"),
                           ("/chat/hooks/key?a=b", "<\u200b!here> a && b")):
            deliver("webhook", self.receiver.url + path, [], ["<!here> a && b"])
            self.assertEqual(json.loads(self.receiver.bodies.pop()), {"text": f"```\n{text}\n```"})

    def test_teams_gets_a_card(self):
        path = "/powerautomate/automations/direct/workflows/1/triggers/manual/paths/invoke?sig=key"
        deliver("webhook", self.receiver.url + path, [], BIG, "critical")
        body = json.loads(self.receiver.bodies.pop())
        self.assert_fits(body["text"], 4000)
        card, = body["attachments"]
        self.assertEqual((body["type"], card["contentType"], card["content"]["type"]),
                         ("message", "application/vnd.microsoft.card.adaptive", "AdaptiveCard"))
        lines = [run["text"] for block in card["content"]["body"] for run in block["inlines"]]
        self.assertEqual(lines[:2], BIG[:2])
        self.assert_fits("\n".join(lines), 4000)

    def test_a_message_does_not_wait_for_the_whole_notifier_to_load(self):
        attempt = ["webhook", self.receiver.url, [], BIG, "critical"]
        environment = {**notify_environment(os.environ), "PYTHONPROFILEIMPORTTIME": "1"}
        done = subprocess.run([NOTIFY, "webhook", "--attempt"], input=json.dumps(attempt),
                              capture_output=True, text=True, timeout=LIMIT, env=environment)
        self.assertEqual(len(self.receiver.bodies), 1, done.stdout)
        self.assertCountEqual(re.findall(r"clusport_notify\.(\w+)", done.stderr),
                              ["attempt", "channels", "text"])

    def test_mail(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        write_script(f"{folder}/sendmail", f"cat >{folder}/mail")
        deliver("mail", "root", ["root"], [SUBJECT + " and more" * 100, *BIG[1:]], "critical", folders=[folder])
        mail = email.message_from_string(read(f"{folder}/mail"), policy=email.policy.default)
        self.assertEqual((mail["X-ClusPort-Severity"], mail["Importance"]), ("critical", "high"))
        self.assertRegex(mail["Subject"], f"^{SUBJECT}( and| more){{40,50}} \\.\\.\\.$")
        self.assertIn(BIG[-2], read(f"{folder}/mail"))


class Notified(PacemakerTest):
    def setUp(self):
        super().setUp()
        self.folder, self.webhook = self.service.folder, Webhook(self)
        self.webhook.start()
        write_script(f"{self.folder}/crm_mon", "exit 102")
        self.environment = notify_environment(os.environ, self.folder)
        self.service.options += ["--read-group", grp.getgrgid(65534).gr_name] * (os.geteuid() == 0)
        self.start(groups=[group(name, owner="2") for name in ("web", "db")],
                   resources=[resource(f"{name}R", name, node="2") for name in ("web", "db")])

    def notify(self, channel, url):
        os.chmod(config := write(f"{self.folder}/{channel}.conf", f"{channel.upper()}={url}\nHEARTBEAT={self.webhook.url}\n"), 0o600)
        process = self.spawn_program(NOTIFY, channel, "--config", config, env=self.environment, stderr=None)
        self.addCleanup(process.wait, LIMIT)
        self.addCleanup(process.terminate)
        return process

    def await_heartbeats(self, count):
        """Each notifier has its first when it begins to send."""
        until(lambda: len(self.webhook.visits) >= count, "the heartbeat")

    def change(self, name, state, node="2", **more):
        self.report(groups=[group(name, state, node)], resources=[resource(f"{name}R", name, state, node)], **more)

    def command(self, *arguments):
        result = subprocess.run([NOTIFY, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT,
                                env=self.environment)
        return result.returncode, result.stdout


class Alerts(Notified):
    def setUp(self):
        super().setUp()
        self.manager = Alertmanager(self, self.folder)
        self.sender = self.notify("alertmanager", self.manager.url)
        self.await_heartbeats(1)
        self.causes = dict.fromkeys([guid("web"), "2"], {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "node2",
                                                         "key": "loss"})

    def replace_sender(self, setting=""):
        self.sender.kill()
        self.sender = self.notify("alertmanager", f"{self.manager.url}\n{setting}")

    def test_the_page_for_a_lost_node_ends_with_the_failover(self):
        self.change("db", "Online", "1")
        self.change("web", "Offline", nodes=[{**NODES[1], "state": "Down"}])
        self.assertEqual(self.manager.await_notifications(1), ["firing critical node:node2"])
        alert, = self.manager.firing()
        self.assertIn("web is DOWN", alert["annotations"]["summary"])
        self.assertGreater(alert["endsAt"], utc(300 * 86400))
        self.manager.stop()
        self.replace_sender()
        self.change("web", "Online", "3")
        self.manager.start()
        self.assertCountEqual(self.manager.await_notifications(3)[1:],
                              ["resolved critical node:node2", "firing warning node:node2"])
        alert, = self.manager.firing()
        self.assertNotIn("DOWN", alert["annotations"]["summary"])
        self.manager.stop()
        self.report(nodes=NODES)
        self.replace_sender()
        self.manager.start()
        self.assertEqual(self.manager.await_notifications(4)[3:], ["resolved warning node:node2"])

    def test_a_fencing_ends_the_page_of_the_node_that_was_cut_off(self):
        def fence(error):
            self.send(report="fenced", id="f" + error, node="node3", action="off", error=error,
                      succeeded=not error, ago_ms=0, duration_ms=10)
        labels = {"alertname": "ClusPort", "cluster": "prod", "node": "node3", "problem": "sight",
                  "severity": "critical"}
        deliver("alertmanager", self.manager.url, [], [], "", "", [{"labels": labels}])
        self.causes["3"] = {**self.causes["2"], "summary": "node3 was lost", "node": "node3"}
        self.report(nodes=[{**NODES[2], "state": "Down", "fencing": "failed"}])
        fence("No route to host")
        self.assertEqual(self.manager.await_notifications(2),
                         ["firing critical sight", "firing critical node:node3"])
        fence("")
        self.report(nodes=[{**NODES[2], "state": "Down", "fencing": "none"}])
        until(lambda: "resolved critical sight" in self.manager.notifications())

    def test_three_outages_page_three_times_also_beside_a_warning(self):
        def about(key):
            return [each.removesuffix(f" {key}") for each in self.manager.notifications()
                    if each.endswith(key)]
        self.causes = {}
        self.replace_sender("QUIET=1")
        self.forecast(groups=[fate("db", "node2", None, summary="db is banned")])
        self.assertEqual(self.manager.await_notifications(1), ["firing warning group:db"])
        self.replace_sender()
        pages = []
        for state, page in [("Failed", "firing critical"), ("Online", "resolved critical")] * 3:
            for name in "web", "db":
                self.change(name, state)
            pages.append(page)
            until(lambda: about("group:web") == about("group:db")[1:] == pages,
                  self.manager.notifications)
        until(lambda: about("flapping:web") == ["firing warning"], self.manager.notifications)

    def test_a_password_and_a_private_ca(self):
        need("openssl")
        key, certificate = f"{self.folder}/key.pem", f"{self.folder}/ca.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                        "-out", certificate], check=True, capture_output=True)
        web = write(f"{self.folder}/web.yml", json.dumps({
            "tls_server_config": {"cert_file": certificate, "key_file": key},
            "basic_auth_users": {"ops": PASSWORD_HASH}}))
        self.manager.stop()
        self.manager.start(f"--web.config.file={web}")

        def attempt(password):
            url = f"https://ops:{password}@{self.manager.address}"
            os.chmod(config := write(f"{self.folder}/tls.conf", f"ALERTMANAGER={url}"), 0o600)
            code, output = self.command("alertmanager", "--config", config, "--test")
            self.assertNotIn(password, output)
            return f"{code} {output}"
        self.assertRegex(attempt("p%40ss%20word"), "^1 .*certificate verify failed")
        self.environment["SSL_CERT_FILE"] = certificate
        self.assertRegex(attempt("mistyped"), "^1 .*status 401")
        self.assertEqual(attempt("p%40ss%20word"), "0 ")

    def test_a_silenced_or_dead_cluster_does_not_look_healed(self):
        self.change("db", "Failed")
        self.manager.await_notifications(1)
        self.command("silence", "1h")
        self.replace_sender()
        self.await_heartbeats(2)
        self.command("silence", "off")
        until(lambda: not json.loads(read(f"{self.service.socket}.silence"))["until"])
        self.service.kill()
        self.assertEqual(self.manager.await_notifications(2), ["firing critical group:db", "firing critical sight"])
        self.replace_sender()
        self.report(**self.first)
        self.service.start()
        self.assertCountEqual(self.manager.await_notifications(4)[2:], ["resolved critical group:db", "resolved critical sight"])

    def test_a_clock_that_is_ahead_resolves_too(self):
        alert = {"labels": {"problem": "any", "severity": "warning"}, "startsAt": utc(-60) + "Z"}
        deliver("alertmanager", self.manager.url + "/", [], [], "", "", [alert])
        self.manager.await_notifications(1)
        deliver("alertmanager", self.manager.url + "/api/v2/alerts", [], [], "", "", [{**alert, "endsAt": utc(4) + "Z"}])
        self.assertEqual(self.manager.await_notifications(2), ["firing warning any", "resolved warning any"])

    def test_the_test_and_the_sample(self):
        self.assertEqual(self.command("alertmanager", "--config", f"{self.folder}/alertmanager.conf", "--test"), (0, ""))
        self.assertEqual(self.manager.await_notifications(1), ["firing warning test"])
        self.assertLess(self.manager.firing()[0]["endsAt"], utc(600))
        subprocess.run(["amtool", "config", "routes", "test", f"--config.file={SOURCE}/packaging/monitoring/alertmanager.yml",
                        "--verify.receivers=pager", "severity=critical"], check=True, stdout=subprocess.DEVNULL)

    def test_the_sample_quotes_a_firing_alert(self):
        templates = re.findall(r"^ +(?:title|description): '(.*)'$", read(f"{SOURCE}/packaging/monitoring/alertmanager.yml"), re.M)
        for status, expected in ("firing", "second"), ("resolved", "first"):
            alerts = [{"status": "resolved", "annotations": {"summary": "first"}}, {"status": status, "annotations": {"summary": "second"}}]
            data = write(f"{self.folder}/alerts.json", json.dumps({"alerts": alerts}))
            titles = subprocess.check_output(["amtool", "template", "render", f"--template.glob={self.folder}/*.tmpl", f"--template.data={data}",
                                              "--template.text=" + "\n".join(templates)], text=True)
            self.assertEqual([title.split()[-1] for title in titles.splitlines()], [expected] * 2)


class Silence(Notified):
    def test_the_command(self):
        for length in "0s", "2", "8d", "forever", "1,500h", "", "9" * 5000 + "h":
            self.assertRegex("%d %s" % self.command("silence", length), "^1 .*at most 7 days")
        self.assertNotIn("silence", self.json("status"))
        earliest = utc(5400)
        self.assertRegex(self.command("silence", "--reason", "new\ndisks " + "😀" * 5000, "1h30m")[1], "cluster's messages are silenced until")
        silence = self.json("status")["silence"]
        self.assertTrue(earliest <= silence["until"][:19] <= utc(5400) and silence["by"], silence)
        self.assertRegex(silence["reason"], "^new disks 😀+$")
        self.command("silence", "1h", "--reason", 'new "disks" at https://a:Tr0ub4dor@nas, password=Tr0ub4dor')
        self.assertEqual(self.json("status")["silence"]["reason"], 'new "disks" at https://***@nas, password=***')
        self.assertEqual(self.command("silence", "off")[0], 0)
        self.assertNotIn("silence", self.json("status"))

    @unittest.skipUnless(os.geteuid() == 0, "only root can ask as another user")
    def test_a_reader_cannot_silence(self):
        # These reach the programs in root's home too. Without the last, access() ignores the capability.
        find_program = ["--inh-caps=+dac_override", "--ambient-caps=+dac_override", "--securebits=+no_setuid_fixup"]
        result = subprocess.run(["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", *find_program, NOTIFY, "silence", "1h"],
                                capture_output=True, text=True, timeout=LIMIT,
                                env={"PYTHONDONTWRITEBYTECODE": "1", **{name: self.environment[name] for name in ("CLUSPORT_SOCKET", "PATH")}})
        self.assertRegex(f"{result.returncode} {result.stderr}", "^1 .*needs permission to change the cluster")
        self.assertNotIn("silence", self.json("status"))

    def test_afterwards_one_message_says_what_is_still_wrong(self):
        self.command("silence", "1h")
        for name in "web", "db":
            self.change(name, "Failed")
        self.notify("webhook", self.webhook.url)
        self.await_heartbeats(1)
        end = time.monotonic() + 9
        self.command("silence", "10s")
        self.assertRegex(self.webhook.await_messages(1)[0], "db, web are DOWN")
        self.assertGreater(self.webhook.times[0], end)
        self.assertNotIn("silence", self.json("status"))
        self.report(**self.first)
        self.assertRegex(self.webhook.await_messages(2)[1], "db, web run.* again")

    def test_it_holds_without_the_service_and_after_a_reboot(self):
        first = self.notify("webhook", self.webhook.url)
        self.await_heartbeats(1)
        end = time.monotonic() + 29
        self.command("silence", "30s")
        until(lambda: os.path.exists(f"{self.service.socket}.silence"))
        first.kill()
        self.service.kill()
        self.notify("webhook", f"{self.webhook.url}\nQUIET=1")  # this machine may really have just booted
        self.assertIn("cannot see the cluster", self.webhook.await_messages(1)[0])
        self.assertGreater(self.webhook.times[0], end)
        self.assertIn("Only its own messages are silenced", self.command("silence", "1h")[1])
        self.report(**self.first)
        self.service.start()
        until(lambda: any("sees the cluster again" in text for text in self.webhook.messages), lambda: self.webhook.messages)


if __name__ == "__main__":
    main()
