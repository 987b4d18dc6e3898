package connection

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/remote/wire"
)

const (
	defaultPort = 3121
	// attemptTimeout limits one connection attempt, and retryDelay is the time between attempts. After a refused
	// connection, the delay starts at minRetryDelay, because the daemon in a new container is about to listen.
	attemptTimeout = 10 * time.Second
	retryDelay     = time.Second
	minRetryDelay  = retryDelay / 16
	// hangUpTolerance is how long a start keeps retrying while the peer closes every connection. A container's port
	// forwarder does that until the daemon in the container listens.
	hangUpTolerance = 10 * time.Second
	// uptimeMargin is the allowance for the time between the loss of a connection and its detection.
	uptimeMargin = 20 * time.Second
)

const closedLocally = "this node has closed the connection"

var errReplaced = errors.New("another client unexpectedly connected with the cluster's key")

// Manage starts an action of a connection resource, whose ID is the name of the remote node. The core emits exactly one
// Managed with id, unless Abort is called first.
func (c *Core) Manage(now time.Time, id int, op ophistory.Op) []Effect {
	l := c.link(op.Rsc.ID)
	timeout := time.Duration(op.TimeoutMS) * time.Millisecond
	if timeout <= 0 {
		timeout = option.DefaultTimeout
	}
	t := &task{id: id, op: op, began: now, until: now.Add(timeout), isInherited: c.isInherited(op)}
	done := func(out ophistory.Outcome) { c.emit(Managed{id, out}) }
	switch op.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		c.start(now, l, t)
	case ophistory.Monitor:
		switch {
		case l.up:
			if op.IntervalMS > 0 && !l.takenOver {
				l.takeover = false // the migration did not happen
			}
			l.polls = append(l.polls, t)
			c.request(now, l, wire.Poke, resourceRef(l.node), nil)
		case t.isInherited && c.reopens(op):
			c.start(now, l, t)
		case l.released && op.IntervalMS > 0: // the requested stop cancels this monitor
		case l.broken != nil && op.IntervalMS > 0:
			done(l.lostOutcome())
		default:
			if l.starting == nil {
				l.broken = nil
			}
			done(ophistory.Outcome{RC: ophistory.RCNotRunning})
		}
	case ophistory.Stop:
		c.stop(now, l, t)
	case ophistory.MigrateTo:
		if !l.up {
			done(ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected, Reason: "there is no connection to hand over"})
			break
		}
		l.takeover, l.takenOver = true, false
		done(ophistory.Outcome{})
	case ophistory.Reload, ophistory.ReloadAgent:
		done(ophistory.Outcome{})
	default:
		done(ophistory.Outcome{RC: ophistory.RCUnimplemented, Status: cib.ExecNotSupported,
			Reason: fmt.Sprintf("a connection to a remote node has no action %q", op.Operation)})
	}
	return c.flush(now)
}

// start opens the connection. An existing connection is closed first.
func (c *Core) start(now time.Time, l *link, t *task) {
	if l.up {
		l.lostAt = now
	}
	c.end(now, l, l.unconnected())
	l.address = cmp.Or(t.op.Attr("server"), t.op.Attr("addr"), l.node)
	l.port = defaultPort
	if text := t.op.Attr("port"); text != "" {
		port, err := strconv.Atoi(text)
		if err != nil || port < 1 || port > 65535 {
			c.emit(Managed{t.id, ophistory.Outcome{RC: ophistory.RCConfigured, Status: cib.ExecError,
				Reason: fmt.Sprintf("invalid port %q: expected a number from 1 to 65535", text)}})
			return
		}
		l.port = port
	}
	l.starting, l.started = t, t.op
	c.dial(now, l)
}

// dial starts a connection attempt for l.starting.
func (c *Core) dial(now time.Time, l *link) {
	t := l.starting
	if other := c.nodeWithSameAddress(l); other != "" {
		// A second connection to the same daemon would displace the first, and that node would be fenced.
		c.attemptFailed(now, l, fmt.Errorf("remote node %s already uses this address; remove one of the two nodes", other))
		return
	}
	c.lastDial++
	l.dial = c.lastDial
	c.dials[l.dial] = l
	t.attemptAt = now.Add(attemptTimeout)
	if t.until.Before(t.attemptAt) {
		t.attemptAt = t.until
	}
	c.emit(Dial{ID: l.dial, Node: l.node, Address: l.address, Port: l.port, Until: t.attemptAt})
}

// nodeWithSameAddress returns the name of another connected remote node with the address and port of l, or "".
func (c *Core) nodeWithSameAddress(l *link) string {
	for node, other := range c.links {
		if other != l && other.up && other.address == l.address && other.port == l.port {
			return node
		}
	}
	return ""
}

