#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""No installed program calls a function that glibc 2.31 or systemd 247 lacks, unless it has a substitute: test_symbols.py BUILD"""

import json
import os
import re
import subprocess
import sys

OLDEST = {"GLIBC": (2, 31), "LIBSYSTEMD": (247,)}
# glibc gave these older functions a new version, most of them when it merged its libraries.
RENEWED = re.compile(r"__libc_start_main|__isoc23_.*|dl(open|close|sym|error|addr)|[fl]?stat(at)?(64)?|timer_.*|sem_.*|pthread_.*|fmod")
SUBSTITUTED = {"pidfd_getfd", "pidfd_open", "pidfd_send_signal", "posix_spawn_file_actions_addclosefrom_np",
               "sd_event_source_set_ratelimit"}

with open(f"{sys.argv[1]}/meson-info/intro-targets.json", encoding="utf-8") as file:
    programs = [path for target in json.load(file) for path in target["filename"] if target["installed"] and os.path.exists(path)
                and target["type"] in ("executable", "shared library", "shared module")]
assert {"clusport", "clusportd", ".attend"} <= set(map(os.path.basename, programs)), programs

too_new = []
for program in programs:
    imports = subprocess.run(["nm", "--dynamic", "--undefined-only", program], check=True, capture_output=True, text=True).stdout
    versions = re.findall(r"(\w+)@+(GLIBC|LIBSYSTEMD)_([\d.]+)", imports)
    assert versions, f"{program}: nm shows no versions"
    too_new += [f"{program}: {name} is from {library} {version}" for name, library, version in versions
                if tuple(map(int, version.split("."))) > OLDEST[library] and name not in SUBSTITUTED and not RENEWED.fullmatch(name)]
print("\n".join(too_new) or f"{len(programs)} programs and libraries need nothing newer")
sys.exit(bool(too_new))
