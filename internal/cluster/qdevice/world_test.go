package qdevice

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/vote"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/cluster/quorum"
)

const step = 10 * time.Millisecond

// world simulates the clients of a cluster and a qnetd server on a virtual clock. It generates the views that the
// membership protocol would install.
type world struct {
	*rand.Rand
	cfg             Config
	quorum          quorum.Config
	server          *vote.Core    // nil while the server is down
	startedAt       time.Duration // when the server started
	previousHolders map[string][]uint32
	corosyncQnetd   bool // emulate corosync-qnetd, which has a shorter timeout and forgets the vote holders
	now             time.Duration
	nodes           []*node
	conns           []*conn
	removals        []removal
	counter         uint64
	log             []string
}

type node struct {
	id                uint32
	core              *Core
	view              *membership.View
	next              *membership.View // the next view, which the node installs at time at
	at                time.Duration
	group             int  // nodes in the same group can reach each other
	serverUnreachable bool // the node cannot reach the server

	vote    membership.Device
	until   time.Duration // when the node will have stopped its resources after losing the vote
	warning string
}

// conn simulates a TCP connection. Data sent during a network outage arrives after it.
type conn struct {
	node                     *node
	id                       int       // the client's number for the connection
	server                   vote.Conn // the server's number for the connection
	in, out                  []packet  // packets to the server, and packets to the node
	openOnNode, openOnServer bool      // whether each side has the connection open
	lastReceivedAt, latency  time.Duration
}

// removal is a client that the server will remove at the given time.
type removal struct {
	at   time.Duration
	conn vote.Conn
}

type packet struct {
	at time.Duration
	m  *wire.Message // nil closes the connection
	by error         // the error that the node sees when the connection closes
}

func newWorld(seed uint64, size int, algorithm wire.Algorithm, corosyncQnetd bool) *world {
	w := &world{corosyncQnetd: corosyncQnetd, Rand: rand.New(rand.NewPCG(seed, 1)), quorum: quorum.Config{Votes: map[uint32]int{}, DeviceVotes: 1}}
	if algorithm != wire.FFSplit {
		w.quorum.DeviceVotes = size - 1
	}
	w.cfg = Config{Cluster: "hacl", Version: 3, Host: "arbiter:5403", Votes: w.quorum.DeviceVotes, Algorithm: algorithm,
		TieBreaker: wire.TieBreaker{Mode: wire.Lowest}, Timeout: 10 * time.Second, Sync: 30 * time.Second, Connect: 8 * time.Second,
		Token: time.Second, Tolerance: time.Second, Tick: 50 * time.Millisecond}
	for i := range size {
		w.cfg.Nodes = append(w.cfg.Nodes, uint32(i+1))
		w.quorum.Votes[uint32(i+1)] = 1
	}
	w.start()
	for _, id := range w.cfg.Nodes {
		cfg := w.cfg
		cfg.Self = id
		w.nodes = append(w.nodes, &node{id: id, core: New(0, cfg, func() time.Duration { return 0 }), at: -1})
	}
	w.regroup()
	return w
}

func (w *world) start() {
	w.server, w.startedAt = &vote.Core{PreviousHolders: w.previousHolders}, w.now
	if w.corosyncQnetd {
		w.server.PreviousHolders, w.startedAt = nil, w.now-time.Hour // skip the wait after a restart
	}
}

// stop shuts down the server and closes all its connections.
func (w *world) stop() {
	w.previousHolders = w.server.Holders()
	w.server, w.removals = nil, nil
	by := []error{io.EOF, io.ErrUnexpectedEOF}[w.IntN(2)]
	for _, c := range w.conns {
		c.close(w, by)
	}
}

// close closes the server's side of the connection.
func (c *conn) close(w *world, by error) {
	if c.openOnServer {
		c.openOnServer = false
		c.out = append(c.out, packet{at: w.now, by: by})
	}
}

// regroup schedules a new view, one token timeout from now, for each group whose membership has changed.
func (w *world) regroup() {
	for _, n := range w.nodes {
		members := w.group(n)
		if members[0] != n.id {
			continue
		}
		w.counter++
		ring := membership.Ballot{Counter: w.counter, Node: n.id}
		v := &membership.View{Ballot: ring, Ring: ring, DC: n.id}
		for _, id := range members {
			v.Members = append(v.Members, membership.Peer{ID: id})
		}
		v.Quorum = w.quorum.Evaluate(members, quorum.Memory{}, false, quorum.Override{})
		for _, id := range members {
			m := w.nodes[id-1]
			if m.view != nil && slices.Equal(m.view.IDs(), members) && m.next == nil {
				continue // the members are unchanged; the loop below handles a changed ring
			}
			m.next, m.at = v, w.now+w.cfg.Token+time.Duration(w.IntN(200))*time.Millisecond
		}
	}
	// All members of a view share one ring, so every member of a new view must install it.
	for _, n := range w.nodes {
		if n.next == nil {
			continue
		}
		for _, id := range n.next.IDs() {
			if m := w.nodes[id-1]; m.next != n.next {
				m.next, m.at = n.next, n.at
			}
		}
	}
}

