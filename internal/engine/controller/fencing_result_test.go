package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// What a member did for a DC that is lost counts, once, and not for a daemon
// that another one has replaced.
func TestAKnownResultSparesASecondFencing(t *testing.T) {
	for name, c := range map[string]struct {
		struck uint64
		member Node
		want   bool
	}{
		"the one that was lost":    {10, lost(2), true},
		"a daemon before it":       {9, lost(2), false},
		"one that came back since": {10, Node{ID: 2, Name: "n2", Online: true, Incarnation: 11}, false},
	} {
		b, f := fenceBench(t, fenceThenStart())
		b.do(b.c.View(b.now, view(3, node(1), c.member)))
		w := FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, Struck: c.struck}}
		b.do(b.c.Fenced(b.now, w))
		if got := cib.NodeState(b.doc, "2").SelectAttrValue("fenced", "") != ""; got != c.want {
			t.Errorf("%s: taken for fenced: %v", name, got)
		}
		if c.want && b.stopped != f.Seq {
			t.Errorf("%s: its plan goes on", name)
		}
		records := len(fence.Records(b.doc))
		b.do(b.c.Fenced(b.now, w))
		if len(fence.Records(b.doc)) != records {
			t.Errorf("%s: two records of one fencing", name)
		}
	}
}

// The daemon of the view is the one that was struck, even where the document
// has an earlier one; not after a reboot from which it may have come back.
func TestWhichDaemonWasStruck(t *testing.T) {
	fresh := node(2)
	fresh.Incarnation = 20
	for name, c := range map[string]struct {
		proven fence.Proven
		want   bool // the new one
	}{
		"switched off":                 {fence.Proven{Proof: "p"}, true},
		"rebooted before it came":      {fence.Proven{Proof: "p", Back: true}, false},
		"rebooted as it was a member":  {fence.Proven{Proof: "p", Back: true, Struck: 20}, true},
		"rebooted, another was struck": {fence.Proven{Proof: "p", Back: true, Struck: 10}, false},
	} {
		b, f := fenceBench(t, fenceThenStart())
		b.hold = true // the document does not know of it yet
		b.do(b.c.View(b.now, view(3, node(1), fresh)))
		b.hold = false
		b.do(b.c.Proven(b.now, f.Seq, c.proven))
		if got := WasFenced(b.doc, "2", 20); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// SBD's word comes so long after its message that the node may have booted. What it runs
// by then is its own, and it is not proved to be off if it is lost again.
func TestWhoBootsWhileItsFencingByDiskIsAwaited(t *testing.T) {
	fresh := node(2)
	fresh.Incarnation = 20
	for _, c := range []struct {
		agent  string
		reboot bool
		struck uint64
		again  bool // it is lost again
		want   bool
	}{
		{"fence_sbd", true, 0, false, false},
		{"fence_sbd", true, 0, true, false},
		{"fence_sbd", false, 0, false, false},
		{"fence_sbd", false, 0, true, false},
		{"fence_sbd", false, 20, true, true}, // the message was for this one
		{"fence_sbd", true, 10, true, false},
		{"fence_ipmilan", true, 0, false, true},
		{"fence_ipmilan", false, 0, false, true},
	} {
		b, f := fenceBench(t, fenceThenStart())
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="` + c.agent + `"/></resources>`})
		b.do(b.c.View(b.now, view(3, node(1), fresh)))
		if c.again {
			b.do(b.c.View(b.now, view(4, node(1), lost(2))))
		}
		b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d"}, Back: c.reboot, Struck: c.struck}))
		if got := WasFenced(b.doc, "2", 20); got != c.want {
			t.Errorf("%+v: taken for fenced: %v", c, got)
		}
		if len(fence.Records(b.doc)) != 1 {
			t.Errorf("%+v: no record", c)
		}
	}
}

// The controller is not told about a view that is replaced before it opens.
func TestController_ReturnInUnseenViewVoidsProofByDisk(t *testing.T) {
	for _, returned := range []bool{false, true} {
		b, f := fenceBench(t, fenceThenStart())
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="fence_sbd"/></resources>`})
		target := lost(2)
		if returned {
			target.LastView = 3
		}
		b.do(b.c.View(b.now, view(4, node(1), target)))
		if got := b.spared == f.Seq; got != returned {
			t.Errorf("target returned = %v: fencing cancelled = %v, want %v", returned, got, returned)
		}
		b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{"d"}}))
		if got := cib.Value(cib.NodeState(b.doc, "2"), "expected") == "down"; got == returned {
			t.Errorf("target returned = %v: recorded as down = %v, want %v", returned, got, !returned)
		}
	}
}

