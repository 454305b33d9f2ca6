# SPDX-License-Identifier: MIT
"""Parses the arguments of a step: words, "strings", NAME=VALUE, [lists], {NAME=VALUE} and calls(with arguments)."""

import json
import re
import typing

TOKEN = re.compile(r"""\s*(?:(?P<end>[)\]}]|$)|(?:(?P<key>[^\s=()\[\]{}"']+)=)?
                       (?:(?P<quote>["'])(?P<string>.*?)(?P=quote)|(?P<word>[^\s()\[\]{}]*)(?P<begin>[(\[{])?))""", re.X)
CLOSERS = {"(": ")", "[": "]", "{": "}"}


class Quoted(str):
    """A string that never stands for a number or a constant."""


class Call(typing.NamedTuple):
    """The name is "[" for a list, and "{" for a dictionary. An item is a key or None, and a string or a Call."""
    name: str
    items: list

    @property
    def words(self):
        return [value for key, value in self.items if key is None and isinstance(value, str)]

    @property
    def pairs(self):
        return {key: value for key, value in self.items if key is not None}

    @property
    def calls(self):
        return [value for key, value in self.items if key is None and isinstance(value, Call)]


def parse_items(text, at=0, closer=""):
    """Returns the items up to the closing bracket, and the position after it."""
    items = []
    while True:
        token = TOKEN.match(text, at)
        at = token.end()
        if token["end"] is not None:
            assert token["end"] == closer, f"the brackets do not match in: {text}"
            return items, at
        if token["begin"]:
            inner, at = parse_items(text, at, CLOSERS[token["begin"]])
            value = Call(token["word"] or token["begin"], inner)
        else:
            value = Quoted(token["string"].replace(r"\n", "\n")) if token["quote"] else token["word"]
        items.append((token["key"], value))


def parse_step(text):
    (_, name), *items = parse_items(text)[0]
    return Call(name, items)


def to_json(value):
    """Converts lists, dictionaries, whole numbers, true, false and null. Other words and calls stay as they are."""
    if isinstance(value, Call) and value.name == "[":
        return [to_json(each) for _, each in value.items]
    if isinstance(value, Call) and value.name == "{":
        return {key: to_json(each) for key, each in value.items}
    if isinstance(value, (Call, Quoted)) or not re.fullmatch(r"-?\d+|true|false|null", value):
        return value
    return json.loads(value)
