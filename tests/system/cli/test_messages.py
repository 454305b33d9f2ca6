#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Each command prints exactly one result or one error, with the exit code that belongs to it."""

import ctypes
import json
import os
import re
import shlex
import signal
import struct
import subprocess
import time

from commands import DUMMY, USER, CliTest, CommandTest, outcome, run, run_shell
from files import write, write_script
from harness import BUILD, LIMIT, SOURCE, main, until

# Each line is a command with a mistake, and the start of its message.
USAGE = """
group create | group: GROUP is missing
group create a b | group: 'b' is not understood; names with blanks need quotes
group create --x | group: '--x' is not understood; if it is a name, put '--' before it$
status --json | status: '--json' is not understood; did you mean '--format json'
group online -x | group: '-x' is not understood$
group create a --force=yes | group: '--force=yes' is not understood; did you mean '--force'?$
group delete | group: GROUP is missing
group list -x | group: '-x' is not understood, or its value is missing or invalid
group rename | group: GROUP is missing
group rename a | group: NEW-NAME is missing
group rename a b c | group: 'c' is not understood
group rename a b --x | group: '--x' is not understood
group online | group: GROUP is missing
group online a --timeout | group: --timeout needs a duration like 30s or 5m
group online a --node | group: --node needs a value
group owners a | group: NODE... is missing
resource online | resource: RESOURCE is missing
resource online a --node b | resource: '--node' is not understood
resource restart | resource: RESOURCE is missing
resource delete | resource: RESOURCE is missing
resource create | resource: RESOURCE is missing
resource create a --type b | resource: --group is missing
resource set a | resource: PROPERTY=VALUE is missing
resource set a --secret | resource: --secret needs the name of a property
resource set a --x | resource: '--x' is not understood
resource unset | resource: RESOURCE is missing
resource unset a | resource: PROPERTY is missing
resource move | resource: RESOURCE is missing
resource move a | resource: --group is missing
resource maintenance a maybe | resource: the mode must be on or off, not 'maybe'
cluster set | cluster: PROPERTY=VALUE is missing
cluster unset | cluster: PROPERTY is missing
cluster set Color=red | cluster: there is no property 'Color'; `clusport cluster show --all` lists them
cluster set WatchResources=none WatchResourcesToo=x | cluster: there is no property 'WatchResourcesToo'
cluster unset Color | cluster: there is no property 'Color'
cluster set WatchResources=ON | cluster: WatchResources takes names
cluster set WatchResources=false | cluster: WatchResources takes names
cluster unset --common a --b=1 | cluster: '--b=1' is not understood
cluster set --common a | cluster: a property must be NAME=VALUE, not 'a'
group set g =1 | group: a property must be NAME=VALUE, not '=1'
group set g Priority=1 Description=x priority=2 | group: 'priority' is given twice
resource set r fak=1 | resource: ocf:heartbeat:Dummy has no property 'fak'; it has state, fake, and the common
node pause node1 --drain --timeout x | node: --timeout: 'x' is not
backup a --force | backup: --force needs --restore
status --formats | status: '--formats' is not understood
status --format | status: --format needs a value
group -- | group: there is no '--'
wait --for exists groups g | wait: the kind of object must be
watch --count x | watch: --count must be
watch --limit 2147483648ms | watch: --limit must be
watch --object group --object groups/g | watch: --object is TYPE or TYPE/NAME, like resource/disk, not 'groups/g'
watch --filter group.added --filter group.adde | watch: there is no kind 'group.adde'; --kinds lists them; did you mean 'group.added'?
watch --filter nothing,group.added | watch: there is no kind
watch --filter 'groupx*' | watch: there is no kind
cluster set WatchResources=off | cluster: WatchResources takes names of resources and groups, all, or none
cluster set "WatchResources='a" | cluster: WatchResources: a closing quote is missing
cluster set --common AddEvictDelay=soon | cluster: 'soon' does not fit 'AddEvictDelay'
node pause | node: NODE is missing
registry set a b | registry: KEY, VALUE or DATA is missing
registry set a b c d | registry: 'd' is not understood
registry set a b c --type x | registry: there is no type 'x'
registry set a b 4294967296 --type dword | registry: '4294967296' is not a dword
registry delete a b c | registry: 'c' is not understood
ports x | ports: 'x' is not understood
version x | version: 'x' is not understood
recover x | recover: 'x' is not understood
top x | top: 'x' is not understood
export --x | export: '--x' is not understood
serve x | serve: 'x' is not understood
serve --x | serve: '--x' is not understood
serve --listen 1 --listen 2 --listen 3 --listen 4 --listen 5 --listen 6 --listen 7 --listen 8 --listen 9 | serve: --listen is given more
wait group a | wait: --for is missing
wait --for service group | wait: --for service takes no object
wait --for exists | wait: the kind of object must be
wait --for exists group | wait: the name of the group is missing
wait --for exists group a b | wait: 'b' is not understood
wait --for state=up group a | wait: a group has no state 'up'
wait --for onlin group a | wait: --for must be state=STATE, exists, deleted or service, not 'onlin'; did you mean 'Online'?
watch x | watch: 'x' is not understood
watch --count -1 | watch: --count must be
watch --since -1 | watch: --since must be
watch --timeout 4294968 | watch: --timeout
watch --timeout 1194h | watch: --timeout
watch --count 0 | watch: --count must be
watch --exec a --pipe b | watch: --exec and --pipe cannot
watch --limit 0 | watch: --limit must be
watch --limit 25d | watch: --limit must be
watch --since 0 --initial | watch: --since and --initial cannot
watch --once-per-cluster a | watch: --once-per-cluster needs
watch --once-per-cluster a --exec b --position c | watch: --once-per-cluster needs
watch --filter group.added,nothing | watch: there is no kind 'group.added,nothing'
watch --filter 'nothing.*' | watch: there is no kind
--socket | --socket needs a value
--x | '--x' is not understood$
help nothing | there is no command 'nothing'$
online | the kind of object is missing; for example: clusport resource online$
stop web | the kind of object is missing; for example: clusport resource stop web$
show group | the command comes before its action: clusport group show$
show group web | the command comes before its action: clusport group show web$
offline | the kind of object is missing
start | the kind of object is missing
restart | the kind of object is missing
delete | the kind of object is missing
move web | the kind of object is missing; for example: clusport group move web$
drain node1 | the kind of object is missing; for example: clusport node drain node1$
node undrain node1 | node: there is no 'undrain'; there are: list, show, pause, drain, resume, evict; did you mean 'resume'
frobnicate group | there is no command 'frobnicate'$
"""

