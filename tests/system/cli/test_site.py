#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A cluster that was rebuilt, reports that the model cannot follow, and a start with the wrong engine."""

import glob

from commands import CliTest
from harness import LIMIT, main
from scripted_adapter import NODES, PacemakerTest, group, guid, resource


def cluster_of(**ids):
    """Returns the nodes with these ids, and their interfaces."""
    return {"nodes": [{"id": str(n), "name": name, "state": "Up"} for name, n in ids.items()],
            "networks": [{"id": guid("link"), "name": "link 0", "state": "Up"}],
            "interfaces": [{"id": guid(f"if{n}"), "name": f"{name} - link 0", "network": guid("link"), "node": str(n), "state": "Up"}
                           for name, n in ids.items()]}


class Reports(PacemakerTest):
    def change(self, whole, gone=(), **objects):
        """Reports a change, and returns when the service has it and the whole report that it may ask for."""
        self.first = {**self.first, **objects}
        self.report(**(self.first if whole else {**objects, "gone": gone}))
        for _ in range(2):
            self.forecast()
        self.requests.clear()

    def test_nodes_get_other_ids(self):
        before = {"node1": 1, "node2": 2, "node3": 3}
        self.start(**cluster_of(**before), groups=[group("web")], resources=[resource("page", "web")])
        for whole in True, False:
            for order in (2, 1, 3), (1, 3, 2), (7, 8, 1), (1, 2, 3):
                with self.subTest(whole=whole, order=order):
                    ids = dict(zip(before, order))
                    gone = [each for n in set(before.values()) - set(order) for each in (str(n), guid(f"if{n}"))]
                    before = ids
                    self.change(whole, gone, **cluster_of(**ids))
                    status = self.json("status")
                    self.assertEqual({n["name"]: int(n["id"]) for n in status["nodes"]}, ids)
                    self.assertEqual({i["name"]: i["id"] for i in status["interfaces"]},
                                     {f"{name} - link 0": guid(f"if{n}") for name, n in ids.items()})
                    self.assertEqual((ids[status["groups"][0]["owner"]], status["warning"]), (1, ""))
                    self.done("node", "pause", "node1")
                    self.assertEqual(self.requests[-1]["node"], str(ids["node1"]))

    def test_two_nodes_have_one_name(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.change(False, nodes=[*NODES, {"id": "4", "name": "node2", "state": "Up"}])
        self.assertIn("warning: ClusPort cannot show node 'node2'", self.done("status"))
        for command in ("node", "pause", "node2"), ("group", "move", "web", "--node", "node2"), ("check",):
            self.assertIn("cannot show node 'node2'", self.refused(1, *command))
        self.assertEqual(self.requests, [])
        self.done("node", "pause", "node3")
        self.first["nodes"] = [NODES[0], *self.first["nodes"][2:]]
        self.change(False, gone=["2"])
        self.assertEqual(self.json("status")["warning"], "")
        self.done("node", "pause", "node2")
        self.assertEqual(self.requests[-1]["node"], "4")

    def test_a_group_lacks_a_member(self):
        self.start(groups=[group("web")], resources=[resource("page", "web"), resource("a\tb", "web")])
        self.assertIn("cannot show resource 'a\tb'", self.json("status")["warning"])
        self.assertIn("cannot show resource", self.refused(1, "group", "offline", "web"))


class WrongEngine(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()

    def correct_the_engine(self):
        self.service.stop()
        self.service.variables["TEST_NODES"] = "1"
        self.service.use_adapter("replicated_adapter", "lone-group.so")

    def count_journals_aside(self):
        return len(glob.glob(f"{self.service.state}/set-aside-*.db"))

    def assert_state_stays(self):
        self.correct_the_engine()
        self.service.launch()
        self.assertEqual((self.service.process.wait(LIMIT), self.count_journals_aside()), (1, 0))
        self.assertIn("wrong_state_folder", self.service.read_log())

    def test_an_unused_state_is_set_aside(self):
        self.correct_the_engine()
        self.service.start()
        self.done("wait", "--for", "exists", "node", "node1", "--timeout", f"{LIMIT}s")
        self.assertEqual((self.json("status")["cluster"], self.count_journals_aside()), ("prod", 1))

    def test_a_group_is_kept(self):
        self.done("group", "create", "web")
        self.assert_state_stays()

    def test_a_registry_key_is_kept(self):
        self.done("registry", "set", "Test", "value", "1")
        self.assert_state_stays()


if __name__ == "__main__":
    main()
