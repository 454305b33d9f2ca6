#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""`clusport top` and other commands on a terminal of their own, against a real service."""

import ctypes
import fcntl
import os
import pty
import re
import select
import signal
import struct
import subprocess
import tempfile
import termios
import textwrap
import time

import pyte
from commands import USER, CommandTest, run
from files import read
from handles import Handles
from harness import BUILD, CLUSPORT, LIMIT, main, until

WIDE = "データベース"
KEYS = "q quit   e events"


def is_asleep(process):
    return read(f"/proc/{process.pid}/stat").rpartition(") ")[2][0] == "S"


class Terminal:
    """The program runs in it; `text` is what a person sees."""

    def __init__(self, rows=24, columns=80, command=(CLUSPORT, "top"), **options):
        self.screen = pyte.Screen(columns, rows)
        self.stream = pyte.ByteStream(self.screen)
        self.output = b""
        self.master, self.slave = pty.openpty()
        self.resize(rows, columns)
        self.modes = termios.tcgetattr(self.slave)
        self.process = subprocess.Popen(command, stdin=self.slave, stdout=self.slave, stderr=self.slave, **options,
                                        start_new_session=True,
                                        preexec_fn=self.take_terminal)

    @staticmethod
    def take_terminal():
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # a test that runs in the background ignores it
        signal.signal(signal.SIGQUIT, signal.SIG_DFL)

    def resize(self, rows, columns):
        self.screen.resize(rows, columns)
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def read(self, seconds):
        if not select.select([self.master], [], [], seconds)[0]:
            return False
        data = os.read(self.master, 65536)
        self.output += data
        self.stream.feed(data)
        return True

    @property
    def lines(self):
        return [line.rstrip() for line in self.screen.display]

    def until(self, condition):
        """The lines, as soon as the condition is true for them."""
        end = time.monotonic() + LIMIT
        while not condition(self.lines):
            if not self.read(max(0, end - time.monotonic())):
                raise AssertionError("this is not what was expected:\n" + "\n".join(self.lines))
        return self.lines

    def shows(self, *parts):
        """A line that has all of these."""
        return self.until(lambda lines: any(all(part in line for part in parts) for line in lines))

    def color_of(self, line_part, word):
        """Returns the colour of a word in the first line that has both."""
        y, line = next((y, line) for y, line in enumerate(self.shows(line_part, word)) if line_part in line and word in line)
        return self.screen.buffer[y][line.index(word)].fg

    def press(self, keys):
        os.write(self.master, keys)

    def end(self):
        """The exit code; the terminal is as it was."""
        code = self.process.wait(LIMIT)
        while self.read(0):
            pass
        assert termios.tcgetattr(self.slave) == self.modes, "the terminal's modes were not restored"
        for restored in (b"\033[?1049l", b"\033[?25h", b"\033[?7h"):
            assert restored in self.output, f"{restored} is missing"
        return code

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        os.close(self.master)
        os.close(self.slave)


