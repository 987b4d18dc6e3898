<cib crm_feature_set="3.20.0" validate-with="pacemaker-4.0" epoch="7" num_updates="0" admin_epoch="0" have-quorum="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="shop"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="cib-bootstrap-options-enable-acl" name="enable-acl" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-rack" name="rack" value="1"/>
          <nvpair id="nodes-1-room" name="room" value="east"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="16"/>
        </utilization>
      </node>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_dummy"/>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy" description="The shop">
        <instance_attributes id="web-instance_attributes">
          <nvpair id="web-instance_attributes-fake" name="fake" value="one"/>
        </instance_attributes>
        <meta_attributes id="web-meta_attributes">
          <nvpair id="web-meta_attributes-priority" name="priority" value="5"/>
        </meta_attributes>
        <utilization id="web-utilization">
          <nvpair id="web-utilization-cpu" name="cpu" value="2"/>
        </utilization>
        <operations>
          <op id="web-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="mail" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="mail-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="old" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="old-meta_attributes">
          <nvpair id="old-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <group id="files" description="File service">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="share" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone" description="Orders">
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="web-on-node1" rsc="web" node="node1" score="50"/>
      <rsc_location id="mail-on-node2" rsc="mail" node="node2" score="INFINITY"/>
      <rsc_location id="cli-ban-mail-on-node1" rsc="mail" role="Started" node="node1" score="-INFINITY"/>
      <rsc_location id="old-for-a-while" rsc="old">
        <rule id="until-2020" score="10">
          <date_expression id="until-2020-date" operation="lt" end="2020-01-01 00:00:00Z"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="files-with-web" rsc="files" with-rsc="web" score="INFINITY"/>
      <rsc_colocation id="web-with-db" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="100"/>
      <rsc_order id="web-then-files" first="web" then="files"/>
      <rsc_ticket id="mail-needs-site" rsc="mail" ticket="site" loss-policy="stop"/>
    </constraints>
    <acls>
      <acl_role id="operator">
        <acl_permission id="operator-read" kind="read" xpath="/cib"/>
        <acl_permission id="operator-web" kind="write" reference="web"/>
      </acl_role>
      <acl_target id="nobody">
        <role id="operator"/>
      </acl_target>
    </acls>
  </configuration>
  <status/>
</cib>
