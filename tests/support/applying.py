# SPDX-License-Identifier: MIT
"""What `clusport apply` must do on both engines. A test class with these checks
calls prepare(), and lists in `kills` after how many events a run is killed."""

import json
import os
import signal
import subprocess

from configurations import Configuration
from files import read, write, write_script
from harness import CLUSPORT, LIMIT, until

APPLICATION = """echo "$1 $2" >>"${0%/*}/starts"
[ "$2" != broken ] && exec sleep 9000"""
GROUP = "clusport group create --or-update web"
ONLINE = "clusport group online web"
PROMPTLY = ["--min-uptime", "0"]


def depend(name, provider):
    return f"clusport resource depend --or-update {name} '{provider}'"


class Applying:
    def prepare(self, folder, environment):
        self.folder, self.variables = folder, environment
        self.program = write_script(f"{folder}/app", APPLICATION)
        write(f"{folder}/starts", "")
        self.addCleanup(self.apply, 0, ["clusport group delete web --recursive"], "--prune")

    def attempt_command(self, *words, **options):
        return subprocess.run([CLUSPORT, *words], capture_output=True, text=True, timeout=3 * LIMIT,
                              env=self.variables, **options)

    def command(self, *words):
        result = self.attempt_command(*words)
        self.assertEqual(result.returncode, 0, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout

    def field(self, kind, name, key):
        return json.loads(self.command(kind, "show", name, "--format", "json"))[key]

    def apply(self, code, lines, *options):
        """`lines` is a whole file, or a list that gets an end line. Returns both outputs."""
        text = lines if isinstance(lines, str) else "\n".join([*lines, "# end\n"])
        result = self.attempt_command("apply", "--timeout", f"{2 * LIMIT}s", *PROMPTLY, *options, "-", input=text)
        self.assertEqual(result.returncode, code, f"{text}\n{result.stdout}{result.stderr}")
        return result.stdout + result.stderr

    def plan(self, code, lines, *options):
        return json.JSONDecoder().raw_decode(self.apply(code, lines, "--format", "json", *options))[0]

    def app(self, name, version=1, more="", group="web"):
        return (f"clusport resource create --or-update {name} --group {group} --type "
                f"'Generic Application' 'CommandLine={self.program} {name} {version}' {more}")

    def spawn_apply(self, lines, *options):
        """Returns a running apply, whose two outputs are one."""
        path = f"{self.folder}/spawned"
        write(path, "\n".join([*lines, "# end\n"]))
        process = subprocess.Popen([CLUSPORT, "apply", *options, path], env=self.variables, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def states(self, *names):
        return [self.field("resource", name, "state") for name in names]

    def take_starts(self):
        starts = read(f"{self.folder}/starts").splitlines()
        write(f"{self.folder}/starts", "")
        return starts

    def change(self, lines, starts, *options):
        """The plan foresees exactly these starts, they happen in this order, and no drift stays."""
        self.take_starts()
        actions = self.plan(3, lines, "--dry-run", *options)["actions"]
        self.assertCountEqual([a["resource"].lower() for a in actions if a["action"] != "stop"],
                              [start.split()[0] for start in starts])
        self.assertTrue(self.plan(0, lines, *options)["changed"])
        self.assertEqual(self.take_starts(), starts)
        self.apply(0, lines, "--dry-run", *options)


class Commits(Applying):
    nodes = ["node1"]
    seeds = range(1, 5)
    restarts_provider_in_maintenance = False
    restarts_with_alternatives = True

    def test_one_export_over_another(self):
        def make(configuration):
            for words in sum(configuration.commands(1), []):
                self.command(*words)
            return self.command("export", "--", *configuration.groups)

        def remove(configuration):
            for group in configuration.groups:
                self.command("group", "delete", "--recursive", "--", group)

        first = os.environ.get("CLUSPORT_SEED")
        for seed in [int(first) + i for i in range(int(os.environ.get("CLUSPORT_ROUNDS", 1)))
                     ] if first else self.seeds:
            with self.subTest(CLUSPORT_SEED=seed):
                old, new = related_configurations(seed, self.nodes)
                script = make(new)
                remove(new)
                self.apply(0, make(old), "--dry-run")
                # Owners and secrets change only with a line.
                lines = [line.removeprefix("# ") for line in script.splitlines()[:-1]
                         if line.startswith(("clusport", "nl=", " ")) or " owners " in line]
                lines += explicit_absences(old, new)
                self.apply(0, lines, "--prune")
                self.assertEqual(self.command("export", "--", *new.groups), script)
                self.apply(0, script, "--dry-run", "--prune")
                remove(new)
                self.apply(0, lines)
                self.assertEqual(self.command("export", "--", *new.groups), script)
                remove(new)

    def test_each_commit_restarts_what_it_must(self):
        db, server = self.app("db", 2), self.app("server", 2)
        self.change([GROUP, self.app("db"), self.app("server"), depend("server", "db"), ONLINE],
                    ["db 1", "server 1"])
        self.change([GROUP, db, server, depend("server", "db")], ["db 2", "server 2"])
        with self.subTest("a reversed dependency, and a label"):
            self.change([GROUP, db, server + "--unchecked team=blue", depend("db", "server")], [], "--safe")
            self.change([GROUP, db, server, depend("server", "db")], [], "--safe")
        with self.subTest("a new provider that needs a changed resource"):
            lines = [GROUP, self.app("db", 3), self.app("cache"), self.app("server", 3),
                     depend("cache", "db"), depend("server", "cache")]
            self.assertIn("restart 'db'", self.apply(1, lines, "--safe"))
            self.change(lines, ["db 3", "cache 1", "server 3"])
        with self.subTest("a provider is replaced"):
            lines = [GROUP, self.app("db", 3), self.app("other"), self.app("server", 3),
                     depend("server", "other")]
            self.change(lines, ["other 1"], "--prune")
            self.assertCountEqual(self.field("group", "web", "resources"), ["db", "other", "server"])
        with self.subTest("a resource is stopped, and its former dependent is not"):
            self.change([*lines[:-1], "clusport resource offline other"], [])
            self.assertEqual([self.field("resource", name, "state") for name in ("other", "server")],
                             ["Offline", "Online"])
            self.apply(0, self.command("export", "web"), "--dry-run")
            self.change(lines, ["other 1"])

    def test_a_provider_in_between_spares_no_restart(self):
        self.apply(0, [GROUP, self.app("db"), self.app("server"), depend("server", "db"), ONLINE])
        self.change([GROUP, self.app("db", 2), self.app("cache"), self.app("server"),
                     depend("cache", "db"), depend("server", "cache")], ["db 2", "cache 1", "server 1"])

    def test_a_leftover_restarts_with_its_provider(self):
        self.apply(0, [GROUP, self.app("db"), self.app("server"), self.app("old"), ONLINE,
                       depend("server", "db"), depend("old", "server")])
        lines = [GROUP, self.app("db", 2), self.app("pool"), self.app("server"), depend("pool", "db"), depend("server", "pool")]
        self.take_starts()
        self.assertCountEqual([(a["action"], a["resource"]) for a in self.plan(0, lines)["actions"]],
                              [("restart", "db"), ("start", "pool"), ("restart", "server"), ("restart", "old")])
        self.assertEqual(self.take_starts(), ["db 2", "pool 1", "server 1", "old 1"])

    def test_a_replacement_starts_after_the_leftover_has_stopped(self):
        def listener(name):  # the lock is like a port
            return self.app(name, more="RestartAction=0").replace("CommandLine=", f"CommandLine=flock -nF {self.folder}/port ")
        self.apply(0, [GROUP, listener("site"), self.app("cache"), self.app("server"), depend("server", "cache"), ONLINE])
        self.change([GROUP, listener("shop"), self.app("store"), self.app("server"), depend("server", "store")],
                    ["store 1", "shop 1"], "--prune")
        self.change([GROUP, listener("blog")], ["blog 1"], "--prune")

    def test_a_crash_after_the_start_deletes_nothing(self):
        self.apply(0, [GROUP, self.app("server"), self.app("old"), ONLINE])
        self.take_starts()
        waiting = self.spawn_apply([GROUP, self.app("server", 2, "RestartAction=0")], "--prune", "--min-uptime", "1h")
        until(lambda: "server 2" in read(f"{self.folder}/starts") and self.states("server") == ["Online"])
        self.command("resource", "fail", "server")
        self.assertRegex(waiting.communicate(timeout=3 * LIMIT)[0], "(?s)'server' failed.*not deleted: resource 'old'")
        self.assertEqual((waiting.returncode, self.states("old")), (3, ["Online"]))
        self.apply(0, [GROUP, self.app("server", 3)], "--prune", "--min-uptime", "200ms")

    def test_maintenance_holds_off_restarts_and_deletions(self):
        def site(db, server):
            return [GROUP, self.app("db", db), self.app("server", server), depend("server", "db")]
        self.apply(0, [*site(1, 1)[:-1], self.app("old"), depend("server", "[db] and [old]"), ONLINE])
        self.command("resource", "maintenance", "server", "on")
        try:
            self.take_starts()
            for _ in range(2):  # the first run removes the dependency
                self.assertEqual([each["name"] for each in self.plan(3, site(1, 1), "--prune")["not_deleted"]], ["old"])
            said = self.apply(3, site(2, 2), "--prune")
            self.assertIn("not deleted: resource 'old'", said)
            at_once = ["db 2"] if self.restarts_provider_in_maintenance else []
            self.assertRegex(said, "warning: .* old properties; run `clusport apply` again after the maintenance: " + ("server" if at_once else "db, server"))
            self.assertEqual("restart 'db'" in said, bool(at_once), said)
            self.assertEqual(self.plan(3, site(2, 2), "--dry-run", "--prune")["actions"], [])
            self.assertEqual((read(f"{self.folder}/starts").splitlines(), self.states("old")), (at_once, ["Online"]))
        finally:
            self.command("resource", "maintenance", "server", "off")
        self.apply(0, site(2, 2), "--prune")
        until(lambda: read(f"{self.folder}/starts").splitlines() == ["db 2", "server 2"])

    def test_an_offline_line_in_maintenance_has_the_verdict_of_its_command(self):
        lines = [GROUP, self.app("server")]
        for words in "group offline web", "resource offline server":
            self.apply(0, [*lines, ONLINE])
            self.command("resource", "maintenance", "server", "on")
            try:
                code = self.attempt_command(*words.split(), "--dry-run").returncode
                said = self.apply(code, [GROUP, self.app("server", 2), f"clusport {words}"])
                self.assertEqual(self.states("server"), ["Online" if code else "Offline"])
                self.assertNotRegex(said, "old properties|not managed, so")
            finally:
                self.attempt_command("resource", "maintenance", "server", "off")

    def test_an_offline_line_prunes_no_leftover_in_maintenance(self):
        self.apply(0, [GROUP, self.app("server"), self.app("old"), ONLINE])
        self.command("resource", "maintenance", "old", "on")
        try:
            is_refused = self.attempt_command("group", "offline", "web", "--dry-run").returncode != 0
            said = self.apply(1 if is_refused else 3, [GROUP, self.app("server"), "clusport group offline web"], "--prune")
            self.assertNotIn("another program", said)
            self.assertEqual(self.states("old"), ["Online" if is_refused else "Offline"])
        finally:
            self.attempt_command("resource", "maintenance", "old", "off")

    def test_the_restart_of_all_alternatives_is_planned_as_the_engine_does_it(self):
        def site(version):
            return [GROUP, self.app("first", version), self.app("second"), self.app("server"), self.app("proxy"),
                    depend("second", "first"), depend("server", "[first] or [second]"), depend("proxy", "server")]
        self.apply(0, [*site(1), ONLINE])
        self.take_starts()
        followers = ["server", "proxy"] if self.restarts_with_alternatives else []
        self.assertCountEqual([a["resource"] for a in self.plan(0, site(2))["actions"]], ["first", "second", *followers])
        self.assertCountEqual([start.split()[0] for start in self.take_starts()], ["first", "second", *followers])

    def test_a_start_takes_no_other_group_along(self):
        self.addCleanup(self.apply, 0, ["clusport group delete base --recursive"], "--prune")
        lines = ["clusport group create base", self.app("db", group="base"), self.app("migration", group="base"),
                 "clusport resource offline migration", GROUP, self.app("server"), "clusport group depend web base", ONLINE]
        self.change(lines, ["db 1", "server 1"])
        self.change([*lines, self.app("new")], ["new 1"])
        self.assertEqual(self.states("migration"), ["Offline"])

    def test_a_rename_interrupts_nothing(self):
        def renamed(name, old, group):
            return self.app(old, group=group).replace(f" {old} ", f" {name} ", 1)
        self.addCleanup(self.apply, 0, ["clusport group delete shop --recursive"], "--prune")
        self.apply(0, [GROUP, self.app("db"), self.app("server"), depend("server", "db"), ONLINE])
        lines = ["clusport group rename web shop", "clusport resource rename db data", "clusport resource rename data store",
                 "clusport resource rename server Server", "clusport group create shop",
                 renamed("store", "db", "shop"), renamed("Server", "server", "shop"), depend("Server", "store")]
        self.assertIn("update resource 'store'\n  name: db -> store\n", self.apply(3, lines, "--dry-run"))
        self.change(lines, [], "--prune", "--safe")
        self.assertCountEqual(self.field("group", "shop", "resources"), ["Server", "store"])
        self.change(["clusport group rename shop web", "clusport resource rename store db", GROUP, self.app("db", 2),
                     renamed("Server", "server", "web"), depend("Server", "db")], ["db 2", "server 1"])

    def test_a_resource_takes_the_place_of_another(self):
        # A Dummy's file is like an address: the stop of one resource takes it from all.
        def holder(name, place):
            return (f"clusport resource create --or-update {name} --group web "
                    f"--type ocf:heartbeat:Dummy state={self.folder}/place{place}")

        def places():
            return [n for n in (1, 2, 3) if os.path.exists(f"{self.folder}/place{n}")]
        self.apply(0, [GROUP, holder("a", 1), holder("b", 2), ONLINE])
        with self.subTest("of one that is deleted"):
            self.assertIn("--prune stops that first", self.apply(1, [GROUP, holder("a", 2)]))
            self.apply(0, [GROUP, holder("a", 2)], "--prune")
            self.assertEqual(places(), [2])
        with self.subTest("of one that gets another"):
            lines = [GROUP, holder("a", 3), holder("new", 2), depend("a", "new")]
            self.assertIn("apply the change of 'a' first", self.apply(1, lines))
            self.apply(0, lines[:2])
            self.apply(0, lines)
            self.assertEqual(places(), [2, 3])

    def test_a_start_on_a_paused_node_is_refused_first(self):
        self.apply(0, [GROUP, self.app("server"), ONLINE])
        node = self.field("group", "web", "owner")
        self.command("node", "pause", node)
        self.addCleanup(self.command, "node", "resume", node)
        before = self.command("export", "web")
        self.assertIn("node resume", self.apply(1, [GROUP, self.app("server", 2), self.app("new")]))
        self.assertEqual(self.command("export", "web"), before)
        self.change([GROUP, self.app("server", 2)], ["server 2"])

    def test_values_that_an_engine_rounds_are_no_drift(self):
        lines = [GROUP, self.app("a", more="RestartPeriod=1500 RestartThreshold=999999"),
                 self.app("b", more="RestartPeriod=0 IsAlivePollInterval=60s")]
        self.apply(0, lines)
        self.apply(0, lines, "--dry-run")
        self.apply(3, [line.replace("=1500", "=2500") for line in lines], "--dry-run")

    def test_a_failed_change_is_reverted(self):
        good = [GROUP, self.app("server"), self.app("old"), ONLINE]
        self.apply(0, good)
        self.take_starts()
        with self.subTest("a provider that fails leaves all else alone"):
            for _ in range(2):
                self.assertIn("'cache' failed", self.apply(3, [
                    GROUP, self.app("server", 2), depend("server", "cache"),
                    self.app("cache", "broken", "RestartAction=0")], "--prune"))
                self.assertEqual(set(self.take_starts()), {"cache broken"})
            self.change(good, [], "--prune")
        with self.subTest("nothing is deleted after a failure"):
            self.assertIn("'server' failed", self.apply(
                3, [GROUP, self.app("server", "broken", "RestartAction=0")], "--prune"))
            self.assertEqual(self.field("resource", "old", "state"), "Online")
            self.apply(0, good)
            self.assertEqual(self.field("group", "web", "state"), "Online")

    def test_a_stopped_group_stays_so(self):
        self.apply(0, [GROUP, self.app("server"), ONLINE])
        self.command("group", "offline", "web", "--wait")
        lines = [GROUP, self.app("server", 2), self.app("db"), depend("server", "db")]
        self.change(lines, [])
        self.change([*lines, ONLINE], ["db 1", "server 2"])
        self.change([GROUP, self.app("server", 3), self.app("db"), "clusport group offline web"], [])
        self.assertEqual(self.field("group", "web", "state"), "Offline")

    def test_it_is_killed_and_run_again(self):
        def site(n):
            return [GROUP, self.app("db", n), self.app(f"cache{n}"), self.app("server", n), self.app(f"job{n}"),
                    depend(f"cache{n}", "db"), depend("server", f"cache{n}")]
        self.apply(0, [*site(0), ONLINE])
        for n in self.kills:
            path = f"{self.folder}/site"
            write(path, "\n".join([*site(n), "# end\n"]))
            revision = json.loads(self.command("status", "--format", "json"))["revision"]
            with subprocess.Popen([CLUSPORT, "apply", "--prune", *PROMPTLY, path], env=self.variables,
                                  stdout=subprocess.DEVNULL) as process:
                self.command("watch", "--since", str(revision), "--count", str(n))
                process.send_signal(signal.SIGKILL)
            with self.subTest(events=n):
                self.apply(0, site(n), "--prune")
                self.apply(0, site(n), "--prune", "--dry-run")
                until(lambda: self.field("group", "web", "state") == "Online")
                last = dict(start.split() for start in self.take_starts())
                self.assertEqual([last["db"], last["server"], last[f"job{n}"]], [str(n), str(n), "1"])


def related_configurations(seed, nodes):
    """Returns two configurations of the same groups. A resource that both have keeps its group and
    type, and no new one looks like a renamed one."""
    class Other(Configuration):
        def add_object(self, kind, name, before, options, settings):
            if not self.terms:
                self.random.seed(-seed - 0.5)
                self.later = self.random.sample([*self.resources], len(self.resources))
                self.groups_later = self.random.sample(self.groups, len(self.groups))
            order = self.groups_later if kind == "group" else self.later
            before = [other for other in order[:order.index(name)] if kind == "group" or
                      self.resources[other][0] == self.resources[name][0]]
            super().add_object(kind, name, before, options, settings)

    old, new = Configuration(seed, nodes, " x", 9), Other(seed, nodes, " x", 9)
    lacking = old if seed % 2 else new
    name = lacking.random.choice([*lacking.resources])
    del lacking.resources[name]
    lacking.properties = [each for each in lacking.properties if each[:2] != ("resource", name)]
    lacking.owners.pop(("resource", name), None)
    lacking.terms = {key: [left for term in terms if (left := [
        each for each in term if (key[0], each) != ("resource", name)])]
        for key, terms in lacking.terms.items() if key != ("resource", name)}
    return old, new


def explicit_absences(old, new):
    def line(kind, words, name, rest=""):
        quoted = name.replace("'", "'\\''")
        return f"clusport {kind} {words} -- '{quoted}' {rest}"
    named = {(name, key) for _, name, _, key, _ in new.properties}
    limited = {key for key, nodes in new.owners.items() if key[0] == "group" or len(nodes) < len(new.nodes)}
    return ([line(kind, "owners --any", name) for kind, name in old.owners
             if (kind, name) not in limited and (kind, name) in new.terms] +
            [line(kind, "unset", name, key) for kind, name, _, key, _ in old.properties
             if key == "Environment" and (name, key) not in named and name in new.resources])
