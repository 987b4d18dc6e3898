package controller

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/fence"
)

func TestController_FencingWaitsAsTheMembershipRequires(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	target := lost(2)
	target.FenceAfter, target.LeaseEnd = b.now.Add(time.Second), b.now.Add(2*time.Second)
	b.graphs = []*graph.Graph{fenceThenStart()}
	b.do(b.c.View(b.now, view(2, node(1), target)))
	if len(b.fenced) != 1 || b.fenced[0].Request.NotBefore != target.FenceAfter || b.fenced[0].Request.LeaseEnd != target.LeaseEnd {
		t.Errorf("fencings = %+v, want one with the deadlines of %+v", b.fenced, target)
	}
}

func setOptions(nvpairs string) cib.Op {
	return cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="cib-bootstrap-options">` + nvpairs + `</cluster_property_set></crm_config>`}
}

func TestController_WatchdogWait(t *testing.T) {
	const unseen = -1
	for _, tc := range []struct {
		name           string
		member, target int // announced watchdog timeouts in ms
		earlier        fence.Watchdogs
		want           int64
	}{
		{"target has a watchdog", 3000, 3000, nil, 6000},
		{"target has no watchdog", 3000, 0, nil, 0},
		{"cold start", 3000, unseen, nil, 6000},
		{"cold start, target had a watchdog", 3000, unseen, fence.Watchdogs{"n2": 3000}, 6000},
		{"cold start, target had no watchdog", 3000, unseen, fence.Watchdogs{"n2": 0}, 0},
		{"cold start, target had a slow watchdog", 3000, unseen, fence.Watchdogs{"n2": 6000}, 0},
		{"cold start, member has no watchdog", 0, unseen, nil, 0},
	} {
		b := newTestBed(t)
		b.c.cfg.EarlierWatchdogs = tc.earlier
		b.do(b.c.View(b.now, view(1, node(1), lost(2))))
		ops := []cib.Op{setOptions(`<nvpair id="w" name="stonith-watchdog-timeout" value="6s"/>`),
			cib.ModifyStatus(cib.NewElement("node_state", "id", "1", "watchdog", fmt.Sprint(tc.member)))}
		if tc.target != unseen {
			ops = append(ops, cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "watchdog", fmt.Sprint(tc.target))))
		}
		b.change(ops...)
		if got := b.c.fencing.watchdogWaitMS(b.now, "n2"); got != tc.want {
			t.Errorf("%s: watchdogWaitMS() = %d, want %d", tc.name, got, tc.want)
		}
		b.c.view.Quorate = false
		if got := b.c.fencing.watchdogWaitMS(b.now, "n2"); got != 0 {
			t.Errorf("%s: watchdogWaitMS() without quorum = %d, want 0", tc.name, got)
		}
	}
}

func TestController_RepeatedRequestDoesNotFenceReturnedNode(t *testing.T) {
	for _, again := range []bool{true, false} {
		b, f := newFenceBed(t, fenceThenStart())
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: again}))
		returned := node(2)
		returned.Incarnation++
		spared := false
		for _, e := range b.c.View(b.now, view(3, node(1), returned)) {
			if s, ok := e.(Spare); ok && s.Seq == f.Seq {
				spared = true
			}
		}
		if spared != again {
			t.Errorf("Again=%t: spared = %t, want %t", again, spared, again)
		}
	}
}

// The fencing is cancelled because the target has rejoined, but the controller has not received the new view yet.
func TestController_SparedNodeIsNotFencedFromStaleView(t *testing.T) {
	fences := func() *graph.Graph {
		g := starts("2")
		a := g.Synapses[0].Actions[0]
		a.Kind, a.Operation, a.Rsc = graph.Cluster, graph.Fence, nil
		return g
	}
	b := newTestBed(t, fences(), fences(), fences())
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2" uname="n2" in_ccm="false" expected="member"/></status>`})
	b.do(b.c.View(b.now, view(1, node(1), Node{ID: 2, Name: "n2"})))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: true}))
	b.do(b.c.Ended(b.now, b.fenced[0].Seq, fence.Ended{Spared: true}))
	if len(b.fenced) != 1 || b.answers["a"] != outcomeUnknown {
		t.Fatalf("got %d plans and the response %q, want 1 and %q", len(b.fenced), b.answers["a"], outcomeUnknown)
	}
	b.now = b.now.Add(fenceRetry)
	b.do(b.c.Tick(b.now))
	if len(b.fenced) != 2 {
		t.Errorf("plans after the pause for a node that stays away = %d, want 2", len(b.fenced))
	}
}

