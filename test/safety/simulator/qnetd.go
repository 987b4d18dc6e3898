package simulator

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/vote"
	"gpcs/internal/cluster/qnetd/wire"
)

// qnetdHost is the host outside the cluster that runs the qnetd server for the quorum device.
type qnetdHost struct {
	h *host
	// upstream is true if the server behaves like corosync-qnetd. That server ignores gpcs's protocol extensions and
	// forgets on restart which nodes held its vote.
	upstream bool
	// isOutdated is true if the server runs the previous release, which ignores a node's promise about its lease.
	isOutdated   bool
	tls          wire.TLS
	server       *qnetdProcess       // nil while the server is down
	savedHolders map[string][]uint32 // vote holders by cluster name, as saved on disk
	messageDelay time.Duration       // processing delay per message
}

// qnetdProcess is one run of the qnetd server. It models package cluster/qnetd.
type qnetdProcess struct {
	process
	a         *qnetdHost
	core      *vote.Core
	sessions  map[vote.Conn]*qnetdSession
	lastConn  vote.Conn
	busyUntil time.Duration // when all messages received so far will have been processed
}

// qnetdSession is the server side of a node's connection to qnetd.
type qnetdSession struct {
	q                 *qnetdProcess
	conn              *conn
	client            *qnetdConn
	number            vote.Conn
	idleTimer         alarm
	secure            bool
	heartbeatInterval time.Duration // heartbeat interval announced by the client
}

// qnetdTickInterval is how often the server rechecks pending votes.
const qnetdTickInterval = 250 * time.Millisecond

func (a *qnetdHost) start() {
	if a.server != nil || !a.h.power {
		return
	}
	q := &qnetdProcess{process: process{h: a.h, began: a.h.w.now}, a: a, sessions: map[vote.Conn]*qnetdSession{}}
	q.core = &vote.Core{TLS: a.tls, NeedCertificate: a.tls != wire.TLSUnsupported, SkipStartupWait: a.upstream}
	if !a.upstream {
		q.core.PreviousHolders = maps.Clone(a.savedHolders)
	}
	if a.h.w.opt.Mutant == forgetVoteHolders {
		q.core.PreviousHolders, q.core.SkipStartupWait = nil, true
	}
	a.server = q
	a.h.w.logf("qnetd starts (corosync-qnetd: %v)", a.upstream)
	q.tick()
}

// terminate kills the qnetd server. If closeConns is true, the host is still running and closes the server's
// connections. Otherwise, the clients are not notified.
func (a *qnetdHost) terminate(closeConns bool) {
	q := a.server
	if q == nil {
		return
	}
	a.h.w.logf("qnetd dies")
	a.server, q.dead = nil, true
	for _, n := range slices.Sorted(maps.Keys(q.sessions)) {
		if closeConns {
			q.sessions[n].conn.close(q.sessions[n])
		}
	}
}

// now returns the time since the server started.
func (q *qnetdProcess) now() time.Duration { return q.h.w.now - q.began }

func (q *qnetdProcess) tick() {
	q.after(qnetdTickInterval, timer, q.tick)
	q.send(q.core.Tick(q.now()))
}

// accept creates the session for a new client connection.
func (q *qnetdProcess) accept(l *qnetdConn) *qnetdSession {
	q.lastConn++
	s := &qnetdSession{q: q, client: l, number: q.lastConn}
	s.conn = &conn{ends: [2]endpoint{l, s}, resets: true}
	q.sessions[s.number] = s
	s.resetIdleTimer()
	return s
}

// resetIdleTimer restarts the timer that disconnects a silent client.
func (s *qnetdSession) resetIdleTimer() {
	timeout := s.q.core.ReadTimeout(s.number)
	if s.q.a.upstream && s.heartbeatInterval > 0 {
		timeout = s.heartbeatInterval * 3 / 2
	}
	s.idleTimer.set(&s.q.process, s.q.h.w.wall().Add(timeout), func() { s.disconnect("timed out", false) })
}

