#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A failed stop fences a node, so our agents fail one only if the resource may be active, and
succeed only if it is not: test_stops.py BUILD. Root."""

import os
import shutil
import socket
import subprocess
import tempfile
import unittest

from files import read, shell, write, write_script
from harness import BUILD, LIMIT, main, need, until
from namespaces import enter_namespaces

OK, GENERIC, CONFIGURED, NOT_RUNNING, DEGRADED = 0, 1, 6, 7, 190
ADDRESS = "192.0.2.7"


class Resource:
    """Calls an agent as Pacemaker does. Names in capitals are variables, the others parameters."""

    def __init__(self, agent: str, **values: str) -> None:
        self.agent = f"{BUILD}/agents/clusport/{agent}"
        self.variables = {"PATH": os.environ["PATH"], "HA_LOGFACILITY": "none",
                          "OCF_RESOURCE_INSTANCE": "r", "OCF_RESKEY_CRM_meta_on_node": "node1"}
        for name, value in values.items():
            self.variables[name if name.isupper() else f"OCF_RESKEY_{name}"] = value
        self.said = ""

    def run(self, action: str) -> int:
        # A pipe would stay open while the stock agent announces an address.
        with tempfile.TemporaryFile("w+") as output:
            code = subprocess.call([self.agent, action], env=self.variables, stdout=output,
                                   stderr=output, timeout=LIMIT)
            output.seek(0)
            self.said = output.read()
        return code


class PipedResource(Resource):
    """Pacemaker reads a pipe until the agent exits, where clusportd gives it a file."""

    def run(self, action: str) -> int:
        with subprocess.Popen([self.agent, action], env=self.variables, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as agent:
            code = agent.wait(LIMIT)
            os.set_blocking(agent.stdout.fileno(), False)
            self.said = (agent.stdout.read() or b"").decode()
        return code


class AgentTest(unittest.TestCase):
    """Each test has a machine with one link, and without systemd or an NFS server."""

    def setUp(self) -> None:
        for directory in "/run", "/var/lib/nfs", "/proc/fs":
            shell(f"mount -n -t tmpfs none {directory}")
            self.addCleanup(shell, f"umount -n --lazy {directory}")
        # Without this file, the exportfs of Debian 11 takes the kernel for Linux 2.4.
        shell("mkdir /proc/fs/nfs; touch /proc/fs/nfs/filehandle")
        shell("touch /var/lib/nfs/etab; mkdir /run/data /run/other; ip link set lo up\n"
              "ip link add near type veth peer name far; ip address add 192.0.2.1/24 dev near\n"
              "ip link set near up; ip link set far up")
        self.addCleanup(shell, "ip link delete near")
        until(lambda: "state UP" in shell("ip link show near"))

    def expect(self, resource: Resource, action: str, code: int, reason: str = "") -> None:
        self.assertEqual(resource.run(action), code, f"{action}: {resource.said}")
        self.assertIn(reason, resource.said)


def path_without(program: str) -> str:
    """Returns a PATH with the tools of our agents, except for this one."""
    directory = tempfile.mkdtemp(dir="/run")
    for name in {"awk", "cat", "grep", "ip", "mkdir", "readlink", "rm", "sed"} - {program}:
        os.symlink(str(shutil.which(name)), f"{directory}/{name}")
    return directory


class NothingRuns(AgentTest):
    def cannot_start(self, agent: str, reason: str = "", **values: str) -> None:
        with self.subTest(agent, **values):
            resource = Resource(agent, **values)
            self.expect(resource, "monitor", NOT_RUNNING)
            self.expect(resource, "stop", OK)
            self.assertNotEqual(resource.run("start"), OK)
            self.assertIn(reason, resource.said)
            self.expect(resource, "monitor", NOT_RUNNING)
            self.expect(resource, "stop", OK)

    def test_required_values(self) -> None:
        for agent, values in (("file-share", {"fsid": "1"}), ("file-share", {"directory": "/run"}),
                              ("generic-application", {}), ("generic-script", {}),
                              ("generic-service", {}), ("ip-address", {}), ("network-name", {})):
            self.cannot_start(agent, **values)
            self.expect(Resource(agent, **values), "validate-all", CONFIGURED)

    def test_name_is_too_long_for_a_note(self) -> None:
        for agent in "group", "network-name", "generic-script", "ip-address":
            self.cannot_start(agent, OCF_RESOURCE_INSTANCE="r" * 250, name="a", script="/bin/true",
                              ip=ADDRESS)

    def test_service(self) -> None:
        reason = "systemd is not running"
        self.cannot_start("generic-service", reason, unit="web")
        self.cannot_start("generic-service", reason, unit="web", PATH=path_without("systemctl"))
        os.makedirs("/run/systemd/system")
        self.cannot_start("generic-service", reason, unit="web")

    def test_address(self) -> None:
        for address in "all", "10.0.0", "a b", "1::2::3", "/24", "fe80::7", "198.51.100.7":
            self.cannot_start("ip-address", ip=address)
        for values in ({"nic": "none0"}, {"nic": "near:a-label-too-long"}, {"cidr_netmask": "x"},
                       {"arp_count": "x"}, {"network_namespace": "none"}, {"OCF_ROOT": "/run/none"},
                       {"PATH": path_without("ip")}):
            self.cannot_start("ip-address", ip=ADDRESS, **values)
        self.assertIn("192.0.2.1/24", shell("ip address"))

    def test_script(self) -> None:
        for script in "/run/none", "/run/data", write("/run/text"):
            self.cannot_start("generic-script", script=script)
        for line in ("/bin/none", "/bin/sh\r", " /usr/bin/env none", "/usr/bin/env sh -e",
                     "/usr/bin/env -S none -e", "/run/data"):
            os.chmod(write("/run/script", f"#!{line}\n"), 0o755)
            with self.subTest(line):
                self.cannot_start("generic-script", "the interpreter", script="/run/script")
        write("/run/script", "#!/bin/sh\r\n")
        self.cannot_start("generic-script", "Windows line ends (CRLF)", script="/run/script")

    def test_application(self) -> None:
        for line in "/run/none", "'":
            self.cannot_start("generic-application", command_line=line, check_command="false")
        for name in "user", "directory", "stop_mode", "success_exit_codes", "wait_for_exit":
            self.cannot_start("generic-application", command_line="true", **{name: "no such"})

    def test_share(self) -> None:
        shell("exportfs -o fsid=0 192.0.2.9:/")
        for values in ({"directory": "/run/none"}, {"directory": "", "fsid": "0"}, {"fsid": "x y"},
                       {"options": "none"}, {"clientspec": "192.0.2.0/99"},
                       {"PATH": path_without("exportfs")}):
            self.cannot_start("file-share", **{"directory": "/run/data", "fsid": "1", **values})


class SomethingMayRun(AgentTest):
    def test_systemd_does_not_answer(self) -> None:
        os.makedirs("/run/systemd/system")
        with socket.socket(socket.AF_UNIX) as private:
            private.bind("/run/systemd/private")
        for action in "monitor", "stop":
            self.expect(Resource("generic-service", unit="web"), action, GENERIC)

    def test_script_fails_halfway(self) -> None:
        script = Resource("generic-script", script=write_script("/run/script", "/run/none"))
        self.expect(script, "start", GENERIC, "Online gave exit code 127")
        self.expect(script, "stop", GENERIC, "Terminate gave exit code 127")

    def test_address_cannot_be_listed(self) -> None:
        self.expect(Resource("ip-address", ip=ADDRESS), "start", OK)
        blind = Resource("ip-address", ip=ADDRESS, PATH=path_without("ip"), OCF_ROOT="/run/none")
        self.assertNotEqual(blind.run("stop"), OK)


class Application(AgentTest):
    def test_stop_leaves_no_file(self) -> None:
        """Nothing else removes them when Pacemaker's resource is deleted or renamed."""
        resource = Resource("generic-application", command_line="sleep infinity")
        for action in "start", "monitor", "stop":
            self.expect(resource, action, OK)
        self.assertEqual(os.listdir("/run/resource-agents"), [])


