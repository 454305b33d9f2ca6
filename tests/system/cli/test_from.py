#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`--from`, on report.tar.bz2 and on files that are made from it. That is an earlier recording of
examples/report/record, without logs. Only the class Scheduler needs crm_simulate."""

import bz2
import fcntl
import glob
import json
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from commands import CliTest, outcome, run
from files import code_blocks, read, shell, write, write_script
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, main, need, until
from namespaces import why_no_namespaces

REPORT = f"{SOURCE}/tests/system/cli/report.tar.bz2"
COMMANDS = ("history", "why", "check", "status")
NOBODY = 65534
os.environ["TZ"] = "UTC"


class FromTest(CliTest):
    """Works in a folder with the unpacked report."""

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="from-", dir="/tmp"))
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)
        shell(f"{sys.executable} -m tarfile --extract {REPORT}")
        self.cib = read("report/node1/cib.xml.live")

    def inputs(self, node="*"):
        return sorted(glob.glob(f"report/{node}/pengine/pe-*"))

    def replace_everywhere(self, old, new, node="*"):
        for path in self.inputs(node) + glob.glob(f"report/{node}/cib.xml.live"):
            opener, before = bz2.open if path.endswith(".bz2") else open, os.stat(path)
            with opener(path, "rt") as file:
                text = file.read()
            with opener(path, "wt") as file:
                file.write(re.sub(old, new, text))
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))

    def incidents(self, *arguments):
        return [(each["id"], each["group"], each["began"]) for each in self.json("history", *arguments)["incidents"]]


class Options(FromTest):
    def test_other_clusters_conflict(self):
        for option in "--cluster", "--host", "--socket", "--state":
            self.assertIn(f"--from and {option} cannot be combined", self.refused(2, "status", "--from", "report", option, "x"))

    def test_it_wins_over_the_environment(self):
        environment = {**os.environ, "CLUSPORT_CLUSTER": "localhost:1", "CLUSPORT_SOCKET": f"{self.folder}/none"}
        self.assertIn("Cluster frontend: 4 online", run("status", "--from", "report", env=environment).stdout)

    def test_other_commands_name_those_that_take_it(self):
        for line in ("group", "list", "--from", "report"), ("--from=report", "top"), ("watch", "--from", "report"):
            self.assertIn("only history, why, check and status read files", self.refused(2, *line))

    def test_a_missing_path(self):
        for end in ["--from"], ["--from="], ["--from", ""]:
            self.assertIn("--from needs a file", self.refused(2, "why", *end))
        self.assertRegex(self.refused(1, "why", "--from", "nothing"), "nothing.*No such file")

    def test_ways_to_name_the_same_files(self):
        whole = self.incidents("--from", REPORT)
        self.assertEqual([group for _, group, _ in whole], ["web", "web", "web"])
        self.assertEqual(self.incidents("--from=report"), whole)
        self.assertEqual(self.incidents("--from", *glob.glob("report/*")), whole)
        self.assertEqual(self.incidents(*[word for path in glob.glob("report/*") for word in ("--from", path)]), whole)
        self.assertEqual(self.done("--from", "report", "history"), self.done("history", "--from", "report"))
        with open(REPORT, "rb") as packed:
            self.assertIn("node1 was lost", run("history", "--from", "-", stdin=packed).stdout)

    def test_a_name_that_is_a_file_too(self):
        os.chdir("report")
        self.assertIn("'node2' counts as a name; to read it, write './node2'", run("history", "--from", "node1", "node2").stderr)

    def test_a_forgotten_from(self):
        for code, *line in (1, "history", REPORT), (2, "why", "db", "report/"), (1, "check", "report"), (1, "status", "report"):
            self.assertIn(f"write --from {line[-1]}\n", self.refused(code, *line, "--socket", "none"))
        self.assertNotIn("write --from", self.refused(1, "history", "db", "--socket", "none"))

    def test_why_mentions_it_on_a_node(self):
        if reason := why_no_namespaces("--mount"):
            self.skipTest(f"the folder of a node needs a namespace: {reason}")
        def errors(files):
            return shell(f"unshare --mount sh -ec 'mount -t tmpfs none /var/lib; mkdir -p /var/lib/pacemaker/pengine; "
                         f"cp {files} /var/lib/pacemaker/pengine; ! {CLUSPORT} why --socket none 2>&1'")
        self.assertIn("need no service: clusport why --from /var/lib/pacemaker/pengine\n", errors("report/node1/pengine/*"))
        self.assertNotIn("--from", errors("report/node1/corosync.conf"))


class Files(FromTest):
    def test_a_failure_has_fields(self):
        step, = (each for each in self.json("history", "--from", "report")["incidents"][0]["steps"] if each["kind"] == "fail")
        self.assertLessEqual({"operation": "monitor", "outcome": "failed", "node": "node1", "result": 1}.items(), step.items())

    def test_it_says_what_it_rests_on(self):
        for command in "history", "why", "status":
            self.assertRegex(self.done(command, "--from", "report"),
                             rf'^Reconstructed from {len(self.inputs())} scheduler inputs of node1, node2, node3, .+ to .+\.\n"Now" is the end')
            origin = self.json(command, "--from", "report")["reconstructed"]
            self.assertEqual((origin["nodes"], origin["missing_nodes"], origin["damaged"]), (["node1", "node2", "node3"], [], 0))

    def test_hints_have_the_files(self):
        text = self.done("history", "--from", "report") + self.refused(1, "why", "99", "--from", "report")
        self.assertEqual(re.findall("`(.*?)`", text)[-2:], ["clusport why --outage ID --from report", "clusport history --from report"])

    def test_the_files_of_one_node_are_not_all_is_well(self):
        for command in "history", "why":
            text = self.done(command, "web", "--from", "report/node2/pengine")
            self.assertIn("There are no inputs of node1, node3.", text)
            self.assertIn("\n    crm_report ", text)
            self.assertRegex(text, "web has no .*incidents, as far as these files show; there may be some in the files of node1, node3\n")

    def test_an_empty_folder_is_not_missing(self):
        shell("mkdir -p some/node1/pengine some/node3/var/lib/pacemaker/pengine some/other/pengine; cp -r report/node2/pengine .; "
              f"{sys.executable} -m tarfile --create some.tar some")
        for path, missing in ("some", []), ("some.tar", []), ("some/node1/pengine/", ["node3"]), ("some/other", ["node1", "node3"]):
            origin = self.json("history", "--from", "pengine", "--from", path)["reconstructed"]
            self.assertEqual((origin["missing_nodes"], bool(origin["collect"])), (missing, bool(missing)), path)

    def test_the_layout_of_sos(self):
        """It has an unpacked crm_report of one node."""
        for node in "node1", "node2", "node3":
            shell(f"mkdir -p sos-{node}/sos_commands/pacemaker/crm_report sos-{node}/etc/corosync; "
                  f"cp -a report/{node} sos-{node}/sos_commands/pacemaker/crm_report; cp report/{node}/corosync.conf sos-{node}/etc/corosync; "
                  f"{sys.executable} -m tarfile --create sos-{node}.tar.xz sos-{node}")
        self.assertEqual(self.incidents("--from", *glob.glob("./sos-*.tar.xz")), self.incidents("--from", "report"))
        self.assertEqual(self.json("status", "--from", "sos-node1.tar.xz")["reconstructed"]["missing_nodes"], ["node2", "node3"])

    def copy_loss(self, *changes):
        """Leaves the inputs until the first one without node1, and one more for each change of that, a minute apart."""
        def date(text):
            return int(re.search(r'execution-date="(\d+)"', text)[1])
        texts = {path: bz2.decompress(Path(path).read_bytes()).decode() for path in self.inputs()}
        path = min((path for path in texts if re.search(r'uname="node1"[^>]* in_ccm="(false|0)"', texts[path])), key=lambda path: date(texts[path]))
        lost = texts[path]
        for other in texts:
            if other != path and date(texts[other]) >= date(lost):
                os.unlink(other)
        shell("rm report/*/cib.xml.live")
        for count, (old, new) in enumerate(changes, 1):
            write(re.sub(r"(\d+)\.bz2", lambda number: str(int(number[1]) + count), path),
                  re.sub(old, new, lost).replace(f'execution-date="{date(lost)}"', f'execution-date="{date(lost) + 60 * count}"'))

    def test_a_fencing_that_does_not_succeed(self):
        self.assertNotIn("Fence:", self.done("why", "node1", "--from", "report"))
        self.copy_loss(("^", ""))
        for name in "web", "node1":
            self.assertRegex(self.done("why", name, "--from", "report"),
                             r"\nFence: Pacemaker waited for the fencing of node1 from .*\n +Pacemaker waits for the fencing of node1, and no file shows")
        self.assertRegex(self.done("why", "web", "--from", "report"), r"\nLast known state of \w+: its node is lost\n")
        self.assertNotIn("waited for the fencing", self.done("why", "1", "--from", "report"))
        self.replace_everywhere("<cluster_property_set [^>]*>", r'\g<0><nvpair id="f" name="fencing-enabled" value="false"/>')
        self.assertFalse([wait for wait in self.json("why", "--from", "report")["reconstructed"]["unfenced"] if wait["began"]])

    def test_files_that_end_without_quorum(self):
        self.copy_loss((r'have-quorum="1"', 'have-quorum="0"'))
        for command in "history", "why", "status":
            self.assertRegex(self.done(command, "--from", "report"),
                             r"has NO QUORUM: its writer saw node., node., and not node1\. Without quorum Pacemaker stops the resources there"
                             r"\.\nnote: All states are those of .*; nothing is known since")
        self.assertEqual(run("check", "--from", "report").returncode, 1)

    def test_an_open_incident_ends_with_the_files(self):
        """The last file has the failure of the web server, and not its restart."""
        inputs = sorted(self.inputs("node1"), key=lambda path: int(re.search(r"(\d+)\.bz2", path)[1]))
        failure = next(i for i, path in enumerate(inputs) if b"server_last_failure_0" in bz2.decompress(Path(path).read_bytes()))
        arguments = ("why", "--from", *inputs[:failure + 1])
        incident = self.json(*arguments)["incident"]
        self.assertIsNone(incident["ended"])
        self.assertLess(incident["duration_ms"], 60000)
        text = self.done(*arguments)
        self.assertIn("until the files end", text)
        self.assertNotRegex(text, "so far|What to do|'clusport ")

    def test_a_period_outside_the_files(self):
        for limit in ("--until", "2020-01-01"), ("--since", "2026-12-29 11:03"):
            self.assertIn("the files say nothing about that time: they reach from", self.refused(1, "history", "--from", "report", *limit))
        self.assertIn("Period: from the first file until the last file", self.done("history", "--from", "report", "--since", "2020-01-01"))

    def test_a_selection_keeps_the_ids(self):
        whole = self.incidents("--from", "report")
        self.assertEqual(self.incidents("node3", "--from", "report"), whole[1:])
        self.assertEqual(self.incidents("--from", "report", "--since", whole[1][2][:19].replace("T", " ")), whole[1:])
        self.assertEqual(self.json("why", "web", "--from", "report")["incident"]["id"], whole[2][0])

    def test_a_cib_has_a_state_and_no_past(self):
        code, text, _ = outcome("status", "--from", "-", input=self.cib)
        self.assertEqual(code, 0)
        self.assertRegex(text, r"(?s)^Reconstructed from a CIB of .*\nweb +Online +node1")
        self.assertNotRegex(text, "revision|JOURNAL|immediate recovery")
        for command in "history", "why":
            self.assertRegex(self.refused(1, command, "--from", write("cib.xml", self.cib)), "a CIB has no past.*bring /var/lib/pacemaker/pengine")

    def test_a_cib_without_status(self):
        write("cib.xml", re.sub("(?s)<status>.*</status>", "<status/>", self.cib))
        for command in COMMANDS:
            self.assertRegex(self.refused(1, command, "--from", "cib.xml"), "no status.*cibadmin --query")

    def test_two_clusters(self):
        self.replace_everywhere("frontend", "backend", "node3")
        self.assertRegex(self.refused(1, "history", "--from", "report"), "node3/.* belong to different clusters; give the files of one")

    def test_a_report_without_inputs(self):
        for path in self.inputs():
            os.unlink(path)
        self.assertIn("pengine", self.refused(1, "history", "--from", "report"))
        shell("rm report/*/cib.xml.live")
        self.assertIn("pengine", self.refused(1, "status", "--from", "report"))

    def test_a_damaged_input(self):
        os.truncate("report/node1/pengine/pe-input-1.bz2", 300)
        history = self.json("history", "--from", "report")
        self.assertEqual(history["reconstructed"]["damaged"], 1)
        self.assertTrue(history["gaps"])
        self.assertIn("1 damaged input is left out", self.done("history", "--from", "report"))


class OneState(FromTest):
    def failed(self, operation):
        """Returns the CIB as an input in which that operation of the web server has just failed."""
        def records(match):
            return match[1] + "".join(
                f'<lrm_rsc_op id="server_last_{copy}0" operation="{operation}" call-id="900" rc-code="1" op-status="0" interval="0" '
                'transition-key="1:99:0:a" transition-magic="0:1;1:99:0:a" exit-reason="sesame is busy" last-rc-change="1798542300"/>'
                for copy in ("", "failure_"))
        cib = re.sub(r'(?s)(<node_state [^>]*uname="node1".*?<lrm_resource id="server"[^>]*>).*?(?=</lrm_resource>)', records, self.cib, count=1)
        return cib.replace("<cib ", '<cib execution-date="1798542301" ')

    def test_an_input_with_a_failed_stop(self):
        history = self.json("history", "--from", write("pe-warn-7", self.failed("stop")))
        self.assertRegex(next(each["summary"] for each in history["incidents"] if each["group"] == "web"), "stop on node1 failed: sesame is busy")
        self.assertEqual([(each["node"], each["cause"]) for each in history["outages"]], [("node1", "fenced")])

    def test_an_agent_repeats_a_secret(self):
        for name, value in ("environment", "A=1 'PIN=open sesame'"), ("options", "pass=sesame,ro"):
            cib = self.failed("stop").replace(
                'provider="heartbeat" type="anything">',
                'provider="clusport" type="generic-application"><instance_attributes id="i">'
                f'<nvpair id="s" name="{name}" value="{value}"/></instance_attributes>')
            for file in write("pe-warn-7", cib), write("cib.xml", cib):
                for command in "history", "status":
                    text = run(command, "--from", file, "--format", "json").stdout
                    self.assertIn("*** is busy", text)
                    self.assertNotIn("sesame", text)

    def test_a_reported_crash_is_not_called_simulated(self):
        cib = self.failed("asyncmon").replace("sesame is busy", "Simulated failure")
        text = self.done("history", "--from", write("pe-input-7", cib), "--format", "json")
        self.assertIn("reported by ClusPort's immediate recovery, or with", text)
        self.assertNotIn("simulated", text.lower())

    def test_a_cib_with_a_failure(self):
        write("cib.xml", self.failed("start").replace('<nvpair id="db-delay"', '<nvpair id="s" name="passwd" value="sesame"/><nvpair id="db-delay"'))
        for line in ("history",), ("why", "WEB"), ("history", "db"):
            text = self.done(*line, "--from", "cib.xml")
            self.assertEqual(text.count("11:05:00  server: start on node1 failed: *** is busy"), "db" not in line, text)
            self.assertNotIn("no incidents", text)
        self.assertIn("only for other names or times", self.done("history", "--from", "cib.xml", "--until", "2026-12-29 11:04"))

    def test_the_address_of_a_bundle(self):
        bundle = ('<bundle id="b"><podman image="i"/><network ip-range-start="192.0.2.1"/>'
                  '<primitive id="p" class="ocf" provider="heartbeat" type="Dummy"/></bundle></resources>')
        cib = self.failed("start").replace('<lrm_resource id="server"', '<lrm_resource id="b-ip-192.0.2.1"').replace("</resources>", bundle)
        self.assertIn("start on node1 failed: its address: sesame is busy", self.done("status", "--from", write("cib.xml", cib)))

    def test_a_fencing_without_inputs(self):
        write("pcs_stonith_history_show", "reboot of node3 successful: delegate=node2, client=stonith_admin.7, origin=node1, "
              "completed='2026-12-28 10:00:00 +01:00'\n")
        self.assertIn("09:00:00  node3 was fenced (reboot) by node2, at the request of stonith_admin on node1\n",
                      self.done("history", "--from", write("cib.xml", self.cib), "./pcs_stonith_history_show"))


class Zones(FromTest):
    def history(self, *arguments):
        code, text, errors = outcome("history", "--from", "report", *arguments, env={k: v for k, v in os.environ.items() if k != "TZ"})
        self.assertEqual(code, 0, errors)
        return text

    def test_the_name_of_the_zone(self):
        if not os.path.exists("/usr/share/zoneinfo/Asia/Tokyo"):
            self.skipTest("needs tzdata")
        shell("mkdir report/etc; ln -s ../usr/share/zoneinfo/Asia/Tokyo report/etc/localtime")
        text = self.history("--since", "2026-12-29 20:01:10")
        self.assertRegex(text, r"(?s)Times are in UTC\+0900, the cluster's zone.* 20:01:19 +web .*\n1 incident, ")
        self.assertRegex(self.done("history", "--from", "report"), r"(?s)Times are in UTC; unset TZ for the cluster's zone.* 11:01:19 +web ")

    def test_an_offset(self):
        self.replace_everywhere(r'(cib-last-written="\w+ \w+ \d+) 1', r"\1 0")
        self.assertIn("Times are in UTC-1000, the cluster's zone", self.history())
        write("report/messages", "2026-12-29T17:00:00.5+05:30 node1 kernel: hello\n")
        self.assertIn(" 16:31:19 ", self.history())


class Strangers(FromTest):
    def test_secrets_stay_hidden(self):
        self.replace_everywhere('<nvpair id="(db-delay|fencing-host-check)"', r'<nvpair id="\1-secret" name="passwd" value="sesame"/>\g<0>')
        self.assertIn("sesame", read("report/node1/cib.xml.live"))
        for command in COMMANDS:
            for output in "text", "json":
                self.assertNotIn("sesame", "".join(outcome(command, "--from", "report", "--format", output)[1:]))

    def test_texts_are_escaped(self):
        shell("rm report/*/cib.xml.live")
        self.replace_everywhere("frontend", "front\u009b2Jend")
        os.rename("report", "re\033[2Jport")
        for command in COMMANDS:
            for output in "text", "json":
                self.assertNotRegex("".join(outcome(command, "--from", "re\033[2Jport", "--format", output)[1:]), "[\033\u009b]")
        self.assertIn(r"Cluster front\u009b2Jend", self.done("status", "--from", "re\033[2Jport"))

    def test_no_name_from_an_archive_is_written(self):
        with tarfile.open("evil.tar", "w") as archive:
            archive.add("report")
            member = archive.gettarinfo("report/node1/cib.xml.live")
            member.name = f"../../../..{self.folder}/written/cib.xml"
            with open("report/node1/cib.xml.live", "rb") as file:
                archive.addfile(member, file)
        self.done("status", "--from", "evil.tar")
        self.assertEqual(sorted(os.listdir()), ["evil.tar", "report"])


class Workroom(FromTest):
    def setUp(self):
        super().setUp()
        os.mkdir("runtime")
        self.environment = {**os.environ, "XDG_RUNTIME_DIR": f"{self.folder}/runtime"}

    def programs_of(self, cli):
        """Returns the processes of a command, and the private folder once they have one."""
        lines = shell(f"pgrep --list-full --parent {cli.pid} || :")
        folder = re.search(r"(?:--into|clusport-replayd) (\S+)", lines)
        return [int(line.split()[0]) for line in lines.splitlines()], folder and folder[1]

    def assert_all_goes(self, cli, end):
        folder = until(lambda: self.programs_of(cli)[1])
        ends = [os.pidfd_open(pid) for pid in self.programs_of(cli)[0]]
        self.assertEqual(os.stat(folder).st_mode & 0o777, 0o700)
        end()
        cli.wait(LIMIT)
        until(lambda: not os.path.exists(folder) and all(select.select([fd], [], [], 0)[0] for fd in ends))
        for fd in ends:
            os.close(fd)

    def test_all_goes_with_a_command_that_reads(self):
        for number in signal.SIGINT, signal.SIGKILL:
            cli = self.spawn("history", "--from", "-", stdin=subprocess.PIPE, env=self.environment, start_new_session=True,
                             preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
            self.assert_all_goes(cli, lambda: os.killpg(cli.pid, number))

    def test_all_goes_with_a_command_that_prints(self):
        """A full pipe holds the command while its server runs."""
        for end in "kill", "close":
            reader, writer = os.pipe()
            os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ)))
            cli = self.spawn("status", "--from", "report", stdout=writer, env=self.environment)
            os.close(writer)
            until(lambda: "clusport-replayd" in shell(f"pgrep --list-full --parent {cli.pid} || :"))
            with open(reader, "rb") as pipe:
                self.assert_all_goes(cli, cli.kill if end == "kill" else pipe.close)

    def test_nothing_is_left_at_its_end(self):
        for path in "report", "nothing":
            run("history", "--from", path, env=self.environment)
            self.assertEqual(os.listdir("runtime"), [])

    def test_odd_places(self):
        for name in "a:b", "x" * 120, "a b'\n$c":
            os.mkdir(name)
        for place in *(os.path.abspath(name) for name in os.listdir()), "/nowhere", "report", "":
            code, text, errors = outcome("status", "--from", REPORT, env={**os.environ, "XDG_RUNTIME_DIR": place, "TMPDIR": place})
            self.assertEqual(code, 0, (place, errors))
            self.assertIn("4 online", text)

    def copy_programs(self, *programs):
        """Returns the environment for a copy of the command, at bin/clusport."""
        shell(f"mkdir -p bin libexec/clusport; cp {CLUSPORT} {BUILD}/src/lib/libclusapi.so.0 bin; chmod 755 .")
        for program in programs:
            shutil.copy(f"{BUILD}/src/{program}", "libexec/clusport")
        shell("chmod -R a+rX bin libexec report")
        return {**self.environment, "LD_LIBRARY_PATH": f"{self.folder}/bin"}

    def test_an_ordinary_user(self):
        """The runtime folder is root's, as after `su`."""
        if os.getuid() != 0:
            self.skipTest("all tests here run as an ordinary user")
        result = subprocess.run(["bin/clusport", "history", "--from", "report"], user=NOBODY, group=NOBODY, extra_groups=[],
                                env=self.copy_programs("replay/clusport-replay", "service/clusport-replayd"),
                                capture_output=True, text=True, timeout=LIMIT)
        self.assertEqual((result.returncode, result.stdout), (0, self.done("history", "--from", "report")), result.stderr)

    def test_without_its_programs(self):
        result = subprocess.run(["bin/clusport", "why", "--from", "report"], env=self.copy_programs(), capture_output=True, text=True,
                                timeout=LIMIT)
        if result.returncode == 0:
            self.skipTest("this machine has an installed clusport-replay")
        self.assertIn("install the package clusport-replay", result.stderr)


