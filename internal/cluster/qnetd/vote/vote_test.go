package vote

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// cluster simulates the nodes of a cluster against a Core.
type cluster struct {
	t         *testing.T
	server    *Core
	now       time.Duration
	algorithm wire.Algorithm
	tie       wire.TieBreaker
	votes     map[uint32]wire.Vote // the last ACK or NACK that each node received
	mute      map[uint32]bool      // nodes that do not reply to VoteInfo
	log       []string
	// isExclusive is true if the last ACK was marked as exclusive.
	isExclusive bool
	// hasLostVote is true if the last InitReply had the option VoteLost.
	hasLostVote bool
}

func newCluster(t *testing.T, algorithm wire.Algorithm) *cluster {
	return &cluster{t: t, server: &Core{}, now: time.Hour, algorithm: algorithm, tie: wire.TieBreaker{Mode: wire.Lowest},
		votes: map[uint32]wire.Vote{}, mute: map[uint32]bool{}}
}

func (c *cluster) send(node uint32, m *wire.Message) {
	c.t.Helper()
	out, err := c.server.Receive(c.now, Conn(node), Peer{}, m)
	if err != nil {
		c.t.Fatalf("node %d: %v", node, err)
	}
	c.deliver(out)
}

func (c *cluster) deliver(out []Send) {
	c.t.Helper()
	for _, s := range out {
		node, vote := uint32(s.To), wire.Vote(s.Message.Number(wire.VoteKey))
		switch {
		case s.Message.Type == wire.ServerError, s.Message.Type == wire.InitReply && s.Message.Number(wire.ErrorCode) != 0:
			c.log = append(c.log, fmt.Sprintf("%d: %v", node, wire.Code(s.Message.Number(wire.ErrorCode))))
		case vote == wire.ACK || vote == wire.NACK:
			c.votes[node] = vote
		}
		if s.Message.Type == wire.InitReply {
			c.hasLostVote = s.Message.Has(wire.VoteLost)
		}
		if vote == wire.ACK {
			c.isExclusive = s.Message.Has(wire.Exclusive)
		}
		if s.Message.Type == wire.VoteInfo {
			c.log = append(c.log, fmt.Sprintf("%d: %v", node, vote))
			if !c.mute[node] {
				c.send(node, wire.New(wire.VoteInfoReply, uint32(s.Message.Number(wire.Seq))))
			}
		}
	}
}

