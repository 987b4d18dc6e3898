package node_test

import (
	"testing"

	"gpcs/test/safety/simulator"
)

// The invariants of test/safety/simulator hold under random faults of networks, disks and daemons. The seeds differ from those
// of the simulator's own tests.
func TestCore_SurvivesRandomFaults(t *testing.T) {
	for seed := uint64(1000); seed < 1020; seed++ {
		opt := simulator.Options{Seed: seed}
		if _, err := simulator.Run(opt); err != nil {
			t.Errorf("seed %d: %v\nreplay: %s", seed, err, opt.Replay())
		}
	}
}
