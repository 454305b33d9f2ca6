# SPDX-License-Identifier: MIT
"""Prints runs and their verdicts. `python3 -m judge.report [--brief | --all] RECORD...` judges kept records again, and describes those that
fail, or only their complaints, or all."""

import json
import statistics
import sys

from harness import skip
from judge.accounts import count_own_accounts, fault_of
from judge.alerts import messages_per_fault
from judge.reconstruction import count_found_causes
from judge.verdict import (ASSERTIONS, OF_HISTORY, Case, judge, reasons_against_verdict,
                           reconstructed_case)


def describe_complaints(record):
    seed = f"CLUSPORT_SEED={record['seed']} " if record.get("seed") is not None else ""
    return "\n".join([f"{seed}CLUSPORT_PLAN='{record['plan']}'", *(f"  WRONG ({name}): {text}" for name, text in judge(record))])


def describe_history(case):
    lines = [f"    gap from {case.show(gap)}" for gap in case.gaps]
    for each in case.incidents:
        began = each["span"][0] - case.record["began"]
        lines.append(f"    #{each['id']} {each['group']} from {case.show(each['span'])}, down {each['least']:.1f} to {each['most']:.1f} s, "
                     f"{'planned' if each['planned'] else 'unplanned'}, {each['outcome']} ({each['from']} to {each['to']}), "
                     f"{each['cause']}: {each['summary']}")
        lines += [f"      {began + step['offset_ms'] / 1000:6.1f} {step['kind']}: {step['text']}" for step in each["steps"]]
    return lines


def describe_run(case):
    """Returns lines with the truth as one timeline, and the history. Times are in seconds since the first step."""
    record, began = case.record, case.record["began"]
    timeline = [(each["time"], f"fence  {each['by']} fences {each['node']}{'' if each['is_done'] else ', in vain'}")
                for each in record["fencings"]]
    timeline += [(each["time"], f"member {each['node']} loses {' '.join(each['left'])}") for each in record.get("memberships", []) if each["left"]]
    timeline += [(each.back, f"member {each.node} is back") for each in case.truth.departures]
    for step in record["steps"]:
        text = " ".join([fault_of(step), *filter(None, [step["what"]]), *step["nodes"]])
        timeline.append((step["began"], f"STEP   {text}{'' if step['has_worked'] else ' (failed)'}"))
        timeline += [(step["undoing"], f"UNDO   {text}")] * bool(step["undoing"])
    for each in case.truth.operations:
        if each["action"] != "probe" or each in case.truth.failed:
            result = f"{each['code']} after {each['ended'] - each['began']:.1f} s" if each["ended"] else "no end"
            timeline.append((each["began"], f"agent  {each['action']} {each['resource']} on {each['node']}: {result}"))
    timeline += [(outage[0], f"client {group} is down until {outage[1] - began:.1f}, for {outage[1] - outage[0]:.1f} s")
                 for group in record["groups"] for outage in case.truth.outages(group)]
    timeline += [(first, f"client gets no CPU for {last - first:.1f} s") for first, last in record["stalls"] if last - first > 0.3]
    timeline += [(each["time"], f"ALERT  from {each['node']}: {' | '.join(each['text'].splitlines())}") for each in record.get("messages", [])]
    lines = [f"  The truth, from {began:.1f} s after 1970, at a load of {record['load']:.1f}:"]
    lines += [f"  {time - began:6.1f} {text}" for time, text in sorted(timeline) if time >= began]
    lines += ["  The history:", *describe_history(case)]
    for each in case.outages:
        lines.append(f"    outage {each['id']} from {case.show(each['span'])}, {each['cause']}, {each.get('account')}: {each['summary']}")
        lines += [f"      {each['span'][0] - began + step['offset_ms'] / 1000:6.1f} +{step['duration_ms'] / 1000:.1f} {step['text']}"
                  for step in each["steps"]]
    return lines


def describe(record):
    if "steps" not in record:
        return describe_complaints(record)
    lines = [describe_complaints(record), *describe_run(Case(record))]
    for name in record.get("reconstructions", {}):
        if any(f"from the files of {name}:" in text for _, text in judge(record)):
            lines += [f"  The history from the files of {name}:", *describe_history(reconstructed_case(record, name))]
    return "\n".join(lines).replace("-hb.example.com", "")


def count_reconstructed_causes(records):
    counts = [count_found_causes(Case(each), reconstructed_case(each, "all")) for each in records if each.get("reconstructions")]
    return sum(found for found, _ in counts), sum(known for _, known in counts)


def with_verdict(records):
    return [record for record in records if not reasons_against_verdict(record)]


def tally(records):
    """Returns the runs that have each kind of complaint, and the figures of those that have a verdict."""
    verdicts = [(record, {kind for kind, _ in judge(record)}) for record in records]
    cases = [Case(record) for record in with_verdict(records)]
    wrong = sum(bool(kinds & OF_HISTORY.keys()) for _, kinds in verdicts)
    lines = [f"{len(records)} runs, {len(cases)} with a verdict, {wrong} with a complaint about the live history"]
    for kind in *ASSERTIONS, "starved", "lab":
        names = sorted(record.get("name", "?") for record, kinds in verdicts if kind in kinds)
        lines.append(f"  {kind:24}{len(names):3}  {' '.join(names)}".rstrip())
    causes = [each["cause"] for case in cases for each in case.incidents + case.outages]
    widths = [each["most"] - each["least"] for case in cases for each in case.incidents if each["most"]]
    judged = [case.record for case in cases]
    accounts = [f"{fault} {own} of {tries}" for fault, (own, tries) in count_own_accounts(cases).items()]
    return "\n".join([*lines, f"{causes.count('unknown')} of {len(causes)} causes unknown; "
                      f"median width of the bounds {statistics.median(widths or [0]):.1f} s; "
                      f"at most {max(map(messages_per_fault, judged), default=0)} messages per fault; "
                      f"the files give {' of '.join(map(str, count_reconstructed_causes(judged)))} known causes"
                      f"{'; own accounts: ' * bool(accounts)}{', '.join(accounts)}"])


def main():
    records = []
    for path in (each for each in sys.argv[1:] if not each.startswith("--")):
        with open(path, encoding="utf-8") as file:
            records.append(json.load(file))
        if "--all" in sys.argv or judge(records[-1]):
            print(path, (describe_complaints if "--brief" in sys.argv else describe)(records[-1]), sep="\n")
    print(tally(records))
    kinds = {kind for record in records for kind, _ in judge(record)}
    if kinds - {"starved"}:
        sys.exit(1)
    if kinds:
        skip("a starved run has no verdict")
    if not records:
        skip("no record was named")


if __name__ == "__main__":
    main()
