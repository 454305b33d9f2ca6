#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A program that only listens knows what the cluster does: test_listening.py BUILD [TEST...].

After each step the caches of listener.py are compared with a fresh enumeration and with crm_mon.
cluster-engines does the same after each call of the API, on both engines."""

import os
import shutil
import subprocess

from callers import call, library
from gated import AGENT, Gate, install_agent
from harness import CLUSPORT, LIMIT, NoVerdict, until
from listener import Listener
from nodes import FOLDER, LAB, Nodes, lab, main, primitive
from twins import GET_READ_ONLY, IO_PENDING, read_properties

IN_PROGRESS, COMPLETED = 1, 2
REMOTED = shutil.which("pacemaker-remoted", path="/usr/sbin:/usr/local/sbin")


class Listening(Nodes):
    may_throttle = False
    has_newest_schema = True
    lab_options = ("--timing", "default")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        install_agent()

    def listen(self, node):
        self.home = node
        self.listener = Listener(self.environment(node), lambda: self.crm_mon(node))
        self.addCleanup(self.listener.close)
        self.check()
        self.since = self.revision(node)

    def check(self):
        self.inside(self.home, "crm_resource", "--wait")
        self.listener.check()

    def step(self, command):
        self.inside(self.home, "sh", "-ec", command)
        self.check()

    def application(self, name, node):
        self.create(primitive(name, AGENT, ['interval="1s"']), "primitive")
        self.place(name, node)

    def place(self, name, node):
        self.inside("node1", "crm_resource", "--resource", name, "--move", "--node", node,
                    check=False)  # it may be there already
        self.inside("node1", "crm_resource", "--wait")
        self.inside("node1", "crm_resource", "--resource", name, "--clear")

    def moves(self, what):
        """Returns the nodes of the state events that have no new state."""
        events = self.events(self.home, what, what.split("/")[0] + ".state")
        return [each["owner"] for each in events if each["old"] == each["new"]]

    def link_events(self):
        """Returns the new states of the networks and interfaces that have had any."""
        status = self.status(self.home)
        states = {each["name"]: self.states(self.home, f"{kind}/{each['name']}")
                  for kind, key in (("network", "networks"), ("netinterface", "interfaces"))
                  for each in status[key]}
        return {name: each for name, each in states.items() if each}

    def bring_back(self, node):
        """Also waits for the node's link, which Corosync may report later than the membership."""
        self.make_whole()
        interface = f"netinterface/{node} - link 0"
        until(lambda: self.states(self.home, interface)[-1:] == ["Up"], "the link")
        self.check()


class Short(Listening):
    def test_moves_without_a_new_state(self):
        self.application("web", "node1")
        self.own_group("spare", "idle", AGENT)
        self.clusport("node1", "group", "move", "spare", "--node", "node1")
        self.listen("node3")
        self.step("clusport group move spare --node node2")
        self.step("crm_resource --resource web --set-parameter fake --parameter-value new")
        self.assertEqual(self.moves("group/spare"), ["node2"])
        for node in "node1", "node2":
            self.stop_daemon(node, "clusportd")
        self.place("web", "node2")
        self.make_whole()
        self.check()
        for kind in "group", "resource":  # no leader has seen this move, so its stop is found afterwards
            events = self.events(self.home, kind + "/web", kind + ".state")[-2:]
            self.assertEqual([(each["new"], each["owner"], each.get("belated")) for each in events],
                             [("Offline", "node1", True), ("Online", "node2", None)])

    def test_drain_with_a_replica(self):
        self.create(f'<clone id="copies">{primitive("copy", AGENT)}</clone>', "clone")
        self.listen("node1")
        drained = self.others(self.owner("node1", "copies"))[-1]
        node = call("OpenClusterNode", self.listener.engine.cluster, drained)
        with Gate("copy", "stop") as gate:
            self.addCleanup(self.clusport, "node1", "node", "resume", drained)
            self.assertEqual(library.PauseClusterNodeEx(node, True, 0, None), IO_PENDING)
            gate.await_arrivals()
            status = read_properties("Node", node, GET_READ_ONLY)["NodeDrainStatus"]
            self.assertEqual(status, IN_PROGRESS)
        self.check()
        events = self.events("node1", f"node/{drained}", "node.common-property")
        self.assertEqual([each["new"]["NodeDrainStatus"] for each in events],
                         [IN_PROGRESS, COMPLETED])
        self.assertEqual(library.PauseClusterNodeEx(node, True, 0, None), 0)


