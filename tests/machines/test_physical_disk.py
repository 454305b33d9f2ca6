#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The Physical Disk with udev, systemd and real devices: test_physical_disk.py BUILD [-k NAME]...
The evidence stays in BUILD/machines/disk_*, or below CLUSPORT_KEEP. `--list` prints a name for each
set of cases that share their guests."""

import re
import shlex
import time
import unittest

import disks
import harness
from classic import install
from files import read, shell
from guests import NODES, enter_network, wait
from storage import StorageSite, ask, await_health, boot


def create(guest, name, properties):
    """Creates a disk for /srv/NAME in a group of the same name."""
    guest.run(f"""clusport group create {name}
                  clusport resource create {name} --group {name} --type 'Physical Disk' \
                      Directory=/srv/{name} DeadlockTimeout=120000 {properties}""")


def mounted_device(guest, name):
    return guest.run(f"findmnt -no SOURCE /srv/{name} || [ $? = 1 ]").strip()


def start_writer(guest, name, writer):
    """Starts a program outside the cluster, which writes until the disk's stop terminates it."""
    guest.run(f"systemd-run --unit {writer} /srv/guest/writer /srv/{name}/records {writer}")
    await_write(guest, writer)


def await_write(guest, writer):
    since = time.time()
    wait(lambda: guest.has_logged(rf"acknowledged <{writer}\.", since), f"a write of {writer}")


class SharedDisk(unittest.TestCase):
    def expect_intact(self, site, name):
        """Reads the image on the host, past the guests' caches."""
        image = shlex.quote(site.image(name))
        self.assertNotIn("needs_recovery", shell(f"dumpe2fs -h {image}"))
        shell(f"e2fsck -fn {image}")
        consoles = "".join(read(guest.console) for guest in site.guests)
        acknowledged = set(re.findall(r"acknowledged (<\S+>)", consoles))
        stored = set(re.findall(r"<\S+>", shell(f"debugfs -R 'cat records' {image}")))
        self.assertTrue(acknowledged)
        self.assertEqual(acknowledged - stored, set())
        print(f"{len(acknowledged)} writes ... ", end="", flush=True)

    def start_site(self, name, nodes, version):
        """Only the first guest's udev learns of the file system, as on a real shared disk."""
        site = self.enterContext(StorageSite(name, nodes))
        site.start(version)
        site.guests[0].run(f"mkfs.ext4 -q -L shared {site.add_disk('shared')}")
        return site

    def await_owner(self, site):
        """Returns the guest that has the disk online. No other guest may have it mounted."""
        running = [guest for guest in site.guests if guest.is_on()]
        running[0].run("clusport wait --for state=online resource shared --timeout 5m")
        owners = [guest for guest in running if mounted_device(guest, "shared")]
        self.assertEqual([guest.name for guest in owners],
                         [ask(running[0], "resource show shared")["owner"]])
        return owners[0]

    def test_disk_moves_under_a_writer(self):
        site = self.start_site("disk_moves", NODES, "today")
        first, second = site.guests
        second.mount("examples", "/mnt/examples")
        second.run("systemd-run /mnt/examples/physical_disk")
        wait(lambda: second.has_logged("waiting for new resources", 0), "the example's loop")
        create(first, "shared", "Device=LABEL=shared")
        wait(lambda: second.has_logged("shared is a disk, and is brought online", 0), "its request")

        owner = self.await_owner(site)
        for move in range(10):
            target = second if owner is first else first
            start_writer(owner, "shared", f"writer{move}")
            if move == 5:
                lost = owner
                lost.switch_off()
                wait(lambda: mounted_device(target, "shared"), "the failover")
                boot(lost)
                site.on_each_guest(await_health)
            else:
                owner.run(f"clusport group move shared --node {target.name} --wait")
            owner = self.await_owner(site)
            self.assertIs(owner, target)

        self.assertEqual(ask(owner, "resource show shared")["fail_counts"], [])
        owner.run("clusport group offline shared --wait")
        self.assertEqual(site.power_switch.fenced, [lost.name])
        self.expect_intact(site, "shared")

    def upgrade_while_mounted(self, name, nodes):
        site = self.start_site(name, nodes, "released")
        create(site.guests[0], "shared", "Device=LABEL=shared")
        if len(nodes) == 1:
            site.guests[0].run("clusport group set shared SingleNode=1")
        site.guests[0].run("clusport group online shared")
        owner = self.await_owner(site)
        start_writer(owner, "shared", "writer")

        for guest in site.guests:
            old = guest.run("clusportd --version")
            install(guest, "today")
            self.assertNotEqual(guest.run("clusportd --version"), old)
            await_health(guest)
        if len(nodes) > 1:  # The embedded engine has probed the disk at its start.
            owner.run("crm_resource --refresh; crm_resource --wait")
        self.assertIs(self.await_owner(site), owner)
        await_write(owner, "writer")  # It would not have survived a restart of the disk.
        self.assertEqual(ask(owner, "resource show shared")["fail_counts"], [])

        owner.run("clusport group offline shared --wait")
        self.assertEqual(site.power_switch.fenced, [])
        self.expect_intact(site, "shared")

    def test_disk_upgrade_on_one_machine(self):
        self.upgrade_while_mounted("disk_upgrade_on_one_machine", NODES[:1])

    def test_disk_upgrade_on_pacemaker(self):
        self.upgrade_while_mounted("disk_upgrade_on_pacemaker", NODES)


