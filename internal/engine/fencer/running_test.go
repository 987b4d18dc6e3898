package fencer

import (
	"testing"
	"time"
)

func (c *testCluster) wantAgents(node uint32, want int) {
	c.t.Helper()
	if got := c.agents[node]; len(got) != want {
		c.t.Errorf("n%d knows the agents %+v, want %d", node, got, want)
	}
}

func TestCore_AgentCountsOnAllMembersUntilItReturns(t *testing.T) {
	c := newTestCluster(t, 4, board, bannedOnN1)
	c.lose(4)
	c.fence("n4", 0)
	c.wantAgents(3, 1)
	c.dc, c.alive[3] = 3, 20
	c.lose(1)
	c.wantAgents(4, 1)
	c.finishDevice(2, false)
	c.wantAgents(3, 0)
	c.wantAgents(4, 0)
}

func TestCore_AgentOfLostMemberCountsUntilItsTimeout(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.fence("n3", 0)
	c.dc = 2
	c.lose(1)
	c.pass(10 * time.Second)
	c.wantAgents(2, 1)
	c.pass(time.Millisecond)
	c.wantAgents(2, 0)
}
