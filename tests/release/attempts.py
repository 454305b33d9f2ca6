# SPDX-License-Identifier: MIT
"""The attempts at the checks of a release, and what follows from them. They are Meson's own logs,
whose names are VERSION/NUMBER-COMMIT-SUITE.json. No log is changed after its run."""

import dataclasses
import json
import pathlib
import re
from typing import Any, Iterator

PASSED, FAILED, EXPIRED, NOT_RUN = "passed", "FAILED", "expired", "did not run"


@dataclasses.dataclass
class Attempt:
    commit: str
    result: str
    remark: str
    is_current: bool = False  # whether the files that the check reads are still the same


@dataclasses.dataclass
class Check:
    name: str
    command: str
    is_core: bool
    attempts: list[Attempt] = dataclasses.field(default_factory=list)
    may_be_renamed: bool = False  # a check of its suite has failed, and is gone

    @property
    def suite(self) -> str:
        return self.name.partition(".")[0]

    @property
    def standing(self) -> Attempt:
        """The attempt that counts. A verdict on the current files is final, and only a pass ends
        an earlier failure."""
        verdicts = [attempt for attempt in self.attempts if attempt.result != NOT_RUN]
        for attempt in verdicts:
            if attempt.is_current:
                return attempt
        last = self.attempts[-1] if self.attempts else Attempt("", NOT_RUN, "")
        if not verdicts:
            return last
        if verdicts[-1].result == FAILED:
            return verdicts[-1]
        remark = f"did not run on {last.commit}: {last.remark}" if last.result == NOT_RUN else ""
        return Attempt(verdicts[-1].commit, EXPIRED, remark)

    @property
    def is_due(self) -> bool:
        return self.standing.result == NOT_RUN or not self.standing.is_current

    @property
    def is_required(self) -> bool:
        result = self.standing.result
        return self.is_core or result == FAILED or (self.may_be_renamed and result == NOT_RUN)


def interpret(entry: dict[str, Any], log: pathlib.Path) -> tuple[str, str]:
    """Returns the result of an entry in a log, and a remark on it."""
    said = entry.get("stdout", "") + "\n" + entry.get("stderr", "")
    text_log = f"{log.parent.name}/{log.stem}.txt"
    if entry["result"] == "OK":
        sums = re.findall(r"(?:^\d+ passed, 0 failed, |^OK \(skipped=)(\d+)", said, re.M)
        skipped = int(sums[-1]) if sums else 0
        return PASSED, f"skipped {skipped} of its cases" if skipped else ""
    if entry["result"] == "SKIP":
        reasons = re.findall(r"skipped: (.*)", said)
        return NOT_RUN, reasons[-1] if reasons else f"skipped, see {text_log}"
    if entry["result"] == "INTERRUPT":
        return NOT_RUN, "interrupted"
    if entry["result"] == "TIMEOUT":
        return FAILED, f"timed out, see {text_log}"
    return FAILED, f"see {text_log}"


def list_logs(folder: pathlib.Path) -> list[pathlib.Path]:
    return sorted(folder.glob("*/[0-9][0-9][0-9][0-9]-*-*.json"), key=lambda log: log.name)


def commit_of(log: pathlib.Path) -> str:
    return log.name.split("-")[1]


def name_next_log(folder: pathlib.Path, version: str, commit: str, suite: str) -> pathlib.Path:
    last = max((int(log.name[:4]) for log in list_logs(folder)), default=0)
    return folder / version / f"{last + 1:04}-{commit}-{suite}.json"


def read_log(log: pathlib.Path) -> Iterator[tuple[str, Attempt]]:
    """Yields each attempt with the name of its check."""
    for line in log.read_text(encoding="utf-8", errors="replace").split("\n"):
        try:
            entry = json.loads(line)
        except ValueError:  # A killed Meson leaves half a line.
            continue
        name = entry["name"].rpartition(" / ")[2]
        result, remark = interpret(entry, log)
        yield name, Attempt(commit_of(log), result, remark)


def record_no_run(checks: list[Check], log: pathlib.Path, reason: str) -> None:
    """Writes a log in which these checks were skipped, so that they are due."""
    with open(log, "w", encoding="utf-8") as file:
        for check in checks:
            entry = {"name": check.name, "result": "SKIP", "stdout": f"skipped: {reason}"}
            print(json.dumps(entry), file=file)
