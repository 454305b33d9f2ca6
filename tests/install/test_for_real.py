#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The web server of docs/FIRST-STEPS.md works as it is printed, as root, on a machine of this test's own with a
real systemd, nginx, disk and address: tests/install/test_for_real.py BUILD"""

import os
import re
import subprocess
import unittest

import machine
from files import read, shell
from harness import BUILD, LIMIT, SOURCE, main, until

AGENTS = "/usr/lib/ocf/resource.d/clusport"
UNITS = "/etc/systemd/system"
FAILURES = "/var/log/cluster-failures"


class ForReal(unittest.TestCase):
    def attach_disk(self):
        """Returns the disk's label. It is no other disk's: all machines of this kind see the loop devices of each other."""
        disk = f"{machine.SCRATCH}/disk"
        shell(f"truncate -s 16M {disk}; mkfs.ext4 -q {disk}")
        device = shell(f"losetup --find --show {disk}").strip()
        self.addCleanup(subprocess.run, ["losetup", "--detach", device])
        label = "web-" + os.path.basename(device)
        shell(f"e2label {device} {label}")
        return label

    def install_after_a_deleted_prefix(self):
        """Installs where a prefix was deleted without `make uninstall`. Only the links that are in the way may go."""
        deleted_unit = "/opt/deleted/lib/systemd/system/clusportd.service"
        in_the_way = {AGENTS: "/opt/deleted/lib/ocf/resource.d/clusport", f"{UNITS}/clusportd.service": deleted_unit}
        to_keep = {f"{UNITS}/multi-user.target.wants/clusportd.service": deleted_unit, f"{UNITS}/clusport-serve.service": "/dev/null",
                   f"{UNITS}/clusport-web.service": "/lib/systemd/system/nginx.service", f"{UNITS}/other.service": "/opt/deleted/other.service"}
        for link, target in {**in_the_way, **to_keep}.items():
            shell(f"rm -rf {link}; mkdir -p {os.path.dirname(link)}; ln -s {target} {link}")
        said = shell(f"make -C {SOURCE} install PREFIX=/usr BUILD={BUILD}", 5 * LIMIT)  # it may compile
        self.assertEqual(dict(re.findall(r"^Removing (\S+), which points to the missing (\S+)$", said, re.M)), in_the_way)
        self.assertEqual({link: os.readlink(link) for link in {**in_the_way, **to_keep} if os.path.islink(link)}, to_keep)
        self.assertNotIn("Another installation", said)

    def test_it(self):
        page = read(f"{SOURCE}/docs/FIRST-STEPS.md")
        section = page.split("## A web server")[1].split("## A container")[0]
        setup, apply, certbot, hook = re.findall(r"```sh\n(.*?)```", section, re.S)
        machine.keep_changes(BUILD)  # it may have another prefix
        self.install_after_a_deleted_prefix()
        for unit in "clusportd.service", "clusportd.socket", "clusport-hook@.service", "nginx.service":
            machine.write_unit(unit, read(f"/usr/lib/systemd/system/{unit}"))
        shell("ip link set lo up; ip link add net0 type veth peer name far0; ip link set net0 up; ip link set far0 up; "
              "ip addr add 192.0.2.1/24 dev net0")
        label = self.attach_disk()
        machine.use_system_names()

        m = machine.Machine()
        m.boot()
        said = shell("export no_proxy='*'\n" + setup.replace("LABEL=web", f"LABEL={label}"))
        self.assertRegex(said, "(?m)^hello$")
        shell("mountpoint /srv/web")
        get = "exec 3<>/dev/tcp/192.0.2.80/80; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3"
        self.assertIn("nothing differs", shell(f"cd /run\n{apply}"))

        before, after = re.findall(r"-hook '(.*?)'", certbot)
        self.assertNotIn(":80 ", shell(f"{before}; ss -Hltn"))
        shell(after)
        self.assertIn("hello", shell(get))

        shell(f"rm -f {FAILURES}")  # of somebody who followed the document
        shell(hook)
        until(lambda: "clusport" in shell("clusport ports"), lambda: shell("clusport status"))  # it sees what happens from then on
        shell("kill -KILL $(cat /run/nginx.pid)")
        until(lambda: os.path.exists(FAILURES) and read(FAILURES), lambda: shell("clusport status"))
        self.assertRegex(read(FAILURES), r"Z server failed: its check has failed: nginx.service is failed")
        shell("clusport wait --for state=online resource server --timeout 30s")
        self.assertIn("hello", shell(get))
        m.shut_down()
        self.assertNotIn("/srv/web", shell("cat /proc/mounts"))


if __name__ == "__main__":
    machine.enter()
    main()