func (c *cluster) connect(nodes ...uint32) {
	c.t.Helper()
	for _, n := range nodes {
		c.send(n, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
		c.send(n, wire.New(wire.Init, 2).U32(wire.NodeID, n).U16(wire.AlgorithmUsed, uint16(c.algorithm)).U32(wire.Heartbeat, 8000).
			TieBreaker(c.tie).Ring(wire.Ring{Node: n}))
	}
}

func list(kind wire.ListType, ring uint64, nodes []uint32) *wire.Message {
	m := wire.New(wire.NodeList, 3).U8(wire.ListTypeKey, uint8(kind))
	if kind == wire.Membership {
		m.Ring(wire.Ring{Node: nodes[0], Seq: ring})
	}
	for _, n := range nodes {
		m.Nodes(wire.Node{ID: n})
	}
	return m
}

// form sends the given membership to the server from each node in by.
func (c *cluster) form(ring uint64, h wire.Heuristics, members []uint32, by ...uint32) {
	c.t.Helper()
	for _, n := range by {
		m := list(wire.Membership, ring, members)
		if h != wire.Undefined {
			m.U8(wire.HeuristicsKey, uint8(h))
		}
		c.send(n, m)
	}
}

func (c *cluster) holders() (nodes []uint32) {
	for n, v := range c.votes {
		if v == wire.ACK {
			nodes = append(nodes, n)
		}
	}
	slices.Sort(nodes)
	return nodes
}

func (c *cluster) want(what string, nodes ...uint32) {
	c.t.Helper()
	if got := c.holders(); !slices.Equal(got, nodes) {
		c.t.Errorf("%s: vote holders = %v, want %v; log: %v", what, got, nodes, c.log)
	}
}

func (c *cluster) remove(node uint32) {
	delete(c.votes, node)
	c.deliver(c.server.Remove(c.now, Conn(node)))
}

// The server grants the vote to the expected partition when a fully connected cluster splits in two.
func TestCore_ChoosesPartition(t *testing.T) {
	lms, highest, third := wire.LMS, wire.TieBreaker{Mode: wire.Highest}, wire.TieBreaker{Mode: wire.ByID, Node: 3}
	for name, test := range map[string]struct {
		algorithm   wire.Algorithm // 0 = ffsplit
		tie         wire.TieBreaker
		nodes       []uint32
		left, right []uint32
		l, r        wire.Heuristics
		lost        []uint32 // nodes that also lose the server
		want        []uint32
	}{
		"two nodes":                     {nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, want: []uint32{1}},
		"highest wins":                  {tie: highest, nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, want: []uint32{2}},
		"named node wins with its half": {tie: third, nodes: []uint32{1, 2, 3, 4}, left: []uint32{1, 2}, right: []uint32{3, 4}, want: []uint32{3, 4}},
		"heuristics before tie breaker": {nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, l: wire.Fail, r: wire.Pass, want: []uint32{2}},
		"undefined before failed":       {nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, l: wire.Fail, want: []uint32{2}},
		"more nodes win":                {nodes: []uint32{1, 2, 3, 4}, left: []uint32{1}, right: []uint32{2, 3, 4}, want: []uint32{2, 3, 4}},
		"odd: the larger part":          {nodes: []uint32{1, 2, 3}, left: []uint32{1}, right: []uint32{2, 3}, want: []uint32{2, 3}},
		"connected partition wins":      {nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, lost: []uint32{1}, want: []uint32{2}},
		"more connected nodes win":      {nodes: []uint32{1, 2, 3, 4}, left: []uint32{1, 2}, right: []uint32{3, 4}, lost: []uint32{1}, want: []uint32{3, 4}},
		"only a minority is connected":  {nodes: []uint32{1, 2, 3, 4}, left: []uint32{1}, right: []uint32{2, 3, 4}, lost: []uint32{2, 3, 4}},
		"lms: two nodes":                {algorithm: lms, nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, want: []uint32{1}},
		"lms: last one": {algorithm: lms, nodes: []uint32{1, 2, 3}, left: []uint32{3},
			right: []uint32{1, 2}, lost: []uint32{1, 2}, want: []uint32{3}},
		"lms: heuristics": {algorithm: lms, nodes: []uint32{1, 2}, left: []uint32{1}, right: []uint32{2}, r: wire.Pass, want: []uint32{2}},
		"lms: partition of the named node": {algorithm: lms, tie: third, nodes: []uint32{1, 2, 3, 4},
			left: []uint32{1, 2}, right: []uint32{3, 4}, want: []uint32{3, 4}},
		"2nodelms": {algorithm: wire.TwoNodeLMS, tie: highest, nodes: []uint32{1, 2},
			left: []uint32{1}, right: []uint32{2}, want: []uint32{2}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, wire.FFSplit)
			if test.algorithm != 0 {
				c.algorithm = test.algorithm
			}
			if test.tie.Mode != 0 {
				c.tie = test.tie
			}
			c.connect(test.nodes...)
			for _, n := range test.nodes {
				c.send(n, list(wire.InitialConfig, 0, test.nodes))
			}
			c.form(1, wire.Undefined, test.nodes, test.nodes...)
			c.deliver(c.server.Tick(c.now + 3*time.Second))
			c.want("together", test.nodes...)
			for _, n := range test.lost {
				c.remove(n)
			}
			c.now += time.Second
			except := func(nodes []uint32) []uint32 {
				return slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool { return slices.Contains(test.lost, n) })
			}
			c.form(2, test.l, test.left, except(test.left)...)
			c.form(2, test.r, test.right, except(test.right)...)
			for range 3 {
				c.now += 3 * time.Second
				c.deliver(c.server.Tick(c.now))
			}
			c.want("partitioned", test.want...)
		})
	}
}

