# SPDX-License-Identifier: MIT
"""The classic cluster of guest/cib.xml on two new guests, and what an administrator does there."""

import concurrent.futures
import contextlib
import json
import os
import re
import subprocess
import time

import disks
import snapshot
from client import stored_numbers
from files import write
from guests import HOST, NODES, PATIENCE, Guest, wait
from harness import CLUSPORT
from judge.claims import read_messages, standing_alarm
from observers import Observers

PROGRAM = r"(?:clusport|crm_\w+|cibadmin|stonith_admin|corosync-\w+|drbdadm|systemctl|pcs|crm) "
COMMAND = re.compile(rf"'({PROGRAM}[^']*)'|(?:^|  )({PROGRAM}.*)", re.M)
WITHOUT_PCS = {"pcs cluster start": "systemctl start corosync pacemaker"}


def install(guest, version):
    """The version is "today" or "released"."""
    guest.mount(version, f"/mnt/{version}")
    guest.run(f"dpkg -i /mnt/{version}/{disks.NODE_PACKAGES}")


class Site(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder = folder
        self.run = {"plan": os.path.basename(folder), "steps": [], "statuses": []}
        self.scratch = self.enter_context(disks.scratch_folder())
        self.guests = snapshot.make_guests(folder, self.scratch)
        self.observers = Observers(folder, self.scratch, self.guests)
        self.callback(self.observers.stop)
        for guest in self.guests:
            self.callback(guest.switch_off)
        self.callback(self.keep_last_words)

    def start(self, version):
        """Installs ClusPort on the running cluster, as the manual says."""
        def set_up(guest):
            install(guest, version)
            guest.run("""echo 'CLUSPORTD_OPTIONS="--engine pacemaker"' >/etc/default/clusportd; systemctl enable --now clusportd""")
            wait(lambda: self.clusport(guest, "check").returncode == 0, f"the first check on {guest.name}")
            guest.run(f"umask 077; echo WEBHOOK=http://{HOST}:8080/ >/etc/default/clusport-notify; systemctl enable --now clusport-notify@webhook; sync")
        snapshot.resume(self.guests, self.scratch)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(set_up, self.guests))
        for guest in self.guests:
            wait(lambda: "incident.began" in self.clusport(guest, "ports").stdout, "the notifiers")
        before = self.revision()
        self.observers.start_loop()
        self.run.update(began=time.time(), loop_began=[before, self.revision()])

    def finish(self):
        """Waits until all is well again, and keeps what the nodes tell."""
        self.await_health()
        wait(lambda: not self.standing_alarms(), "the end of all alarms")
        wait(lambda: all(each["ended"] and each.get("account") != "awaited" for guest in self.guests
                         for history in [self.ask(guest, "history")] for each in history["incidents"] + history["outages"]), "the end of all outages")
        self.note_statuses("repaired")
        before = self.revision()
        self.observers.end_loop()
        self.run.update(loop_ended=[before, self.revision()], histories={guest.name: self.ask(guest, "history") for guest in self.guests},
                        ended=time.time(), stored=stored_numbers(), load=os.getloadavg()[0])
        write(f"{self.folder}/run.json", json.dumps(self.run))

    def keep_last_words(self):
        for guest in filter(Guest.is_on, self.guests):
            write(f"{self.folder}/{guest.name}.events", self.clusport(guest, "watch", "--since", "0", "--timeout", "0", "--format", "json").stdout)
            write(f"{self.folder}/{guest.name}.last", guest.attempt(
                "set +e; clusport status; clusport history; cat /proc/drbd; cibadmin --query")[1])

    # ---- asking ----

    def clusport(self, guest, *arguments):
        """Runs on the host, where it costs less."""
        return subprocess.run([CLUSPORT, *arguments], capture_output=True, text=True, timeout=PATIENCE, env=self.observers.environment(guest.name))

    def ask(self, guest, *arguments):
        return json.loads(self.clusport(guest, *arguments, "--format", "json").stdout or "null")

    def revision(self):
        return self.ask(self.guests[0], "status")["revision"]

    def note_statuses(self, moment):
        self.run["statuses"] += [{"moment": moment, "node": guest.name, "time": time.time(), "status": self.ask(guest, "status")}
                                 for guest in self.guests if guest.is_on()]

    def standing_alarms(self):
        messages = read_messages({"messages": self.observers.messages()})
        return [claim for each in messages for claim in each.claims
                if claim.kind != "problem" and standing_alarm(messages, claim.kind, claim.name, time.time())]

    # ---- waiting ----

    def await_commits(self):
        """Returns the guest that has confirmed new commits."""
        since = time.time()
        commits = wait(lambda: [each for each in self.observers.commits() if each["node"] and each["time"] > since][2:], "commits")
        return self.guests[NODES.index(commits[-1]["node"])]

    def await_health(self):
        self.await_commits()
        for guest in self.guests:
            wait(lambda: "ds:UpToDate/UpToDate" in guest.attempt("cat /proc/drbd")[1], f"DRBD on {guest.name}")
            wait(lambda: self.clusport(guest, "check").returncode == 0, f"a good check on {guest.name}")

    def await_message(self, pattern):
        wait(lambda: any(each["time"] > self.run["began"] and re.search(pattern, each["text"]) for each in self.observers.messages()),
             f"the message '{pattern}'")

    def await_answer(self, guest, command, pattern):
        wait(lambda: re.search(pattern, self.clusport(guest, *command.split()).stdout), f"'{pattern}' from '{command}' on {guest.name}")

    # ---- acting ----

    @contextlib.contextmanager
    def step(self, name, *guests, what=None, **details):
        """Records a fault for the judge, under its name for the nearest one that it knows."""
        step = {"name": name, "what": what, "nodes": [guest.name for guest in guests], "began": time.time(), "has_worked": True, **details}
        self.run["steps"].append(step)
        yield step
        step.update(done=time.time(), undoing=None, undone=time.time())

    @contextlib.contextmanager
    def undoing(self, step):
        step["undoing"] = time.time()
        yield
        step["undone"] = time.time()

    def type(self, guest, command):
        """Runs a command as the administrator. Returns its status and its output, and keeps both."""
        began = time.time()
        status, output = guest.attempt(command)
        with open(f"{self.folder}/terminal", "a", encoding="utf-8") as terminal:
            print(f"{began:.1f} {guest.name}# {command}\n{output}[status {status}]\n", file=terminal)
        return status, output

    def follow_advice(self, guest):
        """Runs each command that status, why and check name, unless its condition is false. Returns these."""
        self.note_statuses("disturbed")
        text = "".join(self.type(guest, f"clusport {question}")[1] for question in ("status", "why", "check"))
        false_conditions = ["permanently lost"] + ["switched off"] * all(map(Guest.is_on, self.guests))
        text = re.sub(f"if [^;\n]*({'|'.join(false_conditions)})[^;\n]*", "", text)
        commands = list(dict.fromkeys(quoted or alone for quoted, alone in COMMAND.findall(text)))
        for command in commands:
            status, output = self.type(guest, WITHOUT_PCS.get(command, command))
            if status in (None, 127):
                raise AssertionError(f"the advice '{command}' cannot be followed: {output}")
        return commands