class LongErrors(AgentTest):
    """Pacemaker keeps 128 bytes of the last reason."""

    def reason(self, agent: str, **values: str) -> str:
        resource = PipedResource(agent, **values)
        self.expect(resource, "start", GENERIC)
        reason = resource.said.split("ocf-exit-reason:")[-1].splitlines()[0]
        self.expect(resource, "stop", OK)
        return reason

    def test_application(self) -> None:
        for size, words, values in ((5, "the command ended.* with exit code 3: ", {}),
                                    (45, "exit code 3: ", {}),
                                    (58, "the command .*", {"CLUSPORT_RESOURCE_NAME": "r"})):
            error = f"{'ü' * size}: in use"
            reason = self.reason("generic-application", command_line=f"echo {error}; exit 3",
                                 wait_for_exit="1", **values)
            self.assertRegex(reason, f"^{words}{error}$")

    def test_the_exit_code_and_both_ends_of_the_error_stay(self) -> None:
        for shift in "", "x", "xx":
            command = f"echo No such file: {shift}{'€' * 60}{shift}.conf; exit 3"
            script = write_script("/run/script", f"[ $1 != Online ] || {{ {command}; }}")
            for reason in self.reason("generic-application", command_line=command, wait_for_exit="1"), self.reason("generic-script", script=script):
                self.assertRegex(reason, rf"^exit code 3: No such file: {shift}€{{10,}}\.\.\.€{{10,}}{shift}\.conf$")
                self.assertLessEqual(len(reason.encode()), 128)

    def test_a_quoted_password_does_not_outlast_its_name(self) -> None:
        for size in 41, 45:  # the cut is in the name, and just before the quote
            error = f"""{'x ' * 50}password="Tr0ub4dor" {'y' * size}"""
            script = write_script("/run/script",
                                  f"[ $1 != Online ] || {{ echo '{error}'; exit 3; }}")
            for reason in (self.reason("generic-script", script=script),
                           self.reason("generic-application", command_line=f"{script} Online",
                                       wait_for_exit="1")):
                self.assertRegex(reason, rf'^exit code 3: [x ]+\.\.\." y{{{size}}}$')

    def test_script(self) -> None:
        for size, words in (5, "Online gave exit code 3: "), (100, "exit code 3: "):
            error = f"{'x' * size}: in use"
            script = write_script("/run/script", f"[ $1 != Online ] || {{ echo {error}; exit 3; }}")
            self.assertEqual(self.reason("generic-script", script=script), words + error)


