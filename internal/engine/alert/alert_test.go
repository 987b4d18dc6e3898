package alert

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// at is Monday, 23 November 2026, 13:49:42.351058 UTC.
var at = time.Unix(1795441782, 351058000).UTC()

func parseCIB(t *testing.T, alerts, status string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/>` +
		`<resources/><constraints/><alerts>` + alerts + `</alerts></configuration><status>` + status + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

const configured = `
<alert id="a1" path="/agent"><select><select_attributes/><select_fencing/><select_nodes/><select_resources/></select>
 <meta_attributes id="m"><nvpair id="m1" name="timeout" value="4s"/></meta_attributes>
 <instance_attributes id="i"><nvpair id="i1" name="opt_one" value="a b'c"/><nvpair id="i2" name="over" value="1"/></instance_attributes>
 <recipient id="r1" value="one"><instance_attributes id="ri"><nvpair id="ri1" name="opt_two" value="2"/><nvpair id="ri2" name="over" value="2"/></instance_attributes>
  <meta_attributes id="rm"><nvpair id="rm1" name="timestamp-format" value="%Y-%m-%d %H:%M:%S.%03N %s %j %a"/></meta_attributes></recipient>
 <recipient id="r2" value="two"/></alert>`

// The expected variables are those that Pacemaker 2.1.5 passed to an agent for the same events. They are sorted, and
// omit the timestamp and the recipient.
func TestEnv_MatchesPacemaker(t *testing.T) {
	op := func(task string, interval int64, rc int, status cib.ExecStatus, execMS int64) ophistory.Result {
		return ophistory.Result{Op: ophistory.Op{Rsc: graph.Resource{ID: "d"}, Operation: task, IntervalMS: interval, TimeoutMS: 3000,
			TransitionKey: "3:7:0:88ec1a6c-ae58-4d4b-b54d-5c6f6a0a4f5e"}, Outcome: ophistory.Outcome{RC: rc, Status: status}, ExecMS: execMS}
	}
	operated := func(r ophistory.Result) Event {
		e, ok := OperationCompleted("node1", r)
		if !ok {
			t.Fatalf("OperationCompleted(%+v) returned no event, want one", r)
		}
		return e
	}
	for _, c := range []struct {
		name  string
		event Event
		want  string
	}{
		{"attribute", AttributeSet("node1", "1", "foo", "bar"),
			"attribute_name=foo attribute_value=bar kind=attribute node=node1 nodeid=1"},
		{"attribute removed", AttributeSet("node1", "1", "foo", ""), "attribute_name=foo attribute_value= kind=attribute node=node1 nodeid=1"},
		{"node", NodeChanged("node2", "2", false), "desc=lost kind=node node=node2 nodeid=2"},
		{"member", NodeChanged("node2", "2", true), "desc=member kind=node node=node2 nodeid=2"},
		{"failed monitor", operated(op("monitor", 5000, 7, cib.ExecDone, 0)),
			"desc=not running exec_time=0 interval=5000 kind=resource node=node1 rc=7 rsc=d status=0 target_rc=0 task=monitor"},
		{"stop", operated(op("stop", 0, 0, cib.ExecDone, 95)),
			"desc=ok exec_time=95 interval=0 kind=resource node=node1 rc=0 rsc=d status=0 target_rc=0 task=stop"},
		{"timed out", operated(op("start", 0, 1, cib.ExecTimeout, 0)),
			"desc=Timed Out exec_time=3000 interval=0 kind=resource node=node1 rc=1 rsc=d status=2 target_rc=0 task=start"},
		{"cancelled", operated(op("cancel", 5000, 0, cib.ExecDone, 0)),
			"desc=Cancelled exec_time=0 interval=5000 kind=resource node=node1 rc=0 rsc=d status=1 target_rc=0 task=monitor"},
		{"fencing", Fenced(fence.Record{ID: "9e29", Target: "node2", Action: "reboot", State: fence.Success, Origin: "node1",
			Client: "stonith_admin.371", Delegate: "node1"}),
			"desc=Operation reboot of node2 by node1 for stonith_admin.371@node1: OK (ref=9e29) kind=fencing node=node2 rc=0 task=st_notify_fence"},
		{"fencing failed", Fenced(fence.Record{ID: "1", Target: "node2", Action: "off", State: fence.Failed, Origin: "node1",
			Client: "controld", Reason: "no route"}),
			"desc=Operation off of node2 by the cluster for controld@node1: Error (no route) (ref=1) kind=fencing node=node2 rc=-201 task=st_notify_fence"},
	} {
		targets := Targets(parseCIB(t, configured, ""), at)
		if len(targets) != 2 || targets[0].Recipient != "two" || targets[0].Timeout != 4*time.Second {
			t.Fatalf("Targets() = %+v, want 2, starting with recipient two and a timeout of 4s", targets)
		}
		var have []string
		for _, kv := range targets[1].Env(c.event, at, 7) {
			name, ok := strings.CutPrefix(kv, "CRM_alert_")
			if ok && !slices.Contains(targets[1].Env(c.event, at, 7), "CRM_notify_"+name) {
				t.Errorf("%s: CRM_notify_%s is missing", c.name, name)
			}
			if ok && !strings.HasPrefix(name, "timestamp") && !strings.HasPrefix(name, "recipient=") && !strings.HasPrefix(name, "version=") &&
				!strings.HasPrefix(name, "node_sequence=") {
				have = append(have, name)
			}
		}
		slices.Sort(have)
		if got := strings.Join(have, " "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestEnv_IncludesOptionsRecipientAndTimestamp(t *testing.T) {
	two, one := Targets(parseCIB(t, configured, ""), at)[0], Targets(parseCIB(t, configured, ""), at)[1]
	env := func(target Target) []string { return target.Env(NodeChanged("n", "1", true), at, 12) }
	for _, want := range []string{"opt_one=a b'c", "opt_two=2", "over=2", "CRM_alert_recipient=one", "CRM_alert_version=3.0.2",
		"CRM_alert_node_sequence=12", "CRM_alert_timestamp=2026-11-23 13:49:42.351 1795441782 327 Mon",
		"CRM_alert_timestamp_epoch=1795441782", "CRM_alert_timestamp_usec=351058"} {
		if !slices.Contains(env(one), want) {
			t.Errorf("recipient one: %s is missing from %v", want, env(one))
		}
	}
	for _, want := range []string{"over=1", "CRM_alert_recipient=two", "CRM_alert_timestamp=13:49:42.351058"} {
		if !slices.Contains(env(two), want) {
			t.Errorf("recipient two: %s is missing from %v", want, env(two))
		}
	}
}

func TestWants_FollowsSelection(t *testing.T) {
	events := map[string]Event{"node": NodeChanged("n", "1", true), "fencing": Fenced(fence.Record{}),
		"resource": {Kind: Resource}, "foo": AttributeSet("n", "1", "foo", "1"), "bar": AttributeSet("n", "1", "bar", "1")}
	for _, c := range []struct{ name, alert, want string }{
		{"nothing selected", ``, "fencing node resource"},
		{"nodes", `<select><select_nodes/></select>`, "node"},
		{"all attributes", `<select><select_attributes/></select>`, "bar foo"},
		{"one attribute", `<select><select_fencing/><select_attributes><attribute id="x" name="foo"/></select_attributes></select>`, "fencing foo"},
		{"disabled alert", `<meta_attributes id="m"><nvpair id="n" name="enabled" value="false"/></meta_attributes>`, ""},
		{"disabled recipient", `<recipient id="r" value="v"><meta_attributes id="m"><nvpair id="n" name="enabled" value="false"/></meta_attributes></recipient>`, ""},
	} {
		var selected []string
		for _, target := range Targets(parseCIB(t, `<alert id="a" path="/x">`+c.alert+`</alert>`, ""), at) {
			for name, e := range events {
				if target.Wants(e) {
					selected = append(selected, name)
				}
			}
		}
		slices.Sort(selected)
		if got := strings.Join(selected, " "); got != c.want {
			t.Errorf("%s: selected events = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestTargets_EvaluatesRulesInMetaAttributes(t *testing.T) {
	doc := parseCIB(t, `<alert id="a" path="/x"><meta_attributes id="m" score="2"><rule id="r" score="0">
<date_expression id="d" operation="gt" start="2026-12-01"/></rule><nvpair id="n" name="timeout" value="2min"/></meta_attributes>
<meta_attributes id="m2" score="1"><nvpair id="n2" name="timeout" value="500ms"/><nvpair id="n3" name="timestamp-format" value="%F"/></meta_attributes></alert>`, "")
	for when, want := range map[time.Time]time.Duration{at: 500 * time.Millisecond, at.AddDate(0, 1, 0): 2 * time.Minute} {
		if got := Targets(doc, when)[0]; got.Timeout != want || got.Format != "%F" {
			t.Errorf("at %v: timeout = %v, format = %q, want %v and %%F", when, got.Timeout, got.Format, want)
		}
	}
}

// The expected values are the output of GNU date(1) in the C locale.
func TestFormat(t *testing.T) {
	sunday := time.Date(2027, 1, 3, 0, 5, 9, 7000, time.FixedZone("", 3600+1800))
	for _, c := range []struct {
		at            time.Time
		pattern, want string
	}{
		{at, "%H:%M:%S.%06N", "13:49:42.351058"}, {at, "%N|%3N|%01N", "351058|351|3"},
		{at, "%a %A %b %B %d %e %j %u %w", "Mon Monday Nov November 23 23 327 1 1"},
		{at, "%U %W %V %G %g %C %y", "47 47 48 2026 26 20 26"}, {at, "%I %l %k %p %P %r", "01  1 13 PM pm 01:49:42 PM"},
		{at, "%F %T %D %R %s %z %% %n", "2026-11-23 13:49:42 11/23/26 13:49 1795441782 +0000 % \n"},
		{at, "%c", "Mon Nov 23 13:49:42 2026"}, {at, "50%", "50%"}, {at, "%Q", "%Q"},
		{sunday, "%U %W %V %G %u %w %j %z", "01 00 53 2026 7 0 003 +0130"},
		{sunday, "%-d %-H %_m %e %06N %^a %-j", "3 0  1  3 000007 SUN 3"},
	} {
		if got := Format(c.pattern, c.at); got != c.want {
			t.Errorf("Format(%q) = %q, want %q", c.pattern, got, c.want)
		}
	}
}

func TestOperationCompleted_IgnoresExpectedProbes(t *testing.T) {
	r := ophistory.Result{Op: ophistory.Op{Operation: "monitor", TransitionKey: "3:7:7:x"}, Outcome: ophistory.Outcome{RC: 7}}
	if _, ok := OperationCompleted("n", r); ok {
		t.Error("a probe with the expected result caused an event, want none")
	}
	r.RC = 0
	if _, ok := OperationCompleted("n", r); !ok {
		t.Error("a probe that found an active resource caused no event, want one")
	}
	r.Op.Node = "far"
	if e, _ := OperationCompleted("n", r); e.Vars[0].Value != "far" {
		t.Errorf("node of a remote operation = %v, want far", e.Vars[0])
	}
}

func state(id, name, pairs string) string {
	return `<node_state id="` + id + `" uname="` + name + `"><transient_attributes id="` + id + `"><instance_attributes id="status-` + id + `">` +
		pairs + `</instance_attributes></transient_attributes></node_state>`
}

func TestChanged_DetectsEvents(t *testing.T) {
	var a Attributes
	for _, c := range []struct{ status, want string }{
		{state("1", "n1", `<nvpair id="a" name="x" value="1"/>`), ""},
		{state("1", "n1", `<nvpair id="a" name="x" value="1"/>`), ""},
		{state("1", "n1", `<nvpair id="a" name="x" value="2"/><nvpair id="b" name="y" value="3"/>`), "n1 1 x 2; n1 1 y 3"},
		{state("1", "n1", `<nvpair id="b" name="y" value="3"/>`), "n1 1 x "},
		{`<node_state id="1" uname="n1"/>`, ""},
		{state("1", "n1", `<nvpair id="b" name="y" value="3"/>`), "n1 1 y 3"},
	} {
		if got := values(a.Changed(parseCIB(t, "", c.status))); got != c.want {
			t.Errorf("%s: attribute events = %q, want %q", c.status, got, c.want)
		}
	}
	var far Remotes
	remote := func(joined string) string {
		return `<node_state remote_node="true" id="far" uname="far" in_ccm="` + joined + `"><transient_attributes id="far"><instance_attributes id="s">` +
			`<nvpair id="a" name="joined" value="` + joined + `"/></instance_attributes></transient_attributes></node_state>`
	}
	member := `<node_state id="1" uname="n1" in_ccm="true"/>`
	a = Attributes{}
	for _, c := range []struct{ status, want, attributes string }{
		{member, "", ""},
		{member + remote("true"), "far 0 member", "far 0 joined true"},
		{member + remote("true"), "", ""},
		{member + remote("false"), "far 0 lost", "far 0 joined false"},
		{member, "", ""},
	} {
		doc := parseCIB(t, "", c.status)
		if got := values(far.Changed(doc)); got != c.want {
			t.Errorf("%s: node events = %q, want %q", c.status, got, c.want)
		}
		if got := values(a.Changed(doc)); got != c.attributes {
			t.Errorf("%s: attribute events = %q, want %q", c.status, got, c.attributes)
		}
	}
	var m Members
	node := func(id uint32, online bool) controller.Node {
		return controller.Node{ID: id, Name: "n" + string(rune('0'+id)), Online: online, Incarnation: 7}
	}
	restarted := node(2, true)
	restarted.Incarnation = 8
	for _, c := range []struct {
		nodes []controller.Node
		want  string
	}{
		{[]controller.Node{node(1, true), node(2, false)}, "n1 1 member"},
		{[]controller.Node{node(1, true), node(2, true)}, "n2 2 member"},
		{[]controller.Node{node(1, true), node(2, true)}, ""},
		{[]controller.Node{node(1, true), restarted}, "n2 2 lost; n2 2 member"},
		{[]controller.Node{node(1, true), node(2, false)}, "n2 2 lost"},
	} {
		if got := values(m.Changed(controller.View{Nodes: c.nodes})); got != c.want {
			t.Errorf("%v: node events = %q, want %q", c.nodes, got, c.want)
		}
	}
	var f Fencings
	doc := parseCIB(t, "", "")
	for i, r := range []fence.Record{{ID: "1", Target: "old", CompletedMS: 1}, {ID: "2", Target: "new", CompletedMS: 2},
		{ID: "3", Target: "past", CompletedMS: 1, Archived: true}, {ID: "4", Target: "gone", Action: fence.Leave, CompletedMS: 4}} {
		next, err := txn.Apply(doc, txn.Request{Ops: []cib.Op(fence.Append(doc, r))}, "")
		if err != nil {
			t.Fatal(err)
		}
		doc = next
		if events := f.Changed(doc); (len(events) == 1) != (i == 1) {
			t.Errorf("record %s: events = %q, want one for record 2 and none otherwise", r.ID, values(events))
		}
	}
}

func TestPresence_EndsWithMembership(t *testing.T) {
	var p Presence
	for _, step := range []struct {
		what, state string
		want        bool
	}{
		{"stored CIB", `crmd="online" incarnation="1-1"`, false},
		{"next change", `crmd="online" incarnation="1-1"`, true},
		{"adopted CIB", `crmd="offline" incarnation="1-1"`, false},
		{"change before the join is recorded", `crmd="offline" incarnation="1-1"`, false},
		{"join", `crmd="online" incarnation="2-5"`, false},
		{"change as a member", `crmd="online" incarnation="2-5"`, true},
		{"adopted CIB that already records the next join", `crmd="online" incarnation="2-9"`, false},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration/><status><node_state id="1" uname="n1" ` + step.state + `/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Continues(doc, "n1"); got != step.want {
			t.Errorf("%s: Continues() = %t, want %t", step.what, got, step.want)
		}
	}
}

func TestRemotes_ConnectionClosedDuringRestart(t *testing.T) {
	member := func(id, rc string) string {
		history := ""
		if rc != "" {
			history = `<lrm id="` + id + `"><lrm_resources><lrm_resource id="far">` +
				`<lrm_rsc_op id="far_last_0" operation="monitor" op-status="0" rc-code="` + rc + `"/></lrm_resource></lrm_resources></lrm>`
		}
		return `<node_state id="` + id + `" uname="n` + id + `" in_ccm="true">` + history + `</node_state>`
	}
	far := ResumeRemotes([]string{"far"})
	for _, c := range []struct{ status, want string }{
		{"", ""},
		{member("1", "7") + member("2", ""), ""},
		{member("1", "7") + member("2", "0"), ""},
		{member("1", "7") + member("2", "7"), "far 0 lost"},
		{member("1", "7") + member("2", "7"), ""},
		{member("1", "0") + `<node_state remote_node="true" id="far" uname="far" in_ccm="true"/>`, "far 0 member"},
	} {
		doc := parseCIB(t, "", c.status)
		doc.Section("resources").AddChild(cib.NewElement("primitive", "id", "far", "class", "ocf", "provider", "pacemaker", "type", "remote"))
		if got := values(far.Changed(doc)); got != c.want {
			t.Errorf("%s: node events = %q, want %q", c.status, got, c.want)
		}
	}
	deleted := ResumeRemotes([]string{"far"})
	if got := values(deleted.Changed(parseCIB(t, "", member("1", "")))); got != "far 0 lost" {
		t.Errorf("node events for a deleted node = %q, want it lost", got)
	}
}

func values(events []Event) string {
	var lines []string
	for _, e := range events {
		var w []string
		for _, v := range e.Vars {
			w = append(w, v.Value)
		}
		lines = append(lines, strings.Join(w, " "))
	}
	return strings.Join(lines, "; ")
}
