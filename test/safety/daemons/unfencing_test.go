package daemons

import (
	"fmt"
	"slices"
	"testing"
)

// The device changes while node2 cannot follow. Its resource must stop before the node is unfenced with the new parameters.
func TestUnfencing_WaitsForStopAfterMissedDeviceChange(t *testing.T) {
	const change = "pcs stonith update fence devices=/dev/sdb --force"
	for name, script := range map[string]func(*scenario){
		"restart": func(s *scenario) {
			s.do("restart node2 for=2s")
			s.must("node1", change)
		},
		"stop in maintenance": func(s *scenario) {
			s.must("node1", "pcs property set maintenance-mode=true", "pcs cluster stop node2", change, "pcs cluster start node2 --wait")
			s.awaitSettled()
			s.must("node1", "pcs property set maintenance-mode=false")
		},
	} {
		t.Run(name, func(t *testing.T) {
			runScenario(t, layout{members: 3, fabric: true}, func(s *scenario) {
				s.must("node1", "pcs stonith create fence "+fenceAgent+" pcmk_host_list=node1,node2,node3 meta provides=unfencing",
					"pcs property set stonith-enabled=true", "pcs resource create solo ocf:sim:service --disabled",
					"pcs constraint location solo avoids node1 node3", "pcs resource enable solo")
				s.awaitSettled()
				s.takeCalls()
				script(s)
				s.awaitSettled()
				got := slices.DeleteFunc(s.takeCalls(), func(c call) bool { return c.node != "node2" })
				if want := "[node2 solo stop mode= node2 fence on node2 solo start mode=]"; fmt.Sprint(got) != want {
					t.Errorf("calls on node2 = %v, want %s", got, want)
				}
			})
		})
	}
}
