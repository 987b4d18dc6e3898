package deletion

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/status/decisions"
)

var now = time.Unix(1_790_000_000, 0)

func primitives(ids string) (xml string) {
	for id := range strings.FieldsSeq(ids) {
		xml += `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Dummy"/>`
	}
	return xml
}

func group(id, members string) string {
	return `<group id="` + id + `">` + primitives(members) + `</group>`
}

func clone(id, option, inner string) string {
	return fmt.Sprintf(`<clone id="%s"><meta_attributes id="%[1]s-m"><nvpair id="%[1]s-o" name="%s" value="1"/></meta_attributes>%s</clone>`,
		id, option, inner)
}

// needs orders and colocates dependent with prerequisite.
func needs(dependent, prerequisite string) string {
	return fmt.Sprintf(`<rsc_order id="o-%s-%s" first="%[2]s" then="%[1]s"/>
<rsc_colocation id="c-%[1]s-%[2]s" rsc="%[1]s" with-rsc="%[2]s" score="INFINITY"/>`, dependent, prerequisite)
}

func set(tag, ids string) (xml string) {
	for id := range strings.FieldsSeq(ids) {
		xml += `<resource_ref id="` + id + `"/>`
	}
	return fmt.Sprintf(`<%s id="%[1]s" score="INFINITY"><resource_set id="%[1]s-set">%s</resource_set></%[1]s>`, tag, xml)
}

func settle(t *testing.T, doc *cib.Document) *decisions.Forecast {
	t.Helper()
	f, err := decisions.Settle(doc, now.Unix())
	if err != nil || !f.Stable {
		t.Fatalf("Settle() = %+v, %v, want a stable cluster", f, err)
	}
	return f
}

func runningCluster(t *testing.T, resources, constraints string) *cib.Document {
	t.Helper()
	const state = `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="%[1]d"><instance_attributes id="s%[1]d"><nvpair id="s%[1]d-fs" name="master-fs" value="%[1]d"/>
</instance_attributes></transient_attributes></node_state>`
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config>
<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints>` +
		constraints + `</constraints><rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="1"/>
</meta_attributes></rsc_defaults></configuration><status>` + fmt.Sprintf(state, 1) + fmt.Sprintf(state, 2) + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	settle(t, doc)
	return doc
}

func isOf(a *graph.Action, id string) bool {
	return a.Rsc != nil && strings.Split(a.Rsc.ID, ":")[0] == id
}

// In each layout, fs and db are deleted, and db depends on fs.
func TestNext_StopsOnlyDeletedResourcesInOrder(t *testing.T) {
	for name, tc := range map[string]struct{ resources, constraints string }{
		"whole group":           {group("g", "fs db") + primitives("web"), needs("web", "g")},
		"alternating members":   {group("g", "fs ip db web"), ""},
		"last members":          {group("g", "ip fs db") + primitives("web"), needs("web", "g")},
		"members of two groups": {group("g", "fs ip") + group("h", "web db"), needs("h", "g")},
		"chain":                 {primitives("fs ip db web"), needs("ip", "fs") + needs("db", "ip") + needs("web", "db")},
		"sets":                  {primitives("fs ip db web"), set("rsc_order", "fs ip db web") + set("rsc_colocation", "fs ip db web")},
		"cloned group":          {clone("c", "interleave", group("g", "fs ip db web")), ""},
		"clone with clone-min":  {clone("c", "clone-min", primitives("fs")) + group("g", "web db"), needs("g", "c")},
		"promotable clone": {clone("c", "promotable", primitives("fs")) + group("g", "db web"),
			`<rsc_order id="p" first="c" first-action="promote" then="g" then-action="start"/>`},
	} {
		t.Run(name, func(t *testing.T) {
			doc := runningCluster(t, tc.resources, tc.constraints)
			after := doc.Copy()
			resource.Delete(after, []string{"fs", "db"}, resource.Deletion{})
			step, err := Next(doc, after, stopmark.SparesDependents, now)
			if err != nil || step.State != Stopping || !slices.Equal(step.Marks, []string{"db", "fs"}) || len(step.Stuck) > 0 {
				t.Fatalf("Next() = %+v, %v, want a stop of db and fs", step, err)
			}
			marked := step.Marked(doc)
			plan, err := sched.Schedule(marked, sched.Options{Now: now.Unix()})
			if err != nil {
				t.Fatal(err)
			}
			stalled := simulate.RunLive(marked.Copy(), plan.Graph, func(string) bool { return true }, now.Unix(),
				func(a *graph.Action) bool { return isOf(a, "db") })
			if slices.ContainsFunc(stalled.Actions, func(a *graph.Action) bool { return isOf(a, "fs") }) {
				t.Error("fs does not wait for the stop of db")
			}
			for _, a := range settle(t, marked).Actions {
				if !isOf(a, "fs") && !isOf(a, "db") {
					t.Errorf("the marks cause a %s of %s, which remains", a.Operation, a.Rsc.ID)
				}
			}
			if step, err = Next(marked, after, stopmark.SparesDependents, now); err != nil || step.State != Ready {
				t.Errorf("after the stop, Next() = %+v, %v, want Ready", step, err)
			}
		})
	}
}

// The deletion can still be cancelled, so a dependent must not start without its prerequisite.
func TestMarked_StoppedDependentStaysStopped(t *testing.T) {
	doc := runningCluster(t, group("g", "fs web"), "")
	resource.Disable(doc, []string{"web"})
	settle(t, doc)
	resource.Enable(doc, []string{"web"})
	if active := activeAmong(settle(t, Step{Marks: []string{"fs"}}.Marked(doc)).End, []string{"fs", "web"}); len(active) > 0 {
		t.Errorf("active resources = %v, want none", active)
	}
}

func TestNext_UnknownStateIsNotStopped(t *testing.T) {
	doc := runningCluster(t, group("g", "fs db"), "")
	for _, e := range doc.Root().FindElements("//lrm") {
		e.Parent().RemoveChild(e)
	}
	if step, err := Next(doc, runningCluster(t, "", ""), stopmark.SparesDependents, now); err != nil || step.State != Probing {
		t.Errorf("Next() = %+v, %v, want Probing", step, err)
	}
}

func TestNext_DependentsOfStorageStopFirst(t *testing.T) {
	doc := runningCluster(t, strings.Replace(group("g", "fs db"), "Dummy", "Filesystem", 1), "")
	after := doc.Copy()
	resource.Delete(after, []string{"fs"}, resource.Deletion{})
	step, err := Next(doc, after, stopmark.SparesDependents, now)
	if err != nil {
		t.Fatal(err)
	}
	if active := activeAmong(settle(t, step.Marked(doc)).End, []string{"fs", "db"}); len(active) > 0 {
		t.Errorf("active resources = %v, want none", active)
	}
}
