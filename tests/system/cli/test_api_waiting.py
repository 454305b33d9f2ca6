#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""/api/v1/objects with an ETag: a request waits until the objects differ."""

import http.client
import json
import select
import signal
from contextlib import closing

from commands import DUMMY, CliTest
from gateway import Gateway
from harness import LIMIT, main, until
from scripted_adapter import PacemakerTest, group, resource


class Requests:
    def request(self, query, tag=None):
        """Returns the connection, without waiting for the answer."""
        connection = http.client.HTTPConnection("127.0.0.1", self.gateway.port, timeout=LIMIT)
        self.enterContext(closing(connection))
        connection.request("GET", f"/api/v1/objects?{query}",
                           headers={} if tag is None else {"If-None-Match": tag})
        return connection

    def receive(self, connection, status=200):
        """Returns the ETag and the document."""
        with connection.getresponse() as response:
            body = response.read()
        self.assertEqual(response.status, status, body)
        return response.getheader("ETag"), json.loads(body) if body else None

    def ask(self, query, tag=None, status=200):
        return self.receive(self.request(query, tag), status)

    def begin_wait(self, query, tag):
        """Returns a connection that waits at a port which has the state of the tag."""
        self.ask(f"{query}&wait=0.01", tag, 304)
        return self.request(f"{query}&wait=3600", tag)

    def ask_until_current(self, query):
        return self.receive(until(lambda: self.request_unless_refused(query)))

    def request_unless_refused(self, query):
        return self.gateway.get(f"/api/v1/objects?{query}")[0] == 200 and self.request(query)


def descriptions(document):
    return [each["common"]["Description"] for each in document["objects"]]


