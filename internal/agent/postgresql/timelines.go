package postgresql

import (
	"regexp"
	"time"
)

// This file decides how a promotion learns which timeline IDs the archive already has. A test restore, a point-in-time
// recovery or a lost promotion can have left timelines there that no node knows.

const (
	// LookupInterval is the time between two lookups of a standby.
	LookupInterval = time.Minute
	// LookupTimeout limits a lookup that no client waits for, and FailoverLookupTimeout one that delays a failover.
	LookupTimeout         = 10 * time.Second
	FailoverLookupTimeout = 500 * time.Millisecond
	// firstLookupTimeout applies to an instance that has just started, and has no earlier lookup to rely on.
	firstLookupTimeout = 2 * time.Second
	// lookupValidity is how long a lookup can stand in for the one at a promotion.
	lookupValidity = 3 * LookupInterval
)

// TimelineLookup holds the results of a node's searches with restore_command.
type TimelineLookup struct {
	// Highest is the highest ID that has been found in the archive, or 0.
	Highest uint32
	// Tried is when the last lookup ended. Succeeded is when the last successful one ended.
	Tried, Succeeded time.Time
	// Took and Error describe the last lookup. Failures counts the errors since the last success.
	Took     time.Duration
	Error    string
	Failures int
}

// After returns the state after another lookup. A complete one replaces Highest: a skipped ID that the archive no
// longer has would hide the later timelines from a restore.
func (l TimelineLookup) After(highest uint32, err error, began, ended time.Time) TimelineLookup {
	l.Tried, l.Took = ended, ended.Sub(began)
	if err != nil {
		l.Highest, l.Error, l.Failures = max(l.Highest, highest), err.Error(), l.Failures+1
	} else {
		l.Highest, l.Error, l.Failures, l.Succeeded = highest, "", 0, ended
	}
	return l
}

// IsValid reports whether a promotion may rely on Highest.
func (l TimelineLookup) IsValid(now time.Time) bool {
	return !l.Succeeded.IsZero() && now.Sub(l.Succeeded).Abs() < lookupValidity
}

// IsFailing reports whether more than a single lookup has failed.
func (l TimelineLookup) IsFailing() bool { return l.Failures > 1 }

// PromotionTimeout returns how long a promotion may look at the archive. It is 0 if the archive has just been too slow
// for that. A first or forced promotion waits longer, because it is the most likely one to follow a restore.
func (l TimelineLookup) PromotionTimeout(r Record, verdict Verdict, now time.Time) time.Duration {
	switch {
	case !r.HasPrimary() || verdict.Outcome == Forced:
		return LookupTimeout
	case l.Tried.IsZero():
		return firstLookupTimeout
	case l.Took > FailoverLookupTimeout && now.Sub(l.Tried).Abs() < lookupValidity:
		return 0
	}
	return FailoverLookupTimeout
}

// Presence says what a run of restore_command has shown about a history file.
type Presence int

// The values of Presence.
const (
	Archived Presence = iota
	NotArchived
	// PresenceUnclear is an exit status that some tools use for a missing file, and others for an outage.
	PresenceUnclear
	ArchiveDown
	// CommandFailed means that the command could not run to its end.
	CommandFailed
)

// ArchiveProfile holds what a node has learned about one restore_command. PostgreSQL takes each exit status below 126
// for a missing file, so the tools do not agree: WAL-G exits with 74 for that and with 1 for an outage, and cp with 1
// for both.
type ArchiveProfile struct {
	Command string `json:"command"`
	// System is the identifier of the database whose archive the command has read.
	System string `json:"system"`
	// Fetched is the ID of the last history file that the command has fetched, or 0.
	Fetched uint32 `json:"fetched,omitempty"`
	// IsWALG is true once the command has reported a missing file as WAL-G does, possibly through a script.
	IsWALG bool `json:"wal_g,omitempty"`
}

// Interpret returns the meaning of the exit status for the history file id, and updates the profile. If the status is
// ambiguous, it calls canFetch to test the archive with an earlier file.
func (p *ArchiveProfile) Interpret(id uint32, status int, canFetch func(id uint32) bool) Presence {
	const missing, missingForWALG, firstFatal = 1, 74, 126
	runs := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(p.Command) }
	isBackRest := runs(`pgbackrest.* archive-get `) // it has a status of its own for each error
	switch {
	case status == 0:
		p.Fetched = id
		return Archived
	case status == missingForWALG && !isBackRest:
		p.IsWALG = true
		return NotArchived
	case status == missing && isBackRest:
		return NotArchived
	case status < 0 || status >= firstFatal:
		return CommandFailed
	case p.IsWALG || isBackRest:
		return ArchiveDown
	case id > 2 && canFetch(id-1): // timeline 1 has no history file
		p.Fetched = id - 1
		return NotArchived
	case p.Fetched >= id-1 || runs(`wal-g.* wal-fetch `):
		return ArchiveDown
	case status == missing:
		return NotArchived
	}
	return PresenceUnclear
}
