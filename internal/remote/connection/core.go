package connection

import (
	"errors"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/remote/wire"
)

// Core is the state machine for all remote connections of one cluster node. It is not safe for concurrent use.
type Core struct {
	links map[string]*link // by remote node name
	// dials maps the Dial.ID of each open or opening connection to its link. dials[l.dial] == l whenever l.dial is not
	// 0.
	dials map[int]*link
	// lastDial is the most recent Dial.ID. IDs are never reused, so events for a closed connection are ignored.
	lastDial int
	// memberLostAt is the time of the last call of MemberLost, or zero.
	memberLostAt time.Time
	doc          *cib.Document // the latest CIB, or nil
	maintenance  maintenanceCache
	inherited    []string // see Inherit
	// wakeAt is the time of the last Wake that was emitted.
	wakeAt time.Time
	// out collects the effects of the current call. It is empty between calls.
	out []Effect
}

// New returns a Core without connections.
func New() *Core { return &Core{links: map[string]*link{}, dials: map[int]*link{}} }

// link is the state of the connection to one remote node. It lasts while the connection resource is started.
// Core.flush deletes a link when it is idle.
type link struct {
	node    string
	address string
	port    int

	// dial is the Dial.ID of the current connection or attempt, or 0 if there is none. detach clears it, together with
	// up, adopting, joined and lastRequest.
	dial int
	// up is true once the remote daemon has accepted the registration. Operations are sent only while it is true.
	up bool
	// lastRequest is the number of the last request on this connection. The registration is number 1.
	lastRequest int64
	// pending holds the requests that await a reply, oldest first. The registration is not in it.
	pending []pendingRequest

	// starting is the start or migrate_from in progress, or nil. It is set whenever dial is not 0 and up is false.
	starting *task
	// stopping is a stop that is waiting for another cluster node to take over, or nil.
	stopping *task
	// polls are the monitors of the connection resource that are waiting for the response to their poke (keepalive)
	// request.
	polls []*task

	// takeover is set by migrate_to, and means that another cluster node is expected to connect. A recurring monitor
	// clears it if that has not happened. takenOver is set when the remote node announces the new client while takeover
	// is true. end clears both.
	takeover  bool
	takenOver bool
	// adopting is true after a takeover until the list of recurring operations has arrived. Meanwhile, the result of an
	// unknown recurring operation is adopted instead of dropped.
	adopting bool
	// joined is true once a CIB has shown the node as not fenced while this connection was up. Only then does a fenced
	// mark in the CIB apply to this connection rather than to an earlier one.
	joined bool
	// lostHistory is true if this connection has made the cluster erase the history of a node that runs "gpcsd remote".
	lostHistory bool
	// endsPause is true if this connection replaces one of the previous daemon, and the remote daemon has kept running; see Inherit.
	endsPause bool
	// erased is the node_state before the history was erased, or nil if the CIB had none.
	erased *cib.Element
	// broken is the error with which the connection was lost, or nil. Recurring monitors fail with it until a start,
	// stop or probe clears it.
	broken error
	// lostAt is the time at which the previous connection ended. A successful registration clears it.
	lostAt time.Time

	started ophistory.Op // the start or migrate_from that opened the connection
	// released is set when the connection is lost while the node is in maintenance. The next stop or start clears it.
	released bool

	// resources holds the resources used through the current connection, by ID. abandon empties it.
	resources map[string]*resource
	// failing holds the recurring operations whose latest result is a failure. abandon empties it.
	failing []*failingOrder
}

// replyTimeout is how long a remote node may take to reply to a request, as in Pacemaker. It does not apply to the
// results of operations, which are notifications.
const replyTimeout = 10 * time.Second

// pendingRequest is a request that awaits its reply.
type pendingRequest struct {
	number int64
	until  time.Time
	done   func(now time.Time, reply *cib.Element)
}

// task is an action of the connection resource that has not completed yet.
type task struct {
	id    int // the ID passed to Manage
	op    ophistory.Op
	began time.Time
	until time.Time // when the action times out
	// isInherited is true for the first action of a connection that the previous daemon had.
	isInherited bool
	// The remaining fields apply only to a start or migrate_from.

	// attemptAt is the deadline of the current attempt or, if link.dial is 0, the time of the next attempt.
	attemptAt time.Time
	// backoff is the last delay that followed a refused connection.
	backoff time.Duration
	// hungUpSince is the time since which every connection attempt has failed with ErrHungUp, or zero.
	hungUpSince time.Time
}

