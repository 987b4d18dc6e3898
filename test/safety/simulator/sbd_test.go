package simulator

import (
	"testing"
)

// This test runs a few SBD histories. `make sim` runs thousands.
func TestRun_SBDDiskHistories(t *testing.T) {
	total := runSeeds(t, 60, Options{Disks: true})
	if total.Fenced == 0 || total.Proofs == 0 {
		t.Errorf("stats = %+v, want fenced nodes and proofs", total)
	}
}

func TestRun_WatchdogHistories(t *testing.T) {
	if total := runSeeds(t, 20, Options{Watchdogs: true}); total.Proofs == 0 {
		t.Errorf("no resource was recovered after a watchdog reset: %+v", total)
	}
}

// A second reset is justified only if the node joined while its first reset message was on its way.
func TestCheckSwitchOff_SecondSBDResetNeedsJoinSinceOrder(t *testing.T) {
	for _, tc := range []struct {
		name                string
		wasMember, isMember bool
		wantUsedUp          bool // being off no longer justifies a fencing
	}{
		{"joined since the order", false, true, false},
		{"member throughout", true, true, true},
		{"never joined", false, false, true},
	} {
		w := newWorld(Options{Disks: true})
		c := startScripted(t, w)
		c.forbidFencing = false
		f, executor, target := w.fences, w.hosts[0], w.hosts[1]
		if !tc.isMember {
			target.incarnation++ // a daemon that is not in the view
		}
		f.targetIncarnation[target], f.executedBy[target], f.targetWasMember[target] = target.incarnation, executor, tc.wasMember
		target.addCause(causeSilence)
		if f.checkSwitchOff(target); target.causes.offByFencing != tc.wantUsedUp {
			t.Errorf("%s: offByFencing = %t, want %t", tc.name, !tc.wantUsedUp, tc.wantUsedUp)
		}
	}
}

// In this history, a new DC reset a booting node again while the lost DC's order was still waiting for msgwait.
func TestRun_NewDCAwaitsRunningSBDOrder(t *testing.T) {
	opt := Options{Seed: 13913003, Disks: true}
	if _, err := Run(opt); err != nil {
		t.Errorf("%v\nreplay: %s", err, opt.Replay())
	}
}
