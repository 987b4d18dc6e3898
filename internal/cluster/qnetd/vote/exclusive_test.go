package vote

import (
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// announce sends a silence timeout of 1 s from each of the nodes.
func (c *cluster) announce(promises bool, nodes ...uint32) {
	for _, n := range nodes {
		c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, 1000).Flag(wire.LeasePromise, promises))
	}
}

// join connects nodes that have the given configuration, without a promise.
func (c *cluster) join(configured []uint32, nodes ...uint32) {
	c.connect(nodes...)
	for _, n := range nodes {
		c.send(n, list(wire.InitialConfig, 0, configured))
	}
}

// reconnect sends the Init of a new connection for a node.
func (c *cluster) reconnect(conn Conn, node uint32, silence time.Duration) {
	c.send(uint32(conn), wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
	c.send(uint32(conn), wire.New(wire.Init, 2).U32(wire.NodeID, node).U16(wire.AlgorithmUsed, uint16(c.algorithm)).
		U32(wire.Heartbeat, 8000).U32(wire.Silence, uint32(silence.Milliseconds())).Flag(wire.LeasePromise, true).
		TieBreaker(c.tie).Ring(wire.Ring{Node: node}))
}

func TestCore_MarksVoteAsExclusive(t *testing.T) {
	pair, four := []uint32{1, 2}, []uint32{1, 2, 3, 4}
	both := func(c *cluster) {
		c.join(pair, pair...)
		c.announce(true, pair...)
	}
	for _, tc := range []struct {
		name    string
		holders []uint32 // of the server's previous run
		prepare func(c *cluster)
		want    bool
	}{
		{"the peer has timed out", nil, func(c *cluster) { both(c); c.remove(2) }, true},
		{"the peer replies to a NACK", nil, func(c *cluster) { both(c); c.form(2, wire.Undefined, []uint32{2}, 2) }, true},
		{"the peer has made no promise", nil, func(c *cluster) {
			c.join(pair, pair...)
			c.announce(true, 1)
			c.remove(2)
		}, false},
		{"the peer has retracted it", nil, func(c *cluster) { both(c); c.announce(false, 2); c.remove(2) }, false},
		{"the peer has reconnected since", nil, func(c *cluster) {
			both(c)
			c.server.Disconnected(c.now, 2, true)
			c.reconnect(12, 2, time.Second)
			c.remove(12)
		}, false},
		{"the peer has not connected to this run", []uint32{1}, func(c *cluster) { c.join(pair, 1); c.announce(true, 1) }, false},
		{"both have connected to this run", pair, func(c *cluster) { both(c); c.remove(2) }, true},
		{"a removed node had the vote", []uint32{3}, func(c *cluster) {
			both(c)
			c.remove(2)
			c.form(2, wire.Undefined, []uint32{1}, 1)
		}, false},
		{"the pair has had the vote since", []uint32{3}, func(c *cluster) {
			both(c)
			c.form(2, wire.Undefined, pair, pair...)
			c.remove(2)
		}, true},
		{"four nodes", nil, func(c *cluster) {
			c.join(four, four...)
			c.announce(true, four...)
			c.remove(3)
			c.remove(4)
			c.form(9, wire.Undefined, pair, 2)
		}, false},
	} {
		c := newCluster(t, wire.FFSplit)
		c.server.PreviousHolders = map[string][]uint32{"hacl": tc.holders}
		tc.prepare(c)
		members := []uint32{1}
		if len(c.server.clusters["hacl"].Clients[0].Config) == len(four) {
			members = pair
		}
		delete(c.votes, 1)
		c.form(9, wire.Undefined, members, 1)
		if c.votes[1] != wire.ACK || c.isExclusive != tc.want {
			t.Errorf("%s: vote = %v, exclusive = %t, want an ACK with exclusive = %t", tc.name, c.votes[1], c.isExclusive, tc.want)
		}
	}
}

func TestCore_KeepsLaterDeadlineOverReconnection(t *testing.T) {
	c := partitionedWithSilence(t, 12*time.Second)
	c.server.Disconnected(c.now, 1, true)
	c.now += time.Second
	c.reconnect(11, 1, time.Second)
	if got := c.server.Disconnected(c.now, 11, true); got != 11*time.Second {
		t.Errorf("wait after a reconnection with a shorter timeout = %v, want 11s", got)
	}
	c.reconnect(12, 1, time.Second)
	if got := c.server.Disconnected(c.now, 12, true); got != 11*time.Second {
		t.Errorf("wait after a second reconnection = %v, want 11s", got)
	}
	c.reconnect(13, 1, time.Second)
	c.announce(true, 13)
	if got := c.server.Disconnected(c.now, 13, true); got != time.Second {
		t.Errorf("wait after the node has confirmed the shorter timeout = %v, want 1s", got)
	}
}

func TestCore_TellsReconnectingNodeThatOthersHaveVote(t *testing.T) {
	restarted := newCluster(t, wire.FFSplit)
	restarted.server.PreviousHolders = map[string][]uint32{"hacl": {1}}
	for _, tc := range []struct {
		name string
		c    *cluster
		node uint32
		want bool
	}{
		{"the holder", partitionedWithSilence(t, time.Second), 1, false},
		{"its peer", partitionedWithSilence(t, time.Second), 2, true},
		{"the peer of a saved holder", restarted, 2, false},
	} {
		tc.c.server.Disconnected(tc.c.now, Conn(tc.node), true)
		if tc.c.reconnect(11, tc.node, time.Second); tc.c.hasLostVote != tc.want {
			t.Errorf("%s: VoteLost = %t, want %t", tc.name, tc.c.hasLostVote, tc.want)
		}
	}
}
