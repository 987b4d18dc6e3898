package controller

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// fenceThenStart returns a graph that fences node 2 and then starts r on node 1.
func fenceThenStart() *graph.Graph {
	g := starts("1")
	g.Synapses[0].Actions[0].ID = 2
	g.Synapses[0].Inputs = []int{1}
	f := &graph.Action{ID: 1, Kind: graph.Cluster, Operation: "stonith", Key: "stonith-n2-reboot", Node: "n2", NodeID: "2",
		Attrs: []value.Attr{{Name: "CRM_meta_priority_fencing_delay", Value: "15"}, {Name: "CRM_meta_stonith_action", Value: "reboot"}}}
	g.Synapses = append([]*graph.Synapse{{ID: 9, Actions: []*graph.Action{f}}}, g.Synapses...)
	return g
}

// newFenceBed returns a test bed in which node 2 is lost, and the Fence effect for that node.
func newFenceBed(t *testing.T, graphs ...*graph.Graph) (*testBed, Fence) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.graphs = graphs
	f := b.fences(b.c.View(b.now, view(2, node(1), lost(2))))
	if len(f) != 1 {
		t.Fatal("no fencing was begun")
	}
	return b, f[0]
}

func lost(id uint32) Node {
	n := node(id)
	n.Online, n.Incarnation = false, 0
	return n
}

// fences performs effects and returns all Fence effects that result, directly or indirectly.
func (b *testBed) fences(effects []Effect) []Fence {
	b.t.Helper()
	before := len(b.fenced)
	b.do(effects)
	return b.fenced[before:]
}

func TestFencing_RecoveryWaitsForStoredProof(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	if len(b.sent) != 0 || f.Request.Target != "n2" || f.Request.Action != fence.Reboot || f.Request.DelayMS != 15000 {
		t.Fatalf("request = %+v, sent %v; want a reboot of n2 delayed by 15s, and no action", f.Request, b.sent)
	}
	b.hold = true
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "off verified by status", Devices: []string{"d"}, Delegate: "n1"}))
	if len(b.sent) != 0 {
		t.Fatal("recovered before the proof was stored")
	}
	held := b.held[len(b.held)-1]
	b.hold = false
	b.graphs = []*graph.Graph{starts("1")}
	b.change(held.Request.Ops...)
	b.do(b.c.Submitted(b.now, held.Seq, nil))
	if len(b.sent) != 1 {
		t.Fatal("not recovered after the proof", b.sent)
	}
	state := cib.NodeState(b.doc, "2")
	if state.SelectAttrValue("expected", "") != "down" || state.SelectElement("lrm") != nil {
		t.Error("the node's state was not cleared")
	}
	if list := fence.Records(b.doc); len(list) != 1 || list[0].State != fence.Success || fence.Verify(list) != nil {
		t.Errorf("records = %+v, want one valid success", list)
	}
}

// A clean departure is recorded in the ledger, because it is the proof that allows other nodes to start the node's
// resources.
func TestFencing_RecordsCleanDeparture(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	gone := lost(2)
	gone.Left = true
	b.do(b.c.View(b.now, view(2, node(1), gone)))
	b.do(b.c.View(b.now, view(3, node(1), gone)))
	list := fence.Records(b.doc)
	if len(list) != 1 || list[0].Action != fence.Leave || list[0].Target != "n2" || fence.Verify(list) != nil {
		t.Errorf("records = %+v, want one valid departure of n2", list)
	}
	if len(fence.History(b.doc)) != 0 {
		t.Error("the fencing history shows a clean departure")
	}
}

// A departure record is valid only in its view and is rejected afterwards. The next record must not be chained to it.
func TestFencing_DoesNotChainToUnstoredDeparture(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "3", "uname", "n3", "in_ccm", "true", "crmd", "online")))
	b.hold = true
	gone := lost(3)
	gone.Left = true
	b.do(b.c.View(b.now, view(3, node(1), lost(2), gone)))
	left := len(b.held)
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{Failures: []string{"it refuses"}}))
	if left == 0 || len(b.held) == left {
		t.Fatalf("got %d submits for the departure and %d for the failure, want at least one each", left, len(b.held)-left)
	}
	b.hold = false
	for _, failed := range b.held[left:] {
		b.change(failed.Request.Ops...)
	}
	if list := fence.Records(b.doc); len(list) != 1 || list[0].Prev != "" {
		t.Errorf("records = %+v, want one without a predecessor", list)
	}
}

// The hash chain continues from the node's ledger, even if the CIB is new.
func TestFencing_ChainContinuesFromLedger(t *testing.T) {
	b, _ := newFenceBed(t, fenceThenStart())
	b.c.cfg.LastRecord = "earlier"
	b.do(b.c.Ended(b.now, b.fenced[0].Seq, fence.Ended{Failures: []string{"no route"}}))
	if list := fence.Records(b.doc); len(list) != 1 || list[0].Prev != "earlier" {
		t.Errorf("records = %+v, want one chained to the ledger", list)
	}
}

