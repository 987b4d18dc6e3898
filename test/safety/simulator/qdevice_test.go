package simulator

import (
	"slices"
	"testing"
)

// This test runs a few quorum device histories. `make sim` runs thousands.
func TestRun_QuorumDeviceHistories(t *testing.T) {
	total := runSeeds(t, 40, Options{QuorumDevice: true})
	if total.Starts == 0 || total.MaxTakeoverTime == 0 {
		t.Errorf("stats = %+v, want resource starts and a takeover", total)
	}
	for _, f := range qnetdFaults {
		if total.ByKind[f.name] == 0 {
			t.Errorf("fault %q was never injected", f.name)
		}
	}
}

// The checks must detect the quorum device and SBD mutants. `make sim-mutants` also covers the slow ones.
func TestRun_DetectsQuorumDeviceAndSBDMutants(t *testing.T) {
	for _, m := range Mutants() {
		if !m.QuorumDevice && !m.Disks || slices.Contains([]Mutant{feedAlways, ignoreWriteErrors, oneDiskSuffices}, m.Rule) {
			continue // too slow for a unit test
		}
		detected := false
		for seed := uint64(0); seed < 100 && !detected; seed++ {
			_, err := Run(m.Options(seed))
			detected = err != nil
		}
		if !detected {
			t.Errorf("mutant not detected in 100 seeds: %s", m.Rule)
		}
	}
}

// In this history, a DC resumed after a stall and opened a quorate view with a vote that had passed to the other node.
func TestRun_QuorumDeviceVoteExpiresDuringStall(t *testing.T) {
	opt := Options{Seed: 13714008, QuorumDevice: true}
	if _, err := Run(opt); err != nil {
		t.Errorf("%v\nreplay: %s", err, opt.Replay())
	}
}
