#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""An ordinary user runs the installed clusport-lab: test_lab.py BUILD [TEST...]. tests/cluster has labs of root."""

import glob
import os
import random
import shutil
import signal
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from files import read, shell, write
from harness import BUILD, LIMIT, SOURCE, main, need, skip, until
from namespaces import enter_namespaces

USER = {"user": "daemon", "group": "daemon", "extra_groups": [], "umask": 0o002, "cwd": "/", "text": True}
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "CLUSPORT_CLUSTER": "real.invalid", "CLUSPORT_SOCKET": "/nowhere"}
NAME = f"user-{random.getrandbits(32)}"
IDS = "daemon:200000:65536\n"
APPLICATION = """clusport group create mine
clusport resource create app --group mine --type 'Generic Application' CommandLine='clusport watch'
clusport group online mine --wait
"""
DISK = """/mnt/physical_disk | {
    read -r waiting
    clusport group create storage
    clusport resource create data --group storage --type 'Physical Disk' Device=/dev/none Directory=/srv/data
    clusport wait --for state=online resource data --timeout 60s || :
    pkill -P $$ -x physical_disk
    cat
}
"""
OWN_AGENT = """clusport group create work
clusport resource create worker --group work --type ocf:acme:worker
clusport group online work --wait --timeout 60s
"""
RESTARTS = f"""import clusport
with clusport.Lab() as lab:
    lab.kill("node1", wait=True)
    lab.start("node1")
    lab.run("node1", "sh", "-ec", {APPLICATION!r} + "setsid -f env -i sleep 1000")
    lab.kill("node1")
    lab.start("node1")
"""
EXAMPLES = "/usr/share/clusport-lab"


def setUpModule():
    root = unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="clusport-installed-"))
    shell(f"meson install -C {BUILD} --no-rebuild --quiet --destdir {root}")
    if not os.path.exists(root + "/usr/bin/clusport-lab"):
        skip("this build is not for /usr")
    for name in "physical_disk.c", "failover_test.c":
        shutil.copy(f"{SOURCE}/examples/{name}", root)
    write(root + "/ids", IDS)
    shell(f"""chmod a+rX {root} {root}/*; mount -t overlay -o lowerdir={root}/usr:/usr overlay /usr; mount --bind {root} /mnt; cd /mnt
              # Nodes put overlays on these two. In a container that would be the third in a stack, which Linux refuses.
              for each in /usr/sbin /usr/lib/ocf; do cp -a $each .; mount --bind $(basename $each) $each; done
              mount --bind ids /etc/subuid; mount --bind ids /etc/subgid
              for each in physical_disk failover_test; do cc $each.c -o $each $(pkg-config --cflags --libs clusapi); done""")


