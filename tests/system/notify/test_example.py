#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The program in docs/man/clusapi.7.md compiles as it is printed and does what the page says,
and so do loop.c, physical_disk.c, owner.c and resume.c in examples/."""

import contextlib
import os
import re
import signal
import subprocess

from commands import DUMMY, CliTest, CommandTest
from files import compile_example, read, shell, write
from harness import BUILD, LIMIT, SOURCE, main, until
from sample_loop import DISK_NAMES, compile_sample_loop

FILESYSTEM = "ocf:heartbeat:Filesystem"
NO_DISK = "Device=LABEL=none", "Directory=/nowhere"
CREATE_DISKS = """#include <clusapi.h>
int main(void)
{
    HGROUP group = OpenClusterGroup(OpenCluster(NULL), L"disks");
    for (WCHAR name[] = L"w0"; name[1] < L'3'; name[1]++)
        if (!CreateClusterResource(group, name, L"Physical Disk", 0))
            return 1;
}"""
RECORD_SYNCS = r"""#include <stdio.h>
#include <unistd.h>
int fsync(int fd)
{
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) < 0 || dprintf(2, "%s\n", path) < 0 ? -1 : 0;
}"""


def example():
    """Returns the page's program."""
    program, = (code for code in re.findall(r"(?ms)^```c\n(.*?)^```", read(f"{SOURCE}/docs/man/clusapi.7.md")) if "main(" in code)
    return program


