#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""An administrator changes a running service: the property is found, the status says what is left to do, and events say who asked."""

import os
import re
import signal

from commands import USER, CliTest, run
from files import write, write_script
from harness import main, until


class Changes(CliTest):
    def setUp(self):
        self.service = self.new_service()
        write(f"{self.service.folder}/open.json", '{"name": "Open", "agent": "ocf:none:none"}')
        self.service.types += f":{self.service.folder}"
        self.service.start()
        self.done("group", "create", "web")
        self.done("resource", "create", "app", "--group", "web", "--type", "Generic Application", "RestartDelay=0", "CommandLine=sleep 1000")

    def tearDown(self):
        self.done("group", "offline", "web", "--wait")

    def values(self, name, resource="app"):
        shown = self.show(resource)
        return shown["properties"].get(name), shown["common"].get(name)

    def head(self):
        return self.done("status").split("at revision")[0].splitlines()

    def test_common_properties_need_no_option(self):
        self.done("resource", "set", "app", "restartperiod=1m", "StopSignal=INT", "Description=x")
        self.assertEqual([self.values(name) for name in ("RestartDelay", "RestartPeriod", "StopSignal")], [(None, 0), (None, 60000), ("INT", None)])
        before = self.show("app")
        self.refused(1, "resource", "set", "app", "StopSignal=HUP", "RestartAction=9")
        self.refused(2, "resource", "set", "app", "UseNetworkName=x", "RestartAction=1")
        self.assertEqual(self.show("app"), before)
        self.done("resource", "unset", "app", "RestartPeriod", "StopSignal")
        self.assertEqual([self.values(name) for name in ("RestartPeriod", "StopSignal")], [(None, 900000), ("TERM", None)])
        self.done("resource", "create", "first", "--group", "web", "--type", "ocf:heartbeat:Dummy", "RestartDelay=7")
        self.assertEqual(self.values("RestartDelay", "first"), (None, 7))
        self.done("cluster", "set", "AddEvictDelay=5", "WatchResources=all")
        shown = self.json("cluster", "show")
        self.assertEqual((shown["common"]["AddEvictDelay"], shown["properties"]),
                         (5, {"ShowPhysicalDisks": "true", "WatchResources": "all"}))

    def test_private_names_keep_their_meaning(self):
        self.done("resource", "set", "app", "--unchecked", "RestartDelay=own")
        self.assertIn("both a common and a private", self.refused(2, "resource", "set", "app", "RestartDelay=1"))
        self.done("resource", "unset", "app", "RestartDelay")
        self.assertEqual(self.values("RestartDelay"), (None, 0))
        said = run("resource", "create", "open", "--group", "web", "--type", "Open", "RestartDelay=1").stderr
        self.assertIn("means a private one", said)
        self.assertEqual(self.values("RestartDelay", "open"), ("1", 500))

    def test_a_change_waits_for_a_restart(self):
        self.assertNotIn("restart", self.done("resource", "set", "app", "CommandLine=sleep 1001"))
        self.done("group", "online", "web", "--wait")
        fine = ["Cluster testcluster: 1 online"]
        waits = [*fine, "info: a change of web has not taken effect", "  resource 'app' is Online: needs a restart to apply CommandLine"]
        self.assertEqual(self.head(), fine)
        self.assertIn("clusport resource restart 'app'", self.done("resource", "set", "app", "CommandLine=sleep 1002"))
        self.assertEqual(self.head(), waits)
        self.service.restart(signal.SIGTERM)
        self.done("wait", "--for", "online", "resource", "app")
        self.assertEqual(self.head(), waits)
        self.assertEqual(self.done("resource", "set", "app", "CommandLine=sleep 1001", "RestartThreshold=9"), "app set\n")
        self.assertEqual(self.head(), fine)
        self.done("resource", "set", "app", "--unchecked", "Own=1", "StopSignal=HUP", "StopMode=main")
        self.assertIn("\ndetail: needs a restart to apply StopSignal and 1 more\nneeds_restart: yes\n", self.done("resource", "show", "app"))
        self.done("resource", "restart", "app")
        self.assertEqual((self.head(), self.show("app")["needs_restart"]), (fine, False))
        self.done("resource", "unset", "app", "Own")  # no agent gets a label
        self.assertEqual(self.head(), fine)
        self.done("resource", "unset", "app", "StopMode")
        self.assertIn("needs a restart to apply StopMode", self.head()[2])

    def test_a_degraded_resource_that_needs_a_restart_has_one_line(self):
        folder = self.service.folder
        os.mkdir(f"{folder}/none")
        write_script(f"{folder}/none/none", """case $1 in
            start) touch "$0.runs" ;;
            stop) rm -f "$0.runs" ;;
            monitor) [ -e "$0.runs" ] && exit 190; exit 7 ;;
            esac""")
        self.service.stop()
        self.service.start(options=["--ocf-path", folder])
        self.do("resource delete app", "resource create open --group web --type Open Size=1",
                "group online web --wait", "resource set open Size=2")
        until(lambda: "web is degraded" in self.done("status"))
        self.assertEqual(self.done("status").count("needs a restart"), 1)

    def test_the_empty_core_group_is_no_problem(self):
        self.assertNotIn("Cluster Group", self.done("status"))
        self.assertIn("Cluster Group", [group["name"] for group in self.json("status")["groups"]])
        self.assertRegex(self.done("status", "cluster group"), r"\nCluster Group +Offline")
        self.done("resource", "move", "app", "--group", "Cluster Group")
        self.assertRegex(self.done("status"), r"\nCluster Group +Offline")

    def test_events_name_the_user(self):
        watch = "watch", "--since", str(self.revision()), "--filter", "resource.state", "--count"
        self.done("group", "online", "web", "--wait")
        os.kill(int(until(lambda: re.search(r"\d+", self.show("app")["watched"]))[0]), signal.SIGKILL)
        origins = re.findall(r"(?m)(\w+) → (\w+).*\((.*)\)$", self.done(*watch, "5"))
        self.assertEqual(origins, [("Offline", "OnlinePending", f"request by {USER}"), ("OnlinePending", "Online", f"request by {USER}"),
                                   ("Online", "Failed", "failure"), ("Failed", "OnlinePending", "restart"), ("OnlinePending", "Online", "restart")])
        self.assertEqual(self.done(*watch, "4", "--exec", "echo $CLUSPORT_REASON $CLUSPORT_USER").splitlines(),
                         [f"request {USER}", f"request {USER}", "failure", "failover"])


if __name__ == "__main__":
    main()
