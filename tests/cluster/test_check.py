#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compares `clusport check` with what real nodes do when node1 loses its power. Then it pastes each remedy, after which the group
must run. The configurations of one test are independent groups that share one loss."""

import json
import os
import re
import shutil
import xml.etree.ElementTree as ET

import nodes
from harness import SOURCE, NoVerdict, until
from nodes import Nodes, lab, primitive

DUMMY, STATEFUL = "ocf:pacemaker:Dummy", "ocf:pacemaker:Stateful"
os.environ["DBUS_SYSTEM_BUS_ADDRESS"] = "unix:path=/run/bus"  # the bus of each node's systemd, if it has one
INIT_SCRIPT = """#!/bin/sh
case $1 in start) touch /run/old ;; stop) rm -f /run/old ;; status) [ -e /run/old ] || exit 3 ;; esac"""


def dummy(name, **meta):
    return primitive(name, DUMMY, meta={key.replace("_", "-"): value for key, value in meta.items()})


def sized(name, **meta):
    use = f'<utilization id="{name}-use"><nvpair id="{name}-size" name="{name.split("-")[0]}" value="1"/></utilization>'
    return dummy(name, **meta).replace("</primitive>", use + "</primitive>")


def promotable(name):
    return (f'<clone id="{name}"><meta_attributes id="{name}-meta"><nvpair id="{name}-p" name="promotable" value="true"/>'
            f'</meta_attributes>{primitive(name + "-db", STATEFUL, monitors=())}</clone>')


def at(name, node, score="-INFINITY", more=""):
    return f'<rsc_location id="{name}-at-{node}" rsc="{name}" node="{node}" score="{score}" {more}/>'


def only(name, *allowed):
    return "".join(at(name, node) for node in nodes.NODES if node not in allowed)


def ruled(name, expression):
    return (f'<rsc_location id="{name}-ruled" rsc="{name}"><rule id="{name}-rule" score="-INFINITY">{expression}'
            f'<expression id="{name}-other" attribute="#uname" operation="ne" value="node1"/></rule></rsc_location>')


def beside(name, other, score="INFINITY", more=""):
    return f'<rsc_colocation id="{name}-with" rsc="{name}" with-rsc="{other}" score="{score}" {more}/>'


def after(name, other, kind="Mandatory"):
    return f'<rsc_order id="{name}-after" first="{other}" then="{name}" kind="{kind}"/>'


def cure(reason):
    """Returns the remedy, or what an administrator would do about the constraint or attribute that the reason names."""
    if reason["remedy"] or reason["kind"] not in ("constraint", "fencing", "health"):
        return reason["remedy"]
    if reason["kind"] == "health":
        return f"attrd_updater --node {reason['node']} --name '#health-disk' --update green"
    if owned := re.search(r"possible owner of (\S+)", reason["text"]):
        return f"clusport resource owners {owned[1]} node1 node2 node3"
    if chosen := re.search(r"no constraint allows (\S+)", reason["text"]):
        allowed = at(chosen[1], reason["node"], "0")
        return f"cibadmin --create --scope constraints --xml-text '{allowed}'"
    named = re.search(r"(?:constraint|rule of) ([\w.-]+)", reason["text"])
    return named and f"""cibadmin --delete --xpath '//constraints/*[@id="{named[1]}"]'"""


class Losses(Nodes):
    """`expected` maps each group on node1 to the node on which it would run, or to the set of the kinds of its reasons."""

    has_newest_schema = True

    def setUp(self):
        self.addCleanup(self.start_over)

    def start_over(self):
        self.make_whole()
        self.shell("node1", "cibadmin --replace --scope constraints --xml-text '<constraints/>' && "
                   "cibadmin --delete-all --force --xpath '//resources/*[@id!=\"fencing\"]' && crm_resource --wait")

    def set_option(self, node, name, value):
        super().set_option(node, name, value)
        self.addCleanup(self.make_whole)  # before the option is deleted on that node

    def shell(self, node, command):
        result = lab(node, "sh", "-c", command, capture_output=True)
        self.assertEqual(result.returncode, 0, f"{command}: {result.stdout}{result.stderr}")

    def create_all(self, resources, constraints="", on_node1=()):
        """Creates all in one change, so that each resource starts where it is meant to."""
        preferences = "".join(at(name, "node1", "500") for name in on_node1)
        self.inside("node1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                    f"<configuration><resources>{resources}</resources><constraints>{constraints}{preferences}</constraints></configuration>")
        self.settle()

    def fail_on(self, node, name, count):
        self.shell(node, f"attrd_updater --name 'fail-count-{name}#monitor_3600000' --update {count} && "
                   f"attrd_updater --name 'last-failure-{name}#monitor_3600000' --update $(date +%s)")

    def forecast(self):
        """Returns no groups while there is no current answer for a cluster at rest."""
        result = self.attempt("node1", "check", "--format", "json")
        answer = json.loads(result.stdout) if result.returncode in (0, 3) else None
        if not answer or answer["detail"]:
            return {}
        is_at_risk = any(group["would_run_on"] is None for group in answer["groups"])
        if is_at_risk or all(group["health"] != "down" for group in answer["health"]):  # otherwise the cause decides
            self.assertEqual(result.returncode == 3, is_at_risk)
        return {group["name"]: group for group in answer["groups"]}

    def places(self):
        """Returns for each resource the live nodes on which it runs, or is promoted, as Pacemaker itself says."""
        status = ET.fromstring(self.inside("node2", "crm_mon", "--one-shot", "--inactive", "--output-as=xml"))
        places = {}
        for r in status.iter("resource"):
            running = {n.get("name") for n in r.iter("node")} - {"node1"} if r.get("role") in ("Started", "Promoted") else set()
            places.setdefault(r.get("id"), set()).update(running)
        return places

    def place(self, group, places):
        """A group consists of the resources that have its name, or its name and a dot or "-db"."""
        found = [where for name, where in places.items() if group in (name, name.split(".")[0], name.removesuffix("-db"))]
        return min(found[0]) if found[0] and all(where == found[0] for where in found) else None

    def predict(self, expected):
        def outcomes():
            self.last = self.forecast()
            return {name: group["would_run_on"] or {reason["kind"] for reason in group["reasons"]}
                    for name, group in self.last.items() if group["node"] == "node1"}
        # Only this shows that attributes and failures, which Pacemaker writes a moment after the command, have arrived.
        until(lambda: outcomes() == expected, lambda: f"{expected}, and not {outcomes()}")
        return self.last

    def lose_node1(self, outcome):
        """`outcome` is what node2 shows at last: node1 is fenced, its fencing has failed, or nothing is done about it."""
        def has_come():
            status = ET.fromstring(self.inside("node2", "crm_mon", "--one-shot", "--output-as=xml", "--fence-history=2"))
            node, dc = status.find("nodes/node[@name='node1']"), status.find("summary/current_dc")
            if node.get("online") == "true" or dc.get("present") != "true" or dc.get("name") == "node1":
                return False
            return {"fenced": node.get("unclean") == "false", "left": True, "no quorum": dc.get("with_quorum") == "false",
                    "failed": status.find("fence_history/fence_event[@status='failed']") is not None}[outcome]
        self.inside("node2", "stonith_admin", "--cleanup", "--history", "*")
        lab("kill", "node1", check=True)
        until(has_come, f"node1: {outcome}")
        if outcome == "fenced":
            self.inside("node2", "crm_resource", "--wait")
        elif outcome != "failed":
            until(lambda: "S_IDLE" in self.inside("node2", "sh", "-c", "crmadmin --status $(crmadmin --dc_lookup --quiet 2>&1)", check=False))

    def compare(self, expected, outcome="fenced", cured=()):
        """The groups in `cured` must run when their remedies are pasted."""
        groups = self.predict(expected)
        self.lose_node1(outcome)
        places = self.places()
        self.assertEqual({name: self.place(name, places) for name in expected}, {name: groups[name]["would_run_on"] for name in expected})
        for name in groups[min(expected)]["would_stop"]:
            self.assertIsNone(self.place(name, places), name)
        for remedy in dict.fromkeys(cure(reason) for name in cured for reason in groups[name]["reasons"] if cure(reason)):
            self.shell("node2", remedy)
        until(lambda: (places := self.places()) and all(self.place(name, places) for name in cured), lambda: f"{cured}: {self.places()}")
        return groups


class ThreeNodes(Losses):
    def test_old_failure_and_forgotten_ban(self):
        self.create_all(f'<group id="web">{dummy("web.ip")}{dummy("web.app", migration_threshold=2)}</group>' + dummy("db"),
                   at("db", "node3", "10"), on_node1=("web", "db"))
        self.fail_on("node2", "web.app", 2)

        def barred(command, field):
            answer = json.loads(self.attempt("node1", command, "--format", "json").stdout)
            return [each for each in answer.get(field, []) if each["kind"] == "barred"]
        problem, = until(lambda: barred("status", "problems"), "the barred node")
        self.assertEqual((problem["key"], problem["severity"]), ("group:web", "warning"))
        self.assertIn("clusport resource cleanup web.app", problem["advice"])
        until(lambda: barred("check", "notes"), "the note")
        self.assertEqual(barred("check", "warnings"), [])
        self.inside("node1", "crm_resource", "--ban", "--resource", "web", "--node", "node3")
        web = self.compare({"web": {"failures", "constraint"}, "db": "node3"}, cured=["web"])["web"]
        self.assertEqual([(reason["node"], reason["text"], bool(reason["time"])) for reason in web["reasons"]],
                         [("node2", "web.app failed twice", True), ("node3", "web was banned by root", True)])

    def test_constraints(self):
        expected = {"banned": {"constraint"}, "shy": {"constraint"}, "rule": {"constraint"}, "dated": {"constraint"}, "expired": "node2",
                    "exclusive": {"constraint"}, "apart": {"constraint"}, "loose": "node2", "base": {"constraint"},
                    "rider": {"constraint", "dependency"}, "late": {"constraint", "dependency"}, "relaxed": "node3", "horse": "node3",
                    "jockey": "node3", "counted": "node2", "unmanaged": {"unmanaged"}, "serviced": {"maintenance"},
                    "restored": {"maintenance"}}
        self.create_all("".join(dummy(name, migration_threshold=3) for name in expected) + dummy("rival", priority=10),
                   only("banned", "node1") + at("shy", "node2", "-1") + at("shy", "node3", "-1") +
                   ruled("rule", '<expression id="ping" attribute="ping" operation="not_defined"/>') +
                   ruled("dated", '<date_expression id="future" operation="lt" end="2101-01-01"/>') +
                   ruled("expired", '<date_expression id="past" operation="lt" end="2001-01-01"/>') + at("expired", "node3") +
                   '<rsc_location id="only" rsc="exclusive" node="node1" score="500" resource-discovery="exclusive"/>' +
                   only("rival", "node2") + at("apart", "node3") + beside("apart", "rival", "-INFINITY") +
                   at("loose", "node2", "400") + beside("loose", "rival", "-10") + only("base", "node1") + beside("rider", "base") +
                   after("late", "base") + after("relaxed", "base", "Optional") + at("relaxed", "node2") +
                   beside("jockey", "horse") + at("jockey", "node2") + at("counted", "node3") + at("restored", "node2", "10"),
                   on_node1=set(expected) - {"exclusive"})
        self.fail_on("node2", "counted", 2)
        self.shell("node1", "crm_resource --resource unmanaged --meta --set-parameter is-managed --parameter-value false && "
                   "clusport resource maintenance serviced on && clusport resource maintenance restored on")
        self.shell("node2", self.predict(expected)["restored"]["reasons"][0]["remedy"])  # this one needs a resource that runs
        expected["restored"] = "node2"
        self.compare(expected, cured=[name for name, outcome in expected.items() if isinstance(outcome, set) and name != "serviced"])

    def test_promotion_and_capacity(self):
        self.set_option("node1", "placement-strategy", "utilization")
        self.shell("node1", "for node in node1 node2; do for name in ram cpu; do "
                   "crm_attribute --node $node --utilization --name $name --update 1; done; done")
        self.create_all(promotable("sql") + promotable("stuck") + dummy("address") + sized("ram-big", priority=10) + sized("ram-small") +
                   sized("cpu-low") + sized("cpu-high", priority=10),
                   "".join(at(name, "node1", "500", 'role="Master"') for name in ("sql", "stuck")) + at("sql", "node2", more='role="Master"') +
                   at("stuck", "node2", more='role="Master"') + at("stuck", "node3") + beside("address", "sql", more='with-rsc-role="Master"') +
                   at("ram-small", "node2", "500") + at("cpu-high", "node2", "500"), on_node1=("ram-big", "cpu-low"))
        groups = self.compare({"sql": "node3", "address": "node3", "stuck": {"constraint"}, "ram-big": "node2", "cpu-low": {"capacity"}},
                              cured=["stuck"])
        self.assertEqual(groups["ram-big"]["would_stop"], ["ram-small"])

    def test_states_of_nodes(self):
        self.set_option("node1", "node-health-strategy", "migrate-on-red")
        self.create_all(dummy("paused") + dummy("serviced"), at("paused", "node3") + at("serviced", "node2"), on_node1=("paused", "serviced"))
        self.shell("node1", "clusport node pause node2 --drain && crm_attribute --node node3 --name maintenance --update true && "
                   "attrd_updater --node node3 --name '#health-disk' --update red")
        kinds = {"standby", "maintenance", "health", "constraint"}
        self.compare({"paused": kinds, "serviced": kinds}, cured=["paused", "serviced"])

    def test_own_groups(self):
        for name in "free", "owned", "closed":
            self.shell("node1", f"clusport group create {name} && clusport resource create {name}.app --group {name} --type {DUMMY} && "
                       f"clusport group online {name} --wait && clusport group move {name} --node node1 --wait")
        self.shell("node1", "clusport resource owners owned.app node1 && clusport resource owners closed.app node1 node2 && clusport node pause node2")
        expected = {"free": "node3", "owned": {"constraint", "standby"}, "closed": {"constraint", "standby"}}
        limit = self.predict(expected)["owned"]["reasons"][-1]
        self.assertIsNone(limit["remedy"])
        self.shell("node2", cure(limit))  # it works while the group runs, too
        self.compare({**expected, "owned": "node3"}, cured=["closed"])

    def test_asymmetric_cluster(self):
        self.create_all(dummy("chosen") + dummy("alone"), at("chosen", "node3", "0") + at("fencing", "node2", "0"), on_node1=("chosen", "alone"))
        self.set_option("node1", "symmetric-cluster", "false")
        self.compare({"chosen": "node3", "alone": {"constraint"}}, cured=["alone"])

    def test_maintenance_mode(self):
        self.create_all(dummy("app"), on_node1=["app"])
        self.clusport("node1", "cluster", "maintenance", "on")
        self.compare({"app": {"maintenance"}}, "left", cured=["app"])

    def test_fence_device_is_disabled(self):
        self.create_all(dummy("app"), on_node1=["app"])
        self.clusport("node1", "resource", "offline", "fencing", "--wait")
        self.compare({"app": {"fencing"}}, "failed", cured=["app"])

    def test_failed_fencing_is_a_warning_until_one_works(self):
        def warns():
            result = self.attempt("node1", "check")
            return "the last fencing of node3 failed" in result.stdout if result.returncode != 1 else None
        self.clusport("node1", "resource", "offline", "fencing", "--wait")
        self.inside("node1", "stonith_admin", "--fence", "node3", "--timeout", "5", check=False)
        self.clusport("node1", "resource", "online", "fencing", "--wait")
        until(warns)
        lab("kill", "node3", check=True)
        until(lambda: warns() is False)

    def test_only_the_lost_node_has_the_fence_device(self):
        self.create_all(dummy("app"), only("fencing", "node1"), on_node1=["app"])
        self.compare({"app": {"fencing"}}, "failed", cured=["app"])

    def test_fence_device_is_for_other_nodes(self):
        self.create_all(dummy("app"), on_node1=["app"])
        setting = "crm_resource --resource fencing --set-parameter {} --parameter-value {}"
        self.shell("node1", setting.format("pcmk_host_list", "node2,node3") + " && " + setting.format("pcmk_host_check", "static-list"))
        self.addCleanup(self.shell, "node2", setting.format("pcmk_host_check", "none"))
        self.compare({"app": {"fencing"}}, "failed")

    def test_fence_device_reports_no_hosts(self):
        """The fencer takes the words of the agent's metadata for its hosts."""
        self.create_all(dummy("app"), on_node1=["app"])
        setting = "crm_resource --resource fencing --set-parameter {} --parameter-value {}"
        self.shell("node1", setting.format("pcmk_list_action", "metadata") + " && " + setting.format("pcmk_host_check", "dynamic-list"))
        self.addCleanup(self.shell, "node2", setting.format("pcmk_host_check", "none"))
        until(lambda: "does not report node1 as one of its hosts" in self.attempt("node1", "check").stdout)
        self.compare({"app": {"fencing"}}, "failed")

    def test_fencing_is_off(self):
        self.create_all(dummy("app"), at("app", "node2"), on_node1=["app"])
        self.set_option("node1", "stonith-enabled", "false")
        self.compare({"app": "node3"}, "left")

    def test_shutdown_lock_without_fencing(self):
        self.create_all(dummy("app"), on_node1=["app"])
        self.set_option("node1", "stonith-enabled", "false")
        self.set_option("node1", "shutdown-lock", "true")
        self.compare({"app": {"fencing"}}, "left", cured=["app"])

    def test_another_node_is_down(self):
        self.create_all(dummy("app"), on_node1=["app"])
        lab("kill", "node3", check=True)
        self.compare({"app": {"quorum", "down"}}, "no quorum")


