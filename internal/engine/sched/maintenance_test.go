package sched_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/engine/sched"
)

// A remote node cannot detect that maintenance mode has begun or ended, so the graph notifies it, exactly once.
func TestSchedule_NotifiesRemoteNodesOfMaintenance(t *testing.T) {
	const text = `<cib crm_feature_set="3.16.1" have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="r1" uname="r1" type="remote">MAINTENANCE</node></nodes>
<resources><primitive id="r1" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="r1" class="ocf" provider="pacemaker" type="remote"><lrm_rsc_op id="r1_last_0" operation_key="r1_start_0" operation="start"
 transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="r1" uname="r1" remote_node="true" node_in_maintenance="NOTIFIED"><lrm id="r1"><lrm_resources/></lrm></node_state></status></cib>`
	const on = `<instance_attributes id="i"><nvpair id="i1" name="maintenance" value="true"/></instance_attributes>`
	for _, c := range []struct{ name, attributes, notified, want string }{
		{"begins", on, "0", `<node id="r1" maintenance="1"/>`},
		{"continues", on, "1", ""},
		{"ends", "", "1", `<node id="r1" maintenance="0"/>`},
		{"none", "", "0", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc, err := cib.Parse([]byte(strings.NewReplacer("MAINTENANCE", c.attributes, "NOTIFIED", c.notified).Replace(text)))
			if err != nil {
				t.Fatal(err)
			}
			res, err := sched.Schedule(doc, sched.Options{Now: 1780000000})
			if err != nil {
				t.Fatal(err)
			}
			xml := string(res.Graph.XML())
			if notified := strings.Contains(xml, "maintenance_nodes"); notified != (c.want != "") {
				t.Errorf("graph has maintenance_nodes = %v, want %v:\n%s", notified, !notified, xml)
			}
			if !strings.Contains(xml, c.want) {
				t.Errorf("no %s in\n%s", c.want, xml)
			}
		})
	}
}

func TestSchedule_KeepsMonitorOfDatabasePrimaryInMaintenance(t *testing.T) {
	const text = `<cib crm_feature_set="3.16.1" have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources><master id="c"><primitive id="db" class="ocf" AGENT><operations>
<op id="m" name="monitor" interval="2s" role="Promoted"/><op id="u" name="monitor" interval="3s" role="Unpromoted"/></operations></primitive></master>
</resources><constraints/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s"><nvpair id="s1" name="master-db" value="9"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" AGENT><lrm_rsc_op id="db_last_0" operation_key="db_TASK_0" operation="TASK"
 transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="2" rc-code="0" op-status="0" interval="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	const builtIn, other = `provider="gpcs" type="postgresql"`, `provider="pacemaker" type="Stateful"`
	for _, c := range []struct{ agent, task, want string }{{builtIn, "promote", "db_monitor_2000"}, {builtIn, "start", ""}, {other, "promote", ""}} {
		doc, err := cib.Parse([]byte(strings.NewReplacer("AGENT", c.agent, "TASK", c.task).Replace(text)))
		if err != nil {
			t.Fatal(err)
		}
		res, err := sched.Schedule(doc, sched.Options{Now: 1780000000})
		if err != nil {
			t.Fatal(err)
		}
		var got string
		for _, s := range res.Graph.Synapses {
			got += strings.Replace(s.Actions[0].Key, ":0", "", 1)
		}
		if got != c.want {
			t.Errorf("%s after a %s: the actions are %q, want %q", c.agent, c.task, got, c.want)
		}
	}
}
