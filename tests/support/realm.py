#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A Kerberos realm of a test's own, and nodes with clusportd and clusport-remote, in a network of the test's own.

    realm.enter()                  # first: the test starts over in new namespaces, or is skipped
    with realm.Realm() as r:       # sets KRB5_CONFIG, and KRB5CCNAME to a ticket of alice
        node = realm.Node(r, build, level="all").start()

As a command, it runs a program beside one such node, whose socket is in CLUSPORT_TEST_SOCKET:

    realm.py BUILD [--level LEVEL] [--no-node] PROGRAM [ARGUMENT...]

alice is in the admin group, bob in the read group and carol in neither; dave has no local account. Their tickets are in
$CLUSPORT_TEST_REALM/NAME.ccache. nodeN.cluster.test is 127.0.0.N for N from 1 to 4, also as nodeN. testcluster.cluster.test
and testcluster are the first node. $CLUSPORT_TEST_REALM/keytab has the keys of all these names."""

import argparse
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

import harness
from files import write
from harness import LIMIT, need, until
from namespaces import enter_namespaces
from service import Service

REALM, DOMAIN, CLUSTER = "CLUSTER.TEST", "cluster.test", "testcluster"
SERVICE, PORT = "MSServerClusterMgmtAPI", 12588
PASSWORD = "Secret1"
ACCOUNTS = {"alice": 61001, "bob": 61002, "carol": 61003, "clusport-remote": 61100}
GROUPS = {"clusport-admin": (61200, "alice"), "clusport-read": (61201, "bob")}
FORWARDER = ACCOUNTS["clusport-remote"]
NODES = range(1, 5)
SKIPPED, SOURCE, wait_until = harness.SKIPPED, harness.SOURCE, until  # older names; new tests import harness


def enter():
    """Continues in namespaces of the test's own, whose processes all end with it, or skips the test."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    need("krb5kdc", "kdb5_util", "kadmin.local", "kinit", "ip")
    enter_namespaces("--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def is_listening(address):
    with socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET) as s:
        return s.connect_ex(address) == 0


