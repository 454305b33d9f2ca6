# SPDX-License-Identifier: MIT
"""A careless installer, for test_installers.py. It changes a cluster through the C API, in small
steps that a seed chooses, and keeps its own account of what must run and what may have stopped."""

import random
import struct
from dataclasses import dataclass, field

from callers import SET_PRIVATE_PROPERTIES, Refused, call, library, property_list

ONLINE, OFFLINE = 2, 3
INVALID_PARAMETER, INVALID_STATE = 87, 5023

# A type has values that it needs, and others. {n} is the resource's number. Filesystem calls fstype
# required and does without it, so fstype comes with the device, which mounts only as a tmpfs.
TYPES = {
    "ocf:heartbeat:Dummy": ({}, {"fake": "x"}),
    "ocf:heartbeat:Filesystem": ({"device": "tmpfs", "directory": "/run/files{n}"},
                                 {"options": "noatime"}),
    "ocf:heartbeat:IPaddr2": ({"ip": "10.0.0.1{n:02}"}, {"cidr_netmask": "24"}),
    "ocf:heartbeat:Route": ({"destination": "10.9.{n}.0/24"}, {"table": "main"}),
    "ocf:heartbeat:symlink": ({"link": "/run/link{n}", "target": "/etc"}, {"backup_suffix": "~"}),
    "Generic Application": ({"CommandLine": "sleep 1000{n}"}, {"CurrentDirectory": "/run"}),
    "IP Address": ({"Address": "10.0.0.1{n:02}"}, {"SubnetMask": "24"}),
    "Network Name": ({"Name": "name{n}"}, {}),
    "Physical Disk": ({"Device": "tmpfs", "Directory": "/run/disk{n}"}, {"Options": "noatime"}),
}
# Without the value on the right a start would fail, which is documented to move the group.
COMPANIONS = {"device": ("fstype", "tmpfs"), "Device": ("FSType", "tmpfs"),
              "destination": ("device", "eth0")}


def set_text(resource, name, value):
    call("ClusterResourceControl", resource, None, SET_PRIVATE_PROPERTIES,
         *property_list(name, value), None, 0, None)


def unset(resource, name):
    """An empty binary value removes a property."""
    text = (name + "\0").encode("utf-32-le")
    data = struct.pack("<III", 1, 0x40003, len(text)) + text + struct.pack("<4I", 0x10001, 0, 0, 0)
    call("ClusterResourceControl", resource, None, SET_PRIVATE_PROPERTIES, data, len(data),
         None, 0, None)


def state_of(resource):
    return library.GetClusterResourceState(resource, None, None, None, None)


@dataclass(eq=False)
class Group:
    name: str
    is_chain: bool  # each member depends on the one before, as in a group of pcs
    followers: tuple = ()  # constraints tie these resources to the group


@dataclass(eq=False)
class Resource:
    id: str
    group: Group
    handle: object
    needed: dict
    optional: dict
    providers: list
    given: set = field(default_factory=set)
    is_wanted: bool = False
    may_run: bool = False

    def missing(self):
        return [name for name in self.needed if name not in self.given]

    def with_providers(self):
        return {self}.union(*(each.with_providers() for each in self.providers))

    def can_start(self):
        return not any(each.missing() for each in self.with_providers())


