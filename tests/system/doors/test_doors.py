#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A question has one answer behind every door: C, the command line, Python and HTTP. Each test is a
situation. expect_look() and the waits ask all doors; HTTP takes no requests, so it only looks."""

import fcntl
import http.client
import json
import os
import random
import resource as limits
import sys

import clusport
from commands import DUMMY, CliTest
from files import write_script
from gateway import Gateway
from harness import BUILD, CLUSPORT, LIMIT, main, until
from scripted_adapter import PacemakerTest, group, guid, resource

C = [f"{BUILD}/tests/system/doors/door"]
PYTHON = [sys.executable, os.path.join(os.path.dirname(__file__), "door.py")]
NOBODY = 65534


def describe_look(reason, resources):
    return " ".join([reason or "current", *(f"{r['name']}={r['state']}" for r in resources)])


def describe_event(event):
    return " ".join(filter(None, (event.get(key) for key in ("kind", "name", "group", "selection"))))


def describe_exit(code, errors):
    """Returns the word that the other doors print."""
    if code == 3:
        is_gone = "delete it" in errors or "does not exist" in errors
        return "gone" if is_gone else "overtaken" if "overtaken" in errors else "failed"
    return {0: "reached", 124: "timeout"}.get(code, "denied" if "only root" in errors else "error")


class Doors(CliTest):
    user = None  # the doors are used by this one, or by the test's own
    gateway = None

    def enter(self, *command):
        # The capability opens the build folder. The service looks only at the user.
        as_user = ["setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups",
                   "--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
        return self.spawn_program(*as_user * bool(self.user), *command)

    def look_by_command(self, *command):
        process = self.enter(CLUSPORT, *command, "--format", "json")
        output, errors = process.communicate(timeout=LIMIT)
        return json.loads(output) if output else describe_exit(process.returncode, errors)

    def look_by_http(self, route="status"):
        self.gateway = self.gateway or Gateway(self)
        connection = http.client.HTTPConnection("127.0.0.1", self.gateway.port, timeout=LIMIT)
        self.addCleanup(connection.close)
        own = os.geteuid()
        os.seteuid(self.user or own)
        try:
            connection.connect()
        finally:
            os.seteuid(own)
        connection.request("GET", f"/api/v1/{route}")
        answer = connection.getresponse()
        return "denied" if answer.status == 403 else json.load(answer)

    def expect_look(self, name, expected):
        """Expects why the states are stale, or "current", and the states of a group's resources."""
        answers = {door[-1]: self.enter(*door, "look", name).communicate(timeout=LIMIT)[0].split("\n")[0]
                   for door in (C, PYTHON)}
        for door, status in ("status", self.look_by_command("status")), ("HTTP", self.look_by_http()):
            answers[door] = status
            if status != "denied":
                self.assertEqual(status["stale"], "stale_reason" in status)
                answers[door] = describe_look(status.get("stale_reason"),
                                              [r for r in status["resources"] if r["group"] == name])
        found = answers["objects"] = self.look_by_http(f"objects?object=resource&group={name}")
        if found != "denied":
            answers["objects"] = describe_look(found.get("stale_reason"), found["objects"])
        self.assertEqual(answers, dict.fromkeys(answers, expected))
        listed = self.look_by_command("resource", "list", "--group", name)
        if listed != "denied":
            listed = describe_look(listed.get("stale_reason"), listed["resources"])
        # Without quorum a list shows no states.
        is_blind = expected.startswith("no-quorum")
        self.assertEqual(listed, expected.replace("=Online", "=Unknown") if is_blind else expected)
        if expected != "denied":
            port = self.spawn("watch", "--filter", "port.*", "--format", "json")
            event = json.loads(port.stdout.readline() or self.fail(port.stderr.read()))
            self.assertEqual(event.get("new") or "current", expected.split()[0])

    def expect_events(self, name, since, *expected):
        """Expects what a listener for a group's resources gets if it resumes after this revision."""
        lines = {door[-1]: self.enter(*door, "follow", name, str(since)).communicate(timeout=LIMIT)[0].splitlines()
                 for door in (C, PYTHON)}
        self.gateway = self.gateway or Gateway(self)
        stream = self.gateway.get(f"/api/v1/events?filter=resource.*&group={name}&since={since}&follow=0")[1]
        lines["HTTP"] = [line[6:] for line in stream.splitlines() if line.startswith('data: {"revision"') and '"kind"' in line]
        answers = {door: [describe_event(json.loads(line)) for line in each] for door, each in lines.items()}
        answers["watch"] = list(map(describe_event, self.history("--filter", "resource.*", "--group", name, since=since)))
        self.assertEqual(answers, dict.fromkeys(answers, list(expected)))

    def list_waits(self, goal, kind, name, seconds=LIMIT):
        """`goal` is the request "online" or "offline", a state, or "deleted", which Python lacks."""
        if goal in ("online", "offline"):
            command = kind, goal, name, "--wait"
        else:
            command = "wait", "--for", goal, kind, name
        doors = [C] if goal == "deleted" else [C, PYTHON]
        return [(CLUSPORT, *command, "--timeout", f"{seconds}s"),
                *((*door, goal, kind, name, str(seconds)) for door in doors)]

    def keep_waiting(self, *question):
        """Returns the processes when each has found that it must wait."""
        waits = [self.enter(*each) for each in self.list_waits(*question)]
        for each in waits:
            self.await_port(each)
        return waits

    def expect_end(self, waits, word, reason=""):
        for each in waits:
            output, errors = each.communicate(timeout=2 * LIMIT)
            said = describe_exit(each.returncode, errors) if CLUSPORT in each.args else output.split("\n")[0]
            self.assertEqual(said, word, (each.args, output, errors))
            self.assertIn(reason, output + errors, each.args)

    def expect_wait(self, question, word, reason="", undo=()):
        """The doors take turns, because a pending group refuses another request."""
        for each in self.list_waits(*question.split(), 0 if word == "timeout" else LIMIT):
            self.expect_end([self.enter(*each)], word, reason)
            self.do(*undo)


