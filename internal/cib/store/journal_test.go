package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// withJournal creates a store with epoch 1 in cib.xml and the given epochs in the journal.
func withJournal(t *testing.T, epochs ...int64) (dir, journal string) {
	t.Helper()
	dir, s := saved(t, 1)
	for _, e := range epochs {
		if err := s.Save(version(t, e), fmt.Append(nil, "lineage ", e)); err != nil {
			t.Fatal(err)
		}
	}
	return dir, filepath.Join(dir, "cib.journal")
}

func wantEpoch(t *testing.T, dir string, epoch int64, lineage string) {
	t.Helper()
	l := load(t, dir)
	if l.Doc == nil || l.Doc.Version().Epoch != epoch || string(l.Lineage) != lineage || l.Warning != "" {
		t.Fatalf("Load() = %+v, want epoch %d, lineage %q and no warning", l, epoch, lineage)
	}
}

func TestLoad_CrashBeforeCheckpoint(t *testing.T) {
	dir, _ := withJournal(t, 2, 3)
	wantEpoch(t, dir, 3, "lineage 3")
	s, err := Open(dir, KeepOwner)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Save(version(t, 4), []byte("lineage 4")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 4, "lineage 4")
	if err := s.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "cib.journal")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 4, "lineage 4")
}

// If power is lost at any point while a record is written, the previous version is loaded.
func TestLoad_TornRecord(t *testing.T) {
	dir, journal := withJournal(t, 2, 3)
	whole, err := os.ReadFile(journal)
	if err != nil {
		t.Fatal(err)
	}
	_, _, first := parseRecord(whole)
	for cut := first; cut < len(whole); cut += 7 {
		for _, torn := range [][]byte{whole[:cut], append(append([]byte(nil), whole[:cut]...), make([]byte, len(whole)-cut)...)} {
			if err := os.WriteFile(journal, torn, 0o600); err != nil {
				t.Fatal(err)
			}
			wantEpoch(t, dir, 2, "lineage 2")
		}
	}
	for cut := 0; cut < first; cut += 7 {
		if err := os.WriteFile(journal, whole[:cut], 0o600); err != nil {
			t.Fatal(err)
		}
		wantEpoch(t, dir, 1, "lineage")
	}
}

// A crash during a checkpoint leaves a mix of old and new files. The journal still has the complete new version.
func TestLoad_CrashDuringCheckpoint(t *testing.T) {
	dir, _ := withJournal(t, 2)
	if err := os.Remove(filepath.Join(dir, "cib.xml.sig")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 2, "lineage 2")
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), version(t, 2).Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 2, "lineage 2") // the cib.lineage file still belongs to version 1
}

func TestLoad_ManualFileOverridesJournal(t *testing.T) {
	dir, _ := withJournal(t, 2)
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), version(t, 7).Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "cib.xml.sig")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 7, "lineage")
}

func TestLoad_DamagedFileFallsBackToJournal(t *testing.T) {
	dir, _ := withJournal(t, 2, 3)
	if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte("?"), 0o600); err != nil {
		t.Fatal(err)
	}
	if l := load(t, dir); l.Doc == nil || l.Doc.Version().Epoch != 3 || l.Warning == "" {
		t.Fatalf("Load() = %+v, want epoch 3 and a warning", l)
	}
}

// Stale records after the end of the journal must not be mistaken for new ones, even if the daemon has restarted.
func TestLoad_IgnoresStaleRecords(t *testing.T) {
	for name, restarted := range map[string]bool{"the same daemon": false, "the next daemon": true} {
		t.Run(name, func(t *testing.T) {
			dir, s := saved(t, 1)
			save := func(epoch int64) {
				t.Helper()
				if err := s.Save(version(t, epoch), fmt.Append(nil, "lineage ", epoch)); err != nil {
					t.Fatal(err)
				}
			}
			for _, epoch := range []int64{2, 3, 4, 5} {
				save(epoch)
			}
			if err := s.Checkpoint(); err != nil {
				t.Fatal(err)
			}
			if restarted {
				var err error
				if s, err = Open(dir, KeepOwner); err != nil {
					t.Fatal(err)
				}
			}
			for _, epoch := range []int64{6, 7} {
				save(epoch)
				info, err := os.Stat(filepath.Join(dir, "cib.journal"))
				if err != nil {
					t.Fatal(err)
				}
				if info.Size() <= s.journal.end {
					t.Fatalf("the test needs stale records, but the journal has %d bytes and ends at %d", info.Size(), s.journal.end)
				}
				wantEpoch(t, dir, epoch, fmt.Sprint("lineage ", epoch))
			}
		})
	}
}

func FuzzJournal(f *testing.F) {
	f.Add([]byte(journalMagic))
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, _, size := parseRecord(data); r != nil && size > len(data) {
			t.Error("a record is longer than the file")
		}
	})
}

// These are the files of a node that lost power while running release 5a88f8d. Its last change is only in the journal,
// in format 1 of docs/operate/upgrade.md.
func TestLoad_ReleasedJournal(t *testing.T) {
	const document = "<cib epoch=\"%d\" num_updates=\"0\" admin_epoch=\"0\">\n  <configuration/>\n  <status/>\n</cib>\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"cib.xml": fmt.Sprintf(document, 1), "cib.xml.sig": "429e0abb71deb50ba0ee473a4b27f3b9", "cib.lineage": "one",
		"cib.journal": "gpcs-cib\x28\x8a\xba\xb4\xa8\x72\xbe\xc8\x00\x00\x00\x20\x00\x00\x00\x03\x00\x00\x00\x56\x9f\xfb\x8d\x21" +
			"e92d6629e0d7c40e06b909eac2e33aaf" + "two" + fmt.Sprintf(document, 2),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	wantEpoch(t, dir, 2, "two")
	if err := os.Remove(filepath.Join(dir, "cib.journal")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 1, "one")
}

// A disk that is almost full can take cib.xml and further records, but not the files that follow cib.xml.
func TestSave_SurvivesPartialCheckpoint(t *testing.T) {
	dir, s := saved(t, 1)
	lineage := filepath.Join(dir, "cib.lineage")
	if err := errors.Join(s.Save(version(t, 2), nil), os.Remove(lineage), os.Mkdir(lineage, 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := s.Checkpoint(); err == nil {
		t.Fatal("Checkpoint() with a directory in place of cib.lineage succeeded, want an error")
	}
	if err := s.Save(version(t, 3), []byte("lineage 3")); err != nil {
		t.Fatal(err)
	}
	wantEpoch(t, dir, 3, "lineage 3")
}

func TestCheckpoint_InterruptionLosesNothing(t *testing.T) {
	for steps := range 5 {
		dir, s := saved(t, 1)
		left := steps
		isInterrupted := func() bool { left--; return left < 0 }
		if err := errors.Join(s.Save(version(t, 2), []byte("lineage 2")), s.checkpoint(isInterrupted)); err != nil {
			t.Fatal(err)
		}
		wantEpoch(t, dir, 2, "lineage 2")
		if err := s.Save(version(t, 3), []byte("lineage 3")); err != nil {
			t.Fatal(err)
		}
		wantEpoch(t, dir, 3, "lineage 3")
	}
}