class Installer:
    """`pause` waits until the cluster is at rest, and checks the stops against `may_stop`."""

    def __init__(self, cluster, groups, seed, pause):
        self.cluster, self.groups, self.seed, self.await_rest = cluster, groups, seed, pause
        self.dice = random.Random(seed)
        self.resources = []
        self.created = 0
        self.may_stop = set()
        self.story = []

    def steps(self):
        """Returns the steps with their weights."""
        return {self.create: 3, self.complete: 4, self.set_value: 3, self.remove_value: 3,
                self.misspell: 1, self.leave_note: 2, self.rename: 1, self.link: 2, self.start: 6,
                self.start_group: 1, self.stop: 1, self.delete: 1, self.pause: 3}

    def play(self, length):
        steps = self.steps()
        for step in self.dice.choices(list(steps), list(steps.values()), k=length):
            if not self.resources:
                self.create()
            step(self.dice.choice(self.resources))
        self.pause()
        for each in self.resources:
            self.stop(each)
        while self.resources:
            self.delete()
        self.pause()

    def with_dependents(self, resource):
        return [each for each in self.resources if resource in each.with_providers()]

    def allow_stop(self, resource):
        """The header names a resource, its dependents, and what constraints tie to its group."""
        if resource.may_run:
            self.may_stop.update(each.id for each in self.with_dependents(resource))
            self.may_stop.update(resource.group.followers)

    def want(self, resources):
        for each in resources:
            each.is_wanted = each.may_run = True

    # ---- the steps. Each gets a resource that the dice have chosen ----

    def pause(self, _=None):
        self.story.append("pause")
        expected = {each: ONLINE if each.is_wanted and each.can_start() else OFFLINE
                    for each in self.resources}
        self.await_rest(self, lambda: all(state_of(r.handle) == expected[r] for r in expected))
        self.may_stop.clear()
        for each in self.resources:
            each.may_run = each.is_wanted

    def create(self, _=None):
        group, kind = self.dice.choice(self.groups), self.dice.choice(list(TYPES))
        self.created += 1
        name = f"s{self.seed}r{self.created}"
        self.story.append(f"create {name}, a {kind} in {group.name}")
        needed, optional = ({key: value.format(n=self.created) for key, value in each.items()}
                            for each in TYPES[kind])
        earlier = [each for each in self.resources if each.group is group and group.is_chain]
        parent = call("OpenClusterGroup", self.cluster, group.name)
        handle = call("CreateClusterResource", parent, name, kind, 0)
        library.CloseClusterGroup(parent)
        self.resources.append(Resource(name, group, handle, needed, optional, earlier[-1:]))

    def give(self, resource, name):
        self.story.append(f"set {name} of {resource.id}")
        if name not in resource.given:
            self.allow_stop(resource)
        if name in COMPANIONS:
            set_text(resource.handle, *COMPANIONS[name])
        set_text(resource.handle, name, {**resource.needed, **resource.optional}[name])
        resource.given.add(name)

    def complete(self, resource):
        for name in resource.missing():
            self.give(resource, name)

    def set_value(self, resource):
        self.give(resource, self.dice.choice([*resource.needed, *resource.optional]))

    def remove_value(self, resource):
        name = self.dice.choice([*resource.needed, *resource.optional])
        is_loss = name in resource.needed and not resource.missing()
        if is_loss and resource.may_run and not resource.is_wanted:
            self.pause()  # during the stop, either answer would be right
        self.story.append(f"unset {name} of {resource.id}")
        if is_loss and resource.is_wanted:
            self.expect_refusal(INVALID_PARAMETER, [name], unset, resource.handle, name)
            return
        if name in resource.given:
            self.allow_stop(resource)
        unset(resource.handle, name)
        resource.given.discard(name)

    def misspell(self, resource):
        name = self.dice.choice([*resource.needed, *resource.optional]) + "e"
        self.story.append(f"set {name} of {resource.id}")
        set_text(resource.handle, name, "typo")

    def leave_note(self, resource):
        self.story.append(f"leave a note on {resource.id}")
        set_text(resource.handle, "LastBackup", f"step {len(self.story)}")

    def rename(self, resource):
        self.story.append(f"rename {resource.id}")
        call("SetClusterResourceName", resource.handle, f"{resource.id} at {len(self.story)}")

    def link(self, resource):
        """Adds or removes a dependency on an earlier resource, so that there is no cycle."""
        earlier = [each for each in self.resources[:self.resources.index(resource)]
                   if each.group is resource.group]
        if not earlier or resource.group.is_chain:
            return
        provider = self.dice.choice(earlier)
        if provider in resource.providers:
            self.story.append(f"unlink {resource.id} from {provider.id}")
            call("RemoveClusterResourceDependency", resource.handle, provider.handle)
            resource.providers.remove(provider)
            return
        if resource.may_run:
            self.pause()
        if resource.is_wanted and state_of(provider.handle) != ONLINE:
            return
        self.story.append(f"link {resource.id} to {provider.id}")
        call("AddClusterResourceDependency", resource.handle, provider.handle)
        resource.providers.append(provider)

    def start(self, resource):
        self.story.append(f"start {resource.id}")
        missing = [name for each in resource.with_providers() for name in each.missing()]
        if missing:
            self.expect_refusal(INVALID_STATE, missing, call, "OnlineClusterResource",
                                resource.handle)
            return
        call("OnlineClusterResource", resource.handle)
        self.want(resource.with_providers())

    def start_group(self, resource):
        members = [each for each in self.resources if each.group is resource.group]
        missing = [name for each in members for name in each.missing()]
        if missing:
            self.pause()  # the answer depends on whether the others are online yet
        self.story.append(f"start {resource.group.name}")
        group = call("OpenClusterGroup", self.cluster, resource.group.name)
        if missing and all(each.is_wanted for each in members if each.can_start()):
            self.expect_refusal(INVALID_STATE, missing, call, "OnlineClusterGroup", group, None)
        else:
            call("OnlineClusterGroup", group, None)
            self.want(members)
        library.CloseClusterGroup(group)

    def stop(self, resource):
        self.story.append(f"stop {resource.id}")
        self.allow_stop(resource)
        call("OfflineClusterResource", resource.handle)
        for each in self.with_dependents(resource):
            each.is_wanted = False

    def delete(self, _=None):
        """Deletes the newest resource, on which no other depends."""
        resource = self.resources[-1]
        if resource.may_run:
            self.stop(resource)
            self.pause()
        self.story.append(f"delete {resource.id}")
        call("DeleteClusterResource", resource.handle)
        library.CloseClusterResource(resource.handle)
        self.resources.pop()

    def expect_refusal(self, code, names, function, *arguments):
        try:
            function(*arguments)
        except Refused as refusal:
            assert refusal.args[0] == code, refusal
            assert any(f"{name}=VALUE".encode() in refusal.args[1] for name in names), refusal
            self.story[-1] += ": refused"
        else:
            raise AssertionError(f"the call was accepted without {names}")
