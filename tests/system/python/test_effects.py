#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Goes through src/base/property_effects.def: a property applies, or its change causes a warning.
tests/unit/pacemaker-adapter/test_effects.c asks the scheduler about the rest."""

import os
import re
import subprocess
from ctypes import c_void_p

import clusport
from applying import GROUP, Applying
from clusport import _api, _values
from commands import CliTest, CommandTest, outcome
from files import read, write_script
from harness import BUILD, LIMIT, SOURCE, main, until
from scripted_adapter import PacemakerTest, group, resource

DUMMY = "ocf:heartbeat:Dummy"
VALUES = {"AntiAffinityClassNames": ["db"], "PreferredSite": "north", "NodeWeight": 0,
          "DefaultOwner": 2}
SET_COMMON = 0x40005E  # the control code, without its object
FORMATS = {int: 2, str: 3, list: 5}  # CLUSPROP_FORMAT_*
STARTED = "online a; succeed; "
FAILED_OFTEN = "set a RestartThreshold 0; " + STARTED + "fail a; succeed; "
# The value for each property, and the steps of a scenario in which it changes the agent's calls.
SCENARIOS = {
    "PendingTimeout": (77000, "online a"),
    "DeadlockTimeout": (77000, STARTED + "suspect a"),
    "IsAlivePollInterval": (700, STARTED + "wait 700"),
    "LooksAlivePollInterval": (700, STARTED + "wait 700"),
    "RestartAction": (0, STARTED + "fail a; succeed; wait 500"),
    "RestartThreshold": (0, STARTED + "fail a; succeed; wait 500"),
    "RestartDelay": (700, STARTED + "fail a; succeed; wait 500"),
    "RestartPeriod": (7200000, FAILED_OFTEN + "wait 3600000"),
    "RetryPeriodOnFailure": (900000, FAILED_OFTEN + "wait 900000"),
    "Priority": (0, STARTED + "boot; exit a 7"),
}


def read_source() -> dict[tuple[str, str], list[str]]:
    """Returns the three cells of each object and property, in the manual's words."""
    rows = re.findall(r"^(\w+)\((\w+), (\w+), (.*)\)$",
                      re.sub('".*?"', "ADVICE", read(f"{SOURCE}/src/base/property_effects.def")),
                      re.M)
    short = {"NOWHERE": "-, -, -", "ONE_MACHINE": "APPLIES, -, -"}
    words = {"APPLIES": "yes", "REFUSED": "refused"}
    return {(kind.lower().replace("_", " "), name):
            [words.get(cell, "no") for cell in short.get(macro, cells).split(", ")]
            for macro, kind, name, cells in rows}


TABLE = read_source()


def set_common(cluster: clusport.Cluster, kind: str, name: str, key: str, number: int = 0) -> str:
    """Gives a property a new value through the C API, and returns the warning."""
    usual = 1500 if key.endswith("Delay") else 777000 if re.search("Timeout|Interval", key) else 1
    value = number or VALUES.get(key, usual)
    data = _values.write_properties({key: value}, {key.lower(): FORMATS[type(value)]})
    part, target_code = {"resource": ("Resource", 1), "resource type": ("ResourceType", 2),
                         "group": ("Group", 3), "node": ("Node", 4), "cluster": ("", 7)}[kind]
    target = [c_void_p(cluster._handle), *([name] if kind == "resource type" else [])]
    if kind in ("resource", "group", "node"):
        target = [c_void_p(getattr(_api.lib, f"OpenCluster{part}")(cluster._handle, name))]
    code = getattr(_api.lib, f"Cluster{part}Control")(
        *target, None, SET_COMMON | target_code << 24, data, len(data),
        None, 0, None)
    assert code == 0, (key, _api.why(code))
    return _api.lib.ClusportGetReason().decode()


def show(test: CommandTest, kind: str, name: str, *options: str) -> str:
    return test.done(kind, "show", *([name] if name else []), *options)


