package daemons

import (
	"fmt"
	"slices"
	"testing"
)

// solo cannot stop, because the stop of a resource that is ordered after it has failed.
func TestUnfencing_WaitsForDependentThatCannotStop(t *testing.T) {
	runWithFabric(t, func(s *scenario) {
		s.must("node1", "pcs resource create dep ocf:sim:service op stop on-fail=block meta requires=fencing --disabled",
			"pcs constraint location dep avoids node2", "pcs constraint order solo then dep", "pcs resource enable dep")
		s.awaitSettled()
		s.takeCalls()
		s.do("fail dep stop", "restart node2 for=2s")
		s.must("node1", changeDevice)
		s.awaitSettled()
		if got := s.callsOn("node2"); got != "[]" {
			t.Errorf("calls on node2 = %s, want none", got)
		}
		s.expectOutput("node1", "pcs status", "Node 'node2' has missed a change of a fence device")
	})
}

const changeDevice = "pcs stonith update fence devices=/dev/sdb --force"

// runWithFabric runs script on three nodes with a storage device, of which node2 runs solo.
func runWithFabric(t *testing.T, script func(*scenario)) {
	runScenario(t, layout{members: 3, fabric: true}, func(s *scenario) {
		s.must("node1", "pcs stonith create fence "+fenceAgent+" pcmk_host_list=node1,node2,node3 meta provides=unfencing",
			"pcs property set stonith-enabled=true", "pcs resource create solo ocf:sim:service --disabled",
			"pcs constraint location solo avoids node1 node3", "pcs resource enable solo")
		s.awaitSettled()
		s.takeCalls()
		script(s)
	})
}

// callsOn returns the agent calls on a node since the last call of takeCalls.
func (s *scenario) callsOn(name string) string {
	return fmt.Sprint(slices.DeleteFunc(s.takeCalls(), func(c call) bool { return c.node != name }))
}

// The device changes while node2 cannot follow. Its resource must stop before the node is unfenced with the new parameters.
func TestUnfencing_WaitsForStopAfterMissedDeviceChange(t *testing.T) {
	for name, script := range map[string]func(*scenario){
		"restart": func(s *scenario) {
			s.do("restart node2 for=2s")
			s.must("node1", changeDevice)
		},
		"stop in maintenance": func(s *scenario) {
			s.must("node1", "pcs property set maintenance-mode=true", "pcs cluster stop node2", changeDevice, "pcs cluster start node2 --wait")
			s.awaitSettled()
			s.must("node1", "pcs property set maintenance-mode=false")
		},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFabric(t, func(s *scenario) {
				script(s)
				s.awaitSettled()
				if got, want := s.callsOn("node2"), "[node2 solo stop mode= node2 fence on node2 solo start mode=]"; got != want {
					t.Errorf("calls on node2 = %s, want %s", got, want)
				}
				s.expectOmits("node1", "pcs status", "has missed a change")
			})
		})
	}
}
