# SPDX-License-Identifier: MIT
"""Writes the scheduler inputs of a made-up cluster of three nodes, with the digests that Pacemaker would record."""

import hashlib
import os

NODES = 1, 2, 3


def digest(parameters: "dict[str, str]") -> str:
    text = "".join(f' {name}="{value}"' for name, value in sorted(parameters.items()))
    return hashlib.md5(f" <parameters{text}/>\n".encode()).hexdigest()


def pairs(tag: str, owner: str, values: "dict[str, str]") -> str:
    return (f'<{tag} id="{owner}-{tag}">'
            + "".join(f'<nvpair id="{owner}-{name.replace("#", ".")}" name="{name}" value="{value}"/>' for name, value in values.items())
            + f"</{tag}>\n")


def agent(resource: str) -> str:
    return 'class="stonith" type="fence_dummy"' if resource == "fence" else 'class="ocf" provider="heartbeat" type="Dummy"'


class Series:
    """The caller changes the fields, saves an input, and then records what the cluster does about it."""

    def __init__(self, folder: str, parameters: "dict[str, dict[str, str]]"):
        os.makedirs(folder)
        self.folder, self.parameters = folder, parameters
        self.time, self.number, self.call = 1_780_000_000, 0, 0
        self.constraints = ""
        self.attributes: "dict[int, dict[str, str]]" = {node: {} for node in NODES}
        self.records: "dict[tuple[str, int], dict[str, str]]" = {}
        self.places: "dict[str, int]" = {}
        for index, resource in enumerate(parameters):
            for node in NODES:
                self.record(resource, node, "monitor", code=7)
            self.start(resource, NODES[index % len(NODES)])
        self.save()

    def record(self, resource: str, node: int, name: str, interval: int = 0, code: int = 0,
               more: str = "") -> None:
        self.call += 1
        self.time += 1
        used = {**self.parameters[resource], **({"CRM_meta_timeout": "20000"} if interval else {})}
        slot = "last_0" if not interval else "last_failure_0" if code else f"monitor_{interval}"
        slot = f"{name}_0" if name.startswith("migrate_") else slot
        key = f"{self.call}:{self.number}:{0 if interval else code}:6f1b2c3d-0000-4000-8000-000000000001"
        self.records.setdefault((resource, node), {})[slot] = (
            f'<lrm_rsc_op id="{resource}_{slot}" operation_key="{resource}_{name}_{interval}" operation="{name}" '
            f'crm-debug-origin="do_update_resource" crm_feature_set="3.16.2" transition-key="{key}" transition-magic="0:{code};{key}" '
            f'exit-reason="" on_node="node{node}" call-id="{self.call}" rc-code="{code}" op-status="0" interval="{interval}" '
            f'last-rc-change="{self.time}" exec-time="12" queue-time="0" op-digest="{digest(used)}"{more}/>\n')

    def start(self, resource: str, node: int) -> None:
        if resource in self.places:
            self.record(resource, self.places[resource], "stop")
        self.places[resource] = node
        self.record(resource, node, "start")
        self.record(resource, node, "monitor", 10000)

    def migrate(self, resource: str, node: int) -> None:
        source, self.places[resource] = self.places[resource], node
        way = f' migrate_source="node{source}" migrate_target="node{node}"'
        self.record(resource, source, "migrate_to", more=way)
        self.record(resource, node, "migrate_from", more=way)
        self.record(resource, source, "stop")
        self.record(resource, node, "monitor", 10000)

    def move_by_ban(self, resource: str, is_live: bool = False) -> None:
        node = self.places[resource]
        self.constraints = f'<rsc_location id="cli-ban-{resource}-on-node{node}" rsc="{resource}" node="node{node}" score="-INFINITY"/>'
        self.save()
        (self.migrate if is_live else self.start)(resource, node % len(NODES) + 1)
        self.constraints = ""
        self.save()

    def node_state(self, node: int) -> str:
        histories = "".join(f'<lrm_resource id="{name}" {agent(name)}>{"".join(self.records[name, node].values())}</lrm_resource>'
                            for name in self.parameters if (name, node) in self.records)
        return (f'<node_state id="{node}" uname="node{node}" in_ccm="true" crmd="online" join="member" expected="member">'
                f'<transient_attributes id="{node}">{pairs("instance_attributes", f"status-{node}", self.attributes[node])}'
                f'</transient_attributes><lrm id="{node}"><lrm_resources>\n{histories}</lrm_resources></lrm></node_state>\n')

    def save(self) -> None:
        self.time += 60
        self.number += 1
        options = pairs("cluster_property_set", "options", {"stonith-enabled": str("fence" in self.parameters).lower()})
        defaults = pairs("meta_attributes", "defaults", {"resource-stickiness": "100", "migration-threshold": "1"})
        nodes = "".join(f'<node id="{node}" uname="node{node}"/>' for node in NODES)
        resources = "".join(f'<primitive id="{name}" {agent(name)}>{pairs("instance_attributes", name, values)}<operations>'
                            f'<op id="{name}-monitor" name="monitor" interval="10s"/></operations></primitive>\n'
                            for name, values in self.parameters.items())
        with open(f"{self.folder}/pe-input-{self.number}", "w") as file:
            file.write(f'<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.5" admin_epoch="0" epoch="{self.number}" num_updates="0" '
                       'update-origin="node1" update-client="root" update-user="root" have-quorum="1" dc-uuid="1" '
                       f'execution-date="{self.time}"><configuration><crm_config>{options}</crm_config><nodes>{nodes}</nodes>'
                       f"<resources>{resources}</resources><constraints>{self.constraints}</constraints>"
                       f'<rsc_defaults>{defaults}</rsc_defaults></configuration><status>{"".join(map(self.node_state, NODES))}</status></cib>\n')
