<cib validate-with="pacemaker-3.9" admin_epoch="1" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-stonith-action" name="stonith-action" value="off"/>
        <nvpair id="cib-bootstrap-startup-fencing" name="startup-fencing" value="false"/>
        <nvpair id="cib-bootstrap-load-threshold" name="load-threshold" value="10000%"/>
        <!-- After a slow boot the fencer may lack its device at first, and must try again. -->
        <nvpair id="cib-bootstrap-recheck" name="cluster-recheck-interval" value="60s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_host">
        <instance_attributes id="fencing-options">
          <nvpair id="fencing-pcmk_host_list" name="pcmk_host_list" value="node1 node2"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="resources-meta">
        <nvpair id="resources-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="operations-meta">
        <nvpair id="operations-timeout" name="timeout" value="180s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
</cib>
