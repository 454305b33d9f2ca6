#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The examples for curl, Go and Node get each event once, through restarts of the service and of the server."""

import json
import os
import signal
import subprocess

from commands import CliTest
from gateway import Gateway
from harness import BUILD, LIMIT, SOURCE, main, need, version_of


class Examples(CliTest):
    def test_restarts(self):
        service = self.new_service()
        service.start()
        env = {"PATH": os.environ["PATH"], "GOCACHE": f"{BUILD}/go-cache", "GOPATH": service.folder, "GOPROXY": "off", "CGO_ENABLED": "0"}
        subprocess.run(["go", "build", "-o", f"{service.folder}/events", f"{SOURCE}/examples/events.go"], env=env, check=True)
        self.do("group create first")
        gateway = Gateway(self)
        url = gateway.url + "api/v1/events?initial=1&filter=group.added"
        commands = [[f"{SOURCE}/examples/events.sh"], [f"{service.folder}/events"]]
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
