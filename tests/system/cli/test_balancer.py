#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The checks of `clusport serve` for load balancers."""

import concurrent.futures
import json
import re
import shutil
import signal
import socket
import subprocess
import unittest
import urllib.parse

from commands import DUMMY, CliTest
from files import read, write
from gateway import Gateway
from harness import LIMIT, SOURCE, main, until
from scripted_adapter import PacemakerTest, group, guid, resource


def clone(kind: str, owner: str = "1") -> dict[str, object]:
    return group("db", owner=owner, kind=kind, private={"Pacemaker.kind": kind})


class Checks(Gateway):
    def ask(self, name: str, wanted: str = "online") -> str:
        """Returns "yes", or the reason of a 503."""
        status, text = self.get(f"/api/v1/groups/{urllib.parse.quote(name, safe='')}/{wanted}")
        assert status in (200, 503), (status, text)
        return "yes" if status == 200 else json.loads(text)["error"]

    def await_answer(self, pattern: str, name: str, wanted: str = "online") -> None:
        until(lambda: re.search(pattern, self.ask(name, wanted)), lambda: f"{pattern}, not {self.ask(name, wanted)}")


class OneMachine(CliTest):
    def setUp(self) -> None:
        self.service = self.new_service()
        self.service.start()
        self.do("group create web", f"resource create page --group web {DUMMY}", "group online web --wait")
        self.checks = Checks(self, stderr=subprocess.DEVNULL)
        self.checks.await_answer("yes", "web")

    def test_states_and_methods(self) -> None:
        route = "/api/v1/groups/web/online"
        for line, status in (f"GET {route}", 200), (f"HEAD {route}", 200), (f"OPTIONS {route}", 200), (f"POST {route}", 405), \
                            (f"GET {route}?a=1", 400), (f"GET {route}/", 404), ("GET /api/v1/groups/online", 404), \
                            ("GET /api/v1/groups/%ff/online", 503), ("OPTIONS /api/v1/status", 405):
            self.assertEqual(self.checks.status_of(line + " HTTP/1.0"), status, line)
        self.assertEqual(self.checks.ask("web", "promoted"), "web is no promotable clone")
        self.done("group", "offline", "web", "--wait")
        self.assertEqual(self.checks.ask("web"), "web is Offline on node1")

    def test_names(self) -> None:
        id_ = self.history("--filter", "group.added")[-1]["id"]
        self.assertEqual([self.checks.ask(name) for name in (id_, "WEB", "w*")], ["yes", "yes", "there is no such group"])
        for name in "a/online", "a b+c", "100%2F", "grün?#", "*":
            self.assertEqual(self.checks.ask(name), "there is no such group")
            self.done("group", "rename", id_, name)
            self.assertEqual(self.checks.ask(name), "yes")

    def test_each_of_many_requests_gets_its_own_answer(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(self.checks.ask, ["web", "other"] * 50))
        self.assertEqual(answers, ["yes", "there is no such group"] * 50)

    def test_a_frozen_service(self) -> None:
        self.service.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.service.process.send_signal, signal.SIGCONT)
        self.checks.await_answer("does not answer|no-answer", "web")
        late = Checks(self, stderr=subprocess.DEVNULL)
        self.assertNotIn("yes", [checks.ask("web") for checks in (self.checks, late, late)])
        self.service.process.send_signal(signal.SIGCONT)
        for checks in self.checks, late:
            checks.await_answer("yes", "web")

    def test_a_restart_and_a_new_cluster(self) -> None:
        self.service.kill()
        self.assertNotEqual(self.checks.ask("web"), "yes")
        self.service.start()
        self.checks.await_answer("yes", "web")
        self.done("group", "offline", "web", "--wait")
        self.service.stop()
        shutil.rmtree(self.service.state)
        self.service.start(node="other")
        self.do("group create web", f"resource create page --group web {DUMMY}", "group online web --wait")
        self.checks.await_answer("yes", "web")

    def test_a_server_of_several_nodes_refuses(self) -> None:
        gateway = Gateway(self, "--listen", "127.0.0.1:0", "--socket", f"{self.service.socket}:/none")
        self.assertEqual([gateway.get(f"/api/v1/{route}")[0] for route in ("status", "groups/web/online")], [200, 404])


