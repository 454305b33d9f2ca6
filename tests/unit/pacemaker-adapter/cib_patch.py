# SPDX-License-Identifier: MIT
"""Compares, merges and prints trees of XML, as Pacemaker's CIB manager does."""

import xml.etree.ElementTree as ET


def text_of(element):
    return ET.tostring(element, encoding="unicode")


def key_of(element):
    return element.tag, element.get("id")


def describe(element):
    """Returns an element in one line, without the ids of options."""
    if element.tag == "nvpair":
        return f"{element.get('name')}={element.get('value')}"
    words = [element.tag, *(value if name == "id" else f"{name}={value}" for name, value in element.attrib.items())]
    return " ".join(words) + (f" [{', '.join(map(describe, element))}]" if len(element) else "")


def compare(old, new, path):
    """Yields the changes from one tree to another: what happens, the path, the parent, the element and its position."""
    before = {key_of(child): child for child in old}
    after = {key_of(child) for child in new}
    if old.attrib != new.attrib:
        yield "modify", path, old, new, None
    for child in old:
        if key_of(child) not in after:
            yield "delete", path + step_to(child), old, child, None
    for position, child in enumerate(new):
        if key_of(child) in before:
            yield from compare(before[key_of(child)], child, path + step_to(child))
        else:
            yield "create", path, new, child, position


def step_to(element):
    return f"/{element.tag}" + (f"[@id='{element.get('id')}']" if element.get("id") else "")


def make_patch(old, new):
    """Returns a patch in Pacemaker's format 2."""
    patch = ET.Element("diff", format="2")
    version = ET.SubElement(patch, "version")
    for name, cib in ("source", old), ("target", new):
        ET.SubElement(version, name, {key: cib.get(key) for key in ("admin_epoch", "epoch", "num_updates")})
    for operation, path, parent, element, position in compare(old, new, "/cib"):
        change = ET.SubElement(patch, "change", operation=operation, path=path)
        if operation == "create":
            change.set("position", str(position))
            change.append(element)
        elif operation == "modify":
            changed = ET.SubElement(change, "change-list")
            for name in (name for name, value in element.attrib.items() if parent.get(name) != value):
                ET.SubElement(changed, "change-attr", name=name, operation="set", value=element.get(name))
            for name in (name for name in parent.attrib if name not in element.attrib):
                ET.SubElement(changed, "change-attr", name=name, operation="unset")
            ET.SubElement(ET.SubElement(change, "change-result"), element.tag, element.attrib)
    return patch


def merge(into, update):
    into.attrib.update(update.attrib)
    for child in update:
        same = next((old for old in into if key_of(old) == key_of(child)), None)
        if same is None:
            into.append(child)
        else:
            merge(same, child)
