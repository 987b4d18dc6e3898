package qdevice

import (
	"errors"
	"fmt"
	"io"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// connection is the state of the connection to the qnetd server.
type connection struct {
	// conn numbers the connection attempts. Events that carry an older number are ignored.
	conn  int
	phase phase
	// phaseEndsAt is the time of the next attempt while disconnected, the deadline during the handshake, and the time
	// to disconnect while closing. It has no meaning while the connection is established.
	phaseEndsAt time.Duration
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

// state returns the state of the connection as corosync-qdevice-tool shows it.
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

// tickConnection ends the current phase if its time has come: it connects, disconnects, or abandons the handshake.
func (c *Core) tickConnection(now time.Duration) {
	if c.phase == established || now < c.phaseEndsAt {
		return
	}
	switch {
	case c.phase == closing:
		c.disconnectCleanly(now)
	case c.cfg.Algorithm == wire.Test: // never connect, because that algorithm grants the vote to every partition
	case c.phase == disconnected:
		c.conn++
		c.phase = dialing
		c.phaseEndsAt = now + c.cfg.Connect
		c.emit(Dial{Conn: c.conn, Host: c.cfg.Host, IPVersion: c.cfg.IPVersion, Timeout: c.cfg.Connect})
	default:
		c.fail(now, fmt.Errorf("no response within %v", c.cfg.Connect))
	}
}

// isCurrent reports whether conn is the number of the open connection.
func (c *Core) isCurrent(conn int) bool { return conn == c.conn && c.phase != disconnected }

// Lost handles the end of a connection. err is io.EOF only if the server closed the TLS session cleanly.
func (c *Core) Lost(now time.Duration, conn int, err error) []Effect {
	isClosedByServer := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case !c.isCurrent(conn):
	case c.phase == awaitingInitReply: // this is how a server rejects a certificate
		c.fail(now, errClosedDuringInit)
	case c.phase != established && isClosedByServer:
		c.fail(now, errClosed)
	default:
		c.fail(now, err)
	}
	return c.finish(now)
}

// Received handles a message from the qnetd server. Any message that the protocol does not allow in the current phase
// ends the connection.
func (c *Core) Received(now time.Duration, conn int, m *wire.Message) []Effect {
	switch {
	case !c.isCurrent(conn), c.phase == closing:
	case m.Type == wire.ServerError:
		c.fail(now, wire.Code(m.Number(wire.ErrorCode)))
	case c.phase == established:
		c.receiveEstablished(now, m)
	default:
		c.receiveDuringHandshake(now, m)
	}
	return c.finish(now)
}

// receiveEstablished handles a message after the handshake. Each reply extends the lease. A VoteInfo does not, because
// it does not show when the server last received a message from this node.
func (c *Core) receiveEstablished(now time.Duration, m *wire.Message) {
	seq := uint32(m.Number(wire.Seq))
	vote := wire.Vote(m.Number(wire.VoteKey))
	ring, _ := m.GetRing()
	switch {
	case m.Type == wire.EchoReply && seq == c.echoSeq:
		c.lastEchoAt = now
		c.acknowledge(m)
	case m.Type == wire.SetOptionReply:
		c.acknowledge(m)
		c.confirmSilence(m)
	case m.Type == wire.NodeListReply, m.Type == wire.HeuristicsChangeReply:
		c.clearFailures()
		sentAt := c.acknowledge(m)
		c.handleVote(now, sentAt, vote, ring)
	case m.Type == wire.VoteInfo:
		c.handleVote(now, unsolicited, vote, ring)
		if vote == wire.ACK && ring == c.ring && c.holdsVoteForRing() {
			c.isExclusive = m.Has(wire.Exclusive)
		}
		c.scheduleVoteReply(now, vote, seq)
	default:
		c.fail(now, errUnexpected)
	}
}

// newMessage returns a message with the next sequence number.
func (c *Core) newMessage(t wire.Type) *wire.Message {
	c.seq++
	return wire.New(t, c.seq)
}

func (c *Core) send(m *wire.Message) { c.emit(Send{c.conn, m}) }

// hangUp closes the connection. The next attempt starts immediately unless the caller sets phaseEndsAt.
func (c *Core) hangUp() {
	c.emit(HangUp{c.conn})
	c.phase = disconnected
	c.phaseEndsAt = 0
	c.connectedAt = 0
	c.secure = false
	c.listsPending = false
	c.configPending = false
}

// disconnectCleanly closes the connection deliberately. It first shortens the silence timeout on a gpcs server, so that
// other nodes can get the vote as soon as this node has stopped its resources. The vote must already be released.
func (c *Core) disconnectCleanly(now time.Duration) {
	if c.gpcsServer {
		silenceMS := max((c.stoppedBy() - now).Milliseconds(), wire.ShortestSilence)
		m := c.newMessage(wire.SetOption).U32(wire.Silence, uint32(silenceMS))
		c.send(m.Flag(wire.LeasePromise, c.makesPromises() && !c.hasStoredLease(now)))
	}
	c.hangUp()
}

// fail closes the connection or abandons the attempt, and schedules a retry.
func (c *Core) fail(now time.Duration, cause error) {
	if c.deservesWarning(cause) {
		c.lastFailure = c.diagnose(cause)
	}
	if c.phase == established {
		c.handleDisconnect(now, cause)
	}
	c.hangUp()
	c.failures++
	c.firstAttempt = false
	c.phaseEndsAt = now + c.retryDelay()
}

// deservesWarning reports whether the administrator should be told of a failure of the current connection.
func (c *Core) deservesWarning(cause error) bool {
	if errors.Is(cause, wire.DuplicateNode) && c.failures < maxDuplicateRetries {
		return false // the server has probably not noticed the end of the previous connection yet
	}
	// If an established connection only breaks, the warning waits until reconnecting has failed too.
	_, isRefusal := cause.(wire.Code)
	return isRefusal || c.phase != established
}

// clearFailures ends the backoff and the warning about failed connections.
func (c *Core) clearFailures() {
	c.failures = 0
	c.lastFailure = problem{}
}

// retryDelay returns the delay before the next attempt. It uses exponential backoff with a per-node jitter, because all
// nodes may lose the server at the same moment.
func (c *Core) retryDelay() time.Duration {
	limit := c.cfg.Timeout * 45 / 100
	if c.failures < 10 { // an unlimited shift would overflow
		limit = min(limit, 100*time.Millisecond<<c.failures)
	}
	if c.held {
		limit = min(limit, c.releaseTime()) // retry quickly while this node still holds the vote
	}
	// The jitter is a hash of the node and the attempt, from 0 to 255, because this package has no random source.
	jitter := (c.cfg.Self*2654435761 + uint32(c.conn)*2246822519) >> 24
	return limit/2 + limit/2*time.Duration(jitter)/256
}
