#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Three real Pacemaker nodes, and a program on a fourth machine that runs no cluster software: test_remote.py BUILD

This test is the fourth machine, 10.0.0.50 in the network of tools/lab. It also has the KDC. It knows the address of one
node, and learns those of the others from the cluster."""

import os
import subprocess
import unittest

from files import read
from harness import BUILD, LIMIT, SOURCE, main, need, until
from remote_program import address_of, assert_no_gap, clusport, events_until, realm

NAME = f"remote-{os.urandom(4).hex()}"
FOLDER = f"/tmp/clusport-lab-{NAME}"
LAB = [f"{SOURCE}/tools/lab", "--name", NAME]
NODES = {f"node{number}": f"10.0.0.{number}" for number in (1, 2, 3)}


def lab(*arguments):
    subprocess.run([*LAB, *arguments], check=True, timeout=180, stdin=subprocess.DEVNULL, env={**os.environ, "BUILD": BUILD})


def join_the_network():
    switch = read(f"{FOLDER}/pid").strip()
    subprocess.run(f"ip link add eth0 type veth peer name fourth netns {switch} && ip address add 10.0.0.50/24 dev eth0 &&"
                   f"ip link set eth0 up && nsenter --target {switch} --net ip link set fourth master lan up", shell=True, check=True)


def start_remote(kerberos, node):
    """The nodes run no KDC, and need none: their keytab has the name of the cluster."""
    with open(f"{FOLDER}/{node}/log/clusport-remote", "w") as log:
        subprocess.Popen([*LAB, node, f"{BUILD}/src/remote/clusport-remote", "--keytab", kerberos.keytab,
                          "--socket", f"{FOLDER}/{node}/clusport.sock"], stdout=log, stderr=log)
    until(lambda: realm.is_listening((NODES[node], realm.PORT)), f"clusport-remote on {node}")


def node_of(cluster):
    return next(node for node, address in NODES.items() if address_of(cluster) == f"{address}:{realm.PORT}")


def is_online_on(nodes):
    return lambda event: (event.kind, event.name, event.new) == ("group.state", "web", "Online") and event.node in nodes


class Remote(unittest.TestCase):
    def setUp(self):
        kerberos = self.enterContext(realm.Realm())
        os.environ.update(CLUSPORT_CLUSTERS_FILE=kerberos.write("clusters", f"{realm.CLUSTER} {NODES['node1']}\n"),
                          CLUSPORT_LAB_OPTIONS="--admin-group clusport-admin --remote-access all")
        kerberos.write("hosts", "127.0.0.1 localhost\n")
        self.addCleanup(lab, "down")
        self.addCleanup(subprocess.run, f"tail -n 20 {FOLDER}/node*/log/clusport*", shell=True)
        lab("up", "3")
        join_the_network()
        for name in NODES:
            start_remote(kerberos, name)

    def test_its_node_loses_power(self):
        """The program gets the same events as one on another node, and its handles still work."""
        cluster = self.enterContext(clusport.Cluster(name=realm.CLUSTER))
        web = cluster.create_group("web")
        cluster.create_resource("page", group="web", type="ocf:heartbeat:Dummy")
        web.online(wait=True, timeout=LIMIT)
        web.move("node2", wait=True, timeout=LIMIT)
        since = cluster.status().revision
        with cluster.watch(since=since) as watch:
            web.move("node1")
            events = events_until(watch, is_online_on(["node1"]))
            self.assertEqual(node_of(cluster), "node1")
            lab("kill", "node1")
            events += events_until(watch, is_online_on(["node2", "node3"]))
            self.assertNotEqual(node_of(cluster), "node1")
        self.assertIn(("node.state", "node1", "Down"), [(e.kind, e.name, e.new) for e in events])
        assert_no_gap(events, since)
        seen = [(e.revision, e.kind, e.name) for e in events if e.revision]
        with clusport.watch(since=since, socket=f"{FOLDER}/node2/clusport.sock") as on_node:
            journal = events_until(on_node, lambda event: event.revision == seen[-1][0])
        self.assertEqual(seen, [(e.revision, e.kind, e.name) for e in journal if e.revision])
        web.offline(wait=True, timeout=LIMIT)


if __name__ == "__main__":
    need("corosync", "pacemakerd", "nft")
    main()
