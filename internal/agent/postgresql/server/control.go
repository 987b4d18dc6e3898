package server

import (
	"strconv"

	"gpcs/internal/agent/postgresql/wal"
)

// Control holds the output of pg_controldata, by label.
type Control map[string]string

func (c Control) number(label string) uint64 {
	n, _ := strconv.ParseUint(c[label], 10, 64)
	return n
}

func (c Control) position(label string) wal.LSN {
	at, _ := wal.ParseLSN(c[label])
	return at
}

func (c Control) state() string { return c["Database cluster state"] }

// Checkpoint returns the position of the latest checkpoint record.
func (c Control) Checkpoint() wal.LSN { return c.position("Latest checkpoint location") }

// IsShutDown reports whether the server was a primary and has shut down cleanly.
func (c Control) IsShutDown() bool { return c.state() == "shut down" }

// IsRecovering reports whether the server has finished its crash recovery, and replays WAL as a standby.
func (c Control) IsRecovering() bool { return c.state() == "in archive recovery" }

// HasMinimalWAL reports whether the server was last started with wal_level=minimal.
func (c Control) HasMinimalWAL() bool { return c["wal_level setting"] == "minimal" }

// sharedLimits returns the primary's values of the settings that must not be lower on a standby.
func (c Control) sharedLimits() map[string]uint64 {
	return map[string]uint64{
		"max_connections":           c.number("max_connections setting"),
		"max_worker_processes":      c.number("max_worker_processes setting"),
		"max_wal_senders":           c.number("max_wal_senders setting"),
		"max_prepared_transactions": c.number("max_prepared_xacts setting"),
		"max_locks_per_transaction": c.number("max_locks_per_xact setting"),
	}
}

// startTimeline returns the timeline that a recovery must reach.
func (c Control) startTimeline() uint32 {
	return uint32(max(c.number("Latest checkpoint's TimeLineID"), c.number("Min recovery ending loc's timeline")))
}
