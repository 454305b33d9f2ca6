#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""States, notes and parameters agree with what Pacemaker does: test_shown.py BUILD [TEST...]."""

from nodes import NODES, Nodes, lab, main


def primitive(name, inner="", agent="pacemaker:Dummy"):
    provider, type_ = agent.split(":")
    return f'<primitive id="{name}" class="ocf" provider="{provider}" type="{type_}">{inner}</primitive>'


def parameters(id_, rule="", score=0, **values):
    pairs = "".join(f'<nvpair id="{id_}-{name}" name="{name}" value="{value}"/>' for name, value in values.items())
    return f'<instance_attributes id="{id_}" score="{score}">{rule}{pairs}</instance_attributes>'


class Shown(Nodes):
    def detail(self, node, kind, name):
        return next(o["detail"] for o in self.status(node)[kind + "s"] if o["name"] == name)

    def move(self, name, node):
        self.inside("node1", "crm_resource", "--resource", name, "--move", "--node", node, check=False)  # it may be there
        self.addCleanup(self.inside, "node1", "crm_resource", "--resource", name, "--clear")
        self.settle()

    def fail_monitor(self, name, on_fail):
        """Creates a resource whose monitor then fails on node2."""
        self.create(primitive(name, f'<operations><op id="{name}-m" name="monitor" interval="1s" on-fail="{on_fail}"/></operations>'),
                    "primitive")
        self.addCleanup(self.inside, "node1", "crm_resource", "--cleanup")
        self.move(name, "node2")
        self.inside("node2", "rm", f"/run/Dummy-{name}.state")
        self.first("node1", "resource/" + name, "on-fail=" + on_fail)

    def test_on_fail_stop(self):
        self.fail_monitor("stops", "stop")
        self.settle()
        self.wait(NODES, "state=failed", "resource", "stops")
        self.assertIn("on-fail=stop", self.detail("node1", "resource", "stops"))

    def test_on_fail_standby(self):
        self.fail_monitor("leaves", "standby")
        self.leaves("leaves", "node2")
        self.assertEqual(self.state("node1", "node", "node2"), "Paused")
        self.assertIn("'leaves' failed there with on-fail=standby", self.detail("node1", "node", "node2"))

    def test_on_fail_fence(self):
        self.fail_monitor("fences", "fence")
        self.leaves("fences", "node2", ["node1"])
        self.assertIn("'fences' failed there with on-fail=fence", self.detail("node1", "node", "node2"))

    def test_second_member_waits(self):
        slow = primitive("first", parameters("slow", startdelay=5, stopdelay=0, mondelay=0), "heartbeat:Delay")
        self.create(f'<group id="chain">{slow}{primitive("second")}</group>', "group")
        self.wait(["node1"], "state=onlinepending", "resource", "second")
        self.assertEqual(self.state("node1", "resource", "first"), "OnlinePending")
        self.wait(["node1"], "state=online", "resource", "second")
        self.assertEqual(self.states("node1", "resource/second"), ["OnlinePending", "Online"])

    def test_parameters_are_those_that_the_agent_gets(self):
        """Dummy creates the file that its parameter names."""
        rule = '<rule id="rack" score="0"><expression id="rack-is" attribute="rack" operation="eq" value="2"/></rule>'
        self.inside("node1", "crm_attribute", "--node", "node2", "--name", "rack", "--update", "2")
        self.create(primitive("ruled", parameters("ruled-a", rule, 1, state="/run/rack") + parameters("ruled-b", state="/run/first") +
                              parameters("ruled-c", state="/run/last")), "primitive")
        for node in "node2", "node3":
            self.move("ruled", node)
            for other in self.others(node):
                self.leaves("ruled", other, ["node1"])
            shown = self.show("ruled")
            self.inside(node, "test", "-e", shown["properties"]["state"])

    def test_pacemaker_stops_in_maintenance_mode(self):
        name = self.dummy("detached")
        host = self.owner("node1", name)
        other = self.others(host)[0]
        self.set_option(other, "maintenance-mode", "true")
        self.addCleanup(lab, "start", host, check=True)
        self.settle()
        self.stop_daemon(host, "pacemakerd")
        self.first(other, "resource/" + name, "left running on " + host)
        self.assertEqual(self.state(other, "resource", name), "Online")
        self.assertEqual([(event["new"], event["actor"]["reason"]) for event in self.events(other, "node/" + host, "node.state")],
                         [("Down", "engine")])


if __name__ == "__main__":
    main()
