package simulator

import (
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/qnetd/wire"
)

// network holds the state of the simulated network. Faults increment and decrement its counters, so they can overlap.
type network struct {
	n        int
	blocked  []int           // indexed by from*n+to: number of faults that block this direction
	filtered []int           // like blocked, but only for datagrams
	loss     int             // percent of datagrams lost
	jitter   time.Duration   // maximum additional delay
	captures []packetCapture // indexed by from*n+to
	heard    []time.Duration // indexed by to*n+from: when the last datagram arrived that was not a replay
}

func newNetwork(n int) network {
	return network{n: n, blocked: make([]int, n*n), filtered: make([]int, n*n), captures: make([]packetCapture, n*n), heard: make([]time.Duration, n*n)}
}

func (n *network) blockCount(from, to int) *int { return &n.blocked[from*n.n+to] }

func (w *world) passes(from, to *host) bool {
	return *w.net.blockCount(from.networkIndex(), to.networkIndex()) == 0
}

func (w *world) bothWays(a, b *host) bool {
	return a.power && b.power && w.passes(a, b) && w.passes(b, a)
}

func (w *world) delay() time.Duration {
	d := w.between(200*time.Microsecond, 2*time.Millisecond)
	if w.net.jitter > 0 && w.chance(3) {
		d += w.between(0, w.net.jitter)
	}
	return d
}

// packet is a heartbeat on the network. An attacker cannot forge a packet but can replay one.
type packet struct {
	from membership.Peer
	beat link.Heartbeat
	seq  uint64
}

// packetCapture is a ring buffer of the most recent packets in one direction. The replay fault uses it.
type packetCapture struct {
	packets [8]packet
	n       int
}

// sendDatagram sends a packet, which may be lost, duplicated or reordered.
func (w *world) sendDatagram(from, to *host, p packet) {
	copies := 1
	switch {
	case w.net.loss > 0 && w.rnd.IntN(100) < w.net.loss:
		return
	case w.chance(50):
		copies = 2
	}
	for range copies {
		w.after(w.delay(), func() {
			if w.passes(from, to) && w.net.filtered[from.index*w.net.n+to.index] == 0 && to.power {
				w.net.heard[to.index*w.net.n+from.index] = w.now
				t := &w.net.captures[from.index*w.net.n+to.index]
				t.packets[t.n%len(t.packets)] = p
				t.n++
				w.deliverPacket(to, p)
			}
		})
	}
}

func (w *world) deliverPacket(to *host, p packet) {
	switch d := to.d; {
	case d == nil:
	case to.stalled:
		d.runOrDefer(arrival, func() { d.handlePacket(p) })
	default:
		d.handlePacket(p)
	}
}

// replay resends captured packets from all other nodes to one node for a while. They arrive even if the path is
// blocked.
func (w *world) replay(s *step) {
	to, d := s.h, s.between("for", token, 6*token)
	w.logf("FAULT heartbeats to %s are replayed for %v", to.name, d)
	w.impair(d)
	end := w.now + d
	var again func()
	again = func() {
		if w.now > end {
			return
		}
		for _, from := range w.hosts {
			if t := &w.net.captures[from.index*w.net.n+to.index]; from != to && t.n > 0 && to.power {
				w.deliverPacket(to, t.packets[w.rnd.IntN(min(t.n, len(t.packets)))])
			}
		}
		w.unlessHealed(beat, again)
	}
	again()
}

type frameKind int

const (
	frameMessage frameKind = iota
	frameCommand           // a command that must be acknowledged
	frameAck               // an acknowledgment
	frameEnd               // the sender closed its end
	frameRemote            // between a cluster node and a remote node
	frameVote              // between a cluster node and qnetd
)

type frame struct {
	at      time.Duration // arrival time
	kind    frameKind
	message node.Message
	quorate bool // for a result: whether the DC produced it in a quorate view
	seq     uint64
	command command
	wire    *cib.Element
	vote    *wire.Message
}

// endpoint is a process at one end of a connection.
type endpoint interface {
	program() *process
	handleFrame(c *conn, f frame)
}

// conn is a TCP-like connection between two processes. Each direction delivers frames in order. While the path is
// blocked, frames are queued.
type conn struct {
	ends   [2]endpoint
	closed [2]bool // by endpoint
	resets bool    // if true, sending to a dead process resets the connection
	pipes  [2]pipe // by sending endpoint

	// finishDial makes the daemon that dialled adopt the connection, as it does when the peer's greeting arrives. Only the
	// first call has an effect.
	finishDial func()
}

