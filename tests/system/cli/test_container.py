#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The command line in a small container: as process 1, and without locale files. Root."""

import json
import os
import signal
import subprocess

from commands import CLUSPORT, CommandTest
from files import read
from harness import LIMIT, main, until
from namespaces import need_namespaces

# A test that runs in the background ignores some signals, and so does unshare 2.36.
CONTAINER = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "env", "--default-signal",
             "sh", "-c", 'mount -t tmpfs none /usr/lib/locale; exec "$@"', "sh", CLUSPORT]
NAME = "Bücher-日本-𝄞"


class Container(CommandTest):
    def inside(self, *arguments: str) -> str:
        result = subprocess.run([*CONTAINER, *arguments], capture_output=True, encoding="utf-8",
                                timeout=LIMIT, check=False)
        self.assertEqual((result.returncode, result.stderr), (0, ""), arguments)
        return result.stdout

    def listening(self, *arguments: str, **options: int) -> tuple[subprocess.Popen[str], int]:
        """Returns the container and its process 1, when that has a port."""
        container = self.spawn_program(*CONTAINER, *arguments, **options)
        children = f"/proc/{container.pid}/task/{container.pid}/children"
        until(lambda: any(str(port["pid"]) in read(children).split()
                          for port in self.json("ports")["ports"]))
        return container, int(read(children))

    def test_signals_end_process_1(self) -> None:
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT:
            for command in ["watch"], ["wait", "--for", "state=online", "group", self.group]:
                container, pid = self.listening(*command)
                os.kill(pid, number)
                self.assertEqual(container.wait(LIMIT), 128 + number, command)

    def test_top_ends(self) -> None:
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        container, pid = self.listening("top", stdin=slave, stdout=slave)
        os.read(master, 1)  # top has taken the terminal
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(container.wait(LIMIT), 128 + signal.SIGTERM)

    def test_a_watch_ends_with_its_reader(self) -> None:
        container, _ = self.listening("watch")
        assert container.stdout
        container.stdout.close()
        self.assertEqual(container.wait(LIMIT), 128 + signal.SIGPIPE)

    def test_a_hook_completes_its_event(self) -> None:
        revision = self.revision()
        position = f"{self.service.folder}/position"
        self.dummy("new")
        watch = self.spawn_program(*CONTAINER, "watch", "--since", str(revision), "--position",
                                   position, "--exec", "kill 1; echo $CLUSPORT_REVISION")
        self.assertEqual(watch.communicate(timeout=LIMIT), (f"{revision + 1}\n", ""))
        self.assertEqual(watch.returncode, 128 + signal.SIGTERM)
        resumed = self.lines("watch", "--position", position, "--count", "1")
        self.assertEqual(resumed[0]["revision"], revision + 2)

    def test_names_need_no_locale(self) -> None:
        watch = "watch", "--since", str(self.revision()), "--count", "1", "--object", "group/" + NAME
        self.inside("group", "create", NAME)
        self.assertEqual(self.show(NAME, "group")["name"], NAME)
        self.assertEqual(json.loads(self.inside(*watch, "--format", "json"))["name"], NAME)
        self.assertEqual(self.inside(*watch, "--exec", 'echo "$CLUSPORT_NAME"'), NAME + "\n")
        for command in watch, ("group", "list"), ("top", "-1"):
            self.assertIn(NAME, self.inside(*command))


if __name__ == "__main__":
    need_namespaces("--mount", "--pid", "--fork")
    main()