func (w *world) group(n *node) (members []uint32) {
	for _, m := range w.nodes {
		if m.group == n.group {
			members = append(members, m.id)
		}
	}
	return members
}

func (w *world) logf(format string, args ...any) {
	w.log = append(w.log, fmt.Sprintf("%8.2f ", w.now.Seconds())+fmt.Sprintf(format, args...))
}

func (w *world) run(d time.Duration) error {
	for end := w.now + d; w.now < end; {
		w.now += step
		w.enter()
		if w.server != nil {
			w.send(w.server.Tick(w.now - w.startedAt))
			for _, g := range w.removals {
				if g.at <= w.now {
					w.send(w.server.Remove(w.now-w.startedAt, g.conn))
				}
			}
			w.removals = slices.DeleteFunc(w.removals, func(g removal) bool { return g.at <= w.now })
		}
		for _, c := range slices.Clone(w.conns) {
			w.deliver(c)
		}
		w.conns = slices.DeleteFunc(w.conns, func(c *conn) bool { return !c.openOnNode && !c.openOnServer })
		if w.now%w.cfg.Tick == 0 {
			for _, n := range w.nodes {
				w.do(n, n.core.Tick(w.now))
			}
		}
		if err := w.check(); err != nil {
			return err
		}
	}
	return nil
}

// enter installs the views that are due, and reinstalls a view if the device's vote has changed.
func (w *world) enter() {
	for _, n := range w.nodes {
		if n.next != nil && w.now >= n.at {
			n.view, n.next = n.next, nil
			w.logf("%d enters %v", n.id, n.view)
			n.core.SetStandby((n.view.Ring.Counter+uint64(n.id))%3 == 0)
			w.do(n, n.core.Entered(w.now, n.view))
		}
	}
	for _, n := range w.nodes {
		if n.view == nil || n.next != nil {
			continue
		}
		device := false
		for _, id := range n.view.IDs() {
			m := w.nodes[id-1]
			device = device || m.group == n.group && m.vote.Votes && m.vote.Ring == n.view.Ring
		}
		if device != n.view.Quorum.Device {
			v := *n.view
			v.Quorum = w.quorum.Evaluate(v.IDs(), quorum.Memory{}, device, quorum.Override{})
			n.view = &v
			w.do(n, n.core.Entered(w.now, n.view))
		}
	}
}

// deliver delivers the packets that are due on a connection.
func (w *world) deliver(c *conn) {
	if c.node.serverUnreachable {
		w.expire(c)
		return
	}
	for len(c.in) > 0 && c.in[0].at <= w.now {
		m := c.in[0].m
		c.in = c.in[1:]
		if !c.openOnServer {
			continue
		}
		c.lastReceivedAt = w.now
		if m == nil {
			w.ended(c, true)
			continue
		}
		if w.corosyncQnetd {
			m = &wire.Message{Type: m.Type, Options: slices.DeleteFunc(slices.Clone(m.Options), func(o wire.Option) bool { return o.Key == wire.Silence })}
		}
		out, err := w.server.Receive(w.now-w.startedAt, c.server, vote.Peer{}, m)
		w.send(out)
		if err != nil {
			c.close(w, io.EOF)
			w.ended(c, false)
		}
	}
	w.expire(c)
	for len(c.out) > 0 && c.out[0].at <= w.now {
		m, by := c.out[0].m, c.out[0].by
		c.out = c.out[1:]
		switch {
		case !c.openOnNode:
		case m == nil:
			c.openOnNode = false
			w.do(c.node, c.node.core.Lost(w.now, c.id, by))
		default:
			w.do(c.node, c.node.core.Received(w.now, c.id, m))
		}
	}
}

// expire closes the server's side of a connection whose node has been silent for too long.
func (w *world) expire(c *conn) {
	if !c.openOnServer {
		return
	}
	timeout := w.server.ReadTimeout(c.server)
	if _, node := w.server.Identify(c.server); w.corosyncQnetd && node != 0 {
		timeout = (timeout - time.Second) * 3 / 4 // 1.5 heartbeat intervals instead of 2 intervals plus a second
	}
	if w.now >= c.lastReceivedAt+timeout {
		w.logf("server times out node %d", c.node.id)
		c.close(w, io.EOF)
		w.ended(c, false)
	}
}

// ended schedules the removal of a disconnected client for the time when its vote has expired.
func (w *world) ended(c *conn, byClient bool) {
	c.openOnServer = false
	g := removal{w.now, c.server}
	if !w.corosyncQnetd {
		g.at += w.server.Disconnected(w.now-w.startedAt, c.server, byClient)
	}
	w.removals = append(w.removals, g)
}

func (w *world) send(list []vote.Send) {
	for _, s := range list {
		i := slices.IndexFunc(w.conns, func(c *conn) bool { return c.server == s.To })
		if i >= 0 {
			w.conns[i].out = append(w.conns[i].out, packet{at: w.now + w.conns[i].latency, m: s.Message})
		}
	}
}

