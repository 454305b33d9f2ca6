# SPDX-License-Identifier: MIT
"""Plays Pacemaker, Corosync and the service for an adapter that is linked with libraries.c, and writes down all that it does."""

import copy
import json
import os
import re
import socket
import subprocess
import xml.etree.ElementTree as ET

import sketch

CONFIG, STATISTICS, QUORUM, ADDRESSES = 1, 2, 3, 5
ENXIO, ENOTCONN = -6, -107
ERRORS = {int(number): name for name, number in re.findall(
    r"^\w+\((\w+),\s*(\d+)", open(os.path.dirname(__file__) + "/../../../src/base/error_codes.def", encoding="utf-8").read(), re.M)}
USUAL_COMMON = {"PendingTimeout": "20000", "IsAlivePollInterval": "0", "RestartAction": "2", "RestartThreshold": "4294967295",
                "RestartPeriod": "4294967295"}

# Stands for crm_resource, pcs and crm_simulate. A forecast is the input with the next prepared <status>.
TOOL = r"""#!/bin/sh
PATH=/usr/bin:/bin
cd "${0%/*}"
if [ "${0##*/}" != crm_simulate ]; then
    echo "${0##*/} $*" >>runs
    [ "$1" != --force-check ] || { cat check; exit "$(cat check.status)"; }
    cat errors >&2
    exit "$(cat status)"
fi
set -- "$5" forecast.*
[ -e "$2" ] || exit 1
{ tr -d '\n' | sed 's/<status.*//'; cat "$2"; echo '</cib>'; } >"$1"
echo "crm_simulate, with $(grep -o 'clusapi-move[^"]*' "$1" | tail -n 1 | grep . || echo no move)" >>runs
rm "$2"
exit "$(cat status)"
"""


def text_of(element):
    return ET.tostring(element, encoding="unicode")


def key_of(element):
    return element.tag, element.get("id")


def describe(element):
    """Returns an element in one line, without the ids of options."""
    if element.tag == "nvpair":
        return f"{element.get('name')}={element.get('value')}"
    words = [element.tag, *(value if name == "id" else f"{name}={value}" for name, value in element.attrib.items())]
    return " ".join(words) + (f" [{', '.join(map(describe, element))}]" if len(element) else "")


def compare(old, new, path):
    """Yields the changes from one tree to another: what happens, the path, the parent, the element and its position."""
    before = {key_of(child): child for child in old}
    after = {key_of(child) for child in new}
    if old.attrib != new.attrib:
        yield "modify", path, old, new, None
    for child in old:
        if key_of(child) not in after:
            yield "delete", path + step_to(child), old, child, None
    for position, child in enumerate(new):
        if key_of(child) in before:
            yield from compare(before[key_of(child)], child, path + step_to(child))
        else:
            yield "create", path, new, child, position


def step_to(element):
    return f"/{element.tag}" + (f"[@id='{element.get('id')}']" if element.get("id") else "")


def make_patch(old, new):
    """Returns a patch in Pacemaker's format 2."""
    patch = ET.Element("diff", format="2")
    version = ET.SubElement(patch, "version")
    for name, cib in ("source", old), ("target", new):
        ET.SubElement(version, name, {key: cib.get(key) for key in ("admin_epoch", "epoch", "num_updates")})
    for operation, path, parent, element, position in compare(old, new, "/cib"):
        change = ET.SubElement(patch, "change", operation=operation, path=path)
        if operation == "create":
            change.set("position", str(position))
            change.append(element)
        elif operation == "modify":
            changed = ET.SubElement(change, "change-list")
            for name in (name for name, value in element.attrib.items() if parent.get(name) != value):
                ET.SubElement(changed, "change-attr", name=name, operation="set", value=element.get(name))
            ET.SubElement(ET.SubElement(change, "change-result"), element.tag, element.attrib)
    return patch


def merge(into, update):
    into.attrib.update(update.attrib)
    for child in update:
        same = next((old for old in into if key_of(old) == key_of(child)), None)
        if same is None:
            into.append(child)
        else:
            merge(same, child)


def flatten(value, prefix=""):
    """Returns the fields of a reported object that are neither empty nor usual, with nested ones as "outer.inner"."""
    fields = {}
    for name, each in value.items():
        if isinstance(each, dict):
            fields |= flatten(each, prefix + name + ".")
        elif (each or name == "drains_to" or prefix) and (prefix != "common." or USUAL_COMMON.get(name) != each):
            fields[prefix + name] = each
    return fields


