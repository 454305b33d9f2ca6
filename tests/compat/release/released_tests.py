# SPDX-License-Identifier: MIT
"""The programs and tests of the previous release, compiled with its headers, with parts of today's version in place of their
own. Each set of parts is what a machine has after an upgrade of some of its packages, or while programs still run that have
loaded the old library."""

import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from typing import NamedTuple

from edits import edit_harness, edit_programs, edit_tests, is_stale, read_edits
from files import read

# An upgrade replaces these parts together: today's paths in the build folder, and in the source folder.
LIBRARY = ["src/lib/libclusapi.so.0", "src/lib/libclusapi-w16.so.0", "src/resutils/libresutils.so.0",
           "src/resutils/libresutils-w16.so.0"], []
# The recorder of tests belongs to the service, because it knows how that stores changes.
SERVICE = ["src/service/clusportd", "agents", "tests/support/lone-group.so", "tests/support/net-group.so",
           "tests/unit/journal/journal_dump", "tests/support/history/librecorder.so", "src/pacemaker-adapter/clusport-pacemaker",
           "src/replication/clusport-corosync.so"], ["agents/types", "tests/support/history"]
TOOLS = ["src/cli"], ["python/clusport"]
REPLAY = ["src/replay/clusport-replay", "src/service/clusport-replayd"], []

# Each pattern must match a test of the release.
C_PROGRAMS = ["lib-.*", "notify-.*", "badinput-table.*", "badinput-registry.*", "badinput-events.*",
              "badinput-lists.*", "resutils.*", "stress"]
WIRE = ["service-life", "service-notify", "service-objects", "service-registry",
        "badinput-wire-calls", "badinput-wire-access"]
SCRIPTS = ["cli", "cli-hooks", "cli-nodes", "cli-remote", "cli-serve", "conformance", "python",
           "programs"]
ANSWERS = ["cli-check", "cli-history", "cli-metrics", "cli-api", "cli-api_examples",
           "cli-serve_access"]


class TestSet(NamedTuple):
    title: str
    parts: list[tuple[list[str], list[str]]]
    patterns: list[str]
    accepts_any_wording: bool = False


SETS = [
    TestSet("Released programs with today's library and the released service",
            [LIBRARY], [*C_PROGRAMS, "python", "programs"]),
    TestSet("Released programs and library with today's service",
            [SERVICE], [*C_PROGRAMS, *WIRE, "python"]),
    TestSet("Released scripts with everything of today", [LIBRARY, SERVICE, TOOLS], SCRIPTS),
    TestSet("Released tests of `check`, `history`, metrics and the API with everything of today",
            [LIBRARY, SERVICE, TOOLS], ANSWERS, accepts_any_wording=True),
    TestSet("Released tests of --from with everything of today",
            [LIBRARY, SERVICE, TOOLS, REPLAY], ["cli-from.*", "cli-logs"],
            accepts_any_wording=True),
]

FAILED_CASE = re.compile(r"^(?:\[  (?:FAILED|ERROR )  \] (\w+)$|(?:FAIL|ERROR): (\w+) \()", re.M)
SKIPPED_CASE = re.compile(r" \.\.\. skipped ['\"](.*)['\"]$", re.M)
NOISE = re.compile(r"\[ RUN |\[ +OK |\[=+\]|\[  PASSED|^\s*$")


def replacements(released, today, parts):
    """Yields pairs of a path of today and the released one in whose place it comes. A mount follows the links of a library."""
    for in_build, in_source in parts:
        yield from ((today.path(part), released.path(part)) for part in in_build)
        yield from ((today.source_path(part), released.source_path(part)) for part in in_source)


def run_tests(released, today, test_set, names):
    """Returns the results of released tests, as meson writes them."""
    logs = tempfile.mkdtemp(prefix="clusport-release-")
    command = ["meson", "test", "-C", released.build, "--no-rebuild", "--num-processes", str(os.cpu_count() * 4),
               "--timeout-multiplier", "4"]
    # The released build itself stays as it is: the mounts end with the test runner.
    mounts = [(logs, released.path("meson-logs")), *replacements(released, today, test_set.parts),
              *edit_tests(released, logs)]
    if test_set.accepts_any_wording:
        mounts.append(edit_harness(released, logs))
    script = "\n".join(["set -e", *(shlex.join(["mount", "--bind", new, old]) for new, old in mounts), 'exec "$@"'])
    # With today's PYTHONPATH the released tests would import today's helpers and today's package.
    # They run under their history checker, even if this program does not.
    environment = {name: value for name, value in os.environ.items()
                   if name not in ("PYTHONPATH", "CLUSPORT_UNCHECKED")}
    if LIBRARY not in test_set.parts:
        kinds = re.findall(r"^KIND\(", read(released.source_path("src/change/kinds.def")), re.M)
        environment["CLUSPORT_HISTORY_LAST_KIND"] = str(len(kinds))
    else:
        environment["TODAYS_LIBRARY"] = "1"  # for the file `edits`
    if SERVICE in test_set.parts:
        environment["TODAYS_SERVICE"] = "1"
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


def select_tests(released, patterns: list[str]) -> set[str]:
    listed = subprocess.check_output(["meson", "introspect", "--tests", released.build])
    tests = [test["name"] for test in json.loads(listed)]
    names = set()
    for pattern in patterns:
        matches = {test for test in tests if re.fullmatch(pattern, test)}
        if not matches:
            raise LookupError(f"no test of {released.name} matches '{pattern}'")
        names |= matches
    return names


def check_set(released, today, report, test_set: TestSet) -> None:
    names = select_tests(released, test_set.patterns)
    report.begin(test_set.title)
    for result in run_tests(released, today, test_set, names):
        name = result["name"].split(" / ")[-1]
        said = result.get("stdout", "") + "\n" + result.get("stderr", "")
        names.discard(name)
        for reason in SKIPPED_CASE.findall(said):
            report.skipped(f"a case of {name}", reason)
        if result["result"] == "OK":
            report.count("passed")
        elif result["result"] == "SKIP":
            report.skipped(name, last_lines(said).rpartition("\n")[2])
        else:
            cases = sorted({f"failed case: {a or b}" for a, b in FAILED_CASE.findall(said)})
            report.failed(name, "\n".join([last_lines(said), *cases]))
    for name in names:
        report.failed(name, "it did not run")


def check(released, today, report):
    report.begin("Edits of released tests")
    stale = [f"{edit.path} lacks: {edit.old}" for edit in read_edits() if is_stale(released, edit)]
    report.compared("tests/compat/release/edits", stale)
    edit_programs(released)
    for test_set in SETS:
        check_set(released, today, report, test_set)
