#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Administrators add, reinstall and remove nodes, and set the cluster up anew: test_life.py BUILD.
They follow each advice that a node prints, and the registry survives."""

import glob
import json
import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

from files import read, write
from harness import CLUSPORT, LIMIT, until
from nodes import FOLDER, Nodes, lab, main

THREE = {"node1": 1, "node2": 2, "node3": 3}


class Administrator(Nodes):
    may_throttle = False

    def write_configuration(self, name, ids, address=None):
        """Gives these nodes a corosync.conf. `ids` maps their names to node ids."""
        text = read(f"{FOLDER}/corosync.conf").split("nodelist")[0]
        settings = {"cluster_name": name, "token": 3000, "two_node": int(len(ids) == 2)}
        for key, value in settings.items():
            text = re.sub(f"{key}: .*", f"{key}: {value}", text)
        text += "nodelist {\n"
        for node, number in ids.items():
            link = address or f"10.0.0.{node[-1]}"
            text += f"node {{\nnodeid: {number}\nname: {node}\nring0_addr: {link}\n}}\n"
        for node in ids:
            write(f"{FOLDER}/{node}/etc/corosync/corosync.conf", text + "}\n")

    def stop_cluster(self, *nodes):
        """Acts as `pcs cluster stop`, so clusportd keeps running."""
        for daemon in "pacemakerd", "corosync":
            with ThreadPoolExecutor() as pool:
                list(pool.map(self.stop_daemon, nodes, [daemon] * len(nodes)))

    def reset_cib(self, node):
        """Leaves only the fence device. A node that starts late is not fenced."""
        folder = f"{FOLDER}/{node}/lib/pacemaker/cib"
        for path in glob.glob(f"{folder}/*"):
            os.unlink(path)
        end = "</cluster_property_set>"
        option = "<nvpair id='late' name='startup-fencing' value='false'/>"
        write(f"{folder}/cib.xml", read(f"{FOLDER}/cib.xml").replace(end, option + end))
        shutil.chown(f"{folder}/cib.xml", "hacluster", "haclient")

    def wipe(self, node):
        shutil.rmtree(f"{FOLDER}/{node}/clusport")
        self.reset_cib(node)

    def run_stock_cluster(self, node):
        """Debian's package starts a cluster of one node, in which clusportd begins a history."""
        self.write_configuration("debian", {node: 1}, "127.0.0.1")
        lab("start", node, check=True)
        self.await_voters(node)
        self.stop_cluster(node)
        self.reset_cib(node)

    def view(self, node):
        result = self.attempt(node, "status", "--format", "json")
        return json.loads(result.stdout)["journals"] if result.returncode == 0 else None

    def await_voters(self, *nodes, advised=()):
        """Waits until each of the nodes lists exactly these voters. Only the nodes in `advised`
        may be told to set their journals aside, and they do it."""
        def has_voters(node):
            view = self.view(node)
            if not view:
                return False
            if "recover --join" in view["away"]:
                self.assertIn(node, advised, view["away"])
                self.attempt(node, "recover", "--join", "--yes")
            states = sorted((each["name"], each["state"]) for each in view["nodes"])
            return not view["away"] and states == [(name, "voter") for name in nodes]
        until(lambda: all([has_voters(node) for node in nodes]),
              lambda: f"the votes of {nodes}: {[self.view(node) for node in nodes]}", 2 * LIMIT)

    def put(self, node, name):
        until(lambda: self.attempt(node, "registry", "set", "Shop", name, name).returncode == 0)

    def assert_values(self, *names):
        for node in self.nodes:
            for name in names:
                until(lambda: name in self.attempt(node, "registry", "get", "Shop", name).stdout,
                      f"the value '{name}' on {node}")


class Years(Administrator):
    def test_growing_reinstalling_and_shrinking(self):
        lab("kill", *self.nodes, check=True)
        for node in self.nodes:
            self.wipe(node)
        self.write_configuration("shop", {"node1": 1})
        lab("start", "node1", check=True)
        self.await_voters("node1")
        seen = f"{FOLDER}/seen"
        with open(seen, "w", encoding="utf-8") as output:
            watch = self.spawn(["node1", "node2"], CLUSPORT, "watch", "--format", "json",
                               "--since", str(self.revision()), "--filter", "registry.value",
                               stdout=output)
        self.put("node1", "alone")

        self.run_stock_cluster("node2")
        self.stop_cluster("node1")
        self.write_configuration("shop", THREE)
        lab("on", *self.nodes, check=True)
        self.await_voters(*self.nodes, advised=["node2"])
        lab("start", *self.nodes, check=True)
        self.put("node3", "grown")

        lab("kill", "--wait", "node1", check=True)
        self.put("node2", "degraded")
        until(lambda: "fenced by" in self.clusport("node2", "status", "--format", "json"))
        self.wipe("node1")
        self.run_stock_cluster("node1")
        self.write_configuration("shop", THREE)
        lab("on", "node1", check=True)
        self.await_voters(*self.nodes, advised=["node1"])
        lab("start", "node1", check=True)
        self.put("node1", "reinstalled")

        self.stop_daemon("node3", "clusportd")
        self.stop_cluster("node3")
        self.nodes = ["node1", "node2"]
        self.write_configuration("shop", {"node1": 1, "node2": 2})
        self.inside("node1", "corosync-cfgtool", "-R")
        self.inside("node1", "crm_node", "--force", "--remove", "node3")
        self.await_voters(*self.nodes)
        self.put("node2", "shrunk")

        steps = ["alone", "grown", "degraded", "reinstalled", "shrunk"]
        self.assert_values(*steps)
        until(lambda: "shrunk" in read(seen), lambda: f"the last event: {read(seen)}")
        events = [json.loads(line) for line in read(seen).splitlines()]
        self.assertEqual([each["new"] for each in events if each.get("new") in steps], steps)
        self.assertIsNone(watch.poll())


class Anew(Administrator):
    nodes = ["node1", "node2"]

    def test_other_name_and_node_ids(self):
        self.await_voters(*self.nodes)
        self.put("node1", "before")
        self.stop_cluster(*self.nodes)
        for node in self.nodes:
            self.reset_cib(node)
        self.write_configuration("shop", {"node2": 1, "node1": 2})
        lab("start", *self.nodes, check=True)
        self.await_voters(*self.nodes)
        self.dummy("new")
        self.put("node2", "after")
        self.assert_values("before", "after")
        self.assertEqual([self.status(node)["cluster"] for node in self.nodes], ["shop", "shop"])


if __name__ == "__main__":
    main()
