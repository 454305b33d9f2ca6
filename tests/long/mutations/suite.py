# SPDX-License-Identifier: MIT
"""Lists the tests of a meson build and runs them one by one, each in namespaces of its own."""

import dataclasses
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PRODUCT = ("src/", "agents/")
SKIPPED = 77


@dataclasses.dataclass
class Outcome:
    result: str  # "passed", "skipped", "failed" or "timeout"
    seconds: float
    output: str


def is_product(file: str) -> bool:
    return file.startswith(PRODUCT) and file.endswith(".c")


def build_tree(source: Path, build: Path, options: list[str]) -> None:
    if not (build / "build.ninja").exists():
        cc, cxx = (subprocess.check_output([source / "tools/compiler", language], text=True).strip() for language in ("c", "c++"))
        subprocess.run(["meson", "setup", build, source, "-Dtests=true", "-Dprefix=/usr", "-Doptimization=0", *options],
                       env={**os.environ, "CC": cc, "CXX": cxx}, check=True)
    subprocess.run(["ninja", "-C", build, f"-j{os.cpu_count()}"], check=True)


def introspect(build: Path, subject: str) -> Any:
    return json.loads((build / f"meson-info/intro-{subject}.json").read_text())


class Suite:
    """The tests of a build. They can write only to the build and to a /tmp of their own."""

    def __init__(self, build: Path) -> None:
        self.build = build
        self.tests = {test["name"]: test for test in introspect(build, "tests")}
        self.targets = {target["id"]: target for target in introspect(build, "targets")}
        recorder = next(target for target in self.targets.values() if target["name"] == "recorder")
        # Meson lists neither the wrapper nor the environment of the test setup. The script is beside the recorder's meson.build.
        self.wrapper = [Path(recorder["defined_in"]).with_name("run"), recorder["filename"][0]]
        source = self.wrapper[0].parents[3]
        self.python_path = f"{source}/tests/support:{source}/python"

    def run(self, name: str, limit: float, environment: dict[str, str]) -> Outcome:
        """Runs a test under the history checker, for at most `limit` seconds."""
        test = self.tests[name]
        # Meson sets MALLOC_PERTURB_ too. tools/lab takes the programs from BUILD. The cache of ccache is read-only.
        environment = {**os.environ, "TMPDIR": "/tmp", "MALLOC_PERTURB_": "165", "BUILD": str(self.build), "CCACHE_DISABLE": "1",
                       "PYTHONPATH": self.python_path, **test["env"], **environment}
        started = time.monotonic()
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as tmp, tempfile.TemporaryFile() as output:
            os.chmod(tmp, 0o1777)
            try:
                status = subprocess.run([HERE / "isolate", tmp, self.build, *self.wrapper, *test["cmd"]],
                                        cwd=test["workdir"] or self.build, stdout=output, stderr=output, timeout=limit,
                                        env=environment, check=False).returncode
                result = {0: "passed", SKIPPED: "skipped"}.get(status, "failed")
            except subprocess.TimeoutExpired:
                result = "timeout"
            output.seek(0)
            return Outcome(result, round(time.monotonic() - started, 2), output.read().decode(errors="replace"))
