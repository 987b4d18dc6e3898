package server

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// mountOn makes a directory a mount point until the test ends.
func mountOn(t *testing.T, dir string) {
	t.Helper()
	if err := AsRoot(func() error { return syscall.Mount(dir, dir, "", syscall.MS_BIND, "") }); err != nil {
		t.Skipf("NOT RUN: cannot mount: %v", err)
	}
	t.Cleanup(func() { check(t, AsRoot(func() error { return syscall.Unmount(dir, syscall.MNT_DETACH) })) })
}

// findFiles returns the files with a name below a directory, without following links.
func findFiles(dir, name string) (found []string) {
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Name() == name {
			found = append(found, strings.TrimPrefix(path, dir+"/"))
		}
		return nil
	})
	return found
}

// spreadServer has the files of a database with a tablespace, whose location another version uses too.
func spreadServer(t *testing.T, mounts ...string) (*Server, string) {
	s, root := fileServer(t, map[string]string{"data/global/pg_control": "control", "data/PG_VERSION": "15", "data/base/1": "table",
		"data/pg_tblspc/.keep": "", "wal/segment": "commits", "space/PG_15_1/2": "other table", "space/PG_14_1/3": "other database"})
	check(t, os.Symlink("../../space", s.inData("pg_tblspc", "7")))
	if len(mounts) > 0 && mounts[0] == "data/pg_wal" {
		check(t, os.Rename(root+"/wal", s.inData("pg_wal")))
	} else {
		check(t, os.Symlink("../wal", s.inData("pg_wal")))
	}
	for _, dir := range mounts {
		mountOn(t, filepath.Join(root, dir))
	}
	return s, root
}

func checkMovedAside(t *testing.T, s *Server, root, walDir string) {
	t.Helper()
	moved, err := s.Mover.MoveAside(walDir)
	check(t, err)
	for name, want := range map[string]string{"global/pg_control": "control", "base/1": "table", "pg_wal/segment": "commits",
		"pg_tblspc/7/PG_15_1/2": "other table"} {
		if got := activeLines(filepath.Join(moved, name)); got != want {
			t.Errorf("%s in %q has %q, want %q", name, moved, got, want)
		}
	}
	for _, dir := range []string{s.DataDir, root + "/wal"} {
		if isEmpty, err := isEmptyDir(dir); !isEmpty {
			t.Errorf("%s still has %v: %v", dir, listDir(dir), err)
		}
	}
	if exists(root+"/space/PG_15_1") || !exists(root+"/space/PG_14_1/3") || s.Copier.HasPartialCopy() {
		t.Errorf("the tablespace's location has %v, and the journal exists: %t", listDir(root+"/space"), s.Copier.HasPartialCopy())
	}
}

var mountLayouts = [][]string{nil, {"data"}, {"wal", "space"}, {"data/pg_wal"}}

func TestMoveAside_KeepsAllParts(t *testing.T) {
	for _, mounts := range mountLayouts {
		t.Run(fmt.Sprint(mounts), func(t *testing.T) {
			s, root := spreadServer(t, mounts...)
			checkMovedAside(t, s, root, s.Volumes.WALDir())
		})
	}
}

// A file in the place of an asideDir makes the move fail at that directory.
func TestMoveAside_ResumesAfterInterruption(t *testing.T) {
	for _, dir := range []string{"data", "wal", "space"} {
		t.Run(dir, func(t *testing.T) {
			s, root := spreadServer(t, "data", "wal")
			obstacle, walDir := filepath.Join(root, dir, asideDir), s.Volumes.WALDir()
			check(t, os.WriteFile(obstacle, nil, 0o600))
			if _, err := s.Mover.MoveAside(walDir); err == nil || !s.Copier.HasPartialCopy() || exists(s.inData("global")) != (dir == "data") {
				t.Fatalf("MoveAside() = %v, and left %v; want an error, a journal, and no control file after the first step", err, listDir(s.DataDir))
			}
			check(t, os.Remove(obstacle))
			checkMovedAside(t, s, root, walDir)
		})
	}
}

func TestMoveAside_AfterInterruptedRewind(t *testing.T) {
	for _, mounts := range mountLayouts {
		t.Run(fmt.Sprint(mounts), func(t *testing.T) {
			s, root := spreadServer(t, mounts...)
			writeFiles(t, root, map[string]string{"data/lost+found/a": "", "wal/lost+found/b": ""})
			dir, err := s.Rewinder.beginRewind()
			if others := len(listDir(dir+"/pg_tblspc/7/")) + len(listDir(dir+"/pg_wal/")); err != nil || others != 2 || exists(dir+"/lost+found") {
				t.Fatalf("beginRewind() = %s, %v, with %d files in its WAL and tablespace; want only the database", dir, err, others)
			}
			checkMovedAside(t, s, root, s.Volumes.WALDir())
		})
	}
}

func TestMoveAside_RefusesTablespaceInsideData(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/pg_tblspc/.keep": "", "data/space/PG_15_1/2": ""})
	check(t, os.Symlink(s.inData("space"), s.inData("pg_tblspc", "7")))
	if _, err := s.Mover.MoveAside(""); err == nil || !exists(s.inData("space", "PG_15_1")) {
		t.Errorf("error %v, want a refusal that moves nothing", err)
	}
}

