# SPDX-License-Identifier: MIT
"""A real browser for the tests of the page."""

import base64
import fcntl
import json
import os
import select
import shutil
import subprocess
import tempfile
import unittest

from harness import LIMIT

# The browser asks no other machine for anything, not even for a name.
OFFLINE = ("--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run",
           "--no-default-browser-check", "--disable-default-apps", "--disable-extensions", "--no-pings", "--no-proxy-server",
           "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost")


class Browser:
    """Chromium's own protocol: JSON texts that end with a zero byte, in at 3 and out at 4."""

    def __init__(self):
        if not shutil.which("chromium"):
            raise unittest.SkipTest("chromium is not installed; run tools/setup")
        sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []  # it refuses to sandbox root
        self.profile = tempfile.TemporaryDirectory(prefix="clusport-browser-", ignore_cleanup_errors=True)
        (its_in, ours_out), (ours_in, its_out) = os.pipe(), os.pipe()
        high = [fcntl.fcntl(fd, fcntl.F_DUPFD, 10) for fd in (its_in, its_out)]
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec chromium "$@" 3<&{high[0]} 4>&{high[1]}', "bash", "--headless=new", *sandbox, *OFFLINE,
             "--disable-gpu", "--hide-scrollbars", "--remote-debugging-pipe", f"--user-data-dir={self.profile.name}"],
            pass_fds=high, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        for fd in (its_in, its_out, *high):
            os.close(fd)
        self.pipe, self.out, self.buffer, self.count = ours_in, ours_out, b"", 0
        self.add_tab()

    def add_tab(self):
        """Opens a tab, to which later calls go. Assigning an earlier `session` returns to its tab."""
        self.session = None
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

    def text(self, id):
        return self.run(f"document.getElementById({json.dumps(id)}).innerText")

    def press(self, key, code):
        """`code` is the key's number, as in the keyCode of JavaScript."""
        text = {"Enter": "\r"}.get(key, key if len(key) == 1 else "")
        for kind in "keyDown", "keyUp":
            self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, text=text)

    def click(self, selector):
        """Clicks with the mouse, so the element must be visible and uncovered."""
        found = f"document.querySelector({json.dumps(selector)})"
        x, y = self.wait_for(f"""(e => e && (e.scrollIntoView({{block: "center"}}), r = e.getBoundingClientRect(),
                                             [r.x + r.width / 2, r.y + r.height / 2]))({found})""")
        for kind in "mousePressed", "mouseReleased":
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)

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
