#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Logins in a realm as sites have it, with changing keys, several KDCs and policies: test_realm.py BUILD [TEST...]"""

import concurrent.futures
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import unittest
from unittest import mock

from client import Client
from harness import BUILD, CLUSPORT, LIMIT, main, until
from remote_program import clusport, events_until, realm

# This runs a command in a mount namespace whose kernel seems to be in FIPS mode.
IN_FIPS_MODE = ["unshare", "--mount", "sh", "-ec", "mount -t tmpfs fips /proc/sys; mkdir /proc/sys/crypto;"
                'echo 1 >/proc/sys/crypto/fips_enabled; chmod -R a+rX /proc/sys; exec "$@"', "sh"]


def setUpModule():
    global REALM, NODE
    REALM = realm.Realm()
    unittest.addModuleCleanup(REALM.close)
    NODE = realm.Node(REALM, BUILD).start()
    REALM.admin(f"ktadd -norandkey -k {REALM.path('bob.keytab')} bob")


def run(*command, stdin="", **environment):
    """Returns the output. None removes a variable."""
    variables = {name: value for name, value in {**os.environ, **environment}.items() if value is not None}
    return subprocess.run(command, env=variables, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT).stdout


def status(name="testcluster", prefix=(), **environment):
    return run(*prefix, CLUSPORT, "--cluster", name, "status", **environment)


def count_in_kdc_log(pattern):
    return pathlib.Path(REALM.path("kdc.log")).read_text().count(pattern)