// Dialed handles the result of a Dial. On success, it sends the registration.
func (c *Core) Dialed(now time.Time, dial int, err error) []Effect {
	l := c.dials[dial]
	if l == nil || l.up || l.lastRequest > 0 {
		return nil
	}
	if err != nil {
		c.detach(l)
		c.attemptFailed(now, l, err)
		return c.flush(now)
	}
	l.lastRequest = 1
	c.emit(Send{dial, wire.Hello(l.lastRequest)})
	return c.flush(now)
}

// attemptFailed handles a failed connection attempt. It schedules another attempt, unless the error is permanent or the
// action is about to time out. In those cases it completes the start.
func (c *Core) attemptFailed(now time.Time, l *link, err error) {
	t := l.starting
	if !errors.Is(err, ErrHungUp) {
		t.hungUpSince = time.Time{}
	} else if t.hungUpSince.IsZero() {
		t.hungUpSince = now
	}
	pause := retryDelay
	if errors.Is(err, ErrClosed) {
		t.backoff = min(max(2*t.backoff, minRetryDelay), retryDelay)
		pause = t.backoff
	}
	out := l.failure(err)
	switch next := now.Add(pause); {
	case t.op.Probe(): // see Inherit
		out = ophistory.Outcome{RC: ophistory.RCNotRunning}
	case errors.Is(err, ErrNoKey), errors.Is(err, ErrKey), errors.Is(err, ErrCertificate):
		out.RC = ophistory.RCArgs
	case !t.hungUpSince.IsZero() && now.Sub(t.hungUpSince) >= hangUpTolerance, errors.Is(err, errVersion):
	case next.Add(retryDelay).After(t.until):
		out.Status = cib.ExecTimeout
	default:
		t.attemptAt = next
		return
	}
	if unreachable := out.RC != ophistory.RCArgs && !errors.Is(err, errVersion); unreachable && t.op.Operation == ophistory.Start &&
		now.Sub(t.began) >= retryDelay && c.inMaintenance(now, l.node) {
		out = ophistory.NotStarted(out.Reason) // the DC schedules the start again
	}
	l.starting = nil
	c.emit(Managed{t.id, out})
}

func (l *link) failure(err error) ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: l.reason(err)}
}

// lostOutcome returns the outcome of a monitor on a lost connection. l.broken must not be nil.
func (l *link) lostOutcome() ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "connection lost: " + l.broken.Error()}
}

var errVersion = errors.New("the remote daemon does not support version " + wire.Protocol + " of the Pacemaker Remote protocol")

// registered handles the reply to the registration, which is the first request on a connection. On success, it
// completes the start.
func (c *Core) registered(now time.Time, l *link, m *cib.Element) {
	if rc := wire.Int(m, wire.RC); rc != 0 {
		c.hangUp(l)
		err := fmt.Errorf("the remote daemon rejected the registration with error %d", rc)
		if rc == wire.OtherProtocol {
			err = errVersion
		}
		c.attemptFailed(now, l, err)
		return
	}
	t := l.starting
	out := ophistory.Outcome{ConnectionChange: c.connectionChange(now, l, time.Duration(wire.Int(m, wire.Uptime))*time.Second)}
	out.RemoteProgress = ophistory.ParseRemoteProgress(wire.Attr(m, wire.RemoteProgress))
	out.RemoteActive = wire.Attr(m, wire.RemoteActive)
	l.up, l.starting, l.broken, l.lostAt = true, nil, nil, time.Time{}
	if t.op.Operation == ophistory.MigrateFrom {
		out.ConnectionChange = c.connectionChangeAfterMove(l.node, m, now.Sub(t.began))
	}
	// After a fencing that the remote daemon has survived, a failed stop would get the node fenced again.
	l.endsPause = t.isInherited && out.ConnectionChange == ophistory.Rejoined && c.doc != nil && !remotenode.WasFenced(c.doc, l.node)
	out.EndsPause = l.endsPause
	l.lostHistory = out.ConnectionChange != ophistory.Unchanged && out.RemoteProgress.Daemon != "" && !ophistory.ResumesHistory(c.doc, l.node, out)
	if l.erased = nil; l.lostHistory && c.doc != nil {
		l.erased = cib.NodeState(c.doc, l.node)
	}
	if out.ConnectionChange == ophistory.Unchanged {
		l.adopting = true
		c.listRecurring(now, l, func(now time.Time, op ophistory.Op) { c.adopt(now, l, op) })
	} else { // the node is probed again, so cancel its old monitors
		out.StartState = wire.Attr(m, wire.StartState)
		c.listRecurring(now, l, func(now time.Time, op ophistory.Op) { c.cancel(now, l, op.Rsc.ID, op.Operation, op.IntervalMS) })
	}
	c.emit(Managed{t.id, out})
}

