<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <template id="t" class="ocf" provider="heartbeat" type="Xen"><meta_attributes id="tm"><nvpair id="v2" name="is-managed" value="false"/></meta_attributes></template>
   <primitive id="vm" template="t"/>
   <primitive id="night" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="r1" score="2"><rule id="ru" boolean-op="and"><date_expression id="d" operation="lt" end="2001-01-01T00:00:00Z"/></rule><nvpair id="v3" name="is-managed" value="false"/></meta_attributes><meta_attributes id="r2" score="1"><rule id="ru2"><date_expression id="d2" operation="date_spec"><date_spec id="ds" hours="9-16"/></date_expression></rule><nvpair id="v5" name="is-managed" value="false"/></meta_attributes><meta_attributes id-ref="sh"/></primitive>
   <primitive id="remote-site" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints><rsc_ticket id="rt" rsc="remote-site" ticket="T" loss-policy="freeze"/></constraints><rsc_defaults><meta_attributes id="sh"><nvpair id="v4" name="maintenance" value="false"/></meta_attributes></rsc_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="vm" class="ocf" provider="heartbeat" type="Xen">
      <lrm_rsc_op id="5" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="6" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="7" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
     </lrm_resource>
     <lrm_resource id="night" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="8" operation="monitor" interval="0" call-id="20" rc-code="7" op-status="0" transition-key="1:20:7:u" transition-magic="0:7;1:20:7:u" last-rc-change="1600000020"/>
      <lrm_rsc_op id="9" operation="start" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="1:21:0:u" transition-magic="0:0;1:21:0:u" last-rc-change="1600000021"/>
      <lrm_rsc_op id="10" operation="monitor" interval="10000" call-id="22" rc-code="0" op-status="0" transition-key="1:22:0:u" transition-magic="0:0;1:22:0:u" last-rc-change="1600000022"/>
     </lrm_resource>
     <lrm_resource id="remote-site" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="11" operation="monitor" interval="0" call-id="30" rc-code="7" op-status="0" transition-key="1:30:7:u" transition-magic="0:7;1:30:7:u" last-rc-change="1600000030"/>
      <lrm_rsc_op id="12" operation="start" interval="0" call-id="31" rc-code="0" op-status="0" transition-key="1:31:0:u" transition-magic="0:0;1:31:0:u" last-rc-change="1600000031"/>
      <lrm_rsc_op id="13" operation="monitor" interval="10000" call-id="32" rc-code="0" op-status="0" transition-key="1:32:0:u" transition-magic="0:0;1:32:0:u" last-rc-change="1600000032"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <tickets><ticket_state id="T" granted="false"/></tickets>
 </status>
</cib>
