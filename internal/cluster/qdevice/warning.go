package qdevice

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

var (
	errUnexpected        = errors.New("the server sent an unexpected message")
	errSilent            = errors.New("the server stopped responding")
	errClosed            = errors.New("the server closed the connection")
	errClosedDuringInit  = errors.New("the server closed the connection during initialization")
	errServerRequiresTLS = errors.New("the server requires TLS, but TLS is disabled on this node")
	errServerLacksTLS    = errors.New("the server does not support TLS, but this node requires it")
)

// problem describes why the quorum device is not voting, the impact on the cluster, and the remedy.
type problem struct{ cause, impact, remedy string }

// maxDuplicateRetries is the number of attempts for which a DuplicateNode error is not reported.
const maxDuplicateRetries = 10

// updateWarning emits a Warning effect if the problem or its impact has changed.
func (c *Core) updateWarning(now time.Duration) {
	p := c.currentProblem(now)
	switch {
	case p.cause == "":
	case c.published.Votes:
		p.impact = "this node temporarily keeps the quorum device's vote"
	case c.quorateWithoutDevice():
		p.impact = "the cluster has quorum without the quorum device"
	default:
		p.impact = "this partition has no quorum without the quorum device"
	}
	if p == c.reported {
		return
	}
	c.reported = p
	c.warning = ""
	if p.cause != "" {
		c.warning = fmt.Sprintf("quorum device %s: %s; %s. %s", c.cfg.Host, p.cause, p.impact, p.remedy)
	}
	c.emit(Warning{c.warning})
}

// currentProblem returns why the quorum device is not voting, without the impact. The result is zero if the device
// votes, or may still do so in time.
func (c *Core) currentProblem(now time.Duration) problem {
	switch {
	case c.left:
	case c.cfg.Algorithm == wire.Test:
		return problem{cause: "algorithm 'test' would grant the vote to every partition",
			remedy: "Choose another algorithm: pcs quorum device update model algorithm=ffsplit"}
	case c.lastFailure.cause != "":
		return c.lastFailure
	case c.phase != established || c.verdict == wire.ACK:
	case c.verdict == wire.NACK:
		return problem{cause: "the vote was granted to other nodes",
			remedy: "To see which nodes are unreachable, run: pcs status"}
	case now >= max(c.ringChangedAt, c.connectedAt)+c.cfg.Sync:
		return problem{cause: "the server has not decided which partition gets the vote",
			remedy: "The server waits until all connected nodes report the same membership and corosync.conf. " +
				"On the qnetd host, run: pcs qdevice status net --full"}
	}
	return problem{}
}

// diagnose returns the cause and the remedy for a failed connection.
func (c *Core) diagnose(err error) problem {
	p := problem{cause: err.Error(), remedy: "Check that the qnetd server is running (pcs qdevice status net) " +
		"and that this node can reach its port"}
	switch {
	case errors.Is(err, errServerRequiresTLS):
		p.remedy = "Enable TLS: pcs quorum device update model tls=on"
	case errors.Is(err, errServerLacksTLS):
		p.remedy = "Enable TLS on the server, or disable it here: pcs quorum device update model tls=off"
	case errors.Is(err, errClosedDuringInit), c.phase == securing:
		host := c.cfg.Host[:max(strings.LastIndexByte(c.cfg.Host, ':'), 0)]
		p.remedy = fmt.Sprintf("If the server's certificates were recreated, run on each node: "+
			"pcs quorum device setup_local_qnetd_certs %s %s", host, c.cfg.Cluster)
	case errors.Is(err, wire.OtherAlgorithm), errors.Is(err, wire.OtherTieBreaker),
		errors.Is(err, wire.DuplicateNode), errors.Is(err, wire.InvalidConfigList):
		p.remedy = "All nodes need the same corosync.conf (pcs cluster sync corosync), " +
			"and no other cluster on this qnetd server may be named " + c.cfg.Cluster
	}
	return p
}