class TwoNodes(Losses):
    nodes = ["node1", "node2"]

    def test_one_node_is_enough(self):
        self.create_all(dummy("app") + dummy("banned"), at("banned", "node2"), on_node1=("app", "banned"))
        self.compare({"app": "node2", "banned": {"constraint"}}, cured=["banned"])

    def test_a_stop_by_design_is_no_problem(self):
        def problems():
            return re.findall(r"(?m)^  (?:group|resource) '(\w+)' is", self.attempt("node1", "status").stdout)

        self.create_all(dummy("ticketed") + dummy("banned"),
                        '<rsc_ticket id="ticket" rsc="ticketed" ticket="site"/>' + at("banned", "node1") + at("banned", "node2"))
        until(lambda: set(problems()) == {"banned"} and "banned" in self.forecast(), lambda: f"only banned, and not {problems()}")

    def test_files_that_the_standby_lacks(self):
        def daemon(name, program):
            return primitive(name, "ocf:heartbeat:anything", binfile=program, cmdline_options="infinity")

        def warnings(*options):
            answer = json.loads(self.attempt("node1", "check", "--format", "json", *options).stdout or "{}")
            if answer.get("state") != "current":
                return None
            return sorted((each["node"], each["text"]) for each in answer["warnings"] if "file" in each["kind"])

        def expect(expected, *options):
            until(lambda: warnings(*options) == expected, lambda: f"{expected}, and not {warnings(*options)}")

        files = {"/run/app-local/sleep": "ln -s /bin/sleep {0}",
                 "/etc/init.d/old": f"echo '{INIT_SCRIPT}' >{{0}} && chmod +x {{0}}",
                 "/run/systemd/system/task.service": r"printf '[Service]\nExecStart=sleep infinity\n' >{0}"}
        install = " && ".join(command.format(path) for path, command in files.items())
        for node in self.nodes:
            self.inside(node, "python3", SOURCE + "/bench/on_node.py", "prepare", "unit")
            self.shell(node, "mkdir /run/app-local /run/disk /run/mounted && cp /bin/sleep /run/disk && "
                       f"mount -t tmpfs tmpfs /etc/init.d && {install}")
        link = primitive("link", "ocf:heartbeat:symlink", link="/run/app", target="/bin")
        disk = primitive("disk", "ocf:heartbeat:Filesystem", device="/run/disk", directory="/run/mounted", fstype="none", options="bind")
        self.create_all(f'<group id="app">{link}{disk}{daemon("linked", "/run/app/sleep")}{daemon("mounted", "/run/mounted/sleep")}'
                        f'{daemon("local", "/run/app-local/sleep")}{primitive("old", "lsb:old")}{primitive("task", "systemd:task")}</group>',
                        on_node1=["app"])
        # Deleted members stop in any order, and Filesystem kills all users of /run if its mount is still busy.
        self.addCleanup(self.clusport, "node1", "group", "offline", "app", "--wait")
        self.wait(["node1"], "state=online", "group", "app")
        # Pacemaker itself notices an agent that is missing when it probes.
        self.shell("node2", "rm " + " ".join(files))
        expect(sorted(("node2", f"{name} of resource {resource} is missing here, but exists on node1") for name, resource in (
            ("/run/app-local/sleep", "local"), ("/etc/init.d/old", "old"), ("systemd:task", "task"))))
        expect([], "--timeout", "0")
        self.shell("node2", install)
        expect([])


class QuorumDevice(Losses):
    nodes = ["node1", "node2"]
    lab_options = ("--qdevice",)

    @classmethod
    def setUpClass(cls):
        if not shutil.which("corosync-qnetd") or not shutil.which("corosync-qdevice"):
            raise NoVerdict("corosync-qnetd or corosync-qdevice is missing; "
                            "'tools/setup cluster' installs them")
        super().setUpClass()

    def test_device_votes(self):
        self.create_all(dummy("app"), on_node1=["app"])
        self.compare({"app": "node2"})

    def test_server_is_gone(self):
        self.create_all(dummy("app"), on_node1=["app"])
        lab("qdevice", "off", check=True)
        self.addCleanup(lab, "qdevice", "on", check=True)
        self.compare({"app": {"quorum"}}, "no quorum")


if __name__ == "__main__":
    nodes.main()
