package postgresql

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
)

// This file decides which WAL files have yet to be archived. PostgreSQL leaves each file to the primary that wrote it.
// The agent makes the next primary inherit the files that its predecessors have not archived.

// Backlog lists a node's unarchived files. The archive has all files up to Through, except for Pending. An outdated
// Backlog is still true, and only causes files to be archived twice. The zero Backlog means that nothing is known.
type Backlog struct {
	Through string   `json:"through"`
	Pending []string `json:"pending,omitempty"` // sorted

	// AdoptedBy is the timeline whose primary has removed the .done marks of the files in Pending. A standby gives that
	// mark to every file that it receives. The remaining fields are valid only for that primary.
	AdoptedBy uint32 `json:"adopted_by,omitempty"`
	// Refusals counts, for each inherited file, how often it has been withdrawn from the archiver.
	Refusals map[string]int `json:"refusals,omitempty"`
	// SeenFailures is the last value of Archiver.Failures.
	SeenFailures int64 `json:"seen_failures,omitempty"`
}

// IsArchived reports whether the archive is known to have a file.
func (b Backlog) IsArchived(name string) bool { return name <= b.Through && !b.isPending(name) }

func (b Backlog) isPending(name string) bool {
	_, found := slices.BinarySearch(b.Pending, name)
	return found
}

// Archiver holds the statistics of PostgreSQL's archiver.
type Archiver struct {
	LastArchived, LastFailed string
	Failures                 int64
	// IsWorking is true if the last attempt has succeeded.
	IsWorking bool
}

// ArchiveState describes the directory pg_wal of one server, and its archiver.
type ArchiveState struct {
	Mode      string // archive_mode
	IsPrimary bool
	History   wal.History // only for a primary
	Size      wal.SegmentSize
	End       wal.LSN // all segments before this position are complete
	Stored    Backlog
	// Files has the names in pg_wal. Ready and Done have those with these marks in archive_status.
	Files, Ready, Done map[string]bool
	Archiver           Archiver
	// ConfiguredWALKeep is the administrator's wal_keep_size. It is known only for the local server.
	ConfiguredWALKeep Size
}

// IsOff reports whether the server archives nothing.
func (s ArchiveState) IsOff() bool { return s.Mode == "off" }

// HasComplete reports whether the server has all of a file that is on its history.
func (s ArchiveState) HasComplete(name string) bool { return s.Files[name] && s.HasPassed(name) }

// HasPassed reports whether the server will write no more to a file.
func (s ArchiveState) HasPassed(name string) bool {
	start, isSegment := s.Size.Start(name)
	return !isSegment || start < s.Size.Floor(s.End)
}

// NewestMarked returns the last segment that has a mark, or "".
func (s ArchiveState) NewestMarked() (newest string) {
	for _, marked := range []map[string]bool{s.Ready, s.Done} {
		for name := range marked {
			if !strings.Contains(name, ".") {
				newest = max(newest, name)
			}
		}
	}
	return newest
}

// IsSettled reports whether all of the node's complete files are known to be archived.
func (s ArchiveState) IsSettled() bool {
	return s.Stored.Through != "" && len(s.Stored.Pending) == 0 && s.NewestMarked() <= s.Stored.Through
}

func (s ArchiveState) isInherited(name string) bool {
	id := wal.FileTimeline(name)
	return id != 0 && id < s.History.Last().ID
}

// HasInherited reports whether the backlog of a primary may have files of its predecessors.
func (s ArchiveState) HasInherited() bool {
	return !s.knows(s.Stored) || slices.ContainsFunc(s.Backlog().Pending, s.isInherited)
}

// knows reports whether a Backlog concerns the primary's history.
func (s ArchiveState) knows(b Backlog) bool { return s.History.Has(wal.FileTimeline(b.Through)) }

// Backlog returns the current Backlog of a primary. others are those that other nodes have stored.
func (s ArchiveState) Backlog(others ...Backlog) Backlog {
	own := s.History.Last()
	b := Backlog{Through: wal.HistoryFile(own.ID)}
	if complete := s.Size.Floor(s.End); complete > own.Begin {
		b.Through = s.Size.File(own.ID, complete-1)
	}
	if s.IsOff() {
		return b
	}
	var inherited []string
	known := append([]Backlog{s.Stored}, others...) // a node can be promoted before it has stored its first backlog
	if at := slices.IndexFunc(known, s.knows); at >= 0 {
		inherited = append(s.History.AncestorFiles(s.Size, known[at].Through), known[at].Pending...)
	} else {
		inherited = slices.Sorted(maps.Keys(s.Ready))
	}
	isAdopted := s.Stored.AdoptedBy == own.ID
	if isAdopted {
		b.AdoptedBy, b.SeenFailures = own.ID, s.Stored.SeenFailures
	}
	b.Pending = slices.DeleteFunc(inherited, func(name string) bool {
		// Until the backlog is adopted, a .done mark may only mean that this node received the file as a standby.
		isArchivedHere := (isAdopted && s.Done[name]) || name == s.Archiver.LastArchived
		knowsArchived := func(other Backlog) bool { return s.knows(other) && other.IsArchived(name) }
		return !s.isInherited(name) || isArchivedHere || slices.ContainsFunc(others, knowsArchived)
	})
	for name := range s.Files {
		if wal.FileTimeline(name) == own.ID && !s.Done[name] {
			b.Pending = append(b.Pending, name)
		}
	}
	b.Pending = slices.DeleteFunc(b.Pending, func(name string) bool { return !s.History.Needs(s.Size, name, s.End) })
	slices.Sort(b.Pending)
	return b
}

