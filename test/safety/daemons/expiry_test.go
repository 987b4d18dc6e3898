package daemons

import (
	"fmt"
	"strings"
	"testing"
)

const queryConfiguration = "cibadmin --query --scope configuration"

// An override expires after the duration given with --for, even after a restart of all nodes and after the loss of the DC.
func TestOverrides_ExpireAcrossRestartAndNewDC(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs resource create a ocf:sim:service", "pcs resource create b ocf:sim:service")
		s.expectOutput("node1", "pcs node standby node3 --for 2h --reason 'new disk password=Tulip-1'", "The standby of node node3 ends in 2h, at ")
		s.awaitOutput("node2", "pcs why node3", "(set by "+userName()+": new disk password=******)")
		s.expectOutput("node2", "pcs status", "new disk password=******")
		s.expectOutput("node2", "pcs config export", "but not its expiry")
		s.must("node1", "pcs resource disable a --for 1h", "pcs undo --yes", "pcs resource disable b --for 1h")
		s.expectOutput("node1", "pcs resource disable b", "The disabled state of b no longer expires")
		if r := s.try("node1", "pcs resource disable b --for 1h"); !strings.Contains(r.output(), "already in effect without an expiry") {
			t.Errorf("expiry for a permanent setting = %+v, want a note that it is already in effect", r)
		}
		s.must("node1", "pcs resource enable b", "pcs node maintenance node2 --for 1h", "pcs node unmaintenance node2")
		if status := s.must("node1", "pcs status --output-format=json"); strings.Count(status, "seconds_left") != 1 {
			t.Errorf("status:\n%s\nwant one expiring override", status)
		}

		s.must("node1", "pcs resource ban a node1 --for 10s", "pcs cluster stop --all")
		s.startServicesOn(s.memberNames()...)
		s.awaitOutput("node2", "pcs history", "ban of a from node node1 ended after 10s")
		s.awaitOutput("node3", "pcs status", "Expiring Overrides:\n  * standby of node node3 ends in 1h5")

		dc := s.currentDC()
		other := s.memberNames(dc)[0]
		s.must(dc, "pcs node standby node3 --for 8s", "pcs resource disable a --for 8s", "pcs resource unmanage b --monitor --for 8s",
			"pcs property set maintenance-mode=true --for 8s")
		s.powerOff(s.node(dc))
		s.awaitOutput(other, "pcs history", "standby of node node3 ended after 8s")
		s.must(other, "pcs stonith confirm "+dc+" --force") // unmanaged resources may have been running there
		s.awaitOmits(other, queryConfiguration, "standby", "maintenance", "Stopped", "is-managed", `enabled="false"`, "cli-ban")
	})
}

// A node that has missed a change gets quorum alone. Its expiry does not make its CIB replace the changed one, and its
// rollback waits for the node that may be running unmanaged resources.
func TestAutomaticChanges_YieldToAbsentNode(t *testing.T) {
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.must("node1", "pcs resource create a ocf:sim:service", "pcs cluster stop --all", "pcs quorum update wait_for_all=0")
		s.startServicesOn(s.memberNames()...)
		s.must("node1", "pcs node standby node2 --for 8s", "pcs apply --confirm-within 8s -- property set maintenance-mode=true",
			"pcs cluster stop node2 --force", "pcs node attribute node1 rack=7", "pcs cluster stop --force")
		s.startServicesOn("node2")
		s.awaitOutput("node2", "pcs history", "standby of node node2 ended after 8s")
		s.awaitOutput("node2", "pcs status", "not rolled back until node node1 has rejoined, because a may still be running there")

		s.startServicesOn("node1")
		s.awaitOmits("node2", queryConfiguration, "standby", "maintenance")
		s.expectOutput("node2", "pcs node attribute", "rack=7")
	})
}

// The cluster rolls back a change that is not confirmed in time. It does so even if the DC that received the command dies, or
// if all nodes were stopped in the meantime.
func TestApply_RollsBackUnconfirmedChanges(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs resource create a ocf:sim:service", "pcs apply --confirm-within 5s -- resource meta a priority=5")
		s.expectOutput("node2", "pcs status", "(pcs resource meta a priority=5) will be rolled back at ")
		s.expectRefusal("node2", "pcs apply --confirm-within 1min -- resource meta a priority=6", "is awaiting confirmation")
		s.must("node3", "pcs apply --confirm")

		before := s.must("node1", queryConfiguration)
		awaitRollback := func(name string) {
			t.Helper()
			s.eventually(func() error {
				if got := s.must(name, queryConfiguration); got != before {
					return fmt.Errorf("configuration on %s:\n%s\nwant a rollback to:\n%s", name, got, before)
				}
				return nil
			})
		}
		s.must("node1", "pcs apply --confirm-within 5s -- resource delete a") // this makes several changes
		awaitRollback("node2")
		s.must("node1", "pcs apply --confirm-within 5s -- undo --yes")
		awaitRollback("node2")
		s.must("node1", "pcs apply --confirm-within 20s -- resource disable a", "pcs cluster stop --all")
		s.startServicesOn(s.memberNames()...)
		if s.must("node1", queryConfiguration) == before {
			t.Error("the change was rolled back before its deadline")
		}
		awaitRollback("node3")

		dc := s.currentDC()
		other := s.memberNames(dc)[0]
		s.must(dc, "pcs apply --confirm-within=5s -- resource disable a")
		s.powerOff(s.node(dc))
		s.awaitPartition(true, s.memberNames(dc)...)
		awaitRollback(other)
		s.expectOutput(other, "pcs history", "not confirmed by")

		s.must(other, "pcs apply --confirm-within 5s -- resource create b ocf:sim:service", "pcs constraint location b prefers "+other)
		s.awaitOutput(other, "pcs status", "could not roll it back", "by "+userName()+" uses b (location")
		s.must(other, "pcs resource config b", "pcs apply --confirm")
		s.expectOmits(other, "pcs status", "could not roll it back")
	})
}
