# SPDX-License-Identifier: MIT
"""The judged site: a new untidy lab, in which a group with an address, a promotable clone and a plain clone serve clients."""

import contextlib
import datetime
import json
import os
import re
import shutil
import subprocess
import time

from files import read, write, write_script
from harness import BUILD, CLUSPORT, LIMIT, until
from nodes import FOLDER, LAB, UNTHROTTLED, Nodes, lab
from webhook import NOTIFY

HERE = os.path.dirname(os.path.realpath(__file__))
ADDRESS, EVERY_NODE = "10.0.0.100", "10.0.0.255"
RECEIVER, RECEIVER_PORT = "10.0.0.254", "8080"
MONITOR_TIMEOUT, TIMEOUT = 3, 6  # seconds; the second is that of all other operations
# The verdict reads this from the record. `interval` is that of the slowest monitor.
GROUPS = {"web": {"resources": ["address", "app"], "interval": 2, "is_promotable": False},
          "db-clone": {"resources": ["db"], "interval": 4, "is_promotable": True},
          "cache-clone": {"resources": ["cache"], "interval": 2, "is_promotable": False}}
CLIENTS = [f"web={ADDRESS}:8000", f"db-clone={EVERY_NODE}:8001", f"cache-clone={EVERY_NODE}:8002"]


def name_of(node):
    return f"{node}-hb.example.com"


def pairs(tag, owner, values):
    return f'<{tag} id="{owner}-{tag}">' + "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>' for name, value in values.items()) + f"</{tag}>"


def resource(name, monitors, **parameters):
    operations = "".join(f'<op id="{name}-monitor{i}" name="monitor" timeout="{MONITOR_TIMEOUT}s" {each}/>'
                         for i, each in enumerate(monitors))
    return (f'<primitive id="{name}" class="ocf" provider="judge" type="agent">{pairs("instance_attributes", name, parameters)}'
            f"<operations>{operations}</operations></primitive>")


def configuration(options):
    """ClusPort can watch the processes of app and db, which name their pid files. Only its monitor notices the end of cache."""
    often = ['interval="2s"']
    by_role = ['interval="3s" role="Promoted"', 'interval="4s" role="Unpromoted"']
    return f"""<configuration><crm_config>{pairs("cluster_property_set", "site", UNTHROTTLED)}</crm_config><resources>
        <group id="web">{pairs("meta_attributes", "web", {"resource-stickiness": 0 if options["failback"] == "yes" else 1000})}
            {resource("address", often, ip=ADDRESS)}{resource("app", often, port=8000, pidfile="/run/app.pid")}</group>
        <clone id="db-clone">{pairs("meta_attributes", "db-clone", {"promotable": "true"})}
            {resource("db", by_role, port=8001, pidfile="/run/db.pid", first=options["db"])}</clone>
        <clone id="cache-clone">{resource("cache", often, port=8002)}</clone></resources>
        <constraints><rsc_location id="home" rsc="web" node="{name_of(options["web"])}" score="100"/></constraints>
        <op_defaults>{pairs("meta_attributes", "operations", {"timeout": f"{TIMEOUT}s"})}</op_defaults></configuration>"""


def whole_lines(path):
    return read(path).split("\n")[:-1]


