#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""examples/balancer.py and balancer.sh keep the servers of a real HAProxy right, on three nodes: test_balancer.py BUILD."""

import os
import shlex
import shutil
import signal
import socket
import sys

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
        environment = {**self.environment(node), "PATH": f"{os.path.dirname(CLUSPORT)}:{os.environ['PATH']}"}
        hook = shlex.join([f"{SOURCE}/examples/balancer.sh", *self.balancers[1].arguments])
        self.programs = [
            self.spawn([node], sys.executable, f"{SOURCE}/examples/balancer.py", *self.balancers[0].arguments),
            self.spawn([node], CLUSPORT, "watch", "--initial", "--batch", "--filter", "resource.*", "--object", "resource/web-*",
                       "--exec", hook, env=environment)]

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


if __name__ == "__main__":
    main()
