#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`clusport apply` on one machine: what both engines do, and how it reads files and refuses mistakes."""

import os
import signal

from applying import GROUP, ONLINE, PROMPTLY, Applying, Commits, depend
from commands import DUMMY, CliTest, run_shell
from files import read, write, write_script
from harness import LIMIT, main, until

SECRET = "hunter2"


class Machine(Applying, CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.prepare(self.service.folder, self.service.environment)


class BothEngines(Commits, Machine):
    kills = [1, 4, 8, 12, 16, 20, 24, 30]


class Files(Machine):
    def test_mistakes_are_found_before_the_first_change(self):
        self.apply(0, [GROUP, self.app("db"), self.app("server"), self.app("old"), ONLINE])
        self.do("group create other", f"resource create job --group other {DUMMY}")
        before = self.revision()
        new, chain = f"clusport resource create new --group web {DUMMY}", [f"r{i}" for i in range(101)]
        for code, message, *lines in [
            (2, "this $ a meaning", "clusport resource set db Description=$HOME"),
            (2, "this $ a meaning", 'clusport resource set db "Description=$nl"'),
            (2, "this ` a meaning", 'clusport resource set db "Description=`id`"'),
            (2, "this ~ a meaning", "clusport resource set db CurrentDirectory=~/x"),
            (2, "this * a meaning", "clusport resource set db Description=*"),
            (2, "this ; a meaning", "clusport group online web; true"),
            (2, "closing quote", f"clusport resource set db 'Environment=A={SECRET}"),
            (2, "declares nothing", f"export PASSWORD={SECRET}"),
            (2, "declares nothing", "clusport resource delete old"),
            (2, "needs quotes", f"clusport resource set db Environment=A=1 {SECRET}"),
            (2, "does not fit its format", f"clusport resource set db \"Environment='A={SECRET}\""),
            (2, "name must come before", f"clusport resource set Environment=A={SECRET} StopSignal=INT"),
            (2, "--secret would ask", "clusport resource set db --secret Environment"),
            (2, "'--secrets' is not understood", f"clusport resource set db CommandLine=app --secrets={SECRET}"),
            (2, "--host belongs", "clusport resource set db --unchecked --host=other"),
            (2, "--dry-run belongs", "clusport resource set db Description=x --dry-run"),
            (2, "did you mean 'Environment'", f"clusport resource set db Enviroment=A={SECRET}"),
            (2, "another value at standard input:2", "clusport resource set DB commandline=other"),
            (2, "names ignore case", self.app("DB", 2)),
            (2, "no line creates the resource 'missing'", depend("db", "missing")),
            (2, "names a resource that no line creates", depend("db", "[server] or [missing]")),
            (2, "only `depend` line", depend("db", "[server]"), depend("db", "server")),
            (2, "no line creates the group 'other'", "clusport group set other Priority=1"),
            (2, "a cycle", depend("db", "server"), depend("server", "db")),
            (2, "a cycle", "clusport group create a", "clusport group depend a web", "clusport group depend web a"),
            (2, "at most 100 resources", *(new.replace("new", name) for name in chain), *map(depend, chain, chain[1:])),
            (2, "of another group", "clusport group create a", self.app("x", group="a"), depend("x", "db")),
            (2, "both online and offline", ONLINE, "clusport group offline web"),
            (2, "a line that creates it", "clusport group delete web"),
            (2, "a time like 30s", f"{new} RestartPeriod=soon"),
            (2, "needs CommandLine", "clusport resource create new --group web --type 'Generic Application'"),
            (2, "says whether something runs", "clusport resource set db --common PersistentState=0"),
            (1, "from 0 to 2", f"{new} RestartAction=7"),
            (1, "from 0 to 2", "clusport resource set server RestartAction=7"),
            (1, "from 0 to 4999", "clusport group create a", "clusport group set a Priority=5000"),
            (1, "no property 'Prio'", "clusport group create a", "clusport group set a Prio=1"),
            (1, "is not one of", self.app("new", more="StopMode=all")),
            (1, "is not one of", "clusport resource set server StopMode=all"),
            (1, "not an IP address", "clusport resource create new --group web --type 'IP Address' Address=1.2.3 SubnetMask=24"),
            (1, "in place of a password", f"{new} 'fake=password=***'"),
            (1, "at most 256 characters", "clusport group create " + "x" * 257),
            (1, "cannot use type", "clusport resource create new --group web --type ocf:heartbeat:Dumy"),
            (1, "cannot use node 'node9'", "clusport group owners web node9"),
            (1, "'base' does not exist", "clusport group depend web base"),
            (1, "cannot be deleted", "clusport group delete 'Cluster Group' --recursive"),
            (1, "needs --recursive", "clusport group delete other"),
            (1, "type cannot be changed", new.replace("new", "old")),
            (1, "clusport resource move", new.replace("new", "job")),
            (1, "clusport resource rename 'old' 'renamed'", self.app("old").replace(" old ", " renamed ", 1)),
        ]:
            with self.subTest(lines[0]):
                said = self.apply(code, [GROUP, self.app("db", 2), self.app("server"), *lines], "--prune")
                self.assertIn(message, said)
                self.assertNotIn(SECRET, said)
                if "server StopMode" not in lines[0]:  # one request checks the private properties of all resources
                    self.assertRegex(said, r"^clusport: apply: standard input:\d+: ")
        self.assertIn("could not run", self.apply(1, [
            GROUP, self.app("new"), "clusport resource create db --group web --type 'Generic Application'"]))
        self.assertEqual(self.revision(), before)

    def test_only_a_whole_file_of_this_cluster_changes_a_group(self):
        self.apply(0, [GROUP, self.app("db")])
        script = self.done("export").replace("db 1", "db 2")
        before = self.revision()
        for size in [*range(script.index("# end") + 5), *range(script.index("# end of") + 7, len(script) - 1)]:
            self.assertIn("printf '\\n# end\\n'", self.apply(2, script[:size], "--prune"))
        self.assertIn("no line creates", self.apply(2, [], "--prune"))
        other = script.replace("'testcluster'", "'staging'")
        for text in other, other + script:
            self.assertIn("cluster 'staging'", self.apply(1, text))
        self.assertEqual(self.revision(), before)
        self.apply(0, other.replace("'web'", "'copy'").replace("'db'", "'db2'"))
        self.assertEqual(self.field("group", "copy", "resources"), ["db2"])

    def test_a_file_means_the_same_to_a_shell_and_from_windows(self):
        text = "\n".join([
            "#!/bin/sh", "set -eu", "nl=$(printf '\\n.'); nl=${nl%.} # a line feed", "  " + GROUP + "  # ours",
            "clusport group set web Priority=0x3e8 singlenode=1 Description=a#b\\ c\"\\$\\x\"'\\'",
            f"clusport resource create a --group=web {DUMMY} \\", "\tfake='two", "lines'\"$nl\"\"$(printf '\\011')\" RestartPeriod=5m",
            self.app("b", more="\"Environment=A=1 'B=2 3'\" WaitForExit=00 Description=K\u00e4se"), self.app("c"),
            "clusport resource set --unchecked a Description=own", depend("c", "[A] OR [b]"), "", "# end  ", ""])
        self.assertEqual(run_shell(input=text).returncode, 0)
        script, path = self.done("export"), f"{self.folder}/file"
        windows = text.replace("\n", "\r\n")
        for data in text.encode(), text.strip().encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"):
            with open(path, "wb") as file:
                file.write(data)
            self.done("apply", "--dry-run", path)
            self.do("group delete web --recursive", f"apply {path}")
            self.assertEqual(self.done("export"), script)
        for data, message in (text.encode("latin-1"), "file:9: the line is not UTF-8"), (text.replace("\n", "\r").encode(), "CR alone"):
            with open(path, "wb") as file:
                file.write(data)
            self.assertIn(message, self.refused(2, "apply", path))

    def test_secrets_are_kept_and_never_shown(self):
        lines = [GROUP, self.app("db", SECRET), f"clusport resource create share --group web {DUMMY}"]
        secrets = f"{self.folder}/secrets"
        write(secrets, f"clusport resource set db Environment=A={SECRET}\n"
                       f"clusport resource set share fake=https://user:{SECRET}@host\n# end\n")
        for options in ["--dry-run"], ["--dry-run", "--format", "json"], []:
            said = self.apply(3 if options else 0, lines, secrets, *options)
            self.assertNotIn(SECRET, said)
            self.assertIn("Environment", said)
        said = self.apply(0, lines, "--dry-run")
        self.assertRegex(said, "^kept: Environment of 'db'.*\nkept: fake of 'share'.*\nnothing else differs")
        said += self.apply(0, [GROUP, self.app("db", 2, "Environment="), lines[2] + " fake=plain"])
        self.assertIn("set CommandLine (not shown)", said)
        self.assertNotIn(SECRET, said + self.done("export"))

    def test_the_plan_as_json(self):
        self.apply(0, [GROUP, self.app("db", more="StopSignal=INT"), self.app("old"), ONLINE])
        self.do("group create other")
        lines, before = [GROUP, self.app("db", more="RestartPeriod=1m")], self.revision()
        usual = str(self.field("resource", "db", "common")["RestartPeriod"])
        plan = {"version": 1, "changed": True, "differs": True, "not_compared": [], "kept": [], "obstacles": [],
                "not_checked": [], "other_tools": [], "other_groups": ["other"],
                "leftovers": [{"kind": "resource", "name": "old", "group": "web"}],
                "actions": [{"action": "restart", "resource": "db", "group": "web"}],
                "changes": [{"kind": "resource", "name": "db", "group": "web", "change": "update", "details": [
                    {"part": "common", "property": "RestartPeriod", "change": "set", "old": usual, "new": "1m"},
                    {"part": "private", "property": "StopSignal", "change": "reset", "old": "INT", "new": None}]}]}
        self.assertEqual((self.plan(3, lines, "--dry-run"), self.revision()), (plan, before))
        self.assertEqual(self.plan(0, lines), plan)
        before = self.revision()
        self.assertEqual([self.plan(3, lines, "--dry-run")["changed"], self.plan(0, lines)["changed"], self.revision()],
                         [False, False, before])

    def test_one_machine_compares_times_exactly(self):
        self.apply(0, [GROUP, self.app("db", more="RestartPeriod=1s")])
        self.apply(3, [GROUP, self.app("db", more="RestartPeriod=1500")], "--dry-run")

    def test_a_new_group_cannot_start_on_a_paused_machine(self):
        self.do("node pause node1")
        before = self.revision()
        self.assertIn("node resume", self.apply(1, [GROUP, self.app("db"), ONLINE]))
        self.assertEqual(self.revision(), before)
        self.apply(0, [GROUP, self.app("db")])

    def test_a_start_waits_for_the_restart_that_a_killed_run_has_left(self):
        gate = f"{self.folder}/gate"
        slow = write_script(f"{self.folder}/slow", f"trap 'until [ -e {gate} ]; do sleep 0.05; done; exit' TERM\n"
                                                   "while :; do sleep 0.05; done")
        lines = [GROUP, self.app("db").replace(self.program, slow), self.app("cache"), depend("cache", "db")]
        self.apply(0, [*lines, "clusport resource offline cache", ONLINE])
        self.addCleanup(write, gate, "")
        self.done("resource", "set", "db", "Environment=A=1")
        write(f"{self.folder}/site", "\n".join([*lines, "# end"]))
        first = self.spawn("apply", f"{self.folder}/site")
        self.await_state("offlinepending", "db")
        first.kill()
        second = self.spawn("apply", *PROMPTLY, f"{self.folder}/site")
        self.assertNotEqual(second.stdout.readline(), "")  # the plan
        write(gate, "")
        self.assertEqual((second.wait(LIMIT), self.field("resource", "cache", "state")), (0, "Online"))

    def test_a_stored_property_gets_its_restart(self):
        self.apply(0, [GROUP, self.app("db"), ONLINE])
        self.done("resource", "set", "db", "StopSignal=INT")
        self.assertNotIn("earlier properties", self.apply(3, [GROUP, self.app("db")], "--dry-run"))
        self.assertIn("earlier properties", self.apply(3, [GROUP, self.app("db", more="StopSignal=INT")], "--dry-run"))
        self.change([GROUP, self.app("db", more="StopSignal=INT")], ["db 1"])

    def test_a_failed_resource_is_a_difference(self):
        lines = [GROUP, self.app("db", "broken", "RestartAction=0")]
        self.apply(3, [*lines, ONLINE])
        self.assertEqual(self.plan(3, lines, "--dry-run")["obstacles"],
                         [{"kind": "resource", "name": "db", "group": "web", "obstacle": "down"}])

    def test_groups_start_in_order_and_a_stopped_one_is_not_taken_along(self):
        base = ["clusport group create base", self.app("db", group="base")]
        self.addCleanup(self.do, "group offline base --wait")
        lines = [GROUP, self.app("server"), "clusport group depend web base", *base, ONLINE]
        self.change(lines, ["db 1", "server 1"])
        self.do("group offline base --wait")
        self.apply(0, lines, "--dry-run")
        self.change([*lines, self.app("new")], ["new 1"])
        self.change([GROUP, self.app("server"), self.app("new"), *base, "clusport group depend base web"], [])
        self.assertEqual([self.field("group", "base", key) for key in ("state", "starts_after")], ["Offline", ["web"]])

    def test_a_group_is_deleted_only_by_its_line_with_prune(self):
        self.apply(0, [GROUP, self.app("db"), self.app("server"), depend("server", "db"), ONLINE])
        lines = ["clusport group delete web --recursive"]
        self.assertIn("left over: group 'web'", self.apply(0, lines))
        self.assertEqual(self.field("group", "web", "state"), "Online")
        self.change(lines, [], "--prune")
        self.refused(1, "group", "show", "web")

    def test_two_at_once(self):
        for version in range(3):
            names = [f"r{i}" for i in range(version, version + 4)]
            path = f"{self.folder}/site"
            write(path, "\n".join([GROUP, *(self.app(name, version) for name in names), *map(depend, names, names[1:]), ONLINE, "# end"]))
            both = [self.spawn("apply", "--prune", *PROMPTLY, path) for _ in range(2)]
            errors = [each.communicate(timeout=LIMIT)[1] for each in both]
            self.assertEqual([each.returncode for each in both], [0, 0], errors)
            self.assertCountEqual(self.take_starts(), [f"{name} {version}" for name in names])

    def test_an_uptime_beyond_the_timeout(self):
        self.apply(0, [GROUP, self.app("db"), self.app("old"), ONLINE])
        self.assertIn("not deleted: resource 'old'", self.apply(124, [GROUP, self.app("db", 2)], "--prune", "--min-uptime", "1h", "--timeout", "1s"))

    def test_a_finished_job_is_no_crash(self):
        job = "clusport resource create job --group web --type 'Generic Application' 'CommandLine=sleep 0.2' SuccessExitCodes=0"
        self.apply(0, [GROUP, job, ONLINE], "--min-uptime", "1s")

    def test_limits(self):
        self.assertIn("more than 64 MiB", self.refused(1, "apply", "/dev/zero"))
        self.assertIn("has no *.sh file", self.refused(2, "apply", self.folder))
        self.assertIn("subdirectories are not read", self.refused(2, "apply", "--dry-run", "--scope", "*", "/usr"))
        self.assertIn("at most 16384 objects", self.apply(1, [f"clusport group create g{i}" for i in range(17000)]))
        self.assertIn("at most 4096", self.apply(2, [GROUP, "clusport group set web --unchecked" + " a=1" * 5000]))


class Pruning(Machine):
    def test_a_waiting_run_deletes_nothing_after_a_revert(self):
        good = [GROUP, self.app("server", more="CheckCommand=true"), self.app("worker"), ONLINE]
        self.apply(0, good)
        self.take_starts()
        waiting = self.spawn_apply([GROUP, self.app("server", 2, f"'CheckCommand=test -e {self.folder}/ready'")], "--prune", *PROMPTLY)
        until(lambda: "server 2" in read(f"{self.folder}/starts"))
        self.addCleanup(os.remove, f"{self.folder}/ready")
        waiting.send_signal(signal.SIGSTOP)
        write(f"{self.folder}/ready", "")
        self.apply(0, good, "--prune")
        waiting.send_signal(signal.SIGCONT)
        self.assertIn("not deleted: resource 'worker'", waiting.communicate(timeout=3 * LIMIT)[0])
        self.assertEqual((waiting.returncode, self.states("server", "worker")), (3, ["Online", "Online"]))

    def test_a_failing_group_holds_up_no_other(self):
        other = ["clusport group create other", "clusport group online other", self.app("stays", group="other")]
        self.addCleanup(self.apply, 0, ["clusport group delete other --recursive"], "--prune")
        lines = [GROUP, self.app("server", "broken", "RestartAction=0 CheckCommand=false"), ONLINE, *other]
        self.apply(3, [*lines, self.app("old"), self.app("retired", group="other")])
        self.assertEqual([o["name"] for o in self.plan(3, lines, "--prune")["not_deleted"]], ["old"])
        self.assertEqual(self.field("group", "other", "resources"), ["stays"])

    def test_a_scope_owns_the_groups_with_such_names(self):
        self.apply(0, [GROUP, self.app("server"), ONLINE, "clusport group create WEB-old", "clusport group online WEB-old",
                       self.app("old", group="WEB-old"), "clusport group create other"])
        self.addCleanup(self.command, "group", "delete", "other")
        lines = [GROUP, self.app("server")]
        self.apply(0, lines, "--dry-run", "--prune")
        self.assertIn("left over: group 'WEB-old'", self.apply(3, lines, "--dry-run", "--scope", "web*"))
        self.assertIn("'web' is outside the scope", self.apply(1, lines, "--prune", "--scope", "web-*"))
        self.assertIn("no line creates it", self.apply(1, [*lines, "clusport group depend web WEB-old"], "--scope", "web*"))
        self.change(lines, [], "--prune", "--scope", "web*")
        self.assertEqual([(c["kind"], c["name"]) for c in self.plan(3, [], "--dry-run", "--prune", "--scope", "*")["changes"]
                          if c["kind"] == "group" and c["name"] in ("Cluster Group", "other")], [("group", "other")])
        self.change([], [], "--prune", "--scope", "web")
        self.assertEqual([self.attempt_command("group", "show", name).returncode for name in ("web", "WEB-old", "other")], [1, 1, 0])


class Addresses(Machine):
    """Stand-ins for two of the stock agents note their starts and stops."""

    def setUp(self):
        self.service = self.new_service()
        agents = f"{self.service.folder}/ocf"
        os.makedirs(f"{agents}/heartbeat")
        for name in "IPaddr2", "IPv6addr":
            write_script(f"{agents}/heartbeat/{name}", f"""cd {self.service.folder}; case $1 in
                start) touch {name}; echo start {name} >>starts;; stop) rm -f {name}; echo stop {name} >>starts;;
                monitor) [ -e {name} ] || exit 7;; esac""")
        self.service.start(options=["--ocf-path", agents])
        self.prepare(self.service.folder, self.service.environment)

    def test_a_leftover_of_another_type_stops_before_its_successor_starts(self):
        old, new = (f"clusport resource create {name} --group {group} --unchecked --type ocf:heartbeat:{rest}" for name, group, rest in (
            ("old", "web", "IPaddr2 ip=2001:db8::1"), ("new", "other", "IPv6addr ipv6addr=2001:DB8:0::1")))
        groups = [GROUP, ONLINE, "clusport group create other", "clusport group online other"]
        self.apply(0, [*groups, old])
        self.assertIn("has the address 2001:db8::1 of 'old'", self.apply(1, [*groups, new], "--prune"))
        self.done("resource", "offline", "old", "--wait")
        self.apply(0, [*groups, new])
        self.assertIn("--prune stops that first", self.apply(1, [*groups, old]))
        self.take_starts()
        self.apply(0, [*groups, old], "--prune")
        self.assertEqual(self.take_starts(), ["stop IPv6addr", "start IPaddr2"])


if __name__ == "__main__":
    main()