// A request joins a fencing in progress. A request that is resent after a change of the DC does not fence the node
// twice.
func TestRequestFencing_DuplicateRequestsFenceOnce(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot}))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "b", Target: "n2", Action: fence.Reboot, Repeated: true}))
	if len(b.fenced) != 1 {
		t.Fatal("a second fencing began while the first was in progress")
	}
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p"}))
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{OK: true}))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "c", Target: "n2", Action: fence.Reboot, Repeated: true}))
	for _, id := range []string{"a", "b", "c"} {
		if got, ok := b.answers[id]; !ok || got != "" {
			t.Errorf("request %s: response %q, answered = %v; want success", id, got, ok)
		}
	}
	if len(b.fenced) != 1 {
		t.Error("the repeated request fenced the node again")
	}
}

func TestController_RepeatedRequestIgnoresEarlierFencing(t *testing.T) {
	for _, target := range []Node{lost(2), node(2)} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(2, node(1), target)))
		// In this CIB, the target was fenced once, rejoined, and was then lost again.
		b.hold = true
		b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "false", "crmd", "offline",
			"expected", "member", "incarnation", "10-0", "fenced", "7-1")))
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: true}))
		if text, answered := b.answers["a"]; answered && text == "" {
			t.Errorf("target online = %v: the request succeeded without a fencing", target.Online)
		}
	}
}

// The DC changes after the target of a reboot was powered off. The new DC only powers it on.
func TestFencing_NextDCCompletesReboot(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d", "e"}, SwitchOn: []string{"d", "e"}}))
	notDC := view(3, node(1), lost(2))
	notDC.DC = false
	b.do(b.c.View(b.now, notDC))
	began := b.fences(b.c.View(b.now, view(4, node(1), lost(2))))
	if len(began) != 1 || len(began[0].Request.SwitchOn) != 2 || began[0].Request.Target != "n2" {
		t.Fatalf("fencing = %+v, want one that powers n2 on with two devices", began)
	}
	// Members that do not know the new DC yet refuse the order, which does not count as an attempt.
	b.do(b.c.Ended(b.now, began[0].Seq, fence.Ended{OK: true, Unfinished: true}))
	if len(b.fenced) != 2 {
		t.Fatal("the refused order was retried without a delay")
	}
	b.now = b.now.Add(retryDelay)
	again := b.fences(b.c.Tick(b.now))
	if len(again) != 1 {
		t.Fatal("the refused order was not retried")
	}
	b.do(b.c.Ended(b.now, again[0].Seq, fence.Ended{OK: true}))
	b.now = b.now.Add(time.Minute)
	if len(b.fences(b.c.Tick(b.now))) != 0 || cib.NodeState(b.doc, "2").SelectAttrValue(cib.SwitchOnAttr, "x") != "" {
		t.Error("the node was powered on again, or is still marked to be powered on")
	}
	if list := fence.Records(b.doc); len(list) != 1 {
		t.Errorf("records = %+v, want one", list)
	}
}

// The loss of the target changes the view while its two feeds are being switched on. It boots on the first one, and a node that
// has rejoined is not powered on, so the second one must follow as soon as the view is open.
func TestFencing_NewViewResumesRefusedSwitchOn(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d", "e"}, SwitchOn: []string{"d", "e"}}))
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{OK: true, Unfinished: true}))
	b.do(b.c.View(b.now, view(4, node(1), lost(2))))
	if got := b.fenced[len(b.fenced)-1].Request.SwitchOn; !slices.Equal(got, []string{"d", "e"}) {
		t.Errorf("the last plan switches on %q, want both devices", got)
	}
}

// The DC does not take over a reboot that is still in progress, or one whose target has already rejoined.
func TestFencing_FinishedRebootIsNotTakenOver(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d"}, SwitchOn: []string{"d"}}))
	b.do(b.c.View(b.now, view(3, node(1), lost(2))))
	if len(b.fenced) != 1 {
		t.Fatal("a second plan was started to power the node on")
	}
	notDC := view(4, node(1), lost(2))
	notDC.DC = false
	b.do(b.c.View(b.now, notDC))
	fresh := node(2)
	fresh.Incarnation++
	b.do(b.c.View(b.now, view(5, node(1), fresh)))
	if len(b.fenced) != 1 || cib.NodeState(b.doc, "2").SelectAttrValue(cib.SwitchOnAttr, "x") != "" {
		t.Error("a running node was powered on, or is still marked to be powered on")
	}
}

