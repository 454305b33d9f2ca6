# SPDX-License-Identifier: MIT
"""Prints a history as the text that test_tapes.py compares. Times are in seconds since the plan's
first step, and those of a step since the beginning of its incident."""

import datetime

# The other fields follow as NAME=VALUE, so that a new one shows up. A group's id repeats its name.
INCIDENT_FIELDS = {"id", "group", "group_id", "node", "began", "ended", "downtime_ms",
                   "max_downtime_ms", "cause", "summary", "steps"}
STEP_FIELDS = {"offset_ms", "duration_ms", "kind", "text"}
GAP_FIELDS = {"began", "ended", "text"}


def seconds(milliseconds: int) -> str:
    return f"{milliseconds / 1000:.3f}"


def other_fields(item: dict, shown: set[str]) -> str:
    """Leaves out those that are null, false, zero or empty."""
    return " ".join(name if value is True else f"{name}={value}"
                    for name, value in item.items() if value and name not in shown)


def period(item: dict, origin: float) -> str:
    def since_origin(date: str) -> str:
        return f"{datetime.datetime.fromisoformat(date).timestamp() - origin:.3f}"

    ended = since_origin(item["ended"]) if item["ended"] else "now"
    return f"from {since_origin(item['began'])} to {ended}"


def incident_lines(title: str, incident: dict, origin: float) -> list[str]:
    least, most = seconds(incident["downtime_ms"]), seconds(incident["max_downtime_ms"])
    lines = ["",
             f"{title} {period(incident, origin)}, down {least} to {most} s",
             f"  {incident['cause']}: {incident['summary']}",
             f"  {other_fields(incident, INCIDENT_FIELDS)}"]
    for step in incident["steps"]:
        times = f"{seconds(step['offset_ms']):>9} +{seconds(step['duration_ms']):7}"
        line = f"{times} {step['kind']}: {step['text']} [{other_fields(step, STEP_FIELDS)}]"
        lines.append(line.removesuffix(" []"))
    return lines


def of_record(record: dict) -> str:
    history = record["histories"][record["nodes"][0]]
    origin = round(record["began"], 3)
    lines = [f"== {record['plan']}"]
    for gap in history["gaps"]:
        lines.append(f"gap {period(gap, origin)}: {gap['text']} [{other_fields(gap, GAP_FIELDS)}]")
    for each in history["incidents"]:
        lines += incident_lines(f"incident {each['id']} of {each['group']}", each, origin)
    for each in history["outages"]:
        lines += incident_lines(f"outage {each['id']} of {each['node']}", each, origin)
    return "\n".join(lines).replace("-hb.example.com", "-hb") + "\n"
