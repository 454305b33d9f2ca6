# SPDX-License-Identifier: MIT
"""Reads what the messages of clusport-notify claim, from their first lines and their lists."""

import collections
import re

PHRASES = {("group", "down"): "(?:is|are) (?:still )?DOWN", ("group", "up"): r"runs?(?: on (?P<on>[^\s,]+))?(?: again|(?P<doubt>, and may have been down))",
           ("group", "unharmed"): "kept running", ("group", "offline"): "(?:is|are) now offline", ("group", "flapping"): "keeps? failing",
           ("node", "down"): "(?:is|are) (?:still )?down", ("node", "up"): "(?:is|are) back", ("node", "paused"): "(?:was|were) paused for [^:]+",
           ("sight", "down"): "cannot see the cluster", ("sight", "up"): "sees? the cluster again"}
UNITS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600}

# The kind "problem" stands for any other sentence, and has no name. `on` is a node, and `after` has the bounds of a downtime.
Claim = collections.namedtuple("Claim", "kind state name on after cause is_doubtful", defaults=[False])
Message = collections.namedtuple("Message", "time node text claims")


def short_names(text):
    return re.sub(r"\b(node\d)-[\w.]*\w", r"\1", text)


def read_bounds(text):
    """A single time stands for bounds that differ by a second or a quarter."""
    times = [sum(float(number) * UNITS[unit] for number, unit in re.findall(r"([\d.]+) (\w+)", part)) for part in text.split(" to ")]
    return times if len(times) == 2 else [times[0], times[0] + max(times[0] / 4, 1)]


def read_line(line):
    for (kind, state), phrase in PHRASES.items():
        if match := re.fullmatch(rf"(?P<names>[\w-]+(?:, [\w-]+)*) {phrase}(?: (?:after|for) (?P<after>[^:]+))?(?:: (?P<cause>.*))?", line):
            return [Claim("node" if state == "flapping" and re.fullmatch(r"node\d", name) else kind, state, name, match.groupdict().get("on"),
                          match["after"] and read_bounds(match["after"]), match["cause"] or "", bool(match.groupdict().get("doubt")))
                    for name in match["names"].split(", ")]
    return [Claim("problem", "up" if line.startswith("resolved: ") else "down", "", None, None, line)]


def read_messages(record):
    messages = []
    for each in sorted(record.get("messages", []), key=lambda each: each["time"]):
        text = short_names(each["text"])
        first, *rest = text.split("\n")
        lines = [first.partition(": ")[2], *(line[2:] for line in rest if line.startswith("- "))]
        messages.append(Message(each["time"], each["node"], text, [claim for line in lines for claim in read_line(line)]))
    return messages


def is_alarm(claim):
    return claim.state in ("down", "flapping")


def about(messages, kind, name):
    """Returns each message that tells the state of this subject, with the claim."""
    return [(message, claim) for message in messages for claim in message.claims
            if (claim.kind, claim.name) == (kind, name) and claim.state not in ("paused", "unharmed")]


def standing_alarm(messages, kind, name, time):
    """Returns the last message about a subject before that time, if it is an alarm."""
    last = [(message, claim) for message, claim in about(messages, kind, name) if message.time < time][-1:]
    return next((message for message, claim in last if is_alarm(claim)), None)


def mentions(message, *names):
    return any({claim.name, *re.findall(r"[\w-]+", claim.cause)} & set(names) for claim in message.claims)
