# SPDX-License-Identifier: MIT
"""The stage of the service, for tests/support/play. It runs the program of stage/ once for each step `start`."""

import contextlib
import os
import re
import shlex
import subprocess
import sys
import tempfile

OPTIONS = ["--state", "state", "--socket", "socket", "--cluster-name", "scene", "--feed-size", "64K", "--read-group", "root",
           "--admin-group", "daemon", "--ocf-path", os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../support/ocf")]
USUAL_START = """engine: end_reader (object=n1 )?new=n1/0000000000000abc
engine: describe_node object=n1
systemd: READY=1
log: ready socket="socket" state_dir="state"
"""
# The functions of all control codes that the service knows.
FUNCTIONS = """
000005 000009 00000d 000011 000019 000029 00002d 000031 000035 000039 00003d 000041 000045 000049 00004d 000051 000055
000059 40005e 000061 000065 000069 000079 00007d 000081 400086 000089 00008d 000091 4000a2 4000a6 0000a9 4000ae 4000b2
0000b5 4000be 4000c2 4000f2 000169 000175 000191 000195 000199 0001a1 0001e1 4001e6 0001ed 0001f1 0001f5 0001f9 000205
000209 000211 000229 00022d 000231 000235 000239 000291 0002b9 0002bd 4002d6 0002d9 4002ee 002d5d 002d71 002d75 002d79
002d7d 002d81
""".split()


def expand_step(words):
    """Returns the lines that the program gets for a step."""
    if words[0] == "controls":
        return ["\t".join(words[1:]).replace("%F", function) + "\n" for function in FUNCTIONS]
    return ["\t".join(words) + "\n"]


def tidy(output):
    """Replaces what differs between runs, and shortens long lines, unless the player can fold them."""
    output = re.sub(USUAL_START, "ready\n", output.replace(os.getcwd(), "$DIR"))
    output = re.sub(r"history='[0-9a-f]{16}'", "history=<history>", output)
    return re.sub(r"^(?!.*(.)\1{19})(.{120}).{180,}(.{60})$", r"\2 ... \3", output, flags=re.M)


def play_service(program, start, *steps):
    """Plays the steps from one `start` to the next."""
    assert start[0] == "start", "a scenario must begin with `start`"
    run = subprocess.run([program, *OPTIONS, *start[1:]], input="".join(line for step in steps for line in expand_step(step)),
                         capture_output=True, encoding="utf-8", errors="replace", timeout=100, check=False,
                         env={name: value for name, value in os.environ.items() if not name.startswith(("LISTEN_", "WATCHDOG_"))})
    outputs = iter(run.stdout.split("\f"))
    results = []
    for step in start, *steps:
        parts = [next(outputs, "") for _ in expand_step(step)]
        if step[0] == "controls":
            parts = [f"{function} {part}" for function, part in zip(FUNCTIONS, parts) if part != "=> INVALID_FUNCTION\n"]
        results.append("".join(parts))
    results[-1] += "".join(outputs) + run.stderr
    print("".join(tidy(result) + "\f" for result in results), end="")
    if run.returncode != 0:
        sys.exit(f"{run.stderr}the service exits with the status {run.returncode}")


def play_scenario(program, lines):
    services = []
    for line in lines:
        words = shlex.split(line.replace("$DIR", os.getcwd()))
        if words[0] == "start" or not services:
            services.append([])
        services[-1].append(words)
    for steps in services:
        play_service(program, *steps)


def main():
    for scenario in sys.stdin.read().split("\n\n")[:-1]:
        with tempfile.TemporaryDirectory(prefix="clusport-scenario-") as directory, contextlib.chdir(directory):
            play_scenario(sys.argv[1], scenario.splitlines())
        print(end="\f")


if __name__ == "__main__":
    main()
