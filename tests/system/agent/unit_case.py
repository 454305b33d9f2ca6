# SPDX-License-Identifier: MIT
"""Base classes for tests of a resource's unit, with a real systemd and a real dpkg."""

import fcntl
import glob
import os
import shutil
import signal
import subprocess
from typing import IO, Any

import machine
from commands import CliTest
from files import read, write, write_script
from harness import BUILD, CLUSPORTD, SOURCE, until

OVERRIDE = f"""[Service]
ExecStart=
ExecStart={CLUSPORTD} --types {SOURCE}/agents/types --networks '' \\
    --ocf-path {BUILD}/agents:/usr/lib/ocf/resource.d
"""
SERVER = "echo {version} >>/srv/runs; exec sleep infinity"
# `/srv/gate NAME` notes that it runs, and ends when the test lets it.
GATE = 'touch "/srv/$1.waits"; until [ -e "/srv/$1.open" ]; do sleep 0.05; done'
WAITS_FOR_APT = "it waits for apt or dpkg"


class UnitTest(CliTest):
    """The resource `app` has the unit `server`, which runs /srv/server. `front` depends on it."""

    @classmethod
    def setUpClass(cls) -> None:
        for unit in "clusportd.service", "clusportd.socket":
            machine.write_unit(unit, read(f"{BUILD}/packaging/{unit}"))
        machine.write_unit("clusportd.service.d/test.conf", OVERRIDE)
        write_script("/srv/gate", GATE)

    def boot(self) -> None:
        self.machine = machine.Machine()
        self.machine.boot()
        self.machine.start("clusportd")

    def setUp(self) -> None:
        for path in glob.glob("/srv/*.open") + glob.glob("/srv/*.waits"):
            os.remove(path)
        write("/srv/runs", "")
        write_script("/srv/server", SERVER.format(version=1))
        self.boot()
        self.addCleanup(lambda: self.machine.shut_down())
        self.group = self.id().rsplit(".test_")[-1]
        self.do(f"group create {self.group}",
                f"resource create app --group {self.group} --type 'Generic Service'"
                " ServiceName=server",
                f"resource create front --group {self.group} --type ocf:heartbeat:Dummy",
                "resource depend front app",
                "resource set app --common LooksAlivePollInterval=200ms")
        self.addCleanup(self.done, "group", "delete", self.group, "--recursive")

    def define(self, *lines: str, unit: str = "") -> None:
        start = [] if any(x.startswith("ExecStart=") for x in lines) else ["ExecStart=/srv/server"]
        machine.write_unit("server.service",
                           "\n".join(["[Unit]", unit, "[Service]", *start, *lines, ""]))
        self.systemctl("daemon-reload")

    def serve(self, *lines: str, unit: str = "") -> None:
        self.define(*lines, unit=unit)
        self.done("group", "online", self.group, "--wait")
        until(self.runs, "the server")
        self.since = self.revision()

    def systemctl(self, *arguments: str) -> str:
        result = machine.systemctl(*arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout.strip()

    def unit_property(self, name: str) -> str:
        return self.systemctl("show", "--value", "--property", name, "server")

    def runs(self) -> list[str]:
        return read("/srv/runs").split()

    def states(self, name: str = "app") -> list[str]:
        events = self.history("--filter", "resource.state", since=self.since)
        return [e["new"] for e in events if e["name"] == name]

    def incidents(self) -> list[bool]:
        """Returns whether each incident of the group was planned."""
        return [i["planned"] for i in self.json("history", self.group)["incidents"]]

    def await_note(self, text: str) -> None:
        until(lambda: text in self.done("resource", "show", "app"),
              lambda: f"{text!r} in {self.done('resource', 'show', 'app')}")

    def await_recovery(self) -> None:
        until(lambda: self.states("front")[-1:] == ["Online"], self.states_and_status)

    def states_and_status(self) -> str:
        return f"the recovery: {self.states()}\n{self.done('status')}"

    def await_gate(self, name: str) -> None:
        until(lambda: os.path.exists(f"/srv/{name}.waits"), name)

    def open_gate(self, name: str) -> None:
        write(f"/srv/{name}.open", "")

    def urgencies(self) -> list[bool]:
        """Returns whether each problem of the group pages at once."""
        return [each["urgent"] for each in self.json("status")["problems"]
                if each["name"] == self.group]

    def add_slow_dependent(self) -> None:
        machine.write_unit("slow.service",
                           "[Service]\nExecStart=sleep infinity\nExecStop=/srv/gate slow\n")
        self.do(f"resource create slow --group {self.group} --type 'Generic Service'"
                " ServiceName=slow", "resource depend slow app")
        self.addCleanup(self.open_gate, "slow")

    def pass_time(self) -> None:
        """Lets the job of another unit take as long as several checks, or looks of a wait."""
        machine.write_unit("pause.service", "[Service]\nType=oneshot\nExecStart=sleep 3\n")
        self.systemctl("start", "pause")

    def crash(self) -> None:
        os.kill(int(self.unit_property("MainPID")), signal.SIGKILL)


class PackageTest(UnitTest):
    def setUp(self) -> None:
        if not shutil.which("dpkg"):
            self.skipTest("this test needs dpkg")
        super().setUp()

    def build(self, name: str, version: int = 1, fields: str = "", architecture: str = "all",
              unit: str = "", **scripts: str) -> str:
        root = f"/srv/{name}.d"
        shutil.rmtree(root, ignore_errors=True)
        os.makedirs(f"{root}/DEBIAN")
        write(f"{root}/DEBIAN/control",
              f"Package: {name}\nVersion: {version}\nArchitecture: {architecture}\n"
              f"Description: a test\nMaintainer: Nobody <nobody@example.org>\n{fields}")
        if unit:
            os.makedirs(f"{root}/opt/{name}")
            write(f"{root}/opt/{name}/{unit}", "")
        for script, text in scripts.items():
            write_script(f"{root}/DEBIAN/{script}", text)
        subprocess.run(["dpkg-deb", "--build", root, f"/srv/{name}.deb"], check=True,
                       stdout=subprocess.DEVNULL)
        return f"/srv/{name}.deb"

    def dpkg(self, *arguments: str) -> None:
        subprocess.run(["dpkg", "--force-architecture", *arguments], check=True,
                       capture_output=True)

    def unpack(self, name: str, **details: Any) -> None:
        self.dpkg("--unpack", self.build(name, **details))
        self.addCleanup(self.dpkg, "--purge", name)

    def replace_query(self, script: str) -> None:
        os.rename("/usr/bin/dpkg-query", "/usr/bin/dpkg-query.real")
        self.addCleanup(os.rename, "/usr/bin/dpkg-query.real", "/usr/bin/dpkg-query")
        write_script("/usr/bin/dpkg-query", script)

    def hold_lock(self) -> IO[str]:
        """Locks the copy of the file that only this test sees."""
        lock = open("/var/lib/dpkg/lock-frontend", "w")
        self.addCleanup(lock.close)
        fcntl.lockf(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return lock
