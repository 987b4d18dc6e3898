package postgresql

import (
	"slices"
	"strings"
	"time"
)

// Refusal classifies the way in which a running server fails to open a session.
type Refusal int

const (
	// Harmless means that the server works, or that the cause is unknown. It includes failed logins and reached limits.
	Harmless Refusal = iota
	// Stopping means that a shutdown has begun. Nothing can cancel it.
	Stopping
	// Recovering means that the server is starting, or is replaying WAL after the crash of one of its processes.
	Recovering
	// Damaged means any other error, such as a missing catalog file.
	Damaged
)

// RefusalOf classifies the SQLSTATE with which a login has failed.
func RefusalOf(code string) Refusal {
	const cannotConnectNow = "57P03"
	// Authorization, a conflict with the replay, resources, a lock timeout, and a canceled session.
	harmless := []string{"28", "40", "53", "55P03", "57"}
	switch {
	case code == cannotConnectNow:
		return Recovering
	case code == "", slices.ContainsFunc(harmless, func(prefix string) bool { return strings.HasPrefix(code, prefix) }):
		return Harmless
	}
	return Damaged
}

// The times after which a refusal is a failure. RecoveryStallTime begins again with each sign of progress.
const (
	RefusalTime       = 10 * time.Second
	RecoveryStallTime = time.Minute
)

// HasPrimaryFailed reports whether a primary that has refused sessions for some time is to be recovered.
func (c Cluster) HasPrimaryFailed(refusal Refusal, lasted time.Duration) bool {
	switch refusal {
	case Stopping:
		return lasted > RefusalTime
	case Recovering:
		return lasted > RecoveryStallTime
	case Damaged:
		// Unless the same login works on a standby, the cause may be replicated, and may affect only the agent.
		return lasted > RefusalTime && c.hasSuccessor()
	}
	return false
}

// hasSuccessor reports whether a standby is ready to take over.
func (c Cluster) hasSuccessor() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Status.State == Streaming && n.Score > 0 })
}
