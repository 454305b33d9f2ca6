<cib validate-with="pacemaker-3.9" admin_epoch="1" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-stonith-timeout" name="stonith-timeout" value="400s"/>
        <nvpair id="cib-bootstrap-dc-deadtime" name="dc-deadtime" value="10s"/>
        <nvpair id="cib-bootstrap-load-threshold" name="load-threshold" value="10000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="fencing" class="stonith" type="external/sbd">
        <instance_attributes id="fencing-options">
          <nvpair id="fencing-sbd_device" name="sbd_device" value="/dev/sda"/>
          <nvpair id="fencing-pcmk_host_list" name="pcmk_host_list" value="node1 node2"/>
          <nvpair id="fencing-pcmk_delay_base" name="pcmk_delay_base" value="node1:0s;node2:20s"/>
        </instance_attributes>
      </primitive>
      <clone id="drbd-clone">
        <meta_attributes id="drbd-clone-meta">
          <nvpair id="drbd-clone-promotable" name="promotable" value="true"/>
          <nvpair id="drbd-clone-notify" name="notify" value="true"/>
          <nvpair id="drbd-clone-clone-max" name="clone-max" value="2"/>
        </meta_attributes>
        <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="drbd-options">
            <nvpair id="drbd-drbd_resource" name="drbd_resource" value="data"/>
          </instance_attributes>
          <operations>
            <op id="drbd-monitor" name="monitor" role="Promoted" interval="30s" timeout="40s"/>
            <op id="drbd-monitor1" name="monitor" role="Unpromoted" interval="20s" timeout="40s"/>
          </operations>
        </primitive>
      </clone>
      <group id="db">
        <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="files-options">
            <nvpair id="files-device" name="device" value="/dev/drbd0"/>
            <nvpair id="files-directory" name="directory" value="/srv/data"/>
            <nvpair id="files-fstype" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op id="files-monitor" name="monitor" interval="60s" timeout="40s"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-options">
            <nvpair id="address-ip" name="ip" value="10.0.0.100"/>
            <nvpair id="address-cidr_netmask" name="cidr_netmask" value="24"/>
            <nvpair id="address-nic" name="nic" value="eth0"/>
          </instance_attributes>
          <operations>
            <op id="address-monitor" name="monitor" interval="60s" timeout="40s"/>
          </operations>
        </primitive>
        <primitive id="postgres" class="ocf" provider="heartbeat" type="pgsql">
          <instance_attributes id="postgres-options">
            <nvpair id="postgres-pgctl" name="pgctl" value="/usr/lib/postgresql/bin/pg_ctl"/>
            <nvpair id="postgres-psql" name="psql" value="/usr/lib/postgresql/bin/psql"/>
            <nvpair id="postgres-pgdata" name="pgdata" value="/srv/data/pg"/>
          </instance_attributes>
          <operations>
            <op id="postgres-monitor" name="monitor" interval="20s" timeout="40s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="home" rsc="db" node="node1" score="50"/>
      <rsc_colocation id="db-with-drbd" rsc="db" with-rsc="drbd-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="drbd-then-db" first="drbd-clone" first-action="promote" then="db" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="resources-meta">
        <nvpair id="resources-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="operations-meta">
        <nvpair id="operations-timeout" name="timeout" value="90s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
</cib>