# In each command the name "none" does not exist, and g and r do.
MISSING = """
group show none; group delete none; group rename none x; group set none a=b; group owners none node1; group online none
group offline none; group move none; group depend none g; group depend g none; group undepend g none; export none
group owners g none; group online g --node none; node show none; node pause none; node resume none; node evict none
resource show none; resource delete none; resource rename none x; resource set none a=b; resource unset none a
resource move none --group g; resource move r --group none; resource depend none r; resource depend r none
resource depend none [r]; resource undepend r none; resource owners none node1; resource online none; resource offline none
resource restart none; resource fail none; resource maintenance none on; resource create x --group none --type t
resource create x --group g --type none; type show none; network show none; cluster set WatchResources='r g none'
registry list none; registry get none a; registry get '' none; registry delete none; registry delete none a; status none
"""

# Each line is a command, its text, and the field "done" of its JSON. The lines leave the cluster as they found it.
RESULTS = f"""
group create a | a created | created
group rename a b | b renamed | renamed
group set b Priority=1000 | b set | set
group owners b node1 | b prefers node1 | has these preferred owners
group depend b g | b depends on g | depends
group undepend b g | b no longer depends on g | depends no more
group stop b | b is offline | done
resource create p --group b {DUMMY} | p created | created
resource rename p q | q renamed | renamed
resource set q fake=1 | q set | set
resource unset q fake | q unset | unset
resource owners q node1 | q can run on node1 | has these possible owners
resource move q --group g | q moved | moved
resource depend q r | q depends on r | depends
resource undepend q r | q no longer depends on r | depends no more
resource depend q ([r]) | q depends on ([r]) | depends
resource offline q | q is offline | done
resource delete q | q deleted | deleted
group delete b | b deleted | deleted
node pause node1 | node1 paused | paused
node resume node1 | node1 resumed | resumed
registry create k | k created | created
registry set k v 1 | v set | set
registry delete k v | v deleted | deleted
registry delete k | k deleted | deleted
cluster set --common AddEvictDelay=5 | the cluster's properties are changed | set
cluster unset --common AddEvictDelay | the cluster's properties are changed | unset
wait --for exists group g | g exists | exists
wait --for deleted group b | b deleted | deleted
wait --for service | service answers | answers
"""

TYPE = {"name": "Formats", "agent": "ocf:heartbeat:Dummy", "description": "All formats", "properties": [
    {"name": "Big", "format": "ularge"}, {"name": "Signed", "format": "long"}, {"name": "Count", "format": "dword"},
    {"name": "List", "format": "multi-sz"}, {"name": "Path", "format": "expand-sz", "default": "x" * 20 + "ä" * 3},
    {"name": "Bytes", "format": "binary"}, {"name": "Pin", "format": "sz", "secret": True, "required": True, "description": "digits"},
    {"name": "Short", "format": "sz", "required": True, "default": "y" * 24}]}


def rows(table):
    return [line.split(" | ") for line in table.strip().splitlines()]


