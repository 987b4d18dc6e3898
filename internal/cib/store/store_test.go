package store

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/timerrun"
)

func version(t *testing.T, epoch int64) *cib.Document {
	t.Helper()
	d := cib.New("pacemaker-3.9", "3.16.1")
	d.SetVersion(cib.Version{Epoch: epoch})
	return d
}

func saved(t *testing.T, epochs ...int64) (dir string, s *Store) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "cib")
	s, err := Open(dir, KeepOwner)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range epochs {
		if err := errors.Join(s.Save(version(t, e), []byte("lineage")), s.Checkpoint()); err != nil {
			t.Fatal(err)
		}
	}
	return dir, s
}

func load(t *testing.T, dir string) Loaded {
	t.Helper()
	s, err := Open(dir, KeepOwner)
	if err != nil {
		t.Fatal(err)
	}
	l, err := s.Load()
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestLoad_EmptyDirectory(t *testing.T) {
	dir, _ := saved(t)
	if l := load(t, dir); l.Doc != nil || l.Warning != "" {
		t.Fatalf("Load() = %+v, want no CIB and no warning", l)
	}
}

func TestLoad_ReturnsLastSavedVersion(t *testing.T) {
	dir, _ := saved(t, 1, 2, 3)
	l := load(t, dir)
	if l.Doc == nil || l.Doc.Version().Epoch != 3 || string(l.Lineage) != "lineage" || l.Warning != "" {
		t.Fatalf("Load() = %+v, want epoch 3, its lineage and no warning", l)
	}
	info, err := os.Stat(filepath.Join(dir, "cib.xml"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("mode of cib.xml = %v, %v; want 0600", info.Mode(), err)
	}
}

func TestLoad_DamagedFileFallsBackToArchive(t *testing.T) {
	for name, damage := range map[string]string{"torn": "<cib epoch=", "empty": "", "edited": "<cib epoch=\"9\"/>"} {
		t.Run(name, func(t *testing.T) {
			dir, _ := saved(t, 1, 2, 3)
			if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte(damage), 0o600); err != nil {
				t.Fatal(err)
			}
			l := load(t, dir)
			if l.Doc == nil || l.Doc.Version().Epoch != 2 {
				t.Fatalf("Load() = %+v, want epoch 2", l)
			}
			if !strings.Contains(l.Warning, "damaged") || !strings.Contains(l.Warning, "cib.damaged") {
				t.Fatalf("warning = %q, want it to mention cib.damaged", l.Warning)
			}
			kept, err := os.ReadFile(filepath.Join(dir, "cib.damaged"))
			if err != nil || string(kept) != damage {
				t.Fatalf("cib.damaged = %q, %v; want %q", kept, err, damage)
			}
		})
	}
}

func TestLoad_WarnsIfNoVersionIsUsable(t *testing.T) {
	dir, _ := saved(t, 1)
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte("?"), 0o600); err != nil {
		t.Fatal(err)
	}
	if l := load(t, dir); l.Doc != nil || l.Warning == "" {
		t.Fatalf("Load() = %+v, want no CIB and a warning", l)
	}
}

func TestLoad_AcceptsFileWithoutDigest(t *testing.T) {
	dir, _ := saved(t, 1)
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), version(t, 7).Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "cib.xml.sig")); err != nil {
		t.Fatal(err)
	}
	if l := load(t, dir); l.Doc == nil || l.Doc.Version().Epoch != 7 {
		t.Fatalf("Load() = %+v, want epoch 7", l)
	}
}

func TestCheckpoint_DeletesOldVersions(t *testing.T) {
	dir, s := saved(t)
	for e := int64(1); e <= Keep+5; e++ {
		if err := errors.Join(s.Save(version(t, e), nil), s.Checkpoint()); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "cib-*.raw"))
	if err != nil || len(files) != Keep {
		t.Fatalf("found %d archived versions, %v; want %d", len(files), err, Keep)
	}
}

func TestCheckpoint_FailureLosesNothing(t *testing.T) {
	dir, s := saved(t, 1)
	// A directory in place of cib.last makes the rename fail, which simulates a full disk.
	last := filepath.Join(dir, "cib.last")
	if err := os.MkdirAll(filepath.Join(last, "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.Save(version(t, 2), nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Checkpoint(); err == nil {
		t.Fatal("the checkpoint succeeded, want an error")
	}
	if l := load(t, dir); l.Doc == nil || l.Doc.Version().Epoch != 2 || l.Warning != "" {
		t.Fatalf("Load() = %+v, want epoch 2 and no warning", l)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".cib*")); len(left) > 0 {
		t.Fatalf("temporary files were left behind: %v", left)
	}
}

