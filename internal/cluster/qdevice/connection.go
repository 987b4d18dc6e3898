package qdevice

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// connection is the state of the connection to the qnetd server.
type connection struct {
	// conn numbers the connection attempts. Events that carry an older number are ignored.
	conn  int
	phase phase
	// due is the next timer expiry, whose meaning depends on the phase. It is the time of the next attempt while
	// disconnected, the deadline during the handshake, and the time to disconnect while closing.
	due time.Duration
	// failures counts the consecutive failed connections. A vote in a reply from the server resets it.
	failures int
	// firstAttempt is true until the first attempt with the current settings has succeeded or failed.
	firstAttempt bool
	// lastFailure describes why the last connection failed. It is cleared together with failures.
	lastFailure   problem
	secure        bool          // TLS is active
	connectedAt   time.Duration // when the handshake completed; 0 while disconnected
	seq           uint32        // sequence number of the last message other than an echo request
	serverOptions []uint16      // options that the server supports
}

// phase is the stage that the connection has reached.
type phase uint8

const (
	disconnected phase = iota
	dialing
	awaitingPreinitReply // Preinit has been sent
	securing
	awaitingInitReply // Init has been sent
	established
	closing // the vote is released, and the connection stays open until resources have stopped
)

func (c *Core) state() State {
	switch {
	case c.phase == established:
		return Connected
	case c.phase != disconnected:
		return Connecting
	case c.lastFailure.cause != "":
		return ConnectFailed
	}
	return Disconnected
}

func (c *Core) tickConnection(now time.Duration) {
	switch {
	case c.phase == established || now < c.due:
	case c.phase == closing:
		c.disconnectCleanly(now)
	case c.cfg.Algorithm == wire.Test:
	case c.phase == disconnected:
		c.conn++
		c.phase, c.due = dialing, now+c.cfg.Connect
		c.emit(Dial{c.conn, c.cfg.Host, c.cfg.IPVersion, c.cfg.Connect})
	default:
		c.fail(now, fmt.Errorf("no response within %v", c.cfg.Connect))
	}
}

// isCurrent reports whether conn is the number of the open connection.
func (c *Core) isCurrent(conn int) bool { return conn == c.conn && c.phase != disconnected }

// Dialed handles the result of a Dial effect.
func (c *Core) Dialed(now time.Duration, conn int, err error) []Effect {
	switch {
	case !c.isCurrent(conn) || c.phase != dialing:
	case err != nil:
		c.fail(now, err)
	default:
		c.phase = awaitingPreinitReply
		c.send(c.newMessage(wire.Preinit).Add(wire.ClusterName, []byte(c.cfg.Cluster)))
	}
	return c.finish(now)
}

// Secured handles the result of a Secure effect.
func (c *Core) Secured(now time.Duration, conn int, err error) []Effect {
	switch {
	case !c.isCurrent(conn) || c.phase != securing:
	case err != nil:
		c.fail(now, err)
	default:
		c.secure = true
		c.sendInit(now)
	}
	return c.finish(now)
}

// Lost handles the end of a connection. err is io.EOF only if the server closed the TLS session cleanly.
func (c *Core) Lost(now time.Duration, conn int, err error) []Effect {
	switch {
	case !c.isCurrent(conn):
	case c.phase == awaitingInitReply:
		c.fail(now, errClosedDuringInit)
	case c.phase != established && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)):
		c.fail(now, errClosed)
	default:
		c.fail(now, err)
	}
	return c.finish(now)
}

// Received handles a message from the qnetd server.
func (c *Core) Received(now time.Duration, conn int, m *wire.Message) []Effect {
	if !c.isCurrent(conn) || c.phase == closing {
		return c.finish(now)
	}
	vote, seq := wire.Vote(m.Number(wire.VoteKey)), uint32(m.Number(wire.Seq))
	ring, _ := m.GetRing()
	switch {
	case m.Type == wire.ServerError:
		c.fail(now, wire.Code(m.Number(wire.ErrorCode)))
	case m.Type == wire.PreinitReply && c.phase == awaitingPreinitReply && seq == c.seq:
		c.handlePreinitReply(now, wire.TLS(m.Number(wire.TLSSupported)))
	case m.Type == wire.InitReply && c.phase == awaitingInitReply && seq == c.seq:
		c.handleInitReply(now, m)
	case c.phase != established:
		c.fail(now, errUnexpected)
	case m.Type == wire.EchoReply && seq == c.echoSeq:
		c.lastEchoAt = now
		c.acknowledge(m)
	case m.Type == wire.SetOptionReply:
		c.acknowledge(m)
		c.confirmSilence(m)
	case m.Type == wire.NodeListReply, m.Type == wire.HeuristicsChangeReply:
		c.failures, c.lastFailure = 0, problem{}
		c.handleVote(now, c.acknowledge(m), vote, ring)
	case m.Type == wire.VoteInfo:
		c.handleVote(now, 0, vote, ring)
		c.scheduleVoteReply(now, vote, seq)
	default:
		c.fail(now, errUnexpected)
	}
	return c.finish(now)
}