// connectionChange classifies a new connection to a node, given the uptime of its daemon. If the daemon has been
// running since before the previous connection was lost, the node keeps its transient attributes.
func (c *Core) connectionChange(now time.Time, l *link, uptime time.Duration) ophistory.ConnectionChange {
	if lost := c.lostAt(l); uptime > 0 && !lost.IsZero() && uptime+uptimeMargin >= now.Sub(lost) {
		return ophistory.Rejoined
	}
	return ophistory.Joined
}

// lostAt returns when the node's previous connection may have been lost, here or on another member, or zero.
func (c *Core) lostAt(l *link) time.Time {
	if l.lostAt.IsZero() {
		return c.memberLostAt
	}
	return l.lostAt
}

// takeoverTimeout is the maximum time that a stop waits for the notification that another node has taken over. The DC
// orders the stop after the takeover, so the notification is normally already in transit. If the whole cluster is
// stopping, it never arrives.
const takeoverTimeout = 3 * time.Second

// stop closes the connection. If another node is expected to take over, stop waits for that first. Otherwise the remote
// node would briefly have no client and would cancel its monitors.
func (c *Core) stop(now time.Time, l *link, t *task) {
	if l.stopping != nil {
		c.finishStop(now, l)
	}
	t.until = now.Add(min(t.until.Sub(now)/2, takeoverTimeout))
	l.stopping = t
	if l.up && l.takeover && !l.takenOver {
		return
	}
	c.finishStop(now, l)
}

// finishStop closes the connection and completes l.stopping, which must not be nil.
func (c *Core) finishStop(now time.Time, l *link) {
	t := l.stopping
	l.stopping = nil
	out := ophistory.Outcome{ConnectionChange: ophistory.Left}
	// If the connection closed during a takeover before the notification arrived, the remote node dropped it in favor
	// of the new one.
	if l.takenOver || l.takeover && !l.up || l.released {
		out.ConnectionChange = ophistory.Unchanged
	}
	if l.up && out.ConnectionChange == ophistory.Left {
		for _, id := range slices.Sorted(maps.Keys(l.resources)) {
			c.cancelAll(now, l, id) // no client would receive their results
		}
	}
	c.end(now, l, l.unconnected())
	c.emit(Managed{t.id, out})
}

// end closes the connection and completes every action that waits for it. The parameter orders is the outcome to report
// for operations that have no result yet.
func (c *Core) end(now time.Time, l *link, orders ophistory.Outcome) {
	c.hangUp(l)
	for _, t := range l.polls {
		c.emit(Managed{t.id, ophistory.Outcome{RC: ophistory.RCNotRunning}})
	}
	if l.starting != nil {
		c.emit(Managed{l.starting.id, ophistory.NotStarted(closedLocally)})
	}
	if l.stopping != nil {
		c.emit(Managed{l.stopping.id, ophistory.Outcome{}})
	}
	l.polls, l.starting, l.stopping = nil, nil, nil
	c.abandon(now, l, orders)
	l.takeover, l.takenOver, l.released, l.broken = false, false, false, nil
}

// handleNewClient handles the notification that another client has connected to the remote node. Unless a takeover is
// expected, the connection is treated as lost.
func (c *Core) handleNewClient(now time.Time, l *link) {
	if !l.takeover {
		c.hangUp(l)
		c.handleLoss(now, l, errReplaced)
		return
	}
	l.takenOver = true
	if l.stopping != nil {
		c.finishStop(now, l)
	}
}

// closeReplaced closes the connections that a start on another member has displaced. That start follows a move whose target
// was lost, and the DC sends no stop to the source then.
func (c *Core) closeReplaced(now time.Time) {
	var replaced []string
	for node, l := range c.links {
		if l.up && l.takenOver && remotenode.WasStartedElsewhere(c.doc, node, l.started.Attr("CRM_meta_on_node_uuid")) {
			replaced = append(replaced, node)
		}
	}
	slices.Sort(replaced)
	for _, node := range replaced {
		l := c.links[node]
		c.end(now, l, ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled, Reason: closedLocally})
		l.takeover = true // a stop must not record that the node has left
	}
}

// Abort cancels the action that was passed to Manage with id. No Managed is emitted for it.
func (c *Core) Abort(now time.Time, id int) []Effect {
	is := func(t *task) bool { return t != nil && t.id == id }
	for _, l := range c.links {
		l.polls = slices.DeleteFunc(l.polls, is)
		if is(l.starting) {
			c.hangUp(l)
			l.starting = nil
		}
		if is(l.stopping) {
			l.stopping = nil
		}
	}
	return c.flush(now)
}
