#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`make release-check`, with Meson and git, in a project whose checks do what the test says."""

import fcntl
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

from files import read, write
from harness import LIMIT, SOURCE, main, need, skip, until

CHECKS = ["one.a", "one.b", "two.c"]
PROJECT = f"""project('checks')
foreach name : {CHECKS}
  test(name, find_program('run'), suite: name.split('.')[0],
    args: f'cd $STAGE; echo @name@ >>ran; . ./@name@')
endforeach
"""
EXTENDED = """test('far.d', find_program('run'), suite: ['far', 'extended'],
  args: 'cd $STAGE; echo far.d >>ran; . ./far.d')
"""


class Verdict(unittest.TestCase):
    def setUp(self):
        self.stage = self.enterContext(tempfile.TemporaryDirectory(prefix="clusport-verdict-"))
        self.source = f"{self.stage}/source"
        shutil.copytree(f"{SOURCE}/tests/release", f"{self.source}/tests/release",
                        ignore=shutil.ignore_patterns("test_*"))
        shutil.copytree(f"{SOURCE}/tools", f"{self.source}/tools", symlinks=True)
        shutil.copy(f"{SOURCE}/Makefile", self.source)
        write(f"{self.source}/tests/release/meson.build", PROJECT)
        write(f"{self.source}/tests/release/prepare", '#!/bin/sh\n! test -e "$STAGE/no-$2"\n')
        write(f"{self.source}/VERSION", "1.0\n")
        for name in CHECKS:
            self.let(name, "true")
        self.git("init")
        self.first = self.commit()

    def let(self, name, script):
        write(f"{self.stage}/{name}", script)

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost",
                               *arguments], cwd=self.source, check=True, capture_output=True,
                              text=True).stdout.strip()

    def commit(self, file=None, text="1.1\n"):
        if file:
            os.makedirs(os.path.dirname(f"{self.source}/{file}"), exist_ok=True)
            write(f"{self.source}/{file}", text)
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "change")
        return self.git("rev-parse", "--short=8", "HEAD")

    def start(self, *arguments):
        write(f"{self.stage}/ran", "")
        environment = {"PATH": os.environ["PATH"], "STAGE": self.stage, "JOBS": "1",
                       "XDG_STATE_HOME": self.stage, "CLUSPORT_ROUNDS": "0"}
        # Under nohup, make would inherit that SIGHUP is ignored, and a test sends it.
        return subprocess.Popen(["env", "--default-signal", "make", *arguments], cwd=self.source,
                                env=environment, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, start_new_session=True)

    def make(self, *arguments, runs, succeeds=False):
        """Returns the output, without the padding of the table."""
        process = self.start(*arguments)
        said = process.communicate(timeout=LIMIT * 3)[0]
        self.assertEqual(read(f"{self.stage}/ran").split(), runs, said)
        self.assertEqual(process.returncode == 0, succeeds, said)
        return "\n".join(" ".join(line.split()) for line in said.splitlines())

    def test_a_failure_stands_until_something_changes(self):
        self.let("one.a", "false")
        self.let("one.b", 'test -z "$CLUSPORT_ROUNDS"')
        said = self.make("release-check", runs=CHECKS)
        self.assertIn(f"one.a FAILED {self.first} see 1.0/0001-{self.first}-one.txt", said)
        self.assertIn("2 passed, 1 failed, 0 expired, 0 did not run\nDo not release", said)

        self.let("one.a", "true")
        self.commit()
        self.make("release-check", runs=[])
        fix = self.commit("fix")
        said = self.make("release-check", "ONLY=one", runs=CHECKS[:2])
        self.assertIn(f"one.a passed {fix} failed on {self.first}", said)
        self.assertIn(f"two.c expired {self.first}", said)
        said = self.make("release-check", runs=["two.c"], succeeds=True)
        self.assertIn(f"Release 1.0 at {fix}.", said)

        self.git("checkout", self.first)
        self.commit("other-branch")
        self.assertIn("one.a FAILED", self.make("release-table", runs=[]))

    def test_a_change_expires_the_checks_that_read_it(self):
        names = ["ci.run", "deb.bare", "cluster.test_left", "cluster.test_right"]
        for name in names:
            self.let(name, "true")
        self.commit("src/product.c")
        self.commit("tests/cluster/helper.py", "import test_base")
        passed = self.commit("tests/release/meson.build", PROJECT.replace(str(CHECKS), str(names)))
        self.make("release-check", runs=names, succeeds=True)

        def expired():
            said = self.make("release-table", "ONLY=*", runs=[])
            return re.findall(r"^(\S+) expired", said, re.M)

        for file, readers in {"CONTRIBUTING.md": names[:1], "README.md": names[:2],
                              "tests/cluster/test_left.py": ["ci.run", "cluster.test_left"],
                              "tests/cluster/test_base.py": ["ci.run", *names[2:]],
                              "tests/unheard-of": names}.items():
            self.commit(file)
            self.assertEqual(expired(), readers, file)
            self.git("reset", "--hard", passed)
        self.git("mv", "src/product.c", "product.md")
        self.commit()
        self.assertEqual(expired(), names)

    def test_an_extended_check_counts_only_if_it_fails(self):
        broken = self.commit("tests/release/meson.build", PROJECT + EXTENDED)
        self.let("far.d", "false")
        self.assertIn("far.d did not run", self.make("release-check", runs=CHECKS, succeeds=True))
        self.make("release-check", "FULL=1", runs=["far.d"])

        fix = self.commit("VERSION")
        self.let("far.d", "exit 77")
        said = self.make("release-check", runs=[*CHECKS, "far.d", "far.d"])
        self.assertIn(f"far.d FAILED {broken}", said)
        self.let("far.d", "true")
        self.make("release-check", runs=["far.d"], succeeds=True)

        self.commit("change")
        said = self.make("release-check", runs=CHECKS, succeeds=True)
        self.assertIn(f"far.d expired {fix}", said)
        self.make("release-table", "FULL=1", runs=[])

    def test_a_failure_outlasts_a_new_name(self):
        self.commit("tests/release/meson.build", PROJECT + EXTENDED)
        self.let("far.d", "false")
        self.make("release-check", "ONLY=far", runs=["far.d"])
        self.commit("tests/release/meson.build", PROJECT + EXTENDED.replace("'far.d'", "'far.e'"))
        self.assertIn("far.e FAILED", self.make("release-check", runs=[*CHECKS, "far.d"]))

    def test_a_build_lasts_until_its_rules_change(self):
        self.let("two.c", "mkdir clusport/release-check/source/build")
        for file, result in ("first", "passed"), ("second", "FAILED"), ("meson.build", "passed"):
            commit = self.commit(file)
            said = self.make("release-check", "ONLY=two", runs=["two.c"])
            self.assertIn(f"two.c {result} {commit}", said)

    def test_failure_outlasts_a_closed_pipe_and_an_amend(self):
        self.make("release-check", runs=CHECKS, succeeds=True)
        broken = self.commit("change")
        self.let("two.c", "false")
        with self.start("release-check", "ONLY=two") as process:
            self.assertTrue(any(line.startswith("== two") for line in process.stdout))
        self.git("reset", "--soft", self.first)
        self.commit("amended")
        self.assertIn(f"two.c FAILED {broken}", self.make("release-table", runs=[]))

    def test_no_verdict_is_no_pass(self):
        self.let("one.a", "source/tests/release/without-skips "
                          "printf 'skipped: starved\n1 passed, 0 failed, 1 skipped\n'")
        self.let("no-two", "")
        said = self.make("release-check", runs=["one.a", "one.b", "one.a"])
        self.assertIn(f"one.a did not run {self.first} starved", said)
        self.assertIn(f"two.c did not run {self.first} its suite could not be prepared", said)
        said = self.make("check-suite", "SUITE=one", f"LOG={self.stage}/log", runs=CHECKS[:2])
        self.assertIn("one.a has no verdict: starved", said)

    def test_interruption_leaves_nothing_running_and_resumes(self):
        self.let("one.b", "setsid flock held sh -c 'touch up; exec sleep infinity' >/dev/null 2>&1 &"
                          "wait")
        process = self.start("release-check")
        self.addCleanup(process.terminate)
        until(lambda: os.path.exists(f"{self.stage}/up"))
        self.assertIn("another run is under way", self.make("release-check", runs=[]))
        os.killpg(process.pid, signal.SIGINT)
        self.assertIn("1 passed, 0 failed, 0 expired, 2 did not run", process.communicate(timeout=LIMIT)[0])
        with open(f"{self.stage}/held", "rb") as held:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)

        os.remove(f"{self.stage}/up")
        with self.start("release-check") as process:
            until(lambda: os.path.exists(f"{self.stage}/up"))
            os.killpg(process.pid, signal.SIGHUP)
        for lock in "held", "clusport/release-check/lock":
            subprocess.run(["flock", f"{self.stage}/{lock}", "true"], check=True, timeout=LIMIT)
        self.let("one.b", "true")
        self.make("release-check", runs=CHECKS[1:], succeeds=True)

    def test_mistakes_are_refused(self):
        self.assertIn("no suite or check 'won'", self.make("release-check", "ONLY=won", runs=[]))
        write(f"{self.source}/VERSION", "2\n")
        self.assertIn("commit or stash", self.make("release-check", runs=[]))

    def test_real_suites_are_those_that_contributors_are_told(self):
        subprocess.run(["meson", "setup", f"{self.stage}/real", f"{SOURCE}/tests/release"],
                       check=True)
        tests = json.loads(read(f"{self.stage}/real/meson-info/intro-tests.json"))
        releases = read(f"{SOURCE}/docs/internals/RELEASING.md").partition("## The verdict")[2]
        self.assertEqual(re.findall(r"^\| `([\w-]+)` \|", releases, re.M),
                         list(dict.fromkeys(test["name"].split(".")[0] for test in tests)))
        core = [test["name"] for test in tests if "checks:extended" not in test["suite"]]
        self.assertEqual(re.findall(r"^\| `([\w-]+)` \|.*\| \S.* \|$", releases, re.M),
                         list(dict.fromkeys(name.split(".")[0] for name in core)))


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("the checks run in a namespace, which needs root")
    need("tini")
    main()
