package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// The result of a lost DC's order is recorded once, unless a newer daemon has replaced the fenced one.
func TestFenced_PreventsSecondFencing(t *testing.T) {
	for name, c := range map[string]struct {
		struck uint64
		member Node
		want   bool
	}{
		"the lost daemon":   {10, lost(2), true},
		"an earlier daemon": {9, lost(2), false},
		"the node is back, and has not been admitted": {10, Node{ID: 2, Name: "n2", Online: true, Incarnation: 11}, true},
	} {
		b, f := newFenceBed(t, fenceThenStart())
		b.do(b.c.View(b.now, view(3, node(1), c.member)))
		w := FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, TargetIncarnation: c.struck}}
		b.do(b.c.Fenced(b.now, w))
		if got := cib.NodeState(b.doc, "2").SelectAttrValue("fenced", "") != ""; got != c.want {
			t.Errorf("%s: marked as fenced = %v, want %v", name, got, c.want)
		}
		if c.want && b.stopped != f.Seq {
			t.Errorf("%s: the plan in progress was not stopped", name)
		}
		records := len(fence.Records(b.doc))
		b.do(b.c.Fenced(b.now, w))
		if len(fence.Records(b.doc)) != records {
			t.Errorf("%s: the same result was recorded twice", name)
		}
	}
}

// A node that was only cut off keeps its daemon. Once it has been unfenced, the old result no longer shows that it is down.
func TestFenced_IgnoresResultFromBeforeUnfencing(t *testing.T) {
	for _, c := range []struct {
		device, seen string
		want         bool
	}{{"san", "", false}, {"san", "first", false}, {"san", "second", true}, {"bmc", "", true}} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(cib.Op{Kind: cib.Modify, XML: fabricDevice})
		for _, id := range []string{"first", "second"} {
			r := fence.Record{ID: id, Target: "n2", Action: fence.On, State: fence.Success, Device: "san"}
			b.change(fence.Append(b.doc, fence.Chain(r, fence.LastHash(fence.Records(b.doc))))...)
		}
		b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Off, LastUnfencing: c.seen,
			Proven: fence.Proven{Proof: "p", Devices: []string{c.device}, TargetIncarnation: node(2).Incarnation}}))
		if got := WasFenced(b.doc, "2", node(2).Incarnation); got != c.want {
			t.Errorf("result of %s after the unfencing %q: marked as fenced = %t, want %t", c.device, c.seen, got, c.want)
		}
	}
}

// A node that is in the CIB but no longer in the nodelist is not a remote node. The state of an unconfigured remote node
// would be deleted, and every transition would then fence the node again.
func TestProven_MarksNodeOutsideNodelist(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.View(b.now, view(3, node(1))))
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p"}))
	state := cib.NodeState(b.doc, "2")
	if state == nil || cib.IsRemoteState(state) || cib.NodeName(state) != "n2" || cib.Value(state, "expected") != "down" {
		t.Errorf("status = %s, want that the cluster node n2 is down", cib.Print(b.doc.Find("status")))
	}
}

