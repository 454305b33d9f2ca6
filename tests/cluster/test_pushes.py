#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport preview` says what the agents do when a file of pcs or crmsh is pushed: test_pushes.py BUILD [TEST...]."""

import json
import os
import re
import shutil
import tempfile
from xml.etree import ElementTree

from files import read, write, write_script
from harness import NoVerdict, until
from nodes import FOLDER, main, primitive
from test_disk_owners import SharedDisks

# The agent logs each change of its role. As ocf:linbit:drbd, its score says how current its data is.
AGENT = """state=/run/logged-$OCF_RESOURCE_INSTANCE
case $1 in
start | stop | promote | demote) echo "$1 $OCF_RESOURCE_INSTANCE $(uname -n)" >>/run/shared/log ;;
esac
case $1 in
meta-data) echo '<resource-agent name="logged"><version>1.1</version><parameters>
<parameter name="port"><content type="string"/></parameter><parameter name="password"><content type="string"/></parameter>
<parameter name="level" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="60s"/><action name="stop" timeout="60s"/><action name="reload-agent" timeout="60s"/>
<action name="monitor" timeout="60s" interval="1h"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) rm -f "$state" ;;
monitor) exit "$(cat "$state" 2>/dev/null || echo 7)" ;;
esac
"""
LOGGED, DRBD = "ocf:test:logged", "ocf:linbit:drbd"
SHARED = f"{FOLDER}/shared"
NEW = "/run/shared/new.xml"  # in the nodes
SECRET = "correct-horse"


def location(resource, node, score):
    return f'<rsc_location id="{resource}-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


def operations_of(action):
    """Returns the lines that the agent logs for an action."""
    name, what = action["resource"].split("@")[0], action["action"]
    steps = {"move": ("stop", "start"), "restart": ("stop", "start")}.get(what, (what,))
    return [f"{step} {name} {action['from' if step in ('stop', 'demote') else 'to']}" for step in steps]


