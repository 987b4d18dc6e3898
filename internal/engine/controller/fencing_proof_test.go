package controller

import (
	"errors"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// The DC of another partition reconnects to the remote node, and may start resources there, before the proof is applied.
func TestProven_DoesNotUndoReconnectionOfRemoteNode(t *testing.T) {
	for _, reconnects := range []bool{false, true} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources>`})
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(remotenode.Joined("far", false, 900, "first")...)
		f := b.fences(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "far", Action: fence.Reboot}))
		b.hold = true
		b.do(b.c.Proven(b.now, f[0].Seq, fence.Proven{Proof: "p", Rebooted: true}))
		var want error
		if reconnects {
			b.change(remotenode.Joined("far", false, 1000, "second")...)
			want = cib.ErrNotFound
		}
		next, err := txn.Apply(b.doc, b.held[0].Request, "")
		if !errors.Is(err, want) || err == nil && !remotenode.WasFenced(next, "far") {
			t.Errorf("reconnects=%t: Apply() = %v, want %v and otherwise a fenced node", reconnects, err, want)
		}
	}
}

// A node that was cut off from its storage may still be running, even if its device is deleted afterwards.
func TestProven_RecordRemembersFabricDevice(t *testing.T) {
	for device, want := range map[string]bool{"san": true, "bmc": false} {
		b, f := newFenceBed(t, fenceThenStart())
		b.change(cib.Op{Kind: cib.Modify, XML: fabricDevice})
		b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "p", Devices: []string{device}}))
		b.change(cib.Op{Kind: cib.Delete, Path: "/cib/configuration/resources/primitive[@id='san']"})
		if got := fence.WasFabricFenced(b.doc, "n2"); got != want {
			t.Errorf("after a fencing by %s: WasFabricFenced() = %t, want %t", device, got, want)
		}
	}
}

func TestProven_IsNotChainedToRejectedProof(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3), node(4))))
	var plans []Fence
	for _, target := range []string{"n2", "n3", "n4"} {
		plans = append(plans, b.fences(b.c.RequestFencing(b.now, FenceRequest{ID: target, Target: target, Action: fence.Off}))...)
	}
	b.do(b.c.Proven(b.now, plans[0].Seq, fence.Proven{Proof: "p"}))
	b.hold, b.now = true, b.now.Add(time.Second)
	b.do(b.c.Proven(b.now, plans[1].Seq, fence.Proven{Proof: "never stored"}))
	b.held = nil
	b.do(b.c.Proven(b.now, plans[2].Seq, fence.Proven{Proof: "p"}))
	b.change(b.held[0].Request.Ops...)
	if list := fence.Records(b.doc); len(list) != 2 || fence.Verify(list) != nil {
		t.Errorf("%d records, Verify() = %v; want 2 and nil", len(list), fence.Verify(list))
	}
}
