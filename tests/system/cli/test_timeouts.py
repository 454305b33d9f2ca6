#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A resource gets the time that its agent asks for, on both engines."""

import glob
import os
import re
import subprocess
import xml.etree.ElementTree as ET

from commands import CliTest, Service, outcome
from files import read, write_script
from harness import LIMIT, main
from namespaces import enter_namespaces
from scripted_adapter import PacemakerTest, group, resource

OPERATIONS = "start", "stop", "monitor"
APP = "ocf:site:app"
CREATE = f"resource create db --group web --type {APP}"
SET = "resource set db --common "


def install_agent(service: Service) -> None:
    """The agent writes the limit of each action to the file of that name."""
    folder = service.folder
    os.makedirs(f"{folder}/ocf/site")
    write_script(f"{folder}/ocf/site/app", f"""echo $OCF_RESKEY_CRM_meta_timeout >{folder}/$1
        case $1 in
        start) touch {folder}/runs ;;
        stop) rm -f {folder}/runs ;;
        monitor) [ -e {folder}/runs ] || exit 7 ;;
        meta-data) echo '<action name="start" timeout="10m"/><action name="stop" timeout="900"/>
                         <action name="monitor" timeout="120s"/>' ;;
        esac""")
    service.options = [*service.options, "--ocf-path", f"{folder}/ocf"]


