package postgresql

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// IsForeign reports whether a directory holds another database, which the agent must not touch.
func (r Record) IsForeign(d Data) bool {
	return r.HasPrimary() && d.System != "" && d.System != r.System && d.Kind != Unused
}

// KeepsConfiguration reports whether the configuration files in a data directory survive its replacement. The files of a new
// package or of another database would not admit this database's clients.
func (r Record) KeepsConfiguration(d Data) bool {
	return d.Kind != Empty && d.Kind != Unused && !r.IsForeign(d)
}

// CanFollowAtOnce reports whether the record alone shows that data is a prefix of the primary's.
func (r Record) CanFollowAtOnce(d Data) bool {
	return r.isOnTimeline(d) || r.isOwn(d) && d.Timeline == r.Parent && d.End <= r.Timeline.Begin
}

// Upstream describes the WAL of the primary.
type Upstream struct {
	History wal.History
	Oldest  wal.LSN // the start of its oldest WAL file
	End     wal.LSN
	// Partial has the timelines whose first WAL file a later promotion has renamed to NAME.partial. A sender reads the end
	// of the preceding timeline from that file, and fails without it.
	Partial []wal.Timeline
}

// RejoinMethod is the way in which a node becomes a standby.
type RejoinMethod int

const (
	// Follow only connects to the primary.
	Follow RejoinMethod = iota
	// Rewind saves the WAL from the fork on, and runs pg_rewind.
	Rewind
	// Copy moves the data directory aside, and runs pg_basebackup.
	Copy
)

// Rejoin is a RejoinMethod with its details.
type Rejoin struct {
	Method RejoinMethod
	Fork   wal.LSN // for Rewind
	Reason string
}

// PlanRejoin chooses how a node follows the primary. Its data must not be foreign. Only commits that were never acknowledged,
// or that were acknowledged asynchronously, are rewound. A directory that may have others is kept as a whole.
func (r Record) PlanRejoin(d Data, up Upstream) Rejoin {
	copyBecause := func(format string, args ...any) Rejoin {
		return Rejoin{Method: Copy, Reason: fmt.Sprintf(format, args...)}
	}
	index := slices.Index(up.History, d.Timeline)
	switch {
	case d.Kind == Empty || d.Kind == Unused:
		return copyBecause("the node has no copy of the database")
	case d.System != r.System || d.End == 0:
		return copyBecause("the node's copy is incomplete")
	case d.Overrides != r.Overrides:
		return copyBecause("the node's data predates a forced promotion or was written outside the cluster, " +
			"so it may have commits that the primary lacks")
	case index < 0 || index == len(up.History)-1 && d.End > up.End:
		return copyBecause("the node's data has a history that the primary does not know")
	}
	plan, needed := Rejoin{Method: Follow}, d.End
	if index < len(up.History)-1 && d.End > up.History[index+1].Begin {
		needed = up.History[index+1].Begin
		plan = Rejoin{Method: Rewind, Fork: needed, Reason: fmt.Sprintf("the node has WAL after %s that the primary lacks", needed)}
	}
	isBlocked := slices.ContainsFunc(up.Partial, func(t wal.Timeline) bool { return needed < t.Begin })
	if needed < up.Oldest || isBlocked && plan.Method == Follow {
		return copyBecause("the primary no longer has the WAL from %s on", needed)
	}
	return plan
}

// CheckRestored returns an error unless data that was restored from a backup is a prefix of the primary's.
func (r Record) CheckRestored(d Data, up Upstream) error {
	d.Overrides = r.Overrides // a backup has no origin, so only its history counts
	if plan := r.PlanRejoin(d, up); plan.Method != Follow {
		return fmt.Errorf("the restored data cannot follow the primary: %s", plan.Reason)
	}
	return nil
}
