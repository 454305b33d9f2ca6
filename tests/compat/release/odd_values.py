# SPDX-License-Identifier: MIT
"""Odd command lines, files and calls. Each one that a release accepts must be accepted today, and have the same effect."""

import json
import os
import shlex
import subprocess
import sys

from files import write
from service import Service
from version import LIMIT

HERE = os.path.dirname(os.path.realpath(__file__))
DUMMY = "--type ocf:heartbeat:Dummy"

DURATIONS = ["0", "5e-05", "1e+06ms", "1E3", "+5", "-0", ".5", "5.", "0x10", "0x1p4s", " 5", "\n5", "1.5h", "4294967294ms", "00005",
             "0.1000000000000000055511151231257827021181583404541015625", "2.5e1m", "0,5", "1h 30m", "5 min", "2d", "1HOUR"]
# Leading zeros are missing on purpose: d2f6a1e read them as octal, which the changelog names as a wrong result.
NUMBERS = ["0", "7", "+7", " 7", "\t7", "\n7", "0x1F", "0X1f", "+0x10", " 0x10", "4294967295", "-1", "60s", "1h 30m"]
TEXTS = ["", " ", "-", "--", "-v", "--verbose", "--config=%HOME%/shop.conf", "--type", "--force", "--cluster", "--cluster=shop",
         "--json", "a=b", "it's \"so\"", "two\nlines", "$(date)", "größer", "#default"]
NAMES = ["pc", "\u0440\u0441", "pc ", " pc", "p\u200bc", "p c", "p\u00a0c", "p  c", "büro", "bu\u0308ro", "a-b", "a\u2013b", "-x", "-", "--x",
         "--wiat", "a:b", "[a]", "(a)", "a=b", "5", "x" * 256]
COMMON = {
    "group set g": ["Priority=3001", "Priority=3500", "Priority=4999", "Priority=1", "DefaultOwner=513", "DefaultOwner=4294967294",
                    "FailoverThreshold=0", "FailoverPeriod=0", "FailoverPeriod=2d", "FailbackWindowStart=-1", "FailbackWindowEnd=22:00",
                    "AntiAffinityClassNames=", "Description="],
    "resource set r --common": ["IsAlivePollInterval=1", "IsAlivePollInterval=9", "IsAlivePollInterval=0", "LooksAlivePollInterval=5",
                                "LooksAlivePollInterval=-1", "PendingTimeout=10", "PendingTimeout=60s", "RestartPeriod=1",
                                "RestartThreshold=0", "Type=ocf:heartbeat:Dummy"],
}
ADDRESSES = ["Address=192.0.2.1/24", "Address=192.0.2.1/", "Address=192.0.2.1/any", "Address=2001:DB8::1", "Address=::ffff:192.0.2.1",
             "Address=", "SubnetMask=255.255.255.000", "SubnetMask=24 ", "SubnetMask=0", "SubnetMask="]
POSITIONS = [None, b"", b"2", b"2\n", b"+2\n", b"0x2\n", b"2 \n", b"2 mail\n", b"2\n# the mail hook\n", b"2".ljust(20) + b"\n", b"2\r\n"]

# Keys of an author's own, beside the definition's and in its property.
OWN_KEYS = ['"_secret": "none of these is one"', '"#secret": true', '"//secret": true', '"secure": true', '"socket": "/run/shop"',
            '"x-secret": 1', '"nosecret": true', '"comment": {"name": "Port"}', '"version": 1.5', '"Class": "web"',
            '"Default": [80]', '"Subclass": "shop"', '"Characteristics": ["fast"]', '"Is_Alive_Ms": "often"', '"content": "text"']


def type_files():
    """Returns the text of each type file by the type's name."""
    template = '{{"name": "{}", "agent": "ocf:heartbeat:Dummy", {}"properties": [{{{}"name": "Port", "format": "sz", "parameter": "fake"}}]}}'
    places = [(f"{key}, ", "") for key in [*OWN_KEYS, '"secret": "none"', '"secrets": "none"']] + [("", f"{key}, ") for key in OWN_KEYS]
    return {f"Own{i}": template.format(f"Own{i}", *place) for i, place in enumerate(places)}


