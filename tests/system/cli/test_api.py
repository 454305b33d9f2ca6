#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""/api/v1/ of `clusport serve`. Each answer is validated against the description that the server gives."""

import json
import os
import signal

import jsonschema

from commands import DUMMY, CliTest
from gateway import Gateway, next_event
from harness import main, until
from scripted_adapter import NODES, PacemakerTest, fate, group, guid, resource


def close_records(schema):
    """Forbids fields that the description lacks. Clients must accept them, but this release must describe all of its own."""
    if isinstance(schema, dict):
        if "required" in schema and "properties" in schema:
            schema["additionalProperties"] = False
        for key, value in schema.items():
            if key != "allOf":
                close_records(value)
            else:  # its parts describe one object together
                close_records(list(value[1]["properties"].values()))
    elif isinstance(schema, list):
        for item in schema:
            close_records(item)


class Api(Gateway):
    def __init__(self, test, **options):
        super().__init__(test, **options)
        self.test = test
        self.description = json.loads(self.get("/api/v1/openapi.json")[1])
        close_records(self.description["components"])

    def content(self, route, status):
        return self.description["paths"]["/api/v1/" + route.partition("?")[0]]["get"]["responses"][str(status)]["content"]

    def validate(self, value, schema):
        jsonschema.Draft202012Validator({**schema, "components": self.description["components"]}).validate(value)
        return value

    def ask(self, route, status=200, **headers):
        with self.open("/api/v1/" + route, **headers) as response:
            self.test.assertEqual(response.status, status, route)
            return self.validate(json.load(response), self.content(route, status)[response.getheader("Content-Type")]["schema"])

    def stream(self, query="", **headers):
        response = self.test.enterContext(self.open("/api/v1/events?" + query, **headers))
        self.test.assertEqual((response.status, response.getheader("Content-Type")), (200, "text/event-stream"), query)
        return response

    def next(self, stream):
        """Returns the id, the type and the data of the next message."""
        message = next_event(stream)
        self.validate(message[2], self.content("events", 200)["text/event-stream"]["x-events"][message[1] or "message"])
        return message

    def past(self, stream):
        """Returns the messages from `begin` to `caught-up`."""
        messages = [self.next(stream)]
        while messages[-1][1] != "caught-up":
            messages.append(self.next(stream))
        self.test.assertEqual(messages[0][1], "begin")
        return messages

    def events(self, query, **headers):
        return [data for _, kind, data in self.past(self.stream(query, **headers)) if not kind]