def check_shown(test: CommandTest, column: int, names: dict[str, str]) -> None:
    """While nothing is set, `show` has the properties without effect only with --all, or in JSON."""
    for kind in "resource", "group", "node", "cluster":
        brief, whole, data = (show(test, kind, names[kind], *options)
                              for options in ([], ["--all"], ["--format", "json"]))
        for key, cells in ((key, cells) for (of, key), cells in TABLE.items() if of == kind):
            test.assertEqual((f"  {key}: " in brief, f"  {key}: " in whole, f'"{key}"' in data),
                             (cells[column] != "no", True, True), (kind, key))
        hidden = set(whole.splitlines()) - set(brief.splitlines())
        test.assertIn(f"\nnot_shown: {len(hidden)} without effect here; add --all\n", brief)
        test.assertIn("  Description: ", brief)
        test.assertNotIn("set_without_effect", brief)
        test.assertNotIn("not_shown", whole + data)


def check_column(test: CommandTest, column: int, group_name: str, resource_name: str) -> None:
    with clusport.Cluster() as cluster:
        names = {"resource": resource_name, "group": group_name, "resource type": DUMMY,
                 "node": cluster.groups[group_name].owner, "cluster": ""}
        check_shown(test, column, names)
        for (kind, key), cells in TABLE.items():
            warning = set_common(cluster, kind, names[kind], key)
            test.assertEqual(bool(re.search(f"{key} has no effect .+: .+", warning)),
                             cells[column] == "no", (kind, key, warning))
            # The scripted adapter does not report a value back.
            if cells[column] == "no" and column == 0 and kind != "resource type":
                test.assertRegex(show(test, kind, names[kind]),
                                 rf"(?s)\n  {key}: .*\nset_without_effect: [^\n]*\b{key}\b")


def list_agent_calls(steps: str) -> list[str]:
    lines = f"group G a; {steps}\n\n".replace("; ", "\n")
    output = subprocess.run([f"{BUILD}/tests/unit/engine/stage"], input=lines, text=True,
                            capture_output=True, check=True, timeout=LIMIT).stdout
    return re.findall(r"^\f*((?:start|look at|check) a\b.*)", output, re.M)


