package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	cibstore "gpcs/internal/cib/store"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
)

// hungStore blocks each Save until release is closed.
type hungStore struct{ release chan struct{} }

func (s hungStore) Checkpoint() error { return nil }

func (s hungStore) LastWrite() time.Time { return time.Time{} }

func (s hungStore) Save(*cib.Document, []byte) error {
	<-s.release
	return errors.New("released")
}

func TestSaver_HungDiskIsReportedAndAbandoned(t *testing.T) {
	store := hungStore{make(chan struct{})}
	defer close(store.release)
	c := &Cluster{opt: Options{Root: paths.Root(t.TempDir()), Store: store, Log: slog.New(slog.DiscardHandler)},
		inbox: queue.New[any](), saves: queue.New[any]()}
	s := &saver{c: c, hangTimeout: time.Millisecond}
	c.saves.Put(replica.Store{N: 1, Doc: cib.New("pacemaker-3.9", "3.16.2")})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.run(ctx)
	}()
	<-c.inbox.Ready() // wait until the saver reports the hung disk
	cancel()
	<-done
	if !strings.Contains(s.reported, "the disk has not responded") {
		t.Errorf("warning = %q, want one about the hung disk", s.reported)
	}
	if !LoadUnstored(c.opt.Root, new(cibstore.Loaded)) {
		t.Error("LoadUnstored() = false, want the CIB whose write hangs")
	}
}

// slowStore writes one file for each of its durations at a checkpoint.
type slowStore struct {
	hungStore
	durations []time.Duration
	lastWrite atomic.Int64
}

func (s *slowStore) LastWrite() time.Time { return time.Unix(0, s.lastWrite.Load()) }

func (s *slowStore) Checkpoint() error {
	for _, d := range s.durations {
		time.Sleep(d)
		s.lastWrite.Store(time.Now().UnixNano())
	}
	return nil
}

func TestSaver_HangTimeoutAppliesToEachFile(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		durations []time.Duration
		wantHung  bool
	}{
		{[]time.Duration{4 * s, 4 * s, 4 * s, 4 * s}, false},
		{[]time.Duration{1 * s, 6 * s}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &slowStore{durations: test.durations}
			c := &Cluster{opt: Options{Store: store}, inbox: queue.New[any](), saves: queue.New[any]()}
			(&saver{c: c, hangTimeout: 5 * s}).settle(t.Context())
			if hung := len(c.inbox.Take()) > 0; hung != test.wantHung {
				t.Errorf("checkpoint with writes of %v: reported as hung = %v, want %v", test.durations, hung, test.wantHung)
			}
		})
	}
}

// busyStore takes a fixed time for each save and each checkpoint, and always has another CIB waiting.
type busyStore struct {
	c                  *Cluster
	save, checkpoint   time.Duration
	saves, checkpoints int
}

func (s *busyStore) LastWrite() time.Time { return time.Now() }

func (s *busyStore) Save(*cib.Document, []byte) error {
	s.saves++
	s.c.saves.Put(replica.Store{N: s.saves + 1})
	time.Sleep(s.save)
	return nil
}

func (s *busyStore) Checkpoint() error {
	s.checkpoints++
	time.Sleep(s.checkpoint)
	return nil
}

func TestSaver_CheckpointsLeaveTimeForSaves(t *testing.T) {
	for _, test := range []struct {
		store                    busyStore
		minSaves, minCheckpoints int
	}{
		{busyStore{save: 10 * time.Millisecond, checkpoint: 50 * time.Millisecond}, 10000, 100},
		{busyStore{save: time.Second, checkpoint: 6 * time.Second}, 90, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &test.store
			store.c = &Cluster{opt: Options{Root: paths.Root(t.TempDir()), Store: store}, inbox: queue.New[any](), saves: queue.New[any]()}
			store.c.saves.Put(replica.Store{N: 1})
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			(&saver{c: store.c, hangTimeout: diskHangTimeout}).run(ctx)
			if store.saves < test.minSaves || store.checkpoints < test.minCheckpoints {
				t.Errorf("saves of %v and checkpoints of %v: %d saves and %d checkpoints in 2 minutes, want at least %d and %d",
					store.save, store.checkpoint, store.saves, store.checkpoints, test.minSaves, test.minCheckpoints)
			}
		})
	}
}

// Node 1 has stored the higher ballot. If that ballot is unconfirmed, the reboot must revert it to the fallback.
func TestWriteCIB_FallbackAppliesAfterReboot(t *testing.T) {
	lineage := func(counter uint64) membership.Lineage {
		return membership.Lineage{Ballot: membership.Ballot{Counter: counter, Node: 1}}
	}
	for _, test := range []struct {
		name     string
		fallback membership.Lineage
		want     string
	}{
		{"confirmed ballot", membership.Lineage{}, "from-node1"},
		{"unconfirmed ballot", lineage(3), "from-node2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLab(t, 2, 1)
			for id, stored := range map[uint32]replica.Store{
				1: {Lineage: lineage(9), Fallback: test.fallback},
				2: {Lineage: lineage(5)},
			} {
				stored.Doc = cib.New("pacemaker-3.9", "3.16.2")
				stored.Doc.Section("resources").AddChild(cib.NewElement("primitive",
					"id", fmt.Sprintf("from-node%d", id), "class", "ocf", "provider", "heartbeat", "type", "Dummy"))
				stored.Doc.SetVersion(cib.Version{Epoch: 7})
				must(t, (&Cluster{opt: Options{Store: l.nodes[id].store}}).writeCIB(stored))
			}
			l.form(1, 2)
			l.awaitDocument(1, test.want)
			l.awaitDocument(2, test.want)
		})
	}
}

// A daemon that exits on a slow disk must not fall silent before its last write is done.
func TestRun_StaysMemberDuringLastWrite(t *testing.T) {
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	before := l.nodes[1].State()
	l.nodes[3].store.checkpointing.Lock()
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		l.nodes[3].stop()
	}()
	time.Sleep(4 * labToken) // longer than the grace time of a restart; no event marks the absence of a loss
	after := l.nodes[1].State()
	l.nodes[3].store.checkpointing.Unlock()
	<-stopped
	if after.View.Ballot != before.View.Ballot {
		t.Errorf("during the last write: %s, want %s", after.View, before.View)
	}
}
