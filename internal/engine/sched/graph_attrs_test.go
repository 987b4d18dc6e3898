package sched_test

import "testing"

// A start action carries the resource's parameters and those meta-attributes that agents need.
func TestSchedule_ActionAttributes(t *testing.T) {
	r := schedule(t, document(t, "RESOURCES", `<clone id="c"><meta_attributes id="cm"><nvpair id="cm1" name="promotable" value="true"/><nvpair id="cm2" name="clone-max" value="1"/>
		<nvpair id="cm3" name="kill-leftover-processes" value="no"/></meta_attributes>
		<primitive id="a" class="ocf" provider="heartbeat" type="Stateful"><instance_attributes id="i"><nvpair id="i1" name="state" value="/run/x"/></instance_attributes>
		<meta_attributes id="m"><nvpair id="m1" name="priority" value="7"/></meta_attributes></primitive></clone>`))
	attrs := map[string]string{}
	for _, s := range r.Graph.Synapses {
		for _, a := range s.Actions {
			if a.Rsc != nil && a.Operation == "start" {
				for _, attr := range a.Attrs {
					attrs[attr.Name] = attr.Value
				}
			}
		}
	}
	for name, want := range map[string]string{
		"state": "/run/x", "CRM_meta_clone": "0", "CRM_meta_clone_max": "1", "CRM_meta_notify": "false", "CRM_meta_promoted_max": "1",
		"CRM_meta_on_node": "n1", "CRM_meta_timeout": "20000", "CRM_meta_kill_leftover_processes": "false",
		"priority": "", "CRM_meta_priority": "", // used only by the scheduler
	} {
		if got := attrs[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}