class Embedded(CliTest):
    def limits(self) -> list[int]:
        shown = self.show("db")["timeouts_ms"]
        return [shown[name] // 1000 for name in OPERATIONS]

    def setUp(self) -> None:
        self.service = self.new_service()
        install_agent(self.service)
        self.service.start()
        self.do("group create web", CREATE)

    def test_shown_limits_apply(self) -> None:
        for setting, limits in (("PendingTimeout=180s DeadlockTimeout=300s", [600, 900, 120]),
                                ("PendingTimeout=700s DeadlockTimeout=400s", [700, 900, 400]),
                                ("PendingTimeout=60s DeadlockTimeout=30s", [60, 60, 30])):
            self.do(SET + setting)
            self.assertEqual(self.limits(), limits)
            self.do("resource online db --wait", "resource offline db --wait")
            self.assertEqual([int(read(f"{self.service.folder}/{name}")) // 1000
                              for name in ("start", "stop")], limits[:2])
        self.assertIn("  monitor: 30 s\n", self.do("resource show db"))

    def test_dry_run_has_the_same_warnings(self) -> None:
        command = (SET + "PendingTimeout=60s RestartDelay=1s").split()
        warning = self.json(*command, "--dry-run")["warning"]
        self.assertRegex(warning, "asks for 900 s.*; .*backoff")
        self.assertEqual(self.limits(), [600, 900, 120])
        self.assertEqual(outcome(*command)[2].count(warning), 1)

    def test_lowered_limit_warns(self) -> None:
        code, _, errors = outcome(*(SET + "PendingTimeout=60s").split())
        self.assertEqual(code, 0)
        self.assertIn("a stop gets 60 s, although the agent asks for 900 s", errors)
        self.assertEqual(outcome(*(SET + "PendingTimeout=900s").split())[2], "")


class Pacemaker(PacemakerTest):
    def start_with(self, *seconds: int, **common: str) -> None:
        """The resource "db" is ours, and "other" is one of pcs with the same limits."""
        install_agent(self.service)
        limits = {name: s * 1000 for name, s in zip(OPERATIONS, seconds)}
        self.start(groups=[group("web")], resources=[
            resource(name, "web", agent=APP, timeouts={**limits, "own": name == "db"},
                     common={"PendingTimeout": str(limits["start"]), **common})
            for name in ("db", "other")])

    def written(self, command: str) -> dict[str, tuple[float, str]]:
        self.requests.clear()
        self.do(command)
        return {name: (limit["ms"] / 1000, limit["at_least"])
                for name, limit in self.requests[0].get("timeouts", {}).items()}

    def test_changes(self) -> None:
        self.start_with(10, 900, 120)
        self.assertEqual(self.show("db")["timeouts_ms"],
                         {"start": 10000, "stop": 900000, "monitor": 120000})
        self.assertEqual(self.written(SET + "PendingTimeout=10s DeadlockTimeout=300s"), {})
        self.assertEqual(self.written(SET + "PendingTimeout=15s"),
                         {"start": (15, "present"), "stop": (15, "present")})
        self.assertNotIn("stop", self.requests[0]["warning"])
        self.assertEqual(self.written(SET + "PendingTimeout=5s DeadlockTimeout=30s"),
                         {"start": (5, ""), "stop": (5, ""), "monitor": (30, "")})
        self.assertIn("can fence", self.requests[0]["warning"])
        self.assertEqual(self.written("resource unset db --common PendingTimeout"),
                         {"start": (600, "default"), "stop": (900, "default")})
        self.assertNotIn("warning", self.requests[0])

    def test_value_above_the_default_leaves_the_agent_its_time(self) -> None:
        self.start_with(600, 900, 120)
        self.assertEqual(self.written(SET + "PendingTimeout=200s"),
                         {"start": (600, ""), "stop": (900, "")})
        self.assertIn("the setting is only 200 s", self.requests[0]["warning"])

    def test_stored_value_that_the_monitor_lacks(self) -> None:
        self.start_with(600, 900, 20, DeadlockTimeout="200000")
        self.assertEqual(self.written(SET + "DeadlockTimeout=200s RestartAction=2"), {})
        note, = self.json("check")["notes"]
        self.assertEqual(self.written(note["remedy"].removeprefix("clusport ")),
                         {"monitor": (200, "present")})

    def test_monitor_that_another_tool_has_raised(self) -> None:
        self.start_with(600, 900, 200)
        for value, warning in ("130s", "it had 200 s"), ("300s", "has no effect"):
            self.written(f"{SET}DeadlockTimeout={value}")
            self.assertIn(warning, self.requests[0]["warning"])

    def test_check_notes_our_short_limits(self) -> None:
        self.start_with(180, 180, 20)
        note, = self.json("check", "--strict")["notes"]
        self.assertIn("stop 180 of 900 s", note["text"])
        self.assertEqual(self.requests, [])
        self.assertEqual(self.written(note["remedy"].removeprefix("clusport ")),
                         {"start": (900, "present"), "stop": (900, "present"),
                          "monitor": (120, "")})

    def test_check_accepts_sufficient_limits(self) -> None:
        self.start_with(600, 900, 120)
        self.assertEqual(self.json("check")["notes"], [])

    def test_each_stock_agent_gets_what_it_advertises(self) -> None:
        self.start(groups=[group("web")])
        judged = 0
        for path in sorted(glob.glob("/usr/lib/ocf/resource.d/*/*")):
            agent = "ocf:" + ":".join(path.split("/")[-2:])
            advertised = read_advertised_limits(path)
            if not advertised:
                print(f"{agent} is left out: it gives no metadata here")
                continue
            with self.subTest(agent):
                written = self.written(f"resource create db --group web --type {agent} --unchecked")
                for name, seconds in advertised:
                    self.assertGreaterEqual(written[name][0], seconds, name)
                    self.assertEqual(written[name][1], "present")
            judged += 1
        print(f"{judged} agents were compared")
        self.assertGreater(judged, 0)


def read_advertised_limits(path: str) -> list[tuple[str, int]]:
    """Returns seconds. Of the monitors only the shallowest count, because no other one runs."""
    environment = {**os.environ, "OCF_ROOT": "/usr/lib/ocf"}
    try:
        xml = ET.fromstring(subprocess.run([path, "meta-data"], env=environment, timeout=LIMIT,
                                           capture_output=True, check=True).stdout.strip())
    except (OSError, subprocess.CalledProcessError, ET.ParseError):
        return []
    limits = []
    for name in OPERATIONS:
        actions = xml.findall(f"actions/action[@name='{name}']")
        for action in actions:
            if int(action.get("depth", 0)) == min(int(a.get("depth", 0)) for a in actions):
                number, unit = re.findall(r"(\d+)(\w*)", action.attrib["timeout"])[0]
                limits.append((name, int(number) * {"": 1, "s": 1, "m": 60, "h": 3600}[unit]))
    return limits


if __name__ == "__main__":
    enter_namespaces("--net")  # agents for clouds may contact a metadata service
    main()