// newMessage returns a message with the next sequence number.
func (c *Core) newMessage(t wire.Type) *wire.Message {
	c.seq++
	return wire.New(t, c.seq)
}

func (c *Core) send(m *wire.Message) { c.emit(Send{c.conn, m}) }

func (c *Core) handlePreinitReply(now time.Duration, theirs wire.TLS) {
	ours := c.cfg.TLS
	switch {
	case ours == wire.TLSUnsupported && theirs == wire.TLSRequired:
		c.fail(now, errServerRequiresTLS)
	case ours == wire.TLSRequired && theirs == wire.TLSUnsupported:
		c.fail(now, errServerLacksTLS)
	case ours != wire.TLSUnsupported && theirs != wire.TLSUnsupported:
		c.phase = securing
		c.send(c.newMessage(wire.StartTLS))
		c.emit(Secure{c.conn})
	default:
		c.sendInit(now)
	}
}

func (c *Core) sendInit(now time.Duration) {
	c.phase = awaitingInitReply
	messages, options := wire.SupportedTypes()
	m := c.newMessage(wire.Init).U16(wire.Messages, messages...).U16(wire.Options, options...).U32(wire.NodeID, c.cfg.Self).
		U16(wire.AlgorithmUsed, uint16(c.cfg.Algorithm)).U32(wire.Heartbeat, uint32(c.heartbeat().Milliseconds())).
		TieBreaker(c.cfg.TieBreaker).Ring(c.ring).U32(wire.Silence, uint32(c.desiredSilence(true).Milliseconds())).
		U32(wire.ClusterMaxSilence, uint32(min(c.longLease().Milliseconds(), wire.LongestSilence)))
	c.prepareLease(now, m)
	c.send(m)
}

// handleInitReply completes the handshake. If the reply reports success, the server now considers this node connected.
func (c *Core) handleInitReply(now time.Duration, m *wire.Message) {
	if code := wire.Code(m.Number(wire.ErrorCode)); code != wire.NoError {
		c.fail(now, code)
		return
	}
	if !slices.Contains(uint16List(m, wire.Algorithms), uint16(c.cfg.Algorithm)) {
		c.fail(now, wire.UnsupportedAlgorithm)
		return
	}
	c.phase, c.connectedAt, c.firstAttempt = established, now, false
	c.serverOptions = uint16List(m, wire.Options)
	c.heldAtDisconnect = c.heldAtDisconnect && now < c.leaseEnd
	c.startLease(m)
	if c.othersReleasedAt = 0; c.serverForgets() {
		c.othersReleasedAt = now + c.slowHeartbeat()*3/2 + c.releaseTime()
	}
	c.sendKeepActive(now)
	c.scheduleLists(now, true)
}

// uint16List returns the value of an option that holds a list of 16-bit numbers.
func uint16List(m *wire.Message, k wire.Key) (list []uint16) {
	value, _ := m.Get(k)
	for i := 0; i+1 < len(value); i += 2 {
		list = append(list, uint16(value[i])<<8|uint16(value[i+1]))
	}
	return list
}

// hangUp closes the connection. The next attempt starts immediately unless the caller sets c.due afterwards.
func (c *Core) hangUp() {
	c.emit(HangUp{c.conn})
	c.phase, c.connectedAt, c.secure, c.listsPending = disconnected, 0, false, false
	c.due = 0
}

// disconnectCleanly closes the connection deliberately. It first shortens the silence timeout on a gpcs server, so that
// other nodes can get the vote as soon as this node has stopped its resources.
func (c *Core) disconnectCleanly(now time.Duration) {
	if c.gpcsServer {
		rest := max((c.releasedAt + c.releaseTime() - now).Milliseconds(), wire.ShortestSilence)
		c.send(c.newMessage(wire.SetOption).U32(wire.Silence, uint32(rest)))
	}
	c.hangUp()
}

// fail closes the connection or abandons the attempt, and schedules a retry.
func (c *Core) fail(now time.Duration, cause error) {
	// During the first retries, DuplicateNode usually means that the server has not noticed the end of the previous
	// connection.
	early := errors.Is(cause, wire.DuplicateNode) && c.failures < maxDuplicateRetries
	if _, refused := cause.(wire.Code); (refused || c.phase != established) && !early {
		c.lastFailure = c.diagnose(cause)
	}
	if c.phase == established {
		c.handleDisconnect(now, cause)
	}
	c.hangUp()
	c.failures++
	c.firstAttempt = false
	c.due = now + c.retryDelay()
}

// retryDelay returns the delay before the next attempt. It uses exponential backoff with a per-node jitter, because all
// nodes may lose the server at the same moment.
func (c *Core) retryDelay() time.Duration {
	limit := c.cfg.Timeout * 45 / 100
	if c.failures < 10 {
		limit = min(limit, 100*time.Millisecond<<c.failures)
	}
	if c.held {
		limit = min(limit, c.releaseTime()) // retry quickly while this node still holds the vote
	}
	jitter := (c.cfg.Self*2654435761 + uint32(c.conn)*2246822519) >> 24
	return limit/2 + limit/2*time.Duration(jitter)/256
}
