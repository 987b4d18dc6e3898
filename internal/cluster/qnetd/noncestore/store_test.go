package noncestore

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cib/nonce"
)

// testStore is a store whose fsync of an existing file the test can delay or fail.
type testStore struct {
	*Store
	t       *testing.T
	syncs   atomic.Int64
	delay   atomic.Int64 // of each fsync, as a time.Duration
	isFull  atomic.Bool
	cluster string
}

func newTestStore(t *testing.T, dir string) *testStore {
	s := &testStore{Store: New(dir, slog.New(slog.DiscardHandler)), t: t, cluster: "hacl"}
	s.sync = func(*os.File) error {
		time.Sleep(time.Duration(s.delay.Load()))
		if s.isFull.Load() {
			return syscall.ENOSPC
		}
		s.syncs.Add(1)
		return nil
	}
	t.Cleanup(s.Wait)
	return s
}

func newEmptyStore(t *testing.T) *testStore {
	return newTestStore(t, filepath.Join(t.TempDir(), "nonces"))
}

func read() nonce.Request { return nonce.Request{Op: nonce.Read, Database: "db"} }

func swap(from, to string) nonce.Request {
	return nonce.Request{Op: nonce.Swap, Database: "db", Old: from, New: to}
}

func (s *testStore) do(r nonce.Request) nonce.Reply {
	s.t.Helper()
	reply, err := s.Do(s.t.Context(), s.cluster, s.NewTicket(), r)
	if err != nil || !reply.Fits(r) {
		s.t.Fatalf("Do(%+v) = %+v, %v, want a reply that fits", r, reply, err)
	}
	return reply
}

func (s *testStore) expect(r nonce.Request, outcome nonce.Outcome, stored string) {
	s.t.Helper()
	if got := s.do(r); got.Outcome != outcome || got.Nonce != stored || got.IsDamaged {
		s.t.Fatalf("Do(%+v) = %+v, want %s with the nonce %q", r, got, outcome, stored)
	}
}

func (s *testStore) path() string { return file{s.dir, s.cluster, "db"}.path() }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestStore_KeepsNoncesAcrossRestarts(t *testing.T) {
	s := newEmptyStore(t)
	for _, step := range []struct {
		request nonce.Request
		outcome nonce.Outcome
		stored  string
	}{
		{read(), nonce.Done, ""},
		{swap("a", "b"), nonce.Mismatch, ""},
		{swap("", "a"), nonce.Done, "a"},
		{swap("", "b"), nonce.Mismatch, "a"},
		{swap("a", "b"), nonce.Done, "b"},
		{swap("a", "b"), nonce.Done, "b"},
		{swap("a", "c"), nonce.Mismatch, "b"},
		{nonce.Request{Op: nonce.Overwrite, Database: "db", New: "d"}, nonce.Done, "d"},
		{nonce.Request{Op: nonce.Delete, Database: "db", Old: "b"}, nonce.Mismatch, "d"},
		{nonce.Request{Op: nonce.Delete, Database: "db", Old: "d"}, nonce.Done, ""},
		{nonce.Request{Op: "add", Database: "db"}, nonce.Invalid, ""},
	} {
		s.expect(step.request, step.outcome, step.stored)
		s = newTestStore(t, s.dir)
		s.expect(read(), nonce.Done, step.stored)
	}
	if entries, err := os.ReadDir(s.dir); len(entries) != 0 || err != nil {
		t.Errorf("the directory has %v, %v after the deletion, want no files", entries, err)
	}
}

func TestStore_SeparatesClustersAndDatabases(t *testing.T) {
	s := newEmptyStore(t)
	s.expect(swap("", "a"), nonce.Done, "a")
	longest := nonce.Request{Op: nonce.Swap, Database: strings.Repeat("../", nonce.MaxDatabaseLength/3),
		New: strings.Repeat("n", nonce.MaxLength)}
	s.expect(longest, nonce.Done, longest.New)
	s.cluster = strings.Repeat("long\nname", 100)
	s.expect(read(), nonce.Done, "")
	s.expect(longest, nonce.Done, longest.New)
	s.expect(nonce.Request{Op: nonce.Read, Database: longest.Database}, nonce.Done, longest.New)
	s.cluster = "HACL"
	s.expect(read(), nonce.Done, "a")
}

