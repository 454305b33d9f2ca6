# SPDX-License-Identifier: MIT
"""The stage of the adapter with Pacemaker's real scheduler, for tests/support/play. scenarios/README.md lists its steps."""

import copy
import datetime
import importlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import xml.etree.ElementTree as ET

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
base, sketch = importlib.import_module("stage"), importlib.import_module("sketch")

SCHEDULER = shutil.which("crm_simulate")
STICKINESS = base.parse_step("cib rsc_defaults(meta_attributes(defaults resource-stickiness=1))").calls
DISTURBING = ("stop", "demote", "migrate_to", "start", "promote")


class CauseStage(base.Stage):
    def __init__(self, program):
        super().__init__(program)
        os.unlink("crm_simulate")
        os.symlink(SCHEDULER, "crm_simulate")
        self.elapsed_ms = self.transition = self.utc_offset = self.run_ms = 0
        self.questions, self.fencing_history = [], []
        self.maps[base.CONFIG] |= {"runtime.config.totem.token": 3000, "runtime.config.totem.consensus": 3600}

    def now(self):
        return sketch.NOW + self.elapsed_ms // 1000

    def do_zone(self, hours):
        self.utc_offset, self.zone = hours, f"LOCAL{-hours:+}"

    def do_cloud(self):
        self.do_key("runtime.config.totem.token", 30000)
        self.do_key("runtime.config.totem.consensus", 36000)

    def do_wait(self, ms):
        self.elapsed_ms += ms
        super().do_wait(ms)

    def apply(self, edit):
        new = copy.deepcopy(self.cib)
        edit(new)
        self.commit(new, "crmd")
        self.settle()

    # ---- Pacemaker ----

    def simulate(self, cib):
        """Returns the operations of the next transition, and the status after it."""
        date = datetime.datetime.fromtimestamp(self.now(), datetime.timezone(datetime.timedelta(hours=self.utc_offset)))
        run = subprocess.run([SCHEDULER, "--simulate", "--xml-pipe", "--output-as=xml", "--save-output", "after.xml",
                              "--set-datetime", f"{date:%Y-%m-%d %H:%M:%S} {self.utc_offset:+03}:00"], input=base.text_of(cib), text=True,
                             capture_output=True, check=False)
        assert run.returncode == 0, run.stdout + run.stderr
        operations = [(each.get("resource").split(":")[0], each.get("op"), each.get("node"))
                      for each in ET.fromstring(run.stdout).iterfind("transition/rsc_action") if each.get("op") in DISTURBING]
        status = ET.parse("after.xml").find("status")
        for each in status.iter():
            each.tail = each.text = None
        return operations, status

    @staticmethod
    def replace_status(cib, status):
        cib.remove(cib.find("status"))
        cib.append(status)

    def do_slow_runs(self, ms):
        self.run_ms = ms

    def do_mute_runs(self):
        os.unlink("crm_simulate")
        os.symlink(shutil.which("false"), "crm_simulate")

    def on_program_duration(self):
        self.elapsed_ms += self.run_ms
        return self.run_ms

    def do_count_runs(self, step):
        os.unlink("crm_simulate")
        pathlib.Path("crm_simulate").write_text(f'#!/bin/sh\necho >>simulations\nexec {SCHEDULER} "$@"\n')
        os.chmod("crm_simulate", 0o755)
        pathlib.Path("simulations").write_text("")
        self.play(step)
        self.note(f"the scheduler has run {pathlib.Path('simulations').stat().st_size} times")

    def do_cluster(self, *parts):
        self.do_start("--protocol=2")
        self.do_lose("cib")
        self.cib = sketch.make_cib([*STICKINESS, *parts])
        self.cib.attrib.update({"validate-with": sketch.SCHEMA, "crm_feature_set": "3.16.1"})
        self.replace_status(self.cib, self.simulate(self.cib)[1])
        self.do_wait(250)

    def record(self, cib, resource, node, suffix, text):
        history = cib.find(f"status/node_state[@uname='{node}']//lrm_resource[@id='{resource}']")
        if history is None:
            return
        entry = sketch.history_entry(resource, 0, f"{text},transition={self.transition},ago={sketch.NOW - self.now()}")
        # The scheduler forgets a failure if its digest differs from that of the configured operation.
        similar = next((each for each in history if each.get("interval") == entry.get("interval")), history[0])
        entry.attrib = {**similar.attrib, **entry.attrib, "id": f"{resource}_{suffix}"}
        entry.set("operation_key", f"{resource}_{entry.get('operation')}_{entry.get('interval')}")
        entry.set("transition-key", entry.get("transition-key")[:-1] + "0" * 36)
        entry.set("transition-magic", f"{entry.get('op-status')}:{entry.get('rc-code')};{entry.get('transition-key')}")
        history[:] = [*(each for each in history if each.get("id") != entry.get("id")), entry]

    def do_react(self, ends=True):
        operations, status = self.simulate(self.cib)
        self.transition += 1
        for resource, operation, node in operations:
            if self.cib.find(f"status/node_state[@uname='{node}'][@in_ccm='false']") is None:
                self.apply(lambda cib, r=resource, o=operation, n=node: self.record(cib, r, n, "pending", o + "=p"))
        if ends:
            self.apply(lambda cib: self.replace_status(cib, status))

    def do_fail(self, resource, node, operation="monitor", count=1, status=0, code=1, took=0):
        call = 1 + max(int(each.get("call-id")) for each in self.cib.iterfind(f"status/node_state[@id='{node}']//lrm_rsc_op"))
        result = f"{operation}={code},call-id={call},op-status={status},exec-time={took}"
        self.apply(lambda cib: self.record(cib, resource, f"node{node}", "last_failure_0", result))
        name = f"{resource}#{operation}_{10000 if operation == 'monitor' else 0}"
        self.play(f"change transient({node} fail-count-{name}={count} last-failure-{name}={self.now()})")

    def do_fencing(self, node, client):
        self.fencing_history = [{"target": node, "state": "pending", "client": client + ".4711"}]
        self.send("fencer", "history")

    def do_fenced(self, code=0, by="node1"):
        entry = self.fencing_history.pop()
        self.send("fencer", "event", id="f1", target=entry["target"], client=entry["client"], action="reboot", code=code, by=by,
                  origin="node1")

    def on_fencer_history(self, node):
        return self.fencing_history

    # ---- the service ----

    def do_why(self, *names, **fields):
        for name in names:
            self.questions.append(name)
            subject = {"node": name} if name.startswith("node") else {"group": "group:" + name}
            self.do_tell("why", question=len(self.questions) - 1, **subject, **fields)

    def collect(self):
        for line in self.output:
            report = json.loads(line)
            kind = report.pop("report")
            if kind == "state":
                for each in report.get("operations", []) if "operations" in self.shown else []:
                    self.note(f"{each['kind']} {self.names[each['resource']]} on {each['node']}, {each['ago_ms']} ms ago" +
                              ", repeated" * each["repeated"] + ", timed out" * ("timed_out" in each))
                if "outages" in self.shown and "outages" in report:
                    self.note(json.dumps(report["outages"]))
                self.is_quiet = True
                self.note_state(report)
                self.is_quiet = False
            elif kind == "cause":
                planned = ", planned" if report.pop("planned") else ""
                self.note(f"{self.questions[report.pop('question')]}: {report.pop('cause')}{planned}: "
                          f"{report.pop('summary')}{report.pop('addition', '')}")
                for name in (name for name in self.shown if name in report):
                    self.note(f"  {name}: {json.dumps(report[name])}")
            elif kind == "fenced":
                self.note("fenced: " + " ".join(f"{name}={value}" for name, value in report.items() if value != ""))

    def do_show(self, *fields):
        self.shown = fields


if __name__ == "__main__":
    if not SCHEDULER:
        sys.exit("these scenarios need crm_simulate; tools/setup installs it")
    base.Stage = CauseStage
    base.main()
