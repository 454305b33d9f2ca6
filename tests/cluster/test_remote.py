#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Three real Pacemaker nodes, and a program on a fourth machine that runs no cluster software: test_remote.py BUILD

This test is the fourth machine, 10.0.0.50 in the network of tools/lab. It also has the KDC. It knows the address of one
node, and learns those of the others from the cluster."""

import os
import subprocess
import sys
import time

from remote_program import BUILD, SOURCE, address_of, assert_no_gap, clusport, events_until, realm

NAME = f"remote-{os.urandom(4).hex()}"
FOLDER = f"/tmp/clusport-lab-{NAME}"
LAB = [f"{SOURCE}/tools/lab", "--name", NAME]
NODES = {f"node{number}": f"10.0.0.{number}" for number in (1, 2, 3)}


def lab(*arguments):
    subprocess.run([*LAB, *arguments], check=True, timeout=180, stdin=subprocess.DEVNULL, env={**os.environ, "BUILD": BUILD})


def join_the_network():
    with open(f"{FOLDER}/pid") as file:
        switch = file.read().strip()
    subprocess.run(f"ip link add eth0 type veth peer name fourth netns {switch} && ip address add 10.0.0.50/24 dev eth0 &&"
                   f"ip link set eth0 up && nsenter --target {switch} --net ip link set fourth master lan up", shell=True, check=True)


def start_remote(kerberos, node):
    """The nodes run no KDC, and need none: their keytab has the name of the cluster."""
    with open(f"{FOLDER}/{node}/log/clusport-remote", "w") as log:
        subprocess.Popen([*LAB, node, f"{BUILD}/src/remote/clusport-remote", "--keytab", kerberos.keytab,
                          "--socket", f"{FOLDER}/{node}/clusport.sock"], stdout=log, stderr=log)
    realm.wait_until(lambda: realm.is_listening((NODES[node], realm.PORT)), f"clusport-remote on {node}")


def node_of(cluster):
    return next(node for node, address in NODES.items() if address_of(cluster) == f"{address}:{realm.PORT}")


def is_online_on(nodes):
    return lambda event: (event.kind, event.name, event.new) == ("group.state", "web", "Online") and event.node in nodes


def watch_failovers():
    with clusport.Cluster(name=realm.CLUSTER) as cluster:
        cluster.create_group("web")
        cluster.create_resource("page", group="web", type="ocf:heartbeat:Dummy")
        cluster.groups["web"].online(wait=True, timeout=realm.LIMIT)
        cluster.groups["web"].move("node2", wait=True, timeout=realm.LIMIT)
        since = cluster.status().revision
        with cluster.watch(since=since) as watch:
            cluster.groups["web"].move("node1")
            events = events_until(watch, is_online_on(["node1"]))
            assert node_of(cluster) == "node1"
            print("The program has moved a group to node1, to which it is connected. Now node1 loses its power.", flush=True)
            lab("kill", "node1")
            lost = time.monotonic()
            events += events_until(watch, is_online_on(["node2", "node3"]))
            print(f"After {time.monotonic() - lost:.1f} s {node_of(cluster)} has told it: {events[-1]} on {events[-1].node}")
            assert node_of(cluster) != "node1"
            assert any(e.kind == "node.state" and (e.name, e.new) == ("node1", "Down") for e in events)
            assert_no_gap(events, since)
        seen = [(e.revision, e.kind, e.name) for e in events if e.revision]
        with clusport.watch(since=since, socket=f"{FOLDER}/node2/clusport.sock") as on_node:
            journal = events_until(on_node, lambda event: event.revision == seen[-1][0])
        assert seen == [(e.revision, e.kind, e.name) for e in journal if e.revision]
        cluster.groups["web"].offline(wait=True, timeout=realm.LIMIT)
        print(f"Its {len(seen)} events are those of a program on node2, and its handles still work.")


realm.need("corosync", "pacemakerd", "nft")
with realm.Realm() as kerberos:
    os.environ.update(CLUSPORT_CLUSTERS_FILE=kerberos.write("clusters", f"{realm.CLUSTER} {NODES['node1']}\n"),
                      CLUSPORT_LAB_OPTIONS="--admin-group clusport-admin --remote-access all")
    kerberos.write("hosts", "127.0.0.1 localhost\n")
    try:
        lab("up", "3")
        join_the_network()
        for name in NODES:
            start_remote(kerberos, name)
        watch_failovers()
    except BaseException:
        subprocess.run(f"tail -n 20 {FOLDER}/node*/log/clusport*", shell=True, stdout=sys.stderr)
        raise
    finally:
        lab("down")