var abortedPlan = fence.Ended{Spared: true, Aborted: true, Failures: []string{"lost again"}}

// A retry delay would cancel out the tie delay of the other node.
func TestFencing_TargetLostAgainIsFencedWithoutRetryDelay(t *testing.T) {
	for _, ended := range []fence.Ended{{Spared: true}, abortedPlan} {
		b, f := newFenceBed(t, fenceThenStart())
		target := lost(2)
		target.LastView = 3
		b.graphs = append(b.graphs, fenceThenStart(), fenceThenStart())
		b.do(b.c.View(b.now, view(4, node(1), target)))
		if again := b.fences(b.c.Ended(b.now, f.Seq, ended)); len(again) != 1 {
			t.Errorf("after %+v: %d plans began at once, want 1", ended, len(again))
		}
		if recorded := len(fence.Records(b.doc)) > 0; recorded != ended.Aborted {
			t.Errorf("after %+v: attempt is in the history = %v, want %v", ended, recorded, ended.Aborted)
		}
	}
}

// The DC may be the isolated node. It must not repeat the request against a member of the majority.
func TestRequestFencing_AbortedRequestIsNotRepeated(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
	alone := view(4, node(1), lost(2))
	alone.Quorate = false
	b.do(b.c.View(b.now, alone))
	b.do(b.c.Ended(b.now, b.fenced[0].Seq, abortedPlan))
	if len(b.fenced) != 1 || b.answers["a"] != "lost again" {
		t.Errorf("got %d plans and the response %q, want 1 and %q", len(b.fenced), b.answers["a"], "lost again")
	}
}

// A resource has failed to stop on every node. The DC is fenced last, and no member would be left to power on the others.
func TestController_OwnFencingWaitsUntilOthersArePoweredOn(t *testing.T) {
	fenceSelf := func() *graph.Graph {
		a := &graph.Action{ID: 1, Kind: graph.Cluster, Operation: graph.Fence, Key: "stonith-n1-reboot", Node: "n1", NodeID: "1"}
		return &graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{a}}}}
	}
	for _, refused := range []bool{false, true} {
		b, f := newFenceBed(t, fenceThenStart())
		b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d"}, SwitchOn: []string{"d"}}))
		b.graphs = []*graph.Graph{fenceSelf(), fenceSelf(), fenceSelf(), fenceSelf()}
		state := cib.NewElement("node_state", "id", "1")
		state.AddChild(cib.NewTransient("1", cib.NewTransientPair("1", "terminate", "true")))
		b.change(cib.ModifyStatus(state))
		if refused {
			b.do(b.c.Ended(b.now, f.Seq, fence.Ended{OK: true, Unfinished: true}))
			b.now = b.now.Add(retryDelay)
			b.do(b.c.Tick(b.now))
		}
		last := b.fenced[len(b.fenced)-1]
		if slices.ContainsFunc(b.fenced, func(f Fence) bool { return f.Request.Target == "n1" }) {
			t.Fatalf("refused=%t: the DC's fencing began while n2 was still off", refused)
		}
		if began := b.fences(b.c.Ended(b.now, last.Seq, fence.Ended{OK: true})); len(began) != 1 || began[0].Request.Target != "n1" {
			t.Errorf("refused=%t: after the on action, %d fencings began, want that of n1", refused, len(began))
		}
	}
}
