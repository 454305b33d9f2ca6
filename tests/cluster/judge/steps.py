# SPDX-License-Identifier: MIT
"""Does to a site what a plan says, repairs it, and returns the record of the run."""

import concurrent.futures
import dataclasses
import json
import os
import re
import threading
import time

from files import read, write
from harness import LIMIT, until
from judge.site import ADDRESS, name_of
from nodes import FOLDER

# Planned work, and what undoes it. {0} is the first argument, and {node} the name of the node.
WORK = {
    "move": ("clusport group move web", None),
    "restart": ("clusport resource restart {0}", None),
    "offline": ("clusport group offline {0}", "clusport group online {0}"),
    "drain": ("clusport node pause {node} --drain", "clusport node resume {node}"),
    "standby": ("crm_attribute --node {node} --name standby --update on", "crm_attribute --node {node} --name standby --delete"),
    "ban": ("crm_resource --resource web --ban --node {node}", "crm_resource --resource web --clear"),
    "switch-over": ("crm_resource --resource db-clone --ban --promoted --node {node}", "crm_resource --resource db-clone --clear"),
    "disable": ("crm_resource --resource {0} --meta --set-parameter target-role --parameter-value Stopped",
                "crm_resource --resource {0} --meta --delete-parameter target-role"),
}
# For the cluster these faults are the same as a plainer one, under whose name they are logged. Only the node can tell them apart.
VARIANTS = {"unplug": "cut", "segfault": "kill", "freeze": "kill", "fill-disk": "kill", "starve": "kill"}
WITHOUT_NODE = {"restart", "offline", "disable", "fail-fencing", "late-fencing", "idle"}
TRAP = re.compile("(fail|hang)-(start|stop|promote|demote)")
REASON = "rehearsal"  # of each request to ClusPort
SILENCE = 7  # seconds; a notifier has sent by then what it knows


