# SPDX-License-Identifier: MIT
"""The `console` blocks of the documents: commands after "$ ", each followed by its output."""

import re

# These parts of an output differ between two runs.
CHANGING = re.compile(r"""
    (?:\d{4}-\d\d-\d\d[T\ ]|[A-Z][a-z]{2}\ \d\d\ )?\d\d:\d\d:\d\d(?:\.\d+)?  # a time
  | \b\d+(?:\.\d+)?\ (?:ms|s|min)\b                                          # a duration
  | \b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b | \b[0-9a-f]{16,}\b      # an id
  | (?:(?<=process\ )|(?<=revision\ )|(?<=turn\ ))\d+
  | (?:(?<="pid":)|(?<="revision":)|(?<="transaction":)|(?<="turn":))\ ?\d+
""", re.X)
EVENT = re.compile(r"^(#) +\d+ (?= *[a-z-]+\.[a-z-]+ )")  # an event's time and revision


def steps_of(block: str) -> list[tuple[str, str]]:
    """Returns each command with its printed output. A command continues after a backslash or a pipe."""
    return re.findall(r"(?m)^\$ ((?:.*[\\|]\n)*.*)\n((?:(?!\$ ).*\n)*)", block)


def steady_lines(output: str) -> list[str]:
    """Returns the lines without their times, ids and alignment."""
    return [" ".join(EVENT.sub(r"\1 ", CHANGING.sub("#", line)).split()) for line in output.strip().splitlines()]


def check_output(printed: str, output: str) -> None:
    """Fails unless a command's output is the printed one. A printed "..." stands for any text, and
    on a line of its own for any lines."""
    pattern = "".join("(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
                      for line in steady_lines(printed))
    if not re.fullmatch(pattern, "".join(line + "\n" for line in steady_lines(output))):
        raise AssertionError(f"the page says:\n{printed}\nbut the output is:\n{output}")
