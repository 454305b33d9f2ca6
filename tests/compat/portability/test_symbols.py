#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""No installed program calls a function that glibc 2.31 or systemd 247 lacks, unless it has a substitute, and none
needs a library of the compiler: test_symbols.py BUILD"""

import json
import os
import re
import subprocess
import unittest

from files import read
from harness import BUILD, main

OLDEST = {"GLIBC": (2, 31), "LIBSYSTEMD": (247,)}
# glibc gave these older functions a new version, most of them when it merged its libraries.
RENEWED = re.compile(r"__libc_start_main|__isoc23_.*|dl(open|close|sym|error|addr)|[fl]?stat(at)?(64)?|timer_.*|sem_.*|pthread_.*|fmod")
SUBSTITUTED = {"pidfd_getfd", "pidfd_open", "pidfd_send_signal", "posix_spawn_file_actions_addclosefrom_np",
               "sd_event_source_set_ratelimit"}


class Symbols(unittest.TestCase):
    def setUp(self):
        self.programs = [path for target in json.loads(read(f"{BUILD}/meson-info/intro-targets.json")) for path in target["filename"]
                         if target["installed"] and os.path.exists(path) and target["type"] in ("executable", "shared library", "shared module")]
        self.assertLessEqual({"clusport", "clusportd", ".attend"}, set(map(os.path.basename, self.programs)))

    def test_nothing_needs_the_compiler(self):
        for program in self.programs:
            dynamic = subprocess.check_output(["readelf", "--dynamic", program], text=True)
            self.assertNotRegex(dynamic, r"\[lib(gcc|stdc\+\+|c\+\+|atomic|ssp|unwind|clang)", program)
            self.assertNotRegex(dynamic, r"PATH\).*[[:]/.*(gcc|llvm)", program)

    def test_nothing_is_too_new(self):
        for program in self.programs:
            imports = subprocess.check_output(["nm", "--dynamic", "--undefined-only", program], text=True)
            versions = re.findall(r"(\w+)@+(GLIBC|LIBSYSTEMD)_([\d.]+)", imports)
            self.assertTrue(versions, program)
            self.assertNotIn("XXH", imports, f"{program} needs libxxhash, which RHEL 10 lacks")
            self.assertEqual([(name, library, version) for name, library, version in versions if name not in SUBSTITUTED and
                              tuple(map(int, version.split("."))) > OLDEST[library] and not RENEWED.fullmatch(name)], [], program)


if __name__ == "__main__":
    main()
