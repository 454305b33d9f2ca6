#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The page of `clusport serve` in a browser: test_page.py BUILD [--picture FILE.PNG [WIDTH]]

With --picture it makes the picture that docs/FIRST-STEPS.md shows, of a cluster with a failed resource."""

import base64
import fcntl
import json
import os
import select
import signal
import subprocess
import sys
import tempfile
import unittest

from commands import run
from files import write_script
from harness import CLUSPORT, LIMIT, main
from service import Service

HOSTILE = "<img src=x onerror=alert(1)>"


class Browser:
    """Chromium's own protocol: JSON texts that end with a zero byte, in at 3 and out at 4."""

    def __init__(self):
        self.profile = tempfile.TemporaryDirectory(prefix="clusport-browser-", ignore_cleanup_errors=True)
        (its_in, ours_out), (ours_in, its_out) = os.pipe(), os.pipe()
        high = [fcntl.fcntl(fd, fcntl.F_DUPFD, 10) for fd in (its_in, its_out)]
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec chromium "$@" 3<&{high[0]} 4>&{high[1]}', "bash", "--headless=new", "--no-sandbox",
             "--disable-gpu", "--hide-scrollbars", "--remote-debugging-pipe", f"--user-data-dir={self.profile.name}"],
            pass_fds=high, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        for fd in (its_in, its_out, *high):
            os.close(fd)
        self.pipe, self.out, self.buffer, self.count, self.session = ours_in, ours_out, b"", 0, None
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        self.call("Page.enable")

    def read(self):
        while b"\0" not in self.buffer:
            if not select.select([self.pipe], [], [], LIMIT)[0]:
                raise TimeoutError("the browser does not answer")
            data = os.read(self.pipe, 1 << 16)
            if not data:
                raise EOFError("the browser ended")
            self.buffer += data
        message, self.buffer = self.buffer.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        self.count += 1
        message = {"id": self.count, "method": method, "params": parameters}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.out, json.dumps(message).encode() + b"\0")
        while (answer := self.read()).get("id") != self.count:
            if answer.get("method") == "Page.javascriptDialogOpening":
                raise AssertionError("the page ran a script that a name contains")
        if "error" in answer:
            raise RuntimeError(f"{method}: {answer['error']}")
        return answer["result"]

    def run(self, script):
        answer = self.call("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in answer:
            raise AssertionError(answer["exceptionDetails"])
        return answer["result"].get("value")

    def open(self, url, width, height=900):
        self.resize(width, height)
        self.call("Page.navigate", url=url)

    def resize(self, width, height=900):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                  mobile=width < 500)

    def wait_for(self, condition):
        """Returns what the condition, JavaScript, is once it is true."""
        value = self.run("""new Promise(done => {
            const look = () => { const value = %s; if (value) done(value); };
            new MutationObserver(look).observe(document, {subtree: true, childList: true, characterData: true,
                                                          attributes: true});
            setTimeout(() => done(null), %d);
            look();
        })""" % (condition, LIMIT * 500))
        if value is None:
            raise AssertionError(f"{condition} did not become true; the page shows:\n" + self.run("document.body.innerText"))
        return value

    def wait_for_text(self, id, text):
        return self.wait_for("(t => t.includes(%s) && t)(document.getElementById(%s)?.innerText ?? '')"
                             % (json.dumps(text), json.dumps(id)))

    def picture(self, file):
        with open(file, "wb") as out:
            out.write(base64.b64decode(self.call("Page.captureScreenshot", format="png")["data"]))

    def end(self):
        self.session = None
        self.call("Browser.close")
        self.process.wait(LIMIT)
        os.close(self.pipe)
        os.close(self.out)
        self.profile.cleanup()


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

    def tearDown(self):
        self.assertTrue(self.browser.run("window.isSamePage"), "the page was loaded again")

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

    def test_names_are_text(self):
        done("group", "create", HOSTILE)
        done("resource", "create", HOSTILE + "<script>alert(2)</script>", "--group", HOSTILE, "--type", "ocf:heartbeat:Dummy")
        self.browser.wait_for_text("group-list", HOSTILE + "<script>alert(2)</script>")
        self.browser.wait_for_text("event-list", HOSTILE)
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
        self.browser.wait_for_text("connection", "The cluster service does not answer")
        self.service.start()
        self.browser.wait_for("document.getElementById('connection').innerText === ''")
        end(self.gateway)
        self.browser.wait_for_text("connection", "No connection")
        done("group", "create", "meanwhile")
        self.gateway, _ = serve(self.url.split("/")[2])
        self.browser.wait_for("document.getElementById('connection').innerText === ''")
        self.browser.wait_for_text("event-list", "meanwhile")


def make_picture(file, width=1100):
    service = Service()
    service.start("shop", "berlin-1")
    gateway, url = serve()
    browser = Browser()
    try:
        broken = write_script(f"{service.folder}/agent", "[ $1 != Online ]")
        for group, resources in {"web": ["address", "server"], "database": ["disk", "postgresql"]}.items():
            done("group", "create", group)
            for name in resources:
                done("resource", "create", name, "--group", group, "--type", "Generic Application", "CommandLine=sleep 1000")
            done("group", "online", group, "--wait")
        done("group", "create", "mail")
        done("resource", "create", "queue", "--group", "mail", "--type", "Generic Script", f"ScriptFilepath={broken}")
        run("group", "online", "mail", "--wait", "--timeout", "30s")
        browser.open(url, width, 680)
        browser.wait_for_text("event-list", "Online gave exit code 1")
        browser.wait_for_text("problem-list", "Online gave exit code 1")
        browser.picture(file)
        for group in ("web", "database"):
            done("group", "offline", group, "--wait")
    finally:
        browser.end()
        end(gateway)
        service.close()


if __name__ == "__main__":
    if sys.argv[2:3] == ["--picture"]:
        make_picture(sys.argv[3], *map(int, sys.argv[4:]))
    else:
        main()