class Script(AgentTest):
    def stop_after_failed_start(self, text: str, code: int, reason: str = "") -> None:
        for kind in Resource, PipedResource:
            with self.subTest(text, kind=kind.__name__):
                notes = tempfile.mkdtemp(dir="/run")
                script = kind("generic-script", script=write_script("/run/script", text),
                              HA_RSCTMP=notes)
                self.expect(script, "start", GENERIC, reason)
                script.run("monitor")
                self.expect(script, "stop", code)
                self.assertEqual(len(os.listdir(notes)), 0 if code == OK else 1)

    def test_script_understands_no_call(self) -> None:
        for text in ('echo "Usage: $0 up|down"; exit 1',
                     'echo "$1 is unknown; try start|stop" >&2; exit 2'):
            self.stop_after_failed_start(text, OK, "accept the argument Online")

    def test_script_may_have_understood_a_call(self) -> None:
        for first in ("exit 2", "echo disk usage: 100%; exit 2", "[ $1 != Online ] || exit 2",
                      "[ $1 != Online ] || echo mounted", "[ $1 != Offline ] || echo busy",
                      "[ $1 != Terminate ] || code=1", "[ $1 != LooksAlive ] || exit 0",
                      "grep -q; exit"):
            self.stop_after_failed_start(f"{first}; echo usage: $0; exit ${{code:-2}}", GENERIC)

    def test_daemon_keeps_the_output_open(self) -> None:
        write_script("/run/script", """case $1 in
            Online) sleep 1000 & echo $! >/run/pid ;;
            Offline) kill $(cat /run/pid) ;;
            esac""")
        script = PipedResource("generic-script", script="/run/script")
        for action in "start", "monitor", "stop":
            self.expect(script, action, OK)

    def test_timeout_that_kills_only_its_child(self) -> None:
        """The `timeout` of uutils has a process group, but sends no signal to it."""
        os.mkdir("/run/uutils")
        write_script("/run/uutils/timeout", f"""
            [ $1 = --preserve-status ] || exec setsid sh -c '"$0" --foreground "$@"; exit 124' {shutil.which("timeout")} "$@"
            exec setsid {shutil.which("timeout")} --foreground "$@" """)
        self.test_hung_offline_gets_its_terminate(PATH="/run/uutils:" + os.environ["PATH"])

    def test_hung_offline_gets_its_terminate(self, **variables: str) -> None:
        """Terminate gets the lock only when the processes of Offline are gone."""
        write_script("/run/script", """trap '' TERM; echo $1 >/run/last
            case $1 in
            Offline) flock /run/held sleep 1000 ;;
            Terminate) flock /run/held true ;;
            esac""")
        script = Resource("generic-script", script="/run/script", CRM_meta_timeout="500",
                          **variables)
        self.expect(script, "start", OK)
        self.expect(script, "stop", OK, "Offline did not finish within 0.400 s")
        self.assertEqual(read("/run/last"), "Terminate\n")
        self.expect(script, "monitor", NOT_RUNNING)