class Site:
    def __init__(self, plan):
        self.plan, self.nodes = plan, plan.nodes
        self.client = self.receiver = None
        self.cgroups = []  # those that steps have created

    def start(self):
        lab("up", str(len(self.nodes)), "--untidy", *["--qdevice"] * (self.plan.site == "qdevice"), check=True, capture_output=True)
        os.mkdir(f"{FOLDER}/agents/judge")
        shutil.copy(f"{HERE}/agent", f"{FOLDER}/agents/judge")
        shutil.copy(f"{HERE}/server.py", FOLDER)
        write(f"{FOLDER}/operations")
        write(f"{FOLDER}/failed-commands")
        # Requests for the address go to all nodes, and the one that has it answers. So no ARP cache prolongs an outage.
        lab("outside", "ip", "neighbour", "add", ADDRESS, "lladdr", "ff:ff:ff:ff:ff:ff", "dev", "lan", check=True)
        with open(f"{FOLDER}/answers", "w", encoding="utf-8") as log:
            self.client = subprocess.Popen([*LAB, "outside", "nice", "-n", "-10", "python3", "-IS", f"{HERE}/client.py", *CLIENTS],
                                           stdin=subprocess.DEVNULL, stdout=log)
        lab("node1", "sh", "-ec", 'cibadmin --upgrade --force; cibadmin --modify --allow-create --scope configuration --xml-text "$0"',
            configuration(self.plan.options), check=True, capture_output=True)
        until(self.is_whole, "the first start of the applications")
        # The scheduler saves the state at rest within a quarter of an hour. This makes it do so now.
        self.lab("node1", "attrd_updater", "--name", "started", "--update", "1")
        self.start_notifiers()
        self.await_rest(1.5)

    def start_notifiers(self):
        with open(f"{FOLDER}/messages", "w", encoding="utf-8") as log:
            self.receiver = subprocess.Popen([*LAB, "outside", "nice", "-n", "-10", "python3", "-IS", f"{HERE}/receiver.py", RECEIVER,
                                              RECEIVER_PORT, FOLDER], stdin=subprocess.DEVNULL, stdout=log)
        os.chmod(write(f"{FOLDER}/notify", f"WEBHOOK=http://{RECEIVER}:{RECEIVER_PORT}/\nno_proxy=*\n"), 0o600)
        write_script(f"{FOLDER}/on-start", f"setsid -f flock -n /run/notify {NOTIFY} webhook --config {FOLDER}/notify >>/var/log/notify 2>&1")
        for node in self.nodes:
            self.lab(node, f"{FOLDER}/on-start")
        until(lambda: all("incident.began" in (self.clusport(node, "ports") or "") for node in self.nodes) and
              self.clusport("node1", "registry", "get", "ClusPort\\Notify", "webhook"), "the notifiers")

    def stop(self):
        lab("down", check=True)
        for process in filter(None, [self.client, self.receiver]):
            process.kill()
            process.wait()
        for group in filter(os.path.isdir, self.cgroups):
            os.rmdir(group)

    # ---- running commands, which may fail or hang while the site is disturbed ----

    @staticmethod
    def attempt(*command, limit=30, **options):
        """Returns the output, or None if the command fails."""
        try:
            return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=limit, check=True,
                                  **options).stdout
        except subprocess.SubprocessError as error:
            with open(f"{FOLDER}/failed-commands", "a", encoding="utf-8") as log:
                print(f"{time.time():.1f} {error} {error.stderr}", file=log)
            return None

    def lab(self, *arguments, limit=30):
        """The command gets the priority of the nodes, so that a step takes effect at its time."""
        return self.attempt("nice", "-n", "-10", *LAB, *arguments, limit=limit, env={**os.environ, "BUILD": BUILD})

    def clusport(self, node, *arguments, limit=30):
        return self.attempt(CLUSPORT, *arguments, limit=limit, env=Nodes.environment(node))

    def is_on(self, node):
        return lab(node, "true", capture_output=True).returncode == 0

    # ---- the logs ----

    @staticmethod
    def client_log():
        return [json.loads(line) for line in whole_lines(f"{FOLDER}/answers")]

    @staticmethod
    def messages():
        return [json.loads(line) for line in whole_lines(f"{FOLDER}/messages")]

    def answers(self):
        """Returns who answers now: group → node → whether it is promoted."""
        return next((line["answers"] for line in reversed(self.client_log()) if "answers" in line), dict.fromkeys(GROUPS, {}))

    @staticmethod
    def operations():
        """Returns what the agent has done, without the monitors that found all well in good time. An operation that timed out or
        lost its node has no end and no code."""
        found = {}
        for line in whole_lines(f"{FOLDER}/operations"):
            began, node, name, action, *end = line.split()
            found[began, node, name] = {"began": float(began), "node": node, "resource": name, "action": action,
                                        "ended": float(end[0]) if end else None, "code": int(end[1]) if end else None}
        return [each for each in found.values()
                if not (each["action"] == "monitor" and each["code"] in (0, 8) and each["ended"] - each["began"] < 1)]

    @staticmethod
    def fencings():
        return [{"time": datetime.datetime.fromisoformat(when).timestamp(), "by": asker, "node": node, "is_done": result == "0"}
                for when, asker, node, result in re.findall(r"^(\S+) (node\d): off (node\d): (.*)", read(f"{FOLDER}/log"), re.M)]

    def lost_results(self):
        """Returns the operations that Pacemaker has counted as failed because no result came. The agent cannot know that."""
        pattern = (r'<lrm_rsc_op id="([a-z]+)_last(?:_failure)?_0".*(?:did not return result in time|executor connection was dropped)'
                   r'.*last-rc-change="(\d+)"')
        found = {each for node in self.nodes for each in re.findall(pattern, read(f"{FOLDER}/{node}/log/pacemaker/pacemaker.log"))}
        return [{"resource": name, "time": int(when)} for name, when in sorted(found) if name != "fencing"]

    # ---- waiting ----

    def is_whole(self):
        answers = self.answers()
        return (len(answers["web"]) == 1 and sum(answers["db-clone"].values()) == 1 and
                len(answers["db-clone"]) == len(answers["cache-clone"]) == len(self.nodes))

    def await_rest(self, seconds, since=0, limit=LIMIT):
        """Waits until the agent has only monitored for that long."""
        def rests():
            ends = [each["ended"] or each["began"] + TIMEOUT for each in self.operations() if each["action"] != "monitor"]
            return time.time() - max([since, *ends]) > seconds
        until(rests, "the agents to rest", limit)

    def await_silence(self, seconds):
        """Waits until no message has come for that long, because only time shows that none is on its way."""
        since = time.time()
        until(lambda: time.time() - max([since, *(each["time"] for each in self.messages())]) > seconds, "the last message")

    def histories(self):
        """Returns each node's history, or None for it. Nodes get a moment to end their incidents and to catch up."""
        found = {}

        def are_final():
            for node in self.nodes:
                found[node] = json.loads(self.clusport(node, "history", "--format", "json") or "null")
            first = found["node1"]
            return first and all(each == first for each in found.values()) and all(each["ended"] for each in first["incidents"])
        with contextlib.suppress(TimeoutError):
            until(are_final, limit=15)
        return found

    def collect_report(self):
        """Copies what a support report has of each node. Returns the folder."""
        for node in self.nodes:
            folder = f"{FOLDER}/report/{node}"
            cib = self.lab(node, "cibadmin", "--query")
            shutil.copytree(f"{FOLDER}/{node}/lib/pacemaker/pengine", f"{folder}/pengine")
            shutil.copy(f"{FOLDER}/{node}/etc/corosync/corosync.conf", folder)
            if cib:
                write(f"{folder}/cib.xml", cib)
        return f"{FOLDER}/report"

    def keep_logs(self, folder):
        for node in self.nodes:
            shutil.copytree(f"{FOLDER}/{node}/log", f"{folder}/{node}", dirs_exist_ok=True)
            with open(f"{folder}/{node}/events", "w", encoding="utf-8") as events:
                subprocess.run([CLUSPORT, "watch", "--since", "0", "--timeout", "0"], stdout=events, stderr=subprocess.STDOUT,
                               env={**Nodes.environment(node), "TZ": "UTC"}, timeout=LIMIT)
        for name in "log", "operations", "answers", "messages", "failed-commands":
            shutil.copy(f"{FOLDER}/{name}", folder)