func (c *Core) link(node string) *link {
	l := c.links[node]
	if l == nil {
		l = &link{node: node, resources: map[string]*resource{}}
		c.links[node] = l
	}
	return l
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

// flush deletes idle links and returns the collected effects, including a Wake if the next deadline needs one.
func (c *Core) flush(now time.Time) []Effect {
	var next time.Time
	for node, l := range c.links {
		if l.idle() {
			delete(c.links, node)
			continue
		}
		if at := l.nextDeadline(); !at.IsZero() && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	// Keep an earlier Wake. A Tick that comes too early is cheaper than resetting the timer for each message.
	if !next.IsZero() && (c.wakeAt.IsZero() || !now.Before(c.wakeAt) || next.Before(c.wakeAt)) {
		c.wakeAt = next
		c.emit(Wake{next})
	}
	out := c.out
	c.out = nil
	return out
}

// idle reports whether the link has no state that must be kept.
func (l *link) idle() bool {
	return l.dial == 0 && l.starting == nil && l.stopping == nil && l.broken == nil && !l.takeover && !l.released
}

// nextDeadline returns the link's earliest deadline, or the zero time if it is not waiting for anything.
func (l *link) nextDeadline() (next time.Time) {
	earliest := func(at time.Time) {
		if next.IsZero() || at.Before(next) {
			next = at
		}
	}
	if len(l.pending) > 0 {
		earliest(l.pending[0].until)
	}
	if l.starting != nil {
		earliest(l.starting.attemptAt)
	}
	if l.stopping != nil {
		earliest(l.stopping.until)
	}
	for _, t := range l.polls {
		earliest(t.until)
	}
	for _, f := range l.failing {
		if !f.repeatAt.IsZero() {
			earliest(f.repeatAt)
		}
	}
	return next
}

// Tick handles the deadlines that have passed at now.
func (c *Core) Tick(now time.Time) []Effect {
	for _, node := range slices.Sorted(maps.Keys(c.links)) {
		if l := c.links[node]; !l.nextDeadline().IsZero() && !now.Before(l.nextDeadline()) {
			c.handleDeadline(now, l)
		}
	}
	return c.flush(now)
}

// handleDeadline runs when a link's deadline expires. It completes a stop, starts or fails a connection attempt, or
// closes an unresponsive connection. It also repeats the reports of expired failures.
func (c *Core) handleDeadline(now time.Time, l *link) {
	c.repeatFailures(now, l)
	due := func(at time.Time) bool { return !now.Before(at) }
	if t := l.stopping; t != nil && due(t.until) {
		c.finishStop(now, l)
		return
	}
	if t := l.starting; t != nil && due(t.attemptAt) {
		if l.dial == 0 {
			c.dial(now, l)
		} else {
			c.hangUp(l)
			c.attemptFailed(now, l, ErrNoResponse)
		}
		return
	}
	silent := len(l.pending) > 0 && due(l.pending[0].until)
	for _, t := range l.polls {
		silent = silent || due(t.until)
	}
	if silent {
		c.hangUp(l)
		c.handleLoss(now, l, ErrNoResponse)
	}
}

// hangUp closes the connection or cancels the attempt to open it.
func (c *Core) hangUp(l *link) {
	if l.dial != 0 {
		c.emit(HangUp{l.dial})
		c.detach(l)
	}
}

// detach resets the link's per-connection state, so that further events for its Dial.ID are ignored.
func (c *Core) detach(l *link) {
	delete(c.dials, l.dial)
	l.dial, l.up, l.adopting, l.joined, l.lastRequest = 0, false, false, false, 0
}

// request sends a request whose reply must arrive within replyTimeout. If done is not nil, it is called with the reply,
// or with nil if the connection ends first.
func (c *Core) request(now time.Time, l *link, op string, data *cib.Element, done func(now time.Time, reply *cib.Element), attrs ...string) {
	l.lastRequest++
	l.pending = append(l.pending, pendingRequest{l.lastRequest, now.Add(replyTimeout), done})
	c.emit(Send{l.dial, wire.NewRequest(l.lastRequest, op, data, attrs...)})
}

// Received handles a message from the remote node on the connection with the given Dial.ID.
func (c *Core) Received(now time.Time, dial int, m *cib.Element) []Effect {
	l := c.dials[dial]
	if l == nil {
		return nil
	}
	switch op := wire.Attr(m, wire.Op); {
	case wire.Attr(m, wire.Kind) == "reply":
		c.handleReply(now, l, m)
	case !l.up:
	case wire.Attr(m, wire.ProxyOp) != "":
		c.emit(Proxied{l.node, m})
	case op == wire.NewClient:
		c.handleNewClient(now, l)
	case op == wire.Poke:
		polls := l.polls
		l.polls = nil
		for _, t := range polls {
			c.emit(Managed{t.id, ophistory.Outcome{}})
		}
	case op == wire.Exec:
		c.handleResult(now, l, m)
	}
	return c.flush(now)
}

// handleReply passes a reply to the request that awaits it.
func (c *Core) handleReply(now time.Time, l *link, m *cib.Element) {
	number := wire.Int(m, wire.Number)
	if !l.up {
		if number == 1 && l.lastRequest == 1 {
			c.registered(now, l, m)
		}
		return
	}
	i := slices.IndexFunc(l.pending, func(a pendingRequest) bool { return a.number == number })
	if i < 0 {
		return
	}
	done := l.pending[i].done
	l.pending = slices.Delete(l.pending, i, i+1)
	if done != nil {
		done(now, m)
	}
}

// Lost handles a connection that failed or that the peer closed.
func (c *Core) Lost(now time.Time, dial int, err error) []Effect {
	l := c.dials[dial]
	if l == nil {
		return nil
	}
	up := l.up
	c.detach(l)
	if up {
		c.handleLoss(now, l, err)
	} else {
		c.attemptFailed(now, l, err)
	}
	return c.flush(now)
}

// handleLoss handles the loss of an established connection. It fails everything that depended on the connection and
// emits Broken, unless the connection was being stopped or the node is in maintenance.
func (c *Core) handleLoss(now time.Time, l *link, err error) {
	stopping := l.stopping != nil
	if !stopping && !l.takeover && !errors.Is(err, errReplaced) && c.inMaintenance(now, l.node) {
		c.release(now, l)
		return
	}
	c.failPending(now, l, err, l.unconnected())
	if !stopping {
		c.emit(Broken{l.node})
	}
}

// failPending records err as the cause of a lost connection, fails the waiting monitors, and completes a waiting stop.
// The parameter orders is the outcome to report for operations that have no result yet.
func (c *Core) failPending(now time.Time, l *link, err error, orders ophistory.Outcome) {
	l.lostAt, l.broken = now, err
	polls := l.polls
	l.polls = nil
	for _, t := range polls {
		out := l.lostOutcome()
		if !now.Before(t.until) {
			out.Status = cib.ExecTimeout
		}
		c.emit(Managed{t.id, out})
	}
	c.abandon(now, l, orders)
	if l.stopping != nil {
		c.finishStop(now, l)
	}
}

// Document passes the latest CIB to the core. It closes a connection that was established before its node was fenced,
// because a fenced node cannot close it. Operations in flight on that node are reported as cancelled, not as failed.
func (c *Core) Document(now time.Time, doc *cib.Document) []Effect {
	c.doc = doc
	fenced := remotenode.FencedNodes(doc)
	for node, l := range c.links {
		l.joined = l.joined || l.up && !fenced[node]
		l.followExpiry(now, doc)
	}
	for _, node := range slices.Sorted(maps.Keys(fenced)) {
		if l := c.links[node]; l != nil && l.up && l.joined {
			c.hangUp(l)
			c.failPending(now, l, errFenced, ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled, Reason: errFenced.Error()})
		}
	}
	c.closeReplaced(now)
	return c.flush(now)
}

// HangUp closes all connections immediately, because this node is isolated or shutting down. It reports no failures,
// because other nodes take over the connections. Their results would be newer than any failure from this node.
func (c *Core) HangUp(now time.Time) []Effect {
	return c.hangUpExcept(now, func(string) bool { return false })
}

// HangUpManaged is like HangUp, but keeps the connections to nodes in maintenance. The cluster could not open them
// again, and does not start or stop resources through them.
func (c *Core) HangUpManaged(now time.Time) []Effect {
	return c.hangUpExcept(now, func(node string) bool { return c.inMaintenance(now, node) })
}

func (c *Core) hangUpExcept(now time.Time, keep func(node string) bool) []Effect {
	for _, node := range slices.Sorted(maps.Keys(c.links)) {
		if !keep(node) {
			c.end(now, c.links[node], ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled, Reason: closedLocally})
		}
	}
	return c.flush(now)
}

// Connections returns the sorted names of the remote nodes that are connected or being connected to.
func (c *Core) Connections() (nodes []string) {
	for node, l := range c.links {
		if l.up || l.starting != nil {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// MemberLost records that the cluster has lost a member. This node may take over that member's connections, and
// Core.connectionChange then needs the time of the loss.
func (c *Core) MemberLost(now time.Time) { c.memberLostAt = now }

// Answer sends a wire.Proxy message to a remote node. The message is dropped if the node is not connected, because the
// client's session ended with the connection.
func (c *Core) Answer(node string, m *cib.Element) []Effect {
	if l := c.links[node]; l != nil && l.up {
		l.lastRequest++
		c.emit(Send{l.dial, wire.ToRemote(l.lastRequest, m)})
	}
	out := c.out
	c.out = nil
	return out
}
