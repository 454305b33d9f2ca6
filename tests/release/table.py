# SPDX-License-Identifier: MIT
"""Prints what has passed, failed or not run on which commit, and whether to release."""

import collections

from attempts import EXPIRED, FAILED, NOT_RUN, PASSED, Check


def describe(check: Check) -> tuple[str, str, str]:
    """Returns the result, the commit and the remarks. A later pass does not hide a failure."""
    standing = check.standing
    remarks = [standing.remark] if standing.remark else []
    for attempt in check.attempts:
        if attempt.result == FAILED and attempt is not standing:
            remarks.append(f"failed on {attempt.commit}")
    return standing.result, standing.commit or "-", "; ".join(remarks)


def print_table(heading: str, checks: list[Check], names_each: bool) -> None:
    """Checks of one suite with the same outcome share a row, unless they have ever failed."""
    if not checks:
        return
    sizes = collections.Counter(check.suite for check in checks)
    groups = collections.defaultdict(list)
    for check in checks:
        has_failed = any(attempt.result == FAILED for attempt in check.attempts)
        label = check.name if names_each or has_failed else check.suite
        groups[label, describe(check)].append(check.name)

    rows = [(heading, "RESULT", "COMMIT", "")]
    for (label, outcome), names in groups.items():
        title = names[0] if len(names) == 1 else f"{label}: {len(names)} of {sizes[label]}"
        rows.append((title, *outcome))
    width = max(len(row[0]) for row in rows)
    for title, result, commit, remarks in rows:
        print(f"{title:{width}}  {result:11}  {commit:8}  {remarks}".rstrip())
    print()


def print_verdict(checks: list[Check], candidate: str, command: str) -> bool:
    """Returns whether to release."""
    counts = collections.Counter(check.standing.result for check in checks)
    print(f"{counts[PASSED]} passed, {counts[FAILED]} failed, {counts[EXPIRED]} expired, "
          f"{counts[NOT_RUN]} did not run")
    if counts[FAILED]:
        print(f"Do not release {candidate}. A failed check runs again once a fix is committed.")
        return False
    if counts[EXPIRED] or counts[NOT_RUN]:
        print(f"No verdict on {candidate} yet. '{command}' runs what is missing.")
        return False
    print(f"Release {candidate}.")
    return True
