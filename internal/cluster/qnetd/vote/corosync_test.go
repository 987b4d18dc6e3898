package vote

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// corosync models a node that runs Corosync's votequorum and corosync-qdevice.
type corosync struct {
	w             *world
	id            uint32
	ring          wire.Ring // the ring that is being formed
	members       []uint32
	seen          wire.Ring // the ring that the current quorum state applies to
	quorumMembers []uint32
	quorate       bool
	cast          bool

	conn           *connection // nil while disconnected
	ready          bool        // the client has completed Init
	echo, answered uint32
}

// changed handles a membership change. The quorum state stays the same until the client reports a vote for the new ring
// or the sync timeout expires.
func (n *corosync) changed() {
	ring := n.ring
	if !n.ready {
		n.poll(false)
		return
	}
	n.send(n.list(wire.Membership))
	n.w.after(4*n.w.timeout, func() {
		if n.ring == ring && n.seen != ring {
			n.poll(false)
		}
	})
}

// poll tells Corosync whether to count the device's vote.
func (n *corosync) poll(cast bool) {
	n.cast, n.seen, n.quorumMembers = cast, n.ring, n.members
	votes := len(n.quorumMembers)
	if cast {
		votes++
	}
	n.quorate = votes > (len(n.w.nodes)+1)/2
	n.w.logf("node %d: ring %v with %v, vote %v, quorum %v", n.id, n.seen, n.quorumMembers, cast, n.quorate)
}

func (n *corosync) send(m *wire.Message) {
	l := n.conn
	n.w.put(l.up, func() { n.w.serve(l, m) })
}

func (n *corosync) list(kind wire.ListType) *wire.Message {
	nodes := n.members
	if kind == wire.InitialConfig {
		nodes = nil
		for _, o := range n.w.nodes {
			nodes = append(nodes, o.id)
		}
	}
	m := list(kind, 0, nodes)
	return m.Ring(n.ring)
}

