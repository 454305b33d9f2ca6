# SPDX-License-Identifier: MIT
"""The judged site: a new untidy lab, in which a group with an address, a promotable clone and a plain clone serve clients."""

import bz2
import contextlib
import datetime
import glob
import json
import mmap
import os
import re
import shutil
import subprocess
import time

from files import read, write, write_script
from harness import BUILD, CLUSPORT, LIMIT
from judge.tapes import taping_build
from nodes import FOLDER, LAB, UNTHROTTLED, Nodes, lab
from webhook import NOTIFY

TAPING_BUILD = taping_build(BUILD)
HERE = os.path.dirname(os.path.realpath(__file__))
ADDRESS, EVERY_NODE = "10.0.0.100", "10.0.0.255"
RECEIVER, RECEIVER_PORT = "10.0.0.254", "8080"
ENTRY = "--mount --uts --ipc --net --pid --root --wdns=/ setpriv --pdeathsig TERM"
ZONE = datetime.timezone(datetime.timedelta(hours=5.5))  # that of an untidy lab
CLIENTS = [f"web={ADDRESS}:8000", f"db-clone={EVERY_NODE}:8001", f"cache-clone={EVERY_NODE}:8002"]


def name_of(node):
    return f"{node}-hb.example.com"


def groups(timing):
    """The verdict reads this from the record. `interval` is that of the slowest monitor."""
    return {"web": {"resources": ["address", "app"], "interval": timing.monitor, "is_promotable": False},
            "db-clone": {"resources": ["db"], "interval": timing.monitor + 2, "is_promotable": True},
            "cache-clone": {"resources": ["cache"], "interval": timing.monitor, "is_promotable": False}}


def pairs(tag, owner, values):
    return f'<{tag} id="{owner}-{tag}">' + "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>' for name, value in values.items()) + f"</{tag}>"


def resource(name, monitors, **parameters):
    parameters["password"] = f"secret-of-{name}"
    operations = "".join(f'<op id="{name}-monitor{i}" name="monitor" {each}/>' for i, each in enumerate(monitors))
    return (f'<primitive id="{name}" class="ocf" provider="judge" type="agent">{pairs("instance_attributes", name, parameters)}'
            f"<operations>{operations}</operations></primitive>")


def configuration(options, timing):
    """ClusPort can watch the processes of app and db, which name their pid files. Only its monitor notices the end of cache."""
    def every(seconds):
        return f'interval="{seconds}s" timeout="{timing.monitor_timeout}s"'
    often = [every(timing.monitor)]
    by_role = [f'{every(timing.monitor + 1)} role="Promoted"', f'{every(timing.monitor + 2)} role="Unpromoted"']
    cluster, db = dict(UNTHROTTLED), {"promotable": "true", "notify": str("db.notify" in timing.slow).lower()}
    if "fencing-delay" in options:
        cluster["priority-fencing-delay"], db["priority"] = options["fencing-delay"], 10
    if timing.reaction:
        cluster["transition-delay"] = f"{timing.reaction}s"
    return f"""<configuration><crm_config>{pairs("cluster_property_set", "site", cluster)}</crm_config><resources>
        <group id="web">{pairs("meta_attributes", "web", {"resource-stickiness": 0 if options["failback"] == "yes" else 1000})}
            {resource("address", often, ip=ADDRESS)}{resource("app", often, port=8000, pidfile="/run/app.pid")}</group>
        <clone id="db-clone">{pairs("meta_attributes", "db-clone", db)}
            {resource("db", by_role, port=8001, pidfile="/run/db.pid", first=options["db"])}</clone>
        <clone id="cache-clone">{resource("cache", often, port=8002)}</clone></resources>
        <constraints><rsc_location id="home" rsc="web" node="{name_of(options["web"])}" score="100"/></constraints>
        <op_defaults>{pairs("meta_attributes", "operations", {"timeout": f"{timing.timeout}s"})}</op_defaults></configuration>"""


def whole_lines(path):
    return read(path).split("\n")[:-1]


