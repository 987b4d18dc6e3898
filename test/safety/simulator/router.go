package simulator

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/connection"
)

// router manages a member's connections to remote nodes. It models package remote/router.
type router struct {
	e     *engine
	core  *connection.Core
	wake  alarm
	conns map[int]*remoteConn // by the ID of their connection.Dial
	// announcing is the number of operations that cannot start until they are recorded as pending in the CIB.
	announcing int
}

// remoteConn is a connection, or a connection attempt, to a remote node.
type remoteConn struct {
	r    *router
	id   int
	conn *conn // nil until the connection is established
}

func newRouter(e *engine) *router {
	return &router{e: e, core: connection.New(), conns: map[int]*remoteConn{}}
}

func isConnection(rsc graph.Resource) bool {
	return rsc.Provider == "pacemaker" && rsc.Type == "remote"
}

func (r *router) step(ev func(c *connection.Core, now time.Time) []connection.Effect) {
	d, w := r.e.d, r.e.d.h.w
	for _, f := range ev(r.core, r.e.d.h.wall()) {
		switch f := f.(type) {
		case connection.Dial:
			l := &remoteConn{r: r, id: f.ID}
			r.conns[f.ID] = l
			d.after(w.delay()+w.delay()+w.delay(), timer, func() { l.dial(f) })
		case connection.Send:
			if l := r.conns[f.ID]; l != nil && l.conn != nil {
				l.conn.send(l, frame{kind: frameRemote, wire: f.Message})
			}
		case connection.HangUp:
			r.conns[f.ID].hangUp()
		case connection.Managed:
			w.logf("%s: connection: %d status %d %s", d.h.name, f.Outcome.RC, f.Outcome.Status, f.Outcome.Reason)
			d.after(0, timer, func() { r.e.executor.ended(f.ID, f.Outcome) })
		case connection.Report:
			r.report(f.Result)
		case connection.Broken:
			w.logf("%s: the connection to %s is lost", d.h.name, f.Resource)
			d.after(0, timer, func() {
				r.e.executor.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.RunMonitorsNow(now, f.Resource) })
			})
		case connection.Released:
			w.logf("%s: the connection to %s ended in maintenance", d.h.name, f.Stop.Rsc.ID)
			d.after(0, timer, func() { r.e.executor.do(f.Stop) })
		case connection.Wake:
			r.wake.set(&d.process, f.At, func() { r.step((*connection.Core).Tick) })
		}
	}
}

func (r *router) report(res ophistory.Result) {
	w := r.e.d.h.w
	if res.Op.IntervalMS == 0 || res.RC != 0 {
		w.logf("%s: %s on %s returned %d status %d", r.e.d.h.name, res.Op.Key(), res.Op.Node, res.RC, res.Status)
	}
	if res.Status == cib.ExecNotConnected && w.opt.Mutant == dropDisconnectResults {
		return
	}
	r.e.result(res)
}

// announceAndRun records op as pending in the CIB and then starts it, as package daemon does. view is the
// view in which the DC ordered the operation.
func (r *router) announceAndRun(op ophistory.Op, view membership.Ballot) {
	e, before := r.e, r.e.d.core.Document()
	r.announcing++
	end := func() {
		r.announcing--
		e.result(ophistory.Result{Op: op, Outcome: ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled}})
	}
	e.requestSeq++
	id := fmt.Sprintf("%s-begin-%d", e.uuid, e.requestSeq)
	self := ophistory.Node{ID: e.d.h.idText(), Name: e.d.h.name}
	ops := ophistory.PendingChanges(before, self, []ophistory.Op{op}, e.d.h.timeOfDay())
	r.submitWithRetry(txn.Request{ID: id, View: view.String(), Ops: ops}, func(err error) {
		if err != nil || e.d.obeyedView(view.Node) != view.Counter {
			r.submitWithRetry(txn.Request{ID: id + "-not", Ops: []cib.Op{ophistory.UndoPending(before, self, op)}}, func(error) { end() })
			return
		}
		r.announcing--
		e.run(op)
	})
}

// submitWithRetry submits a change until it is applied or fails permanently, as package daemon does.
func (r *router) submitWithRetry(request txn.Request, done func(error)) {
	r.e.submit(request, func(err error) {
		if err == nil || errors.Is(err, txn.ErrViewChanged) || errors.Is(err, cib.ErrNotFound) {
			done(err)
			return
		}
		r.e.d.after(500*time.Millisecond, timer, func() { r.submitWithRetry(request, done) })
	})
}

// manage runs an action of a connection resource.
func (r *router) manage(run lrm.Run) {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Manage(now, run.ID, run.Op) })
}

// dial completes a connection attempt. It retries until the core abandons the attempt.
func (l *remoteConn) dial(f connection.Dial) {
	d, w := l.r.e.d, l.r.e.d.h.w
	if l.r.conns[l.id] != l {
		return
	}
	dialed := func(err error) {
		l.r.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Dialed(now, l.id, err) })
	}
	switch h := w.remoteAt(f.Address); {
	case h == nil || h.stalled || !w.bothWays(d.h, h):
		d.after(100*time.Millisecond, timer, func() { l.dial(f) })
	case h.remoted == nil:
		dialed(connection.ErrClosed)
	default:
		client := &remoteClient{s: h.remoted}
		l.conn = &conn{ends: [2]endpoint{l, client}, resets: true}
		client.conn = l.conn
		client.s.accept(client)
		dialed(nil)
		l.keepalive(client, w.now)
	}
}

// keepaliveTimeout is how long the remote node may be unreachable before the connection is closed. It models the
// timeout in package remote/router.
const keepaliveTimeout = 6 * token

// keepalive simulates TCP keepalive. heard is when the remote node was last reachable.
func (l *remoteConn) keepalive(client *remoteClient, heard time.Duration) {
	d, w := l.r.e.d, l.r.e.d.h.w
	d.after(token, timer, func() {
		up := w.bothWays(d.h, client.s.h)
		switch {
		case l.r.conns[l.id] != l:
		case up && client.s.dead, !up && w.now-heard >= keepaliveTimeout:
			l.handleFrame(l.conn, frame{kind: frameEnd})
		case up:
			l.keepalive(client, w.now)
		default:
			l.keepalive(client, heard)
		}
	})
}

func (l *remoteConn) program() *process { return &l.r.e.d.process }

func (l *remoteConn) handleFrame(_ *conn, f frame) {
	if l.r.conns[l.id] != l {
		return
	}
	if f.kind == frameEnd {
		l.hangUp()
		l.r.step(func(c *connection.Core, now time.Time) []connection.Effect {
			return c.Lost(now, l.id, connection.ErrHungUp)
		})
		return
	}
	l.r.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Received(now, l.id, f.wire) })
}

func (l *remoteConn) hangUp() {
	if l == nil {
		return
	}
	delete(l.r.conns, l.id)
	if l.conn != nil {
		l.conn.close(l)
	}
}

// close closes all connections, as the operating system does when the daemon dies.
func (r *router) close() {
	for _, id := range slices.Sorted(maps.Keys(r.conns)) {
		r.conns[id].hangUp()
	}
}