func (n *corosync) connect() {
	w := n.w
	l := &connection{conn: Conn(len(w.conns) + 1), up: &pipe{hosts: [2]int{int(n.id), 0}}, down: &pipe{hosts: [2]int{0, int(n.id)}}}
	w.pipes = append(w.pipes, l.up, l.down)
	w.conns[l.conn], n.conn = l, l
	n.send(wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
	w.after(w.heartbeat(), func() {
		if n.conn == l && !n.ready {
			n.disconnect()
		}
	})
}

func (w *world) heartbeat() time.Duration { return w.timeout * 4 / 5 }

// disconnect abandons the connection. Corosync learns of it first, and then the server.
func (n *corosync) disconnect() {
	l, was := n.conn, n.ready
	n.conn, n.ready = nil, false
	n.w.after(n.w.upTo(n.w.maxDelay), func() {
		if was {
			n.w.logf("node %d lost the server", n.id)
			n.poll(false)
		}
		n.w.put(l.up, func() { n.w.serve(l, nil) })
		n.w.after(n.w.upTo(n.w.timeout*45/100), n.connect)
	})
}

func (n *corosync) beat(l *connection) {
	n.w.after(n.w.heartbeat(), func() {
		if n.conn != l {
			return
		}
		if n.echo != n.answered {
			n.disconnect()
			return
		}
		n.echo++
		n.send(wire.New(wire.EchoRequest, n.echo))
		n.beat(l)
	})
}

func (n *corosync) receive(l *connection, m *wire.Message) {
	if n.conn != l {
		return
	}
	switch m.Type {
	case wire.PreinitReply:
		n.send(wire.New(wire.Init, 2).U32(wire.NodeID, n.id).U16(wire.AlgorithmUsed,
			uint16(wire.FFSplit)).U32(wire.Heartbeat, uint32(n.w.heartbeat().Milliseconds())).
			TieBreaker(wire.TieBreaker{Mode: wire.Lowest}).Ring(n.ring))
	case wire.InitReply:
		if m.Number(wire.ErrorCode) != 0 {
			n.disconnect()
			return
		}
		n.ready, n.echo, n.answered = true, 0, 0
		n.send(n.list(wire.InitialConfig))
		n.send(n.list(wire.Membership))
		n.beat(l)
	case wire.EchoReply:
		n.answered = uint32(m.Number(wire.Seq))
	case wire.VoteInfo, wire.NodeListReply:
		ring, _ := m.GetRing()
		if vote := wire.Vote(m.Number(wire.VoteKey)); ring == n.ring && (vote == wire.ACK || vote == wire.NACK) {
			n.poll(vote == wire.ACK)
		}
		if m.Type == wire.VoteInfo {
			n.send(wire.New(wire.VoteInfoReply, uint32(m.Number(wire.Seq))))
		}
	}
}

// splitBrain returns a description of a split brain, or "" if there is none. In a split brain, half of the nodes are
// quorate through the device's vote while a node outside their ring is still quorate in a ring that is not newer. A
// node that has a majority without the device and is not connected to the server is exempt, because it may notice the
// loss of its peers later.
func (w *world) splitBrain() string {
	for _, x := range w.nodes {
		if !x.cast || 2*len(x.quorumMembers) > len(w.nodes) {
			continue
		}
		for _, y := range w.nodes {
			if !y.ready && !y.cast && 2*len(y.quorumMembers) > len(w.nodes) {
				continue
			}
			if x.quorate && y.quorate && x.seen.Seq >= y.seen.Seq && !slices.Contains(x.quorumMembers, y.id) {
				return fmt.Sprintf("%v: node %d has quorum with %v, and node %d with %v", w.now, x.id, x.quorumMembers, y.id, y.quorumMembers)
			}
		}
	}
	return ""
}

// Under any sequence of network partitions and server restarts, two partitions of a Corosync cluster never have quorum
// at the same time, and one partition has quorum in the end.
func TestCore_AtMostOnePartitionHasQuorum(t *testing.T) {
	for seed := range uint64(250) {
		if !runScenario(t, seed) {
			return
		}
	}
}

func runScenario(t *testing.T, seed uint64) bool {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 0)), timeout: 2 * time.Second, maxDelay: 800 * time.Millisecond,
		partitioned: map[[2]int]bool{}, conns: map[Conn]*connection{}}
	if seed%2 == 0 {
		w.timeout *= 5
	}
	w.start()
	for id := range uint32(2 + 2*w.IntN(2)) {
		n := &corosync{w: w, id: id + 1}
		w.nodes = append(w.nodes, n)
	}
	w.regroup()
	w.advance(time.Second)
	for _, n := range w.nodes {
		w.after(w.upTo(time.Second), n.connect)
	}
	w.advance(4 * w.timeout)
	failure := ""
	for range 20 {
		w.injectFault()
		for end := w.now + w.upTo(w.upTo(8*w.timeout)); w.now < end && failure == ""; failure = w.splitBrain() {
			w.advance(10 * time.Millisecond)
		}
	}
	if failure == "" {
		if w.run == 0 {
			w.start()
		}
		w.isolate(w.IntN(2), false)
		w.advance(10 * w.timeout)
		failure = w.checkConverged()
	}
	if failure != "" {
		t.Errorf("seed %d: %s", seed, failure)
		for _, line := range w.log[max(0, len(w.log)-40):] {
			t.Log(line)
		}
	}
	return failure == ""
}

// checkConverged describes any node whose quorum state is wrong although all nodes can reach the server. It returns ""
// if there is none.
func (w *world) checkConverged() string {
	quorate := 0
	for _, n := range w.nodes {
		if n.quorate != w.nodes[n.quorumMembers[0]-1].quorate {
			return fmt.Sprintf("node %d has quorum: %v, unlike other members of %v", n.id, n.quorate, n.quorumMembers)
		}
		if n.quorate {
			quorate++
		}
	}
	if quorate < len(w.nodes)/2 {
		return fmt.Sprintf("%d nodes have quorum", quorate)
	}
	return w.splitBrain()
}

// injectFault changes the network connectivity at random, or stops or starts the server.
func (w *world) injectFault() {
	switch w.IntN(6) {
	case 0:
		if w.run > 0 {
			w.logf("server dies")
			w.kill()
		}
		if w.IntN(2) == 0 {
			w.start()
		}
	case 1, 2:
		if w.run == 0 {
			w.logf("server starts")
			w.start()
		}
	case 3:
		for _, n := range w.nodes {
			lost := w.IntN(2) == 0
			w.logf("node %d cannot reach the server: %v", n.id, lost)
			w.setPartitioned(0, int(n.id), lost)
		}
	default:
		w.isolate(w.IntN(len(w.nodes)/2+1), w.IntN(2) == 0)
	}
}

// isolate partitions some random nodes from the rest. If lost is true, they also cannot reach the server.
func (w *world) isolate(some int, lost bool) {
	order := w.Perm(len(w.nodes))
	w.logf("isolate the first %d of %v; also from the server: %v", some, order, lost)
	for i, a := range order {
		for j, b := range order[:i] {
			w.setPartitioned(a+1, b+1, (i < some) != (j < some))
		}
		w.setPartitioned(0, a+1, lost && i < some)
	}
}