class OneMachine(Doors):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()
        self.do("group create web", f"resource create app --group web {DUMMY}")

    def add_failing(self, name, of):
        self.do(f"resource create {name} --group {of} --type 'Generic Application' CommandLine=false",
                f"resource set {name} --common RestartThreshold=0")

    def add_held(self, name, *actions):
        """The resource's actions last while the returned file is locked."""
        script = write_script(f"{self.service.folder}/{name}",
                              f"case $1 in {'|'.join(actions)}) flock $0 true;; esac")
        self.do(f"resource create {name} --group web --type 'Generic Script' ScriptFilepath={script}")
        return self.enterContext(open(script, encoding="ascii"))

    def test_all_is_well(self):
        self.expect_wait("online group web", "reached")
        self.expect_look("web", "current app=Online")
        self.expect_wait("offline resource app", "reached")

    def test_a_failed_provider(self):
        self.add_failing("db", "web")
        self.do("resource depend app db")
        self.expect_wait("online resource app", "failed", "resource 'db' failed: ")
        self.expect_wait("online group web", "failed", "resource 'db' failed: ")
        self.expect_look("web", "current app=Offline db=Failed")
        self.expect_wait("Online resource app", "timeout")  # an administrator may repair it

    def test_an_earlier_group_in_its_backoff(self):
        mended = f"{self.service.folder}/mended"
        script = write_script(f"{self.service.folder}/db", f"[ $1 != Online ] || [ -e {mended} ]")
        self.do("group create base", "group depend web base",
                f"resource create db --group base --type 'Generic Script' ScriptFilepath={script}")
        wait = self.spawn("group", "online", "web", "--wait")
        with clusport.Cluster() as cluster:
            until(lambda: "after 4 restarts" in cluster.resources["db"].info.detail)
        write_script(mended, "")
        self.assertEqual(wait.wait(LIMIT), 0)

    def test_a_failed_group_that_starts_earlier(self):
        self.do("group create base", "group depend web base")
        self.add_failing("db", "base")
        self.refused(3, "group", "online", "base", "--wait")
        self.expect_wait("online group web", "failed", "resource 'db' failed: ",
                         undo=["group offline web --wait"])

    def test_an_overtaken_request(self):
        lock = self.add_held("slow", "Online")
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.do("resource depend app slow")
        waits = self.keep_waiting("online", "resource", "app")
        self.do("group offline web")
        self.expect_end(waits, "overtaken", "by a later request to take it offline")

    def test_a_rename(self):
        lock = self.add_held("slow", "Online")
        fcntl.flock(lock, fcntl.LOCK_EX)
        starts = self.keep_waiting("online", "resource", "slow")
        deletions = self.keep_waiting("deleted", "resource", "slow")
        failures = self.keep_waiting("Failed", "resource", "slow")
        self.do("resource rename slow quick", "resource rename app slow")
        lock.close()
        self.expect_end(starts, "reached")
        self.expect_look("web", "current slow=Offline quick=Online")
        self.assertEqual([each.poll() for each in deletions], [None, None])
        self.do("resource offline quick --wait", "resource delete quick")
        self.expect_end(deletions, "reached")
        self.expect_end(failures, "gone")

    def test_groups_swap_their_names(self):
        self.do("group create next", f"resource create green --group next {DUMMY}")
        since, first = self.revision(), self.look_by_http("objects?object=group/web")["objects"][0]["id"]
        self.do("resource set app fake=1", "group rename web old", "group rename next web", "group rename old next",
                "resource set green fake=2", "resource delete app", "group delete next")
        self.expect_look("web", "current green=Offline")
        self.expect_events("web", since, "resource.private-property app web", "group.common-property old left",
                           "group.common-property web entered", "resource.private-property green web")
        self.expect_events(first, since, "resource.private-property app web", "resource.deleted app next")
        self.expect_events("*", since, "resource.private-property app web", "resource.private-property green web",
                           "resource.deleted app next")

    def test_a_failing_journal(self):
        self.do("group online web --wait")
        self.await_port(self.spawn("watch"))  # the limit would also hit a user's first port
        limits.prlimit(self.service.process.pid, limits.RLIMIT_FSIZE, (1, limits.RLIM_INFINITY))
        self.refused(1, "group", "create", "db")
        self.expect_look("web", "journal-failed app=Online")
        self.expect_look("none", "journal-failed")
        self.expect_wait("Online resource app", "timeout")
        self.expect_wait("deleted resource none", "timeout")
        waits = [self.enter(*each) for each in self.list_waits("Online", "resource", "app")]
        limits.prlimit(self.service.process.pid, limits.RLIMIT_FSIZE, (limits.RLIM_INFINITY,) * 2)
        self.expect_end(waits, "reached")

    def test_a_restarted_service_that_has_yet_to_check(self):
        lock = self.add_held("slow", "LooksAlive", "IsAlive")
        self.do("group online web --wait")
        self.service.kill()
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.service.start()
        self.expect_wait("Online resource app", "reached")  # the other check is unrelated
        self.expect_look("web", "checking app=Online slow=Online")
        self.expect_wait("Online resource slow", "timeout")
        waits = self.keep_waiting("Online", "group", "web")
        lock.close()
        self.expect_end(waits, "reached")

    def test_a_hung_check_makes_no_other_resource_stale(self):
        lock = self.add_held("slow", "LooksAlive", "IsAlive")
        self.do("group online web --wait")
        self.service.kill()
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.service.start()
        self.expect_wait("Online resource app", "reached")
        with clusport.Cluster() as cluster:
            found = [*cluster.resources.select("resource/a*"), cluster.resources["slow"].info,
                     cluster.groups["web"].info]
        self.assertEqual([(each.name, each.stale) for each in found],
                         [("app", False), ("slow", True), ("web", True)])

    def test_an_empty_selection(self):
        self.expect_look("none", "current")
        self.expect_events("none", 0)
        for door in C, PYTHON:  # only they can give an empty list
            self.assertEqual(self.enter(*door, "look").communicate(timeout=LIMIT)[0], "current\n")
        self.expect_wait("Online resource none", "gone")
        self.expect_wait("deleted resource none", "reached")

    def test_a_reader_without_rights(self):
        if os.geteuid() != 0:
            self.skipTest("only root can act as another user")
        self.user = NOBODY
        self.expect_look("web", "denied")
        self.expect_wait("Offline resource app", "denied")


