# SPDX-License-Identifier: MIT
"""Finds missing and changed parts in data that programs read. New fields are no difference. Two readings with the released
version show which values vary anyway, such as ids and times; only their types are compared."""

# Texts for people, and numbers that every release changes.
ONLY_TYPE = {"description", "detail", "warning", "clusport", "library", "service", "clusport_commit", "library_commit", "service_commit"}
# These fields depend on how quickly an application starts and stops.
TIMING = {"revision", "transaction", "last", "CLUSPORT_REVISION", "CRM_alert_node_sequence"}


def by_name(entries):
    """Returns a list of named objects as a dict: new ones may stand between them."""
    if all(isinstance(entry, dict) and "revision" not in entry for entry in entries):
        for key in "name", "kind", "pid":
            keys = [entry.get(key) for entry in entries]
            if None not in keys and len(set(keys)) == len(keys):
                return dict(zip(keys, entries))
    return None


def show(value):
    text = repr(value)
    return text if len(text) < 200 else text[:200] + "..."


def find_differences(first, again, new, only_type=(), path=""):
    """Yields a text for each part of `first` that `new` has no longer, unless it varies between `first` and `again`. Fields in
    `only_type` may have any value."""
    if isinstance(first, list) and isinstance(new, list) and isinstance(again, list) and first:
        named = [by_name(entries) for entries in (first, again, new)]
        if None not in named:
            first, again, new = named
    if type(first) is not type(new):
        if type(first) is type(again):
            yield f"{path} was {show(first)}, and is {show(new)}"
    elif isinstance(first, dict):
        for key in first:
            if key not in again:
                continue
            if key not in new:
                yield f"{path}.{key} is missing; it was {show(first[key])}"
            else:
                yield from find_differences(first[key], again[key], new[key], only_type, f"{path}.{key}")
    elif isinstance(first, list):
        if len(first) == len(again) != len(new):
            yield f"{path} had {len(first)} entries, and has {len(new)}: {show(new)}"
        for i, entries in enumerate(zip(first, again, new)):
            yield from find_differences(*entries, only_type, f"{path}[{i}]")
    elif first == again != new and path.rpartition(".")[2] not in {*ONLY_TYPE, *only_type}:
        yield f"{path} was {show(first)}, and is {show(new)}"