class Test(unittest.TestCase):
    def assert_opens(self, *arguments, **environment):
        self.assertIn("Cluster testcluster: ", status(*arguments, **environment))

    def add_node(self, *options, **start):
        node = realm.Node(REALM, BUILD, number=2)
        self.addCleanup(node.close)
        node.socket = NODE.socket
        node.start_remote(*options, **start)
        return node

    def start_server(self, command, address, **environment):
        server = subprocess.Popen(command, env={**os.environ, **environment}, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        until(lambda: realm.is_listening(address), command[0])


class Keytabs(Test):
    def add_service(self, user, *options):
        """Gives a user's principal a second instance with a keytab, which this process then uses. Returns both names."""
        principal, keytab = f"{user}/{self._testMethodName}", REALM.path(self._testMethodName)
        REALM.admin(f"addpol -maxfailure 3 {self._testMethodName}",
                    f"addprinc -pw first +requires_preauth -policy {self._testMethodName} {' '.join(options)} {principal}",
                    f"ktadd -norandkey -k {keytab} {principal}")
        settings = REALM.configuration("clockskew = 2").replace("kdc = ", "auth_to_local = RULE:[2:$1]\nkdc = ")
        self.add_node(environment={"KRB5_CONFIG": REALM.write("instances.conf", settings)})
        self.enterContext(mock.patch.dict(os.environ, KRB5_CLIENT_KTNAME=keytab, KRB5CCNAME="MEMORY:" + principal))
        return principal, keytab

    @staticmethod
    def try_open(_=None):
        """Returns the reason of a failure, or ""."""
        try:
            clusport.Cluster(name="node2").close()
        except clusport.Error as error:
            return str(error)
        return ""

    def test_an_outdated_keytab_does_not_lock_the_account(self):
        principal, keytab = self.add_service("bob", "-maxlife", "4s")
        with clusport.Cluster(name="node2") as cluster, cluster.watch() as watch:
            REALM.admin(f"ktadd -k {keytab}.new {principal}")
            until(lambda: f"the KDC refuses the key of {principal}@" in self.try_open(), "the end of the ticket")
            REALM.nodes[-1].wait_for_log("ticket_ended")
            os.rename(shutil.copy(keytab, keytab + ".same"), keytab)
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                for reason in pool.map(self.try_open, range(40)):
                    self.assertIn(f"{keytab}; export the key again", reason)
            self.assertRaisesRegex(clusport.Error, "export the key again", cluster.status)
            self.assertIn(count_in_kdc_log(f"PREAUTH_FAILED: {principal}@"), (1, 2))
            NODE.clusport("group", "create", "meanwhile")
            os.rename(keytab + ".new", keytab)
            self.assertEqual(self.try_open(), "")
            events_until(watch, lambda event: event.name == "meanwhile")

    def test_a_service_recovers_when_the_kdc_accepts_it_again(self):
        principal, _ = self.add_service("bob", "-allow_tix")
        self.assertRegex(self.try_open(), "puts no ticket of .*revoked")
        REALM.admin(f"modprinc +allow_tix {principal}", f"cpw -pw second {principal}")
        until(lambda: "refuses the key" in self.try_open(), "the next request")
        REALM.admin(f"cpw -pw first {principal}")
        until(lambda: self.try_open() == "", "the request after that")

    def test_a_keytab_wins_against_the_ticket_of_another_user(self):
        shared = REALM.ccache("shared")
        settings = {"KRB5_CONFIG": REALM.write("shared.conf", REALM.configuration(f"default_ccache_name = {shared}")),
                    "KRB5_CLIENT_KTNAME": REALM.path("bob.keytab")}
        self.assert_opens(KRB5CCNAME=None, **settings)
        self.assertFalse(os.path.exists(REALM.path("shared.ccache")))
        REALM.kinit("alice", name="shared")
        before = run("klist", shared)
        for cache in None, shared:
            self.assertIn("bob@CLUSTER.TEST is not in the group",
                          run(CLUSPORT, "--cluster", "testcluster", "group", "create", "by bob", KRB5CCNAME=cache, **settings))
        self.assertIn("cannot be read", status(KRB5CCNAME=None, **{**settings, "KRB5_CLIENT_KTNAME": "/nonexistent"}))
        self.assertEqual(run("klist", shared), before)
        self.assertIn("into the cache FILE:/nonexistent/cache", status(KRB5CCNAME="/nonexistent/cache", **settings))

    def test_a_ticket_for_an_old_key_of_the_node_is_replaced(self):
        service, keytab = f"{realm.SERVICE}/node2.{realm.DOMAIN}", REALM.path("node2.keytab")

        def change_key(path):
            REALM.admin(f"ktadd -k {path} {service}")
            os.chown(path, realm.FORWARDER, -1)

        change_key(keytab)
        node, cache = self.add_node("--keytab", keytab), REALM.kinit("alice", name="changing")
        self.assert_opens(node.host, KRB5CCNAME=cache)
        change_key(keytab + ".new")
        os.rename(keytab + ".new", keytab)
        closed = REALM.write("closed.conf", REALM.configuration().replace("kdc = 127.0.0.1", "kdc = 127.0.0.1:8889"))
        self.assertIn("issued for an older key", status(node.host, KRB5CCNAME=cache, KRB5_CONFIG=closed))
        self.assertIn(service, run("klist", cache))  # other nodes may still accept it
        self.assert_opens(node.host, KRB5CCNAME=cache)

    def test_a_node_with_a_wrong_key_does_not_flood_the_kdc(self):
        service = f"{realm.SERVICE}/node3"
        REALM.admin(f"cpw -randkey {service}")
        with mock.patch.dict(os.environ, CLUSPORT_CLUSTERS_FILE=REALM.write("clusters", "node3 node1\n")):
            for _ in range(30):
                self.assertRaisesRegex(clusport.Error, "refuses the login", clusport.Cluster, name="node3")
        self.assertLess(count_in_kdc_log(f"for {service}@"), 10)


class Sites(Test):
    def test_the_first_kdc_hangs(self):
        """Kerberos waits longer for that KDC than the node does for a login."""
        node = self.add_node("--login-timeout", "5")
        settings = REALM.configuration("udp_preference_limit = 0").replace("kdc = ", "kdc = 127.0.0.9\nkdc = ")
        with socket.create_server(("127.0.0.9", 88)):
            self.assert_opens(node.name, KRB5CCNAME=REALM.kinit("alice", name="slow"), KRB5_CONFIG=REALM.write("two.conf", settings))

    def test_the_users_kdc_refers_to_the_realm_of_the_cluster(self):
        def write_settings(name, default, more=""):
            return REALM.write(name, f"[libdefaults]\ndefault_realm = {default}\ndns_lookup_kdc = false\n[realms]\n"
                               f"USERS.TEST = {{\nkdc = 127.0.0.1:89\n}}\n{realm.REALM} = {{\nkdc = 127.0.0.1\n"
                               f"auth_to_local = RULE:[1:$1]\n}}\n{more}")

        host, trust = "shop.site.example", f"addprinc -pw trust krbtgt/{realm.REALM}@USERS.TEST"
        REALM.admin(trust, f"addprinc -randkey {realm.SERVICE}/{host}", f"ktadd -k {REALM.keytab} {realm.SERVICE}/{host}")
        kdc = {"KRB5_CONFIG": write_settings("users.conf", "USERS.TEST", f"[domain_realm]\n.site.example = {realm.REALM}\n"),
               "KRB5_KDC_PROFILE": REALM.write("users-kdc.conf", "[kdcdefaults]\nkdc_listen = 127.0.0.1:89\nkdc_tcp_listen = 127.0.0.1:89\n"
                                               f"[realms]\nUSERS.TEST = {{\ndatabase_name = {REALM.path('users-db')}\n"
                                               f"key_stash_file = {REALM.path('users-stash')}\n}}\n")}
        run("kdb5_util", "create", "-s", "-P", realm.PASSWORD, **kdc)
        run("kadmin.local", stdin=f"addprinc -pw {realm.PASSWORD} alice\n{trust}\n", **kdc)
        self.start_server(["krb5kdc", "-n"], ("127.0.0.1", 89), **kdc)
        self.add_node(environment={"KRB5_CONFIG": write_settings("node.conf", realm.REALM)})
        user = {"KRB5_CONFIG": write_settings("user.conf", "USERS.TEST"), "KRB5CCNAME": REALM.ccache("referred"),
                "CLUSPORT_CLUSTERS_FILE": REALM.write("clusters", f"{host} 127.0.0.2\n")}
        run("kinit", "alice", stdin=realm.PASSWORD, **user)
        self.assert_opens(host, **user)

    def test_gssproxy_has_the_keytab(self):
        plugins = [path for path in pathlib.Path("/etc/gss/mech.d").glob("*.conf") if "proxymech.so" in path.read_text()]
        if not plugins or not shutil.which("gssproxy"):
            self.skipTest("this test needs gssproxy; tools/setup installs it")
        path, directory, keytab = (REALM.path("gssproxy." + suffix) for suffix in ("sock", "d", "keytab"))
        REALM.admin("modprinc +requires_preauth alice", f"ktadd -norandkey -k {keytab} alice")
        settings = REALM.write("gssproxy.conf", f"[gssproxy]\n[service/test]\nmechs = krb5\neuid = 0\nsocket = {path}\ncred_usage = initiate\n"
                               f"cred_store = client_keytab:{keytab}\ncred_store = ccache:{REALM.ccache('gssproxy')}\n")
        os.mkdir(directory)
        self.start_server(["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs pid-file /run; exec "$@"', "sh",
                           "gssproxy", "-i", "-c", settings, "-C", directory, "-s", path + ".default"], path)
        proxy = {"GSS_USE_PROXY": "yes", "GSSPROXY_SOCKET": path, "GSS_MECH_CONFIG": str(plugins[0])}
        for name in "testcluster", "testcluster", NODE.host:  # only the last has a realm in [domain_realm]
            self.assert_opens(name, KRB5CCNAME=REALM.ccache("proxied"), **proxy)

        REALM.admin("cpw -pw changed alice")
        self.addCleanup(REALM.admin, f"cpw -pw {realm.PASSWORD} alice")
        os.remove(REALM.path("gssproxy.ccache"))
        program = "import clusport\nfor _ in range(30):\n try: clusport.Cluster(name='testcluster')\n except clusport.Error as e: print(e)"
        self.assertEqual(run(sys.executable, "-c", program, KRB5CCNAME="MEMORY:x", **proxy).count("gssproxy gives none"), 30)
        self.assertIn(count_in_kdc_log("PREAUTH_FAILED: alice@"), range(1, 5))
        self.assert_opens(KRB5CCNAME=REALM.ccache("bob"), **proxy)

    def test_a_keyring_of_one_thread_is_explained(self):
        self.assertIn("cannot read the cache KEYRING:thread:own; use KEYRING:process:", status(KRB5CCNAME="KEYRING:thread:own"))

    def test_fips_mode_points_to_ssh(self):
        self.assertRegex(status(prefix=IN_FIPS_MODE), r"this machine is in FIPS mode.* use ssh.*\(error 5\)")
        node = self.add_node(prefix=IN_FIPS_MODE)
        self.assertRegex(status(node.name), r"the node is in FIPS mode.* use ssh.*forwarded socket.*\(error 5\)")
        node.wait_for_log("login_failed .*cause=fips_mode")
        other = Client(node, is_own=False, host=NODE.host)  # Kerberos seals its calls
        self.addCleanup(other.close)
        self.assertIn(realm.CLUSTER.encode("utf-16-le"), other.log_in().call(3))


if __name__ == "__main__":
    main()
