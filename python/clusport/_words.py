# SPDX-License-Identifier: MIT
"""The kinds and states, for type checkers. At run time they are plain strings."""

from typing import Literal

ChangeKind = Literal[
    "cluster.common-property", "cluster.private-property", "cluster.rename", "cluster.membership",
    "cluster.upgraded",
    "node.added", "node.deleted", "node.state", "node.common-property", "node.private-property",
    "node.group-gained", "node.group-lost", "node.fenced", "node.fencing-failed",
    "group.added", "group.deleted", "group.state", "group.common-property",
    "group.private-property", "group.owner-node", "group.preferred-owners", "group.resource-gained",
    "group.resource-lost", "group.at-risk",
    "resource.added", "resource.deleted", "resource.state", "resource.common-property",
    "resource.private-property", "resource.owner-group", "resource.dependencies",
    "resource.dependents", "resource.possible-owners", "resource.agent-upgraded",
    "resource.terminal-state", "resource.role",
    "resource-type.added", "resource-type.deleted", "resource-type.common-property",
    "resource-type.private-property", "resource-type.possible-owners",
    "resource-type.agent-upgraded", "resource-type.specific",
    "network.added", "network.deleted", "network.state", "network.common-property",
    "network.private-property",
    "netinterface.added", "netinterface.deleted", "netinterface.state",
    "netinterface.common-property", "netinterface.private-property",
    "registry.name", "registry.attributes", "registry.value",
    "quorum.state", "incident.began", "incident.ended"]
NoticeKind = Literal["port.lost", "port.current", "port.stale", "port.reconnect",
                     "port.cluster-lost", "port.quorum-lost", "port.quorum-regained",
                     "port.handle-close"]
Kind = Literal[ChangeKind, NoticeKind]

ResourceState = Literal["Initializing", "Online", "Offline", "Failed", "Pending", "OnlinePending",
                        "OfflinePending"]
GroupState = Literal["Online", "Offline", "Failed", "PartialOnline", "Pending"]
NodeState = Literal["Up", "Down", "Paused", "Joining"]
State = Literal[ResourceState, GroupState, NodeState, "Inherited", "Unknown"]
