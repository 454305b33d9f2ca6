<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <bundle id="mq">
    <podman image="mq" replicas="2"/>
    <network ip-range-start="10.0.0.254"/>
    <primitive id="rabbit" class="ocf" provider="heartbeat" type="rabbitmq-cluster"/>
   </bundle>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="mq-podman-0" class="ocf" provider="heartbeat" type="podman">
      <lrm_rsc_op id="2" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="3" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="4" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
     <lrm_resource id="mq-ip-10.0.0.254" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="5" operation="monitor" interval="0" call-id="20" rc-code="7" op-status="0" transition-key="1:20:7:u" transition-magic="0:7;1:20:7:u" last-rc-change="1600000020"/>
      <lrm_rsc_op id="6" operation="start" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="1:21:0:u" transition-magic="0:0;1:21:0:u" last-rc-change="1600000021"/>
      <lrm_rsc_op id="7" operation="monitor" interval="10000" call-id="22" rc-code="0" op-status="0" transition-key="1:22:0:u" transition-magic="0:0;1:22:0:u" last-rc-change="1600000022"/>
     </lrm_resource>
     <lrm_resource id="mq-0" class="ocf" provider="pacemaker" type="remote" container="mq-podman-0">
      <lrm_rsc_op id="8" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:9:0:u" transition-magic="0:0;1:9:0:u" last-rc-change="1600000001"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2"><lrm_resources>
     <lrm_resource id="mq-podman-1" class="ocf" provider="heartbeat" type="podman">
      <lrm_rsc_op id="9" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="mq-0" uname="mq-0" remote_node="true" in_ccm="true">
   <lrm id="mq-0"><lrm_resources>
     <lrm_resource id="rabbit" class="ocf" provider="heartbeat" type="rabbitmq-cluster">
      <lrm_rsc_op id="10" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="11" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="12" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
