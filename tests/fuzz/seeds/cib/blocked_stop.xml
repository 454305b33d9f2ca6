<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/></nodes>
  <resources>
   <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="db-meta"><nvpair id="v2" name="target-role" value="Stopped"/></meta_attributes></primitive>
   <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="app-meta"><nvpair id="v3" name="is-managed" value="false"/></meta_attributes></primitive>
  </resources>
  <constraints><rsc_order id="db-then-app" first="db" then="app"/></constraints>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="1" operation="start" interval="0" call-id="10" rc-code="0" op-status="0" transition-key="1:10:0:u" transition-magic="0:0;1:10:0:u" last-rc-change="1600000010"/>
     </lrm_resource>
     <lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="2" operation="monitor" interval="0" call-id="11" rc-code="7" op-status="0" transition-key="1:11:7:u" transition-magic="0:7;1:11:7:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="3" operation="start" interval="0" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
