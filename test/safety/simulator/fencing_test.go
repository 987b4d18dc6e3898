package simulator

import (
	"testing"
)

// This test runs a few fencing histories. `make sim KIND=fencing` runs thousands.
func TestRun_FencingHistories(t *testing.T) {
	total := runSeeds(t, 40, Options{Fencing: true})
	if total.Fenced == 0 || total.Proofs == 0 {
		t.Errorf("stats = %+v, want fenced nodes and proofs", total)
	}
}

// The checks must detect every fencing mutant.
func TestRun_DetectsFencingMutants(t *testing.T) {
	for _, m := range Mutants() {
		if !m.Fencing {
			continue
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
