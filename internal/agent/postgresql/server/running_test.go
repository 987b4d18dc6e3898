package server

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/test/testutil/tier"
)

// newDatabase creates a database with small WAL files, which listens only on a socket in its own directory.
func newDatabase(t *testing.T, bin string) *Server {
	name := "postgres"
	if current, err := user.Current(); err == nil && os.Getuid() != 0 {
		name = current.Username
	}
	owner, err := LookupOwner(name)
	if err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	if owner.Home, err = os.MkdirTemp("", "gpcs-pg-"); err == nil { // the owner cannot enter t.TempDir
		err = os.Chown(owner.Home, int(owner.credential.Uid), -1)
	}
	if err != nil {
		t.Fatal(err)
	}
	layout := Layout{ConfigDir: owner.Home + "/data", DataDir: owner.Home + "/data", BinDir: bin}
	s := New(Options{Layout: layout, Owner: owner, Resource: "db"})
	s.manualDir = owner.Home + "/run"
	t.Cleanup(func() {
		if err := s.Lifecycle.Stop(context.Background(), 0); err != nil {
			t.Error(err)
		}
		os.RemoveAll(owner.Home)
	})
	if _, err := run(s.command(t.Context(), "initdb", "--no-sync", "--wal-segsize=1", s.DataDir)); err != nil {
		t.Fatal(err)
	}
	config := "listen_addresses = ''\nunix_socket_directories = '" + owner.Home + "'\nshared_buffers = 8MB\nfsync = off\nautovacuum = off\n"
	if err := errors.Join(os.WriteFile(s.configFile(), []byte(config), 0o600), s.Settings.WaitFor([]string{"b"})); err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(owner.Home, func(name string, _ fs.DirEntry, _ error) error { // the test has not called Assume
		return os.Chown(name, int(owner.credential.Uid), -1)
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// forEachVersion runs a test with a new database of each installed version. GPCS_POSTGRES_BINS adds directories with other
// versions, separated by colons.
func forEachVersion(t *testing.T, test func(*testing.T, *Server)) {
	tier.Slow(t)
	bins, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if bins = append(bins, filepath.SplitList(os.Getenv("GPCS_POSTGRES_BINS"))...); len(bins) == 0 {
		t.Skip("NOT RUN: needs PostgreSQL; 'scripts/setup pg_ctlcluster' installs it")
	}
	for _, bin := range bins {
		t.Run(strings.ReplaceAll(bin, "/", "_"), func(t *testing.T) { test(t, newDatabase(t, bin)) })
	}
}

func TestStart_KeepsSettingsWhenConfigurationIsReplaced(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		config, err := os.ReadFile(s.configFile())
		replacement := withoutMarkedLines(string(config)) + "work_mem = 7MB\nsynchronous_standby_names = ''\n"
		if err := errors.Join(err, s.Lifecycle.Start(ctx, time.Minute), os.WriteFile(s.configFile(), []byte(replacement), 0o600), s.Processes.reload()); err != nil {
			t.Fatal(err)
		}
		reloadErr := Poll(ctx, func() (bool, error) {
			value, err := s.Sessions.query(ctx, "show work_mem")
			return value == "7MB", err
		})
		if state, err := s.SQL.ReadPrimary(ctx); errors.Join(reloadErr, err) != nil || state.StandbyNames != "ANY 1 (gpcs_b)" || state.ConfigError != "" {
			t.Errorf("the server uses %+v, with the error %v", state.Live, errors.Join(reloadErr, err))
		}
	})
}

func TestReadPrimary_NeedsRestartAfterUpgrade(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		// The server finds its other files relative to its executable, or else where they were installed.
		installed, own := s.BinDir, filepath.Join(s.Owner.Home, "bin")
		program, err := os.ReadFile(filepath.Join(installed, "postgres"))
		s.BinDir = own
		err = errors.Join(err, os.Mkdir(own, 0o755), os.WriteFile(own+"/postgres", program, 0o755),
			os.Symlink(filepath.Join(installed, "../lib"), filepath.Join(own, "../lib")))
		for _, name := range []string{"psql", "pg_isready", "pg_controldata", "pg_ctl"} {
			err = errors.Join(err, os.Symlink(filepath.Join(installed, name), filepath.Join(own, name)))
		}
		if err := errors.Join(err, s.Lifecycle.Start(ctx, time.Minute)); err != nil {
			t.Fatal(err)
		}
		before, beforeErr := s.SQL.ReadPrimary(ctx)
		upgradeErr := errors.Join(os.WriteFile(own+"/new", program, 0o755), os.Rename(own+"/new", own+"/postgres"))
		after, afterErr := s.SQL.ReadPrimary(ctx)
		if err := errors.Join(beforeErr, upgradeErr, afterErr); err != nil || before.NeedsRestart || !after.NeedsRestart {
			t.Errorf("NeedsRestart = %t before the upgrade and %t after it, with the error %v", before.NeedsRestart, after.NeedsRestart, err)
		}
	})
}

