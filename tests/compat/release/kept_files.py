# SPDX-License-Identifier: MIT
"""Files that users keep: backups, positions of `clusport watch`, exported groups, and definitions of resource types. Today's
version takes those that the released one has written."""

import json
import os
import signal
import subprocess

from differences import find_differences
from harness import until
from stored import read_everything, run_script
from version import LIMIT

GROUPS = [f"kept {i}" for i in range(6)]
EXPORTED = """
group create first
group create "it's second"
group depend "it's second" first
group set "it's second" Priority=3000 "AntiAffinityClassNames='big disks' web"
resource create disk --group first --type 'Physical Disk' Device=LABEL=x Directory=/srv/x
resource create app --group first --type 'Generic Application' 'CommandLine=sleep 1' "Environment='A=a b' B=ü"
resource create agent --group "it's second" --type ocf:heartbeat:Dummy 'fake=$HOME "x"'
resource set app --common RestartThreshold=7 'Description=a  b'
resource depend app disk
"""


def read_json(version, *arguments):
    return json.loads(version.run(*arguments, "--format", "json").stdout)


def restore(version, backup, last):
    """Returns everything that a new cluster has after it took a backup, with the events up to the revision `last`."""
    with version.new_service():
        with subprocess.Popen([version.path("src/cli/clusport"), "watch", "--filter", "group.state"], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as watch:
            until(lambda: read_json(version, "ports")["ports"])
            done = version.run("backup", "--restore", backup)
            if done.returncode != 0:
                watch.kill()
                return {"restore": done.stderr}
            watch.stdout.readline()  # it hears of the new history when the service is there again
            watch.kill()
        return {"restore": "done", **read_everything(version, last)}


def import_groups(version, script):
    """Returns the groups and resources that an exported script makes in a new cluster."""
    with version.new_service():
        environment = {**version.environment(), "PATH": f"{version.path('src/cli')}:{os.environ['PATH']}"}
        done = subprocess.run(["sh"], input=script, capture_output=True, text=True, check=False, env=environment, timeout=LIMIT)
        made = {"exit code": done.returncode, "errors": done.stderr}
        for kind in "group", "resource":
            for o in read_json(version, kind, "list")[f"{kind}s"]:
                made[f"{kind} {o['name']}"] = read_json(version, kind, "show", o["name"])
        return made


def read_types(version, types):
    """Returns what a service says of the types that another version has defined."""
    with version.new_service(["--types", types.types()]):
        return {o["name"]: read_json(version, "type", "show", o["name"]) for o in read_json(version, "type", "list")["types"]}


def continue_watching(released, today):
    """Returns the groups that a command was told of, before the upgrade and after it."""
    with released.new_service() as cluster:
        position, told = f"{cluster.folder}/position", []
        since = str(read_json(released, "status")["revision"])
        for name in GROUPS:
            released.run("group", "create", name)
        for version, count in (released, 2), (today, 4):
            cluster.end(signal.SIGTERM)
            version.start(cluster)
            result = version.run("watch", "--position", position, "--since", since, "--filter", "group.added",
                                 "--count", str(count), "--exec", 'echo "$CLUSPORT_NAME"')
            told += result.stdout.splitlines()
        return told


def compare(report, name, first, again, new):
    report.compared(name, list(find_differences(first, again, new, {"revision"})))


def check(released, today, report):
    report.begin(f"Files that {released.name} has written")
    with released.new_service() as cluster:
        run_script(released, "fill.py", "1000")
        os.mkdir(f"{cluster.folder}/backup", 0o700)
        last = read_json(released, "status")["revision"]
        released.run("backup", f"{cluster.folder}/backup")
        readings = [restore(version, f"{cluster.folder}/backup", last) for version in (released, released, today)]
    compare(report, "a backup", *readings)

    with released.new_service() as cluster:
        for line in EXPORTED.strip().splitlines():
            subprocess.run(f"{released.path('src/cli/clusport')} {line}", shell=True, check=True, capture_output=True)
        script = released.run("export").stdout
    compare(report, "exported groups", *(import_groups(version, script) for version in (released, released, today)))

    types = read_types(released, released)
    compare(report, "definitions of resource types", types, types, read_types(today, released))

    told = continue_watching(released, today)
    report.compared("the position of `clusport watch`", [] if told == GROUPS else [f"{GROUPS} were made, and {told} was told"])
