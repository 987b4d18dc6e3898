package daemons

import (
	"sync/atomic"
	"testing"
	"time"

	"gpcs/test/internal/simhost"
)

func TestRejoin_StatusNamesUnprobedResources(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		var isSlow atomic.Bool
		s.installAgent("slow", func(_ *simhost.Process, cmd simhost.Command) (int, bool) {
			if isProbe(cmd) && isSlow.Load() {
				time.Sleep(10 * time.Second)
			}
			return 0, false
		})
		s.must("node1", "pcs resource create app ocf:sim:slow --disabled", "pcs constraint location app prefers node2", "pcs resource enable app --wait")
		isSlow.Store(true)
		s.must("node2", "pcs cluster kill", "pcs cluster start")
		s.awaitOutput("node1", "pcs status", "On node2: These resources were running", "probed: 'app'")
		s.expectOutput("node2", "pcs status", "probed: 'app'")
		s.awaitOutput("node1", "pcs status", "Started node2")
		time.Sleep(time.Second)
		s.expectOmits("node1", "pcs status", "were running")
	})
}