// After a crash, the end of the WAL must be where PostgreSQL's own recovery ends, which is where it begins the next timeline.
func TestDescribe_AgreesWithRecovery(t *testing.T) { forEachVersion(t, checkRecoveries) }

func checkRecoveries(t *testing.T, s *Server) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	describe := func() postgresql.Data {
		t.Helper()
		d, err := s.Data.Describe(ctx, 0)
		must(err)
		return d
	}
	if d := describe(); d.Kind != postgresql.Unused {
		t.Errorf("a new database is %+v, want it unused", d)
	}
	must(s.Lifecycle.Start(ctx, time.Minute))
	const hugeRecord = "select pg_logical_emit_message(true, 'test', repeat('x', 2500000))"
	for _, step := range []struct {
		name, statements string
		isTorn           bool
	}{
		{name: "small records", statements: "create table public.t as select generate_series(1, 20000)"},
		{name: "a switch of the file", statements: "insert into public.t values (1); select pg_switch_wal()"},
		{name: "a record that spans files", statements: hugeRecord},
		{name: "a torn record", statements: hugeRecord, isTorn: true},
		{name: "recycled files", statements: hugeRecord + "; checkpoint; checkpoint; insert into public.t values (1)"},
	} {
		_, err := s.Sessions.query(ctx, step.statements)
		must(err)
		state, err := s.SQL.ReadPrimary(ctx)
		must(err)
		must(Poll(ctx, func() (bool, error) {
			later, err := s.SQL.ReadPrimary(ctx)
			return later.Flushed >= state.Inserted, err
		}))
		must(syscall.Kill(s.Processes.postmaster(), syscall.SIGQUIT))
		must(Poll(ctx, func() (bool, error) { return !s.Processes.Exist(), nil }))
		crashed := describe()
		if crashed.End < state.Inserted {
			t.Errorf("%s: the WAL ends at %s, before the confirmed position %s", step.name, crashed.End, state.Inserted)
		}
		control, err := s.Data.ReadControl(ctx)
		must(err)
		log := s.Data.WAL(control)
		if step.isTorn {
			whole := crashed.End
			must(os.Remove(s.inData("pg_wal", log.SegmentSize.File(crashed.Timeline.ID, whole-1))))
			if crashed = describe(); whole-crashed.End < 2500000 {
				t.Errorf("%s: the end has moved only from %s to %s", step.name, whole, crashed.End)
			}
		}
		must(s.Data.MarkStandby())
		must(os.Chown(s.inData("standby.signal"), int(s.Owner.credential.Uid), -1))
		must(s.Lifecycle.Start(ctx, time.Minute))
		must(Poll(ctx, func() (bool, error) {
			control, err := s.Data.ReadControl(ctx)
			return control.IsRecovering(), err
		}))
		must(s.Lifecycle.Promote(ctx))
		want := wal.Timeline{ID: crashed.Timeline.ID + 1, Begin: crashed.End}
		if got := describe(); crashed.Kind != postgresql.OfPrimary || got.Timeline != want {
			t.Errorf("%s: the crash left %+v, and the promotion began %+v", step.name, crashed, got.Timeline)
		}
	}
}

func TestPrepareForStandbys_FiresNoEventTrigger(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		check(t, s.Lifecycle.Start(t.Context(), time.Minute))
		_, err := s.Sessions.query(t.Context(), `create function public.forbid() returns event_trigger language plpgsql
			as $$begin raise 'the schema is frozen'; end$$;
			create event trigger forbid on ddl_command_start execute function public.forbid()`)
		check(t, err, s.SQL.PrepareForStandbys(t.Context(), "secret", []string{"b"}))
	})
}
