#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks when a Generic Application is online, and which of its processes get signals, with gunicorn, Celery, nginx and PostgreSQL:
test_application_life.py BUILD [TEST...]. Root."""

import contextlib
import glob
import os
import pwd
import re
import shutil
import signal
import subprocess
import urllib.request

from commands import CliTest, CommandTest
from files import read, write
from harness import LIMIT, main, until
from namespaces import enter_namespaces, why_no_namespaces
from service import Service, reap_orphans

WAIT = "--wait", "--timeout", f"{LIMIT}s"
SHOP = "def app(request, begin): begin('200 OK', []); return [b'well']\n"


def processes(pattern):
    return [int(pid) for pid in subprocess.run(["pgrep", "-f", pattern], capture_output=True, check=False).stdout.split()]


def visit(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=LIMIT) as answer:
        return answer.read()


class ApplicationLife(CommandTest):
    def setUp(self):
        super().setUp()
        os.chmod(self.service.folder, 0o755)
        self.folder = os.path.join(self.service.folder, self.group)
        os.mkdir(self.folder)

    def create(self, name, command, *properties, common=()):
        self.resource(name, "Generic Application", "CommandLine=" + command, "CurrentDirectory=" + self.folder, *properties)
        self.done("resource", "set", name, "--common", "RestartAction=0", "LooksAlivePollInterval=200", *common)

    def write(self, name, text=""):
        write(f"{self.folder}/{name}", text)

    def read(self, name):
        try:
            return read(f"{self.folder}/{name}")
        except FileNotFoundError:
            return ""

    def failure(self, name):
        """Returns the reason, and after a bar the line for administrators."""
        self.await_state("failed", name)
        shown = self.show(name)
        return f"{shown['detail']} | {shown.get('output', '')}"

    def main_process(self, name):
        until(lambda: (self.show(name)["watched"] or "").startswith("process"))
        return int(self.show(name)["watched"].split()[1])

    def restart_service(self, meanwhile=lambda: None):
        self.service.end(signal.SIGTERM)
        try:
            meanwhile()
        finally:  # the following tests need the service
            self.service.start()

    # ---- readiness ----

    def test_a_hung_server_is_a_failure(self):
        self.write("shop.py", "import os, time\nwhile not os.path.exists('go'): time.sleep(0.05)\n" + SHOP)
        self.create("web", "/usr/bin/gunicorn -b 127.0.0.1:8000 shop:app", "Environment=PORT=8000",
                    "CheckCommand=touch asked; curl -sSf http://127.0.0.1:$PORT/check")
        self.create("proxy", "test -e go && exec sleep 1000")
        self.done("resource", "depend", "proxy", "web")
        self.done("resource", "online", "proxy")
        until(lambda: os.path.exists(self.folder + "/asked"))
        self.assertEqual(self.show("web")["state"], "OnlinePending")
        self.write("go")
        self.await_state("online", "proxy")
        os.killpg(self.main_process("web"), signal.SIGSTOP)
        self.done("resource", "set", "web", "--common", "DeadlockTimeout=4s")
        self.assertIn("did not finish within ", self.failure("web"))
        until(lambda: not processes("gunicorn|8000/check"))

    def test_a_database_is_checked_as_its_user(self):
        programs = glob.glob("/usr/lib/postgresql/*/bin")[0]
        shutil.chown(self.folder, "postgres")
        self.create("init", f"{programs}/initdb -D data --auth=peer --no-sync", "UserName=postgres", "WaitForExit=1")
        self.create("database", f"{programs}/postgres -D data -k {self.folder}", "UserName=postgres", "StopSignal=INT", "StopMode=main",
                    "CheckCommand=psql -h \"$PWD\" -c 'select * from notes'")
        self.done("resource", "depend", "database", "init")
        self.done("resource", "online", "database")
        until(lambda: re.search("OnlinePending.*CheckCommand failed with exit code 1.*\n"
                                "database printed: .*notes",
                                self.done("status", "database")),
              lambda: "the check's error, but the status is:\n" + self.done("status", self.group))
        self.done("resource", "offline", "database", *WAIT)
        self.done("resource", "set", "database", "CheckCommand=psql -h \"$PWD\" -c 'select 1'")
        self.done("resource", "online", "database", *WAIT)

    def test_an_exit_ends_the_wait(self):
        self.create("web", "until [ -e asked ]; do sleep 0.05; done; echo no licence; exit 3",
                    "CheckCommand=setsid sleep 1001 & touch asked; sleep 1001")
        self.assertIn("with exit code 3;", self.refused(3, "resource", "online", "web", *WAIT))
        self.assertEqual(self.show("web")["output"], "no licence")
        self.assertEqual(processes("^sleep 1001"), [])

    def test_offline_ends_the_wait(self):
        for name, *properties in (("job", "WaitForExit=1"), ("failing", "CheckCommand=false"), ("hung", "CheckCommand=sleep 1002")):
            self.create(name, "sleep 1002", *properties, common=["PendingTimeout=1h"])
            for is_orphan in False, True:
                self.done("resource", "online", name)
                until(lambda: processes("^sleep 1002"))
                if is_orphan:
                    self.restart_service()
                self.done("resource", "offline", name, *WAIT)
                self.assertEqual(processes("^sleep 1002"), [])

    def test_a_job_runs_once_across_restarts(self):
        def kill_agent():
            for pid in processes("generic-application start"):
                with contextlib.suppress(ProcessLookupError):  # a fork of the agent has its command line, but leads no group
                    os.killpg(pid, signal.SIGKILL)
            until(lambda: not processes("generic-application start"))
        self.create("job", "echo job >>runs; until [ -s code ]; do sleep 0.05; done; echo ended >>runs; exit $(cat code)", "WaitForExit=1")
        self.create("server", "echo server >>runs; exec sleep 1000")
        self.done("resource", "depend", "server", "job")
        for code, meanwhile in ((0, lambda: None), (0, kill_agent), (1, lambda: None), (1, kill_agent)):
            with self.subTest(code=code, meanwhile=meanwhile.__name__):
                self.write("runs")
                self.write("code")
                self.done("resource", "online", "server")
                until(lambda: "waiting for the job" in self.done("status", "job") and self.read("runs"))
                self.restart_service(meanwhile)
                until(lambda: processes("generic-application start"))
                self.write("code", str(code))
                if code:
                    self.assertIn("with exit code 1", self.failure("job"))
                else:
                    until(lambda: "server" in self.read("runs"))
                self.done("resource", "offline", "job", *WAIT)
                self.assertEqual(self.read("runs").split(), ["job", "ended"] + ["server"] * (not code))

    def test_a_finished_job_is_no_death(self):
        self.create("job", "true", "WaitForExit=1")
        self.done("resource", "online", "job", *WAIT)
        until(lambda: "done its work" in self.show("job")["detail"])
        events = self.history_text()
        self.assertRegex(events, " job .*done its work")
        self.assertNotRegex(events, " job .*is gone")

    def test_a_restart_ends_the_wait_for_a_wrong_check(self):
        self.create("web", "sleep 1003", "CheckCommand=false", common=["PendingTimeout=1h"])
        self.done("resource", "online", "web")
        until(lambda: processes("^sleep 1003"))
        self.assertIn("resource restart", self.done("resource", "set", "web", "CheckCommand=true"))
        self.done("resource", "restart", "web", *WAIT)
        self.assertNotIn("fail", self.done("status", "web"))

    def test_a_failed_provider_names_the_dependent_that_delays_it(self):
        self.create("db", "sleep 1004")
        self.done("resource", "unset", "db", "--common", "RestartAction")
        self.create("web", "trap 'until [ -e go ]; do sleep 0.05; done; exit' TERM; sleep 1005 & wait")
        self.done("resource", "depend", "web", "db")
        self.done("resource", "online", "web", *WAIT)
        os.kill(self.main_process("db"), signal.SIGKILL)
        until(lambda: "waits until 'web' is offline; it no longer runs" in self.show("db")["detail"])
        self.write("go")
        self.done("wait", "--for", "online", "resource", "web", "--timeout", f"{LIMIT}s")

    def test_the_wait_has_a_time_limit(self):
        """On a busy machine the service may end the start first, and quotes the agent's last line."""
        self.create("job", "sleep 1003", "WaitForExit=1", common=["PendingTimeout=5s"])
        self.create("web", "sleep 1003", "CheckCommand=echo no answer; exit 7", common=["PendingTimeout=5s"])
        self.done("group", "online", self.group)
        self.assertRegex(self.failure("job"), "the job did not finish in time; PendingTimeout is 5000 ms|5000 ms; .*waiting for the job")
        self.assertRegex(self.failure("web"), r"CheckCommand failed with exit code 7; .* \| no answer$")
        until(lambda: not processes("^sleep 1003"))

    # ---- signals ----

    def test_a_worker_finishes_its_task(self):
        os.mkdir(self.folder + "/queue")
        self.write("shop.py", """import os, time, celery, celery.signals
app = celery.Celery('shop', broker='filesystem://')
app.conf.broker_transport_options = {'data_folder_in': 'queue', 'data_folder_out': 'queue', 'control_folder': 'control'}
app.conf.worker_enable_remote_control = False
@celery.signals.worker_shutting_down.connect
def stopping(**_): open('stopping', 'w').close()
@app.task
def bill():
    print('begun', file=open('task', 'w'), flush=True)
    while not os.path.exists('stopping'): time.sleep(0.05)
    print('done', file=open('task', 'w'), flush=True)
""")
        self.create("worker", "TZ=UTC /usr/bin/python3 -m celery -A shop worker -c 1 --without-gossip --without-mingle 2>&1", "StopMode=main")
        self.done("resource", "online", "worker", *WAIT)
        subprocess.run(["/usr/bin/python3", "-c", "import shop; shop.bill.delay()"], cwd=self.folder, check=True)
        until(lambda: self.read("task"))
        self.done("resource", "offline", "worker", *WAIT)
        self.assertEqual(self.read("task"), "done\n")

    def test_no_signal_in_maintenance_mode(self):
        """gunicorn hands over to a new master. Afterwards that is a failure, unless the old one may exit."""
        self.write("shop.py", SHOP)
        self.create("web", "/usr/bin/gunicorn -b 127.0.0.1:8001 -p pid shop:app", "CheckCommand=curl -sf 127.0.0.1:8001")
        for may_exit in False, True:
            self.done("resource", "online", "web", *WAIT)
            old = self.main_process("web")
            self.done("resource", "maintenance", "web", "on")
            os.kill(old, signal.SIGUSR2)
            new = until(lambda: self.read("pid.2"))
            os.kill(old, signal.SIGTERM)
            until(lambda: self.read("pid") == new)
            self.restart_service()
            self.assertEqual(visit(8001), b"well")
            self.done("resource", "maintenance", "web", "off")
            if may_exit:
                until(lambda: "ended with exit code 0" in self.done("status", "web"))
                self.assertEqual((self.show("web")["state"], self.read("pid")), ("Online", new))
            else:
                self.assertRegex(self.failure("web"), "left (gunicorn|python3) running")
            self.done("resource", "offline", "web", *WAIT)
            self.assertEqual(processes("gunicorn"), [])
            self.done("resource", "set", "web", "SuccessExitCodes=0")

    def test_a_daemon_in_the_background(self):
        self.write("nginx.conf", f"pid {self.folder}/pid; events {{}}\n"
                   "http { access_log off; server { listen 127.0.0.1:8001; return 200 well; } }\n")
        self.create("web", f"/usr/sbin/nginx -e stderr -c {self.folder}/nginx.conf; echo started")
        self.done("resource", "online", "web")
        self.assertRegex(self.failure("web"),
                         r"left nginx running and ended.* with exit code 0; it has to stay in the foreground.* \| started$")
        self.done("resource", "offline", "web", *WAIT)
        self.done("resource", "set", "web", "WaitForExit=1", "CheckCommand=curl -sSf 127.0.0.1:8001")
        self.done("resource", "online", "web", *WAIT)
        self.assertEqual(visit(8001), b"well")
        os.kill(int(self.read("pid")), signal.SIGTERM)
        self.assertIn("CheckCommand failed with exit code", self.failure("web"))

    def test_a_probe_finds_remaining_processes(self):
        self.create("app", "sleep 1004 & exec sleep 1000")
        self.done("resource", "online", "app", *WAIT)
        main = self.main_process("app")
        self.restart_service(lambda: os.kill(main, signal.SIGKILL))
        until(lambda: not processes("^sleep 1004"))

    def test_workers_that_nothing_attends(self):
        self.create("app", "sleep 1005 & exec sleep 1000")
        self.done("resource", "online", "app", *WAIT)
        main = self.main_process("app")
        os.kill(int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(main)])), signal.SIGKILL)
        until(lambda: "is unsupervised" in self.done("status", "app"))
        os.kill(main, signal.SIGKILL)
        until(lambda: not processes("^sleep 1005"))

    def test_a_group_with_the_same_id_is_spared(self):
        self.create("job", "echo $$ >pid", "WaitForExit=1")
        self.done("resource", "online", "job", *WAIT)
        group = int(self.read("pid"))

        def take_id():
            write("/proc/sys/kernel/ns_last_pid", str(group - 1))
            with subprocess.Popen(["sh", "-c", f"[ $$ != {group} ] || sleep 1006 &"], start_new_session=True) as daemon:
                return daemon.pid == group
        until(take_id)
        self.done("resource", "offline", "job", *WAIT)
        until(lambda: processes("^sleep 1006"))
        os.killpg(group, signal.SIGKILL)

    def test_a_reader_of_the_pid_file_is_spared(self):
        self.create("app", "sleep 1000")
        pid_file = f"{glob.glob(self.service.state + '.agents/*')[0]}/generic-application-{self.show('app')['id']}.pid"
        with subprocess.Popen(["sh", "-c", "cat; :", pid_file], stdin=subprocess.PIPE) as reader:
            until(lambda: processes("^cat$"))
            self.done("resource", "online", "app", *WAIT)
            self.done("resource", "offline", "app", *WAIT)
        self.assertEqual(reader.returncode, 0)

    # ---- reasons and command lines ----

    def test_an_old_line_is_no_reason(self):
        self.create("exits", "echo listening; sleep 5; exit 1")
        self.create("crashes", "echo listening; sleep 5; ulimit -c 0; kill -SEGV $$")
        self.create("missing", "echo libshop.so is missing; exit 127")
        self.create("usage", "echo usage: shop FILE")
        self.done("group", "online", self.group)
        self.assertRegex(self.failure("exits"), r"with exit code 1; .* \| its last output was \d+ s earlier: listening")
        self.assertNotIn("listening", self.failure("crashes"))
        self.assertRegex(self.failure("missing"), r"with exit code 127; .* \| libshop.so is missing$")
        self.assertRegex(self.failure("usage"), r"with exit code 0; .* \| usage: shop FILE$")

    def test_wrong_values(self):
        self.create("app", "true")
        for setting, said in (("StopMode=mai", "'mai' is not one of: group main"), ("WaitForExit=2", "'2' is not one of: 0 1")):
            self.assertIn(said, self.refused(1, "resource", "set", "app", setting))

    def test_command_lines(self):
        """The program notes whether it is the main process, which leads the session, and what it has got."""
        self.write("p", '#!/bin/sh\n[ $(ps -o sid= -p $$) = $$ ] && is=main || is=child\necho $is $A "$@" $(cat) >said\n')
        os.chmod(self.folder + "/p", 0o755)
        self.write("in", "input")
        self.create("job", "true", "WaitForExit=1")
        for line, said in (("A='1 ;2' B=$(echo \")\" | cat) ./p x", "main 1 ;2 x"), ("A=1 exec ./p 2>&1", "main 1"),
                           ("<in 2> err A=`echo 1; :` ./p >|out", "main 1 input"), ("./p 'a;b' \"c|d\" e\\&f ${B:-;}", "main a;b c|d e&f ;"),
                           ("# it's; first\nA=1 \\\n ./p a#b; # and & last\n", "main 1 a#b"), ("./p $((1 | 2))", "main 3"),
                           ("cd / && cd - && ./p; :", "child"), ("(./p); :", "child"), ("echo a | ./p", "child a"), ("./p & wait", "child"),
                           ("./p <<E\nhere\nE\n:", "child here"), ("./p a\n./p b; :", "child b"), ("eval './p; :'", "child"),
                           ("! ./none 2>said", "./none"), ("{ ./p; :; }", "child"), ("command ./p x 2>&1", " x"), (": >said", ""),
                           ("setsid ./p y 2>&1; ", "main y")):
            with self.subTest(line):
                self.done("resource", "set", "job", "CommandLine=" + line)
                self.done("resource", "online", "job", *WAIT)
                self.done("resource", "offline", "job", *WAIT)
                self.assertIn(said, self.read("said"))