class Realm:
    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="clusport-realm-")
        os.chmod(self.folder, 0o755)
        self.keytab, self.nodes, self.mounts = self.path("keytab"), [], []
        self.add_accounts_and_hosts()
        self.write("krb5.conf", self.configuration())
        self.write("kdc.conf", f"[kdcdefaults]\nkdc_listen = 127.0.0.1:88\nkdc_tcp_listen = 127.0.0.1:88\n[realms]\n{REALM} = {{\n"
                   f"database_name = {self.path('db')}\nkey_stash_file = {self.path('stash')}\n"
                   "supported_enctypes = aes256-cts-hmac-sha1-96:normal\n}\n"
                   f"[logging]\nkdc = FILE:{self.path('kdc.log')}\n")
        os.environ.update(KRB5_CONFIG=self.path("krb5.conf"), KRB5_KDC_PROFILE=self.path("kdc.conf"),
                          KRB5CCNAME=self.ccache("alice"), CLUSPORT_TEST_REALM=self.folder)
        # GSSAPI would load the machine's plugins. It never frees that of gssproxy, which LeakSanitizer reports.
        os.environ["GSS_MECH_CONFIG"] = self.write("mech", "")
        subprocess.run(["kdb5_util", "create", "-s", "-P", PASSWORD], check=True, capture_output=True)
        users = "alice", "bob", "carol", "dave"
        hosts = [name + suffix for name in (CLUSTER, *(f"node{n}" for n in NODES)) for suffix in ("", "." + DOMAIN)]
        hosts.append(f"node1.{DOMAIN}".upper())  # Samba's clients ask for this
        self.admin(*(f"addprinc -pw {PASSWORD} {user}" for user in users),
                   *(f"addprinc -randkey {SERVICE}/{host}" for host in hosts),
                   f"ktadd -norandkey -k {self.keytab} " + " ".join(f"{SERVICE}/{host}" for host in hosts))
        os.chown(self.keytab, FORWARDER, FORWARDER)
        self.kdc = subprocess.Popen(["krb5kdc", "-n"], stderr=subprocess.DEVNULL)
        until(lambda: is_listening(("127.0.0.1", 88)), "the KDC")
        for user in users:
            self.kinit(user)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Ends all nodes and the KDC. Raises an error if a program of a node does not end well."""
        try:
            while self.nodes:
                self.nodes[-1].close()
        finally:
            self.kdc.kill()
            self.kdc.wait()
            subprocess.run(["umount", "--lazy", *self.mounts], check=True)
            shutil.rmtree(self.folder, ignore_errors=True)

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        os.chmod(write(self.path(name), text), 0o644)
        return self.path(name)

    @staticmethod
    def configuration(*settings):
        """Returns a krb5.conf with these further lines in [libdefaults]."""
        return "\n".join(["[libdefaults]", *settings, f"default_realm = {REALM}", "dns_lookup_kdc = false", "dns_lookup_realm = false",
                          "dns_canonicalize_hostname = false", 'qualify_shortname = ""', "rdns = false",
                          "[realms]", f"{REALM} = {{", "kdc = 127.0.0.1", "}", "[domain_realm]", f".{DOMAIN} = {REALM}", ""])

    def add_accounts_and_hosts(self):
        """Mounts longer copies over the machine's files, for this namespace only."""
        def without_ours(name):
            with open("/etc/" + name) as file:
                return "".join(line for line in file if line.split(":")[0] not in {*ACCOUNTS, *GROUPS, "dave"})

        files = {
            "passwd": without_ours("passwd") + "".join(f"{name}:x:{n}:{n}::/:/bin/false\n" for name, n in ACCOUNTS.items()),
            "group": without_ours("group") + "".join(f"{name}:x:{n}:\n" for name, n in ACCOUNTS.items()) +
            "".join(f"{name}:x:{n}:{member}\n" for name, (n, member) in GROUPS.items()),
            "hosts": "".join(f"127.0.0.{n} node{n}.{DOMAIN} node{n}\n" for n in NODES) +
            f"127.0.0.1 {CLUSTER}.{DOMAIN} {CLUSTER}\n127.0.0.1 localhost {socket.gethostname()}\n",
        }
        for name, text in files.items():
            subprocess.run(["mount", "--bind", self.write(name, text), "/etc/" + name], check=True)
            self.mounts.append("/etc/" + name)

    @staticmethod
    def admin(*commands):
        """Runs commands of kadmin."""
        result = subprocess.run(["kadmin.local"], input="\n".join(commands) + "\n", text=True, capture_output=True, check=True)
        if " while " in result.stderr:
            raise RuntimeError(result.stderr)

    def ccache(self, name):
        return "FILE:" + self.path(name + ".ccache")

    def kinit(self, user, *options, name=None):
        """Gets a ticket with these options of kinit. Returns the value for KRB5CCNAME."""
        ccache = self.ccache(name or user)
        subprocess.run(["kinit", "-c", ccache, *options, user], input=PASSWORD, text=True, check=True, stdout=subprocess.DEVNULL)
        return ccache


