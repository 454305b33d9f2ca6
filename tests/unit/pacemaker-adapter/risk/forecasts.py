# SPDX-License-Identifier: MIT
"""Made-up CIBs and their forecasts, for the tests beside this file. ../scenarios/README.md has the notation."""

import json
import os
import subprocess
import sys
import unittest
import xml.etree.ElementTree as ET

import harness

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from notation import parse_step  # noqa: E402
from sketch import SCHEMA, expand_abbreviations, make_cib  # noqa: E402

PROGRAM = os.path.join(harness.BUILD, "tests/unit/pacemaker-adapter/risk/print_forecast")
CIBADMIN, PCS, CRM = "012"

APP = "resources(app) app@1(runs) "
ONLY_2 = "constraints(location(no3 app node3)) "
TWO = """node(3) remove("nodes/node[@id='3']") """
FENCED = APP + ONLY_2 + "options(stonith-enabled=true) "
FAR = ("resources($far app) far@1(runs agent=ocf:pacemaker:remote) node(far remote_node=true) app@far(runs) "
       "constraints(location(no1 app node1) location(no3 app node3)) ")
GUEST = ("resources($guest app) vm@1(runs) guest@1(runs agent=ocf:pacemaker:remote) node(guest remote_node=true) app@guest(runs) "
         "constraints(location(a1 app node1) location(a2 app node2) location(a3 app node3) location(v3 vm node3)) ")
BUNDLE = ("resources(bundle(box podman(image=i replicas=1) network(control-port=3121) app)) node(box-0 remote_node=true) "
          "box-podman-0@1(runs agent=ocf:heartbeat:podman) box-0@1(runs agent=ocf:pacemaker:remote) app@box-0(runs) "
          "constraints(location(no3 box node3)) ")
PROMOTED = ("resources(clone(all promotable=true primitive(app agent=ocf:pacemaker:Stateful))) transient(1 master-app=10) "
            "app@1(probe=7 start=0 promote=0 agent=ocf:pacemaker:Stateful) app@2,3(probe=7 start=0 agent=ocf:pacemaker:Stateful) ")
STATEFUL = "agent=ocf:pacemaker:Stateful"
DATABASE = (f"resources(clone(all promotable=true primitive(db {STATEFUL})) ip) "
            "constraints(rsc_colocation(c rsc=ip with-rsc=all with-rsc-role=Promoted score=INFINITY)) ")
REPLICAS = f"db@1,2,3(probe=7 start=0 {STATEFUL}) "
PAUSED_3 = "db@3() permanent(3 standby=on) "
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"  # their digest; any other restarts the resource
WITNESS_3 = "db@3() constraints(location(no3 all node3)) "


def device(name="power", meta="", agent="fence_power", **parameters):
    pairs = " ".join(f'{key}="{value}"' for key, value in parameters.items())
    return f"resources(primitive({name} agent=stonith:{agent} {meta} parameters({pairs}))) "


def database(agent, parameters="", more=""):
    """The primary runs on node1 with its address, and standbys on the other nodes."""
    sketch = (DATABASE.replace(STATEFUL, f"{STATEFUL} parameters({parameters}) {more}") + "ip@1(runs) transient(1 master-db=10000) "
              f"db@1(probe=7 start=0 promote=0 {STATEFUL}) db@2,3(probe=7 start=0 {STATEFUL}) ")
    return sketch.replace("pacemaker:Stateful", agent)


def pair(agent, score, parameters="", level=0):
    monitors = ("operations(op(m1 name=monitor interval=9s role=Promoted) "
                f"op(m2 name=monitor interval=10s instance_attributes(deep OCF_CHECK_LEVEL={level})))")
    return database(agent, parameters, monitors) + f"transient(2 master-db={score}) " + TWO


def levels(*each):
    return "append(configuration fencing-topology(" + " ".join(f"fencing-level(l{i} index={i + 1} {level})" for i, level in enumerate(each)) + "))"


def assess(sketch, members=(1, 2, 3), editor=PCS, memory=None, answers=None, isolating=()):
    cib = make_cib(parse_step(f"cib top(validate-with={SCHEMA} crm_feature_set=3.16.1) " + expand_abbreviations(sketch)).calls)
    votes = "\nExpected votes: 3\nQuorum: 2\nMembership information\n" + "".join(f"{node} 1 address\n" for node in members)
    if TWO in sketch:
        votes = "Expected votes: 2\nQuorum: 1\nFlags: 2Node\n1 1\n2 1\n"
    printed = subprocess.run([PROGRAM, votes, editor, json.dumps(memory or {}), json.dumps(answers or {}), *isolating],
                             input=ET.tostring(cib), stdout=subprocess.PIPE, check=True).stdout
    return json.loads(printed)


def forecast(sketch, **options):
    return {group["name"]: group for group in assess(sketch, **options)["groups"]}


def reasons(group):
    return [" | ".join(filter(None, (each["node"], each["text"], each["remedy"]))) for each in group["reasons"]]


class ForecastTest(unittest.TestCase):
    def check(self, cases, name="app", **options):
        """A case is a CIB, the node on which the group would run, and the reasons."""
        for sketch, node, *expected in cases:
            with self.subTest(sketch):
                group = forecast(sketch, **options)[name]
                self.assertEqual((group["would_run_on"], reasons(group)), (node, expected))

    def outcomes(self, cases, **options):
        """A case is a CIB, and the outcome of each group."""
        for sketch, expected in cases:
            with self.subTest(sketch):
                self.assertEqual({name: group["outcome"] for name, group in forecast(sketch, **options).items()}, expected)