class PrivateCluster(CliTest):
    def test_programs_get_the_home_of_its_user(self):
        user = pwd.getpwnam("daemon")
        as_user = [f"--map-user={user.pw_uid}", f"--map-group={user.pw_gid}"]
        if reason := why_no_namespaces(*as_user):
            self.skipTest(reason)
        for home, name, expected in (("/home/own", "", "/home/own"), (None, "", user.pw_dir), ("/home/own", "daemon", user.pw_dir),
                                     ("/home/own", "nobody", None)):
            with self.subTest(home=home, name=name):
                service = self.new_service()
                service.prefix, service.variables = ["unshare", *as_user], {"HOME": home}
                service.start()
                self.done("resource", "create", "job", "--group", "Cluster Group", "--type", "Generic Application",
                          f"CommandLine=echo ~ >{service.folder}/home", "WaitForExit=1", "RestartAction=0", f"UserName={name}")
                if expected:
                    self.done("resource", "online", "job", *WAIT)
                    self.assertEqual(read(f"{service.folder}/home"), expected + "\n")
                else:
                    self.assertIn("exit code 126", self.refused(3, "resource", "online", "job", *WAIT))
                    self.assertIn("cannot switch to user nobody", self.done("status", "job"))

    def socket_of_program(self, service: Service) -> str:
        self.done("resource", "create", "job", "--group", "Cluster Group", "--type", "Generic Application",
                  f"CommandLine=sh -c 'echo ${{CLUSPORT_SOCKET-none}} >{service.folder}/seen'",
                  "WaitForExit=1", "UserName=root")
        self.done("resource", "online", "job", *WAIT)
        return read(f"{service.folder}/seen").strip()

    def test_programs_open_the_cluster_that_has_started_them(self) -> None:
        for is_relative in False, True:
            with self.subTest(is_relative=is_relative):
                service = self.new_service()
                service.prefix = ["env", "--chdir", service.folder, "CLUSPORT_SOCKET=/another"]
                service.start(options=["--socket", "clusport.sock"] if is_relative else [])
                self.assertEqual(self.socket_of_program(service), service.socket)

    def test_programs_of_the_machine_get_no_socket(self) -> None:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/run"], check=True)
        service = self.new_service()
        service.socket = os.environ["CLUSPORT_SOCKET"] = "/run/clusport/clusport.sock"
        service.start()
        self.assertEqual(self.socket_of_program(service), "none")


if __name__ == "__main__":
    enter_namespaces("--pid", "--fork", "--kill-child", "--mount-proc", "--net")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    reap_orphans()
    main()