class Messages(CliTest):
    """Each test has a service of its own, with the group g and the resource r."""

    def setUp(self):
        self.service = self.new_service()
        write(f"{self.service.folder}/formats.json", json.dumps(TYPE))
        self.service.types += f":{self.service.folder}"
        self.service.start()
        self.do("group create g", f"resource create r --group g {DUMMY}")

    def test_wrong_usage(self):
        for line, message in rows(USAGE):
            code, text, errors = outcome(*shlex.split(line))
            self.assertEqual((code, text, errors.count("\n")), (2, "", 2), (line, errors))
            self.assertTrue(errors.startswith("clusport: " + message.replace("$", "\n")), (line, errors))
        self.assertTrue(self.refused(2, "type", "list", "x").endswith("\nUsage: clusport type list\n"))
        self.assertTrue(self.refused(2, "ports", "x").endswith("\nTry 'clusport ports --help'.\n"))
        self.assertTrue(self.refused(2, "nothing").endswith("\nTry 'clusport --help'.\n"))
        self.assertEqual(outcome("watch", "--kinds", *["--filter", "group.*"] * 64)[0], 0)
        self.assertIn("more than 64 times", self.refused(2, "watch", *["--filter", "group.*"] * 65))

    def test_help_has_the_terms_of_the_manual(self):
        self.assertRegex(self.done("serve", "--help"), "/api/v1/ .*objects")
        self.assertNotIn("readers", self.done("cluster", "--help"))

    def test_help(self):
        overview, of_group = self.done("--help"), self.done("group", "--help")
        self.assertEqual((outcome()[:2], self.done("help"), self.done("-h")), ((2, overview), overview, overview))
        self.assertEqual((self.done("help", "group"), self.do("--format text group list -h")), (of_group, of_group))
        self.assertRegex(of_group, r"^Usage: clusport group list .*\n       clusport group show GROUP \[--all\]\n(?s:.*)\n\nmanage groups of .*\n\nowners: "
                                   r"(?s:.*)\n\nclusport-group\(1\) says more.\n$")
        self.assertNotIn("says more", self.done("help", "version"))
        self.assertEqual(self.done("--version"), self.do("-- version"))
        self.assertEqual(self.do("--format=json group list"), self.do("--format text group list --format json"))
        for option in "--socket", "--format", "--state", "--host":
            self.assertEqual(self.done(option, "node", "group", "--help"), of_group)
        self.assertTrue(self.refused(1, "group", "show", "--", "--format=json").startswith("clusport: "))
        self.assertTrue(self.refused(1, "--format", "text", "group", "show", "x", "--format", "json").startswith("{"))
        self.assertTrue(self.refused(2, "--format", "JSON", "--socket").startswith("{"))

    def test_a_name_of_another_kind(self):
        for line, advice in {"resource start g": "'g' is a group: use `clusport group online 'g'`",
                             "resource delete G": "'G' is a group: use `clusport group delete`",
                             "group offline r": "'r' is a resource: use `clusport resource offline 'r'`",
                             "resource restart g": "'g' is a group: see `clusport group show 'g'`",
                             "group online g --node r": "'r' is a resource: see `clusport resource show 'r'`",
                             "group offline node1": "'node1' is a node: see `clusport node show 'node1'`",
                             "resource move r --group node1": "'node1' is a node: see `clusport node show 'node1'`",
                             "resource owners r g": "'g' is a group: see `clusport group show 'g'`",
                             "node pause g": "'g' is a group: see `clusport group show 'g'`",
                             "network show r": "'r' is a resource: see `clusport resource show 'r'`"}.items():
            self.assertIn(f"; {advice}\n", self.refused(1, *line.split()))
        self.assertIn("; 'g' is a group", self.refused(3, "wait", "--for", "state=Online", "resource", "g"))
        self.assertNotIn(" is a ", self.refused(1, "resource", "start", "none"))

    def test_an_unknown_type_points_to_the_log(self):
        for line in "type show none", "resource create x --group g --type none":
            self.assertIn("journalctl -u clusportd", self.refused(1, *line.split()))

    def test_missing_objects(self):
        before = self.revision()
        for line in MISSING.strip().replace("\n", "; ").split("; "):
            code, text, errors = outcome("--format", "json", *shlex.split(line))
            self.assertEqual((code, errors.count("\n"), "" if "export" in line else text), (1, 1, ""), (line, errors))
            self.assertIn("'none'", json.loads(errors)["error"], line)
        self.assertEqual(self.revision(), before)
        for line, meant in {"group show gg": "g", "node show nod1": "node1", "type show ocf:pacemaker:Dumy": "ocf:pacemaker:Dummy",
                            "type show Formts": "Formats", "type show lsb:Dummy": "ocf:heartbeat:Dummy"}.items():
            self.assertIn(f"; did you mean '{meant}'?", self.refused(1, *line.split()))
        self.assertNotIn("did you mean", self.refused(1, "resource", "set", "r", "--common", "restartaction=9"))

    def test_no_service(self):
        for line in "ports", "export", "backup /x", "recover", "watch", "wait --for exists group g", "node list", "status", "top -1":
            code, text, errors = outcome("--socket", "/nonexistent", *line.split())
            self.assertEqual((code, text, errors.count("\n")), (1, "", 1), line)
        self.assertIn("cannot open the cluster", errors)
        self.assertNotIn("service", json.loads(self.do("--socket /nonexistent version --format json")))
        self.assertEqual(outcome("--socket", "/nonexistent", "wait", "--for", "service", "--timeout", "10ms"),
                         (124, "", "clusport: the service does not answer\n"))
        self.assertEqual(outcome("status", "--state", "failed")[:2], (2, ""))
        self.service.end(signal.SIGTERM)
        code, text, _ = outcome("status", "--state", self.service.state)
        self.assertEqual(code, 1)
        self.assertRegex(text, r"^Cluster testcluster: 1 offline \(last known\)\ncritical: clusportd does not answer\n.*\n"
                               r"warning: node1 is down \(last known\)\nat revision \d+, as it was .*\n"
                               r"States with a '\?'(?s:.*)\nr +Offline\? +ocf:\S+ +g\b")
        code, text, errors = outcome("status", "--state", "/nonexistent")
        self.assertEqual((code, text, "/nonexistent/clusport.db" in errors), (1, "", True))

    def test_results(self):
        for line, text, _ in rows(RESULTS):
            self.assertEqual(outcome(*shlex.split(line)), (0, text + "\n", ""))
        for line, text, done in rows(RESULTS):
            result = self.json(*shlex.split(line))
            self.assertEqual((result["done"], text.startswith(result["name"] + " ")), (done, True), line)

    def test_results_of_a_running_resource(self):
        self.assertEqual(self.do("group start g", "wait --for online group g", "resource online r", "group online g"),
                         "g is going online\ng online\nr is online\ng is online\n")
        self.assertEqual(self.do("resource maintenance r on", "resource maintenance r off"), "r is in maintenance\nr is no longer in maintenance\n")
        self.assertEqual(self.do("resource set r fake=1"), "r set\nThis takes effect at its next start: clusport resource restart 'r'\n")
        self.assertEqual(self.json("resource", "unset", "r", "fake"), {"done": "unset", "name": "r", "changed": True})
        self.assertTrue(self.show("r")["watched"].startswith("nothing, "))
        self.assertEqual(self.json("resource", "restart", "r"), {"type": "resource", "name": "r", "state": "Online"})
        self.assertEqual(self.json("resource", "offline", "r"), {"done": "pending", "name": "r", "changed": True})
        self.assertEqual(self.do("resource offline r --wait"), "r Offline\n")
        self.assertEqual(self.show("r")["watched"], "")
        for line, message in {"resource fail r": "cannot fail resource 'r'", "resource maintenance r on": "cannot change the maintenance",
                              "resource depend r ([none])": "cannot make 'r' depend on '([none])'",
                              "resource undepend r r": "cannot change the dependency of 'r' on 'r'",
                              "group rename g 'Cluster Group'": "cannot rename group 'g'"}.items():
            self.assertIn(message, self.refused(1, *shlex.split(line)))
        self.assertEqual(self.do("resource restart r", "resource fail r"), "r Online\nr reported as failed\n")
        self.do("node pause node1", "resource offline r --wait")
        self.assertIn("cannot restart resource 'r'", self.refused(1, "resource", "restart", "r"))

    def test_a_running_group_is_deleted_with_its_resources(self):
        self.do(*(f"resource create {name} --group g {DUMMY}" for name in ("s", "[t]", "-u")), "resource depend s r", "resource depend [t] s",
                "resource depend -u [t]", "group online g --wait")
        self.assertEqual(self.show("-u")["depends_on"], ["[t]"])
        self.assertEqual(outcome("group", "delete", "g", "--recursive"), (0, "g deleted\n", ""))
        self.assertEqual(self.do("group create empty", "group delete empty --recursive"), "empty created\nempty deleted\n")
        self.assertEqual(self.json("resource", "list"), {"version": 1, "resources": []})
        self.assertEqual(self.done("resource", "list"), "RESOURCE  STATE  TYPE  GROUP  OWNER\n")

    def test_lists_and_objects(self):
        self.do(f"resource create s --group g {DUMMY}", "resource depend s r", "group set g Description=web")
        self.assertEqual(self.do("group list", "resource list", "node list"),
                         "GROUP          STATE    OWNER  RESOURCES\nCluster Group  Offline  node1\ng              Offline  node1  r, s\n"
                         "RESOURCE  STATE    TYPE                 GROUP  OWNER\nr         Offline  ocf:heartbeat:Dummy  g      node1\n"
                         "s         Offline  ocf:heartbeat:Dummy  g      node1\nNODE   ID  STATE\nnode1  1   Up\n")
        self.assertRegex(self.do("resource show S"), r"^name: s\nstate: Offline\ntype: ocf:heartbeat:Dummy\ngroup: g\nowner: node1\n"
                         r"detail: \nneeds_restart: no\nwatched: \nid: [0-9a-f-]{36}\ndepends_on: r\npossible_owners: node1\nproperties:\ncommon:\n  Deadlock")
        self.assertRegex(self.do("group show G --all"), r"^name: g\nstate: Offline\nowner: node1\nresources: r, s\npreferred_owners: .*\n"
                         r"starts_after: \nproperties:\ncommon:\n(?s:.*)  Description: web\n  FailbackWindowEnd: 4294967295 \(any time\)\n")
        node, cluster = self.show("node1", "node"), self.json("cluster", "show")
        self.assertEqual((node["id"], node["common"]["NodeName"], node["common"]["Description"]), ("1", "node1", ""))
        self.assertEqual((cluster["name"], cluster["properties"]), ("testcluster", {"ShowPhysicalDisks": "true"}))
        self.assertLessEqual({"AddEvictDelay", "ClusterFunctionalLevel"}, set(cluster["common"]))
        self.assertEqual({key: value for key, value in self.json("status", "node1").items() if key not in ("revision", "groups", "resources")},
                         {"version": 1, "cluster": "testcluster", "warning": "", "stale": False, "quorate": True, "maintenance": False,
                          "nodes": [{"name": "node1", "id": "1", "state": "Up", "detail": "", "properties": {}}],
                          "networks": [], "interfaces": [],
                          "journals": {"nodes": [], "leader": "", "away": ""}, "watch_resources": "", "problems": []})
        self.assertEqual(self.do("status").split("\n", 2)[2], "\nNODE   STATE\nnode1  Up\n\nGROUP  STATE    OWNER\n"
                         "g      Offline  node1\n\nRESOURCE  STATE    TYPE                 GROUP\n"
                         "r         Offline  ocf:heartbeat:Dummy  g\ns         Offline  ocf:heartbeat:Dummy  g\n")
        self.assertEqual({key: value for key, value in self.json("status", "r")["resources"][0].items() if key != "id"},
                         {"name": "r", "state": "Offline", "detail": "", "owner": "node1", "group": "g", "type": "ocf:heartbeat:Dummy"})
        self.assertIn({"kind": "group.added", "object": "group", "v1": "GROUP_ADDED"}, self.json("watch", "--kinds")["kinds"])

    def test_the_cluster_is_renamed(self):
        self.assertEqual((self.do("cluster rename shop"), self.json("status")["cluster"]), ("shop renamed\n", "shop"))
        self.assertIn("cannot rename the cluster: ", self.refused(1, "cluster", "rename", ""))

    def test_watched_resources(self):
        for value, line in {"r g": "only for these resources: r g", "none": "at the next check only"}.items():
            self.done("cluster", "set", "watchresources=" + value)  # in any letter case
            self.assertEqual(self.json("status")["watch_resources"], value)
            self.assertIn(line, self.done("status").splitlines()[2])
        self.do("cluster unset WatchResources")
        self.assertEqual((self.json("cluster", "show")["properties"], self.done("status").splitlines()[2]),
                         ({"ShowPhysicalDisks": "true"}, ""))

    def test_formats_of_properties(self):
        create = "resource", "create", "f", "--group", "g", "--type", "Formats"
        for pair, message in {"Count=x": "which is a whole number", "Count=5m": "which is a whole number", "Bytes=00": "is binary",
                              "List='a": "a closing quote is missing", "Pin=": "needs Pin=VALUE (digits)",
                              "Signed=4294967296": "the maximum is 4294967295"}.items():
            self.assertIn(message, self.refused(2, *create, pair, *(["Pin=1"] if pair != "Pin=" else [])))
        since = str(self.revision())
        self.done(*create, "Pin=1", "Big=18446744073709551615", "Signed=-5", "Count=0x10", "List=a 'b c'", "Path=%HOME%")
        shown = self.show("f")
        self.assertEqual([shown["properties"][key] for key in ("Big", "Signed", "Count", "List", "Path")], [-1, -5, 16, ["a", "b c"], "%HOME%"])
        self.assertEqual(shown["properties_digits"], {"Big": "18446744073709551615"})
        text = self.done("resource", "show", "f")
        self.assertTrue("  Big: 18446744073709551615\n" in text and "  List: a, b c\n" in text and "_digits" not in text, text)
        self.do("resource set f Pin=2", "resource set f Count=1 Path=", "resource set f --common RestartDelay=2s")
        events = self.history_text("--object", "resource", since=since)
        for change in ("Big: 0 → 18446744073709551615", 'List: [] → ["a","b c"]', "Pin: (secret) (", 'Count: 16 → 1; Path: %HOME% → "" (',
                       "RestartDelay: 500 ms → 2000 ms (2 s) ("):
            self.assertIn(change, events)
        self.assertNotIn("group.", events)
        self.assertIn("List=a '\\''b c'\\''", self.done("export", "g"))
        self.assertNotIn("--unchecked", self.done("export", "g"))
        self.assertIn("an hour from 0 to 23", self.refused(2, "group", "set", "g", "FailbackWindowStart=22:30"))
        self.do("group set g FailbackWindowStart=0:00")
        self.assertIn("FailbackWindowStart: 0 o'clock\n", self.do("group show g"))
        for value in "0", "1000", "5s":
            self.assertEqual(outcome("resource", "set", "f", "--common", "PendingTimeout=" + value)[2].count("for seconds"), 0)

    def test_types(self):
        self.assertRegex(self.do("type list"), r"\nFormats +All formats\n")
        self.assertRegex(self.do("type show formats"), r"^name: Formats\nagent: ocf:heartbeat:Dummy\ndescription: All formats\n\nPROPERTY +DEFAULT"
                         r" +DESCRIPTION\nBig\n(?s:.*)\nPath +x{20}\.\.\.\nBytes\nPin +required +digits\nShort +y{24}\n$")

    def test_types_of_registry_values(self):
        since = str(self.revision())
        self.do("registry set k path %HOME% --type expand-sz", "registry set k top 4294967295 --type dword", "registry set k big 1 --type qword",
                "registry create 'k\\sub'")
        library = ctypes.CDLL(os.path.join(BUILD, "src/lib/libclusapi.so.0"))
        library.OpenCluster.restype = library.GetClusterKey.restype = ctypes.c_void_p
        cluster, key = ctypes.c_void_p(library.OpenCluster(None)), ctypes.c_void_p()
        self.addCleanup(library.CloseCluster, cluster)
        self.assertEqual(library.ClusterRegOpenKey(ctypes.c_void_p(library.GetClusterKey(cluster, 0xF003F)), "k", 0xF003F, ctypes.byref(key)), 0)
        for name, kind, data in ("bytes", 3, struct.pack("BB", 1, 255)), ("list", 7, "a\0b c\0\0".encode("utf-32-le")), ("none", 0, b"\2"):
            self.assertEqual(library.ClusterRegSetValue(key, name, kind, data, len(data)), 0)
        self.assertEqual(sorted(line.split(None, 2) for line in self.do("registry list k").splitlines()[1:]),
                         [["big", "qword", "1"], ["bytes", "binary", "01ff"], ["list", "multi-sz", "a, b c"], ["none", "other", "02"],
                          ["path", "expand-sz", "%HOME%"], ["sub", "key", "-"], ["top", "dword", "4294967295"]])
        self.assertEqual(self.json("registry", "get", "k", "top"), {"name": "top", "type": "dword", "value": 4294967295})
        entries = {entry.pop("name"): entry for entry in self.json("registry", "list", "k")["entries"]}
        self.assertEqual((entries["sub"], entries["big"]), ({"kind": "key", "type": "key", "value": None},
                                                            {"kind": "value", "type": "qword", "value": 1, "value_digits": "1"}))
        events = self.lines("watch", "--since", since, "--filter", "registry.value", "--count", "5")
        self.assertEqual([event["new"] for event in events], ["%HOME%", 4294967295, 1, "01ff", ["a", "b c"]])
        self.assertRegex(self.do("watch --since 0 --filter registry.value --count 1"), r" \\ClusterInstanceID ")

    def test_events_name_other_objects(self):
        since = str(self.revision())
        self.do("group create h", "resource move r --group h", "group rename h i", "resource delete r", "group delete i")
        lines = self.history_text("--filter", "group.*", "--filter", "resource.*", since=since).splitlines()
        self.assertIn(["resource.owner-group", "r", "g", "→", "h"], [line.split()[2:7] for line in lines])
        self.assertEqual([line.split()[3:5] for line in lines if "resource-lost" in line], [["g", "r"], ["i", "r"]])
        self.assertEqual([line.split()[:4] for line in self.do("watch --initial --timeout 0 --object group/G --object node").splitlines()],
                         [["-", str(self.revision()), *what] for what in (("node", "node1"), ("group", "g"))])

    def test_ports(self):
        watch = self.spawn("watch", "--filter", "group.added")
        self.await_port(watch)
        self.do("group create h")
        self.assertIn(" h ", watch.stdout.readline())
        port = until(lambda: next((p for p in self.json("ports")["ports"] if p["kinds"] == "group.added" and p["waiting"]), None))
        self.assertEqual([port[key] for key in ("pid", "program", "uid", "version", "delivered", "lost")],
                         [watch.pid, "clusport", os.getuid(), 3, 1, 0])
        self.assertEqual([port["registrations"], port["position"] + port["lag"]], [1, self.revision()])
        watch.send_signal(signal.SIGSTOP)
        os.waitpid(watch.pid, os.WUNTRACED)
        self.do(*(f"group create {name}" for name in "ijk"))
        port = next(p for p in self.json("ports")["ports"] if p["kinds"] == "group.added")
        self.assertTrue(3 <= port["lag"] < port["position"], port)
        self.assertRegex(self.do("ports"), r"^PID +PROGRAM +VERSION +WAITING +POSITION +LAG +DELIVERED +LOST +KINDS\n(.*\n)?"
                         rf"{watch.pid} +clusport +3 +1 +{port['position']} +{port['lag']} +1 +0 +group.added\n")
        self.assertEqual(outcome("ports")[2], "")

    def test_ports_abbreviates_all_kinds(self):
        kinds = self.do("watch --kinds").split()
        for options, listed, shown in ((), kinds, "*"), (("--filter", ",".join(kinds[1:])), kinds[1:], ",".join(kinds[1:])):
            watch = self.spawn("watch", *options)
            until(lambda: (watch.pid, ",".join(listed)) in [(p["pid"], p["kinds"]) for p in self.json("ports")["ports"]])
            self.assertRegex(self.do("ports"), rf"\n{watch.pid} .* {re.escape(shown)}\n")

    def test_a_watch_reports_an_outage_and_lost_changes(self):
        watch = self.spawn("watch", "--filter", "group.added")
        until(lambda: sum(port["pid"] == watch.pid and port["waiting"] for port in self.json("ports")["ports"]) == 2)
        self.service.end(signal.SIGTERM)
        self.assertEqual(watch.stderr.readline(), "clusport: watch: the cluster service does not answer; waiting for it\n")
        self.service.start(options=("--keep-changes", "1"))
        self.assertEqual(watch.stderr.readline(), "clusport: watch: the cluster service is back, and so are its events\n")
        watch.kill()
        self.do("registry create k")
        self.service.restart(signal.SIGTERM)  # after a start the feed has only what the journal has kept
        for since in "0", "1h ago":
            lost = self.lines("watch", "--since", since, "--count", "1")[0]["lost"]
            self.assertEqual((lost["first"], lost["count"]), (1, lost["last"]))
        self.assertRegex(self.do("watch --since 0 --count 1"), r" (\d+) changes could not be kept: 1 to \1\n")
        self.assertEqual(self.lines("watch", "--since", "0", "--count", "1", "--object", "node")[0]["kind"], "port.lost")
        self.assertNotIn("could not be kept", self.do("top -1"))
        self.assertEqual(self.do("watch --once-per-cluster a --since 0 --count 1 --exec 'echo $CLUSPORT_KIND'"), "port.lost\n")
        self.assert_since_now_skips_earlier_events()

    def create_slow(self, action="Online"):
        """Creates the resource "slow". That action of it ends when the returned function is called."""
        script = write_script(f"{self.service.folder}/script", f"[ $1 != {action} ] || read line <$0.go\n"
                              "case $1 in Online) : >$0.runs;; Offline | Terminate) rm -f $0.runs;; *) test -e $0.runs;; esac")
        os.mkfifo(script + ".go")
        self.do(f"resource create slow --group g --type 'Generic Script' ScriptFilepath={script}")
        return lambda: write(script + ".go", "\n")

    def test_a_wait_ends_only_if_no_provider_is_left(self):
        release = self.create_slow()
        self.do("resource create bad --group g --type 'Generic Application' CommandLine=false", "resource set bad --common RestartThreshold=0",
                f"resource create top --group g {DUMMY}", f"resource create middle --group g {DUMMY}", "resource depend middle bad",
                "resource depend top '[middle] and [slow]'", "resource depend r '([bad] or [slow])'")
        waiter = self.spawn("resource", "online", "r", "--wait")
        self.assertIn("still waiting: resource 'r' is ", waiter.stderr.readline())
        self.assertIn("resource 'bad' failed: ", self.refused(3, "resource", "online", "top", "--wait"))
        release()
        self.assertEqual((waiter.communicate(timeout=LIMIT)[0], waiter.returncode), ("r Online\n", 0))
        self.assertIn("resource 'bad' failed: ", self.refused(124, "wait", "--for", "offline", "resource", "bad", "--timeout", "0"))

    def test_a_request_waits_for_an_earlier_one(self):
        release = self.create_slow()
        request = "group", "online", "g"
        self.do("resource online slow", "wait --for OnlinePending resource slow")
        self.assertIn("OnlinePending", self.refused(1, *request))
        waiter = self.spawn(*request, "--wait")
        began = time.monotonic()
        self.assertIn("OnlinePending", self.refused(1, *request, "--wait", "--timeout", "500ms"))
        self.assertGreater(time.monotonic() - began, 0.49)
        release()
        self.assertEqual(waiter.communicate(timeout=LIMIT)[0], "g Online\n")

    def test_a_wait_for_an_object_that_comes_and_goes(self):
        for condition, command, code in (("exists", "group create h", 0), ("online", "group delete h", 3)):
            waiter = self.spawn("wait", "--for", condition, "group", "h")
            self.await_port(waiter)
            self.do(command)
            self.assertEqual((waiter.communicate(timeout=LIMIT), waiter.returncode),
                             (("", "clusport: wait: group 'h' does not exist\n") if code else ("h exists\n", ""), code))

    def assert_since_now_skips_earlier_events(self):
        last = self.lines("watch", "--since", str(self.revision() - 1), "--count", "1")[0]["time"][:19]
        since = until(lambda: (now := time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())) > last and now) + "Z"
        self.assertEqual(outcome("watch", "--since", since, "--timeout", "0")[:2], (124, ""))
        self.do("group create later")
        self.assertEqual(self.lines("watch", "--since", since, "--count", "1")[0]["name"], "later")

    def test_values_of_events(self):
        since = str(self.revision())
        self.do("resource create app --group g --type 'Generic Application' 'CommandLine=sleep 600'", "resource depend app r",
                "group create h", "resource online app --wait")
        self.assertIn("process", self.show("app")["watched"])
        self.assertRegex(self.do(f"watch --since {since} --count 1 --filter resource.dependents"), r" r +app \(request")
        self.assertEqual(self.lines("watch", "--since", since, "--count", "1", "--filter", "resource.dependents")[0]["new"],
                         [self.show("app")["id"]])
        added = self.lines("watch", "--since", since, "--count", "1", "--filter", "group.added")[0]
        self.assertEqual((added["new"], added["owner"], "group" in added, added["initial"]), (None, "node1", False, False))
        self.do("group offline g --wait")

    def test_what_is_stored_is_what_was_given(self):
        self.do("resource create f --group g --type formats pin=1", "resource set f --unchecked Long=" + "x" * 5000)
        self.assertEqual(outcome("resource", "set", "f", "Signed=-2147483648", "Count=60", "List=", "PendingTimeout=60", "--unchecked"),
                         (0, "f set\n", ""))
        self.assertEqual(outcome("resource", "set", "f", "--secret", "Pin", "--secret", "Path", input="\n2"), (0, "f set\n", ""))
        self.assertIn("--secret NAME takes", outcome("resource", "set", "f", "--secret", "Pin=1", input="2\n")[2])
        shown = self.show("f")["properties"]
        self.assertEqual([shown[key] for key in ("Signed", "Count", "List", "Path", "Long")], [-2147483648, 60, [], "2", "x" * 5000])
        self.assertEqual(outcome("resource", "set", "f", "--common", "Description=5", "RestartPeriod=5", "RestartAction=9")[2].count("\n"), 1)
        self.assertIn("RestartPeriod=5 is 5 ms", outcome("resource", "set", "f", "--common", "Description=5", "RestartPeriod=5")[2])
        self.do("resource unset f Count Signed", "cluster set WatchResources=", "resource create on --group g " + DUMMY, "cluster set WatchResources=on")
        shown = self.show("f")["properties"]
        self.assertEqual((shown["Count"], shown["Signed"], self.json("cluster", "show")["properties"]),
                         (0, 0, {"ShowPhysicalDisks": "true", "WatchResources": "on"}))
        self.assertIn("needs Pin=VALUE", self.refused(2, *"resource create x --group g --type Formats Count=1".split()))
        self.assertIn("cannot set value", self.refused(1, "registry", "set", "k", "n" * 16384, "1"))
        self.assertIn("cannot create key", self.refused(1, "registry", "create", "k" * 300))
        self.assertEqual(self.refused(1, "registry", "set", "k" * 300, "v", "1").count("cannot "), 1)
        self.assertIn("cannot create resource 'R'", self.refused(1, "resource", "create", "R", "--group", "g", *DUMMY.split()))

    def test_an_export_as_a_whole(self):
        self.do("group create -h1", "group depend g 'Cluster Group'", "resource rename r -r",
                "resource create f --group=-h1 --type Formats --unchecked Short=1", "resource create s --group g --type Formats Pin=1",
                "resource set -r RestartDelay=1s")
        words = ["a\tb", "c\nd", 'e"', "f\\", "g'", "h"]
        self.done("resource", "set", "s", "List=" + shlex.join(words), "Path=\x85'")
        code, script, _ = outcome("export")
        commands = [line.replace(" \\", " ...") for line in script.splitlines() if line.startswith("clusport")]
        self.assertEqual((code, commands), (0, [f"clusport {line}" for line in (
            "group create --or-update -- '-h1'", "resource create --or-update --group='-h1' --type='Formats' --unchecked -- 'f' ...",
            "group create --or-update 'g'", "resource create --or-update --group='g' --type='ocf:heartbeat:Dummy' -- '-r'",
            "resource set --common -- '-r' ...", "resource create --or-update 's' --group 'g' --type 'Formats' ...",
            "group depend --or-update 'g' 'Cluster Group'")]))
        shell = subprocess.run(["sh"], input="clusport() { printf '%s\\0' \"$@\"; }\n" + script, capture_output=True, text=True, timeout=LIMIT)
        given = dict(word.split("=", 1) for word in shell.stdout.split("\0") if word.startswith(("List=", "Path=\x85")))
        self.assertEqual((shlex.split(given["List"]), given["Path"]), (words, "\x85'"))
        code, script, _ = outcome("export", "none", "Cluster Group")
        self.assertEqual((code, script.count("group create --or-update 'Cluster Group'")), (1, 1))

    def test_a_backup_is_restored(self):
        folder = os.path.join(self.service.folder, "backup")
        os.mkdir(folder, 0o700)
        os.symlink("backup", folder + "-link")
        self.assertEqual(self.done("backup", folder + "-link"), f"{folder}/clusport.db saved\n")
        self.assertIn(f"-m 700 {folder}/none'", outcome("backup", "none", cwd=folder)[2])
        self.assertNotIn("install -d", self.refused(1, "backup", "--restore", folder + "/none"))
        release = self.create_slow("Offline")
        self.do("group create later", "resource online slow --wait")
        restore = self.spawn("backup", "--restore", folder)
        self.assertIn("still waiting: the service stops its resources", restore.stderr.readline())
        release()
        self.assertEqual((restore.stdout.read(), restore.stderr.read(), restore.wait(LIMIT)),
                         (f"{folder}/clusport.db restored; the service starts again\n", "", 0))
        self.assertEqual([row["name"] for row in self.json("group", "list")["groups"]], ["Cluster Group", "g"])

    def test_a_restore_fails_if_the_service_does_not_restart_in_time(self):
        folder, clock = f"{self.service.folder}/backup", f"{self.service.folder}/clock"
        os.mkdir(folder, 0o700)
        self.done("backup", folder)
        release = self.create_slow("Offline")
        self.do("resource online slow --wait")
        restore = self.spawn("backup", "--restore", folder, env={
            **os.environ, "TEST_MONOTONIC_CLOCK": clock,
            "LD_PRELOAD": f"{BUILD}/tests/system/replication/stepped-clock.so"})
        self.assertIn("still waiting", restore.stderr.readline())
        os.symlink("300", clock)
        code = restore.wait(LIMIT)
        release()
        until(lambda: (listed := run("resource", "list").stdout) and "slow" not in listed)
        self.assertEqual(code, 124)
        self.assertIn("the service has not restarted", restore.stderr.read())

    def test_lines_of_a_watch(self):
        since = self.revision()
        self.do("registry create k", "group create h", "registry set k v 1", "group create i", "resource online r --wait")
        watch = f"watch --since {since} --count 2 "
        self.assertRegex(self.do(watch + "--object registry --object group/none --limit 2147483647ms"),
                         rf"^\d\d:\d\d:\d\d {since + 1:6}  registry.name {{14}}k {{20}}k \(request by {USER}\)\n"
                         rf".* registry.value {{13}}k\\v {{18}}1 \(request by {USER}\)\n$")
        self.assertEqual([line.split()[3] for line in self.do(watch + "--object group/i --object group/h").splitlines()], ["h", "i"])
        self.assertNotIn("clusportd", self.do("watch --since 0 --count 3"))
        self.assertEqual(outcome(*(watch + "--object resource-type/r --object registry/ --timeout 0").split())[:2], (124, ""))
        self.assertEqual(self.do("watch --initial --count 1 --object resource --filter 'resource.s*'"),
                         f"       - {self.revision():6}  resource                   r                    Online\n")
        self.assertIn({"kind": "resource.role", "object": "resource", "v1": None}, self.json("watch", "--kinds")["kinds"])

    def test_a_wait_takes_no_other_object_for_its_own(self):
        self.do(f"resource create s --group g {DUMMY}", "group create h", f"resource create t --group h {DUMMY}")
        waiters = [self.spawn("wait", "--for", *what.split()) for what in ("online resource s", "deleted group h", "paused node node1")]
        for waiter in waiters:
            self.await_port(waiter)
        self.do("resource online r --wait", "resource set s fake=1", "group set h Priority=1000", "resource delete s")
        self.assertEqual((waiters[0].wait(LIMIT), [waiter.poll() for waiter in waiters[1:]]), (3, [None, None]))
        self.do("group delete h --recursive", "node pause node1")
        self.assertEqual([waiter.communicate(timeout=LIMIT)[0] for waiter in waiters[1:]], ["h deleted\n", "node1 paused\n"])
        self.assertEqual(self.do("wait --for deleted node none"), "none deleted\n")
        self.assertEqual(outcome("wait", "--for", "deleted", "resource", "r", "--timeout", "0"),
                         (124, "", "clusport: wait: resource 'r': not deleted in time\n"))

    def test_completion_knows_what_help_says(self):
        expected = {"group owners g _": "node1", "resource owners r _": "node1", "node pause --to _": "node1", "group move --node _": "node1",
                    "node show _": "node1", "export g_": "g", "resource move r --group g_": "g", "resource depend r _": "r",
                    "resource undepend r _": "r", "resource --format json show _": "r", "resource unset r f_": "fake", "wait _": "resource group node",
                    "resource unset r --common Pend_": "PendingTimeout", "wait resource _": "r", "wait --for e_": "exists", "--format _": "text json",
                    "registry set --type q_": "qword", "group move g _": "node1",
                    "group move --node node1 g_": "g", "node drain _": "node1"}
        for command in re.findall(r"(?m)^  ([a-z]+) ", self.done("--help")):
            usage = self.done(command, "--help").split("\n\n")[0]
            expected[command + " -_"] = " ".join({"--cluster", "--host", "--format", "--socket", "--help", *re.findall(r"(?<![\w-])-[\w-]+", usage)})
            if verbs := re.findall(rf"clusport {command} ([a-z]+)", usage):
                expected[command + " _"] = " ".join(verbs)
        script = """. /usr/share/bash-completion/bash_completion; . "$0"
            for line; do COMP_LINE="clusport ${line%_}" COMP_WORDS=(clusport $line); COMP_POINT=${#COMP_LINE} COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                COMP_WORDS[-1]=${COMP_WORDS[-1]%_}; _clusport; echo "${COMPREPLY[@]}"; done"""
        lines = run_shell("-c", script, f"{SOURCE}/src/cli/clusport.bash", *expected, shell="bash").stdout.splitlines()
        for (line, words), offered in zip(expected.items(), lines, strict=True):
            if line.endswith("-_"):  # groups and resources share their options
                self.assertLessEqual(set(words.split()), set(offered.split()), line)
            else:
                self.assertEqual(sorted(words.split()), sorted(offered.split()), line)

    def test_characters_that_reorder_text_are_escaped(self):
        escaped = [0x1f, 0x7f, 0x80, 0x9f, 0x61c, 0x200e, 0x200f, 0x2028, 0x202e, 0x2066, 0x2069]
        plain = [0x20, 0x7e, 0xa0, 0xc0, 0x61b, 0x65c, 0x200d, 0x2010, 0x2027, 0x202f, 0x2065, 0x206a, 0x2026, 0x204e, 0x2068 + 0x1000]
        self.done("registry", "set", "k", "v", "".join(map(chr, escaped + plain)))
        self.assertEqual(self.do("registry get k v").split("value: ")[1],
                         "".join(f"\\u{code:04x}" for code in escaped) + "".join(map(chr, plain)) + "\n")


class Hints(CommandTest):
    def test_a_pasted_command_reaches_its_object_and_nothing_else(self):
        for name in "Bob's disk", "a';touch ran;'", "x\u009b31m\u202e", "--wait":
            self.done("resource", "create", "--group", self.group, "--type", "ocf:heartbeat:Dummy", "--", name)
            self.done("resource", "online", "--wait", "--", name)
            hints = [self.done("resource", "set", "--", name, "fake=1").splitlines()[-1],
                     self.refused(1, "resource", "delete", "--", name).rsplit(" (error", 1)[0]]
            for hint in hints:
                pasted = run_shell("-c", hint[hint.rindex("clusport resource "):], cwd=self.service.folder)
                self.assertEqual(pasted.returncode, 0, (hint, pasted))
                self.assertNotRegex(hint, "[\u009b\u202e]")
            self.done("resource", "delete", "--", name)
        self.assertFalse(os.path.exists(f"{self.service.folder}/ran"))
        self.resource("x\u009b", "Generic Application", "CommandLine=/no/such/program")
        run("resource", "online", "x\u009b", "--wait")
        self.assertRegex(self.service.read_log(), r'^[^\u009b]*"x\\u009b"[^\u009b]*$')


if __name__ == "__main__":
    main()
