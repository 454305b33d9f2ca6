# SPDX-License-Identifier: MIT
"""Real Pacemaker nodes, which tools/lab runs on this machine, for tests: test_NAME.py BUILD [TEST...].

The tests ask each node's service from outside, through its socket, so that they see what a program on that node sees, also
while the node is off. They run one after the other on the same nodes. After each, the journals of all nodes are compared."""

import itertools
import json
import os
import random
import re
import shutil
import subprocess
import sys
import unittest
from xml.sax.saxutils import quoteattr

import harness
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, need, skip, until

NODES = ["node1", "node2", "node3"]
JOURNAL_DUMP = os.path.join(BUILD, "tests/unit/journal/journal_dump")
# A pid would repeat in another namespace, and meet the files of an interrupted run.
NAME = f"{os.environ.get('CLUSPORT_LAB', 'test')}-{random.SystemRandom().randrange(10 ** 7)}"
FOLDER = f"/tmp/clusport-lab-{NAME}"
LAB = [f"{SOURCE}/tools/lab", "--name", NAME]
UNTHROTTLED = {"load-threshold": "10000%", "node-action-limit": "10"}  # the load of this machine is not that of one node


def lab(*arguments, name=NAME, build=BUILD, **options):
    """Unless the test names a timing, a lab gets Corosync's default token: a busy machine can stall for a second."""
    token = {} if "--timing" in arguments else {"CLUSPORT_LAB_TOKEN": "3000"}
    return subprocess.run([os.path.join(SOURCE, "tools/lab"), "--name", name, *arguments], text=True, timeout=180,
                          stdin=subprocess.DEVNULL, env={**os.environ, **token, "BUILD": build}, **options)


def primitive(name, agent, monitors=('interval="1h"',), meta=None, **parameters):
    """Returns a resource's XML. `monitors` has the attributes of each monitor. The resource stays where it runs."""
    def pairs(tag, values):
        return f'<{tag} id="{name}-{tag}">' + "".join(
            f'<nvpair id="{name}-{key}" name="{key}" value={quoteattr(str(value))}/>' for key, value in values.items()) + f"</{tag}>"
    kind = zip(("class", "provider", "type") if agent.count(":") == 2 else ("class", "type"), agent.split(":"))
    operations = "".join(f'<op id="{name}-monitor{i}" name="monitor" timeout="60s" {each}/>' for i, each in enumerate(monitors))
    return (f'<primitive id="{name}" ' + " ".join(f'{key}="{value}"' for key, value in kind) + ">" +
            pairs("instance_attributes", parameters) + pairs("meta_attributes", {"resource-stickiness": 1, **(meta or {})}) +
            f"<operations>{operations}</operations></primitive>")


