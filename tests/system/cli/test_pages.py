#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The manual pages of the subcommands say what `clusport COMMAND --help` says, and all versions are the same."""

import os
import re
import subprocess
import unittest

from commands import run
from files import read
from harness import BUILD, CLUSPORTD, SOURCE, main

PAGES = os.path.join(BUILD, "docs/man")
OPTION = r"(?<![\w-])--[a-z][a-z-]*"
EVERYWHERE = {"--cluster", "--format", "--host", "--socket", "--help", "--version"}  # options of clusport(1)


def commands():
    listed = run("--help").stdout.split("Commands:\n")[1].split("\n\n")[0]
    return sorted({line.split()[0] for line in listed.splitlines()} - {"version"})  # clusport(1) describes that


def section(page, name):
    """Returns a section of the page as people see it."""
    text = subprocess.run(["man", "-E", "UTF-8", "-l", page], capture_output=True, text=True, check=True,
                          env=dict(os.environ, LC_ALL="C.UTF-8", MANWIDTH="200", MAN_KEEP_FORMATTING="")).stdout
    text = re.sub(r"\x1b\[[0-9;]*m|.\x08", "", text).replace("\u2010", "-").replace("\u2212", "-")
    found = re.search(rf"^{name}\n(.*?)(?=^\S)", text, re.M | re.S)
    return found.group(1) if found else ""


class Pages(unittest.TestCase):
    def test_each_tool_explains_itself(self):
        """With --help a tool does nothing else."""
        for name in os.listdir(os.path.join(SOURCE, "tools")):
            asked = subprocess.run([os.path.join(SOURCE, "tools", name), "--help"], capture_output=True, text=True,
                                   timeout=60, check=False)
            self.assertEqual((asked.returncode, asked.stderr), (0, ""), name)
            self.assertIn(name, asked.stdout)

    def test_each_command_has_its_page(self):
        overview = section(os.path.join(PAGES, "clusport.1"), "COMMANDS")
        for name in commands():
            with self.subTest(name):
                self.assertTrue(os.path.exists(os.path.join(PAGES, f"clusport-{name}.1")))
                self.assertIn(f"clusport-{name}(1)", overview)
                self.assertIn(f"clusport-{name}(1)", run("help", name).stdout)

    def test_pages_and_help_are_the_same(self):
        for name in commands():
            with self.subTest(name):
                page, help_text = os.path.join(PAGES, f"clusport-{name}.1"), run(name, "--help").stdout
                usage = help_text.split("\n\n")[0].split("Usage:")[1]
                words = r"(?<![\w-])(?:--)?[a-z][a-z-]*"  # subcommands, options, and what these can be
                self.assertEqual(set(re.findall(words, section(page, "SYNOPSIS"))), set(re.findall(words, usage)))
                described = set(re.findall(OPTION, re.sub(r"(?m)^ {8,}.*", "", section(page, "OPTIONS"))))
                self.assertEqual(described, set(re.findall(OPTION, help_text)) - EVERYWHERE)

    def test_page_of_the_service(self):
        described = re.sub(r"(?m)^ {8,}.*", "", section(os.path.join(PAGES, "clusportd.8"), "OPTIONS"))
        help_text = subprocess.run([CLUSPORTD, "--help"], capture_output=True, text=True, check=True).stdout
        self.assertEqual(set(re.findall(OPTION, described)), set(re.findall(OPTION, help_text)))

    def test_format_of_type_definitions(self):
        """The page names each field and word in the parser's tables."""
        known = set(re.findall(r'{"([a-z_-]+)", \w', read(f"{SOURCE}/src/model/type_format.c")))
        self.assertIn("check_level", known)
        page = read(f"{SOURCE}/docs/man/clusport-type.1.md").split("\n## DEFINITION FILES")[1].split("\n## ")[0]
        described = re.findall(r"[a-z_-]+", page)
        self.assertEqual(known - set(described), set())

    def test_help_fits_a_terminal(self):
        for name in ["", *commands()]:
            text = run(name, "--help").stdout if name else run("--help").stdout
            explanation = text.split("\n\n", 1)[1]  # the usage is wrapped there
            self.assertEqual([line for line in explanation.splitlines() if len(line) > 80], [], name)

    def test_versions(self):
        version = read(f"{SOURCE}/VERSION").strip()
        self.assertIn(f"library: {version}\n", run("version").stdout)
        self.assertEqual(re.search(r"^## (?!\[?Unreleased)\[?([\d.]+)", read(f"{SOURCE}/CHANGELOG.md"), re.M).group(1), version)


if __name__ == "__main__":
    main()