// twoNodeCluster returns a two-node ffsplit cluster in which both nodes are in one ring and hold the vote.
func twoNodeCluster(t *testing.T) *cluster {
	c := newCluster(t, wire.FFSplit)
	c.connect(1, 2)
	both := []uint32{1, 2}
	c.send(1, list(wire.InitialConfig, 0, both))
	c.send(2, list(wire.InitialConfig, 0, both))
	c.form(1, wire.Undefined, both, 1, 2)
	c.want("together", 1, 2)
	return c
}

// No node gets the vote until the losing nodes have confirmed that they released it.
func TestFFSplit_RevokesBeforeGranting(t *testing.T) {
	c := twoNodeCluster(t)
	c.mute[2], c.log = true, nil
	c.votes = map[uint32]wire.Vote{}
	c.form(2, wire.Undefined, []uint32{1}, 1)
	c.want("only one has reported")
	c.form(2, wire.Undefined, []uint32{2}, 2)
	if want := []string{"2: NACK"}; !reflect.DeepEqual(c.log, want) {
		t.Errorf("votes sent = %v, want %v", c.log, want)
	}
	c.send(2, wire.New(wire.VoteInfoReply, 1)) // reply to an earlier VoteInfo
	c.want("the loser has not answered")
	c.send(2, wire.New(wire.VoteInfoReply, 2))
	c.want("answered", 1)
	c.remove(1)
	c.want("the winner is gone", 2)
}

func TestFFSplit_KeepsActivePartition(t *testing.T) {
	for _, keep := range []bool{true, false} {
		c := twoNodeCluster(t)
		c.remove(1)
		c.form(2, wire.Undefined, []uint32{2}, 2)
		c.want("one is left", 2)
		c.connect(1)
		for n := range uint32(2) {
			if keep {
				c.send(n+1, wire.New(wire.SetOption, 3).U8(wire.KeepActivePartition, 1))
			}
		}
		c.send(1, list(wire.InitialConfig, 0, []uint32{1, 2}))
		c.form(3, wire.Undefined, []uint32{1}, 1)
		if keep {
			c.want("node 1 returned in its own partition", 2)
		} else {
			c.want("node 1 returned in its own partition and wins the tie", 1)
		}
	}
}

// A restarted server does not grant the vote to one partition while the other may still be using it.
func TestFFSplit_WaitsAfterRestart(t *testing.T) {
	for name, test := range map[string]struct {
		before map[string][]uint32
		waits  bool
	}{
		"nothing is known":              {nil, true},
		"both had it":                   {map[string][]uint32{"hacl": {1, 2}}, true},
		"the other node had it":         {map[string][]uint32{"hacl": {2}}, true},
		"this one had it":               {map[string][]uint32{"hacl": {1}}, false},
		"only another cluster is known": {map[string][]uint32{"other": {1}}, true},
	} {
		c := newCluster(t, wire.FFSplit)
		c.server.PreviousHolders, c.now = test.before, time.Second
		c.connect(1)
		c.send(1, list(wire.InitialConfig, 0, []uint32{1, 2}))
		c.form(2, wire.Undefined, []uint32{1}, 1)
		if got := len(c.holders()) == 0; got != test.waits {
			t.Errorf("%s: server waits = %v, want %v", name, got, test.waits)
		}
		c.deliver(c.server.Tick(17 * time.Second))
		c.want(name, 1)
		if got := c.server.Holders()["hacl"]; !slices.Equal(got, []uint32{1}) {
			t.Errorf("%s: Holders() = %v, want [1]", name, got)
		}
	}
}

// Nodes that have not reconnected after a server restart may still use the vote from the previous run. After a split,
// one partition must wait for such nodes in the other partition, even if some of that partition's nodes have
// reconnected.
func TestFFSplit_WaitsForUnseenNodesAfterRestart(t *testing.T) {
	for _, met := range []bool{true, false} {
		c := newCluster(t, wire.FFSplit)
		all, here := []uint32{1, 2, 3, 4}, []uint32{1, 2, 3}
		if met {
			here = all
		}
		c.server.PreviousHolders, c.now = map[string][]uint32{"hacl": all}, time.Second
		c.connect(here...)
		for _, n := range here {
			c.send(n, list(wire.InitialConfig, 0, all))
		}
		c.form(1, wire.Undefined, all, here...)
		c.want("together", here...)
		c.form(2, wire.Undefined, []uint32{3, 4}, here[2:]...)
		clear(c.votes)
		c.form(2, wire.Undefined, []uint32{1, 2}, 1, 2)
		if got := len(c.holders()) > 0; got != met {
			t.Errorf("all were connected: %v, one half has the vote: %v", met, got)
		}
		c.deliver(c.server.Tick(17 * time.Second))
		c.want("later", 1, 2)
	}
}