class Nodes(unittest.TestCase):
    """The nodes, and how tests ask them and do something to them."""

    nodes = NODES
    lab_build = BUILD  # the nodes begin with this one
    lab_options = ()  # with "--untidy", name_of() and node_of() translate between the lab's names and the cluster's
    # The lab begins with an old schema. Pacemaker 3 converts that in each run of the scheduler, which takes five times as long.
    has_newest_schema = False
    may_throttle = True  # a throttled Pacemaker begins one action at a time on a busy machine

    @classmethod
    def setUpClass(cls):
        lab("up", str(len(cls.nodes)), *cls.lab_options, build=cls.lab_build, check=True)
        if cls.has_newest_schema:
            lab("node1", "cibadmin", "--upgrade", "--force", check=True)
        if not cls.may_throttle:
            for name, value in UNTHROTTLED.items():
                lab("node1", "crm_attribute", "--name", name, "--update", value, check=True)

    @classmethod
    def tearDownClass(cls):
        lab("down", check=True)

    def setUp(self):
        self.since = self.revision()
        self.addCleanup(self.compare_journals)  # after all other cleanups

    def run(self, result=None):
        failed = len(result.errors) + len(result.failures)
        super().run(result)
        if len(result.errors) + len(result.failures) > failed:
            lab("status")
            self.keep_logs()

    def keep_logs(self):
        """The lab goes with the test."""
        kept = f"{FOLDER}-{self._testMethodName}"
        for node in self.nodes:
            shutil.copytree(f"{FOLDER}/{node}/log", f"{kept}/{node}", dirs_exist_ok=True)
        print(f"The nodes' logs are in {kept}", file=sys.stderr)

    def make_whole(self):
        lab("heal", check=True)
        lab("fencing", "works", check=True)
        lab("start", *self.nodes, check=True)

    def journals(self):
        """Returns each node's journal: the place in the history on the first line, then rows and changes."""
        return [subprocess.run([JOURNAL_DUMP, f"{FOLDER}/{node}/clusport/clusport.db"], check=True, capture_output=True,
                               timeout=LIMIT).stdout.splitlines() for node in self.nodes]

    def compare_journals(self):
        """When the cluster is whole again, all nodes have the same, byte by byte."""
        self.make_whole()

        def at_the_same_place():
            journals = self.journals()
            return len({journal[0] for journal in journals}) == 1 and journals
        journals = until(at_the_same_place, lambda: f"the same place in the history: {[journal[0] for journal in self.journals()]}")
        for node, journal in zip(self.nodes, journals):
            different = [lines for lines in itertools.zip_longest(journals[0], journal) if lines[0] != lines[1]]
            self.assertEqual(different[:3], [], f"{self.nodes[0]} and {node} differ")

    # ---- asking ----

    @classmethod
    def name_of(cls, node):
        """Returns the name that Pacemaker and ClusPort have for a node of the lab."""
        return node + "-hb.example.com" if "--untidy" in cls.lab_options else node

    @classmethod
    def node_of(cls, name):
        """Returns the node of the lab that has this name in the cluster, or else the name."""
        return next((node for node in cls.nodes if cls.name_of(node) == name), name)

    @staticmethod
    def environment(*nodes):
        """Returns the environment of a program that uses the first of these nodes that answers."""
        return {**os.environ, "CLUSPORT_SOCKET": ":".join(f"{FOLDER}/{node}/clusport.sock" for node in nodes)}

    def clusport(self, node, *arguments, codes=(0,), limit=LIMIT):
        result = subprocess.run([CLUSPORT, *arguments], capture_output=True, text=True, timeout=limit + 30,
                                env=self.environment(node))
        self.assertIn(result.returncode, codes, f"{node}: {arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def status(self, node):
        return json.loads(self.clusport(node, "status", "--format", "json"))

    def revision(self, node="node1"):
        return self.status(node)["revision"]

    def show(self, resource, node="node1"):
        return json.loads(self.clusport(node, "resource", "show", resource, "--format", "json"))

    def attempt(self, node, *arguments):
        """Returns the result of a command that may fail."""
        return subprocess.run([CLUSPORT, *arguments], capture_output=True, text=True, timeout=LIMIT, env=self.environment(node))

    def refused(self, node, *arguments):
        """Returns the errors of a command that must fail."""
        result = self.attempt(node, *arguments)
        self.assertEqual(result.returncode, 1, f"{node}: {arguments}: {result.stdout}{result.stderr}")
        return result.stderr

    def spawn(self, nodes, *command, **options):
        """Starts a program that uses the first of these nodes that answers, and ends it with the test."""
        process = subprocess.Popen(command, **{"stdout": subprocess.PIPE, "text": True, "env": self.environment(*nodes), **options})
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.terminate)
        return process

    def state(self, node, kind, name):
        """An object's state as that node sees it."""
        return next((o["state"] for o in self.status(node)[kind + "s"] if o["name"] == name), None)

    def owner(self, node, group):
        return self.node_of(next(g["owner"] for g in self.status(node)["groups"] if g["name"] == group))

    def wait(self, nodes, state, kind, name):
        for node in nodes:
            if state.startswith("state="):  # a node learns of a new object a moment after Pacemaker
                self.wait([node], "exists", kind, name)
            self.clusport(node, "wait", "--for", state, kind, name, "--timeout", f"{LIMIT}s")

    def events(self, node, what, kind):
        """Returns the events of an object that this node has seen since the test began."""
        text = self.clusport(node, "watch", "--since", str(self.since), "--object", what, "--filter", kind,
                             "--timeout", "0", "--format", "json", codes=(124,))
        return [json.loads(line) for line in text.splitlines()]

    def first(self, node, what, text):
        """Waits until that node has seen an event of an object with this text or pattern since the test began."""
        with subprocess.Popen([CLUSPORT, "watch", "--since", str(self.since), "--object", what, "--timeout",
                               f"{LIMIT}s", "--format", "json"], stdout=subprocess.PIPE, text=True,
                              env=self.environment(node)) as watcher:
            found = next((line for line in watcher.stdout if (text in line if isinstance(text, str) else text.search(line))), None)
            watcher.terminate()
        self.assertIsNotNone(found, f"{node} has seen no '{text}' of {what}")
        return json.loads(found)

    def states(self, node, what):
        return [event["new"] for event in self.events(node, what, what.split("/")[0] + ".state")]

    def crm_mon(self, node):
        return self.inside(node, "crm_mon", "--output-as=xml")

    # ---- doing ----

    def inside(self, node, *command, check=True):
        return lab(node, *command, capture_output=True, check=check).stdout

    def settle(self):
        """Returns when Pacemaker has nothing left to do."""
        self.inside("node1", "crm_resource", "--wait")

    def stop_daemon(self, node, name):
        self.inside(node, "sh", "-c", f"pid=$(pgrep -x {name}); kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.1; done")

    def set_option(self, node, name, value):
        """Sets an option of Pacemaker for the rest of the test."""
        self.inside(node, "crm_attribute", "--name", name, "--update", value)
        self.addCleanup(self.inside, node, "crm_attribute", "--name", name, "--delete")

    def configure(self, scope, xml):
        self.inside("node1", "cibadmin", "--create", "--scope", scope, "--xml-text", xml)

    def own_group(self, group, resource, kind, *properties):
        """Creates a group with one resource, as a program does."""
        self.clusport("node1", "group", "create", group)
        self.addCleanup(self.clusport, "node1", "group", "delete", group, "--recursive")
        self.clusport("node1", "resource", "create", resource, "--group", group, "--type", kind, *properties)

    def create(self, xml, kind):
        """As an administrator does it."""
        self.configure("resources", xml)
        self.addCleanup(self.inside, "node1", "crm_resource", "--resource", re.search('id="([^"]*)"', xml)[1], "--delete",
                        "--resource-type", kind, "--force", check=False)

    def dummy(self, name):
        """Its group has the same name."""
        self.create(f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"/>', "primitive")
        self.wait(self.nodes, "state=online", "group", name)
        return name

    def others(self, *nodes):
        return [node for node in self.nodes if node not in nodes]

    def lose_unfenced(self, name):
        """Its node loses its power, and fencing fails. That node, and one that is up."""
        lost = self.owner("node1", name)
        survivor = self.others(lost)[0]
        lab("fencing", "fail", check=True)
        lab("kill", lost, check=True)
        self.first(survivor, "node/" + self.name_of(lost), "fencing failed")
        return lost, survivor

    def leaves(self, name, node, observers=None):
        """Waits until all nodes, or these, show the group elsewhere, and online."""
        for observer in observers or self.nodes:
            while self.owner(observer, name) == node:
                since = self.revision(observer)
                if self.owner(observer, name) == node:
                    self.clusport(observer, "watch", "--since", str(since), "--object", "group/" + name, "--filter",
                                  "group.owner-node", "--count", "1", "--timeout", f"{LIMIT}s")
            self.wait([observer], "state=online", "group", name)

    def ends_up(self, name):
        """The group is online, on a node that is up, and all nodes agree on it."""
        self.wait(self.nodes, "state=online", "group", name)
        owners = {self.owner(node, name) for node in self.nodes}
        self.assertEqual(len(owners), 1, owners)
        return owners.pop()


class Adapter:
    """Another adapter on a node, which only the test talks to."""

    def __init__(self, test, node):
        self.process = subprocess.Popen([*LAB, node, "clusport-pacemaker"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        test.addCleanup(self.process.communicate)  # it ends with its input

    def tell(self, **command):
        self.process.stdin.write(json.dumps(command) + "\n")
        self.process.stdin.flush()

    def hear(self, **expected):
        """All that it says up to such a report."""
        heard = ""
        for line in self.process.stdout:
            heard += line
            if expected.items() <= json.loads(line).items():
                return heard
        raise AssertionError("the adapter ended")


def main():
    if os.getuid() != 0:
        skip("the nodes need root for their namespaces")
    need("pacemakerd")
    harness.main()
