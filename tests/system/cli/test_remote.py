#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A service behind a forwarded socket, as `ssh -L` makes one: no descriptor comes through, and every event does.
`--host` with real ssh programs; they talk through a pipe, not over a network."""

import os
import select
import shutil
import signal
import socket
import subprocess

from commands import CommandTest, run
from files import read, write
from gateway import Gateway
from harness import main, until


class Remote(CommandTest):
    def forwarded(self, name="forwarded"):
        path = os.path.join(self.service.folder, name)
        if os.path.exists(path):
            os.unlink(path)
        return self.forward(path, self.service), ["--socket", path]

    def watch_through(self, remote, interrupt):
        """Every revision comes once, over each of the interruptions."""
        last = self.revision()
        watch = self.spawn(*remote, "watch", "--since", "0", "--format", "json", stderr=subprocess.DEVNULL)
        seen = self.read_revisions(watch, last)
        for round_number in range(3):
            for i in range(4):
                name = f"remote {round_number} {i}"
                self.done("group", "create", name)
                self.done("group", "delete", name)
            if round_number < 2:
                interrupt[round_number]()
            seen += self.read_revisions(watch, self.revision())
        self.assertEqual(seen, list(range(1, seen[-1] + 1)))
        return watch

    @staticmethod
    def cut(forwarder):
        forwarder.kill()
        forwarder.wait()

    def test_every_event_comes_through(self):
        forwarder, remote = self.forwarded()

        def connect_anew():
            self.cut(forwarder)
            self.forwarded()

        self.watch_through(remote, (self.service.restart, connect_anew))

    def test_the_other_way_is_taken(self):
        """A program that knows several sockets continues on the next when one is gone, and comes back."""
        (first, first_path), (second, second_path) = self.forwarded("one"), self.forwarded("two")

        def back_to_the_first():
            self.forwarded("one")
            self.cut(second)

        sockets = ["--socket", f"{first_path[1]}:{second_path[1]}"]
        def cut_the_first():
            self.cut(first)
            self.done(*sockets, "status")

        self.watch_through(sockets, (cut_the_first, back_to_the_first))
        self.done(*sockets, "status")

    def test_commands(self):
        _, remote = self.forwarded()
        self.assertIn("with quorum", self.done(*remote, "status"))
        name = self.dummy("far away")
        self.done(*remote, "resource", "online", name, "--wait")
        self.done(*remote, "wait", "--for", "state=online", "resource", name)
        self.done(*remote, "resource", "offline", name, "--wait")
        self.done(*remote, "ports")

    def use_ssh(self, configuration):
        """`ssh` on the PATH reaches an sshd of this test's own. Gives the file with the id of its
        process group."""
        folder = os.path.join(self.service.folder, "ssh")
        os.mkdir(folder)
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)  # The shell around ssh may be removing its own folder in there.
        # Each connection removes its own folder after the command's end.
        self.addCleanup(until, lambda: not any(name.startswith("clusport-") for name in os.listdir(folder)))
        if os.geteuid() == 0:
            os.makedirs("/run/sshd", 0o755, exist_ok=True)
        for key in "host", "user":
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{folder}/{key}"], check=True)
        files = {
            "server": f"HostKey {folder}/host\nAuthorizedKeysFile {folder}/user.pub\nStrictModes no\nUsePAM no\n"
                      f"PermitRootLogin yes\nSetEnv HOME={folder}\n",  # the user's .bashrc may take long
            "serve": f"#!/bin/sh\n[ ! -e {folder}/$1.down ] || exit\necho $$ | tee {folder}/pid >{folder}/$1.pid\n"
                     f"exec setsid /usr/sbin/sshd -i -f {folder}/server\n",
            "client": f"ProxyCommand {folder}/serve %h\nIdentityFile {folder}/user\nStrictHostKeyChecking no\n"
                      f"UserKnownHostsFile {folder}/known\n{configuration}",
            "ssh": f'#!/bin/sh\nexec /usr/bin/ssh -F {folder}/client "$@"\n',
        }
        for name, text in files.items():
            os.chmod(write(f"{folder}/{name}", text), 0o700)
        path = os.environ["PATH"]
        os.environ.update(PATH=f"{folder}:{path}", XDG_RUNTIME_DIR=folder)
        self.addCleanup(os.environ.update, PATH=path)
        self.addCleanup(os.environ.pop, "XDG_RUNTIME_DIR")
        return f"{folder}/pid"

    def test_a_host_that_cannot_be_reached(self):
        folder = os.path.dirname(self.use_ssh(""))
        with open(f"{folder}/ssh", "w") as file:
            file.write(f'#!/bin/sh\necho "$@" >{folder}/client\nexit 255\n')
        before = os.listdir(folder)
        self.assertEqual(self.refused(1, "--host", "node1", "status"), "clusport: status: cannot reach 'node1' by ssh\n")
        self.assertEqual(os.listdir(folder), before)
        self.assertRegex(read(f"{folder}/client"), rf" -L {folder}/clusport-\w+/service:/run/clusport/clusport.sock -- node1 ")

    def test_a_web_server_for_a_host_answers_no_balancer(self):
        self.use_ssh("")
        gateway = Gateway(self, "--listen", "127.0.0.1:0", "--host", "node1", "--socket", self.service.socket)
        self.assertEqual([gateway.get(f"/api/v1/{route}")[0] for route in ("status", f"groups/{self.group}/online")], [200, 404])
        self.assertEqual(gateway.end(), 0)

    def test_host(self):
        """Also when ssh's configuration is made for logins."""
        taken = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(taken.close)
        pid = self.use_ssh("RemoteCommand exec tmux attach\nRequestTTY force\nStdinNull yes\nForkAfterAuthentication yes\n"
                           "PermitLocalCommand yes\nLocalCommand echo welcome\n"
                           f"LocalForward 127.0.0.1:{taken.getsockname()[1]} 127.0.0.1:1\n")
        remote = ["--host", "node1", "--socket", self.service.socket]
        self.assertIn("with quorum", self.done(*remote, "status"))

        def cut_connection():
            os.killpg(int(read(pid)), signal.SIGKILL)

        watch = self.watch_through(remote, (self.service.restart, cut_connection))
        server = os.pidfd_open(int(read(pid)))
        watch.kill()
        self.assertTrue(select.select([server], [], [], 30)[0], "ssh outlives the command")
        os.close(server)
        self.assertIn("must begin with '/'", run(*remote, "backup", "relative").stderr)
        refused = run("--host", "node1", "--socket", "/nowhere", "status")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("cannot open the cluster at node1", refused.stderr)

    def test_a_refused_login_pauses_the_attempts(self):
        self.use_ssh("BatchMode yes\n")
        watch = self.spawn("--host", "node1,no-such-user@node2", "--socket", self.service.socket, "watch", start_new_session=True)
        until(lambda: subprocess.run(["pgrep", "-s", str(watch.pid), "-x", "timeout"], capture_output=True, check=False).stdout)

    def test_several_hosts(self):
        """The second host is down at the start, and is the only one at the end."""
        folder = os.path.dirname(self.use_ssh(""))
        remote = ["--host", "node1,node2,node3", "--socket", self.service.socket]

        def switch_off(host):
            write(f"{folder}/{host}.down")
            os.killpg(int(read(f"{folder}/{host}.pid")), signal.SIGKILL)

        def only_the_second():
            os.unlink(f"{folder}/node2.down")
            switch_off("node3")

        write(f"{folder}/node2.down")
        result = run(*remote, "status")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("as seen by the node", result.stdout)
        self.assertIn("cannot reach 'node2' by ssh", result.stderr)
        self.assertIn("with --host NODE", run(*remote, "recover").stderr)
        self.assertIn("with --host NODE", run(*remote, "backup", "--restore", "/backup").stderr)
        self.watch_through(remote, (lambda: switch_off("node1"), only_the_second))
        self.assertIn("none of the hosts", run("--host", "node1,node3", "status").stderr)
        for hosts in "node1,", ",node1", "node1,,node2", "node1, node2":
            self.assertIn("only a comma", self.refused(2, "--host", hosts, "status"))

    def test_an_account_that_cannot_run_commands(self):
        folder = os.path.dirname(self.use_ssh(""))
        remote = ["--host", "node1", "--socket", self.service.socket]
        settings = read(f"{folder}/server")

        def force(command):
            write(f"{folder}/server", f"{settings}ForceCommand {command}\n")

        for command in "/usr/sbin/nologin", "false", "true", "internal-sftp":
            force(command)
            self.assertRegex(self.refused(1, *remote, "status"),
                             "the account cannot run commands.*'man clusport-clients'")
        for command in 'printf welcome; eval "$SSH_ORIGINAL_COMMAND"', "echo welcome; cat":
            force(command)
            self.assertIn("with quorum", self.done(*remote, "status"))


if __name__ == "__main__":
    main()
