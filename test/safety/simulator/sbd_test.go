package simulator

import (
	"testing"
)

// This test runs a few SBD histories. `make sim` runs thousands.
func TestRun_SBDDiskHistories(t *testing.T) {
	total := runSeeds(t, 40, Options{Disks: true}, 31, 38)
	if total.Fenced == 0 || total.Proofs == 0 {
		t.Errorf("stats = %+v, want fenced nodes and proofs", total)
	}
}

func TestRun_WatchdogHistories(t *testing.T) {
	if total := runSeeds(t, 20, Options{Watchdogs: true}); total.Proofs == 0 {
		t.Errorf("no resource was recovered after a watchdog reset: %+v", total)
	}
}
