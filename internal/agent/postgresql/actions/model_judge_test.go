package actions

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// judge checks the invariant of DESIGN.md. It reads the fields of records, but uses none of the agent's decisions.
type judge struct {
	// recorded is the last record that the cluster has stored.
	recorded postgresql.Record
	// owed has the acknowledged commits in their order, except those whose loss was permitted.
	owed    []*walRecord
	commits int
	// floor is the position before which only a forced promotion may lose a commit.
	floor wal.LSN
	// destroyed lists the nodes from which an injected fault has removed a WAL record.
	destroyed map[*walRecord][]*node
	// isPrimaryDestroyed is true if that has happened to the recorded primary. An administrator may then have to force a
	// promotion, and sets isForcing.
	isPrimaryDestroyed, isForcing bool
	// acceptsLoss is true once the mode has been never.
	acceptsLoss bool
	// newest is the timeline of the last promotion. used has those with a commit or a follower, by their IDs.
	newest *timeline
	used   map[uint32]*timeline
}

// lackedBy returns the owed commits that a directory lacks.
func (j *judge) lackedBy(d *dataDir) []*walRecord {
	held := len(j.owed)
	for held > 0 && !d.holds(j.owed[held-1]) {
		held--
	}
	return j.owed[held:]
}

func (j *judge) noteUse(t *timeline) { j.used[t.id()] = t }

// noteDestruction is called before a fault replaces the data of a node.
func (j *judge) noteDestruction(n *node, next *dataDir) {
	for _, r := range n.data.log {
		if !next.holds(r) {
			j.destroyed[r] = append(j.destroyed[r], n)
			j.isPrimaryDestroyed = j.isPrimaryDestroyed || n.name == j.recorded.Primary
		}
	}
}

// isDestroyed reports whether a node has lost a record through a fault, and has not received it again.
func (j *judge) isDestroyed(r *walRecord) bool {
	return slices.ContainsFunc(j.destroyed[r], func(n *node) bool { return !n.data.holds(r) })
}

func (w *world) judgeCommit(n *node, commit *walRecord) {
	switch lost := w.lackedBy(&n.data); {
	case commit.timeline != w.newest || n.name != w.recorded.Primary:
		w.failf("%s acknowledges a commit, although it has been replaced", n.name)
	case len(lost) > 0:
		w.failf("%s acknowledges a commit, but has lost %d from %s on", n.name, len(lost), positionOf(lost[0].index))
	case w.recorded.IsPending || w.recorded.Final != 0 || w.recorded.Timeline != commit.timeline.history.Last():
		w.failf("%s acknowledges a commit under the record %s", n.name, w.recorded)
	case len(w.recorded.Standbys) > 0 && !w.isOnMember(commit):
		w.failf("%s acknowledges a commit that no member of %v has", n.name, w.recorded.Standbys)
	}
	w.owed = append(w.owed, commit)
	w.commits++
	w.noteUse(commit.timeline)
}

func (w *world) isOnMember(commit *walRecord) bool {
	return slices.ContainsFunc(w.recorded.Standbys, func(name string) bool { return w.named(name).data.holds(commit) })
}

func (w *world) judgeRecord(text string) {
	r, err := postgresql.ParseRecord(text)
	if err != nil || r.Asynchronous && !w.acceptsLoss || r.Overrides > w.recorded.Overrides && !w.isForcing {
		w.failf("the record %s is invalid, or permits a loss without consent", text)
		return
	}
	old := w.recorded
	w.recorded = r
	switch {
	case r.Primary != old.Primary || r.Timeline.ID != old.Timeline.ID || r.Overrides != old.Overrides:
		w.judgePromotion(old, w.named(r.Primary))
	case r.Asynchronous && r.Confirmed < old.Confirmed && r.Generation > old.Generation:
		w.floor = r.Timeline.Begin
	case len(w.owed) > 0 && len(r.Standbys) > 0:
		// A member proves that it has the commits of earlier timelines by reaching this one. An empty member blocks elections.
		last := w.owed[len(w.owed)-1]
		isEmpty := func(name string) bool { return len(w.named(name).data.log) == 0 }
		if last.timeline.history.Last() == r.Timeline && !w.isOnMember(last) && !w.isDestroyed(last) &&
			!slices.ContainsFunc(r.Standbys, isEmpty) {
			w.failf("no member of the recorded set %v has the commit at %s", r.Standbys, positionOf(last.index))
		}
	}
	w.floor = max(w.floor, r.Confirmed)
}

// judgePromotion is the only place at which the loss of a commit can be permitted.
func (w *world) judgePromotion(old postgresql.Record, n *node) {
	isForced, lost := w.recorded.Overrides > old.Overrides, w.lackedBy(&n.data)
	for _, commit := range lost {
		if at := positionOf(commit.index); at < w.floor && !isForced {
			w.failf("the promotion of %s loses the commit at %s, below the lowest position %s", n.name, at, w.floor)
		} else if !old.Asynchronous && !w.isDestroyed(commit) {
			w.failf("the promotion of %s loses the commit at %s", n.name, at)
		}
	}
	if isForced {
		clear(w.used)
	}
	w.owed, w.floor, w.isPrimaryDestroyed = w.owed[:len(w.owed)-len(lost)], w.recorded.Timeline.Begin, false
}

func (w *world) judgeTimeline(n *node, t *timeline) {
	if w.newest = t; w.used[t.id()] != nil {
		w.failf("%s creates timeline %d again, although that has had a commit or a follower", n.name, t.id())
	}
	if t.id() <= w.archive.highest && n.agentFiles[n.agentDir()+"/"+uncheckedFile] == nil {
		w.failf("%s creates timeline %d without a warning, although the archive has it", n.name, t.id())
	}
}

func (w *world) judgeStream(n, from *node) {
	if w.noteUse(from.data.last().timeline); !from.data.holds(n.data.last()) {
		w.failf("%s appends the WAL of %s to different WAL", n.name, from.name)
	}
}

func (w *world) judgeRewind(n *node, source *dataDir) {
	if lost := w.lackedBy(source); len(lost) > 0 && n.data.holds(lost[0]) {
		w.failf("the rewind of %s undoes the commit at %s", n.name, positionOf(lost[0].index))
	}
}
