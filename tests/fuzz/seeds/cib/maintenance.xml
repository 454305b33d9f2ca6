<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/><nvpair id="v2" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <primitive id="service" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="service" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="3" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="4" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="5" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2"><instance_attributes id="status-2"><nvpair id="status-2-standby" name="standby" value="on"/><nvpair id="status-2-maintenance" name="maintenance" value="true"/></instance_attributes></transient_attributes>
   <lrm id="2"><lrm_resources>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