// pipe is one direction of a conn.
type pipe struct {
	waiting []frame
	busy    bool          // true if the delivery of the first waiting frame is scheduled
	last    time.Duration // arrival time of the last frame

	arriving func() // cached closure for the delivery event
}

func (c *conn) indexOf(d endpoint) int {
	if c.ends[0] == d {
		return 0
	}
	return 1
}

// remotePeer returns the member at the other end from d.
func (c *conn) remotePeer(d *daemon) membership.Peer { return c.ends[1-c.indexOf(d)].(*daemon).self }

// send sends a frame from endpoint d, unless d has closed the connection.
func (c *conn) send(d endpoint, f frame) {
	if e := c.indexOf(d); !c.closed[e] {
		c.push(e, f)
	}
}

func (c *conn) push(e int, f frame) {
	w, wr := c.ends[e].program().h.w, &c.pipes[e]
	wr.last = max(w.now+w.delay(), wr.last)
	f.at = wr.last
	wr.waiting = append(wr.waiting, f)
	c.scheduleDelivery(e)
}

// scheduleDelivery schedules the arrival of the next frame from endpoint e.
func (c *conn) scheduleDelivery(e int) {
	wr := &c.pipes[e]
	if wr.busy || len(wr.waiting) == 0 {
		return
	}
	wr.busy = true
	w := c.ends[e].program().h.w
	if wr.arriving == nil {
		wr.arriving = func() { c.deliver(e) }
	}
	w.events.add(event{at: max(w.now, wr.waiting[0].at), do: wr.arriving})
}

// deliver delivers the frames from endpoint e that are due. If the path is blocked, it retries later.
func (c *conn) deliver(e int) {
	from, to := c.ends[e].program(), c.ends[1-e].program()
	w, wr := from.h.w, &c.pipes[e]
	if to.dead && !c.resets {
		wr.waiting = nil // the receiver has died
		return
	}
	_, replication := c.ends[e].(*daemon)
	if !w.passes(from.h, to.h) || replication && !w.streamsPass(from.h, to.h) || to.dead && !w.bothWays(from.h, to.h) {
		w.after(w.between(20*time.Millisecond, 200*time.Millisecond), func() { c.deliver(e) })
		return
	}
	if to.dead {
		wr.waiting = nil
		from.runOrDefer(arrival, func() { c.ends[e].handleFrame(c, frame{kind: frameEnd}) })
		return
	}
	n := 0
	for n < len(wr.waiting) && wr.waiting[n].at <= w.now {
		n++
	}
	batch := wr.waiting[:n:n]
	wr.waiting, wr.busy = wr.waiting[n:], false
	c.scheduleDelivery(e)
	to.runOrDefer(arrival, func() {
		for _, f := range batch {
			if to.dead {
				return
			}
			c.ends[1-e].handleFrame(c, f)
		}
	})
}

// close closes the connection at endpoint d. Frames in flight may or may not be delivered.
func (c *conn) close(d endpoint) {
	e := c.indexOf(d)
	if c.closed[e] {
		return
	}
	if w, wr := d.program().h.w, &c.pipes[e]; len(wr.waiting) > 0 && w.chance(2) {
		wr.waiting = wr.waiting[:w.rnd.IntN(len(wr.waiting)+1)]
	}
	c.push(e, frame{kind: frameEnd})
	c.closed[e] = true
}

// peer is a daemon's state for another node: the stream and the unacknowledged commands.
type peer struct {
	host        *host
	conn        *conn
	identity    membership.Peer // the other end of conn
	dialPending bool            // true while a connection attempt is scheduled
	backoff     time.Duration
	outbox      outbox
}

// outbox keeps commands until they are acknowledged, as package cluster/link does.
type outbox struct {
	inc        uint64
	next, seen uint64
	waiting    []frame
}

func (o *outbox) confirm(seq uint64) {
	for len(o.waiting) > 0 && o.waiting[0].seq <= seq {
		o.waiting = o.waiting[1:]
	}
}

const minBackoff, maxBackoff = 10 * time.Millisecond, 250 * time.Millisecond

// maintainStream schedules a connection attempt if p needs one. The node with the lower ID opens the stream. Either
// node may dial to find out whether the peer's daemon is running.
func (d *daemon) maintainStream(p *peer) {
	if p.dialPending || d.peers[p.host.index] != p {
		return
	}
	heard, waits := d.judge.HeardIncarnation(p.host.id, d.h.now()), d.judge.AwaitsRestart(p.host.id)
	connected := p.conn != nil && (heard == 0 || p.identity.Incarnation == heard)
	dials := d.self.ID < p.host.id && heard != 0
	if connected || (heard == 0 && !waits) || (!dials && !waits) {
		p.backoff = minBackoff
		return
	}
	p.dialPending = true
	w := d.h.w
	d.after(w.delay()+w.delay(), timer, func() { d.dial(p, dials) })
}

