package postgresql

import (
	"math/bits"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/cib/dbstatus"
)

// StatusAttribute returns the name of the transient node attribute in which an instance publishes its Status.
func StatusAttribute(primitive string) string { return dbstatus.AttributePrefix + primitive }

// RequestAttribute returns the name of the transient node attribute that holds a Request for the node's instance.
func RequestAttribute(primitive string) string { return "gpcs-request-" + primitive }

// State is the activity of an instance. Package dbstatus describes the states.
type State = dbstatus.State

const (
	Primary    = dbstatus.Primary
	Promoting  = dbstatus.Promoting
	Streaming  = dbstatus.Streaming
	Connecting = dbstatus.Connecting
	Waiting    = dbstatus.Waiting
	Rewinding  = dbstatus.Rewinding
	Copying    = dbstatus.Copying
	Restarting = dbstatus.Restarting
	Stuck      = dbstatus.Stuck
)

// Status is what an instance publishes about itself. It has no State if the instance is stopped.
type Status struct {
	State State
	// Lag is the WAL that a standby has yet to replay; see RoundLag.
	Lag Size
	// Progress is the completed percentage of a copy.
	Progress int64
	// NeedsRestart is true if a changed setting or an upgraded package takes effect only after a restart.
	NeedsRestart bool
	// LowersLimit and RaisesLimit are true if a restart of the primary would change a setting that must not be lower on
	// a standby.
	LowersLimit, RaisesLimit bool
	// IsLowOnSpace is true if the disk of the data or of the WAL is almost full.
	IsLowOnSpace bool
	// HasConfigError is true if the configuration files have an error, and only a stop would disconnect the server.
	// Either it ignores the agent's changes too, or its replay is held up.
	HasConfigError bool
	// IsUnready is true if the standby would be a poor primary; see Inspection. IsBroken is true if its server cannot
	// start, or opens no session. Note says why.
	IsUnready, IsBroken bool
	// LacksVote is true if the standby would have no quorum after the loss of another node.
	LacksVote bool
	// IsOpen is true if the primary lets clients on other hosts write.
	IsOpen bool
	// Unreachable lists the standbys to whose port the primary cannot connect, separated by spaces.
	Unreachable string
	// Disconnected likewise lists the standbys that claim to stream, but have long had no connection to the primary.
	Disconnected string
	// Refused is set if the primary refuses one of its usual logins.
	Refused RefusedLogin
	// StalledSinceMS is the beginning of the primary's Stall in Unix ms, or 0. Only the verdict on the service uses it.
	StalledSinceMS int64
	// WALStalledSinceMS is likewise the beginning of the primary's WALStall.
	WALStalledSinceMS int64
	// FullSinceMS is since when the primary has had no free connection for ordinary users, in Unix ms, or 0. Only the
	// verdict uses it.
	FullSinceMS int64
	// Lacks lists the needs of the databases that a standby's host does not meet. Provides lists which of them the primary's
	// host meets. Neither affects a score.
	Lacks, Provides Needs
	// Unexamined is a database whose needs the standby has repeatedly failed to read, or "".
	Unexamined  string
	Certificate Certificate
	// DelaysReplay is true if the standby has a recovery_min_apply_delay.
	DelaysReplay bool
	Slots        SlotStatus
	// Busy is true while the instance executes a Request.
	Busy bool
	// Result is final once Busy is false.
	Result Result
	// HasBacklog is true if the instance stores a Backlog, and would therefore archive what the primary leaves.
	HasBacklog bool
	// IsArchiveFailing is true if the primary has archived none of its waiting files for ArchiveFailureTime.
	IsArchiveFailing bool
	// Password is the instance's Passwords.Fingerprint. HasRolePassword is true if the primary has given the role that
	// password.
	Password        string
	HasRolePassword bool
	// Witness is set on a primary whose database should have a nonce. WitnessReason has any details for a person.
	Witness       WitnessProblem
	WitnessReason string
	// PgBouncerProblem says which PgBouncers this node could not pause or resume, and why.
	PgBouncerProblem string
	// Unresumed lists the PgBouncers that this node has failed to resume, and that no other node has resumed.
	Unresumed string
	// Note says why the instance waits or is stuck. On a primary, it names a setting that endangers commits.
	Note     string
	NoteKind NoteKind
	// IsAdvice is true if the note concerns a setting, and not a step that has failed.
	IsAdvice bool

	// HasCurrentRecord is true once the instance has known that no other node can have a later record. It survives
	// a restart of the instance if the membership has not changed.
	HasCurrentRecord bool
	// Data is published only while there is no primary, or while the instance is sealed.
	Data Data
	// Sealed is true if the instance has disconnected, and will never again confirm a commit under the record with the
	// generation SealedAt. The instance sets both before a promotion. They lapse with the next generation.
	Sealed   bool
	SealedAt int64
}

// DataKind classifies a data directory.
type DataKind string

const (
	Empty      DataKind = "empty"
	Unused     DataKind = "unused"     // initdb has created it, and no object has ever been added
	Incomplete DataKind = "incomplete" // unreadable, or in the middle of a copy or rewind
	OfStandby  DataKind = "standby"
	OfPrimary  DataKind = "primary" // it was last used for writing
)

