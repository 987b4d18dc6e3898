package daemons

import (
	"testing"
	"time"
)

func TestVirtualIP_LeavesIsolatedNodeWithItsLease(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.crashDaemon(r.a) // the next daemon must take over the address
		r.startDaemon(r.a)
		time.Sleep(5 * time.Second)
		r.isolate(r.a)
		time.Sleep(rigTolerance - time.Second)
		before := r.a.VirtualIPs()
		time.Sleep(time.Second + 100*time.Millisecond)
		if after := r.a.VirtualIPs(); len(before) != 1 || len(after) != 0 {
			t.Errorf("addresses before and after the end of the lease = %v and %v, want one and none", before, after)
		}
		r.awaitHolder(r.b)
	})
}

func TestVirtualIP_IsRestoredAfterRemoval(t *testing.T) {
	runRig(t, false, func(r *rig) {
		r.a.RemoveVirtualIP(rigAddress)
		if time.Sleep(time.Second); len(r.a.VirtualIPs()) != 1 {
			t.Errorf("addresses a second after the removal = %v, want %v", r.a.VirtualIPs(), rigAddress)
		}
	})
}

func TestVirtualIP_LeavesUnpluggedNode(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.a.SetUnplugged(true)
		r.awaitHolder(r.b)
	})
}