class Top(CommandTest):
    def terminal(self, *size, **options):
        terminal = Terminal(*size, **options)
        self.addCleanup(terminal.close)
        return terminal

    def test_states_change_live(self):
        self.dummy("live")
        handles = Handles(self)
        t = self.terminal(env=handles.env)
        lines = t.shows("  live ", "Offline", "ocf:heartbeat:Dummy")
        self.assertIn("cluster testcluster, with quorum", lines[0])
        self.assertEqual(lines[1], "no problems")
        self.assertEqual(lines[-1], KEYS)
        t.press(b"e")
        self.done("resource", "set", "live", "--common", "RestartAction=0")
        self.done("resource", "online", "live", "--wait")
        t.shows("  live ", "Online", "ocf:heartbeat:Dummy")
        t.shows("resource live: OnlinePending → Online")
        self.done("resource", "fail", "live")
        t.shows("critical: ", " is DOWN: live")
        t.shows(self.show("live")["detail"].rpartition("; ")[2])  # what happens next
        t.press(b"q")
        self.assertEqual(t.end(), 0)
        opened, kept = handles.count()
        self.assertTrue(opened > 3 and kept <= 1, (opened, kept))

    def test_incidents(self):
        """The ongoing incident is the older one. Later changes displace neither."""
        self.do(f"resource set {self.dummy('broken')} --common RestartAction=0", "resource online broken --wait", "resource fail broken",
                "group create patched", "resource create tool --group patched --type ocf:heartbeat:Dummy", "group online patched --wait")
        self.addCleanup(self.do, "group delete patched --recursive")
        t = self.terminal(40, 120)
        t.shows("incidents", "ONGOING")
        self.done("group", "offline", "patched", "--wait", "--reason", "new \033[2J kernel")
        for number in range(12):
            self.done("registry", "set", "noise", "n", str(number))
        lines = t.shows("patched", " offline ", "planned: ")
        self.assertEqual(t.color_of("incidents", "ONGOING"), "red")
        once = self.done("top", "-1").splitlines()
        for shown in [line for line in lines[:-1] if line], once[:once.index("EVENTS")]:
            self.assertRegex("\n".join(shown[-2:]), r'^\w+ +\d+ [\d:]+  patched +offline .* m?s +planned: .*"new \\u001b\[2J kernel"\)\n'
                                                    r".* incidents +ONGOING +.*broken")
        for shown, hidden in ("EVENTS", "INCIDENTS"), ("INCIDENTS", "EVENTS"):
            t.press(b"e")
            self.assertNotIn(hidden, t.shows(shown))

    def test_resize(self):
        t = self.terminal()
        t.shows("node1", "Up")
        self.assertEqual(len(t.lines), 24)
        t.resize(40, 120)
        t.until(lambda lines: lines[39] == KEYS and lines[23] != KEYS)
        t.resize(5, 20)
        t.until(lambda lines: lines[4].startswith("q quit") and lines[:4] == ["cluster testcluster…", "no problems", "NODE        STATE", "INCIDENTS"])
        t = self.terminal(command=("sh", "-c", f"stty rows 0 cols 0; exec {CLUSPORT} top"))
        t.until(lambda lines: lines[23] == KEYS)

    def test_widths(self):
        """A name gets the room that it needs, as far as the other columns leave it."""
        self.dummy("n" * 30)
        for columns, row in {74: "n" * 30 + "  Offline         ocf:heartbeat:Dummy", 73: "n" * 28 + "…  Offline         ocf:heartbeat:Dummy",
                             40: "nnnnnnn…  Offline         ocf:heartbe…", 28: "nnnnnnn…  Offline"}.items():
            self.assertIn("  " + row, self.terminal(24, columns, command=(CLUSPORT, "top", "-1")).shows("EVENTS"))
        for columns, lines in {40: ["       clusport node pause NODE [--drain", "           [--to NODE] [--wait"],
                               39: ["       clusport node pause NODE", "           [--drain [--to NODE] [--wait"]}.items():
            self.assertEqual(self.terminal(50, columns, command=(CLUSPORT, "node", "--help")).shows("says more")[3:5], lines)

    def test_names_of_others(self):
        self.dummy(WIDE)
        self.dummy("x" * 200)
        t = self.terminal()
        t.shows("xxx…", "Offline")
        t.press(b"e")
        self.done("resource", "set", WIDE, "fake=\033[2Jevil\u202e")
        t.shows("\\u001b[2Jevil\\u202e")
        t.shows(WIDE, "Offline")
        columns = set()
        for y in range(24):
            # A wide character has an empty cell behind it.
            row = "".join(t.screen.buffer[y][x].data or "\0" for x in range(80))
            if row.startswith("  ") and "ocf:heartbeat:Dummy" in row:
                columns.add(row.index("Offline"))
        self.assertEqual(len(columns), 1, "the states do not align:\n" + "\n".join(t.lines))

    def test_once_in_a_pipe(self):
        self.dummy(WIDE)
        text = self.done("top", "-1")
        self.assertNotIn("\033", text)
        self.assertRegex(text, rf"\n  {WIDE} +Offline +ocf:heartbeat:Dummy\n")
        self.assertIn(f"resource {WIDE}: added", text)
        self.dummy("bu\u0308ro")  # the combining mark takes no column
        rows = [line for line in self.done("top", "-1").splitlines() if line.startswith(("  bu\u0308ro", "Cluster Group"))]
        self.assertEqual(len({row.replace("\u0308", "").index("Offline") for row in rows}), 1, rows)
        self.assertEqual(len(rows), 2)
        self.assertIn("-1 prints", self.refused(2, "top"))
        self.refused(2, "top", "-2")
        self.refused(2, "top", "--format", "json")

    def test_signals_restore_the_terminal(self):
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT:
            t = self.terminal(command=("prlimit", "--core=0", CLUSPORT, "top"))
            t.shows("node1", "Up")
            input_modes, _, _, local_modes, _, _, keys = termios.tcgetattr(t.slave)
            self.assertEqual((input_modes & termios.IXON, local_modes & termios.ECHO, keys[termios.VSUSP]), (0, 0, b"\0"))
            self.assertTrue(t.output.startswith(b"\033[?1049h\033[?25l\033[?7l"))
            if number == signal.SIGINT:
                t.press(b"\x03")
            else:
                t.process.send_signal(number)
            self.assertEqual(t.end(), -number)

    def test_it_ends_with_its_terminal(self):
        """The terminal is not its controlling one, so no signal comes."""
        master, slave = pty.openpty()
        top = self.spawn("top", stdin=slave, stdout=slave)
        os.close(slave)
        os.read(master, 1)
        os.close(master)
        self.assertEqual(top.wait(LIMIT), 0)
        t = self.terminal(command=("sh", "-c", f"{CLUSPORT} top </dev/null; {CLUSPORT} top >/dev/null; echo end"))
        self.assertEqual(sum("needs a terminal" in line for line in t.until(lambda lines: "end" in lines)), 2)

    def test_more_than_fits(self):
        for i in range(30):
            self.dummy(f"many-{i:02}")
        self.done("resource", "set", "many-29", "--common", "RestartAction=0")
        self.done("resource", "online", "many-29", "--wait")
        self.done("resource", "fail", "many-29")
        t = self.terminal()
        t.shows("critical: ", " is DOWN: many-29")
        self.assertFalse(any(line.startswith("  many-29") for line in t.lines))
        t.press(b"\033[B")
        t.until(lambda lines: "scroll: 2-" in lines[-1])
        t.press(b"\033[6~\033[6~\033[6~")
        lines = t.until(lambda lines: any(line.startswith("  many-29") for line in lines))
        self.assertIn(" is DOWN: many-29", lines[1])
        t.press(b"\033[5~\033[5~\033[5~\033[A")
        first, last = map(int, re.search(r"(\d+)-(\d+) of", t.until(lambda lines: "scroll: 1-" in lines[-1])[-1]).groups())
        self.assertEqual((first, last), (1, 15))
        for keys, top in (b"\033[6~", 15), (b"x\033OA", 14), (b"\033[C\033OB", 15), (b"\033[5~", 1):
            t.press(keys)
            t.until(lambda lines, top=top: f"scroll: {top}-" in lines[-1])
        t.press(b"\033[6~" * 9 + b"\033[")
        t.until(lambda lines: re.search(r"-(\d+) of \1$", lines[-1]))

    def test_old_events_make_room(self):
        library = ctypes.CDLL(os.path.join(BUILD, "src/lib/libclusapi.so.0"))
        library.OpenCluster.restype = library.GetClusterKey.restype = ctypes.c_void_p
        cluster = ctypes.c_void_p(library.OpenCluster(None))
        self.addCleanup(library.CloseCluster, cluster)
        key = ctypes.c_void_p(library.GetClusterKey(cluster, 0xF003F))

        def count(first, last):
            for number in range(first, last + 1):
                self.assertEqual(library.ClusterRegSetValue(key, "n", 4, struct.pack("<I", number), 4), 0)

        def assert_events(first, last):
            lines = t.shows(f"{last - 1} → {last}")
            self.assertEqual([line[9:] for line in lines[lines.index("EVENTS") + 1:-1] if line],
                             [f"registry : value {number} → {number + 1}" for number in range(first, last)])

        count(0, 51)
        t = self.terminal(220, 40)
        t.shows("INCIDENTS")
        t.press(b"e")
        assert_events(1, 51)
        t.process.send_signal(signal.SIGSTOP)  # so it draws only once more
        count(52, 202)
        t.process.send_signal(signal.SIGCONT)
        assert_events(2, 202)

    def test_service_comes_back(self):
        t = self.terminal()
        t.shows("node1", "Up")
        self.service.end(signal.SIGTERM)
        began, t.output = time.monotonic(), b""
        t.until(lambda lines: "THE SERVICE DOES NOT ANSWER" in lines[0])
        self.assertTrue(any("service_comes_back" in line for line in t.lines), "what was known stays")
        self.service.start()
        t.until(lambda lines: "NOT ANSWER" not in lines[0])
        self.assertLess(t.output.count(b"NOT ANSWER"), 3 + time.monotonic() - began, "it tries more than once a second")
        self.dummy("afterwards")
        t.shows("  afterwards ", "Offline")
        t.press(b"e")
        t.shows("resource-gained afterwards")
        t.press(b"q")
        self.assertEqual(t.end(), 0)

    def fail_for_a_reason(self):
        self.resource("bad", "Generic Application", "CommandLine=sh -c 'echo one two three four five six seven; exit 3'")
        self.done("resource", "set", "bad", "--common", "RestartAction=0")
        self.refused(3, "resource", "online", "bad", "--wait")
        return self.show("bad")["detail"]

    def test_the_picture(self):
        """The failed group comes first, its reason is wrapped, and failures are red."""
        detail = self.fail_for_a_reason()
        t = self.terminal(24, 60)
        t.shows(KEYS)
        t.press(b"e")
        lines = t.shows("q quit   e incidents")
        self.assertRegex(lines[1], "^critical: the_picture is DOWN: bad")
        self.assertEqual(lines[:7], ["cluster testcluster, with quorum", lines[1], "NODE              STATE", "node1             Up",
                                     "GROUP, RESOURCE   STATE           OWNER, TYPE", "the_picture       Failed          node1",
                                     "  bad             Failed          Generic Application"])
        end = lines.index("Cluster Group     Offline         node1")
        self.assertEqual(lines[7:end], textwrap.wrap(detail, 60, initial_indent=" " * 6, subsequent_indent=" " * 6))
        events = lines[lines.index("EVENTS") + 1:-1]
        self.assertEqual(len(events), 24 - end - 3)
        self.assertTrue(all(re.match(r"\d\d:\d\d:\d\d \S+ ", event) for event in events), events)
        self.assertIn("resource bad: OnlinePending → Failed: it did not s…", [event[9:] for event in events])
        self.assertEqual([t.color_of(*place) for place in (("bad", "critical"), ("node1", "Up"), ("node1", "node1"), ("Generic", "Failed"),
                                                           ("bad: Offline → ", "OnlinePending"), ("bad", "added"))],
                         ["red", "green", "default", "red", "brown", "default"])
        once = self.done("top", "-1").splitlines()
        self.assertEqual((once[7], len(once) - once.index("EVENTS") - 1), (" " * 6 + detail, 10))

    def test_tables_and_events_on_a_terminal(self):
        since = str(self.revision())
        detail = self.fail_for_a_reason()
        t = self.terminal(24, 130, command=(CLUSPORT, "status", "bad"))
        self.assertEqual((t.color_of("Generic", "Failed"), t.color_of("bad", "Generic")), ("red", "default"))
        t = self.terminal(60, 80, command=(CLUSPORT, "resource", "show", "bad"))
        self.assertEqual((t.color_of("state", "Failed"), t.color_of("type", "Generic")), ("red", "default"))
        t = self.terminal(command=(CLUSPORT, "status", "bad"), env=dict(os.environ, NO_COLOR="1"))
        self.assertEqual(t.color_of("Generic", "Failed"), "default")
        t = self.terminal(command=(CLUSPORT, "watch", "--since", since, "--filter", "resource.state"))
        lines = t.shows(detail.split()[-1])
        self.assertRegex(lines[0], r"^\d\d:\d\d:\d\d +\d+  resource.state bad {10}Offline → OnlinePending \(request by$")
        self.assertEqual(lines[1], " " * 17 + USER + ")")
        self.assertEqual((t.color_of("Offline", "OnlinePending"), t.color_of("Offline", "request")), ("brown", "default"))
        for columns, room in (99, 14), (100, 26):
            t = self.terminal(4, columns, command=(CLUSPORT, "watch", "--since", since, "--count", "1", "--filter", "resource.state"))
            t.shows("resource.state".ljust(room) + " bad")
        self.done("resource", "offline", "bad", "--wait")  # no problem tells the note now
        detail = self.show("bad")["detail"]
        for columns, indent in (130, None), (80, 4):
            t = self.terminal(24, columns, command=(CLUSPORT, "status", "bad"))
            lines = t.until(lambda lines: "".join(detail.split()[-3:]) in "".join(lines).partition("NOTE")[2].replace(" ", ""))
            lines = lines[["NOTE" in line for line in lines].index(True):]
            column = lines[0].index("NOTE")
            self.assertEqual([lines[1][column:], *(line[indent or column:] for line in lines[2:] if line)],
                             [line.strip() for line in textwrap.wrap(detail, columns, initial_indent=" " * column,
                                                                     subsequent_indent=" " * (indent or column))])

    def test_a_secret_is_not_shown(self):
        self.dummy("safe")
        for keys, code in (b"4711\n", 0), (b"0815\x03", -signal.SIGINT):
            t = self.terminal(command=(CLUSPORT, "resource", "set", "safe", "--secret", "fake"))
            t.shows("fake:")
            until(lambda: is_asleep(t.process))  # it reads
            t.press(keys)
            self.assertEqual(t.process.wait(LIMIT), code)
            while t.read(0):
                pass
            self.assertEqual((t.lines[:2], termios.tcgetattr(t.slave)), (["fake:", "" if code else "safe set"], t.modes))
            self.assertEqual(self.show("safe")["properties"]["fake"], "4711")

    def test_users_of_a_disk_are_named(self):
        """The agent is a dummy, and ends no program. /dev/shm is a mount point that every user can work in."""
        if not os.path.ismount("/dev/shm"):
            self.skipTest("/dev/shm is no mount point")
        folder = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        sleep = "sh", "-c", "echo ready; exec sleep 600"
        inside, reader, elsewhere = (self.terminal(command=sleep, cwd="/dev/shm"), self.terminal(command=("sh", "-c", f"exec 3>{folder}/f; {sleep[2]}")),
                                     self.terminal(command=sleep))
        daemon = self.enterContext(subprocess.Popen(sleep, cwd=folder, start_new_session=True, stdout=subprocess.DEVNULL))
        self.addCleanup(daemon.kill)
        for t in inside, reader, elsewhere:
            t.shows("ready")
        self.done("resource", "set", self.dummy("disk"), "--unchecked", "directory=/dev/shm")

        def named(*command):
            said = run(*command, "--wait").stderr
            return [f" ({process.pid})" in said for process in (inside.process, reader.process, elsewhere.process, daemon)]

        self.assertFalse(any(named("resource", "online", "disk")))
        for command in ("resource", "restart", "disk"), ("resource", "offline", "disk"), ("group", "offline", self.group):
            self.assertEqual(named(*command), [True, True, False, False], command)
        self.assertRegex(run("resource", "offline", "disk").stderr, rf"use /dev/shm, .*(sh|sleep) \({inside.process.pid}\)")
        for setting in ("directory=" + folder,), ("directory=/dev/shm", "EndProcesses=false"):
            self.done("resource", "set", "disk", "--unchecked", *setting)
            self.assertFalse(any(named("resource", "offline", "disk")), setting)

    def test_a_folder_whose_name_only_begins_like_a_disk(self):
        """The folders are in a mount namespace that only the command has."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name in "disk", "disk2":
            os.mkdir(f"{folder}/{name}")
        if subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "none", f"{folder}/disk"], check=False).returncode != 0:
            self.skipTest("only root can mount a file system")
        inside, beside = (self.terminal(command=("sh", "-c", "echo ready; exec sleep 600"), cwd=f"{folder}/{name}") for name in ("disk", "disk2"))
        for t in inside, beside:
            t.shows("ready")
        self.done("resource", "set", self.dummy("near"), "--unchecked", f"directory={folder}/disk")
        said = subprocess.run(["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none "$1" && exec "$2" resource offline near', "sh",
                               f"{folder}/disk", CLUSPORT], capture_output=True, text=True, timeout=LIMIT, check=True).stderr
        self.assertRegex(said, rf"unmounted: (sh|sleep) \({inside.process.pid}\)\n$")


if __name__ == "__main__":
    main()
