# SPDX-License-Identifier: MIT
"""The cluster of the month, what happens to it, and what must hold on every day."""

import contextlib
import ctypes
import glob
import json
import os
import re
import shutil
import subprocess
import threading
import time
from typing import Any, Callable, Iterator, Optional

from files import read, write, write_script
from harness import LIMIT, SOURCE, need, until
from month.desk import TRANSCRIPT, Desk, find_commands, note
from nodes import FOLDER, UNTHROTTLED, Nodes, lab
from webhook import NOTIFY

QUIET_S, SHORT_QUIET_S = 600, 3
RELOAD_S = 2  # a notifier has read its configuration again
CALM_S = 6  # a problem has passed the short QUIET, the notifier's gathering and group_wait
PATIENCE_S = 40  # the slowest alarm is promised within 30 seconds
STARTED, PROMOTED = "0", "8"
SERVICES = {"fs": STARTED, "ip": STARTED, "httpd": STARTED, "db": PROMOTED, "db-ip": STARTED}

CONFIGURATION = [
    "property set " + " ".join(f"{name}={value}" for name, value in UNTHROTTLED.items()),
    "resource defaults update resource-stickiness=100",
    "stonith create bmc fence_bmc pcmk_host_list=node1,node2 op monitor interval=5s timeout=60s",
    "resource create fs ocf:shop:app op monitor interval=3s timeout=10s --group web",
    "resource create ip ocf:shop:app meta migration-threshold=3 --group web",
    "resource create httpd ocf:shop:app --group web",
    "resource create db ocf:shop:db op monitor interval=3s timeout=60s role=Promoted"
    " monitor interval=4s timeout=60s role=Unpromoted promotable",
    "resource create db-ip ocf:shop:app",
    "constraint colocation add db-ip with Promoted db-clone",
    "constraint order promote db-clone then start db-ip",
]
FENCE_AGENT = """request=$(cat)
case $request$* in *metadata*) echo action=metadata | /usr/sbin/fence_lab; exit ;; esac
[ ! -e /run/local/fails.bmc.login ] || { cat /run/local/fails.bmc.login >&2; exit 1; }
echo "$request" | /usr/sbin/fence_lab || exit
case $request in *action=monitor*) exit 0 ;; esac
while [ -e /run/local/waits.bmc.answer ]; do sleep 0.5; done"""
# pcs stops the cluster through /bin/systemctl.
ON_BOOT = f"""mkdir /run/booted 2>/dev/null || exit 0
rm -f /run/local/state.*
mount --bind /run/bin/systemctl /bin/systemctl
for channel in alertmanager webhook; do
    setsid {NOTIFY} $channel --config {FOLDER}/notify >>/var/log/notify 2>&1 &
    echo $! >>/run/booted/notifiers
done"""


@contextlib.contextmanager
def network_of_lab() -> Iterator[None]:
    """Moves this thread, and what it starts, to where the nodes can reach it."""
    def enter(descriptor: int) -> None:
        if ctypes.CDLL(None, use_errno=True).setns(descriptor, 0) != 0:
            raise OSError(ctypes.get_errno(), "cannot change the network namespace")
    pid = int(read(f"{FOLDER}/pid"))
    with open("/proc/self/ns/net", "rb") as own, open(f"/proc/{pid}/ns/net", "rb") as other:
        enter(other.fileno())
        try:
            yield
        finally:
            enter(own.fileno())