def spawn(*arguments, **options):
    return subprocess.Popen(["clusport-lab", *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            start_new_session=True, **{**USER, "env": ENVIRONMENT, **options})


def outcome(*arguments, **options):
    with spawn(*arguments, **options) as process:
        said = process.communicate(timeout=6 * LIMIT)[0]
    return process.returncode, said


def list_remains():
    """This test has process ids of its own, so all processes of other users are those of its labs."""
    processes = shell("ps -N -u root -o stat=,args= | sed /^Z/d").splitlines()
    return processes + glob.glob(f"/tmp/*{NAME}*") + glob.glob(f"/dev/shm/*{NAME}*")


class LabTest(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        shutil.chown(self.home, "daemon", "daemon")

    def as_user(self, *command, code=0):
        done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, timeout=6 * LIMIT,
                              **{**USER, "cwd": self.home})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def pytest(self, path, code=0):
        return self.as_user("python3", "-m", "pytest", "-p", "no:cacheprovider", path, code=code)

    def create_agent(self):
        self.as_user("install", "-Dm770", "/usr/lib/ocf/resource.d/heartbeat/Dummy",
                     "my agents/acme/worker")
        return "--agents=my agents"

    def tearDown(self):
        until(lambda: not list_remains(), lambda: f"the end of {list_remains()}")

    def run_script(self, script, *options, code=0):
        result, said = outcome("--name", NAME, "run", *options, "--", "sh", "-ec", script,
                               cwd=self.home)
        self.assertEqual(result, code, said)
        self.assertEqual(list_remains(), [])
        return said


class Embedded(LabTest):
    def test_status_of_the_command(self):
        self.assertIn("mine Online", self.run_script(APPLICATION + "clusport-lab kill node1; clusport-lab start node1\n"
                                                     "setsid env -i sleep 1000 & exit 7", code=7))
        self.run_script("kill -KILL $$", code=137)
        self.run_script("kill -INT $$", code=-signal.SIGINT)
        self.assertEqual([outcome("run", "--", program, umask=0o277)[0] for program in ("no-such-program", "a=b", "")], [127] * 3)

    def test_slips_leave_the_lab_alone(self):
        self.assertIn("node1 is paused", self.run_script("clusport-lab down --help; clusport-lab down node1 || clusport-lab pause node1\n"
                                                         "clusport-lab status"))

    def test_mounts_of_root_end_with_the_lab(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        shell("mount -t tmpfs tmpfs /run")  # the stock agent writes there
        self.addCleanup(shell, "umount /run")
        for end in "true", "clusport-lab kill node1; clusport-lab down":
            code, said = outcome("run", "sh", "-ec", f"""clusport group create storage
                clusport resource create data --group storage --type 'Physical Disk' Device=tmpfs FSType=tmpfs Directory={folder}
                clusport group online storage --wait; mountpoint {folder}; {end}""", user=None, group=None)
            self.assertEqual((code, os.path.ismount(folder)), (0, False), said)

    def test_resources_find_the_lab(self):
        self.run_script(APPLICATION + "timeout 60 sh -c 'until clusport ports --format json | grep -q pid; do :; done'")

    def test_loop_of_the_example(self):
        self.assertRegex(self.run_script(DISK), "(?s)stand-in.*data online.*data is a disk")

    def test_any_signal_ends_all(self):
        def kill_keeper(pid, number):
            os.kill(int(shell(f"pgrep -P {pid}")), number)
        for kill, number in ((os.kill, signal.SIGTERM), (os.kill, signal.SIGKILL), (os.killpg, signal.SIGKILL), (kill_keeper, signal.SIGKILL)):
            with spawn("--name", NAME, "run", "sh", "-c", APPLICATION + "echo ready; sleep 1000") as process:
                self.assertIn("ready\n", process.stdout)
                kill(process.pid, number)
                self.assertIn(process.wait(LIMIT), (128 + number, -number))
                self.tearDown()

    def test_what_python_starts_ends_with_the_lab(self):
        self.as_user("python3", "-c", RESTARTS)
        self.assertEqual(list_remains(), [])
        self.as_user("python3", "-c", RESTARTS + "    import os; os.kill(os.getpid(), 9)", code=-9)

    def test_own_agent_and_kept_logs(self):
        self.run_script(OWN_AGENT + "exit 3", self.create_agent(), "--keep-logs", "kept", code=3)
        self.assertIn("ocf:acme:worker", self.as_user("cat", "kept/node1/status.txt"))
        self.assertEqual(self.as_user("find", "kept", "-mindepth", "1", "-maxdepth", "1",
                                      "-perm", "/077"), "")
        self.run_script("clusport-lab kill node1", "--keep-logs", "kept")
        self.assertEqual(self.as_user("ls", "kept/node1"), "log\n")
        self.assertIn("node1 is off\n  killed by", self.as_user("cat", "kept/clusport-lab.txt"))

    def test_wrong_directories(self):
        self.create_agent()
        self.as_user("mkdir", "node1")
        for option, error in (("--keep-logs=.", "node1 is not from a lab"),
                              ("--keep-logs=/mnt", "cannot write"),
                              ("--keep-logs", "needs a directory"),
                              ("--agents=missing", "needs a directory"),
                              ("--agents=my agents/acme", "has no agent")):
            self.assertIn(error, self.run_script("true", option, code=125))

    def test_planted_folder_is_refused(self):
        own, link = self.enterContext(tempfile.TemporaryDirectory()), f"/tmp/clusport-lab-{NAME}"
        shutil.chown(own, "daemon")
        for plant, remove in (lambda: os.symlink(own, link), os.remove), (lambda: os.mkdir(link), os.rmdir):
            plant()
            said = [outcome("--name", NAME, *command)[1] for command in (["run", "true"], ["down"], ["node1", "true"])]
            remove(link)
            self.assertEqual([text for text in said if "not a private folder of yours" not in text], [])

    def test_failed_start_is_told_once(self):
        result, said = outcome("--name", NAME, "run", "true", env={**ENVIRONMENT, "CLUSPORT_LAB_OPTIONS": "--no-such-option"})
        self.assertEqual((result, said.count("clusportd does not start")), (125, 1), said)

    def test_python3_is_too_old(self):
        """As on SLE 15. This Python 3.6 runs no program."""
        # Links stand in for /usr/bin, because a container allows no further overlay.
        shell("""mkdir -m 755 /mnt/bin /mnt/real; mount --bind /usr/bin /mnt/real; cd /mnt/bin
                 find /mnt/real -mindepth 1 -type l -exec cp -Pt . {} + -o -exec ln -st . {} +
                 ln -sf /mnt/real/$(basename $(realpath /usr/bin/python3)) python3.11
                 cp --remove-destination /bin/false python3.6; ln -sf python3.6 python3
                 mount --bind /mnt/bin /usr/bin""")
        self.addCleanup(shell, "umount --lazy /usr/bin /mnt/real")
        self.run_script("clusport status")

    def test_what_is_missing_is_named(self):
        self.assertIn("need --nodes", self.run_script("true", "--timing", "cloud", code=125))
        self.addCleanup(write, "/mnt/ids", IDS)
        write("/mnt/ids", "")
        self.assertIn("usermod --add-subuids", self.run_script("true", "--nodes", "3", code=125))
        write("/mnt/ids", IDS)
        shell("mount --bind /bin/false /usr/bin/newuidmap")
        self.addCleanup(shell, "umount /usr/bin/newuidmap")
        self.assertIn("nodes need namespaces", self.run_script("true", "--nodes", "3", code=125))
        shell("mount --bind /bin/true /usr/bin/nsenter")
        self.addCleanup(shell, "umount /usr/bin/nsenter")
        self.assertIn("util-linux 2.38 or later", self.run_script("true", "--nodes", "3", code=125))


class Nodes(LabTest):
    def test_examples_in_c(self):
        script = DISK + OWN_AGENT + "clusport-lab outside /mnt/failover_test"
        self.assertIn("data online", self.run_script(script, "--nodes", "3", self.create_agent()))

    def test_example_in_python(self):
        self.pytest(f"{EXAMPLES}/test_web_server.py")
        self.assertRegex(self.as_user("clusport", "why", "web", "--logs", "--from", "lab-logs"),
                         r"(?s)node. was lost.*lab-logs/node./log/")
        self.as_user("grep", "-r", "GET /", "lab-logs")
        self.as_user("rm", "-r", "lab-logs")


class Long(LabTest):
    def test_example_with_events(self):
        self.pytest(f"{EXAMPLES}/test_failover.py")

    def test_kept_logs_explain_a_broken_server(self):
        """The lost node leaves a lock behind."""
        example = read(f"{EXAMPLES}/test_web_server.py")
        example = example.replace('"cd ', '"mkdir /run/shared/lock && cd ')
        example = example.replace('"Online", timeout=60', '"Online", timeout=20')
        write(f"{self.home}/test_broken.py", example)
        self.assertIn("why --logs --from", self.pytest("test_broken.py", code=1))
        self.assertRegex(self.as_user("clusport", "why", "web", "--logs", "--from", "lab-logs"),
                         r"server\[\d+\]: mkdir: .*File exists")

    def test_no_wait_passes_on_a_dead_node(self):
        """The second loss costs the quorum."""
        self.run_script("""for node in node3 node2; do
            clusport group create on-$node
            clusport resource create page-$node --group on-$node --type ocf:heartbeat:Dummy
            clusport resource owners page-$node $node
            clusport group online on-$node --wait --timeout 60s
            clusport-lab kill --wait $node
            ! clusport wait --for state=online group on-$node --timeout 2s || exit 1
        done""", "--nodes", "3")

    def test_command_cleans_up_after_ctrl_c(self):
        self.assertIn("has cleaned up", self.run_script("""
            echo 'trap "clusport status >/dev/null; echo has cleaned up" INT
                  (echo >ready; exec sleep 1000)' >command
            mkfifo ready
            { read -r _ <ready; printf '\\003'; } |
                SHELL=/bin/sh script -qc 'exec clusport-lab outside sh command' /dev/null""",
            "--nodes", "1"))

    def test_files_of_a_node(self):
        self.run_script("""
            clusport-lab node1 setpriv --reuid nobody mkdir -p /run/shared/a/b /run/local/a/b
            clusport-lab kill --wait node1
            clusport-lab outside clusport-lab start node1
            clusport-lab node1 ls /run/shared/a/b /run/local/a/b
            clusport-lab node1 cibadmin --create --scope constraints --xml-text \\
                '<rsc_location id="a" rsc-pattern="db" role="Promoted" node="node1" score="1"/>'
            cp -r /tmp/clusport-lab-$CLUSPORT_LAB/node1/log .""", "--nodes", "1")

    def test_command_is_in_sbin(self):
        """As on Fedora, where /usr/sbin is /usr/bin."""
        parts = shell("dirname $(realpath /usr/bin/clusport-lab)").strip() + "/installed.sh"
        moved = write("/mnt/moved", read(parts).replace("/usr/bin/clusport", "/usr/sbin/clusport"))
        shell(f"cp /usr/bin/clusport /usr/sbin; chmod a+r {moved}; mount --bind {moved} {parts}")
        self.addCleanup(shell, f"umount {parts}; rm /usr/sbin/clusport")
        self.run_script("clusport-lab node1 /usr/sbin/clusport status", "--nodes", "1")

    def test_frozen_command_ends_with_the_lab(self):
        lab = "clusport-lab", "--name", NAME
        self.addCleanup(self.as_user, *lab, "down")
        self.as_user(*lab, "up", "1", "--keep-logs", "kept")
        self.as_user(*lab, "outside", "clusport", "wait", "--for", "service", "--timeout", "60s")
        self.as_user(*lab, "outside", *lab, "down", code=1)
        with spawn("--name", NAME, "node1", "sh", "-c", "echo ready; exec sleep 1000") as process:
            process.stdout.readline()
            try:
                self.as_user(*lab, "pause", "node1")
                self.as_user(*lab, "down")
                process.wait(LIMIT)
            finally:
                process.kill()
        self.assertIn("node1 is paused", self.as_user("cat", "kept/clusport-lab.txt"))

    def test_timings(self):
        for timing, token, end in ("default", 3000, "clusport-lab status | grep 'node2 is off'"), ("cloud", 30000, "await up"):
            self.assertIn(f"= {token}\n", self.run_script(f"""clusport-lab node1 corosync-cmapctl -g runtime.config.totem.token
                await() {{ clusport wait --for state=$1 node node2 --timeout 200s; }}
                await down & clusport-lab kill --wait node2; wait $!
                {end}""", "--nodes", "2", "--timing", timing))

    def test_many_side_by_side(self):
        def run_one(number):
            """Every third run is killed after some lines, which may be during its start."""
            with spawn("--name", f"{NAME}-{number}", "run", *(["--nodes", "3"] if number % 5 else []), "sh", "-ec", APPLICATION) as process:
                if number % 3:
                    said = process.communicate()[0]
                    return said if process.returncode else None
                for _ in range(number % 7 + 1):
                    process.stdout.readline()
                (os.kill if number % 2 else os.killpg)(process.pid, signal.SIGKILL)
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(list(filter(None, pool.map(run_one, range(50)))), [])


if __name__ == "__main__":
    need("pacemakerd")
    need("newuidmap")
    for variable in "LD_PRELOAD", "LD_LIBRARY_PATH":  # they name the build, which the user does not have
        os.environ.pop(variable, None)
    enter_namespaces("--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
    main()
