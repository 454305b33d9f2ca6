#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The README's program and the cluster without root of docs/FIRST-STEPS.md work as they are printed:
tests/install/test_readme BUILD SOURCE CC..."""
import os
import re
import shutil
import subprocess
import sys
import tempfile

LIMIT_S = 60
build, source, *cc = sys.argv[1:]


def block(page, language, word):
    with open(f"{source}/{page}", encoding="utf-8") as f:
        found = [b for b in re.findall(rf"```{language}\n(.*?)```", f.read(), re.S) if word in b]
    assert len(found) == 1, f"{len(found)} blocks of {language} with {word}"
    return found[0]


def compile_example(folder):
    with open(f"{folder}/program.c", "w", encoding="utf-8") as f:
        f.write(block("README.md", "c", "GetClusterNotify"))
    lib = f"{build}/src/lib"
    subprocess.run([*cc, "-Wall", "-Wextra", "-Werror", f"-I{source}/include/clusapi", f"{folder}/program.c",
                    "-o", f"{folder}/program", f"-L{lib}", f"-Wl,-rpath,{lib}", "-lclusapi"], check=True)
    result = subprocess.run([f"{folder}/program"], capture_output=True, text=True, timeout=LIMIT_S,
                            env={"CLUSPORT_SOCKET": "/nowhere"})
    assert result.returncode == 1 and "does clusportd run?" in result.stderr, result


def run_cluster_without_root(folder):
    """With this build's programs and a folder of the test's own; jobs end with the shell."""
    lines = block("docs/FIRST-STEPS.md", "sh", "clusportd --state")
    assert lines.startswith("PATH=$PATH:/usr/sbin")  # not in the PATH of an ordinary user
    lines = lines.replace("\nclusportd ", f"\nclusportd --types {source}/agents/types --networks '' ")
    hook = block("docs/FIRST-STEPS.md", "sh", "--exec").rstrip()
    lines += (f"{hook} --count 1 &\nhook=$!\nuntil [ -s ~/seen ]; do :; done\n"
              "clusport resource fail page\nwait $hook\n"
              # The example in C, with no language set.
              "LC_ALL=C ~/program >~/printed &\nuntil clusport ports | grep -q program; do :; done\n"
              "clusport resource create Büro --group web --type ocf:heartbeat:Dummy\nclusport resource online Büro\n"
              "until grep -q 'Büro changed its state (key 7)' ~/printed; do :; done\n")
    script = f"set -e; trap 'kill $(jobs -p); wait' EXIT\n{lines}"
    path = f"{build}/src/cli:{build}/src/service:{os.environ['PATH']}"
    result = subprocess.run(["bash", "-c", script], capture_output=True, text=True, timeout=LIMIT_S,
                            env={**os.environ, "PATH": path, "HOME": folder})
    for said in ("\npage online\n", "\npage failed: "):
        assert said in result.stdout, result.stdout + result.stderr


folder = tempfile.mkdtemp(prefix="clusport-readme-")
try:
    compile_example(folder)
    run_cluster_without_root(folder)
finally:
    shutil.rmtree(folder)
