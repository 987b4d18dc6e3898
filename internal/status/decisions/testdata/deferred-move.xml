<cib crm_feature_set="3.20.0" validate-with="pacemaker-3.9" epoch="251" num_updates="3" admin_epoch="0" cib-last-written="Fri Jan  1 13:27:04 2027" update-origin="node3" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false" />
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="3.0.2-gpcs" />
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync" />
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="my_cluster" />
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false" />
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze" />
        <nvpair id="cib-bootstrap-options-maintenance-mode" name="maintenance-mode" value="false" />
        <nvpair id="cib-bootstrap-options-placement-strategy" name="placement-strategy" value="balanced" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="8" />
        </utilization>
        <instance_attributes id="nodes-1" />
      </node>
      <node id="2" uname="node2">
        <instance_attributes id="nodes-2" />
      </node>
      <node id="3" uname="node3">
        <instance_attributes id="nodes-3" />
        <utilization id="nodes-3-utilization">
          <nvpair id="nodes-3-utilization-cpu" name="cpu" value="4" />
        </utilization>
      </node>
    </nodes>
    <resources>
      <clone id="r18-clone">
        <primitive id="r18" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r18-instance_attributes">
            <nvpair id="r18-instance_attributes-state" name="state" value="/run/r18.active" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r18-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r18-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r18-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r18-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r18-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r18-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r18-stop-interval-0s" />
          </operations>
        </primitive>
      </clone>
      <group id="r37-group">
        <primitive id="r37" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r37-instance_attributes">
            <nvpair id="r37-instance_attributes-state" name="state" value="/run/r37.active" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r37-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r37-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r37-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r37-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r37-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r37-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r37-stop-interval-0s" />
          </operations>
        </primitive>
        <primitive id="r38" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r38-instance_attributes">
            <nvpair id="r38-instance_attributes-state" name="state" value="/run/r38.active" />
            <nvpair id="r38-instance_attributes-passwd" name="passwd" value="value57" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r38-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r38-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r38-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r38-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r38-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r38-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r38-stop-interval-0s" />
          </operations>
        </primitive>
        <primitive id="r34" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r34-instance_attributes">
            <nvpair id="r34-instance_attributes-state" name="state" value="/run/r34.active" />
            <nvpair id="r34-instance_attributes-fake" name="fake" value="value36" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r34-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r34-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r34-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r34-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r34-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r34-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r34-stop-interval-0s" />
          </operations>
        </primitive>
      </group>
      <group id="r41-group">
        <primitive id="r41" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r41-instance_attributes">
            <nvpair id="r41-instance_attributes-state" name="state" value="/run/r41.active" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r41-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r41-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r41-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r41-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r41-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r41-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r41-stop-interval-0s" />
          </operations>
        </primitive>
        <primitive id="r42" class="ocf" type="Dummy" provider="pacemaker">
          <meta_attributes id="r42-meta_attributes" />
          <instance_attributes id="r42-instance_attributes">
            <nvpair id="r42-instance_attributes-state" name="state" value="/run/r42.active" />
          </instance_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r42-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r42-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r42-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r42-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r42-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r42-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r42-stop-interval-0s" />
          </operations>
        </primitive>
        <primitive id="r1" class="ocf" type="Dummy" provider="pacemaker">
          <instance_attributes id="r1-instance_attributes">
            <nvpair id="r1-instance_attributes-state" name="state" value="/run/r1.active" />
            <nvpair id="r1-instance_attributes-passwd" name="passwd" value="value46" />
          </instance_attributes>
          <meta_attributes id="r1-meta_attributes">
            <nvpair id="r1-meta_attributes-allow-migrate" name="allow-migrate" value="true" />
            <nvpair id="r1-meta_attributes-target-role" name="target-role" value="Stopped" />
          </meta_attributes>
          <operations>
            <op name="migrate_from" interval="0s" timeout="20s" id="r1-migrate_from-interval-0s" />
            <op name="migrate_to" interval="0s" timeout="20s" id="r1-migrate_to-interval-0s" />
            <op name="monitor" interval="10s" timeout="20s" id="r1-monitor-interval-10s" />
            <op name="reload" interval="0s" timeout="20s" id="r1-reload-interval-0s" />
            <op name="reload-agent" interval="0s" timeout="20s" id="r1-reload-agent-interval-0s" />
            <op name="start" interval="0s" timeout="20s" id="r1-start-interval-0s" />
            <op name="stop" interval="0s" timeout="20s" id="r1-stop-interval-0s" />
          </operations>
        </primitive>
      </group>
      <primitive id="r65" class="ocf" type="Dummy" provider="pacemaker">
        <instance_attributes id="r65-instance_attributes">
          <nvpair id="r65-instance_attributes-state" name="state" value="/run/r65.active" />
        </instance_attributes>
        <operations>
          <op name="migrate_from" interval="0s" timeout="20s" id="r65-migrate_from-interval-0s" />
          <op name="migrate_to" interval="0s" timeout="20s" id="r65-migrate_to-interval-0s" />
          <op name="monitor" interval="10s" timeout="20s" id="r65-monitor-interval-10s" />
          <op name="reload" interval="0s" timeout="20s" id="r65-reload-interval-0s" />
          <op name="reload-agent" interval="0s" timeout="20s" id="r65-reload-agent-interval-0s" />
          <op name="start" interval="0s" timeout="20s" id="r65-start-interval-0s" />
          <op name="stop" interval="0s" timeout="20s" id="r65-stop-interval-0s" />
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="c16" rsc="r1" node="node3" score="170" />
      <rsc_colocation rsc="r37-group" with-rsc="r18-clone" score="-110" id="c40" />
      <rsc_colocation rsc="r41-group" with-rsc="r18-clone" score="INFINITY" id="c60" />
      <rsc_colocation rsc="r41-group" with-rsc="r37-group" score="INFINITY" id="c64" />
      <rsc_location id="c66" rsc="r41-group" node="node3" score="170" />
      <rsc_order first="r18-clone" then="r41-group" kind="Mandatory" id="c69" first-action="start" then-action="start" />
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100" />
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" incarnation="1798809989521149451-705" crm-debug-origin="do_update_resource">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="r41" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r41_last_0" operation_key="r41_stop_0" operation="stop" transition-key="50:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;50:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="288" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r41_monitor_10000" operation_key="r41_monitor_10000" operation="monitor" transition-key="49:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;49:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="280" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r42" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r42_last_0" operation_key="r42_stop_0" operation="stop" transition-key="53:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;53:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="287" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r42_monitor_10000" operation_key="r42_monitor_10000" operation="monitor" transition-key="52:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;52:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="282" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r1" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" transition-key="15:6:7:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:7;15:6:7:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="255" rc-code="7" op-status="0" interval="0" />
          </lrm_resource>
          <lrm_resource id="r37" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r37_last_0" operation_key="r37_stop_0" operation="stop" transition-key="60:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;60:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="314" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r37_monitor_10000" operation_key="r37_monitor_10000" operation="monitor" transition-key="56:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;56:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="300" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r38" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r38_last_0" operation_key="r38_stop_0" operation="stop" transition-key="63:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;63:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="313" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r38_monitor_10000" operation_key="r38_monitor_10000" operation="monitor" transition-key="59:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;59:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="302" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r34" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r34_last_0" operation_key="r34_stop_0" operation="stop" transition-key="66:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;66:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="312" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r34_monitor_10000" operation_key="r34_monitor_10000" operation="monitor" transition-key="62:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;62:18:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="304" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r18" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r18_last_0" operation_key="r18_start_0" operation="start" transition-key="64:5:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;64:5:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="319" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r18_monitor_10000" operation_key="r18_monitor_10000" operation="monitor" transition-key="65:5:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;65:5:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="320" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r65" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r65_last_0" operation_key="r65_start_0" operation="start" transition-key="16:16:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;16:16:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="332" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r65_monitor_10000" operation_key="r65_monitor_10000" operation="monitor" transition-key="3:16:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;3:16:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="333" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.0" />
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" incarnation="1798810011171501585-805" crm-debug-origin="do_update_resource">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="r37" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r37_last_0" operation_key="r37_start_0" operation="start" transition-key="61:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;61:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="165" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r37_monitor_10000" operation_key="r37_monitor_10000" operation="monitor" transition-key="62:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;62:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="166" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r38" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r38_last_0" operation_key="r38_start_0" operation="start" transition-key="64:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;64:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="167" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r38_monitor_10000" operation_key="r38_monitor_10000" operation="monitor" transition-key="65:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;65:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="168" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r34" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r34_last_0" operation_key="r34_start_0" operation="start" transition-key="67:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;67:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="169" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r34_monitor_10000" operation_key="r34_monitor_10000" operation="monitor" transition-key="68:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;68:4:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="170" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r42" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r42_last_0" operation_key="r42_start_0" operation="start" transition-key="62:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;62:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="178" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r42_monitor_10000" operation_key="r42_monitor_10000" operation="monitor" transition-key="63:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;63:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="179" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r41" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r41_last_0" operation_key="r41_start_0" operation="start" transition-key="59:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;59:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="176" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r41_monitor_10000" operation_key="r41_monitor_10000" operation="monitor" transition-key="60:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;60:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="177" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r1" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" transition-key="20:3:7:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:7;20:3:7:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="153" rc-code="7" op-status="0" interval="0" />
          </lrm_resource>
          <lrm_resource id="r18" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r18_last_0" operation_key="r18_start_0" operation="start" transition-key="76:3:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;76:3:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="163" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r18_monitor_10000" operation_key="r18_monitor_10000" operation="monitor" transition-key="77:3:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;77:3:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="164" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r65" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r65_last_0" operation_key="r65_monitor_0" operation="monitor" transition-key="19:11:7:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:7;19:11:7:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="180" rc-code="7" op-status="0" interval="0" />
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.0" />
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" incarnation="1798809983649216794-704" crm-debug-origin="do_update_resource">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="r18" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r18_last_0" operation_key="r18_start_0" operation="start" transition-key="36:20:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;36:20:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="291" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r18_monitor_10000" operation_key="r18_monitor_10000" operation="monitor" transition-key="37:20:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;37:20:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="292" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r42" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r42_last_0" operation_key="r42_stop_0" operation="stop" transition-key="61:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;61:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="280" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r42_monitor_10000" operation_key="r42_monitor_10000" operation="monitor" transition-key="55:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;55:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="268" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r41" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r41_last_0" operation_key="r41_stop_0" operation="stop" transition-key="58:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:0;58:10:0:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="281" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r41_monitor_10000" operation_key="r41_monitor_10000" operation="monitor" transition-key="52:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;52:16:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="265" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r1" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" transition-key="5:3:7:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:7;5:3:7:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="205" rc-code="7" op-status="0" interval="0" />
          </lrm_resource>
          <lrm_resource id="r37" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r37_last_0" operation_key="r37_stop_0" operation="stop" transition-key="57:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;57:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="255" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r37_monitor_10000" operation_key="r37_monitor_10000" operation="monitor" transition-key="12:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;12:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="243" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r38" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r38_last_0" operation_key="r38_stop_0" operation="stop" transition-key="60:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;60:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="254" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r38_monitor_10000" operation_key="r38_monitor_10000" operation="monitor" transition-key="13:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;13:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="245" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r34" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r34_last_0" operation_key="r34_stop_0" operation="stop" transition-key="63:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;63:14:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="252" rc-code="0" op-status="0" interval="0" />
            <lrm_rsc_op id="r34_monitor_10000" operation_key="r34_monitor_10000" operation="monitor" transition-key="14:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" transition-magic="0:0;14:13:0:de4336fb-b42b-4e0f-91be-f10b822c5ff1" call-id="247" rc-code="0" op-status="0" interval="10000" />
          </lrm_resource>
          <lrm_resource id="r65" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="r65_last_0" operation_key="r65_monitor_0" operation="monitor" transition-key="20:11:7:8460079b-d57f-49f0-9eca-da1d54f24076" transition-magic="0:7;20:11:7:8460079b-d57f-49f0-9eca-da1d54f24076" call-id="282" rc-code="7" op-status="0" interval="0" />
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-.feature-set" name="#feature-set" value="3.20.0" />
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <cluster_drill id="cluster_drill" state="passed" record="{&quot;state&quot;:&quot;passed&quot;,&quot;cluster&quot;:&quot;my_cluster&quot;,&quot;user&quot;:&quot;root&quot;,&quot;started&quot;:1798810021461,&quot;updated&quot;:1798810024146,&quot;notes&quot;:[&quot;Outages are not measured. Use --probe to measure them.&quot;],&quot;steps&quot;:[{&quot;node&quot;:&quot;node3&quot;,&quot;scenario&quot;:&quot;standby&quot;,&quot;phase&quot;:&quot;passed&quot;,&quot;services&quot;:[{&quot;service&quot;:&quot;r18&quot;,&quot;before&quot;:[&quot;node1&quot;,&quot;node2&quot;,&quot;node3&quot;],&quot;expected&quot;:[&quot;node1&quot;,&quot;node2&quot;],&quot;actual&quot;:[&quot;node1&quot;,&quot;node2&quot;]}],&quot;fault&quot;:1798810021977,&quot;recovered&quot;:1798810022559,&quot;events&quot;:[{&quot;at&quot;:1798810021479,&quot;text&quot;:&quot;the cluster is healthy&quot;},{&quot;at&quot;:1798810021977,&quot;text&quot;:&quot;put node3 in standby&quot;},{&quot;at&quot;:1798810022559,&quot;text&quot;:&quot;the cluster has recovered&quot;},{&quot;at&quot;:1798810023079,&quot;text&quot;:&quot;the services are available; return node3 to normal&quot;},{&quot;at&quot;:1798810023621,&quot;text&quot;:&quot;standby on node3: passed&quot;}]}],&quot;id&quot;:&quot;KAPDHMD3Q26GOPPY5PO35N4FZ6&quot;,&quot;timeout&quot;:900,&quot;cut&quot;:64,&quot;boot_ids&quot;:{&quot;node1&quot;:&quot;0a447a9d-df6b-af77-67fc-46ba220e2c29&quot;,&quot;node2&quot;:&quot;4753a6b3-2efb-0ffb-7c69-e9a94440648d&quot;,&quot;node3&quot;:&quot;6910661f-70d3-4714-cb81-5f7677039b87&quot;}}" />
  </status>
</cib>