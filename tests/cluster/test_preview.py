#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Previews agree with what real Pacemaker nodes then do, and the remedies work: test_preview.py BUILD [TEST...]."""

import json
from xml.etree import ElementTree

from harness import until
from nodes import Adapter, Nodes, main, primitive

DUMMY, STATEFUL = "ocf:pacemaker:Dummy", "ocf:pacemaker:Stateful"
WATCHED = ('interval="1s"',)
PAIR = f'<group id="pair">{primitive("first", DUMMY)}{primitive("second", DUMMY)}</group>'


def location(resource, node, score="-INFINITY"):
    return f'<rsc_location id="{resource}-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


class PreviewNodes(Nodes):
    has_newest_schema = True

    def arrange(self, resources, *constraints):
        """Creates resources and their constraints in one change, and waits until they run."""
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f'<configuration><resources>{resources}</resources><constraints>{"".join(constraints)}</constraints></configuration>')
        self.addCleanup(self.settle)
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete-all", "--force", "--xpath",
                        "//constraints/*|//resources/*[@id!='fencing']")
        self.settle()

    def active(self):
        """Returns what Pacemaker itself says at rest: resource -> node, whether it is promoted, and the call ids of its starts."""
        status = ElementTree.fromstring(self.inside("node1", "sh", "-c", "crm_resource --wait >&2; crm_mon --output-as=xml --include=all"))
        clones = {each.get("id") for each in status.iterfind("resources/clone//resource")}
        found = {}
        for resource in status.iterfind("resources//resource[node]"):
            name, node = resource.get("id"), resource.find("node").get("name")
            history = status.iterfind(f"node_history/node[@name='{node}']/resource_history[@id='{name}']/*[@task='start']")
            if name != "fencing" and "clusport:group" not in resource.get("resource_agent"):
                found[f"{name}@{node}" if name in clones else name] = (
                    node, resource.get("role") in ("Promoted", "Master"), [each.get("call") for each in history])
        return found

    def configuration(self):
        return self.inside("node1", "cibadmin", "--query", "--scope", "configuration")

    def expect(self, request, *unasked):
        """Previews a request, makes it, and compares. `unasked` are the resources that it disturbs unasked."""
        words = request.split()
        before, configuration = self.active(), self.configuration()
        actions = json.loads(self.clusport("node2", *words, "--dry-run", "--format", "json"))["actions"]
        self.assertEqual([each["resource"] for each in actions if each["unasked"]], list(unasked), request)
        if unasked:
            self.assertIn(unasked[0], self.refused("node2", *words, "--safe"))
        self.assertEqual(self.configuration(), configuration)

        result = self.attempt("node2", *words, *([] if unasked else ["--safe"]))
        self.assertEqual((result.returncode, "warning" in result.stderr), (0, bool(unasked)), f"{request}: {result.stderr}")
        foreseen = {(each["action"], each["resource"], each["from"], each["to"]) for each in actions}
        self.assertTrue(foreseen, request)
        happened = set()

        def agrees():  # a request of several steps is not done when Pacemaker first rests
            happened.clear()
            happened.update(self.differences(before, self.active()))
            return happened == foreseen
        until(agrees, lambda: f"{request}: {foreseen} instead of {happened}")

    def expect_nothing(self, *requests):
        before = self.active()
        for request in requests:
            self.clusport("node2", *request.split(), "--safe")
        self.assertEqual(self.active(), before)

    @staticmethod
    def differences(before, after):
        for name in {*before, *after}:
            (old, was_promoted, old_start), (new, is_promoted, new_start) = (
                each.get(name, (None, False, None)) for each in (before, after))
            if was_promoted != is_promoted:
                yield ("promote", name, None, new) if is_promoted else ("demote", name, old, None)
            if old != new:
                yield "move" if old and new else "stop" if old else "start", name, old, new
            elif new_start and old_start != new_start:
                yield "restart", name, old, new

    def drain(self, node, *unasked, options=""):
        self.expect(f"node pause {node} --drain {options}", *unasked)
        self.clusport("node1", "node", "resume", node)

    def fail_counts(self, resource):
        return self.show(resource, "node2")["fail_counts"]

    def break_and_clean_up(self, resource, node):
        """Lets the resource fail on the node, and expects that a cleanup leaves no trace of it."""
        name = resource.split("@")[0]
        self.inside(node, "rm", f"/run/Dummy-{name}.state")
        until(lambda: self.fail_counts(resource) == [f"{node}=1"], lambda: f"a failure: {self.show(resource)}")
        self.settle()
        self.clusport("node2", "resource", "cleanup", resource)
        self.assertEqual(self.fail_counts(resource), [])
        status = ElementTree.fromstring(self.inside("node2", "crm_mon", "--output-as=xml", "--include=all"))
        self.assertEqual(status.findall("failures/*") + status.findall(".//resource_history[@fail-count]"), [])
        self.wait(self.nodes, "state=online", "resource", resource)


