package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

var deviceProof = fence.Proven{Proof: "off verified by status", Devices: []string{"d"}, Delegate: "n1"}

// newRequestBed returns a test bed with three members and a fence device that also lists the host "old".
func newRequestBed(t *testing.T) *testBed {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="fence_x"><instance_attributes id="d-i">` +
		`<nvpair id="d-l" name="pcmk_host_list" value="n1 n2 n3 old"/></instance_attributes></primitive></resources>`})
	return b
}

// begins submits a request that must start a fencing.
func (b *testBed) begins(req FenceRequest) Fence {
	b.t.Helper()
	begun := b.fences(b.c.RequestFencing(b.now, req))
	if len(begun) != 1 {
		b.t.Fatalf("Asked(%+v) began %d fencings, want 1; responses: %q", req, len(begun), b.answers)
	}
	return begun[0]
}

// answersAtOnce submits a request that must not start a fencing. want is part of the error, or "" for success.
func (b *testBed) answersAtOnce(req FenceRequest, want string) {
	b.t.Helper()
	begun := b.fences(b.c.RequestFencing(b.now, req))
	got, answered := b.answers[req.ID]
	if len(begun) > 0 || !answered || !strings.Contains(got, want) || (got == "") != (want == "") {
		b.t.Errorf("Asked(%+v) began %d fencings and responded %q (%t), want none and %q", req, len(begun), got, answered, want)
	}
}

func (b *testBed) succeeds(f Fence) []Fence {
	b.do(b.c.Proven(b.now, f.Seq, deviceProof))
	return b.fences(b.c.Ended(b.now, f.Seq, fence.Ended{OK: true}))
}

func TestRequestFencing_ExternalHostIsOnlyRecorded(t *testing.T) {
	b := newRequestBed(t)
	b.answersAtOnce(FenceRequest{ID: "typo", Target: "nod2", Action: fence.Off}, "no fence device lists")
	b.answersAtOnce(FenceRequest{ID: "confirm", Target: "old", Action: fence.Off, Confirm: true}, "there is no node")
	f := b.begins(FenceRequest{ID: "a", Target: "old", Action: fence.Off, TimeoutMS: 7000, NoDelay: true})
	if r := f.Request; !r.External || r.TimeoutMS != 7000 || !r.NoDelay {
		t.Errorf("request = %+v, want an external one with the timeout and without delays", r)
	}
	b.succeeds(f)
	if _, found := fence.LastSuccess(b.doc, "old"); !found || len(cib.NodeStates(b.doc)) != 3 {
		t.Errorf("recorded = %t with %d node states, want true with 3", found, len(cib.NodeStates(b.doc)))
	}
	if r := b.begins(FenceRequest{ID: "b", Target: "N2", Action: fence.Off}).Request; r.External || r.Target != "n2" {
		t.Errorf("request for N2 = %+v, want one for the member n2", r)
	}
}

func TestRequestFencing_ToleranceCoversOnlyTheSameRecentAction(t *testing.T) {
	b := newRequestBed(t)
	b.succeeds(b.begins(FenceRequest{ID: "a", Target: "old", Action: fence.Off, ToleranceMS: 60000}))
	b.now = b.now.Add(30 * time.Second)
	b.answersAtOnce(FenceRequest{ID: "b", Target: "old", Action: fence.Off, ToleranceMS: 60000}, "")
	b.succeeds(b.begins(FenceRequest{ID: "c", Target: "old", Action: fence.Off, ToleranceMS: 20000}))
	b.now = b.now.Add(time.Second)
	b.succeeds(b.begins(FenceRequest{ID: "d", Target: "old", Action: fence.On, ToleranceMS: 60000}))
	b.now = b.now.Add(time.Second)
	b.succeeds(b.begins(FenceRequest{ID: "e", Target: "old", Action: fence.Off, ToleranceMS: 60000}))
	b.begins(FenceRequest{ID: "f", Target: "old", Action: fence.Off})
}

func TestRequestFencing_ToleranceDoesNotCoverANodeThatIsLostAgain(t *testing.T) {
	b := newRequestBed(t)
	b.succeeds(b.begins(FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
	rebooted := node(2)
	rebooted.Incarnation++
	b.do(b.c.View(b.now, view(2, node(1), rebooted, node(3))))
	b.do(b.c.View(b.now, view(3, node(1), lost(2), node(3))))
	b.begins(FenceRequest{ID: "b", Target: "n2", Action: fence.Reboot, ToleranceMS: 60000})
}

func TestRequestFencing_OffIsNotFulfilledByAReboot(t *testing.T) {
	b := newRequestBed(t)
	reboot := b.begins(FenceRequest{ID: "reboot", Target: "n2", Action: fence.Reboot})
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "off", Target: "n2", Action: fence.Off}))
	next := b.succeeds(reboot)
	if _, answered := b.answers["off"]; answered || len(next) != 1 || next[0].Request.Action != fence.Off {
		t.Fatalf("after the reboot: responses %q and fencings %+v, want one that powers off", b.answers, next)
	}
}

func TestRequestFencing_UnfencingNeverOverlapsFencing(t *testing.T) {
	b := newRequestBed(t)
	on := b.begins(FenceRequest{ID: "on", Target: "n2", Action: fence.On})
	if early := b.fences(b.c.RequestFencing(b.now, FenceRequest{ID: "off", Target: "n2", Action: fence.Off})); len(early) > 0 {
		t.Fatalf("fencing began during the unfencing: %+v", early)
	}
	if next := b.succeeds(on); len(next) != 1 || next[0].Request.Action != fence.Off {
		t.Fatalf("after the unfencing: %+v, want one fencing that powers off", next)
	}
	if text := string(b.doc.Bytes()); strings.Contains(text, "#node-unfenced") {
		t.Error("a requested unfencing set #node-unfenced without the digests of the devices")
	}
	b.answersAtOnce(FenceRequest{ID: "again", Target: "n2", Action: fence.On}, "is being fenced")
}

func TestRequestFencing_MemberIsNotUnfencedIfAnotherPartitionMayHaveFencedIt(t *testing.T) {
	b := newRequestBed(t)
	b.do(b.c.View(b.now, view(2, node(1), node(2), lost(3))))
	b.answersAtOnce(FenceRequest{ID: "a", Target: "n1", Action: fence.On}, "n3 is lost")
	alone := view(3, node(1), lost(2), lost(3))
	alone.Quorate = false
	b.do(b.c.View(b.now, alone))
	b.answersAtOnce(FenceRequest{ID: "b", Target: "n1", Action: fence.On}, "no quorum")
	b.begins(FenceRequest{ID: "c", Target: "n2", Action: fence.On})
	b.answersAtOnce(FenceRequest{ID: "d", Target: "n2", Action: fence.Off, Confirm: true}, "is being unfenced")
}

// This DC has missed the result of its job. The CIB of the partition that has received it arrives later.
func TestRequestFencing_EndsIfAnotherDCHasRebootedTarget(t *testing.T) {
	for name, c := range map[string]struct {
		fenced string
		want   bool
	}{"the same daemon": {node(3).membershipID(), true}, "an earlier daemon": {"9-0", false}} {
		b := newRequestBed(t)
		f := b.begins(FenceRequest{ID: "r", Target: "n3", Action: fence.Reboot})
		record := fence.Record{ID: "other", Target: "n3", Action: fence.Reboot, State: fence.Success}
		b.change(append(fence.Append(b.doc, fence.Chain(record, "")), cib.ModifyStatus(cib.NewElement("node_state", "id", "3", "fenced", c.fenced)))...)
		if (b.spared == f.Seq) != c.want || len(b.answers) > 0 {
			t.Fatalf("%s: spared plan = %d and responses = %q, want plan %d spared: %t, and no response yet", name, b.spared, b.answers, f.Seq, c.want)
		}
		again := b.fences(b.c.Ended(b.now, f.Seq, fence.Ended{Spared: true}))
		if failure, answered := b.answers["r"]; answered != c.want || failure != "" || (len(again) == 0) != c.want {
			t.Errorf("%s: responses = %q and %d new fencings, want a success instead of a fencing: %t", name, b.answers, len(again), c.want)
		}
	}
}

// The scheduler's unfencing and the first request are both in progress. The loop covers the random order of a map.
func TestRequestFencing_JoinsFencingDuringUnfencing(t *testing.T) {
	for range 100 {
		b := newRequestBed(t)
		g := fenceThenStart()
		g.Synapses[0].Actions[0].Attrs = []value.Attr{{Name: "CRM_meta_stonith_action", Value: fence.On}}
		b.graphs = append(b.graphs, g)
		b.change(cib.Op{Kind: cib.Modify, XML: fabricDevice})
		b.begins(FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot})
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "b", Target: "n2", Action: fence.Reboot}))
		var got []string
		for _, f := range b.fenced {
			got = append(got, f.Request.Action)
		}
		if want := []string{fence.On, fence.Reboot}; !slices.Equal(got, want) {
			t.Fatalf("plans after two requests to reboot n2 = %q, want %q", got, want)
		}
	}
}
