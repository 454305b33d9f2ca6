<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <primitive id="moving" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="moved" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="moving" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="2" operation="start" interval="0" call-id="10" rc-code="0" op-status="0" transition-key="1:10:0:u" transition-magic="0:0;1:10:0:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="3" operation="migrate_to" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011" migrate_source="node1" migrate_target="node2"/>
     </lrm_resource>
     <lrm_resource id="moved" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="4" operation="start" interval="0" call-id="20" rc-code="0" op-status="0" transition-key="1:20:0:u" transition-magic="0:0;1:20:0:u" last-rc-change="1600000020"/>
      <lrm_rsc_op id="5" operation="migrate_to" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="1:21:0:u" transition-magic="0:0;1:21:0:u" last-rc-change="1600000021" migrate_source="node1" migrate_target="node2"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2"><lrm_resources>
     <lrm_resource id="moving" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="6" operation="monitor" interval="0" call-id="5" rc-code="7" op-status="0" transition-key="1:9:7:u" transition-magic="0:7;1:9:7:u" last-rc-change="1600000005"/>
     </lrm_resource>
     <lrm_resource id="moved" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="7" operation="migrate_from" interval="0" call-id="22" rc-code="0" op-status="0" transition-key="1:22:0:u" transition-magic="0:0;1:22:0:u" last-rc-change="1600000022" migrate_source="node1" migrate_target="node2"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
