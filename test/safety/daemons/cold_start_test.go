package daemons

import (
	"testing"
	"time"
)

// bootAlone switches both members off, and boots node1.
func (s *scenario) bootAlone() {
	s.t.Helper()
	for _, n := range s.nodes {
		s.powerOff(n)
	}
	s.takeCalls()
	s.boot(s.node("node1"))
	s.awaitPartition(false, "node1")
}

// Both nodes lose power and one boots. It must not start resources, because the other node may be running in another
// partition. Resources start when the second node joins.
func TestColdStart_WaitsForAll(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.createSite()
		s.bootAlone()
		time.Sleep(time.Minute)
		s.expectOutput("node1", "pcs status", "partition WITHOUT quorum", "Online: [ node1 ]", "OFFLINE: [ node2 ]",
			"fs\t(ocf:sim:service):\t Stopped", "web\t(ocf:sim:service):\t Stopped")
		if calls := s.takeCalls(); len(calls) > 0 {
			t.Errorf("calls on the waiting node = %v, want none", calls)
		}
		s.boot(s.node("node2"))
		s.awaitSettled()
		s.siteNode()
	})
}

// With no-quorum-policy=ignore, a node that boots alone starts resources, as it does with Pacemaker.
func TestColdStart_IgnoresQuorumIfConfigured(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.must("node1", "pcs property set no-quorum-policy=ignore")
		s.createSite()
		s.bootAlone()
		s.awaitActive("web", "node1")
		s.siteNode()
		s.expectOutput("node1", "pcs status", "partition WITHOUT quorum", "OFFLINE: [ node2 ]")
		s.expectOutput("node1", "pcs quorum status", "Quorate:          No")
	})
}
