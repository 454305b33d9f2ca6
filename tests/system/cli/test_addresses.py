#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""One address is not started twice, on a single machine: test_addresses.py BUILD. The agents are stand-ins that touch no link."""

import json
import os
import re
import shlex

from commands import CliTest, run
from files import write_script
from harness import BUILD, main

PARAMETERS = "".join(f'<parameter name="{name}"><content type="string"/></parameter>'
                     for name in ("ip", "nic", "cidr_netmask", "network_namespace"))
AGENT = f"""case $1 in
meta-data) echo '<resource-agent name="stand-in"><version>1.1</version><parameters>{PARAMETERS}</parameters><actions/></resource-agent>' ;;
start) touch "$state" ;;
stop) rm -f "$state" ;;
monitor) [ -e "$state" ] || exit 7 ;;
esac
"""
ERROR_CLUSTER_IPADDR_IN_USE = 5057


class Addresses(CliTest):
    def setUp(self):
        service = self.new_service()
        for agent in "clusport/ip-address", "heartbeat/IPaddr2":
            os.makedirs(os.path.dirname(f"{service.folder}/ocf/{agent}"))
            write_script(f"{service.folder}/ocf/{agent}", f'state="{service.folder}/$OCF_RESOURCE_INSTANCE"\n{AGENT}')
        service.start(options=["--ocf-path", f"{service.folder}/ocf:{BUILD}/agents"])

    def create(self, name, properties, kind="IP Address"):
        self.do(f"group create {name}s", f"resource create {name} --group {name}s --type '{kind}' {properties}")

    def start(self, name, properties, options=""):
        self.create(name, properties)
        self.do(f"group online {name}s --wait {options}")

    def expect_refusal(self, line):
        """The preview has the same verdict. Returns the message."""
        for option in "--dry-run", "":
            error = json.loads(self.refused(1, *shlex.split(f"{line} {option} --format json")))
            self.assertEqual(error["code"], ERROR_CLUSTER_IPADDR_IN_USE, error)
        return error["error"]

    def problems(self):
        return [json.dumps(problem) for problem in json.loads(run("status", "--format", "json").stdout)["problems"]]

    def test_an_address_is_the_same_in_any_spelling(self):
        self.start("four", "Address=192.0.2.1 Device=eth0")
        self.start("six", "Address=2001:db8::a")
        for i, (holder, properties, *kind) in enumerate([("four", "Address=192.0.2.1"),
                                                         ("four", "Address=192.0.2.1/24 Device=eth0:label"),
                                                         ("four", "ip=192.0.2.1 nic=eth0", "ocf:heartbeat:IPaddr2"),
                                                         ("six", "Address=2001:0DB8:0:0:0:0:0:A/64 Device=eth1")]):
            with self.subTest(properties):
                self.create(f"second{i}", properties, *kind)
                self.assertIn(f"'{holder}' of group '{holder}s' has it", self.expect_refusal(f"group online second{i}s"))
                self.assertEqual(self.show(f"second{i}")["state"], "Offline")
        self.expect_refusal("resource online second0")
        self.do("resource offline four --wait", "resource online second0 --wait")
        self.assertEqual(self.problems(), [])

    def test_a_resource_that_is_down_does_not_have_its_address(self):
        self.start("first", "Address=192.0.2.1")
        self.do("resource set first RestartAction=0", "resource fail first")
        self.create("second", "Address=192.0.2.1")
        said = self.expect_refusal("group online seconds")
        self.assertIn("'first' of group 'firsts' is still set to run with it", said)
        self.do("group online seconds --wait --accept-data-loss")
        self.assertIn("are both set to run with the address 192.0.2.1", "".join(self.problems()))
        self.do("group offline seconds --wait", re.search("run 'clusport (.*)', or", said)[1], "group online seconds --wait")

    def test_what_is_exempt(self):
        self.start("first", "Address=192.0.2.1 Device=eth0")
        self.start("other_link", "Address=192.0.2.1 Device=eth1")
        self.create("apart", "ip=192.0.2.1 network_namespace=blue", "ocf:heartbeat:IPaddr2")
        self.do("resource online apart --wait")
        for i, properties in enumerate(["Address=192.0.2.2 Device=lo", "Address=192.0.2.3 Device=dummy0", "Address=127.0.0.9"]):
            self.start(f"a{i}", properties)
            self.start(f"b{i}", properties)
        self.assertEqual(self.problems(), [])

    def test_a_change_of_parameters_counts(self):
        self.start("first", "Address=192.0.2.1 Device=eth0")
        self.start("second", "Address=192.0.2.1 Device=eth1")
        self.start("third", "Address=192.0.2.3")
        for line in "resource set third Address=192.0.2.1", "resource set second Device=eth0", "resource unset second Device":
            with self.subTest(line):
                self.expect_refusal(line)
        self.do("resource offline third --wait", "resource set third Address=192.0.2.1")

    def test_one_request_starts_no_pair(self):
        self.create("first", "Address=192.0.2.1")
        self.do("resource create second --group firsts --type 'IP Address' Address=192.0.2.1")
        self.assertIn("'first' and 'second' would both have", self.expect_refusal("group online firsts"))

    def test_an_existing_pair_is_a_problem_and_keeps_working(self):
        self.start("first", "Address=192.0.2.1")
        self.start("second", "Address=192.0.2.1", "--accept-data-loss")
        problem, = self.problems()
        self.assertIn("'first' of group 'firsts' and 'second' of group 'seconds' both have the address 192.0.2.1", problem)
        self.start("unrelated", "Address=192.0.2.2")
        self.do("resource restart second --wait", "group online firsts --wait", "resource set second SubnetMask=24",
                "resource cleanup first", "resource fail first")
        self.await_state("online", "first")
        self.do("resource set second Address=192.0.2.4", "resource restart second --wait")
        self.assertEqual([each for each in self.problems() if "192.0.2.1" in each], [])

    def apply(self, *lines):
        return run("apply", "--prune", "--min-uptime", "0", "-", input="\n".join([*lines, "# end"]))

    def test_apply_hands_an_address_to_another_group(self):
        both = [line for name in ("blue", "green") for line in (
            f"clusport group create {name}s", f"clusport resource create {name} --group {name}s --type 'IP Address' Address=192.0.2.1")]
        for on, off in ("blue", "green"), ("green", "blue"):
            result = self.apply(*both, f"clusport group online {on}s", f"clusport group offline {off}s")
            self.assertEqual((result.returncode, self.show(on)["state"]), (0, "Online"), result.stderr)

    def test_apply_restarts_one_of_an_existing_pair(self):
        def site(version, *lines):
            return ["clusport group create web", "clusport group online web",
                    f"clusport resource create base --group web --type 'Generic Application' 'CommandLine=sleep 900{version}'",
                    "clusport resource create second --group web --type 'IP Address' Address=192.0.2.1", *lines]
        self.assertEqual(self.apply(*site(1, "clusport resource depend second base")).returncode, 0)
        self.do("group create other", "resource create first --group other --type 'IP Address' Address=192.0.2.1",
                "resource online first --accept-data-loss --wait")
        result = self.apply(*site(2, "clusport resource create between --group web --type 'Generic Application' 'CommandLine=sleep 9000'",
                                  "clusport resource depend between base", "clusport resource depend second between"))
        self.assertEqual((result.returncode, self.show("second")["state"]), (0, "Online"), result.stderr)
        self.do("group offline web --wait")

    def test_apply_stops_nothing_for_an_address_that_is_taken(self):
        self.start("first", "Address=192.0.2.1")
        group = ["clusport group create web", "clusport group online web"]
        self.apply(*group, "clusport resource create old --group web --type 'Generic Application' 'CommandLine=sleep 9000'")
        result = self.apply(*group, "clusport resource create new --group web --type 'IP Address' Address=192.0.2.1")
        self.assertEqual((result.returncode, self.show("old")["state"]), (1, "Online"), result.stderr)
        self.do("group offline web --wait")

    def test_a_single_machine_has_no_cib_to_preview(self):
        result = run("preview", "-", input="<cib><configuration/></cib>")
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn("clusport apply --dry-run", result.stderr)


if __name__ == "__main__":
    main()
