package simulator

import (
	"errors"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/wire"
)

// qdeviceClient is a node's quorum device client. It models the client in package cluster. It is nil without a quorum
// device, and the methods that the daemon calls then do nothing.
type qdeviceClient struct {
	d           *daemon
	core        *qdevice.Core
	conn        *qnetdConn
	seen        *membership.View // the last view passed to the core
	todo        []qdevice.Effect
	busy        bool
	lastError   string
	deviceState membership.Device
	refused     bool // true if the last vote from qnetd was NACK
	// isOutdated is true if the daemon runs the previous release, which neither reads its lease file nor knows exclusive votes.
	isOutdated bool
}

// qnetdConn is a connection, or a connection attempt, to qnetd.
type qnetdConn struct {
	p       *qdeviceClient
	id      int
	conn    *conn // nil until the connection is established
	session *qnetdSession
	// revokedBy is the sequence number of the last VoteInfo if that took away a vote on which the node's quorum
	// depended, and 0 otherwise.
	revokedBy uint32
}

func newQdeviceClient(d *daemon) *qdeviceClient {
	w := d.h.w
	if w.qnetd == nil {
		return nil
	}
	p := &qdeviceClient{d: d, isOutdated: d.h.isOutdated}
	p.core = qdevice.New(d.h.now(), d.conf.qdevice(d.self.ID, d.judge.Tolerance()), p.storedLeaseEnd)
	return p
}

func (p *qdeviceClient) storedLeaseEnd() time.Duration {
	if p.isOutdated {
		return 0
	}
	return p.d.h.leaseExpiry
}

// syncView passes a newly installed view to the core. It is called after the effects of the view change.
func (p *qdeviceClient) syncView() {
	if p == nil {
		return
	}
	if v := p.d.core.View(); v != p.seen {
		p.seen = v
		p.step(p.core.Entered(p.d.h.now(), v))
	}
}

func (p *qdeviceClient) tick() {
	if p != nil && !p.d.dead {
		p.core.SetProbing(p.d.h.now(), p.d.core.IsPeerLeaving())
		p.step(p.core.Tick(p.d.h.now()))
	}
}

func (p *qdeviceClient) configure() {
	if p != nil {
		p.step(p.core.Configure(p.d.h.now(), p.d.conf.qdevice(p.d.self.ID, p.d.judge.Tolerance())))
	}
}

func (p *qdeviceClient) leave() {
	if p != nil {
		p.step(p.core.Leave(p.d.h.now()))
	}
}

// step performs effects in order. Any effects that they cause are appended to the queue.
func (p *qdeviceClient) step(effects []qdevice.Effect) {
	p.todo = append(p.todo, effects...)
	if p.busy {
		return
	}
	p.busy = true
	for len(p.todo) > 0 && !p.d.dead {
		e := p.todo[0]
		p.todo = p.todo[1:]
		p.do(e)
	}
	p.busy = false
}

func (p *qdeviceClient) do(e qdevice.Effect) {
	d, w := p.d, p.d.h.w
	switch e := e.(type) {
	case qdevice.Dial:
		p.hangUp()
		l := &qnetdConn{p: p, id: e.Conn}
		p.conn = l
		deadline := w.now + e.Timeout
		d.after(w.delay()+w.delay()+w.delay(), timer, func() { l.dial(deadline) })
	case qdevice.Secure:
		if l := p.conn; l != nil && l.id == e.Conn {
			d.after(w.delay()+w.delay()+w.delay()+w.delay(), timer, l.finishTLS)
		}
	case qdevice.Send:
		if l := p.conn; l != nil && l.id == e.Conn && l.conn != nil {
			d.h.detailf("sends %v to qnetd", *e.Message)
			l.conn.send(l, frame{kind: frameVote, vote: l.mutateOutgoing(e.Message)})
		}
	case qdevice.HangUp:
		if l := p.conn; l != nil && l.id == e.Conn {
			p.hangUp()
		}
	case qdevice.Check:
		took := w.between(time.Millisecond, token/4)
		d.after(min(took, e.Timeout), timer, func() {
			p.step(p.core.Checked(d.h.now(), e.Number, !d.h.heuristicsFail))
		})
	case qdevice.Vote:
		w.logf("%s: quorum device: vote=%v ring=%s decides=%v exclusive=%v for=%v", d.h.name, e.Votes, e.Ring, e.Decides, e.Exclusive, e.For)
		e.Exclusive = e.Exclusive && !p.isOutdated
		p.deviceState = p.mutateDevice(e.Device)
		d.applyEffects(d.core.StepView(p.deviceState, d.h.wall()))
	case qdevice.Warning:
		w.logf("%s: quorum device error: %q", d.h.name, e.Text)
		p.lastError = e.Text
	}
}

// hangUp closes the connection to qnetd. It is also called when the daemon dies.
func (p *qdeviceClient) hangUp() {
	if p == nil || p.conn == nil {
		return
	}
	if c := p.conn.conn; c != nil {
		c.close(p.conn)
	}
	p.conn = nil
}

// dial completes a connection attempt. It retries until the deadline.
func (l *qnetdConn) dial(deadline time.Duration) {
	p, d, w := l.p, l.p.d, l.p.d.h.w
	a := w.qnetd
	switch {
	case p.conn != l:
	case w.now >= deadline:
		p.step(p.core.Dialed(d.h.now(), l.id, errors.New("connection timed out")))
	case !w.bothWays(d.h, a.h) || a.h.stalled:
		d.after(min(100*time.Millisecond, deadline-w.now), timer, func() { l.dial(deadline) })
	case a.server == nil:
		p.step(p.core.Dialed(d.h.now(), l.id, errors.New("connection refused")))
	default:
		l.session = a.server.accept(l)
		l.conn = l.session.conn
		p.step(p.core.Dialed(d.h.now(), l.id, nil))
	}
}

// finishTLS completes the TLS handshake as soon as the node and qnetd can communicate.
func (l *qnetdConn) finishTLS() {
	p, d, w := l.p, l.p.d, l.p.d.h.w
	switch {
	case p.conn != l:
	case !w.bothWays(d.h, w.qnetd.h) || w.qnetd.h.stalled || !l.session.secure:
		d.after(100*time.Millisecond, timer, l.finishTLS)
	default:
		p.step(p.core.Secured(d.h.now(), l.id, nil))
	}
}

func (l *qnetdConn) program() *process { return &l.p.d.process }

func (l *qnetdConn) handleFrame(_ *conn, f frame) {
	p := l.p
	switch {
	case p.conn != l:
	case f.kind == frameEnd:
		p.hangUp()
		p.step(p.core.Lost(p.d.h.now(), l.id, errors.New("connection closed")))
	default:
		l.mutateIncoming(f.vote)
		v := p.d.core.View()
		needsVote := p.deviceState.Votes && v != nil && !v.Quorum.Majority
		p.step(p.core.Received(p.d.h.now(), l.id, f.vote))
		if f.vote.Type == wire.VoteInfo {
			if l.revokedBy = 0; needsVote && !p.deviceState.Votes {
				l.revokedBy = uint32(f.vote.Number(wire.Seq))
			}
		}
	}
}

// hasVote reports whether this node holds the quorum device's vote for the given ring.
func (p *qdeviceClient) hasVote(ring membership.Ballot) bool {
	return p != nil && p.deviceState.Votes && p.deviceState.Ring == ring
}

func (p *qdeviceClient) unsettled() string {
	switch {
	case p == nil:
		return ""
	case p.lastError != "":
		return "has a quorum device error: " + p.lastError
	case !p.d.core.View().Quorum.Device:
		return "does not have the quorum device's vote"
	}
	return ""
}