func TestFencing_RecordsPendingOperation(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	list := fence.Pending(b.doc)
	if len(list) != 1 || list[0].Target != "n2" || list[0].Action != fence.Reboot || list[0].Origin != "n1" || len(fence.Records(b.doc)) != 0 {
		t.Fatalf("pending records = %+v, want one reboot of n2 from n1 and no completed record", list)
	}
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{Failures: []string{"no route"}}))
	if list := fence.Pending(b.doc); len(list) != 0 {
		t.Errorf("pending records after the failure = %+v, want none", list)
	}
	b.change(fence.MarkPending(fence.Record{ID: "other-1", Target: "n9", Action: fence.Off}))
	b.now = b.now.Add(fenceRetry)
	b.do(b.c.Tick(b.now))
	if list := fence.Pending(b.doc); len(list) > 0 && list[0].Target == "n9" {
		t.Error("the pending record of a lost DC was not removed")
	}
}

// A partition without quorum may fence its own members, but only while they remain members.
func TestFencing_MembersAreFencedWithoutQuorum(t *testing.T) {
	for _, c := range []struct {
		name                     string
		quorate, online, ignores bool
		member                   bool
	}{
		{name: "a member", online: true, member: true},
		{name: "with a quorum", online: true, quorate: true},
		{name: "a lost node"},
		{name: "a member with no-quorum-policy=ignore", online: true, ignores: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestBed(t)
			if c.ignores {
				b.change(cib.Op{Kind: cib.Modify,
					XML: `<crm_config><cluster_property_set id="o"><nvpair id="p" name="no-quorum-policy" value="ignore"/>` +
						`</cluster_property_set></crm_config>`})
			}
			b.do(b.c.View(b.now, view(1, node(1), node(2), node(3), node(4))))
			b.graphs = []*graph.Graph{fenceThenStart()}
			target := node(2)
			if !c.online {
				target = lost(2)
			}
			v := view(2, node(1), target, lost(3), lost(4))
			v.Quorate = c.quorate
			f := b.fences(b.c.View(b.now, v))
			if len(f) != 1 || f[0].Request.Member != c.member || f[0].Request.Quorate != c.quorate {
				t.Fatalf("fencing = %+v, want one with Member = %t and Quorate = %t", f, c.member, c.quorate)
			}
			if !c.member {
				return
			}
			v.Number, v.Nodes[1] = 3, lost(2)
			b.do(b.c.View(b.now, v))
			if b.stopped != f[0].Seq {
				t.Error("fencing continues although the target is no longer a member")
			}
		})
	}
}

// Plans are informed about members that have left, or that restarted without missing a view. In both cases the member
// has lost its fencing orders.
func TestFencing_ReportsLostMembersToPlans(t *testing.T) {
	for name, tc := range map[string]struct {
		third   Node
		quorate bool
		want    bool
	}{
		"nothing":        {node(3), true, false},
		"gone":           {lost(3), true, true},
		"another daemon": {Node{ID: 3, Name: "n3", Online: true, Incarnation: 77}, true, true},
		"no quorum":      {lost(3), false, false},
	} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		b.graphs = []*graph.Graph{fenceThenStart()}
		f := b.fences(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
		if len(f) != 1 {
			t.Fatalf("%s: %d fencings began, want 1", name, len(f))
		}
		b.lost = nil
		next := view(3, node(1), lost(2), tc.third)
		next.Quorate = tc.quorate
		b.do(b.c.View(b.now, next))
		var want []Lost
		if tc.want {
			want = []Lost{{Seq: f[0].Seq, Nodes: []uint32{3}}}
		}
		if !reflect.DeepEqual(b.lost, want) {
			t.Errorf("%s: Lost effects = %+v, want %+v", name, b.lost, want)
		}
	}
}

// A fencing that is cancelled because the node rejoined starts again if an administrator has requested it in the
// meantime.
func TestRequestFencing_RestartsCancelledFencing(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart())
	b.do(b.c.View(b.now, view(3, node(1), node(2))))
	b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Off, Client: "stonith_admin"}))
	again := b.fences(b.c.Ended(b.now, f.Seq, fence.Ended{Spared: true}))
	if _, answered := b.answers["a"]; answered || len(again) != 1 || again[0].Request.Target != "n2" || again[0].Request.Action != fence.Off {
		t.Fatalf("fencing = %+v, responses %q; want one that powers n2 off, and no response yet", again, b.answers)
	}
	b.do(b.c.Proven(b.now, again[0].Seq, fence.Proven{Proof: "off verified by status", Devices: []string{"d"}, Delegate: "n1"}))
	if text, answered := b.answers["a"]; !answered || text != "" {
		t.Errorf("responses = %q, want success for request a", b.answers)
	}
}