func TestSave_FailureKeepsOldVersion(t *testing.T) {
	dir, s := saved(t, 1)
	s.journal.name = filepath.Join(dir, "none", "cib.journal") // cannot be created
	s.journal.file = nil
	if err := s.Save(version(t, 2), nil); err == nil {
		t.Fatal("Save succeeded, want an error")
	}
	if l := load(t, dir); l.Doc == nil || l.Doc.Version().Epoch != 1 {
		t.Fatalf("Load() = %+v, want epoch 1", l)
	}
}

// Load accepts a directory written by Pacemaker, whose digest is not computed from the raw bytes of the file.
func TestLoad_AcceptsPacemakerFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cib")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS("../testdata/pacemaker")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "cib.last"), []byte("12"), 0o600); err != nil {
		t.Fatal(err)
	}
	if l := load(t, dir); l.Doc == nil || l.Warning != "" {
		t.Fatalf("Load() = %+v, want a CIB and no warning", l)
	}
}

// Pacemaker verifies the digest if it later takes over the files.
func TestCheckpoint_WritesPacemakerDigest(t *testing.T) {
	dir, _ := saved(t, 1)
	sig, err := os.ReadFile(filepath.Join(dir, "cib.xml.sig"))
	if err != nil || string(sig) != cib.FileDigest(version(t, 1).Root()) {
		t.Fatalf("cib.xml.sig = %s, %v; want the FileDigest of the CIB", sig, err)
	}
}

func TestCheckpoint_SetsOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: changing file ownership requires root")
	}
	dir, _ := saved(t, 1, 2)
	s, err := Open(dir, Owner{UID: 12, GID: 34}) // must also apply to the existing files
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Save(version(t, 3), nil), s.Checkpoint()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{".", "cib.xml", "cib.xml.sig", "cib.last", "cib-1.raw", "cib-2.raw", "cib-2.raw.sig"} {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 12 || owner.Gid != 34 {
			t.Errorf("%s belongs to %d:%d, want 12:34", name, owner.Uid, owner.Gid)
		}
	}
}

func TestOpen_DoesNotWrite(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cib")
	s, err := Open(dir, Owner{UID: 12, GID: 34})
	if err == nil {
		_, err = s.Load()
	}
	if _, statErr := os.Stat(dir); err != nil || statErr == nil {
		t.Errorf("Open and Load = %v, and stat of the directory = %v; want nil and no directory", err, statErr)
	}
}

// A Store that was opened during another Store's hung write must append after that write instead of overwriting it.
func TestSave_AfterAbandonedWrite(t *testing.T) {
	dir := t.TempDir()
	version := func(epoch int64) *cib.Document {
		doc := cib.New("pacemaker-3.9", "3.16.2")
		doc.SetVersion(cib.Version{Epoch: epoch})
		return doc
	}
	open := func() *Store {
		s, err := Open(dir, KeepOwner)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	var second *Store
	first := open()
	err := errors.Join(first.Save(version(1), nil), first.withWriteLock(func() error {
		second = open()
		if err := second.Save(version(2), nil); !errors.Is(err, errWriteInProgress) {
			t.Errorf("Save during another write = %v, want %v", err, errWriteInProgress)
		}
		return first.checkpoint(first.isInterrupted.Load)
	}))
	if err = errors.Join(err, second.Save(version(2), nil)); err != nil {
		t.Fatal(err)
	}
	if l, err := open().Load(); err != nil || l.Doc.Version().Epoch != 2 {
		t.Errorf("Load() = %s, %v; want epoch 2", l.Doc.Version(), err)
	}
}

func TestLastWrite_AdvancesWithCheckpoint(t *testing.T) {
	_, s := saved(t, 1)
	before := s.LastWrite()
	if err := errors.Join(s.Save(version(t, 2), nil), s.Checkpoint()); err != nil {
		t.Fatal(err)
	}
	if got := s.LastWrite(); !got.After(before) {
		t.Errorf("LastWrite() = %v after a checkpoint, want a time after %v", got, before)
	}
}

func TestCheckpoint_TimerRunsAreSavedWithoutAnArchive(t *testing.T) {
	dir, s := saved(t, 1)
	doc := version(t, 1)
	for covered := range int64(3) {
		next := doc.Copy()
		timerrun.Guard(next, doc, &timerrun.Record{Timer: "a.timer", CoveredUS: covered + 1})
		if doc = next; errors.Join(s.Save(doc, nil), s.Checkpoint()) != nil {
			t.Fatal("the CIB cannot be saved")
		}
	}
	archived, _ := filepath.Glob(filepath.Join(dir, "cib-*.raw")) // the pattern is valid
	if got := timerrun.Read(load(t, dir).Doc, "a.timer"); got.CoveredUS != 3 || len(archived) > 0 {
		t.Errorf("record = %+v, archived = %q; want the last run and no archive", got, archived)
	}
}