// disconnect closes the connection. gpcs's server declares the node gone only after the node can no longer use the
// vote; corosync-qnetd does so immediately.
func (s *qnetdSession) disconnect(why string, byClient bool) {
	q := s.q
	if q.sessions[s.number] != s {
		return
	}
	_, node := q.core.Identify(s.number)
	q.h.w.logf("qnetd: connection %d of node %d %s", s.number, node, why)
	delete(q.sessions, s.number)
	s.conn.close(s)
	gone := func() { q.send(q.core.Remove(q.now(), s.number)) }
	if rest := q.core.Disconnected(q.now(), s.number, byClient); rest > 0 && !q.a.upstream {
		q.after(rest, timer, gone)
		return
	}
	gone()
}

func (s *qnetdSession) program() *process { return &s.q.process }

func (s *qnetdSession) handleFrame(_ *conn, f frame) {
	q := s.q
	q.busyUntil = max(q.busyUntil, q.h.w.now+q.a.messageDelay)
	if q.busyUntil > q.h.w.now {
		q.after(q.busyUntil-q.h.w.now, arrival, func() { s.receive(f) })
		return
	}
	s.receive(f)
}

func (s *qnetdSession) receive(f frame) {
	q := s.q
	switch {
	case q.sessions[s.number] != s:
		return
	case f.kind == frameEnd:
		s.disconnect("was closed", true)
		return
	}
	m := f.vote
	if m.Type == wire.VoteInfoReply {
		s.client.checkReleasedBeforeReply(uint32(m.Number(wire.Seq)))
	}
	if q.a.upstream {
		m = withoutExtensions(m)
	}
	if q.a.isOutdated || s.client.p.isOutdated {
		m = withoutOption(m, wire.LeasePromise)
	}
	peer := vote.Peer{Address: "192.0.2.1", Secure: s.secure}
	if s.secure {
		peer.Name = clusterName
	}
	out, err := q.core.Receive(q.now(), s.number, peer, m)
	if err != nil {
		s.disconnect("was rejected: "+err.Error(), false)
		return
	}
	if ms := m.Number(wire.Heartbeat); ms != 0 {
		s.heartbeatInterval = time.Duration(ms) * time.Millisecond
	}
	s.secure = s.secure || m.Type == wire.StartTLS && len(out) == 0
	s.resetIdleTimer()
	q.send(out)
}

// send saves the current vote holders to disk and then sends the messages, so that a crash cannot lose a granted vote.
func (q *qnetdProcess) send(list []vote.Send) {
	q.a.savedHolders = q.core.Holders()
	for _, m := range list {
		s := q.sessions[m.To]
		if s == nil {
			continue
		}
		if m.Message.Type == wire.VoteInfo {
			_, node := q.core.Identify(s.number)
			q.h.w.logf("qnetd: %v to node %d", wire.Vote(m.Message.Number(wire.VoteKey)), node)
			q.h.w.trigger(onVote, s.client.p.d.h)
		}
		if q.a.isOutdated || q.a.upstream || s.client.p.isOutdated {
			m.Message = withoutOption(m.Message, wire.VoteLost)
		}
		q.h.detailf("sends %v on connection %d", *m.Message, s.number)
		s.conn.send(s, frame{kind: frameVote, vote: m.Message})
	}
}

// withoutExtensions returns m without the options that corosync-qnetd does not support.
func withoutExtensions(m *wire.Message) *wire.Message {
	out := &wire.Message{Type: m.Type}
	for _, o := range m.Options {
		if o.Key <= wire.KeepActivePartition {
			out.Options = append(out.Options, o)
		}
	}
	return out
}

// withoutOption returns m without an option that the previous release does not know.
func withoutOption(m *wire.Message, k wire.Key) *wire.Message {
	isOption := func(o wire.Option) bool { return o.Key == k }
	return &wire.Message{Type: m.Type, Options: slices.DeleteFunc(slices.Clone(m.Options), isOption)}
}
