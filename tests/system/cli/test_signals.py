#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The programs work whatever signal dispositions and masks they inherit."""

import os
import re
import signal
import sys

from commands import CLUSPORT, CommandTest, Service
from files import read, write, write_script
from harness import BUILD, LIMIT, SOURCE, main, until
from webhook import NOTIFY, notify_environment

# This prefix runs a command with all signals ignored and blocked.
DEAF = [sys.executable, "-c", """
import os, signal, sys
for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
    signal.signal(number, signal.SIG_IGN)
signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
os.execv(sys.argv[1], sys.argv[1:])"""]


def signals_in(status, field):
    """Returns the standard signals in a field of /proc/PID/status."""
    bits = int(re.search(field + r":\s*(\w+)", status)[1], 16)
    return {number for number in range(1, 32) if bits >> (number - 1) & 1}


class DeafService(Service):
    prefix = DEAF


class Signals(CommandTest):
    service_class = DeafService

    def test_the_service_gets_the_results_of_agents(self):
        script = self.scripted("app", '[ "$1" != Online ] || cat /proc/self/status >"$0.on"')
        self.done("resource", "online", "app", "--wait")
        self.assertEqual([signals_in(read(script + ".on"), field) for field in ("SigIgn", "SigBlk")], [set(), set()])

    def test_hooks(self):
        watch = self.spawn_program(*DEAF, CLUSPORT, "watch", "--since", "0", "--count", "1", "--exec", "cat /proc/self/status; exit 3")
        status, errors = watch.communicate(timeout=LIMIT)
        self.assertRegex(errors, r"\b3\b")
        self.assertFalse(signals_in(status, "SigBlk"))
        self.assertFalse(signals_in(status, "SigIgn") & {signal.SIGINT, signal.SIGTERM, signal.SIGPIPE, signal.SIGCHLD})

    def test_a_watch_survives_a_hangup_and_can_be_ended(self):
        watch = self.spawn_program(*DEAF, CLUSPORT, "watch")
        self.await_port(watch)
        watch.send_signal(signal.SIGHUP)
        watch.terminate()
        self.assertEqual(watch.wait(LIMIT), -signal.SIGTERM)

    def test_a_closed_pipe_is_an_error(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        for command in ["status"], ["watch", "--since", "0"]:
            self.assertEqual(self.spawn_program(*DEAF, CLUSPORT, *command, stdout=writer).wait(LIMIT), 1, command)

    def test_a_report_is_read(self):
        if not os.path.exists(f"{BUILD}/src/replay/clusport-replay"):
            self.skipTest("clusport-replay is not built")
        # The checker of promises knows only services that the tests start.
        process = self.spawn_program(*DEAF, CLUSPORT, "history", "--from", f"{SOURCE}/tests/system/cli/report.tar.bz2",
                                     env={**os.environ, "LD_PRELOAD": ""})
        self.assertIn("node1 was lost", "".join(process.communicate(timeout=LIMIT)))

    def test_the_notifier(self):
        folder = self.service.folder
        write_script(f"{folder}/sendmail", "cat >/dev/null; exit 65")
        command = [*DEAF, NOTIFY, "mail", "--config", write(f"{folder}/notify", "MAIL=a@example.org\n")]
        environment = notify_environment(os.environ, folder)
        self.assertEqual(self.spawn_program(*command, "--test", env=environment).wait(LIMIT), 1)
        notifier = self.spawn_program(*command, env=environment)
        until(lambda: any("incident." in (port["kinds"] or "") for port in self.json("ports")["ports"]))
        self.assertIn(signal.SIGHUP, signals_in(read(f"/proc/{notifier.pid}/status"), "SigIgn"))
        notifier.terminate()
        self.assertEqual(notifier.wait(LIMIT), 0)


if __name__ == "__main__":
    main()