class Pushes(SharedDisks):
    nodes = ["node1", "node2"]
    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        if not (shutil.which("pcs") and shutil.which("crm")):
            raise NoVerdict("pcs or crmsh is not installed: tools/setup cluster")
        super().setUpClass()
        for agent in LOGGED, DRBD:
            path = f"{FOLDER}/agents/" + agent.removeprefix("ocf:").replace(":", "/")
            os.makedirs(os.path.dirname(path), exist_ok=True)
            write_script(path, AGENT)

    def arrange(self, resources, *constraints):
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f'<configuration><resources>{resources}</resources><constraints>{"".join(constraints)}</constraints></configuration>')
        self.addCleanup(self.settle)
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete-all", "--force", "--xpath",
                        "//constraints/*|//resources/*[@id!='fencing']")
        self.settle()

    def prepare_with_pcs(self, *lines):
        """Returns the command that pushes the file."""
        self.inside("node1", "sh", "-ec", "; ".join([f"cibadmin --query >{NEW}", *(f"pcs -f {NEW} {line}" for line in lines)]))
        return f"pcs cluster cib-push {NEW} --config"

    def prepare_with_crm(self, *lines):
        script = "\n".join(["cib new next --force", "configure", *lines, "commit"])
        self.inside("node1", "sh", "-ec", f'export CIB_shadow_dir=/run; echo "$0" | crm --force; cp /run/shadow.next {NEW}', script)
        return "CIB_shadow_dir=/run crm --force cib commit next"

    def prepare_by_hand(self, section, xml):
        """Adds elements to a section of the configuration, which is all that the file has."""
        configuration = ElementTree.fromstring(self.inside("node1", "cibadmin", "--query", "--scope", "configuration"))
        configuration.find(section).extend(ElementTree.fromstring(f"<all>{xml}</all>"))
        write(f"{SHARED}/new.xml", ElementTree.tostring(configuration, encoding="unicode"))
        return f"cibadmin --replace --scope configuration --xml-file {NEW}"

    def preview(self, code):
        return json.loads(self.clusport("node2", "preview", f"{SHARED}/new.xml", "--format", "json", codes=(code,)))

    def text(self, code):
        return self.clusport("node1", "preview", f"{SHARED}/new.xml", codes=(code,))

    def push(self, command, code, *actions):
        """The preview has this exit code and these actions, changes nothing, and agrees with the agents' log. Returns it."""
        write(f"{SHARED}/log")
        before = self.inside("node1", "cibadmin", "--query", "--scope", "configuration")
        preview = self.preview(code)
        self.assertCountEqual([f"{each['action']} {each['resource']}" for each in preview["actions"]], actions)
        self.assertEqual((self.inside("node1", "cibadmin", "--query", "--scope", "configuration"), read(f"{SHARED}/log")), (before, ""))
        self.inside("node1", "sh", "-ec", command)
        foreseen = sorted(line for each in preview["actions"] for line in operations_of(each))

        def logged():
            self.settle()
            return sorted(read(f"{SHARED}/log").splitlines())
        until(lambda: logged() == foreseen, lambda: f"{foreseen} instead of {logged()}")
        return preview

    def arrange_site(self):
        self.arrange(f'<group id="web">{primitive("disk", LOGGED)}{primitive("app", LOGGED, port=80, password="old")}'
                     f'{primitive("proxy", LOGGED)}</group>{primitive("cache", LOGGED, level=1)}{primitive("job", LOGGED)}',
                     *(location(name, "node1", 1) for name in ("web", "cache", "job")))

    def test_files_of_pcs(self):
        self.arrange_site()
        push = self.prepare_with_pcs(f"resource update app password={SECRET}", "resource update cache level=2", "resource ban job node1")
        text = self.text(3)
        self.assertRegex(text, r"restart +app +web +node1 +node1 +changed: password\n")
        self.assertIn("the push would not restart 'cache'; changed: level", text)
        self.assertRegex(text, r"job +node2 +STAYS DOWN")
        preview = self.push(push, 3, "restart app", "restart proxy", "move job")
        self.assertNotIn(SECRET, text + json.dumps(preview))
        checked = json.loads(self.clusport("node1", "check", "--format", "json", codes=(3,)))
        self.assertEqual(*([(each["name"], each["outcome"], each["summary"]) for each in forecast["groups"] if each["at_risk"]]
                           for forecast in (preview["forecast"], checked)))

        # The file has the status from before that push, in which the job runs on node1.
        self.assertEqual(self.text(0), "nothing would start, stop or move\n")
        shutil.copy(f"{SHARED}/new.xml", f"{SHARED}/old.xml")
        preview = self.push(self.prepare_with_pcs("resource clone cache"), 0, "start cache@node2")
        self.assertEqual((preview["forecast"]["groups"], preview["outdated"]), ([], False))
        write(f"{SHARED}/new.xml", re.sub(r' epoch="\d+"', ' epoch="1"', read(f"{SHARED}/old.xml")))
        self.assertTrue(self.preview(3)["outdated"])

    def test_files_of_crmsh(self):
        self.arrange_site()
        push = self.prepare_with_crm(f"primitive queue {LOGGED}", "modgroup web add queue after app", "delete job")
        self.push(push, 3, "start queue", "restart proxy", "stop job")

    def test_a_replica_that_lags(self):
        self.arrange('<clone id="pair"><meta_attributes id="roles"><nvpair id="promotable" name="promotable" value="true"/>'
                     f'</meta_attributes>{primitive("db", DRBD)}</clone>')
        for node, score in ("node1", "10000"), ("node2", "1000"):
            self.inside(node, "crm_attribute", "--node", node, "--lifetime", "reboot", "--name", "master-db", "--update", score)
        until(lambda: "promote db node1" in read(f"{SHARED}/log"), "the promotion")
        self.settle()
        push = self.prepare_by_hand("constraints", location("pair", "node1", "-INFINITY"))
        self.assertIn("UNSAFE", self.text(3))
        preview = self.push(push, 3, "demote db@node1", "stop db@node1", "promote db@node2")
        self.assertIn("'db@node2' could be promoted with old data", preview["refusal"]["reason"])

    def test_second_owners(self):
        device = self.share_disk("data")
        self.own_group("shop", "address", "IP Address", "Address=10.0.0.102/24")
        self.clusport("node1", "group", "online", "shop", "--wait")
        self.prepare_by_hand("resources", primitive("twin", "ocf:heartbeat:IPaddr2", ip="10.0.0.102"))
        self.assertIn("'address' of group 'shop' has it", self.preview(3)["refusal"]["reason"])
        disks = [primitive(name, "ocf:heartbeat:Filesystem", device=device, directory=f"/run/{name}", fstype="ext4") for name in ("a", "b")]
        self.prepare_by_hand("resources", disks[0])
        self.assertNotIn("refusal", self.preview(0))
        self.prepare_by_hand("resources", "".join(disks))
        self.assertIn("cannot use its disk", self.preview(3)["refusal"]["reason"])

    def test_a_fencing(self):
        self.arrange(primitive("app", LOGGED, ['interval="1s" on-fail="block"']), location("app", "node2", 1))
        self.inside("node2", "rm", "/run/logged-app")
        self.wait(self.nodes, "state=failed", "resource", "app")
        self.addCleanup(self.inside, "node2", "crm_resource", "--cleanup")
        write(f"{SHARED}/new.xml", self.inside("node1", "cibadmin", "--query").replace('on-fail="block"', 'on-fail="fence"'))
        self.assertEqual([(each["action"], each["from"], each["to"]) for each in self.preview(3)["actions"]],
                         [("fence", "node2", None), ("move", "node2", "node1")])

    def test_files_that_are_no_configuration(self):
        live = self.inside("node1", "cibadmin", "--query")
        huge = "<cib><configuration>" + "<x/>" * (4 << 20) + "</configuration></cib>"
        for text, message in [("", "not a CIB in XML"), ("primitive app Dummy", "not a CIB in XML"), (live[:-20], "not a CIB in XML"),
                              ("<resources/>", "neither a whole CIB"), ("<cib/>", "neither a whole CIB"), (huge, "at most 15 MiB"),
                              ('<!DOCTYPE cib [<!ENTITY e "x">]>' + live, "not a CIB in XML"),
                              (live.replace("<constraints/>", f"<constraints>{location('none', 'node1', 1)}</constraints>"), "crm_verify")]:
            with self.subTest(text[:40]), tempfile.NamedTemporaryFile("w") as file:
                write(file.name, text)
                self.assertIn(message, self.refused("node1", "preview", file.name))
        write(f"{SHARED}/new.xml", live.replace("<status>", "<status>" + " " * (20 << 20)))
        self.assertEqual(self.preview(0)["actions"], [])


if __name__ == "__main__":
    main()