def mask_passwords(path):
    """Works as the collectors do by default. They keep the file's time."""
    before, opener = os.stat(path), bz2.open if path.endswith(".bz2") else open
    with contextlib.suppress(EOFError):  # the node has lost its power while it wrote
        with opener(path, "rb") as file:
            text = file.read()
        with opener(path, "wb") as file:
            file.write(re.sub(rb'(name="passw[^"]*" value=")[^"]*', rb"\1****", text))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def first_pids(node):
    """Returns the number of the lab's first process, and that of the node's within the lab."""
    return [read(f"{folder}/pid").strip() for folder in (FOLDER, f"{FOLDER}/{node}")]


def first_process(node):
    """Returns its folder in /proc, or None if the node is off. A stale number is another process by now."""
    outer, inner = first_pids(node)
    process = f"/proc/{outer}/root/proc/{inner}"
    with contextlib.suppress(OSError):
        if f"{FOLDER}/{node}" in read(f"{process}/cmdline").split("\0"):
            return process
    return None


class Site:
    def __init__(self, plan):
        self.plan, self.nodes, self.timing, self.groups = plan, plan.nodes, plan.timing, groups(plan.timing)
        self.client = self.receiver = None
        self.cgroups = []  # those that steps have created

    def start(self):
        with contextlib.suppress(PermissionError):  # with the priority of the nodes, a step takes effect at its time
            os.setpriority(os.PRIO_PROCESS, 0, -10)
        lab("up", str(len(self.nodes)), "--untidy", "--timing", self.timing.name, *["--qdevice"] * (self.plan.site == "qdevice"),
            build=TAPING_BUILD, check=True, stdout=subprocess.DEVNULL)
        os.mkdir(f"{FOLDER}/agents/judge")
        shutil.copy(f"{HERE}/agent", f"{FOLDER}/agents/judge")
        shutil.copy(f"{HERE}/server.py", FOLDER)
        write(f"{FOLDER}/operations")
        write(f"{FOLDER}/failed-commands")
        # Requests for the address go to all nodes, and the one that has it answers. So no ARP cache prolongs an outage.
        lab("outside", "ip", "neighbour", "add", ADDRESS, "lladdr", "ff:ff:ff:ff:ff:ff", "dev", "lan", check=True)
        with open(f"{FOLDER}/answers", "w", encoding="utf-8") as log:
            self.client = subprocess.Popen([*LAB, "outside", "python3", "-IS", f"{HERE}/client.py", *CLIENTS],
                                           stdin=subprocess.DEVNULL, stdout=log)
        lab("node1", "sh", "-ec", 'cibadmin --upgrade --force; cibadmin --modify --allow-create --scope configuration --xml-text "$0"',
            configuration(self.plan.options, self.timing), check=True, capture_output=True)
        self.wait(self.is_whole, "the first start of the applications")
        # The scheduler saves the state at rest within a quarter of an hour. This makes it do so now.
        self.lab("node1", "attrd_updater", "--name", "started", "--update", "1")
        self.start_notifiers()
        self.wait(lambda: self.rests(1.5), "the agents to rest")
        self.slow_down(True)

    def slow_down(self, is_slow):
        for name, seconds in self.timing.slow.items():
            os.rename(write(f"{FOLDER}/slow", f"{seconds * is_slow}\n"), f"{FOLDER}/slow.{name}")

    def start_notifiers(self):
        with open(f"{FOLDER}/messages", "w", encoding="utf-8") as log:
            self.receiver = subprocess.Popen([*LAB, "outside", "python3", "-IS", f"{HERE}/receiver.py", RECEIVER,
                                              RECEIVER_PORT, FOLDER], stdin=subprocess.DEVNULL, stdout=log)
        os.chmod(write(f"{FOLDER}/notify", f"WEBHOOK=http://{RECEIVER}:{RECEIVER_PORT}/\nno_proxy=*\n"), 0o600)
        write_script(f"{FOLDER}/on-start", f"setsid -f flock -n /run/notify {NOTIFY} webhook --config {FOLDER}/notify >>/var/log/notify 2>&1")
        for node in self.nodes:
            self.lab(node, f"{FOLDER}/on-start")
        self.wait(lambda: all("incident.began" in (self.clusport(node, "ports") or "") for node in self.nodes) and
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
        """Enters a node by itself. tools/lab starts a dozen programs for that, which makes a step late on a busy machine."""
        if arguments[0] in self.nodes and self.is_on(arguments[0]):
            # The way leads through the lab, whose first process reaps a command that has timed out.
            entry = [word for pid in first_pids(arguments[0]) for word in ("nsenter", "--target", pid, *ENTRY.split())]
            return self.attempt(*entry, *arguments[1:], limit=limit, env={**Nodes.environment(arguments[0]), "TZ": "IST-5:30"})
        return self.attempt(*LAB, *arguments, limit=limit, env={**os.environ, "BUILD": TAPING_BUILD})

    def clusport(self, node, *arguments, limit=30):
        return self.attempt(CLUSPORT, *arguments, limit=limit, env=Nodes.environment(node))

    @staticmethod
    def is_on(node):
        return bool(first_process(node))

    def statuses(self, moment):
        """Returns what each node that is on says now. A status is None if the command fails."""
        return [{"moment": moment, "node": node, "time": time.time(),
                 "status": json.loads(self.clusport(node, "status", "--format", "json") or "null")} for node in self.nodes if self.is_on(node)]

    # ---- the logs ----

    @staticmethod
    def client_log():
        return [json.loads(line) for line in whole_lines(f"{FOLDER}/answers")]

    @staticmethod
    def messages():
        return [json.loads(line) for line in whole_lines(f"{FOLDER}/messages")]

    def answers(self):
        """Returns who answers now: group → node → whether it is promoted."""
        return next((line["answers"] for line in reversed(self.client_log()) if "answers" in line), dict.fromkeys(self.groups, {}))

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
        return [{"time": datetime.datetime.fromisoformat(when).timestamp(), "by": asker, "node": node, "is_done": result == "0",
                 "reboots": action == "reboot"} for when, asker, action, node, result in
                re.findall(r"^(\S+) (node\d): (off|reboot) (node\d): (.*)", read(f"{FOLDER}/log"), re.M)]

    def time_of_last_fencing(self):
        """The lab logs a reboot only when the node is on again. Until then, the fence agent's pipe for the reply shows it."""
        times = [0]
        for pipe in glob.glob(f"{FOLDER}/reply.*"):
            with contextlib.suppress(FileNotFoundError):
                times.append(os.path.getmtime(pipe))
        return max(times + [each["time"] for each in self.fencings() if each["is_done"]])

    def logged(self, program, pattern):
        """Returns the time, the node and the groups of each such line in the logs of corosync or pacemaker."""
        now, found, pattern = datetime.datetime.now(ZONE), [], re.compile(pattern)
        for node in self.nodes:
            for line in whole_lines(f"{FOLDER}/{node}/log/{program}/{program}.log"):
                if match := pattern.search(line):
                    year = now.year - (line.startswith("Dec") and now.month == 1)
                    when = datetime.datetime.strptime(f"{year} {line[:19]}", "%Y %b %d %H:%M:%S.%f").replace(tzinfo=ZONE)
                    found.append((when.timestamp(), node, *match.groups("")))
        return sorted(found)

    def memberships(self):
        """Returns each membership that Corosync has formed on each node. In an untidy lab, node1 has the id 2."""
        def named(ids):
            return [self.nodes[int(each) - 2] for each in ids.split()]
        return [{"time": when, "node": node, "joined": named(joined), "left": named(left)} for when, node, joined, left in
                self.logged("corosync", r"was formed\. Members(?: joined:((?: \d+)+))?(?: left:((?: \d+)+))?")]

    def corosync_stalls(self):
        return [(when - float(ms) / 1000, when) for when, _, ms in self.logged("corosync", r"was not scheduled.* for ([\d.]+) ms")]

    def controller_states(self):
        return [{"time": when, "node": node, "state": state}
                for when, node, state in self.logged("pacemaker", r"State transition \w+ -> S_(\w+)")]

    def heard_fencings(self) -> list[dict]:
        """Returns when a node has booted soon enough to hear of its own fencing. It then stops its
        cluster, so that fencing takes effect a second time."""
        heard = self.logged("pacemaker", r"We were allegedly just fenced by (node\d)")
        return [{"time": when, "by": executor, "node": node, "is_done": True, "reboots": False}
                for when, node, executor in heard]

    def lost_results(self):
        """Returns the operations that Pacemaker has counted as failed because no result came. The agent cannot know that."""
        pattern = (r'<lrm_rsc_op id="([a-z]+)_last(?:_failure)?_0".*(?:did not return result in time|executor connection was dropped)'
                   r'.*last-rc-change="(\d+)"')
        found = {each for node in self.nodes for each in re.findall(pattern, read(f"{FOLDER}/{node}/log/pacemaker/pacemaker.log"))}
        return [{"resource": name, "time": int(when)} for name, when in sorted(found) if name != "fencing"]

    # ---- waiting ----

    def comes_true(self, condition, limit, period=None):
        """Unlike until(), this asks seldom enough for twenty sites on one machine."""
        end = time.monotonic() + limit
        while not condition():
            if time.monotonic() > end:
                return False
            time.sleep(period or min(self.timing.token / 4, 2))
        return True

    def wait(self, condition, what, limit=LIMIT):
        if not self.comes_true(condition, limit):
            raise TimeoutError(f"waited {limit} s in vain for {what}")

    def is_whole(self):
        answers = self.answers()
        return (len(answers["web"]) == 1 and sum(answers["db-clone"].values()) == 1 and
                len(answers["db-clone"]) == len(answers["cache-clone"]) == len(self.nodes))

    def runs_pacemaker(self, node: str) -> bool:
        """A node that has heard of its own fencing does not, though its applications answer."""
        return self.lab(node, "pidof", "pacemakerd") is not None

    def is_busy(self, node):
        """Returns whether the node's controller is joining or has work to do, such as a fencing. It exits if the node has
        rebooted soon enough to hear of its own fencing."""
        with open(f"{FOLDER}/{node}/log/pacemaker/pacemaker.log", "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as log:
            last = log.rfind(b"State transition S_")
            pid, state = re.search(r"\[(\d+)\].* -> S_(\w+)", log[log.rfind(b"\n", 0, last):last + 70].decode()).groups()
        first = first_process(node)
        return state not in ("IDLE", "NOT_DC") and bool(first) and os.path.exists(f"{first}/root/proc/{pid}")

    def rests(self, seconds):
        """Returns whether Pacemaker is idle, and the agent has only monitored for that long."""
        return not any(map(self.is_busy, self.nodes)) and all(
            time.time() - (each["ended"] or each["began"]) > seconds + self.timing.reaction
            for each in self.operations() if each["action"] != "monitor")

    def await_silence(self, seconds):
        """Waits until no message has come for that long, because only time shows that none is on its way."""
        since = time.time()
        self.wait(lambda: time.time() - max([since, *(each["time"] for each in self.messages())]) > seconds, "the last message")

    def histories(self):
        """Returns each node's history, or None for it. Nodes get a moment to end their incidents and to catch up."""
        found = {}

        def are_final():
            for node in self.nodes:
                found[node] = json.loads(self.clusport(node, "history", "--format", "json") or "null")
            first = found["node1"]
            return first and all(each == first for each in found.values()) and all(each["ended"] for each in first["incidents"])
        self.comes_true(are_final, 15)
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
            write(f"{folder}/pcs_stonith_history_show", self.lab(node, "stonith_admin", "--history", "*", "--verbose") or "")
            for path in glob.glob(f"{folder}/pengine/*.bz2") + glob.glob(f"{folder}/cib.xml"):
                mask_passwords(path)
        return f"{FOLDER}/report"

    def keep_logs(self, folder):
        for node in self.nodes:
            shutil.copytree(f"{FOLDER}/{node}/log", f"{folder}/{node}", dirs_exist_ok=True)
            with open(f"{folder}/{node}/events", "w", encoding="utf-8") as events:
                subprocess.run([CLUSPORT, "watch", "--since", "0", "--timeout", "0"], stdout=events, stderr=subprocess.STDOUT,
                               env={**Nodes.environment(node), "TZ": "UTC"}, timeout=LIMIT)
        for name in "log", "operations", "answers", "messages", "failed-commands":
            shutil.copy(f"{FOLDER}/{name}", folder)
