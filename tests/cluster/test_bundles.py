#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A listener and a webhook follow a promotable bundle in real containers: test_bundles.py BUILD."""

import glob
import os
import re
import shutil
import subprocess
from xml.etree import ElementTree

from files import write, write_script
from harness import LIMIT, need, until
from listener import Listener, read_replicas
from nodes import FOLDER, NODES, Nodes, main, primitive
from webhook import NOTIFY, Webhook, notify_environment

REMOTED = shutil.which("pacemaker-remoted", path="/usr/sbin:/usr/local/sbin") or "pacemaker-remoted"
IMAGE = "localhost/base"
# The image borrows the machine's /usr. Its containers share the network of their node, and so
# would share abstract sockets.
MAKE_IMAGE = """
mkdir -p etc/pacemaker etc/libqb usr run tmp root var/log var/lib/pacemaker/cores
ln -s usr/bin usr/sbin usr/lib usr/lib64 .
ln -s ../run var/run
chmod 1777 tmp
touch etc/libqb/force-filesystem-sockets
for name in passwd group nsswitch.conf alternatives ld.so.cache; do cp -a /etc/$name etc; done
tar -cf ../image.tar .
"""
# Each node has its own storage, and asks no registry. A file holds up a command. As process 1,
# pacemaker-remoted ignores SIGTERM, so a stop does not wait long for it.
PODMAN = """
while [ -e "/run/lab/hold-$1" ]; do sleep 0.2; done
case $1 in
pull) exit 125 ;;
stop) set -- stop -t=1 "$3" ;;
run) shift; set -- run --pull=never --cgroup-parent "/$(basename "$(readlink /run/lab)")" \\
    --ulimit nofile=4096 --ulimit nproc=4096 "$@" ;;
esac
exec /usr/bin/podman --root /run/local/containers --runroot /run/containers --tmpdir /run/libpod \\
    --storage-driver vfs --runtime runc --cgroup-manager cgroupfs --events-backend none "$@"
"""
BUNDLE = f"""<bundle id="db">
<podman image="{IMAGE}" replicas="3" promoted-max="1" network="host"
        options="-v /usr:/usr:ro --log-driver=none"/>
<network control-port="3123"/>
{primitive("server", "ocf:pacemaker:Stateful",
           ['interval="10s" role="Promoted"', 'interval="11s" role="Unpromoted"'])}
</bundle>"""
PATIENCE = 3 * LIMIT


def container_of(replica: str) -> str:
    return replica.replace("-", "-podman-")


