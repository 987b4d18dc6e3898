package server

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// activeLines returns the lines of a file that are not comments.
func activeLines(name string) (active string) {
	text, _ := os.ReadFile(name)
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			active += line
		}
	}
	return strings.TrimSpace(active)
}

func TestRestoreOwnFiles(t *testing.T) {
	filesOf := func(node string) map[string]string {
		return map[string]string{"postgresql.conf": "include_dir 'more'", "more/a.conf": "Listen_Addresses='" + node + "'",
			"postgresql.auto.conf": "work_mem = " + node, "pg_hba.conf": node, "server.key": node, "log/today": node,
			"extension/data": node, "pg_wal/" + node: node}
	}
	for name, tt := range map[string]struct {
		own  map[string]string
		keep Keep
		want map[string]string
	}{
		"a standby": {filesOf("own"), Keep{Configuration: true, WAL: []string{"own"}}, map[string]string{
			"more/a.conf": "Listen_Addresses='own'", "postgresql.auto.conf": "work_mem = own", "pg_hba.conf": "own",
			"server.key": "own", "log/today": "own", "pg_wal/own": "own", "extension/data": "primary"}},
		"an unused database": {filesOf("own"), Keep{}, map[string]string{"more/a.conf": "", "pg_hba.conf": "primary",
			"postgresql.conf": "include_dir 'more'\nListen_Addresses='own'", "server.key": "own"}},
		"an empty node": {nil, Keep{}, map[string]string{"more/a.conf": "", "server.key": "primary"}},
	} {
		s, _ := fileServer(t, nil)
		s.BinDir = "/nonexistent"
		writeFiles(t, s.DataDir, tt.own)
		for _, keep := range []Keep{tt.keep, {Configuration: true}} { // the first attempt is interrupted
			check(t, s.Stash.Save(t.Context(), keep))
			_, err := s.Mover.MoveAside("")
			check(t, err)
			writeFiles(t, s.DataDir, filesOf("primary"))
		}
		check(t, s.Stash.Restore(), s.Stash.Restore())
		for file, want := range tt.want {
			if got := activeLines(s.inData(file)); got != want {
				t.Errorf("%s: %s has %q, want %q", name, file, got, want)
			}
		}
		if saved, _ := filepath.Glob(s.Stash.dirs()[0] + ".replaced-*/server.key"); (len(saved) == 1) != (tt.own != nil) {
			t.Errorf("%s: the displaced keys are %v", name, saved)
		}
		if exists(s.Stash.dirs()[0]) {
			t.Errorf("%s: the stash remains", name)
		}
	}
}

func TestMoveAside_KeepsExtendedAttributes(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/PG_VERSION": "15"})
	if err := unix.Setxattr(s.DataDir, "user.label", []byte("db"), 0); err != nil {
		t.Skipf("NOT RUN: the file system has no extended attributes: %v", err)
	}
	_, err := s.Mover.MoveAside("")
	label := make([]byte, 2)
	if _, readErr := unix.Getxattr(s.DataDir, "user.label", label); err != nil || string(label) != "db" {
		t.Errorf("the new directory has the label %q, want db. Errors: %v", label, errors.Join(err, readErr))
	}
}

func TestWALDir_OutlastsTheDataDirectory(t *testing.T) {
	s, root := fileServer(t, map[string]string{"data/PG_VERSION": "15", "wal/segment": ""})
	check(t, os.Symlink(root+"/wal", s.inData("pg_wal")), s.Stash.Restore(), os.RemoveAll(s.DataDir))
	if got := s.Volumes.WALDir(); got != root+"/wal" {
		t.Errorf("WALDir() = %q, want %s/wal", got, root)
	}
}

// A rejoin that fails before it has changed the data is repeated every few seconds.
func TestRestoreOwnFiles_SavesNoUnchangedFiles(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/postgresql.conf": "port = 1", "data/log/today": "text", "data/pg_wal/a": ""})
	s.BinDir = "/nonexistent"
	check(t, os.Symlink("/missing", s.inData("server.key")), s.Stash.Save(t.Context(), Keep{Configuration: true}))
	check(t, os.Remove(s.inData("log", "today"))) // on another file system, the stash has a copy instead of a link
	writeFiles(t, s.DataDir, map[string]string{"log/today": "text"})
	check(t, s.Stash.Restore())
	if saved, _ := filepath.Glob(s.Stash.dirs()[0] + "*"); saved != nil || activeLines(s.inData("log", "today")) != "text" {
		t.Errorf("want the log, and no directories; found %v", saved)
	}
}

func TestCheckRoomForStash(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/pg_wal/a": ""})
	s.BinDir = "/nonexistent"
	free, err := freeSpace(s.DataDir)
	if err = errors.Join(err, os.Truncate(s.inData("pg_wal", "a"), free)); err != nil {
		t.Skipf("NOT RUN: cannot create a large sparse file: %v", err)
	}
	// Stash.Save itself would fill the disk if the check were broken.
	if s.Stash.checkRoom(s.DataDir, nil, []string{"a"}) == nil {
		t.Error("a copy of the size of the free space is accepted")
	}
	check(t, s.Stash.checkRoom(s.DataDir, []string{"pg_wal"}, nil)) // links need no space
}
