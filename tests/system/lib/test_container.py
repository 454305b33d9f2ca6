#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A reader in a rootless container, where the host's root looks like nobody."""

import os
import shutil
import signal
import subprocess
import unittest

from harness import BUILD, CLUSPORT, LIMIT, main, need, skip, until
from service import DIES_WITH_TEST, Service

READER = 1  # the user and the group daemon
ONE_USER = f"0 {READER} 1\n"  # the map of `unshare --map-root-user`
MANY_USERS = ONE_USER + "1 100000 65536\n"  # Podman's map, which gives the container a nobody of its own
OWN_PIDS = ["--pid", "--kill-child"]
SOCKET = "/run/clusport/clusport.sock"
NOT_ROOT = "only a service run by root or by your own user"

# Listens as nobody, and runs a command as the previous user.
AS_NOBODY = """
import os, socket, subprocess, sys
os.mkdir("/run/own", 0o755)
os.chown("/run/own", 65534, 65534)
os.seteuid(65534)
listener = socket.create_server("/run/own/socket", family=socket.AF_UNIX)
os.seteuid(0)
sys.exit(subprocess.call(sys.argv[1:]))
"""


class Container(unittest.TestCase):
    def setUp(self):
        self.service = Service()
        self.addCleanup(self.service.close)
        self.service.options = ["--read-group", "daemon"]
        self.service.start()
        os.chmod(self.service.folder, 0o755)
        for file in CLUSPORT, f"{BUILD}/src/lib/libclusapi.so.0":  # other users may not reach the build
            os.chmod(shutil.copy(file, self.service.folder), 0o755)

    def spawn(self, *arguments, users=ONE_USER, options=(), socket=SOCKET, group=READER, prefix=()):
        """Starts the command line in a container that has the socket's directory, read-only."""
        script = 'mount -n -t tmpfs none /run && mkdir /run/clusport && mount -n --bind -o ro,nosuid,nodev "$0" /run/clusport && exec "$@"'
        process = subprocess.Popen(
            [*DIES_WITH_TEST, f"--reuid={READER}", f"--regid={group}", "--clear-groups", "unshare", "--user",
             "sh", "-c", 'echo && read -r _ && exec "$@"', "sh", "unshare", "--mount", *options,
             "sh", "-c", script, self.service.folder, *prefix, "/run/clusport/clusport", *arguments],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd="/",
            env={"PATH": os.defpath, "LD_LIBRARY_PATH": "/run/clusport", "CLUSPORT_SOCKET": socket})
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), "\n")
        for name, text in ("uid_map", users), ("gid_map", f"0 {group} 1\n1 100000 65536\n"):
            with open(f"/proc/{process.pid}/{name}", "w") as file:
                file.write(text)
        print(file=process.stdin, flush=True)
        return process

    def assert_refused(self, reason, arguments=("group", "list"), **how):
        process = self.spawn(*arguments, **how)
        self.assertIn(reason, process.communicate(timeout=LIMIT)[0])
        self.assertNotEqual(process.returncode, 0)

    def test_a_reader_survives_a_restart(self):
        readers = [self.spawn("watch", "--filter", "group.added", "--count", "1", users=users, options=options)
                   for users in (ONE_USER, MANY_USERS) for options in ((), OWN_PIDS)]
        until(lambda: self.service.run("ports").stdout.count("group.added") == sum(r.poll() is None for r in readers), "the ports")
        self.service.restart(signal.SIGTERM)
        self.service.run("group", "create", "later", check=True)
        for reader in readers:
            self.assertIn("later", reader.communicate(timeout=LIMIT)[0])

    def test_the_service_sees_the_real_user(self):
        self.assert_refused("may change this cluster", ("group", "create", "g"))
        self.assert_refused("daemon", group=2)

    def test_the_socket_must_be_named_and_protected(self):
        self.assert_refused("name the socket in CLUSPORT_SOCKET", socket="")
        os.symlink("clusport.sock", f"{self.service.folder}/link")
        self.assert_refused("must not be a link", socket="/run/clusport/link")
        for owner, mode in (0, 0o775), (0, 0o1757), (100005, 0o755):
            os.chown(self.service.folder, owner, 0)
            os.chmod(self.service.folder, mode)
            self.assert_refused("a directory that only root can write", users=MANY_USERS)

    def test_the_real_nobody_is_refused(self):
        for options in (), OWN_PIDS:
            self.assert_refused(NOT_ROOT, users=MANY_USERS, options=options, socket="/run/own/socket", prefix=["python3", "-c", AS_NOBODY])
        self.assert_refused(NOT_ROOT, users=ONE_USER + "65534 65534 1\n", options=OWN_PIDS)
        for wrapper in [], ["unshare", "--map-root-user"]:  # both would see root as root
            result = subprocess.run(["unshare", "--mount", "sh", "-c", 'mount -n -t tmpfs none /run && umask 0 && exec "$@"', "sh", "python3", "-c",
                                     AS_NOBODY, *wrapper, f"{self.service.folder}/clusport", "--socket", "/run/own/socket", "group", "list"],
                                    capture_output=True, text=True, timeout=LIMIT, env={"PATH": os.defpath, "LD_LIBRARY_PATH": self.service.folder})
            self.assertIn(NOT_ROOT, result.stderr)


if __name__ == "__main__":
    need("setpriv", "unshare", "mount")
    rootless = ["setpriv", f"--reuid={READER}", "unshare", "--map-root-user", "--mount", *OWN_PIDS, "mount", "-n", "-t", "tmpfs", "none", "/run"]
    if os.stat("/proc").st_uid != 0 or subprocess.run(["unshare", "--mount", *rootless], capture_output=True).returncode != 0:
        skip("this test needs the host's root, and user namespaces for other users")
    main()
