package simulator

import "testing"

// Slow or broken resources must not delay other resources, and the DC must become idle.
func TestRun_StressHistories(t *testing.T) {
	total := runSeeds(t, 4, Options{Stress: true})
	if total.Transitions == 0 || total.MaxRecoveryTime == 0 || total.Faults == 0 {
		t.Errorf("stats = %+v, want transitions, recoveries and faults", total)
	}
}

func TestRun_DetectsStressorMutants(t *testing.T) {
	for _, m := range Mutants() {
		if !m.Stress {
			continue
		}
		t.Run(string(m.Rule), func(t *testing.T) {
			for seed := range uint64(10) {
				if m.Detect(seed) != nil {
					return
				}
			}
			t.Error("mutant not detected in 10 seeds")
		})
	}
}