class Address(AgentTest):
    def setUp(self) -> None:
        super().setUp()
        self.address = Resource("ip-address", ip=ADDRESS)
        self.expect(self.address, "start", OK)

    def expect_removal(self) -> None:
        self.expect(self.address, "stop", OK)
        self.assertEqual(shell("ip -4 -brief address show near").split()[2:], ["192.0.2.1/24"])

    def test_link_is_down(self) -> None:
        shell("ip link set near down")
        self.expect(self.address, "monitor", GENERIC, "near is down")
        self.expect_removal()
        shell("ip link set near up")
        self.expect(self.address, "start", OK)

    def test_later_address_of_the_subnet_stays(self) -> None:
        shell("echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries")
        first = Resource("ip-address", ip="198.51.100.1/24", nic="far")
        self.expect(first, "start", OK)
        shell("ip address add 198.51.100.2/24 dev far")
        self.expect(first, "stop", OK)
        self.assertEqual(shell("ip -4 -brief address show far").split()[2:], ["198.51.100.2/24"])

    def test_stock_agent_is_gone(self) -> None:
        self.address.variables["OCF_ROOT"] = "/run/none"
        self.expect_removal()

    def test_no_carrier(self) -> None:
        """The stand-in ignores the link, as the stock agent does before version 4.17."""
        os.makedirs("/run/resource.d/heartbeat")
        write_script("/run/resource.d/heartbeat/IPaddr2", "true")
        self.address.variables["OCF_ROOT"] = "/run"
        self.expect(self.address, "monitor", OK)
        shell("ip link set far down")
        until(lambda: "NO-CARRIER" in shell("ip link show near"))
        self.address.variables["OCF_RESKEY_CRM_meta_interval"] = "10000"
        self.expect(self.address, "monitor", NOT_RUNNING, "near has no carrier")
        self.expect_removal()
        self.expect(self.address, "start", GENERIC, "near has no carrier")

    def test_address_stays(self) -> None:
        write_script("/run/ip", f'case $* in *delete*) ;; *) {shutil.which("ip")} "$@" ;; esac')
        self.address.variables.update(PATH=f"/run:{os.environ['PATH']}", OCF_ROOT="/run/none")
        self.expect(self.address, "stop", GENERIC, f"still has {ADDRESS}")


