package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// serverPair is a primary and its streaming standby, which connect through their sockets.
type serverPair struct {
	t    *testing.T
	ctx  context.Context
	a, b *Server
}

func newServerPair(t *testing.T, a *Server, settings string) serverPair {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	p := serverPair{t, ctx, a, newDatabase(t, a.BinDir)}
	becomeOwner(t, a)
	for _, s := range []*Server{p.a, p.b} {
		_, err := editFile(s.configFile(), func(old string) string {
			return old + "wal_log_hints = on\nwal_keep_size = 64MB\n" + settings
		})
		check(t, err)
	}
	check(t, a.Lifecycle.Start(ctx, time.Minute), a.SQL.PrepareForStandbys(ctx, "secret", []string{"b"}))
	check(t, p.b.Stash.Save(ctx, Keep{Configuration: true}))
	_, err := p.b.Mover.MoveAside("")
	check(t, err, p.b.Copier.Copy(ctx, socketOf(a), "b", "", func(int64) {}))
	check(t, p.b.Upstream.Follow(socketOf(a), "b"), p.b.Lifecycle.Start(ctx, time.Minute))
	p.await(p.b, isStreaming)
	return p
}

// becomeOwner makes the test write files as the agent does.
func becomeOwner(t *testing.T, s *Server) {
	if os.Getuid() == 0 {
		check(t, syscall.Seteuid(int(s.Owner.credential.Uid)))
		t.Cleanup(func() { check(t, syscall.Seteuid(0)) })
	}
}

func socketOf(s *Server) Peer { return Peer{Host: s.Owner.Home, Port: 5432} }

func (p serverPair) sql(s *Server, statements string) string {
	p.t.Helper()
	text, err := s.Sessions.query(p.ctx, statements)
	check(p.t, err)
	return text
}

func (p serverPair) await(s *Server, condition string) {
	p.t.Helper()
	check(p.t, Poll(p.ctx, func() (bool, error) { return p.sql(s, condition) == "t", nil }))
}

func (p serverPair) archiveOf(peer Peer) postgresql.ArchiveState {
	p.t.Helper()
	state, err := p.b.Archive.Read(p.ctx, peer)
	check(p.t, err)
	return state
}

// The new primary does not know that the first file is archived, and lacks the last one.
func TestApplyArchivePlan_ArchivesInheritedFiles(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		dir := a.Owner.Home
		p := newServerPair(t, a, fmt.Sprintf("archive_mode = on\n"+
			"archive_command = 'test ! -e down && test ! -f %[1]s/%%f && cp %%p %[1]s/%%f'\n", dir))
		closeFile := func() string {
			return p.sql(a, "select pg_current_xact_id() \\g /dev/null\nselect pg_walfile_name(pg_switch_wal())")
		}
		const isIdle = "select count(*) = 0 from pg_ls_archive_statusdir() where name like '%.ready'"
		p.await(a, isIdle)
		check(t, p.b.Archive.ApplyPlan(p.ctx, postgresql.ArchivePlan{Backlog: p.archiveOf(socketOf(a)).Backlog()}))
		duplicate := closeFile()
		p.await(a, isIdle)
		check(t, os.WriteFile(a.inData("down"), nil, 0o600))
		waiting := []string{closeFile(), closeFile()}
		check(t, a.Lifecycle.Stop(p.ctx, time.Minute), a.Data.MarkStandby(), a.Archive.Close(p.ctx), a.Lifecycle.Start(p.ctx, time.Minute))
		old := p.archiveOf(socketOf(a))
		if !old.Stored.IsArchived(duplicate) || old.Stored.IsArchived(waiting[0]) || len(old.Ready) > 0 {
			t.Errorf("the old primary has %+v and the queue %v, want %v pending and no queue", old.Stored, old.Ready, waiting)
		}
		check(t, p.b.Lifecycle.Promote(p.ctx), os.Remove(p.b.inData("pg_wal", waiting[1])))
		check(t, p.b.Archive.FetchWAL(p.ctx, socketOf(a), waiting[1], old.Size))
		check(t, Poll(p.ctx, func() (bool, error) {
			plan := p.archiveOf(Peer{}).PlanArchive(nil, false)
			return len(plan.Backlog.Pending) == 0, p.b.Archive.ApplyPlan(p.ctx, plan)
		}))
		for _, name := range waiting {
			got, err := os.ReadFile(dir + "/" + name)
			if want, _ := os.ReadFile(a.inData("pg_wal", name)); err != nil || !slices.Equal(got, want) {
				t.Errorf("the archive lacks the old primary's %s: %v", name, err)
			}
		}
		check(t, p.b.Archive.KeepUnarchived(postgresql.Params{}, 5000))
		if got := p.archiveOf(Peer{}).ConfiguredWALKeep; got != 64 || p.b.Settings.read()[settingWALKeep] != "5000MB" {
			t.Errorf("ConfiguredWALKeep = %s with the agent's settings %v, want 64MB and 5000MB", got, p.b.Settings.read())
		}
		if got := listDir(p.b.Archive.RefusedDir()); !slices.Equal(got, []string{duplicate}) {
			t.Errorf("the refused files are %v, want %s", got, duplicate)
		}
	})
}

