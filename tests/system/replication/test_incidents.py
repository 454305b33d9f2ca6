#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""All nodes tell the same incident, although its leader is lost: test_incidents.py BUILD"""

import json
from datetime import datetime, timezone

from files import write, write_script
from harness import main, until
from replicated import ClusterTest

# The state of the one resource is in a file that all nodes share. A request begins to stop it.
ADAPTER = r"""
state() {
    read -r group state wanted <"$TEST_NETWORK/../application"
    operations=
    [ "$state" != Offline ] || operations='{"id":1,"kind":"stop","resource":"r","node":"1","ago_ms":0,"duration_ms":1}'
    echo '{"report":"state","whole":true,"cluster":"prod","cluster_id":"c-1","quorate":true,"nodes":[
        {"id":"1","name":"node1","state":"Up"},{"id":"2","name":"node2","state":"Up"},{"id":"3","name":"node3","state":"Up"}],
        "operations":['$operations'],
        "groups":[{"id":"g","name":"web","owner":"1","state":"'$group'","wanted":'$wanted'}],
        "resources":[{"id":"r","name":"app","group":"g","agent":"ocf:a:b","node":"1","state":"'$state'","wanted":'$wanted'}]}' | xargs -d '\n'
}

state
while read -r line; do
    number=$(echo "$line" | sed -nE 's/.*"(question|request)":([0-9]+).*/\2/p')
    case $line in
    *'"command":"report"'*) state ;;
    *'"command":"why"'*) echo '{"report":"cause","question":'$number',"cause":"request","planned":true,"own":true}' ;;
    *'"command":"offline"'*)
        echo Pending OfflinePending false >"$TEST_NETWORK/../application"
        state
        echo '{"report":"answer","request":'$number',"code":0}'
        ;;
    esac
done
"""


def incidents(node):
    result = node.run("history", "--format", "json")
    return json.loads(result.stdout)["incidents"] if result.returncode == 0 else []


def open_gaps(node):
    return [gap for gap in json.loads(node.run("history", "--format", "json").stdout)["gaps"] if not gap["ended"]]


class Incidents(ClusterTest):
    def test_the_next_leader_ends_an_incident(self):
        write(f"{self.folder}/application", "Online Online true\n")
        write_script(f"{self.folder}/adapter", ADAPTER)
        for node in self.nodes:
            node.options += ["--adapter", f"{self.folder}/adapter"]
        self.start_all()
        leader = next(node for node in self.nodes if node.name == node.journals()["leader"])
        follower = next(node for node in self.nodes if node != leader)
        self.assertEqual(follower.run("group", "offline", "web", "--reason", "new disk").stderr, "")
        for node in self.nodes:
            self.assertEqual([(i["outcome"], i["reason"]) for i in until(lambda: incidents(node))], [("ongoing", "new disk")])

        write(f"{self.folder}/application", "Offline Offline false\n")
        leader.kill()
        ended = until(lambda: [i for i in incidents(follower) if i["ended"]])
        self.assertEqual([(i["id"], i["outcome"], i["reason"]) for i in ended], [(1, "offline", "new disk")])
        self.assertEqual([step["kind"] for step in ended[0]["steps"] if step["kind"] != "gap"], ["request", "stop"])
        self.start_all()
        self.compare_journals()
        for node in self.nodes:
            until(lambda: incidents(node) == ended, lambda: f"{ended} on {node.name}: {incidents(node)}")

    def test_a_minority_says_since_when_it_knows_nothing(self):
        self.start_all()
        leader = next(node for node in self.nodes if node.name == node.journals()["leader"])
        alone = next(node for node in self.nodes if node != leader)
        self.assertEqual(open_gaps(alone), [])
        before = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
        for node in self.nodes:
            if node != alone:
                node.kill()
        gap, = until(lambda: open_gaps(alone))
        self.assertGreaterEqual(gap["began"], before)
        for command in "why", "history":
            self.assertIn("NOTHING IS KNOWN since", alone.run(command).stdout)
        self.start_all()
        until(lambda: not open_gaps(alone))


if __name__ == "__main__":
    main()