def instances(*members: str, promoted: str = "", stopped: str = "") -> list[dict[str, object]]:
    return [resource(name, "db", "Offline" if name == stopped else "Online", node, instance=True,
                     promoted=name in promoted.split(), id=guid(member[0] + node))
            for member in members for node in "12" for name in [f"{member}@node{node}"]]


class Pacemaker(PacemakerTest):
    def test_clones_and_groups_elsewhere(self) -> None:
        self.start(groups=[group("web", owner="2"), clone("clone", owner="2")],
                   resources=[resource("page", "web", node="2"), *instances("log", "sql", promoted="log@node2 sql@node2")])
        checks = Checks(self)
        checks.await_answer("^web is Online on node2$", "web")
        self.assertEqual([checks.ask("db"), checks.ask("db", "promoted")], ["yes", "log@node1 is not promoted"])
        self.report(resources=instances("log", "sql", promoted="log@node1"))
        checks.await_answer("^sql@node1 is not promoted$", "db", "promoted")
        self.report(resources=instances("log", "sql", stopped="sql@node1"))
        checks.await_answer("^sql@node1 is not Online$", "db")
        self.report(resources=instances("log", "sql", promoted="log@node1 sql@node1"))
        checks.await_answer("yes", "db", "promoted")
        self.report(quorate=False)
        checks.await_answer("not current: no-quorum", "db", "promoted")

    def test_any_replica_of_a_bundle_counts(self) -> None:
        replicas = [resource("db-0", "db", "Offline", instance=True), resource("db-1", "db", node="2", instance=True)]
        self.start(groups=[clone("bundle")], resources=replicas)
        checks = Checks(self)
        checks.await_answer("^no instance is Online on node1$", "db")
        self.report(resources=[{**replicas[1], "node": "1"}])
        checks.await_answer("yes", "db")


@unittest.skipUnless(shutil.which("haproxy"), "this test needs haproxy; tools/setup installs it")
class Haproxy(PacemakerTest):
    def test_the_manuals_haproxy(self) -> None:
        self.start(groups=[clone("clone")], resources=instances("sql", promoted="sql@node1"))
        folder = self.service.folder
        subprocess.run("htpasswd -cbB passwords haproxy secret && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
                       "-nodes -subj /CN=node1 -out nodes.crt -keyout key", shell=True, cwd=folder, check=True, capture_output=True)
        gateway = Gateway(self, "--listen", "127.0.0.1:0", "--passwords", f"{folder}/passwords",
                          "--tls-cert", f"{folder}/nodes.crt", "--tls-key", f"{folder}/key")
        manual = read(f"{SOURCE}/docs/man/clusport-serve.1.md")
        text = re.sub(r".*node2.*\n", "", manual[manual.index("listen db\n"):].partition("```")[0])
        for theirs, ours in ((":5432\n    mode", f"{folder}/db\n    mode"), ("12587", str(gateway.port)), ("/etc/haproxy", folder),
                             ("192.0.2.1:5432", f"127.0.0.1:{gateway.port}"), ("inter 1s", "inter 1s fastinter 20ms"),
                             ("/db-clone/", "/db/")):
            self.assertIn(theirs, text)
            text = text.replace(theirs, ours)
        self.spawn_program("haproxy", "-db", "-f", write(f"{folder}/haproxy.cfg", f"global\n    stats socket {folder}/stats\n{text}"))

        def read_check() -> tuple[str, ...]:
            with socket.socket(socket.AF_UNIX) as stats:
                stats.settimeout(LIMIT)
                if stats.connect_ex(f"{folder}/stats"):
                    return ()
                stats.sendall(b"show stat\n")
                with stats.makefile() as answer:
                    row = next(line for line in answer if line.startswith("db,node1,")).split(",")
            return row[17], row[37]

        until(lambda: read_check() == ("UP", "200"), read_check)
        self.report(resources=instances("sql", promoted="sql@node2"))
        until(lambda: read_check() == ("DOWN", "503"), read_check)


if __name__ == "__main__":
    main()
