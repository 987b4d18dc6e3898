package controller

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// fabricDevice configures the fabric device "san", the power device "bmc" and the heuristic "ping".
const fabricDevice = `<resources><primitive id="ping" class="stonith" type="fence_heuristics_ping"/>
	<primitive id="bmc" class="stonith" type="fence_ipmilan"/><primitive id="san" class="stonith" type="fence_scsi">
	<meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/></meta_attributes></primitive></resources>`

// watchWithheld configures a fabric device. The function that it returns lists the members whose unfencing was withheld
// in the scheduler's latest input.
func (b *testBed) watchWithheld() func() string {
	var input *cib.Document
	schedule := b.c.cfg.Schedule
	b.c.cfg.Schedule = func(doc *cib.Document, now int64) (*graph.Graph, error) { input = doc; return schedule(doc, now) }
	b.change(cib.Op{Kind: cib.Modify, XML: fabricDevice})
	return func() string {
		c, err := model.UnpackForExecution(input, 0)
		if err != nil {
			b.t.Fatal(err)
		}
		var names []string
		for _, n := range c.Nodes {
			if n.Online && n.UnfencingWithheld() {
				names = append(names, n.Name)
			}
		}
		return strings.Join(names, " ")
	}
}

func TestController_RestartedNodeUnfencesItselfOnlyAfterFencingItsPeer(t *testing.T) {
	for _, tc := range []struct {
		name          string
		resumed, kept bool
		want          string
	}{
		{"daemon restart", true, false, "n1"},
		{"start after a kill", false, true, "n1"},
		{"start of cluster services", false, false, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			b := newTestBed(t)
			b.c.cfg.Resumed = tc.resumed
			withheld := b.watchWithheld()
			if b.do(b.c.View(b.now, view(1, node(1), node(2)))); tc.kept {
				b.keepResources("1")
			}
			// The first graph has no fencing, as in maintenance mode.
			if b.do(b.c.View(b.now, view(2, node(1), lost(2)))); withheld() != tc.want {
				t.Errorf("withheld while the peer is lost = %q, want %q", withheld(), tc.want)
			}
			f := b.fences(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
			if b.do(b.c.Proven(b.now, f[0].Seq, fence.Proven{Proof: "ok", Devices: []string{"san"}})); withheld() != "" {
				t.Errorf("withheld after the fencing = %q, want none", withheld())
			}
		})
	}
}

// keepResources submits the operation record of a node that has joined with active resources.
func (b *testBed) keepResources(id string) {
	b.change(ophistory.Batch(b.doc, ophistory.Node{ID: id, Name: "n" + id},
		[]ophistory.Result{{Record: &ophistory.NodeRecord{KeptResources: true}}}, nil, 0)...)
}

func TestController_PartitionThatMayBeCutOffUnfencesNobody(t *testing.T) {
	for _, tc := range []struct {
		name                              string
		resumed, kept, hadQuorum, quorate bool
		want                              string
	}{
		{name: "start of cluster services"},
		{name: "daemon restart", resumed: true, want: "n1 n2"},
		{name: "another member has kept its resources", kept: true, want: "n1 n2"},
		{name: "loss of quorum", hadQuorum: true, want: "n1 n2"},
		{name: "quorum", resumed: true, kept: true, quorate: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			b := newTestBed(t)
			b.c.cfg.Resumed = tc.resumed
			withheld := b.watchWithheld()
			v := view(1, node(1), node(2))
			v.Quorate = tc.hadQuorum
			if b.do(b.c.View(b.now, v)); tc.kept {
				b.keepResources("2")
			}
			v.Number, v.Quorate = 2, tc.quorate
			b.do(b.c.View(b.now, v))
			if got := withheld(); got != tc.want {
				t.Errorf("withheld = %q, want %q", got, tc.want)
			}
		})
	}
}
func TestController_OnlyChecksNodeThatKeptItsResources(t *testing.T) {
	for _, c := range []struct {
		name, recordedDigest string
		isKept, isUnprepared bool
		wantJob, wantDue     string
	}{
		{name: "no resources", recordedDigest: "san:old,", wantJob: "on"},
		{name: "unchanged", recordedDigest: "san:new,", isKept: true, wantJob: "check"},
		{name: "failed monitor", recordedDigest: "san:new,", isKept: true, isUnprepared: true, wantJob: "check", wantDue: ophistory.DueWhenIdle},
		{name: "changed device", recordedDigest: "san:old,", isKept: true, wantDue: ophistory.DueNow},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestBed(t)
			b.do(b.c.View(b.now, view(1, node(1), node(2))))
			r := fence.Record{ID: "r", Target: "n2", Action: fence.On, State: fence.Success, Device: "san", Digest: c.recordedDigest}
			if b.change(fence.Append(b.doc, fence.Chain(r, ""))...); c.isKept {
				b.keepResources("2")
			}
			due := func() string {
				pair := cib.NodeState(b.doc, "2").FindElement(".//nvpair[@name='" + ophistory.UnfencingDueAttribute + "']")
				if pair == nil {
					return ""
				}
				return cib.PairValue(pair)
			}
			g := fenceThenStart()
			g.Synapses[0].Actions[0].Attrs = []value.Attr{{Name: "CRM_meta_stonith_action", Value: fence.On}, {Name: "CRM_meta_digests_secure", Value: "san:new,"}}
			b.graphs = append(b.graphs, g)
			b.change(cib.Op{Kind: cib.Modify, XML: fabricDevice})
			job := ""
			for _, f := range b.fenced {
				job = map[bool]string{true: "check", false: "on"}[f.Request.CheckOnly]
				b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Devices: []string{"san"}, Unchanged: f.Request.CheckOnly, IsUnprepared: c.isUnprepared}))
				b.do(b.c.Ended(b.now, f.Seq, fence.Ended{OK: true}))
			}
			if job != c.wantJob || due() != c.wantDue {
				t.Errorf("job = %q and due = %q, want %q and %q", job, due(), c.wantJob, c.wantDue)
			}
			b.do(b.c.Proven(b.now, b.begins(FenceRequest{ID: "a", Target: "n2", Action: fence.On}).Seq, fence.Proven{Devices: []string{"san"}}))
			if isOutdated := fence.IsUnfencingOutdated(b.doc, "n2", "san:new,"); due() != "" || isOutdated {
				t.Errorf("due = %q and outdated = %t after an administrator's unfencing, want neither", due(), isOutdated)
			}
		})
	}
}
