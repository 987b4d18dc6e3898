package postgresql

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// IsForeign reports whether a directory holds another database, which the agent must not touch. Each new package
// creates an unused one, which may be replaced.
func (r Record) IsForeign(d Data) bool {
	hasOtherSystem := d.System != "" && d.System != r.System
	return r.HasPrimary() && hasOtherSystem && d.Kind != Unused
}

// KeepsConfiguration reports whether the configuration files in a data directory survive its replacement. The files of
// a new package or of another database would not admit this database's clients.
func (r Record) KeepsConfiguration(d Data) bool {
	return d.Kind != Empty && d.Kind != Unused && !r.IsForeign(d)
}

// CanFollowAtOnce reports whether the record alone shows that data is a prefix of the primary's. All WAL on the
// primary's timeline has come from the primary, which also has that of the parent timeline up to the fork.
func (r Record) CanFollowAtOnce(d Data) bool {
	endsBeforeFork := r.isOwn(d) && d.Timeline == r.Parent && d.End <= r.Timeline.Begin
	return r.isOnTimeline(d) || endsBeforeFork
}

// Upstream describes the WAL of the primary.
type Upstream struct {
	History wal.History
	Oldest  wal.LSN // the start of its oldest WAL file
	End     wal.LSN
	// Partial has the timelines whose first WAL file a later promotion has renamed to NAME.partial. A sender reads the
	// end of the preceding timeline from that file, and fails without it.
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

// PlanRejoin chooses how a node follows the primary. Its data must not be foreign. Only commits that were never
// acknowledged, or that were acknowledged asynchronously, are rewound. A directory that may have others is kept as a
// whole.
func (r Record) PlanRejoin(d Data, up Upstream) Rejoin {
	copyBecause := func(format string, args ...any) Rejoin {
		return Rejoin{Method: Copy, Reason: fmt.Sprintf(format, args...)}
	}
	index := slices.Index(up.History, d.Timeline)
	isOnLastTimeline := index == len(up.History)-1
	switch {
	case d.Kind == Empty || d.Kind == Unused:
		return copyBecause("the node has no copy of the database")
	case d.System != r.System || d.End == 0:
		return copyBecause("the node's copy is incomplete")
	case d.Overrides != r.Overrides:
		return copyBecause("the node's data predates a forced promotion or was written outside the cluster, " +
			"so it may have commits that the primary lacks")
	case index < 0, isOnLastTimeline && d.End > up.End:
		return copyBecause("the node's data has a history that the primary does not know")
	}
	// The data is on a timeline of the primary's history. WAL beyond the point where that history leaves it must go.
	if hasDiverged := !isOnLastTimeline && d.End > up.History[index+1].Begin; hasDiverged {
		fork := up.History[index+1].Begin
		if fork < up.Oldest {
			return copyBecause("the primary no longer has the WAL from %s on", fork)
		}
		reason := fmt.Sprintf("the node has WAL after %s that the primary lacks", fork)
		return Rejoin{Method: Rewind, Fork: fork, Reason: reason}
	}
	// The data is a prefix of the primary's. It can follow if the primary can still send all WAL after its end.
	needsPartialFile := slices.ContainsFunc(up.Partial, func(t wal.Timeline) bool { return d.End < t.Begin })
	if d.End < up.Oldest || needsPartialFile {
		return copyBecause("the primary no longer has the WAL from %s on", d.End)
	}
	return Rejoin{Method: Follow}
}

// CheckRestored returns an error unless data that was restored from a backup is a prefix of the primary's. A standby
// would otherwise append the primary's WAL to a different history.
func (r Record) CheckRestored(d Data, up Upstream) error {
	d.Overrides = r.Overrides // a backup has no origin, so only its history counts
	if plan := r.PlanRejoin(d, up); plan.Method != Follow {
		return fmt.Errorf("the restored data cannot follow the primary: %s", plan.Reason)
	}
	return nil
}