class OneMachine(CommandTest):
    def warning(self, *arguments: str) -> str:
        code, _, errors = outcome(*arguments)
        self.assertEqual(code, 0, errors)
        return errors

    def test_the_manual_has_the_table(self) -> None:
        section = read(f"{SOURCE}/docs/COMPATIBILITY.md").split("### Where properties apply")[1]
        rows = [line.strip("| ").split(" | ") for line in section.split("\n#")[0].splitlines()
                if re.match(r"\| [a-z ]+ \| `", line)]
        self.assertEqual({(kind, name): cells for kind, names, *cells in rows
                          for name in re.findall(r"\w+", names)}, TABLE)

    def test_warnings(self) -> None:
        check_column(self, 0, self.group, self.dummy("app"))

    def test_show_follows_the_type(self) -> None:
        self.resources.append("app")
        self.done("resource", "create", "app", "--group", self.group, "--type",
                  "Generic Application", "CommandLine=true", "UseNetworkName=1")
        brief = show(self, "resource", "app")
        self.assertRegex(brief, r"(?s)  WaitForExit: 0\n.*  UseNetworkName: 1\n.*"
                                r"\nset_without_effect: UseNetworkName\n")
        self.assertNotRegex(brief, "InteractWithDesktop|SeparateMonitor")
        self.assertIn("  InteractWithDesktop: 0\n", show(self, "resource", "app", "--all"))

    def test_effects(self) -> None:
        for kind, key in (row for row, cells in TABLE.items() if cells[0] == "yes"):
            value, steps = SCENARIOS[key]
            name = {"resource": "a", "group": "G", "resource type": "Type"}[kind]
            self.assertNotEqual(list_agent_calls(f"set {name} {key} {value}; {steps}"),
                                list_agent_calls(steps), (kind, key))

    def test_lowered_timeout_of_a_type(self) -> None:
        self.dummy("app")
        with clusport.Cluster() as cluster:
            for ms, expected in (5000, "a stop gets 5 s, although the agent"), (180000, "^$"):
                self.assertRegex(set_common(cluster, "resource type", DUMMY, "PendingTimeout", ms),
                                 expected)

    def test_only_a_new_value_warns(self) -> None:
        with clusport.Cluster() as cluster, self.assertLogs("clusport") as logs:
            for value in 1, 1, 0, None:
                cluster.groups[self.group].set_common({"AutoFailbackType": value})
        self.assertEqual(len(logs.output), 1)
        self.assertNotIn("no effect", outcome("group", "set", self.group, "AutoFailbackType=7")[2])

    def test_the_wait_without_backoff(self) -> None:
        self.dummy("app")
        for setting, expected in (("RestartDelay=1000", "after 3 restarts .* for 1 h"),
                                  ("RestartDelay=1000", "^$"), ("RestartDelay=500", "^$"),
                                  ("RestartThreshold=5", "after 5 restarts .* for 1 h"),
                                  ("RetryPeriodOnFailure=30s", "for 15 min"),
                                  ("RestartPeriod=30s", "^$")):
            self.assertRegex(self.warning("resource", "set", "app", setting), expected)

    def test_yes_or_no(self) -> None:
        self.resources.append("files")
        self.assertRegex(
            self.warning("resource", "create", "files", "--group", self.group, "--type",
                         "ocf:heartbeat:Filesystem", "device=none", "fstype=tmpfs",
                         f"directory={self.service.folder}/files", "force_clones=ture",
                         "RestartDelay=1s"), "backoff is off.*force_clones is neither yes nor no")
        self.assertEqual(self.warning("resource", "set", "files", "force_clones=ture",
                                      "force_unmount=safe", "fast_stop=no", "options=ture"), "")
        with clusport.Cluster() as cluster, self.assertLogs("clusport") as logs:
            cluster.groups[self.group].set({"SingleNode": "ture"})
        self.assertIn("SingleNode is neither yes nor no", logs.output[0])

    def test_containers(self) -> None:
        recipe = re.search(r"CommandLine=(podman .*) shop\"", read(f"{SOURCE}/docs/FIRST-STEPS.md"))[1]
        quiet = [f"{recipe} box", f"{recipe} -it -v /a:/b -u $(id -u) -edebug box app --debug",
                 "exec /usr/bin/podman container run \\\n --privileged --rm=true --init -e '' "
                 "--replace --cgroup-manager cgroupfs box", f"podman rm -f a;{recipe} box 2>&1",
                 f"sh -c '{recipe} box'", "docker logs -f box", "podman system service", "podman -",
                 "runner run --executor docker", "docker pull box && app start", "docker",
                 "DATA=/srv/docker app start", "/opt/docker/app run", "((", "\\"]
        podman = [recipe.replace(each, "", 1) + " box" for each in recipe.split()
                  if each.startswith("--") and each != "--name"]
        podman += [f"{recipe} {each} box" for each in
                   ("-d", "-itd", "--detach", "-u $(id -u) -d")]
        podman += [recipe.replace("podman", "podman --remote") + " box", "podman-remote run box"]
        podman += ["podman start -a box", "podman kube play a.yaml", "cd /&&A='b c' podman run box",
                   "sudo -u podman podman --syslog run box", "sh -c 'podman run a & podman run b'"]
        docker = ["docker run --rm --init box", "env A=b /usr/bin/docker -H unix:///a start box",
                  "docker compose -f a.yaml up", "(docker-compose up -d)", 'sh -c "docker run box"']
        self.resources.append("box")
        self.assertIn("--replace --init", self.warning(
            "resource", "create", "box", "--group", self.group, "--type", "Generic Application",
            "CommandLine=podman run box"))
        self.assertEqual(self.warning("resource", "set", "box", "CommandLine=podman run box",
                                      "CheckCommand=podman run box"), "")
        for lines, expected in ((quiet, "^$"), (podman, r"\A.*--replace --init.*first steps.*\n\Z"),
                                (docker, r"\A.*ocf:heartbeat:docker.*first steps.*\n\Z")):
            for line in lines:
                with self.subTest(line):
                    self.assertRegex(self.warning("resource", "set", "box", f"CommandLine={line}"),
                                     expected)
        with clusport.Cluster() as cluster, self.assertLogs("clusport") as logs:
            cluster.resources["box"].set({"CommandLine": "podman run a; docker run b"})
        self.assertEqual("".join(logs.output).count("first steps"), 1)


