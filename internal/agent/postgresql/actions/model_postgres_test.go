package actions

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// This file models what PostgreSQL and its clients do by themselves: commits, streaming, replay and reloads.

const (
	systemID   = "7000"
	serverPort = 5432
	// noStandby is the value of synchronous_standby_names with which every commit waits.
	noStandby = "ANY 1 (gpcs_)"
)

// positionOf returns the start of the WAL record with an index. A record has 64 kB, so that limits of 1 MB are reached.
func positionOf(index int) wal.LSN { return 0x1000080 + wal.LSN(index)<<16 }

// timeline is the result of one promotion. Two of them can have the same history.
type timeline struct{ history wal.History }

// walRecord is compared by identity.
type walRecord struct {
	index    int
	timeline *timeline
	// password is that of the replication role after this record.
	password string
}

type dataDir struct {
	log       []*walRecord // empty if there is no database
	histories []*timeline  // the history files
	// state and checkpoint are as in the control file.
	state      string
	checkpoint int

	isStandby, hasBackupLabel, hasPartialCopy bool
	// isTorn is true while pg_rewind has replaced only some files. Nothing in the directory shows that.
	isTorn bool
	// hasUnloggedRows is true from the first commit until a start as a standby, if the setup has such a table.
	hasUnloggedRows bool
}

func (d dataDir) clone() dataDir {
	d.log, d.histories = slices.Clone(d.log), slices.Clone(d.histories)
	return d
}

func (d *dataDir) last() *walRecord        { return d.log[len(d.log)-1] }
func (d *dataDir) end() wal.LSN            { return positionOf(len(d.log)) }
func (d *dataDir) history() wal.History    { return d.last().timeline.history }
func (d *dataDir) holds(r *walRecord) bool { return r.index < len(d.log) && d.log[r.index] == r }

func (d *dataDir) write(t *timeline) *walRecord {
	record := &walRecord{index: len(d.log), timeline: t}
	if len(d.log) > 0 {
		record.password = d.last().password
	}
	d.log = append(d.log, record)
	return d.last()
}

// settings holds the values in the agent's file.
type settings struct {
	standbyNames    string
	upstream        *node
	applicationName string
}

func (s settings) counts(name string) bool {
	return strings.Contains(s.standbyNames, name+",") || strings.Contains(s.standbyNames, name+")")
}

// hold is a reason for which the replay stalls. A restart ends it.
type hold string

const (
	paused  hold = "a pause"
	blocked hold = "a query"
	delayed hold = "a delay"
	// A promotion does not replay the rest of the WAL after these two.
	atTarget hold = "a recovery target"
	stuck    hold = "an unknown cause"
)

var holds = []hold{paused, blocked, delayed, atTarget, stuck}

// postmaster is a running server.
type postmaster struct {
	live                              settings
	isReady, isPrimary, isStopping    bool
	isPromotionRequested, isPromoting bool
	forksEarly                        bool
	// isHung makes each login of the agent wait, as behind a lock on a catalog.
	isHung bool
	isFull bool // only the reserved connections are free
	// isDiskFrozen keeps the server from writing WAL, although clients want to commit.
	isDiskFrozen bool

	isStartedByHand bool

	// commitsWait is the checkpointer's view of live.standbyNames. waiting has the commits without an acknowledgement.
	commitsWait bool
	waiting     []*walRecord

	// source is the server from which a standby streams. The numbers count WAL records.
	source                       *postmaster
	received, reported, replayed int
	hold                         hold
}

func (s *postmaster) isAccepting() bool { return s != nil && s.isReady && !s.isStopping }

func (n *node) reaches(other *node) bool {
	return other != nil && other.server != nil && !n.isPartitioned && !other.isPartitioned && !n.isCut && !other.isCut
}

func (n *node) logsIn(other *node, password string) bool {
	return n.reaches(other) && other.server.isAccepting() && password == other.data.last().password
}

func (n *node) streamsFrom(other *node) bool {
	return n.server != nil && n.server.source != nil && n.server.source == other.server
}

// runServers advances all servers in small random steps.
func (w *world) runServers(p *process) {
	for {
		p.sleep(w.upTo(40 * time.Millisecond))
		for _, n := range w.nodes {
			if n.server != nil && !n.isPaused {
				w.advanceServer(n, n.server)
			}
		}
	}
}