// A node can be in only one partition. If two memberships contain it, one of them is about to change.
func TestFFSplit_WaitsWhileMembershipsOverlap(t *testing.T) {
	c := newCluster(t, wire.FFSplit)
	all := []uint32{1, 2, 3, 4}
	c.connect(2, 4)
	for _, n := range []uint32{2, 4} {
		c.send(n, list(wire.InitialConfig, 0, all))
	}
	c.form(2, wire.Undefined, []uint32{2, 3}, 2)
	c.form(2, wire.Undefined, []uint32{1, 4}, 4)
	c.want("partitioned", 4)
	c.log = nil
	c.form(3, wire.Undefined, []uint32{1, 2}, 2)
	c.want("one has changed", 4)
	if len(c.log) > 0 {
		t.Errorf("votes were sent before the other node reported: %v", c.log)
	}
	c.form(3, wire.Undefined, []uint32{3, 4}, 4)
	c.want("both have changed", 2)
}

// After a restart, the server still knows which partition last held the vote.
func TestFFSplit_KeepsActivePartitionAcrossRestart(t *testing.T) {
	for first := range uint32(2) {
		c := newCluster(t, wire.FFSplit)
		c.server.PreviousHolders, c.server.KeepActive, c.now = map[string][]uint32{"hacl": {2}}, true, time.Second
		for i := range uint32(2) {
			n := (first+i)%2 + 1
			c.connect(n)
			c.send(n, list(wire.InitialConfig, 0, []uint32{1, 2}))
			c.form(2, wire.Undefined, []uint32{n}, n)
		}
		c.want("partitioned", 2)
	}
}

// With lms, a newly connected node does not displace the current holder.
func TestLMS_NewcomerDoesNotDisplaceHolder(t *testing.T) {
	c := newCluster(t, wire.LMS)
	both := []uint32{1, 2}
	c.connect(2)
	c.send(2, list(wire.InitialConfig, 0, both))
	c.form(1, wire.Undefined, []uint32{2}, 2)
	c.connect(1)
	c.send(1, list(wire.InitialConfig, 0, both))
	c.form(1, wire.Undefined, []uint32{1}, 1)
	c.want("partitioned", 2)
	c.send(1, wire.New(wire.AskForVote, 9))
	c.want("asked again", 2)
	c.form(2, wire.Undefined, both, 1)
	if d := c.server.ReadTimeout(1); d != 17*time.Second {
		t.Errorf("read timeout = %v, want 17s", d)
	}
	c.form(2, wire.Undefined, both, 2)
	c.deliver(c.server.Tick(c.now + 3*time.Second))
	c.want("together", 1, 2)
}

// With lms, the last remaining node gets the vote even if it was refused before, provided that the previous holder is
// known to have released it.
func TestLMS_LastNodeGetsVote(t *testing.T) {
	for _, silence := range []uint32{0, 1250} {
		c := newCluster(t, wire.LMS)
		both := []uint32{1, 2}
		c.connect(both...)
		for _, n := range both {
			c.send(n, list(wire.InitialConfig, 0, both))
			if silence > 0 {
				c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, silence))
			}
		}
		c.form(1, wire.Undefined, both, both...)
		c.form(2, wire.Undefined, []uint32{1}, 1)
		c.form(2, wire.Undefined, []uint32{2}, 2)
		c.now += 3 * time.Second
		c.deliver(c.server.Tick(c.now))
		c.want("partitioned", 1)
		c.remove(1)
		c.deliver(c.server.Tick(c.now))
		if got := len(c.holders()) > 0; got != (silence > 0) {
			t.Errorf("silence of %d ms: last node has the vote = %v, want true only with a silence timeout", silence, got)
		}
	}
}

