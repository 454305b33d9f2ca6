#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""One file system has one owner. Each node has its own names for loop devices, and Pacemaker's
stand-in grants every request and changes nothing. test_disk_owners.py BUILD"""

import ctypes
import json
import os
import shlex
import shutil
import signal
import subprocess
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import files
from harness import BUILD, SOURCE, main, until
from loops import hanging
from namespaces import enter_namespaces
from replicated import ClusterTest
from scripted_adapter import PacemakerTest, group, guid, resource

GET_DISK_INFO, GET_AVAILABLE_DISKS = 0x01000191, 0x02000195
NOT_READY, SHARING_VIOLATION, RESOURCE_NOT_ONLINE, NODE_NOT_READY = 21, 32, 5004, 5072
IGNORE_RESOURCE_STATUS = 1
CHANGE = {"fake": "2"}

os.environ["LD_LIBRARY_PATH"] = os.path.join(BUILD, "src/lib")
os.environ["PATH"] += ":/usr/sbin:/sbin"
enter_namespaces("--mount")


def library():
    import clusport  # it loads the library
    return clusport._api.lib


def disk(name, device, on=None, of=None, owners="123", **parameters):
    """Returns a Filesystem that is online on a node, or offline, by default in its own group."""
    return resource(name, of or f"G{name}", "Online" if on else "Offline", on, wanted=bool(on),
                    agent="ocf:heartbeat:Filesystem", group_name=of or f"G{name}",
                    excluded=sorted(set("123") - set(owners)),
                    parameters={"device": device, "directory": f"/no/{name}", "fstype": "ext4",
                                **parameters})


def service(name, of, on=None):
    return resource(name, of, "Online" if on else "Offline", on, wanted=bool(on), group_name=of)


def failed(stopped):
    return {**stopped, "state": "Failed", "node": "1", "wanted": True}


def with_groups(*resources):
    groups = {r["group"]: group(r["group_name"], r["state"], r["node"] or "1", wanted=r["wanted"])
              for r in reversed(resources)}
    return {"groups": list(groups.values()), "resources": resources}


class Owners(ClusterTest):
    def setUp(self):
        self.own = f"{self.folder}/dev"  # each node sees another directory here
        for folder in self.folder, *(node.folder for node in self.nodes):
            os.mkdir(f"{folder}/dev")

    def attach(self, image):
        """The kernel detaches the device when the test no longer has it open."""
        result = subprocess.run(["losetup", "--find", "--show", image], capture_output=True,
                                text=True, check=False)
        if result.returncode != 0:
            self.skipTest("there are no loop devices")
        device = result.stdout.strip()
        self.addCleanup(os.close, os.open(device, os.O_RDONLY))
        subprocess.run(["losetup", "--detach", device], check=True)
        return device

    def create(self):
        """Returns the device of a new file system, and sets self.uuid and self.image."""
        self.uuid = str(uuid.uuid4())
        self.image = f"{self.folder}/{self.uuid}"
        subprocess.run(["mkfs.ext4", "-q", "-U", self.uuid, "-L", self.uuid[:8], self.image, "1M"],
                       check=True, capture_output=True)
        return self.attach(self.image)

    def name(self, name, *devices):
        """Returns a path that stands for one of the devices on each node."""
        for node, device in zip(self.nodes, devices):
            if device:
                os.symlink(device, f"{node.folder}/dev/{name}")
        return f"{self.own}/{name}"

    def mount(self, device, *options):
        """The nodes share their processes, so all of them have this mount."""
        folder = f"{self.folder}/{os.path.basename(device)}"
        os.mkdir(folder)
        subprocess.run(["mount", *options, device, folder], check=True)
        self.addCleanup(subprocess.run, ["umount", folder], check=True)
        return folder

    def start(self, *resources, to="node1", staying=(), **marks):
        """Each preview says that all resources go to the node `to`, except those in `staying`."""
        actions = [{"action": "start", "resource": r["name"], "to": to, **marks}
                   for r in resources if r["name"] not in staying]
        for node in self.nodes:
            node.prefix = ["unshare", "--mount", "sh", "-c",
                           f'mount --bind {node.folder}/dev "$0" && exec "$@"', self.own]
            node.variables.update(TEST_STATE=", " + json.dumps(with_groups(*resources))[1:-1],
                                  TEST_GRANTS="1", TEST_ACTIONS=json.dumps(actions)[1:-1])
            node.types = f"{SOURCE}/agents/types"
        self.start_all()
        self.granted(f"wait --for exists resource {resources[-1]['name']}")

    def granted(self, *lines):
        for line in lines:
            result = self.nodes[1].run(*shlex.split(line))
            self.assertEqual(result.returncode, 0, f"{line}: {result.stderr}")

    def refused(self, *lines, reason="the file system belongs to 'a' of group 'Ga'"):
        for line in lines:
            result = self.nodes[1].run(*shlex.split(line))
            self.assertEqual(result.returncode, 1, line)
            self.assertIn(reason, result.stderr, line)

    def call(self, function, name, *arguments):
        os.environ["CLUSPORT_SOCKET"] = self.nodes[1].socket
        lib = library()
        cluster = lib.OpenCluster(None)
        handle = lib.OpenClusterResource(cluster, name)
        code = getattr(lib, function)(ctypes.c_void_p(handle), *arguments)
        lib.CloseClusterResource(handle)
        lib.CloseCluster(cluster)
        return code

    def restart(self, name):
        """Uses the API, because the command would wait for the result."""
        return self.call("RestartClusterResource", name, 0)

    def check(self):
        """Returns the exit code, and the beginnings of the warnings."""
        result = self.nodes[1].run("check", "--format", "json")
        if result.returncode == 1:
            return None
        warnings = json.loads(result.stdout)["warnings"]
        return result.returncode, [each["text"].split(", which")[0] for each in warnings]

    def expect_check(self, *expected):
        until(lambda: self.check() == expected, lambda: f"{expected}, and not {self.check()}")

    def test_any_name_and_any_request(self):
        other, shared = self.create(), self.create()
        names = [shared, f"UUID={self.uuid}", f'LABEL="{self.uuid[:8]}"', f"-U {self.uuid}",
                 self.attach(self.image), self.name("inactive", shared),
                 f"/dev/disk/by-uuid/{self.uuid}"]
        self.start(disk("a", shared, "1"), disk("run", other, "2"), disk("sub", shared, "1", "Ga"),
                   disk("ro", shared, options="ro"),
                   {**disk("app", "none", of="Gb0"), "depends": [guid("b0")]},
                   *(disk(f"b{i}", name) for i, name in enumerate(names)))
        self.refused(*(f"resource online b{i}" for i in range(len(names))), "resource online ro",
                     "group online Gb0", "group online Gb0 --dry-run", "resource online app",
                     f"resource set run device={shared}", "resource move sub --group Grun")
        self.granted("group online Ga", "resource set run options=noatime",
                     f"resource set b1 device={other}", "group depend Grun Gb0")
        self.refused("group online Grun")
        self.expect_check(0, [])

    def reconfigure(self, **changes):
        """Returns the error code."""
        import clusport  # it loads the library
        try:
            with clusport.Cluster(self.nodes[1].environment["CLUSPORT_SOCKET"]) as cluster:
                cluster.reconfigure(changes)
        except clusport.Error as error:
            return error.code
        return 0

    def test_changes_of_one_request_count_together(self):
        shared, own, other, spare = (self.create() for _ in range(4))
        self.start(disk("a", shared, "1"), disk("b", own, "2"), disk("c", other, "3"),
                   service("app", "Gapp", "1"),
                   {**failed(disk("d", shared, of="Gapp")), "depends": [guid("app")]})
        options = {"options": "noatime"}
        for changes in ({"b": options, "c": {"device": shared}},
                        {"b": {"device": spare}, "c": {"device": spare}},
                        {"app": {"fake": "2"}}):  # its failed dependent would start
            self.assertEqual(self.reconfigure(**changes), SHARING_VIOLATION, changes)
        self.assertEqual(self.reconfigure(b=options, c={"device": spare}), 0)

    def test_requests_that_start_what_has_failed(self):
        shared, own = self.create(), self.create()
        self.start(disk("a", shared, "1"), disk("b", shared), failed(disk("c", shared)),
                   failed(disk("app", "none")), disk("run", "none", "1", "Gapp"),
                   failed(disk("d", own)))
        self.assertEqual(self.restart("app"), 0)
        self.granted("group depend Gapp Gb")
        self.assertEqual(list(map(self.restart, ("app", "run", "d"))), [SHARING_VIOLATION, 0, 0])
        self.refused("resource restart app", "resource restart app --dry-run", "resource restart c",
                     "resource cleanup c", "group move Gc --node node2",
                     "resource set c options=noatime")
        self.granted("group move Gb --node node2", "resource offline c")

    def start_with_waiting_disk(self):
        """The disk "data" is mounted by hand, and waits for "vol", which has failed."""
        device = self.create()
        self.mount(device)
        self.start(failed(service("vol", "G")), service("mate", "G", "1"),
                   {**disk("data", device, of="G"), "wanted": True, "depends": [guid("vol")]},
                   failed(service("app", "Gi")),
                   disk("idle", self.create(), of="Gi"),
                   failed(service("web", "Gr")), disk("run", self.create(), "1", "Gr"),
                   {**failed(service("fence", "Gf")), "agent": "stonith:fence_dummy"})

    def test_retry_that_a_disk_waits_for(self):
        self.start_with_waiting_disk()
        self.granted("resource set mate fake=1", "resource set app fake=1")
        self.refused("resource cleanup vol", "resource cleanup vol --dry-run",
                     "resource cleanup mate", "resource set vol fake=1",
                     reason="'data' cannot use its disk")
        self.assertEqual(self.call("ClusportCleanUpResource", "vol"), SHARING_VIOLATION)

    def test_retry_beside_a_disk_that_a_constraint_holds(self):
        device = self.create()
        self.mount(device)
        self.start({**disk("data", device), "wanted": True}, service("web", "Gw", "1"),
                   {**failed(service("fence", "Gf")), "agent": "stonith:fence_dummy"},
                   failed(service("vol", "Gv")))
        self.refused("resource cleanup vol", "resource set vol fake=1",
                     reason="'data' cannot use its disk")
        for name in "fence", "web":
            self.assertEqual(self.call("ClusportCleanUpResource", name), 0, name)

    def test_retry_while_a_waiting_disk_is_still_pending(self):
        pending = {"state": "OnlinePending", "node": "1", "wanted": True}
        own, held = self.create(), self.create()
        self.mount(own)
        self.mount(held)
        self.start(failed(service("vol", "G")), failed(service("other", "Go")),
                   {**disk("data", own, of="G"), **pending, "depends": [guid("vol")]},
                   {**disk("held", held), **pending})
        self.refused("resource cleanup vol", "resource set vol fake=1",
                     reason="'data' cannot use its disk")
        self.refused("resource cleanup other", reason="'held' cannot use its disk")

    def rescued(self, name, *providers):
        """Returns a Physical Disk that should run, and that node2 has mounted by hand."""
        device = self.create()
        self.mount(device)
        other = self.attach(self.image)
        return {**disk(name, self.name(name, other, device, other)), "wanted": True,
                "agent": "ocf:clusport:physical-disk", "depends": list(map(guid, providers))}

    def start_with_rescues(self, **previews):
        """Of two disks in rescue one has failed, and one waits for "vol"."""
        self.start(failed(self.rescued("bad", "base")), failed(service("base", "Gbad")),
                   self.rescued("held", "vol"), failed(service("vol", "Gheld")),
                   failed(service("mate", "Gheld")), **previews)

    def test_retry_beside_a_rescue(self):
        self.start_with_rescues(staying=("bad", "held"))
        self.granted("resource set mate fake=1", "resource set base fake=1")
        self.refused("resource set vol fake=1", reason="node2 has mounted it outside")
        self.assertEqual([self.reconfigure(mate=CHANGE), self.reconfigure(mate=CHANGE, vol=CHANGE)],
                         [0, SHARING_VIOLATION])
        for name, code in (("mate", 0), ("base", 0),
                           ("bad", SHARING_VIOLATION), ("vol", SHARING_VIOLATION)):
            self.assertEqual(self.call("ClusportCleanUpResource", name), code, name)

    def test_retry_that_would_start_a_disk_in_rescue(self):
        self.start_with_rescues()
        self.refused("resource set mate fake=1", "resource set base fake=1",
                     reason="node2 has mounted it outside")
        for name in "mate", "base":
            self.assertEqual(self.call("ClusportCleanUpResource", name), SHARING_VIOLATION, name)

    def test_retry_that_may_start_a_disk_unforeseen(self):
        """The start of "gate" may set a node attribute that a rule of the disk requires."""
        self.start(self.rescued("att"), failed(service("gate", "Gatt")),
                   service("mate", "Gatt", "1"), failed(service("app", "Goff")),
                   {**self.rescued("off"), "wanted": False}, staying=("att", "off"))
        self.refused("resource set gate fake=1", reason="node2 has mounted it outside")
        for name, code in ("gate", SHARING_VIOLATION), ("mate", 0), ("app", 0):
            self.assertEqual(self.call("ClusportCleanUpResource", name), code, name)

    def silence_bystander(self):
        """Freezes a node that is not called and does not lead: any request waits for the leader."""
        leader = self.nodes[1].journals()["leader"]
        silent = next(node for node in self.nodes[::2] if node.name != leader)
        silent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(silent.process.send_signal, signal.SIGCONT)
        return silent

    def test_other_cleanups_ask_no_node(self):
        self.start_with_waiting_disk()
        self.silence_bystander()
        # A request that asks the silent node waits longer than this.
        with mock.patch.dict(os.environ, CLUSPORT_CALL_TIMEOUT="9"):
            for name in "fence", "app", "web", "run":
                self.assertEqual(self.call("ClusportCleanUpResource", name), 0, name)

    def test_cleanup_beside_a_silent_node(self):
        shared = self.create()
        self.start(disk("a", shared, "1"), failed(service("vol", "Gb")),
                   {**disk("b", shared), "wanted": True}, failed(service("app", "Gown")),
                   {**disk("own", self.create()), "wanted": True},
                   to="node2")  # a start on the silent node itself would mount nothing twice
        self.silence_bystander()
        with ThreadPoolExecutor() as threads:
            refusal = threads.submit(self.refused, "resource cleanup vol")
            self.assertEqual(self.call("ClusportCleanUpResource", "app"), NODE_NOT_READY)
            refusal.result()

    def start_beside_failed_login(self):
        self.start(failed(service("login", "G")), disk("run", self.create(), "3"),
                   {**disk("data", self.create(), of="G"), "wanted": True,
                    "agent": "ocf:clusport:physical-disk", "depends": [guid("login")]},
                   disk("idle", self.create()), disk("gfs", self.create(), fstype="gfs2"),
                   failed(service("page", "Gpage")), staying=("data",))

    def await_leader(self):
        until(lambda: self.nodes[1].set_value("1"))

    def start_first_two(self):
        for node in self.nodes[:2]:
            node.start()
        self.await_leader()

    def test_silent_node_may_have_a_mount(self):
        self.start_beside_failed_login()
        self.nodes[2].stop()
        self.await_leader()
        lines = "resource cleanup login --dry-run", "resource set login fake=1", "group online Gidle"
        self.refused(*lines, reason="cannot tell whether node3 has mounted the disk of")
        self.refused(lines[0], reason="see 'systemctl status clusportd' there")
        self.refused(lines[0], reason="--accept-data-loss")
        self.assertEqual(self.call("ClusportCleanUpResource", "login"), NODE_NOT_READY)
        self.granted(*(f"{line} --accept-data-loss" for line in lines), "resource cleanup page --dry-run",
                     "group online Ggfs", "group move Grun --node node1", "node pause node3 --drain")
        self.assertEqual(self.call("OnlineClusterResourceEx", "idle", IGNORE_RESOURCE_STATUS, None, 0), 0)
        self.network.stop(3, 9999)  # the node is off
        until(lambda: self.call("ClusportCleanUpResource", "login") == 0)

    def test_silent_node_without_a_preview(self):
        """A preview also fails while the silent node's successor takes the lead."""
        for node in self.nodes:
            node.variables["TEST_FAILS"] = "preview"
        self.start(service("page", "Gpage"), disk("idle", self.create()),
                   {**disk("waiting", self.create()), "wanted": True})
        self.nodes[2].stop()
        self.await_leader()
        result = self.nodes[1].run("group", "online", "Gpage")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("cannot predict whether this starts a disk", result.stderr)
        self.granted("cluster maintenance off")
        self.refused("group online Gidle", reason="cannot tell whether node3 has mounted the disk of 'idle'")

    def test_silent_owner_may_have_unmounted_its_disk_in_maintenance(self):
        self.start({**disk("shared", self.create(), "3"), "unmanaged": True},
                   {**disk("own", self.create(), "3", owners="3"), "unmanaged": True},
                   {**disk("managed", self.create(), "3"), "unmanaged": False},
                   staying=("shared", "own", "managed"))
        self.nodes[2].stop()
        self.await_leader()
        lines = "cluster maintenance off", "resource maintenance shared off"
        self.refused(*lines, reason="cannot tell whether node3 has mounted the disk of 'shared'")
        self.granted(*(f"{line} --accept-data-loss" for line in lines), "resource maintenance own off",
                     "resource maintenance managed off", "cluster maintenance on")

    def test_known_mount_without_a_preview(self):
        for node in self.nodes:
            node.variables["TEST_FAILS"] = "preview"
        device = self.create()
        self.mount(device)
        self.start(service("page", "Gpage"), {**disk("waiting", device), "wanted": True})
        self.refused("group online Gpage", reason="1003")

    def test_node_that_is_lost_during_the_request(self):
        self.start_beside_failed_login()
        silent = self.silence_bystander()
        self.network.later(1, lambda: self.network.stop(silent.number, 9999))
        self.assertEqual(self.call("ClusportCleanUpResource", "login"), 0)

    def test_node_that_has_never_run_the_service(self):
        with mock.patch.object(self, "start_all", self.start_first_two):
            self.start_beside_failed_login()
        self.granted("resource set login fake=1", "group online Gidle")

    def test_silent_node_is_known_by_its_vote(self):
        """A state directory of 1.7.0 lacks the file, and this one is damaged."""
        self.start_beside_failed_login()
        for node in self.nodes:
            node.stop()
            files.write(f"{node.state}/node-memory", '{"peers": [3], "disks": 1' + "}" * (node.number % 2))
        self.start_first_two()
        self.refused("resource set login fake=1", reason="cannot tell whether node3")

    def test_override_leaves_a_second_owner_refused(self):
        shared, rescued = self.create(), self.create()
        self.mount(rescued)
        self.start(disk("a", shared, "1"), disk("b", shared), disk("c", rescued))
        self.nodes[2].stop()
        self.await_leader()
        self.refused("resource online b --accept-data-loss")
        self.refused("resource online c", reason="has mounted it outside")
        self.assertEqual(self.call("OnlineClusterResourceEx", "c", IGNORE_RESOURCE_STATUS, None, 0),
                         SHARING_VIOLATION)
        self.granted("resource online c --accept-data-loss")

    def test_process_holds_the_device(self):
        read, checked = self.create(), self.create()
        self.start(disk("read", read), disk("path", checked, of="G"),
                   disk("tag", f"UUID={self.uuid}", of="G"))
        claim = os.open(checked, os.O_RDWR | os.O_EXCL)
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE, pass_fds=[claim]) as check:
            os.close(claim)
            self.refused("resource online path", "resource online tag",
                         reason=f"cat ({check.pid}) holds the device exclusively on node")
            self.granted("resource online read")  # this process has it open
        self.granted("resource online path")
        with open(checked, "r+b") as device:
            restore = self.enterContext(
                subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=device))
        self.refused("resource online path", "resource online tag",
                     reason=f"cat ({restore.pid}) has the device open for writing on node")

    def test_writer_beside_the_mount(self):
        """As for a start, one that leaves within two seconds does not count."""
        device = self.create()
        self.mount(device)
        name = self.name("busy", device, self.attach(self.image))
        self.start({**disk("a", name, "1", owners="12"), "agent": "ocf:clusport:physical-disk"},
                   to="node2")
        with open(device, "r+b") as opened:
            writer = self.enterContext(
                subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=opened))
        self.refused("node pause node1 --drain",
                     reason=f"cat ({writer.pid}) has the device open for writing on node1")
        self.network.later(1, writer.kill)
        self.granted("node pause node1 --drain")

    def start_with_writer(self, **previews):
        """The disk "a" depends on "link", and could not start again."""
        device = self.create()
        self.mount(device)
        name = self.name("busy", device, self.attach(self.image))
        self.start({**disk("a", name, "1", owners="12"), "agent": "ocf:clusport:physical-disk",
                    "depends": [guid("link")]},
                   service("link", "Ga", "1"), service("far", "Gfar", "1"), **previews)
        with open(device, "r+b") as opened:
            self.enterContext(subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=opened))

    def test_new_parameters_restart_a_disk_beside_a_writer(self):
        self.start_with_writer()
        self.refused("resource set link fake=1 --dry-run", reason="has the device open for writing")
        self.assertEqual([self.reconfigure(link=CHANGE), self.reconfigure(far=CHANGE)],
                         [SHARING_VIOLATION, 0])

    def test_constraint_restarts_a_disk_beside_a_writer(self):
        self.start_with_writer(action="restart", unasked=True)
        self.assertEqual(self.reconfigure(far=CHANGE), SHARING_VIOLATION)

    def test_ignored_writers(self):
        mounted, idle = self.create(), self.create()
        self.mount(mounted)
        name = self.name("served", mounted, idle)
        own = {"agent": "ocf:clusport:physical-disk"}
        self.start({**disk("a", name, "1", owners="12", ignore_writers="true"), **own}, to="node2")
        for device in mounted, idle:
            with open(device, "r+b") as opened:
                self.enterContext(subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=opened))
        self.granted("node pause node1 --drain")

    def test_mount_by_hand(self):
        free, read, gfs, filled = (self.create() for _ in range(4))
        self.mount(read, "--read-only")
        self.mount(gfs)
        folder = self.mount(filled)
        copy = self.attach(shutil.copy(self.image, f"{self.folder}/copy"))
        self.start(disk("a", self.name("link", *[filled] * 3)), disk("b", filled),
                   disk("free", free),
                   disk("ro", read, options="ro"), disk("rw", read), disk("copy", copy),
                   disk("gfs", gfs, fstype="gfs2"))
        self.refused("resource online a", "group online Gb --dry-run",
                     reason=f"has mounted it outside the cluster, at {folder},")
        self.refused("resource online rw", reason="outside the cluster")
        self.expect_check(3, [f"the file system of {name} is MOUNTED TWICE, on node1 at {folder} "
                              f"and on node2 at {folder}" for name in "ab"])
        self.granted(*(f"resource online {name}" for name in ("free", "ro", "gfs", "copy")))

    def test_mount_by_hand_bars_only_starts_on_other_nodes(self):
        """Only on node3 the names stand for the mounted devices."""
        def on_node3(name):
            device = self.create()
            self.mount(device)
            return self.name(name, *[self.attach(self.image)] * 2, device)
        physical = {"agent": "ocf:clusport:physical-disk"}
        self.start(disk("fs", on_node3("fs")), disk("run", on_node3("run"), "1"),
                   {**disk("pd", on_node3("pd"), owners="3"), **physical},
                   {**disk("pd1", on_node3("pd1"), "1"), **physical}, to="node3")
        self.granted("group online Gfs", "group move Grun --node node3")
        self.refused("group online Gpd", "group move Gpd1 --node node3",
                     reason="node3 has mounted it outside the cluster")

    def test_move_and_restart_are_starts(self):
        shared = self.create()
        self.mount(shared)
        self.start(disk("a", self.name("far", *[self.attach(self.image)] * 2, shared), "1",
                        owners="12"),
                   {**disk("app", "none", "1", "Ga"), "depends": [guid("a")]}, to="node2")
        self.refused("group move Ga --node node2", "group move Ga", "group online Ga --node node2",
                     "resource set a options=noatime", reason="node3 has mounted it outside")
        self.assertEqual(list(map(self.restart, ("a", "app"))), [SHARING_VIOLATION, 0])
        self.granted("group online Ga", "group offline Ga", "node pause node1 --drain")

    def test_snapshot_is_another_disk(self):
        """A second device for the image has the same identity, like a snapshot without a WWID."""
        device = self.create()
        self.mount(device)
        snapshot_of = self.attach(self.image)
        self.start(disk("a", self.name("primary", device), "1", "G"),
                   disk("b", snapshot_of, of="G"), disk("tag", f"UUID={self.uuid}", of="G"))
        self.granted("resource online b")
        self.refused("resource online tag", reason="outside the cluster")
        until(self.check, "the check")
        self.assertEqual([text.split(" is ")[0] for text in self.check()[1]],
                         ["the file system of tag"])

    def test_mount_that_no_table_shows(self):
        if os.readlink("/proc/self/ns/pid") != "pid:[4026531836]":
            self.skipTest("in a container only the mount tables count")
        device = self.create()
        self.start(disk("a", device))
        subprocess.run(["mount", device, self.own], check=True)
        with open(f"{self.own}/file", "wb"):
            self.refused("resource online a", reason="in the namespace of process")
            subprocess.run(["umount", "--lazy", self.own], check=True)
            self.refused("resource online a", reason="after a lazy unmount")
        self.granted("resource online a")

    def test_hung_device_blocks_only_itself(self):
        hung, owned, healthy = self.create(), self.create(), self.create()
        os.mknod(f"{self.folder}/hung", os.stat(hung).st_mode, os.stat(hung).st_rdev)
        with hanging(hung):
            self.start(disk("old", f"{self.folder}/hung"), disk("a", owned, "1"), disk("b", owned),
                       disk("path", healthy), disk("tag", f"UUID={self.uuid}"))
            self.granted("resource online path", "resource online tag")
            self.refused("resource online b")
            self.refused(*["resource online old"] * 20, reason="not read their disks in time")
            self.granted("resource online old --accept-data-loss")
            self.assertLess(len(os.listdir(f"/proc/{self.nodes[1].process.pid}/task")), 20)

    def test_retry_that_may_end_the_hang_of_a_device(self):
        other, path, lost = self.create(), f"{self.folder}/data", f"{self.folder}/lost"
        for link in path, lost:
            os.symlink(self.create(), link)
        hung = self.image
        with hanging(hung):
            self.start(disk("a", other, "1"), failed(service("login", "G")),
                       {**disk("data", path, of="G"), "wanted": True, "depends": [guid("login")]},
                       failed(service("first", "Gnew")),
                       {**disk("new", hung, of="Gnew"), "wanted": True, "depends": [guid("first")]},
                       failed(disk("lost", lost)), failed(service("path", "Glost")))
            self.granted("resource set login fake=0")  # the nodes read the devices
            for link in path, lost:
                os.unlink(link)
                os.symlink(hung, link)
            for name, code in ("login", 0), ("path", 0), ("first", NOT_READY), ("lost", 0):
                self.assertEqual(self.call("ClusportCleanUpResource", name), code, name)
            self.granted("resource cleanup login --dry-run")
            result = self.nodes[1].run("resource", "set", "login", "fake=1")
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn("the device of 'data' does not answer", result.stderr)

    def test_retry_is_judged_by_what_a_hanging_device_last_held(self):
        devices = {name: self.create() for name in ("hand", "held", "free")}
        self.mount(devices["hand"])
        hung, resources = self.image, [disk("a", devices["held"], "1")]
        for name, device in devices.items():
            login = failed(service(f"login-{name[:2]}", f"G{name[:2]}"))
            os.symlink(device, f"{self.folder}/{name}")
            resources += [login, {**disk(name, f"{self.folder}/{name}", of=login["group_name"]),
                                  "wanted": True, "depends": [login["id"]]}]
        with hanging(hung):
            self.start(*resources)
            self.granted("resource set login-fr fake=1")  # the nodes read all devices
            for name in devices:
                os.unlink(f"{self.folder}/{name}")
                os.symlink(hung, f"{self.folder}/{name}")
            for node in self.nodes:
                until(lambda node=node: f"{self.folder}/free" in files.read(f"{node.state}/node-memory"))
                node.stop()
            self.start_all()
            self.refused("resource set login-ha fake=1", reason="has mounted it outside")
            self.refused("resource set login-he fake=1")
            for name, code in ("ha", SHARING_VIOLATION), ("he", SHARING_VIOLATION), ("fr", 0):
                self.assertEqual(self.call("ClusportCleanUpResource", f"login-{name}"), code, name)

    def test_what_may_share_a_device(self):
        read, gfs, pinned = self.create(), self.create(), self.create()
        self.start(disk("a", read, "1", options="ro"), disk("ro", read, options="noatime,ro"),
                   disk("on", read, "2", options="ro"), disk("bnd", read, options="bind"),
                   disk("g1", gfs, "1", fstype="gfs2"), disk("g2", gfs, fstype="gfs2"),
                   disk("p1", pinned, "1", owners="1"), disk("p2", pinned, owners="1"))
        self.granted(*(f"resource online {name}" for name in ("ro", "bnd", "g2", "p2")))
        self.refused("resource set on options=ro,rw", "resource unset on options")
        self.expect_check(0, [])

    def test_local_disks_with_one_name(self):
        local = self.name("local", self.create(), self.create())
        shared = self.create()
        cloned = self.name("cloned", self.create(),
                           self.attach(shutil.copy(self.image, f"{self.folder}/copy")))
        self.start(disk("l1", local, "1"), disk("l2", local),
                   disk("c1", cloned, "1", owners="1"), disk("c2", cloned, owners="2"),
                   disk("a", self.name("sdb", shared), "1", owners="1"),
                   disk("b", self.name("sdc", None, shared), owners="2"),
                   disk("c", shared, "1", owners="1"))
        self.granted("resource online l2", "resource online c2")
        self.refused("resource online b", "resource owners c node1 node2")

    def test_device_that_no_node_sees(self):
        self.start(disk("a", "/dev/inactive/data", "1"), disk("b", "/dev/inactive/data"),
                   disk("c", "/dev/inactive/log"),
                   disk("i1", "/no/image", "1"), disk("i2", "/no/image"))
        self.granted("resource online c", "resource online i2")
        self.refused("resource online b")

    def test_changed_device_is_still_mounted(self):
        old, new = self.create(), self.create()
        self.start(disk("a", new, "1", directory=self.mount(old)), disk("b", old), disk("c", new))
        self.refused("resource online b", "resource online c")

    def test_check_warns_of_a_pair(self):
        shared = self.create()
        self.start(disk("a", shared, "1"), disk("b", f"UUID={self.uuid}", "1"))
        warning = "a and b could mount one file system on two nodes"
        self.expect_check(0, [warning])
        self.granted("resource set b directory=/no/other", "resource offline b")
        self.nodes[2].kill()
        doubt = "its disks were not checked: it does not run clusportd"
        self.expect_check(0, [warning, doubt])

    def test_check_fails_for_a_mounted_pair(self):
        shared = self.create()
        folder = self.mount(shared)
        self.start(disk("a", shared, "1", directory=folder),
                   disk("b", shared, "2", directory=folder))
        warning = "one file system is MOUNTED TWICE, by a on node1 and by b on node2"
        self.expect_check(3, [warning])

    def test_device_that_only_another_node_has_by_that_name(self):
        free, owned = self.create(), self.create()
        self.start(disk("a", self.name("far", None, None, owned)), disk("b", "/dev/no-such-disk"))
        os.environ["CLUSPORT_SOCKET"] = self.nodes[1].socket
        lib, out = library(), ctypes.create_string_buffer(1 << 20)
        cluster = lib.OpenCluster(None)
        self.addCleanup(lib.CloseCluster, cluster)
        for name, error in ("b", RESOURCE_NOT_ONLINE), ("a", 0):
            handle = lib.OpenClusterResource(cluster, name)
            self.assertEqual(lib.ClusterResourceControl(handle, None, GET_DISK_INFO, None, 0, out,
                                                        len(out), None), error)
        self.assertTrue(self.uuid[:8].encode("utf-32-le") in out.raw)
        self.assertEqual(lib.ClusterResourceTypeControl(
            ctypes.c_void_p(cluster), "Physical Disk", None, GET_AVAILABLE_DISKS, None, 0, out,
            len(out), None), 0)
        self.assertEqual([f"{each}\0".encode("utf-32-le") in out.raw for each in (free, owned)],
                         [True, False])