// With archiving, a shutdown begins a new file, so both servers end at the same position.
func TestHasOtherWAL_FindsWritesOnTheSameTimeline(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "archive_mode = on\narchive_command = 'true'\n")
		expect := func(when string, from, to *Server, want bool) {
			t.Helper()
			data, err := from.Data.Describe(p.ctx, 0)
			check(t, err)
			if got, err := from.Peers.HasOtherWAL(p.ctx, socketOf(to), data.Timeline.ID, data.End); got != want || err != nil {
				t.Errorf("%s, HasOtherWAL(%s) = %t, %v, want %t", when, data.End, got, err, want)
			}
		}
		p.sql(a, "create table public.shared ()")
		p.await(p.b, "select to_regclass('public.shared') is not null")
		check(t, p.b.Lifecycle.Stop(p.ctx, time.Minute))
		p.sql(a, "create table public.later ()")
		expect("for a standby that is behind", p.b, a, false)

		check(t, p.b.Data.MarkPrimary(), p.b.Lifecycle.Start(p.ctx, time.Minute))
		p.sql(p.b, "create table public.outside ()")
		check(t, p.b.Lifecycle.Stop(p.ctx, time.Minute), a.Lifecycle.Stop(p.ctx, time.Minute))
		check(t, a.Lifecycle.Start(p.ctx, time.Minute))
		expect("after a start as a primary", p.b, a, true)
	})
}

func TestHasOtherWAL_AcceptsFormerPrimary(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "archive_mode = on\narchive_command = 'true'\n")
		check(t, a.Lifecycle.Stop(p.ctx, time.Minute), p.b.Lifecycle.Promote(p.ctx))
		data, err := a.Data.Describe(p.ctx, 0)
		check(t, err)
		if got, err := a.Peers.HasOtherWAL(p.ctx, socketOf(p.b), data.Timeline.ID, data.End); got || err != nil {
			t.Errorf("HasOtherWAL(%s) = %t, %v, want false", data.End, got, err)
		}
	})
}

func TestRewind_WaitsForConnectionAndKeepsOwnFiles(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "max_connections = 6\nsuperuser_reserved_connections = 5\nlog_directory = 'journal'\n")
		check(t, p.b.Lifecycle.Promote(p.ctx), p.b.SQL.Checkpoint(p.ctx))
		p.sql(a, "create table public.diverged ()")
		writeFiles(t, a.DataDir, map[string]string{"journal/today": "a", "server.key": "a"})
		writeFiles(t, p.b.DataDir, map[string]string{"server.key": "b"})
		config := activeLines(a.configFile())
		client := p.b.command(p.ctx, "psql", "--dbname="+p.b.Sessions.localConninfo())
		input, err := client.StdinPipe()
		check(t, err, AsRoot(client.Start), a.Lifecycle.Stop(p.ctx, time.Minute))
		p.await(p.b, "select count(*) = 1 from pg_stat_activity where application_name = 'psql'")

		_, err = a.Peers.Register(p.ctx, socketOf(p.b), "a")
		check(t, err)
		rewind := func() error {
			return errors.Join(a.Stash.Save(p.ctx, Keep{Configuration: true}), a.Rewinder.Rewind(p.ctx, socketOf(p.b), func(int64) {}))
		}
		defer func(usual time.Duration) { sessionTime = usual }(sessionTime)
		sessionTime = 0
		if err := rewind(); !errors.Is(err, ErrNoSession) {
			t.Errorf("with a full primary, Rewind() = %v, want ErrNoSession", err)
		}
		sessionTime = time.Minute
		check(t, input.Close(), client.Wait(), rewind())
		for file, want := range map[string]string{"journal/today": "a", "server.key": "a", "postgresql.conf": config} {
			if got := activeLines(a.inData(file)); got != want || !a.Data.AwaitsFirstStart() {
				t.Errorf("%s has %q, want %q in a rewound directory", file, got, want)
			}
		}
	})
}
