# SPDX-License-Identifier: MIT
"""Scripts: the same commands with the released and with today's command line and service. Exit codes, JSON fields with their
types and values, options, and what programs that `clusport watch` runs find in their environment must still be there."""

import json
import re
import shlex
import subprocess

from differences import TIMING, find_differences

# In this order, each with --format json. The exit codes tell whether they are still understood.
COMMANDS = """
version
status
group create web
group create web
group create Größe
group create later
group rename Größe größer
group set größer Priority=3000 "AntiAffinityClassNames='big disks' web" Description=x
group set größer Color=red
group owners größer node1
group owners größer nowhere
group depend later web
group depend web later
group list
group show größer
group show nothing
type list
type show 'Physical Disk'
type show 'Generic Application'
type show ocf:heartbeat:Dummy
type show nothing
resource create page --group web --type ocf:heartbeat:Dummy fake=1
resource create page --group web --type ocf:heartbeat:Dummy
resource create app --group web --type 'Generic Application' 'CommandLine=sleep 1000'
resource create disk --group web --type 'Physical Disk' Device=/dev/none Directory=/srv/none
resource create script --group later --type 'Generic Script' ScriptFilepath=/usr/bin/false
resource create safe --group later --type ocf:heartbeat:Dummy --unchecked --secret password
resource create wrong --group later --type 'Physical Disk' Color=red
resource create wrong --group later --type nothing
resource rename disk data
resource set page fake=2
resource set page --common RestartDelay=100 RestartThreshold=1 Description='a b'
resource set page --common RestartDelay=soon
resource unset page --common Description
resource set data --unchecked Owner=us
resource unset data Owner
resource depend app page
resource depend page app
resource undepend app page
resource depend app page
resource owners page node1
resource move data --group later
resource maintenance page on
resource list
resource show page
resource show app
resource show safe
resource show nothing
group online web --wait --timeout 60s
group stop web --wait --timeout 60s
group start web --wait --timeout 60s
wait --for state=online resource page --timeout 10s
wait --for exists group web
wait --for deleted group web --timeout 0
wait --for state=online resource nothing
wait --for state=up node node1
wait --for service
resource restart page
resource fail page
wait --for state=online resource page --timeout 60s
resource online script --wait --timeout 60s
resource show script
resource delete script
resource delete script --force
status web
status page
status nothing
export
export web
node list
node show node1
node show nothing
node pause node1
resource online safe
node resume node1
node pause node1 --drain
node resume node1
node resume node1
network list
network show nothing
registry create 'Software\\Shop'
registry set 'Software\\Shop' text 'a b'
registry set 'Software\\Shop' path '%HOME%' --type expand-sz
registry set 'Software\\Shop' number 42 --type dword
registry set 'Software\\Shop' large 123456789012 --type qword
registry set 'Software\\Shop' wrong many --type dword
registry list 'Software\\Shop'
registry list ''
registry get 'Software\\Shop' number
registry get 'Software\\Shop' nothing
registry delete 'Software\\Shop' path
registry delete 'Software\\Shop'
registry list 'Software\\Shop'
watch --kinds
watch --since 0 --timeout 0 --filter group.* --object group/web
watch --since 0 --timeout 0 --filter group.added,resource.added --filter registry.*
watch --since 0 --count 3 --filter resource.state --object resource/page
watch --since 0 --count 2 --filter resource.state --exec env
watch --since 0 --count 2 --filter node.state --exec env --limit 10s
watch --since 0 --count 1 --filter registry.value --pipe 'while read -r line; do echo; done'
watch --since 0 --count 2 --filter group.added --position FOLDER/position --exec env
watch --since 0 --count 2 --filter group.added --position FOLDER/position --exec env
watch --since 0 --count 2 --filter group.added --once-per-cluster reader --exec env
watch --initial --count 3 --filter resource.*
watch --filter quorum.state --timeout 10ms
watch --filter nothing
ports
backup FOLDER
backup FOLDER/nothing
recover
recover --yes
resource offline app --wait --timeout 60s
group offline web --wait --timeout 60s
resource delete app
group delete web
group delete web --recursive
group undepend later web
group delete größer
group delete nothing
help
frobnicate
group frobnicate
status --format xml
"""


def read_output(text):
    """Returns JSON, the last event of each kind of each object, or the variables that a command of `watch --exec` has printed."""
    variables = dict(re.findall(r"^((?:CLUSPORT|CRM)_\w+)=(.*)$", text, re.M))
    if variables:
        return {name: value for name, value in variables.items() if name != "CLUSPORT_SOCKET"}
    try:
        return json.loads(text)
    except ValueError:
        pass
    try:
        lines = [json.loads(line) for line in text.splitlines()]
        return {f"{line['kind']} {line['name']}": line for line in lines} if lines and "kind" in lines[0] else lines
    except ValueError:
        return "a text" if text else ""


def run_commands(service_version, tool_version):
    """Returns what each command gave."""
    results = {}
    with service_version.new_service(["--log-level", "debug", "--feed-size", "1M", "--keep-changes", "10000", "--keep-bytes", "64M"]) as service:
        for number, line in enumerate(COMMANDS.strip().splitlines()):
            arguments = [argument.replace("FOLDER", service.folder) for argument in shlex.split(line)]
            if "xml" not in arguments:
                arguments += ["--format", "json"]
            result = tool_version.run(*arguments, input="secret\n")
            results[f"{number + 1}: clusport {line}"] = {
                "exit code": result.returncode, "output": read_output(result.stdout.replace(service.folder, "FOLDER"))}
    return results


def read_options(version):
    """Returns the options in the help of each program and command."""
    texts = {"clusport": version.run("--help").stdout}
    for command in re.findall(r"^  (\w+) ", texts["clusport"].split("Options:")[0], re.M):
        texts[f"clusport {command}"] = version.run(command, "--help").stdout
    for program in "src/service/clusportd", "src/pacemaker-adapter/clusport-pacemaker":
        texts[program] = subprocess.run([version.path(program), "--help"], capture_output=True, text=True, check=False).stdout
    return {name: dict.fromkeys(re.findall(r"--[a-z][a-z-]+", text), "an option") for name, text in texts.items()}


def compare(report, first, again, new):
    for command, result in first.items():
        report.compared(command, list(find_differences(result, again[command], new[command], TIMING)))


def check(released, today, report):
    first, again = (run_commands(released, released) for _ in range(2))
    for service, tool in (today, released), (released, today), (today, today):
        report.begin(f"Commands of {tool.name} with the service of {service.name}")
        compare(report, first, again, run_commands(service, tool))
    report.begin("Options")
    options = read_options(released)
    compare(report, options, options, read_options(today))