class TwoNodes(ClusterTest):
    count = 2

    def test_silent_node_without_a_vote(self):
        first, second = self.nodes
        state = json.dumps(with_groups(failed(disk("a", "/dev/none", owners="12"))))
        for node in self.nodes:
            node.variables.update(TEST_STATE=", " + state[1:-1], TEST_GRANTS="1",
                                  TEST_ACTIONS='{"action": "start", "resource": "a", "to": "node1"}')
        self.start_all()
        second.stop()
        until(lambda: first.set_value("1"))
        until(lambda: '"2"' in files.read(f"{first.state}/node-memory"))
        first.stop()
        first.start()
        until(lambda: first.set_value("2"))
        self.assertIn("cannot tell whether node2", first.run("resource", "online", "a").stderr)


class Leader(PacemakerTest):
    def test_two_requests_at_once(self):
        """No owner of these disks runs a service, so their names decide."""
        def bring_online(request):
            name = "a" if guid("a") in json.dumps(request) else "b"
            self.done("status")  # the other request passes its own check meanwhile
            self.report(**with_groups(disk(name, "UUID=1", "2", owners="23")))
        self.effects["online"] = bring_online
        self.start(**with_groups(*(disk(name, "UUID=1", owners="23") for name in "ab")))
        lib = library()
        clusters = [lib.OpenCluster(None) for _ in "ab"]
        handles = list(map(lib.OpenClusterResource, clusters, "ab"))
        with ThreadPoolExecutor() as threads:
            results = sorted(threads.map(lib.OnlineClusterResource, handles))
        for cluster in clusters:
            lib.CloseCluster(cluster)
        self.assertEqual(results, [0, SHARING_VIOLATION])


if __name__ == "__main__":
    main()