class Stage:
    """One adapter on node1. Methods that begin with `on_` answer its calls."""

    def __init__(self, program, folder, arguments=("--protocol=2",), is_up=True, query_code=0):
        self.lines = []  # the transcript
        self.is_quiet = False
        self.shows_states = True
        self.shows_watch = False  # the reports for the service's watch are shown
        self.folder = folder
        self.cib = sketch.cib()
        self.known, self.ids, self.names = {}, {}, {}
        self.queue = []  # events that wait until the adapter is idle
        self.is_up = dict.fromkeys(("cib", "corosync", "fencer", "executor"), is_up)
        self.connected = set()
        self.maps = {CONFIG: sketch.corosync_conf(), STATISTICS: {}}
        self.members, self.is_quorate = [1, 2, 3], True
        self.addresses = ["127.0.0.1"]
        self.call_number = self.request_number = 0
        self.last_patch = None
        self.refusals = []  # Pacemaker's codes for the next writes; a function runs before the write; "hold" delays its answer
        self.call_codes = {}  # name of a call → the error with which it returns the next time
        self.is_hasty = False  # the answer to a write comes in the same turn of the loop as its patch
        self.meanwhile = []  # changes that arrive in the same turn as the ends of the next programs
        self.elapsed_ms = 0
        self.held = []
        self.query_code = query_code
        self.fencings, self.agents, self.stays = {}, {}, {}
        self.listed = iter(())
        for name in "crm_resource", "pcs", "crm_simulate":
            (folder / name).write_text(TOOL)
            (folder / name).chmod(0o755)
        self.tools_end_with(0)
        self.check_ends_with(7)
        (folder / "runs").write_text("")
        (calls, their_calls), (events, their_events) = socket.socketpair(), socket.socketpair()
        with open(folder / "output", "w", encoding="utf-8") as output, open(folder / "log", "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [program, *arguments], stdin=subprocess.PIPE, stdout=output, stderr=log, bufsize=0,
                pass_fds=(their_calls.fileno(), their_events.fileno()),
                env=os.environ | {"TEST_CALLS": str(their_calls.fileno()), "TEST_EVENTS": str(their_events.fileno()),
                                  "PATH": str(folder), "TZ": "UTC", "G_DEBUG": "fatal-criticals", "G_SLICE": "always-malloc"})
        their_calls.close()
        their_events.close()
        calls.settimeout(30)
        self.calls, self.events = calls.makefile("rw", encoding="utf-8"), events
        self.output, self.runs, self.log = (open(folder / name, encoding="utf-8") for name in ("output", "runs", "log"))
        self.serve()
        self.settle()
        self.descriptors = self.count_descriptors()

    def count_descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def close(self):
        self.is_quiet = True
        assert self.count_descriptors() == self.descriptors, "the adapter has left a descriptor open"
        self.process.stdin.close()
        self.serve(may_end=True)
        assert self.process.wait(30) == 0, "the adapter failed at its end: " + self.log.read()
        assert not self.connected - {"fencer", "fencer events", "executor"}, self.connected

    # ---- the transcript ----

    def note(self, text):
        if not self.is_quiet:
            text = re.sub("Failed to execute child process[^;]*", "(GLib's message)", text)
            self.lines.append("    " + self.with_names(text))

    def with_names(self, text):
        return re.sub(r"[0-9a-f]{8}-[0-9a-f-]{27}", lambda id_: self.names.get(id_[0], id_[0]), text)

    def step(self, text):
        self.lines.append("  " + text)

    def note_object(self, name, fields):
        old, self.known[name] = self.known.get(name), fields
        words = ["-" + key for key in old or {} if key not in fields]
        words += [key if value is True else f"{key}={json.dumps(value) if ' ' in str(value) or value == '' else value}"
                  for key, value in fields.items() if value != (old or {}).get(key)]
        self.note(f"{name}: {' '.join(words) or 'the same'}")

    def note_state(self, report):
        lists = {kind: report.pop(kind + "s", []) for kind in ("node", "network", "interface", "resource", "group")}
        for kind, objects in lists.items():
            for each in objects:
                is_namesake = kind == "resource" and any(node["name"] == each["name"] for node in lists["node"])
                name = (kind + ":" if kind == "group" or is_namesake else "") + each["name"]
                self.ids[name], self.names[each["id"]] = each["id"], name
        is_whole, gone, actor = report.pop("whole", False), report.pop("gone", []), report.pop("actor", {})
        self.note(" ".join(["whole state," if is_whole else "state,", report.pop("reason"), *actor.values()]))
        if report:
            self.note_object("cluster", flatten(report))
        for each in (each for objects in lists.values() for each in objects):
            name = self.names[each.pop("id")]
            del each["name"]
            if not is_whole or self.known.get(name) != flatten(each):
                self.note_object(name, flatten(each))
        for name in sorted(self.names.get(id_, id_) for id_ in gone):
            self.known.pop(name, None)
            self.note(name + " is gone")

    def collect(self):
        for line in self.runs:
            self.note("runs " + line.strip())
        for line in self.output:
            report = json.loads(line)
            kind = report.pop("report")
            if kind == "running":
                self.stays[report["instance"]] = report.pop("stay")
            if kind == "state":
                is_quiet, self.is_quiet = self.is_quiet, self.is_quiet or not self.shows_states
                self.note_state(report)
                self.is_quiet = is_quiet
            elif kind == "answer":
                late = f" to {self.request_number - report['request']} before" if report["request"] != self.request_number else ""
                self.note(f"answer{late}: {ERRORS[report['code']]} {report['reason']}".strip())
            elif self.shows_watch if kind in ("running", "recovery", "ended") else True:
                self.note(f"{kind}: " + " ".join(f"{name}={value}" for name, value in report.items()))
        for line in self.log:
            self.note("logs " + " ".join(re.findall(r"\b[a-z]+_[a-z_]+\b(?= |$)", line)[:1] or [line.strip()]))

    # ---- talking to the adapter ----

    def serve(self, may_end=False):
        """Answers calls until the adapter is idle."""
        for line in self.calls:
            name, *arguments = json.loads(line)
            self.collect()
            result = None if name == "idle" else self.call_codes.pop(name) if name in self.call_codes else getattr(self, "on_" + name)(*arguments)
            self.calls.write(json.dumps([result]))
            self.calls.flush()
            if name == "idle":
                return
        assert may_end, "the adapter has ended: " + self.log.read()

    def settle(self):
        while self.queue:
            self.elapsed_ms += self.queue[0].get("ms", 0)
            self.events.sendall(json.dumps(self.queue.pop(0)).encode())
            self.serve()

    def send(self, to="", kind="", **fields):
        self.queue.append({"to": to, "kind": kind, **fields})
        self.settle()

    def wait(self, ms):
        self.step(f"{ms} ms pass")
        self.send(ms=ms)

    def with_ids(self, value):
        if isinstance(value, list):
            return [self.with_ids(each) for each in value]
        if isinstance(value, dict):
            return {name: self.with_ids(each) for name, each in value.items()}
        return self.ids.get(value, value) if isinstance(value, str) else value

    def write_line(self, text):
        self.process.stdin.write(text.encode())
        self.send()

    def tell(self, command, **fields):
        """Sends a command. The names of objects stand for their ids."""
        self.step(" ".join([command, *(f"{name}={value}" for name, value in fields.items() if name not in ("request", "stay"))]))
        plain = {name: fields.pop(name) for name in ("instance", "name", "meta", "parameters") if name in fields}
        self.write_line(json.dumps({"command": command, **self.with_ids(fields), **plain}) + "\n")

    def ask(self, command, **fields):
        self.request_number += 1
        self.tell(command, request=self.request_number, **fields)

    def tools_end_with(self, status, errors=""):
        (self.folder / "status").write_text(str(status))
        (self.folder / "errors").write_text(errors)

    def foresee(self, *histories):
        """Prepares the results of crm_simulate."""
        for number, history in enumerate(histories):
            cib = sketch.cib()
            sketch.change(cib, history=history)
            (self.folder / f"forecast.{number}").write_text(text_of(cib.find("status")))

    def on_program_ends(self):
        if not self.meanwhile:
            return None
        self.note("gets a patch as the program ends")
        new = copy.deepcopy(self.cib)
        sketch.change(new, **self.meanwhile.pop(0))
        self.commit(new, "cibadmin", is_sent=False)
        return self.last_patch

    # ---- the CIB ----

    def commit(self, new, client, code=0, is_sent=True, is_burst=False):
        if new.get("admin_epoch") != self.cib.get("admin_epoch"):
            new.set("num_updates", "0")
        elif text_of(new.find("configuration")) != text_of(self.cib.find("configuration")):
            new.attrib.update({"epoch": str(int(new.get("epoch")) + 1), "num_updates": "0", "update-client": client})
        else:
            new.set("num_updates", str(int(new.get("num_updates")) + 1))
        message = ET.Element("notify", cib_rc=str(code), src="node2", cib_clientname=client)
        ET.SubElement(message, "cib_update_result").append(make_patch(self.cib, new))
        self.last_patch = {"to": "cib", "kind": "patch", "xml": text_of(message), "is_burst": is_burst}
        if is_sent and "cib" in self.connected:
            self.queue.append(self.last_patch)
        if code == 0:
            self.cib = new

    def change(self, title, client="cibadmin", code=0, is_sent=True, is_burst=False, ms=0, **parts):
        """Changes the CIB as sketch.change() does. The timers of the next `ms` fire between the patch and its report."""
        new = copy.deepcopy(self.cib)
        sketch.change(new, **parts)
        if title:
            self.step(title)
        self.commit(new, client, code, is_sent, is_burst)
        self.last_patch["ms"] = ms
        self.settle()

    def load(self, title, is_shown=False, **parts):
        """Begins a case with a new CIB, which the adapter reads after it has lost the connection."""
        self.lines += ["", title]
        self.is_quiet = True
        self.lose("cib")
        self.cib = sketch.cib()
        sketch.change(self.cib, **parts)
        self.known = {name: fields for name, fields in self.known.items() if name == "cluster" or name.startswith(("node", "link"))}
        self.is_quiet = not is_shown
        self.send(ms=250)
        self.is_quiet = False

    def lose(self, part):
        self.connected.discard(part)
        self.send(part, "lost")

    def connect(self, part, name):
        if not self.is_up[part]:
            return ENOTCONN
        assert name not in self.connected, f"a second connection to {name}"
        self.connected.add(name)
        return 0

    def on_cib_connect(self, name):
        assert name == "clusport"
        return self.connect("cib", "cib")

    def on_cib_subscribe(self):
        return 0

    def on_cib_disconnect(self):
        if "cib" in self.connected and self.is_up["cib"] is False:
            self.queue.append({"to": "cib", "kind": "lost"})
        self.connected.discard("cib")

    def reply(self, code, xml=None, is_held=False):
        self.call_number += 1
        (self.held if is_held else self.queue).append(
            {"to": "cib", "kind": "result", "call": self.call_number, "code": code, "xml": xml})
        return self.call_number

    def release(self):
        self.step("Pacemaker answers")
        self.queue, self.held = self.queue + self.held, []
        self.settle()

    def on_cib_query(self):
        is_held = self.query_code == "hold"
        code = 0 if is_held else self.query_code
        return self.reply(code, None if code else text_of(self.cib), is_held)

    def on_cib_query_now(self, seconds):
        self.note(f"reads the whole CIB, for at most {seconds} s")
        return text_of(self.cib) if self.is_up["cib"] else None

    def write(self, edit):
        refusal = self.refusals.pop(0) if self.refusals else 0
        if callable(refusal):
            new = copy.deepcopy(self.cib)
            refusal(new)
            self.commit(new, "cibadmin")
        new = copy.deepcopy(self.cib)
        code = refusal if isinstance(refusal, int) and refusal else edit(new)
        self.note(f"writes in vain: {code}" if code else "writes")
        if not code:
            for operation, _, parent, element, _ in compare(self.cib, new, ""):
                shown = element if operation == "create" or element.tag == "nvpair" else ET.Element(
                    element.tag, element.attrib if operation == "modify" else {"id": element.get("id")})
                place = f"{parent.get('id')}: " if operation != "modify" and parent.get("id") else ""
                place = f"{element.get('id')}: " if element.tag == "nvpair" else place
                self.note(f"  {dict(create='+', delete='-', modify='~')[operation]} {place}{describe(shown)}")
            self.commit(new, "clusport", is_burst=self.is_hasty)
        return self.reply(code, is_held=refusal == "hold")

    def on_cib_modify(self, section, xml, is_xpath, can_create):
        def edit(cib):
            unused = re.fullmatch(r"/cib/configuration\[not\(\.//\*\[@id='(.*)'\]\)\]", section)
            epoch = re.fullmatch(r"/cib\[@epoch='(.*)'\]/configuration", section)
            assert can_create and (unused or epoch if is_xpath else section == "configuration"), section
            if epoch and epoch[1] != cib.get("epoch"):
                return ENXIO
            if unused and cib.find(f"configuration//*[@id='{unused[1]}']") is not None:
                return ENXIO
            return merge(cib.find("configuration"), ET.fromstring(xml)) or 0
        return self.write(edit)

    def on_cib_remove(self, section, is_multiple_xpath):
        def edit(cib):
            for path in section.split("|"):
                parent, _, child = path.removeprefix("/cib/").rpartition("/")
                for each in cib.findall(parent):
                    for found in each.findall(child):
                        each.remove(found)
            return 0
        assert is_multiple_xpath
        return self.write(edit)

    # ---- Corosync ----

    def announce(self):
        self.queue += [{"to": "corosync", "handle": QUORUM, "members": self.members},
                       {"to": "corosync", "handle": QUORUM, "quorate": int(self.is_quorate)}]

    def membership(self, *members):
        self.step(f"the members are {members}")
        self.members, self.is_quorate = members, len(members) > 1
        self.announce()
        self.settle()

    def set_key(self, handle, key, value):
        self.step(f"{key} = {value}")
        kind = "delete" if value is None else "modify" if self.maps[handle].get(key) is not None else "add"
        self.maps[handle][key] = value
        self.send("corosync", kind, handle=handle, key=key)

    def on_corosync_connect(self, handle):
        return self.connect("corosync", handle) if self.is_up["corosync"] is True or handle != self.is_up["corosync"] else ENOTCONN

    def on_corosync_disconnect(self, handle):
        self.connected.remove(handle)

    def on_corosync_follow(self):
        self.announce()

    def on_corosync_get(self, handle, key):
        return self.maps[handle].get(key)

    def on_corosync_list(self, handle, prefix):
        self.listed = iter([key for key, value in self.maps[handle].items() if key.startswith(prefix) and value is not None])

    def on_corosync_next(self):
        return next(self.listed, None)

    def on_corosync_addresses(self, node):
        local = self.maps[CONFIG]["nodelist.local_node_pos"]
        return self.addresses if node == self.maps[CONFIG][f"nodelist.node.{local}.nodeid"] else []

    # ---- the fencer ----

    def fence(self, target, action="reboot", code=0, by="node3", origin="node1"):
        self.step(f"the fencer says: {action} of {target} by {by}: {code}")
        if "fencer events" in self.connected:
            self.send("fencer", "event", target=target, action=action, code=code, by=by, origin=origin)

    def on_fencer_connect(self):
        return self.connect("fencer", "fencer")

    def on_fencer_subscribe(self):
        self.connected.add("fencer events")

    def on_fencer_disconnect(self):
        self.note("disconnects from the fencer")
        self.connected -= {"fencer", "fencer events"}

    def on_fencer_history(self, node):
        return self.fencings.get(node, [])

    def on_fencer_metadata(self, agent):
        self.note("reads the metadata of " + agent)
        return self.agents.get(agent) and f"<resource-agent><actions>{self.agents[agent]}</actions></resource-agent>"

    # ---- the executor ----

    def execute(self, resource, code, call=12, interval=10000, status=0):
        self.step(f"the executor says: call {call}, {resource} each {interval} ms: code {code}, status {status}")
        self.send("executor", "result", resource=resource, call=call, interval=interval, code=code, status=status)

    def lose_process(self, instance, recover=True):
        self.tell("lost", instance=instance, stay=self.stays.get(instance, 0), what="it-is-gone", recover=recover)

    def check_ends_with(self, status, reason=None):
        """Prepares the result of `crm_resource --force-check`."""
        (self.folder / "check.status").write_text(str(status))
        (self.folder / "check").write_text(sketch.xml("pacemaker-result", None, sketch.xml(
            "resource-agent-action", None, sketch.xml("agent-status", code=status, reason=reason))))

    def on_executor_connect(self):
        return self.connect("executor", "executor")

    def on_executor_disconnect(self):
        self.note("disconnects from the executor")