func TestStore_OnlyOneOfConcurrentSwapsSucceeds(t *testing.T) {
	s := newEmptyStore(t)
	s.expect(swap("", "a"), nonce.Done, "a")
	s.delay.Store(int64(time.Millisecond))
	var winners atomic.Int64
	var nodes sync.WaitGroup
	for i := range 16 {
		nodes.Go(func() {
			reply, err := nonce.Reply{}, ErrOvertaken
			for err != nil {
				reply, err = s.Do(t.Context(), s.cluster, s.NewTicket(), swap("a", fmt.Sprint("b", i)))
			}
			if reply.Outcome == nonce.Done {
				winners.Add(1)
			}
		})
	}
	if nodes.Wait(); winners.Load() != 1 {
		t.Errorf("%d swaps from one nonce have succeeded, want 1", winners.Load())
	}
}

func TestStore_DamagedFileMatchesNothing(t *testing.T) {
	for name, damage := range map[string]func(intact []byte) []byte{
		"empty":         func([]byte) []byte { return nil },
		"zeroed":        func([]byte) []byte { return make([]byte, fileSize) },
		"truncated":     func(b []byte) []byte { return b[:fileSize-1] },
		"extended":      func(b []byte) []byte { return append(b, '\n') },
		"changed nonce": func(b []byte) []byte { return []byte(strings.Replace(string(b), "nonce a", "nonce b", 1)) },
		"other file":    func([]byte) []byte { return file{cluster: "hacl", database: "other"}.encode("a") },
	} {
		t.Run(name, func(t *testing.T) {
			s := newEmptyStore(t)
			s.expect(swap("", "a"), nonce.Done, "a")
			intact, err := os.ReadFile(s.path())
			must(t, err)
			must(t, os.WriteFile(s.path(), damage(intact), 0o600))
			for _, r := range []nonce.Request{swap("", "c"), swap("a", "c"), swap("b", "c"), swap("z", "a")} {
				if got := s.do(r); got.Outcome != nonce.Mismatch || !got.IsDamaged {
					t.Fatalf("Do(%+v) = %+v, want a mismatch with a damaged nonce", r, got)
				}
			}
			if status := s.Status(); len(status) != 1 || !status[0].IsDamaged || status[0].HasNonce {
				t.Errorf("Status() = %+v, want one damaged database", status)
			}
			s.expect(swap(s.do(read()).Nonce, "c"), nonce.Done, "c")
			newTestStore(t, s.dir).expect(read(), nonce.Done, "c")
		})
	}
}

func TestStore_AbandonedSwapHasNoEffectAfterALaterReply(t *testing.T) {
	for name, forget := range map[string]bool{"remembered": false, "forgotten": true} {
		t.Run(name, func(t *testing.T) {
			s := newEmptyStore(t)
			s.expect(swap("", "a"), nonce.Done, "a")
			delayed := s.NewTicket()
			s.expect(read(), nonce.Done, "a")
			if forget {
				s.forgetIdleLocked()
			}
			if reply, err := s.Do(t.Context(), s.cluster, delayed, swap("a", "b")); !errors.Is(err, ErrOvertaken) {
				t.Errorf("the delayed swap = %+v, %v, want ErrOvertaken", reply, err)
			}
			s.expect(read(), nonce.Done, "a")
		})
	}
}

// The page cache has the new nonce after a failed fsync, but a power loss could bring the old one back.
func TestStore_ShowsOnlyDurableNonces(t *testing.T) {
	s := newEmptyStore(t)
	s.expect(swap("", "a"), nonce.Done, "a")
	s.isFull.Store(true)
	for _, r := range []nonce.Request{swap("a", "b"), swap("a", "b"), read()} {
		s.expect(r, nonce.CannotStore, "")
	}
	restarted := newTestStore(t, s.dir)
	restarted.expect(swap("a", "b"), nonce.Done, "b")
	if restarted.syncs.Load() != 1 {
		t.Error("the restarted store has acknowledged a repeated swap without an fsync")
	}
	s.isFull.Store(false)
	s.expect(read(), nonce.Done, "b")
}

func TestStore_ReadFindsThatASwapWouldFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newEmptyStore(t)
		s.expect(swap("", "a"), nonce.Done, "a")
		for range 60 {
			time.Sleep(time.Second)
			s.expect(read(), nonce.Done, "a")
		}
		if got := s.syncs.Load(); got != 2 {
			t.Errorf("the reads of one minute have written %d times, want 2", got)
		}
		s.isFull.Store(true)
		time.Sleep(testInterval)
		if got := s.do(read()); got.Outcome != nonce.CannotStore || got.Reason != "no space left on device" {
			t.Errorf("read on a full disk = %+v, want CannotStore with the cause", got)
		}
		if status := s.Status(); len(status) != 1 || status[0].Problem == nil {
			t.Errorf("Status() = %+v, want one database with a problem", status)
		}
		s.isFull.Store(false)
		s.expect(read(), nonce.Done, "a")
		time.Sleep(activePeriod + time.Second)
		if status := s.Status(); len(status) != 0 {
			t.Errorf("Status() = %+v long after the last request, want nothing", status)
		}
	})
}

func TestStore_ReadFindsThatTheFirstNonceCannotBeStored(t *testing.T) {
	s := newEmptyStore(t)
	must(t, os.Symlink("missing", s.dir))
	s.expect(read(), nonce.CannotStore, "")
	s.expect(swap("", "a"), nonce.CannotStore, "")
}

func TestStore_SlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newEmptyStore(t)
		s.expect(swap("", "a"), nonce.Done, "a")
		within := func(limit time.Duration, r nonce.Request, outcome nonce.Outcome, stored string) {
			t.Helper()
			start := time.Now()
			if s.expect(r, outcome, stored); time.Since(start) > limit {
				t.Errorf("Do(%+v) took %v, want a maximum of %v", r, time.Since(start), limit)
			}
		}
		// A disk that is fast enough for a swap causes no report.
		s.delay.Store(int64(time.Second))
		time.Sleep(testInterval)
		within(readWait, read(), nonce.Done, "a")
		within(changeWait, swap("a", "b"), nonce.Done, "b")

		s.delay.Store(int64(time.Hour))
		time.Sleep(testInterval)
		within(readWait, read(), nonce.Done, "b")
		within(changeWait, swap("b", "c"), nonce.CannotStore, "")
		within(readWait, read(), nonce.CannotStore, "")
		if status := s.Status(); status[0].Problem == nil {
			t.Errorf("Status() = %+v while the disk hangs, want a problem", status)
		}
		s.Wait()
		within(readWait, read(), nonce.CannotStore, "") // the next write is as slow

		s.delay.Store(0)
		s.Wait()
		within(0, read(), nonce.Done, "b") // the swap that did not get its turn has had no effect
	})
}

func TestStore_ReadDoesNotOvertakeASwapInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newEmptyStore(t)
		s.expect(swap("", "a"), nonce.Done, "a")
		s.delay.Store(int64(2 * time.Second))
		go s.Do(t.Context(), s.cluster, s.NewTicket(), swap("a", "b"))
		synctest.Wait()
		s.expect(read(), nonce.CannotStore, "")
		time.Sleep(2 * time.Second)
		s.expect(read(), nonce.Done, "b")
	})
}

func TestStore_Limits(t *testing.T) {
	s := newEmptyStore(t)
	s.maxFilesPerCluster, s.maxFiles = 2, 3
	first := func(database string) nonce.Request {
		return nonce.Request{Op: nonce.Swap, Database: database, New: "a"}
	}
	s.expect(first("db"), nonce.Done, "a")
	s.expect(first("second"), nonce.Done, "a")
	s.expect(nonce.Request{Op: nonce.Read, Database: "third"}, nonce.CannotStore, "")
	s.expect(first("third"), nonce.CannotStore, "")
	s.expect(swap("a", "b"), nonce.Done, "b")
	s.cluster = "other"
	s.expect(first("db"), nonce.Done, "a")
	for i := range 10 {
		s.expect(first(fmt.Sprint(i)), nonce.CannotStore, "")
	}
	if got := len(s.databases); got > s.maxFiles {
		t.Errorf("the store remembers %d databases, want a maximum of %d", got, s.maxFiles)
	}
}
