#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs open a cluster of one node by its name: test_open.py BUILD [TEST...]"""

import concurrent.futures
import contextlib
import ctypes
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest
from unittest import mock

from harness import BUILD, CLUSPORT, LIMIT, main, until
from remote_program import address_of, assert_no_gap, clusport, events_until, lib, realm

DENIED, UNAVAILABLE, CALL_FAILED, TIMEOUT = 5, 1722, 1726, 1460
RECORDS = {"shop.example.test": ["127.0.0.9", "127.0.0.1"]}  # the first node is down
ASKED = set()  # the names for which DNS got a question
RESPONSE, FAULT, BIND_ACK = 2, 3, 12


def serve_dns(server):
    """Answers from RECORDS, and never for names that begin with "silent"."""
    while True:
        query, client = server.recvfrom(512)
        labels, at = [], 12
        while query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode())
            at += 1 + query[at]
        name, question = ".".join(labels), query[12:at + 5]
        ASKED.add(name)
        addresses = RECORDS.get(name, []) if question[-4:-2] == b"\0\1" else []
        answers = b"".join(struct.pack(">HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(a) for a in addresses)
        if not name.startswith("silent"):
            flags = 0x8180 if name in RECORDS else 0x8183
            server.sendto(query[:2] + struct.pack(">5H", flags, 1, len(addresses), 0, 0) + question + answers, client)


def setUpModule():
    global REALM, NODE
    REALM = realm.Realm()
    unittest.addModuleCleanup(REALM.close)
    subprocess.run(["mount", "--bind", REALM.write("resolv.conf", "nameserver 127.0.0.53\n"), "/etc/resolv.conf"], check=True)
    dns = socket.socket(type=socket.SOCK_DGRAM)
    dns.bind(("127.0.0.53", 53))
    threading.Thread(target=serve_dns, args=[dns], daemon=True).start()
    hosts = [f"{realm.SERVICE}/{host}" for host in ("shop", "shop.example.test")]
    REALM.admin(*(f"addprinc -randkey {host}" for host in hosts), f"ktadd -k {REALM.keytab} {' '.join(hosts)}",
                f"addprinc -randkey {realm.SERVICE}/elsewhere")
    NODE = realm.Node(REALM, BUILD).start()


def listed(text):
    """Returns the environment in which the file of clusters has this text."""
    path = REALM.path(f"clusters-{time.monotonic_ns()}")
    with open(path, "wb") as file:
        file.write(text if isinstance(text, bytes) else text.encode())
    return {"CLUSPORT_CLUSTERS_FILE": path}


def run_status(name, program=CLUSPORT, **environment):
    return subprocess.run([program, "status"], env={**os.environ, "CLUSPORT_CLUSTER": name, **environment},
                          capture_output=True, text=True, timeout=LIMIT)


def connections():
    """Returns the number of this network's connections to the node."""
    with open("/proc/net/tcp") as table:
        return sum(f":{realm.PORT:04X} 01 " in line for line in table)


class Test(unittest.TestCase):
    def opens(self, name, **environment):
        result = run_status(name, **environment)
        self.assertIn("Cluster testcluster: ", result.stdout, result.stderr)

    def fails(self, code, text, name, **environment):
        result = run_status(name, **environment)
        self.assertEqual(result.returncode, 1, result.stdout + result.stderr)
        self.assertIn(text, result.stderr)
        self.assertIn(f"(error {code})", result.stderr)

    def open(self, name="testcluster", **environment):
        with mock.patch.dict(os.environ, environment):
            cluster = clusport.Cluster(name=name)
        self.addCleanup(cluster.close)
        return cluster

    def watch(self, cluster, *arguments, **options):
        watch = cluster.watch(*arguments, **options)
        self.addCleanup(watch.close)
        return watch

    def listen(self, port):
        server = socket.socket()
        self.addCleanup(server.close)
        server.bind(("127.0.0.1", port))
        server.listen()
        return server


class Names(Test):
    def test_names_in_dns(self):
        for name in "testcluster", "NODE1.Cluster.Test", "node1:12588", "shop.example.test", "shop.example.test.":
            with self.subTest(name):
                self.opens(name)

    def test_the_file_as_people_save_it(self):
        clean = "# clusters\nother nowhere\nShop node4, 127.0.0.1:12588  # the first is down\n"
        for text in (clean, clean.rstrip(), "\ufeffshop node1", clean.replace("\n", "\r\n"), clean.replace("\n", "\r"),
                     clean.replace(" ", "\t"), clean.replace(" ", "\u00a0"), "shop node4\n\n  shop node1\n",
                     b"# caf\xe9\nshop node1\n"):
            with self.subTest(text):
                self.opens("shop", **listed(text))

    def test_mistakes_in_the_file(self):
        for text, said in (("shop nod1".encode("utf-16"), "'nod1' is unknown"), (b"s\0", "is not text"), ("\r\nshop", "line 2: write the cluster's name"),
                           ("shop: node1", "line 1: write"), ("shop = node1", "'=' is not a host name"),
                           ("shop node1:0", "'node1:0' is not a host"), ("shop [::1", "'[::1' is not a host"),
                           ("shop nod1", "the name 'nod1' is unknown, which")):
            with self.subTest(text):
                self.fails(UNAVAILABLE, said, "shop", **listed(text))
        self.fails(UNAVAILABLE, "/ cannot be read: Is a directory", "shop", CLUSPORT_CLUSTERS_FILE="/")

    def test_no_name_is_looked_up_while_an_address_works(self):
        for text in "shop silent.one 127.0.0.1", "shop node1 silent.two":
            self.opens("shop", **listed(text))
        self.assertFalse({"silent.one", "silent.two"} & ASKED)
        self.opens("shop", **listed("shop 127.0.0.4 shop.example.test"))
        self.assertIn("shop.example.test", ASKED)

    def test_ipv6(self):
        # On a machine whose only address beside loopback is of IPv6, Kerberos does not use the KDC's IPv4 address.
        subprocess.run(["ip", "address", "add", "10.8.0.1/32", "dev", "lo"], check=True)
        if subprocess.run(["ip", "-6", "address", "add", "2001:db8::1/128", "dev", "lo", "nodad"]).returncode != 0:
            self.skipTest("this machine has no IPv6")
        node = realm.Node(REALM, BUILD, number=2, remote_options=["--address", "2001:db8::1", "--mapper-port", "0"]).start()
        self.addCleanup(node.close)
        for entry in "2001:db8::1", "[2001:db8::1]:12588":
            with self.open("shop", **listed(f"shop {entry}")) as cluster:
                self.assertEqual(address_of(cluster), "[2001:db8::1]:12588")

    def test_a_node_opens_its_own_cluster_without_kerberos(self):
        program = ("import clusport; clusport.Cluster(name='TestCluster').status(); clusport.Cluster(name='node1').status();"
                   "assert 'krb5' not in open('/proc/self/maps').read()")
        subprocess.run([sys.executable, "-c", program], env={**os.environ, "CLUSPORT_SOCKET": NODE.socket}, check=True)
        self.assertEqual(address_of(self.open(CLUSPORT_SOCKET=NODE.socket)), "")
        self.assertEqual(address_of(self.open("shop.example.test", CLUSPORT_SOCKET=NODE.socket)), "127.0.0.1:12588")

    def test_the_state_of_a_node_elsewhere(self):
        state = ctypes.c_uint32()
        self.assertEqual((lib.GetNodeClusterState("node1", ctypes.byref(state)), state.value), (0, 0x13))
        self.assertEqual(lib.GetNodeClusterState("node4", ctypes.byref(state)), UNAVAILABLE)

    def test_dns_does_not_choose_the_principal(self):
        """Kerberos would replace the alias by node1.cluster.test with these settings, which are its defaults."""
        with open("/etc/hosts", "a") as hosts:
            hosts.write("127.0.0.1 node1.cluster.test alias\n")
        for way in "true", "fallback":
            settings = REALM.write("canonical.conf", REALM.configuration(f"dns_canonicalize_hostname = {way}", "rdns = true"))
            self.fails(DENIED, f"the KDC does not know the service {realm.SERVICE}/alias;", "alias", KRB5_CONFIG=settings)

    def test_a_set_uid_program_ignores_the_environment(self):
        program = shutil.copy(CLUSPORT, REALM.path("set-uid"))
        if os.statvfs(program).f_flag & os.ST_NOSUID:
            self.skipTest("the scratch folder does not allow set-uid programs")
        library = shutil.copy(f"{BUILD}/src/lib/libclusapi.so.0", REALM.folder)
        source = REALM.write("open.c", """#include <stdio.h>
            void *OpenCluster(const void *); const char *ClusportGetReason(void);
            int main(void) { printf("%d ", !!OpenCluster(0)); printf("%d ", !!OpenCluster(L"shop")); puts(ClusportGetReason()); }""")
        subprocess.run(["cc", "-o", program, source, library, f"-Wl,-rpath,{REALM.folder}"], check=True)
        self.assertEqual(run_status("testcluster", program, **listed("shop node1")).stdout, "1 1 \n")
        os.chown(program, realm.ACCOUNTS["carol"], -1)
        os.chmod(program, 0o4755)
        self.assertRegex(run_status("testcluster", program, **listed("shop node1")).stdout, "^0 0 .*/etc/clusport/clusters")


class Errors(Test):
    def test_each_says_what_is_missing(self):
        self.fails(UNAVAILABLE, "the name 'nowhere' is unknown; add it to DNS", "nowhere", KRB5CCNAME=REALM.ccache("none"))
        self.fails(UNAVAILABLE, "is neither this machine's cluster nor a host name", "shop@OTHER.REALM")
        self.fails(UNAVAILABLE, "node4 at 127.0.0.4:12588 has closed this port", "node4")
        self.fails(UNAVAILABLE, "cannot be reached: Network is unreachable", "192.0.2.1")
        self.fails(UNAVAILABLE, "Kerberos module; install it", "testcluster", CLUSPORT_KERBEROS_MODULE="/nonexistent")
        self.fails(DENIED, "you have no Kerberos ticket; get one with kinit", "testcluster", KRB5CCNAME=REALM.ccache("none"))
        self.fails(DENIED, "carol@CLUSTER.TEST is not in the group", "testcluster", KRB5CCNAME=REALM.ccache("carol"))
        self.fails(DENIED, "elsewhere at 127.0.0.1:12588 refuses the login", "elsewhere", **listed("elsewhere node1"))
        self.fails(DENIED, "Kerberos needs a name, not an address", "127.0.0.1:12588")
        for keytab, said in ("FILE:/nonexistent", "cannot be read: No such file"), (REALM.write("empty.keytab", ""), "gives none"):
            self.fails(DENIED, f"the keytab {keytab.split(':')[-1]} of KRB5_CLIENT_KTNAME {said}", "testcluster",
                       KRB5CCNAME=REALM.ccache("none"), KRB5_CLIENT_KTNAME=keytab)
        self.fails(DENIED, "check /etc/krb5.conf", "testcluster", KRB5_CONFIG=REALM.write("broken.conf", "[libdefaults\n"))

    def test_a_refusal_is_reported_before_a_closed_port(self):
        self.fails(DENIED, "is not in the group", "shop", KRB5CCNAME=REALM.ccache("carol"), **listed("shop node4 node1 node3"))

    def test_nothing_waits_for_long(self):
        """All cases run at the same time. Without the library's limits each would take half a minute or more."""
        self.listen(7000)
        subprocess.run("ip link add hole type veth peer name end && ip link set hole up && ip link set end up &&"
                       "ip address add 10.9.0.1/24 dev hole && ip neighbour add 10.9.0.2 lladdr 2:0:0:0:0:1 dev hole",
                       shell=True, check=True)
        closed_kdc = REALM.write("closed.conf", REALM.configuration().replace("kdc = 127.0.0.1", "kdc = 127.0.0.1:8889"))
        fresh, short = REALM.kinit("alice", name="fresh"), REALM.kinit("alice", "-l", "1s", name="short")
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for case in [pool.submit(self.fails, UNAVAILABLE, *arguments, **environment) for *arguments, environment in (
                    ("no KDC answers", "shop", {"KRB5_CONFIG": closed_kdc, "KRB5CCNAME": fresh, **listed("shop node1 127.0.0.1:7000")}),
                    ("DNS does not answer for the name 'silent'", "silent", {"RES_OPTIONS": "timeout:30"}),
                    ("does not answer the login within 5 seconds; clusportd or", "testcluster:7000", {}),
                    ("shop at 10.9.0.2:12588 does not answer", "shop", listed("shop 10.9.0.2")))]:
                case.result()
        self.assertLess(time.monotonic() - began, 25)
        self.fails(DENIED, "has expired; get a new one with kinit", "testcluster", KRB5CCNAME=short)


class Users(Test):
    def test_two_users_share_nothing(self):
        """Each handle stays its user's after a restart too, whatever the environment says then."""
        alice, bob = self.open(), self.open(KRB5CCNAME=REALM.ccache("bob"))
        self.open()
        self.assertEqual(connections(), 2)
        for name in "before", "after":
            with mock.patch.dict(os.environ, KRB5CCNAME=REALM.ccache("carol")):
                alice.create_group(name)
                with self.assertRaisesRegex(clusport.Error, "bob@CLUSTER.TEST"):
                    bob.groups[name].delete()
            NODE.stop_remote()
            NODE.start_remote()

    def test_a_cache_gets_another_user(self):
        cache = REALM.kinit("bob", name="shared")
        bob = self.open(KRB5CCNAME=cache)
        REALM.kinit("alice", name="shared")
        self.open(KRB5CCNAME=cache).create_group("by alice")
        NODE.stop_remote()
        NODE.start_remote()
        with self.assertRaisesRegex(clusport.Error, "no longer has a Kerberos ticket of bob@CLUSTER.TEST"):
            bob.create_group("by bob")
        REALM.kinit("bob", name="shared")
        self.assertIn("by alice", bob.groups)

    def test_a_collection_of_caches(self):
        with mock.patch.dict(os.environ, KRB5CCNAME="DIR:" + REALM.path("collection")):
            opened = []
            for user in "bob", "alice":
                subprocess.run(["kinit", user], input=realm.PASSWORD, text=True, check=True, stdout=subprocess.DEVNULL)
                opened.append(self.open())
            NODE.stop_remote()
            NODE.start_remote()
            opened[1].create_group("in a collection")
            with self.assertRaisesRegex(clusport.Error, "bob@CLUSTER.TEST is not in the group"):
                opened[0].groups["in a collection"].delete()

    def test_a_thread_has_chosen_its_cache(self):
        def as_bob():
            ctypes.CDLL("libgssapi_krb5.so.2").gss_krb5_ccache_name(ctypes.byref(ctypes.c_uint32()), REALM.ccache("bob").encode(), None)
            for _ in range(2):
                with self.assertRaisesRegex(clusport.Error, "bob@CLUSTER.TEST"):
                    self.open().create_group("by a thread")

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pool.submit(as_bob).result()

    def test_a_port_continues_with_the_next_ticket(self):
        strict = {"KRB5_CONFIG": REALM.write("strict.conf", REALM.configuration("clockskew = 2"))}
        node = realm.Node(REALM, BUILD, number=3)
        self.addCleanup(node.close)
        node.start_service()
        node.start_remote(environment=strict)
        cluster = self.open("node3", KRB5CCNAME=REALM.kinit("alice", "-l", "5s", name="ending"))
        watch, since = self.watch(cluster), cluster.status().revision
        until(lambda: connections() == 0, "the end of the ticket")
        node.clusport("group", "create", "meanwhile")
        with self.assertRaisesRegex(clusport.Error, "has expired; get a new one with kinit"):
            cluster.status()
        REALM.kinit("alice", name="ending")
        assert_no_gap(events_until(watch, lambda e: e.name == "meanwhile"), since)

    def test_a_service_gets_its_ticket_from_a_keytab(self):
        REALM.admin(f"ktadd -norandkey -k {REALM.path('bob.keytab')} bob")
        self.opens("testcluster", KRB5_CLIENT_KTNAME=REALM.path("bob.keytab"), KRB5CCNAME=REALM.ccache("from-keytab"))
        self.opens("testcluster", KRB5_CLIENT_KTNAME=REALM.path("bob.keytab"), KRB5CCNAME="MEMORY:clusport")


class Connections(Test):
    def test_threads_and_ports_share_one_connection(self):
        cluster = self.open()
        watch, since = self.watch(cluster), cluster.status().revision

        def write_and_read(number):
            for value in bytes([number]) * (200000 if number else 1 << 20), number, str(number):
                cluster.set_value("Threads", str(number), value)
                self.assertEqual(cluster.get_value("Threads", str(number)), value)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(write_and_read, range(16)))
        cluster.create_group("written")
        self.assertEqual(connections(), 1)
        assert_no_gap(events_until(watch, lambda e: e.name == "written"), since)

    def test_a_port_has_all_changes_after_its_creation_and_no_other(self):
        cluster, writer = self.open(), self.open(CLUSPORT_SOCKET=NODE.socket)
        self.watch(cluster)
        for number in range(30):
            writer.set_value("Order", "before", number)
            with cluster.watch("registry.*") as watch:
                cluster.set_value("Order", "own", number + 1000)
                self.assertEqual(watch.next(0).new, number + 1000)

    def test_a_port_continues_after_restarts(self):
        cluster = self.open()
        watch, since = self.watch(cluster), cluster.status().revision
        NODE.stop_remote(signal.SIGKILL)
        NODE.clusport("group", "create", "unseen")
        NODE.stop_service(signal.SIGKILL)
        NODE.start_remote()
        self.fails(UNAVAILABLE, "is unavailable: ", "testcluster")
        NODE.start_service()
        NODE.clusport("group", "create", "back")
        events = events_until(watch, lambda e: e.name == "back")
        assert_no_gap(events, since)
        self.assertIn("unseen", [e.name for e in events])

    def test_programs_come_back_at_different_times(self):
        caches = [shutil.copy(REALM.path("alice.ccache"), REALM.path(f"copy{number}")) for number in range(30)]
        for cache in caches:
            self.watch(self.open(KRB5CCNAME=cache))
        self.assertEqual(connections(), len(caches))
        NODE.stop_remote(signal.SIGKILL)
        NODE.start_remote()
        until(lambda: connections() > 0, "the first program")
        first = time.monotonic()
        until(lambda: connections() == len(caches), "the last program")
        self.assertGreater(time.monotonic() - first, 1)

    def test_a_child_opens_its_own_connection(self):
        cluster = self.open()
        watch = self.watch(cluster, "group.added")
        child = os.fork()
        if child == 0:
            try:
                clusport.Cluster(name="testcluster").create_group("by a child")
                cluster.close()
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        self.assertEqual(watch.next(0 if "by a child" not in cluster.groups else LIMIT).name, "by a child")

    def test_a_hung_service_ends_the_call(self):
        cluster = self.open(CLUSPORT_CALL_TIMEOUT="2")
        NODE.service.send_signal(signal.SIGSTOP)
        try:
            with self.assertRaises(clusport.Error) as raised:
                cluster.status()
        finally:
            NODE.service.send_signal(signal.SIGCONT)
        self.assertEqual(raised.exception.code, TIMEOUT)
        self.assertEqual(cluster.status().cluster, "testcluster")

    def test_closing_ends_a_login(self):
        cluster = self.open()
        watch = self.watch(cluster)
        NODE.stop_remote()
        self.addCleanup(NODE.start_remote)
        with socket.create_server(("127.0.0.1", realm.PORT)) as server, server.accept()[0] as client:
            client.recv(65536)
            watch.close()
            cluster.close()
            client.settimeout(0)
            self.assertEqual(client.recv(1), b"")


class Network(Test):
    """A relay of the test's own changes what the node sends."""

    def relay(self, change):
        server = self.listen(0)
        self.seen = b""

        def carry(source, target, change):
            with source.makefile("rb") as stream, contextlib.suppress(OSError):
                while header := stream.read(16):
                    pdu = header + stream.read(int.from_bytes(header[8:10], "little") - 16)
                    self.seen += pdu
                    target.sendall(change(pdu))
            with contextlib.suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)

        def serve():
            with contextlib.suppress(OSError):
                while True:
                    client, node = server.accept()[0], socket.create_connection(("127.0.0.1", realm.PORT))
                    self.addCleanup(client.close)
                    self.addCleanup(node.close)
                    for arguments in (client, node, bytes), (node, client, change):
                        threading.Thread(target=carry, args=arguments, daemon=True).start()

        threading.Thread(target=serve, daemon=True).start()
        return f"testcluster:{server.getsockname()[1]}"

    def test_a_node_must_prove_its_name(self):
        name = self.relay(lambda pdu: pdu[:-1] + bytes([pdu[-1] ^ 1]) if pdu[2] == BIND_ACK else pdu)
        self.fails(DENIED, "does not prove that it has this name", name)

    def test_a_forged_answer_is_a_lost_connection(self):
        """The unsigned fault would say that the command was not carried out."""
        changes = []
        cluster = self.open(self.relay(lambda pdu: changes.pop()(pdu) if changes and pdu[2] == RESPONSE else pdu))
        for number, change in enumerate((
                lambda pdu: pdu[:2] + bytes([FAULT]) + pdu[3:8] + struct.pack("<HH", 32, 0) + pdu[12:24] + struct.pack("<II", DENIED, 0),
                lambda pdu: pdu[:24] + bytes([pdu[24] ^ 1]) + pdu[25:])):
            self.assertNotIn(f"secret{number}", cluster.groups)
            changes.append(change)
            with self.assertRaises(clusport.Error) as raised:
                cluster.create_group(f"secret{number}")
            self.assertEqual(raised.exception.code, CALL_FAILED)
            self.assertIn(f"secret{number}", cluster.groups)
        self.assertNotIn("secret".encode("utf-16-le"), self.seen)


if __name__ == "__main__":
    main()