def command_lines():
    """Yields each command, with one that shows its effect and the path of the field to compare, or with None."""
    for line in "group create g", f"resource create r --group g {DUMMY}", "resource create ip --group g --type 'IP Address' Address=::1":
        yield line, None, None
    for duration in map(shlex.quote, DURATIONS):
        yield f"wait --for exists group g --timeout {duration}", None, None
        yield f"resource offline r --wait --timeout {duration}", None, None
    for number in map(shlex.quote, NUMBERS):
        yield f"resource set r --common RetryPeriodOnFailure={number}", "resource show r", "common RetryPeriodOnFailure"
        yield f"registry set Shop n {number} --type dword", "registry get Shop n", "value"
    for text in map(shlex.quote, TEXTS):
        for more in "", "--type sz", "--type expand-sz":
            yield f"registry set Shop text {text} {more}", "registry get Shop text", ""
        yield f"resource set r fake={text}", "resource show r", "properties fake"
    for command, pairs in COMMON.items():
        for pair in pairs:
            yield f"{command} {shlex.quote(pair)}", " ".join(command.split()[:3]).replace("set", "show"), "common " + pair.split("=")[0]
    for pair in ADDRESSES:
        yield f"resource set ip {shlex.quote(pair)}", "resource show ip", "properties " + pair.split("=")[0]
    for line, name in {"set r --common": "fake", "set r --unchecked": "fake", "set r --common --unchecked": "fake", "unset r nothing": "fake",
                       "set r --unchecked a=1 --odd=2": "--odd", "unset r --odd": "--odd", "set r --unchecked a:b=1": "a:b",
                       "set r --unchecked --secret word": "word"}.items():
        yield f"resource {line}", "resource show r", f"properties {name}"
    yield f"resource create c --group g {DUMMY} --unchecked --common RestartDelay=7", "resource show c", "common RestartDelay"
    for i, name in enumerate(map(shlex.quote, NAMES)):
        yield f"group create -- {name}", None, None
        yield f"export {name}", None, None
        yield f"resource create new{i} --group {name} {DUMMY}", f"resource show new{i}", "group"
        yield f"resource rename -- new{i} {name}", None, None
        yield f"resource set {name} fake={i}", f"resource show -- {name}", "properties fake"
        yield f"resource move {name} --group g", f"resource show -- {name}", "group"
    for line in ("group create --force 'g '", "group rename 'g ' ' g' --force", f"resource create 'r ' --group=g {DUMMY} --force",
                 "resource rename 'r ' ' r' --force", "registry set --type=dword Shop n 5", "registry set -- Shop --v --data",
                 "wait --for offline group g --timeout=1m", "-- group list", "watch --since '1h ago' --count 1"):
        yield line, None, None
    for name in type_files():
        yield (f"resource create {name} --group g --type {name} Port=80",
               f"watch --since 0 --count 1 --timeout 10 --filter resource.private-property --object resource/{name}", "new")


def run_json(version, line):
    result = version.run("--format", "json", *shlex.split(line), input="secret\n")
    return result.returncode, result.stdout, result.stderr


def read_effect(version, reader, path):
    effect = json.loads(run_json(version, reader)[1] or "{}")
    for key in path.split():
        effect = effect.get(key, {})
    return effect


def run_command_lines(version, _folder):
    for line, reader, path in command_lines():
        code, _, errors = run_json(version, line)
        yield f"clusport {line}", code, errors if code else reader and read_effect(version, reader, path)


def run_position_files(version, folder):
    os.mkdir(f"{folder}/shared")
    for i, content in enumerate(POSITIONS):
        os.symlink(f"shared/{i}", f"{folder}/link{i}")
        for path in f"{folder}/plain{i}", f"{folder}/link{i}":
            if content is not None:
                with open(path, "wb") as file:
                    file.write(content)
            code, output, errors = run_json(version, f"watch --since 0 --count 1 --timeout 10 --position {path}")
            yield f"the position {content} in {os.path.basename(path)}", code, errors if code else json.loads(output)["revision"]


def run_calls(version, _folder):
    output = subprocess.run([sys.executable, f"{HERE}/odd_calls.py"], env=version.environment(), stdout=subprocess.PIPE, check=True,
                            timeout=LIMIT).stdout
    return map(json.loads, output.splitlines())