class Previews(PreviewNodes):
    """The short form."""

    nodes = ["node1", "node2"]

    def test_partner_gives_way(self):
        self.arrange(primitive("main", DUMMY, meta={"resource-stickiness": 5000}) + primitive("partner", DUMMY, meta={"critical": "false"}),
                     location("main", "node1", 1), location("partner", "node1"),
                     '<rsc_colocation id="apart" rsc="partner" with-rsc="main" score="-INFINITY"/>')
        self.expect("group move main --node node2 --wait", "partner")
        self.expect("group offline main")
        self.drain("node2", "partner")

    def test_settings(self):
        self.arrange(PAIR, location("pair", "node1", 1))
        self.expect("resource set first state=/run/other", "first", "second")
        self.expect("group owners pair node2", "first", "second")

    def test_remedies(self):
        self.arrange(primitive("app", DUMMY, WATCHED), location("app", "node1"))
        self.break_and_clean_up("app", "node2")
        for mode, value in ("on", "true"), ("off", "false"):
            self.clusport("node2", "cluster", "maintenance", mode)
            self.assertEqual(self.inside("node2", "crm_attribute", "--name", "maintenance-mode", "--query", "--quiet").strip(), value)


class EachKind(PreviewNodes):
    def test_own_group(self):
        self.clusport("node1", "group", "create", "web")
        for name in "disk", "site":
            self.clusport("node1", "resource", "create", name, "--group", "web", "--type", DUMMY)
        self.clusport("node1", "resource", "depend", "site", "disk")
        self.clusport("node1", "resource", "set", "site", "--common", "IsAlivePollInterval=1s")
        self.expect(f"group online web --node {self.others(self.owner('node1', 'web'))[0]} --wait")
        self.expect("group move web --wait")
        self.expect("resource restart disk --wait")
        self.expect("resource offline disk", "site")
        self.expect("resource online site --wait")
        self.break_and_clean_up("site", self.owner("node1", "web"))
        node = self.owner("node1", "web")
        self.drain(node, options=f"--to {self.others(node)[1]} --wait")
        self.expect("group delete web --recursive")

    def test_group_of_pacemaker(self):
        self.arrange(f'<group id="pair">{primitive("first", DUMMY)}{primitive("second", DUMMY, WATCHED)}</group>' +
                     primitive("later", DUMMY), '<rsc_order id="order" first="pair" then="later"/>',
                     location("pair", "node1", 1), location("later", "node3", "INFINITY"))
        self.expect("group move pair --node node2 --wait")
        self.break_and_clean_up("second", "node2")
        self.expect("group offline pair", "later")
        self.expect("group online pair")
        self.expect("group delete later --recursive")

    def test_settings_in_a_group_of_pacemaker(self):
        self.arrange(PAIR, location("pair", "node1", 50), location("pair", "node2", 20))
        self.expect_nothing("resource set first Description=x IsAlivePollInterval=9s",
                            "resource owners first node1 node2",
                            "node pause node1", "node resume node1")
        before = self.active()["second"]  # Pacemaker records the reload of `first` as a start
        self.clusport("node2", "resource", "set", "first", "fake=reloaded", "--safe")
        self.assertEqual(self.active()["second"], before)
        self.expect("resource set second state=/run/other Description=y", "second")
        self.expect("resource unset second state", "second")
        self.expect_nothing("cluster maintenance on", "resource set first state=/run/first")
        self.expect("cluster maintenance off", "first", "second")
        self.expect("node pause node1 --drain")
        self.expect("node resume node1", "first", "second")
        self.expect("resource fail first")
        self.expect("resource set first --unchecked Pacemaker.migration-threshold=1",
                    "first", "second")
        self.expect("resource cleanup first", "first", "second")
        self.expect("resource fail first")
        self.expect("resource offline second")
        self.expect_nothing("resource owners first node2 node3")
        self.expect("resource owners second node3", "first")

    def test_settings_in_an_own_group(self):
        self.arrange("")
        self.clusport("node1", "group", "create", "shop")
        for name in "data", "till":
            self.clusport("node1", "resource", "create", name, "--group", "shop", "--type", DUMMY)
        self.clusport("node1", "group", "create", "annex")
        self.settle()
        self.clusport("node1", "group", "online", "shop", "--node", "node1", "--wait")
        self.expect_nothing("resource depend till data", "group owners shop node3",
                            "resource maintenance till on", "resource set till state=/run/till")
        self.expect("resource maintenance till off", "till")
        self.expect("resource set data state=/run/data", "data", "till")
        self.expect("group set shop AutoFailbackType=1", "data", "till")
        self.clusport("node1", "group", "move", "annex", "--node", "node3")
        self.expect_nothing("resource undepend till data", "resource move till --group annex")

    def test_no_room_elsewhere(self):
        self.set_option("node1", "placement-strategy", "utilization")
        self.inside("node1", "crm_attribute", "--node", "node2", "--utilization", "--name", "memory", "--update", "8000")
        # Beside `big` the fence device would have a move pending that the idle DC never plans, and `crm_resource --wait` would hang.
        self.arrange(primitive("big", DUMMY).replace(
            "<operations>", '<utilization id="needs"><nvpair id="memory" name="memory" value="4000"/></utilization><operations>'),
            location("fencing", "node2"))
        self.drain("node2", "big")

    def test_clones(self):
        self.arrange(f'<clone id="all">{primitive("each", DUMMY, WATCHED, {"migration-threshold": 1})}</clone>'
                     '<clone id="store"><meta_attributes id="kind"><nvpair id="promotable" name="promotable" value="true"/>'
                     f'</meta_attributes>{primitive("db", STATEFUL)}</clone>', location("store", "node3"))
        self.wait(self.nodes, "state=online", "group", "store")
        self.break_and_clean_up("each@node3", "node3")
        self.drain(self.owner("node1", "store"))
        self.expect("group offline all")
        self.expect("group online all")

    def test_start_after_failures_everywhere(self):
        self.arrange(primitive("app", DUMMY, state="/run/later/app"), location("app", "node3", 50))
        until(lambda: self.fail_counts("app") == [f"{node}=INFINITY" for node in self.nodes], lambda: f"failures: {self.show('app')}")
        for node in self.nodes:
            self.inside(node, "mkdir", "/run/later")
        self.expect("resource online app --wait")

    def test_cleanup_while_pacemaker_is_stopped_on_a_node(self):
        self.arrange(primitive("app", DUMMY, WATCHED), location("app", "node2", 50))
        self.stop_daemon("node3", "pacemakerd")
        self.break_and_clean_up("app", "node2")

    def test_single_node_restarts_nothing(self):
        self.arrange(primitive("lone", DUMMY) + f'<group id="pair">{primitive("first", DUMMY)}</group>'
                     f'<clone id="all">{primitive("each", DUMMY)}</clone>')
        before = self.active()
        for group in "lone", "pair", "all":
            self.clusport("node1", "group", "set", group, "SingleNode=1")
            self.assertIn("SingleNode", self.clusport("node1", "group", "show", group))
        self.assertNotIn("SingleNode", self.clusport("node1", "resource", "show", "lone"))
        self.assertEqual(self.active(), before)

    def test_each_of_many_previews_is_answered(self):
        self.arrange(primitive("app", DUMMY))
        adapter = Adapter(self, "node1")
        adapter.hear(report="state")
        for number in range(100):
            adapter.tell(request=number, command="preview", of={"command": "pause", "node": "1", "drain": True})
        codes = {}
        while len(codes) < 100:
            answer = json.loads(adapter.hear(report="answer").splitlines()[-1])
            codes[answer["request"]] = answer["code"]
        self.assertEqual({codes[number] for number in range(64)}, {0})
        self.assertLessEqual(set(codes.values()), {0, 1003})


if __name__ == "__main__":
    main()
