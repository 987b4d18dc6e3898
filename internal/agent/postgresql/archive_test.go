package postgresql

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

const modelSegment = 1 << 20

// archiveModel has three servers, and an archive that refuses existing files. The first server is the primary.
type archiveModel struct {
	nodes    []*ArchiveState
	archived map[string]bool
	written  []string
	isDown   bool
}

func emptyNode() *ArchiveState {
	return &ArchiveState{Mode: "on", Size: modelSegment, Files: map[string]bool{}, Ready: map[string]bool{}, Done: map[string]bool{}}
}

func (m *archiveModel) addFile(name string) {
	m.written = append(m.written, name)
	m.nodes[0].Files[name], m.nodes[0].Ready[name] = true, true
	for _, standby := range m.nodes[1:] {
		standby.Files[name], standby.Done[name] = true, true
	}
}

func (m *archiveModel) write() {
	p := m.nodes[0]
	m.addFile(p.Size.File(p.History.Last().ID, p.End))
	p.End += modelSegment
}

// archive tries the oldest file of the queue.
func (m *archiveModel) archive() {
	p := m.nodes[0]
	if len(p.Ready) == 0 {
		return
	}
	name := slices.Min(slices.Collect(maps.Keys(p.Ready)))
	if p.Archiver.IsWorking = !m.isDown && !m.archived[name]; !p.Archiver.IsWorking {
		p.Archiver.LastFailed, p.Archiver.Failures = name, p.Archiver.Failures+1
		return
	}
	delete(p.Ready, name)
	m.archived[name], p.Done[name], p.Archiver.LastArchived = true, true, name
}

// round executes a plan of the primary. A crash ends it after some of its three steps.
func (m *archiveModel) round(standbys []ArchiveState, steps int) {
	p := m.nodes[0]
	plan := p.PlanArchive(standbys, len(standbys) == 2)
	for _, name := range plan.Unmark {
		delete(p.Ready, name)
		delete(p.Done, name)
	}
	if steps > 1 {
		p.Stored = plan.Backlog
	}
	if steps < 3 {
		return
	}
	for _, name := range plan.MarkDone {
		delete(p.Ready, name)
		p.Done[name] = true
	}
	for _, name := range plan.MarkReady {
		p.Ready[name] = true
	}
	if plan.NeedsProbe {
		m.write()
	}
}

// failOver promotes a node. The old primary has completed a segment that contains the fork.
func (m *archiveModel) failOver(to int) {
	old, next := m.nodes[0], m.nodes[to]
	timeline := wal.Timeline{ID: old.History.Last().ID + 1, Begin: old.End}
	diverged := old.Size.File(timeline.ID-1, old.End)
	old.Files[diverged], old.Ready[diverged], old.End = true, true, old.End+modelSegment
	old.Stored, old.Archiver = old.Backlog(), Archiver{}
	clear(old.Ready)
	next.History, next.End = append(slices.Clone(old.History), timeline), timeline.Begin+1
	m.nodes[0], m.nodes[to] = next, old
	m.addFile(wal.HistoryFile(timeline.ID))
}

func TestPlanArchive_ArchivesExactlyTheHistory(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		m := &archiveModel{nodes: []*ArchiveState{emptyNode(), emptyNode(), emptyNode()}, archived: map[string]bool{}}
		m.nodes[0].History, m.nodes[0].End = wal.History{{ID: 1}}, modelSegment+100
		for _, node := range m.nodes {
			node.Stored = m.nodes[0].Backlog()
		}
		for range 150 {
			switch n, standby := random.IntN(20), m.nodes[1+random.IntN(2)]; {
			case n < 3:
				m.write()
			case n < 10:
				m.archive()
			case n < 15:
				m.round([]ArchiveState{*m.nodes[1], *m.nodes[2]}[:random.IntN(3)], 1+random.IntN(6))
			case n < 17:
				standby.Stored = m.nodes[0].Backlog(standby.Stored)
			case n < 18:
				m.isDown = !m.isDown
			default:
				m.failOver(random.IntN(3))
			}
		}
		m.isDown = false
		for n := 0; n < 1000 && (n == 0 || len(m.nodes[0].Stored.Pending) > 0); n++ {
			m.round(nil, 3)
			m.archive()
		}
		got, p := slices.Sorted(maps.Keys(m.archived)), m.nodes[0]
		if !slices.Equal(got, m.written) || len(p.Ready)+len(p.Stored.Pending) > 0 {
			t.Fatalf("seed %d: the archive has %v, want %v. Queue: %v, backlog: %+v", seed, got, m.written, p.Ready, p.Stored)
		}
	}
}

func TestPlanArchive_GivesUpOnlyFilesThatNoNodeHas(t *testing.T) {
	const name = "000000010000000000000002"
	primary, holder := emptyNode(), emptyNode()
	primary.History, primary.End = wal.History{{ID: 1}, {ID: 2, Begin: 3 * modelSegment}}, 3*modelSegment+100
	primary.Stored.Through, holder.Files[name] = "000000010000000000000001", true
	for _, tt := range []struct {
		standby        *ArchiveState
		hasAll, isLost bool
	}{{holder, true, false}, {emptyNode(), false, false}, {emptyNode(), true, true}} {
		plan := primary.PlanArchive([]ArchiveState{*tt.standby}, tt.hasAll)
		if slices.Contains(plan.Lost, name) != tt.isLost || plan.Backlog.isPending(name) == tt.isLost {
			t.Errorf("PlanArchive(%v, %t) = %+v, want lost = %t", tt.standby.Files, tt.hasAll, plan, tt.isLost)
		}
	}
}

func TestBacklog_ComesFromStandbyIfPrimaryHasNone(t *testing.T) {
	primary := emptyNode()
	primary.History, primary.End = wal.History{{ID: 1}, {ID: 2, Begin: 3 * modelSegment}}, 3*modelSegment+100
	if b := primary.Backlog(Backlog{Through: "000000010000000000000001"}); b.IsArchived("000000010000000000000002") || !primary.HasInherited() {
		t.Errorf("the backlog %+v lacks the standby's file", b)
	}
}

func TestWALKeepSize_CoversTheBacklog(t *testing.T) {
	s := emptyNode()
	for n := range wal.LSN(100) {
		name := s.Size.File(1, n*modelSegment)
		s.Files[name], s.Done[name] = true, true
	}
	for _, tt := range []struct {
		stored Backlog
		want   Size
	}{
		{Backlog{}, 20},
		{Backlog{Through: s.Size.File(1, 95*modelSegment)}, 20},
		{Backlog{Through: s.Size.File(1, 60*modelSegment)}, 50},
		{Backlog{Through: s.Size.File(1, 200*modelSegment), Pending: []string{s.Size.File(1, 50*modelSegment)}}, 170},
	} {
		s.Stored = tt.stored
		if got := WALKeepSize(20, s.UnarchivedSpan()); got != tt.want {
			t.Errorf("with %+v, WALKeepSize = %s, want %s", tt.stored, got, tt.want)
		}
	}
}
