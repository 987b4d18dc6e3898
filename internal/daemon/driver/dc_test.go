package driver

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/ophistory/ophistorytest"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// testDC runs the controller of the DC n1 with the daemon's scheduler. CIB changes apply immediately. Resource actions
// succeed unless they are listed in fails. The test itself completes fencing requests.
type testDC struct {
	t      *testing.T
	c      *controller.Controller
	doc    *cib.Document
	now    time.Time
	number uint64
	calls  int
	wake   time.Time
	fails  map[string]bool    // keys of the operations that fail, such as "r_monitor_10000"
	ran    []string           // executed operations, such as "n1 r_start_0"
	fences []controller.Fence // pending fencing requests
}

// startDC configures the nodes n1 to nN, one fence device for all of them, and the given resources. Each option is a
// cluster property in the form name=value.
func startDC(t *testing.T, nodes int, resources string, options ...string) *testDC {
	t.Helper()
	d := &testDC{t: t, now: time.Unix(1_790_000_000, 0), fails: map[string]bool{}}
	var set, list strings.Builder
	for i, o := range options {
		name, value, _ := strings.Cut(o, "=")
		fmt.Fprintf(&set, `<nvpair id="o%d" name="%s" value="%s"/>`, i, name, value)
	}
	for i := range nodes {
		fmt.Fprintf(&list, `<node id="%d" uname="n%d"/>`, i+1, i+1)
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" admin_epoch="0" epoch="1" num_updates="0">` +
		`<configuration><crm_config><cluster_property_set id="p">` + set.String() + `</cluster_property_set></crm_config><nodes>` + list.String() +
		`</nodes><resources><primitive id="f" class="stonith" type="fence_x"><instance_attributes id="fi"><nvpair id="fp" name="pcmk_host_check" value="none"/>` +
		`</instance_attributes></primitive>` + resources + `</resources><constraints/></configuration><status/></cib>`))
	must(t, err)
	d.doc = doc
	d.c = controller.New(controller.Config{UUID: "u", Version: "2.1.5", FeatureSet: "3.16.1", ClusterName: "c",
		Schedule: recoverPanics(slog.New(slog.DiscardHandler), scheduleGraph)})
	d.do(d.c.Document(d.now, d.doc))
	return d
}

const dummyResource = `<primitive id="r" class="ocf" provider="heartbeat" type="Dummy"/>`

// setView installs a view in which the given nodes are online. A node that has never been online is marked as never seen.
func (d *testDC) setView(nodes int, online ...int) {
	d.t.Helper()
	d.number++
	v := controller.View{Number: d.number, Self: 1, DC: true, Quorate: true}
	for id := 1; id <= nodes; id++ {
		n := controller.Node{ID: uint32(id), Name: fmt.Sprintf("n%d", id)}
		if slices.Contains(online, id) {
			n.Online, n.Incarnation = true, uint64(10+id)
		}
		v.Nodes = append(v.Nodes, n)
	}
	d.do(d.c.View(d.now, v))
}

// advance moves the clock forward, and delivers the ticks that the controller has requested.
func (d *testDC) advance(by time.Duration) {
	d.t.Helper()
	until := d.now.Add(by)
	for !d.wake.IsZero() && d.wake.After(d.now) && !d.wake.After(until) {
		d.now = d.wake
		d.do(d.c.Tick(d.now))
	}
	d.now = until
	d.do(d.c.Tick(d.now))
}

func (d *testDC) do(effects []controller.Effect) {
	d.t.Helper()
	for _, e := range effects {
		switch e := e.(type) {
		case controller.Submit:
			d.change(e.Request.Ops...)
			if records := ophistorytest.EmptyRecords(d.doc); len(records) > 0 {
				d.change(records...)
			}
			d.do(d.c.Submitted(d.now, e.Seq, nil))
		case controller.Execute:
			d.run(e)
		case controller.Fence:
			d.fences = append(d.fences, e)
		case controller.Wake:
			d.wake = e.At
		}
	}
}

func (d *testDC) change(ops ...cib.Op) {
	d.t.Helper()
	next, err := txn.Apply(d.doc, txn.Request{Ops: ops}, "")
	must(d.t, err)
	d.doc = next
	d.do(d.c.Document(d.now, next))
}

func (d *testDC) run(e controller.Execute) {
	op := ophistory.FromAction(e.Act, e.Key)
	d.calls++
	d.ran = append(d.ran, e.Act.Node+" "+op.Key())
	r := ophistory.Result{Op: op, CallID: d.calls, RunAt: d.now.Unix(), Outcome: ophistory.Outcome{RC: max(0, ophistory.TargetRC(e.Key))}}
	if d.fails[op.Key()] {
		r.RC = ophistory.RCError
	}
	d.change(ophistory.Changes(d.doc, ophistory.Node{ID: fmt.Sprint(e.Node), Name: e.Act.Node}, r, ophistory.Agent{}, d.now.Unix())...)
}