// If both nodes announce a silence timeout, lms behaves like ffsplit: the winner gets the vote only after the loser has
// confirmed its release.
func TestLMS_RevokesBeforeGranting(t *testing.T) {
	c := newCluster(t, wire.LMS)
	both := []uint32{1, 2}
	c.connect(both...)
	for _, n := range both {
		c.send(n, list(wire.InitialConfig, 0, both))
		c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, 12000))
	}
	c.form(1, wire.Undefined, both, both...)
	c.now += 3 * time.Second
	c.deliver(c.server.Tick(c.now))
	c.want("together", 1, 2)
	c.mute[2] = true
	delete(c.votes, 1)
	c.form(2, wire.Undefined, []uint32{2}, 2)
	c.form(2, wire.Undefined, []uint32{1}, 1)
	c.now += 3 * time.Second
	c.deliver(c.server.Tick(c.now))
	if got := c.votes[1]; got == wire.ACK {
		t.Error("node 1 got the vote before node 2 released it")
	}
	c.send(2, wire.New(wire.VoteInfoReply, c.server.clients[2].seq))
	c.want("node 2 has released the vote", 1)
}

// A reply to a VoteInfo can cross a NACK that the server has sent since. The client may not have received that NACK, so
// it may still be using the vote.
func TestLMS_ReplyToACKIsNotARelease(t *testing.T) {
	c := newCluster(t, wire.LMS)
	both := []uint32{1, 2}
	c.connect(both...)
	for _, n := range both {
		c.send(n, list(wire.InitialConfig, 0, both))
		c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, 12000))
	}
	c.mute[2] = true
	c.form(1, wire.Undefined, both, 2, 1)
	c.now += 3 * time.Second
	c.deliver(c.server.Tick(c.now))
	if want := []string{"2: ACK"}; !slices.Equal(c.log, want) {
		t.Fatalf("VoteInfo messages before the split = %v, want %v", c.log, want)
	}
	seqOfACK := c.server.clients[2].seq

	clear(c.votes)
	c.form(2, wire.Undefined, []uint32{1}, 1)
	c.form(2, wire.Undefined, []uint32{2}, 2) // the reply to this list is a NACK
	c.send(2, wire.New(wire.VoteInfoReply, seqOfACK))
	c.now += 3 * time.Second
	c.deliver(c.server.Tick(c.now))
	c.want("node 2 has replied only to the ACK")
	c.send(2, wire.New(wire.VoteInfoReply, c.server.clients[2].seq))
	c.want("node 2 has replied to a NACK", 1)
}

func TestCore_RejectsInvalidMessages(t *testing.T) {
	ids := []uint32{1, 2}
	for name, test := range map[string]struct {
		do   func(c *cluster)
		want string
	}{
		"no preinit": {func(c *cluster) { c.send(3, wire.New(wire.Init, 1)) }, "3: preinit message required first"},
		"no init":    {func(c *cluster) { c.send(3, wire.New(wire.EchoRequest, 1)) }, "3: init message required first"},
		"no number":  {func(c *cluster) { c.send(3, &wire.Message{}) }, "3: an option is missing"},
		"no TLS":     {func(c *cluster) { c.server.TLS = wire.TLSRequired; c.connect(3) }, "3: TLS is required"},
		"TLS is off": {func(c *cluster) {
			c.send(3, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("a")))
			c.send(3, wire.New(wire.StartTLS, 2))
		}, "3: the message was not expected"},
		"other tie breaker": {func(c *cluster) { c.tie.Mode = wire.Highest; c.connect(3) }, "3: other nodes of the cluster use a different tie breaker"},
		"other algorithm":   {func(c *cluster) { c.algorithm = wire.LMS; c.connect(3) }, "3: other nodes of the cluster use a different algorithm"},
		"no members":        {func(c *cluster) { c.form(2, 0, []uint32{2}, 1) }, "1: the list of members is empty or lacks the sender"},
		"no nodes":          {func(c *cluster) { c.send(1, list(wire.ChangedConfig, 0, ids[1:])) }, "1: the list of configured nodes is empty or lacks the sender"},
		"ffsplit asked":     {func(c *cluster) { c.send(1, wire.New(wire.AskForVote, 1)) }, "1: the algorithm does not support this message"},
		"heartbeat":         {func(c *cluster) { c.send(1, wire.New(wire.SetOption, 1).U32(wire.Heartbeat, 10)) }, "1: the heartbeat interval is out of bounds"},
		"a server's":        {func(c *cluster) { c.send(1, wire.New(wire.InitReply, 1)) }, "1: the message was not expected"},
	} {
		c := twoNodeCluster(t)
		c.log = nil
		test.do(c)
		if !slices.Equal(c.log, []string{test.want}) {
			t.Errorf("%s: %q, want %q", name, c.log, test.want)
		}
	}
	c := twoNodeCluster(t)
	c.log = nil
	c.send(3, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
	c.send(3, wire.New(wire.Init, 2).U32(wire.NodeID, 1).U16(wire.AlgorithmUsed, 1).U32(wire.Heartbeat, 8000).TieBreaker(c.tie).Ring(wire.Ring{}))
	if !slices.Equal(c.log, []string{"3: a node with this ID is already connected"}) {
		t.Errorf("second connection with the same ID: %q, want DuplicateNode", c.log)
	}
}