class OneMachine(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.api = Api(self)

    def test_the_description(self):
        schemas = self.api.ask("openapi.json")["components"]["schemas"]
        for schema in schemas.values():
            jsonschema.Draft202012Validator.check_schema(schema)
        self.assertLessEqual({"resource.state", "incident.ended"}, {name for name in schemas if "." in name} & set(self.done("watch", "--kinds").split()))
        for kind in (name for name in schemas if name.endswith("-property")):
            self.assertEqual(schemas[kind]["allOf"][1]["properties"]["new"].get("type"), "object")
        self.do("group create web")
        event = self.api.events("since=0&filter=group.added")[-1]
        for wrong in {"kind": "group.none"}, {"revision": "1"}, {"more": 1}, {"kind": "incident.ended", "new": {"downtime_ms": "1"}}:
            with self.assertRaises(jsonschema.ValidationError):
                self.api.validate({**event, **wrong}, {"$ref": "#/components/schemas/Event"})

    def test_answers_are_those_of_the_command_line(self):
        self.do("group create web", f"resource create app --group web {DUMMY}", "registry set '' answer 42 --type qword",
                "group set web Description=shop", *["group online web --wait", "group offline web --wait --reason update"] * 2)
        until(lambda: len(self.history("--filter", "incident.ended")) == 2)
        for route, command in ("status", "status"), ("check?wait=10s", "check"), ("incidents", "history"):
            self.assertEqual(self.api.ask(route), self.json(command))
        self.assertEqual(self.api.events("since=0"), self.history())
        self.assertEqual(self.api.events("initial=1"), self.lines("watch", "--initial", "--timeout", "0"))
        for query, ids in {"name=APP": [1, 2], "name=other": [], "id=1": [1], "limit=1": [2], "since=1d": [1, 2], "until=1d": [],
                           "since=9999-01-01T00:00:00.000Z": [], "since=2020-01-01T00:00:00+01:00": [1, 2], "outages=1": []}.items():
            self.assertEqual([incident["id"] for incident in self.api.ask("incidents?" + query)["incidents"]], ids, query)
        self.assertEqual(["steps" in self.api.ask(f"incidents?steps={flag}")["incidents"][0] for flag in (0, 1)], [False, True])

    def test_a_stream_says_whether_it_is_current(self):
        streams = [self.api.stream(f"{start}&filter=node.*,port.*") for start in ("initial=1", "since=0", "follow=1")]
        for stream in streams:
            self.assertNotIn("current", [kind for _, kind, _ in self.api.past(stream)])
            self.assertEqual(self.api.next(stream)[1], "current")
        self.service.kill()
        for stream in streams:
            _, kind, data = self.api.next(stream)
            self.assertEqual((kind, data["new"]), ("stale", "disconnected"))

    def test_wrong_parameters(self):
        for route in ("status?a=1", "check?wait=1h", "check?wait=soon", "incidents?limit=0", "incidents?id=-1", "incidents?name=%ff",
                      "incidents?%ff=1", "incidents?name=", "incidents?since=soon", "incidents?since=1d&until=2d", "incidents?steps=2",
                      "incidents?id=1&id=2", "events?filter=no.such", "events?filter=group.*,", "events?object=thing/a",
                      "events?object=group/%ff", "events?since=soon", "events?since=1@", "events?since=9999-01-01",
                      "events?since=1&initial=1", "events?group=" + "*" * 17000, "events?" + "object=group&" * 65):
            self.api.ask(route, 400)
        self.api.ask("events", 400, Last_Event_ID="1")  # this id names no history

    def test_selection(self):
        since = self.revision()
        self.do("group create a", "group create b", f"resource create r --group b {DUMMY}", "group delete a")
        for query, wanted in {
                "filter=group.deleted&filter=resource.added,node.state": ["resource.added r", "group.deleted a"],
                "filter=group.added,group.deleted&object=group/A": ["group.added a", "group.deleted a"],
                "filter=group.added,resource.added&object=group/b&object=resource": ["group.added b", "resource.added r"],
                "filter=group.added,group.deleted&group=A*": ["group.added a", "group.deleted a"],
                "filter=resource.added&group=b&type=ocf:*": ["resource.added r"],
                "filter=resource.added&group=b&type=Generic*": [],
                "filter=quorum.state": []}.items():
            self.assertEqual([f"{e['kind']} {e['name']}" for e in self.api.events(f"since={since}&{query}")], wanted, query)
        self.assertEqual(self.api.events("since=1h"), self.history())
        for zone in "Z", "+01:00", "%2B01:00", "-05:00":
            self.assertEqual(self.api.events(f"since=2020-01-01T00:00:00.000{zone}"), self.history())

    def test_a_list_and_then_its_stream(self):
        self.do("group create web", "group create none", "group set web Description=shop",
                f"resource create app --group web {DUMMY} --unchecked fake=1 db_password=hunter2")
        found = self.api.ask("objects?group=web")
        group, app = found["objects"]
        self.assertEqual((found["revision"], found["stale"], group["common"]["Description"]), (self.revision(), False, "shop"))
        self.assertEqual([app[key] for key in ("object", "name", "state", "group", "parent", "owner")],
                         ["resource", "app", "Offline", "web", group["id"], "node1"])
        self.assertEqual((app["properties"]["fake"], app["properties"]["db_password"]), ("1", ""))
        self.assertEqual(self.show("app")["properties"]["db_password"], "hunter2")  # the server's user may read it
        everything = self.api.ask("objects")
        self.assertLessEqual({"cluster", "node", "group", "resource", "resource-type"}, {o["object"] for o in everything["objects"]})
        self.assertNotIn("hunter2", json.dumps(everything))
        for query in "group=missing", "object=resource&group=none":
            self.assertEqual(self.api.ask("objects?" + query), {**found, "objects": []})
        self.do("resource set app fake=2")
        self.assertEqual([e["new"] for e in self.api.events(f"group=web&since={found['since']}")], [{"fake": "2"}])
        for query in "object=thing", "object=registry", "object=quorum", "filter=node.*", "group=%ff", "group=" + "*" * 17000:
            self.api.ask("objects?" + query, 400)

    def test_a_list_keeps_texts_that_look_like_json(self):
        name, text = 'a","id":"b}', '\\"},]{[":\x1b\u202eü\n\\'
        self.done("group", "create", name)
        self.done("group", "set", name, f"Description={text}")
        self.done("group", "set", "--unchecked", name, f'new":{{={text}')
        group, = self.api.ask("objects?group=a*")["objects"]
        self.assertEqual((group["name"], group["state"]), (name, "Offline"))
        compact = self.api.get("/api/v1/objects?group=a*&wait=0")[1]
        self.assertEqual((json.loads(compact)["objects"], "\u202e" in compact), ([group], False))
        self.assertEqual((group["common"]["Description"], group["properties"]['new":{']),
                         (text, text))

    def test_neighbours_have_their_own_properties(self):
        settings = ["Priority=2000", "Priority=2000", "LockedFromMoving=1", "Description=x",
                    "AntiAffinityClassNames=x", "CCFEpoch=7", "CCFEpoch=7", "Priority=2000"]
        for i, setting in enumerate(settings):
            self.do(f"group create n{i}", f"group set n{i} {setting}")
        self.assertEqual(self.api.ask("objects?group=n*")["objects"],
                         [self.api.ask(f"objects?group=n{i}")["objects"][0]
                          for i in range(len(settings))])

    def test_a_selection_is_entered_and_left(self):
        self.do("group create a", "group create b", f"resource create r --group a {DUMMY}")
        self.assertNotIn("warning", self.api.past(self.api.stream("filter=resource.state&group=a"))[0][2])
        stream = self.api.stream("initial=1&filter=resource.state&group=b")
        begin, _ = self.api.past(stream)
        self.assertEqual(begin[2]["warning"], "the selection matches nothing at present")
        self.do("resource move r --group b", "group rename b c", "resource move r --group a")
        self.assertEqual([(e["kind"], e["name"], e["selection"]) for _, _, e in (self.api.next(stream), self.api.next(stream))],
                         [("resource.owner-group", "r", "entered"), ("group.common-property", "c", "left")])

    def test_names_are_those_at_the_time_of_the_event(self):
        live = self.api.stream("filter=resource.added")
        self.api.past(live)
        self.do("group create old", f"resource create a --group old {DUMMY}", "group rename old new", f"resource create b --group new {DUMMY}")
        self.assertEqual([self.api.next(live)[2]["group"] for _ in "ab"], ["old", "new"])
        self.assertEqual([event["group"] for event in Api(self).events("since=0&filter=resource.added")], ["old", "new"])

    def test_initial_state_marker_and_changes_through_a_restart(self):
        self.do("group create a")
        query = "initial=1&filter=group.added&object=group/a&object=group/b&object=group/c"
        stream = self.api.stream(query)
        begin, state, marker = self.api.past(stream)
        history = begin[2]["history"]
        self.assertEqual((begin[0], begin[2]["initial"], state[0], state[2]["name"], marker[0]),
                         (None, True, None, "a", f"{self.revision()}@{history}"))
        for how, name in (signal.SIGKILL, "b"), (signal.SIGTERM, "c"):
            self.service.restart(how)
            self.do(f"group create {name}")
            event_id, _, event = self.api.next(stream)
            self.assertEqual((event_id, event["name"]), (f"{event['revision']}@{history}", name))
        self.assertEqual([event["name"] for event in self.api.events(query, Last_Event_ID=marker[0])], ["b", "c"])
        self.assertEqual(self.api.events(f"filter=group.added&since={event_id}"), [])
        self.do("group create other")
        heartbeat = f"id: {self.revision()}@{history}\n".encode()
        until(lambda: stream.readline() == heartbeat)

    def test_a_stream_that_does_not_follow(self):
        self.do("group create stored")
        for start, names in ("", []), ("&since=0", ["stored"]), ("&initial=1", ["stored"]):
            stream = self.api.stream("follow=0&filter=group.added&object=group/stored" + start)
            self.assertEqual([data["name"] for _, kind, data in self.api.past(stream) if not kind], names)
            self.assertEqual(stream.readline(), b"")

    def test_another_history(self):
        stream = self.api.stream()
        old = self.api.past(stream)[-1]
        self.assertEqual(self.api.ask("events?since=999999", 410)["reason"], "not-reached")
        self.service.end(signal.SIGKILL)
        os.rename(self.service.state, self.service.state + ".old")
        self.service.start()
        self.do("group create a", "group create b")  # the new history has the old revision too
        lost_id, kind, lost = self.api.next(stream)
        self.assertEqual((lost_id, kind, stream.read()), (None, "lost", b""))
        for route, headers in ("events?initial=1", {"Last_Event_ID": old[0]}), (f"events?since={old[0]}", {}):
            gone = self.api.ask(route, 410, **headers)
            self.assertEqual((gone["reason"], gone["history"]), ("other-history", lost["history"]))

    def test_a_position_that_is_no_longer_stored(self):
        old = self.api.past(self.api.stream())[-1][0]
        self.service.stop()
        self.service.options = ["--keep-changes", "3"]
        self.service.start()
        self.do(*(f"group create g{i}" for i in range(10)))
        self.service.restart(signal.SIGTERM)  # the shared memory still had the changes
        for query, headers in ("", {"Last_Event_ID": old}), ("since=0", {}), ("since=1d&filter=quorum.state", {}):
            gone = self.api.ask("events?" + query, 410, **headers)
            self.assertEqual(gone["reason"], "not-stored")
        self.assertEqual(self.api.events("since=" + gone["next"])[-1]["revision"], self.revision())

    def test_without_a_service(self):
        last = self.api.past(self.api.stream())[-1][0]
        self.service.stop()
        for route in "status", "check", "incidents", "events":
            self.api.ask(route, 503)
        stream = self.api.stream(Last_Event_ID=last)  # after any other status an EventSource would not try again
        self.assertEqual((self.api.next(stream)[:2], stream.read()), ((last, "unavailable"), b""))

    def test_a_reader_that_stalls_delays_nobody(self):
        stalled, reader = (self.api.stream("filter=registry.value") for _ in range(2))
        self.api.past(reader)
        values = [str(i) * 100000 for i in range(10)]  # far more than the sockets hold
        for value in values:
            self.done("registry", "set", "", "long", value)
            self.assertEqual(self.api.next(reader)[2]["new"], value)
        self.api.past(stalled)
        self.assertEqual([self.api.next(stalled)[2]["new"] for _ in values], values)


class Pacemaker(PacemakerTest):
    def test_a_lost_node(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("page", "web", node="2")])
        api = Api(self)
        reason = {"kind": "failures", "node": "node3", "text": "page failed twice", "time": "2020-12-03T23:30:00.000Z", "remedy": None}
        self.forecast(groups=[fate("web", "node2", "node3")])
        self.forecast(groups=[fate("web", "node2", None, reasons=[reason], would_stop=["db"])], warnings=[{**reason, "node": None}])
        self.assertEqual([api.ask(route)["groups"][0]["at_risk"] for route in ("check", "status")], [True, True])
        lost = {"cause": "node-lost", "planned": False, "summary": "node2 was lost", "node": "2", "key": "loss", "advice": "Start node2.",
                "steps": [{"kind": "notice", "text": "Corosync noticed it", "ago_ms": 0, "duration_ms": 3, "estimated": True}]}
        self.causes = dict.fromkeys(["2", guid("web")], lost)
        self.report(nodes=[{**NODES[1], "state": "Down"}])
        self.report_web("Offline", "2")
        until(lambda: self.history("--filter", "incident.began"))
        self.assertIsNone(api.ask("incidents")["incidents"][0]["ended"])
        for error in "timed out", "":
            self.send(report="fenced", id="f" + error, node="node2", action="reboot", succeeded=not error, error=error, reason="it is gone",
                      executor="node1", origin="node3", client="pacemaker-controld", ago_ms=0, duration_ms=10)
        self.report_web("Online", "3")
        until(lambda: self.history("--filter", "incident.ended"))
        self.assertEqual((api.ask("incidents")["incidents"][0]["to"], api.ask("incidents?outages=1")["incidents"][0]["node"]), ("node3", "node2"))
        self.assertLessEqual({"group.at-risk", "incident.began", "incident.ended", "node.fenced", "node.fencing-failed"},
                             {event["kind"] for event in api.events("since=0")})
        stream = api.stream("filter=quorum.state")
        api.past(stream)
        self.report(quorate=False)
        until(lambda: api.next(stream)[1] == "quorum-lost")
        self.assertTrue(api.ask("status")["stale"])
        late = api.past(api.stream("initial=1&filter=cluster.*,port.*"))
        self.assertEqual([kind or "state" for _, kind, _ in late], ["begin", "stale", "state", "caught-up"])


if __name__ == "__main__":
    main()
