# SPDX-License-Identifier: MIT
"""The installer of installer.py, and an administrator who works between its steps."""

from callers import Refused, call, library
from harness import until
from installer import Installer, Resource

DISK = "/run/local/disk"  # each node's path to the same file system
BY_HAND = "/run/by-hand"


class Administrator(Installer):
    def __init__(self, test, *arguments):
        super().__init__(*arguments)
        self.test = test

    def steps(self):
        return {**super().steps(), self.restart: 3, self.delete_with_tool: 3, self.regroup: 2,
                self.mount_by_hand: 1}

    def run(self, command, node="node1"):
        self.story.append(f"{command} on {node}")
        self.test.administer(command, node)

    def restart(self, resource):
        self.story.append(f"restart {resource.id}")
        self.allow_stop(resource)
        call("RestartClusterResource", resource.handle, 0)
        self.pause()

    def delete_with_tool(self, _):
        resource = self.resources[-1]
        if resource.may_run and resource.can_start():
            self.stop(resource)
        self.pause()
        tool = self.dice.choice(["pcs resource", "crm configure"])
        self.run(f"{tool} delete {resource.id}")
        library.CloseClusterResource(self.resources.pop().handle)
        self.pause()

    def regroup(self, _):
        """Dissolves a group and forms it again. The other group would lose its constraints."""
        self.pause()
        running = {each.id for each in self.resources
                   if each.group.name == "plain" and each.is_wanted and each.can_start()}
        until(lambda: running <= set(self.test.members_of("plain")), "the new members")
        members = self.test.members_of("plain")
        # A member that was parked again is inside. That crmsh then bans the group is documented.
        bans = self.test.configuration().findall(".//rsc_location[@resource-discovery='never']")
        if self.dice.choice([True, False]) or any(ban.get("rsc") in members for ban in bans):
            self.run("pcs resource ungroup plain")
            self.run("pcs resource group add plain " + " ".join(members))
        else:
            self.run("crm configure delete plain")
            self.run("crm configure group plain " + " ".join(members))
        self.pause()

    def mount_by_hand(self, _):
        """Fills a new disk on another node than its group's, and starts it too early."""
        self.pause()
        group = next(each for each in self.groups if not each.is_chain)
        node = self.dice.choice(self.test.others(self.test.owner("node2", group.name)))
        self.run(f"mount --mkdir {DISK} {BY_HAND}", node)
        self.created += 1
        name = f"s{self.seed}r{self.created}"
        self.run(f"clusport resource create {name} --group {group.name} --type 'Physical Disk' "
                 f"Device={DISK} Directory={self.dice.choice([BY_HAND, '/run/filled'])}", "node2")
        disk = Resource(name, group, call("OpenClusterResource", self.cluster, name), {}, {}, [])
        self.resources.append(disk)
        with self.test.assertRaisesRegex(Refused, node):
            self.start(disk)
        self.restart(disk)
        self.test.assertEqual(self.nodes_with_disk(), [node])
        self.run(f"umount {BY_HAND}", node)
        self.start(disk)
        self.pause()
        self.restart(disk)
        self.test.assertEqual(self.nodes_with_disk(), [self.test.owner("node2", group.name)])
        self.delete()

    def nodes_with_disk(self):
        return [node for node in self.test.nodes
                if self.test.inside(node, "findmnt", "--source", DISK, check=False)]
