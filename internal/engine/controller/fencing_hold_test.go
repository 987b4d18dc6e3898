package controller

import (
	"errors"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

func rebooted(id uint32) Node {
	n := node(id)
	n.Incarnation = 20
	return n
}

// The DC stalls while the target is back. The next DC admits the target in that very membership, and starts resources there.
func TestProven_ByStalledDCDoesNotUndoAdmission(t *testing.T) {
	b, f := newFenceBed(t, fenceThenStart(), fenceThenStart())
	b.do(b.c.View(b.now, view(3, node(1), rebooted(2))))
	b.hold = true
	b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Rebooted: true}))
	proof := b.held[0].Request
	if own, other := proof.AppliesInView("4.1", 1), proof.AppliesInView("4.3", 3); !own || other {
		t.Errorf("the proof applies in the next view of this DC: %t, and of another DC: %t; want true and false", own, other)
	}
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "incarnation", rebooted(2).membershipID())))
	if _, err := txn.Apply(b.doc, proof, ""); !errors.Is(err, cib.ErrNotFound) {
		t.Errorf("on the CIB of the other DC: Apply() = %v, want %v", err, cib.ErrNotFound)
	}
}

// The post-notification of the first graph can never be sent. If it counted as outstanding, the second graph would withhold the start, and
// no result would make the scheduler run again.
func TestEnded_FailedFencingLeavesNoResourceBusy(t *testing.T) {
	other := func() *graph.Synapse {
		s := starts("1").Synapses[0]
		s.Actions[0].ID, s.Actions[0].Key, s.Actions[0].Rsc = 7, "other_start_0", &graph.Resource{ID: "other"}
		return s
	}
	first, second := fenceThenStart(), starts("1")
	notify := first.Synapses[1]
	notify.Actions[0].Operation, notify.Actions[0].Key, notify.Inputs, notify.Priority = "notify", "r_notify_0", []int{3}, transition.Infinity
	impliedStop := &graph.Synapse{Inputs: []int{1}, Actions: []*graph.Action{{ID: 3, Kind: graph.Pseudo, Operation: "stop", Key: "r_stop_0"}}}
	first.Synapses, second.Synapses = append(first.Synapses, impliedStop, other()), append(second.Synapses, other())
	b, f := newFenceBed(t, first, second)
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{Spared: true}))
	if len(b.sent) != 2 || b.sent[1].Act.Key != "r_start_0" {
		t.Errorf("after %d scheduler runs: sent %v, want the starts of other and r", b.schedulerRuns, b.sent)
	}
}

func TestAgentsChanged_HeldDCAsksForResultsOnce(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.View(b.now, View{Number: 2, Self: 1}))
	b.do(b.c.AgentsChanged(b.now, []RunningAgent{{Target: "n1", Action: fence.Reboot, Node: "n2"}}))
	b.hold, b.withholdRecords = true, true
	b.do(b.c.View(b.now, view(3, rebooted(1), node(2))))
	for i := 0; i < len(b.held); i++ {
		if i == 5 {
			t.Fatal("the DC keeps updating the CIB")
		}
		b.change(b.held[i].Request.Ops...)
		b.do(b.c.Submitted(b.now, b.held[i].Seq, nil))
	}
	if !ophistory.ResultsAwaited(cib.NodeState(b.doc, "2")) {
		t.Error("the DC has not asked n2 for its queued results")
	}
}

// A node that waits to be admitted can write to its node_state. None of that may let the cluster recover its resources.
func TestAdmittedView_WaitingNodeStaysUnclean(t *testing.T) {
	shutdown := cib.NewElement("node_state", "id", "2", "uname", "n2")
	shutdown.AddChild(cib.NewTransient("2", cib.NewTransientPair("2", "shutdown", "1000")))
	for _, wasSeen := range []bool{false, true} {
		b := newTestBed(t)
		if wasSeen {
			b.do(b.c.View(b.now, view(1, node(1), node(2))))
		}
		b.do(b.c.AgentsChanged(b.now, []RunningAgent{{Target: "n2", Action: fence.Reboot, Node: "n1"}}))
		b.do(b.c.View(b.now, view(2, node(1), rebooted(2))))
		b.change(cib.ModifyStatus(shutdown))
		for _, n := range []Node{rebooted(2), lost(2)} {
			b.do(b.c.View(b.now, view(b.c.view.Number+1, node(1), n)))
			if c, err := model.UnpackForExecution(b.doc, 0); err != nil || !c.Node("n2").Unclean {
				t.Errorf("seen=%t, online=%t: n2 is clean in %s (error %v)", wasSeen, n.Online, cib.Print(b.doc.Find("status")), err)
			}
		}
	}
}
