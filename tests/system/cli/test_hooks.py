#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs that `clusport watch` runs for events: each event, in order, also over restarts."""

import calendar
import contextlib
import ctypes
import json
import os
import resource
import signal
import subprocess
import sys
import tempfile
import time

from commands import CliTest, CommandTest, outcome, run
from files import read, write, write_script
from harness import BUILD, CLUSPORT, LIMIT, main, until
from namespaces import why_no_namespaces

ALERTS = "/usr/share/pacemaker/alerts"


def open_cluster():
    """Needs no LD_LIBRARY_PATH, which would give a command for musl the library for glibc."""
    ctypes.CDLL(f"{BUILD}/src/lib/libclusapi.so.0")
    import clusport
    return clusport.Cluster()


def lines_of(path):
    return read(path).splitlines()


class FullDisk(CliTest):
    def test_a_reader_keeps_working(self):
        if reason := why_no_namespaces("--mount"):
            self.skipTest(reason)
        service = self.new_service()
        os.mkdir(service.state)
        mount = 'mount -t tmpfs -o size=12m,mode=700 disk "$0" && exec "$@"'
        service.prefix = ["unshare", "--mount", "sh", "-c", mount, service.state]
        service.start()
        pid_file = f"{service.folder}/pid"
        script = write_script(f"{service.folder}/app", f"echo $$ >{pid_file}; exec sleep 999")
        self.do("group create g",
                f"resource create app --group g --type 'Generic Application' CommandLine={script}",
                "group online g --wait")
        watch = self.spawn("watch", "--once-per-cluster", "pager", "--filter", "resource.state",
                           "--exec", "echo $CLUSPORT_NEW")
        self.await_port(watch)
        hold = write(f"{service.folder}/hold")
        retrying = self.spawn("watch", "--once-per-cluster", "retrying", "--since", "0", "--group",
                              "g", "--filter", "group.added", "--exec", f"""
            [ -e {hold} ] || exec echo done
            echo begin; while [ -e {hold} ]; do sleep 0.1; done; exit 75""")
        self.assertEqual(retrying.stdout.readline(), "begin\n")
        cluster = self.enterContext(open_cluster())
        closed = cluster.watch("group.added", since=0, once_per_cluster="closed")
        self.assertTrue(closed.next(LIMIT))
        filler = f"/proc/{service.process.pid}/root{service.state}/filler"
        with open(filler, "wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(65536))
        names = iter(range(10000))
        until(lambda: run("registry", "set", "key", str(next(names)), 100000 * "x").returncode)
        late = outcome("watch", "--once-per-cluster", "late", "--timeout", "0", "--exec", "true")
        self.assertEqual((late[0], "yet, and waits" in late[2]), (124, True), late)
        closed.close()  # the cluster cannot store the end of a turn yet
        os.unlink(hold)
        self.assertEqual(retrying.stdout.readline(), "done\n")
        os.kill(int(read(pid_file)), signal.SIGKILL)
        self.assertEqual(watch.stdout.readline(), "Failed\n")
        until(lambda: watch.stdout.readline() == "Online\n")
        os.unlink(filler)
        until(lambda: run("group", "offline", "g", "--wait").returncode == 0)
        self.assertEqual(watch.stdout.readline(), "OfflinePending\n")
        self.done("watch", "--once-per-cluster", "closed", "--count", "1", "--exec", "true")


class Hooks(CommandTest):
    def setUp(self):
        super().setUp()
        self.folder = tempfile.mkdtemp(dir=self.service.folder)
        self.log, self.position = write(f"{self.folder}/log"), f"{self.folder}/position"

    def watch(self, *arguments, **options):
        """Starts a watch, and returns when it has saved its first position."""
        process = self.spawn("watch", "--position", self.position, *arguments, **options)
        until(lambda: os.path.exists(self.position) and os.path.getsize(self.position) or self.assertIsNone(process.poll()))
        return process

    def ended(self, process, code=0):
        _, errors = process.communicate(timeout=LIMIT)
        self.assertEqual(process.returncode, code, errors)
        return errors

    def make_groups(self, names):
        for name in names:
            self.done("group", "create", name)
            self.addCleanup(run, "group", "delete", name)

    def test_each_event_has_its_run(self):
        name = self.dummy("hooked one")
        watch = self.watch("--filter", "resource.state", "--count", "4", "--exec",
                           f'echo "$CLUSPORT_NAME|$CLUSPORT_OLD|$CLUSPORT_NEW|$CLUSPORT_GROUP|$CLUSPORT_OWNER" '
                           f'>> {self.log}; cat >> {self.log}')
        self.done("resource", "online", name, "--wait")
        self.done("resource", "offline", name, "--wait")
        self.assertEqual(self.ended(watch), "")
        states = ["Offline", "OnlinePending", "Online", "OfflinePending", "Offline"]
        lines = lines_of(self.log)
        self.assertEqual(lines[::2], [f"hooked one|{a}|{b}|{self.group}|node1" for a, b in zip(states, states[1:])])
        events = [json.loads(line) for line in lines[1::2]]
        self.assertEqual([e["new"] for e in events], states[1:])
        self.assertEqual({(e["group"], e["owner"]) for e in events}, {(self.group, "node1")})

    def test_a_value_that_is_too_long_for_a_variable(self):
        longest = (128 << 10) - len("CLUSPORT_NEW=") - 1
        self.done("registry", "create", "Long")
        watch = self.watch("--filter", "registry.value", "--count", "2", "--exec", f'echo "${{#CLUSPORT_NEW}}" >> {self.log}; cat >> {self.log}',
                           env=dict(os.environ, CLUSPORT_NEW="inherited"))
        for size in longest, longest + 1:
            self.done("registry", "set", "Long", str(size), "x" * size)
        self.assertEqual(self.ended(watch), "clusport: CLUSPORT_NEW is too long for a variable; the command's input has it\n")
        lines = lines_of(self.log)
        self.assertEqual(lines[::2], [str(longest), "0"])
        self.assertEqual([len(json.loads(line)["new"]) for line in lines[1::2]], [longest, longest + 1])

    def test_nothing_is_left_out_over_kills(self):
        names = [f"killed {i}" for i in range(40)]
        command = f'echo "$CLUSPORT_NAME" >> {self.log}'
        for first in range(0, 40, 10):
            watch = self.watch("--filter", "group.added", "--exec", command)
            self.make_groups(names[first:first + 5])
            until(lambda: len(lines_of(self.log)) > first)
            watch.kill()
            self.ended(watch, -signal.SIGKILL)
            self.make_groups(names[first + 5:first + 10])  # no watch runs
        last = self.watch("--filter", "group.added", "--exec", command)
        until(lambda: lines_of(self.log)[-1] == names[-1])
        last.terminate()
        self.ended(last, -signal.SIGTERM)
        seen = lines_of(self.log)
        self.assertEqual(list(dict.fromkeys(seen)), names)
        self.assertLessEqual(len(seen), 44)  # a kill may repeat the one that was under way
        for hook in ("--exec", ":"), ("--pipe", "read line; echo"):  # no descriptor stays open
            many = subprocess.run(["prlimit", "--nofile=32", CLUSPORT, "watch", "--since", "0", "--count", "32", "--limit", "20s", *hook],
                                  capture_output=True, text=True, timeout=LIMIT)
            self.assertEqual((many.returncode, many.stderr), (0, ""))

    def test_one_process_reads_all(self):
        program = os.path.join(self.folder, "reader")
        with open(program, "w", encoding="utf-8") as file:
            file.write("#!/usr/bin/env python3\n"
                       "import json, os, sys\n"
                       "for line in sys.stdin:\n"
                       "    name = json.loads(line)['name']\n"
                       f"    with open({self.log!r}, 'a') as log: print(os.getpid(), name, file=log)\n"
                       "    if name == 'ends the reader' and not os.path.exists('ended'):\n"
                       "        open('ended', 'w').close()\n"
                       "        sys.exit(1)\n"
                       "    print('done', flush=True)\n")
        os.chmod(program, 0o755)
        watch = self.watch("--filter", "group.added", "--count", "4", "--pipe", program, cwd=self.folder)
        self.make_groups(["a", "b", "ends the reader", "c"])
        self.assertEqual(self.ended(watch), "")
        seen = [line.split(" ", 1) for line in lines_of(self.log)]
        self.assertEqual([name for _, name in seen], ["a", "b", "ends the reader", "ends the reader", "c"])
        self.assertEqual(len({pid for pid, _ in seen}), 2)

    def test_once_per_cluster(self):
        """Two watch, and one works. When it is killed the other one continues, and nothing is missed."""
        names = [f"once {i}" for i in range(10)]
        since = str(self.revision())
        watches = {}
        for _ in range(2):
            watch = self.spawn("watch", "--once-per-cluster", "log", "--since", since, "--filter", "group.added",
                               "--exec", f'echo "$PPID $CLUSPORT_NAME" >> {self.log}')
            watches[watch.pid] = watch
        self.make_groups(names[:5])
        until(lambda: len(lines_of(self.log)) >= 5)
        first = {int(line.split()[0]) for line in lines_of(self.log)}
        self.assertEqual(len(first), 1)
        watches[first.pop()].kill()
        self.make_groups(names[5:])
        until(lambda: lines_of(self.log)[-1].endswith(names[-1]))
        seen = [line.split(" ", 1) for line in lines_of(self.log)]
        self.assertEqual(list(dict.fromkeys(name for _, name in seen)), names)
        self.assertLessEqual(len(seen), 11)  # the kill may repeat one
        self.assertEqual({int(pid) for pid, _ in seen}, set(watches))

    def test_what_goes_wrong_is_said(self):
        watch = self.watch("--filter", "group.added", "--count", "1", "--retry", "0", "--exec", "exit 3")
        self.make_groups(["fails"])
        self.assertRegex(self.ended(watch), r"ended with exit code 3 at group.added fails \(revision \d+\)")
        watch = self.watch("--filter", "group.added", "--count", "1", "--limit", "200ms", "--retry", "0", "--exec", "exec sleep 60")
        self.make_groups(["hangs"])
        self.assertIn("takes longer than 0.2 s", self.ended(watch))

        before = lines_of(self.position)
        self.make_groups(["not dealt with"])
        scripts = [write(f"{self.folder}/script{i}", f"#!{line}\n") for i, line in enumerate(("/bin/sh\r", "/usr/bin/env no-such-shell"))]
        for script in scripts:
            os.chmod(script, 0o755)
        for program in ("/no/such/program", self.log, self.folder, "no-such-program -v", "A='b c' exec '/no/such program' >/dev/null",
                        "$HOME/no-such-program", "bash /no/such/script", *scripts):  # the log is no program
            watch = self.watch("--filter", "group.added", "--exec", program)
            self.assertIn("cannot be run", self.ended(watch, 1), program)
            self.assertEqual(lines_of(self.position), before)

        watch = self.watch("--filter", "group.added", "--pipe", "true")
        self.assertIn("it must print a line for each event", self.ended(watch, 1))

    def test_a_hook_from_windows(self):
        script = write_script(f"{self.folder}/hook", "")
        crlf, mark = f"{script} has Windows line ends (CRLF)", "a byte order mark (BOM)"
        for text, option, command, code, cause in (
                ("#!/bin/sh\r\n", "--exec", script, 1, f"cannot be run: {crlf}"),
                ("#!/usr/bin/env sh\r\n", "--exec", script, 1, f"cannot be run: {crlf}"),
                ("#!/bin/sh\r\n", "--pipe", script, 1, crlf),
                ("#!/bin/sh\r\n", "--exec", "hook", 0, crlf),
                ("#!/bin/sh -e\r\n", "--exec", script, 0, crlf),
                ("true\r\n", "--exec", f"bash {script}", 0, crlf),
                ("\ufeff#!/bin/sh\r\ntrue\r\n", "--exec", script, 0, f"{crlf} and {mark}"),
                ("\ufeff#!/usr/bin/python3\nprint()\n", "--pipe", script, 1, f"{script} begins with {mark}"),
                # These two work, and the last has another fault.
                ("\ufeff#!/bin/sh\necho\n", "--exec", script, 0, None),
                ("#!/bin/sh\r\necho \r\n", "--pipe", f"sh {script}", 0, None),
                ("#!/bin/sh\nexit 3\n", "--exec", script, 0, None)):
            with self.subTest(text=text, option=option, command=command):
                write(script, text)
                watch = self.spawn("watch", "--since", "0", "--count", "1", option, command,
                                   env={**os.environ, "PATH": f"{os.environ['PATH']}:{self.folder}"})
                errors = self.ended(watch, code)
                self.assertEqual("; save it with" in errors, bool(cause), errors)
                self.assertIn(cause or "", errors)

    def test_a_hook_that_lacks_a_tool_fails_as_any_other(self):
        script = write_script(f"{self.folder}/a hook", "no-such-tool")
        for command, code in ((f"'{script}' now", 127), (f"A=b exec sh '{script}'", 127), (f"echo | {self.log}", 126), ("exit 127", 127),
                              ("if :; then no-such-tool; fi", 127), ("f() { no-such-tool; }; f", 127), ("a=b; no-such-tool", 127),
                              (f"PATH={self.folder} 'a hook'", 127), ("/no/such/$CLUSPORT_KIND", 127)):
            result = run("watch", "--since", "0", "--count", "2", "--exec", command)
            self.assertEqual((result.returncode, result.stderr.count(f"ended with exit code {code} at")), (0, 2), result.stderr)

    def test_retry(self):
        since = str(self.revision())
        self.make_groups(["third time", "never", "fails", "at once"])
        watch = "watch", "--since", since, "--filter", "group.added"
        hook = f"""echo "$CLUSPORT_NAME $(wc -l)" >> {self.log}
                   case $CLUSPORT_NAME in never) exit 75;; fails) exit 1;; third*) [ $(wc -l < {self.log}) = 3 ] || exit 75;; esac"""
        code, _, errors = outcome(*watch, "--count", "1", "--exec", hook)
        self.assertEqual((code, lines_of(self.log), errors.count("retrying until it succeeds")),
                         (0, ["third time 1"] * 3, 1), errors)
        for retry, said in ((("--retry", "300ms"), "gave up group.added never"),
                            (("--retry", "0"), "exit code 75 at group.added never")):
            write(self.log, "\n\n")
            code, _, errors = outcome(*watch, "--count", "4", *retry, "--exec", hook)
            self.assertEqual((code, list(dict.fromkeys(lines_of(self.log)[3:]))), (0, ["never 1", "fails 1", "at once 1"]))
            self.assertEqual(lines_of(self.log).count("fails 1"), 1)
            self.assertIn(said, errors)
        self.assertIn("--retry needs --exec", self.refused(2, *watch, "--retry", "1s", "--pipe", "cat"))

    def test_stored_events_get_their_time_for_retries(self):
        since = str(self.revision())
        self.make_groups(["asks again", "comes later"])
        hook = f'echo "$CLUSPORT_NAME" >> {self.log}; [ $(wc -l < {self.log}) -gt 1 ] || exit 75'
        self.refused(124, "watch", "--since", since, "--filter", "group.added", "--timeout", "0",
                     "--retry", "1h", "--exec", hook)
        self.assertEqual(lines_of(self.log), ["asks again", "asks again", "comes later"])

    def test_a_hook_can_ask_for_a_retry_at_its_limit(self):
        since = str(self.revision())
        self.make_groups(["hangs once"])
        hook = f"""trap 'exit 75' TERM; echo "$CLUSPORT_NAME" >> {self.log}
                   [ $(wc -l < {self.log}) = 2 ] || {{ sleep 60 >/dev/null 2>&1 & wait; }}"""
        self.done("watch", "--since", since, "--filter", "group.added", "--count", "1",
                  "--limit", "1s", "--exec", hook)
        self.assertEqual(lines_of(self.log), ["hangs once"] * 2)

    def test_a_script_can_ask_for_a_retry_at_its_limit(self):
        since = str(self.revision())
        self.make_groups(["script hangs"])
        script = write_script(f"{self.folder}/hook", f"""trap 'exit 75' TERM; echo "$CLUSPORT_NAME" >> {self.log}
                              [ $(wc -l < {self.log}) = 2 ] || {{ sleep 60 >/dev/null 2>&1 & wait; }}""")
        self.done("watch", "--since", since, "--filter", "group.added", "--count", "1", "--limit", "2s", "--exec", script)
        self.assertEqual(lines_of(self.log), ["script hangs"] * 2)

    def test_the_limit_ends_the_whole_process_group(self):
        """The shell ends at once. Its child ignores SIGTERM, and keeps the watch's output open for as long as it lives."""
        watch = self.spawn("watch", "--since", "0", "--count", "1", "--limit", "2s", "--exec",
                           f"(trap '' TERM; echo ready >{self.log}; exec sleep 600) & wait")
        self.assertIn("takes longer", self.ended(watch))
        self.assertEqual(lines_of(self.log), ["ready"])

    def stop_with_events_left(self, names, stops_service, *options):
        """Sends SIGTERM during the first event. Returns the names that the hook has got by the end of the watch."""
        go = f"{self.folder}/go"
        os.mkfifo(go)
        watch = self.watch("--filter", "group.added", *options, "--exec",
                           f'echo "$CLUSPORT_NAME" >>{self.log}; case "$CLUSPORT_NAME" in *first) read line <{go};; *slow) sleep 600; esac')
        self.make_groups(names)
        with open(go, "w", encoding="ascii") as hook:
            if stops_service:
                self.service.stop()
                self.addCleanup(self.service.start)
            watch.terminate()
            hook.write("\n")
        self.ended(watch, -signal.SIGTERM)
        return lines_of(self.log)

    def test_a_stop_leaves_later_events_for_the_next_start(self):
        self.assertEqual(self.stop_with_events_left(["stop first", "stop second"], False), ["stop first"])

    def test_a_stop_after_that_of_the_service_delivers_its_last_events(self):
        names = ["last first", "last second", "last third"]
        self.assertEqual(self.stop_with_events_left(names, True), names)

    def test_the_last_events_have_a_limit(self):
        names = ["limit first", "limit slow", "limit third"]
        self.assertEqual(self.stop_with_events_left(names, True, "--limit", "3s"), names[:2])

    def test_an_event_that_waits_for_a_retry_outlasts_the_watch(self):
        for name, place in ("in a file", ("--position", self.position)), ("in the cluster", ("--once-per-cluster", "retries")):
            watch = ("watch", *place, "--since", str(self.revision()), "--filter", "group.added",
                     "--count", "1", "--exec")
            first = self.spawn(*watch, "exit 75")
            self.make_groups([name])
            self.assertIn("retrying", first.stderr.readline())
            first.terminate()
            self.ended(first, -signal.SIGTERM)
            self.assertIn("retrying", self.refused(124, *watch, "exit 75", "--timeout", "500ms"))
            self.assertEqual(self.done(*watch, 'echo "$CLUSPORT_NAME"'), name + "\n")

    def test_another_program_gets_its_turn_at_a_retry(self):
        watch = ("watch", "--once-per-cluster", "turns", "--since", str(self.revision()),
                 "--filter", "group.added", "--exec")
        first = self.spawn(*watch, "exit 75")
        self.make_groups(["first turn", "second turn"])
        self.assertIn("retrying", first.stderr.readline())
        second = self.spawn(*watch, 'echo "$CLUSPORT_NAME"')
        self.assertEqual([second.stdout.readline() for _ in range(2)],
                         ["first turn\n", "second turn\n"])
        self.assertIsNone(first.poll())
        self.assertEqual(outcome(*watch, "true", "--timeout", "0"), (124, "", ""))  # cron would mail a note

    def test_programs_that_take_turns_still_give_up(self):
        watch = ("watch", "--once-per-cluster", "both fail", "--since", str(self.revision()),
                 "--filter", "group.added", "--retry", "1500ms", "--exec",
                 f'[ "$CLUSPORT_NAME" = next ] || exit 75; echo next >>{self.log}')
        for _ in range(2):
            self.spawn(*watch)
        self.make_groups(["hopeless", "next"])
        until(lambda: lines_of(self.log))

    def test_only_the_position_of_a_handled_event_must_be_saved(self):
        def forbid_writes():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))
        write(self.position, str(self.revision()))
        self.make_groups(["skipped or not"])
        watch = "watch", "--position", self.position, "--filter"
        options = {"preexec_fn": forbid_writes, "env": dict(os.environ, LD_PRELOAD="")}
        self.assertEqual(outcome(*watch, "node.added", "--timeout", "1500ms", **options),
                         (124, "", ""))
        code, _, errors = outcome(*watch, "group.added", "--count", "1", **options)
        self.assertEqual((code, errors.count("cannot write the position")), (1, 1), errors)

    def test_events_have_the_name_of_the_cluster(self):
        name = self.json("cluster", "show")["name"]
        watch = self.watch("--filter", "group.added,cluster.rename", "--count", "2", "--exec", f'echo "$CLUSPORT_CLUSTER_NAME" >> {self.log}')
        self.assertEqual({event["cluster"] for event in self.history()}, {name})
        self.make_groups(["before the new name"])
        until(lambda: lines_of(self.log))
        self.done("cluster", "rename", "shop")
        self.addCleanup(self.done, "cluster", "rename", name)
        self.ended(watch)
        self.assertEqual(lines_of(self.log), [name, "shop"])

    def test_variables(self):
        self.dummy("known type")
        since = str(self.revision())
        self.done("resource", "set", self.dummy("a@node1"), "fake=1")
        self.done("resource", "online", "a@node1", "--wait")
        watch = "watch", "--since", since, "--object", "resource", "--count", "4"
        events = self.lines(*watch)
        printed = run(*watch, "--exec", "env | grep -E '^(CLUSPORT|CRM)_'; echo", env=dict(os.environ, CLUSPORT_DETAIL="old", TZ="UTC")).stdout
        _, changed, _, online = (dict(line.split("=", 1) for line in part.splitlines()) for part in printed.strip().split("\n\n"))
        self.assertEqual(changed["CLUSPORT_NEW"], '{"fake":"1"}')
        self.assertFalse({"CLUSPORT_DETAIL", "CRM_alert_kind"} & set(changed))
        event = events[3]
        for key in "kind", "name", "id", "type", "group", "owner", "old", "new", "time", "revision":
            self.assertEqual(online["CLUSPORT_" + key.upper()], str(event[key]))
        self.assertEqual(online["CLUSPORT_REASON"], event["actor"]["reason"])
        seconds = calendar.timegm(time.strptime(event["time"][:19], "%Y-%m-%dT%H:%M:%S"))
        self.assertEqual({name[10:]: value for name, value in online.items() if name.startswith("CRM_alert_")},
                         {"kind": "resource", "rsc": "a", "node": "node1", "task": "start", "desc": "ok", "rc": "0", "status": "0",
                          "target_rc": "0", "interval": "0", "exec_time": "0", "version": "2.1.5", "node_sequence": str(event["revision"]),
                          "timestamp_epoch": str(seconds), "timestamp_usec": event["time"][20:26], "timestamp": event["time"][11:26]})

    def test_a_hook_finishes_its_event_after_a_signal(self):
        """The signal goes to the whole process group, as from Ctrl-C. The hook has default signals, and is not ended by it."""
        go = os.path.join(self.folder, "go")
        os.mkfifo(go)
        for count, number in enumerate((signal.SIGINT, signal.SIGTERM, signal.SIGHUP), 1):
            watch = self.watch("--filter", "group.added", "--exec", f"""read line <{go}; sh -c 'kill -PIPE $$; echo ignored'; """
                               f'echo "$CLUSPORT_NAME" >> {self.log}', start_new_session=True,
                               preexec_fn=lambda: signal.signal(number, signal.SIG_DFL))  # `&` and nohup ignore one each
            self.make_groups([f"signal {count}"])
            with open(go, "w", encoding="ascii") as hook:
                os.killpg(watch.pid, number)
                hook.write("\n")
            self.assertEqual((watch.communicate(timeout=LIMIT)[0], watch.returncode), ("", -number))
            self.assertEqual(lines_of(self.log), [f"signal {i + 1}" for i in range(count)])

    def test_a_hook_that_does_not_end_is_ended(self):
        one = "watch", "--since", "0", "--count", "1", "--limit", "500ms"
        piped = self.spawn(*one[:5], "--pipe", "read line; echo; exec sleep 600")
        self.assertIn("ended with signal 15 at", outcome(*one, "--exec", "sleep 600 & exec sleep 600")[2])
        self.assertIn("ended with signal 9 at", outcome(*one, "--exec", "trap '' TERM; sleep 600")[2])
        self.assertEqual((piped.communicate(timeout=LIMIT), piped.returncode), (("", ""), 0))  # sleep would keep stderr open
        slow = "trap 'sleep 0.1; exit 5' TERM; sleep 600 & wait"
        self.assertRegex(outcome(*one, "--exec", slow)[2], "ended with (exit code 5|signal 15) at")  # a busy machine has no trap yet
        self.assertEqual(outcome(*one[:5], "--exec", "kill -USR1 $$")[0], 0)
        self.assertEqual(outcome(*one[:5], "--exec", "cd /proc/$$/fd; echo *"), (0, "0 1 2 3\n", ""))  # 3 is the folder itself

    def test_a_pipe_gets_long_events_and_the_end(self):
        since = str(self.revision())
        for value in "ab":
            self.done("registry", "set", "", "long", "\1" * 12000 + value)  # as JSON it is more than a pipe holds
        self.addCleanup(self.done, "registry", "delete", "", "long")
        watch = "watch", "--since", since, "--filter", "registry.value", "--count", "2"
        self.done(*watch, "--pipe", f"""while read -r line; do printf '%s\\n' "$line" >> {self.log}; echo several bytes; done; echo '"end"' >> {self.log}""")
        self.assertEqual(self.parse("\n".join(lines_of(self.log))), [*self.lines(*watch), "end"])
        self.assertIn("did not confirm", self.refused(1, *watch, "--limit", "100ms", "--pipe", f"printf no-end; cat >/dev/null; echo >> {self.log}"))
        self.assertEqual(lines_of(self.log)[3:], [""] * 3)  # three attempts
        deaf = f"{sys.executable} -Sc 'import select; end = select.poll(); end.register(0, 0); end.poll()'"
        self.assertIn("did not confirm", self.refused(1, *watch, "--limit", "10ms", "--pipe", deaf))

    def test_a_pipe_may_repeat_an_event_that_is_longer_than_both_pipes(self):
        since = str(self.revision())
        self.done("registry", "set", "", "longer", "\1" * 100000)
        self.addCleanup(self.done, "registry", "delete", "", "longer")
        watch = "watch", "--since", since, "--filter", "registry.value", "--count", "1"
        self.done(*watch, "--pipe", f"tee {self.log}")
        self.assertEqual(self.parse(read(self.log)), self.lines(*watch))

    def test_a_hook_hears_whether_it_is_current(self):
        watch = self.spawn("watch", "--initial", "--filter", "group.state", "--filter", "port.*", "--object", f"group/{self.group}",
                           "--exec", "echo $CLUSPORT_KIND $CLUSPORT_NEW $CRM_alert_kind")
        self.assertEqual([watch.stdout.readline() for _ in range(2)], ["group.added Offline\n", "port.current\n"])
        self.service.kill()
        self.assertEqual(watch.stdout.readline(), "port.stale disconnected\n")
        self.service.start()
        self.assertEqual(watch.stdout.readline(), "port.current\n")

    def test_a_watch_that_cannot_become_current_exits(self):
        write(self.position, "1 0123456789abcdef\n")
        watch = self.watch("--filter", "port.*", "--exec", f"echo $CLUSPORT_KIND $CLUSPORT_NEW >>{self.log}")
        self.assertIn("only a new watch can become current", self.ended(watch, 1))
        self.assertEqual(lines_of(self.log), ["port.stale lost", "port.lost"])

    def test_a_position_follows_changes_that_the_filter_skips(self):
        watch = self.watch("--filter", "quorum.state", "--exec", "true")
        for name in "skipped", "skipped later":
            self.make_groups([name])
            revision = str(self.revision())
            until(lambda: lines_of(self.position)[0].split()[0] == revision)
        watch.terminate()
        self.assertEqual(self.ended(watch, -signal.SIGTERM), "")
        self.assertIn("cannot open '/nonexistent/position'", self.refused(1, "watch", "--position", "/nonexistent/position"))

    def test_a_position_comes_before_since(self):
        since = self.revision()
        self.make_groups(["first", "second", "third"])
        watch = "watch", "--position", self.position, "--since", str(since), "--filter", "group.added", "--count", "1"
        events = self.lines(*watch) + self.lines(*watch)
        self.assertEqual([event["name"] for event in events], ["first", "second"])
        self.assertRegex(lines_of(self.position)[0], f"^{events[1]['revision']:<20} [0-9a-f]{{16}} {events[1]['revision']} [0-9]+ +$")
        for form in "text", "json":
            with open("/dev/full", "w", encoding="ascii") as full:
                self.assertEqual(self.spawn(*watch, "--format", form, stdout=full).wait(LIMIT), 1)
        self.assertEqual(self.lines(*watch)[0]["name"], "third")

    def test_a_reader_begins_now_and_outlasts_the_service(self):
        once = "watch", "--once-per-cluster", "outlasts", "--filter", "group.added", "--exec", 'echo "$CLUSPORT_NAME"'
        self.assertEqual(outcome(*once, "--timeout", "0"), (124, "", ""))
        watch = self.spawn(*once)
        for name in "before", "after":
            self.make_groups([name])
            until(lambda: watch.stdout.readline() == name + "\n")  # the end of the service may repeat an event
            self.service.restart()
        self.assertIn("cannot claim the name", self.refused(1, *once[:2], "", *once[3:]))

    def test_a_position_has_one_user_and_one_cluster(self):
        watch = self.watch("--exec", "true")
        self.assertIn("another clusport uses", self.refused(1, "watch", "--position", self.position))
        watch.terminate()
        self.ended(watch, -signal.SIGTERM)
        for text, said in (("no number", "holds no position"), ("99999999", "is it another one?")):
            write(self.position, text)
            self.assertIn(said, self.refused(1, "watch", "--position", self.position))

    def test_alert_agents_learn_what_happened(self):
        works = self.dummy("works")
        self.scripted("fails", "[ $1 != Online ]")
        self.done("resource", "set", "fails", "--common", "RestartThreshold=0")
        names = "kind", "rsc", "node", "task", "rc", "status", "desc"
        values = "|".join(f"$CRM_alert_{name}" for name in names)
        watch = self.watch("--filter", "resource.state", "--count", "6", "--exec", f'echo "{values}" >> {self.log}')
        self.done("resource", "online", works, "--wait")
        self.done("resource", "offline", works, "--wait")
        self.refused(3, "resource", "online", "fails", "--wait")
        self.assertEqual(self.ended(watch), "")
        seen = [dict(zip(names, line.split("|", len(names) - 1))) for line in lines_of(self.log)]
        self.assertEqual([list(event.values())[:6] for event in seen if event["kind"]],
                         [["resource", "works", "node1", "start", "0", "0"], ["resource", "works", "node1", "stop", "0", "0"],
                          ["resource", "fails", "node1", "start", "1", "4"]])
        self.assertIn("Online gave exit code 1", seen[-1]["desc"])

    def test_alert_agents_run(self):
        """Runs all samples that Pacemaker ships. Their mail and SNMP tools are replaced by a script that writes to the log."""
        tool = write_script(f"{self.folder}/sendmail", f'{{ echo "$*" | tr "\\n" " "; [ "$1" != -t ] || cat; }} >> {self.log}')
        environment = dict(os.environ, CRM_alert_recipient=self.log, trap_binary=tool,
                           SNMP_PERSISTENT_DIR=self.folder, PATH=f"{self.folder}:{os.environ['PATH']}")
        samples = [os.path.join(ALERTS, name) for name in ("alert_file.sh.sample", "alert_smtp.sh.sample",
                                                           "alert_snmp.sh.sample")]
        if not all(map(os.path.exists, samples)):
            self.skipTest(f"{ALERTS} has no samples (Debian's pacemaker)")
        name = self.dummy("alerted")
        self.resource("quitter", "Generic Application", "CommandLine=bash -c 'trap \"exit 0\" USR1; echo $$ >$0; sleep 600 & wait' "
                      f"{self.folder}/pid")
        self.done("resource", "set", "quitter", "--common", "RestartThreshold=0")
        for sample in samples:
            with self.subTest(sample):
                write(self.log)
                watch = self.watch("--filter", "resource.state", "--count", "4", "--exec",
                                   f"exec bash {sample} >/dev/null", env=environment)
                self.done("resource", "online", name, "--wait")
                self.done("resource", "offline", name, "--wait")
                self.ended(watch)
                os.unlink(self.position)
                self.assertRegex(read(self.log), r"(?s)start\b.*alerted.*node1.*stop\b.*alerted|alerted.*start\b.*stop\b")

                write(self.log)
                write(f"{self.folder}/pid")
                self.done("resource", "online", "quitter", "--wait")
                watch = self.watch("--filter", "resource.state", "--count", "1", "--exec",
                                   f"exec bash {sample} >/dev/null", env=environment)
                os.kill(int(until(lambda: read(f"{self.folder}/pid"))), signal.SIGUSR1)
                self.ended(watch)
                os.unlink(self.position)
                self.assertRegex(read(self.log), r"(?s)quitter.*ended with exit code 0")
                self.done("resource", "offline", "quitter", "--wait")


if __name__ == "__main__":
    main()