class Node:
    """clusportd, and clusport-remote under its own account at 127.0.0.NUMBER. Each can be stopped and started alone."""

    def __init__(self, realm, build, number=1, level="all", service_options=(), remote_options=()):
        self.realm, self.build = realm, os.path.abspath(build)
        self.name, self.host, self.address = f"node{number}", f"node{number}.{DOMAIN}", f"127.0.0.{number}"
        self.folder = tempfile.mkdtemp(prefix=self.name + "-", dir=realm.folder)
        os.chmod(self.folder, 0o755)
        self.socket = os.path.join(self.folder, "clusport.sock")
        self.service_options = [*(["--remote-access", level] if level else []), *service_options]
        self.remote_options = list(remote_options)
        self.service = self.remote = None
        self.program = realm.path("clusport-remote")  # a copy, because its account may be unable to reach the build
        if not os.path.exists(self.program):
            shutil.copy(os.path.join(self.build, "src/remote/clusport-remote"), self.program)
            os.chmod(self.program, 0o755)
        realm.nodes.append(self)

    def start(self):
        self.start_service()
        self.start_remote()
        return self

    def spawn(self, log, command, **options):
        with open(os.path.join(self.folder, log), "ab") as file:
            return subprocess.Popen(command, stdout=file, stderr=file, **options)

    def start_service(self):
        launcher = Service(self.folder)
        launcher.build, launcher.socket = self.build, self.socket
        with launcher.log:
            launcher.launch(CLUSTER, self.name, ["--admin-group", "clusport-admin", "--read-group", "clusport-read", *self.service_options])
        self.service = launcher.process
        until(lambda: self.service.poll() is not None or is_listening(self.socket), "clusportd")
        if self.service.poll() is not None:
            raise RuntimeError(self.log("service.log"))
        self.clusport("wait", "--for", "service", "--timeout", "30s")

    def start_remote(self, *options, prefix=(), environment=None):
        """`prefix` is a command that runs the program. Only root may have port 135, so the program gets that capability."""
        starts = self.log().count("ready version")
        capability = "+net_bind_service"
        self.remote = self.spawn("remote.log", [
            *prefix, "setpriv", f"--reuid={FORWARDER}", f"--regid={FORWARDER}", "--clear-groups", "--inh-caps", capability,
            "--ambient-caps", capability, self.program, "--keytab", self.realm.keytab, "--socket", self.socket,
            "--address", self.address, *self.remote_options, *options], env={**os.environ, **(environment or {})})
        until(lambda: self.remote.poll() is not None or self.log().count("ready version") > starts, "clusport-remote")
        if self.remote.poll() is not None:
            self.remote = None
            raise RuntimeError(self.log())

    def stop(self, process, how, log):
        if process:
            process.send_signal(how)
            if process.wait(LIMIT) != 0 and how == signal.SIGTERM:
                raise RuntimeError(f"exit status {process.returncode}:\n{self.log(log)[-5000:]}")

    def stop_service(self, how=signal.SIGTERM):
        process, self.service = self.service, None
        self.stop(process, how, "service.log")

    def stop_remote(self, how=signal.SIGTERM):
        process, self.remote = self.remote, None
        self.stop(process, how, "remote.log")

    def close(self):
        self.realm.nodes.remove(self)
        try:
            self.stop_remote()
        finally:
            self.stop_service()

    def log(self, name="remote.log"):
        with open(os.path.join(self.folder, name), "a+", errors="replace") as file:
            file.seek(0)
            return file.read()

    def wait_for_log(self, pattern, limit=LIMIT):
        """Returns the first line of clusport-remote's log that matches."""
        return until(lambda: re.search(f"^.*{pattern}.*$", self.log(), re.MULTILINE), lambda: f"{pattern} in:\n{self.log()}", limit)[0]

    def clusport(self, *arguments):
        """Runs the command line on the node, as root. Returns its output."""
        result = subprocess.run([os.path.join(self.build, "src/cli/clusport"), "--socket", self.socket, *arguments],
                                capture_output=True, text=True, timeout=LIMIT)
        if result.returncode != 0:
            raise RuntimeError(f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--level", default="all", help="the --remote-access of clusportd (all)")
    parser.add_argument("--no-node", action="store_true", help="only the realm: the program starts its own services")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    if len(sys.argv) < 3:
        parser.error("give the build folder and a program")
    arguments = parser.parse_args(sys.argv[2:])
    enter()
    with Realm() as realm:
        node = None if arguments.no_node else Node(realm, sys.argv[1], level=arguments.level).start()
        if node:
            os.environ["CLUSPORT_TEST_SOCKET"] = node.socket
        status = subprocess.run(arguments.command).returncode
        if status != 0 and node:
            sys.stderr.write(node.log()[-5000:])
    return status if status >= 0 else 1


if __name__ == "__main__":
    sys.exit(main())