// An SBD proof arrives so long after the reset message that the node may have booted again. The proof does not cover
// the new daemon, even if that daemon is lost too.
func TestProven_DiskProofDoesNotCoverRebootedNode(t *testing.T) {
	fresh := node(2)
	fresh.Incarnation = 20
	for _, c := range []struct {
		agent  string
		reboot bool
		struck uint64
		again  bool // the node is lost again
		want   bool
	}{
		{"fence_sbd", true, 0, false, false},
		{"fence_sbd", true, 0, true, false},
		{"fence_sbd", false, 0, false, false},
		{"fence_sbd", false, 0, true, false},
		{"fence_sbd", false, 20, false, true}, // the reset message was meant for the new daemon
		{"fence_sbd", true, 10, true, false},
		{"fence_ipmilan", true, 0, false, true},
		{"fence_ipmilan", false, 0, false, true},
	} {
		b, f := newFenceBed(t, fenceThenStart())
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="` + c.agent + `"/></resources>`})
		b.do(b.c.View(b.now, view(3, node(1), fresh)))
		if c.again {
			b.do(b.c.View(b.now, view(4, node(1), lost(2))))
		}
		b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d"}, Rebooted: c.reboot, TargetIncarnation: c.struck}))
		if got := WasFenced(b.doc, "2", 20); got != c.want {
			t.Errorf("%+v: WasFenced() = %v, want %v", c, got, c.want)
		}
		if len(fence.Records(b.doc)) != 1 {
			t.Errorf("%+v: want exactly one fencing record", c)
		}
	}
}

// The fencing of a lost node is cancelled when the node rejoins, unless an administrator requested it.
func TestFencing_CancelledWhenTargetRejoins(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.View(b.now, view(3, node(1), node(2))))
	if b.spared != f.Seq {
		t.Fatal("the fencing of the rejoined node was not cancelled")
	}
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{Spared: true}))
	if len(fence.Records(b.doc)) != 0 || len(fence.Pending(b.doc)) != 0 {
		t.Error("the cancelled fencing appears in the history")
	}
	b.spared = 0
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
	back := node(2)
	back.Since = 4
	b.do(b.c.View(b.now, view(4, node(1), back)))
	if b.spared != 0 {
		t.Error("fencing that an administrator requested was cancelled")
	}
}

// A member may send its result to the new DC before that DC has installed the view.
func TestFenced_AcceptsResultBeforeView(t *testing.T) {
	b := newTestBed(t)
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "true", "crmd", "online", "incarnation", "10-0")))
	b.do(b.c.View(b.now, View{Number: 1, Self: 1, Nodes: []Node{node(1), node(2), node(3)}}))
	b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, TargetIncarnation: 10}}))
	b.do(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
	if !WasFenced(b.doc, "2", 10) {
		t.Fatal("the result that arrived before the view was dropped")
	}
}

// The former DC was the target of the fencing. The request is resent to the next DC, which knows the result but has not
// stored it in the CIB yet.
func TestRequestFencing_RepeatedRequestWaitsForStoredProof(t *testing.T) {
	b := newTestBed(t)
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "true", "crmd", "online", "incarnation", "10-0")))
	w := FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, TargetIncarnation: 10}}
	b.do(b.c.Fenced(b.now, w))
	b.hold = true
	b.do(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: true}))
	b.do(b.c.Fenced(b.now, w))
	if _, answered := b.answers["a"]; answered || len(b.fenced) != 0 {
		t.Fatalf("before the proof is stored: %d fencings, answered = %v, want 0 and false", len(b.fenced), answered)
	}
	b.hold = false
	for _, submit := range b.held {
		b.do([]Effect{submit})
	}
	if text, answered := b.answers["a"]; !answered || text != "" || len(b.fenced) != 0 || len(fence.Records(b.doc)) != 1 {
		t.Errorf("answered = %v with %q, %d fencings, %d records; want success, 0 and 1", answered, text, len(b.fenced), len(fence.Records(b.doc)))
	}
}

// A partition without quorum fences its own members under no-quorum-policy=fence. That reason ends when quorum returns.
func TestFencing_OfMemberIsCancelledWhenQuorumReturns(t *testing.T) {
	for _, tc := range []struct{ before, after, wantCancelled bool }{{false, true, true}, {false, false, false}, {true, true, false}} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		b.graphs = append(b.graphs, fenceThenStart())
		first, second := view(2, node(1), node(2), lost(3)), view(3, node(1), node(2), node(3))
		first.Quorate, second.Quorate = tc.before, tc.after
		b.do(b.c.View(b.now, first))
		b.now = b.now.Add(5 * time.Second)
		b.do(b.c.Tick(b.now))
		if len(b.fenced) != 1 {
			t.Fatalf("%+v: fencing requests = %+v, want one", tc, b.fenced)
		}
		b.do(b.c.View(b.now, second))
		if got := b.spared == b.fenced[0].Seq; got != tc.wantCancelled {
			t.Errorf("%+v: cancelled = %t", tc, got)
		}
	}
}

// The DC was fenced before it had recorded its own join. Its result counts once the next DC has recorded that daemon as lost.
func TestFenced_ResultWaitsForUnrecordedMembership(t *testing.T) {
	b := newTestBed(t)
	b.change(markFenced(b.doc, "2", "n2", "10-5", "", nil)...)
	b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Off, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, TargetIncarnation: 11}}))
	n := lost(2)
	n.Unrecorded = Membership{11, 7}
	b.do(b.c.View(b.now, view(8, node(1), n)))
	if !WasFenced(b.doc, "2", 11) {
		t.Errorf("state = %s, want that daemon 11 is fenced", cib.Print(cib.NodeState(b.doc, "2")))
	}
}

// An earlier DC's reboot powers the node on again, so it does not fulfil a request to power the node off.
func TestFenced_RebootDoesNotEndRequestedPowerOff(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	b.do(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Off}))
	b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Reboot,
		Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, SwitchOn: []string{"d"}, TargetIncarnation: node(2).Incarnation}}))
	if _, answered := b.answers["a"]; answered || len(b.fenced) != 1 {
		t.Errorf("answered = %t with %d plans, want no response, and only the plan of the request", answered, len(b.fenced))
	}
}