// MaxRefusals is how often the archiver must fail on an inherited file, and then succeed on another one, before the
// archive is assumed to have the file already. Many archive commands refuse an existing file, and the archiver would
// try it forever.
const MaxRefusals = 3

// ArchivePlan is the next step for one node. The fields are in the order in which they must take effect.
type ArchivePlan struct {
	// Refused lists the files that have reached MaxRefusals. A copy of each is kept.
	Refused []string
	// Unmark lists the files that lose their marks. A primary neither archives nor removes them.
	Unmark  []string
	Backlog Backlog
	// MarkDone lists the files that must not be archived, and MarkReady those that must be.
	MarkDone, MarkReady []string
	// NeedsProbe is true if the server must complete a segment, to show whether the archive works.
	NeedsProbe bool
	// Lost lists the unarchived files that no node has.
	Lost []string
}

// PlanArchive returns the next step for a primary. standbys has the states of the other servers that have responded.
// hasAll is true if no instance is missing from them, or is rejoining.
func (s ArchiveState) PlanArchive(standbys []ArchiveState, hasAll bool) ArchivePlan {
	var others []Backlog
	for _, standby := range standbys {
		others = append(others, standby.Stored)
	}
	b := s.Backlog(others...)
	p := ArchivePlan{Backlog: Backlog{Through: b.Through, AdoptedBy: s.History.Last().ID, Refusals: map[string]int{},
		SeenFailures: s.Archiver.Failures}}
	var failed string
	if !s.Archiver.IsWorking && s.Archiver.Failures != b.SeenFailures {
		failed = s.Archiver.LastFailed
	}
	for _, name := range b.Pending {
		refusals := 0
		if b.AdoptedBy != 0 {
			refusals = s.Stored.Refusals[name]
		}
		hasFile := func(standby ArchiveState) bool { return standby.Files[name] }
		switch {
		case !s.isInherited(name) && s.Ready[name]: // PostgreSQL has queued its own file
		case !s.Files[name] && hasAll && !slices.ContainsFunc(standbys, hasFile):
			p.Lost = append(p.Lost, name)
			continue
		case s.Done[name]: // the mark is from this node's time as a standby
			p.Unmark = append(p.Unmark, name)
			p.MarkReady = append(p.MarkReady, name)
		case s.Ready[name] && name == failed: // it would block the queue
			p.Unmark = append(p.Unmark, name)
			refusals++
		case s.Ready[name] || !s.Files[name]: // it is queued, or has yet to be fetched
		case refusals > 0 && !s.Archiver.IsWorking: // it stays withdrawn until another file has succeeded
			p.NeedsProbe = len(s.Ready) == 0
		case refusals >= MaxRefusals:
			p.Refused = append(p.Refused, name)
			continue
		default:
			p.MarkReady = append(p.MarkReady, name)
		}
		p.Backlog.Pending = append(p.Backlog.Pending, name)
		if refusals > 0 {
			p.Backlog.Refusals[name] = refusals
		}
	}
	p.MarkDone = s.needless(p.Backlog, failed)
	return p
}

// needless returns the files of earlier timelines that PostgreSQL would archive sooner or later, although they are
// archived or diverged. The archiver may try a file that no restore needs, such as a .partial, until that fails. With
// archive_mode=always, the node may have an archive of its own, so it keeps its queue.
func (s ArchiveState) needless(b Backlog, failed string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Files)), func(name string) bool {
		isOptional := strings.HasSuffix(name, ".partial") || strings.HasSuffix(name, ".backup")
		mayStayQueued := s.Mode == "always" || (isOptional && name != failed)
		switch {
		case !s.isInherited(name), b.isPending(name):
			return true
		case s.Ready[name]:
			return mayStayQueued
		}
		return s.Done[name] // it already has the mark
	})
}

// UnarchivedSpan returns the amount of WAL since the oldest segment that the node has, and that may be unarchived.
func (s ArchiveState) UnarchivedSpan() Size {
	newest, _ := s.Size.Start(s.NewestMarked())
	if through, ok := s.Size.Start(s.Stored.Through); ok {
		newest = max(newest, through)
	}
	oldest := newest
	for name := range s.Files {
		if start, ok := s.Size.Start(name); ok && s.Stored.Through != "" && !s.Stored.IsArchived(name) {
			oldest = min(oldest, start)
		}
	}
	return Size((newest - oldest) >> 20)
}

// WALKeepSize returns the wal_keep_size with which a standby removes no unarchived file. usual is the value without a
// backlog. Each change needs a reload, so the result grows in steps, and stays at least half of usual ahead.
func WALKeepSize(usual, unarchived Size) Size {
	return usual + unarchived - unarchived%max(usual/2, 1)
}