// A lost node that comes back is spared; one that an administrator wants fenced
// is not, nor one that is a member all the time.
func TestWhoComesBackIsSpared(t *testing.T) {
	b, f := fenceBench(t, fenceThenStart())
	b.do(b.c.View(b.now, view(3, node(1), node(2))))
	if b.spared != f.Seq {
		t.Fatal("not spared")
	}
	b.do(b.c.Ended(b.now, f.Seq, fence.Ended{Spared: true}))
	if len(fence.Records(b.doc)) != 0 || len(fence.Pending(b.doc)) != 0 {
		t.Error("it stands in the history")
	}
	b.spared = 0
	b.do(b.c.Asked(b.now, Ask{ID: "a", Target: "n2", Action: fence.Reboot}))
	back := node(2)
	back.Since = 4
	b.do(b.c.View(b.now, view(4, node(1), back)))
	if b.spared != 0 {
		t.Error("an administrator's wish is not carried out")
	}
}

// Who loses the quorum fences nobody, with what was begun before neither.
func TestNoFencingIsContinuedWithoutQuorum(t *testing.T) {
	b, f := fenceBench(t, fenceThenStart())
	alone := view(3, node(1), lost(2))
	alone.Quorate = false
	b.do(b.c.View(b.now, alone))
	if b.stopped != f.Seq {
		t.Fatal("it goes on")
	}
	b.now = b.now.Add(time.Minute)
	if again := b.fences(b.c.Tick(b.now)); len(again) != 0 {
		t.Errorf("%+v", again)
	}
}

// A member may know of the new DC before that does itself.
func TestAResultMayComeBeforeTheView(t *testing.T) {
	b := newBench(t)
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "true", "crmd", "online", "incarnation", "10-0")))
	b.do(b.c.View(b.now, View{Number: 1, Self: 1, Nodes: []Node{node(1), node(2), node(3)}}))
	b.do(b.c.Fenced(b.now, FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, Struck: 10}}))
	b.do(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
	if !WasFenced(b.doc, "2", 10) {
		t.Fatal("what was said before the view came is forgotten")
	}
}

// The DC had itself fenced: who asked for that asks the next one, which knows it
// and has not stored it yet.
func TestWhoAsksTheNextDCWaitsForTheProof(t *testing.T) {
	b := newBench(t)
	b.change(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "uname", "n2", "in_ccm", "true", "crmd", "online", "incarnation", "10-0")))
	w := FencingResult{Target: "n2", Action: fence.Reboot, Proven: fence.Proven{Proof: "p", Devices: []string{"d"}, Struck: 10}}
	b.do(b.c.Fenced(b.now, w))
	b.hold = true
	b.do(b.c.View(b.now, view(2, node(1), lost(2), node(3))))
	b.do(b.c.Asked(b.now, Ask{ID: "a", Target: "n2", Action: fence.Reboot, Again: true}))
	b.do(b.c.Fenced(b.now, w))
	if _, answered := b.answers["a"]; answered || len(b.fenced) != 0 {
		t.Fatalf("fenced %d times, answered %v", len(b.fenced), answered)
	}
	b.hold = false
	for _, submit := range b.held {
		b.do([]Effect{submit})
	}
	if text, answered := b.answers["a"]; !answered || text != "" || len(b.fenced) != 0 || len(fence.Records(b.doc)) != 1 {
		t.Errorf("answered %v %q, fenced %d times, %d records", answered, text, len(b.fenced), len(fence.Records(b.doc)))
	}
}