class Share(AgentTest):
    def start(self, clients: str, name: str = "r", fsid: str = "1") -> Resource:
        share = Resource("file-share", directory="/run/data", fsid=fsid, clientspec=clients,
                         OCF_RESOURCE_INSTANCE=name)
        self.expect(share, "monitor", NOT_RUNNING)
        self.expect(share, "start", OK)
        return share

    @staticmethod
    def exports() -> list[str]:
        return sorted(read("/var/lib/nfs/etab").splitlines())

    def test_no_server(self) -> None:
        share = self.start("*")
        self.expect(share, "monitor", DEGRADED, "no NFS server runs")
        os.mkdir("/proc/fs/nfsd")
        for threads, code in ("0", DEGRADED), ("8", OK):
            write("/proc/fs/nfsd/threads", threads + "\n")
            self.expect(share, "monitor", code)

    def test_exports_of_others_stay(self) -> None:
        shell("exportfs -o fsid=1 192.0.2.8:/run/data; exportfs -o rw,async 192.0.2.9:/run/data")
        self.start("198.51.100.0/24", "sibling")
        before = self.exports()
        self.expect(self.start("192.0.2.9 *"), "stop", OK)
        self.assertEqual(self.exports(), before)

    def test_another_directory_gets_the_same_id(self) -> None:
        share = self.start("*")
        shell("exportfs -o fsid=1 192.0.2.8:/run/other")
        self.expect(share, "stop", OK)
        self.assertEqual([line.split()[0] for line in self.exports()], ["/run/other"])

    def test_stopped_share_does_not_come_back(self) -> None:
        for share in self.start("*"), self.start("*", "second", "2"):
            self.expect(share, "stop", OK)
        self.assertEqual(self.exports(), [])

    def test_last_share_of_a_file_system_releases_the_locks(self) -> None:
        unlock = "/proc/fs/nfsd/unlock_filesystem"
        shell(f"mkdir /proc/fs/nfsd; touch {unlock}; mount -n -t tmpfs none /run/other")
        apart = Resource("file-share", directory="/run/other", fsid="3", clientspec="*",
                         OCF_RESOURCE_INSTANCE="apart")
        self.expect(apart, "start", OK)
        shares = self.start("192.0.2.8"), self.start("192.0.2.9", "second", "2")
        for share, unlocked in zip(shares, ("", "/run/data\n")):
            self.expect(share, "stop", OK)
            self.assertEqual(read(unlock), unlocked)

    def test_link_leads_elsewhere_at_the_stop(self) -> None:
        os.symlink("/run/data", "/run/current")
        share = Resource("file-share", directory="/run/current", fsid="1")
        self.expect(share, "start", OK)
        shell("ln -sfn /run /run/current")
        self.expect(share, "stop", OK)
        self.assertEqual(self.exports(), [])

    def test_stop_finds_its_exports(self) -> None:
        """Release 1.2.0 wrote no notes."""
        shell("touch /run/hosts; mount -n --bind /run/hosts /etc/hosts")
        self.addCleanup(shell, "umount -n /etc/hosts")
        for change in "rm /run/resource-agents/*", ": >/run/hosts", "rmdir /run/data":
            with self.subTest(change):
                write("/run/hosts", "192.0.2.8 host.example alias\n")
                share = self.start("alias 2001:DB8:0::1 [2001:db8::]/32 10.0.0.0/255.0.0.0 @all")
                shell(change)
                self.expect(share, "monitor", DEGRADED)
                self.expect(share, "stop", OK)
                self.assertEqual(self.exports(), [])


if __name__ == "__main__":
    need("exportfs", "ip")
    enter_namespaces("--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child")
    main()
