#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs see the right events when something happens to real Pacemaker nodes: test_cluster.py BUILD [TEST...]."""

import calendar
import itertools
import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

from configurations import Configuration, check_exports
from files import read, write, write_script
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, until
from nodes import FOLDER, NODES, Adapter, Nodes, lab, main
from sample_loop import DISK_NAMES, compile_sample_loop
from service import Service


class Site(Nodes):
    """The nodes share a disk."""

    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.disk = os.path.join(FOLDER, "disk.img")
        with open(cls.disk, "wb") as disk:
            disk.truncate(32 << 20)
        subprocess.run(["mkfs.ext4", "-q", cls.disk], check=True)

    def test_networks_have_a_subnet(self):
        link = json.loads(self.clusport("node2", "network", "show", "link 0", "--format", "json"))["common"]
        self.assertEqual((link["Address"], link["AddressMask"]), ("10.0.0.0", "255.255.255.0"))

    # ---- a node is lost ----

    def site(self):
        """A group with a file system, an address and an application, as an administrator makes it."""
        def member(name, agent, **parameters):
            values = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>' for key, value in parameters.items())
            provider, kind = agent.split(":")
            return (f'<primitive id="{name}" class="ocf" provider="{provider}" type="{kind}">'
                    f'<instance_attributes id="{name}-parameters">{values}</instance_attributes></primitive>')
        self.create('<group id="site">' +
                    member("data", "heartbeat:Filesystem", device=self.disk, directory="/run/data", fstype="ext4",
                           options="loop") +
                    member("address", "heartbeat:IPaddr2", ip="10.0.0.100", cidr_netmask="24") +
                    member("app", "clusport:generic-application", command_line="sleep 100000") + '</group>', "group")
        self.wait(NODES, "state=online", "group", "site")

    def runs(self, node):
        """Which parts of the site are on that node."""
        return self.inside(node, "sh", "-c", "mountpoint -q /run/data && echo data; pgrep -fx 'sleep 100000' >/dev/null && "
                           "echo app; ip -brief address | grep -o 10.0.0.100; true").split()

    def watch_example(self, node):
        """Starts examples/watch.c. It waits when this returns."""
        process = self.spawn([node], f"{BUILD}/examples/watch", stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.assertEqual(process.stdout.readline(), "watching\n")
        return process

    def lose_owner(self, how):
        """Does it to the node that owns the site. The others see it go down and the site go elsewhere."""
        self.site()
        lost = self.owner("node1", "site")
        survivors = self.others(lost)
        before = self.revision(survivors[0])
        programs = [self.watch_example(node) for node in survivors]
        lab(how, lost, check=True)
        for program in programs:
            for resource in "data", "address", "app":
                self.assertIn(f'RESOURCE_STATE key=1 name="{resource}"\n', program.stdout)
        text = self.clusport(survivors[0], "watch", "--since", str(before), "--object", "group/site", "--filter",
                             "group.state", "--count", "2", "--timeout", f"{LIMIT}s", "--format", "json")
        self.assertEqual([json.loads(line)["new"] for line in text.splitlines()], ["Pending", "Online"])
        self.assertEqual(self.states(survivors[0], "node/" + lost), ["Down"])
        self.first(survivors[0], "node/" + lost, "fenced by")
        owner = self.owner(survivors[0], "site")
        idle, = self.others(lost, owner)
        self.assertEqual(self.owner(survivors[1], "site"), owner)
        self.assertEqual((self.runs(owner), self.runs(idle)), (["data", "app", "10.0.0.100"], []))
        return lost


class Cluster(Site):
    """These run in `make check-all`."""

    def test_killed_node(self):
        lost = self.lose_owner("kill")
        lab("start", lost, check=True)
        self.wait(NODES, "state=up", "node", lost)
        self.assertEqual(self.runs(lost), [])

    def test_loop_of_the_readme(self):
        loop = self.spawn(["node2"], f"{BUILD}/examples/loop", preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        # The service cannot name a program outside the node.
        until(lambda: re.search(r" resource\.added$", self.clusport("node2", "ports"), re.M), "the loop's port")
        self.clusport("node1", "group", "create", "storage")
        self.addCleanup(self.clusport, "node1", "group", "delete", "storage", "--recursive")
        sample = self.spawn(["node2"], compile_sample_loop(FOLDER))
        self.assertEqual(sample.stdout.readline(), "waiting\n")
        for name in DISK_NAMES:
            self.clusport("node1", "resource", "create", name, "--group", "storage", "--type",
                          "Physical Disk", f"Device=LABEL={name}", f"Directory=/srv/{name}")
            self.assertEqual(loop.stdout.readline(), f"new Physical Disk: {name}\n")
            self.assertEqual(sample.stdout.readline(), f"{name}\n")
        loop.send_signal(signal.SIGINT)
        self.assertEqual((loop.stdout.read(), loop.wait(LIMIT)), ("", 0))

    def test_failed_fencing(self):
        """The application starts elsewhere only after its node is off."""
        name = self.dummy("guarded")
        lost, survivor = self.lose_unfenced(name)
        self.assertEqual(self.state(survivor, "group", name), "Pending")
        lab("fencing", "works", check=True)
        self.wait([survivor], "state=online", "group", name)
        self.assertNotEqual(self.owner(survivor, name), lost)

    # ---- what administrators do ----

    def test_an_export_depends_only_on_the_configuration(self):
        def run_script(text):
            subprocess.run(["sh"], input=text, check=True, text=True, stdout=subprocess.DEVNULL, env={
                **self.environment("node2"), "PATH": os.path.dirname(CLUSPORT) + ":" + os.environ["PATH"]})
        seed = int(os.environ.get("CLUSPORT_SEED", 3))
        with self.subTest(CLUSPORT_SEED=seed):
            check_exports(self, Configuration(seed, NODES, tag=" x", most=6), lambda *words: self.clusport("node1", *words), run_script)

    def test_an_export_has_owners_but_not_the_present_one(self):
        for line in ("group create kept", "resource create member --group kept --type ocf:heartbeat:Dummy", "group owners kept node3 node2",
                     "resource owners member node3 node2", "group online kept --wait"):
            self.clusport("node1", *line.split())
        self.addCleanup(self.clusport, "node1", "group", "delete", "kept", "--recursive")
        script = self.clusport("node1", "export", "kept")
        self.assertEqual(re.findall("^# clusport (.*) #", script.replace("'", ""), re.M),
                         ["group owners kept node3 node2 node1", "resource owners member node2 node3", "group online kept"])
        self.clusport("node1", "group", "move", "kept", "--wait")
        self.assertEqual([self.clusport(node, "export", "kept") for node in NODES], [script] * len(NODES))
        self.clusport("node1", "group", "owners", "kept", "--any")
        self.clusport("node1", "resource", "owners", "member", "--any")
        self.assertNotIn("owners", self.clusport("node1", "export", "kept"))
        self.assertNotRegex(self.inside("node1", "cibadmin", "--query"), "clusapi-prefer-kept|clusapi-not-member")

    def test_resource_of_an_administrator(self):
        name = "manual"
        self.create(f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="{name}-meta">'
                    f'<nvpair id="{name}-limit" name="migration-threshold" value="5"/></meta_attributes><operations>'
                    f'<op id="{name}-start" name="start" interval="0" timeout="33s"/></operations></primitive>', "primitive")
        self.wait(NODES, "state=online", "group", name)
        self.assertEqual(self.states("node1", "resource/" + name)[-1], "Online")
        shown = self.show(name)
        self.assertEqual([shown["common"][p] for p in ("PendingTimeout", "RestartThreshold", "RestartPeriod")],
                         [33000, 4, 4294967295])
        self.assertNotIn(name, self.clusport("node1", "export"))
        self.clusport("node1", "export", name, codes=(1,))
        self.inside("node2", "crm_resource", "--resource", name, "--meta", "--set-parameter", "target-role",
                    "--parameter-value", "Stopped")
        self.wait(NODES, "state=offline", "group", name)
        stopped = self.events("node1", "resource/" + name, "resource.common-property")[-1]
        self.assertEqual((stopped["new"], stopped["actor"]["program"]), ({"PersistentState": 0}, "crm_resource"))
        self.inside("node3", "crm_resource", "--resource", name, "--delete", "--resource-type", "primitive", "--force")
        self.wait(NODES, "deleted", "group", name)

    def test_standby(self):
        name = self.dummy("movable")
        node = self.owner("node1", name)
        self.inside(node, "crm_standby", "--node", node, "--update", "on")
        self.addCleanup(self.inside, node, "crm_standby", "--node", node, "--delete")
        self.wait(NODES, "state=paused", "node", node)
        self.leaves(name, node)
        self.assertEqual(set(self.states("node1", "group/" + name)), {"Pending", "Online"})

    def test_maintenance(self):
        name = self.dummy("maintained")
        self.set_option("node1", "maintenance-mode", "true")
        for node in NODES:
            self.clusport(node, "watch", "--since", str(self.since), "--object", "node", "--count", "1", "--timeout",
                          f"{LIMIT}s")
            self.assertEqual(self.state(node, "group", name), "Online")
            self.first(node, "cluster", "maintenance mode")
            self.assertIs(self.status(node)["maintenance"], True)


class Resources(Site):
    """These run beside them, on nodes of their own."""

    def test_clone_with_promotion(self):
        self.create('<clone id="replicas"><meta_attributes id="replicas-meta">'
                    '<nvpair id="replicas-promotable" name="promotable" value="true"/></meta_attributes>'
                    '<primitive id="replica" class="ocf" provider="pacemaker" type="Stateful"/></clone>', "clone")
        for node in NODES:
            self.first(node, "resource", "promoted")
            details = {r["name"]: r["detail"] for r in self.status(node)["resources"] if r["group"] == "replicas"}
            self.assertEqual(sorted(details), [f"replica@{n}" for n in NODES])
            self.assertEqual(sorted(details.values()), ["", "", "promoted"])
        self.wait(NODES, "state=online", "group", "replicas")
        promotion, = self.events("node1", "resource", "resource.role")
        self.assertEqual((promotion["old"], promotion["new"]), ("Unpromoted", "Promoted"))
        self.assertLess(promotion["revision"], next(e["revision"] for e in self.events("node1", "group/replicas", "group.state")
                                                    if e["new"] == "Online"))
        # Pacemaker erases its history and looks again; nothing has stopped.
        since = self.revision("node2")
        self.inside("node1", "crm_resource", "--refresh", "--resource", "replicas")
        self.settle()
        seen = self.clusport("node2", "watch", "--since", str(since), "--filter", "resource.state", "--timeout", "0",
                             codes=(124,))
        self.assertFalse([line for line in seen.splitlines() if "replica" in line and "Offline" in line], seen)
        self.clusport("node1", "group", "delete", "replicas", "--recursive", codes=(1,))
        self.assertEqual(self.state("node1", "group", "replicas"), "Online")
        self.clusport("node1", "group", "offline", "replicas", "--wait")
        self.clusport("node2", "group", "online", "replicas", "--wait")
        self.assertEqual(self.inside("node1", "cibadmin", "--query").count('name="target-role"'), 0)

    def test_agent_that_hangs(self):
        script = write_script(f"{FOLDER}/hangs", "[ $1 != Online ] || exec sleep 600")
        self.create('<primitive id="hanging" class="ocf" provider="clusport" type="generic-script">'
                    f'<instance_attributes id="hanging-parameters"><nvpair id="hanging-script" name="script" value="{script}"/>'
                    '</instance_attributes><operations><op id="hanging-start" name="start" interval="0" timeout="2s"/>'
                    '</operations></primitive>', "primitive")
        self.first("node1", "resource/hanging", "timed out")
        self.wait(NODES, "state=failed", "resource", "hanging")

    def test_online_after_a_failed_start(self):
        """Whoever takes it offline, corrects the cause and brings it online again has it online."""
        cause = write(f"{FOLDER}/cause")
        script = write_script(f"{FOLDER}/caused", f"[ $1 != Online ] || [ ! -f {cause} ]")
        self.own_group("caused", "caused", "Generic Script", "ScriptFilepath=" + script)
        self.clusport("node1", "resource", "online", "caused", "--wait", "--timeout", f"{LIMIT}s", codes=(3,))
        self.clusport("node1", "resource", "offline", "caused", "--wait", "--timeout", f"{LIMIT}s")
        os.remove(cause)
        # The fail counts leave the CIB later than the history, as on a busy cluster. The group has taken the id "caused".
        count = "fail-count-caused-2#start_0"
        self.assertIn(count, self.inside("node1", "cibadmin", "--query", "--scope", "status"))
        self.inside("node1", "attrd_updater", "--name", count, "--update-delay", "--delay", "2")
        self.since = self.revision()
        self.clusport("node1", "resource", "online", "caused", "--wait", "--timeout", f"{LIMIT}s")
        self.assertNotIn("Failed", self.states("node1", "resource/caused"))

    # ---- what programs ask for ----

    def test_requests(self):
        """Each node is asked in turn. The caller's node shows at once what it did, the others a moment later."""
        turn = itertools.cycle(NODES)

        def ask(request, then=None):
            self.clusport(next(turn), *shlex.split(request))
            if then:
                self.wait(NODES, *then.split())
        ask("group create shop", "exists group shop")
        ask("resource create till --group shop --type 'IP Address' Address=10.0.0.99", "exists resource till")
        ask("resource set till Address=10.0.0.120 SubnetMask=255.255.255.0")
        ask("resource create clerk --group shop --type 'Generic Application' 'CommandLine=sleep 100001'",
            "exists resource clerk")
        ask("resource depend clerk till")
        ask("group online shop --wait", "state=online group shop")
        target = self.others(self.owner("node1", "shop"))[0]
        ask(f"group move shop --node {target} --wait", "state=online group shop")
        self.assertEqual([self.owner(node, "shop") for node in NODES], 3 * [target])
        ask("resource offline till --wait", "state=offline resource clerk")
        ask("group online shop --wait", "state=online group shop")
        ask("resource fail clerk")
        self.first("node1", "resource/clerk", "Failed")
        ask("group online shop --wait", "state=online group shop")
        ask("resource restart till", "state=online group shop")
        ask("resource rename clerk cashier", "exists resource cashier")
        for node in NODES:
            self.addCleanup(self.clusport, "node1", "node", "resume", node, codes=(0, 1))
        ask(f"node pause {target}", f"state=paused node {target}")
        self.assertEqual(self.owner("node1", "shop"), target)
        self.clusport("node1", "group", "move", "shop")
        self.leaves("shop", target)
        ask(f"node resume {target}", f"state=up node {target}")
        target, other = self.owner("node1", "shop"), target
        ask(f"node pause {target} --drain --to {other}", f"state=paused node {target}")
        self.assertEqual([self.ends_up("shop") for _ in NODES], 3 * [other])
        ask(f"node resume {target}", f"state=up node {target}")
        ask("group offline shop --wait", "state=offline group shop")
        ask("resource delete cashier", "deleted resource cashier")
        ask("resource delete till", "deleted resource till")
        ask("group delete shop", "deleted group shop")
        # A node that is busy may see an operation only when it has ended.
        seen = [state for state in self.states("node1", "resource/till") if "Pending" not in state]
        self.assertEqual(seen, 6 * ["Online", "Offline"])

    def test_group_from_a_laptop(self):
        """Where there is only one machine, the same commands make the same group."""
        laptop = Service()
        self.addCleanup(laptop.remove)
        laptop.start()

        def ask(*arguments):
            return laptop.run(*arguments, check=True).stdout
        ask("group", "create", "site")
        ask("resource", "create", "disk", "--group", "site", "--type", "Physical Disk", "Device=" + self.disk,
            "Directory=/run/site", "Options=loop")
        ask("resource", "create", "app", "--group", "site", "--type", "Generic Application", "CommandLine=sleep 100002")
        ask("resource", "set", "app", "--common", "RestartThreshold=5", "Description=it's new")
        ask("resource", "depend", "app", "disk")
        script = ask("export")

        def apply(text):
            subprocess.run(["sh"], input=text, check=True, text=True, env={
                **self.environment("node1"), "PATH": os.path.dirname(CLUSPORT) + ":" + os.environ["PATH"]})
        apply(script)
        self.addCleanup(self.clusport, "node1", "group", "delete", "site", "--recursive")

        def site(text):
            return [line for line in text.replace("\\\n", "").splitlines() if re.match("clusport .*'(site|app)'", line)]
        self.assertEqual(site(self.clusport("node1", "export")), site(script))
        self.clusport("node1", "group", "online", "site", "--wait")
        states, edited = self.states("node1", "resource/app"), script.replace("RestartThreshold=5", "RestartThreshold=6")
        apply(edited)
        self.assertEqual((site(self.clusport("node1", "export")), self.states("node1", "resource/app")), (site(edited), states))
        self.assertEqual(self.events("node1", "resource/app", "resource.common-property")[-1]["actor"]["user"], "root")
        self.clusport("node1", "group", "offline", "site", "--wait")

    # ---- what programs can rely on with every engine ----

    def test_conformance(self):
        suite = os.path.join(SOURCE, "tests/system/conformance/test_conformance.py")
        result = subprocess.run([sys.executable, suite, BUILD, "pacemaker"], env=self.environment("node1"),
                                capture_output=True, text=True, timeout=300)
        self.assertEqual(result.returncode, 0, result.stderr)


class LongCluster(Site):
    """These run in `make check-suite SUITE=cluster`."""

    def test_proof_that_a_node_is_off(self):
        adapter = Adapter(self, "node1")
        adapter.hear(report="state", whole=True)
        adapter.tell(command="mark", node="3", mark=1)
        adapter.hear(report="fencing", mark=1, marked=True, fenced=False)
        lab("kill", "node3", check=True)
        adapter.hear(report="fencing", mark=1, fenced=True)
        lab("start", "node3", check=True)
        adapter.tell(command="mark", node="3", mark=2)
        adapter.hear(report="fencing", mark=2, marked=True, fenced=False)

    def test_cut_off_node(self):
        lost = self.lose_owner("cut")
        lab("heal", check=True)
        lab("start", lost, check=True)
        self.wait(NODES, "state=up", "node", lost)
        self.assertEqual(self.owner(lost, "site"), self.owner(self.others(lost)[0], "site"))

    def test_group_of_an_administrator(self):
        """Pacemaker's tools can still start and stop resources that programs have switched."""
        self.create('<group id="pair"><primitive id="first" class="ocf" provider="pacemaker" type="Dummy"/>'
                    '<primitive id="second" class="ocf" provider="pacemaker" type="Dummy"/></group>', "group")

        def set_role(name, *value):
            self.inside("node2", "crm_resource", "--resource", name, "--meta", *value)

        def expect(first, second):
            self.wait(NODES, "state=" + first, "resource", "first")
            self.wait(NODES, "state=" + second, "resource", "second")
        expect("online", "online")
        self.clusport("node1", "resource", "offline", "second", "--wait")
        self.clusport("node1", "resource", "online", "second", "--wait")
        set_role("pair", "--set-parameter", "target-role", "--parameter-value", "Stopped")
        expect("offline", "offline")
        self.clusport("node3", "resource", "online", "first", "--wait")
        expect("online", "offline")
        set_role("second", "--delete-parameter", "target-role")
        expect("online", "online")

    def test_move_that_would_not_last(self):
        """Pacemaker would take it back, so it is not moved. Once something keeps it, it stays where it was moved."""
        name = self.dummy("restless")
        home = self.owner("node1", name)
        target = self.others(home)[0]
        self.configure("constraints",
                       f'<rsc_location id="likes" rsc="{name}" node="{home}" score="10"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", '<rsc_location id="likes"/>')
        self.clusport("node1", "group", "move", name, "--node", target, "--wait", codes=(1,))
        self.assertNotIn("OfflinePending", self.states("node1", "resource/" + name))
        self.inside("node1", "crm_resource", "--resource", name, "--meta", "--set-parameter", "resource-stickiness",
                    "--parameter-value", "11")
        self.clusport("node1", "group", "move", name, "--node", target, "--wait")
        self.settle()
        self.assertIn(target, self.inside("node1", "crm_resource", "--locate", "--resource", name))
        self.inside("node1", "cibadmin", "--delete", "--xml-text", '<rsc_location id="likes"/>')
        self.clusport("node1", "group", "move", name, "--wait")
        self.assertNotEqual(self.owner("node1", name), target)

    def test_drain_that_is_awaited(self):
        self.create('<primitive id="slow" class="ocf" provider="heartbeat" type="Delay"><instance_attributes id="slow-times">'
                    '<nvpair id="slow-start" name="startdelay" value="1"/><nvpair id="slow-stop" name="stopdelay" value="3"/>'
                    '<nvpair id="slow-check" name="mondelay" value="0"/></instance_attributes></primitive>', "primitive")
        self.wait(NODES, "state=online", "group", "slow")
        node = self.owner("node1", "slow")
        self.addCleanup(self.clusport, "node1", "node", "resume", node, codes=(0, 1))
        self.inside("node1", "crm_attribute", "--name", "maintenance-mode", "--update", "true")
        self.clusport("node1", "node", "pause", node, "--drain", "--wait", codes=(1,))
        self.assertEqual(self.state("node1", "node", node), "Up")
        self.inside("node1", "crm_attribute", "--name", "maintenance-mode", "--delete")
        paused = json.loads(self.clusport("node1", "node", "pause", node, "--drain", "--format", "json"))
        self.assertEqual(paused["running"], ["slow"])
        self.clusport("node1", "node", "pause", node, "--drain", "--wait")
        self.assertNotEqual(self.owner("node1", "slow"), node)
        self.assertEqual(self.state("node1", "group", "slow"), "Online")

    def test_alerts(self):
        """An alert agent is told the same by Pacemaker and by `clusport watch`, but for successful checks and fencing."""
        folder = tempfile.mkdtemp(prefix="clusport-alerts-")
        self.addCleanup(shutil.rmtree, folder)
        os.chmod(folder, 0o755)  # Pacemaker runs the agent as hacluster
        agent = write_script(f"{folder}/agent", '[ "$CRM_alert_rsc" = half ] || exit 0\ncase $CRM_alert_task,$CRM_alert_rc in\n'
                             'monitor,0 | monitor,8) exit ;;\nesac\n[ "$CRM_alert_desc" = Cancelled ] ||\n'
                             '    echo "$CRM_alert_rsc $CRM_alert_task $CRM_alert_node $CRM_alert_rc" >>"$CRM_alert_recipient"')
        logs = {who: write(f"{folder}/{who}") for who in ("pacemaker", "clusport")}
        for log in logs.values():
            os.chmod(log, 0o666)
        self.configure("configuration",
                       f'<alerts><alert id="compare" path="{agent}"><recipient id="compare-log" value="{logs["pacemaker"]}"/></alert></alerts>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", "<alerts/>")
        with subprocess.Popen([CLUSPORT, "watch", "--since", str(self.since), "--exec", agent],
                              env={**self.environment("node1"), "CRM_alert_recipient": logs["clusport"]}) as watcher:
            self.addCleanup(watcher.kill)
            self.create('<clone id="pair"><meta_attributes id="pair-meta"><nvpair id="pair-promotable" name="promotable" value="true"/>'
                        '</meta_attributes><primitive id="half" class="ocf" provider="pacemaker" type="Stateful"/></clone>', "clone")
            self.first("node1", "resource", '"Promoted"')
            self.settle()
            promoted = next(r["owner"] for r in self.status("node1")["resources"] if r["detail"].startswith("promoted"))
            self.inside("node1", "crm_resource", "--ban", "--resource", "pair", "--node", promoted, "--promoted")
            self.addCleanup(self.inside, "node1", "crm_resource", "--clear", "--resource", "pair", check=False)
            self.settle()
            self.inside("node1", "crm_resource", "--resource", "pair", "--meta", "--set-parameter", "target-role",
                        "--parameter-value", "Stopped")
            self.settle()
            told = {}
            while not told or min(map(len, told.values())) < 10:  # 3 starts, 2 promotions and demotions, 3 stops
                told = {who: read(log).splitlines() for who, log in logs.items()}
                self.assertIsNone(watcher.poll())
            watcher.terminate()
        self.assertEqual(sorted(told["clusport"]), sorted(told["pacemaker"]))

    def test_start_that_fails_on_one_node(self):
        """Pacemaker tries the next one, and who waits gets the outcome."""
        script = write_script(f"{FOLDER}/picky", "[ $1 != Online ] || [ -f $0.tried ] || { touch $0.tried; exit 1; }")
        self.own_group("picky", "picky", "Generic Script", "ScriptFilepath=" + script)
        self.clusport("node1", "resource", "online", "picky", "--wait", "--timeout", f"{LIMIT}s")
        self.assertIn("Failed", self.states("node1", "resource/picky"))

    def test_online_while_pacemaker_is_stopped_on_a_node(self):
        """A clone and a resource have failed on all nodes, and then Pacemaker is stopped on one of the nodes."""
        script = write_script(f"{FOLDER}/refuses", "[ $1 != Online ]")
        primitive = ('<primitive id="{0}" class="ocf" provider="clusport" type="generic-script"><instance_attributes id="{0}-p">'
                     '<nvpair id="{0}-script" name="script" value="{1}"/></instance_attributes></primitive>')
        self.create(primitive.format("single", script), "primitive")
        self.create(f'<clone id="several">{primitive.format("each", script)}</clone>', "clone")
        self.settle()
        self.wait(NODES, "state=failed", "group", "several")
        write_script(script, "")
        # The node is down some seconds before pacemakerd has ended, and `lab start` would not start a second one.
        self.inside("node3", "sh", "-c", "pkill -TERM -x pacemakerd && { pidwait -x pacemakerd || true; }")
        self.wait(["node1"], "state=down", "node", "node3")
        for group in "single", "several":
            self.clusport("node1", "group", "online", group, "--wait", "--timeout", f"{LIMIT}s")

    def test_restarts(self):
        """A failed resource restarts as often as it may. Then its group moves to another node, or stays without it."""
        self.own_group("patient", "app", "Generic Application", "CommandLine=sleep 100003")
        self.clusport("node1", "resource", "create", "beside", "--group", "patient", "--type", "ocf:pacemaker:Dummy")
        # Pacemaker 3 can overlook a failure in the same second as the monitor's first success.
        self.clusport("node1", "resource", "set", "app", "--common", "IsAlivePollInterval=2000")
        self.clusport("node1", "group", "online", "patient", "--wait")

        def kill():
            since = str(self.revision())
            self.inside(self.owner("node1", "patient"), "pkill", "-KILL", "-fx", "sleep 100003")
            self.clusport("node1", "watch", "--since", since, "--object", "resource/app", "--filter", "resource.state",
                          "--count", "1", "--timeout", f"{LIMIT}s")

        def restarts(times):
            node = self.owner("node1", "patient")
            for _ in range(times):
                kill()
                self.wait(NODES, "state=online", "resource", "app")
                self.assertEqual(self.owner("node1", "patient"), node)
            kill()
            return node

        def fails_alone(node):
            self.wait(NODES, "state=failed", "resource", "app")
            self.assertEqual((self.owner("node1", "patient"), self.state("node1", "resource", "beside")), (node, "Online"))
            self.clusport("node1", "group", "online", "patient", "--wait")
            self.assertEqual(self.owner("node1", "patient"), node)
        self.leaves("patient", restarts(3))
        self.clusport("node1", "resource", "set", "app", "--common", "RestartAction=1", "RestartThreshold=1")
        fails_alone(restarts(1))
        self.clusport("node1", "resource", "set", "app", "--common", "RestartAction=0")
        fails_alone(restarts(0))
        self.clusport("node1", "resource", "offline", "beside", "--wait")
        restarts(0)
        self.wait(NODES, "state=failed", "group", "patient")
        self.clusport("node1", "group", "online", "patient", "--wait")
        self.clusport("node1", "resource", "set", "app", "--common", "RestartAction=2")
        self.leaves("patient", restarts(1))

    def test_failover_threshold(self):
        """One failover because of failures, and no other; but the loss of its node moves the group."""
        self.own_group("limited", "fragile", "ocf:pacemaker:Dummy")
        self.clusport("node1", "resource", "set", "fragile", "--common", "RestartThreshold=0")
        self.clusport("node1", "group", "online", "limited", "--wait")
        # The API's functions for properties of groups, as a program uses them.
        subprocess.run([sys.executable, "-c", "import clusport\n"
                        "clusport.Cluster().groups['limited'].set_common({'FailoverThreshold': 1})"], check=True,
                       env={**self.environment("node1"), "LD_LIBRARY_PATH": os.path.join(BUILD, "src/lib")})
        first = self.owner("node1", "limited")
        self.clusport("node1", "resource", "fail", "fragile")
        self.leaves("limited", first)
        second = self.owner("node1", "limited")
        until(lambda: "clusapi-hold-fragile" in self.inside("node1", "cibadmin", "--query", "--scope", "resources"))
        self.clusport("node1", "resource", "fail", "fragile")
        self.wait(NODES, "state=failed", "group", "limited")
        self.assertEqual(self.owner("node1", "limited"), second)
        self.clusport("node1", "group", "online", "limited", "--wait")
        self.assertEqual(self.owner("node1", "limited"), second)
        lab("kill", second, check=True)
        self.leaves("limited", second, self.others(second))

    def load(self, name):
        """Until the test ends, a program on each node changes a resource again and again."""
        ends, made = threading.Event(), dict.fromkeys(NODES, 0)

        def change(node):
            while not ends.is_set():
                # It is refused while a daemon is away.
                made[node] += bool(self.clusport(node, "resource", "set", name, "--common",
                                                 f"Description={node} {made[node]}", codes=(0, 1, 3, 124)))
        for node in NODES:
            thread = threading.Thread(target=change, args=[node])
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(ends.set)
        return made

    def test_killed_daemons(self):
        name = self.dummy("steady")
        made = self.load(name)
        for node in NODES:
            for daemon in "clusport-pacemaker", "clusportd", "pacemakerd", "corosync":
                with self.subTest(node=node, daemon=daemon):
                    self.inside(node, "pkill", "-KILL", "-f", f"^[^ ]*{daemon}( |$)")
                    lab("start", node, check=True)
                    for other in NODES:
                        self.wait(NODES, "state=up", "node", other)
                    self.ends_up(name)
        print(f"changes meanwhile: {made}", flush=True)
        self.assertTrue(all(made.values()))

    def test_lab_starts_a_node_again_whose_cluster_has_ended_itself(self):
        """Pacemaker does that if the node hears of its own fencing."""
        write_script(f"{FOLDER}/on-start", 'rm "$0"; pkill -KILL -x "corosync|pacemakerd"')
        lab("kill", "node3", check=True)
        self.wait(["node1"], "state=down", "node", "node3")
        self.settle()
        lab("start", "node3", check=True)
        self.assertFalse(os.path.exists(f"{FOLDER}/on-start"))
        self.wait(NODES, "state=up", "node", "node3")

    def test_fencing_that_ends_late_proves_nothing(self):
        """The node is back when the device says that it is off."""
        adapter = Adapter(self, "node1")
        adapter.hear(report="state", whole=True)
        lab("fencing", "late", check=True)
        with subprocess.Popen(["tail", "-n", "0", "-F", f"{FOLDER}/log"], stdout=subprocess.PIPE, text=True) as log:
            lab("kill", "node3", check=True)
            self.assertTrue(any("off node3: 0" in line for line in log.stdout))
            log.kill()
        adapter.tell(command="mark", node="3", mark=1)
        self.assertIn("fenced by", adapter.hear(report="fencing", marked=True))
        adapter.tell(command="mark", node="3", mark=2)
        self.assertNotIn('"fenced":true', adapter.hear(report="fencing", mark=2, marked=True))

    def test_fencing_by_a_person(self):
        name = self.dummy("confirmed")
        lost, survivor = self.lose_unfenced(name)
        self.inside(survivor, "stonith_admin", "--confirm", lost)
        for node in self.others(lost):
            self.first(node, "node/" + lost, "a person confirmed")
            self.wait([node], "state=online", "group", name)

    def test_fencing_is_off(self):
        self.set_option("node1", "stonith-enabled", "false")
        for node in NODES:
            self.first(node, "cluster", "stonith-enabled")
            self.assertIn("fencing is off", self.clusport(node, "status"))

    def test_maintenance_at_a_date(self):
        """A rule takes effect and expires without a change of the configuration."""
        name = self.dummy("dated")
        begins = int(time.time()) + 3

        def date(seconds):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))
        self.configure("crm_config",
                       '<cluster_property_set id="window" score="100"><rule id="window-rule" boolean-op="and" score="0">'
                    f'<date_expression id="window-date" operation="in_range" start="{date(begins)}" end="{date(begins + 1)}"/>'
                    '</rule><nvpair id="window-mode" name="maintenance-mode" value="true"/></cluster_property_set>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--scope", "crm_config", "--xml-text",
                        '<cluster_property_set id="window"/>')
        self.clusport("node2", "watch", "--since", str(self.since), "--object", "cluster", "--filter", "cluster.private-property",
                      "--count", "2", "--timeout", f"{LIMIT}s")
        told = [(e["new"], calendar.timegm(time.strptime(e["time"][:19], "%Y-%m-%dT%H:%M:%S")))
                for e in self.events("node2", "cluster", "cluster.private-property")]
        self.assertEqual(told, [({"Pacemaker.maintenance-mode": "true"}, begins), ({}, begins + 2)])
        self.assertEqual(self.state("node2", "group", name), "Online")

    def test_quorum(self):
        """Programs on the small side of a divided network learn it. The others cannot fence that node here."""
        lab("fencing", "fail", check=True)
        with subprocess.Popen([CLUSPORT, "watch", "--filter", "quorum.state", "--count", "2", "--timeout", f"{LIMIT}s",
                               "--format", "json"], stdout=subprocess.PIPE, text=True,
                              env=self.environment("node3")) as watcher:
            lab("cut", "node3", check=True)
            self.assertEqual(json.loads(watcher.stdout.readline())["kind"], "port.quorum-lost")
            # Each side forms its new membership in its own time.
            self.clusport("node1", "wait", "--for", "state=down", "node", "node3",
                          "--timeout", f"{LIMIT}s")
            self.assertEqual([self.status(node)[key] for node in ("node1", "node3") for key in ("quorate", "stale")],
                             [True, False, False, True])
            # That node shows the last known state.
            self.assertIn("Up?", self.clusport("node3", "status"))
            self.clusport("node3", "wait", "--for", "state=up", "node", "node1", "--timeout", "1s", codes=(124,))
            self.assertIn("Unknown", self.clusport("node3", "node", "show", "node1"))
            self.assertIn("waits for node1 and node2", self.refused("node3", "group", "create", "alone"))
            lab("heal", check=True)
            self.assertEqual(json.loads(watcher.stdout.readline())["kind"], "port.quorum-regained")
            self.assertIs(self.status("node3")["stale"], False)
        self.settle()  # A fencing that is still pending would hit the node once fencing works again.

    def test_many_resources(self):
        """They are made at once, by an administrator."""
        names = [f"many-{i}" for i in range(500)]
        primitives = "".join(f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes '
                             f'id="{name}-meta"><nvpair id="{name}-role" name="target-role" value="Stopped"/>'
                             '</meta_attributes></primitive>' for name in names)
        whole = f"<resources>{primitives}</resources>"
        self.inside("node1", "cibadmin", "--modify", "--scope", "resources", "--allow-create", "--xml-text", whole)
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete-all", "--force", "--xpath",
                        "//primitive[starts-with(@id,'many-')]")
        for node in NODES:
            self.wait([node], "exists", "resource", names[-1])
            self.assertLessEqual(set(names), {r["name"] for r in self.status(node)["resources"]})

    def test_random_faults(self):
        """Programs watch each node meanwhile. The recorder checks what they were told."""
        is_long = "CLUSPORT_LONG_RUN" in os.environ
        seed = int(os.environ.get("CLUSPORT_SEED", random.randrange(1 << 32) if is_long else 1))
        print(f"CLUSPORT_SEED={seed}", flush=True)
        chance = random.Random(seed)
        names = [self.dummy(f"steady-{i}") for i in range(3)]
        for node in NODES:
            self.spawn([node], CLUSPORT, "watch", "--format", "json", stdout=subprocess.DEVNULL)

        def attempt(node, *arguments):
            """It may be refused: the node may have just been lost."""
            self.clusport(node, *arguments, "--timeout", "5s", codes=(0, 1, 3, 124))
        for _ in range(100):
            node, name = chance.choice(NODES), chance.choice(names)
            what = chance.randrange(8)
            if what == 0:
                lab("kill", node, check=True)
            elif what == 1:
                lab("cut", node, check=True)
            elif what == 2:
                daemon = chance.choice(["clusport-pacemaker", "clusportd", "pacemakerd", "corosync"])
                self.inside(node, "pkill", "-KILL", "-f", f"^[^ ]*{daemon}( |$)")
            elif what == 3:
                attempt(node, "group", "move", name, "--wait")
            else:
                attempt(node, "group", "offline" if what == 4 else "online", name, "--wait")
            if what < 3:
                lab("heal", check=True)
                lab("start", *NODES, check=True)
        for name in names:
            self.clusport("node1", "group", "online", name, "--wait", "--timeout", f"{LIMIT}s")
            self.ends_up(name)


if __name__ == "__main__":
    main()
