package qdevice

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// This file takes a new connection through Preinit, the optional TLS handshake, and Init.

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

// receiveDuringHandshake handles the reply to Preinit or Init.
func (c *Core) receiveDuringHandshake(now time.Duration, m *wire.Message) {
	switch {
	case uint32(m.Number(wire.Seq)) != c.seq:
		c.fail(now, errUnexpected)
	case m.Type == wire.PreinitReply && c.phase == awaitingPreinitReply:
		c.handlePreinitReply(now, wire.TLS(m.Number(wire.TLSSupported)))
	case m.Type == wire.InitReply && c.phase == awaitingInitReply:
		c.handleInitReply(now, m)
	default:
		c.fail(now, errUnexpected)
	}
}

// handlePreinitReply starts TLS if both ends support it, and otherwise continues without TLS if neither requires it.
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

// sendInit introduces this node to the server. It always includes the gpcs options, which corosync-qnetd ignores.
func (c *Core) sendInit(now time.Duration) {
	const gpcsServer = true // only such a server reads wire.Silence
	c.phase = awaitingInitReply
	messages, options := wire.SupportedTypes()
	m := c.newMessage(wire.Init).
		U16(wire.Messages, messages...).
		U16(wire.Options, options...).
		U32(wire.NodeID, c.cfg.Self).
		U16(wire.AlgorithmUsed, uint16(c.cfg.Algorithm)).
		U32(wire.Heartbeat, uint32(c.heartbeat().Milliseconds())).
		TieBreaker(c.cfg.TieBreaker).
		Ring(c.ring).
		Flag(wire.SwapsNonces, true).
		U32(wire.Silence, uint32(c.desiredSilence(gpcsServer).Milliseconds())).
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
	c.phase = established
	c.connectedAt = now
	c.firstAttempt = false
	c.serverOptions = uint16List(m, wire.Options)
	// The new connection must not extend a vote that other nodes may have had since. After a stall, this reply can
	// precede the tick that ends the vote. If the clock has stopped too, only the server knows that it has ended.
	if now >= c.leaseEnd || m.Has(wire.VoteLost) {
		c.held = false
		c.heldAtDisconnect = false
	}
	c.startLease(m)
	// corosync-qnetd may just have restarted, and forgotten a vote that other nodes still use; see serverForgets.
	c.othersReleasedAt = 0
	if c.serverForgets() {
		c.othersReleasedAt = now + c.longLease() + c.releaseTime()
	}
	c.sendKeepActive(now)
	c.configPending = true
	c.scheduleLists(now)
}

// uint16List returns the value of an option that holds a list of 16-bit numbers.
func uint16List(m *wire.Message, k wire.Key) (list []uint16) {
	value, _ := m.Get(k)
	for i := 0; i+1 < len(value); i += 2 {
		list = append(list, uint16(value[i])<<8|uint16(value[i+1]))
	}
	return list
}