class Devices(unittest.TestCase):
    """These tests share one guest, and each has its own disks."""

    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(StorageSite("disk_devices", NODES[:1]))
        cls.site.start("today")
        cls.guest, = cls.site.guests

    def create(self, name, properties):
        """The disk is not restarted, so that no failure goes unnoticed."""
        create(self.guest, name, f"{properties} RestartAction=0")
        self.addCleanup(self.guest.attempt, f"clusport group delete {name} --recursive")

    def online(self, name):
        """Returns the device that is mounted."""
        self.guest.run(f"clusport resource online {name} --wait")
        return mounted_device(self.guest, name)

    def offline(self, name):
        self.guest.run(f"clusport resource offline {name} --wait")
        self.assertEqual(mounted_device(self.guest, name), "")

    def expect_online(self, name):
        """Restarts the service, which then checks each resource."""
        self.guest.run("systemctl restart clusportd; clusport wait --for service")
        self.guest.run(f"clusport wait --for state=online resource {name} --timeout 3m")

    def await_failure(self, name):
        """Returns the reason."""
        self.guest.run(f"clusport wait --for state=failed resource {name} --timeout 3m")
        return ask(self.guest, f"resource show {name}")["detail"]

    def test_disk_on_lvm_with_a_snapshot(self):
        self.guest.run(f"""vgcreate vg {self.site.add_disk("lvm")}
                           lvcreate --size 32M --name origin vg
                           mkfs.ext4 -q -L lvm /dev/vg/origin""")
        self.create("lvm", "Device=LABEL=lvm")
        self.online("lvm")
        self.guest.run("""lvcreate --snapshot --size 32M --name backup vg/origin
                          echo new >/srv/lvm/file
                          mount --mkdir /dev/vg/backup /srv/backup""")
        self.expect_online("lvm")
        self.offline("lvm")
        self.guest.run("umount /srv/backup")  # The stop has left it mounted.
        self.assertEqual(self.online("lvm"), "/dev/mapper/vg-origin")
        self.assertEqual(self.guest.run("cat /srv/lvm/file"), "new\n")
        self.offline("lvm")
        self.guest.run("vgchange --activate n vg")

    def test_disk_on_luks(self):
        """The container has the label of its content."""
        device = self.site.add_disk("luks")
        self.guest.run(f"""echo secret >/run/key
                           cryptsetup luksFormat -q --label luks --luks2-keyslots-size 1M \
                               --pbkdf pbkdf2 --pbkdf-force-iterations 1000 {device} /run/key
                           cryptsetup open --key-file /run/key {device} plain
                           mkfs.ext4 -q -L luks /dev/mapper/plain 32M""")
        self.create("luks", "Device=LABEL=luks")
        self.assertEqual(self.online("luks"), "/dev/mapper/plain")
        start_writer(self.guest, "luks", "luks-writer")
        self.expect_online("luks")
        self.offline("luks")
        self.guest.run("e2fsck -fn /dev/mapper/plain; cryptsetup close plain")

    def test_disk_on_multipath(self):
        """The file system is in a partition, and outlives the first of its two paths."""
        device = self.site.add_disk("paths", paths=2)
        self.guest.run(f"""echo , | sfdisk --label gpt {device}; udevadm settle
                           mkfs.xfs -q -L paths {device}-part1; udevadm settle
                           modprobe dm-multipath; multipath -a $(realpath {device})
                           systemctl start multipathd""")
        self.addCleanup(self.guest.run, "systemctl stop multipathd.socket multipathd")
        wait(lambda: "part1" in self.guest.run("ls /dev/mapper"), "the multipath device")
        self.create("paths", "Device=LABEL=paths FSType=xfs")
        self.assertRegex(self.online("paths"), "^/dev/mapper/.*part1$")
        start_writer(self.guest, "paths", "paths-writer")
        self.guest.pull_disk("paths0")
        self.expect_online("paths")
        await_write(self.guest, "paths-writer")
        self.guest.pull_disk("paths1")
        self.await_failure("paths")
        self.offline("paths")

    def test_disk_on_raid(self):
        """With the metadata at their end, both members begin like the file system."""
        members = f"{self.site.add_disk('left')} {self.site.add_disk('right')}"
        self.guest.run(f"""mdadm --create /dev/md0 -l 1 -n 2 --metadata 1.0 --assume-clean {members}
                           mkfs.ext4 -q -L raid /dev/md0""")
        self.create("raid", "Device=LABEL=raid")
        self.assertEqual(self.online("raid"), "/dev/md0")
        self.offline("raid")
        self.guest.run("mdadm --stop /dev/md0")

    def export(self, name):
        """Serves a new disk by NFS, and brings that share online."""
        device = self.site.add_disk(name)
        self.guest.run(f"""mkfs.ext4 -q {device}; mount --mkdir {device} /export/{name}
                           echo '/export/{name} node1(rw,no_root_squash)' >/etc/exports
                           nfsconf --set nfsd grace-time 10; systemctl restart nfs-server""")
        self.create(name, f"Device=node1:/export/{name} FSType=nfs")
        self.assertEqual(self.online(name), f"node1:/export/{name}")

    def test_disk_on_nfs(self):
        """The stop does not abort a request of another mount of the same share."""
        self.export("nfs")
        start_writer(self.guest, "nfs", "nfs-writer")
        self.expect_online("nfs")
        self.offline("nfs")
        self.online("nfs")
        self.guest.run("""mount --mkdir node1:/export/nfs /srv/other
                          fsfreeze --freeze /export/nfs
                          mkdir /srv/other/new &
                          until grep -qs rwsem /proc/[0-9]*/wchan; do sleep 1; done
                          clusport resource offline nfs --wait
                          fsfreeze --unfreeze /export/nfs
                          wait $!
                          umount /srv/other""")
        self.assertEqual(mounted_device(self.guest, "nfs"), "")

    def test_disk_on_nfs_without_its_server(self):
        self.export("orphan")
        self.guest.run("""clusport resource set orphan DeadlockTimeout=20000 PendingTimeout=90000
                          systemctl stop nfs-server""")
        self.await_failure("orphan")
        self.offline("orphan")
        self.assertFalse(self.guest.has_logged('agent_failed resource="orphan" operation=stop', 0))

    def test_disk_of_which_udev_knows_only_a_copy(self):
        """The host creates the file system, as another node would."""
        origin = self.site.add_disk("origin")
        disks.run("mkfs.ext4", "-L", "twin", self.site.image("origin"))
        disks.run("cp", self.site.image("origin"), self.site.image("copy"))
        copy = self.site.add_disk("copy")
        self.create("twin", "Device=LABEL=twin")
        self.guest.attempt("clusport resource online twin --wait")
        self.assertEqual(mounted_device(self.guest, "twin"), "")
        reason = self.await_failure("twin")
        for device in self.guest.run(f"realpath {origin} {copy}").split():
            self.assertIn(device, reason)

    def test_disk_beside_a_hung_device(self):
        self.guest.run(f"""mkfs.ext4 -q -L sound {self.site.add_disk("sound")}
                           dmsetup create hung --table '0 8192 zero'; udevadm settle
                           dmsetup suspend hung""")
        self.addCleanup(self.guest.run, "dmsetup resume hung")
        self.create("sound", "Device=LABEL=sound")
        self.assertTrue(self.online("sound"))
        self.offline("sound")

    def test_disk_in_units_with_read_write_paths(self):
        """Each unit has its own copy of the mount. Only the one that uses it is terminated."""
        device = self.site.add_disk("units")
        self.guest.run(f"mkfs.ext4 -q {device}")
        self.create("units", f"Device={device}")
        self.online("units")
        start = "systemd-run -p Type=exec -p ProtectSystem=strict -p ReadWritePaths=/srv/units/app"
        self.guest.run(f"""mkdir /srv/units/app
                           {start} --unit idle sleep 1d
                           {start} --unit busy /srv/guest/writer /srv/units/app/records busy""")
        await_write(self.guest, "busy")
        self.offline("units")
        self.assertEqual(self.guest.run("systemctl is-active idle busy"), "active\ninactive\n")
        self.guest.run(f"e2fsck -fp {device}")  # It refuses a device that is mounted anywhere.

    def test_disk_that_is_pulled(self):
        self.guest.run(f"mkfs.ext4 -q -L pulled {self.site.add_disk('pulled')}")
        self.create("pulled", "Device=LABEL=pulled")
        self.online("pulled")
        self.guest.pull_disk("pulled0")
        self.await_failure("pulled")
        self.offline("pulled")
        disks.run("cp", self.site.image("pulled"), self.site.image("returned"))
        self.site.add_disk("returned")
        self.assertTrue(self.online("pulled"))


if __name__ == "__main__":
    harness.list_if_asked([*harness.names_of(SharedDisk), Devices.__name__])
    enter_network()
    harness.main()