class Run:
    """Each step has a thread, so that a command that hangs delays no other step."""

    def __init__(self, site):
        self.site, self.timing = site, site.timing
        self.patience = self.timing.aftermath + 10  # for a command
        self.statuses = []
        self.log = []
        self.is_over = threading.Event()
        self.undoings = []  # commands that undo planned work
        self.roles = {}  # the node that last had each role

    # ---- choosing nodes ----

    def reachable(self):
        """Returns a node on which an administrator would work now."""
        away = {node for step in self.log if step["name"] in ("power", "cut", "pause", "shutdown", "leave", "kill", "fence") and
                not step["undone"] for node in step["nodes"]} | {each["node"] for each in self.site.fencings() if each["is_done"]}
        return min(self.site.nodes, key=lambda node: node in away)

    def find(self, role):
        site = self.site
        if role == "all" or role in site.nodes:
            return site.nodes if role == "all" else [role]
        if role == "follower":
            return [max(set(site.nodes) - set(self.find("leader")))]
        answers = site.answers()
        seen = {"web": list(answers["web"]), "primary": [node for node, is_promoted in answers["db-clone"].items() if is_promoted]}
        if role == "dc":
            seen[role] = re.findall(r"node\d", site.lab(self.reachable(), "crmadmin", "--dc_lookup", limit=2) or "")
        elif role == "leader":
            status = json.loads(site.clusport(self.reachable(), "status", "--format", "json", limit=2) or "{}")
            seen[role] = re.findall(r"node\d", status.get("journals", {}).get("leader") or "")
        self.roles.update({each: min(nodes) for each, nodes in seen.items() if nodes})
        self.roles["replica"] = max(node for node in site.nodes if node != self.roles["primary"])
        return [self.roles.get(role, "node1")]

    # ---- steps: each function does one, and returns whether it worked and a function that undoes it ----

    def administer(self, command):
        node, words = self.reachable(), command.split()
        run, words = (self.site.clusport, [*words[1:], "--reason", REASON]) if words[0] == "clusport" else (self.site.lab, words)
        return run(node, *words, limit=self.patience) is not None

    def at_once(self, commands):
        with concurrent.futures.ThreadPoolExecutor(len(commands)) as pool:
            return None not in list(pool.map(lambda command: self.site.lab(*command, limit=self.patience), commands))

    def in_each(self, nodes, script):
        return self.at_once([(node, "sh", "-c", script) for node in nodes])

    def work(self, name, what, nodes):
        do, undo = (each and each.format(what, node=nodes and name_of(nodes[0])) for each in WORK[name])
        if undo:
            self.undoings.append(undo)
        return self.administer(do), undo and (lambda: self.administer(undo))

    def trap(self, name, resource, nodes):
        how, action = name.split("-")
        paths = [write(f"{FOLDER}/trap.{node}.{resource}.{action}", how + "\n") for node in nodes]
        return True, lambda: [write(path) for path in paths]

    def stop_cleanly(self, name, _, nodes):
        """`leave` is `pcs cluster stop`. `shutdown` stops the machine, whose clusportd outlasts Pacemaker and the notifier."""
        daemons = ["pacemakerd", *["clusport-notify", "clusportd"] * (name == "shutdown"),
                   *["corosync-qdevic"] * (self.site.plan.site == "qdevice"), "corosync"]
        has_worked = all(self.in_each(nodes, f"for pid in $(pgrep -x {each}); do kill $pid; tail -f -s 0.1 --pid $pid /dev/null; done")
                         for each in daemons)
        if name == "shutdown" and has_worked:
            self.site.lab("kill", *nodes)
        return has_worked, lambda: self.site.lab("on", *nodes)

    def crash(self, _, resource, nodes):
        script = f"ip address delete {ADDRESS}/32 dev eth0" if resource == "address" else f"kill -KILL $(cat /run/{resource}.pid)"
        return self.in_each(nodes, script), None

    def hang(self, _, resource, nodes):
        return self.in_each(nodes, f"kill -STOP $(cat /run/{resource}.pid)"), None

    def kill(self, _, daemon, nodes):
        """systemd would start it again, unless its parent does. The kernel shortens names."""
        return (self.in_each(nodes, f"pkill -KILL -x {daemon[:15]}"),
                lambda: [self.site.lab("on", node) for node in nodes if daemon in ("clusportd", "pacemakerd") and self.site.is_on(node)])

    def power(self, _, __, nodes):
        return self.at_once([("kill", node) for node in nodes]), lambda: self.site.lab("on", *nodes)

    def cut(self, _, __, nodes):
        return self.at_once([("cut", node) for node in nodes]), lambda: self.site.lab("heal")

    def unplug(self, _, __, nodes):
        def set_ports(state):
            return self.at_once([("outside", "ip", "link", "set", node, state) for node in nodes])
        return set_ports("down"), lambda: set_ports("up")

    def signal(self, name, daemon, nodes):
        script = f"prlimit --core=0 --pid $(pidof {daemon}); pkill -{'SEGV' if name == 'segfault' else 'STOP'} -x {daemon}"
        return self.in_each(nodes, script), lambda: self.in_each(nodes, f"pkill -CONT -x {daemon}")

    def fill_disk(self, _, __, nodes):
        """Corosync writes there when it forms a new ring."""
        folder = "/var/lib/corosync"
        return (self.in_each(nodes, f"mount -t tmpfs -o size=64k tmpfs {folder} && head -c 64k /dev/zero >{folder}/full && "
                             "{ corosync-cmapctl -s runtime.force_gather str yes; true; }"),
                lambda: self.in_each(nodes, f"rm -f {folder}/full"))

    def starve(self, _, what, nodes):
        """Moves Corosync or app into a cgroup without memory, and makes it need some. The kernel kills nothing outside that cgroup."""
        own = re.search(r"^\d+:memory:(.*)", read("/proc/self/cgroup"), re.M)
        group = f"/sys/fs/cgroup/{f'memory{own[1]}/' if own else ''}clusport-judge-{os.urandom(4).hex()}"
        limits = ["memory.limit_in_bytes", "memory.swappiness"] if own else ["memory.max", "memory.swap.max"]
        pid, need = (("$(pidof corosync)", "timeout 2 corosync-cmapctl") if what == "corosync" else
                     (f"$(cat /run/{what}.pid)", "bash -c 'printf grow >/dev/udp/127.0.0.1/8000'"))
        script = (f"set -e; mkdir {group}; cd {group}; for limit in {' '.join(limits)}; do echo 0 >$limit; done; "
                  f"echo {pid} >cgroup.procs; {need} || true")
        self.site.cgroups.append(group)
        return self.in_each(nodes, script), lambda: None

    def pause(self, _, __, nodes):
        return self.site.lab("pause", *nodes) is not None, lambda: self.site.lab("resume", *nodes)

    def fence(self, _, __, nodes):
        """An administrator tests the fencing."""
        return self.administer(f"stonith_admin --reboot {name_of(nodes[0])}"), None

    def idle(self, *_):
        return True, lambda: None

    def fail_fencing(self, *_):
        return self.site.lab("fencing", "fail") is not None, lambda: self.site.lab("fencing", "works")

    def late_fencing(self, *_):
        """The switch acts at once, and answers 15 seconds later."""
        has_worked = self.site.lab("fencing", "late") is not None
        return has_worked, lambda: self.site.lab("fencing", "works")

    def mute(self, _, __, nodes):
        """These nodes do not reach the receiver of the alerts."""
        paths = [write(f"{FOLDER}/mute.{node}") for node in nodes]
        return True, lambda: [os.remove(path) for path in paths]

    def function_of(self, name):
        if name in WORK or TRAP.fullmatch(name):
            return self.work if name in WORK else self.trap
        return {"shutdown": self.stop_cleanly, "leave": self.stop_cleanly, "crash": self.crash, "hang": self.hang, "kill": self.kill,
                "power": self.power, "cut": self.cut, "pause": self.pause, "fail-fencing": self.fail_fencing, "mute": self.mute,
                "unplug": self.unplug, "segfault": self.signal, "freeze": self.signal, "fill-disk": self.fill_disk,
                "starve": self.starve, "fence": self.fence, "idle": self.idle,
                "late-fencing": self.late_fencing}[name]

    # ---- the run ----

    def note(self, name, what, nodes):
        """A step is done between `began` and `done`, and undone between `undoing` and `undone`."""
        plain = "crash" if name == "starve" and what != "corosync" else VARIANTS.get(name, name)
        entry = {"name": plain, "fault": name, "what": what, "nodes": nodes, "began": time.time(), "done": None,
                 "has_worked": None, "undoing": None, "undone": None}
        self.log.append(entry)
        return entry

    def take(self, step, entry):
        entry["has_worked"], undo = self.function_of(step.name)(step.name, entry["what"], entry["nodes"])
        entry["done"] = time.time()
        if undo:
            self.is_over.wait(step.seconds)
            entry["undoing"] = time.time()
            undo()
        entry["undone"] = time.time()

    def is_noticed(self, step):
        """Returns whether Pacemaker has had the time to learn of a step and of its undoing."""
        timing, done = self.timing, step["done"] or time.time()
        known = step["undone"] or done
        if step["name"] in ("crash", "hang") and step["has_worked"]:
            known = min([done + timing.monitor + timing.monitor_timeout, *(
                each["began"] for each in self.site.operations() if each["action"] in ("stop", "probe") and each["began"] > done and
                each["resource"] == step["what"] and each["node"] in step["nodes"])])
        elif step["name"] in ("power", "cut", "pause") and step["undone"]:
            known += timing.token  # the links take a while to come up
        elif step["name"] in ("power", "cut", "pause") or step["what"] == "corosync":
            known += timing.membership
        return time.time() > known + timing.reaction + 5

    def are_fencings_noticed(self):
        """After the fencing of a member, all controllers can be idle while Corosync waits for it."""
        last = self.site.time_of_last_fencing()
        return time.time() > last + self.timing.membership + 2 or any(
            each["action"] in ("probe", "start", "promote") and each["began"] > last for each in self.site.operations())

    def await_rest(self):
        """Returns whether the site has come to rest. A trap can keep Pacemaker trying for ever."""
        return self.site.comes_true(lambda: all(map(self.is_noticed, self.log)) and self.site.rests(3) and self.are_fencings_noticed(),
                                    self.timing.aftermath + self.timing.monitor)

    def disturb(self):
        self.find("primary")
        with concurrent.futures.ThreadPoolExecutor(len(self.site.plan.steps)) as pool:
            jobs = []
            try:
                for step in self.site.plan.steps:
                    if step.delay is None:
                        self.await_rest()
                    else:
                        previous = self.log[-1]["began"] if self.log else time.time()
                        time.sleep(max(previous + step.delay - time.time(), 0))
                    nodes = [] if step.name in WITHOUT_NODE else self.find(step.arguments[-1])
                    what = step.arguments[0] if len(step.arguments) > bool(nodes) else None
                    entry = self.note(step.name, what, nodes)
                    jobs.append(pool.submit(self.take, step, entry))
                    if TRAP.fullmatch(step.name) or step.name in ("fail-fencing", "late-fencing", "mute"):
                        until(lambda: entry["done"], "the trap")
                concurrent.futures.wait([job for job, step in zip(jobs, self.site.plan.steps) if step.seconds])
                if self.await_rest():
                    self.statuses += self.site.statuses("disturbed")
            finally:
                self.is_over.set()
        for job in jobs:
            job.result()

    def note_lost_undoings(self):
        """A group that the CIB still has disabled has been offline on request until now."""
        for step in self.log:
            role = step["name"] == "disable" and self.site.lab(self.reachable(), "crm_resource", "--resource", step["what"], "--meta",
                                                                "--get-parameter", "target-role")
            if role and role.strip() == "Stopped":
                step["undoing"] = step["undone"] = time.time()

    def await_pacemaker(self):
        limit = round(self.timing.fencing + self.timing.transition) + 2
        return self.site.lab("node1", "crm_resource", "--wait", "--timeout", str(limit), limit=limit + 20) is not None

    def repair(self):
        """Does what an administrator would, and no more: each of these commands could excuse an incident."""
        site = self.site
        site.slow_down(False)
        for attempt in range(4):
            is_whole = site.is_whole() and self.await_pacemaker() and site.is_whole()
            if is_whole and all(map(site.runs_pacemaker, site.nodes)):
                return site.wait(lambda: site.rests(1), "the agents to rest", LIMIT + self.patience)
            if attempt == 3:
                break
            if attempt == 2:  # Pacemaker 2.1.5 may wait for ever before it respawns a daemon
                entry = self.note("power", None, site.nodes)
                entry["has_worked"], switch_on = self.power("power", None, site.nodes)
                entry["done"] = entry["undoing"] = time.time()
                switch_on()
                entry["undone"] = time.time()
            entry = self.note("repair", None, [node for node in site.nodes if not site.is_on(node)])
            self.note_lost_undoings()
            site.lab("start", *site.nodes, limit=90 + self.patience)
            if self.undoings:  # a node may have brought planned work back, and Pacemaker acts on that before an administrator does
                self.await_pacemaker()
            for command in self.undoings:  # a node may have taken the first attempt with it
                self.administer(command)
            site.lab("node1", "crm_resource", "--cleanup")
            entry.update(has_worked=True, done=time.time(), undone=time.time())
            site.comes_true(site.is_whole, self.patience)
        raise TimeoutError(f"the site was not repaired: {site.answers()}")


def play(site):
    """Returns the record. If the site could not be repaired, its `error` says so."""
    run, began, error = Run(site), time.time(), None
    run.disturb()
    try:
        run.repair()
    except TimeoutError as timeout:
        error = str(timeout)
    site.histories()
    site.await_silence(SILENCE)
    histories = site.histories()  # an incident is listed only when it has its cause
    statuses = run.statuses + site.statuses("repaired")
    clients = site.client_log()
    fencings = sorted(site.fencings() + site.heard_fencings(), key=lambda each: each["time"])
    return {"plan": site.plan.text, "site": site.plan.site, "nodes": site.nodes, "groups": site.groups, "load": os.getloadavg()[0],
            "timing": dataclasses.asdict(site.timing), "began": began, "ended": time.time(), "error": error,
            "steps": run.log, "operations": site.operations(), "fencings": fencings, "lost_results": site.lost_results(),
            "answers": [line for line in clients if "answers" in line], "stalls": [line["stall"] for line in clients if "stall" in line],
            "memberships": site.memberships(), "controller_states": site.controller_states(), "corosync_stalls": site.corosync_stalls(),
            "reason": REASON, "histories": histories, "statuses": statuses, "messages": site.messages()}
