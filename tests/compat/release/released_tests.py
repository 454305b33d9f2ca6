# SPDX-License-Identifier: MIT
"""The programs and tests of a released version, as they were compiled then, with parts of today's version in place of their
own. Each set of parts is what a machine has after an upgrade of some of its packages, or while programs still run that have
loaded the old library."""

import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile

from files import read, write

# An upgrade replaces these parts together: today's paths in the build folder, and in the source folder.
LIBRARY = ["src/lib/libclusapi.so.0", "src/lib/libclusapi-w16.so.0", "src/resutils/libresutils.so.0",
           "src/resutils/libresutils-w16.so.0"], []
# The recorder of tests belongs to the service, because it knows how that stores changes.
SERVICE = ["src/service/clusportd", "agents", "tests/support/lone-group.so", "tests/support/net-group.so",
           "tests/unit/journal/journal_dump", "tests/support/history/librecorder.so", "src/pacemaker-adapter/clusport-pacemaker",
           "src/replication/clusport-corosync.so"], ["agents/types", "tests/support/history"]
TOOLS = ["src/cli/clusport"], ["python/clusport"]

C_PROGRAMS = "lib-.*|notify-.*|badinput-(table|registry|events|lists).*|resutils.*|stress"
WIRE = "service-(life|notify|objects|registry)|badinput-wire-(calls|access)"
SCRIPTS = "cli|cli-(hooks|nodes|remote|serve)|conformance|python|programs"
SETS = {
    "Released programs with today's library and the released service": ([LIBRARY], f"{C_PROGRAMS}|python|programs"),
    "Released programs and library with today's service": ([SERVICE], f"{C_PROGRAMS}|{WIRE}|python"),
    "Released scripts with everything of today": ([LIBRARY, SERVICE, TOOLS], SCRIPTS),
}
# Lines of released tests that would wait forever, and are left out. The 101st reader was refused, and now gets its stream.
ENDLESS_LINES = {"tests/cli/test_serve.py": '        self.assertEqual(gateway.get("/events")[0], 503)\n'}

FAILED_CASE = re.compile(r"^(?:\[  (?:FAILED|ERROR )  \] (\w+)$|(?:FAIL|ERROR): (\w+) \()", re.M)
NOISE = re.compile(r"\[ RUN |\[ +OK |\[=+\]|\[  PASSED|^\s*$")


def replacements(released, today, parts):
    """Yields pairs of a path of today and the released one in whose place it comes. A mount follows the links of a library."""
    for in_build, in_source in parts:
        yield from ((today.path(part), released.path(part)) for part in in_build)
        yield from ((today.source_path(part), released.source_path(part)) for part in in_source)


def copies_without_endless_lines(released, folder):
    """Yields pairs of an edited copy in the folder, and the released test in whose place it comes."""
    for name, line in ENDLESS_LINES.items():
        original = f"{released.source}/{name}"
        if not os.path.exists(original):  # This release has neither the line nor the old layout.
            continue
        copy = shutil.copy(original, folder)
        yield write(copy, read(copy).replace("\n" + line, "\n")), original


def run_tests(released, today, parts, names):
    """Returns the results of released tests, as meson writes them."""
    logs = tempfile.mkdtemp(prefix="clusport-release-")
    command = ["meson", "test", "-C", released.build, "--no-rebuild", "--num-processes", str(os.cpu_count() * 4),
               "--timeout-multiplier", "4"]
    # The released build itself stays as it is: the mounts end with the test runner.
    mounts = [(logs, released.path("meson-logs")), *replacements(released, today, parts),
              *copies_without_endless_lines(released, logs)]
    script = "\n".join(["set -e", *(shlex.join(["mount", "--bind", new, old]) for new, old in mounts), 'exec "$@"'])
    # With today's PYTHONPATH the released tests would import today's helpers and today's package.
    # They run under their history checker, even if this program does not.
    environment = {name: value for name, value in os.environ.items()
                   if name not in ("PYTHONPATH", "CLUSPORT_UNCHECKED")}
    if LIBRARY not in parts:
        kinds = re.findall(r"^KIND\(", read(released.source_path("src/change/kinds.def")), re.M)
        environment["CLUSPORT_HISTORY_LAST_KIND"] = str(len(kinds))
    try:
        with subprocess.Popen(["unshare", "--mount", "sh", "-c", script, "sh", *command, *names], stdout=subprocess.PIPE,
                              text=True, env={**environment, "PYTHONDONTWRITEBYTECODE": "1"}) as process:
            for line in process.stdout:
                if re.match(r" *\d+/\d+ ", line):
                    print(line, end="", flush=True)
        with open(f"{logs}/testlog.json", encoding="utf-8") as file:
            return [json.loads(line) for line in file]
    finally:
        shutil.rmtree(logs)


def last_lines(text):
    lines = [line for line in text.splitlines() if not NOISE.search(line)]
    return "\n".join(line[:300] for line in lines[-15:])


def check_set(released, today, report, parts, names):
    tests = json.loads(subprocess.run(["meson", "introspect", "--tests", released.build], check=True, capture_output=True).stdout)
    names = {test["name"] for test in tests if re.fullmatch(names, test["name"])}
    for result in run_tests(released, today, parts, names):
        name, said = result["name"].split(" / ")[-1], result.get("stdout", "") + "\n" + result.get("stderr", "")
        names.discard(name)
        if result["result"] == "OK":
            report.count("passed")
        elif result["result"] == "SKIP":
            report.skipped(name, last_lines(said).rpartition("\n")[2])
        else:
            report.failed(name, last_lines(said), {a or b for a, b in FAILED_CASE.findall(said)})
    for name in names:
        report.failed(name, "it did not run")


def check(released, today, report):
    for title, (parts, names) in SETS.items():
        report.begin(title)
        check_set(released, today, report, parts, names)
