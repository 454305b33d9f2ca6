#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Debian's common servers run by their obvious names, and so does the container of
docs/FIRST-STEPS.md. They get through restarts, upgrades and reboots, each on a machine of its own:
tests/install/test_servers.py BUILD
`test_servers.py --prepare` first installs them into a fresh Debian, which needs the network."""

import glob
import itertools
import json
import os
import re
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import debian_machine
from files import read, shell, write, write_script
from harness import LIMIT, SOURCE, main, skip, until
from loops import Loop, isolate_disks

# These are the units, their packages, and commands that succeed if the server answers.
SERVERS = {
    "postgresql": ("postgresql", "pg_isready"),
    "mariadb": ("mariadb-server", "mariadb --execute 'SELECT 1'"),
    "redis-server": ("redis-server", "redis-cli ping | grep PONG"),
    "nginx": ("nginx", "curl --fail --head localhost"),
    "apache2": ("apache2", "curl --fail --head localhost"),
    "haproxy": ("haproxy", "echo show info | socat -t 9 - /run/haproxy/admin.sock | grep Uptime"),
    "postfix": ("postfix", "curl smtp://localhost --request NOOP"),
    "memcached": ("memcached", "echo version | socat -t 9 - TCP:127.0.0.1:11211 | grep VERSION"),
    "smbd": ("samba", "smbclient --no-pass --list localhost"),
    "mosquitto": ("mosquitto", "mosquitto_pub --topic a --message b --qos 1"),
}
REINSTALLED = ("postgresql", "nginx")
TOOLS = "systemd-sysv dbus runc busybox-static curl socat smbclient mosquitto-clients"
PACKAGES = " ".join(package for package, _ in SERVERS.values())
# Only podman comes with what it recommends, since its options need some of that.
APT = f"""export DEBIAN_FRONTEND=noninteractive
apt-get install -y -qq $options --no-install-recommends {TOOLS} {PACKAGES}
apt-get install -y -qq $options podman
"""
DOWNLOAD = f"""apt-get update -qq; options=--download-only; {APT}
mkdir -p /var/packages; cd /var/packages; rm -f ./*.deb; chown _apt .
apt-get download -qq nginx "$(apt-cache depends postgresql | grep -o 'postgresql-[0-9][0-9]*')"
"""
# The first steps tell users to disable the server's unit. The other units would count as its
# processes. Sockets stay as the packages leave them.
INSTALL = f"""printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
{APT}
rm /usr/sbin/policy-rc.d
systemctl --quiet disable {" ".join(SERVERS)}
systemctl --quiet disable nmbd samba-ad-dc logd podman podman-restart podman-auto-update
"""
# This prints the server's processes, oldest first: all that are not the machine's or the test's.
PROCESSES = r"""ps -e --no-headers --sort pid -o pid,stat,cgroup:200,args | tr -s ' ' | awk '
    $2 ~ /^Z/ || $3 ~ /0::.(login|init.scope)$|mount$/ { next }
    $3 !~ /\/(systemd-[a-z-]*|dbus|clusportd|clusport-notify@mail).service$/ || $4 ~ /(podman|conmon)$/'"""
# A neighbour of the server notes what it finds when it has to stop. The client takes its time, so
# that a server which does not wait for it is gone by then.
NEIGHBOUR = """stop() {
    trap '' TERM
    rm /run/$1
    [ "$1" = base ] || sleep 2
    server='is gone' left=$(processes)
    [ -z "$left" ] || server="has processes ($left)"
    ! answers >/dev/null 2>&1 || server=answers
    mountpoint -q /srv/data && disk=mounted || disk=gone
    echo "$1: the server $server, the disk is $disk" >>/var/log/stops
    exit 0
}
trap 'stop $1' TERM
touch /run/$1
while :; do sleep 60 & wait; done"""
# The machine may itself be in a container: without controllers for its cgroups, and without the
# right to raise limits, which crun needs.
PODMAN = """[containers]
pids_limit = 0
default_ulimits = []
[engine]
runtime = "runc"
"""
# As most scripts, the image's command has no handler for SIGTERM.
IMAGE = """mkdir -p /tmp/image/bin
cd /tmp/image
cp /bin/busybox bin
chroot . /bin/busybox --install -s /bin
printf '#!/bin/sh\\nhttpd -f -h /bin\\nexit 1\\n' >bin/serve
chmod +x bin/serve
tar -cf ../image.tar .
podman import --change ENV=PATH=/bin --change CMD=serve ../image.tar """
# The notifier mails to a directory.
SENDMAIL = 'mail=$(mktemp); cat >"$mail"; mv "$mail" /var/log/mails'
NOTIFIER = """mkdir -p /var/log/mails
(umask 077; echo MAIL=root >/etc/default/clusport-notify)
systemctl enable --now clusport-notify@mail"""
# dpkg sets this package up after the server's, and takes a minute for it.
SLOW_PACKAGE = """mkdir -p /tmp/slow/DEBIAN; cd /tmp/slow
printf '%s\\n' 'Package: slow' 'Version: 1' 'Architecture: all' 'Description: a test' >DEBIAN/control
echo 'Maintainer: Nobody <nobody@example.org>' >>DEBIAN/control
echo "Depends: $(dpkg-deb --field /var/packages/postgresql*.deb Package)" >>DEBIAN/control
printf '#!/bin/sh\\ntouch /run/slow; sleep 60; rm /run/slow\\n' >DEBIAN/postinst
chmod +x DEBIAN/postinst
dpkg-deb --build . /var/packages/slow.deb"""
REINSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -y --reinstall"
BACK_WITHIN_S = 20  # a few seconds, on a busy machine
CLEAN_STOP = ["client: the server answers, the disk is mounted",
              "base: the server is gone, the disk is mounted"]


class Servers(unittest.TestCase):
    """A group has a disk, a base program, the server and a client. Each depends on the former."""

    def setUp(self):
        self.machine = debian_machine.DebianMachine()
        self.addCleanup(self.machine.close)
        self.install("processes", PROCESSES)
        self.install("neighbour", NEIGHBOUR)
        self.machine.boot()
        self.done("systemctl enable --now clusportd")

    def install(self, name, script):
        write_script(f"{self.machine.root}/usr/local/bin/{name}", script)

    def done(self, script):
        """Returns the output and the errors of a script that must succeed."""
        result = self.machine.run(script)
        self.assertEqual(result.returncode, 0, f"{script}\n{result.stdout}")
        return result.stdout

    def wait_for(self, condition, what):
        until(condition, lambda: f"{what}\n{self.machine.run('processes; clusport status').stdout}"
              + self.machine.journal("--lines=30"))

    def processes(self):
        return self.done("processes").splitlines()

    def pids(self):
        return [line.split()[0] for line in self.processes()]

    def note(self):
        resources = json.loads(self.done("clusport status --format json"))["resources"]
        return next(each["detail"] for each in resources if each["name"] == self.server)

    def add_neighbours(self):
        image = f"{self.machine.directory}/disk"
        shell(f"truncate -s 16M {image}; mkfs.ext4 -q {image}")
        disk = Loop(image)
        self.addCleanup(disk.close)
        self.machine.add_device(disk.path)
        self.done(f"""add() {{ clusport resource create --group {self.group} "$@"; }}
            add disk --type 'Physical Disk' Device={disk.path} Directory=/srv/data
            for name in base client; do
                add $name --type 'Generic Application' "CommandLine=neighbour $name" \\
                    "CheckCommand=test -e /run/$name"
            done
            clusport resource depend base disk
            clusport resource depend {self.server} base
            clusport resource depend client {self.server}""")

    def await_server(self):
        self.wait_for(lambda: self.machine.run("answers").returncode == 0, "the server's answer")
        self.done(f"clusport wait --for state=online group {self.group} --timeout 50s")

    def start(self):
        self.done(f"clusport group online {self.group} --wait")
        self.await_server()

    def stop(self):
        self.done(f"clusport group offline {self.group} --wait")

    def assert_clean(self, stop):
        stops = write(f"{self.machine.root}/var/log/stops")
        stop()
        self.assertEqual(read(stops).splitlines(), CLEAN_STOP, self.machine.journal("--lines=60"))

    def check_stops(self):
        with self.subTest("offline"):
            self.assert_clean(self.stop)
            self.assertEqual(self.processes(), [])
        self.start()
        with self.subTest("shutdown"):
            self.assert_clean(self.machine.shut_down)
            self.assertNotIn("ordering cycle", self.machine.journal())
        self.machine.boot()
        self.await_server()

    def start_notifier(self):
        self.canaries = itertools.count(1)
        self.install("sendmail", SENDMAIL)
        self.done(NOTIFIER)
        # At its first start it tells of no failure that is already over.
        self.wait_for(lambda: "incident." in self.done("clusport ports --format json"),
                      "the notifier's port")

    def take_mails(self):
        """Returns the mails since the last call. A new group fails, so that the notifier has
        certainly told of all earlier events when it has told of that."""
        def mails():
            return [read(path) for path in glob.glob(f"{self.machine.root}/var/log/mails/*")]
        name = f"canary{next(self.canaries)}"
        self.done(f"""clusport group create {name}
            clusport resource create {name} --group {name} --type ocf:heartbeat:Dummy
            clusport group online {name} --wait
            clusport resource fail {name}""")
        self.wait_for(lambda: name in "".join(mails()),
                      f"the mail about {name}")
        found = mails()
        self.done("rm /var/log/mails/*")
        return found

    def assert_nobody_was_paged(self):
        for mail in self.take_mails():
            self.assertRegex(mail, "Subject: .*canary")
            self.assertNotRegex(mail, rf"\b({self.group}|{self.server})\b")

    def check_renewal(self, command):
        old = set(self.pids())
        self.done(command)
        self.wait_for(lambda: old.isdisjoint(self.pids()), f"a new server after {command}")
        self.await_server()

    def check_routine(self, unit):
        """The administrator restarts the server, apt replaces it, and the machine reboots."""
        self.start_notifier()
        self.check_renewal(f"systemctl restart {unit}")
        self.take_mails()
        if unit in REINSTALLED:
            self.check_renewal(f"{REINSTALL} /var/packages/{unit}*.deb")
            program = self.done(f"readlink /proc/{self.pids()[0]}/exe")
            self.assertNotIn("deleted", program, "the server runs its former binary")
            self.assert_nobody_was_paged()
        self.machine.shut_down()
        self.machine.boot()
        self.await_server()
        self.assert_nobody_was_paged()

    def check_kill(self, pid):
        old = set(self.pids())
        self.done(f"kill -KILL {pid}")
        # The children of a killed server can still answer.
        self.wait_for(lambda: old.isdisjoint(self.pids()), "the end of the killed server")
        self.await_server()

    def check_sockets(self, unit):
        """Any client would start the server through its socket, so the user must learn of it."""
        for socket in self.done(f"systemctl show --value --property TriggeredBy {unit}").split():
            with self.subTest(socket):
                self.assertIn(socket, self.machine.run("clusport check").stdout)
            self.done(f"systemctl disable --now {socket}")

    def try_server(self, unit):
        self.group, self.server = "g", "server"
        self.install("answers", SERVERS[unit][1])
        self.done(f"""clusport group create g
            clusport resource create server --group g --type 'Generic Service' \\
                ServiceName={unit}""")
        self.add_neighbours()
        self.check_sockets(unit)
        self.assertEqual(self.processes(), [])
        self.start()
        self.assertFalse(self.note())
        self.check_stops()
        self.check_routine(unit)
        self.check_kill(self.pids()[0])
        self.stop()
        self.assertEqual(self.processes(), [])

    def test_database_is_back_before_apt_ends(self):
        """After a boot nothing has started postgresql.service, so the package starts no server."""
        self.group, self.server = "g", "server"
        self.install("answers", SERVERS["postgresql"][1])
        self.done(SLOW_PACKAGE)
        self.done("""clusport group create g
            clusport resource create server --group g --type 'Generic Service' \\
                "ServiceName=postgresql@$(ls /etc/postgresql)-main" """)
        self.add_neighbours()
        self.start()
        self.start_notifier()
        self.machine.shut_down()
        self.machine.boot()
        self.await_server()
        old = set(self.pids())
        with ThreadPoolExecutor() as pool:
            apt = pool.submit(self.machine.run, f"{REINSTALL} /var/packages/postgresql*.deb "
                              "/var/packages/slow.deb", 5 * LIMIT)
            until(lambda: apt.done() or self.machine.run("test -e /run/slow").returncode == 0,
                  "the set-up of the server's package", 3 * LIMIT)
            began = time.monotonic()
            self.await_server()
            took = time.monotonic() - began
            print(f"the database was back {took:.1f} s after its set-up", file=sys.stderr)
            self.assertLess(took, BACK_WITHIN_S)
            self.assertFalse(apt.done() and apt.result().stdout, "apt has ended too early")
            self.assertEqual(apt.result().returncode, 0, apt.result().stdout)
        self.assertTrue(old.isdisjoint(self.pids()), "the server was not restarted")
        self.assertNotIn("deleted", self.done(f"readlink /proc/{self.pids()[0]}/exe"))
        self.assert_nobody_was_paged()

    def test_podman(self):
        section = read(f"{SOURCE}/docs/FIRST-STEPS.md").split("\n## A container\n")[1]
        recipe = re.search(r"```sh\n(.*?)```", section, re.S)[1]
        self.group, self.server = (re.search(rf"{kind} create (\S+)", recipe)[1]
                                   for kind in ("group", "resource"))
        write(f"{self.machine.root}/etc/containers/containers.conf", PODMAN)
        self.done(IMAGE + re.search(r"an image named `(.*?)`", section)[1])
        self.install("answers", 'nsenter -n -t "$(pgrep -xo httpd)" curl --fail localhost/serve')

        self.assertNotIn("warning", self.done(recipe).lower())
        self.await_server()
        self.stop()
        self.add_neighbours()
        self.start()
        self.check_stops()
        for program in "httpd", "podman", "conmon":
            self.check_kill(self.done(f"pgrep --oldest --exact {program}").strip())
        self.stop()
        self.assertEqual(self.processes(), [])


for name in SERVERS:
    setattr(Servers, "test_" + name.replace("-", "_"),
            lambda self, unit=name: self.try_server(unit))


if __name__ == "__main__":
    if sys.argv[1:] == ["--prepare"]:
        debian_machine.prepare(DOWNLOAD, INSTALL)
        sys.exit(0)
    if not os.path.exists(debian_machine.PREPARED):
        skip(f"this test needs the system that `{sys.argv[0]} --prepare` makes")
    debian_machine.own_cgroup()
    isolate_disks()
    main()