class KeptLists(CliTest):
    """A list that is kept from the events equals a fresh one, wherever in a random history it begins."""

    SELECTIONS = [{}, {"groups": "live"}, {"groups": "l*"}, {"objects": "resource/web-*"},
                  {"groups": ["next", "old"], "objects": "resource/web-*"}]

    def change_at_random(self, dice, cluster):
        groups = [name for name in cluster.groups if name != "Cluster Group"]
        resources = list(cluster.resources)
        group_names = [name for name in ("live", "late", "next", "old") if name not in groups]
        names = [name for name in ("web-1", "web-2", "web-3", "db-1", "db-2") if name not in resources]
        choices = [("group", "create", name) for name in group_names[:2 - len(groups) // 2]]
        choices += [("group", "delete", home, "--recursive") for home in groups[2:]]
        for home in groups:
            choices += [("group", "rename", home, name) for name in group_names]
            choices += [("resource", "create", name, "--group", home, "--type", "ocf:heartbeat:Dummy", "--unchecked")
                        for name in names[:1] + names[-1:]]
        for each in cluster.resources.select():
            choices += [("resource", "rename", each.name, name) for name in names[:1]]
            choices += [("resource", "move", each.name, "--group", home) for home in groups[:2] if home != each.group]
            choices.append(dice.choice([("resource", "delete", each.name), ("resource", "set", each.name, f"fake={dice.random()}")]))
        self.done(*dice.choice(choices))

    def keep_list(self, cluster, selection, lists, start):
        """`lists` has the fresh ones by their revisions. The listener reads only what has entered."""
        kept = dict(lists[start])
        with cluster.watch("resource.*,group.common-property", since=start, timeout=0, **selection) as watch:
            events = list(iter(lambda: watch.next(0), None))
        for before, revision in zip(lists, list(lists)[1:]):
            fresh = lists[revision]
            for e in (e for e in events if before < e.revision <= revision):
                if e.kind == "group.common-property":
                    old, new = e.old["Name"], e.new["Name"]
                    kept = {key: (name, new if home == old else home) for key, (name, home) in kept.items()
                            if home != old or e.selection != "left"}
                    kept.update({key: row for key, row in fresh.items() if row[1] == new and e.selection == "entered"})
                elif e.kind == "resource.deleted" or e.selection == "left":
                    name, home = kept.pop(e.id)
                    self.assertTrue(e.selection or (e.name, e.group) == (name, home), e)
                else:
                    self.assertEqual(e.id in kept, e.kind != "resource.added" and e.selection != "entered", e)
                    kept[e.id] = e.name, e.group
            if "objects" in selection:  # it gets no renames of groups, but later events have their names
                kept = {key: (name, fresh.get(key, (name, home))[1]) for key, (name, home) in kept.items()}
            if revision > start:
                self.assertEqual(kept, fresh, f"{selection} from {start} to {revision}")

    def test_random_histories(self):
        seed = int(os.environ.get("CLUSPORT_SEED", 1))
        dice = random.Random(seed)
        self.new_service().start()
        cluster = self.enterContext(clusport.Cluster())
        lists = [{} for _ in self.SELECTIONS]
        for _ in range(int(os.environ.get("CLUSPORT_ROUNDS", 120))):
            self.change_at_random(dice, cluster)
            revision = cluster.status().revision
            for selection, each in zip(self.SELECTIONS, lists):
                each[revision] = {r.id: (r.name, r.group) for r in cluster.resources.select(**selection)}
        for selection, each in zip(self.SELECTIONS, lists):
            self.assertTrue(any(each.values()), selection)
            for start in list(each)[::10]:
                with self.subTest(seed=seed):
                    self.keep_list(cluster, selection, each, start)


class Pacemaker(Doors, PacemakerTest):
    def test_a_failed_provider(self):
        def waiting(name, *providers):
            return resource(name, "web", "Offline", depends=providers)

        dead, soon, off = map(guid, ("dead", "soon", "off"))
        self.start(groups=[group("web", "Failed")],
                   resources=[resource("soon", "web", "Failed", restarts=True),
                              resource("dead", "web", "Failed"),
                              resource("off", "web", "Offline", wanted=False),
                              resource("runs", "web", depends=[dead]),
                              waiting("a", guid("runs"), dead), waiting("b", [dead, off]),
                              waiting("c", off), waiting("d", soon), waiting("e", guid("runs")),
                              waiting("f", [dead, soon])])
        hopeful = [self.keep_waiting("online", "resource", name) for name in "def"]
        for name, reason in ("a", "'dead' failed"), ("b", "'dead' failed"), ("c", "'off'"):
            self.expect_wait(f"online resource {name}", "failed", reason)
        self.report(resources=[resource(name, "web") for name in "def"])
        for waits in hopeful:
            self.expect_end(waits, "reached")

    def test_an_overtaken_request(self):
        self.start(groups=[group("web", "PartialOnline")],
                   resources=[resource("page", "web"), resource("disk", "web", "Offline", wanted=False)])
        self.expect_wait("offline resource page", "overtaken", "to bring it online")
        self.expect_wait("offline group web", "overtaken", "to bring resource 'page' online")
        self.expect_wait("online resource disk", "overtaken", "to take it offline")
        self.expect_wait("online group web", "overtaken", "leaves resource 'disk' offline")

    def test_no_quorum(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.send(report="quorum", quorate=False)
        until(lambda: self.json("status")["quorate"] is False)
        self.expect_look("web", "no-quorum page=Online")
        self.expect_wait("Online resource page", "timeout")
        waits = self.keep_waiting("Online", "resource", "page")
        self.send(report="quorum", quorate=True)
        self.expect_end(waits, "reached")

    def change_page(self, **fields):
        revision = self.revision()
        self.report_web("Online", **fields)
        until(lambda: self.revision() > revision)

    def test_a_changed_parameter(self):
        self.start(groups=[group("web")], resources=[resource("page", "web")])
        self.change_page(private={"team": "shop"})  # no agent gets this
        self.expect_wait("online group web", "reached")
        for count, (result, word) in enumerate((("Failed", "failed"), ("Online", "reached")), 1):
            changed = {"parameters": {"fake": result}}
            self.change_page(**changed)
            waits = self.keep_waiting("online", "group", "web")
            for state in "OfflinePending", "OnlinePending", "Online", result:
                self.report_web(state, **changed)
            until(lambda: len(self.idle_questions) == count)
            self.send(report="idle", question=self.idle_questions[-1])
            self.expect_end(waits, word)


if __name__ == "__main__":
    main()