class Scheduler(FromTest):
    @classmethod
    def setUpClass(cls):
        os.environ["PATH"] += ":/usr/sbin"
        need("crm_simulate")

    def test_the_readme_and_the_demo(self):
        """The year is shown unless it is this one."""
        def lines(text):
            return [re.sub(r" +", " ", re.sub(r"(Jan |2027-01-)08", "DAY", line)) for line in text.splitlines()]
        said = lines(shell(f"{SOURCE}/tools/demo-report {BUILD}", 3 * LIMIT))
        quoted = next(block for block in code_blocks("README.md", "console") if "--from" in block)
        command, *output = lines(quoted)
        self.assertRegex("\n".join(said), r"pacemaker.log:\d+\n.* kill: No such process")
        self.assertEqual([line for line in output if line not in said], [])
        printed = shell(f"cd {SOURCE}; {BUILD}/src/cli/{command.removeprefix('$ ')}")
        self.assertEqual(lines(printed)[:len(output)], output)

    def test_causes(self):
        history = self.json("history", "--from", "report")
        self.assertEqual([each["cause"] for each in history["incidents"]], ["resource-failed", "node-lost", "standby"])
        self.assertEqual(([each["node"] for each in history["outages"]], history["gaps"]), (["node1", "node3"], []))

    def test_an_ordinary_path_finds_the_scheduler(self):
        result = run("check", "db", "--from", "report", env={**os.environ, "PATH": "/usr/bin"})
        self.assertEqual((result.returncode, result.stderr), (0, ""))

    def test_check_of_a_cib(self):
        code, text, _ = outcome("check", "--from", "-", input=self.cib)
        self.assertEqual(code, 3)
        self.assertRegex(text, r"(?s)\nweb +node1 +STAYS DOWN.*banned.*corosync\.conf")
        self.assertNotRegex(text, "clusport |immediate recovery|clusportd")
        self.assertIsNone(json.loads(run("check", "--from", "report", "--format", "json").stdout)["reconstructed"]["assumption"])

    def test_a_supportconfig_has_the_votes(self):
        conf = read("report/node1/corosync.conf").replace("quorum {", "quorum {\nexpected_votes: 5")
        write("ha.txt", f"#==[ Configuration File ]==#\n# /etc/corosync/corosync.conf\n{conf}\n#==[ Command ]==#\n# /usr/sbin/cibadmin -Q\n{self.cib}")
        code, text, _ = outcome("check", "db", "--from", "ha.txt")
        self.assertEqual(code, 3, text)
        self.assertIn("quorum", text)

    def test_nothing_runs(self):
        option = '<nvpair id="halt" name="stop-all-resources" value="true"/>'
        cib = re.sub("(?s)<lrm .*?</lrm>", "", self.cib).replace("</cluster_property_set>", option + "</cluster_property_set>", 1)
        code, text, _ = outcome("check", "--from", "-", input=cib)
        self.assertEqual(code, 3)
        self.assertRegex(text, r"\ndb +IS DOWN ALREADY.*\n.*stop-all-resources is set")
        groups = json.loads(run("status", "db", "--from", "-", "--format", "json", input=cib).stdout)["groups"]
        self.assertEqual([(group["health"], group["down"]) for group in groups], [("offline", "db does not run")])

    def test_no_remedy_runs_clusport(self):
        paused = r'<instance_attributes id="n\1"><nvpair id="standby\1" name="standby" value="on"/></instance_attributes>'
        cib = re.sub(r'(?s)<node id="([13])" uname="node."(?:/>|>.*?</node>)', rf'<node id="\1" uname="node\1">{paused}</node>', self.cib)
        for output in "text", "json":
            code, text, _ = outcome("check", "db", "--from", "-", "--format", output, input=cib)
            self.assertEqual(code, 3, text)
            self.assertIn("standby", text)
            self.assertNotIn("clusport node", text)

    def test_the_end_without_quorum(self):
        cib = self.cib.replace('have-quorum="1"', 'have-quorum="0"')
        self.assertIn("WITHOUT QUORUM", run("status", "--from", "-", input=cib).stdout)
        code, _, errors = outcome("check", "--from", "-", input=cib)
        self.assertEqual(code, 1)
        self.assertIn("the files end without quorum", errors)

    def test_files_that_are_too_new(self):
        self.replace_everywhere(r'validate-with="[^"]*"', 'validate-with="pacemaker-9.0"')
        reason = self.json("history", "--from", "report")["reconstructed"]["scheduler"]
        self.assertIn("pacemaker-9.0", reason)
        self.assertIn(reason, self.refused(1, "check", "--from", "report"))
        for command in "history", "why":
            self.assertIn(f"warning: some causes are unknown: {reason}", run(command, "--from", "report").stderr)
        self.assertIn("3 incidents, 2 unplanned, 1 of unknown cause, ", run("history", "--from", "report").stdout)

    def count_runs(self, *arguments):
        os.makedirs("bin", exist_ok=True)
        write("runs")
        write_script("bin/crm_simulate", f'echo >>{self.folder}/runs; exec {shutil.which("crm_simulate")} "$@"')
        self.assertEqual(run(*arguments, "--from", "report", env={**os.environ, "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}).returncode, 0)
        return len(read("runs"))

    def test_it_runs_only_for_what_is_shown(self):
        self.assertLess(self.count_runs("history", "db"), self.count_runs("history", "web"))
        self.assertLess(self.count_runs("history", "--until", self.incidents("--from", "report")[0][2][:19].replace("T", " ")),
                        self.count_runs("history"))


if __name__ == "__main__":
    main()
