#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Notes say why a resource does not run, and the advice of refusals works in a shell: test_reasons.py BUILD [TEST...]."""

import re

from harness import LIMIT
from nodes import Nodes, main

WAIT = ("--wait", "--timeout", f"{LIMIT}s")


def meta(owner, **values):
    pairs = "".join(f'<nvpair id="{owner}-{name}" name="{name.replace("_", "-")}" value="{value}"/>'
                    for name, value in values.items())
    return f'<meta_attributes id="{owner}-meta">{pairs}</meta_attributes>'


def primitive(name, on_fail="restart", more=""):
    return (f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy">{more}<operations>'
            f'<op id="{name}-monitor" name="monitor" interval="1s" on-fail="{on_fail}"/></operations></primitive>')


class Reasons(Nodes):
    """Each test has resources of its own."""

    def add(self, xml, kind, *online):
        self.create(xml, kind)
        for name in online:
            self.wait(["node1"], "state=online", "resource", name)
        self.settle()

    def await_note(self, name, note):
        while True:
            status = self.status("node1")
            if next(r["detail"] for r in status["resources"] if r["name"] == name) == note:
                return
            self.clusport("node1", "watch", "--since", str(status["revision"]), "--count", "1", "--timeout", f"{LIMIT}s")

    def fail_monitor(self, name, node):
        self.inside(node, "rm", f"/run/Dummy-{name}.state")

    def await_failure(self, resource):
        self.first("node1", "resource/" + resource, "Failed")
        self.settle()

    def follow_advice(self, *request):
        """The request is refused. This runs the command that the refusal names."""
        errors = self.refused("node1", *request)
        advice = re.search(r"[;,.] '((?:clusport|crm_\w+) (?:\\.|[^'])*)'", errors)
        self.assertTrue(advice, errors)
        self.inside("node1", "sh", "-c", advice[1])

    def test_a_note_names_the_constraint(self):
        self.add(primitive("db", more=meta("db", target_role="Stopped")), "primitive")
        self.add(primitive("app"), "primitive", "app")
        self.configure("constraints",
                       '<rsc_order id="in-turn"><resource_set id="both"><resource_ref id="db"/><resource_ref id="app"/>'
                    "</resource_set></rsc_order>")
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", '<rsc_order id="in-turn"/>')
        self.await_note("app", "waits until 'db' is online")
        self.clusport("node1", "resource", "online", "db", *WAIT)
        self.wait(["node1"], "state=online", "resource", "app")

    def test_a_resource_starts_again_after_its_failure(self):
        for on_fail in "stop", "block":
            name = "one-" + on_fail
            self.add(primitive(name, on_fail), "primitive", name)
            for request in "online", "restart":
                self.since = self.revision()
                self.fail_monitor(name, self.owner("node1", name))
                self.await_failure(name)
                self.clusport("node1", "resource", request, name, *WAIT)
                self.settle()

    def test_a_clone_starts_again_after_its_failure(self):
        for on_fail in "stop", "block":
            name = "copy-" + on_fail
            instances = [f"{name}@{node}" for node in self.nodes]
            self.add(f'<clone id="{name}-clone">{primitive(name, on_fail)}</clone>', "clone", *instances)
            requests = [("resource", "online", instances[1]), ("group", "online", name + "-clone")]
            for request in requests + [("resource", "online", instances[0])] * (on_fail == "stop"):
                self.since = self.revision()
                self.fail_monitor(name, "node2")
                self.await_failure(instances[1])
                if on_fail == "stop":
                    self.await_note(instances[0], f"{instances[1]} has failed, and on-fail=stop keeps all instances stopped")
                self.clusport("node1", *request)
                for instance in instances:
                    self.wait(["node1"], "state=online", "resource", instance)
                self.settle()

    def test_a_restart_does_not_wait_for_a_blocked_resource(self):
        site = primitive("site", "block", meta("site", clusapi_name="Ann's $ite (2)"))
        self.add(f'<group id="web">{primitive("disk")}{site}</group>', "group", "Ann's $ite (2)")
        self.fail_monitor("site", self.owner("node1", "web"))
        self.await_failure("Ann's $ite (2)")
        self.follow_advice("resource", "restart", "disk")
        self.wait(["node1"], "state=online", "group", "web")
        self.clusport("node1", "resource", "restart", "disk", *WAIT)

    def test_advice_ends_maintenance(self):
        self.add(f'<group id="shop">{primitive("till", more=meta("till", clusapi_name="-the till"))}</group>', "group")
        self.wait(["node1"], "state=online", "group", "shop")
        setting = ("--meta", "--set-parameter")
        for cause in (("clusport", "resource", "maintenance", "--", "-the till", "on"),
                      ("crm_resource", "--resource", "shop", *setting, "is-managed", "--parameter-value", "false"),
                      ("crm_attribute", "--node", self.owner("node1", "shop"), "--name", "maintenance", "--update", "on",
                       "--lifetime", "reboot"),
                      ("crm_resource", "--resource", "shop", *setting, "maintenance", "--parameter-value", "true")):
            self.inside("node1", *cause)
            self.await_note("-the till", "unmanaged")
            self.follow_advice("group", "offline", "shop")
            self.await_note("-the till", "")
        self.clusport("node1", "group", "offline", "shop", *WAIT)

    def test_advice_for_an_instance(self):
        self.add(f'<clone id="caches">{meta("caches", clusapi_name="All caches")}{primitive("cache")}</clone>', "clone",
                 *(f"cache@{node}" for node in self.nodes))
        self.follow_advice("resource", "restart", "cache@node2")
        self.first("node1", "resource/cache@node2", "Offline")
        self.settle()
        self.clusport("node1", "group", "offline", "All caches", *WAIT)
        self.follow_advice("resource", "online", "cache@node2")
        self.wait(["node1"], "state=online", "resource", "cache@node2")


if __name__ == "__main__":
    main()
