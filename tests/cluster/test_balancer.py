#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A real HAProxy in front of three nodes: test_balancer.py BUILD [TEST...]. examples/balancer.py and
balancer.sh keep its servers right, and so do the checks of the manual's setup."""

import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

from files import read, write, write_script
from harness import CLUSPORT, LIMIT, SOURCE, until
from nodes import FOLDER, Nodes, lab, main, primitive

# HAProxy checks no server, and gets no client. So it sends nothing to their addresses.
HAPROXY = """global
    stats socket {folder}/stats
defaults
    timeout connect 1s
    timeout client 1s
    timeout server 1s
frontend clients
    bind {folder}/clients
    default_backend web
"""
RELOAD = """cd {folder} || exit
if rm hang 2>/dev/null; then exec sleep 600; fi
haproxy -D -f main.cfg -f web.cfg -p pid -sf $(cat pid) && tr -d '\\n' <web.cfg >>reloads && echo >>reloads
"""


class Balancer:
    """An HAProxy, and the command that reloads it and notes its file."""

    def __init__(self, test, name):
        self.folder = f"{FOLDER}/{name}"
        os.mkdir(self.folder)
        write(f"{self.folder}/main.cfg", HAPROXY.format(folder=self.folder))
        write(f"{self.folder}/pid", "")
        self.arguments = f"{self.folder}/web.cfg", write_script(f"{self.folder}/reload", RELOAD.format(folder=self.folder))
        test.addCleanup(self.stop)

    def stop(self):
        for pid in read(f"{self.folder}/pid").split():
            os.kill(int(pid), signal.SIGTERM)

    def servers(self):
        """Returns the last numbers of the addresses that HAProxy has loaded, or None while it does not answer."""
        with socket.socket(socket.AF_UNIX) as stats:
            stats.settimeout(LIMIT)
            try:
                stats.connect(f"{self.folder}/stats")
                stats.sendall(b"show servers state web\n")
                with stats.makefile() as answer:
                    lines = answer.read().splitlines()
            except OSError:
                return None
        return sorted(int(line.split()[4].rpartition(".")[2]) for line in lines[2:] if line) if lines else None

    def reloads(self):
        return read(f"{self.folder}/reloads").splitlines()


class Balancers(Nodes):
    may_throttle = False
    has_newest_schema = True

    def start_balancers(self, node):
        self.balancers = Balancer(self, "python"), Balancer(self, "hook")
        hook = shlex.join([f"{SOURCE}/examples/balancer.sh", *self.balancers[1].arguments])
        self.programs = [
            self.spawn([node], sys.executable, f"{SOURCE}/examples/balancer.py", *self.balancers[0].arguments),
            self.spawn([node], CLUSPORT, "reconcile", "--object", "resource/web-*", "--limit", "10s", "--exec", hook)]

    def expect(self, *numbers):
        for balancer in self.balancers:
            until(lambda: balancer.servers() == list(numbers), lambda: f"{numbers} in {balancer.folder}, which has {balancer.servers()}")

    def address(self, group, name, number, node):
        self.clusport("node1", "group", "create", group)
        self.clusport("node1", "resource", "create", name, "--group", group, "--type", "IP Address", f"Address=10.0.0.{number}")
        self.clusport("node1", "group", "online", group, "--wait")
        if self.owner("node1", group) != node:
            self.clusport("node1", "group", "move", group, node, "--wait")

    def test_both_examples(self):
        if not shutil.which("haproxy"):
            self.skipTest("this test needs haproxy; tools/setup installs it")
        self.start_balancers("node1")
        self.expect()
        self.address("shop", "web-1", 101, "node1")
        self.address("blog", "web-2", 102, "node2")
        self.address("mail", "smtp", 103, "node1")
        self.create(primitive("web-4", "ocf:heartbeat:IPaddr2", ip="10.0.0.104", cidr_netmask="24"), "primitive")
        self.inside("node1", "crm_resource", "--resource", "web-4", "--move", "--node", "node1", check=False)
        self.settle()
        self.expect(101, 102, 104)

        # A failover. Until the node is fenced, its address runs nowhere.
        lab("fencing", "fail", check=True)
        lab("kill", "node2", check=True)
        self.expect(101, 104)
        lab("fencing", "works", check=True)
        self.expect(101, 102, 104)
        lab("start", "node2", check=True)

        self.clusport("node1", "resource", "rename", "smtp", "web-3")
        self.expect(101, 102, 103, 104)
        self.clusport("node1", "resource", "rename", "web-2", "retired")
        self.expect(101, 103, 104)

        # A reload hangs once.
        for balancer in self.balancers:
            write(f"{balancer.folder}/hang", "")
        self.clusport("node1", "resource", "rename", "web-3", "smtp")
        self.expect(101, 104)
        self.assertFalse(any(os.path.exists(f"{balancer.folder}/hang") for balancer in self.balancers))
        self.clusport("node1", "resource", "rename", "smtp", "web-3")
        self.expect(101, 103, 104)
        until(lambda: all("103" in balancer.reloads()[-1] for balancer in self.balancers), "the note of the last reload")

        # Neither a new name within the pattern, a move between groups nor a restart of the service changes the file.
        until(lambda: all("102" not in balancer.reloads()[-1] for balancer in self.balancers), "the note of the last reload")
        counts = [len(balancer.reloads()) for balancer in self.balancers]
        self.clusport("node1", "resource", "rename", "web-3", "web-30")
        self.clusport("node1", "resource", "move", "web-30", "--group", "shop")
        self.settle()
        self.stop_daemon("node1", "clusportd")
        self.clusport("node3", "resource", "offline", "web-1", "--wait")
        lab("start", "node1", check=True)
        self.expect(103, 104)
        for balancer, count in zip(self.balancers, counts):
            until(lambda: "101" not in balancer.reloads()[-1], "the note of the last reload")
            files = balancer.reloads()
            self.assertEqual(len(files), count + 1, files)
            self.assertFalse([a for a, b in zip(files, files[1:]) if a == b], "reloads without a change")
        self.assertEqual([program.poll() for program in self.programs], [None, None])


