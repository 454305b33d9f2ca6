# SPDX-License-Identifier: MIT
"""Damages the files of a journal, as a disk or a careless copy does."""

import os
import pathlib


def try_flip_text(path, text):
    """Changes one bit of the last character, wherever the file has the text. Returns the number of places."""
    data = bytearray(pathlib.Path(path).read_bytes())
    found = 0
    for encoded, width in (text.encode(), 1), (text.encode("utf-16le"), 2):
        while (at := data.find(encoded)) >= 0:
            data[at + len(encoded) - width] ^= 1
            found += 1
    pathlib.Path(path).write_bytes(data)
    return found


def flip_text(path, text):
    found = try_flip_text(path, text)
    assert found, f"{path} does not have {text}"


def damage_at_random(random, path):
    """Flips a bit or cuts the file, at a place with content. Returns what it has done.

    It spares SQLite's header: a bit there may claim a newer format, and then the service says that instead."""
    data = bytearray(pathlib.Path(path).read_bytes())
    places = [at for at in random.choices(range(100, max(len(data), 101)), k=10000) if at < len(data) and data[at]]
    if not places:
        return "nothing"
    if random.random() < 0.15:
        os.truncate(path, places[0])
        return f"{path} is cut at {places[0]}"
    data[places[0]] ^= 1 << random.randrange(8)
    pathlib.Path(path).write_bytes(data)
    return f"{path} has another bit at {places[0]}"
