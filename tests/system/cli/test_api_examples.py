#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The examples for HTTP stay right through restarts of the service and of the server."""

import json
import os
import signal
import subprocess
from pathlib import Path

from commands import DUMMY, CliTest
from gateway import Gateway
from harness import BUILD, LIMIT, SOURCE, main, need, until, version_of


class Examples(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.env = {"PATH": os.environ["PATH"], "GOCACHE": f"{BUILD}/go-cache",
                    "GOPATH": self.service.folder, "GOPROXY": "off", "CGO_ENABLED": "0"}

    def build_go(self, name):
        program = f"{self.service.folder}/{name}"
        subprocess.run(["go", "build", "-o", program, f"{SOURCE}/examples/{name}.go"],
                       env=self.env, check=True)
        return program

    def test_a_file_follows_the_groups(self):
        def expect(*names):
            until(lambda: file.exists() and file.read_text() == "".join(f"{n} node1\n" for n in names))

        def start(name):
            self.do(f"group create {name}", f"resource create {name}-app --group {name} {DUMMY}",
                    f"group online {name} --wait")

        file, gateway = Path(self.service.folder, "not-yet/owners"), Gateway(self)
        start("web-1")
        start("other")
        url = gateway.url + "api/v1/objects?object=group/web-*&wait=60"
        program = self.spawn_program(self.build_go("reconcile"), url, file, env=self.env)
        self.assertIn("no such file", program.stderr.readline())
        file.parent.mkdir()
        expect("web-1")  # it has tried again without a change
        self.do("group rename other web-2")
        expect("web-1", "web-2")
        self.service.restart()
        self.assertEqual(gateway.end(), 0)
        self.do("group offline web-1 --wait")
        Gateway(self, "--listen", f"127.0.0.1:{gateway.port}")
        expect("web-2")

    def test_each_event_comes_once(self):
        service, env = self.service, self.env
        self.do("group create first")
        gateway = Gateway(self)
        url = gateway.url + "api/v1/events?initial=1&filter=group.added"
        commands = [[f"{SOURCE}/examples/events.sh"], [self.build_go("events")]]
        with self.subTest("events.mjs"):
            if version_of("node") < (26,):
                self.skipTest("this example needs Node.js 26, which Debian lacks")
            commands.append(["node", f"{SOURCE}/examples/events.mjs"])
        programs = [self.spawn_program(*command, url, env=env) for command in commands]

        def expect(*names):
            for program in programs:
                self.assertEqual([json.loads(program.stdout.readline())["name"] for _ in names], list(names), program.args)

        expect(*(event["name"] for event in self.lines("watch", "--initial", "--timeout", "0", "--filter", "group.added")))
        service.restart()
        self.done("group", "create", "after: a\\restart \u2028é")
        expect("after: a\\restart \u2028é")

        self.assertEqual(gateway.end(), 0)
        self.do("group create missed")
        gateway = Gateway(self, "--listen", f"127.0.0.1:{gateway.port}")
        self.do("group create last")
        expect("missed", "last")

        service.end(signal.SIGKILL)
        os.rename(service.state, service.state + ".old")
        service.start()
        for program in programs:
            output, errors = program.communicate(timeout=LIMIT)
            self.assertEqual((program.returncode, output, "410" in errors), (1, "", True), errors)


if __name__ == "__main__":
    need("curl", "go")
    main()
