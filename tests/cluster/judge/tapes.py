# SPDX-License-Identifier: MIT
"""Plays a judged run again without nodes. Its service (../tape/taping.c) has written down all that reached the engine of each node, and
../tape/player.c gives that to today's engine. So a change of the engine or the tracker is tried in a moment, but not one of the adapter,
the replication or the notifier.

A term is the time in which one node leads. What a leader has stored last may never have reached the others, so each term is cut where
the next leader's model shows that it has continued."""

import glob
import json
import os
import socket
import subprocess
import tempfile

SOURCE = os.path.normpath(f"{os.path.realpath(__file__)}/../../../..")
NAME = "engine-inputs"


def taping_build(build):
    """Returns a build folder for the lab whose service makes tapes."""
    folder = f"{build}/tests/cluster/tape/build"
    os.makedirs(f"{folder}/src/service", exist_ok=True)
    links = {part: part for part in ("agents", "src/cli", "src/lib", "src/pacemaker-adapter", "src/replication")}
    for link, target in {**links, "src/service/clusportd": "tests/cluster/tape/clusportd"}.items():
        try:
            os.symlink(os.path.relpath(f"{build}/{target}", os.path.dirname(f"{folder}/{link}")), f"{folder}/{link}")
        except FileExistsError:
            pass
    os.environ["CLUSPORT_TAPE"] = f"/var/log/{NAME}"
    return folder


def reported_name(lines, first_name):
    """The service learns its node's name from Corosync, after it has started the engine."""
    return next((node["name"] for line in lines if line["kind"] == "report"
                 for node in line["value"].get("nodes", []) if node["id"] == line["value"].get("local")), first_name)


def read_terms(path):
    """Yields the lines before each term, as a node gets them that does not lead, and those of the term."""
    before, term = [], None
    with open(path, encoding="utf-8") as tape:
        lines = [json.loads(line) for line in tape if line.endswith("\n")]
    for line in lines:
        if term and line["kind"] in ("start", "follow"):
            yield before, term
            before = before + [each for each in term if each["kind"] not in ("lead", "request", "asked", "adopted")]
            term = None
        if line["kind"] == "start":
            before = []
            line["value"]["node"] = reported_name(lines, line["value"]["node"])
        if line["kind"] == "lead" and not term:
            term = []
        (before if term is None else term).append(line)
    if term:
        yield before, term


def lasting_terms(folder):
    """Returns the lines of each term that the last leader's history contains."""
    terms = sorted((each for path in glob.glob(f"{folder}/*/{NAME}") for each in read_terms(path)), key=lambda each: each[1][0]["real_us"])
    before, term = terms.pop()
    found, successor = [before + term], term[0]
    for before, term in reversed(terms):
        ends = [k for k, line in enumerate(term)
                if line["kind"] == "stored" and line["value"] == successor["value"] and line["real_us"] < successor["real_us"]]
        if ends:
            found.insert(0, before + term[:ends[-1] + 1])
            successor = term[0]
    assert successor["value"][0] == 0, f"no tape in {folder} leads to revision {successor['value'][0]}"
    return found


def read_history(build, state):
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{state}/socket")
        listener.listen()
        listener.setblocking(False)
        with subprocess.Popen([f"{build}/src/service/clusport-replayd", state, "quorate"], stdin=listener) as server:
            try:
                return json.loads(subprocess.run([f"{build}/src/cli/clusport", "history", "--format", "json"],
                                                 stdout=subprocess.PIPE, check=True, timeout=60,
                                                 env={**os.environ, "CLUSPORT_SOCKET": f"{state}/socket"}).stdout)
            finally:
                server.kill()


def play(build, folder):
    """Returns the record of a kept run with the history that today's engine makes of it, and the questions that its tapes cannot answer."""
    with open(f"{folder}/record.json", encoding="utf-8") as file:
        record = json.load(file)
    unanswered = []
    with tempfile.TemporaryDirectory() as state:
        for lines in lasting_terms(folder):
            done = subprocess.run([f"{build}/tests/cluster/tape/player", "clusport.db", f"{SOURCE}/agents/types"], cwd=state,
                                  input=json.dumps(lines), capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode == 0, f"{folder}: {done.stderr}"
            unanswered += done.stdout.splitlines()
        record["histories"] = dict.fromkeys(record["nodes"], read_history(build, state))
    return record, unanswered
