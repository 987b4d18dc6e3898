package server

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

func (p serverPair) timelineOf(s *Server) uint32 {
	p.t.Helper()
	d, err := s.Data.Describe(p.ctx, 0)
	check(p.t, err)
	return d.Timeline.ID
}

// The archive has two timelines that the standby could switch to, because they begin after the end of its WAL.
func TestSkipTimelines_SurvivesRestartAndIsFollowed(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		archive := a.Owner.Home + "/archive"
		p := newServerPair(t, a, fmt.Sprintf("archive_mode = on\nrestore_command = 'cp %s/%%f %%p'\n", archive))
		restart := func(s *Server, limit time.Duration) {
			check(t, s.Lifecycle.Stop(p.ctx, limit), s.Data.MarkStandby(), s.Lifecycle.Start(p.ctx, time.Minute, recoverySettings...))
		}
		check(t, a.Lifecycle.Stop(p.ctx, time.Minute), p.b.Upstream.Detach())
		restart(a, 0)
		restart(p.b, 0)
		const foreign = "1\t1/0\ttest restore\n"
		writeFiles(t, archive, map[string]string{wal.HistoryFile(2): foreign, wal.HistoryFile(3): foreign})
		if highest, err := p.b.Timelines.FindArchived(p.ctx, 1); highest != 3 || err != nil || exists(p.b.inData("pg_wal", wal.HistoryFile(2))) {
			t.Fatalf("FindArchived() = %d, %v, want 3 and no new file in pg_wal", highest, err)
		}
		check(t, p.b.Timelines.Skip(1, 4))
		restart(p.b, 0) // a crash before the promotion
		check(t, p.b.Timelines.Skip(1, 4), p.b.Settings.change(map[string]string{settingRetry: retryAttached}))
		check(t, Poll(p.ctx, func() (bool, error) { // it looks for a later timeline after each pause
			return strings.Contains(lastRun(p.b.Log.file()), "timeline 3 is not a child"), p.b.Processes.CheckAlive()
		}))
		if got := p.timelineOf(p.b); got != 1 {
			t.Errorf("with the placeholders, the standby reports timeline %d, want 1", got)
		}
		check(t, p.b.Upstream.Detach(), p.b.Lifecycle.Promote(p.ctx), p.b.SQL.PrepareForStandbys(p.ctx, "secret", []string{"a"}))
		p.sql(p.b, "create table public.later ()")

		check(t, a.Timelines.Skip(1, 3)) // a connection that has ended after the first history file
		restart(a, 0)
		check(t, a.Upstream.Follow(socketOf(p.b), "a"))
		p.await(a, "select to_regclass('public.later') is not null")
		restart(a, time.Minute)
		if primary, standby := p.timelineOf(p.b), p.timelineOf(a); primary != 4 || standby != 4 {
			t.Errorf("the primary is on timeline %d and the standby on %d, want 4", primary, standby)
		}
	})
}

func TestFindArchivedTimelines_TellsOutageFromMissingFile(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		config, err := os.ReadFile(s.configFile())
		check(t, err, os.Chmod(s.Dir, 0o777))
		for _, tt := range []struct{ mode, command, want string }{
			{"on", "", "0 <nil>"},
			{"off", "exit 127", "0 <nil>"},
			{"on", "true", "0 <nil>"},
			{"on", "test %f = 00000003.history && touch %p", "3 <nil>"},
			{"on", "test %f = 00000002.history && touch %p || exit 23", "0 <nil>"},
			{"on", "exit 74", "0 <nil>"},
			{"on", "false wal-g wal-fetch %f %p", "0 restore_command has exited with status 1"},
			{"on", "test -e seen && exit 1; touch seen; exit 74", "0 <nil>"},
			{"on", "test -e seen && exit 1; touch seen; exit 74", "0 restore_command has exited with status 1"},
			{"on", "exit 23", "0 restore_command has exited with status 23"},
			{"on", "/missing %f", "0 restore_command has exited with status 127"},
			{"on", "test %f = 00000003.history && touch %p || sleep 600", "3 restore_command has timed out"},
			{"always", "touch %p", "0 the archive has timeline 3"},
		} {
			check(t, os.WriteFile(s.configFile(), fmt.Appendf(config, "archive_mode = %s\nrestore_command = '%s'\n", tt.mode, tt.command), 0o600))
			check(t, os.MkdirAll(s.Timelines.fetchDir(), 0o700), os.Chmod(s.Timelines.fetchDir(), 0o777)) // the test has not called Assume
			timeout := time.Minute
			if strings.Contains(tt.command, "sleep") {
				timeout = 2 * time.Second
			}
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			highest, err := s.Timelines.FindArchived(ctx, 2)
			if cancel(); !strings.HasPrefix(fmt.Sprint(highest, " ", err), tt.want) {
				t.Errorf("with %q, FindArchived() = %d, %v, want %s", tt.command, highest, err, tt.want)
			}
		}
	})
}

func TestSkipTimelines_RestoresPlaceholdersAfterCopy(t *testing.T) {
	s, _ := fileServer(t, map[string]string{"data/pg_wal/00000005.history": "1\t0/10\n3\t0/20\n"})
	check(t, s.Timelines.Skip(5, 7), s.Timelines.release())
	if got := fmt.Sprint(listDir(s.inData("pg_wal"))); got != "[00000004.history 00000005.history]" {
		t.Errorf("pg_wal has %s, want the history files 4 and 5", got)
	}
}
