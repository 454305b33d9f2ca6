#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The page of `clusport serve` in a browser: test_page.py BUILD [TEST...]

page_picture.py makes the picture that README.md shows."""

import base64
import contextlib
import http.server
import json
import os
import signal
import socket
import subprocess
import threading
import unittest

from browser import Browser
from commands import run
from files import write_script
from harness import CLUSPORT, LIMIT, main, until
from scripted_adapter import NODES, PacemakerTest, fate, group, guid, resource
from service import Service
from webhook import NOTIFY, notify_environment

HOSTILE = "<img src=x onerror=alert(1)>"
MINUTE_MS = 60_000


def serve(listen="127.0.0.1:0"):
    process = subprocess.Popen([CLUSPORT, "serve", "--listen", listen], stdout=subprocess.PIPE, text=True)
    return process, process.stdout.readline().strip()


def end(process):
    process.terminate()
    process.wait(LIMIT)
    process.stdout.close()


def done(*arguments):
    result = run(*arguments)
    if result.returncode != 0:
        raise AssertionError(f"{arguments}: {result.stdout}{result.stderr}")


class Proxy(http.server.ThreadingHTTPServer):
    """Has the page at /cluster/, behind a password. `paths` are the requests that it has passed on.
    Requests for incidents hang while `passes_incidents` is clear."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.headers["Authorization"] != "Basic " + base64.b64encode(b"anna:secret").decode():
                self.send_response(401)
                self.send_header("WWW-Authenticate", 'Basic realm="cluster"')
                self.end_headers()
            elif not self.path.startswith("/cluster/"):
                self.send_error(404)
            else:
                if "/incidents?" in self.path:
                    self.server.passes_incidents.wait()
                self.server.paths.append(self.path.removeprefix("/cluster"))
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.port)) as inner:
                    inner.sendall(f"GET {self.path.removeprefix('/cluster')} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
                    while data := inner.recv(65536):
                        self.wfile.write(data)

        def log_message(self, *_):
            pass

    def __init__(self, url):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.port, self.paths = int(url.split(":")[2].rstrip("/")), []
        self.passes_incidents = threading.Event()
        self.passes_incidents.set()
        self.url = f"http://anna:secret@127.0.0.1:{self.server_port}/cluster/"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def end(self):
        self.passes_incidents.set()
        self.shutdown()
        self.server_close()


class Page(unittest.TestCase):
    def setUp(self):
        self.service = Service()
        self.service.start()
        self.addCleanup(self.service.close)
        self.gateway, self.url = serve()
        self.addCleanup(lambda: end(self.gateway))
        self.browser = Browser()
        self.addCleanup(self.browser.end)
        self.browser.open(self.url, 1200)
        self.browser.wait_for_text("cluster", "testcluster")
        self.browser.run("window.isSamePage = true")
        self.browser.run("$('events').open = true")  # a click could miss while the page still grows

    def tearDown(self):
        self.assertTrue(self.browser.run("window.isSamePage"), "the page was loaded again")

    def watch(self, expression):
        """Collects in the page's `seen` each value that the expression takes from now on."""
        self.browser.run(f"""window.seen = [];
            new MutationObserver(() => (value => value !== seen.at(-1) && seen.push(value))({expression}))
                .observe(document, {{subtree: true, childList: true, characterData: true}})""")

    def test_the_advice_is_steady_while_starts_fail(self):
        starts = f"{self.service.folder}/starts"
        os.mkfifo(starts)  # each start lasts until the test lets it fail
        done("group", "create", "web")
        done("resource", "create", "server", "--group", "web", "--type", "Generic Script", "ScriptFilepath=" +
             write_script(f"{self.service.folder}/agent", f"[ $1 != Online ] || {{ cat {starts}; false; }}"))
        self.browser.wait_for_text("group-list", "server")
        advice = "$('problem-list').innerText.match(/What to do.*/)?.[0] ?? ''"
        run("group", "online", "web")
        for count in range(1, 6):
            with open(starts, "w", encoding="ascii"):
                pass
            until(lambda: (json.loads(run("why", "--format", "json").stdout or "{}").get("incident") or {}).get("count") == count)
            if count == 2:
                self.browser.wait_for(advice)
                self.watch(advice)
        self.browser.wait_for_text("problem-list", "after 4 restarts")
        self.browser.wait_for_text("group-list", "OnlinePending")
        self.assertEqual(self.browser.run("seen"), [
            "What to do: It keeps failing. Fix the cause, or end the attempts with 'clusport group offline web'."])
        run("group", "offline", "web")
        with contextlib.suppress(OSError):
            os.close(os.open(starts, os.O_WRONLY | os.O_NONBLOCK))

    def create_server(self, script="true"):
        done("group", "create", "web")
        done("resource", "create", "server", "--group", "web", "--type", "Generic Script",
             "ScriptFilepath=" + write_script(f"{self.service.folder}/agent", script))

    def test_a_crash_loop_is_one_problem(self):
        def crash(count):
            done("resource", "fail", "server")
            until(lambda: (i := json.loads(run("why", "--format", "json").stdout or "{}").get("incident")) and i["ended"] and i["count"] == count)
            return json.loads(run("status", "--format", "json").stdout)["problems"]
        self.create_server()
        done("resource", "set", "server", "RestartThreshold=100")
        done("group", "online", "web", "--wait")
        self.assertEqual(crash(1), [])
        first, = crash(2)
        self.assertEqual((first["key"], first["kind"], first["severity"], first["incidents"]), ("group:web", "crash-loop", "warning", [1]))
        self.browser.wait_for_text("problem-list", "web keeps failing")
        self.watch("$('verdict').innerText.slice(2)")
        later, = crash(3)
        self.assertEqual((later["key"], later["since"]), (first["key"], first["since"]))
        self.browser.wait_for_text("incident-list", "(3×)")
        self.assertEqual(self.browser.run("seen"), ["1 problem"])
        self.assertIn("What to do: Fix the cause of the failures.", run("why", "web").stdout)
        done("group", "offline", "web", "--wait")
        self.browser.wait_for_text("verdict", "No problems")

    def test_a_renamed_group_keeps_its_problem(self):
        def read_problem():
            problem, = json.loads(run("status", "--format", "json").stdout)["problems"]
            return [problem[field] for field in ("key", "since", "cause", "advice", "incidents")]
        self.create_server("[ $1 != Online ]")
        done("resource", "set", "server", "RestartAction=0")
        run("group", "online", "web", "--wait")
        self.browser.wait_for_text("problem-list", "lets it try again")
        _, *before = read_problem()
        done("group", "rename", "web", "shop")
        self.assertEqual(read_problem(), ["group:shop", *before])
        self.assertRegex(self.browser.wait_for_text("problem-list", "shop is DOWN"), "(?s)Since .*What to do: .*Open incident 1")

    def test_times_are_in_the_zone_of_the_browser(self):
        self.browser.call("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        self.browser.call("Page.navigate", url=self.url + "?tokyo")
        self.browser.wait_for("location.search && document.getElementById('cluster')?.innerText === 'testcluster'")
        self.browser.run("window.isSamePage = true")
        self.assertRegex(self.browser.run("withLocalTimes('between 2026-01-31 10:16:02 UTC and 2026-01-31 11:16:03 +0100: 2026-01-31 10:00:00')"),
                         r"^between \D*31.* 19:16:02 and \D*31.* 19:16:03: 2026-01-31 10:00:00$")
        self.create_server()
        done("group", "online", "web", "--wait")
        done("resource", "fail", "server")
        self.assertNotRegex(self.browser.wait_for_text("group-list", "last failure at"), r"\d{4}-\d\d-\d\d")

    def test_changes_appear(self):
        done("group", "create", "web")
        done("resource", "create", "server", "--group", "web", "--type", "Generic Script",
             "ScriptFilepath=" + write_script(f"{self.service.folder}/agent", "[ $1 != Online ]"))
        self.assertIn("Generic Script", self.browser.wait_for_text("group-list", "server"))
        self.assertIn("No problems", self.browser.run("document.getElementById('summary').innerText"))
        run("group", "online", "web")
        self.assertIn("server", self.browser.wait_for_text("problem-list", "Online gave exit code 1"))
        self.browser.wait_for_text("summary", "1 problem")
        self.browser.wait_for_text("event-list", "Online gave exit code 1")

    def test_the_core_group_counts_only_with_resources(self):
        done("group", "create", "web")
        self.assertNotIn("Cluster Group", self.browser.wait_for_text("group-list", "web"))
        self.assertIn("0 of 1 group online", self.browser.text("counts"))
        done("resource", "create", "app", "--group", "Cluster Group", "--type", "ocf:heartbeat:Dummy")
        self.browser.wait_for_text("group-list", "Cluster Group")
        self.assertIn("0 of 2 groups online", self.browser.text("counts"))

    def test_more_tabs_than_a_browser_has_connections(self):
        tabs = [self.browser.session]
        for _ in range(7):
            self.browser.add_tab()
            self.browser.open(self.url, 1200)
            self.browser.wait_for_text("cluster", "testcluster")
            self.browser.run("window.isSamePage = true; $('events').open = true")
            tabs.append(self.browser.session)
        done("group", "create", "everywhere")
        for self.browser.session in tabs:
            self.browser.wait_for_text("event-list", "everywhere")
            self.browser.wait_for_text("group-list", "everywhere")
            self.assertEqual(self.browser.text("connection"), "")

    def test_a_failure_is_not_buried(self):
        """Other changes push the events of a failed start beyond the first revisions that the page reads."""
        done("group", "create", "web")
        done("resource", "create", "server", "--group", "web", "--type", "Generic Script",
             "ScriptFilepath=" + write_script(f"{self.service.folder}/agent", "[ $1 != Online ]"))
        done("resource", "set", "server", "--common", "RestartAction=0")
        run("group", "online", "web", "--wait")
        for number in range(510):
            done("registry", "set", "noise", "n", str(number))
        self.browser.open(self.url + "?again", 1200)
        self.browser.wait_for("location.search && document.querySelector('#problem-list li')")
        self.browser.run("window.isSamePage = true")
        self.browser.wait_for_text("incident-list", "web")
        self.browser.wait_for("/Since \\d+.\\d\\d.\\d\\d \\(/.test($('problem-list').innerText)")
        self.assertEqual(self.browser.run("$('event-list').children.length"), 0)
        self.browser.click("#events summary")
        self.browser.wait_for_text("event-list", "Online gave exit code 1")

    def test_a_short_journal_and_another_history(self):
        self.service.options = "--keep-changes", "5"
        self.service.restart(signal.SIGTERM)
        backup = f"{self.service.folder}/backup"
        os.mkdir(backup, 0o700)
        done("backup", backup)
        done("group", "create", "web")
        done("resource", "create", "app", "--group", "web", "--type", "ocf:heartbeat:Dummy")
        for verb in "online", "offline":
            done("group", verb, "web", "--wait")
        for number in range(20):
            done("registry", "set", "noise", "n", str(number))
        self.service.restart(signal.SIGTERM)
        self.assertNotIn("incident.", run("watch", "--since", "0", "--timeout", "0").stdout)
        self.browser.open(self.url + "?again", 1200)
        self.browser.wait_for("location.search && document.querySelector('#group-list .mark') && $('timeline-note').innerText === ''")
        self.browser.run("window.isSamePage = true")
        self.assertEqual(self.browser.run("document.querySelectorAll('#group-list .is-online').length"), 0)
        done("backup", "--restore", backup)
        self.browser.wait_for_text("no-incidents", "No incident is recorded")

    def test_stretches(self):
        """A bar has ten characters here, for the times 0 to 9. Each is the first letter of its look, in capitals for Online."""
        def incident(begin, end, outcome, **more):
            return {"time": {"from": begin, "to": end}, "outcome": outcome, "planned": outcome == "offline", "downtime_ms": 1, "count": 1, **more}

        stop = incident(2, 3, "offline")
        for expected, state, changes_from, given in (
                ("OOOOOOOOOO", "Online", 0, {}),
                ("??????OOOO", "Online", 6, {}),
                ("???ooOOOOO", "Online", 0, {"changes": [{"time": 3, "old": None}, {"time": 5, "old": "Offline"}]}),
                ("???OOddOOO", "Up", 0, {"changes": [{"time": t, "old": old} for t, old in ((1, None), (3, "Down"), (5, "Up"), (7, "Down"))]}),
                ("???ddddddd", "Down", 0, {"changes": [{"time": 3, "old": None}]}),
                ("OOOppOOOOO", "Up", 0, {"incidents": [incident(3, 4, "offline")],
                                         "changes": [{"time": 3, "old": "Up"}, {"time": 5, "old": "Down"}]}),
                ("OOpOOOOddd", "Down", 0, {"incidents": [stop], "changes": [{"time": 7, "old": "Up"}]}),
                ("OOOggOOOOO", "Online", 0, {"gaps": [{"from": 3, "to": 5}]}),
                ("??dOOOOOOO", "Online", 8, {"incidents": [incident(2, 3, "moved")]}),
                ("??d?????oo", "Offline", 8, {"incidents": [incident(2, 3, "superseded")]}),
                ("??pooooooo", "Offline", 8, {"incidents": [stop]}),
                ("??p?????OO", "Online", 8, {"incidents": [stop]}),
                ("??p??poooo", "Offline", 8, {"incidents": [stop, incident(5, 6, "offline")]}),
                ("OOpoooOOOO", "Online", 0, {"incidents": [stop], "changes": [{"time": 2, "old": "Online"}, {"time": 6, "old": "Offline"}]}),
                ("OOOOdddddd", "Offline", 0, {"incidents": [incident(4, 99, "ongoing")], "changes": [{"time": 5, "old": "Online"}]})):
            known = {"state": state, "changesFrom": changes_from, "incidents": [], "changes": [], "gaps": [], **given}
            layers = self.browser.run(f"layersOf(stretchesOf({json.dumps(known)}), {{from: 0, to: 10}})")
            looks = [["?", *(look for look, runs in layers if any(left < x < right for left, right in runs))][-1] for x in range(50, 1000, 100)]
            self.assertEqual("".join("O" if look == "online" else look[0] for look in looks), expected, known)

    def test_durations_read_as_on_the_command_line(self):
        self.assertEqual(self.browser.run("[0, 99, 100, 2149, 9950, 119499, 119500, 3599999, 180000000].map(durationText)"),
                         ["0 s", "99 ms", "0.1 s", "2.1 s", "10 s", "119 s", "2 min 0 s", "1 h 0 min", "2 d 2 h"])
        bounds = [{"downtime_ms": 1200, "max_downtime_ms": 26000}, {"downtime_ms": 40000, "max_downtime_ms": 50000}, {"downtime_ms": 200}]
        self.assertEqual(self.browser.run(f"{json.dumps(bounds)}.map(downtimeOf)"), ["1.2 s to 26 s", "40 s", "0.2 s"])

    def test_a_silence_is_shown(self):
        self.assertEqual(self.browser.text("silence"), "")
        subprocess.run([NOTIFY, "silence", "2h", "--reason", HOSTILE], check=True, capture_output=True, timeout=LIMIT,
                       env=notify_environment(os.environ))
        self.browser.wait_for_text("silence", HOSTILE)

    def test_names_are_text(self):
        done("group", "create", HOSTILE)
        done("resource", "create", HOSTILE + "<script>alert(2)</script>", "--group", HOSTILE, "--type", "ocf:heartbeat:Dummy")
        self.browser.wait_for_text("group-list", HOSTILE + "<script>alert(2)</script>")
        self.browser.wait_for_text("event-list", HOSTILE)
        done("group", "online", HOSTILE, "--wait")
        done("group", "offline", HOSTILE, "--wait", "--reason", HOSTILE + "!")
        self.browser.click("#incident-list a")
        self.browser.wait_for_text("incident-body", HOSTILE + "!")
        self.assertEqual(self.browser.run("document.querySelectorAll('img').length"), 0)
        self.assertEqual(self.browser.run("document.scripts.length"), 1)

    def test_a_phone_need_not_scroll_sideways(self):
        done("group", "create", "a-name-without-any-space" * 5)
        self.browser.wait_for_text("event-list", "a-name-without-any-space")
        self.browser.resize(360)
        self.assertEqual(self.browser.run("innerWidth"), 360)
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)

    def test_it_goes_on_after_an_interruption(self):
        self.service.end(signal.SIGTERM)
        self.browser.wait_for_text("connection", "The cluster service does not answer. Is clusportd running? ")
        self.browser.wait_for_text("node-list", "Up?")
        self.assertNotIn("1722", self.browser.run("document.body.innerText"))
        self.service.start()
        self.browser.wait_for("document.getElementById('connection').innerText === ''")
        end(self.gateway)
        self.browser.wait_for_text("connection", "No connection")
        done("group", "create", "meanwhile")
        self.gateway, _ = serve(self.url.split("/")[2])
        self.browser.wait_for("document.getElementById('connection').innerText === ''")
        self.browser.wait_for_text("event-list", "meanwhile")

    def test_each_view_says_who_is_away(self):
        done("group", "create", "web")
        done("resource", "create", "server", "--group", "web", "--type", "Generic Application", "CommandLine=/nonexistent")
        run("group", "online", "web")
        self.browser.wait_for_text("problem-list", "next start at")
        self.browser.wait_for("(a => a && !a.click())(document.querySelector('#problem-list a'))")  # each restart moves it
        self.browser.wait_for_text("incident-body", "so far")
        self.watch("$('connection').innerText")
        self.service.process.send_signal(signal.SIGSTOP)
        try:
            self.browser.wait_for_text("incident-doubt", "The cluster service does not answer")
            self.assertIn("The cluster service does not answer", self.browser.text("connection"))
        finally:
            self.service.process.send_signal(signal.SIGCONT)
        self.browser.wait_for("$('incident-doubt').textContent === ''")
        self.assertNotIn("(", "".join(self.browser.run("seen")))
        end(self.gateway)
        self.browser.wait_for_text("incident-doubt", "No connection to clusport serve")

    def test_a_frozen_server_is_not_taken_for_the_service(self):
        self.browser.wait_for_text("summary", "No problems")
        self.gateway.send_signal(signal.SIGSTOP)
        self.addCleanup(self.gateway.send_signal, signal.SIGCONT)
        self.assertIn("No connection to clusport serve", self.browser.wait_for_text("connection", "✕"))
        self.assertIn("State unknown", self.browser.text("summary"))

    def test_the_focus_passes_to_a_worse_mark(self):
        done("group", "create", "web")
        done("resource", "create", "app", "--group", "web", "--type", "Generic Application", "CommandLine=sleep 600")
        for verb in "online", "offline", "online":
            done("group", verb, "web", "--wait")
        self.browser.run("location.hash = 'range=month'; followAddress()")
        until(lambda: self.browser.run("record.hasIncidents"), "the month's incidents")  # until then the marks are the day's
        self.browser.wait_for("(mark => mark && !mark.focus())(document.querySelector('#group-list .mark.planned'))")
        done("resource", "fail", "app")
        self.browser.wait_for("!document.querySelector('#group-list .mark.planned')")
        self.assertTrue(self.browser.run("document.activeElement.matches('#group-list .mark')"))
        done("group", "offline", "web", "--wait")

    def test_from_no_group_to_the_incident_of_one(self):
        self.browser.wait_for_text("timeline", "clusport group create")
        for name in "Shop 1", "Shop 12", "İstanbul":
            done("group", "create", name)
            done("resource", "create", f"{name} app", "--group", name, "--type", "Generic Application", "CommandLine=sleep 600")
            for verb in "online", "offline":
                done("group", verb, name, "--wait")
        self.browser.wait_for_text("incident-totals", "3 incidents")
        self.assertNotIn("clusport group create", self.browser.text("timeline"))
        for search, names in ("shop", ["Shop 12", "Shop 1"]), ("istanbul", ["İstanbul"]), ("shop 1", ["Shop 1"]):
            self.browser.run(f"location.hash = new URLSearchParams({{search: '{search}'}}); followAddress()")
            self.assertEqual(self.browser.run("[...$('incident-list').querySelectorAll('b')].map(e => e.innerText)"), names)
        self.browser.run("$('incident-list').querySelector('a').focus()")
        self.browser.press("Enter", 13)
        self.browser.wait_for_text("incident-title", "Shop 1: offline")
        self.browser.run("window.isBack = new Promise(done => addEventListener('popstate', () => done(true))); null")
        self.browser.press("Escape", 27)
        self.assertTrue(self.browser.run("Promise.race([isBack, new Promise(done => setTimeout(done, 20000))])"))
        self.browser.wait_for("!$('incident').open && $('incident-list').contains(document.activeElement)")
        self.browser.run("history.back()")
        self.browser.wait_for("$('incident-list').innerText.includes('İstanbul') && !$('incident').open")


class ClusterInBrowser(PacemakerTest):
    """Shows a scripted cluster, through a proxy."""

    def setUp(self):
        super().setUp()
        self.lock = threading.Lock()
        self.browser = Browser()
        self.addCleanup(self.browser.end)

    def send(self, **report):
        """A long report is no single write, and the adapter's thread sends too."""
        with self.lock:
            super().send(**report)

    def open(self, fragment="", width=1200):
        gateway, url = serve()
        self.addCleanup(end, gateway)
        self.proxy = Proxy(url)
        self.addCleanup(self.proxy.end)
        self.browser.open(self.proxy.url + fragment, width)
        self.browser.wait_for("document.querySelector('#node-list .is-online') && $('timeline-note').innerText !== 'Reading the past …'")

    def wait_for_incident(self, number):
        until(lambda: self.service.run("why", str(number)).returncode == 0)


class Cluster(ClusterInBrowser):
    def report_groups(self, names, state, node):
        self.report(groups=[group(name, state, node) for name in names], resources=[resource(f"{name}-r", name, state, node) for name in names])

    def wait_for_look(self, name, minutes_ago, look):
        """Waits until the hour's bar of a group or node shows the look at that time."""
        self.browser.wait_for("""(lane => {
            lane.scrollIntoView({block: "center"});
            const r = lane.querySelector(".is-unknown").getBoundingClientRect();
            return document.elementsFromPoint(r.right - r.width * %f, r.y + 5).find(e => e.matches(".layer")).matches(".is-%s");
        })([...document.querySelectorAll("li.lane")].find(e => e.querySelector("b").innerText === "%s"))""" % (minutes_ago / 60, look, name))

    def red_summary(self) -> str:
        """Returns the part of the summary that has the colour of a critical problem."""
        return self.browser.run("""[$("summary"), ...$("summary").children]
            .filter(e => !e.children.length && getComputedStyle(e).color ===
                getComputedStyle(document.querySelector("#problem-list .bad")).color)
            .map(e => e.textContent).join("")""")

    def test_a_lost_node(self):
        names = "web", "db"
        self.start(groups=[group(name, owner="2") for name in names], resources=[resource(f"{name}-r", name, node="2") for name in names])
        self.open("#range=hour")
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss", "began_ago_ms": 8000,
                "steps": [{"kind": "notice", "text": "Corosync noticed it", "ago_ms": 8000, "duration_ms": 3000, "estimated": True}]}
        self.causes = dict.fromkeys(["2", *map(guid, names)], lost)
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.report_groups(names, "Offline", "2")
        self.browser.wait_for_text("problem-list", "are DOWN")  # a status that was read during the loss may lack the node
        self.assertRegex(self.browser.wait_for_text("problem-list", "Open outage"),
                         r"(?s)^✕ Critical\s+Since .*are DOWN: node2 was lost.*Affects: .*Open outage 1$")
        self.assertIn("1 problem · Quorum OK", self.browser.text("summary"))
        self.assertEqual(self.red_summary(), "✕ 1 problem")
        self.browser.wait_for("document.querySelectorAll('#group-list .lane > .row > .state.bad').length === 2")
        self.send(report="fenced", id="f1", node="node2", action="reboot", succeeded=True, error="", reason="it is gone", executor="node1",
                  origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        self.report_groups(names, "Online", "3")
        self.assertNotIn("DOWN", self.browser.wait_for_text("problem-list", "Warning"))

        # Ten minutes pass.
        self.browser.run(f"now = () => Date.now() + {10 * MINUTE_MS}; showAll()")
        for name, minutes_ago, look in ("web", 5, "online"), ("web", 10, "down"), ("web", 30, "unknown"), ("node2", 5, "down"), ("node1", 5, "online"):
            self.wait_for_look(name, minutes_ago, look)

        self.browser.click("#group-list .mark")
        self.assertRegex(self.browser.wait_for_text("incident-body", "Corosync noticed it"), r"(?s)\(estimated\)\s+3\.0 s.*waited for the cluster to fence node2.*Other groups affected")
        notice, wait = self.browser.run("[...document.querySelectorAll('.span')].slice(0, 2).map(e => e.getBoundingClientRect().toJSON())")
        self.assertAlmostEqual(notice["right"], wait["left"], delta=1)
        self.assertGreater(wait["width"], notice["width"])
        address, title = self.browser.run("[location.hash, $('incident-title').innerText]")
        self.browser.run("history.back()")
        self.browser.wait_for("!$('incident').open")
        self.browser.open(self.proxy.url + "?shared" + address, 360)
        self.browser.wait_for("location.search")
        self.browser.wait_for_text("incident-title", title)
        self.assertTrue(self.browser.run("$('incident').scrollWidth <= $('incident').clientWidth && document.documentElement.scrollWidth <= 360"))
        for fragment, text in ("outage=1", "Affected groups"), ("incident=99", "no such incident"), ("outage=" + "9" * 23, "no such outage"), ("incident=" + "9" * 23, "no such incident"), ("outage=<b>", "no such outage"):
            self.browser.run(f"location.hash = '{fragment}'")
            self.browser.wait_for_text("incident-body", text)
        self.browser.run("location.hash = 'outage=1'")
        first = self.browser.wait_for("$('incident-body').querySelector('.facts')?.innerText")
        self.browser.wait_for(f"$('incident-body').querySelector('.facts').innerText !== {json.dumps(first)}")  # its time runs on

    def test_a_missing_incident_is_read_again_only_when_it_exists(self):
        self.start(groups=[group("web")], resources=[resource("web-r", "web")])
        self.open("#incident=1")
        self.browser.wait_for_text("incident-body", "no such incident")
        self.browser.run("updateOpenIncident(record)")
        self.assertEqual(sum("id=1" in path for path in self.proxy.paths), 1)
        self.report_groups(["web"], "Failed", "1")
        self.browser.wait_for_text("incident-title", "web")

    def test_an_outage_lists_all_groups_and_the_advice(self):
        names = [f"g{n}" for n in range(57)]
        self.start(groups=[group(name, owner="2") for name in names], resources=[resource(f"{name}-r", name, node="2") for name in names])
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss"}
        self.causes = dict.fromkeys(["2", *map(guid, names)], lost)
        self.report(nodes=[{**NODES[1], "state": "Down", "fencing": "pending"}])
        self.report_groups(names, "Offline", "2")
        self.send(report="fenced", id="f1", node="node2", action="reboot", succeeded=False, error="it timed out", reason="it is gone",
                  executor="node1", origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        self.report(nodes=[{**NODES[1], "state": "Down", "fencing": "failed"}])
        self.open("#outage=1")
        for text in "Show 7 more", "What to do: Repair the fencing device":
            self.browser.wait_for_text("incident-body", text)
        self.assertIn("What to do: Repair the fencing device", self.service.run("why", "node2").stdout)
        self.browser.run("$('incident-body').querySelector('.more button').focus()")
        self.browser.press("Enter", 13)
        self.browser.wait_for("$('incident-body').querySelectorAll('a.entry').length === 57")
        self.assertTrue(self.browser.run("document.activeElement === $('incident-body').querySelectorAll('a.entry')[50]"))

    def test_incidents_that_hang_are_called_old(self):
        self.open_shops(2)
        self.browser.run("location.hash = 'incident=1'")
        self.browser.wait_for_text("incident-title", "Shop")
        self.proxy.passes_incidents.clear()
        self.report_groups(["Shop 1"], "Failed", "1")
        self.browser.wait_for_text("incidents-doubt", "This list may be old")
        self.browser.wait_for_text("incident-doubt", "last known state")
        self.proxy.passes_incidents.set()
        self.browser.wait_for("!$('incidents-doubt').innerText && !$('incident-doubt').innerText")

    def test_incidents_are_found_by_resource_number_and_plan(self):
        self.start(groups=[group("web"), group("db")], resources=[resource("server", "web"), resource("address", "web"), resource("pg", "db")])
        self.report(groups=[group("web", "Failed")], resources=[resource("server", "web", "Failed")])
        self.wait_for_incident(1)
        self.causes = {guid("db"): {"cause": "standby", "planned": True, "summary": "node1 was paused", "node": "1", "key": "pause"}}
        self.report(groups=[group("db", "Offline")], resources=[resource("pg", "db", "Offline")])
        self.wait_for_incident(2)
        self.open()
        self.browser.wait_for_text("incident-totals", "2 incidents")
        for text, groups in ("planned", ["db"]), ("unplanned", ["web"]), ("1", ["web"]), ("#2", ["db"]), ("incident 2", ["db"]):
            self.assertEqual(self.search(text)[2], groups, text)
        for name, groups in ("address", []), ("server", ["web"]):
            history = json.loads(self.service.run("history", name, "--format", "json").stdout)["incidents"]
            self.assertEqual([self.search(name)[2], [each["group"] for each in history]], [groups, groups], name)

    def test_a_node_is_found_beside_a_group_with_its_name(self):
        """Pacemaker names the connection to a remote node like that node."""
        self.start(groups=[group("node2")], resources=[resource("node2-r", "node2")])
        self.open()
        self.causes = {"2": {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss"}}
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.browser.wait_for_text("incident-list", "node is down")
        self.browser.run("location.hash = 'search=node2'; followAddress()")
        self.assertIn("node is down", self.browser.text("incident-list"))

    def search(self, text):
        """Returns the names in the lists of nodes, groups and incidents."""
        self.browser.run(f"location.hash = new URLSearchParams({{search: {json.dumps(text)}}}); followAddress()")
        self.browser.wait_for("$('no-incidents').innerText !== 'Reading the incidents …'")
        return self.browser.run("""["node-list", "group-list", "incident-list"]
            .map(id => [...$(id).querySelectorAll("b")].map(e => e.innerText).sort())""")

    def open_shops(self, count, width=1200):
        """Shows groups on node1 that have had one incident each. Returns their names."""
        names = [f"Shop {n}" for n in range(1, count + 1)]
        self.start(groups=[group(name) for name in names], resources=[resource(f"{name}-r", name) for name in names])
        for state in "Failed", "Online":
            self.report_groups(names, state, "1")
        self.wait_for_incident(count)
        self.open(width=width)
        self.browser.wait_for_text("incident-totals", f"{count} incidents")
        return names

    def test_groups_and_incidents_share_one_search(self):
        self.open_shops(50)
        self.report(nodes=[{**NODES[2], "name": "node10"}], groups=[group("dummy", owner="3"), group("mail", owner="2")],
                    resources=[resource("d", "dummy", node="3"), resource("shop", "mail", node="2")])
        self.browser.wait_for("lastStatus.groups.length === 52")
        for text, nodes, groups, incidents in (
                ("Shop 1", [], ["Shop 1"], ["Shop 1"]), (" shop  1 ", [], ["Shop 1"], ["Shop 1"]),
                ("Shop 2-r", [], ["Shop 2"], ["Shop 2"]), ("hop 49", [], ["Shop 49"], ["Shop 49"]),
                ("dummy", [], ["dummy"], []),  # each resource has that word in its type
                ("shop", [], ["mail"], []), ("node10", ["node10"], ["dummy"], []), ("nothing", [], [], [])):
            self.assertEqual(self.search(text), [nodes, groups, incidents], text)
        self.assertEqual(self.search("node1")[0], ["node1"])
        self.assertIn("50 incidents", self.browser.text("incident-totals"))

        self.report(groups=[{**group("Shop 7"), "name": "Bakery"}])
        self.browser.wait_for("lastStatus.groups.some(g => g.name === 'Bakery')")
        for text in "bake", "Bakery", "Shop 7", "Shop 7-r", "7-r":
            self.assertEqual([name in names for name, names in zip(("Bakery", "Shop 7"), self.search(text)[1:])], [True, True], text)
        self.assertEqual(self.search("bake"), [[], ["Bakery"], ["Shop 7"]])
        self.assertIn("Shop 7 now Bakery", self.browser.text("incident-list"))

    def test_show_more_focuses_the_first_new_row(self):
        self.open_shops(80, width=360)
        self.report(resources=[resource(f"part{n}", "Shop 80") for n in range(70)])
        self.browser.wait_for("lastStatus.resources.length === 150")
        for search, selector, index in (("", "#incident-list", 15), ("", "#incident-list", 65), ("", "#group-list", 20),
                                        ("Shop 80", "#group-list .chips", 8)):
            self.search(search)
            self.browser.run(f"document.querySelector('{selector} > .more button').focus()")
            self.browser.press("Enter", 13)
            for minutes in 0, 10:  # the focus survives a new bar
                self.browser.run(f"now = () => Date.now() + {minutes * MINUTE_MS}; showAll()")
                self.assertTrue(self.browser.run(f"""(row => row.contains(document.activeElement) &&
                    row.getBoundingClientRect().top > -1 && row.getBoundingClientRect().top < innerHeight)
                    (document.querySelector('{selector}').children[{index}])"""), (selector, index, minutes))

    def test_the_only_node_of_a_group_is_lost_and_returns(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("web-r", "web", node="2")])
        self.forecast(groups=[fate("web", "node2", None, summary="web-r can run nowhere else")])
        self.open()
        self.browser.wait_for_text("group-list", "at risk")
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss"}
        self.causes = dict.fromkeys(["2", guid("web")], lost)
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.report_groups(["web"], "Offline", "2")
        self.assertNotIn("at risk", self.browser.wait_for_text("group-list", "✕ Offline"))
        self.forecast(groups=[fate("web", "", None, outcome="down", summary="web-r can run nowhere")])
        self.browser.wait_for("lastStatus.groups[0].down")
        self.assertNotIn("at risk", self.browser.run("document.body.innerText"))
        self.assertEqual(self.search("at risk")[1], [])

        self.browser.run("location.hash = 'outage=1'")
        self.browser.wait_for_text("incident-body", "ongoing")
        self.report(nodes=[NODES[1]])
        self.browser.wait_for_text("incident-title", "node was down")
        self.report_groups(["web"], "Online", "2")
        self.browser.wait_for("!$('incident-body').innerText.includes('ongoing')")
        self.assertRegex(self.browser.text("incident-body"), r"(?s)Affected groups.*web")

    def test_a_planned_stop_is_not_red(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("web-r", "web", node="2")])
        self.open()
        self.causes = dict.fromkeys(["2", guid("web")], {"cause": "request", "planned": True, "summary": "it was stopped", "key": "stop"})
        self.report(groups=[group("web", "Pending", "2", wanted=False)],
                    resources=[resource("web-r", "web", "OfflinePending", "2", wanted=False)])
        self.browser.wait_for_text("incident-list", "ongoing")
        self.assertEqual(self.browser.run("document.querySelectorAll('#incident-list .bad').length"), 0)
        self.report(groups=[group("web", "Offline", "2", wanted=False)], resources=[resource("web-r", "web", "Offline", "2", wanted=False)])
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.browser.wait_for_text("incident-list", "node is down")
        self.browser.wait_for_text("node-list", "○ Down")
        self.assertEqual(self.browser.run("document.querySelectorAll('.lane .bad, .lane .is-down, #incident-list .bad').length"), 0)

    def test_problems_follow_the_health(self):
        def report_replica(state):
            self.report(groups=[group("sql")], resources=[
                resource(f"s@n{n}", "sql", each, str(n), instance=True, promotable=True, promoted=n == 1) for n, each in ((1, "Online"), (2, state))])

        self.start(groups=[group("web", "Offline")], resources=[resource("page", "web", "Offline")])
        report_replica("Online")
        self.open()
        self.browser.wait_for_text("problem-list", "web is DOWN")
        self.browser.wait_for("$('group-list').innerText.includes('✕ Offline') && document.querySelector('#group-list .is-down')")
        self.forecast(stopped_by_design=[group("web")["id"]])
        report_replica("Offline")
        self.assertNotIn("web", self.browser.wait_for_text("problem-list", "degraded"))
        report_replica("Online")
        self.browser.wait_for_text("summary", "No problems")

    def test_a_live_migration_is_named(self):
        self.start(groups=[group("web")], resources=[resource("vm", "web")])
        self.report(groups=[group("web", "Pending")],
                    resources=[resource("vm", "web", "OnlinePending", migrating=True)])
        self.open()
        self.browser.wait_for_text("incident-list", "migrating")
        self.report(groups=[group("web", owner="2")], resources=[resource("vm", "web", node="2")],
                    operations=[{"id": 1, "kind": "start", "resource": guid("vm"), "node": "2",
                                 "ago_ms": 0, "duration_ms": 1, "migration": True}])
        text = self.browser.wait_for_text("incident-list", "migrated live: node1 → node2")
        self.assertNotIn("down", text)

    def test_lone_resources_with_one_cause_are_one_card(self):
        names = [f"rsc_application_{n}" for n in range(9)]
        self.start(groups=[group(name) for name in ("disk", *names)], resources=[resource(f"{name}-r", name) for name in ("disk", *names)])
        self.open(width=360)
        failed = {"cause": "resource-failed", "planned": False, "summary": "disk-r failed on node1", "key": "disk"}
        self.causes = {guid("disk"): failed, **dict.fromkeys(map(guid, names), {**failed, "cause": "dependency", "group": guid("disk")})}
        self.report_groups(["disk"], "Failed", "1")
        self.wait_for_incident(1)
        self.report_groups(names, "Offline", "1")
        self.assertIn(names[-1], self.browser.wait_for_text("problem-list", "more are DOWN: disk-r failed on node1"))
        self.browser.wait_for("$('problem-list').children.length === 1")
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)

    def test_the_record_fills_the_timeline(self):
        self.start(groups=[group("web")], resources=[resource("web-r", "web")])
        self.open()
        chosen = "$('ranges').querySelector('[aria-current]')?.innerText ?? ''"
        for minutes, button in (30000, "Day"), (300, ""), (10, ""):
            self.browser.run(f"now = () => Date.now() + {minutes * MINUTE_MS}; showAll()")
            self.wait_for_look("web", 50, "online")  # that is a sixth from the bar's left end
            self.assertEqual(self.browser.run(chosen), button)
            self.assertGreater(self.browser.run("$('group-axis').children.length"), 3)
        self.browser.run("location.hash = addressWith({}); followAddress()")  # as a dialog closes
        self.assertEqual(self.browser.run(chosen), "")
        self.browser.click("#ranges a:nth-child(2)")
        self.wait_for_look("web", 5, "unknown")
        self.assertEqual(self.browser.run(chosen), "Day")

    def test_keys(self):
        self.start(groups=[group("web"), group("db")], resources=[resource("web-r", "web"), resource("db-r", "db")])
        self.report(groups=[group("web", "Offline", wanted=False)], resources=[resource("web-r", "web", "Offline", wanted=False)])
        self.wait_for_incident(1)
        self.open("#range=hour")
        self.browser.run(f"now = () => Date.now() + {10 * MINUTE_MS}; showAll()")
        self.wait_for_look("web", 5, "offline")
        self.browser.press("/", 191)
        self.browser.call("Input.insertText", text="WEB")
        self.browser.wait_for("$('group-list').children.length === 1 && $('node-list').children.length === 0")
        self.assertIn("offline", self.browser.text("incident-list"))
        for _ in range(5):  # the four ranges come first
            self.browser.press("Tab", 9)
        self.browser.run(f"now = () => Date.now() + {20 * MINUTE_MS}; showAll()")  # the focus survives a new bar
        self.browser.press("Enter", 13)
        self.browser.wait_for_text("incident-title", "web: offline")
        self.browser.press("Escape", 27)
        self.browser.wait_for("!$('incident').open")
        until(lambda: self.browser.run("location.hash === '#range=hour&search=WEB' && document.activeElement.matches('.mark')"))

    def test_risks_maintenance_and_quorum(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.open()
        self.forecast(groups=[fate("web", "node1", None, summary="page can run nowhere else", reasons=[
            {"kind": "failures", "node": "node2", "text": "page failed twice", "remedy": "clusport resource cleanup page"}])])
        self.assertRegex(self.browser.wait_for_text("problem-list", "clusport resource cleanup page"), r"(?s)web is at risk.*node2: page failed twice")
        self.assertIn("⚠ 2 problems", self.browser.text("summary"))  # the other is that only one node has a journal
        self.assertIn("clusportd", self.browser.text("problem-list"))
        self.assertIn("at risk", self.browser.text("group-list"))
        self.report(settings={"maintenance-mode": "true"})
        self.browser.wait_for_text("problem-list", "maintenance off")
        self.report(quorate=False)
        self.browser.wait_for_text("group-list", "Online?")
        self.browser.wait_for_text("connection", "This node has no quorum")
        self.browser.wait_for_text("problem-list", "quorum")
        self.assertIn("No quorum", self.red_summary())
        self.browser.run(f"location.hash = 'range=hour'; now = () => Date.now() + {10 * MINUTE_MS}")
        self.wait_for_look("web", 5, "gap")

    def fill(self):
        """Makes 500 groups with 1,000 resources and 10,000 incidents."""
        names = [f"g{i:03}" for i in range(500)]
        self.start()
        self.report(groups=[group(name) for name in names], resources=[resource(kind + name[1:], name) for name in names for kind in "ab"])
        for count in range(500, 10001, 500):
            for state, of_group in ("Offline", "PartialOnline"), ("Online", "Online"):
                self.report(groups=[group(name, of_group) for name in names], resources=[resource(f"a{name[1:]}", name, state) for name in names])
            self.wait_for_incident(count)

    def test_a_large_cluster(self):
        self.fill()
        self.open("#range=month")
        self.browser.wait_for_text("incident-totals", "10,000 incidents")
        self.assertLess(self.browser.run("document.querySelectorAll('*').length"), 2000)
        self.browser.click("#group-list > .more button")
        self.browser.wait_for("document.querySelectorAll('#group-list > .lane').length === 70")
        self.report(groups=[group("g499", "Failed")], resources=[resource("b499", "g499", "Failed")])
        self.browser.wait_for_text("incident-list", "ongoing")
        self.assertTrue(self.browser.text("group-list").startswith("g499"))
        self.browser.run("location.hash = 'search=b321'")
        self.browser.wait_for("$('group-list').children.length === 1 && $('group-list').innerText.startsWith('g321')")
        # The month has been read once. Later requests ask for the time since then.
        times = sorted(path.split("since=")[1][:10] for path in self.proxy.paths if "/incidents?since" in path and "outages" not in path)
        self.assertEqual(times.count(times[0]), 1, times)


if __name__ == "__main__":
    main()
