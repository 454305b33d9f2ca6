#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Each link in the documents leads to a file of the source tree, and to a heading in it if it names one."""

import functools
import pathlib
import re
import unittest

from harness import SOURCE, main

ROOT = pathlib.Path(SOURCE).resolve()
PAGES = [*ROOT.glob("*.md"), *(page for folder in ROOT.iterdir() if not folder.name.startswith(("build", "."))
                               for page in folder.glob("**/*.md"))]


@functools.cache
def prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text("utf-8"))


def anchors(page):
    """Returns the names that GitHub gives to the headings."""
    titles = (re.sub(r"\]\(.*?\)", "", title) for title in re.findall(r"(?m)^#+ (.*)", prose(page)))
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def faults_of(page):
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", prose(page))):
        if re.match("https?://", link):
            continue
        path, _, anchor = link.partition("#")
        target = (page.parent / path).resolve() if path else page
        if not target.exists() or not target.is_relative_to(ROOT):
            yield f"{page.relative_to(ROOT)}: no file {link}"
        elif anchor and (target.suffix != ".md" or anchor not in anchors(target)):
            yield f"{page.relative_to(ROOT)}: no heading {link}"


class Links(unittest.TestCase):
    maxDiff = None

    def test_each_link(self):
        self.assertIn(ROOT / "docs/man/clusport.1.md", PAGES)
        self.assertEqual([fault for page in PAGES for fault in faults_of(page)], [])


if __name__ == "__main__":
    main()