class OneMachine(Requests, CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.do("group create web", "group create other")
        self.gateway = Gateway(self, max_files=490)  # room for 100 readers

    def test_the_tag_stands_for_the_objects(self):
        tag, first = self.ask("group=web")
        self.do("group set other Description=unrelated")
        same, later = self.ask("group=web")
        self.assertEqual((same, later["revision"] > first["revision"]), (tag, True))
        for tags in tag, tag.removeprefix("W/"), f'"other", {tag}', "*":
            self.assertEqual(self.ask("group=web", tags, 304), (tag, None))
        self.assertEqual(self.ask("group=web&wait=60"), (tag, later))
        self.assertEqual(self.ask("group=web&wait=60", '"other"'), (tag, later))
        self.do("group set web Description=shop")
        self.assertNotEqual(self.ask("group=web", tag)[0], tag)
        self.do("group set web Description=")
        self.gateway = Gateway(self)
        self.ask("group=web", tag, 304)

    def test_a_request_waits_for_its_own_objects(self):
        tag, _ = self.ask("group=web")
        waiting = self.begin_wait("group=web", tag)
        self.do("group set other Description=unrelated")
        self.assertEqual(self.ask("group=web&wait=3", tag, 304), (tag, None))
        self.do(f"resource create app --group web {DUMMY} --unchecked db_password=hunter2")
        answer = self.receive(waiting)
        self.assertEqual(answer, self.ask("group=web"))
        self.assertEqual(answer[1]["objects"][1]["properties"]["db_password"], "")

    def test_no_answer_is_older_than_its_request(self):
        """The shared port holds each change back for a burst."""
        tag, _ = self.ask("group=web")
        self.begin_wait("group=web", tag)
        for query in "wait=0.01", "wait=60":
            self.do(f"group set web Description={query}")
            self.assertEqual(descriptions(self.ask("group=web&wait=60")[1]), [query])
            tag, document = self.ask(f"group=web&{query}", tag)
            self.assertEqual(descriptions(document), [query])

    def test_a_return_to_the_state_of_the_port(self):
        """Within one burst, the client reads a state that the shared port never has."""
        first, _ = self.ask("group=web")
        self.ask("group=web&wait=0.01", first, 304)
        self.do("group set web Description=briefly")
        waiting = self.begin_wait("group=web", self.ask("group=web")[0])
        self.do("group set web Description=")
        self.assertEqual(self.receive(waiting)[0], first)

    def test_requests_share_a_port_and_the_slots_of_streams(self):
        def count_ports():
            return len(self.json("ports")["ports"])

        tag, _ = self.ask("group=web")
        self.ask("group=web&wait=0.01", tag, 304)
        ports = count_ports()
        waiting = {c.sock: c for c in (self.request("group=web&wait=3600", tag) for _ in range(101))}
        refused, = select.select(waiting, [], [], LIMIT)[0]
        self.assertIn("too many", self.receive(waiting.pop(refused), 503)[1]["error"])
        self.assertEqual(self.gateway.get("/api/v1/events")[0], 503)
        self.ask("group=web", tag, 304)
        self.assertLess(count_ports(), ports + 10)  # the server's own ports may begin late
        waiting.popitem()[1].close()
        until(lambda: self.gateway.get("/api/v1/objects?wait=1")[0] == 200)
        self.do("group set web Description=shop")
        self.assertEqual([descriptions(self.receive(c)[1]) for c in waiting.values()],
                         [["shop"]] * 99)

    def test_a_service_that_stops_or_hangs(self):
        tag, _ = self.ask("group=web")
        for interrupt, resume in (
                (self.service.stop, self.service.start),
                (lambda: self.service.process.send_signal(signal.SIGSTOP),
                 lambda: self.service.process.send_signal(signal.SIGCONT))):
            waiting = self.begin_wait("group=web", tag)
            interrupt()
            try:
                self.receive(waiting, 503)
                self.ask("group=web&wait=3600", tag, 503)
                self.ask("group=other&wait=3600", tag, 503)
            finally:
                resume()
            self.assertEqual(self.ask_until_current("group=web&wait=1")[0], tag)

    def test_a_request_does_not_hold_the_server_up(self):
        self.begin_wait("group=web", self.ask("group=web")[0])
        self.ask("group=web")
        self.assertEqual(self.gateway.end(), 0)

    def test_waiting_requests_are_answered_at_the_end(self):
        tag, _ = self.ask("group=web")
        self.ask("group=web&wait=0.01", tag, 304)
        connections = [self.request("group=web&wait=3600", tag) for _ in range(101)]
        waiting = {c.sock: c for c in connections}
        refused, = select.select(waiting, [], [], LIMIT)[0]  # so the server has all the others
        self.receive(waiting.pop(refused), 503)
        self.assertEqual(self.gateway.end(), 0)
        for connection in waiting.values():
            self.assertIn("shutting down", self.receive(connection, 503)[1]["error"])

    def test_wrong_parameters(self):
        for query in ("wait=soon", "wait=-1", "wait=3601", "wait=", "wait=1&wait=1",
                      "wait=1&object=registry", "wait=1&group=" + "*" * 17000):
            self.ask(query, '"a"', 400)


class Pacemaker(Requests, PacemakerTest):
    def test_without_quorum(self):
        self.start(groups=[group("web", owner="2")], resources=[resource("page", "web", node="2")])
        self.gateway = Gateway(self)
        tag, _ = self.ask_until_current("group=web&wait=1")
        waiting = self.begin_wait("group=web", tag)
        self.report(quorate=False)
        self.assertIn("no-quorum", self.receive(waiting, 503)[1]["error"])
        for query, tags in ("wait=60", tag), ("wait=60", None), ("wait=0", None), ("", tag):
            self.ask(f"group=web&{query}", tags, 503)
        stale_tag, document = self.ask("group=web")
        self.assertEqual((document["stale"], document["stale_reason"]), (True, "no-quorum"))
        self.report(quorate=True)
        self.ask_until_current("group=web&wait=1")
        self.assertFalse(self.ask("group=web&wait=3600", stale_tag)[1]["stale"])


if __name__ == "__main__":
    main()