// spread gives the primary a tablespace, and makes the standby's data, WAL and tablespace mount points. Both servers are on one
// host, so the standby needs its own location.
func (p serverPair) spread() {
	t, b := p.t, p.b
	check(t, b.Lifecycle.Stop(p.ctx, time.Minute), os.Mkdir(p.a.Owner.Home+"/space", 0o700), os.Mkdir(b.Owner.Home+"/a=b", 0o700))
	p.sql(p.a, "create tablespace space location '"+p.a.Owner.Home+"/space'; create table public.t tablespace space as select 1 n")
	oid := p.sql(p.a, "select oid from pg_tablespace where spcname = 'space'")
	check(t, os.Rename(b.inData("pg_wal"), b.Owner.Home+"/wal"), os.Symlink("../wal", b.inData("pg_wal")),
		os.Symlink(b.Owner.Home+"/a=b", b.inData("pg_tblspc", oid)))
	for _, dir := range []string{"data", "wal", "a=b"} {
		mountOn(t, filepath.Join(b.Owner.Home, dir))
	}
}

// rebuild replaces the data of s with a copy from the primary, and waits until it has a new row.
func (p serverPair) rebuild(s, primary *Server) {
	p.t.Helper()
	check(p.t, s.Lifecycle.Stop(p.ctx, time.Minute), s.Stash.Save(p.ctx, Keep{Configuration: true}))
	walDir := s.Volumes.WALDir()
	_, err := s.Mover.MoveAside(walDir)
	check(p.t, err, s.Copier.Copy(p.ctx, socketOf(primary), "b", walDir, func(int64) {}))
	p.follow(s, primary)
}

func (p serverPair) follow(s, primary *Server) {
	p.t.Helper()
	check(p.t, s.Data.MarkStandby(), s.Upstream.Follow(socketOf(primary), "b"), s.Lifecycle.Start(p.ctx, time.Minute, recoverySettings...))
	p.sql(primary, "insert into public.t select max(n) + 1 from public.t")
	p.await(s, "select to_regclass('public.t') is not null")
	p.await(s, "select sum(n) = "+p.sql(primary, "select sum(n) from public.t")+" from public.t")
}

// switchTo promotes the standby, and rewinds the primary, which has written more.
func (p serverPair) switchTo(standby, primary *Server) {
	p.t.Helper()
	check(p.t, standby.Lifecycle.Promote(p.ctx), standby.SQL.Checkpoint(p.ctx), standby.SQL.PrepareForStandbys(p.ctx, "secret", []string{"b"}))
	p.sql(primary, "insert into public.t values (1000)")
	check(p.t, primary.Lifecycle.Stop(p.ctx, time.Minute), primary.Stash.Save(p.ctx, Keep{Configuration: true}))
	check(p.t, primary.Rewinder.Rewind(p.ctx, socketOf(standby), func(int64) {}), primary.Slots.RemoveStandbySlots())
	p.follow(primary, standby)
}

// The old data of b must survive its own rewind, and must not reach a through a rewind or a copy.
func TestCopyAndRewind_KeepVolumesAndOldData(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "")
		p.spread()
		const marker = "old-data"
		writeFiles(t, p.b.Owner.Home, map[string]string{"data/" + marker: "", "wal/" + marker: ""})
		p.rebuild(p.b, a)
		writeFiles(t, p.b.Owner.Home+"/a=b/"+versionEntries(p.b.Owner.Home+"/a=b", versionIn(a.DataDir))[0], map[string]string{marker: ""})
		p.rebuild(p.b, a)
		verify := func(step string) {
			t.Helper()
			kept, copied := findFiles(p.b.Owner.Home, marker), findFiles(a.Owner.Home, marker)
			if len(kept) != 3 || strings.Count(fmt.Sprint(kept), asidePrefix) != 3 || len(copied) > 0 {
				t.Fatalf("after %s, b has %v and a has %v; want three files that b has moved aside", step, kept, copied)
			}
			location := p.sql(p.b, "select pg_tablespace_location(oid) from pg_tablespace where spcname = 'space'")
			if location != p.b.Owner.Home+"/a=b" || p.b.Volumes.WALDir() != p.b.Owner.Home+"/wal" || findFiles(p.b.Owner.Home, rewindDir) != nil {
				t.Fatalf("after %s, b has its tablespace in %s and its WAL in %q, or has a leftover", step, location, p.b.Volumes.WALDir())
			}
		}
		verify("its copies")
		p.switchTo(p.b, a)
		verify("a rewind from it")
		p.rebuild(a, p.b)
		verify("a copy from it")
		p.switchTo(a, p.b)
		verify("its rewind")
	})
}

func TestCopy_KeepsWALMountedInDataDirectory(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "")
		p.sql(a, "create table public.t as select 1 n")
		check(t, p.b.Lifecycle.Stop(p.ctx, time.Minute))
		mountOn(t, p.b.inData("pg_wal"))
		writeFiles(t, p.b.DataDir, map[string]string{"pg_wal/old-data": ""})
		p.rebuild(p.b, a)
		p.switchTo(p.b, a)
		p.switchTo(a, p.b)
		if kept := findFiles(p.b.DataDir, "old-data"); !isMountPoint(p.b.inData("pg_wal")) || len(kept) != 1 {
			t.Errorf("pg_wal is no longer the mount point, or the old WAL is not kept once: %v", kept)
		}
	})
}
