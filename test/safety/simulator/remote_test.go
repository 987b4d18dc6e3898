package simulator

import "testing"

// This runs a few histories with remote nodes, guest nodes and bundles.
func TestRun_RemoteHistories(t *testing.T) {
	total := runSeeds(t, 3, Options{Remote: true})
	if total.Starts == 0 || total.Fenced == 0 || total.ByKind["remote"] == 0 {
		t.Errorf("stats = %+v, want resource starts, fenced nodes and remote faults", total)
	}
}

func TestDetect_MutantHistories(t *testing.T) {
	for rule := range mutantHistories {
		if (Mutation{Rule: rule, Remote: true}).Detect(0) == nil {
			t.Errorf("mutant not detected by its history: %s", rule)
		}
	}
}
