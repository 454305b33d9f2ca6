<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <clone id="db-clone"><meta_attributes id="m"><nvpair id="v2" name="promotable" value="true"/></meta_attributes>
    <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
   </clone>
   <clone id="numbered-clone"><meta_attributes id="n"><nvpair id="v3" name="globally-unique" value="true"/><nvpair id="v4" name="clone-max" value="2"/></meta_attributes>
    <primitive id="numbered" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="5" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="6" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="7" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
      <lrm_rsc_op id="8" operation="promote" interval="0" call-id="13" rc-code="0" op-status="0" transition-key="1:13:0:u" transition-magic="0:0;1:13:0:u" last-rc-change="1600000013"/>
     </lrm_resource>
     <lrm_resource id="numbered:0" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="9" operation="monitor" interval="0" call-id="20" rc-code="7" op-status="0" transition-key="1:20:7:u" transition-magic="0:7;1:20:7:u" last-rc-change="1600000020"/>
      <lrm_rsc_op id="10" operation="start" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="1:21:0:u" transition-magic="0:0;1:21:0:u" last-rc-change="1600000021"/>
      <lrm_rsc_op id="11" operation="monitor" interval="10000" call-id="22" rc-code="0" op-status="0" transition-key="1:22:0:u" transition-magic="0:0;1:22:0:u" last-rc-change="1600000022"/>
     </lrm_resource>
     <lrm_resource id="numbered:1" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="12" operation="monitor" interval="0" call-id="30" rc-code="7" op-status="0" transition-key="1:30:7:u" transition-magic="0:7;1:30:7:u" last-rc-change="1600000030"/>
      <lrm_rsc_op id="13" operation="start" interval="0" call-id="31" rc-code="0" op-status="0" transition-key="1:31:0:u" transition-magic="0:0;1:31:0:u" last-rc-change="1600000031"/>
      <lrm_rsc_op id="14" operation="monitor" interval="10000" call-id="32" rc-code="0" op-status="0" transition-key="1:32:0:u" transition-magic="0:0;1:32:0:u" last-rc-change="1600000032"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2"><lrm_resources>
     <lrm_resource id="db:1" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="15" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="16" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="17" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
