package cluster

import (
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cluster/replica"
)

func (s *memoryStore) setError(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
}

// The change is only on the disk of the node that is then lost.
func TestRun_RestartOnFullDiskKeepsQuorumAndChanges(t *testing.T) {
	l := newLab(t, 2, 1)
	l.form(1, 2)
	l.nodes[1].store.setError(syscall.ENOSPC)
	l.submit(2, "one")
	l.awaitDocument(1, "one")
	l.nodes[2].stop()
	isAlone := func(s State) bool { return s.Open && len(s.View.Members) == 1 }
	l.await(1, "a view without node2", isAlone)

	for range 2 {
		l.nodes[1].stop()
		l.start(1)
		l.await(1, "quorum and the disk warning", func(s State) bool { return isAlone(s) && s.Quorate() && len(s.Warnings) > 0 })
		l.awaitDocument(1, "one")
	}
	if _, err := l.nodes[1].Submit(t.Context(), create("two")); err == nil {
		t.Error("Submit() on a full disk succeeded, want an error")
	}

	l.nodes[1].store.setError(nil)
	l.await(1, "the end of the disk warning", func(s State) bool { return len(s.Warnings) == 0 })
	l.nodes[1].stop()
	if doc := l.nodes[1].store.doc; !strings.Contains(string(doc.Bytes()), `"one"`) {
		t.Errorf("the disk has version %s, want one with the change", doc.Version())
	}
}

func TestSaver_KeepsUnstoredCIB(t *testing.T) {
	version := func(epoch int64) *cib.Document {
		doc := cib.New("pacemaker-3.9", "3.16.2")
		doc.SetVersion(cib.Version{Epoch: epoch})
		return doc
	}
	disk := &memoryStore{err: syscall.ENOSPC}
	root := paths.Root(t.TempDir())
	s := &saver{hangTimeout: diskHangTimeout, c: &Cluster{opt: Options{Root: root, Store: disk, Log: slog.New(slog.DiscardHandler)},
		inbox: queue.New[any](), saves: queue.New[any]()}}
	request := func(n int) {
		s.c.saves.Put(replica.Store{N: n, Doc: version(int64(n))})
		s.collect()
	}
	expect := func(situation string, onDisk, want int64) {
		t.Helper()
		loaded := store.Loaded{Doc: version(onDisk)}
		if isUnstored := LoadUnstored(root, &loaded); loaded.Doc.Version().Epoch != want || isUnstored != (want != onDisk) {
			t.Errorf("%s: LoadUnstored() = %v with version %s, want epoch %d", situation, isUnstored, loaded.Doc.Version(), want)
		}
	}

	request(2)
	s.saveNext(t.Context())
	expect("failed write", 1, 2)
	expect("newer CIB on disk", 9, 9)
	request(3)
	expect("later change", 1, 3)

	s.c.saves.Put(replica.Lost{})
	request(4)
	expect("unsaved lost changes", 1, 3)

	s.lost, disk.err = nil, nil
	s.saveNext(t.Context())
	s.keepUnstored()
	expect("successful write", 1, 1)

	must(t, os.WriteFile(unstoredFile(root), []byte(`{"cib":"<cib"}`), 0o600))
	expect("damaged file", 1, 1)
}
