<cib crm_feature_set="3.14.0" validate-with="pacemaker-3.8" epoch="7" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-placement-strategy" name="placement-strategy" value="utilization"/>
        <nvpair id="cib-bootstrap-options-maintenance-mode" name="maintenance-mode" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-standby" name="standby" value="on"/>
          <nvpair id="nodes-1-site" name="site" value="east"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="4"/>
          <nvpair id="nodes-1-utilization-memory" name="memory" value="2048"/>
        </utilization>
      </node>
      <node id="2" uname="n2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-maintenance" name="maintenance" value="on"/>
        </instance_attributes>
      </node>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive class="ocf" id="A" provider="pacemaker" type="Dummy">
        <instance_attributes id="A-instance_attributes">
          <nvpair id="A-instance_attributes-fake" name="fake" value="first value"/>
        </instance_attributes>
        <meta_attributes id="A-meta_attributes">
          <nvpair id="A-meta_attributes-target-role" name="target-role" value="Stopped"/>
          <nvpair id="A-meta_attributes-resource-stickiness" name="resource-stickiness" value="7"/>
        </meta_attributes>
        <utilization id="A-utilization">
          <nvpair id="A-utilization-cpu" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="A-monitor-interval-10s" interval="10s" name="monitor" timeout="20s"/>
          <op id="A-monitor-interval-60s" interval="60s" name="monitor" timeout="20s" on-fail="restart"/>
          <op id="A-start-interval-0s" interval="0s" name="start" timeout="20s"/>
          <op id="A-stop-interval-0s" interval="0s" name="stop" timeout="20s"/>
        </operations>
      </primitive>
      <primitive class="ocf" id="B" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="B-instance_attributes">
          <nvpair id="B-instance_attributes-ip" name="ip" value="192.0.2.10"/>
          <nvpair id="B-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <meta_attributes id="B-meta_attributes">
          <nvpair id="B-meta_attributes-is-managed" name="is-managed" value="false"/>
        </meta_attributes>
        <operations>
          <op id="B-monitor-interval-10s" interval="10s" name="monitor" timeout="20s" enabled="false"/>
        </operations>
      </primitive>
      <primitive class="ocf" id="D" provider="pacemaker" type="Dummy"/>
      <primitive class="ocf" id="E" provider="heartbeat" type="nothing-of-this-name"/>
      <group id="G">
        <primitive class="ocf" id="g1" provider="pacemaker" type="Dummy">
          <operations>
            <op id="g1-monitor-interval-10s" interval="10s" name="monitor" timeout="20s"/>
          </operations>
        </primitive>
        <primitive class="ocf" id="g2" provider="pacemaker" type="Dummy"/>
        <primitive class="ocf" id="g3" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="g3-instance_attributes">
            <nvpair id="g3-instance_attributes-ip" name="ip" value="192.0.2.11"/>
          </instance_attributes>
        </primitive>
        <meta_attributes id="G-meta_attributes">
          <nvpair id="G-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </group>
      <group id="H">
        <primitive class="ocf" id="h1" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="C-clone">
        <primitive class="ocf" id="C" provider="pacemaker" type="Dummy">
          <meta_attributes id="C-meta_attributes">
            <nvpair id="C-meta_attributes-is-managed" name="is-managed" value="false"/>
          </meta_attributes>
        </primitive>
        <meta_attributes id="C-clone-meta_attributes">
          <nvpair id="C-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
      </clone>
      <clone id="P-clone">
        <primitive class="ocf" id="P" provider="pacemaker" type="Stateful">
          <operations>
            <op id="P-monitor-interval-10s" interval="10s" name="monitor" role="Promoted" timeout="20s"/>
            <op id="P-monitor-interval-11s" interval="11s" name="monitor" role="Unpromoted" timeout="20s"/>
          </operations>
        </primitive>
        <meta_attributes id="P-clone-meta_attributes">
          <nvpair id="P-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
      </clone>
      <clone id="K-clone">
        <group id="K">
          <primitive class="ocf" id="k1" provider="pacemaker" type="Dummy"/>
          <primitive class="ocf" id="k2" provider="pacemaker" type="Dummy"/>
        </group>
      </clone>
      <bundle id="U">
        <docker image="pcs:test" replicas="3"/>
        <network control-port="3121" ip-range-start="192.0.2.200">
          <port-mapping id="U-port-map-80" port="80"/>
        </network>
        <storage>
          <storage-mapping id="U-storage-map" source-dir="/srv/a" target-dir="/srv/b" options="ro"/>
        </storage>
        <primitive class="ocf" id="u1" provider="pacemaker" type="Dummy"/>
      </bundle>
      <bundle id="V">
        <podman image="pcs:other"/>
        <meta_attributes id="V-meta_attributes">
          <nvpair id="V-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </bundle>
      <primitive class="stonith" id="F1" type="fence_xvm">
        <instance_attributes id="F1-instance_attributes">
          <nvpair id="F1-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="n1 n2"/>
        </instance_attributes>
        <operations>
          <op id="F1-monitor-interval-60s" interval="60s" name="monitor"/>
        </operations>
      </primitive>
      <primitive class="stonith" id="F2" type="fence_ipmilan">
        <instance_attributes id="F2-instance_attributes">
          <nvpair id="F2-instance_attributes-ip" name="ip" value="192.0.2.20"/>
          <nvpair id="F2-instance_attributes-password" name="password" value="secret"/>
        </instance_attributes>
        <meta_attributes id="F2-meta_attributes">
          <nvpair id="F2-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive class="stonith" id="F3" type="fence_xvm"/>
    </resources>
    <constraints>
      <rsc_location id="location-A-n1-INFINITY" node="n1" rsc="A" score="INFINITY"/>
      <rsc_location id="location-A-n2-5" node="n2" rsc="A" score="-5"/>
      <rsc_location id="ban-B" node="n3" rsc="B" score="-INFINITY" resource-discovery="never"/>
      <rsc_location id="location-G" rsc="G">
        <rule boolean-op="or" id="location-G-rule" score="100">
          <expression attribute="site" id="location-G-rule-expr" operation="eq" value="east"/>
          <date_expression id="location-G-rule-expr-1" operation="gt" start="2020-01-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="location-all" rsc-pattern="^g[0-9]$" node="n2" score="10"/>
      <rsc_order first="A" first-action="start" id="order-A-B-mandatory" then="B" then-action="start"/>
      <rsc_order first="P-clone" first-action="promote" id="order-P-D" then="D" then-action="start" kind="Optional"/>
      <rsc_order id="order_set_A_B_D">
        <resource_set id="order_set_A_B_D_set" sequential="true">
          <resource_ref id="A"/>
          <resource_ref id="D"/>
        </resource_set>
        <resource_set id="order_set_A_B_D_set-1" require-all="false">
          <resource_ref id="g1"/>
        </resource_set>
      </rsc_order>
      <rsc_colocation id="colocation-A-B-INFINITY" rsc="A" score="INFINITY" with-rsc="B"/>
      <rsc_colocation id="colocation-D-P" rsc="D" score="100" with-rsc="P-clone" with-rsc-role="Promoted"/>
      <rsc_colocation id="colocation_set_AD" score="INFINITY">
        <resource_set id="colocation_set_AD_set">
          <resource_ref id="A"/>
          <resource_ref id="D"/>
        </resource_set>
      </rsc_colocation>
      <rsc_ticket id="ticket-T-A" loss-policy="stop" rsc="A" ticket="T"/>
      <rsc_ticket id="ticket-set" ticket="T2">
        <resource_set id="ticket-set-set">
          <resource_ref id="B"/>
        </resource_set>
      </rsc_ticket>
    </constraints>
    <fencing-topology>
      <fencing-level devices="F1" id="fl-n1-1" index="1" target="n1"/>
      <fencing-level devices="F2,F3" id="fl-n1-2" index="2" target="n1"/>
      <fencing-level devices="F1,F2" id="fl-re-1" index="1" target-pattern="n.*"/>
      <fencing-level devices="F3" id="fl-at-1" index="1" target-attribute="site" target-value="east"/>
    </fencing-topology>
    <acls>
      <acl_role description="may read" id="reader">
        <acl_permission id="reader-read" kind="read" xpath="/cib"/>
        <acl_permission id="reader-deny" kind="deny" reference="A"/>
      </acl_role>
      <acl_role id="writer"/>
      <acl_target id="bob">
        <role id="reader"/>
      </acl_target>
      <acl_group id="staff">
        <role id="reader"/>
        <role id="writer"/>
      </acl_group>
    </acls>
    <tags>
      <tag id="TAG1">
        <obj_ref id="A"/>
        <obj_ref id="B"/>
      </tag>
      <tag id="TAG2">
        <obj_ref id="G"/>
        <obj_ref id="F1"/>
      </tag>
    </tags>
    <alerts>
      <alert id="alert-all" path="/usr/bin/alert" description="all of it">
        <meta_attributes id="alert-all-meta_attributes">
          <nvpair id="alert-all-meta_attributes-timeout" name="timeout" value="15s"/>
        </meta_attributes>
        <instance_attributes id="alert-all-instance_attributes">
          <nvpair id="alert-all-instance_attributes-debug" name="debug" value="true"/>
        </instance_attributes>
        <recipient id="alert-all-recipient" value="/dev/null"/>
        <recipient id="alert-all-mail" value="root@example.com" description="to root"/>
      </alert>
      <alert id="alert-2" path="/usr/bin/other"/>
    </alerts>
    <rsc_defaults>
      <meta_attributes id="rd" score="10">
        <nvpair id="rd-resource-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
      <meta_attributes id="rd-rule">
        <rule boolean-op="and" id="rd-rule-rule" score="INFINITY">
          <rsc_expression class="ocf" id="rd-rule-rule-rsc" type="Dummy"/>
        </rule>
        <nvpair id="rd-rule-migration-threshold" name="migration-threshold" value="3"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="od">
        <nvpair id="od-timeout" name="timeout" value="60s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