// dial completes a connection attempt. If adopt is false, the attempt only probes the peer.
func (d *daemon) dial(p *peer, adopt bool) {
	w := d.h.w
	other := p.host.d
	switch {
	case d.peers[p.host.index] != p: // the node has been removed
		return
	case !w.bothWays(d.h, p.host) || p.host.stalled || !w.streamsPass(d.h, p.host):
	case other == nil:
		d.judge.ConnectionRefused(p.host.id, d.h.now())
	case adopt && other.peers[d.h.index] != nil: // a peer that has not loaded this node's configuration rejects it
		c := &conn{ends: [2]endpoint{d, other}}
		seen := p.outbox.seenFrom(other.self.Incarnation)
		theirs := other.peers[d.h.index].outbox.seenFrom(d.self.Incarnation)
		other.after(w.delay(), arrival, func() { other.adopt(other.peers[d.h.index], c, d.self, seen) })
		c.finishDial = sync.OnceFunc(func() {
			p.dialPending, p.backoff = false, minBackoff
			d.adopt(d.peers[p.host.index], c, other.self, theirs)
		})
		d.after(w.delay()+2*time.Millisecond, arrival, c.finishDial)
		return
	}
	d.after(p.backoff, timer, func() { p.dialPending = false; d.maintainStream(p) })
	p.backoff = min(2*p.backoff, maxBackoff)
}

func (o *outbox) seenFrom(inc uint64) uint64 {
	if o.inc != inc {
		return 0
	}
	return o.seen
}

// adopt makes c the stream to p. If p is nil because the node has been removed, it closes c.
func (d *daemon) adopt(p *peer, c *conn, with membership.Peer, seen uint64) {
	if p == nil {
		c.close(d)
		return
	}
	old := p.conn
	p.conn, p.identity = c, with
	if p.outbox.inc != with.Incarnation {
		p.outbox = outbox{inc: with.Incarnation}
	}
	p.outbox.confirm(seen)
	for _, f := range p.outbox.waiting {
		c.send(d, f)
	}
	events := d.judge.StreamConnected(with)
	if old != nil {
		old.close(d)
	}
	d.connected(with)
	d.handleLinkEvents(events)
	if c.closed[c.indexOf(d)] { // the other end has already closed the connection
		d.streamClosed(p, c)
	}
}

// streamClosed handles a connection that the other end has closed.
func (d *daemon) streamClosed(p *peer, c *conn) {
	c.close(d)
	if p.conn == c {
		p.conn = nil
		d.judge.StreamClosed(c.remotePeer(d), d.h.now())
	}
	d.maintainStream(p)
}

func (d *daemon) handleFrame(c *conn, f frame) {
	from := c.remotePeer(d)
	if f.kind == frameCommand && c.indexOf(d) == 0 {
		c.finishDial() // the greeting precedes the command on the connection
	}
	p := d.peers[from.ID-1]
	if c.closed[c.indexOf(d)] || p == nil {
		return
	}
	switch f.kind {
	case frameMessage:
		d.inLoop(func() { d.receive(from, f) })
	case frameCommand:
		if p.conn == c && f.seq > p.outbox.seen {
			p.outbox.seen = f.seq
			d.handleCommand(f.command)
		}
		c.send(d, frame{kind: frameAck, seq: f.seq})
	case frameAck:
		if p.conn == c {
			p.outbox.confirm(f.seq)
		}
	case frameEnd:
		d.streamClosed(p, c)
	}
}

// send queues a message for one incarnation of a peer. The message is dropped if there is no stream.
func (d *daemon) send(to membership.Peer, m node.Message, quorate bool) {
	if p := d.peers[to.ID-1]; p != nil && p.conn != nil && p.identity == to {
		p.conn.send(d, frame{kind: frameMessage, message: m, quorate: quorate})
	}
}

// sendCommand queues a command for reliable delivery. It returns false if the peer is down.
func (d *daemon) sendCommand(to uint32, c command) bool {
	p := d.peers[to-1]
	if p == nil {
		return false
	}
	inc, up := d.judge.IsUp(to)
	if !up || inc != p.outbox.inc {
		return false
	}
	p.outbox.next++
	f := frame{kind: frameCommand, seq: p.outbox.next, command: c}
	p.outbox.waiting = append(p.outbox.waiting, f)
	if p.conn != nil {
		p.conn.send(d, f)
	}
	return true
}
