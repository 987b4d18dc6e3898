package daemons

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
)

func (s *scenario) expectServicesStopped(names ...string) {
	s.t.Helper()
	for _, name := range names {
		if state, err := s.state(name); err != nil || state.Running {
			s.t.Errorf("state of %s = %+v, %v, want stopped cluster services", name, state, err)
		}
	}
}

// Stopping so many nodes that the rest lose quorum requires --force. Stopping all nodes does not.
func TestClusterStop_RefusesQuorumLoss(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.expectRefusal("node1", "pcs cluster stop node1 node2", "will cause a loss of the quorum")
		s.awaitSettled()
		s.must("node1", "pcs cluster stop node1 node2 --force")
		s.awaitPartition(false, "node3")
		s.startServicesOn(s.memberNames()...)
		s.must("node1", "pcs cluster stop --all")
		s.expectServicesStopped(s.memberNames()...)
	})
}

func TestClusterStop_EndsRetriesWithEitherComponent(t *testing.T) {
	for _, flag := range []string{"--pacemaker", "--corosync"} {
		runScenario(t, layout{members: 3}, func(s *scenario) {
			n := s.node("node3")
			check(os.WriteFile(n.Root().CorosyncAuthkey(), nil, 0o600))
			s.restart(n, false, 0)
			time.Sleep(time.Second)
			s.must("node3", "pcs cluster stop --force "+flag)
			check(os.WriteFile(n.Root().CorosyncAuthkey(), []byte(clusterKey), 0o600))
			time.Sleep(time.Minute)
			s.expectServicesStopped("node3")
		})
	}
}

// The outage begins when the DC has withdrawn the node's shutdown request. The longer one outlasts the wait of the command.
func TestClusterStart_CancelsStopDuringOutage(t *testing.T) {
	for outage, token := range map[time.Duration]time.Duration{15 * time.Second: 10 * time.Second, 70 * time.Second: 50 * time.Second} {
		simulate(t, layout{members: 3, token: token, isSlow: true}, func(c *cluster) {
			c.do("settle", "node2: pcs cluster stop --pacemaker", "settle", fmt.Sprint("cut node1 when=1 for=", outage))
			if output, ok := c.administer(c.nodes[1], []string{"cluster", "start"}); !ok && outage < time.Minute {
				c.violate("pcs cluster start = %s, want a success", output)
			}
			c.settle()
		})
	}
}

// pcs cluster kill stops a node's cluster services immediately. The other nodes detect the loss, and the node can rejoin.
func TestClusterKill_NodeCanRejoin(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs cluster kill")
		s.expectServicesStopped("node1")
		s.awaitState("node2", "two votes", func(state api.State) bool { return state.Quorum.Total == 2 })
		s.startServicesOn("node1")
		s.awaitSettled()
	})
}

// A cluster can be renamed only while it is stopped.
func TestClusterRename_OnlyWhileStopped(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.expectRefusal("node1", "pcs cluster rename other", "running")
		s.must("node1", "pcs cluster stop --all", "pcs cluster rename other")
		s.startServicesOn(s.memberNames()...)
		s.awaitSettled()
		for _, name := range s.memberNames() {
			s.expectOutput(name, "pcs status", "Cluster name: other\n")
		}
	})
}

// The agent sets its promotion score only in start and promote. The node must therefore keep the score while its cluster
// services are stopped.
func TestMaintenance_PromotedInstanceSurvivesClusterStop(t *testing.T) {
	runScenario(t, layout{members: 1}, func(s *scenario) {
		s.must("node1", "pcs resource create db ocf:sim:database promotable")
		s.awaitOutput("node1", "pcs status resources", "* Promoted")
		s.must("node1", "pcs status wait 60", "pcs property set maintenance-mode=true", "pcs status wait 60")
		s.takeCalls()
		s.must("node1", "pcs cluster stop --force")
		s.expectRefusal("node1", "pcs cluster reload corosync", "not running")
		s.startServicesOn("node1")
		s.awaitOutput("node1", "crm_attribute --lifetime=reboot --name=master-db --query", "value=1000")
		if r := s.try("node1", "pcs property set maintenance-mode=false"); r.code != 0 || r.stderr != "" {
			t.Errorf("end of the maintenance = %+v, want status 0 and no warning", r)
		}
		s.awaitSettled()
		s.expectOutput("node1", "pcs status resources", "* Promoted")
		s.expectCalls()
	})
}

// createOn creates a resource that prefers a node, and waits until it runs there.
func (s *scenario) createOn(name, rsc, agentAndOptions string) {
	s.t.Helper()
	s.must("node1", "pcs resource create "+rsc+" "+agentAndOptions+" --disabled", "pcs constraint location "+rsc+" prefers "+name,
		"pcs resource enable "+rsc+" --wait")
	s.awaitActive(rsc, name)
	s.takeCalls()
}

// A running node gets another ID. It keeps its attributes, and its resource keeps running.
func TestNodes_RenumberRunningNode(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs node attribute node3 rack=3")
		s.createOn("node3", "a", "ocf:sim:service")
		s.renumber(1, 2, 7)
		s.awaitOutput("node1", "pcs status --full", "Node node3 (7): online")
		s.awaitSettled()
		if nodes := s.must("node1", "cibadmin --query --scope nodes"); strings.Count(nodes, `uname="node3"`) != 1 || !strings.Contains(nodes, "rack") {
			t.Errorf("nodes section:\n%s\nwant one entry for node3, with its attribute", nodes)
		}
		s.expectCalls()
	})
}