class Bundle(Nodes):
    has_newest_schema, may_throttle = True, False

    @classmethod
    def tearDownClass(cls) -> None:
        super().tearDownClass()
        name = os.path.basename(FOLDER)
        for top in glob.glob(f"/sys/fs/cgroup/{name}") + glob.glob(f"/sys/fs/cgroup/*/{name}"):
            for folder, _, _ in os.walk(top, topdown=False):
                os.rmdir(folder)

    def install_podman(self) -> None:
        os.mkdir(f"{FOLDER}/image")
        subprocess.run(["sh", "-ec", MAKE_IMAGE], cwd=f"{FOLDER}/image", check=True)
        shutil.copy(REMOTED, f"{FOLDER}/sbin")
        write_script(f"{FOLDER}/sbin/podman", PODMAN)
        write(f"{FOLDER}/hosts", "127.0.0.1 localhost\n" +
              "".join(f"10.0.0.{node[-1]} {node}\n" for node in NODES))
        key = os.urandom(128).hex()
        for node in NODES:
            os.chmod(write(f"{FOLDER}/{node}/etc/pacemaker/authkey", key), 0o644)
            self.inside(node, "mount", "--bind", f"{FOLDER}/hosts", "/etc/hosts")
            self.import_image(node)
        self.inside("node1", "crm_attribute", "--type", "op_defaults", "--name", "timeout",
                    "--update", "120s")

    def import_image(self, node: str) -> None:
        self.inside(node, "podman", "import", "--change", "ENV=PATH=/usr/sbin:/usr/bin",
                    "/run/lab/image.tar", IMAGE)

    def follow(self) -> None:
        self.listener = Listener(self.environment("node1"), lambda: self.crm_mon("node1"))
        self.addCleanup(self.listener.close)
        self.webhook = Webhook(self)
        self.webhook.start()
        config = write(f"{FOLDER}/notify", f"WEBHOOK={self.webhook.url}\n")
        os.chmod(config, 0o600)
        self.spawn(["node1"], NOTIFY, "webhook", "--config", config,
                   env=notify_environment(self.environment("node1")))
        until(lambda: "incident.began" in self.clusport("node1", "ports"))

    def replicas(self) -> dict[str, tuple[str, str]]:
        status = ElementTree.fromstring(self.crm_mon("node1"))
        return {each.name: (each.state, each.host) for each in read_replicas(status)}

    def replica_on(self, node: str) -> str:
        return next(name for name, (_, host) in self.replicas().items() if host == node)

    def expect(self, group: str, others: str | None, named: dict[str, str] | None = None) -> None:
        """Waits until crm_mon and both caches have these states. For None they need only agree."""
        names = [f"db-{i}" for i in range(3)]
        wanted = (dict.fromkeys(names, others) if others else {}) | (named or {}) | {"db": group}

        def read() -> list[dict[str, str]]:
            by_crm_mon = {name: state for name, (state, _) in self.replicas().items()}
            return [by_crm_mon | {"db": group},
                    *({values["name"]: state["state"] for state, values in cache.objects.values()
                       if values["name"] in ("db", *names)} for cache in self.listener.caches)]
        until(lambda: (views := read()) == 3 * [views[0] | wanted],
              lambda: f"{wanted}: {read()}", limit=PATIENCE)
        self.listener.check()

    def begin_step(self) -> None:
        self.settle()
        self.webhook.messages.clear()
        self.since = self.revision()

    def hear(self, *words: str) -> None:
        until(lambda: any(all(word in each for word in words) for each in self.webhook.messages),
              lambda: f"a message with {words}: {self.webhook.messages}", limit=PATIENCE)

    def kill(self, node: str, replica: str) -> None:
        self.inside(node, "podman", "kill", container_of(replica))

    def switch(self, role: str) -> None:
        self.inside("node1", "crm_resource", "--resource", "db", "--meta", "--set-parameter",
                    "target-role", "--parameter-value", role)

    def kill_primary(self) -> None:
        node = self.owner("node1", "db")
        replica = self.replica_on(node)
        hold = write(f"{FOLDER}/hold-run")
        self.kill(node, replica)
        self.expect("Pending", "Online", {replica: "OnlinePending"})
        os.remove(hold)
        self.expect("Online", "Online")
        states = self.states("node1", f"resource/{replica}")
        self.assertEqual((states[0], states.count("Failed")), ("Failed", 1), states)
        self.hear("db runs on", f"on {node} failed: its con")

    def lose_image(self) -> None:
        replica = self.replica_on("node3")
        self.inside("node3", "podman", "untag", IMAGE)
        self.kill("node3", replica)
        self.expect("PartialOnline", "Online", {replica: "Failed"})
        self.hear("db", "start on node3 failed: its container", "image")
        self.import_image("node3")
        self.clusport("node1", "resource", "cleanup", replica)
        self.expect("Online", "Online")
        self.hear("resolved")

    def clean_up_one_replica(self) -> None:
        def failed() -> list[str]:
            status = ElementTree.fromstring(self.inside("node1", "cibadmin", "--query"))
            return sorted(node.attrib["uname"] for node in status.iter("node_state") if any(
                "fail-count-server" in pair.attrib["name"] for pair in node.iter("nvpair")))
        for guest in "db-0", "db-1":
            self.inside("node1", "attrd_updater", "--node", guest, "--update", "1",
                        "--name", "fail-count-server#monitor_11000")
        until(lambda: failed() == ["db-0", "db-1"], failed)
        self.settle()
        self.clusport("node1", "resource", "cleanup", "db-0")
        self.assertEqual(failed(), ["db-1"])
        self.expect("Online", "Online")

    def disable(self) -> None:
        hold = write(f"{FOLDER}/hold-stop")
        self.switch("Stopped")
        held = until(lambda: re.search(r'"db-podman-(.)"[^>]* role="Stopping"',
                                       self.crm_mon("node1")), limit=PATIENCE)
        self.expect("Pending", None, {f"db-{held[1]}": "OfflinePending"})
        os.remove(hold)
        self.expect("Offline", "Offline")
        for replica in self.replicas():
            states = self.states("node1", f"resource/{replica}")
            self.assertEqual(states[states.index("OfflinePending"):], ["OfflinePending", "Offline"])
        self.switch("Started")
        self.expect("Online", "Online")
        self.assertEqual(self.webhook.messages, [])

    def shut_down(self) -> None:
        replica = self.replica_on("node2")
        for daemon in "pacemakerd", "corosync":
            self.stop_daemon("node2", daemon)
        self.expect("PartialOnline", "Online", {replica: "Offline"})
        states = self.states("node1", f"resource/{replica}")
        self.assertEqual(states[states.index("OfflinePending"):], ["OfflinePending", "Offline"])
        # Planned work sends no message, so the first one is of this kill.
        self.kill("node3", self.replica_on("node3"))
        self.assertIn("on node3 failed: its con", self.webhook.await_messages(1)[0])

    def test_kill_missing_image_disable_and_shutdown(self) -> None:
        self.install_podman()
        self.follow()
        self.configure("resources", BUNDLE)
        self.expect("Online", "Online")
        for step in (self.kill_primary, self.lose_image, self.clean_up_one_replica, self.disable,
                     self.shut_down):
            self.begin_step()
            step()


if __name__ == "__main__":
    need("podman", "runc", REMOTED)
    main()
