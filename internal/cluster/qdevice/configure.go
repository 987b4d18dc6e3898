package qdevice

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Configure applies a new configuration. If a setting of the handshake has changed, the client reconnects. It releases
// the vote first, because the server may grant it to other nodes once the connection is closed.
func (c *Core) Configure(now time.Duration, cfg Config) []Effect {
	old := c.cfg
	c.cfg = cfg
	switch {
	case c.left:
	case old.handshakeSettings() != cfg.handshakeSettings():
		// Earlier failures and decisions say nothing about a connection with the new settings.
		c.firstAttempt = true
		c.clearFailures()
		c.verdict = undecided
		c.ringChangedAt = now
		c.releaseAndDisconnect(now)
	case c.phase == established: // otherwise the next connection sends the new settings
		c.sendChangedSettings(now, old)
	}
	return c.finish(now)
}

// sendChangedSettings informs the server of the differences between old and the current configuration.
func (c *Core) sendChangedSettings(now time.Duration, old Config) {
	if old.KeepActive != c.cfg.KeepActive {
		c.sendKeepActive(now)
	}
	if old.Version != c.cfg.Version || !slices.Equal(old.Nodes, c.cfg.Nodes) {
		c.sendConfigList(now, wire.ChangedConfig)
	}
	if old.Heuristics != c.cfg.Heuristics {
		c.scheduleLists(now)
	}
}

// handshakeSettings returns a comparable value with the settings that cannot change without reconnecting.
func (cfg Config) handshakeSettings() any {
	return struct {
		cluster, host string
		version       int
		self          uint32
		algorithm     wire.Algorithm
		tie           wire.TieBreaker
		tls           wire.TLS
	}{cfg.Cluster, cfg.Host, cfg.IPVersion, cfg.Self, cfg.Algorithm, cfg.TieBreaker, cfg.TLS}
}

// releaseAndDisconnect releases the vote, and closes the connection once the node has had time to stop its resources.
func (c *Core) releaseAndDisconnect(now time.Duration) {
	c.held = false
	c.usableAt = 0
	c.replySeq = 0
	c.publishVote(now)
	switch c.phase {
	case disconnected:
		c.phaseEndsAt = 0 // connect at the next tick
	case established:
		c.phase = closing
		c.phaseEndsAt = c.stoppedBy()
	default:
		c.hangUp()
	}
}