def accept_ctrl_c():
    """A test that runs in the background inherits an ignored SIGINT."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)


def start_disk_example(test, stderr=None):
    program = test.spawn_program(f"{BUILD}/examples/physical_disk", stderr=stderr, preexec_fn=accept_ctrl_c)
    test.assertEqual(program.stdout.readline(), "waiting for new resources\n")
    return program


def overrun_journal(test: CliTest) -> None:
    for value in range(150):
        test.done("registry", "set", "Key", "value", f"{value:01000}")


class Mounts(CliTest):
    def test_no_start_fails(self):
        if subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "none", "/tmp"], capture_output=True).returncode:
            self.skipTest("it needs the right to mount")
        service = self.new_service()
        service.prefix = ["unshare", "--mount"]
        service.start()
        start_disk_example(self)
        self.done("group", "create", "disks")
        subprocess.run([compile_example(CREATE_DISKS, f"{service.folder}/create")], check=True)
        for n in range(3):
            self.do(f"resource create c{n} --group disks --type 'Physical Disk' Device=c{n} FSType=tmpfs Directory={service.folder}/c{n}",
                    f"resource set w{n} Device=w{n} FSType=tmpfs Directory={service.folder}/w{n}")
        self.await_state("online", "disks", "group")
        self.assertCountEqual([event["new"] for event in self.history("--filter", "resource.state")], 6 * ["OnlinePending", "Online"])


class Examples(CommandTest):
    def test_manual_page(self):
        """The page promises each event, and the state of its resource. The program writes to a terminal, so line by line."""
        terminal, output = os.openpty()
        program = self.spawn_program(compile_example(example(), f"{self.service.folder}/program"), stdout=output, stderr=None)
        os.close(output)
        with open(terminal, encoding="utf-8") as lines:
            self.assertEqual(next(lines), "waiting\n")
            self.dummy("r")
            self.assertEqual([next(lines), next(lines)], ["event 0x400, key 7: r\n", "state 3\n"])
            self.done("resource", "online", "r")
            self.assertEqual(next(lines), "event 0x100, key 7: r\n")
            self.assertIn(next(lines), ("state 129\n", "state 2\n"))  # it may have gone on meanwhile
            # It closed its cluster: what happened before the close comes before it, and then it ends.
            rest = []
            with contextlib.suppress(OSError):  # a terminal says so when its last writer is gone
                rest.extend(lines)
        self.assertIn(rest, ([], ["event 0x100, key 7: r\n"]))
        self.assertEqual(program.wait(LIMIT), 0)

    def test_disk_that_is_configured_later(self):
        program = start_disk_example(self)
        self.dummy("no disk")
        for name in "late", "gone":
            self.resource(name, "Physical Disk", "--unchecked", "Device=LABEL=none")
        self.resource("d", "Physical Disk", *NO_DISK)
        self.assertEqual(program.stdout.readline(), "d is a disk, and is brought online\n")
        self.assertEqual(self.show("late")["state"], "Offline")
        self.do("resource delete gone", "resource set d Options=ro", "resource set late Directory=/nowhere")
        self.assertEqual(program.stdout.readline(), "late is a disk, and is brought online\n")
        self.resource("never", "Physical Disk", "--unchecked")
        program.send_signal(signal.SIGINT)
        self.assertEqual((program.stdout.read(), program.wait(LIMIT)), ("", 0))

    def test_it_warns_of_a_possible_loss_and_ends_on_sigterm(self):
        program = start_disk_example(self, subprocess.PIPE)
        self.service.restart()
        self.assertIn("events were lost", program.stderr.readline())
        program.terminate()
        self.assertEqual(program.wait(LIMIT), 0)

    def test_filesystem_that_is_added_before_a_crash(self):
        program = start_disk_example(self)
        for name in "first", "second":
            program.send_signal(signal.SIGSTOP)
            self.resource(name + " share", FILESYSTEM, "--unchecked", "device=server.invalid:/data", "fstype=nfs")
            self.resource(name, FILESYSTEM, "--unchecked", "device=/dev/none", "directory=/nowhere")
            self.service.restart()
            program.send_signal(signal.SIGCONT)
            self.assertEqual(program.stdout.readline(), f"{name} is a disk, and is brought online\n")
        self.assertEqual(self.show("first")["type"], "Physical Disk")
        self.assertEqual(self.history("--object", "resource/first", "--filter", "resource.added")[0]["type"], "Physical Disk")
        self.done("resource", "set", "first", "run_fsck=no")
        self.assertNotIn("Physical Disk", self.done("export", self.group))
        self.refused(2, "cluster", "set", "ShowPhysicalDisks=maybe")
        self.done("cluster", "unset", "ShowPhysicalDisks")
        self.assertEqual(self.show("first")["type"], FILESYSTEM)
        self.service.restart()  # as in a cluster of release 1.7: a start does not add the property
        self.assertEqual(self.show("first")["type"], FILESYSTEM)
        self.done("cluster", "set", "ShowPhysicalDisks=true")
        self.assertEqual(self.show("first")["type"], "Physical Disk")


class Loop(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.options = "--feed-size", "64K", "--keep-changes", "100"
        self.service.start()
        self.done("group", "create", "g")
        self.loop = self.spawn_program(f"{BUILD}/examples/loop", preexec_fn=accept_ctrl_c)
        self.await_port(self.loop)
        # The first disk proves that the program has reached its loop.
        self.add_disk("first")
        self.assertEqual(self.loop.stdout.readline(), "new Physical Disk: first\n")

    def add_disk(self, name):
        self.done("resource", "create", name, "--group", "g", "--type", "Physical Disk", "--unchecked")

    def result(self):
        return *self.loop.communicate(timeout=LIMIT), self.loop.returncode

    def test_both_loops_see_each_new_disk(self):
        sample = self.spawn_program(compile_sample_loop(self.service.folder))
        self.assertEqual(sample.stdout.readline(), "waiting\n")
        for name in DISK_NAMES:
            self.add_disk(name)
            self.assertEqual(self.loop.stdout.readline(), f"new Physical Disk: {name}\n")
            self.assertEqual(sample.stdout.readline(), f"{name}\n")

    def test_ctrl_c_comes_after_earlier_events(self):
        """The cluster's handle may be closed by then, so that the loop can only name the resource."""
        self.loop.send_signal(signal.SIGSTOP)
        for name in "gone", "last":
            self.add_disk(name)
        self.done("resource", "delete", "gone")
        self.loop.send_signal(signal.SIGINT)
        self.loop.send_signal(signal.SIGCONT)
        output, errors, code = self.result()
        self.assertEqual((re.findall("gone|last", errors + output), code), (["gone", "last"], 0))
        self.assertNotIn("gone", output)

    def test_it_reads_on_after_a_loss(self) -> None:
        self.loop.send_signal(signal.SIGSTOP)
        self.add_disk("lost")
        overrun_journal(self)
        self.add_disk("kept")
        self.loop.send_signal(signal.SIGCONT)
        self.assertEqual(self.loop.stdout.readline(), "new Physical Disk: kept\n")
        self.loop.send_signal(signal.SIGINT)
        self.assertEqual(self.result(), ("", "events were lost: new disks may be missing here\n", 0))

    def test_examples_end_while_the_service_is_down(self):
        watch = self.spawn_program(f"{BUILD}/examples/watch", stdin=subprocess.PIPE)
        self.assertEqual(watch.stdout.readline(), "watching\n")
        self.service.kill()
        self.loop.send_signal(signal.SIGINT)
        self.assertEqual((watch.communicate(timeout=LIMIT)[1], watch.returncode), ("events were lost\n", 0))
        self.assertEqual(self.result(), ("", "events were lost: new disks may be missing here\n", 0))

    def test_it_goes_on_after_a_type_that_it_cannot_read(self):
        self.loop.send_signal(signal.SIGSTOP)
        self.add_disk("unread")
        self.service.kill()
        self.loop.send_signal(signal.SIGCONT)
        self.assertIn("cannot read the type of unread", self.loop.stderr.readline())
        self.service.start()
        self.add_disk("next")
        self.assertEqual(self.loop.stdout.readline(), "new Physical Disk: next\n")


