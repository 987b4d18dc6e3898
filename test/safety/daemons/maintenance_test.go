package daemons

import (
	"strings"
	"testing"
)

// A node in maintenance keeps its resources without quorum. Without fencing, the others must therefore not start them.
func TestMaintenance_PartitionedNodeKeepsItsResources(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs resource create db ocf:sim:database promotable clone-max=2 --disabled", "pcs constraint location db-clone prefers node3 node2",
			"pcs constraint location db-clone rule role=Promoted score=INFINITY #uname eq node3", "pcs resource enable db-clone")
		s.awaitOutput("node1", "pcs status resources", "Promoted: [ node3 ]")
		s.createOn("node2", "dependent", "ocf:sim:service")
		s.must("node1", "pcs constraint order a then dependent", "pcs status wait 60", "pcs node maintenance node3", "pcs status wait 60")
		s.takeCalls()
		s.expectOmits("node1", "crm_simulate --live-check --run --node-fail node3", "* Start", "* Promote ", "* Stop ")

		s.setIsolated("node3", true)
		s.awaitPartition(true, "node1", "node2")
		s.awaitOutput("node1", "pcs status nodes", "Offline: node3")
		s.must("node1", "pcs status wait 60")
		s.expectCalls()
		s.expectOutput("node1", "pcs why a", "offline in maintenance", "pcs stonith confirm node3")

		s.setIsolated("node3", false)
		s.awaitSettled()
		s.must("node1", "pcs node unmaintenance node3", "pcs status wait 60")
		s.expectCalls()

		// The administrator can still declare the node down.
		s.must("node1", "pcs node maintenance node3", "pcs status wait 60")
		s.powerOff(s.node("node3"))
		s.awaitOutput("node1", "pcs status nodes", "Offline: node3")
		s.must("node1", "pcs stonith confirm node3 --force")
		s.awaitOutput("node1", "crm_resource --locate --resource a", "is running on: node1")
	})
}

// Maintenance for the repair of an offline node does not affect the resources that have been recovered.
func TestMaintenance_AfterRecoveryLeavesResourcesManaged(t *testing.T) {
	for name, c := range map[string]struct{ isInMaintenance, stops bool }{
		"lost": {false, false}, "lost in maintenance": {true, false}, "stopped in maintenance": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			runScenario(t, layout{members: 3}, func(s *scenario) {
				s.createOn("node3", "a", "ocf:sim:service")
				if c.isInMaintenance {
					s.must("node1", "pcs node maintenance node3", "pcs status wait 60")
				}
				if c.stops {
					s.must("node1", "pcs cluster stop node3")
				}
				s.powerOff(s.node("node3"))
				s.awaitOutput("node1", "pcs status nodes", "Offline: node3")
				s.must("node1", "pcs node unmaintenance node3")
				if c.stops {
					s.must("node1", "pcs stonith confirm node3 --force")
				}
				s.awaitActive("a", "node1")
				s.must("node1", "pcs node maintenance node3", "pcs status wait 60")
				s.expectOmits("node1", "pcs status resources", "node3", "maintenance")
			})
		})
	}
}

// The end of maintenance mode warns of a second start, and node maintenance can take over the protection.
func TestMaintenance_ModeKeepsResourcesOfPartitionedNode(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs property set maintenance-mode=true", "pcs status wait 60")
		s.setIsolated("node3", true)
		s.awaitOutput("node1", "pcs status nodes", "Offline: node3")
		s.expectOutput("node1", "pcs status resources", "Started node3")
		s.expectOutput("node1", "pcs plan -- property set maintenance-mode=false", "node1")
		s.must("node1", "pcs node maintenance node3", "pcs property set maintenance-mode=false", "pcs status wait 60")
		s.expectCalls()
	})
}

func TestMaintenance_StopOfSomeNodesWarns(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.createOn("node1", "b", "ocf:sim:service")
		s.must("node1", "pcs property set maintenance-mode=true", "pcs status wait 60")
		const warning = "Keep maintenance mode until"
		if r := s.try("node1", "pcs cluster stop node3"); r.code != 0 || !strings.Contains(r.stderr, warning) {
			t.Errorf("stop of one node = %+v, want status 0 and a warning", r)
		}
		if r := s.try("node1", "pcs cluster stop --all"); r.code != 0 || strings.Contains(r.stderr, warning) {
			t.Errorf("stop of all nodes = %+v, want status 0 and no warning", r)
		}
	})
}
