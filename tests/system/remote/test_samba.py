#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Samba's tests of MS-CMRP, and the cluster commands of its rpcclient, with Kerberos and sealing."""

import json
import os
import re
import shutil
import subprocess
import unittest

import realm
from client import Client, string
from harness import BUILD, LIMIT, SOURCE, main, need

need("smbtorture", "rpcclient")
realm.enter()

CREATE_GROUP_SET = 163
SAFE_TESTS = 66  # those that run without -X
# These tests expect something that is not true of this cluster. Each has the result that it gets instead, and the reason.
DIFFERENT = {
    "cluster.BackupClusterDatabase": ("WERR_BAD_PATHNAME", "it expects that there are no backups; the service makes them, but not at a Windows path"),
    "node.EvictNode": ("WERR_CANT_EVICT_ACTIVE_NODE", "it evicts the only node, which is running"),
    "group.OfflineGroup": ("WERR_IO_PENDING", "it expects resources to stop at once; MS-CMRP allows this answer"),
}
DANGEROUS = "resource.FailResource", "resource.OfflineResource", "node.PauseNode", "node.EvictNode", "group.OfflineGroup"


def setUpModule():
    global REALM, COMMON, TYPES
    for command in "link add Ethernet type veth peer name other", "address add 192.0.2.1/24 dev Ethernet", "link set Ethernet up", "link set other up":
        subprocess.run(["ip", *command.split()], check=True)
    REALM = realm.Realm()
    unittest.addModuleCleanup(REALM.close)
    folders = "private dir", "lock directory", "state directory", "cache directory", "pid directory", "ncalrpc dir"
    os.mkdir(REALM.path("samba"))
    settings = REALM.write("smb.conf", "[global]\n" + "".join(f"{name} = {REALM.path('samba')}\n" for name in folders))
    COMMON = ["-s", settings, f"-Ualice%{realm.PASSWORD}", "--use-kerberos=required", f"--realm={realm.REALM}"]
    TYPES = shutil.copytree(os.path.join(SOURCE, "agents/types"), REALM.path("types"))
    REALM.write("types/pool.json", json.dumps({"name": "Storage Pool", "agent": "ocf:heartbeat:Dummy"}))


class Samba(unittest.TestCase):
    def start_node(self, has_objects=True):
        """Starts a fresh cluster with the objects that Samba's tests ask for by name."""
        node = realm.Node(REALM, BUILD, service_options=["--types", TYPES, "--networks", "Ethernet"])
        self.addCleanup(node.close)
        node.start()
        if not has_objects:
            return node
        for name in "Cluster Name", "Network Name":
            node.clusport("resource", "create", name, "--group", "Cluster Group", "--type", "Network Name", "Name=" + realm.CLUSTER)
        node.clusport("group", "online", "Cluster Group", "--wait")  # OnlineGroup expects that it is never pending
        client = Client(node).log_in()
        client.call(CREATE_GROUP_SET, string("Cluster Group"))
        client.close()
        return node

    @staticmethod
    def run_client(*command):
        return subprocess.run([command[0], *COMMON, *command[1:]], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", timeout=LIMIT)

    def torture(self, node, options, *arguments):
        """Returns the names of the tests that pass, and the messages of those that fail. The exit status says too little."""
        output = self.run_client("smbtorture", "--basedir=" + REALM.path("samba"), f"ncacn_ip_tcp:{node.host}[{options}]", *arguments).stdout
        self.output = output + node.log()
        return re.findall(r"^success: (\S+)", output, re.M), dict(re.findall(r"^(?:failure|error): (\S+) \[\n(.*?)^\]", output, re.M | re.S))

    def assert_failures_are_known(self, failed):
        for name, message in failed.items():
            self.assertIn(name, DIFFERENT, failed)
            result, reason = DIFFERENT[name]
            self.assertRegex(message, result)
            print(f"{name} gets {result}: {reason}")

    def test_safe_tests(self):
        passed, failed = self.torture(self.start_node(), f"{realm.PORT},krb5,seal", "rpc.clusapi")
        print(f"{len(passed)} of {SAFE_TESTS} pass")
        self.assert_failures_are_known(failed)
        self.assertEqual(len(passed) + len(failed), SAFE_TESTS, self.output)

    def test_spnego_and_the_endpoint_mapper(self):
        passed, failed = self.torture(self.start_node(has_objects=False), "spnego,seal", "rpc.clusapi.registry")
        self.assertEqual((len(passed), failed), (5, {}), self.output)

    def test_dangerous_tests(self):
        for name in DANGEROUS:
            with self.subTest(name):
                passed, failed = self.torture(self.start_node(), f"{realm.PORT},krb5,seal", "-X", "rpc.clusapi." + name)
                self.doCleanups()
                self.assert_failures_are_known({name: message for message in failed.values()})
                self.assertEqual(len(passed) + len(failed), 1, self.output)
                print(name, "passes" if passed else "differs")

    def test_weaker_protection_is_refused(self):
        node = self.start_node(has_objects=False)
        for options, advice in ("krb5,sign", "must seal"), ("ntlm,seal", "NTLM is not accepted"):
            extra = ["--use-kerberos=off"] if "ntlm" in options else []
            passed, _ = self.torture(node, f"{realm.PORT},{options}", *extra, "rpc.clusapi.cluster.GetClusterName")
            self.assertEqual(passed, [])
            node.wait_for_log(f"login_failed .*{advice}")

    def test_rpcclient(self):
        node = self.start_node()

        def run(*commands, error=None):
            result = self.run_client("rpcclient", f"ncacn_ip_tcp:{node.host}[krb5,seal]", "-c", ";".join("clusapi_" + c for c in commands))
            self.assertEqual(re.findall(r"result was (\w+)", result.stdout), [error] if error else [], result.stdout + node.log())
            self.assertEqual(result.returncode, int(bool(error)), result.stdout + node.log())
            return result.stdout

        def wait(kind, name, state):
            node.clusport("wait", "--for", "state=" + state, kind, name, "--timeout", "30s")

        output = run("open_cluster", "get_cluster_name", "get_cluster_version2", "get_quorum_resource", "create_enum 1", "create_enumex 1",
                     "open_resource", "get_resource_state", "pause_node node1")
        self.assertIn("ClusterName: " + realm.CLUSTER, output)
        wait("node", "node1", "paused")
        run("resume_node node1")
        wait("node", "node1", "up")
        run("offline_resource")
        wait("resource", "Cluster Name", "offline")
        run("online_resource")
        wait("resource", "Cluster Name", "online")
        run("get_cluster_version", error="WERR_CALL_NOT_IMPLEMENTED")  # as version 3 of MS-CMRP demands


if __name__ == "__main__":
    main()
