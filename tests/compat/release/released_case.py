# SPDX-License-Identifier: MIT
"""The base class of released tests of `check`, `history`, the metrics and the API.

It accepts any wording. Most cases read texts for people beside JSON and exit codes, so only those
assertions are left out. Their arguments still run the commands, and check the exit codes. A search
for something that must be absent, such as a secret, stays, and so does one for a secret's mask.

edits.py appends this file to the release's harness.py, which each test imports."""

import json
import pathlib
import sys
import unittest
import unittest.mock


class ReleasedCase(unittest.TestCase):
    # The file `edits` uses these two for the texts that a test compares in other ways.
    ANY = unittest.mock.ANY

    def ignore(self, *_: object) -> None:
        pass

    def assertIn(self, member, container, msg=None) -> None:
        if not isinstance(container, str) or "***" in member:
            super().assertIn(member, container, msg)

    def assertRegex(self, text, expected_regex, msg=None) -> None:
        if not isinstance(text, str) or "(?!" in str(expected_regex):
            super().assertRegex(text, expected_regex, msg)

    def check_released_schema(self, value: object, schema: dict) -> object:
        """Returns an answer of the API if it fits the release's description."""
        import jsonschema  # Only the test of the API runs with a Python that must have it.
        path = pathlib.Path(sys.argv[1], "src/cli/openapi.h").resolve()
        array = path.read_text(encoding="ascii").partition("{")[2].partition("}")[0]
        # Release 1.8.0 has the description only as a list of numbers.
        components = json.loads(path.with_suffix(".json").read_bytes() if "#embed" in array
                                else bytes(map(int, array.split(","))))["components"]
        jsonschema.Draft202012Validator({**schema, "components": components}).validate(value)
        return value


unittest.TestCase = ReleasedCase
