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
	wantInjected(t, total, qnetdFaults)
}

// The checks must detect the quorum device and SBD mutants. `make sim-mutants` also covers the slow ones.
func TestRun_DetectsQuorumDeviceAndSBDMutants(t *testing.T) {
	for _, m := range Mutants() {
		if !m.QuorumDevice && !m.Disks || slices.Contains([]Mutant{feedAlways, ignoreWriteErrors, oneDiskSuffices}, m.Rule) {
			continue // too slow for a unit test
		}
		detected := false
		for seed := uint64(0); seed < 100 && !detected; seed++ {
			detected = m.Detect(seed) != nil
		}
		if !detected {
			t.Errorf("mutant not detected in 100 seeds: %s", m.Rule)
		}
	}
}
