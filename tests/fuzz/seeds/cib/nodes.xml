<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="true"/><nvpair id="p" name="node-pending-timeout" value="2h"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"><instance_attributes id="a-standby"><nvpair id="v2" name="standby" value="on"/></instance_attributes></node><node id="2" uname="node2"><instance_attributes id="a-maintenance"><nvpair id="v3" name="maintenance" value="true"/></instance_attributes></node><node id="3" uname="node3"/><node id="4" uname="node4"/><node id="5" uname="node5"/><node id="6" uname="node6"/><node id="7" uname="node7"/><node id="8" uname="node8"/></nodes>
  <resources>
   <primitive id="kept" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="stranded" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="fence" class="stonith" type="fence_xvm"/>
   <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
   <primitive id="away" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2"><lrm_resources>
     <lrm_resource id="kept" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="4" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="5" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="6" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="3" uname="node3" in_ccm="false" crmd="offline" join="member" expected="member">
   <lrm id="3"><lrm_resources>
     <lrm_resource id="stranded" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="7" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="8" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="9" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="4" uname="node4" in_ccm="true" crmd="offline" join="down" expected="down">
   <lrm id="4"><lrm_resources>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="5" uname="node5" in_ccm="false" crmd="offline" join="down" expected="down">
   <lrm id="5"><lrm_resources>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="6" uname="node6" in_ccm="1600000000" crmd="1600000001" join="member" expected="member">
   <transient_attributes id="6"><instance_attributes id="status-6"><nvpair id="v10" name="shutdown" value="1600000300"/></instance_attributes></transient_attributes>
   <lrm id="6"><lrm_resources>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="11" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="12" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="13" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="8" uname="node8" in_ccm="1600000000" crmd="0" join="down" expected="down"/>
  <node_state id="far" uname="far" remote_node="true" in_ccm="true">
   <lrm id="far"><lrm_resources>
     <lrm_resource id="away" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="14" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="15" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="16" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
