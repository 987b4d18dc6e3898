package fence

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestReadinessOf(t *testing.T) {
	const layout = `<cib validate-with="pacemaker-3.9" epoch="1" admin_epoch="0" num_updates="0"><configuration>
		<crm_config><cluster_property_set id="p"><nvpair id="w" name="have-watchdog" value="true"/>%s</cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"><instance_attributes id="a"><nvpair id="r" name="rack" value="7"/></instance_attributes></node>
		<node id="2" uname="n2"/></nodes>
		<resources>%s</resources><constraints>%s</constraints><fencing-topology>%s</fencing-topology></configuration>
		<status><node_state id="1" uname="n1" watchdog="5000"/><node_state id="2" uname="n2"><lrm id="2"><lrm_resources>%s</lrm_resources></lrm></node_state></status></cib>`
	device := func(id, agent, hosts string) string {
		return fmt.Sprintf(`<primitive id="%[1]s" class="stonith" type="%s"><instance_attributes id="%[1]s-i">
			<nvpair id="%[1]s-h" name="pcmk_host_list" value="%[3]s"/></instance_attributes></primitive>`, id, agent, hosts)
	}
	timeout := func(name, value string) string { return fmt.Sprintf(`<nvpair id="t" name=%q value=%q/>`, name, value) }
	start := func(rc int) string {
		return fmt.Sprintf(`<lrm_resource id="a" class="stonith" type="fence_x">
			<lrm_rsc_op id="a_last_0" operation="start" call-id="1" rc-code="%d" op-status="0" interval="0"/></lrm_resource>`, rc)
	}
	a, b := device("a", "fence_x", "N1"), device("b", "fence_x", "n1")
	passed, failed := Test{Device: "a", Node: "n2", GoodMS: 1}, Test{Device: "b", Node: "n2", Error: "no route"}
	for name, c := range map[string]struct {
		property, devices, constraints, levels, history string
		tests                                           []Test
		want                                            Readiness
		reason                                          string
	}{
		"no device":                      {want: Unfenceable},
		"device for another node":        {devices: device("a", "fence_x", "n2"), tests: []Test{passed}, want: Unfenceable},
		"not tested":                     {devices: a, want: Untested},
		"tested only by the target":      {devices: a, tests: []Test{{Device: "a", Node: "n1", GoodMS: 1}}, want: Untested},
		"started without a test":         {devices: a, history: start(0), want: Ready},
		"failed to start":                {devices: a, history: start(1), want: Failing},
		"failing":                        {devices: b, tests: []Test{failed}, want: Failing},
		"one of two devices works":       {devices: a + b, tests: []Test{passed, failed}, want: Ready},
		"older watchdog property":        {property: timeout("stonith-watchdog-timeout", "10s"), want: WatchdogOnly},
		"newer watchdog property":        {property: timeout("fencing-watchdog-timeout", "10s"), want: WatchdogOnly},
		"wait shorter than the watchdog": {property: timeout("fencing-watchdog-timeout", "4s"), want: Unfenceable, reason: "is not longer"},
		"zero watchdog timeout":          {property: timeout("fencing-watchdog-timeout", "0min"), want: Unfenceable},
		"watchdog of another node":       {property: timeout("fencing-watchdog-timeout", "10s"), devices: device("w", WatchdogAgent, "n2"), want: Unfenceable},
		"banned from the other member": {devices: a, constraints: `<rsc_location id="l" rsc="a" node="n2" score="-INFINITY"/>`, want: Unfenceable,
			reason: "location constraints ban a "},
		"level by pattern needs both": {devices: a + b, tests: []Test{passed, failed}, want: Failing,
			levels: `<fencing-level id="f" index="1" target-pattern="^n" devices="a,b"/>`},
		"level by attribute lacks a device": {devices: a, tests: []Test{passed}, want: Unfenceable,
			levels: `<fencing-level id="f" index="1" target-attribute="rack" target-value="7" devices="gone"/>`},
		"levels without the watchdog": {property: timeout("fencing-watchdog-timeout", "10s"), devices: b, tests: []Test{failed}, want: Failing,
			levels: `<fencing-level id="f" index="1" target="n1" devices="b"/>`},
		"watchdog as a level": {property: timeout("fencing-watchdog-timeout", "10s"), devices: b, tests: []Test{failed}, want: WatchdogOnly,
			levels: `<fencing-level id="f" index="1" target="n1" devices="b"/><fencing-level id="g" index="2" target="n1" devices="watchdog"/>`},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, layout, c.property, c.devices, c.constraints, c.levels, c.history))
		if err != nil {
			t.Fatal(err)
		}
		members := []string{"n1", "n2"}
		got := ReadinessOf(doc, members, members[:1], TestsByDevice(doc, members, c.tests, 0), 0)[0]
		if got.Readiness != c.want || (got.Reason != "") != (c.want == Unfenceable) || !strings.Contains(got.Reason, c.reason) {
			t.Errorf("%s: ReadinessOf(n1) = %+v, want readiness %d and the reason %q", name, got, c.want, c.reason)
		}
		if lost := ReadinessOf(doc, members[1:], members[:1], TestsByDevice(doc, members, c.tests, 0), 0)[0]; lost.Readiness != c.want {
			t.Errorf("%s: ReadinessOf(n1) = %+v after its loss, want readiness %d", name, lost, c.want)
		}
	}
}
