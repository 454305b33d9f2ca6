#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport --cluster NAME` works from another machine, through clusport-remote and a KDC, or says why it cannot."""

import json
import os
import shutil
import signal
import subprocess
import urllib.error

import realm
from commands import CliTest, open_url, run
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, main, until
from service import Service

SHOP = "--cluster", "testcluster"


class ByName(CliTest):
    """This machine has a cluster of its own, "local", which no command with --cluster may touch."""

    @classmethod
    def setUpClass(cls):
        cls.realm = realm.Realm()
        cls.addClassCleanup(cls.realm.close)
        os.environ.update(CLUSPORT_KERBEROS_MODULE=os.path.abspath(f"{BUILD}/src/kerberos/clusport-kerberos.so"),
                          CLUSPORT_CLUSTERS_FILE=cls.realm.write("clusters", "# name, nodes\ntestcluster node2 node3\n"),
                          PATH=os.path.abspath(os.path.dirname(CLUSPORT)) + ":" + os.environ["PATH"])
        cls.local = Service()
        cls.addClassCleanup(cls.local.close)
        cls.local.start(cluster="local", node="here")

    def setUp(self):
        self.node = self.add_node(2).start()
        self.local_revision = self.revision()

    def tearDown(self):
        self.assertEqual(self.revision(), self.local_revision, "the local cluster was changed")

    def add_node(self, number, level="all"):
        node = realm.Node(self.realm, BUILD, number, level)
        self.addCleanup(node.close)
        return node

    def spawn(self, *arguments, **environment):
        return super().spawn(*arguments, env={**os.environ, **environment})

    def test_commands(self):
        self.done(*SHOP, "group", "create", "web")
        self.done("resource", "create", "page", "--group", "web", "--type", "ocf:heartbeat:Dummy", "--cluster=testcluster")
        self.done(*SHOP, "group", "online", "web", "--wait")
        self.done(*SHOP, "wait", "--for", "state=online", "resource", "page")
        self.done(*SHOP, "wait", "--for", "service")
        self.assertEqual(self.json(*SHOP, "status"), json.loads(self.node.clusport("status", "--format", "json")))
        self.assertIn("\nas seen by the node node2 (127.0.0.2:12588)\n", self.done(*SHOP, "status"))
        self.assertRegex(self.done(*SHOP, "top", "-1"), r"cluster testcluster(?s:.*)\n  page +Online")
        self.assertIn("service", self.json(*SHOP, "version"))
        self.assertIn("only the programs on the node node2", run(*SHOP, "ports").stderr)
        for command in ("resource", "show", "page"), ("node", "list"), ("type", "list"), ("cluster", "show"), ("registry", "list"):
            self.assertEqual(self.done(*SHOP, *command), self.node.clusport(*command))
        self.assertNotIn("did you mean", self.refused(1, *SHOP, "resource", "create", "x", "--group", "web", "--type", "nginx"))
        script = self.done("--cluster", "node2.cluster.test", "export")
        self.done(*SHOP, "group", "delete", "web", "--recursive")
        subprocess.run(["sh"], input=script, text=True, check=True, stdout=subprocess.DEVNULL,
                       env=dict(os.environ, CLUSPORT_CLUSTER="testcluster"))
        self.assertEqual(self.node.clusport("export"), script.replace("group online", "group offline"))

    def test_a_reader_gets_the_status(self):
        reader = self.spawn(*SHOP, "status", KRB5CCNAME=self.realm.ccache("bob"))
        self.assertIn("node2  Up", reader.communicate(timeout=LIMIT)[0])

    def test_which_cluster_is_meant(self):
        def reached(*options, **environment):
            return json.loads(run(*options, "status", "--format", "json", env={**os.environ, **environment}).stdout)["cluster"]

        self.assertEqual(reached(CLUSPORT_CLUSTER="testcluster"), "testcluster")
        self.assertEqual(reached(CLUSPORT_CLUSTER=""), "local")
        self.assertEqual(reached("--socket", self.local.socket, CLUSPORT_CLUSTER="testcluster"), "local")
        self.assertEqual(reached("--cluster", "local", CLUSPORT_CLUSTER="testcluster", KRB5CCNAME="FILE:/nonexistent"), "local")
        self.assertNotIn("as seen by", self.done("--cluster", "local", "status"))
        self.assertIn("--cluster needs a name", self.refused(2, "--cluster", "", "group", "create", "x"))
        for other in "--host", "--socket":
            self.assertIn(f"--cluster and {other} cannot be combined", self.refused(2, *SHOP, other, "x", "status"))
        self.assertIn("Usage: clusport status", self.done("--cluster", "group", "status", "--help"))

    def test_the_usual_state_belongs_to_the_usual_socket(self):
        """Empty file systems hide this machine's own /run and /var/lib from the commands."""
        if os.path.abspath(BUILD).startswith(("/run/", "/var/lib/")):
            self.skipTest("the build folder would be hidden too")
        script = f"""mount -t tmpfs none /run; mount -t tmpfs none /var/lib; clusport status 2>&1 | wc -l; ln -s {self.local.state} /var/lib/clusport
                     for options in '' '--socket /run/other' '--cluster node4'; do echo "$(clusport $options status | head -c 13)"; done"""
        result = subprocess.run(["unshare", "--mount", "sh", "-ec", script], capture_output=True, text=True, timeout=LIMIT,
                                env=dict(os.environ, CLUSPORT_SOCKET=""))
        self.assertEqual(result.stdout.splitlines(), ["1", "Cluster local", "", ""], result.stderr)

    def test_errors_say_what_is_missing(self):
        def refusal(*arguments, code=1, **environment):
            result = run(*arguments, env={**os.environ, **environment})
            self.assertEqual(result.returncode, code, result.stderr)
            self.assertNotRegex(result.stderr, "clusportd running|clusport.sock")
            return result.stderr

        for command in ("status",), ("watch",), ("top", "-1"), ("export",), ("version",), ("group", "list"):
            self.assertRegex(refusal(*SHOP, *command, KRB5CCNAME="FILE:/nonexistent"), "cluster 'testcluster': .*kinit")
        self.assertIn("kinit", refusal(*SHOP, "wait", "--for", "service", KRB5CCNAME="FILE:/nonexistent"))
        self.assertIn("carol@CLUSTER.TEST is not in the group", refusal(*SHOP, "status", KRB5CCNAME=self.realm.ccache("carol")))
        self.assertIn("bob@CLUSTER.TEST is not in the group", refusal(*SHOP, "group", "create", "x", KRB5CCNAME=self.realm.ccache("bob")))
        self.assertRegex(refusal("--cluster", "no such", "status"), "cluster 'no such': .*no such")
        self.assertRegex(refusal("--cluster", "node4", "status"), "cluster 'node4': .*12588")
        self.assertIn("endpoint mapper; check the port", refusal("--cluster", "node2:135", "status"))
        self.assertIn("12588", refusal("--cluster", "node4", "wait", "--for", "service", "--timeout", "0", code=124))
        self.assertEqual(json.loads(refusal("--cluster", "node4", "status", "--format", "json"))["code"], 1722)
        self.assertEqual(run("--cluster", "node4", "status").stdout, "")
        brief = dict(os.environ, KRB5CCNAME=self.realm.kinit("alice", "-l", "1s", name="brief"))
        until(lambda: "expired" in run(*SHOP, "status", env=brief).stderr, "the ticket's end")

    def test_a_wait_for_the_service(self):
        self.node.stop_remote()
        waiter = self.spawn(*SHOP, "wait", "--for", "service")
        self.assertRegex(waiter.stderr.readline(), "still waiting for the cluster 'testcluster': .*12588")
        self.node.start_remote()
        self.assertEqual(waiter.wait(LIMIT), 0)

    def test_a_wait_outlasts_a_closed_port_and_a_missing_ticket(self):
        self.node.clusport("group", "create", "g")
        self.node.clusport("resource", "create", "r", "--group", "g", "--type", "Generic Application", "CommandLine=/bin/false")
        self.node.clusport("resource", "set", "r", "--common", "RestartAction=0")
        self.node.clusport("resource", "online", "r")
        self.node.clusport("wait", "--for", "state=failed", "resource", "r")
        waiter = self.spawn(*SHOP, "wait", "--for", "deleted", "resource", "r", KRB5CCNAME=self.realm.kinit("alice", name="waiter"))
        self.assertIn("still waiting: resource 'r' failed", waiter.stderr.readline())
        self.node.stop_remote()
        self.assertRegex(waiter.stderr.readline(), "still waiting: .*12588")
        os.remove(self.realm.path("waiter.ccache"))
        self.node.start_remote()
        self.assertRegex(waiter.stderr.readline(), "still waiting: .*kinit")
        self.node.clusport("group", "delete", "g", "--recursive")
        self.realm.kinit("alice", name="waiter")
        self.assertEqual(waiter.wait(LIMIT), 0)

    def test_files_are_on_the_node(self):
        folder = os.path.join(self.node.folder, "backup")
        os.mkdir(folder, 0o700)
        self.assertIn("must begin with '/'", self.refused(2, *SHOP, "backup", os.path.relpath(folder)))
        saved = run(*SHOP, "backup", folder)
        self.assertEqual((saved.returncode, os.listdir(folder)), (0, ["clusport.db"]), saved.stderr)
        self.assertIn("the directory is on the node node2", saved.stderr)
        self.assertIn("run it there, or with --host", self.refused(1, *SHOP, "backup", "--restore", folder))
        self.assertIn("run it on that node", self.refused(1, *SHOP, "recover", "--yes"))

    def test_a_hook_reaches_the_same_cluster_and_continues(self):
        watch = (*SHOP, "watch", "--position", os.path.join(self.node.folder, "position"), "--since", "0", "--filter", "group.added",
                 "--count", "2", "--exec", 'clusport group show "$CLUSPORT_NAME" | head -1')
        self.node.clusport("group", "create", "a")
        self.assertEqual(self.done(*watch), "name: Cluster Group\nname: a\n")
        for name in "bc":
            self.node.clusport("group", "create", name)
        self.assertEqual(self.done(*watch), "name: b\nname: c\n")
        once = (*SHOP, "watch", "--once-per-cluster", "log", "--since", "0", "--filter", "group.added", "--count", "2",
                "--exec", 'echo "$CLUSPORT_NAME"')
        self.assertEqual(self.done(*once) + self.done(*once), "Cluster Group\na\nb\nc\n")

    def test_watch_and_serve_continue_on_the_next_node(self):
        """The second service gets a copy of all that the first has stored, so it continues the same history."""
        other = self.add_node(3)
        self.realm.admin(f"ktadd -norandkey -k {self.realm.path('serve.keytab')} bob")
        serve = self.spawn(*SHOP, "serve", "--listen", "127.0.0.1:0", KRB5CCNAME="MEMORY:serve",
                           KRB5_CLIENT_KTNAME=self.realm.path("serve.keytab"))
        url = serve.stdout.readline().strip()

        def get(path):
            try:
                with open_url(url + path) as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                with error:
                    return error.read().decode()

        watch = self.spawn(*SHOP, "watch", "--since", "0", "--filter", "group.added")
        self.assertIn("Cluster Group", watch.stdout.readline())
        self.assertIn("\nclusport_up 1\n", get("metrics"))
        self.node.stop_remote(signal.SIGKILL)
        self.assertRegex(watch.stderr.readline(), "connection to the cluster is lost: .*12588.*; waiting for it")
        self.assertRegex(serve.stderr.readline(), "serve: .*12588")
        self.assertIn("12588", json.loads(get("status"))["error"])
        self.assertIn("\nclusport_up 0\n", get("metrics"))
        self.node.stop_service()
        shutil.copytree(f"{self.node.folder}/state", f"{other.folder}/state")
        other.start()
        other.clusport("group", "create", "afterwards")
        self.assertIn("the connection is back", watch.stderr.readline())
        self.assertTrue(any("afterwards" in line for line in watch.stdout))
        self.assertIn("afterwards", get("status"))

    def test_a_refusal_changes_nothing(self):
        node = self.add_node(4, "operate").start()
        for command in ("group create web", "resource create page --group web --type ocf:heartbeat:Dummy", "group online web --wait"):
            node.clusport(*command.split())
        before = node.clusport("status")
        for command in "group delete web --recursive", "resource delete page", "resource owners page node4", "resource move page --group web":
            self.assertIn("may only", self.refused(1, "--cluster", "node4", *command.split()))
        self.assertEqual(node.clusport("status"), before)

    def test_an_operator_exports_as_a_reader(self):
        node = self.add_node(4, "operate").start()
        node.clusport("group", "create", "web")
        node.clusport("resource", "create", "app", "--group", "web", "--type", "Generic Application", "CommandLine=sleep 9")
        export = run("--cluster", "node4", "export")
        self.assertEqual((export.returncode, "'app'" in export.stdout, "# end" in export.stdout), (1, True, False))
        self.assertRegex(export.stderr, "only administrators can read them: .*CommandLine")

    def test_a_watch_says_that_its_ticket_was_replaced(self):
        watch = self.spawn(*SHOP, "watch", "--since", "0", "--filter", "group.added", KRB5CCNAME=self.realm.kinit("alice", name="shared"))
        self.assertIn("Cluster Group", watch.stdout.readline())
        self.realm.kinit("bob", name="shared")
        self.node.stop_remote()
        self.node.start_remote()
        self.assertRegex(watch.stderr.readline(), "is lost: .*alice")

    def test_serve_says_why_it_waits(self):
        serve = self.spawn(*SHOP, "serve", "--listen", "127.0.0.1:0", KRB5CCNAME="FILE:/nonexistent")
        self.assertRegex(serve.stderr.readline(), "waiting for the cluster 'testcluster': .*kinit")

    def test_completion(self):
        def complete(*words):
            script = ('. /usr/share/bash-completion/bash_completion; . "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); '
                      'COMP_LINE="$*"; COMP_POINT=${#COMP_LINE}; _clusport; echo "${COMPREPLY[@]}"')
            return subprocess.run(["bash", "-c", script, f"{SOURCE}/src/cli/clusport.bash", "clusport", *words], check=True,
                                  capture_output=True, text=True, timeout=LIMIT).stdout.split()

        self.node.clusport("group", "create", "web")
        self.assertEqual(complete("--cluster", ""), ["testcluster"])
        self.assertEqual(complete(*SHOP, "group", "show", "w"), ["web"])
        self.assertEqual(complete("--cluster", "=", "testcluster", "group", "show", "w"), ["web"])
        self.assertEqual(complete(*SHOP, "type", "show", "oc"), [])


if __name__ == "__main__":
    realm.enter()
    main()
