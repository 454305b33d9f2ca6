#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A snapshot has the present values of the kinds that a filter names, and its events keep them
true. CLUSPORT_SEED repeats a case, and CLUSPORT_ROUNDS is their number."""

import json
import os
import random
import re
import shlex
from typing import Any, Callable

from commands import CliTest, run
from files import write_script
from gateway import Gateway
from harness import main, until
from scripted_adapter import NODES, PacemakerTest, fate, group, resource

Event = dict[str, Any]
ENDS = {"group-lost": "group-gained", "resource-lost": "resource-gained", "ended": "began"}
MEMBERS = set(ENDS.values())


class Picture:
    """What a program knows from events: for each object its values, by the end of their kind."""

    def __init__(self, events: list[Event]) -> None:
        self.objects: dict[str, dict[str, Any]] = {}
        self.names: dict[str, str] = {}
        self.newcomers: set[str] = set()  # no event has told their first values
        for event in events:
            self.learn(event)

    def learn(self, event: Event) -> None:
        kind, what = event["kind"].split(".")
        key, old, new = f"{kind} {event.get('id', '')}", event.get("old"), event.get("new")
        if kind == "incident":
            key, new = f"group {event['id']}", new["id"]
        if kind == "registry":
            key += f"\\{event['value_name']}" if what == "value" else ""
            self.objects[key] = {what: new}
            if new is None:  # a key takes its values along
                self.objects = {each: values for each, values in self.objects.items()
                                if each != key and not each.startswith(key + "\\")}
            return
        if what == "added" or (what == "rename" and event["initial"]):
            self.objects[key] = {}
            if not event["initial"]:
                self.newcomers.add(key)
        if key not in self.objects:  # an incident ends after the deletion of its group
            return
        values = self.objects[key]
        values["name"] = values.get("name") if kind == "incident" else event["name"]
        if kind == "resource":
            self.names[event["name"]] = event["id"]
        if kind == "group" and what in ("added", "deleted") and "node" in event and not event["initial"]:
            self.learn({"kind": "node.group-gained" if what == "added" else "node.group-lost",
                        "id": event["node"], "name": event["owner"], "new": event["id"]})
        if what == "deleted":
            del self.objects[key]
        elif what == "added":
            if event["initial"] or kind != "group":
                values["state"] = new
        elif what in MEMBERS:
            values[what] = values.get(what, set()) | {new}
        elif what in ENDS:
            values[ENDS[what]].remove(new)
        elif what.endswith("-property"):
            for name in old or ():
                values.pop(f"{what} {name}", None)
            values.update({f"{what} {name}": value for name, value in new.items()})
        elif what == "dependencies":  # a provider's rename is its own event
            values[what] = re.sub(r"\[(.*?)\]", lambda name: self.names[name[1]], new)
        elif what == "at-risk":
            values[what] = new["at_risk"]
        else:
            values[what] = new

    def values(self, key: str) -> dict[str, Any]:
        """Leaves out what means the same as no value, and the sentence that is part of a state."""
        return {what: value for what, value in self.objects[key].items()
                if value != set() and (what, value) != ("at-risk", False)
                and not re.search("ResourceSpecificStatus|StatusDescription", what)}


class ValuesTest(CliTest):
    def initial(self, kinds: str, *options: str) -> list[Event]:
        events = self.lines("watch", "--initial", "--timeout", "0", "--filter", kinds, *options)
        return [event for event in events if event["initial"]]

    def present(self, kinds: str, *options: str) -> list[tuple[str, Any]]:
        return [(event["name"], event.get("new")) for event in self.initial(kinds, *options)]

    def kinds(self) -> list[str]:
        return self.done("watch", "--kinds").split()

    def assert_events_keep_snapshots_true(self, change: Callable[[random.Random], None]) -> set[str]:
        """Returns the kinds of the events that it has seen."""
        everything, seen = ",".join(self.kinds()), set()
        first = int(os.environ.get("CLUSPORT_SEED", 1))
        before = self.initial(everything)
        for seed in range(first, first + int(os.environ.get("CLUSPORT_ROUNDS", 8))):
            change(random.Random(seed))
            after = self.initial(everything)
            events = [event for event in self.history(since=before[0]["revision"])
                      if event["revision"] <= after[0]["revision"]]
            followed, fresh = Picture(before + events), Picture(after)
            self.assertEqual(set(followed.objects), set(fresh.objects), f"seeds {first} to {seed}")
            for key in fresh.objects:
                known, true = followed.values(key), fresh.values(key)
                if key in followed.newcomers:
                    true = {what: true[what] for what in true if what in known or what in MEMBERS}
                self.assertEqual(known, true, f"{key}, seeds {first} to {seed}")
            seen |= {event["kind"] for event in events}
            before = after
        return seen


class OneMachine(ValuesTest):
    maxDiff = None

    def setUp(self) -> None:
        self.service = self.new_service()
        self.service.start()
        script = write_script(f"{self.service.folder}/script", "exit 0")
        self.script = f"--type 'Generic Script' ScriptFilepath={script}"
        self.do("group create web", "group create db", f"resource create a --group web {self.script}",
                f"resource create b --group web {self.script}", "resource depend b a",
                f"resource create c --group db {self.script} --unchecked password=hunter2 "
                "url=https://me:hunter2@example.org/", "resource set c --common RestartAction=0")

    def test_each_kind_gives_its_own_records_or_none(self) -> None:
        self.do("registry set Shop Limit 1", "group online db --wait", "resource fail c")
        until(lambda: self.history("--filter", "incident.began"))
        without_value = set()
        for kind in self.kinds():
            found = {event["kind"] for event in self.initial(kind)}
            self.assertLessEqual(found, {kind.replace(".state", ".added")}, kind)
            if not found and not kind.startswith("net"):  # the machine may have no network
                without_value.add(kind)
        self.assertEqual(without_value, {
            "node.deleted", "group.deleted", "resource.deleted", "resource-type.deleted",
            "node.group-lost", "group.resource-lost", "incident.ended", "node.fenced",
            "node.fencing-failed", "registry.attributes", "resource-type.agent-upgraded",
            # These have no events.
            "cluster.membership", "cluster.upgraded", "resource.agent-upgraded",
            "resource.terminal-state", "resource-type.possible-owners", "resource-type.specific",
            # This cluster has none of these.
            "resource.role", "group.at-risk", "quorum.state"})

    def test_each_pattern_counts_by_itself(self) -> None:
        def kinds_of_a(patterns: str) -> list[str]:
            return [event["kind"] for event in self.initial(patterns, "--object", "resource/a")]

        for patterns in "*", "resource.*", "resource.state,resource.added,resource.deleted":
            self.assertEqual(kinds_of_a(patterns), ["resource.added"], patterns)
        self.assertEqual(kinds_of_a("resource.dependents,resource.*"),
                         ["resource.added", "resource.dependents"])
        self.assertEqual(kinds_of_a("resource.de*"), ["resource.dependencies", "resource.dependents"])

    def test_properties_have_no_secrets(self) -> None:
        events = self.initial(",".join(self.kinds()))
        self.assertNotIn("hunter2", json.dumps(events))
        (_, values), = self.present("resource.private-property", "--object", "resource/c")
        self.assertEqual((values["password"], values["url"]), ("", "https://***@example.org/"))

    def test_an_incident_is_there_until_it_has_ended(self) -> None:
        self.do("group online db --wait", "resource fail c")
        until(lambda: self.history("--filter", "incident.began"))
        began, = self.history("--filter", "incident.began")
        self.do("group rename db data")
        self.assertEqual(self.present("incident.*"), [("data", began["new"])])
        self.assertEqual(self.present("incident.*", "--object", "group/web"), [])
        self.do("group online data --wait")
        until(lambda: self.history("--filter", "incident.ended"))
        self.assertEqual(self.present("incident.*"), [])

    def test_text_names_the_kind_of_a_value(self) -> None:
        text = self.do("watch --initial --timeout 0 --filter resource.state,resource.common-property "
                       "--object resource/c")
        self.assertRegex(text, r"resource +c +Offline\n.*resource.common-property +c .*RestartAction: 0")

    def change_at_random(self, chance: random.Random) -> None:
        """The service refuses many of these commands."""
        for _ in range(30):
            r, other = chance.sample("abcde", 2)
            g, other_group = chance.sample(["web", "db", "mail"], 2)
            n = chance.randrange(3)
            run(*shlex.split(chance.choice([
                f"group create {g}", f"group delete {g} --recursive", f"group rename {g} {other_group}",
                f"group set {g} Note={n}", f"group set {g} --common Description={n}",
                f"group owners {g} node1", f"group online {g}", f"group offline {g}",
                *[f"resource create {r} --group {g} {self.script}"] * 4, f"resource delete {r}",
                f"resource rename {r} {other}", f"resource move {r} --group {g}",
                *[f"resource depend {r} {other}"] * 2, f"resource undepend {r} {other}",
                f"resource set {r} --unchecked k{n}={g} token={n}", f"resource unset {r} k{n}",
                f"resource set {r} --common RestartAction={n}", f"resource unset {r} --common RestartAction",
                f"resource online {r}", f"resource fail {r}", f"cluster rename c{n}",
                f"cluster set --common Description={n}", "node pause node1", "node resume node1",
                f"registry set {g} {r} {n}", f"registry delete {g} {r}", f"registry delete {g}"])))

    def test_a_snapshot_and_its_events_equal_a_later_one(self) -> None:
        seen = self.assert_events_keep_snapshots_true(self.change_at_random)
        self.assertGreater(len(seen), 15, seen)


class OnPacemaker(ValuesTest, PacemakerTest):
    maxDiff = None

    def report_all(self, primary: str, load: dict[str, str], web: str = "Online") -> None:
        clone = [resource(f"pg{n}", "db", node=n, instance=True, promotable=True, promoted=n == primary)
                 for n in "12"]
        self.report(nodes=[{**NODES[1], "settings": load}],
                    groups=[group("db", owner=primary), group("web", web)],
                    resources=[*clone, resource("page", "web", web)])

    def test_roles_risks_and_attributes(self) -> None:
        self.start()
        self.report_all("2", {"rack": "r17"})
        self.forecast(groups=[fate("db", "node2", "node1"), fate("web", "node1", None)])
        self.assertEqual(self.present("resource.role"), [("pg1", "Unpromoted"), ("pg2", "Promoted")])
        event, = self.history("--filter", "group.at-risk")
        initial, = self.initial("group.at-risk")
        self.assertEqual([initial[field] for field in ("name", "new", "detail")],
                         ["web", event["new"], event["detail"]])
        attributes = {"Pacemaker.rack": "r17"}
        self.assertEqual(self.present("node.private-property", "--object", "node/node2"),
                         [("node2", attributes)])
        self.assertEqual(self.show("node2", "node")["properties"], attributes)

    def test_the_status_has_no_secret_attribute(self) -> None:
        """The web server runs as an administrator here, and answers others."""
        self.start()
        self.report_all("2", {"rack": "r17", "db_password": "hunter2", "url": "http://u:hunter2@h/"})
        attributes = until(lambda: self.show("node2", "node")["properties"])
        self.assertEqual(attributes["Pacemaker.db_password"], "hunter2")
        for status in self.json("status"), json.loads(Gateway(self).get("/api/v1/status")[1]):
            self.assertEqual([node["properties"] for node in status["nodes"] if node["name"] == "node2"],
                             [{"Pacemaker.rack": "r17", "Pacemaker.db_password": "", "Pacemaker.url": ""}])

    def change_at_random(self, chance: random.Random) -> None:
        for _ in range(3):
            load = {name: str(chance.randrange(3)) for name in chance.sample(["rack", "load"], chance.randrange(3))}
            self.report_all(chance.choice("12"), load, chance.choice(["Online", "Failed"]))
            self.forecast(groups=[fate(name, "node1", chance.choice(["node2", None]))
                                  for name in chance.sample(["db", "web"], chance.randrange(3))])

    def test_a_snapshot_and_its_events_equal_a_later_one(self) -> None:
        self.start()
        seen = self.assert_events_keep_snapshots_true(self.change_at_random)
        self.assertLessEqual({"resource.role", "group.at-risk", "node.private-property",
                              "group.owner-node", "incident.began"}, seen)


if __name__ == "__main__":
    main()
