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

// Only a refresh tells the cluster that a service was restarted by hand.
func TestCleanup_KeepsChangeFromMaintenance(t *testing.T) {
	for command, wantCalls := range map[string]int{"cleanup": 2, "refresh": 0} {
		t.Run(command, func(t *testing.T) {
			runScenario(t, layout{members: 2}, func(s *scenario) {
				s.must("node1", "pcs resource create app ocf:sim:service mode=m0 op monitor interval=4s --wait")
				s.must("node1", "crm_resource --fail --resource app --node "+s.activeOn("app")[0], "pcs status wait 30")
				s.expectOutput("node1", "pcs status", "Failed Resource Actions")
				s.must("node1", "pcs property set maintenance-mode=true", "pcs resource update app mode=m1", "pcs status wait 30")
				s.takeCalls()
				s.must("node1", "pcs resource "+command, "pcs status wait 30")
				s.expectOmits("node1", "pcs status", "Failed Resource Actions")
				s.must("node1", "pcs property set maintenance-mode=false", "pcs status wait 30")
				if calls := s.takeCalls(); len(calls) != wantCalls {
					s.fatalf("agent calls after the %s = %v, want %d", command, calls, wantCalls)
				}
			})
		})
	}
}
