<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" have-quorum="1">
 <configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="v1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources>
   <primitive id="crashed" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="recovered" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="stuck" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="o1" name="stop" interval="0" on-fail="block"/></operations></primitive>
   <primitive id="expired" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="e"><nvpair id="v2" name="failure-timeout" value="60s"/></meta_attributes></primitive>
   <primitive id="starting" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="unstartable" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="elsewhere" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources>
     <lrm_resource id="crashed" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="3" operation="monitor" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="1:10:7:u" transition-magic="0:7;1:10:7:u" last-rc-change="1600000010"/>
      <lrm_rsc_op id="4" operation="start" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="1:11:0:u" transition-magic="0:0;1:11:0:u" last-rc-change="1600000011"/>
      <lrm_rsc_op id="5" operation="monitor" interval="10000" call-id="12" rc-code="0" op-status="0" transition-key="1:12:0:u" transition-magic="0:0;1:12:0:u" last-rc-change="1600000012"/>
      <lrm_rsc_op id="6" operation="monitor" interval="10000" call-id="12" rc-code="7" op-status="0" transition-key="1:12:0:u" transition-magic="0:7;1:12:0:u" last-rc-change="1600000112" exit-reason="process 17 is gone"/>
     </lrm_resource>
     <lrm_resource id="recovered" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="7" operation="start" interval="0" call-id="20" rc-code="1" op-status="0" transition-key="1:20:0:u" transition-magic="0:1;1:20:0:u" last-rc-change="1600000020"/>
      <lrm_rsc_op id="8" operation="stop" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="1:21:0:u" transition-magic="0:0;1:21:0:u" last-rc-change="1600000021"/>
      <lrm_rsc_op id="9" operation="start" interval="0" call-id="22" rc-code="0" op-status="0" transition-key="1:22:0:u" transition-magic="0:0;1:22:0:u" last-rc-change="1600000022"/>
     </lrm_resource>
     <lrm_resource id="stuck" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="10" operation="start" interval="0" call-id="30" rc-code="0" op-status="0" transition-key="1:30:0:u" transition-magic="0:0;1:30:0:u" last-rc-change="1600000030"/>
      <lrm_rsc_op id="11" operation="stop" interval="0" call-id="31" rc-code="1" op-status="2" transition-key="1:31:0:u" transition-magic="2:1;1:31:0:u" last-rc-change="1600000031"/>
     </lrm_resource>
     <lrm_resource id="expired" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="12" operation="start" interval="0" call-id="40" rc-code="0" op-status="0" transition-key="1:40:0:u" transition-magic="0:0;1:40:0:u" last-rc-change="1600000040"/>
      <lrm_rsc_op id="13" operation="monitor" interval="10000" call-id="41" rc-code="1" op-status="0" transition-key="1:41:0:u" transition-magic="0:1;1:41:0:u" last-rc-change="1600000041"/>
     </lrm_resource>
     <lrm_resource id="starting" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="14" operation="stop" interval="0" call-id="50" rc-code="0" op-status="0" transition-key="1:50:0:u" transition-magic="0:0;1:50:0:u" last-rc-change="1600000050"/>
      <lrm_rsc_op id="15" operation="start" interval="0" call-id="-1" rc-code="193" op-status="-1" transition-key="1:60:0:u" transition-magic="-1:193;1:60:0:u" last-rc-change="1600000200"/>
     </lrm_resource>
     <lrm_resource id="unstartable" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="u1" operation="start" interval="0" call-id="80" rc-code="5" op-status="4" transition-key="1:80:0:u" transition-magic="4:5;1:80:0:u" last-rc-change="1600000080" exit-reason="no such program"/>
      <lrm_rsc_op id="u2" operation="stop" interval="0" call-id="81" rc-code="0" op-status="0" transition-key="1:81:0:u" transition-magic="0:0;1:81:0:u" last-rc-change="1600000081"/>
     </lrm_resource>
     <lrm_resource id="elsewhere" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="e1" operation="start" interval="0" call-id="90" rc-code="1" op-status="0" transition-key="1:90:0:u" transition-magic="0:1;1:90:0:u" last-rc-change="1600000090"/>
      <lrm_rsc_op id="e2" operation="stop" interval="0" call-id="91" rc-code="0" op-status="0" transition-key="1:91:0:u" transition-magic="0:0;1:91:0:u" last-rc-change="1600000091"/>
     </lrm_resource>
     <lrm_resource id="removed" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="16" operation="monitor" interval="0" call-id="60" rc-code="7" op-status="0" transition-key="1:60:7:u" transition-magic="0:7;1:60:7:u" last-rc-change="1600000060"/>
      <lrm_rsc_op id="17" operation="start" interval="0" call-id="61" rc-code="0" op-status="0" transition-key="1:61:0:u" transition-magic="0:0;1:61:0:u" last-rc-change="1600000061"/>
      <lrm_rsc_op id="18" operation="monitor" interval="10000" call-id="62" rc-code="0" op-status="0" transition-key="1:62:0:u" transition-magic="0:0;1:62:0:u" last-rc-change="1600000062"/>
     </lrm_resource>
     <lrm_resource id="gone" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="19" operation="stop" interval="0" call-id="70" rc-code="0" op-status="0" transition-key="1:70:0:u" transition-magic="0:0;1:70:0:u" last-rc-change="1600000070"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2"><lrm_resources>
     <lrm_resource id="elsewhere" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="e3" operation="stop" interval="0" call-id="12" rc-code="0" op-status="0" transition-key="1:95:0:u" transition-magic="0:0;1:95:0:u" last-rc-change="1600000095"/>
     </lrm_resource>
   </lrm_resources></lrm>
  </node_state>
 </status>
</cib>