class Long(Listening):
    def test_pcs(self):
        self.own_group("work", "worker one", AGENT)
        self.clusport("node1", "group", "online", "work", "--wait")
        self.listen("node1")
        for command in (f"create front {AGENT} --group shop", f"create back {AGENT} --group shop",
                        "update back fake=x", "ban shop", "clear shop", "disable back",
                        "enable back", "ungroup shop", "clone back", "refresh", "unclone back",
                        "delete back", "delete front"):
            self.step(f"pcs resource {command}")
        self.step("pcs node standby node2")
        self.step("pcs node unstandby node2")
        original = self.show("worker one")["id"]
        self.step("pcs resource config worker-one --output-format=cmd | "
                  "sed s/worker-one/worker-two/g | sh")
        self.step("clusport resource offline 'worker one' --wait")
        self.assertEqual(self.show("worker one")["id"], original)
        self.assertEqual(self.state("node1", "resource", "worker-two"), "Online")

    def test_restart_by_hand(self):
        self.application("manual", "node1")
        self.listen("node1")
        self.step("pcs resource unmanage manual")
        self.inside("node1", "rm", "/run/gated-manual")
        until(lambda: self.state("node1", "resource", "manual") != "Online", "the stop")
        self.inside("node1", "touch", "/run/gated-manual")
        self.wait(["node1"], "state=online", "resource", "manual")
        self.step("pcs resource cleanup manual")
        self.step("pcs resource manage manual")

    def test_lost_node(self):
        self.application("survivor", "node2")
        self.listen("node1")
        lab("kill", "node2", check=True)
        self.leaves("survivor", "node2", ["node1"])
        self.check()
        self.bring_back("node2")
        self.assertEqual(self.link_events(), {"node2 - link 0": ["Unavailable", "Up"]})

    def test_failover_has_no_extra_events(self):
        self.own_group("frail", "picky", AGENT)
        self.clusport("node1", "group", "move", "frail", "--node", "node2")
        self.listen("node1")
        with Gate("picky", "fails-on-node2"):
            self.step("clusport group online frail --wait")
        # A busy node may skip the pending state of a short stop. The group would then move while it is Offline.
        with Gate("picky", "stop"):
            move = self.spawn(["node1"], CLUSPORT, "group", "move", "frail", "--wait")
            until(lambda: self.state("node1", "resource", "picky") == "OfflinePending", "the stop")
        self.assertEqual(move.wait(LIMIT), 0)
        self.check()
        self.assertEqual(self.moves("group/frail") + self.moves("resource/picky"), [])

    def test_hung_leader(self):
        leader = self.status("node1")["journals"]["leader"]
        home, other = self.others(leader)
        self.application("unseen", home)
        self.listen(home)
        pids = self.inside(leader, "pgrep", "-x", "clusportd|clusport-pacema").split()
        self.inside(leader, "kill", "-STOP", *pids)
        self.place("unseen", other)
        self.inside(leader, "kill", "-KILL", *pids, check=False)
        self.check()
        self.make_whole()

    def test_restart_of_the_cluster_software(self):
        self.application("steady", "node1")
        self.application("batch", "node1")
        self.listen("node3")
        for daemon in "pacemakerd", "clusportd", "corosync":
            self.stop_daemon("node3", daemon)
        self.clusport("node1", "group", "offline", "batch", "--wait")
        self.make_whole()
        self.check()

    def test_switchover(self):
        self.create('<clone id="db-clone"><meta_attributes id="db-clone-meta">'
                    '<nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>'
                    f'{primitive("db", "ocf:pacemaker:Stateful")}</clone>', "clone")
        self.addCleanup(self.inside, "node1", "crm_resource", "--resource", "db-clone", "--clear")
        self.wait(["node1"], "state=online", "group", "db-clone")
        self.listen("node1")
        first = self.owner("node1", "db-clone")
        primaries = [*self.others(first), first]
        for node in primaries:
            self.step(f"crm_resource --resource db-clone --move --promoted --node {node}")
        events = self.events("node1", "group/db-clone", "group.owner-node")
        self.assertEqual([each["owner"] for each in events], primaries)

    def start_remote_node(self):
        """The node "far" runs at the address of the lab's switch."""
        if not REMOTED:
            raise NoVerdict("pacemaker-remoted is missing: run tools/setup cluster")
        key = os.urandom(256)
        for node in self.nodes:
            with open(f"{FOLDER}/{node}/etc/pacemaker/authkey", "wb") as file:
                file.write(key)
        script = f"""for each in /run /dev/shm /var/log; do mount -t tmpfs tmpfs $each; done
            mount --bind {FOLDER}/node1/etc/pacemaker /etc/pacemaker
            mount --bind {FOLDER}/agents /usr/lib/ocf/resource.d
            PCMK_logfacility=none exec setsid -f {REMOTED}"""
        subprocess.run([*LAB, "outside", "unshare", "--mount", "sh", "-ec", script], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.create(primitive("far", "ocf:pacemaker:remote", server="10.0.0.254"), "primitive")
        self.wait(self.nodes, "state=up", "node", "far")

    def test_with_a_remote_node(self):
        self.start_remote_node()
        self.application("distant", "far")
        dc = self.inside("node1", "crmadmin", "--dc_lookup", "--quiet").strip()
        home, host = self.others(dc)
        self.place("far", host)
        self.listen(home)
        for lost in dc, host:
            lab("kill", lost, check=True)
            self.first(home, f"node/{lost}", "fenced by")
            self.check()
            self.make_whole()
            self.check()
        self.step("crm_resource --refresh")
        self.assertEqual(self.states(home, "node/far") + self.states(home, "resource/distant"), [])
        self.step("pcs resource disable far")


class TwoNodes(Listening):
    nodes = ["node1", "node2"]

    def test_links(self):
        self.listen("node1")
        for daemon in "clusportd", "pacemakerd", "corosync":
            self.stop_daemon("node2", daemon)
        until(lambda: "disconnected" in self.inside("node1", "corosync-cfgtool", "-s"), "silence")
        self.check()
        self.bring_back("node2")
        lab("kill", "--wait", "node2", check=True)
        self.check()
        self.bring_back("node2")
        self.assertEqual(self.link_events(), {"node2 - link 0": ["Unavailable", "Up"] * 2})

        self.add_second_link()
        self.since = self.revision()
        address = "10.1.0.2/24", "dev", "eth0"
        self.inside("node2", "ip", "address", "delete", *address)
        self.first("node1", "network/link 1", "Down")
        self.check()
        self.inside("node2", "ip", "address", "add", *address)
        until(lambda: self.state("node1", "network", "link 1") == "Up", "the repaired link")
        self.check()
        self.assertEqual(self.link_events(), {"link 1": ["Down", "Up"],
                                              "node1 - link 1": ["Unreachable", "Up"],
                                              "node2 - link 1": ["Unreachable", "Up"]})

    def add_second_link(self):
        for node in self.nodes:
            self.inside(node, "ip", "address", "replace", f"10.1.0.{node[-1]}/24", "dev", "eth0")
            self.inside(node, "sed", "-i", r"s/ring0_addr: 10.0.0.\(.\)/&\nring1_addr: 10.1.0.\1/",
                        "/etc/corosync/corosync.conf")
        self.inside("node1", "corosync-cfgtool", "-R")
        until(lambda: self.state("node1", "network", "link 1") == "Up" and
              "disconnected" not in self.inside("node1", "corosync-cfgtool", "-s"), "two links")


if __name__ == "__main__":
    main()