// Data describes the data directory of a node.
type Data struct {
	Kind      DataKind
	System    string
	Timeline  wal.Timeline
	Ancestors Ancestors // of Timeline; published only before the first promotion
	End       wal.LSN
	Overrides int64 // of the record under which it last was the primary or followed one
	IsServed  bool  // another node can fetch WAL from the server
}

// IsDatabase reports whether the directory holds a consistent database.
func (d Data) IsDatabase() bool {
	return d.Kind == OfStandby || d.Kind == OfPrimary || d.Kind == Unused
}

func (s *Status) fields() []field {
	return append([]field{
		{dbstatus.StateField, (*string)(&s.State)},
		{"lag-mb", (*int64)(&s.Lag)},
		{"progress", &s.Progress},
		{"needs-restart", &s.NeedsRestart},
		{"low-space", &s.IsLowOnSpace},
		{"config-error", &s.HasConfigError},
		{"lowers-limit", &s.LowersLimit},
		{"raises-limit", &s.RaisesLimit},
		{"busy", &s.Busy},
		{"note-kind", (*string)(&s.NoteKind)},
		{"advice", &s.IsAdvice},
		{"current", &s.HasCurrentRecord},
		{"unready", &s.IsUnready},
		{"broken", &s.IsBroken},
		{"lacks-vote", &s.LacksVote},
		{"open", &s.IsOpen},
		{"unreachable", &s.Unreachable},
		{"disconnected", &s.Disconnected},
		{"refused-user", &s.Refused.User},
		{"refused-database", &s.Refused.Database},
		{"refused-address", &s.Refused.Address},
		{"refused", &s.Refused.Text},
		{"locked-out-since", &s.Refused.LockedOutSinceMS},
		{"lockout-doubtful", &s.Refused.IsDoubtful},
		{"stalled-since", &s.StalledSinceMS},
		{"wal-stalled-since", &s.WALStalledSinceMS},
		{"full-since", &s.FullSinceMS},
		{"request", &s.Result.Serial},
		{"request-done", &s.Result.IsDone},
		{"request-error", &s.Result.Error},
		{"backlog", &s.HasBacklog},
		{"archive-failing", &s.IsArchiveFailing},
		{"login", &s.Password},
		{"login-set", &s.HasRolePassword},
		{"witness", (*string)(&s.Witness)},
		{"witness-reason", &s.WitnessReason},
		{"pgbouncer", &s.PgBouncerProblem},
		{"unresumed", &s.Unresumed},
		{"sealed", &s.Sealed},
		{"sealed-at", &s.SealedAt},
		{"data", (*string)(&s.Data.Kind)},
		{"system", &s.Data.System},
		{"timeline", &s.Data.Timeline},
		{"end", &s.Data.End},
		{"overrides", &s.Data.Overrides},
		{"served", &s.Data.IsServed},
		{"ancestors", (*string)(&s.Data.Ancestors)},
		{"delayed", &s.DelaysReplay},
		{"lacks", (*string)(&s.Lacks)},
		{"provides", (*string)(&s.Provides)},
		{"unexamined", &s.Unexamined},
		{"tls", (*string)(&s.Certificate.State)},
		{"tls-issuer", &s.Certificate.Issuer},
		{"tls-names", &s.Certificate.Names},
	}, s.Slots.fields()...)
}

// ParseStatus parses the result of Status.String. It returns the zero Status if the text is invalid.
func ParseStatus(text string) (s Status) {
	text, s.Note, _ = strings.Cut(text, dbstatus.NoteSeparator)
	if parseFields(text, s.fields()) != nil {
		return Status{}
	}
	return s
}

func (s Status) String() string {
	const maxNote = 600
	text := formatFields(s.fields())
	if note := []rune(strings.Join(strings.FieldsFunc(s.Note, isControl), " ")); len(note) > 0 {
		text += dbstatus.NoteSeparator + string(note[:min(len(note), maxNote)])
	}
	return text
}

// RoundLag converts a lag in bytes for Status.Lag. Every change of a status makes the scheduler run, so the lag is
// rounded down to maxLag times a power of two, and to 0 below 1 MB. It is at least maxLag exactly if the true lag is.
func RoundLag(bytes int64, maxLag Size) Size {
	lag := Size(max(bytes, 0) >> 20)
	if lag >= maxLag {
		return maxLag << (bits.Len64(uint64(lag/maxLag)) - 1)
	}
	for maxLag > lag {
		maxLag /= 2
	}
	return maxLag
}

// IsCurrent reports whether the instance is a standby that receives WAL and has less than maxLag left to replay.
func (s Status) IsCurrent(maxLag Size) bool { return s.State == Streaming && s.Lag < maxLag }

// IsSealedUnder reports whether the instance will confirm no further commit under a record, so that its Data is final.
func (s Status) IsSealedUnder(r Record) bool { return s.Sealed && s.SealedAt == r.Generation }
