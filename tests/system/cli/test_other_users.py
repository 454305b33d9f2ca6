#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What the commands show to other users of the machine, with their default settings."""

import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from typing import Any

from commands import CliTest, open_url, run_shell
from files import write_script
from gateway import Gateway
from harness import CLUSPORT, LIMIT, main, need, skip, until
from namespaces import enter_namespaces
from webhook import NOTIFY, Webhook, notify_environment

ADMIN, READER, OTHER, NO_ACCOUNT, NOBODY = 61001, 61002, 61003, 61004, 65534
ACCOUNTS = {"root": 0, "adam": ADMIN, "rita": READER, "sam": OTHER, "nobody": NOBODY}
GROUPS = "clusport-admin:x:61010:adam\nclusport-read:x:61011:rita\nmonitoring:x:61012:sam\n"
LISTEN = "--listen", "127.0.0.1:0"
# The capability only lets the reader run a build in a private home.
AS_READER = ("setpriv", f"--reuid={READER}", f"--regid={READER}", "--init-groups",
             "--inh-caps=+dac_override", "--ambient-caps=+dac_override")


class OtherUsers(CliTest):
    def setUp(self) -> None:
        self.addCleanup(os.umask, os.umask(0o022))
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="clusport-test-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.folder.chmod(0o755)
        accounts = "".join(f"{name}:*:{uid}:{uid}::/:/bin/sh\n" for name, uid in ACCOUNTS.items())
        for name, text in ("passwd", accounts), ("group", GROUPS):
            (self.folder / name).write_text(text)
            self.mount(self.folder / name, f"/etc/{name}")
        self.service = self.new_service()
        os.chmod(self.service.folder, 0o755)
        self.service.options = ["--admin-group", "clusport-admin", "--read-group", "clusport-read"]
        self.service.start()
        self.do("group create web")

    def mount(self, source: pathlib.Path, target: str) -> None:
        subprocess.run(["mount", "--bind", source, target], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", target], check=True)


class Serve(OtherUsers):
    def connect(self, uid: int, port: int, host: str = "127.0.0.1") -> socket.socket:
        os.seteuid(uid)
        try:
            return self.enterContext(socket.create_connection((host, port), LIMIT))
        finally:
            os.seteuid(0)

    def send(self, uid: int, port: int, path: str = "/status", **where: str) -> socket.socket:
        connection = self.connect(uid, port, **where)
        connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        return connection

    @staticmethod
    def answer(connection: socket.socket) -> tuple[int, str]:
        with connection.makefile() as file:
            return int(file.readline().split()[1]), file.read()

    def statuses(self, port: int, *users: int) -> list[int]:
        return [self.answer(self.send(uid, port))[0] for uid in users]

    def serve(self, *options: str) -> Any:
        return Gateway(self, *LISTEN, *options, stderr=subprocess.PIPE)

    def test_only_users_of_the_service_are_answered(self) -> None:
        gateway = self.serve()
        self.assertEqual(self.statuses(gateway.port, 0, ADMIN, READER, OTHER, NO_ACCOUNT, NOBODY),
                         [200, 200, 200, 403, 403, 403])
        for path in "/", "/metrics", "/api/v1/status", "/api/v1/events?initial=1&follow=0":
            status, text = self.answer(self.send(OTHER, gateway.port, path))
            self.assertEqual(status, 403, path)
            self.assertIn("usermod -aG clusport-read sam", text)
        for groups, status in (GROUPS.replace("rita", "rita,sam"), 200), (GROUPS, 403):
            (self.folder / "group").write_text(groups)
            self.assertEqual(self.statuses(gateway.port, OTHER), [status])
        self.assertEqual(gateway.end(), 0)
        log = gateway.process.stderr.read()
        self.assertRegex(log, r"\A.* sam .*usermod -aG clusport-read sam.*\n"
                              rf".* --allow {NO_ACCOUNT}\n.* nobody .*a user of its own.*\n\Z")
        self.assertEqual(log.count("usermod"), 1)
        self.assertNotRegex(log, rf"--allow (nobody|{NOBODY})")

    def test_the_groups_are_those_of_the_service(self) -> None:
        port = self.serve().port
        self.assertEqual(self.statuses(port, ADMIN, READER, OTHER), [200, 200, 403])
        self.service.stop()
        self.service.options = ["--read-group", "monitoring"]
        self.service.start()
        until(lambda: self.statuses(port, ADMIN, READER, OTHER) == [403, 403, 200])
        self.assertIn("usermod -aG monitoring rita", self.answer(self.send(READER, port))[1])
        self.service.stop()
        self.assertEqual([self.answer(self.send(uid, port, "/"))[0] for uid in (READER, OTHER)],
                         [403, 200])

    def test_usermod_is_not_advised_without_the_group(self) -> None:
        port = self.serve().port
        (self.folder / "group").write_text("monitoring:x:61012:sam\n")
        self.assertRegex(self.answer(self.send(OTHER, port))[1],
                         "to allow it, start the server with --allow sam")

    def test_a_client_in_another_network_gets_a_remedy_that_works(self) -> None:
        """A redirection to loopback keeps the client's address, as a route does here."""
        holder = self.spawn_program("unshare", "--net", "sleep", "infinity")
        inside = "nsenter", "--target", str(holder.pid), "--net"
        until(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        open_link = "echo 1 >/proc/sys/net/ipv4/conf/{0}/route_localnet; ip link set {0} up; "
        subprocess.run(["sh", "-ec", f"ip link add host type veth peer guest netns {holder.pid}; "
                        + open_link.format("host") + "ip address add 192.0.2.1/24 dev host"],
                       check=True)
        subprocess.run([*inside, "sh", "-ec", open_link.format("guest")
                        + "ip address add 192.0.2.2/24 dev guest; "
                        "ip route add 127.0.0.1 via 192.0.2.1"], check=True)

        def ask(*options: str) -> str:
            url = f"http://127.0.0.1:{self.serve(*options).port}/status"
            return subprocess.check_output([*inside, "curl", "-s", "--noproxy", "*", "-w",
                                            "%{http_code}", url], text=True, timeout=LIMIT)

        refusal = ask()
        self.assertRegex(refusal, r"container on a bridge; .* --allow all(?s:.*)403\Z")
        self.assertNotIn("AF_NETLINK", refusal)
        self.assertRegex(ask("--allow", "all"), r"200\Z")

    def test_ipv6_and_mapped_addresses(self) -> None:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        for listen, host in ("[::1]:0", "::1"), ("127.0.0.1:0", "::ffff:127.0.0.1"):
            port = Gateway(self, "--listen", listen, stderr=subprocess.DEVNULL).port
            self.assertEqual([self.answer(self.send(uid, port, host=host))[0]
                              for uid in (READER, OTHER)], [200, 403])

    def test_allow(self) -> None:
        for name, statuses in (("sam", [200, 403]), ("@monitoring", [200, 403]),
                               (str(NO_ACCOUNT), [403, 200]), ("all", [200, 200])):
            port = self.serve("--allow", name).port
            self.assertEqual(self.statuses(port, OTHER, NO_ACCOUNT), statuses, name)
        self.assertIn("no effect", self.refused(2, "serve", "--allow", "sam", "--passwords", "x"))

    def test_a_client_that_has_stopped_sending_keeps_its_user(self) -> None:
        port = self.serve().port
        for uid, status in (READER, 200), (OTHER, 403):
            connection = self.send(uid, port)
            connection.shutdown(socket.SHUT_WR)
            self.assertEqual(self.answer(connection)[0], status)

    def test_a_slow_directory_stalls_no_other_user(self) -> None:
        port = self.serve("--allow", "rita").port
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        with open(self.folder / "group") as groups:
            fcntl.fcntl(groups, fcntl.F_SETLEASE, fcntl.F_WRLCK)  # others wait in open()
            first = self.send(OTHER, port)
            until(lambda: fcntl.fcntl(groups, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
            second = self.send(OTHER, port)
            self.assertEqual(self.statuses(port, 0, READER, NO_ACCOUNT), [200, 200, 403])
            self.assertEqual(self.answer(second)[0], 503)
        self.assertEqual(self.answer(first)[0], 403)


class Output(OtherUsers):
    """No pattern recognizes the password Tr0ub4dor in these texts."""

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.do, "group offline web --wait")

    def read(self, *arguments: str, codes: tuple[int, ...] = (0,)) -> str:
        """Returns both outputs of a reader's command."""
        result = subprocess.run([*AS_READER, CLUSPORT, *arguments], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertIn(result.returncode, codes, result.stdout)
        return result.stdout

    def create(self, name: str, *values: str, kind: str = "Generic Application") -> None:
        self.done("resource", "create", name, "--group", "web", "--type", kind, "RestartAction=0",
                  *values)

    def fail_to_start(self, name: str) -> str:
        return self.refused(3, "resource", "online", name, "--wait")

    def public_texts(self, name: str) -> list[str]:
        """Returns all that readers get, and all that root's notifier and web server pass on."""
        port = Gateway(self, *LISTEN, stderr=subprocess.DEVNULL).port
        texts = [self.read("status"), self.read("why", name), self.read("resource", "show", name),
                 self.read("why", name, "--format", "json"), self.read("export", codes=(0, 1)),
                 self.read("registry", "list", f"Resources\\{self.show(name)['id']}"),
                 self.read("registry", "list", f"Resources\\{self.show(name)['id']}\\Parameters"),
                 self.done("status", "--format", "json"), self.done("history", "--format", "json"),
                 self.history_text("--format", "json")]
        for path in "status", "incidents", "events?since=0&follow=0", "events?initial=1&follow=0":
            with open_url(f"http://127.0.0.1:{port}/api/v1/{path}") as answer:
                texts.append(answer.read().decode())
        return texts

    def check_line(self, name: str, public: str, line: str) -> None:
        for text in self.public_texts(name):
            self.assertNotIn("Tr0ub4dor", text)
        self.assertIn(public, self.show(name)["detail"])
        self.assertIn(public, self.read("why", name))
        self.assertIn(line, self.show(name)["output"])
        for verb in "status", "why":
            self.assertRegex(self.done(verb, name), f"{name} printed.*{line}")
            self.assertRegex(self.read(verb, name), f"dministrator sees .*`clusport {verb} ")

    def test_a_port_in_use_is_found_in_earlier_lines(self) -> None:
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        self.create("app", f"CommandLine={sys.executable} -Sc 'import socket; socket.create_server("
                    f"(\"127.0.0.1\", {port}))'; echo bye, shop/Tr0ub4dor; exit 3",
                    "CheckCommand=false")
        self.fail_to_start("app")
        self.check_line("app", "exit code 3 (address already in use)", "bye, shop/Tr0ub4dor")

    def test_a_missing_program_is_explained_after_a_restart(self) -> None:
        self.create("app", "CommandLine=/opt/Tr0ub4dor/shopd", "CheckCommand=false")
        self.fail_to_start("app")
        self.check_line("app", "exit code 127 (a program was not found)", "/opt/Tr0ub4dor/shopd")
        incident = str(self.json("why", "app")["incident"]["id"])
        self.do("group offline web --wait", "resource delete app")
        self.service.stop()
        self.service.start()
        self.assertIn("/opt/Tr0ub4dor/shopd", self.json("why", incident)["output"][0]["line"])
        self.assertIsNone(json.loads(self.read("why", incident, "--format", "json"))["output"])

    def test_a_mask_in_our_own_words_publishes_nothing(self) -> None:
        self.create("app", "CommandLine=echo port Tr0ub4dor; exit 1", "CheckCommand=false",
                    "Environment=A=code B=port")
        self.fail_to_start("app")
        self.check_line("app", "with exit *** 1", "port Tr0ub4dor")

    def test_advice_stays_public(self) -> None:
        self.create("app", "CommandLine=echo done, Tr0ub4dor", "CheckCommand=false")
        self.fail_to_start("app")
        self.check_line("app", "exit code 0; if it is a job, set WaitForExit=1", "done, Tr0ub4dor")

    def test_a_check_that_is_not_ready_and_then_too_late(self) -> None:
        self.create("app", "CommandLine=sleep 1000", "PendingTimeout=3000",
                    "CheckCommand=echo Tr0ub4dor: Connection refused; exit 7")
        self.fail_to_start("app")
        self.check_line("app", "exit code 7 (connection refused)", "Tr0ub4dor: Connection refused")

    def test_a_script_that_hangs(self) -> None:
        script = write_script(f"{self.folder}/script",
                              "[ $1 != Online ] || { echo as Tr0ub4dor; exec sleep 1000; }")
        self.create("app", f"ScriptFilepath={script}", "PendingTimeout=3000", kind="Generic Script")
        self.do("resource online app")
        self.await_state("Failed", "app")
        self.check_line("app", "did not finish within 3000 ms", "as Tr0ub4dor")

    def test_a_wait_prints_the_line_only_on_a_terminal(self) -> None:
        self.create("app", "CommandLine=echo Tr0ub4dor; exit 1", "CheckCommand=false")
        logged = self.fail_to_start("app")
        self.assertNotIn("Tr0ub4dor", logged)
        self.assertIn("`clusport status app`", logged)
        self.assertNotIn("administrator", logged)
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.spawn("resource", "online", "app", "--wait", stderr=slave)
        os.close(slave)
        shown = b""
        with contextlib.suppress(OSError):  # the terminal has no program left
            while piece := os.read(master, 65536):
                shown += piece
        self.assertIn(b"app printed: Tr0ub4dor", shown)

    def test_published_output_is_masked(self) -> None:
        self.refused(2, "cluster", "set", "PublishOutput=1")
        self.do("cluster set PublishOutput=true")
        self.create("app", "CommandLine=echo no password=Tr0ub4dor; exit 1", "CheckCommand=false")
        self.fail_to_start("app")
        self.check_line("app", "exit code 1: no password=***", "no password=Tr0ub4dor")

    def test_command_lines(self) -> None:
        self.create("app", "CommandLine=redis-server --requirepass Tr0ub4dor")
        self.done("resource", "set", "app", "CheckCommand=redis-cli -a Tr0ub4dor ping")
        self.create("plain", "command_line=mysql -pTr0ub4dor",
                    kind="ocf:clusport:generic-application")
        for name in "app", "plain":
            self.assertEqual([text for text in self.public_texts(name) if "Tr0ub4dor" in text], [])
            self.assertIn("Tr0ub4dor", self.done("resource", "show", name))
        theirs = self.read("export", codes=(1,))
        self.assertRegex(theirs, "left out of 'app'.*CommandLine.*CheckCommand")
        self.assertEqual(["\n# end" in script for script in (theirs, self.done("export"))], [False, True])

    def test_commands_of_stock_agents(self) -> None:
        for name, agent, *values in (
                ("cache", "docker", "image=redis", "run_cmd=redis-server --requirepass Tr0ub4dor",
                 "run_opts=-e DSN=shop:Tr0ub4dor@tcp(db)/shop", "monitor_cmd=redis-cli -a Tr0ub4dor ping"),
                ("db", "pgsql", "pgdb=shop", "primary_conninfo_opt=password = Tr0ub4dor")):
            self.create(name, *values, kind=f"ocf:heartbeat:{agent}")
            self.assertEqual([text for text in self.public_texts(name) if "Tr0ub4dor" in text], [])
            self.assertIn(values[0].split("=")[1], self.read("resource", "show", name))
            self.assertEqual(self.done("resource", "show", name).count("Tr0ub4dor"), len(values) - 1)
        self.assertIn("run_cmd", self.read("export", codes=(1,)))
        edited = self.folder / "web.sh"
        edited.write_text(self.done("export", "web").replace("Tr0ub4dor", "Tr0ub4dor2"))
        self.assertNotIn("Tr0ub4dor", self.done("apply", str(edited)))
        self.assertIn("Tr0ub4dor2", self.done("resource", "show", "cache"))

    def test_an_export_fails_only_if_it_withholds_a_value(self) -> None:
        self.create("cache", "image=redis", kind="ocf:heartbeat:docker")
        self.done("registry", "set", f"Resources\\{self.show('cache')['id']}\\Parameters", "password=x", "1")
        self.assertIn("'image=redis'", self.read("export"))
        self.do("group set web Description=password=Tr0ub4dor")
        self.assertIn("'image=redis'", self.read("export", codes=(1,)))


class Files(OtherUsers):
    def export(self, path: pathlib.Path, *prefix: str, code: int = 0) -> int:
        """Returns the file's mode afterwards."""
        with open(path, "w") as file:
            result = subprocess.run([*prefix, CLUSPORT, "export", "web"], stdout=file,
                                    stderr=subprocess.PIPE)
        self.assertEqual(result.returncode, code, result.stderr)
        return path.stat().st_mode & 0o777

    def create(self, *values: str) -> None:
        self.done("resource", "create", "--or-update", "app", "--group", "web", "--type",
                  "Generic Application", *values)

    def test_an_export_with_secrets_is_private(self) -> None:
        for number, (kind, value, mode) in enumerate((
                ("ocf:heartbeat:Dummy", "fake=ssh://git@host/a", 0o644),
                ("ocf:heartbeat:Dummy", "fake=redis://:Tr0ub4dor@db", 0o600),
                ("ocf:heartbeat:Dummy", "Description=password=Tr0ub4dor", 0o600),
                ("ocf:heartbeat:mysql", "additional_parameters=-pTr0ub4dor", 0o600),
                ("Generic Application", "CommandLine=redis-server --requirepass Tr0ub4dor", 0o600),
                ("Generic Application", "Environment=KEY=Tr0ub4dor", 0o600))):
            self.done("resource", "create", "app", "--group", "web", "--type", kind, "--unchecked", value)
            self.assertEqual(self.export(self.folder / f"{number}.sh"), mode, value)
            self.do("resource delete app")

    def test_an_export_keeps_the_access_that_was_chosen(self) -> None:
        self.create("CommandLine=true", "Environment=KEY=Tr0ub4dor")
        path = self.folder / "web.sh"
        path.touch()
        for group, before, after, prefix in ((0, 0o640, 0o640, ()), (OTHER, 0o664, 0o660, ()),
                                             (OTHER, 0o644, 0o600, ("env", f"SUDO_GID={OTHER}"))):
            os.chown(path, 0, group)
            path.chmod(before)
            self.assertEqual(self.export(path, *prefix), after)

    def test_the_export_of_a_reader_keeps_the_passwords(self) -> None:
        self.create("CommandLine=shop --password=ab", "Environment=KEY=Tr0ub4dor",
                    "StopSignal=INT", "Description=see https://a:Tr0ub4dor@wiki")
        self.do("group set web Description=password=Tr0ub4dor")
        before, path = self.done("export", "web"), self.folder / "web.sh"
        self.assertEqual(self.export(path, *AS_READER, code=1), 0o644)
        self.assertRegex(path.read_text(), r"\n# .*Description=password=\*\*\*\n")
        self.assertNotIn("CommandLine", path.read_text())
        self.do("resource set app StopSignal=HUP")
        self.assertEqual((run_shell(path).returncode, self.done("export", "web")), (0, before))
        self.do("group delete web --recursive")
        self.assertEqual(run_shell(path).returncode, 0)
        self.assertNotIn("*", self.done("export", "web"))

    def test_a_reader_finds_drift_but_compares_no_secret(self) -> None:
        self.create("CommandLine=sleep 1000", "Environment=A=hidden", "RestartAction=0",
                    "Description=password=hidden")
        script = self.done("export", "web")

        def apply(text: str, *options: str) -> tuple[int, str]:
            result = subprocess.run([*AS_READER, CLUSPORT, "apply", *options, "-"], input=text,
                                    text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.assertNotIn("hidden", result.stdout)
            return result.returncode, result.stdout
        code, said = apply(script.replace("sleep 1000", "sleep 2000"), "--dry-run")
        self.assertEqual((code, sorted(line.split()[2] for line in said.splitlines()[:-1])),
                         (0, ["CheckCommand", "CommandLine", "Description", "Environment"]))
        self.assertEqual(apply(script.replace("RestartAction=0", "RestartAction=1"), "--dry-run")[0],
                         3)
        self.assertEqual(apply(script)[0], 1)
        self.assertIn("not checked for a read-only user: the agents'",
                      apply(script.replace("RestartAction=0", "RestartAction=1"), "--dry-run")[1])
        for line, complaint in (
                ("resource create ip --group web --type 'IP Address' Address=10.0.0.1111", "not an IP address"),
                ("resource create ip --group web --type 'IP Address'", "needs Address"),
                ("group set web Descripton=x", "no property 'Descripton'"),
                ("resource set app StopMode=grup", "is not one of")):
            self.assertIn(complaint, apply(script.replace("\n# end", f"\nclusport {line}\n# end"), "--dry-run")[1])
        theirs = subprocess.run([*AS_READER, CLUSPORT, "export"], capture_output=True, text=True)
        self.assertEqual(run_shell("-c", "clusport apply -", input=theirs.stdout).returncode, 2)
        self.assertEqual(self.done("export", "web"), script)

    def test_the_files_of_the_notifier_are_private(self) -> None:
        webhook, settings = Webhook(self), self.folder / "notify"
        webhook.start()
        settings.write_text(f"WEBHOOK={webhook.url}\n")
        older = pathlib.Path(f"{self.service.socket}.lookout-webhook")
        older.write_text("{}")
        self.spawn_program(NOTIFY, "webhook", "--config", settings, stderr=None,
                           env=notify_environment(os.environ))
        until(lambda: older.stat().st_mode & 0o777 == 0o600)
        self.assertEqual(settings.stat().st_mode & 0o777, 0o600)
        self.service.stop()  # the silence is then only in the node's file
        subprocess.run([NOTIFY, "silence", "1h"], env=notify_environment(os.environ), check=True,
                       capture_output=True)
        self.assertEqual(os.stat(f"{self.service.socket}.silence").st_mode & 0o777, 0o600)


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("this test needs root, to act as other users")
    need("setpriv", "ip", "nsenter", "curl")
    enter_namespaces("--mount", "--net", "--propagation", "private")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main()