// If a cluster's nodes have a certificate, clients without one are excluded, regardless of which connected first.
func TestCore_EvictsClientsWithoutTLS(t *testing.T) {
	a := &Core{TLS: wire.TLSAvailable, NeedCertificate: true}
	join := func(conn Conn, id uint32, secure bool, tie wire.TieMode) wire.Code {
		t.Helper()
		peer := Peer{Secure: secure, Name: "hacl"}
		if _, err := a.Receive(time.Hour, conn, peer, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl"))); err != nil {
			t.Fatal(err)
		}
		out, err := a.Receive(time.Hour, conn, peer, wire.New(wire.Init, 2).U32(wire.NodeID, id).U16(wire.AlgorithmUsed, 1).U32(wire.Heartbeat, 8000).
			TieBreaker(wire.TieBreaker{Mode: tie}).Ring(wire.Ring{Node: id}))
		if err != nil {
			t.Fatal(err)
		}
		return wire.Code(out[0].Message.Number(wire.ErrorCode))
	}
	if code := join(1, 1, false, wire.Highest); code != wire.NoError {
		t.Errorf("first client without TLS: %v, want no error", code)
	}
	if code := join(2, 1, true, wire.Lowest); code != wire.NoError {
		t.Errorf("client with TLS: %v, want no error", code)
	}
	if code := join(3, 2, false, wire.Lowest); code != wire.TLSNeeded {
		t.Errorf("later client without TLS: %v, want TLSNeeded", code)
	}
	if clients, clusters := a.Count(); clients != 1 || clusters != 1 {
		t.Errorf("Count() = %d, %d, want 1, 1", clients, clusters)
	}
	if out, err := a.Receive(time.Hour, 1, Peer{}, wire.New(wire.EchoRequest, 3)); err != nil ||
		wire.Code(out[0].Message.Number(wire.ErrorCode)) != wire.InitNeeded {
		t.Errorf("reply to the evicted client = %v, %v, want InitNeeded", out, err)
	}
	a.Remove(time.Hour, 1)
	if clients, _ := a.Count(); clients != 1 {
		t.Errorf("%d clients after the evicted client was removed, want 1", clients)
	}
}

// A certificate is valid only for the cluster that it names, ignoring case.
func TestCore_RejectsCertificateOfOtherCluster(t *testing.T) {
	a := &Core{TLS: wire.TLSRequired, NeedCertificate: true}
	for _, name := range []string{"other", "", "HACL"} {
		conn, peer := Conn(len(name)), Peer{Secure: true, Name: name}
		if _, err := a.Receive(0, conn, peer, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl"))); err != nil {
			t.Fatal(err)
		}
		_, err := a.Receive(0, conn, peer, wire.New(wire.Init, 2))
		if (err == nil) != (name == "HACL") {
			t.Errorf("certificate for %q: %v", name, err)
		}
	}
}
