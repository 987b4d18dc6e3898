package controller

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

func TestOffline_NodeLostWithDCIsUncleanIfItsJoinIsMissing(t *testing.T) {
	for name, c := range map[string]struct {
		recorded    string
		lostWithDC  Membership
		wantUnclean bool
	}{
		"not lost with a DC":           {"10-5", Membership{}, false},
		"a later daemon":               {"10-5", Membership{11, 7}, true},
		"fenced before its first join": {"", Membership{11, 7}, true},
		"fenced since":                 {"11-7", Membership{11, 7}, false},
		"the fenced daemon rejoined":   {"11-5", Membership{11, 7}, false},
		"a later membership is down":   {"12-9", Membership{11, 7}, false},
	} {
		b := newTestBed(t)
		b.change(markFenced(b.doc, "2", "n2", c.recorded, "", nil)...)
		n := lost(2)
		n.Unrecorded = c.lostWithDC
		if saved := Departed(b.doc, view(8, node(1), n)); (len(saved) == 0) != c.wantUnclean {
			t.Errorf("%s: Departed() returns %d nodes, want none = %t", name, len(saved), c.wantUnclean)
		}
		b.do(b.c.View(b.now, view(8, node(1), n)))
		if state := cib.NodeState(b.doc, "2"); cib.ExpectedDown(state) == c.wantUnclean {
			t.Errorf("%s: state = %s, want unclean = %t", name, cib.Print(state), c.wantUnclean)
		}
	}
}

// A proof is stored under the recorded membership. If that were an earlier one, the node would be fenced again.
func TestOffline_RecordsUnrecordedMembershipOfUncleanNode(t *testing.T) {
	n := lost(2)
	n.Unrecorded = Membership{11, 7}
	for name, state := range map[string]*cib.Element{
		"unseen":  nil,
		"unclean": cib.NewElement("node_state", "id", "2", "in_ccm", "false", "crmd", "offline", "expected", "member", "incarnation", "10-5"),
	} {
		b := newTestBed(t)
		if state != nil {
			b.change(cib.ModifyStatus(state))
		}
		b.do(b.c.View(b.now, view(8, node(1), n)))
		if got := recordedMembership(cib.NodeState(b.doc, "2")); got != n.Unrecorded {
			t.Errorf("%s: recorded membership = %v, want %v", name, got, n.Unrecorded)
		}
	}
}

func TestOffline_DepartureDoesNotCoverLaterDaemon(t *testing.T) {
	for name, c := range map[string]struct {
		recorded   string
		unrecorded Membership
		wantDown   bool
	}{
		"the recorded daemon left":             {"10-3", Membership{}, true},
		"it left after a view that was missed": {"10-7", Membership{}, true},
		"it left before its join was recorded": {"9-2", Membership{}, true},
		"a later daemon is recorded":           {"11-7", Membership{}, false},
		"a later daemon was lost with its DC":  {"10-3", Membership{11, 7}, false},
	} {
		b := newTestBed(t)
		b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "in_ccm", "true", "crmd", "online", "expected", "member",
			"incarnation", c.recorded)))
		n := lost(2)
		n.Left, n.LeftAs, n.LastView, n.Unrecorded = true, 10, 5, c.unrecorded
		b.do(b.c.View(b.now, view(8, node(1), n)))
		if state := cib.NodeState(b.doc, "2"); cib.ExpectedDown(state) != c.wantDown {
			t.Errorf("%s: state = %s, want down = %t", name, cib.Print(state), c.wantDown)
		}
	}
}

// The result of the former DC's fencing arrives before the view in which this node becomes the DC.
func TestOffline_KeepsProofThatIsBeingStored(t *testing.T) {
	b := newTestBed(t)
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "true", "expected", "member", "incarnation", "10-5")))
	b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Off, Proven: fence.Proven{Proof: "p", TargetIncarnation: 10}}))
	n := lost(2)
	n.Unrecorded = Membership{10, 7}
	b.hold = true
	b.do(b.c.View(b.now, view(8, node(1), n)))
	for _, submit := range b.held {
		b.change(submit.Request.Ops...)
	}
	if state := cib.NodeState(b.doc, "2"); !cib.ExpectedDown(state) {
		t.Errorf("node_state = %s, want a node that is known to be down", cib.Print(state))
	}
}
