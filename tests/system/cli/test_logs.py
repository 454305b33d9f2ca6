#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""`why --logs`, on report.tar.bz2 with added logs. On 2026-12-29, in UTC, the monitor of `server` fails on node1 at
11:00:14 (incident 1), and node1 is lost at 11:00:33 (incident 2)."""

import bz2
import gzip
import json
import os
import re
import socket
import subprocess
from pathlib import Path

from commands import run
from files import shell
from harness import BUILD, main
from test_from import FromTest

COLLECTED = 1_798_600_000  # the next day
AGENT = "Dec 29 11:00:14 node1 anything(server)[7]: "


def word(number):
    """Returns letters, because lines that differ only in numbers count as one."""
    return str(number).translate(str.maketrans("0123456789", "mnopqrstuv"))


class Logs(FromTest):
    def log(self, *lines, name="messages", modified=COLLECTED):
        data = "\n".join(lines).encode(errors="surrogateescape") + b"\n"
        path = Path("report/node1", name)
        path.write_bytes(gzip.compress(data) if name.endswith(".gz") else data)
        os.utime(path, (modified, modified))

    def evidence(self, incident="1", path="report", **options):
        result = run("why", incident, "--logs", "--from", path, "--format", "json", **options)
        self.assertEqual(result.returncode, 0, result.stderr)
        return json.loads(result.stdout)["evidence"]

    def quoted(self, *arguments, **options):
        return [line["text"] for line in self.evidence(*arguments, **options)["lines"]]

    def test_logs_are_suggested_and_decide_nothing(self):
        before = self.done("why", "1", "--from", "report")
        self.log("no time", AGENT + "ERROR: \x1b[2J \udcff gone")
        self.assertEqual(self.done("why", "1", "--from", "report"), before + "\nLogs:  add --logs to see the log lines that belong to this\n")
        text = self.done("why", "1", "--logs", "--from", "report")
        self.assertIn(before + "\nInput: report/node1/pengine/pe-input-3.bz2\n", text)
        self.assertIn(f"  report/node1/messages:2\n    {AGENT}ERROR: \\u001b[2J \ufffd gone\n", text)

    def test_each_form(self):
        lines = ["Dec 29 11:00:14.120 node1 pacemaker-controld  [61] (log_executor_event) notice: server_monitor_9000@node1 output [ one ]",
                 "Dec 29 11:00:14 [61] node1       lrmd:   notice: operation_finished: server_monitor_9000:7:stderr [ two ]",
                 "Dec 29 11:00:14  anything(server)[7]:    ERROR: three",
                 "anything(server)[7]: 2026/12/29_11:00:14 ERROR: four",
                 "2026-12-30T00:00:14.354167+13:00 NODE1.example.com anything(server:0)[7]: ERROR: five",
                 "2026-12-29T07:30:14-0330 node1 anything(server)[7]: WARNING: six",
                 "Tue 2026-12-29 11:00:14 UTC node1 anything(server)[7]: ERROR: full",
                 "2026-12-29T11:00:09Z node1 kernel: [ 12.5] seven"]
        self.log(*lines[:-1], "\0\0\0" + lines[-1])
        self.assertCountEqual(self.quoted(), lines)

    def test_other_nodes_times_resources_and_programs_are_left_out(self):
        changes = (("node1", "node2"), ("11:00", "10:58"), ("11:00", "11:02"), ("Dec 29", "Dec 28"), ("Dec 29 ", "2025-12-29T"),
                   ("node1", "node11"), ("Dec", "Dez"), ("server", "server2"), ("server", "web-server"), ("anything(server)", "sshd"),
                   ("ERROR", "DEBUG"))
        self.log(*((AGENT + "ERROR: no").replace(*change) for change in changes), AGENT + "ERROR: yes")
        self.log(AGENT + "ERROR: old", name="messages.9", modified=COLLECTED - 365 * 86400)
        self.log(AGENT + "ERROR: a year follows", *(f"{month}  1 00:00:00 node1 cron: x" for month in ("Apr", "Aug", "Dec")), name="syslog")
        self.assertEqual(self.quoted(), [AGENT + "ERROR: yes"])

    def test_output_of_an_application(self):
        line = "Dec 29 11:00:14 node1 server[7]: cannot bind"
        self.log(line.replace("server", "server2"), line.replace("node1", "node2"), line)
        self.assertEqual(self.quoted(), [line])

    def test_lines_of_a_unit(self):
        lines = ["Dec 29 11:00:14 node1 shop[7]: cannot bind",
                 "Dec 29 11:00:14 node1 systemd[1]: shop.service: Failed with result 'exit-code'."]
        self.log(*(line.replace("shop", "shopping") for line in lines), *lines)
        inputs = {path: bz2.decompress(path.read_bytes()).decode() for path in Path("report").glob("*/pengine/*.bz2")}
        for agent in ('class="systemd" type="shop.service">',
                      'class="ocf" provider="clusport" type="generic-service"><instance_attributes id="u">'
                      '<nvpair id="u-unit" name="unit" value="shop"/></instance_attributes>'):
            for path, cib in inputs.items():
                cib = re.sub('<primitive [^>]*id="server"[^>]*>', '<primitive id="server" ' + agent, cib)
                path.write_bytes(bz2.compress(cib.encode()))
            with self.subTest(agent):
                self.assertEqual(self.quoted(), lines)

    def test_name_that_is_not_the_id(self):
        """The anchor of a group has that name too."""
        name = ('<meta_attributes id="m{0}"><nvpair id="n{0}" name="clusapi-name" '
                'value="Web: Shop"/></meta_attributes>')
        anchor = '<primitive id="Web" class="ocf" provider="clusport" type="group">'
        for path in Path("report").glob("*/pengine/*.bz2"):
            cib = bz2.decompress(path.read_bytes()).decode()
            cib = re.sub('<primitive [^>]*id="server"[^>]*>', r"\g<0>" + name.format(1), cib)
            cib = cib.replace("<resources>", f"<resources>{anchor}{name.format(2)}</primitive>")
            path.write_bytes(bz2.compress(cib.encode()))
        self.log(AGENT.replace("server", "Web") + "ERROR: no", AGENT + "ERROR: yes")
        self.assertIn("Web: Shop", self.done("why", "1", "--from", "report"))
        self.assertEqual(self.quoted(), [AGENT + "ERROR: yes"])

    def test_reason_of_a_successful_operation(self):
        output = ("Dec 29 11:00:38.393 node3 pacemaker-execd [55] (log_op_output) info: "
                  "server_start_0[126] error output [ {} ]")
        reason = output.format("ocf-exit-reason:these programs were terminated: bash (123)")
        self.log(output.format("chatter"), reason.replace("server", "other"), reason)
        self.assertEqual(self.quoted("2"), [reason])

    def test_copies_in_packed_logs_from_a_pipe(self):
        self.log(AGENT + "ERROR: gone", name="messages-20261230.gz")
        self.log("Dec 29 11:00:14  anything(server)[7]:    ERROR: gone", name="pacemaker.log.1")
        shell("tar czf all.tgz report")
        self.assertEqual(self.quoted("1", "-", stdin=self.enterContext(os.popen("cat all.tgz"))), [AGENT + "ERROR: gone"])

    def test_a_copy_that_syslog_has_cut(self):
        self.log(AGENT + "ERROR: " + "busy " * 90)
        self.log(AGENT + "ERROR: " + "busy " * 80, name="syslog")
        self.assertEqual(len(self.quoted()), 1)

    def test_a_flood_and_routine_hide_nothing(self):
        wanted = ["Dec 29 11:00:10 node1 kernel: invoked oom-killer", "Dec 29 11:00:10 node1 kernel: Killed process 7", AGENT + "ERROR: gone"]
        self.log(*(f"Dec 29 10:{minute}:59 node1 kernel: packet dropped" for minute in range(50, 60)), wanted[0],
                 *(f"Dec 29 11:00:10 node1 kernel: {word(i)}" for i in range(9000)), wanted[1], "Dec 29 11:00:10 node1 kernel: reaped",
                 "Dec 29 11:00:11 node1 kernel: packet dropped", *(f"Dec 29 11:00:12 node1 kernel: audit {word(i)}" for i in range(5)),
                 *(AGENT + f"WARNING: {word(i)}" for i in range(300)), wanted[2])
        quoted = self.quoted()
        self.assertEqual((len(quoted), [line for line in quoted if line in wanted or "packet" in line]), (10, wanted))

    def test_a_lost_node(self):
        wanted = ["Dec 29 11:00:30 node1 kernel: eth0: NIC Link is Down",
                  "Dec 29 11:00:33 node1 sbd[5]:  /dev/sdb:    error: servant_md: mbox read failed",
                  "Dec 29 11:00:35.100 [28] node3 corosync notice  [TOTEM ] A processor failed",
                  "Dec 29 11:00:37 node3 pacemaker-fenced[54]:  warning: fence_lab[9] stderr: [ Unable to connect ]",
                  "Dec 29 11:00:38 node3 pacemaker-fenced[54]:  notice: Operation 'off' targeting node1 by node3: OK"]
        self.log(AGENT + "ERROR: gone", *wanted, "Dec 29 11:00:33 node2 kernel: other", "Dec 29 11:00:55 node1 kernel: Linux version")
        self.assertEqual(self.quoted("2"), wanted)

    def test_loud_programs_leave_room_for_the_kernel_and_the_fencing(self):
        fencer = "Dec 29 11:00:38 node3 pacemaker-fenced[54]: notice: "
        wanted = ["Dec 29 11:00:30 node1 kernel: soft lockup", fencer + "Operation 'off' targeting node1: OK"]
        self.log(*(f"Dec 29 11:00:33 node1 {program}[5]: error: {word(i)}" for program in ("sbd", "pacemaker-fenced", "pacemakerd") for i in range(9)),
                 fencer + "Requesting fencing (off) of node1", *wanted)
        self.assertEqual([line for line in self.quoted("2") if line in wanted], wanted)

    def test_a_loss_after_the_failed_resource_has_stopped_is_left_out(self):
        self.log(AGENT + "ERROR: gone", "Dec 29 11:00:35 node1 pacemakerd[5]: error: unrelated")
        # The report has no such incident, so this asks the reader as the command does.
        steps = [{"kind": kind, "node": "node1", "resource": "" if kind == "fence" else "server", "offset_ms": seconds * 1000}
                 for kind, seconds in (("fail", 0), ("stop", 1), ("fence", 21), ("fail", 120))]
        ours, theirs = map(self.enterContext, socket.socketpair())
        ours.sendall(json.dumps({"began_ms": 1_798_542_014_000, "last_step_ms": 1_798_542_134_000, "max_downtime_ms": 300_000, "steps": steps}).encode())
        ours.shutdown(socket.SHUT_WR)
        subprocess.run([f"{BUILD}/src/replay/clusport-replay", "--logs", "--id", "1", "--into", ".", "report"], stdout=theirs, check=True)
        evidence = json.loads(ours.recv(1 << 20).splitlines()[-1])
        self.assertEqual([line["text"] for line in evidence["lines"]], [AGENT + "ERROR: gone"])

    def test_missing_and_unreadable_logs_are_named(self):
        warning = "Dec 29 11:00:15 node3 pacemaker-schedulerd[9]: warning: server cannot run (clean up)"
        self.log("Dec 29 10:59:00 node1 cron: the end", AGENT.replace("Dec", "Dez") + "ERROR: gone", warning, warning + "| failures=1")
        evidence = self.evidence()
        self.assertEqual([line["text"] for line in evidence["lines"]], [warning])
        self.assertRegex(evidence["note"], "logs of node1 are missing .* cannot be read .* report/node1/messages:2")
        self.log("-- Logs begin at Tue 2026-12-29 10:00:00 UTC. --", AGENT + "ERROR: gone")
        self.assertIsNone(self.evidence()["note"])

    def test_nothing_to_look_for(self):
        self.assertIn("Logs:  not searched", self.done("why", "node3", "--logs", "--from", "report/node1/pengine/pe-input-3.bz2"))

    def test_the_zone_is_not_guessed(self):
        self.replace_everywhere(' cib-last-written="[^"]*"', "")  # this local time shows the zone
        without_zone = {name: value for name, value in os.environ.items() if name != "TZ"}
        right = AGENT.replace("11:00", "16:30") + "ERROR: right"
        self.log(AGENT + "ERROR: wrong", right)
        evidence = self.evidence(env=without_zone)
        self.assertEqual(evidence["lines"], [])
        self.assertIn("Set TZ", evidence["note"])
        self.log("Dec 29 16:30:15 node1 pacemaker-schedulerd[9]: notice: /var/lib/pacemaker/pengine/pe-input-3.bz2", name="syslog")
        self.assertEqual(self.quoted(), [right])

    def test_secrets(self):
        self.replace_everywhere('type="fence_lab">', r'\g<0><instance_attributes id="i"><nvpair id="p" name="passwd" value="Tr0ub4dor"/>'
                                "</instance_attributes>")
        form = AGENT + 'ERROR: -P {} PGPASSWORD={} --password {} "api_key": {} name="passwd" value={} db://{}@host user=me'
        form += " mysql -p{} hdbsql -p {} <password>{}</password> Bearer {} mkdir -p /srv ssh -p 22 /etc/passwd: Permission denied"
        self.log(form.format("Tr0ub4dor", "one", "'t w o'", '"th\\"ree"', '"four"', "me:fi@ve", "six", "7even", "ei ght", "ni.ne"))
        self.assertEqual(self.quoted(), [form.replace("{}", "***")])

    def test_a_report_without_inputs(self):
        lines = [AGENT.replace("11:00", "09:00") + "ERROR: first", AGENT + "ERROR: gone"]
        self.log(*lines)
        cib = bz2.decompress(Path("report/node1/pengine/pe-input-4.bz2").read_bytes()).decode()
        shell("rm -r report/*/pengine report/*/cib.xml.live")
        failure = re.search('<lrm_rsc_op id="server_last_failure_0"[^>]*>', cib)[0]
        earlier = re.sub(r'(?<=last-rc-change=")\d+', lambda time: str(int(time[0]) - 7200), failure.replace("last_failure", "earlier"))
        Path("report/node1/cib.xml").write_text(cib.replace(failure, earlier + failure))
        self.assertEqual(self.quoted("server"), lines)

    def test_a_single_input(self):
        self.log(AGENT + "ERROR: gone")
        self.assertIn("ERROR: gone", self.done("why", "--logs", "--from", "report/node1/pengine/pe-input-3.bz2", "report/node1/messages"))


if __name__ == "__main__":
    main()