// targets returns the sorted targets of the pending fencing requests.
func (d *testDC) targets() string {
	var names []string
	for _, f := range d.fences {
		names = append(names, f.Request.Target)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// completeFencing reports success for the first pending fencing request.
func (d *testDC) completeFencing() {
	f := d.fences[0]
	d.fences = d.fences[1:]
	d.do(d.c.Proven(d.now, f.Seq, fence.Proven{Proof: "off verified by status", Devices: []string{"f"}, Delegate: "n1"}))
	d.do(d.c.Ended(d.now, f.Seq, fence.Ended{OK: true}))
}

// failFencing reports a failure for the first pending fencing request.
func (d *testDC) failFencing() {
	f := d.fences[0]
	d.fences = d.fences[1:]
	d.do(d.c.Ended(d.now, f.Seq, fence.Ended{Failures: []string{"no route"}}))
}

func (d *testDC) wantTargets(what, want string) {
	d.t.Helper()
	if got := d.targets(); got != want {
		d.t.Fatalf("%s: pending fencing targets = %q, want %q", what, got, want)
	}
}

func TestDC_ConcurrentFencing(t *testing.T) {
	for option, atOnce := range map[string]int{"concurrent-fencing=true": 2, "concurrent-fencing=false": 1} {
		d := startDC(t, 5, dummyResource, option)
		d.setView(5, 1, 2, 3, 4, 5)
		d.setView(5, 1, 2, 3)
		if len(d.fences) != atOnce {
			t.Errorf("%s: pending fencing targets = %q, want %d", option, d.targets(), atOnce)
		}
		first := d.fences[0].Request.Target
		d.completeFencing()
		d.wantTargets(option+", one is off", map[string]string{"n4": "n5", "n5": "n4"}[first])
		d.completeFencing()
		d.wantTargets(option+", both are off", "")
	}
}

// A node that was never seen may be running resources, so it is fenced unless startup-fencing is false.
func TestDC_StartupFencing(t *testing.T) {
	for _, c := range []struct {
		option, targets string
		startsAtOnce    bool
	}{{"startup-fencing=true", "n3", false}, {"startup-fencing=false", "", true}} {
		d := startDC(t, 3, dummyResource, c.option)
		d.setView(3, 1, 2)
		d.wantTargets(c.option+", at once", "")
		if got := d.started("r"); got != c.startsAtOnce {
			t.Errorf("%s: started immediately = %v, want %v", c.option, got, c.startsAtOnce)
		}
		d.advance(25 * time.Second)
		d.wantTargets(c.option, c.targets)
		if d.targets() != "" {
			if d.started("r") {
				t.Errorf("%s: the resource started before fencing was confirmed", c.option)
			}
			d.completeFencing()
		}
		if !d.started("r") {
			t.Errorf("%s: the resource never started", c.option)
		}
	}
}

func (d *testDC) started(rsc string) bool {
	return slices.ContainsFunc(d.ran, func(s string) bool { return strings.HasSuffix(s, " "+rsc+"_start_0") })
}

// Pacemaker 3 renamed some options. The old names still work, and the new name takes precedence if both are set.
func TestDC_AcceptsOldAndNewFencingOptions(t *testing.T) {
	for _, c := range []struct {
		name    string
		options []string
		want    string // the expected target, action and milliseconds
	}{
		{"none", nil, "n3 reboot 60000"},
		{"older", []string{"stonith-enabled=true", "stonith-action=off", "stonith-timeout=90s"}, "n3 off 90000"},
		{"present", []string{"fencing-enabled=true", "fencing-action=off", "fencing-timeout=90s"}, "n3 off 90000"},
		{"both", []string{"stonith-enabled=false", "fencing-enabled=true", "fencing-action=off",
			"stonith-action=reboot", "fencing-timeout=90s", "stonith-timeout=30s"},
			"n3 off 90000"},
		{"legacy value", []string{"stonith-action=poweroff"}, "n3 off 60000"},
		{"older off", []string{"stonith-enabled=false"}, ""},
		{"present off", []string{"fencing-enabled=false"}, ""},
		{"both off", []string{"stonith-enabled=true", "fencing-enabled=false"}, ""},
	} {
		d := startDC(t, 3, dummyResource, c.options...)
		d.setView(3, 1, 2, 3)
		d.setView(3, 1, 2)
		d.advance(3 * time.Second)
		got := ""
		for _, f := range d.fences {
			got += fmt.Sprintf("%s %s %d", f.Request.Target, f.Request.Action, f.Request.TimeoutMS)
		}
		if got != c.want {
			t.Errorf("%s: fencing request = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDC_FencingMaxAttempts(t *testing.T) {
	for _, c := range []struct {
		option string
		want   int
	}{{"stonith-max-attempts=2", 2}, {"fencing-max-attempts=3", 3}, {"x=y", 10}, {"fencing-max-attempts=INFINITY", 20}} {
		d := startDC(t, 3, dummyResource, c.option)
		d.setView(3, 1, 2, 3)
		d.setView(3, 1, 2)
		tried := 0
		for ; len(d.fences) > 0 && tried < 20; tried++ {
			d.failFencing()
			d.advance(time.Minute)
		}
		if tried != c.want {
			t.Errorf("%s: tried %d times, want %d", c.option, tried, c.want)
		}
		if tried < 20 { // a configuration change triggers a new attempt
			d.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="2" uname="n2" description="x"/></nodes>`})
			d.advance(time.Minute)
			d.wantTargets("after a change", "n3")
		}
	}
}

func TestDC_PriorityFencingDelay(t *testing.T) {
	prioritized := strings.Replace(dummyResource, "/>", `><meta_attributes id="m"><nvpair id="mp" name="priority" value="10"/></meta_attributes></primitive>`, 1)
	for runsOn, delayMS := range map[string]int64{"n1": 0, "n2": 15000} { // the node with the higher priority is fenced later
		d := startDC(t, 2, prioritized, "priority-fencing-delay=15s", "no-quorum-policy=ignore")
		d.change(cib.Op{Kind: cib.Modify, XML: `<constraints><rsc_location id="l" rsc="r" node="` + runsOn + `" score="100"/></constraints>`})
		d.setView(2, 1, 2)
		if !slices.Contains(d.ran, runsOn+" r_start_0") {
			t.Fatalf("operations = %q, want a start on %s", d.ran, runsOn)
		}
		d.setView(2, 1)
		d.wantTargets("after the partition", "n2")
		if got := d.fences[0].Request.DelayMS; got != delayMS {
			t.Errorf("r on %s: fencing delay = %d ms, want %d ms", runsOn, got, delayMS)
		}
	}
}

// A member is fenced if a stop fails on it, or if an operation with on-fail=fence fails.
func TestDC_FencesMemberAfterFailure(t *testing.T) {
	monitored := strings.Replace(dummyResource, "/>", `><operations><op id="om" name="monitor" interval="10" on-fail="fence"/></operations></primitive>`, 1)
	for _, c := range []struct{ name, resource, fails string }{
		{"monitor with on-fail=fence", monitored, "r_monitor_10000"},
		{"stop", dummyResource, "r_stop_0"},
	} {
		d := startDC(t, 3, c.resource)
		d.fails[c.fails] = true
		d.setView(3, 1, 2, 3)
		if c.fails == "r_stop_0" {
			d.wantTargets("before", "")
			d.change(cib.Op{Kind: cib.Modify,
				XML: `<resources><primitive id="r"><meta_attributes id="m"><nvpair id="mt" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>`})
		}
		where := ""
		for _, s := range d.ran {
			if node, op, _ := strings.Cut(s, " "); op == c.fails {
				where = node
			}
		}
		d.wantTargets(c.name, where)
		if where == "" {
			t.Errorf("%s: nothing failed: %v", c.name, d.ran)
		}
	}
}

// A node that joins is unfenced exactly once, before it starts any resource.
func TestDC_UnfencesJoiningNodeOnce(t *testing.T) {
	d := startDC(t, 2, dummyResource+`<primitive id="u" class="stonith" type="fence_scsi"><meta_attributes id="um"><nvpair `+
		`id="up" name="provides" value="unfencing"/>`+
		`</meta_attributes></primitive>`)
	d.setView(2, 1, 2)
	d.wantTargets("both nodes", "n1 n2")
	for len(d.fences) > 0 {
		if f := d.fences[0].Request; f.Action != fence.On || d.started("r") {
			t.Fatalf("request = %+v, operations = %v; want unfencing before any start", f, d.ran)
		}
		d.completeFencing() // completes the unfencing
	}
	if !d.started("r") {
		t.Error("the resource did not start after unfencing")
	}
	d.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="2" uname="n2" description="x"/></nodes>`})
	d.wantTargets("after another decision", "")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
