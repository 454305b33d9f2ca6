# SPDX-License-Identifier: MIT
"""Text files, shell scripts, and the examples in documents."""

import os
import re
import subprocess

from harness import BUILD, LIMIT, SOURCE


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def write(path, text=""):
    """Returns the path."""
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


def write_script(path, body):
    """Writes an executable shell script, and returns its path."""
    os.chmod(write(path, f"#!/bin/sh\n{body}\n"), 0o755)
    return path


def shell(script, limit=LIMIT):
    """Runs a script that must succeed, and returns its output."""
    result = subprocess.run(["bash", "-e", "-c", script], capture_output=True, text=True, timeout=limit)
    if result.returncode != 0:
        raise RuntimeError(f"{script}\n{result.stdout}{result.stderr}")
    return result.stdout


def code_blocks(document, language):
    """Returns the examples in one language from a Markdown file of the source tree."""
    return re.findall(rf"```{language}\n(.*?)```", read(f"{SOURCE}/{document}"), re.S)


def compile_example(text, program):
    """Compiles a C program with $CC or cc as a reader would, but for the library of the build. Returns the program."""
    shell(f"${{CC:-cc}} -Wall -Wextra -Werror -I{SOURCE}/include/clusapi {write(program + '.c', text)} -o {program} "
          f"-L{BUILD}/src/lib -Wl,-rpath,{BUILD}/src/lib -lclusapi")
    return program
