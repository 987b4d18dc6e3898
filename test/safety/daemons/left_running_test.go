package daemons

import (
	"testing"
)

// waysToUnmanage holds, by name, a command that makes node3 leave the resource a running, and the command that reverts it.
var waysToUnmanage = map[string][2]string{
	"maintenance mode":      {"pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false"},
	"node maintenance":      {"pcs node maintenance node3", "pcs node unmaintenance node3"},
	"transient maintenance": {"crm_attribute --node node3 --name maintenance --update true --lifetime reboot", "pcs status"},
	"unmanaged":             {"pcs resource unmanage a", "pcs resource manage a"},
}

// rebootPeers cuts the power of node1 and node2, so that they start with what they have on their disks.
func (s *scenario) rebootPeers() {
	s.powerOff(s.node("node1"))
	s.powerOff(s.node("node2"))
	s.boot(s.node("node1"))
	s.boot(s.node("node2"))
	s.awaitPartition(true, "node1", "node2")
	s.must("node1", "pcs status wait 120")
}

func TestLeftRunning_IsRememberedWithoutFencing(t *testing.T) {
	for name, way := range waysToUnmanage {
		t.Run(name, func(t *testing.T) {
			runScenario(t, layout{members: 3}, func(s *scenario) {
				s.createOn("node3", "a", "ocf:sim:service")
				s.must("node1", way[0], "pcs status wait 60", "pcs cluster stop node3", "pcs resource refresh",
					"pcs resource refresh a node=node3", "cibadmin --delete --xpath /cib/status/left_running", "pcs status wait 60")
				s.expectOmits("node1", "pcs history", "runs nowhere")
				s.must("node1", "pcs cluster stop --force")
				s.expectRefusal("node1", "pcs cluster node remove node3", "'a' may still be running there")
				s.rebootPeers()
				s.must("node1", way[1], "pcs status wait 60")
				s.expectCalls()
				s.expectOutput("node1", "pcs status", "Started node3 (", "'a' may still be running there")
				s.expectOutput("node1", "pcs why a", "left its resources running", "pcs cluster start node3")
				s.expectOutput("node1", "pcs plan -- stonith confirm node3 --force", "start a on node1")
				s.createOn("node1", "b", "ocf:sim:service")

				s.must("node3", "pcs cluster start")
				s.awaitOmits("node1", "cibadmin --query", "left_running")
				s.must("node1", "pcs status wait 60")
				s.expectCalls()
				s.powerOff(s.node("node3"))
				s.awaitActive("a", "node1")
			})
		})
	}
}

func TestLeftRunning_NodeIsFencedDespiteRefresh(t *testing.T) {
	for name, way := range waysToUnmanage {
		t.Run(name, func(t *testing.T) {
			runScenario(t, layout{members: 3}, func(s *scenario) {
				s.must("node1", "pcs stonith create power fence_sim pcmk_host_list=node1,node2,node3",
					"pcs property set stonith-enabled=true stonith-action=off")
				s.createOn("node3", "a", "ocf:sim:service meta requires=quorum")
				s.must("node1", "pcs constraint location a avoids node2", way[0], "pcs status wait 60", "pcs cluster stop node3",
					"pcs resource refresh", "pcs resource refresh a node=node3", way[1])
				s.awaitActive("a", "node1")
				s.awaitOmits("node1", "cibadmin --query", "left_running")
			})
		})
	}
}

func TestLeftRunning_PrimaryIsNotReplacedUntilConfirmed(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs resource create db ocf:sim:database promotable --disabled",
			"pcs constraint location db-clone rule role=Promoted score=10000 #uname eq node3", "pcs resource enable db-clone")
		s.awaitOutput("node1", "pcs status resources", "Promoted: [ node3 ]")
		s.must("node1", "pcs property set maintenance-mode=true", "pcs status wait 60", "pcs cluster stop --all")
		s.rebootPeers()
		s.expectOutput("node1", "pcs property set maintenance-mode=false", "Some resources stay unmanaged")
		s.must("node1", "pcs status wait 60")
		s.expectOutput("node1", "pcs status resources", "Promoted node3 (unmanaged)", "Unpromoted: [ node1 node2 ]")

		s.powerOff(s.node("node3"))
		s.must("node1", "pcs stonith confirm node3 --force")
		s.awaitOutput("node1", "pcs status resources", "Promoted: [ node")
		s.rebootPeers()
		s.expectOmits("node1", "cibadmin --query", "left_running")
	})
}

func TestLeftRunning_PartitionInMaintenanceIsRemembered(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs node maintenance node3", "pcs status wait 60")
		s.setIsolated("node3", true)
		s.awaitOutput("node1", "pcs status", "'a' may still be running there")
		s.rebootPeers()
		s.expectCalls()

		s.setIsolated("node3", false)
		s.awaitSettled()
		s.awaitOmits("node1", "cibadmin --query", "left_running")
		s.expectCalls()
	})
}

func TestLeftRunning_OutlivesEntryOfConfiguredNode(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs node maintenance node3", "pcs cluster stop node3", "pcs status wait 60",
			"crm_node --remove node3 --force", "pcs status wait 60")
		s.expectCalls()
	})
}

func TestLeftRunning_DeviceForOtherNodesBlocksNothingElse(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs stonith create power fence_sim pcmk_host_list=node1,node2", "pcs property set stonith-enabled=true")
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs node maintenance node3", "pcs cluster stop node3", "pcs node unmaintenance node3")
		s.createOn("node1", "b", "ocf:sim:service")
		s.awaitActive("a", "node3")
	})
}

func TestLeftRunning_IncludesResourcesInGuest(t *testing.T) {
	runScenario(t, layout{members: 3, guest: true}, func(s *scenario) {
		s.createOn("node3", "vm", "ocf:sim:"+machineAgent+" meta remote-node="+guestNode+" --force")
		s.createOn(guestNode, "a", "ocf:sim:service")
		s.must("node1", "pcs node maintenance node3", "pcs cluster stop node3", "pcs status wait 60", "pcs resource refresh", "pcs status wait 60")
		s.rebootPeers()
		s.must("node1", "pcs node unmaintenance node3", "pcs status wait 60")
		s.expectCalls()
		s.expectOutput("node1", "pcs why a", "pcs cluster start node3")

		s.must("node3", "pcs cluster start")
		s.awaitOmits("node1", "cibadmin --query", "left_running")
		s.must("node1", "pcs status wait 60")
		s.expectCalls()
	})
}

func TestLeftRunning_LossWithUnmanagedResourceWarns(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs resource unmanage a", "pcs status wait 60")
		s.powerOff(s.node("node3"))
		s.awaitOutput("node1", "pcs status", "'a' may still be running there")
		s.expectOutput("node1", "pcs resource manage a", "starts a second instance")
		s.awaitActive("a", "node1")
		s.expectOmits("node1", "cibadmin --query", "left_running")
	})
}

func TestLeftRunning_UniqueCloneOfKeptResourceDoesNotStart(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.createOn("node3", "a", "ocf:sim:service")
		s.must("node1", "pcs node maintenance node3", "pcs cluster stop node3", "pcs status wait 60",
			"pcs resource clone a meta globally-unique=true clone-max=1", "pcs status wait 60")
		s.expectCalls()
	})
}