def run_exports(version, exported):
    """Runs a release's export in the ways that administrators do. Each way has an empty cluster."""
    ways = {"with a first line of its own": ("#!/bin/sh\n# the shop\n" + exported, 'sh "$0"'), "through a pipe": (exported, 'cat "$0" | sh')}
    for way, (script, command) in ways.items():
        def replay(_version, folder, way=way, script=script, command=command):
            with open(f"{folder}/export.sh", "w", encoding="utf-8") as file:
                file.write(script)
            environment = {**os.environ, "PATH": version.path("src/cli") + ":" + os.environ["PATH"]}
            result = subprocess.run(["sh", "-c", command, file.name], env=environment, capture_output=True, text=True, check=False, timeout=LIMIT)
            shown = [read_effect(version, "group show pc", "common Priority"),
                     read_effect(version, "resource show 'r '", "common IsAlivePollInterval")]
            yield f"an export {way}", result.returncode, result.stderr if result.returncode else shown
        yield from with_service(version, version, replay)


def make_export(version, _folder):
    """Yields an export with all odd values that the release can set."""
    for name in "pc", "\u0440\u0441":
        for command in f"group create {name}", f"group create {name} --force", f"group set {name} Priority=4000":
            run_json(version, command)
    for name in "r", "'r '":
        for command in (f"create {name} --group pc {DUMMY}", f"create {name} --group pc {DUMMY} --force",
                        f"set {name} --common IsAlivePollInterval=5"):
            run_json(version, f"resource {command}")
    yield version.run("export").stdout


def sort_commands(script):
    """The order of an export, its line breaks and its comments are not promised."""
    lines = script.replace(" \\\n    ", " ").splitlines()
    return "\n".join(sorted(line.partition(" #")[0] for line in lines if not line.startswith("#")))


def read_everything(version, folder):
    """Yields what the commands print that read many objects."""
    yield from map(sort_commands, make_export(version, folder))
    for command in ("group depend pc \u0440\u0441", f"resource create s --group pc {DUMMY} fake=x", "resource depend s '([r] or [r ])'",
                    "resource depend r 'r '", "registry set K q 5 --type qword", "registry set K s \u00e4", "registry create K\\\\Sub"):
        run_json(version, command)
    for command in "export", "export pc":
        yield sort_commands(version.run(*command.split()).stdout)
    for command in "resource list", "group list", "node list", "registry list K":
        yield version.run(*command.split()).stdout


def end_preference(version, _folder):
    """Yields what is wrong after `owners --any`. It must be refused, or leave no preference."""
    version.run("group", "create", "g")
    result = version.run("group", "owners", "g", "--any")
    exported = version.run("export", "g")
    if result.returncode != 0:
        if "finish the upgrade first" not in result.stderr:
            yield result.stderr
    elif "group owners" in exported.stdout or exported.stderr:
        yield f"it succeeded, but: {exported.stdout}{exported.stderr}"


def with_service(service_version, version, *runs):
    with Service() as service:
        types = f"{service.folder}/types"
        os.mkdir(types)
        for name, text in type_files().items():
            write(f"{types}/{name}.json", text)
        service_version.start(service, ["--types", f"{types}:{service_version.source_path('agents/types')}"])
        return [result for run in runs for result in run(version, service.folder)]


def compare(report, before, now):
    """Compares lists of a name, an exit or error code, and an effect."""
    accepted = [(old, new) for old, new in zip(before, now, strict=True) if old[1] == 0]
    if len(accepted) <= len(before) / 2:
        report.failed("the cases", f"the release accepts only {len(accepted)} of {len(before)}")
    for (name, _, effect), (_, code, new_effect) in accepted:
        if code != 0:
            report.failed(ascii(name), f"it was accepted, and now ends with {code}: {new_effect}")
        elif new_effect != effect:
            report.compared(ascii(name), [f"its effect was {effect}, and is {new_effect}"])
        else:
            report.count("passed")
    print(f"  the release accepts {len(accepted)} of {len(before)}", flush=True)


def check(released, today, report):
    report.begin("Odd command lines and files")
    compare(report, *(with_service(version, version, run_position_files, run_command_lines) for version in (released, today)))
    before = with_service(released, released, run_calls)
    for library in released, today:
        report.begin(f"Odd calls with the library of {library.name} and today's service")
        compare(report, before, with_service(today, library, run_calls))
    report.begin("An export with odd values")
    exported, = with_service(released, released, make_export)
    compare(report, *(list(run_exports(version, exported)) for version in (released, today)))
    report.begin("Today's export and lists with the released service")
    for before, now in zip(*(with_service(released, version, read_everything) for version in (released, today)), strict=True):
        report.compared(ascii(before[:60]), [] if now == before else [f"it was {before!a}, and is {now!a}"])
    for service in released, today:
        report.compared(f"group owners --any with the service of {service.name}",
                        with_service(service, today, end_preference))