func (w *world) do(n *node, effects []Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case Dial:
			w.dial(n, e)
		case Send:
			if c := w.conn(n, e.Conn); c != nil {
				c.in = append(c.in, packet{at: w.now + c.latency, m: e.Message})
			}
		case HangUp:
			if c := w.conn(n, e.Conn); c != nil {
				c.openOnNode = false
				c.in = append(c.in, packet{at: w.now + c.latency})
			}
		case Check:
			w.do(n, n.core.Checked(w.now, e.Number, true))
		case Vote:
			if n.vote.Votes && !e.Votes {
				n.until = w.now + w.cfg.Token/4
			}
			if e.For = 0; n.vote != e.Device {
				w.logf("%d: vote %+v", n.id, e.Device)
			}
			n.vote = e.Device
		case Warning:
			w.logf("%d: %s", n.id, e.Text)
			n.warning = e.Text
		}
	}
}

func (w *world) dial(n *node, e Dial) {
	if n.serverUnreachable || w.server == nil {
		w.do(n, n.core.Dialed(w.now, e.Conn, errors.New("connection refused")))
		return
	}
	w.logf("%d connects", n.id)
	c := &conn{node: n, id: e.Conn, server: vote.Conn(w.Uint64()), openOnNode: true, openOnServer: true, lastReceivedAt: w.now}
	w.conns = append(w.conns, c)
	w.do(n, n.core.Dialed(w.now, e.Conn, nil))
}

func (w *world) conn(n *node, id int) *conn {
	i := slices.IndexFunc(w.conns, func(c *conn) bool { return c.node == n && c.id == id && c.openOnNode })
	if i < 0 {
		return nil
	}
	return w.conns[i]
}

// check verifies the safety invariant. While one ring holds the vote, no node outside that ring holds it or is still
// stopping its resources.
func (w *world) check() error {
	for _, n := range w.nodes {
		if !n.vote.Votes || n.vote.Ring != n.view.Ring {
			continue
		}
		for _, o := range w.nodes {
			if !n.view.Has(o.id) && (o.vote.Votes || w.now < o.until) {
				return fmt.Errorf("at %v nodes %d and %d both have the vote:\n%s", w.now, n.id, o.id, strings.Join(w.log, "\n"))
			}
		}
	}
	return nil
}

func (w *world) injectFault() {
	switch w.IntN(8) {
	case 0, 1, 2:
		for _, n := range w.nodes {
			n.group = w.IntN(2)
		}
		w.regroup()
	case 3, 4:
		n := w.nodes[w.IntN(len(w.nodes))]
		n.serverUnreachable = !n.serverUnreachable
		w.logf("node %d cannot reach the server: %v", n.id, n.serverUnreachable)
	case 5:
		if w.server != nil {
			w.logf("server stops")
			w.stop()
		} else {
			w.logf("server starts")
			w.start()
		}
	case 6:
		for _, c := range w.conns {
			c.latency = time.Duration(w.IntN(1500)) * time.Millisecond
		}
	case 7: // one partition loses its peers and the server at the same moment
		for i, n := range w.nodes {
			n.group, n.serverUnreachable = i%2, i%2 == w.IntN(2)
		}
		w.regroup()
	}
}

func (w *world) heal() error {
	if w.server == nil {
		if err := w.run(w.cfg.Token / 2); err != nil { // a real server cannot restart faster than nodes release the vote
			return err
		}
		w.start()
	}
	for _, c := range w.conns {
		c.latency = 0
	}
	for _, n := range w.nodes {
		n.group, n.serverUnreachable = 0, false
	}
	w.logf("all faults healed")
	w.regroup()
	return w.run(time.Minute)
}

// runFaults injects random faults, heals them all, and checks that every node gets the vote again.
func (w *world) runFaults(faults int) error {
	for range faults {
		if err := w.run(w.cfg.Token/2 + time.Duration(w.IntN(20000))*time.Millisecond); err != nil {
			return err
		}
		w.injectFault()
	}
	if err := w.heal(); err != nil {
		return err
	}
	for _, n := range w.nodes {
		if !n.vote.Votes || n.vote.Ring != n.view.Ring || n.warning != "" {
			return fmt.Errorf("node %d has no vote (%+v) or has a warning (%s):\n%s", n.id, n.vote, n.warning, strings.Join(w.log, "\n"))
		}
	}
	return nil
}

func TestCore_AtMostOneRingHoldsVote(t *testing.T) {
	for _, algorithm := range []wire.Algorithm{wire.FFSplit, wire.LMS, wire.TwoNodeLMS} {
		for _, size := range []int{2, 3, 4} {
			if size > 2 && algorithm == wire.TwoNodeLMS || size == 3 && algorithm == wire.FFSplit {
				continue
			}
			t.Run(fmt.Sprint(algorithm, size), func(t *testing.T) {
				for seed := range uint64(30) {
					if err := newWorld(seed, size, algorithm, seed%2 == 0).runFaults(12); err != nil {
						t.Fatalf("seed %d: %v", seed, err)
					}
				}
			})
		}
	}
}
