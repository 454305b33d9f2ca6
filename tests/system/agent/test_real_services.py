#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A web server and a database, kept running by their stock agents: test_real_services.py BUILD. Root."""

import glob
import os
import pwd
import signal
import socket
import subprocess
import urllib.request

from commands import CommandTest
from harness import LIMIT, main, until
from service import reap_orphans

POSTGRES = (glob.glob("/usr/lib/postgresql/*/bin") or [""])[0]


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


class RealServices(CommandTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        os.chmod(cls.service.folder, 0o755)  # the servers run as users of their own

    def create(self, name, agent, **parameters):
        self.resource(name, "ocf:heartbeat:" + agent, *(f"{key}={value}" for key, value in parameters.items()))
        # No poll comes in time: the end of the server is noticed when it happens.
        self.done("resource", "set", name, "--common", "RestartDelay=0", "LooksAlivePollInterval=1h", "IsAlivePollInterval=1h")
        self.done("resource", "online", name, "--wait", "--timeout", f"{LIMIT}s")

    def kills(self, pid_file, name):
        """Kills the server with its children; the cluster starts it again."""
        since = str(self.revision())
        until(lambda: self.show(name)["watched"] == f"process {self.pid(pid_file)}", "a watch of the server")
        os.killpg(self.pid(pid_file), signal.SIGKILL)
        seen = self.lines("watch", "--since", since, "--object", "resource/" + name, "--filter", "resource.state", "--count",
                          "3", "--timeout", f"{LIMIT}s")
        self.assertEqual([event["new"] for event in seen], ["Failed", "OnlinePending", "Online"])

    def survives_the_service(self, pid_file, name):
        """clusportd is killed and started: nobody touches what runs, and nobody is told that it changed."""
        before, since = self.pid(pid_file), str(self.revision())
        self.service.restart()
        self.await_state("online", name)
        self.assertEqual(self.pid(pid_file), before)
        self.done("resource", "set", name, "--common", "Description=seen")
        seen = self.lines("watch", "--since", since, "--object", "resource/" + name, "--count", "1", "--timeout", f"{LIMIT}s")
        self.assertEqual(seen[0]["new"], {"Description": "seen"})

    @staticmethod
    def pid(pid_file):
        with open(pid_file, encoding="ascii") as f:
            return int(f.readline())

    def test_web_server(self):
        folder, port = self.service.folder, free_port()
        with open(folder + "/nginx.conf", "w", encoding="ascii") as f:
            f.write(f"pid {folder}/nginx.pid; error_log {folder}/nginx.log;\nevents {{}}\n"
                    f"http {{ access_log off; server {{ listen 127.0.0.1:{port}; return 200 well; }} }}\n")

        def visit():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=LIMIT) as answer:
                return answer.read()
        self.create("web", "nginx", configfile=folder + "/nginx.conf")
        self.assertEqual(visit(), b"well")
        self.survives_the_service(folder + "/nginx.pid", "web")
        # A new setting counts from the next start on. Until then the server is checked and stopped as it was started.
        self.done("resource", "set", "web", "configfile=/no/such/file")
        self.assertEqual(self.show("web")["state"], "Online")
        self.done("resource", "offline", "web", "--wait", "--timeout", f"{LIMIT}s")
        self.assertRaises(OSError, visit)
        self.refused(3, "resource", "online", "web", "--wait", "--timeout", f"{LIMIT}s")
        self.done("resource", "set", "web", f"configfile={folder}/nginx.conf")
        self.done("resource", "online", "web", "--wait", "--timeout", f"{LIMIT}s")
        self.kills(folder + "/nginx.pid", "web")
        self.assertEqual(visit(), b"well")

    def test_database(self):
        folder, user = self.service.folder + "/database", pwd.getpwnam("postgres")
        os.mkdir(folder)
        os.chown(folder, user.pw_uid, user.pw_gid)
        port, data, pid_file = free_port(), folder + "/data", folder + "/data/postmaster.pid"

        def ask(query):
            return subprocess.run(["psql", "-h", "127.0.0.1", "-p", str(port), "-U", "postgres", "-At", "-c", query], check=True,
                                  capture_output=True, text=True).stdout.strip()
        subprocess.run([POSTGRES + "/initdb", "-D", data, "--auth=trust", "--no-sync"], check=True, stdout=subprocess.DEVNULL,
                       user=user.pw_uid, group=user.pw_gid, extra_groups=[], cwd=folder)
        with open(data + "/postgresql.conf", "a", encoding="ascii") as f:  # Debian's folder is made by systemd
            f.write(f"unix_socket_directories = '{folder}'\n")
        self.create("database", "pgsql", pgctl=POSTGRES + "/pg_ctl", pgdata=data, pgport=port, socketdir=folder, pghost="127.0.0.1",
                    logfile=folder + "/log")
        ask("create table notes (text text); insert into notes values ('kept')")
        self.survives_the_service(pid_file, "database")
        self.kills(pid_file, "database")
        self.assertEqual(ask("select text from notes"), "kept")
        self.done("resource", "offline", "database", "--wait", "--timeout", f"{LIMIT}s")
        control = subprocess.run([POSTGRES + "/pg_controldata", data], check=True, capture_output=True, text=True).stdout
        self.assertRegex(control, r"cluster state: +shut down\n")


if __name__ == "__main__":
    reap_orphans()
    main()