class Pacemaker(PacemakerTest):
    def start_web(self, **more: object) -> None:
        self.start(groups=[group("web", **more)], resources=[resource("page", "web")])

    def test_warnings_in_our_group(self) -> None:
        self.start_web()
        check_column(self, 1, "web", "page")

    def test_warnings_in_a_group_of_pcs(self) -> None:
        self.start_web(kind="group", settings={"kind": "group"})
        check_column(self, 2, "web", "page")

    def test_show_keeps_what_is_set(self) -> None:
        self.start(groups=[group("web")],
                   resources=[resource("page", "web", common={"RestartDelay": "700"})])
        self.assertRegex(show(self, "resource", "page"),
                         r"(?s)  RestartDelay: 700 ms\n.*\nset_without_effect: RestartDelay\n")

    def test_the_engine_warns_too(self) -> None:
        self.start_web()
        self.reason = "that is short"
        self.assertRegex(outcome("resource", "set", "page", "RestartDelay=5s")[2],
                         "warning: that is short; RestartDelay has no effect on Pacemaker")

    def test_failovers_are_limited(self) -> None:
        common = {"free": {}, "past": {"FailoverThreshold": "1", "FailoverPeriod": "0"},
                  "held": {"FailoverThreshold": "1"}}
        self.start(groups=[group(name, common=common[name]) for name in common])
        self.report(groups=[group(name, owner="2", failed={"1": True}, common=common[name])
                            for name in common])
        until(lambda: self.requests)
        self.assertEqual((self.requests[0]["command"], self.requests[0]["group"]),
                         ("hold", group("held")["id"]))


class LargeAgent(Applying, CliTest):
    SIZE = 500_000

    def setUp(self) -> None:
        self.service = self.new_service()
        agents = f"{self.service.folder}/ocf"
        os.makedirs(f"{agents}/acme")
        for name, kind in ("plain", "string"), ("switch", "boolean"):
            write_script(f"{agents}/acme/{name}", f"""[ $1 = monitor ] && exit 7; exit 0
                <parameter name="mode"><content type="{kind}"/></parameter> {"#" * self.SIZE}""")
        self.service.start(options=["--ocf-path", agents])
        self.prepare(self.service.folder, self.service.environment)

    def count_read_bytes(self) -> int:
        return int(read(f"/proc/{self.service.process.pid}/io").split()[1])

    def test_a_change_of_many_resources_does_not_read_the_agent_of_each(self) -> None:
        def site(value: str) -> list[str]:
            return [GROUP, *(f"clusport resource create r{i} --group web --unchecked --type ocf:acme:{name} mode={value}"
                             for i, name in enumerate(["plain"] * 30 + ["switch"] + ["plain"] * 30))]
        self.apply(0, site("yes"))
        before = self.count_read_bytes()
        output = self.apply(0, site("ture"))
        self.assertLess(self.count_read_bytes() - before, 30 * self.SIZE)
        self.assertIn("'r30': the value of mode is neither yes nor no", output)
        self.assertEqual(output.count("neither yes nor no"), 1)


if __name__ == "__main__":
    main()