class Owner(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.options = "--feed-size", "64K", "--keep-changes", "100"
        self.service.start()
        self.program = self.spawn_program(f"{BUILD}/examples/owner", "Büro")
        self.expect("not online here")

    def expect(self, answer):
        self.assertEqual(self.program.stdout.readline(), f"Büro: {answer}\n")

    def start_group(self, name):
        self.do(f"group create {name}", f"resource create app --group {name} {DUMMY}", f"group online {name} --wait")

    def test_the_name_counts_and_not_the_group(self):
        self.start_group("other")
        for rename, answer in ("other Büro", "online here"), ("Büro other", "not online here"):
            self.do(f"group rename {rename}")
            self.expect(answer)

    def test_a_loss_is_followed_by_a_new_snapshot(self):
        self.program.send_signal(signal.SIGSTOP)
        self.start_group("Büro")
        overrun_journal(self)
        self.program.send_signal(signal.SIGCONT)
        self.assertIn("unknown", self.program.stdout.readline())
        self.expect("online here")


class Resume(CliTest):
    def setUp(self):
        service = self.new_service()
        service.start()
        self.position = f"{service.folder}/position"

    def start(self):
        return self.spawn_program(f"{BUILD}/examples/resume", self.position)

    def test_each_run_prints_what_happened_since_the_last(self):
        program = self.start()
        until(lambda: os.path.exists(self.position))
        for name in "first", "Büro":
            program.kill()
            program.wait(LIMIT)
            stored = read(self.position)
            self.done("group", "create", name)
            program = self.start()
            self.assertEqual(program.stdout.readline(), f"group.added {name}\n")
            until(lambda: read(self.position) != stored)

    def test_changes_that_it_skips_move_the_stored_position(self):
        self.start()
        until(lambda: os.path.exists(self.position))
        self.done("registry", "set", "Key", "value", "1")
        revision = self.revision()
        until(lambda: read(self.position).startswith(f"revision {revision} of "))

    def test_position_is_durable_before_the_next_event(self):
        """A power cut would undo the rename until the directory is synced."""
        folder = os.path.dirname(self.position)
        recorder = write(f"{folder}/syncs.c", RECORD_SYNCS)
        shell(f"cc -shared -fPIC {recorder} -o {folder}/syncs.so")
        program = self.spawn_program(f"{BUILD}/examples/resume", self.position, env={
            **os.environ, "LD_PRELOAD": f"{folder}/syncs.so {os.environ.get('LD_PRELOAD', '')}",
            "ASAN_OPTIONS": "verify_asan_link_order=0"})
        until(lambda: os.path.exists(self.position))
        self.done("group", "create", "g")
        self.assertEqual(program.stdout.readline(), "group.added g\n")
        program.kill()
        first, second = program.stderr.read().splitlines()[:2]
        self.assertRegex(first, r"/position\.\w+$")
        self.assertEqual(second, os.path.realpath(folder))

    def test_another_history_is_a_loss(self):
        write(self.position, f"revision {self.revision()} of 0123456789abcdef\n")
        program = self.start()
        self.assertIn("events were lost", program.stdout.readline())
        self.done("group", "create", "next")
        self.assertEqual(program.stdout.readline(), "group.added next\n")

    def test_another_file_is_left_alone(self):
        write(self.position, "3 notes\n")
        self.assertEqual((self.start().wait(LIMIT), read(self.position)), (1, "3 notes\n"))


if __name__ == "__main__":
    main()
