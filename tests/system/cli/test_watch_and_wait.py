#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport watch` and `clusport wait`, against a real service with real agents."""

import fcntl
import json
import os
import signal
import socket

from commands import CommandTest, outcome, run
from files import write
from harness import LIMIT, main


class WatchAndWait(CommandTest):
    def test_watch(self):
        revision = self.revision()
        name = self.dummy("watched")
        self.done("resource", "online", name, "--wait", "--timeout", "30s")
        seen = self.lines("watch", "--since", str(revision), "--count", "3", "--filter", "resource.*", "--object",
                          "resource/" + name, "--timeout", "30s")
        self.assertEqual([e["kind"] for e in seen], ["resource.added", "resource.state", "resource.state"])
        self.assertEqual([e.get("new") for e in seen][1:], ["OnlinePending", "Online"])
        self.assertEqual([e["revision"] for e in seen], sorted(e["revision"] for e in seen))
        for event in seen:
            self.assertEqual(event["name"], name)
            self.assertEqual(event["actor"]["node"], "node1")
        text = self.done("watch", "--since", str(revision), "--count", "1", "--filter", "resource.state")
        self.assertIn(name, text)
        self.assertIn("OnlinePending", text)

    def test_watch_tells_what_was(self):
        revision = self.revision()
        self.done("group", "create", "short-lived")
        self.done("group", "delete", "short-lived")
        text = self.history_text(since=revision)
        self.assertRegex(text, r"group\.deleted +short-lived +was Offline")

    def test_watch_initial(self):
        name = self.dummy("there")
        seen = self.lines("watch", "--initial", "--filter", "resource.*", "--object", "resource/" + name, "--count", "1")
        self.assertTrue(seen[0]["initial"])
        self.assertEqual(seen[0]["name"], name)
        self.assertIsNone(seen[0]["time"])
        self.assertNotIn("actor", seen[0])

    def test_watch_says_how_it_ended(self):
        """--initial with a timeout of 0 asks only for the current state, and succeeds. A longer timeout expires."""
        self.done("watch", "--initial", "--timeout", "0")
        self.assertEqual(run("watch", "--initial", "--timeout", "10ms").returncode, 124)
        self.assertEqual(run("watch", "--filter", "quorum.state", "--timeout", "10ms").returncode, 124)

    def test_watch_goes_on_over_a_restart(self):
        name = self.dummy("survivor")
        watcher = self.spawn("watch", "--format", "json", "--filter", "resource.state", "--object", "resource/" + name, "--count", "3")
        self.done("wait", "--for", "exists", "resource", name)
        self.await_port(watcher)
        self.done("resource", "online", name, "--wait", "--timeout", "30s")
        self.service.restart()
        self.done("resource", "offline", name)
        output, _ = watcher.communicate(timeout=LIMIT)
        self.assertEqual([json.loads(line)["new"] for line in output.splitlines()],
                         ["OnlinePending", "Online", "OfflinePending"])
        self.assertEqual(watcher.returncode, 0)

    def test_wait(self):
        name = self.dummy("waited")
        self.done("wait", "--for", "exists", "resource", name)
        self.done("wait", "--for", "state=offline", "resource", name)
        self.assertEqual(run("wait", "--for", "state=online", "resource", name, "--timeout", "10ms").returncode, 124)
        self.assertEqual(run("wait", "--for", "state=online", "resource", "never made").returncode, 3)
        waiter = self.spawn("wait", "--for", "state=online", "resource", name, "--timeout", "30s")
        self.done("resource", "online", name)
        self.assertEqual(waiter.wait(LIMIT), 0)
        self.done("resource", "offline", name, "--wait", "--timeout", "30s")
        waiter = self.spawn("wait", "--for", "deleted", "resource", name, "--timeout", "30s")
        self.done("resource", "delete", name)
        self.assertEqual(waiter.wait(LIMIT), 0)
        self.assertEqual(self.json("wait", "--for", "state=up", "node", "node1")["state"], "Up")
        self.refused(2, "wait", "resource", name)
        self.refused(2, "wait", "--for", "state=up", "cluster", "x")

    def test_wait_sees_a_state_that_is_soon_over(self):
        """The waiter is stopped meanwhile, as by a busy machine. It knows the object by its name or its id."""
        name = self.dummy("passing")
        for called in name, name.upper(), self.show(name)["id"]:
            waiter = self.spawn("wait", "--for", "state=onlinepending", "resource", called, "--timeout", "30s")
            self.await_port(waiter)
            waiter.send_signal(signal.SIGSTOP)
            self.done("resource", "online", name, "--wait")
            waiter.send_signal(signal.SIGCONT)
            self.assertEqual(waiter.wait(LIMIT), 0, called)
            self.done("resource", "offline", name, "--wait")

    def test_wait_follows_a_restart(self):
        """The first start fails, and the cluster tries again automatically."""
        name = "again"
        script = self.scripted(name, "[ $1 != Online ] || [ -f $0.tried ] || { touch $0.tried; exit 1; }")
        self.done("resource", "online", name, "--wait", "--timeout", "30s")
        self.done("resource", "offline", name, "--wait", "--timeout", "30s")
        os.remove(script + ".tried")
        self.done("resource", "set", name, "--common", "RestartThreshold=0")
        self.assertIn("Online gave exit code 1", self.refused(3, "resource", "online", name, "--wait", "--timeout", "30s"))

    def held(self, name, action):
        """Creates a resource whose action, Online or Offline, lasts until the returned function is called."""
        lock = open(self.scripted(name, f"[ $1 != {action} ] || flock $0 true"), encoding="ascii")
        self.addCleanup(lock.close)
        fcntl.flock(lock, fcntl.LOCK_EX)
        return lock.close

    def begin(self, *arguments):
        waiter = self.spawn(*arguments, "--wait")
        self.await_port(waiter)
        return waiter

    def assert_overtaken(self, waiter, by):
        output, errors = waiter.communicate(timeout=LIMIT)
        self.assertEqual((waiter.returncode, output), (3, ""), errors)
        self.assertIn(f": overtaken by a later request {by}\n", errors)

    def test_offline_overtakes_a_restart(self):
        release = self.held("restarted", "Offline")
        self.done("resource", "online", "restarted", "--wait")
        restart = self.begin("resource", "restart", "restarted")
        self.done("resource", "offline", "restarted")
        self.assert_overtaken(restart, "to take it offline")
        # A restart after the request for offline wins.
        restart = self.spawn("resource", "restart", "restarted")
        self.refused(1, "resource", "restart", "restarted", "--timeout", "200ms")
        release()
        self.assertEqual(restart.communicate(timeout=LIMIT)[0], "restarted Online\n")

    def test_requests_overtake_a_start(self):
        release = self.held("slow", "Online")
        whole = self.begin("group", "online", self.group)
        one = self.begin("resource", "online", "slow")
        self.done("group", "offline", self.group)
        self.assert_overtaken(whole, "to take it offline")
        self.assert_overtaken(one, "to take it offline")
        release()

    def test_requests_for_resources_overtake_a_group(self):
        release = self.held("last", "Online")
        self.done("resource", "depend", self.dummy("dropped"), "last")
        whole = self.begin("group", "online", self.group)
        one = self.begin("resource", "online", "dropped")
        renamed = self.begin("resource", "online", "last")
        one.send_signal(signal.SIGSTOP)
        self.done("resource", "offline", "dropped")
        self.done("resource", "delete", "dropped")
        one.send_signal(signal.SIGCONT)
        self.assert_overtaken(one, "to delete it")
        self.dummy("added")
        self.done("resource", "rename", "last", "first")
        self.resources[0] = "first"
        release()
        self.assertEqual(renamed.wait(LIMIT), 0)
        self.assert_overtaken(whole, "that leaves resource 'added' offline")

    def test_online_overtakes_a_stop(self):
        release = self.held("lingering", "Offline")
        self.dummy("back")
        self.done("group", "online", self.group, "--wait")
        whole = self.begin("group", "offline", self.group)
        self.done("resource", "online", "back", "--wait")
        release()
        self.assert_overtaken(whole, "to bring resource 'back' online")

    def test_a_wait_visits_each_provider_once(self):
        """There are 2^24 paths from the top to the resource that fails."""
        self.resource("base", "Generic Application", "CommandLine=false")
        self.done("resource", "set", "base", "--common", "RestartThreshold=0")
        below = ["base"]
        for tier in range(25):
            expression = " and ".join(f"[{name}]" for name in below)
            below = [self.dummy(f"tier{tier}{side}") for side in "ab"]
            for name in below:
                self.done("resource", "depend", name, expression)
        self.assertEqual(self.refused(3, "resource", "online", below[0], "--wait").count("resource 'base' failed"), 1)

    def test_watch_ends_with_its_reader(self):
        watch = self.spawn("watch", "--initial")
        self.assertTrue(watch.stdout.readline())
        watch.stdout.close()
        self.assertEqual(watch.wait(LIMIT), -signal.SIGPIPE)

    def test_an_empty_group_is_not_waited_for(self):
        self.assertIn("has no resources", self.refused(1, "group", "online", self.group, "--wait"))

    def test_a_wait_says_for_what_and_ends_when_it_is_in_vain(self):
        self.resource("refuses", "Generic Application", "CommandLine=false")
        self.dummy("above")
        self.done("resource", "depend", "above", "refuses")
        self.done("resource", "set", "refuses", "--common", "RestartThreshold=0")
        error = self.refused(3, "resource", "online", "above", "--wait")
        self.assertIn("'refuses' failed", error)
        self.assertIn("next start at", error)
        # A plain wait continues: an administrator may repair the resource.
        self.refused(124, "wait", "--for", "state=online", "resource", "refuses", "--timeout", "10ms")
        long_wait = self.spawn("wait", "--for", "state=online", "resource", "above", "--timeout", "8500ms")
        nowhere = self.service.folder + "/nowhere"
        for_service = self.spawn("--socket", nowhere, "wait", "--for", "service", "--timeout", "8s")
        idle = self.spawn("watch", "--filter", "quorum.state", "--position", self.service.folder + "/idle")
        write(nowhere + ".other")
        self.assertEqual(long_wait.stderr.readline(), "clusport: still waiting: resource 'above' is Offline: waits until 'refuses' is online\n")
        # The wait continues for a restart, even if that is an hour away.
        self.done("resource", "set", "refuses", "--common", "RestartThreshold=9", "RestartDelay=3600000")
        for_restart = self.spawn("resource", "online", "refuses", "--wait", "--timeout", f"{LIMIT}s")
        self.assertTrue(any("still waiting: resource 'refuses' failed: " in line for line in for_restart.stderr))
        # A wait repeats no report, and takes little CPU time.
        self.assertNotIn("still waiting: resource 'above' is Offline", long_wait.stderr.read())
        self.assertRegex(for_service.stderr.read(), f"^clusport: still waiting for a service at {nowhere}\nclusport: the service does not answer\n$")
        for waiter in long_wait, for_service:
            _, status, usage = os.wait4(waiter.pid, 0)
            self.assertEqual(os.waitstatus_to_exitcode(status), 124)
            self.assertLess(usage.ru_utime + usage.ru_stime, 1.5)
        self.assertIsNone(for_restart.poll())
        self.assertIsNone(idle.poll(), "a watch that saves its position has no time limit either")

    def test_only_a_terminal_shortens_long_values(self):
        self.done("registry", "create", "Long")
        revision = str(self.revision())
        values = ["ä" * 5000 + end for end in "ab"]
        for value in values:
            self.done("registry", "set", "Long", "value", value)
        watch = "watch", "--since", revision, "--count", "2", "--filter", "registry.value"
        self.assertRegex(self.on_terminal(*watch), r" ä{148}\.\.\. → ä{148}\.\.\. ")
        self.assertIn(" → ".join(values), self.done(*watch).splitlines()[1])
        self.assertEqual([event["new"] for event in self.lines(*watch)], values)
        self.assertEqual(self.done(*watch, "--exec", 'echo "$CLUSPORT_NEW"').split(), values)

    def test_wait_for_a_socket_that_accepts_but_does_not_answer(self):
        """So does a socket of systemd while the service loads its journal."""
        with socket.socket(socket.AF_UNIX) as silent:
            silent.bind(self.service.folder + "/silent")
            silent.listen()
            wait = "--socket", silent.getsockname(), "wait", "--for", "service"
            self.assertEqual(outcome(*wait, "--timeout", "0"), (124, "", "clusport: the service does not answer\n"))
            # Without a timeout, the wait outlasts that of a call.
            self.assertIn("still waiting", self.spawn(*wait, env=dict(os.environ, CLUSPORT_CALL_TIMEOUT="1")).stderr.readline())


if __name__ == "__main__":
    main()
