#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""test_scenes.py PLAYER [--accept] FILE...: plays the scenes of scenes/README.md, and compares what the service does."""

import difflib
import os
import re
import shlex
import subprocess
import sys
import tempfile

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "scenarios")
OPTIONS = ["--state", "state", "--socket", "socket", "--cluster-name", "scene", "--feed-size", "64K",
           "--read-group", "root", "--admin-group", "daemon", "--ocf-path", os.path.join(FOLDER, "../../../support/ocf")]

USUAL_START = """engine: end_reader object=n1 new=n1/0000000000000abc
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


def is_step(line):
    return line.strip() and not line.startswith((" ", "#"))


def steps_of(line, folder):
    """Returns the steps for the player that a line stands for."""
    words = shlex.split(re.sub(r"(.|<[^>]*>)\{(\d+)\}", lambda m: (m[1][1:-1] or m[1]) * int(m[2]), line.replace("$DIR", folder)))
    if words[0] == "include":
        with open(os.path.join(FOLDER, words[1])) as file:
            return [step for each in file if is_step(each) for step in steps_of(each, folder)]
    if words[0] == "repeat":
        return [step for n in range(int(words[1])) for step in "\t".join(words[2:]).replace("%N", str(n)).split("\t;\t")]
    if words[0] == "controls":
        return ["\t".join(words[1:]).replace("%F", function) for function in FUNCTIONS]
    return "\t".join(words).split("\t;\t")


def tidy(output, folder):
    """Returns the lines of an output without what differs between runs, and with long repetitions folded."""
    output = output.replace(folder, "$DIR").replace(USUAL_START, "ready\n")
    output = re.sub(r"history='[0-9a-f]{16}'", "history=<history>", output)
    output = re.sub(r"(.)\1{19,}", lambda m: f"{m[1]}{{{len(m[0])}}}", output)
    output = re.sub(r"^((?:.*\n){1,3}?)\1{3,}", lambda m: f"{m[1]}... {len(m[0]) // len(m[1])} times in all\n", output, flags=re.M)
    output = re.sub(r"^(.{120}).{180,}(.{60})$", r"\1 ... \2", output, flags=re.M)
    return ["    " + line.rstrip() for line in output.splitlines()]


def play_life(player, lines, folder):
    """Plays the lines from one `start` to the next, and returns them with their results."""
    steps = [steps_of(line, folder) if is_step(line) else [] for line in lines]
    options = steps[0][0].split("\t")[1:]
    result = subprocess.run([player, *OPTIONS, *options], input="".join(s + "\n" for each in steps[1:] for s in each),
                            cwd=folder, capture_output=True, text=True, errors="replace", timeout=100,
                            env={k: v for k, v in os.environ.items() if not k.startswith(("LISTEN_", "WATCHDOG_"))})
    outputs = iter(result.stdout.split("\f"))
    played = []
    for line, its_steps in zip(lines, steps):
        parts = [next(outputs, "") for _ in its_steps]
        if line.startswith("controls"):
            parts = [f"{function} {part}" for function, part in zip(FUNCTIONS, parts) if part != "=> INVALID_FUNCTION\n"]
        played += [line] + ([] if line.startswith("include") else tidy("".join(parts), folder))
    ending = tidy("".join(outputs) + result.stderr, folder)
    if result.returncode != 0:
        ending.append(f"    THE PLAYER FAILS with {result.returncode}")
    return played + ending


def play_file(player, text):
    played = []
    for scene in re.split(r"^(?===)", re.sub(r"^ .*\n", "", text, flags=re.M), flags=re.M):
        head, *lives = re.split(r"^(?=start\b)", scene, flags=re.M)
        played += [""] * bool(played and scene) + head.strip().splitlines()
        with tempfile.TemporaryDirectory(prefix="clusport-scene-") as folder:
            for life in lives:
                played += play_life(player, life.strip().splitlines(), folder)
    return played


def main():
    player, *files = [os.path.abspath(word) for word in sys.argv[1:] if word != "--accept"]
    os.umask(0o022)
    is_same = True
    for path in files:
        with open(path) as file:
            text = file.read()
        played = play_file(player, text)
        if "--accept" in sys.argv:
            with open(path, "w") as file:
                file.write("\n".join(played) + "\n")
        elif played != text.splitlines():
            is_same = False
            print("\n".join(difflib.unified_diff(text.splitlines(), played, path, "played", n=2, lineterm="")))
            print(f"FAIL: {os.path.basename(path)} differs")
    return 0 if is_same else 1


if __name__ == "__main__":
    sys.exit(main())
