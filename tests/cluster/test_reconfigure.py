#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""One request changes the parameters of several resources on real nodes."""

import os
import re
import subprocess

import clusport
from files import read, write, write_script
from harness import CLUSPORT, LIMIT, until
from nodes import FOLDER, Nodes, main

STARTS = f"{FOLDER}/starts"
# With fake=bad a resource cannot start. With fake=poison the others on its node cannot.
# With fake=slow its start lasts until the file GO exists.
GO = f"{FOLDER}/go"
AGENT = f"""state=/run/noting-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="Dummy"><version>1.1</version><parameters>
    <parameter name="fake"><content type="string"/></parameter>
    <parameter name="more"><content type="string"/></parameter></parameters><actions/>
    </resource-agent>' ;;
start) echo $OCF_RESOURCE_INSTANCE $OCF_RESKEY_fake $OCF_RESKEY_more >>{STARTS}
    while [ "$OCF_RESKEY_fake" = slow ] && [ ! -e {GO} ]; do sleep 0.1; done
    [ "$OCF_RESKEY_fake" != bad ] && ! grep -qs poison /run/noting-* &&
        echo "$OCF_RESKEY_fake" >"$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac
"""


class Reconfigure(Nodes):
    may_throttle = False

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        os.mkdir(f"{FOLDER}/agents/noting")
        write_script(f"{FOLDER}/agents/noting/Dummy", AGENT)

    def setUp(self):
        super().setUp()
        self.own_group("web", "db", "ocf:noting:Dummy", "fake=1", "more=1")
        for line in ("resource create app --group web --type ocf:noting:Dummy fake=1",
                     "resource depend app db", "group online web --wait"):
            self.clusport("node1", *line.split())
        self.cluster = self.enterContext(clusport.Cluster(f"{FOLDER}/node2/clusport.sock"))
        self.take_starts()

    def take_starts(self):
        starts = read(STARTS).splitlines()
        os.truncate(STARTS, 0)
        return starts

    def change(self, **changes):
        self.cluster.reconfigure(changes, wait=True, timeout=LIMIT)

    def epoch(self):
        return int(re.search(r' epoch="(\d+)"', self.inside("node1", "cibadmin", "--query"))[1])

    def test_each_restarts_once(self):
        epoch, since = self.epoch(), self.revision()
        self.change(app={"fake": "2"}, db={"fake": "2"})
        self.assertEqual((self.take_starts(), self.epoch()), (["db 2 1", "app 2"], epoch + 1))
        self.since = since
        events = self.events("node3", "resource", "resource.private-property")
        self.assertEqual([each["transaction"] for each in events], [events[0]["transaction"]] * 2)
        self.change(db={"more": None}, app={"fake": "3"})
        self.assertEqual(self.take_starts(), ["db 2", "app 3"])
        self.change(db={"fake": "3"})
        self.assertEqual(self.take_starts(), ["db 3", "app 3"])
        self.settle()
        self.assertEqual(self.take_starts(), [])
        self.assertNotIn("#default", self.inside("node1", "cibadmin", "--query"))
        self.assertEqual({each.planned for each in self.cluster.history("web")[-3:]}, {True})

    def test_revert_after_failures_on_all_nodes(self):
        self.set_option("node1", "transition-delay", "2s")
        for value, failed in ("bad", "db"), ("poison", "app"):
            with self.assertRaisesRegex(clusport.Error, f"resource '{failed}' failed"):
                self.change(db={"fake": value})
            self.settle()
            self.take_starts()
            self.change(db={"fake": "1"})
            self.assertEqual(self.take_starts()[-2:], ["db 1 1", "app 1"])
            self.assertEqual(self.cluster.groups["web"].state, "Online")

    def test_wait_names_the_start_that_holds_it_up(self):
        self.addCleanup(write, GO, "")
        self.cluster.reconfigure({"app": {"fake": "slow"}}, wait=False)
        until(lambda: "app slow" in read(STARTS))
        self.cluster.reconfigure({"db": {"fake": "2"}}, wait=False)
        wait = self.spawn(["node1"], CLUSPORT, "resource", "online", "db", "--wait", "--timeout",
                          f"{LIMIT}s", stderr=subprocess.PIPE)
        self.assertIn("still waiting: resource 'app' is OnlinePending", wait.stderr.readline())
        write(GO, "")
        self.assertEqual(wait.wait(LIMIT), 0)

    def test_stopped_resource_stays_so(self):
        self.cluster.resources["app"].offline(wait=True)
        self.change(app={"fake": "2"}, db={"fake": "2"})
        self.settle()
        self.assertEqual(self.take_starts(), ["db 2 1"])

    def test_next_leader_continues(self):
        """The leader dies as soon as the CIB has the values, mostly before their removal."""
        leader = self.status("node1")["journals"]["leader"]
        other = next(node for node in self.nodes if node != leader)
        script = ("import clusport; clusport.Cluster().reconfigure("
                  "{'db': {'more': None}, 'app': {'fake': '2'}})")
        client = self.spawn([other], "python3", "-c", script)
        until(lambda: self.cluster.resources["app"].properties["fake"] == "2")
        self.inside(leader, "sh", "-c", "kill -KILL $(pgrep -ox clusportd)")
        self.assertEqual(client.wait(LIMIT), 0)
        self.clusport(other, "group", "online", "web", "--wait")
        self.assertEqual(self.take_starts(), ["db 1", "app 2"])
        self.assertNotIn("#default", self.inside(other, "cibadmin", "--query"))
        self.make_whole()


if __name__ == "__main__":
    main()
