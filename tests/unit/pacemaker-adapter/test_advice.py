#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The installed pcs accepts the commands that the adapter advises in scenarios/advice.txt. It works on a file, without a cluster."""

import os
import re
import shlex
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree as ET

import sketch
from files import read
from harness import LIMIT, main, need
from notation import parse_step


def make_cib(scenario):
    step = re.search("^given (cib .*)", scenario.replace("\\\n", " "), re.M)[1]
    cib = sketch.make_cib(parse_step(sketch.expand_abbreviations(step)).calls)
    cib.set("validate-with", sketch.SCHEMA)
    cib.set("crm_feature_set", "3.16.0")  # Pacemaker does not write what a newer one has written.
    return ET.ElementTree(cib)


class Advice(unittest.TestCase):
    def test_pcs_accepts_it(self):
        for scenario in read(f"{os.path.dirname(__file__)}/scenarios/advice.txt").split("\n== ")[1:]:
            commands = set(re.findall("'pcs ([^']*)'", scenario)) - {"cluster edit"}  # This one needs a cluster and an editor.
            self.assertTrue(commands, scenario)
            for command in sorted(commands):
                with self.subTest(command), tempfile.NamedTemporaryFile(prefix="clusport-advice-") as file:
                    make_cib(scenario).write(file.name)
                    # A plain move waits for the cluster, but checks its resource in the same way.
                    words = shlex.split(command.replace("NODE", "node3").replace(" move ", " move-with-constraint "))
                    result = subprocess.run(["pcs", "-f", file.name, *words], capture_output=True, text=True, timeout=LIMIT)
                    self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                    self.assertNotRegex(result.stderr, "Deprecation Warning.*stonith")


if __name__ == "__main__":
    need("pcs")
    main()