# It stands for the database: it says its node, and keeps the session open.
DATABASE = """import socket, sys
server, sessions = socket.create_server(("", 5432)), []
while True:
    sessions.append(server.accept()[0])
    sessions[-1].sendall(sys.argv[1].encode())"""


class Checks(Nodes):
    may_throttle = False
    has_newest_schema = True

    def serve(self, node, *command):
        lab(node, "setsid", "-f", *command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)

    def start_haproxy(self):
        subprocess.run("htpasswd -cbB passwords haproxy secret && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
                       "-nodes -subj /CN=nodes -out servers.crt -keyout key", shell=True, cwd=FOLDER, check=True, capture_output=True)
        for node in self.nodes:
            self.serve(node, sys.executable, "-c", DATABASE, node)
            self.serve(node, "clusport", "serve", "--listen", f"10.0.0.{node[-1]}:12587", "--passwords", f"{FOLDER}/passwords",
                       "--tls-cert", f"{FOLDER}/servers.crt", "--tls-key", f"{FOLDER}/key")
        manual = read(f"{SOURCE}/docs/man/clusport-serve.1.md")
        text = manual[manual.index("listen db\n"):].partition("```")[0]
        text = re.sub(r".*node2.*\n", lambda line: line[0] + line[0].replace("node2", "node3").replace(".2:", ".3:"), text)
        for theirs, ours in ("bind :5432", f"bind {FOLDER}/db"), ("/etc/haproxy/nodes", f"{FOLDER}/servers"), ("192.0.2.", "10.0.0."):
            self.assertIn(theirs, text)
            text = text.replace(theirs, ours)
        file = write(f"{FOLDER}/haproxy.cfg", f"global\n    stats socket {FOLDER}/stats level admin\n{text}")
        lab("outside", "haproxy", "-D", "-f", file, "-p", f"{FOLDER}/haproxy.pid", check=True)
        self.addCleanup(lab, "outside", "kill", read(f"{FOLDER}/haproxy.pid").strip())  # the lab has its own pids

    def open_socket(self, name):
        client = self.enterContext(socket.socket(socket.AF_UNIX))
        client.settimeout(LIMIT)
        client.connect(f"{FOLDER}/{name}")
        return client

    def tell_haproxy(self, command):
        with self.open_socket("stats") as stats, stats.makefile() as answer:
            stats.sendall(f"{command}\n".encode())
            return answer.read().strip()

    def find_up(self, backend):
        rows = (line.split(",") for line in self.tell_haproxy("show stat").splitlines())
        return [row[1] for row in rows if row[0] == backend and row[1] in self.nodes and not row[17].startswith("DOWN")]

    def await_up(self, backend, *nodes):
        until(lambda: self.find_up(backend) == list(nodes), lambda: f"{nodes} in {backend}, not {self.find_up(backend)}")

    def reach(self):
        """Returns the node that a new client gets, or nothing."""
        with self.open_socket("db") as client:
            return client.recv(5).decode()

    def test_the_manuals_haproxy(self):
        if not shutil.which("haproxy"):
            self.skipTest("this test needs haproxy; tools/setup installs it")
        self.create('<clone id="db-clone"><meta_attributes id="kind"><nvpair id="promotable" name="promotable" value="true"/>'
                    f'</meta_attributes>{primitive("db", "ocf:pacemaker:Stateful")}</clone>', "clone")
        home = '<rsc_location id="home" rsc="db-clone" role="Promoted" node="{}" score="1000"/>'
        self.configure("constraints", home.format("node2"))
        self.settle()
        self.start_haproxy()
        self.await_up("now", "node2")
        self.await_up("db", "node2")
        session = self.open_socket("db")
        self.assertEqual(session.recv(5), b"node2")

        # After a switchover no client goes to the old primary, although its checks have yet to fail often enough.
        began = time.monotonic()
        self.inside("node1", "cibadmin", "--replace", "--scope", "constraints", "--xml-text",
                    f"<constraints>{home.format('node3')}</constraints>")
        self.await_up("now", "node3")
        self.await_up("db", "node2", "node3")
        print(f"Clients move {time.monotonic() - began:.1f} s after the request.", file=sys.stderr)
        self.assertEqual({self.reach() for _ in range(20)}, {"node3"})
        self.assertEqual(session.recv(1), b"")
        self.await_up("db", "node3")

        # Clients notice no restart of the service.
        session = self.open_socket("db")
        self.assertEqual(session.recv(5), b"node3")
        self.stop_daemon("node3", "clusportd")
        self.await_up("now")
        self.assertEqual({self.reach() for _ in range(20)}, {"node3"})
        lab("start", "node3", check=True)
        self.await_up("now", "node3")

        # The manual's steps for maintenance.
        self.clusport("node1", "cluster", "maintenance", "on")
        self.settle()
        self.assertEqual(self.tell_haproxy("disable health db/node3"), "")
        self.inside("node3", "sh", "-c", "systemctl stop pacemaker && systemctl stop corosync")
        self.await_up("now")
        stopped = time.monotonic()
        until(lambda: self.assertEqual(self.reach(), "node3") or time.monotonic() > stopped + 12)  # `fall` checks
        lab("start", "node3", check=True)
        self.await_up("now", "node3")
        self.assertEqual(self.tell_haproxy("enable health db/node3"), "")
        self.clusport("node1", "cluster", "maintenance", "off")
        self.settle()
        self.assertEqual(self.reach(), "node3")
        session.setblocking(False)
        self.assertRaises(BlockingIOError, session.recv, 1)  # it is still open

    def test_a_crash_that_no_monitor_has_seen(self):
        self.create(primitive("app", "ocf:heartbeat:anything", binfile="/bin/sleep", cmdline_options=9999,
                              pidfile="/run/app.pid"), "primitive")
        self.wait(self.nodes, "state=online", "group", "app")
        node = self.owner("node1", "app")
        self.serve(node, "clusport", "serve", "--listen", "127.0.0.1:8080")

        def ask():
            return self.inside(node, "curl", "-s", "--noproxy", "*", "-w", " %{http_code}",
                               "http://127.0.0.1:8080/api/v1/groups/app/online", check=False)

        until(lambda: ask().endswith(" 200"), ask)
        until(lambda: re.search("watched:.*process", self.clusport(node, "resource", "show", "app")))
        self.inside(node, "sh", "-c", "kill -KILL $(cat /run/app.pid)")
        until(lambda: "app is DOWN" in self.attempt(node, "status").stdout)
        self.assertRegex(ask(), r"(?s)app has crashed.* 503$")
        self.clusport(node, "cluster", "maintenance", "on")  # an administrator may have stopped it
        self.addCleanup(self.clusport, node, "cluster", "maintenance", "off")
        until(lambda: "app is DOWN" not in self.attempt(node, "status").stdout)
        self.assertTrue(ask().endswith(" 200"))


if __name__ == "__main__":
    main()