func (w *world) advanceServer(n *node, s *postmaster) {
	if s.live != n.settings && w.oneIn(2) {
		if s.live.upstream != n.settings.upstream || s.live.applicationName != n.settings.applicationName {
			s.source = nil
		}
		s.live = n.settings
	}
	if w.oneIn(30) {
		s.commitsWait = s.live.standbyNames != ""
	}
	switch {
	case s.isStopping:
	case !s.isReady && w.oneIn(3):
		s.isReady, n.data.hasBackupLabel, n.data.state = true, false, "in archive recovery"
		if s.isPrimary {
			n.data.state = "in production"
		}
	case !s.isReady:
	case s.isPrimary:
		w.commit(n, s)
	case s.isPromotionRequested:
		w.advancePromotion(n, s)
	default:
		if w.stream(n, s); s.hold == "" {
			s.replayed += w.random.IntN(len(n.data.log) - s.replayed + 1)
		}
	}
}

// commit lets clients write to any server that accepts writes, wherever the virtual IP is.
func (w *world) commit(n *node, s *postmaster) {
	const clients = 4
	if len(s.waiting) < clients && w.oneIn(3) && !s.isDiskFrozen {
		s.waiting, n.data.hasUnloggedRows = append(s.waiting, n.data.write(n.data.last().timeline)), w.hasUnloggedTable
	}
	isConfirming := func(other *node) bool {
		return other.streamsFrom(n) && s.live.counts(other.server.live.applicationName) &&
			other.server.reported > s.waiting[0].index
	}
	for len(s.waiting) > 0 && (!s.commitsWait || w.find(isConfirming) != nil) {
		w.judgeCommit(n, s.waiting[0])
		s.waiting = s.waiting[1:]
	}
}

func (w *world) stream(n *node, s *postmaster) {
	from := s.live.upstream
	switch {
	case from == nil || !n.streamsFrom(from):
		if s.source = nil; n.logsIn(from, n.password) && s.replayed == len(n.data.log) {
			w.connect(n, from)
		}
	case !n.reaches(from):
		if w.oneIn(200) { // a timeout
			s.source = nil
		}
	case n.isSlow && !w.oneIn(100):
	case w.oneIn(2):
		s.reported = len(n.data.log)
	default:
		available := len(from.data.log)
		if !from.server.isPrimary {
			available = max(from.server.received, from.server.replayed)
		}
		if available -= w.random.IntN(2); available > len(n.data.log) {
			w.judgeStream(n, from)
			n.data.log, s.received = append(n.data.log, from.data.log[len(n.data.log):available]...), available
		}
	}
}

// connect starts a stream. Like PostgreSQL, it compares only the IDs of timelines and the positions.
func (w *world) connect(n, from *node) {
	for _, t := range from.data.histories {
		if !n.data.hasHistory(t.id()) {
			n.data.histories = append(n.data.histories, t)
		}
	}
	if last := n.data.last(); last.index < len(from.data.log) && from.data.log[last.index].timeline.id() == last.timeline.id() {
		n.server.source, n.server.reported = from.server, 0
	}
}

func (t *timeline) id() uint32 { return t.history.Last().ID }

// advancePromotion first writes the history file, and then the first record of the timeline.
func (w *world) advancePromotion(n *node, s *postmaster) {
	d := &n.data
	if s.isPromoting {
		if s.forksEarly {
			w.noteDestruction(n, &dataDir{log: d.log[:s.replayed]})
		}
		d.log, d.checkpoint = d.log[:s.replayed], min(d.checkpoint, s.replayed-1)
		w.judgeTimeline(n, d.write(d.histories[len(d.histories)-1]).timeline)
		s.isPrimary, d.state = true, "in production"
		return
	}
	if s.hold != atTarget && s.hold != stuck {
		s.replayed = len(d.log)
	}
	if s.forksEarly, n.forksEarly = n.forksEarly, false; s.forksEarly {
		s.replayed = max(s.replayed-1-w.random.IntN(12), 1)
	}
	next := wal.Timeline{ID: d.last().timeline.id() + 1, Begin: positionOf(s.replayed)}
	for d.hasHistory(next.ID) {
		next.ID++
	}
	d.histories = append(d.histories, &timeline{append(slices.Clone(d.log[s.replayed-1].timeline.history), next)})
	s.isPromoting, s.source, d.isStandby = true, nil, false
}

func (w *world) senders(n *node) (senders []postgresql.Sender) {
	for _, other := range w.nodes {
		if other.streamsFrom(n) {
			name, reported := other.server.live.applicationName, other.server.reported
			senders = append(senders, postgresql.Sender{Name: name, Streaming: reported > 0,
				Counts: n.server.live.counts(name), Flushed: positionOf(reported)})
		}
	}
	return senders
}