class Shop(Nodes):
    """A wrong message fails the day, which goes on. The next day gets a new cluster only if this
    one does not end in good order."""

    nodes = ["node1", "node2"]
    cleanups = contextlib.ExitStack()
    is_in_order = False
    desk: Desk

    @classmethod
    def setUpClass(cls) -> None:
        need("pcs", "prometheus-alertmanager")
        write(TRANSCRIPT)
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]

    @classmethod
    def tearDownClass(cls) -> None:
        cls.cleanups.close()
        print(f"The transcript is {TRANSCRIPT}")

    def setUp(self) -> None:
        self.advice: list[str] = []
        if not Shop.is_in_order:
            self.build_cluster()
        Shop.is_in_order = False
        note("=" * 9, self._testMethodName.removeprefix("test_").replace("_", " "))
        self.since = self.revision()
        self.desk.messages.clear()
        self.active, self.primary = self.host_of("httpd"), self.host_of("db")
        self.passive, self.replica = self.others(self.active)[0], self.others(self.primary)[0]
        note("truth", f"web runs on {self.active}, and the primary on {self.primary}")
        has_ended = threading.Event()
        watcher = threading.Thread(target=self.watch_status, args=[has_ended])
        watcher.start()
        self.addCleanup(watcher.join)
        self.addCleanup(has_ended.set)

    def build_cluster(self) -> None:
        self.cleanups.close()
        note("=" * 9, "a new cluster, because no day has left one in good order")
        self.cleanups.callback(lab, "down", check=True)
        lab("up", "2", "--timing", "default", check=True)
        self.cleanups.enter_context(network_of_lab())
        Shop.desk = Desk(FOLDER, self.cleanups)
        os.mkdir(f"{FOLDER}/agents/shop")
        for name in "app", "db":
            shutil.copy(f"{SOURCE}/tests/cluster/month/agent", f"{FOLDER}/agents/shop/{name}")
        write_script(f"{FOLDER}/sbin/fence_bmc", FENCE_AGENT)
        self.set_quiet(QUIET_S)
        write_script(f"{FOLDER}/on-start", ON_BOOT)
        for node in self.nodes:
            self.inside(node, f"{FOLDER}/on-start")
        self.enter("cibadmin --upgrade --force")
        self.enter("crm_resource --delete --resource fencing --resource-type primitive")
        self.pcs("node standby node2", *CONFIGURATION)
        until(self.is_serving, "the services")
        self.pcs("node unstandby node2")
        until(lambda: not self.leftovers(), self.leftovers)

    # ---- the truth, from the agents ----

    def powered(self) -> list[str]:
        return [node for node in self.nodes
                if not any(os.path.exists(f"{FOLDER}/{node}/{each}") for each in ("off", "paused"))]

    def state_on(self, node: str, resource: str) -> str:
        try:
            return read(f"{FOLDER}/{node}/local/state.{resource}").strip()
        except FileNotFoundError:
            return ""

    def host_of(self, resource: str) -> str:
        return " ".join(node for node in self.powered()
                        if self.state_on(node, resource) == SERVICES.get(resource, STARTED))

    def serving(self) -> set[str]:
        return {each for each in SERVICES if self.host_of(each) in self.nodes}

    def is_serving(self) -> bool:
        return self.serving() == set(SERVICES)

    def await_host(self, resource: str, node: str) -> None:
        text = f"{resource} serves on {node or 'no node'}"
        until(lambda: self.host_of(resource) == node, f"this: {text}", 2 * LIMIT)
        note("truth", text)

    # ---- what happens ----

    def enter(self, command: str, node: str = "", check: bool = True) -> Any:
        node = node or self.powered()[0]
        note(f"{node}#", command)
        result = lab(node, "sh", "-c", command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if result.stdout.strip():
            note("", result.stdout)
        self.assertFalse(check and result.returncode, f"{command}: {result.stdout}")
        return result

    def settle(self) -> None:
        self.inside(self.powered()[0], "crm_resource", "--wait")

    def pcs(self, *commands: str) -> None:
        for command in commands:
            self.enter(f"pcs {command}")
        self.settle()

    def operate(self, *arguments: str) -> None:
        note("lab", " ".join(arguments))
        lab(*arguments, check=True, stdout=subprocess.DEVNULL)

    def shut_down(self, node: str) -> None:
        """Stops what still runs in the order of the units."""
        note("lab", f"{node} shuts down")
        self.inside(node, "sh", "-c", "kill $(cat /run/booted/notifiers)")
        for daemon in "pacemakerd", "clusportd", "corosync":
            self.stop_daemon(node, daemon)
        self.operate("kill", node)

    def arrange(self, name: str, text: str = "", node: str = "") -> None:
        """Writes one of the agent's files on this node, or on both."""
        note("lab", f"{name} on {node or 'both nodes'}: {text}".removesuffix(": "))
        for each in [node] if node else self.nodes:
            os.rename(write(f"{FOLDER}/{each}/local/new", text), f"{FOLDER}/{each}/local/{name}")

    def remove(self, pattern: str) -> None:
        for path in glob.glob(f"{FOLDER}/node*/local/{pattern}.*"):
            note("lab", f"no more {os.path.basename(path)} on {path.split('/')[-3]}")
            os.unlink(path)

    def end_process(self, resource: str, node: str) -> None:
        note("lab", f"{resource} ends on {node}")
        os.unlink(f"{FOLDER}/{node}/local/state.{resource}")

    def set_quiet(self, seconds: int) -> None:
        text = f"ALERTMANAGER={self.desk.manager.url}\nWEBHOOK={self.desk.url}/\nQUIET={seconds}\n"
        os.chmod(write(f"{FOLDER}/notify.new", text), 0o600)
        os.rename(f"{FOLDER}/notify.new", f"{FOLDER}/notify")

    @contextlib.contextmanager
    def hours_later(self) -> Iterator[None]:
        """Shortens QUIET while the cluster rests, so that slow work never exceeds it. Only time can
        show that no page comes."""
        note("lab", "QUIET passes")
        self.set_quiet(SHORT_QUIET_S)
        yield
        time.sleep(CALM_S)
        self.set_quiet(QUIET_S)
        time.sleep(RELOAD_S)

    # ---- what the person on call sees ----

    def problems(self, node: str) -> Optional[list[dict[str, Any]]]:
        """Returns None if the node does not answer."""
        answer = self.attempt(node, "status", "--format", "json").stdout
        return json.loads(answer).get("problems") if answer else None

    def watch_status(self, has_ended: threading.Event) -> None:
        """Keeps all advice, because the person on call may look at any moment."""
        shown = ""
        while not has_ended.wait(1):
            for node in self.powered()[:1]:
                if (problems := self.problems(node)) is None:
                    continue
                self.advice += [each["advice"] or "" for each in problems]
                problems = [each for each in problems if each["severity"] != "info"]
                text = "\n".join(filter(None, (line for each in problems for line in (
                    "[{severity} {key}] {summary}".format(**each), each["why"], each["advice"]))))
                if text != shown:
                    note("status", f"{node}: {text or 'no warnings'}")
                shown = text

    def expect(self, is_right: object, what: str) -> bool:
        with self.subTest(what.splitlines()[0]):
            if not is_right:
                note("WRONG", f"expected {what}")
                self.fail(f"expected {what}")
        return bool(is_right)

    @staticmethod
    def soon(condition: Callable[[], object]) -> object:
        """Returns whether the condition comes true in time."""
        with contextlib.suppress(TimeoutError):
            return until(condition, limit=PATIENCE_S)
        return False

    def expect_text(self, what: str, texts: Callable[[], list[str]], *patterns: str) -> None:
        def is_there() -> bool:
            return any(all(re.search(each, text) for each in patterns) for text in texts())
        self.expect(self.soon(is_there), f"{what} with {patterns}")

    def expect_message(self, *patterns: str) -> None:
        self.expect_text("a message", lambda: self.desk.messages, *patterns)

    def expect_page(self, *patterns: str) -> None:
        self.expect_text("an open page", lambda: list(self.desk.open_pages.values()), *patterns)

    def expect_why(self, name: str, *patterns: str) -> None:
        node = self.powered()[0]
        self.expect_text(f"'why {name}'", lambda: [self.attempt(node, "why", name).stdout],
                         *patterns)
        self.advice.append(self.enter(f"clusport why {name}", check=False).stdout)

    def expect_no_incident(self) -> None:
        began = [each["new"]["id"] for each in self.events("node1", "group", "incident.began")]
        if not self.expect(not began, f"no incident, but {began} began"):
            self.enter(f"clusport why {began[0]}; clusport history", check=False)

    def expect_pages(self, least: int, most: int) -> None:
        """Judges the pages since the last call, so that none goes uncounted."""
        pages, self.desk.pages = self.desk.pages, []
        self.expect(least <= len(pages) <= most,
                    "\n".join([f"{least} to {most} pages, not {len(pages)}", *pages]))

    def follow_advice(self, unless: str = "") -> None:
        """Enters each command that the day has advised. `unless` matches those to decline."""
        note("on call", "follows the advice")
        self.advice += [each["advice"] or "" for each in self.problems(self.powered()[0]) or []]
        for command in find_commands("\n".join(self.desk.messages + self.advice)):
            if unless and re.search(unless, command):
                continue
            before = self.serving()
            code = self.enter(command, check=False).returncode
            if re.match("clusport (why|status|history|check)|stonith_admin --history", command):
                continue
            self.expect(code == 0, f"that '{command}' works")
            self.settle()
            self.expect(self.soon(lambda: before <= self.serving()),
                        f"that '{command}' stops nothing")

    def leftovers(self) -> list[str]:
        left = [f"{each} does not serve" for each in set(SERVICES) - self.serving()]
        for node in self.nodes:
            if not self.state_on(node, "db"):
                left.append(f"db does not run on {node}")
            if (problems := self.problems(node)) is None:
                left.append(f"{node} does not answer")
            # The days are so short that the failures of two of them can count as one crash loop.
            left += [f"{node}: {each['summary']}" for each in problems or []
                     if each["kind"] != "crash-loop"]
        return left

    def end_day(self, pages: tuple[int, int] = (0, 0)) -> None:
        """Everything runs, both nodes say so, and every alarm has been resolved."""
        self.settle()
        self.remove("takes")
        if self.soon(lambda: not self.leftovers()):
            self.expect(self.soon(lambda: not self.desk.open_pages), "that each page resolves")
            with self.hours_later():
                self.soon(lambda: not self.desk.alarms())
        left = self.leftovers() + self.desk.alarms()
        Shop.is_in_order = self.expect(not left, "\n".join(["that nothing is left", *left]))
        self.expect_pages(*pages)
