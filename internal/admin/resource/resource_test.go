package resource

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// testAgent returns an agent with a required, a unique and a deprecated parameter.
func testAgent(t testing.TB) metadata.Agent {
	t.Helper()
	a, err := metadata.Parse(metadata.Name{Standard: "ocf", Provider: "acme", Type: "web"}, []byte(`<resource-agent>
	<version>1.1</version><parameters>
	<parameter name="port" required="1"/><parameter name="dir" unique-group="dir"/><parameter name="mode"/>
	<parameter name="oldmode"><deprecated><replaced-with name="mode"/></deprecated></parameter></parameters>
	<actions><action name="start" timeout="20s"/><action name="stop" timeout="30s"/><action name="reload"/>
	<action name="monitor" timeout="20s" interval="10s"/><action name="monitor" timeout="9s" interval="10s" role="Promoted"/>
	<action name="meta-data"/></actions></resource-agent>`))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func emptyDoc() *cib.Document { return cib.New("pacemaker-3.9", "3.16.2") }

// fataler is the subset of methods that *testing.T and *rapid.T have in common.
type fataler interface {
	Helper()
	Fatal(args ...any)
}

// newTestCIB returns a two-node CIB with the given resources and constraints.
func newTestCIB(t fataler, resources, constraints string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="n1"/>` +
		`<node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints>` + constraints +
		`</constraints></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func dummy(id string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="acme" type="web"/>`, id)
}

// formatReports formats reports as the CLI prints them.
func formatReports(reports report.List) string {
	var lines []string
	for _, r := range reports {
		lines = append(lines, r.String())
	}
	return strings.Join(lines, "\n")
}

// must fails the test if the reports contain an error.
func must(t *testing.T, reports report.List) {
	t.Helper()
	if reports.Failed() {
		t.Fatal(formatReports(reports))
	}
}

// xmlOf returns the XML of a CIB section.
func xmlOf(doc *cib.Document, section string) string { return string(cib.Print(doc.Section(section))) }

func TestCreateResource(t *testing.T) {
	doc := emptyDoc()
	out := Create(doc, New{
		ID: "w", Agent: testAgent(t), Attributes: edit.Pairs{{Name: "port", Value: "80"}, {Name: "dir", Value: "/srv"}},
		Meta:       edit.Pairs{{Name: "priority", Value: "1"}},
		Operations: []edit.Pairs{{{Name: "name", Value: "stop"}, {Name: "timeout", Value: "5"}, {Name: CheckLevelOption, Value: "1"}}}, Disabled: true,
	})
	if want := "Warning: changing a monitor operation interval from 10s to 11 to make the operation unique"; formatReports(out) != want {
		t.Errorf("reports = %q, want %q", formatReports(out), want)
	}
	want := `<resources>
  <primitive id="w" class="ocf" type="web" provider="acme">
    <instance_attributes id="w-instance_attributes">
      <nvpair id="w-instance_attributes-dir" name="dir" value="/srv"/>
      <nvpair id="w-instance_attributes-port" name="port" value="80"/>
    </instance_attributes>
    <meta_attributes id="w-meta_attributes">
      <nvpair id="w-meta_attributes-priority" name="priority" value="1"/>
      <nvpair id="w-meta_attributes-target-role" name="target-role" value="Stopped"/>
    </meta_attributes>
    <operations>
      <op name="monitor" interval="10s" timeout="20s" id="w-monitor-interval-10s"/>
      <op name="monitor" interval="11" timeout="9s" role="Promoted" id="w-monitor-interval-11"/>
      <op name="reload" interval="0s" id="w-reload-interval-0s"/>
      <op name="start" interval="0s" timeout="20s" id="w-start-interval-0s"/>
      <op name="stop" timeout="5" interval="0s" id="w-stop-interval-0s">
        <instance_attributes id="w-stop-interval-0s-instance_attributes">
          <nvpair id="w-stop-interval-0s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="1"/>
        </instance_attributes>
      </op>
    </operations>
  </primitive>
</resources>
`
	if d := cmp.Diff(want, xmlOf(doc, "resources")); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestCreateResource_RejectsInvalidInput(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*New)
		want   string
		forced string // expected output with force, or "" if force does not override the error
	}{
		"id taken": {func(r *New) { r.ID = "old" }, "Error: 'old' already exists", ""},
		"bad id": {func(r *New) { r.ID = "2bad" },
			"Error: invalid resource name '2bad', '2' is not a valid first character for a resource name", ""},
		"missing": {func(r *New) { r.Attributes = nil },
			"Error: required resource option 'port' is missing, use --force to override", "Warning: required resource option 'port' is missing"},
		"unknown": {func(r *New) { r.Attributes = r.Attributes.With("x", "1").With("a", "1") },
			"Error: invalid resource options: 'a', 'x', allowed options are: 'dir', 'mode', 'oldmode', 'port', use --force to override",
			"Warning: invalid resource options: 'a', 'x', allowed options are: 'dir', 'mode', 'oldmode', 'port'"},
		"empty": {func(r *New) { r.Attributes = r.Attributes.With("port", "") }, "Error: port cannot be empty", ""},
		"not unique": {func(r *New) { r.Attributes = r.Attributes.With("dir", "/srv") },
			"Error: Value '/srv' of option 'dir' is not unique across 'ocf:acme:web' resources. Following resources are configured " +
				"with the same value of the instance attribute: 'old', use --force to override",
			"Warning: Value '/srv' of option 'dir' is not unique across 'ocf:acme:web' resources. Following resources are configured " +
				"with the same value of the instance attribute: 'old'"},
		"negative interval": {func(r *New) {
			r.Operations = []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "-1"}}}
		},
			"Error: '-1' is not a valid interval value, use time interval (e.g. 1, 2s, 3m, 4h, ...)", ""},
		"same interval": {func(r *New) {
			r.Operations = []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "60"}},
				{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "1m"}}}
		}, "Error: multiple specification of the same operation with the same interval:\nmonitor with intervals 60, 1m", ""},
		"unknown operation": {func(r *New) {
			r.Operations = append(r.Operations, edit.Pairs{{Name: "name", Value: "dance"}, {Name: "interval", Value: "3"}})
		},
			"Error: 'dance' is not a valid operation name value, use 'meta-data', 'monitor', 'reload', 'start', 'stop', use --force to override",
			"Warning: 'dance' is not a valid operation name value, use 'meta-data', 'monitor', 'reload', 'start', 'stop'"},
		"fence device": {func(r *New) { r.Agent.Name = metadata.Name{Standard: "stonith", Type: "fence_x"} },
			"Error: This command does not accept stonith resource. Use 'pcs stonith create' command instead.", ""},
	} {
		t.Run(name, func(t *testing.T) {
			for _, force := range []bool{false, true} {
				doc := newTestCIB(t, `<primitive id="old" class="ocf" provider="acme" type="web"><instance_attributes id="o">`+
					`<nvpair id="o1" name="dir" value="/srv"/></instance_attributes></primitive>`, "")
				r := New{ID: "new", Agent: testAgent(t), Attributes: edit.Pairs{{Name: "port", Value: "80"}}, MonitorsOnly: true, Allow: ForceCreate(force),
					Operations: []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "7"}}}}
				test.change(&r)
				out := Create(doc, r)
				want := test.want
				if force && test.forced != "" {
					want = test.forced
				}
				if got := formatReports(out); got != want {
					t.Errorf("force %v: reports\n%s\nwant\n%s", force, got, want)
				}
				if failed := !force || test.forced == ""; failed != out.Failed() {
					t.Errorf("force %v: Failed() = %v, want %v", force, out.Failed(), failed)
				}
			}
		})
	}
}

func TestCreateResource_UsesRoleNamesOfSchema(t *testing.T) {
	doc := cib.New("pacemaker-3.1", "3.0.14")
	r := New{ID: "w", Agent: testAgent(t), Attributes: edit.Pairs{{Name: "port", Value: "80"}}, MonitorsOnly: true}
	must(t, Create(doc, r))
	if got := xmlOf(doc, "resources"); !strings.Contains(got, `role="Master"`) {
		t.Errorf("want the role Master, because schema 3.1 does not support Promoted:\n%s", got)
	}
}

func TestDeleteResources_RemovesDependents(t *testing.T) {
	doc := newTestCIB(t, `<clone id="c"><group id="g">`+dummy("a")+dummy("b")+`</group></clone>`+dummy("x"),
		`<rsc_location id="l" rsc="c" node="n1" score="1"/><rsc_colocation id="co" rsc="x" with-rsc="c"/>`+
			`<rsc_order id="o"><resource_set id="s1"><resource_ref id="a"/><resource_ref id="x"/></resource_set>`+
			`<resource_set id="s2"><resource_ref id="b"/></resource_set></rsc_order>`)
	out := Delete(doc, []string{"a"}, Deletion{})
	must(t, out)
	if want := "Removing references:\n  Resource 'a' from:\n    Group: 'g'\n    Resource set: 's1'"; formatReports(out) != want {
		t.Errorf("reports:\n%s\nwant:\n%s", formatReports(out), want)
	}
	out = Delete(doc, []string{"b"}, Deletion{})
	must(t, out)
	want := `Removing dependant elements:
  Clone: 'c'
  Colocation constraint: 'co'
  Group: 'g'
  Location constraint: 'l'
  Resource set: 's2'
Removing references:
  Resource set 's2' from:
    Order constraint: 'o'`
	if d := cmp.Diff(want, formatReports(out)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	want = "<constraints>\n  <rsc_order id=\"o\">\n    <resource_set id=\"s1\">\n      <resource_ref id=\"x\"/>\n    " +
		"</resource_set>\n  </rsc_order>\n</constraints>\n"
	if d := cmp.Diff(want, xmlOf(doc, "constraints")); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestEnableAndManage_UpdateMetaAttributes(t *testing.T) {
	const resources = `<clone id="c"><group id="g"><primitive id="a" class="ocf" provider="acme" type="web"/>` +
		`<primitive id="b" class="ocf" provider="acme" type="web"/></group></clone>`
	marked := func(doc *cib.Document, name string) string {
		var ids []string
		for _, e := range cib.Resources(doc) {
			if _, given := edit.NvsetValue(e, "meta_attributes", name); given {
				ids = append(ids, cib.ID(e))
			}
		}
		return strings.Join(ids, " ")
	}
	doc := newTestCIB(t, resources, "")
	must(t, Disable(doc, []string{"c", "g", "a"}))
	must(t, Enable(doc, []string{"g"}))
	if got := marked(doc, "target-role"); got != "a" {
		t.Errorf("after enabling the cloned group, target-role is set on %q, want only a", got)
	}
	must(t, Unmanage(doc, []string{"c"}, false))
	if got := marked(doc, "is-managed"); got != "a b" {
		t.Errorf("after unmanaging the clone, is-managed is set on %q, want a and b", got)
	}
	must(t, Manage(doc, []string{"a"}, false))
	if got := marked(doc, "is-managed"); got != "b" {
		t.Errorf("after managing a, is-managed is set on %q, want only b", got)
	}
}

func TestMoveConstraint_BanAndExpiry(t *testing.T) {
	doc := newTestCIB(t, dummy("w"), "")
	now := time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC)
	must(t, AddMoveConstraint(doc, MoveConstraint{Resource: "w", Node: "n1"}))
	must(t, AddMoveConstraint(doc, MoveConstraint{Resource: "w", Node: "n1", Ban: true}))
	if got := xmlOf(doc, "constraints"); strings.Contains(got, "cli-prefer") || !strings.Contains(got, "cli-ban-w-on-n1") {
		t.Errorf("want the ban to replace the move to the same node:\n%s", got)
	}
	end, ok := LifetimeEnd("PT1H30M", now)
	if !ok || end.Sub(now) != 90*time.Minute {
		t.Errorf("LifetimeEnd(PT1H30M) = %v, %v, want 90 minutes from now", end, ok)
	}
	must(t, AddMoveConstraint(doc, MoveConstraint{Resource: "w", Node: "n2", Until: end}))
	must(t, ClearMoveConstraints(doc, MoveConstraint{Resource: "w"}, true, now))
	if n := len(doc.Section("constraints").ChildElements()); n != 2 {
		t.Errorf("%d constraints left before the move expired, want 2", n)
	}
	must(t, ClearMoveConstraints(doc, MoveConstraint{Resource: "w"}, true, end.Add(time.Second)))
	if n := len(doc.Section("constraints").ChildElements()); n != 1 {
		t.Errorf("%d constraints left after the move expired, want 1", n)
	}
	for _, bad := range []string{"", "P", "1H", "PT1X"} {
		if _, ok := LifetimeEnd(bad, now); ok {
			t.Errorf("LifetimeEnd(%q) succeeded, want failure", bad)
		}
	}
}

// After any sequence of group edits, each primitive occurs exactly once and no group is empty.
func TestGroupEdits_PreserveInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc := newTestCIB(t, dummy("a")+dummy("b")+dummy("c")+dummy("d"), `<rsc_location id="l" rsc="g1" node="n1" score="1"/>`)
		id := rapid.SampledFrom([]string{"a", "b", "c", "d"})
		group := rapid.SampledFrom([]string{"g1", "g2"})
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			edited := doc.Copy()
			var out report.List
			if rapid.Bool().Draw(t, "add") {
				m := GroupPosition{Group: group.Draw(t, "group")}
				if rapid.Bool().Draw(t, "beside") {
					m.Adjacent, m.After = id.Draw(t, "neighbour"), rapid.Bool().Draw(t, "after")
				}
				out = AddToGroup(edited, rapid.SliceOfNDistinct(id, 1, 3, rapid.ID).Draw(t, "members"), m)
			} else {
				out = Ungroup(edited, group.Draw(t, "group"), rapid.SliceOfDistinct(id, rapid.ID).Draw(t, "leaving"))
			}
			if out.Failed() {
				continue
			}
			doc = edited
			count := map[string]int{}
			for _, e := range cib.Resources(doc) {
				count[cib.ID(e)]++
				if e.Tag == "group" && len(e.SelectElements("primitive")) == 0 {
					t.Fatalf("group %s is empty", cib.ID(e))
				}
			}
			for _, want := range []string{"a", "b", "c", "d"} {
				if count[want] != 1 {
					t.Fatalf("%s occurs %d times, want once:\n%s", want, count[want], doc.Bytes())
				}
			}
		}
	})
}

// After a deletion, no constraint refers to a deleted resource.
func TestDeleteResources_LeavesNoReferences(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ids := []string{"a", "b", "c", "g", "k", "x"}
		id := rapid.SampledFrom(ids)
		var constraints strings.Builder
		for i := range rapid.IntRange(0, 6).Draw(t, "constraints") {
			if rapid.Bool().Draw(t, "plain") {
				fmt.Fprintf(&constraints, `<rsc_colocation id="p%d" rsc="%s" with-rsc="%s"/>`, i, id.Draw(t, "rsc"), id.Draw(t, "with"))
				continue
			}
			fmt.Fprintf(&constraints, `<rsc_order id="o%d"><resource_set id="s%d">`, i, i)
			for _, m := range rapid.SliceOfNDistinct(id, 1, 3, rapid.ID).Draw(t, "set") {
				fmt.Fprintf(&constraints, `<resource_ref id="%s"/>`, m)
			}
			constraints.WriteString(`</resource_set></rsc_order>`)
		}
		doc := newTestCIB(t, `<clone id="k"><group id="g">`+dummy("a")+dummy("b")+`</group></clone>`+dummy("c")+dummy("x"), constraints.String())
		if out := Delete(doc, rapid.SliceOfNDistinct(id, 1, 3, rapid.ID).Draw(t, "deleted"), Deletion{}); out.Failed() {
			t.Fatal(formatReports(out))
		}
		there := map[string]bool{}
		for _, e := range cib.Resources(doc) {
			there[cib.ID(e)] = true
			if cib.IsTag(e, "clone", "group") && len(cib.Primitives(e)) == 0 {
				t.Fatalf("%s is empty", cib.ID(e))
			}
		}
		for _, c := range doc.Section("constraints").ChildElements() {
			for _, end := range edit.ConstraintEnds {
				if a := c.SelectAttr(end); a != nil && !there[a.Value] {
					t.Fatalf("%s refers to %s, which is gone", cib.ID(c), a.Value)
				}
			}
			for _, ref := range c.FindElements(".//resource_ref") {
				if !there[cib.ID(ref)] {
					t.Fatalf("%s refers to %s, which is gone", cib.ID(c), cib.ID(ref))
				}
			}
		}
	})
}

func TestFindDebugTarget(t *testing.T) {
	doc := newTestCIB(t, `<clone id="c"><group id="g"><primitive id="w" class="ocf" provider="acme" type="web">`+
		`<instance_attributes id="i"><nvpair id="n" name="port" value="80"/></instance_attributes><operations>`+
		`<op id="o" name="start" interval="0" timeout="90s"/></operations></primitive></group></clone>`, "")
	target, out := FindDebugTarget(doc, "w", "debug-start", "start", time.Unix(1000, 0))
	must(t, out)
	other := newTestCIB(t, `<template id="t" class="ocf" provider="acme" type="web"><instance_attributes id="i"><nvpair `+
		`id="n" name="port" value="80"/></instance_attributes>`+
		`</template><group id="g"><instance_attributes id="j"><nvpair id="m" name="port" value="81"/><nvpair id="o" name="host" value="h"/></instance_attributes>`+
		`<primitive id="w" template="t"/></group>`, "")
	byTemplate, out := FindDebugTarget(other, "w", "debug-start", "start", time.Unix(1000, 0))
	must(t, out)
	if byTemplate.Agent.Type != "web" || !slices.Contains(byTemplate.Env, "OCF_RESKEY_port=80") || !slices.Contains(byTemplate.Env, "OCF_RESKEY_host=h") {
		t.Errorf("debug target = %+v, want the agent and port from the template and the host from the group", byTemplate)
	}
	if target.Agent.Type != "web" || !slices.Contains(target.Env, "OCF_RESKEY_port=80") || target.Timeout != 90*time.Second {
		t.Errorf("debug target = %+v, want agent web, port 80 and a timeout of 90s", target)
	}
	for id, want := range map[string]string{
		"c":      "Error: unable to debug-start a clone, try the clone's resource: w",
		"g":      "Error: unable to debug-start a group, try one of the group's resource(s) (w)",
		"nosuch": "Error: unable to find a resource: nosuch",
	} {
		if _, out := FindDebugTarget(doc, id, "debug-start", "start", time.Unix(1000, 0)); formatReports(out) != want {
			t.Errorf("%s: reports = %q, want %q", id, formatReports(out), want)
		}
	}
}
