#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks the behaviour that every engine must have: test_conformance.py BUILD ENGINE [TEST...].

With "embedded" it starts a service; with any other engine it uses the one at CLUSPORT_SOCKET. The tests run one after the
other on the cluster as it is, and leave nothing behind."""

import shlex
import sys
import unittest

from commands import CommandTest
from harness import LIMIT

ENGINE = sys.argv[2]

# The features that each engine lacks, with the reason. Nothing else may differ. "pending states" may be missing in the
# events.
MISSING = {
    "embedded": {},
    "pacemaker": {
        "pending states": "an operation can have ended before a busy node hears that it began",
    },
}[ENGINE]

ERROR_DIR_NOT_EMPTY = 145
ERROR_ALREADY_EXISTS = 183
ERROR_CIRCULAR_DEPENDENCY = 1059
ERROR_DEPENDENT_RESOURCE_EXISTS = 5001
ERROR_DEPENDENCY_NOT_FOUND = 5002
ERROR_DEPENDENCY_ALREADY_EXISTS = 5003
ERROR_HOST_NODE_NOT_AVAILABLE = 5005
ERROR_RESOURCE_NOT_FOUND = 5007
ERROR_OBJECT_ALREADY_EXISTS = 5010
ERROR_GROUP_NOT_FOUND = 5013
ERROR_RESOURCE_ONLINE = 5019
ERROR_INVALID_STATE = 5023
ERROR_CLUSTER_NODE_NOT_PAUSED = 5058


class Conformance(CommandTest):
    has_own_service = ENGINE == "embedded"

    def setUp(self):
        super().setUp()
        self.since = self.revision()

    def fails(self, error, *arguments):
        self.assertIn(f"(error {error})", self.refused(1, *arguments))

    def switch(self, state, name, kind="resource"):
        self.done(kind, state, name, "--wait", "--timeout", "60s")
        self.assertEqual(self.show(name, kind)["state"], state.capitalize())

    def events(self, what, *kinds):
        """Returns the events so far of an object or a type of objects, in order."""
        filters = [word for kind in kinds for word in ("--filter", kind)]
        return self.history("--object", what, *filters, since=self.since)

    def states(self, what):
        return [event["new"] for event in self.events(what, what.split("/")[0] + ".state")]

    def went_online_and_offline(self, name):
        states = self.states("resource/" + name)
        pending = [state for state in states if "Pending" in state]
        self.assertEqual([state for state in states if state not in pending], ["Online", "Offline"])
        if "pending states" not in MISSING:
            self.assertEqual(states, ["OnlinePending", "Online", "OfflinePending", "Offline"])

    # ---- groups ----

    def test_group(self):
        self.assertEqual(self.show(self.group, "group")["state"], "Offline")
        self.fails(ERROR_OBJECT_ALREADY_EXISTS, "group", "create", self.group.upper())
        self.fails(ERROR_GROUP_NOT_FOUND, "group", "delete", "no such group")
        self.done("group", "create", "other")
        self.fails(ERROR_ALREADY_EXISTS, "group", "rename", "other", self.group)
        self.done("group", "rename", "other", "new name")
        self.assertEqual(self.show("new name", "group")["state"], "Offline")
        self.fails(ERROR_GROUP_NOT_FOUND, "group", "show", "other")
        self.done("group", "delete", "new name")
        self.fails(ERROR_GROUP_NOT_FOUND, "group", "show", "new name")
        events = self.events("group", "group.added", "group.deleted")
        self.assertEqual([(e["kind"], e["name"]) for e in events], [("group.added", "other"), ("group.deleted", "new name")])
        self.assertEqual(events[0]["id"], events[1]["id"])

    def test_group_goes_online_and_offline_as_a_whole(self):
        first, second = self.dummy("whole-1"), self.dummy("whole-2")
        self.switch("online", self.group, "group")
        for name in first, second:
            self.assertEqual(self.show(name)["state"], "Online")
        self.fails(ERROR_DIR_NOT_EMPTY, "group", "delete", self.group)
        self.switch("offline", self.group, "group")
        for name in first, second:
            self.went_online_and_offline(name)
        self.assertEqual([s for s in self.states("group/" + self.group) if s in ("Online", "Offline")], ["Online", "Offline"])

    def test_group_moves(self):
        name = self.dummy("mover")
        self.switch("online", name)
        nodes = [node["name"] for node in self.json("node", "list")["nodes"]]
        owner = self.show(self.group, "group")["owner"]
        if len(nodes) == 1:
            self.fails(ERROR_HOST_NODE_NOT_AVAILABLE, "group", "move", self.group)
            return
        other = next(node for node in nodes if node != owner)
        self.done("group", "move", self.group, "--node", other, "--wait", "--timeout", "60s")
        self.assertEqual(self.show(self.group, "group")["owner"], other)
        self.await_state("online", name)
        self.assertEqual(self.show(name)["owner"], other)

    def test_groups_start_in_order(self):
        first = self.dummy("first")
        self.done("group", "create", "later")
        self.addCleanup(self.done, "group", "delete", "later", "--recursive")
        self.done("group", "depend", "later", self.group)
        self.fails(ERROR_CIRCULAR_DEPENDENCY, "group", "depend", self.group, "later")
        self.done("resource", "create", "second", "--group", "later", "--type", "ocf:heartbeat:Dummy")
        self.switch("online", "later", "group")
        online = [event["name"] for event in self.events("resource", "resource.state") if event["new"] == "Online"]
        self.assertEqual(online, [first, "second"])
        self.switch("offline", self.group, "group")
        self.assertEqual(self.show("later", "group")["state"], "Online")

    # ---- resources ----

    def test_resource(self):
        name = self.dummy("single")
        self.fails(ERROR_OBJECT_ALREADY_EXISTS, "resource", "create", "SINGLE", "--group", self.group,
                   "--type", "ocf:heartbeat:Dummy")
        shown = self.show(name)
        self.assertEqual((shown["state"], shown["type"], shown["group"]), ("Offline", "ocf:heartbeat:Dummy", self.group))
        self.switch("online", name)
        self.assertEqual(self.show(name)["owner"], self.show(self.group, "group")["owner"])
        self.fails(ERROR_RESOURCE_ONLINE, "resource", "delete", name)
        self.switch("offline", name)
        self.went_online_and_offline(name)
        self.done("resource", "rename", name, "renamed")
        self.done("resource", "delete", "renamed")
        self.fails(ERROR_RESOURCE_NOT_FOUND, "resource", "show", "renamed")

    def test_application(self):
        self.resource("app", "Generic Application", "CommandLine=sleep 100000")
        self.assertEqual(self.show("app")["type"], "Generic Application")
        self.switch("online", "app")
        self.switch("offline", "app")

    def test_failed_resource_is_started_again(self):
        name = self.dummy("failing")
        self.fails(ERROR_INVALID_STATE, "resource", "fail", name)
        self.switch("online", name)
        since = self.revision()
        self.done("resource", "fail", name)
        events = self.lines("watch", "--since", str(since), "--object", "resource/" + name, "--filter", "resource.state",
                            "--count", "2", "--timeout", "60s")
        self.assertNotEqual(events[0]["new"], "Online")
        self.await_state("online", name)

    # ---- dependencies ----

    def test_dependency(self):
        lower, upper = self.dummy("lower"), self.dummy("upper")
        self.fails(ERROR_DEPENDENCY_NOT_FOUND, "resource", "undepend", upper, lower)
        self.done("resource", "depend", upper, lower)
        self.assertEqual(self.show(upper)["depends_on"], [lower])
        self.fails(ERROR_DEPENDENCY_ALREADY_EXISTS, "resource", "depend", upper, lower)
        self.fails(ERROR_CIRCULAR_DEPENDENCY, "resource", "depend", lower, upper)
        self.fails(ERROR_DEPENDENT_RESOURCE_EXISTS, "resource", "delete", lower)
        self.switch("online", upper)
        self.switch("offline", lower)
        self.assertEqual(self.show(upper)["state"], "Offline")
        order = [(e["name"], e["new"]) for e in self.events("resource", "resource.state") if "Pending" not in e["new"]]
        self.assertEqual(order, [(lower, "Online"), (upper, "Online"), (upper, "Offline"), (lower, "Offline")])
        self.done("resource", "undepend", upper, lower)
        self.assertEqual(self.show(upper)["depends_on"], [])

    # ---- properties ----

    def test_properties(self):
        name = self.dummy("with-properties")
        self.done("resource", "set", name, "fake=one  two")
        self.done("resource", "set", name, "--common", "Description=a word", "RestartThreshold=7", "PendingTimeout=40000")
        shown = self.show(name)
        self.assertEqual(shown["properties"]["fake"], "one  two")
        self.assertEqual([shown["common"][p] for p in ("Description", "RestartThreshold", "PendingTimeout")],
                         ["a word", 7, 40000])
        limits = {"RestartThreshold": 0, "RestartPeriod": 4294967295, "PendingTimeout": 4294967295, "IsAlivePollInterval": 5000}
        self.done("resource", "set", name, "--common", *(f"{p}={value}" for p, value in limits.items()))
        self.assertEqual({p: self.show(name)["common"][p] for p in limits}, limits)
        self.assertEqual(len(self.events("resource/" + name, "resource.private-property")), 1)
        self.assertTrue(self.events("resource/" + name, "resource.common-property"))

    def test_resource_is_added_with_its_properties(self):
        private, common = {"Device": "LABEL=none", "Directory": "/run/none"}, {"RestartThreshold": 7, "PendingTimeout": 40000}
        name = self.resource("complete", "Physical Disk", *(f"{p}={value}" for p, value in {**private, **common}.items()))
        added, *others = self.events("resource/" + name, "resource.added", "resource.common-property", "resource.private-property")
        together = [event for event in others if event["transaction"] == added["transaction"]]
        self.assertEqual([event["kind"] for event in together], ["resource.common-property", "resource.private-property"])
        self.assertLessEqual(common.items(), together[0]["new"].items())
        self.assertLessEqual(private.items(), together[1]["new"].items())

    def test_refused_property_adds_no_resource(self):
        create = ["resource", "create", "refused", "--group", self.group, "--type", "IP Address"]
        self.assertIn("'none' is not an IP address", self.refused(1, *create, "Address=none"))
        self.assertIn("'RestartAction' does not take this value", self.refused(1, *create, "Address=192.0.2.1", "RestartAction=9"))
        self.assertIn("there is no property 'Nothing'", self.refused(1, *create, "--common", "--unchecked", "Nothing=1"))
        self.assertEqual(self.events("resource", "resource.added"), [])

    def test_registry(self):
        self.done("registry", "create", "Key")
        self.done("registry", "set", "Key", "value", "text")
        self.assertEqual(self.json("registry", "get", "Key", "value")["value"], "text")
        self.done("registry", "delete", "Key")

    # ---- results for configuration management ----

    def changes(self, line, *results):
        """Runs the command once for each result. Its dry run must predict that."""
        words = shlex.split(line)
        has_dry_run = not line.startswith(("cluster ", "group depend", "group undepend", "group create"))
        for expected in results:
            if has_dry_run:
                self.assertIs(self.json(*words, "--dry-run")["changed"], expected, line)
            self.assertIs(self.json(*words)["changed"], expected, line)

    def test_settings_tell_whether_they_changed(self):
        self.dummy("told")
        for line in (f"resource create told --or-update --group {self.group} --type ocf:heartbeat:Dummy fake=1",
                     "resource set told FAKE=2 RestartThreshold=7", "resource set told fake=2 PendingTimeout=40s",
                     "resource unset told fake", "resource unset told RestartThreshold",
                     f"group set {self.group} Priority=1000", f"group set {self.group} SingleNode=1",
                     "cluster set AddEvictDelay=5", "cluster unset AddEvictDelay",
                     "registry set Told value 1", "registry set Told value 1 --type dword"):
            self.changes(line, True, False)
        self.done("registry", "delete", "Told")
        self.changes("resource set told RestartThreshold=3", False)  # the default

    def test_dependencies_tell_whether_they_changed(self):
        self.dummy("one"), self.dummy("two"), self.dummy("needy")
        self.changes("resource depend needy one --or-update", True, False)
        self.changes("resource depend needy '[ONE]'", False)
        self.changes("resource depend needy '[one] and [two]'", True, False)
        self.changes("resource undepend needy two", True)
        self.changes("resource depend needy '[one] or [two]'", True, False)
        self.changes("group create earlier --or-update", True, False)
        self.changes(f"group depend {self.group} earlier --or-update", True, False)
        self.changes(f"group undepend {self.group} earlier", True)
        self.done("group", "delete", "earlier")

    def test_requests_tell_whether_they_changed(self):
        self.dummy("first"), self.dummy("second")
        for line in (f"group online {self.group}", "resource offline second", "resource online second", "resource offline second",
                     f"group offline {self.group}"):
            self.changes(line + " --wait --timeout 60s", True, False)
        self.changes("resource offline first", False)

    # ---- nodes ----

    def test_node_is_paused_and_resumed(self):
        node = self.json("node", "list")["nodes"][-1]["name"]
        self.fails(ERROR_CLUSTER_NODE_NOT_PAUSED, "node", "resume", node)
        self.done("node", "pause", node)
        self.assertEqual(self.show(node, "node")["state"], "Paused")
        self.done("node", "resume", node)
        self.assertEqual(self.show(node, "node")["state"], "Up")
        self.assertEqual(self.states("node/" + node), ["Paused", "Up"])

    # ---- notifications ----

    def test_all_programs_get_the_same_events_once(self):
        watchers = [self.spawn("watch", "--since", str(self.since), "--object", "resource/seen", "--filter", "resource.state",
                               "--timeout", f"{LIMIT}s", "--format", "json") for _ in range(3)]
        name = self.dummy("seen")
        self.switch("online", name)
        self.switch("offline", name)
        self.went_online_and_offline(name)
        stored = self.events("resource/" + name, "resource.state")
        revisions = [event["revision"] for event in stored]
        self.assertEqual(revisions, sorted(set(revisions)))
        for watcher in watchers:
            self.assertEqual(self.parse("".join(watcher.stdout.readline() for _ in stored)), stored)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
